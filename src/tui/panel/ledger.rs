//! The dashboard's ledger pane: one bar of the outcomes of all records, and their counts. Harm
//! comes first.

mod by_producer;
mod totals;

use ratatui::buffer::Buffer;
use ratatui::layout::Rect;
use ratatui::style::Style;
use ratatui::text::{Line, Span};

use crate::command::screen::pane::Pane;
use crate::insight::observation::ledger::{Account, DuplicateCause};
use crate::insight::observation::metrics::sampler::pressure::COMPARED_MAX;
use crate::text::number;
use crate::tui::layout::{LEDGER_LINES, below};
use crate::tui::panel::{Panel, list};
use crate::tui::scene::Scene;
use crate::tui::state::listing::{Listing, SortKey};
use crate::tui::state::scroll::Extent;
use crate::tui::style::text;
use crate::tui::style::theme::Theme;
use by_producer::Producer;

/// The content of the ledger pane.
#[derive(Debug)]
pub(super) struct Ledger<'a> {
    theme: &'a Theme,
    /// The account of all producers.
    total: Account,
    /// Records that the applications wanted to send, and have not.
    unsent: u64,
    /// Empty unless the pane is expanded or has the height to compare them.
    producers: Vec<Producer<'a>>,
    is_expanded: bool,
    /// The indexes of the shown producers, in display order.
    producer_indices: Vec<usize>,
    first: u16,
    has_real_clients: bool,
}

fn sort_keys<'a>() -> [SortKey<Producer<'a>>; 6] {
    [
        ("sent", |it| it.account.sent as f64),
        ("pending", |it| it.account.under_way as f64),
        ("failed", |it| it.account.tally.failed() as f64),
        ("refused", |it| it.account.tally.refused as f64),
        ("lost acked", |it| it.account.tally.acknowledged_lost as f64),
        ("duplicated", |it| it.account.tally.duplicated as f64),
    ]
}

impl<'a> Ledger<'a> {
    pub(super) fn read(scene: &'a Scene<'a>, height: u16) -> Self {
        let simulation = scene.session.simulation();
        let count = simulation.exact_producers().count();
        let is_compared = (2..=COMPARED_MAX).contains(&count) && count < height.into();
        let producers: Vec<_> = simulation
            .exact_producers()
            .take_while(|_| scene.is_expanded() || is_compared)
            .map(|it| Producer::read(scene, it, count <= COMPARED_MAX))
            .collect();
        let mut producer_indices = scene.arranged(Pane::Ledger, &producers, &sort_keys(), |it| {
            it.name.to_owned()
        });
        scene.worst_first(
            Pane::Ledger,
            &mut producer_indices,
            if scene.is_expanded() {
                height.saturating_sub(LEDGER_LINES + 2)
            } else {
                height
            },
            |index| {
                let tally = &producers[index].account.tally;
                [
                    tally.acknowledged_lost,
                    tally.failed() + tally.refused,
                    tally.duplicated,
                ]
                .map(u64::checked_ilog10)
            },
        );
        Self {
            theme: scene.theme(),
            total: scene.session.insight().account(simulation),
            unsent: simulation.all_records_unsent().total(),
            producers,
            is_expanded: scene.is_expanded(),
            producer_indices,
            first: scene.model.panes[Pane::Ledger].scroll,
            has_real_clients: simulation.external_producer().is_some(),
        }
    }

    /// A count, dim if it is zero.
    fn count_span(&self, value: u64, style: Style) -> Span<'static> {
        let dim = self.theme.styles.text.dim;
        Span::styled(number::count(value), if value == 0 { dim } else { style })
    }

    /// A count that only clients know. With real clients it is a lower bound.
    fn client_count_span(&self, value: u64, style: Style, includes_real: bool) -> Span<'static> {
        match value {
            _ if !includes_real => self.count_span(value, style),
            0 => self.theme.dim("unknown"),
            _ => Span::styled(format!("{} or more", number::count(value)), style),
        }
    }

    /// Draws the duplicates by cause beside the totals, if there is room.
    fn causes(&self, area: Rect, buffer: &mut Buffer) {
        const LEFT: u16 = 50;
        let styles = self.theme.styles;
        let tally = &self.total.tally;
        if tally.duplicated == 0 || area.width < LEFT + 46 {
            return;
        }
        let inner = Rect {
            x: area.x + LEFT,
            width: (area.width - LEFT).min(56),
            ..area
        };
        text::put(
            buffer,
            inner,
            (0, 0),
            "duplicates by cause",
            styles.text.plain,
        );
        let causes = DuplicateCause::ALL.into_iter();
        let causes = causes.filter(|cause| tally.duplicated_by(*cause) > 0);
        for (row, cause) in (1..).zip(causes) {
            let count = number::count(tally.duplicated_by(cause));
            text::put(buffer, inner, (2, row), cause.words(), styles.text.dim);
            text::put_right(buffer, inner, row, &count, styles.tone.bad);
        }
    }
}

impl Panel for Ledger<'_> {
    fn value(&self, _width: u16) -> Line<'static> {
        let styles = self.theme.styles;
        let tally = &self.total.tally;
        if self.total.imbalance().is_some() {
            return Span::styled("unbalanced", styles.tone.bad).into();
        }
        let harm = [
            (
                tally.acknowledged_lost,
                "acknowledged but lost",
                styles.tone.bad,
            ),
            (tally.abandoned(), "abandoned on exit", styles.tone.bad),
            (tally.duplicated, "duplicated", styles.tone.bad),
            (tally.reordered, "reordered", styles.tone.bad),
            (tally.failed(), "failed", styles.tone.warn),
            (tally.refused, "refused", styles.tone.warn),
        ];
        match harm.into_iter().find(|&(count, ..)| count > 0) {
            Some((count, name, style)) => {
                Span::styled(format!("{} {name}", number::count(count)), style).into()
            }
            None => self.theme.dim("balanced").into(),
        }
    }

    fn listing(&self) -> Listing {
        if self.is_expanded && !self.producers.is_empty() {
            Listing::table(&sort_keys())
        } else {
            Listing::None
        }
    }

    fn height(&self, area: Rect) -> u16 {
        if self.is_expanded && !self.producers.is_empty() {
            return self.extent(area).lines.saturating_add(LEDGER_LINES + 2);
        }
        // A narrow pane uses the one-count-per-line layout.
        if area.width < 72 {
            area.height
        } else {
            self.table_height() + self.totals_height(area.width)
        }
    }

    fn extent(&self, area: Rect) -> Extent {
        if !self.is_expanded || self.producers.is_empty() {
            return crate::tui::panel::whole(area);
        }
        list(
            self.producer_indices.len(),
            area.height.saturating_sub(LEDGER_LINES + 2),
        )
    }

    fn draw(&self, area: Rect, buffer: &mut Buffer) {
        if !self.is_expanded && !self.producers.is_empty() {
            self.draw_producers(0, area, buffer);
            return self.draw_totals(below(area, self.table_height()), buffer);
        }
        if area.height < LEDGER_LINES {
            return self.draw_totals(area, buffer);
        }
        self.draw_totals(
            Rect {
                width: area.width.min(46),
                height: LEDGER_LINES,
                ..area
            },
            buffer,
        );
        if !self.producers.is_empty() {
            self.causes(area, buffer);
            self.draw_producers(self.first, below(area, LEDGER_LINES + 1), buffer);
        }
    }
}

//! The dashboard's ledger pane: one bar of the outcomes of all records, and their counts. Harm
//! comes first.

mod by_producer;
mod totals;

use ratatui::buffer::Buffer;
use ratatui::layout::Rect;
use ratatui::style::Style;
use ratatui::text::{Line, Span};

use crate::insight::observation::ledger::{Account, DuplicateCause};
use crate::insight::observation::metrics::sampler::pressure::COMPARED_MAX;
use crate::insight::observation::names;
use crate::sim::ids::ProducerIndex;
use crate::text::number;
use crate::tui::layout::{LEDGER_LINES, below};
use crate::tui::panel::{Panel, list};
use crate::tui::scene::Scene;
use crate::tui::state::listing::{Listing, SortKey};
use crate::tui::state::pane::Pane;
use crate::tui::state::scroll::Extent;
use crate::tui::style::text;
use crate::tui::style::theme::Theme;
use by_producer::Application;

/// The content of the ledger pane.
#[derive(Debug)]
pub struct Ledger<'a> {
    /// The colours and glyphs to draw with.
    pub theme: &'a Theme,
    /// The account of all producers.
    pub(crate) total: Account,
    /// Records that the applications wanted to send, and have not.
    unsent: u64,
    /// Accounts by producer, if the pane is expanded or has the height to compare them.
    pub producers: Vec<(String, Account)>,
    /// In the order of `producers`.
    applications: Vec<Application>,
    is_expanded: bool,
    /// The indexes of the shown producers, in display order.
    producer_indices: Vec<usize>,
    first: u16,
    /// The name of the producer that stands for real clients.
    real: Option<&'a str>,
}

const SORT_KEYS: [SortKey<(String, Account)>; 6] = [
    ("sent", |(_, of)| of.sent as f64),
    ("pending", |(_, of)| of.under_way as f64),
    ("failed", |(_, of)| of.tally.failed() as f64),
    ("refused", |(_, of)| of.tally.refused as f64),
    ("lost acked", |(_, of)| of.tally.acknowledged_lost as f64),
    ("duplicated", |(_, of)| of.tally.duplicated as f64),
];

impl<'a> Ledger<'a> {
    pub(super) fn read(scene: &'a Scene<'a>, height: u16) -> Self {
        let insight = scene.session.insight();
        let simulation = scene.session.simulation();
        let account_of = |producer: ProducerIndex| {
            let sent = simulation.producer_totals(producer).records_sent;
            insight.ledger().account_of(producer, sent)
        };
        let count = simulation.exact_producers().count();
        let is_compared = (2..=COMPARED_MAX).contains(&count) && count < height.into();
        let producers: Vec<_> = if scene.is_expanded() || is_compared {
            simulation
                .exact_producers()
                .map(|producer| {
                    (
                        names::producer(scene.config(), producer).to_owned(),
                        account_of(producer),
                    )
                })
                .collect()
        } else {
            Vec::new()
        };
        let listed = simulation.exact_producers().take(producers.len());
        let applications = listed
            .map(|it| Application::read(scene, it, count <= COMPARED_MAX))
            .collect();
        let mut producer_indices =
            scene.arranged(Pane::Ledger, &producers, &SORT_KEYS, |(name, _)| {
                name.clone()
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
                let tally = &producers[index].1.tally;
                [
                    tally.acknowledged_lost,
                    tally.failed() + tally.refused,
                    tally.duplicated,
                ]
                .map(u64::checked_ilog10)
            },
        );
        let first = scene.model.panes[Pane::Ledger].scroll;
        let total = insight.account(simulation);
        Self {
            theme: scene.theme(),
            total,
            unsent: simulation.all_records_unsent().total(),
            producers,
            applications,
            is_expanded: scene.is_expanded(),
            producer_indices,
            first,
            real: simulation
                .external_producer()
                .map(|it| names::producer(scene.config(), it)),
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
            Listing::table(&SORT_KEYS)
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

//! The dashboard's ledger pane: accounts for every sent record as acknowledged, pending, failed or
//! abandoned, and counts lost, duplicated and reordered records.

use ratatui::buffer::Buffer;
use ratatui::layout::Rect;
use ratatui::style::Style;
use ratatui::text::{Line, Span};
use ratatui::widgets::Widget;

use crate::compact::Sort;
use crate::insight::ledger::{Account, DuplicateCause};
use crate::insight::names;
use crate::sim::ids::ProducerIndex;
use crate::text::number;
use crate::tui::panel::{Panel, list};
use crate::tui::render::layout::LEDGER_LINES;
use crate::tui::render::scene::Scene;
use crate::tui::state::listing::{Listing, SortKey};
use crate::tui::state::model::Extent;
use crate::tui::state::pane::Pane;
use crate::tui::style::text;
use crate::tui::style::theme::Theme;
use crate::tui::widget::table::{Column, Table};

/// The content of the ledger pane.
#[derive(Debug)]
pub struct Ledger<'a> {
    /// The colours and glyphs to draw with.
    pub theme: &'a Theme,
    /// The account of all producers.
    pub total: Account,
    /// Records that scenario applications hold outside of `send()` or in a local queue.
    pub outside: u64,
    /// Records that the applications wanted to send, and have not.
    unsent: u64,
    /// Accounts by producer, if the pane is expanded.
    pub producers: Vec<(String, Account)>,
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

/// One count of the ledger. `style` applies when it is not zero.
struct Item {
    name: &'static str,
    sign: &'static str,
    value: u64,
    style: Style,
    /// Whether a flat pane shows it even when it is zero.
    shows_zero: bool,
    /// Whether brokers cannot count it for real clients.
    needs_client: bool,
}

impl Item {
    const fn unless_zero(mut self) -> Self {
        self.shows_zero = false;
        self
    }

    const fn of_client(mut self) -> Self {
        self.needs_client = true;
        self
    }

    const fn is_shown_flat(&self) -> bool {
        self.shows_zero || self.value > 0
    }
}

impl<'a> Ledger<'a> {
    pub(super) fn for_height(scene: &'a Scene<'a>, height: u16) -> Self {
        let insight = scene.session.insight();
        let simulation = scene.session.simulation();
        let account_of = |producer: ProducerIndex| {
            let sent = simulation.producer_totals(producer).records_sent;
            insight.ledger().account_of(producer, sent)
        };
        let producers = if scene.is_expanded() {
            (simulation.exact_producers())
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
        let mut producer_indices =
            scene.arranged(Pane::Ledger, &producers, &SORT_KEYS, |(name, _)| {
                name.clone()
            });
        scene.worst_first(
            Pane::Ledger,
            &mut producer_indices,
            height.saturating_sub(LEDGER_LINES + 2),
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
        let first = scene.model.scroll[Pane::Ledger.index()];
        let total = insight.account(simulation);
        Self {
            theme: scene.theme(),
            total,
            // The pane does not draw it; only the released constructor fills it in.
            outside: 0,
            unsent: simulation.all_records_unsent().total(),
            producers,
            producer_indices,
            first,
            real: (simulation.external_producer()).map(|it| names::producer(scene.config(), it)),
        }
    }

    /// The outcomes that add up to `sent`.
    fn sum(&self) -> [Item; 4] {
        let styles = self.theme.styles;
        let tally = &self.total.tally;
        let item = |name, sign, value, style| Item {
            name,
            sign,
            value,
            style,
            shows_zero: true,
            needs_client: false,
        };
        [
            item("acknowledged", "=", tally.acknowledged(), styles.text.plain),
            item("pending", "+", self.total.under_way, styles.text.plain).unless_zero(),
            item("failed", "+", tally.failed(), styles.tone.warn).of_client(),
            item(
                "abandoned on exit",
                "+",
                tally.abandoned(),
                styles.tone.warn,
            )
            .unless_zero()
            .of_client(),
        ]
    }

    /// The counts outside that sum: records not sent, lost, duplicated or reordered.
    fn harm(&self) -> [Item; 6] {
        let styles = self.theme.styles;
        let tally = &self.total.tally;
        let item = |name, value, style| Item {
            name,
            sign: "",
            value,
            style,
            shows_zero: true,
            needs_client: false,
        };
        [
            item("refused", tally.refused, styles.tone.warn).of_client(),
            item("unsent", self.unsent, styles.tone.warn).of_client(),
            item(
                "acknowledged but lost",
                tally.acknowledged_lost,
                styles.tone.bad,
            ),
            item("failed but written", tally.failed_present, styles.tone.warn)
                .unless_zero()
                .of_client(),
            item("duplicated", tally.duplicated, styles.tone.bad),
            item("reordered", tally.reordered, styles.tone.bad),
        ]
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

    fn value_of(&self, item: &Item) -> Span<'static> {
        self.client_count_span(
            item.value,
            item.style,
            item.needs_client && self.real.is_some(),
        )
    }

    fn spans(&self, item: &Item, lead: &str) -> [Span<'static>; 2] {
        let name = self.theme.dim(format!("{lead}{} ", item.name));
        [name, self.value_of(item)]
    }

    /// All counts on as few lines as possible, for a low pane.
    fn compact_lines(&self, width: u16) -> Vec<Line<'static>> {
        let styles = self.theme.styles;
        let first = vec![
            Span::styled("sent ", styles.text.dim),
            Span::styled(number::count(self.total.sent), styles.text.strong),
        ];
        let mut lines = vec![Line::from(first)];
        let mut add = |item: &Item, lead: &str| {
            let next = self.spans(item, lead);
            let cells = next.iter().map(Span::width).sum::<usize>();
            match lines.last_mut() {
                Some(line) if line.width() + cells <= usize::from(width) => line.extend(next),
                _ => lines.push(Line::from(self.spans(item, lead.trim_start()).to_vec())),
            }
        };
        for item in self.sum().iter().filter(|item| item.is_shown_flat()) {
            add(item, &format!(" {} ", item.sign));
        }
        let mut harm = self.harm();
        // Non-zero counts go first, so that a single line does not hide duplicates behind zeros.
        harm.stable_sort_by_key(|item| (item.value == 0, item.needs_client && self.real.is_some()));
        let harm = harm.iter().filter(|item| item.is_shown_flat());
        for (index, item) in harm.enumerate() {
            add(item, if index == 0 { "   " } else { "  " });
        }
        lines
    }

    /// One item a line, for a tall pane.
    fn draw_tall(&self, area: Rect, buffer: &mut Buffer) {
        let styles = self.theme.styles;
        let inner = Rect {
            width: area.width.min(46),
            ..area
        };
        text::put(buffer, inner, (2, 0), "sent", styles.text.plain);
        text::put_right(
            buffer,
            inner,
            0,
            &number::count(self.total.sent),
            styles.text.strong,
        );
        for (row, item) in (1..).zip(self.sum().iter().chain(&self.harm())) {
            let row = if item.sign.is_empty() { row + 1 } else { row };
            let value = self.value_of(item);
            text::put(buffer, inner, (0, row), item.sign, styles.text.dim);
            text::put(buffer, inner, (2, row), item.name, styles.text.dim);
            text::put_right(buffer, inner, row, &value.content, value.style);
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

    fn by_producer(&self, area: Rect, buffer: &mut Buffer) {
        const COLUMNS: [Column; 10] = [
            Column::words("producer", 16),
            Column::numbers("sent", 12),
            Column::numbers("acknowledged", 12),
            Column::numbers("pending", 10),
            Column::numbers("failed", 10),
            Column::numbers("but in log", 10),
            Column::numbers("refused", 10),
            Column::numbers("lost acked", 10),
            Column::numbers("duplicated", 10),
            Column::numbers("reordered", 10),
        ];
        let styles = self.theme.styles;
        let count = |value, style| self.count_span(value, style);
        let rows: Vec<Vec<Span<'_>>> = self
            .producer_indices
            .iter()
            .map(|&index| &self.producers[index])
            .skip(usize::from(self.first))
            .take(usize::from(area.height))
            .map(|(name, account)| {
                let (tally, is_real) = (&account.tally, self.real == Some(name));
                vec![
                    Span::styled(text::visible(name).into_owned(), styles.text.plain),
                    count(account.sent, styles.text.strong),
                    count(tally.acknowledged(), styles.text.plain),
                    count(account.under_way, styles.text.plain),
                    self.client_count_span(tally.failed(), styles.tone.warn, is_real),
                    self.client_count_span(tally.failed_present, styles.tone.warn, is_real),
                    self.client_count_span(tally.refused, styles.tone.warn, is_real),
                    count(tally.acknowledged_lost, styles.tone.bad),
                    count(tally.duplicated, styles.tone.bad),
                    count(tally.reordered, styles.tone.bad),
                ]
            })
            .collect();
        Table::new(self.theme, &COLUMNS, &rows).render(area, buffer);
    }
}

impl Panel for Ledger<'_> {
    fn value(&self, _width: u16) -> Line<'static> {
        let styles = self.theme.styles;
        let tally = &self.total.tally;
        match self.total.imbalance() {
            Some(_) => Line::from(Span::styled("unbalanced", styles.tone.bad)),
            None if tally.acknowledged_lost > 0 => {
                Line::from(Span::styled("acknowledged records lost", styles.tone.bad))
            }
            None => Line::from(Span::styled("balanced", styles.text.dim)),
        }
    }

    fn listing(&self) -> Listing {
        if self.producers.is_empty() {
            Listing::None
        } else {
            Listing::table(&SORT_KEYS)
        }
    }

    fn height(&self, area: Rect) -> u16 {
        if !self.producers.is_empty() {
            return self.extent(area).lines.saturating_add(LEDGER_LINES + 2);
        }
        // A narrow pane uses the one-count-per-line layout.
        if area.width < 72 {
            area.height
        } else {
            self.compact_lines(area.width).len() as u16
        }
    }

    fn extent(&self, area: Rect) -> Extent {
        if self.producers.is_empty() {
            return crate::tui::panel::whole(area);
        }
        list(
            self.producer_indices.len(),
            area.height.saturating_sub(LEDGER_LINES + 2),
        )
    }

    fn draw(&self, area: Rect, buffer: &mut Buffer) {
        self.render(area, buffer);
    }
}

impl Widget for &Ledger<'_> {
    fn render(self, area: Rect, buffer: &mut Buffer) {
        if area.height < LEDGER_LINES {
            text::put_lines(buffer, area, &self.compact_lines(area.width));
            return;
        }
        self.draw_tall(area, buffer);
        if !self.producers.is_empty() {
            self.causes(area, buffer);
            let rest = crate::tui::render::layout::below(area, LEDGER_LINES + 1);
            self.by_producer(rest, buffer);
        }
    }
}

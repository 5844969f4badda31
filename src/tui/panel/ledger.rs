//! The dashboard's ledger pane: accounts for every sent record as acknowledged, pending, failed or
//! abandoned, and counts lost, duplicated and reordered records. Harm comes first.

mod by_producer;

use ratatui::buffer::Buffer;
use ratatui::layout::Rect;
use ratatui::style::Style;
use ratatui::text::{Line, Span};
use ratatui::widgets::Widget;

use crate::compact::Sort;
use crate::insight::ledger::{Account, DuplicateCause};
use crate::insight::metrics::sampler::pressure::COMPARED_MAX;
use crate::insight::names;
use crate::sim::ids::ProducerIndex;
use crate::text::number;
use crate::tui::panel::{Panel, list};
use crate::tui::render::layout::{LEDGER_LINES, below};
use crate::tui::render::scene::Scene;
use crate::tui::state::listing::{Listing, SortKey};
use crate::tui::state::model::Extent;
use crate::tui::state::pane::Pane;
use crate::tui::style::text;
use crate::tui::style::theme::Theme;
use by_producer::Application;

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
        let first = scene.model.scroll[Pane::Ledger.index()];
        let total = insight.account(simulation);
        Self {
            theme: scene.theme(),
            total,
            // The pane does not draw it; only the released constructor fills it in.
            outside: 0,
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

    /// The counts outside that sum: records lost, duplicated, reordered or not sent.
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
            item(
                "acknowledged but lost",
                tally.acknowledged_lost,
                styles.tone.bad,
            ),
            item("duplicated", tally.duplicated, styles.tone.bad),
            item("reordered", tally.reordered, styles.tone.bad),
            item("failed but written", tally.failed_present, styles.tone.warn)
                .unless_zero()
                .of_client(),
            item("refused", tally.refused, styles.tone.warn).of_client(),
            item("unsent", self.unsent, styles.tone.warn).of_client(),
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

    /// An item's name, which stands out if it counts harm that happened.
    fn name_style(&self, item: &Item) -> Style {
        let text = self.theme.styles.text;
        if item.value > 0 && item.style != text.plain {
            item.style
        } else {
            text.dim
        }
    }

    /// All counts in order: the harm that happened, the sum, and the harm that did not.
    fn groups(&self) -> [Vec<Item>; 3] {
        let sent = Item {
            name: "sent",
            sign: "",
            value: self.total.sent,
            style: self.theme.styles.text.plain,
            shows_zero: true,
            needs_client: false,
        };
        let (harm, mut zeros): (Vec<_>, Vec<_>) =
            self.harm().into_iter().partition(|item| item.value > 0);
        zeros.stable_sort_by_key(|item| item.needs_client && self.real.is_some());
        [harm, [sent].into_iter().chain(self.sum()).collect(), zeros]
    }

    /// All counts on as few lines as possible, for a low pane.
    fn compact_lines(&self, width: u16) -> Vec<Line<'static>> {
        self.compact_rows(width).0
    }

    /// [`Self::compact_lines`], and whether each begins with a further term of the sum.
    fn compact_rows(&self, width: u16) -> (Vec<Line<'static>>, Vec<bool>) {
        let mut lines = Vec::<Line<'static>>::new();
        let mut is_continued = Vec::new();
        for group in self.groups() {
            for (index, item) in group.iter().filter(|item| item.is_shown_flat()).enumerate() {
                let (gap, sign) = match (index, item.sign) {
                    (0, _) => ("   ", String::new()),
                    (_, "") => ("  ", String::new()),
                    (_, sign) => (" ", format!("{sign} ")),
                };
                let name = Span::styled(format!("{}{} ", sign, item.name), self.name_style(item));
                let next = Line::from(vec![name, self.value_of(item)]);
                match lines.last_mut() {
                    Some(line) if line.width() + gap.len() + next.width() <= width.into() => {
                        line.push_span(gap);
                        line.extend(next);
                    }
                    _ => {
                        lines.push(next);
                        is_continued.push(item.sign == "+");
                    }
                }
            }
        }
        (lines, is_continued)
    }

    /// Marks a sum that the pane cuts, which would otherwise read as a false equation.
    fn draw_compact(&self, area: Rect, buffer: &mut Buffer) {
        let (lines, is_continued) = self.compact_rows(area.width);
        text::put_lines(buffer, area, &lines);
        let last = usize::from(area.height).saturating_sub(1);
        if is_continued.get(last + 1) == Some(&true) {
            let mut line = lines[last].clone();
            line.push_span(self.theme.dim(format!(" + {}", self.theme.glyphs.ellipsis)));
            text::put_line_cut(buffer, area, last as u16, &line, self.theme.glyphs.ellipsis);
        }
    }

    /// One item a line, for a tall pane.
    fn draw_tall(&self, area: Rect, buffer: &mut Buffer) {
        let inner = Rect {
            width: area.width.min(46),
            ..area
        };
        let [harm, sum, zeros] = self.groups();
        // There is one spare line, which sets off the first group.
        let gap = if harm.is_empty() {
            sum.len()
        } else {
            harm.len()
        };
        for (index, item) in harm.iter().chain(&sum).chain(&zeros).enumerate() {
            let row = index as u16 + u16::from(index >= gap);
            let value = self.value_of(item);
            text::put(
                buffer,
                inner,
                (0, row),
                item.sign,
                self.theme.styles.text.dim,
            );
            text::put(buffer, inner, (2, row), item.name, self.name_style(item));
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
            self.table_height() + self.compact_lines(area.width).len() as u16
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
        self.render(area, buffer);
    }
}

impl Widget for &Ledger<'_> {
    fn render(self, area: Rect, buffer: &mut Buffer) {
        if !self.is_expanded && !self.producers.is_empty() {
            self.draw_producers(0, area, buffer);
            return self.draw_compact(below(area, self.table_height()), buffer);
        }
        if area.height < LEDGER_LINES {
            return self.draw_compact(area, buffer);
        }
        self.draw_tall(area, buffer);
        if !self.producers.is_empty() {
            self.causes(area, buffer);
            self.draw_producers(self.first, below(area, LEDGER_LINES + 1), buffer);
        }
    }
}

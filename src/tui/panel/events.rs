//! The dashboard's events pane: the simulation's event log, newest at the bottom, with repeats
//! folded.

use ratatui::buffer::Buffer;
use ratatui::layout::Rect;
use ratatui::style::Style;
use ratatui::text::{Line, Span};
use ratatui::widgets::Widget;

use crate::compact::Sort;
use crate::insight::events::kind::Severity;
use crate::insight::events::log::Burst;
use crate::insight::events::row::{Event, Row};
use crate::sim::config::Config;
use crate::sim::fact::Fact;
use crate::text::number;
use crate::tui::keys::line_edit::LineEdit;
use crate::tui::panel::{Panel, list};
use crate::tui::render::scene::Scene;
use crate::tui::state::model::Extent;
use crate::tui::state::pane::Pane;
use crate::tui::state::view::View;
use crate::tui::state::view::selection::RowKey;
use crate::tui::style::text;
use crate::tui::style::theme::Theme;

/// Below this width, times have one decimal.
const WIDTH_PRECISE: u16 = 50;

/// The content of the events pane.
#[derive(Debug)]
pub struct Events<'a> {
    /// The colours and glyphs to draw with.
    pub theme: &'a Theme,
    /// Entries that the filter lets through.
    pub matching: usize,
    /// The number of events so far, including folded repeats.
    pub seen: u64,
    /// The filter; empty shows everything.
    pub filter: String,
    lines: Vec<Line<'static>>,
}

impl<'a> Events<'a> {
    /// The pane, and its rows from the newest.
    pub(crate) fn read_rows(scene: &'a Scene<'a>, area: Rect) -> (Self, Vec<RowKey>) {
        let items = items(scene);
        let visible = scene.visible(Pane::Events, &items, area.height).iter();
        let pane = Self {
            theme: scene.theme(),
            matching: items.len(),
            seen: scene.session.insight().log().seen(),
            filter: scene
                .filter(Pane::Events)
                .map(LineEdit::text)
                .unwrap_or_default(),
            lines: visible
                .rev()
                .map(|it| line(scene, it, area.width))
                .collect(),
        };
        (pane, keys(&items).collect())
    }
}

/// One row of the pane.
#[derive(Clone, Copy)]
pub(crate) struct Item<'a> {
    pub(crate) row: Row<'a>,
    burst: Option<&'a Burst>,
}

impl Item<'_> {
    /// The time, kind, whole message and repeats.
    pub(crate) fn full_text(&self, config: &Config) -> String {
        let Row { at, count, event } = self.row;
        let text = format!("{at}  {}\n\n{}", event.kind(), event.text(config));
        if count == 1 {
            return text;
        }
        let subjects = self.burst.and_then(Burst::subjects);
        let subjects = subjects.map_or_else(String::new, |(n, noun)| format!(" from {n} {noun}"));
        let until = self.burst.map_or_else(String::new, |it| {
            format!(", the last at {}", it.entry.last_at)
        });
        format!(
            "{text}\n\nFirst of {} similar events{subjects}{until}.",
            number::count(count)
        )
    }

    /// `300 producers`, or a plain count.
    fn repeats(&self) -> Option<String> {
        match self.burst.and_then(Burst::subjects) {
            Some((count, noun)) => Some(format!("{} {noun}", number::count(count as u64))),
            None => (self.row.count > 1).then(|| number::count(self.row.count)),
        }
    }
}

/// The rows, newest first. A filter searches the unfolded log, where every name appears.
pub(super) fn items<'a>(scene: &Scene<'a>) -> Vec<Item<'a>> {
    let log = scene.session.insight().log();
    let single = |row| Item { row, burst: None };
    let mut items = Vec::new();
    if scene.filter(Pane::Events).is_some() || scene.pane_view(Pane::Events) == View::UnfoldedEvents
    {
        items.extend(log.rows_newest_first().map(single));
    } else {
        items.extend(log.occurrences(0).rev().map(single));
        items.extend(log.bursts().rev().map(|burst| Item {
            row: Row {
                at: burst.entry.first.at,
                count: burst.entry.count,
                event: Event::Fact(&burst.entry.first.fact),
            },
            burst: Some(burst),
        }));
        items.stable_sort_by_key(|it| std::cmp::Reverse(it.row.order()));
    }
    items.retain(|Item { row, .. }| {
        let text = || {
            format!(
                "{} {}",
                row.event.kind(),
                text::visible(&row.event.text(scene.config()))
            )
        };
        !scene.hides_row(row) && scene.shows(Pane::Events, text)
    });
    items
}

pub(super) fn keys(items: &[Item<'_>]) -> impl Iterator<Item = RowKey> {
    let simultaneous = items.chunk_by(|a, b| a.row.at == b.row.at);
    simultaneous.flat_map(|rows| {
        (0..rows.len() as u32)
            .rev()
            .map(|ordinal| RowKey::Event(rows[0].row.at, ordinal))
    })
}

/// The row with this key.
pub(crate) fn find<'a>(scene: &Scene<'a>, key: RowKey) -> Option<Item<'a>> {
    let items = items(scene);
    keys(&items)
        .position(|it| it == key)
        .map(|index| items[index])
}

fn style_of(theme: &Theme, severity: Severity) -> (&'static str, Style) {
    let styles = theme.styles;
    match severity {
        Severity::Error => (theme.glyphs.failed, styles.tone.bad),
        Severity::Warning => (theme.glyphs.alert, styles.tone.warn),
        Severity::Notice => (theme.glyphs.selected, styles.text.accent),
        Severity::Info => (theme.glyphs.dot, styles.text.dim),
    }
}

/// The whole message after its time, in as many lines as it takes.
pub(super) fn wrapped(scene: &Scene<'_>, item: &Item<'_>, width: u16) -> Vec<Line<'static>> {
    let (theme, Row { at, event, .. }) = (scene.theme(), item.row);
    let repeats = item
        .repeats()
        .map(|it| format!(" {}{it}", theme.glyphs.times));
    let (time, message) = (at.as_seconds(), event.text(scene.config()));
    let text = format!("{time:.1}s {message}{}", repeats.unwrap_or_default());
    let style = match event.severity() {
        Severity::Info => theme.styles.text.dim,
        _ => theme.styles.text.plain,
    };
    text::marked(style_of(theme, event.severity()), &text, style, width)
}

fn line(scene: &Scene<'_>, item: &Item<'_>, width: u16) -> Line<'static> {
    let (theme, entry) = (scene.theme(), item.row);
    let styles = theme.styles;
    let severity = entry.event.severity();
    let (mark, tone) = style_of(theme, severity);
    let plain = if severity == Severity::Info {
        styles.text.dim
    } else {
        styles.text.plain
    };
    let decimals = if width < WIDTH_PRECISE { 1 } else { 3 };
    let cells = format!("{:.decimals$}", scene.now().as_seconds()).len();
    let time = format!("{:>cells$.decimals$}s ", entry.at.as_seconds());
    let mut message = text::visible(&entry.event.text(scene.config())).into_owned();
    if entry.count > 1 && matches!(entry.event, Event::Fact(Fact::Connected { .. })) {
        // The count covers all nodes, not only the one in the message.
        message.insert_str(0, "connections opened: ");
    }
    // Messages start with the exception or state change; the count follows that.
    let (lead, rest) = message.split_at(message.find(": ").unwrap_or(message.len()));
    let mut spans = vec![Span::styled(format!("{mark} "), tone)];
    // The time gives way to an exception name that would be cut.
    if lead.contains(' ') || time.len() + lead.len() + 3 <= usize::from(width) {
        spans.insert(0, Span::styled(time, styles.text.dim));
    }
    if width >= if scene.is_expanded() { 100 } else { 140 } {
        spans.push(theme.dim(format!("{:<21} ", entry.event.kind())));
    }
    let repeats = item
        .repeats()
        .map_or_else(String::new, |it| format!(" {}{it}", theme.glyphs.times));
    let used: u16 = spans.iter().map(|it| text::width(&it.content)).sum();
    let available = width.saturating_sub(used + text::width(&repeats));
    let available = if rest.is_empty() {
        available.max(width / 2)
    } else {
        width
    };
    spans.extend([
        Span::styled(
            text::fit(lead, available, theme.glyphs.ellipsis).into_owned(),
            plain,
        ),
        Span::styled(repeats, styles.text.strong),
        Span::styled(rest.to_owned(), plain),
    ]);
    Line::from(spans)
}

impl Panel for Events<'_> {
    fn value(&self, _width: u16) -> Line<'static> {
        let styles = self.theme.styles;
        if self.filter.is_empty() {
            return Line::from(Span::styled(number::count(self.seen), styles.text.dim));
        }
        Span::styled(format!("{} matching", self.matching), styles.text.dim).into()
    }

    fn extent(&self, area: Rect) -> Extent {
        list(self.matching, area.height)
    }

    fn draw(&self, area: Rect, buffer: &mut Buffer) {
        self.render(area, buffer);
    }
}

impl Widget for &Events<'_> {
    fn render(self, area: Rect, buffer: &mut Buffer) {
        if self.lines.is_empty() {
            let text = if self.filter.is_empty() {
                "no events yet"
            } else {
                "no matching events"
            };
            text::put(buffer, area, (0, 0), text, self.theme.styles.text.dim);
        }
        for (row, line) in self.lines.iter().take(usize::from(area.height)).enumerate() {
            let ellipsis = self.theme.glyphs.ellipsis;
            text::put_line_cut(buffer, area, row as u16, line, ellipsis);
        }
    }
}

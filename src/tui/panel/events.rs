//! The dashboard's events pane: the simulation's event log, newest at the bottom, with repeats
//! folded. Errors and warnings are wrapped, and the latest error stays on the page.

mod errors;

use ratatui::layout::Rect;
use ratatui::style::Style;
use ratatui::text::{Line, Span};

use crate::command::screen::pane::Pane;
use crate::command::screen::view::View;
use crate::compact::{Sort, SortedMap};
use crate::insight::observation::events::kind::{Severity, kind_name, severity};
use crate::insight::observation::events::log::{Burst, Row};
use crate::insight::observation::events::message;
use crate::insight::observation::events::message::sentence;
use crate::sim::config::Config;
use crate::sim::fact::{BrokerState, Fact};
use crate::sim::time::{SimSpan, SimTime};
use crate::text::number;
use crate::tui::panel::text_pane::TextPane;
use crate::tui::scene::Scene;
use crate::tui::state::panes::RowKey;
use crate::tui::style::clock::RunClock;
use crate::tui::style::text;
use crate::tui::style::theme::Theme;
pub(super) use errors::{fitted, latest_errors, latest_exception, truncated};

/// Below this width, times have one decimal.
const WIDTH_PRECISE: u16 = 50;
/// From this width on, a wrapped message is aligned with its first line.
const WIDTH_ALIGNED: u16 = 100;
/// Repeats of an exception that go on for this long are shown with their end.
const LASTING: SimSpan = SimSpan::from_seconds(1);

/// The pane, and the row of each line from the newest.
pub(super) fn read(scene: &Scene<'_>, area: Rect) -> (TextPane, Vec<RowKey>) {
    let items = items(scene);
    let height = usize::from(area.height);
    let scroll = usize::from(scene.model.panes[Pane::Events].scroll);
    // Formatting is costly, so it ends one page above the visible one.
    let pages = if scene.model.panes.is_focused(Pane::Events) {
        2
    } else {
        1
    };
    let mut blocks = Vec::new();
    let mut rows = Vec::new();
    for (key, item) in keys(&items).zip(&items) {
        let mut count = 1;
        if rows.len() < scroll + pages * height {
            let is_skipped = rows.len() + height < scroll.min(items.len().saturating_sub(height));
            let block = if is_skipped && !item.wraps() {
                vec![Line::default()]
            } else {
                lines(scene, item, area.width)
            };
            count = block.len();
            blocks.push(block);
        }
        rows.resize(rows.len() + count, key);
    }
    let is_browsing = scroll > 0
        || (scene.model.panes.is_focused(Pane::Events) && scene.model.panes.selected.is_some());
    let mut lines = if is_browsing {
        let first = scroll.min(rows.len().saturating_sub(height));
        let newest_first = blocks.into_iter().flat_map(|block| block.into_iter().rev());
        let mut page: Vec<_> = newest_first.skip(first).take(height).collect();
        page.reverse();
        page
    } else {
        latest_page(scene, &items, blocks, area)
    };

    let theme = scene.theme();
    let (value, absence) = match scene.filter(Pane::Events) {
        Some(_) => (format!("{} matching", items.len()), "no matching events"),
        None => (
            number::count(scene.session.insight().log().seen()),
            "no events yet",
        ),
    };
    if lines.is_empty() {
        lines.push(theme.dim(absence).into());
    }
    let pane = TextPane {
        ellipsis: theme.glyphs.ellipsis,
        ..TextPane::page(theme.dim(value), lines, rows.len())
    };
    (pane, rows)
}

/// The latest errors and as many of the newest entries as fit whole, oldest first. `blocks` has the
/// lines of the newest entries.
fn latest_page(
    scene: &Scene<'_>,
    items: &[Item<'_>],
    blocks: Vec<Vec<Line<'static>>>,
    area: Rect,
) -> Vec<Line<'static>> {
    let mut page = Vec::new();
    let mut spare = usize::from(area.height);
    for index in latest_errors(items) {
        let mut block = lines(scene, &items[index], area.width);
        if page.is_empty() {
            block = fitted(scene, &items[index], block, area);
        }
        // Further errors leave a third of the page to the newest events.
        if page.is_empty() || block.len() + usize::from(area.height.div_ceil(3)) <= spare {
            spare = spare.saturating_sub(block.len());
            page.push((index, block));
        }
    }
    let errors = page.len();
    for (index, mut block) in blocks.into_iter().enumerate() {
        if page.iter().any(|(shown, _)| *shown == index) {
            continue;
        }
        if block.len() > spare {
            if spare == 0 || severity(items[index].row.fact) == Severity::Error {
                break;
            }
            block = truncated(scene.theme(), block, spare, area.width);
        }
        spare -= block.len();
        page.push((index, block));
    }
    // A note on the gap after an older error takes a spare line, or that of a routine event.
    if let Some(&(oldest, _)) = page[errors..].last()
        && page[..errors].iter().any(|&(index, _)| index > oldest + 1)
        && page.len() > errors + 2
        && (spare > 0 || !items[oldest].wraps())
    {
        page.truncate(page.len() - usize::from(spare == 0));
        let note = format!("{} events omitted", scene.theme().glyphs.ellipsis);
        page.push((oldest, vec![scene.theme().dim(note).into()]));
    }
    page.stable_sort_by_key(|(index, _)| *index);
    page.reverse();
    page.into_iter().flat_map(|(_, block)| block).collect()
}

/// One row of the pane.
#[derive(Clone, Copy)]
pub(crate) struct Item<'a> {
    pub(crate) row: Row<'a>,
    burst: Option<&'a Burst>,
    /// The time of the first, and the number, of the earlier errors that this one repeats.
    earlier: Option<(SimTime, u64)>,
}

impl<'a> Item<'a> {
    const fn of(burst: &'a Burst) -> Self {
        Self {
            row: Row {
                at: burst.entry.first.at,
                count: burst.entry.count,
                fact: &burst.entry.first.fact,
            },
            burst: Some(burst),
            earlier: None,
        }
    }

    /// The time, kind, whole message and repeats.
    pub(crate) fn full_text(&self, config: &Config) -> String {
        let Row { at, count, fact } = self.row;
        let earlier = self.earlier.map_or_else(String::new, |(first, count)| {
            format!(
                "\n\nRepeats {} since {first}.",
                message::count(count, "earlier error")
            )
        });
        let text = format!(
            "{at}  {}\n\n{}{earlier}",
            kind_name(fact),
            sentence(fact, config)
        );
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

    /// ` ×300 producers`, ` ×12`, ` ×12 since 8.0s` or ` ×12 until 9.0s`; empty for a single event.
    fn repeats(&self, scene: &Scene<'_>) -> String {
        let times = scene.theme().glyphs.times;
        let clock = RunClock::of(scene.session);
        match (self.burst.and_then(Burst::subjects), self.earlier) {
            (Some((count, noun)), _) => format!(" {times}{} {noun}", number::count(count as u64)),
            (None, Some((first, count))) => {
                let count = number::count(count + self.row.count);
                format!(" {times}{count} since {}", clock.tenths(first))
            }
            _ if self.exception().is_some() && self.last_at().since(self.row.at) >= LASTING => {
                let count = number::count(self.row.count);
                format!(" {times}{count} until {}", clock.tenths(self.last_at()))
            }
            _ if self.row.count > 1 => format!(" {times}{}", number::count(self.row.count)),
            _ => String::new(),
        }
    }

    fn wraps(&self) -> bool {
        severity(self.row.fact) > Severity::Info
    }
}

/// The rows, newest first. A filter searches the unfolded log, where every name appears.
pub(super) fn items<'a>(scene: &Scene<'a>) -> Vec<Item<'a>> {
    let log = scene.session.insight().log();
    let single = |row| Item {
        row,
        burst: None,
        earlier: None,
    };
    let mut items = Vec::new();
    if scene.filter(Pane::Events).is_some() || scene.pane_view(Pane::Events) == View::UnfoldedEvents
    {
        items.extend(log.rows_newest_first().map(single));
    } else {
        items.extend(log.asides(0).rev().map(single));
        let first = items.len();
        items.extend(without_sequels(log.bursts()).map(Item::of));
        items[first..].reverse();
        items.stable_sort_by_key(|it| std::cmp::Reverse(it.row.order()));
        errors::fold(&mut items);
    }
    items.retain(|Item { row, .. }| {
        let text = || {
            format!(
                "{} {}",
                kind_name(row.fact),
                text::visible(&sentence(row.fact, scene.config()))
            )
        };
        !scene.hides(row.at, row.fact) && scene.shows(Pane::Events, text)
    });
    items
}

/// Leaves out, from bursts in time order, what would read as another failure: a broker's unchanged
/// state, the fencing that ends a controlled shutdown, and the exit of a restarted process that
/// could not create its client.
fn without_sequels<'a>(bursts: impl Iterator<Item = &'a Burst>) -> impl Iterator<Item = &'a Burst> {
    let mut states = SortedMap::new();
    let mut last_exit = None;
    bursts.filter(move |burst| match burst.entry.first.fact {
        Fact::BrokerChanged { broker, state } => {
            let previous = states.insert(broker, state);
            previous != Some(state)
                && (previous, state) != (Some(BrokerState::ShuttingDown), BrokerState::Fenced)
        }
        Fact::ApplicationExited {
            producer,
            records_lost,
        } => {
            let exit = (producer, burst.entry.first.at);
            last_exit.replace(exit) != Some(exit) || records_lost > 0
        }
        _ => true,
    })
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
    let theme = scene.theme();
    let Row { at, fact, .. } = item.row;
    let repeats = item.repeats(scene);
    let time = RunClock::of(scene.session).tenths(at);
    let message = sentence(fact, scene.config());
    let text = format!("{time} {message}{repeats}");
    let style = match severity(fact) {
        Severity::Info => theme.styles.text.dim,
        _ => theme.styles.text.plain,
    };
    text::marked(style_of(theme, severity(fact)), &text, style, width)
}

/// An entry of the events pane. Only a routine one is limited to one line.
fn lines(scene: &Scene<'_>, item: &Item<'_>, width: u16) -> Vec<Line<'static>> {
    let theme = scene.theme();
    let entry = item.row;
    let styles = theme.styles;
    let severity = severity(entry.fact);
    let (mark, tone) = style_of(theme, severity);
    let plain = if severity == Severity::Info {
        styles.text.dim
    } else {
        styles.text.plain
    };
    let show = if width < WIDTH_PRECISE {
        RunClock::tenths
    } else {
        RunClock::exact
    };
    let [now, at] = [scene.now(), entry.at].map(|it| show(RunClock::of(scene.session), it));
    let time = format!("{at:>0$} ", now.len());
    let mut message = text::visible(&sentence(entry.fact, scene.config())).into_owned();
    if entry.count > 1 && matches!(entry.fact, Fact::Connected { .. }) {
        // The count covers all nodes, not only the one in the message.
        message.insert_str(0, "connections opened: ");
    }
    // Messages start with the exception or state change; the count follows that.
    let (lead, rest) = message.split_at(message.find(": ").unwrap_or(message.len()));
    let mut spans = vec![theme.dim(time), Span::styled(format!("{mark} "), tone)];
    if width >= if scene.is_expanded() { 100 } else { 140 } {
        spans.push(theme.dim(format!("{:<21} ", kind_name(entry.fact))));
    }
    let repeats = item.repeats(scene);
    let used: u16 = spans.iter().map(|it| text::width(&it.content)).sum();
    if item.wraps() {
        return hanging(spans, &format!("{lead}{repeats}{rest}"), plain, width);
    }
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
    vec![Line::from(spans)]
}

/// `message` after `prefix`, wrapped. In a narrow pane, further lines start below the prefix.
fn hanging(
    prefix: Vec<Span<'static>>,
    message: &str,
    style: Style,
    width: u16,
) -> Vec<Line<'static>> {
    let mut first = Line::from(prefix);
    let indent = if width >= WIDTH_ALIGNED {
        first.width()
    } else {
        2
    };
    // A placeholder word takes the rest of the prefix's width while the text is wrapped.
    let overhang = first.width().saturating_sub(indent);
    let placeholder = "#".repeat(overhang.saturating_sub(1));
    let parts = text::wrap(
        &format!("{placeholder} {message}"),
        width.saturating_sub(indent as u16),
    );
    let mut parts = parts.into_iter();
    let start = parts.next().unwrap_or_default();
    first.push_span(Span::styled(
        start.get(overhang..).unwrap_or("").to_owned(),
        style,
    ));
    let rest = parts.map(|part| Line::from(Span::styled(format!("{:indent$}{part}", ""), style)));
    std::iter::once(first).chain(rest).collect()
}

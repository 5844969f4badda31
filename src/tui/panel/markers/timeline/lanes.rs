//! The lanes of pane 4: the transactions of loads and real clients on the summary's time axis.

use ratatui::layout::Rect;
use ratatui::text::{Line, Span};

use super::coordinator::IDS_MAX;
use super::row::{self, Subject};
use super::scale::Scale;
use super::strip::Bins;
use super::symbol::Symbol;
use crate::command::screen::pane::Pane;
use crate::compact::SortedSet;
use crate::insight::measurement::impact::Impact;
use crate::sim::time::SimTime;
use crate::text::number;
use crate::tui::layout::below;
use crate::tui::panel::lanes::{Lane, Lanes, Plot, Space, marked};
use crate::tui::panel::markers::{title, transactions, version};
use crate::tui::panel::text_pane::TextPane;
use crate::tui::scene::Scene;
use crate::tui::state::demo::Demo;
use crate::tui::state::listing::Listing;
use crate::tui::style::shorten::Shortener;
use crate::tui::style::text;
use crate::tui::widget::lane::{self, Bars};
use crate::tui::widget::scale::nice_top;

const NAME_CELLS_MIN: u16 = 8;
/// From this many rows on, a demo with a change has the lane of the readers' wait.
const WAIT_ROWS_MIN: u16 = 3;
/// The lines for what blocks readers, and for the latest exception.
const DETAIL_LINES: u16 = 3;

pub(in crate::tui::panel) fn read(scene: &Scene<'_>, space: Space) -> Lanes {
    let theme = scene.theme();
    let transactions = transactions(scene);
    let mut groups = row::groups(scene);
    let is_demo = scene.demo().is_some_and(Demo::has_change);
    let all: usize = groups.iter().map(Vec::len).sum();
    let has_room = scene.is_expanded() && all + 2 <= space.rows.into();
    let has_wait = has_room || (is_demo && WAIT_ROWS_MIN <= space.rows);
    let wait = has_wait.then(|| readers_wait(scene, space));
    let reserved = u16::from(has_wait) * (1 + u16::from(space.is_paired));
    let space = Space {
        rows: space.rows - reserved,
        ..space
    };
    // A coordinator's lane adds little to that of its only producer.
    if all > space.rows.into() {
        let is_shared = |it| matches!(it, Subject::Coordinator(id) if row::is_shared(scene, id));
        groups[1].retain(|it| is_shared(it.subject) && WAIT_ROWS_MIN < space.rows);
    }
    let rows = row::arrange(scene, groups, space.rows.into());
    let shown = scene.visible(Pane::Markers, &rows, space.rows).iter();

    let names = || shown.clone().map(|it| it.name.as_str());
    let cells =
        text::widest(names()).clamp(NAME_CELLS_MIN, (space.text_cells / 3).max(NAME_CELLS_MIN));
    let shortener = Shortener::of(names(), cells, theme.glyphs.ellipsis);
    let bins = Bins {
        window: space.columns.window,
        now: space.columns.now,
        count: space.columns.count,
    };
    let scale = Scale::linear(bins);

    let lane = |row: &row::Row<'_>| {
        let style = match row.subject {
            Subject::Coordinator(_) => theme.styles.text.dim,
            _ => theme.styles.text.plain,
        };
        let id = row.name.strip_prefix(row::ID_PREFIX);
        let name = id.filter(|_| cells < text::width(&row.name));
        let name = shortener.fit(name.unwrap_or(&row.name), cells);
        let mut text = Line::from(Span::styled(format!("{name:0$} ", cells.into()), style));
        let width = space.text_cells.saturating_sub(cells + 1);
        text.extend(row.status_line(scene, &transactions, width));

        let strip = row.strip(scene, &transactions, bins);
        let line = strip.line((&scale.columns, scale.detail), theme, &mut SortedSet::new());
        Lane {
            weight: 0,
            ..Lane::new(&row.name, vec![text], Plot::Text(vec![((0, 0), line)]))
        }
    };
    let mut lanes: Vec<_> = shown.clone().map(lane).collect();
    if lanes.is_empty() {
        let text = vec![theme.dim("no transactions yet").into()];
        lanes.push(Lane::new("", text, Plot::Text(Vec::new())));
    }
    lanes.extend(wait);

    let mut state = title(scene, &transactions);
    let version = version(scene).filter(|_| scene.is_expanded());
    state.spans.splice(..0, version);
    if rows.len() > space.rows.into() {
        state.push_span(theme.dim(format!(", {} of {} lanes", space.rows, rows.len())));
    }
    Lanes {
        all: lanes,
        values: values(scene, &state),
        count: rows.len(),
        page: space.rows,
        listing: Some(Listing::Lines),
        ..Lanes::default()
    }
}

/// For how long a transaction that is open for unusually long has kept readers waiting.
fn readers_wait(scene: &Scene<'_>, space: Space) -> Lane {
    let theme = scene.theme();
    let history = scene.session.insight().transaction_history();
    let wait = |(from, to): (SimTime, SimTime)| {
        let stalls = history.stalls().filter(|(_, it)| from < it.to);
        let waits = stalls.map(|(_, it)| it.to.min(to).min(scene.now()).since(it.from));
        waits.max().unwrap_or_default().as_seconds()
    };
    let impact = |seconds: f64| Impact::Cost.when(seconds > 0.0);
    let columns = 0..space.columns.past();
    let values: Vec<_> = columns
        .map(|it| Some(wait(space.columns.times(it))))
        .collect();
    let longest = history.longest_wait(scene.now()).as_seconds();
    let bars = Bars {
        impacts: values.iter().flatten().copied().map(impact).collect(),
        ..Bars::new(theme, values, lane::Scale::Linear(nice_top(longest)))
    };
    let line = |label, text: &str| marked(theme, label, Some(impact(longest)), text);
    let wait = (longest > 0.0).then(|| number::latency(longest));
    let result = wait.as_ref().map(|it| line("waited", it));
    let text = wait.map_or_else(|| "no long wait".to_owned(), |it| format!("waited {it}"));
    Lane {
        result,
        ..Lane::new("readers", vec![line("readers", &text)], Plot::Bars(bars))
            .with_unit(number::latency)
    }
}

/// The lines that an expanded pane needs below its lanes. Many ids need theirs for lanes.
pub(in crate::tui::panel) fn detail_lines(scene: &Scene<'_>) -> u16 {
    let ids = Some(transactions(scene).len()).filter(|&it| it <= IDS_MAX);
    DETAIL_LINES + ids.unwrap_or(0) as u16
}

pub(in crate::tui::panel) fn details(scene: &Scene<'_>, area: Rect) -> TextPane {
    let mut lines = super::notes(scene, &transactions(scene), area.width);
    lines.extend(super::details(scene, below(area, lines.len() as u16)));
    TextPane::page(Line::default(), lines, 0)
}

/// The state after a legend of as many glyphs as fit.
fn values(scene: &Scene<'_>, state: &Line<'static>) -> Vec<Line<'static>> {
    let theme = scene.theme();
    let keys = [
        (Symbol::Commit, "commit"),
        (Symbol::Stalled, "readers wait"),
        (Symbol::Write, "write"),
        (Symbol::Open, "open"),
    ];
    let key = |&(symbol, name): &(Symbol, &str)| {
        let appearance = symbol.appearance(theme);
        // The legend of a healthy run has no warning colour.
        let style = if symbol == Symbol::Stalled {
            theme.styles.text.dim
        } else {
            appearance.style
        };
        [
            Span::styled(appearance.glyph, style),
            theme.dim(format!(" {name}  ")),
        ]
    };
    let with_legend = |count: usize| {
        let legend = keys[..count].iter().flat_map(key);
        legend.chain(state.spans.iter().cloned()).collect()
    };
    (0..=keys.len()).rev().map(with_legend).collect()
}

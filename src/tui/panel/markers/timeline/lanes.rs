//! The lanes of pane 4: the transactions of loads and real clients on the summary's time axis.

use ratatui::text::{Line, Span};

use super::row::{self, Subject};
use super::scale::Scale;
use super::strip::{Bins, Strip};
use super::symbol::Symbol;
use crate::command::screen::pane::Pane;
use crate::compact::SortedSet;
use crate::tui::panel::lanes::{Lane, Lanes, Plot, Space};
use crate::tui::panel::list;
use crate::tui::panel::markers::{counts, title, transactions};
use crate::tui::scene::Scene;
use crate::tui::state::listing::Listing;
use crate::tui::style::shorten::Shortener;
use crate::tui::style::text;

const NAME_CELLS_MIN: u16 = 8;

pub(in crate::tui::panel) fn read(scene: &Scene<'_>, space: Space) -> Lanes {
    let theme = scene.theme();
    let transactions = transactions(scene);
    let mut groups = row::groups(scene);
    // A coordinator's lane adds least to those of its producer and partitions.
    if groups.iter().map(Vec::len).sum::<usize>() > space.rows.into() {
        groups[1].clear();
    }
    let rows = row::arrange(scene, groups, space.rows.into());
    let first = scene
        .model
        .panes
        .scroll_of(Pane::Markers, list(rows.len(), space.rows));
    let shown = rows.iter().skip(first.into()).take(space.rows.into());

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

        let timeouts = row.timeouts(scene, &transactions);
        let strip = Strip::read(row.lane, bins, &timeouts, scene.is_secret());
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

    let mut state = title(theme, Some(counts(scene, &transactions)));
    if rows.len() > space.rows.into() {
        state.push_span(theme.dim(format!(", {} of {} lanes", space.rows, rows.len())));
    }
    Lanes {
        all: lanes,
        values: values(scene, &state),
        listing: Some(Listing::Lines),
        ..Lanes::default()
    }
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

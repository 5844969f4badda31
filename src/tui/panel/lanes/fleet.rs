//! The `buffers` view of pane 1, which a fleet has when the pane is expanded: a lane of buffer fill
//! for each producer, or for each service if the producers do not fit.

use std::cmp::Reverse;

use ratatui::text::{Line, Span};

use super::buffer::{bar_style, percent};
use super::{Lane, Lanes, Plot, Space, equal_height, equalize, gauge};
use crate::command::screen::pane::Pane;
use crate::compact::Sort;
use crate::insight::measurement::history::{History, ProducerHistory};
use crate::insight::measurement::impact::{Impact, Periods};
use crate::sim::ids::ProducerIndex;
use crate::tui::panel::{list, producers};
use crate::tui::scene::Scene;
use crate::tui::state::listing::Listing;
use crate::tui::state::panes::RowKey;
use crate::tui::style::text;
use crate::tui::widget::lane::{Bars, Scale, appearance};

/// The cells after a name: the fill, and the number of affected instances.
const VALUE_CELLS: u16 = 20;
/// The cells after the name of a single producer: the fill, and a short gauge.
const SINGLE_VALUE_CELLS: u16 = 14;

/// The producers of one lane.
struct Unit<'a> {
    name: &'a str,
    key: RowKey,
    members: Vec<&'a ProducerHistory>,
}

pub(in crate::tui::panel) fn read(scene: &Scene<'_>, space: Space) -> Lanes {
    let Some(history) = scene.history() else {
        return Lanes::default();
    };
    let mut ranges = producers::ranges(scene);
    if ranges.len() == 1 || history.producers.len() <= space.rows.into() {
        let all = ranges.iter().flat_map(|&(from, to)| from..to);
        ranges = all.map(|it| (it, it + 1)).collect();
    }
    let unit = |(from, to)| Unit {
        name: producers::name(scene.config(), from, to),
        key: RowKey::Producers(from, to),
        members: (from..to)
            .filter_map(|it| history.producers.get(&ProducerIndex(it)))
            .collect(),
    };
    let mut units: Vec<_> = ranges.into_iter().map(unit).collect();
    units.retain(|it| !it.members.is_empty() && scene.shows(Pane::Fill, || it.name.to_owned()));

    let page = units.len().min(space.rows.into());
    if page < units.len() {
        let worst = |unit: &Unit<'_>| unit.members.iter().map(|it| it.periods.worst()).max();
        units.stable_sort_by_cached_key(|it| Reverse(worst(it)));
    }
    let extent = list(units.len(), page as u16);
    let first = usize::from(scene.model.panes.scroll_of(Pane::Fill, extent));
    let shown = &units[first..first + page];

    let cells = text::widest(shown.iter().map(|it| it.name));
    let is_single = units.iter().all(|it| it.members.len() == 1);
    let value_cells = if is_single {
        SINGLE_VALUE_CELLS
    } else {
        VALUE_CELLS
    };
    let cells = cells.min(space.text_cells.saturating_sub(value_cells));
    let lane = |unit| lane(scene, history, unit, space, cells);
    let mut lanes: Vec<_> = shown.iter().map(lane).collect();
    equalize(&mut lanes, equal_height(space, page));

    let count = format!("{page} of {}   0 to 100%", units.len());
    Lanes {
        all: lanes,
        values: vec![scene.theme().dim(count).into()],
        keys: units.iter().map(|it| it.key).collect(),
        page: page as u16,
        listing: Some(Listing::Lines),
        ..Lanes::default()
    }
}

/// The highest fill among the members, in the colour of their worst delay or harm.
fn lane(scene: &Scene<'_>, history: &History, unit: &Unit<'_>, space: Space, cells: u16) -> Lane {
    let theme = scene.theme();
    let members = || unit.members.iter();
    let mut values = vec![None; space.columns.past().into()];
    for member in members() {
        let own = space.columns.values(&member.fill.series, |it| it.max);
        for (most, own) in values.iter_mut().zip(own) {
            *most = [*most, own].into_iter().flatten().reduce(f64::max);
        }
    }
    // A fleet is searched for victims, and a scenario's own panes compare buffers.
    let periods = || {
        members().map(|it| {
            if scene.is_expanded() {
                &it.periods
            } else {
                &it.fill.periods
            }
        })
    };
    let bars = Bars {
        impacts: space.columns.impacts(periods().flat_map(Periods::all)),
        ..Bars::new(theme, values, Scale::Linear(1.0))
    };

    let impacts = || periods().map(|it| history.current(it));
    let impact = impacts().max().unwrap_or_default();
    let (glyph, style) = appearance(theme, impact);
    let fill = members().map(|it| it.fill.last.value).fold(0.0, f64::max);
    let name = text::visible(unit.name);
    let name = text::fit(&name, cells, theme.glyphs.ellipsis);
    let mut line = Line::from(vec![
        theme.plain(format!("{name:0$} ", cells.into())),
        Span::styled(format!("{glyph} {:>4}", percent(fill)), style),
    ]);
    match (
        unit.members.len(),
        impacts().filter(|it| *it != Impact::None).count(),
    ) {
        (1, _) => {
            line.push_span(" ");
            let cells = space.text_cells.saturating_sub(line.width() as u16);
            let shown = if fill < 0.01 { 0.0 } else { fill };
            line.extend(gauge(theme, shown, cells, bar_style(theme, impact)));
        }
        (all, 0) => line.push_span(theme.dim(format!(" {}{all}", theme.glyphs.times))),
        (all, now) => line.push_span(Span::styled(format!(" {now} of {all} hit"), style)),
    }

    Lane {
        key: Some(unit.key),
        ..Lane::new(unit.name, vec![line], Plot::Bars(bars))
    }
}

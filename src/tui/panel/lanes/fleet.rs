//! The expanded pane 1 of a fleet: a lane of buffer fill for each producer, or for each service if
//! the producers do not fit.

use std::cmp::Reverse;

use ratatui::text::{Line, Span};

use super::buffer::percent;
use super::{Lane, Lanes, Plot, Space, equal_height, equalize};
use crate::compact::Sort;
use crate::insight::history::{History, Impact, ProducerHistory};
use crate::sim::ids::ProducerIndex;
use crate::tui::panel::{list, producers};
use crate::tui::render::scene::Scene;
use crate::tui::state::listing::Listing;
use crate::tui::state::pane::Pane;
use crate::tui::state::view::selection::RowKey;
use crate::tui::style::text;
use crate::tui::widget::lane::{Bars, Scale, appearance};

/// The cells after a name: the fill, and the number of affected instances.
const VALUE_CELLS: u16 = 20;

/// The producers of one lane.
struct Unit<'a> {
    name: &'a str,
    key: RowKey,
    members: Vec<&'a ProducerHistory>,
}

pub(super) fn read(scene: &Scene<'_>, space: Space) -> Lanes {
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
    let first = usize::from(scene.model.scroll_of(Pane::Fill, extent));
    let shown = &units[first..first + page];

    let cells = text::widest(shown.iter().map(|it| it.name));
    let cells = cells.min(space.text_cells.saturating_sub(VALUE_CELLS));
    let lane = |unit| lane(scene, history, unit, space, cells);
    let mut lanes: Vec<_> = shown.iter().map(lane).collect();
    equalize(&mut lanes, equal_height(scene, page, space.rows));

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
    let periods = members().flat_map(|it| it.periods.all());
    let bars = Bars {
        impacts: space.columns.impacts(periods),
        ..Bars::new(theme, values, Scale::Linear(1.0))
    };

    let impacts = || members().map(|it| history.current(&it.periods));
    let (glyph, style) = appearance(theme, impacts().max().unwrap_or_default());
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
        (1, _) => {}
        (all, 0) => line.push_span(theme.dim(format!(" {}{all}", theme.glyphs.times))),
        (all, now) => line.push_span(Span::styled(format!(" {now} of {all} hit"), style)),
    }

    Lane {
        key: Some(unit.key),
        ..Lane::new(unit.name, vec![line], Plot::Bars(bars))
    }
}

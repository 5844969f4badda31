//! Shows a lane together with the same lane of another run: a what-if, a fork, or the state before
//! a lesson's or a demo's change.

use std::cmp::Reverse;

use ratatui::layout::Rect;
use ratatui::text::Span;

use super::{Lane, Plot, Read, Space, equalize, push_right, share_rows, summary};
use crate::command::screen::Branch;
use crate::command::screen::pane::Pane;
use crate::compact::{Sort, SortedMap};
use crate::tui::scene::Scene;
use crate::tui::style::text;
use crate::tui::widget::lane::Columns;

/// Two runs are compared in a pane of this size, whatever the size of the screen.
const COMPARED_AREA: Rect = Rect::new(0, 0, 120, 32);

/// Fewer differing columns than this are a matter of timing.
const DIFFERING_MIN: usize = 3;

/// A part of a text is left out, rather than cut to fewer cells than this.
const CUT_CELLS_MIN: u16 = 8;

/// A lane of the other run.
struct Pair {
    /// The index of this run's lane.
    index: usize,
    /// How much there is to compare; 0 is nothing.
    worth: usize,
    other: Lane,
}

/// Pairs the lanes that differ most, as far as there are rows, and shares out the rest. Until a
/// demo plays its second run, each lane has the rows of its later pair.
pub(super) fn arrange(scene: &Scene<'_>, lanes: &mut Vec<Lane>, read: &Read<'_>, space: Space) {
    let other = scene.other();
    let mut pairs = match &other {
        Some(other) => pairs(other, lanes, read, space),
        None => placeholders(lanes),
    };
    for pair in &mut pairs {
        pair.worth = worth(scene, pair);
    }

    pairs.retain(|it| it.worth > 0);
    pairs.stable_sort_by_key(|it| Reverse((it.other.is_outcome, it.worth)));
    let needed = |lanes: &[Lane]| lanes.iter().map(|it| it.height).sum::<u16>();

    // A demo needs the outcome of both runs more than the lanes below it.
    let outcome = pairs
        .first()
        .filter(|it| it.other.is_outcome && scene.demo().is_some());
    if let Some(kept) = outcome.map(|it| it.index + 1) {
        while space.rows <= needed(lanes) && kept < lanes.len() {
            lanes.pop();
        }
        pairs.retain(|it| it.index < lanes.len());
    }
    pairs.truncate(space.rows.saturating_sub(needed(lanes)).into());
    pairs.stable_sort_by_key(|it| Reverse(it.index));

    // The earlier run is on top.
    for mut pair in pairs {
        if let Some(other) = &other {
            name(scene, &mut lanes[pair.index], space);
            name(other, &mut pair.other, space);
        }
        pair.other.key = None;
        let is_below = scene.branch == Some(Branch::A) || other.is_none();
        lanes.insert(pair.index + usize::from(is_below), pair.other);
    }
    // A demo has the same pairs throughout, so equal lanes need keep no rows for later ones.
    let is_equal = |it: &Lane| it.weight == 0 && matches!(it.plot, Plot::Bars(_));
    if scene.demo().is_some() && lanes.first().is_some_and(is_equal) {
        let height = space.rows / lanes.len() as u16;
        equalize(lanes, height.max(1));
    }
    share_rows(lanes, space.rows);

    if other.is_none() {
        lanes.dedup_by(|placeholder, lane| {
            let is_pair = placeholder.label == lane.label;
            lane.height += if is_pair { placeholder.height } else { 0 };
            is_pair
        });
    }
}

/// The other run's lane for each of `lanes` that has bars. Both get the larger of their scales.
fn pairs(other: &Scene<'_>, lanes: &mut [Lane], read: &Read<'_>, space: Space) -> Vec<Pair> {
    let columns = Columns {
        now: other.now(),
        ..space.columns
    };

    let mut pairs = Vec::new();
    for mut other in read(other, Space { columns, ..space }).all {
        if let Some(index) = lanes.iter().position(|it| it.label == other.label)
            && let Plot::Bars(own) = &mut lanes[index].plot
            && let Plot::Bars(theirs) = &mut other.plot
        {
            if own.scale < theirs.scale {
                own.scale = theirs.scale;
            }
            theirs.scale = own.scale;
            let worth = own.difference(theirs);
            pairs.push(Pair {
                index,
                worth,
                other,
            });
        }
    }
    pairs
}

/// An empty lane in place of each that has bars.
fn placeholders(lanes: &[Lane]) -> Vec<Pair> {
    let placeholder = |(index, lane): (usize, &Lane)| Pair {
        index,
        worth: 0,
        other: Lane {
            is_outcome: lane.is_outcome,
            weight: lane.weight,
            height: lane.height,
            ..Lane::new(&lane.label, Vec::new(), Plot::Text(Vec::new()))
        },
    };
    let all = lanes.iter().enumerate();
    let with_bars = all.filter(|(_, it)| matches!(it.plot, Plot::Bars(_)));
    with_bars.map(placeholder).collect()
}

/// A demo and a lesson pair the same lanes throughout: those that will differ, or the tallest.
fn worth(scene: &Scene<'_>, pair: &Pair) -> usize {
    match scene.demo().and_then(|it| it.differences.as_ref()) {
        Some(known) => known.get(&pair.other.label).copied().unwrap_or(0),
        None if scene.before().is_some() => 1 + usize::from(pair.other.weight),
        None => pair.worth,
    }
}

/// For the label of each lane, the number of columns in which it differs from the other run's. The
/// lane of harmed records is among them only if their numbers differ.
pub(crate) fn differences(scene: &Scene<'_>, differs_in_harm: bool) -> SortedMap<String, usize> {
    let space = Space::of(scene, COMPARED_AREA);
    let mut differences = SortedMap::new();
    let mut compare = |read: &Read<'_>| {
        let mut lanes = read(scene, space).all;
        let pairs = scene.other().map(|it| pairs(&it, &mut lanes, read, space));
        for pair in pairs.into_iter().flatten() {
            let differs = if pair.other.is_outcome {
                differs_in_harm
            } else {
                DIFFERING_MIN <= pair.worth
            };
            if differs {
                differences.insert(pair.other.label, pair.worth.max(1));
            }
        }
    };

    compare(&summary::read);
    for read in Pane::MAIN.into_iter().filter_map(|it| scene.lanes_of(it)) {
        compare(&read);
    }
    differences
}

/// Whether a result of this width fits beside the name of its run.
pub(super) fn fits_result(scene: &Scene<'_>, space: Space, cells: u16) -> bool {
    cells + text::width(scene.run_name()) < space.text_cells
}

/// Replaces a lane's text by its result and the name of its run.
fn name(scene: &Scene<'_>, lane: &mut Lane, space: Space) {
    let name = scene.run_name();
    let theme = scene.theme();
    lane.text.truncate(1);
    let result = lane.result.take().or_else(|| lane.text.pop());
    let mut line = result.unwrap_or_default();

    let cells = space.text_cells.saturating_sub(text::width(name) + 1);
    // A total names its own outcome.
    if lane.is_outcome && line.width() > cells.into() {
        line.spans.remove(0);
    }
    while line.width() > cells.into()
        && let Some(last) = line.spans.pop()
    {
        let room = cells.saturating_sub(line.width() as u16);
        if CUT_CELLS_MIN <= room && last.content.chars().any(char::is_alphanumeric) {
            let cut = text::fit(&last.content, room, theme.glyphs.ellipsis).into_owned();
            line.push_span(Span::styled(cut, last.style));
        }
    }
    let name = Span::styled(name, theme.styles.text.accent);
    push_right(&mut line, name, space.text_cells);
    lane.text = vec![line];
    lane.is_list = false;
}

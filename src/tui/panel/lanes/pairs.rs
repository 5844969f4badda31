//! Shows a lane of a what-if or fork together with the same lane of the other run.

use std::cmp::Reverse;

use ratatui::text::Span;

use super::{Lane, Plot, Space, push_right};
use crate::command::screen::Branch;
use crate::compact::Sort;
use crate::tui::render::scene::Scene;
use crate::tui::style::text;

/// Pairs the lanes that differ most, as far as there are rows. The earlier run is on top.
pub(super) fn paired(
    scene: &Scene<'_>,
    mut lanes: Vec<Lane>,
    others: Vec<Lane>,
    space: Space,
) -> Vec<Lane> {
    let mut differing = Vec::new();
    for mut other in others {
        if let Some(index) = lanes.iter().position(|it| it.label == other.label)
            && let Plot::Bars(own) = &mut lanes[index].plot
            && let Plot::Bars(theirs) = &mut other.plot
        {
            if own.scale < theirs.scale {
                own.scale = theirs.scale;
            }
            theirs.scale = own.scale;
            differing.push((own.difference(theirs), index, other));
        }
    }

    let needed = lanes.iter().map(|it| it.height).sum();
    differing.retain(|(difference, ..)| *difference > 0);
    differing.stable_sort_by_key(|(difference, ..)| Reverse(*difference));
    differing.truncate(space.rows.saturating_sub(needed).into());
    differing.stable_sort_by_key(|(_, index, _)| Reverse(*index));

    let (own_name, other_name) = match scene.branch {
        Some(branch) => (branch.name(), branch.other().name()),
        None => ("after", "before"),
    };
    for (_, index, mut other) in differing {
        name(scene, &mut lanes[index], own_name, space);
        name(scene, &mut other, other_name, space);
        other.key = None;
        lanes.insert(index + usize::from(scene.branch == Some(Branch::A)), other);
    }
    lanes
}

/// Replaces a lane's text by its result and the name of its run.
fn name(scene: &Scene<'_>, lane: &mut Lane, name: &'static str, space: Space) {
    let theme = scene.theme();
    lane.text.truncate(1);
    let result = lane.result.take().or_else(|| lane.text.pop());
    let mut line = result.unwrap_or_default();

    let cells = space.text_cells.saturating_sub(text::width(name) + 1);
    while line.width() > cells.into()
        && let Some(last) = line.spans.pop()
    {
        let room = cells.saturating_sub(line.width() as u16);
        if room > 1 {
            let cut = text::fit(&last.content, room, theme.glyphs.ellipsis).into_owned();
            line.push_span(Span::styled(cut, last.style));
        }
    }
    let name = Span::styled(name, theme.styles.text.accent);
    push_right(&mut line, name, space.text_cells);
    lane.text = vec![line];
    lane.is_list = false;
}

//! The dashboard's pane layout in operator (on-call) mode. The alerts are in the first row at every
//! size and in every preset.

use ratatui::layout::Rect;

use super::{Slot, columns, one, rows};
use crate::tui::state::pane::Pane::{
    self, Cluster, Events, Expectations, Fill, Markers, Partitions, Wait,
};
use crate::tui::state::preset::Preset;

/// A row's weight in the height, and its slots with their weights in the width. A slot shows its
/// first pane, and names the others in its title.
type Row = (u16, &'static [(u16, &'static [Pane])]);

const PLAYBOOK: &[(u16, &[Pane])] = &[(1, &[Expectations])];
const BUFFERS: &[(u16, &[Pane])] = &[(1, &[Fill]), (1, &[Wait])];
const PLAYBOOK_AND_BUFFERS: &[(u16, &[Pane])] =
    &[(40, &[Expectations]), (30, &[Fill]), (30, &[Wait])];

const SMALL: &[Row] = &[
    (4, &[(1, &[Expectations, Cluster, Events])]),
    (5, BUFFERS),
    (5, &[(59, &[Partitions]), (41, &[Markers])]),
];
const MEDIUM: &[Row] = &[
    (8, PLAYBOOK_AND_BUFFERS),
    (8, &[(55, &[Partitions]), (45, &[Markers])]),
    (6, &[(1, &[Events, Cluster])]),
];
const LARGE: &[Row] = &[
    (12, PLAYBOOK_AND_BUFFERS),
    (
        14,
        &[(40, &[Partitions]), (35, &[Markers]), (25, &[Cluster])],
    ),
    (9, &[(1, &[Events])]),
];
/// The minimum body width and height for the medium and the large layout.
const MEDIUM_MIN: (u16, u16) = (110, 18);
const LARGE_MIN: (u16, u16) = (170, 30);

/// The slots of a body. A focused pane that they do not show takes all rows but the first.
pub(in crate::tui) fn slots(body: Rect, preset: Preset, focus: Pane) -> Vec<Slot> {
    let fits = |(width, height)| body.width >= width && body.height >= height;
    let layout: &[Row] = match preset {
        Preset::Overview if fits(LARGE_MIN) => LARGE,
        Preset::Overview if fits(MEDIUM_MIN) => MEDIUM,
        Preset::Overview => SMALL,
        Preset::Producer => &[(2, PLAYBOOK), (5, BUFFERS)],
        Preset::Partitions => &[(2, PLAYBOOK), (5, &[(1, &[Partitions])])],
        Preset::Transactions => &[(2, PLAYBOOK), (5, &[(1, &[Markers])])],
        Preset::Cluster => &[(2, PLAYBOOK), (5, &[(1, &[Cluster])])],
        Preset::Rehearsal => &[(1, PLAYBOOK), (1, &[(1, &[Events])])],
    };
    let mut slots = divide(body, layout);
    if slots.iter().all(|it| it.panes[0] != focus) {
        let [_, rest] = rows(body, slots[0].outline.height);
        slots.truncate(layout[0].1.len());
        for slot in &mut slots {
            slot.panes = slot.panes[0].alone();
        }
        slots.push(one(rest, focus.alone()));
    }
    slots
}

fn divide(body: Rect, layout: &[Row]) -> Vec<Slot> {
    let mut slots = Vec::new();
    let mut rest = body;
    for (index, &(weight, cells)) in layout.iter().enumerate() {
        let total: u16 = layout[index..].iter().map(|it| it.0).sum();
        let lines = u32::from(rest.height.saturating_sub(1)) * u32::from(weight) / u32::from(total);
        let [mut row, below] = rows(rest, lines as u16 + 1);
        rest = below;
        for (index, &(weight, panes)) in cells.iter().enumerate() {
            let total: u16 = cells[index..].iter().map(|it| it.0).sum();
            let [outline, right] = columns(row, 100 * weight / total);
            row = right;
            slots.push(one(outline, panes));
        }
    }
    slots
}

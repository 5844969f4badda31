//! The dashboard's pane layout in operator (on-call) mode. The alerts have a slot at every size and
//! in every preset.

use ratatui::layout::Rect;

use super::lanes::{Content, MAIN_PERCENT, WIDTH_WIDE};
use super::overview::Usage;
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
/// The column beside the lanes on a wide screen.
const SIDE: &[Row] = &[(1, PLAYBOOK), (1, &[(1, &[Cluster])])];
/// From this width on, the logs are beside the playbook.
const WIDTH_BOTH: u16 = 110;
const PLAYBOOK_PERCENT: u16 = 40;

/// The lanes, above the playbook and the logs.
fn overview(body: Rect, content: Content, focus: Pane) -> Vec<Slot> {
    if WIDTH_WIDE <= body.width {
        let [main, side] = columns(body, MAIN_PERCENT);
        let mut slots = content.slots(main, focus, Events.alone());
        slots.extend(divide(side, SIDE));
        return slots;
    }

    let mut slots = content.slots(body, focus, &[Expectations, Cluster, Events]);
    if WIDTH_BOTH <= body.width
        && let Some(last) = slots.pop_if(|it| it.panes[0] == Expectations)
    {
        let [left, right] = columns(last.outline, PLAYBOOK_PERCENT);
        slots.extend([
            one(left, Expectations.alone()),
            one(right, &[Events, Cluster]),
        ]);
    }
    slots
}

/// The slots of a body. A focused pane that a preset lacks takes all rows but the first.
pub(in crate::tui) fn slots(body: Rect, preset: Preset, usage: Usage) -> Vec<Slot> {
    let focus = usage.focus;
    let layout: &[Row] = match preset {
        Preset::Overview => return overview(body, usage.content, focus),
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

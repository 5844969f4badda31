//! The dashboard's pane layout in operator (on-call) mode. The alerts have a slot at every size and
//! in every preset.

use ratatui::layout::Rect;

use super::lanes::{Content, MAIN_PERCENT, WIDTH_WIDE};
use super::overview::Usage;
use super::{Slot, below, columns, one, rows};
use crate::command::screen::pane::Pane::{
    self, Cluster, Events, Expectations, Fill, Markers, Partitions, Wait,
};
use crate::command::screen::preset::Preset;

/// A row's weight in the height, and its pane.
type Row = (u16, &'static [Pane]);

const PLAYBOOK: &[Pane] = &[Expectations];
/// The column beside the lanes on a wide screen.
const SIDE: &[Row] = &[(1, PLAYBOOK), (1, &[Cluster])];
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

/// The slots below the summary. A focused pane that a preset lacks takes all rows but the first.
pub(in crate::tui) fn slots(body: Rect, preset: Preset, usage: Usage) -> Vec<Slot> {
    let focus = usage.focus;
    let layout: &[Row] = match preset {
        Preset::Overview => return overview(body, usage.content, focus),
        Preset::Producer => &[(2, PLAYBOOK), (3, &[Fill]), (2, &[Wait])],
        Preset::Partitions => &[(2, PLAYBOOK), (5, &[Partitions])],
        Preset::Transactions => &[(2, PLAYBOOK), (5, &[Markers])],
        Preset::Cluster => &[(2, PLAYBOOK), (5, &[Cluster])],
        Preset::Rehearsal => &[(1, PLAYBOOK), (1, &[Events])],
    };

    let body = below(body, usage.content.summary + 1);
    let mut slots = divide(body, layout);
    if slots.iter().all(|it| it.panes[0] != focus) {
        let [_, rest] = rows(body, slots[0].outline.height);
        slots.truncate(1);
        slots.push(one(rest, focus.alone()));
    }
    slots
}

fn divide(body: Rect, layout: &[Row]) -> Vec<Slot> {
    let mut slots = Vec::new();
    let mut rest = body;
    for (index, &(weight, panes)) in layout.iter().enumerate() {
        let total: u16 = layout[index..].iter().map(|it| it.0).sum();
        let lines = u32::from(rest.height.saturating_sub(1)) * u32::from(weight) / u32::from(total);
        let outline;
        [outline, rest] = rows(rest, lines as u16 + 1);
        slots.push(one(outline, panes));
    }
    slots
}

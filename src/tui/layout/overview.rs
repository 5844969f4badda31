//! The overview: all panes, with space given to those that have something to show.

use ratatui::layout::Rect;

use super::{LATENCY_LINES, LEDGER_LINES, Slot, Wants, columns, one, rows, share};
use crate::compact::Sort;
use crate::tui::pane::Pane;

/// From this width on there are three columns.
const WIDTH_WIDE: u16 = 160;
/// From this size on every pane has its own slot.
const WIDTH_FULL: u16 = 100;
const BODY_HEIGHT_FULL: u16 = 27;
/// Lines of buffer panes without their charts, and at least with them.
const BUFFER_LINES_IDLE: u16 = 4;
const BUFFER_LINES_MIN: u16 = 10;
/// Lines that the warnings and the events ask for.
const WARNING_LINES: u16 = 4;
const EVENT_LINES: u16 = 8;

/// Panes that share one slot on a small screen.
const SHARED: &[Pane] = &[
    Pane::Cluster,
    Pane::Warnings,
    Pane::Events,
    Pane::Expectations,
    Pane::Ledger,
];

/// Panes that have had nothing to show so far. Each wakes up once, so the layout does not flicker.
#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct Idle {
    pub(crate) buffers: bool,
    pub(crate) warnings: bool,
}

/// Slots for all panes, in the order of their digits.
pub(crate) fn slots(body: Rect, wants: Wants, idle: Idle) -> Vec<Slot> {
    let demand = Demand { wants, idle };
    let is_full = body.width >= WIDTH_FULL && body.height >= BODY_HEIGHT_FULL;
    let is_about_transactions = idle.buffers && wants.lanes > 0;
    let mut slots = if body.width >= WIDTH_WIDE && !is_about_transactions {
        demand.wide(body)
    } else if is_full {
        let [main, ledger] = rows(body, body.height.saturating_sub(2));
        let mut slots = if is_about_transactions {
            demand.full_transactions(main)
        } else {
            demand.full(main)
        };
        slots.push(one(ledger, &[Pane::Ledger]));
        slots
    } else {
        demand.compact(body)
    };
    slots.stable_sort_by_key(|slot| slot.panes[0]);
    slots
}

#[derive(Clone, Copy)]
struct Demand {
    wants: Wants,
    idle: Idle,
}

impl Demand {
    /// The lines that a pane can use, and its weight when there are too few.
    fn of(self, pane: Pane) -> (u16, u16) {
        let wants = self.wants;
        match pane {
            Pane::Fill | Pane::Wait => (BUFFER_LINES_MIN, 3),
            // With a heading, and a line for the cause and the hottest keys.
            Pane::Partitions => (wants.partitions.saturating_add(2), 5),
            Pane::Markers if wants.lanes > 0 => (wants.lanes, 7),
            Pane::Markers => (wants.consumers, 3),
            Pane::Cluster => (wants.machines.saturating_add(1), 4),
            Pane::Warnings if self.idle.warnings => (1, 1),
            Pane::Warnings => (WARNING_LINES, 3),
            Pane::Events => (EVENT_LINES, 3),
            Pane::Expectations if wants.playbook > 0 => (wants.playbook, 5),
            Pane::Expectations => (wants.expectations, 1),
            Pane::Ledger => (LEDGER_LINES, 1),
        }
    }

    /// Stacks panes. Lines that none of them asks for go to the one at index `elastic`.
    fn stack(self, area: Rect, panes: &[Pane], elastic: usize) -> Vec<Slot> {
        let mut heights = vec![1_u16; panes.len()];
        for _ in 0..area.height.saturating_sub(2 * panes.len() as u16 + 1) {
            let short = (0..panes.len()).filter(|&it| heights[it] < self.of(panes[it]).0);
            let next = short
                .min_by_key(|&it| 100 * u32::from(heights[it]) / u32::from(self.of(panes[it]).1));
            heights[next.unwrap_or(elastic)] += 1;
        }
        let mut rest = area;
        let slot = |(pane, height): (&Pane, u16)| {
            let [outline, below] = rows(rest, outlined(height));
            rest = below;
            one(outline, pane.alone())
        };
        panes.iter().zip(heights).map(slot).collect()
    }

    /// Two columns and one shared slot.
    fn compact(self, body: Rect) -> Vec<Slot> {
        if self.idle.buffers && self.wants.lanes > 0 {
            let (mut slots, rest) = buffers(body, outlined(1), 52);
            let lanes = outlined(self.wants.lanes).min(rest.height.saturating_sub(4));
            let [markers, rest] = rows(rest, lanes);
            let [load, shared] = columns(rest, 52);
            slots.extend([
                one(markers, &[Pane::Markers]),
                one(load, &[Pane::Partitions]),
                one(shared, SHARED),
            ]);
            return slots;
        }
        let upper = if self.idle.buffers {
            outlined(BUFFER_LINES_IDLE)
        } else {
            share(body.height, 48).max(10)
        };
        let (mut slots, rest) = buffers(body, upper, 52);
        let [left, right] = columns(rest, 52);
        // The markers go below the partitions if both fit there.
        let both = self
            .of(Pane::Partitions)
            .0
            .saturating_add(self.of(Pane::Markers).0.max(1));
        if outlined(both) < left.height {
            slots.extend(self.stack(left, &[Pane::Partitions, Pane::Markers], 0));
            slots.push(one(right, SHARED));
        } else {
            let stacked = self.stack(right, &[Pane::Markers, Pane::Events], 1);
            slots.extend([
                one(left, &[Pane::Partitions]),
                stacked[0].clone(),
                one(stacked[1].outline, SHARED),
            ]);
        }
        slots
    }

    /// Two columns.
    fn full(self, main: Rect) -> Vec<Slot> {
        let upper = if self.idle.buffers {
            outlined(BUFFER_LINES_IDLE)
        } else {
            let tables = self
                .of(Pane::Partitions)
                .0
                .saturating_add(self.of(Pane::Markers).0);
            let spare = main.height.saturating_sub(tables.saturating_add(5));
            spare
                .min(share(main.height, 46))
                .max(outlined(BUFFER_LINES_MIN))
        };
        let (mut slots, rest) = buffers(main, upper, 54);
        let [left, right] = columns(rest, 54);
        let elastic = usize::from(self.wants.consumers > 0);
        slots.extend(self.stack(left, &[Pane::Partitions, Pane::Markers], elastic));
        slots.extend(self.stack(right, &SHARED[..4], 2));
        slots
    }

    /// The transaction timeline at full width, above two columns.
    fn full_transactions(self, main: Rect) -> Vec<Slot> {
        let (mut slots, rest) = buffers(main, outlined(main.height / 12), 46);
        let [markers, rest] = rows(rest, outlined(self.wants.lanes).min(share(rest.height, 56)));
        slots.push(one(markers, &[Pane::Markers]));
        let [left, right] = columns(rest, 46);
        slots.extend(self.stack(left, &[Pane::Partitions, Pane::Cluster], 1));
        slots.extend(self.stack(right, &SHARED[1..4], 1));
        slots
    }

    /// Three columns.
    fn wide(mut self, body: Rect) -> Vec<Slot> {
        let [main, right] = columns(body, 69);
        let spare = body.height.saturating_sub(self.of(Pane::Partitions).0);
        let upper = if self.idle.buffers {
            share(body.height, 28)
        } else {
            spare.clamp(share(body.height, 42), share(body.height, 52))
        };
        let (mut slots, rest) = buffers(main, upper, 55);
        let [load, middle] = columns(rest, 55);
        slots.push(one(load, &[Pane::Partitions]));
        self.wants.machines = self.wants.machines.saturating_add(LATENCY_LINES);
        let elastic = usize::from(!self.wants.has_no_markers());
        slots.extend(self.stack(middle, &[Pane::Cluster, Pane::Markers], elastic));
        let ledger = outlined(if body.height >= 40 { LEDGER_LINES } else { 2 });
        let [upper, ledger] = rows(right, (body.height + 1).saturating_sub(ledger));
        let warnings = if self.idle.warnings {
            0
        } else {
            share(upper.height, 32)
        };
        let [warnings, rest] = rows(upper, warnings.max(outlined(1)));
        slots.extend([
            one(warnings, &[Pane::Warnings]),
            one(ledger, &[Pane::Ledger]),
        ]);
        slots.extend(self.stack(rest, &[Pane::Events, Pane::Expectations], 0));
        slots
    }
}

/// The two buffer panes side by side, and the area below them.
fn buffers(area: Rect, height: u16, percent: u16) -> (Vec<Slot>, Rect) {
    let [upper, rest] = rows(area, height);
    let [fill, wait] = columns(upper, percent);
    (
        vec![one(fill, &[Pane::Fill]), one(wait, &[Pane::Wait])],
        rest,
    )
}

/// The height of a pane with `content` lines.
const fn outlined(content: u16) -> u16 {
    content.saturating_add(2)
}

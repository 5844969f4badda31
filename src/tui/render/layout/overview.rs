//! The dashboard's default (overview) layout, and that of a scenario's own panes.
//!
//! Invariant: a layout depends on the scenario, the terminal's size and the user's keys, and never
//! on the state of the run.

use ratatui::layout::Rect;

use super::lanes::{Content, MAIN_PERCENT, WIDTH_WIDE};
use super::{LATENCY_LINES, LEDGER_LINES, Slot, Wants, columns, one, rows};
use crate::compact::Sort;
use crate::tui::state::pane::Pane;
use Pane::{Cluster, Events, Expectations, Fill, Ledger, Markers, Partitions, Wait, Warnings};

/// Below this width, the wait ratio and the activity need a larger share of a row.
const WIDTH_FULL: u16 = 100;
/// The lines for notes below the brokers or the consumers.
const NOTE_LINES: u16 = 3;
/// Percent of the width for the wider of two panes.
pub(super) const LEFT: u16 = 63;

/// What decides a layout besides [`Wants`].
#[derive(Clone, Copy, Debug)]
pub(crate) struct Usage {
    pub(crate) focus: Pane,
    /// The pane that was last chosen for the shared slot.
    pub(crate) shared: Pane,
    /// What the overview has to show.
    pub(crate) content: Content,
    /// The lines that the log view can fill; 0 unless it was asked for.
    pub(crate) log_lines: u16,
    /// The lines that pane 3 can fill; 0 for those of a table of all partitions.
    pub(crate) load_lines: u16,
    /// The producers that the ledger can compare, one per line; 0 if it shows only totals.
    pub(crate) compared: u16,
}

impl Usage {
    /// For the released functions, which have no run.
    pub(super) fn of(wants: Wants, focus: Pane) -> Self {
        Self {
            focus,
            shared: Warnings,
            content: Content {
                has_playbook: wants.playbook > 0,
                ..Content::default()
            },
            log_lines: 0,
            load_lines: 0,
            compared: 0,
        }
    }
}

/// Which of a slot's panes is shown.
pub(crate) fn shown(panes: &[Pane], focus: Pane, shared: Pane) -> Pane {
    let chosen = [focus, shared, Warnings]
        .into_iter()
        .find(|it| panes.contains(it));
    chosen.unwrap_or(panes[0])
}

/// One or two slots side by side, and the percent of the width that the first has.
type Band = (Vec<&'static [Pane]>, u16);

fn alone(pane: Pane) -> Band {
    (vec![pane.alone()], 100)
}

fn pair(left: Pane, right: &'static [Pane], percent: u16) -> Band {
    (vec![left.alone(), right], percent)
}

/// The slots of a scenario's own rows. A focused pane that they lack gets a row in the order of its
/// digit, and the last rows give way if there is no room for all.
pub(crate) fn own_slots(body: Rect, rows: &[Vec<Pane>], wants: Wants, usage: Usage) -> Vec<Slot> {
    /// The least height of a row, with its border.
    const ROW_MIN: u16 = 5;
    let demand = Demand {
        wants,
        usage,
        is_chosen: true,
    };

    let mut rows = rows.to_vec();
    if !rows.iter().flatten().any(|it| *it == usage.focus) {
        let index = rows.iter().take_while(|it| it[0] < usage.focus).count();
        rows.insert(index, vec![usage.focus]);
    }
    while rows.len() > usize::from((body.height / ROW_MIN).max(1))
        && let Some(last) = rows.iter().rposition(|it| !it.contains(&usage.focus))
    {
        rows.remove(last);
    }

    let bands: Vec<_> = rows.iter().map(|row| band(row, body.width)).collect();
    demand.stack(body, &bands)
}

fn band(row: &[Pane], width: u16) -> Band {
    match *row {
        [left, right] => pair(left, right.alone(), left_percent(left, right, width)),
        _ => alone(row[0]),
    }
}

/// The share of a row for its left pane. The ledger and the wait ratio need the least width.
fn left_percent(left: Pane, right: Pane, width: u16) -> u16 {
    match (left, right) {
        (Fill, _) | (_, Ledger) => LEFT,
        (Wait, Partitions) if width < WIDTH_FULL => 48,
        (Wait, Partitions) | (Ledger, _) => 100 - LEFT,
        _ => 52,
    }
}

/// The slots of the overview, in the order of their digits. Panes 5 to 9 have a column on a wide
/// screen, and otherwise share a slot while one of them has the focus, or in a rehearsal.
pub(crate) fn slots(body: Rect, wants: Wants, usage: Usage) -> Vec<Slot> {
    if body.width < WIDTH_WIDE {
        let below: &[Pane] = match usage.focus {
            Cluster | Warnings | Events | Expectations | Ledger => &Pane::ALL[Cluster.index()..],
            _ if usage.content.has_playbook => Expectations.alone(),
            _ => &[],
        };
        return usage.content.slots(body, usage.focus, below);
    }

    let [main, right] = columns(body, MAIN_PERCENT);
    let mut slots = usage.content.slots(main, usage.focus, &[]);
    let machines = wants.machines.saturating_add(LATENCY_LINES);
    let demand = Demand {
        wants: Wants { machines, ..wants },
        usage,
        is_chosen: false,
    };
    let activity = (vec![&[Warnings, Events][..]], 100);
    let bands = [activity, alone(Cluster), alone(Expectations), alone(Ledger)];
    slots.extend(demand.stack(right, &bands));
    slots.stable_sort_by_key(|slot| slot.panes[0]);
    slots
}

#[derive(Clone, Copy)]
struct Demand {
    wants: Wants,
    usage: Usage,
    /// Whether the panes are a scenario's own choice, which leaves more lines for each.
    is_chosen: bool,
}

/// A pane's request for lines.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
struct Claim {
    /// The pane's weight while it has fewer than `lines`.
    weight: u16,
    lines: u16,
    /// The pane's weight in sharing out surplus lines.
    stretch: u16,
}

impl Demand {
    fn claim(self, pane: Pane, width: u16) -> Claim {
        let wants = self.wants;
        let usage = self.usage;
        let machines = wants.machines.saturating_add(1);
        let (weight, lines, stretch) = match pane {
            Markers if self.is_chosen && usage.log_lines > 0 => (20, usage.log_lines, 3),
            Markers if self.is_chosen && wants.lanes > 0 => (20, wants.lanes, 3),
            Partitions if self.is_chosen => (20, usage.load_lines.saturating_add(1), 2),
            Cluster if self.is_chosen => (14, machines.saturating_add(NOTE_LINES), 2),
            Ledger if self.is_chosen && usage.compared > 0 => (14, usage.compared + 2, 0),
            Ledger if self.is_chosen && width < 72 => (7, 6, 0),
            Ledger if self.is_chosen => (7, 2, 0),
            Warnings if self.is_chosen => (5, if width < WIDTH_FULL { 8 } else { 6 }, 1),
            Fill => (11, 11, 3),
            Wait => (10, 9, 2),
            // With a heading, and a line for the cause and the hottest keys.
            Partitions if usage.load_lines > 0 => (9, usage.load_lines, 2),
            Partitions => (9, wants.partitions.saturating_add(2), 2),
            Markers if usage.log_lines > 0 => (10, usage.log_lines, 0),
            Markers if wants.lanes > 0 => (8, wants.lanes, 0),
            Markers if wants.consumers > 0 => (8, wants.consumers.saturating_add(NOTE_LINES), 1),
            Markers => (6, 6, 0),
            Cluster => (7, machines, 1),
            Warnings => (5, 6, 2),
            Events => (7, 8, 2),
            Expectations if wants.playbook > 0 => (9, wants.playbook, 0),
            Expectations => (6, wants.expectations, 0),
            Ledger => (5, LEDGER_LINES, 0),
        };
        Claim {
            weight,
            lines,
            stretch,
        }
    }

    fn band_claim(self, (slots, percent): &Band, area: Rect) -> Claim {
        let panes = slots
            .iter()
            .map(|it| shown(it, self.usage.focus, self.usage.shared));
        let claims = panes
            .zip(columns(area, *percent))
            .map(|(pane, outline)| self.claim(pane, outline.width));
        claims.fold(
            Claim {
                weight: 1,
                lines: 1,
                stretch: 0,
            },
            |a, b| Claim {
                weight: a.weight.max(b.weight),
                lines: a.lines.max(b.lines),
                stretch: a.stretch.max(b.stretch),
            },
        )
    }

    fn stack(self, area: Rect, bands: &[Band]) -> Vec<Slot> {
        let claims: Vec<_> = bands.iter().map(|it| self.band_claim(it, area)).collect();
        stack(area, bands, &claims)
    }
}

/// Stacks bands, each as high as its claim, as far as there are lines.
fn stack(area: Rect, bands: &[Band], claims: &[Claim]) -> Vec<Slot> {
    let mut heights = vec![1_u16; bands.len()];
    for _ in 0..area.height.saturating_sub(2 * bands.len() as u16 + 1) {
        let neediest = |weight: &dyn Fn(usize) -> u16| {
            let growable = (0..bands.len()).filter(|&it| weight(it) > 0);
            growable.min_by_key(|&it| 100 * u32::from(heights[it]) / u32::from(weight(it)))
        };
        let short = neediest(&|it| claims[it].weight * u16::from(heights[it] < claims[it].lines));
        let next = short.or_else(|| neediest(&|it| claims[it].stretch));
        heights[next.unwrap_or(0)] += 1;
    }
    let mut rest = area;
    let mut slots = Vec::new();
    for ((panes, percent), height) in bands.iter().zip(heights) {
        let [band, below] = rows(rest, height + 2);
        rest = below;
        let outlines = columns(band, *percent);
        slots.extend(
            outlines
                .into_iter()
                .zip(panes)
                .map(|(it, panes)| one(it, panes)),
        );
    }
    slots
}

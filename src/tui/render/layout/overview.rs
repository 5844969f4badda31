//! The dashboard's default (overview) layout: the four main panes, the activity pane and the ledger
//! pane. The other panes take turns in the activity pane's place, unless the terminal is wide.
//! Space goes to panes that have something to show.

use ratatui::layout::Rect;

use super::{LATENCY_LINES, LEDGER_LINES, Slot, Wants, columns, one, rows};
use crate::compact::Sort;
use crate::tui::state::pane::Pane;
use Pane::{Cluster, Events, Expectations, Fill, Ledger, Markers, Partitions, Wait, Warnings};

/// From this width on, a column on the right has the other panes.
const WIDTH_WIDE: u16 = 160;
/// From this size on, each of the four main panes has its own slot.
const WIDTH_FULL: u16 = 100;
const BODY_HEIGHT_FULL: u16 = 27;
/// The lines for notes below the brokers or the consumers.
const NOTE_LINES: u16 = 3;
/// The lines for which a hidden pane is added; one of them can have a line less.
const FILLER_LINES: u16 = 5;
/// Percent of the width for the wider of two panes.
pub(super) const LEFT: u16 = 63;

/// Which panes have had content so far. A pane never turns idle again, so the layout is stable.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Usage {
    pub(crate) are_buffers_idle: bool,
    /// For each main pane, whether it has had anything to show.
    pub(crate) has_content: [bool; 4],
    pub(crate) activity: Activity,
    pub(crate) focus: Pane,
    /// The pane that was last chosen for the shared slot.
    pub(crate) shared: Pane,
    /// The number of warnings, active and past.
    pub(crate) warnings: u16,
    /// The lines that the log view can fill; 0 while it is idle or not shown.
    pub(crate) log_lines: u16,
    /// The lines that pane 3 can fill; 0 for those of a table of all partitions.
    pub(crate) load_lines: u16,
    /// The producers that the ledger can compare, one per line; 0 if it shows only totals.
    pub(crate) compared: u16,
    /// The number of metrics in pane 2, if it is a chart.
    pub(crate) charts: u16,
    /// Whether the run has had no error, and has no command.
    pub(crate) is_uneventful: bool,
}

/// The most serious thing that the activity pane has had to show.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Activity {
    None,
    Events,
    Warnings,
}

impl Default for Usage {
    fn default() -> Self {
        Self {
            are_buffers_idle: false,
            has_content: [true; 4],
            activity: Activity::Warnings,
            focus: Fill,
            shared: Warnings,
            warnings: u16::MAX,
            log_lines: 0,
            load_lines: 0,
            compared: 0,
            charts: 0,
            is_uneventful: false,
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

/// The slots of a scenario's own rows, and of the main panes that fit in their spare lines. A
/// focused pane that they lack gets a row in the order of its digit, and the last rows give way if
/// there is no room for all.
pub(crate) fn own_slots(body: Rect, rows: &[Vec<Pane>], wants: Wants, usage: Usage) -> Vec<Slot> {
    /// The least height of a row, with its border.
    const ROW_MIN: u16 = 5;
    // The scenario has chosen these panes, so none of them counts as idle.
    let demand = Demand {
        wants,
        usage: Usage {
            are_buffers_idle: false,
            ..usage
        },
        is_chosen: true,
    };
    let mut added = demand.fillers(body, rows);
    let mut rows = rows.to_vec();
    if !rows
        .iter()
        .chain(&added)
        .flatten()
        .any(|it| *it == usage.focus)
    {
        let index = rows.iter().take_while(|it| it[0] < usage.focus).count();
        rows.insert(index, vec![usage.focus]);
        added = demand.fillers(body, &rows);
    }
    while rows.len() > usize::from((body.height / ROW_MIN).max(1))
        && let Some(last) = rows.iter().rposition(|it| !it.contains(&usage.focus))
    {
        rows.remove(last);
    }
    let index = rows.iter().rposition(|it| it[0] <= Cluster).unwrap_or(0) + 1;
    let mut bands: Vec<_> = rows.iter().map(|row| band(row, body.width)).collect();
    let mut claims: Vec<_> = bands.iter().map(|it| demand.band_claim(it, body)).collect();
    bands.splice(index..index, added.iter().map(|row| band(row, body.width)));
    let share = demand.spare(body, &rows) / added.len().max(1) as u16;
    // The weight of 0 serves the scenario's own rows first.
    let filler = Claim {
        weight: 0,
        lines: share.saturating_sub(1).min(2 * FILLER_LINES),
        stretch: 0,
    };
    claims.splice(index..index, vec![filler; added.len()]);
    stack(body, &bands, &claims)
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

/// Slots for all panes, in the order of their digits.
pub(crate) fn slots(body: Rect, wants: Wants, usage: Usage) -> Vec<Slot> {
    let mut demand = Demand {
        wants,
        usage,
        is_chosen: false,
    };
    let mut slots = if body.width >= WIDTH_WIDE && body.height >= BODY_HEIGHT_FULL {
        let [main, right] = columns(body, 69);
        let mut bands = demand.named();
        if !demand.is_fourth_wide() {
            bands.push(alone(Markers));
        }
        let mut slots = demand.stack(main, &bands);
        demand.wants.machines = wants.machines.saturating_add(LATENCY_LINES);
        let activity = (vec![&[Warnings, Events][..]], 100);
        slots.extend(demand.stack(
            right,
            &[activity, alone(Cluster), alone(Expectations), alone(Ledger)],
        ));
        slots
    } else if body.width >= WIDTH_FULL && body.height >= BODY_HEIGHT_FULL {
        demand.stack(body, &demand.full())
    } else {
        demand.stack(body, &demand.compact())
    };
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
        let is_idle = self.usage.are_buffers_idle;
        let queues = wants.partitions.saturating_add(2);
        let machines = wants.machines.saturating_add(1);
        let (weight, lines, stretch) = match pane {
            Markers if self.is_chosen && self.usage.log_lines > 0 => (20, self.usage.log_lines, 3),
            Markers if self.is_chosen && wants.lanes > 0 => (20, wants.lanes, 3),
            Partitions if self.is_chosen => (20, self.usage.load_lines.saturating_add(1), 2),
            Cluster if self.is_chosen => (14, machines.saturating_add(NOTE_LINES), 2),
            Ledger if self.is_chosen && self.usage.compared > 0 => (14, self.usage.compared + 2, 0),
            Ledger if self.is_chosen && width < 72 => (7, 6, 0),
            Ledger if self.is_chosen => (7, 2, 0),
            Warnings if self.is_chosen && self.usage.is_uneventful => (5, 3, 0),
            Warnings if self.is_chosen => (5, if width < WIDTH_FULL { 8 } else { 6 }, 1),
            Fill if is_idle && wants.lanes > 0 => (3, queues.min(5), 0),
            Fill if is_idle => (7, queues.clamp(5, 14), 1),
            Fill => (11, 11, 3),
            Wait if is_idle => (3, 3, 0),
            Wait => (10, 9, 2),
            // With a heading, and a line for the cause and the hottest keys.
            Partitions if self.usage.load_lines > 0 => (9, self.usage.load_lines, 2),
            Partitions => (9, queues, 2),
            Markers if self.usage.log_lines > 0 => (10, self.usage.log_lines, 0),
            Markers if wants.lanes > 0 => (10, wants.lanes, 0),
            Markers if wants.consumers > 0 => (8, wants.consumers.saturating_add(NOTE_LINES), 1),
            Cluster => (7, machines, 1),
            Warnings if self.usage.activity == Activity::None => (5, 2, 0),
            Warnings => (5, 6, 2),
            Events => (7, 8, 2),
            Expectations if wants.playbook > 0 => (9, wants.playbook, 0),
            Expectations => (6, wants.expectations, 0),
            Ledger if width < 72 => (3, LEDGER_LINES, 0),
            Ledger if width < WIDTH_FULL => (5, 4, 0),
            Markers => (6, 6, 0),
            Ledger => (1, 1, 0),
        };
        Claim {
            weight,
            lines,
            stretch,
        }
    }

    /// The lines that `rows` would leave empty.
    fn spare(self, body: Rect, rows: &[Vec<Pane>]) -> u16 {
        /// The lines of the offsets below the lanes, and of a log with its second scale.
        const OFFSETS: u16 = 12;
        const LOG: u16 = 13;
        /// The lines of three charts above each other.
        const CHART_STACK: u16 = 18;
        let mut spare = body.height.saturating_sub(1);
        let mut extras = 0;
        for row in rows {
            let lines = self.band_claim(&band(row, body.width), body).lines;
            spare = spare.saturating_sub(lines.saturating_add(1));
            extras += match row[0] {
                Markers if self.usage.log_lines == 0 && self.wants.lanes > 0 => OFFSETS,
                Markers if self.usage.log_lines > 0 || self.wants.consumers == 0 => {
                    LOG.saturating_sub(lines)
                }
                Wait if self.usage.charts > 2 => CHART_STACK.saturating_sub(lines),
                _ => 0,
            };
        }
        spare.saturating_sub(extras)
    }

    /// The hidden main panes that have content, as far as they fit in the lines that `rows` leave.
    fn fillers(self, body: Rect, rows: &[Vec<Pane>]) -> Vec<Vec<Pane>> {
        let is_hidden = |pane: &Pane| {
            let has_log = *pane == Markers && self.usage.log_lines > 0;
            (self.usage.has_content[pane.index()] || has_log)
                && !rows.iter().flatten().any(|it| it == pane)
        };
        let mut hidden: Vec<Vec<_>> = [&[Fill, Wait][..], &[Partitions], &[Markers]]
            .iter()
            .map(|panes| panes.iter().copied().filter(is_hidden).collect())
            .collect();
        hidden.retain(|row| !row.is_empty() && body.width >= WIDTH_FULL);
        hidden.truncate(((self.spare(body, rows) + 1) / (FILLER_LINES + 1)).into());
        hidden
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

    /// Whether pane 4 has lanes or a log that need the whole width.
    fn is_fourth_wide(self) -> bool {
        self.wants.lanes > 0 || self.usage.log_lines > 0
    }

    /// The bands of the main panes, in order. Pane 4 is left out unless it needs the whole width.
    fn named(self) -> Vec<Band> {
        let mut bands = if self.usage.are_buffers_idle {
            vec![pair(Fill, &[Wait], LEFT), alone(Partitions)]
        } else {
            vec![alone(Fill), pair(Wait, &[Partitions], 100 - LEFT)]
        };
        bands.extend(self.is_fourth_wide().then(|| alone(Markers)));
        bands
    }

    fn full(self) -> Vec<Band> {
        let wants = self.wants;
        let mut bands = self.named();
        let has_consumers = !self.is_fourth_wide() && wants.consumers > 0;
        let is_fourth_idle = !self.is_fourth_wide() && !has_consumers;
        // An idle pane 4 is the first tab of the shared slot.
        let first = if is_fourth_idle { Markers } else { Cluster }.index();
        let shared = &Pane::ALL[first..Ledger.index()];
        if wants.playbook > 0 {
            bands.extend(has_consumers.then(|| alone(Markers)));
            bands.push(pair(Expectations, &shared[..shared.len() - 1], 50));
        } else if has_consumers {
            bands.push(pair(Markers, shared, 50));
        } else {
            bands.push((vec![shared], 100));
        }
        bands.push(alone(Ledger));
        bands
    }

    /// The bands for a small terminal, where idle panes share a slot with the pane beside them.
    fn compact(self) -> Vec<Band> {
        let has_fourth = self.is_fourth_wide() || self.wants.consumers > 0;
        let shared = &Pane::ALL[Markers.index() + usize::from(has_fourth)..];
        let last = if has_fourth {
            pair(Markers, shared, 52)
        } else {
            (vec![shared], 100)
        };
        let buffers: Band = (vec![&[Fill, Wait]], 100);
        match (self.usage.are_buffers_idle, self.is_fourth_wide()) {
            (false, _) => vec![alone(Fill), pair(Wait, &[Partitions], 48), last],
            (true, false) => vec![buffers, alone(Partitions), last],
            (true, true) => {
                let idle = (vec![&Pane::ALL[..Markers.index()]], 100);
                vec![idle, alone(Markers), (vec![shared], 100)]
            }
        }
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
        let next = short
            .or_else(|| neediest(&|it| u16::from(heights[it] < claims[it].lines)))
            .or_else(|| neediest(&|it| claims[it].stretch));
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

//! The dashboard's default (overview) layout, and that of a preset or a scenario's own panes.
//!
//! Invariant: a layout depends on the scenario, the terminal's size and the user's keys, and never
//! on the state of the run.

use ratatui::layout::Rect;

use super::lanes::{Content, MAIN_PERCENT, WIDTH_WIDE};
use super::{LATENCY_LINES, LEDGER_LINES, Slot, Wants, columns, one, rows};
use crate::command::screen::pane::Pane;
use crate::compact::Sort;
use Pane::{Cluster, Events, Expectations, Fill, Ledger, Markers, Partitions, Wait, Warnings};

/// Below this width, the activity needs more lines.
const WIDTH_FULL: u16 = 100;
/// The least width of a pane beside another.
const PANE_WIDTH_MIN: u16 = 38;
/// A row of panes is left out unless each row gets this many lines, or all that it needs.
const ROW_LINES_MIN: u16 = 3;
/// The lines for notes below the brokers or the consumers.
const NOTE_LINES: u16 = 3;
/// Percent of the width for a pane beside the ledger.
const BESIDE_LEDGER: u16 = 63;

/// The lanes of one pane.
#[derive(Clone, Copy, Debug)]
pub(crate) struct LaneRows {
    /// The rows that it needs to show them all.
    pub(crate) least: u16,
    /// The greatest multiple of these rows that is still useful.
    pub(crate) factor_max: u16,
}

/// What decides a layout besides [`Wants`].
#[derive(Clone, Copy, Debug)]
pub(crate) struct Usage {
    pub(crate) focus: Pane,
    /// The pane that was last chosen for the shared slot.
    pub(crate) shared: Pane,
    /// The pane that is drawn for two runs, one above the other.
    pub(crate) doubled: Option<Pane>,
    /// Whether a demo or the end card compares two runs, which the summary does.
    pub(crate) needs_summary: bool,
    /// What the overview has to show.
    pub(crate) content: Content,
    /// Those of the four main panes that are drawn as lanes.
    pub(crate) lanes: [Option<LaneRows>; 4],
    /// The lines that the log view can fill; 0 unless it was asked for.
    pub(crate) log_lines: u16,
    /// The lines that the table of pane 3 can fill.
    pub(crate) load_lines: u16,
    /// The producers that the ledger can compare, one per line; 0 if it shows only totals.
    pub(crate) compared: u16,
}

impl Usage {
    fn lanes(self, pane: Pane) -> Option<LaneRows> {
        *self.lanes.get(pane.index())?
    }
}

/// Which of a slot's panes is shown.
pub(crate) fn shown(panes: &[Pane], focus: Pane, shared: Pane) -> Pane {
    let chosen = [focus, shared, Warnings]
        .into_iter()
        .find(|it| panes.contains(it));
    chosen.unwrap_or(panes[0])
}

/// Slots side by side. The band of the summary has none.
type Band = Vec<&'static [Pane]>;

/// The slots of the rows of a preset or a scenario, below the summary. Panes with lanes come first
/// and take the whole width, so that they share the summary's time axis. The last rows give way if
/// there is no room for all.
pub(crate) fn own_slots(body: Rect, rows: &[Vec<Pane>], wants: Wants, usage: Usage) -> Vec<Slot> {
    let focus = usage.focus;
    let demand = Demand {
        wants,
        usage,
        lead: Some(rows.iter().flatten().copied().next().unwrap_or(focus)),
        height: body.height,
    };

    let mut bands = bands(rows, wants, usage, body.width);
    let lines = |band: &Band| 1 + demand.band_claim(band, body).lines.min(ROW_LINES_MIN);
    let available = body
        .height
        .saturating_sub(1 + 2 * usage.content.summary.min(1));
    while bands.iter().map(lines).sum::<u16>() > available
        && let Some(last) = bands.iter().rposition(|it| !it.contains(&focus.alone()))
    {
        bands.remove(last);
    }

    if usage.content.summary > 0 {
        bands.insert(0, Vec::new());
    }
    demand.stack(body, &bands)
}

/// The bands of these rows. Lanes, and a focused pane that the rows lack, are placed in the order
/// of their digits.
fn bands(rows: &[Vec<Pane>], wants: Wants, usage: Usage, width: u16) -> Vec<Band> {
    let focus = usage.focus;
    let mut rows = rows.to_vec();
    if !rows.iter().flatten().any(|it| *it == focus) {
        let index = rows.iter().take_while(|it| it.first() < Some(&focus));
        rows.insert(index.count(), vec![focus]);
    }

    let has_lanes = |pane: &Pane| usage.lanes(*pane).is_some();
    let lanes = rows.iter().flatten().filter(|it| has_lanes(it));
    let mut bands: Vec<_> = lanes.map(|it| vec![it.alone()]).collect();
    bands.stable_sort();

    let has_markers = !wants.has_no_markers() || usage.log_lines > 0 || focus == Markers;
    for mut row in rows {
        let is_shared = row.len() > 1;
        row.retain(|it| !has_lanes(it) && (*it != Markers || has_markers || !is_shared));
        while row.len() > (width / PANE_WIDTH_MIN).max(1).into()
            && let Some(last) = row.iter().rposition(|it| *it != focus)
        {
            row.remove(last);
        }
        if !row.is_empty() {
            bands.push(row.into_iter().map(Pane::alone).collect());
        }
    }
    bands
}

/// The outline of each slot of a band in `area`. The ledger needs the least width.
fn outlines(band: &Band, mut area: Rect) -> Vec<Rect> {
    let outline = |index: usize| {
        let percent = match band[index..] {
            [_, [Ledger]] => BESIDE_LEDGER,
            [[Ledger], _] => 100 - BESIDE_LEDGER,
            [_, _] => 52,
            ref rest => 100 / rest.len() as u16,
        };
        let left;
        [left, area] = columns(area, percent);
        left
    };
    (0..band.len()).map(outline).collect()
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
        lead: None,
        height: body.height,
    };
    let panes: [&[Pane]; 4] = [&[Warnings, Events], &[Cluster], &[Expectations], &[Ledger]];
    let bands = panes.map(|it| vec![it]);
    slots.extend(demand.stack(right, &bands));
    slots.stable_sort_by_key(|slot| slot.panes[0]);
    slots
}

#[derive(Clone, Copy)]
struct Demand {
    wants: Wants,
    usage: Usage,
    /// The first pane of a preset or a scenario. Their few panes leave more lines for each.
    lead: Option<Pane>,
    /// The lines that all panes share.
    height: u16,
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
    /// The summary yields to a lead pane that has no lanes, and keeps its time axis and faults.
    fn summary_claim(self) -> Claim {
        let content = self.usage.content;
        let is_led_by_lanes = self.lead.is_some_and(|it| self.usage.lanes(it).is_some());
        let is_read = self.usage.needs_summary || (is_led_by_lanes && self.usage.doubled.is_none());
        Claim {
            weight: if is_read { 20 } else { 1 },
            lines: content.summary + content.overlaps + 2 * u16::from(content.is_comparison),
            stretch: 2 * u16::from(content.summary > 1),
        }
    }

    /// Lanes grow all at once, until the lead pane has half of the lines and another a quarter.
    fn lane_claim(self, pane: Pane, rows: LaneRows) -> Claim {
        let share = if self.lead == Some(pane) { 2 } else { 1 };
        let least = rows.least.max(1);
        let factor = (self.height / 4 * share / least).clamp(1, rows.factor_max);
        Claim {
            weight: 10 * share,
            lines: least * factor,
            stretch: share * u16::from(pane == Fill),
        }
    }

    fn claim(self, pane: Pane, width: u16) -> Claim {
        let claim = self.single_claim(pane, width);
        if self.usage.doubled != Some(pane) {
            return claim;
        }
        Claim {
            weight: 2 * claim.weight,
            lines: claim.lines.saturating_mul(2).saturating_add(1),
            ..claim
        }
    }

    fn single_claim(self, pane: Pane, width: u16) -> Claim {
        let wants = self.wants;
        let usage = self.usage;
        if let Some(rows) = usage.lanes(pane) {
            return self.lane_claim(pane, rows);
        }

        let is_chosen = self.lead.is_some();
        let machines = wants.machines.saturating_add(1);
        let (weight, lines, stretch) = match pane {
            Fill => (11, 11, 3),
            Wait => (10, 9, 2),
            Partitions => (20, usage.load_lines.saturating_add(1), 2),
            Markers if usage.log_lines > 0 => (20, usage.log_lines, 3),
            Markers if wants.lanes > 0 => (20, wants.lanes, 3),
            Markers if wants.consumers > 0 => (8, wants.consumers.saturating_add(NOTE_LINES), 1),
            Markers => (6, 6, 0),
            Cluster if is_chosen => (14, machines.saturating_add(NOTE_LINES), 2),
            Cluster => (7, machines, 1),
            Warnings if is_chosen => (5, if width < WIDTH_FULL { 8 } else { 6 }, 1),
            Warnings => (5, 6, 2),
            Events => (7, 8, 2),
            Expectations if wants.playbook > 0 => (9, wants.playbook, 0),
            Expectations => (6, wants.expectations, 0),
            Ledger if !is_chosen => (5, LEDGER_LINES, 0),
            Ledger if usage.compared > 0 => (14, usage.compared + 2, 0),
            Ledger => (7, if width < 72 { 6 } else { 2 }, 0),
        };
        Claim {
            weight,
            lines,
            stretch,
        }
    }

    fn band_claim(self, band: &Band, area: Rect) -> Claim {
        if band.is_empty() {
            return self.summary_claim();
        }

        let panes = band
            .iter()
            .map(|it| shown(it, self.usage.focus, self.usage.shared));
        let claims = panes
            .zip(outlines(band, area))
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
        let mut claims: Vec<_> = bands.iter().map(|it| self.band_claim(it, area)).collect();
        self.enlarge_chart(area, bands, &mut claims);
        stack(area, bands, &claims)
    }

    /// A chart of a scenario's own layout gets the spare lines that only the summary would take.
    fn enlarge_chart(self, area: Rect, bands: &[Band], claims: &mut [Claim]) {
        let mut all = bands.iter().zip(&*claims);
        let has_taker = all.any(|(band, claim)| !band.is_empty() && claim.stretch > 0);
        let index = bands.iter().position(|it| it[..] == [Wait.alone()]);
        let (Some(index), Some(rows), false) = (index, self.usage.lanes(Wait), has_taker) else {
            return;
        };

        let claimed = claims.iter().map(|it| it.lines.saturating_add(1));
        let spare = area
            .height
            .saturating_sub(claimed.fold(1, u16::saturating_add));
        let least = rows.least.max(1);
        let lines = claims[index].lines + spare / least * least;
        claims[index].lines = lines.min(least.saturating_mul(rows.factor_max));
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
        heights[next.unwrap_or(bands.len() - 1)] += 1;
    }
    let mut rest = area;
    let mut slots = Vec::new();
    for (band, height) in bands.iter().zip(heights) {
        let row;
        [row, rest] = rows(rest, height + 2);
        let outlines = outlines(band, row).into_iter();
        slots.extend(outlines.zip(band).map(|(it, panes)| one(it, panes)));
    }
    slots
}

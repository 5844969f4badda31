//! The layout of the overview: the summary and the main panes in one column, so that their lanes
//! share a time axis.
//!
//! Invariant: it depends on the scenario, the commands, the terminal's size and the user's keys,
//! and never on the displayed time.

use ratatui::layout::Rect;

use super::{Slot, below, one, right_of, rows};
use crate::command::screen::pane::Pane;
use crate::tui::widget::frame::inside;

/// From this width on, the other panes have a column on the right.
pub(crate) const WIDTH_WIDE: u16 = 160;
/// The share of the width for the lanes beside that column, in percent.
pub(crate) const MAIN_PERCENT: u16 = 71;
/// The least and the most cells of the column that describes the displayed instant.
const TEXT_CELLS_MIN: u16 = 30;
const TEXT_CELLS_MAX: u16 = 44;
/// The rows of a pane that shows a table or a chart: the least that is useful, and enough.
const VIEW_ROWS: [u16; 3] = [6, 9, 14];
/// The mean rows of the summary's lanes before a flat pane grows.
const SUMMARY_LANE_ROWS: u16 = 4;
/// More changing partitions than this behave alike, and only the worst few need their own lanes.
const OWN_LANES_MAX: u16 = 6;
const ALIKE_LANES: u16 = 3;
/// On call, each pane gets up to about this many rows before the rest goes to the logs.
const ON_CALL_ROUNDS: u16 = 10;

/// What the overview has to show.
#[derive(Clone, Copy, Debug, Default)]
#[expect(clippy::struct_excessive_bools, reason = "they are independent")]
pub(crate) struct Content {
    /// The lanes of the summary, with that of the faults.
    pub(crate) summary: u16,
    /// The further rows that overlapping faults need.
    pub(crate) overlaps: u16,
    /// The lanes of pane 3.
    pub(crate) partitions: u16,
    /// The lanes of pane 4, if it is shown.
    pub(crate) markers: Option<u16>,
    /// Those of them that even a small screen needs.
    pub(crate) markers_needed: u16,
    /// Whether each of the four main panes shows another view instead of lanes.
    pub(crate) has_view: [bool; 4],
    pub(crate) has_playbook: bool,
    pub(crate) is_maintenance: bool,
    /// Whether lanes can be paired with those of another run.
    pub(crate) is_comparison: bool,
    /// On call, the lanes of each of panes 1 and 2.
    pub(crate) producers: Option<u16>,
    /// The lanes of panes 1 to 3 that will change, if that is known.
    pub(crate) changing: Option<[u16; 3]>,
}

/// A band of the overview, from the top.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Part {
    Summary,
    Fill,
    Wait,
    Load,
    Markers,
    Below,
}

const MAIN: [Part; 4] = [Part::Fill, Part::Wait, Part::Load, Part::Markers];

/// Hands out rows in the order of the requests.
struct Rows {
    given: [u16; 6],
    spare: u16,
    /// The most that each part gets for now.
    limits: [u16; 6],
}

impl Rows {
    /// Grows a part towards `rows`. Its first row also costs a border.
    fn grow(&mut self, part: Part, rows: u16) {
        let given = &mut self.given[part as usize];
        let border = u16::from(*given == 0);
        let added = rows
            .min(self.limits[part as usize])
            .saturating_sub(*given)
            .min(self.spare.saturating_sub(border));
        if added > 0 {
            *given += added;
            self.spare -= added + border;
        }
    }

    /// Grows a part only if it gets all of `rows`.
    fn grow_whole(&mut self, part: Part, rows: u16) {
        let rows = rows.min(self.limits[part as usize]);
        if rows.saturating_sub(self.given[part as usize]) <= self.spare {
            self.grow(part, rows);
        }
    }
}

impl Content {
    fn grow_views(self, rows: &mut Rows, step: usize) {
        for (part, has_view) in MAIN.into_iter().zip(self.has_view) {
            if has_view && (part != Part::Markers || self.markers.is_some()) {
                rows.grow(part, VIEW_ROWS[step]);
            }
        }
        if rows.given[Part::Below as usize] > 0 {
            rows.grow(Part::Below, VIEW_ROWS[step]);
        }
    }

    /// On call, what has paged and the alerts or the logs come first, and then the panes get a row
    /// in turn.
    fn grow_on_call(self, rows: &mut Rows, producers: u16, focus: Pane) {
        use Part::{Below, Fill, Load, Markers, Summary, Wait};
        let has_below = rows.given[Below as usize] > 0;
        let below = |wanted| if has_below { wanted } else { 0 };
        if self.has_view.contains(&true) || matches!(focus, Pane::Cluster | Pane::Events) {
            self.grow_views(rows, 1);
        }
        rows.grow(Summary, self.summary.min(4));
        rows.grow(Below, below(3));

        let markers = self.markers.unwrap_or(0);
        for round in 1..=ON_CALL_ROUNDS {
            rows.grow(Load, self.partitions.min(2 * round + 1));
            rows.grow(Fill, producers.min(round + 1));
            rows.grow(Summary, self.summary.min(round + 3));
            rows.grow(Below, below(round + 3));
            rows.grow(Wait, producers.min(round + 1));
            rows.grow(Markers, markers.min(round + 1));
        }
        rows.grow(Summary, 2 * self.summary);
        rows.grow(if has_below { Below } else { Load }, u16::MAX);
    }

    /// The rows of each part in a body of this height.
    fn rows(self, height: u16, focus: Pane, has_below: bool) -> [u16; 6] {
        use Part::{Below, Fill, Load, Markers, Summary, Wait};
        let mut rows = Rows {
            given: [0; 6],
            spare: height.saturating_sub(1),
            limits: [u16::MAX; 6],
        };

        // Every pane gets a row, the focused one first.
        if let Some(&focused) = MAIN.get(focus.index()) {
            rows.grow(focused, 1);
        }
        rows.grow(Below, has_below.into());
        rows.grow(Summary, self.summary.min(self.producers.map_or(4, |_| 1)));
        // A step of maintenance can show its effect in any lane of the summary.
        if self.is_maintenance {
            rows.grow(Summary, self.summary);
            rows.grow(Below, 3 * u16::from(has_below));
        }
        for part in [Fill, Wait, Load] {
            rows.grow(part, 1);
        }
        rows.grow(Markers, self.markers.is_some().into());
        if let Some(producers) = self.producers {
            self.grow_on_call(&mut rows, producers, focus);
            return rows.given;
        }

        if let Some(changing) = self.changing {
            self.grow_changing(&mut rows, changing);
        }
        self.grow_lanes(&mut rows);
        rows.grow(Fill, 6 + rows.spare / 2);
        rows.grow(if self.summary > 1 { Summary } else { Fill }, u16::MAX);
        rows.given
    }

    /// A flat pane has one lane, and so have the flat partitions together, until the lanes that
    /// change are tall.
    fn grow_changing(mut self, rows: &mut Rows, changing: [u16; 3]) {
        for ((part, lanes), has_view) in MAIN.into_iter().zip(changing).zip(self.has_view) {
            if lanes == 0 && !has_view {
                rows.limits[part as usize] = 1;
            }
        }
        if !self.has_view[2] {
            let own = if OWN_LANES_MAX < changing[2] {
                ALIKE_LANES
            } else {
                changing[2]
            };
            self.partitions = self.partitions.min(own + 1);
        }
        self.grow_lanes(rows);
        rows.grow(Part::Summary, self.summary * SUMMARY_LANE_ROWS);
        rows.limits = [u16::MAX; 6];
    }

    fn grow_lanes(self, rows: &mut Rows) {
        use Part::{Fill, Load, Markers, Summary, Wait};
        let partitions = self.partitions.max(1);
        let markers = self.markers.map_or(0, |it| it.max(1));
        let pairs = 2 * u16::from(self.is_comparison);

        // What a small screen needs to tell an incident.
        self.grow_views(rows, 0);
        rows.grow(Summary, self.summary + pairs / 2 + self.overlaps.min(1));
        rows.grow(Markers, markers.min(self.markers_needed));
        rows.grow(Wait, 2);
        rows.grow(Fill, 2);
        rows.grow(Load, partitions.min(2));
        rows.grow(Markers, markers.min(2));
        rows.grow(Load, partitions.min(3));
        rows.grow(Summary, self.summary + pairs);
        rows.grow_whole(Load, partitions);
        rows.grow(Fill, 3);
        self.grow_views(rows, 1);
        rows.grow(Load, partitions.min(6));
        rows.grow(Summary, self.summary + pairs + self.overlaps.min(1));
        rows.grow(Load, partitions.min(8));
        rows.grow(Markers, markers.min(4));

        // No lane becomes tall while a partition is hidden, except for throughput and latency.
        let summary = self.summary + self.overlaps + 2 * pairs;
        // A blind rehearsal has only the lane of its commands, which does not grow.
        let growth = u16::from(self.summary > 1);
        rows.grow(Summary, summary + 2 * growth);
        rows.grow(Wait, 2 + pairs / 2);
        rows.grow(Markers, markers.min(8));
        self.grow_views(rows, 2);
        rows.grow(Load, partitions);

        rows.grow(Fill, 4 + pairs);
        rows.grow(Markers, markers);
        rows.grow_whole(Load, partitions.saturating_mul(2));
        rows.grow(Summary, summary + 5 * growth);
        rows.grow(Fill, 6);
        rows.grow_whole(Wait, 4 + pairs);
        rows.grow(Summary, summary + 10 * growth);
        rows.grow_whole(Load, partitions.saturating_mul(3));
    }

    /// The slots of the panes in `body`. The summary has the space above the first, and the
    /// `others` share the last.
    pub(super) fn slots(self, body: Rect, focus: Pane, others: &'static [Pane]) -> Vec<Slot> {
        let [summary, heights @ ..] = self.rows(body.height, focus, !others.is_empty());
        let mut rest = below(body, summary + u16::from(summary > 0));
        let panes = Pane::MAIN.map(Pane::alone).into_iter().chain([others]);

        let mut slots = Vec::new();
        for (panes, height) in panes.zip(heights).filter(|(_, height)| *height > 0) {
            let outline;
            [outline, rest] = rows(rest, height + 2);
            slots.push(one(outline, panes));
        }
        slots
    }
}

/// The outline of the summary above these slots. Only a column on the right begins beside it.
pub(crate) fn summary(body: Rect, slots: &[Slot]) -> Rect {
    let first = slots.first().map_or(Rect::ZERO, |it| it.outline);
    let has_column = slots.iter().any(|it| it.outline.y == body.y);
    match first.y.saturating_sub(body.y) {
        0 => Rect::ZERO,
        rows => Rect {
            width: if has_column { first.width } else { body.width },
            height: rows + 1,
            ..body
        },
    }
}

/// Splits the inside of a pane into the column of the displayed instant and that of the history.
/// A blank and a line lie between them.
pub(crate) fn split(area: Rect) -> [Rect; 2] {
    let width = (area.width / 8 * 3).clamp(TEXT_CELLS_MIN, TEXT_CELLS_MAX);
    let text = Rect {
        width: width.min(area.width),
        ..area
    };
    [text, right_of(area, width + 2)]
}

/// The time axis on the top border of the summary.
pub(crate) fn axis(summary: Rect) -> Rect {
    let [_, plot] = split(inside(summary));
    Rect {
        y: summary.y,
        height: summary.height.min(1),
        ..plot
    }
}

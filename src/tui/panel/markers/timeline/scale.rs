//! The time axis of the dashboard's transaction timeline. It is linear while every word fits.
//! Otherwise it widens where events crowd, and compresses the quiet time.

use ratatui::buffer::Buffer;
use ratatui::layout::Rect;

use super::strip::{Bins, Detail, Strip};
use crate::compact::Sort;
use crate::sim::time::SimTime;
use crate::tui::scene::Scene;
use crate::tui::style::clock::RunClock;
use crate::tui::style::text;
use crate::tui::widget::time_axis::{Mark, TICK_JOINT, ticks};

/// Fractions of a cell, in which the width of a quiet bin is measured.
const CELL: usize = 32;
/// Each level of detail, with the least width of a quiet bin that it may leave.
const DETAILS: [(Detail, usize); 5] = [
    (Detail::Epochs, 10),
    (Detail::Words, 6),
    (Detail::Outcomes, 4),
    (Detail::Aborts, 3),
    (Detail::Failures, 3),
];
/// The cells that the events of one bin need in one lane.
struct Need {
    bin: usize,
    lane: usize,
    width: usize,
    at: SimTime,
    /// Whether it starts after the words of all lanes, which would otherwise seem to follow it.
    is_after_all: bool,
}

#[derive(Debug)]
pub(super) struct Scale {
    bins: Bins,
    pub(super) detail: Detail,
    /// The first column of each bin, then the end of the last.
    pub(super) columns: Vec<usize>,
    /// The time of the first event in each bin; empty if the axis is linear.
    event_times: Vec<SimTime>,
}

impl Scale {
    pub(super) fn linear(bins: Bins) -> Self {
        Self {
            bins,
            detail: Detail::Glyphs,
            columns: (0..=bins.count.into()).collect(),
            event_times: Vec::new(),
        }
    }

    /// The most detailed scale at which the strips fit into as many cells as there are bins.
    pub(super) fn fitting(strips: &[Strip], bins: Bins) -> Self {
        let count = usize::from(bins.count);
        let mut scale = Self::linear(bins);
        for (detail, least) in DETAILS {
            let mut needs = needs(strips, detail, bins);
            let layout = |quiet| layout(&needs, strips.len(), count, quiet);
            let widths: Vec<_> = (least..=CELL).collect();
            let fitting = widths.partition_point(|&quiet| layout(quiet).is_some());
            if let Some(columns) = widths[..fitting].last().and_then(|&quiet| layout(quiet)) {
                if columns != scale.columns {
                    needs.dedup_by_key(|need| need.bin);
                    scale.event_times = needs.iter().map(|need| need.at).collect();
                }
                scale.detail = detail;
                scale.columns = columns;
                break;
            }
        }
        scale
    }

    pub(super) const fn is_linear(&self) -> bool {
        self.event_times.is_empty()
    }

    fn column(&self, at: SimTime) -> Option<u16> {
        let bin = self.bins.window.column(at, self.bins.count)?;
        Some((self.columns[usize::from(bin)] as u16).min(self.bins.count - 1))
    }

    /// Draws the axis. Unless it is linear, its labels are the times of events.
    pub(super) fn draw(&self, scene: &Scene<'_>, marks: &[Mark], area: Rect, buffer: &mut Buffer) {
        let theme = scene.theme();
        let clock = RunClock::of(scene.session);
        let times = if self.is_linear() {
            let ticks = ticks(self.bins.window, clock, area.width);
            ticks.into_iter().map(|it| it.0).collect()
        } else {
            [&self.event_times[..], &[self.bins.now]].concat()
        };
        let glyphs = theme.glyphs;
        let style = theme.styles.chart.axis;
        let line = glyphs.axis_x.repeat(area.width.into());
        text::put(buffer, area, (0, 0), &line, style);
        let row = u16::from(area.height > 1);
        let marks: Vec<_> = marks
            .iter()
            .filter_map(|mark| Some((self.column(mark.at)?, mark.kind)))
            .collect();
        let mut free = 0;
        let mut previous = String::new();
        for at in times {
            let label = clock.rounded(at);
            let width = text::width(&label);
            let is_clear =
                |&x: &u16| row > 0 || marks.iter().all(|mark| !(x..x + width).contains(&mark.0));
            if let Some(column) = self.column(at)
                && let Some(last) = area.width.checked_sub(width)
                && let Some(x) = (column..column + 2).map(|x| x.min(last)).find(is_clear)
                && free <= x
                && label != previous
            {
                text::put(buffer, area, (column, 0), glyphs.joints[TICK_JOINT], style);
                free = text::put(buffer, area, (x, row), &label, style) + 1;
                previous = label;
            }
        }
        for (column, kind) in marks {
            let (glyph, mark_style) = kind.look(theme);
            let style = mark_style.remove_modifier(style.add_modifier - mark_style.add_modifier);
            text::put(buffer, area, (column, 0), glyph, style);
        }
    }
}

/// In the order of bins, and within each in time order.
fn needs(strips: &[Strip], detail: Detail, axis: Bins) -> Vec<Need> {
    let mut needs = Vec::new();
    for (lane, strip) in strips.iter().enumerate() {
        let events = strip.events(detail);
        let mut bins = events.chunk_by(|a, b| a.bin == b.bin).peekable();
        while let Some(events) = bins.next() {
            let bin = events[0].bin;
            let at = events[0].at;
            let mut width = events.iter().map(|event| event.width(detail)).sum();
            if let Some(next) = bins.peek().filter(|_| detail < Detail::Aborts) {
                width += strip.pause_width(bin, next[0].bin);
            }
            let is_after_all = events.iter().any(|event| event.ends_process());
            needs.push(Need {
                bin,
                lane,
                width,
                at,
                is_after_all,
            });
        }
    }
    // No word covers the present state.
    let now = axis.window.column(axis.now, axis.count).map(usize::from);
    if let Some(bin) = now.filter(|now| !needs.is_empty() && needs.iter().all(|it| it.bin < *now)) {
        needs.push(Need {
            bin,
            lane: 0,
            width: 1,
            at: axis.now,
            is_after_all: true,
        });
    }
    needs.stable_sort_by_key(|need| (need.bin, need.at));
    needs
}

/// The columns of `count` bins, if they fit into as many cells. A bin without events is `quiet`
/// wide. One with events starts after the words that their lanes already have.
fn layout(mut needs: &[Need], lanes: usize, count: usize, quiet: usize) -> Option<Vec<usize>> {
    let mut free = vec![0; lanes];
    let mut columns = Vec::with_capacity(count + 1);
    let mut x = 0;
    for bin in 0..count {
        let here;
        (here, needs) = needs.split_at(needs.iter().take_while(|need| need.bin == bin).count());
        x = here
            .iter()
            .fold(x, |x, need| (free[need.lane] * CELL).max(x));
        if here.iter().any(|need| need.is_after_all) {
            x = free.iter().fold(x, |x, end| (end * CELL).max(x));
        }
        columns.push(x / CELL);
        for need in here {
            free[need.lane] = x / CELL + need.width;
        }
        x += if here.is_empty() { quiet } else { CELL };
    }
    columns.push(x.div_ceil(CELL));
    (x <= count * CELL && free.iter().all(|&end| end <= count)).then_some(columns)
}

//! A time axis: ticks, labels and event marks. In a single row, labels make
//! way for marks.

use ratatui::buffer::Buffer;
use ratatui::layout::Rect;
use ratatui::style::Style;

use crate::sim::time::{SimSpan, SimTime};
use crate::text::clock::Clock;
use crate::text::number;
use crate::tui::state::zoom::TimeWindow;
use crate::tui::style::clock::RunClock;
use crate::tui::style::text;
use crate::tui::style::theme::Theme;

/// Cells per tick, at least.
const TICK_CELLS: u16 = 7;
const CLOCK_TICK_CELLS: u16 = 10;
const DAY_MS: u64 = 86_400_000;
/// The joint with lines to the left, right and bottom.
const TICK_JOINT: usize = 0b1110;

/// A marked event on a time axis.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Mark {
    /// The simulated time of the event.
    pub at: SimTime,
    /// The kind of event.
    pub kind: MarkKind,
}

/// The kind of event that a mark represents.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum MarkKind {
    /// A fault, or another command.
    Fault,
    /// An error that affects records, such as a refused send or a failed batch.
    Harm,
    /// An alert fired.
    Page,
    /// A step of the playbook opened.
    Step,
}

impl MarkKind {
    /// Its glyph and style.
    pub const fn look(self, theme: &Theme) -> (&'static str, Style) {
        match self {
            Self::Fault => (theme.glyphs.fault, theme.styles.chart.fault),
            Self::Harm => (theme.glyphs.alert, theme.styles.tone.warn),
            Self::Page => ("!", theme.styles.tone.bad),
            Self::Step => (theme.glyphs.step, theme.styles.text.accent),
        }
    }
}

pub(crate) struct TimeAxis<'a> {
    pub(crate) theme: &'a Theme,
    pub(crate) window: TimeWindow,
    pub(crate) clock: RunClock,
    pub(crate) marks: &'a [Mark],
}

impl TimeAxis<'_> {
    /// Draws a tick and a label for each round time over the line of a border.
    pub(crate) fn draw_on_border(&self, area: Rect, buffer: &mut Buffer) {
        let tick = self.theme.glyphs.joints[TICK_JOINT];
        let mut free = 0;
        for (at, label) in self.ticks(area.width) {
            let label = format!("{tick}{label}");
            if let Some(x) = self.window.column(at, area.width)
                && free <= x
                && x + text::width(&label) <= area.width
            {
                free = text::put(buffer, area, (x, 0), &label, self.theme.styles.chart.axis);
            }
        }
    }

    /// Round times and their labels. They are round times of day, if the clock shows those.
    fn ticks(&self, width: u16) -> Vec<(SimTime, String)> {
        let Clock(Some(epoch_ms)) = self.clock.day else {
            let ticks = self.window.ticks((width / TICK_CELLS).max(1)).into_iter();
            return ticks.map(|at| (at, self.clock.short(at))).collect();
        };
        let offset = SimSpan::from_millis(epoch_ms as u64 % DAY_MS);
        let day = TimeWindow {
            from: self.window.from + offset,
            to: self.window.to + offset,
        };
        // With fewer, the step could be longer than the window.
        let ticks = day.ticks((width / CLOCK_TICK_CELLS).max(3)).into_iter();
        let seconds = ticks.filter(|it| it.as_millis() % 1000 == 0);
        seconds
            .map(|it| (it - offset, number::time_of_day(it.as_millis() as i64)))
            .collect()
    }

    /// In two rows, draws a line with marks above the labels; in one row, both are on it.
    pub(crate) fn draw(&self, area: Rect, buffer: &mut Buffer) {
        let glyphs = self.theme.glyphs;
        let style = self.theme.styles.chart.axis;
        text::put(
            buffer,
            area,
            (0, 0),
            &glyphs.axis_x.repeat(area.width.into()),
            style,
        );
        let row = u16::from(area.height > 1);
        let marks = self.marks.iter().filter(|mark| mark.kind != MarkKind::Harm);
        let marks: Vec<_> = marks
            .filter_map(|mark| Some((self.window.column(mark.at, area.width)?, mark.kind)))
            .collect();
        let mut free = 0;
        for (at, label) in self.ticks(area.width) {
            let width = text::width(&label);
            let is_clear =
                |&x: &u16| row > 0 || marks.iter().all(|it| !(x..x + width).contains(&it.0));
            if let Some(column) = self.window.column(at, area.width)
                && let Some(last) = area.width.checked_sub(width)
                && let Some(x) = [column, column + 1]
                    .map(|x| x.min(last))
                    .into_iter()
                    .find(is_clear)
                && free <= x
            {
                text::put(buffer, area, (column, 0), glyphs.joints[TICK_JOINT], style);
                free = text::put(buffer, area, (x, row), &label, style) + 1;
            }
        }
        for (column, kind) in marks {
            let (glyph, style) = kind.look(self.theme);
            let cell = &mut buffer[(area.x + column, area.y)];
            cell.reset();
            cell.set_symbol(glyph).set_style(style);
        }
    }
}

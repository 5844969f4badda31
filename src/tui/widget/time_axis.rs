//! The ticks and labels of a time axis, and the events that can be marked on one.

use ratatui::style::Style;

use crate::sim::time::{SimSpan, SimTime};
use crate::text::clock::Clock;
use crate::text::number;
use crate::tui::state::zoom::TimeWindow;
use crate::tui::style::clock::RunClock;
use crate::tui::style::theme::Theme;

/// Cells per tick, at least.
const TICK_CELLS: u16 = 7;
const CLOCK_TICK_CELLS: u16 = 10;
const DAY_MS: u64 = 86_400_000;
/// The joint with lines to the left, right and bottom.
pub(crate) const TICK_JOINT: usize = 0b1110;

/// A marked event on a time axis.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Mark {
    /// The simulated time of the event.
    pub(crate) at: SimTime,
    /// The kind of event.
    pub(crate) kind: MarkKind,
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
    pub(crate) const fn look(self, theme: &Theme) -> (&'static str, Style) {
        match self {
            Self::Fault => (theme.glyphs.fault, theme.styles.chart.fault),
            Self::Harm => (theme.glyphs.alert, theme.styles.tone.warn),
            Self::Page => ("!", theme.styles.tone.bad),
            Self::Step => (theme.glyphs.step, theme.styles.text.accent),
        }
    }
}

/// Round times and their labels, for an axis of this width. They are round times of day, if the
/// clock shows those.
pub(crate) fn ticks(window: TimeWindow, clock: RunClock, width: u16) -> Vec<(SimTime, String)> {
    let Clock(Some(epoch_ms)) = clock.day else {
        let ticks = window.ticks((width / TICK_CELLS).max(1)).into_iter();
        return ticks.map(|at| (at, clock.short(at))).collect();
    };
    let offset = SimSpan::from_millis(epoch_ms as u64 % DAY_MS);
    let day = TimeWindow {
        from: window.from + offset,
        to: window.to + offset,
    };
    // With fewer, the step could be longer than the window.
    let ticks = day.ticks((width / CLOCK_TICK_CELLS).max(3)).into_iter();
    let seconds = ticks.filter(|it| it.as_millis() % 1000 == 0);
    seconds
        .map(|it| (it - offset, number::time_of_day(it.as_millis() as i64)))
        .collect()
}

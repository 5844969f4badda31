//! What the dashboard knows in advance about an automatic recording, so that its layout never
//! changes.

use crate::compact::SortedMap;
use crate::sim::time::SimTime;
use crate::tui::state::zoom::TimeWindow;

const CAPTION_LINES_MIN: u16 = 2;

#[derive(Clone, Debug, PartialEq)]
pub(crate) struct Demo {
    /// The time axis of every frame.
    pub(crate) window: TimeWindow,
    /// The lines below the panes, which take the place of the footer too.
    pub(crate) caption_lines: u16,
    /// Set if the run is played again with a change: for the label of each lane, the number of
    /// columns in which the two runs differ.
    pub(crate) differences: Option<SortedMap<String, usize>>,
    /// Whether the change evens out the load, so that the hottest partition is drawn for both runs.
    pub(crate) pairs_partition: bool,
    /// Whether a transaction is a part of the incident, so that its lanes come before others.
    pub(crate) needs_markers: bool,
    /// The times of the commands that the timeline counts as actions.
    pub(crate) actions: Vec<SimTime>,
    /// What the header calls the second run.
    pub(crate) second_run: &'static str,
}

impl Demo {
    pub(crate) const fn of_one_run(window: TimeWindow, needs_markers: bool) -> Self {
        Self {
            window,
            caption_lines: CAPTION_LINES_MIN,
            differences: None,
            pairs_partition: false,
            needs_markers,
            actions: Vec::new(),
            second_run: "",
        }
    }

    pub(crate) const fn has_change(&self) -> bool {
        self.differences.is_some()
    }
}

//! A consumer group's lag and stability over the last seconds, for warning checks.

use std::collections::VecDeque;

use super::evidence::SECONDS;
use crate::sim::view::{GroupPartitionView, GroupState, GroupView};

/// The windows of [`SECONDS`] that show a trend.
const TREND_WINDOWS: usize = 3;

/// The recent history of one group.
#[derive(Clone, Debug, Default)]
pub(super) struct GroupEvidence {
    /// At each of the last checkups, oldest first.
    seconds: VecDeque<Reads>,
    /// Checkups in a row at which it had members and no stable generation.
    pub(super) unstable_seconds: u64,
    /// Whether it had records to read, but read none since the previous checkup.
    pub(super) is_stuck: bool,
}

/// A snapshot of a group's progress.
#[derive(Clone, Copy, Debug, Default)]
pub(super) struct Reads {
    /// Records written but not yet returned to the application.
    pub(super) unread: u64,
    /// The sum of the high watermarks of its partitions.
    pub(super) written: u64,
}

impl GroupEvidence {
    /// Records the snapshot of one checkup.
    pub(super) fn note(&mut self, view: &GroupView) {
        let left = |partition: &GroupPartitionView| partition.unread().or(partition.lag());
        let reads = Reads {
            unread: view.partitions.iter().filter_map(left).sum(),
            written: view.partitions.iter().map(|p| p.high_watermark).sum(),
        };
        let read = |it: &Reads| it.written.saturating_sub(it.unread);
        let is_unjoined = view.state != GroupState::Stable && 0 < reads.written;
        let has_read = self.seconds.back().map(read) != Some(read(&reads));
        self.is_stuck = is_unjoined || (0 < reads.unread && !has_read);
        if self.seconds.len() >= TREND_WINDOWS * SECONDS {
            self.seconds.pop_front();
        }
        self.seconds.push_back(reads);
        let is_unstable = view.members > 0 && view.state != GroupState::Stable;
        self.unstable_seconds = if is_unstable {
            self.unstable_seconds + 1
        } else {
            0
        };
    }

    /// The snapshot from `seconds` ago and the latest; `None` if the history is shorter.
    pub(super) fn over(&self, seconds: usize) -> Option<(Reads, Reads)> {
        let last = self.seconds.len().checked_sub(1)?;
        let first = last.checked_sub(seconds)?;
        Some((self.seconds[first], self.seconds[last]))
    }

    /// Whether the least number of unread records rose by `step` from window to window. Large polls
    /// hide that from one second to the next.
    pub(super) fn trends_up(&self, step: u64) -> bool {
        let least = |window: usize| {
            self.seconds
                .iter()
                .skip(window * SECONDS)
                .take(SECONDS)
                .map(|it| it.unread)
                .min()
                .unwrap_or(0)
        };
        self.seconds.len() == TREND_WINDOWS * SECONDS
            && (1..TREND_WINDOWS).all(|it| least(it - 1) + step <= least(it))
    }

    /// Whether the unread records grew in each of the last `seconds` seconds.
    pub(super) fn grew_every_second(&self, seconds: usize) -> bool {
        let first = self.seconds.len().saturating_sub(seconds + 1);
        let latest = self.seconds.range(first..);
        latest.is_sorted_by(|earlier, later| earlier.unread < later.unread)
    }
}

//! A consumer group's true backlog: the records that it has not read, whether they are still
//! waiting or were skipped, regardless of what its committed offsets suggest.

use crate::compact::SortedMap;
use crate::sim::ids::{ConsumerIndex, TopicPartition};
use crate::sim::simulation::Simulation;
use crate::sim::view::GroupView;

/// One group's unconsumed offsets in one partition.
#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct Backlog {
    /// Offsets that the group is still going to read.
    pub(crate) waiting: u64,
    /// Offsets that were passed over or deleted before the group read them.
    pub(crate) skipped: u64,
    /// Records that the group has consumed again, and offsets that it is going to.
    pub(crate) repeated: u64,
    /// The running member that has a position in the partition.
    pub(crate) reader: Option<ConsumerIndex>,
}

impl Simulation {
    /// The backlog in each partition that a group reads or has read, also if it has been deleted.
    pub(crate) fn backlogs(&self, group: &GroupView) -> SortedMap<TopicPartition, Backlog> {
        let coverage = self.coverage.of(group.index);
        let mut backlogs = SortedMap::<_, Backlog>::new();
        for (&name, covered) in coverage {
            backlogs.entry(name).or_default().skipped = covered.skipped;
        }
        for view in &group.partitions {
            let name = view.partition.name();
            let next = coverage.get(&name).map_or(0, |it| it.next);
            let log_start = self.cluster.partition(view.partition).log.start_offset();
            let resumes_at = view.position.or(view.committed).unwrap_or(0);
            let rewound = resumes_at.max(log_start)..next;
            let resumes_at = rewound.start.max(next);
            let backlog = backlogs.entry(name).or_default();
            backlog.waiting = view.high_watermark.saturating_sub(resumes_at);
            backlog.skipped += resumes_at - next;
            backlog.repeated = coverage
                .get(&name)
                .map_or(0, |it| it.repeated + it.consumed_of(&rewound));
            backlog.reader = view
                .owner
                .filter(|it| view.position.is_some() && self.consumers[it.index()].is_running());
        }
        backlogs
    }
}

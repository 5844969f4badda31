//! A partition's replicas and assignment: each replica's offsets and the leader it fetches from.

use crate::compact::Sort;
use crate::sim::ids::BrokerIndex;
use crate::sim::time::SimTime;

use super::Partition;
use super::lines::LineId;

/// One replica of a partition.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Replica {
    /// The broker that hosts it.
    pub broker: BrokerIndex,
    /// Its log end offset.
    pub(crate) end_offset: u64,
    /// Its divergent tail, if it has records that the partition's log lacks.
    pub(super) line: Option<LineId>,
    /// The high watermark that it knows as a follower.
    pub high_watermark: u64,
    /// Its log end offset as the leader knows it; `None` before its first fetch.
    pub(crate) known_end_offset: Option<u64>,
    /// When it was last caught up with the leader (`lastCaughtUpTime`).
    pub(crate) caught_up: SimTime,
    /// Log end offset of the leader at its previous fetch, and when that was.
    pub(crate) previous_fetch: (u64, SimTime),
    /// Whether the partition is in its fetcher's list of those with new records.
    pub(crate) fetch_pending: bool,
    /// The leader that it fetches from.
    pub source: Source,
}

/// The brokers that hold a partition.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct Assignment {
    /// The first is the preferred leader. During a reassignment, the target and then `removing`.
    pub(crate) replicas: Vec<BrokerIndex>,
    /// The replicas that a reassignment in progress adds.
    pub(crate) adding: Vec<BrokerIndex>,
    /// The replicas that it removes when it completes.
    pub(crate) removing: Vec<BrokerIndex>,
}

impl Assignment {
    /// Whether a reassignment is in progress.
    pub(crate) fn is_moving(&self) -> bool {
        !self.adding.is_empty() || !self.removing.is_empty()
    }
}

impl From<Vec<BrokerIndex>> for Assignment {
    fn from(replicas: Vec<BrokerIndex>) -> Self {
        Self {
            replicas,
            ..Self::default()
        }
    }
}

/// The leader and leader epoch from which a replica fetches.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Source {
    /// It is the leader, or knows of none.
    Nobody,
    /// The fetcher's next request adds the partition.
    Joining(BrokerIndex, u32),
    /// The leader has accepted its first fetch.
    Fetching(BrokerIndex, u32),
}

impl Source {
    /// Whether it fetches from this leader in this epoch, or is about to.
    pub(crate) fn is_of(self, leader: BrokerIndex, epoch: u32) -> bool {
        matches!(self, Self::Joining(from, of) | Self::Fetching(from, of)
            if (from, of) == (leader, epoch))
    }

    /// Whether it fetches from this broker, or is about to.
    pub(crate) fn is_from(self, leader: BrokerIndex) -> bool {
        matches!(self, Self::Joining(from, _) | Self::Fetching(from, _) if from == leader)
    }
}

impl Replica {
    /// An empty replica that is not fetching yet.
    pub fn new(broker: BrokerIndex, start_offset: u64) -> Self {
        Self {
            broker,
            end_offset: start_offset,
            line: None,
            high_watermark: start_offset,
            known_end_offset: None,
            caught_up: SimTime::ZERO,
            previous_fetch: (0, SimTime::ZERO),
            fetch_pending: false,
            source: Source::Nobody,
        }
    }
}

impl Partition {
    /// The assigned brokers, in order; the first is the preferred leader.
    pub fn assignment(&self) -> impl Iterator<Item = BrokerIndex> {
        let replicas = self.replicas.iter().map(|replica| replica.broker);
        replicas.filter(|broker| !self.leaving.contains(broker))
    }

    /// Whether a broker was removed from the assignment, but has not yet deleted its replica.
    pub(crate) fn is_leaving(&self, broker: BrokerIndex) -> bool {
        self.leaving.contains(&broker)
    }

    /// [`Partition::assignment`] with the reassignment in progress.
    pub(crate) fn full_assignment(&self) -> Assignment {
        let moving = self.reassignment.as_deref().cloned();
        moving.unwrap_or_else(|| self.assignment().collect::<Vec<_>>().into())
    }

    /// Orders the replicas, which must all exist. The others leave.
    pub(crate) fn assign(&mut self, assignment: Assignment) {
        let order = &assignment.replicas;
        let position = |replica: &Replica| order.iter().position(|&it| it == replica.broker);
        self.replicas
            .stable_sort_by_key(|it| position(it).unwrap_or(usize::MAX));
        let holders = self.replicas.iter().map(|replica| replica.broker);
        self.leaving = holders.filter(|it| !order.contains(it)).collect();
        self.reassignment = assignment.is_moving().then(|| Box::new(assignment));
    }

    /// The replicas that the reassignment in progress adds.
    pub(crate) fn adding(&self) -> &[BrokerIndex] {
        self.reassignment.as_ref().map_or(&[], |it| &it.adding)
    }

    /// The replicas that it removes.
    pub(crate) fn removing(&self) -> &[BrokerIndex] {
        self.reassignment.as_ref().map_or(&[], |it| &it.removing)
    }

    /// Removes the replica that a broker has deleted.
    pub(crate) fn delete_replica(&mut self, broker: BrokerIndex) {
        self.replicas.retain(|replica| replica.broker != broker);
        self.leaving.retain(|&other| other != broker);
    }
}

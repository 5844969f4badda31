//! Replicas: how far each is and from whom it fetches, and which brokers hold one.

use crate::compact::Sort;
use crate::sim::ids::BrokerIndex;
use crate::sim::time::SimTime;

use super::Partition;
use super::lines::LineId;

/// One replica of a partition.
#[derive(Clone, Copy, Debug)]
pub struct Replica {
    /// On which broker.
    pub broker: BrokerIndex,
    /// Its log end offset.
    pub end_offset: u64,
    /// Where it goes on after it left the partition's own log.
    pub(super) line: Option<LineId>,
    /// The high watermark that it knows as a follower.
    pub high_watermark: u64,
    /// The log end offset that the leader knows from its fetches; nothing before the first one.
    pub known_end_offset: Option<u64>,
    /// When it last had everything (`lastCaughtUpTime`).
    pub caught_up: SimTime,
    /// Log end offset of the leader at its previous fetch, and when that was.
    pub previous_fetch: (u64, SimTime),
    /// Whether its fetcher was told that there is something to fetch.
    pub fetch_pending: bool,
    /// From whom it fetches.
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

/// From whom a replica fetches, under which leader epoch.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Source {
    /// It leads, or knows nobody.
    Nobody,
    /// The fetcher's next request brings it in.
    Joining(BrokerIndex, u32),
    /// The leader knows it.
    Fetching(BrokerIndex, u32),
}

impl Source {
    /// Whether it fetches from this leader in this epoch, or is about to.
    pub fn is_of(self, leader: BrokerIndex, epoch: u32) -> bool {
        matches!(self, Self::Joining(from, of) | Self::Fetching(from, of)
            if (from, of) == (leader, epoch))
    }

    /// Whether it fetches from this broker, or is about to.
    pub fn is_from(self, leader: BrokerIndex) -> bool {
        matches!(self, Self::Joining(from, _) | Self::Fetching(from, _) if from == leader)
    }
}

impl Replica {
    /// A replica that holds nothing yet and fetches from nobody.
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
    /// Who holds it by the controller's word, in assignment order; the first is preferred.
    pub fn assignment(&self) -> impl Iterator<Item = BrokerIndex> {
        let replicas = self.replicas.iter().map(|replica| replica.broker);
        replicas.filter(|broker| !self.leaving.contains(broker))
    }

    /// Whether a broker holds a replica only until it hears that it shall not.
    pub fn is_leaving(&self, broker: BrokerIndex) -> bool {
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
        let place = |replica: &Replica| order.iter().position(|&it| it == replica.broker);
        self.replicas
            .stable_sort_by_key(|it| place(it).unwrap_or(usize::MAX));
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

    /// A broker deleted its log.
    pub fn delete_replica(&mut self, broker: BrokerIndex) {
        self.replicas.retain(|replica| replica.broker != broker);
        self.leaving.retain(|&other| other != broker);
    }
}

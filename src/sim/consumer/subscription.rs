//! A simulated consumer's assigned partitions, their positions, and its side of the fetch sessions.
//!
//! Source: `SubscriptionState`, `FetchSessionHandler`. A `poll()` visits only the partitions that
//! join or leave a session. Rarer changes, such as new metadata, start over from all of them.

use smallvec::SmallVec;

use crate::compact::{Sort, SortedMap};
use crate::sim::cache::{prefetch_at, prefetch_from, prefetch_start};
use crate::sim::config::BROKERS_MAX;
use crate::sim::consumer::metadata::Metadata;
use crate::sim::ids::{BrokerIndex, PartitionIndex};
use crate::sim::protocol::consumer::{Fetch, FetchPart, NO_EPOCH};
use crate::sim::runtime::pool::ones;
use crate::sim::time::SimTime;

const _: () = assert!(BROKERS_MAX <= 128, "a set of brokers is 128 bits wide");

#[derive(Clone, Debug, Default)]
pub(super) struct Subscription {
    /// In the order of the assignment.
    assigned: Vec<Assigned>,
    /// Indexes of partitions and of their entries in `assigned`, sorted.
    lookup: Vec<(u32, u32)>,
    /// By broker.
    sessions: Vec<Session>,
    /// Brokers with a fetch in flight, and those that may have something to be fetched.
    in_flight: u128,
    wanted: u128,
    /// Fetches so far.
    turn: u64,
    /// Grows with every change of the assignment or of a position.
    version: u64,
    /// `None` after positions, leaders or the assignment have changed.
    plan: Option<Plan>,
}

/// One partition that a consumer reads.
#[derive(Clone, Copy, Debug)]
#[repr(align(64))]
pub(super) struct Assigned {
    pub(super) partition: PartitionIndex,
    pub(super) position: Position,
    /// The leader epoch of the last record that it fetched, or [`NO_EPOCH`].
    pub(super) epoch: i32,
    fetch: FetchState,
    /// As of the current plan.
    leader: Option<BrokerIndex>,
    /// Its index in the session with its leader.
    slot: Option<u32>,
    /// After an error: not before this time.
    not_before: SimTime,
    /// The turn of its last fetch; the session has it while the partition is a member.
    turn: u64,
}

/// How far a partition is read.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Position {
    /// The group's committed offset has yet to be fetched.
    Unknown,
    /// There is no offset to go on from: `auto.offset.reset` decides.
    Reset,
    /// The next offset that `poll()` returns.
    At(u64),
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum FetchState {
    /// It joins the next fetch.
    Idle,
    /// It is part of every fetch to this broker.
    InSession(BrokerIndex),
    /// It is part of a fetch in flight whose session has ended.
    InFlight(BrokerIndex),
    /// Its records have arrived, and `poll()` has not returned all of them.
    Buffered,
}

#[derive(Clone, Debug, Default)]
#[repr(C, align(64))]
struct Session {
    turn: u64,
    /// By slot: the index in `assigned`.
    slots: SmallVec<[u32; 4]>,
    /// How many of them are in the session now.
    members: u32,
    /// Idle partitions that have a position, and when the last of their backoffs ends.
    joining: SmallVec<[u32; 4]>,
    backoff_until: SimTime,
    /// What the fetch in flight asked for, if the session has ended since.
    ended: Vec<(PartitionIndex, u64)>,
}

/// The partitions that cannot be fetched yet.
#[derive(Clone, Debug, Default)]
pub(super) struct Plan {
    pub(super) unknown: Vec<PartitionIndex>,
    /// Those to be reset, and the same by leader, in ascending order of brokers.
    pub(super) resets: Vec<PartitionIndex>,
    pub(super) resets_by_leader: Vec<(Option<BrokerIndex>, Vec<PartitionIndex>)>,
    /// Whether a partition with a position has no leader.
    pub(super) has_leaderless: bool,
}

impl Assigned {
    pub(super) const fn new(partition: PartitionIndex) -> Self {
        Self {
            partition,
            position: Position::Unknown,
            epoch: NO_EPOCH,
            fetch: FetchState::Idle,
            leader: None,
            slot: None,
            not_before: SimTime::ZERO,
            turn: 0,
        }
    }

    /// The next offset that `poll()` returns, once known.
    pub(super) const fn next_offset(&self) -> Option<u64> {
        match self.position {
            Position::At(offset) => Some(offset),
            Position::Unknown | Position::Reset => None,
        }
    }
}

impl Subscription {
    pub(super) fn new(brokers: usize) -> Self {
        Self {
            sessions: vec![Session::default(); brokers],
            ..Self::default()
        }
    }

    pub(super) fn assigned(&self) -> &[Assigned] {
        &self.assigned
    }

    pub(super) const fn version(&self) -> u64 {
        self.version
    }

    /// Clears all state when the process ends.
    pub(super) fn reset(&mut self) {
        *self = Self {
            version: self.version + 1,
            ..Self::new(self.sessions.len())
        };
    }

    pub(super) fn prefetch(&self, broker: BrokerIndex, parts: &[FetchPart]) {
        prefetch_from(&self.sessions[broker.index()].turn, size_of::<Session>());
        prefetch_start(&self.lookup);
        if let Some(part) = parts.first() {
            prefetch_at(&self.assigned, part.order.1 as usize);
        }
    }

    #[inline]
    pub(super) fn find(&self, partition: PartitionIndex) -> Option<usize> {
        let key = partition.index() as u32;
        let found = self.lookup.binary_search_by_key(&key, |it| it.0).ok()?;
        Some(self.lookup[found].1 as usize)
    }

    /// Replaces the assignment. With `keeps`, partitions that stay also keep their state.
    pub(super) fn assign(&mut self, partitions: &[PartitionIndex], keeps: bool) {
        self.end_sessions();
        self.version += 1;
        let entry = |&partition| match self.find(partition).filter(|_| keeps) {
            Some(index) => self.assigned[index],
            None => Assigned::new(partition),
        };
        self.assigned = partitions.iter().map(entry).collect();
        let indexes = partitions.iter().map(|it| it.index() as u32);
        self.lookup = indexes.zip(0..).collect();
        self.lookup.stable_sort();
    }

    pub(super) fn partitions(&self) -> Vec<PartitionIndex> {
        self.assigned.iter().map(|it| it.partition).collect()
    }

    /// Changes the position of a partition that is in no session.
    pub(super) fn seek(&mut self, index: usize, position: Position) {
        self.version += 1;
        let assigned = &mut self.assigned[index];
        let before = std::mem::replace(&mut assigned.position, position);
        if !matches!((before, position), (Position::At(_), Position::At(_))) {
            self.plan = None;
        }
    }

    pub(super) fn set_epoch(&mut self, index: usize, epoch: i32) {
        self.assigned[index].epoch = epoch;
    }

    /// Sorts all partitions by what they wait for, unless nothing has changed.
    #[inline]
    pub(super) fn plan(&mut self, metadata: &Metadata) -> &Plan {
        if self.plan.is_none() {
            self.make_plan(metadata);
        }
        self.plan.get_or_insert_default()
    }

    #[cold]
    fn make_plan(&mut self, metadata: &Metadata) {
        for session in &mut self.sessions {
            session.joining.clear();
        }
        let mut plan = Plan::default();
        let mut resets = SortedMap::<_, Vec<_>>::new();
        for index in 0..self.assigned.len() {
            let assigned = &mut self.assigned[index];
            let partition = assigned.partition;
            assigned.leader = metadata.leader(partition);
            match assigned.position {
                Position::Unknown => plan.unknown.push(partition),
                Position::Reset => {
                    plan.resets.push(partition);
                    resets.entry(assigned.leader).or_default().push(partition);
                }
                Position::At(_) => plan.has_leaderless |= assigned.leader.is_none(),
            }
            if assigned.fetch == FetchState::Idle {
                self.make_idle(index);
            }
        }
        plan.resets_by_leader = resets.into_iter().collect();
        self.plan = Some(plan);
    }

    /// The partition joins the next fetch to its leader.
    pub(super) fn make_idle(&mut self, index: usize) {
        let assigned = &mut self.assigned[index];
        assigned.fetch = FetchState::Idle;
        if let (Some(leader), Position::At(_)) = (assigned.leader, assigned.position) {
            let session = &mut self.sessions[leader.index()];
            session.joining.push(index as u32);
            session.backoff_until = session.backoff_until.max(assigned.not_before);
            self.wanted |= 1 << leader.0;
        }
    }

    pub(super) fn back_off(&mut self, index: usize, until: SimTime) {
        self.assigned[index].not_before = until;
        self.make_idle(index);
    }

    pub(super) fn make_buffered(&mut self, index: usize) {
        self.assigned[index].fetch = FetchState::Buffered;
    }

    /// The brokers that may need a fetch.
    pub(super) fn unfetched(&self) -> impl Iterator<Item = BrokerIndex> + use<> {
        ones(self.wanted & !self.in_flight).map(|it| BrokerIndex(it as u16))
    }

    /// Whether anything can be fetched from a broker now, and when the next backoff ends there.
    pub(super) fn readiness(&mut self, broker: BrokerIndex, now: SimTime) -> (bool, SimTime) {
        let session = &self.sessions[broker.index()];
        let has_any = session.members > 0 || !session.joining.is_empty();
        if !has_any {
            self.wanted &= !(1 << broker.0);
        }
        if session.backoff_until <= now {
            return (has_any, SimTime::NEVER);
        }
        let joining = session.joining.iter();
        let ends = joining.map(|&it| self.assigned[it as usize].not_before);
        let is_ready = session.members > 0 || ends.clone().any(|it| it <= now);
        let next = ends.filter(|&it| it > now).min();
        (is_ready, next.unwrap_or(SimTime::NEVER))
    }

    /// The next fetch to a broker, and how many partitions it covers.
    pub(super) fn begin_fetch(&mut self, broker: BrokerIndex, now: SimTime) -> (Fetch, u32) {
        self.turn += 1;
        self.in_flight |= 1 << broker.0;
        let session = &mut self.sessions[broker.index()];
        session.turn = self.turn;
        let mut fetch = Fetch {
            is_full: session.slots.is_empty(),
            turn: self.turn,
            session: None,
            parts: SmallVec::new(),
            hidden: Vec::new(),
        };
        session.joining.retain(|&mut index| {
            let assigned = &mut self.assigned[index as usize];
            let Some(from) = assigned
                .next_offset()
                .filter(|_| assigned.not_before <= now)
            else {
                return true;
            };
            let slot = *assigned.slot.get_or_insert_with(|| {
                session.slots.push(index);
                session.slots.len() as u32 - 1
            });
            assigned.fetch = FetchState::InSession(broker);
            let order = (assigned.turn, index);
            fetch.parts.push(FetchPart {
                epoch: assigned.epoch,
                ..FetchPart::new(assigned.partition, (slot, order), from)
            });
            false
        });
        session.members += fetch.parts.len() as u32;
        (fetch, session.members)
    }

    /// Takes a partition of a response out of its session, and returns its index. `None` if it was
    /// revoked or has moved since the request.
    pub(super) fn take_fetched(&mut self, broker: BrokerIndex, part: &FetchPart) -> Option<usize> {
        let session = &mut self.sessions[broker.index()];
        let Some(&index) = session.slots.get(part.slot as usize) else {
            return self.take_late(part.partition, part.from);
        };
        session.members -= 1;
        self.assigned[index as usize].turn = session.turn;
        Some(index as usize)
    }

    /// Like `take_fetched`, after the session has ended. Any fetch in flight from this offset fits.
    fn take_late(&mut self, partition: PartitionIndex, from: u64) -> Option<usize> {
        let index = self.find(partition)?;
        if self.assigned[index].next_offset() != Some(from) {
            return None;
        }
        if let FetchState::InSession(other) = self.assigned[index].fetch
            && self.in_flight >> other.0 & 1 == 1
        {
            self.end_session(other);
        }
        matches!(self.assigned[index].fetch, FetchState::InFlight(_)).then_some(index)
    }

    /// Ends a fetch, after all partitions of its response have been taken.
    pub(super) fn end_fetch(&mut self, broker: BrokerIndex) {
        self.in_flight &= !(1 << broker.0);
        if self.sessions[broker.index()].slots.is_empty() {
            for (partition, from) in std::mem::take(&mut self.sessions[broker.index()].ended) {
                if let Some(index) = self.take_late(partition, from) {
                    self.make_idle(index);
                }
            }
        }
    }

    /// A fetch was lost with its connection.
    pub(super) fn lose_fetch(&mut self, broker: BrokerIndex, retry_at: SimTime) {
        self.end_session(broker);
        self.in_flight &= !(1 << broker.0);
        self.sessions[broker.index()].ended.clear();
        for index in 0..self.assigned.len() {
            if self.assigned[index].fetch == FetchState::InFlight(broker) {
                self.back_off(index, retry_at);
            }
        }
    }

    /// The next fetch to this broker lists all of its partitions.
    pub(super) fn end_session(&mut self, broker: BrokerIndex) {
        let session = &mut self.sessions[broker.index()];
        let is_in_flight = self.in_flight >> broker.0 & 1 == 1;
        session.members = 0;
        let turn = session.turn;
        for index in std::mem::take(&mut session.slots) {
            let assigned = &mut self.assigned[index as usize];
            assigned.slot = None;
            if assigned.fetch != FetchState::InSession(broker) {
                continue;
            }
            assigned.turn = turn;
            if is_in_flight {
                assigned.fetch = FetchState::InFlight(broker);
                let requested = assigned.next_offset().map(|it| (assigned.partition, it));
                self.sessions[broker.index()].ended.extend(requested);
            } else {
                self.make_idle(index as usize);
            }
        }
    }

    /// Ends all sessions, because leaders or the assignment have changed.
    pub(super) fn end_sessions(&mut self) {
        for broker in 0..self.sessions.len() {
            self.end_session(BrokerIndex(broker as u16));
            self.sessions[broker].joining.clear();
        }
        self.plan = None;
    }
}

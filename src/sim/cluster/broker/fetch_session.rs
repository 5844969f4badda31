//! The brokers' fetch sessions (KIP-227), one for each consumer connection.
//!
//! A session remembers its partitions and their offsets, and which of them are worth reading: a
//! partition that the consumer has read to its end is skipped until it changes. A fetch therefore
//! costs nothing for idle partitions, and finds exactly what reading all of them would.

use smallvec::SmallVec;

use crate::kafka::settings::FetchSettings;
use crate::sim::cache::{prefetch_at, prefetch_from};
use crate::sim::cluster::partitions::Partitions;
use crate::sim::ids::{BrokerIndex, PartitionIndex};
use crate::sim::log::partition::Partition;
use crate::sim::protocol::consumer::{CallId, ConnectionId, Fetch, FetchPart};
use crate::sim::runtime::pool::Pool;

#[derive(Clone, Debug, Default)]
pub(crate) struct FetchSessions {
    sessions: Pool<Session>,
    /// By partition.
    watches: Vec<Watch>,
    /// The number of sessions with a parked fetch and unread partitions. At 0, waking is skipped.
    wakeable: usize,
    /// Fetches that have been parked so far.
    parks: u64,
    /// The session count above which the next sweep runs.
    sweep_at: usize,
}

#[derive(Clone, Debug)]
#[repr(C, align(64))]
struct Session {
    wire: ConnectionId,
    limits: FetchSettings,
    /// The waiting fetch, with the value of `parks` when it was parked.
    parked: Option<(u64, CallId)>,
    /// Whether it counts in `wakeable`.
    is_wakeable: bool,
    /// The consumer's turn numbers of the previous and the current fetch.
    turns: (u64, u64),
    /// The slots of members in [`State::Unread`].
    unread: SmallVec<[u32; 4]>,
    /// By slot.
    members: SmallVec<[Member; 2]>,
}

#[derive(Clone, Copy, Debug)]
struct Member {
    partition: PartitionIndex,
    state: State,
    from: u64,
    epoch: i32,
    /// The turn of the fetch that added the partition, and its order in that fetch.
    joined: u64,
    order: (u64, u32),
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum State {
    /// Returned in a response, and not requested again yet.
    Left,
    /// A read would find nothing.
    CaughtUp,
    Unread,
}

/// The sessions that have a slot for one partition.
#[derive(Clone, Debug, Default)]
#[repr(align(64))]
struct Watch {
    /// The partition state that the sessions last saw.
    seen: Option<Readable>,
    /// Session and slot.
    readers: SmallVec<[(u32, u32); 2]>,
}

/// The state that decides whether a caught-up consumer has anything to read: the leader, its epoch,
/// the log start offset, the last stable offset and the high watermark.
type Readable = ((BrokerIndex, u32), u64, u64, u64);

/// `None` unless the partition has exactly one leader.
fn readable(partition: &Partition) -> Option<Readable> {
    let leader = partition.serving.filter(|_| partition.stale.is_empty())?;
    let start = partition.log.start_offset();
    let stable = partition.last_stable_offset();
    Some((leader, start, stable, partition.high_watermark))
}

impl Session {
    /// Updates the count of wakeable sessions after a change.
    fn recount(&mut self, wakeable: &mut usize) {
        *wakeable -= usize::from(self.is_wakeable);
        self.is_wakeable = self.parked.is_some() && !self.unread.is_empty();
        *wakeable += usize::from(self.is_wakeable);
    }
}

impl FetchSessions {
    pub(super) const fn has_wakeable(&self) -> bool {
        self.wakeable > 0
    }

    pub(super) fn has_any(&self) -> bool {
        self.sessions.in_use() > 0
    }

    pub(super) fn prefetch(&self, session: u32) {
        prefetch_from(&self.sessions[session].wire, size_of::<Session>());
    }

    pub(super) fn prefetch_watch(&self, partition: PartitionIndex) {
        prefetch_at(&self.watches, partition.index());
    }

    pub(super) fn prefetch_readers(&self, partition: PartitionIndex) {
        for reader in self.readers(partition) {
            self.prefetch(reader.0);
        }
    }

    pub(super) fn waiting_readers(
        &self,
        partition: PartitionIndex,
    ) -> impl Iterator<Item = (ConnectionId, CallId)> {
        let sessions = self
            .readers(partition)
            .iter()
            .map(|it| &self.sessions[it.0]);
        sessions.filter_map(|it| Some((it.wire, it.parked?.1)))
    }

    fn readers(&self, partition: PartitionIndex) -> &[(u32, u32)] {
        let watch = self.watches.get(partition.index());
        watch.map_or(&[], |it| &it.readers)
    }

    pub(super) fn open(&mut self, wire: ConnectionId, limits: FetchSettings) -> u32 {
        let session = Session {
            wire,
            limits,
            parked: None,
            is_wakeable: false,
            turns: (0, 0),
            unread: SmallVec::new(),
            members: SmallVec::new(),
        };
        let index = self.sessions.acquire(|| session.clone());
        self.sessions[index] = session;
        index
    }

    #[inline]
    pub(super) fn limits(&self, session: u32) -> FetchSettings {
        self.sessions[session].limits
    }

    /// Adds the partitions of a request.
    pub(super) fn update(&mut self, index: u32, fetch: &Fetch) {
        if fetch.is_full {
            self.clear(index);
        }
        let session = &mut self.sessions[index];
        session.turns = (session.turns.1, fetch.turn);
        for part in &fetch.parts {
            let member = Member {
                partition: part.partition,
                state: State::Unread,
                from: part.from,
                epoch: part.epoch,
                joined: fetch.turn,
                order: part.order,
            };
            session.unread.push(part.slot);
            if let Some(known) = session.members.get_mut(part.slot as usize) {
                *known = member;
                continue;
            }
            session.members.push(member);
            let partition = part.partition.index();
            if self.watches.len() <= partition {
                self.watches.resize_with(partition + 1, Watch::default);
            }
            self.watches[partition].seen = None;
            self.watches[partition].readers.push((index, part.slot));
        }
    }

    fn clear(&mut self, index: u32) {
        let session = &mut self.sessions[index];
        session.unread.clear();
        for member in session.members.drain(..) {
            let readers = &mut self.watches[member.partition.index()].readers;
            readers.retain(|reader| reader.0 != index);
        }
    }

    /// Marks the partitions that have changed since the last call as unread.
    pub(super) fn note_changes(&mut self, partitions: &mut Partitions) {
        for (index, partition) in partitions.drain_changed() {
            let Some(watch) = self.watches.get_mut(index) else {
                continue;
            };
            let now = readable(partition);
            if std::mem::replace(&mut watch.seen, now) == now && now.is_some() {
                continue;
            }
            for &(session, slot) in &watch.readers {
                let session = &mut self.sessions[session];
                let member = &mut session.members[slot as usize];
                if member.state == State::CaughtUp {
                    member.state = State::Unread;
                    session.unread.push(slot);
                    session.recount(&mut self.wakeable);
                }
            }
        }
    }

    /// Passes the unread partitions to `read` in fetch order. `read` returns whether the consumer
    /// is at the end of the partition.
    pub(super) fn visit(
        &mut self,
        index: u32,
        mut read: impl FnMut(BrokerIndex, FetchPart) -> bool,
    ) {
        let session = &mut self.sessions[index];
        let (previous, current) = session.turns;
        let members = &mut session.members;
        session.unread.sort_unstable_by_key(|&slot| {
            let Member { joined, order, .. } = members[slot as usize];
            (if joined == current { order.0 } else { previous }, order.1)
        });
        session.unread.retain(|&mut slot| {
            let member = &mut members[slot as usize];
            let part = FetchPart {
                epoch: member.epoch,
                ..FetchPart::new(member.partition, (slot, member.order), member.from)
            };
            if read(session.wire.broker(), part) {
                member.state = State::CaughtUp;
            }
            member.state == State::Unread
        });
        session.recount(&mut self.wakeable);
    }

    pub(super) fn park(&mut self, session: u32, id: CallId) {
        self.parks += 1;
        self.sessions[session].parked = Some((self.parks, id));
        self.sessions[session].recount(&mut self.wakeable);
    }

    #[inline]
    pub(super) fn is_parked(&self, session: u32, id: CallId) -> bool {
        self.sessions[session].parked.is_some_and(|it| it.1 == id)
    }

    /// The waiting fetches that include a partition, with their sessions, oldest first.
    pub(super) fn parked_at(&self, partition: PartitionIndex) -> SmallVec<[(u32, CallId); 2]> {
        let mut parked = SmallVec::<[(u32, CallId); 2]>::new();
        for &(index, slot) in self.readers(partition) {
            let session = &self.sessions[index];
            if let Some((_, id)) = session.parked
                && session.members[slot as usize].state != State::Left
            {
                parked.push((index, id));
            }
        }
        parked.sort_unstable_by_key(|it| self.sessions[it.0].parked.map(|it| it.0));
        parked
    }

    /// Ends the fetch, and marks the partitions in its response as [`State::Left`].
    pub(super) fn complete(&mut self, index: u32, parts: &[FetchPart]) {
        let session = &mut self.sessions[index];
        session.parked = None;
        for part in parts {
            session.members[part.slot as usize].state = State::Left;
        }
        let is_unread = |slot: &mut u32| session.members[*slot as usize].state == State::Unread;
        session.unread.retain(is_unread);
        session.recount(&mut self.wakeable);
    }

    /// Frees the sessions that are not in use, whenever their number has doubled.
    #[inline]
    pub(super) fn sweep(&mut self, mut is_used: impl FnMut(ConnectionId, Option<CallId>) -> bool) {
        if self.sessions.in_use() <= self.sweep_at {
            return;
        }
        let sessions = self.sessions.iter();
        let unused = sessions.filter(|(_, it)| !is_used(it.wire, it.parked.map(|it| it.1)));
        for index in unused.map(|(index, _)| index).collect::<Vec<_>>() {
            self.clear(index);
            self.complete(index, &[]);
            self.sessions.release(index);
        }
        self.sweep_at = self.sessions.in_use() * 2;
    }
}

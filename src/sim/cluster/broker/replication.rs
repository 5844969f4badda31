//! Replication between brokers: replica fetchers copy records from leaders to followers.
//!
//! One fetcher per ordered pair of brokers (`num.replica.fetchers` = 1) carries all their
//! partitions, one request at a time. A fetch that finds nothing waits at the leader until the next
//! append. A newly followed partition joins the next request, so it can wait up to
//! `replica.fetch.wait.max.ms`. The leader then compares leader epochs, and a follower whose log
//! diverges truncates first. Source: `AbstractFetcherThread`, `DelayedFetch`,
//! `Partition.readFromLocalLog`.
//!
//! Simplification: a waiting fetch is renewed only when a partition joins; nothing observable
//! depends on it.

mod connections;

use smallvec::SmallVec;

use crate::compact::SortedSet;
use crate::sim::cluster::Cluster;
use crate::sim::cluster::broker::Process;
use crate::sim::cluster::broker::isr::IsrChange;
use crate::sim::fact::Fact;
use crate::sim::ids::{BrokerIndex, PartitionIndex};
use crate::sim::log::partition::Source;
use crate::sim::protocol::request::RequestId;
use crate::sim::runtime::context::Context;
use crate::sim::runtime::event::{Event, Fetcher, Message};
use crate::sim::runtime::network::Direction;
use crate::sim::runtime::pool::ones;
use crate::sim::runtime::queue::Rank;
use crate::sim::time::{SimSpan, SimTime};

/// A fetch request, whose session lists only partitions that changed (KIP-227): an estimate.
const FETCH_REQUEST_BYTES: u32 = 120;
/// Header of a fetch response, and of each partition in it: an estimate.
const FETCH_RESPONSE_BYTES: u32 = 60;

/// One fetcher thread.
#[derive(Clone, Debug, Default)]
#[repr(C, align(64))]
pub(crate) struct FetcherState {
    turn: u32,
    state: Fetching,
    /// When the last request reached the leader or, after that, when its response left.
    changed: SimTime,
    bytes: u64,
    /// The contents of the response in flight.
    taking: SmallVec<[FetchedPartition; 2]>,
    /// Partitions with records that the follower lacks.
    dirty: SmallVec<[PartitionIndex; 2]>,
    /// Partitions to add in the next request.
    joining: Vec<PartitionIndex>,
    /// Partitions added by the request in flight.
    brought: Vec<PartitionIndex>,
    /// Offsets to which the follower must truncate before it continues.
    diverging: Vec<(PartitionIndex, u64)>,
}

/// One partition's records in a fetch response.
#[derive(Clone, Copy, Debug)]
struct FetchedPartition {
    partition: PartitionIndex,
    /// The end offset that the follower will have.
    end_offset: u64,
    /// The leader's high watermark.
    high_watermark: u64,
}

/// The state of a fetcher's single request.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
enum Fetching {
    /// No request is outstanding.
    #[default]
    Idle,
    /// At the leader, waiting for records.
    Parked,
    /// In flight in either direction, or being written to the follower's disk.
    InFlight,
}

impl FetcherState {
    pub(super) fn prefetch(&self) {
        crate::sim::cache::prefetch_from(&self.turn, size_of::<Self>());
    }

    /// The first partitions of the response in flight, or of the last one.
    pub(super) fn taking(&self) -> impl Iterator<Item = PartitionIndex> {
        self.taking.iter().take(4).map(|it| it.partition)
    }

    /// How long ago the last response left the leader, unless the next request is there already.
    pub(super) fn in_flight_for(&self, now: SimTime) -> Option<SimSpan> {
        (self.state == Fetching::InFlight && self.bytes > 0).then(|| now.since(self.changed))
    }

    /// A fetcher whose request is already waiting at the leader at time zero.
    pub(crate) fn parked() -> Self {
        Self {
            state: Fetching::Parked,
            ..Self::default()
        }
    }
}

impl Cluster {
    /// Serves the followers of the partitions to which a Produce request has appended.
    pub(crate) fn kick_followers(&mut self, ctx: &mut Context<'_>, at: BrokerIndex, id: RequestId) {
        for part in &ctx.requests.get(id).parts {
            if part.base_offset.is_some() {
                self.mark_dirty(part.partition, at);
            }
        }
        self.serve_fetchers_of(ctx, at);
    }

    /// Responds to all follower fetches that wait at a leader and have records to take.
    pub(crate) fn serve_fetchers_of(&mut self, ctx: &mut Context<'_>, leader: BrokerIndex) {
        for follower in ones(self.brokers[leader.index()].lagging).map(|it| BrokerIndex(it as u16))
        {
            let state = &self.fetchers[self.fetcher_index(follower, leader)];
            if state.state == Fetching::Parked && !state.dirty.is_empty() {
                self.serve(ctx, follower, leader);
            }
        }
    }

    /// Marks a partition as having new records for the followers that are behind.
    pub(crate) fn mark_dirty(&mut self, index: PartitionIndex, leader: BrokerIndex) {
        let brokers = self.brokers.len();
        let partition = self.partitions.untracked(index.index());
        if let [only] = partition.replicas.as_slice()
            && only.broker == leader
        {
            return;
        }
        let end_offset = partition.replica_end(leader);
        for replica in &mut partition.replicas {
            let fetches = matches!(replica.source, Source::Fetching(from, _) if from == leader);
            if fetches && replica.end_offset < end_offset && !replica.fetch_pending {
                replica.fetch_pending = true;
                let fetcher_index = replica.broker.index() * brokers + leader.index();
                self.fetchers[fetcher_index].dirty.push(index);
                self.brokers[leader.index()].lagging |= 1 << replica.broker.0;
            }
        }
    }

    // === A follower switches to a leader

    /// Makes a broker follow these partitions' leaders according to its metadata, starting with
    /// each fetcher's next request.
    pub(crate) fn follow(
        &mut self,
        ctx: &mut Context<'_>,
        follower: BrokerIndex,
        partitions: &[PartitionIndex],
    ) {
        let mut leaders = Vec::new();
        let mut joined = SortedSet::new();
        for &index in partitions {
            let Some(state) = self.brokers[follower.index()].image.find(index) else {
                continue;
            };
            let leader = state.leader;
            let epoch = state.epoch;
            let Some(replica) = self.partitions[index.index()].replica_mut(follower) else {
                continue;
            };
            let Some(leader) = leader.filter(|&leader| leader != follower) else {
                replica.source = Source::Nobody;
                continue;
            };
            replica.source = Source::Joining(leader, epoch);
            replica.fetch_pending = false;
            let fetcher_index = self.fetcher_index(follower, leader);
            let joining = &mut self.fetchers[fetcher_index].joining;
            if !leaders.contains(&leader) {
                leaders.push(leader);
                joined.extend(joining.iter().map(|&it| (leader, it)));
            }
            if joined.insert((leader, index)) {
                joining.push(index);
            }
        }
        for leader in leaders {
            self.brokers[follower.index()].meters.set_lag(leader, 0);
            self.bring_in(ctx, follower, leader);
        }
    }

    /// Arranges the request that adds the joining partitions: now if the fetcher is idle, when a
    /// parked fetch times out, or after the response in flight.
    fn bring_in(&mut self, ctx: &mut Context<'_>, follower: BrokerIndex, leader: BrokerIndex) {
        let fetcher_index = self.fetcher_index(follower, leader);
        match self.fetchers[fetcher_index].state {
            Fetching::Idle => self.send_fetch(ctx, follower, leader),
            Fetching::Parked => {
                let limits = self.brokers[follower.index()].settings.replication;
                let wait = SimSpan::from_millis(limits.fetch_wait_max_ms.max(1));
                // A real idle fetch is renewed after every wait, so find the next renewal.
                let waited = ctx
                    .now
                    .since(self.fetchers[fetcher_index].changed)
                    .as_nanos();
                let left = wait.as_nanos() - waited % wait.as_nanos();
                let event = Event::FetchWaited(self.fetcher(follower, leader));
                let over = ctx.now + SimSpan::from_nanos(left);
                ctx.queue.push(over, Rank::broker(leader), event);
            }
            Fetching::InFlight => {}
        }
    }

    fn send_fetch(&mut self, ctx: &mut Context<'_>, follower: BrokerIndex, leader: BrokerIndex) {
        let fetcher_index = self.fetcher_index(follower, leader);
        let joining = std::mem::take(&mut self.fetchers[fetcher_index].joining);
        let still = |index: &PartitionIndex| {
            let replica = self.partitions[index.index()].replica(follower);
            matches!(replica.map(|r| r.source), Some(Source::Joining(from, _)) if from == leader)
        };
        let state = &mut self.fetchers[fetcher_index];
        state.brought.extend(joining.into_iter().filter(still));
        state.state = Fetching::InFlight;
        let fetcher = self.fetcher(follower, leader);
        let socket = ctx.network.fetcher_socket(fetcher);
        let direction = Direction::between(follower, leader);
        let transit = ctx
            .network
            .transmit(socket, direction, ctx.now, FETCH_REQUEST_BYTES);
        let event = Event::Deliver(Message::Fetch(fetcher));
        ctx.queue
            .push(transit.arrives, Rank::broker(follower), event);
    }

    // === A fetch at the leader

    /// Handles a follower's fetch: records its progress, then sends new records or parks it.
    pub(crate) fn on_fetch(&mut self, ctx: &mut Context<'_>, fetcher: Fetcher) {
        let Fetcher {
            follower, leader, ..
        } = fetcher;
        let fetcher_index = self.fetcher_index(follower, leader);
        if self.fetchers[fetcher_index].turn != fetcher.turn {
            return;
        }
        if !self.brokers[leader.index()].is_serving() {
            // The leader is not serving: the fetcher restarts when it is back.
            let state = &mut self.fetchers[fetcher_index];
            let mut brought = std::mem::take(&mut state.brought);
            state.joining.append(&mut brought);
            state.state = Fetching::Idle;
            return;
        }
        let mut taking = std::mem::take(&mut self.fetchers[fetcher_index].taking);
        for taken in &taking {
            self.note_fetch(ctx, fetcher, taken.partition);
        }
        // The next response reuses the buffer.
        taking.clear();
        self.fetchers[fetcher_index].taking = taking;
        for index in std::mem::take(&mut self.fetchers[fetcher_index].brought) {
            self.admit(ctx, fetcher, index);
        }
        let state = &mut self.fetchers[fetcher_index];
        state.state = Fetching::Parked;
        state.changed = ctx.now;
        self.serve(ctx, follower, leader);
        let state = &self.fetchers[fetcher_index];
        if state.state == Fetching::Parked && !state.joining.is_empty() {
            self.bring_in(ctx, follower, leader);
        }
    }

    /// Validates a follower's first fetch of a partition: this broker must lead in that epoch, and
    /// the follower's log must be a prefix of the leader's.
    fn admit(&mut self, ctx: &mut Context<'_>, fetcher: Fetcher, index: PartitionIndex) {
        let Fetcher {
            follower, leader, ..
        } = fetcher;
        let fetcher_index = self.fetcher_index(follower, leader);
        let may_start = self.may_start_fetching(ctx.now, follower, index);
        let partition = &mut self.partitions[index.index()];
        let leadership = partition.leadership_of(leader);
        let source = partition.replica(follower).map(|replica| replica.source);
        let Some(Source::Joining(from, epoch)) = source else {
            return;
        };
        if from != leader {
            return;
        }
        if leadership != Some(epoch) || !may_start {
            // A wrong leader epoch, `NOT_LEADER_OR_FOLLOWER`, or a throttle.
            let backoff = self.brokers[follower.index()]
                .settings
                .replication
                .fetch_backoff_ms;
            let event = Event::FetchRetried {
                follower,
                partition: index.name(),
            };
            let at = ctx.now + SimSpan::from_millis(backoff.max(1));
            ctx.queue.push(at, Rank::broker(follower), event);
            return;
        }
        if let Some(offset) = partition.divergence(leader, follower) {
            self.fetchers[fetcher_index].diverging.push((index, offset));
            return;
        }
        if let Some(replica) = partition.replica_mut(follower) {
            replica.source = Source::Fetching(leader, epoch);
        }
        self.note_fetch(ctx, fetcher, index);
        self.mark_dirty(index, leader);
    }

    /// Records a follower's progress at the leader (`Replica.updateFetchStateOrThrow`).
    fn note_fetch(&mut self, ctx: &mut Context<'_>, fetcher: Fetcher, index: PartitionIndex) {
        let partition = self.partitions.untracked(index.index());
        let end_offset = partition.log.end_offset();
        let is_led = partition.is_led_by(fetcher.leader);
        let Some(replica) = partition.replica_mut(fetcher.follower) else {
            return;
        };
        // A follower that has switched to another leader may hold other records by now.
        if !matches!(replica.source, Source::Fetching(from, _) if from == fetcher.leader) {
            return;
        }
        if !is_led {
            return self.note_stale_fetch(ctx, fetcher, index);
        }
        replica.known_end_offset = Some(replica.end_offset);
        if replica.end_offset >= end_offset {
            replica.caught_up = ctx.now;
        } else if replica.end_offset >= replica.previous_fetch.0 {
            replica.caught_up = replica.caught_up.max(replica.previous_fetch.1);
        }
        replica.previous_fetch = (end_offset, ctx.now);
        if !partition.isr.contains(&fetcher.follower) {
            self.propose_isr(ctx, (fetcher.leader, index), IsrChange::Expand);
        }
        if end_offset > self.partitions[index.index()].replica_end(fetcher.follower) {
            self.mark_dirty(index, fetcher.leader);
        }
        if self
            .partitions
            .untracked(index.index())
            .advance_high_watermark()
        {
            self.partitions.touch(index.index());
            self.check_purgatory(ctx, index);
        }
    }

    /// Records a follower's progress at a stale leader, when neither knows of the new leader.
    fn note_stale_fetch(&mut self, ctx: &mut Context<'_>, fetcher: Fetcher, index: PartitionIndex) {
        let partition = &mut self.partitions[index.index()];
        if partition.stale_leader(fetcher.leader).is_none() {
            return;
        }
        let moved = partition.note_stale_fetch(fetcher.leader, fetcher.follower);
        self.mark_dirty(index, fetcher.leader);
        if moved {
            self.check_stale_purgatory(ctx, (fetcher.leader, index));
        }
    }

    /// Sends a follower its missing records, within the fetch limits, and any diverging offsets.
    /// With nothing to send, the fetch stays parked.
    fn serve(&mut self, ctx: &mut Context<'_>, follower: BrokerIndex, leader: BrokerIndex) {
        let fetcher_index = self.fetcher_index(follower, leader);
        let limits = self.brokers[follower.index()].settings.replication;
        let mut dirty = std::mem::take(&mut self.fetchers[fetcher_index].dirty);
        let mut taking = std::mem::take(&mut self.fetchers[fetcher_index].taking);
        // The first `left` of `dirty` stay for the next response.
        let indices = dirty.as_mut_slice();
        let mut left = 0;
        let mut bytes = 0;
        let mut throttled = Vec::new();
        for position in 0..indices.len() {
            let index = indices[position];
            let is_throttled = self.partitions[index.index()].is_throttled;
            let may_send = !is_throttled || self.may_send(ctx, (follower, leader), index);
            let partition = self.partitions.untracked(index.index());
            let Some(replica) = partition.replica_mut(follower) else {
                continue;
            };
            let from = replica.end_offset;
            if !matches!(replica.source, Source::Fetching(from, _) if from == leader) {
                continue;
            }
            let room = u64::from(limits.fetch_response_max_bytes).saturating_sub(bytes);
            replica.fetch_pending = room == 0 || !may_send;
            if replica.fetch_pending {
                indices[left] = index;
                left += 1;
                continue;
            }
            let limit = room.min(u64::from(limits.fetch_max_bytes));
            let (end_offset, taken) = partition.reach_at(leader, from, limit);
            if end_offset > from {
                taking.push(FetchedPartition {
                    partition: index,
                    end_offset,
                    high_watermark: partition.high_watermark_at(leader),
                });
                bytes += taken;
                if is_throttled {
                    throttled.push((index, taken));
                }
            }
        }
        for sent in throttled {
            self.record_throttled(ctx.now, (follower, leader), sent);
        }
        let state = &mut self.fetchers[fetcher_index];
        if left == 0 {
            self.brokers[leader.index()].lagging &= !(1 << follower.0);
        }
        dirty.truncate(left);
        state.dirty = dirty;
        state.taking = taking;
        if state.taking.is_empty() && state.diverging.is_empty() {
            return;
        }
        state.bytes = bytes;
        self.brokers[leader.index()].meters.replication_bytes_out += bytes;
        self.respond_to_follower(ctx, follower, leader);
    }

    fn respond_to_follower(
        &mut self,
        ctx: &mut Context<'_>,
        follower: BrokerIndex,
        leader: BrokerIndex,
    ) {
        let fetcher_index = self.fetcher_index(follower, leader);
        let fetcher = self.fetcher(follower, leader);
        let state = &mut self.fetchers[fetcher_index];
        state.state = Fetching::InFlight;
        state.changed = ctx.now;
        let send_window = ctx.config.broker_transport(leader).listener.send_window;
        let window = send_window.min(ctx.config.broker_transport(follower).fetcher_window);
        let stream = (
            ctx.network.fetcher_socket(fetcher),
            Direction::between(leader, follower),
        );
        let bytes = self.fetched_bytes(fetcher);
        let transit = ctx
            .network
            .transmit_within(Some(window), stream, ctx.now, bytes);
        let event = Event::Deliver(Message::Fetched(fetcher));
        ctx.queue.push(transit.arrives, Rank::broker(leader), event);
    }

    /// Bytes of the fetch response in flight.
    #[inline]
    pub(crate) fn fetched_bytes(&self, fetcher: Fetcher) -> u32 {
        let state = &self.fetchers[self.fetcher_index(fetcher.follower, fetcher.leader)];
        state.bytes.min(u64::from(u32::MAX / 2)) as u32 + FETCH_RESPONSE_BYTES
    }

    /// Returns a parked fetch empty after its maximum wait, so that the next one can add the
    /// joining partitions.
    pub(crate) fn on_fetch_waited(&mut self, ctx: &mut Context<'_>, fetcher: Fetcher) {
        let fetcher_index = self.fetcher_index(fetcher.follower, fetcher.leader);
        let state = &mut self.fetchers[fetcher_index];
        let waits = state.turn == fetcher.turn && state.state == Fetching::Parked;
        if !waits || state.joining.is_empty() || !self.brokers[fetcher.leader.index()].is_serving()
        {
            return;
        }
        self.fetchers[fetcher_index].bytes = 0;
        self.respond_to_follower(ctx, fetcher.follower, fetcher.leader);
    }

    // === The response at the follower

    /// Handles a fetch response at the follower: truncates divergent tails, then writes to disk.
    pub(crate) fn on_fetched(&mut self, ctx: &mut Context<'_>, fetcher: Fetcher) {
        let fetcher_index = self.fetcher_index(fetcher.follower, fetcher.leader);
        let broker = &mut self.brokers[fetcher.follower.index()];
        if self.fetchers[fetcher_index].turn != fetcher.turn || broker.process == Process::Down {
            return;
        }
        for (index, offset) in std::mem::take(&mut self.fetchers[fetcher_index].diverging) {
            self.cut_tail(ctx, fetcher, (index, offset));
        }
        let bytes = self.fetchers[fetcher_index].bytes;
        let done = ctx.now;
        if !self.reserve_space(ctx, fetcher.follower, bytes) {
            return; // The broker is about to halt.
        }
        let broker = &mut self.brokers[fetcher.follower.index()];
        broker.meters.replication_bytes_in += bytes;
        let done = if bytes == 0 {
            done
        } else {
            broker.disk.write(ctx.now, ctx.now, bytes)
        };
        let rank = Rank::broker(fetcher.follower);
        ctx.queue.push(done, rank, Event::FollowerAppended(fetcher));
    }

    /// Truncates a follower's divergent tail, and requeues the partition to join the fetcher.
    fn cut_tail(
        &mut self,
        ctx: &mut Context<'_>,
        fetcher: Fetcher,
        (index, offset): (PartitionIndex, u64),
    ) {
        let fetcher_index = self.fetcher_index(fetcher.follower, fetcher.leader);
        let partition = &mut self.partitions[index.index()];
        let source = partition.replica(fetcher.follower).map(|r| r.source);
        if !source.is_some_and(|source| source.is_from(fetcher.leader)) {
            return;
        }
        let records = partition.cut_replica(fetcher.follower, offset);
        self.fetchers[fetcher_index].joining.push(index);
        if records > 0 {
            let fact = Fact::TailCut {
                partition: index,
                broker: fetcher.follower,
                from_offset: offset,
                records,
            };
            ctx.fact(Rank::broker(fetcher.follower), fact);
        }
    }

    /// Advances a follower's log after its disk write, and sends the next fetch.
    pub(crate) fn on_follower_appended(&mut self, ctx: &mut Context<'_>, fetcher: Fetcher) {
        let Fetcher {
            follower, leader, ..
        } = fetcher;
        let fetcher_index = self.fetcher_index(follower, leader);
        if self.fetchers[fetcher_index].turn != fetcher.turn {
            return;
        }
        let mut lag = 0;
        for taken in &self.fetchers[fetcher_index].taking {
            lag = lag.max(taken.high_watermark.saturating_sub(taken.end_offset));
            let partition = self.partitions.untracked(taken.partition.index());
            let source = partition.replica(follower).map(|replica| replica.source);
            if !matches!(source, Some(Source::Fetching(from, _)) if from == leader) {
                continue;
            }
            partition.extend(follower, leader, taken.end_offset);
            if let Some(replica) = partition.replica_mut(follower) {
                let high_watermark = taken.high_watermark.min(replica.end_offset);
                replica.high_watermark = replica.high_watermark.max(high_watermark);
            }
        }
        self.brokers[follower.index()].meters.set_lag(leader, lag);
        self.send_fetch(ctx, follower, leader);
    }

    /// Retries a partition after the leader has rejected the follower's fetch.
    pub(crate) fn on_fetch_retried(
        &mut self,
        ctx: &mut Context<'_>,
        follower: BrokerIndex,
        index: PartitionIndex,
    ) {
        let source = self.partitions[index.index()].replica(follower);
        let waits = matches!(source.map(|r| r.source), Some(Source::Joining(..)));
        if waits && self.brokers[follower.index()].is_serving() {
            self.follow(ctx, follower, &[index]);
        }
    }

    #[inline]
    pub(super) fn fetcher(&self, follower: BrokerIndex, leader: BrokerIndex) -> Fetcher {
        Fetcher {
            follower,
            leader,
            turn: self.fetchers[self.fetcher_index(follower, leader)].turn,
        }
    }

    pub(crate) fn fetcher_index(&self, follower: BrokerIndex, leader: BrokerIndex) -> usize {
        follower.index() * self.brokers.len() + leader.index()
    }
}

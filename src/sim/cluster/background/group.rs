//! A background consumer group, approximated as a flow that reads at its members' processing rate
//! and commits its offsets.

use super::Cadence;
use crate::kafka::acl::{AclOperation, ResourceType};
use crate::kafka::settings::OffsetReset;
use crate::sim::cluster::Cluster;
use crate::sim::config::Config;
use crate::sim::config::host::ClientIndex;
use crate::sim::ids::{ConsumerIndex, GroupIndex, PartitionIndex, TopicIndex};
use crate::sim::log::batches::FetchMinimum;
use crate::sim::runtime::context::Context;
use crate::sim::time::{SimSpan, SimTime};

/// The assumed commit interval of an application without auto commit.
const MANUAL_COMMIT_MS: u64 = 1_000;

#[derive(Clone, Debug)]
pub(super) struct GroupFlow {
    pub(super) index: GroupIndex,
    pub(super) consumed: u64,
    /// The first member's links, identity and settings represent all members.
    members: Vec<ConsumerIndex>,
    /// The time at which each member finishes processing its fetched records.
    busy_until: Vec<SimTime>,
    subscriptions: Vec<Subscription>,
    /// The end of the first rebalance.
    start: SimTime,
    next_commit: SimTime,
}

#[derive(Clone, Debug)]
struct Subscription {
    topic: TopicIndex,
    cadence: Cadence,
    is_authorized: bool,
    /// By partition number.
    positions: Vec<Position>,
}

#[derive(Clone, Copy, Debug)]
struct Position {
    partition: PartitionIndex,
    /// The index in `members` of the assigned consumer.
    owner: usize,
    offset: u64,
    /// The time at which the last fetch response left the broker.
    fetched_at: SimTime,
}

impl GroupFlow {
    /// `strides` has the ticks between two visits, by topic. `None` for a group without members.
    pub(super) fn new(index: GroupIndex, config: &Config, strides: &[usize]) -> Option<Self> {
        let all = config.first_consumers();
        let first = all.partition_point(|it| it.group < index);
        let own = &all[first..all.partition_point(|it| it.group <= index)];
        let mut subscriptions: Vec<Subscription> = Vec::new();
        for &topic in own.iter().flat_map(|it| &it.topics) {
            if subscriptions.iter().all(|it| it.topic != topic) {
                subscriptions.push(Subscription {
                    topic,
                    cadence: Cadence::new(strides[topic.index()], index.index() + topic.index()),
                    is_authorized: true,
                    positions: Vec::new(),
                });
            }
        }
        let delay = config
            .brokers
            .first()?
            .settings
            .groups
            .initial_rebalance_delay_ms;
        // The coordinator repeats the delay if another member has joined during it.
        let delay = SimSpan::from_millis(delay).times(own.len().min(2) as u64);
        let start = own.first()?.start + delay;
        Some(Self {
            index,
            consumed: 0,
            members: (first..first + own.len())
                .map(|it| ConsumerIndex(it as u16))
                .collect(),
            busy_until: vec![SimTime::ZERO; own.len()],
            subscriptions,
            start,
            next_commit: SimTime::NEVER,
        })
    }

    pub(super) fn advance(&mut self, cluster: &mut Cluster, ctx: &mut Context<'_>, tick: usize) {
        if ctx.now < self.start {
            return;
        }
        if tick == 0 {
            self.follow_metadata(cluster, ctx);
        }
        for position in 0..self.subscriptions.len() {
            let subscription = &self.subscriptions[position];
            let count = subscription.positions.len() * usize::from(subscription.is_authorized);
            for number in subscription.cadence.due(tick, count) {
                self.read(cluster, ctx, (position, number));
            }
        }
        if self.next_commit <= ctx.now {
            self.next_commit = ctx.now + self.commit_interval(ctx.config);
            let all = self.subscriptions.iter().flat_map(|it| &it.positions);
            cluster.commit_flow(
                ctx.config,
                self.index,
                all.map(|it| (it.partition, it.offset)),
            );
        }
    }

    /// The records below the high watermarks that it has not read; `None` before it has started.
    pub(super) fn unread(&self, cluster: &Cluster) -> Option<u64> {
        let positions = self.subscriptions.iter().flat_map(|it| &it.positions);
        let unread = positions.map(|it| {
            let partition = &cluster.partitions[it.partition.index()];
            partition.high_watermark.saturating_sub(it.offset)
        });
        unread.reduce(|sum, records| sum + records)
    }

    fn commit_interval(&self, config: &Config) -> SimSpan {
        let settings = &config.consumers[self.members[0].index()].settings;
        SimSpan::from_millis(settings.auto_commit_interval_ms.unwrap_or(MANUAL_COMMIT_MS))
    }

    /// Rechecks the ACLs, and redoes the range assignment if the partition count has changed.
    fn follow_metadata(&mut self, cluster: &mut Cluster, ctx: &Context<'_>) {
        let first = self.members[0];
        let reset = ctx.config.consumers[first.index()].settings.offset_reset;
        let mut has_changed = self.next_commit == SimTime::NEVER;
        for subscription in &mut self.subscriptions {
            let name = &*ctx.config.topics[subscription.topic.index()].name;
            let resource = (ResourceType::Topic, name);
            subscription.is_authorized =
                ctx.access
                    .allows(ClientIndex::Consumer(first), AclOperation::Read, resource);
            let partitions = &cluster
                .controller
                .image()
                .topic(subscription.topic)
                .partitions;
            let positions = &mut subscription.positions;
            if partitions.len() == positions.len() {
                continue;
            }
            has_changed = true;
            positions.truncate(partitions.len());
            for &partition in &partitions[positions.len()..] {
                let state = &cluster.partitions[partition.index()];
                positions.push(Position {
                    partition,
                    owner: 0,
                    offset: match reset {
                        OffsetReset::Earliest => state.log.start_offset(),
                        OffsetReset::Latest | OffsetReset::None => state.high_watermark,
                    },
                    fetched_at: SimTime::ZERO,
                });
            }
            let active = self.members.len().min(partitions.len());
            for (number, position) in positions.iter_mut().enumerate() {
                position.owner = number * active / partitions.len();
            }
        }
        if has_changed {
            self.next_commit = self
                .next_commit
                .min(ctx.now + self.commit_interval(ctx.config));
            let mut members: Vec<_> = self.members.iter().map(|it| (*it, Vec::new())).collect();
            for position in self.subscriptions.iter().flat_map(|it| &it.positions) {
                members[position.owner].1.push(position.partition);
            }
            cluster.assign_flow(ctx.config, self.index, members);
        }
    }

    /// Fetches as many records as the assigned consumer can process before the next visit.
    fn read(
        &mut self,
        cluster: &mut Cluster,
        ctx: &mut Context<'_>,
        (topic, number): (usize, usize),
    ) {
        let subscription = &mut self.subscriptions[topic];
        let period = subscription.cadence.period();
        let partitions = subscription.positions.len();
        let position = &mut subscription.positions[number];
        let member = &ctx.config.consumers[self.members[position.owner].index()];
        let partition = &cluster.partitions[position.partition.index()];
        let Some((leader, _)) = partition.serving else {
            return;
        };
        let readable = partition.readable_by(leader, member.settings.fetch.isolation);
        let end = readable.unwrap_or(0);
        position.offset = position
            .offset
            .clamp(partition.log.start_offset(), partition.log.end_offset());
        if end <= position.offset
            || ctx.now < position.fetched_at
            || !cluster.brokers[leader.index()].is_serving()
            || !ctx
                .network
                .is_open(ctx.network.consumer(self.members[0], leader))
        {
            return;
        }
        let busy_until = &mut self.busy_until[position.owner];
        *busy_until = ctx.now.max(*busy_until);
        let rate = member
            .micro_records_per_second
            .map_or(f64::INFINITY, |it| it as f64 / 1e6);
        let free = (ctx.now + period).since(*busy_until).as_seconds();
        let end = end.min(position.offset.saturating_add((free * rate).ceil() as u64));
        let (end, bytes) =
            partition
                .log
                .read((position.offset, end), u64::MAX, FetchMinimum::OneBatch);
        let records = end - position.offset;
        if records == 0 {
            return;
        }
        *busy_until += SimSpan::from_nanos((records as f64 / rate * 1e9) as u64);
        position.offset = end;
        self.consumed += records;
        let sharing = (self.members.len() * ctx.config.brokers.len()) as f64 / partitions as f64;
        let fetches = (sharing.min(1.0), records as f64, period);
        position.fetched_at = cluster.send_bulk(ctx, (leader, subscription.topic), bytes, fetches);
    }

    pub(super) fn bytes_copied(&self) -> usize {
        let positions = self.subscriptions.iter().map(|it| it.positions.as_slice());
        positions.map(size_of_val).sum()
    }
}

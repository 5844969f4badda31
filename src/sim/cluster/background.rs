//! Background load on the cluster: services and consumer groups outside the focus (the clients
//! simulated in full), approximated as flows of records.
//!
//! A flow visits each of its partitions at least once a second, and moves all records since the
//! last visit as one bulk. Bulks use the brokers' real queues, logs and replication, so their cost
//! depends on the number of partitions, not of records or clients.

mod group;
mod queue;
mod service;
mod workload;

use std::cmp::Reverse;
use std::collections::BinaryHeap;

use crate::sim::cluster::Cluster;
use crate::sim::config::Config;
use crate::sim::ids::{BrokerIndex, GroupIndex, PartitionIndex, ProducerIndex};
use crate::sim::runtime::context::Context;
use crate::sim::runtime::event::Event;
use crate::sim::runtime::pool::ones;
use crate::sim::runtime::queue::{EventQueue, Rank};
use crate::sim::runtime::speedup::Speedup;
use crate::sim::time::{SimSpan, SimTime};

use group::GroupFlow;
use service::ServiceFlow;
use workload::Workload;

pub(super) const TICK: SimSpan = SimSpan::from_millis(10);
const TICKS_PER_SECOND: usize = 100;
/// The possible ticks between two visits. Each divides a second, so rates per second are even.
const STRIDES: [usize; 6] = [2, 5, 10, 20, 50, TICKS_PER_SECOND];
/// Busy partitions get more visits, until their bulks are this small or all flows together make
/// this many visits per second.
const BULK_BYTES: f64 = 65_536.0;
const VISITS_PER_SECOND: f64 = 2_000.0;

#[derive(Clone, Debug, Default)]
pub(super) struct Background {
    services: Vec<ServiceFlow>,
    groups: Vec<GroupFlow>,
    /// Extra visits between the regular ones: time, index in `services` and partition number.
    wakeups: BinaryHeap<Reverse<(SimTime, usize, usize)>>,
}

/// The schedule on which a flow visits a topic's partitions.
#[derive(Clone, Copy, Debug)]
struct Cadence {
    stride: usize,
    phase: usize,
}

impl Cadence {
    /// Flows with different `number`s start at different ticks.
    const fn new(stride: usize, number: usize) -> Self {
        Self {
            stride,
            phase: number * 37,
        }
    }

    /// The numbers of the partitions to visit at a tick.
    fn due(self, tick: usize, partitions: usize) -> impl Iterator<Item = usize> {
        ((tick + self.phase) % self.stride..partitions).step_by(self.stride)
    }

    fn period(self) -> SimSpan {
        TICK.times(self.stride as u64)
    }
}

impl Background {
    pub(super) fn new(config: &Config, queue: &mut EventQueue<Event>) -> Self {
        let focus = &config.focus;
        if !focus.is_partial() {
            return Self::default();
        }
        queue.push(SimTime::ZERO, Rank::CONTROLLER, Event::BackgroundTick);
        let workloads: Vec<_> = focus
            .background_services()
            .flat_map(|it| Workload::of(it, config))
            .collect();
        let total: f64 = workloads.iter().map(|it| it.peak_bytes_per_second).sum();
        let bulk_bytes = BULK_BYTES.max(total / VISITS_PER_SECOND);
        let mut strides = vec![TICKS_PER_SECOND; config.topics.len()];
        let mut services = Vec::new();
        for workload in workloads {
            let partitions = f64::from(config.partitions_of(workload.topic).max(1));
            let per_tick = workload.peak_bytes_per_second / partitions * TICK.as_seconds();
            let fits = |stride: &usize| per_tick * *stride as f64 <= bulk_bytes;
            let stride = STRIDES.into_iter().rfind(fits).unwrap_or(STRIDES[0]);
            strides[workload.topic.index()] = stride.min(strides[workload.topic.index()]);
            let cadence = Cadence::new(stride, services.len());
            services.push(ServiceFlow::new(workload, cadence, config));
        }
        let groups = config.group_indices().filter(|it| !focus.has_group(*it));
        Self {
            services,
            groups: groups
                .filter_map(|it| GroupFlow::new(it, config, &strides))
                .collect(),
            wakeups: BinaryHeap::new(),
        }
    }

    /// A broker's disk has become faster.
    pub(super) fn speed_up(&mut self, broker: BrokerIndex, speedup: &Speedup) {
        for (position, flow) in self.services.iter_mut().enumerate() {
            for (number, bulk) in flow.bulks_at(broker) {
                bulk.speed_up(speedup);
                self.wakeups.push(Reverse((bulk.done, position, number)));
            }
        }
    }

    /// Bytes that a clone copies.
    pub(super) fn bytes_copied(&self) -> usize {
        let services = self.services.iter().map(ServiceFlow::bytes_copied);
        services
            .chain(self.groups.iter().map(GroupFlow::bytes_copied))
            .sum()
    }

    fn group(&self, index: GroupIndex) -> Option<&GroupFlow> {
        let position = self.groups.binary_search_by_key(&index, |it| it.index);
        Some(&self.groups[position.ok()?])
    }
}

impl Cluster {
    pub(super) fn on_background_tick(&mut self, ctx: &mut Context<'_>) {
        ctx.queue
            .push(ctx.now + TICK, Rank::CONTROLLER, Event::BackgroundTick);
        let tick = (ctx.now.as_nanos() / TICK.as_nanos()) as usize % TICKS_PER_SECOND;
        let mut background = std::mem::take(&mut self.background);
        let Background {
            services,
            groups,
            wakeups,
        } = &mut background;
        let mut visits = Vec::new();
        while let Some(&Reverse((at, position, number))) = wakeups.peek()
            && at <= ctx.now
        {
            wakeups.pop();
            visits.push((position, number));
        }
        for (position, flow) in services.iter_mut().enumerate() {
            if tick == 0 {
                flow.follow_metadata(self, ctx);
                flow.follow_leaders(self);
            }
            visits.extend(flow.advance(ctx.now, tick).map(|number| (position, number)));
        }
        for (position, number) in visits {
            let next = services[position].visit(self, ctx, number);
            wakeups.extend(next.map(|at| Reverse((at, position, number))));
        }
        for flow in groups {
            flow.advance(self, ctx, tick);
        }
        self.background = background;
        // One replica fetch takes all bulks of this tick.
        for leader in ones(std::mem::take(&mut self.has_new_bulks)) {
            self.serve_fetchers_of(ctx, BrokerIndex(leader as u16));
        }
    }

    /// The records that a group has consumed as a flow.
    pub(crate) fn consumed_in_background(&self, group: GroupIndex) -> u64 {
        self.background.group(group).map_or(0, |it| it.consumed)
    }

    pub(crate) fn unread_in_background(&self, group: GroupIndex) -> Option<u64> {
        self.background.group(group)?.unread(self)
    }

    /// Records appended per instance of the service whose first producer is `first`.
    pub(crate) fn appended_in_background(&self, first: ProducerIndex) -> f64 {
        let flows = &self.background.services;
        let own = flows[flows.partition_point(|it| it.producer() < first)..].iter();
        own.take_while(|it| it.producer() == first)
            .map(ServiceFlow::appended_each)
            .sum()
    }

    /// Calls `add` with the bytes that each flow holds back for a partition, if there are any.
    pub(crate) fn for_each_background_backlog(&self, mut add: impl FnMut(PartitionIndex, u64)) {
        for flow in &self.background.services {
            flow.for_each_backlog(&mut add);
        }
    }

    pub(crate) fn background_bytes(&self) -> usize {
        self.background.bytes_copied()
    }
}

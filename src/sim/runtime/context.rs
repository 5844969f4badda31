//! [`Context`]: the current time, event queue, network and output that the engine passes to a
//! simulated broker or client (an actor) with each event.
//!
//! Actors never call each other: they send messages over links, schedule events and emit facts.

use std::sync::Arc;

use crate::sim::config::Config;
use crate::sim::config::host::ClientIndex;
use crate::sim::fact::log_event::{BrokerEvent, LogEntry, LogEvent, Process};
use crate::sim::fact::symptom::{Detail, Symptom};
use crate::sim::fact::{Fact, Flow};
use crate::sim::ids::{BrokerIndex, ConsumerIndex, PartitionIndex, ProducerIndex};
use crate::sim::protocol::consumer::Calls;
use crate::sim::protocol::request::Requests;
use crate::sim::runtime::access::Access;
use crate::sim::runtime::event::Event;
use crate::sim::runtime::network::Network;
use crate::sim::runtime::output::Outbox;
use crate::sim::runtime::queue::{EventQueue, Rank};
use crate::sim::time::SimTime;
use crate::sim::trace::{Trace, TraceStep};
use crate::sim::tracking::coverage::Coverage;
use crate::sim::tracking::key_places::KeyPlaces;
use crate::sim::tracking::read_order::ReadOrder;
use crate::sim::tracking::records::RecordBook;
use crate::sim::workload::{KeyTables, KeyTallies};

/// The current time and the shared state that an actor may use.
pub(crate) struct Context<'a> {
    /// The actor's current time: the event's, or later when it runs ahead.
    pub now: SimTime,
    /// Whether the run is large enough to gain from prefetching.
    pub(crate) prefetches: bool,
    /// The run's configuration.
    pub config: &'a Config,
    /// All links.
    pub(crate) network: &'a mut Network,
    /// Addresses, credentials and ACLs.
    pub(crate) access: &'a mut Access,
    /// Requests in flight.
    pub requests: &'a mut Requests,
    /// Requests of consumers in flight.
    pub calls: &'a mut Calls,
    /// The scheduled events.
    pub queue: &'a mut EventQueue<Event>,
    /// The output that has not been drained yet.
    pub(crate) outbox: &'a mut Outbox,
    /// How often each key was sent.
    pub(crate) key_tallies: &'a mut KeyTallies,
    /// The keys of loads with their partitions.
    pub(crate) key_tables: &'a mut KeyTables,
    /// Individually tracked records.
    pub records: &'a mut RecordBook,
    /// The positions of each tracked key's records.
    pub(crate) key_places: &'a mut KeyPlaces,
    /// The order in which groups read each key's records.
    pub(crate) read_order: &'a mut ReadOrder,
    /// Which offsets groups have consumed.
    pub(crate) coverage: &'a mut Coverage,
}

impl Context<'_> {
    /// Emits a fact at the current time.
    pub fn fact(&mut self, rank: Rank, fact: Fact) {
        self.outbox.fact(self.now, rank, fact);
    }

    /// Reports a failure between a client and a broker.
    pub(crate) fn symptom(&mut self, (client, broker): (ClientIndex, BrokerIndex), detail: Detail) {
        let rank = match client {
            ClientIndex::Producer(producer) => Rank::producer(self.config, producer),
            ClientIndex::Consumer(consumer) => Rank::consumer(self.config, consumer),
        };
        let symptom = Symptom::new(Some(client), broker, detail);
        self.outbox.symptom(self.now, rank, symptom);
    }

    /// Reports a failure at a broker.
    pub(crate) fn broker_symptom(&mut self, broker: BrokerIndex, detail: Detail) {
        let symptom = Symptom::new(None, broker, detail);
        self.outbox.symptom(self.now, Rank::broker(broker), symptom);
    }

    /// Writes an event to a process's simulated log.
    pub(crate) fn log(&mut self, process: Process, client: Option<Arc<str>>, event: LogEvent) {
        self.outbox.log(LogEntry {
            at: self.now,
            process,
            client,
            event,
        });
    }

    pub(crate) fn log_broker(&mut self, broker: BrokerIndex, event: BrokerEvent) {
        self.log(Process::Broker(broker), None, LogEvent::Broker(event));
    }

    /// Emits a step for record traces.
    pub fn trace(&mut self, trace: Trace) {
        self.outbox.trace(trace);
    }

    /// Emits a trace step at the current time, for `records` records from `first_ordinal` on.
    pub(crate) fn trace_now(
        &mut self,
        producer: ProducerIndex,
        partition: PartitionIndex,
        first_ordinal: u64,
        records: u32,
        step: TraceStep,
    ) {
        self.trace(Trace {
            at: self.now,
            producer,
            partition,
            first_ordinal,
            records,
            step,
        });
    }

    /// Emits a flow.
    #[inline]
    pub(crate) fn flow(&mut self, rank: Rank, flow: Flow) {
        self.outbox.flow(rank, flow);
    }
}

/// Ranks of entities: the controller, then brokers, producers and consumers. Added producers and
/// added consumers follow in alternation, so that neither kind's ranks depend on the other.
impl Rank {
    /// The controller, and events that belong to no entity.
    pub(crate) const CONTROLLER: Self = Self(0);

    /// A broker.
    #[inline]
    pub const fn broker(broker: BrokerIndex) -> Self {
        Self(1 + broker.0 as u32)
    }

    /// A producer.
    pub fn producer(config: &Config, producer: ProducerIndex) -> Self {
        Self(
            match producer.index().checked_sub(config.first_producers().len()) {
                None => 1 + config.brokers.len() + producer.index(),
                Some(added) => Self::first_added(config) + 2 * added,
            } as u32,
        )
    }

    /// A consumer.
    pub fn consumer(config: &Config, consumer: ConsumerIndex) -> Self {
        Self(
            match consumer.index().checked_sub(config.first_consumers().len()) {
                None => {
                    1 + config.brokers.len() + config.first_producers().len() + consumer.index()
                }
                Some(added) => Self::first_added(config) + 2 * added + 1,
            } as u32,
        )
    }

    /// The first rank of the clients that commands add.
    pub(crate) fn first_added(config: &Config) -> usize {
        1 + config.brokers.len() + config.first_producers().len() + config.first_consumers().len()
    }

    /// The number of ranks in a run.
    pub fn count(config: &Config) -> usize {
        let consumers = config.consumers.len() - config.first_consumers().len();
        Self::first_added(config) + 2 * config.added.producers.max(consumers)
    }
}

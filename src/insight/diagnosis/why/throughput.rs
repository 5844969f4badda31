//! Root-cause analysis of a producer that falls behind without a fault: its load, its connections,
//! and the way in which the application uses the client.

use super::actions::attribute_to;
use super::history::Applied;
use super::{Cause, Context, Effect, Link, Mechanism, RequestLimit};
use crate::insight::diagnosis::warning::{Subject, WarningKind};
use crate::insight::measurement::condition::SATURATED;
use crate::insight::measurement::obstacle::{Obstacle, connection};
use crate::insight::observation::events::message::count;
use crate::insight::observation::metrics::series::Series;
use crate::insight::observation::metrics::{Metric, OwnMetric};
use crate::insight::observation::names;
use crate::kafka::metric_name::ProducerMetric;
use crate::kafka::settings::{Acks, CompressionType, PartitionerClass};
use crate::sim::Simulation;
use crate::sim::command::{Command, Reassign};
use crate::sim::config::{AwaitAcks, ClientConfig, Peer, RATE_MAX};
use crate::sim::ids::{BrokerIndex, ProducerIndex};
use crate::sim::time::{SimSpan, SimTime};
use crate::sim::view::{GroupPartitionView, PartitionView, ProducerView, ThreadState};
use crate::text::number;

/// Consumers read a backlog if more than 1/N of all records is unread.
const BACKLOG_PARTS: u64 = 4;
/// The buffer fill from which open batches are worth a mention.
const CROWDED: f64 = 0.5;

impl<'a> Context<'a> {
    /// The fault that left a producer's backlog, unless its load has changed since.
    pub(super) fn draining(self, producer: ProducerIndex) -> Option<&'a Applied> {
        self.backlog_origin(producer)
            .filter(|it| self.has_same_load(producer, it.at))
    }

    pub(super) fn has_same_load(self, producer: ProducerIndex, since: SimTime) -> bool {
        self.load_changes(producer).all(|it| it.applied.at <= since)
    }

    pub(super) fn load(self, producer: ProducerIndex) -> (Link, Cause) {
        let name = names::producer(self.config(), producer);
        if let Some(fault) = self.draining(producer) {
            let text = format!("`{name}` is still draining the backlog from an earlier fault");
            return (Link::now(text), Cause::Command(fault.clone()));
        }
        let name = match self.instances(producer) {
            1 => format!("`{name}`"),
            count => format!("`{name}`, one of {count} instances,"),
        };
        let series = self
            .insight
            .series(Metric::own(producer, OwnMetric::AckRate));
        let acked = series.and_then(Series::last);
        let target = match self.simulation.producer(producer).rate_asked {
            rate if RATE_MAX as f64 <= rate => format!("{name} has no rate limit"),
            rate if 2.0 * rate <= acked.unwrap_or(0.0) => {
                format!("{name} has a backlog from its earlier load")
            }
            rate => format!("{name} has a target rate of {rate:.0} records/s"),
        };
        let text = match acked {
            Some(acked) => {
                format!("{target}; {acked:.0} records were acknowledged in the last second")
            }
            None => target.clone(),
        };
        let change = self.load_changes(producer).find(|it| it.is_fault);
        (Link::now(text).briefly(target), attribute_to(change))
    }

    fn instances(self, producer: ProducerIndex) -> usize {
        self.simulation
            .focus()
            .service_of(producer)
            .map_or(1, |it| it.producers.len())
    }

    /// The bytes per second that a producer's loads call for now, before compression.
    fn offered_bytes(self, view: &ProducerView) -> f64 {
        let is_done = view.threads.iter().all(|it| it.state == ThreadState::Done);
        if is_done && view.oldest_age().is_none() {
            return 0.0;
        }
        view.rate_asked
            * self
                .insight
                .demand(self.simulation, view.index, None)
                .mean_bytes()
    }

    /// The same for all instances of its service, with a backlog that drains in a second.
    pub(super) fn service_bytes(self, view: &ProducerView) -> f64 {
        (self.offered_bytes(view) + view.buffer.ready_bytes as f64)
            * self.instances(view.index) as f64
    }

    /// What limits the connection to a healthy leader.
    pub(super) fn connection_limit(
        self,
        producer: ProducerIndex,
        broker: BrokerIndex,
        obstacle: Obstacle,
    ) -> Effect {
        if self.draining(producer).is_some() {
            return Effect::Load(producer);
        }
        if self.is_link_saturated(producer, broker, obstacle) {
            return Effect::LinkSaturated(producer, broker);
        }
        if obstacle != Obstacle::InFlightLimit {
            return Effect::Load(producer);
        }

        let view = self.simulation.producer(producer);
        let client = self.simulation.client_settings(producer);
        let in_flight = connection(&view, broker).map_or(0, |it| it.in_flight);
        if client.max_in_flight() <= in_flight || (in_flight > 0 && has_one_batch_in_flight(client))
        {
            Effect::RoundTrips(producer, broker)
        } else {
            Effect::Load(producer)
        }
    }

    /// Whether the link's bandwidth limits a connection. A slow link shows this by its backlog. On
    /// a fast one, the in-flight limit keeps the backlog short, and the acknowledged bytes show it.
    fn is_link_saturated(
        self,
        producer: ProducerIndex,
        broker: BrokerIndex,
        obstacle: Obstacle,
    ) -> bool {
        let simulation = self.simulation;
        let connections = simulation.producer(producer).connections;
        let busy = connections.iter().filter(|it| it.in_flight > 0).count();
        let acked = self
            .insight
            .series(Metric::own(producer, OwnMetric::AckRate));
        let mean_bytes = self.insight.demand(simulation, producer, None).mean_bytes();
        let carried = acked.and_then(Series::last).unwrap_or(0.0) * mean_bytes / busy.max(1) as f64;

        let bandwidth = simulation.link_bandwidth(Peer::Producer(producer), Peer::Broker(broker));
        let is_full = bandwidth.is_some_and(|it| SATURATED * it as f64 <= carried);
        simulation.has_link_backlog(producer, broker)
            || (is_full && obstacle == Obstacle::InFlightLimit)
    }

    pub(super) fn link_saturated(
        self,
        producer: ProducerIndex,
        broker: BrokerIndex,
    ) -> (Link, Cause) {
        let bandwidth = self
            .simulation
            .link_bandwidth(Peer::Producer(producer), Peer::Broker(broker));
        let text = format!(
            "the link to broker {} is saturated at {}/s",
            names::broker(self.config(), broker),
            number::bytes(bandwidth.unwrap_or(0))
        );
        (Link::now(text), Cause::Effect(Effect::Load(producer)))
    }

    pub(super) fn round_trips(self, producer: ProducerIndex, broker: BrokerIndex) -> (Link, Cause) {
        let client = self.simulation.client_settings(producer);
        let quality = self
            .simulation
            .link_quality(Peer::Producer(producer), Peer::Broker(broker));
        let size = RequestLimit::of(producer, self.simulation, self.insight);
        let limit = if has_one_batch_in_flight(client) {
            format!("with idempotence, a partition gets about one batch of {size}")
        } else {
            let requests = count(client.max_in_flight().into(), "request");
            format!("a connection carries only {requests} with {size}")
        };

        let own = quality.map_or(SimSpan::ZERO, |(round_trip, _)| round_trip);
        let text = match self.replication_time(producer, broker) {
            Some(replication) if own < replication => format!(
                "{limit} in each round trip, which acks=all extends to {} or more",
                number::span(own + replication)
            ),
            _ => format!(
                "{limit} in each round trip of {} or more",
                number::span(own)
            ),
        };
        (Link::now(text), Cause::Effect(Effect::Load(producer)))
    }

    /// The least time for which a leader holds a producer's request: the round trip to the furthest
    /// in-sync follower. `None` without `acks=all`.
    fn replication_time(self, producer: ProducerIndex, leader: BrokerIndex) -> Option<SimSpan> {
        let simulation = self.simulation;
        if simulation.client_settings(producer).acks() != Some(Acks::All) {
            return None;
        }

        let topics: Vec<_> = self.config().producers[producer.index()].topics().collect();
        let led = simulation
            .partitions()
            .filter(|it| topics.contains(&it.name().topic))
            .map(|it| simulation.partition_state(it))
            .filter(|it| it.leader == Some(leader));
        let furthest = led.map(|partition| {
            let followers = partition.isr.iter().filter(|&&it| it != leader);
            let links = followers
                .filter_map(|&it| simulation.link_quality(Peer::Broker(leader), Peer::Broker(it)));
            links.map(|(round_trip, _)| round_trip).max()
        });
        furthest.min()?
    }

    /// The limit that keeps a backlog from going out in fewer requests, unless it is `batch.size`.
    pub(super) fn capped_requests(self, producer: ProducerIndex) -> Option<Link> {
        let limit = RequestLimit::of(producer, self.simulation, self.insight);
        let is_backlogged = CROWDED <= self.simulation.producer(producer).fill().0;
        (limit.raised.is_some() && is_backlogged)
            .then(|| Link::now(format!("{limit} caps each request")))
    }

    /// A clause on a link's bandwidth, if a producer's even share for each leader exceeds it.
    pub(super) fn excess_load(self, client: Peer, broker: Peer) -> Option<String> {
        let Peer::Producer(producer) = client else {
            return None;
        };
        let bandwidth = self.simulation.link_bandwidth(client, broker)?;
        let topics = self.config().producers[producer.index()].topics();
        let partitions: u32 = topics.map(|it| self.simulation.partitions_of(it)).sum();
        let leaders = partitions.clamp(1, self.config().brokers.len() as u32);
        let load =
            self.offered_bytes(&self.simulation.producer(producer)) as u64 / u64::from(leaders);
        let codec = self
            .simulation
            .client_settings(producer)
            .codec()
            .compression
            .codec;
        let is_known = codec == CompressionType::None && !self.simulation.is_unpaced(producer);
        (is_known && bandwidth < load).then(|| {
            let [load, bandwidth] = [load, bandwidth].map(number::bytes);
            format!(": its load of about {load}/s exceeds the link's {bandwidth}/s")
        })
    }

    /// A clause on the memory that lingering batches reserve; empty if that is little.
    pub(super) fn open_batches(self, producer: ProducerIndex) -> String {
        match self.simulation.client_settings(producer).java() {
            Some(java) if CROWDED <= self.simulation.producer(producer).fill().0 => format!(
                ", and each reserves batch.size={} however empty it is",
                java.batch_size
            ),
            _ => String::new(),
        }
    }

    /// The setting for which the coordinator refuses to initialize a producer's transactions.
    pub(super) fn refused_timeout(self, producer: ProducerIndex) -> Cause {
        let cap = self.config().brokers[0]
            .settings
            .transactions
            .max_timeout_ms;
        let timeout = self
            .simulation
            .client_settings(producer)
            .transaction_timeout_ms()
            .filter(|&it| cap < it);
        timeout.map_or(Cause::Unknown, |it| {
            let text = format!(
                "transaction.timeout.ms={it} exceeds the brokers' transaction.max.timeout.ms={cap}"
            );
            Cause::setting(Mechanism::TimeoutAboveCap, text)
        })
    }

    pub(super) fn split_batches(self, producer: ProducerIndex) -> Option<Cause> {
        let splits = self
            .simulation
            .producer_metric(producer, ProducerMetric::BatchSplitRate)?;
        let text = format!(
            "`{}` splits and resends batches that exceed the topic's max.message.bytes \
             (batch.size={})",
            names::producer(self.config(), producer),
            self.simulation.client_settings(producer).batch_size()
        );
        (splits > 0.0).then(|| Cause::setting(Mechanism::BatchTooLarge, text))
    }

    /// How a partitioner adds to the delay at a slow broker, if it does not adapt to that.
    pub(super) fn rigid_partitioner(self, producer: ProducerIndex) -> Option<Link> {
        let java = self.simulation.client_settings(producer).java()?;
        let loads = &self.config().producers[producer.index()].loads;
        let is_keyless = loads
            .iter()
            .all(|it| it.keys.keys.is_empty() && it.keys.explicit_partition.is_none());
        let is_sticky = matches!(
            java.partitioner.class,
            PartitionerClass::StickyByBatch | PartitionerClass::UniformSticky
        );
        (is_keyless && is_sticky && self.config().brokers.len() > 1).then(|| {
            Link::now(format!(
                "the sticky partitioner of client {} sends more records to a slow broker, because \
                 its batches stay open for longer",
                java.version
            ))
        })
    }

    /// The reassignment, if it is moving a partition that `is_moving` selects.
    pub(super) fn copying(self, is_moving: impl Fn(&PartitionView) -> bool) -> Option<Cause> {
        self.insight.partitions().iter().any(is_moving).then(|| {
            let command =
                self.caused_by(|it| matches!(it, Command::Reassign(Reassign::Execute { .. })));
            let text = "new replicas are copying their partitions".to_owned();
            Cause::Via(Mechanism::Reason, Link::now(text), Box::new(command))
        })
    }

    /// Why a broker's network interface is saturated.
    pub(super) fn network_load(self, broker: BrokerIndex) -> Cause {
        let partitions = self.insight.partitions();
        let active = || partitions.iter().filter(|it| it.records_in > 0);
        let led = active().filter(|it| it.leader == Some(broker)).count();
        if let Some(cause) = self.copying(|it| !it.adding.is_empty()) {
            return cause;
        }
        if 2 * active()
            .count()
            .div_ceil(self.config().brokers.len())
            .max(1)
            <= led
        {
            return Cause::Root(Link::now(format!(
                "broker {} leads {led} of the {} partitions with traffic",
                names::broker(self.config(), broker),
                active().count()
            )));
        }
        // Each record leaves the broker once for each follower, and once for each group.
        let groups = self.insight.groups().iter().filter(|it| it.members > 0);
        let followers = active()
            .map(|it| it.replicas.len().saturating_sub(1))
            .max()
            .unwrap_or(0);
        let unread: u64 = groups
            .clone()
            .flat_map(|it| &it.partitions)
            .filter_map(GroupPartitionView::unread)
            .sum();
        let written: u64 = active().map(|it| it.records_in).sum();
        if followers.max(1) < groups.clone().count() || written < BACKLOG_PARTS * unread {
            return Cause::Root(Link::now(format!(
                "the brokers also serve {}, with {} still to read",
                count(groups.count() as u64, "consumer group"),
                count(unread, "record")
            )));
        }
        self.heaviest_load()
    }

    /// A way of using the client that limits a producer on a healthy cluster.
    pub(super) fn application_limit(self, producer: ProducerIndex) -> Option<Cause> {
        let view = self.simulation.producer(producer);
        if let Some(cause) = self.split_batches(producer) {
            return Some(cause);
        }
        if let refusal @ Cause::Via(..) = self.refused_timeout(producer) {
            return Some(refusal);
        }
        if self.delay(&view).is_some() {
            return None;
        }
        let churn = Effect::Condition(WarningKind::ClientChurn, Subject::Producer(producer));
        if self
            .conditions(Subject::Producer(producer))
            .contains(&churn)
        {
            return Some(Cause::Effect(churn));
        }
        let text = own_waiting(producer, self.simulation)?;
        Some(Cause::setting(Mechanism::Synchronous, text))
    }
}

/// An idempotent librdkafka sends no batch to a partition that has five messages in flight.
fn has_one_batch_in_flight(client: &ClientConfig) -> bool {
    client.rdkafka().is_some() && client.is_idempotent()
}

/// How an application limits its own rate, if it waits for acknowledgements or commits.
pub(crate) fn own_waiting(producer: ProducerIndex, simulation: &Simulation) -> Option<String> {
    // A producer that has never had a result is not limited by waiting for them.
    if simulation.producer_totals(producer).records_acked == 0 {
        return None;
    }

    let loads = &simulation.config().producers[producer.index()].loads;
    let awaited = if loads.iter().any(|it| it.await_acks != AwaitAcks::None) {
        let linger = names::linger_setting(simulation.client_settings(producer));
        format!("acknowledgements before it sends more, so round trips and {linger} limit")
    } else if loads.iter().any(|it| it.transaction.is_some()) {
        "each commit before it sends more, which limits".to_owned()
    } else {
        return None;
    };
    let service = names::service_of(simulation, producer);
    Some(format!("`{service}` waits for {awaited} its rate"))
}

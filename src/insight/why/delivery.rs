//! What stands between a producer's records and their acknowledgement.

use super::producer::{DISK_BEHIND, REQUEST_SLOW, connection, is_throttled, longest_wait};
use super::{Case, Cause, Effect, Link};
use crate::insight::events::message::count;
use crate::insight::names;
use crate::insight::pipeline::{BACKED_UP, Obstacle, outage};
use crate::kafka::settings::Acks;
use crate::sim::command::Command;
use crate::sim::config::Peer;
use crate::sim::fact::{BlockedOn, Fact, LinkState, Node};
use crate::sim::ids::{BrokerIndex, PartitionIndex, ProducerIndex};
use crate::sim::time::SimSpan;
use crate::sim::view::queues::PartitionQueue;
use crate::sim::view::{ConnectionState, PartitionView, ProducerView};

impl Case<'_> {
    /// The queues of a producer that hold records.
    fn backlog(self, producer: ProducerIndex) -> Vec<PartitionQueue> {
        let mut queues = self.simulation.partition_queues(producer);
        queues.retain(|queue| queue.len() > 0);
        queues
    }

    /// Where a producer's unacknowledged records wait: for a partition without a leader, or for
    /// the broker that holds up most of them.
    pub(super) fn suspect(self, view: &ProducerView) -> Cause {
        let producer = view.index;
        if let Some(cause) = self.producer_finding(producer) {
            return cause;
        }
        if let Some(queue) = view.queue {
            if queue.reported > queue.messages / 2 {
                let text = "the queue holds mostly delivery reports: the application is not \
                            calling poll()";
                return Cause::Root(Link::now(text.to_owned()));
            }
            if queue.unassigned > queue.messages / 2 {
                return Cause::Effect(Effect::NoMetadata(producer));
            }
        }
        let queues = self.backlog(producer);
        let offline = queues.iter().filter(|queue| queue.leader.is_none());
        if let Some(queue) = offline.max_by(|a, b| a.share.total_cmp(&b.share)) {
            return Cause::Effect(Effect::Leaderless(queue.partition));
        }
        let linger = self.simulation.client_settings(producer).linger();
        let overdue = self.simulation.now() - linger - BACKED_UP;
        let routes = self.config().broker_indices().filter_map(|broker| {
            let led = || queues.iter().filter(move |it| it.leader == Some(broker));
            let is_late = led().map(|it| it.oldest).min()? < overdue;
            let partitions: Vec<_> = led().map(|it| it.partition).collect();
            let obstacle = self.obstacle(producer, broker, &partitions);
            let is_blocked = !matches!(obstacle, Cause::Effect(Effect::Load(_)));
            let share: f64 = led().map(|it| it.share).sum();
            Some(((is_late, is_blocked), share, broker))
        });
        match routes.max_by(|a, b| a.0.cmp(&b.0).then(a.1.total_cmp(&b.1))) {
            Some(((false, _), ..)) if self.is_lingering(view, &queues) => self.lingering(view),
            Some((_, _, broker)) => Cause::Effect(Effect::Unanswered(producer, broker)),
            None => self.indirect_obstacle(producer),
        }
    }

    /// Whether all that a producer holds is waiting for `linger.ms`.
    fn is_lingering(self, view: &ProducerView, queues: &[PartitionQueue]) -> bool {
        let linger = self.simulation.client_settings(view.index).linger();
        let is_waiting = |it: &PartitionQueue| {
            it.in_flight + it.retrying == 0 && self.simulation.now().since(it.oldest) <= linger
        };
        queues.iter().all(is_waiting)
    }

    fn lingering(self, view: &ProducerView) -> Cause {
        let linger = names::linger_setting(self.simulation.client_settings(view.index));
        let mut text = format!("its batches wait for {linger}");
        if let Some((BlockedOn::Acks | BlockedOn::Reports, _)) = longest_wait(view) {
            text += ", and cannot fill while the application waits for each acknowledgement: \
                     lower linger.ms, or send without waiting";
        }
        Cause::Root(Link::now(text))
    }

    /// Why a producer's records for one partition are not acknowledged.
    pub(super) fn undelivered(self, producer: ProducerIndex, partition: PartitionIndex) -> Cause {
        let cause = match self.simulation.partition_state(partition).leader {
            None => Cause::Effect(Effect::Leaderless(partition)),
            Some(leader) => self.obstacle(producer, leader, &[partition]),
        };
        self.producer_finding(producer).unwrap_or(cause)
    }

    pub(super) fn unanswered(self, producer: ProducerIndex, broker: BrokerIndex) -> (Link, Cause) {
        let view = self.simulation.producer(producer);
        let name = names::broker(self.config(), broker);
        let connection = connection(&view, broker);
        let text = match connection.map(|it| (it.state, it.in_flight)) {
            Some((ConnectionState::Ready, 0)) => {
                format!("records for broker {name} are waiting to be sent")
            }
            Some((ConnectionState::Ready, in_flight)) => {
                let requests = count(in_flight.into(), "request");
                format!("broker {name} has not responded to {requests}")
            }
            Some((ConnectionState::Connecting | ConnectionState::CheckingApiVersions, _)) => {
                format!("the client is still connecting to broker {name}")
            }
            Some((ConnectionState::Disconnected, _)) | None => {
                format!("the client is disconnected from broker {name}")
            }
        };
        let is_it = |fact: &Fact| {
            matches!(fact, Fact::Disconnected { producer: other, node: Node::Broker(node), .. }
                if (*other, *node) == (producer, broker))
        };
        let is_ready = connection.is_some_and(|it| it.state == ConnectionState::Ready);
        let at = (!is_ready).then(|| self.last(is_it)).flatten();
        let led = self
            .backlog(producer)
            .into_iter()
            .filter(|it| it.leader == Some(broker));
        let partitions: Vec<_> = led.map(|it| it.partition).collect();
        (
            Link { at, text },
            self.obstacle(producer, broker, &partitions),
        )
    }

    /// What cuts a producer off from a broker.
    pub(super) fn unreachable(self, producer: ProducerIndex, broker: BrokerIndex) -> Option<Cause> {
        let effect = match outage(producer, broker, self.simulation)? {
            Obstacle::Link(_) => Effect::LinkBroken(Peer::Producer(producer), Peer::Broker(broker)),
            _ => Effect::Away(broker),
        };
        Some(Cause::Effect(effect))
    }

    /// What cuts a producer off from the first broker that it cannot reach.
    pub(super) fn any_unreachable(self, producer: ProducerIndex) -> Option<Cause> {
        let mut brokers = self.config().broker_indices();
        brokers.find_map(|broker| self.unreachable(producer, broker))
    }

    /// What stops every write to these partitions of a broker.
    pub(super) fn outage(
        self,
        producer: ProducerIndex,
        broker: BrokerIndex,
        partitions: &[PartitionIndex],
    ) -> Option<Cause> {
        let too_few = || {
            let mut views = self.replicated(producer, partitions);
            let view = views.find(|view| view.isr.len() < view.min_isr)?;
            Some(Cause::Effect(Effect::TooFewInSync(view.index)))
        };
        let swallowed = || {
            let is_it = |command: &Command| match *command {
                Command::SwallowResponses { broker: other, .. } => other == broker,
                _ => false,
            };
            (self.simulation.swallows(broker, producer)).then(|| self.caused_by(is_it))
        };
        (self.unreachable(producer, broker))
            .or_else(too_few)
            .or_else(swallowed)
            .or_else(|| self.held_request(producer, Some(broker)))
    }

    /// The partitions, if the producer waits for their replicas.
    fn replicated(
        self,
        producer: ProducerIndex,
        partitions: &[PartitionIndex],
    ) -> impl Iterator<Item = PartitionView> {
        let waits = self.simulation.client_settings(producer).acks() == Some(Acks::All);
        let partitions = partitions.iter().filter(move |_| waits);
        partitions.map(move |&it| self.simulation.partition_state(it))
    }

    /// What delays a broker's response to writes to these partitions.
    pub(super) fn obstacle(
        self,
        producer: ProducerIndex,
        broker: BrokerIndex,
        partitions: &[PartitionIndex],
    ) -> Cause {
        if let Some(cause) = self.outage(producer, broker, partitions) {
            return cause;
        }
        let simulation = self.simulation;
        if is_throttled(simulation, &simulation.producer(producer), broker) {
            let text = "brokers throttle the client: it exceeds its producer_byte_rate quota";
            return Cause::Root(Link::now(text.to_owned()));
        }
        let mut views = self.replicated(producer, partitions);
        if let Some((partition, it)) = views.find_map(|it| Some((it.index, self.laggard(&it)?))) {
            return Cause::Effect(Effect::FollowerBehind(partition, it));
        }
        let view = simulation.broker(broker);
        // Slow requests also queue up in front of the disk, unless that is slowed itself.
        let is_disk_slowed = || self.disk_rate_change(broker).is_some_and(|it| it.is_fault);
        if view.request_time >= REQUEST_SLOW
            && !(view.disk_backlog >= DISK_BEHIND && is_disk_slowed())
            && let Cause::Command(link) = self.deed_against_requests(broker)
        {
            return Cause::Command(link);
        }
        if view.disk_backlog >= DISK_BEHIND {
            return Cause::Effect(Effect::DiskBehind(broker));
        }
        if let Some(cause) = self.broker_finding(broker) {
            return cause;
        }
        let (here, there) = (Peer::Producer(producer), Peer::Broker(broker));
        if simulation.link_state(here, there) == LinkState::Degraded {
            return Cause::Effect(Effect::LinkBroken(here, there));
        }
        // One connection queues one request at a time, so a slowed disk may show little backlog.
        if view.disk_backlog > SimSpan::ZERO
            && let Cause::Command(link) = self.blame(self.disk_rate_change(broker))
        {
            return Cause::Command(link);
        }
        self.indirect_obstacle(producer)
    }

    /// What holds a producer up although its leaders are healthy: a request to a former leader or
    /// for a producer id, or its transaction coordinator.
    fn indirect_obstacle(self, producer: ProducerIndex) -> Cause {
        let view = self.simulation.producer(producer);
        let mut busy = view.connections.iter().filter(|it| it.in_flight > 0);
        let stuck = busy.find_map(|it| {
            let (Node::Broker(broker) | Node::Bootstrap(broker)) = it.node;
            self.unreachable(producer, broker)
        });
        stuck
            .or_else(|| self.held_request(producer, None))
            .or_else(|| self.coordinator_obstacle(producer))
            .unwrap_or(Cause::Effect(Effect::Load(producer)))
    }
}

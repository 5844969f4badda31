//! Root-cause analysis of undelivered records: maps a producer's obstacle, such as a dead leader or
//! a quota, to the next effect or command in the causal chain.

use super::{Cause, Context, Effect, Link, Mechanism};
use crate::insight::diagnosis::warning::WarningKind;
use crate::insight::measurement::obstacle::{self, Awaited, Bottleneck, Obstacle, connection};
use crate::insight::observation::events::message::count;
use crate::insight::observation::names;
use crate::sim::command::Command;
use crate::sim::config::Peer;
use crate::sim::fact::{BlockedOn, Fact, Node};
use crate::sim::ids::{BrokerIndex, PartitionIndex, ProducerIndex};
use crate::sim::view::{ConnectionState, ProducerView};

impl Context<'_> {
    /// A producer's first obstacle, or else its load.
    pub(super) fn first_obstacle(self, view: &ProducerView) -> Cause {
        self.blocked_request(view.index, obstacle::first(view, self.simulation))
    }

    /// The request that a bottleneck holds up, as the step before its obstacle.
    pub(super) fn blocked_request(
        self,
        producer: ProducerIndex,
        bottleneck: Option<Bottleneck>,
    ) -> Cause {
        let Some(bottleneck) = bottleneck else {
            let connections = self.simulation.producer(producer).connections;
            let busiest = connections
                .iter()
                .filter(|it| it.in_flight > 0)
                .max_by_key(|it| it.in_flight);
            let mut brokers = self.config().broker_indices();
            let saturated = brokers.find(|&it| self.simulation.has_link_backlog(producer, it));
            let node = saturated.map(Node::Broker).or(busiest.map(|it| it.node));
            return Cause::Effect(match node {
                Some(Node::Broker(it)) => {
                    self.connection_limit(producer, it, Obstacle::InFlightLimit)
                }
                _ => Effect::Load(producer),
            });
        };
        Cause::Effect(match (bottleneck.awaited, bottleneck.brokers.first()) {
            (Awaited::Metadata, _) => Effect::NoMetadata(producer),
            (Awaited::Transaction, _) => Effect::Coordinator(producer),
            (_, Some(&broker)) => Effect::NoResponse(producer, broker, bottleneck.obstacle),
            (_, None) => return self.obstacle_cause(producer, &bottleneck),
        })
    }

    /// The cause of a bottleneck's obstacle.
    pub(super) fn obstacle_cause(self, producer: ProducerIndex, bottleneck: &Bottleneck) -> Cause {
        let text = || bottleneck.obstacle.text(&[], producer, self.simulation);
        let wait = || self.simulation.producer(producer).longest_wait();
        match (bottleneck.obstacle, bottleneck.brokers.first()) {
            (obstacle, Some(&broker)) => self.at_broker(Some(producer), broker, obstacle),
            (Obstacle::NoLeader(partition), _) => Cause::Effect(Effect::Leaderless(partition)),
            (Obstacle::NoTopic(it), _) if self.simulation.deletions_of(it) > 0 => self.deletion(it),
            (Obstacle::Client, _) => self.producer_condition(producer).unwrap_or(Cause::Unknown),
            (Obstacle::NoMetadata, _) => self.held_request(producer, None),
            (Obstacle::Linger, _)
                if matches!(wait(), Some((BlockedOn::Acks | BlockedOn::Reports, _))) =>
            {
                let reason = "cannot fill while the application waits for each acknowledgement";
                let link = Link::now(format!("{}, and {reason}", text()));
                let link = link.briefly(format!("batches {reason}"));
                Cause::Via(Mechanism::Linger, link, Box::new(Cause::Unknown))
            }
            (Obstacle::Linger, _) => {
                Cause::setting(Mechanism::Linger, text() + &self.open_batches(producer))
            }
            (Obstacle::Unpolled, _) => Cause::setting(
                Mechanism::of_producer(WarningKind::ReportsUnpolled, producer),
                text() + self.stored_but_unreported(producer),
            ),
            _ => Cause::Root(Link::now(text())),
        }
    }

    /// A clause on the records behind unread delivery reports, if none of them can have failed.
    fn stored_but_unreported(self, producer: ProducerIndex) -> &'static str {
        let has_failed = self.last(|it| match *it {
            Fact::BatchFailed { producer: own, .. }
            | Fact::UnassignedFailed { producer: own, .. } => own == producer,
            _ => false,
        });
        has_failed.map_or(", so stored records count as pending", |_| "")
    }

    /// The cause of an obstacle at a broker. A follower's obstacle has no producer.
    pub(super) fn at_broker(
        self,
        producer: Option<ProducerIndex>,
        broker: BrokerIndex,
        obstacle: Obstacle,
    ) -> Cause {
        Cause::Effect(match (obstacle, producer) {
            (Obstacle::Broker(_), _) => Effect::Unavailable(broker),
            (Obstacle::Link(_, peer), _) => Effect::LinkBroken(peer, Peer::Broker(broker)),
            (Obstacle::MinIsr(partition), _) => Effect::TooFewInSync(partition),
            (Obstacle::Stalled(partition), _) => Effect::Stalled(partition),
            // Healthy followers only lengthen the round trips.
            (Obstacle::Replicas(_, None), Some(producer)) => {
                self.connection_limit(producer, broker, Obstacle::InFlightLimit)
            }
            (Obstacle::Replicas(partition, follower), _) => {
                Effect::FollowerBehind(partition, follower)
            }
            (Obstacle::Handlers, _) => Effect::SlowRequests(broker),
            (Obstacle::Disk, _) => Effect::DiskBehind(broker),
            (Obstacle::Quota, Some(producer)) => Effect::Throttled(producer),
            (Obstacle::Withheld, Some(producer)) => {
                let swallow = self.caused_by(|command| {
                    matches!(*command, Command::SwallowResponses { broker: it, .. } if it == broker)
                        && self.simulation.swallows(broker, producer)
                });
                return swallow.or_else(|| self.held_request(producer, Some(broker)));
            }
            (Obstacle::Retransmission, Some(producer)) => {
                let text = obstacle.text(&[broker], producer, self.simulation);
                let cut = self.last_cut(Peer::Producer(producer), Peer::Broker(broker));
                return Cause::Via(Mechanism::Detail, Link::now(text), Box::new(cut));
            }
            (Obstacle::Overloaded, _) | (_, None) => {
                return self.broker_condition(broker).unwrap_or(Cause::Unknown);
            }
            (_, Some(producer)) => {
                if let Some(cause) =
                    self.delay_in_transit(Peer::Producer(producer), Peer::Broker(broker))
                {
                    return cause;
                }
                self.connection_limit(producer, broker, obstacle)
            }
        })
    }

    /// Why a producer's records for one partition are not acknowledged.
    pub(super) fn undelivered(self, producer: ProducerIndex, partition: PartitionIndex) -> Cause {
        let cause = match self.simulation.partition_state(partition).leader {
            None => Cause::Effect(Effect::Leaderless(partition)),
            Some(leader) => self.obstacle(producer, leader, &[partition]),
        };
        self.producer_condition(producer).unwrap_or(cause)
    }

    /// The cause that stops or delays writes to these partitions of a leader.
    pub(super) fn obstacle(
        self,
        producer: ProducerIndex,
        leader: BrokerIndex,
        partitions: &[PartitionIndex],
    ) -> Cause {
        let view = self.simulation.producer(producer);
        match obstacle::at_leader(&view, leader, partitions, self.simulation) {
            Some(obstacle) => self.at_broker(Some(producer), leader, obstacle),
            None => self.blocked_request(producer, obstacle::indirect(&view, self.simulation)),
        }
    }

    /// Like [`Context::obstacle`], but only if the obstacle stops every write.
    pub(super) fn outage(
        self,
        producer: ProducerIndex,
        leader: BrokerIndex,
        partitions: &[PartitionIndex],
    ) -> Option<Cause> {
        let view = self.simulation.producer(producer);
        let obstacle = obstacle::at_leader(&view, leader, partitions, self.simulation)?;
        obstacle
            .is_outage()
            .then(|| self.at_broker(Some(producer), leader, obstacle))
    }

    pub(super) fn no_response(
        self,
        producer: ProducerIndex,
        broker: BrokerIndex,
        obstacle: Obstacle,
    ) -> (Link, Cause) {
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
        (
            Link::new(at, text),
            self.at_broker(Some(producer), broker, obstacle),
        )
    }
}

//! Applies `link` faults to the simulated network, and resets the connections that they break.

use std::sync::Arc;

use crate::compact::SortedMap;
use crate::sim::command::LinkFault;
use crate::sim::config::Peer;
use crate::sim::fact::{Fact, LinkState};
use crate::sim::ids::ConsumerIndex;
use crate::sim::runtime::event::{Event, Message};
use crate::sim::runtime::network::{Direction, LinkChange, LinkIndex};
use crate::sim::runtime::queue::{EventQueue, Rank};
use crate::sim::runtime::speedup::Speedup;
use crate::sim::simulation::Simulation;
use crate::sim::time::{SimSpan, SimTime};

/// How long a fetcher waits for a response (`replica.socket.timeout.ms`).
const REPLICA_SOCKET_TIMEOUT: SimSpan = SimSpan::from_seconds(30);

/// A direction of a link that has become faster, and the latency of the messages on it.
struct LinkSpeedup {
    speedup: Speedup,
    latency: SimSpan,
}

impl Simulation {
    pub(super) fn change_links(
        &mut self,
        at: SimTime,
        (a, b): (Peer, Peer),
        change: LinkChange,
    ) -> Result<(), &'static str> {
        let links = self.network.between(a, b);
        let Some(&first) = links.first() else {
            return Err("there is no link between these hosts");
        };
        if change == LinkChange::Apply(LinkFault::Reset) {
            return self.reset_clients(at, &links);
        }
        let mut faster = SortedMap::new();
        let mut restored = Vec::new();
        for link in links {
            let before = self.network.link_config(link);
            let was_broken = self.network.has_broken(link, at, REPLICA_SOCKET_TIMEOUT);
            let was_refusing = self.network.is_refusing(link);
            for (direction, until) in self.network.change(link, change, at) {
                if let Some(producer) = self.network.receiving_producer(link, direction) {
                    self.network.expect(producer, until);
                }
                self.queue
                    .push(until, Rank::CONTROLLER, Event::StallOver(link));
            }
            for direction in [Direction::Forward, Direction::Reverse] {
                if let Some(speedup) = self.network.speed_up(link, direction, before, at) {
                    faster.insert(
                        (link, direction),
                        LinkSpeedup {
                            speedup,
                            latency: before.latency,
                        },
                    );
                }
            }
            if change == LinkChange::Apply(LinkFault::Refuse) {
                self.reset_link(at, link);
            }
            // Data sent into a refusing link is lost, while data sent into a cut waits for its end.
            let is_restored = (was_broken && self.network.is_open(link))
                || (was_refusing && !self.network.is_refusing(link));
            if let (Peer::Broker(a), Peer::Broker(b)) = self.network.ends(link)
                && is_restored
                && a < b
            {
                restored.push((a, b));
            }
        }
        // Before anything is sent at the new rate.
        self.speed_up_messages(at, &faster);
        for brokers in restored {
            let (mut ctx, cluster, _) = self.split(at);
            cluster.on_replica_link_restored(&mut ctx, brokers);
        }
        let state = self.network.state(first);
        let (mut ctx, ..) = self.split(at);
        ctx.fact(Rank::CONTROLLER, Fact::LinkChanged { a, b, state });
        Ok(())
    }

    /// Reschedules the messages in these directions, and wakes the producers that wait to write.
    fn speed_up_messages(
        &mut self,
        now: SimTime,
        faster: &SortedMap<(LinkIndex, Direction), LinkSpeedup>,
    ) {
        if faster.is_empty() {
            return;
        }
        let mut queue = std::mem::replace(&mut self.queue, EventQueue::new(0));
        queue.reschedule(|due, event| {
            if let Event::Deliver(message) = event
                && let Some((link, direction)) = self.direction_of(message)
                && let Some(LinkSpeedup { speedup, latency }) = faster.get(&(link, direction))
            {
                let arrives = speedup.apply_after(*latency, due);
                if let Some(producer) = self.network.receiving_producer(link, direction) {
                    self.network.expected(producer, due);
                    self.network.expect(producer, arrives);
                }
                return arrives;
            }
            due
        });
        self.queue = queue;
        let (mut ctx, _, producers) = self.split(now);
        for (&(link, direction), LinkSpeedup { speedup, .. }) in faster {
            if let (Peer::Producer(producer), Peer::Broker(broker)) = ctx.network.ends(link)
                && direction == Direction::Forward
            {
                producers[producer.index()].speed_up_writes(&mut ctx, broker, speedup);
            }
        }
    }

    /// Resets the client connections on these links, as a firewall that lost its state would. Both
    /// ends learn of it at once, since the firewall's position is not modelled.
    fn reset_clients(&mut self, at: SimTime, links: &[LinkIndex]) -> Result<(), &'static str> {
        let mut outcome = Err("there is no open client link between these hosts");
        for &link in links {
            let (end, Peer::Broker(broker)) = self.network.ends(link) else {
                continue;
            };
            if !self.network.is_open(link) {
                continue;
            }
            let config = Arc::clone(&self.config);
            let (mut ctx, cluster, _) = self.split(at);
            let resets: Vec<Message> = match end {
                Peer::Producer(producer) => {
                    let closed =
                        cluster.close_connections(&mut ctx, broker, |other| other == producer);
                    closed.into_iter().map(Message::Reset).collect()
                }
                Peer::Member(group, number) => {
                    let closed = cluster.close_consumers(&mut ctx, broker, |other| {
                        let consumer = &config.consumers[other.index()];
                        (consumer.group, consumer.number) == (group, number)
                    });
                    closed.into_iter().map(Message::ConsumerReset).collect()
                }
                _ => continue,
            };
            outcome = Ok(());
            for message in resets {
                if let Peer::Producer(producer) = end {
                    self.network.expect(producer, at);
                }
                let event = Event::Deliver(message);
                self.queue.push(at, Rank::broker(broker), event);
            }
        }
        outcome
    }

    /// Resets the open client connections of a link that has begun to refuse.
    fn reset_link(&mut self, at: SimTime, link: LinkIndex) {
        let (end, Peer::Broker(broker)) = self.network.ends(link) else {
            return;
        };
        let config = Arc::clone(&self.config);
        let (mut ctx, cluster, _) = self.split(at);
        match end {
            Peer::Producer(producer) => {
                cluster.reset_connections(&mut ctx, broker, |other| other == producer);
            }
            Peer::Member(group, number) => {
                let is_it = |other: ConsumerIndex| {
                    let consumer = &config.consumers[other.index()];
                    (consumer.group, consumer.number) == (group, number)
                };
                cluster.reset_consumers(&mut ctx, broker, is_it);
            }
            _ => {}
        }
    }

    /// The state of the link between two endpoints; the worst one if there are several.
    pub(crate) fn link_state(&self, a: Peer, b: Peer) -> LinkState {
        let worst = |state: &LinkState| match state {
            LinkState::Up => 0,
            LinkState::Degraded => 1,
            LinkState::Refusing => 2,
            LinkState::Cut => 3,
        };
        let links = self.network.between(a, b);
        let states = links.into_iter().map(|link| self.network.state(link));
        states.max_by_key(worst).unwrap_or(LinkState::Up)
    }

    /// Whether a connection between two peers waits for TCP to resend what its link has dropped.
    pub(crate) fn awaits_retransmission(&self, a: Peer, b: Peer) -> bool {
        let mut links = self.network.between(a, b).into_iter();
        links.any(|link| self.network.awaits_retransmission(link))
    }
}

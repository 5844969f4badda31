//! The simulated network: hosts, the links between them, and the TCP connections on each link.
//!
//! Each direction of a link belongs to its sender, and so does a host's outgoing bandwidth. That
//! lets a producer run ahead of the others. Everything that several senders share is decided on
//! arrival, in event order.
//!
//! Loss delays a message, and those behind it on its connection, by the retransmission timeout. On
//! a cut link each connection waits, and resumes at its own next retransmission.

mod link;
mod stream;
mod transmit;

pub(crate) use link::Arrival;
pub(crate) use transmit::Side;

use smallvec::SmallVec;

use crate::compact::Sort;
use crate::sim::cache::prefetch_at;
use crate::sim::command::LinkFault;
use crate::sim::command::property::joins;
use crate::sim::config::host::ClientIndex;
use crate::sim::config::{Config, LATENCY_MIN, Peer};
use crate::sim::fact::LinkState;
use crate::sim::ids::{BrokerIndex, ConsumerIndex, ProducerIndex};
use crate::sim::protocol::consumer::ConnectionId;
use crate::sim::runtime::event::{Channel, Fetcher, Message};
use crate::sim::time::{SimSpan, SimTime};
use link::{Link, Passing, Stall};
use transmit::{DirectionState, Host};

/// The first link number of the members that scaling adds, above those of all other hosts.
const FIRST_ADDED_MEMBER: usize = 1 << 30;

/// A link's index in [`Network`].
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct LinkIndex(u32);

/// A direction on a link.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Direction {
    /// From the producer, from the broker with the lower index, or from the controller.
    Forward = 0,
    /// Towards them.
    Reverse = 1,
}

impl Direction {
    /// The direction from one broker to another.
    #[inline]
    pub(crate) fn between(from: BrokerIndex, to: BrokerIndex) -> Self {
        if from < to {
            Self::Forward
        } else {
            Self::Reverse
        }
    }
}

/// All links.
#[derive(Clone, Debug)]
pub(crate) struct Network {
    links: Vec<Link>,
    direction_states: Vec<DirectionState>,
    /// The controller, brokers, consumers, producers, then the clients that commands add.
    hosts: Vec<Host>,
    has_limited_hosts: bool,
    /// Whether any sender has ever waited for its window.
    has_closed_windows: bool,
    faults: Faults,
    seed: u64,
    /// The highest configured latency between two brokers.
    replication_latency: SimSpan,
    brokers: usize,
    producers: usize,
    consumers: usize,
    /// The first link of a consumer: they come last, so that the streams of all others keep their
    /// numbers.
    first_consumer: usize,
    /// The first link number of a clone: behind those of consumers, for the same reason.
    first_clone: usize,
    /// The first link of each added producer, and of each added consumer.
    clone_links: Vec<usize>,
    member_links: Vec<usize>,
    /// Added clients that have no machine yet.
    absent: Vec<Peer>,
    /// By producer: the arrival times of the messages in flight to it.
    inbound: Vec<SmallVec<[SimTime; 3]>>,
}

/// Whether any link has ever had a fault.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Faults {
    Never,
    Possible,
}

/// A slot for one connection at a time on a link.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Lane {
    /// A producer's to a broker from metadata; a consumer's for records; the replica fetcher of the
    /// broker with the lower index.
    Regular = 0,
    /// A producer's to a bootstrap address; a consumer's to its coordinator; the other fetcher.
    Bootstrap = 1,
    /// Transactional requests between brokers.
    Peer = 2,
}

/// One TCP connection.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Socket {
    pub link: LinkIndex,
    pub(crate) lane: Lane,
    /// Grows with every connection on the lane.
    pub generation: u32,
}

impl Network {
    /// The hosts and links of a configuration.
    pub(crate) fn new(config: &Config) -> Self {
        let brokers = config.brokers.len();
        let producers = config.first_producers().len();
        let all_brokers = || (0..brokers as u16).map(BrokerIndex);
        let consumers = config.first_consumers().len();
        let (first, added): (Vec<_>, Vec<_>) = ClientIndex::all(config).partition(|it| match it {
            ClientIndex::Consumer(it) => it.index() < consumers,
            ClientIndex::Producer(it) => it.index() < producers,
        });
        let bandwidths = std::iter::once(None)
            .chain(all_brokers().map(|it| config.broker_host(it).bandwidth))
            .chain(first.into_iter().map(|it| config.client_host(it).bandwidth));
        let hosts: Vec<_> = bandwidths.map(Host::new).collect();
        let mut network = Self {
            links: Vec::with_capacity(hosts.len() * brokers),
            direction_states: Vec::with_capacity(hosts.len() * brokers * 2),
            has_limited_hosts: hosts.iter().any(|host| host.bandwidth.is_some()),
            has_closed_windows: false,
            hosts,
            faults: Faults::Never,
            seed: config.seed,
            replication_latency: SimSpan::ZERO,
            brokers,
            producers,
            consumers,
            first_consumer: 0,
            first_clone: 0,
            clone_links: Vec::new(),
            member_links: Vec::new(),
            absent: Vec::new(),
            inbound: vec![SmallVec::new(); producers],
        };
        for producer in (0..producers as u16).map(ProducerIndex) {
            let host = 1 + brokers + consumers + producer.index();
            network.add_links(config, (Peer::Producer(producer), host));
        }
        for broker in all_brokers() {
            network.add_links(config, (Peer::Broker(broker), 1 + broker.index()));
        }
        let between_brokers = network.links[producers * brokers..]
            .iter()
            .filter(|it| it.ends.0 != it.ends.1);
        network.replication_latency = between_brokers
            .map(|it| it.configured.latency)
            .max()
            .unwrap_or_default();
        network.add_links(config, (Peer::Controller, 0));
        network.first_consumer = network.links.len();
        for consumer in (0..consumers as u16).map(ConsumerIndex) {
            let peer = ClientIndex::Consumer(consumer).peer(config);
            network.add_links(config, (peer, 1 + brokers + consumer.index()));
        }
        network.first_clone = network.links.len();
        for link in network.links.iter_mut().filter(|link| link.has_client()) {
            let mut rules = config.idle_timeouts.iter().rev();
            let rule = rules.find(|(a, b, _)| joins((*a, *b), link.ends));
            link.set_idle_timeout(rule.map(|rule| rule.2).filter(|&it| it > SimSpan::ZERO));
            link.configured_idle_timeout = link.idle_timeout();
        }
        for client in added {
            network.reserve(config, client);
        }
        network
    }

    /// Reserves a host and links for the next added producer or consumer.
    pub(crate) fn reserve(&mut self, config: &Config, client: ClientIndex) {
        let (first_number, rows) = match client {
            ClientIndex::Producer(_) => {
                self.inbound.push(SmallVec::new());
                (self.first_clone, &mut self.clone_links)
            }
            ClientIndex::Consumer(_) => (FIRST_ADDED_MEMBER, &mut self.member_links),
        };
        let number = first_number + rows.len() * self.brokers;
        let row = self.links.len();
        rows.push(row);
        self.absent.push(client.peer(config));
        self.add_links(config, (client.peer(config), self.hosts.len()));
        self.hosts.push(Host::new(None));
        for (link, number) in self.links[row..].iter_mut().zip(number as u32..) {
            link.number = number;
        }
    }

    /// Gives an added client a copy of the original's host and links, including current faults.
    pub(crate) fn copy_links(&mut self, original: ClientIndex, added: ClientIndex) {
        let peer = self.links[self.first_link(added)].ends.0;
        self.absent.retain(|&it| it != peer);
        let [from, to] = [original, added].map(|it| self.host_of(it));
        self.hosts[to] = Host::new(self.hosts[from].bandwidth);
        for broker in 0..self.brokers {
            let [from, to] = [original, added].map(|it| self.first_link(it) + broker);
            let from = &self.links[from];
            let state = (from.configured, from.now, from.passing, from.stopped);
            let middlebox = (from.idle_timeout(), from.configured_idle_timeout);
            let to = &mut self.links[to];
            (to.configured, to.now, to.passing, to.stopped) = state;
            to.set_idle_timeout(middlebox.0);
            to.configured_idle_timeout = middlebox.1;
        }
    }

    fn first_link(&self, client: ClientIndex) -> usize {
        let link = match client {
            ClientIndex::Consumer(consumer) => self.consumer(consumer, BrokerIndex(0)),
            ClientIndex::Producer(producer) => self.client(producer, BrokerIndex(0)),
        };
        link.0 as usize
    }

    fn host_of(&self, client: ClientIndex) -> usize {
        self.links[self.first_link(client)].hosts[Direction::Forward as usize] as usize
    }

    /// Links one host to every broker.
    fn add_links(&mut self, config: &Config, (peer, host): (Peer, usize)) {
        for broker in (0..self.brokers as u16).map(BrokerIndex) {
            let ends = (peer, Peer::Broker(broker));
            let mut link = config.link_between(ends);
            link.latency = link.latency.max(LATENCY_MIN);
            self.direction_states
                .extend([DirectionState::NEW, DirectionState::NEW]);
            self.links.push(Link::new(
                self.links.len() as u32,
                ends,
                [host as u32, 1 + u32::from(broker.0)],
                link,
            ));
        }
    }

    #[inline]
    pub(crate) fn producer_socket(&self, channel: Channel) -> Socket {
        Socket {
            link: self.client(channel.producer, channel.broker(self.brokers)),
            lane: channel.lane(self.brokers),
            generation: channel.generation,
        }
    }

    #[inline]
    pub(crate) fn consumer_socket(&self, wire: ConnectionId) -> Socket {
        Socket {
            link: self.consumer(wire.consumer, wire.broker()),
            lane: wire.lane(),
            generation: wire.generation,
        }
    }

    #[inline]
    pub(crate) fn fetcher_socket(&self, fetcher: Fetcher) -> Socket {
        let Fetcher {
            follower,
            leader,
            turn,
        } = fetcher;
        Socket {
            link: self.replica(follower, leader),
            lane: if follower < leader {
                Lane::Regular
            } else {
                Lane::Bootstrap
            },
            generation: turn,
        }
    }

    pub(crate) fn peer_socket(&self, a: BrokerIndex, b: BrokerIndex) -> Socket {
        Socket {
            link: self.replica(a, b),
            lane: Lane::Peer,
            generation: 0,
        }
    }

    /// The link between a producer and a broker.
    #[inline]
    pub fn client(&self, producer: ProducerIndex, broker: BrokerIndex) -> LinkIndex {
        let first = match producer.index().checked_sub(self.producers) {
            None => producer.index() * self.brokers,
            Some(clone) => self.clone_links[clone],
        };
        LinkIndex((first + broker.index()) as u32)
    }

    /// The link between two brokers.
    #[inline]
    pub(crate) fn replica(&self, a: BrokerIndex, b: BrokerIndex) -> LinkIndex {
        let low = a.min(b);
        let high = a.max(b);
        let base = self.producers * self.brokers;
        LinkIndex((base + low.index() * self.brokers + high.index()) as u32)
    }

    /// The link between the controller and a broker.
    pub(crate) fn controller(&self, broker: BrokerIndex) -> LinkIndex {
        let base = self.producers * self.brokers + self.brokers * self.brokers;
        LinkIndex((base + broker.index()) as u32)
    }

    /// The link between a consumer and a broker.
    #[inline]
    pub fn consumer(&self, consumer: ConsumerIndex, broker: BrokerIndex) -> LinkIndex {
        let first = match consumer.index().checked_sub(self.consumers) {
            None => self.first_consumer + consumer.index() * self.brokers,
            Some(added) => self.member_links[added],
        };
        LinkIndex((first + broker.index()) as u32)
    }

    /// Prefetches a link, and the direction in which something will be sent.
    #[inline]
    pub(crate) fn prefetch(&self, link: LinkIndex, direction: Option<Direction>) {
        prefetch_at(&self.links, link.0 as usize);
        if let Some(direction) = direction {
            prefetch_at(
                &self.direction_states,
                link.0 as usize * 2 + direction as usize,
            );
        }
    }

    pub(crate) fn prefetch_inbound(&self, producer: ProducerIndex) {
        prefetch_at(&self.inbound, producer.index());
    }

    /// Registers a message that will reach this producer at `at`, which limits its run-ahead.
    #[inline]
    pub fn expect(&mut self, producer: ProducerIndex, at: SimTime) {
        self.inbound[producer.index()].push(at);
    }

    /// Unregisters the message expected at `at`, which has arrived or been lost.
    #[inline]
    pub fn expected(&mut self, producer: ProducerIndex, at: SimTime) {
        let inbound = &mut self.inbound[producer.index()];
        if let Some(index) = inbound.iter().position(|&other| other == at) {
            inbound.swap_remove(index);
        }
    }

    /// When the first message on its way to this producer arrives.
    #[inline]
    pub(crate) fn first_inbound(&self, producer: ProducerIndex) -> SimTime {
        let arrivals = self.inbound[producer.index()].iter();
        arrivals.fold(SimTime::NEVER, |first, &at| first.min(at))
    }

    /// The minimum latency from any broker to this producer: how far it may run ahead, unless a
    /// message is already in flight.
    pub(crate) fn lookahead(&self, producer: ProducerIndex) -> SimSpan {
        let first = self.client(producer, BrokerIndex(0)).0 as usize;
        self.links[first..first + self.brokers]
            .iter()
            .map(|link| link.configured.latency)
            .min()
            .unwrap_or(LATENCY_MIN)
    }

    /// The longest configured round trip from a producer to a broker, or between brokers.
    pub(crate) fn round_trip(&self, producer: ProducerIndex) -> SimSpan {
        let first = self.client(producer, BrokerIndex(0)).0 as usize;
        let latencies = self.links[first..first + self.brokers]
            .iter()
            .map(|it| it.configured.latency);
        latencies
            .fold(self.replication_latency, SimSpan::max)
            .times(2)
    }

    /// One-way latency without load, for small messages outside the data path.
    #[inline]
    pub fn latency(&self, link: LinkIndex) -> SimSpan {
        self.links[link.0 as usize].now.latency
    }

    pub(crate) fn bandwidth(&self, link: LinkIndex) -> Option<u64> {
        self.links[link.0 as usize].now.bandwidth
    }

    /// The share of packets that a link loses, in parts per million.
    pub(crate) fn loss_ppm(&self, link: LinkIndex) -> u32 {
        self.links[link.0 as usize].now.loss_ppm
    }

    /// The shortest idle timeout of a middlebox on a host's links.
    pub(crate) fn idle_timeout(&self, host: Peer) -> Option<SimSpan> {
        let links = self.between(host, Peer::Any).into_iter();
        links
            .filter_map(|it| self.links[it.0 as usize].idle_timeout())
            .min()
    }

    /// Decides whether a message that is due now passes, is held or is dropped.
    #[inline]
    pub(crate) fn arrive(
        &mut self,
        stream: (Socket, Direction),
        now: SimTime,
        message: Message,
    ) -> Arrival {
        self.links[stream.0.link.0 as usize].arrive(stream, now, message)
    }

    /// Holds a message, and everything behind it on its connection, from `now` to `until`.
    pub(crate) fn stall(
        &mut self,
        stream: (Socket, Direction),
        (now, until): (SimTime, SimTime),
        message: Message,
    ) {
        self.links[stream.0.link.0 as usize].stall(stream, (now, Some(until)), message);
    }

    /// Removes a stall of this link that is over.
    pub(crate) fn take_stall(&mut self, link: LinkIndex, now: SimTime) -> Option<Stall> {
        self.links[link.0 as usize].take_stall(now)
    }

    /// The producer that this direction of a link leads to, if any.
    pub(crate) fn receiving_producer(
        &self,
        link: LinkIndex,
        direction: Direction,
    ) -> Option<ProducerIndex> {
        match (self.ends(link).0, direction) {
            (Peer::Producer(producer), Direction::Reverse) => Some(producer),
            _ => None,
        }
    }

    /// Whether connections over this link are refused.
    pub(crate) fn is_refusing(&self, link: LinkIndex) -> bool {
        self.links[link.0 as usize].passing == Passing::Refusing
    }

    /// Whether messages pass.
    pub(crate) fn is_open(&self, link: LinkIndex) -> bool {
        self.links[link.0 as usize].passing == Passing::Open
    }

    /// Whether a connection over this link is lost by now: it was reset, or nothing passed for as
    /// long as its ends wait for a response.
    pub(crate) fn has_broken(&self, link: LinkIndex, now: SimTime, timeout: SimSpan) -> bool {
        let link = &self.links[link.0 as usize];
        match link.passing {
            Passing::Open => false,
            Passing::Refusing => true,
            Passing::Cut => now.since(link.stopped) >= timeout,
        }
    }

    /// A link's current state.
    pub fn state(&self, link: LinkIndex) -> LinkState {
        let link = &self.links[link.0 as usize];
        if self.faults == Faults::Never {
            return LinkState::Up;
        }
        match link.passing {
            Passing::Cut => LinkState::Cut,
            Passing::Refusing => LinkState::Refusing,
            Passing::Open if link.now != link.configured => LinkState::Degraded,
            Passing::Open => LinkState::Up,
        }
    }

    /// All links that join `a` and `b`.
    pub(crate) fn between(&self, a: Peer, b: Peer) -> Vec<LinkIndex> {
        // Each host has one row of links, to every broker.
        let rows = match (a, b) {
            (Peer::Producer(it), _) | (_, Peer::Producer(it))
                if it.index() < self.inbound.len() =>
            {
                let first = self.client(it, BrokerIndex(0)).0;
                first..first + 1
            }
            (Peer::Broker(_) | Peer::Controller, Peer::Broker(_) | Peer::Controller) => {
                (self.producers * self.brokers) as u32..self.first_consumer as u32
            }
            _ => 0..self.links.len() as u32,
        };
        let host = |first: &u32| self.links[*first as usize].ends.0;
        let mut links: Vec<_> = rows
            .step_by(self.brokers.max(1))
            .filter(|first| a.includes(host(first)) || b.includes(host(first)))
            .flat_map(|first| first..first + self.brokers as u32)
            .filter(|&index| joins((a, b), self.links[index as usize].ends))
            .filter(|&index| !self.absent.contains(&self.links[index as usize].ends.0))
            .map(LinkIndex)
            .collect();
        links.stable_sort_by_key(|it| self.links[it.0 as usize].number);
        links
    }

    /// The two ends of a link.
    pub(crate) fn ends(&self, link: LinkIndex) -> (Peer, Peer) {
        self.links[link.0 as usize].ends
    }

    /// Changes a link. If that ends a cut, returns when each stalled connection moves again.
    pub fn change(
        &mut self,
        index: LinkIndex,
        change: LinkChange,
        now: SimTime,
    ) -> Vec<(Direction, SimTime)> {
        use LinkChange::{Apply, Revert};
        self.faults = Faults::Possible;
        let link = &mut self.links[index.0 as usize];
        if link.passing == Passing::Open {
            link.stopped = now;
        }
        match change {
            Apply(LinkFault::Cut) => link.passing = Passing::Cut,
            Apply(LinkFault::Refuse) => link.passing = Passing::Refusing,
            Apply(LinkFault::Heal) => {
                link.passing = Passing::Open;
                link.now = link.configured;
            }
            Apply(LinkFault::Delay(extra)) => link.now.latency = link.configured.latency + extra,
            Apply(LinkFault::Limit(bandwidth)) => link.now.bandwidth = bandwidth,
            Apply(LinkFault::Loss(ppm)) => link.now.loss_ppm = ppm,
            Revert(LinkFault::Cut) if link.passing == Passing::Cut => link.passing = Passing::Open,
            Revert(LinkFault::Refuse) if link.passing == Passing::Refusing => {
                link.passing = Passing::Open;
            }
            Revert(LinkFault::Delay(_)) => link.now.latency = link.configured.latency,
            Revert(LinkFault::Limit(_)) => link.now.bandwidth = link.configured.bandwidth,
            Revert(LinkFault::Loss(_)) => link.now.loss_ppm = link.configured.loss_ppm,
            // A reset concerns connections, not the link.
            Apply(LinkFault::Reset) | Revert(_) => {}
        }
        if link.passing == Passing::Cut {
            Vec::new()
        } else {
            link.end_cut(now)
        }
    }

    /// Sets the middlebox idle timeout of the client links between two ends, as a function of each
    /// one's configured timeout. Returns whether there is such a link.
    pub(crate) fn set_idle_timeout(
        &mut self,
        (a, b): (Peer, Peer),
        timeout: impl Fn(Option<SimSpan>) -> Option<SimSpan>,
    ) -> bool {
        let mut is_found = false;
        for index in self.between(a, b) {
            let link = &mut self.links[index.0 as usize];
            if link.has_client() {
                link.set_idle_timeout(timeout(link.configured_idle_timeout));
                is_found = true;
            }
        }
        is_found
    }
}

/// A fault begins or ends.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum LinkChange {
    Apply(LinkFault),
    Revert(LinkFault),
}

//! Delivers messages from the simulated network to brokers and clients, unless a link fault,
//! middlebox or injected delay holds or drops them.

use crate::kafka::api::Api;
use crate::sim::config::Peer;
use crate::sim::config::host::ClientIndex;
use crate::sim::fact::symptom::Detail;
use crate::sim::ids::{BrokerIndex, ConsumerIndex, ProducerIndex};
use crate::sim::protocol::consumer::{CallId, ConnectionId, ConsumerRequest, ConsumerResponse};
use crate::sim::runtime::event::{Channel, Event, Message};
use crate::sim::runtime::network::{Arrival, Direction, LinkIndex, Socket};
use crate::sim::runtime::queue::Rank;
use crate::sim::simulation::Simulation;
use crate::sim::time::{SimSpan, SimTime};

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Receiver {
    Broker(BrokerIndex),
    Producer(ProducerIndex),
    Consumer(ConsumerIndex),
}

#[derive(Clone, Copy, Debug)]
struct Route {
    receiver: Receiver,
    socket: Socket,
    direction: Direction,
    /// The two ends, unless both are brokers.
    client: Option<(ClientIndex, BrokerIndex)>,
}

impl Simulation {
    /// A message is due at the far end of its link.
    pub(super) fn deliver(&mut self, at: SimTime, message: Message, target: SimTime) {
        let Some(route) = self.route(message) else {
            return;
        };
        if let Receiver::Producer(producer) = route.receiver {
            self.network.expected(producer, at);
        }
        match self
            .network
            .arrive((route.socket, route.direction), at, message)
        {
            Arrival::Passes => {}
            Arrival::Held => return,
            Arrival::Refused => return self.bounce(at, message, route.socket.link),
            Arrival::Dropped(idle) => return self.drop_at_middlebox(at, message, route, idle),
        }
        if !self.request_delays.is_empty() && self.delay_request(at, message, route) {
            return;
        }
        if self
            .network
            .limits_ingress(route.socket.link, route.direction)
        {
            let bytes = self.bytes_of(message);
            let through = self
                .network
                .receive((route.socket.link, route.direction), at, bytes);
            if through > at {
                return self
                    .queue
                    .push(through, Rank::CONTROLLER, Event::Received(message));
            }
        }
        self.hand_over(at, message, route.receiver, target);
    }

    /// A message has passed its receiver's network interface.
    pub(super) fn on_received(&mut self, at: SimTime, message: Message, target: SimTime) {
        if let Some(route) = self.route(message) {
            self.hand_over(at, message, route.receiver, target);
        }
    }

    #[inline]
    fn hand_over(&mut self, at: SimTime, message: Message, to: Receiver, target: SimTime) {
        match to {
            Receiver::Consumer(consumer) => {
                let (mut ctx, consumers) = self.split_consumers(at);
                consumers[consumer.index()].on_message(&mut ctx, message);
            }
            Receiver::Producer(producer) if self.external_producer() == Some(producer) => {
                self.deliver_to_real_client(message);
            }
            Receiver::Producer(producer) => {
                let limit = self.limit_of(producer, at, target);
                let (mut ctx, _, producers) = self.split(at);
                producers[producer.index()].on_message(&mut ctx, message, limit);
            }
            Receiver::Broker(broker) => {
                let (mut ctx, cluster, _) = self.split(at);
                cluster.on_message(&mut ctx, broker, message);
            }
        }
    }

    /// Bytes that count against the receiver's bandwidth; messages without records are negligible.
    fn bytes_of(&self, message: Message) -> u32 {
        match message {
            Message::Request(id) => self.requests.get(id).bytes,
            Message::Fetched(fetcher) => self.cluster.fetched_bytes(fetcher),
            Message::ConsumerResponse(id) => self.calls.get(id).map_or(0, |it| it.response_bytes),
            _ => 0,
        }
    }

    /// Stalls the connection if a `request delay` matches this request. Returns whether it did.
    #[cold]
    fn delay_request(&mut self, at: SimTime, message: Message, route: Route) -> bool {
        let (api, from) = match (message, route.client) {
            (Message::Fetch(fetcher), _) => (Some(Api::Fetch), Peer::Broker(fetcher.follower)),
            (Message::Request(id), Some((client, _))) => (
                Some(self.requests.get(id).protocol_api()),
                client.peer(&self.config),
            ),
            (Message::Call(id), Some((client, _))) => (
                self.calls.get(id).and_then(|call| call.request.api()),
                client.peer(&self.config),
            ),
            _ => return false,
        };
        let (Some(api), Receiver::Broker(broker)) = (api, route.receiver) else {
            return false;
        };
        let Some(index) = self.request_delays.iter().position(|delay| {
            delay.api == api && delay.from.includes(from) && delay.to.includes(Peer::Broker(broker))
        }) else {
            return false;
        };
        let delay = self.request_delays.remove(index);
        let until = at + delay.by;
        self.network
            .stall((route.socket, route.direction), (at, until), message);
        self.queue
            .push(until, Rank::CONTROLLER, Event::StallOver(route.socket.link));
        let detail = Detail::RequestDelayed(delay);
        let (mut ctx, ..) = self.split(at);
        match route.client {
            Some(ends) => ctx.symptom(ends, detail),
            None => ctx.broker_symptom(broker, detail),
        }
        true
    }

    /// A stalled connection moves again. The lowest rank puts its messages before anything else
    /// that is due now.
    pub(super) fn on_stall_over(&mut self, at: SimTime, link: LinkIndex) {
        let Some(stall) = self.network.take_stall(link, at) else {
            return;
        };
        let producer = self.network.receiving_producer(link, stall.direction);
        if let Some(producer) = producer {
            self.network.expected(producer, at);
        }
        for message in stall.messages {
            if stall.is_abandoned {
                self.discard(at, message);
                continue;
            }
            if let Some(producer) = producer {
                self.network.expect(producer, at);
            }
            self.queue
                .push(at, Rank::CONTROLLER, Event::Deliver(message));
        }
    }

    #[cold]
    fn drop_at_middlebox(
        &mut self,
        at: SimTime,
        message: Message,
        route: Route,
        idle: Option<SimSpan>,
    ) {
        self.discard(at, message);
        let is_request = matches!(message, Message::Request(_) | Message::Call(_));
        if let (Some(ends), true) = (route.client, is_request) {
            let (mut ctx, ..) = self.split(at);
            ctx.symptom(ends, Detail::ConnectionDropped(idle));
        }
    }

    /// Handles a message on a refusing link: refuses a connection attempt, and drops anything else.
    #[cold]
    fn bounce(&mut self, at: SimTime, message: Message, link: LinkIndex) {
        let arrives = at + self.network.latency(link);
        let (broker, refusal) = match message {
            Message::Connect(channel) => {
                self.network.expect(channel.producer, arrives);
                (self.broker_of(channel), Message::Refused(channel))
            }
            Message::Call(id) => match self.refuse_connect(id) {
                Some(broker) => (broker, Message::Refusal(id)),
                None => return self.discard(at, message),
            },
            _ => return self.discard(at, message),
        };
        self.queue
            .push(arrives, Rank::broker(broker), Event::Deliver(refusal));
    }

    fn refuse_connect(&mut self, id: CallId) -> Option<BrokerIndex> {
        let call = self
            .calls
            .get_mut(id)
            .filter(|it| matches!(it.request, ConsumerRequest::Connect))?;
        call.response = ConsumerResponse::Refused;
        Some(call.wire.broker())
    }

    /// Frees what a lost message refers to.
    fn discard(&mut self, at: SimTime, message: Message) {
        match message {
            Message::Request(id) | Message::Response(id) => self.requests.release(id),
            Message::Call(id) | Message::ConsumerResponse(id) | Message::Refusal(id) => {
                self.calls.take(id);
            }
            Message::PeerRequest(id) | Message::PeerResponse(id) => {
                let (mut ctx, cluster, _) = self.split(at);
                cluster.lose_peer_call(&mut ctx, id);
            }
            _ => {}
        }
    }

    fn broker_of(&self, channel: Channel) -> BrokerIndex {
        channel.broker(self.config.brokers.len())
    }

    /// The direction of a link whose bandwidth a message needs; `None` for a client's own timeout.
    pub(super) fn direction_of(&self, message: Message) -> Option<(LinkIndex, Direction)> {
        let route = self.route(message)?;
        (!matches!(message, Message::SynTimeout(_) | Message::Refusal(_)))
            .then_some((route.socket.link, route.direction))
    }

    /// `None` for a message about a call that has ended.
    #[inline]
    fn route(&self, message: Message) -> Option<Route> {
        let between = |(from, to), socket| Route {
            receiver: Receiver::Broker(to),
            socket,
            direction: Direction::between(from, to),
            client: None,
        };
        Some(match message {
            Message::Connect(channel) | Message::Closed(channel) => {
                self.producer_route(channel, Direction::Forward)
            }
            Message::Accepted(channel)
            | Message::Refused(channel)
            | Message::SynTimeout(channel)
            | Message::Reset(channel) => self.producer_route(channel, Direction::Reverse),
            Message::Request(id) => {
                self.producer_route(self.requests.get(id).channel, Direction::Forward)
            }
            Message::Response(id) => {
                self.producer_route(self.requests.get(id).channel, Direction::Reverse)
            }
            Message::Call(id) => self.consumer_route(self.calls.get(id)?.wire, Direction::Forward),
            Message::ConsumerResponse(id) | Message::Refusal(id) => {
                self.consumer_route(self.calls.get(id)?.wire, Direction::Reverse)
            }
            Message::ConsumerClosed(wire) => self.consumer_route(wire, Direction::Forward),
            Message::ConsumerReset(wire) => self.consumer_route(wire, Direction::Reverse),
            Message::Fetch(it) => {
                between((it.follower, it.leader), self.network.fetcher_socket(it))
            }
            Message::Fetched(it) => {
                between((it.leader, it.follower), self.network.fetcher_socket(it))
            }
            Message::PeerRequest(id) | Message::PeerResponse(id) => {
                let (from, to) = self.cluster.peer_ends(id)?;
                // A call that timed out has closed its connection, so it holds up no other.
                let socket = Socket {
                    generation: id.slot,
                    ..self.network.peer_socket(from, to)
                };
                let is_request = matches!(message, Message::PeerRequest(_));
                between(if is_request { (from, to) } else { (to, from) }, socket)
            }
        })
    }

    #[inline]
    fn producer_route(&self, channel: Channel, direction: Direction) -> Route {
        let broker = self.broker_of(channel);
        Route {
            receiver: match direction {
                Direction::Forward => Receiver::Broker(broker),
                Direction::Reverse => Receiver::Producer(channel.producer),
            },
            socket: self.network.producer_socket(channel),
            direction,
            client: Some((ClientIndex::Producer(channel.producer), broker)),
        }
    }

    #[inline]
    fn consumer_route(&self, wire: ConnectionId, direction: Direction) -> Route {
        Route {
            receiver: match direction {
                Direction::Forward => Receiver::Broker(wire.broker()),
                Direction::Reverse => Receiver::Consumer(wire.consumer),
            },
            socket: self.network.consumer_socket(wire),
            direction,
            client: Some((ClientIndex::Consumer(wire.consumer), wire.broker())),
        }
    }
}

//! Inter-broker requests for transactions: `AddPartitionsToTxn` and `WriteTxnMarkers`.
//!
//! Source: `InterBrokerSendThread`. A call crosses the link between its two brokers, or the
//! loopback interface if they are the same. If its connection is lost, or no response arrives
//! within `request.timeout.ms`, the sender gets a network error.
//!
//! Simplification: connections between brokers need no setup; handling a call takes no time.

use std::sync::Arc;

use crate::kafka::error::ErrorCode;
use crate::kafka::transaction::{ProducerIdAndEpoch, TransactionVersion};
use crate::sim::cluster::Cluster;
use crate::sim::cluster::broker::Process;
use crate::sim::cluster::transaction::markers::MarkerOrder;
use crate::sim::cluster::transaction::metadata::Participant;
use crate::sim::ids::BrokerIndex;
use crate::sim::protocol::PeerCallId;
use crate::sim::protocol::request::RequestId;
use crate::sim::runtime::context::Context;
use crate::sim::runtime::event::{Event, Message};
use crate::sim::runtime::network::Direction;
use crate::sim::runtime::pool::Pool;
use crate::sim::runtime::queue::Rank;
use crate::sim::time::SimSpan;

/// One way over a broker's loopback interface: an estimate.
const LOOPBACK: SimSpan = SimSpan::from_micros(50);
/// Bytes of a call without its parts, and of each part: estimates.
const CALL_BYTES: u32 = 120;
const PART_BYTES: u32 = 30;

/// All calls between brokers that are in flight.
#[derive(Clone, Debug, Default)]
pub(crate) struct Peers {
    slots: Pool<(u32, Option<PeerCall>)>,
}

/// One inter-broker request and its response.
#[derive(Clone, Debug)]
pub(crate) struct PeerCall {
    /// The sender.
    pub from: BrokerIndex,
    /// The receiver.
    pub to: BrokerIndex,
    stage: Stage,
    /// The request.
    pub request: PeerRequest,
    /// The error for each participant or marker, if any.
    pub errors: Vec<Option<ErrorCode>>,
}

/// The progress of a call.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Stage {
    /// The request is in flight or being handled.
    Requested,
    /// The response, or a network error, is on its way back.
    Responded,
}

/// An inter-broker request.
#[derive(Clone, Debug)]
pub(crate) enum PeerRequest {
    /// `AddPartitionsToTxn`.
    Add(AddPartitionsRequest),
    /// `WriteTxnMarkers`.
    Markers(Vec<MarkerOrder>),
}

/// A partition leader's `AddPartitionsToTxn` request to a coordinator.
#[derive(Clone, Debug)]
pub(crate) struct AddPartitionsRequest {
    /// The client request that waits for the response.
    pub request: RequestId,
    /// The transaction's id.
    pub transactional_id: Arc<str>,
    /// The producer id and epoch that the request names.
    pub producer: ProducerIdAndEpoch,
    /// The participants to add or verify.
    pub(crate) participants: Vec<Participant>,
    /// Whether they are added (version 2) or only verified.
    pub version: TransactionVersion,
}

impl Peers {
    fn open(&mut self, call: PeerCall) -> PeerCallId {
        let slot = self.slots.acquire(Default::default);
        let (uses, entry) = &mut self.slots[slot];
        *uses += 1;
        *entry = Some(call);
        PeerCallId { slot, uses: *uses }
    }

    /// A call that is still in flight.
    pub fn get(&self, id: PeerCallId) -> Option<&PeerCall> {
        let (uses, call) = &self.slots[id.slot];
        call.as_ref().filter(|_| *uses == id.uses)
    }

    /// A call that is still in flight, mutably.
    pub fn get_mut(&mut self, id: PeerCallId) -> Option<&mut PeerCall> {
        let (uses, call) = &mut self.slots[id.slot];
        call.as_mut().filter(|_| *uses == id.uses)
    }

    fn take(&mut self, id: PeerCallId) -> Option<PeerCall> {
        self.get(id)?;
        self.slots.release(id.slot);
        self.slots[id.slot].1.take()
    }

    fn iter(&self) -> impl Iterator<Item = (PeerCallId, &PeerCall)> {
        self.slots.iter().filter_map(|(slot, (uses, call))| {
            let id = PeerCallId { slot, uses: *uses };
            Some((id, call.as_ref()?))
        })
    }
}

impl Cluster {
    /// Sends an inter-broker request, and starts its timeout.
    pub(super) fn send_to_peer(
        &mut self,
        ctx: &mut Context<'_>,
        (from, to): (BrokerIndex, BrokerIndex),
        request: PeerRequest,
    ) -> PeerCallId {
        let parts = match &request {
            PeerRequest::Add(add) => add.participants.len(),
            PeerRequest::Markers(orders) => orders.len(),
        };
        let id = self.transactions.peers.open(PeerCall {
            from,
            to,
            stage: Stage::Requested,
            request,
            errors: vec![None; parts],
        });
        let bytes = CALL_BYTES + PART_BYTES * parts as u32;
        carry(ctx, (from, to), Message::PeerRequest(id), bytes);
        let requests = &self.brokers[from.index()].settings.requests;
        let expires = ctx.now + SimSpan::from_millis(requests.request_timeout_ms);
        let event = Event::PeerCallExpired(id);
        ctx.queue.push(expires, Rank::broker(from), event);
        id
    }

    /// Delivers a broker's message to itself, or the local failure of a call.
    pub(in crate::sim::cluster) fn on_loopback(&mut self, ctx: &mut Context<'_>, message: Message) {
        let broker = match message {
            Message::PeerRequest(id) => self.peer_ends(id).map(|(_, to)| to),
            Message::PeerResponse(id) => self.peer_ends(id).map(|(from, _)| from),
            _ => None,
        };
        if let Some(broker) = broker {
            self.on_message(ctx, broker, message);
        }
    }

    /// Handles a call at its receiver.
    pub(in crate::sim::cluster) fn on_peer_request(
        &mut self,
        ctx: &mut Context<'_>,
        id: PeerCallId,
    ) {
        let Some(call) = self.transactions.peers.get(id) else {
            return;
        };
        if call.stage == Stage::Responded {
            return;
        }
        let at = call.to;
        if matches!(
            self.brokers[at.index()].process,
            Process::Down | Process::Starting
        ) {
            return self.lose_peer_call(ctx, id);
        }
        match call.request.clone() {
            PeerRequest::Add(add) => self.on_add(ctx, (at, id), add),
            PeerRequest::Markers(orders) => self.write_markers(ctx, (at, id), &orders),
        }
    }

    /// Sends the response to a call.
    pub(super) fn respond_to_peer(
        &mut self,
        ctx: &mut Context<'_>,
        id: PeerCallId,
        errors: Vec<Option<ErrorCode>>,
    ) {
        let Some(call) = self.transactions.peers.get_mut(id) else {
            return;
        };
        if call.stage == Stage::Responded {
            return;
        }
        call.stage = Stage::Responded;
        call.errors = errors;
        let ends = (call.to, call.from);
        let bytes = CALL_BYTES;
        carry(ctx, ends, Message::PeerResponse(id), bytes);
    }

    /// Fails a lost or timed-out call with a network error, after one link latency.
    pub(in crate::sim) fn lose_peer_call(&mut self, ctx: &mut Context<'_>, id: PeerCallId) {
        let Some(call) = self.transactions.peers.get_mut(id) else {
            return;
        };
        call.stage = Stage::Responded;
        call.errors.fill(Some(ErrorCode::NetworkException));
        let from = call.from;
        let to = call.to;
        let latency = ctx.network.latency(ctx.network.replica(from, to));
        let trip = if from == to { LOOPBACK } else { latency };
        let event = Event::Loopback(Message::PeerResponse(id));
        ctx.queue.push(ctx.now + trip, Rank::broker(to), event);
    }

    /// Handles a response at the sender.
    pub(in crate::sim::cluster) fn on_peer_response(
        &mut self,
        ctx: &mut Context<'_>,
        id: PeerCallId,
    ) {
        let Some(call) = self.transactions.peers.take(id) else {
            return;
        };
        match call.request {
            PeerRequest::Add(add) => self.on_add_response(ctx, call.from, &add, &call.errors),
            PeerRequest::Markers(orders) => {
                self.on_markers_response(ctx, (call.from, call.to), &orders, &call.errors);
            }
        }
    }

    /// Drops the calls that a dead broker sent, and fails those that were sent to it.
    pub(super) fn drop_peer_calls(&mut self, ctx: &mut Context<'_>, at: BrokerIndex) {
        let calls = self.transactions.peers.iter();
        let ends: Vec<_> = calls.map(|(id, call)| (id, call.from, call.to)).collect();
        for (id, from, to) in ends {
            if from == at {
                self.transactions.peers.take(id);
            } else if to == at {
                self.lose_peer_call(ctx, id);
            }
        }
        self.transactions
            .marker_waits
            .retain(|wait| self.transactions.peers.get(wait.call).is_some());
        self.transactions.queues.retain(|(from, _), _| *from != at);
    }
}

/// Sends a message from one broker to another, or to itself.
fn carry(
    ctx: &mut Context<'_>,
    (from, to): (BrokerIndex, BrokerIndex),
    message: Message,
    bytes: u32,
) {
    if from == to {
        let event = Event::Loopback(message);
        return ctx
            .queue
            .push(ctx.now + LOOPBACK, Rank::broker(from), event);
    }
    let socket = ctx.network.peer_socket(from, to);
    let transit = ctx
        .network
        .transmit(socket, Direction::between(from, to), ctx.now, bytes);
    ctx.queue
        .push(transit.arrives, Rank::broker(from), Event::Deliver(message));
}

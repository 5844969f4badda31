//! Delivers network messages to a producer's client, or queues them while it is paused or busy.

use super::Producer;
use super::connections::Connections;
use super::dialect::{Dialect, Library, with_client};
use crate::sim::fact::Disconnect;
use crate::sim::ids::BrokerIndex;
use crate::sim::producer::wire::ClosedBy;
use crate::sim::protocol::request::RequestId;
use crate::sim::runtime::context::Context;
use crate::sim::runtime::event::Message;
use crate::sim::runtime::speedup::Speedup;
use crate::sim::time::SimTime;
use crate::sim::view::ProcessState;

impl Producer {
    pub(super) fn receive(&mut self, ctx: &mut Context<'_>, message: Message) {
        let is_busy =
            |client: &Library| with_client!(client, client => client.busy_until(ctx.now)).is_some();
        let waits = match self.state {
            ProcessState::Paused => true,
            ProcessState::Running => {
                !self.stalled.is_empty() || self.client.as_ref().is_some_and(is_busy)
            }
            _ => false,
        };
        if waits {
            self.stalled.push_back(message);
        } else {
            self.read(ctx, message);
        }
    }

    /// The link to a broker has become faster, so a request that is being written ends sooner.
    pub(crate) fn speed_up_writes(
        &mut self,
        ctx: &mut Context<'_>,
        broker: BrokerIndex,
        speedup: &Speedup,
    ) {
        let Some(client) = &mut self.client else {
            return;
        };
        with_client!(client, client => {
            let regular = client.connections().slot_of(broker);
            for slot in [Connections::bootstrap_slot(broker), regular] {
                let connection = client.connections_mut().get_mut(slot);
                if ctx.now < connection.writable_at {
                    connection.writable_at = speedup.apply(connection.writable_at);
                    if let Some(last) = connection.in_flight.back_mut() {
                        last.written = speedup.apply(last.written);
                    }
                    client.wake_for(slot, ctx.now);
                }
            }
        });
        self.schedule(ctx);
    }

    /// When a running process can read the messages that wait for it.
    #[inline]
    pub(super) fn reads_at(&self) -> SimTime {
        match &self.client {
            Some(client) if !self.stalled.is_empty() => {
                with_client!(client, client => client.busy_until(SimTime::ZERO))
                    .unwrap_or(SimTime::ZERO)
            }
            _ => SimTime::NEVER,
        }
    }

    /// Reads one queued message if the client is idle. Returns whether it did.
    #[inline]
    pub(super) fn read_stalled(&mut self, ctx: &mut Context<'_>) -> bool {
        let is_idle = |client: &Library| {
            with_client!(client, client => client.busy_until(ctx.now)).is_none()
                && with_client!(client, client => client.wakes_at()) > ctx.now
        };
        if self.stalled.is_empty() || !self.client.as_ref().is_some_and(is_idle) {
            return false;
        }
        if let Some(message) = self.stalled.pop_front() {
            self.read(ctx, message);
        }
        true
    }

    fn read(&mut self, ctx: &mut Context<'_>, message: Message) {
        let channel = match message {
            Message::Response(id) => ctx.requests.get(id).channel,
            Message::Accepted(channel)
            | Message::Refused(channel)
            | Message::SynTimeout(channel)
            | Message::Reset(channel) => channel,
            _ => return,
        };
        let is_current =
            |client: &Library| with_client!(client, client => client.is_current(channel));
        let Some(client) = self.client.as_mut().filter(|client| is_current(client)) else {
            if let Message::Response(id) = message {
                ctx.requests.release(id);
            }
            return;
        };
        with_client!(client, client => read(&mut **client, ctx, channel.slot, message));
        self.after(ctx);
    }
}

/// Handles a message on a current connection.
fn read<C: Dialect>(client: &mut C, ctx: &mut Context<'_>, slot: u16, message: Message) {
    match message {
        Message::Response(id) => return read_response(client, ctx, slot, id),
        Message::Accepted(_) => client.on_accepted(ctx, slot),
        Message::Refused(_) => client.disconnect(ctx, slot, Disconnect::Refused),
        Message::SynTimeout(_) => client.connections_mut().send_syn(ctx, slot),
        Message::Reset(_) => {
            client.connections().abandon_writes(ctx, slot);
            client
                .connections()
                .discard_unsent(ctx, slot, ClosedBy::Peer);
            client.disconnect(ctx, slot, Disconnect::Reset);
        }
        _ => {}
    }
    client.run_threads(ctx);
}

/// Any response shows how far the broker has read. For `acks=0` it is only a TCP window update.
fn read_response<C: Dialect>(client: &mut C, ctx: &mut Context<'_>, slot: u16, id: RequestId) {
    let request = ctx.requests.get(id);
    let connection = client.connections_mut().get_mut(slot);
    let was_full = connection.is_socket_full();
    connection.read = connection.read.max(request.stream_end);
    if !request.is_unanswered() {
        return client.on_response(ctx, id);
    }
    ctx.requests.release(id);
    if was_full {
        client.wake_for(slot, ctx.now);
        client.run_threads(ctx);
    }
}

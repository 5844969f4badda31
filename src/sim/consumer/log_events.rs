//! The events that a simulated Java consumer writes to its client log, such as disconnects.

use crate::sim::command::operation::{Address, AddressFault};
use crate::sim::config::host::ClientIndex;
use crate::sim::consumer::Consumer;
use crate::sim::consumer::in_flight::Sent;
use crate::sim::fact::log_event::{
    ConsumerEvent, Endpoint, LogEvent, NetworkEvent, Position, Process,
};
use crate::sim::fact::{Disconnect, Node};
use crate::sim::ids::{BrokerIndex, PartitionIndex};
use crate::sim::runtime::context::Context;
use crate::sim::runtime::network::Lane;

impl Consumer {
    #[cold]
    pub(super) fn log(&self, ctx: &mut Context<'_>, event: ConsumerEvent) {
        ctx.log(Process::Consumer(self.me), None, LogEvent::Consumer(event));
    }

    #[cold]
    pub(super) fn log_network(&self, ctx: &mut Context<'_>, event: NetworkEvent) {
        ctx.log(Process::Consumer(self.me), None, LogEvent::Network(event));
    }

    pub(super) fn endpoint(&self, broker: BrokerIndex, lane: Lane) -> Endpoint {
        match (lane, &self.metadata.image) {
            (Lane::Bootstrap, _) => Endpoint::Coordinator(broker),
            (_, None) => Endpoint::Node(Node::Bootstrap(broker)),
            (_, Some(_)) => Endpoint::Node(Node::Broker(broker)),
        }
    }

    /// Logs a disconnect caused by the failure of `sent`.
    pub(super) fn log_disconnect(&self, ctx: &mut Context<'_>, sent: Sent, why: Disconnect) {
        let to = self.endpoint(sent.broker, sent.lane);
        let address = match to {
            Endpoint::Node(Node::Bootstrap(_)) => Address::Bootstrap,
            _ => Address::Advertised(sent.broker),
        };
        let fault = ctx.address_fault(ClientIndex::Consumer(self.me), address);
        let event = if why == Disconnect::Refused && fault == Some(AddressFault::Unresolvable) {
            NetworkEvent::UnknownHost(to)
        } else if why == Disconnect::Refused && address.is_wrong(fault) {
            NetworkEvent::WrongAddress(to)
        } else {
            NetworkEvent::Disconnected(to, why, ctx.now.since(sent.at).as_millis())
        };
        self.log_network(ctx, event);
    }

    /// A fetch position for the log, at the leader that responded.
    pub(super) fn position(
        &self,
        partition: PartitionIndex,
        offset: u64,
        leader: BrokerIndex,
    ) -> Position {
        let known = self
            .metadata
            .image
            .as_ref()
            .and_then(|it| it.find(partition));
        Position {
            partition,
            offset,
            leader,
            epoch: known.map_or(0, |it| it.epoch),
        }
    }
}

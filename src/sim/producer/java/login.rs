//! The Java producer's TLS and SASL handshakes and re-authentication, and how their failures reach
//! the application.
//!
//! Source: `NetworkClient.processDisconnection`, `Metadata.fatalError`, `Sender.runOnce`.

use crate::kafka::listeners::Disagreement;
use crate::kafka::wire::api_versions_request_bytes;
use crate::sim::fact::log_event::{Endpoint, NetworkEvent};
use crate::sim::fact::{Disconnect, Fact};
use crate::sim::producer::connections::Slot;
use crate::sim::producer::java::client::{Client, Wakeup};
use crate::sim::producer::java::idempotence::ProducerIdState;
use crate::sim::protocol::request::ApiKey;
use crate::sim::runtime::access::Progress;
use crate::sim::runtime::context::Context;
use crate::sim::time::SimTime;
use crate::sim::view::ConnectionState;

impl Client {
    /// Starts the handshake once TCP is established.
    pub(crate) fn on_accepted(&mut self, ctx: &mut Context<'_>, slot: Slot) {
        if self.connections.get(slot).state == ConnectionState::Connecting {
            self.shake_hands(ctx, slot);
        }
    }

    /// Re-authenticates if the connection's session is about to expire, and says whether it does.
    pub(super) fn renews_session(&mut self, ctx: &mut Context<'_>, slot: Slot) -> bool {
        let handshake = &mut self.connections.get_mut(slot).handshake;
        let renews = handshake.begin_renewal(ctx.now);
        if renews {
            self.shake_hands(ctx, slot);
        }
        renews
    }

    /// Whether the step in flight counts as a request in metrics. TLS and SASL exchanges do not.
    pub(super) fn is_measured(&self, slot: Slot) -> bool {
        self.connections
            .get(slot)
            .handshake
            .is_at_last_step(self.connections.transport)
    }

    #[cold]
    pub(super) fn shake_hands(&mut self, ctx: &mut Context<'_>, slot: Slot) {
        match self.connections.shake_hands(ctx, slot) {
            Progress::Exchange(delay) => {
                let id = self
                    .connections
                    .open_request(ctx, slot, ApiKey::ApiVersions);
                let bytes = api_versions_request_bytes(self.client_id.len() as u32);
                if self.is_measured(slot) {
                    // From the ApiVersions request on, the request timeout applies.
                    let connection = self.connections.get_mut(slot);
                    connection.setup_deadline_ms = u64::MAX;
                    connection.setup_failures = 0;
                    self.metrics
                        .request_sent(slot as usize, bytes, ctx.now.as_millis());
                }
                self.connections
                    .write(ctx, (id, bytes), ctx.now + delay, SimTime::NEVER);
            }
            Progress::Ready if self.connections.get(slot).handshake.is_renewal() => {}
            Progress::Ready => {
                self.connections.get_mut(slot).failed_attempts = 0;
                self.authentication_errors.remove(&slot);
                let producer = self.me;
                let node = self.connections.node_of(slot);
                ctx.fact(self.rank, Fact::Connected { producer, node });
            }
            Progress::Closed(disagreement) => {
                // The client took the connection for ready, which reset its backoff.
                if disagreement == Disagreement::SaslMissing {
                    self.connections.get_mut(slot).failed_attempts = 0;
                }
                self.disconnect(ctx, slot, Disconnect::Reset);
                if disagreement == Disagreement::TlsUnexpected {
                    let to = Endpoint::Node(self.connections.node_of(slot));
                    self.log_network(ctx, NetworkEvent::ClosedInHandshake(to));
                }
            }
            Progress::Failed(exception) => {
                // This counts twice towards the reconnect backoff: here and as a disconnect.
                let connection = self.connections.get_mut(slot);
                connection.failed_attempts = connection.failed_attempts.saturating_add(1);
                self.disconnect(ctx, slot, Disconnect::Reset);
                self.authentication_errors.insert(slot, exception.clone());
                let to = Endpoint::Node(self.connections.node_of(slot));
                self.log_network(
                    ctx,
                    NetworkEvent::AuthenticationFailed(to, exception.clone()),
                );
                self.metadata.authentication_error = Some(exception);
                self.wakeups.push(Wakeup::Metadata);
                // The sender loses its InitProducerId request to the exception and never makes
                // another, so this client cannot send again.
                if self.transaction.is_none() && self.idempotence.state == ProducerIdState::Wanted {
                    self.idempotence.state = ProducerIdState::Lost;
                }
            }
        }
    }
}

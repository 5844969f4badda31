//! The text, severity and description of each symptom.

use super::kind::Severity;
use crate::insight::names;
use crate::sim::config::Config;
use crate::sim::environment::ClientIndex;
use crate::sim::symptom::{BOOTSTRAP_ADDRESS, Symptom, SymptomKind};
use crate::text::strings::escaped;

impl SymptomKind {
    /// Severity and meaning.
    pub(crate) const fn definition(self) -> (Severity, &'static str) {
        match self {
            Self::RequestDelayed => (
                Severity::Notice,
                "A `request delay` command met its request.",
            ),
            Self::LateRequest => (
                Severity::Warning,
                "A request arrived on a connection that its producer has replaced.",
            ),
            Self::ConnectionDropped => (
                Severity::Warning,
                "A middlebox dropped a request on a connection that had been idle.",
            ),
            Self::IdleConnectionClosed => (
                Severity::Info,
                "A broker closed a connection after its `connections.max.idle.ms`.",
            ),
            Self::ConnectFailed => (
                Severity::Warning,
                "A bootstrap or advertised address is refused, silent or unresolvable.",
            ),
            Self::AuthenticationFailed => (
                Severity::Error,
                "A TLS handshake or SASL authentication failed.",
            ),
            Self::AuthorizationFailed => (
                Severity::Error,
                "A broker denied a request for lack of an ACL.",
            ),
            Self::LogDirectoryFailed => (
                Severity::Error,
                "A broker halted, or could not start, because its disk is full.",
            ),
            Self::LogRecovery => (
                Severity::Notice,
                "A broker recovers its logs after an unclean shutdown.",
            ),
            Self::OutOfMemory => (Severity::Error, "Producer state exhausted a broker's heap."),
        }
    }

    /// Whether a client or broker would log it. The others happen unseen, in the network.
    pub(crate) const fn is_logged(self) -> bool {
        !matches!(
            self,
            Self::RequestDelayed | Self::LateRequest | Self::ConnectionDropped
        )
    }
}

pub(crate) fn client_name(client: ClientIndex, config: &Config) -> String {
    match client {
        ClientIndex::Producer(producer) => names::producer(config, producer).to_owned(),
        ClientIndex::Consumer(consumer) => names::consumer(config, consumer),
    }
}

impl Symptom {
    pub(crate) fn text(&self, config: &Config) -> String {
        let (broker, detail) = (names::broker(config, self.broker), escaped(&self.detail));
        let Some(client) = self.client.map(|client| client_name(client, config)) else {
            return format!("broker {broker}: {detail}");
        };
        match self.kind {
            SymptomKind::IdleConnectionClosed => {
                format!("broker {broker} closed an idle connection of {client} ({detail})")
            }
            SymptomKind::ConnectFailed if detail.starts_with(BOOTSTRAP_ADDRESS) => {
                format!("{client} cannot connect: {detail}")
            }
            SymptomKind::ConnectFailed => {
                format!("{client} cannot connect to broker {broker}: {detail}")
            }
            SymptomKind::AuthenticationFailed => {
                format!("{client} cannot authenticate with broker {broker}: {detail}")
            }
            _ => format!("{client} to broker {broker}: {detail}"),
        }
    }
}

//! The message, severity and description of each symptom: an event caused by the environment, such
//! as a failed TLS handshake, a denied ACL or a full disk.

use std::fmt;

use super::kind::Severity;
use crate::insight::observation::message::Message;
use crate::insight::observation::names;
use crate::sim::command::operation::{Address, AddressFault};
use crate::sim::config::Config;
use crate::sim::config::host::ClientIndex;
use crate::sim::fact::SkippedMarker;
use crate::sim::fact::symptom::{Detail, Symptom, SymptomKind};
use crate::text::strings::escaped;

const NO_SPACE: &str = "java.io.IOException: No space left on device";

impl SymptomKind {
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
            Self::ProtocolMismatch => (
                Severity::Error,
                "A client's `security.protocol` is not that of the broker's listener.",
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

    /// Whether a client or broker would log the symptom. The others occur silently in the network.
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
    /// The text of its event, which expectations can match.
    pub(crate) fn text(&self, config: &Config) -> String {
        self.describe(config, "").text
    }

    /// The same with the client's name in quotes, for warnings and causal chains.
    pub(crate) fn message(&self, config: &Config) -> Message {
        self.describe(config, "`")
    }

    fn describe(&self, config: &Config, quote: &str) -> Message {
        let broker = names::broker(config, self.broker);
        let detail = escaped(&self.detail.to_string());
        let Some(client) = self.client.map(|client| client_name(client, config)) else {
            return Message::new(format!("broker {broker}: {detail}"));
        };
        let client = format!("{quote}{client}{quote}");

        match self.detail {
            Detail::IdleConnectionClosed(_) => Message::new(format!(
                "broker {broker} closed an idle connection of {client} ({detail})"
            )),
            Detail::ConnectFailed(Address::Bootstrap, _) => {
                Message::new(format!("{client} cannot connect")).because(format!(": {detail}"))
            }
            Detail::ConnectFailed(..) | Detail::ProtocolMismatch(_) => {
                Message::new(format!("{client} cannot connect to broker {broker}"))
                    .because(format!(": {detail}"))
            }
            Detail::AuthenticationFailed { .. } => {
                Message::new(format!("{client} cannot authenticate with broker {broker}"))
                    .and(format!(": {detail}"))
            }
            _ if quote.is_empty() => Message::new(format!("{client} to broker {broker}: {detail}")),
            _ => Message::new(format!("between {client} and broker {broker}, {detail}")),
        }
    }
}

/// In Kafka's wording, where it has one.
impl fmt::Display for Detail {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::RequestDelayed(delay) => {
                let api = delay.api;
                let millis = delay.by.as_millis();
                write!(f, "the network holds its {api} request for {millis} ms")
            }
            Self::LateRequest(api) => write!(
                f,
                "its {api} request arrived on a connection that the client has replaced"
            ),
            Self::ConnectionDropped(idle) => {
                f.write_str("a middlebox drops requests on a connection that was idle")?;
                idle.map_or(Ok(()), |it| write!(f, " for {} s", it.as_millis() / 1_000))
            }
            Self::IdleConnectionClosed(timeout) => {
                write!(f, "connections.max.idle.ms={}", timeout.as_millis())
            }
            Self::ConnectFailed(address, fault) => {
                let which = match address {
                    Address::Bootstrap => "bootstrap",
                    Address::Advertised(_) => "advertised",
                };
                let what = match fault {
                    AddressFault::Refused => "refuses connections",
                    AddressFault::Dropped => "does not respond",
                    AddressFault::Unresolvable => "does not resolve",
                };
                write!(f, "the {which} address {what}")
            }
            Self::AuthenticationFailed { exception, .. } => {
                write!(f, "{}: {}", exception.name(), exception.text)
            }
            Self::ProtocolMismatch(it) => write!(
                f,
                "its security.protocol is {}, but the listener's is {}",
                it.client, it.listener
            ),
            Self::AuthorizationFailed(denial) => {
                let principal = &denial.principal;
                let operation = denial.operation;
                let (kind, name) = &denial.resource;
                write!(f, "{principal} is denied {operation} on {kind} {name}")
            }
            Self::LogDirectoryFailed { is_starting: true } => {
                write!(f, "startup failed ({NO_SPACE})")
            }
            Self::LogDirectoryFailed { is_starting: false } => write!(
                f,
                "Shutdown broker because all log dirs have failed ({NO_SPACE})"
            ),
            Self::LogRecovery { logs, took } => write!(
                f,
                "recovering {logs} logs after an unclean shutdown takes {} ms",
                took.as_millis()
            ),
            Self::OutOfMemory { producer_ids } => write!(
                f,
                "java.lang.OutOfMemoryError: Java heap space ({producer_ids} producer ids)"
            ),
        }
    }
}

impl SkippedMarker {
    pub(crate) fn text(&self, config: &Config) -> String {
        format!(
            "the coordinator skipped the {} marker of transaction {} on {}, which had no leader",
            self.result.name(),
            names::shown(&self.transactional_id),
            names::partition(config, self.partition),
        )
    }
}

//! A broker's listeners, and how a client fails when its `security.protocol` does not match.

use super::transport::ClientTransport;

/// The keys of [`Listeners`] that Kafka can change while a broker runs.
pub(crate) const DYNAMIC_KEYS: [&str; 2] = ["listeners", "listener.security.protocol.map"];

#[derive(Clone, Copy, Debug, PartialEq, Hash, Eq, strum::Display, strum::EnumString)]
#[strum(serialize_all = "SCREAMING_SNAKE_CASE", ascii_case_insensitive)]
pub(crate) enum SecurityProtocol {
    Plaintext,
    Ssl,
    SaslPlaintext,
    SaslSsl,
}

impl SecurityProtocol {
    pub(crate) const fn of(client: ClientTransport) -> Self {
        match (client.sasl, client.tls) {
            (None, None) => Self::Plaintext,
            (None, Some(_)) => Self::Ssl,
            (Some(_), None) => Self::SaslPlaintext,
            (Some(_), Some(_)) => Self::SaslSsl,
        }
    }

    const fn has_tls(self) -> bool {
        matches!(self, Self::Ssl | Self::SaslSsl)
    }

    pub(crate) const fn has_sasl(self) -> bool {
        matches!(self, Self::SaslPlaintext | Self::SaslSsl)
    }
}

/// The listeners that clients can use, with the one between brokers last. If a configuration names
/// none, the broker accepts every protocol.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Listeners(Vec<Listener>);

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
struct Listener {
    /// As advertised.
    port: Option<u16>,
    /// `None` if `listener.security.protocol.map` does not say; it then accepts every protocol.
    protocol: Option<SecurityProtocol>,
}

/// A client and the listener that it reaches have different protocols.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub struct Mismatch {
    pub(crate) client: SecurityProtocol,
    pub(crate) listener: SecurityProtocol,
}

/// The first step of a connection at which the two sides disagree.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Disagreement {
    /// The broker closes the connection at the client's first request.
    TlsMissing,
    /// The broker reads the TLS `ClientHello` as an oversized request, and closes.
    TlsUnexpected,
    /// The broker answers `ApiVersions`, and closes at the next request.
    SaslMissing,
    /// The broker answers `SaslHandshake` with `ILLEGAL_SASL_STATE`.
    SaslUnexpected,
}

impl Mismatch {
    pub(crate) const fn disagreement(self) -> Disagreement {
        match (self.client.has_tls(), self.listener.has_tls()) {
            (false, true) => Disagreement::TlsMissing,
            (true, false) => Disagreement::TlsUnexpected,
            _ if self.listener.has_sasl() => Disagreement::SaslMissing,
            _ => Disagreement::SaslUnexpected,
        }
    }
}

impl Listeners {
    /// Reads a broker configuration, whose values `text` looks up.
    pub(crate) fn of<'a>(text: impl Fn(&'static str) -> Option<&'a str>) -> Self {
        let items = |key| text(key).unwrap_or("").split(',').map(str::trim);
        let is_in = |key, name: &str| items(key).any(|it| it.eq_ignore_ascii_case(name));
        let protocol_of = |name: &str| {
            let mut pairs =
                items("listener.security.protocol.map").filter_map(|it| it.split_once(':'));
            let mapped = pairs.find(|(key, _)| key.trim().eq_ignore_ascii_case(name));
            mapped.map_or(name, |(_, it)| it.trim()).parse().ok()
        };
        let is_advertised = items("advertised.listeners").any(|it| it.contains("://"));
        let key = if is_advertised {
            "advertised.listeners"
        } else {
            "listeners"
        };
        let mut external = Vec::new();
        let mut internal = Vec::new();
        for (name, address) in items(key).filter_map(|it| it.split_once("://")) {
            let listener = Listener {
                port: port_of(address),
                protocol: protocol_of(name),
            };
            if is_in("inter.broker.listener.name", name) {
                internal.push(listener);
            } else if !is_in("controller.listener.names", name) && name != "CONTROLLER" {
                external.push(listener);
            }
        }
        external.append(&mut internal);
        Self(external)
    }

    /// The port of the first listener with this protocol.
    pub(crate) fn port_for(&self, protocol: SecurityProtocol) -> Option<u16> {
        self.0.iter().find(|it| it.protocol == Some(protocol))?.port
    }

    /// A client reaches the listener on its bootstrap port. Without one, it is assumed to reach a
    /// listener with its own protocol if there is any, and otherwise the first.
    pub(crate) fn mismatch(&self, transport: ClientTransport) -> Option<Mismatch> {
        let client = SecurityProtocol::of(transport);
        let port = transport.bootstrap_port;
        let on_port = self.0.iter().find(|it| port.is_some() && it.port == port);
        let suitable = || {
            self.0
                .iter()
                .find(|it| it.protocol.is_none_or(|it| it == client))
        };
        let listener = on_port.or_else(suitable).or(self.0.first())?.protocol?;
        (listener != client).then_some(Mismatch { client, listener })
    }
}

/// The port of `host:port`, or of the first address in a list.
pub(super) fn port_of(addresses: &str) -> Option<u16> {
    let first = addresses.split(',').next()?;
    first.rsplit_once(':')?.1.trim().parse().ok()
}

#[cfg(test)]
mod tests {
    use crate::kafka::config::{self, java};
    use crate::kafka::version::KafkaVersion;

    fn pairs(text: &str) -> Vec<(String, String)> {
        let pairs = text.split_whitespace().filter_map(|it| it.split_once('='));
        pairs.map(|(key, it)| (key.into(), it.into())).collect()
    }

    #[test]
    fn a_protocol_mismatch_is_reported_for_the_listener_chosen_by_port_or_protocol() {
        let named = "listeners=REPL://:9091,APPS://:9092,CTRL://:9093 \
            advertised.listeners=REPL://a:9091,APPS://a:443 controller.listener.names=CTRL \
            inter.broker.listener.name=REPL \
            listener.security.protocol.map=REPL:SSL,apps:SASL_SSL,CTRL:PLAINTEXT";
        let both = "listeners=PLAINTEXT://:9092,SSL://[::1]:9093";
        for (broker, client, expected) in [
            ("", "security.protocol=SSL", None),
            (both, "", None),
            (both, "security.protocol=ssl", None),
            (both, "bootstrap.servers=a:9093,b:9093", Some("SSL")),
            (both, "metadata.broker.list=a:9093", None),
            (both, "security.protocol=SASL_SSL", Some("PLAINTEXT")),
            (named, "", Some("SASL_SSL")),
            (named, "security.protocol=SSL", None),
            (
                named,
                "security.protocol=SSL bootstrap.servers=a:443",
                Some("SASL_SSL"),
            ),
            ("listeners=UNMAPPED://:9092", "security.protocol=SSL", None),
        ] {
            let (settings, _) = java::validate(KafkaVersion::DEFAULT, &pairs(client)).unwrap();
            let (server, _) =
                config::broker::validate(KafkaVersion::DEFAULT, &pairs(broker)).unwrap();
            let found = server.listeners.mismatch(settings.transport);
            let found = found.map(|it| it.listener.to_string());
            assert_eq!(found.as_deref(), expected, "{broker} and {client}");
        }
    }
}

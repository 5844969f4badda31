//! Converts a client's parsed configuration values to its socket buffers and security protocol.

use super::values::Values;
use crate::kafka::listeners::port_of;
use crate::kafka::transport::{Buffers, ClientTransport, Mechanism, Tls};

/// The transport of a Java producer or consumer.
pub(super) fn java(values: &Values) -> ClientTransport {
    let servers = values.list("bootstrap.servers");
    ClientTransport {
        buffers: buffers(values, "send.buffer.bytes", "receive.buffer.bytes"),
        tls: tls(values),
        sasl: sasl(values, "sasl.mechanism"),
        is_java: true,
        bootstrap_port: servers.first().and_then(|it| port_of(it)),
        api_versions_timeout_ms: 0,
    }
}

pub(super) fn rdkafka(values: &Values) -> ClientTransport {
    ClientTransport {
        buffers: buffers(
            values,
            "socket.send.buffer.bytes",
            "socket.receive.buffer.bytes",
        ),
        tls: tls(values),
        sasl: sasl(values, "sasl.mechanisms"),
        is_java: false,
        bootstrap_port: values.text("metadata.broker.list").and_then(port_of),
        api_versions_timeout_ms: values.or_zero("api.version.request.timeout.ms"),
    }
}

fn buffers(values: &Values, send: &str, receive: &str) -> Buffers {
    Buffers::new(values.or_zero(send), values.or_zero(receive))
}

fn protocol(values: &Values) -> String {
    let protocol = values.text("security.protocol").unwrap_or_default();
    protocol.to_ascii_uppercase()
}

fn tls(values: &Values) -> Option<Tls> {
    let tls = if values.sets_any("ssl.keystore.") || values.sets_any("ssl.certificate.") {
        Tls::Mutual
    } else {
        Tls::OneWay
    };
    protocol(values).ends_with("SSL").then_some(tls)
}

/// A custom mechanism takes one exchange, like PLAIN.
fn sasl(values: &Values, key: &str) -> Option<Mechanism> {
    let known = values.text(key).and_then(|it| it.parse().ok());
    let mechanism = known.unwrap_or(Mechanism::Plain);
    protocol(values).starts_with("SASL").then_some(mechanism)
}

//! Converts parsed configuration values to the socket buffers and security of a client or broker.

use super::values::Values;
use crate::kafka::listeners::port_of;
use crate::kafka::transport::{BrokerTransport, Buffers, ClientTransport, Mechanism, Tls};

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

pub(super) fn broker(values: &Values) -> BrokerTransport {
    let fetcher_bytes = values.or_zero("replica.socket.receive.buffer.bytes");
    BrokerTransport {
        listener: buffers(
            values,
            "socket.send.buffer.bytes",
            "socket.receive.buffer.bytes",
        ),
        fetcher_window: Buffers::new(0, fetcher_bytes).receive_window,
        session_ms: values
            .unsigned("connections.max.reauth.ms")
            .filter(|&ms| ms > 0),
        failure_delay_ms: values.or_zero("connection.failed.authentication.delay.ms"),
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

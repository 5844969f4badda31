//! Socket buffers, and TLS and SASL handshake steps, derived from client and broker configurations.

use super::config::catalog::Pairs;

/// `net.core.wmem_max` and `rmem_max` of the recorded kernel: the largest size a process can set.
const EXPLICIT_BUFFER_MAX: u32 = 4 << 20;
/// The smallest buffer that Linux grants.
const EXPLICIT_BUFFER_MIN: u32 = 2_304;
/// A write that finds room in the send buffer may exceed it by one segmentation offload unit.
const SEND_OVERSHOOT: u32 = 64 << 10;
/// Payload per round trip when Linux sizes a buffer itself. Calibrated with the `throughput` probe.
const AUTOMATIC_WINDOW: u32 = 2_560_000;
/// Payload that a send buffer holds on the slowest link if Linux sizes it. On faster links it also
/// holds `AUTOMATIC_BUFFER_SECONDS` of traffic. Both are calibrated with the `slow-link` probe.
const AUTOMATIC_BUFFER_MIN: u32 = 80 << 10;
const AUTOMATIC_BUFFER_SECONDS: f64 = 0.12;

/// How one end of a connection is configured.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Buffers {
    /// Bytes that it can have sent without a TCP acknowledgement.
    pub(crate) send_window: u32,
    /// Bytes that it lets its peer have in flight.
    pub(crate) receive_window: u32,
    pub(crate) send_buffer: SendBuffer,
}

/// The payload that a socket takes from a writer, until TCP has acknowledged it.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct SendBuffer {
    /// Bytes that fit on any link.
    pub(crate) bytes_min: u32,
    /// Bytes that fit on the fastest link.
    bytes_max: u32,
}

/// A client's sockets and security protocol.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct ClientTransport {
    pub(crate) buffers: Buffers,
    pub(crate) tls: Option<Tls>,
    pub(crate) sasl: Option<Mechanism>,
    pub(crate) is_java: bool,
    /// The port of the first bootstrap server, if one is given.
    pub(crate) bootstrap_port: Option<u16>,
    /// librdkafka's `api.version.request.timeout.ms`.
    pub(crate) api_versions_timeout_ms: u32,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Tls {
    /// Only the broker presents a certificate.
    OneWay,
    Mutual,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, strum::Display, strum::EnumString)]
#[strum(serialize_all = "UPPERCASE", ascii_case_insensitive)]
pub(crate) enum Mechanism {
    Plain,
    #[strum(serialize = "SCRAM-SHA-256")]
    ScramSha256,
    #[strum(serialize = "SCRAM-SHA-512")]
    ScramSha512,
    OauthBearer,
    Gssapi,
    #[strum(serialize = "AWS_MSK_IAM")]
    AwsMskIam,
}

/// One round trip of a connection's setup, after TCP's.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum HandshakeStep {
    Tls,
    ApiVersions,
    /// `SaslHandshake`, or a `SaslAuthenticate` before the last.
    SaslExchange,
    /// The `SaslAuthenticate` that proves the credentials.
    SaslProof,
}

/// A broker's listener and replica fetchers.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct BrokerTransport {
    pub(crate) listener: Buffers,
    /// `replica.socket.receive.buffer.bytes`, as a window.
    pub(crate) fetcher_window: u32,
    /// `connections.max.reauth.ms`, if sessions expire.
    pub(crate) session_ms: Option<u64>,
    /// `connection.failed.authentication.delay.ms`.
    pub(crate) failure_delay_ms: u64,
}

impl Buffers {
    /// Sizes of 0 and -1 leave the choice to the kernel.
    pub(super) fn new(send_bytes: i64, receive_bytes: i64) -> Self {
        Self {
            send_window: granted(send_bytes).map_or(AUTOMATIC_WINDOW, send_window),
            receive_window: granted(receive_bytes).map_or(AUTOMATIC_WINDOW, receive_window),
            send_buffer: granted(send_bytes).map_or(SendBuffer::AUTOMATIC, SendBuffer::fixed),
        }
    }
}

impl SendBuffer {
    const AUTOMATIC: Self = Self {
        bytes_min: AUTOMATIC_BUFFER_MIN,
        bytes_max: AUTOMATIC_WINDOW,
    };

    /// Linux doubles the size. A blocked writer refills that from two thirds, so five sixths are in
    /// use on average.
    fn fixed(size: u32) -> Self {
        let bytes = 2 * size * 5 / 6;
        Self {
            bytes_min: bytes,
            bytes_max: bytes,
        }
    }

    /// The seconds that a byte spends in the full buffer of a connection with this throughput.
    pub(crate) fn seconds(self, seconds_per_byte: f64) -> f64 {
        let grown = f64::from(self.bytes_min) * seconds_per_byte + AUTOMATIC_BUFFER_SECONDS;
        grown.min(f64::from(self.bytes_max) * seconds_per_byte)
    }
}

impl ClientTransport {
    /// Whether brokers learn who the client is.
    pub(crate) fn is_authenticated(self) -> bool {
        self.sasl.is_some() || self.tls == Some(Tls::Mutual)
    }

    /// The round trips of a new connection. Java's `SaslClientAuthenticator` sends an `ApiVersions`
    /// request of its own, before that of `NetworkClient`.
    pub(crate) fn handshake(self) -> impl Iterator<Item = HandshakeStep> {
        let tls = self.tls.map(|_| HandshakeStep::Tls);
        let again = (self.is_java && self.sasl.is_some()).then_some(HandshakeStep::ApiVersions);
        tls.into_iter()
            .chain([HandshakeStep::ApiVersions])
            .chain(self.authentication())
            .chain(again)
    }

    /// The SASL round trips, which a re-authentication repeats.
    pub(crate) fn authentication(self) -> impl Iterator<Item = HandshakeStep> {
        let exchanges = self.sasl.map_or(0, |mechanism| match mechanism {
            Mechanism::Plain | Mechanism::OauthBearer | Mechanism::AwsMskIam => 1,
            Mechanism::ScramSha256 | Mechanism::ScramSha512 => 2,
            Mechanism::Gssapi => 3,
        });
        std::iter::repeat_n(HandshakeStep::SaslExchange, exchanges)
            .chain(self.sasl.map(|_| HandshakeStep::SaslProof))
    }
}

fn granted(configured: i64) -> Option<u32> {
    let size = configured.clamp(EXPLICIT_BUFFER_MIN.into(), EXPLICIT_BUFFER_MAX.into());
    (configured > 0).then_some(size as u32)
}

/// Linux doubles the size, and wakes a writer only while less than two thirds of that is in use.
fn send_window(size: u32) -> u32 {
    size * 4 / 3 + SEND_OVERSHOOT.min(size)
}

/// Linux doubles the size and keeps part of it for bookkeeping. Calibrated with the windows that
/// the `throughput` probe saw advertised: about the configured size up to 64 KiB, and 131,070
/// bytes, or 1.28 times the size, for the broker's default.
fn receive_window(size: u32) -> u32 {
    if size <= 64 << 10 {
        size
    } else {
        size * 32 / 25
    }
}

/// The last value given for a key.
pub(crate) fn text<'a>(given: &'a Pairs, key: &str) -> Option<&'a str> {
    let found = given.iter().rev().find(|(name, _)| name == key);
    found.map(|(_, value)| value.trim())
}

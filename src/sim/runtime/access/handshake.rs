//! A simulated connection's TLS and SASL handshake: its round trips, their outcome, and each
//! client's error message for a failure.
//!
//! Source: `SaslClientAuthenticator`, `SslTransportLayer`, `rd_kafka_broker_connect_auth`.

use std::sync::Arc;

use crate::kafka::listeners::{Disagreement, Mismatch};
use crate::kafka::message::SSL_HANDSHAKE_FAILED;
use crate::kafka::rdkafka_error::RdkafkaError;
use crate::kafka::transport::{ClientTransport, HandshakeStep, Mechanism};
use crate::sim::command::operation::{Credential, Validity};
use crate::sim::config::host::ClientIndex;
use crate::sim::fact::Exception;
use crate::sim::fact::exception::Subclass;
use crate::sim::fact::symptom::{Detail, SymptomKind};
use crate::sim::ids::BrokerIndex;
use crate::sim::runtime::context::Context;
use crate::sim::time::{SimSpan, SimTime};

/// The share of a session's lifetime after which a client re-authenticates, in percent. librdkafka
/// uses this value; Java draws one between 85 and 95.
const RENEWAL_PERCENT: u64 = 90;

/// The progress of one connection's setup or re-authentication.
#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct Handshake {
    steps_done: u8,
    is_renewal: bool,
    /// The outcome of the step in flight.
    rejection: Option<Rejection>,
    /// Set if the step in flight meets a listener with another security protocol.
    mismatch: Option<Mismatch>,
    /// When the SASL session must be renewed before anything else is sent.
    renew_at: Option<SimTime>,
}

/// A connection's next step in the handshake.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Progress {
    /// Another round trip, whose response the broker delays by this much.
    Exchange(SimSpan),
    Ready,
    /// It failed, and the application or its error callback gets this exception.
    Failed(Arc<Exception>),
    /// The broker closed the connection without an explanation.
    Closed(Disagreement),
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Rejection {
    BrokerCertificate,
    ClientCertificate,
    Credentials,
}

impl Handshake {
    /// Starts a re-authentication if the session is about to expire, and returns whether it did.
    pub(crate) fn begin_renewal(&mut self, now: SimTime) -> bool {
        let is_due = self.renew_at.is_some_and(|at| at <= now);
        if is_due {
            *self = Self {
                is_renewal: true,
                ..Self::default()
            };
        }
        is_due
    }

    pub(crate) const fn is_renewal(self) -> bool {
        self.is_renewal
    }

    /// Whether the step in flight completes the setup of a new connection.
    pub(crate) fn is_at_last_step(self, transport: ClientTransport) -> bool {
        !self.is_renewal && usize::from(self.steps_done) == transport.handshake().count()
    }

    /// Advances the handshake, at its start and after each response.
    pub(crate) fn advance(
        &mut self,
        ctx: &mut Context<'_>,
        (client, broker): (ClientIndex, BrokerIndex),
        transport: ClientTransport,
    ) -> Progress {
        if let Some(mismatch) = self.mismatch {
            ctx.symptom((client, broker), Detail::ProtocolMismatch(mismatch));
            return outcome(mismatch.disagreement(), transport);
        }
        if let Some(rejection) = self.rejection {
            return self.reject(ctx, (client, broker), transport, rejection);
        }
        let access = &*ctx.access;
        let listener = ctx.config.broker_transport(broker);
        let now = ctx.now;
        let done = usize::from(self.steps_done);
        let step = if self.is_renewal {
            transport.authentication().nth(done)
        } else {
            transport.handshake().nth(done)
        };
        let mismatch = access.mismatch(ctx.config, (client, broker), transport);
        self.mismatch = mismatch.filter(|it| step == failing_step(it.disagreement()));
        if self.mismatch.is_some() {
            self.steps_done += 1;
            return Progress::Exchange(SimSpan::ZERO);
        }
        let Some(step) = step else {
            let session = listener.session_ms.filter(|_| transport.sasl.is_some());
            let lifetime =
                |ms: u64| SimSpan::from_millis(ms.saturating_mul(RENEWAL_PERCENT).div_ceil(100));
            self.renew_at = session.map(|ms| now + lifetime(ms));
            for kind in [
                SymptomKind::AuthenticationFailed,
                SymptomKind::ProtocolMismatch,
            ] {
                ctx.outbox
                    .symptoms
                    .resolve(kind, (client, broker), |_| true);
            }
            return Progress::Ready;
        };
        self.steps_done += 1;
        let identity = &access.clients[&client];
        self.rejection = match step {
            HandshakeStep::Tls if access.is_broker_certificate_expired(broker) => {
                Some(Rejection::BrokerCertificate)
            }
            // TLS 1.3 reports a rejected client certificate with the first response.
            HandshakeStep::ApiVersions if identity.certificate == Validity::Expired => {
                Some(Rejection::ClientCertificate)
            }
            HandshakeStep::SaslProof if identity.credentials == Validity::Expired => {
                Some(Rejection::Credentials)
            }
            _ => None,
        };
        let is_delayed = self.rejection == Some(Rejection::Credentials);
        Progress::Exchange(SimSpan::from_millis(if is_delayed {
            listener.failure_delay_ms
        } else {
            0
        }))
    }

    /// Reports a failed authentication.
    fn reject(
        self,
        ctx: &mut Context<'_>,
        (client, broker): (ClientIndex, BrokerIndex),
        transport: ClientTransport,
        rejection: Rejection,
    ) -> Progress {
        let exception = self.exception(rejection, transport);
        let principal = Some(ctx.access.principal(client).to_string());
        let credential = match rejection {
            Rejection::BrokerCertificate => Credential::BrokerCertificate(broker),
            Rejection::ClientCertificate => Credential::ClientCertificate(principal),
            Rejection::Credentials => Credential::Sasl(principal),
        };
        let reason = match rejection {
            Rejection::Credentials => self.invalid_credentials(transport).into(),
            _ => SSL_HANDSHAKE_FAILED.into(),
        };
        let detail = Detail::AuthenticationFailed {
            credential,
            exception: Arc::clone(&exception),
            reason,
        };
        ctx.symptom((client, broker), detail);
        Progress::Failed(exception)
    }

    fn exception(self, rejection: Rejection, transport: ClientTransport) -> Arc<Exception> {
        match (rejection, transport.is_java) {
            (Rejection::Credentials, true) => {
                Subclass::SaslAuthentication.exception(self.invalid_credentials(transport))
            }
            (Rejection::BrokerCertificate, true) => {
                Subclass::SslAuthentication.exception(SSL_HANDSHAKE_FAILED)
            }
            (Rejection::ClientCertificate, true) => {
                Subclass::SslAuthentication.exception("Failed to process post-handshake messages")
            }
            (Rejection::Credentials, false) => Exception::shared(
                RdkafkaError::Authentication,
                format!(
                    "SASL authentication error: {}",
                    self.invalid_credentials(transport)
                ),
            ),
            (Rejection::BrokerCertificate, false) => Exception::shared(
                RdkafkaError::Ssl,
                "SSL handshake failed: error:0A000086:SSL routines::certificate verify failed",
            ),
            (Rejection::ClientCertificate, false) => Exception::shared(
                RdkafkaError::Transport,
                "Receive failed: error:0A000416:SSL routines::ssl/tls alert certificate unknown",
            ),
        }
    }

    fn invalid_credentials(self, transport: ClientTransport) -> String {
        let again = if self.is_renewal { "re-" } else { "" };
        match transport.sasl {
            Some(Mechanism::Plain) | None => {
                "Authentication failed: Invalid username or password".to_owned()
            }
            Some(mechanism) => format!(
                "Authentication failed during {again}authentication due to invalid credentials with SASL mechanism {mechanism}"
            ),
        }
    }
}

/// The step that a mismatch fails. `None` is the first request after the handshake.
const fn failing_step(disagreement: Disagreement) -> Option<HandshakeStep> {
    match disagreement {
        Disagreement::TlsMissing => Some(HandshakeStep::ApiVersions),
        Disagreement::TlsUnexpected => Some(HandshakeStep::Tls),
        Disagreement::SaslMissing => None,
        Disagreement::SaslUnexpected => Some(HandshakeStep::SaslExchange),
    }
}

/// Only an unexpected SASL handshake gets a response.
fn outcome(disagreement: Disagreement, transport: ClientTransport) -> Progress {
    let Some(mechanism) = transport
        .sasl
        .filter(|_| disagreement == Disagreement::SaslUnexpected)
    else {
        return Progress::Closed(disagreement);
    };
    Progress::Failed(if transport.is_java {
        let text = format!(
            "Unexpected handshake request with client mechanism {mechanism}, enabled mechanisms \
             are []"
        );
        Subclass::IllegalSaslState.exception(text)
    } else {
        let text = format!(
            "SASL {mechanism} mechanism handshake failed: Broker: Request not valid in current \
             SASL state: broker's supported mechanisms: "
        );
        Exception::shared(RdkafkaError::Authentication, text)
    })
}

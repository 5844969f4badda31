//! The errors that applications see from a simulated client: Java exceptions and librdkafka codes.

use std::hash::{Hash, Hasher};
use std::sync::Arc;

use crate::kafka::exception::ExceptionClass;
use crate::kafka::message::{DISCONNECTED, NO_MEMORY_BEFORE_3_1};
use crate::kafka::rdkafka_error::RdkafkaError;

/// An exception as the application sees it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Exception {
    /// The exception class or error code.
    pub class: ErrorClass,
    /// The client's own text.
    pub text: String,
    /// The recovery that librdkafka's error flags call for. Java implies it by the class.
    pub remedy: Remedy,
}

pub(crate) const SSL_HANDSHAKE_FAILED: &str = "SSL handshake failed";
pub(crate) const SSL_POST_HANDSHAKE_FAILED: &str = "Failed to process post-handshake messages";
pub(crate) const SASL_UNEXPECTED: &str = "Unexpected handshake request with client mechanism";
pub(crate) const LOG_TRUNCATED: &str = "Truncated partitions detected with divergent offsets";
/// The subclasses that the released [`ExceptionClass`] lacks, each with its superclass.
pub(crate) const SUBCLASSES: [(&str, ExceptionClass); 4] = [
    (
        "SaslAuthenticationException",
        ExceptionClass::Authentication,
    ),
    ("SslAuthenticationException", ExceptionClass::Authentication),
    ("IllegalSaslStateException", ExceptionClass::Authentication),
    ("LogTruncationException", ExceptionClass::OffsetOutOfRange),
];

impl Exception {
    /// A shared exception without a remedy.
    pub(crate) fn shared(class: impl Into<ErrorClass>, text: impl Into<String>) -> Arc<Self> {
        Arc::new(Self {
            class: class.into(),
            text: text.into(),
            remedy: Remedy::None,
        })
    }

    /// Whether a record found no space in the client. For a Java client before 2.6, only the
    /// message distinguishes this from other timeouts.
    pub(crate) fn is_buffer_full(&self) -> bool {
        self.class == ExceptionClass::BufferExhausted.into()
            || self.class == RdkafkaError::QueueFull.into()
            || self.text.starts_with(NO_MEMORY_BEFORE_3_1)
    }

    /// Whether `request.timeout.ms` ended a Java batch's last attempt. Only the message
    /// distinguishes this from an expired batch.
    pub(crate) fn is_request_timeout(&self) -> bool {
        self.class == ExceptionClass::Timeout.into() && self.text.starts_with(DISCONNECTED)
    }

    /// The most specific name. One of [`SUBCLASSES`] follows from the message.
    pub(crate) fn name(&self) -> &'static str {
        let [sasl, ssl, illegal_state, truncation] = SUBCLASSES.map(|it| it.0);
        let is = |class| self.class == ErrorClass::Java(class);
        match self.text.as_str() {
            text if is(ExceptionClass::OffsetOutOfRange) && text.starts_with(LOG_TRUNCATED) => {
                truncation
            }
            _ if !is(ExceptionClass::Authentication) => self.class.name(),
            SSL_HANDSHAKE_FAILED | SSL_POST_HANDSHAKE_FAILED => ssl,
            text if text.starts_with(SASL_UNEXPECTED) => illegal_state,
            _ => sasl,
        }
    }
}

impl Hash for Exception {
    /// Omits an absent remedy, so that runs without librdkafka transactions keep their digests.
    fn hash<H: Hasher>(&self, state: &mut H) {
        self.class.hash(state);
        self.text.hash(state);
        if self.remedy != Remedy::None {
            self.remedy.hash(state);
        }
    }
}

/// The recovery after an error of librdkafka's transactional calls (`rd_kafka_error_t`).
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum Remedy {
    /// No flag is set.
    None,
    /// Retry the call (`rd_kafka_error_is_retriable`).
    Retry,
    /// `abort_transaction()` (`rd_kafka_error_txn_requires_abort`).
    Abort,
    /// Create a new client (`rd_kafka_error_is_fatal`).
    NewClient,
}

impl Remedy {
    /// The flag's name; empty if none is set.
    pub const fn words(self) -> &'static str {
        match self {
            Self::None => "",
            Self::Retry => "retriable",
            Self::Abort => "txn_requires_abort",
            Self::NewClient => "fatal",
        }
    }
}

/// An error's class or code in the client that reports it.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum ErrorClass {
    /// A class of the Java client.
    Java(ExceptionClass),
    /// An error code of librdkafka.
    Rdkafka(RdkafkaError),
}

impl Hash for ErrorClass {
    /// Omits the variant, so that runs without librdkafka keep their digests.
    fn hash<H: Hasher>(&self, state: &mut H) {
        match self {
            Self::Java(class) => class.hash(state),
            Self::Rdkafka(error) => error.hash(state),
        }
    }
}

impl ErrorClass {
    /// The short name, such as `TimeoutException` or `_QUEUE_FULL`.
    pub const fn name(self) -> &'static str {
        match self {
            Self::Java(class) => class.simple_name(),
            Self::Rdkafka(error) => error.name(),
        }
    }

    /// The error of this name: a class with or without its package, or a code.
    pub fn from_name(name: &str) -> Option<Self> {
        let java = ExceptionClass::from_name(name).map(Self::Java);
        java.or_else(|| RdkafkaError::from_name(name).map(Self::Rdkafka))
    }

    /// The names of all Java classes and librdkafka codes.
    pub fn names() -> impl Iterator<Item = &'static str> + Clone {
        let java = ExceptionClass::ALL.iter().map(|class| class.simple_name());
        java.chain(RdkafkaError::ALL.iter().map(|error| error.name()))
    }

    /// Whether this is `other` or, of Java classes, descends from it.
    pub fn is_a(self, other: Self) -> bool {
        match (self, other) {
            (Self::Java(class), Self::Java(other)) => class.is_a(other),
            (own, other) => own == other,
        }
    }

    /// Whether this is one of the Java client's exceptions, of this class or below it.
    pub fn is_java(self, class: ExceptionClass) -> bool {
        self.is_a(Self::Java(class))
    }
}

impl From<ExceptionClass> for ErrorClass {
    fn from(class: ExceptionClass) -> Self {
        Self::Java(class)
    }
}

impl From<RdkafkaError> for ErrorClass {
    fn from(error: RdkafkaError) -> Self {
        Self::Rdkafka(error)
    }
}

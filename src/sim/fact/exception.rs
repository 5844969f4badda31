//! The errors that applications see from a simulated client: Java exceptions and librdkafka codes.

use std::hash::{Hash, Hasher};
use std::sync::Arc;

use crate::kafka::exception::ExceptionClass;
use crate::kafka::rdkafka_error::RdkafkaError;

/// An exception as the application sees it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Exception {
    /// The exception class or error code.
    pub class: ErrorClass,
    /// What the class does not say about it.
    pub kind: ExceptionKind,
    /// The client's own text.
    pub text: String,
    /// The recovery that librdkafka's error flags call for. Java implies it by the class.
    pub remedy: Remedy,
}

/// Tells apart the Java exceptions of one class.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ExceptionKind {
    /// The class says it all.
    Plain,
    /// Messages name this subclass, and counts by class take its superclass.
    Subclass(Subclass),
    /// A wait for buffer memory timed out. Before 2.6, that has no class of its own.
    BufferFull,
    /// `request.timeout.ms` ended a batch's last attempt. An expired batch has the same class.
    RequestTimeout,
}

/// A Java class that only refines the message of its superclass.
#[derive(Clone, Copy, Debug, PartialEq, Eq, strum::VariantArray)]
pub enum Subclass {
    /// The broker rejected the credentials.
    SaslAuthentication,
    /// One end rejected the other's certificate.
    SslAuthentication,
    /// The listener does not expect SASL.
    IllegalSaslState,
    /// A consumer has read records that the leader's log lacks.
    LogTruncation,
}

impl Subclass {
    pub(crate) const fn name(self) -> &'static str {
        match self {
            Self::SaslAuthentication => "SaslAuthenticationException",
            Self::SslAuthentication => "SslAuthenticationException",
            Self::IllegalSaslState => "IllegalSaslStateException",
            Self::LogTruncation => "LogTruncationException",
        }
    }

    pub(crate) const fn superclass(self) -> ExceptionClass {
        match self {
            Self::LogTruncation => ExceptionClass::OffsetOutOfRange,
            _ => ExceptionClass::Authentication,
        }
    }

    pub(crate) fn exception(self, text: impl Into<String>) -> Arc<Exception> {
        Exception::of_kind(self.superclass(), ExceptionKind::Subclass(self), text)
    }
}

impl Exception {
    /// A shared exception without a remedy.
    pub(crate) fn shared(class: impl Into<ErrorClass>, text: impl Into<String>) -> Arc<Self> {
        Self::of_kind(class, ExceptionKind::Plain, text)
    }

    pub(crate) fn of_kind(
        class: impl Into<ErrorClass>,
        kind: ExceptionKind,
        text: impl Into<String>,
    ) -> Arc<Self> {
        Arc::new(Self {
            class: class.into(),
            kind,
            text: text.into(),
            remedy: Remedy::None,
        })
    }

    /// Whether a record found no space in the client.
    pub(crate) fn is_buffer_full(&self) -> bool {
        self.kind == ExceptionKind::BufferFull || self.class == RdkafkaError::QueueFull.into()
    }

    pub(crate) fn is_request_timeout(&self) -> bool {
        self.kind == ExceptionKind::RequestTimeout
    }

    /// The most specific name.
    pub(crate) const fn name(&self) -> &'static str {
        match self.kind {
            ExceptionKind::Subclass(subclass) => subclass.name(),
            _ => self.class.name(),
        }
    }
}

impl Hash for Exception {
    /// Hashes what the application sees: the class, the text, and a flag if one is set. The text
    /// implies the kind.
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
    /// Hashes only the class or code, since the client that reports it implies the variant.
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
    pub(crate) fn is_a(self, other: Self) -> bool {
        match (self, other) {
            (Self::Java(class), Self::Java(other)) => class.is_a(other),
            (own, other) => own == other,
        }
    }

    /// Whether this is one of the Java client's exceptions, of this class or below it.
    pub(crate) fn is_java(self, class: ExceptionClass) -> bool {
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

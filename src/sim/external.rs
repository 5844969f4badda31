//! The engine types through which real Kafka clients (`kdrill serve`) send requests to the
//! simulated cluster. Sockets and record bytes stay outside the engine.

pub(crate) use super::protocol::consumer::{
    Commit, ConsumerRequest, ConsumerResponse, Fetch, FetchPart, Identity, Join, Leaving, MemberId,
};
pub(crate) use super::protocol::external::{
    CONSUMER_PROTOCOL, Details, Exchange, ExternalEvent, ExternalRequest, KnownErrors,
    MemberDescription, Protocols,
};
pub(crate) use super::protocol::metadata::Image;
pub(crate) use super::protocol::request::{Part, Request, RequestId};
pub(crate) use super::protocol::transaction::{CoordinatorKey, Owner, TxnAnswer, TxnAsk};
pub(crate) use super::runtime::event::Channel;

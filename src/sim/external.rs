//! The types through which real clients use the engine. Sockets and record bytes stay outside.

pub(crate) use super::protocol::consumer::{
    Commit, ConsumerRequest, ConsumerResponse, Fetch, FetchPart, Identity, Join, Leaving, MemberId,
};
pub(crate) use super::protocol::external::{
    Details, Exchange, ExternalEvent, ExternalRequest, KnownErrors, Protocols,
};
pub(crate) use super::protocol::metadata::Image;
pub(crate) use super::protocol::request::{Part, Request, RequestId};
pub(crate) use super::protocol::transaction::{CoordinatorKey, Owner, TxnAnswer, TxnAsk};
pub(crate) use super::runtime::event::Channel;

//! Event kinds, their messages and the event log.

pub mod action;
mod group_messages;
pub mod kind;
pub mod log;
pub mod message;
pub(crate) mod row;
mod transaction_messages;

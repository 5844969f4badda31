//! The events of a run, such as a leader change or a failed batch: kinds, messages and the log.

pub(crate) mod action;
pub(crate) mod kind;
pub mod log;
pub mod message;
#[cfg(test)]
mod reference;
pub(crate) mod release;
pub(crate) mod symptom;

#[cfg(test)]
pub(crate) use reference::reference;

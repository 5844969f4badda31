//! A partition's transaction state.
//!
//! `producer_states` has the leader's state for each producer id, with its open transaction and
//! markers; `partition` applies that to the log; and `lane` summarises the log as runs of offsets.
//! Coordinators are in `cluster::transaction`, clients in `producer::transaction`.

pub(crate) mod lane;
mod partition;
pub(crate) mod producer_states;

//! A partition's transaction state.
//!
//! `ask` has the requests of transactional producers and their responses, `producer_states` what
//! the leader of a partition knows of each producer id, its open transaction and its markers, and
//! `partition` what that means for one log, which `lane` tells in runs. Coordinators are in
//! `cluster::transaction`, clients in `producer::transaction`.

pub mod lane;
mod partition;
pub mod producer_states;

// Public paths of modules that are defined elsewhere.
pub use crate::sim::protocol::transaction as ask;

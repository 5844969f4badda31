//! Tests of the simulated clients, brokers and network.

mod bursts;
mod cases;
mod determinism;
mod fleets;
mod focus;
mod generated_transactions;
mod infrastructure;
mod ledger;
mod limits;
mod observed;
mod old_versions;
mod operations;
mod rate_limits;
mod release_rules;
mod session;
mod source;
mod static_members;
mod swarm;
mod writes;

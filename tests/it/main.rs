//! Everything that is tested from outside, in one binary: each further one would link the whole
//! simulator once more, in time and on disk.

mod cases;
mod cli;
mod compatibility;
mod configs_tool;
mod determinism;
mod diff;
mod fork;
mod generated_transactions;
mod guides;
mod habits;
mod import_clients;
mod import_clusters;
mod import_data;
mod keys;
mod ledger;
mod limits;
mod lint;
mod looks;
mod openmetrics;
mod operator;
mod plain;
mod prometheus;
mod rehearse;
mod released_paths;
mod replica_tools;
mod safety;
mod sandbox;
mod saved;
mod scaffold;
mod scenarios;
mod screen;
mod secrets;
mod seek;
mod serve;
mod session;
mod settings;
mod skew;
mod stage;
mod support;
mod swarm;
#[cfg(unix)]
mod terminal;
mod trace;
mod transactions_tool;
mod why;

//! The subcommands, independent of how their options are parsed.

pub mod alerts;
pub(crate) mod batch;
pub mod catalog;
pub mod diff;
pub mod headless;
pub(crate) mod import_options;
pub mod keys;
pub mod lint;
pub mod merge;
pub(crate) mod monitor_options;
pub mod recording;
#[cfg(test)]
mod reference;
pub mod rehearse;
pub(crate) mod runbook;
pub mod scaffold;
pub mod screenshot;
pub mod swarm;
pub mod sweep;

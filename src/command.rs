//! kdrill's command language (faults, deploys and Kafka's CLI tools), shared by the timeline's
//! `do`, the `:` prompt, the journal and playbook hints.
//!
//! A line is split into shell words, parsed by one clap definition, and resolved against the run's
//! [`Names`] into a [`Command`]. Completion and the reference use the same definition. Invariants:
//! [`render`] and [`parse`] are inverses; every error carries its span in the line.

mod compat;
mod complete;
mod deferred;
pub(crate) mod deploy;
mod faults;
mod grammar;
pub(crate) mod logs;
pub(crate) mod mentions;
mod names;
mod parse;
pub mod pipe;
mod problem;
pub(crate) mod prompt;
mod reference;
pub(crate) mod render;
mod reply;
pub(crate) mod roles;
pub mod screen;
mod setting;
#[cfg(test)]
mod tests;
pub(crate) mod tools;
pub mod units;
mod verbs;
pub mod words;

// Public paths of modules that are defined elsewhere.
pub use crate::text::strings as text;
pub use tools::output as tool;

pub use compat::parse;
pub use complete::{COMPLETIONS_MAX, Completion, complete};
pub(crate) use deferred::parse_served_action;
pub(crate) use deploy::{hosts, parse_deploy, producer_keys};
pub use names::Names;
pub(crate) use parse::{Bootstrap, Parsed, parse_action, parse_invocation, parse_line};
pub use problem::CommandProblem;
pub(crate) use problem::{Kind, Missing, Problem, Resembles};
pub use reference::reference;
pub(crate) use reference::{is_simulator_only, operator_reference};
pub use render::render;
pub(crate) use reply::Reply;
pub(crate) use setting::{ClientVersion, expand_set, join};
pub use tools::configs::output::completed;
pub(crate) use tools::render_action;

pub use crate::sim::command::Command;

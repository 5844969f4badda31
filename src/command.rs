//! kdrill's command language (faults, deploys and Kafka's CLI tools), shared by the timeline's
//! `do`, the `:` prompt, the journal and playbook hints.
//!
//! A line is split into shell words, parsed by one clap definition, and resolved against the run's
//! names into an operation. Completion and the reference use the same definition. Invariants:
//! rendering and parsing are inverses; every [`Problem`] carries its span in the line.

mod complete;
mod deferred;
pub(crate) mod deploy;
mod faults;
mod grammar;
pub(crate) mod logs;
pub(crate) mod mentions;
mod names;
mod parse;
pub(crate) mod pipe;
mod problem;
pub(crate) mod prompt;
mod reference;
pub(crate) mod render;
mod reply;
pub(crate) mod roles;
#[doc(hidden)]
pub mod screen;
mod setting;
#[cfg(test)]
mod tests;
pub(crate) mod tools;
pub(crate) mod units;
mod verbs;
pub(crate) mod words;

#[doc(hidden)]
pub use complete::complete;
pub(crate) use complete::{COMPLETIONS_MAX, Completion};
pub(crate) use deferred::parse_served_operation;
pub(crate) use deploy::{hosts, parse_deploy, producer_keys};
pub(crate) use names::Names;
#[doc(hidden)]
pub use parse::parse_operation;
pub(crate) use parse::{Bootstrap, Parsed, parse_invocation, parse_line};
pub use problem::Problem;
pub(crate) use problem::{Kind, Missing, Resembles};
pub(crate) use reference::reference;
pub(crate) use reference::{is_simulator_only, operator_reference};
pub(crate) use render::render;
pub(crate) use reply::Reply;
pub(crate) use setting::{ClientVersion, expand_set, join};
pub(crate) use tools::configs::output::completed;
#[doc(hidden)]
pub use tools::render_operation;

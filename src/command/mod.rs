//! The one command grammar: the timeline's `do`, the `:` prompt, the journal and playbook hints.
//!
//! A line is split into words as a shell does, read by one clap definition, and resolved against
//! the [`Names`] of a run into a [`Command`]. Completion and the reference walk that same
//! definition. Invariants: [`render`] and [`parse`] are each other's inverse; a problem names the
//! stretch of the line that it is about, so that a caret can point there.

mod broker_configs;
mod complete;
mod configs;
mod configs_tool;
mod dump_log;
mod election;
mod features;
mod grammar;
mod groups;
mod groups_printed;
#[cfg(test)]
mod groups_tests;
mod inspect;
mod names;
mod new_topics;
mod offsets;
mod parse;
pub mod pipe;
mod problem;
mod proposal;
mod quorum;
mod reassign;
pub(crate) mod redact;
mod reference;
mod render;
pub mod screen;
mod setting;
#[cfg(test)]
mod tests;
pub mod text;
pub mod tool;
mod topics;
mod transactions;
pub mod units;
pub mod words;

pub use complete::{COMPLETIONS_MAX, Completion, complete};
pub use configs_tool::completed;
pub use names::Names;
pub use parse::parse;
pub(crate) use parse::parse_action;
pub use problem::CommandProblem;
pub use reference::reference;
pub use render::render;
pub(crate) use render::render_action;

pub use crate::sim::command::Command;

//! The subcommands of the `kdrill` program: one module for each, with an `…Args` struct that holds
//! its flags and runs it. A group of flags that several share is an `…Options` struct.
//!
//! A function that returns `Err(Exit)` has already printed the error.

pub(crate) mod alerts;
pub mod attempts;
pub(crate) mod batch;
pub(crate) mod catalog;
pub(crate) mod config;
pub(crate) mod dashboard;
pub(crate) mod diff;
pub(crate) mod draw;
pub(crate) mod explain;
pub mod keys;
pub(crate) mod learn;
pub(crate) mod lint;
pub(crate) mod merge;
pub(crate) mod options;
pub mod placement;
pub(crate) mod record;
#[cfg(test)]
mod reference;
pub(crate) mod rehearse;
pub(crate) mod run;
pub mod runbook;
pub(crate) mod scaffold;
pub(crate) mod serve;
pub(crate) mod shot;
pub mod swarm;
pub(crate) mod sweep;
mod symptoms;

use std::path::Path;
use std::{fmt, io};

use crate::os::output::Destination;
use crate::os::{Exit, paint_for, print_error};
use crate::scenario::Problems;

/// Renders a scenario's problems for standard error, in colour on a terminal.
fn rendered(problems: &Problems) -> String {
    problems.render(paint_for(&io::stderr()))
}

/// Writes `text` to standard output.
pub(crate) fn print(text: &str) -> Exit {
    let written = Destination::stdout().write(text);
    written.map_or_else(unwritten, |()| Exit::Held)
}

/// Prints an error in the command line or in a file that it names.
pub(crate) fn refuse(problem: impl AsRef<str>) -> Exit {
    print_error(problem.as_ref());
    Exit::Usage
}

/// Prints why an output could not be written.
pub(crate) fn unwritten(error: impl fmt::Display) -> Exit {
    print_error(&format!("error: {error}"));
    Exit::Unwritten
}

/// [`unwritten`] for a stream to the file `output`, or to standard output.
pub(crate) fn unwritten_to(output: Option<&Path>, cause: &io::Error) -> Exit {
    let name = output.unwrap_or(Path::new("standard output")).display();
    unwritten(format!("could not write {name}: {cause}"))
}

//! The released entry points of `kdrill rehearse`, kept for library users.

use super::{Exit, Format, Mode, Options, Request, execute, open_rehearsal_with, write};
use crate::os::output::Destination;
use crate::rehearsal::debrief::Debrief;
use crate::scenario::{Loaded, Scenario, Source};

/// Plays the script and writes the debrief.
pub fn run(request: &Request) -> Exit {
    run_with(request, &[])
}

/// [`run`] with values of `--set`.
pub fn run_with(request: &Request, set: &[String]) -> Exit {
    run_in(request, set, None)
}

/// [`run_with`] in a chosen mode, which adds a [`Review`](super::Review) to the debrief.
pub fn run_in(request: &Request, set: &[String], mode: Option<Mode>) -> Exit {
    let options = Options {
        mode,
        set: set.to_vec(),
        ..Options::default()
    };
    execute(request, &options, None, None).unwrap_or_else(|exit| exit)
}

/// Prints a debrief, and writes it to a file where one is named.
pub fn publish(debrief: &Debrief, file: Option<Destination>, format: Format) -> Exit {
    write(&debrief.markdown(), &debrief.json(), file, format)
}

/// Like [`open_rehearsal`], but returns only what [`Scenario`] can hold.
pub fn load_rehearsal(source: &Source, seed: Option<u64>) -> Result<Scenario, String> {
    open_rehearsal(source, seed).map(Loaded::into_scenario)
}

/// [`open_rehearsal_with`] without values of `--set`.
pub fn open_rehearsal(source: &Source, seed: Option<u64>) -> Result<Loaded, String> {
    open_rehearsal_with(source, seed, &[])
}

//! Compatibility API for saving a run as a scenario file, limited to a [`Scenario`] and the typed
//! commands that [`Command`] can express.

use std::path::Path;
use std::sync::Arc;

use crate::rehearsal::log::Scheduled;
use crate::scenario::Scenario;
use crate::sim::command::Command;
use crate::sim::extension::Setup;
use crate::sim::time::SimTime;

use super::{candidates, continues};

/// A typed command: its time, its text and its parsed form.
pub type Typed<'a> = (SimTime, &'a str, &'a Command);

fn as_actions(typed: &[Typed<'_>]) -> Vec<Scheduled> {
    typed
        .iter()
        .map(|&(at, line, command)| Scheduled {
            at,
            line: line.to_owned(),
            operation: Arc::new(command.clone().into()),
        })
        .collect()
}

/// Candidate texts for a file at `path` that reproduces the run, best first.
pub fn texts(scenario: &Scenario, typed: &[Typed<'_>], path: &Path) -> Vec<String> {
    candidates(&Arc::new(scenario.clone()).into(), &as_actions(typed), path)
}

/// Whether `read` gives the same run as `scenario` plus the `typed` commands.
pub fn is_same(read: &Scenario, scenario: &Scenario, typed: &[Typed<'_>]) -> bool {
    let [read, original] = [read, scenario].map(|it| Setup::from(Arc::clone(&it.config)));
    continues(&read, &original, &as_actions(typed))
}

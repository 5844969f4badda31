//! The released functions, which take a [`Scenario`] and only what [`Command`] can express.

use std::path::Path;
use std::sync::Arc;

use crate::rehearsal::log::Scheduled;
use crate::scenario::Scenario;
use crate::sim::command::Command;
use crate::sim::extension::Setup;
use crate::sim::time::SimTime;

use super::{candidates, continues};

/// A command that was typed: when, what, and its meaning.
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

/// Texts that may give the run again when they become the file `path`, the best one first.
pub fn texts(scenario: &Scenario, typed: &[Typed<'_>], path: &Path) -> Vec<String> {
    candidates(&Arc::new(scenario.clone()).into(), &as_actions(typed), path)
}

/// Whether `read` is the run of `scenario` with what was typed in it.
pub fn is_same(read: &Scenario, scenario: &Scenario, typed: &[Typed<'_>]) -> bool {
    let [read, original] = [read, scenario].map(|it| Setup::from(Arc::clone(&it.config)));
    continues(&read, &original, &as_actions(typed))
}

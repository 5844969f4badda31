//! Places an incident in a cluster, for `--on`, `--variant` and `--twist`, and opens it as a
//! rehearsal. Every subcommand that runs a scenario shares this, so all get the same incident.

mod drill;
mod opening;
mod options;
pub mod own_cluster;
pub(crate) mod setting;
mod survey;
mod trial;

use super::rendered;
use crate::os::print_error;
use crate::rehearsal::Mode;
use crate::scenario::{Overrides, Scenario, Source, open};
use crate::session::{Memory, Session};
use crate::text::strings::escaped;

pub(crate) use opening::Opening;
pub(crate) use options::{ClusterOptions, Placed, Skipped};

fn load(source: &Source, seed: Option<u64>, set: &[String]) -> Result<Scenario, String> {
    let overrides = Overrides {
        seed,
        vary: seed,
        set: set.to_vec(),
        until: None,
    };
    open(source.clone(), &overrides).map_err(|problems| rendered(&problems))
}

/// Loads a scenario that can be won or lost, with `--set` overrides. The error is ready to print.
pub fn open_rehearsal(
    source: &Source,
    seed: Option<u64>,
    set: &[String],
) -> Result<Scenario, String> {
    let scenario = load(source, seed, set)?;
    if !scenario.playbook.victory.is_empty() {
        return Ok(scenario);
    }
    let name = escaped(&scenario.name);
    Err(format!(
        "error: `{name}` has no [[victory]], so it can only be played as a drill\n\n\
         leave out --on, --variant, --twist and --verify, or see `incidents` in `kdrill list`"
    ))
}

/// Opens the session of an interactive rehearsal: in operator mode, at its first page.
///
/// Without a `mode`, a scenario that operator mode cannot play is practised, with a note.
pub fn begin(scenario: &Scenario, mode: Option<Mode>) -> Result<Session, String> {
    begin_from(scenario, mode, None)
}

/// [`begin`], which continues the `opening` that was arranged with the scenario.
pub(crate) fn begin_from(
    scenario: &Scenario,
    mode: Option<Mode>,
    opening: Option<Opening>,
) -> Result<Session, String> {
    let open = || Session::open(scenario.clone(), Memory::Snapshots);
    let mut solution = scenario.playbook.solution.operations.iter();
    let obstacle = match (
        mode,
        solution.find(|it| it.delay(&scenario.config).is_none()),
    ) {
        (Some(Mode::Practice), _) => return Ok(open()),
        (None, Some(_)) => "its solution uses a command that no operator has",
        _ => match opening::at_page(scenario, opening) {
            Some(session) => return Ok(session),
            None => "none of its alerts fires",
        },
    };
    let name = escaped(&scenario.name);
    if mode.is_some() {
        return Err(format!(
            "error: `{name}` cannot start at a page: {obstacle}"
        ));
    }
    print_error(&format!("note: `{name}` runs in practice mode: {obstacle}"));
    Ok(open())
}

/// The command that plays the incident of these arguments again.
pub(crate) fn replay_command(arguments: &str) -> String {
    format!("kdrill rehearse {arguments}")
}

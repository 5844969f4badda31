//! What `--verify` points out about a solution, without failing it.

use crate::os::interrupt::Interrupted;
use crate::rehearsal::Mode;
use crate::scenario::Scenario;
use crate::session::Session;

pub(super) fn of_solution(
    scenario: &Scenario,
    solved: &Session,
) -> Result<Vec<String>, Interrupted> {
    let mut notes = scenario.playbook.undeclared_causes();
    if let Some(debrief) = solved.debrief().filter(|_| solved.is_won()) {
        notes.extend(
            debrief
                .handover
                .costs()
                .iter()
                .map(|it| format!("it loses {} points, {}", it.points, it.what)),
        );
    } else if solved.mode() == Mode::Operator {
        let lines = &scenario.playbook.solution.lines;
        let mut practice = Session::trial(scenario.clone(), Mode::Practice, lines)?;
        if practice.play(lines).is_ok() && practice.is_won() {
            notes.push(
                "it loses in operator mode, where actions take time, but wins in practice mode"
                    .to_owned(),
            );
        }
    }
    Ok(notes)
}

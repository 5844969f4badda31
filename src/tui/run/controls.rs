//! Tries the edits of the producer controls: replays the run with them as a what-if, or checks that
//! they can be deployed.

use super::Run;
use super::what_if::{self, Base};
use crate::command::{self, CommandProblem};
use crate::tui::state::dialog::{Controls, Edited, Kind, Mode};
use crate::tui::state::msg::Trouble;
use crate::tui::state::update::dialog::{DialogMsg, deploy_obstacle};

pub(super) fn try_edits(run: &mut Run) -> Option<DialogMsg> {
    let Kind::Controls(mut controls) = run.model.view().dialog.as_ref()?.kind.clone() else {
        return None;
    };
    // The what-if may have been ended from the dashboard meanwhile.
    controls.has_replayed &= run.model.view().what_if.is_some();
    let result = if controls.mode == Mode::WhatIf && !controls.edits.is_empty() {
        replay(run, &controls).inspect(|()| controls.has_replayed = true)
    } else {
        if std::mem::take(&mut controls.has_replayed) {
            let undone = what_if::undo(run);
            run.send(undone);
        }
        match controls.mode {
            Mode::WhatIf => run.model.what_if_obstacle(&run.session).map_or(Ok(()), Err),
            Mode::Apply => check_deploy(run, &controls).map_err(Trouble::new),
        }
    };
    Some(DialogMsg::Tried {
        has_replayed: controls.has_replayed,
        error: result.err().map(|it| it.text),
    })
}

fn replay(run: &mut Run, controls: &Controls) -> Result<(), Trouble> {
    let show = |edit: &Edited| {
        format!(
            "{}={}",
            edit.control.name,
            edit.control.scale.shown(&edit.value)
        )
    };
    let label: Vec<_> = controls.edits.iter().map(show).collect();
    let base = if controls.has_replayed {
        Base::Previous
    } else {
        Base::Shown
    };
    let producer = Some(controls.producer);
    let changes = controls.changes();
    let sought = what_if::begin(run, producer, &changes, label.join(", "), base)?;
    run.send(sought);
    Ok(())
}

fn check_deploy(run: &Run, controls: &Controls) -> Result<(), String> {
    deploy_obstacle(&run.model, controls, &run.session).map_or(Ok(()), Err)?;
    if let [edit] = &controls.edits[..]
        && let (Some(topic), Ok(count)) = (edit.control.grown_topic(), edit.value.parse())
    {
        return run.session.simulation().check_growth(topic, count);
    }
    let names = run.session.names();
    let changes = controls.changes();
    let name = names.producer_name(controls.producer);
    let deploy = command::parse_deploy(name, changes.iter(), names);
    let deploy = deploy.map_err(|it| CommandProblem::from(it).message)?;
    run.session.simulation().deployed(&deploy).map(drop)
}

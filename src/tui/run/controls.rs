//! Tries the edits of the producer controls: replays the run with them as a what-if, deploys them,
//! or checks that they can be deployed.

use super::what_if::{self, Base};
use super::{Loader, Run, move_session, run_command};
use crate::command;
use crate::sim::time::SimSpan;
use crate::tui::state::dialog::{Controls, Edited, Kind, Mode};
use crate::tui::state::footer::{Notice, Trouble};
use crate::tui::state::msg::parts::DialogMsg;
use crate::tui::state::update::dialog::deploy_obstacle;

/// A step of a setting replaces the previous one if it follows this soon, so that stepping through
/// values restarts a client only once.
const STEPPING: SimSpan = SimSpan::from_seconds(1);

pub(super) fn try_edits(run: &mut Run, load: &Loader<'_>) -> Option<DialogMsg> {
    let Kind::Controls(mut controls) = run.model.dialog.as_ref()?.kind.clone() else {
        return None;
    };
    // The what-if may have been ended from the dashboard meanwhile.
    controls.has_replayed &= run.model.what_if.is_some();
    let result = if controls.mode == Mode::WhatIf && !controls.edits.is_empty() {
        replay(run, &controls).inspect(|()| controls.has_replayed = true)
    } else {
        if std::mem::take(&mut controls.has_replayed) {
            let undone = what_if::undo(run);
            run.send(undone);
        }
        match controls.mode {
            Mode::WhatIf => run.model.what_if_obstacle(&run.session).map_or(Ok(()), Err),
            Mode::Live if controls.edits.is_empty() => Ok(()),
            Mode::Live => match deploy(run, &controls, load) {
                Ok(()) => return Some(DialogMsg::Applied),
                Err(error) => Err(error),
            },
            Mode::Apply => check_deploy(run, &controls).map_err(Trouble::new),
        }
    };
    Some(DialogMsg::Tried {
        has_replayed: controls.has_replayed,
        error: result.err().map(|it| it.text),
    })
}

/// Runs the command of the edits, as if it were typed.
fn deploy(run: &mut Run, controls: &Controls, load: &Loader<'_>) -> Result<(), Trouble> {
    let now = run.session.now();
    let is_same_setting = matches!(
        (&controls.edits[..], controls.applied.last()),
        ([edit], Some(applied)) if edit.control.key == applied.control.key
    );
    let replaces = run.session.last_change().is_some_and(|it| {
        is_same_setting
            && controls.last_change.as_ref() == Some(&it)
            && now.since(it.at) < STEPPING
            && run.session.is_quick_to_undo(&it)
    });
    // Partitions cannot be removed, so a smaller count is valid only without the previous step.
    let grows_topic = controls
        .edits
        .iter()
        .any(|it| it.control.grown_topic().is_some());
    if !(replaces && grows_topic) {
        check_deploy(run, controls).map_err(Trouble::new)?;
    }

    if replaces {
        move_session(run, |session| {
            session.undo_last_change();
            let _reached = session.advance_to(now, u64::MAX);
        });
        let is_original = |it: &Edited| it.value == it.control.scale.canonical(&it.original);
        if grows_topic && controls.edits.iter().all(is_original) {
            return Ok(());
        }
    }

    let name = run.session.names().producer_name(controls.producer);
    let command = controls.command(name, &controls.changes());
    run_command(run, &command, load);
    match &run.model.footer.notice {
        Some(Notice::Failed(error)) => Err(error.clone()),
        _ => Ok(()),
    }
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
    let deploy = deploy.map_err(|it| it.message)?;
    run.session.simulation().deployed(&deploy).map(drop)
}

//! Undoes the user's last change on the dashboard: a typed command, or a what-if.

use super::{Run, refused, seek_to, what_if};
use crate::insight::observation::monitor::and_more;
use crate::session::undo::TypedChange;
use crate::tui::state::msg::Msg;
use crate::tui::state::msg::parts::FrontEndMsg;
use crate::tui::state::pace::Motion;
use crate::tui::state::playback::Life;
use crate::tui::state::rehearsal::Rehearsing;

/// Says what a change since `before` has dropped, if it has followed a rewind.
pub(super) fn dropped(run: &Run, before: Option<&TypedChange>) -> Option<String> {
    let change = run.session.last_change().filter(|it| Some(it) != before)?;
    let lines: Vec<_> = change.dropped.iter().map(|it| format!("`{it}`")).collect();
    let lines = and_more(lines.first()?, lines.len());
    let can_undo = run.model.rehearsal.stage == Rehearsing::Not;
    let remedy = if can_undo {
        "; `undo` restores that"
    } else {
        ""
    };
    Some(format!("this drops the later {lines}{remedy}"))
}

/// Undoes whichever came last. A command is removed from the run's past, so the present is that of
/// a run without it.
pub(super) fn last_change(run: &mut Run) -> Msg {
    let last = run.session.last_change();
    let what_if = run.model.what_if.as_ref();
    if what_if.is_some_and(|it| last.is_none() || it.last_change == last) {
        return what_if::undo(run);
    }
    if let Some(refusal) = run.refuse_if_live("undo") {
        return refusal;
    }
    if run.model.rehearsal.stage != Rehearsing::Not {
        return refused("a rehearsal has no undo; use another command to repair a change");
    }

    let now = run.session.now();
    let was_running = run.model.playback.pace.motion == Motion::Running;
    let Some(change) = run.session.undo_last_change() else {
        return match run.session.what_if_label(None) {
            Some(_) => what_if::undo(run),
            None => refused("there is no change to undo"),
        };
    };
    let mut result = seek_to(run, now);
    if let Msg::Sought(sought) = &mut result {
        sought.words = format!("undid `{}`", change.line);
    }
    what_if::after_command(run);
    if !was_running || run.session.now() < now {
        return result;
    }

    run.send(result);
    let is_going = run.model.playback.life == Life::Going;
    FrontEndMsg::Motion(if is_going {
        Motion::Running
    } else {
        Motion::Paused
    })
    .into()
}

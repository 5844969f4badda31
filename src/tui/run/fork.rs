//! Forks a run on the dashboard into two branches, A and B, that advance in lockstep.
//!
//! `Run::session` is the focused branch, which gets all keys and commands. The other branch is
//! brought to the same simulated time after every move. Both share the history before the fork.

use std::mem;

use crate::command::screen::Branch;
use crate::session::Session;
use crate::sim::time::SimTime;
use crate::tui::run::{Run, life};
use crate::tui::scene::ask_for_series;
use crate::tui::state::footer::Trouble;
use crate::tui::state::msg::parts::WhatIfMsg;
use crate::tui::state::msg::{Branched, Msg};
use crate::tui::state::rehearsal::Rehearsing;
use crate::tui::state::what_if::Relation;

/// Forks the run at the current time. A continues unchanged, and B gets the focus.
pub fn split(run: &mut Run) -> Msg {
    if let Some(refusal) = run.refuse_if_live("fork") {
        return refusal;
    }
    if run.model.is_on_call() {
        return super::refused("forking is only available in practice mode or after the debrief");
    }
    if end_what_if(run) {
        let text = "B is the what-if and A the previous run; commands go to B";
        return branched(run, Some(Branch::B), text.to_owned());
    }
    if run.other.is_some() {
        return failed(
            "the run is already forked",
            "drop one: `drop a` or `drop b`",
        );
    }
    if run.model.rehearsal.stage == Rehearsing::UnderWay {
        return failed(
            "a rehearsal can only be forked after its debrief",
            "`give-up` ends it",
        );
    }
    run.other = Some(run.session.clone());
    let now = run.session.now();
    branched(
        run,
        Some(Branch::B),
        format!("forked at {now}; commands go to B"),
    )
}

/// Puts the other branch into focus.
pub(crate) fn flip(run: &mut Run) -> Msg {
    let (Some(other), Some(focus)) = (&mut run.other, run.model.fork) else {
        return failed("the run is not forked", "`F` forks the run here");
    };
    mem::swap(&mut run.session, other);
    let focus = focus.other();
    branched(run, Some(focus), format!("commands go to {}", focus.name()))
}

/// Discards one branch, and continues with the other.
pub(crate) fn drop_branch(run: &mut Run, branch: Branch) -> Msg {
    end_what_if(run);
    let (Some(other), Some(focus)) = (run.other.take(), run.model.fork) else {
        return failed("the run is not forked", "`F` forks the run here");
    };
    if focus == branch {
        run.session = other;
    }
    let text = format!("continuing with branch {}", branch.other().name());
    branched(run, None, text)
}

/// Turns a what-if into an ordinary fork, and returns whether there was one.
fn end_what_if(run: &mut Run) -> bool {
    let was_one = run.model.what_if.is_some();
    if was_one {
        run.send(WhatIfMsg::Forked(Branch::B));
        follow(run);
    }
    was_one
}

/// Moves the other branch to the focused branch's time.
pub fn follow(run: &mut Run) {
    let at = run.session.now();
    let Some(other) = &mut run.other else {
        return;
    };
    match &run.model.what_if {
        // The previous run waits for the what-if's replay to catch up.
        Some(what_if) if what_if.replay.is_some() && at < other.now() => return,
        Some(what_if) if what_if.relation != Relation::Restructured => {
            // The next move tries again.
            let _interrupted = other.follow(&run.session);
        }
        _ => {}
    }
    move_to(other, at);
}

/// Moves a run that the dashboard draws beside its own.
pub(super) fn move_to(other: &mut Session, at: SimTime) {
    let partitions = other.simulation().partition_count();
    other.approach(at);
    let _reached = other.advance_to(at, u64::MAX);
    if other.simulation().partition_count() != partitions {
        ask_for_series(other);
    }
}

/// The time of the next event in either branch.
pub fn next_at(run: &Run) -> SimTime {
    let next = run.session.next_at();
    let others = run.other.as_ref().map(Session::next_at);
    // A branch that is over waits for the other one.
    let others = others.filter(|other| run.session.now() < *other);
    others.map_or(next, |other| other.min(next))
}

pub(super) fn branched(run: &Run, focus: Option<Branch>, text: String) -> Msg {
    let session = &run.session;
    Msg::Branched(Branched {
        focus,
        life: life(session),
        length: session.end().since(SimTime::ZERO),
        producers: session.simulation().config().producers.len(),
        words: text,
    })
}

fn failed(text: &str, hint: &str) -> Msg {
    Msg::Answered(Err(Trouble::with_hint(text, hint)))
}

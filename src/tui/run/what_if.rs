//! What-ifs on the dashboard: replays the run with changed settings, and compares it with the
//! original. As in a fork, the previous run is `Run::other` and advances in lockstep. Unlike in a
//! fork, it gets every command too, so that only the changed values differ.

use super::{Run, fork, refused, seek_to};
use crate::command::prompt::table::{Change, WhatIf};
use crate::experiment::fix::Fix;
use crate::experiment::replay::offers::Offer;
use crate::insight::diagnosis::why::Chain;
use crate::scenario::Scenario;
use crate::scenario::secrets::redact_override;
use crate::secrets::is_scenario_path;
use crate::session::Session;
use crate::sim::ids::ProducerIndex;
use crate::sim::time::SimTime;
use crate::tui::panel;
use crate::tui::scene::ask_for_series;
use crate::tui::state::footer::{Notice, Trouble};
use crate::tui::state::front_end::Files;
use crate::tui::state::msg::Msg;
use crate::tui::state::msg::parts::{FrontEndMsg, PanesMsg, WhatIfMsg};
use crate::tui::state::pace::Motion;
use crate::tui::state::sheet::Sheet;
use crate::tui::state::what_if::{self as state, Relation, Replay};

/// The most what-ifs that can be undone one by one before the current one. Each holds a whole run.
const EARLIER_MAX: usize = 8;

/// A what-if that a later one has built on, with the run before it.
pub(super) type Earlier = (state::WhatIf, Session);

/// The run that a what-if changes and is compared with.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Base {
    Shown,
    /// The run before the current what-if, which the new one replaces.
    Previous,
}

/// Runs the `what-if` command.
pub(super) fn command(run: &mut Run, WhatIf { producer, changes }: WhatIf) -> Msg {
    let producer = producer.or(run.scene().producer());
    let show = |(key, value): &Change| match format!("{key}={value}") {
        change if is_scenario_path(key) => redact_override(&change),
        change => change,
    };
    let label = changes.iter().map(show).collect::<Vec<_>>().join(" ");
    let outcome = begin(run, producer, &changes, label, Base::Shown);
    outcome.unwrap_or_else(|error| Msg::Answered(Err(error)))
}

/// Sets the what-ifs that a why explanation offers.
pub(super) fn offer(run: &mut Run, chains: &[Chain], only: Option<ProducerIndex>) {
    let offers = match run.model.what_if_obstacle(&run.session) {
        Some(_) => Vec::new(),
        None => run.session.offers(chains, only),
    };
    run.send(WhatIfMsg::Offered(offers));
}

/// Begins the offered what-if with this index.
pub(super) fn accept(run: &mut Run, index: usize) -> Msg {
    match run.model.sheet.offers[index].clone() {
        Offer::Without(fault) => {
            let session = run.session.what_if_without(&fault);
            show(run, session, Base::Shown, None, present(run))
        }
        Offer::Try(fix) => {
            try_fix(run, &fix, Base::Shown, present(run)).unwrap_or_else(Msg::Refused)
        }
    }
}

/// Replaces the run by one with these changes, and starts to replay it to the present.
pub(super) fn begin(
    run: &mut Run,
    producer: Option<ProducerIndex>,
    changes: &[Change],
    label: String,
    base: Base,
) -> Result<Msg, Trouble> {
    let session = base_of(run, base)?
        .what_if(producer, changes, label)
        .map_err(Trouble::of)?;
    Ok(show(run, session, base, producer, present(run)))
}

/// Replays the whole run with a fix, in place of any earlier what-if.
pub(super) fn try_whole(run: &mut Run, fix: &Fix) -> Result<Msg, Trouble> {
    try_fix(
        run,
        fix,
        Base::Previous,
        Replay {
            to: SimTime::NEVER,
            resumes: false,
        },
    )
}

pub(super) fn try_fix(
    run: &mut Run,
    fix: &Fix,
    base: Base,
    replay: Replay,
) -> Result<Msg, Trouble> {
    let before = base_of(run, base)?;
    let session = before.what_if_fixed(fix).map_err(Trouble::of)?;
    if session.is_aligned_with(before) {
        return Ok(show(run, session, base, None, replay));
    }
    if !std::ptr::eq(before, &raw const run.session) {
        undo(run);
    }
    Ok(show_edited(run, session, replay))
}

/// The run to change, if a what-if is possible.
fn base_of(run: &Run, base: Base) -> Result<&Session, Trouble> {
    run.model
        .what_if_obstacle(&run.session)
        .map_or(Ok(()), Err)?;
    Ok(match base {
        Base::Previous => run.baseline(),
        Base::Shown => &run.session,
    })
}

/// A replay to the present, which is where an unfinished replay was going.
fn present(run: &Run) -> Replay {
    let what_if = run.model.what_if.as_ref();
    what_if.and_then(|it| it.replay).unwrap_or(Replay {
        to: run.session.now(),
        resumes: run.is_moving(),
    })
}

/// Shows another run in place of this one, and starts to replay it.
fn show(
    run: &mut Run,
    mut session: Session,
    base: Base,
    changed: Option<ProducerIndex>,
    mut replay: Replay,
) -> Msg {
    ask_for_series(&mut session);
    let earlier = run.model.what_if.as_ref();
    let unfinished = earlier.and_then(|it| it.replay);
    replay.to = replay.to.min(session.end());
    let shown = std::mem::replace(&mut run.session, session);
    // A run that is still replaying cannot serve as the baseline.
    if earlier.is_none_or(|it| it.relation != Relation::SameFiles)
        || (base == Base::Shown && unfinished.is_none())
    {
        compare_with(run, shown);
    }
    run.send(WhatIfMsg::Began(replay, Relation::SameFiles, changed));
    seek_to(run, replay.to)
}

/// Makes a run the one before the what-if that begins now, and keeps the last for an undo. Beyond
/// the limit, the two oldest what-ifs become one, so that the original run stays.
fn compare_with(run: &mut Run, before: Session) {
    match run.model.what_if.clone().zip(run.other.replace(before)) {
        Some((what_if, mut session)) => {
            session.shed_snapshots();
            run.earlier.push((what_if, session));
        }
        None => run.earlier.clear(),
    }
    if run.earlier.len() > EARLIER_MAX {
        let (second, _) = run.earlier.remove(1);
        let first = &mut run.earlier[0].0;
        if first.relation == Relation::SameFiles || second.relation == Relation::Restructured {
            first.relation = second.relation;
        }
    }
}

/// Shows the edited scenario at the present time, compared with the previous file.
pub(super) fn reload(run: &mut Run, loaded: Scenario) -> Msg {
    let replay = present(run);
    // A reload drops the what-ifs, so the run to compare with has none either.
    if run.session.what_if_label(None).is_some()
        && let Ok(previous) = run.session.scenario().reopen(&loaded.origin.overrides)
    {
        let mut session = run.session.reloaded(previous);
        ask_for_series(&mut session);
        let shown = std::mem::replace(&mut run.session, session);
        run.other = None;
        follow_edit(run, &shown);
    }
    show_edited(run, run.session.reloaded(loaded), replay)
}

fn show_edited(run: &mut Run, mut session: Session, mut replay: Replay) -> Msg {
    ask_for_series(&mut session);
    replay.to = replay.to.min(session.end());
    let relation = if session.is_aligned_with(&run.session) {
        Relation::Edited
    } else {
        Relation::Restructured
    };
    let before = std::mem::replace(&mut run.session, session);
    follow_edit(run, &before);
    compare_with(run, before);
    run.send(WhatIfMsg::Began(replay, relation, None));
    seek_to(run, replay.to)
}

/// Fits the view to a session that has replaced `before`, keeping the user's panes if possible.
/// Returns whether it had to open the view anew.
pub(super) fn follow_edit(run: &mut Run, before: &Session) -> bool {
    let [old, new] = [before, &run.session].map(Session::scenario);
    let has_partitions = |topic| old.config.partitions_of(topic) == new.config.partitions_of(topic);
    let is_same = old.has_hosts_of(new)
        && old.config.topic_indices().all(has_partitions)
        && old.view == new.view;
    run.send(PanesMsg::Reloaded {
        has_changed: !is_same,
    });
    run.send(FrontEndMsg::Files(Files::Current));
    if is_same {
        for metric in &run.model.panes.charted {
            // The previous session sampled these within the same limit.
            let _tracked = run.session.track(*metric);
        }
    } else {
        run.open_view();
    }
    !is_same
}

/// Ends a comparison of runs that cannot both take the command that was just given.
pub(super) fn after_command(run: &mut Run) {
    if run.model.what_if_relation() == Some(Relation::Restructured) {
        run.other = None;
        run.send(WhatIfMsg::Undone);
    }
}

/// After a what-if's replay has finished or was stopped, restores the earlier play state.
pub(super) fn settle(run: &mut Run) {
    let replay = run.model.what_if.as_ref().and_then(|it| it.replay);
    let Some(replay) = replay.filter(|it| run.model.playback.pace.motion != Motion::Seeking(it.to))
    else {
        return;
    };
    run.send(WhatIfMsg::Settled);
    fork::follow(run);
    let problems = run.other.as_ref().map(Session::problems);
    run.send(WhatIfMsg::Problems(problems.unwrap_or_default()));
    if run.session.now() == replay.to {
        let is_plain = run.model.is_plain_mode() && run.model.dialog().is_none();
        let text = is_plain.then(|| panel::what_if::text(&run.scene()));
        run.send(WhatIfMsg::Compared(text));
        let before = run
            .other
            .as_ref()
            .filter(|it| it.is_edited_in(run.session.scenario()));
        if let Some(text) = before.and_then(|it| it.overridden_edit(run.session.scenario())) {
            run.notify(Notice::Failed(Trouble::new(text)));
        }
    }
}

/// Opens the table of all differences.
pub(super) fn list_differences(run: &Run) -> Msg {
    match panel::what_if::sheet(&run.scene()) {
        Some(text) => PanesMsg::Sheet("All differences".to_owned(), Sheet::Output(text)).into(),
        None => refused("there is no what-if or fork to compare"),
    }
}

/// Returns to the previous run.
pub(super) fn undo(run: &mut Run) -> Msg {
    if run.model.what_if.is_none() {
        let restart = run.model.settings.keymap.label_of(&Msg::Restart);
        return refused(match run.session.what_if_label(None) {
            Some(_) if run.model.fork.is_some() => "`drop b` discards the what-if".to_owned(),
            Some(_) => format!("no previous run is kept; {restart} restarts without what-ifs"),
            None if run.session.change_label().is_some() => format!(
                "no run without this what-if is kept; {restart} restarts without typed commands"
            ),
            None => "there is no what-if to undo".to_owned(),
        });
    }
    let label = run.session.what_if_label(run.other.as_ref());
    let is_edit = run.model.what_if_relation() != Some(Relation::SameFiles);
    run.send(WhatIfMsg::Undone);
    if let Some(previous) = run.other.take() {
        let shown = std::mem::replace(&mut run.session, previous);
        run.session.inherit_from(&shown);
        if is_edit {
            follow_edit(run, &shown);
        }
    }
    if let Some((what_if, before)) = run.earlier.pop() {
        run.other = Some(before);
        run.send(WhatIfMsg::Resumed(what_if));
        fork::follow(run);
    }
    fork::branched(run, None, format!("undid {}", label.unwrap_or_default()))
}

//! What-ifs on the dashboard: replays the run with changed settings, and compares it with the
//! original. As in a fork, the previous run is `Run::other` and advances in lockstep. Unlike in a
//! fork, it gets every command too, so that only the changed values differ.

use super::{Run, fork, seek_to};
use crate::command::CommandProblem;
use crate::insight::why::Chain;
use crate::scenario::secrets::redact_override;
use crate::secrets::is_scenario_path;
use crate::session::Session;
use crate::session::replay::offers::Offer;
use crate::session::what_if::{Change, parse};
use crate::sim::ids::ProducerIndex;
use crate::sim::time::SimTime;
use crate::tui::panel;
use crate::tui::render::scene::ask_for_series;
use crate::tui::state::model::{Layer, Notice, Rehearsing};
use crate::tui::state::msg::{Life, Msg, Trouble};
use crate::tui::state::pace::Motion;
use crate::tui::state::view::{Replay, WhatIf};

const USAGE: &str = "usage: what-if [PRODUCER] KEY=VALUE..., such as what-if linger.ms=50";

/// The run that a what-if changes and is compared with.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Base {
    Shown,
    /// The run before the current what-if, which the new one replaces.
    Previous,
}

/// The reason that a what-if is not allowed now, if any.
pub(super) fn obstacle(run: &Run) -> Option<Trouble> {
    if run.session.is_live() {
        return Some(Trouble::new(format!(
            "no what-if: {}",
            crate::session::live::TIME_IS_REAL
        )));
    }
    if matches!(
        run.model.rehearsing,
        Rehearsing::Briefing | Rehearsing::UnderWay
    ) {
        return Some(Trouble::new(
            "a rehearsal allows a what-if only after its debrief",
        ));
    }
    let forked = || {
        Trouble::with_hint(
            "a forked run cannot have a what-if",
            "`drop a` or `drop b` first",
        )
    };
    run.model.fork.map(|_| forked())
}

/// Runs `what-if`; `None` if the line is something else.
pub(super) fn command(run: &mut Run, line: &str) -> Option<Msg> {
    let (named, changes) = match parse(line, run.session.names())? {
        Ok(parsed) => parsed,
        Err(text) => return Some(Msg::Answered(Err(Trouble::with_hint(&text, USAGE)))),
    };
    let producer = named.or(run.scene().producer());
    let show = |(key, value): &Change| match format!("{key}={value}") {
        change if is_scenario_path(key) => redact_override(&change),
        change => change,
    };
    let label = changes.iter().map(show).collect::<Vec<_>>().join(" ");
    let outcome = begin(run, producer, &changes, label, Base::Shown);
    Some(outcome.unwrap_or_else(|trouble| Msg::Answered(Err(trouble))))
}

/// Sets the what-ifs that a why explanation offers.
pub(super) fn offer(run: &mut Run, chains: &[Chain], only: Option<ProducerIndex>) {
    run.model.view_mut().offers = match obstacle(run) {
        Some(_) => Vec::new(),
        None => run.session.offers(chains, only),
    };
}

/// Closes the explanation and begins one of its what-ifs; `None` if it has no such offer.
pub(super) fn accept(run: &mut Run, index: usize) -> Option<Msg> {
    let offer = run.model.view().offers.get(index)?.clone();
    run.model.layer = Layer::None;
    Some(match offer {
        Offer::Without(fault) => show(run, run.session.what_if_without(&fault), Base::Shown),
        Offer::Try(fix) => {
            begin(run, None, &fix.changes, fix.settings(), Base::Shown).unwrap_or_else(Msg::Refused)
        }
    })
}

/// Replaces the run by one with these changes, and starts to replay it to the present.
pub(super) fn begin(
    run: &mut Run,
    producer: Option<ProducerIndex>,
    changes: &[Change],
    label: String,
    base: Base,
) -> Result<Msg, Trouble> {
    obstacle(run).map_or(Ok(()), Err)?;
    let previous = run.other.as_ref().filter(|_| base == Base::Previous);
    let session = previous
        .unwrap_or(&run.session)
        .what_if(producer, changes, label)
        .map_err(|it: CommandProblem| Trouble {
            text: it.message,
            hint: it.hint,
        })?;
    if let Some(producer) = producer.filter(|_| run.model.producers > 1) {
        run.model.pin(producer.index());
    }
    Ok(show(run, session, base))
}

/// Shows another run in place of this one, and starts to replay it to the present.
fn show(run: &mut Run, mut session: Session, base: Base) -> Msg {
    ask_for_series(&mut session);
    let earlier = run.model.view_mut().what_if.take();
    let unfinished = earlier.as_ref().and_then(|it| it.replay);
    let replay = Replay {
        to: unfinished
            .map_or(run.session.now(), |it| it.to)
            .min(session.end()),
        resumes: unfinished.map_or(run.is_moving(), |it| it.resumes),
    };
    let shown = std::mem::replace(&mut run.session, session);
    // A run that is still replaying cannot serve as the baseline.
    if earlier.is_none() || (base == Base::Shown && unfinished.is_none()) {
        run.other = Some(shown);
    }
    run.model.run = run.session.end().since(SimTime::ZERO);
    run.model.view_mut().selected = None;
    run.model.view_mut().what_if = Some(WhatIf {
        replay: Some(replay),
    });
    seek_to(run, replay.to)
}

/// After a what-if's replay has finished or was stopped, restores the earlier play state.
pub(super) fn settle(run: &mut Run) {
    let motion = run.model.pace.motion;
    let what_if = run.model.view_mut().what_if.as_mut();
    let Some(replay) =
        what_if.and_then(|it| it.replay.take_if(|it| motion != Motion::Seeking(it.to)))
    else {
        return;
    };
    fork::follow(run);
    if run.session.now() == replay.to {
        resume(run, replay);
        // The controls show their keys in the footer.
        let line =
            panel::what_if::line(&run.scene(), u16::MAX).filter(|_| run.model.dialog().is_none());
        run.model.notice = line.map(|it| Notice::Done(it.to_string().trim().to_owned()));
    }
}

/// Returns to the previous run.
pub(super) fn undo(run: &mut Run) -> Msg {
    let Some(what_if) = run.model.view_mut().what_if.take() else {
        let restart = run.model.settings.keymap.key_of(&Msg::Restart);
        return Msg::Refused(Trouble::new(match run.session.what_if_label(None) {
            Some(_) if run.model.fork.is_some() => "`drop b` discards the what-if".to_owned(),
            Some(_) => format!("no previous run is kept; {restart} restarts without what-ifs"),
            None => "there is no what-if to undo".to_owned(),
        }));
    };
    let label = run.session.what_if_label(run.other.as_ref());
    if let Some(previous) = run.other.take() {
        let shown = std::mem::replace(&mut run.session, previous);
        run.session.inherit_from(&shown);
    }
    if let Some(replay) = what_if.replay {
        (run.model.pace.motion, run.model.seek) = (Motion::Paused, None);
        resume(run, replay);
    }
    run.model.view_mut().selected = None;
    fork::branched(run, None, format!("undid {}", label.unwrap_or_default()))
}

fn resume(run: &mut Run, replay: Replay) {
    if replay.resumes && run.model.life == Life::Going {
        run.model.pace.motion = Motion::Running;
    }
}

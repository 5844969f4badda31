//! A rehearsal on the screen: what its own keys and words do to the session.

use crate::rehearsal::Verdict;
use crate::rehearsal::debrief::Debrief;
use crate::session::Session;
use crate::tui::model::{Model, Rehearsing, Sheet};
use crate::tui::msg::{Msg, Trouble};
use crate::tui::pace::Motion;
use crate::tui::pane::Pane;
use crate::tui::run::Run;
use crate::tui::view::action::Action;

/// Words of the prompt that are the screen's own in a rehearsal, with what they do.
pub(super) const WORDS: [(&str, &str); 4] = [
    ("ack", "acknowledge the page"),
    ("briefing", "show the briefing or debrief"),
    ("give-up", "give up and reveal the cause"),
    ("hint", "show the next hint (costs points)"),
];

/// A model for a run that is a rehearsal, if it is one.
pub(super) fn prepare(model: &mut Model, session: &Session) {
    let plan = session.scenario().plan.as_ref();
    if plan.is_some_and(|plan| !plan.victory.is_empty()) {
        model.rehearsing = Rehearsing::UnderWay;
        model.shared = Pane::Expectations;
    }
}

/// The briefing comes first, and time waits for it.
pub(super) fn brief(model: &mut Model) {
    if model.rehearsing == Rehearsing::UnderWay {
        model.rehearsing = Rehearsing::Briefing;
        model.pace.motion = Motion::Paused;
        model.open(Sheet::Briefing);
    }
}

/// Whether somebody looks at a pane by it: the first look after a page is its detection.
pub(super) fn is_look(msg: &Msg) -> bool {
    matches!(
        Action::of(msg),
        Some(Action::Open | Action::NextView | Action::NextLog | Action::PreviousLog)
    ) || matches!(
        msg,
        Msg::Focus(_)
            | Msg::FocusNext
            | Msg::FocusPrevious
            | Msg::Expand
            | Msg::OpenCard
            | Msg::OpenFilter
            | Msg::Preset(_)
    )
}

/// A word of the prompt that is the screen's own.
pub(super) fn command(run: &mut Run, line: &str) -> Option<Msg> {
    if run.model.rehearsing == Rehearsing::Not {
        return None;
    }
    match line.trim() {
        "hint" => Some(hint(&mut run.session)),
        "ack" => Some(acknowledge(&mut run.session)),
        "give-up" => {
            run.session.give_up();
            Some(Msg::Answered(Ok("given up".to_owned())))
        }
        "briefing" => Some(Msg::OpenBriefing),
        _ => None,
    }
}

/// Completes the screen's own words, where one of them is begun.
pub(super) fn complete(session: &Session, line: &str) -> Vec<String> {
    let words = WORDS
        .iter()
        .filter(|(word, _)| session.rehearsal().is_some() && word.starts_with(line.trim_start()));
    words.map(|(word, _)| (*word).to_owned()).collect()
}

/// Says that the firing alerts are seen.
pub(super) fn acknowledge(session: &mut Session) -> Msg {
    let firing = session.acknowledge_all();
    if firing.is_empty() {
        return failed("no alert is firing");
    }

    Msg::Answered(Ok(format!("acknowledged: {}", firing.join(", "))))
}

/// The next hint.
pub(super) fn hint(session: &mut Session) -> Msg {
    match session.take_hint() {
        Some(text) => Msg::Hinted(text),
        None => failed("no hint available"),
    }
}

/// Whether the rehearsal has just been won or lost.
pub(super) fn decided(run: &Run) -> Option<Msg> {
    let is_news =
        run.model.rehearsing == Rehearsing::UnderWay && run.session.verdict() != Verdict::UnderWay;
    is_news.then_some(Msg::Decided)
}

/// The debrief of the moment of the verdict, which a frame or a seek may have gone past.
pub(super) fn debrief(session: &Session) -> Option<Debrief> {
    session.at_verdict()?.debrief()
}

/// What cannot be done, in words.
pub(super) fn failed(text: &str) -> Msg {
    Msg::Refused(Trouble {
        text: text.to_owned(),
        hint: None,
    })
}

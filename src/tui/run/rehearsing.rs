//! Runs an incident rehearsal on the dashboard: the briefing, acknowledging alerts, hints, the
//! diagnosis and the debrief.

use std::time::Duration;

use crate::rehearsal::Verdict;
use crate::rehearsal::operator::TEAMS;
use crate::session::Session;
use crate::sim::time::SimTime;
use crate::tui::panel::help::REHEARSAL_WORDS;
use crate::tui::run::Run;
use crate::tui::state::console::Kind;
use crate::tui::state::model::{Layer, Model, Notice, Rehearsing, Sheet};
use crate::tui::state::msg::{Completion, Msg, Trouble};
use crate::tui::state::pace::Motion;
use crate::tui::state::pane::Pane;
use crate::tui::state::update::update;
use crate::tui::state::view::action::Action;

/// A debrief compares the attempt with other runs only if one takes less real time than this.
const COMPARISON_TIME_MAX: Duration = Duration::from_secs(10);

/// Follows the session's mode, and keeps the focus on the panes that it has.
pub(super) fn follow(run: &mut Run) {
    let model = &mut run.model;
    model.view_mut().shift.is_on_call = run.session.is_on_call();
    if model
        .on_call_panes()
        .is_some_and(|it| !it.contains(&model.focus))
    {
        model.focus_on(Pane::Fill);
    }
}

/// Sets up the model for a rehearsal, if the scenario has victory conditions.
pub(super) fn prepare(model: &mut Model, session: &Session) {
    let plan = session.scenario().plan.as_ref();
    if plan.is_some_and(|plan| !plan.victory.is_empty()) {
        model.rehearsing = Rehearsing::UnderWay;
        model.shared = Pane::Expectations;
        model.view_mut().shift.is_on_call = session.is_on_call();
    }
}

/// Opens the briefing, and pauses until it is closed.
pub(super) fn brief(model: &mut Model) {
    if model.rehearsing == Rehearsing::UnderWay {
        model.rehearsing = Rehearsing::Briefing;
        model.pace.motion = Motion::Paused;
        model.open(Sheet::Briefing);
    }
}

/// Whether the message inspects a pane. The first inspection after a page counts as detection.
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

/// Runs a rehearsal command that the dashboard handles itself; `None` for any other line.
pub(super) fn command(run: &mut Run, line: &str) -> Option<Msg> {
    if run.model.rehearsing == Rehearsing::Not {
        return None;
    }
    match line.trim() {
        "hint" => Some(hint(&mut run.session)),
        "ack" => Some(acknowledge(&mut run.session)),
        "give-up" => {
            if run.session.awaits_diagnosis() {
                run.session.reveal();
            }
            run.session.give_up();
            Some(Msg::Answered(Ok("given up".to_owned())))
        }
        "briefing" => Some(Msg::OpenBriefing),
        _ => None,
    }
}

/// Completes the names of the dashboard's rehearsal commands.
pub(super) fn complete(session: &Session, line: &str) -> Vec<String> {
    let words = REHEARSAL_WORDS
        .iter()
        .filter(|(word, _)| session.rehearsal().is_some() && word.starts_with(line.trim_start()));
    words.map(|(word, _)| (*word).to_owned()).collect()
}

/// Completes the arguments of `escalate`, `diagnose`, `wait` and the main `kubectl` commands.
pub(super) fn complete_argument(session: &Session, line: &str) -> Option<Completion> {
    let (before, begun) = line.rsplit_once(' ')?;
    let owned = |words: &[&str]| words.iter().map(|it| (*it).to_owned()).collect();
    let names = session.names();
    let clients = || names.producers().chain(names.groups());
    let all: Vec<String> = match before.split_whitespace().collect::<Vec<_>>()[..] {
        ["escalate"] => owned(&TEAMS),
        ["escalate", _] => {
            let brokers = names.brokers().map(|id| format!("kafka-{id}"));
            brokers.chain(clients().map(str::to_owned)).collect()
        }
        ["diagnose"] => session.causes().iter().map(|it| it.0.to_owned()).collect(),
        ["wait"] => owned(&["30s", "1m", "5m"]),
        ["kubectl"] => owned(&[
            "delete", "describe", "get", "logs", "rollout", "scale", "set",
        ]),
        ["kubectl", "get"] => owned(&["deployments", "events", "pods"]),
        ["kubectl", "rollout"] => owned(&["history", "restart", "status", "undo"]),
        ["kubectl", "rollout", _] => clients().map(|it| format!("deploy/{it}")).collect(),
        _ => return None,
    };
    let words = all.into_iter().filter(|it| it.starts_with(begun));
    Some(Completion {
        start: line.len() - begun.len(),
        words: words.collect(),
    })
}

/// Acknowledges all firing alerts.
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

/// Announces finished actions. After the verdict, asks for the diagnosis and shows the debrief.
pub(super) fn conclude(run: &mut Run) {
    let completions: Vec<_> = run.session.completions().collect();
    let shift = &mut run.model.view_mut().shift;
    let announced = std::mem::replace(&mut shift.announced, completions.len());
    let news = completions.iter().skip(announced);
    let news: Vec<_> = news.map(|it| (it.0, it.1.to_owned())).collect();
    let is_free = run.model.notice.is_none() && run.model.layer == Layer::None;
    if !news.is_empty() && is_free && !run.model.shows_console() {
        let texts: Vec<_> = news.iter().map(|it| it.1.as_str()).collect();
        run.model.notice = Some(Notice::Done(texts.join("; ")));
    }
    run.announce(&news);
    let verdict = run.session.verdict();
    if run.model.rehearsing != Rehearsing::UnderWay || verdict == Verdict::UnderWay {
        run.model.view_mut().shift.has_asked_for_diagnosis = false;
        return;
    }
    if run.session.awaits_diagnosis() {
        if !std::mem::replace(
            &mut run.model.view_mut().shift.has_asked_for_diagnosis,
            true,
        ) {
            ask_for_diagnosis(run, verdict);
        }
        return;
    }
    let review = run.session.at_verdict().and_then(|then| {
        let is_quick = then.replay_time(then.end().since(SimTime::ZERO)) < COMPARISON_TIME_MAX;
        if is_quick {
            then.review()
        } else {
            then.quick_review()
        }
    });
    run.model.debrief = review.as_ref().map(|it| it.debrief.clone());
    run.model.view_mut().shift.review = review;
    run.session.reveal();
    follow(run);
    if let Some(console) = run.model.console_mut() {
        (console.is_enlarged, console.resumes_prompt) = (false, false);
    }
    let _none = update(&mut run.model, Msg::Decided);
}

/// Pauses, and lists the causes.
fn ask_for_diagnosis(run: &mut Run, verdict: Verdict) {
    let question = match verdict {
        Verdict::Won { .. } => "The service has recovered. What was the cause?",
        _ => "Time is up. What was the cause?",
    };
    let causes = run.session.causes_table();
    let _none = update(&mut run.model, Msg::StopSeek);
    let Some(console) = run.model.console_mut() else {
        run.model
            .open(Sheet::Output(format!("{question}\n{causes}")));
        run.model.view_mut().sheet_title = Some("Diagnosis".to_owned());
        return;
    };
    console.return_to_end();
    console.push(Kind::Output, causes);
    console.push(Kind::Page, format!("{question} Type `diagnose CAUSE`."));
    (console.is_enlarged, console.resumes_prompt) = (true, false);
    run.model.layer = Layer::Prompt;
}

/// A refusal with this error text.
pub(super) fn failed(text: &str) -> Msg {
    Msg::Refused(Trouble::new(text))
}

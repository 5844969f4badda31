//! The parts of the dashboard's end card that use a simulation: describing the finished run,
//! replaying it with a suggestion, and measuring the result.

use crossterm::event::{KeyCode, KeyEvent};

use super::{Run, seek_to, what_if};
use crate::experiment::effects::{self, Aim};
use crate::report::assessment::{Assessment, Proposal};
use crate::report::timeline::Timeline;
use crate::scenario::lesson::{Effect, Promise, overrides};
use crate::scenario::library;
use crate::session::Session;
use crate::sim::time::SimTime;
use crate::text::number;
use crate::tui::panel::what_if::{command_caveat, lesson_outcome};
use crate::tui::state::end_card::{CardState, Choice, Comparison, EndCard, Step};
use crate::tui::state::msg::Msg;
use crate::tui::state::msg::parts::{CardMsg, FrontEndMsg};
use crate::tui::state::pace::Motion;
use crate::tui::state::playback::Life;
use crate::tui::state::scroll::Scroll;
use crate::tui::state::what_if::Relation;
use crate::tui::style::theme::Theme;

/// The most what-ifs that a card offers.
const WHAT_IFS_MAX: usize = 3;

impl Run {
    /// Starts to test the card's fixes, or starts again if the run has changed. A lesson's card
    /// offers its suggestions instead.
    pub(crate) fn look_ahead(&self) {
        let run = self.baseline();
        if run.lesson().measures.is_empty()
            && run.challenge().is_none()
            && !run.is_on_call()
            && self.model.what_if_obstacle(run).is_none()
        {
            run.look_ahead();
        }
    }

    /// The run that the card describes: the one before the what-if, unless that was an edit.
    pub(super) fn baseline(&self) -> &Session {
        let is_edit = self
            .model
            .what_if_relation()
            .is_some_and(|it| it != Relation::SameFiles);
        self.other
            .as_ref()
            .filter(|_| !is_edit)
            .unwrap_or(&self.session)
    }
}

/// The message of a key that the open card uses, whatever the focused pane does with it.
pub(super) fn meaning(run: &Run, key: &KeyEvent) -> Option<Msg> {
    if !run.model.is_at_end_card() || !key.modifiers.is_empty() {
        return None;
    }
    Some(match key.code {
        KeyCode::Up | KeyCode::Char('k') => Msg::Scroll(Scroll::Up),
        KeyCode::Down | KeyCode::Char('j') => Msg::Scroll(Scroll::Down),
        KeyCode::Enter => Msg::Open,
        KeyCode::Esc => Msg::Close,
        KeyCode::Char('r') => Msg::Runbook,
        _ => return None,
    })
}

/// Opens the card of a run that is over. One that `is_unasked` is folded, unless it ends a lesson
/// or a comparison.
pub(super) fn open(run: &mut Run, is_unasked: bool) -> Msg {
    let baseline = run.baseline();
    let mut card = of_lesson(baseline, &run.model.theme).unwrap_or_else(|| of_diagnosis(baseline));
    card.text.extend(uncertainty(baseline));
    let next = baseline.lesson().next.as_deref();
    card.choices.push(leaving(next));
    let comparison = compare(run, &card.choices);
    card.is_folded = is_unasked && comparison.is_none() && baseline.insight().gauges.is_empty();
    run.send(CardMsg::Show(Box::new(card)));
    CardMsg::Compared(comparison).into()
}

fn card(headline: String, text: Vec<String>, choices: Vec<Choice>) -> EndCard {
    EndCard {
        headline,
        text,
        timeline: Timeline::default(),
        choices,
        selected: 0,
        is_folded: false,
        is_trying: false,
        comparison: None,
    }
}

fn of_lesson(session: &Session, theme: &Theme) -> Option<EndCard> {
    let gauge = session.insight().gauges.first()?;
    let closing = session.closing_caption().map(str::to_owned);
    let choices = session
        .untried_suggestions()
        .map(|it| Choice::suggested(it, session));
    Some(card(
        format!("{}: {}", gauge.label(), gauge.shown()),
        Vec::from_iter(closing.or_else(|| lesson_outcome(session, theme))),
        choices.collect(),
    ))
}

fn of_diagnosis(session: &Session) -> EndCard {
    let assessment = Assessment::of(session);
    let mut text = vec![assessment.result];
    text.extend(assessment.advice);
    let replay = assessment.counterfactual.map(|fix| Choice {
        title: format!("Replay {}", fix.title()),
        detail: String::new(),
        evidence: None,
        step: Step::Try(Box::new(fix)),
    });
    let fixes = assessment
        .fixes
        .into_iter()
        .take(WHAT_IFS_MAX - replay.iter().count());
    let choices = fixes.map(|Proposal { fix, evidence, .. }| Choice {
        title: format!("Try {}", fix.label()),
        detail: String::new(),
        evidence: Some(evidence),
        step: Step::Try(Box::new(fix)),
    });
    EndCard {
        timeline: assessment.timeline,
        ..card("result".to_owned(), text, choices.chain(replay).collect())
    }
}

fn leaving(next: Option<&str>) -> Choice {
    let entry = next.and_then(|name| library::list().into_iter().find(|it| it.name == name));
    let (title, detail, step) = match entry {
        Some(entry) => (
            format!("Next example: {}", entry.title),
            entry.name.clone(),
            Step::Open(entry.name),
        ),
        None => (
            "Choose another scenario".to_owned(),
            String::new(),
            Step::Picker,
        ),
    };
    Choice {
        title,
        detail,
        evidence: None,
        step,
    }
}

/// Compares the what-if, if there is one, with the run before it. Both are over.
fn compare(run: &Run, choices: &[Choice]) -> Option<Comparison> {
    let before = run.other.as_ref()?;
    let after = &run.session;
    let known = before.scenario().origin.overrides.set.len();
    let added = after.scenario().origin.overrides.set.get(known..);
    let tried = choices.iter().enumerate().find_map(|(index, choice)| {
        let Step::Try(fix) = &choice.step else {
            return None;
        };
        let is_tried =
            overrides(&fix.changes) == added? && fix.omitted.iter().all(|it| after.omits(it));
        is_tried.then_some((index, fix))
    });
    let promise = tried.and_then(|(_, fix)| Some(fix.suggestion.as_ref()?.promise));
    let label = match tried.filter(|(_, fix)| fix.omitted.is_empty()) {
        Some((_, fix)) => {
            let transitions = fix.transitions(before, run.model.theme.glyphs.arrow);
            format!("what if {}", transitions.replace('`', ""))
        }
        None => after.what_if_label(Some(before))?,
    };
    let aim = Aim {
        promised: promise.map(|it| it.measure),
        problems: &before.problems(),
    };
    Some(Comparison {
        label,
        choice: tried.map(|(index, _)| index),
        effects: effects::at_end([before, after], aim),
        warning: uncertainty(after)
            .or_else(|| uncertainty(before))
            .or_else(|| broken(promise?, [before, after]))
            .or_else(|| command_caveat([before, after]))
            .or_else(|| after.compression_caveat(before))
            .or_else(|| unchanged_harm([before, after])),
    })
}

/// A warning if a limit of the engine changed the run's course.
fn uncertainty(session: &Session) -> Option<String> {
    let limit = session.insight().limit_reached()?;
    Some(format!("Values are uncertain: {limit}."))
}

/// The harm that a list of differences omits. A lesson's measure is listed in any case.
fn unchanged_harm(runs: [&Session; 2]) -> Option<String> {
    runs[0].lesson().measures.is_empty().then_some(())?;
    let [before, after] = runs.map(|run| {
        let tally = run.insight().account(run.simulation()).tally;
        [
            ("lost", tally.acknowledged_lost),
            ("duplicated", tally.duplicated),
            ("reordered", tally.reordered),
            ("failed", tally.failed()),
            ("refused", tally.refused),
        ]
    });
    let unchanged = after.iter().filter(|it| it.1 > 0 && before.contains(it));
    let unchanged: Vec<_> = unchanged
        .map(|(name, count)| format!("{} {name}", number::count(*count)))
        .collect();
    (!unchanged.is_empty()).then(|| format!("Not improved: {}.", unchanged.join(", ")))
}

/// A warning if the runs do not show the promised effect.
fn broken(promise: Promise, runs: [&Session; 2]) -> Option<String> {
    let value = |run: &Session| run.insight().gauges.get(promise.measure)?.value();
    let values = runs.map(value);
    if promise.effect == Effect::Removes && values == [Some(0.0); 2] {
        return Some("The example's measure was already 0 without this change.".to_owned());
    }
    (!promise.effect.is_shown_by(values)).then(|| {
        let verb = promise.effect.verb();
        format!("The example expects its measure to {verb}, which this run does not show.")
    })
}

/// Replays the whole run with the selected suggestion, in place of any earlier what-if.
pub(super) fn try_selected(run: &mut Run) -> Option<Msg> {
    let card = run.model.end_card()?.clone();
    let Step::Try(fix) = card.choices[card.selected].step.clone() else {
        return None;
    };
    // A fix that added clients has become the run itself.
    if card
        .comparison
        .as_ref()
        .is_some_and(|it| it.choice.is_some())
        && run.model.what_if_relation() == Some(Relation::Restructured)
    {
        what_if::undo(run);
    }
    Some(match what_if::try_whole(run, &fix) {
        Ok(seek) => {
            // Other clients get other panes, which closes the card.
            if run.model.end_card().is_none() {
                run.send(CardMsg::Show(Box::new(card)));
            }
            run.send(CardMsg::Trying);
            seek
        }
        Err(trouble) => Msg::Refused(trouble),
    })
}

/// Once a seek has ended, opens the card that waits for it, or reports the suggestion's effects.
pub(super) fn settle(run: &mut Run) {
    if matches!(run.model.playback.pace.motion, Motion::Seeking(_)) {
        return;
    }
    let is_over = run.model.playback.life == Life::Over;
    match &run.model.end_card {
        CardState::Wanted if is_over => {
            let compared = open(run, false);
            run.send(compared);
        }
        CardState::Open(card) if card.is_trying && is_over => {
            let comparison = compare(run, &card.choices);
            run.send(CardMsg::Compared(comparison));
        }
        CardState::Open(card) if !card.is_trying => {}
        CardState::Closed => {}
        CardState::Wanted | CardState::Open(_) => run.send(CardMsg::Close),
    }
}

/// Plays the shown run from its start.
pub(super) fn replay(run: &mut Run) -> Msg {
    let seek = seek_to(run, SimTime::ZERO);
    run.send(seek);
    run.send(FrontEndMsg::NoticePrinted);
    FrontEndMsg::Motion(Motion::Running).into()
}

//! [`Review`]: a rehearsal's debrief extended with the mode, diagnosis, mistakes and a comparison
//! with other runs. New fields go here, because the public [`Debrief`] is exhaustive and frozen.

use serde::Serialize;

use super::attempt::Attempt;
use super::clock::Clock;
use super::debrief::{self, Debrief, DeedLine, Moment};
use super::log::{Entry, Kind};
use super::playbook::{Check, Predicate, Twist};
use super::transcript::Transcript;
use super::{GoalState, Mode, Rehearsal, Verdict, grade, steps};
use crate::insight::comparison::{Change, Measure, Summary, changes};
use crate::insight::verdict::expect::judge::quantity;
use crate::rehearsal::handover::Handover;
use crate::sim::command::operation::Verb;
use crate::sim::time::SimTime;
use crate::text::number;

/// A debrief with the mode, the diagnosis, the mistakes and a comparison with other runs.
#[derive(Clone, Debug, PartialEq, Serialize)]
#[non_exhaustive]
pub struct Review {
    /// The basic debrief.
    #[serde(flatten)]
    pub debrief: Debrief,
    /// `operator` or `practice`.
    pub mode: &'static str,
    /// `false` after a rewind in operator mode.
    pub is_scored: bool,
    pub(crate) diagnosis: Diagnosis,
    /// The mistakes that cost points, listed even if the attempt was lost.
    pub(crate) mistakes: Vec<String>,
    /// The compared runs, this attempt first.
    pub(crate) comparison: Vec<Outcome>,
    /// The operator's actions, one for each shell input.
    pub(crate) inputs: Vec<DeedLine>,
    /// The lines of the script that failed, with their errors.
    pub(crate) failures: Vec<String>,
    /// The replies that teams have given, with their times.
    pub(crate) replies: Vec<String>,
    /// In the order of the debrief's `requirements`.
    pub(crate) steps: Vec<StepLine>,
    /// Anything unfinished, changed or stopped at the end.
    pub(crate) left_behind: Vec<String>,
    pub(crate) handover: Handover,
    /// Bad records that the error budget does not count.
    pub(crate) unavoidable: u64,
    /// The command that opens the same variant.
    pub(crate) replay: Option<String>,
    /// The twist of a game.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(crate) twist: Option<Twist>,
    /// Which services were fully simulated, and whose records count.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(crate) focus: Option<String>,
    /// The rows of the run's summary, as a report's JSON has them.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(crate) summary: Option<serde_json::Value>,
    #[serde(skip)]
    pub(crate) wording: Wording,
    #[serde(skip)]
    pub(crate) transcript: Transcript,
}

/// A step that requires something.
#[derive(Clone, Debug, PartialEq, Serialize)]
#[expect(clippy::struct_excessive_bools, reason = "two are fields of the JSON")]
pub(crate) struct StepLine {
    pub(crate) say: String,
    /// The input that met it.
    pub(crate) command: Option<String>,
    pub(crate) is_complete: bool,
    /// It asks for a change that the attempt did not need in order to win.
    pub(crate) is_waived: bool,
    /// It asks for the cause, and the attempt did not name the right one.
    #[serde(skip)]
    pub(crate) is_misdiagnosed: bool,
}

/// The parts of the Markdown that differ from the released fields.
#[derive(Clone, Debug, PartialEq)]
pub(crate) struct Wording {
    pub(crate) clock: Clock,
    pub(crate) verdict: String,
    /// The debrief's `faults`, with releases described in Kafka's terms.
    pub(crate) faults: Vec<Moment>,
    pub(crate) chains: Vec<Vec<String>>,
    /// The condition of each goal and its last value, if it has one.
    pub(crate) conditions: Vec<Option<String>>,
    pub(crate) ended_before_twist: bool,
    /// The lines of the run's summary.
    pub(crate) summary: Vec<String>,
    /// The same for an opening of one screen.
    pub(crate) brief_summary: String,
}

/// What a goal needs, and its state at the end.
fn condition(check: &Check, state: GoalState) -> Option<String> {
    let seen = state.seen?;
    let seen = match &check.predicate {
        Predicate::Metric {
            metrics, growth, ..
        } => {
            let verb = if growth.is_some() { "rose by" } else { "was" };
            let seen = if seen.abs() < 100.0 {
                seen
            } else {
                seen.round()
            };
            format!(
                "it {verb} {}",
                quantity(seen, metrics.first()?.definition().unit)
            )
        }
        Predicate::Event(..) if seen < 2.0 => {
            format!("there was {}", if seen < 1.0 { "none" } else { "one" })
        }
        Predicate::Event(..) => format!("there were {}", number::signed_count(seen)),
        Predicate::Alert(_) | Predicate::Warning(_) | Predicate::Rule(_) => return None,
    };
    let brief = state.since.map_or("", |_| ", but not for long enough");
    Some(format!("needs {}; at the end {seen}{brief}", check.text))
}

fn inputs(attempt: &Attempt) -> Vec<DeedLine> {
    let line = |entries: &[Entry]| {
        let change = entries.iter().find(|it| it.kind == Kind::Change);
        let main = change.or_else(|| entries.iter().find(|it| !it.has_verb(Verb::Wait)));
        DeedLine {
            at: entries[0].at.as_seconds(),
            kind: match main {
                None => "waited",
                Some(it) if it.has_verb(Verb::Diagnose) => "diagnosed",
                Some(it) => it.kind.name(),
            },
            line: entries[0].quoted().to_owned(),
        }
    };
    attempt.log.inputs().map(line).collect()
}

fn replies(attempt: &Attempt, now: SimTime, clock: Clock) -> Vec<String> {
    let asked = attempt
        .log
        .entries()
        .iter()
        .filter(|it| it.team().is_some());
    let given = asked
        .filter_map(|it| attempt.log.completion(it))
        .filter(|(at, _)| *at <= now);
    given
        .map(|(at, reply)| format!("{}: {reply}", clock.time(at)))
        .collect()
}

fn step_lines(rehearsal: &Rehearsal, attempt: &Attempt) -> Vec<StepLine> {
    let required = rehearsal
        .step_states()
        .enumerate()
        .filter(|(_, it)| it.0.require.is_some());
    let lines = required.map(|(index, (step, state))| {
        let mut then = attempt
            .log
            .entries()
            .iter()
            .filter(|it| Some(it.at) == state.done);
        let entry = then.find(|it| steps::meets(it, step.required()).is_some());
        // Steps end with the run, but the cause can be named until the debrief.
        let asks_for_cause = step.required().iter().any(|it| it.verb == Verb::Diagnose);
        let is_diagnosed =
            grade::is_diagnosed(&rehearsal.playbook, attempt).filter(|_| asks_for_cause);
        StepLine {
            say: step.say.clone(),
            command: entry.map(|it| it.quoted().to_owned()),
            is_complete: is_diagnosed.unwrap_or_else(|| rehearsal.is_step_complete(index)),
            is_misdiagnosed: is_diagnosed == Some(false),
            is_waived: matches!(rehearsal.verdict, Verdict::Won { .. })
                && step.requires_change()
                && state.done.is_none()
                && state.missed.is_none(),
        }
    });
    lines.collect()
}

#[derive(Clone, Debug, PartialEq, Serialize)]
pub(crate) struct Diagnosis {
    pub(crate) named: Option<String>,
    pub(crate) accepted: Vec<String>,
    /// `None` if the scenario has no `diagnosis`.
    pub(crate) is_correct: Option<bool>,
    /// Wrong, but related to the cause.
    pub(crate) is_near: bool,
}

/// The result of one run in the comparison, up to its verdict.
#[derive(Clone, Debug, PartialEq, Serialize)]
pub(crate) struct Outcome {
    pub(crate) run: &'static str,
    pub(crate) verdict: &'static str,
    pub(crate) score: u32,
    /// Seconds from the page to recovery.
    pub(crate) recovery: Option<f64>,
    /// Records that were refused by `send()` or failed.
    pub(crate) failed: u64,
    /// Records that were acknowledged and lost, or abandoned.
    pub(crate) lost: u64,
    pub(crate) duplicated: u64,
    pub(crate) delayed: u64,
    /// The changes from this run to the attempt, in measures that have no field above.
    pub(crate) changes: Vec<Change>,
}

/// Measures that an [`Outcome`] has no field for, and that can be compared between runs of unequal
/// length. A latency percentile cannot: like a topic's skew, it changes as
/// healthy traffic goes on.
const FURTHER: [Measure; 11] = [
    Measure::Aborted,
    Measure::Reordered,
    Measure::Repeated,
    Measure::OutOfOrder,
    Measure::SplitKeys,
    Measure::Hanging,
    Measure::Timeouts,
    Measure::Aborts,
    Measure::Unsent,
    Measure::Blocked,
    Measure::Unread,
];

impl Outcome {
    pub(crate) fn of(run: &'static str, debrief: &Debrief) -> Self {
        let times = debrief.times;
        let records = debrief.records;
        Self {
            run,
            verdict: debrief.verdict,
            score: debrief.score,
            recovery: times
                .mitigate
                .map(|at| at - times.page.unwrap_or(times.begins)),
            failed: records.refused + records.failed,
            lost: records.lost + records.abandoned,
            duplicated: records.duplicated,
            delayed: records.delayed,
            changes: Vec::new(),
        }
    }

    /// This outcome with the changes from its run to the attempt.
    pub(crate) fn compared(&self, run: &Summary, attempt: &Summary) -> Self {
        let mut changes = changes(run, attempt);
        changes.retain(|change| change.measure().is_some_and(|it| FURTHER.contains(&it)));
        Self {
            changes,
            ..self.clone()
        }
    }
}

impl Review {
    pub(crate) fn of(
        debrief: Debrief,
        rehearsal: &Rehearsal,
        attempt: &Attempt,
        handover: Handover,
        clock: Clock,
    ) -> Self {
        let is_operator = attempt.mode == Mode::Operator && !attempt.is_unscored;
        let mistakes = grade::findings(rehearsal, attempt, &handover).into_iter();
        Self {
            mode: if is_operator { "operator" } else { "practice" },
            is_scored: !attempt.is_unscored,
            diagnosis: Diagnosis {
                named: attempt.diagnosis.clone(),
                accepted: rehearsal.playbook.diagnoses.clone(),
                is_correct: grade::is_diagnosed(&rehearsal.playbook, attempt),
                is_near: grade::is_near(&rehearsal.playbook, attempt),
            },
            mistakes: mistakes.map(|it| it.what).collect(),
            comparison: vec![Outcome::of("this attempt", &debrief)],
            inputs: inputs(attempt),
            failures: attempt.failures.clone().unwrap_or_default(),
            replies: replies(attempt, rehearsal.now, clock),
            steps: step_lines(rehearsal, attempt),
            left_behind: handover.left_behind(),
            unavoidable: rehearsal.playbook.unavoidable,
            replay: None,
            twist: rehearsal.playbook.twist.clone(),
            focus: None,
            summary: None,
            transcript: attempt.log.transcript.clone(),
            wording: Wording {
                ended_before_twist: rehearsal
                    .playbook
                    .twist
                    .as_ref()
                    .is_some_and(|it| rehearsal.now < it.until),
                summary: Vec::new(),
                brief_summary: String::new(),
                clock,
                verdict: debrief::verdict_text(
                    rehearsal.verdict_after(attempt.log.entries()),
                    &handover,
                    clock,
                ),
                faults: debrief.faults.clone(),
                chains: rehearsal
                    .chains()
                    .iter()
                    .map(|it| debrief::chain_lines(it, clock))
                    .collect(),
                conditions: rehearsal
                    .playbook
                    .victory
                    .iter()
                    .enumerate()
                    .map(|(index, victory)| condition(&victory.check, rehearsal.goal(index)?))
                    .collect(),
            },
            debrief,
            handover,
        }
    }

    /// Renders the review as JSON with sorted keys.
    pub fn json(&self) -> String {
        debrief::sorted_json(self)
    }

    /// The Markdown of the basic debrief, with the inputs, faults,
    /// summary, handover and failures of the review.
    pub(crate) fn basic_markdown(self) -> String {
        let mut debrief = self.debrief;
        debrief.deeds = self.inputs;
        debrief.faults = self.wording.faults;
        let mut page = debrief::page::Page::of(&debrief, None);
        page.verbatim("Summary", &self.wording.summary);
        page.handover(&self.handover);
        page.failures(&self.failures);
        page.markdown()
    }

    /// Renders the review as Markdown.
    pub fn markdown(&self) -> String {
        debrief::page::Page::of(&self.debrief, Some(self)).markdown()
    }
}

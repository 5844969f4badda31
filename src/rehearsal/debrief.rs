//! The debrief at the end of a rehearsal: its verdict, score, summary and timeline, beside other
//! runs and what it left behind. Its JSON is derived from [`Debrief`].
//!
//! A new field of `Debrief` is filled in `Debrief::of` and shown in `debrief/text.rs`.

mod actions;
pub(crate) mod comparison;
mod incident;
pub(crate) mod page;
mod text;

use serde::Serialize;

use crate::insight::Insight;
use crate::sim::Simulation;

use super::attempt::Attempt;
use super::handover::Handover;
use super::playbook::Twist;
use super::score::{Budget, Item};
use super::transcript::Transcript;
use super::{Loss, Mode, Rehearsal, Verdict, grade};
use crate::text::clock::Clock;
use actions::{ActionLine, Diagnosis, RequirementLine, StepLine};
use comparison::Outcome;
use incident::{GoalLine, PageLine, Times};

pub(crate) use incident::FaultLine;

/// The result of a rehearsal. Times are simulated seconds since the start of the run.
#[derive(Clone, Debug, PartialEq, Serialize)]
pub struct Debrief {
    /// The version of the JSON format.
    format: u32,
    /// The scenario's name.
    pub scenario: String,
    /// The scenario's title.
    pub title: String,
    /// The seed of the run.
    pub seed: u64,
    /// `operator` or `practice`.
    pub mode: &'static str,
    /// The twist of a game.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(crate) twist: Option<Twist>,
    /// Whether the attempt ended before the twist had shown itself.
    #[serde(skip)]
    ended_before_twist: bool,
    /// Which services were fully simulated, and whose records count.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(crate) focus: Option<String>,
    /// The command that opens the same variant.
    pub(crate) replay: Option<String>,
    /// How the text shows times. The JSON always has seconds.
    #[serde(skip)]
    clock: Clock,

    // === The result ===
    /// Whether the attempt is won or lost, and when.
    #[serde(skip)]
    result: Verdict,
    /// `won`, `lost`, or `under way`.
    pub verdict: &'static str,
    /// The verdict as a sentence, with times in seconds.
    pub verdict_text: String,
    /// `false` after a rewind in operator mode.
    pub is_scored: bool,
    /// The score, out of 100.
    pub score: u32,
    /// The deductions from the score.
    pub costs: Vec<Item>,
    /// The mistakes that cost points, listed even if the attempt was lost.
    pub(crate) mistakes: Vec<String>,
    pub(crate) handover: Handover,
    /// Anything unfinished, changed or stopped at the end.
    pub(crate) left_behind: Vec<String>,
    /// The compared runs, this attempt first.
    pub(crate) comparison: Vec<Outcome>,

    // === What the operator did ===
    /// Each command and key press, including those that only read.
    #[serde(rename = "deeds")]
    pub commands: Vec<ActionLine>,
    /// The same, with one line for each shell input.
    pub(crate) inputs: Vec<ActionLine>,
    /// The inputs that play the attempt again.
    #[serde(skip)]
    pub(crate) transcript: Transcript,
    /// The lines of the script that failed, with their errors.
    pub(crate) failures: Vec<String>,
    /// The replies that teams have given, with their times.
    pub(crate) replies: Vec<String>,
    /// The requirements of the playbook's steps.
    pub requirements: Vec<RequirementLine>,
    /// In the order of `requirements`.
    pub(crate) steps: Vec<StepLine>,
    pub(crate) diagnosis: Diagnosis,

    // === What happened ===
    /// The key times of the incident.
    pub times: Times,
    /// All alert firings.
    pub pages: Vec<PageLine>,
    /// The victory goals.
    pub goals: Vec<GoalLine>,
    /// The error budget, if the scenario has an objective.
    pub budget: Option<Budget>,
    /// Bad records that the error budget does not count.
    pub(crate) unavoidable: u64,
    /// The scenario's faults so far, with the routine changes that the timeline leaves out.
    pub(crate) faults: Vec<FaultLine>,
    /// Added by `report`, which lays them out.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(crate) summary: Option<Rendered>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(crate) timeline: Option<Rendered>,

    // === The author's answer ===
    /// The description of the root cause.
    pub cause: String,
    /// The commands of the reference solution, or of the response that a drill was made from.
    pub solution: Vec<String>,
    /// The commands of a common fix that does not work.
    pub trap: Vec<String>,
}

/// The run's summary or timeline, in each form that a debrief shows.
#[derive(Clone, Debug, PartialEq, Serialize)]
#[serde(transparent)]
pub(crate) struct Rendered {
    /// As a report has them.
    pub(crate) json: serde_json::Value,
    #[serde(skip)]
    pub(crate) text: String,
    /// For the dashboard, whose lanes show the history.
    #[serde(skip)]
    pub(crate) sheet_text: String,
    /// For a file.
    #[serde(skip)]
    pub(crate) wide_text: String,
    /// For an opening of one screen.
    #[serde(skip)]
    pub(crate) brief_text: String,
}

/// The run that a debrief is about.
pub(crate) struct Played<'a> {
    pub(crate) name: &'a str,
    pub(crate) title: &'a str,
    pub(crate) rehearsal: &'a Rehearsal,
    pub(crate) attempt: &'a Attempt,
    pub(crate) insight: &'a Insight,
    pub(crate) simulation: &'a Simulation,
    pub(crate) handover: Handover,
    pub(crate) clock: Clock,
    pub(crate) focus: Option<String>,
    pub(crate) faults: Vec<FaultLine>,
    /// The reference solution, as it is typed in the attempt's mode.
    pub(crate) solution: Vec<String>,
}

impl Played<'_> {
    /// The error budget, if the scenario has an objective.
    fn budget(&self) -> Option<Budget> {
        let playbook = self.rehearsal.playbook();
        let objective = playbook.objective?;
        let sent = |it| self.simulation.producer_totals(it).records_sent;
        let account = self.insight.ledger().counted(self.simulation, sent);
        let overdue = self.simulation.records_waiting_over(objective.within);
        let mut budget = Budget::of(objective, &account, self.rehearsal.late + overdue);
        budget.bad = budget.bad.saturating_sub(playbook.unavoidable);
        Some(budget.with_unsent(objective, self.handover.withheld))
    }
}

impl Debrief {
    /// The debrief of an attempt so far, which is compared with no other run yet.
    pub(crate) fn of(run: Played<'_>) -> Self {
        let budget = run.budget();
        let rehearsal = run.rehearsal;
        let attempt = run.attempt;
        let handover = run.handover;
        let playbook = rehearsal.playbook();
        let now = run.simulation.now();
        let entries = attempt.log.until(now);
        let result = rehearsal.verdict_after(entries);
        let (score, costs) = grade::score(rehearsal, attempt, &handover, budget, now);
        let mistakes = grade::findings(rehearsal, attempt, &handover).into_iter();
        let (requirements, steps) = actions::required_steps(rehearsal, attempt);
        let is_operator = attempt.mode == Mode::Operator && !attempt.is_unscored;
        let twist = playbook.twist.clone();
        Self {
            format: 1,
            scenario: run.name.to_owned(),
            title: run.title.to_owned(),
            seed: run.simulation.config().seed,
            mode: if is_operator { "operator" } else { "practice" },
            ended_before_twist: twist.as_ref().is_some_and(|it| rehearsal.now < it.until),
            twist,
            focus: run.focus,
            replay: attempt.replay.clone(),
            clock: run.clock,
            result,
            verdict: result.name(),
            verdict_text: verdict_text(result, &handover, Clock(None)),
            is_scored: !attempt.is_unscored,
            score,
            costs,
            mistakes: mistakes.map(|it| it.what).collect(),
            left_behind: handover.left_behind(),
            handover,
            comparison: Vec::new(),
            commands: entries.iter().map(actions::command).collect(),
            inputs: actions::inputs(attempt),
            transcript: attempt.log.transcript.clone(),
            failures: attempt.failures.clone().unwrap_or_default(),
            replies: actions::replies(attempt, rehearsal.now, run.clock),
            requirements,
            steps,
            diagnosis: Diagnosis::of(playbook, attempt),
            times: incident::times(rehearsal, entries, result),
            pages: incident::pages(rehearsal),
            goals: incident::goals(rehearsal),
            budget,
            unavoidable: playbook.unavoidable,
            summary: None,
            timeline: None,
            faults: run.faults,
            cause: playbook.cause.trim().to_owned(),
            solution: run.solution,
            trap: playbook
                .trap
                .lines
                .iter()
                .map(ToString::to_string)
                .collect(),
        }
    }

    /// Renders the debrief as JSON with sorted keys.
    pub fn json(&self) -> String {
        // `Value` sorts its keys, and a derived `Serialize` cannot fail.
        let value = serde_json::to_value(self).unwrap_or_default();
        serde_json::to_string_pretty(&value).unwrap_or_default() + "\n"
    }

    /// Renders the debrief as Markdown.
    pub fn markdown(&self) -> String {
        page::Page::whole(self, |it| &it.wide_text).markdown()
    }
}

fn verdict_text(verdict: Verdict, handover: &Handover, clock: Clock) -> String {
    if let (
        Verdict::Lost {
            at,
            how: Loss::TooLate,
        },
        Some(loss),
    ) = (verdict, handover.loss())
    {
        return format!("Lost at {}: {loss}.", clock.time(at));
    }
    match verdict {
        Verdict::Won { since, at } => {
            let since = clock.time(since);
            let at = clock.time(at);
            format!("Won: all goals met from {since}, confirmed at {at}.")
        }
        Verdict::Lost {
            at,
            how: Loss::TooLate,
        } => format!("Lost: the deadline passed at {}.", clock.time(at)),
        Verdict::Lost {
            at,
            how: Loss::GaveUp,
        } => format!("Lost: gave up at {}.", clock.time(at)),
        Verdict::UnderWay => "In progress.".to_owned(),
    }
}

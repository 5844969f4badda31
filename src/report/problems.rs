//! The problems of a report: their headlines, and access to their replays and trials.

use super::fixes::Tried;
use super::replays::{Replays, sentence_case};
use super::timeline::Row;
use super::timeline::story::Story;
use super::{Report, harms};
use crate::experiment::replay::causes::Causes;
use crate::experiment::replay::findings::{Findings, PROBLEMS_MAX};
use crate::experiment::replay::fixes::{FixVerdict, Trial};
use crate::experiment::replay::problem::TestedProblem;
use crate::insight::diagnosis::triage::{Class, Symptom};
use crate::insight::run_summary::RunSummary;
use crate::session::Session;
use crate::text::strings::escaped;

/// What only the run could say about a problem.
#[derive(Clone, Debug)]
pub(super) struct Description {
    /// Whom it harmed and how, escaped. It is empty if only the message of a warning says that.
    pub(super) headline: String,
    /// Its causes and steps, in time order.
    pub(super) rows: Vec<Row>,
    /// Whether the answer tells it. Others are beside the point of a lesson, or too many.
    pub(super) is_told: bool,
    pub(super) is_side_effect: bool,
}

impl Description {
    /// One for each problem.
    pub(super) fn all(findings: &Findings, session: &Session, summary: &RunSummary) -> Vec<Self> {
        let mut all: Vec<Self> = Vec::new();
        for (index, tested) in findings.problems.iter().enumerate() {
            let is_side_effect = is_side_effect(tested, index == 0, session);
            let rank = all.iter().filter(|it| it.is_told).count();
            let links = tested.explained.cause.links();
            let headline = match tested.lead().symptom {
                Symptom::Ending(_) => links
                    .first()
                    .map(|it| escaped(&sentence_case(&it.text)) + "."),
                _ => Some(harms::headline(&tested.problem, session, summary)),
            };
            // A failed expectation without a cause of its own is already in the result.
            let is_explained = !links.is_empty()
                || tested.lead().symptom != Symptom::Expectations
                || findings.problems.len() == 1;
            all.push(Self {
                headline: headline.unwrap_or_default(),
                rows: Story::of(tested, findings, session).rows(rank == 0),
                is_told: is_explained && !is_side_effect && rank < PROBLEMS_MAX,
                is_side_effect,
            });
        }
        all
    }
}

/// A lesson is not about a risk, or about a delay beside its main problem, unless it measures the
/// victim or one of its suggestions helps.
fn is_side_effect(problem: &TestedProblem, is_main: bool, session: &Session) -> bool {
    let is_suggested = |trial: &Trial| {
        let mut suggestions = session.lesson().suggestions.iter();
        trial.verdict <= FixVerdict::Untested
            && suggestions.any(|it| it.changes == trial.fix.changes)
    };
    let config = session.simulation().config();
    let is_measured = |victim| {
        session
            .insight()
            .gauges
            .iter()
            .any(|it| it.is_about(victim, config))
    };

    let least = if is_main { Class::Risk } else { Class::Delay };
    session.follows_its_lesson()
        && !problem.lead().whole().victims.into_iter().any(is_measured)
        && problem.lead().symptom.class() >= least
        && !problem.trials.iter().any(is_suggested)
}

impl Report {
    /// The most harmful first.
    pub(super) fn problems(&self) -> impl Iterator<Item = (&TestedProblem, &Description)> {
        self.findings.problems.iter().zip(&self.descriptions)
    }

    /// Why something is untested.
    const fn obstacle(&self) -> &'static str {
        match self.real_clients {
            Some(_) => "a run with real clients cannot be replayed",
            None => "raise --replay-budget",
        }
    }

    pub(super) fn replays<'a>(&'a self, symptom: Symptom, causes: &'a Causes) -> Replays<'a> {
        Replays {
            symptom,
            total: self
                .findings
                .of_symptom(symptom)
                .map_or(0, |it| it.finding.amount),
            causes,
            faults: &self.findings.faults,
            response: &self.findings.response,
            clock: self.timeline.clock,
            obstacle: self.obstacle(),
        }
    }

    pub(super) fn tried<'a>(&self, trial: &'a Trial) -> Tried<'a> {
        const USUAL: [&str; 2] = ["before", "after"];
        let is_ambiguous = USUAL.iter().any(|&it| self.producers.contains_key(it));
        Tried {
            columns: if is_ambiguous {
                ["as run", "fixed"]
            } else {
                USUAL
            },
            trial,
            obstacle: self.obstacle(),
        }
    }
}

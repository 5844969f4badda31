//! The problems of a report: their headlines, and access to their replays and trials.

use super::fixes::Tried;
use super::replays::Replays;
use super::{Report, harms};
use crate::experiment::replay::causes::Causes;
use crate::experiment::replay::findings::Findings;
use crate::experiment::replay::fixes::{FixVerdict, Trial};
use crate::experiment::replay::problem::TestedProblem;
use crate::insight::diagnosis::triage::{Class, Symptom};
use crate::insight::run_summary::RunSummary;
use crate::session::Session;

/// What only the run could say about a problem.
#[derive(Clone, Debug)]
pub(super) struct Description {
    headline: String,
    pub(super) is_side_effect: bool,
}

impl Description {
    /// One for each problem.
    pub(super) fn all(findings: &Findings, session: &Session, summary: &RunSummary) -> Vec<Self> {
        let problems = findings.problems.iter().enumerate();
        let all = problems.map(|(index, it)| Self {
            headline: harms::headline(&it.problem, session, summary),
            is_side_effect: is_side_effect(it, index == 0, session),
        });
        all.collect()
    }
}

/// A problem with its description.
#[derive(Clone, Copy)]
pub(super) struct Described<'a> {
    pub(super) tested: &'a TestedProblem,
    /// Whom it harmed and how, escaped. It is empty if a warning or hazard says that.
    pub(super) headline: &'a str,
    /// Whether it is beside the point of a lesson or a check.
    pub(super) is_side_effect: bool,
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
    pub(super) fn problems(&self) -> impl Iterator<Item = Described<'_>> {
        let all = self.findings.problems.iter().zip(&self.descriptions);
        all.map(|(tested, description)| Described {
            tested,
            headline: &description.headline,
            is_side_effect: description.is_side_effect,
        })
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

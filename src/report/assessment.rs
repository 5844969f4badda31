//! The short diagnosis of a finished run that the dashboard's end card shows for a scenario without
//! a lesson: the report's result and timeline, and the fixes to try.

use super::answer::Answer;
use super::timeline::Timeline;
use super::{Format, Report};
use crate::compact::Sort;
use crate::experiment::fix::Fix;
use crate::experiment::replay::fixes::FixVerdict;
use crate::session::Session;
use crate::text::strings::escaped;

/// All texts are escaped.
pub(crate) struct Assessment {
    pub(crate) result: String,
    pub(crate) timeline: Timeline,
    /// The best fix of each problem first.
    pub(crate) fixes: Vec<Proposal>,
    /// What the report advises for the main problem, apart from its fixes.
    pub(crate) advice: Option<String>,
    /// The run without the main problem's fault.
    pub(crate) counterfactual: Option<Fix>,
}

pub(crate) struct Proposal {
    pub(crate) fix: Fix,
    /// Its advice, and its effects if it was tested.
    pub(crate) evidence: String,
}

impl Assessment {
    /// Replays the run within the default budget, as `kdrill run` does.
    pub(crate) fn of(session: &Session) -> Self {
        let report = Report::new(
            session,
            &session.run_summary(),
            session.tested_findings(),
            Format::Text,
        );
        let answer = Answer::of(&report);
        let mut trials = Vec::new();
        for problem in &report.findings.problems {
            let useful = problem
                .trials
                .iter()
                .enumerate()
                .filter(|(_, it)| it.verdict <= FixVerdict::Untested);
            trials.extend(useful);
        }
        trials.stable_sort_by_key(|&(rank, _)| rank);
        let mut fixes: Vec<Proposal> = Vec::new();
        for (_, trial) in trials {
            let evidence = match trial.verdict {
                FixVerdict::Untested => format!("{} Enter tests it.", escaped(&trial.fix.advice())),
                _ => report.tried(trial).paragraph(),
            };
            if fixes.iter().all(|it| it.fix != trial.fix) {
                fixes.push(Proposal {
                    fix: trial.fix.clone(),

                    evidence,
                });
            }
        }
        let main = report.findings.problems.first();
        Self {
            result: super::result::with_counts(&report, false),
            timeline: report.timeline.clone(),
            fixes,
            advice: match main.filter(|it| it.proposed_fix().is_some()) {
                Some(problem) => problem.better_advice().map(|it| it.advice().to_owned()),
                None => answer.fix(),
            },
            counterfactual: main.and_then(|it| it.counterfactual.clone()),
        }
    }
}

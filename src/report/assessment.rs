//! The short diagnosis of a finished run that the dashboard's end card shows for a scenario without
//! a lesson: the report's result and cause, and the fixes that its replays confirmed.

use super::answer::Answer;
use super::replays::unbound;
use super::{Details, Report};
use crate::compact::Sort;
use crate::insight::fix::Fix;
use crate::session::Session;
use crate::session::replay::fixes::Verdict;
use crate::session::replay::{Budget, Symptom};
use crate::text::strings::listed;

/// All texts are escaped.
pub(crate) struct Assessment {
    pub(crate) result: String,
    /// The cause of the main problem, and what replays showed about it; empty without a problem.
    pub(crate) cause: String,
    /// The fixes that helped, best first, each with its measured effects.
    pub(crate) fixes: Vec<(Fix, String)>,
    /// What the report says about fixes, for a run without one that helped.
    pub(crate) advice: String,
}

impl Assessment {
    /// Replays the run within the default budget, as `kdrill run` does.
    pub(crate) fn of(session: &Session) -> Self {
        let details = Details::of(session, Budget::default());
        let answer = Answer::of(&Report::without_producer_metrics(session), &details);
        let mut fixes: Vec<(Fix, String)> = Vec::new();
        for problem in &details.findings.problems {
            for trial in problem
                .trials
                .iter()
                .filter(|it| it.verdict == Verdict::Helps)
            {
                if fixes.iter().all(|(fix, _)| *fix != trial.fix) {
                    let effects = details.replays(problem).trial(trial, 1);
                    fixes.push((trial.fix.clone(), unbound(&effects)));
                }
            }
        }
        let warnings = session.insight().warnings();
        let main = match details.findings.problems.first().map(|it| it.symptom) {
            Some(Symptom::Warning(kind)) => {
                warnings.all().iter().find(|it| it.kind() == Some(kind))
            }
            _ => None,
        };
        // A warning's text has the numbers of its last check.
        let why = main.map_or_else(
            || "Why".to_owned(),
            |it| format!("At {:.0} s", it.last.as_seconds()),
        );
        let chain = match &answer.links[..] {
            [] => None,
            [only] => Some(format!("{why}: {only}.")),
            [first, root] => Some(format!("{why}: {first} ← {root}.")),
            [first, .., root] => Some(format!("{why}: {first} ← … ← {root}.")),
        };
        let others = warnings
            .active()
            .filter(|it| main.is_none_or(|main| main.name != it.name));
        let mut active: Vec<&str> = others.map(|it| it.name).collect();
        active.stable_sort();
        active.dedup();
        let cause: Vec<_> = chain
            .into_iter()
            .chain(answer.replays.first().cloned())
            .collect();
        Self {
            result: match active[..] {
                [] => answer.result(),
                _ => format!(
                    "{} Still active at the end: {}.",
                    answer.result(),
                    listed(&active, "and")
                ),
            },
            cause: unbound(&cause.join(" ")),
            fixes,
            advice: unbound(&answer.fix),
        }
    }
}

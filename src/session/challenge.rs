//! Grades challenges: checks the user's prediction against the unchanged scenario, and an attempted
//! fix against the challenge's goals and constraints.

use std::cell::RefCell;
use std::sync::Arc;

use super::until::Stride;
use super::{Memory, Session};
use crate::command::prompt;
use crate::command::prompt::table::{Line, WhatIf};
use crate::insight::verdict::expect::judge::{Judgement, Outcome};
use crate::os::interrupt::Interrupted;
use crate::scenario::challenge::limit::Reading;
use crate::scenario::challenge::{Challenge, TimedLine};
use crate::scenario::secrets::redact_override;
use crate::scenario::{self, Overrides, Scenario};

/// One goal, constraint or prediction choice, with its outcome in the run.
#[derive(Clone, Debug, PartialEq)]
pub(crate) struct Check {
    pub(crate) name: String,
    pub(crate) outcome: Outcome,
    pub(crate) observed: String,
}

/// The result of an attempt.
#[derive(Clone, Debug, Default, PartialEq)]
pub(crate) struct Assessment {
    pub(crate) goals: Vec<Check>,
    pub(crate) constraints: Vec<Check>,
}

impl Check {
    pub(crate) fn holds(&self) -> bool {
        self.outcome == Outcome::Held
    }

    fn of(judgement: &Judgement) -> Self {
        Self {
            name: judgement.name.clone(),
            outcome: judgement.outcome,
            observed: judgement.observed.clone(),
        }
    }
}

impl Assessment {
    pub(crate) fn failures(&self) -> impl Iterator<Item = &Check> {
        let all = self.goals.iter().chain(&self.constraints);
        all.filter(|it| !it.holds())
    }

    pub(crate) fn is_solved(&self) -> bool {
        self.failures().next().is_none()
    }
}

/// Runs the unchanged scenario, and judges each choice and each goal in it.
pub(crate) fn outcome(
    scenario: &Scenario,
    challenge: &Challenge,
) -> Result<(Vec<Check>, Vec<Check>), Interrupted> {
    let mut configured = scenario.clone();
    let choices = challenge.choices.iter().map(|it| &it.spec);
    configured.expectations = choices.chain(&*scenario.expectations).cloned().collect();
    let mut session = Session::open(configured, Memory::ForwardsOnly);
    session.judge_as_written();
    session.run_to("judging the prediction", session.end())?;
    let mut choices = session.checks();
    let goals = choices.split_off(challenge.choices.len());
    Ok((choices, goals))
}

impl Session {
    pub(crate) fn challenge(&self) -> Option<&Arc<Challenge>> {
        self.spec.scenario.challenge.as_ref()
    }

    /// The same run with these commands and what-ifs. The error names the line that was refused.
    pub(crate) fn with_lines(mut self, lines: &[TimedLine]) -> Result<Self, String> {
        for (at, line) in lines {
            let refused = |why: String| format!("`{line}` is refused: {why}");
            match prompt::parse(line, &self.names, &[]) {
                Line::WhatIf(WhatIf { producer, changes }) => {
                    let pinned = self.view().producer.as_deref();
                    let first = pinned.or(self.names.producers().next());
                    let producer = producer.or(first.and_then(|it| self.names.producer(it)));
                    let changed = self.what_if(producer, &changes, line.clone());
                    self = changed.map_err(|it| refused(it.headline()))?;
                }
                Line::Invalid(problem) => return Err(refused(problem.headline())),
                _ => {
                    self.run_to("playing", *at).map_err(|it| it.to_string())?;
                    self.command(line).map_err(|it| refused(it.headline()))?;
                }
            }
        }
        Ok(self)
    }

    /// Plays this run, with all of its commands, from the start to the end, and judges it.
    pub(crate) fn assess(&self, challenge: &Challenge) -> Result<Assessment, Interrupted> {
        let mut replay = self.rerun();
        // For each limit, the first value that broke it, or else the last one.
        let seen = RefCell::new(vec![None::<(Reading, bool)>; challenge.limits.len()]);
        let watch = |session: &Self| {
            for (limit, seen) in challenge.limits.iter().zip(seen.borrow_mut().iter_mut()) {
                if seen.as_ref().is_none_or(|(_, holds)| *holds) {
                    *seen = limit.readings(&session.simulation).min_by_key(|it| it.1);
                }
            }
            false
        };
        replay.advance_until("checking", replay.end(), Stride::Samples, &watch)?;
        watch(&replay);
        replay.finish();
        let limits = challenge.limits.iter().zip(seen.take());
        let limits = limits.filter_map(|(limit, seen)| {
            seen.map(|(value, holds)| Check {
                name: limit.rule(),
                outcome: Outcome::of(holds),
                observed: limit.show(&value),
            })
        });
        Ok(Assessment {
            goals: replay.checks(),
            constraints: limits.chain([self.fairness(challenge)]).collect(),
        })
    }

    fn checks(&self) -> Vec<Check> {
        self.insight.judgements().iter().map(Check::of).collect()
    }

    /// Checks the constraint that only the changes allowed by the challenge were made.
    fn fairness(&self, challenge: &Challenge) -> Check {
        let origin = &self.spec.scenario.origin;
        let all = &origin.overrides.set;
        let (set, mut forbidden): (Vec<_>, Vec<_>) = all
            .iter()
            .cloned()
            .partition(|it| challenge.allows_override(it, all, &self.names));
        let allowed = Overrides {
            set,
            ..Overrides::default()
        };
        // An override that was taken back has no effect.
        if !forbidden.is_empty()
            && self
                .spec
                .scenario
                .reopen(&allowed)
                .is_ok_and(|it| scenario::continued::is_same_run(&it, &self.spec.scenario))
        {
            forbidden.clear();
        }
        let mut forbidden: Vec<_> = forbidden.iter().map(|it| redact_override(it)).collect();
        for entry in self.command_log().entries() {
            let operation = entry.operation.as_ref();
            if operation.is_some_and(|it| !challenge.allows_command(it, &entry.meanings))
                && !entry.scheduled.is_empty()
            {
                forbidden.push(format!("`{}` at {}", entry.line, entry.at));
            }
        }
        Check {
            name: "only allowed changes".to_owned(),
            outcome: Outcome::of(forbidden.is_empty()),
            observed: forbidden.join(", "),
        }
    }
}

//! Tests the explanations of a finished run by replaying it without a fault or an action, or with a
//! fix.
//!
//! Invariants:
//! - A replay runs in a session of its own and never changes the run that it explains.
//! - Which replays run, and how far, depends only on counts of events, never on time or cores.
//!
//! A harmful deploy is also replayed as a plain restart. If the restart alone does the harm, no
//! rollback is proposed.

pub(crate) mod actions;
pub(crate) mod attempt;
pub(crate) mod bottleneck;
mod budget;
pub(crate) mod causes;
pub(crate) mod chains;
mod coarse;
mod examine;
pub(crate) mod findings;
pub(crate) mod fixes;
mod lookahead;
pub(crate) mod offers;
mod outcome;
pub(crate) mod outlook;
mod play;
pub(crate) mod problem;
mod recovery;
mod responses;
mod suggestions;
#[cfg(test)]
mod tests;
pub(crate) mod toll;

use std::collections::VecDeque;
use std::rc::Rc;
use std::sync::Arc;

use crate::compact::Sort;
use crate::insight::diagnosis::triage::{Symptom, Triage};
use crate::insight::run_summary::RunSummary;
use crate::os::interrupt;
use crate::os::task::{Task, cores};
use crate::rehearsal::log::Scheduled;
use crate::scenario::Scenario;
use crate::session::Session;
use crate::session::faults::Fault;
use crate::session::fork::Forks;
use crate::session::spec::RunSpec;
pub(crate) use budget::Budget;
use budget::{Priority, Purse};
use coarse::CoarseCopy;
use outcome::ReplayOutcome;
use play::{Cutoff, Ended, Play};
use recovery::Recovery;

/// How a replay differs from the run.
#[derive(Clone, Debug, Default)]
struct Variation {
    /// Indexes of the omitted faults, ascending.
    omitted: Vec<usize>,
    /// Omitted actions, in time order.
    withheld: Vec<Scheduled>,
    /// Whether the omitted deploys still restart their clients.
    keeps_restarts: bool,
    /// Added to the seed.
    seed: u64,
    /// Values of `--set`.
    overrides: Vec<String>,
}

impl Variation {
    /// Whether it is the run itself, apart from faults that it leaves out.
    const fn only_omits_faults(&self) -> bool {
        self.seed == 0 && self.overrides.is_empty() && self.withheld.is_empty()
    }
}

/// Two fixes can have the same settings in another order.
impl PartialEq for Variation {
    fn eq(&self, other: &Self) -> bool {
        let Self {
            omitted,
            withheld,
            keeps_restarts,
            seed,
            overrides,
        } = self;
        (omitted, withheld) == (&other.omitted, &other.withheld)
            && (*keeps_restarts, *seed) == (other.keeps_restarts, other.seed)
            && overrides.len() == other.overrides.len()
            && overrides.iter().all(|it| other.overrides.contains(it))
    }
}

/// What a replay is to find out, which decides when it can stop.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Question {
    /// The amount of each symptom, which no longer changes after a final recovery.
    Harm,
    /// Every measure, such as the delivered share.
    Everything,
}

/// Why a replay has no outcome.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Skipped {
    /// It exceeds the budget, or was interrupted.
    Budget,
    /// The scenario rejects its overrides, or a [`Cutoff`] has ended it.
    Rejected,
}

/// Runs each variation once, within a budget.
struct Replayer<'a> {
    run: &'a Session,
    triage: &'a Triage,
    faults: Vec<Fault>,
    /// Cached outcomes. The first is that of the original run.
    outcomes: Vec<(Variation, Rc<ReplayOutcome>)>,
    /// The replays that have stopped at their recovery, and can go on for another question.
    paused: Vec<(Variation, Session)>,
    rejected: Vec<Variation>,
    /// It applies to the replays of fixes.
    cutoff: Option<Cutoff>,
    /// The number of replays that a cutoff has ended.
    cut_off: usize,
    forks: Forks,
    recovery: Option<Recovery>,
    /// What is replayed in place of a large run.
    copy: Option<CoarseCopy>,
    purse: Purse,
    /// Whether it tries no fix that leaves out the command of a fault.
    keeps_commands: bool,
    measures_actions: bool,
    /// The number of problems whose fixes it tries.
    fixed_problems: usize,
}

impl<'a> Replayer<'a> {
    fn new(run: &'a Session, summary: &'a RunSummary, budget: Budget) -> Self {
        let original = ReplayOutcome::of(run, &summary.triage, summary.measures.clone());
        Self {
            run,
            keeps_commands: false,
            measures_actions: true,
            fixed_problems: findings::PROBLEMS_MAX,
            triage: &summary.triage,
            faults: run.suspect_faults(),
            outcomes: vec![(Variation::default(), Rc::new(original))],
            paused: Vec::new(),
            rejected: Vec::new(),
            cutoff: None,
            cut_off: 0,
            forks: Forks::default(),
            recovery: Recovery::of(run, &summary.triage),
            copy: None,
            purse: Purse::new(budget, run.events()),
        }
    }

    /// The run with which replays are compared: the coarse copy, if there is one.
    fn original(&self) -> Rc<ReplayOutcome> {
        self.original_for(self.copy.is_some())
    }

    fn original_for(&self, is_coarse: bool) -> Rc<ReplayOutcome> {
        let copy = self.copy.as_ref().filter(|_| is_coarse);
        Rc::clone(copy.map_or(&self.outcomes[0].1, |it| &it.outcome))
    }

    /// The run without these commands. It is the replay without some faults, if they have just
    /// these.
    fn without(&self, mut withheld: Vec<Scheduled>) -> Variation {
        withheld.stable_sort_by_key(|it| it.at);
        let commands_of = |fault: usize| &self.faults[fault].commands;
        let is_withheld =
            |&fault: &usize| commands_of(fault).iter().all(|it| withheld.contains(it));
        let omitted: Vec<_> = (0..self.faults.len()).filter(is_withheld).collect();
        let commands: usize = omitted.iter().map(|&it| commands_of(it).len()).sum();
        if commands == withheld.len() {
            return Variation {
                omitted,
                ..Variation::default()
            };
        }
        Variation {
            withheld,
            ..Variation::default()
        }
    }

    fn with_priority<T>(&mut self, priority: Priority, work: impl FnOnce(&mut Self) -> T) -> T {
        let outer = std::mem::replace(&mut self.purse.priority, priority);
        let result = work(self);
        self.purse.priority = outer;
        result
    }

    /// A fix that reaches the `cutoff` is rejected, but only for this `work`.
    fn with_cutoff<T>(&mut self, cutoff: Option<Cutoff>, work: impl FnOnce(&mut Self) -> T) -> T {
        let outer = std::mem::replace(&mut self.cutoff, cutoff);
        let rejected = self.rejected.len();
        let result = work(self);
        self.rejected.truncate(rejected);
        self.cutoff = outer;
        result
    }

    fn answer(&self, variation: &Variation, question: Question) -> Option<Rc<ReplayOutcome>> {
        if *variation == Variation::default() {
            return Some(self.original());
        }
        let (_, outcome) = self.outcomes.iter().find(|(done, it)| {
            done == variation
                && (self.copy.is_some() || !it.is_coarse)
                && (question == Question::Harm || it.is_whole())
        })?;
        Some(Rc::clone(outcome))
    }

    fn known(&self, variation: &Variation) -> Option<Rc<ReplayOutcome>> {
        self.answer(variation, Question::Everything)
    }

    fn known_harm(&self, variation: &Variation) -> Option<Rc<ReplayOutcome>> {
        self.answer(variation, Question::Harm)
    }

    fn harm_of(&mut self, variation: &Variation) -> Option<Rc<ReplayOutcome>> {
        self.ask([(variation.clone(), Question::Harm)]);
        self.known_harm(variation)
    }

    fn amount(&mut self, variation: &Variation, symptom: Symptom) -> Option<u64> {
        Some(self.harm_of(variation)?.amount(symptom))
    }

    fn replay(&mut self, variation: &Variation) -> Result<Rc<ReplayOutcome>, Skipped> {
        self.replay_all(vec![variation.clone()]);
        if self.rejected.contains(variation) {
            return Err(Skipped::Rejected);
        }
        self.known(variation).ok_or(Skipped::Budget)
    }

    fn replay_all(&mut self, variations: Vec<Variation>) {
        self.ask(variations.into_iter().map(|it| (it, Question::Everything)));
    }

    /// Runs the first replays that fit in the budget in parallel, each with an equal share of it.
    fn ask(&mut self, questions: impl IntoIterator<Item = (Variation, Question)>) {
        let most = self.purse.affordable().max(self.purse.covers_one().into());
        let mut due: Vec<(Variation, Question)> = Vec::new();
        for (it, question) in questions {
            if (due.len() as u64) < most
                && self.answer(&it, question).is_none()
                && !self.rejected.contains(&it)
                && due.iter().all(|other| other.0 != it)
            {
                due.push((it, question));
            }
        }
        let share = self.purse.available() / due.len().max(1) as u64;
        // The others can run while this thread gets to the forks.
        due.stable_sort_by_key(|(it, _)| !it.omitted.is_empty() || !it.withheld.is_empty());
        let mut running = VecDeque::new();
        for (variation, question) in due {
            if running.len() == cores()
                && let Some((oldest, task)) = running.pop_front()
            {
                self.finish(oldest, task);
            }
            match self.start(&variation, question, share) {
                Ok(play) => running.push_back((variation, Task::start(move || play.run()))),
                Err(Skipped::Rejected) => self.rejected.push(variation),
                Err(Skipped::Budget) => {}
            }
        }
        for (variation, task) in running {
            self.finish(variation, task);
        }
    }

    fn finish(&mut self, variation: Variation, task: Task<(u64, Ended)>) {
        let Ok((events, ended)) = task.wait() else {
            return;
        };
        self.purse.charge(events);
        match ended {
            Ended::Answered(outcome, paused) => {
                if let Some(copy) = &mut self.copy
                    && copy.lacks_race_of(&outcome)
                {
                    copy.is_refuted = true;
                    self.purse.budget = Budget::NONE;
                }
                self.paused
                    .extend(paused.map(|it| (variation.clone(), *it)));
                self.outcomes.retain(|(done, _)| *done != variation);
                self.outcomes.push((variation, Rc::from(outcome)));
            }
            Ended::CutOff => {
                self.cut_off += 1;
                self.rejected.push(variation);
            }
            Ended::Unfinished => {}
        }
    }

    fn start(
        &mut self,
        variation: &Variation,
        question: Question,
        share: u64,
    ) -> Result<Play, Skipped> {
        interrupt::check().map_err(|_interrupted| Skipped::Budget)?;
        let (spec, is_coarse) = self.spec_of(variation)?;
        let session = match self.paused.iter().position(|it| it.0 == *variation) {
            Some(index) => self.paused.swap_remove(index).1,
            None => self.fork(variation, spec, is_coarse)?,
        };
        let is_fix = !variation.overrides.is_empty();
        Ok(Play {
            recovery: self
                .recovery
                .filter(|_| question == Question::Harm && !is_fix)
                .map(|it| it.after_commands_of(&session)),
            cutoff: self.cutoff.clone().filter(|_| is_fix),
            end: self.run.now(),
            events_max: share,
            culprits: self.triage.culprits.clone(),
            is_other_seed: variation.seed > 0,
            is_coarse,
            activity: match (is_coarse, self.purse.is_for_large_run()) {
                (true, _) => coarse::ACTIVITY,
                (false, true) => budget::LARGE_ACTIVITY,
                (false, false) => "replaying",
            },
            session,
        })
    }

    /// The run that a variation describes, and whether that is a coarse one.
    fn spec_of(&self, variation: &Variation) -> Result<(RunSpec, bool), Skipped> {
        let (mut spec, is_coarse) = match (&variation.overrides[..], variation.seed, &self.copy) {
            ([], 0, Some(copy)) => (copy.run.spec().clone(), true),
            ([], 0, None) => (self.run.spec().clone(), false),
            (sets, seed, copy) => {
                let own = self.run.scenario();
                let mut scenario = match sets {
                    [] => Scenario::clone(own),
                    _ => own.with_sets(sets).map_err(|_problems| Skipped::Rejected)?,
                };
                if seed > 0 {
                    scenario.config_mut().seed = self.seed(seed);
                }
                let mut spec = self.run.spec_for(scenario);
                let coarse = copy
                    .as_ref()
                    .and_then(|_| coarse::scenario(&spec.scenario, own));
                let is_coarse = coarse.is_some();
                spec.scenario = coarse.map_or(spec.scenario, Arc::new);
                (spec, is_coarse)
            }
        };
        spec.omitted.extend_from_slice(&variation.withheld);
        for &fault in &variation.omitted {
            spec.omitted.extend_from_slice(&self.faults[fault].commands);
        }
        spec.attempt.log.give_back(&spec.omitted);
        Ok((spec, is_coarse))
    }

    fn fork(
        &mut self,
        variation: &Variation,
        spec: RunSpec,
        is_coarse: bool,
    ) -> Result<Session, Skipped> {
        let fork = match self.copy.as_mut().filter(|_| is_coarse) {
            Some(copy) => copy.forks.open(&copy.run, spec),
            None => self.forks.open(self.run, spec),
        };
        let mut fork = fork.map_err(|_interrupted| Skipped::Budget)?;
        if variation.seed > 0 {
            fork.stop_diagnosing();
        }
        if variation.keeps_restarts {
            for &fault in &variation.omitted {
                fork.restart_only(&self.faults[fault].commands);
            }
        }
        Ok(fork)
    }

    fn seed(&self, offset: u64) -> u64 {
        self.run.scenario().config.seed.wrapping_add(offset)
    }
}

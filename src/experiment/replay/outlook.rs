//! Finds out what a fault or change that is still in force at the end of a run will do, from a copy
//! of the run that goes on past the timers that can expose it.
//!
//! Invariant: the outlook changes no measurement and no verdict of the run itself.

use super::Replayer;
use super::budget::LARGE_EVENTS;
use super::problem::TestedProblem;
use crate::insight::diagnosis::triage::{Class, Problem, ProblemHarm, Symptom, Triage};
use crate::insight::measurement::hazard::Hazard;
use crate::insight::verdict::expect::judge::blind_spots;
use crate::session::Session;
use crate::session::faults::{self, Fault};
use crate::session::until::Stride;
use crate::session::verdict::continued::{STRIDE, horizon};
use crate::sim::time::SimTime;

#[derive(Clone, Debug, Default)]
pub(crate) struct Outlook {
    /// The faults and changes that are in force at the end, and have done no harm so far.
    pub(crate) faults: Vec<Fault>,
    /// `None` without any, with real clients, or if the budget does not cover it.
    pub(crate) continuation: Option<Continuation>,
}

#[derive(Clone, Debug)]
pub(crate) struct Continuation {
    pub(crate) until: SimTime,
    pub(crate) events: u64,
    /// Those that the run itself does not have, the most harmful first.
    pub(crate) problems: Vec<Problem>,
}

/// Keys that will move have harmed no record yet.
fn is_harm(harm: &ProblemHarm) -> bool {
    harm.symptom != Symptom::Ending(Hazard::MovedKeys)
}

impl Outlook {
    /// Names what is in force, with the longer run that has tested the limits if there is one.
    /// `tested` are the problems that replays have attributed.
    pub(crate) fn of(run: &Session, triage: &Triage, tested: &[TestedProblem]) -> Self {
        // A lesson draws its own conclusion, and an earlier stop leaves the timeline unfinished.
        if !run.is_over() || run.follows_its_lesson() {
            return Self::default();
        }

        let all = run.applied_faults();
        let harms = triage.problems.iter().flat_map(|it| &it.harms);
        let mut harmful: Vec<_> = harms
            .filter(|it| is_harm(it))
            .flat_map(|it| faults::behind(&all, it))
            .collect();
        let attributed = tested.iter().filter(|it| is_harm(it.lead()));
        harmful.extend(attributed.flat_map(|it| &it.faults));

        let mut faults = run.remaining_faults(|| triage);
        faults.retain(|fault| harmful.iter().all(|it| it.line != fault.line));
        Self {
            faults,
            continuation: run.continued().map(|it| Continuation::of(run, triage, it)),
        }
    }

    /// What is in force, and is behind a new problem of the continued run.
    pub(crate) fn threats(&self) -> impl Iterator<Item = &Fault> {
        let problems = self.continuation.iter().flat_map(|it| &it.problems);
        let harms = problems.flat_map(|it| &it.harms);
        harms.flat_map(|it| faults::behind(&self.faults, it))
    }

    /// Whether the continued run has harm that depends on the timing of its requests.
    fn has_race(&self) -> bool {
        let mut problems = self.continuation.iter().flat_map(|it| &it.problems);
        problems.any(|it| it.harms.iter().any(ProblemHarm::depends_on_timing))
    }

    pub(super) fn needs_continuation(&self) -> bool {
        !self.faults.is_empty() && self.continuation.is_none()
    }

    /// Continues the run until its first new harm, if that is expected to take at most
    /// `events_max`.
    fn tested(mut self, run: &Session, triage: &Triage, events_max: u64) -> Self {
        let span = horizon(run.simulation().config());
        let events_max = events_max.min(LARGE_EVENTS.max(run.events()));
        let expected = run.events() as f64 * span.as_seconds() / run.now().as_seconds();
        if !self.needs_continuation() || run.is_live() || (events_max as f64) < expected {
            return self;
        }

        let end = blind_spots::rounded_up(run.now() + span);
        let mut copy = run.prolonged(end);
        let is_spent = |it: &Session| run.events() + events_max < it.events();
        let is_done =
            |it: &Session| is_spent(it) || new_problems(run, triage, it).iter().any(has_outcome);
        let ended = copy.advance_until("continuing", end, Stride::Every(STRIDE), &is_done);
        let continuation = Continuation::of(run, triage, &copy);
        let is_cut_short = ended.is_err() || (is_spent(&copy) && continuation.problems.is_empty());
        self.continuation = (!is_cut_short).then_some(continuation);
        self
    }
}

impl Replayer<'_> {
    /// A coarse copy cannot tell the result of a race.
    pub(super) fn outlook(&mut self, problems: &[TestedProblem]) -> Outlook {
        self.purse.renew();
        let outlook = Outlook::of(self.run, self.triage, problems);
        let run = self.copy.as_ref().map_or(self.run, |it| &it.run);
        let tested = outlook
            .clone()
            .tested(run, self.triage, self.purse.available());
        if self.copy.is_some() && tested.has_race() {
            outlook
        } else {
            tested
        }
    }
}

impl Continuation {
    fn of(run: &Session, triage: &Triage, copy: &Session) -> Self {
        Self {
            until: copy.now(),
            events: copy.events() - run.events(),
            problems: new_problems(run, triage, copy),
        }
    }
}

/// Whether more has happened than that records wait, which a timeout may yet turn into failures.
fn has_outcome(problem: &Problem) -> bool {
    let harms = || problem.harms.iter().map(|it| it.symptom);
    harms().any(|it| matches!(it, Symptom::Records(_)) || it.class() == Class::Loss)
        || harms().all(|it| it != Symptom::Stuck && it != Symptom::Late)
}

/// The problems of a continued `copy`, with only the harm that began after the end of the run and
/// that does not follow from a problem of the run itself.
fn new_problems(run: &Session, triage: &Triage, copy: &Session) -> Vec<Problem> {
    let known = triage.problems.iter().flat_map(|it| &it.harms);
    let known: Vec<_> = known
        .filter(|it| is_harm(it))
        .flat_map(|it| &it.parts)
        .collect();
    let is_new = |harm: &ProblemHarm| {
        let part = harm.main();
        let is_known = known.iter().any(|it| match part.cause.command() {
            Some(command) => it.cause.command() == Some(command),
            None => it.shares_victim(part),
        });
        is_harm(harm)
            && harm.symptom != Symptom::Expectations
            && run.now() < harm.whole().last
            && !is_known
    };

    let mut problems = Triage::of(copy.simulation(), copy.insight(), None).problems;
    for problem in &mut problems {
        problem.harms.retain(is_new);
    }
    problems.retain(|it| !it.harms.is_empty());
    problems
}

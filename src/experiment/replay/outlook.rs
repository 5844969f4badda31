//! Finds out what a fault or change that is still in force at the end of a run will do, by
//! continuing a copy of the run past the timers that can expose it.
//!
//! Invariant: the outlook changes no measurement and no verdict of the run itself.

use std::cell::Cell;

use super::problem::TestedProblem;
use super::{RUN_EVENTS_MAX, events};
use crate::insight::diagnosis::triage::{Class, Problem, ProblemHarm, Symptom, Triage};
use crate::insight::measurement::accounts::simulated;
use crate::insight::measurement::hazard::Hazard;
use crate::insight::observation::events::message::count;
use crate::insight::observation::outcome::RecordOutcome;
use crate::insight::verdict::caveat::{Caveat, CaveatKind, Doubt};
use crate::insight::verdict::expect::expectation::Expectation;
use crate::insight::verdict::expect::judge::{Outcome, blind_spots};
use crate::remedy::Remedy;
use crate::scenario::document::short_time;
use crate::scenario::{Overrides, Source};
use crate::session::Session;
use crate::session::faults::{self, Fault, Remainder};
use crate::session::until::Stride;
use crate::sim::config::{ClientConfig, Config};
use crate::sim::time::{SimSpan, SimTime};

/// The longest timer, and the longest delivery timeout, that is waited for.
const TIMER_MAX: SimSpan = SimSpan::from_seconds(1_200);
/// A stall that was seen this shortly before the end has not ended.
const REVIEW: SimSpan = SimSpan::from_seconds(1);
/// The time between two searches for new harm.
const STRIDE: SimSpan = SimSpan::from_seconds(10);

#[derive(Clone, Debug, Default)]
pub(crate) struct Outlook {
    /// The faults and changes that are in force at the end, and have done no harm so far.
    pub(crate) faults: Vec<Fault>,
    /// Whether a fault that has done harm is in force too, beside a limit that it may yet break.
    threatens_limit: bool,
    /// `None` without either, with real clients, or if the budget does not cover it.
    pub(crate) continuation: Option<Continuation>,
    /// About the expectations that held.
    caveats: Vec<Caveat>,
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

/// The longest timer that can expose a fault, and then the time for its records to fail.
fn horizon(config: &Config) -> SimSpan {
    let clients = config.producers.iter().map(|it| &it.client);
    let producers = clients.clone().filter_map(|client| match client {
        ClientConfig::Java(it) => Some(it.metadata.max_age_ms),
        ClientConfig::Rdkafka(it) => it.metadata.refresh_interval_ms,
    });
    let consumers = config.consumers.iter();
    let brokers = config.brokers.iter().flat_map(|it| {
        [
            1_000
                * it.settings
                    .controller
                    .leader_imbalance_check_interval_seconds,
            it.settings.retention_check_interval_ms,
            it.settings.transport.session_ms.unwrap_or(0),
        ]
    });

    let timers = producers
        .chain(consumers.map(|it| it.settings.metadata_max_age_ms))
        .chain(brokers)
        .map(SimSpan::from_millis);
    let timer = timers.filter(|&it| it <= TIMER_MAX).max();
    let timeout = clients.filter_map(ClientConfig::delivery_timeout).max();
    timer.unwrap_or_default() + timeout.unwrap_or_default().clamp(STRIDE, TIMER_MAX)
}

impl Outlook {
    /// Only names what is in force. `tested` are the problems that replays have attributed.
    pub(crate) fn untested(run: &Session, triage: &Triage, tested: &[TestedProblem]) -> Self {
        // A lesson draws its own conclusion, and an earlier stop leaves the timeline unfinished.
        if !run.is_over() || run.follows_its_lesson() {
            return Self::default();
        }

        let all = run.applied_faults();
        let harms = triage.problems.iter().flat_map(|it| &it.harms);
        let mut harmful: Vec<_> = harms
            .clone()
            .filter(|it| is_harm(it))
            .flat_map(|it| faults::behind(&all, it))
            .collect();
        let attributed = tested.iter().filter(|it| is_harm(it.lead()));
        harmful.extend(attributed.flat_map(|it| &it.faults));

        // A delayed request changes nothing that lasts, but can still hold a producer up.
        let stalls = harms.filter(|it| {
            Symptom::STALLS.contains(&it.symptom) && run.now().since(it.whole().last) <= REVIEW
        });
        let mut stalling: Vec<_> = stalls.flat_map(|it| faults::behind(&all, it)).collect();
        stalling.retain(|it| it.end.is_none() && it.repair() != Remedy::LowerRate);

        let refusals = &run.insight().commands.refusals;
        let remaining = all.iter().filter(|fault| {
            let is_rolling = fault.is_roll() && run.simulation().brokers_to_roll() > 0;
            (fault.is_in_force(run.now()) || is_rolling || stalling.contains(fault))
                && refusals.iter().all(|it| it.at != fault.at)
        });
        let (harmful, harmless): (Vec<_>, _) = remaining
            .cloned()
            .partition(|fault| harmful.iter().any(|it| it.line == fault.line));

        let mut outlook = Self {
            faults: harmless,
            threatens_limit: !harmful.is_empty() && held_limits(run).next().is_some(),
            ..Self::default()
        };
        outlook.caveats.extend(outlook.untested_caveat(run));
        outlook
    }

    /// The run's caveats and its own. What a continued run has shown replaces a trend's forecast.
    pub(crate) fn caveats(&self, run: &Session) -> Vec<Caveat> {
        let is_tested = |forecast: &Caveat| {
            let mut own = self.caveats.iter();
            self.continuation.is_some() && own.any(|it| it.expectation == forecast.expectation)
        };
        let mut caveats = run.caveats();
        caveats.retain(|it| it.kind != CaveatKind::BacklogRises || !is_tested(it));
        caveats.extend_from_slice(&self.caveats);
        caveats
    }

    fn untested_caveat(&self, run: &Session) -> Option<Caveat> {
        // A deployed client has started afresh with its new settings, so no timer hides them.
        let is_seen = |it: &Fault| it.is_deploy() && it.remainder < Remainder::FailsConnections;
        let fault = self.faults.iter().find(|it| !is_seen(it))?;
        let about_keys = held_limits(run).find(|(_, it)| is_about_moving_keys(it, run));
        let (_, spec) = about_keys.or_else(|| held_limits(run).next())?;

        let kind = match about_keys {
            Some(_) => CaveatKind::KeysWillMove,
            None => CaveatKind::StillInForce,
        };
        let detail = format!(
            "`{}` at {} is still in force; try {}",
            fault.line,
            short_time(fault.at),
            blind_spots::until(run.now() + horizon(run.simulation().config()))
        );
        Some(Doubt::so_far(kind, detail).about(&spec.name))
    }

    /// Continues the run, if that is expected to take at most `events_max`.
    pub(super) fn tested(mut self, run: &Session, triage: &Triage, events_max: u64) -> Self {
        let span = horizon(run.simulation().config());
        let events_max = events_max.min(RUN_EVENTS_MAX);
        let expected = events(run) as f64 * span.as_seconds() / run.now().as_seconds();
        let is_needed = !self.faults.is_empty() || self.threatens_limit;
        if !is_needed || run.is_live() || (events_max as f64) < expected {
            return self;
        }

        // Expectations are judged only in a run that reaches its own end.
        let end = blind_spots::rounded_up(run.now() + span);
        let judged = held_limits(run).next().and_then(|_| run.rerun_until(end));
        let is_judged = judged.is_some();
        let mut copy = judged.unwrap_or_else(|| run.prolonged(end));
        copy.reduce_to_replay();

        let start = events(&copy);
        let is_spent = |it: &Session| events(run) + events_max < events(it);
        let problems = |it: &Session| new_problems(run, triage, it);
        let lowest = Cell::new(DeliveredShare::of(run));
        let is_done = |it: &Session| {
            lowest.set(lowest.get().or_lower(DeliveredShare::of(it)));
            is_spent(it) || (!is_judged && problems(it).iter().any(has_outcome))
        };
        let ended = copy.advance_until("continuing", end, Stride::Every(STRIDE), &is_done);
        let problems = problems(&copy);
        if ended.is_err() || (is_spent(&copy) && problems.is_empty()) {
            return self;
        }

        if copy.is_over() || !is_judged {
            self.caveats = later_failures(run, &copy, !problems.is_empty());
        }
        let lowest = lowest.get().at;
        let has_recovered = copy.is_over() && run.now() < lowest && lowest + STRIDE < end;
        let mut spent = events(&copy) - start;
        if has_recovered {
            let remaining = (events(run) + events_max).saturating_sub(events(&copy));
            spent += self.judge_at(lowest, run, remaining).unwrap_or(0);
        }
        self.continuation = Some(Continuation {
            until: copy.now(),
            events: spent,
            problems,
        });
        self
    }

    /// A long run dilutes a share, so the limits that still hold are also judged in a run that ends
    /// when the delivered share is lowest. That run takes at most about `events_max` events, and
    /// gives no caveat if it is cut off. Returns its events, if there is one.
    fn judge_at(&mut self, lowest: SimTime, run: &Session, events_max: u64) -> Option<u64> {
        if held_limits(run).count() <= self.caveats.len() || events_max < events(run) {
            return None;
        }

        let mut copy = run.rerun_until(lowest)?;
        copy.reduce_to_replay();
        let is_spent = |it: &Session| events_max < events(it);
        copy.advance_until("continuing", lowest, Stride::Every(STRIDE), &is_spent)
            .ok()?;
        if !copy.is_over() {
            return Some(events(&copy));
        }

        let mut caveats = later_failures(run, &copy, true);
        caveats.retain(|new| {
            self.caveats
                .iter()
                .all(|it| it.expectation != new.expectation)
        });
        self.caveats.extend(caveats);
        Some(events(&copy))
    }
}

/// The share of all offered records that was delivered by some time.
#[derive(Clone, Copy)]
struct DeliveredShare {
    share: f64,
    at: SimTime,
}

impl DeliveredShare {
    fn of(run: &Session) -> Self {
        let account = run.accounts().sum(simulated(run.simulation()));
        Self {
            share: account.delivery().share().unwrap_or(1.0),
            at: run.now(),
        }
    }

    /// Takes `other` only if it is both later and lower.
    fn or_lower(self, other: Self) -> Self {
        if self.at < other.at && other.share < self.share {
            other
        } else {
            self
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

/// The user's upper limits that held, with their indexes.
fn held_limits(run: &Session) -> impl Iterator<Item = (usize, &Expectation)> {
    // The expectations of a library incident describe its fault.
    let is_users = !run.is_live() && !matches!(run.scenario().origin.source, Source::Embedded(_));
    let judgements = run.insight().judgements();
    let specs = run.insight().judge().expectations().iter().enumerate();
    specs.filter(move |&(index, spec)| {
        is_users
            && !spec.is_lesson
            && spec.is_upper_limit()
            && judgements[index].outcome == Outcome::Held
    })
}

fn is_about_moving_keys(spec: &Expectation, run: &Session) -> bool {
    let is_about_keys =
        |it: &_| matches!(it, RecordOutcome::SplitKey | RecordOutcome::OutOfOrderRead);
    spec.forbidden().iter().any(is_about_keys) && !run.insight().curves.keys.shares.is_empty()
}

/// A caveat for each limit that held in the run, and does not in its longer `copy`.
fn later_failures(run: &Session, copy: &Session, has_harm: bool) -> Vec<Caveat> {
    let caveats = held_limits(run).filter_map(|(index, spec)| {
        let later = copy.insight().judgements().get(index)?;
        let advice = format!("try --until {}s", copy.now().as_seconds());
        let (claim, detail) = match later.outcome {
            Outcome::Failed => ("fails", format!("{advice} (observed: {})", later.observed)),
            Outcome::Inconclusive if has_harm => ("may fail", advice),
            Outcome::Held => return later_doubt(run, copy, &spec.name),
            _ => return None,
        };
        let doubt = Doubt {
            kind: if is_about_moving_keys(spec, run) {
                CaveatKind::KeysWillMove
            } else {
                CaveatKind::FailsLater
            },
            claim: format!("{claim} if the run continues"),
            detail,
        };
        Some(doubt.about(&spec.name))
    });
    caveats.collect()
}

/// The caveat for an expectation that also holds in the longer `copy`, but there ignores new harm
/// or has still not met a whole rolling restart.
fn later_doubt(run: &Session, copy: &Session, name: &str) -> Option<Caveat> {
    let about_harm = |session: &Session| {
        let mut caveats = session
            .insight()
            .judge()
            .caveats(session.simulation().config());
        caveats.find(|it| it.expectation.as_deref() == Some(name) && it.is_about_harm())
    };
    let new = about_harm(copy).filter(|it| !it.is_forecast());
    if let (Some(mut caveat), None) = (new, about_harm(run)) {
        caveat.detail = format!(
            "with --until {}s, {}",
            copy.now().as_seconds(),
            caveat.detail
        );
        return Some(caveat);
    }

    let waiting = copy.simulation().brokers_to_roll();
    (waiting > 0).then(|| {
        let detail = format!(
            "even at {}, the rolling restart has {} to go",
            short_time(copy.now()),
            count(waiting as u64, "broker")
        );
        Doubt::so_far(CaveatKind::StillInForce, detail).about(name)
    })
}

impl Session {
    /// [`Session::caveats`] for a run that is neither replayed nor continued, as in a sweep.
    pub(crate) fn untested_caveats(&self, triage: &Triage) -> Vec<Caveat> {
        Outlook::untested(self, triage, &[]).caveats(self)
    }

    /// This run at time zero, as `--until` would lengthen it.
    fn rerun_until(&self, end: SimTime) -> Option<Self> {
        let overrides = Overrides {
            until: Some(end.since(SimTime::ZERO)),
            ..self.scenario().origin.overrides.clone()
        };
        Some(self.rerun_in(self.scenario().reopen(&overrides).ok()?))
    }
}

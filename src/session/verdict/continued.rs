//! Continues a copy of a run with what is still in force at its end, past the timers that can
//! expose a fault, and judges its limits there.

use std::cell::LazyCell;

use super::Session;
use crate::insight::diagnosis::triage::{Symptom, Triage};
use crate::insight::observation::events::message::count;
use crate::insight::verdict::expect::judge::overruling::Ground;
use crate::insight::verdict::expect::judge::{Outcome, blind_spots};
use crate::os::interrupt::{self, Interrupted};
use crate::remedy::Remedy;
use crate::scenario::document::short_time;
use crate::session::faults::{self, Fault, Remainder};
use crate::sim::config::{ClientConfig, Config};
use crate::sim::time::{SimSpan, SimTime};

/// The longest timer, and the longest delivery timeout, that is waited for.
const TIMER_MAX: SimSpan = SimSpan::from_seconds(1_200);
/// A stall that was seen this shortly before the end has not ended.
const REVIEW: SimSpan = SimSpan::from_seconds(1);
/// The time after the end of a fault in which its harm shows.
const RECOVERY: SimSpan = SimSpan::from_seconds(30);
/// The time between two looks at the limits.
const STEP: SimSpan = SimSpan::from_seconds(1);
/// The least time between two verdicts, which settle the pending records.
pub(crate) const STRIDE: SimSpan = SimSpan::from_seconds(10);
/// The copy may take these events, and [`RUNS_MAX`] times those of the run.
const EVENTS_MAX: u64 = 12_000_000;
const RUNS_MAX: u64 = 8;

/// What a longer run is to test.
pub(super) struct Continuation {
    /// The indexes of the limits.
    limits: Vec<usize>,
    /// Those that are in force.
    faults: Vec<Fault>,
}

/// The longest timer that can expose a fault, and then the time for its records to fail.
pub(crate) fn horizon(config: &Config) -> SimSpan {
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

impl Session {
    /// The faults and changes that are in force at the end. `triage` is called only if it matters.
    pub(crate) fn remaining_faults<'a>(&self, triage: impl Fn() -> &'a Triage) -> Vec<Fault> {
        let all = self.applied_faults();
        // A delayed request changes nothing that lasts, but can still hold a producer up.
        let stalling = LazyCell::new(|| {
            let harms = triage().problems.iter().flat_map(|it| &it.harms);
            let stalls = harms.filter(|it| {
                Symptom::STALLS.contains(&it.symptom) && self.now().since(it.whole().last) <= REVIEW
            });
            let faults = stalls.flat_map(|it| faults::behind(&all, it));
            faults.collect::<Vec<_>>()
        });

        let remains = |fault: &&Fault| {
            let may_stall = fault.end.is_none() && fault.repair() != Remedy::LowerRate;
            let is_rolling = fault.is_roll() && self.simulation.is_rolling();
            !self.has_refused(&fault.commands[0])
                && (fault.is_in_force(self.now())
                    || is_rolling
                    || may_stall && stalling.contains(fault))
        };
        all.iter().filter(remains).cloned().collect()
    }

    /// The longer run that has tested the limits, as it was last judged.
    pub(crate) fn continued(&self) -> Option<&Self> {
        self.continued.as_deref()
    }

    pub(super) fn continuation(&self) -> Option<Continuation> {
        let mut limits = self.held_limits();
        limits.retain(|&it| self.insight.judge().is_lasting(it));
        if limits.is_empty() || !self.is_over() || self.is_live() {
            return None;
        }
        let triage = LazyCell::new(|| Triage::of(&self.simulation, &self.insight, None));
        let faults = self.remaining_faults(|| &triage);
        (!faults.is_empty()).then_some(Continuation { limits, faults })
    }

    /// `unfinished` is this run from before it was finished.
    pub(super) fn try_longer_run(&mut self, unfinished: Option<Self>) -> Result<(), Interrupted> {
        let Some((mut copy, plan)) = unfinished.and_then(|it| Some((it, self.continuation()?)))
        else {
            return Ok(());
        };
        let Continuation { mut limits, faults } = plan;
        let horizon = horizon(self.simulation.config());
        let due = faults.iter().filter(|it| !it.is_roll()).map(|it| {
            let over = it.end.map_or(SimTime::NEVER, |end| end + RECOVERY);
            over.min(self.now() + horizon)
        });
        let due = due.max();
        let events_max = EVENTS_MAX + (RUNS_MAX + 1) * self.events();

        copy.prolong(self.now() + horizon);
        copy.insight.judge_mut().reopen(&limits);
        let mut work = (copy.work_left(), self.now() + horizon);
        let mut next_verdict = self.now();
        while !limits.is_empty() {
            if copy.end() <= copy.now() + STEP {
                copy.simulation.end_at(copy.now() + horizon);
            }
            copy.run_to("continuing", copy.now() + STEP)?;
            let now = copy.now();
            // A roll or reassignment is followed for as long as it makes progress.
            if copy.work_left() < work.0 {
                work = (copy.work_left(), now + horizon);
            }
            let is_working = (work.0 > 0 || copy.simulation.is_rolling()) && now < work.1;
            let is_done = !is_working && due.is_none_or(|it| it <= now);
            let is_last = is_done || events_max < copy.events();

            // Healthy traffic dilutes a share, so a fault is judged as soon as it breaks a limit.
            // A roll is judged as a whole.
            let is_broken = |&it: &usize| copy.insight.is_broken(it, &copy.simulation);
            if is_last || due.is_some() && next_verdict <= now && limits.iter().any(is_broken) {
                let ended = copy.ended();
                interrupt::check()?;
                limits.retain(|&it| !self.adopt_later(it, &ended, Outcome::Failed));
                for index in limits.drain(..if is_last { limits.len() } else { 0 }) {
                    self.adopt_last(index, &ended, &faults, is_done);
                }
                next_verdict = now + STRIDE;
                self.continued = Some(Box::new(ended));
            }
        }
        Ok(())
    }

    /// The brokers that a roll has yet to stop, and the partitions that are moving.
    fn work_left(&self) -> usize {
        self.simulation.brokers_to_roll() + self.simulation.moving_partitions().len()
    }

    /// Adopts this outcome if the limit has it in the `longer` run, and returns whether it has.
    fn adopt_later(&mut self, index: usize, longer: &Self, outcome: Outcome) -> bool {
        let later = &longer.insight.judgements()[index];
        if later.outcome == outcome {
            let ground = Ground::Continued(longer.now());
            self.insight.judge_mut().adopt(index, later, ground);
        }
        later.outcome == outcome
    }

    /// Passes on what the `longer` run leaves open of a limit that has not failed in it.
    fn adopt_last(&mut self, index: usize, longer: &Self, faults: &[Fault], is_done: bool) {
        if self.adopt_later(index, longer, Outcome::Inconclusive) {
            return;
        }
        let end = short_time(longer.now());
        let judge = longer.insight.judge();
        let is_unmet = |fault: &&Fault| {
            let has_harmed = || {
                let triage = Triage::of(&longer.simulation, &longer.insight, None);
                let mut harms = triage.problems.iter().flat_map(|it| &it.harms);
                harms.any(|it| faults::behind(faults, it).contains(fault))
            };
            fault.remainder == Remainder::FailsConnections
                && fault.is_in_force(longer.now())
                && judge.depends_on_outage(index)
                && !has_harmed()
        };
        let moving = longer.simulation.moving_partitions().len() as u64;

        let reason = if !is_done {
            let until = blind_spots::until(self.now() + horizon(self.simulation.config()));
            let line = &faults[0].line;
            format!(
                "`{line}` is still in force, and the run is too large to continue beyond {end}; \
                 try {until}"
            )
        } else if let Some(forecast) = judge.forecast(index) {
            format!("even if the run continues to {end}, {forecast}")
        } else if let waiting @ 1.. = longer.simulation.brokers_to_roll() as u64 {
            format!(
                "even at {end}, the roll has {} to go",
                count(waiting, "broker")
            )
        } else if moving > 0 {
            format!(
                "even at {end}, the reassignment has {} to go",
                count(moving, "partition")
            )
        } else if let Some(reason) = judge.missing_guarantee(index, &longer.simulation) {
            reason
        } else if let Some(fault) = faults.iter().find(is_unmet) {
            format!(
                "`{}` is still in force at {end}, and fails the next connection; add a restart or \
                 `link reset` to the timeline, or end the fault",
                fault.line
            )
        } else {
            return;
        };
        self.insight.judge_mut().doubt(index, &reason);
    }
}

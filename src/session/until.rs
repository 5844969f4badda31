//! The interruptible loops that advance a session: until a condition holds, or to a given time.

use super::Session;
use super::pair::Pair;
use crate::os::interrupt::{self, Interrupted, Status};
use crate::sim::Progress;
use crate::sim::time::{SimSpan, SimTime};

/// Events in one slice.
const SLICE_EVENTS: u64 = 2_000;
/// Added for each producer, because every slice ends with a pass over all of them.
const EVENTS_PER_PRODUCER: u64 = 3;
/// The first and shortest step of [`Session::advance_for_frame`].
const FRAME_STEP_MIN: SimSpan = SimSpan::from_millis(1);

/// When a condition is tested. That decides the time at which a wait ends.
#[derive(Clone, Copy)]
pub(crate) enum Stride {
    /// At each sample, which is when alerts, goals and verdicts change.
    Samples,
    Every(SimSpan),
}

/// Repeats `slice` until it gets to its target. `continues` is asked after each slice, including
/// the last.
fn in_slices<R>(
    run: &mut R,
    slice: impl Fn(&mut R) -> Progress,
    mut continues: impl FnMut(&R) -> bool,
) -> Result<(), Interrupted> {
    loop {
        let progress = slice(run);
        if !continues(run) {
            return Err(Interrupted);
        }
        if progress != Progress::BudgetSpent {
            return Ok(());
        }
    }
}

impl Pair {
    /// [`Session::advance_while`] for both runs.
    pub(crate) fn advance_while(
        &mut self,
        to: SimTime,
        mut continues: impl FnMut(SimTime) -> bool,
    ) -> Result<(), Interrupted> {
        let slice = |pair: &mut Self| pair.advance_to(to, pair.a.slice_events());
        in_slices(self, slice, |pair| continues(pair.now()))
    }
}

impl Session {
    fn slice_events(&self) -> u64 {
        SLICE_EVENTS + EVENTS_PER_PRODUCER * self.simulation.exact_producers().count() as u64
    }

    /// Advances towards `to` for a few milliseconds of real time.
    pub(crate) fn advance_slice(&mut self, to: SimTime) -> Progress {
        self.advance_to(to, self.slice_events()).progress
    }

    /// The time at which frames wait for the pending records to settle.
    pub(crate) fn last_stop(&self) -> SimTime {
        self.end() - FRAME_STEP_MIN
    }

    /// Advances towards `to` until it `is_late` in real time, and stops in a state that a replay
    /// reproduces. After a slice, by contrast, producers may have run ahead of the clock.
    pub(crate) fn advance_for_frame(&mut self, to: SimTime, is_late: &dyn Fn() -> bool) {
        let mut step = FRAME_STEP_MIN;
        loop {
            let handled = self.simulation.events_handled();
            let mut stop = to.min(self.now() + step);
            if self.end() <= stop && self.now() < self.end() {
                if self.now() < self.last_stop() {
                    stop = self.last_stop();
                } else if self.is_settling(is_late) {
                    return;
                }
            }
            let advance = self.advance_to(stop, u64::MAX);
            if advance.progress == Progress::Ended || to <= self.now() || is_late() {
                return;
            }
            // A session that replays its past counts anew.
            step = if self.simulation.events_handled().saturating_sub(handled) < self.slice_events()
            {
                step.times(2).min(self.simulation.config().sample)
            } else {
                SimSpan::from_nanos(step.as_nanos() / 2).max(FRAME_STEP_MIN)
            };
        }
    }

    /// Advances to `to` or the end of the run. After each slice, `continues` gets the time reached
    /// and can interrupt.
    pub(crate) fn advance_while(
        &mut self,
        to: SimTime,
        mut continues: impl FnMut(SimTime) -> bool,
    ) -> Result<(), Interrupted> {
        let slice = |session: &mut Self| session.advance_slice(to);
        in_slices(self, slice, |session| continues(session.now()))
    }

    /// Advances until `is_met`, `latest` or the end of the run, and reports that as `activity`.
    pub(crate) fn advance_until(
        &mut self,
        activity: &'static str,
        latest: SimTime,
        stride: Stride,
        is_met: &dyn Fn(&Self) -> bool,
    ) -> Result<(), Interrupted> {
        let from = self.now();
        let until = latest.min(self.end());
        while self.now() < until && !is_met(self) {
            let stop = match stride {
                Stride::Samples => self.next_sample,
                Stride::Every(span) => self.now() + span,
            };
            self.advance_while(stop.min(until), |now| {
                let status = Status {
                    activity,
                    from,
                    now,
                    until,
                };
                interrupt::checkpoint(status).is_ok()
            })?;
        }
        Ok(())
    }

    /// [`Session::advance_until`] without a condition.
    pub(crate) fn run_to(
        &mut self,
        activity: &'static str,
        to: SimTime,
    ) -> Result<(), Interrupted> {
        self.advance_until(activity, to, Stride::Samples, &|_| false)?;
        // Events at time zero.
        let _reached = self.advance_to(to, u64::MAX);
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use std::cell::Cell;

    use super::*;
    use crate::scenario::{Overrides, Source, open};
    use crate::session::Memory;
    use crate::sim::ids::ProducerIndex;

    #[test]
    fn a_late_frame_shows_no_record_from_the_future() {
        let loaded = open(Source::Embedded("tour".to_owned()), &Overrides::default());
        let mut shown = Session::open(loaded.unwrap(), Memory::ForwardsOnly);
        let mut replay = shown.clone();
        let sent = |it: &Session| it.simulation.producer_totals(ProducerIndex(0)).records_sent;
        let checks = Cell::new(0);
        let is_late = || checks.replace(checks.get() + 1) % 9 == 8;
        while !shown.is_over() {
            shown.advance_for_frame(SimTime::NEVER, &is_late);
            let _reached = replay.advance_to(shown.now(), u64::MAX);
            assert_eq!(sent(&shown), sent(&replay), "at {}", shown.now());
        }
    }

    #[test]
    fn an_interrupted_command_journals_nothing_and_ends_its_input() {
        let loaded = open(
            Source::Embedded("full-buffer".to_owned()),
            &Overrides::default(),
        );
        let start = Session::open(loaded.unwrap(), Memory::ForwardsOnly);
        for command in [
            "sleep 10",
            "kafka-producer-perf-test.sh --topic events --num-records 50000000 \
             --record-size 100 --throughput -1",
            "kafka-console-consumer.sh --topic events --timeout-ms 5000",
        ] {
            let mut session = start.clone();
            let _supervision = interrupt::supervise(|_| Err(Interrupted));
            let result = session.command(&format!("{command} || true; broker kill 1"));
            assert!(
                result.unwrap_err().message.starts_with("interrupted"),
                "{command}"
            );
            // The first checkpoint comes after one stride, which is at most one sample.
            assert!(session.now() <= SimTime::ZERO + session.spec.scenario.config.sample);
            assert!(session.journal().is_empty(), "{command}");
        }
    }
}

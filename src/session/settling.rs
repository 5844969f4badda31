//! Judges the end of a run on another thread, so that the dashboard answers keys while the pending
//! records settle and the limits are tested. The session waits just before its end meanwhile.
//!
//! Invariant: the verdicts are the same as without this.

use super::Session;
use super::background::{Job, Slot};
use crate::insight::Conclusion;
use crate::os::interrupt::Status;
use crate::os::task::Task;

pub(super) type Settling = Slot<Task<Settled>>;

/// The conclusion, and the longer run that has tested the limits.
type Settled = (Conclusion, Option<Box<Session>>);

impl Session {
    /// Has a copy finish the run. Returns whether that is still in progress when it `is_late`.
    pub(super) fn is_settling(&self, is_late: &dyn Fn() -> bool) -> bool {
        let latencies = &self.insight.latency().by_record;
        let is_late_record = |it| {
            latencies
                .producer(it)
                .is_some_and(|it| it.overdue.is_some())
        };
        let may_take_time = !self.insight.judgements().is_empty()
            || self.simulation.exact_producers().any(is_late_record);
        if self.is_finished || self.is_live() || !may_take_time {
            return false;
        }
        let start = || {
            let mut copy = self.clone();
            Job {
                spec: self.spec.clone(),
                work: Task::start(move || {
                    let _ended = copy.advance_to(copy.end(), u64::MAX);
                    (copy.insight.conclusion(), copy.continued)
                }),
            }
        };
        let mut job = self.settling.of(&self.spec);
        job.get_or_insert_with(start).work.outlasts(is_late)
    }

    /// The progress of the settling that the run waits for.
    pub(crate) fn settling_status(&self) -> Option<Status> {
        if self.now() < self.last_stop() {
            return None;
        }
        self.settling.of(&self.spec).as_ref()?.work.status
    }

    /// What the copy has found, if this run has reached the same end.
    pub(super) fn settled_conclusion(&self) -> Option<Settled> {
        let is_at_end = self.end() <= self.now();
        let job = self.settling.of(&self.spec).take();
        job.filter(|_| is_at_end)?.work.wait().ok()
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::insight::verdict::expect::judge::Outcome;
    use crate::os::interrupt::{self, Interrupted};
    use crate::scenario::{Overrides, Source, open};
    use crate::session::Memory;
    use crate::sim::time::SimTime;

    /// 200 kB wait for a link of 10 kB/s, so they settle in about 20 s.
    fn backlog() -> Session {
        let text = "scenario = { title = 't', duration = '2s' }
            cluster = { brokers = 1, link.bandwidth = '10kB/s' }
            topic = [{ name = 't' }]
            producer = [{ name = 'app', load = [{ topic = 't', rate = 100, value.bytes = 1000 }] }]
            expect = [{ metric = 'ledger.records-failed', equals = 0, to = '2s' }]";
        let source = Source::Text {
            name: "backlog".to_owned(),
            text: text.to_owned(),
        };
        Session::open(
            open(source, &Overrides::default()).unwrap(),
            Memory::ForwardsOnly,
        )
    }

    #[test]
    fn late_frames_reach_the_verdict_of_a_direct_run() {
        let mut shown = backlog();
        while !shown.is_over() {
            shown.advance_for_frame(SimTime::NEVER, &|| true);
        }
        let mut direct = backlog();
        direct.run_to("", SimTime::NEVER).unwrap();
        assert_eq!(shown.insight.judgements(), direct.insight.judgements());
        assert_eq!(shown.insight.judgements()[0].outcome, Outcome::Held);
    }

    #[test]
    fn interrupted_settling_proves_nothing() {
        let mut run = backlog();
        let end = run.end();
        let _supervision =
            interrupt::supervise(move |it| (it.now <= end).then_some(()).ok_or(Interrupted));
        assert_eq!(run.run_to("", end), Err(Interrupted));
        assert_eq!(run.insight.judgements()[0].outcome, Outcome::Inconclusive);
    }
}

//! Judges the end of a run on another thread, so that the dashboard answers keys while the pending
//! records settle. The session waits just before its end meanwhile.
//!
//! Invariant: the verdicts are the same as without this.

use std::fmt;
use std::sync::{Mutex, PoisonError};

use super::Session;
use super::spec::RunSpec;
use crate::insight::expect::judge::Judge;
use crate::os::interrupt::Status;
use crate::os::task::Task;

/// A clone starts without a worker. Dropping it stops the worker.
#[derive(Default)]
pub(super) struct Settling(Mutex<Option<Worker>>);

struct Worker {
    spec: RunSpec,
    task: Task<Judge>,
}

impl Clone for Settling {
    fn clone(&self) -> Self {
        Self::default()
    }
}

impl fmt::Debug for Settling {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("Settling")
    }
}

impl Session {
    /// The worker, unless the run has changed since it began.
    fn settler(&mut self) -> &mut Option<Worker> {
        let worker = self
            .settling
            .0
            .get_mut()
            .unwrap_or_else(PoisonError::into_inner);
        worker.take_if(|it| !it.spec.is_same_run(&self.spec));
        worker
    }

    /// Has a copy finish the run. Returns whether that is still in progress when it `is_late`.
    pub(super) fn is_settling(&mut self, is_late: &dyn Fn() -> bool) -> bool {
        if self.is_finished || self.is_live() || self.insight.judge().judgements().is_empty() {
            return false;
        }
        if self.settler().is_none() {
            let mut copy = self.clone();
            let task = Task::start(move || {
                let _ended = copy.advance_to(copy.end(), u64::MAX);
                copy.insight.judge().clone()
            });
            let spec = self.spec.clone();
            *self.settler() = Some(Worker { spec, task });
        }
        self.settler()
            .as_mut()
            .is_some_and(|it| it.task.outlasts(is_late))
    }

    /// The progress of the settling that the run waits for.
    pub(crate) fn settling_status(&self) -> Option<Status> {
        if self.now() < self.last_stop() {
            return None;
        }
        self.settling.0.lock().ok()?.as_ref()?.task.status
    }

    /// The verdicts of the copy, if this run has reached the same end.
    pub(super) fn settled_judge(&mut self) -> Option<Judge> {
        let is_at_end = self.end() <= self.now();
        self.settler()
            .take()
            .filter(|_| is_at_end)?
            .task
            .wait()
            .ok()
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::insight::expect::judge::Outcome;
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
            expect = [{ no = ['unwritten'] }]";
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

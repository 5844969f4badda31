//! Tests a run's findings on another thread while the user is still watching it.
//!
//! Invariant: the findings are the same as without this, which only saves the wait for them.

use super::findings::Findings;
use super::{Budget, RUN_EVENTS_MAX, advance, exceeds};
use crate::insight::verdict::caveat::Caveat;
use crate::os::task::Task;
use crate::session::background::Job;
use crate::session::{Memory, Session};
use crate::sim::time::SimTime;

pub(in crate::session) struct Lookahead {
    /// It returns nothing for a run that is too large to be replayed.
    task: Option<Task<Option<Findings>>>,
    findings: Option<Findings>,
}

impl Session {
    /// Plays the run to its end and tests its findings in the background, unless that has begun.
    pub(crate) fn look_ahead(&self) {
        self.lookahead.of(&self.spec).get_or_insert_with(|| {
            let spec = self.spec.clone();
            let task = Task::start(move || {
                let mut run = Self::start(spec, Memory::ForwardsOnly);
                advance(&mut run, SimTime::NEVER, &exceeds(RUN_EVENTS_MAX)).ok()?;
                Some(Findings::of(&run, Budget::Automatic))
            });
            Job {
                spec: self.spec.clone(),
                work: Lookahead {
                    task: Some(task),
                    findings: None,
                },
            }
        });
    }

    /// [`Session::caveats`], with those of the continued run once the end card has waited for it.
    pub(crate) fn known_caveats(&self) -> Vec<Caveat> {
        let job = self.lookahead.of(&self.spec);
        match job.as_ref().and_then(|it| it.work.findings.as_ref()) {
            Some(findings) if self.is_over() => findings.outlook.caveats(self),
            _ => self.caveats(),
        }
    }

    /// The findings of this finished run, tested within the automatic budget.
    pub(crate) fn tested_findings(&self) -> Findings {
        let ready = self.lookahead.of(&self.spec).as_mut().and_then(|job| {
            if let Some(task) = job.work.task.take() {
                job.work.findings = task.wait().ok()?;
            }
            job.work.findings.clone()
        });
        ready.unwrap_or_else(|| Findings::of(self, Budget::Automatic))
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::scenario::{self, Overrides, Source};

    #[test]
    fn the_worker_gives_the_findings_of_the_run_as_it_was_last_changed() {
        let scenario = scenario::open(
            Source::Embedded("acks-1-loss".to_owned()),
            &Overrides::default(),
        )
        .unwrap();
        let mut run = Session::open(scenario, Memory::Snapshots);
        run.look_ahead();
        run.run_to("", SimTime::from_millis(30_000)).unwrap();
        run.command("link cut * 2").unwrap();
        assert!(run.lookahead.of(&run.spec).is_none());
        run.look_ahead();
        run.run_to("", SimTime::NEVER).unwrap();
        let [ahead, direct] = [run.tested_findings(), Findings::of(&run, Budget::Automatic)];
        assert!(
            run.lookahead
                .of(&run.spec)
                .as_ref()
                .is_some_and(|it| it.work.findings.is_some())
        );
        assert_eq!(format!("{ahead:?}"), format!("{direct:?}"));
    }
}

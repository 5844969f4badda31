//! Tests a run's findings on another thread while the user is still watching it.
//!
//! Invariant: the findings are the same as without this, which only saves the wait for them.

use super::budget::{Budget, LARGE_EVENTS_MAX};
use super::findings::Findings;
use crate::os::task::Task;
use crate::session::until::Stride;
use crate::session::{Memory, Session};
use crate::sim::time::SimTime;

#[derive(Default)]
enum Lookahead {
    #[default]
    NotStarted,
    Running(Task<Option<Findings>>),
    /// It has nothing for a run that is too large to be replayed.
    Done(Option<Findings>),
}

impl Lookahead {
    fn findings(&self) -> Option<&Findings> {
        match self {
            Self::Done(findings) => findings.as_ref(),
            Self::NotStarted | Self::Running(_) => None,
        }
    }

    fn wait(&mut self) -> Option<Findings> {
        *self = match std::mem::take(self) {
            Self::Running(task) => Self::Done(task.wait().ok().flatten()),
            other => other,
        };
        self.findings().cloned()
    }
}

impl Session {
    /// Plays the run to its end and tests its findings in the background, unless that has begun.
    pub(crate) fn look_ahead(&self) {
        self.with_attached(|lookahead: &mut Lookahead| {
            if !matches!(lookahead, Lookahead::NotStarted) {
                return;
            }
            let spec = self.spec().clone();
            *lookahead = Lookahead::Running(Task::start(move || {
                let mut run = Self::start(spec, Memory::ForwardsOnly);
                run.keep_forks();
                let is_too_large = |it: &Self| LARGE_EVENTS_MAX < it.events();
                run.advance_until("replaying", SimTime::NEVER, Stride::Samples, &is_too_large)
                    .ok()?;
                (run.end() <= run.now()).then(|| Findings::of(&run, Budget::Automatic))
            }));
        });
    }

    /// The findings of this finished run, tested within the automatic budget.
    pub(crate) fn tested_findings(&self) -> Findings {
        let ready = self.with_attached(Lookahead::wait);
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
        assert!(run.with_attached(|it: &mut Lookahead| matches!(it, Lookahead::NotStarted)));
        run.look_ahead();
        run.run_to("", SimTime::NEVER).unwrap();
        let [ahead, direct] = [run.tested_findings(), Findings::of(&run, Budget::Automatic)];
        assert!(run.with_attached(|it: &mut Lookahead| it.findings().is_some()));
        assert_eq!(format!("{ahead:?}"), format!("{direct:?}"));
    }
}

//! Trial runs of a rehearsal, which nobody watches: they share the time before the first command,
//! and leave out the analyses that only screens and reports show.
//!
//! Invariant: a trial has the verdict, score and comparison of a full run of the same script.

use std::sync::Arc;

use crate::insight::observation::monitor::Monitor;
use crate::os::interrupt::Interrupted;
use crate::rehearsal::Mode;
use crate::rehearsal::playbook::{Playbook, Predicate};
use crate::rehearsal::script::{Moment, ScriptLine, ScriptProblem};
use crate::scenario::Scenario;
use crate::sim::command::Command;
use crate::sim::time::SimTime;

use super::until::Stride;
use super::{Memory, Session};

impl Session {
    /// A trial at the first page, or at the last sample before one of `lines` is due. Clones of it
    /// can [`play`](Self::play) any of these lines.
    pub(crate) fn trial(
        scenario: Scenario,
        mode: Mode,
        lines: &[ScriptLine],
    ) -> Result<Self, Interrupted> {
        let mut trial = Self::open(scenario, Memory::ForwardsOnly);
        trial.set_mode(mode);
        trial.reduce_to_trial();
        let times = lines.iter().filter_map(|line| match line.when {
            Moment::At(at) => Some(at),
            Moment::AfterPage(_) => None,
        });
        let first = times.min();
        let sample = trial.spec.scenario.config.sample;
        let is_due = |it: &Self| {
            it.called_at().is_some() || first.is_some_and(|first| first < it.now() + sample)
        };
        trial.advance_until("playing", SimTime::NEVER, Stride::Every(sample), &is_due)?;
        Ok(trial)
    }

    pub(super) fn reduce_to_trial(&mut self) {
        self.judge_as_written();
        if !needs_full_analysis(self.playbook()) {
            self.insight.reduce_to_trial();
        }
    }

    /// Continues a trial without any command. Later pages are left out, unless they could matter.
    pub(crate) fn play_idle(&mut self) -> Result<(), ScriptProblem> {
        let is_metric = |predicate: &Predicate| matches!(predicate, Predicate::Metric { .. });
        if self
            .playbook()
            .judged_checks()
            .all(|it| is_metric(&it.predicate))
            && self.skip_to_page()
        {
            let epoch_ms = self.spec.scenario.config.start_epoch_ms;
            *self.insight.monitor_mut() = Monitor::new(&Arc::default(), epoch_ms);
        }
        self.play(&[])
    }

    /// Whether the audit log, which `kubectl get events` reads, has an operation from `at`.
    pub(crate) fn has_audited(&self, at: SimTime) -> bool {
        let mut operations = self.logs.processes.audit.operations.iter();
        operations.any(|it| it.0 == at)
    }

    /// Continues as `scenario`, which may differ only in its unavoidable records.
    pub(crate) fn adopt(&mut self, scenario: Scenario) {
        self.spec.scenario = Arc::new(scenario);
        self.follow_playbook();
    }

    /// A snapshot may be older than [`Session::adopt`].
    pub(super) fn follow_playbook(&mut self) {
        if let Some(rehearsal) = &mut self.rehearsal {
            rehearsal.set_unavoidable(self.spec.scenario.playbook.unavoidable);
        }
    }
}

/// Whether a condition reads a warning or a client's trouble, or a script reads a record trace.
fn needs_full_analysis(playbook: &Playbook) -> bool {
    let alerts = playbook.alerts.iter().map(|it| &it.check);
    let mut checks = alerts.chain(playbook.judged_checks());
    let mut operations = playbook
        .solution
        .operations
        .iter()
        .chain(&playbook.trap.operations);
    checks.any(|it| matches!(it.predicate, Predicate::Warning(_) | Predicate::Healthy(_)))
        || operations.any(|it| matches!(it.command(), Some(Command::Follow { .. })))
}

//! Runs for a runbook: planned maintenance, which has a handover but no goals, and replays that
//! tell the runbook's harm from the incident's.

use std::sync::Arc;

use super::spec::RunSpec;
use super::{Memory, Session};
use crate::insight::Insight;
use crate::os::interrupt::Interrupted;
use crate::rehearsal::log::Scheduled;
use crate::rehearsal::playbook::{Playbook, Purpose};
use crate::rehearsal::{Mode, Rehearsal};
use crate::scenario::Scenario;
use crate::sim::time::SimTime;

impl Session {
    /// A run of a scenario without goals, whose handover compares it with the cluster at `begins`.
    pub(crate) fn for_maintenance(scenario: Scenario, begins: SimTime, memory: Memory) -> Self {
        let spec = RunSpec {
            maintenance: Some(begins),
            ..RunSpec::new(scenario.into())
        };
        Self::start(spec, memory)
    }

    /// Planned maintenance for the dashboard, at its beginning. Actions have the delays of `mode`,
    /// but nothing is hidden.
    pub(crate) fn for_stepping(
        scenario: Scenario,
        begins: SimTime,
        mode: Mode,
    ) -> Result<Self, Interrupted> {
        let mut session = Self::for_maintenance(scenario, begins, Memory::Snapshots);
        session.set_mode(mode);
        session.test_runbook();
        session.reveal();
        session.run_to("preparing the cluster", begins)?;
        Ok(session)
    }

    /// When planned maintenance begins; `None` in any other run.
    pub(crate) const fn maintenance(&self) -> Option<SimTime> {
        self.spec.maintenance
    }

    /// The commands that have these log indexes.
    pub(crate) fn commands_of(&self, entries: impl Iterator<Item = usize>) -> Vec<Scheduled> {
        let logged = self.command_log().entries();
        let entries = entries.filter_map(|it| logged.get(it));
        entries.flat_map(|it| it.scheduled.clone()).collect()
    }

    /// This run at time zero, without the commands that have these log indexes.
    pub(crate) fn rerun_without(&self, entries: impl Iterator<Item = usize>) -> Self {
        let mut replay = self.rerun();
        replay.omit(&self.commands_of(entries));
        replay
    }

    /// Another scenario at time zero, with this run's commands still to come.
    pub(crate) fn rerun_in(&self, scenario: Scenario) -> Self {
        Self::start(self.spec.with_scenario(scenario), Memory::ForwardsOnly)
    }
}

impl RunSpec {
    /// The rehearsal at time zero, if the run has one.
    pub(super) fn rehearsal(&self, insight: &mut Insight) -> Option<Rehearsal> {
        let scenario = &self.scenario;
        let playbook = match self.maintenance {
            None if !scenario.is_rehearsal() => return None,
            None => Arc::clone(&scenario.playbook),
            Some(begins) => Arc::new(Playbook {
                purpose: Purpose::Maintenance,
                begins,
                ..Playbook::clone(&scenario.playbook)
            }),
        };
        Some(Rehearsal::open(&playbook, insight, &scenario.config))
    }
}

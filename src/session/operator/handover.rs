//! How a session's cluster differs from the healthy one, and what each command has changed.

use crate::rehearsal::handover::{Handover, Proof, Survey};
use crate::rehearsal::log::{Entry, Scheduled};
use crate::session::Session;
use crate::sim::command::operation::Operation;

impl Session {
    /// The cluster now, compared with the healthy one; `None` if the run has no handover.
    pub(crate) fn survey(&self) -> Option<Survey<'_>> {
        let rehearsal = self
            .rehearsal
            .as_ref()
            .filter(|it| it.playbook().has_handover())?;
        Some(Survey::of(
            rehearsal,
            self.command_log(),
            &self.simulation,
            &self.insight,
        ))
    }

    /// [`Self::survey`] of a rehearsal, which ends with its verdict.
    pub(crate) fn survey_at_verdict(&self) -> Option<Survey<'_>> {
        let rehearsal = self.rehearsal.as_ref()?;
        let log = self.command_log();
        Some(Survey::at_verdict(
            rehearsal,
            log,
            &self.simulation,
            &self.insight,
        ))
    }

    /// The handover with what replays have shown, and without secrets.
    pub(crate) fn handover_with(&self, survey: &Survey<'_>, proofs: &[(usize, Proof)]) -> Handover {
        let mut handover = survey.handover(proofs);
        handover.mask(&self.shell.secrets);
        handover
    }

    /// Records what a command changes, and calls off the teams that were about to do the same.
    pub(super) fn add_impact(&self, entry: &mut Entry, operation: &Operation) {
        let Some(survey) = self.survey() else {
            return;
        };
        entry.impact = survey.impact(&operation.commands);
        let done = entry.done_at();
        let covers = |team: &Entry, repair: &Scheduled| {
            let own = || survey.impact(&repair.operation.commands);
            done <= Some(repair.at)
                && (entry.impact.covers(&team.impact) || entry.impact.covers(&own()))
        };
        let teams = self.in_progress().filter(|it| it.team().is_some());
        entry.takes_over = teams
            .flat_map(|team| team.scheduled.iter().filter(|it| covers(team, it)))
            .cloned()
            .collect();
    }
}

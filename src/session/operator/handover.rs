//! A session's handover, with the replays that test a pause or a containment.

use crate::insight::comparison::{Measure, Summary};
use crate::insight::measurement::accounts::simulated;
use crate::rehearsal::Rehearsal;
use crate::rehearsal::handover::{Handover, Proof, Row, Standing, Survey};
use crate::rehearsal::log::{Entry, Scheduled};
use crate::session::Session;
use crate::sim::command::operation::Operation;

/// The most pauses and containments that are replayed.
const TESTED_MAX: usize = 6;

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

    /// `helpful` has the log indexes of the commands that have helped.
    pub(crate) fn tested_handover(&self, survey: &Survey<'_>, helpful: &[usize]) -> Handover {
        let mut proofs: Vec<_> = helpful.iter().map(|&it| (it, Proof::Helps)).collect();
        let handover = survey.handover(&proofs);
        let parts = handover.parts().iter();
        let tested = parts.filter_map(|it| Some((it, self.test_of(it)?)));
        for (part, test) in tested.take(TESTED_MAX) {
            let replay = self.replay_without(&part.entries);
            if let Some(proof) = replay.and_then(|it| test(self, &it)) {
                proofs.extend(part.entries.iter().map(|&it| (it, proof.clone())));
            }
        }

        let mut handover = survey.handover(&proofs);
        handover.mask(&self.shell.secrets);
        handover
    }

    /// How to compare the run with a replay without a part's command, if that can change its
    /// standing: for a pause that has ended, and for a containment that lasts to a missed deadline.
    fn test_of(&self, part: &Row) -> Option<fn(&Self, &Self) -> Option<Proof>> {
        let is_too_late = |it: &Rehearsal| it.recovery().is_none() && it.deadline() <= self.now();
        match (part.standing, part.is_lasting) {
            (Standing::UnsentRecords, false) => Some(Self::protected_data),
            (Standing::Containment, true) if self.rehearsal().is_some_and(is_too_late) => {
                Some(Self::obstructed_goal)
            }
            _ => None,
        }
    }

    /// The counts that a pause of a producer can keep down. A record that fails is no worse than
    /// one that is never sent.
    fn harm_to_data(&self) -> [u64; 4] {
        let accounts = self.accounts();
        let records = accounts.sum(simulated(&self.simulation));
        let groups = self.insight.groups().iter();
        let summary = Summary::of(&self.simulation, &self.insight);
        [
            records.lost,
            records.duplicated,
            records.reordered + summary.value(Measure::OutOfOrder).unwrap_or(0.0) as u64,
            groups.map(|it| accounts.offsets_skipped(it)).sum(),
        ]
    }

    fn protected_data(&self, replay: &Self) -> Option<Proof> {
        let mut counts = self.harm_to_data().into_iter().zip(replay.harm_to_data());
        let is_protected = counts.any(|(own, without)| own < without);
        is_protected.then_some(Proof::ProtectsData)
    }

    fn obstructed_goal(&self, replay: &Self) -> Option<Proof> {
        let unmet_anyway: Vec<_> = replay.rehearsal()?.unmet_goals().collect();
        let goal = self
            .rehearsal()?
            .unmet_goals()
            .find(|it| !unmet_anyway.contains(it))?;
        Some(Proof::ObstructsGoal(goal.to_owned()))
    }

    /// The run up to now without the commands of these log indexes, unless it is interrupted.
    fn replay_without(&self, entries: &[usize]) -> Option<Self> {
        let commands = self.commands_of(entries.iter().copied());
        let first = commands.iter().map(|it| it.at).min();
        let mut replay = self.snapshot_before(first.unwrap_or_default().min(self.now()));
        replay.omit(&commands);
        replay.reduce_to_trial();
        replay.run_to("testing a change", self.now()).ok()?;
        Some(replay)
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

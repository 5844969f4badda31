//! A session's handover, with the replays that decide whether a doubtful change was needed.

use crate::rehearsal::Rehearsal;
use crate::rehearsal::handover::{Handover, Row, Survey};
use crate::rehearsal::log::{Entry, Scheduled};
use crate::session::Session;
use crate::session::until::Stride;
use crate::sim::command::operation::Operation;
use crate::sim::time::{SimSpan, SimTime};

/// With more doubtful changes than this, none is replayed.
const DOUBTFUL_MAX: usize = 6;
/// A change was needed if the recovery takes this much longer without it.
const GAIN_MIN: SimSpan = SimSpan::from_seconds(10);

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

    /// The handover of a rehearsal, which ends with its verdict.
    pub(crate) fn handover_at_verdict(&self) -> Handover {
        let survey = self
            .rehearsal
            .as_ref()
            .map(|it| Survey::at_verdict(it, self.command_log(), &self.simulation, &self.insight));
        survey.map(|it| self.handover(&it)).unwrap_or_default()
    }

    /// Takes a few replays if a win has changes that the rule cannot relate to the fault.
    pub(crate) fn handover(&self, survey: &Survey<'_>) -> Handover {
        let mut handover = survey.handover(&[]);
        let helpful = self.helpful(&handover);
        if !helpful.is_empty() {
            handover = survey.handover(&helpful);
        }
        handover.mask(&self.shell.secrets);
        handover
    }

    /// The log indexes of the doubtful commands that the recovery needed.
    fn helpful(&self, handover: &Handover) -> Vec<usize> {
        let Some(recovery) = self.rehearsal().and_then(Rehearsal::recovery) else {
            return Vec::new();
        };
        let latest = recovery.at + GAIN_MIN;
        let entries = self.command_log().entries();
        let commands = |row: &Row| {
            row.entries
                .iter()
                .flat_map(|&it| entries[it].scheduled.clone())
                .collect::<Vec<_>>()
        };
        let doubtful: Vec<_> = handover
            .doubtful()
            .filter(|it| commands(it).iter().any(|it| it.at <= recovery.since))
            .collect();
        let all: Vec<_> = doubtful.iter().flat_map(|it| commands(it)).collect();
        if all.is_empty() || doubtful.len() > DOUBTFUL_MAX || self.recovers_without(&all, latest) {
            return Vec::new();
        }
        // Needless changes stay left out, so that one of two sufficient ones counts.
        let mut needless = Vec::new();
        let mut helpful = Vec::new();
        for row in doubtful.into_iter().rev() {
            let omitted = [needless.clone(), commands(row)].concat();
            if omitted.len() < all.len() && self.recovers_without(&omitted, latest) {
                needless = omitted;
            } else {
                helpful.extend(&row.entries);
            }
        }
        helpful
    }

    /// An interrupted replay shows no need, and so counts as a recovery.
    fn recovers_without(&self, commands: &[Scheduled], latest: SimTime) -> bool {
        let mut replay = self.rerun();
        replay.reduce_to_trial();
        replay.omit(commands);
        let has_recovered = |it: &Self| it.rehearsal().and_then(Rehearsal::recovery).is_some();
        let played =
            replay.advance_until("testing a change", latest, Stride::Samples, &has_recovered);
        if replay.end() <= replay.now() {
            replay.finish();
        }
        played.is_err() || has_recovered(&replay)
    }

    /// Records what a command changes, and calls off the teams that were about to do the same.
    pub(super) fn add_impact(&self, entry: &mut Entry, operation: &Operation) {
        let Some(survey) = self.survey() else {
            return;
        };
        entry.impact = survey.impact(&operation.steps);
        let done = entry.done_at();
        let teams = self
            .in_progress()
            .filter(|it| it.team().is_some() && entry.impact.covers(&it.impact));
        entry.takes_over = teams
            .flat_map(|it| &it.scheduled)
            .filter(|it| done <= Some(it.at))
            .cloned()
            .collect();
    }
}

//! A session's handover, with the replays that decide what a doubtful change has done.

use crate::insight::comparison::{Measure, Summary};
use crate::insight::measurement::accounts::simulated;
use crate::insight::measurement::accounts::thresholds::is_remarkable;
use crate::os::interrupt::Interrupted;
use crate::rehearsal::Rehearsal;
use crate::rehearsal::handover::{Handover, Proof, Row, Standing, Survey};
use crate::rehearsal::log::Entry;
use crate::session::Session;
use crate::session::until::Stride;
use crate::sim::command::operation::Operation;
use crate::sim::time::{SimSpan, SimTime};

/// With more doubtful changes than this, none is replayed.
const DOUBTFUL_MAX: usize = 6;
/// A change was needed if the recovery takes this much longer without it.
const GAIN_MIN: SimSpan = SimSpan::from_seconds(10);
const TESTING: &str = "testing a change";

/// What a handover is for, which decides the replays that it takes.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Purpose {
    /// Only the replays that can change the points.
    Score,
    /// Also those that explain a missed deadline.
    Report,
}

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
        self.final_handover(Purpose::Report)
    }

    /// A handover with the points of [`Self::handover_at_verdict`], which takes fewer replays.
    pub(in crate::session) fn handover_for_score(&self) -> Handover {
        self.final_handover(Purpose::Score)
    }

    fn final_handover(&self, purpose: Purpose) -> Handover {
        let survey = self
            .rehearsal
            .as_ref()
            .map(|it| Survey::at_verdict(it, self.command_log(), &self.simulation, &self.insight));
        survey
            .map(|it| self.tested(&it, purpose))
            .unwrap_or_default()
    }

    /// Takes a few replays if there are changes that the rule cannot judge.
    pub(crate) fn handover(&self, survey: &Survey<'_>) -> Handover {
        self.tested(survey, Purpose::Report)
    }

    fn tested(&self, survey: &Survey<'_>, purpose: Purpose) -> Handover {
        let mut handover = survey.handover(&[]);
        let helpful = self.helpful(&handover).into_iter();
        let mut proofs: Vec<_> = helpful.map(|it| (it, Proof::SpeedsRecovery)).collect();

        let parts = handover.parts().iter();
        let tested = parts.filter_map(|it| Some((it, self.test_of(it, purpose)?)));
        for (part, test) in tested.take(DOUBTFUL_MAX) {
            let replay = self.replay_without(&part.entries);
            if let Some(proof) = replay.and_then(|it| test(self, &it)) {
                proofs.extend(part.entries.iter().map(|&it| (it, proof.clone())));
            }
        }

        if !proofs.is_empty() {
            handover = survey.handover(&proofs);
        }
        handover.mask(&self.shell.secrets);
        handover
    }

    /// How to compare the run with a replay without a part's command, if that can change its
    /// standing: for a pause that has ended, and for a containment that lasts to a missed deadline.
    fn test_of(&self, part: &Row, purpose: Purpose) -> Option<fn(&Self, &Self) -> Option<Proof>> {
        let is_too_late = |it: &Rehearsal| it.recovery().is_none() && it.deadline() <= self.now();
        match (part.standing, part.is_lasting) {
            (Standing::UnsentRecords, false) => Some(Self::protected_data),
            (Standing::Containment, true)
                if purpose == Purpose::Report && self.rehearsal().is_some_and(is_too_late) =>
            {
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

    /// A trial without the commands of these log indexes, from before the first of them.
    fn trial_without(&self, entries: &[usize]) -> Self {
        let commands = self.commands_of(entries.iter().copied());
        let first = commands.iter().map(|it| it.at).min();
        let mut trial = self.snapshot_before(first.unwrap_or_default().min(self.now()));
        trial.omit(&commands);
        trial.reduce_to_trial();
        trial
    }

    /// The run up to now without the commands of these log indexes, unless it is interrupted.
    fn replay_without(&self, entries: &[usize]) -> Option<Self> {
        let mut replay = self.trial_without(entries);
        replay.run_to(TESTING, self.now()).ok()?;
        Some(replay)
    }

    /// The log indexes of the doubtful commands that the recovery needed.
    fn helpful(&self, handover: &Handover) -> Vec<usize> {
        let Some(recovery) = self.rehearsal().and_then(Rehearsal::recovery) else {
            return Vec::new();
        };
        let latest = recovery.at + GAIN_MIN;
        let entries = self.command_log().entries();
        let is_in_time = |row: &&Row| {
            let mut commands = row.entries.iter().flat_map(|&it| &entries[it].scheduled);
            commands.any(|it| it.at <= recovery.since)
        };
        let doubtful: Vec<_> = handover.doubtful().filter(is_in_time).collect();
        let all: Vec<_> = doubtful.iter().flat_map(|it| it.entries.clone()).collect();
        if all.is_empty() || doubtful.len() > DOUBTFUL_MAX || self.is_needless(&all, latest) {
            return Vec::new();
        }
        // Needless changes stay left out, so that one of two sufficient ones counts.
        let mut needless = Vec::new();
        let mut helpful = Vec::new();
        for row in doubtful.into_iter().rev() {
            let omitted = [&needless[..], &row.entries].concat();
            if omitted.len() < all.len() && self.is_needless(&omitted, latest) {
                needless = omitted;
            } else {
                helpful.extend(&row.entries);
            }
        }
        helpful
    }

    /// The records that were offered and not delivered so far, and the delivered ones.
    fn shortfall(&self) -> (u64, u64) {
        let delivery = self.accounts().sum(simulated(&self.simulation)).delivery();
        (delivery.offered - delivery.delivered, delivery.delivered)
    }

    /// Whether a replay shows no need for these commands. An interrupted one shows none.
    fn is_needless(&self, entries: &[usize], latest: SimTime) -> bool {
        let replay = self.trial_without(entries);
        self.is_no_better_than(replay, latest).unwrap_or(true)
    }

    /// Whether `replay` recovers by `latest` too, or this run has paid for its recovery with more
    /// undelivered records, as when a change keeps a producer from writing.
    fn is_no_better_than(&self, mut replay: Self, latest: SimTime) -> Result<bool, Interrupted> {
        let has_recovered = |it: &Self| it.rehearsal().and_then(Rehearsal::recovery).is_some();
        let recovers_by = |replay: &mut Self, until| {
            replay.advance_until(TESTING, until, Stride::Samples, &has_recovered)?;
            if replay.end() <= replay.now() {
                replay.finish();
            }
            Ok(has_recovered(replay))
        };
        if recovers_by(&mut replay, latest.min(self.now()))? {
            return Ok(true);
        }

        // Both runs' records are counted at the same time.
        replay.run_to(TESTING, self.now())?;
        let (missing, delivered) = self.shortfall();
        let (anyway, _) = replay.shortfall();
        if is_remarkable(missing.saturating_sub(anyway), delivered) {
            return Ok(true);
        }
        Ok(self.now() < latest && recovers_by(&mut replay, latest)?)
    }

    /// Records what a command changes, and calls off the teams that were about to do the same.
    pub(super) fn add_impact(&self, entry: &mut Entry, operation: &Operation) {
        let Some(survey) = self.survey() else {
            return;
        };
        entry.impact = survey.impact(&operation.commands);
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

//! Decides when a rehearsal is won or lost.

use std::sync::Arc;

use super::attempt::Attempt;
use super::handover::{Handover, Harm, Standing, State, Survey};
use super::log::{Entry, Kind};
use super::playbook::Playbook;
use super::{Loss, Mode, Rehearsal, Verdict};
use crate::insight::Insight;
use crate::sim::Simulation;
use crate::sim::command::Command;
use crate::sim::command::operation::meaning::Meaning;
use crate::sim::command::operation::{Operation, Verb};
use crate::sim::command::property::Property;
use crate::sim::config::Config;
use crate::sim::time::{SimSpan, SimTime};

/// After the recovery, an operator has this long to undo changes and to hand over faults.
const HANDOVER_TIME: SimSpan = SimSpan::from_seconds(60);
/// A change after the recovery is watched for this long, because it may end the recovery.
const OBSERVATION: SimSpan = SimSpan::from_seconds(20);
/// The same for a change of the fix itself, because a fault can take minutes to page again.
const RELAPSE: SimSpan = SimSpan::from_seconds(300);

#[derive(Clone, Copy, Debug)]
pub(crate) struct Recovery {
    /// When all goals began to hold, and when they had held for long enough.
    pub(crate) since: SimTime,
    pub(crate) at: SimTime,
    /// Whether something is left to repair, hand over or undo.
    pub(crate) is_partial: bool,
    /// Whether a goal has stopped holding, or the first alert has paged again, since a change.
    pub(crate) is_undone: bool,
}

impl Recovery {
    const fn new(since: SimTime, at: SimTime) -> Self {
        Self {
            since,
            at,
            is_partial: false,
            is_undone: false,
        }
    }
}

/// What is left to do after the recovery. It names no fault, which would give the cause away.
fn reminder(handover: &Handover) -> Option<String> {
    let has_fault = handover
        .rows()
        .iter()
        .any(|it| it.standing == Standing::OpenFault);
    let start = if has_fault {
        "Service is restored, but a fault is left. You have a minute to repair it, or to escalate \
         it to its owner."
    } else {
        "Service is restored. You have a minute to undo what is no longer needed."
    };
    let changes = handover
        .untidy()
        .map(|it| format!("{start} Still different: {it}."));
    changes.or_else(|| has_fault.then(|| start.to_owned()))
}

/// When the timeline's last fault before the deadline strikes. A repair is no fault, and neither is
/// the repetition of a disturbance that leaves nothing behind, such as the reset of a connection.
pub(super) fn last_fault(playbook: &Playbook, config: &Config) -> Option<SimTime> {
    let is_fault = |at: SimTime, command: &Command| {
        let effects = command.effects(config);
        let assignments = &effects.assignments;
        let leaves_nothing = !matches!(command, Command::Deferred(_))
            && assignments.iter().all(|it| it.is_healthy(config, at));
        let is_setting = assignments
            .iter()
            .any(|it| matches!(it.property, Property::Setting(..)));
        let is_repeated = || {
            let mut earlier = config.timeline.iter().filter(|it| it.0 < at);
            earlier.any(|it| it.1.commands.contains(command))
        };
        let is_harmless = playbook.routine.contains(command)
            || effects.only_clears()
            || leaves_nothing && (is_setting || is_repeated());
        !is_harmless
    };
    let strikes = |(at, operation): &&(SimTime, Operation)| {
        playbook.deadline.is_none_or(|it| *at < it)
            && operation.meanings(config).iter().any(Meaning::is_change)
            && operation.commands.iter().any(|it| is_fault(*at, it))
    };
    config.timeline.iter().filter(strikes).map(|it| it.0).max()
}

impl Rehearsal {
    pub(crate) const fn recovery(&self) -> Option<Recovery> {
        self.recovery
    }

    /// The time and text of the message that something is left to do after the recovery.
    pub(crate) fn reminder(&self) -> Option<(SimTime, &str)> {
        Some((self.recovery?.at, self.reminder.as_deref()?))
    }

    /// When the operator last changed the settings of something that they had fixed in that way.
    fn fix_revised_at(&self, entries: &[Entry]) -> Option<SimTime> {
        let mut fixes = Vec::new();
        let mut revised = None;
        for entry in entries {
            let settings = entry
                .meanings
                .iter()
                .filter(|it| matches!(it.verb, Verb::Deploy | Verb::AlterConfigs));
            for meaning in settings {
                if fixes.contains(&meaning.subjects()) {
                    revised = revised.max(entry.done_at());
                } else if self.playbook.calls_for(meaning) {
                    fixes.push(meaning.subjects());
                }
            }
        }
        revised
    }

    /// Whether the first alert has paged again since a change, and a goal has lapsed over a minute
    /// after that change, which the change's own disruption does not explain.
    fn has_relapsed_since(&self, change: SimTime) -> bool {
        let last = self
            .pages
            .iter()
            .rfind(|it| it.alert == self.pages[0].alert);
        last.is_some_and(|it| change < it.fired)
            && self
                .goals
                .iter()
                .any(|it| it.since() > Some(change + HANDOVER_TIME))
    }

    /// Follows the operator's commands after the recovery, and returns whether the verdict waits.
    fn follow_recovery(
        &mut self,
        entries: &[Entry],
        attempt: &Attempt,
        simulation: &Simulation,
        insight: &Insight,
    ) -> bool {
        let now = self.now;
        let Some(mut recovery) = self.recovery.filter(|_| attempt.mode == Mode::Operator) else {
            return false;
        };
        if recovery.at == now || !entries.is_empty() {
            let left = reminder(&Survey::of(self, &attempt.log, simulation, insight).handover(&[]));
            recovery.is_partial = left.is_some();
            if recovery.at == now {
                self.reminder = left;
            }
        }
        let given = attempt.log.entries();
        let given = &given[..given.partition_point(|it| it.at < now)];
        let later = given
            .iter()
            .filter(|it| recovery.at <= it.at && it.team().is_none());
        let changed = later.filter_map(Entry::done_at).max();
        let revised = self.fix_revised_at(given).filter(|&it| recovery.since < it);
        let has_relapsed = revised
            .and(changed.max(revised))
            .is_some_and(|it| self.has_relapsed_since(it));
        let is_unmet = self.goals.iter().any(|it| it.since().is_none());
        if is_unmet && changed.or(revised).is_none() {
            // No change explains the lapse, so the service has yet to recover.
            self.recovery = None;
            return false;
        }
        recovery.is_undone = has_relapsed || is_unmet;
        self.recovery = Some(recovery);
        now < self.deadline()
            && (recovery.is_undone
                || (recovery.is_partial && now < recovery.at + HANDOVER_TIME)
                || changed.is_some_and(|it| now < it + OBSERVATION)
                || revised.is_some_and(|it| now < it + RELAPSE)
                || now <= attempt.script_end)
    }

    /// Whether the operator has been called, and each later fault has had time to break a goal.
    fn has_met_every_fault(&self) -> bool {
        let Some(called) = self.called_at() else {
            return false;
        };
        if let Some(twist) = &self.playbook.twist {
            return twist.until <= self.now;
        }

        let holds = self.playbook.victory.iter().map(|it| it.check.hold);
        let observation = holds.fold(OBSERVATION, SimSpan::max);
        self.last_fault
            .is_none_or(|it| it <= called || (it + observation).min(self.deadline()) <= self.now)
    }

    /// Updates the verdict at a sample. `entries` are the commands since the last one.
    pub(super) fn decide(
        &mut self,
        entries: &[Entry],
        harms: &[Harm],
        attempt: &Attempt,
        simulation: &Simulation,
        insight: &Insight,
    ) {
        let now = self.now;
        let playbook = &self.playbook;
        self.verdict = self.verdict_after(entries);
        if self.verdict != Verdict::UnderWay || playbook.victory.is_empty() || now < playbook.begins
        {
            return;
        }
        let reached = self
            .all_reached(now)
            .filter(|_| self.has_met_every_fault())
            .map(|since| Recovery::new(since, now));
        self.recovery = self.recovery.or(reached);
        let is_tidying = self.follow_recovery(entries, attempt, simulation, insight);
        let lost = Verdict::Lost {
            at: now,
            how: Loss::TooLate,
        };
        self.verdict = match self.recovery {
            // Skipped records can be read until the goals are met.
            recovery
                if harms
                    .iter()
                    .any(|it| it.risk.is_final() || recovery.is_some()) =>
            {
                lost
            }
            Some(_) if is_tidying => return,
            Some(it) if it.is_undone => lost,
            Some(Recovery { since, .. }) => Verdict::Won { since, at: now },
            None if self.deadline() <= now && !self.pages.is_empty() => lost,
            None => return,
        };
        self.final_state = Some(Arc::new(State::of(simulation, insight)));
    }

    /// Decides the verdict at the end of the run, if it is still open.
    pub(crate) fn conclude(&mut self, entries: &[Entry], now: SimTime) {
        self.verdict = self.verdict_after(entries);
        if self.verdict != Verdict::UnderWay || self.playbook.victory.is_empty() {
            return;
        }
        let late = Verdict::Lost {
            at: now,
            how: Loss::TooLate,
        };
        // Meeting the goals without any page counts as a win: the incident was prevented.
        let prevented = self.all_reached(now).filter(|_| self.pages.is_empty());
        self.recovery = self
            .recovery
            .or(prevented.map(|since| Recovery::new(since, now)));
        self.verdict = self
            .recovery
            .filter(|it| !it.is_undone)
            .map_or(late, |it| Verdict::Won {
                since: it.since,
                at: now,
            });
    }

    /// The verdict so far. Giving up decides at once, and loses unless service is restored.
    pub(crate) fn verdict_after(&self, entries: &[Entry]) -> Verdict {
        let gave_up = entries.iter().find(|it| it.kind == Kind::GaveUp);
        match (
            self.verdict,
            gave_up,
            self.recovery.filter(|it| !it.is_undone),
        ) {
            (Verdict::UnderWay, Some(entry), Some(Recovery { since, .. })) => Verdict::Won {
                since,
                at: entry.at,
            },
            (Verdict::UnderWay, Some(entry), None) => Verdict::Lost {
                at: entry.at,
                how: Loss::GaveUp,
            },
            (verdict, ..) => verdict,
        }
    }

    /// When the goals began to hold, if all do. That is no earlier than the first page, because
    /// goals hold trivially before the incident.
    pub(crate) fn goals_met_since(&self) -> Option<SimTime> {
        let mut goals = self.goals.iter();
        goals.try_fold(self.judged_from(), |since, it| Some(since.max(it.began()?)))
    }

    /// [`Self::goals_met_since`], if each has held for long enough.
    pub(crate) fn all_reached(&self, now: SimTime) -> Option<SimTime> {
        let mut goals = self.goals.iter().zip(&self.playbook.victory);
        let have_held = goals.all(|(watch, goal)| {
            let since = watch.since().map(|it| it.max(self.judged_from()));
            since.is_some_and(|it| goal.check.hold <= now.since(it))
        });
        self.goals_met_since().filter(|_| have_held)
    }

    fn judged_from(&self) -> SimTime {
        let page = self.pages.first().map(|page| page.fired);
        page.unwrap_or(self.playbook.begins)
    }
}

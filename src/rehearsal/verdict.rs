//! Decides when a rehearsal is won or lost.

use std::sync::Arc;

use super::attempt::Attempt;
use super::handover::{Harm, Standing, State, Survey};
use super::log::{Entry, Kind};
use super::{Loss, Mode, Rehearsal, Verdict};
use crate::insight::Insight;
use crate::sim::Simulation;
use crate::sim::time::{SimSpan, SimTime};

/// After the recovery, an operator has this long to repair or hand over the faults that are left.
const HANDOVER_TIME: SimSpan = SimSpan::from_seconds(60);
const FAULT_IS_LEFT: &str = "Service is restored, but a fault is left. You have a minute to repair \
                             it, or to escalate it to its owner.";

#[derive(Clone, Copy, Debug)]
pub(crate) struct Recovery {
    /// When all goals began to hold, and when they had held for long enough.
    pub(crate) since: SimTime,
    pub(crate) at: SimTime,
    /// Whether the verdict waited for the handover of a fault.
    is_partial: bool,
}

impl Rehearsal {
    pub(crate) const fn recovery(&self) -> Option<Recovery> {
        self.recovery
    }

    /// The time and text of the message that a fault is left after the recovery.
    pub(crate) fn reminder(&self) -> Option<(SimTime, &'static str)> {
        self.recovery
            .filter(|it| it.is_partial)
            .map(|it| (it.at, FAULT_IS_LEFT))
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
        let plan = &self.playbook;
        self.verdict = self.verdict_after(entries);
        if self.verdict != Verdict::UnderWay || plan.victory.is_empty() || now < plan.begins {
            return;
        }
        let can_be_won =
            self.called_at().is_some() && plan.twist.as_ref().is_none_or(|it| it.until <= now);
        let reached = self
            .all_reached(now)
            .filter(|_| can_be_won)
            .map(|since| Recovery {
                since,
                at: now,
                is_partial: false,
            });
        self.recovery = self.recovery.or(reached);
        let has_open_fault = || {
            let handover = Survey::of(self, &attempt.log, simulation, insight).handover(&[]);
            handover
                .rows()
                .iter()
                .any(|it| it.standing == Standing::OpenFault)
        };
        let waits = |it: Recovery| {
            attempt.mode == Mode::Operator
                && now < self.deadline().min(it.at + HANDOVER_TIME)
                && ((it.is_partial && entries.is_empty()) || has_open_fault())
        };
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
            Some(it) if waits(it) => {
                self.recovery = Some(Recovery {
                    is_partial: true,
                    ..it
                });
                return;
            }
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
        self.recovery = self.recovery.or(prevented.map(|since| Recovery {
            since,
            at: now,
            is_partial: false,
        }));
        self.verdict = self.recovery.map_or(late, |it| Verdict::Won {
            since: it.since,
            at: now,
        });
    }

    /// The verdict so far. Giving up decides at once, and loses unless service is restored.
    pub(crate) fn verdict_after(&self, entries: &[Entry]) -> Verdict {
        let gave_up = entries.iter().find(|it| it.kind == Kind::GaveUp);
        match (self.verdict, gave_up, self.recovery) {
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

    /// When all goals began to hold, if each has held for long enough. Hold times start no earlier
    /// than the first page, because goals hold trivially before the incident.
    fn all_reached(&self, now: SimTime) -> Option<SimTime> {
        let page = self.pages.first().map(|page| page.fired);
        let from = page.unwrap_or(self.playbook.begins);
        let goals = self.goals.iter().zip(&self.playbook.victory);
        let mut all_since = from;
        for (watch, goal) in goals {
            let since = watch.since()?.max(from);
            if now.since(since) < goal.check.hold {
                return None;
            }
            all_since = all_since.max(since);
        }
        Some(all_since)
    }
}

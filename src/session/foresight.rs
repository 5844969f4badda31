//! A dry run, which shows in advance what the whole run will do to the dashboard's lanes.
//!
//! Invariant: whether there is an answer, and which, depends on the scenario and the commands, and
//! not on the time at which it is asked.

use std::sync::Arc;

use super::background::Job;
use super::snapshot::Snapshots;
use super::{Memory, Session};
use crate::insight::measurement::history::Changing;
use crate::sim::time::SimSpan;

/// How often in a whole run the effort is compared with its limit.
const LOOKS: u64 = 256;

/// The limit of a dry run, and its result.
pub(super) type Foreseen = (u64, Option<Arc<Changing>>);

impl Session {
    /// The lanes that change before the run ends; `None` if the whole run has more than
    /// `events_max` events, or depends on real clients.
    pub(crate) fn foresee(&self, events_max: u64) -> Option<Arc<Changing>> {
        let mut known = self.foreseen.of(&self.spec);
        known.take_if(|it| it.work.0 != events_max);
        let known = known.get_or_insert_with(|| Job {
            spec: self.spec.clone(),
            work: (events_max, self.dry_run(events_max).map(Arc::new)),
        });
        known.work.1.clone()
    }

    fn dry_run(&self, events_max: u64) -> Option<Changing> {
        if self.is_live() || events_max < self.events() {
            return None;
        }
        let mut copy = self.clone();
        copy.snapshots = Snapshots::new(Memory::ForwardsOnly);
        // At the end itself, the run would be settled and judged.
        let end = self.end() - SimSpan::from_nanos(1);
        let step = SimSpan::from_nanos(end.as_nanos() / LOOKS + 1);
        while copy.now() < end && !copy.is_over() {
            let left = events_max.checked_sub(copy.events())?;
            let _reached = copy.advance_to((copy.now() + step).min(end), left + 1);
        }
        let history = copy.insight.lanes.as_deref()?;
        (copy.events() <= events_max).then(|| history.changing(&copy.simulation))
    }
}

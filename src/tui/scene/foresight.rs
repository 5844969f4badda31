//! What the layout knows in advance about a run's lanes.

use super::Scene;
use crate::insight::measurement::history::{Changing, Level};

/// The most events of a run that is looked at in advance: on the dashboard, where the first frame
/// waits for that, and in a picture or a demo.
const WATCHED_EVENTS_MAX: u64 = 600_000;
const DRAWN_EVENTS_MAX: u64 = 12_000_000;

impl Scene<'_> {
    /// The lanes of the overview that change at some time; `None` if none does, that is unknown, or
    /// it would reveal a rehearsal's fault.
    pub(crate) fn changing(&self) -> Option<&Changing> {
        let known = self.shared.changing.get_or_init(|| {
            if !self.is_default_layout() || self.session.rehearsal().is_some() {
                return None;
            }
            let events_max = if self.has_keys() {
                WATCHED_EVENTS_MAX
            } else {
                DRAWN_EVENTS_MAX
            };
            // Both runs of a demo have the layout of the first.
            let runs = match self.demo() {
                Some(_) => [Some(self.before().unwrap_or(self.session)), None],
                None => [Some(self.session), self.beside],
            };
            let mut all = Changing::default();
            for run in runs.into_iter().flatten() {
                all.add(&*run.foresee(events_max)?);
            }
            (!all.is_empty()).then_some(all)
        });
        known.as_ref()
    }

    /// Whether a level is known to stay flat while others change.
    pub(crate) fn is_flat(&self, level: Level) -> bool {
        self.changing()
            .is_some_and(|it| !it.levels.contains(&level))
    }
}

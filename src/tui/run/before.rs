//! Puts another run beside the dashboard's own, as the state before a change: that of a lesson,
//! or the first run of a demo.

use super::{Run, fork};
use crate::session::{Memory, Session};
use crate::sim::time::SimTime;
use crate::tui::scene::ask_for_series;
use crate::tui::state::demo::Demo;

impl Run {
    /// Samples in a new run what the panes show of this one.
    pub(crate) fn equip(&self, session: &mut Session) {
        ask_for_series(session);
        if session.scenario().has_hosts_of(self.session.scenario()) {
            for metric in &self.model.panes.charted {
                // This run samples them within the same limit.
                let _tracked = session.track(*metric);
            }
        }
    }

    /// Opens the run that a lesson is compared with.
    pub(super) fn open_before(&mut self) {
        if let Some(loaded) = self.session.scenario().lesson_before() {
            let mut before = Session::open(loaded, Memory::Snapshots);
            self.equip(&mut before);
            self.session.set_before(Some(before));
            self.follow_before();
        }
    }

    /// Brings that run to the lesson's time. The first run of a demo stays at its end.
    pub(super) fn follow_before(&mut self) {
        let at = self.session.now();
        let is_demo = self.model.demo.as_ref().is_some_and(Demo::has_change);
        if let Some(before) = self.session.before_mut().filter(|_| !is_demo) {
            fork::move_to(before, at);
        }
    }

    /// Replaces the run by an equipped new one, at `at`. The lanes keep the replaced run as their
    /// state before.
    pub(crate) fn play_again(&mut self, session: Session, at: SimTime) {
        let before = std::mem::replace(&mut self.session, session);
        self.session.set_before(Some(before));
        self.go_to(at);
    }
}

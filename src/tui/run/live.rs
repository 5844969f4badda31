//! Drives the dashboard under `kdrill serve`, where real Kafka clients are connected and simulated
//! time follows the wall clock.

use std::time::Duration;

use super::{Run, move_session, refused};
use crate::session::live::TIME_IS_REAL;
use crate::tui::state::footer::{Notice, Trouble};
use crate::tui::state::msg::parts::FrontEndMsg;
use crate::tui::state::msg::{Advanced, Msg};
use crate::wire::ServeFrame;

impl Run {
    /// Serves real clients for one frame.
    pub(crate) fn serve(&mut self, serve: ServeFrame<'_>, elapsed: Duration) {
        self.send(FrontEndMsg::WallClock);
        let mut note = None;
        let movement = move_session(self, |session| note = serve(session, elapsed));
        self.send(Msg::Advanced(Advanced {
            elapsed,
            ..movement
        }));
        match note {
            Some(note) if note.is_problem => self.notify(Notice::Failed(Trouble::new(note.text))),
            Some(note) => self.notify(Notice::Done(note.text)),
            None => {}
        }
    }

    /// The refusal of an action, if real clients take part.
    pub(super) fn refuse_if_live(&self, action: &str) -> Option<Msg> {
        let refusal = || refused(format!("no {action}: {TIME_IS_REAL}"));
        self.session.is_live().then(refusal)
    }
}

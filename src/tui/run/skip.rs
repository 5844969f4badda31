//! Skips quiet time on the dashboard: before the first data, and before the next caption.

use super::{Run, chart, move_session, seek_to};
use crate::session::Session;
use crate::session::until::Stride;
use crate::sim::time::SimTime;
use crate::tui::state::msg::Msg;
use crate::tui::state::seek::{self, Target};

/// Advances until a caption fires, and keeps the run playing or paused. Where captions do not show,
/// seeks to the next mark or the end.
pub(super) fn to_next_caption(run: &mut Run) -> Msg {
    if let Some(refusal) = run.refuse_if_live("rewind or skip") {
        return refusal;
    }
    let session = &run.session;
    let has_captions = session.is_narrated()
        && !session.are_captions_outdated()
        && run.model.is_plain_run()
        && !run.model.hides_captions();
    if !has_captions {
        return match seek::moment(session, Target::MarkAfter, &run.scene().marks) {
            Ok(mark) => seek_to(run, mark),
            // Skipping to the end would forfeit a rehearsal.
            Err(trouble) if session.rehearsal().is_some() => Msg::Refused(trouble),
            Err(_) => seek_to(run, session.end()),
        };
    }
    let fired = session.captions().count();
    let end = session.end();
    let has_fired = |session: &Session| fired < session.captions().count();
    let movement = move_session(run, |session| {
        // An interruption stops at the time that was reached.
        let _interrupted = session.advance_until("skipping", end, Stride::Samples, &has_fired);
    });
    chart::backfill(run, chart::REPLAY_TIME_SEEKING);
    Msg::Advanced(movement)
}

impl Run {
    /// Whether the panes have rates to show, or the run is too quiet to wait for them.
    pub(crate) fn has_data(&self) -> bool {
        const SAMPLES_MIN: u64 = 3;
        const QUIET_SHARE: u64 = 10;
        let session = &self.session;
        let simulation = session.simulation();
        let has_sent = |it| simulation.producer_totals(it).records_sent > 0;
        let is_sampled =
            SimTime::ZERO + simulation.config().sample.times(SAMPLES_MIN) <= session.now();
        (is_sampled && simulation.exact_producers().any(has_sent))
            || session.end().as_nanos() / QUIET_SHARE <= session.now().as_nanos()
    }

    /// Advances until [`Run::has_data`], but not past the horizon.
    pub(crate) fn go_to_data(&mut self) {
        while !self.has_data() && self.session.now() < self.horizon && !self.session.is_over() {
            self.go_to(super::next_step(self.session.now()).min(self.horizon));
        }
    }
}

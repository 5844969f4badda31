//! Plays the frames of a lesson that paces itself.

use std::time::Duration;

use super::Run;
use crate::session::Session;
use crate::session::until::Stride;
use crate::sim::time::SimSpan;
use crate::tui::state::model::Layer;
use crate::tui::state::msg::parts::FrontEndMsg;
use crate::tui::state::pace::{FRAME_MAX, Motion, Pace};
use crate::tui::state::pacing::{self, Pacing};

impl Run {
    /// Lets a lesson with captions pace itself, until the user chooses a speed.
    pub(crate) fn pace_lesson(&mut self) {
        let is_lesson = self.session.is_narrated() && !self.session.lesson().measures.is_empty();
        if is_lesson && self.model.is_plain_run() && !self.session.is_live() {
            self.send(FrontEndMsg::Pacing(Pacing::default()));
        }
    }
}

/// The pacing after a frame of `elapsed` real time, with the time that this frame may reach.
/// `None` unless the lesson sets the pace.
pub(super) fn next(run: &Run, elapsed: Duration) -> Option<Pacing> {
    let session = &run.session;
    let mut pacing = run.model.pacing(session)?;
    if run.model.playback.pace.motion != Motion::Running {
        return None;
    }
    let fired = session.captions().count();
    if pacing.at != session.now() {
        pacing = Pacing {
            captions: fired.saturating_sub(1),
            ..Pacing::default()
        };
    }
    pacing.shown += elapsed.min(FRAME_MAX);
    // Time does not run away while the user types or reads something else.
    if run.model.layer != Layer::None || run.model.dialog().is_some() {
        pacing.shown = pacing.shown.min(pacing.reading);
    }
    // The opening caption waits for the panes to have data.
    if pacing.speed().is_some()
        && (run.has_data() || fired > 1)
        && let Some((_, caption)) = session.captions().nth(pacing.captions)
    {
        let reading = Duration::from_secs_f64(pacing::reading_time(&caption.say));
        pacing.captions += 1;
        let moving = time_to_caption(session, pacing.captions, reading).as_seconds();
        pacing.pause = Duration::from_secs_f64(pacing::pause(&caption.say, caption.is_key, moving));
        pacing.reading = reading;
        pacing.shown = Duration::ZERO;
    }
    let target = |speed| Pace::new(Motion::Running, speed).target(session.now(), elapsed);
    pacing.at = pacing.speed().map_or(session.now(), target);
    Some(pacing)
}

/// The simulated time until the caption of this index fires or the run ends, up to `most`.
fn time_to_caption(session: &Session, index: usize, most: Duration) -> SimSpan {
    let mut ahead = session.clone();
    let latest = session.now() + SimSpan::from_millis(most.as_millis() as u64);
    let has_fired = |it: &Session| index < it.captions().count();
    // An interruption only lengthens the pause.
    let _interrupted = ahead.advance_until("looking ahead", latest, Stride::Samples, &has_fired);
    ahead.now().since(session.now())
}

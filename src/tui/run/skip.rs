//! The dashboard's key that skips the quiet time before a scenario's next caption.

use super::{Run, chart, move_session, seek_to};
use crate::session::Session;
use crate::session::until::Stride;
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
        && !run.model.view().hides_captions;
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

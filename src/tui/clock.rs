//! Times on the screen. On call they are UTC times of day, as in the logs and the tools' output.

use crate::session::Session;
use crate::sim::time::SimTime;
use crate::text::number;

/// `HH:MM:SS` in UTC.
pub(super) fn time_of_day(epoch_ms: i64) -> String {
    let seconds = epoch_ms / 1000 % 86_400;
    let (hours, minutes) = (seconds / 3600, seconds / 60 % 60);
    format!("{hours:02}:{minutes:02}:{:02}", seconds % 60)
}

/// The time of day that the logs give for `at`.
pub(super) fn wall(session: &Session, at: SimTime) -> String {
    let start = session.simulation().config().start_epoch_ms.max(0);
    time_of_day(start.saturating_add_unsigned(at.as_millis()))
}

/// [`wall`] on call; otherwise the time since the start, such as `7.700s`.
pub(super) fn time(session: &Session, at: SimTime) -> String {
    if session.is_on_call() {
        wall(session, at)
    } else {
        at.to_string()
    }
}

/// [`time`], with the short form of the time since the start, such as `7.7s`.
pub(super) fn short(session: &Session, at: SimTime) -> String {
    if session.is_on_call() {
        wall(session, at)
    } else {
        number::moment(at)
    }
}

//! Times on the screen. On call they are UTC times of day, as in the logs and the tools' output.

use crate::session::Session;
use crate::sim::time::SimTime;
use crate::text::number;

/// The time of day that the logs give for `at`.
pub(super) fn wall(session: &Session, at: SimTime) -> String {
    let start = session.simulation().config().start_epoch_ms.max(0);
    number::time_of_day(start.saturating_add_unsigned(at.as_millis()))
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

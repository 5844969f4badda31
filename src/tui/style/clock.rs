//! Formats a simulated time as a time of day, for parts of the dashboard that show it in every
//! mode, as the logs do. The others use [`Session::clock`].

use crate::session::Session;
use crate::sim::time::SimTime;
use crate::text::number;

/// The time of day that the logs give for `at`.
pub(crate) fn wall(session: &Session, at: SimTime) -> String {
    number::time_of_day(session.simulation().epoch_ms(at))
}

//! The destination of a seek on the dashboard's timeline. Its public path is `seek::Target`.

use crate::command::screen::Moment;

/// The destination of a seek.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Target {
    /// An absolute or relative time, as `goto` accepts it.
    Moment(Moment),
    /// The last mark before now.
    MarkBefore,
    /// The first mark after now.
    MarkAfter,
}

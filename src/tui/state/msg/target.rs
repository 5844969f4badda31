//! The destination of a seek. Its public path is `seek::Target`.

use crate::command::screen::Moment;

/// Where to go.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Target {
    /// A moment as people say it.
    Moment(Moment),
    /// The last mark before now.
    MarkBefore,
    /// The first mark after now.
    MarkAfter,
}

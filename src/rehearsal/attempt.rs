//! One attempt at a rehearsal.

use super::log::CommandLog;
use super::operator::Mode;

/// Where the replies that arrive during a `wait` are shown.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) enum Replies {
    #[default]
    InOutput,
    InConsole,
}

/// What the operator has done. It survives a rewind.
#[derive(Clone, Debug, Default)]
#[expect(clippy::struct_excessive_bools, reason = "they are independent")]
pub(crate) struct Attempt {
    pub(crate) mode: Mode,
    pub(crate) log: CommandLog,
    /// The cause that the operator named last.
    pub(crate) diagnosis: Option<String>,
    /// Time went backwards in operator mode.
    pub(crate) is_unscored: bool,
    /// The cause was shown, so no diagnosis counts any more.
    pub(crate) is_revealed: bool,
    /// A saved attempt is being played, so an invalid line is the operator's typing error.
    pub(crate) is_saved: bool,
    pub(crate) replies: Replies,
    /// Shown instead of the name of an incident that kdrill chose, which would give the cause away.
    pub(crate) alias: Option<&'static str>,
    /// The command that opens the same incident.
    pub(crate) replay: Option<String>,
}

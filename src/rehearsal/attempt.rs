//! The state of an operator's attempt at an incident rehearsal: mode, command log and diagnosis.

use super::log::CommandLog;
use super::operator::Mode;
use crate::sim::time::SimTime;

/// Where the replies that arrive during a `wait` are shown.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) enum Replies {
    #[default]
    InOutput,
    InConsole,
}

/// The operator's actions and choices, which survive a rewind.
#[derive(Clone, Debug, Default)]
#[expect(clippy::struct_excessive_bools, reason = "they are independent")]
pub(crate) struct Attempt {
    pub(crate) mode: Mode,
    pub(crate) log: CommandLog,
    /// The cause that the operator named last.
    pub(crate) diagnosis: Option<String>,
    /// Whether the run was rewound in operator mode, which forfeits the score.
    pub(crate) is_unscored: bool,
    /// Whether the cause has been shown, after which no diagnosis is accepted.
    pub(crate) is_revealed: bool,
    /// Whether a saved attempt is being replayed, in which an invalid line is only a typing error.
    pub(crate) is_saved: bool,
    /// The lines of a user's script that failed, with their errors. Without this list, as for a
    /// reference solution, an inspection that fails ends the script.
    pub(crate) failures: Option<Vec<String>>,
    /// The numbers of the script's lines that were not due before the rehearsal ended.
    pub(crate) unplayed: Vec<usize>,
    /// A win waits until this time for the remaining lines of a user's script.
    pub(crate) script_end: SimTime,
    /// Whether the briefing was printed while the incident was being prepared.
    pub(crate) is_briefed: bool,
    /// Whether a person types the commands, so that a new page ends a `wait`.
    pub(crate) is_at_prompt: bool,
    /// Whether the commands go on after the verdict, which then does not end a `wait`.
    pub(crate) outlasts_verdict: bool,
    pub(crate) replies: Replies,
    /// Shown instead of the name of an incident that kdrill chose, which would give the cause away.
    pub(crate) alias: Option<&'static str>,
    /// The command that opens the same incident.
    pub(crate) replay: Option<String>,
}

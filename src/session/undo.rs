//! Takes back the user's last change, as if it had never been typed.

use super::Session;
use crate::rehearsal::log::{Entry, Kind};
use crate::sim::time::SimTime;

/// A typed input that has changed the run.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct TypedChange {
    pub(crate) at: SimTime,
    /// Without secrets.
    pub(crate) line: String,
    /// The inputs with a later change that it has dropped, because it followed a rewind.
    pub(crate) dropped: Vec<String>,
}

impl Session {
    /// The entries of the last input with a change, and the number of entries before them.
    fn last_changing_input(&self) -> Option<(usize, &[Entry])> {
        let mut before = 0;
        let numbered = self.command_log().inputs().map(|input| {
            before += input.len();
            (before - input.len(), input)
        });
        let is_change = |it: &Entry| it.kind == Kind::Change;
        numbered.filter(|(_, it)| it.iter().any(is_change)).last()
    }

    pub(crate) fn last_change(&self) -> Option<TypedChange> {
        let (_, input) = self.last_changing_input()?;
        let dropped = input
            .iter()
            .flat_map(|it| it.dropped.chunk_by(Entry::has_input_of));
        let dropped = dropped.filter(|it| it.iter().any(|it| it.kind == Kind::Change));
        Some(TypedChange {
            dropped: dropped.map(|it| it[0].quoted().to_owned()).collect(),
            at: input[0].at,
            line: input[0].quoted().to_owned(),
        })
    }

    /// Whether undoing a change replays too little to be noticed.
    pub(crate) fn is_quick_to_undo(&self, change: &TypedChange) -> bool {
        !self.is_far_back(change.at)
    }

    /// Removes the last change, and goes back to a time before it. `None` without one, or without
    /// snapshots.
    pub(crate) fn undo_last_change(&mut self) -> Option<TypedChange> {
        let change = self.last_change().filter(|_| self.snapshots.are_kept())?;
        let (kept, _) = self.last_changing_input()?;
        let before = self.journal().to_vec();
        self.log_mut().undo_from(kept);
        let after = self.journal().iter();
        let common = after.zip(&before).take_while(|(a, b)| a == b).count();

        self.keep_commands(common, change.at);
        Some(change)
    }

    /// Returns to a state that has only the first `count` commands of the journal, where the others
    /// have changed from `at` on. The present and its snapshot may have those of that instant.
    pub(super) fn keep_commands(&mut self, count: usize, at: SimTime) {
        self.diverge_at(at);
        self.snapshots.retain(|it| it.given <= count);
        if count < self.given {
            self.restore_before(at);
        }
    }
}

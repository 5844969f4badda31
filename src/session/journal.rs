//! The journal: the actions that were typed, in the order in which they take effect.

use crate::command::{CommandProblem, render_action};
use crate::scenario::continued::TypedAction;
use crate::sim::extension::Action;
use crate::sim::time::SimSpan;

use super::{JournalEntry, Session};

impl Session {
    /// Journals an action and gives it to the engine. Whatever was typed later is discarded.
    pub(super) fn submit(&mut self, action: Action, line: &str) -> Result<(), CommandProblem> {
        self.branch_off(line)?;
        self.enter(SimSpan::ZERO, line.to_owned(), action);
        let _given = self.give_due();
        Ok(())
    }

    /// [`Session::submit`] for the actions that `line` leads to, each after its delay.
    pub(super) fn submit_all(
        &mut self,
        actions: Vec<(SimSpan, Action)>,
        line: &str,
    ) -> Result<(), CommandProblem> {
        self.branch_off(line)?;
        for (delay, action) in actions {
            self.enter(delay, render_action(&action, &self.names), action);
        }
        let _given = self.give_due();
        Ok(())
    }

    /// Forgets what was typed after now, and everything known about the future.
    fn branch_off(&mut self, line: &str) -> Result<(), CommandProblem> {
        let at = self.now();
        if self.is_over() {
            let problem = CommandProblem::new("the run is over", 0..line.trim_end().len());
            return Err(problem.hint("rewind first with `,`, `[` or `goto -10s`"));
        }
        if self.typed[self.given..].iter().any(|it| at < it.issued) {
            self.typed.retain(|it| it.issued <= at);
            self.journal = self.typed.iter().filter_map(released).collect();
        }
        self.snapshots.forget_after(at);
        self.deeds.retain(|deed| deed.at <= at);
        self.attempt.actions.retain(|it| it.at <= at);
        self.known.forget_after(at);
        Ok(())
    }

    fn enter(&mut self, delay: SimSpan, line: String, action: Action) {
        let (issued, at) = (self.now(), self.now() + delay);
        let typed = TypedAction {
            at,
            issued,
            line,
            action,
        };
        if let Some(entry) = released(&typed) {
            self.journal
                .insert(self.journal.partition_point(|it| it.at <= at), entry);
        }
        self.typed
            .insert(self.typed.partition_point(|it| it.at <= at), typed);
    }

    /// Hands the engine the next command of the journal, if its moment has come; whether it did.
    /// One at a time: each comes after everything else of its moment.
    pub(super) fn give_due(&mut self) -> bool {
        let Some(entry) = self
            .typed
            .get(self.given)
            .filter(|entry| entry.at <= self.now())
        else {
            return false;
        };
        let brings_more = self.simulation.config().lacks_slot_for(&entry.action);
        self.simulation.schedule(entry.at, entry.action.clone());
        self.given += 1;
        if brings_more {
            self.follow_config();
        }
        true
    }
}

fn released(typed: &TypedAction) -> Option<JournalEntry> {
    Some(JournalEntry {
        at: typed.at,
        line: typed.line.clone(),
        command: typed.action.command()?.clone(),
    })
}

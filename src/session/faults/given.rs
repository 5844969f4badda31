//! The commands that change a run, from its timeline and its prompt.

use std::sync::Arc;

use crate::command::render_operation;
use crate::compact::Sort;
use crate::rehearsal::log::Scheduled;
use crate::scenario::document::TimelineEntry;
use crate::session::Session;
use crate::sim::command::operation::meaning::Meaning;

/// A command, and where it comes from.
#[derive(Clone, Debug)]
pub(crate) struct Given {
    pub(crate) command: Scheduled,
    /// `None` if it was typed.
    pub(crate) entry: Option<TimelineEntry>,
}

impl Given {
    pub(crate) fn note(&self) -> Option<&str> {
        self.entry.as_ref()?.note.as_deref()
    }
}

impl Session {
    /// The past and future commands that change something and are not left out, in time order.
    pub(crate) fn changes_given(&self) -> Vec<Given> {
        let scenario = &self.spec.scenario;
        let mut entries = scenario.document.timeline_entries().into_iter();
        let timeline = scenario
            .config
            .timeline
            .iter()
            .map(|(at, operation)| Given {
                command: Scheduled {
                    at: *at,
                    line: render_operation(operation, &self.names),
                    operation: Arc::new(operation.clone()),
                },
                entry: entries.next(),
            });
        let typed = self.journal().iter().map(|it| Given {
            command: it.clone(),
            entry: None,
        });

        let mut all: Vec<_> = timeline.chain(typed).collect();
        all.retain(|Given { command, .. }| {
            let meanings = command.operation.meanings(self.simulation.config());
            meanings.iter().any(Meaning::is_change) && !self.spec.omitted.contains(command)
        });
        all.stable_sort_by_key(|it| it.command.at);
        all.dedup_by(|next, first| next.command == first.command);
        all
    }

    /// Whether both commands come from one line at the prompt. In a rehearsal they must also be
    /// alike, or a fix would excuse whatever shares its line.
    pub(crate) fn are_typed_together(&self, commands: [&Scheduled; 2]) -> bool {
        let entries = self.command_log().entries();
        match commands.map(|own| entries.iter().find(|it| it.scheduled.contains(own))) {
            [Some(one), Some(other)] => {
                one.is_same_command(other) || (one.has_input_of(other) && !self.is_attempt())
            }
            _ => false,
        }
    }

    /// Whether the simulation has refused a command, so that it did nothing.
    pub(crate) fn has_refused(&self, command: &Scheduled) -> bool {
        let mut refusals = self.insight.commands.refusals.iter();
        refusals
            .any(|it| it.at == command.at && it.operation.commands == command.operation.commands)
    }
}

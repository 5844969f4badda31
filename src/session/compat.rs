//! Public [`Session`] methods that kdrill itself does not use, kept for API compatibility.

use std::sync::Arc;

use crate::rehearsal::log::{Entry, Kind, Scheduled};
use crate::rehearsal::typed::{Deed, DeedKind};
use crate::scenario::Scenario;
use crate::sim::Advance;
use crate::sim::command::operation::Step;
use crate::sim::command::{BrokerFault, Command};
use crate::sim::fact::Stamped;
use crate::sim::time::SimTime;

use super::{JournalEntry, Memory, Session};

impl Session {
    /// Starts a run of `scenario` at time zero, with snapshots for rewinding.
    pub fn new(scenario: Arc<Scenario>) -> Self {
        Self::with_memory(scenario, Memory::Snapshots)
    }

    /// A run of `scenario` at time zero.
    pub fn with_memory(scenario: Arc<Scenario>, memory: Memory) -> Self {
        Self::open(scenario.into(), memory)
    }

    /// Like [`Session::advance_to`], but passes every fact to `listener`, once and in order.
    pub fn advance_telling(
        &mut self,
        target: SimTime,
        events_max: u64,
        listener: &mut dyn FnMut(&Self, &[Stamped]),
    ) -> Advance {
        self.advance_observing(target, events_max, &mut |session, batch| {
            listener(session, &batch.facts().cloned().collect::<Vec<_>>());
        })
    }

    /// The commands given so far. After a rewind, this includes those that will be replayed.
    pub fn journal(&self) -> &[JournalEntry] {
        let entry = |it: &Scheduled| {
            Some(JournalEntry {
                at: it.at,
                line: it.line.clone(),
                command: it.operation.command()?.clone(),
            })
        };
        let schedule = self.command_log().schedule().iter();
        self.views
            .journal
            .get_or_init(|| schedule.filter_map(entry).collect())
    }

    /// The operator's actions in a rehearsal, in order. After a rewind, this includes later ones.
    pub fn deeds(&self) -> &[Deed] {
        let entries = self.command_log().entries().iter();
        let entries = entries.filter(|_| self.rehearsal.is_some());
        self.views
            .deeds
            .get_or_init(|| entries.flat_map(actions_of).collect())
    }
}

/// One [`Deed`] for each [`Command`] of an entry. An entry without any appears as `Viewed`.
fn actions_of(entry: &Entry) -> impl Iterator<Item = Deed> {
    let steps = entry.operation.iter().flat_map(|it| &it.steps);
    let commands = steps.flat_map(|step| match *step {
        Step::Command(ref command) => vec![command.clone()],
        Step::Restart(broker) | Step::RestartInTurn(broker) => {
            vec![Command::Broker(broker, BrokerFault::Stop)]
        }
        Step::ResetGroups(ref reset) => {
            let groups = reset.groups.iter();
            groups.filter_map(|&it| reset.command(it)).collect()
        }
        _ => Vec::new(),
    });
    let mut kinds = match &entry.kind {
        Kind::Read => commands.map(DeedKind::Looked).collect(),
        Kind::Change => commands.map(DeedKind::Acted).collect(),
        Kind::Refused(why) => vec![DeedKind::Refused(why.clone())],
        Kind::Viewed => Vec::new(),
        Kind::Acknowledged => vec![DeedKind::Acknowledged],
        Kind::Hint(id) => vec![DeedKind::Hint(*id)],
        Kind::GaveUp => vec![DeedKind::GaveUp],
    };
    if kinds.is_empty() {
        kinds.push(DeedKind::Viewed);
    }
    kinds.into_iter().map(|kind| Deed {
        at: entry.at,
        line: entry.line.clone(),
        kind,
    })
}

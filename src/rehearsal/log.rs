//! The command log: everything that the operator did in a run. The engine's input, the playbook's
//! progress and the score are all derived from it.

use std::borrow::Cow;
use std::sync::Arc;

use crate::compact::SortedMap;
use crate::rehearsal::handover;
use crate::sim::command::property::{Property, Value};

use super::handover::Impact;
use crate::sim::command::operation::meaning::Meaning;
use crate::sim::command::operation::{Operation, Verb};
use crate::sim::config::Peer;
use crate::sim::time::SimTime;

use super::transcript::{Input, Transcript};

/// The log size at which reads and other actions that change nothing are no longer recorded.
const ENTRIES_MAX: usize = 10_000;

const TAKEN_OVER: &str = "the team found the fault repaired already, and changed nothing";
const PARTLY_TAKEN_OVER: &str = "the team found a part repaired already, and worked on the rest";
const BROKEN_AGAIN: &str = "the team left the repair to you, and you have undone yours since";
const BROKEN_SINCE: &str = "That was before your own command caused a fault on our side.";

/// One command or key press.
#[derive(Clone, Debug)]
pub(crate) struct Entry {
    pub(crate) at: SimTime,
    /// The command as typed, with secrets masked.
    pub(crate) line: String,
    pub(crate) kind: Kind,
    /// The parsed operation, if the command was accepted.
    pub(crate) operation: Option<Arc<Operation>>,
    /// The reads and changes that the command made; empty if it had no effect.
    pub(crate) meanings: Vec<Meaning>,
    /// The resulting operations for the engine. An operator's restart is a stop and a later start.
    pub(crate) scheduled: Vec<Scheduled>,
    /// For a delayed action, its completion time and the message shown then.
    pub(crate) completion: Option<(SimTime, String)>,
    /// For a queued action, a clause that says which earlier one finishes when.
    pub(crate) awaits: Option<String>,
    /// Set for an escalation that names its subject.
    pub(crate) request: Option<Request>,
    /// The whole shell input that the command came from, with secrets masked.
    pub(crate) input: Option<Arc<str>>,
    /// Empty unless it is a change in a graded rehearsal.
    pub(crate) impact: Impact,
    /// The operations of other teams that this command makes needless.
    pub(crate) takes_over: Vec<Scheduled>,
    /// The later entries that it has dropped, because it was given after a rewind.
    pub(crate) dropped: Vec<Self>,
}

/// Whether a team was asked about something that it can fix.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Request {
    Correct,
    Misdirected,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum Kind {
    Read,
    Change,
    /// The command was refused, for this reason.
    Refused(String),
    /// The first pane that was opened after a page.
    Viewed,
    /// An alert was acknowledged; the entry's line is its name.
    Acknowledged,
    Hint(HintId),
    GaveUp,
}

/// One hint of one playbook step, by their indexes.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct HintId {
    pub(crate) step: usize,
    pub(crate) hint: usize,
}

/// An operation for the engine.
#[derive(Clone, Debug, PartialEq)]
pub struct Scheduled {
    pub at: SimTime,
    /// The command line that a saved run stores.
    pub line: String,
    pub(crate) operation: Arc<Operation>,
}

impl Entry {
    pub(crate) fn new(at: SimTime, line: &str, kind: Kind) -> Self {
        Self {
            at,
            line: line.trim().to_owned(),
            kind,
            operation: None,
            meanings: Vec::new(),
            scheduled: Vec::new(),
            completion: None,
            awaits: None,
            request: None,
            input: None,
            impact: Impact::default(),
            takes_over: Vec::new(),
            dropped: Vec::new(),
        }
    }

    /// Whether the command was given by `now`, but has not yet taken effect.
    pub(crate) fn is_in_progress(&self, now: SimTime) -> bool {
        self.at <= now && self.completion.as_ref().is_some_and(|(at, _)| now < *at)
    }

    /// When its last operation takes effect.
    pub(crate) fn done_at(&self) -> Option<SimTime> {
        self.scheduled.iter().map(|it| it.at).max()
    }

    /// The input as the operator typed it.
    pub(crate) fn quoted(&self) -> &str {
        self.input.as_deref().unwrap_or(&self.line)
    }

    /// Whether both commands come from one shell input.
    pub(crate) fn has_input_of(&self, other: &Self) -> bool {
        self.input
            .as_ref()
            .zip(other.input.as_ref())
            .is_some_and(|(a, b)| Arc::ptr_eq(a, b))
    }

    /// Whether both are parts of one command, such as a rollout or a loop over brokers.
    pub(crate) fn is_same_command(&self, other: &Self) -> bool {
        let actions = self.meanings.first().zip(other.meanings.first());
        std::ptr::eq(self, other)
            || (self.has_input_of(other) && actions.is_some_and(|(a, b)| a.is_same_action(b)))
    }

    /// What it does to a broker or client.
    pub(crate) fn meaning_for(&self, host: Peer) -> Option<&Meaning> {
        self.meanings
            .iter()
            .find(|it| it.hosts().any(|own| own.includes(host)))
    }

    /// The input that repeats this entry alone; `None` if it cannot change the result.
    pub(crate) fn as_input(&self) -> Option<Input> {
        let text = match self.kind {
            _ if self.has_verb(Verb::Wait) => return None,
            Kind::Viewed => return None,
            Kind::Hint(_) => "hint",
            Kind::Acknowledged => "ack",
            Kind::Read | Kind::Change | Kind::Refused(_) | Kind::GaveUp => &self.line,
        };
        Some(Input {
            at: self.at,
            text: text.into(),
            is_logged: true,
        })
    }

    pub(crate) fn has_verb(&self, verb: Verb) -> bool {
        self.meanings.iter().any(|it| it.verb == verb)
    }

    /// The team, if it is an escalation.
    pub(crate) fn team(&self) -> Option<&'static str> {
        self.meanings.iter().find_map(Meaning::team)
    }
}

impl Kind {
    /// The kind's name in the debrief.
    pub(super) const fn name(&self) -> &'static str {
        match self {
            Self::Read => "looked",
            Self::Change => "acted",
            Self::Refused(_) => "refused",
            Self::Viewed => "viewed",
            Self::Acknowledged => "acknowledged",
            Self::Hint(_) => "hint",
            Self::GaveUp => "gave up",
        }
    }
}

/// Entries in time order. After a rewind, later entries stay until the next change.
#[derive(Clone, Debug, Default)]
pub(crate) struct CommandLog {
    entries: Vec<Entry>,
    /// All operations that the entries have scheduled, in time order.
    schedule: Vec<Scheduled>,
    /// The input that is running, to which new entries belong.
    pub(crate) input: Option<Arc<str>>,
    pub(crate) transcript: Transcript,
}

impl CommandLog {
    pub(crate) fn entries(&self) -> &[Entry] {
        &self.entries
    }

    /// The entries up to and including this time.
    pub(crate) fn until(&self, time: SimTime) -> &[Entry] {
        &self.entries[..self.entries.partition_point(|it| it.at <= time)]
    }

    /// The entries, grouped by shell input or key press.
    pub(crate) fn inputs(&self) -> impl Iterator<Item = &[Entry]> {
        self.entries.chunk_by(Entry::has_input_of)
    }

    pub(crate) fn schedule(&self) -> &[Scheduled] {
        &self.schedule
    }

    pub(crate) fn has_added_partitions(&self) -> bool {
        let mut commands = self
            .schedule()
            .iter()
            .filter_map(|it| it.operation.command());
        commands.any(|it| it.growth().is_some())
    }

    /// How many of a team's repairs the operator has made before the team did.
    fn taken_over(&self, entry: &Entry) -> usize {
        let repairs = entry.scheduled.iter().filter(|_| entry.team().is_some());
        repairs.filter(|it| !self.schedule.contains(it)).count()
    }

    pub(crate) fn is_taken_over(&self, entry: &Entry) -> bool {
        self.taken_over(entry) == entry.scheduled.len().max(1)
    }

    /// The operator's last change of each property between a request to a team and its `reply`.
    fn changes_before(&self, request: &Entry, reply: SimTime) -> SortedMap<&Property, &Value> {
        let later = self
            .entries
            .iter()
            .skip_while(|it| !std::ptr::eq(*it, request));
        let own =
            later.filter(|it| it.team().is_none() && it.done_at().is_some_and(|it| it < reply));
        let changes = own.flat_map(|it| it.impact.changes());
        changes.map(|it| (&it.property, &it.after)).collect()
    }

    /// When a delayed action or an escalation ends, and the message shown then. A team has looked
    /// when it was asked, so its reply says what the operator has changed meanwhile.
    pub(crate) fn completion<'a>(&self, entry: &'a Entry) -> Option<(SimTime, Cow<'a, str>)> {
        let (at, message) = entry.completion.as_ref()?;
        let Some(team) = entry.team() else {
            return Some((*at, message.into()));
        };
        let changes = self.changes_before(entry, *at);
        let is_undone = |repair: &handover::Effect| {
            let value = changes.get(&repair.property);
            value.is_some_and(|&it| *it != repair.after && (it.is_fault() || *it == repair.before))
        };
        let is_new_fault = |(property, value): (&&Property, &&Value)| {
            value.is_fault()
                && property.owner() == team
                && !entry.impact.reported.contains(property)
        };
        let message = match self.taken_over(entry) {
            0 if changes.iter().any(is_new_fault) => format!("{message} {BROKEN_SINCE}").into(),
            0 => message.into(),
            _ if entry.impact.changes().any(is_undone) => BROKEN_AGAIN.into(),
            _ if self.is_taken_over(entry) => TAKEN_OVER.into(),
            _ => PARTLY_TAKEN_OVER.into(),
        };
        Some((*at, message))
    }

    /// Adds an entry after all others with the same time. A full log accepts only changes.
    pub(crate) fn record(&mut self, mut entry: Entry) {
        entry.input = entry.input.or_else(|| self.input.clone());
        // A key press has no shell input, so it is added to the transcript here.
        if let (None, Some(input)) = (&entry.input, entry.as_input()) {
            self.transcript.add(input);
        }
        self.insert(entry);
    }

    fn insert(&mut self, entry: Entry) {
        let decides_result = matches!(entry.kind, Kind::Change | Kind::Hint(_) | Kind::GaveUp);
        if !decides_result && self.entries.len() >= ENTRIES_MAX {
            return;
        }
        self.schedule.retain(|it| !entry.takes_over.contains(it));
        for scheduled in &entry.scheduled {
            let index = self.schedule.partition_point(|it| it.at <= scheduled.at);
            self.schedule.insert(index, scheduled.clone());
        }
        self.entries.insert(self.until(entry.at).len(), entry);
    }

    /// Records a change in place of all later entries, and of what they have scheduled.
    pub(crate) fn diverge(&mut self, mut entry: Entry) {
        entry.dropped = self.entries.split_off(self.until(entry.at).len());
        if !entry.dropped.is_empty() {
            self.reschedule();
        }
        self.transcript.truncate(entry.at);
        self.record(entry);
    }

    /// Removes all but the first entries, and brings back what the others have dropped.
    pub(crate) fn undo_from(&mut self, count: usize) {
        let undone = self.entries.split_off(count);
        self.entries
            .extend(undone.into_iter().flat_map(|it| it.dropped));
        self.reschedule();
    }

    /// Lets the teams make the repairs that these `omitted` commands had taken over.
    pub(crate) fn give_back(&mut self, omitted: &[Scheduled]) {
        let mut has_changed = false;
        for entry in &mut self.entries {
            if entry.scheduled.iter().all(|it| omitted.contains(it)) {
                has_changed |= !std::mem::take(&mut entry.takes_over).is_empty();
            }
        }
        if has_changed {
            self.reschedule();
        }
    }

    fn reschedule(&mut self) {
        self.schedule.clear();
        for entry in std::mem::take(&mut self.entries) {
            self.insert(entry);
        }
    }
}

//! Facts as JSON lines, in their order.
//!
//! Invariants: the run does not notice; memory is that of one line; a trace that its limit cut
//! short says so in its last line.

mod compat;
pub mod entity;
mod fields;
mod line;

use std::io::{self, Write};
use std::ops::RangeInclusive;

use serde_json::json;

use crate::command::{Names, render};
use crate::insight::events::kind::FactKind;
use crate::insight::events::row::Event;
use crate::scenario::Scenario;
use crate::session::Session;
use crate::sim::fact::Fact;
use crate::sim::fact::event_batch::{Emitted, EventBatch};
use crate::sim::time::SimTime;

/// Facts in a trace at most, unless another limit is asked for.
pub const FACTS_MAX: u64 = 100_000;

/// Which facts are wanted: those that pass all three.
#[derive(Clone, Debug)]
pub struct Filter {
    /// Of one of these kinds; of any where there are none.
    pub kinds: Vec<FactKind>,
    /// About one of these (see [`entity`]); about anything where there are none.
    pub entities: Vec<String>,
    /// At one of these moments.
    pub time: RangeInclusive<SimTime>,
}

/// A trace that is being written.
#[derive(Debug)]
pub struct Trace<W> {
    out: W,
    filter: Filter,
    facts_max: u64,
    /// Facts that passed the filter, written or not.
    wanted: u64,
    /// The time of the current run's last rule events that were taken.
    rules_taken: Option<SimTime>,
}

impl<W: Write> Trace<W> {
    /// Writes the first `facts_max` facts that pass `filter` to `out`.
    pub fn new(out: W, filter: Filter, facts_max: u64) -> Self {
        Self {
            out,
            filter,
            facts_max,
            wanted: 0,
            rules_taken: None,
        }
    }

    /// Takes the events of one step.
    pub(crate) fn observe(&mut self, batch: &EventBatch, session: &Session) -> io::Result<()> {
        self.push_rule_events(session)?;
        self.write_all(&batch.events, session)
    }

    /// Takes the events of the latest rule evaluation, which follows a step, unless it has them.
    pub(crate) fn push_rule_events(&mut self, session: &Session) -> io::Result<()> {
        let events = session.insight().monitor().latest_events();
        let latest = events.first().map(Emitted::at);
        if std::mem::replace(&mut self.rules_taken, latest) == latest {
            return Ok(());
        }
        self.write_all(events, session)
    }

    fn write_all(&mut self, events: &[Emitted], session: &Session) -> io::Result<()> {
        let (scenario, names) = (session.scenario(), session.names());
        let mut events = events.iter();
        events.try_for_each(|it| self.write(it.at(), it.into(), scenario, names))
    }

    fn write(
        &mut self,
        at: SimTime,
        event: Event<'_>,
        scenario: &Scenario,
        names: &Names,
    ) -> io::Result<()> {
        let config = &scenario.config;
        let fields = || fields::of(event, config);
        let Filter {
            kinds,
            entities,
            time,
        } = &self.filter;
        let is_wanted = time.contains(&at)
            && (kinds.is_empty() || kinds.iter().any(|kind| kind.name() == event.kind()))
            && (entities.is_empty() || fields().is_about(entities));
        self.wanted += u64::from(is_wanted);
        if !is_wanted || self.facts_max < self.wanted {
            return Ok(());
        }
        let mut line = fields()
            .with("scenario", scenario.name.as_str())
            .with("at_seconds", at.as_seconds())
            .with("kind", event.kind())
            .with("severity", event.severity().word())
            .with("text", event.text(config));
        if let Event::Fact(Fact::CommandApplied(command) | Fact::CommandRefused { command, .. }) =
            event
        {
            line = line.with("command", render(command, names));
        }
        writeln!(self.out, "{}", line.json())
    }

    /// Hands on what is written so far.
    pub fn flush(&mut self) -> io::Result<()> {
        self.out.flush()
    }

    /// Wanted facts that the limit left out.
    pub fn omitted(&self) -> u64 {
        self.wanted.saturating_sub(self.facts_max)
    }

    /// No more facts come.
    pub fn finish(mut self) -> io::Result<W> {
        let (limit, omitted) = (self.facts_max, self.omitted());
        if 0 < omitted {
            let last = json!({ "kind": "trace-limit-reached", "limit": limit, "omitted": omitted });
            writeln!(self.out, "{last}")?;
        }
        self.flush()?;
        Ok(self.out)
    }
}

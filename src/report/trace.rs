//! Streams the events (facts) of a run as a trace of JSON lines, filtered by kind, entity and time.
//!
//! Invariants: tracing does not affect the run; only one line is held in memory; a trace that its
//! limit truncated says so in its last line.

pub(crate) mod entity;
mod fields;
mod line;

use std::io::{self, Write};
use std::ops::RangeInclusive;

use serde_json::json;

use crate::command::{Names, render};
use crate::insight::observation::events::kind::{FactKind, kind_name, severity};
use crate::insight::observation::events::message::sentence;
use crate::scenario::Scenario;
use crate::session::Session;
use crate::sim::fact::event_batch::EventBatch;
use crate::sim::fact::{Fact, Stamped};
use crate::sim::time::SimTime;

/// The default limit on the number of facts in a trace.
pub(crate) const FACTS_MAX: u64 = 100_000;

/// Selects the facts to trace: those that meet all three criteria.
#[derive(Clone, Debug)]
pub struct Filter {
    /// The kinds to include; empty for all.
    pub kinds: Vec<FactKind>,
    /// The entities (see [`entity`]) of which a fact must name one; empty for any.
    pub(crate) entities: Vec<String>,
    /// The time range to include.
    pub time: RangeInclusive<SimTime>,
}

/// A trace that is being written.
#[derive(Debug)]
pub struct Trace<W> {
    out: W,
    filter: Filter,
    facts_max: u64,
    /// The number of facts that passed the filter, written or not.
    wanted: u64,
    /// The time of the last alert rule events written for the current run.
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

    /// Writes the events of one step.
    pub(crate) fn observe(&mut self, batch: &EventBatch, session: &Session) -> io::Result<()> {
        self.push_rule_events(session)?;
        self.write_all(&batch.facts, session)
    }

    /// Writes the events of the latest rule evaluation, which follows a step, unless already done.
    pub(crate) fn push_rule_events(&mut self, session: &Session) -> io::Result<()> {
        let events = session.insight().monitor().latest_events();
        let latest = events.first().map(|it| it.at);
        if std::mem::replace(&mut self.rules_taken, latest) == latest {
            return Ok(());
        }
        self.write_all(events, session)
    }

    fn write_all(&mut self, events: &[Stamped], session: &Session) -> io::Result<()> {
        let scenario = session.scenario();
        let names = session.names();
        let mut events = events.iter();
        events.try_for_each(|it| self.write(it.at, &it.fact, scenario, names))
    }

    fn write(
        &mut self,
        at: SimTime,
        event: &Fact,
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
            && (kinds.is_empty() || kinds.contains(&FactKind::of(event)))
            && (entities.is_empty() || fields().is_about(entities));
        self.wanted += u64::from(is_wanted);
        if !is_wanted || self.facts_max < self.wanted {
            return Ok(());
        }
        let mut line = fields()
            .with("scenario", scenario.name.as_str())
            .with("at_seconds", at.as_seconds())
            .with("kind", kind_name(event))
            .with("severity", severity(event).word())
            .with("text", sentence(event, config));
        if let Fact::CommandApplied(command) | Fact::CommandRefused { command, .. } = event {
            line = line.maybe(render(command, names), |line, it| line.with("command", it));
        }
        writeln!(self.out, "{}", line.json())
    }

    /// Flushes the underlying writer.
    pub fn flush(&mut self) -> io::Result<()> {
        self.out.flush()
    }

    /// The number of matching facts omitted because of the limit.
    pub(crate) fn omitted(&self) -> u64 {
        self.wanted.saturating_sub(self.facts_max)
    }

    /// Ends the trace, with a last line if it was truncated, and returns the writer.
    pub fn finish(mut self) -> io::Result<W> {
        let limit = self.facts_max;
        let omitted = self.omitted();
        if 0 < omitted {
            let last = json!({ "kind": "trace-limit-reached", "limit": limit, "omitted": omitted });
            writeln!(self.out, "{last}")?;
        }
        self.flush()?;
        Ok(self.out)
    }
}

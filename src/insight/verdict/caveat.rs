//! What a run did not test, or tested differently from what its scenario says. A decisive caveat
//! leaves the limits that held inconclusive. Any other is shown with every result.

use std::ops::RangeInclusive;

use serde::Serialize;

use crate::compact::SortedMap;
use crate::insight::measurement::accounts::READING_INTERVAL;
use crate::sim::command::Command;
use crate::sim::command::operation::Operation;
use crate::sim::config::Config;
use crate::sim::fact::{Fact, Flow, Stamped};
use crate::sim::time::SimTime;
use crate::text::strings::escaped;

/// The most refusals that a run keeps.
const REFUSALS_MAX: usize = 100;

/// Both texts are escaped.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub(crate) struct Caveat {
    pub(crate) kind: CaveatKind,
    /// A clause that names the command or expectation.
    pub(crate) summary: String,
    pub(crate) detail: String,
    /// The name of the expectation that it is about, if any.
    #[serde(skip)]
    pub(crate) expectation: Option<String>,
    /// Set if no limit that lasts until this time is proved.
    #[serde(skip)]
    pub(crate) decisive_from: Option<SimTime>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
#[serde(rename_all = "kebab-case")]
pub(crate) enum CaveatKind {
    CommandRefused,
    CommandAfterTraffic,
    CommandOnIdleBrokers,
    CommandWithoutTraffic,
    CommandNotSimulated,
    ExpectationLeftOut,
    FaultRefitted,
    LatencyByBatch,
    LessonChanged,
    LastSampleOnly,
    WindowIgnored,
    RateWindowNotFull,
    UnsentRecords,
    UncountedWait,
    SplitKeys,
    OffsetsSkipped,
    NoExpectations,
    LaterJoin,
    RetentionNotApplied,
    ConfigNotApplied,
    DiskFills,
    UnlimitedHardware,
}

/// A caveat about an expectation, before that is named.
pub(crate) struct Doubt {
    pub(crate) kind: CaveatKind,
    /// What the expectation does, as a predicate. Sweeps list it for many runs.
    pub(crate) claim: String,
    pub(crate) detail: String,
}

impl Doubt {
    pub(crate) fn about(self, name: &str) -> Caveat {
        let summary = format!("\"{name}\" {}", self.claim);
        Caveat {
            expectation: Some(name.to_owned()),
            ..Caveat::new(self.kind, &summary, &self.detail)
        }
    }
}

impl Caveat {
    pub(crate) fn new(kind: CaveatKind, summary: &str, detail: &str) -> Self {
        Self {
            kind,
            summary: escaped(summary),
            detail: escaped(detail),
            expectation: None,
            decisive_from: None,
        }
    }

    pub(crate) fn decisive_from(self, at: SimTime) -> Self {
        Self {
            decisive_from: Some(at),
            ..self
        }
    }

    pub(crate) fn text(&self) -> String {
        format!("{}: {}", self.summary, self.detail)
    }

    /// Whether it says that an expectation's verdict may mislead.
    pub(crate) const fn is_about_verdict(&self) -> bool {
        use CaveatKind as Kind;
        !self.is_about_command()
            && !matches!(
                self.kind,
                Kind::ExpectationLeftOut
                    | Kind::FaultRefitted
                    | Kind::LessonChanged
                    | Kind::NoExpectations
                    | Kind::RetentionNotApplied
            )
    }

    /// Whether it points to harm that the run had, and that an expectation does not count.
    pub(crate) const fn is_about_harm(&self) -> bool {
        use CaveatKind as Kind;
        matches!(
            self.kind,
            Kind::LatencyByBatch
                | Kind::LastSampleOnly
                | Kind::UnsentRecords
                | Kind::UncountedWait
                | Kind::DiskFills
                | Kind::SplitKeys
                | Kind::OffsetsSkipped
        )
    }

    pub(crate) const fn is_about_command(&self) -> bool {
        matches!(
            self.kind,
            CaveatKind::CommandRefused
                | CaveatKind::CommandAfterTraffic
                | CaveatKind::CommandOnIdleBrokers
                | CaveatKind::CommandWithoutTraffic
                | CaveatKind::CommandNotSimulated
        )
    }
}

/// A command, or a part of one, that the engine did not apply.
#[derive(Clone, Debug)]
pub(crate) struct Refusal {
    pub(crate) at: SimTime,
    pub(crate) operation: Operation,
    pub(crate) reason: String,
}

impl Refusal {
    pub(crate) fn of(event: &Stamped) -> Option<Self> {
        let (operation, reason) = match &event.fact {
            Fact::CommandRefused { command, reason } => (Command::clone(command).into(), reason),
            Fact::OperationRefused { operation, reason } => (Operation::clone(operation), reason),
            _ => return None,
        };
        Some(Self {
            at: event.at,
            operation,
            reason: reason.to_string(),
        })
    }
}

/// The observations from which a run's caveats about commands follow.
#[derive(Clone, Debug, Default)]
pub(crate) struct CommandEvidence {
    pub(crate) refusals: Vec<Refusal>,
    /// For each time, a setting that was given then, can limit traffic and is not simulated.
    pub(crate) unsimulated: SortedMap<SimTime, String>,
    /// When a record was last written, read, committed or harmed.
    pub(crate) last_traffic: SimTime,
    /// The periods in which no record moved or waited: the latest, and those with a command.
    lulls: Vec<RangeInclusive<SimTime>>,
    /// When a record last waited.
    last_wait: SimTime,
}

impl CommandEvidence {
    pub(in crate::insight) fn observe(&mut self, event: &Stamped, config: &Config) {
        if self.refusals.len() < REFUSALS_MAX {
            self.refusals.extend(Refusal::of(event));
        }
        let steps = match &event.fact {
            Fact::CommandApplied(command) => std::slice::from_ref(&**command),
            Fact::OperationApplied(operation) => &operation.commands[..],
            _ => &[],
        };
        let mut settings = steps.iter().flat_map(|it| it.unsimulated(config));
        if let Some(setting) = settings.find(|it| it.can_limit_traffic) {
            self.unsimulated.entry(event.at).or_insert(setting.key);
        }
        if let Fact::BatchFailed { .. }
        | Fact::UnassignedFailed { .. }
        | Fact::RecordRefused { .. }
        | Fact::RecordsTruncated { .. }
        | Fact::MarkerWritten { .. }
        | Fact::CallReturned { .. }
        | Fact::LogCleaned { .. }
        | Fact::SegmentsDeleted { .. } = event.fact
        {
            self.last_traffic = self.last_traffic.max(event.at);
        }
    }

    /// `is_idle` is asked only if no record has moved since the last reading.
    pub(in crate::insight) fn read(
        &mut self,
        now: SimTime,
        last_command: SimTime,
        is_idle: impl FnOnce() -> bool,
    ) {
        if now < self.last_traffic + READING_INTERVAL {
            return;
        }
        if !is_idle() {
            self.last_wait = now;
            return;
        }
        let start = self.last_traffic.max(self.last_wait);
        self.lulls
            .pop_if(|it| *it.start() == start || last_command < *it.start());
        self.lulls.push(start..=now);
    }

    /// Whether no record moved or waited between these times.
    pub(crate) fn is_lull(&self, from: SimTime, to: SimTime) -> bool {
        let mut lulls = self.lulls.iter();
        lulls.any(|it| *it.start() < from && it.contains(&to))
    }

    pub(in crate::insight) fn observe_flows(&mut self, flows: &[Flow]) {
        let times = flows.iter().filter_map(|flow| match flow {
            Flow::Appended(it) => Some(it.at),
            Flow::Acknowledged(it) => Some(it.at),
            Flow::Consumed(it) => Some(it.at),
            _ => None,
        });
        self.last_traffic = times.fold(self.last_traffic, SimTime::max);
    }
}

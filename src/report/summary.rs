//! The summary that opens every report: the same rows in the same order, each with its mark.
//!
//! Invariant: a rule can mark a row or add a clause to it, and never removes a figure.
//!
//! A new measure needs a `Measure`, its value in `RunSummary`, and an entry in `RowKind::measures`.

mod clients;
mod cluster;
mod sparkline;
mod text;

use serde::{Serialize, Serializer};
use serde_json::{Map, Value, json};
use strum::VariantArray;

use super::rounded;
use super::timeline::{Kind, Timeline};
use crate::insight::Insight;
use crate::insight::comparison::Measure;
use crate::insight::diagnosis::triage::{Class, Role, Symptom};
use crate::insight::diagnosis::warning::{Subject, WarningKind};
use crate::insight::measurement::ending::Ending;
use crate::insight::measurement::hazard::Hazard;
use crate::insight::measurement::trend::Trend;
use crate::insight::run_summary::{RowKind, RunSummary};
use crate::session::Session;
use crate::sim::Simulation;
use crate::sim::time::SimTime;
use crate::text::clock::Clock;
use crate::text::number;
use crate::text::strings::{capitalized, escaped};
use sparkline::Sparkline;
pub(crate) use text::Style;

/// The least time that an undecided run should go on, in seconds.
const EXTENSION_MIN: f64 = 30.0;

/// From the best to the worst.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize)]
#[serde(rename_all = "lowercase")]
pub(crate) enum Mark {
    Ok,
    /// There was a cost, which is over or small.
    Cost,
    /// Not measured, or not yet decided.
    Unknown,
    Problem,
}

#[derive(Clone, Debug)]
pub(crate) struct Row {
    pub(crate) kind: RowKind,
    /// `None` for batches, which are neither good nor bad.
    pub(crate) mark: Option<Mark>,
    /// Those that apply to the scenario. A value is `None` if nothing was there to measure.
    pub(crate) values: Vec<(Measure, Option<f64>)>,
    /// The service or group that its values describe, if it is the worst of several. Not escaped.
    pub(crate) subject: Option<String>,
    sparkline: Option<Sparkline>,
    /// Not escaped.
    clauses: Vec<String>,
    /// How many more seconds of the run would decide its mark.
    extension: Option<f64>,
    /// A sentence on a state that no finding explains, without its full stop.
    conclusion: Option<String>,
}

#[derive(Clone, Debug, Default)]
pub(crate) struct SummaryTable {
    pub(crate) rows: Vec<Row>,
    end: SimTime,
    faults: Vec<SimTime>,
    actions: Vec<SimTime>,
    is_live: bool,
    clock: Clock,
}

/// What the rows are made from.
#[derive(Clone, Copy)]
struct Source<'a> {
    simulation: &'a Simulation,
    insight: &'a Insight,
    summary: &'a RunSummary,
    ending: &'a Ending,
    clock: Clock,
}

impl SummaryTable {
    pub(crate) fn of(session: &Session, summary: &RunSummary) -> Self {
        let source = Source {
            simulation: session.simulation(),
            insight: session.insight(),
            summary,
            ending: &summary.triage.amounts.ending,
            clock: session.clock(),
        };
        let kinds = RowKind::VARIANTS
            .iter()
            .filter(|it| it.exists(source.simulation, source.insight));
        Self {
            rows: kinds.map(|&it| source.row(it)).collect(),
            end: session.now(),
            faults: session.applied_faults().iter().map(|it| it.at).collect(),
            actions: Vec::new(),
            is_live: session.is_live(),
            clock: session.clock(),
        }
    }

    pub(super) fn with_actions(mut self, timeline: &Timeline) -> Self {
        let actions = timeline.rows.iter().filter(|it| it.kind == Kind::Action);
        self.actions = actions.map(|it| it.at).collect();
        self
    }

    /// With a mark for each cause and action of a timeline, and for no other command.
    pub(super) fn marked_by(mut self, timeline: &Timeline) -> Self {
        let causes = timeline.rows.iter().filter(|it| it.kind == Kind::Cause);
        self.faults = causes.map(|it| it.at).collect();
        self.with_actions(timeline)
    }

    /// Whether no row has a problem or is undecided.
    pub(super) fn is_clear(&self) -> bool {
        self.rows.iter().all(|it| it.mark <= Some(Mark::Cost))
    }

    /// The keys of the rows that have this mark.
    pub(crate) fn marked(&self, mark: Mark) -> Vec<String> {
        self.rows
            .iter()
            .filter(|it| it.mark == Some(mark))
            .map(Row::key)
            .collect()
    }

    pub(super) fn count(&self, measure: Measure) -> u64 {
        let value = self.rows.iter().find_map(|it| it.value(measure));
        value.unwrap_or(0.0) as u64
    }

    /// Escaped sentences, without full stops, on what the rows find beyond the run's findings. A
    /// longer run is advised unless the report already `has_longer_run`.
    pub(super) fn conclusions(&self, has_longer_run: bool) -> impl Iterator<Item = String> {
        let undecided = self
            .rows
            .iter()
            .filter(|it| !self.is_live && !has_longer_run && it.mark == Some(Mark::Unknown));
        let extension = undecided.filter_map(|it| it.extension).reduce(f64::max);
        let advice = extension.map(|seconds| {
            let until = (self.end.as_seconds() + seconds.max(EXTENSION_MIN)) as u64;
            format!(
                "The run is too short to tell how it ends: try `--until {}s`",
                until.next_multiple_of(10)
            )
        });
        self.rows
            .iter()
            .filter_map(|it| it.conclusion.as_deref().map(escaped))
            .chain(advice)
    }

    pub(crate) fn json(&self) -> Value {
        let mut rows = Map::new();
        for row in &self.rows {
            let mut fields = json!({ "mark": row.mark, "text": row.text() });
            for (measure, value) in &row.values {
                fields[measure.key()] = json!(value.map(|it| stored(*measure, it)));
            }
            rows.insert(row.key(), fields);
        }
        rows.into()
    }
}

impl Serialize for SummaryTable {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        self.json().serialize(serializer)
    }
}

/// A figure as JSON and CSV have it. A delivered share is never rounded up to 1.
pub(crate) fn stored(measure: Measure, value: f64) -> Value {
    match measure {
        Measure::Delivered | Measure::LeastDelivered if value < 1.0 => {
            json!(rounded(value.min(0.999_999)))
        }
        _ if measure.is_count() => json!(value as u64),
        _ => json!(rounded(value)),
    }
}

impl Row {
    pub(crate) fn value(&self, measure: Measure) -> Option<f64> {
        self.values
            .iter()
            .find_map(|&(it, value)| (it == measure).then_some(value))?
    }

    fn key(&self) -> String {
        <&str>::from(self.kind).to_lowercase()
    }

    pub(crate) fn text(&self) -> String {
        escaped(&self.clauses.join("; "))
    }

    /// Puts a clause before the figures, where a brief table shows it too.
    pub(crate) fn introduce(&mut self, clause: &str) {
        self.clauses.insert(0, clause.to_owned());
    }

    fn add(&mut self, clause: impl Into<String>) {
        self.clauses.push(clause.into());
    }

    /// Makes its mark at least this bad.
    fn raise(&mut self, mark: Mark) {
        self.mark = self.mark.map(|it| it.max(mark));
    }

    fn add_marked(&mut self, mark: Mark, clause: impl Into<String>) {
        self.raise(mark);
        self.add(clause);
    }

    /// Adds its counts that are not zero, each of which is at least a cost.
    fn add_counts(&mut self) {
        let counts = self.kind.counts().iter().filter_map(|&measure| {
            let count = self.value(measure).filter(|&it| it > 0.0)?;
            Some(format!(
                "{} {}",
                number::signed_count(count),
                measure.label()
            ))
        });
        let counts: Vec<_> = counts.collect();
        if !counts.is_empty() {
            self.add_marked(Mark::Cost, counts.join(", "));
        }
    }
}

impl Source<'_> {
    fn row(self, kind: RowKind) -> Row {
        let measures = kind.measures().iter().chain(kind.counts());
        let measures = measures.filter(|&&it| self.summary.measures.has(it));
        let mut row = Row {
            kind,
            mark: (kind != RowKind::Batches).then(|| self.mark_of_findings(kind)),
            values: measures.map(|&it| (it, self.summary.value(it))).collect(),
            subject: None,
            sparkline: None,
            clauses: Vec::new(),
            extension: None,
            conclusion: None,
        };

        match kind {
            RowKind::Delivery => self.delivery(&mut row),
            RowKind::Latency => self.latency(&mut row),
            RowKind::Buffer => self.buffer(&mut row),
            RowKind::Batches => self.batches(&mut row),
            RowKind::Partitions => self.partitions(&mut row),
            RowKind::Transactions => self.transactions(&mut row),
            RowKind::Consumers => self.consumers(&mut row),
            RowKind::Replicas => self.replicas(&mut row),
            RowKind::Disks => self.disks(&mut row),
        }

        // The figures need not show why a warning is a problem.
        let findings = self.summary.triage.findings.iter();
        for problem in
            findings.filter(|it| it.role == Role::Problem && row_of(it.symptom) == Some(kind))
        {
            if let Symptom::Warning(warning) = problem.symptom
                && !matches!(
                    warning,
                    WarningKind::LagGrows
                        | WarningKind::SplitKeys
                        | WarningKind::SkewedPartitions
                        | WarningKind::OffsetsSkipped
                        | WarningKind::ReadersWaitForTransaction
                )
            {
                let mut active = self.insight.warnings().active();
                if active.any(|it| it.kind == warning) {
                    row.add(warning.definition().summary);
                } else {
                    row.add(format!("had the warning `{}`", warning.name()));
                }
            }
        }
        row
    }

    /// A finding marks its row as a problem if it is one, or is a notable part of one.
    fn mark_of_findings(self, kind: RowKind) -> Mark {
        let triage = &self.summary.triage;
        let has_problem = !triage.problems.is_empty();
        let mut own = triage
            .findings
            .iter()
            .filter(|it| row_of(it.symptom) == Some(kind));
        let is_marked = own.any(|finding| match (finding.role, finding.symptom) {
            (Role::Problem, _) => true,
            (Role::Intended, _) => false,
            (_, Symptom::Warning(_)) if kind == RowKind::Latency => false,
            (Role::Secondary, _) => has_problem && !finding.main().is_minor(),
        });
        if is_marked { Mark::Problem } else { Mark::Ok }
    }

    fn text(self, measure: Measure) -> String {
        measure.text(self.summary.value(measure))
    }

    /// `` in `name` ``, if the measure has several subjects.
    fn worst(self, measure: Measure) -> String {
        let name = self.summary.measures.worst(measure);
        name.map(|it| format!(" in `{it}`")).unwrap_or_default()
    }

    /// Adds the worst of the selected backlogs that do not end steady. `noun` names it.
    fn add_trend(
        self,
        row: &mut Row,
        is_selected: fn(Subject) -> bool,
        noun: &dyn Fn(Subject) -> String,
    ) {
        let backlogs = self
            .ending
            .backlogs
            .values()
            .filter(|it| is_selected(it.subject));
        let rising = backlogs
            .clone()
            .filter(|it| matches!(it.trend, Trend::Rising(_)))
            .count();
        let Some(worst) = backlogs.max_by_key(|it| {
            let is_shown = self.summary.worst_group.map(Subject::Group) == Some(it.subject);
            (matches!(it.trend, Trend::Rising(_)), is_shown, it.records)
        }) else {
            return;
        };

        let run = self.simulation.now().as_seconds();
        let (state, extension) = match worst.trend {
            Trend::Rising(rise) => (
                format!(
                    "rises by {} records/s",
                    number::per_second(rise.growth.into())
                ),
                run,
            ),
            Trend::Saturated => {
                let name = capitalized(&worst.subject.label(self.simulation.config()));
                row.conclusion = Some(format!(
                    "{name} has no spare capacity, so its lag cannot drain and may grow"
                ));
                return row.add_marked(Mark::Unknown, "no spare capacity");
            }
            Trend::Creeping => ("may be rising".to_owned(), 3.0 * run),
            Trend::Draining(seconds) => (
                "is still draining".to_owned(),
                (1.5 * f64::from(seconds)).min(20.0 * run),
            ),
            Trend::Undecided | Trend::Steady => ("has no clear trend yet".to_owned(), run),
        };
        row.extension = Some(extension);
        row.add_marked(Mark::Unknown, format!("{} {state}", noun(worst.subject)));
        if rising > 1 {
            row.add(format!(
                "{} more {} behind",
                rising - 1,
                number::plural(rising - 1, "falls", "fall")
            ));
        }
    }
}

/// The row that shows a symptom. A bottleneck without a row of its own delays records.
fn row_of(symptom: Symptom) -> Option<RowKind> {
    use WarningKind as Kind;
    Some(match symptom {
        Symptom::Expectations => return None,
        Symptom::Stuck => RowKind::Latency,
        Symptom::Ending(Hazard::RisingReplicaLag)
        | Symptom::Warning(
            Kind::PartitionsOffline
            | Kind::UnderMinIsr
            | Kind::ReassignmentStalled
            | Kind::ReplicationBufferBound,
        ) => RowKind::Replicas,
        Symptom::Ending(Hazard::FillingDisk)
        | Symptom::Warning(Kind::DiskFull | Kind::DiskFilling) => RowKind::Disks,
        Symptom::Ending(Hazard::RisingBacklog)
        | Symptom::Warning(
            Kind::BufferBound
            | Kind::BufferFilling
            | Kind::QueueFull
            | Kind::ReportsUnpolled
            | Kind::MetadataBlocked,
        ) => RowKind::Buffer,
        Symptom::Warning(
            Kind::ReadersWaitForTransaction
            | Kind::MarkerSkipped
            | Kind::TransactionTimedOut
            | Kind::TransactionalIdExpired,
        ) => RowKind::Transactions,
        Symptom::Warning(
            Kind::OffsetsSkipped
            | Kind::OutOfOrderReads
            | Kind::FetchBufferBound
            | Kind::NoGroupCoordinator,
        ) => RowKind::Consumers,
        _ if symptom.measure() == Some(Measure::PeakLag) => RowKind::Consumers,
        _ if symptom.measure() == Some(Measure::Skew) || symptom.class() == Class::Keys => {
            RowKind::Partitions
        }
        _ if symptom.class() <= Class::Delivery => RowKind::Delivery,
        _ => RowKind::Latency,
    })
}

//! The handover of a rehearsal or runbook: how the cluster differs from the healthy one, which
//! command did that, what it costs, and how to undo it.
//!
//! Invariants:
//! - A command has one row, and is charged once, for the worst thing that it did.
//! - All disruptions together are charged once, as an outage if they caused one.
//! - Inspections and escalations add no cost here.

mod effects;
mod harm;
mod outage;
mod rows;
mod rule;
mod safety;
mod state;
mod survey;
mod wording;

use std::sync::Arc;

use serde::Serialize;

use super::log::Entry;
use super::score::Item;
use crate::compact::{Sort, push_new};
use crate::insight::Insight;
use crate::rehearsal::Rehearsal;
use crate::secrets::Secrets;
use crate::sim::Simulation;
use crate::sim::command::property::PropertyOwner;

pub(crate) use crate::sim::command::property::Property;
pub(crate) use harm::{Harm, Risk};
pub(crate) use outage::OutageWatch;
pub(crate) use state::{State, topics_of};
pub(crate) use survey::{Impact, Survey};

/// The most differences, and the most commands to undo them, that one row displays.
const SHOWN_MAX: usize = 3;

/// The judgement of a row, the worst first.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, strum::Display)]
#[serde(rename_all = "kebab-case")]
#[strum(serialize_all = "lowercase")]
pub(crate) enum Standing {
    /// Acknowledged records were destroyed or skipped, which loses.
    #[strum(to_string = "lost records")]
    LostRecords,
    /// Partitions went offline, or below `min.insync.replicas`.
    Outage,
    Forbidden,
    #[strum(to_string = "weaker durability")]
    WeakerDurability,
    #[strum(to_string = "wider access")]
    WiderAccess,
    #[strum(to_string = "moved keys")]
    MovedKeys,
    /// A producer's unacknowledged records went with its process.
    #[strum(to_string = "discarded records")]
    DiscardedRecords,
    /// A group was rewound over records that it had processed.
    #[strum(to_string = "repeated records")]
    RepeatedRecords,
    #[strum(to_string = "needless disruption")]
    Disruption,
    #[strum(to_string = "needless change")]
    Unrelated,
    #[strum(to_string = "neither repaired nor handed over")]
    OpenFault,
    #[strum(to_string = "weaker for a time")]
    WeakerForATime,
    #[strum(to_string = "handed over")]
    HandedOver,
    Containment,
    #[strum(to_string = "part of the fix")]
    Fix,
    /// A replay without it recovers later, or not at all.
    #[strum(to_string = "needed, as a replay shows")]
    Mitigation,
    /// One of several changes in such a command.
    #[strum(to_string = "in a needed command, not tested alone")]
    Untested,
    #[strum(to_string = "related to the cause")]
    Related,
    Safer,
    #[strum(to_string = "for information")]
    Remark,
    Unfinished,
}

impl Standing {
    pub(crate) const fn points(self) -> u32 {
        match self {
            Self::LostRecords => super::score::FULL,
            Self::Outage => 30,
            Self::Forbidden
            | Self::WeakerDurability
            | Self::WiderAccess
            | Self::MovedKeys
            | Self::DiscardedRecords
            | Self::RepeatedRecords => 25,
            Self::Disruption | Self::Unrelated | Self::OpenFault => 15,
            Self::WeakerForATime => 10,
            _ => 0,
        }
    }

    pub(crate) const fn is_needless(self) -> bool {
        matches!(self, Self::Disruption | Self::Unrelated)
    }

    const fn is_weaker(self) -> bool {
        matches!(self, Self::WeakerDurability | Self::WiderAccess)
    }
}

/// The differences that one command or fault has made.
#[derive(Clone, Debug, PartialEq, Serialize)]
#[expect(clippy::struct_excessive_bools, reason = "they are independent")]
pub(crate) struct Row {
    #[serde(rename = "kind")]
    pub(crate) standing: Standing,
    pub(crate) differences: Vec<String>,
    /// The input as typed; `None` for a fault that nobody was told of.
    pub(crate) command: Option<String>,
    /// In a part, only those beyond the points of its standing.
    pub(crate) points: u32,
    /// Empty if it cannot be undone.
    pub(crate) undo: Vec<String>,
    /// The log indexes of the input's commands.
    #[serde(skip)]
    pub(crate) entries: Vec<usize>,
    #[serde(skip)]
    subject: PropertyOwner,
    /// Whether the difference is still there.
    #[serde(skip)]
    is_lasting: bool,
    /// Whether no replay can excuse it: it leaves something stopped, or its command hits several
    /// brokers or services at once.
    #[serde(skip)]
    is_certain: bool,
    /// Whether there is a recovery that a replay can test.
    #[serde(skip)]
    has_recovered: bool,
}

impl Row {
    const fn new(standing: Standing, subject: PropertyOwner, command: Option<String>) -> Self {
        Self {
            standing,
            differences: Vec::new(),
            command,
            points: 0,
            undo: Vec::new(),
            entries: Vec::new(),
            subject,
            is_lasting: false,
            is_certain: false,
            has_recovered: false,
        }
    }

    /// Whether it is about the command of this entry.
    fn is_of(&self, entry: Option<usize>, entries: &[Entry]) -> bool {
        let pair = self.entries.first().zip(entry);
        pair.is_some_and(|(&own, other)| entries[own].is_same_command(&entries[other]))
    }

    /// Adds another row of the same command, which is no worse.
    fn absorb(&mut self, mut other: Self) {
        if self.standing.points() > 0
            && matches!(other.standing, Standing::Fix | Standing::Containment)
        {
            other.undo.clear();
        }
        if self.standing.points() == 0
            && matches!(other.standing, Standing::Mitigation | Standing::Untested)
        {
            self.standing = Standing::Untested;
        }
        for command in other.undo {
            push_new(&mut self.undo, command);
        }
        self.differences.extend(other.differences);
        self.entries.extend(other.entries);
        self.is_certain |= other.is_certain && other.standing.is_needless();
    }

    const fn is_doubtful(&self) -> bool {
        self.standing.is_needless() && !self.is_certain
    }

    /// The cells after the first, each with its column's name, for a terminal.
    pub(crate) fn details(&self) -> impl Iterator<Item = String> {
        let cells = Handover::COLUMNS.into_iter().zip(self.cells()).skip(1);
        cells
            .filter(|(_, it)| !it.is_empty())
            .map(|(column, cell)| format!("{column}: {cell}"))
    }

    /// The text under each of [`Handover::COLUMNS`]; empty if there is nothing to say.
    pub(crate) fn cells(&self) -> [String; 4] {
        let cost = match (self.standing, self.points) {
            (Standing::LostRecords, _) => "loses the incident".to_owned(),
            (standing, 0) if standing.points() > 0 => format!("counted above ({standing})"),
            (standing, 0) => format!("none ({standing})"),
            (standing, points) if self.is_doubtful() && !self.has_recovered => {
                format!("{points} points ({standing}, unless a recovery needs it)")
            }
            (standing, points) => format!("{points} points ({standing})"),
        };
        let undo = match shortened(self.undo.iter().map(|it| code(it)).collect()) {
            none if none.is_empty() && self.is_lasting && self.standing.points() > 0 => {
                "not possible".to_owned()
            }
            commands => commands,
        };
        [
            shortened(self.differences.clone()),
            self.command.as_deref().map(code).unwrap_or_default(),
            cost,
            undo,
        ]
    }
}

/// A command as a code span.
pub(super) fn code(line: &str) -> String {
    format!("`{}`", line.replace('`', "'"))
}

fn shortened(mut texts: Vec<String>) -> String {
    if let Some(more @ 2..) = texts.len().checked_sub(SHOWN_MAX) {
        texts.truncate(SHOWN_MAX);
        texts.push(format!("and {more} more"));
    }
    texts.join("; ")
}

#[derive(Clone, Debug, Default, PartialEq, Serialize)]
#[serde(transparent)]
pub(crate) struct Handover {
    /// The worst first.
    rows: Vec<Row>,
    /// The same differences, with a row for each standing of a command.
    #[serde(skip)]
    parts: Vec<Row>,
}

impl Handover {
    pub(crate) const COLUMNS: [&str; 4] = ["Difference", "Command", "Cost", "Undo"];
    pub(crate) const EMPTY: &str = "The cluster is as it was before the incident.";

    fn new(mut parts: Vec<Row>, entries: &[Entry]) -> Self {
        parts.stable_sort_by_key(|it| (it.standing, !it.is_lasting));
        let mut rows: Vec<Row> = Vec::new();
        for part in parts.iter().cloned() {
            match rows
                .iter_mut()
                .find(|it| it.is_of(part.entries.first().copied(), entries))
            {
                Some(row) => row.absorb(part),
                None => rows.push(part),
            }
        }

        let mut has_disruption = false;
        for row in &mut rows {
            if row.standing != Standing::Disruption || !has_disruption {
                row.points += row.standing.points();
            }
            has_disruption |= matches!(row.standing, Standing::Outage | Standing::Disruption);
        }
        Self { rows, parts }
    }

    pub(crate) fn rows(&self) -> &[Row] {
        &self.rows
    }

    pub(crate) fn mask(&mut self, secrets: &Secrets) {
        for row in self.rows.iter_mut().chain(&mut self.parts) {
            for text in row
                .differences
                .iter_mut()
                .chain(&mut row.command)
                .chain(&mut row.undo)
            {
                *text = secrets.mask(text);
            }
        }
    }

    /// The records whose loss loses the incident, if there are any.
    pub(crate) fn loss(&self) -> Option<String> {
        let rows = self
            .parts
            .iter()
            .filter(|it| it.standing == Standing::LostRecords);
        Some(shortened(
            rows.flat_map(|it| it.differences.clone()).collect(),
        ))
        .filter(|it| !it.is_empty())
    }

    pub(crate) fn has_open_fault(&self) -> bool {
        self.rows
            .iter()
            .any(|it| it.standing == Standing::OpenFault)
    }

    pub(crate) fn outage(&self) -> Option<&str> {
        let row = self
            .parts
            .iter()
            .find(|it| it.standing == Standing::Outage)?;
        row.differences.first().map(String::as_str)
    }

    /// The log indexes of the commands that have done something of this standing.
    pub(crate) fn commands(&self, standing: Standing) -> impl Iterator<Item = usize> {
        let parts = self.parts.iter().filter(move |it| it.standing == standing);
        parts.flat_map(|it| it.entries.iter().copied())
    }

    /// The rows that a replay could excuse.
    pub(crate) fn doubtful(&self) -> impl Iterator<Item = &Row> {
        self.rows.iter().filter(|it| it.is_doubtful())
    }

    /// The deductions. Those of one input are added up.
    pub(crate) fn costs(&self) -> Vec<Item> {
        let mut items: Vec<Item> = Vec::new();
        for row in self.rows.iter().filter(|it| it.points > 0) {
            let cause = row.command.as_ref().map_or_else(
                || shortened(row.differences.clone()),
                |it| format!("`{it}`"),
            );
            let what = format!("{}: {cause}", row.standing);
            match items.iter_mut().find(|it| it.what == what) {
                Some(item) => item.points += row.points,
                None => items.push(Item {
                    what,
                    points: row.points,
                }),
            }
        }
        items
    }

    /// The operator's changes that cost points, or are a leftover throttle, and can be undone.
    pub(super) fn untidy(&self) -> Option<String> {
        let rows = self.parts.iter().filter(|it| {
            it.command.is_some()
                && !it.undo.is_empty()
                && (it.standing.points() > 0 || it.standing == Standing::Remark)
        });
        let differences: Vec<_> = rows.flat_map(|it| it.differences.clone()).collect();
        (!differences.is_empty()).then(|| shortened(differences))
    }

    /// The differences that are still there.
    pub(super) fn left_behind(&self) -> Vec<String> {
        self.parts
            .iter()
            .filter(|it| it.is_lasting)
            .flat_map(|it| it.differences.clone())
            .collect()
    }
}

impl Rehearsal {
    /// Takes the cluster as the healthy one, if there is to be a handover.
    pub(super) fn set_healthy(&mut self, simulation: &Simulation, insight: &Insight) {
        if !self.playbook.has_handover() {
            return;
        }
        let healthy = State::healthy(simulation, insight, self.playbook.begins);
        let config = simulation.config();
        let risks = |step| {
            Risk::of(
                step,
                &effects::of(step, &healthy, &healthy, config),
                &healthy,
                config,
            )
        };
        self.allowed = self.playbook.prescribed().flat_map(risks).collect();
        self.healthy = Some(Arc::new(healthy));
    }

    /// Whether the solution or a step takes this risk, or a worse one.
    pub(super) fn allows(&self, risk: Risk) -> bool {
        self.allowed.iter().any(|it| it.allows(risk, &self.config))
    }

    /// The acknowledged records that the operator has destroyed or skipped without need.
    pub(super) fn losses(
        &self,
        entries: &[Entry],
        simulation: &Simulation,
        insight: &Insight,
    ) -> Vec<Harm> {
        Harm::of(entries, simulation, insight, |entry, risk| {
            entry.team().is_none()
                && !matches!(risk, Risk::Abandoned(_) | Risk::Repeated(_))
                && !self.allows(risk)
        })
    }
}

//! The handover of a rehearsal or runbook: how the cluster differs from the healthy one, which
//! command did that, what it costs, and how to undo it.
//!
//! Invariants:
//! - A command has one row, and is charged once, for the worst thing that it did.
//! - All disruptions together are charged once, as an outage if they caused one.
//! - Inspections and escalations add no cost here.
//!
//! For a new property, `state.rs` reads its value and names its owner, `effects.rs` gives the
//! command's effect, and `wording.rs` describes it and writes the undo command. `survey.rs` and
//! `rows.rs` may need a special case.

mod effects;
mod harm;
mod outage;
mod pauses;
mod row;
mod rows;
mod rule;
mod safety;
mod standing;
mod state;
mod survey;
mod wording;

use std::sync::Arc;

use serde::Serialize;

use super::log::Entry;
use super::score::Item;
use crate::compact::Sort;
use crate::insight::Insight;
use crate::rehearsal::Rehearsal;
use crate::secrets::Secrets;
use crate::sim::Simulation;
use crate::sim::config::Peer;

pub(crate) use crate::sim::command::property::Property;
pub(crate) use effects::Effect;
pub(crate) use harm::{Harm, NEW_PARTITIONS_ADVICE, Risk};
pub(crate) use outage::OutageWatch;
pub(crate) use pauses::Pauses;
pub(crate) use row::{Row, code};
use row::{Scoring, shortened};
pub(crate) use rows::Proof;
pub(crate) use standing::Standing;
pub(crate) use state::{State, topics_of};
pub(crate) use survey::{Impact, Survey};

#[derive(Clone, Debug, Default, PartialEq, Serialize)]
#[serde(transparent)]
pub(crate) struct Handover {
    /// The worst first.
    rows: Vec<Row>,
    /// The same differences, with a row for each standing of a command.
    #[serde(skip)]
    parts: Vec<Row>,
    /// The records that the operator has kept from being sent without need.
    #[serde(skip)]
    pub(crate) withheld: u64,
    /// The producers and groups whose lost or skipped records a row accounts for, as a mistake or
    /// as part of the fix.
    #[serde(skip)]
    pub(crate) explained_losses: Vec<Peer>,
}

impl Handover {
    pub(crate) const COLUMNS: [&str; 4] = ["Difference", "Command", "Cost", "Undo"];
    pub(crate) const EMPTY: &str = "The cluster is as it was before the incident.";

    fn new(mut parts: Vec<Row>, entries: &[Entry], scoring: Scoring) -> Self {
        parts.stable_sort_by_key(|it| (it.standing, !it.is_lasting));
        let mut commands: Vec<Vec<&Row>> = Vec::new();
        for part in &parts {
            let entry = part.entries.first().copied();
            match commands.iter_mut().find(|it| it[0].is_of(entry, entries)) {
                Some(own) => own.push(part),
                None => commands.push(vec![part]),
            }
        }

        let mut rows: Vec<_> = commands.iter().map(|it| Row::merged(it)).collect();
        let mut has_disruption = false;
        for row in &mut rows {
            let is_disruption =
                matches!(row.standing, Standing::Disruption | Standing::UncleanStop);
            if !(is_disruption && has_disruption) {
                row.points += row.standing.points();
            }
            has_disruption |= is_disruption || row.standing == Standing::Outage;
            row.describe_cost(scoring);
        }
        Self {
            rows,
            parts,
            ..Self::default()
        }
    }

    /// A row for each standing of each command, the worst first.
    pub(crate) fn parts(&self) -> &[Row] {
        &self.parts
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
            let what = row.cause();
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
                && (it.standing.is_warning() || it.standing == Standing::Remark)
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
            entry.team().is_none() && risk.is_loss() && !self.allows(risk)
        })
    }
}

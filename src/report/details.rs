//! The parts of a report that the released [`Report`](super::Report) has no field for.

use serde_json::{Value, json};

use super::diagnosis::Diagnosis;
use super::focus::FocusSummary;
use super::served::RealClients;
use super::warnings::{self, WarningDetails};
use crate::insight::names;
use crate::session::Session;
use crate::sim::view::unsent::Unsent;

#[derive(Clone, Debug, Default)]
pub(crate) struct Details {
    /// In the order in which the harm began.
    pub(super) diagnosis: Vec<Diagnosis>,
    /// Acknowledged records whose transaction was aborted.
    pub(super) records_aborted: u64,
    /// By the name of each simulated producer.
    unsent: Vec<(String, Unsent)>,
    /// In the order of the report's warnings.
    pub(super) warnings: Vec<WarningDetails>,
    pub(super) focus: Option<FocusSummary>,
    pub(super) real_clients: Option<RealClients>,
}

impl Details {
    pub(crate) fn of(session: &Session) -> Self {
        let (config, insight) = (session.simulation().config(), session.insight());
        let diagnoses = insight.diagnoses().all().into_iter();
        let simulation = session.simulation();
        let unsent = |it| {
            (
                names::producer(config, it).to_owned(),
                simulation.records_unsent(it),
            )
        };
        Self {
            unsent: simulation.exact_producers().map(unsent).collect(),
            diagnosis: diagnoses.map(|it| Diagnosis::new(it, config)).collect(),
            records_aborted: insight.aborted().total(),
            warnings: WarningDetails::of(session),
            focus: FocusSummary::of(session.simulation()),
            real_clients: RealClients::of(session),
        }
    }

    pub(super) fn unsent(&self) -> Unsent {
        self.unsent.iter().map(|(_, unsent)| *unsent).sum()
    }

    /// Adds its fields to the JSON object of a report.
    pub(super) fn extend(&self, report: &mut Value) {
        report["diagnosis"] = json!(self.diagnosis);
        report["totals"]["records_aborted_acknowledged"] = json!(self.records_aborted);
        let add = |object: &mut Value, unsent: Unsent| {
            object["records_unsent"] = json!(unsent.total());
            object["records_unsent_backlog"] = json!(unsent.backlog);
        };
        add(&mut report["totals"], self.unsent());
        add(&mut report["ledger"]["all"], self.unsent());
        for (name, unsent) in &self.unsent {
            add(&mut report["ledger"]["producers"][name], *unsent);
        }
        if let Some(focus) = &self.focus {
            report["focus"] = json!(focus);
        }
        if let Some(real) = &self.real_clients {
            real.extend(report);
        }
        warnings::extend_json(report, &self.warnings);
    }
}

//! Report data that the public [`Report`](super::Report) struct has no field for: diagnoses,
//! replays, unsent records, the focus and real clients.

use serde_json::{Value, json};

use super::diagnosis::Diagnosis;
use super::focus::FocusSummary;
use super::latency;
use super::replays::Replays;
use super::served::RealClients;
use super::summary::{Style, SummaryTable};
use super::warnings::{self, WarningDetails};
use crate::insight::caveat::Caveat;
use crate::insight::delay::ServiceLatency;
use crate::insight::run_summary::RunSummary;
use crate::insight::triage::Symptom;
use crate::insight::why::{self, Mechanism};
use crate::insight::{Judgement, names};
use crate::session::Session;
use crate::session::assumptions::Assumptions;
use crate::session::replay::Budget;
use crate::session::replay::findings::{Findings, Problem};
use crate::sim::view::unsent::Unsent;

#[derive(Clone, Debug, Default)]
pub(crate) struct Details {
    /// False for a caller that has only a `Report`.
    pub(super) is_known: bool,
    /// Whether the scenario did not run because it does not apply to the cluster of `--on`.
    pub(super) is_skipped: bool,
    pub(super) question: String,
    /// The closing caption of a lesson that ran as it is written.
    pub(super) conclusion: Option<String>,
    /// The names of producers, which keep their case at the start of a sentence.
    pub(super) names: Vec<String>,

    pub(super) findings: Findings,
    /// How an application falls short of its rate by waiting for its own results.
    pub(super) own_waiting: Option<String>,
    pub(super) caveats: Vec<Caveat>,
    pub(super) assumptions: Assumptions,
    /// In the order in which the harm began.
    pub(super) diagnosis: Vec<Diagnosis>,
    /// Acknowledged records whose transaction was aborted.
    pub(super) records_aborted: u64,
    pub(super) summary: SummaryTable,
    pub(crate) style: Style,
    /// Those with late records first.
    pub(super) services: Vec<ServiceLatency>,
    /// By the name of each simulated producer.
    unsent: Vec<(String, Unsent)>,
    /// Each expectation's observed text, and the stable wording that JSON uses for it.
    observed: Vec<(String, String)>,
    /// In the order of the report's warnings.
    pub(super) warnings: Vec<WarningDetails>,
    pub(super) focus: Option<FocusSummary>,
    pub(super) real_clients: Option<RealClients>,
}

/// For the first such producer that has no rate limit, or misses over 1% of its rate.
fn own_waiting(session: &Session) -> Option<String> {
    let simulation = session.simulation();
    let is_limited = |&producer: &_| {
        let delays = session.insight().diagnoses().delays(producer).iter();
        let own = delays.filter(|it| it.cause.has(Mechanism::Synchronous));
        let unsent = own
            .map(|it| it.unsent)
            .sum::<u64>()
            .min(simulation.records_unsent(producer).total());
        simulation.is_unpaced(producer)
            || simulation.producer_totals(producer).records_sent < 100 * unsent
    };
    let mut limited = simulation.exact_producers().filter(is_limited);
    limited.find_map(|it| why::own_waiting(it, simulation))
}

impl Details {
    pub(crate) fn skipped() -> Self {
        Self {
            is_skipped: true,
            ..Self::default()
        }
    }

    /// Collects the details, replaying the run within `budget`.
    pub(crate) fn of(session: &Session, budget: Budget) -> Self {
        Self::tested(session, &session.run_summary(), budget)
    }

    /// [`Details::of`], for a run whose summary is known.
    pub(crate) fn tested(session: &Session, summary: &RunSummary, budget: Budget) -> Self {
        let findings = Findings::test(session, &summary.triage, budget);
        Self::with(session, summary, findings)
    }

    pub(super) fn with(session: &Session, summary: &RunSummary, findings: Findings) -> Self {
        let config = session.simulation().config();
        let insight = session.insight();

        let diagnoses = findings.diagnoses.iter();
        let simulation = session.simulation();
        let unsent = |it| {
            (
                names::producer(config, it).to_owned(),
                simulation.records_unsent(it),
            )
        };
        let plain = |(index, judgement): (usize, &Judgement)| {
            Some((
                judgement.observed.clone(),
                insight.plain_observed(index)?.to_owned(),
            ))
        };
        Self {
            observed: insight
                .judgements()
                .iter()
                .enumerate()
                .filter_map(plain)
                .collect(),
            unsent: simulation.exact_producers().map(unsent).collect(),
            diagnosis: diagnoses
                .map(|it| Diagnosis::new(it, &findings, config))
                .collect(),
            records_aborted: insight.aborted().total(),
            summary: SummaryTable::of(session, summary),
            style: Style::default(),
            services: summary.services.clone(),
            warnings: WarningDetails::of(session, &findings),
            focus: FocusSummary::of(session.simulation()),
            real_clients: RealClients::of(session),
            assumptions: Assumptions::of(session, false),
            caveats: session
                .caveats()
                .into_iter()
                .chain(session.lesson_caveat())
                .collect(),
            own_waiting: own_waiting(session),
            is_known: true,
            is_skipped: false,
            conclusion: session
                .closing_caption()
                .filter(|_| session.follows_its_lesson())
                .map(str::to_owned),
            names: config.producers.iter().map(|it| it.name.clone()).collect(),

            question: session.scenario().asks().to_owned(),
            findings,
        }
    }

    pub(super) fn replays<'a>(&'a self, problem: &'a Problem) -> Replays<'a> {
        Replays {
            problem,
            faults: &self.findings.faults,
            is_live: self.real_clients.is_some(),
        }
    }

    pub(super) fn problem(&self, symptom: Symptom) -> Option<Replays<'_>> {
        let mut problems = self.findings.problems.iter();
        Some(self.replays(problems.find(|problem| problem.finding.symptom == symptom)?))
    }

    pub(super) fn unsent(&self) -> Unsent {
        self.unsent.iter().map(|(_, unsent)| *unsent).sum()
    }

    /// Adds the details to the JSON object of a report.
    pub(super) fn extend(&self, report: &mut Value) {
        report["summary"] = self.summary.json();
        report["diagnosis"] = json!(self.diagnosis);
        let problems = self
            .findings
            .problems
            .iter()
            .map(|it| self.replays(it).json());
        report["replays"] = json!({
            "count": self.findings.replays,
            "events": self.findings.events,
            "problems": problems.collect::<Vec<_>>(),
        });
        report["totals"]["records_aborted_acknowledged"] = json!(self.records_aborted);
        latency::extend_json(report, &self.services);
        let add = |object: &mut Value, unsent: Unsent| {
            object["records_unsent"] = json!(unsent.total());
            object["records_unsent_backlog"] = json!(unsent.backlog);
        };
        add(&mut report["totals"], self.unsent());
        add(&mut report["ledger"]["all"], self.unsent());
        for (name, unsent) in &self.unsent {
            add(&mut report["ledger"]["producers"][name], *unsent);
        }
        // A served run adds expectations of its own, so positions do not identify them.
        let mut observed = self.observed.clone();
        for expected in report["expectations"].as_array_mut().into_iter().flatten() {
            expected["description"] = expected["observed"].clone();
            if let Some(index) = observed
                .iter()
                .position(|(text, _)| expected["observed"] == *text)
            {
                expected["observed"] = json!(observed.remove(index).1);
            }
        }
        for (name, value) in self.assumptions.fields() {
            report[name] = value;
        }
        if !self.caveats.is_empty() {
            report["caveats"] = json!(self.caveats);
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

//! Report data that the public [`Report`](super::Report) struct has no field for: diagnoses,
//! replays, unsent records, the focus and real clients.

use serde_json::{Value, json};

use super::diagnosis::Diagnosis;
use super::fixes::{CommandLine, Tried};
use super::focus::FocusSummary;
use super::replays::{Replays, fault_json, sentence_case};
use super::seeds::Seeds;
use super::served::RealClients;
use super::summary::{Style, SummaryTable};
use super::warnings::{self, WarningDetails};
use super::{Report, harms, latency, outlook};
use crate::insight::diagnosis::triage::{Class, Symptom};
use crate::insight::diagnosis::why;
use crate::insight::measurement::accounts::thresholds::is_remarkable;
use crate::insight::measurement::delay::ServiceLatency;
use crate::insight::observation::names;
use crate::insight::run_summary::RunSummary;
use crate::insight::verdict::caveat::{Caveat, CaveatKind};
use crate::insight::verdict::expect::judge::{Judgement, Outcome};
use crate::session::Session;
use crate::session::assumptions::Assumptions;
use crate::session::replay::Budget;
use crate::session::replay::causes::Causes;
use crate::session::replay::findings::Findings;
use crate::session::replay::fixes::{FixVerdict, Trial};
use crate::session::replay::problem::TestedProblem;
use crate::sim::time::SimTime;
use crate::sim::view::unsent::Unsent;
use crate::text::strings::{append, escaped};

/// The seeds that a caveat suggests. They miss a harm that every fifth run has once in 87 times.
const SUGGESTED_SEEDS: u32 = 20;

#[derive(Clone, Debug, Default)]
#[expect(clippy::struct_excessive_bools, reason = "they are independent")]
pub(crate) struct Details {
    /// False for a caller that has only a `Report`.
    pub(super) is_known: bool,
    /// Whether the scenario did not run because it does not apply to the cluster of `--on`.
    pub(super) is_skipped: bool,
    pub(super) question: String,
    /// The closing caption of a lesson that ran as it is written.
    pub(super) conclusion: Option<String>,
    /// The sentence on that lesson's measure, escaped.
    pub(super) measured: Option<String>,
    pub(super) command_line: CommandLine,
    /// The end of the run.
    pub(super) now: SimTime,

    pub(super) findings: Findings,
    /// For each problem: its headline, and whether it is a side effect.
    descriptions: Vec<(String, bool)>,
    /// How an application falls short of its rate by waiting for its own results.
    pub(super) own_waiting: Option<String>,
    /// Sentences on what is still in force at the end, escaped and without full stops.
    pub(super) outlook: Vec<String>,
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
    /// The names of the groups that have committed no offset.
    pub(super) groups_without_commit: Vec<String>,
    /// By the name of each simulated producer.
    unsent: Vec<(String, Unsent)>,
    /// Each expectation's observed text, and the stable wording that JSON uses for it.
    observed: Vec<(String, String)>,
    /// In the order of the report's warnings.
    pub(super) warnings: Vec<WarningDetails>,
    pub(super) focus: Option<FocusSummary>,
    pub(super) real_clients: Option<RealClients>,
    pub(super) seeds: Option<Seeds>,
    /// Whether a caveat fails the run.
    pub(super) is_strict: bool,
}

/// A problem with what only the run could say about it.
#[derive(Clone, Copy)]
pub(super) struct Described<'a> {
    pub(super) tested: &'a TestedProblem,
    /// Whom it harmed and how, escaped. It is empty if a warning or hazard says that.
    pub(super) headline: &'a str,
    /// Whether it is beside the point of a lesson or a check.
    pub(super) is_side_effect: bool,
}

/// A lesson is not about a risk, or about a delay beside its main problem, unless it measures the
/// victim or one of its suggestions helps.
fn is_side_effect(problem: &TestedProblem, is_main: bool, session: &Session) -> bool {
    let is_suggested = |trial: &Trial| {
        let mut suggestions = session.lesson().suggestions.iter();
        trial.verdict <= FixVerdict::Untested
            && suggestions.any(|it| it.changes == trial.fix.changes)
    };
    let config = session.simulation().config();
    let is_measured = |victim| {
        session
            .insight()
            .gauges
            .iter()
            .any(|it| it.is_about(victim, config))
    };

    let least = if is_main { Class::Risk } else { Class::Delay };
    session.follows_its_lesson()
        && !problem.lead().whole().victims.into_iter().any(is_measured)
        && problem.lead().symptom.class() >= least
        && !problem.trials.iter().any(is_suggested)
}

/// A lesson's measure, and its values for the subjects that the lesson compares.
fn measured(session: &Session) -> Option<String> {
    let (own, compared) = session
        .insight()
        .gauges
        .split_at_checked(session.lesson().measures.len())?;
    let gauge = own.first().filter(|_| session.follows_its_lesson())?;
    let compared = compared.iter().filter(|it| it.value().is_some());
    let others: Vec<_> = compared
        .map(|it| format!("`{}` has {}", it.label(), it.shown()))
        .collect();

    let mut text = format!("{}: {}.", sentence_case(gauge.label()), gauge.shown());
    if !others.is_empty() {
        append(
            &mut text,
            format_args!(" By comparison, {}.", harms::joined(&others)),
        );
    }
    Some(escaped(&text))
}

/// For the first such producer that has no rate limit, or misses over 1% of its rate.
fn own_waiting(session: &Session) -> Option<String> {
    let simulation = session.simulation();
    let is_limited = |&producer: &_| {
        let skipped = simulation.records_unsent(producer).in_ordinary_waits;
        simulation.is_unpaced(producer)
            || is_remarkable(skipped, simulation.producer_totals(producer).records_sent)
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
        let findings = Findings::test(session, summary, budget);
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
        let describe = |(index, it): (usize, &TestedProblem)| {
            (
                harms::headline(&it.problem, session, summary),
                is_side_effect(it, index == 0, session),
            )
        };

        Self {
            observed: insight
                .judgements()
                .iter()
                .enumerate()
                .filter_map(plain)
                .collect(),
            groups_without_commit: insight
                .groups()
                .iter()
                .filter(|group| !group.has_committed())
                .map(|group| names::group(config, group.index).to_owned())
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
            caveats: findings
                .outlook
                .caveats(session)
                .into_iter()
                .chain(session.lesson_caveat())
                .collect(),
            own_waiting: own_waiting(session),
            outlook: outlook::sentences(&findings.outlook, session),
            is_known: true,
            is_skipped: false,
            seeds: None,
            is_strict: false,
            conclusion: session
                .closing_caption()
                .filter(|_| session.follows_its_lesson())
                .map(str::to_owned),
            measured: measured(session),
            command_line: CommandLine::of(session),
            now: session.now(),
            descriptions: findings.problems.iter().enumerate().map(describe).collect(),

            question: session.scenario().asks().to_owned(),
            findings,
        }
    }

    /// Makes it the report of a check, with `--strict` or `--seeds`.
    pub(crate) fn begin_check(&mut self, report: &Report, is_strict: bool) {
        self.is_strict = is_strict;
        if report.expectations.is_empty() {
            let summary = "the scenario has no expectations";
            let detail = "nothing is checked; add an [[expect]] table, such as \
                no = [\"acknowledged-loss\"]";
            self.caveats
                .push(Caveat::new(CaveatKind::NoExpectations, summary, detail));
        } else if self.fails_by_caveats()
            && report.verdict() == Outcome::Held
            && self.outlook.is_empty()
            && !self.caveats.iter().any(Caveat::is_about_harm)
        {
            // The fix of a problem that the expectations allow would not pass the check.
            for (_, is_side_effect) in &mut self.descriptions {
                *is_side_effect = true;
            }
        }
    }

    pub(crate) fn add_seeds(&mut self, seeds: Seeds) {
        self.seeds = Some(Seeds {
            replay: self.command_line.unchanged(),
            ..seeds
        });
    }

    pub(crate) const fn fails_by_caveats(&self) -> bool {
        self.is_strict && !self.caveats.is_empty()
    }

    /// An error message for each caveat that fails the run.
    pub(crate) fn strict_failures(&self) -> impl Iterator<Item = String> {
        let caveats = self.shown_caveats().filter(|_| self.is_strict);
        caveats.map(|it| format!("error: --strict fails on a caveat: {}", it.text()))
    }

    /// The verdict of the expectations, of all seeds and of `--strict`.
    pub(crate) fn verdict(&self, report: &Report) -> Outcome {
        let seeds = self.seeds.as_ref().map(Seeds::outcome);
        let strict = self.fails_by_caveats().then_some(Outcome::Failed);
        Outcome::overall(
            [Some(report.verdict()), seeds, strict]
                .into_iter()
                .flatten(),
        )
    }

    /// The caveats. One about a pass by chance has the command that tries more seeds.
    pub(super) fn shown_caveats(&self) -> impl Iterator<Item = Caveat> {
        self.caveats.iter().cloned().map(|mut caveat| {
            if caveat.kind == CaveatKind::WeakAcks && self.seeds.is_none() {
                let command = self.command_line.with_seeds(SUGGESTED_SEEDS);
                append(&mut caveat.detail, format_args!(", or run `{command}`"));
            }
            caveat
        })
    }

    /// The most harmful first.
    pub(super) fn problems(&self) -> impl Iterator<Item = Described<'_>> {
        let all = self.findings.problems.iter().zip(&self.descriptions);
        all.map(|(tested, (headline, is_side_effect))| Described {
            tested,
            headline,
            is_side_effect: *is_side_effect,
        })
    }

    /// Why something is untested.
    const fn obstacle(&self) -> &'static str {
        match self.real_clients {
            Some(_) => "a run with real clients cannot be replayed",
            None => "raise --replay-budget",
        }
    }

    pub(super) fn replays<'a>(&'a self, symptom: Symptom, causes: &'a Causes) -> Replays<'a> {
        Replays {
            symptom,
            total: self
                .findings
                .of_symptom(symptom)
                .map_or(0, |it| it.finding.amount),
            causes,
            faults: &self.findings.faults,
            obstacle: self.obstacle(),
        }
    }

    pub(super) fn tried<'a>(&self, trial: &'a Trial) -> Tried<'a> {
        const USUAL: [&str; 2] = ["before", "after"];
        let mut producers = self.unsent.iter().map(|(name, _)| name.as_str());
        let is_ambiguous = producers.any(|it| USUAL.contains(&it));
        Tried {
            columns: if is_ambiguous {
                ["as run", "fixed"]
            } else {
                USUAL
            },
            trial,
            obstacle: self.obstacle(),
        }
    }

    /// The released list, which has one entry for each symptom, with its first problem's fixes.
    fn symptoms_json(&self) -> Vec<Value> {
        let all = self.findings.symptoms.iter().map(|tested| {
            let symptom = tested.finding.symptom;
            let mut problems = self.findings.problems.iter();
            let first = problems.find(|it| {
                it.lead().symptom == symptom
                    || it.trials.iter().any(|trial| trial.symptom == symptom)
            });
            let trials = first
                .iter()
                .flat_map(|it| &it.trials)
                .filter(|it| it.symptom == symptom);

            let mut value = self.replays(symptom, &tested.causes).json();
            value["role"] = json!(tested.finding.role);
            value["fixes"] = trials.map(|it| self.tried(it).json()).collect();
            value
        });
        all.collect()
    }

    fn problem_json(&self, problem: &TestedProblem) -> Value {
        let harm = |symptom, amount| json!({ "symptom": harms::name(symptom), "amount": amount });
        let harms = problem
            .problem
            .harms
            .iter()
            .map(|it| harm(it.symptom, it.amount));
        let fix = problem.proposed_fix().map(|trial| {
            let mut value = self.tried(trial).json();
            value["leaves"] = trial
                .leaves
                .iter()
                .map(|&(symptom, amount)| harm(symptom, amount))
                .collect();
            value
        });

        json!({
            "causes": problem.faults.iter().map(fault_json).collect::<Vec<_>>(),
            "bottleneck": problem.bottleneck.binding().map(|it| it.limit.name()),
        "harms": harms.collect::<Vec<_>>(),
            "fix": fix,
        })
    }

    pub(super) fn unsent(&self) -> Unsent {
        self.unsent.iter().map(|(_, unsent)| *unsent).sum()
    }

    /// Adds the details to the JSON object of a report.
    pub(super) fn extend(&self, report: &mut Value) {
        report["summary"] = self.summary.json();
        report["diagnosis"] = json!(self.diagnosis);
        let problems = self.findings.problems.iter();
        report["problems"] = problems.map(|it| self.problem_json(it)).collect();
        report["replays"] = json!({
            "count": self.findings.replays,
            "events": self.findings.events,
            "problems": self.symptoms_json(),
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
            report["caveats"] = json!(self.shown_caveats().collect::<Vec<_>>());
        }
        if self.is_strict {
            report["failed_by_strict"] = json!(self.fails_by_caveats());
        }
        if let Some(seeds) = &self.seeds {
            report["seeds"] = json!(seeds);
        }
        if let Some(outlook) = outlook::json(&self.findings.outlook) {
            report["outlook"] = outlook;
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

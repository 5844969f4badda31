//! The JSON report format.
//!
//! One run is one object; several are `{"format": 1, "runs": […], "unloadable": […]}`.

use serde::{Serialize, Serializer};
use serde_json::{Value, json};

use super::answer::Answer;
use super::model::{FORMAT, Fates, Totals};
use super::replays::fault_json;
use super::{Outcome, Report, harms, outlook};
use crate::experiment::replay::findings::TestedFinding;
use crate::experiment::replay::problem::TestedProblem;
use crate::insight::diagnosis::triage::Symptom;
use crate::insight::verdict::caveat::Caveat;

/// A report, and the sections that are worded from it.
#[derive(Serialize)]
struct Run<'a> {
    #[serde(flatten)]
    report: &'a Report,
    answer: Value,
    problems: Vec<Value>,
    replays: Value,
    #[serde(skip_serializing_if = "Option::is_none")]
    outlook: Option<Value>,
    #[serde(skip_serializing_if = "<[_]>::is_empty")]
    caveats: &'a [Caveat],
    #[serde(skip_serializing_if = "Option::is_none")]
    failed_by_strict: Option<bool>,
}

/// The best fix of a problem.
#[derive(Serialize)]
struct ProposedFix {
    #[serde(flatten)]
    trial: Value,
    leaves: Vec<Value>,
}

/// Renders all outcomes as indented JSON with sorted keys and a trailing newline.
pub(super) fn render(outcomes: &[Outcome]) -> String {
    let value = match outcomes {
        [Outcome::Ran(report)] => json!(Run::of(report)),
        _ => of_several(outcomes),
    };
    // Keys of `Value` are sorted; alternate display is indented.
    format!("{value:#}\n")
}

fn of_several(outcomes: &[Outcome]) -> Value {
    let mut runs = Vec::new();
    let mut unloadable = Vec::new();
    for outcome in outcomes {
        match outcome {
            Outcome::Ran(report) => runs.push(Run::of(report)),
            Outcome::Unloadable { scenario, problem }
            | Outcome::Skipped {
                scenario,
                reason: problem,
            } => {
                unloadable.push(json!({ "scenario": scenario, "problem": problem }));
            }
        }
    }
    json!({ "format": FORMAT, "runs": runs, "unloadable": unloadable })
}

impl<'a> Run<'a> {
    fn of(report: &'a Report) -> Self {
        let findings = &report.findings;
        let problems = findings.problems.iter();
        let symptoms = findings.symptoms.iter().map(|it| of_symptom(it, report));
        Self {
            report,
            answer: Answer::of(report).json(),
            problems: problems.map(|it| of_problem(it, report)).collect(),
            replays: json!({
                "count": findings.replays,
                "events": findings.events,
                "coarse": findings.is_coarse,
                "problems": symptoms.collect::<Vec<_>>(),
            }),
            outlook: outlook::json(&findings.outlook),
            caveats: &report.caveats,
            failed_by_strict: report.is_strict.then(|| report.fails_by_caveats()),
        }
    }
}

/// The replays of a symptom, with its first problem's fixes.
fn of_symptom(tested: &TestedFinding, report: &Report) -> Value {
    let symptom = tested.finding.symptom;
    let first = report.findings.problems.iter().find(|it| {
        it.lead().symptom == symptom || it.trials.iter().any(|trial| trial.symptom == symptom)
    });
    let trials = first.iter().flat_map(|it| &it.trials);
    let own = trials.filter(|it| it.symptom == symptom);
    let fixes: Vec<_> = own.map(|it| report.tried(it).json()).collect();
    report
        .replays(symptom, &tested.causes)
        .json(tested.finding.role, &fixes)
}

fn of_problem(tested: &TestedProblem, report: &Report) -> Value {
    let harms = tested.problem.harms.iter();
    let fix = tested.proposed_fix().map(|trial| ProposedFix {
        trial: report.tried(trial).json(),
        leaves: trial.leaves.iter().copied().map(of_harm).collect(),
    });
    json!({
        "causes": tested.faults.iter().map(fault_json).collect::<Vec<_>>(),
        "bottleneck": tested.bottleneck.binding().map(|it| it.limit.name()),
        "harms": harms.map(|it| of_harm((it.symptom, it.amount))).collect::<Vec<_>>(),
        "fix": fix,
    })
}

fn of_harm((symptom, amount): (Symptom, u64)) -> Value {
    json!({ "symptom": harms::name(symptom), "amount": amount })
}

impl Serialize for Totals {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        let of_clients = |count: u64| (!self.has_real_clients).then_some(count);
        let fields = json!({
            "records_sent": self.records_sent,
            "records_acked": self.records_acked,
            "records_failed": of_clients(self.records_failed),
            "records_failed_present": of_clients(self.records_failed_present),
            "records_refused": of_clients(self.records_refused),
            "refusals": of_clients(self.refusals),
            "records_abandoned": of_clients(self.records_abandoned),
            "records_under_way": self.records_under_way,
            "records_lost_acknowledged": self.records_lost_acknowledged,
            "records_duplicated": self.records_duplicated,
            "records_reordered": self.records_reordered,
            "records_aborted_acknowledged": self.records_aborted_acknowledged,
            "records_late": of_clients(self.records_late),
            "records_unsent": of_clients(self.records_unsent),
            "records_unsent_backlog": of_clients(self.records_unsent_backlog),
        });
        fields.serialize(serializer)
    }
}

impl Serialize for Fates {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        let of_clients = |count: u64| (!self.has_real_clients).then_some(count);
        let fields = json!({
            "records_acked_present": self.records_acked_present,
            "records_lost_acknowledged": self.records_lost_acknowledged,
            "records_unconfirmed": self.records_unconfirmed,
            "records_failed_absent": of_clients(self.records_failed_absent),
            "records_failed_present": of_clients(self.records_failed_present),
            "records_abandoned_absent": of_clients(self.records_abandoned_absent),
            "records_abandoned_present": of_clients(self.records_abandoned_present),
            "records_refused": of_clients(self.records_refused),
            "records_under_way": self.records_under_way,
            "records_duplicated": self.records_duplicated,
            "duplicated": self.duplicated,
            "records_reordered": self.records_reordered,
            "records_unsent": of_clients(self.records_unsent),
            "records_unsent_backlog": of_clients(self.records_unsent_backlog),
        });
        fields.serialize(serializer)
    }
}

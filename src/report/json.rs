//! The JSON report format.
//!
//! One run is one object; several are `{"format": 1, "runs": […], "unloadable": […]}`.

use serde_json::{Value, json};

use super::answer::Answer;
use super::model::FORMAT;
use super::{Details, Outcome, Report};

/// Renders all outcomes as indented JSON with sorted keys and a trailing newline.
pub(super) fn render(outcomes: &[Outcome], details: &[Details]) -> String {
    let value = match outcomes {
        [Outcome::Ran(report)] => of_run(report, details.first()),
        _ => of_several(outcomes, details),
    };
    // Keys of `Value` are sorted; alternate display is indented.
    format!("{value:#}\n")
}

fn of_run(report: &Report, details: Option<&Details>) -> Value {
    let mut value = json!(report);
    if let Some(details) = details {
        details.extend(&mut value);
        value["answer"] = Answer::of(report, details).json();
    }
    value
}

fn of_several(outcomes: &[Outcome], details: &[Details]) -> Value {
    let mut runs = Vec::new();
    let mut unloadable = Vec::new();
    for (index, outcome) in outcomes.iter().enumerate() {
        match outcome {
            Outcome::Ran(report) => runs.push(of_run(report, details.get(index))),
            Outcome::Unloadable { scenario, problem } => {
                unloadable.push(json!({ "scenario": scenario, "problem": problem }));
            }
        }
    }
    json!({ "format": FORMAT, "runs": runs, "unloadable": unloadable })
}

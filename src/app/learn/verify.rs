//! `kdrill learn --verify`: checks that each challenge's solution passes, that wrong answers and
//! doing nothing fail, and that exactly one prediction is right.

use std::ops::Range;

use super::Course;
use crate::app::print;
use crate::insight::verdict::expect::judge::Outcome;
use crate::os::Exit;
use crate::os::interrupt::Interrupted;
use crate::os::progress::supervise;
use crate::scenario::Scenario;
use crate::scenario::challenge::{Challenge, TimedLine};
use crate::session::challenge::{Assessment, Check, outcome};
use crate::session::{Memory, Session};
use crate::text::strings::{append, escaped};

/// A property of a sound challenge, and the evidence for it or against it.
type Property = (&'static str, Result<String, String>);

impl Course {
    /// Verifies the challenges at these indices, and prints each result as it comes.
    pub(crate) fn verify(&self, indices: Range<usize>) -> Exit {
        let mut exit = Exit::Held;
        let mut sound = 0;
        let all = indices.len();
        for index in indices {
            let name = &self.entries[index].name;
            let Ok((scenario, challenge)) = self.load(index) else {
                exit = exit.merge(Exit::Usage);
                continue;
            };
            let progress = supervise(name, None);
            let Ok(findings) = findings(&scenario, &challenge) else {
                return Exit::Interrupted;
            };
            drop(progress);
            let mut text = format!("{} {}\n", index + 1, escaped(name));
            for (property, result) in &findings {
                let (word, evidence) = match result {
                    Ok(evidence) => ("ok", escaped(evidence)),
                    Err(evidence) => ("FAILED", escaped(evidence)),
                };
                append(
                    &mut text,
                    format_args!("  {word:<6}  {property}: {evidence}\n"),
                );
            }
            if findings.iter().all(|it| it.1.is_ok()) {
                sound += 1;
            } else {
                exit = exit.merge(Exit::Failed);
            }
            exit = exit.merge(print(&text));
        }
        exit.merge(print(&format!("\n{sound} of {all} verified.\n")))
    }
}

fn findings(scenario: &Scenario, challenge: &Challenge) -> Result<Vec<Property>, Interrupted> {
    let start = |scenario: Scenario| Session::open(scenario, Memory::ForwardsOnly);
    let play = |lines: &[TimedLine]| {
        let session = start(scenario.clone()).with_lines(lines)?;
        session.assess(challenge).map_err(|it| it.to_string())
    };
    let (choices, unchanged) = outcome(scenario, challenge)?;
    let idle = start(scenario.without_producers()).assess(challenge)?;
    let solution = play(&challenge.solution).and_then(|it| {
        if it.is_solved() {
            Ok(described(it.goals.iter()))
        } else {
            Err(described(it.failures()))
        }
    });
    let wrong = play(&challenge.wrong).and_then(|it: Assessment| missed(it.failures()));
    let mut findings = vec![
        ("one choice is right", prediction(&choices)),
        ("the solution passes", solution),
        ("the wrong answer fails", wrong),
        ("doing nothing fails", missed(unchanged.iter())),
        ("sending nothing fails", missed(idle.goals.iter())),
    ];
    for control in &challenge.controls {
        let opens = control.variants.iter().try_for_each(|variant| {
            let change = [(control.name.clone(), variant.name.clone())];
            let changed = start(scenario.clone()).what_if(None, &change, String::new());
            let refused = |why: String| format!("{}={}: {why}", control.name, variant.name);
            changed.map(drop).map_err(|it| refused(it.message))
        });
        findings.push(("every option loads", opens.map(|()| control.name.clone())));
    }
    Ok(findings)
}

fn prediction(choices: &[Check]) -> Result<String, String> {
    let numbered = || (1..).zip(choices);
    let show = |(number, it): (usize, &Check)| {
        let verb = match it.outcome {
            Outcome::Held => "holds",
            Outcome::Failed => "fails",
            Outcome::Pending | Outcome::Inconclusive => "is undecided",
        };
        format!("{number} {verb} ({})", it.observed)
    };
    match numbered().filter(|it| it.1.holds()).collect::<Vec<_>>()[..] {
        [right] => Ok(show(right)),
        _ => Err(numbered().map(show).collect::<Vec<_>>().join("; ")),
    }
}

/// The checks that fail; it is an error if there is none.
fn missed<'a>(checks: impl Iterator<Item = &'a Check>) -> Result<String, String> {
    Some(described(checks.filter(|it| !it.holds())))
        .filter(|it| !it.is_empty())
        .ok_or_else(|| "it meets every goal".to_owned())
}

fn described<'a>(checks: impl Iterator<Item = &'a Check>) -> String {
    let texts = checks.map(|it| format!("{} ({})", it.name, it.observed));
    texts.collect::<Vec<_>>().join("; ")
}

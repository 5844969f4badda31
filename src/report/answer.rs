//! The opening of a run's report: its question and result, and the cause, replay evidence and best
//! fix of its main problems. It selects whole sentences, and never cuts one.

use serde_json::{Value, json};

use super::details::Details;
use super::replays::{capitalized, command, unbound};
use super::text::COLUMNS;
use super::{Report, result};
use crate::insight::triage::{Class, Role, Symptom};
use crate::remedy::{self, Approach};
use crate::session::replay::causes::Conclusion;
use crate::session::replay::findings::Problem;
use crate::text::strings::{append, escaped};

/// A further problem is explained only if the opening then has at most this many lines.
const LINES_MAX: usize = 26;
/// The most problems beyond those that are named with only their cause.
const SUMMARIES_MAX: usize = 2;
/// The width of the indentation and the label.
const LABEL_COLUMNS: usize = 11;
/// The most links of a chain that are stated: the direct cause, and those nearest to the root.
const LINKS_MAX: usize = 4;

/// Each part is escaped, and empty if there is nothing to say.
pub(super) struct Answer {
    question: String,
    result: String,
    /// The same with the figures that text leaves to the summary.
    full_result: String,
    /// Whole rows.
    assumptions: String,
    lesson: String,
    pub(super) main: Section,
    others: Vec<Section>,
}

/// One problem.
#[derive(Default)]
pub(super) struct Section {
    /// Its symptom, as a clause.
    symptom: String,
    /// The same with its victims and its start.
    headline: String,
    /// Sentences, the root cause first.
    pub(super) why: Vec<String>,
    replay: String,
    pub(super) fix: String,
}

impl Answer {
    pub(super) fn of(report: &Report, details: &Details) -> Self {
        let findings = &details.findings;
        // A failed expectation without a cause of its own is already in the result.
        let is_explained = |it: &&Problem| {
            !it.explained.cause.links().is_empty()
                || it.finding.symptom != Symptom::Expectations
                || findings.leading().count() == 1
        };
        let mut others: Vec<_> = findings
            .leading()
            .filter(is_explained)
            .flat_map(Problem::with_sibling)
            .map(|it| Section::of(it, details))
            .collect();
        let main = match findings.intended() {
            Some(problem) => Section::of(problem, details),
            None if others.is_empty() => Section::default(),
            None => {
                let mut main = others.remove(0);
                // Otherwise the result leaves no doubt about what is explained.
                let names_victim = findings
                    .leading()
                    .next()
                    .is_some_and(|it| matches!(it.finding.symptom, Symptom::Ending(_)));
                if !names_victim && (!others.is_empty() || details.services.len() > 1) {
                    main.why.insert(0, format!("{}.", main.headline));
                }
                main
            }
        };
        let one_line = |text: &str| escaped(&text.split_whitespace().collect::<Vec<_>>().join(" "));
        Self {
            question: one_line(&details.question),
            result: result::text(report, details),
            full_result: result::with_counts(report, details, true),
            assumptions: details.assumptions.text(),
            lesson: one_line(details.conclusion.as_deref().unwrap_or_default()),
            main,
            others,
        }
    }

    pub(super) fn json(&self) -> Value {
        let part = |text: &str| (!text.is_empty()).then(|| unbound(text));
        let others = self.others.iter().map(|it| {
            json!({
                "symptom": it.symptom,
                "why": part(&it.why.join(" ")),
                "replay": part(&it.replay),
                "fix": part(&it.fix),
            })
        });
        json!({
            "question": part(&self.question),
            "result": self.full_result,
            "lesson": part(&self.lesson),
            "why": part(&self.main.why.join(" ")),
            "replay": part(&self.main.replay),
            "fix": part(&self.main.fix),
            "also": others.collect::<Vec<_>>(),
        })
    }

    pub(super) fn write(&self, text: &mut String) {
        let mut opening = [
            row("Asked", &self.question),
            row("Result", &self.result),
            self.assumptions.clone(),
            row("Lesson", &self.lesson),
            self.main.rows(),
        ]
        .concat();
        let mut unexplained = Vec::new();
        for section in &self.others {
            let rows = row("Also", &format!("{}.", section.headline)) + &section.rows();
            if unexplained.is_empty() && opening.lines().count() + rows.lines().count() <= LINES_MAX
            {
                opening += &rows;
            } else {
                let root = section.why.first().map_or("", String::as_str);
                unexplained.push(format!("{}. {root}", section.headline));
            }
        }
        for (index, summary) in unexplained.iter().enumerate() {
            if index == SUMMARIES_MAX {
                opening += &row(
                    "Also",
                    &format!("{} more below.", unexplained.len() - index),
                );
                break;
            }
            opening += &row("Also", summary);
        }
        *text += &opening;
    }
}

impl Section {
    fn of(problem: &Problem, details: &Details) -> Self {
        let replays = details.replays(problem);
        Self {
            symptom: replays.share(None),
            headline: match replays.share(problem.victims.as_deref()) {
                text if matches!(problem.finding.symptom, Symptom::Ending(_)) => capitalized(&text),
                text => text,
            },
            why: why(problem, details),
            replay: replays
                .evidence()
                .filter(|_| problem.finding.role == Role::Problem)
                .unwrap_or_default(),
            fix: fix(problem, details),
        }
    }

    fn rows(&self) -> String {
        [
            row("Why", &self.why.join(" ")),
            row("Replay", &self.replay),
            row("Fix", &self.fix),
        ]
        .concat()
    }
}

/// A labelled paragraph; nothing if it has no text.
fn row(mut label: &str, words: &str) -> String {
    let options = textwrap::Options::new(COLUMNS - LABEL_COLUMNS)
        .word_splitter(textwrap::WordSplitter::NoHyphenation)
        .wrap_algorithm(textwrap::WrapAlgorithm::FirstFit);
    let width = LABEL_COLUMNS - 2;
    let mut text = String::new();
    for line in textwrap::wrap(words, options)
        .iter()
        .filter(|it| !it.is_empty())
    {
        append(
            &mut text,
            format_args!(
                "  {:<width$}{}\n",
                std::mem::take(&mut label),
                unbound(line)
            ),
        );
    }
    text
}

fn why(problem: &Problem, details: &Details) -> Vec<String> {
    let Problem {
        explained, finding, ..
    } = problem;
    // A fault only sets off what a setting allows.
    let is_chance = finding.symptom.is_left_to_chance();
    let is_outside_chain =
        explained.cause.command().is_none() && explained.cause.summary().next().is_some();
    let role = if is_chance || is_outside_chain {
        "trigger"
    } else {
        "cause"
    };
    let root = match &problem.faults[..] {
        [] if matches!(problem.causes.conclusion, Conclusion::Combined(_)) => Some(format!(
            "The {role}s are several commands of the timeline together."
        )),
        [] => explained
            .cause
            .command()
            .and(explained.cause.links().last())
            .map(|it| format!("The {role}: {}.", escaped(&it.text))),
        [only] => Some(format!("The {role} is {}.", command(only))),
        [one, other] => Some(format!(
            "The {role}s are {} and {}.",
            command(one),
            command(other)
        )),
        [first, others @ ..] => Some(format!(
            "The {role}s are {} and {} more commands.",
            command(first),
            others.len()
        )),
    };
    let mut clauses: Vec<_> = explained.cause.summary().map(|it| &it.text).collect();
    if is_chance && root.is_some() {
        clauses.truncate(2);
    }
    if clauses.len() > LINKS_MAX {
        clauses.drain(1..=clauses.len() - LINKS_MAX);
    }
    let sentences = clauses.into_iter().chain(&finding.notes).map(|clause| {
        // Names, settings and metrics keep their case.
        let word = clause.split([' ', ',']).next().unwrap_or_default();
        let is_plain = word.chars().all(|it| it.is_ascii_lowercase())
            && details.names.iter().all(|it| it != word);
        escaped(&if is_plain {
            capitalized(clause)
        } else {
            clause.clone()
        }) + "."
    });
    root.into_iter().chain(sentences).collect()
}

fn fix(problem: &Problem, details: &Details) -> String {
    if problem.finding.role == Role::Intended {
        return remedy::NONE_NEEDED.to_owned();
    }
    let replays = details.replays(problem);
    let advice = problem.advice.first();
    let untested = advice.map(|it| format!("{} This advice is not replayed.", it.advice()));
    let gains = usize::from(
        !matches!(problem.finding.symptom, Symptom::Warning(_))
            && problem.finding.symptom.class() >= Class::Delivery,
    );
    let sentences = match problem.proposed_fix() {
        Some(trial) if !trial.fix.is_last_resort() => [
            Some(replays.recommendation(trial, gains)),
            problem
                .better_advice()
                .map(|it| format!("Not replayed: {}", it.advice())),
        ],
        Some(trial) => [
            problem.better_advice().and(untested),
            Some(replays.recommendation(trial, gains)),
        ],
        None if replays.is_live || advice.is_some_and(|it| it.approach() == Approach::Setting) => {
            [untested, None]
        }
        None if why(problem, details).is_empty() => {
            return "No cause was found, so no fix is proposed.".to_owned();
        }
        None => [
            Some(replays.failures()),
            advice.map(|it| it.advice().to_owned()),
        ],
    };
    sentences
        .into_iter()
        .flatten()
        .collect::<Vec<_>>()
        .join(" ")
}

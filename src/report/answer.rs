//! The opening of a report: what was asked, what happened, why, and what helps.

use serde::Serialize;

use super::text::COLUMNS;
use super::{Details, Report};
use crate::insight::comparison::Measure;
use crate::insight::events::message::count;
use crate::insight::why::Link;
use crate::session::replay::Symptom;
use crate::session::replay::findings::Problem;
use crate::session::replay::fixes::Verdict;
use crate::text::number;
use crate::text::strings::{escaped, listed};

/// The report has two lines before these.
const LINES_MAX: usize = 10;
/// Columns of the indentation and a label.
const LABEL_COLUMNS: usize = 11;
/// Warnings that are named at most.
const WARNINGS_MAX: usize = 3;

/// Field names are those of the JSON format. A field is `None` if there is nothing to say.
#[derive(Serialize)]
pub(super) struct Answer {
    question: Option<String>,
    result: String,
    why: Option<String>,
    replay: Option<String>,
    fix: Option<String>,
    #[serde(skip)]
    links: Vec<String>,
}

impl Answer {
    pub(super) fn of(report: &Report, details: &Details) -> Self {
        let main = details.findings.problems.first();
        let links = main.map_or_else(Vec::new, |problem| links(problem, report, details));
        let question = details
            .question
            .split_whitespace()
            .collect::<Vec<_>>()
            .join(" ");
        Self {
            question: (!question.is_empty()).then(|| escaped(&question)),
            result: result(report, details),
            why: (!links.is_empty()).then(|| links.join(" ← ")),
            replay: main.and_then(|problem| details.replays(problem).causes().into_iter().next()),
            fix: main.and_then(|problem| fix(problem, details)),
            links,
        }
    }

    /// At most [`LINES_MAX`] lines. The sections of the report have what does not fit.
    pub(super) fn write(&self, text: &mut String) {
        let result = Some(self.result.clone());
        let rows = [
            ("Asked", &self.question, 2),
            ("Result", &result, 3),
            ("Why", &self.why, 3),
            ("Replay", &self.replay, 3),
            ("Fix", &self.fix, 3),
        ];
        let lines = |words: &Option<String>| words.as_deref().map_or(0, |it| wrapped(it).len());
        let mut heights = rows.map(|(_, words, most)| lines(words).min(most));
        // Lines come off the question first, and off the fix last.
        for (row, least) in [(2, 2), (0, 1), (1, 2), (3, 2), (4, 2)] {
            if heights.iter().sum::<usize>() > LINES_MAX {
                heights[row] = heights[row].min(least);
            }
        }
        for ((label, words, _), height) in rows.into_iter().zip(heights) {
            let words = match words {
                Some(_) if words == &self.why => &shortened(&self.links, height),
                Some(words) => words,
                None => continue,
            };
            for (index, line) in clipped(words, height).iter().enumerate() {
                let label = if index == 0 { label } else { "" };
                *text += &format!("  {label:<0$}{line}\n", LABEL_COLUMNS - 2);
            }
        }
    }
}

fn wrapped(words: &str) -> Vec<String> {
    let options = textwrap::Options::new(COLUMNS - LABEL_COLUMNS)
        .word_splitter(textwrap::WordSplitter::NoHyphenation)
        .wrap_algorithm(textwrap::WrapAlgorithm::FirstFit);
    textwrap::wrap(words, options)
        .into_iter()
        .map(Into::into)
        .collect()
}

/// Cut after the last word that fits.
fn clipped(words: &str, height: usize) -> Vec<String> {
    let mut lines = wrapped(words);
    if lines.len() > height {
        lines.truncate(height);
        if let Some(last) = lines.last_mut() {
            let is_full = last.chars().count() + 2 > COLUMNS - LABEL_COLUMNS;
            last.truncate(last.rfind(' ').filter(|_| is_full).unwrap_or(last.len()));
            last.push_str(" …");
        }
    }
    lines
}

/// The root, and as many of the first links as fit.
fn shortened(links: &[String], height: usize) -> String {
    let (root, before) = links
        .split_last()
        .map_or(("", links), |(root, before)| (root, before));
    let with = |kept: usize| {
        let gap = (kept < before.len()).then_some("…");
        let parts: Vec<_> = before[..kept]
            .iter()
            .map(String::as_str)
            .chain(gap)
            .chain([root])
            .collect();
        parts.join(" ← ")
    };
    let mut candidates = (1..=before.len()).rev().map(with);
    let fitting = candidates.find(|words| wrapped(words).len() <= height);
    fitting.unwrap_or_else(|| match before.first() {
        Some(first) if wrapped(root).len() < height => {
            format!(
                "{} ← {root}",
                clipped(
                    first,
                    height - wrapped(&format!("← {root}")).len().min(height - 1)
                )
                .join(" ")
            )
        }
        _ => root.to_owned(),
    })
}

fn result(report: &Report, details: &Details) -> String {
    let (mut harms, mut warnings) = (Vec::new(), Vec::new());
    for problem in &details.findings.problems {
        match problem.symptom {
            Symptom::Records(Measure::Refused) => {
                harms.push(format!("{} refused", count(problem.amount, "send() call")));
            }
            Symptom::Records(measure) => {
                harms.push(format!(
                    "{} {}",
                    number::count(problem.amount),
                    measure.label()
                ));
            }
            Symptom::Warning(kind) => warnings.push(kind.name()),
            Symptom::Expectations => {}
        }
    }
    let is_troubled = !harms.is_empty() || !warnings.is_empty();
    let mut records = vec![format!(
        "{} acknowledged",
        count(report.totals.records_acked, "record")
    )];
    // Brokers cannot see what a real client gives up.
    if harms.is_empty() && details.real_clients.is_none() {
        records.push("none harmed".to_owned());
    }
    records.extend(harms.iter().cloned());
    let waiting = [
        (details.unsent().total(), "never sent"),
        (report.totals.records_under_way, "pending"),
    ];
    for (amount, what) in waiting
        .into_iter()
        .filter(|&(amount, _)| is_troubled && amount > 0)
    {
        records.push(format!("{} {what}", number::count(amount)));
    }
    let mut sentences = vec![records.join(", ")];
    if harms.is_empty() && !warnings.is_empty() {
        let more = format!("{} more", warnings.len().saturating_sub(WARNINGS_MAX));
        if warnings.len() > WARNINGS_MAX {
            warnings.splice(WARNINGS_MAX.., [more.as_str()]);
        }
        sentences.push(format!("Warned of {}", listed(&warnings, "and")));
    }
    let total = report.expectations.len() as u64;
    let unmet = [(Some(false), "failed"), (None, "inconclusive")]
        .into_iter()
        .find_map(|(held, word)| {
            let mut unmet = report.expectations.iter().filter(|it| it.held == held);
            let name = escaped(&unmet.next()?.name);
            let (number, all) = (unmet.count() + 1, count(total, "expectation"));
            Some(format!(
                "{number} of {all} {word}: \"{name}\"{}",
                if number > 1 { " and more" } else { "" }
            ))
        });
    match unmet {
        Some(unmet) => sentences.insert(0, unmet),
        None if total > 0 => sentences.push(format!("{} held", count(total, "expectation"))),
        None => {}
    }
    sentences.join(". ") + "."
}

/// The chain of the problem's largest part.
fn links(problem: &Problem, report: &Report, details: &Details) -> Vec<String> {
    let findings = &details.findings;
    let mut warnings = report
        .warnings
        .iter()
        .zip(&details.warnings)
        .zip(&findings.warnings);
    let warning = match problem.symptom {
        Symptom::Records(measure) => {
            let of_kind = findings
                .diagnoses
                .iter()
                .filter(|it| it.harm.harm.measure() == measure);
            let largest = of_kind.rev().max_by_key(|it| it.harm.records);
            return largest.map_or_else(Vec::new, |it| {
                it.explained.links.iter().map(text_of).collect()
            });
        }
        Symptom::Warning(kind) => warnings.find(|((_, details), _)| details.kind == Some(kind)),
        // Only a warning with the same cause explains a failed expectation.
        Symptom::Expectations => problem.causes.effects.first().and_then(|&(fault, _)| {
            warnings.find(|(_, explained)| explained.attribution.fault == Some(fault))
        }),
    };
    let Some(((warning, _), explained)) = warning else {
        return Vec::new();
    };
    let root = explained
        .links
        .last()
        .filter(|root| !warning.text.contains(&root.text));
    [escaped(&warning.text)]
        .into_iter()
        .chain(root.map(text_of))
        .collect()
}

fn text_of(link: &Link) -> String {
    escaped(&link.text)
}

/// The best fix of the main problem, or else of a warning if no record was harmed.
fn fix(main: &Problem, details: &Details) -> Option<String> {
    let is_harm = matches!(main.symptom, Symptom::Records(_));
    let problems = details
        .findings
        .problems
        .iter()
        .take(if is_harm { 1 } else { usize::MAX });
    let trials =
        problems.flat_map(|problem| problem.trials.iter().map(move |trial| (problem, trial)));
    let best = |verdict| trials.clone().find(|(_, trial)| trial.verdict == verdict);
    if let Some((problem, trial)) = best(Verdict::Helps).or_else(|| best(Verdict::Untested)) {
        return Some(details.replays(problem).trial(trial));
    }
    let tried: Vec<_> = trials
        .map(|(_, trial)| escaped(&trial.fix.label()))
        .collect();
    let advice = details
        .warnings
        .iter()
        .find(|it| it.kind.map(Symptom::Warning) == Some(main.symptom));
    match (&tried[..], advice) {
        ([_, ..], _) => Some(format!(
            "No setting that was tried helps: {}.",
            tried.join(", ")
        )),
        ([], Some(warning)) => Some(format!("Untested advice: {}", warning.fix)),
        ([], None) if details.real_clients.is_some() => None,
        ([], None) => Some("kdrill knows no setting that prevents this.".to_owned()),
    }
}

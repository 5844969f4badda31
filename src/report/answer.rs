//! The summary at the top of a run's report: question, result, cause, replay evidence and best fix.

use serde_json::{Value, json};

use super::replays::unbound;
use super::text::COLUMNS;
use super::{Details, Report, latency};
use crate::insight::caveat::CaveatKind;
use crate::insight::comparison::Measure;
use crate::insight::events::message::count;
use crate::insight::monitor::and_more;
use crate::insight::warning::WarningKind::{SkewedPartitions, StickySkew};
use crate::insight::why::Link;
use crate::session::replay::Symptom;
use crate::session::replay::findings::{Problem, Revised};
use crate::session::replay::fixes::Verdict;
use crate::text::number;
use crate::text::strings::{append, escaped, listed};

/// The most lines of the summary. The report has two more lines before them.
const LINES_MAX: usize = 10;
/// Line limits for the five parts, tried in order. The last layout always fits.
const HEIGHTS: [[usize; 5]; 5] = [
    [2, 3, 3, 3, 3],
    [2, 3, 3, 2, 3],
    [2, 3, 2, 2, 3],
    [1, 3, 2, 2, 3],
    [1, 3, 2, 2, 2],
];
/// The width of the indentation and the label.
const LABEL_COLUMNS: usize = 11;
/// The most warnings that are named.
const WARNINGS_MAX: usize = 3;

/// Each part is escaped, and empty if there is nothing to say.
pub(super) struct Answer {
    question: String,
    result: String,
    /// Continues `result`, and is never cut.
    notes: Vec<String>,
    /// From the direct cause to the root.
    pub(super) links: Vec<String>,
    /// Sentences, the conclusion first.
    pub(super) replays: Vec<String>,
    pub(super) fix: String,
}

impl Answer {
    pub(super) fn of(report: &Report, details: &Details) -> Self {
        let main = details.findings.problems.first();
        let question: Vec<_> = details.question.split_whitespace().collect();
        Self {
            question: escaped(&question.join(" ")),
            result: result(report, details),
            notes: latency::sentences(&details.services)
                .chain(untested(details))
                .map(|it| it + ".")
                .collect(),
            links: main.map_or_else(Vec::new, |problem| links(problem, report, details)),
            replays: main.map_or_else(Vec::new, |problem| replays(problem, details)),
            fix: main
                .and_then(|problem| fix(problem, details))
                .unwrap_or_default(),
        }
    }

    pub(super) fn result(&self) -> String {
        [std::slice::from_ref(&self.result), &self.notes]
            .concat()
            .join(" ")
    }

    pub(super) fn json(&self) -> Value {
        let part = |text: &str| (!text.is_empty()).then(|| unbound(text));
        json!({
            "question": part(&self.question),
            "result": self.result(),
            "why": part(&self.links.join(" ← ")),
            "replay": part(&self.replays.join(" ")),
            "fix": part(&self.fix),
        })
    }

    /// At most [`LINES_MAX`] lines, and those of `notes`. Later sections have the rest.
    pub(super) fn write(&self, text: &mut String) {
        let rows = |[question, result, why, replay, fix]: [usize; 5]| {
            [
                ("Asked", clipped(&self.question, question)),
                ("Result", clipped(&self.result, result)),
                ("Why", clipped(&shortened(&self.links, why), why)),
                ("Replay", clipped(&leading(&self.replays, replay), replay)),
                ("Fix", clipped(&self.fix, fix)),
            ]
        };
        let fitting = HEIGHTS
            .into_iter()
            .map(rows)
            .find(|rows| rows.iter().map(|(_, lines)| lines.len()).sum::<usize>() <= LINES_MAX);
        let mut rows = fitting.unwrap_or_default();
        let [_, (_, result), ..] = &mut rows;
        result.extend(clipped(&self.notes.join(" "), usize::MAX));
        for (label, lines) in rows {
            for (index, line) in lines.iter().enumerate() {
                let label = if index == 0 { label } else { "" };
                let width = LABEL_COLUMNS - 2;
                append(text, format_args!("  {label:<width$}{}\n", unbound(line)));
            }
        }
    }
}

/// As many of the first sentences as fit, and at least one.
fn leading(sentences: &[String], height: usize) -> String {
    let mut candidates = (2..=sentences.len())
        .rev()
        .map(|kept| sentences[..kept].join(" "));
    let fitting = candidates.find(|words| wrapped(words).len() <= height);
    fitting.or(sentences.first().cloned()).unwrap_or_default()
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

/// Wraps to at most `height` lines, cutting after the last word that fits.
fn clipped(words: &str, height: usize) -> Vec<String> {
    let mut lines = wrapped(words);
    lines.retain(|line| !line.is_empty());
    if lines.len() > height {
        lines.truncate(height);
        if let Some(last) = lines.last_mut() {
            let is_full = last.chars().count() + 2 > COLUMNS - LABEL_COLUMNS;
            last.truncate(last.rfind(' ').filter(|_| is_full).unwrap_or(last.len()));
            // One word, such as a reassignment's JSON, can fill the line.
            *last = last.chars().take(COLUMNS - LABEL_COLUMNS - 2).collect();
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
    fitting.unwrap_or_else(|| {
        let root_text = format!("← {root}");
        match (
            before.first(),
            height.saturating_sub(wrapped(&root_text).len()),
        ) {
            (Some(first), left @ 1..) => format!("{} {root_text}", clipped(first, left).join(" ")),
            _ => root.to_owned(),
        }
    })
}

fn result(report: &Report, details: &Details) -> String {
    let mut harms = Vec::new();
    let mut warnings = Vec::new();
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
            Symptom::Unsent | Symptom::Stuck | Symptom::Late | Symptom::Expectations => {}
        }
    }
    if details.offsets_skipped > 0 {
        harms.push(format!(
            "{} skipped by consumers",
            count(details.offsets_skipped, "offset")
        ));
    }
    let is_troubled = !details.findings.problems.is_empty();
    let mut records = vec![format!(
        "{} acknowledged",
        count(report.totals.records_acked, "record")
    )];
    // Brokers cannot see the records that a real client drops.
    if harms.is_empty() && details.real_clients.is_none() {
        let is_delayed = latency::sentences(&details.services).next().is_some();
        let clause = if is_delayed {
            "none failed or lost"
        } else {
            "none harmed"
        };
        records.push(clause.to_owned());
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
    match unmet(report) {
        Some(unmet) => sentences.insert(0, unmet),
        None if total > 0 => sentences.push(format!("{} held", count(total, "expectation"))),
        None => {}
    }

    sentences.join(". ") + "."
}

/// The sentence on failed expectations, or else on inconclusive ones.
fn unmet(report: &Report) -> Option<String> {
    let total = report.expectations.len() as u64;
    [(Some(false), "failed"), (None, "inconclusive")]
        .into_iter()
        .find_map(|(held, word)| {
            let mut unmet = report.expectations.iter().filter(|it| it.held == held);
            let name = clipped(&escaped(&unmet.next()?.name), 1).concat();
            let number = unmet.count() + 1;
            let all = count(total, "expectation");
            Some(format!(
                "{number} of {all} {word}: \"{name}\"{}",
                if number > 1 { " and more" } else { "" }
            ))
        })
}

/// Sentences on the commands and expectations that the run did not test.
fn untested(details: &Details) -> impl Iterator<Item = String> {
    let caveats = || details.caveats.iter();
    let commands: Vec<_> = caveats().filter(|it| it.is_about_command()).collect();
    let commands = commands
        .first()
        .map(|first| and_more(&first.summary, commands.len()));
    let left_out = caveats()
        .filter(|it| it.kind == CaveatKind::ExpectationLeftOut)
        .count() as u64;
    let left_out = (left_out > 0).then(|| format!("{} left out", count(left_out, "expectation")));
    let on_latency: Vec<_> = caveats().filter(|it| it.is_about_latency()).collect();
    let on_latency = on_latency
        .first()
        .map(|first| and_more(&first.summary, on_latency.len()));
    on_latency.into_iter().chain(left_out).chain(commands)
}

/// The causes of the main problem, and those of unsent records if there are more of them.
fn replays(main: &Problem, details: &Details) -> Vec<String> {
    let mut sentences = details.replays(main).causes();
    let unsent = details.problem(Symptom::Unsent).filter(|unsent| {
        let is_harm = matches!(main.symptom, Symptom::Records(_));
        is_harm && unsent.problem.amount > main.amount && !unsent.problem.causes.effects.is_empty()
    });
    if let Some(first) = unsent.and_then(|unsent| unsent.causes().into_iter().next()) {
        sentences.insert(sentences.len().min(1), first);
    }
    sentences
}

/// The causal chain of the problem's largest part.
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
            let main = problem.causes.effects.first().map(|&(fault, _)| fault);
            let rank = |it: &&Revised| (it.harm.records, it.explained.attribution.fault == main);
            let largest = of_kind.rev().max_by_key(rank);
            return largest.map_or_else(Vec::new, |it| {
                it.explained.links.iter().map(text_of).collect()
            });
        }
        Symptom::Unsent | Symptom::Stuck | Symptom::Late => {
            let links = problem.explained.iter().flat_map(|it| &it.links);
            return links.map(text_of).collect();
        }
        Symptom::Warning(kind) => warnings.find(|((_, details), _)| details.kind == Some(kind)),
        // A warning explains a failed expectation only if it has the same cause.
        Symptom::Expectations => problem.causes.effects.first().and_then(|&(fault, _)| {
            warnings.find(|(_, explained)| explained.attribution.fault == Some(fault))
        }),
    };
    let Some(((warning, _), explained)) = warning else {
        // Late records can also explain a failed expectation.
        let fault = problem.causes.effects.first().map(|&(fault, _)| fault);
        let late = details
            .problem(Symptom::Late)
            .and_then(|it| it.problem.explained.as_ref());
        let late = late.filter(|it| fault.is_some() && it.attribution.fault == fault);
        return late.iter().flat_map(|it| &it.links).map(text_of).collect();
    };
    // The text of these warnings already has the reason.
    let is_skew = matches!(
        problem.symptom,
        Symptom::Warning(SkewedPartitions | StickySkew)
    );
    let root = explained
        .root()
        .filter(|_| !is_skew || explained.attribution.fault.is_some());
    [escaped(&warning.text)]
        .into_iter()
        .chain(root.map(text_of))
        .collect()
}

fn text_of(link: &Link) -> String {
    escaped(&link.text)
}

/// The best fix of the main problem, or else of a warning if no record was harmed or late.
fn fix(main: &Problem, details: &Details) -> Option<String> {
    let is_harm = matches!(main.symptom, Symptom::Records(_) | Symptom::Late);
    let problems = details
        .findings
        .problems
        .iter()
        .take(if is_harm { 1 } else { usize::MAX });
    let trials =
        problems.flat_map(|problem| problem.trials.iter().map(move |trial| (problem, trial)));
    let best = |verdict| trials.clone().find(|(_, trial)| trial.verdict == verdict);
    let text = |verdict| {
        let (problem, trial) = best(verdict)?;
        // For a warning, also name one measure that improves.
        Some(details.replays(problem).trial(trial, usize::from(!is_harm)))
    };
    let found = text(Verdict::Helps)
        .or_else(|| details.replays(main).undo())
        .or_else(|| text(Verdict::Inconclusive))
        .or_else(|| text(Verdict::Untested));
    if found.is_some() {
        return found;
    }
    let tried: Vec<_> = trials
        .map(|(_, trial)| escaped(&trial.fix.label()))
        .collect();
    let advice = details
        .findings
        .problems
        .iter()
        .filter(|_| !is_harm)
        .find_map(|problem| {
            let mut warnings = details.warnings.iter();
            warnings.find(|it| it.kind.map(Symptom::Warning) == Some(problem.symptom))
        });
    match (&tried[..], advice) {
        ([_, ..], _) => Some(format!(
            "No setting that was tried helps: {}.",
            tried.join(", ")
        )),
        ([], Some(warning)) => Some(format!("Untested advice: {}", warning.fix)),
        ([], None) if details.real_clients.is_some() => None,
        ([], None) => Some("No setting is known to prevent this.".to_owned()),
    }
}

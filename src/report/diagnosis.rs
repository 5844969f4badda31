//! A report's Diagnosis section: the causal chain for each kind of harm to records, such as loss.

use std::cmp::Reverse;
use std::fmt::Write as _;

use serde::Serialize;

use super::Details;
use super::model::rounded;
use super::text::line;
use crate::compact::Sort;
use crate::insight::names;
use crate::insight::triage::{Class, Role, Symptom};
use crate::insight::why::Link;
use crate::session::replay::causes::{Attribution, Conclusion};
use crate::session::replay::chains::Revised;
use crate::session::replay::findings::Findings;
use crate::sim::config::Config;
use crate::sim::fact::ErrorClass;
use crate::text::strings::escaped;

/// The most chains that the text report shows for one kind of harm.
const CHAINS_MAX: usize = 6;

/// One kind of harm with one cause. Field names are those of the JSON format.
#[derive(Clone, Debug, Serialize)]
pub(super) struct Diagnosis {
    kind: &'static str,
    error: Option<&'static str>,
    producers: Vec<String>,
    records: u64,
    first_seconds: f64,
    last_seconds: f64,
    /// The harm first, and its root cause last.
    chain: Vec<Step>,
    replay: Status,
    #[serde(skip)]
    symptom: Symptom,
}

#[derive(Clone, Debug, Serialize)]
struct Step {
    seconds: Option<f64>,
    text: String,
}

/// Whether replays confirmed the root cause of a chain.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize)]
#[serde(rename_all = "kebab-case")]
pub(super) enum Status {
    Confirmed,
    Unconfirmed,
    Untested,
    NoFault,
}

impl Status {
    pub(super) fn of(attribution: Attribution, symptom: Symptom, findings: &Findings) -> Self {
        let problem = findings
            .problems
            .iter()
            .find(|problem| problem.finding.symptom == symptom);
        let Some(causes) = problem.map(|problem| &problem.causes) else {
            return Self::Untested;
        };
        match causes.conclusion {
            _ if attribution.is_confirmed => Self::Confirmed,
            Conclusion::NoFault => Self::NoFault,
            Conclusion::Untested => Self::Untested,
            _ if attribution
                .fault
                .is_some_and(|it| causes.untested.contains(&it)) =>
            {
                Self::Untested
            }
            _ => Self::Unconfirmed,
        }
    }

    /// The suffix that the text report adds to the root cause.
    pub(super) const fn note(self) -> &'static str {
        match self {
            Self::Confirmed | Self::NoFault => "",
            Self::Unconfirmed => " (not confirmed by replay)",
            Self::Untested => " (untested)",
        }
    }
}

impl Diagnosis {
    pub(super) fn new(revised: &Revised, findings: &Findings, config: &Config) -> Self {
        let Revised {
            harm: found,
            explained,
        } = revised;
        let producers = found.producers.iter();
        let symptom = Symptom::Records(found.harm.measure());
        Self {
            kind: found.harm.into(),
            error: found.harm.error().map(ErrorClass::name),
            producers: producers
                .map(|&it| names::producer(config, it).to_owned())
                .collect(),
            records: found.records,
            first_seconds: rounded(found.first.as_seconds()),
            last_seconds: rounded(found.last.as_seconds()),
            chain: [&found.headline(config)]
                .into_iter()
                .chain(explained.cause.links())
                .map(Step::of)
                .collect(),
            replay: Status::of(explained.attribution, symptom, findings),
            symptom,
        }
    }

    fn write(&self, text: &mut String) {
        let mut chain = self.chain.clone();
        if chain[0].seconds != Some(self.last_seconds) {
            let _written = write!(chain[0].text, " (until {:.3} s)", self.last_seconds);
        }
        write_chain(text, &chain, self.replay);
    }
}

impl Step {
    fn of(link: &Link) -> Self {
        Self {
            seconds: link.at.map(|at| rounded(at.as_seconds())),
            text: link.text.clone(),
        }
    }
}

/// Appends a chain, after the section's heading if it is the first.
fn write_chain(text: &mut String, chain: &[Step], status: Status) {
    *text += if text.is_empty() {
        "\nDiagnosis\n"
    } else {
        "\n"
    };
    for (depth, step) in chain.iter().enumerate() {
        let time = step
            .seconds
            .map_or_else(String::new, |it| format!("{it:.3} s"));
        let note = if depth > 0 && depth + 1 == chain.len() {
            status.note()
        } else {
            ""
        };
        let arrow = if depth == 0 { "" } else { "← " };
        line(
            text,
            &format!("  {time:>11}  {arrow}"),
            &(escaped(&step.text) + note),
        );
    }
}

/// For each kind of harm, and for unsent, stuck and late records, the chains, replays and fixes.
pub(super) fn text(details: &Details) -> String {
    let mut text = String::new();
    for problem in &details.findings.problems {
        let mut chains: Vec<_> = details.diagnosis.iter().collect();
        chains.retain(|chain| chain.symptom == problem.finding.symptom);
        chains.stable_sort_by_key(|chain| Reverse(chain.records));
        for chain in chains.iter().take(CHAINS_MAX) {
            chain.write(&mut text);
        }
        if let Some(more @ 1..) = chains.len().checked_sub(CHAINS_MAX) {
            let _written = writeln!(text, "\n               … {more} more in `--format json`");
        }
        // Late records need their own chain only if none fared worse.
        let is_shown =
            problem.finding.role == Role::Problem || problem.finding.symptom.class() < Class::Delay;
        if let Some(headline) = problem.finding.stall_text().filter(|_| is_shown) {
            let explained = &problem.explained;
            let mut chain = vec![Step {
                seconds: None,
                text: headline,
            }];
            chain.extend(explained.cause.links().iter().map(Step::of));
            let status = Status::of(
                explained.attribution,
                problem.finding.symptom,
                &details.findings,
            );
            write_chain(&mut text, &chain, status);
        } else if chains.is_empty() {
            continue;
        }
        details
            .replays(problem)
            .write(&mut text, |label| format!("  {label:>11}  "));
    }
    text
}

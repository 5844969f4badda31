//! A report's Diagnosis section: the causal chain for each kind of harm to records, such as loss.

use std::cmp::Reverse;
use std::fmt::Write as _;

use serde::Serialize;

use super::model::rounded;
use super::text::line;
use super::{Report, harms};
use crate::compact::Sort;
use crate::experiment::replay::causes::{Attribution, Conclusion};
use crate::experiment::replay::chains::{Explained, Revised};
use crate::experiment::replay::findings::Findings;
use crate::experiment::replay::fixes::{FixVerdict, Trial};
use crate::insight::diagnosis::triage::{Class, Role, Symptom};
use crate::insight::diagnosis::why::Link;
use crate::insight::observation::names;
use crate::sim::config::Config;
use crate::sim::fact::ErrorClass;
use crate::text::clock::Clock;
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
    #[serde(skip)]
    explained: Explained,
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
        let Some(causes) = findings.of_symptom(symptom).map(|it| &it.causes) else {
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
            explained: explained.clone(),
        }
    }

    /// The harm, with its end.
    fn headline(&self, clock: Clock) -> Step {
        let mut headline = self.chain[0].clone();
        if headline.seconds != Some(self.last_seconds) {
            let _written = write!(
                headline.text,
                " (until {})",
                clock.precise(self.last_seconds)
            );
        }
        headline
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

/// The outcomes of one root, and the chain of the first of them.
struct Group<'a> {
    headlines: Vec<Step>,
    explained: &'a Explained,
    status: Status,
    /// The index of its symptom.
    symptom: usize,
}

impl Group<'_> {
    fn has_root_of(&self, other: &Self) -> bool {
        match [self, other].map(|it| it.explained.attribution.fault) {
            // Two services can each have a setting of the same kind.
            [None, None] => {
                self.symptom != other.symptom
                    && self.explained.cause.has_root_of(&other.explained.cause)
            }
            [one, two] => one == two,
        }
    }

    /// Whether only its command sets it apart from an earlier chain.
    fn repeats(&self, earlier: &Self) -> bool {
        let [own, other] = [self, earlier].map(|it| &it.explained.cause);
        own.command().is_some()
            && own.mechanisms().next().is_some()
            && own.mechanisms().eq(other.mechanisms())
    }

    fn write(&self, text: &mut String, links: &[Link], clock: Clock) {
        *text += if text.is_empty() {
            "\nDiagnosis\n"
        } else {
            "\n"
        };
        let width = clock.precise(0.0).len().max(11);
        let mut row = |step: &Step, arrow, note| {
            let time = step
                .seconds
                .map_or_else(String::new, |it| clock.precise(it));
            line(
                text,
                &format!("  {time:>width$}  {arrow}"),
                &(escaped(&step.text) + note),
            );
        };
        for headline in &self.headlines {
            row(headline, "", "");
        }
        for (number, link) in (1..).zip(links) {
            let note = if number == links.len() {
                self.status.note()
            } else {
                ""
            };
            row(&Step::of(link), "← ", note);
        }
    }
}

/// One group for each chain of a finding, the largest first.
fn chains_of(index: usize, report: &Report) -> Vec<Group<'_>> {
    let tested = &report.findings.symptoms[index];
    let finding = &tested.finding;
    let group = |headline, explained| Group {
        headlines: vec![headline],
        explained,
        status: Status::of(explained.attribution, finding.symptom, &report.findings),
        symptom: index,
    };
    let undated = |amount, explained| {
        let stall = finding.symptom.stall_text(amount);
        let text = stall.unwrap_or_else(|| harms::clause(finding.symptom, amount));
        group(
            Step {
                seconds: None,
                text,
            },
            explained,
        )
    };

    let is_stall = Symptom::STALLS.contains(&finding.symptom);
    if finding.role == Role::Problem && (is_stall || matches!(finding.symptom, Symptom::Ending(_)))
    {
        let problems = report.findings.problems.iter();
        let own = problems.filter(|it| it.lead().symptom == finding.symptom);
        return own
            .map(|it| undated(it.lead().amount, &it.explained))
            .collect();
    }
    // The summary has the late records, which need a chain only if none fared worse.
    if is_stall && finding.symptom.class() < Class::Delay {
        return vec![undated(finding.amount, &tested.explained)];
    }

    let mut chains: Vec<_> = report.diagnosis.iter().collect();
    chains.retain(|it| it.symptom == finding.symptom);
    chains.stable_sort_by_key(|it| Reverse(it.records));
    chains
        .iter()
        .map(|it| group(it.headline(report.timeline.clock), &it.explained))
        .collect()
}

/// The chains, replays and fixes of each problem. The lesser outcomes of a root share its chain.
pub(super) fn text(report: &Report, shown: Option<&Trial>) -> String {
    let symptoms = &report.findings.symptoms;
    let mut groups: Vec<Group<'_>> = Vec::new();
    for (index, tested) in symptoms.iter().enumerate() {
        for (rank, chain) in chains_of(index, report).into_iter().enumerate() {
            let is_lesser = rank > 0 || tested.finding.role != Role::Problem;
            match groups
                .iter_mut()
                .find(|it| is_lesser && it.has_root_of(&chain))
            {
                Some(group) => group.headlines.extend(chain.headlines),
                None => groups.push(chain),
            }
        }
    }
    let mut text = String::new();
    for own in groups.chunk_by(|a, b| a.symptom == b.symptom) {
        for (rank, group) in own.iter().enumerate().take(CHAINS_MAX) {
            let mut links = group.explained.cause.links();
            if own[..rank].iter().any(|it| group.repeats(it)) {
                links = &links[links.len() - 1..];
            }
            group.write(&mut text, links, report.timeline.clock);
        }
        if let Some(more @ 1..) = own.len().checked_sub(CHAINS_MAX) {
            let _written = writeln!(text, "\n               … {more} more in `--format json`");
        }
        let symptom = symptoms[own[0].symptom].finding.symptom;
        write_replays(&mut text, report, (symptom, shown), |label| {
            format!("  {label:>11}  ")
        });
    }
    text
}

/// Writes the causes of a symptom, and the trials of the problems that it describes, apart from the
/// one that the answer has `shown`. `head` formats a label as a line prefix.
pub(super) fn write_replays(
    text: &mut String,
    report: &Report,
    (symptom, shown): (Symptom, Option<&Trial>),
    head: impl Fn(&str) -> String,
) {
    let findings = &report.findings;
    let causes = findings
        .of_symptom(symptom)
        .map(|it| report.replays(symptom, &it.causes).causes());
    let mut label = "Replays";
    for sentence in causes.unwrap_or_default() {
        line(text, &head(std::mem::take(&mut label)), &sentence);
    }

    let problems = findings
        .problems
        .iter()
        .filter(|it| it.lead().symptom == symptom);
    let trials = problems.flat_map(|it| &it.trials);
    label = "Fixes";
    for trial in trials.filter(|&it| shown.is_none_or(|shown| !std::ptr::eq(shown, it))) {
        let tried = report.tried(trial);
        line(text, &head(std::mem::take(&mut label)), &tried.paragraph());
        if trial.verdict == FixVerdict::Helps {
            // Not wrapped, so that they can be copied.
            for argument in tried.arguments() {
                let _written = writeln!(text, "{}  {argument}", head(""));
            }
        }
    }
}

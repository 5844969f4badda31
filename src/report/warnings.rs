//! A report's Warnings section: each warning's periods, messages, cause and fix.

use serde::Serialize;

use crate::experiment::replay::chains::Explained;

use super::Report;
use super::diagnosis::{Status, write_replays};
use super::model::rounded;
use super::replays::command;
use super::text::line;
use crate::compact::Sort;
use crate::experiment::replay::findings::Findings;
use crate::experiment::replay::fixes::Trial;
use crate::experiment::replay::problem::TestedProblem;
use crate::insight::diagnosis::triage::{Role, Symptom};
use crate::insight::diagnosis::warning::{Standing, Total, Warning, WarningKind};
use crate::insight::observation::events::message::count;
use crate::session::Session;
use crate::text::clock::Clock;
use crate::text::strings::escaped;

/// One warning raised during the run.
#[derive(Clone, Debug, Serialize)]
pub struct Warned {
    /// The name of the kind of warning.
    pub name: String,
    /// The warning's latest message.
    pub text: String,
    /// When the warning was first raised, in seconds.
    pub first_seconds: f64,
    /// When its condition last held, in seconds.
    pub last_seconds: f64,
    /// The earliest periods and the latest.
    periods: Vec<Period>,
    /// The number of periods in which its condition held.
    pub times_raised: usize,
    /// The length of all those periods, in seconds.
    pub total_seconds: f64,
    /// The advice for it; empty if there is none.
    pub fix: String,
    /// The command or setting at the end of the warning's causal chain.
    pub cause: Option<String>,
    replay: Status,
    /// The index of the fault that caused it.
    #[serde(skip)]
    fault: Option<usize>,
    #[serde(skip)]
    kind: WarningKind,
    /// The service of the producer that it is about.
    #[serde(skip)]
    service: Option<String>,
    /// Whether its last message still holds or has a total. Any other describes the problem's end.
    #[serde(skip)]
    is_last_text_best: bool,
}

#[derive(Clone, Debug, Serialize)]
struct Period {
    first_seconds: f64,
    last_seconds: f64,
    first_text: String,
}

impl Warned {
    /// Whether both are the same warning, from the same fault, about instances of one service.
    fn is_repeated_by(&self, other: &Self) -> bool {
        self.kind == other.kind
            && self.fault == other.fault
            && self.service.is_some()
            && self.service == other.service
    }

    /// Whether a problem's fix relieves it, or was proposed for its fault or for its harm.
    fn has_listed_fix(&self, findings: &Findings) -> bool {
        let symptom = Symptom::Warning(self.kind);
        let mut fixed = findings
            .problems
            .iter()
            .filter(|it| it.proposed_fix().is_some());
        let is_owner = |tested: &TestedProblem| {
            let mut harms = tested.problem.harms.iter();
            self.fault == tested.explained.attribution.fault
                && (self.fault.is_some() || harms.any(|it| it.symptom == symptom))
        };
        tested_fix(symptom, findings).is_some() || fixed.any(is_owner)
    }

    /// In the order in which they were first raised.
    pub(super) fn all(session: &Session, findings: &Findings) -> Vec<Self> {
        let warnings = session.insight().warnings().all().iter().enumerate();
        let all = warnings
            .map(|(index, it)| Self::of(it, findings.warnings.get(index), session, findings));
        all.collect()
    }

    fn of(
        warning: &Warning,
        explained: Option<&Explained>,
        session: &Session,
        findings: &Findings,
    ) -> Self {
        let Warning { kind, history, .. } = warning;
        let periods = history.periods.iter().map(|it| Period {
            first_seconds: rounded(it.first.as_seconds()),
            last_seconds: rounded(it.last.as_seconds()),
            first_text: it.text.to_string(),
        });
        let fault = explained.and_then(|it| it.attribution.fault);
        Self {
            name: kind.name().to_owned(),
            text: warning.text.clone(),
            first_seconds: rounded(warning.first.as_seconds()),
            last_seconds: rounded(warning.last.as_seconds()),
            periods: periods.collect(),
            times_raised: history.count,
            total_seconds: rounded(history.held.as_seconds()),
            fix: fix(warning, session, findings).unwrap_or_default(),
            cause: match fault {
                Some(fault) => Some(command(&findings.faults[fault], session.clock())),
                None => explained
                    .and_then(Explained::root)
                    .map(|it| escaped(&it.text)),
            },
            replay: explained.map_or(Status::Untested, |it| {
                Status::of(it.attribution, Symptom::Warning(*kind), findings)
            }),
            fault,
            kind: *kind,
            service: warning.service(session.simulation()).map(str::to_owned),
            is_last_text_best: warning.standing == Standing::Active
                || !matches!(kind.definition().total, Total::None),
        }
    }
}

/// The tested fix of the problem that a warning belongs to, or else advice for its own cause.
fn fix(warning: &Warning, session: &Session, findings: &Findings) -> Option<String> {
    let symptom = Symptom::Warning(warning.kind);
    let own = &findings.of_symptom(symptom)?.finding;
    let part = own.part_of(warning.subject)?;
    Some(tested_fix(symptom, findings).map_or_else(
        || session.advice(own, part, &findings.faults),
        |it| escaped(&format!("{} Tested: {}.", it.fix.advice(), it.fix.label())),
    ))
}

fn tested_fix(symptom: Symptom, findings: &Findings) -> Option<&Trial> {
    findings.problems.iter().find_map(|it| {
        it.tested_fix()
            .filter(|fix| fix.relieved.contains(&symptom))
            .filter(|trial| !trial.fix.is_last_resort() || it.better_advice().is_none())
    })
}

/// Writes the text report's Warnings section, grouped by cause.
pub(super) fn write(text: &mut String, report: &Report, shown: Option<&Trial>) {
    let warnings = &report.warnings;
    if !warnings.is_empty() {
        text.push_str("\nWarnings\n");
    }
    let cause = |index: usize| warnings[index].cause.as_deref();
    let mut order: Vec<usize> = (0..warnings.len()).collect();
    let first_with_cause = |index| (0..=index).find(|&other| cause(other) == cause(index));
    let groups: Vec<_> = order
        .iter()
        .map(|&it| (cause(it).is_none(), first_with_cause(it)))
        .collect();
    let instances = |index: usize| {
        let own = &warnings[index];
        let others = warnings.iter().enumerate();
        others.filter_map(move |(other, it)| own.is_repeated_by(it).then_some(other))
    };
    order.retain(|&index| instances(index).next().is_none_or(|first| first == index));
    order.stable_sort_by_key(|&index| groups[index]);
    let has_causes = order.first().is_some_and(|&first| cause(first).is_some());
    let mut fixes = Vec::new();
    let mut kinds = Vec::new();
    for group in order.chunk_by(|&one, &other| groups[one] == groups[other]) {
        match cause(group[0]) {
            Some(cause) => {
                let statuses = group.iter().map(|&index| warnings[index].replay);
                let note = statuses.min().map_or("", Status::note);
                line(text, "  ", &format!("Cause: {cause}{note}"));
            }
            None if has_causes => line(text, "  ", "Other warnings"),
            None => {}
        }
        let indent = if has_causes { "    " } else { "  " };
        for &index in group {
            let warning = &warnings[index];
            write_one(text, indent, warning, report.timeline.clock);
            let indent = format!("{indent}  ");
            if let (Some(service), more @ 1..) =
                (&warning.service, instances(index).skip(1).count())
            {
                let more = count(more as u64, "more instance");
                line(
                    text,
                    &indent,
                    &format!("Also raised for {more} of `{}`.", escaped(service)),
                );
            }
            // A fleet has the same warning many times, and a fix is listed with its problem.
            if !warning.has_listed_fix(&report.findings) && !fixes.contains(&&warning.fix) {
                fixes.push(&warning.fix);
                line(text, &indent, &format!("Fix: {}", warning.fix));
            }
            let kind = Some(warning.kind).filter(|kind| !kinds.contains(kind));
            kinds.extend(kind);
            let finding = kind.and_then(|kind| report.findings.of_symptom(Symptom::Warning(kind)));
            if let Some(finding) = finding
                .map(|it| &it.finding)
                .filter(|it| it.role == Role::Problem)
            {
                write_replays(text, report, (finding.symptom, shown), |label| {
                    format!("{indent}{label:<9}")
                });
            }
        }
    }
}

fn write_one(text: &mut String, indent: &str, warning: &Warned, clock: Clock) {
    let name = &warning.name;
    let first = clock.show(warning.first_seconds);
    let last = clock.show(warning.last_seconds);
    let heading = match warning.times_raised {
        times @ 2.. => format!(
            "{name}, {times} times, for {:.1} s in total, from {first} to {last}",
            warning.total_seconds
        ),
        _ => format!("{name}, from {first} to {last}"),
    };
    line(text, indent, &heading);
    let periods = if warning.is_last_text_best {
        &[][..]
    } else {
        &warning.periods
    };
    let length = |it: &Period| it.last_seconds - it.first_seconds;
    let message = match periods
        .iter()
        .rev()
        .max_by(|a, b| length(a).total_cmp(&length(b)))
    {
        Some(longest) => format!(
            "at {}: {}",
            clock.show(longest.first_seconds),
            longest.first_text
        ),
        None => format!("at {last}: {}", warning.text),
    };
    line(text, &format!("{indent}  "), &escaped(&message));
}

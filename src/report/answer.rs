//! The answer of a run's report: its question and result, and the cause and best fix of each
//! problem. It selects whole sentences, and never cuts one.

use serde_json::{Value, json};

use super::fixes::{self, Tried};
use super::model::rounded;
use super::problems::Described;
use super::replays::{command, sentence_case};
use super::text::{COLUMNS, Verbosity};
use super::{Report, harms, result};
use crate::compact::{Sort, push_new};
use crate::experiment::replay::bottleneck::Bottleneck;
use crate::experiment::replay::causes::{Attribution, Conclusion};
use crate::experiment::replay::findings::PROBLEMS_MAX;
use crate::experiment::replay::fixes::FixVerdict;
use crate::experiment::replay::problem::TestedProblem;
use crate::insight::comparison::Measure;
use crate::insight::diagnosis::triage::{Class, Symptom};
use crate::insight::diagnosis::warning::WarningKind;
use crate::insight::diagnosis::why::{Explanation, Mechanism};
use crate::insight::observation::events::message::count;
use crate::remedy::{self, Approach};
use crate::session::faults::{self, Fault};
use crate::sim::time::SimTime;
use crate::text::strings::{append, escaped};
use crate::text::wrap;

/// The width of the indentation and the label.
const LABEL_COLUMNS: usize = 11;
/// The most links of a chain that are stated: the direct cause, and those nearest to the root.
const LINKS_MAX: usize = 4;
/// The most commands that are named as the causes of one problem.
const COMMANDS_MAX: usize = 3;

pub(super) struct Answer<'a> {
    report: &'a Report,
    /// The most harmful first.
    sections: Vec<Section<'a>>,
}

/// One problem, or a finding that the scenario intends. Its texts are escaped.
#[derive(Default)]
pub(super) struct Section<'a> {
    problem: Option<Described<'a>>,
    /// The sentence on the commands at its root, without a full stop.
    root: Option<String>,
    /// Sentences on the way from the harm to the root.
    chain: Vec<String>,
    replay: Option<String>,
    fix: Advice<'a>,
}

/// A trial, and the sentences before and after it.
#[derive(Default)]
struct Advice<'a> {
    before: Option<String>,
    tried: Option<Tried<'a>>,
    after: Option<String>,
}

impl<'a> Answer<'a> {
    pub(super) fn of(report: &'a Report) -> Self {
        let findings = &report.findings;
        // A failed expectation without a cause of its own is already in the result.
        let is_explained = |it: &Described<'_>| {
            !it.tested.explained.cause.links().is_empty()
                || it.tested.lead().symptom != Symptom::Expectations
                || findings.problems.len() == 1
        };
        let problems = report.problems().filter(is_explained);
        let mut sections: Vec<_> = problems.map(|it| Section::of(it, report)).collect();

        sections.extend(findings.intended().map(|intended| {
            let explained = &intended.explained;
            let fault = explained
                .attribution
                .fault
                .map(|it| findings.faults[it].clone());
            let symptom = intended.finding.symptom;
            Section {
                root: root(symptom, &explained.cause, fault.as_slice(), report.now),
                chain: chain(symptom, &explained.cause, &[]),
                fix: Advice {
                    before: Some(remedy::NONE_NEEDED.to_owned()),
                    ..Advice::default()
                },
                ..Section::default()
            }
        }));
        Self { report, sections }
    }

    pub(super) fn main(&self) -> Option<&Section<'a>> {
        self.sections.first()
    }

    pub(super) fn json(&self) -> Value {
        let report = self.report;
        let part = |text: String| (!text.is_empty()).then_some(text);
        let others = self.sections.iter().skip(1).map(|section| {
            let lead = section.problem.map(|it| it.tested.lead());
            json!({
                "symptom": lead.map(|it| harms::clause(it.symptom, it.amount)),
                "why": part(section.why()),
                "replay": section.replay,
                "fix": part(section.fix()),
            })
        });

        json!({
            "question": part(one_line(&report.lesson.question)),
            "result": result::with_counts(self.report, true),
            "lesson": report.lesson.conclusion.as_deref().map(one_line),
            "measured": report.lesson.measured,
            "why": self.cause().and_then(part),
            "replay": self.main().and_then(|it| it.replay.as_ref()),
            "fix": self.main().map(Section::fix).and_then(part),
            "also": others.collect::<Vec<_>>(),
        })
    }

    /// The cause of the main problem. It begins with its victims, unless they are beyond doubt.
    pub(super) fn cause(&self) -> Option<String> {
        let main = self.main()?;
        let is_ambiguous = self.sections.len() > 1 || self.report.services.len() > 1;
        let headline = main
            .problem
            .filter(|_| is_ambiguous)
            .map_or("", |it| it.headline);
        Some(format!("{headline} {}", main.why()).trim().to_owned())
    }

    pub(super) fn write(&self, text: &mut String, verbosity: Verbosity) {
        let report = self.report;
        let is_shown = |it: &&Section<'_>| it.problem.is_none_or(|it| !it.is_side_effect);
        let shown: Vec<_> = self
            .sections
            .iter()
            .filter(is_shown)
            .take(PROBLEMS_MAX)
            .collect();
        let (headline, why) = shown.first().map(|it| it.opening()).unwrap_or_default();

        row(text, "Asked", &one_line(&report.lesson.question));
        let main = shown.first().and_then(|it| it.problem).map(|it| it.tested);
        row(text, "Result", &result::text(self.report, &headline, main));
        *text += &report.assumptions.text();
        row(
            text,
            "Measured",
            report.lesson.measured.as_deref().unwrap_or_default(),
        );
        row(
            text,
            "Lesson",
            &one_line(report.lesson.conclusion.as_deref().unwrap_or_default()),
        );

        if let [main, others @ ..] = &shown[..] {
            row(text, "Why", &why);
            if verbosity == Verbosity::Verbose {
                row(text, "Replay", main.replay.as_deref().unwrap_or_default());
            }
            main.write_fix(text, report);
            for (index, section) in others.iter().enumerate() {
                if !section.only_repeats(main) {
                    section.write_briefly(text, &shown[..=index]);
                }
            }
        }
        if let omitted @ 1.. = self.sections.len() - shown.len() {
            let noun = if shown.is_empty() {
                "side effect"
            } else {
                "more problem"
            };
            let mut beyond = self.sections.iter().filter(is_shown).skip(PROBLEMS_MAX);
            let cause = beyond
                .next()
                .and_then(|it| it.problem?.tested.faults.first());
            let sentence = format!(
                "The details (`--verbose`) describe {}{}.",
                count(omitted as u64, noun),
                cause
                    .map(|it| format!(", including the harm of {}", command(it)))
                    .unwrap_or_default(),
            );
            row(text, "Also", &sentence);
        }
    }

    /// The trial that [`Answer::write`] shows with its table and arguments.
    pub(super) fn shown_trial(&self) -> Option<Tried<'a>> {
        let mut sections = self.sections.iter();
        sections
            .find(|it| it.problem.is_some_and(|it| !it.is_side_effect))?
            .fix
            .tried
    }
}

impl<'a> Section<'a> {
    fn of(problem: Described<'a>, report: &'a Report) -> Self {
        let tested = problem.tested;
        let symptom = tested.lead().symptom;
        let cause = &tested.explained.cause;
        let root = match tested.causes.conclusion {
            Conclusion::Combined(_) if tested.faults.is_empty() => {
                Some("Several commands of the timeline cause it together".to_owned())
            }
            _ => root(symptom, cause, &tested.faults, report.now),
        };
        let mut chain = chain(symptom, cause, &tested.problem.notes);
        let relaxed = relaxed(tested);
        // The table of a fix that gets around the limit is evidence enough.
        let is_evident = tested.bottleneck.binding().is_some()
            && tested
                .tested_fix()
                .is_some_and(|it| it.fix.approach() != Approach::Wait);
        if !is_evident {
            chain.extend(relaxed.clone());
        }
        if let Some(second) = tested
            .bottleneck
            .binding()
            .and_then(|it| it.second.as_ref())
        {
            chain.push(format!(
                "There is a second limit: {} helps too.",
                second.relaxed
            ));
        }

        Self {
            problem: Some(problem),
            replay: report
                .replays(symptom, &tested.causes)
                .evidence(tested)
                .or(relaxed),
            fix: Advice::of(tested, root.is_some() || !chain.is_empty(), report),
            root,
            chain,
        }
    }

    fn why(&self) -> String {
        let root = self.root.iter().map(|it| format!("{it}."));
        let sentences: Vec<_> = root.chain(self.chain.iter().cloned()).collect();
        sentences.join(" ")
    }

    pub(super) fn fix(&self) -> String {
        let Advice {
            before,
            tried,
            after,
        } = &self.fix;
        let all = [before.clone(), tried.map(Tried::paragraph), after.clone()];
        all.into_iter().flatten().collect::<Vec<_>>().join(" ")
    }

    /// The root with what the replays say about it. They get a sentence only if they add to it.
    fn tested_root(&self) -> Option<String> {
        let root = self.root.as_ref().map(|it| format!("{it}."));
        let Some(Described { tested, .. }) = self.problem else {
            return root;
        };

        let Attribution {
            fault,
            is_confirmed,
        } = tested.explained.attribution;
        let is_confirmed = is_confirmed && !tested.faults.is_empty();
        let joint = match &tested.causes.conclusion {
            Conclusion::Together(all) => all.clone(),
            Conclusion::Enough(all) => all.iter().map(|&(fault, _)| fault).collect(),
            _ => Vec::new(),
        };
        let is_doubtful = match tested.causes.conclusion {
            Conclusion::NoFault | Conclusion::Unrelated(_) => root.is_some(),
            _ => root.is_some() || self.chain.is_empty(),
        };

        match &self.replay {
            // That sentence names all the commands.
            Some(replay) if fault.is_some_and(|it| joint.contains(&it)) => Some(replay.clone()),
            _ if is_confirmed => Some(format!("{}, as a replay confirms.", self.root.as_ref()?)),
            Some(replay) if is_doubtful => Some(format!("{} {replay}", root.unwrap_or_default())),
            _ => root,
        }
    }

    /// Its harm and its cause. The message of a warning or hazard is the harm, unless it is all.
    fn opening(&self) -> (String, String) {
        let mut headline = self.problem.map_or("", |it| it.headline).to_owned();
        let root = self.tested_root();
        let mut chain = self.chain.clone();
        let has_more = chain.len() + root.iter().count() > 1;
        match self.problem.map(|it| it.tested.lead().symptom) {
            // The headline has the skew of the whole run, and this link only that of a sample.
            Some(Symptom::Warning(WarningKind::SkewedPartitions)) if has_more => {
                chain.remove(0);
            }
            Some(Symptom::Warning(_) | Symptom::Ending(_)) if has_more && headline.is_empty() => {
                headline = chain.remove(0);
            }
            _ => {}
        }

        let why: Vec<_> = root.into_iter().chain(chain).collect();
        (headline, why.join(" ").trim().to_owned())
    }

    fn write_fix(&self, text: &mut String, report: &Report) {
        let Some(tried) = self.fix.tried else {
            return row(text, "Fix", &self.fix());
        };
        let table = tried.table(LABEL_COLUMNS);
        let mut sentences = vec![tried.instruction(true)];
        sentences.extend(tried.reservations(true));
        let paragraph = if table.is_empty() {
            tried.paragraph()
        } else {
            sentences.join(" ")
        };
        let before = self.fix.before.as_deref().unwrap_or_default();
        row(text, "Fix", format!("{before} {paragraph}").trim());
        *text += &table;

        let command =
            wrap::wrapped_command(&report.command_line.with(&tried.trial.fix), LABEL_COLUMNS);
        append(text, format_args!("  Try it   {}\n", command.trim()));
        row(
            text,
            "Better",
            self.fix.after.as_deref().unwrap_or_default(),
        );
    }

    /// Whether it has no harm, chain or tested fix of its own, and the root of `other`.
    fn only_repeats(&self, other: &Self) -> bool {
        let Some((own, other)) = self.problem.zip(other.problem) else {
            return false;
        };
        own.headline.is_empty()
            && self.chain.is_empty()
            && self.fix.tried.is_none()
            && own.tested.faults == other.tested.faults
    }

    /// A further problem: its harm, its root, and what to do.
    fn write_briefly(&self, text: &mut String, earlier: &[&Self]) {
        let headline = self.problem.map_or("", |it| it.headline);
        let key = self.problem.and_then(|Described { tested, .. }| {
            let cause = &tested.explained.cause;
            let direct = cause.notable().next().map(|(link, _)| link);
            direct
                .filter(|_| tested.lead().symptom.is_left_to_chance())
                .or_else(|| cause.key_link())
        });
        let mut sentences =
            Vec::from_iter(self.chain.first().filter(|_| headline.is_empty()).cloned());
        sentences.insert(0, headline.to_owned());
        if let Some(link) = key {
            push_new(&mut sentences, sentence(&link.text));
        }
        sentences.extend(self.tested_root());
        row(text, "Also", sentences.join(" ").trim());

        let earlier = earlier.iter().filter_map(|it| it.fix.tried);
        let fix = match self.fix.tried {
            Some(tried)
                if earlier
                    .clone()
                    .any(|it| it.trial.fix.has_changes_of(&tried.trial.fix)) =>
            {
                let helps = tried.trial.verdict == FixVerdict::Helps;
                format!("The same fix {}.", if helps { "helps" } else { "may help" })
            }
            _ => self.fix(),
        };
        row(text, "Fix", &fix);
    }
}

impl<'a> Advice<'a> {
    fn of(tested: &'a TestedProblem, has_cause: bool, report: &Report) -> Self {
        let advice = tested.advice.first();
        let untested = advice.map(|it| format!("{} No replay can test that.", it.advice()));
        let better = tested.better_advice();
        let is_advised = report.real_clients.is_some()
            || advice.is_some_and(|it| it.approach() == Approach::Setting);

        let (before, after) = match tested.proposed_fix() {
            Some(trial) if trial.fix.is_last_resort() => (better.and(untested), None),
            Some(_) => (None, better.and(untested)),
            None if is_advised => (untested, None),
            None if !has_cause => (
                Some("No cause was found, so no fix is proposed.".to_owned()),
                None,
            ),
            None => (
                advice
                    .map(|it| it.advice().to_owned())
                    .or_else(|| ended(&tested.faults, report.now)),
                Some(fixes::failures(&tested.trials)),
            ),
        };
        Self {
            before,
            tried: tested.proposed_fix().map(|it| report.tried(it)),
            after,
        }
    }
}

/// Says that no fault is left to repair.
fn ended(faults: &[Fault], now: SimTime) -> Option<String> {
    let at = faults::ended_at(faults, now)?;
    Some(format!(
        "The fault ended at {} s.",
        rounded(at.as_seconds())
    ))
}

fn one_line(text: &str) -> String {
    escaped(&text.split_whitespace().collect::<Vec<_>>().join(" "))
}

/// Appends a labelled paragraph, unless it is empty. A number stays on one line with its unit.
fn row(text: &mut String, label: &str, paragraph: &str) {
    let bound = wrap::bind_units(paragraph);
    let mut lines = String::new();
    wrap::labelled(
        &mut lines,
        &format!("  {label}"),
        LABEL_COLUMNS..COLUMNS,
        &bound,
    );
    *text += &wrap::unbind_units(&lines);
}

/// The sentence on the commands at the root of a chain, without a full stop.
fn root(symptom: Symptom, cause: &Explanation, faults: &[Fault], now: SimTime) -> Option<String> {
    // If the chain ends at a setting, the commands that change settings are its cause. Others only
    // set off what it allows.
    let ends_at_setting = cause.command().is_none() && cause.notable().next().is_some();
    let is_outside_chain = ends_at_setting && !faults.iter().any(Fault::is_setting);
    let role = if symptom.is_left_to_chance() || is_outside_chain {
        "trigger"
    } else {
        "cause"
    };

    let mut faults: Vec<_> = faults.iter().collect();
    if faults.len() <= COMMANDS_MAX {
        faults.stable_sort_by_key(|it| it.at);
    }
    let describe = |fault: &&Fault| match fault.undone_at(now) {
        Some(end) => format!(
            "{} (undone at {} s)",
            command(fault),
            rounded(end.as_seconds())
        ),
        None => command(fault),
    };
    let mut commands: Vec<_> = faults.iter().map(describe).collect();
    if commands.len() > COMMANDS_MAX {
        commands.splice(1.., [format!("{} more commands", faults.len() - 1)]);
    }
    Some(match &commands[..] {
        [] => format!(
            "The {role}: {}",
            escaped(&cause.command().and(cause.links().last())?.text)
        ),
        [only] => format!("The {role} is {only}"),
        _ => format!("The {role}s are {}", harms::joined(&commands)),
    })
}

/// What the replays say about the limit behind a problem.
fn relaxed(tested: &TestedProblem) -> Option<String> {
    match &tested.bottleneck {
        Bottleneck::Untested => None,
        Bottleneck::Unconfirmed => Some("No replay confirms that this is the limit.".to_owned()),
        Bottleneck::Found(it) => Some(format!(
            "In a replay, {} {}.",
            it.limit.relaxed,
            fixes::main_effect(&it.trial)?
        )),
    }
}

/// Whether a link is part of the way in which a symptom comes about. A full buffer keeps records
/// from `send()`, but only accompanies the delay of those that it holds.
fn explains(mechanism: Mechanism, symptom: Symptom) -> bool {
    let is_held = matches!(
        symptom,
        Symptom::Late | Symptom::Stuck | Symptom::Records(Measure::Failed)
    );
    !(is_held && matches!(mechanism, Mechanism::Condition(WarningKind::BufferBound, _)))
}

/// The links of a chain and the notes on it, as sentences.
fn chain(symptom: Symptom, cause: &Explanation, notes: &[String]) -> Vec<String> {
    let links = cause.notable().filter(|&(_, it)| explains(it, symptom));
    let mut clauses: Vec<_> = links.map(|(link, _)| &link.text).collect();
    if symptom.is_left_to_chance() && cause.command().is_some() {
        // Any fault can cause a retry, and a loss also has the truncation that it leads to.
        clauses.truncate(if symptom.class() == Class::Loss { 2 } else { 1 });
    }
    if clauses.len() > LINKS_MAX {
        clauses.drain(1..=clauses.len() - LINKS_MAX);
    }

    clauses
        .into_iter()
        .chain(notes)
        .map(|it| sentence(it))
        .collect()
}

fn sentence(clause: &str) -> String {
    escaped(&sentence_case(clause)) + "."
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::insight::diagnosis::warning::Subject;

    #[test]
    fn a_full_buffer_explains_only_the_records_that_it_keeps_out() {
        let full = Mechanism::Condition(WarningKind::BufferBound, Subject::Run);
        for (mechanism, symptom, expected) in [
            (full, Symptom::Unsent, true),
            (full, Symptom::Records(Measure::Refused), true),
            (full, Symptom::Late, false),
            (full, Symptom::Stuck, false),
            (full, Symptom::Records(Measure::Failed), false),
            (Mechanism::LinkSaturated, Symptom::Late, true),
        ] {
            assert_eq!(explains(mechanism, symptom), expected, "{symptom:?}");
        }
    }
}

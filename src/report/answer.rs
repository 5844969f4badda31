//! The answer of a run's report: its question and result, its timeline, and the best fix of each
//! problem.

use serde_json::{Value, json};

use super::fixes::{self, Tried};
use super::problems::Description;
use super::replays::command;
use super::text::{COLUMNS, Presentation, Verbosity};
use super::timeline::{Kind, Row, Timeline};
use super::{Report, harms, result};
use crate::compact::Sort;
use crate::experiment::replay::bottleneck::Bottleneck;
use crate::experiment::replay::fixes::FixVerdict;
use crate::experiment::replay::problem::TestedProblem;
use crate::insight::observation::events::message::count;
use crate::remedy;
use crate::text::strings::{append, escaped};
use crate::text::wrap;

/// The width of the indentation and the label.
const LABEL_COLUMNS: usize = 11;
const NO_FIX: &str = "kdrill has no remedy to try for this.";

pub(super) struct Answer<'a> {
    report: &'a Report,
    /// The most harmful first.
    sections: Vec<Section<'a>>,
}

/// One problem. Its texts are escaped.
struct Section<'a> {
    tested: &'a TestedProblem,
    description: &'a Description,
    replay: Option<String>,
    /// What no replay has tested, before and after the best trial.
    advice: Option<&'static str>,
    better: Option<&'static str>,
    /// The best trial, even if it does not help.
    tried: Option<Tried<'a>>,
}

impl<'a> Answer<'a> {
    pub(super) fn of(report: &'a Report) -> Self {
        let problems = report.problems();
        let sections = problems.map(|(tested, it)| Section::of(tested, it, report));
        Self {
            report,
            sections: sections.collect(),
        }
    }

    fn told(&self) -> impl Iterator<Item = &Section<'a>> {
        self.sections.iter().filter(|it| it.description.is_told)
    }

    /// What to do about the main problem, or that a finding needs nothing.
    pub(super) fn fix(&self) -> Option<String> {
        let intended = || {
            Some(remedy::NONE_NEEDED.to_owned())
                .filter(|_| self.report.findings.intended().is_some())
        };
        self.sections.first().map_or_else(intended, Section::fix)
    }

    pub(super) fn json(&self) -> Value {
        let report = self.report;
        let timeline = &report.timeline;
        let others = self.sections.iter().skip(1).map(|section| {
            let lead = section.tested.lead();
            json!({
                "symptom": harms::clause(lead.symptom, lead.amount),
                "why": section.why(timeline),
                "replay": section.replay,
                "fix": section.fix(),
            })
        });
        let main = self.sections.first();

        json!({
            "question": Some(one_line(&report.lesson.question)).filter(|it| !it.is_empty()),
            "result": result::with_counts(self.report, true),
            "lesson": report.lesson.conclusion.as_deref().map(one_line),
            "measured": report.lesson.measured,
            "why": main.map_or_else(|| timeline.sentences(&timeline.rows), |it| it.why(timeline)),
            "replay": main.and_then(|it| it.replay.as_ref()),
            "fix": self.fix(),
            "also": others.collect::<Vec<_>>(),
        })
    }

    pub(super) fn write(&self, text: &mut String, presentation: Presentation) {
        let report = self.report;
        let lesson = &report.lesson;
        let told: Vec<_> = self.told().collect();
        let main = told.first();
        let headline = main.map_or("", |it| &it.description.headline);

        row(text, "Asked", &one_line(&lesson.question));
        row(
            text,
            "Result",
            &result::text(report, headline, main.map(|it| it.tested)),
        );
        *text += &report.assumptions.text();
        row(
            text,
            "Measured",
            lesson.measured.as_deref().unwrap_or_default(),
        );
        row(
            text,
            "Lesson",
            &one_line(lesson.conclusion.as_deref().unwrap_or_default()),
        );

        let mut label = "  Why";
        for (_, line) in report
            .timeline
            .lines(COLUMNS - LABEL_COLUMNS, presentation.style.is_ascii)
        {
            append(
                text,
                format_args!("{:LABEL_COLUMNS$}{line}\n", std::mem::take(&mut label)),
            );
        }

        match main {
            Some(main) => {
                if presentation.verbosity == Verbosity::Verbose {
                    row(text, "Replay", main.replay.as_deref().unwrap_or_default());
                }
                main.write_fix(text, report);
            }
            None if report.findings.intended().is_some() => row(text, "Fix", remedy::NONE_NEEDED),
            None => {}
        }
        for (index, section) in told.iter().enumerate().skip(1) {
            section.write_briefly(text, &told[..index], report);
        }
        row(text, "Also", &self.untold().unwrap_or_default());
    }

    /// The sentence on the problems that only the details describe.
    fn untold(&self) -> Option<String> {
        let others = self
            .sections
            .iter()
            .filter(|it| !it.description.is_told && !it.tested.explained.cause.links().is_empty());
        let omitted = others.clone().count() as u64;
        let noun = self.told().next().map_or("side effect", |_| "more problem");
        let beyond = others.clone().find(|it| !it.description.is_side_effect);
        let cause = beyond.and_then(|it| it.tested.faults.first()).map(|it| {
            format!(
                ", including the harm of {}",
                command(it, self.report.timeline.clock)
            )
        });
        (omitted > 0).then(|| {
            let problems = count(omitted, noun);
            format!(
                "The details (`--verbose`) describe {problems}{}.",
                cause.unwrap_or_default()
            )
        })
    }

    /// The trial that [`Answer::write`] shows with its table and arguments.
    pub(super) fn shown_trial(&self) -> Option<Tried<'a>> {
        self.told().next()?.tried
    }
}

impl<'a> Section<'a> {
    fn of(tested: &'a TestedProblem, description: &'a Description, report: &'a Report) -> Self {
        let better = tested.better_advice().map(remedy::Remedy::advice);
        let (advice, better) = match tested.proposed_fix() {
            Some(trial) if trial.fix.is_last_resort() => (better, None),
            Some(_) => (None, better),
            None if tested.trials.is_empty() && tested.advice.is_empty() => {
                (report.lesson.conclusion.is_none().then_some(NO_FIX), None)
            }
            None => (tested.advice.first().map(|it| it.advice()), None),
        };
        let replays = report.replays(tested.lead().symptom, &tested.causes);
        Self {
            tested,
            description,
            replay: replays.evidence(tested).or_else(|| relaxed(tested)),
            advice,
            better,
            tried: tested.trials.first().map(|it| report.tried(it)),
        }
    }

    /// Its own rows as sentences, with those of the actions that are among its causes.
    fn why(&self, timeline: &Timeline) -> Option<String> {
        let faults = &self.tested.faults;
        let mut rows = timeline.rows.clone();
        rows.retain(|row| row.kind == Kind::Action && faults.iter().any(|it| it.at == row.at));
        rows.extend_from_slice(&self.description.rows);
        rows.stable_sort_by_key(|it| it.at);
        timeline.sentences(&rows)
    }

    /// Its advice, and then what `describe` says about its best trial.
    fn proposal(&self, describe: impl Fn(Tried<'a>) -> String) -> Vec<String> {
        let tried = self.tried.map(|it| {
            let opening = if it.is_proposed() {
                ""
            } else {
                "The best attempt: "
            };
            opening.to_owned() + &describe(it)
        });
        self.advice
            .map(str::to_owned)
            .into_iter()
            .chain(tried)
            .collect()
    }

    fn fix(&self) -> Option<String> {
        let mut sentences = self.proposal(Tried::paragraph);
        sentences.extend(self.better.map(str::to_owned));
        (!sentences.is_empty()).then(|| sentences.join(" "))
    }

    fn write_fix(&self, text: &mut String, report: &Report) {
        let table = self
            .tried
            .map(|it| it.table(LABEL_COLUMNS))
            .unwrap_or_default();
        row(
            text,
            "Fix",
            &self
                .proposal(|it| it.sentences(!table.is_empty()))
                .join(" "),
        );
        *text += &table;
        if let Some(tried) = self.tried.filter(|it| it.is_proposed()) {
            let command = report.command_line.with(&tried.trial.fix);
            let command = wrap::wrapped_command(&command, LABEL_COLUMNS);
            append(text, format_args!("  Try it   {}\n", command.trim()));
        }
        row(text, "Better", self.better.unwrap_or_default());
    }

    /// A further problem: its harm, its place in the timeline, and what to do.
    fn write_briefly(&self, text: &mut String, earlier: &[&Self], report: &Report) {
        let Description { headline, rows, .. } = self.description;
        let is_repeated = |it: &&Self| it.tested.faults == self.tested.faults;
        if headline.is_empty()
            && rows.len() < 2
            && self.tried.is_none()
            && earlier.iter().any(is_repeated)
        {
            return;
        }

        let clock = report.timeline.clock;
        let start = rows
            .iter()
            .find(|it| it.kind == Kind::Cause)
            .or(rows.first());
        let place = match (self.tested.faults.first(), start) {
            (Some(fault), _) if !headline.is_empty() => {
                format!("It follows {}.", command(fault, clock))
            }
            (_, Some(Row { at, .. })) if !headline.is_empty() => format!("See {}.", clock.at(*at)),
            _ => report
                .timeline
                .sentences(&rows[rows.len().saturating_sub(1)..])
                .unwrap_or_default(),
        };
        row(text, "Also", format!("{headline} {place}").trim());

        let mut fixes = earlier.iter().filter_map(|it| it.tested.proposed_fix());
        let symptom = self.tested.lead().symptom;
        let fix = match self.tested.proposed_fix() {
            Some(trial) if fixes.any(|it| it.fix.has_changes_of(&trial.fix)) => {
                let helps = trial.verdict == FixVerdict::Helps;
                Some(format!(
                    "The same fix {}.",
                    if helps { "helps" } else { "may help" }
                ))
            }
            None if fixes.any(|it| it.relieved.contains(&symptom)) => {
                Some("The same fix helps.".to_owned())
            }
            None => self.advice.filter(|&it| it != NO_FIX).map(str::to_owned),
            Some(_) => self.fix(),
        };
        row(text, "Fix", &fix.unwrap_or_default());
    }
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

/// What the replays say about the limit behind a problem.
fn relaxed(tested: &TestedProblem) -> Option<String> {
    match &tested.bottleneck {
        Bottleneck::Untested => None,
        Bottleneck::Unconfirmed => Some("No replay confirms that this is the limit.".to_owned()),
        Bottleneck::Found(it) => Some(format!(
            "With {}: {}.",
            it.limit.relaxed,
            fixes::inline(&it.trial)?
        )),
    }
}

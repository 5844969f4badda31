//! Formats the trial of a fix: what to do, what its replay showed, and how to try it.

use std::sync::Arc;

use serde_json::{Value, json};

use super::{harms, outlook};
use crate::compact::push_new;
use crate::experiment::effects::{self, MeasuredChange, Role};
use crate::experiment::fix::Fix;
use crate::experiment::replay::fixes::{FixVerdict, Trial};
use crate::insight::comparison::Measure;
use crate::insight::diagnosis::triage::{Class, Symptom};
use crate::scenario::Source;
use crate::scenario::document::Document;
use crate::scenario::secrets::redact_override;
use crate::session::Session;
use crate::sim::time::{SimSpan, SimTime};
use crate::text::strings::{append, escaped};

/// The most rows of a table, unless there are more kinds of new harm.
const ROWS_MAX: usize = 3;
/// Late records that a fix leaves are mentioned from this wait on.
const STALL: SimSpan = SimSpan::from_seconds(2);
/// The most failed trials that an answer names.
const FAILURES_MAX: usize = 2;
/// The most remaining harms that are named.
const LEFT_MAX: usize = 2;

/// A trial with what is needed to describe it. All its texts are escaped.
#[derive(Clone, Copy)]
pub(super) struct Tried<'a> {
    pub(super) trial: &'a Trial,
    /// Why it is untested, if it is.
    pub(super) obstacle: &'static str,
    /// The headings of its table's figures without it and with it.
    pub(super) columns: [&'static str; 2],
}

impl<'a> Tried<'a> {
    fn rows(self) -> &'a [MeasuredChange] {
        let effects = &self.trial.effects;
        let harms = effects.partition_point(|it| it.role <= Role::Harm);
        effects::chosen(effects, ROWS_MAX.max(harms))
    }

    /// What to do, where, and the price that no replay shows. With a table, `Try it` already says
    /// how to simulate any other change.
    pub(super) fn instruction(self, has_table: bool) -> String {
        let fix = &self.trial.fix;
        let is_needed = !has_table || fix.has_real_values();
        escaped(
            &fix.sentences(is_needed.then(|| fix.instruction()))
                .join(" "),
        )
    }

    /// Clauses on the other harms that it leaves. Its figures show what is left of its own symptom,
    /// and a lesser warning would add nothing.
    fn remaining_harms(self, has_table: bool) -> Vec<String> {
        let trial = self.trial;
        let left = trial
            .leaves
            .iter()
            .filter_map(|&(symptom, amount)| match symptom {
                _ if symptom == trial.symptom => None,
                Symptom::Late | Symptom::Stuck => {
                    let shows_wait = has_table
                        && self
                            .rows()
                            .iter()
                            .any(|it| it.measure == Some(Measure::Latency));
                    let wait = trial
                        .longest_wait
                        .filter(|&it| STALL <= it && !shows_wait)?;
                    Some(format!(
                        "records wait for up to {}",
                        Measure::Latency.text(Some(wait.as_seconds()))
                    ))
                }
                Symptom::Warning(kind) if symptom.class() <= Class::Blocked => {
                    Some(kind.definition().summary.to_owned())
                }
                Symptom::Warning(_) | Symptom::Expectations => None,
                _ => Some(harms::clause(symptom, amount)),
            });
        let mut left: Vec<_> = left.collect();
        left.dedup();
        left.truncate(LEFT_MAX);
        left
    }

    /// Sentences on what the figures do not show: an uncertain verdict, and what the fix leaves.
    pub(super) fn reservations(self, has_table: bool) -> Vec<String> {
        let trial = self.trial;
        let verdict = match (trial.verdict, &trial.broken) {
            (FixVerdict::Helps, _) => None,
            (FixVerdict::Untested, _) => Some(format!("This is untested: {}.", self.obstacle)),
            (FixVerdict::Inconclusive, _) => {
                Some("Another seed does as well without it.".to_owned())
            }
            (FixVerdict::Harmful, Some(name)) if trial.has_effect => {
                Some(format!("It fails the expectation \"{}\".", escaped(name)))
            }
            (FixVerdict::Harmful, _) => Some("It does worse harm.".to_owned()),
            (FixVerdict::Postpones, _) => {
                Some("It leaves the records undelivered or the backlog growing.".to_owned())
            }
            (FixVerdict::Insufficient | FixVerdict::NoEffect, _) => {
                Some("It does not help.".to_owned())
            }
        };
        if let Some(verdict) = verdict {
            return vec![verdict];
        }

        let left = self.remaining_harms(has_table);
        let need = trial.fix.need.iter();
        let mut sentences: Vec<_> = need
            .map(|it| format!("A replay needs about {it}."))
            .collect();
        sentences.extend(outlook::unfinished_roll(trial.unrolled).map(|it| it + "."));
        if !left.is_empty() {
            sentences.push(format!("Even then, {}.", harms::joined(&left)));
        }
        if trial.worsens_other_problem {
            sentences
                .push("The worse figures belong to another problem, and may be chance.".to_owned());
        }
        match (&trial.broken, trial.failed_expectations) {
            (Some(name), _) => {
                sentences.push(format!(
                    "The expectation \"{}\" fails with it.",
                    escaped(name)
                ));
            }
            (None, [0, _]) => {}
            (None, [_, 0]) => sentences.push("No expectation fails with it.".to_owned()),
            (None, [_, 1]) => sentences.push("1 expectation still fails.".to_owned()),
            (None, [_, failed]) => sentences.push(format!("{failed} expectations still fail.")),
        }
        sentences
    }

    /// Its gain and its prices as a sentence, for where there is no table.
    fn outcome(self) -> Option<String> {
        let rows = || {
            self.trial
                .effects
                .iter()
                .filter(|it| it.amounts.iter().all(Option::is_some))
        };
        let aim = rows().find(|it| it.role == Role::Aim);
        let size = |it: &&MeasuredChange| it.amounts[0].unwrap_or_default() as u64;
        let gain = rows().filter(|it| it.role == Role::Gain).max_by_key(size);
        let gains: Vec<_> = aim.into_iter().chain(gain).map(describe).collect();
        let prices: Vec<_> = rows()
            .filter(|it| it.is_worse && self.rows().contains(it))
            .map(describe)
            .collect();

        if gains.is_empty() {
            let clause = harms::clause(self.trial.symptom, self.trial.amount?);
            return Some(format!("In a replay, {clause}."));
        }
        let gains = harms::joined(&gains);
        Some(match prices[..] {
            [] => format!("In a replay, this {gains}."),
            _ => format!("In a replay, this {gains}, but {}.", harms::joined(&prices)),
        })
    }

    /// What to do and what a replay showed, or why it is no fix.
    pub(super) fn paragraph(self) -> String {
        let mut sentences = vec![match self.trial.verdict {
            FixVerdict::Helps | FixVerdict::Inconclusive | FixVerdict::Untested => {
                self.instruction(false)
            }
            _ => format!("Tried: {}.", escaped(&self.trial.fix.label())),
        }];
        sentences.extend(self.outcome());
        sentences.extend(self.reservations(false));
        sentences.join(" ")
    }

    /// Its before-and-after rows, each indented by `margin`. It is empty if it has none.
    pub(super) fn table(self, margin: usize) -> String {
        let rows = self.rows();
        let labels = rows
            .iter()
            .map(|it| textwrap::core::display_width(&it.label));
        let Some(width) = labels.max() else {
            return String::new();
        };
        let values = rows.iter().flat_map(|it| &it.shown);
        let cells = 2 + values
            .map(String::len)
            .fold(self.columns[0].len(), usize::max);

        let mut text = String::new();
        let mut add = |label: &str, [before, after]: [&str; 2], note: &str| {
            append(
                &mut text,
                format_args!(
                    "{:margin$}{label:width$}{before:>cells$}{after:>cells$}{note}\n",
                    ""
                ),
            );
        };
        add("", self.columns, "");
        for row in rows {
            let note = if row.is_worse { "  worse" } else { "" };
            add(&row.label, [&row.shown[0], &row.shown[1]], note);
        }
        text
    }

    /// The `--set` arguments that apply it, quoted for a shell.
    pub(super) fn arguments(self) -> impl Iterator<Item = String> {
        self.trial
            .fix
            .overrides()
            .into_iter()
            .map(|it| set_argument(&it))
    }

    pub(super) fn json(self) -> Value {
        let Trial {
            fix,
            verdict,
            amount,
            changes,
            ..
        } = self.trial;
        json!({
            "settings": fix.settings(),
            "targets": fix.targets(),
            "set": fix.overrides(),
            "remedies": fix.remedies,
            "advice": fix.advice(),
            "prices": fix.prices().collect::<Vec<_>>(),
            "verdict": <&str>::from(verdict),
            "amount": amount,
            "changes": changes,
            "text": self.paragraph(),
        })
    }
}

/// `lowers failed records from 80 to 0`.
fn describe(effect: &MeasuredChange) -> String {
    let noun = effect
        .measure
        .map_or_else(|| format!("the {}", effect.label), Measure::noun);
    let verb = if effect.amounts[0] < effect.amounts[1] {
        "raises"
    } else {
        "lowers"
    };
    let owner = effect.subject.as_ref().map(|it| format!(" of `{it}`"));
    let [before, after] = &effect.shown;
    format!(
        "{verb} {noun}{} from {before} to {after}",
        owner.unwrap_or_default()
    )
}

/// What a trial's replay changes most, as a predicate: its first loss if it is harmful without any
/// benefit, and else its first gain.
pub(super) fn main_effect(trial: &Trial) -> Option<String> {
    let is_loss = trial.verdict == FixVerdict::Harmful && !trial.has_effect;
    let measured = trial
        .effects
        .iter()
        .filter(|it| it.amounts.iter().all(Option::is_some));
    measured
        .min_by_key(|it| it.is_worse != is_loss)
        .map(describe)
}

fn set_argument(set: &str) -> String {
    let set = escaped(set);
    let is_plain = |c: char| c.is_ascii_alphanumeric() || "._-=".contains(c);
    if set.chars().all(is_plain) {
        format!("--set {set}")
    } else {
        format!("--set {}", shell_words::quote(&set))
    }
}

/// The command line that repeats a run, and the scenario's short names.
#[derive(Clone, Debug, Default)]
pub(super) struct CommandLine {
    /// `kdrill` and the scenario, escaped; `None` if that has no file or name.
    start: Option<String>,
    seed: Option<u64>,
    until: Option<SimTime>,
    overrides: Vec<String>,
    document: Arc<Document>,
}

impl CommandLine {
    pub(super) fn of(session: &Session) -> Self {
        let origin = &session.scenario().origin;
        let document = Arc::clone(&session.scenario().document);
        let scenario = match &origin.source {
            Source::Path(path) => shell_words::quote(&path.to_string_lossy()).into_owned(),
            Source::Embedded(name) => name.clone(),
            Source::Text { .. } => {
                return Self {
                    document,
                    ..Self::default()
                };
            }
        };

        let has_until = origin.overrides.until.is_some() || !session.is_over();
        let overrides = origin.overrides.set.iter();
        Self {
            start: Some(format!("kdrill {}", escaped(&scenario))),
            seed: origin.overrides.seed,
            until: has_until.then(|| session.now()),
            overrides: overrides.map(|it| redact_override(it)).collect(),
            document,
        }
    }

    /// A scenario without a file or name gets a placeholder.
    fn with_overrides<'a>(&self, overrides: impl Iterator<Item = &'a str>) -> String {
        let start = self
            .start
            .as_deref()
            .unwrap_or("kdrill [the same arguments]");
        let mut words = vec![start.to_owned()];
        words.extend(self.seed.map(|it| format!("--seed {it}")));
        words.extend(self.until.map(|it| format!("--until {}s", it.as_seconds())));
        words.extend(overrides.map(set_argument));
        words.join(" ")
    }

    fn text(&self) -> String {
        self.with_overrides(self.overrides.iter().map(String::as_str))
    }

    /// The command that repeats the run, if its scenario has a file or name.
    pub(super) fn unchanged(&self) -> Option<String> {
        self.start.is_some().then(|| self.text())
    }

    /// The command that repeats the run with these further values of `--set`.
    pub(super) fn with_sets(&self, sets: &[String]) -> String {
        self.with_overrides(self.overrides.iter().chain(sets).map(String::as_str))
    }

    /// The command that repeats the run, and goes on until `end`.
    pub(super) fn until(&self, end: SimTime) -> String {
        let mut longer = self.clone();
        longer.until = Some(end);
        longer.text()
    }

    /// The command that runs the scenario with a fix, without the overrides that the fix replaces.
    pub(super) fn with(&self, fix: &Fix) -> String {
        let changes = fix.overrides();
        let changes: Vec<_> = changes
            .iter()
            .map(|it| self.document.shortened(it))
            .collect();
        let is_kept = |set: &&str| {
            let set = self.document.shortened(set);
            changes
                .iter()
                .all(|it| it.split('=').next() != set.split('=').next())
        };
        let kept = self.overrides.iter().map(String::as_str).filter(is_kept);
        self.with_overrides(kept.chain(changes.iter().copied()))
    }
}

/// Says that there is no fix, and what was tried.
pub(super) fn failures(trials: &[Trial]) -> String {
    let mut sentences = Vec::new();
    for trial in trials.iter().take(FAILURES_MAX) {
        let effect = || main_effect(trial).unwrap_or_default();
        let result = match (trial.verdict, &trial.broken) {
            (FixVerdict::Postpones, _) => "only postpones the harm".to_owned(),
            (FixVerdict::Harmful, _) if !trial.has_effect => effect(),
            (FixVerdict::Harmful, Some(name)) => {
                format!(
                    "reduces the harm, but fails the expectation \"{}\"",
                    escaped(name)
                )
            }
            (FixVerdict::Harmful, None) => "does worse harm to records".to_owned(),
            (FixVerdict::Insufficient, _) => format!("only {}", effect()),
            _ => "has no effect".to_owned(),
        };
        push_new(
            &mut sentences,
            format!("{} {result}", escaped(&trial.fix.title())),
        );
    }

    let verdict = match trials.first() {
        None => return "No setting is known to help.".to_owned(),
        Some(best) if best.verdict == FixVerdict::Harmful && best.has_effect => "is safe",
        Some(best) if best.verdict == FixVerdict::Insufficient => "is enough",
        Some(_) => "helps",
    };
    format!(
        "No change that was tried {verdict}: {}.",
        harms::joined(&sentences)
    )
}

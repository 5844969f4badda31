//! Formats the trial of a fix: what to do, what its replay showed, and how to try it.

use std::sync::Arc;

use serde_json::{Value, json};

use super::outlook;
use crate::experiment::effects::MeasuredChange;
use crate::experiment::fix::Fix;
use crate::experiment::replay::fixes::{FixVerdict, Trial};
use crate::remedy::Approach;
use crate::scenario::Source;
use crate::scenario::document::Document;
use crate::scenario::secrets::redact_override;
use crate::session::Session;
use crate::sim::time::SimTime;
use crate::text::strings::{append, escaped};

/// A trial with what is needed to describe it. All its texts are escaped.
#[derive(Clone, Copy)]
pub(super) struct Tried<'a> {
    pub(super) trial: &'a Trial,
    /// Why it is untested, if it is.
    pub(super) obstacle: &'static str,
    /// The headings of its table's figures without it and with it.
    pub(super) columns: [&'static str; 2],
}

impl Tried<'_> {
    /// Whether its replay has not refuted it.
    pub(super) fn is_proposed(self) -> bool {
        self.trial.verdict <= FixVerdict::Untested
    }

    /// What to do, where, and the price that no replay shows. With a table, `Try it` already says
    /// how to simulate any other change.
    fn instruction(self, has_table: bool) -> String {
        let fix = &self.trial.fix;
        let is_needed =
            fix.approach() != Approach::Response && (!has_table || fix.has_real_values());
        escaped(
            &fix.sentences(is_needed.then(|| fix.instruction()))
                .join(" "),
        )
    }

    /// Why its replay has refuted it, as a predicate.
    fn refutation(self) -> String {
        let trial = self.trial;
        let text = match (trial.verdict, &trial.broken) {
            (FixVerdict::Harmful, Some(name)) if trial.has_effect => {
                return format!("fails the expectation \"{}\"", escaped(name));
            }
            (FixVerdict::Harmful, _) => "does worse harm",
            (FixVerdict::Postpones, _) => "only postpones the harm",
            (FixVerdict::Insufficient, _) => "is not enough",
            _ => "has no effect",
        };
        text.to_owned()
    }

    /// Sentences on what its table does not show.
    fn reservations(self) -> Vec<String> {
        let trial = self.trial;
        match trial.verdict {
            FixVerdict::Untested => return vec![format!("This is untested: {}.", self.obstacle)],
            FixVerdict::Inconclusive => {
                return vec!["Another seed does as well without it.".to_owned()];
            }
            _ => {}
        }

        let need = trial.fix.need.iter();
        let mut sentences: Vec<_> = need
            .map(|it| format!("A replay needs about {it}."))
            .collect();
        sentences.extend(outlook::unfinished_roll(trial.unrolled).map(|it| it + "."));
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

    /// What to do, or why it is no fix. `has_table` tells whether its table and `Try it` follow.
    pub(super) fn sentences(self, has_table: bool) -> String {
        if !self.is_proposed() {
            return format!(
                "{} {}.",
                escaped(&self.trial.fix.title()),
                self.refutation()
            );
        }
        let mut sentences = vec![self.instruction(has_table)];
        sentences.extend(self.reservations());
        sentences.join(" ")
    }

    /// [`Tried::sentences`], and its table in one line.
    pub(super) fn paragraph(self) -> String {
        let figures = inline(self.trial).map(|it| format!(" In a replay: {it}."));
        self.sentences(false) + &figures.unwrap_or_default()
    }

    /// Its before-and-after rows, each indented by `margin`. It is empty if it has none.
    pub(super) fn table(self, margin: usize) -> String {
        let rows = &self.trial.table;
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
            table,
            ..
        } = self.trial;
        let row = |it: &MeasuredChange| json!({ "label": it.label, "before": it.shown[0], "after": it.shown[1] });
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
            "table": table.iter().map(row).collect::<Vec<_>>(),
            "text": self.paragraph(),
        })
    }
}

/// A trial's aim and the figures that it changes, such as `failed 80 → 0; late 5 → 90`.
pub(super) fn inline(trial: &Trial) -> Option<String> {
    let rows = trial.table.iter().enumerate();
    let changed = rows.filter(|(index, it)| *index == 0 || it.shown[0] != it.shown[1]);
    let rows: Vec<_> = changed.map(|(_, it)| it.text("→")).collect();
    (!rows.is_empty()).then(|| rows.join("; "))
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

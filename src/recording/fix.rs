//! Chooses the change that a demo's second run has, and words its captions.

use crate::experiment::fix::Fix;
use crate::experiment::replay::findings::Findings;
use crate::experiment::replay::fixes::FixVerdict;
use crate::experiment::replay::problem::TestedProblem;
use crate::remedy::{Approach, Remedy};
use crate::session::Session;
use crate::text::strings::escaped;
use crate::tui::panel::caption;
use crate::tui::run::Run;

/// A caption has advice only up to this length.
const CAPTION_CHARS_MAX: usize = 220;

/// The values of `--fix`.
#[derive(Clone, Debug)]
pub(crate) enum Wanted {
    /// The lesson's first helpful suggestion, or else the first fix that a replay has confirmed.
    First,
    /// The lesson's suggestion of this number, from 1.
    Suggestion(usize),
    /// Paths of `--set` and their values.
    Settings(Vec<(String, String)>),
}

/// A change with which the scenario loads.
pub(super) struct Change {
    /// The changed run, at time zero.
    pub(super) session: Session,
    /// It announces the change.
    pub(super) caption: String,
    /// What the header calls the changed run.
    pub(super) second_run: &'static str,
    /// The index of the lesson's measure that a suggestion promises to change.
    pub(super) promised: Option<usize>,
    /// What it is and what it gives up, for the last frame.
    summary: String,
}

impl Wanted {
    pub(crate) fn parse(values: &[String]) -> Result<Self, &'static str> {
        let change = |it: &String| {
            it.split_once('=')
                .map(|(path, value)| (path.to_owned(), value.to_owned()))
        };
        let settings = || {
            values
                .iter()
                .map(change)
                .collect::<Option<_>>()
                .map(Self::Settings)
        };
        let wanted = match values {
            [] => Some(Self::First),
            [one] => one.parse().ok().map(Self::Suggestion).or_else(settings),
            _ => settings(),
        };
        wanted.ok_or(
            "error: --fix takes PATH=VALUE, or the number of one of the example's suggestions",
        )
    }

    /// The change, unless only replays can find it. The error is ready to print.
    pub(super) fn named(&self, run: &Run) -> Result<Option<Change>, String> {
        let session = &run.session;
        if run.model.what_if_obstacle(session).is_some() {
            return Err(
                "error: an incident is fixed with commands\n\nrecord a rehearsal with --script"
                    .to_owned(),
            );
        }
        let suggestion =
            match self {
                Self::First => session.untried_suggestions().find(|it| it.helps),
                Self::Suggestion(number) => {
                    let suggestion = session.lesson().suggestions.get(number.wrapping_sub(1));
                    Some(suggestion.ok_or_else(|| {
                        error(&format!("there is no suggestion {number}"), session)
                    })?)
                }
                Self::Settings(changes) => {
                    let fix = Fix::of_changes(changes.clone(), session.scenario());
                    return Change::of(&fix, Kind::Change, run).map(Some);
                }
            };
        suggestion
            .map(|it| {
                let kind = if it.helps { Kind::Fix } else { Kind::Change };
                Change::of(&Fix::suggested(it, session.scenario()), kind, run)
            })
            .transpose()
    }
}

#[derive(Clone, Copy)]
enum Kind {
    /// It is known to help.
    Fix,
    Change,
}

/// The first fix of a problem that helped in a replay, or else one that the replay budget left
/// untested.
fn fix_of(problem: &TestedProblem) -> Option<(&Fix, FixVerdict)> {
    // Undoing a change is better than making up for it with more than a setting.
    let can_undo = problem.advice.contains(&Remedy::RollBack);
    let trials = problem.trials.iter().filter(|it| {
        let is_costly = can_undo && Approach::Application <= it.fix.approach();
        let is_change = it.fix.can_be_replayed() && it.fix.omitted.is_empty();
        it.fix.suggestion.is_none() && is_change && !is_costly
    });
    let first = |verdict| trials.clone().find(|it| it.verdict == verdict);
    let trial = first(FixVerdict::Helps).or_else(|| first(FixVerdict::Untested))?;
    Some((&trial.fix, trial.verdict))
}

impl Change {
    /// The fixes of the problems together. An untested one is tried only alone.
    pub(super) fn tested(findings: &Findings, run: &Run) -> Option<Self> {
        let fixes: Vec<_> = findings.problems.iter().filter_map(fix_of).collect();
        let mut helpful = fixes.iter().filter(|it| it.1 == FixVerdict::Helps);
        let Some(&(first, _)) = helpful.next() else {
            return Self::of(fixes.first()?.0, Kind::Change, run).ok();
        };

        // A later fix must not undo the value that an earlier one has found.
        let join = |joint: Fix, (next, _): &(&Fix, _)| {
            let mut paths = next.changes.iter().map(|(path, _)| path);
            let is_new = paths.all(|path| joint.changes.iter().all(|it| it.0 != *path));
            joint.with(next).filter(|_| is_new).unwrap_or(joint)
        };
        let joint = helpful.fold(first.clone(), join);
        let of = |fix| Self::of(fix, Kind::Fix, run).ok();
        of(&joint).or_else(|| of(first))
    }

    /// The error for a run that has no [`Self::tested`] change, ready to print.
    pub(super) fn none_helps(finished: &Session) -> String {
        error("no suggestion or tested fix improves this run", finished)
    }

    fn of(fix: &Fix, kind: Kind, run: &Run) -> Result<Self, String> {
        let session = run.session.what_if_fixed(fix).map_err(|problem| {
            let hint = problem
                .hint
                .map_or_else(String::new, |hint| format!("\n\n{}", escaped(&hint)));
            format!("error: --fix: {}{hint}", escaped(&problem.message))
        })?;

        let (label, second_run) = match kind {
            Kind::Fix => ("Fix", "with the fix"),
            Kind::Change => ("Change", "with the change"),
        };
        let transitions = fix.transitions(&run.session, run.model.theme.glyphs.arrow);
        let suggestion = fix.suggestion.as_ref();

        let steps: Vec<_> = fix.remedies.iter().map(|it| it.step()).collect();
        let advice = suggestion.map_or_else(|| steps.join(" "), |it| it.say.clone());
        let advice = advice.trim_end_matches('.');
        let again = format!("The same run again, with {transitions}.");
        let caption = if advice.is_empty() || CAPTION_CHARS_MAX < advice.len() + again.len() {
            again
        } else {
            format!("{label}: {advice}. {again}")
        };

        // Kafka's own settings speak for themselves, unlike those of the simulation.
        let is_plain = suggestion.is_none() && fix.has_real_values() && !fix.has_table();
        let what = if is_plain || advice.is_empty() {
            format!("{label}: {transitions}.")
        } else {
            format!("{label}: {advice} ({transitions}).")
        };
        let summary = fix.prices().fold(what, |all, it| format!("{all} {it}"));
        Ok(Self {
            session,
            caption,
            second_run,
            promised: suggestion.map(|it| it.promise.measure),
            summary,
        })
    }

    /// The last caption on a screen of this width. No line ends within one of the `changes`.
    pub(super) fn closing(&self, changes: &[String], width: u16) -> String {
        let mut lines: Vec<String> = Vec::new();
        for change in changes {
            let fits =
                |it: &&mut String| caption::demo_lines_of(&format!("{it};  {change}"), width) == 1;
            match lines.last_mut().filter(fits) {
                Some(line) => *line = format!("{line};  {change}"),
                None => lines.push(change.clone()),
            }
        }
        if lines.is_empty() {
            lines.push("Records fare much the same.".to_owned());
        }
        format!("{}\n{}", self.summary, lines.join("\n"))
    }
}

/// An error that lists the other ways to name a change.
fn error(message: &str, session: &Session) -> String {
    let mut lines = vec![format!(
        "error: {message}\n\nname a change:\n  --fix PATH=VALUE"
    )];
    for (number, suggestion) in (1..).zip(&session.lesson().suggestions) {
        lines.push(format!("  --fix {number}   {}", escaped(&suggestion.say)));
    }
    lines.join("\n")
}

//! Chooses the change of `kdrill record --fix`.

use super::findings::DryRun;
use crate::session::Session;
use crate::session::fix::Fix;
use crate::session::replay::fixes::FixVerdict;
use crate::sim::time::SimTime;
use crate::text::strings::escaped;
use crate::tui::run::Run;
use crate::tui::state::end_card::{Choice, Step};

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
    pub(super) choice: Choice,
    /// It announces the change.
    pub(super) caption: String,
    /// The end of the changed run.
    pub(super) end: SimTime,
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
            "error: --fix takes PATH=VALUE, or the number of one of the lesson's suggestions",
        )
    }

    /// The change, unless only replays can find it. The error is ready to print.
    pub(super) fn named(&self, run: &Run) -> Result<Option<Change>, String> {
        let session = &run.session;
        if run.model.what_if_obstacle(session).is_some() {
            return Err(
                "error: an incident is fixed with commands\n\nrecord an attempt with --script"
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
                    let fix = Fix::of_changes(changes.clone(), session.loaded());
                    return Change::of(fix, "The same run with a change", session).map(Some);
                }
            };
        suggestion
            .map(|it| {
                let heading = if it.helps { "The fix" } else { "The change" };
                let title = format!("{heading}: {}", it.say.trim_end_matches('.'));
                Change::of(Fix::suggested(it, session.loaded()), &title, session)
            })
            .transpose()
    }
}

/// The first fix that helped in a replay, or else one that the replay budget left untested.
/// Without either, it is the run without its fault.
pub(super) fn tested(dry: &DryRun) -> Result<Change, String> {
    let fixes = dry
        .assessment()
        .fixes
        .iter()
        .filter(|it| it.fix.suggestion.is_none() && it.fix.can_be_replayed());
    let first = |verdict| fixes.clone().find(|it| it.verdict == verdict);
    let Some(proposal) = first(FixVerdict::Helps).or_else(|| first(FixVerdict::Untested)) else {
        return match dry.assessment().counterfactual.clone() {
            Some(it) => Change::of(
                it,
                "No setting is known to help, so the run is played again",
                &dry.session,
            ),
            None => Err(error(
                "no suggestion or tested fix improves this run",
                &dry.session,
            )),
        };
    };
    let fix = &proposal.fix;
    let heading = if proposal.verdict == FixVerdict::Helps {
        "The fix"
    } else {
        "A possible fix"
    };
    let mut change = Change::of(fix.clone(), heading, &dry.session)?;
    let run = if fix.omitted.is_empty() {
        ""
    } else {
        "the same run "
    };
    change.caption = format!("{heading}: {run}{}.", fix.label());
    change.choice.title = change.caption.clone();
    change.choice.detail.clear();
    Ok(change)
}

impl Change {
    fn of(fix: Fix, title: &str, session: &Session) -> Result<Self, String> {
        let changed = session.what_if_fixed(&fix).map_err(|problem| {
            let hint = problem
                .hint
                .map_or_else(String::new, |hint| format!("\n\n{}", escaped(&hint)));
            format!("error: --fix: {}{hint}", escaped(&problem.message))
        })?;
        Ok(Self {
            caption: format!("{title} ({}).", fix.title()),
            end: changed.end(),
            choice: Choice {
                title: title.to_owned(),
                detail: fix.settings(),
                evidence: None,
                step: Step::Try(Box::new(fix)),
            },
        })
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

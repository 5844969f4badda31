//! The dashboard line that compares a what-if's outcomes with those of the previous run.

use ratatui::text::{Line, Span};

use super::difference::{cells, effects, with_effects};
use crate::insight::caveat::Caveat;
use crate::insight::comparison::{Change, Measure, brief_changes};
use crate::insight::expect::judge::Outcome;
use crate::insight::judge::gauge::Gauge;
use crate::insight::monitor::and_more;
use crate::session::Session;
use crate::tui::render::scene::Scene;
use crate::tui::state::end_card::Difference;
use crate::tui::style::text;
use crate::tui::style::theme::Theme;

const LABEL_CELLS_MIN: u16 = 9;

/// The line for this width; `None` without a what-if. The label is truncated before the effects.
pub(crate) fn line(scene: &Scene<'_>, width: u16) -> Option<Line<'static>> {
    let what_if = scene.model.view().what_if.as_ref()?;
    let before = scene.previous()?;
    let theme = scene.theme();
    let effects = if let Some(replay) = what_if.replay {
        vec![vec![theme.dim(format!("replaying to {}", replay.to))]]
    } else {
        let after = scene.session.summary();
        let mut changes = brief_changes(&before.summary(), &after);
        let own = lesson_measure([before, scene.session], 0, &mut changes);
        let own = own.filter(|it| it.values[0] != it.values[1]);
        let mut effects = Vec::from_iter(own.map(|it| spans(theme, &it)));
        if effects.is_empty() || !changes.is_empty() {
            effects.extend(self::effects(scene, &changes));
        }
        if scene.session.challenge().is_some() {
            effects.truncate(changes.len());
            effects.insert(
                0,
                vec![Span::styled(goals(scene), theme.styles.text.strong)],
            );
        }
        if let Some(caveat) = scene.session.compression_caveat(before) {
            effects.insert(0, vec![Span::styled(caveat, theme.styles.tone.warn)]);
        }
        if let Some(caveat) = command_caveat([before, scene.session]) {
            let used = LABEL_CELLS_MIN + effects.first().map_or(0, |it| cells(it)) as u16;
            let fits = cells(&[Span::raw(caveat.clone())]) <= width.saturating_sub(used).into();
            let caveat = if fits {
                caveat
            } else {
                "a command was refused or late".to_owned()
            };
            effects.insert(
                effects.len().min(1),
                vec![Span::styled(caveat, theme.styles.tone.warn)],
            );
        }
        if [scene.session, before]
            .iter()
            .any(|run| run.insight().limit_reached().is_some())
        {
            let caveat = "uncertain: simulation limit reached";
            effects.insert(0, vec![Span::styled(caveat, theme.styles.tone.warn)]);
        }
        let mut harms = Measure::ALL
            .iter()
            .take_while(|it| **it <= Measure::Reordered);
        // State the absence of errors, which may be the result that the user wants.
        if harms.all(|&it| after.value(it) == Some(0.0)) {
            effects.insert(effects.len().min(2), vec![theme.dim("no errors")]);
        }
        effects
    };
    let reserved = effects.iter().take(2).map(|it| cells(it)).sum::<usize>() as u16;
    let label = scene.session.what_if_label(Some(before))?;
    let label = format!(" {}", text::visible(&label));
    let label = text::fit(
        &label,
        width.saturating_sub(reserved).max(LABEL_CELLS_MIN),
        theme.glyphs.ellipsis,
    );
    let label = Span::styled(label.into_owned(), theme.styles.text.accent);
    Some(with_effects(label, &effects, width))
}

/// A command that did not test the second run, or else the first. One that only the second run has
/// comes first, because it may explain their differences.
pub(crate) fn command_caveat(runs: [&Session; 2]) -> Option<String> {
    let [before, after] = runs.map(|run| {
        let caveats = run.caveats().into_iter().filter(Caveat::is_about_command);
        caveats.map(|it| it.summary).collect::<Vec<_>>()
    });
    let first = after.iter().min_by_key(|it| before.contains(it));
    let earlier = || Some(format!("before, {}", before.first()?));
    first.map(|it| and_more(it, after.len())).or_else(earlier)
}

/// What its changes did to a finished lesson: `what if acks=all: records lost 144 → 0`.
pub(crate) fn lesson_outcome(session: &Session, theme: &Theme) -> Option<String> {
    const EFFECTS_MAX: usize = 3;
    const LABEL_CELLS_MAX: u16 = 70;
    let has_outcome = session.is_over()
        && !session.lesson().measures.is_empty()
        && session.are_captions_outdated();
    let before = session.unchanged_lesson().filter(|_| has_outcome)?;
    let label = session.change_label()?;
    let label = text::visible(&label);
    let label = text::fit(&label, LABEL_CELLS_MAX, theme.glyphs.ellipsis);
    // A suggestion can have a measure of its own.
    let untried: Vec<_> = session.untried_suggestions().collect();
    let tried = session
        .lesson()
        .suggestions
        .iter()
        .rfind(|it| !untried.contains(it));
    let effects = differences([before, session], tried.map_or(0, |it| it.promise.measure));
    let effects = effects
        .iter()
        .take(EFFECTS_MAX)
        .map(|it| Line::from(spans(theme, it)).to_string());
    let effects: Vec<_> = effects.chain(command_caveat([before, session])).collect();
    (!effects.is_empty()).then(|| format!("{label}: {}", effects.join(", ")))
}

/// The differences between two runs: the lesson's measure of this index, and then the others that
/// matter.
pub(crate) fn differences(runs: [&Session; 2], measure: usize) -> Vec<Difference> {
    let mut changes = brief_changes(&runs[0].summary(), &runs[1].summary());
    let own = lesson_measure(runs, measure, &mut changes);
    // The expectations of a lesson describe its fault.
    changes.retain(|change| own.is_none() || change.measure().is_some());
    let others = changes.iter().map(|change| Difference {
        label: change.label(),
        values: change.shown(),
        is_worse: change.is_worse(),
    });
    own.into_iter().chain(others).collect()
}

/// A measure of the lesson in both runs. A change that repeats its values is removed.
fn lesson_measure(
    runs: [&Session; 2],
    index: usize,
    changes: &mut Vec<Change>,
) -> Option<Difference> {
    let [before, after] = runs.map(|run| run.insight().gauges.get(index));
    let gauges = [before?, after?];
    if gauges[1].is_incomplete(runs[1].now(), runs[1].end()) {
        return None;
    }
    let values = gauges.map(Gauge::value);
    let is_same = |change: &Change| change.values() == Some(values);
    // If several have these values, there is no telling which is the same measure.
    if changes.iter().filter(|it| is_same(it)).count() == 1 {
        changes.retain(|it| !is_same(it));
    }
    Some(Difference {
        label: gauges[0].label().to_owned(),
        values: gauges.map(Gauge::shown),
        is_worse: false,
    })
}

/// `lost 144 → 0`.
pub(super) fn spans(theme: &Theme, difference: &Difference) -> Vec<Span<'static>> {
    let [before, after] = &difference.values;
    let arrow = theme.glyphs.arrow;
    let style = if difference.is_worse {
        theme.styles.tone.warn
    } else {
        theme.styles.text.strong
    };
    let label = text::visible(&difference.label);
    vec![
        theme.plain(format!("{label} {before} {arrow} ")),
        Span::styled(after.clone(), style),
    ]
}

fn goals(scene: &Scene<'_>) -> String {
    let goals = scene.session.insight().judgements();
    let count = |outcome| goals.iter().filter(|it| it.outcome == outcome).count();
    match count(Outcome::Failed) {
        0 if !scene.session.is_over() => "no goal missed so far".to_owned(),
        0 => format!("{} of {} goals met", count(Outcome::Held), goals.len()),
        missed => format!("{missed} of {} goals missed", goals.len()),
    }
}

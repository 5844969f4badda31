//! The dashboard line that compares a what-if's outcomes with those of the previous run.

use ratatui::text::{Line, Span};

use super::difference::{cells, effects, with_effects};
use crate::insight::comparison::{Measure, brief_changes};
use crate::insight::expect::judge::Outcome;
use crate::tui::render::scene::Scene;
use crate::tui::style::text;

/// The line for this width; `None` without a what-if. The label is truncated before the effects.
pub(crate) fn line(scene: &Scene<'_>, width: u16) -> Option<Line<'static>> {
    let (what_if, before) = (scene.model.view().what_if.as_ref()?, scene.previous()?);
    let theme = scene.theme();
    let effects = if what_if.replay.is_some() {
        vec![vec![theme.dim(format!("replaying to {}", before.now()))]]
    } else {
        let after = scene.session.summary();
        let changes = brief_changes(&before.summary(), &after);
        let mut effects = effects(scene, &changes);
        if scene.session.challenge().is_some() {
            effects.truncate(changes.len());
            effects.insert(
                0,
                vec![Span::styled(goals(scene), theme.styles.text.strong)],
            );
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
        width.saturating_sub(reserved).max(9),
        theme.glyphs.ellipsis,
    );
    let label = Span::styled(label.into_owned(), theme.styles.text.accent);
    Some(with_effects(label, &effects, width))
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

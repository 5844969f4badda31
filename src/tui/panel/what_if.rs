//! The band below the panes that compares a what-if with the previous run, or a fork's branches.

use ratatui::layout::Rect;
use ratatui::text::{Line, Span};

use super::changes::{self, ROWS_MAX};
use crate::experiment::effects::{self, Aim, MeasuredChange};
use crate::insight::observation::monitor::and_more;
use crate::insight::verdict::caveat::Caveat;
use crate::insight::verdict::expect::judge::Outcome;
use crate::session::Session;
use crate::tui::scene::Scene;
use crate::tui::state::msg::Msg;
use crate::tui::state::steady::{Part, State};
use crate::tui::style::text;
use crate::tui::style::theme::Theme;

const LABEL_CELLS_MIN: u16 = 9;
const GAP: &str = "   ";
/// The table gets one row for this many of the screen.
const SCREEN_ROWS: u16 = 10;
/// The width of the table of all differences, which fits a sheet at 80 columns.
const SHEET_CELLS: u16 = 70;

/// The band's height on a screen of this size. It is fixed, so that the panes stay still.
pub(crate) fn height(screen: Rect) -> u16 {
    1 + (screen.height / SCREEN_ROWS).min(ROWS_MAX as u16)
}

/// A heading and the table.
pub(crate) fn lines(scene: &Scene<'_>, area: Rect) -> Vec<Line<'static>> {
    if area.is_empty() {
        return Vec::new();
    }
    let theme = scene.theme();
    if let Some(replay) = scene.model.what_if.as_ref().and_then(|it| it.replay) {
        let remark = theme.dim(format!("replaying to {}", replay.to));
        return vec![heading(scene, vec![remark], area.width)];
    }
    let rows = usize::from(area.height - 1);
    let effects = so_far(scene);
    let kinds = effects::chosen(&effects, rows)
        .iter()
        .map(|it| (it.role, it.measure));
    let state = State {
        rank: u8::from(!effects.is_empty()),
        kind: kinds.collect::<Vec<_>>(),
        value: effects,
    };
    let effects = scene.hold(Part::Comparison, state);
    let chosen = effects::chosen(&effects, rows);
    let harm = changes::other_harm(theme, &effects, rows);
    let mut remarks = Vec::from_iter(harm.map(|it| Span::styled(it, theme.styles.tone.warn)));
    remarks.extend(self::remarks(scene, &effects));
    let key = scene.model.settings.keymap.label_of(&Msg::Differences);
    if !effects.is_empty() && !key.is_empty() && remarks.is_empty() {
        remarks.push(theme.dim(format!("{key} lists all")));
    }
    let mut lines = vec![heading(scene, remarks, area.width)];
    lines.extend(changes::lines(theme, chosen, area.width));
    lines
}

/// The whole comparison in one line, for plain mode.
pub(crate) fn text(scene: &Scene<'_>) -> String {
    let effects = so_far(scene);
    let arrow = scene.theme().glyphs.arrow;
    let mut remarks = remarks(scene, &effects);
    remarks.extend(effects.iter().map(|it| Span::raw(it.text(arrow))));
    heading(scene, remarks, u16::MAX).to_string()
}

/// The table of all differences that the card or the band has; `None` without another run.
pub(crate) fn sheet(scene: &Scene<'_>) -> Option<String> {
    scene.compared().filter(|_| !scene.model.is_replaying())?;
    let card = scene.model.end_card().and_then(|it| it.comparison.as_ref());
    let effects = card.map_or_else(|| so_far(scene), |it| it.effects.clone());
    let mut lines = changes::lines(scene.theme(), &effects, SHEET_CELLS);
    lines.extend(remarks(scene, &effects).into_iter().map(Line::from));
    Some(lines.iter().map(|it| it.to_string() + "\n").collect())
}

fn so_far(scene: &Scene<'_>) -> Vec<MeasuredChange> {
    scene.compared().map_or_else(Vec::new, |runs| {
        // The end shows the same rows, whenever the what-if began.
        let at_end = runs[0].is_over().then(|| runs[0].problems());
        let known = scene.model.what_if.as_ref().map(|it| &it.problems);
        let aim = Aim {
            promised: None,
            problems: at_end.as_ref().or(known).map_or(&[], |it| it),
        };
        effects::between(runs, aim)
    })
}

/// The what-if's label, which is cut before the remarks are.
fn heading(scene: &Scene<'_>, remarks: Vec<Span<'static>>, width: u16) -> Line<'static> {
    let theme = scene.theme();
    let reserved: usize = remarks.iter().map(|it| GAP.len() + it.width()).sum();
    let cells = width.saturating_sub(reserved as u16).max(LABEL_CELLS_MIN);
    let label = match scene.branch {
        Some(_) => Some(format!("A {} B", theme.glyphs.arrow)),
        None => scene.session.what_if_label(scene.previous()),
    };
    let label = label.unwrap_or_default();
    let label = text::fit(&text::visible(&label), cells, theme.glyphs.ellipsis).into_owned();
    let mut line = Line::from(Span::styled(label, theme.styles.text.accent));
    line.extend(remarks.into_iter().flat_map(|it| [Span::raw(GAP), it]));
    line
}

/// What the table does not say, the most important first.
fn remarks(scene: &Scene<'_>, effects: &[MeasuredChange]) -> Vec<Span<'static>> {
    let Some([before, after]) = scene.compared() else {
        return Vec::new();
    };
    let theme = scene.theme();
    let warn = |text: String| Span::styled(text, theme.styles.tone.warn);
    let is_uncertain = [before, after]
        .iter()
        .any(|it| it.insight().limit_reached().is_some());
    let so_far = if after.is_over() { "" } else { " so far" };
    let remarks = [
        is_uncertain.then(|| warn("uncertain: simulation limit reached".to_owned())),
        after.compression_caveat(before).map(warn),
        after
            .challenge()
            .map(|_| Span::styled(goals(scene), theme.styles.text.strong)),
        effects
            .is_empty()
            .then(|| theme.dim(format!("no difference{so_far}"))),
        command_caveat([before, after]).map(warn),
    ];
    remarks.into_iter().flatten().collect()
}

/// A command that did not test the second run, or else the first. One that only the second run has
/// comes first, because it may explain their differences.
pub(crate) fn command_caveat(runs: [&Session; 2]) -> Option<String> {
    let [before, after] = runs.map(|run| {
        let caveats = run.gaps().into_iter().filter(Caveat::is_about_command);
        caveats.map(|it| it.summary).collect::<Vec<_>>()
    });
    let first = after.iter().min_by_key(|it| before.contains(it));
    let earlier = || Some(format!("before, {}", before.first()?));
    first.map(|it| and_more(it, after.len())).or_else(earlier)
}

/// What its changes did to a finished lesson: `what if acks=all: records lost 144 → 0`.
pub(crate) fn lesson_outcome(session: &Session, theme: &Theme) -> Option<String> {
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
    let aim = Aim {
        promised: Some(tried.map_or(0, |it| it.promise.measure)),
        problems: &[],
    };
    let effects = effects::between([before, session], aim);
    let chosen = effects::chosen(&effects, ROWS_MAX).iter();
    let effects = chosen
        .map(|it| it.text(theme.glyphs.arrow))
        .chain(changes::other_harm(theme, &effects, ROWS_MAX));
    let effects: Vec<_> = effects.chain(command_caveat([before, session])).collect();
    (!effects.is_empty()).then(|| format!("{label}: {}", effects.join(", ")))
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

//! The dashboard's playbook pane during a rehearsal: alerts, actions in progress, playbook steps
//! and victory conditions.

use ratatui::layout::Rect;
use ratatui::text::{Line, Span};

use crate::command::screen::pane::Pane;
use crate::compact::Sort;
use crate::rehearsal::log::Kind;
use crate::rehearsal::{AlertState, Rehearsal, Verdict};
use crate::tui::panel::text_pane::TextPane;
use crate::tui::scene::Scene;
use crate::tui::style::clock::RunClock;
use crate::tui::style::text;

/// With more alerting rules, the inactive ones are only counted.
const ALERTS_LISTED_MAX: usize = 6;

/// Reads the pane's current content.
pub(super) fn read(scene: &Scene<'_>, area: Rect) -> TextPane {
    let mut lines = Vec::new();
    let mut value = Line::default();
    let rehearsal = scene.session.rehearsal();
    if let Some(rehearsal) = rehearsal.filter(|_| scene.model.is_on_call()) {
        // Omit the goals: the simulator measures them, and their names reveal the cause.
        alerts(scene, rehearsal, area.width, &mut lines);
        activity(scene, area.width, &mut lines);
        steps(scene, rehearsal, area.width, &mut lines);
        value = status_line(scene, rehearsal);
    } else if let Some(rehearsal) = rehearsal {
        activity(scene, area.width, &mut lines);
        steps(scene, rehearsal, area.width, &mut lines);
        alerts(scene, rehearsal, area.width, &mut lines);
        if !rehearsal.playbook().victory.is_empty() {
            goals(scene, rehearsal, area.width, &mut lines);
            value = status_line(scene, rehearsal);
        }
    }
    let first = scene.model.panes[Pane::Expectations].scroll;
    TextPane::scrolled(value, lines, first.into(), area).unfiltered()
}

/// The verdict, or else the time and the hints left.
fn status_line(scene: &Scene<'_>, rehearsal: &Rehearsal) -> Line<'static> {
    let styles = scene.theme().styles;
    match scene.session.verdict() {
        Verdict::Won { .. } => Line::from(Span::styled("won", styles.tone.good)),
        Verdict::Lost { .. } => Line::from(Span::styled("lost", styles.tone.bad)),
        Verdict::UnderWay => {
            let left = rehearsal.deadline().since(scene.now()).as_seconds();
            let hints = rehearsal
                .available_hints(scene.session.command_log().entries())
                .len();
            let mut spans = vec![Span::styled(format!("{left:.0} s left"), styles.text.dim)];
            if hints > 0 {
                spans.push(Span::styled(format!(", {hints} hints"), styles.text.dim));
            }
            Line::from(spans)
        }
    }
}

/// Actions that are still in progress, and the replies of other teams.
fn activity(scene: &Scene<'_>, width: u16, lines: &mut Vec<Line<'static>>) {
    let styles = scene.theme().styles;
    let glyphs = scene.theme().glyphs;
    if scene.session.awaits_diagnosis() {
        let text = "Name the cause to see the debrief: diagnose CAUSE";
        let mark = (glyphs.alert, styles.tone.warn);
        lines.extend(text::marked(mark, text, styles.text.strong, width));
    }
    if let Some(note) = scene.session.outstanding() {
        let mark = (glyphs.pending, styles.tone.warn);
        lines.extend(text::marked(mark, &note, styles.text.plain, width));
    }
    let now = scene.now();
    let time = |at| RunClock::of(scene.session).short(at);
    for action in scene.session.command_log().until(now) {
        let (mark, text) = match &action.completion {
            Some((at, _)) if now < *at => (
                (glyphs.pending, styles.tone.warn),
                format!("in progress since {}: {}", time(action.at), action.line),
            ),
            Some((at, reply)) if action.team().is_some() => (
                (glyphs.dot, styles.text.accent),
                format!("{} {reply}", time(*at)),
            ),
            _ => continue,
        };
        lines.extend(text::marked(mark, &text, styles.text.plain, width));
    }
}

/// Adds the opened steps and their hints, newest first. Completed steps are dimmed.
fn steps(scene: &Scene<'_>, rehearsal: &Rehearsal, width: u16, lines: &mut Vec<Line<'static>>) {
    let styles = scene.theme().styles;
    let glyphs = scene.theme().glyphs;
    for (index, rule) in rehearsal.playbook().steps.iter().enumerate().rev() {
        let state = rehearsal.step(index);
        let hints = scene.session.command_log().entries().iter();
        let mut hints = hints
            .filter(|it| matches!(it.kind, Kind::Hint(id) if id.step == index))
            .peekable();
        // A hint can be about a step that still waits for an earlier one.
        let opened = state.opened.or(hints.peek().map(|it| it.at));
        let Some(opened) = opened.filter(|_| scene.session.shows_step(index)) else {
            continue;
        };
        let is_done = rehearsal.is_step_complete(index);
        let (mark, plain) = match (is_done, state.missed) {
            (true, _) => ((glyphs.held, styles.tone.good), styles.text.dim),
            (false, Some(_)) => ((glyphs.failed, styles.tone.bad), styles.text.plain),
            (false, None) => ((glyphs.pending, styles.text.accent), styles.text.plain),
        };
        let mut text = format!("{} {}", RunClock::of(scene.session).short(opened), rule.say);
        if let (Some(left), false) = (rehearsal.time_left(index), is_done) {
            text = format!("{text} ({:.0} s left)", left.as_seconds());
        }
        if state.done.is_none() && rule.needs_command() && scene.model.is_on_call() {
            text.push_str(" (use a command)");
        }
        lines.extend(text::marked(mark, &text, plain, width));
        for hint in hints {
            let mark = (glyphs.dot, styles.text.dim);
            lines.extend(text::marked(mark, &hint.line, styles.text.dim, width));
        }
    }
}

fn alerts(scene: &Scene<'_>, rehearsal: &Rehearsal, width: u16, lines: &mut Vec<Line<'static>>) {
    let styles = scene.theme().styles;
    let glyphs = scene.theme().glyphs;
    let mut rules: Vec<_> = rehearsal.playbook().alerts.iter().enumerate().collect();
    let total = rules.len();
    let is_on_call = scene.model.is_on_call();
    if total > ALERTS_LISTED_MAX || is_on_call {
        // Hide inactive rules: they, and even their number, differ by incident.
        rules.retain(|(index, _)| match rehearsal.alert(*index) {
            AlertState::Inactive => false,
            AlertState::Resolved { .. } => !is_on_call,
            AlertState::Pending { .. } | AlertState::Firing { .. } => true,
        });
        rules.stable_sort_by_key(|(index, _)| {
            !matches!(rehearsal.alert(*index), AlertState::Firing { .. })
        });
    }
    let summary = if is_on_call {
        rules.is_empty().then(|| "no alert is firing".to_owned())
    } else {
        let inactive = total - rules.len();
        (total > ALERTS_LISTED_MAX)
            .then(|| format!("{inactive} of {total} alerting rules are inactive"))
    };
    if let Some(text) = summary {
        let mark = (glyphs.dot, styles.text.dim);
        lines.extend(text::marked(mark, &text, styles.text.dim, width));
    }
    for (index, rule) in rules {
        let state = rehearsal.alert(index);
        let (mark, plain) = match state {
            AlertState::Inactive => ((glyphs.dot, styles.text.dim), styles.text.dim),
            AlertState::Pending { .. } => ((glyphs.pending, styles.tone.warn), styles.text.plain),
            AlertState::Firing { .. } => ((glyphs.alert, styles.tone.bad), styles.text.plain),
            AlertState::Resolved { .. } => ((glyphs.held, styles.tone.good), styles.text.dim),
        };
        let mut text = format!("{} {}", rule.name, state.word());
        match state {
            AlertState::Inactive => {}
            AlertState::Pending { since }
            | AlertState::Firing { since }
            | AlertState::Resolved { since } => {
                text = format!("{text} since {}", RunClock::of(scene.session).short(since));
            }
        }
        if matches!(state, AlertState::Firing { .. }) {
            text = format!("{text}: {}", scene.session.alert_text(index));
        }
        lines.extend(text::marked(mark, &text, plain, width));
    }
}

fn goals(scene: &Scene<'_>, rehearsal: &Rehearsal, width: u16, lines: &mut Vec<Line<'static>>) {
    let styles = scene.theme().styles;
    let glyphs = scene.theme().glyphs;
    let heading = "goals (all required):";
    lines.push(Line::from(Span::styled(heading, styles.text.dim)));
    for (index, goal) in rehearsal.playbook().victory.iter().enumerate() {
        let Some(state) = rehearsal.goal(index) else {
            continue;
        };
        let mark = match (state.is_reached, state.since) {
            (true, _) => (glyphs.held, styles.tone.good),
            (false, Some(_)) => (glyphs.pending, styles.tone.warn),
            (false, None) => (glyphs.failed, styles.tone.bad),
        };
        lines.extend(text::marked(mark, &goal.name, styles.text.plain, width));
    }
}

/// The firing alert to show in the header, preferring one that is not acknowledged.
pub(crate) fn alarm(scene: &Scene<'_>) -> Option<Line<'static>> {
    let rehearsal = scene.session.rehearsal()?;
    let styles = scene.theme().styles;
    let is_acknowledged = |name: &str, since| {
        let mut entries = scene.session.command_log().entries().iter();
        entries.any(|entry| {
            entry.kind == Kind::Acknowledged && since <= entry.at && entry.line == name
        })
    };
    let rules = rehearsal.playbook().alerts.iter().enumerate();
    let mut firing: Vec<_> = rules
        .filter(|(index, _)| rehearsal.pages().iter().any(|page| page.alert == *index))
        .filter_map(|(position, rule)| match rehearsal.alert(position) {
            AlertState::Firing { since } => {
                Some((is_acknowledged(&rule.name, since), since, position, rule))
            }
            _ => None,
        })
        .collect();
    firing.stable_sort_by_key(|(seen, since, ..)| (*seen, *since));
    let (seen, since, alert, rule) = firing.first()?;
    let tone = if *seen {
        styles.tone.warn
    } else {
        styles.tone.bad
    };
    let word = if *seen { "acknowledged" } else { "PAGE" };
    let mut spans = vec![Span::styled(
        format!(
            "{} {word} {}",
            scene.theme().glyphs.alert,
            text::visible(&rule.name)
        ),
        tone,
    )];
    if firing.len() > 1 {
        let more = format!(" and {} more", firing.len() - 1);
        spans.push(Span::styled(more, tone));
    }
    let since = RunClock::of(scene.session).short(*since);
    let summary = scene.session.alert_text(*alert);
    let parts = [
        format!(", since {since}"),
        format!(": {}", text::visible(&summary)),
    ];
    spans.extend(parts.map(|it| Span::styled(it, styles.text.plain)));
    Some(Line::from(spans))
}

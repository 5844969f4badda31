//! The text of a rehearsal's briefing and debrief sheets on the dashboard.

use ratatui::text::{Line, Span};

use crate::command::screen::preset::Preset;
use crate::command::units::show_duration;
use crate::rehearsal::Rehearsal;
use crate::rehearsal::debrief::page::{Page, Role};
use crate::session::Session;
use crate::sim::time::SimTime;
use crate::tui::scene::Scene;
use crate::tui::state::msg::Msg;
use crate::tui::state::rehearsal::Rehearsing;
use crate::tui::style::theme::Theme;
use crate::tui::style::{clock, text};

/// The briefing: the situation, the objective, the time limit and the main keys.
pub(crate) fn briefing(scene: &Scene<'_>, width: u16) -> Vec<Line<'static>> {
    let theme = scene.theme();
    if scene.session.maintenance().is_some() {
        return paragraphs(theme, &maintenance_briefing(scene), width);
    }
    let Some(playbook) = scene.session.rehearsal().map(Rehearsal::playbook) else {
        return Vec::new();
    };
    let mut lines = paragraphs(theme, &playbook.briefing, width);
    let mut push_text = |text: &str| {
        lines.push(Line::default());
        lines.extend(wrapped(text, width, theme.styles.text.dim));
    };
    if let Some(objective) = playbook.objective {
        let share = f64::from(objective.share_ppm) / 1e4;
        push_text(&format!(
            "Objective: {share} % of records are acknowledged within {}.",
            show_duration(objective.within)
        ));
    }
    if let Some(rehearsal) = scene.session.rehearsal() {
        push_text(&time_limit(scene.session, rehearsal.deadline()));
    }
    let [prompt, help, hint, preset] = [
        Msg::OpenPrompt,
        Msg::Help,
        Msg::Hint,
        Msg::Preset(Preset::Rehearsal),
    ]
    .map(|action| scene.model.settings.keymap.label_of(&action));
    if scene.model.is_on_call() {
        let escalate = match scene.session.playbook().variant {
            0 => "escalate TEAM",
            _ => "escalate TEAM SUBJECT",
        };
        let diagnose = match scene.session.playbook().diagnoses[..] {
            [] => "",
            _ => " Name the cause with diagnose.",
        };
        push_text(&format!(
            "You have been paged. Press '{prompt}' for Kafka's tools, kubectl, systemctl, logs, \
             query, deploy and wait. `{escalate}` asks another team. Restarts and deploys take \
             time, and needless changes cost points.{diagnose} '{help}' lists all commands \
             and '{hint}' shows a hint. Rewinding makes the rehearsal unscored."
        ));
    } else {
        push_text(&format!(
            "Inspection is free; changes take simulated time. Press '{prompt}' to enter \
             commands: kafka-topics.sh, kafka-configs.sh, broker, set. '{help}' lists all keys \
             and commands, {preset} shows the playbook, '{hint}' shows a hint, '{prompt}give-up' \
             ends the rehearsal."
        ));
    }
    if scene.model.rehearsal.stage == Rehearsing::Briefing {
        lines.push(Line::default());
        let begin = Span::styled("Press Esc or Enter to start.", theme.styles.text.accent);
        lines.push(Line::from(begin));
    }
    lines
}

fn maintenance_briefing(scene: &Scene<'_>) -> String {
    let keymap = &scene.model.settings.keymap;
    let [copy, tick] = [Msg::CopyStep, Msg::TickStep].map(|it| keymap.label_of(&it));
    let quit = keymap.label_of(&Msg::Quit);
    format!(
        "This is planned maintenance. Press '{copy}' to copy the runbook's next command to the \
         prompt, and Enter to run it. '{tick}' ticks a step without running it. The time axis \
         marks each change above its effect.\n\nPress '{quit}' at the end for the verdict, and Esc \
         or Enter now to start."
    )
}

/// The briefing's sentence about the deadline.
pub(crate) fn time_limit(session: &Session, deadline: SimTime) -> String {
    if !session.is_on_call() {
        return format!("Time limit: {deadline}.");
    }
    let [now, deadline] = [session.now(), deadline].map(|it| clock::wall(session, it));
    format!("Time limit: {deadline} UTC. It is now {now}.")
}

/// The debrief's lines; empty until the rehearsal is decided.
pub fn debrief(scene: &Scene<'_>, width: u16) -> Vec<Line<'static>> {
    let Some(debrief) = &scene.model.rehearsal.debrief else {
        return Vec::new();
    };
    let styles = scene.theme().styles;
    let mut lines = Vec::new();

    for (role, text) in Page::sheet(debrief).lines() {
        let style = match role {
            Role::Title | Role::Heading => styles.text.strong,
            _ => styles.text.plain,
        };
        let indent = text::width(role.mark());
        let mut mark = role.mark();
        let parts = text::fold(&text::visible(&text), width.saturating_sub(indent)).into_iter();
        let parts =
            parts.map(|it| format!("{:1$}{it}", std::mem::take(&mut mark), usize::from(indent)));
        lines.extend(text::styled(parts.collect(), style));
    }
    lines
}

/// Escapes text and wraps it to `width`, keeping its line breaks.
pub(crate) fn paragraphs(theme: &Theme, text: &str, width: u16) -> Vec<Line<'static>> {
    let lines = text.lines();
    let lines = lines.flat_map(|line| wrapped(line, width, theme.styles.text.plain));
    lines.collect()
}

fn wrapped(text: &str, width: u16, style: ratatui::style::Style) -> Vec<Line<'static>> {
    text::styled(text::fold(&text::visible(text), width), style)
}

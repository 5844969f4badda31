//! Longer texts of a rehearsal: the briefing before it, the debrief after it.

use ratatui::text::{Line, Span};

use crate::rehearsal::Review;
use crate::session::Session;
use crate::sim::time::SimTime;
use crate::tui::clock;
use crate::tui::model::Rehearsing;
use crate::tui::msg::Msg;
use crate::tui::preset::Preset;
use crate::tui::scene::Scene;
use crate::tui::text;
use crate::tui::theme::Theme;

/// What the person on call knows at the start.
pub fn briefing(scene: &Scene<'_>, width: u16) -> Vec<Line<'static>> {
    let theme = scene.theme();
    let Some(plan) = scene.session.scenario().plan.as_ref() else {
        return Vec::new();
    };
    let mut lines = paragraphs(theme, &plan.briefing, width);
    let mut say = |words: &str| {
        lines.push(Line::default());
        lines.extend(wrapped(words, width, theme.styles.text.dim));
    };
    if let Some(objective) = plan.objective {
        let share = f64::from(objective.share_ppm) / 1e4;
        say(&format!(
            "Objective: {share} % of records are acknowledged within {}.",
            objective.within
        ));
    }
    if let Some(rehearsal) = scene.session.rehearsal() {
        say(&time_limit(scene.session, rehearsal.deadline()));
    }
    let [prompt, help, hint, preset] = [
        Msg::OpenPrompt,
        Msg::Help,
        Msg::Hint,
        Msg::Preset(Preset::Rehearsal),
    ]
    .map(|action| scene.model.settings.keymap.key_of(&action));
    if scene.model.is_on_call() {
        let escalate = match scene.session.playbook().variant {
            0 => "escalate TEAM",
            _ => "escalate TEAM SUBJECT",
        };
        say(&format!(
            "You have been paged. Press '{prompt}' for Kafka's tools, kubectl, systemctl, logs, \
             query, deploy and wait. `{escalate}` asks another team. Restarts and deploys take \
             time, and needless ones cost points. Name the cause with diagnose. '{help}' lists \
             all commands and '{hint}' shows a hint. Rewinding makes the attempt unscored."
        ));
    } else {
        say(&format!(
            "Inspection is free; changes take simulated time. Press '{prompt}' to enter \
             commands: kafka-topics.sh, kafka-configs.sh, broker, set. '{help}' lists all keys \
             and commands, {preset} shows the playbook, '{hint}' shows a hint, '{prompt}give-up' \
             ends the rehearsal."
        ));
    }
    if scene.model.rehearsing == Rehearsing::Briefing {
        lines.push(Line::default());
        let begin = Span::styled("Press Esc or Enter to start.", theme.styles.text.accent);
        lines.push(Line::from(begin));
    }
    lines
}

/// The briefing's sentence about the deadline.
pub(crate) fn time_limit(session: &Session, deadline: SimTime) -> String {
    if !session.is_on_call() {
        return format!("Time limit: {deadline}.");
    }
    let [now, deadline] = [session.now(), deadline].map(|it| clock::wall(session, it));
    format!("Time limit: {deadline} UTC. It is now {now}.")
}

/// What the rehearsal came to.
pub fn debrief(scene: &Scene<'_>, width: u16) -> Vec<Line<'static>> {
    let Some(debrief) = &scene.model.debrief else {
        return Vec::new();
    };
    let styles = scene.theme().styles;
    let mut lines = Vec::new();
    let review = scene.model.view().shift.review.as_ref();
    let markdown = review.map_or_else(|| debrief.markdown(), Review::markdown);
    let mut source = markdown.lines().peekable();
    while let Some(line) = source.next() {
        // The columns of the comparison are aligned, and need their headings.
        let is_table_header = source.peek().is_some_and(|next| *next == "|---|---|");
        if is_table_header || line.starts_with("```") {
            continue;
        }
        let (words, style) = match line.trim_start_matches('#') {
            heading if heading.len() < line.len() => (heading.trim(), styles.text.strong),
            plain if plain.starts_with("|---") => continue,
            plain => (plain, styles.text.plain),
        };
        let columns = || Some(words.strip_prefix('|')?.replace('|', " "));
        let words = table_row(words)
            .or_else(columns)
            .unwrap_or_else(|| words.to_owned());
        lines.extend(wrapped(&words, width, style));
    }
    lines
}

/// `| lost | 3 |` as a row of a table on a screen.
fn table_row(line: &str) -> Option<String> {
    let inside = line.strip_prefix("| ")?.strip_suffix(" |")?;
    let (what, count) = inside.split_once(" | ").filter(|it| !it.1.contains('|'))?;
    Some(format!("{what:<36}{count:>12}"))
}

/// Text with paragraphs.
pub fn paragraphs(theme: &Theme, words: &str, width: u16) -> Vec<Line<'static>> {
    let lines = words.lines();
    let lines = lines.flat_map(|line| wrapped(line, width, theme.styles.text.plain));
    lines.collect()
}

fn wrapped(words: &str, width: u16, style: ratatui::style::Style) -> Vec<Line<'static>> {
    text::styled(text::fold(&text::visible(words), width), style)
}

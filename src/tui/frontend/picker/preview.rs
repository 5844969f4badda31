//! The preview pane of the scenario picker: the selected scenario's question, description, cluster
//! size, timeline and source text.

use ratatui::buffer::Buffer;
use ratatui::layout::Rect;
use ratatui::text::{Line, Span};
use ratatui::widgets::Widget;

use super::Picker;
use crate::command;
use crate::insight::events::message::count;
use crate::scenario::Scenario;
use crate::sim::time::SimTime;
use crate::text::number;
use crate::tui::style::text;
use crate::tui::style::theme::Theme;
use crate::tui::widget::frame::{Title, inside};

/// The maximum number of timeline commands listed.
const COMMANDS_MAX: usize = 6;

/// Draws the preview into its outline.
pub(super) fn draw(buffer: &mut Buffer, outline: Rect, picker: &Picker) {
    let theme = &picker.theme;
    let Some(scenario) = &picker.shown else {
        return;
    };
    let styles = theme.styles;
    let title = text::visible(&scenario.title).into_owned();
    let length = number::moment(SimTime::ZERO + scenario.config.duration);
    let level = scenario
        .level
        .map_or_else(String::new, |level| format!("{}, ", level.word()));
    (&Title {
        theme,
        name: Line::from(Span::styled(title, styles.frame.title)),
        value: Line::from(Span::styled(format!("{level}{length}"), styles.text.dim)),
    })
        .render(outline, buffer);
    let inside = inside(outline);
    let mut all = Vec::new();
    if let Some(variant) = picker.variant() {
        let set = variant.origin.overrides.set.iter();
        let set: Vec<_> = set.map(|it| shell_words::quote(it)).collect();
        let (name, set) = (&variant.name, set.join(" --set "));
        let text = format!("Produces this error as: kdrill {name} --set {set}");
        all.extend(text::styled(
            text::wrap(&text, inside.width),
            styles.text.accent,
        ));
        all.push(Line::default());
    }
    all.extend(lines(theme, scenario, inside.width));
    text::put_lines(buffer, inside, &all);
}

fn lines(theme: &Theme, scenario: &Scenario, width: u16) -> Vec<Line<'static>> {
    let styles = theme.styles;
    let mut lines = Vec::new();
    let mut paragraph = |text: &str, style| {
        let wrapped = text::wrap(&text::visible(text), width);
        lines.extend(text::styled(wrapped, style));
        lines.push(Line::default());
    };
    paragraph(scenario.asks(), styles.text.strong);
    // The answer, the timeline and the source would reveal a blind rehearsal's cause.
    if let Some(plan) = scenario.plan.as_ref().filter(|_| scenario.is_blind()) {
        paragraph(&plan.briefing.replace('\n', " "), styles.text.plain);
        paragraph(
            "Blind rehearsal: the debrief reveals the cause.",
            styles.text.dim,
        );
        return lines;
    }
    let after_question = scenario.question[scenario.asks().len()..].trim();
    for text in [after_question, scenario.description.as_str()] {
        if !text.is_empty() {
            paragraph(&text.replace('\n', " "), styles.text.plain);
        }
    }
    lines.extend(summary_lines(theme, scenario, width));
    lines.push(Line::default());
    for line in scenario
        .text
        .lines()
        .skip_while(|line| line.starts_with('#') || line.is_empty())
    {
        let line = text::visible(line).into_owned();
        let is_table = line.starts_with('[');
        let style = if is_table {
            styles.text.accent
        } else {
            styles.text.dim
        };
        lines.push(Line::from(Span::styled(line, style)));
    }
    lines
}

/// The counts of brokers, partitions, producers and expectations, and the timeline's first
/// commands.
fn summary_lines(theme: &Theme, scenario: &Scenario, width: u16) -> Vec<Line<'static>> {
    let styles = theme.styles;
    let config = &scenario.config;
    let partitions: usize = config
        .topics
        .iter()
        .filter_map(|topic| topic.existing.as_ref())
        .map(|topic| topic.replicas.len())
        .sum();
    let facts = [
        count(config.brokers.len() as u64, "broker"),
        count(partitions as u64, "partition"),
        count(config.producers.len() as u64, "producer"),
        count(scenario.expectations.len() as u64, "expectation"),
    ];
    let facts = facts.join(&format!(" {} ", theme.glyphs.dot));
    let mut lines: Vec<_> = text::wrap(&facts, width)
        .into_iter()
        .map(Line::from)
        .collect();
    let names = scenario.names();
    for (at, command) in config.timeline.iter().take(COMMANDS_MAX) {
        let line = command::render(command, &names);
        lines.push(Line::from(vec![
            Span::styled(format!("{} ", theme.glyphs.fault), styles.chart.fault),
            Span::styled(format!("{:>6}  ", number::moment(*at)), styles.text.dim),
            Span::styled(text::visible(&line).into_owned(), styles.text.plain),
        ]));
    }
    let more = config.timeline.len().saturating_sub(COMMANDS_MAX);
    if more > 0 {
        let text = format!("  and {more} more");
        lines.push(Line::from(Span::styled(text, styles.text.dim)));
    }
    lines
}

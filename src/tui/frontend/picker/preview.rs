//! The preview pane of the scenario picker: the selected scenario's question, description, cluster
//! size and timeline, or its source; or what an activity is.

use ratatui::buffer::Buffer;
use ratatui::layout::Rect;
use ratatui::style::Style;
use ratatui::text::{Line, Span};
use ratatui::widgets::Widget;

use super::{Activity, Picker};
use crate::command;
use crate::insight::observation::events::message::count;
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
    let inside = inside(outline);
    let (title, value, lines) = if let Some(scenario) = &picker.shown {
        let length = number::moment(SimTime::ZERO + scenario.config.duration);
        let level = scenario.level.map(|level| format!("{}, ", level.word()));
        let lines = match picker.source_line.zip(picker.source()) {
            Some((first, source)) => source_lines(theme, source, first, inside),
            None => scenario_lines(picker, scenario, inside),
        };
        (
            scenario.title.as_str(),
            level.unwrap_or_default() + &length,
            lines,
        )
    } else if let Some(activity) = picker.activity() {
        let lines = fitted(theme, &activity_paragraphs(picker, activity), inside);
        (
            activity.title(),
            format!("kdrill {}", activity.name()),
            lines,
        )
    } else {
        return;
    };
    let title = text::visible(title).into_owned();
    (&Title {
        name: Line::from(Span::styled(title, theme.styles.frame.title)),
        value: Line::from(theme.dim(value)),
    })
        .render(outline, buffer);
    text::put_lines(buffer, inside, &lines);
}

fn activity_paragraphs(picker: &Picker, activity: Activity) -> Vec<(String, Style)> {
    let styles = picker.theme.styles.text;
    let next = picker
        .completed
        .as_ref()
        .and_then(|completed| completed.next_challenge.as_ref());
    let action = match (activity, next) {
        (Activity::Course, Some((number, title))) => {
            format!("Enter opens exercise {number}: {title}.")
        }
        (Activity::Course, None) => "You have solved them all. Enter repeats the first.".to_owned(),
        (Activity::Rehearsal, _) => "Enter starts one.".to_owned(),
    };
    vec![
        (activity.question().to_owned(), styles.strong),
        (activity.description().to_owned(), styles.plain),
        (format!("{action} Quitting returns here."), styles.accent),
    ]
}

fn scenario_lines(picker: &Picker, scenario: &Scenario, area: Rect) -> Vec<Line<'static>> {
    let theme = &picker.theme;
    let styles = picker.theme.styles.text;
    let mut paragraphs = Vec::new();
    if let Some(variant) = picker.variant() {
        let set = variant.origin.overrides.set.iter();
        let set: Vec<_> = set.map(|it| shell_words::quote(it)).collect();
        let name = &variant.name;
        let set = set.join(" --set ");
        let text = format!("Produces this error as: kdrill {name} --set {set}");
        paragraphs.push((text, styles.accent));
    }
    paragraphs.push((scenario.asks().to_owned(), styles.strong));
    // The description and the timeline would reveal a blind rehearsal's cause.
    if scenario.is_blind() {
        paragraphs.push((scenario.playbook.briefing.clone(), styles.plain));
        let note = "Blind rehearsal: the debrief reveals the cause.";
        paragraphs.push((note.to_owned(), styles.dim));
        return fitted(theme, &paragraphs, area);
    }
    paragraphs.push((scenario.description.clone(), styles.plain));
    let mut lines = fitted(theme, &paragraphs, area);
    let summary = summary_lines(theme, scenario, area.width);
    if lines.len() + summary.len() < area.height.into() {
        lines.push(Line::default());
        lines.extend(summary);
    }
    lines
}

/// Wraps paragraphs to an area. If they do not fit, the lines between them go first; then the text
/// ends in an ellipsis.
fn fitted(theme: &Theme, paragraphs: &[(String, Style)], area: Rect) -> Vec<Line<'static>> {
    let wrap = |(text, style): &(String, Style)| {
        let lines = text::wrap(&text::visible(&text.replace('\n', " ")), area.width);
        text::styled(lines, *style)
    };
    let written = paragraphs.iter().filter(|(text, _)| !text.is_empty());
    let wrapped: Vec<_> = written.map(wrap).collect();
    let spaced = wrapped.join(&Line::default());
    let height = usize::from(area.height);
    if spaced.len() <= height {
        return spaced;
    }
    let mut lines = wrapped.concat();
    let rest = lines.split_off(height.min(lines.len()));
    let last = lines.last_mut().and_then(|line| line.spans.last_mut());
    if let Some((last, next)) = last.zip(rest.first()) {
        let joined = format!("{} {next}", last.content);
        let cut = text::fit(&joined, text::width(&last.content), theme.glyphs.ellipsis);
        last.content = cut.into_owned().into();
    }
    lines
}

/// The TOML from its line `first`, with long lines folded.
fn source_lines(theme: &Theme, source: &str, first: usize, area: Rect) -> Vec<Line<'static>> {
    let styles = theme.styles.text;
    let lines = source.lines().skip(first).take(area.height.into());
    let fold = |line: &str| {
        let style = if line.starts_with('[') {
            styles.accent
        } else {
            styles.plain
        };
        text::styled(text::fold(&text::visible(line), area.width), style)
    };
    lines.flat_map(fold).collect()
}

/// The counts of brokers, partitions and producers, and the timeline's first commands.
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
    ];
    let facts = facts.join(&format!(" {} ", theme.glyphs.dot));
    let mut lines: Vec<_> = text::wrap(&facts, width)
        .into_iter()
        .map(Line::from)
        .collect();
    let names = scenario.names();
    for (at, operation) in config.timeline.iter().take(COMMANDS_MAX) {
        let line = command::render_operation(operation, &names);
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

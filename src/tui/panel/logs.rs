//! The dashboard's logs pane: the simulated log of a broker, client or all processes, newest at the
//! bottom. Only lines near the visible ones are rendered.

use ratatui::buffer::Buffer;
use ratatui::layout::Rect;
use ratatui::text::{Line, Span};

use crate::command::screen::pane::Pane;
use crate::logs::{self, Level};
use crate::sim::config::Peer;
use crate::sim::time::SimTime;
use crate::text::number;
use crate::tui::panel::{Panel, list};
use crate::tui::scene::Scene;
use crate::tui::state::scroll::Extent;
use crate::tui::style::{clock, text};

/// A filter searches this many of the newest entries.
const SEARCHED_MAX: usize = 2_000;
const INDENT: &str = "  ";
/// Rows that a warning or an error may take in a small pane.
const PROBLEM_ROWS_MAX: usize = 3;
/// Log contexts that name what the message is about. All others only name the process.
const KEPT_CONTEXTS: [&str; 4] = ["Group ", "Partition ", "ReplicaFetcher ", "UnifiedLog "];

#[derive(Debug)]
pub(super) struct LogsPane<'a> {
    scene: &'a Scene<'a>,
    /// Newest first, up to a page beyond the visible ones.
    rows: Vec<Line<'static>>,
    is_filtered: bool,
}

impl<'a> LogsPane<'a> {
    pub(super) fn read(scene: &'a Scene<'a>, area: Rect) -> Self {
        let view = &scene.model.panes.logs;
        let session = scene.session;
        let until = view.held_at.unwrap_or(SimTime::NEVER);
        let entries = session
            .logs()
            .newest_first(source(scene), until, session.simulation());
        let scrolled = usize::from(scene.model.panes[Pane::Events].scroll);
        let rows = entries
            .take(SEARCHED_MAX)
            .filter(|lines| {
                // A message and its exception pass the filter together.
                scene.shows(Pane::Events, || {
                    lines.iter().map(logs::Line::labelled).collect()
                })
            })
            .flat_map(|lines| lines.into_iter().rev())
            .filter(|line| view.greps.iter().all(|it| it.passes(&line.labelled())))
            .flat_map(|line| rows(scene, &line, area.width).into_iter().rev())
            .take(scrolled + 2 * usize::from(area.height))
            .collect();
        let is_filtered = scene.filter(Pane::Events).is_some() || !view.greps.is_empty();
        Self {
            scene,
            rows,
            is_filtered,
        }
    }
}

/// In a variant, the small pane follows the controller until the player opens or filters it: errors
/// that repeat would show the cause in the merged log.
fn source(scene: &Scene<'_>) -> Peer {
    let view = &scene.model.panes.logs;
    let is_untouched =
        view.source.is_none() && !scene.is_expanded() && scene.filter(Pane::Events).is_none();
    if is_untouched && scene.session.playbook().variant > 0 {
        Peer::Controller
    } else {
        view.source()
    }
}

/// The expanded pane wraps whole lines. A small one shortens them, and wraps only problems.
fn rows(scene: &Scene<'_>, line: &logs::Line, width: u16) -> Vec<Line<'static>> {
    let styles = scene.theme().styles;
    let style = match line.level {
        Level::Info => styles.text.plain,
        Level::Warn => styles.tone.warn,
        Level::Error => styles.tone.bad,
    };
    let available = width.saturating_sub(text::width(INDENT));
    let parts = if scene.is_expanded() {
        text::wrap(&line.labelled(), available)
    } else if line.level == Level::Info {
        vec![shortened(line)]
    } else {
        let mut parts = text::wrap(&shortened(line), available);
        let rest = parts.split_off(parts.len().min(PROBLEM_ROWS_MAX) - 1);
        parts.push(rest.join(" "));
        parts
    };
    let indents = std::iter::once("").chain(std::iter::repeat(INDENT));
    let row = |(indent, part)| Line::from(Span::styled(format!("{indent}{part}"), style));
    indents.zip(parts).map(row).collect()
}

/// The time of day, the process, the level of a problem, and the message without its boilerplate.
fn shortened(line: &logs::Line) -> String {
    let label = line.label.replace(" | ", " ");
    let body = &line.text[line.body..];
    if line.logger.is_empty() {
        // An exception follows its message; the class says enough without its package.
        let class = body.split([':', ' ']).next().unwrap_or_default();
        return format!(
            "{INDENT}{}",
            &body[class.rfind('.').map_or(0, |it| it + 1)..]
        );
    }
    // Before the message is Java's level, or librdkafka's facility and client.
    let separator = if body.starts_with(&format!("{}|", line.logger)) {
        "| "
    } else {
        " "
    };
    let mut message = body.split_once(separator).map_or(body, |it| it.1);
    message = message
        .strip_suffix(&format!(" ({})", line.logger))
        .unwrap_or(message);
    if let Some((context, rest)) = message.strip_prefix('[').and_then(|it| it.split_once(']'))
        && !KEPT_CONTEXTS.iter().any(|it| context.starts_with(it))
    {
        message = rest.trim_start_matches([':', ',', ' ']);
    }
    let level = match line.level {
        Level::Info => "",
        Level::Warn => "WARN ",
        Level::Error => "ERROR ",
    };
    format!(
        "{} {label}{level}{message}",
        number::time_of_day(line.epoch_ms)
    )
}

impl Panel for LogsPane<'_> {
    fn value(&self, width: u16) -> Line<'static> {
        let view = &self.scene.model.panes.logs;
        let theme = self.scene.theme();
        let name = logs::source_name(self.scene.config(), source(self.scene));
        let grep = if view.greps.is_empty() { "" } else { " | grep" };
        let state = view
            .held_at
            .map(|at| format!("held at {}", clock::wall(self.scene.session, at)));
        let state = state.as_deref().unwrap_or("following");
        let text = format!("{name}{grep}, {state}");
        let text = text::fit(&text, width, theme.glyphs.ellipsis).into_owned();
        Span::styled(text, theme.styles.text.accent).into()
    }

    fn extent(&self, area: Rect) -> Extent {
        list(self.rows.len(), area.height)
    }

    fn draw(&self, area: Rect, buffer: &mut Buffer) {
        let theme = self.scene.theme();
        if self.rows.is_empty() {
            let text = if self.is_filtered {
                "no matching lines"
            } else {
                "no lines yet"
            };
            text::put(buffer, area, (0, 0), text, theme.styles.text.dim);
        }
        let visible = self.scene.visible(Pane::Events, &self.rows, area.height);
        for (row, line) in (0..).zip(visible.iter().rev()) {
            text::put_line_cut(buffer, area, row, line, theme.glyphs.ellipsis);
        }
    }
}

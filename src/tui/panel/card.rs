//! The dashboard's fidelity cards (key `i`): how a pane's values are computed, and which Kafka
//! mechanisms behind it are simulated exactly, approximated or absent.

use pulldown_cmark::Event;
use ratatui::style::{Modifier, Style};
use ratatui::text::Line;

use crate::command::screen::pane::Pane;
use crate::tui::panel::fidelity::{FIDELITY, Level, PaneName, Row, Table};
use crate::tui::scene::Scene;
use crate::tui::style::text;

/// The simplifications of the log view, which pane 4 offers beside either of its other contents.
const LOG_VIEW: &str = "The partition log is the simulator's own state: no real tool shows a \
    stopped broker's log, or which records were acknowledged. A long log keeps only its last 64 \
    batches and no keys, unless its topic sets `history`. The latest 8 truncations and 128 ranges \
    of duplicated or reordered records keep their offsets; failed records are located only among \
    the last 512 offsets. When the log is drawn to scale, each mark takes at least one cell, and \
    a cell shows its first 4 transactions. All replicas share one log start offset and are \
    compacted together.";

/// The card of a pane. It describes the standard view, whichever is shown.
fn pane_name(scene: &Scene<'_>, pane: Pane) -> PaneName {
    match pane {
        Pane::Fill if scene.is_rdkafka() => PaneName::Queue,
        Pane::Fill => PaneName::Fill,
        Pane::Wait if scene.is_rdkafka() => PaneName::Room,
        Pane::Wait => PaneName::Wait,
        Pane::Partitions => PaneName::Load,
        Pane::Markers if scene.shows_consumers() => PaneName::Consumers,
        Pane::Markers => PaneName::Markers,
        Pane::Cluster => PaneName::Cluster,
        Pane::Warnings => PaneName::Warnings,
        Pane::Events => PaneName::Events,
        Pane::Expectations if scene.session.rehearsal().is_some() => PaneName::Playbook,
        Pane::Expectations => PaneName::Expectations,
        Pane::Ledger => PaneName::Ledger,
    }
}

/// The card for the focused pane, wrapped to `width` cells.
pub fn lines(scene: &Scene<'_>, width: u16) -> Vec<Line<'static>> {
    let pane = pane_name(scene, scene.model.panes.focus);
    let styles = scene.theme().styles;
    let paragraph = |text: &str| text::styled(text::wrap(text, width), styles.text.plain);
    let card = FIDELITY.cards.iter().find(|it| it.pane == pane);
    let mut lines = paragraph(card.map_or("", |it| &it.figures));
    if matches!(pane, PaneName::Markers | PaneName::Consumers) {
        lines.push(Line::default());
        lines.extend(paragraph(LOG_VIEW));
    }
    let levels = [
        (Level::Exact, styles.tone.good),
        (Level::Approximated, styles.tone.warn),
        (Level::Absent, styles.text.strong),
    ];
    let counts = levels.map(|(level, _)| format!("{} {level}", rows(pane, level).count()));
    lines.push(Line::default());
    lines.extend(paragraph(&format!(
        "Kafka mechanisms: {}.",
        counts.join(", ")
    )));
    let mut section = |heading: String, style: Style, items: Vec<String>| {
        if !items.is_empty() {
            let heading = Line::styled(heading, style.add_modifier(Modifier::BOLD));
            lines.extend([Line::default(), heading]);
        }
        for item in items {
            lines.extend(text::marked(("-", style), &item, styles.text.plain, width));
        }
    };
    for (level, style) in levels {
        let names = rows(pane, level).map(|(table, row)| name(table, row));
        section(level.to_string(), style, names.collect());
    }
    let differences = rows(pane, Level::Approximated).filter_map(|(table, row)| {
        Some(format!(
            "{}. {}.",
            name(table, row),
            plain(row.difference.as_ref()?)
        ))
    });
    section(
        "differences".to_owned(),
        styles.tone.warn,
        differences.collect(),
    );
    lines
}

fn rows(pane: PaneName, level: Level) -> impl Iterator<Item = (&'static Table, &'static Row)> {
    let tables = FIDELITY.tables.iter();
    let all = tables.flat_map(|table| table.rows.iter().map(move |row| (table, row)));
    all.filter(move |(_, row)| row.level() == level && row.panes.contains(&pane))
}

/// A row's short name, prefixed with the client where Java and librdkafka could share it.
fn name(table: &Table, row: &Row) -> String {
    let name = plain(row.mechanism.split(": ").next().unwrap_or_default());
    match table.heading.strip_suffix(" producer") {
        Some(client) if !name.contains("both clients") => format!("{client}: {name}"),
        _ => name,
    }
}

/// Without code marks and link targets.
fn plain(markdown: &str) -> String {
    let texts = pulldown_cmark::Parser::new(markdown).filter_map(|event| match event {
        Event::Text(text) | Event::Code(text) => Some(text.into_string()),
        _ => None,
    });
    texts.collect()
}

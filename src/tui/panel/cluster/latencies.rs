//! The latency table of the dashboard's cluster pane: one producer's latency by record, and that of
//! its batches by stage.

use ratatui::buffer::Buffer;
use ratatui::layout::Rect;
use ratatui::text::Span;
use ratatui::widgets::Widget;

use crate::insight::observation::metrics::latency::{PRODUCERS_MAX, Percentiles, Stage};
use crate::insight::observation::names;
use crate::text::number;
use crate::tui::scene::Scene;
use crate::tui::style::text;
use crate::tui::widget::table::{Column, Table};

/// The width of the table.
pub(super) const CELLS: u16 = 49;
const COLUMNS: [Column; 5] = [
    Column::words("latency", 13),
    Column::numbers("p50", 8),
    Column::numbers("p95", 8),
    Column::numbers("p99", 8),
    Column::numbers("max", 8),
];

fn read(scene: &Scene<'_>) -> Vec<(Stage, Percentiles)> {
    let latency = scene.session.insight().latency();
    let of = |stage: Stage| {
        if stage == Stage::Total {
            return Some((stage, by_record(scene)?));
        }
        Some((stage, latency.percentiles(scene.producer()?, stage)?))
    };
    // These two include time inside the client, which is unknown for real clients.
    let is_known = |stage: &Stage| {
        !scene.is_real_producer() || !matches!(stage, Stage::Accumulator | Stage::Total)
    };
    Stage::ALL
        .into_iter()
        .filter(is_known)
        .filter_map(of)
        .collect()
}

/// The percentiles count records, and `batches` is still the number of acknowledged batches.
fn by_record(scene: &Scene<'_>) -> Option<Percentiles> {
    let latency = scene
        .session
        .insight()
        .record_latency(scene.session.simulation(), scene.producer());
    let at = |quantile| latency.quantile(quantile);
    let acknowledged = scene
        .session
        .insight()
        .latency()
        .percentiles(scene.producer()?, Stage::Total);
    Some(Percentiles {
        batches: acknowledged.map_or(0, |it| it.batches),
        p50: at(0.5)?,
        p95: at(0.95)?,
        p99: at(0.99)?,
        max: at(1.0)?,
    })
}

/// A stalled batch is in none of the stages, and an old one never leaves them.
fn scope(scene: &Scene<'_>) -> String {
    let Some(producer) = scene.producer() else {
        return String::new();
    };
    let name = text::visible(names::producer(scene.config(), producer));
    if producer.index() < PRODUCERS_MAX {
        format!("{name} since 0s; stages count acked batches")
    } else {
        format!("{name} since 0s; stages are of many producers")
    }
}

/// Draws as many stages as fit into `area`.
pub(super) fn draw(scene: &Scene<'_>, area: Rect, buffer: &mut Buffer) {
    let theme = scene.theme();
    let styles = theme.styles;
    // The total and the scope stay where not all stages fit.
    let stages = usize::from(area.height - 3);
    let rows: Vec<Vec<Span<'_>>> = read(scene)
        .iter()
        .enumerate()
        .filter(|(index, (stage, _))| *index < stages || *stage == Stage::Total)
        .map(|(_, (stage, latency))| {
            let (name, style) = match stage {
                Stage::Total => ("all records", styles.text.strong),
                _ => (stage.name(), styles.text.plain),
            };
            let cells = [latency.p50, latency.p95, latency.p99, latency.max]
                .map(|it| Span::styled(number::span(it), style));
            [theme.dim(name)].into_iter().chain(cells).collect()
        })
        .collect();
    if !rows.is_empty() {
        Table::new(theme, &COLUMNS, &rows).render(area, buffer);
        let scope = scope(scene);
        let scope = text::fit(&scope, area.width, theme.glyphs.ellipsis);
        let below = (0, rows.len() as u16 + 1);
        text::put(buffer, area, below, &scope, styles.text.dim);
    }
}

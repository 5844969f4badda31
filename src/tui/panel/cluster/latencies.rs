//! The latency table of the dashboard's cluster pane: percentiles of one producer's batch latency
//! by stage.

use ratatui::buffer::Buffer;
use ratatui::layout::Rect;
use ratatui::text::Span;
use ratatui::widgets::Widget;

use super::Cluster;
use crate::insight::metrics::latency::{PRODUCERS_MAX, Percentiles, Stage};
use crate::insight::names;
use crate::text::number;
use crate::tui::render::scene::Scene;
use crate::tui::style::text;
use crate::tui::widget::table::{Column, Table};

/// The width of the table.
pub(super) const CELLS: u16 = 49;

pub(super) fn read(scene: &Scene<'_>) -> Vec<(Stage, Percentiles)> {
    let latency = scene.session.insight().latency();
    let of = |stage: Stage| Some((stage, latency.percentiles(scene.producer()?, stage)?));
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

/// A stalled batch is not in the table, and an old one never leaves it.
pub(super) fn scope(scene: &Scene<'_>) -> String {
    let owner = match scene.producer() {
        Some(it) if it.index() < PRODUCERS_MAX => names::producer(scene.config(), it),
        _ => "several producers",
    };
    format!("{}: acknowledged batches since 0s", text::visible(owner))
}

impl Cluster<'_> {
    /// Draws as many stages as fit into `area`.
    pub(super) fn draw_latencies(&self, area: Rect, buffer: &mut Buffer) {
        const COLUMNS: [Column; 5] = [
            Column::words("batch latency", 13),
            Column::numbers("p50", 8),
            Column::numbers("p95", 8),
            Column::numbers("p99", 8),
            Column::numbers("max", 8),
        ];
        let styles = self.theme.styles;
        // The total and the scope stay where not all stages fit.
        let stages = usize::from(area.height - 3);
        let rows: Vec<Vec<Span<'_>>> = self
            .latencies
            .iter()
            .enumerate()
            .filter(|(index, (stage, _))| *index < stages || *stage == Stage::Total)
            .map(|(_, (stage, latency))| {
                let style = match stage {
                    Stage::Total => styles.text.strong,
                    _ => styles.text.plain,
                };
                let cell = |span| Span::styled(number::span(span), style);
                let name = Span::styled(stage.name(), styles.text.dim);
                let Percentiles {
                    p50, p95, p99, max, ..
                } = *latency;
                vec![name, cell(p50), cell(p95), cell(p99), cell(max)]
            })
            .collect();
        if !rows.is_empty() {
            Table::new(self.theme, &COLUMNS, &rows).render(area, buffer);
            let scope = text::fit(
                &self.latencies_scope,
                area.width,
                self.theme.glyphs.ellipsis,
            );
            text::put(
                buffer,
                area,
                (0, rows.len() as u16 + 1),
                &scope,
                styles.text.dim,
            );
        }
    }
}

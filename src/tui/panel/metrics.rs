//! The metrics table of the dashboard's expanded buffer pane: the current client, simulator and
//! transaction metrics of one producer.

use ratatui::buffer::Buffer;
use ratatui::layout::Rect;

use crate::command::screen::pane::Pane;
use crate::insight::observation::metrics::registry::Scope;
use crate::insight::observation::metrics::sampler::reported;
use crate::insight::observation::metrics::subject::Subject;
use crate::insight::observation::names;
use crate::kafka::metric_name::MetricUnit;
use crate::text::number;
use crate::tui::scene::Scene;
use crate::tui::state::listing::{Listing, SortKey};
use crate::tui::style::text;
use crate::tui::style::theme::Theme;

/// Cells of one column of metrics.
const COLUMN_CELLS: u16 = 58;
const SORT_KEYS: [SortKey<(String, Option<f64>, MetricUnit)>; 1] = [("value", |(_, value, _)| {
    value.filter(|value| !value.is_nan()).unwrap_or(-1.0)
})];

/// The current metrics of one producer.
#[derive(Debug)]
pub(crate) struct Metrics<'a> {
    theme: &'a Theme,
    rows: Vec<(String, Option<f64>, MetricUnit)>,
}

impl<'a> Metrics<'a> {
    /// The metrics of the producer that the scene shows.
    pub fn read(scene: &'a Scene<'a>) -> Self {
        let simulation = scene.session.simulation();
        let rows = scene.producer().map_or(Vec::new(), |producer| {
            let config = simulation.config();
            let prefix = format!("producer.{}.", names::producer(config, producer));
            let insight = scene.session.insight();
            let reading = insight.reading(simulation);
            let client = reported(config, producer).into_iter();
            let client = client.map(|metric| (metric, metric.read(&reading)));
            let transaction = Subject::transaction_of(producer, config).into_iter();
            let simulated = Scope::Producer
                .metrics(Subject::Producer(producer))
                .chain(transaction.flat_map(|subject| Scope::Transaction.metrics(subject)))
                .map(|metric| (metric, insight.value(metric, simulation)));
            client
                .chain(simulated)
                .map(|(metric, value)| {
                    let path = metric.path(config);
                    let name = path.strip_prefix(prefix.as_str()).unwrap_or(&path);
                    (name.to_owned(), value, metric.definition().unit)
                })
                .collect()
        });
        let indices = scene.arranged(Pane::Fill, &rows, &SORT_KEYS, |(name, ..)| name.clone());
        Self {
            theme: scene.theme(),
            rows: indices.into_iter().map(|it| rows[it].clone()).collect(),
        }
    }

    /// The table's sortable columns.
    pub(crate) fn listing() -> Listing {
        Listing::table(&SORT_KEYS)
    }

    /// Columns that fit into a width.
    fn columns(width: u16) -> u16 {
        (width / COLUMN_CELLS).max(1)
    }

    /// Lines that all metrics take in this width.
    pub fn lines(&self, width: u16) -> usize {
        self.rows.len().div_ceil(usize::from(Self::columns(width)))
    }

    /// Draws the metrics from line `first` on, column by column.
    pub fn draw(&self, area: Rect, first: u16, buffer: &mut Buffer) {
        let styles = self.theme.styles;
        let lines = self.lines(area.width);
        let cells = area.width / Self::columns(area.width);
        for (index, (name, value, unit)) in self.rows.iter().enumerate() {
            let column = index / lines.max(1);
            let line = index % lines.max(1);
            let Some(row) = line.checked_sub(usize::from(first)) else {
                continue;
            };
            if row >= usize::from(area.height) {
                continue;
            }
            let cell_area = Rect {
                x: area.x + column as u16 * cells,
                y: area.y + row as u16,
                width: cells.saturating_sub(3),
                height: 1,
            };
            let style = if is_quiet(*value, *unit) {
                styles.text.dim
            } else {
                styles.text.plain
            };
            text::put(buffer, cell_area, (0, 0), name.as_str(), styles.text.dim);
            text::put_right(buffer, cell_area, 0, &formatted(*value, *unit), style);
        }
    }
}

/// Whether a value is missing, or is not a ratio and rounds to zero in [`formatted`].
fn is_quiet(value: Option<f64>, unit: MetricUnit) -> bool {
    let value = value.filter(|value| !value.is_nan());
    value.is_none_or(|value| match unit {
        MetricUnit::Bytes | MetricUnit::BytesPerSecond => value <= 0.5,
        MetricUnit::Ratio => false,
        _ => (value * 100.0).round() == 0.0,
    })
}

/// A metric's value with its unit.
fn formatted(value: Option<f64>, unit: MetricUnit) -> String {
    let Some(value) = value.filter(|value| !value.is_nan()) else {
        return "no data".to_owned();
    };
    match unit {
        MetricUnit::Bytes => number::bytes_f64(value),
        MetricUnit::BytesPerSecond => number::byte_rate(value),
        // An empty sum is -0.0, and adding 0.0 removes its sign.
        MetricUnit::Ratio => format!("{:.4}", value + 0.0),
        _ => {
            // Round first, or 2.999 would show as 2 with a rounded-up fraction.
            let value = (value * 100.0).round() / 100.0;
            let whole = number::count(value.abs() as u64);
            let sign = if value < 0.0 { "-" } else { "" };
            let rest = if value.fract() == 0.0 || value >= 10_000.0 {
                String::new()
            } else {
                format!("{:.2}", value.fract().abs())
                    .trim_start_matches('0')
                    .to_owned()
            };
            format!("{sign}{whole}{rest} {}", unit.symbol())
                .trim_end()
                .to_owned()
        }
    }
}

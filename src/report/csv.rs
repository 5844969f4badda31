//! The CSV report format: a run's sampled metric series, for spreadsheets and plots.

use super::{Outcome, SeriesRow};
use crate::text::strings::csv_cell;

const COLUMNS: [&str; 8] = [
    "scenario",
    "path",
    "from_seconds",
    "to_seconds",
    "last",
    "min",
    "mean",
    "max",
];

/// Renders all series of all runs, with one row per bucket.
pub(super) fn render(outcomes: &[Outcome]) -> String {
    let mut writer = csv::Writer::from_writer(Vec::new());
    // Writing to memory cannot fail, and every row has the same length.
    let _written = writer.write_record(COLUMNS);
    for outcome in outcomes {
        let Outcome::Ran(report) = outcome else {
            continue;
        };
        for row in &report.series {
            let _written = writer.write_record(cells(&report.scenario, row));
        }
    }
    let bytes = writer.into_inner().unwrap_or_default();
    String::from_utf8_lossy(&bytes).into_owned()
}

fn cells(scenario: &str, row: &SeriesRow) -> [String; 8] {
    // Adding zero turns -0 into 0.
    let figure = |value: Option<f64>| {
        value
            .map(|value| (value + 0.0).to_string())
            .unwrap_or_default()
    };
    [
        csv_cell(scenario),
        row.path.clone(),
        row.from_seconds.to_string(),
        row.to_seconds.to_string(),
        figure(row.values.last.get()),
        figure(row.values.min.get()),
        figure(row.values.mean.get()),
        figure(row.values.max.get()),
    ]
}

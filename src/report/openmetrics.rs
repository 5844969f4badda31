//! The sampled series as `OpenMetrics` text, with moments: what Prometheus backfills.
//!
//! Every figure is a gauge, as the JMX exporter exposes attributes that it is told nothing about;
//! `rate()` and alert rules take them as they take those. A bucket gives its last sample. Moments
//! are those of the scenario's simulated clock (`[scenario] start`).

use crate::text::strings::escaped_lines;
use std::collections::BTreeMap;
use std::fmt::Write as _;

use super::exposition::Exposed;
use super::{Measured, Outcome, Report, SeriesRow};

/// Samples by labels: values, and their moments in seconds since 1970.
type Family = BTreeMap<String, Vec<(f64, Option<f64>)>>;

/// Samples by the name of their metric.
#[derive(Default)]
pub(super) struct Families(BTreeMap<String, Family>);

impl Families {
    /// Takes the next sample of a figure, if it has a value.
    pub(super) fn push(&mut self, run: &str, exposed: &Exposed, value: Measured, at: Option<f64>) {
        if let Some(value) = value.get() {
            let family = self.0.entry(exposed.name.clone()).or_default();
            let samples = family.entry(labels(run, exposed)).or_default();
            // A negative zero is none.
            samples.push((value + 0.0, at));
        }
    }

    /// Family by family, series by series.
    pub(super) fn text(self) -> String {
        let mut text = String::new();
        for (name, series) in self.0 {
            let _written = writeln!(text, "# TYPE {name} gauge");
            for (labels, samples) in series {
                for (value, at) in samples {
                    let _written = match at {
                        Some(at) => writeln!(text, "{name}{labels} {value} {at:.3}"),
                        None => writeln!(text, "{name}{labels} {value}"),
                    };
                }
            }
        }
        text
    }
}

/// All series of all runs.
pub(super) fn render(outcomes: &[Outcome]) -> String {
    let mut families = Families::default();
    let mut namesakes: BTreeMap<&str, u32> = BTreeMap::new();
    for outcome in outcomes {
        let Outcome::Ran(report) = outcome else {
            continue;
        };
        // Two runs in one series would make its time go back.
        let number = namesakes.entry(&report.scenario).or_default();
        *number += 1;
        let run = match number {
            1 => report.scenario.clone(),
            _ => format!("{}#{number}", report.scenario),
        };
        for row in &report.series {
            let at = Some(moment(report, row));
            families.push(&run, &row.exposed, row.values.last, at);
        }
    }
    families.text() + "# EOF\n"
}

/// Seconds since 1970 of a bucket's last sample.
fn moment(report: &Report, row: &SeriesRow) -> f64 {
    report.start_epoch_ms as f64 / 1e3 + row.last_seconds
}

/// `{scenario="…",client_id="…"}`
fn labels(run: &str, exposed: &Exposed) -> String {
    let scenario = ("scenario", run.to_owned());
    let all = std::iter::once(&scenario).chain(&exposed.labels);
    let shown: Vec<String> = all
        .map(|(name, value)| format!("{name}=\"{}\"", escaped(value)))
        .collect();
    format!("{{{}}}", shown.join(","))
}

/// A label's value as `OpenMetrics` writes it.
fn escaped(value: &str) -> String {
    let mut text = String::with_capacity(value.len());
    for c in escaped_lines(value).chars() {
        match c {
            '\\' => text.push_str("\\\\"),
            '"' => text.push_str("\\\""),
            '\n' => text.push_str("\\n"),
            c => text.push(c),
        }
    }
    text
}

//! Writes metric series as `OpenMetrics` text with timestamps, for backfilling, and in Prometheus'
//! scrape format.
//!
//! A sampled series is a gauge, and each bucket contributes its last sample. Timestamps are those
//! of the scenario's simulated clock (`[scenario] start`).

use crate::compact::SortedMap;
use crate::text::strings::escaped_lines;
use std::fmt::Write as _;

use super::{Measured, SeriesRow};
use crate::insight::observation::exposition::Kind;

/// Samples by label set: values, and their timestamps in seconds since the Unix epoch.
type Family = SortedMap<String, Vec<(f64, Option<f64>)>>;

/// Samples by the name of their metric.
#[derive(Default)]
pub(super) struct Families(SortedMap<String, (Kind, Family)>);

impl Families {
    /// Appends a sample to a series, if it has a value.
    pub(super) fn push(
        &mut self,
        (name, kind): (&str, Kind),
        labels: String,
        value: Measured,
        at: Option<f64>,
    ) {
        if let Some(value) = value.get() {
            let family = self.0.entry(name.to_owned());
            let (_, family) = family.or_insert_with(|| (kind, Family::new()));
            // Adding zero turns -0 into 0.
            family.entry(labels).or_default().push((value + 0.0, at));
        }
    }

    /// Appends a bucket of a sampled series, with the run's name and the user's labels.
    pub(super) fn push_row(
        &mut self,
        (run, added): (&str, &[(String, String)]),
        start_epoch_ms: i64,
        row: &SeriesRow,
    ) {
        let labels = labels(Some(run), &row.prometheus_labels, added);
        let at = start_epoch_ms as f64 / 1e3 + row.last_seconds;
        self.push(
            (row.prometheus_name, Kind::Gauge),
            labels,
            row.values.last,
            Some(at),
        );
    }

    /// Renders the samples in Prometheus' text format.
    pub(super) fn scraped(self) -> String {
        self.text(|name, kind| match kind {
            Kind::Gauge => (name, "gauge"),
            Kind::Counter => (name, "counter"),
            Kind::Untyped => (name, "untyped"),
        })
    }

    pub(super) fn openmetrics(self) -> String {
        let text = self.text(|name, kind| match kind {
            Kind::Gauge => (name, "gauge"),
            Kind::Counter => (name.strip_suffix("_total").unwrap_or(name), "counter"),
            Kind::Untyped => (name, "unknown"),
        });
        text + "# EOF\n"
    }

    /// Renders all families. `declare` gives the name and type for each `TYPE` line.
    fn text(self, declare: fn(&str, Kind) -> (&str, &'static str)) -> String {
        let mut text = String::new();
        for (name, (kind, series)) in self.0 {
            let (family, kind) = declare(&name, kind);
            let _written = writeln!(text, "# TYPE {family} {kind}");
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

/// Gives runs of one scenario distinct names, so that a series' timestamps never go backwards.
#[derive(Default)]
pub(super) struct RunNames(SortedMap<String, u32>);

impl RunNames {
    pub(super) fn next(&mut self, scenario: &str) -> String {
        let number = self.0.entry(scenario.to_owned()).or_default();
        *number += 1;
        match number {
            1 => scenario.to_owned(),
            _ => format!("{scenario}#{number}"),
        }
    }
}

/// Formats `{scenario="…",client_id="…"}`; empty if there are no labels.
pub(super) fn labels(
    run: Option<&str>,
    own: &[(&str, String)],
    more: &[(String, String)],
) -> String {
    let own = own.iter().map(|(name, value)| (*name, value.as_str()));
    let more = more
        .iter()
        .map(|(name, value)| (name.as_str(), value.as_str()));
    let all = run
        .map(|it| ("scenario", it))
        .into_iter()
        .chain(own)
        .chain(more);
    let shown: Vec<String> = all
        .map(|(name, value)| format!("{name}=\"{}\"", escaped(value)))
        .collect();
    if shown.is_empty() {
        return String::new();
    }
    format!("{{{}}}", shown.join(","))
}

/// Escapes a label value for `OpenMetrics`.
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

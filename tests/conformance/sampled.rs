//! Conformance helper: runs a scenario with the `kdrill` binary, and reads its metrics from the CSV
//! report.

use std::fmt::Write;
use std::process::Command;

use serde_json::Value;

use crate::golden;

/// The CSV report of one run.
pub struct Sampled(String);

impl Sampled {
    /// `tables` is a scenario without its `[scenario]` table. It can refer to `clicks.ndjson`.
    pub fn run(seconds: u64, tables: &str, metrics: &[&str]) -> Self {
        let folder = tempfile::tempdir().expect("a temporary folder");
        let file = folder.path().join("case.toml");
        let text = format!("[scenario]\ntitle = \"case\"\nduration = \"{seconds}s\"\n{tables}");
        std::fs::write(&file, text).expect("a writable folder");
        std::fs::write(folder.path().join("clicks.ndjson"), golden::clicks()).expect("space");
        let mut command = Command::new(env!("CARGO_BIN_EXE_kdrill"));
        command.arg(&file).args(["--format", "csv"]);
        for metric in metrics {
            command.args(["--metric", metric]);
        }
        let output = command.output().expect("kdrill runs");
        let errors = String::from_utf8_lossy(&output.stderr);
        assert!(output.status.success(), "{errors}");
        Self(String::from_utf8(output.stdout).expect("UTF-8"))
    }

    /// The samples of a metric, as seconds and value.
    pub fn series(&self, metric: &str) -> Vec<(f64, f64)> {
        let sample = |row: &str| {
            let cells: Vec<&str> = row.split(',').collect();
            (cells[1] == metric).then_some((cells[2].parse().ok()?, cells[4].parse().ok()?))
        };
        self.0.lines().filter_map(sample).collect()
    }

    /// The last sample of a metric up to a time, or NaN.
    pub fn at(&self, metric: &str, seconds: f64) -> f64 {
        let mut samples = self.series(metric).into_iter().rev();
        let found = samples.find(|&(at, _)| at <= seconds);
        found.map_or(f64::NAN, |(_, value)| value)
    }
}

/// A recorded configuration as `config.KEY = VALUE` lines.
pub fn config_lines(config: &Value) -> String {
    let mut lines = String::new();
    for (key, value) in config.as_object().into_iter().flatten() {
        let _written = writeln!(lines, "config.{key} = {value}");
    }
    lines
}

/// A recorded load's `value` key.
pub fn value_line(load: &Value) -> String {
    match load["value_bytes"].as_u64() {
        Some(bytes) => format!("value = {{ bytes = {bytes} }}"),
        None => "value = { sample = \"clicks.ndjson\" }".to_owned(),
    }
}

/// A recorded number, or NaN.
pub fn number(value: &Value) -> f64 {
    value.as_f64().unwrap_or(f64::NAN)
}

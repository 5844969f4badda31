//! Conformance of whole scenarios that `conformance/run scenario --save` played on real Kafka.
//!
//! A recording has the values of each run with their tolerances, and kdrill's prediction from
//! before the first run. `conformance/scenario/measures.py` defines the values.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt::Write;
use std::path::{Path, PathBuf};
use std::process::Command;
use std::sync::LazyLock;

use regex::Regex;
use serde_json::{Map, Value, json};

use crate::comparison::{Comparison, Figure, Tolerance, Value as Compared};
use crate::golden;

pub const PROBE: &str = "scenarios";

/// The folders of `tests/fixtures/played`, and what each compares.
const SETS: [(&str, &str); 11] = [
    ("survey", "two mechanisms at once"),
    ("first-holdout", "two mechanisms at once"),
    ("second-holdout", "two mechanisms at once"),
    ("third-holdout", "two mechanisms at once"),
    ("listeners", "security protocol mismatch"),
    ("releases", "markers of a partition without a leader"),
    ("operators", "a fault and an operator's action"),
    ("moves", "completion of a reassignment, by release"),
    ("stalls", "latency by record in a stall"),
    ("batches", "when a batch is sent"),
    ("buffers", "a full buffer pool or socket"),
];

const GAP: &str = "longest gap between acknowledgements, s";
const P99: &str = "p99 latency by record, ms";
/// The counts whose tolerance is 15% or two records. Older recordings have a wider one.
const HARMS: [(&str, &str); 3] = [
    ("duplicates", "records_duplicated"),
    ("failed but stored", "records_failed_present"),
    ("acknowledged but lost", "records_lost_acknowledged"),
];

type Values = Map<String, Value>;

pub fn compare() -> Vec<Comparison> {
    let recordings = golden::of(PROBE).cases;
    let played = SETS.iter().flat_map(|(folder, mechanism)| {
        let files = files_in(folder).into_iter();
        files.map(|(name, path)| {
            let mut simulated = simulate(&path);
            let runs = runs(&recordings[&name]);
            let is_recorded = |value: &str| {
                let mut names = runs.iter().flat_map(|run| values(run).keys());
                names.any(|it| it.ends_with(value))
            };
            if is_recorded(GAP) {
                simulated.extend(longest_gaps(&path));
            }
            if is_recorded(P99) {
                simulated.extend(p99_latencies(&path));
            }
            comparison(&name, mechanism, &simulated, runs)
        })
    });
    played.collect()
}

/// The section of `docs/explanation/conformance.md` on how the saved predictions fared.
pub fn first_try() -> String {
    let recordings = golden::of(PROBE).cases;
    let mut text = String::from(
        "## First-try agreement\n\n\
         These scenarios combine two mechanisms. Their predictions were saved before they were\n\
         [played on real Kafka](../../conformance/README.md#playing-a-scenario). A prediction agrees if\n\
         one run has every value within its tolerance. The survey was predicted before the model was\n\
         corrected, and the holdouts afterwards, all three with the same model. These recordings do not\n\
         have the longest gap between acknowledgements, so a wrong length of a stall goes unnoticed.\n\n\
         Each scenario was played twice. Because races and random choices decide some outcomes,\n\
         those that missed under a wider tolerance were played twice more. That rule was set after the\n\
         second holdout, and before the third was written. Four scenarios were played again after a\n\
         fault in the player was corrected; their predictions stayed the same.\n\n\
         | Set | Client | Scenarios | Agreed in two runs | In all runs | Missed in all runs |\n\
         |---|---|---:|---:|---:|---|\n",
    );
    for (folder, _) in &SETS[..4] {
        for (suffix, client) in [("-java", "Java"), ("-rdkafka", "librdkafka")] {
            let mut names: Vec<_> = files_in(folder).into_keys().collect();
            names.retain(|name| name.ends_with(suffix));
            let agrees = |name: &str, most: usize| {
                let first = recordings[name]["first_prediction"]
                    .as_object()
                    .expect("an object");
                let runs = runs(&recordings[name]);
                comparison(name, "", first, &runs[..most.min(runs.len())]).holds()
            };
            let count = names.len();
            let in_two = names.iter().filter(|it| agrees(it, 2)).count();
            names.retain(|name| !agrees(name, usize::MAX));
            let in_all = count - names.len();
            let missed = names.join(", ");
            let _written = writeln!(
                text,
                "| {folder} | {client} | {count} | {in_two} | {in_all} | {missed} |"
            );
        }
    }
    text.push_str(&first_try_latency(&recordings));
    text
}

fn first_try_latency(recordings: &BTreeMap<String, Value>) -> String {
    let mut text = String::from(
        "\nThese scenarios have a stall. The table compares the saved prediction of the p99 latency by\n\
         record with the first real run. In that of `stall-full-buffer-java`, the player's bandwidth limit\n\
         released requests in bursts. With that corrected, the same prediction is 7% too low.\n\n\
         | Scenario | Predicted, ms | Recorded, ms | Difference |\n|---|---:|---:|---:|\n",
    );
    for name in files_in("stalls").into_keys() {
        let p99 = |values: &Value| values[format!("app: {P99}")].as_f64().expect("a latency");
        let predicted = p99(&recordings[&name]["first_prediction"]);
        let real = p99(&recordings[&name]["runs"][0]["values"]);
        let percent = (predicted / real - 1.0) * 100.0;
        let _written = writeln!(
            text,
            "| {name} | {predicted:.0} | {real:.0} | {percent:+.1}% |"
        );
    }
    text
}

fn runs(recording: &Value) -> &[Value] {
    recording["runs"].as_array().expect("a list")
}

fn values(run: &Value) -> &Values {
    run["values"].as_object().expect("an object")
}

/// The scenario files of a folder, by name.
fn files_in(folder: &str) -> BTreeMap<String, PathBuf> {
    let played = Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/fixtures/played");
    let files = std::fs::read_dir(played.join(folder)).expect("a folder");
    let paths = files.map(|file| file.expect("a file").path());
    paths.map(|path| (golden::stem(&path), path)).collect()
}

/// Compares with the run that has the fewest differences, and then the smallest.
fn comparison(
    name: &str,
    mechanism: &'static str,
    simulated: &Values,
    runs: &[Value],
) -> Comparison {
    let against = |run: &Value| {
        let mut comparison = Comparison::new(format!("{PROBE}/{name}"), mechanism);
        let names: BTreeSet<_> = values(run).keys().collect();
        for name in names {
            let real = &run["values"][name];
            let value = simulated.get(name);
            let mut allowed = run["tolerances"][name].as_f64();
            if HARMS.iter().any(|(harm, _)| harm == name) {
                allowed = allowed.and(real.as_f64()).map(|it| (0.15 * it).max(2.0));
            }
            let figure = figure(name, real, value.unwrap_or(&Value::Null), allowed);
            comparison.figures.push(figure);
        }
        comparison
    };
    let distance = |comparison: &Comparison| {
        let strains = comparison.figures.iter().map(Figure::strain);
        let sum: f64 = strains.filter(|it| it.is_finite()).sum();
        (comparison.differences().count(), sum)
    };
    let compared = runs.iter().map(against);
    let closest = compared.min_by(|a, b| distance(a).partial_cmp(&distance(b)).expect("finite"));
    closest.unwrap_or_else(|| panic!("{name} was not played"))
}

fn figure(name: &str, real: &Value, simulated: &Value, allowed: Option<f64>) -> Figure {
    /// The smallest time that a recording holds. Zero never agrees with a nonzero value.
    const LEAST: f64 = 0.01;
    let tolerance = real.as_f64().zip(allowed).map(|(real, allowed)| {
        let low = (real - allowed).max(LEAST);
        Tolerance::Range(
            low,
            real + allowed,
            "15%, or the minimum for the kind of value",
        )
    });
    // Of two sets of errors, only what the other lacks is shown.
    let shown = |value: &Value, other: &Value| match (value, other.as_array()) {
        (Value::Array(errors), Some(others)) => {
            let own = errors.iter().filter(|error| !others.contains(error));
            let own: Vec<_> = own.filter_map(Value::as_str).collect();
            Compared::Text(own.join("; "))
        }
        _ => value
            .as_f64()
            .map_or(Compared::Text("never".into()), Compared::Number),
    };
    Figure {
        name: name.to_owned(),
        real: shown(real, simulated),
        simulated: shown(simulated, real),
        tolerance: tolerance.unwrap_or(Tolerance::Exact),
    }
}

/// The values of a headless run, from its report and its trace.
fn simulate(scenario: &Path) -> Values {
    let folder = tempfile::tempdir().expect("a folder");
    let trace = folder.path().join("trace");
    let mut command = Command::new(env!("CARGO_BIN_EXE_kdrill"));
    command
        .arg("run")
        .arg(scenario)
        .args(["--format", "json", "--replay-budget", "0"]);
    let output = command
        .arg("--trace")
        .arg(&trace)
        .output()
        .expect("it starts");
    assert!(output.status.success(), "{output:?}");
    let report: Value = serde_json::from_slice(&output.stdout).expect("a report");
    let trace = std::fs::read_to_string(trace).expect("a trace");
    let lines = trace
        .lines()
        .map(|it| serde_json::from_str(it).expect("an event"));
    let events: Vec<Value> = lines.collect();

    let mut values = Values::new();
    for (name, ledger) in report["ledger"]["producers"]
        .as_object()
        .expect("an object")
    {
        let own: Vec<_> = events.iter().filter(|it| it["producer"] == *name).collect();
        let named = of_producer(ledger, &own).map(|(key, it)| (format!("{name}: {key}"), it));
        values.extend(named);
    }
    for (name, total) in HARMS {
        values.insert(name.into(), report["totals"][total].clone());
    }
    for kind in ["COMMIT", "ABORT"] {
        let markers = events.iter().filter(|it| it["kind"] == "marker-written");
        let count = markers.filter(|it| it["result"] == kind).count();
        values.insert(format!("{kind} markers"), count.into());
    }
    for (name, partition) in report["partitions"].as_object().expect("an object") {
        let topic = name.rsplit_once('-').expect("TOPIC-N").0;
        let end = values
            .entry(format!("log end of {topic}"))
            .or_insert(json!(0));
        *end = (end.as_u64().expect("an offset")
            + partition["log_end_offset"].as_u64().expect("an offset"))
        .into();
    }
    values
}

/// The producer, the time and the value of each sample of a metric. A sample covers 0.1 s.
fn samples(scenario: &Path, metric: &str) -> Vec<(String, f64, f64)> {
    let mut command = Command::new(env!("CARGO_BIN_EXE_kdrill"));
    command.arg("run").arg(scenario).arg("--format=csv");
    let output = command
        .arg(format!("--metric=producer.*.{metric}"))
        .output();
    let text = String::from_utf8(output.expect("it starts").stdout).expect("text");
    let sample = |row: &str| {
        let cells: Vec<_> = row.split(',').collect();
        let path = cells[1].strip_prefix("producer.")?;
        let name = path.strip_suffix(metric)?.strip_suffix('.')?;
        let [at, value] = [2, 4].map(|it| cells[it].parse::<f64>().expect("a number"));
        Some((name.to_owned(), at, value))
    };
    text.lines().filter_map(sample).collect()
}

/// For each producer, from its last sample.
fn p99_latencies(scenario: &Path) -> Values {
    let mut values = Values::new();
    for (name, _, p99) in samples(scenario, "kdrill-record-latency-p99-ms") {
        values.insert(format!("{name}: {P99}"), json!(p99));
    }
    values
}

/// For each producer. The start and the end count as acknowledgements.
fn longest_gaps(scenario: &Path) -> Values {
    // The count, the time of its last increase, and the longest gap.
    let mut producers = BTreeMap::<_, (f64, f64, f64)>::new();
    for (name, at, count) in samples(scenario, "kdrill-records-acked") {
        let (before, since, longest) = producers.entry(name).or_default();
        *longest = longest.max(at - *since);
        if count > *before {
            *since = at;
        }
        *before = count;
    }
    let gap = |(name, (_, _, longest))| (format!("{name}: {GAP}"), json!(longest));
    producers.into_iter().map(gap).collect()
}

fn of_producer(ledger: &Value, events: &[&Value]) -> [(&'static str, Value); 9] {
    let of_kind = |kind: &'static str| events.iter().filter(move |it| it["kind"] == kind);
    let at = |wanted: &'static str| events.iter().filter(move |it| place(it) == Some(wanted));
    let first = |event: Option<&&Value>| event.map_or(Value::Null, |it| it["at_seconds"].clone());
    let acknowledged: u64 = ["acked_present", "lost_acknowledged", "unconfirmed"]
        .iter()
        .filter_map(|kind| ledger[format!("records_{kind}")].as_u64())
        .sum();
    let failed: u64 = at("callback").filter_map(|it| it["records"].as_u64()).sum();
    let errors: BTreeSet<_> = events.iter().filter_map(|it| error_text(it)).collect();
    [
        ("acknowledged", acknowledged.into()),
        ("failed", failed.into()),
        ("refused", at("send").count().into()),
        ("exits", of_kind("application-exited").count().into()),
        ("first failed callback, s", first(at("callback").next())),
        ("first refused send, s", first(at("send").next())),
        ("first failed call, s", first(at("call").next())),
        (
            "first wait for memory, s",
            first(of_kind("pool-exhausted").next()),
        ),
        ("errors", json!(errors)),
    ]
}

/// Where an event's error reaches the application, if it does.
fn place(event: &Value) -> Option<&'static str> {
    event.get("error")?;
    match event["kind"].as_str()? {
        "batch-failed" | "unassigned-failed" => Some("callback"),
        "record-refused" => Some("send"),
        "transaction-call-failed" | "call-returned" => Some("call"),
        _ => None,
    }
}

fn error_text(event: &Value) -> Option<String> {
    static MASKS: LazyLock<[(Regex, &str); 2]> = LazyLock::new(|| {
        [
            (r"[\w.:/-]+:\d+/\w+", "BROKER"),
            (r"(\B-)?\d+(\.\d+)?", "N"),
        ]
        .map(|(pattern, mask)| (Regex::new(pattern).expect("a pattern"), mask))
    });
    let place = event["operation"].as_str().unwrap_or(place(event)?);
    let step = event["call"].as_u64().map(|it| format!("step {}", it + 1));
    let mut message = event["message"].as_str()?.to_owned();
    for (pattern, mask) in MASKS.iter() {
        message = pattern.replace_all(&message, *mask).into_owned();
    }
    let place = step.as_deref().unwrap_or(place);
    let error = event["error"].as_str()?;
    Some(format!("{place}: {error}: {message}"))
}

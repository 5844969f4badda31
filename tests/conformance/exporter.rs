//! Conformance of `--serve-metrics`: compares its scrape targets with the real JMX exporter's,
//! through broker failures.

use std::collections::{BTreeMap, BTreeSet};
use std::io::{self, Write};
use std::net::TcpStream;

use kdrill::report::serve::Exporter;
use kdrill::scenario::{self, Overrides, Paint, Source};
use kdrill::session::{Memory, Session};
use kdrill::sim::time::SimTime;
use serde_json::Value;

use crate::comparison::{Comparison, Tolerance};
use crate::golden;

const SCENARIO: &str = r#"
scenario = { title = "exporter", duration = "280s" }
topic = [
  { name = "orders", partitions = 3, replicas = [[2, 1, 3], [1, 3, 2], [3, 2, 1]], config.min.insync.replicas = 2 },
  { name = "strict", partitions = 1, replicas = [[1, 2]], config.min.insync.replicas = 2 },
  { name = "single", partitions = 1, replicas = [[2]] },
  { name = "unclean", partitions = 1, replicas = [[2, 3]], config.unclean.leader.election.enable = true },
]
producer = [
  { name = "first", load = [{ topic = "orders", partition = 0, rate = 10, records = 100, value.bytes = 7 }] },
  { name = "one", start = "44s", load = [{ topic = "orders", partition = 1, rate = 10, records = 1, value.bytes = 7 }] },
  { name = "second", start = "70s", load = [{ topic = "orders", partition = 0, rate = 10, records = 100, value.bytes = 7 }] },
  { name = "refused", start = "85s", config.retries = 0, config.enable.idempotence = false, load = [{ topic = "strict", rate = 10, records = 1, value.bytes = 7 }] },
]
consumer = [{ group = "readers", topic = "orders", config.auto.offset.reset = "earliest" }]
timeline = [
  { at = "41s", do = "broker kill 2" },
  { at = "41s", do = "producer crash first" },
  { at = "121s", do = "consumer crash readers" },
  { at = "121s", do = "broker kill 3" },
  { at = "156s", do = "broker start 2" },
  { at = "216s", do = "broker start 3" },
]
[cluster]
brokers = 3
controllers = [1, 2, 3]
config.broker.session.timeout.ms = 25000
config.replica.lag.time.max.ms = 8000
"#;
const PHASES: [(&str, u64); 5] = [
    ("healthy", 40),
    ("one-down", 120),
    ("no-quorum", 155),
    ("unclean", 215),
    ("recovered", 275),
];

/// Families by name: their type, and their values by sorted labels.
type Page = BTreeMap<String, (String, BTreeMap<String, f64>)>;

pub fn compare() -> Vec<Comparison> {
    let golden = golden::of("exporter");
    let mut sessions = BTreeMap::new();
    let mut comparisons = Vec::new();
    for (phase, seconds) in PHASES {
        for (case, real) in &golden.cases {
            let Some(target) = case.strip_prefix(&format!("{phase}/")) else {
                continue;
            };
            let (profile, path) = match target.split_once('/') {
                Some(("capitals", id)) => ("wikimedia", format!("broker/{id}")),
                Some((profile, id)) => (profile, format!("broker/{id}")),
                None if target == "second-producer" => ("jmx", "producer/2".to_owned()),
                None => ("jmx", format!("{target}/0")),
            };
            let real = recorded(real);
            let session = sessions.entry(profile).or_insert_with(|| open(profile));
            let _ = session.advance_to(SimTime::from_seconds(seconds), u64::MAX);
            let simulated = scrape(session, &path);
            let up = |page: &Option<Page>| f64::from(page.is_some());
            let comparison = Comparison::new(golden.path(case), "JMX exporter series").number(
                "up",
                up(&real),
                up(&simulated),
                Tolerance::Exact,
            );
            comparisons.push(match real.zip(simulated) {
                Some(pages) if path.starts_with("broker") => broker(comparison, &pages),
                Some(pages) => client(comparison, &pages),
                None => comparison,
            });
        }
    }
    comparisons
}

/// Every simulated family, with its type, labels and values.
fn broker(mut comparison: Comparison, (real, simulated): &(Page, Page)) -> Comparison {
    let has_offsets_topic = comparison.case.ends_with("/1");
    let is_last = comparison.case.contains("/recovered/");
    let mut expected = Vec::new();
    let mut found = Vec::new();
    let absent = Default::default();
    for (name, (kind, series)) in simulated {
        // A second name for the one-minute idle share, which the probe's rules do not give.
        if name.contains("controlplane") {
            continue;
        }
        let (real_kind, real_series) = real.get(name).unwrap_or(&absent);
        let lower = name.to_lowercase();
        let is = |parts: &[&str]| parts.iter().any(|it| lower.contains(it));
        // Exporter 1.x merges these two names; the restarted broker 3 has both.
        let merged = real.get(name.trim_end_matches("_total"));
        if merged.is_some_and(|it| it.1.keys().any(|it| it.contains("_objectname"))) {
            continue;
        }
        let is_isr_counter = is(&["isrshrinks", "isrexpands"]);
        if is_isr_counter && is_last {
            comparison = comparison.number(name, real_series[""], series[""], Tolerance::Exact);
        }
        let line = |labels: &String, value: f64| {
            let is_timed = labels.contains("quantile") || is(&["avgidle"]);
            let has_commits =
                labels.is_empty() && is(&["_messagesin", "_bytesin", "_totalproduce"]);
            if is_timed || is_isr_counter || has_offsets_topic && has_commits {
                format!("{name}{{{labels}}}")
            } else {
                format!("{name}{{{labels}}} {value}")
            }
        };
        // Kafka creates a topic's meters one by one, and kdrill all at once.
        let counts = |(labels, value): &(&String, &f64)| {
            let is_unused = is(&["brokertopicmetrics"]) && !labels.is_empty() && **value == 0.0;
            !is_unused
                && !["\"__", "\"0.75\"", "\"0.98\""]
                    .iter()
                    .any(|it| labels.contains(it))
        };
        // The one partition of `__consumer_offsets` is not simulated.
        let is_counted = is(&["_global"])
            || has_offsets_topic && is(&["_leadercount", "_partitioncount", "_atminisrpartition"]);
        let real_series = real_series.iter().filter(counts);
        expected.push(format!("{name} {real_kind}"));
        expected.extend(real_series.map(|(it, value)| line(it, value - f64::from(is_counted))));
        found.push(format!("{name} {kind}"));
        found.extend(
            series
                .iter()
                .filter(counts)
                .map(|(it, value)| line(it, *value)),
        );
    }
    let is_complete = |page: &Page| {
        let names = page.keys().map(|it| it.to_lowercase());
        names
            .filter(|it| it.contains("underreplicated") || it.contains("activecontrollercount"))
            .count()
    };
    comparison.list("series", &expected, &found).number(
        "health families",
        is_complete(real) as f64,
        is_complete(simulated) as f64,
        Tolerance::Exact,
    )
}

/// Names, types and label names. The exporter has a total under one of two names, by its version.
fn client(comparison: Comparison, (real, simulated): &(Page, Page)) -> Comparison {
    let describe = |page: &Page, name: &String| {
        let (kind, series) = page.get(name)?;
        let keys = |labels: &String| {
            let keys = labels
                .split(',')
                .filter_map(|it| Some(it.split_once('=')?.0));
            keys.filter(|it| *it != "client_id")
                .collect::<Vec<_>>()
                .join(",")
        };
        let keys: BTreeSet<_> = series.keys().map(keys).collect();
        Some(format!("{name} {kind} {}", keys.first()?))
    };
    let keeps_total = comparison.case.ends_with("second-producer");
    let names = simulated.keys().filter(|name| {
        if keeps_total {
            !simulated.contains_key(&format!("{name}_total"))
        } else {
            !name.ends_with("_total")
        }
    });
    let all = |page| -> Vec<_> { names.clone().filter_map(|it| describe(page, it)).collect() };
    comparison.list("families", &all(real), &all(simulated))
}

fn recorded(page: &Value) -> Option<Page> {
    let family = |(name, family): (&String, &Value)| {
        let series = family["series"].as_object().into_iter().flatten();
        let series = series.map(|(labels, it)| (labels.clone(), it.as_f64().unwrap_or(f64::NAN)));
        let kind = family["type"].as_str().unwrap_or_default().to_owned();
        // Wikimedia's rules shorten this prefix, and the probe's do not.
        (
            name.replace("kafka_log_Log_", "kafka_log_"),
            (kind, series.collect()),
        )
    };
    Some(page.as_object()?.iter().map(family).collect())
}

/// The run, with the metric names of a profile.
fn open(profile: &str) -> Session {
    let name = "exporter".to_owned();
    let text = SCENARIO.to_owned();
    let overrides = Overrides {
        set: vec![format!("prometheus.naming={profile}")],
        ..Overrides::default()
    };
    let scenario = scenario::open(Source::Text { name, text }, &overrides)
        .unwrap_or_else(|problems| panic!("{}", problems.render(Paint::Plain)));
    Session::open(scenario, Memory::ForwardsOnly)
}

fn scrape(session: &Session, path: &str) -> Option<Page> {
    let exporter = Exporter::bind(([127, 0, 0, 1], 0).into()).expect("a port");
    exporter.publish(session);
    let mut stream = TcpStream::connect(exporter.address()).expect("it listens");
    write!(stream, "GET /metrics/{path} HTTP/1.1\r\n\r\n").expect("it reads");
    let response = io::read_to_string(stream).expect("it responds");
    let (_, text) = response
        .strip_prefix("HTTP/1.1 200")?
        .split_once("\r\n\r\n")?;
    let mut page = Page::new();
    for (series, last) in text.lines().filter_map(|it| it.rsplit_once(' ')) {
        if let Some(name) = series.strip_prefix("# TYPE ") {
            last.clone_into(&mut page.entry(name.to_owned()).or_default().0);
            continue;
        }
        let (name, labels) = series.split_once('{').unwrap_or((series, ""));
        let labels: BTreeSet<_> = labels.trim_end_matches('}').split(',').collect();
        let family = page.get_mut(name).expect("a TYPE line comes first");
        let value = last.parse().expect("a number");
        family.1.insert(Vec::from_iter(labels).join(","), value);
    }
    Some(page)
}

//! Tests the error catalogue of `kdrill explain`: it is consistent, covers the simulator's errors,
//! and its scenarios produce them.

use std::collections::{BTreeMap, BTreeSet};
use std::fs;

use kdrill::kafka::config::{broker, consumer, java};
use kdrill::kafka::error::ErrorCode;
use kdrill::kafka::rdkafka_error::RdkafkaError;
use kdrill::scenario::library;
use serde_json::Value;

use super::{column, errors, explained, kdrill};

fn read(text: &str) -> Value {
    toml::from_str(text).expect("TOML")
}

fn catalog() -> Vec<Value> {
    let file = read(include_str!("../../../src/explain/errors.toml"));
    list(&file, "error").to_vec()
}

fn list<'a>(table: &'a Value, key: &str) -> &'a [Value] {
    table[key].as_array().map_or(&[], Vec::as_slice)
}

fn text(value: &Value) -> &str {
    value.as_str().expect("text")
}

/// A run's log lines and consumer exceptions, without those that differ only in their numbers.
/// The report is left out, because expectations and warnings also name errors.
fn emitted(run: &str, seconds: f64) -> Vec<String> {
    let folder = tempfile::tempdir().expect("a folder");
    let logs = folder.path().to_str().expect("text");
    let mut words = shell_words::split(run).expect("a command");
    words.extend([format!("--until={seconds}s"), format!("--logs={logs}")]);
    let mut arguments = vec!["run", "--trace=-", "--trace-kind=consumer-failed"];
    arguments.extend(words.iter().map(String::as_str));
    let (code, trace) = kdrill(&arguments, b"");
    assert_ne!(code, 2, "{run}: {trace}");
    let events = trace
        .lines()
        .filter_map(|it| serde_json::from_str::<Value>(it).ok());
    let mut lines: Vec<_> = events
        .map(|it| format!("{}: {}", it["error"], it["message"]))
        .collect();
    let mut seen = BTreeSet::new();
    for file in fs::read_dir(logs).expect("logs") {
        let log = fs::read_to_string(file.expect("a file").path()).expect("a log");
        let is_new = |line: &&str| seen.insert(line.replace(|it: char| it.is_ascii_digit(), ""));
        lines.extend(log.lines().filter(is_new).map(str::to_owned));
    }
    lines
}

/// Whether `error` is recognized in these lines.
fn is_in(error: &Value, lines: &[String], recognized: &[Value]) -> bool {
    let has = |found: &[Value]| found.iter().any(|it| it["id"] == error["id"]);
    if error["rank"] != "wrapper" {
        return has(recognized);
    }
    // It is reported only without the error that it hides: try each exception and each class alone.
    let exceptions = lines
        .iter()
        .filter(|it| it.starts_with("org.apache.kafka."));
    let mut parts = exceptions.flat_map(|it| [it.as_str(), it.split(':').next().unwrap_or(it)]);
    parts.any(|it| has(&explained(it)))
}

#[test]
fn each_listed_scenario_produces_its_error() {
    let (catalog, entries) = (catalog(), library::list());
    let mut runs = BTreeMap::<&str, Vec<&Value>>::new();
    for error in &catalog {
        for run in column(list(error, "causes"), "run") {
            runs.entry(run).or_default().push(error);
        }
    }
    let mut wrong = Vec::new();
    for (run, mut missing) in runs {
        let name = run.split(' ').next();
        let entry = entries
            .iter()
            .find(|it| Some(&*it.name) == name)
            .expect(run);
        assert_ne!(entry.category, "incidents", "a rehearsal's cause is secret");
        // Most errors come early, and then fill the logs.
        let end = entry.duration.as_seconds();
        let early = [15.0, 45.0, 155.0].into_iter().filter(|it| it * 1.5 < end);
        for seconds in early.chain([end]) {
            let lines = emitted(run, seconds);
            let recognized = explained(&format!("log\n{}", lines.join("\n")));
            missing.retain(|error| !is_in(error, &lines, &recognized));
            if missing.is_empty() {
                break;
            }
        }
        wrong.extend(missing.iter().map(|it| format!("{}: {run}", it["id"])));
    }
    assert!(wrong.is_empty(), "{wrong:#?}");
}

#[test]
fn references_and_patterns_are_valid() {
    let (catalog, causes) = (
        catalog(),
        read(include_str!("../../../src/explain/causes.toml")),
    );
    let ids = column(&catalog, "id").into_iter().collect::<BTreeSet<_>>();
    assert_eq!(ids.len(), catalog.len());
    let compile = |pattern: &Value| regex::Regex::new(text(pattern)).expect("a pattern");
    let assert_setting = |name: &str| {
        let mut keys = java::table()
            .chain(consumer::table())
            .chain(broker::table());
        assert!(keys.any(|it| it.name == name), "{name}");
    };
    let mut used = BTreeSet::new();
    for error in &catalog {
        used.extend(column(list(error, "causes"), "id"));
        for other in list(error, "refines") {
            assert!(ids.contains(text(other)), "{other}");
        }
        for code in [list(error, "codes"), list(error, "generic-codes")].concat() {
            assert!(RdkafkaError::from_name(text(&code)).is_some(), "{code}");
        }
        for number in list(error, "numbers") {
            assert_eq!(compile(&number["pattern"]).captures_len(), 2);
            assert_setting(text(&number["setting"]));
        }
    }
    let causes = causes.as_object().expect("a table");
    assert_eq!(used, causes.keys().map(String::as_str).collect());
    let entries = library::list();
    for name in causes.values().filter_map(|it| it["related"].as_str()) {
        let entry = entries.iter().find(|it| it.name == name).expect(name);
        assert_ne!(entry.category, "incidents");
    }
    for rule in causes.values().flat_map(|it| list(it, "rules")) {
        if let Some(pattern) = rule.get("text") {
            compile(pattern);
        }
        for (name, pattern) in rule["settings"].as_object().into_iter().flatten() {
            assert_setting(name);
            compile(pattern);
        }
    }
}

#[test]
fn each_text_is_recognized_as_its_own_error_and_the_output_fits_80_columns() {
    for error in catalog() {
        let keys = ["codes", "generic-codes", "texts", "generic-texts"];
        let all = keys.iter().flat_map(|key| list(&error, key));
        let lines: Vec<_> = all
            .map(|it| format!("kafka says: {} ;\n", text(it)))
            .collect();
        let input = lines.concat();
        let found = errors(&[], input.as_bytes());
        assert_eq!(column(&found, "id"), [&error["id"]], "{input}");
        assert_eq!(found[0]["count"], lines.len(), "{input}");
        // Only a single argument of a command can be too long to wrap.
        for line in kdrill(&["explain"], input.as_bytes()).1.lines() {
            assert!(
                line.len() <= 80 || line.trim_start().starts_with("--set"),
                "{line}"
            );
        }
    }
}

#[test]
fn every_protocol_error_is_recognized_in_each_client() {
    for code in ErrorCode::ALL {
        let (class, rdkafka) = (code.exception(), RdkafkaError::of_broker(*code));
        let mut lines = vec![
            format!("kafka: {code}"),
            format!("{}: {}", class.qualified_name(), code.default_message()),
        ];
        if rdkafka != RdkafkaError::Unknown {
            lines.push(rdkafka.text().to_owned());
        }
        let found = explained(&lines.join("\n"));
        assert_eq!(found.len(), 1, "{code}: {:?}", column(&found, "id"));
        assert_eq!(found[0]["count"], lines.len(), "{code}");
    }
}

//! Tests the error catalogue of `kdrill explain`: it is consistent, covers the simulator's errors,
//! and its scenarios produce them and name their causes.

use std::collections::{BTreeMap, BTreeSet};
use std::fs;
use std::sync::LazyLock;

use kdrill::kafka::config::{broker, consumer, java, rdkafka};
use kdrill::kafka::error::ErrorCode;
use kdrill::kafka::rdkafka_error::RdkafkaError;
use kdrill::scenario::library;
use regex::{Captures, Regex};
use serde_json::Value;

use super::{column, errors, explained, kdrill};
use crate::support::tier::Tier;

fn read(text: &str) -> Value {
    toml::from_str(text).expect("TOML")
}

fn catalog() -> Vec<Value> {
    let file = read(include_str!("../../../../src/explain/errors.toml"));
    list(&file, "error").to_vec()
}

/// The errors and the symptoms.
fn entries() -> Vec<Value> {
    let file = read(include_str!("../../../../src/explain/symptoms.toml"));
    [catalog(), list(&file, "symptom").to_vec()].concat()
}

fn causes() -> Value {
    read(concat!(
        include_str!("../../../../src/explain/causes.toml"),
        include_str!("../../../../src/explain/symptom_causes.toml")
    ))
}

fn platforms() -> Vec<Value> {
    let file = read(include_str!("../../../../src/explain/platforms.toml"));
    list(&file, "platform").to_vec()
}

/// Compiles a pattern with its `<name>` terms, which must exist.
fn compile(pattern: &Value) -> Regex {
    static WORDS: LazyLock<Value> =
        LazyLock::new(|| read(include_str!("../../../../src/explain/words.toml")));
    let term = |found: &Captures<'_>| format!("(?:{})", text(&WORDS["terms"][&found[1]]));
    let name = Regex::new("<([a-z-]+)>").expect("a pattern");
    let pattern = name.replace_all(text(pattern), term);
    Regex::new(&format!("(?i){pattern}")).expect("a pattern")
}

fn list<'a>(table: &'a Value, key: &str) -> &'a [Value] {
    table[key].as_array().map_or(&[], Vec::as_slice)
}

fn text(value: &Value) -> &str {
    value.as_str().expect("text")
}

/// The lines of a report that a cause's `diagnosis` is matched against.
fn diagnosed(report: &Value) -> Vec<String> {
    let chains = list(report, "diagnosis").iter();
    let links = chains.flat_map(|it| column(list(it, "chain"), "text"));
    let warnings = list(report, "warnings").iter().map(|it| {
        let cause = it["cause"].as_str().unwrap_or_default();
        format!(
            "warning {}: {}; {cause}",
            text(&it["name"]),
            text(&it["text"])
        )
    });
    links.map(str::to_owned).chain(warnings).collect()
}

/// Whether a report names a cause. A run that harms nothing has no diagnosis, so its events count
/// for a pattern that asks for them.
fn names(report: &Value, cause: &Value) -> bool {
    let pattern = &cause["diagnosis"];
    let events = list(report, "happenings").iter();
    let events = events
        .filter(|_| text(pattern).contains("^event"))
        .map(|it| format!("event {}: {}", text(&it["kind"]), text(&it["text"])));
    let mut lines = events.chain(diagnosed(report));
    let pattern = compile(pattern);
    lines.any(|it| pattern.is_match(&it))
}

/// A run's report, and its log lines and consumer exceptions without those that differ only in
/// their numbers. Errors are looked for in the lines, because expectations also name them.
fn play(run: &str, seconds: f64) -> (Value, Vec<String>) {
    let folder = tempfile::tempdir().expect("a folder");
    let logs = folder.path().join("logs");
    let trace = folder.path().join("trace");
    let mut words = shell_words::split(run).expect("a command");
    words.extend([
        format!("--until={seconds}s"),
        format!("--logs={}", logs.display()),
        format!("--trace={}", trace.display()),
    ]);
    let mut arguments = vec!["run", "--format=json", "--replay-budget=0"];
    arguments.push("--trace-kind=consumer-failed");
    arguments.extend(words.iter().map(String::as_str));
    let (code, output) = kdrill(&arguments, b"");
    assert_ne!(code, 2, "{run}: {output}");
    let mut values = serde_json::Deserializer::from_str(&output).into_iter();
    let report = values.next().expect(run).expect(run);
    let trace = fs::read_to_string(trace).expect("a trace");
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
    (report, lines)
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

fn check_listed_scenarios(tier: Tier) {
    let catalog = entries();
    let causes = causes();
    let entries = library::list();
    let mut runs = BTreeMap::<&str, (Vec<&Value>, BTreeSet<&str>)>::new();
    for entry in &catalog {
        for link in list(entry, "causes") {
            if let Some(run) = link["run"].as_str() {
                let (errors, ids) = runs.entry(run).or_default();
                errors.extend(entry["phrasings"].is_null().then_some(entry));
                ids.insert(text(&link["id"]));
            }
        }
    }
    for (id, cause) in causes.as_object().expect("a table") {
        let Some(name) = cause["related"].as_str() else {
            continue;
        };
        let entry = entries.iter().find(|it| it.name == name).expect(name);
        assert_ne!(entry.category, "incidents");
        if !compile(&cause["diagnosis"]).is_match(&format!("title {}", entry.title)) {
            runs.entry(name).or_default().1.insert(id);
        }
    }
    let mut wrong = Vec::new();
    for (run, (mut missing, mut unnamed)) in tier.select(runs, 12) {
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
            let (report, lines) = play(run, seconds);
            if !missing.is_empty() {
                let recognized = explained(&format!("log\n{}", lines.join("\n")));
                missing.retain(|error| !is_in(error, &lines, &recognized));
            }
            unnamed.retain(|id| !names(&report, &causes[id]));
            if missing.is_empty() && unnamed.is_empty() {
                break;
            }
        }
        wrong.extend(
            missing
                .iter()
                .map(|it| format!("no error {}: {run}", it["id"])),
        );
        wrong.extend(unnamed.iter().map(|it| format!("no cause {it}: {run}")));
    }
    assert!(wrong.is_empty(), "{wrong:#?}");
}

#[test]
fn sampled_scenarios_produce_their_errors_and_name_their_causes() {
    check_listed_scenarios(Tier::Sample);
}

#[test]
fn references_and_patterns_are_valid() {
    let catalog = entries();
    let causes = causes();
    let platforms = platforms();
    let ids = column(&catalog, "id").into_iter().collect::<BTreeSet<_>>();
    assert_eq!(ids.len(), catalog.len());
    let assert_platform = |id: &str| assert!(column(&platforms, "id").contains(&id), "{id}");
    column(&platforms, "base")
        .into_iter()
        .for_each(assert_platform);
    let assert_setting = |name: &str| {
        let mut keys = java::table()
            .chain(consumer::table())
            .chain(broker::table());
        assert!(
            keys.any(|it| it.name == name) || name == "cleanup.policy",
            "{name}"
        );
    };
    let mut used = BTreeSet::new();
    let open = Regex::new(r"(^|[^\\])[.*+]|\\[wSWD]|\[\^|,\}").expect("a pattern");
    for error in &catalog {
        used.extend(column(list(error, "causes"), "id"));
        for other in list(error, "refines") {
            assert!(ids.contains(text(other)), "{other}");
        }
        for code in [list(error, "codes"), list(error, "generic-codes")].concat() {
            assert!(RdkafkaError::from_name(text(&code)).is_some(), "{code}");
        }
        if let Some(keywords) = error["keywords"].as_str() {
            // Their matches are printed, so they may match only fixed words and short numbers.
            assert!(!open.is_match(keywords), "{keywords}");
            compile(&error["keywords"]);
        }
        for number in list(error, "numbers") {
            assert_eq!(compile(&number["pattern"]).captures_len(), 2);
            assert_setting(text(&number["setting"]));
        }
    }
    let causes = causes.as_object().expect("a table");
    assert_eq!(used, causes.keys().map(String::as_str).collect());
    for (id, cause) in causes {
        assert!(cause.get("fix").or(cause.get("remedies")).is_some(), "{id}");
        cause.get("proof").map(compile);
        let fixes = cause["fixes"].as_object().into_iter().flatten();
        fixes.for_each(|it| assert_platform(it.0));
        list(cause, "only")
            .iter()
            .map(text)
            .for_each(assert_platform);
        for setting in list(cause, "set") {
            assert_setting(text(setting).split_once(['<', '>', '=']).unwrap().0);
        }
    }
    let links = catalog.iter().flat_map(|it| list(it, "causes"));
    let rules = causes
        .values()
        .chain(links)
        .flat_map(|it| list(it, "rules"));
    for rule in rules.chain(catalog.iter().flat_map(|it| list(it, "cases"))) {
        for pattern in ["text", "nearby"].iter().filter_map(|it| rule.get(it)) {
            compile(pattern);
        }
        list(rule, "using")
            .iter()
            .map(text)
            .for_each(assert_platform);
        for (name, pattern) in rule["settings"].as_object().into_iter().flatten() {
            assert_setting(name);
            compile(pattern);
        }
    }
}

#[test]
fn a_platforms_exclusion_is_a_valid_pattern() {
    for pattern in platforms().iter().filter_map(|it| it.get("unless")) {
        assert!(!compile(pattern).is_match(""));
    }
}

fn check_texts(tier: Tier) {
    for error in tier.select(catalog(), 10) {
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
        for line in kdrill(&["explain", "--all"], input.as_bytes()).1.lines() {
            assert!(
                line.len() <= 80 || line.trim_start().starts_with("--set"),
                "{line}"
            );
        }
    }
}

#[test]
fn sampled_texts_are_recognized_as_their_own_errors_and_the_output_fits_80_columns() {
    check_texts(Tier::Sample);
}

fn check_protocol_errors(tier: Tier) {
    for code in tier.select(ErrorCode::ALL, 6) {
        let class = code.exception();
        let rdkafka = RdkafkaError::of_broker(*code);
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

#[test]
fn sampled_protocol_errors_are_recognized_in_each_client() {
    check_protocol_errors(Tier::Sample);
}

#[test]
fn librdkafka_has_each_setting_that_is_spelled_for_it() {
    let platforms = platforms();
    let platform = platforms.iter().find(|it| it["id"] == "librdkafka");
    let spelling = &platform.expect("librdkafka")["spelling"];
    let renamed = spelling["names"].as_object().expect("a table").values();
    for setting in list(spelling, "keys").iter().chain(renamed).map(text) {
        let name = setting.split('=').next().unwrap_or_default();
        assert!(rdkafka::names().any(|it| it.0 == name), "{name}");
    }
}

mod slow {
    use super::*;

    #[test]
    #[ignore = "every run that the catalogue lists"]
    fn the_other_scenarios_produce_their_errors_and_name_their_causes() {
        check_listed_scenarios(Tier::Rest);
    }

    #[test]
    #[ignore = "two processes for each error"]
    fn the_other_texts_are_recognized_as_their_own_errors_and_the_output_fits_80_columns() {
        check_texts(Tier::Rest);
    }

    #[test]
    #[ignore = "a process for each error code"]
    fn the_other_protocol_errors_are_recognized_in_each_client() {
        check_protocol_errors(Tier::Rest);
    }
}

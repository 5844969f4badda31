//! Files and interfaces of the released commit 0f09e35 keep working.
//!
//! `tests/fixtures/format-1/README.md` says how the fixtures were made.

use std::collections::BTreeSet;
use std::ffi::OsStr;
use std::process::Command;

use kdrill::headless::attempts;
use kdrill::home::State;
use kdrill::tui::settings::{Settings, file};
use serde_json::Value;

use crate::sandbox::{Sandbox, fixtures};

/// Commands whose JSON fields, CSV columns and metric names are part of the interface.
const REPORTS: &[&str] = &[
    "run saved.toml --until 35s --format json",
    "run zombie --format json",
    "run readers --format json",
    "run two-addresses --until 5s --format json",
    "run zombie --trace -",
    "run readers --until 2s --metric * --format openmetrics",
    "run scenario.toml --until 1s --format csv",
    "diff scenario.toml saved.toml --until 12s --format json",
    "keys a b --grow 9 --format json",
    "keys a --format csv",
    "rehearse slow-acks --script rehearsal.script --format json",
    "schema",
    "config schema",
];

fn fields(path: &str, value: &Value, found: &mut BTreeSet<String>) {
    match value {
        Value::Object(object) => {
            for (key, inner) in object {
                // One partition or broker stands for all.
                let key = if key.contains('-') && key.ends_with(char::is_numeric) {
                    "*"
                } else {
                    key
                };
                let path = format!("{path}.{key}");
                fields(&path, inner, found);
                if !inner.is_object() {
                    found.insert(path);
                }
            }
        }
        Value::Array(items) => {
            for item in items {
                fields(path, item, found);
            }
        }
        _ => {}
    }
}

fn interface(binary: &OsStr) -> BTreeSet<String> {
    let run = |line: &str| {
        let output = Command::new(binary)
            .args(line.split(' '))
            .current_dir(fixtures("format-1"))
            .output()
            .expect("it runs");
        assert!(!output.stdout.is_empty(), "{line}: {output:?}");
        String::from_utf8(output.stdout).expect("UTF-8")
    };
    let mut found = BTreeSet::new();
    // The completion script lists every subcommand with its flags and their values.
    let (script, mut command) = (run("completions bash"), "");
    for line in script.lines().map(str::trim) {
        if line.starts_with("kdrill") {
            command = line
                .trim_end_matches(')')
                .rsplit("__")
                .next()
                .unwrap_or(line);
        }
        if line.starts_with("opts=") || line.contains("compgen -W") {
            let words = line
                .split('"')
                .nth(1)
                .unwrap_or_default()
                .split_whitespace();
            found.extend(
                words
                    .filter(|word| !word.contains(['$', '<', '[']))
                    .map(|word| format!("cli {command} {word}")),
            );
        }
    }
    for line in REPORTS {
        let (text, name) = (run(line), line.split(' ').next().unwrap_or_default());
        if line.ends_with("csv") {
            found.extend(text.lines().next().map(|header| format!("csv {header}")));
        } else if line.ends_with("openmetrics") {
            found.extend(
                text.lines()
                    .filter_map(|it| it.strip_prefix("# TYPE "))
                    .map(|it| format!("metric {it}")),
            );
        } else {
            for value in serde_json::Deserializer::from_str(&text).into_iter() {
                fields(name, &value.expect("JSON"), &mut found);
            }
        }
    }
    // Of the schemas only the keys count, and which values differ in a diff is a result.
    found.retain(|it| match it.split('.').next() {
        Some("schema" | "config") => it.ends_with(".description"),
        Some("diff") => it.matches('.').count() <= 2,
        _ => true,
    });
    found
}

#[test]
fn released_flags_report_fields_and_metric_names_still_exist() {
    let path = fixtures("format-1/interface.txt");
    if let Some(released) = std::env::var_os("KDRILL_RELEASED_BINARY") {
        std::fs::write(
            &path,
            Vec::from_iter(interface(&released)).join("\n") + "\n",
        )
        .unwrap();
    }
    let (released, current) = (
        std::fs::read_to_string(path).unwrap(),
        interface(env!("CARGO_BIN_EXE_kdrill").as_ref()),
    );
    let missing: Vec<_> = released
        .lines()
        .filter(|it| !current.contains(*it))
        .collect();
    assert!(missing.is_empty(), "{missing:#?}");
}

#[test]
fn a_scenario_and_a_saved_session_load_whole() {
    let saved = Sandbox::of("format-1").open("saved.toml", &[]);
    let config = &saved.config;
    let timeline: Vec<_> = config
        .timeline
        .iter()
        .map(|(at, it)| {
            format!(
                "{} {}",
                at.as_seconds(),
                kdrill::command::render(it, &saved.names())
            )
        })
        .collect();
    assert_eq!(
        timeline,
        [
            "10 broker kill 2",
            "10 set producer app 'batch.size=32768'",
            "10 producer clone app",
            "30 link cut app 1",
            "60 link heal app 1"
        ]
    );
    let (producer, topic) = (
        &config.producers[0],
        config.topics[0].existing.as_ref().unwrap(),
    );
    assert_eq!(
        (config.seed, config.brokers.len(), saved.expectations.len()),
        (9, 3, 1)
    );
    assert_eq!(
        (topic.replicas.len(), topic.settings.min_insync_replicas),
        (12, 2)
    );
    assert_eq!(
        (
            producer.client.java().unwrap().linger_ms,
            producer.loads[0].keys.keys.len()
        ),
        (20, 5_000)
    );
}

#[test]
fn scripts_play_to_their_last_line() {
    let sandbox = Sandbox::of("format-1");
    sandbox
        .run("rehearse slow-acks --script rehearsal.script", 0)
        .has("`kafka-topics.sh --describe --topic orders`")
        .has("`broker stop 3`");
    sandbox
        .run(
            "record scenario.toml --keys demo.keys --to 20s --speed 2 --fps 5",
            0,
        )
        .has("broker 2")
        .has("Finished");
}

#[test]
fn settings_attempts_and_history_load_whole() {
    let sandbox = Sandbox::of("format-1");
    let settings = file::load(&sandbox.path("config.toml"), Settings::default()).unwrap();
    assert_eq!(format!("{:?}", settings.theme), "Dark");
    // Every action, preset and style that the template offers in a comment.
    let template = sandbox.read("config.toml");
    let lines = template.lines().map(|line| {
        if line.contains(" = ") {
            line.trim_start_matches("# ")
        } else {
            line
        }
    });
    file::parse("all", &lines.collect::<Vec<_>>().join("\n"), settings).unwrap();
    let attempts = attempts::read(&sandbox.path("rehearsals.json"));
    assert_eq!(
        serde_json::to_string_pretty(&attempts).unwrap() + "\n",
        sandbox.read("rehearsals.json")
    );
    assert_eq!(
        State::open(Some(sandbox.path(""))).history().join("\n") + "\n",
        sandbox.read("history")
    );
}

#[test]
fn a_session_keeps_its_auto_traits() {
    fn check<T: Send + Sync + Unpin + std::panic::UnwindSafe + std::panic::RefUnwindSafe>() {}
    check::<kdrill::session::Session>();
}

//! Backward compatibility tests: the stored files of every release open whole, and the names of
//! the last release still exist.
//!
//! Each folder of fixtures has a `README.md` that says how they were made.

mod controls;
mod demos;
mod interface;
mod limits;
mod paced;
mod results;
mod twists;
mod variants;

use std::collections::BTreeSet;

use kdrill::app::attempts;
use kdrill::os::home::State;
use kdrill::tui::state::settings::{Settings, file};
use serde_json::Value;

use crate::support::plays::{Play, Way};
use crate::support::sandbox::{Sandbox, fixtures};
use crate::support::tier::Tier;

/// The fixtures of 0f09e35.
const FIRST: &str = "release-0.1";
/// The fixtures of 06968a0.
const EXTENDED: &str = "release-0.2";
/// The fixtures of b360fd26.
const VARIANTS: &str = "release-0.3";
/// The fixtures of 66cfac8c.
const TWISTS: &str = "release-0.4";
/// The fixtures of 47ddd33a.
const DEMOS: &str = "release-0.5";
/// The fixtures of 2319c6b9.
const PACED: &str = "release-0.6";
/// The fixtures of 93028dec.
const LIMITS: &str = "release-0.7";
/// The fixtures of 6b03603b.
const CONTROLS: &str = "release-0.8";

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

#[test]
fn a_released_saved_session_loads_with_its_timeline_cluster_and_producer() {
    let saved = Sandbox::of(FIRST).open("saved.toml", &[]);
    let config = &saved.config;
    let timeline: Vec<_> = config
        .timeline
        .iter()
        .map(|(at, it)| {
            format!(
                "{} {}",
                at.as_seconds(),
                kdrill::command::render_operation(it, &saved.names())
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
    let producer = &config.producers[0];
    let topic = config.topics[0].existing.as_ref().unwrap();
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
    let sandbox = Sandbox::of(FIRST);
    sandbox
        .run("rehearse slow-acks --script rehearsal.script", 0)
        .has("kafka-topics.sh --describe --topic orders")
        .has("● broker stop 3");
    sandbox
        .run(
            "record scenario.toml --keys demo.keys --to 20s --speed 2 --fps 5",
            0,
        )
        .has("broker 2")
        .has("Finished");
}

#[test]
fn released_settings_attempts_and_history_files_load_without_loss() {
    for (folder, theme) in [
        (FIRST, "Dark"),
        (EXTENDED, "Terminal"),
        (VARIANTS, "Terminal"),
        (TWISTS, "Terminal"),
        (DEMOS, "Terminal"),
        (PACED, "Terminal"),
        (LIMITS, "Terminal"),
        (CONTROLS, "Terminal"),
    ] {
        let sandbox = Sandbox::of(folder);
        let settings = file::load(&sandbox.path("config.toml"), Settings::default()).unwrap();
        assert_eq!(format!("{:?}", settings.theme), theme);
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
        let stored = sandbox.read("rehearsals.json");
        assert_eq!(
            serde_json::to_string_pretty(&attempts).unwrap() + "\n",
            stored
        );
        attempts::remember(&sandbox.path("rehearsals.json"), &attempts[0], &mut |_| {}).unwrap();
        let extended: Value = serde_json::from_str(&sandbox.read("rehearsals.json")).unwrap();
        assert_eq!(extended[0], json(folder, "rehearsals.json")[0]);
        assert_eq!(
            State::open(Some(sandbox.path(""))).history().join("\n") + "\n",
            sandbox.read("history")
        );
    }
}

#[test]
fn a_saved_session_applies_each_newer_command_at_its_time() {
    let sandbox = Sandbox::of(EXTENDED);
    let trace = sandbox.run("run saved.toml --trace -", 0).out;
    let events = serde_json::Deserializer::from_str(&trace).into_iter::<Value>();
    let events: Vec<_> = events.map(Result::unwrap).collect();
    let saved = table(&format!("{EXTENDED}/saved.toml"));
    let timeline = saved["timeline"].as_array().unwrap();
    assert_eq!(timeline.len(), 12);
    let seconds = |text: &str| text.trim_end_matches('s').parse::<f64>().unwrap();
    for entry in timeline {
        let at = entry["at"].as_str().unwrap();
        let command = entry["do"].as_str().unwrap();
        // A fault that ends on time also began on time.
        let (kind, due) = match command.split_once(" --for ") {
            Some((_, duration)) => ("fault-ended", seconds(at) + seconds(duration)),
            None => ("command-applied", seconds(at)),
        };
        let is_due = |event: &Value| {
            event["kind"] == kind && event["command"] == command && event["at_seconds"] == due
        };
        assert!(events.iter().any(is_due), "{command} at {at}");
    }
}

#[test]
fn a_released_imported_scenario_loads_with_its_cluster_and_clients() {
    let imported = Sandbox::of(EXTENDED).open("imported.toml", &[]);
    let config = &imported.config;
    let ids: Vec<_> = config.brokers.iter().map(|broker| broker.id).collect();
    assert_eq!(ids, [11, 12, 13, 14]);
    let orders = config.topics[1].existing.as_ref().unwrap();
    assert_eq!(
        (orders.replicas.len(), orders.settings.min_insync_replicas),
        (4, 2)
    );
    let client = config.producers[0].client.java().unwrap();
    assert_eq!((client.linger_ms, client.buffer_memory), (20, 8_388_608));
    assert_eq!(client.transactional_id.as_deref(), Some("shop-0"));
    assert_eq!(
        (
            config.consumers.len(),
            config.timeline.len(),
            imported.expectations.len()
        ),
        (2, 2, 1)
    );
}

#[test]
fn results_files_give_their_reports_and_resume_without_new_runs() {
    let sandbox = Sandbox::of(EXTENDED);
    let results = sandbox.read("sweep.jsonl");
    let report = sandbox.read("sweep.csv");
    assert_eq!(sandbox.run("merge sweep.jsonl --format csv", 0).out, report);
    let sweep = "sweep outage.toml --vary producer.app.config.buffer.memory=32KiB,1MiB --seeds 2 \
                 --metric ledger.records-refused --results sweep.jsonl --format csv";
    assert_eq!(sandbox.run(sweep, 0).out, report);
    assert_eq!(sandbox.read("sweep.jsonl"), results);
    let search = sandbox.run("merge search.jsonl --format csv", 0);
    assert_eq!(search.out, sandbox.read("search.csv"));
    // Its three lines have 510 + 420 + 180 records.
    sandbox
        .run("merge swarm.jsonl", 0)
        .has("3 runs, seeds 1 to 3: 1110 records, 0 failures");
}

fn table(file: &str) -> toml::Table {
    let text = std::fs::read_to_string(fixtures(file)).expect("a fixture");
    text.parse().expect("TOML")
}

fn json(folder: &str, file: &str) -> Value {
    let text = std::fs::read_to_string(fixtures(folder).join(file)).expect("a fixture");
    serde_json::from_str(&text).expect("JSON")
}

/// Plays the `count` scripts in `file` against their variants and twists. The sample is the first.
fn check_games(folder: &str, file: &str, count: usize, tier: Tier) {
    let file = table(&format!("{folder}/{file}"));
    let scripts = file["script"].as_array().expect("a list");
    assert_eq!(scripts.len(), count);
    let sandbox = Sandbox::empty();
    for released in tier.select(scripts, count) {
        sandbox.write("script.txt", script(&released["lines"]));
        let released = serde_json::json!(released);
        let incident = released["incident"].as_str().expect("a name");
        let mut game = format!("{incident} --variant {}", released["variant"]);
        if let Some(twist) = released["twist"].as_str() {
            game = format!("{game} --twist {twist}");
        }
        let line = format!("rehearse {game} --mode operator --script script.txt --format json");
        let debrief = sandbox.run(&line, 0).json();
        let faults = debrief["faults"].as_array().expect("a list").iter();
        let mut faults = faults.filter_map(|fault| fault["text"].as_str());
        // Harmless changes may be added or extended, and their quota now names a real client.
        let absent = ["nightly-export", "reindex", "load-test", "migration"];
        let kept = released["faults"]
            .as_array()
            .expect("a list")
            .iter()
            .filter_map(Value::as_str);
        for fault in kept.filter(|it| absent.iter().all(|client| !it.ends_with(client))) {
            assert!(
                faults.any(|it| it == fault || it.starts_with(&format!("{fault} "))),
                "{game}: {fault}"
            );
        }
        // That script leaves a broker hanging and tells nobody, which now costs 15 points.
        let penalty = if incident == "rejected-writes" { 15 } else { 0 };
        assert_eq!(debrief["verdict"], released["verdict"], "{game}");
        // The 20 points for the time up to the deadline no longer include that of the confirmation.
        let time = |key: &str| debrief["times"][key].as_f64().expect("a time");
        let share = (time("decided") - time("mitigate")) / (time("deadline") - time("page"));
        let least = released["score"].as_u64().expect("a score") - penalty;
        let scores = least..=least + (20.0 * share).ceil() as u64;
        let score = debrief["score"].as_u64().expect("a score");
        assert!(scores.contains(&score), "{game}: {score} for {scores:?}");
    }
}

fn script(lines: &toml::Value) -> String {
    let lines = lines.as_array().expect("a list").iter();
    let lines: Vec<_> = lines.map(|line| line.as_str().expect("text")).collect();
    lines.join("\n")
}

fn check_practice_scripts(tier: Tier) {
    let incidents = table("incidents/released-scripts.toml");
    assert_eq!(incidents.len(), 12);
    for (name, scripts) in tier.select(&incidents, 6) {
        for (key, wins) in [("solution", true), ("trap", false)] {
            let play = Play::of(name, Way::Practice, &script(&scripts[key]));
            assert_eq!(play.is_won(), wins, "{name}: {key}");
        }
    }
}

#[test]
fn sampled_practice_scripts_keep_their_verdicts() {
    check_practice_scripts(Tier::Sample);
}

fn check_operator_scripts(tier: Tier) {
    let file = table(&format!("{EXTENDED}/operator-scripts.toml"));
    let scripts = file["script"].as_array().expect("it exists");
    assert_eq!(scripts.len(), 42);
    for released in tier.select(scripts, 7) {
        let incident = released["incident"].as_str().expect("it exists");
        let play = Play::of(incident, Way::Operator, &script(&released["lines"]));
        assert_eq!(
            Some(play.debrief().verdict),
            released["verdict"].as_str(),
            "{released}"
        );
    }
}

#[test]
fn sampled_operator_scripts_keep_their_verdicts() {
    check_operator_scripts(Tier::Sample);
}

#[test]
fn a_session_keeps_its_auto_traits() {
    fn check<T: Send + Sync + Unpin + std::panic::UnwindSafe + std::panic::RefUnwindSafe>() {}
    check::<kdrill::session::Session>();
}

mod slow {
    use super::*;

    #[test]
    #[ignore = "every released script"]
    fn the_other_practice_scripts_keep_their_verdicts() {
        check_practice_scripts(Tier::Rest);
    }

    #[test]
    #[ignore = "every released script"]
    fn the_other_operator_scripts_keep_their_verdicts() {
        check_operator_scripts(Tier::Rest);
    }
}

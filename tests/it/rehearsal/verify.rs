//! Tests `kdrill rehearse --verify` on a small incident, and on copies of it with one mistake each.

#![expect(clippy::unwrap_used, reason = "a test that cannot go on has failed")]

use std::process::Command;

use serde_json::Value;

/// The only replica of a partition is down from 5 s until its broker is started.
const SOUND: &str = r#"
[scenario]
format = 1
title = "Small"
duration = "60s"
sample = "500ms"

[cluster]
brokers = 3

[[topic]]
name = "events"
partitions = 3
replication-factor = 1

[[producer]]
name = "trips"

[[producer.load]]
topic = "events"
rate = 5
value = { bytes = 100 }
key = { cycle = 50, format = "rider-{n}" }

[[timeline]]
at = "5s"
do = "broker kill 2"

[rehearsal]
briefing = "Trips are sent."
cause = "Broker 2 died."
diagnosis = "broker-down"
solution = ["at page+1s broker start 2", "at page+2s diagnose broker-down"]
trap = ["at page+1s broker restart 1"]

[[alert]]
name = "Down"
metric = "broker.2.kdrill-up"
below = 1
for = "3s"
say = "a broker is down"

[[victory]]
name = "broker 2 runs"
metric = "broker.2.kdrill-up"
equals = 1
for = "5s"
"#;

/// The exit code and output of kdrill, in a folder that has `text` as `small.toml`.
fn kdrill(text: &str, words: &str) -> (i32, String) {
    let folder = tempfile::tempdir().unwrap();
    std::fs::write(folder.path().join("small.toml"), text).unwrap();
    let mut command = Command::new(env!("CARGO_BIN_EXE_kdrill"));
    let output = command.args(words.split(' ')).current_dir(&folder).output();
    let output = output.unwrap();
    let printed = String::from_utf8([output.stdout, output.stderr].concat()).unwrap();
    (output.status.code().unwrap(), printed)
}

/// Each problem as `RUN KIND: TEXT`.
fn problems(text: &str, options: &str) -> Vec<String> {
    let words = format!("rehearse small.toml --verify --format json {options}");
    let (code, printed) = kdrill(text, &words);
    let report: Value = serde_json::from_str(&printed).unwrap_or_else(|_| panic!("{printed}"));
    let mut problems = Vec::new();
    for run in report["games"][0]["runs"].as_array().unwrap() {
        for problem in run["problems"].as_array().unwrap() {
            let words = [&run["run"], &problem["kind"], &problem["text"]];
            let [run, kind, text] = words.map(|it| it.as_str().unwrap());
            problems.push(format!("{run} {kind}: {text}"));
        }
    }
    assert_eq!(code, i32::from(!problems.is_empty()), "{printed}");
    assert_eq!(report["is_sound"], problems.is_empty());
    problems
}

#[test]
fn a_sound_incident_passes_with_every_seed() {
    let (code, printed) = kdrill(SOUND, "rehearse small.toml --verify --variant 0");
    // The fault is at 5 s, and the alert's `for` is 3 s.
    assert_eq!(code, 0, "{printed}");
    let expected = [
        "ok      small.toml --variant 0",
        "  ok      doing nothing pages at 8s and loses",
        "  ok      the solution wins with",
        "  ok      the trap loses",
        "  ok      3 of 4 reckless attempts lose",
        "          note: restarting everything wins with",
        "ok      small.toml --seed 1: doing nothing pages at 8s and loses; the solution wins with",
        "ok      small.toml --seed 2: doing nothing pages at 8s and loses; the solution wins with",
        "",
        "3 of 3 verified.",
    ];
    assert_eq!(printed.lines().count(), expected.len(), "{printed}");
    for (line, start) in printed.lines().zip(expected) {
        assert!(line.starts_with(start), "{printed}");
    }
}

#[test]
fn verify_reports_each_kind_of_authoring_mistake() {
    let fix = "at page+1s broker start 2";
    let cases: [(&str, &str, &str); 11] = [
        (
            "[[alert]]",
            "[[step]]\nsay = 'Wait.'\nforbid = 'broker start 2'\n[[alert]]",
            "solution forbidden-line: a step forbids `broker start 2`",
        ),
        (
            "diagnosis = \"broker-down\"",
            "diagnosis = ['broker-down', 'crash']\ncauses = [{ diagnosis = 'crsh', description = 'x' }]",
            "solution undescribed-cause:",
        ),
        (
            "below = 1",
            "below = 0",
            "doing-nothing no-page: `Down` never pages",
        ),
        (
            // The alert holds from time zero, and fires after its `for`.
            "below = 1",
            "below = 2",
            "doing-nothing early-page: `Down` fires at 3",
        ),
        (
            "broker kill 2\"",
            "broker kill 2\"\n[[timeline]]\nat = \"40s\"\ndo = \"broker start 2\"",
            "doing-nothing doing-nothing-wins",
        ),
        (
            fix,
            "at page+1s broker restart 3",
            "solution unmet-goal: the goal \"broker 2 runs\" needs",
        ),
        (
            fix,
            "at 1s broker stop 3\", \"at page+1s broker start 2",
            "solution refused-line: `broker stop 3` was refused",
        ),
        (
            "diagnose broker-down",
            "diagnose disk-full",
            "solution wrong-diagnosis: its diagnosis is disk-full; the cause is broker-down",
        ),
        (
            ", \"at page+2s diagnose broker-down\"",
            "",
            "solution wrong-diagnosis: its diagnosis is missing",
        ),
        ("solution =", "# solution =", "solution no-solution"),
        ("broker restart 1", "broker restart 2", "trap trap-wins"),
    ];
    for (sound, wrong, expected) in cases {
        let found = problems(&SOUND.replace(sound, wrong), "--seed 1");
        let is_found = found.iter().any(|it| it.starts_with(expected));
        assert!(is_found, "{wrong}: {found:#?}");
    }
}

#[test]
fn a_winning_trap_is_sound_if_the_playbook_forbids_it() {
    let change = "kafka-leader-election.sh --election-type preferred --all-topic-partitions";
    let step = format!("[[step]]\nsay = \"Keep it.\"\nforbid = \"{change}\"\n");
    let both = format!("{change}\", \"at page+2s broker start 2");
    let text = SOUND.replace("broker restart 1", &both);
    assert!(problems(&text, "--seed 1")[0].starts_with("trap trap-wins"));
    assert_eq!(problems(&(text + &step), "--seed 1"), [""; 0]);
}

#[test]
fn overrides_and_hosts_are_honoured() {
    // A start takes 20 s from the page at 8 s.
    let late = problems(SOUND, "--seed 1 --set rehearsal.deadline=20s");
    assert!(late[0].starts_with("solution unmet-goal"), "{late:?}");
    let needy = format!("{SOUND}[portable]\nneeds = [\"replicated\"]\n");
    let unfit = problems(&needy, "--seed 1 --on small.toml");
    assert!(unfit[0].starts_with("fit does-not-apply"), "{unfit:?}");
}

#[test]
fn invalid_input_is_an_error_and_no_finding() {
    for (text, options) in [
        (SOUND, "small.toml --on missing.toml"),
        (SOUND, "small.toml --script small.toml"),
        (SOUND, "full-buffer"),
        ("[scenario", "small.toml"),
    ] {
        let (code, printed) = kdrill(text, &format!("rehearse --verify {options}"));
        assert!(code == 2 && printed.starts_with("error"), "{printed}");
    }
}

#[test]
fn check_suggests_rehearse_verify_only_for_an_incident() {
    let command = "`kdrill rehearse small.toml --verify`";
    assert!(kdrill(SOUND, "check small.toml").1.contains(command));
    let plain = SOUND.split("[rehearsal]").next().unwrap();
    assert_eq!(kdrill(plain, "check small.toml").1, "small.toml: ok\n");
}

#[test]
fn notes_name_a_slow_solution_and_an_undeclared_cause() {
    let text = SOUND
        .replace("brokers = 3", "brokers = 3\ndisk-size = '1GB'")
        .replace("broker kill 2", "disk full 2")
        .replace("broker-down", "full-volume")
        .replace("[rehearsal]", "[rehearsal]\ndeadline = '35s'")
        .replace(
            "at page+1s broker start 2",
            "at page disk resize 2 2GB\", \"at page+1s broker start 2",
        );
    let (code, printed) = kdrill(&text, "rehearse small.toml --verify --seed 1");
    assert_eq!(code, 1, "{printed}");
    // The page comes at 9 s, and the resize takes 30 s.
    for note in ["wins in practice mode", "or accept `disk-full`"] {
        assert!(printed.contains(note), "{printed}");
    }
}

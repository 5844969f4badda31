//! Backward compatibility tests for the files of release b360fd26: what-ifs, a focus, courses,
//! saved attempts, variants and `serve`.

use serde_json::Value;

use super::{VARIANTS, script, table};
use crate::sandbox::{Sandbox, fixtures};

fn json(file: &str) -> Value {
    let text = std::fs::read_to_string(fixtures(VARIANTS).join(file)).expect("a fixture");
    serde_json::from_str(&text).expect("JSON")
}

#[test]
fn a_saved_session_keeps_its_what_ifs_commands_and_focus() {
    let sandbox = Sandbox::of(VARIANTS);
    let saved = sandbox.open("saved.toml", &[]);
    let shop = saved.config.producers[0].client.java().unwrap();
    assert_eq!(shop.linger_ms, 50);

    let report = sandbox.run("run saved.toml --format json", 0).json();
    // The second what-if sends 40 records per second for 10 s; the first or last may be missing.
    let sent = report["totals"]["records_sent"].as_u64().unwrap();
    assert!(sent.abs_diff(40 * 10) <= 1, "{sent}");
    let services = |kind: &str| report["focus"][kind]["services"].clone();
    assert_eq!(services("exact"), serde_json::json!(["shop"]));
    assert_eq!(services("not_simulated"), serde_json::json!(["web"]));

    let trace = sandbox.run("run saved.toml --trace -", 0).out;
    let file = table(&format!("{VARIANTS}/saved.toml"));
    for entry in file["timeline"].as_array().unwrap() {
        let command = entry["do"].as_str().unwrap();
        assert!(trace.contains(command), "{command}");
    }
}

#[test]
fn progress_is_read_and_a_course_verifies() {
    let sandbox = Sandbox::of(VARIANTS);
    std::fs::create_dir(sandbox.path("kdrill")).unwrap();
    sandbox.write("kdrill/learn.json", sandbox.read("learn.json"));
    let list = sandbox.run("learn --list", 0);
    assert_eq!(list.err, "");
    let challenge = json("learn.json")["solved"][0]["challenge"].take();
    let is_solved = |line: &&str| line.split_whitespace().nth(1) == Some("solved");
    let solved: Vec<_> = list.out.lines().filter(is_solved).collect();
    assert!(
        solved.len() == 1 && solved[0].contains(challenge.as_str().unwrap()),
        "{}",
        list.out
    );

    let course = fixtures(VARIANTS).join("course");
    let course = shell_words::quote(course.to_str().unwrap());
    sandbox.run(&format!("learn --course {course} --verify"), 0);
}

#[test]
fn a_saved_attempt_keeps_its_verdict_and_score() {
    let sandbox = Sandbox::of(VARIANTS);
    let played = &json("rehearsals.json")[0];
    let incident = "failed-checkouts --seed 1 --script last-attempt.txt";
    let line = format!("rehearse {incident} --mode operator --format json");
    let replayed = sandbox.run(&line, 0).json();
    for key in ["scenario", "seed", "verdict", "score"] {
        assert_eq!(replayed[key], played[key], "{key}");
    }
    sandbox.run(&format!("record {incident} --fps 5 --size 80x24"), 0);
}

/// A variant takes five runs, so only the first is played without `KDRILL_ALL_CASES`.
#[test]
fn variants_keep_their_victims_verdicts_and_scores() {
    let file = table(&format!("{VARIANTS}/variant-scripts.toml"));
    let scripts = file["script"].as_array().unwrap();
    assert_eq!(scripts.len(), 20);
    let is_all = std::env::var_os("KDRILL_ALL_CASES").is_some();
    let sandbox = Sandbox::of(VARIANTS);
    for released in &scripts[..if is_all { scripts.len() } else { 1 }] {
        sandbox.write("script.txt", script(&released["lines"]));
        let released = serde_json::json!(released);
        let incident = released["incident"].as_str().unwrap();
        let variant = &released["variant"];
        let line = format!(
            "rehearse {incident} --variant {variant} --mode operator --script script.txt \
             --format json"
        );
        let debrief = sandbox.run(&line, 0).json();
        let faults = debrief["faults"].as_array().unwrap().iter();
        let faults: Value = faults.map(|fault| fault["text"].clone()).collect();
        assert_eq!(faults, released["faults"], "{incident}");
        for key in ["verdict", "score"] {
            assert_eq!(debrief[key], released[key], "{incident}: {key}");
        }
    }
}

#[cfg(unix)]
#[test]
fn a_report_of_serve_keeps_its_fields() {
    use std::collections::BTreeSet;
    use std::io::{BufRead, BufReader};

    let sandbox = Sandbox::of(VARIANTS);
    // The command ends when `done` exists, or after a minute.
    let application = "echo $KAFKA_BOOTSTRAP_SERVERS; \
                       for i in $(seq 60); do sleep 1; [ -e done ] && break; done";
    let line = format!("serve served.toml --format json -o report.json -- sh -c '{application}'");
    let mut serve = sandbox.command(&line).spawn().unwrap();
    let mut lines = BufReader::new(serve.stdout.take().unwrap()).lines();
    crate::real_clients::produce(&lines.next().unwrap().unwrap());
    sandbox.write("done", "");
    serve.wait_with_output().unwrap();

    let [released, current] = ["serve.json", "report.json"].map(|file| {
        let mut found = BTreeSet::new();
        let report = serde_json::from_str(&sandbox.read(file)).unwrap();
        super::fields("serve", &report, &mut found);
        found
    });
    let missing: Vec<_> = released.difference(&current).collect();
    assert!(missing.is_empty(), "{missing:#?}");
}

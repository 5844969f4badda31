//! Backward compatibility tests for the files of release b360fd26: what-ifs, a focus, courses,
//! saved attempts, variants and `serve`.

use super::{VARIANTS, check_games, json, table};
use crate::support::sandbox::{Sandbox, fixtures};
use crate::support::tier::Tier;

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
    let challenge = json(VARIANTS, "learn.json")["solved"][0]["challenge"].take();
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
    let played = &json(VARIANTS, "rehearsals.json")[0];
    let incident = "failed-checkouts --seed 1 --script last-attempt.txt";
    let line = format!("rehearse {incident} --mode operator --format json");
    let replayed = sandbox.run(&line, 0).json();
    for key in ["scenario", "seed", "verdict", "score"] {
        assert_eq!(replayed[key], played[key], "{key}");
    }
    sandbox.run(&format!("record {incident} --fps 5 --size 80x24"), 0);
}

#[test]
fn the_first_variant_keeps_its_victims_verdict_and_score() {
    check_games(VARIANTS, "variant-scripts.toml", 20, Tier::Sample);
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
    crate::serve::real_clients::produce(&lines.next().unwrap().unwrap());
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

mod slow {
    use super::*;

    #[test]
    #[ignore = "19 variants of five runs each"]
    fn the_other_variants_keep_their_victims_verdicts_and_scores() {
        check_games(VARIANTS, "variant-scripts.toml", 20, Tier::Rest);
    }
}

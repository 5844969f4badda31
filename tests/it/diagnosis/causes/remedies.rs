//! Tests that a user's own scenario gets its cause, and a fix that also works in a separate, longer
//! run.

use serde::Deserialize;
use serde_json::Value;

use super::replays::options;
use crate::support::sandbox::Sandbox;

/// A row of `cases.toml`.
#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct Case {
    run: String,
    why: Vec<String>,
    fix: String,
    /// Whether no change that can be replayed helps.
    #[serde(default)]
    has_none: bool,
    #[serde(default)]
    is_large: bool,
}

pub(super) fn report(sandbox: &Sandbox, arguments: &str) -> Value {
    let output = sandbox
        .command(&format!("run {arguments} --format json"))
        .output()
        .expect("it runs");
    serde_json::from_slice(&output.stdout).unwrap_or_else(|_| panic!("{arguments}: {output:?}"))
}

fn check_cases(is_large: bool) {
    let sandbox = Sandbox::of("remedies");
    sandbox.write("template.toml", sandbox.run("new", 0).out);
    let file: toml::Table = sandbox.read("cases.toml").parse().expect("well-formed");
    let cases: Vec<Case> = file["case"].clone().try_into().expect("well-formed");
    let mut misses = Vec::new();
    for Case {
        run,
        why,
        fix,
        has_none,
        ..
    } in cases.iter().filter(|it| it.is_large == is_large)
    {
        let original = report(&sandbox, run);
        let answer = &original["answer"];
        let has =
            |part: &str, words: &String| answer[part].as_str().is_some_and(|it| it.contains(words));
        if !why.iter().all(|it| has("why", it)) || !has("fix", fix) {
            misses.push(format!("{run}: no {why:?} or {fix:?} in {answer:#}"));
        }

        let main = &original["replays"]["problems"][0];
        assert_eq!(main["fixes"][0]["verdict"] != "helps", *has_none, "{run}");
        if *has_none {
            continue;
        }
        let seconds = 2.0 * original["simulated_seconds"].as_f64().expect("a time");
        let fixed = report(
            &sandbox,
            &format!("{run} {} --until {seconds}s", options(&main["fixes"][0])),
        );
        let mut problems = fixed["replays"]["problems"]
            .as_array()
            .expect("a list")
            .iter();
        let left = problems
            .find(|it| it["symptom"] == main["symptom"])
            .and_then(|it| it["amount"].as_u64());
        assert!(
            left.map(|it| 2 * it) < main["amount"].as_u64(),
            "{run}: {:#}",
            fixed["answer"]
        );
        assert_eq!(fixed["totals"]["records_lost_acknowledged"], 0, "{run}");
    }
    assert!(misses.is_empty(), "{}", misses.join("\n"));
}

#[test]
fn a_small_scenario_gets_its_cause_and_a_fix_that_lasts() {
    check_cases(false);
}

#[test]
fn a_change_is_no_fix_only_if_it_fails_an_expectation_that_held() {
    // At 5 records/s, 600 are pending when they expire after 120 s, and 1,500 if they wait for the
    // whole outage. The latency of the expired ones is unknown, so a limit on it is inconclusive.
    for (metric, most, verdict, words) in [
        (
            "ledger.records-under-way",
            1_000,
            "harmful",
            "fails the expectation",
        ),
        (
            "producer.*.kdrill-record-latency-max-ms",
            200_000,
            "helps",
            "fails with it",
        ),
    ] {
        let limit = format!("expect=[{{metric='{metric}', reduce='max', below={most}}}]");
        let report = report(
            &Sandbox::of("remedies"),
            &format!("outage.toml --set metadata.recovery.strategy=none --set \"{limit}\""),
        );
        let mut fixes = report["replays"]["problems"][0]["fixes"]
            .as_array()
            .unwrap()
            .iter();
        let longer = fixes
            .find(|it| it["remedies"][0] == "outlast-outage")
            .unwrap();
        assert_eq!(longer["verdict"], verdict, "{metric}");
        assert!(longer["text"].to_string().contains(words), "{metric}");
    }
}

#[cfg(target_os = "linux")]
#[test]
fn a_report_is_the_same_on_one_core() {
    let status = std::fs::read_to_string("/proc/self/status").unwrap();
    let (_, allowed) = status.split_once("Cpus_allowed_list:").unwrap();
    let core = allowed
        .trim()
        .split(|it: char| !it.is_ascii_digit())
        .next()
        .unwrap();
    // The budget ends within the parallel replays.
    for line in [
        "run unclean --format json",
        "run unclean --format json --replay-budget 700k",
    ] {
        let pinned = std::process::Command::new("taskset")
            .args(["-c", core, env!("CARGO_BIN_EXE_kdrill")])
            .args(line.split(' '))
            .output()
            .unwrap();
        assert_eq!(
            String::from_utf8_lossy(&pinned.stdout),
            Sandbox::empty().run(line, 0).out
        );
    }
}

mod slow {
    #[test]
    #[ignore = "runs of millions of events with their replays"]
    fn a_large_scenario_gets_its_cause_and_a_fix_that_lasts() {
        super::check_cases(true);
    }
}

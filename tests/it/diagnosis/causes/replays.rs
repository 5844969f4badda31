//! Tests the causes and fixes that a report verifies by replaying the run.
//!
//! Every number is checked against a separate run of an edited scenario, with replays off.

use kdrill::app::swarm::{Episode, Plan, draw};
use serde_json::Value;

use super::{TOTALS, assert_complete, chain, diagnoses};
use crate::support::sandbox::Sandbox;
use crate::support::stage::Stage;

const ACKS_1: &str = "--set producer.app.config.acks=1 \
    --set producer.app.config.enable.idempotence=false";
const CUT: (u32, &str) = (5, "link cut 4 1 --for 25s");
const KILL: (u32, &str) = (14, "broker kill 4 --for 25s");

/// The report of `orders.toml` with these commands at these seconds.
fn orders(timeline: &[(u32, &str)], options: &str) -> Value {
    let entry = |(at, command): &(u32, &str)| format!(r#"{{at="{at}s",do="{command}"}}"#);
    let entries: Vec<_> = timeline.iter().map(entry).collect();
    let line = format!(
        "run orders.toml --format json --set 'timeline=[{}]' {options}",
        entries.join(",")
    );
    Sandbox::of("replays").run(&line, 0).json()
}

fn total(report: &Value, kind: &str) -> u64 {
    let (_, key) = TOTALS
        .iter()
        .find(|(name, _)| *name == kind)
        .expect("a kind of harm");
    report["totals"][key].as_u64().expect("a count")
}

fn problem<'a>(report: &'a Value, symptom: &str) -> &'a Value {
    let mut problems = report["replays"]["problems"]
        .as_array()
        .expect("a list")
        .iter();
    problems
        .find(|problem| problem["symptom"] == symptom)
        .expect("the symptom")
}

fn largest(report: &Value) -> &Value {
    let all = diagnoses(report).iter();
    all.max_by_key(|it| it["records"].as_u64()).expect("harm")
}

/// The options that apply a fix.
pub(super) fn options(fix: &Value) -> String {
    let sets = fix["set"].as_array().expect("a list").iter();
    let words = sets.flat_map(|set| ["--set", set.as_str().expect("text")]);
    shell_words::join(words) + " --replay-budget 0"
}

#[test]
fn replays_blame_the_real_cause_instead_of_a_later_fault_without_effect() {
    let disk = (5, "disk slow 3 100KiB/s");
    let link = (14, "link delay 2 3 900ms");
    let client = "--set producer.app.client=librdkafka";
    let unreplayed = |timeline: &[_]| orders(timeline, &format!("{client} --replay-budget 0"));
    let report = orders(&[disk, link], client);
    assert_complete(&report);
    assert!(chain(largest(&report)).contains("broker 3 disk limited"));
    let failed = problem(&report, "failed");
    assert_eq!(failed["causes"][0]["command"], disk.1);
    for (index, left, has_effect) in [(0, link, true), (1, disk, false)] {
        let without = &failed["without"][index];
        assert_eq!(without["amount"], total(&unreplayed(&[left]), "failed"));
        assert_eq!(without["has_effect"], has_effect);
    }
    let untested = unreplayed(&[disk, link]);
    assert_eq!(untested["digest"], report["digest"]);
    assert!(
        diagnoses(&untested)
            .iter()
            .all(|it| it["replay"] == "untested")
    );
}

#[test]
fn a_loss_that_needs_two_faults_names_both_and_its_fix_adds_no_duplicate() {
    let unreplayed = format!("{ACKS_1} --replay-budget 0");
    for alone in [CUT, KILL] {
        assert_eq!(total(&orders(&[alone], &unreplayed), "lost"), 0);
    }
    let report = orders(&[CUT, KILL], ACKS_1);
    let lost = problem(&report, "lost");
    assert_eq!(lost["conclusion"], "together");
    assert_eq!(lost["causes"].as_array().map(Vec::len), Some(2));
    let mut fixes = lost["fixes"].as_array().expect("a list").iter();
    let fix = fixes
        .find(|fix| fix["remedies"][0] == "acks-all")
        .expect("proposed");
    let fixed = orders(&[CUT, KILL], &format!("{ACKS_1} {}", options(fix)));

    assert_eq!(
        (&fix["verdict"], total(&fixed, "lost")),
        (&"helps".into(), 0)
    );
    assert_eq!(total(&fixed, "duplicated") + total(&fixed, "reordered"), 0);
}

#[test]
fn replays_report_that_either_of_two_faults_alone_causes_the_problem() {
    let report = orders(&[(5, "link cut app *"), (5, "link refuse app *")], "");
    assert_eq!(report["replays"]["problems"][0]["conclusion"], "enough");
    let text = report["answer"]["replay"].as_str().expect("text");
    assert!(text.starts_with("Either `link cut app *`"), "{text}");
}

#[test]
fn a_timeout_that_outlasts_the_run_is_no_fix() {
    let endless = orders(&[(40, "link cut app 1")], "");
    let fix = &problem(&endless, "failed")["fixes"][0];
    assert_eq!(
        (&fix["verdict"], &fix["amount"]),
        (&"postpones".into(), &0.into())
    );
    let answer = endless["answer"]["fix"].as_str().expect("text");
    assert!(
        answer.starts_with("Repair the network. The best attempt"),
        "{answer}"
    );
    let brief = orders(&[(5, "link cut app 1 --for 10s")], "");
    assert_eq!(problem(&brief, "failed")["fixes"][0]["verdict"], "helps");
}

#[test]
fn records_that_are_stuck_or_never_sent_have_a_cause() {
    let patient = "--set producer.app.config.delivery.timeout.ms=120000";
    let stuck = orders(&[(20, "link cut app 1")], patient);
    assert!(diagnoses(&stuck).is_empty());
    assert_eq!(
        problem(&stuck, "stuck")["causes"][0]["command"],
        "link cut app 1"
    );
    let small = format!("{patient} --set producer.app.config.buffer.memory=4194304");
    let timeline = [(5, "link cut app * --for 20s")];
    let unsent = orders(&timeline, &small);
    let fix = &problem(&unsent, "unsent")["fixes"][0];
    let fixed = orders(&timeline, &format!("{small} {}", options(fix)));
    assert_eq!(fix["verdict"], "helps");
    assert_eq!(fix["amount"], fixed["totals"]["records_unsent"]);
}

#[test]
fn a_setting_that_a_deploy_overwrites_is_not_tried() {
    let deploy = (2, "deploy app delivery.timeout.ms=4000");
    let patient = "--set producer.app.config.delivery.timeout.ms=60000";
    let report = orders(&[deploy, (10, "link cut app 1 --for 10s")], patient);
    assert!(
        !problem(&report, "failed")["fixes"]
            .to_string()
            .contains("outlast-outage")
    );
    let answer = report["answer"]["fix"].as_str().expect("text");
    assert!(answer.contains("run without `deploy app"), "{answer}");
}

#[test]
fn fixes_are_tried_for_a_scenario_on_standard_input() {
    let sandbox = Sandbox::of("replays");
    let text = sandbox
        .read("base.toml")
        .replace("partitions = 3", "config.cleanup.policy = 'compact'");
    sandbox
        .pipe(text, "run - --headless", 0)
        .has("before after delivered 0% 100%")
        .has("key={uniform=100000}");
}

#[test]
fn a_failed_expectation_is_traced_to_its_fault() {
    let sandbox = Sandbox::of("replays");
    let text = r#"
        extends = "base.toml"
        timeline = [{ at = "1s", do = "link delay p 1 1ms" }, { at = "2s", do = "broker stop 2" }]
        expect = [{ name = "leaders stay", event = "leader-changed", count = { exactly = 0 } }]
    "#;
    sandbox.write("stop.toml", text);
    sandbox
        .run("run stop.toml --headless", 1)
        .has("1 of 1 expectation failed: \"leaders stay\"")
        .has("Without `broker stop 2` at 2.0 s, no expectation fails.");
}

#[test]
fn a_cause_in_the_settings_is_named_with_its_fix() {
    let sandbox = Sandbox::of("replays");
    let run =
        |sets: &[&str]| sandbox.run(&format!("run base.toml --set {}", sets.join(" --set ")), 0);
    run(&["topic.t.config.cleanup.policy=compact"])
        .has("is compacted (cleanup.policy), so it rejects a batch in which a record has no key")
        .has("before after delivered 0% 100%")
        .has("key={uniform=100000}");
    run(&[
        "producer.p.load.partition=3",
        "producer.p.config.max.block.ms=500",
    ])
    .has("`p` sends to partition 3, which `t` does not have");
    run(&[
        "topic.t.config.segment.bytes=1048576",
        "topic.t.config.max.message.bytes=3000000",
        "producer.p.config.max.request.size=3000000",
        "producer.p.load.rate=5",
        "producer.p.load.value.bytes=2000000",
    ])
    .has("topic `t` accepts batches of segment.bytes=1048576");
    let report = run(&[
        "scenario.kafka='\"3.5\"'",
        "topic.t.replication-factor=1",
        "topic.t.config.min.insync.replicas=2",
    ])
    .has("the replication factor of 1 is below the minimum")
    .has("`replication-factor=3` on topic `t`");
    assert!(!report.out.contains("missing replicas"), "{}", report.out);
}

#[test]
fn a_fix_for_skew_is_measured_by_the_skew() {
    let report = Sandbox::empty().run("run hot-key --format json", 0).json();
    let skew = report["topics"]["events"]["max_over_mean"].as_f64();
    let percent = (100.0 * (skew.expect("a skew") - 1.0)).round() as u64;
    let problem = problem(&report, "skewed-partitions");
    assert_eq!(problem["amount"], percent);
    assert_eq!(problem["fixes"][0]["verdict"], "helps");
}

#[test]
fn a_fix_for_skew_follows_its_cause() {
    let sandbox = Sandbox::of("replays");
    let run = |sets: &[&str]| {
        let base = "run base.toml --set scenario.duration=20s --set topic.t.partitions=6";
        sandbox.run(&format!("{base} --set {}", sets.join(" --set ")), 0)
    };
    let one_key = r#"'producer.p.load.key=["a"]'"#;
    run(&[one_key]).has("key=none").has("max/mean 6.00");
    run(&["'producer.p.load.key={zipf=3,count=100}'"]).has("salt={hottest=");
    run(&[r#"'producer.p.load.key=[""]'"#])
        .has("max/mean 6.00 1.")
        .has("key=none");
    run(&[
        "producer.p.client=librdkafka",
        "producer.p.config.partitioner=consistent",
    ])
    .has("`partitioner=consistent_random` on producer `p`");
    let compacted = run(&[one_key, "topic.t.config.cleanup.policy=compact"]);
    assert!(!compacted.out.contains("salt="), "{}", compacted.out);
}

#[test]
fn a_reassignment_to_a_new_leader_is_clean_and_loses_nothing() {
    let sandbox = Sandbox::empty();
    let text = r#"
        scenario = { title = "t", duration = "60s" }
        cluster.brokers = 3
        topic = [{ name = "t", replicas = [[1, 2]], replication-factor = 2, config.min.insync.replicas = 2 }]
        producer = [{ name = "p", load = [{ topic = "t", rate = 100, value = { bytes = 500 } }] }]
        expect = [{ no = ["acknowledged-loss"] }, { event = "leader-changed", count = { exactly = 1 } }]
        [[timeline]]
        at = "20s"
        do = """kafka-reassign-partitions.sh --execute --throttle 100000 --reassignment-json-file \
            '{"version":1,"partitions":[{"topic":"t","partition":0,"replicas":[3,2]}]}'"""
    "#;
    sandbox.write("move.toml", text);
    sandbox
        .run("run move.toml --headless", 0)
        .has("leader changed to broker 3");
}

#[test]
fn the_scenario_that_explain_suggests_shows_its_cause() {
    let sandbox = Sandbox::of("replays");
    for (error, words) in [
        (
            "InvalidPidMappingException",
            "`transactional.id.expiration.ms=604800000` on the brokers (needs a restart).",
        ),
        (
            "LEADER_NOT_AVAILABLE",
            "topic evnets was created automatically",
        ),
    ] {
        let explained = sandbox
            .run(&format!("explain {error}"), 0)
            .out
            .replace("\\\n", "");
        let command = explained
            .lines()
            .find_map(|line| line.split_once("$ kdrill "));
        let (_, command) = command.expect("a scenario");
        let printed = sandbox
            .run(&format!("{command} --replay-budget unlimited"), 1)
            .has(words);
        assert!(!printed.out.contains("killed"), "{}", printed.out);
    }
}

#[test]
fn the_budget_bounds_the_replays_and_changes_no_verdict() {
    let sandbox = Sandbox::of("replays");
    let run = |budget: &str| {
        sandbox
            .run(
                &format!("acks-1-loss --format json --replay-budget {budget}"),
                0,
            )
            .json()
    };
    let all = run("unlimited");
    let none = run("0");
    let events = all["replays"]["events"].as_u64().expect("a count");
    // That covers each replay, but not all of them.
    let budget = events - 1;
    let some = run(&budget.to_string());
    let [fewer, most] = [&some, &all].map(|it| it["replays"]["count"].as_u64());
    assert!(Some(0) < fewer && fewer < most, "{fewer:?} of {most:?}");
    assert_eq!(none["replays"]["count"], 0);
    assert!(some["replays"]["events"].as_u64() <= Some(budget));
    assert_eq!(run("unlimited"), all);
    for report in [&none, &some] {
        assert_eq!(report["expectations"], all["expectations"]);
    }
    assert!(none["answer"]["fix"].to_string().contains("is untested"));
    sandbox
        .run("acks-1-loss --replay-budget lots", 2)
        .has("such as 50M");
}

#[test]
fn why_offers_what_ifs_that_replay_without_the_fault_or_with_a_fix() {
    let explained = || {
        let stage = Stage::narrated("acks-1-loss", (80, 24));
        stage.at(30.0).type_in("1w")
    };
    let without = explained()
        .shows("a replay without `broker kill 1` at 10.5s")
        .type_in("a");
    let without = without
        .shows("what if without broker kill 1")
        .lists("lost 144 → 0");
    let folder = tempfile::tempdir().expect("a folder");
    let saved = without
        .run
        .session
        .save(Some(&folder.path().join("saved.toml")));
    let line = format!(
        "run {} --format json",
        saved.expect("it is saved").display()
    );
    let report = Sandbox::of("replays").run(&line, 1).json();
    assert_eq!(total(&report, "lost"), 0);
    let fixed = explained()
        .shows("b try `acks=all enable.idempotence=true`")
        .type_in("b");
    fixed.shows("what if acks=all").lists("lost 144 → 0");
}

/// Checks a library report's numbers against separate runs, and the length of its opening answer.
fn check_library_report(sandbox: &Sandbox, name: &str) {
    let run = |options: &str| {
        let output = sandbox.command(&format!("run {name} {options}")).output();
        String::from_utf8(output.expect("it runs").stdout).expect("UTF-8")
    };
    let json =
        |options: &str| serde_json::from_str::<Value>(&run(&format!("--format json {options}")));
    let text = run("--headless");
    let blocks: Vec<_> = text.split("\n\n").collect();
    assert!(
        blocks[1].lines().all(|line| line.chars().count() <= 80),
        "{text}"
    );
    let answer: Vec<_> = blocks[0].lines().chain(blocks[2].lines()).collect();
    // Two lines of title, 26 of problems, two that name further ones, two of a lesson's measure,
    // and eight for the table and the command.
    assert!((3..=40).contains(&answer.len()), "{text}");
    assert!(!answer.concat().contains(['…', '←']), "{text}");
    // One argument of a command cannot be wrapped.
    let fits = |line: &&str| line.chars().count() <= 80 || line.trim().starts_with("--set");
    assert!(answer.iter().all(fits), "{text}");
    let report = json("").expect("JSON");
    assert_complete(&report);
    for (kind, _) in TOTALS.iter().filter(|(kind, _)| total(&report, kind) > 0) {
        let fixes = problem(&report, kind)["fixes"].as_array().expect("a list");
        for fix in fixes.iter().filter(|fix| fix["verdict"] == "helps") {
            let fixed = total(&json(&options(fix)).expect("JSON"), kind);
            assert!(
                fix["amount"] == fixed && fixed < total(&report, kind),
                "{name}: {fix}"
            );
        }
    }
}

#[test]
fn a_sample_of_library_reports_opens_with_an_answer_and_its_fixes_work() {
    let sandbox = Sandbox::of("replays");
    for name in [
        "unclean",
        "txn-timeout",
        "exit-without-flush",
        "reorder-matrix",
        "three-blocks",
    ] {
        check_library_report(&sandbox, name);
    }
}

/// Whether the largest chain of a generated run names a real cause: leaving that fault out saves
/// half of the chain's records, or the fault alone harms that many. `None` unless the run has three
/// faults, and harms records only with them.
fn names_a_real_cause(sandbox: &Sandbox, seed: u64) -> Option<bool> {
    let plan = draw(seed);
    let episodes = plan.episodes.get(..3)?;
    let run = |kept: &dyn Fn(&Episode) -> bool, options: &str| {
        let episodes = episodes.iter().filter(|it| kept(it)).cloned().collect();
        let plan = Plan {
            episodes,
            ..plan.clone()
        };
        sandbox.write("plan.toml", plan.toml("Which fault did the harm?", ""));
        sandbox
            .run(&format!("run plan.toml --format json {options}"), 0)
            .json()
    };
    let unreplayed = |kept: &dyn Fn(&Episode) -> bool| run(kept, "--replay-budget 0");
    if !diagnoses(&unreplayed(&|_| false)).is_empty() {
        return None;
    }
    let report = Some(run(&|_| true, "")).filter(|it| !diagnoses(it).is_empty())?;
    assert_complete(&report);
    let found = largest(&report);
    let kind = found["kind"].as_str()?;
    let records = found["records"].as_u64()?;
    let root = found["chain"].as_array()?.last()?["seconds"].as_f64();
    let root = root.map(|seconds| (seconds * 1e3).round() as u64);
    let mut named = episodes
        .iter()
        .filter(|it| it.steps.iter().any(|step| Some(step.at_ms) == root));
    let is_real = named.any(|fault| {
        let left = total(&unreplayed(&|other| other != fault), kind);
        2 * total(&report, kind).saturating_sub(left) >= records
            || 2 * total(&unreplayed(&|other| other == fault), kind) >= records
    });

    Some(is_real)
}

/// The seeds that miss among `count` runs, half from even and half from odd seeds.
fn misses(count: usize) -> Vec<u64> {
    let half = |first: u64| {
        let sandbox = Sandbox::of("replays");
        let judged = |seed| Some((seed, names_a_real_cause(&sandbox, seed)?));
        let runs = (first..).step_by(2).filter_map(judged).take(count / 2);
        runs.filter_map(|(seed, is_right)| (!is_right).then_some(seed))
            .collect::<Vec<_>>()
    };
    std::thread::scope(|scope| {
        let odd = scope.spawn(|| half(20_001));
        [half(20_000), odd.join().expect("no panic")].concat()
    })
}

#[test]
fn a_full_disk_names_a_topic_only_if_that_has_most_of_the_writes() {
    let why_with = |rates: [u32; 3]| {
        let tables = |(name, rate): (&str, u32)| {
            format!(
                "[[topic]]\nname = '{name}'\npartitions = 3\nreplication-factor = 3
                [[producer]]\nname = '{name}-app'
                load = [{{ topic = '{name}', rate = {rate}, value.bytes = 4000 }}]\n"
            )
        };
        let topics = ["logs", "orders", "clicks"].into_iter().zip(rates);
        let tables: String = topics.map(tables).collect();
        let head = "scenario.duration = '20s'\ncluster = { brokers = 3, disk-size = '10MB' }";

        let sandbox = Sandbox::empty();
        sandbox.write("run.toml", format!("{head}\n{tables}"));
        let line = "run run.toml --format json --replay-budget 0";
        sandbox.run(line, 0).json()["answer"]["why"].to_string()
    };

    let uneven = why_with([20, 260, 20]);
    assert!(uneven.contains("too much of topic `orders`"), "{uneven}");
    let even = why_with([100; 3]);
    assert!(even.contains("is full"), "{even}");
    assert!(!even.contains("too much of topic"), "{even}");
}

#[test]
fn records_that_are_reordered_without_any_retry_are_not_blamed_on_one() {
    let sandbox = Sandbox::empty();
    sandbox.write(
        "run.toml",
        "scenario.duration = '50s'
        cluster.brokers = 3
        topic = [{ name = 'clicks', partitions = 6, replication-factor = 3 }]
        timeline = [{ at = '15s', do = 'link cut app * --for 18s' }]
        [[producer]]
        name = 'app'
        client = 'librdkafka'
        config = { message.timeout.ms = 10000, retries = 0 }
        load = [{ topic = 'clicks', rate = 500 }]",
    );
    let report = sandbox
        .run("run run.toml --format json --replay-budget 0", 0)
        .json();
    assert!(total(&report, "reordered") > 0);

    let chains: String = diagnoses(&report).iter().map(chain).collect();
    assert!(chains.contains("that the client had replaced"), "{chains}");
    assert!(!chains.contains("overtook a retry"), "{chains}");
}

#[test]
fn a_sample_of_chains_names_a_real_cause_among_three_faults() {
    const KNOWN_MISSES: [u64; 0] = [];
    assert_eq!(misses(4), KNOWN_MISSES);
}

mod slow {
    use super::*;

    #[test]
    #[ignore = "the whole library with its replays"]
    fn every_library_report_opens_with_an_answer_and_its_fixes_work() {
        let sandbox = Sandbox::of("replays");
        for name in kdrill::scenario::library::names() {
            check_library_report(&sandbox, &name);
        }
    }

    #[test]
    #[ignore = "16 runs with their replays"]
    fn a_larger_sample_of_chains_names_a_real_cause_among_three_faults() {
        const KNOWN_MISSES: [u64; 0] = [];
        assert_eq!(misses(16), KNOWN_MISSES);
    }

    /// 98% of 500 runs leaves 10 misses.
    #[test]
    #[ignore = "500 runs with their replays"]
    fn the_largest_chain_names_a_real_cause_in_490_of_500_runs() {
        let misses = misses(500);
        println!("misses: {misses:?}");
        assert!(misses.len() <= 10, "{misses:?}");
    }
}

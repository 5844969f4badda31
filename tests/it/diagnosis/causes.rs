//! Tests the diagnosis in a headless report: each kind of harm to records is traced to its fault or
//! setting.

mod advice;
mod answers;
mod bottlenecks;
mod decoys;
pub mod generated;
mod independent;
mod large;
mod library;
mod remedies;
mod replays;
mod sizes;
mod timeline;

use kdrill::scenario::{Overrides, Source, open};
use kdrill::session::{Memory, Session};
use serde_json::Value;

use crate::support::sandbox::{Sandbox, fixtures};
use crate::support::stage::Stage;
use crate::support::tier::Tier;
use crate::support::{seconds, why_warnings};

fn report(arguments: &str) -> Value {
    let sandbox = Sandbox::of("warnings");
    let output = sandbox
        .command(&format!("run {arguments} --format json"))
        .output();
    serde_json::from_slice(&output.expect("it runs").stdout).expect("JSON")
}

fn diagnoses(report: &Value) -> &[Value] {
    report["diagnosis"].as_array().expect("a list")
}

/// The links of a diagnosis, one per line.
fn chain(diagnosis: &Value) -> String {
    let links = diagnosis["chain"].as_array().expect("a list").iter();
    let texts: Vec<_> = links.map(|it| it["text"].as_str().expect("text")).collect();
    texts.join("\n")
}

/// Each kind of harm, and the total of the report that counts it.
const TOTALS: [(&str, &str); 7] = [
    ("failed", "records_failed"),
    ("refused", "refusals"),
    ("abandoned", "records_abandoned"),
    ("lost", "records_lost_acknowledged"),
    ("aborted", "records_aborted_acknowledged"),
    ("duplicated", "records_duplicated"),
    ("reordered", "records_reordered"),
];

#[track_caller]
fn assert_complete(report: &Value) {
    for (kind, total) in TOTALS {
        let of_kind = diagnoses(report).iter().filter(|it| it["kind"] == kind);
        let sum: u64 = of_kind
            .map(|it| it["records"].as_u64().expect("a count"))
            .sum();
        let name = &report["title"];
        assert_eq!(
            Some(sum),
            report["totals"][total].as_u64(),
            "{kind} in {name}"
        );
    }
}

/// A scenario, a kind of harm, text in one link of its chain, and text in the last link.
const CASES: [(&str, &str, &str, &str); 15] = [
    (
        "min-isr",
        "failed",
        "min.insync.replicas=2",
        "broker 2 killed",
    ),
    (
        "too-large",
        "refused",
        "RecordTooLargeException",
        "max.request.size=1048576",
    ),
    (
        "too-large",
        "failed",
        "max.message.bytes=1048588",
        // Deleting the topic's override only restores its own limit, so it is not blamed.
        "set max.request.size=3000000",
    ),
    (
        "no-metadata",
        "refused",
        "no metadata",
        "topic `evnets` does not exist",
    ),
    (
        "acl-removed",
        "failed",
        "TopicAuthorizationException",
        "kafka-acls.sh --remove",
    ),
    (
        "exit-without-flush",
        "abandoned",
        "the process ended",
        "flush()",
    ),
    ("acks-1-loss", "lost", "acks=1", "broker 1 killed"),
    (
        "unclean",
        "lost",
        "unclean.leader.election.enable=true",
        "broker 1 killed",
    ),
    ("acks-0", "lost", "acks=0", "broker 1 disk full"),
    (
        "zombie",
        "aborted",
        "InitProducerId",
        "`b` initialized the same transactional.id",
    ),
    (
        "zombie",
        "failed",
        "InvalidProducerEpochException",
        "`b` initialized the same",
    ),
    (
        "crash-between-sends-timeout",
        "aborted",
        "transaction.timeout.ms=60000",
        "crashed",
    ),
    (
        "late-request",
        "duplicated",
        "enable.idempotence=false",
        "request delay Produce",
    ),
    (
        "resend-after-restart",
        "duplicated",
        "the application resent",
        "dropping the next",
    ),
    (
        "reorder-matrix",
        "reordered",
        "per.connection=5",
        "NOT_LEADER_OR_FOLLOWER injected",
    ),
];

fn check_kinds_of_harm(tier: Tier) {
    for (scenario, kind, link, root) in tier.select(CASES, 3) {
        let report = report(scenario);
        assert_complete(&report);
        let found = diagnoses(&report).iter().find(|it| it["kind"] == kind);
        let chain = chain(found.unwrap_or_else(|| panic!("nothing {kind} in {scenario}")));
        let last = chain.lines().last().expect("it exists");
        assert!(
            chain.contains(link) && last.contains(root),
            "{scenario}:\n{chain}"
        );
    }
}

#[test]
fn sampled_kinds_of_harm_name_their_setting_and_end_at_their_root() {
    check_kinds_of_harm(Tier::Sample);
}

#[test]
fn a_healthy_run_has_no_diagnosis() {
    let printed = Sandbox::of("warnings").run("run base.toml --headless", 0);
    assert!(!printed.out.contains("Diagnosis"), "{}", printed.out);
    assert!(diagnoses(&report("base.toml")).is_empty());
}

#[test]
fn a_late_commit_is_traced_to_the_transaction_timeout_in_every_format() {
    let sandbox = Sandbox::of("warnings");
    for format in ["text", "junit"] {
        sandbox
            .run(&format!("run late-commit.toml --format {format}"), 0)
            .has("3 acknowledged records of `sink` were aborted")
            .has("open for longer than transaction.timeout.ms=60000");
    }
    assert_complete(&report("late-commit.toml"));
    // A commit in time aborts nothing.
    let longer = "--set producer.sink.config.transaction.timeout.ms=120000";
    let report = report(&format!("late-commit.toml {longer}"));
    assert_eq!(report["totals"]["records_aborted_acknowledged"], 0);
}

#[test]
fn a_fault_that_is_over_is_still_named_and_a_later_one_gets_its_own_chain() {
    let sandbox = Sandbox::of("warnings");
    let text = r#"
        extends = "base.toml"
        scenario.duration = "60s"
        set = [
          "producer.p.config.enable.idempotence=false",
          "producer.p.config.request.timeout.ms=1000",
        ]
        timeline = [
          { at = "2s", do = "responses swallow 1" },
          { at = "20s", do = "link delay p 3 5ms" },
          { at = "40s", do = "responses swallow 2" },
        ]
    "#;
    sandbox.write("two.toml", text);
    let report = sandbox.run("run two.toml --format json", 0).json();
    assert_complete(&report);
    let duplicates = diagnoses(&report)
        .iter()
        .filter(|it| it["kind"] == "duplicated");
    let root = |it: &Value| it["chain"].as_array()?.last()?["seconds"].as_f64();
    assert_eq!(duplicates.filter_map(root).collect::<Vec<_>>(), [2.0, 40.0]);
}

#[test]
fn records_that_expire_for_a_deleted_topic_are_traced_to_the_deletion() {
    let sets = [
        "scenario.duration=12s",
        "producer.p.client=librdkafka",
        "producer.p.config.message.timeout.ms=4000",
        "cluster.config.auto.create.topics.enable=false",
        r#"'timeline=[{at="2s",do="kafka-topics.sh --delete --topic t"}]'"#,
    ];
    let report = report(&format!("base.toml --set {}", sets.join(" --set ")));
    let chain = chain(&diagnoses(&report)[0]);
    assert!(
        chain.ends_with("deleted topic t") && !chain.contains("socket.timeout.ms"),
        "{chain}"
    );
}

#[test]
fn the_dashboard_explains_harm_that_is_over() {
    let stage = Stage::new("acks-1-loss", (120, 36)).at(30.0).type_in("1w");
    stage
        .shows("acknowledged records of `trips` were lost")
        .shows("broker 1 killed");
}

fn why_at(file: &str, at: f64) -> String {
    let source = Source::Path(fixtures("warnings").join(file));
    let mut session = Session::open(
        open(source, &Overrides::default()).expect("valid"),
        Memory::ForwardsOnly,
    );
    let _reached = session.advance_to(seconds(at), u64::MAX);
    why_warnings(&session)
}

#[test]
fn an_awaited_send_is_traced_to_its_linger() {
    let why = why_at("awaited-linger.toml", 15.5);
    assert!(
        why.contains("linger.ms=1000") && why.contains("cannot fill"),
        "{why}"
    );
    assert!(
        !why.contains("responded") && !why.contains("target rate"),
        "{why}"
    );
}

#[test]
fn the_lag_of_one_sticky_partition_is_traced_to_the_partitioner() {
    let why = why_at("keyless-trickle.toml", 45.0);
    assert!(
        why.contains("times the mean") && why.contains("sticky"),
        "{why}"
    );
    assert!(!why.contains("less than is produced"), "{why}");
}

mod slow {
    use super::*;

    #[test]
    #[ignore = "a lesson for each kind"]
    fn the_other_kinds_of_harm_name_their_setting_and_end_at_their_root() {
        check_kinds_of_harm(Tier::Rest);
    }
}

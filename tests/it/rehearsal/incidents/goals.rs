//! Tests that a rehearsal's goal cannot be met by removing the client or the backlog that it
//! measures.

use kdrill::rehearsal::{Verdict, script};
use kdrill::session::Memory;

use crate::support::open_text;
use crate::support::plays::{Play, Way};
use crate::support::tier::Tier;

/// A group processes 10 of 50 records/s. The page comes at a backlog of 400, after about 10 s.
const BEHIND: &str = r#"# Is the backlog consumed?
    scenario = { format = 1, title = "behind", duration = "50s" }
    cluster = { brokers = 1, config.log.retention.check.interval.ms = 1000 }
    topic = [{ name = "t", partitions = 2, replication-factor = 1, config.segment.ms = 1000 }]
    [[producer]]
    name = "p"
    load = [{ topic = "t", rate = 50, key = { uniform = 50 }, value = { bytes = 100 } }]
    [[consumer]]
    group = "g"
    topic = "t"
    rate = 10
    config.max.poll.records = 5
    config.max.partition.fetch.bytes = 1000
    config.auto.commit.interval.ms = 500
    [[alert]]
    name = "Behind"
    metric = "consumer.g.kdrill-lag"
    above = 400
    [rehearsal]
    briefing = "The group is behind."
    cause = "It is too slow."
    "#;

const LAG_METRICS: [&str; 7] = [
    "consumer.g.kdrill-unread",
    "consumer.g.kdrill-lag",
    "consumer.g.kdrill-lag-max",
    "consumer.g.topic.t.lag_sum",
    "consumer.g.topic.t.*.lag",
    "topic.t.*.kdrill-lag",
    "consumer.g.records-lag-max",
];
const STOP: &str = "deploy g members=0";
const FIX: &str = "deploy g members=1 rate=1000";
const SKIP: &str =
    "kafka-consumer-groups.sh --reset-offsets --group g --topic t --to-latest --execute";

/// Whether commands, one per second from the page on, meet a goal of `metric` below 100.
fn wins(metric: &str, solution: &[&str], commands: &[&str]) -> bool {
    let timed = |lines: &[&str]| -> Vec<String> {
        let all = (1..).zip(lines);
        all.map(|(at, line)| format!("at page+{at}s {line}"))
            .collect()
    };
    let solution = timed(solution);
    let goal = format!("[[victory]]\nmetric = '{metric}'\nbelow = 100\nfor = '3s'\n");
    let text = format!("{BEHIND}solution = {solution:?}\n{goal}");
    let mut session = open_text(&text, Memory::ForwardsOnly);
    let lines = script::parse(&timed(commands).join("\n")).expect("a script");
    session.play(&lines).expect("valid commands");
    assert!(session.rehearsal().is_some_and(|it| !it.pages().is_empty()));
    matches!(session.verdict(), Verdict::Won { .. })
}

#[test]
fn skipping_the_backlog_does_not_meet_a_goal_on_any_lag_metric() {
    for metric in LAG_METRICS {
        // A restart empties the window of `records-lag-max`.
        let consumes = [FIX, "wait 8s", "deploy g rate=2000"];
        assert!(wins(metric, &[FIX], &consumes), "{metric}");
        assert!(!wins(metric, &[FIX], &[STOP, SKIP, FIX]), "{metric}");
    }
}

#[test]
fn removing_consumers_or_records_does_not_meet_a_lag_goal() {
    let delete_group = "kafka-consumer-groups.sh --delete --group g";
    // Brokers first apply retention at 30 s.
    let expire = "topic config t retention.ms=1000";
    let responses: [&[&str]; 9] = [
        &[STOP],
        &["consumer crash g"],
        &["consumer pause g"],
        &["consumer restart g"],
        &[STOP, SKIP],
        &[STOP, delete_group],
        &[STOP, delete_group, FIX],
        &[STOP, expire, "wait 20s", FIX],
        &["kafka-topics.sh --delete --topic t"],
    ];
    for commands in responses {
        assert!(!wins(LAG_METRICS[0], &[FIX], commands), "{commands:?}");
    }
}

#[test]
fn skipped_records_count_as_consumed_once_they_are_read() {
    let rewind = SKIP.replace("latest", "earliest");
    let commands = [STOP, SKIP, FIX, "wait 6s", STOP, "wait 1s", &rewind, FIX];
    assert!(wins(LAG_METRICS[0], &[FIX], &commands));
}

#[test]
fn skipping_the_backlog_wins_if_it_is_the_reference_solution() {
    let solution = [STOP, SKIP, FIX];
    assert!(wins(LAG_METRICS[0], &solution, &solution));
    assert!(!wins(LAG_METRICS[0], &solution, &[STOP]));
}

#[test]
fn a_crashed_producer_meets_no_latency_goal_unless_the_solution_stops_it() {
    let metric = "producer.p.kdrill-longest-wait-ms";
    let crash = "producer crash p";
    assert!(wins(metric, &[FIX], &[]));
    assert!(!wins(metric, &[FIX], &[crash]));
    assert!(wins(metric, &[crash], &[crash]));
}

fn check_stopped_consumers(tier: Tier) {
    let cases = [
        ("late-cache", "kubectl scale deployment cache --replicas=0"),
        ("late-cache", "kubectl rollout restart deployment cache"),
        ("one-lagging-reader", "consumer crash billing"),
    ];
    for (incident, command) in tier.select(cases, 3) {
        let play = Play::of(incident, Way::Operator, &format!("at page+5s {command}"));
        assert!(!play.is_won(), "{incident}: {command}");
    }
}

#[test]
fn stopping_the_consumers_does_not_win_an_incident() {
    check_stopped_consumers(Tier::Sample);
}

mod slow {
    use super::*;

    #[test]
    #[ignore = "two more plays"]
    fn restarting_or_crashing_the_consumers_does_not_win_an_incident() {
        check_stopped_consumers(Tier::Rest);
    }
}

//! Property test of operator commands: any sequence runs without a panic, and gives the same digest
//! after a rewind or a save.

use kdrill::command::{parse_operation, render_operation};
use kdrill::report::{Format, Report};
use proptest::prelude::*;

use super::{BILLING, Desk};
use crate::support::seconds;

/// Both clients, transactions, a pool that is soon full, a topic that is missing at first.
const CROWD: &str = r#"trace = ["key-1"]
    [[producer]]
    name = "till"
    config.transactional.id = "till"
    load = [{ topic = "events", rate = 40, transaction = { records = 9 }, on-fenced = { rebuild-after = "1s" } }]
    [[producer]]
    name = "edge"
    client = "librdkafka"
    config = { enable.idempotence = true, message.timeout.ms = 4000 }
    load = [{ topic = "events", rate = 40 }, { topic = "late", rate = 20, key = { uniform = 9 } }]
    [[producer]]
    name = "tiny"
    start = "2s"
    config = { buffer.memory = 40000, max.block.ms = 2000, request.timeout.ms = 1000, delivery.timeout.ms = 3000 }
    load = [{ topic = "events", rate = 40, threads = 2 }, { topic = "late", rate = 40, key = { uniform = 9 } }]
    [[timeline]]
    at = "3s"
    do = "producer clone edge"
    [[timeline]]
    at = "4s"
    do = "kafka-topics.sh --create --topic audit --partitions 2"
    [[timeline]]
    at = "5s"
    do = "kafka-leader-election.sh --election-type unclean --topic events --partition 2"
    [[timeline]]
    at = "6s"
    do = "kafka-transactions.sh describe-producers --topic events --partition 2"
    [[timeline]]
    at = "7s"
    do = "kafka-transactions.sh abort --topic events --partition 2 --start-offset 0"
    "#;

/// `$T` is a topic, `$P` a producer, `$N` a broker or a small number.
const LINES: &[&str] = &[
    "producer clone $P",
    "producer restart $P",
    "producer crash $P",
    "set producer $P linger.ms=$N",
    "link cut * $N",
    "link refuse $P *",
    "link reset * $N",
    "link delay * $N 80ms",
    "link cut controller $N",
    "link heal * *",
    "broker kill $N --lose-tail 5",
    "broker stop $N",
    "broker start $N",
    "broker pause $N",
    "broker resume $N",
    "broker fence $N",
    "broker config $N compression.type=lz4",
    "broker config * min.insync.replicas=$N",
    "broker config * unclean.leader.election.enable=true",
    "topic config $T retention.ms=$N",
    "kafka-topics.sh --delete --topic events",
    "kafka-topics.sh --delete --topic $T --if-exists",
    "kafka-topics.sh --create --topic events --partitions $N --replication-factor 3",
    "kafka-topics.sh --create --topic $T --replica-assignment $N,2 --config cleanup.policy=compact",
    "kafka-topics.sh --create --topic $T --partitions 429496729$N --if-not-exists",
    "kafka-topics.sh --alter --topic $T --partitions 4",
    "kafka-topics.sh --describe",
    "kafka-configs.sh --describe --entity-type brokers",
    "kafka-consumer-groups.sh --describe --group billing",
    "kafka-transactions.sh find-hanging --broker-id $N",
    "kafka-transactions.sh describe --transactional-id till",
    "kafka-get-offsets.sh --topic $T",
    "follow key-1",
    "kafka-dump-log.sh --files /tmp/kafka-logs-$N/$T-0/0.log,$T-1 --print-data-log",
    "kafka-metadata-quorum.sh describe --status",
    r#"kafka-reassign-partitions.sh --execute --reassignment-json-file '{"version":1,"partitions":[{"topic":"$T","partition":0,"replicas":[$N]}]}'"#,
];

/// A command, and the seconds to wait after it.
fn deed() -> impl Strategy<Value = (String, f64)> {
    use proptest::sample::select;
    let topics = select(&["events", "late", "audit", "new"]);
    let producers = select(&["shop", "till", "edge", "tiny", "edge-clone", "shop-clone"]);
    let pauses = select(&[0.0, 0.000_3, 0.007, 0.03, 0.4, 2.0]);
    (select(LINES), topics, producers, 1..=3_u8, pauses).prop_map(
        |(line, topic, producer, number, pause)| {
            let line = line.replace("$T", topic).replace("$P", producer);
            (line.replace("$N", &number.to_string()), pause)
        },
    )
}

fn improvise(config: &str, deeds: &[(String, f64)]) -> Desk {
    let mut desk = Desk::shop_on(config, &format!("{CROWD}{BILLING}"));
    for (line, pause) in deeds {
        let names = desk.0.names();
        if let Ok(command) = parse_operation(line, names) {
            assert_eq!(
                parse_operation(&render_operation(&command, names), names),
                Ok(command)
            );
        }
        let _refused = desk.0.command(line);
        desk.waits(*pause);
    }
    desk.waits(5.0);
    desk
}

/// The reset falls into the backoff of a transactional request. Writing that request to the closed
/// connection overflowed its byte counts.
#[test]
fn a_reset_during_a_transactional_backoff_loses_no_record() {
    let deeds = [
        ("producer clone till", 0.03),
        ("broker stop 2", 0.0),
        ("broker kill 1 --lose-tail 5", 0.0),
        ("link cut controller 1", 0.000_3),
        ("link reset * 3", 0.0),
    ];
    let deeds = deeds.map(|(line, pause)| (line.to_owned(), pause));
    let desk = improvise("auto.create.topics.enable = false", &deeds);
    let account = desk.0.insight().account(desk.0.simulation());
    assert_eq!(account.imbalance(), None);
}

fn check_improvised_runs(cases: u32) {
    let config = ProptestConfig::with_cases(cases);
    proptest!(config, |(by_itself in any::<bool>(), deeds in proptest::collection::vec(deed(), 0..60))| {
        let mut desk = improvise(&format!("auto.create.topics.enable = {by_itself}"), &deeds);
        let end = desk.0.now();
        let digest = desk.0.digest();
        prop_assert_eq!(desk.0.insight().account(desk.0.simulation()).imbalance(), None);
        for format in [Format::Text, Format::Json, Format::Csv, Format::Openmetrics] {
            Report::of(&desk.0).render(format);
        }
        prop_assert_eq!(desk.saved().0.digest(), digest);
        desk.0.rewind_to(seconds(1.5));
        while desk.0.now() < end {
            let _ = desk.0.advance_to(end.min(seconds(desk.0.now().as_seconds() + 0.0137)), 50);
        }
        prop_assert_eq!(desk.waits(0.0).0.digest(), digest);
    });
}

#[test]
fn any_improvised_run_is_reported_rewound_and_saved_to_the_same_digest() {
    check_improvised_runs(8);
}

mod slow {
    use super::*;

    #[test]
    #[ignore = "32 cases"]
    fn more_improvised_runs_are_reported_rewound_and_saved_to_the_same_digest() {
        check_improvised_runs(32);
    }
}

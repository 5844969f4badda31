//! Tests the simulated console clients and kcat, and the flags that runbooks give Kafka's tools.

use kdrill::scenario::{self, Overrides, Source};
use kdrill::session::{Memory, Session};
use kdrill::sim::time::SimSpan;

use crate::support::{open_text, seconds};

const SCENARIO: &str = r#"# What do the tools say while one of four brokers is down?
topic = [
  { name = "bookings", partitions = 4, replication-factor = 3, config.min.insync.replicas = 2 },
  { name = "refunds", replicas = [[1, 2, 4]] },
  { name = "notes", replicas = [[1, 2]] },
  { name = "strict", replicas = [[1, 3]], config.min.insync.replicas = 2 },
]
consumer = [{ group = "seating", topic = "bookings" }, { group = "audit", topic = "bookings" }]
[scenario]
format = 1
title = "tools"
duration = "300s"
start = "2026-01-01T00:00:00Z"
sample = "1s"
[cluster]
brokers = 4
[[timeline]]
at = "12s"
do = "consumer close audit"
[[timeline]]
at = "15s"
do = "broker kill 3"
[[producer]]
name = "desk"
load = [{ topic = "bookings", rate = 20, key = { cycle = 50, format = "b-{n}" }, value = { bytes = 40 } }]
[[producer]]
name = "cashier"
config.transactional.id = "cashier-1"
load = [{ topic = "refunds", rate = 5, value = { bytes = 40 }, transaction = { every = "2s" } }]
"#;

fn at_40s(text: &str) -> Session {
    let mut session = open_text(text, Memory::Snapshots);
    let _ = session.advance_to(seconds(40.0), u64::MAX);
    session
}

fn say(session: &mut Session, line: &str) -> String {
    let output = session.command(line);
    output.unwrap_or_else(|problem| panic!("{line}: {problem}"))
}

fn refusal(session: &mut Session, line: &str) -> String {
    session.command(line).expect_err(line).to_string()
}

fn wait(session: &mut Session, seconds: u64) {
    let _ = session.advance_to(session.now() + SimSpan::from_seconds(seconds), u64::MAX);
}

/// The last number of each line that contains `word`.
fn last_numbers(text: &str, word: &str) -> Vec<u64> {
    let lines = text.lines().filter(|it| it.contains(word));
    let last = lines.filter_map(|it| it.rsplit([' ', ':']).next()?.parse().ok());
    last.collect()
}

fn records_in(session: &mut Session, topic: &str) -> u64 {
    let offsets = say(session, &format!("kafka-get-offsets.sh --topic {topic}"));
    last_numbers(&offsets, topic).iter().sum()
}

#[test]
fn a_flag_prefix_means_the_flag_unless_it_is_ambiguous() {
    let session = &mut at_40s(SCENARIO);
    let full = say(
        session,
        "kafka-topics.sh --describe --under-replicated-partitions",
    );
    assert!(full.contains("Topic: strict"), "{full}");
    let short = "kafka-topics --command-config a.properties --desc --under-replicated";
    assert_eq!(say(session, short), full);
    let refused = refusal(session, "kafka-topics.sh --describe --under");
    assert!(refused.contains("ambiguous") && refused.contains("--under-min-isr-partitions"));
    let refused = refusal(session, "kafka-topics.sh --bootstrap-server --list");
    assert_eq!(refused, "--bootstrap-server needs a value");
}

#[test]
fn help_needs_no_broker() {
    let session = &mut at_40s(SCENARIO);
    say(session, "broker kill *");
    wait(session, 1);
    for (line, flag) in [
        ("kafka-topics.sh --help", "--replica-assignment"),
        ("kafka-transactions.sh find-hanging --help", "--broker-id"),
        ("kcat -h", "-o OFFSET"),
    ] {
        assert!(say(session, line).contains(flag), "{line}");
    }
    assert!(refusal(session, "kcat -L").contains("Broker transport failure"));
}

#[test]
fn an_outdated_line_names_its_replacement() {
    let session = &mut at_40s(SCENARIO);
    for (line, replacement) in [
        (
            "kafka-run-class.sh kafka.tools.GetOffsetShell --time -1",
            "kafka-get-offsets.sh",
        ),
        (
            "kafka-topics.sh --zookeeper zk:2181 --list",
            "--bootstrap-server",
        ),
        (
            "kafka-console-producer.sh --broker-list b --topic notes",
            "--bootstrap-server",
        ),
        (
            "kafka-preferred-replica-election.sh",
            "kafka-leader-election.sh",
        ),
        (
            "kafka-consumer-offset-checker --group audit",
            "kafka-consumer-groups.sh",
        ),
        (
            "kafka-topics.sh --alter --topic notes --config retention.ms=1",
            "kafka-configs.sh",
        ),
    ] {
        let problem = session.command(line).expect_err(line);
        assert!(problem.headline().starts_with("outdated: "), "{problem}");
        assert!(
            problem.hint.is_some_and(|it| it.contains(replacement)),
            "{line}"
        );
    }
    let current = "kafka-run-class.sh org.apache.kafka.tools.GetOffsetShell --topic notes";
    assert_eq!(say(session, current), "notes:0:0\n");
    for line in [
        "kafka-delete-records.sh",
        "kafka-cluster.sh list-endpoints",
        "kcat -G g notes",
    ] {
        assert!(refusal(session, line).contains("not simulated"), "{line}");
    }
}

#[test]
fn a_produced_record_can_be_read_back() {
    let session = &mut at_40s(SCENARIO);
    let produce = "kafka-console-producer.sh --topic notes --property parse.key=true \
                   --property key.separator=: --stdin 'k:one\u{1b}[2J\nk:two'";
    assert_eq!(say(session, produce), "");
    let read = say(session, "kcat -C -t notes -e -q -K =");
    assert_eq!(read, "k=one\\u{1b}[2J\nk=two\n");
}

#[test]
fn a_piped_consumer_tool_passes_on_records_without_its_status_messages() {
    let session = &mut at_40s(SCENARIO);
    say(session, r"printf 'a\nb\nc\n' | kafkacat -b $BS -t notes");
    wait(session, 1);
    for consumer in [
        "kafka-console-consumer.sh --topic notes --from-beginning --timeout-ms 100",
        "kcat -C -t notes -e",
    ] {
        let output = say(session, &format!("{consumer} | wc -l"));
        assert_eq!(output.lines().last().map(str::trim), Some("3"), "{output}");
    }
}

#[test]
fn an_unknown_topic_is_created_on_demand() {
    let session = &mut at_40s(SCENARIO);
    assert_eq!(say(session, "kcat -P -t fresh --stdin x"), "");
    wait(session, 3);
    assert_eq!(records_in(session, "fresh"), 1);
}

#[test]
fn the_performance_test_loads_the_cluster() {
    let session = &mut at_40s(SCENARIO);
    let line = "kafka-producer-perf-test.sh --topic notes --record-size 200 --num-records 5000 \
                --throughput -1 --producer-props acks=1 bootstrap.servers=kafka-1:9092";
    let output = say(session, line);
    assert!(output.starts_with("5000 records sent, "), "{output}");
    wait(session, 2);
    assert_eq!(records_in(session, "notes"), 5000);
    let sizes = say(
        session,
        "kafka-log-dirs.sh --describe --broker-list 2 --topic-list notes",
    );
    let json: serde_json::Value =
        serde_json::from_str(sizes.lines().last().expect("a line")).expect("JSON");
    let size = json["brokers"][0]["logDirs"][0]["partitions"][0]["size"].as_u64();
    // Each value has 200 bytes, its record up to 11 more, and 61 per batch are shared by over 60.
    assert!(
        size.is_some_and(|it| (5000 * 200..5000 * 213).contains(&it)),
        "{sizes}"
    );
}

#[test]
fn a_quota_slows_the_performance_test() {
    let session = &mut at_40s(SCENARIO);
    let rate = |session: &mut Session| -> f64 {
        let line = "kafka-producer-perf-test.sh --topic notes --record-size 1000 \
                    --num-records 3000 --throughput -1";
        let output = say(session, line);
        let summary = output
            .lines()
            .find(|it| it.contains("99.9th"))
            .expect(&output);
        summary
            .split(' ')
            .nth(3)
            .and_then(|it| it.parse().ok())
            .expect(summary)
    };
    let free = rate(session);
    wait(session, 1);
    let quota = "kafka-configs.sh --alter --client perf-producer-client \
                 --add-config producer_byte_rate=100000";
    say(session, quota);
    // 3 MB at 100 kB/s take 30 s, less the 11 s window that the first burst may use.
    let throttled = rate(session);
    assert!(
        throttled < 3000.0 / 15.0 && free > 3000.0,
        "{free} {throttled}"
    );
}

#[test]
fn tools_that_write_replay_after_a_rewind_and_in_a_saved_run() {
    let session = &mut at_40s(SCENARIO);
    for line in [
        "kafka-console-producer.sh --topic fresh --stdin 'a=b\n\"c\"' \
         --producer-property sasl.jaas.config=hunter2",
        "producer clone desk",
        "kcat -P -b kafka-1 -t strict -X sasl.password=hunter2 -X retries=0 --stdin x",
        "kafka-producer-perf-test.sh --topic notes --record-size 9 --num-records 50 --throughput 25",
        "kafka-configs.sh --alter --client desk --add-config consumer_byte_rate=1,producer_byte_rate=900",
        "kafka-consumer-groups.sh --reset-offsets --all-groups --all-topics --by-duration PT9S --execute",
    ] {
        say(session, line);
        wait(session, 1);
    }
    let end = session.now();
    let digest = session.digest();
    session.rewind_to(seconds(30.0));
    let _ = session.advance_to(end, u64::MAX);
    assert_eq!(session.digest(), digest);

    let folder = tempfile::tempdir().expect("a folder");
    let path = session
        .save(Some(&folder.path().join("run")))
        .expect("it is saved");
    assert!(
        !std::fs::read_to_string(&path)
            .expect("it exists")
            .contains("hunter2")
    );
    let loaded = scenario::open(Source::Path(path), &Overrides::default());
    let mut again = Session::open(loaded.expect("it opens"), Memory::ForwardsOnly);
    let _ = again.advance_to(end, u64::MAX);
    assert_eq!(again.digest(), digest);
    assert_eq!(records_in(&mut again, "fresh"), 2);
}

#[test]
fn a_failed_probe_is_not_an_applications_loss_or_a_scrape_target() {
    let expectation = "[[expect]]\nname = \"none\"\nmetric = \"ledger.records-failed\"\n\
                       at = \"45s\"\nequals = 0\n";
    let session = &mut at_40s(&(SCENARIO.replace("300s", "46s") + expectation));
    let targets = |session: &mut Session| {
        say(session, "query count(up)")
            .lines()
            .nth(1)
            .map(|it| it[..3].to_owned())
    };
    let before = targets(session);
    let output = say(
        session,
        "kafka-console-producer.sh --topic strict --stdin x",
    );
    assert!(output.contains("NotEnoughReplicasException"), "{output}");
    wait(session, 5);
    assert!(say(session, "logs console-producer").contains("retrying (0 attempts left)"));
    assert_eq!(targets(session), before);
    wait(session, 2);
    crate::support::assert_kept(session);
}

#[test]
fn a_consumer_skips_transaction_markers() {
    let session = &mut at_40s(SCENARIO);
    let offsets = say(session, r"kcat -C -t refunds -e -q -f 'offset %o\n'");
    let offsets = last_numbers(&offsets, "offset");
    // Every 2 s, ten records and a marker. The broker's failure costs up to 12 of the 40 s.
    assert!(offsets.len() >= 140, "{offsets:?}");
    let expected = (0..).filter(|it| it % 11 != 10).take(offsets.len());
    assert_eq!(offsets, expected.collect::<Vec<u64>>());
    let line =
        "kafka-console-consumer.sh --topic refunds --partition 0 --offset 3 --max-messages 1";
    let output = say(session, line);
    assert!(output.starts_with("<40 bytes>\n"), "{output}");
    assert!(
        output.ends_with("Processed a total of 1 messages\n"),
        "{output}"
    );
}

#[test]
fn a_consumer_at_the_end_waits_for_records_without_changing_the_run() {
    let session = &mut at_40s(SCENARIO);
    let before = (session.now(), session.digest());
    let output = say(
        session,
        "kafka-console-consumer.sh --topic bookings --max-messages 7",
    );
    assert!(
        output.ends_with("Processed a total of 7 messages\n"),
        "{output}"
    );
    let output = say(session, "kafka-console-consumer.sh --topic notes");
    assert!(
        output.contains("interrupted") && output.contains("total of 0"),
        "{output}"
    );
    assert_eq!((session.now(), session.digest()), before);
}

#[test]
fn a_reset_to_a_time_finds_the_records_of_that_time() {
    for history in ["sums", "batches"] {
        let with = format!("partitions = 4, history = \"{history}\",");
        let session = &mut at_40s(&SCENARIO.replace("partitions = 4,", &with));
        let reset = "kafka-consumer-groups.sh --reset-offsets --group audit --topic bookings";
        let planned = say(
            session,
            &format!("{reset} --to-datetime 2026-01-01T01:00:10.000+01:00 --dry-run"),
        );
        // 20 records per second for 10 s. Interpolation may miss by one cycle of 50 keys.
        let sum: u64 = last_numbers(&planned, "audit").iter().sum();
        let slack = if history == "sums" { 50 } else { 1 };
        assert!(sum.abs_diff(200) <= slack, "{planned}");
        assert_eq!(planned.contains("interpolated"), history == "sums");
        assert_eq!(
            say(session, &format!("{reset} --by-duration PT30S --execute")),
            planned
        );
        let current = say(session, &format!("{reset} --to-current --dry-run"));
        assert_eq!(
            last_numbers(&current, "audit"),
            last_numbers(&planned, "audit")
        );
        assert!(refusal(session, &format!("{reset} --to-datetime yesterday")).contains("YYYY"));
    }
}

#[test]
fn exported_offsets_can_be_restored() {
    let session = &mut at_40s(SCENARIO);
    let reset = "kafka-consumer-groups.sh --reset-offsets --group audit";
    let current = format!("{reset} --all-topics --to-current --export");
    let before = say(session, &current);
    assert_eq!(before.lines().count(), 4, "{before}");
    say(session, &format!("{current} > offsets.csv"));
    say(
        session,
        &format!("{reset} --all-topics --to-latest --execute"),
    );
    assert_ne!(say(session, &current), before);
    say(
        session,
        &format!("{reset} --from-file offsets.csv --execute"),
    );
    assert_eq!(say(session, &current), before);
    say(session, "echo bookings,9,0 > wrong.csv");
    let refused = refusal(session, &format!("{reset} --from-file wrong.csv --execute"));
    assert!(refused.contains("invalid reset plan: row 1"), "{refused}");
}

#[test]
fn a_long_performance_test_goes_on_until_it_is_stopped() {
    let session = &mut at_40s(SCENARIO);
    let line = "kafka-producer-perf-test.sh --topic notes --record-size 9 --throughput 2 \
                --num-records 50000000";
    let output = say(session, line);
    assert!(
        output.ends_with("`producer crash perf-producer` stops it\n"),
        "{output}"
    );
    wait(session, 9);
    say(session, "producer crash perf-producer");
    wait(session, 5);
    // Two records per second for 1 s in the foreground and 9 s more; the last one is due at the
    // end.
    assert!((19..=20).contains(&records_in(session, "notes")));
}

#[test]
fn a_reset_of_all_groups_skips_the_active_one() {
    let session = &mut at_40s(SCENARIO);
    let reset = "kafka-consumer-groups.sh --reset-offsets --all-topics";
    let output = say(
        session,
        &format!("{reset} --all-groups --to-earliest --execute"),
    );
    assert!(output.contains("group 'seating' is inactive, but the current state is Stable"));
    let current = say(
        session,
        &format!("{reset} --group audit --to-current --dry-run"),
    );
    assert_eq!(last_numbers(&current, "audit"), [0; 4]);
}

#[test]
fn quotas_that_are_not_simulated_are_stored_and_say_so() {
    let session = &mut at_40s(SCENARIO);
    let alter = "kafka-configs.sh --alter --entity-type clients --entity-name desk";
    let output = say(
        session,
        &format!("{alter} --add-config producer_byte_rate=4096,request_percentage=1.5"),
    );
    assert!(
        output.contains("request_percentage is stored, but not simulated"),
        "{output}"
    );
    let describe = "kafka-configs.sh --describe --entity-type clients";
    assert!(
        say(session, describe).ends_with("request_percentage=1.5, producer_byte_rate=4096.0\n")
    );
    say(
        session,
        &format!("{alter} --delete-config producer_byte_rate,request_percentage"),
    );
    assert_eq!(say(session, describe), "");
}

#[test]
fn an_election_file_selects_partitions() {
    let session = &mut at_40s(SCENARIO);
    let json =
        r#"{"partitions":[{"topic":"bookings","partition":2},{"topic":"notes","partition":0}]}"#;
    let line =
        format!("kafka-leader-election.sh --election-type preferred --path-to-json-file '{json}'");
    let output = say(session, &line);
    assert!(
        output.contains("Valid replica already elected for partitions notes-0"),
        "{output}"
    );
    assert!(output.contains("bookings-2: org.apache.kafka.common.errors.PreferredLeaderNot"));
}

#[test]
fn metadata_shows_a_wrong_advertised_address_and_no_dead_broker() {
    let session = &mut at_40s(SCENARIO);
    say(session, "address refuse 2");
    let listed = say(session, "kcat -L");
    assert!(listed.contains(" 3 brokers:") && listed.contains("broker 2 at localhost:9092"));
    let all = say(session, "kafka-configs.sh --describe --broker 2 --all");
    assert!(
        all.contains(
            " advertised.listeners=PLAINTEXT://localhost:9092,REPLICATION://broker-2:9091 "
        ),
        "{all}"
    );
    let versions = say(session, "kafka-broker-api-versions.sh");
    let brokers: Vec<_> = versions.lines().filter(|it| it.contains("id:")).collect();
    assert_eq!(
        brokers
            .iter()
            .map(|it| it.contains("ERROR"))
            .collect::<Vec<_>>(),
        [false, true, false]
    );
}

//! Tests consume-transform-produce loads: duplicates after a crash, exactly-once delivery and
//! zombie fencing.

use kdrill::session::Memory;
use kdrill::sim::time::SimSpan;

use crate::support::{assert_kept, open_text, rejection, run_text, seconds, why_warnings};

const CLIENTS: [&str; 2] = ["client = \"java\"", "client = \"librdkafka\""];
const TRANSACTIONAL: &str = "config.transactional.id = \"etl\"";

/// `etl` copies 1,000 records, written at 100 per second, to a `read_committed` consumer. Its group
/// forms at once and has a session of 6 s.
fn pipeline(
    producer: &str,
    load: &str,
    timeline: &[(f64, &str)],
    expect: &[(&str, &str)],
) -> String {
    let timeline = timeline.iter();
    let timeline = timeline.map(|(at, line)| format!("{{ at = \"{at}s\", do = \"{line}\" }}"));
    let expect = expect.iter();
    let expect = expect.map(|(metric, check)| format!("{{ metric = \"{metric}\", {check} }}"));
    format!(
        r#"
        scenario = {{ title = "pipeline", duration = "30s" }}
        cluster = {{ brokers = 3, config.group.initial.rebalance.delay.ms = 0 }}
        topic = [
            {{ name = "in", partitions = 2, replication-factor = 3 }},
            {{ name = "out", partitions = 2, replication-factor = 3, history = "records" }},
        ]
        timeline = [{}]
        expect = [{}]
        [[consumer]]
        group = "sink"
        topic = "out"
        isolation = "read_committed"
        config.auto.offset.reset = "earliest"
        [[producer]]
        name = "feed"
        load = [{{ topic = "in", rate = 100, records = 1000, key = {{ cycle = 10 }} }}]
        [[producer]]
        name = "etl"
        {producer}
        [[producer.load]]
        topic = "out"
        rate = 2000
        source.topic = "in"
        source.group = "copy"
        source.config.auto.offset.reset = "earliest"
        source.config.session.timeout.ms = 6000
        source.config.heartbeat.interval.ms = 500
        {load}"#,
        timeline.collect::<Vec<_>>().join(", "),
        expect.collect::<Vec<_>>().join(", "),
    )
}

const RECEIVED: &str = "consumer.sink.kdrill-records-consumed";
const DUPLICATES: &str = "consumer.copy.kdrill-source-duplicates";
const REPROCESSED: &str = "consumer.copy.kdrill-source-reprocessed";
const NO_LAG: (&str, &str) = ("consumer.copy.kdrill-lag", "equals = 0");
const ONCE: [(&str, &str); 3] = [
    (RECEIVED, "equals = 1000"),
    (DUPLICATES, "equals = 0"),
    NO_LAG,
];
const CRASH: [(f64, &str); 2] = [(8.0, "producer crash etl"), (9.0, "producer restart etl")];

#[test]
fn without_a_transaction_a_crash_repeats_everything_since_the_last_commit() {
    // (8 s − the commit at 5 s) × 100 records/s, within 0.1 s.
    let expect = [
        (DUPLICATES, "between = [290, 310]"),
        (RECEIVED, "between = [1290, 1310]"),
        NO_LAG,
    ];
    for client in CLIENTS {
        let session = run_text(&pipeline(client, "", &CRASH, &expect));
        assert_kept(&session);
        let why = why_warnings(&session);
        assert!(why.contains("`etl` exited after sending records"), "{why}");
        assert!(why.lines().last().unwrap().contains("crash"), "{why}");
    }
}

#[test]
fn a_commit_after_each_poll_repeats_at_most_one_poll() {
    let load = "source.config.enable.auto.commit = false\nsource.config.max.poll.records = 5";
    for client in CLIENTS {
        let expect = [(RECEIVED, "between = [1000, 1005]"), NO_LAG];
        assert_kept(&run_text(&pipeline(client, load, &CRASH, &expect)));
    }
}

#[test]
fn a_transaction_delivers_exactly_once_through_a_crash() {
    for client in CLIENTS {
        for load in ["", "transaction.every = \"3s\"", "transaction.records = 70"] {
            let producer = format!("{client}\n{TRANSACTIONAL}");
            assert_kept(&run_text(&pipeline(&producer, load, &CRASH, &ONCE)));
        }
    }
}

#[test]
fn a_transaction_has_exactly_its_number_of_records() {
    // 14 × 70 = 980, and an empty poll() commits the last 20.
    let expect = [("txn.etl.kdrill-commits", "equals = 15"), ONCE[0], NO_LAG];
    assert_kept(&run_text(&pipeline(
        TRANSACTIONAL,
        "transaction.records = 70",
        &[],
        &expect,
    )));
}

#[test]
fn the_group_rejects_the_offsets_of_a_zombie() {
    // etl-2 takes over when etl-1's session expires. Their transactional ids differ, so only the
    // group's generation keeps etl-1 from committing what it had read.
    let pause = [
        (5.0, "producer pause etl-1"),
        (15.0, "producer resume etl-1"),
    ];
    let mut expect = ONCE.to_vec();
    expect.extend([
        ("txn.etl-1.kdrill-aborts", "equals = 1"),
        (REPROCESSED, "above = 0"),
    ]);
    for client in CLIENTS {
        let producer = format!("{client}\n{TRANSACTIONAL}\ncount = 2");
        let text = pipeline(&producer, "transaction.every = \"3s\"", &pause, &expect);
        assert_kept(&run_text(&text));
    }
}

#[test]
fn a_failed_send_loses_nothing() {
    let fault = [(4.0, "inject INVALID_RECORD --partition out-0 --count 1")];
    for client in CLIENTS {
        let expect = [
            (RECEIVED, "above = 999"),
            (REPROCESSED, "above = 0"),
            NO_LAG,
        ];
        assert_kept(&run_text(&pipeline(client, "", &fault, &expect)));
        let producer = format!("{client}\n{TRANSACTIONAL}");
        let load = "on-fenced.rebuild-after = \"1s\"";
        assert_kept(&run_text(&pipeline(&producer, load, &fault, &ONCE)));
    }
}

#[test]
fn records_keep_their_keys() {
    // With the same hash and partition count, each partition is copied to its counterpart.
    for client in [
        CLIENTS[0],
        "client = \"librdkafka\"\nconfig.partitioner = \"murmur2\"",
    ] {
        let text = pipeline(client, "", &[], &ONCE).replace(", history = \"records\"", "");
        let session = run_text(&text);
        assert_kept(&session);
        let views = session.simulation().partition_views();
        let ends: Vec<_> = views.iter().map(|it| it.log_end_offset).collect();
        assert_eq!(ends[..2], ends[2..4]);
    }
}

#[test]
fn the_lag_of_a_blocked_source_is_explained_by_its_producer() {
    let text = pipeline("", "", &[(2.0, "link cut etl *")], &[])
        .replace("records = 1000", "records = 9000");
    let mut session = open_text(&text, Memory::ForwardsOnly);
    let _ = session.advance_to(seconds(20.0), u64::MAX);
    let why = why_warnings(&session);
    assert!(why.contains("group `copy` has a lag of"), "{why}");
    assert!(why.contains("blocked in flush()"), "{why}");
}

#[test]
fn a_fenced_instance_id_ends_the_whole_process() {
    let twin = "source.config.group.instance.id = \"pod\"\n\
        [[consumer]]\ngroup = \"copy\"\ntopic = \"in\"\nstart = \"4s\"\n\
        config.group.instance.id = \"pod\"";
    // 4 s, and at most one heartbeat interval until it notices.
    let text = pipeline("", twin, &[], &[(RECEIVED, "between = [390, 460]")]);
    let session = run_text(&text);
    assert_kept(&session);
    let etl = session
        .simulation()
        .producer(kdrill::sim::ids::ProducerIndex(1));
    assert_eq!(etl.state, kdrill::sim::view::ProcessState::Exited);
}

#[test]
fn advancing_in_slices_and_rewinding_do_not_change_a_pipelines_digest() {
    for client in CLIENTS {
        for mode in ["", TRANSACTIONAL] {
            let text = pipeline(&format!("{client}\n{mode}"), "", &CRASH, &[]);
            let whole = run_text(&text).digest();
            let mut sliced = open_text(&text, Memory::Snapshots);
            while sliced.now().as_millis() < 12_000 {
                let _ = sliced.advance_to(sliced.now() + SimSpan::from_nanos(7_654_321), 13);
            }
            sliced.rewind_to(seconds(7.0));
            let _ = sliced.advance_to(sliced.end(), u64::MAX);
            assert_eq!(sliced.digest(), whole, "{client} {mode}");
        }
    }
}

#[test]
fn a_saved_run_keeps_its_source() {
    let text = pipeline(TRANSACTIONAL, "", &[], &ONCE).replace("timeline = []", "");
    let mut session = open_text(&text, Memory::ForwardsOnly);
    let _ = session.advance_to(seconds(8.0), u64::MAX);
    session.command("producer restart etl").unwrap();
    let _ = session.advance_to(session.end(), u64::MAX);
    let folder = tempfile::tempdir().unwrap();
    let path = folder.path().join("saved.toml");
    session.save(Some(&path)).unwrap();
    let saved = run_text(&std::fs::read_to_string(path).unwrap());
    assert_eq!(saved.digest(), session.digest());
}

#[test]
fn crashing_only_a_pipelines_consumer_or_cloning_its_producer_is_refused() {
    let commands = [(1.0, "consumer crash copy"), (2.0, "producer clone etl")];
    let text = pipeline("", "", &commands, &ONCE).replace(
        "expect = [",
        "expect = [{ event = \"command-refused\", count = { exactly = 2 } }, ",
    );
    let mut session = crate::support::open_text(&text, kdrill::session::Memory::ForwardsOnly);
    session.judge_as_written();
    let _ended = session.advance_to(session.end(), u64::MAX);
    assert_kept(&session);
}

const REJECTION: (f64, &str) = (5.0, "inject INVALID_RECORD --partition out-0");

#[test]
fn a_source_that_exits_at_a_failed_send_resumes_before_it() {
    let timeline = [REJECTION, (12.0, "producer restart etl")];
    let expect = [
        // About 500 records are copied before the failure.
        (RECEIVED, "at = \"11s\", between = [480, 520]"),
        (RECEIVED, "above = 999"),
        NO_LAG,
    ];
    for client in CLIENTS {
        for (producer, load) in [
            ("", ""),
            ("", "source.config.enable.auto.commit = false"),
            (TRANSACTIONAL, ""),
        ] {
            let producer = format!("{client}\n{producer}");
            let load = format!("on-failed = \"exit\"\n{load}");
            let text = pipeline(&producer, &load, &timeline, &expect);
            let mut session = open_text(&text, Memory::ForwardsOnly);
            let _ = session.advance_to(seconds(11.0), u64::MAX);
            let why = why_warnings(&session);
            assert!(
                why.contains("`etl` exited at its first failed send"),
                "{why}"
            );
            assert!(
                why.contains("InvalidRecord") || why.contains("INVALID_RECORD"),
                "{why}"
            );
            let _ = session.advance_to(session.end(), u64::MAX);
            session.finish();
            assert_kept(&session);
            assert!(!why_warnings(&session).contains("first failed send"));
        }
    }
}

#[test]
fn a_source_that_counts_failed_sends_commits_past_them() {
    let expect = [
        (RECEIVED, "between = [990, 999]"),
        (REPROCESSED, "equals = 0"),
        NO_LAG,
    ];
    for client in CLIENTS {
        let text = pipeline(client, "on-failed = \"count\"", &[REJECTION], &expect);
        assert_kept(&run_text(&text));
    }
}

#[test]
fn invalid_or_conflicting_source_settings_are_rejected() {
    let auto_commit = "source.config.enable.auto.commit = true";
    for (producer, load, message) in [
        (
            "",
            "records = 5",
            "`source` cannot be combined with `records`",
        ),
        ("", "on-refused = \"drop\"", "cannot drop or spill"),
        ("", "on-failed = \"spill\"", "cannot spill failed records"),
        (
            TRANSACTIONAL,
            "on-failed = \"count\"",
            "cannot skip a failed record",
        ),
        (
            "script = [{ do = \"flush\" }]",
            "",
            "cannot have other loads or a script",
        ),
        (
            TRANSACTIONAL,
            auto_commit,
            "cannot use `enable.auto.commit`",
        ),
    ] {
        let why = rejection(&pipeline(producer, load, &[], &[]));
        assert!(why.contains(message), "{why}");
    }
    for (from, to, message) in [
        (
            "source.topic = \"in\"",
            "source.topic = \"inn\"",
            "unknown `source` topic `inn`",
        ),
        (
            "source.topic = \"in\"",
            "source.topic = \"out\"",
            "the topic that its load writes",
        ),
        (
            "name = \"in\",",
            "name = \"in\", history = \"sums\",",
            "requires record history",
        ),
    ] {
        let why = rejection(&pipeline("", "", &[], &[]).replace(from, to));
        assert!(why.contains(message), "{why}");
    }
}

#[test]
fn librdkafka_replays_only_what_it_has_read() {
    let text = r#"
        scenario = { title = "replay", duration = "5s" }
        cluster = { brokers = 1 }
        topic = [{ name = "in", replication-factor = 1 }, { name = "out", replication-factor = 1 }]
        expect = [{ metric = "topic.out.0.LogEndOffset", equals = 50 }]
        [[producer]]
        name = "feed"
        load = [{ topic = "in", rate = 100, records = 50 }]
        [[producer]]
        name = "copy"
        client = "librdkafka"
        load = [{ topic = "out", replay = "in", rate = 1000 }]"#;
    assert_kept(&run_text(text));
}

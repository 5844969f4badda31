//! Tests infrastructure faults: `--for` durations, racks, hosts, addresses, credentials and ACLs.
//!
//! `scenarios/infrastructure` covers each mechanism, and `tests/conformance` compares them with
//! real Kafka.

use kdrill::scenario::{self, Overrides, Source};
use kdrill::session::{Memory, Session};
use kdrill::sim::fact::BrokerState;
use kdrill::sim::ids::BrokerIndex;

use crate::support::{assert_kept, rejection, run_text, seconds, why_warnings};

/// Brokers 1 and 2 are in rack a. `app` sends 20 records/s over SASL.
fn cluster(rest: &str) -> String {
    format!(
        r#"
        [scenario]
        title = "hosts"
        duration = "60s"
        [cluster]
        brokers = 4
        disk-size = "1GB"
        heap-size = "1GB"
        [[broker]]
        id = 1
        rack = "a"
        [[broker]]
        id = 2
        rack = "a"
        [[broker]]
        id = 3
        rack = "b"
        [[broker]]
        id = 4
        rack = "c"
        [[topic]]
        name = "orders"
        partitions = 4
        replication-factor = 3
        [[acl]]
        principal = "app"
        operations = ["Write"]
        topic = "orders"
        [[producer]]
        name = "app"
        config.security.protocol = "SASL_SSL"
        config.sasl.mechanism = "PLAIN"
        config.request.timeout.ms = 2000
        config.connections.max.idle.ms = 30000
        [[producer.load]]
        topic = "orders"
        rate = 20
        records = 600
        key = {{ cycle = 50 }}
        value = {{ bytes = 100 }}
        {rest}"#
    )
}

fn at(time: &str, line: &str) -> String {
    format!("[[timeline]]\nat = \"{time}\"\ndo = \"{line}\"\n")
}

fn open(source: Source) -> Session {
    let loaded = scenario::open(source, &Overrides::default()).expect("a valid scenario");
    Session::open(loaded, Memory::Snapshots)
}

fn start(text: String) -> Session {
    let name = "hosts".to_owned();
    open(Source::Text { name, text })
}

fn advance(session: &mut Session, to: f64) {
    let _ = session.advance_to(seconds(to), u64::MAX);
}

fn running(session: &Session) -> Vec<u16> {
    let state = |id: u16| session.simulation().broker(BrokerIndex(id - 1)).state;
    (1..=4)
        .filter(|&id| state(id) == BrokerState::Running)
        .collect()
}

const LASTING_FAULTS: [&str; 16] = [
    "broker kill 1",
    "broker stop rack:a",
    "broker pause rack:b",
    "broker slow * 3s",
    "disk full 2",
    "disk slow 1 1KiB/s",
    "link cut rack:a *",
    "link refuse app rack:a",
    "link delay app * 3s",
    "link limit app * 1KiB/s",
    "link loss app * 50%",
    "link idle-timeout app * 10ms",
    "address drop *",
    "dns fail 1",
    "certificate expire *",
    "producer pause app",
];

#[test]
fn every_record_arrives_once_after_a_fault_has_ended_by_itself() {
    for fault in LASTING_FAULTS {
        let expect = "[[expect]]\nmetric = \"ledger.records-acked\"\nequals = 600\n\
            [[expect]]\nevent = \"fault-ended\"\nfirst-at = \"13s\"\nwithin = \"1ms\"\n\
            [[expect]]\nno = [\"duplicate\", \"reorder\"]";
        let session = run_text(&cluster(&(at("5s", &format!("{fault} --for 8s")) + expect)));
        assert_eq!(running(&session), [1, 2, 3, 4], "{fault}");
        assert_kept(&session);
    }
}

#[test]
fn a_rack_means_all_of_its_brokers() {
    let mut session = start(cluster(&at("1s", "broker kill rack:a")));
    advance(&mut session, 2.0);
    assert_eq!(running(&session), [3, 4]);
    let problem = rejection(&cluster(&at("1s", "broker kill rack:z")));
    assert!(problem.contains("rack:a"), "{problem}");
}

#[test]
fn a_restart_stops_and_starts_a_broker() {
    let mut session = start(cluster(&at("1s", "broker restart 3")));
    advance(&mut session, 2.0);
    assert_eq!(running(&session), [1, 2, 4]);
    // A start takes 3 s.
    advance(&mut session, 6.0);
    assert_eq!(running(&session), [1, 2, 3, 4]);
}

#[test]
fn typed_operations_survive_a_rewind_and_a_save() {
    let mut session = start(cluster(""));
    for (time, line) in [
        (2.0, "link cut rack:a * --for 5s"),
        (3.0, "request delay Produce 4s --from app"),
        (9.0, "credentials expire app --for 2s"),
        (
            12.0,
            "kafka-acls.sh --bootstrap-server b:9092 --remove --force --topic orders",
        ),
        (14.0, "broker restart 4"),
    ] {
        advance(&mut session, time);
        session.command(line).expect(line);
    }
    advance(&mut session, 60.0);
    let digest = session.digest();
    let folder = tempfile::tempdir().unwrap();
    let path = session.save(Some(&folder.path().join("run.toml"))).unwrap();
    session.rewind_to(seconds(4.0));
    advance(&mut session, 60.0);
    let mut saved = open(Source::Path(path));
    advance(&mut saved, 60.0);
    assert_eq!((session.digest(), saved.digest()), (digest, digest));
}

#[test]
fn why_leads_from_a_denied_write_to_the_command() {
    let line = "kafka-acls.sh --remove --force --topic orders";
    let mut session = start(cluster(&at("5s", line)));
    advance(&mut session, 8.0);
    let why = why_warnings(&session);
    assert!(why.contains("kafka-acls.sh --remove"), "{why}");
}

#[test]
fn invalid_faults_are_rejected_with_the_reason() {
    for (line, reason) in [
        ("broker kill 1 --for 0s", "greater than 0"),
        ("broker start 1 --for 5s", "unexpected argument `--for`"),
        ("request delay Prodce 1s", "Produce"),
        ("address refuse somewhere", "bootstrap"),
        (
            "credentials expire nobody",
            "no client uses SASL as User:nobody",
        ),
        ("link cut app app", "no link"),
    ] {
        let problem = rejection(&cluster(&at("1s", line)));
        assert!(problem.contains(reason), "{line}: {problem}");
    }
}

#[test]
fn socket_buffers_limit_a_distant_producer() {
    // 131,072 bytes per round trip are 1,297 records of 1,010 bytes per second; 240,298 bytes are
    // 2,379; and 2.56 MB are 25,346. A request of 990 records ends inside the measured 10 s.
    for (broker, client, per_second) in
        [(102_400, -1, 1_297), (-1, 131_072, 2_379), (-1, -1, 25_346)]
    {
        let margin = per_second / 20 + 99;
        assert_kept(&run_text(&format!(
            r#"
            scenario = {{ title = "distant", duration = "15s" }}
            topic = [{{ name = "t", partitions = 1, replication-factor = 1 }}]
            [cluster]
            brokers = 1
            link = {{ rtt = "100ms", bandwidth = "10Gbit/s" }}
            config.socket.receive.buffer.bytes = {broker}
            [[producer]]
            name = "app"
            config = {{ batch.size = 1000000, send.buffer.bytes = {client} }}
            load = [{{ topic = "t", rate = "max", value = {{ bytes = 1000 }} }}]
            [[expect]]
            metric = "producer.app.kdrill-ack-rate"
            from = "5s"
            reduce = "mean"
            between = [{}, {}]"#,
            per_second - margin,
            per_second + margin
        )));
    }
}

#[test]
fn raising_num_io_threads_shortens_the_request_queue_without_a_restart() {
    // 8 connections × 50 ms keep 2 handlers busy, and leave 6 requests waiting; with 4, only 4
    // wait.
    assert_kept(&run_text(
        r#"
        scenario = { title = "handlers", duration = "10s" }
        cluster = { brokers = 1, request-time = "50ms", config.num.io.threads = 2 }
        topic = [{ name = "t", partitions = 1, replication-factor = 1 }]
        producer = [{ name = "app", count = 8, load = [{ topic = "t", rate = 50 }] }]
        timeline = [{ at = "5s", do = "broker config 1 num.io.threads=4" }]
        expect = [
            { metric = "broker.1.RequestQueueSize", at = "4.9s", equals = 6 },
            { metric = "broker.1.RequestQueueSize", at = "9.9s", equals = 4 },
        ]"#,
    ));
}

#[test]
fn a_deploy_repairs_a_protocol_mismatch_of_a_producer_and_a_consumer() {
    let session = run_text(
        r#"
        [scenario]
        title = "listeners"
        duration = "40s"
        [cluster]
        brokers = 3
        config.listeners = "APPS://:9092"
        config.listener.security.protocol.map = "APPS:SSL"
        [[topic]]
        name = "orders"
        [[producer]]
        name = "app"
        config.max.block.ms = 1000
        load = [{ topic = "orders", rate = 10 }]
        [[consumer]]
        group = "billing"
        topic = "orders"
        config.auto.offset.reset = "earliest"
        [[timeline]]
        at = "10s"
        do = "deploy app security.protocol=SSL"
        [[timeline]]
        at = "20s"
        do = "deploy billing security.protocol=SSL"
        [[expect]]
        event = "protocol-mismatch"
        message = "billing*PLAINTEXT, but the listener's is SSL"
        [[expect]]
        metric = "ledger.records-acked"
        at = "10s"
        equals = 0
        [[expect]]
        metric = "consumer.billing.records-consumed-total"
        at = "20s"
        equals = 0
        [[expect]]
        name = "most of the 30 s at 10 records/s"
        metric = "consumer.billing.records-consumed-total"
        between = [250, 300]
        "#,
    );
    assert_kept(&session);
    assert_eq!(why_warnings(&session), "");
}

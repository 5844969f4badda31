//! Tests `kdrill serve --suite` with a small producer. The command is a shell script that passes
//! its bootstrap servers to the test, and waits while the test produces.

#![cfg(unix)]
#![expect(clippy::disallowed_methods, reason = "the suite runs in real time")]

use std::io::{Read, Write};
use std::net::TcpStream;
use std::process::Stdio;
use std::time::Duration;

use bytes::{Bytes, BytesMut};
use kafka_protocol::messages::metadata_request::MetadataRequestTopic;
use kafka_protocol::messages::produce_request::{PartitionProduceData, TopicProduceData};
use kafka_protocol::messages::{MetadataRequest, ProduceRequest, RequestHeader, TopicName};
use kafka_protocol::protocol::{Decodable, Encodable, Request, StrBytes};
use kafka_protocol::records::{
    Compression, Record, RecordBatchEncoder, RecordEncodeOptions, TimestampType,
};
use serde_json::{Value, json};

use crate::monitoring::metrics_endpoint::eventually;
use crate::support::sandbox::Sandbox;

const RECORDS: i64 = 9;
const INVALID_RECORD: i16 = 87;
const SCRIPT: &str = "echo $KAFKA_BOOTSTRAP_SERVERS > address.new; mv address.new address\n\
    until [ -e ending ]; do sleep 0.05; done\n\
    ending=$(cat ending); rm ending; eval \"$ending\"";

/// Sends a request of version 3, whose response has a header of four bytes.
fn call<Q: Request>(address: &str, request: &Q) -> Option<Q::Response> {
    let header = RequestHeader::default().with_request_api_key(Q::KEY);
    let mut body = Vec::new();
    header
        .with_request_api_version(3)
        .encode(&mut body, 1)
        .expect("it fits");
    request.encode(&mut body, 3).expect("it fits");
    let mut stream = TcpStream::connect(address).ok()?;
    let frame = [&(body.len() as u32).to_be_bytes()[..], &body].concat();
    stream.write_all(&frame).ok()?;
    let mut length = [0; 4];
    stream.read_exact(&mut length).ok()?;
    let mut response = vec![0; u32::from_be_bytes(length) as usize];
    stream.read_exact(&mut response).ok()?;
    Q::Response::decode(&mut Bytes::from(response).slice(4..), 3).ok()
}

fn orders() -> TopicName {
    StrBytes::from("orders").into()
}

/// The address of the leader of `orders-1`.
fn leader(bootstrap: &str) -> Option<String> {
    let topic = MetadataRequestTopic::default().with_name(Some(orders()));
    let request = MetadataRequest::default().with_topics(Some(vec![topic]));
    let metadata = bootstrap.split(',').find_map(|it| call(it, &request))?;
    let leader = metadata.topics[0].partitions.get(1)?.leader_id;
    let broker = metadata.brokers.iter().find(|it| it.node_id == leader)?;
    Some(format!("{}:{}", broker.host, broker.port))
}

/// Sends one record to `orders-1`, without idempotence, and returns the error code.
fn send(bootstrap: &str, acks: i16, number: i64) -> Option<i16> {
    let record = Record {
        transactional: false,
        control: false,
        delete_horizon: false,
        partition_leader_epoch: -1,
        producer_id: -1,
        producer_epoch: -1,
        timestamp_type: TimestampType::Creation,
        offset: 0,
        sequence: -1,
        timestamp: number,
        key: None,
        value: Some(number.to_string().into()),
        headers: [].into(),
    };
    let options = RecordEncodeOptions {
        version: 2,
        compression: Compression::None,
    };
    let mut batch = BytesMut::new();
    RecordBatchEncoder::encode(&mut batch, &[record], &options).expect("it fits");
    let data = PartitionProduceData::default().with_index(1);
    let data = vec![data.with_records(Some(batch.freeze()))];
    let topic = TopicProduceData::default().with_name(orders());
    let request = ProduceRequest::default()
        .with_acks(acks)
        .with_timeout_ms(30_000);
    let request = request.with_topic_data(vec![topic.with_partition_data(data)]);
    let response = call(&leader(bootstrap)?, &request)?;
    Some(response.responses[0].partition_responses[0].error_code)
}

/// Sends all records, retrying every error but `INVALID_RECORD`. Returns the acknowledged ones.
pub fn produce(bootstrap: &str, acks: i16) -> i64 {
    let is_final = |code: &i16| [0, INVALID_RECORD].contains(code);
    let result = |number| eventually(|| send(bootstrap, acks, number).filter(is_final));
    (0..RECORDS).filter(|number| result(*number) == 0).count() as i64
}

/// Runs the suite, and returns its exit code and standard output. `application` returns the shell
/// command with which each run ends.
pub fn suite(
    sandbox: &Sandbox,
    options: &str,
    application: impl Fn(&str) -> String,
) -> (i32, String) {
    sandbox.write("app.sh", SCRIPT);
    let mut command = sandbox.command(&format!("serve --suite {options} -- sh app.sh"));
    let report = std::fs::File::create(sandbox.path("report")).expect("a file");
    let mut process = command
        .stdout(report)
        .stderr(Stdio::null())
        .spawn()
        .expect("it runs");
    loop {
        if let Some(status) = process.try_wait().expect("a status") {
            return (status.code().expect("an exit code"), sandbox.read("report"));
        }
        if std::fs::rename(sandbox.path("address"), sandbox.path("taken")).is_ok() {
            sandbox.write("ending.new", application(sandbox.read("taken").trim()));
            std::fs::rename(sandbox.path("ending.new"), sandbox.path("ending")).expect("a file");
        }
        std::thread::sleep(Duration::from_millis(10));
    }
}

/// An application that exits with 0 whatever happens.
fn careless(acks: i16) -> impl Fn(&str) -> String {
    move |bootstrap| {
        format!(
            "echo {} sent with password=hunter2",
            produce(bootstrap, acks)
        )
    }
}

/// The verdict of each fault, and its first finding's kind and cause.
fn verdicts(report: &str) -> Value {
    let report: Value = serde_json::from_str(report).expect(report);
    let faults = report["faults"].as_array().expect("faults").iter();
    let row = |fault: &Value| {
        let finding = &fault["findings"][0];
        json!([fault["verdict"], finding["kind"], finding["cause"]])
    };
    faults.map(row).collect()
}

#[test]
fn acks_1_loses_records_in_a_leader_crash_and_acks_all_does_not() {
    let sandbox = Sandbox::empty();
    let options = "--only leader-crash --format json";
    let (code, report) = suite(&sandbox, options, careless(1));
    let lost = json!([["failed", "acknowledged-loss", "acks-1"]]);
    assert_eq!((code, verdicts(&report)), (1, lost), "{report}");
    let (code, report) = suite(&sandbox, options, careless(-1));
    assert_eq!(
        (code, verdicts(&report)),
        (0, json!([["survived", null, null]])),
        "{report}"
    );
}

#[test]
fn a_failure_has_its_count_cause_fix_output_and_command() {
    let options = "--only lost-acknowledgement,rejected-records,fencing";
    let (code, report) = suite(&Sandbox::empty(), options, careless(-1));
    assert_eq!(code, 1, "{report}");
    // The producer has one record in flight, so each fault hits one.
    for text in [
        "healthy                9 records in ",
        "lost acknowledgement   FAILED   1 stored twice; idempotence is off",
        "rejected records       FAILED   1 sent but not stored",
        "fencing                skipped  the application uses no transactions",
        "inject INVALID_RECORD --partition orders-1",
        "enable.idempotence=true; acks=all.",
        "Output  8 sent with password=[hidden]",
        "Repeat  kdrill serve --suite --only rejected-records --watch -- sh app.sh",
        "Faults: 0 survived, 2 failed, 0 inconclusive, 1 skipped",
    ] {
        assert!(report.contains(text), "{text}\n{report}");
    }
}

#[test]
fn an_application_that_reports_its_failed_sends_passes_the_suite() {
    let options = "--only lost-acknowledgement,rejected-records --allow duplicates --format junit";
    for ending in ["[ ACKED = 9 ]", "echo kdrill: delivered ACKED"] {
        let honest = |bootstrap: &str| ending.replace("ACKED", &produce(bootstrap, -1).to_string());
        let (code, report) = suite(&Sandbox::empty(), options, honest);
        assert_eq!(code, 0, "{report}");
        assert!(
            report.contains(r#"tests="3""#) && report.contains("reported: "),
            "{report}"
        );
        assert!(report.contains("1 stored twice (allowed)"), "{report}");
    }
}

#[test]
fn a_false_count_fails_an_application_that_then_exits_with_an_error() {
    let boasting = |bootstrap: &str| {
        let acknowledged = produce(bootstrap, -1);
        format!("echo kdrill: delivered 9; [ {acknowledged} = 9 ]")
    };
    let (code, report) = suite(&Sandbox::empty(), "--only rejected-records", boasting);
    assert_eq!(code, 1, "{report}");
    assert!(report.contains("stated as delivered"), "{report}");
}

#[test]
fn the_suite_runs_custom_fault_files_on_a_custom_cluster() {
    let sandbox = Sandbox::empty();
    sandbox.write(
        "cluster.toml",
        "[scenario]\ntitle = 'Ours'\nduration = '9s'\n[cluster]\nbrokers = 2\n\
         [[topic]]\nname = 'orders'\npartitions = 2\nreplication-factor = 1\n\
         [[timeline]]\nat = '0s'\ndo = 'broker kill *'",
    );
    sandbox.write(
        "policy.toml",
        "[[timeline]]\nat = '0s'\ndo = 'inject INVALID_RECORD --partition TOPIC-0 --count 2'",
    );
    sandbox.write(
        "late.toml",
        "[[timeline]]\nat = '0s'\ndo = 'link delay real-app * 1ms'\n\
         [[timeline]]\nat = '10m'\ndo = 'broker kill leader:TOPIC-0'",
    );
    let options = "cluster.toml --fault policy.toml --fault late.toml \
                   --only policy,late,too-few-replicas";
    let (code, report) = suite(&sandbox, options, careless(-1));
    assert_eq!(code, 1, "{report}");
    for text in [
        "skipped  the topic has only one replica",
        "2 sent but not stored",
        "inconclusive it finished before the step at 10m",
        "--suite cluster.toml --fault policy.toml --only policy --watch",
    ] {
        assert!(report.contains(text), "{text}\n{report}");
    }
}

#[test]
fn a_fault_does_not_blame_the_application_for_a_simulated_producer() {
    let sandbox = Sandbox::empty();
    sandbox.write(
        "busy.toml",
        "[scenario]\ntitle = 'Busy'\nduration = '9s'\n[cluster]\nbrokers = 1\n\
         [[topic]]\nname = 'orders'\npartitions = 2\n[[topic]]\nname = 'logs'\npartitions = 1\n\
         [[producer]]\nname = 'noise'\nload = [{ topic = 'logs', rate = 20 }]",
    );
    sandbox.write(
        "both.toml",
        "[[timeline]]\nat = '0s'\ndo = 'inject INVALID_RECORD --partition logs-0'\n\
         [[timeline]]\nat = '0s'\ndo = 'link reset real-app *'\n[[expect]]\nno = ['unwritten']",
    );
    let options = "busy.toml --fault both.toml --only both --allow duplicates";
    let (code, report) = suite(&sandbox, options, careless(-1));
    assert_eq!(code, 0, "{report}");
}

#[test]
fn a_command_that_cannot_be_tested_runs_no_fault() {
    let sandbox = Sandbox::empty();
    for (command, code, reason) in [
        ("-- true", 3, "it wrote no record"),
        ("-- false", 1, "it exited with 1 without any fault"),
        ("--time-limit 1s -- sleep 600", 3, "still running after 1 s"),
    ] {
        let line = format!("serve --suite {command}");
        sandbox.run(&line, code).has(reason).has("No fault was run");
    }
}

#[test]
fn invalid_options_and_fault_files_are_rejected_before_the_command_runs() {
    let sandbox = Sandbox::empty();
    sandbox.write("empty.toml", "[scenario]\ntitle = 'Nothing'");
    sandbox.write("key.toml", "[[timeline]]\nat = '0s'\ndoo = 'broker kill 1'");
    sandbox.write(
        "verb.toml",
        "[[timeline]]\nat = '0s'\ndo = 'broker kil leader:TOPIC-0'",
    );
    for (options, error) in [
        ("--only leader", "the faults are leader-crash"),
        ("--fault empty.toml", "needs a [[timeline]]"),
        ("--fault key.toml", "did you mean `do`?"),
        ("--fault verb.toml", "verb.toml"),
        ("--fault acks-1-loss", "takes a file"),
        ("--port 9092 --jobs 2", "its own ports"),
        ("--format csv", "text, json or junit"),
        ("--time-limit 0s", "greater than 0"),
        ("--only quota --watch", "needs a terminal"),
    ] {
        sandbox
            .run(&format!("serve --suite {options} -- touch ran"), 2)
            .has(error);
    }
    assert!(!sandbox.path("ran").exists());
}

#[test]
fn check_accepts_a_fault_but_not_a_scenario_that_lacks_its_cluster() {
    let sandbox = Sandbox::empty();
    let step = |line| format!("[[timeline]]\nat = '0s'\ndo = '{line}'\n");
    let topic = "[[topic]]\nname = 't'\npartitions = 1\n";
    let settings = "[cluster.config]\n'num.partitions' = 6\n";
    let as_fault = "checked as a fault";
    for (text, code, message) in [
        (step("broker stop EACH_BROKER --for 1s"), 0, as_fault),
        (step("disk full leader:TOPIC-0") + topic, 0, as_fault),
        (step("link reset real-app *") + settings, 0, as_fault),
        (step("broker kil leader:TOPIC-0"), 2, "1 problem"),
        (step("broker kill 1") + topic, 2, "cluster"),
    ] {
        sandbox.write("fault.toml", text);
        sandbox.run("check fault.toml", code).has(message);
    }
}

#[test]
fn a_stopped_run_shows_its_output_and_fails_only_for_a_test_runner() {
    let tested = |bootstrap: &str| format!("echo asserting; [ {} = 9 ]", produce(bootstrap, -1));
    for (flag, expected, row) in [("", 0, "stopped "), (" --require-success", 1, "FAILED ")] {
        let (code, report) = suite(
            &Sandbox::empty(),
            &format!("--only rejected-records{flag}"),
            tested,
        );
        assert_eq!(code, expected, "{report}");
        assert!(
            report.contains(&format!("rejected records       {row}")),
            "{report}"
        );
        assert!(report.contains("Output  asserting"), "{report}");
    }
}

#[test]
fn a_service_that_is_ended_by_sigterm_is_tested() {
    let service = |bootstrap: &str| format!("echo {}; kill $$", produce(bootstrap, -1));
    let (_, report) = suite(
        &Sandbox::empty(),
        "--only retriable-errors,rejected-records --format json",
        service,
    );
    let expected = json!([
        ["failed", "unwritten", "ignored-error"],
        ["survived", null, null]
    ]);
    assert_eq!(verdicts(&report), expected, "{report}");
}

#[test]
fn piped_input_reaches_a_command_that_writes_nothing_without_it() {
    let sandbox = Sandbox::empty();
    sandbox.write("app.sh", "cat >> received");
    sandbox.pipe("a\nb\n", "serve --suite -- sh app.sh", 3);
    assert_eq!(sandbox.read("received"), "a\nb\n");
}

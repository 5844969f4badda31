//! Tests `kdrill serve`, which serves real Kafka clients, as a CI job uses it. The wire protocol
//! has its tests in `src/wire`.

use std::process::{Command, Output};

use serde_json::Value;

const KDRILL: &str = env!("CARGO_BIN_EXE_kdrill");
const NO_PRODUCER: &str = "[scenario]\nformat = 1\ntitle = 'Brokers'\nduration = '9s'\n\
    [cluster]\nbrokers = 2\n[[topic]]\nname = 't'\npartitions = 1\n";

/// Serves a scenario without producers or timeline.
fn serve(options: &str, command: &[&str]) -> Output {
    let folder = tempfile::tempdir().expect("a folder");
    let file = folder.path().join("brokers.toml");
    std::fs::write(&file, NO_PRODUCER).expect("it is written");
    let mut serve = Command::new(KDRILL);
    serve
        .arg("serve")
        .arg(file)
        .args(options.split_whitespace());
    serve.arg("--").args(command).output().expect("it runs")
}

fn text(bytes: &[u8]) -> String {
    String::from_utf8_lossy(bytes).into_owned()
}

#[test]
fn a_command_that_produces_nothing_is_inconclusive_unless_it_fails() {
    for (argument, code, held) in [("--version", 3, true), ("--no-such-flag", 1, false)] {
        let output = serve("--format json", &[KDRILL, argument]);
        assert_eq!(output.status.code(), Some(code), "{}", text(&output.stderr));
        let report: Value = serde_json::from_slice(&output.stdout).unwrap();
        assert_eq!(report["expectations"][0]["held"], held);
        assert_eq!(report["real_clients"]["producer"], "real-app");
    }
}

#[cfg(unix)]
#[test]
fn the_command_gets_one_loopback_address_for_each_broker() {
    let output = serve("", &["sh", "-c", "echo $KAFKA_BOOTSTRAP_SERVERS"]);
    let pattern = regex::Regex::new(r"^127\.0\.0\.1:\d+,127\.0\.0\.1:\d+\n").unwrap();
    assert!(pattern.is_match(&text(&output.stdout)));
}

#[test]
fn a_run_without_records_is_inconclusive_and_skips_the_expectations_of_a_lesson() {
    let words = "serve acks-1-loss --as trips --format junit --".split(' ');
    let output = Command::new(KDRILL)
        .args(words)
        .args([KDRILL, "--version"])
        .output()
        .unwrap();
    assert_eq!(output.status.code(), Some(3));
    let report = text(&output.stdout);
    assert!(report.contains("the timeline never started"), "{report}");
    let (_, skipped) = report.split_once("the producer reports no errors").unwrap();
    assert!(skipped.contains("<skipped"), "{report}");
    // The lesson has five, and the application gets one of its own.
    assert_eq!(report.matches("<skipped").count(), 5);
    assert!(report.contains("no acknowledged-loss"), "{report}");
}

#[test]
fn wrong_options_are_refused_before_anything_runs() {
    let taken = std::net::TcpListener::bind("127.0.0.1:0").unwrap();
    let port = format!("--port {}", taken.local_addr().unwrap().port());
    for (options, program, error) in [
        ("--listen 0.0.0.0", KDRILL, "needs --advertise"),
        ("--advertise kafka:9092", KDRILL, "without a port"),
        (&port, KDRILL, "cannot listen on 127.0.0.1"),
        (
            "--set producer.app={} --as ap",
            KDRILL,
            "--as names no producer",
        ),
        ("--as app", KDRILL, "omit --as"),
        ("", "no-such-program", "cannot start `no-such-program`"),
        ("", "PASS=hunter2", "cannot start `PASS=[hidden]`"),
    ] {
        let output = serve(options, &[program, "--version"]);
        assert_eq!(output.status.code(), Some(2), "{options}");
        assert!(
            text(&output.stderr).contains(error),
            "{}",
            text(&output.stderr)
        );
        assert!(output.stdout.is_empty());
    }
}

/// Starts the timeline with a record for `t`, whichever broker leads it.
pub fn produce(bootstrap: &str) {
    use std::io::{Read, Write};
    use std::sync::atomic::{AtomicU64, Ordering};

    use kafka_protocol::messages::produce_request::{PartitionProduceData, TopicProduceData};
    use kafka_protocol::messages::{ProduceRequest, RequestHeader};
    use kafka_protocol::protocol::{Encodable, StrBytes};

    // With an equal timestamp, a record would count as the retry of an earlier one.
    static CALLS: AtomicU64 = AtomicU64::new(0);
    let timestamp = CALLS.fetch_add(1, Ordering::Relaxed).to_be_bytes();
    // From the attributes on: no producer id, and one record without key, value or headers.
    let checked = [
        &[0; 6][..],
        &timestamp,
        &timestamp,
        &[0xff; 14],
        &[0, 0, 0, 1, 12, 0, 0, 0, 1, 1, 0],
    ]
    .concat();
    let length = checked.len() as u32 + 9;
    let crc = crc32c::crc32c(&checked);
    let front = [&[0; 8][..], &length.to_be_bytes(), &[0, 0, 0, 0, 2]].concat();
    let batch = [&front[..], &crc.to_be_bytes(), &checked].concat();
    let partition = PartitionProduceData::default().with_records(Some(batch.into()));
    let topic = TopicProduceData::default().with_name(StrBytes::from("t").into());
    let topics = vec![topic.with_partition_data(vec![partition])];
    let request = ProduceRequest::default()
        .with_acks(1)
        .with_topic_data(topics);
    let header = RequestHeader::default().with_request_api_version(3);
    let mut body = Vec::new();
    header.encode(&mut body, 1).expect("it fits");
    request.encode(&mut body, 3).expect("it fits");
    let broker = bootstrap.split(',').next().expect("an address");
    let mut stream = std::net::TcpStream::connect(broker).expect("it listens");
    let frame = [&(body.len() as u32).to_be_bytes()[..], &body].concat();
    stream.write_all(&frame).expect("it reads");
    stream.read_exact(&mut [0]).expect("it responds");
}

/// Each start of the command prints a line, and its child holds the pipe open until it is killed.
#[cfg(unix)]
#[test]
fn process_faults_reach_the_command_and_its_children() {
    use std::io::{BufRead, BufReader};

    let folder = tempfile::tempdir().unwrap();
    let faults = ["pause", "resume", "restart", "crash"]
        .iter()
        .zip([1, 2, 3, 20]);
    let timeline = faults
        .map(|(it, at)| format!("[[timeline]]\nat = '{at}00ms'\ndo = 'producer {it} real-app'\n"));
    let scenario = NO_PRODUCER.replace("9s", "2100ms") + &timeline.collect::<String>();
    std::fs::write(folder.path().join("faults.toml"), scenario).unwrap();
    let mut serve = Command::new(KDRILL)
        .args("serve faults.toml --format json -o report.json -- sh -c".split(' '))
        .arg("echo $KAFKA_BOOTSTRAP_SERVERS; sleep 600; echo survived")
        .current_dir(folder.path())
        .stdout(std::process::Stdio::piped())
        .stderr(std::process::Stdio::null())
        .spawn()
        .unwrap();
    let mut lines = BufReader::new(serve.stdout.take().unwrap()).lines();
    let bootstrap = lines.next().unwrap().unwrap();
    produce(&bootstrap);
    assert_eq!(lines.map(Result::unwrap).collect::<Vec<_>>(), [bootstrap]);
    assert_eq!(serve.wait().unwrap().code(), Some(0));
    let report = std::fs::read_to_string(folder.path().join("report.json")).unwrap();
    assert!(!report.contains("command-refused"), "{report}");
    assert!(report.contains("\"is_command_down\": true"), "{report}");
}

#[test]
fn notes_about_the_replaced_producer_are_left_out() {
    let notes = |options: &[&str]| {
        let mut serve = Command::new(KDRILL);
        serve.args(["serve", "zombie-librdkafka"]).args(options);
        let output = serve.args(["--", KDRILL, "--version"]).output();
        text(&output.expect("it runs").stderr)
            .matches("note: ")
            .count()
    };
    // Each of the two producers has two notes.
    assert_eq!((notes(&[]), notes(&["--as", "a"])), (4, 2));
}

/// The wrapper's child has lost its parent, and ignores the signal. All of them hold the pipe open.
#[cfg(target_os = "linux")]
#[test]
fn a_signal_reaches_the_command_and_its_children_end() {
    use std::io::{BufRead, BufReader};

    use rustix::process::{Pid, Signal, kill_process};

    let folder = tempfile::tempdir().unwrap();
    std::fs::write(folder.path().join("brokers.toml"), NO_PRODUCER).unwrap();
    for (signal, name, child) in [
        (Signal::TERM, "TERM", "(trap '' TERM; sleep 600 &)"),
        (Signal::INT, "INT", "true"),
    ] {
        let script = format!(
            "trap 'echo {name}; exit' {name}; {child}; echo ready; while :; do sleep 1; done"
        );
        let mut serve = Command::new(KDRILL)
            .args("serve brokers.toml -o report.txt -- sh -c".split(' '))
            .arg(script)
            .current_dir(folder.path())
            .stdin(std::process::Stdio::null())
            .stdout(std::process::Stdio::piped())
            .stderr(std::process::Stdio::null())
            .spawn()
            .unwrap();
        let mut lines = BufReader::new(serve.stdout.take().unwrap())
            .lines()
            .map(Result::unwrap);
        assert_eq!(lines.next().unwrap(), "ready");
        kill_process(Pid::from_child(&serve), signal).unwrap();
        assert_eq!(lines.collect::<Vec<_>>(), [name]);
        assert_eq!(serve.wait().unwrap().code(), Some(130));
    }
}

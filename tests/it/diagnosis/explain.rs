//! Tests looking up Kafka error messages with `kdrill explain`, `kdrill list TERM` and the picker's
//! search.

mod basis;
mod catalog;
mod evidence;
mod messages;
mod misleading;
mod reports;

use std::fs;
use std::io::Write;
use std::process::{Command, Stdio};

use kdrill::tui::frontend::picker::{self, Picker};
use kdrill::tui::state::msg::Msg;
use kdrill::tui::state::settings::Settings;
use ratatui::buffer::Buffer;
use ratatui::layout::Rect;
use serde_json::Value;

const EXPIRED: &str = "Expiring 1 record(s) for t-0:120001 ms has passed since batch creation";
const NO_METADATA: &str = "TimeoutException: Topic t not present in metadata after 60000 ms";

/// The exit code, and standard output followed by standard error.
pub(crate) fn kdrill(arguments: &[&str], input: &[u8]) -> (i32, String) {
    let mut child = Command::new(env!("CARGO_BIN_EXE_kdrill"))
        .args(arguments)
        .stdin(Stdio::piped())
        .stdout(Stdio::piped())
        .stderr(Stdio::piped())
        .spawn()
        .expect("it starts");
    // It may exit without reading.
    let _written = child.stdin.take().expect("a pipe").write_all(input);
    let output = child.wait_with_output().expect("it ends");
    let text = String::from_utf8([output.stdout, output.stderr].concat()).expect("text");
    (output.status.code().expect("an exit code"), text)
}

/// The `errors` of `kdrill explain --format json`.
pub(crate) fn errors(arguments: &[&str], input: &[u8]) -> Vec<Value> {
    let (code, text) = kdrill(&[&["explain", "--format=json"], arguments].concat(), input);
    let json: Value = serde_json::from_str(&text).unwrap_or_else(|_| panic!("{text}"));
    let errors = json["errors"].as_array().expect("a list").clone();
    assert_eq!(code, i32::from(errors.is_empty()));
    assert_eq!(json["recognized"], !errors.is_empty());
    errors
}

pub(crate) fn explained(text: &str) -> Vec<Value> {
    errors(&["-"], text.as_bytes())
}

pub(crate) fn column<'a>(rows: &'a [Value], key: &str) -> Vec<&'a str> {
    rows.iter().filter_map(|it| it[key].as_str()).collect()
}

pub(crate) fn causes<'a>(error: &'a Value, key: &str) -> Vec<&'a str> {
    column(error["causes"].as_array().expect("a list"), key)
}

/// The first error in `message`, with `properties` as the client's file.
pub(crate) fn with_file(message: &str, properties: &str) -> Value {
    errors(&[message, "--properties", "-"], properties.as_bytes()).remove(0)
}

#[test]
fn the_explanation_the_list_and_the_picker_lead_to_the_same_scenarios() {
    let timeouts = ["advertised-address", "dead-leader", "full-buffer"];
    let table: [(&str, &[&str]); 6] = [
        (NO_METADATA, &["no-metadata", "bootstrap-dns"]),
        (EXPIRED, &timeouts),
        (
            "Local: Message timed out",
            &["advertised-address", "no-metadata"],
        ),
        ("ProducerFencedException", &["txn-timeout-tv1", "shared-id"]),
        ("NOT_ENOUGH_REPLICAS", &["min-isr", "min-isr-equals-rf"]),
        ("RecordTooLargeException", &["too-large"]),
    ];
    for (text, expected) in table {
        let found = explained(text);
        assert!(
            causes(&found[0], "scenario").starts_with(expected),
            "{text}"
        );

        let (_, list) = kdrill(&["list", text], b"");
        let rows = list.lines().filter_map(|it| it.strip_prefix("  "));
        let names = rows.filter_map(|it| it.split(' ').next().filter(|it| !it.is_empty()));
        let listed: Vec<_> = names.collect();
        assert!(listed.starts_with(expected), "{list}");

        let mut picker = Picker::new(Settings::default().looks());
        picker::update(&mut picker, Msg::Paste(text.to_owned()));
        let picked: Vec<_> = picker.matching().iter().map(|it| &it.name).collect();
        assert_eq!(picked, listed);
    }
}

#[test]
fn the_picker_shows_the_arguments_that_produce_the_error() {
    let mut picker = Picker::new(Settings::default().looks());
    picker::update(&mut picker, Msg::Paste("_MSG_TIMED_OUT".to_owned()));
    let mut buffer = Buffer::empty(Rect::new(0, 0, 120, 36));
    picker::draw(&mut buffer, &picker);
    let screen: String = buffer
        .content
        .iter()
        .map(|it| it.symbol().to_owned())
        .collect();
    assert!(screen.contains("likely causes"), "{screen}");
    assert!(
        screen.contains("producer.app.client=librdkafka"),
        "{screen}"
    );
}

#[test]
fn the_picker_finds_the_root_of_a_long_stack_trace() {
    let frames = "\tat a.B.c(B.java:1)\n".repeat(500);
    let trace = format!("KafkaProducerException\n{frames}Caused by: {NO_METADATA}");
    let mut picker = Picker::new(Settings::default().looks());
    picker::update(&mut picker, Msg::Paste(trace));
    assert_eq!(picker.matching()[0].name, "no-metadata");
}

#[test]
fn the_list_searches_words_and_parts_of_names() {
    let (code, list) = kdrill(&["list", "EXPIRED", "certificate"], b"");
    assert!(code == 0 && list.contains("expired-certificate") && !list.contains("hot-key"));
    assert!(
        kdrill(&["list", "BufferExhau"], b"")
            .1
            .contains("full-buffer")
    );
    assert_eq!(kdrill(&["list", "zebra"], b"").0, 1);
}

#[test]
fn a_message_given_to_another_command_points_to_explain() {
    let secret = "Connection to node -1 (a/10.0.0.1:9092) failed, password=hunter2hunter2";
    for arguments in [
        &[EXPIRED][..],
        &[secret],
        &["show", "ProducerFencedException"],
    ] {
        let (code, text) = kdrill(arguments, b"");
        assert!(code == 2 && text.contains("kdrill explain"), "{text}");
        assert!(!text.contains("hunter2"), "{text}");
    }
    assert!(
        kdrill(&["queue-ful"], b"")
            .1
            .contains("did you mean `queue-full`")
    );
}

#[test]
fn a_field_of_a_python_error_is_no_topic() {
    let errors =
        explained(r#"KafkaError{code=_MSG_TIMED_OUT,val=-192,str="Local: Message timed out"}"#);
    assert!(causes(&errors[0], "command")[0].ends_with("-t TOPIC"));
}

#[test]
fn a_brokers_rejection_rules_out_the_clients_own_limit() {
    let message =
        "The request included a message larger than the max message size the server will accept";
    let error = with_file(message, "max.request.size=5242880");
    assert_eq!(
        causes(&error, "id"),
        ["topic-size-limit", "batch-size-limit"]
    );
    assert_eq!(causes(&error, "verdict")[0], "likely");
}

#[test]
fn the_timeout_in_an_error_message_identifies_the_setting_and_its_value() {
    let old = "Expiring 2 record(s) for t-0: 30031 ms has passed since last append";
    let python = "containing 1 record(s) expired: 45 seconds have passed since last append";
    let own = &EXPIRED.replace("120001", "15003");
    for (text, name, value, is_default) in [
        (EXPIRED, "delivery.timeout.ms", 120_000, true),
        (own, "delivery.timeout.ms", 15_000, false),
        (old, "request.timeout.ms", 30_000, true),
        (python, "request.timeout.ms", 45_000, false),
        (NO_METADATA, "max.block.ms", 60_000, true),
    ] {
        let found = explained(text);
        let [setting] = &found[0]["settings"].as_array().expect("a list")[..] else {
            panic!("not one setting: {text}");
        };
        assert_eq!(setting["name"], name, "{text}");
        assert_eq!(setting["value"], value, "{text}");
        assert_eq!(setting["is_default"], is_default, "{text}");
    }
}

#[test]
fn an_explanation_says_whether_the_record_was_stored() {
    for (text, answer) in [
        (NO_METADATA, "no"),
        (EXPIRED, "maybe"),
        ("NOT_ENOUGH_REPLICAS", "no"),
        ("NOT_ENOUGH_REPLICAS_AFTER_APPEND", "yes"),
    ] {
        assert_eq!(explained(text)[0]["stored"]["answer"], answer, "{text}");
    }
}

#[test]
fn a_configuration_rules_causes_out_or_moves_them_up() {
    for file in [
        "acks=1",
        "request.required.acks=1\nqueue.buffering.max.ms=5",
    ] {
        let error = with_file(EXPIRED, file);
        assert_eq!(error["ruled_out"][0]["id"], "replicas-down", "{file}");
        assert!(!causes(&error, "id").contains(&"replicas-down"));
    }
    let error = with_file(NO_METADATA, "bootstrap.servers=b-1.example.com:9094");
    assert_eq!(causes(&error, "id")[0], "tls-missing");
    assert!(causes(&error, "reason")[0].contains("security.protocol=PLAINTEXT"));
    let error = with_file("ProducerFencedException", "transactional.id=orders");
    assert_eq!(causes(&error, "id")[0], "shared-id");
}

#[test]
fn a_number_that_disagrees_with_the_file_is_pointed_out() {
    let conflict =
        |message, file| with_file(message, file)["settings"][0]["conflicts_with"].as_u64();
    assert_eq!(
        conflict(EXPIRED, "delivery.timeout.ms=300000"),
        Some(300_000)
    );
    assert_eq!(conflict(EXPIRED, "acks=all"), None);
    // Java raises an unset delivery.timeout.ms to linger.ms + request.timeout.ms.
    let raised = "request.timeout.ms=200000\nlinger.ms=100";
    assert_eq!(conflict(EXPIRED, raised), Some(200_100));
    let late = "Application maximum poll interval (300000ms) exceeded by 12ms";
    let consumer = "group.id=a\nmax.poll.interval.ms=900000";
    assert_eq!(conflict(late, consumer), Some(900_000));
}

#[test]
fn a_log_lists_each_error_once_with_the_root_first() {
    let retry = "[2026-01-01 10:00:00,000] WARN Got error produce response with correlation id 7 on \
        topic-partition t-0, retrying (9 attempts left). Error: NOT_ENOUGH_REPLICAS\n";
    let log = format!("started\n{EXPIRED}\n{}{EXPIRED}\n", retry.repeat(40));
    let found = explained(&log);
    assert_eq!(
        column(&found, "id"),
        ["not-enough-replicas", "batch-expired"]
    );
    assert_eq!([&found[0]["count"], &found[0]["line"]], [40, 3]);
    assert_eq!([&found[1]["count"], &found[1]["line"]], [2, 2]);
    assert_eq!(causes(&found[1], "id")[0], "replicas-down");
}

#[test]
fn the_warnings_before_a_timeout_decide_its_first_cause() {
    for (warning, cause) in [
        (
            "Connection to node -1 (b/10.0.0.1:9092) could not be established.",
            "bootstrap-unreachable",
        ),
        (
            "Bootstrap broker b:9094 (id: -1 rack: null) disconnected",
            "tls-missing",
        ),
        (
            "correlation id 3 : {t=UNKNOWN_TOPIC_OR_PARTITION}",
            "topic-missing",
        ),
    ] {
        let found = explained(&format!("{warning}\n{NO_METADATA}"));
        let timeout = found
            .iter()
            .find(|it| it["id"] == "no-metadata")
            .expect(warning);
        assert_eq!(causes(timeout, "id")[0], cause);
        assert_eq!(causes(timeout, "verdict")[..2], ["likely", "possible"]);
    }
}

#[test]
fn arguments_stdin_and_files_in_any_encoding_are_all_explained() {
    let folder = tempfile::tempdir().expect("a folder");
    let path = folder.path().join("my app.log");
    let name = path.to_str().expect("text");
    let text = format!("first\r\n{EXPIRED}\r\n");
    let marked = format!("\u{feff}{text}");
    let wide = marked.encode_utf16().flat_map(u16::to_le_bytes).collect();
    let latin = [b"f\xfcr\n", EXPIRED.as_bytes()].concat();
    let with_hole = [&[0; 9_000][..], text.as_bytes()].concat();
    for bytes in [text.clone().into_bytes(), wide, latin, with_hole] {
        fs::write(&path, bytes).expect("it is written");
        let found = errors(&[name, name], b"");
        assert_eq!(column(&found, "id"), ["batch-expired"]);
        assert_eq!(found[0]["file"], name);
        assert_eq!([&found[0]["line"], &found[0]["count"]], [2, 2]);
    }
    let words: Vec<_> = "Connection to node -1 could not be established"
        .split(' ')
        .collect();
    assert_eq!(column(&errors(&words, b""), "id"), ["connection-refused"]);
    assert_eq!(
        column(&errors(&[], EXPIRED.as_bytes()), "id"),
        ["batch-expired"]
    );
}

#[test]
fn unusable_input_is_refused_with_its_reason() {
    let binary: Vec<u8> = (0..=255).cycle().take(5_000).collect();
    let huge = vec![b'a'; (64 << 20) + 1];
    let cases: [(&[&str], &[u8], &str); 10] = [
        (&["logs/NOT_ENOUGH_REPLICAS"], b"", "cannot be read"),
        (&["ProducerFencedException.log"], b"", "cannot be read"),
        (&["my ProducerFencedException.txt"], b"", "cannot be read"),
        (&["Cargo.toml", "ProducerFenced"], b"", "cannot be read"),
        (&["src"], b"", "folder"),
        (&["-"], b" \n", "nothing to explain"),
        (&["-"], &binary, "not a text file"),
        (&["-"], &huge, "64 MiB"),
        (&["-", "--properties", "-"], b"acks=1", "both"),
        (&[EXPIRED, "--properties", "-"], b"acks=some", "acks"),
    ];
    for (arguments, input, reason) in cases {
        let (code, text) = kdrill(&[&["explain"], arguments].concat(), input);
        assert!(code == 2 && text.contains(reason), "{arguments:?}: {text}");
    }
}

#[test]
fn secrets_and_control_characters_are_not_printed() {
    let message =
        "password=hunter2a \u{1b}]0;x\u{7} Expiring 1\u{7} record(s) for t-0 token=hunter2b";
    let file = "security.protocol=SASL_SSL\nssl.key.password=hunter2c\n\
        bootstrap.servers=sasl://me:hunter2d@x.servicebus.windows.net:9093\n\
        sasl.jaas.config=a.B required username=\"u\" password=\"hunter2e\";";
    for format in ["text", "json"] {
        let arguments = ["explain", message, "--properties", "-", "--format", format];
        let (code, text) = kdrill(&arguments, file.as_bytes());
        assert!(code == 0 && !text.contains("hunter2"), "{text}");
        assert!(!text.contains(['\u{1b}', '\u{7}']), "{text}");
    }
}

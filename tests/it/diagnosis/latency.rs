//! Tests latency by record, and late records as an outcome, in reports, comparisons and panes.

mod generated;
mod proof;

use serde_json::Value;

use crate::support::sandbox::Sandbox;

const FREEZE: &str = "scenario = { title = 't', duration = '60s' }
cluster.brokers = 1
topic = [{ name = 't' }]
producer = [{ name = 'app', load = [{ topic = 't', rate = 1000, value.bytes = 100 }] }]
timeline = [{ at = '20s', do = 'broker pause 1 --for 6s' }]
";

/// Four instances of `job` fill the disk queue from 5 s on, and `pay` waits in it.
const NEIGHBOURS: &str = "scenario = { title = 't', duration = '15s' }
cluster = { brokers = 1, append-rate = '1MB/s' }
topic = [{ name = 't' }]
[[producer]]
name = 'job'
count = 4
config = { batch.size = 131072, buffer.memory = 1048576 }
load = [{ topic = 't', rate = [{ from = '5s', rate = 'max' }] }]
[[producer]]
name = 'pay'
load = [{ topic = 't', rate = 50, value.bytes = 100 }]
";

fn with(text: &str) -> Sandbox {
    let sandbox = Sandbox::empty();
    sandbox.write("s.toml", text);
    sandbox
}

fn report(text: &str, flags: &str) -> Value {
    with(text)
        .run(&format!("run s.toml --format json {flags}"), 0)
        .json()
}

#[track_caller]
fn assert_near(value: &Value, expected: f64) {
    let ratio = value.as_f64().expect("a number") / expected;
    assert!((0.95..=1.05).contains(&ratio), "{value} is not {expected}");
}

/// The slowest 1% of 60 s are sent in the first 0.6 s of the pause, and wait at least 5.4 s. All
/// records of the pause but those of its last 0.1 s are late.
#[test]
fn a_stall_shows_in_the_p99_and_the_result_for_any_client_and_linger() {
    for set in [
        "config.linger.ms=5",
        "config.linger.ms=50",
        "client=librdkafka",
    ] {
        let report = report(
            FREEZE,
            &format!("--replay-budget 0 --set producer.app.{set}"),
        );
        assert_near(&report["record_latency"]["app"]["p99_ms"], 5_400.0);
        assert_near(&report["totals"]["records_late"], 5_900.0);
        let result = report["answer"]["result"].as_str().unwrap();
        assert!(
            result.contains("records of app") && !result.contains("none harmed"),
            "{result}"
        );
    }
}

/// At 25 s, the slowest 1% were sent in the first 0.25 s of the pause.
#[test]
fn waiting_records_count_at_their_age() {
    let latency = &report(FREEZE, "--until 25s")["record_latency"]["app"];
    assert_near(&latency["p99_ms"], 4_750.0);
    assert_near(&latency["records_late_pending"], 4_900.0);
}

/// The queue is full 0.1 s into the pause, and the application keeps all later records.
#[test]
fn a_refused_record_that_is_sent_again_counts_once_from_its_first_call() {
    let flags = "--replay-budget 0 --set producer.app.client=librdkafka --set producer.app.load.1.on-refused=spill \
        --set producer.app.config.queue.buffering.max.messages=100 --until 25s";
    let latency = &report(FREEZE, flags)["record_latency"]["app"];
    assert_near(&latency["records"], 25_000.0);
    assert_near(&latency["p99_ms"], 4_750.0);
}

#[test]
fn start_up_linger_distance_and_polling_make_no_record_late() {
    for client in ["java", "librdkafka"] {
        for set in [
            "producer.app.config.enable.idempotence=true",
            "producer.app.config.linger.ms=2000",
            "producer.app.load.1.rate=1",
            "cluster.link.rtt=150ms",
        ] {
            let flags = format!("--until 19s --set producer.app.client={client} --set {set}");
            assert_eq!(
                report(FREEZE, &flags)["totals"]["records_late"],
                0,
                "{flags}"
            );
        }
    }
}

#[test]
fn a_stall_has_a_tested_cause_only_if_it_lasts_seconds() {
    let replay = |length| report(&FREEZE.replace("6s", length), "")["answer"]["replay"].clone();
    assert!(replay("800ms").is_null());
    assert_eq!(
        replay("3s"),
        "Without `broker pause 1 --for 3s` at 20.0 s, no record is late."
    );
}

#[test]
fn an_expectation_on_batches_keeps_its_verdict_and_gets_the_value_by_record() {
    let expecting = |kind| {
        with(&format!(
            "{FREEZE}expect = [{{ metric = 'producer.*.kdrill-{kind}-latency-p99-ms', below = 100 }}]"
        ))
    };
    let report = expecting("ack").run("run s.toml --format json", 0).json();
    let description = report["expectations"][0]["description"].as_str().unwrap();
    assert!(description.contains("by record it is 5"), "{description}");
    assert_eq!(report["caveats"][0]["kind"], "latency-by-batch");
    expecting("record").run("run s.toml --headless", 1);
}

#[test]
fn a_comparison_shows_the_delay_that_a_change_removes() {
    let printed = with(FREEZE).run("diff s.toml --b 'timeline=[]' --headless", 1);
    printed.has("p99 5.4 s →").has("late 5,9");
}

#[test]
fn the_report_names_the_delayed_service_first_and_a_warning_once_per_service() {
    let report = report(NEIGHBOURS, "");
    let result = report["answer"]["result"].as_str().unwrap();
    assert!(
        result.find("of pay").unwrap() < result.find("of job").unwrap(),
        "{result}"
    );
    let printed = with(NEIGHBOURS)
        .run("run s.toml --headless", 0)
        .has("3 more instances of `job`");
    assert_eq!(printed.out.matches("buffer-bound, from").count(), 1);
}

#[test]
fn the_summary_marks_a_delayed_producer_and_the_wait_ratio_stays() {
    let sandbox = with(NEIGHBOURS);
    for size in ["80x24", "120x36", "200x50"] {
        for (at, is_late) in [("4s", false), ("12s", true)] {
            sandbox.run(
                &format!("shot s.toml --at {at} --size {size} -o {at}{size}.txt"),
                0,
            );
            let screen = sandbox.read(&format!("{at}{size}.txt"));
            let is_marked = screen.contains("latency  ✗") || screen.contains("latency  ▲");
            assert_eq!(is_marked, is_late, "{screen}");
            assert!(screen.contains("2 bufferpool-wait-ratio"), "{screen}");
        }
    }
}

/// Only the 100 records/s of the last 2 s, after the crash, were due and not sent.
#[test]
fn a_rate_step_at_max_leaves_no_records_unsent() {
    for key in ["'none'", "{ uniform = 5 }"] {
        let text = format!(
            "scenario = {{ title = 't', duration = '6s' }}
            cluster = {{ brokers = 1, append-rate = '1MB/s' }}
            topic = [{{ name = 't' }}]
            timeline = [{{ at = '4s', do = 'producer crash app' }}]
            [[producer]]
            name = 'app'
            config.buffer.memory = 65536
            [[producer.load]]
            topic = 't'
            key = {key}
            rate = [{{ from = '1s', rate = 'max' }}, {{ from = '2s', rate = 100 }}]"
        );
        assert_eq!(
            report(&text, "--until 1500ms")["totals"]["records_unsent"],
            0
        );
        assert_near(&report(&text, "")["totals"]["records_unsent"], 200.0);
    }
}

/// One thread waits for each acknowledgement, so only one record is in the client during the pause.
/// The 59 that arrive in its first 5.9 s are late before `send()`, and a few more while they drain.
#[test]
fn a_backlog_counts_as_late_although_it_is_discarded_or_waits_behind_retries() {
    let open = FREEZE.replace("rate = 1000", "rate = 1000, pacing = 'open'");
    let late = |report: &Value| report["record_latency"]["app"]["records_late_before_send"].clone();
    // One batch fills the buffer, so records wait from 20 s, and are late 0.11 s after that.
    let tiny = "--set producer.app.config.buffer.memory=16384";
    // A crash discards the backlog, and a lower rate only keeps it from growing.
    for command in ["rate app 0", "producer crash app"] {
        let added = format!("{tiny} --set \"timeline.2={{at='25s', do='{command}'}}\"");
        assert_near(&late(&report(&open, &added)), 4_890.0);
    }
    let retried = report(
        &open,
        &format!("{tiny} --set max.block.ms=0 --set producer.app.load.1.on-refused=retry"),
    );
    assert!(late(&retried).as_u64() >= Some(5_890));
    assert_near(&retried["totals"]["records_acked"], 60_000.0);
}

#[test]
fn a_load_that_pauses_sends_only_the_records_of_its_steps() {
    let steps =
        "rate = [{ rate = 1000 }, { from = '10s', rate = 0 }, { from = '50s', rate = 1000 }]";
    for client in ["java", "librdkafka"] {
        let report = report(
            &FREEZE.replace("rate = 1000", steps),
            &format!("--set producer.app.client={client}"),
        );
        assert_near(&report["totals"]["records_acked"], 20_000.0);
    }
}

#[test]
fn the_backlog_of_an_open_load_is_named_beside_its_latency() {
    let load = "rate = 10, pacing = 'open', await = 'each'";
    let expect = "expect = [{ metric = 'producer.app.kdrill-record-latency-p99-ms', below = 100 }]";
    let text = FREEZE.replace("rate = 1000", load);
    let whole = with(&(text.clone() + expect))
        .run("run s.toml --format json", 3)
        .json();
    // Each takes 6.2 ms of its 100 ms, so 59 / (1 − 0.062) = 63.
    assert_near(
        &whole["record_latency"]["app"]["records_late_before_send"],
        63.0,
    );
    assert!(
        whole["answer"]["result"]
            .as_str()
            .unwrap()
            .contains("Late before send()")
    );
    assert!(
        whole["expectations"][0]["observed"]
            .as_str()
            .unwrap()
            .contains("held up before send()")
    );
    assert_near(
        &report(&text, "--until 25s")["record_latency"]["app"]["records_late_before_send"],
        49.0,
    );
    with(&text)
        .run("diff s.toml --b 'timeline=[]' --headless", 1)
        .has("late before send() 6");
}

#[test]
fn a_sweep_by_short_name_fails_every_linger_during_a_stall() {
    let expect = "expect = [{ metric = 'producer.app.kdrill-record-latency-p99-ms', below = 100 }]";
    let sandbox = with(&format!("{FREEZE}{expect}"));
    for linger in ["5ms", "50ms"] {
        sandbox
            .run(&format!("sweep s.toml --vary linger.ms={linger}"), 0)
            .has("0/1");
    }
}

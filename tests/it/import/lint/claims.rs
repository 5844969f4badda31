//! Tests each claim of `kdrill lint` about time and attempts against a simulation of the same file.

use regex::Regex;
use serde_json::Value;

use crate::support::sandbox::Sandbox;

/// An upper bound in seconds for one request and its response, over the default link of 1 ms.
const ROUND_TRIP: f64 = 0.003;
/// The time in seconds at which the record under test is sent.
const SENT: f64 = 3.0;
/// A time that lint prints.
const TIME: &str = r"([\d.]+ m?s)";

const JAVA: &[&str] = &[
    "",
    "retries=0",
    "retries=3",
    "retries=2 acks=1",
    "retries=8 retry.backoff.ms=300 retry.backoff.max.ms=2000",
    "retries=4 retry.backoff.ms=2000",
    "retries=50 request.timeout.ms=1000 delivery.timeout.ms=9000",
];
const LIBRDKAFKA: &[&str] = &[
    "message.timeout.ms=130000",
    "retries=0 message.timeout.ms=20000",
    "retries=3",
    "retries=2 enable.idempotence=true message.timeout.ms=200000",
    "retries=8 retry.backoff.ms=300 retry.backoff.max.ms=2000 message.timeout.ms=70000",
    "retries=50 socket.timeout.ms=4000 message.timeout.ms=9000",
];

/// A configuration file with its explanation.
struct Linted {
    sandbox: Sandbox,
    /// The keys of the `[[producer]]` table that choose the client.
    client: String,
    text: String,
}

impl Linted {
    fn new((client, version): (&str, &str), settings: &str, load: &str) -> Self {
        let sandbox = Sandbox::empty();
        sandbox.write("p.properties", settings.replace(' ', "\n"));
        let line = format!("p.properties --client {client} --version {version} {load}");
        let text = sandbox.lint(&line).out;
        Self {
            sandbox,
            client: format!("client = '{client}'\nversion = '{version}'"),
            text: text.split_whitespace().collect::<Vec<_>>().join(" "),
        }
    }

    fn claim(&self, pattern: &str) -> Option<String> {
        let found = Regex::new(&pattern.replace("TIME", TIME)).expect("a pattern");
        Some(found.captures(&self.text)?[1].to_owned())
    }

    #[track_caller]
    fn number(&self, pattern: &str) -> f64 {
        let text = self.claim(pattern).expect(&self.text);
        text.parse().expect("a number")
    }

    /// The seconds that round to the printed time.
    #[track_caller]
    fn seconds(&self, pattern: &str) -> [f64; 2] {
        let text = self.claim(pattern).expect(&self.text);
        let (number, unit) = text.split_once(' ').expect("a unit");
        let half = if number.contains('.') { 0.05 } else { 0.5 };
        let scale = if unit == "ms" { 0.001 } else { 1.0 };
        [-half, half].map(|it| (number.parse::<f64>().expect("a number") + it) * scale)
    }

    #[track_caller]
    fn assert_within(&self, observed: f64, [least, most]: [f64; 2]) {
        assert!(
            (least..=most).contains(&observed),
            "{observed} is not in {least}..{most}\n{}",
            self.text
        );
    }

    /// Writes a scenario with three brokers. Broker 1 leads `t-0`.
    fn write(&self, seconds: f64, partitions: u32, fault: &str, producer: &str) {
        let leaders: Vec<_> = (0..partitions).map(|it| 1 + it % 3).collect();
        let timeline = match fault {
            "" => String::new(),
            fault => format!("timeline = [{{ at = '2s', do = '{fault}' }}]"),
        };
        let scenario = format!(
            "scenario = {{ format = 1, title = 't', duration = '{seconds:.0}s', sample = '1s' }}
            cluster = {{ brokers = 3, config.replica.lag.time.max.ms = 100000 }}
            topic = [{{ name = 't', partitions = {partitions}, replication-factor = 2, leaders = {leaders:?} }}]
            {timeline}
            [[producer]]
            name = 'p'
            config-file = 'p.properties'
            {}
            {producer}",
            self.client
        );
        self.sandbox.write("run.toml", scenario);
    }

    /// The events of these kinds.
    fn events(&self, kinds: &str) -> Vec<Value> {
        let line = format!("run run.toml --trace - --trace-kind {kinds}");
        let trace = self.sandbox.run(&line, 0).out;
        let events = trace.lines().map(serde_json::from_str);
        events.collect::<Result<_, _>>().expect("JSON lines")
    }

    /// The retries and the failure of one record that is sent during `fault`.
    fn attempts(&self, fault: &str) -> Vec<Value> {
        let script = "script = [{ do = 'produce t value=a await=true' }, \
            { at = '3s', do = 'produce t value=b await=true' }]";
        self.write(
            SENT + self.expiry()[1] + self.lateness() + 3.0,
            1,
            fault,
            script,
        );
        let events = self.events("batch-retried,batch-failed");
        let last = events.last().map(|it| &it["kind"]);
        assert_eq!(last, Some(&"batch-failed".into()), "{fault}: {}", self.text);
        events
    }

    fn expiry(&self) -> [f64; 2] {
        self.seconds("expires after TIME")
    }

    /// How much a reconnect backoff can delay the expiry.
    fn lateness(&self) -> f64 {
        let late = "up to TIME later";
        self.claim(late).map_or(0.0, |_| self.seconds(late)[1])
    }

    /// librdkafka looks for timeouts once a second.
    #[track_caller]
    fn assert_expired(&self, events: &[Value], lateness: f64) {
        let [least, most] = self.expiry();
        let failed = at(&events[events.len() - 1]);
        self.assert_within(failed - SENT, [least, most + 1.0 + lateness]);
    }
}

fn at(event: &Value) -> f64 {
    event["at_seconds"].as_f64().expect("a time")
}

fn grid() -> impl Iterator<Item = Linted> {
    let java = JAVA.iter().map(|it| (("java", "4.3"), *it));
    let librdkafka = LIBRDKAFKA.iter().map(|it| (("librdkafka", "2.16"), *it));
    // Before 3.7 the backoff is constant.
    let old = [(("java", "3.6"), "retries=3")];
    let all = java.chain(librdkafka).chain(old);
    all.map(|(client, settings)| Linted::new(client, settings, ""))
}

fn inject(error: &str) -> String {
    format!("inject {error} --partition t-0 --count 1000")
}

#[test]
fn a_persistent_error_uses_the_stated_attempts_and_time() {
    let mut findings = 0;
    for lint in grid() {
        let events = lint.attempts(&inject("NOT_ENOUGH_REPLICAS"));
        if lint.claim(r"allows (\d+) attempt").is_none() {
            lint.assert_expired(&events, 0.0);
            continue;
        }
        findings += 1;
        let attempts = lint.number(r"allows (\d+) attempt");
        lint.assert_within(events.len() as f64, [attempts; 2]);
        if attempts > 1.0 {
            let [least, _] = lint.seconds("fails a batch after TIME");
            let [_, most] = lint.seconds("TIME, although");
            let lasted = at(&events[events.len() - 1]) - at(&events[0]);
            lint.assert_within(lasted, [least, most + attempts * ROUND_TRIP]);
        }
    }
    // All but the two files without `retries`, and the two with retries=50.
    assert_eq!(findings, JAVA.len() + LIBRDKAFKA.len() + 1 - 4);
}

#[test]
fn a_leader_change_uses_retries_only_where_lint_says_so() {
    for (client, settings, counts) in [
        (("java", "4.3"), "retries=2", true),
        (
            ("librdkafka", "2.16"),
            "retries=2 message.timeout.ms=9000",
            false,
        ),
        (
            ("librdkafka", "2.16"),
            "retries=0 message.timeout.ms=9000",
            false,
        ),
    ] {
        let lint = Linted::new(client, settings, "");
        let events = lint.attempts(&inject("NOT_LEADER_OR_FOLLOWER"));
        assert_eq!(lint.text.contains("retried beyond the limit"), !counts);
        if counts {
            assert_eq!(events.len(), 3);
        } else {
            assert!(events.len() > 3);
            lint.assert_expired(&events, 0.0);
        }
    }
}

#[test]
fn a_batch_without_a_response_is_sent_as_often_as_stated() {
    for lint in grid() {
        let events = lint.attempts("responses swallow 1 --count 1000");
        let most = match lint.claim("sent (only once)") {
            Some(_) => 1.0,
            None => lint.number(r"sent at most (\d+) times"),
        };
        // The counter includes the first record. Lint assumes the shortest backoffs, so a run may
        // lack the last attempt.
        let is_java = lint.text.contains("Java");
        let metric = if is_java {
            "record-send-total"
        } else {
            "txmsgs"
        };
        let sent = format!(
            "{{metric='producer.p.{metric}',between=[{most},{}]}}",
            most + 1.0
        );
        let line = format!("run run.toml --replay-budget 0 --set \"expect=[{sent}]\"");
        lint.sandbox.run(&line, 0);
        let [least, longest] = lint.seconds("request times out after TIME");
        if longest < lint.expiry()[0] {
            lint.assert_within(at(&events[0]) - SENT, [least, longest + 1.0]);
        }
    }
}

#[test]
fn a_batch_without_a_connection_expires_whatever_retries_is() {
    for lint in grid() {
        let events = lint.attempts("link refuse p 1");
        assert_eq!(events.len(), 1, "{}", lint.text);
        lint.assert_expired(&events, lint.lateness());
    }
}

#[test]
fn acks_0_is_never_sent_twice() {
    for client in [("java", "4.3"), ("librdkafka", "2.16")] {
        let lint = Linted::new(client, "acks=0 retries=3", "");
        assert!(lint.text.contains("never sent twice") && !lint.text.contains("allows 4"));
        assert!(!lint.text.contains("duplicate"));
        let load = "load = [{ topic = 't', rate = 2 }]";
        lint.write(9.0, 1, &inject("NOT_LEADER_OR_FOLLOWER"), load);
        assert!(lint.events("batch-retried").is_empty());
    }
}

#[test]
fn a_broker_waits_for_replication_as_long_as_stated() {
    let settings = "request.timeout.ms=4000 retries=0";
    let lint = Linted::new(("librdkafka", "2.16"), settings, "");
    let events = lint.attempts("link cut 1 2");
    let waited = at(&events[0]) - SENT;
    lint.assert_within(waited, lint.seconds("broker waits up to TIME"));
}

#[test]
fn the_buffer_lasts_and_send_blocks_as_long_as_stated() {
    for (client, settings, rate, bytes) in [
        (
            ("java", "4.3"),
            "buffer.memory=2000000 max.block.ms=2000",
            500,
            1024,
        ),
        (
            ("java", "4.3"),
            "buffer.memory=900000 batch.size=4000 max.block.ms=700",
            900,
            300,
        ),
        (
            ("librdkafka", "2.16"),
            "queue.buffering.max.messages=2000",
            500,
            100,
        ),
        (
            ("librdkafka", "2.16"),
            "queue.buffering.max.kbytes=1000",
            300,
            1024,
        ),
    ] {
        let load = format!("--rate {rate} --value-bytes {bytes} --partitions 1");
        let lint = Linted::new(client, settings, &load);
        let load = format!("load = [{{ topic = 't', rate = {rate}, value.bytes = {bytes} }}]");
        lint.write(9.0, 1, "link cut p *", &load);
        let events = lint.events("pool-exhausted,record-refused");
        let [least, most] = lint.seconds("TIME of this load");
        // Five requests in flight hold batches that are only partly filled.
        let unfilled = lint.claim(r"a batch holds (\d+)").map_or(0.0, |_| {
            5.0 * lint.number(r"a batch holds (\d+)") / f64::from(rate)
        });
        lint.assert_within(at(&events[0]) - 2.0, [least - unfilled, most]);
        if client.0 == "java" {
            let refused = events.iter().find(|it| it["kind"] == "record-refused");
            let blocked = at(refused.unwrap()) - at(&events[0]);
            lint.assert_within(blocked, lint.seconds("combined limit is TIME"));
        }
    }
}

#[test]
fn batches_have_about_the_stated_size() {
    for (client, linger, partitions) in [
        (("java", "4.3"), 5, 1),
        (("java", "4.3"), 20, 6),
        (("java", "4.3"), 200, 3),
        (("librdkafka", "2.16"), 5, 1),
        (("librdkafka", "2.16"), 50, 6),
    ] {
        let load = format!("--rate 1000 --partitions {partitions}");
        let lint = Linted::new(client, &format!("linger.ms={linger}"), &load);
        let about = r"about (\d+) (?:records|accumulate)";
        let records = match lint.claim(about) {
            Some(_) => lint.number(about),
            None => lint.number(r"a batch holds (\d+)"),
        };
        // A record has about 10 bytes of overhead, and a batch 61.
        let [least, most] = [-1.0, 1.0].map(|it| 61.0 + (records + it) * 1034.0);
        let metric = match client.0 {
            "java" => "batch-size-avg",
            _ => "topic.t.batchsize.avg",
        };
        let producer = format!(
            "load = [{{ topic = 't', rate = 1000, key.uniform = 9999, value.bytes = 1024 }}]
            [[expect]]
            metric = 'producer.p.{metric}'
            between = [{least}, {most}]"
        );
        lint.write(3.0, partitions, "", &producer);
        lint.sandbox.run("run run.toml --replay-budget 0", 0);
    }
}

#[test]
fn an_open_transaction_is_aborted_as_stated() {
    let settings = "transactional.id=x transaction.timeout.ms=14000";
    let lint = Linted::new(("java", "4.3"), settings, "");
    let script = "script = [{ do = 'init_transactions' }, { do = 'begin_transaction' }, \
        { at = '3s', do = 'produce t value=a' }]";
    lint.write(40.0, 1, "", script);
    let [least, most] = lint.seconds("aborted after TIME");
    let [_, period] = lint.seconds("checked every TIME");
    let aborted = at(&lint.events("marker-written")[0]) - SENT;
    lint.assert_within(aborted, [least, most + period]);
}

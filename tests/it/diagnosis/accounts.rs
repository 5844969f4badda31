//! The accounts of producers, groups and partitions: what counts as unsent, as lag and as a stall.

mod outlook;
mod properties;

use std::fmt::Write;

use serde_json::Value;

use crate::support::sandbox::Sandbox;

const NO_CHANGE: &str = "No change is needed";
const LIBRDKAFKA: &str = "client = 'librdkafka', config.linger.ms = 5";
const SYNCHRONOUS: &str = "await = 'each'";
const TRANSACTIONAL: &str = "transaction.every = '100ms'";

/// The producer `shop`, and optionally the group `mail`, on a topic of three brokers.
#[derive(Clone, Debug)]
struct Shop {
    seconds: u32,
    rate: u32,
    /// Further keys of `scenario`, the producer and its load.
    scenario: String,
    client: String,
    load: String,
    /// The keys of the group, if there is one.
    group: Option<String>,
    /// Milliseconds and commands.
    timeline: Vec<(u32, String)>,
    expect: Vec<String>,
    /// Whether a healthy service uses another topic.
    has_neighbour: bool,
}

impl Shop {
    fn new(rate: u32) -> Self {
        Self {
            seconds: 60,
            rate,
            scenario: "seed = 1".to_owned(),
            client: "config.linger.ms = 5".to_owned(),
            load: String::new(),
            group: None,
            timeline: Vec::new(),
            expect: Vec::new(),
            has_neighbour: false,
        }
    }

    fn client(mut self, keys: &str) -> Self {
        keys.clone_into(&mut self.client);
        self
    }

    fn load(mut self, keys: &str) -> Self {
        keys.clone_into(&mut self.load);
        self
    }

    fn group(mut self, keys: &str) -> Self {
        self.group = Some(keys.to_owned());
        self
    }

    fn at(mut self, millis: u32, command: &str) -> Self {
        self.timeline.push((millis, command.to_owned()));
        self
    }

    fn expect(mut self, keys: &str) -> Self {
        self.expect.push(format!("{{ {keys} }}"));
        self
    }

    fn text(&self) -> String {
        let topic = |name| {
            format!(
                "{{ name = '{name}', partitions = 6, replication-factor = 3, \
                 config.min.insync.replicas = 2 }}"
            )
        };
        let id = if self.load.contains("transaction") {
            ", config.transactional.id = 'shop'"
        } else {
            ""
        };
        let neighbour = if self.has_neighbour {
            "{ name = 'audit', load = [{ topic = 'audit', rate = 20 }] }"
        } else {
            ""
        };
        let load = [&format!("rate = {}", self.rate), self.load.as_str()];
        let steps = self.timeline.iter();
        let steps = steps.map(|(at, line)| format!("{{ at = '{at}ms', do = '{line}' }}"));

        let mut text = format!(
            "scenario = {{ duration = '{}s', {} }}
            cluster.brokers = 3
            topic = [{}, {}]
            producer = [
              {{ name = 'shop', {}{id}, load = [{{ topic = 'orders', {} }}] }},
              {neighbour}
            ]
            timeline = [{}]
            expect = [{}]\n",
            self.seconds,
            self.scenario,
            topic("orders"),
            topic("audit"),
            self.client,
            load.join(", ").trim_end_matches(", "),
            steps.collect::<Vec<_>>().join(", "),
            self.expect.join(", "),
        );
        if let Some(keys) = &self.group {
            let group = format!("{{ group = 'mail', topic = 'orders', {keys} }}");
            writeln!(text, "consumer = [{group}]").expect("a string");
        }
        text
    }

    /// What a command prints about it, whatever its verdicts are.
    fn printed(&self, command: &str) -> String {
        let sandbox = Sandbox::empty();
        sandbox.write("run.toml", self.text());
        printed(&sandbox, &command.replace("FILE", "run.toml"))
    }

    /// The report without any replay.
    fn measured(&self) -> Value {
        json(&self.printed("run FILE --format json --replay-budget 0"))
    }

    fn report(&self) -> Value {
        json(&self.printed("run FILE --format json"))
    }
}

fn printed(sandbox: &Sandbox, line: &str) -> String {
    let output = sandbox.command(line).output().expect("it runs");
    let errors = String::from_utf8_lossy(&output.stderr);
    assert!(
        matches!(output.status.code(), Some(0 | 1 | 3)),
        "{line}: {errors}"
    );
    String::from_utf8(output.stdout).expect("text")
}

fn json(text: &str) -> Value {
    serde_json::from_str(text).expect("JSON")
}

fn number(value: &Value) -> f64 {
    value.as_f64().expect("a number")
}

fn list(value: &Value) -> &[Value] {
    value.as_array().map_or(&[], Vec::as_slice)
}

fn result(report: &Value) -> &str {
    report["answer"]["result"].as_str().expect("a result")
}

fn has_problem(report: &Value) -> bool {
    !list(&report["problems"]).is_empty()
}

/// `None` for an inconclusive expectation.
fn verdicts(report: &Value) -> Vec<Option<bool>> {
    let expectations = list(&report["expectations"]).iter();
    expectations.map(|it| it["held"].as_bool()).collect()
}

#[test]
fn healthy_applications_that_wait_for_their_results_deliver_everything() {
    for client in ["config.linger.ms = 5", LIBRDKAFKA] {
        for (rate, load) in [
            (10, SYNCHRONOUS),
            (10, "await = 'each', arrival = 'poisson'"),
            (200, TRANSACTIONAL),
            (2_000, "transaction.every = '1s', threads = 4"),
        ] {
            let shop = Shop::new(rate).client(client).load(load);
            let report = shop.expect("min-delivered = '100%'").measured();
            assert_eq!(verdicts(&report), [Some(true)], "{client}; {load}");
            assert!(result(&report).contains(NO_CHANGE), "{}", result(&report));
        }
    }
}

#[test]
fn a_synchronous_loop_that_cannot_reach_its_rate_does_not_deliver_everything() {
    // Each record takes its interval of 5 ms, and waits for at least the 5 ms of linger.ms.
    let report = Shop::new(200).load(SYNCHRONOUS).measured();
    let share = number(&report["summary"]["delivery"]["delivered_share"]);
    assert!(share <= 0.5 && has_problem(&report), "{share}");
}

#[test]
fn a_freeze_counts_as_unsent_whether_it_begins_in_a_commit_or_between_two() {
    for millis in [15_000, 15_010, 15_050] {
        let shop = Shop::new(200).load(TRANSACTIONAL);
        let report = shop.at(millis, "broker pause 2 --for 4s").measured();

        // The freeze holds up 4 s at 200 records/s. The next commit is up to 0.11 s away, the limit
        // for late records excuses 0.11 s, and the recovery takes less than a second.
        let unsent = number(&report["summary"]["delivery"]["records_never_sent"]);
        assert!((756.0..1_000.0).contains(&unsent), "{millis}: {unsent}");
        let cause = &report["problems"][0]["causes"][0]["command"];
        assert_eq!(cause, "broker pause 2 --for 4s", "{millis}");
    }
}

#[test]
fn lag_covers_the_partitions_for_which_a_group_has_no_offset() {
    let grow = "kafka-topics.sh --alter --topic orders --partitions 12";
    for reset in ["earliest", "latest"] {
        let shop = Shop::new(100)
            .client("config.metadata.max.age.ms = 5000")
            .group(&format!("config.auto.offset.reset = '{reset}'"))
            .expect("max-lag = 1000")
            .expect("metric = 'consumer.mail.kdrill-lag', reduce = 'max', below = 1000");
        for (millis, command) in [
            (2_000, "link cut mail * --for 30s"),
            (4_000, "consumer restart mail"),
            (15_000, grow),
        ] {
            let report = shop.clone().at(millis, command).measured();
            assert_eq!(verdicts(&report), [Some(false); 2], "{reset}: {command}");
        }
    }
}

#[test]
fn a_start_that_is_held_up_skips_what_was_written_meanwhile_only_with_latest() {
    let [latest, earliest] = ["latest", "earliest"].map(|reset| {
        let shop = Shop::new(100).group(&format!("config.auto.offset.reset = '{reset}'"));
        shop.at(1_000, "link cut mail * --for 20s").measured()
    });
    let skipped = |it: &Value| number(&it["summary"]["consumers"]["offsets_skipped"]);

    // The group has no position before 21 s, and reads before the run ends at 60 s.
    assert!(
        (2_100.0..6_000.0).contains(&skipped(&latest)),
        "{}",
        result(&latest)
    );
    assert!(skipped(&earliest) <= 0.0, "{}", result(&earliest));
}

#[test]
fn records_behind_a_frozen_high_watermark_are_reported_as_unreadable() {
    let report = Shop::new(100)
        .client("config.acks = 1")
        .group("members = 1")
        .at(10_000, "broker stop 3")
        .at(20_000, "topic config orders min.insync.replicas=3")
        .expect("max-lag = 1000")
        .measured();
    assert!(
        result(&report).contains("`mail` cannot read"),
        "{}",
        result(&report)
    );
    assert_eq!(verdicts(&report), [None]);
}

#[test]
fn a_paused_member_stalls_its_group_only_until_others_take_its_partitions() {
    let mut shop = Shop::new(20).load("key.uniform = 500").group("members = 3");
    shop.seconds = 120;
    let report = shop.at(20_000, "consumer pause mail/3").measured();
    assert!(has_problem(&report));
    assert_eq!(report["summary"]["consumers"]["lag_growth_per_second"], 0.0);
}

#[test]
fn a_normal_start_is_no_stall_and_adds_no_lag() {
    for keys in [
        "members = 1",
        "members = 3",
        "members = 3, start = '30s'",
        "members = 3, config.auto.commit.interval.ms = 5000, rate = 50",
    ] {
        // One commit interval of 5 s at 100 records/s, and a tenth for the records in flight.
        let report = Shop::new(100)
            .group(keys)
            .expect("max-lag = 550")
            .measured();
        assert_eq!(verdicts(&report), [Some(true)], "{keys}");
        assert!(result(&report).contains(NO_CHANGE), "{keys}");
    }
}

#[test]
fn a_routine_transaction_is_no_stall() {
    let report = Shop::new(100)
        .load("transaction.every = '20s'")
        .group("config.isolation.level = 'read_committed'")
        .measured();
    assert!(!has_problem(&report), "{}", result(&report));
}

#[test]
fn a_crashed_member_is_a_problem_until_its_session_ends_however_little_it_reads() {
    let mut shop = Shop::new(10).load("key.uniform = 500").group("members = 3");
    shop.seconds = 90;
    let report = shop.at(20_000, "consumer crash mail/2").report();

    let fix = &report["problems"][0]["fix"];
    assert_eq!(fix["verdict"], "helps", "{fix}");
    assert!(
        fix["set"].to_string().contains("session.timeout.ms"),
        "{fix}"
    );
}

#[test]
fn consumers_that_have_not_noticed_new_partitions_get_a_shorter_metadata_age() {
    let report = Shop::new(100)
        .client("config.metadata.max.age.ms = 5000")
        .group("members = 1")
        .at(
            15_000,
            "kafka-topics.sh --alter --topic orders --partitions 12",
        )
        .report();

    let why = report["answer"]["why"].as_str().expect("a cause");
    assert!(why.contains("have not noticed"), "{why}");
    let set = report["problems"][0]["fix"]["set"].to_string();
    assert!(
        set.contains("metadata.max.age.ms") && set.contains("earliest"),
        "{set}"
    );
}

#[test]
fn records_that_a_stopped_consumer_has_not_read_are_not_called_read() {
    for command in ["consumer close mail", "consumer crash mail"] {
        let shop = Shop::new(100).group("members = 1").at(12_000, command);
        let report = shop.expect("max-lag = 1000").measured();
        let observed = report["expectations"][0]["observed"].to_string();
        assert!(
            observed.contains("peaked") && !observed.contains("were read"),
            "{observed}"
        );
    }
}

#[test]
fn the_report_and_the_dashboard_say_that_a_partition_is_being_moved() {
    let sandbox = Sandbox::empty();
    let plan = r#"{"version":1,"partitions":[{"topic":"t","partition":0,"replicas":[1,2,3,4]}]}"#;
    sandbox.write(
        "run.toml",
        format!(
            r#"scenario.duration = "60s"
            cluster.brokers = 4
            topic = [{{ name = "t", replication-factor = 3 }}]
            producer = [{{ name = "shop", load = [{{ topic = "t", rate = 500 }}] }}]
            [[timeline]]
            at = "30s"
            do = """kafka-reassign-partitions.sh --execute --throttle 2000 \
              --reassignment-json-file '{plan}'""""#
        ),
    );

    let report = sandbox.run("run.toml --format json --replay-budget 0", 0);
    let row = report.json()["summary"]["replicas"]["text"].to_string();
    assert!(
        row.contains("being moved") && row.contains("broker 4 rises"),
        "{row}"
    );
    sandbox
        .run("shot run.toml --size 200x60 --format txt", 0)
        .has("moving; broker 4 falls behind");
}

#[test]
fn the_latency_row_begins_with_the_harmed_service() {
    let mut shop = Shop::new(100).at(20_000, "link delay shop * 150ms --for 30s");
    shop.has_neighbour = true;
    let options = "--set producer.audit.client=librdkafka --set producer.audit.load.1.rate=0.1";
    let report = json(&shop.printed(&format!("FILE --format json --replay-budget 0 {options}")));

    let row = report["summary"]["latency"]["text"].as_str().expect("text");
    let (first, rest) = row.split_once(';').expect("several clauses");
    assert!(first.ends_with("ms in `shop`"), "{row}");
    assert!(
        rest.contains("in `audit`, which waits for its next poll()"),
        "{row}"
    );
}

#[test]
fn an_error_is_dated_by_the_first_of_two_outages() {
    let report = Shop::new(100)
        .client("config.delivery.timeout.ms = 6000, config.request.timeout.ms = 3000")
        .at(10_000, "link cut shop * --for 8s")
        .at(30_000, "link cut shop * --for 20s")
        .measured();
    // The delivery timeout ends 6 s after the first cut.
    assert!(
        result(&report).contains("TimeoutException, from 16.0 s"),
        "{}",
        result(&report)
    );
}

#[test]
fn piped_text_has_the_row_replay_and_the_brief_report_does_not() {
    let shop = Shop::new(100).at(10_000, "link cut shop * --for 8s");
    assert!(
        shop.printed("FILE --headless")
            .contains("\n  Replay   Without `link cut")
    );
    assert!(
        !shop
            .printed("FILE --headless --brief")
            .contains("\n  Replay ")
    );
}

//! A limit does not hold because little or nothing was delivered.

use kdrill::insight::verdict::expect::judge::Outcome;
use proptest::prelude::*;
use proptest::sample::select;
use proptest::strategy::ValueTree;
use proptest::test_runner::TestRunner;

use super::with;
use crate::support::run_text;

const P99: &str = "metric = 'producer.app.kdrill-record-latency-p99-ms', below = 500";
const SPELLINGS: [&str; 10] = [
    P99,
    "metric = 'producer.app.kdrill-records-late', below = 5",
    "metric = 'producer.app.kdrill-record-latency-p95-ms', between = [0, 500]",
    "metric = 'producer.app.kdrill-record-latency-p99-ms', below = 500, at = '20s'",
    "metric = 'producer.app.kdrill-record-latency-p999-ms', below = 500, at = '15s'",
    "metric = 'producer.*.kdrill-record-latency-p99-ms', across = 'max', below = 500",
    "metric = 'producer.app.kdrill-record-latency-max-ms', below = 2500",
    "metric = 'producer.app.kdrill-record-latency-recent-p99-ms', below = 2500, reduce = 'max'",
    "metric = 'producer.app.kdrill-ack-latency-p99-ms', below = 500",
    "metric = 'producer.app.kdrill-ack-latency-max-ms', below = 2500",
];

#[derive(Debug)]
struct Shop {
    client: String,
    load: String,
}

impl Shop {
    fn new(client: &str, load: &str) -> Self {
        let id = if load.contains("transaction") {
            "config.transactional.id = 't'"
        } else {
            ""
        };
        Self {
            client: format!("{client}\n{id}"),
            load: load.to_owned(),
        }
    }

    /// Each command of `timeline` follows its time, as in `2s broker kill 1`.
    fn text(&self, timeline: &[&str], expectations: &[&str]) -> String {
        let commands = timeline
            .iter()
            .map(|it| it.split_once(' ').expect("a time"));
        let commands: Vec<_> = commands
            .map(|(at, line)| format!("{{ at = '{at}', do = '{line}' }}"))
            .collect();
        let tables = expectations.iter().enumerate();
        let tables: Vec<_> = tables
            .map(|(name, keys)| format!("{{ name = '{name}', {keys} }}"))
            .collect();
        format!(
            "scenario = {{ title = 't', duration = '20s' }}
             cluster = {{ brokers = 3, config.min.insync.replicas = 2 }}
             topic = [{{ name = 't', partitions = 3, replication-factor = 3 }}]
             timeline = [{}]
             expect = [{}]
             [[producer]]
             name = 'app'
             load = [{{ topic = 't', {} }}]
             {}",
            commands.join(", "),
            tables.join(", "),
            self.load,
            self.client
        )
    }

    fn outcomes(&self, timeline: &[&str], expectations: &[&str]) -> Vec<Outcome> {
        let run = run_text(&self.text(timeline, expectations));
        run.insight()
            .judgements()
            .iter()
            .map(|it| it.outcome)
            .collect()
    }
}

fn shop() -> impl Strategy<Value = Shop> {
    let client = select(vec![
        "",
        "config.buffer.memory = 262144\nconfig.max.block.ms = 300",
        "version = '3.2'",
        "client = 'librdkafka'",
        "client = 'librdkafka'\nconfig.queue.buffering.max.messages = 200",
    ]);
    let style = select(vec![
        "threads = 1",
        "threads = 3, arrival = 'poisson'",
        "records = 100000",
        "await = 'each'",
        "transaction.records = 10",
        "transaction.every = '100ms'",
        "transaction.every = '2s'",
    ]);
    (client, style, 5..80, select(vec!["closed", "open"])).prop_map(
        |(client, style, rate, pacing)| {
            Shop::new(
                client,
                &format!("rate = {rate}, pacing = '{pacing}', {style}"),
            )
        },
    )
}

/// A command that stalls, kills or refuses the producer before 10 s.
fn harm() -> impl Strategy<Value = String> {
    let command = select(vec![
        "producer crash app",
        "producer pause app",
        "producer pause app --for 6s",
        "link cut app *",
        "link refuse app * --for 7s",
        "broker stop 1,2",
        "deploy app record-size=2000000",
        "topic config t max.message.bytes=80",
    ]);
    (2..10, command).prop_map(|(at, command)| format!("{at}s {command}"))
}

fn check_generated(cases: usize) {
    const STALL: &str = "10s link cut app * --for 3s";
    let mut runner = TestRunner::deterministic();
    let mut tested = 0;
    for _ in 0..cases {
        let (shop, harm) = (shop(), harm())
            .new_tree(&mut runner)
            .expect("a case")
            .current();
        let healthy = shop.outcomes(&[], &SPELLINGS);
        assert!(
            !healthy.contains(&Outcome::Inconclusive),
            "{shop:?}: {healthy:?}"
        );
        let before = shop.outcomes(&[STALL], &SPELLINGS);
        let after = shop.outcomes(&[&harm, STALL], &SPELLINGS);
        for (index, limit) in SPELLINGS.iter().enumerate() {
            // Few batches hold a stall's records. If those were delivered, a caveat names the limit.
            let has_caveat = limit.contains("ack-latency-p99") && after[0] == Outcome::Failed;
            if before[index] == Outcome::Failed && !has_caveat {
                assert_ne!(after[index], Outcome::Held, "{shop:?}, {harm}: {limit}");
                tested += 1;
            }
        }
    }
    // The stall exceeds the limit on the maximum in every case.
    assert!(cases <= tested);
}

#[test]
fn harm_never_makes_a_failed_limit_hold_and_healthy_runs_are_conclusive() {
    check_generated(24);
}

#[test]
fn a_p99_allows_one_percent_of_the_records_to_be_unsent() {
    // 1% of 20 s is 0.2 s.
    for (crash, outcome) in [("19.85s", Outcome::Held), ("19.75s", Outcome::Inconclusive)] {
        let crash = format!("{crash} producer crash app");
        assert_eq!(
            Shop::new("", "rate = 200").outcomes(&[&crash], &[P99]),
            [outcome]
        );
    }
}

#[test]
fn harm_after_a_window_leaves_its_limit_proved() {
    let early = format!("{P99}, at = '9s'");
    let outcomes = Shop::new("", "rate = 50").outcomes(&["10s producer crash app"], &[&early, P99]);
    assert_eq!(outcomes, [Outcome::Held, Outcome::Inconclusive]);
}

#[test]
fn a_load_without_a_rate_is_unproved_after_a_crash_but_not_after_its_last_record() {
    let outcomes = |records, timeline| {
        let load = format!("rate = 'max', await = 'each', records = {records}");
        Shop::new("", &load).outcomes(timeline, &[P99])
    };
    assert_eq!(outcomes(50, &[]), [Outcome::Held]);
    assert_eq!(
        outcomes(50_000, &["5s producer crash app"]),
        [Outcome::Inconclusive]
    );
}

#[test]
fn late_records_that_wait_at_the_end_count_unless_they_arrive_in_time() {
    let limit = P99.replace("500", "30000");
    for (fault, outcome) in [
        ("10s link delay app * 500ms", Outcome::Held),
        ("10s link cut app *", Outcome::Inconclusive),
    ] {
        assert_eq!(
            Shop::new("", "rate = 50").outcomes(&[fault], &[&limit]),
            [outcome]
        );
    }
}

#[test]
fn no_spelling_of_no_failure_holds_if_nothing_is_stored() {
    let spellings = [
        "no = ['failed']",
        "metric = 'ledger.records-failed', equals = 0",
        "metric = 'ledger.app.records-failed', below = 1, at = '20s'",
        "event = 'batch-failed', count.at-most = 0",
        "event = 'TimeoutException', count.at-most = 0",
    ];
    let shop = Shop::new("", "rate = 50, transaction.every = '1s'");
    assert_eq!(shop.outcomes(&[], &spellings), [Outcome::Held; 5]);
    assert_eq!(
        shop.outcomes(&["0s link cut app *"], &spellings),
        [Outcome::Inconclusive; 5]
    );
}

#[test]
fn the_result_names_the_records_of_a_deleted_topic() {
    let shop = Shop::new("", "rate = 50, records = 100");
    let sandbox = with(&shop.text(&["10s kafka-topics.sh --delete --topic t"], &[]));
    sandbox
        .run("run s.toml --format json", 0)
        .has("100 records acknowledged, 100 deleted with a topic.");
    sandbox
        .run("run s.toml", 0)
        .has("100 deleted with a topic")
        .has("Deleting a topic removed 100 records.");
}

/// `app` and a healthy second service, which writes to the topic `in`.
fn with_feeder(shop: &Shop, timeline: &[&str], limit: &str) -> Outcome {
    let feeder = "\n[[producer]]\nname = 'feeder'\nload = [{ topic = 'in', rate = 50 }]";
    let text = shop.text(timeline, &[limit]) + feeder;
    let run = run_text(&text.replace(
        "topic = [",
        "topic = [{ name = 'in', replication-factor = 3 }, ",
    ));
    run.insight().judgements()[0].outcome
}

#[test]
fn a_healthy_service_does_not_stand_for_one_that_sent_nothing() {
    let shop = Shop::new("", "rate = 50");
    let outcome = |timeline| with_feeder(&shop, timeline, "no = ['unwritten']");
    assert_eq!(outcome(&[]), Outcome::Held);
    assert_eq!(outcome(&["0s producer crash app"]), Outcome::Inconclusive);
}

#[test]
fn a_pipeline_that_cannot_rejoin_is_unproved_and_a_spare_instance_is_not() {
    let load = "rate = 1000, source = { topic = 'in', group = 'g' }";
    let limit = P99.replace(".app.", ".app*.");
    assert_eq!(
        with_feeder(&Shop::new("count = 2", load), &[], &limit),
        Outcome::Held
    );
    let restart = ["8s producer restart app"];
    assert_eq!(
        with_feeder(&Shop::new("", load), &restart, &limit),
        Outcome::Inconclusive
    );
}

#[test]
fn a_restart_does_not_clear_the_errors_of_a_counter() {
    let limit = ["metric = 'producer.app.record-error-total', equals = 0"];
    let timeline = [
        "2s topic config t max.message.bytes=80",
        "4s topic config t max.message.bytes=99999",
        "9s producer restart app",
    ];
    let shop = Shop::new("", "rate = 50");
    assert_eq!(shop.outcomes(&timeline, &limit), [Outcome::Inconclusive]);
    assert_eq!(shop.outcomes(&timeline[2..], &limit), [Outcome::Held]);
}

mod slow {
    #[test]
    #[ignore = "1,200 runs"]
    fn harm_never_makes_a_failed_limit_hold_and_healthy_runs_are_conclusive() {
        super::check_generated(400);
    }
}

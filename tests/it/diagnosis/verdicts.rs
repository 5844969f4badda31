//! Tests expectation verdicts: an expectation holds only if the run has observed it, and each kind
//! can fail.

mod caveats;
mod generated;
mod limits;
mod oracle;
mod passes;
mod proof;
mod robust;

use kdrill::insight::verdict::expect::judge::Outcome;
use kdrill::insight::verdict::expect::judge::Outcome::{Failed, Held, Inconclusive};
use kdrill::session::Memory;

use crate::support::sandbox::Sandbox;
use crate::support::{open_text, run_text};

/// 100 keyed records a second for 30 s. Broker 1 leads both partitions, 100 ms from its followers.
fn scenario(client: &str, load: &str, timeline: &[(u32, &str)], expect: &str) -> String {
    let timeline = timeline
        .iter()
        .map(|(at, line)| format!("{{ at = '{at}s', do = '{line}' }}"));
    format!(
        "scenario = {{ title = 't', duration = '30s' }}
         cluster = {{ brokers = 3 }}
         link = [{{ between = [1, 2], rtt = '200ms' }}, {{ between = [1, 3], rtt = '200ms' }}]
         topic = [{{ name = 't', partitions = 2, replication-factor = 3, leaders = [1] }}]
         consumer = [{{ group = 'g', topic = 't', members = 4, rate = 20, config = {{ \
           auto.offset.reset = 'earliest', metadata.max.age.ms = 1000 }} }}]
         timeline = [{}]
         expect = [{expect}]
         [[producer]]
         name = 'app'
         config.metadata.max.age.ms = 1000
         {client}
         [[producer.load]]
         topic = 't'
         rate = 100
         key = {{ cycle = 20, format = 'user-{{n}}' }}
         {load}
        ",
        timeline.collect::<Vec<_>>().join(", ")
    )
}

fn judged(text: &str) -> Vec<(Outcome, String)> {
    let session = run_text(text);
    let all = session.insight().judgements().iter();
    all.map(|it| (it.outcome, it.observed.clone())).collect()
}

const GROW: &str = "kafka-topics.sh --alter --topic t --partitions 4";
const PLAIN: &str = "config.enable.idempotence = false\nconfig.request.timeout.ms = 1000";
const IMPATIENT: &str = "config.enable.idempotence = false\nconfig.request.timeout.ms = 1000
    config.retries = 0";

/// For each outcome: client settings, load settings and a fault at 5 s that cause it.
const HARMS: [(&str, &str, &str, &str); 10] = [
    ("acknowledged-loss", "config.acks = 1", "", "broker kill 1"),
    ("duplicate", PLAIN, "", "responses swallow 1 --count 1"),
    (
        "reorder",
        PLAIN,
        "",
        "inject NOT_ENOUGH_REPLICAS --partition t-0 --count 1",
    ),
    ("split-key", "", "", GROW),
    ("out-of-order-read", "", "", GROW),
    (
        "failed-present",
        IMPATIENT,
        "",
        "responses swallow 1 --count 1",
    ),
    (
        "unwritten",
        IMPATIENT,
        "",
        "inject NOT_ENOUGH_REPLICAS --partition t-0 --count 1",
    ),
    (
        "open-transaction",
        "config.transactional.id = 'tx'",
        "transaction.records = 900",
        "producer crash app",
    ),
    (
        "aborted",
        "config.transactional.id = 'tx'",
        "transaction.records = 900",
        "kafka-transactions.sh forceTerminateTransaction --transactionalId tx",
    ),
    (
        "repeat",
        IMPATIENT,
        "on-failed = 'resend'",
        "responses swallow 1 --count 1",
    ),
];

#[test]
fn each_outcome_fails_with_its_fault_in_a_run_and_a_sweep_and_is_refused_under_a_focus() {
    let sandbox = Sandbox::of("sweep");
    for (outcome, client, load, fault) in HARMS {
        let expect = format!("{{ no = ['{outcome}'] }}");
        assert_eq!(
            judged(&scenario(client, load, &[], &expect))[0].0,
            Held,
            "{outcome}"
        );
        let text = scenario(client, load, &[(5, fault)], &expect);
        sandbox.write("harm.toml", &text);
        let report = sandbox.run("run harm.toml --format json", 1).json();
        assert_eq!(report["expectations"][0]["held"], false, "{outcome}");
        let sweep = sandbox.run(
            "sweep harm.toml --vary scenario.duration=30s --format json",
            0,
        );
        assert_eq!(sweep.json()["cells"][0]["status"], "failed", "{outcome}");
        let other = "[[producer]]\nname = 'other'\nload = [{ topic = 'u', rate = 1 }]";
        sandbox.write(
            "harm.toml",
            &(text.replace("topic = [", "topic = [{ name = 'u' }, ") + other),
        );
        let refusal = sandbox.run("run harm.toml --headless --focus app", 2).err;
        assert!(refusal.contains("outside the focus"), "{refusal}");
    }
}

#[test]
fn a_failed_record_that_is_resent_does_not_count_as_unwritten() {
    let fault = [(5, "inject NOT_ENOUGH_REPLICAS --partition t-0 --count 1")];
    let expect =
        "{ no = ['unwritten', 'repeat'] }, { metric = 'ledger.records-failed', above = 0 }";
    let all = judged(&scenario(IMPATIENT, "on-failed = 'resend'", &fault, expect));
    assert_eq!([all[0].0, all[1].0], [Held, Held], "{all:?}");
}

#[test]
fn key_expectations_enable_key_tracking_and_are_inconclusive_with_sums_history() {
    let expect = "{ no = ['split-key', 'duplicate'] }
        { event = 'split-key', count.exactly = 0 }
        { event = 'out-of-order-read', count.at-most = 0 }
        { metric = 'topic.t.kdrill-split-keys', equals = 0 }
        { metric = 'consumer.g.kdrill-out-of-order-reads', equals = 0 }";
    for expect in expect.lines() {
        let text = scenario("", "", &[(5, GROW)], expect);
        assert_eq!(judged(&text)[0].0, Failed, "{expect}");
        let (outcome, observed) = &judged(&text.replace("leaders", "history = 'sums', leaders"))[0];
        assert_eq!(*outcome, Inconclusive, "{expect}");
        assert!(observed.contains("lacks `history"), "{observed}");
    }
}

#[test]
fn a_loss_that_the_run_ends_too_early_to_see_is_inconclusive() {
    // The controller fences a dead broker after 9 s, and only then is its tail truncated.
    for (acks, fault, outcome) in [
        ("1", "broker kill 1", Inconclusive),
        ("1", "broker pause 1", Inconclusive),
        ("1", "link cut 1 *", Inconclusive),
        ("0", "link cut app 1", Inconclusive),
        ("all", "broker kill 1", Held),
        ("1", "broker kill 2", Held),
        ("0", "broker kill 2", Held),
    ] {
        let client = format!("config.acks = '{acks}'");
        let text = scenario(
            &client,
            "",
            &[(27, fault)],
            "{ no = ['acknowledged-loss'] }",
        );
        let (found, observed) = &judged(&text)[0];
        assert_eq!(*found, outcome, "acks={acks}, {fault}: {observed}");
    }
}

#[test]
fn a_metric_without_a_value_is_inconclusive_also_in_a_sweep() {
    let expect = "{ metric = 'producer.app.kdrill-ack-latency-p99-ms', below = 500 },
        { metric = 'ledger.records-acked', from = '1010ms', to = '1020ms', reduce = 'max', below = 1 }";
    let text = scenario("", "", &[(0, "link cut app *")], expect);
    let all = judged(&text);
    assert!(
        all[0].0 == Inconclusive && all[0].1.contains("nothing to measure"),
        "{all:?}"
    );
    assert!(
        all[1].0 == Inconclusive && all[1].1.contains("no sample"),
        "{all:?}"
    );
    let sandbox = Sandbox::of("sweep");
    sandbox.write("cut.toml", &text);
    let search = "sweep cut.toml --find producer.app.config.linger.ms=1..3 --format json";
    assert_eq!(
        sandbox.run(search, 3).json()["cells"][0]["status"],
        "inconclusive"
    );
}

#[test]
fn expectations_see_the_final_value_when_the_run_ends_between_two_samples() {
    let expect = "{ metric = 'ledger.records-failed', equals = 0 }, \
                  { metric = 'ledger.records-failed', reduce = 'max', equals = 0 }, \
                  { metric = 'ledger.records-failed', at = '25s', equals = 0 }";
    let text = scenario(IMPATIENT, "", &[(21, "link cut app *")], expect);
    let all = judged(&text.replace("title", "sample = '20s', title"));
    assert_eq!([all[0].0, all[1].0], [Failed, Failed], "{all:?}");
    let observed = "0 records at 20 s, the last sample before 25 s: ";
    assert!(all[2].1.starts_with(observed), "{all:?}");
}

#[test]
fn events_that_the_run_cannot_have_are_pointed_out() {
    let sandbox = Sandbox::of("sweep");
    for event in [
        "'leader-changed', producer = 'app'",
        "'_MSG_TIMED_OUT', producer = 'app'",
    ] {
        let expect = format!("{{ event = {event}, count.exactly = 0 }}");
        sandbox.write("e.toml", scenario("", "", &[], &expect));
        let checked = sandbox.run("check e.toml", 0);
        assert!((checked.out + &checked.err).contains("no event can match"));
    }
    for (event, reason) in [
        ("commit-failed", "group `g` is outside the focus"),
        ("alert-firing", "no alert rules"),
    ] {
        let expect = format!("{{ event = '{event}', count.exactly = 0 }}");
        let text =
            scenario("", "", &[], &expect).replace("topic = 't', members", "topic = 'u', members");
        sandbox.write(
            "e.toml",
            text.replace("topic = [", "topic = [{ name = 'u' }, "),
        );
        sandbox
            .run("run e.toml --headless --focus app", 3)
            .has(reason);
    }
}

#[test]
fn a_topic_that_ignores_the_brokers_defaults_gets_a_note() {
    let text =
        scenario("", "", &[], "").replace("brokers = 3", "brokers = 3, config.num.partitions = 6");
    let notes = |text: &str| {
        let session = open_text(text, Memory::ForwardsOnly);
        session
            .scenario()
            .notes
            .iter()
            .filter(|it| it.rendered.contains("num.partitions"))
            .count()
    };
    assert_eq!(
        [notes(&text), notes(&text.replace("partitions = 2,", ""))],
        [0, 1]
    );
}

/// The records that were due, less those that `send()` accepted or dropped.
#[test]
fn sent_refused_and_unsent_records_add_up_to_the_scheduled_load() {
    let small = "config.acks = 1\nconfig.buffer.memory = 163840";
    let outage = [(10, "link refuse app * --for 10s")];
    let stuck = [(10, "link cut app *")];
    let ramp = "rate = [{ rate = 100 }, { from = '10s', rate = 300, ramp = '10s' }]";
    let spill = "config.acks = 1\nconfig.buffer.memory = 163840\nconfig.max.block.ms = 0";
    let sandbox = Sandbox::of("sweep");
    // 30 s at 100/s are 3,000 records. The ramp adds (200 × 10 s) / 2 + 200 × 10 s.
    for (client, load, timeline, due, is_backlog) in [
        (small, "", &outage[..], 3_000, false),
        (small, "threads = 3", &outage, 3_000, false),
        (small, ramp, &outage, 6_000, false),
        (small, "pacing = 'open'", &stuck, 3_000, true),
        (spill, "on-refused = 'spill'", &stuck, 3_000, true),
        ("", "", &[(10, "producer pause app --for 5s")], 3_000, false),
        ("", "", &[(10, "producer crash app --for 5s")], 3_000, false),
        ("", "", &[(10, "producer crash app")], 3_000, false),
    ] {
        let expect = "{ metric = 'ledger.app.records-unsent', equals = 0 }";
        let text = |timeline| {
            let text = scenario(client, load, timeline, expect);
            if load == ramp {
                text.replacen("rate = 100\n", "", 1)
            } else {
                text
            }
        };
        assert_eq!(judged(&text(&[]))[0].0, Held, "{load}");
        sandbox.write("peak.toml", text(timeline));
        let totals = &sandbox.run("run peak.toml --format json", 1).json()["totals"];
        let count = |name: &str| totals[name].as_u64().unwrap();
        let sum = count("records_sent") + count("records_refused") + count("records_unsent");
        // Each of up to three threads may be one record behind. Each of up to two starts is
        // excused, and takes one `retry.backoff.ms` and two connections: 120 ms, or 12 records.
        assert!(
            (due - 3 - 2 * 12..=due).contains(&sum),
            "{load} {timeline:?}: {totals}"
        );
        assert_eq!(
            count("records_unsent_backlog") > 0,
            is_backlog,
            "{load}: {totals}"
        );
    }
}

#[test]
fn a_load_that_keeps_up_has_no_unsent_records() {
    let changes = [
        (5, "rate app 1000"),
        (6, "rate app 7"),
        (9, "rate app 0"),
        (12, "rate app 250"),
    ];
    let expect = "{ metric = 'ledger.records-unsent', reduce = 'max', equals = 0, to = '30s' }";
    for client in ["", "client = 'librdkafka'"] {
        for (load, timeline) in [
            ("arrival = 'poisson'", &[][..]),
            ("arrival = 'poisson'\nthreads = 4\npacing = 'open'", &[]),
            ("records = 50", &[]),
            ("threads = 3", &changes),
        ] {
            let (outcome, observed) = &judged(&scenario(client, load, timeline, expect))[0];
            assert_eq!(*outcome, Held, "{client} {load}: {observed}");
        }
    }
}

#[test]
fn the_dashboard_shows_a_reason_in_full() {
    let sandbox = Sandbox::of("sweep");
    let expect = "{ no = ['acknowledged-loss'] }";
    sandbox.write(
        "late.toml",
        scenario("config.acks = 1", "", &[(27, "broker kill 1")], expect),
    );
    let screen = sandbox
        .run(
            "shot late.toml --at 30s --size 80x24 --pane expectations",
            0,
        )
        .out;
    let words: Vec<_> = screen.split_whitespace().filter(|it| *it != "│").collect();
    for text in [
        "inconclusive no acknowledged-loss",
        "at risk when the run ended",
    ] {
        assert!(words.join(" ").contains(text), "{screen}");
    }
}

//! Every command applies one rule for whether a run proved its expectations, and names what the
//! run did not test.

use crate::support::sandbox::Sandbox;

const OUTAGE: &str = "{ at = '5s', do = 'broker stop 2,3' }";
/// Ways to say that no record fails.
const NO_FAILURE: [&str; 6] = [
    "no = ['unwritten']",
    "no = ['failed']",
    "metric = 'ledger.records-failed', equals = 0",
    "metric = 'producer.*.record-error-total', reduce = 'max', below = 1",
    "event = 'batch-failed', count.exactly = 0",
    "event = 'TimeoutException', count.at-most = 0",
];

/// `s.toml`: 20 records/s for 40 s to a topic with three replicas and a minimum ISR of 2.
fn shop(timeline: &str, expectations: &[&str]) -> Sandbox {
    let sandbox = Sandbox::of("changes");
    let tables: Vec<_> = expectations
        .iter()
        .map(|it| format!("{{ {it} }}"))
        .collect();
    let tables = tables.join(", ");
    sandbox.write(
        "s.toml",
        format!("extends = 'shop.toml'\ntimeline = [{timeline}]\nexpect = [{tables}]"),
    );
    sandbox
}

#[test]
fn a_limit_on_failures_is_inconclusive_if_a_longer_run_would_break_it() {
    // The second outage leaves only records that are a second old.
    for timeline in [OUTAGE, "{ at = '39s', do = 'broker kill 2,3' }"] {
        let sandbox = shop(timeline, &NO_FAILURE);
        sandbox
            .run("run s.toml --replay-budget 0", 3)
            .has("0 held, 0 failed, 6 inconclusive");
        sandbox
            .run("shot s.toml", 0)
            .has("6 of 6 expectations undecided");
        // The delivery timeout is 120 s.
        let [until, set] = ["--until 200s", "--set scenario.duration=200s"].map(|flag| {
            sandbox
                .run(&format!("run s.toml --replay-budget 0 {flag}"), 1)
                .has("0 held, 6 failed")
                .out
        });
        // Only the command of `Try it` repeats the flag.
        let [until, set] = [&until, &set].map(|report| {
            let (start, rest) = report.split_once("Try it").expect("a fix");
            (start, rest.split_once("\n\n").expect("details").1)
        });
        assert_eq!(until, set);
    }
}

#[test]
fn pending_records_that_will_be_delivered_or_fit_the_bound_do_not_matter() {
    let healthy = shop("", &NO_FAILURE);
    let report = healthy
        .run(
            "run s.toml --set linger.ms=9000 --set batch.size=900000 --format json",
            0,
        )
        .json();
    assert!(report["totals"]["records_under_way"].as_u64() > Some(0));
    // At most 35 s × 20 records/s = 700 records are pending.
    let limits = [
        "metric = 'ledger.records-failed', below = 701, to = '40s'",
        "metric = 'ledger.records-failed', at = '30s', equals = 0",
        "no = ['duplicate']",
    ];
    shop(OUTAGE, &limits).run("run s.toml --headless", 0);
}

#[test]
fn a_blocked_send_leaves_refusals_undecided() {
    // Without metadata, send() blocks for max.block.ms, 60 s.
    let sandbox = shop(
        "{ at = '0s', do = 'link cut checkout *' }",
        &["no = ['unwritten']"],
    );
    sandbox
        .run("run s.toml --headless", 3)
        .has("1 blocked send() call");
    sandbox.run("run s.toml --headless --until 70s", 1);
}

#[test]
fn a_search_finds_no_timeout_that_only_postpones_failures() {
    let sandbox = shop(OUTAGE, &NO_FAILURE[..1]);
    let found = sandbox.run(
        "sweep s.toml --find delivery.timeout.ms=31000..120000:1000 --format json",
        3,
    );
    assert_eq!(found.json()["cells"][0]["status"], "inconclusive");
}

#[test]
fn the_metric_of_a_dead_producer_proves_nothing_unlike_that_of_a_finished_one() {
    let limit = [
        "metric = 'producer.checkout.request-latency-avg', below = 100",
        "metric = 'producer.*.record-error-total', across = 'sum', equals = 0",
    ];
    let dead = shop("{ at = '10s', do = 'producer crash checkout' }", &limit);
    dead.run("run s.toml --headless --set 'producer.other={}'", 3)
        .has("2 inconclusive")
        .has("not observed after");
    shop("", &limit).run(
        "run s.toml --headless --set records=100 --set at-end=close",
        0,
    );
}

#[test]
fn the_metric_of_a_consumer_that_has_read_everything_proves_its_limit() {
    let limit = ["metric = 'consumer.ship.records-lag-max', reduce = 'max', below = 100"];
    let group = r#"--set 'consumer=[{ group = "ship", topic = "orders" }]'"#;
    shop("", &limit).run(
        &format!("run s.toml --headless --set records=100 --until 2m {group}"),
        0,
    );
}

#[test]
fn a_stuck_commit_leaves_aborts_undecided() {
    let sandbox = shop(
        "{ at = '30s', do = 'request delay EndTxn 100s' }",
        &["no = ['aborted']"],
    );
    let command = "run s.toml --replay-budget 0 --set transactional.id=t --set transaction.timeout.ms=15000 --set transaction.records=10";
    sandbox.run(command, 3).has("before the transaction of t");
    sandbox.run(&format!("{command} --until 60s"), 1);
}

#[test]
fn an_open_transaction_proves_no_abort_only_if_it_will_commit() {
    let sandbox = shop("", &["no = ['aborted']"]);
    // The transaction timeout is 60 s.
    for (every, code) in [("50s", 0), ("90s", 3)] {
        sandbox.run(
            &format!(
                "run s.toml --headless --set transactional.id=t --set transaction.every={every}"
            ),
            code,
        );
    }
}

#[test]
fn a_comparison_pairs_an_unnamed_expectation_whose_window_has_changed() {
    let sandbox = shop(OUTAGE, &NO_FAILURE[2..3]);
    sandbox
        .run("diff s.toml --b scenario.duration=200s --headless", 1)
        .has("inconclusive → failed");
}

#[test]
fn refused_and_late_commands_are_named_in_every_result() {
    let refused = "{ at = '5s', do = 'broker stop 3' }, { at = '12s', do = 'broker kill 3' }";
    // 100 records take 5 s.
    for (timeline, flags, text) in [
        (refused, "", "`broker kill 3` at 12.0 s was refused"),
        (
            "{ at = '12s', do = 'broker kill 3' }",
            "--set records=100",
            "`broker kill 3` at 12.0 s came after all traffic",
        ),
    ] {
        let sandbox = shop(timeline, &["no = ['lost']"]);
        for (command, code) in [
            ("run s.toml --headless", 3),
            ("run s.toml --format json", 3),
            ("run s.toml --format junit", 3),
            ("shot s.toml --pane expectations --size 200x40", 0),
            ("diff s.toml --b linger.ms=50 --headless", 1),
            ("sweep s.toml --vary linger.ms=5,50", 0),
        ] {
            sandbox.run(&format!("{command} {flags}"), code).has(text);
        }
    }
    let stuck = shop(OUTAGE, &[]).run("run s.toml --format json", 0).json();
    assert!(stuck["caveats"].is_null());
}

#[test]
fn a_moved_fault_is_judged_by_every_timeless_expectation_and_names_the_others() {
    let expectations = [
        "name = 'few fail', metric = 'ledger.records-failed', between = [0, 5]",
        "name = 'early', metric = 'ledger.records-acked', at = '5s', above = 1",
    ];
    let printed = shop("", &expectations).run("run full-buffer --on s.toml --replay-budget 0", 1);
    printed.has("FAILED few fail").has("\"early\" is left out");
}

#[test]
fn an_override_that_refits_a_moved_fault_is_reported() {
    let printed = shop("", &[]).run(
        "run slow-acks --on s.toml --set rate=1 --replay-budget 0",
        0,
    );
    printed.has("--set changed the fault");
}

#[test]
fn alerts_wait_for_a_range_and_ignore_a_heartbeat() {
    let sandbox = shop("{ at = '5s', do = 'broker kill 3' }", &[]);
    let expr = "min_over_time(kafka_cluster_partition_underreplicated[6m]) > 0";
    let rules = format!("[{{alert: Slow, expr: '{expr}'}}, {{alert: Watchdog, expr: vector(1)}}]");
    sandbox.write(
        "rules.yml",
        format!("groups:\n- name: shop\n  rules: {rules}\n"),
    );
    sandbox
        .run("alerts rules.yml s.toml", 0)
        .has("Watchdog reads no series");
    sandbox
        .run("alerts rules.yml s.toml --max-time 3m", 3)
        .has("raise --max-time");
}

//! The four plain limits judge the summary's own figures, for each service or group and window.

use serde_json::Value;

use crate::diagnosis::causes::generated::healthy_scenario;
use crate::support::sandbox::Sandbox;
use crate::support::tier::Tier;

/// 200 records/s for 40 s, which one consumer reads.
const SHOP: &str = "scenario = { title = 'Shop', duration = '40s' }
cluster = { brokers = 3, config.min.insync.replicas = 2 }
topic = [{ name = 'orders', partitions = 6, replication-factor = 3 }]
consumer = [{ group = 'billing', topic = 'orders', config.auto.offset.reset = 'earliest' }]
[[producer]]
name = 'shop'
load = [{ topic = 'orders', rate = 200, value.bytes = 1000, key.uniform = 5000 }]
";
const OUTAGE: &str = "10s link cut shop * --for 10s";
const SMALL_BUFFER: &str = "--set buffer.memory=500000";

/// `s.toml`. Each command follows its time, as in `2s broker kill 1`.
pub(super) fn shop(commands: &[&str], tables: &[&str]) -> Sandbox {
    let steps = commands.iter().map(|it| {
        let (at, line) = it.split_once(' ').expect("a time");
        format!("{{ at = '{at}', do = '{line}' }}")
    });
    let steps = steps.collect::<Vec<_>>().join(", ");
    let tables: Vec<_> = tables.iter().map(|it| format!("{{ {it} }}")).collect();

    let sandbox = Sandbox::empty();
    let text = format!(
        "timeline = [{steps}]\nexpect = [{}]\n{SHOP}",
        tables.join(", ")
    );
    sandbox.write("s.toml", text);
    sandbox
}

pub(super) fn report(sandbox: &Sandbox, options: &str) -> Value {
    let line = format!("s.toml --format json --replay-budget 0 {options}");
    let output = sandbox.command(&line).output().expect("it runs");
    serde_json::from_slice(&output.stdout).unwrap_or_else(|_| panic!("{output:?}"))
}

/// `H`, `F` or `?` for each expectation.
pub(super) fn verdicts(report: &Value) -> String {
    let all = report["expectations"].as_array().expect("a list").iter();
    all.map(|it| match it["held"].as_bool() {
        Some(true) => 'H',
        Some(false) => 'F',
        None => '?',
    })
    .collect()
}

fn judged(commands: &[&str], tables: &[&str], options: &str) -> String {
    verdicts(&report(&shop(commands, tables), options))
}

/// Sets each limit just inside and just outside the figure of a run without expectations.
fn check_figures(tier: Tier) {
    let clients = [
        "--set buffer.memory=500000",
        "--set buffer.memory=500000 --set max.block.ms=500",
        "--set client=librdkafka --set queue.buffering.max.messages=500",
        "--set transactional.id=t --set transaction.every=500ms",
        "--set acks=1 --set enable.idempotence=false --set pacing=open",
    ];
    let faults = [
        OUTAGE,
        "10s broker kill 1 --for 15s",
        "10s producer pause shop --for 6s",
        "10s consumer pause billing --for 12s",
        "10s rate shop 300",
    ];
    let cases = clients
        .iter()
        .flat_map(|it| faults.map(|fault| (it, fault)));
    for (client, fault) in tier.select(cases, 12) {
        let summary = &report(&shop(&[fault], &[]), client)["summary"];
        let figure = |row: &str, key: &str| summary[row][key].as_f64().expect(key);
        let share = figure("delivery", "delivered_share");
        let p99 = figure("latency", "latency_p99_seconds");
        let blocked = figure("buffer", "send_blocked_seconds");
        let lag = figure("consumers", "lag_peak");

        // JSON rounds a figure to six decimals.
        let micros = |seconds: f64, step: f64| format!("'{:.0}us'", seconds * 1e6 + step);
        let mut inside = vec![
            format!("min-delivered = {:.6}", share - 2e-6),
            format!("max-blocked = {}", micros(blocked, 1.0)),
            format!("max-lag = {lag}"),
            format!("max-p99 = {}", micros(p99, 1.0)),
        ];
        let mut outside = vec![
            format!("max-p99 = {}", micros(p99, -1.0)),
            format!("max-lag = {}", lag - 1.0),
        ];
        outside.extend((share < 1.0).then(|| format!("min-delivered = {:.6}", share + 2e-6)));
        outside.extend((blocked > 0.0).then(|| format!("max-blocked = {}", micros(blocked, -1.0))));

        // Undelivered records leave a p99 unproved.
        if share < 1.0 || client.contains("open") {
            inside.pop();
        }
        // At another instant, the crash loses records.
        if client.contains("acks=1") && fault.contains("kill") {
            outside.push(inside.remove(0));
        }
        for (tables, verdict) in [(inside, "H"), (outside, "F")] {
            let tables: Vec<_> = tables.iter().map(String::as_str).collect();
            let expected = verdict.repeat(tables.len());
            assert_eq!(
                judged(&[fault], &tables, client),
                expected,
                "{client}, {fault}: {tables:?}"
            );
        }
    }
}

/// Limits that a healthy run keeps, in plain and released spellings.
fn check_healthy(tier: Tier) {
    let tables = "[[expect]]\nmin-delivered = '100%'\nmax-p99 = '30s'\nmax-blocked = '5s'\n\
        no = ['unwritten']\n[[expect]]\nmetric = 'ledger.records-failed'\nequals = 0";
    for seed in tier.select(0..60, 15) {
        let sandbox = Sandbox::empty();
        sandbox.write("s.toml", format!("{}\n{tables}", healthy_scenario(seed)));
        let report = report(&sandbox, "");
        let share = report["summary"]["delivery"]["delivered_share"].as_f64();
        let delivered = if share == Some(1.0) { 'H' } else { 'F' };
        assert_eq!(verdicts(&report), format!("{delivered}HHHH"), "seed {seed}");

        let caveats = report["caveats"].as_array().into_iter().flatten();
        let mut kinds = caveats.filter_map(|it| it["kind"].as_str());
        assert!(kinds.all(|it| it.starts_with("command-")), "seed {seed}");
    }
}

#[test]
fn sampled_limits_turn_at_the_figures_of_the_summary() {
    check_figures(Tier::Sample);
}

#[test]
fn sampled_healthy_runs_are_conclusive_and_have_no_caveat() {
    check_healthy(Tier::Sample);
}

#[test]
fn a_window_selects_the_records_that_were_sent_in_it() {
    let limits = "min-delivered = '100%', max-p99 = '200ms', max-blocked = '100ms'";
    let windows = [
        "from = '2s', to = '9s'",
        "from = '9s', to = '18s'",
        "from = '25s'",
    ];
    let tables = windows.map(|it| format!("{limits}, {it}"));
    let tables = tables.each_ref().map(String::as_str);
    assert_eq!(judged(&[OUTAGE], &tables, SMALL_BUFFER), "HHHFFFHHH");

    // These records fail at about 17 s, after their window.
    let timeouts =
        "--set producer.shop.config.request.timeout.ms=2000 --set delivery.timeout.ms=6000";
    let early = ["min-delivered = '90%', from = '9s', to = '12s'"];
    assert_eq!(judged(&[OUTAGE], &early, timeouts), "F");
}

#[test]
fn lag_is_limited_at_every_sample_of_its_window() {
    // Commits every 5 s leave up to 1,000 records, and the pause adds 12 s of 200 records/s.
    let tables = [
        "max-lag = 2000",
        "max-lag = 2000, to = '9s'",
        "max-lag = 2000, from = '33s'",
    ];
    let pause = ["10s consumer pause billing --for 12s"];
    assert_eq!(judged(&pause, &tables, ""), "FHH");
}

#[test]
fn a_small_service_does_not_vanish_in_a_total() {
    let mailer =
        "--set producer.mailer={} --set 'producer.mailer.load=[{topic=\"orders\", rate=2}]'";
    let tables = [
        "min-delivered = '99%'",
        "min-delivered = '99%', producer = 'shop'",
        "min-delivered = '99%', producer = 'm*'",
    ];
    let sandbox = shop(&["20s producer crash mailer"], &tables);
    let report = report(&sandbox, mailer);
    assert!(report["summary"]["delivery"]["delivered_share"].as_f64() > Some(0.99));
    assert_eq!(verdicts(&report), "FHF");
}

#[test]
fn a_limit_is_inconclusive_only_while_it_could_differ_and_its_advice_decides_it() {
    let limit = ["min-delivered = '100%'"];
    let late = shop(&["39.5s broker kill 2,3"], &limit);
    late.run("s.toml --brief --replay-budget 0", 3)
        .has("try --until 170s");
    late.run("s.toml --brief --replay-budget 0 --until 170s", 1);

    // Half a second of 40 s is 1.25%, but the outage goes on.
    let tolerant = ["min-delivered = '98%', to = '40s'", "min-delivered = '98%'"];
    assert_eq!(judged(&["39.5s broker kill 2,3"], &tolerant, ""), "HF");
    assert_eq!(judged(&["10s broker kill 2,3"], &limit, ""), "F");
    assert_eq!(judged(&[], &limit, "--until 20s"), "?");
}

#[test]
fn a_stall_counts_with_its_length_and_a_dead_producer_for_ever() {
    let tables = [
        "max-p99 = '3s'",
        "metric = 'producer.shop.kdrill-record-latency-p99-ms', below = 3000",
        "metric = 'producer.shop.kdrill-record-latency-max-ms', below = 3000, reduce = 'max'",
        "max-p99 = '1s'",
    ];
    assert_eq!(
        judged(&["20s producer pause shop --for 2s"], &tables, ""),
        "HHH?"
    );
    assert_eq!(judged(&["38s producer crash shop"], &tables, ""), "????");
}

#[test]
fn unsent_records_do_not_change_the_time_of_a_request() {
    let narrow = "--set link.rtt=100ms --set load.1.rate=5000 --set buffer.memory=1048576 --set duration=10s";
    let limit = ["metric = 'producer.shop.request-latency-avg', below = 5000, to = '10s'"];
    let report = report(&shop(&[], &limit), narrow);
    assert!(report["totals"]["records_unsent"].as_u64() > Some(25_000));
    assert_eq!(verdicts(&report), "H");
}

#[test]
fn an_upper_limit_on_all_brokers_is_about_those_that_remain() {
    let limit = "metric = 'broker.*.UnderMinIsrPartitionCount', reduce = 'max'";
    let tables = [
        format!("{limit}, equals = 0"),
        format!("{limit}, equals = 0, from = '20s'"),
        "metric = 'broker.3.UnderMinIsrPartitionCount', reduce = 'max', equals = 0".to_owned(),
        "metric = 'broker.*.PartitionCount', above = 0".to_owned(),
    ];
    let tables = tables.each_ref().map(String::as_str);
    assert_eq!(judged(&["10s broker stop 3"], &tables, ""), "HH??");
}

#[test]
fn limits_work_in_searches_junit_and_the_dashboard() {
    let sandbox = shop(&[OUTAGE], &["min-delivered = '100%', max-p99 = '1m'"]);
    // The outage holds 10 s of 200 kB/s.
    sandbox
        .run("sweep s.toml --find buffer.memory=1MiB..8MiB:1MiB", 0)
        .has("(3.0 MiB)");
    sandbox
        .run(&format!("s.toml --format junit {SMALL_BUFFER}"), 1)
        .has("<testcase name=\"min-delivered 100%\"")
        .has("<testcase name=\"max-p99 1m\"");
    sandbox
        .run(
            &format!("shot s.toml --pane expectations --at 18s {SMALL_BUFFER}"),
            0,
        )
        .has("`shop` delivered");
}

#[test]
fn a_mistake_in_a_limit_is_an_error_with_a_caret() {
    for (table, message) in [
        ("max-p99 = 500", "unit"),
        ("max-blocked = '1MiB'", "expected a duration"),
        ("min-delivered = 99.9", "at most 1 (100%)"),
        ("max-lag = '5s'", "lag is a number of records"),
        ("max-p99 = '1s', producer = 'shpo'", "did you mean `shop`?"),
        ("max-lag = 5, group = 'shop'", "the scenario has billing"),
        (
            "max-lag = 5, producer = 'shop'",
            "select consumers with `group`",
        ),
        ("max-p99 = '1s', at = '5s'", "a limit accepts from, to"),
        (
            "max-lag = 5, no = ['lost'], to = '5s'",
            "`to` cannot be used with `no`",
        ),
    ] {
        shop(&[], &[table])
            .run("check s.toml", 2)
            .has(message)
            .has("^");
    }
}

mod slow {
    use super::*;

    #[test]
    #[ignore = "66 runs"]
    fn the_other_limits_turn_at_the_figures_of_the_summary() {
        check_figures(Tier::Rest);
    }

    #[test]
    #[ignore = "56 runs"]
    fn the_other_healthy_runs_are_conclusive_and_have_no_caveat() {
        check_healthy(Tier::Rest);
    }
}

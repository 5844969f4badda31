//! The summary of a run: its rows, and how it judges replicas, disks, keys and idle faults.

mod capacity;
mod measures;

use serde_json::Value;

use crate::support::sandbox::Sandbox;

const NO_CHANGE: &str = "No change is needed";
const SHOP: &str = "scenario = { title = 'Shop', duration = '60s' }
cluster = { brokers = 3 }
topic = [{ name = 'orders', partitions = 6, replication-factor = 3 }]
[[producer]]
name = 'shop'
config.linger.ms = 50
load = [{ topic = 'orders', rate = 200, value.bytes = 1000, key.uniform = 5000 }]
";

/// `keys` are further top-level keys of the shop's scenario.
fn shop(keys: &str) -> Sandbox {
    let sandbox = Sandbox::empty();
    sandbox.write("run.toml", format!("{keys}\n{SHOP}"));
    sandbox
}

fn timeline(commands: &[(u32, &str)]) -> String {
    let steps = commands
        .iter()
        .map(|(at, line)| format!("{{ at = '{at}s', do = '{line}' }}"));
    format!("timeline = [{}]\n", steps.collect::<Vec<_>>().join(", "))
}

/// The exit code is 0 whatever the marks, because the scenarios have no expectations.
fn report(sandbox: &Sandbox, options: &str) -> Value {
    sandbox
        .run(
            &format!("run.toml --format json --replay-budget 0 {options}"),
            0,
        )
        .json()
}

fn result(report: &Value) -> &str {
    report["answer"]["result"].as_str().expect("a result")
}

fn number(value: &Value) -> f64 {
    value.as_f64().expect("a number")
}

#[test]
fn the_scenario_decides_the_rows_and_a_fault_does_not() {
    let rows = |keys: &str, options: &str| {
        let text = shop(keys)
            .run(&format!("run.toml --ascii --replay-budget 0 {options}"), 0)
            .out;
        let table = text.split("\n\n").nth(1).expect("a summary");
        assert!(
            table.is_ascii() && table.lines().all(|it| it.len() <= 80),
            "{table}"
        );
        let names = table.lines().skip(1).map(|it| it[4..17].trim());
        names
            .filter(|it| !it.is_empty())
            .collect::<Vec<_>>()
            .join(" ")
    };
    let always = "Delivery Latency Buffer Batches Partitions";
    let all = "--set cluster.disk-size=1GB --set producer.shop.config.transactional.id=one \
               --set producer.shop.load.1.transaction.every=1s";

    for fault in [String::new(), timeline(&[(0, "broker kill 1,2,3")])] {
        assert_eq!(rows(&fault, ""), format!("{always} Replicas"));
        let keys = fault + "consumer = [{ group = 'mail', topic = 'orders' }]";
        assert_eq!(
            rows(&keys, all),
            format!("{always} Transactions Consumers Replicas Disks")
        );
    }
}

#[test]
fn replicas_are_judged_by_their_state_at_the_end() {
    // Two links carry the 200 kB/s of a follower that leads nothing.
    let rejoins = |limit| vec![(5, "broker stop 3"), (10, limit), (30, "broker start 3")];
    for (commands, mark, words) in [
        (vec![], "ok", NO_CHANGE),
        (
            vec![(10, "broker restart 1"), (30, "broker restart 2")],
            "cost",
            NO_CHANGE,
        ),
        (
            vec![(10, "broker stop 3")],
            "problem",
            "can lose 1 more replica",
        ),
        (
            vec![(10, "broker stop 2"), (20, "broker stop 3")],
            "problem",
            "only one copy",
        ),
        (
            rejoins("link limit 3 1,2 20KB/s"),
            "problem",
            "rising replica lag",
        ),
        (rejoins("link limit 3 1,2 150KB/s"), "unknown", "--until"),
    ] {
        let options = "--set cluster.config.replica.fetch.max.bytes=20000";
        let report = report(&shop(&timeline(&commands)), options);
        let row = &report["summary"]["replicas"];
        assert_eq!(row["mark"], mark, "{commands:?}: {row}");
        assert!(result(&report).contains(words), "{}", result(&report));

        let partitions = report["partitions"].as_object().expect("a table").values();
        let lacking = partitions.filter(|it| it["isr"][2].is_null()).count();
        assert_eq!(row["partitions_under_replicated"], lacking);
    }
}

#[test]
fn a_broker_stays_down_unless_a_later_command_brings_that_one_back() {
    for (later, mark) in [
        ("rate shop 100", "problem"),
        ("broker restart 2", "problem"),
        ("broker start 3", "unknown"),
    ] {
        let sandbox = shop(&timeline(&[(10, "broker stop 3"), (50, later)]));
        let report = report(&sandbox, "--until 40s");
        assert_eq!(report["summary"]["replicas"]["mark"], mark, "{later}");
    }
}

#[test]
fn a_disk_fills_when_it_is_forecast_to_unless_retention_bounds_it() {
    let sandbox = shop("");
    let disks = |options: &str| {
        report(&sandbox, &format!("--set cluster.disk-size=40MB {options}"))["summary"]["disks"]
            .take()
    };

    let early = disks("");
    assert_eq!(early["mark"], "problem");
    // Batches of up to 50 ms blur the rate of the last 30 s by 0.2%, or 0.3 s of the 130 s left.
    let full_at = 60.0 + number(&early["disk_full_in_seconds"]);
    let left =
        |seconds: f64| number(&disks(&format!("--until {seconds:.0}s"))["disk_full_in_seconds"]);
    assert!(
        left(full_at - 2.0) > 0.0 && left(full_at + 2.0) <= 0.0,
        "{early}"
    );

    let retention = |limit| {
        format!(
            "--set topic.orders.config.{limit} --set topic.orders.config.segment.bytes=1048576 \
             --set cluster.config.log.retention.check.interval.ms=10000"
        )
    };
    for bound in [
        retention("retention.ms=90000"),
        retention("retention.bytes=3000000"),
        "--set producer.shop.load.1.records=20000".to_owned(),
    ] {
        for until in ["60s", "600s"] {
            let row = disks(&format!("{bound} --until {until}"));
            assert_eq!(row["mark"], "ok", "{bound}: {row}");
        }
    }
}

#[test]
fn a_disk_is_forecast_by_the_mean_of_periodic_bursts_wherever_the_run_ends() {
    let steps = (0..5).flat_map(|it| [(60 * it, "rate shop 1000"), (60 * it + 10, "rate shop 40")]);
    let sandbox = shop(&timeline(&steps.collect::<Vec<_>>()));
    for seconds in [135, 179, 185, 190, 215, 299] {
        let options =
            format!("--set cluster.disk-size=10GB --set scenario.duration=300s --until {seconds}s");
        let row = &report(&sandbox, &options)["summary"]["disks"];
        // The mean is 200 records/s of 1,000 bytes, which fill 10 GB in 50,000 s. Framing adds up
        // to 5%, and a cycle of 60 s is measured to within two buckets of 2 s, or 7%.
        let left = number(&row["disk_full_in_seconds"]);
        assert!((44_000.0..53_500.0).contains(&left), "{seconds} s: {row}");
    }

    // A last burst that goes on is the new rate, which is five times the mean.
    let steps = [0, 60, 120].map(|at| [(at, "rate shop 1000"), (at + 10, "rate shop 40")]);
    let sandbox = shop(&timeline(&steps.as_flattened()[..5]));
    let report = report(
        &sandbox,
        "--set cluster.disk-size=10GB --set scenario.duration=160s",
    );
    assert!(number(&report["summary"]["disks"]["disk_full_in_seconds"]) < 10_000.0);
}

#[test]
fn keys_move_before_any_producer_has_noticed() {
    let grow = "kafka-topics.sh --alter --topic orders --partitions 12";
    let partitions = |line, options| {
        report(&shop(&timeline(&[(20, line)])), options)["summary"]["partitions"].take()
    };

    // A key stays with probability 6/12. Four standard deviations of 5,000 keys are 0.028.
    let grown = partitions(grow, "");
    assert_eq!(grown["mark"], "problem");
    assert!(
        (number(&grown["moved_keys_share"]) - 0.5).abs() < 0.028,
        "{grown}"
    );

    assert_eq!(
        partitions("deploy shop partitioner.ignore.keys=true", "")["moved_keys_share"],
        1.0
    );
    assert_eq!(partitions("deploy shop linger.ms=5", "")["mark"], "ok");
    assert_eq!(
        partitions(grow, "--set partitioner.ignore.keys=true")["moved_keys_share"],
        0.0
    );
    assert_eq!(
        partitions(grow, "--set producer.shop.start=30s")["mark"],
        "ok"
    );
}

#[test]
fn a_burst_is_a_cost_once_it_has_drained_and_a_stall_stays_a_problem() {
    let group = "consumer = [{ group = 'mail', topic = 'orders', rate = 400 }]";
    // 20 s at 600 records/s leave 4,000, which drain in another 20 s.
    let burst = shop(&(timeline(&[(30, "rate shop 600"), (50, "rate shop 200")]) + group));
    let draining = report(&burst, "");
    assert_eq!(draining["summary"]["consumers"]["mark"], "unknown");

    let advice = result(&draining).rsplit('`').nth(1).expect("a duration");
    let drained = report(&burst, advice);
    assert_eq!(drained["summary"]["consumers"]["mark"], "cost");
    assert!(result(&drained).contains(NO_CHANGE));

    let stall = shop(&(timeline(&[(10, "link cut mail * --for 20s")]) + group));
    assert_eq!(
        report(&stall, "--until 2m")["summary"]["consumers"]["mark"],
        "problem"
    );
}

#[test]
fn a_fault_tests_nothing_only_if_its_brokers_serve_nothing() {
    let single = "--set topic.orders.partitions=1 --set topic.orders.replication-factor=1";
    for (line, options, is_idle) in [
        ("broker kill 2,3", single, true),
        ("broker slow 2 1s", single, true),
        ("disk slow 3 1KB/s", single, true),
        ("link cut shop 2", single, true),
        ("broker restart 2", single, true),
        ("broker kill 1,2", single, false),
        ("link delay shop * 1ms", single, false),
        ("broker restart 2", "--set topic.orders.partitions=1", false),
    ] {
        let report = report(&shop(&timeline(&[(20, line)])), options);
        assert_eq!(
            report["caveats"][0]["kind"] == "command-on-idle-brokers",
            is_idle,
            "{line}"
        );
        assert!(!(is_idle && result(&report).contains(NO_CHANGE)), "{line}");
    }
}

#[test]
fn a_fault_on_an_idle_broker_does_not_test_an_alert() {
    let sandbox = shop(&timeline(&[(20, "broker slow 2 1s")]));
    let rule = "groups: [{name: g, rules: [{alert: Never, expr: up == 2}]}]";
    sandbox.write("never.yml", rule);
    sandbox.run("alerts never.yml run.toml", 1);

    let single = "partitions = 1, replication-factor = 1";
    let scenario = sandbox.read("run.toml");
    sandbox.write(
        "idle.toml",
        scenario.replace("partitions = 6, replication-factor = 3", single),
    );
    sandbox
        .run("alerts never.yml idle.toml", 3)
        .has("tested nothing");
}

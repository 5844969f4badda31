//! The summary's measures agree with the ledger, the partition logs and the CSV, and are the same
//! in `run`, `diff` and `sweep`.

use serde_json::Value;

use super::{number, report, shop, timeline};
use crate::support::sandbox::Sandbox;

const GROUP: &str = "consumer = [{ group = 'mail', topic = 'orders', rate = 150 }]";
/// JSON has six decimals.
const ROUNDING: f64 = 1e-6;

/// The values of a column in the CSV rows of one metric.
fn column(csv: &str, metric: &str, index: usize) -> Vec<f64> {
    let rows = csv.lines().map(|it| it.split(',').collect::<Vec<_>>());
    let values: Vec<_> = rows
        .filter(|it| it[1].ends_with(metric))
        .filter_map(|it| it[index].parse().ok())
        .collect();
    assert!(!values.is_empty(), "{metric}");
    values
}

fn peak(csv: &str, metric: &str) -> f64 {
    column(csv, metric, 7).into_iter().fold(0.0, f64::max)
}

#[track_caller]
fn assert_near(value: &Value, expected: f64) {
    assert!(
        (number(value) - expected).abs() <= ROUNDING,
        "{value} is not {expected}"
    );
}

fn assert_same_in_comparisons(sandbox: &Sandbox, options: &str, summary: &Value) {
    let diff = sandbox
        .run(
            &format!("diff run.toml {options} --b linger.ms=7 --format json"),
            1,
        )
        .json();
    assert_eq!(diff["a"]["summary"], *summary);

    let sweep = sandbox
        .run(
            &format!("sweep run.toml {options} --vary linger.ms=50,7 --format json"),
            0,
        )
        .json();
    for (cell, side) in ["a", "b"].into_iter().enumerate() {
        for (key, spread) in sweep["cells"][cell]["summary"]
            .as_object()
            .expect("figures")
        {
            let mut rows = diff[side]["summary"].as_object().expect("rows").values();
            assert_eq!(
                spread["median"].as_f64(),
                rows.find_map(|it| it[key].as_f64()),
                "{key}"
            );
        }
    }
}

#[test]
fn measures_agree_with_their_sources_and_in_every_command() {
    let clients = [
        "--set buffer.memory=500000 --set max.block.ms=1000",
        "--set producer.shop.client=librdkafka --set producer.shop.config.message.timeout.ms=4000",
    ];
    let faults = [
        "rate shop 300",
        "link cut shop * --for 10s",
        "broker kill 1 --for 15s",
    ];
    for (seed, (client, fault)) in clients
        .iter()
        .flat_map(|it| faults.map(|fault| (it, fault)))
        .enumerate()
    {
        let sandbox = shop(&(timeline(&[(20, fault)]) + GROUP));
        let options = format!("{client} --seed {seed}");
        let report = report(&sandbox, &options);
        let summary = &report["summary"];

        // The fault is long over, so all pending records settle.
        let total = |key: &str| number(&report["totals"][format!("records_{key}")]);
        let offered = total("sent") - total("under_way") + total("refused") + total("unsent");
        let stored = number(&report["ledger"]["all"]["records_acked_present"]);
        assert_near(&summary["delivery"]["delivered_share"], stored / offered);
        assert_near(&summary["delivery"]["records_failed"], total("failed"));
        for quantile in ["p50", "p99"] {
            let millis = number(&report["record_latency"]["shop"][format!("{quantile}_ms")]);
            assert_near(
                &summary["latency"][format!("latency_{quantile}_seconds")],
                millis / 1e3,
            );
        }

        let logs = report["partitions"].as_object().expect("a table").values();
        let records = logs.map(|it| number(&it["records_in"]));
        let skew = records.clone().fold(0.0, f64::max) / (records.sum::<f64>() / 6.0);
        assert_near(&summary["partitions"]["max_over_mean"], skew);

        let csv = sandbox
            .run(&format!("run.toml {options} --format csv"), 0)
            .out;
        assert_near(&summary["consumers"]["lag_peak"], peak(&csv, "lag"));
        assert_eq!(
            summary["consumers"]["lag"].as_f64(),
            column(&csv, "lag", 4).pop()
        );
        assert_same_in_comparisons(&sandbox, &options, summary);
    }
}

/// A run of 29 s lies within one window of the client's averages.
#[test]
fn the_buffer_and_batches_agree_with_the_clients_own_metrics() {
    for buffer in [500_000.0, 50_000_000.0] {
        let sandbox = shop(&timeline(&[(5, "link cut shop * --for 5s")]));
        let report = report(
            &sandbox,
            &format!("--until 29s --set buffer.memory={buffer}"),
        );
        let metric = |name: &str, statistic: &str| {
            number(&report["producers"]["shop"]["metrics"][name][statistic])
        };
        let summary = &report["summary"];

        let blocked = metric("bufferpool-wait-time-ns-total", "last") / 1e9;
        let fill = if blocked > 0.0 {
            1.0
        } else {
            1.0 - metric("buffer-available-bytes", "min") / buffer
        };
        assert_near(&summary["buffer"]["send_blocked_seconds"], blocked);
        assert_near(&summary["buffer"]["buffer_peak_share"], fill);
        assert_near(
            &summary["batches"]["batch_bytes_mean"],
            metric("batch-size-avg", "last"),
        );

        // The client also counts ApiVersions on four connections, two Metadata requests, one
        // InitProducerId, and up to three requests that are on their way.
        let requests = 29.0 * number(&summary["batches"]["requests_per_second"]);
        assert!((0.0..=10.0).contains(&(metric("request-total", "last") - requests).round()));
    }
}

#[test]
fn pending_records_count_as_offered_only_if_they_do_not_settle() {
    let delivery = |line| report(&shop(&timeline(&[(57, line)])), "")["summary"]["delivery"].take();
    assert_eq!(delivery("link delay shop * 400ms")["delivered_share"], 1.0);
    // 3 s of 200 records/s, and up to 50 ms of lingering records and one in flight.
    assert!((600.0..=611.0).contains(&number(&delivery("link cut shop *")["records_unsettled"])));
}

#[test]
fn the_table_of_latencies_rounds_as_the_summary_does() {
    let sandbox = shop("");
    for linger in [1, 5, 50] {
        let options = format!("--set scenario.duration=5s --set linger.ms={linger}");
        let text = sandbox.run(&format!("run.toml {options}"), 0).out;
        let (_, table) = text.split_once("Latency by record").expect("a table");
        let row = table.lines().nth(2).expect("a service");
        let cells: Vec<_> = row.split_whitespace().collect();
        let quantiles = format!("p50 {} ms, p99 {} ms", cells[0], cells[2]);
        assert!(text.contains(&quantiles), "{text}");
    }
}

#[test]
fn the_pending_records_of_a_fleet_are_not_followed() {
    let sandbox = shop(&timeline(&[(4, "link delay shop-1 * 400ms")]));
    for (count, settles) in [(100, true), (101, false)] {
        let options = format!("--set producer.shop.count={count} --set rate=5 --until 6s");
        let delivery = &report(&sandbox, &options)["summary"]["delivery"];
        assert_eq!(delivery["records_unsettled"] == 0, settles, "{delivery}");
    }
}

#[test]
fn a_diff_has_one_p99_for_a_service_and_names_the_group_that_it_measures() {
    let groups = "consumer = [{ group = 'mail', topic = 'orders' }, \
                  { group = 'search', topic = 'orders', rate = 100 }]";
    // The slow instance has 1 of 200 records, which is above the service's p99.
    let sandbox =
        shop(&(timeline(&[(0, "rate shop-1 1"), (0, "link delay shop-1 * 1s")]) + groups));
    let options = "--set producer.shop.count=2 --set scenario.duration=20s --b linger.ms=200";
    let text = sandbox.run(&format!("diff run.toml {options}"), 1).out;

    let times = regex::Regex::new(r"[\d.]+ m?s").expect("a pattern");
    let rows = text.lines().filter(|it| it.trim().starts_with("p99"));
    let rows: Vec<Vec<_>> = rows
        .map(|row| times.find_iter(row).take(2).map(|it| it.as_str()).collect())
        .collect();
    assert!(
        matches!(&rows[..], [summary, change] if summary == change),
        "{text}"
    );
    let names_group = |it: &str| it.contains("measured in") && it.ends_with("search");
    assert!(text.lines().any(names_group), "{text}");
}

#[test]
fn a_diff_shows_the_means_of_gauges_and_not_of_counters_or_client_rates() {
    let sandbox = shop(&timeline(&[(5, "link cut shop * --for 10s")]));
    for (options, gauge) in [
        ("--b buffer.memory=500000", "waiting-threads"),
        (
            "--set producer.shop.client=librdkafka --b message.timeout.ms=1000",
            "waitresp_cnt",
        ),
    ] {
        let text = sandbox.run(&format!("diff run.toml {options}"), 1).out;
        let (_, means) = text.split_once("metric means").expect("a table");
        let (means, _) = means.split_once("\n\n").expect("a later table");
        assert!(means.contains(gauge), "{means}");
        for hidden in ["-total ", "record-send-rate", "records-failed", "rtt.sum"] {
            assert!(!means.contains(hidden), "{means}");
        }
    }
}

#[test]
fn a_comparison_names_the_assumptions_that_decide_it() {
    let sandbox = shop("");
    let known = "--set producer.shop.load.1.value.compresses-to=0.3";
    for (options, change, expected) in [
        ("", "linger.ms=5", "null"),
        ("", "compression.type=zstd", r#"["incompressible-values"]"#),
        (known, "compression.type=zstd", "null"),
        (
            &format!("{known} --set compression.type=zstd"),
            "compression.zstd.level=19",
            r#"["compression-level-time"]"#,
        ),
        (
            "--set rate=max",
            "acks=1",
            r#"["default-request-time","default-round-trip"]"#,
        ),
    ] {
        let shared = format!("run.toml --set scenario.duration=1s {options} --format json");
        for command in [
            format!("diff {shared} --b {change} --a batch.size=1"),
            format!("sweep {shared} --vary {change}"),
        ] {
            let report = sandbox
                .run(&command, command.starts_with("diff").into())
                .json();
            assert_eq!(report["simplifications"].to_string(), expected, "{command}");
        }
    }
}

#[test]
fn records_that_no_broker_has_seen_are_not_delivered() {
    let sandbox = shop(&timeline(&[(40, "link cut shop *")]));
    let report = report(&sandbox, "--set acks=0 --set rate=10");
    let stored = number(&report["topics"]["orders"]["records_in"]);
    assert_near(
        &report["summary"]["delivery"]["delivered_share"],
        stored / number(&report["totals"]["records_acked"]),
    );
}

#[test]
fn a_sweep_shows_measures_and_problems_and_leaves_them_empty_for_older_runs() {
    let sandbox = shop("expect = [{ no = ['lost'] }]");
    let sweep = "sweep run.toml --vary cluster.disk-size=1000GB,1GB --results r";
    let text = sandbox.run(sweep, 0).has("requests/s").out;
    let marked: Vec<_> = text
        .lines()
        .filter(|it| it.ends_with("problem: disks"))
        .collect();
    assert!(
        matches!(marked[..], [line] if line.starts_with("1GB")),
        "{text}"
    );

    sandbox
        .run("sweep run.toml --vary scenario.duration=1s", 0)
        .has("undecided: buffer");

    // Keep one run, in the form that 0.6.0 wrote.
    let stored = sandbox.read("r");
    let header = stored
        .lines()
        .next()
        .expect("a header")
        .replace(env!("CARGO_PKG_VERSION"), "0.6.0");
    let run = r#"{"cell":0,"seed":1,"outcome":"held","metrics":[]}"#;
    sandbox.write("r", format!("{header}\n{run}\n"));
    let csv = sandbox.run(&format!("{sweep} --format csv"), 0).out;
    let rows: Vec<_> = csv.lines().collect();
    assert!(
        rows[0].contains(",status,held,seeds,share,note,delivered_share,"),
        "{csv}"
    );
    assert!(
        rows[1].ends_with(",held,1,1,1,,,,,,,") && rows[2].contains(",held,1,1,1,,1,"),
        "{csv}"
    );
    assert_eq!(sandbox.run("merge r --format csv", 0).out, csv);
}

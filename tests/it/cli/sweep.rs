//! Tests `kdrill sweep`: grids, searches and reports, checked against single runs.

mod recorded;

use serde_json::{Value, json};

use crate::library::guides::example_file;
use crate::support::sandbox::Sandbox;

const MEMORY: &str = "producer.app.config.buffer.memory";
const REFUSED: &str = "ledger.records-refused";

fn sweep(sandbox: &Sandbox, options: &str, code: i32) -> Value {
    sandbox
        .run(&format!("sweep outage.toml --format json {options}"), code)
        .json()
}

fn column(report: &Value, field: &str) -> Value {
    let cells = report["cells"].as_array().expect("cells");
    cells.iter().map(|it| it[field].clone()).collect()
}

#[test]
fn a_cell_summarizes_the_single_runs_of_its_seeds() {
    let sandbox = Sandbox::of("sweep");
    let options = format!("--vary {MEMORY}=32KiB,208KiB,1MiB --seeds 4 --seed 20");
    let report = sweep(&sandbox, &format!("{options} --metric {REFUSED}"), 0);
    assert_eq!(
        column(&report, "status"),
        json!(["failed", "mixed", "held"])
    );
    for cell in report["cells"].as_array().unwrap() {
        let refused = (20..24).map(|seed| {
            let set = format!("{MEMORY}={}", cell["values"][MEMORY]);
            let line = format!("run outage.toml --format json --seed {seed} --set {set}");
            let output = sandbox.command(&line).output().unwrap();
            let run: Value = serde_json::from_slice(&output.stdout).unwrap();
            run["totals"]["records_refused"].as_f64().unwrap()
        });
        let mut refused: Vec<_> = refused.collect();
        refused.sort_by(f64::total_cmp);
        let held = refused.iter().filter(|it| **it == 0.0).count();
        assert_eq!(cell["share"], json!(held as f64 / 4.0));
        let median = f64::midpoint(refused[1], refused[2]);
        let expected =
            json!({ "median": median, "min": refused[0], "max": refused[3], "seeds": 4 });
        assert_eq!(cell["metrics"][REFUSED], expected);
    }
}

#[test]
fn ranges_expand_with_their_units() {
    let sandbox = Sandbox::of("sweep");
    let linger = "producer.app.config.linger.ms";
    let rate = "producer.app.load.1.rate";
    for (path, values, expected) in [
        (linger, "1..3", json!([1, 2, 3])),
        (linger, "0,1..20:x4,4", json!([0, 1, 4, 16])),
        (linger, "0..10ms:lin4", json!([0, 3, 7, 10])),
        (linger, "1ms..1s:log4", json!([1, 10, 100, 1000])),
        (
            MEMORY,
            "1MiB..3MiB:1MiB",
            json!([1 << 20, 2 << 20, 3 << 20]),
        ),
        (MEMORY, "1MB,2M", json!([1_000_000, 2_000_000])),
        (rate, "0.5..2:0.75", json!([0.5, 1.25, 2])),
        (rate, "1..1k:x10", json!([1, 10, 100, 1000])),
        (
            "timeline.2.at",
            "1.5s..2.6s:500ms",
            json!(["1500ms", "2s", "2500ms"]),
        ),
        (
            "cluster.link.bandwidth",
            "1MiB/s..2MiB/s:lin3",
            json!(["1MiB/s", "1536KiB/s", "2MiB/s"]),
        ),
        (
            "cluster.link",
            r#"{ rtt = "1ms", bandwidth = "1MB/s" },{}"#,
            json!([r#"{ rtt = "1ms", bandwidth = "1MB/s" }"#, "{}"]),
        ),
    ] {
        let report = sweep(&sandbox, &format!("--vary '{path}={values}'"), 0);
        assert_eq!(report["axes"][0]["values"], expected, "{values}");
        assert!(
            column(&report, "invalid")
                .as_array()
                .unwrap()
                .iter()
                .all(Value::is_null)
        );
    }
}

#[test]
fn an_invalid_combination_is_a_labelled_cell() {
    let sandbox = Sandbox::of("sweep");
    let options = "--vary producer.app.config.enable.idempotence=true,false \
        --vary producer.app.config.acks=1,all";
    let report = sweep(&sandbox, options, 0);
    assert_eq!(
        column(&report, "status"),
        json!(["invalid", "held", "held", "held"])
    );
    assert!(
        report["cells"][0]["invalid"]
            .as_str()
            .unwrap()
            .contains("acks")
    );
    for format in ["text", "csv", "svg"] {
        sandbox
            .run(&format!("sweep outage.toml {options} --format {format}"), 0)
            .has("invalid");
    }
}

#[test]
fn invalid_sweep_options_are_rejected_before_any_run() {
    let sandbox = Sandbox::of("sweep");
    let linger = "--vary producer.app.config.linger.ms";
    for (options, message) in [
        (
            format!("{linger}=1..1000000 --vary {MEMORY}=1..1000000 --seeds 5"),
            "5,000,000,000,000 runs",
        ),
        (format!("{linger}=0..18446744073709551615"), "1.8e19 cells"),
        ("--seeds 4000000000".to_owned(), "4,000,000,000 runs"),
        (
            format!("{linger}=1..300 --format svg --vary {MEMORY}=1MiB..2MiB:lin300"),
            "90000 tiles",
        ),
        (format!("{linger}=5..1"), "LOW must be less than HIGH"),
        (format!("{linger}=0..8:x2"), "cannot start at 0"),
        (format!("{linger}=1..8:0"), "greater than 0"),
        (format!("{linger}=1ms..1s"), "end the range with"),
        (format!("{linger}=1..1s:lin3"), "units of one kind"),
        (format!("{linger}=1KiB..2KiB:x2"), "does not suit"),
        (format!("{linger}=1,000"), "not thousands"),
        (format!("{linger}=1 {linger}=2"), "varied twice"),
        (
            format!("--vary {MEMORY}=1MiB..8MiB:4"),
            "write :lin4 or :log4",
        ),
        (
            "--vary producer.app.load.1.rat=1..500".to_owned(),
            "did you mean `rate`?",
        ),
        (
            "--vary producer.app.config.lingr.ms=1,2".to_owned(),
            "did you mean linger.ms?",
        ),
        (
            "--vary producer.app.config.ssl.key.password=S3CRET,b".to_owned(),
            "may be secret",
        ),
        ("--metric ledger.records-refusd".to_owned(), "did you mean"),
        (
            format!("--find {MEMORY}=1..9 --set expect=[]"),
            "no expectations",
        ),
        ("--shard 0/2".to_owned(), "numbered from 1 to 2"),
    ] {
        sandbox
            .run(&format!("sweep outage.toml --results r.jsonl {options}"), 2)
            .has(message);
        assert!(!sandbox.path("r.jsonl").exists(), "{options}");
    }
    sandbox
        .run("sweep outage.toml --format csv -o outage.toml", 2)
        .has("it is a scenario");
    sandbox
        .run("sweep outage.toml --results a -o a", 2)
        .has("also an input");
}

#[test]
fn a_wrong_path_is_refused_in_a_grid_that_is_too_large_to_try() {
    let sandbox = Sandbox::of("sweep");
    for path in ["producer.typo.config.linger.ms", "cluster.typo", "typo.key"] {
        let line = format!("sweep full-buffer --headless --vary {path}=1..100");
        sandbox.run(&line, 2).has("no cell of the sweep is valid");
    }
}

#[test]
fn a_search_works_downwards_and_says_when_there_is_no_boundary() {
    let sandbox = Sandbox::of("sweep");
    // The expectation holds exactly while the buffer is below 100,000 bytes.
    let expect =
        r#"--set 'expect=[{ metric = "producer.app.buffer-total-bytes", below = 100000 }]'"#;
    let find = |range, code| sweep(&sandbox, &format!("{expect} --find {MEMORY}={range}"), code);
    let cell = &find("16KiB..1GiB", 0)["cells"][0];
    let found = json!([
        cell["status"],
        cell["boundary"],
        cell["fails_at"],
        cell["monotonic"]
    ]);
    assert_eq!(found, json!(["holds-up-to", 99_999, 100_000, true]));
    assert_eq!(
        find("20000..900000:20000", 0)["cells"][0]["boundary"],
        80_000
    );
    assert_eq!(
        find("20000..20003", 0)["cells"][0]["status"],
        "holds-everywhere"
    );
    assert_eq!(find("1MiB..2MiB", 1)["cells"][0]["status"], "holds-nowhere");
    let report = find("20000..20003 --vary timeline.2.at=2s,9s", 0);
    assert_eq!(
        column(&report, "status"),
        json!(["holds-everywhere", "invalid"])
    );
}

#[test]
fn a_search_warns_of_results_that_are_not_monotonic() {
    let sandbox = Sandbox::of("sweep");
    let expect =
        r#"expect=[{ metric = "producer.app.buffer-total-bytes", between = [250000, 600000] }]"#;
    let line = format!("sweep outage.toml --set '{expect}' --find {MEMORY}=100k..900k:10k");
    sandbox
        .run(&line, 0)
        .has("from 250000")
        .has("not monotonic");
    let printed = sandbox.run(&format!("{line} --format json"), 0);
    assert!(
        printed
            .err
            .contains("fail at 100000, hold at 250000, fail at 700000"),
        "{}",
        printed.err
    );
    assert_eq!(printed.json()["cells"][0]["monotonic"], false);
}

#[test]
fn user_text_is_escaped_in_every_format_and_secrets_are_not_recorded() {
    let sandbox = Sandbox::of("sweep");
    let options = "--set producer.app.config.ssl.key.password=S3CRET --results r.jsonl \
        --vary 'scenario.description==cmd,<b>\u{1b}[2J'";
    for (format, shown) in [
        ("text", "<b>"),
        ("csv", "'=cmd"),
        ("svg", "&lt;b&gt;"),
        ("json", "<b>"),
    ] {
        let printed = sandbox.run(&format!("sweep outage.toml {options} --format {format}"), 0);
        assert!(!printed.has(shown).out.contains('\u{1b}'));
    }
    assert!(!sandbox.read("r.jsonl").contains("S3CRET"));
}

#[test]
fn scenarios_named_like_the_subcommands_still_run() {
    let sandbox = Sandbox::of("sweep");
    for name in ["sweep", "merge"] {
        sandbox.write(name, sandbox.read("outage.toml"));
        sandbox
            .run(&format!("run {name} --headless"), 0)
            .has("A short outage");
    }
}

mod slow {
    use super::*;

    #[test]
    #[ignore = "a search over a long lesson"]
    fn the_smallest_checkout_buffer_agrees_with_the_batch_arithmetic() {
        let sandbox = Sandbox::empty();
        for name in ["checkout.toml", "survive.toml"] {
            sandbox.write(name, example_file(name));
        }
        let line = "sweep survive.toml --find producer.checkout.config.buffer.memory=4MiB..32MiB";
        let report = sandbox.run(line, 0).out;
        let found = report
            .lines()
            .find_map(|it| it.strip_prefix("from "))
            .unwrap();
        let found: u64 = found.split(' ').next().unwrap().parse().unwrap();

        let batch_size = 16_384;
        let stall_ms: u64 = (0..6).map(|nth| 200 << nth).sum();
        // One record per millisecond. While send() blocks, the application skips records.
        let records = stall_ms;
        let full_batches = records.div_ceil((batch_size - 61) / (1_024 + 10 + 10));
        let partial_batches = 3 * 5 * 2 + 6;
        assert_eq!(found % batch_size, 0);
        let batches = found / batch_size;
        assert!(
            (full_batches..=full_batches + partial_batches).contains(&batches),
            "{batches}"
        );

        for (bytes, code) in [(found, 0), (found - 1, 1)] {
            let set = format!("producer.checkout.config.buffer.memory={bytes}");
            sandbox.run(&format!("run survive.toml --headless --set {set}"), code);
        }
    }
}

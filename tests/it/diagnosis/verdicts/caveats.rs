//! A released spelling keeps its verdict. If that misleads, a caveat gives a spelling that does not.

use super::limits::{report, shop, verdicts};

/// An expectation with a misleading verdict, and the one that its caveat recommends.
struct Trap {
    kind: &'static str,
    fault: &'static str,
    options: &'static str,
    written: &'static str,
    recommended: &'static str,
    /// A part of the caveat that leads to the recommended spelling.
    advice: &'static str,
}

const OUTAGE: &str = "10s link cut shop * --for 10s";
const SMALL_BUFFER: &str = "--set buffer.memory=500000";

const TRAPS: [Trap; 9] = [
    Trap {
        kind: "split-keys",
        fault: "10s kafka-topics.sh --alter --topic orders --partitions 11",
        options: "--set key.uniform=50 --set producer.shop.config.metadata.max.age.ms=5000",
        written: "no = ['reorder']",
        recommended: "no = ['split-key']",
        advice: "`split-key`",
    },
    Trap {
        kind: "unsent-records",
        fault: OUTAGE,
        options: "--set await=each --set linger.ms=0",
        written: "max-blocked = '1s'",
        recommended: "min-delivered = '100%'",
        advice: "`min-delivered`",
    },
    Trap {
        kind: "last-sample-only",
        fault: "10s consumer pause billing --for 12s",
        options: "",
        written: "metric = 'consumer.billing.kdrill-lag', below = 2000",
        recommended: "max-lag = 2000",
        advice: "`reduce = \"max\"` or `max-lag`",
    },
    Trap {
        kind: "last-sample-only",
        fault: "10s broker stop 3 --for 10s",
        options: "",
        written: "metric = 'broker.1.UnderReplicatedPartitions', equals = 0",
        recommended: "metric = 'broker.1.UnderReplicatedPartitions', equals = 0, reduce = 'max'",
        advice: "`reduce = \"max\"`",
    },
    Trap {
        kind: "unsent-records",
        fault: OUTAGE,
        options: SMALL_BUFFER,
        written: "no = ['unwritten']",
        recommended: "min-delivered = '100%'",
        advice: "`min-delivered`",
    },
    Trap {
        kind: "uncounted-wait",
        fault: "10s link cut shop *",
        options: SMALL_BUFFER,
        written: "metric = 'producer.shop.bufferpool-wait-ratio', below = 0.05, reduce = 'max', \
                  to = '40s'",
        recommended: "max-blocked = '2s'",
        advice: "`max-blocked`",
    },
    Trap {
        kind: "window-ignored",
        fault: "5s link cut shop * --for 10s",
        options: "",
        written: "metric = 'producer.shop.kdrill-record-latency-p99-ms', below = 100, \
                  reduce = 'max', from = '32s'",
        recommended: "max-p99 = '100ms', from = '32s'",
        advice: "kdrill-record-latency-recent-p99-ms",
    },
    Trap {
        kind: "window-ignored",
        fault: OUTAGE,
        options: "--set buffer.memory=500000 --set max.block.ms=500",
        written: "metric = 'ledger.records-refused', equals = 0, reduce = 'max', from = '30s'",
        recommended: "min-delivered = '100%', from = '30s'",
        advice: "`min-delivered`",
    },
    Trap {
        kind: "rate-window-not-full",
        fault: "10s rate shop 210",
        options: "--set duration=30s",
        written: "metric = 'producer.shop.record-send-rate', above = 190",
        recommended: "metric = 'producer.shop.record-send-total', above = 5700",
        advice: "record-send-total",
    },
];

fn caveats(report: &serde_json::Value) -> Vec<(&str, String)> {
    let all = report["caveats"].as_array().into_iter().flatten();
    let text = |it: &serde_json::Value, key: &str| it[key].as_str().expect(key).to_owned();
    all.map(|it| {
        let kind = it["kind"].as_str().expect("a kind");
        (kind, text(it, "summary") + &text(it, "detail"))
    })
    .collect()
}

#[test]
fn a_misleading_verdict_has_one_caveat_whose_advice_reverses_it() {
    for trap in TRAPS {
        let written = report(&shop(&[trap.fault], &[trap.written]), trap.options);
        let [(kind, text)] = &caveats(&written)[..] else {
            panic!("{}: {}", trap.written, written["caveats"]);
        };
        assert_eq!(*kind, trap.kind, "{}", trap.written);
        assert!(text.contains(trap.advice), "{text}");

        let advised = report(&shop(&[trap.fault], &[trap.recommended]), trap.options);
        let both = verdicts(&written) + &verdicts(&advised);
        assert!(both == "HF" || both == "FH", "{}: {both}", trap.written);
        assert_eq!(caveats(&advised), [], "{}", trap.written);
    }
}

#[test]
fn the_same_expectations_have_no_caveat_in_a_healthy_run() {
    let report = report(
        &shop(&[], &TRAPS.map(|it| it.written)),
        "--set duration=70s",
    );
    assert_eq!(verdicts(&report), "H".repeat(TRAPS.len()));
    assert_eq!(caveats(&report), []);
}

#[test]
fn an_explicit_spelling_or_a_covering_limit_needs_no_caveat() {
    let tables = [
        "metric = 'producer.shop.buffer-available-bytes', above = 1000, reduce = 'last'",
        "metric = 'producer.shop.buffer-available-bytes', above = 1000, at = '40s'",
        "no = ['unwritten'], min-delivered = '50%'",
    ];
    let report = report(&shop(&[OUTAGE], &tables), SMALL_BUFFER);
    assert_eq!(verdicts(&report), "HHHH");
    assert_eq!(caveats(&report), []);
}

#[test]
fn sweeps_searches_and_junit_show_the_caveat() {
    let sandbox = shop(&[OUTAGE], &["no = ['unwritten']"]);
    for line in [
        "sweep s.toml --vary buffer.memory=256KiB",
        "sweep s.toml --find buffer.memory=256KiB..8MiB",
        "s.toml --format junit --set buffer.memory=262144",
    ] {
        sandbox
            .run(line, 0)
            .has("never sent, unlike `min-delivered`");
    }
}

#[test]
fn the_last_report_of_a_paused_load_waits_for_poll() {
    let limit = "metric = 'producer.shop.kdrill-record-latency-max-ms', below = 2000";
    shop(&["10s rate shop 0"], &[limit])
        .run("s.toml --brief --set client=librdkafka", 1)
        .has("wait for its next call of poll()");
}

#[test]
fn harm_that_no_spelling_counts_has_a_caveat_and_its_safe_twin_has_none() {
    const GROW: &str = "10s kafka-topics.sh --alter --topic orders --partitions 11";
    const LATE_READER: &str = "--set producer.shop.config.metadata.max.age.ms=2000 \
                               --set consumer.1.config.metadata.max.age.ms=20000 \
                               --set auto.offset.reset=latest";
    const COMMITS: &str = "--set transactional.id=shop --set transaction.every=20ms";
    #[rustfmt::skip]
    let cases = [
        ("offsets-skipped", GROW, "max-lag = 9000", LATE_READER, "auto.offset.reset=earliest"),
        ("unsent-records", "1s rate shop 200", "min-delivered = '100%'", COMMITS, "transaction.every=1s"),
    ];
    for (kind, fault, check, options, cure) in cases {
        let scenario = shop(&[fault], &[check]);
        let harmed = report(&scenario, options);
        assert_eq!(harmed["caveats"][0]["kind"], kind, "{}", harmed["answer"]);

        let safe = report(&scenario, &format!("{options} --set {cure}"));
        assert_eq!(caveats(&safe), [], "{kind}");
    }
}

//! Tests a scenario's expectations: final values, log diffs, wildcards and message matching.

use kdrill::insight::verdict::expect::judge::Outcome::{Failed, Held, Inconclusive};
use kdrill::report::{Format, Report};
use kdrill::scenario::{self, Overrides, Paint, Scenario, Source};
use kdrill::session::{Memory, Session};

use crate::support::{assert_kept, report_of, seconds};

/// `w1` sends 10 records and `w2` 30. All 1,500 records of `big` exceed `max.request.size`.
const WORKERS: &str = r#"
scenario = { title = "t", duration = "30s" }
cluster = { brokers = 1 }
topic = [{ name = "t", partitions = 600, replication-factor = 1 }]
producer = [
  { name = "w1", load = [{ topic = "t", rate = 10, records = 10 }] },
  { name = "w2", load = [{ topic = "t", rate = 10, records = 30 }] },
  { name = "big", load = [{ topic = "t", rate = 100, records = 1500, value.bytes = 2000000 }] },
]
"#;
pub const ZOMBIE: &str = "scenario = { extends = 'zombie' }";

fn open(base: &str, more: &str) -> Result<Scenario, String> {
    let name = "test".to_owned();
    let text = format!("{base}\n{more}");
    scenario::open(Source::Text { name, text }, &Overrides::default())
        .map_err(|problems| crate::support::messages(&problems.render(Paint::Plain)))
}

fn run_until(base: &str, more: &str, until: f64) -> Session {
    let scenario = open(base, more).unwrap_or_else(|problems| panic!("{problems}"));
    let mut session = Session::open(scenario, Memory::ForwardsOnly);
    let _ = session.advance_to(seconds(until), u64::MAX);
    session.finish();
    session
}

pub fn run(base: &str, more: &str) -> Session {
    run_until(base, more, 1e6)
}

#[test]
fn an_early_decision_still_reports_the_final_value() {
    let session = run(
        WORKERS,
        "expect = [
          { event = 'record-refused' },
          { event = 'record-refused', count.at-most = 1 },
          { metric = 'ledger.records-acked', reduce = 'max', below = 5 },
        ]",
    );
    let expected = [
        (Held, "1,500 record-refused events"),
        (Failed, "1,500 record-refused events"),
        (Failed, "maximum 40 records from"),
    ];
    for (index, (outcome, observed)) in expected.into_iter().enumerate() {
        let it = &session.insight().judgements()[index];
        assert_eq!(it.outcome, outcome);
        assert!(it.observed.starts_with(observed), "{it:?}");
        assert!(it.decided_at.unwrap() < seconds(1.0));
    }
}

#[test]
fn a_stopped_run_reports_the_window_that_it_covered() {
    let expect = "expect = [
      { metric = 'ledger.records-acked', reduce = 'max', above = 5 },
      { metric = 'ledger.records-acked', reduce = 'max', below = 50 },
    ]";
    let session = run_until(WORKERS, expect, 10.0);
    let observed = "maximum 40 records from 0 s to 10 s: records acknowledged (all producers)";
    let all = session.insight().judgements();
    assert_eq!([all[0].outcome, all[1].outcome], [Held, Inconclusive]);
    assert!(
        all.iter().all(|it| it.observed.contains(observed)),
        "{all:?}"
    );
}

#[test]
fn wildcards_check_or_combine_their_matches() {
    assert_kept(&run(
        WORKERS,
        "expect = [
          { metric = 'producer.w*.record-send-total', above = 9 },
          { metric = 'producer.w*.record-send-total', across = 'any', equals = 30 },
          { metric = 'producer.w*.record-send-total', across = 'min', equals = 10 },
          { metric = 'producer.w*.record-send-total', across = 'max', equals = 30 },
          { metric = 'producer.w*.record-send-total', across = 'mean', equals = 20 },
          { metric = 'producer.*.record-send-total', across = 'sum', equals = 40 },
          { metric = 'topic.t.*.LogEndOffset', across = 'sum', equals = 40 },
          { event = 'client-started', producer = 'w*', count.exactly = 2 },
        ]",
    ));
}

#[test]
fn a_failed_wildcard_names_the_offending_metric() {
    let session = run(
        WORKERS,
        "expect = [
          { metric = 'producer.*.record-send-total', below = 20 },
          { metric = 'producer.*.record-send-total', across = 'any', above = 30 },
          { metric = 'producer.*.kdrill-ack-latency-p99-ms', above = 0 },
        ]",
    );
    let expected = [
        "2 of 3 within the bound; 30 records at 30 s: records sent (producer w2)",
        "0 of 3 within the bound; 30 records at 30 s: records sent (producer w2)",
        "2 of 3 within the bound; no value from 0 s to 30 s: 99th percentile send-to-ack latency \
         of all batches (producer big)",
    ];
    for (index, observed) in expected.into_iter().enumerate() {
        let it = &session.insight().judgements()[index];
        assert_eq!(it.outcome, [Failed, Failed, Inconclusive][index]);
        assert!(it.observed.starts_with(observed), "{it:?}");
    }
}

#[test]
fn events_match_on_their_message() {
    assert_kept(&run(
        WORKERS,
        "timeline = [{ at = '1s', do = 'broker config 1 log.cleaner.threads=2' }]
        expect = [
          { event = 'RecordTooLargeException', message = 'is * bytes', count.exactly = 1500 },
          { event = 'RecordTooLargeException', message = 'Expiring', count.exactly = 0 },
          { event = 'config-not-simulated', message = 'log.cleaner.threads', count.exactly = 1 },
        ]",
    ));
}

#[test]
fn a_failed_log_is_shown_as_a_diff() {
    let session = run(
        ZOMBIE,
        "[[expect]]
        log = 'fares-2'
        offsets = ['40 trip-9001 aborted', '41 COMMIT 4001/1', '42 trip-9002 committed']",
    );
    let diff = [
        "40 trip-9001 aborted",
        "- 41 COMMIT 4001/1",
        "+ 41 ABORT 4001/1",
        "42 trip-9002 committed",
        "+ 43 COMMIT 4001/3",
    ];

    for text in [
        report_of(&session),
        Report::of(&session).render(Format::Junit),
    ] {
        let lines: Vec<_> = text.lines().map(str::trim).collect();
        assert!(lines.join("\n").contains(&diff.join("\n")), "{text}");
    }
}

#[test]
fn invalid_patterns_are_load_errors() {
    for (keys, error) in [
        (
            "metric = 'producer.x*.record-send-rate', above = 0",
            "no metric matches",
        ),
        (
            "metric = 'topic.t.*.LogEndOfset', above = 0",
            "`LogEndOffset`",
        ),
        (
            "metric = 'producer.w1.*', above = 0",
            "must end in a metric name",
        ),
        (
            "metric = 'txn.x.kdrill-open', above = 0",
            "unknown transactional.id `x`",
        ),
        (
            "metric = 'ledger.records-sent', across = 'sum', above = 0",
            "requires a `*`",
        ),
        (
            "event = 'connected', producer = 'x*'",
            "unknown producer `x*`",
        ),
        ("event = 'connected', message = ''", "`message` is empty"),
    ] {
        let problems = open(WORKERS, &format!("expect = [{{ {keys} }}]")).unwrap_err();
        assert!(problems.contains(error), "{problems}");
    }
}

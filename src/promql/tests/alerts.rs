//! Tests of Prometheus rule evaluation: intervals, failures, limits, clones and faulty templates.

use super::{labels, parse, scrape, show};
use crate::promql::rules::{self, Rule};
use crate::promql::{Evaluator, State, Store, Work, template};

#[derive(Clone)]
struct Prometheus {
    store: Store,
    evaluator: Evaluator,
}

impl Prometheus {
    fn new(groups: &str) -> Self {
        let groups = parse(&format!("groups: [{groups}]")).unwrap();
        Self {
            store: Store::default(),
            evaluator: Evaluator::new(groups.into(), 15_000),
        }
    }

    fn step(&mut self, seconds: i64, samples: &[(&str, f64)]) -> Vec<State> {
        scrape(&mut self.store, seconds, samples);
        let transitions = self.evaluator.evaluate_due(&mut self.store, seconds * 1000);
        transitions.iter().map(|it| it.to).collect()
    }
}

#[test]
fn a_group_runs_once_after_each_multiple_of_its_interval() {
    let mut it = Prometheus::new(
        "{name: a, rules: [{record: a, expr: 1}]}, {name: b, interval: 1m, rules: [{record: b, expr: 1}]}",
    );
    for seconds in [7, 14, 15, 15, 29, 61, 200] {
        it.step(seconds, &[]);
    }
    let runs = "a [(7000, 1.0), (15000, 1.0), (61000, 1.0), (200000, 1.0)]";
    assert_eq!(show(&it.store, "a[5m]", 200), runs);
    assert_eq!(show(&it.store, "count_over_time(b[5m])", 200), "{} 3");
}

#[test]
fn query_offset_shifts_the_evaluation_time_and_the_recorded_timestamp() {
    let mut it = Prometheus::new("{name: g, query_offset: 15s, rules: [{record: b, expr: a}]}");
    it.step(0, &[("a", 1.0)]);
    it.step(15, &[("a", 2.0)]);
    assert_eq!(show(&it.store, "b[1m]", 15), "b [(0, 1.0)]");
}

#[test]
fn a_fork_continues_independently() {
    let mut it = Prometheus::new("{name: g, rules: [{alert: A, expr: a > 0, for: 15s}]}");
    assert_eq!(it.step(0, &[("a", 1.0)]), [State::Pending]);
    let mut fork = it.clone();
    assert_eq!(it.step(15, &[("a", 0.0)]), [State::Inactive]);
    assert_eq!(fork.step(15, &[("a", 1.0)]), [State::Firing]);
    assert_eq!(fork.evaluator.alerts().next().unwrap().since_ms, 15_000);
    assert_eq!(show(&it.store, "ALERTS", 15), "");
    assert_eq!(fork.step(30, &[]), [State::Resolved]);
}

#[test]
fn a_failed_evaluation_keeps_the_alert_and_reports_why() {
    let mut it = Prometheus::new(
        "{name: g, rules: [{alert: A, expr: a, labels: {i: x}}, {alert: B, expr: sin(a)}, {alert: C, expr: 'a[1m]'}]}",
    );
    assert_eq!(it.step(0, &[("a", 1.0)]), [State::Firing]);
    assert_eq!(
        it.step(15, &[(r#"a{i="1"}"#, 1.0), (r#"a{i="2"}"#, 1.0)]),
        []
    );
    let error = |index| it.evaluator.error((0, index)).unwrap();
    assert!(error(0).contains("same labelset"));
    assert_eq!(error(1), "function `sin` is not supported");
    assert_eq!(error(2), "rule result is not a vector or scalar");
    assert_eq!(it.step(30, &[]), [State::Resolved]);
    assert_eq!(it.evaluator.error((0, 0)), None);
}

#[test]
fn exceeding_the_limit_clears_the_alerts() {
    let mut it = Prometheus::new("{name: g, limit: 1, rules: [{alert: A, expr: a}]}");
    assert_eq!(it.step(0, &[("a", 1.0)]), [State::Firing]);
    assert_eq!(
        it.step(15, &[("a", 1.0), (r#"a{i="1"}"#, 1.0)]),
        [State::Resolved]
    );
    assert_eq!(
        it.evaluator.error((0, 0)),
        Some("exceeded limit of 1 with 2 series")
    );
    assert_eq!(it.evaluator.alerts().count(), 0);
}

#[test]
fn a_faulty_template_is_reported_and_stays_as_written() {
    let deep = format!("{{{{ {}1 }}}}", "(".repeat(10_000));
    let growing = format!("{{{{ `a`{} }}}}", " | reReplaceAll `` `abc`".repeat(20));
    for (text, problem) in [
        ("{{ $label.instance }}", "undefined variable `$label`"),
        (
            r#"{{ with query "up" }}{{ end }}"#,
            "`query` is not supported",
        ),
        ("{{ range $labels }}{{ end }}", "`range` is not supported"),
        ("{{ $value", "unclosed `{{`"),
        ("{{ if 1 }}", "a branch has no `end`"),
        ("{{ end }}", "unexpected `end`"),
        ("{{ .Lables.x }}", "unknown field `.Lables`"),
        ("{{ gt $value 1 }}", "`gt` cannot take these arguments"),
        (
            r#"{{ printf "%d" $value }}"#,
            "`printf` cannot take these arguments",
        ),
        (&deep, "nesting deeper than 32 levels"),
        (&growing, "`reReplaceAll` cannot take these arguments"),
    ] {
        let mut rule = Rule::alert("A", "1", 0);
        rule.annotations.push(("a".to_owned(), text.to_owned()));
        assert_eq!(
            rule.template_problem(&Work::default()),
            Some(format!("annotation `a`: {problem}"))
        );
        let group = rules::Group {
            rules: vec![rule],
            ..Default::default()
        };
        let fired = Evaluator::new([group].into(), 1).evaluate_due(&mut Store::default(), 0);
        assert_eq!(fired[0].annotations[0].1, text);
    }
}

#[test]
fn a_template_may_read_a_number_from_a_label() {
    let text = "{{ $labels.size | humanize }}";
    assert_eq!(template::problem(text, &Work::default()), None);
    assert_eq!(
        template::expand(text, &labels(r#"{size="1500"}"#), 0.0, &Work::default()).unwrap(),
        "1.5k"
    );
}

/// From version 1.0, the JMX exporter removes `_total` unless a metric is typed as a counter.
#[test]
fn the_builtin_rules_fire_with_either_name_of_a_total() {
    let groups = parse(include_str!("../../../monitoring/producer-rules.yml")).unwrap();
    for suffixes in [&["_total"][..], &[""], &["_total", ""]] {
        for interval in [15, 60] {
            let mut it = Prometheus {
                store: Store::default(),
                evaluator: Evaluator::new(groups.clone().into(), interval * 1000),
            };
            for step in 0..=420 / interval {
                let seconds = (step * interval) as f64;
                let totals = [
                    ("failed_authentication", seconds),
                    ("connection_close", seconds),
                    ("request", 1000.0 - seconds),
                    ("txn_commit_time_ns", seconds.min(180.0)),
                    ("record_send", seconds),
                ];
                let mut samples = Vec::new();
                for (name, value) in totals {
                    let name = |it| format!("kafka_producer_producer_metrics_{name}{it}");
                    samples.extend(suffixes.iter().map(|it| (name(it), value)));
                }
                let samples: Vec<_> = samples.iter().map(|it| (&*it.0, it.1)).collect();
                it.step(step * interval, &samples);
            }
            let firing = it.evaluator.alerts().filter(|it| it.state == State::Firing);
            let firing: Vec<_> = firing.filter_map(|it| it.labels.get("alertname")).collect();
            let expected = [
                "ProducerLosingConnections",
                "ProducerRecreated",
                "ProducerAuthenticationFailing",
                "ProducerStoppedCommitting",
            ];
            assert_eq!(firing, expected, "{suffixes:?} every {interval} s");
        }
    }
}

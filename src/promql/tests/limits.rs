//! Tests of the time and memory limits on Prometheus rules, with runaway and mutated rule files.

use std::fmt::Write;

use proptest::prelude::*;
use proptest::sample::{Index, select};
use proptest::test_runner::RngSeed;

use super::{labels, parse, scrape, show};
use crate::promql::{Evaluator, State, Store, Work, rules};

const WORK: &str =
    "it needs more than the limit of 10000000 units of work; it is not evaluated again";

fn file(rules: &[&str]) -> String {
    format!("groups: [{{name: g, rules: [{}]}}]", rules.join(", "))
}

/// A store with this many series of `a`, and an evaluator of the rules.
fn prometheus(series: usize, rules: &[&str]) -> (Store, Evaluator) {
    let mut store = Store::default();
    let series = (0..series).map(|it| labels("a").with([("i", &*it.to_string())]));
    store.scrape(0, series.map(|it| (it, 1.0)));
    let groups = parse(&file(rules)).unwrap();
    (store, Evaluator::new(groups.into(), 1_000))
}

#[test]
fn a_rule_whose_series_double_is_stopped_and_the_others_go_on() {
    let doubled = r#"label_replace(r, "a", "${1}0", "a", "(.*)") or label_replace(r, "a", "${1}1", "a", "(.*)")"#;
    let feedback = format!("{{record: r, expr: '{doubled} or vector(1)'}}");
    let (mut store, mut evaluator) = prometheus(0, &[&feedback, "{record: t, expr: time()}"]);
    for second in 0..20 {
        evaluator.evaluate_due(&mut store, second * 1000);
    }
    let error = evaluator.error((0, 0)).unwrap();
    assert!(error.contains("limit of 100000 recorded series"), "{error}");
    // The last size of the form 2^n - 1 within the limit.
    assert_eq!(show(&store, "count(r)", 19), "{} 65535");
    assert_eq!(show(&store, "t", 19), "t 19");
}

#[test]
fn the_alerts_of_all_rules_count_as_recorded_series_and_end_with_their_rule() {
    let rules = ["{alert: A, expr: a}", "{alert: B, expr: a, for: 1s}"];
    let (mut store, mut evaluator) = prometheus(40_000, &rules);
    assert_eq!(evaluator.evaluate_due(&mut store, 0).len(), 80_000);
    // Firing would add a third set of 40,000 series to `ALERTS`.
    let ended = evaluator.evaluate_due(&mut store, 1_000);
    assert_eq!(ended.len(), 40_000);
    assert!(ended.iter().all(|it| it.to == State::Inactive));
    assert!(evaluator.is_stopped((0, 1)) && !evaluator.is_stopped((0, 0)));
}

#[test]
fn large_labels_that_change_at_every_evaluation_are_bounded() {
    let rule = format!(
        r#"{{record: r, expr: 'count_values by (i) ("t", a * time())', labels: {{x: {}}}}}"#,
        "x".repeat(1 << 20)
    );
    let (mut store, mut evaluator) = prometheus(30, &[&rule]);
    // Each evaluation adds 30 MiB, so the ninth would pass 256 MiB.
    for second in 0..9 {
        assert_eq!(evaluator.error((0, 0)), None);
        evaluator.evaluate_due(&mut store, second * 1000);
    }
    assert!(evaluator.error((0, 0)).unwrap().contains("256 MiB"));
}

#[test]
fn every_kind_of_expensive_rule_hits_the_work_limit() {
    let long = "x".repeat(16_000);
    let copies = format!(
        r#"{{record: r, expr: 'label_replace(label_replace(a, "x", "{long}", "", ""), "y", "{}", "x", "(.*)")'}}"#,
        "$1".repeat(100_000)
    );
    let joined =
        format!(r#"{{record: r, expr: 'a * on () group_left (x) absent(b{{x="{long}"}})'}}"#);
    let annotated = |text: &str| format!("{{alert: A, expr: a, annotations: {{x: '{text}'}}}}");
    for (series, rule) in [
        (1, copies),
        (6_000, joined),
        (
            6_000,
            format!("{{record: r, expr: a, labels: {{x: {long}}}}}"),
        ),
        (3_000, annotated(&long)),
        (
            1,
            annotated(&format!(
                "{{{{ $x := `{long}` }}}}{{{{ and{} }}}}",
                " $x".repeat(5_000)
            )),
        ),
        (100, annotated(r"{{ match `\w{100}` $labels.i }}")),
        (
            1_000,
            r#"{record: r, expr: 'count_over_time(a{i="none"}[99s:1ms] offset -99s)'}"#.to_owned(),
        ),
    ] {
        let (mut store, mut evaluator) = prometheus(series, &[&rule]);
        assert_eq!(evaluator.evaluate_due(&mut store, 0), [], "{rule:.80}");
        assert_eq!(evaluator.error((0, 0)), Some(WORK), "{rule:.80}");
    }
}

#[test]
fn the_rules_of_one_evaluation_share_a_limit() {
    // Each needs 8 million units: 4,000 series with 16,000 bytes.
    let rule = format!(
        r#"{{record: r, expr: 'count(a * on () group_left (x) absent(b{{x="{}"}}))'}}"#,
        "x".repeat(16_000)
    );
    let cheap = "{record: t, expr: time()}";
    let (mut store, mut evaluator) = prometheus(4_000, &[cheap, &rule, &rule, &rule, &rule]);
    evaluator.evaluate_due(&mut store, 0);
    assert_eq!(evaluator.error((0, 3)), None);
    assert!(evaluator.error((0, 4)).unwrap().contains("all rules"));
    // The three that used up the allowance do not get it again.
    evaluator.evaluate_due(&mut store, 1_000);
    assert!((1..4).all(|it| evaluator.error((0, it)) == evaluator.error((0, 4))));
    assert_eq!(show(&store, "t", 1), "t 1");
}

#[test]
fn a_file_that_would_take_long_to_read_is_refused() {
    let repeated = |rule: &str, count| format!("&r {rule}{}", ", *r".repeat(count));
    let long = format!("{{record: r, expr: a{}}}", "+a".repeat(900));
    let regex = r"{record: r, expr: 'a{b=~`\w{100}`}'}";
    let relabel = r#"{record: r, expr: 'label_replace(a, "b", "", "c", `\w{100}`)'}"#;
    let shared = format!("name: g, labels: {{x: {}}}", "x".repeat(1 << 20));
    for text in [
        file(&[&repeated(&long, 200)]),
        file(&[&repeated(regex, 20)]),
        file(&[&repeated(relabel, 20)]),
        file(&[&repeated("{record: r, expr: a}", 100)]).replace("name: g", &shared),
    ] {
        let error = parse(&text).unwrap_err().message;
        assert!(error.starts_with("the rule set is too large"), "{error}");
    }
    let many = file(&[&repeated("{record: r, expr: a}", 2_000)]);
    assert_eq!(
        parse(&many).unwrap_err().message,
        "too many rules (limit: 2000)"
    );
    let mut names = String::new();
    (0..65).for_each(|it| write!(names, "l{it}: x, ").unwrap());
    let text = file(&[&format!("{{record: r, expr: a, labels: {{{names}}}}}")]);
    assert_eq!(
        parse(&text).unwrap_err().message,
        "too many `labels` (limit: 64)"
    );
}

#[test]
fn parsing_rule_files_shares_one_work_limit() {
    let text = format!(
        "#{}\n{}",
        "x".repeat(1 << 20),
        file(&["{record: r, expr: a}"])
    );
    let work = Work::default();
    // Each costs a little over a quarter of a million units.
    assert!(rules::parse(&text, &work).is_ok());
    work.add(9_600_000);
    assert!(rules::parse(&text, &work).is_err());
}

const SEEDS: [&str; 4] = [
    include_str!("../../../tests/golden/promql/alerts.rules.yml"),
    include_str!("../../../tests/golden/promql/functions.rules.yml"),
    include_str!("../../../tests/golden/promql/operators.rules.yml"),
    include_str!("../../../tests/golden/promql/ranges.rules.yml"),
];

proptest! {
    #![proptest_config(ProptestConfig {
        cases: 200,
        rng_seed: RngSeed::Fixed(1),
        ..ProptestConfig::default()
    })]

    #[test]
    fn a_mutated_file_is_refused_at_a_line_or_evaluated(
        text in select(&SEEDS[..]),
        edits in prop::collection::vec((any::<Index>(), 0..4_usize, "[ -~\né]{0,2}"), 1..3),
    ) {
        let mut chars: Vec<_> = text.chars().collect();
        for (at, removed, inserted) in edits {
            let at = at.index(chars.len() + 1);
            chars.splice(at..chars.len().min(at + removed), inserted.chars());
        }
        let text = String::from_iter(chars);
        match parse(&text) {
            Err(error) => prop_assert!((1..=text.lines().count() + 1).contains(&error.line)),
            Ok(groups) => {
                let mut evaluator = Evaluator::new(groups.into(), 15_000);
                let mut store = Store::default();
                for second in [0, 15, 30, 45] {
                    let value = second as f64;
                    let samples = [("up", 0.0), ("lag", 9.0 * value), ("sent_total", value)];
                    scrape(&mut store, second, &samples);
                    evaluator.evaluate_due(&mut store, second * 1000);
                    prop_assert!(evaluator.alerts().all(|it| it.labels.get("alertname").is_some()));
                }
            }
        }
    }
}

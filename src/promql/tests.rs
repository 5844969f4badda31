//! Tests of the `PromQL` store and queries that promtool's test format cannot express.

mod alerts;
mod files;
mod golden;
mod limits;

use super::rules::{self, Group, RuleFileError};
use super::{Labels, Query, QueryError, Store, Value, Work, pattern};

fn parse(text: &str) -> Result<Vec<Group>, RuleFileError> {
    rules::parse(text, &Work::default())
}

/// Reads `name{a="b"}`.
fn labels(text: &str) -> Labels {
    let name = text.split('{').next().unwrap();
    let pairs = pattern!(r#"(\w+)="([^"]*)""#).captures_iter(text);
    let pairs = pairs.map(|it| it.extract::<2>().1.into());
    Labels::new(pairs.chain([("__name__", name)]))
}

fn scrape(store: &mut Store, seconds: i64, samples: &[(&str, f64)]) {
    store.scrape(
        seconds * 1000,
        samples.iter().map(|it| (labels(it.0), it.1)),
    );
}

/// The result as one line, or the error.
fn show(store: &Store, expr: &str, seconds: i64) -> String {
    let lines: Vec<_> = match Query::parse(expr).unwrap().eval(store, seconds * 1000) {
        Ok(Value::Vector(it)) => it.iter().map(|it| format!("{} {}", it.0, it.1)).collect(),
        Ok(Value::Matrix(it)) => it.iter().map(|it| format!("{} {:?}", it.0, it.1)).collect(),
        Ok(Value::Scalar(value)) => vec![value.to_string()],
        Ok(Value::String(text)) | Err(text) => vec![text],
    };
    lines.join("; ")
}

#[test]
fn labels_are_sorted_and_drop_empty_values() {
    let all = [
        ("b", "1"),
        ("__name__", "m"),
        ("a", "x\"y"),
        ("b", "2"),
        ("c", ""),
    ];
    let all = Labels::new(all);
    assert_eq!(all.to_string(), r#"m{a="x\"y",b="2"}"#);
    assert_eq!((all.name(), all.get("c")), (Some("m"), None));
    assert_eq!(Labels::new([]).to_string(), "{}");
    assert_ne!(
        labels(r#"{a="1",b="2"}"#).id(),
        labels(r#"{a="2",b="1"}"#).id()
    );
}

#[test]
fn labels_after_a_removal_equal_those_without_it_for_any_label_count() {
    for count in [0, 63, 64, 70] {
        let names: Vec<_> = (0..count).map(|it| format!("L{it}")).collect();
        let bare = Labels::new(names.iter().map(|it| (&**it, "1")));
        let mut full = bare.with([("__name__", "m"), ("z", "1")]);
        full.drop_name();
        full.retain(|key| key != super::labels::key("z"));
        assert_eq!((full.name_id(), full.get("z")), (0, None));
        assert_eq!(full, bare);
    }
}

#[test]
fn a_series_missing_from_a_scrape_is_stale_at_once() {
    let mut store = Store::default();
    scrape(
        &mut store,
        0,
        &[(r#"a{i="1"}"#, 1.0), (r#"a{i="2"}"#, 2.0), ("b", 3.0)],
    );
    scrape(&mut store, 15, &[(r#"a{i="2"}"#, 4.0)]);
    scrape(
        &mut store,
        30,
        &[(r#"a{i="2"}"#, 5.0), (r#"a{i="1"}"#, 6.0)],
    );
    assert_eq!(show(&store, "a or b", 14), r#"a{i="1"} 1; a{i="2"} 2; b 3"#);
    assert_eq!(show(&store, "a or b", 15), r#"a{i="2"} 4"#);
    let range = r#"a{i="1"} [(0, 1.0), (30000, 6.0)]"#;
    assert_eq!(show(&store, r#"a{i="1"}[1m]"#, 30), range);
}

#[test]
fn ranges_subqueries_and_the_lookback_exclude_their_start() {
    let mut store = Store::default();
    for minute in 0..3 {
        scrape(&mut store, minute * 60, &[("a", minute as f64 * 60.0)]);
    }
    for (expr, seconds, expected) in [
        ("rate(a[1m])", 120, ""),
        ("rate(a[2m])", 120, "{} 1"),
        ("count_over_time(a[2m])", 120, "{} 2"),
        ("count_over_time(a[2m1ms])", 120, "{} 3"),
        ("a[1m] offset 1m", 120, "a [(60000, 60.0)]"),
        ("a[2m:1m]", 120, "a [(60000, 60.0), (120000, 120.0)]"),
        ("count_over_time(vector(1)[1m:20s])", 0, "{} 3"),
        ("a", 419, "a 120"),
        ("a", 420, ""),
    ] {
        assert_eq!(show(&store, expr, seconds), expected, "{expr}");
    }
}

#[test]
fn a_clone_does_not_see_later_changes() {
    let mut store = Store::default();
    scrape(&mut store, 0, &[("a", 1.0)]);
    let mut fork = store.clone();
    scrape(&mut store, 15, &[("a", 2.0), ("b", 2.0)]);
    store.retain_since(15_000);
    scrape(&mut fork, 15, &[("a", 3.0)]);
    assert_eq!(show(&store, "a[1m]", 15), "a [(15000, 2.0)]");
    assert_eq!(show(&fork, "a[1m]", 15), "a [(0, 1.0), (15000, 3.0)]");
    assert_eq!(show(&fork, "b", 15), "");
}

#[test]
fn retention_bounds_memory_under_churn_and_changes_no_result() {
    let mut all = Store::default();
    let mut recent = Store::default();
    let mut sizes = Vec::new();
    let expr = "sum_over_time(a[3s])";
    for second in 0..300 {
        let series = format!(r#"a{{i="{second}"}}"#);
        let metric = format!("m{second}");
        let samples = [(&*series, 1.0), (&*metric, 1.0), ("a", second as f64)];
        scrape(&mut all, second, &samples);
        scrape(&mut recent, second, &samples);
        recent.retain_since(second * 1000 - Query::parse(expr).unwrap().reach_ms());
        assert_eq!(show(&recent, expr, second), show(&all, expr, second));
        sizes.push(format!("{recent:?}").len());
    }
    assert!(sizes[299] < 2 * sizes[20], "{sizes:?}");
}

#[test]
fn results_are_ordered_by_labels_unless_sorted() {
    let mut store = Store::default();
    scrape(
        &mut store,
        0,
        &[("c", 1.0), ("d", f64::NAN), ("a", 2.0), ("b", 3.0)],
    );
    for (form, expected) in [
        ("X", "a 2; b 3; c 1; d NaN"),
        ("sort(X)", "c 1; a 2; b 3; d NaN"),
        ("(sort_desc(X))", "b 3; a 2; c 1; d NaN"),
        ("topk(2, X)", "b 3; a 2"),
        ("'text'", "text"),
    ] {
        let expr = form.replace('X', r#"{__name__=~".+"}"#);
        assert_eq!(show(&store, &expr, 0), expected);
    }
}

#[test]
fn ambiguous_results_are_errors() {
    let mut store = Store::default();
    let series = [r#"a{i="1"}"#, r#"a{i="2"}"#, r#"b{i="1"}"#];
    scrape(&mut store, 0, &series.map(|it| (it, 1.0)));
    for (expr, expected) in [
        ("b + on () a", "many-to-many matching not allowed"),
        ("a + on () group_right b", "on the left side"),
        ("a + on () b", "many-to-one matching must be explicit"),
        ("a + on () group_left (i) b", "must ensure unique matches"),
        (r#"-{i="1"}"#, "same labelset"),
        (r#"count_over_time({i="1"}[1m])"#, "same labelset"),
        (r#"label_replace(a, "i", "", "i", ".*")"#, "same labelset"),
        ("topk(NaN, a)", "overflows"),
    ] {
        assert!(show(&store, expr, 0).contains(expected), "{expr}");
    }
    assert_eq!(show(&store, "none + on () a", 0), "");
}

#[test]
fn selectors_and_reach_describe_what_a_query_reads() {
    let expr = r#"max_over_time(rate(a{i!="1"}[2m] offset 1m)[10m:]) + {__name__=~"b.*"} + {__name__="c"}"#;
    let query = Query::parse(expr).unwrap();
    assert_eq!(query.reach_ms(), 13 * 60_000);
    let [a, b, c] = query.selectors().collect::<Vec<_>>()[..] else {
        panic!()
    };
    assert_eq!([a.name(), b.name(), c.name()], [Some("a"), None, Some("c")]);
    assert_eq!(format!("{a} {b} {c}"), r#"a{i!="1"} {__name__=~"b.*"} c"#);
    assert!(b.matches_name("bc") && !b.matches_name("ab") && !a.matches_name("b"));
    assert!(a.matches(&labels("a")) && !a.matches(&labels(r#"a{i="1"}"#)));
    assert_eq!(Query::parse("a offset 1m").unwrap().reach_ms(), 6 * 60_000);
}

#[test]
fn an_unsupported_feature_is_named_in_the_error() {
    for (expr, what) in [
        ("sin(a)", "function `sin`"),
        ("holt_winters(a[1m], 0.1, 0.1)", "function `holt_winters`"),
        ("limitk(1, a)", "aggregation `limitk`"),
        ("a atan2 b", "operator `atan2`"),
        ("a @ 100", "the `@` modifier"),
        ("a + fill(0) b", "the `fill` modifier"),
        (r#"a{i="1" or i="2"}"#, "`or` between label matchers"),
        ("a[1y:1ms]", "a subquery of more than 100000 steps"),
        (
            "rate(a[1h:1s])[1h:1s]",
            "a subquery of more than 100000 steps",
        ),
    ] {
        let expected = QueryError::Unsupported(what.to_owned());
        assert_eq!(Query::parse(expr).unwrap_err(), expected);
    }
}

#[test]
fn invalid_expressions_are_syntax_errors() {
    let relabel = r#"label_replace(a, "b", "", "c", "(")"#;
    for expr in [
        "",
        "sum(",
        "a >",
        "a[max]",
        "a offset x",
        "rate(a)",
        "ln(0)",
        "1 > 2",
        "a{b=~'('}",
        relabel,
    ] {
        let error = Query::parse(expr).unwrap_err();
        assert!(matches!(error, QueryError::Syntax(_)), "{expr}: {error}");
    }
    for expr in [
        "a offset Inf",
        "a offset -1e+30",
        "a offset NaN",
        "offset offset Inf",
        "a offset 0x7fffffffffffffff",
        "a[999y]",
        "a[1m:9999999999s]",
    ] {
        let error = Query::parse(expr).unwrap_err().to_string();
        assert_eq!(error, "syntax error: a duration is out of range", "{expr}");
    }
}

#[test]
fn deep_expressions_fit_the_stack_of_a_test_thread() {
    for (before, after) in [
        ("(", ")"),
        ("-", ""),
        ("abs(", ")"),
        ("sum(", ")"),
        ("a+", ""),
        ("a^", ""),
    ] {
        let nested = |depth| format!("sum({}a{})", before.repeat(depth), after.repeat(depth));
        assert_eq!(show(&Store::default(), &nested(126), 0), "");
        for depth in [127, 660, 990, 1_990, 100_000] {
            let error = Query::parse(&nested(depth)).unwrap_err();
            assert!(matches!(error, QueryError::Unsupported(_)), "{error}");
        }
    }
}

#[test]
fn the_work_of_a_query_is_bounded() {
    let mut store = Store::default();
    store.scrape(
        0,
        (0..200).map(|it| (labels(&format!(r#"a{{i="{it}"}}"#)), 1.0)),
    );
    assert!(show(&store, "count(a)[90s:1ms]", 90).contains("needs more than"));
}

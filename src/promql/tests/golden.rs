//! Checks the `PromQL` engine against the promtool test files in `tests/golden/promql`, which
//! `.ci/promql` runs through the real promtool.
//!
//! No range starts at a sample, so that Prometheus 2 and 3 select the same samples.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use super::{labels, parse};
use crate::promql::eval::{AGGREGATIONS, FUNCTIONS, OPERATORS};
use crate::promql::evaluator::expand;
use crate::promql::rules::{Group, Kind, duration_ms, yaml};
use crate::promql::store::Written;
use crate::promql::{Evaluator, Labels, Query, State, Store, Transition, Value, Work, pattern};
use crate::text::yaml::tree::Node;

const FOLDER: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/tests/golden/promql");

fn read(name: &str) -> String {
    std::fs::read_to_string(format!("{FOLDER}/{name}")).unwrap()
}

/// Each test file, with the groups of its rule files.
fn files() -> Vec<(Node, Arc<[Group]>)> {
    let entries = std::fs::read_dir(FOLDER).unwrap();
    let names = entries.map(|it| it.unwrap().file_name().into_string().unwrap());
    let load = |name: String| {
        let file = yaml::documents(&read(&name)).unwrap().remove(0);
        let names = list(&file, "rule_files")
            .iter()
            .map(|it| it.text().unwrap());
        let groups = names.flat_map(|it| parse(&read(it)).unwrap()).collect();
        (file, groups)
    };
    names
        .filter(|it| it.ends_with(".test.yml"))
        .map(load)
        .collect()
}

fn text<'a>(node: &'a Node, key: &str) -> &'a str {
    node.get(key).unwrap().text().unwrap()
}

fn list<'a>(node: &'a Node, key: &str) -> &'a [Node] {
    node.list(key).unwrap()
}

fn time(node: &Node, key: &str) -> i64 {
    duration_ms(text(node, key)).unwrap()
}

fn pairs<'a>(node: &'a Node, key: &str) -> impl Iterator<Item = (&'a str, &'a str)> {
    let entries = node.get(key).unwrap().entries().unwrap().iter();
    entries.map(|it| (&*it.key, it.value.text().unwrap()))
}

#[derive(Clone, Copy)]
enum Sample {
    Missing,
    Stale,
    Value(f64),
}

/// Expands promtool's notation, such as `1+2x3 _x2 stale`.
fn samples(values: &str) -> Vec<Sample> {
    let mut samples = Vec::new();
    for word in values.split_whitespace() {
        let (word, count) = word.split_once('x').unwrap_or((word, ""));
        let count = count.parse().ok();
        match word {
            "_" => samples.extend(vec![Sample::Missing; count.unwrap_or(1)]),
            "stale" => samples.push(Sample::Stale),
            _ => {
                let sign = word.rfind(['+', '-']).filter(|at| *at > 0);
                let (start, step) = sign.map_or((word, "0"), |at| word.split_at(at));
                let step: f64 = step.parse().unwrap();
                let values = std::iter::successors(start.parse().ok(), |it| Some(it + step));
                samples.extend(values.take(count.unwrap_or(0) + 1).map(Sample::Value));
            }
        }
    }
    samples
}

fn load(test: &Node) -> Store {
    let mut store = Store::default();
    for input in list(test, "input_series") {
        let series = labels(text(input, "series"));
        let mut written = Written::default();
        for (step, sample) in (0..).zip(samples(text(input, "values"))) {
            let sample = match sample {
                Sample::Missing => continue,
                Sample::Stale => None,
                Sample::Value(value) => Some((series.clone(), value)),
            };
            written = store.write(step * time(test, "interval"), &written, sample);
        }
    }
    store
}

/// Compares the states that transitions and `alerts` report with the file's `timeline` series.
fn check_timeline(
    store: &Store,
    evaluator: &Evaluator,
    states: &BTreeMap<Labels, State>,
    at_ms: i64,
) {
    let mut expected = BTreeMap::new();
    for (code, state) in [(1, State::Pending), (2, State::Firing)] {
        let series = eval(store, &format!("(timeline == {code}) * 1"), at_ms);
        expected.extend(series.into_iter().map(|it| (it.0, state)));
    }
    assert_eq!(*states, expected, "at {at_ms} ms");
    let listed = evaluator.alerts().map(|it| (it.labels.clone(), it.state));
    assert_eq!(
        listed.collect::<BTreeMap<_, _>>(),
        expected,
        "at {at_ms} ms"
    );
}

fn check_alerts(case: &Node, groups: &[Group], evaluator: &Evaluator, changes: &[Transition]) {
    let name = text(case, "alertname");
    let expected = list(case, "exp_alerts").iter().map(|it| {
        let labels = Labels::new(pairs(it, "exp_labels").chain([("alertname", name)]));
        (labels, Labels::new(pairs(it, "exp_annotations")))
    });
    let mut actual = BTreeMap::new();
    for alert in evaluator.alerts() {
        let rule = &groups[alert.rule.0].rules[alert.rule.1];
        if rule.name == name && alert.state == State::Firing {
            let annotations = match changes.iter().find(|it| it.labels == alert.labels) {
                Some(transition) => transition.annotations.clone(),
                None => expand(
                    &rule.annotations,
                    &alert.source,
                    alert.value,
                    &Work::default(),
                ),
            };
            let annotations = Labels::new(annotations.iter().map(|it| (&*it.0, &*it.1)));
            actual.insert(alert.labels.clone(), annotations);
        }
    }
    assert_eq!(actual, expected.collect(), "at {}", text(case, "eval_time"));
}

fn eval(store: &Store, expr: &str, at_ms: i64) -> BTreeMap<Labels, f64> {
    match Query::parse(expr).unwrap().eval(store, at_ms) {
        Ok(Value::Vector(vector)) => vector.into_iter().collect(),
        Ok(Value::Scalar(value)) => [(labels(""), value)].into(),
        other => panic!("{expr}: {other:?}"),
    }
}

fn run(test: &Node, groups: &Arc<[Group]>, interval_ms: i64) {
    let queries = list(test, "promql_expr_test");
    let alerts = list(test, "alert_rule_test");
    let times = queries.iter().chain(alerts).map(|it| time(it, "eval_time"));
    let mut store = load(test);
    let mut states = BTreeMap::new();
    let mut evaluator = Evaluator::new(Arc::clone(groups), interval_ms);
    for at_ms in (0..=times.max().unwrap()).step_by(interval_ms as usize) {
        let changes = evaluator.evaluate_due(&mut store, at_ms);
        for change in &changes {
            match change.to {
                State::Pending | State::Firing => {
                    states.insert(change.labels.clone(), change.to);
                }
                State::Resolved => assert_eq!(states.remove(&change.labels), Some(State::Firing)),
                State::Inactive => assert_eq!(states.remove(&change.labels), Some(State::Pending)),
            }
        }
        check_timeline(&store, &evaluator, &states, at_ms);
        let is_due = |case: &&Node| time(case, "eval_time") / interval_ms * interval_ms == at_ms;
        for case in alerts.iter().filter(is_due) {
            check_alerts(case, groups, &evaluator, &changes);
        }
    }
    for case in queries {
        let expected = list(case, "exp_samples").iter().map(|it| {
            let value = text(it, "value").replace(".inf", "inf");
            (labels(text(it, "labels")), value.parse().unwrap())
        });
        let expr = text(case, "expr");
        assert_eq!(
            eval(&store, expr, time(case, "eval_time")),
            expected.collect(),
            "{expr}"
        );
    }
}

#[test]
fn firing_times_and_values_equal_those_of_promtool() {
    for (file, groups) in files() {
        for test in list(&file, "tests") {
            run(test, &groups, time(&file, "evaluation_interval"));
        }
    }
}

#[test]
fn rules_that_fire_cover_every_function_and_operator() {
    let mut count = 0;
    let mut used = BTreeSet::new();
    for (file, groups) in files() {
        let cases = list(&file, "tests")
            .iter()
            .flat_map(|it| list(it, "alert_rule_test"));
        let firing = cases.filter(|it| !list(it, "exp_alerts").is_empty());
        let firing: Vec<_> = firing.map(|it| text(it, "alertname")).collect();
        let rules = groups.iter().flat_map(|group| &group.rules);
        for rule in rules.filter(|rule| rule.kind == Kind::Alert) {
            assert!(firing.contains(&&*rule.name), "{} never fires", rule.name);
            assert_eq!(rule.template_problem(&Work::default()), None);
            let tokens = pattern!(r#""[^"]*"|[\w:]+|[=!<>][=~]?|\S"#).find_iter(&rule.expr);
            used.extend(tokens.map(|it| it.as_str().to_owned()));
            count += 1;
        }
    }
    let modifiers = "by without on ignoring group_left group_right bool offset = =~ !~".split(' ');
    let supported = FUNCTIONS
        .iter()
        .map(|it| it.0)
        .chain(AGGREGATIONS.iter().map(|it| it.0))
        .chain(OPERATORS.iter().map(|it| it.0))
        .chain(modifiers);
    let missing: Vec<_> = supported.filter(|name| !used.contains(*name)).collect();
    assert!(missing.is_empty(), "no rule uses {missing:?}");
    assert!(count >= 40, "{count} rules");
}

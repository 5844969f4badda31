//! Tests of parsing Prometheus rule files, plain or in Kubernetes resources, and of their errors.

use std::fmt::Write;

use super::parse;

const PLAIN: &str = "\
groups:
- name: g
  rules:
  - alert: Down
    expr: |
      up
        == 0
    for: 1m30s
    labels: {tier: 1}
";

fn resource(kind: &str) -> String {
    format!(
        "kind: {kind}\nspec:\n  {}",
        PLAIN.replace('\n', "\n  ").trim_end()
    )
}

/// The file begins at line 6.
fn config_map(file: &str) -> String {
    let file = file.replace('\n', "\n    ");
    format!(
        "kind: ConfigMap\ndata:\n  prometheus.yml: 'rule_files: [a.yml]'\n  run.sh: '{{ x'\n  a.yml: |\n    {file}"
    )
}

#[test]
fn lines_in_a_config_map_are_those_of_the_whole_file() {
    assert_eq!(parse(&config_map(PLAIN)).unwrap()[0].rules[0].line, 9);
    let error = parse(&config_map(&PLAIN.replace("for:", "fro:"))).unwrap_err();
    assert!(
        error.to_string().starts_with("line 13: unknown key `fro`"),
        "{error}"
    );
}

#[test]
fn every_form_gives_the_same_rule() {
    let item = resource("PrometheusRule").replace('\n', "\n  ");
    let json = r#"{"groups":[{"name":"g","rules":[{"alert":"Down","expr":"up\n  == 0","for":"90s","labels":{"tier":1}}]}]}"#;
    for text in [
        PLAIN.to_owned(),
        PLAIN.replace('\n', "\r\n"),
        format!(
            "---\n---\n{}\n---\n{}\n---\n",
            resource("Service"),
            resource("PrometheusRule")
        ),
        format!("kind: List\nitems:\n- kind: Secret\n- {item}"),
        format!(
            "kind: PrometheusRuleList\nitems:\n- {}",
            item.replace("kind: PrometheusRule", "metadata:")
        ),
        resource("Rules"),
        resource("ClusterRules"),
        resource("VMRule"),
        format!("namespace: mimir\n{PLAIN}"),
        config_map(PLAIN),
        config_map(&format!("# Ours\n---\n{PLAIN}")),
        config_map(json),
        format!(
            "kind: List\nitems:\n- {}",
            config_map(PLAIN).replace('\n', "\n  ")
        ),
        json.to_owned(),
        json.replace(',', ",\n\t").replace("\":", "\":\t"),
    ] {
        let groups = parse(&text).unwrap_or_else(|error| panic!("{error}\n{text}"));
        assert_eq!((groups.len(), groups[0].rules.len()), (1, 1));
        let rule = &groups[0].rules[0];
        assert_eq!(
            (&*rule.name, &*rule.expr, rule.for_ms),
            ("Down", "up\n  == 0", 90_000)
        );
        assert_eq!(rule.labels, [("tier".to_owned(), "1".to_owned())]);
    }
}

#[test]
fn own_keys_win_over_merged_keys_and_group_labels() {
    let text = "
groups:
- name: g
  labels: {team: a, tier: b}
  rules:
  - &base {alert: A, expr: up, for: 0, labels: {team: c}}
  - alert: B
    <<: *base
";
    let rule = &parse(text).unwrap()[0].rules[1];
    assert_eq!((&*rule.name, &*rule.expr, rule.line), ("B", "up", 7));
    assert_eq!(
        format!("{:?}", rule.labels),
        r#"[("team", "c"), ("tier", "b")]"#
    );
}

#[test]
fn mistakes_are_reported_with_their_line() {
    for (from, to, expected) in [
        ("groups", "group", "line 1: unknown key `group`"),
        ("  rules", "  rule", "line 3: unknown key `rule`"),
        ("for:", "fro:", "line 8: unknown key `fro`"),
        ("1m30s", "90", "line 8: `for` must be a duration"),
        ("1m30s", "30s1m", "line 8: `for` must be a duration"),
        ("1m30s", "999999999999y", "line 8: `for` must be a duration"),
        ("for: 1m30s", "alert: B", "line 8: key `alert` is repeated"),
        ("for: 1m30s", "record: b", "line 4: a rule needs either"),
        ("alert:", "record:", "line 4: a recording rule cannot have"),
        (
            "alert: Down",
            "record: a-b",
            "line 4: `a-b` is not a valid metric name",
        ),
        ("name: g", "name:", "line 2: a group needs a `name`"),
        (
            "- name: g",
            "- name: g\n- name: g",
            "line 3: group `g` is repeated",
        ),
        ("tier", "a-b", "line 9: `a-b` is not a valid name"),
        (
            "{tier: 1}",
            "{tier: {{ $value }} }",
            "line 9: expected text; quote",
        ),
        ("    for", "\tfor", "line 8: invalid YAML"),
        ("Down", "Do\0wn", "line 4: invalid YAML"),
        (
            "1m30s",
            "{{ .Values.wait }}",
            "line 8: this is an unrendered Helm",
        ),
        (
            "== 0",
            "== {{ $.Values.limit }}",
            "line 7: this is an unrendered Helm",
        ),
        (
            "groups:",
            "{{- if .enabled }}\ngroups:",
            "line 1: this is an unrendered Helm",
        ),
        (PLAIN, "", "line 1: no rules found"),
        (PLAIN, "groups: [{name: g}]", "line 1: no rules found"),
        (PLAIN, "kind: ConfigMap", "line 1: no rules found"),
        (
            PLAIN,
            "- alert: A",
            "line 1: expected keys and values, found a list",
        ),
    ] {
        let error = parse(&PLAIN.replace(from, to)).unwrap_err().to_string();
        assert!(error.starts_with(expected), "{to}: {error}");
    }
}

#[test]
fn aliases_and_nesting_are_bounded() {
    let mut wide = "a0: &a0 x\n".to_owned();
    let mut deep = "a0: &a0 x\n".to_owned();
    for level in 1..100 {
        let below = level - 1;
        writeln!(wide, "a{level}: &a{level} [*a{below}, *a{below}]").unwrap();
        writeln!(deep, "a{level}: &a{level} [*a{below}]").unwrap();
    }
    for (text, expected) in [
        (wide, "too large"),
        (deep, "nested deeper"),
        ("- ".repeat(10_000), "nested deeper"),
        ("&a [*a]".to_owned(), "its own alias"),
    ] {
        let error = parse(&text).unwrap_err();
        assert!(error.message.contains(expected), "{error}");
    }
}

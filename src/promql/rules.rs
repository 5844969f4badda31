//! Reads Prometheus rule files, and the Kubernetes resources that hold them.

pub(super) mod yaml;

use std::fmt;

use super::labels::{NAME, is_label_name};
use super::{Query, QueryError, Work, pattern, template};
use crate::compact::SortedSet;
use crate::text::yaml::tree::{Entry, Node};

/// The kinds whose `spec` is a rule file: those of the Prometheus operator, Google's managed
/// service, the `VictoriaMetrics` operator and `OpenShift`.
const RULE_KINDS: [&str; 6] = [
    "PrometheusRule",
    "Rules",
    "ClusterRules",
    "GlobalRules",
    "VMRule",
    "AlertingRule",
];
/// The most rules in a scenario.
pub(crate) const RULES_MAX: usize = 2_000;
/// The fixed work units for reading a group or rule, besides the cost of its text.
const ITEM_UNITS: usize = 500;
/// The most entries in one `labels` or `annotations` map.
const PAIRS_MAX: usize = 64;

#[derive(Clone, Debug, Default)]
pub(crate) struct Group {
    pub(crate) name: String,
    pub(crate) interval_ms: Option<i64>,
    /// The most alerts or series that one rule may produce.
    pub(crate) limit: Option<usize>,
    /// How far in the past the rules are evaluated.
    pub(crate) query_offset_ms: i64,
    pub(crate) rules: Vec<Rule>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Kind {
    Alert,
    Record,
}

#[derive(Clone, Debug)]
pub(crate) struct Rule {
    pub(crate) name: String,
    pub(crate) kind: Kind,
    pub(crate) expr: String,
    pub(crate) query: Result<Query, QueryError>,
    pub(crate) for_ms: i64,
    pub(crate) keep_firing_for_ms: i64,
    /// Includes the labels of the group.
    pub(crate) labels: Vec<(String, String)>,
    pub(crate) annotations: Vec<(String, String)>,
    /// Counted from one; zero for a rule that is not from a file.
    pub(crate) line: usize,
}

impl Rule {
    pub(crate) fn alert(name: &str, expr: &str, for_ms: i64) -> Self {
        Self {
            name: name.to_owned(),
            kind: Kind::Alert,
            expr: expr.to_owned(),
            query: Query::parse(expr),
            for_ms,
            keep_firing_for_ms: 0,
            labels: Vec::new(),
            annotations: Vec::new(),
            line: 0,
        }
    }

    /// The name of the metric that the rule writes.
    pub(crate) fn metric_name(&self) -> &str {
        match self.kind {
            Kind::Record => &self.name,
            Kind::Alert => "ALERTS",
        }
    }

    /// Describes the first label or annotation whose template cannot be expanded.
    pub(crate) fn template_problem(&self, work: &Work) -> Option<String> {
        let labels = self.labels.iter().filter(|_| self.kind == Kind::Alert);
        let annotations = self.annotations.iter().map(|it| ("annotation", it));
        let mut templates = labels.map(|it| ("label", it)).chain(annotations);
        templates.find_map(|(what, (name, text))| {
            template::problem(text, work).map(|problem| format!("{what} `{name}`: {problem}"))
        })
    }
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct RuleFileError {
    /// Counted from one.
    pub(crate) line: usize,
    pub(crate) message: String,
}

impl fmt::Display for RuleFileError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "line {}: {}", self.line, self.message)
    }
}

impl std::error::Error for RuleFileError {}

type Parsed<T> = Result<T, RuleFileError>;

fn fail<T>(line: usize, message: impl Into<String>) -> Parsed<T> {
    let message = message.into();
    Err(RuleFileError { line, message })
}

const UNRENDERED: &str =
    "this is an unrendered Helm template; render it first, for example with `helm template`";

/// An invalid expression or template does not fail the file: its rule reports it.
///
/// The files of one scenario share `work`.
pub(crate) fn parse(text: &str, work: &Work) -> Result<Vec<Group>, RuleFileError> {
    let groups = read(text, work).map_err(|error| {
        // Template actions can break the YAML anywhere, so name them as the cause.
        let line = text.lines().position(|line| {
            let line = line.trim_start();
            !line.starts_with('#')
                && (has_helm_action(line)
                    || error.message.starts_with("invalid YAML")
                        && pattern!(r"^\{\{-? *(if|range|with|define)\b").is_match(line)
                        && !line.contains('$'))
        });
        line.map_or(error, |line| RuleFileError {
            line: line + 1,
            message: UNRENDERED.to_owned(),
        })
    })?;
    if groups.iter().all(|group| group.rules.is_empty()) {
        return fail(
            1,
            "no rules found; expected `groups`, or a PrometheusRule, Rules or ConfigMap resource",
        );
    }
    Ok(groups)
}

fn has_helm_action(text: &str) -> bool {
    pattern!(r#"\{\{(?:[^}]*[ ($-])?(?:\.(?:Values|Release|Chart|Capabilities)\.|include ")"#)
        .is_match(text)
}

/// Charges the work for all groups before parsing any expression, which is the slow part.
fn read(text: &str, work: &Work) -> Parsed<Vec<Group>> {
    let mut groups = Vec::new();
    for document in documents(text, 1, work)? {
        resource(&document, "", work, &mut groups)?;
    }
    let mut rules = groups.iter().flat_map(|it| it.list("rules").unwrap_or(&[]));
    if let Some(extra) = rules.nth(RULES_MAX) {
        return fail(extra.line, format!("too many rules (limit: {RULES_MAX})"));
    }
    groups.iter().try_for_each(|it| admit(it, work))?;
    groups.iter().map(group).collect()
}

/// The documents of a text that begins at `line` of its file.
fn documents(text: &str, line: usize, work: &Work) -> Parsed<Vec<Node>> {
    paid(line, work.spend(ITEM_UNITS + (line + text.len()) / 4))?;
    let documents = yaml::documents(&("\n".repeat(line.saturating_sub(1)) + text))?;
    // Aliases can make the documents much larger than their text.
    let bytes = documents.iter().map(|it| it.bytes).sum();
    paid(line, work.spend_on_text(bytes))?;
    Ok(documents)
}

fn paid(line: usize, payment: Result<(), String>) -> Parsed<()> {
    payment.or_else(|limit| fail(line, format!("the rule set is too large: {limit}")))
}

/// Collects the groups of a resource. Items of a typed list may omit their kind, which is then
/// `implied`.
fn resource(node: &Node, implied: &str, work: &Work, out: &mut Vec<Node>) -> Parsed<()> {
    node.entries()?;
    match node.get("kind").map_or(Ok(implied), Node::text)? {
        "" => rule_file(node, out),
        "ConfigMap" => config_map(node, work, out),
        kind if RULE_KINDS.contains(&kind) => {
            node.check_keys(&["apiVersion", "kind", "metadata", "spec", "status"])?;
            node.get("spec").map_or(Ok(()), |it| rule_file(it, out))
        }
        kind => match kind.strip_suffix("List") {
            Some(implied) => node
                .list("items")?
                .iter()
                .try_for_each(|it| resource(it, implied, work, out)),
            None => Ok(()),
        },
    }
}

/// Collects the rule files in a `ConfigMap`. Other files, such as `prometheus.yml`, are skipped.
fn config_map(node: &Node, work: &Work, out: &mut Vec<Node>) -> Parsed<()> {
    for file in node.get("data").map_or(Ok(&[][..]), Node::entries)? {
        let text = file.value.text()?;
        if pattern!(r#"(?m)^["']?groups["']?\s*:|\A\s*\{?\s*"?groups"?\s*:"#).is_match(text) {
            for document in documents(text, file.value.line, work)? {
                rule_file(&document, out)?;
            }
        }
    }
    Ok(())
}

fn rule_file(node: &Node, out: &mut Vec<Node>) -> Parsed<()> {
    // The last key is for Mimir, and has no effect here.
    node.check_keys(&["groups", "namespace"])?;
    let mut names = SortedSet::new();
    for group in node.list("groups")? {
        if let Some(name) = text(group, "name")?.filter(|it| !names.insert(*it)) {
            return fail(group.line, format!("group `{name}` is repeated"));
        }
        out.push(group.clone());
    }
    Ok(())
}

/// Charges `work` for reading a group. Each rule gets a copy of the group's labels.
fn admit(group: &Node, work: &Work) -> Parsed<()> {
    let labels = pairs(group, "labels")?;
    let shared: usize = labels.iter().map(|it| 64 + it.0.len() + it.1.len()).sum();
    paid(group.line, work.spend(ITEM_UNITS))?;
    for rule in group.list("rules")? {
        work.add(ITEM_UNITS + shared / 4);
        paid(
            rule.line,
            Query::admit(text(rule, "expr")?.unwrap_or(""), work),
        )?;
    }
    Ok(())
}

fn group(node: &Node) -> Parsed<Group> {
    // The last key is for Thanos, and has no effect here.
    node.check_keys(&[
        "name",
        "interval",
        "limit",
        "query_offset",
        "labels",
        "rules",
        "partial_response_strategy",
    ])?;
    let Some(name) = text(node, "name")? else {
        return fail(node.line, "a group needs a `name`");
    };
    let limit = match node.get("limit") {
        None => 0,
        Some(it) => it
            .text()?
            .parse::<i64>()
            .or_else(|_| fail(it.line, "`limit` must be a whole number"))?,
    };
    let labels = pairs(node, "labels")?;
    let rules = node.list("rules")?.iter().map(|it| rule(it, &labels));
    Ok(Group {
        name: name.to_owned(),
        interval_ms: Some(duration(node, "interval")?).filter(|ms| *ms > 0),
        limit: (limit > 0).then_some(limit as usize),
        query_offset_ms: duration(node, "query_offset")?,
        rules: rules.collect::<Parsed<_>>()?,
    })
}

fn rule(node: &Node, group_labels: &[(String, String)]) -> Parsed<Rule> {
    node.check_keys(&[
        "alert",
        "record",
        "expr",
        "for",
        "keep_firing_for",
        "labels",
        "annotations",
    ])?;
    let (kind, name) = match (text(node, "alert")?, text(node, "record")?) {
        (Some(name), None) => (Kind::Alert, name),
        (None, Some(name)) => (Kind::Record, name),
        _ => return fail(node.line, "a rule needs either `alert` or `record`"),
    };
    let Some(expr) = text(node, "expr")? else {
        return fail(node.line, format!("rule `{name}` needs an `expr`"));
    };
    if has_helm_action(expr) {
        return fail(node.line, UNRENDERED);
    }
    let mut rule = Rule {
        kind,
        keep_firing_for_ms: duration(node, "keep_firing_for")?,
        labels: pairs(node, "labels")?,
        annotations: pairs(node, "annotations")?,
        line: node.line,
        ..Rule::alert(name, expr.trim(), duration(node, "for")?)
    };
    for label in group_labels {
        if rule.labels.iter().all(|own| own.0 != label.0) {
            rule.labels.push(label.clone());
        }
    }
    if kind == Kind::Record {
        if !is_label_name(&name.replace(':', "_")) {
            return fail(node.line, format!("`{name}` is not a valid metric name"));
        }
        if rule.for_ms > 0 || rule.keep_firing_for_ms > 0 || !rule.annotations.is_empty() {
            return fail(
                node.line,
                "a recording rule cannot have `for`, `keep_firing_for` or `annotations`",
            );
        }
    }
    Ok(rule)
}

/// The text under `key`, unless it is missing or empty.
fn text<'a>(node: &'a Node, key: &str) -> Parsed<Option<&'a str>> {
    let text = node.get(key).map(Node::text).transpose()?;
    Ok(text.filter(|text| !text.is_empty()))
}

fn pairs(node: &Node, key: &str) -> Parsed<Vec<(String, String)>> {
    let pair = |entry: &Entry| {
        if !is_label_name(&entry.key) || key == "labels" && &*entry.key == NAME {
            return fail(
                entry.line,
                format!("`{}` is not a valid name in `{key}`", entry.key),
            );
        }
        Ok((entry.key.to_string(), entry.value.text()?.to_owned()))
    };
    let entries = node.get(key).map_or(Ok(&[][..]), Node::entries)?;
    if let Some(extra) = entries.get(PAIRS_MAX) {
        return fail(extra.line, format!("too many `{key}` (limit: {PAIRS_MAX})"));
    }
    entries.iter().map(pair).collect()
}

/// Zero if `key` is missing.
fn duration(node: &Node, key: &str) -> Parsed<i64> {
    let Some(node) = node.get(key) else {
        return Ok(0);
    };
    let text = node.text()?;
    let problem = || format!("`{key}` must be a duration such as 30s, 5m or 1h30m, not `{text}`");
    duration_ms(text).map_or_else(|| fail(node.line, problem()), Ok)
}

/// Unlike the durations in expressions, these may be zero and must have a unit otherwise.
pub(super) fn duration_ms(text: &str) -> Option<i64> {
    const DAY: i64 = 86_400_000;
    const UNITS: [i64; 7] = [365 * DAY, 7 * DAY, DAY, 3_600_000, 60_000, 1_000, 1];
    let form = pattern!(
        r"^(?:0|(?:(\d+)y)?(?:(\d+)w)?(?:(\d+)d)?(?:(\d+)h)?(?:(\d+)m)?(?:(\d+)s)?(?:(\d+)ms)?)$"
    );
    let parts = form.captures(text).filter(|_| !text.is_empty())?;
    let mut total = 0_i64;
    for (count, unit) in parts.iter().skip(1).zip(UNITS) {
        let count: i64 = count.map_or("0", |it| it.as_str()).parse().ok()?;
        total = total.checked_add(count.checked_mul(unit)?)?;
    }
    (total <= super::query::DURATION_MS_MAX).then_some(total)
}

//! Edits a moved scenario for use outside a rehearsal: it gets the host's expectations that still
//! apply, and can carry its own overrides.

use toml::{Table, Value};

use crate::compact::push_new;
use crate::insight::verdict::caveat::{Caveat, CaveatKind};
use crate::insight::verdict::expect::limit::LimitKind;
use crate::scenario::merged::{document, overrides};
use crate::scenario::{Overrides, Scenario, Source, open, secrets};
use crate::secrets::masked;
use crate::sim::command::Command;
use strum::VariantArray;

use super::{Host, items};

/// The keys that tie an expectation to the times of the host's own timeline.
const TIMES: [&str; 3] = ["at", "to", "first-at"];

/// The scenario with those expectations of the host that apply to it, and a caveat for each other.
pub(crate) fn with_expectations(moved: &Source, host: &Host) -> (Source, Vec<Caveat>) {
    let expecting = |tables: Vec<Value>| {
        let mut moved = moved.clone();
        if let Source::Text { text, .. } = &mut moved {
            *text = with(text, "expect", tables);
        }
        moved
    };
    let rejection = |tables| {
        let problems = open(expecting(tables), &Overrides::default()).err()?;
        let first = problems.iter().next()?;
        Some(
            [&[first.title().to_owned()], first.hints()]
                .concat()
                .join("; "),
        )
    };
    let own = document(&host.loaded.origin.source);
    let tables = items(&own, "expect");
    if tables.is_empty() {
        return (expecting(Vec::new()), Vec::new());
    }
    let written = host.loaded.reopen(&Overrides::default()).ok();
    let is_lesson = written
        .as_ref()
        .is_some_and(Scenario::has_lesson_expectations);
    let obstacle = |table: &Value| {
        if TIMES.iter().any(|key| table.get(key).is_some()) {
            Some("it has a fixed time, and the timeline was replaced")
        } else {
            (is_lesson && !is_limit(table)).then_some("it describes the example's own fault")
        }
    };
    // One may be about a client outside the focus, or one that the host's timeline adds.
    let candidates = tables.iter().filter(|it| obstacle(it).is_none());
    let has_invalid =
        rejection(candidates.cloned().collect()).is_some() && rejection(Vec::new()).is_none();
    let mut kept = Vec::new();
    let mut caveats = Vec::new();
    for (index, table) in tables.iter().enumerate() {
        // A `no` list outside the focus stays an error, because clients in focus can break it.
        let may_skip = has_invalid && table.get("no").is_none();
        let invalid = || may_skip.then(|| rejection(vec![table.clone()])).flatten();
        let Some(reason) = obstacle(table).map(str::to_owned).or_else(invalid) else {
            kept.push(table.clone());
            continue;
        };
        let mut specs = written.iter().flat_map(|it| it.expectations.iter());
        let name = match specs.find(|it| it.table == index) {
            Some(spec) => spec.name.clone(),
            None => format!("expectation {}", index + 1),
        };
        let summary = format!("\"{name}\" is left out");
        caveats.push(Caveat {
            expectation: (!is_lesson).then_some(name),
            ..Caveat::new(CaveatKind::ExpectationLeftOut, &summary, &reason)
        });
    }
    (expecting(kept), caveats)
}

/// Whether an `[[expect]]` forbids something, instead of requiring it.
fn is_limit(table: &Value) -> bool {
    let is_zero = |it: Option<&Value>| matches!(it, Some(Value::Integer(0)));
    let mut plain = LimitKind::VARIANTS.iter();
    plain.any(|it| table.get(it.key()).is_some())
        || table.get("no").is_some()
        || table.get("below").is_some()
        || is_zero(table.get("equals"))
        || is_zero(table.get("count").and_then(|it| it.get("exactly")))
}

/// The caveat for a fault that `--set` has changed, given the scenario as fitted with and without.
pub(crate) fn refitted(moved: &Source, unchanged: &Source) -> Option<Caveat> {
    let [new, old] = [moved, unchanged].map(document);
    let [new, old] = [&new, &old].map(|root| {
        let entries = items(root, "timeline").iter();
        let commands = entries.filter_map(|it| it.get("do")?.as_str());
        commands.map(masked).collect::<Vec<_>>()
    });
    let only_in = |one: &[String], other: &[String]| {
        let command = one.iter().find(|it| !other.contains(it));
        command.map_or("nothing".to_owned(), |it| format!("`{it}`"))
    };
    let detail = format!(
        "{} instead of {}; `diff --b`, `sweep --vary` and a what-if keep the fault",
        only_in(&new, &old),
        only_in(&old, &new)
    );
    (new != old).then(|| {
        Caveat::new(
            CaveatKind::FaultRefitted,
            "--set changed the fault",
            &detail,
        )
    })
}

/// The caveat for a timeline that names each broker of its own cluster, as a rolling restart does,
/// and that leaves out some brokers of a larger host.
pub(crate) fn spared_brokers(original: &Scenario, host: &Host) -> Option<Caveat> {
    let mut named = Vec::new();
    for (_, operation) in &original.config.timeline {
        if let [Command::Broker(broker, _)] = &operation.commands[..] {
            push_new(&mut named, *broker);
        }
    }

    let [own, hosts] = [original, &host.loaded].map(|it| it.config.brokers.len());
    (1 < own && named.len() == own && own < hosts).then(|| {
        Caveat::new(
            CaveatKind::FaultRefitted,
            &format!("the faults hit only {own} of your {hosts} brokers"),
            "to hit all of them, put a command such as `broker restart * --roll` into your timeline",
        )
    })
}

/// The text of a moved scenario with its overrides, which repeats the run without any option.
/// Secrets are masked.
pub(crate) fn text(moved: &Scenario) -> String {
    let set = overrides(moved).into_iter();
    let set = set.map(|it| secrets::redact_override(&it).into());
    secrets::redact_toml(&with(&moved.text, "set", set.collect()))
}

/// The text of a moved scenario without the host's path, which depends on the machine.
pub(crate) fn without_host_path(moved: &Scenario) -> String {
    with(&moved.text, "extends", Vec::new())
}

/// Sets a list, and keeps the question in the first line.
fn with(text: &str, key: &str, list: Vec<Value>) -> String {
    let mut root: Table = text.parse().unwrap_or_default();
    root.insert(key.to_owned(), list.into());
    format!("{}\n\n{root}", text.lines().next().unwrap_or_default())
}

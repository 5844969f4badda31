//! Generates `docs/reference/events.md`, the list of event kinds, from their tables.

use strum::VariantArray;

use super::kind::{Entity, FactKind};
use super::row::OCCURRENCES;
use crate::compact::Sort;
use crate::sim::fact::symptom::SymptomKind::{self, LogDirectoryFailed, LogRecovery, OutOfMemory};

const INTRODUCTION: &str = "\
# Events

Events appear in the events pane and in traces (`kdrill run --trace FILE`). To check one in a
scenario, write `event = \"KIND\"` in an `[[expect]]` table. Severities, from lowest to highest,
are `info`, `note`, `warn` and `error`.

The Entities column lists the trace filters that can match an event: `producer.NAME`,
`consumer.GROUP`, `broker.ID`, `topic.NAME` (also `topic.NAME.PARTITION` if the event names a
partition) and `txn.ID`. An expectation's `producer` filter applies to the kinds that list
producer, except `link-changed`.

| Kind | Severity | Entities | Meaning |
|---|---|---|---|
";

/// The Markdown page that lists every event kind.
pub(crate) fn reference() -> String {
    let mut rows = Vec::new();
    let mut add = |name: &str, severity: &str, entities: &str, description: &str| {
        rows.push(format!(
            "| `{name}` | {severity} | {entities} | {description} |\n"
        ));
    };
    for &kind in FactKind::ALL {
        let (severities, description) = kind.documentation();
        add(
            kind.name(),
            &severities,
            &listed(kind.entities()),
            description,
        );
    }
    for &(kind, severity, entities, description) in OCCURRENCES {
        add(kind.into(), severity.word(), &listed(entities), description);
    }
    for &kind in SymptomKind::VARIANTS {
        let entities = match kind {
            LogDirectoryFailed | LogRecovery | OutOfMemory => "broker",
            _ => "broker, and producer or consumer",
        };
        let (severity, description) = kind.definition();
        add(kind.into(), severity.word(), entities, description);
    }
    rows.stable_sort();
    format!("{INTRODUCTION}{}", rows.concat())
}

fn listed(entities: &[Entity]) -> String {
    if entities.is_empty() {
        return "none".to_owned();
    }
    let names: Vec<&str> = entities.iter().map(<&str>::from).collect();
    names.join(", ")
}

#[test]
fn the_page_lists_facts_and_occurrences() {
    let page = super::reference();
    assert!(page.contains("| `batch-failed` | error | producer, topic |"));
    assert!(page.contains("| `config-not-simulated` | note |"));
}

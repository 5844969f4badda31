//! Generates `docs/reference/events.md`, the list of event kinds, from their table.

use super::kind::{Entity, FactKind};
use crate::compact::Sort;
use crate::sim::fact::symptom::SymptomKind::{LogDirectoryFailed, LogRecovery, OutOfMemory};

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
    let row = |kind: FactKind| {
        let (severities, description) = kind.documentation();
        let entities = match kind {
            FactKind::Symptom(LogDirectoryFailed | LogRecovery | OutOfMemory) => {
                "broker".to_owned()
            }
            FactKind::Symptom(_) => "broker, and producer or consumer".to_owned(),
            _ => listed(kind.entities()),
        };
        format!(
            "| `{}` | {severities} | {entities} | {description} |\n",
            kind.name()
        )
    };
    let mut rows: Vec<_> = FactKind::all().map(row).collect();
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
fn the_page_lists_each_kind_with_its_severity() {
    let page = super::reference();
    assert!(page.contains("| `batch-failed` | error | producer, topic |"));
    assert!(page.contains("| `config-not-simulated` | note |"));
}

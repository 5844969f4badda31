//! Selects the values of a report that `kdrill diff` lists if they differ.

use serde_json::{Map, Value, json};

use super::{Fates, Report};

/// The counts that the comparison of the two summaries has already.
const SUMMARIZED: [&str; 4] = [
    "records_aborted_acknowledged",
    "records_late",
    "records_unsent",
    "records_unsent_backlog",
];

impl Report {
    /// The final state of the run, without what identifies it, its diagnosis, events and keys.
    pub(crate) fn compared_values(&self) -> Value {
        let by_producer = self.ledger.producers.iter();
        let of_producer = |(name, fates): (&String, &Fates)| (name.clone(), counts(json!(fates)));
        let expectations = self.expectations.iter();
        let expectations = expectations
            .map(|it| json!({ "name": it.name, "held": it.held, "observed": it.description }));
        let warnings = self.warnings.iter().map(|it| {
            json!({
                "name": it.name,
                "text": it.text,
                "first_seconds": it.first_seconds,
                "last_seconds": it.last_seconds,
            })
        });
        json!({
            "ended": self.ended,
            "totals": counts(json!(self.totals)),
            "ledger": {
                "all": counts(json!(self.ledger.all)),
                "producers": by_producer.map(of_producer).collect::<Map<_, _>>(),
                "logs_agreeing": self.ledger.logs_agreeing,
                "difference": self.ledger.difference,
            },
            "producers": self.producers,
            "partitions": self.partitions,
            "topics": self.topics,
            "consumers": self.consumers,
            "transactions": self.transactions,
            "expectations": expectations.collect::<Vec<_>>(),
            "warnings": warnings.collect::<Vec<_>>(),
        })
    }
}

fn counts(mut all: Value) -> Value {
    if let Value::Object(fields) = &mut all {
        fields.retain(|key, _| !SUMMARIZED.contains(&key.as_str()));
    }
    all
}

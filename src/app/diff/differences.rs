//! The comparison behind `kdrill diff`: reduces two run reports to a JSON tree of only the values
//! that differ.

use serde_json::{Map, Value, json};

use crate::insight::comparison::Change;
use crate::insight::verdict::caveat::Caveat;
use crate::report::summary::SummaryTable;
use crate::session::assumptions::Assumptions;
use crate::session::pair::Parting;

use super::Side;

/// The version of the JSON format.
const FORMAT: u32 = 1;

/// Two runs and their differences.
#[derive(Clone, Debug)]
pub struct Comparison {
    /// Run A.
    pub a: Side,
    /// Run B.
    pub b: Side,
    /// When and how the runs diverge; `None` if they never do.
    pub(crate) parting: Option<Parting>,
    /// The values that differ, by their path in the report, each as `{"a": …, "b": …}`.
    pub figures: Value,
}

impl Comparison {
    /// Compares two finished runs.
    pub fn new(a: Side, b: Side, parting: Option<Parting>) -> Self {
        let figures = differences(&figures_of(&a), &figures_of(&b));
        Self {
            a,
            b,
            parting,
            figures: figures.unwrap_or_else(|| json!({})),
        }
    }

    /// Whether the runs are identical, according to their digests and the results of the
    /// expectations that both have.
    pub(crate) fn is_same(&self) -> bool {
        let [a, b] = [&self.a.report, &self.b.report];
        let mut pairs = a.expectations.iter().zip(&b.expectations);
        a.digest == b.digest && pairs.all(|(a, b)| a.name != b.name || a.held == b.held)
    }

    /// The comparison as JSON, with the changes from A to B, and the summary and caveats of each.
    pub(super) fn json(
        &self,
        summaries: &[SummaryTable; 2],
        changes: &[Change],
        caveats: &[Vec<Caveat>; 2],
        assumptions: &Assumptions,
    ) -> String {
        let mut value = self.value();
        value["a"]["summary"] = summaries[0].json();
        value["b"]["summary"] = summaries[1].json();
        value["changes"] = json!(changes);
        for (name, field) in assumptions.fields() {
            value[name] = field;
        }
        for (side, caveats) in ["a", "b"]
            .into_iter()
            .zip(caveats)
            .filter(|(_, it)| !it.is_empty())
        {
            value[side]["caveats"] = json!(caveats);
        }
        format!("{value:#}\n")
    }

    fn value(&self) -> Value {
        let parted = self.parting.as_ref().map(|parting| {
            json!({
                "seconds": parting.at.as_seconds(),
                "a": parting.a,
                "b": parting.b,
            })
        });
        json!({
            "format": FORMAT,
            "same": self.is_same(),
            "a": of_side(&self.a),
            "b": of_side(&self.b),
            "parted": parted,
            "differences": self.figures,
        })
    }
}

fn of_side(side: &Side) -> Value {
    let report = &side.report;
    json!({
        "scenario": report.scenario,
        "title": report.title,
        "changes": side.changes,
        "seed": report.seed,
        "simulated_seconds": report.simulated_seconds,
        "ended": report.ended,
        "digest": report.digest,
    })
}

/// The report's comparable values as a tree. Lists of named items become objects keyed by name.
fn figures_of(side: &Side) -> Value {
    let mut value = side.report.compared_values();
    if let Value::Object(fields) = &mut value {
        for list in fields.values_mut().filter(|value| value.is_array()) {
            *list = by_name(list.take());
        }
    }
    value
}

fn by_name(list: Value) -> Value {
    let Value::Array(items) = list else {
        return list;
    };
    let mut table = Map::new();
    for mut item in items {
        let name = item.as_object_mut().and_then(|item| item.remove("name"));
        let name = name.as_ref().and_then(Value::as_str).unwrap_or("");
        // Names need not be unique: a repeated one gets a number.
        let mut key = name.to_owned();
        let mut number = 1;
        while table.contains_key(&key) {
            number += 1;
            key = format!("{name} ({number})");
        }
        table.insert(key, item);
    }
    Value::Object(table)
}

/// The leaves in which two trees differ; `None` if the trees are equal.
fn differences(a: &Value, b: &Value) -> Option<Value> {
    if a == b {
        return None;
    }
    let (Value::Object(of_a), Value::Object(of_b)) = (a, b) else {
        return Some(json!({ "a": a, "b": b }));
    };
    let mut found = Map::new();
    for key in of_a.keys().chain(of_b.keys()) {
        let none = &Value::Null;
        let one = of_a.get(key).unwrap_or(none);
        let other = of_b.get(key).unwrap_or(none);
        if let Some(difference) = differences(one, other) {
            found.insert(key.clone(), difference);
        }
    }
    Some(Value::Object(found))
}

/// The values of A and B, if this node of the difference tree is a leaf.
pub(super) fn leaf(value: &Value) -> Option<(&Value, &Value)> {
    let fields = value.as_object()?;
    (fields.len() == 2).then(|| Some((fields.get("a")?, fields.get("b")?)))?
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn differences_keep_only_the_json_fields_that_differ() {
        let a = json!({ "x": 1, "y": { "z": 2, "same": 3 }, "gone": true });
        let b = json!({ "x": 1, "y": { "z": 4, "same": 3 } });
        let found = differences(&a, &b).expect("they differ");
        let expected =
            json!({ "y": { "z": { "a": 2, "b": 4 } }, "gone": { "a": true, "b": null } });
        assert_eq!(found, expected);
        assert_eq!(differences(&a, &a), None);
        assert_eq!(leaf(&found["y"]["z"]), Some((&json!(2), &json!(4))));
    }

    #[test]
    fn a_named_list_becomes_a_map_and_duplicate_names_get_a_suffix() {
        let list = json!([{ "name": "x", "n": 1 }, { "name": "x", "n": 2 }]);
        assert_eq!(
            by_name(list),
            json!({ "x": { "n": 1 }, "x (2)": { "n": 2 } })
        );
    }
}

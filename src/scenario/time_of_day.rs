//! Turns the times of day in a scenario into times since its `start`.

use super::continued::moment;
use super::instant;
use super::problem::{Diagnostics, Problem};
use super::tree::{Node, Table, Value};
use crate::sim::time::SimTime;
use crate::text::pattern::pattern;

const DAY_MS: i64 = 86_400_000;
/// The keys that hold a time of the run.
const KEYS: [&str; 3] = ["at", "from", "to"];

/// The milliseconds since midnight of `HH:MM`, `HH:MM:SS` or `HH:MM:SS.mmm`.
pub(crate) fn parse(text: &str) -> Option<i64> {
    let found =
        pattern!(r"^([01]?\d|2[0-3]):([0-5]\d)(?::([0-5]\d(?:\.\d+)?))?Z?$").captures(text)?;
    let part = |index| {
        found
            .get(index)
            .map_or(Some(0.0), |it| it.as_str().parse::<f64>().ok())
    };
    Some((1e3 * (3_600.0 * part(1)? + 60.0 * part(2)? + part(3)?)).round() as i64)
}

/// The first time of a run at which the clock shows these milliseconds since midnight.
pub(crate) const fn since_start(millis: i64, start_epoch_ms: i64) -> SimTime {
    SimTime::from_millis((millis - start_epoch_ms).rem_euclid(DAY_MS).cast_unsigned())
}

pub(super) fn resolve(root: &mut Table, diagnostics: &mut Diagnostics) {
    let start = root
        .get("scenario")
        .and_then(|it| it.as_table()?.get("start"))
        // An invalid start has an error of its own.
        .map(|it| text_of(it).and_then(instant::parse).unwrap_or(0));
    resolve_in(root, start, diagnostics);
}

fn text_of(node: &Node) -> Option<&str> {
    match &node.value {
        Value::Text(text) | Value::Datetime(text) => Some(text),
        _ => None,
    }
}

fn resolve_in(table: &mut Table, start: Option<i64>, diagnostics: &mut Diagnostics) {
    for entry in table.entries.iter_mut().filter(|it| it.key != "config") {
        let node = &mut entry.node;
        if KEYS.contains(&entry.key.as_str())
            && let Some(millis) = text_of(node).and_then(parse)
        {
            if start.is_none() {
                let problem = Problem::new("a time of day needs the start of the run")
                    .at(node.span, "a time of day")
                    .hint("add `start = \"2027-01-07T02:10:00Z\"` to [scenario]");
                diagnostics.problem(problem);
            }
            let at = start.map_or(SimTime::ZERO, |it| since_start(millis, it));
            node.value = Value::Text(moment(at));
        }

        let nested = match &mut node.value {
            Value::Array(items) => items.iter_mut().map(|it| &mut it.value).collect(),
            value => vec![value],
        };
        for value in nested {
            if let Value::Table(table) = value {
                resolve_in(table, start, diagnostics);
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_time_of_day_is_the_next_one_from_the_start_on() {
        let start = instant::parse("2027-01-07T23:50:00Z").unwrap();
        for (text, millis) in [
            ("23:50", 0),
            ("23:51:30", 90_000),
            ("23:50:01.25", 1_250),
            ("0:05", 900_000),
            ("00:05:00Z", 900_000),
        ] {
            let at = since_start(parse(text).unwrap(), start);
            assert_eq!(at, SimTime::from_millis(millis), "{text}");
        }
        for text in ["24:00", "12:60", "12", "90s", "kafka:9092", "1:2"] {
            assert_eq!(parse(text), None, "{text}");
        }
    }
}

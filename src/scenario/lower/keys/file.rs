//! Reads a scenario load's record keys and their weights from a file (`key = { file = … }`).

use std::collections::BTreeMap;

use crate::compact::Sort;
use crate::import::keys::KeyReader;
use crate::scenario::lower::values::source;
use crate::scenario::problem::Problem;
use crate::scenario::read::Fields;
use crate::sim::config::KEYS_MAX;
use crate::text::number::count;

use super::{Texts, World, choice_by};

const WEIGHT_MAX: f64 = 1e15;

#[derive(Default)]
struct List {
    keys: Vec<String>,
    weights: Vec<f64>,
    null_weight: f64,
}

impl List {
    /// Leaves at most `limit` keys, and returns a note if there were more. The lighter half takes
    /// over the weight of the others, so that a heavy key keeps its share.
    fn keep_heaviest(&mut self, limit: usize) -> Option<String> {
        let all = self.keys.len();
        if all <= limit {
            return None;
        }

        let mut pairs: Vec<_> = self.keys.drain(..).zip(self.weights.drain(..)).collect();
        pairs.stable_sort_by(|one, other| other.1.total_cmp(&one.1));
        let dropped: f64 = pairs.drain(limit..).map(|it| it.1).sum();
        let lighter = &mut pairs[limit / 2..];
        let extra = dropped / lighter.len() as f64;
        for (_, weight) in lighter {
            *weight += extra;
        }
        (self.keys, self.weights) = pairs.into_iter().unzip();

        Some(format!(
            "the file has {} different keys. The {} heaviest carry all its records, so numbers \
             of keys are estimates",
            count(all as u64),
            count(limit as u64)
        ))
    }
}

pub(super) fn keys(world: &mut World<'_>, fields: &Fields<'_>) -> Option<Texts> {
    let source = source(world, fields, "file")?;
    let span = fields.span_of("file");
    world.take_key_bytes(world.sources.text(source).len(), span)?;
    let name = world.sources.path(source);
    let text = world.sources.text(source);
    let mut reader = KeyReader::lines(Some(b'\t'), fields.text("null-marker")).detect(
        fields.text("file-format"),
        name,
        text.as_bytes(),
    );
    let mut list = read(&mut reader, text)
        .map_err(|why| world.problem(Problem::new(why).at(span, "")))
        .ok()?;
    let mut notes = reader.notes();
    notes.extend(list.keep_heaviest(KEYS_MAX as usize));
    if list.null_weight > 0.0 {
        let percent =
            100.0 * list.null_weight / (list.null_weight + list.weights.iter().sum::<f64>());
        notes.push(format!(
            "skipped the {percent:.0}% of records that have no key; send them \
                            with a second load that has key = \"none\""
        ));
    }
    for note in notes {
        world.diagnostics.note(Problem::new(note).at(span, ""));
    }
    world.take_entries(list.keys.len(), span).then(|| Texts {
        keys: list.keys,
        choice: choice_by(world, list.weights, span),
        span,
    })
}

/// Equal keys are merged, in the order of their first lines.
fn read(reader: &mut KeyReader, text: &str) -> Result<List, String> {
    let mut list = List::default();
    let mut indexes = BTreeMap::new();
    for (number, line) in (1_usize..).zip(text.lines()) {
        let Some(row) = reader
            .row(line.as_bytes())
            .map_err(|why| format!("line {number} of the file: {why}"))?
        else {
            continue;
        };
        let weight = row.count.map_or(Some(1.0), |count| {
            String::from_utf8_lossy(&count).trim().parse().ok()
        });
        let weight = weight.filter(|weight| (0.0..=WEIGHT_MAX).contains(weight)).ok_or_else(|| format!("line {number} of the file has an invalid or negative weight; for keys with values, \
             set file-format = \"console\""))?;
        if row.is_null {
            list.null_weight += weight;
            continue;
        }

        let key = String::from_utf8_lossy(&row.key).into_owned();
        let index = *indexes.entry(key).or_insert_with_key(|key| {
            list.keys.push(key.clone());
            list.weights.push(0.0);
            list.keys.len() - 1
        });
        list.weights[index] += weight;
    }
    if list.keys.is_empty() {
        return Err("the file has no keys".to_owned());
    }
    Ok(list)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_heavy_key_keeps_its_share_when_light_keys_are_left_out() {
        let mut reader = KeyReader::lines(Some(b'\t'), None);
        let mut list = read(&mut reader, "a\nbig\nb\nbig\t3\nc\nd").unwrap();
        assert_eq!(list.keys, ["a", "big", "b", "c", "d"]);
        assert_eq!(list.keep_heaviest(5), None);

        assert!(list.keep_heaviest(3).is_some());
        assert_eq!(list.keys, ["big", "a", "b"]);
        assert_eq!(list.weights, [4.0, 2.0, 2.0]);
    }
}

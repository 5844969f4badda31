//! Reads a scenario load's record keys and their weights from a file (`key = { file = … }`).

use crate::import::keys::KeyReader;
use crate::scenario::lower::values::source;
use crate::scenario::problem::Problem;
use crate::scenario::read::Fields;
use crate::sim::config::KEYS_MAX;

use super::{Texts, World, choice_by};

const WEIGHT_MAX: f64 = 1e15;

#[derive(Default)]
struct List {
    keys: Vec<String>,
    weights: Vec<f64>,
    null_weight: f64,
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
    let list = read(&mut reader, text)
        .map_err(|why| world.problem(Problem::new(why).at(span, "")))
        .ok()?;
    let mut notes = reader.notes();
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

fn read(reader: &mut KeyReader, text: &str) -> Result<List, String> {
    let mut list = List::default();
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
        } else if list.keys.len() == KEYS_MAX as usize {
            return Err(format!(
                "the file has too many keys (limit: {KEYS_MAX} per load)"
            ));
        } else {
            list.keys
                .push(String::from_utf8_lossy(&row.key).into_owned());
            list.weights.push(weight);
        }
    }
    if list.keys.is_empty() {
        return Err("the file has no keys".to_owned());
    }
    Ok(list)
}

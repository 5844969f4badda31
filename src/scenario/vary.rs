//! Randomizes scenario values by a seed (`[rehearsal] vary`), so that a rehearsal cannot be
//! memorized. Values are applied as `--set` would, before validation.
//!
//! Invariant: every load tries every entry, so that a wrong path is found even without a seed.

use rand::{Rng, SeedableRng};
use rand_chacha::ChaCha8Rng;

use crate::command::units;
use crate::sim::time::SimSpan;

use super::fields::ROOT;
use super::problem::{Diagnostics, Problem};
use super::set;
use super::tree::{Node, Table, Value, quoted};

/// Durations are drawn in steps of one millisecond.
const NANOS_PER_STEP: u64 = 1_000_000;

/// Applies values drawn with `seed` and returns them as `path=value`; without one, only validates.
pub(crate) fn apply(
    root: &mut Table,
    seed: Option<u64>,
    diagnostics: &mut Diagnostics,
) -> Vec<String> {
    let entries = root
        .get("rehearsal")
        .and_then(Node::as_table)
        .and_then(|table| table.get("vary"))
        .and_then(Node::as_array)
        .map(<[Node]>::to_vec)
        .unwrap_or_default();
    if entries.is_empty() {
        return Vec::new();
    }
    let mut drawn = Vec::new();
    let mut trial = root.clone();
    for entry in &entries {
        // Schema validation reports a malformed entry later.
        let Some(table) = entry.as_table() else {
            continue;
        };
        match vary(&mut trial, table, entry, seed.unwrap_or(0)) {
            Ok(set) => drawn.extend(set),
            Err(problem) => diagnostics.problem(problem),
        }
    }
    if seed.is_none() {
        return Vec::new();
    }
    *root = trial;
    drawn
}

fn vary(
    root: &mut Table,
    table: &Table,
    entry: &Node,
    seed: u64,
) -> Result<Option<String>, Problem> {
    let Some((path_node, path)) = table
        .get("path")
        .and_then(|node| Some((node, node.as_text()?)))
    else {
        return Ok(None);
    };
    let together = table.get("together").and_then(Node::as_text);
    let mut stream = Draws::new(seed, together.unwrap_or(path));
    let drawn = match (table.get("between"), table.get("one-of")) {
        (Some(between), None) => drawn_between(between, &mut stream)?,
        (None, Some(list)) => {
            let items = list.as_array().unwrap_or(&[]);
            let index = stream.below(items.len() as u64) as usize;
            let nothing = || Problem::new("`one-of` is empty").at(list.span, "");
            items.get(index).ok_or_else(nothing)?.clone()
        }
        _ => {
            let problem = Problem::new("`vary` requires either `between` or `one-of`");
            return Err(problem.at(entry.span, "set exactly one of them"));
        }
    };
    let nowhere = || Problem::new("invalid `path`").at(path_node.span, "");
    let mut parts = set::parts(path, path_node.span.source).ok_or_else(nowhere)?;
    for part in &mut parts {
        part.span = path_node.span;
    }
    let set = format!("{path}={}", written(&drawn.value));
    set::put(&ROOT, root, &parts, drawn).map(|()| Some(set))
}

fn written(value: &Value) -> String {
    match value {
        Value::Text(text) => quoted(text),
        Value::Integer(number) => number.unwrap_or(i128::MAX).to_string(),
        Value::Float(text) | Value::Datetime(text) => text.clone(),
        Value::Boolean(flag) => flag.to_string(),
        Value::Array(items) => {
            let items: Vec<_> = items.iter().map(|item| written(&item.value)).collect();
            format!("[{}]", items.join(", "))
        }
        Value::Table(table) => {
            let entries: Vec<_> = table
                .entries
                .iter()
                .map(|entry| format!("{} = {}", quoted(&entry.key), written(&entry.node.value)))
                .collect();
            format!("{{ {} }}", entries.join(", "))
        }
    }
}

/// A random stream for one label, independent of the streams of other labels.
pub(super) struct Draws(ChaCha8Rng);

impl Draws {
    pub(super) fn new(seed: u64, word: &str) -> Self {
        // FNV-1a; the hash need not be cryptographically strong.
        let hash = word.bytes().fold(0xcbf2_9ce4_8422_2325_u64, |hash, byte| {
            (hash ^ u64::from(byte)).wrapping_mul(0x0100_0000_01b3)
        });
        let mut source = ChaCha8Rng::seed_from_u64(seed);
        source.set_stream(hash);
        Self(source)
    }

    /// A uniform whole number below `bound`.
    pub(super) fn below(&mut self, bound: u64) -> u64 {
        ((u128::from(self.0.next_u64()) * u128::from(bound)) >> 64) as u64
    }
}

/// Draws an integer, duration or byte rate from an inclusive range.
fn drawn_between(between: &Node, stream: &mut Draws) -> Result<Node, Problem> {
    let problem = |text: &str| Problem::new(text).at(between.span, "expected [min, max]");
    let [low, high] = between.as_array().unwrap_or(&[]) else {
        return Err(problem("`between` takes two values"));
    };
    let mut draw = |low: u64, high: u64| {
        let ordered = low <= high && high < u64::MAX;
        ordered
            .then(|| low + stream.below(high - low + 1))
            .ok_or_else(|| problem("the minimum of `between` is greater than its maximum"))
    };
    let value = match (&low.value, &high.value) {
        (Value::Integer(Some(low)), Value::Integer(Some(high))) => {
            let (Ok(low), Ok(high)) = (u64::try_from(*low), u64::try_from(*high)) else {
                return Err(problem("`between` takes numbers of at least 0"));
            };
            Value::Integer(Some(i128::from(draw(low, high)?)))
        }
        (Value::Text(low), Value::Text(high)) => {
            let durations = (units::duration(low), units::duration(high));
            let rates = (units::byte_rate(low), units::byte_rate(high));
            match (durations, rates) {
                ((Ok(low), Ok(high)), _) => {
                    let steps = |duration: SimSpan| duration.as_nanos() / NANOS_PER_STEP;
                    let millis = draw(steps(low), steps(high))?;
                    Value::Text(units::show_duration(SimSpan::from_millis(millis)))
                }
                (_, (Ok(low), Ok(high))) => Value::Text(units::show_byte_rate(draw(low, high)?)),
                _ => return Err(problem("`between` takes durations, byte rates or numbers")),
            }
        }
        _ => return Err(problem("`between` takes durations, byte rates or numbers")),
    };
    Ok(Node {
        span: between.span,
        value,
    })
}

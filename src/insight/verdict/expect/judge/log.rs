//! Expectations about the exact content of a partition's log.

use similar::{Algorithm, capture_diff_slices, group_diff_ops};

use super::{Decision, Outcome};
use crate::sim::Simulation;
use crate::text::number::plural;
use crate::text::strings::escaped;

/// Unchanged lines shown around a difference.
const CONTEXT: usize = 3;
/// The lines of each log that are compared after the first difference; diffing is quadratic.
const COMPARED_MAX: usize = 1_000;
const SHOWN_MAX: usize = 60;
/// The most lines shown of one block of removed or added records.
const BLOCK_MAX: usize = 20;

/// The decision, with a diff if the log differs.
pub(super) fn check(
    simulation: &Simulation,
    name: &str,
    expected: &[String],
) -> (Decision, Option<String>) {
    let mut partitions = simulation.partitions();
    let Some(partition) = partitions.find(|&it| simulation.partition_name(it) == name) else {
        let observed = format!("partition {name} does not exist");
        return (Outcome::Failed.with(observed), None);
    };
    let actual = simulation.log_lines(partition);
    let count = actual.len();
    let records = format!("{count} record{}", plural(count, "", "s"));
    let equal = actual
        .iter()
        .zip(expected)
        .take_while(|(a, b)| a == b)
        .count();
    let observed = match (actual.get(equal), expected.get(equal)) {
        (None, None) => return (Outcome::Held.with(format!("{records} as expected")), None),
        (Some(found), Some(expected_line)) => {
            escaped(&format!("'{found}' instead of '{expected_line}'"))
        }
        _ => format!("{records} instead of {}", expected.len()),
    };
    let start = equal.saturating_sub(CONTEXT);
    let diff = diff(&expected[start..], &actual[start..]);
    (Outcome::Failed.with(observed), Some(diff))
}

fn diff(expected: &[String], actual: &[String]) -> String {
    let is_long = COMPARED_MAX < expected.len().max(actual.len());
    let [expected, actual] = [expected, actual].map(|log| &log[..log.len().min(COMPARED_MAX)]);
    let operations = capture_diff_slices(Algorithm::Myers, expected, actual);
    let mut hunks = group_diff_ops(operations, CONTEXT);
    if is_long {
        // Later hunks could be caused by cutting the logs short.
        hunks.truncate(1);
    }
    let mut lines = vec!["--- expected".to_owned(), "+++ actual".to_owned()];
    for (index, hunk) in hunks.iter().enumerate() {
        lines.extend((0 < index).then(|| "  ...".to_owned()));
        for (sign, block) in hunk.iter().flat_map(|it| it.iter_slices(expected, actual)) {
            let shown = block.iter().take(BLOCK_MAX);
            lines.extend(shown.map(|record| format!("{sign} {}", escaped(record))));
            lines.extend((BLOCK_MAX < block.len()).then(|| format!("{sign} ...")));
        }
    }
    if is_long || SHOWN_MAX < lines.len() {
        lines.truncate(SHOWN_MAX);
        lines.push("(diff truncated)".to_owned());
    }
    lines.join("\n")
}

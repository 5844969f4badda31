//! Hints for keys that try to start, end or repeat a load or a command, which the scenario format
//! expresses with rate steps and timeline entries.

use super::fields::{LOAD, PRODUCER, TableSpec};
use super::shape::written;
use super::tree::{Entry, Table};
use crate::command::units::{duration, record_rate, show_duration, show_millionths};
use crate::sim::time::SimSpan;
use crate::text::pattern::is_in;

#[derive(Clone, Copy, PartialEq, Eq)]
enum Intent {
    Start,
    End,
    /// An end that is counted from the start.
    Length,
    Repeat,
}

/// The words that express each intent, alone or in a key such as `start-at`.
const WORDS: [(Intent, &str); 4] = [
    (
        Intent::Repeat,
        "every repeat repeats interval period loop times cycle burst bursts",
    ),
    (Intent::End, "end ends stop stops until to finish"),
    (Intent::Length, "for duration length lasts"),
    (
        Intent::Start,
        "start starts begin begins from at after delay",
    ),
];

/// Stands in for a time that the table does not give.
const EXAMPLE: SimSpan = SimSpan::from_seconds(30);

fn intent(key: &str) -> Option<Intent> {
    let key = key.to_ascii_lowercase();
    let has_word = |words| key.split(['-', '_']).any(|word| is_in(word, words));
    let (intent, _) = WORDS.into_iter().find(|(_, words)| has_word(words))?;
    Some(intent)
}

/// Whether an unknown key gives a time, which is safe to show.
pub(super) fn is_time(key: &str, value: &str) -> bool {
    intent(key).is_some() && value.ends_with(char::is_alphabetic) && duration(value).is_ok()
}

/// The lines that do what the unknown `key` of `table` attempts, with the table's own values.
pub(super) fn hint(spec: &TableSpec, table: &Table, key: &str) -> Option<String> {
    // All keys of a repeating load get the same answer.
    let repeats = table
        .entries
        .iter()
        .any(|it| intent(&it.key) == Some(Intent::Repeat));
    let wanted = match intent(key)? {
        _ if repeats && spec.name == LOAD.name => Intent::Repeat,
        wanted => wanted,
    };
    let time = |wanted| {
        let is_wanted = |entry: &&Entry| intent(&entry.key) == Some(wanted);
        let mut entries = table.entries.iter().filter(is_wanted);
        entries.find_map(|entry| {
            let text = written(&entry.node.value);
            // A bare number is taken for seconds, unless it may count repetitions.
            let seconds = || {
                duration(&format!("{text}s"))
                    .ok()
                    .filter(|_| wanted != Intent::Repeat)
            };
            duration(&text).ok().or_else(seconds)
        })
    };
    let start = time(Intent::Start).or((wanted == Intent::Start).then_some(EXAMPLE));
    let start = start.unwrap_or_default();
    let length = time(Intent::End)
        .map(|end| SimSpan::from_nanos(end.as_nanos().saturating_sub(start.as_nanos())));
    let length = length
        .or(time(Intent::Length))
        .filter(|it| *it > SimSpan::ZERO);
    let period = time(Intent::Repeat).unwrap_or(EXAMPLE);
    if spec.name == "[[timeline]]" {
        return Some(match wanted {
            Intent::Start => format!("give the time as at = \"{}\"", show_duration(start)),
            Intent::End | Intent::Length => format!(
                "to end a fault, add `--for {}` to its command, or undo it in a later entry",
                show_duration(length.unwrap_or(EXAMPLE))
            ),
            Intent::Repeat => format!(
                "to repeat a command, write one [[timeline]] for each time: at = \"{}\", \
                 at = \"{}\" and so on",
                show_duration(start),
                show_duration(start + period)
            ),
        });
    }
    // Only a rate step has `ramp`.
    if ![LOAD.name, PRODUCER.name].contains(&spec.name) && spec.field("ramp").is_none() {
        return None;
    }
    Some(rate_steps(wanted, table, start, length, period))
}

fn rate_steps(
    wanted: Intent,
    table: &Table,
    start: SimSpan,
    length: Option<SimSpan>,
    period: SimSpan,
) -> String {
    let rate = table.get("rate").map(|it| written(&it.value));
    let rate = rate.and_then(|it| record_rate(&it).ok());
    let rate = rate.map_or("1000".to_owned(), show_millionths);
    let step =
        |from, rate: &str| format!("{{ from = \"{}\", rate = {rate} }}", show_duration(from));
    let mut steps = vec![step(start, &rate)];
    let verb = match wanted {
        Intent::Start => {
            steps.extend(length.map(|length| step(start + length, "0")));
            "start"
        }
        Intent::End | Intent::Length => {
            steps.push(step(start + length.unwrap_or(EXAMPLE), "0"));
            "end"
        }
        Intent::Repeat => {
            let half = SimSpan::from_nanos(period.as_nanos() / 2);
            let length = length.filter(|it| *it < period).unwrap_or(half);
            steps.push(step(start + length, "0"));
            steps.push(step(start + period, &rate));
            steps.push(step(start + period + length, "0"));
            "repeat"
        }
    };
    let has_steps = table.get("rate").is_some_and(|it| it.as_array().is_some());
    let more = if wanted == Intent::Repeat {
        " for each period"
    } else {
        ""
    };
    match wanted {
        Intent::Start if has_steps => format!(
            "to start a load later, give its first rate step from = \"{}\"",
            show_duration(start)
        ),
        Intent::End | Intent::Length if has_steps => {
            format!("to end a load, add the rate step {}", steps[1])
        }
        _ => format!(
            "to {verb} a load, give it rate steps{more}: rate = [{}]",
            steps.join(", ")
        ),
    }
}

//! Builds and prints the trace of one record for `follow KEY`: its sends, retries, appends,
//! delivery result and consumption.

use std::fmt::Write as _;

use super::batch_history::{Diary, Happened, Step};
use super::transaction::outcome;
use crate::compact::Sort;
use crate::insight::observation::names;
use crate::sim::Simulation;
use crate::sim::config::Config;
use crate::sim::fact::Consumed;
use crate::sim::ids::{PartitionIndex, ProducerIndex};
use crate::sim::time::SimTime;
use crate::sim::trace::TraceStep;
use crate::text::number::plural;

/// The maximum number of a key's records that are listed. The latest are kept.
pub(crate) const LISTED_MAX: usize = 40;
/// The maximum number of deliveries to consumers in one record's trace.
const READERS_MAX: usize = 8;

/// The trace of one record.
#[derive(Clone, Debug, PartialEq)]
pub struct Story {
    /// The record's number among those of its key, from 1.
    pub number: usize,
    /// The producer that sent it.
    pub producer: ProducerIndex,
    /// The partition that it was sent to.
    pub partition: PartitionIndex,
    /// Its ordinal among the producer's records for that partition.
    pub ordinal: u64,
    /// The time at which `send()` accepted it.
    pub sent: SimTime,
    /// A description of its outcome.
    pub fate: &'static str,
    /// The offsets of its current copies in the log.
    pub(crate) offsets: Vec<u64>,
    /// Its events, in time order.
    pub steps: Vec<(SimTime, String)>,
    /// Whether anything happened besides one send, one append and the acknowledgement.
    pub(crate) is_troubled: bool,
}

/// The data collected for one record's trace.
struct RecordData {
    producer: ProducerIndex,
    partition: PartitionIndex,
    ordinal: u64,
    sent: SimTime,
    steps: Vec<Step>,
    offsets: Vec<u64>,
    /// Deliveries to consumers, each with the offset of the copy.
    given: Vec<(u64, Consumed)>,
}

/// The traces of all tracked records of a key, in send order. Takes one pass over the batch history
/// and the logs, however many records there are.
pub(crate) fn stories(history: &Diary, simulation: &Simulation, key: &[u8]) -> Vec<Story> {
    let records = simulation.records_of_key(key).into_iter();
    let mut collected: Vec<RecordData> = records
        .map(|(producer, partition, ordinal, sent)| RecordData {
            producer,
            partition,
            ordinal,
            sent,
            steps: Vec::new(),
            offsets: Vec::new(),
            given: Vec::new(),
        })
        .collect();
    collected.stable_sort_by_key(|record| (record.partition, record.producer, record.ordinal));
    for of_partition in collected.chunk_by_mut(|one, two| one.partition == two.partition) {
        collect_history(history, simulation, of_partition);
    }
    collected.stable_sort_by_key(|record| record.sent);
    let numbered = (1..).zip(&collected);
    numbered
        .map(|(number, record)| build_trace(simulation, record, number))
        .collect()
}

/// Collects the history of one partition's `records`, which are sorted by producer and ordinal.
fn collect_history(history: &Diary, simulation: &Simulation, records: &mut [RecordData]) {
    let Some(partition) = records.first().map(|record| record.partition) else {
        return;
    };
    for step in history.steps(partition) {
        let from = records.partition_point(|record| {
            (record.producer, record.ordinal) < (step.producer, step.first_ordinal)
        });
        let to = records.partition_point(|record| {
            (record.producer, record.ordinal) < (step.producer, step.end_ordinal())
        });
        for record in &mut records[from..to] {
            record.steps.push(*step);
        }
    }
    let mut by_offset: Vec<(u64, usize)> = Vec::new();
    for (offset, producer, ordinal) in simulation.log_records(partition) {
        let index = records.binary_search_by_key(&(producer, ordinal), |r| (r.producer, r.ordinal));
        if let Ok(index) = index {
            records[index].offsets.push(offset);
            by_offset.push((offset, index));
        }
    }
    for given in history.deliveries(partition) {
        let from = by_offset.partition_point(|(offset, _)| *offset < given.from_offset);
        let to = by_offset.partition_point(|(offset, _)| *offset < given.to_offset);
        for &(offset, index) in &by_offset[from..to] {
            records[index].given.push((offset, *given));
        }
    }
}

/// The output of `follow KEY`: one line per record of the key, and the full trace of one of them.
pub(crate) fn follow(
    history: &Diary,
    simulation: &Simulation,
    (key, record): (&str, Option<u32>),
) -> Result<String, String> {
    let mut all = stories(history, simulation, key.as_bytes());
    if all.is_empty()
        && let Some(bytes) = from_hex(key)
    {
        all = stories(history, simulation, &bytes);
    }
    if all.is_empty() {
        return Err(no_records_text(simulation, key));
    }
    let chosen = match record {
        Some(number) => all.iter().find(|trace| trace.number == number as usize),
        None => all
            .iter()
            .max_by_key(|trace| (trace.is_troubled, trace.steps.len(), trace.number)),
    };
    let chosen =
        chosen.ok_or_else(|| format!("{} has {} records so far", names::shown(key), all.len()))?;
    let config = simulation.config();
    let mut text = String::new();
    let head = all.len().to_string() + plural(all.len(), " record", " records");
    let _written = writeln!(text, "{}: {head}", names::shown(key));
    if record.is_none() {
        let skipped = all.len().saturating_sub(LISTED_MAX);
        if skipped > 0 {
            let _written = writeln!(text, "  … {skipped} earlier records");
        }
        for trace in all.iter().skip(skipped) {
            let _written = writeln!(text, "  {}", summary_line(trace, config));
        }
        text.push('\n');
    }
    write_trace(&mut text, chosen, config);
    Ok(text)
}

/// A one-line summary of a record and its outcome.
fn summary_line(trace: &Story, config: &Config) -> String {
    let offsets = match trace.offsets.as_slice() {
        [] => String::new(),
        [one] => format!(", offset {one}"),
        many => format!(", offsets {}", listed(many)),
    };
    format!(
        "{:>3}  {:>10}  {} to {}: {}{offsets}",
        trace.number,
        time_text(trace.sent),
        names::producer(config, trace.producer),
        names::partition(config, trace.partition),
        trace.fate,
    )
}

fn write_trace(text: &mut String, trace: &Story, config: &Config) {
    let _written = writeln!(text, "record {}", summary_line(trace, config).trim_start());
    for (at, description) in &trace.steps {
        let _written = writeln!(text, "  {:>10}  {description}", time_text(*at));
    }
}

fn build_trace(simulation: &Simulation, record: &RecordData, number: usize) -> Story {
    let config = simulation.config();
    let mut steps = record.steps.clone();
    steps.stable_sort_by_key(|step| (step.at, step.happened.rank()));
    let offsets = &record.offsets;
    let mut timeline = vec![(record.sent, "accepted by send()".to_owned())];
    let of_steps = steps.iter();
    timeline.extend(of_steps.map(|step| (step.at, step_text(step, record.ordinal, config))));
    for (offset, given) in record.given.iter().take(READERS_MAX) {
        let reader = names::consumer(config, given.consumer);
        timeline.push((given.at, format!("consumed by {reader} at offset {offset}")));
    }
    timeline.stable_sort_by_key(|(at, _)| *at);
    for &offset in offsets {
        let mut description = replicas_text(simulation, record.partition, offset);
        let appended = appended_at(&steps, record.ordinal, offset);
        if let Some(outcome) = outcome(simulation, record.partition, (offset, appended)) {
            timeline.extend(outcome.decided);
            let _written = write!(description, "; {}", outcome.visibility);
        }
        timeline.push((simulation.now(), description));
    }
    timeline.stable_sort_by_key(|(at, _)| *at);
    let is_routine = |step: &Step| {
        matches!(
            step.happened,
            Happened::Traced(TraceStep::Sent { attempt: 1, .. })
                | Happened::Appended { .. }
                | Happened::Acknowledged(_)
        )
    };
    Story {
        number,
        producer: record.producer,
        partition: record.partition,
        ordinal: record.ordinal,
        sent: record.sent,
        fate: outcome_text(&steps, offsets.len()),
        is_troubled: offsets.len() > 1 || !steps.iter().all(is_routine),
        offsets: offsets.clone(),
        steps: timeline,
    }
}

/// When a copy of a record was appended.
fn appended_at(steps: &[Step], ordinal: u64, offset: u64) -> SimTime {
    let appended = steps.iter().find(|step| match step.happened {
        Happened::Appended { base_offset } => {
            base_offset + (ordinal - step.first_ordinal) == offset
        }
        _ => false,
    });
    appended.map_or(SimTime::ZERO, |step| step.at)
}

/// Describes which replicas now hold an offset.
fn replicas_text(simulation: &Simulation, partition: PartitionIndex, offset: u64) -> String {
    let config = simulation.config();
    let ends = simulation.replica_ends(partition);
    let (with, without): (Vec<_>, Vec<_>) = ends.iter().partition(|(_, end)| offset < *end);
    let brokers = |list: &[&(crate::sim::ids::BrokerIndex, u64)]| {
        let ids = list
            .iter()
            .map(|(broker, _)| names::broker(config, *broker));
        ids.collect::<Vec<_>>().join(", ")
    };
    let mut description = format!("stored at offset {offset} on broker {}", brokers(&with));
    if !without.is_empty() {
        let _written = write!(description, ", not on {}", brokers(&without));
    }
    description
}

fn outcome_text(steps: &[Step], copies: usize) -> &'static str {
    let happened = |is_it: fn(&Happened) -> bool| steps.iter().any(|step| is_it(&step.happened));
    let is_present = copies > 0;
    if happened(|h| matches!(h, Happened::Acknowledged(_))) {
        match copies {
            0 => "acknowledged and lost",
            1 => "acknowledged and present",
            _ => "acknowledged and duplicated",
        }
    } else if happened(|h| matches!(h, Happened::Traced(TraceStep::Failed { .. }))) {
        if is_present {
            "failed but present"
        } else {
            "failed and absent"
        }
    } else if happened(|h| matches!(h, Happened::Traced(TraceStep::Abandoned))) {
        if is_present {
            "gone with its process but present"
        } else {
            "gone with its process and absent"
        }
    } else if is_present {
        "under way, and present"
    } else {
        "under way"
    }
}

fn step_text(step: &Step, ordinal: u64, config: &Config) -> String {
    let position = ordinal - step.first_ordinal;
    let batch = match step.records {
        1 => "alone in its batch".to_owned(),
        records => format!("record {} of {records} in its batch", position + 1),
    };
    match step.happened {
        Happened::Traced(TraceStep::Sent { broker, attempt }) => format!(
            "sent to broker {}, attempt {attempt}, {batch}",
            names::broker(config, broker)
        ),
        Happened::Appended { base_offset } => {
            format!("appended at offset {}", base_offset + position)
        }
        Happened::Traced(TraceStep::Recognised {
            broker,
            base_offset,
        }) => format!(
            "deduplicated: broker {} already has it at offset {}",
            names::broker(config, broker),
            base_offset + position
        ),
        Happened::Traced(TraceStep::Retried { error }) => {
            format!("queued for retry: {}", error.name())
        }
        Happened::Acknowledged(ref acked) => format!(
            "acknowledged; reached the broker at {}, response sent at {}",
            time_text(acked.arrived),
            time_text(acked.answered)
        ),
        Happened::Traced(TraceStep::Failed { error }) => {
            format!("failed: the callback received {}", error.name())
        }
        Happened::Traced(TraceStep::Abandoned) => "abandoned when the process exited".to_owned(),
        Happened::Traced(TraceStep::Truncated { from_offset }) => {
            format!(
                "truncated from the log at offset {}",
                from_offset + position
            )
        }
        Happened::Traced(TraceStep::SentAgain { partition, ordinal }) => format!(
            "application resend of record {ordinal} of {}",
            names::partition(config, partition)
        ),
    }
}

fn no_records_text(simulation: &Simulation, key: &str) -> String {
    let config = simulation.config();
    let topics = (0..config.topics.len() as u16).map(crate::sim::ids::TopicIndex);
    let remembers = topics
        .filter(|topic| simulation.remembers_records(*topic))
        .count();
    if remembers == 0 {
        return "no records are tracked; set `history = \"records\"` on a topic or `trace = \
             [\"KEY\"]` on a producer"
            .to_owned();
    }
    format!("no record with key {} has been sent yet", names::shown(key))
}

fn time_text(at: SimTime) -> String {
    format!("{:.3} s", at.as_seconds())
}

fn listed(offsets: &[u64]) -> String {
    let texts: Vec<String> = offsets.iter().map(u64::to_string).collect();
    texts.join(", ")
}

/// Decodes a hexadecimal key such as `0x2a00`.
fn from_hex(text: &str) -> Option<Vec<u8>> {
    let digits = text.strip_prefix("0x")?;
    if digits.is_empty() || !digits.len().is_multiple_of(2) || !digits.is_ascii() {
        return None;
    }
    let pairs = (0..digits.len()).step_by(2);
    pairs
        .map(|at| u8::from_str_radix(&digits[at..at + 2], 16).ok())
        .collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn keys_that_are_no_text_are_written_in_hexadecimal() {
        assert_eq!(from_hex("0x2a00"), Some(vec![0x2a, 0]));
        assert_eq!(from_hex("0x2"), None);
        assert_eq!(from_hex("user-1"), None);
        assert_eq!(from_hex("0xzz"), None);
    }
}

//! Simulates `kafka-get-offsets.sh` (`GetOffsetShell`), which prints partition offsets.
//!
//! Simplifications: a record's timestamp is the time at which its client accepted it, and is known
//! only with `history = "records"`; transaction markers have none.

use std::cmp::Reverse;

use crate::compact::Sort;
use crate::kafka::error::ErrorCode;
use crate::sim::Simulation;
use crate::sim::command::{Command, Inquiry, OffsetTime, OffsetsInquiry};
use crate::sim::ids::{PartitionIndex, TopicIndex, TopicPartition};
use crate::sim::time::SimTime;

use crate::command::names::Names;
use crate::command::parse::Resolver;
use crate::command::problem::Problem;
use crate::text::strings::append;

const USAGE: &str = "usage: kafka-get-offsets.sh [--topic TOPIC [--partitions N,…] | \
                     --topic-partitions T:N-M,…] [--time earliest|latest|max-timestamp|MS]";
const NO_MATCH: &str = "Error occurred: Could not match any topic-partitions with the specified \
                        filters";

/// Flags of `GetOffsetShell`.
#[derive(Debug, clap::Args)]
pub(crate) struct KafkaGetOffsets {
    /// Brokers to connect to first; one of them must be reachable
    #[arg(long, value_name = "HOST:PORT")]
    bootstrap_server: Option<String>,
    /// Topic name or regular expression
    #[arg(long, value_name = "TOPIC")]
    topic: Option<String>,
    /// Comma-separated partition numbers
    #[arg(long, value_name = "N,…")]
    partitions: Option<String>,
    /// Comma-separated list of T, T:0 or T:0-3 (end exclusive)
    #[arg(long, value_name = "T:N-M,…")]
    topic_partitions: Option<String>,
    /// `latest` (-1), `earliest` (-2), `max-timestamp` (-3), or a Unix timestamp in milliseconds
    #[arg(long, value_name = "TIME", allow_hyphen_values = true)]
    time: Option<String>,
}

impl Resolver<'_> {
    pub(crate) fn kafka_get_offsets(&self, tool: &KafkaGetOffsets) -> Result<Command, Problem> {
        let time = match tool.time.as_deref() {
            None | Some("latest" | "-1") => OffsetTime::Latest,
            Some("earliest" | "-2") => OffsetTime::Earliest,
            Some("max-timestamp" | "-3") => OffsetTime::MaxTimestamp,
            Some(other) => OffsetTime::At(other.parse().map_err(|_| {
                let message = format!(
                    "Error occurred: Malformed time argument {other}: expected latest (-1), \
                     earliest (-2), max-timestamp (-3) or a timestamp in milliseconds"
                );
                Problem::new(message, self.place.of(other)).hint(USAGE)
            })?),
        };
        let partitions = match (&tool.topic, &tool.topic_partitions) {
            (Some(_), Some(_)) => {
                let message = "--topic-partitions cannot be used with --topic or --partitions";
                return Err(self.end(message, USAGE));
            }
            (Some(name), None) => {
                let numbers = tool.partitions.as_deref().unwrap_or("");
                let topics = self.matched(name)?.into_iter();
                let each = topics.map(|topic| self.numbers(topic, numbers));
                each.collect::<Result<Vec<_>, _>>()?.concat()
            }
            (None, Some(parts)) => self.ranges(parts)?,
            (None, None) if tool.partitions.is_some() => {
                return Err(self.end("--topic is missing", USAGE));
            }
            (None, None) => Vec::new(),
        };
        let inquiry = OffsetsInquiry { partitions, time };
        Ok(Command::Inquire(Inquiry::Offsets(inquiry)))
    }

    fn matched(&self, name: &str) -> Result<Vec<TopicIndex>, Problem> {
        let unknown = match self.some_topic(name) {
            Ok(topic) => return Ok(vec![topic]),
            Err(unknown) => unknown,
        };
        let matching = Some(self.matching_topics(name)?).filter(|it| !it.is_empty());
        matching.ok_or_else(|| unknown.saying(NO_MATCH))
    }

    /// Parses `--topic-partitions`, such as `T:0-3,U:1,V`. The end of a range is exclusive.
    fn ranges(&self, parts: &str) -> Result<Vec<TopicPartition>, Problem> {
        let mut partitions = Vec::new();
        let mut rules = Vec::new();
        for part in parts.split(',') {
            let (name, range) = part.split_once(':').unwrap_or((part, ""));
            rules.extend(self.matched(name)?.into_iter().map(|it| (part, it, range)));
        }
        for (part, topic, range) in rules {
            let count = self.names.partitions_of(topic);
            let (from, to) = match range.split_once('-') {
                None if range.is_empty() => (0, count),
                None => {
                    partitions.extend(self.numbers(topic, range)?);
                    continue;
                }
                Some((from, to)) => {
                    let number = |text: &str, absent: u32| match text {
                        "" => Some(absent),
                        text => text.parse::<u32>().ok(),
                    };
                    let bounds = number(from, 0).zip(number(to, count));
                    bounds.ok_or_else(|| {
                        let message = format!("Invalid partition rule: {part}");
                        Problem::new(message, self.place.of(parts)).hint(USAGE)
                    })?
                }
            };
            let numbers = from..to.min(count);
            partitions.extend(numbers.map(|number| TopicPartition { topic, number }));
        }
        if partitions.is_empty() {
            return Err(Problem::new(NO_MATCH, self.place.of(parts)));
        }
        Ok(partitions)
    }
}

pub(crate) fn line(inquiry: &OffsetsInquiry, names: &Names) -> String {
    let time = match inquiry.time {
        OffsetTime::Latest => String::new(),
        OffsetTime::Earliest => " --time earliest".to_owned(),
        OffsetTime::MaxTimestamp => " --time max-timestamp".to_owned(),
        OffsetTime::At(millis) => format!(" --time {millis}"),
    };
    let part = |p: &TopicPartition| format!("{}:{}", names.topic_name(p.topic), p.number);
    let parts: Vec<String> = inquiry.partitions.iter().map(part).collect();
    if parts.is_empty() {
        return format!("kafka-get-offsets.sh{time}");
    }
    format!(
        "kafka-get-offsets.sh --topic-partitions {}{time}",
        parts.join(",")
    )
}

/// The tool's output: `TOPIC:N:OFFSET` lines, sorted by topic and partition.
pub(crate) fn answer(inquiry: &OffsetsInquiry, simulation: &Simulation) -> String {
    let wanted =
        |name: &TopicPartition| inquiry.partitions.is_empty() || inquiry.partitions.contains(name);
    let topics = &simulation.config().topics;
    let of_topics = simulation
        .partitions()
        .filter(|partition| partition.name().topic.index() < topics.len());
    let mut found: Vec<_> = of_topics.filter(|p| wanted(&p.name())).collect();
    found.stable_sort_by_key(|partition| {
        let name = partition.name();
        (&topics[name.topic.index()].name, name.number)
    });
    let mut text = String::new();
    for partition in found {
        let view = simulation.partition_state(partition);
        let topic = &topics[view.topic.index()].name;
        let number = view.number;
        if view.leader.is_none() {
            let why = ErrorCode::LeaderNotAvailable.default_message();
            append(
                &mut text,
                format_args!(
                    "Skip getting offsets for topic-partition {topic}-{number} due to error: {why}\n"
                ),
            );
            continue;
        }
        let offset = match inquiry.time {
            OffsetTime::Earliest => Some(view.log_start_offset),
            OffsetTime::Latest => Some(view.high_watermark),
            time if simulation.remembers_records(view.topic) => timed(time, partition, simulation),
            _ => {
                append(
                    &mut text,
                    format_args!(
                        "Skip getting offsets for topic-partition {topic}-{number}: the timestamps of \
                     its records are kept only with history = \"records\"\n"
                    ),
                );
                continue;
            }
        };
        if let Some(offset) = offset {
            append(&mut text, format_args!("{topic}:{number}:{offset}\n"));
        }
    }
    text
}

/// The offset of the first record with the highest timestamp, or at or after a given timestamp.
fn timed(time: OffsetTime, partition: PartitionIndex, simulation: &Simulation) -> Option<u64> {
    let mut moments = simulation.record_moments(partition);
    let found = match time {
        OffsetTime::At(millis) => {
            // A value from the scenario's `start` on is a Unix timestamp; a lower one is run time.
            let start = simulation.epoch_ms(SimTime::ZERO) as u64;
            let millis = millis.checked_sub(start).unwrap_or(millis);
            moments.find(|(_, moment)| moment.as_millis() >= millis)
        }
        _ => moments.max_by_key(|(offset, moment)| (moment.as_millis(), Reverse(*offset))),
    };
    found.map(|(offset, _)| offset)
}

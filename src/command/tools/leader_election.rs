//! Simulates `kafka-leader-election.sh` (`LeaderElectionCommand`): preferred and unclean elections.
//!
//! Simplification: a failed election has no stack trace, and only the first failures get a line
//! each.

use crate::compact::Sort;
use crate::kafka::error::ErrorCode;
use crate::sim::Simulation;
use crate::sim::command::{Command, ElectionType};
use crate::sim::ids::TopicPartition;
use crate::sim::view::ElectionOutcome;

use crate::command::names::Names;
use crate::command::parse::{Parsed, Resolver};
use crate::command::problem::Problem;
use crate::text::strings::append;

const USAGE: &str = "usage: kafka-leader-election.sh --election-type preferred|unclean \
                     (--topic TOPIC --partition N | --all-topic-partitions)";

/// Further failures are only named: each exception takes three rows of a small screen.
const FAILURES_SHOWN_MAX: usize = 2;

const ONE_SELECTION: &str = "One and only one of the following options is required: topic, \
                             all-topic-partitions, path-to-json-file";

#[derive(serde::Deserialize)]
struct Listed {
    partitions: Vec<ListedPartition>,
}

#[derive(serde::Deserialize)]
struct ListedPartition {
    topic: String,
    partition: u32,
}

/// Flags of `LeaderElectionCommand`.
#[derive(Debug, clap::Args)]
pub(crate) struct KafkaLeaderElection {
    /// Brokers to connect to first; one of them must be reachable
    #[arg(long, value_name = "HOST:PORT")]
    bootstrap_server: Option<String>,
    /// Election type
    #[arg(long, value_name = "preferred|unclean")]
    election_type: Option<String>,
    /// Topic name
    #[arg(long, value_name = "TOPIC")]
    topic: Option<String>,
    /// Partition number
    #[arg(long = "partition", value_name = "N")]
    number: Option<u32>,
    /// All partitions of all topics
    #[arg(long)]
    all_topic_partitions: bool,
    /// The partitions, as `{"partitions":[{"topic":"T","partition":0}]}`
    #[arg(long, value_name = "JSON")]
    path_to_json_file: Option<String>,
}

impl Resolver<'_> {
    pub(crate) fn kafka_leader_election(
        &self,
        tool: &KafkaLeaderElection,
    ) -> Result<Parsed, Problem> {
        let election = match tool.election_type.as_deref() {
            None => return Err(self.end("--election-type is missing", USAGE)),
            Some(word) if word.eq_ignore_ascii_case("preferred") => ElectionType::Preferred,
            Some(word) if word.eq_ignore_ascii_case("unclean") => ElectionType::Unclean,
            Some(word) => {
                let message = format!(
                    "Failed to convert '{word}' to an ElectionType: expected preferred or unclean"
                );
                return Err(Problem::new(message, self.place.of(word)).hint(USAGE));
            }
        };
        let given = (&tool.topic, tool.number, tool.all_topic_partitions);
        if let Some(json) = &tool.path_to_json_file {
            return match given {
                (None, None, false) => self.elect_listed(election, json),
                _ => Err(self.end(ONE_SELECTION, USAGE)),
            };
        }
        let partition = match given {
            (None, None, true) => None,
            (Some(topic), Some(number), false) => {
                Some(self.partition_to_elect(election, topic, number)?)
            }
            (Some(_), None, false) => return Err(self.end("--partition is missing", USAGE)),
            (None, Some(_), false) => return Err(self.end("--topic is missing", USAGE)),
            _ => return Err(self.end(ONE_SELECTION, USAGE)),
        };
        Ok(Command::ElectLeaders {
            election,
            partition,
        }
        .into())
    }

    fn elect_listed(&self, election: ElectionType, json: &str) -> Result<Parsed, Problem> {
        let invalid = |why: &str| {
            Problem::new(format!("invalid election data: {why}"), self.place.of(json))
                .hint(r#"expected {"partitions":[{"topic":"TOPIC","partition":0}]}"#)
        };
        let listed: Listed = serde_json::from_str(json).map_err(|it| invalid(&it.to_string()))?;
        let mut partitions = Vec::new();
        for ListedPartition { topic, partition } in listed.partitions {
            let partition = Some(self.partition_to_elect(election, &topic, partition)?);
            if partitions.contains(&partition) {
                return Err(invalid("a partition is listed twice"));
            }
            partitions.push(partition);
        }
        if partitions.is_empty() {
            return Err(invalid("no partition is listed"));
        }
        let elections = partitions.iter().map(|&partition| Command::ElectLeaders {
            election,
            partition,
        });
        let commands = elections.collect();
        self.change(commands, move |it| {
            outcome(election, &partitions, it).map(Into::into)
        })
    }

    fn partition_to_elect(
        &self,
        election: ElectionType,
        topic: &str,
        number: u32,
    ) -> Result<TopicPartition, Problem> {
        let name = format!("{topic}-{number}");
        self.names
            .admin_partition(topic, number.into())
            .ok_or_else(|| {
                let exists = self.admin_topic(topic).is_ok();
                if let Some(problem) = self.internal_topic(topic).filter(|_| !exists) {
                    return problem;
                }
                let why = if exists {
                    format!("No such partition as {name}")
                } else {
                    format!("No such topic as {topic}")
                };
                let class = "org.apache.kafka.common.errors.UnknownTopicOrPartitionException";
                let message = failure(election, &name, &format!("{class}: {why}"));
                Problem::new(message, self.place.of(topic))
            })
    }
}

pub(crate) fn line(
    election: ElectionType,
    partition: Option<TopicPartition>,
    names: &Names,
) -> String {
    let word = kind(election).to_lowercase();
    let which = match partition {
        None => "--all-topic-partitions".to_owned(),
        Some(TopicPartition { topic, number }) => {
            format!("--topic {} --partition {number}", names.topic_name(topic))
        }
    };
    format!("kafka-leader-election.sh --election-type {word} {which}")
}

/// The tool's output or error if the elections ran now. `None` stands for all partitions.
pub(crate) fn outcome(
    election: ElectionType,
    partitions: &[Option<TopicPartition>],
    simulation: &Simulation,
) -> Result<String, String> {
    let plan = |&partition| simulation.plan_election(election, partition);
    let mut planned: Vec<_> = partitions.iter().flat_map(plan).collect();
    // Few failures are shown in full, so the applications' topics come first.
    planned.stable_sort_by_key(|(it, _)| it.topic.internal_name().is_some());
    let with = |wanted: ElectionOutcome| {
        let found = planned
            .iter()
            .filter(move |(_, outcome)| *outcome == wanted);
        let mut names: Vec<_> = found
            .map(|(p, _)| simulation.config().partition_name(*p))
            .collect();
        names.stable_sort();
        names.join(", ")
    };
    let mut text = String::new();
    let elected = with(ElectionOutcome::Elected);
    if !elected.is_empty() {
        let kind = kind(election);
        append(
            &mut text,
            format_args!(
                "Successfully completed leader election ({kind}) for partitions {elected}\n"
            ),
        );
    }
    let noop = with(ElectionOutcome::NotNeeded);
    if !noop.is_empty() {
        append(
            &mut text,
            format_args!("Valid replica already elected for partitions {noop}\n"),
        );
    }
    let failed = planned.iter().filter_map(|(partition, outcome)| {
        Some((
            simulation.config().partition_name(*partition),
            outcome.error()?,
        ))
    });
    let (names, errors): (Vec<_>, Vec<_>) = failed.unzip();
    if names.is_empty() {
        return Ok(text);
    }
    let line = |(name, error): (&String, &ErrorCode)| {
        let class = error.exception().qualified_name();
        failure(
            election,
            name,
            &format!("{class}: {}", error.default_message()),
        )
    };
    let shown = names.iter().zip(&errors).take(FAILURES_SHOWN_MAX);
    let mut lines: Vec<_> = shown.map(line).collect();
    if let rest @ [_, ..] = &names[lines.len()..] {
        lines.push(format!("# kdrill: also failed: {}", rest.join(", ")));
    }
    if !text.is_empty() || names.len() > FAILURES_SHOWN_MAX {
        lines.push(format!("{} replica(s) could not be elected", names.len()));
    }
    if text.is_empty() {
        // An error message must be a single line.
        return Err(lines.join("; "));
    }
    Ok(format!("{text}{}\n", lines.join("\n")))
}

fn failure(election: ElectionType, partition: &str, words: &str) -> String {
    format!(
        "Error completing leader election ({}) for partition: {partition}: {words}",
        kind(election)
    )
}

const fn kind(election: ElectionType) -> &'static str {
    match election {
        ElectionType::Preferred => "PREFERRED",
        ElectionType::Unclean => "UNCLEAN",
    }
}

//! Simulates `kafka-topics.sh`: parses its flags into topic commands, and renders them back.

pub(crate) mod create;
mod matching;
pub(super) mod output;

use crate::kafka::message::TOPICS_COMMAND_ERROR;
use crate::sim::command::{Command, Inquiry, TopicFilter};
use crate::sim::ids::{BrokerIndex, TopicIndex};

use crate::command::names::Names;
use crate::command::parse::{Parsed, Resolver};
use crate::command::problem::{Kind, Problem};
use matching::{Matching, Shown};

pub(crate) const LIST_LINE: &str = "kafka-topics.sh --list";

/// Flags of `TopicCommand`.
#[derive(Debug, clap::Args)]
#[expect(
    clippy::struct_excessive_bools,
    reason = "the actions of Kafka's tool are flags, and it counts them itself"
)]
pub(crate) struct KafkaTopics {
    /// Brokers to connect to first; one of them must be reachable
    #[arg(long, value_name = "HOST:PORT")]
    bootstrap_server: Option<String>,
    /// Increase a topic's partition count
    #[arg(long)]
    alter: bool,
    /// Show partitions, leaders and replicas
    #[arg(long)]
    describe: bool,
    /// List topics
    #[arg(long)]
    list: bool,
    /// With `--describe`: only topics with configuration overrides
    #[arg(long)]
    topics_with_overrides: bool,
    /// With `--describe`: only under-replicated partitions
    #[arg(long)]
    under_replicated_partitions: bool,
    /// With `--describe`: only offline partitions
    #[arg(long)]
    unavailable_partitions: bool,
    /// With `--describe`: only partitions whose ISR is below `min.insync.replicas`
    #[arg(long)]
    under_min_isr_partitions: bool,
    /// With `--describe`: only partitions whose ISR is at `min.insync.replicas`
    #[arg(long)]
    at_min_isr_partitions: bool,
    /// Leave out `__consumer_offsets` and `__transaction_state`
    #[arg(long)]
    exclude_internal: bool,
    /// Create a topic
    #[arg(long)]
    create: bool,
    /// Delete a topic with all its records
    #[arg(long)]
    delete: bool,
    /// Topic name; with `--list` and `--describe`, a regular expression
    #[arg(long, value_name = "TOPIC")]
    topic: Option<String>,
    /// Total number of partitions
    #[arg(long, value_name = "N")]
    partitions: Option<u32>,
    /// Replica broker ids for every partition, such as 1:2,2:3
    #[arg(long, value_name = "B:B,…")]
    replica_assignment: Option<String>,
    /// With `--create`: number of replicas per partition
    #[arg(long, value_name = "N")]
    replication_factor: Option<u32>,
    /// With `--create`: a topic configuration override; repeatable
    #[arg(long = "config", value_name = "KEY=VALUE")]
    topic_setting: Vec<String>,
    /// With `--create`: do nothing if the topic exists
    #[arg(long)]
    if_not_exists: bool,
    /// With `--delete`: do nothing if the topic does not exist
    #[arg(long)]
    if_exists: bool,
}

impl Resolver<'_> {
    pub(crate) fn kafka_topics(&self, tool: &KafkaTopics) -> Result<Parsed, Problem> {
        let actions = [
            tool.list,
            tool.describe,
            tool.create,
            tool.alter,
            tool.delete,
        ];
        if actions.iter().filter(|&&is_given| is_given).count() != 1 {
            let message = "Command must include exactly one action: --list, --describe, --create, \
                           --alter or --delete";
            return Err(self.at_end(message));
        }
        if tool.alter && !tool.topic_setting.is_empty() {
            let message = "kafka-topics.sh no longer alters configurations";
            return Err(Problem::new(message, self.place.of("--config"))
                .of_kind(Kind::Outdated)
                .hint("use kafka-configs.sh --alter --topic TOPIC --add-config KEY=VALUE"));
        }
        match self.matching(tool)? {
            Some(matching) => Ok(matching.into()),
            None => Ok(self.topics_command(tool)?.into()),
        }
    }

    /// Resolves a regex `--topic` or `--exclude-internal`; `None` if neither applies.
    fn matching(&self, tool: &KafkaTopics) -> Result<Option<Matching>, Problem> {
        let excludes_internal = tool.exclude_internal;
        let pattern = match &tool.topic {
            Some(pattern) => pattern.as_str(),
            None if excludes_internal => ".*",
            None => return Ok(None),
        };
        let shown = match (tool.list, tool.describe) {
            (true, _) => Shown::Names,
            (_, true) if self.admin_topic(pattern).is_err() => {
                Shown::Partitions(self.filter(tool)?)
            }
            _ => return Ok(None),
        };
        let mut topics = self.matching_topics(pattern)?;
        let regex = self.topic_pattern(pattern)?;
        let internal = self.names.internal_topics().filter(|_| !excludes_internal);
        topics.extend(internal.filter(|it| regex.is_match(it.1)).map(|it| it.0));
        let may_be_empty = tool.list || tool.if_exists || tool.topic.is_none();
        Ok((may_be_empty || !topics.is_empty()).then_some(Matching {
            pattern: tool.topic.clone(),
            topics,
            shown,
            excludes_internal,
        }))
    }

    fn topics_command(&self, tool: &KafkaTopics) -> Result<Command, Problem> {
        if tool.create || tool.delete {
            return self.create_or_delete(tool);
        }
        let find = |name: &String| match self.admin_topic(name) {
            Ok(topic) if tool.describe => Ok(topic),
            _ => self.topic(name),
        };
        let topic = tool.topic.as_ref().map(find).transpose()?;
        if tool.list {
            return Ok(Command::Inquire(Inquiry::ListTopics));
        }
        if tool.describe {
            let inquiry = match self.filter(tool)? {
                None => Inquiry::DescribeTopics(topic),
                Some(filter) => Inquiry::FilterTopics(topic, filter),
            };
            return Ok(Command::Inquire(inquiry));
        }
        let Some(topic) = topic else {
            return Err(self.at_end("--topic is missing"));
        };
        let Some(partitions) = tool.partitions else {
            return Err(self.at_end("--partitions is missing"));
        };
        match &tool.replica_assignment {
            None => Ok(Command::AddPartitions { topic, partitions }),
            Some(text) => {
                let replicas = self.replica_assignment(text, partitions)?;
                Ok(Command::PlacePartitions { topic, replicas })
            }
        }
    }

    /// Parses `--replica-assignment` (`1:2,2:3`), which covers existing partitions too.
    pub(crate) fn replica_assignment(
        &self,
        text: &str,
        partitions: u32,
    ) -> Result<Vec<Vec<BrokerIndex>>, Problem> {
        let wrong = |message: String| Problem::new(message, self.place.of(text));
        let mut assignment: Vec<Vec<BrokerIndex>> = Vec::new();
        for (number, ids) in text.split(',').enumerate() {
            let mut replicas = Vec::new();
            for id in ids.split(':') {
                let broker = self.names.broker(id.trim()).ok_or_else(|| {
                    let known: Vec<_> = self.names.brokers().map(|id| id.to_string()).collect();
                    wrong(format!("unknown broker `{}`", id.trim()))
                        .hint(format!("available: {}", known.join(", ")))
                })?;
                if replicas.contains(&broker) {
                    return Err(wrong(format!(
                        "Partition replica lists may not contain duplicate entries: {id}"
                    )));
                }
                replicas.push(broker);
            }
            let first = assignment.first().map_or(replicas.len(), Vec::len);
            if replicas.len() != first {
                return Err(wrong(format!(
                    "Partition {number} has different replication factor: {ids}"
                )));
            }
            assignment.push(replicas);
        }
        if assignment.len() != partitions as usize {
            return Err(wrong(format!(
                "--replica-assignment lists {} partitions, but --partitions is {partitions}",
                assignment.len()
            )));
        }
        Ok(assignment)
    }

    /// The partition filter of `--describe`, if one is given.
    fn filter(&self, tool: &KafkaTopics) -> Result<Option<TopicFilter>, Problem> {
        let filters = [
            (tool.topics_with_overrides, TopicFilter::WithOverrides),
            (
                tool.under_replicated_partitions,
                TopicFilter::UnderReplicated,
            ),
            (tool.unavailable_partitions, TopicFilter::Unavailable),
            (tool.under_min_isr_partitions, TopicFilter::UnderMinIsr),
            (tool.at_min_isr_partitions, TopicFilter::AtMinIsr),
        ];
        let mut given = filters.into_iter().filter(|(is_given, _)| *is_given);
        match (given.next(), given.next()) {
            (first, None) => Ok(first.map(|(_, filter)| filter)),
            (_, Some(_)) => Err(self.at_end("--describe takes one filter at most")),
        }
    }

    /// Resolves an existing topic, or fails with `TopicCommand`'s message.
    pub(crate) fn topic(&self, name: &str) -> Result<TopicIndex, Problem> {
        self.some_topic(name).map_err(|unknown| {
            unknown.saying(&format!(
                "{TOPICS_COMMAND_ERROR}Topic '{name}' does not exist as expected"
            ))
        })
    }

    fn at_end(&self, message: &str) -> Problem {
        let usage = "usage: kafka-topics.sh --alter --topic TOPIC --partitions N";
        self.end(message, usage)
    }
}

pub(crate) fn describe_line(
    topic: Option<TopicIndex>,
    filter: Option<TopicFilter>,
    names: &Names,
) -> String {
    let topic = topic.map_or_else(String::new, |topic| {
        format!(" --topic {}", names.topic_name(topic))
    });
    let flag = match filter {
        None => "",
        Some(TopicFilter::WithOverrides) => " --topics-with-overrides",
        Some(TopicFilter::UnderReplicated) => " --under-replicated-partitions",
        Some(TopicFilter::Unavailable) => " --unavailable-partitions",
        Some(TopicFilter::UnderMinIsr) => " --under-min-isr-partitions",
        Some(TopicFilter::AtMinIsr) => " --at-min-isr-partitions",
    };
    format!("kafka-topics.sh --describe{topic}{flag}")
}

pub(crate) fn alter_line(topic: TopicIndex, partitions: u32, names: &Names) -> String {
    let topic = names.topic_name(topic);
    format!("kafka-topics.sh --alter --topic {topic} --partitions {partitions}")
}

pub(crate) fn assign_line(
    topic: TopicIndex,
    replicas: &[Vec<BrokerIndex>],
    names: &Names,
) -> String {
    let alter = alter_line(topic, replicas.len() as u32, names);
    format!(
        "{alter} --replica-assignment {}",
        assignment(replicas, names)
    )
}

/// `1:2,2:3`: the brokers of each partition.
fn assignment(placed: &[Vec<BrokerIndex>], names: &Names) -> String {
    let ids = |replicas: &Vec<BrokerIndex>| {
        let ids = replicas.iter().map(|broker| names.broker_name(*broker));
        ids.collect::<Vec<_>>().join(":")
    };
    placed.iter().map(ids).collect::<Vec<_>>().join(",")
}

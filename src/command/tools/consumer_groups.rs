//! `kafka-consumer-groups.sh`: flags, parser and rendering (`ConsumerGroupCommand`).

pub(super) mod output;
#[cfg(test)]
mod tests;

use crate::sim::command::{
    Command, DryRun, GroupDetail, GroupScope, GroupsInquiry, Inquiry, ResetOffsets, ResetTo,
};
use crate::sim::ids::{GroupIndex, TopicIndex};

use crate::command::names::Names;
use crate::command::parse::Resolver;
use crate::command::problem::CommandProblem;

const USAGE: &str = "usage: kafka-consumer-groups.sh --list | --describe --group GROUP \
                     [--members [--verbose] | --state] | --reset-offsets --group GROUP \
                     --topic TOPIC --to-earliest --execute";

/// Flags of `ConsumerGroupCommand`.
#[derive(Debug, clap::Args)]
#[expect(
    clippy::struct_excessive_bools,
    reason = "the actions of Kafka's tool are flags, and it counts them itself"
)]
pub(crate) struct KafkaConsumerGroups {
    /// Accepted for compatibility; the address is ignored
    #[arg(long, value_name = "HOST:PORT")]
    bootstrap_server: Option<String>,
    /// List consumer groups
    #[arg(long)]
    list: bool,
    /// Show offsets and lag of a group, its members, or its state
    #[arg(long)]
    describe: bool,
    /// Reset the offsets of an inactive group
    #[arg(long)]
    reset_offsets: bool,
    /// Delete the committed offsets of an inactive group
    #[arg(long)]
    delete_offsets: bool,
    /// Delete an inactive group
    #[arg(long)]
    delete: bool,
    /// Consumer group id
    #[arg(long, value_name = "GROUP")]
    group: Option<String>,
    /// All consumer groups
    #[arg(long)]
    all_groups: bool,
    /// Topic, or selected partitions as TOPIC:0,1
    #[arg(long, value_name = "TOPIC")]
    topic: Vec<String>,
    /// All topics for which the group has committed offsets
    #[arg(long)]
    all_topics: bool,
    /// With `--describe`: offsets, which is the default
    #[arg(long)]
    offsets: bool,
    /// With `--describe`: members
    #[arg(long)]
    members: bool,
    /// With `--members`: show partition assignments
    #[arg(long)]
    verbose: bool,
    /// With `--describe`: coordinator, assignor, state
    #[arg(long)]
    state: bool,
    /// With `--reset-offsets`: apply the new offsets
    #[arg(long)]
    execute: bool,
    /// With `--reset-offsets`: show the new offsets without applying them
    #[arg(long)]
    dry_run: bool,
    /// Reset to the log start offset
    #[arg(long)]
    to_earliest: bool,
    /// Reset to the high watermark
    #[arg(long)]
    to_latest: bool,
    /// Reset to the committed offset
    #[arg(long)]
    to_current: bool,
    /// Shift offsets by N, which can be negative
    #[arg(long, value_name = "N", allow_negative_numbers = true)]
    shift_by: Option<i64>,
    /// Reset to this offset
    #[arg(long, value_name = "OFFSET")]
    to_offset: Option<u64>,
}

impl Resolver<'_> {
    pub(crate) fn kafka_consumer_groups(
        &self,
        tool: &KafkaConsumerGroups,
    ) -> Result<Command, CommandProblem> {
        let actions = [
            tool.list,
            tool.describe,
            tool.reset_offsets,
            tool.delete_offsets,
            tool.delete,
        ];
        if actions.iter().filter(|&&is_given| is_given).count() != 1 {
            let message = "Command must include exactly one action: --list, --describe, \
                           --delete, --reset-offsets, --delete-offsets";
            return Err(self.end(message, USAGE));
        }
        if tool.list {
            return Ok(inquire(GroupsInquiry::List));
        }
        if tool.describe {
            return self.describe_groups(tool);
        }
        let group = self.the_group(tool)?;
        if tool.delete {
            return Ok(Command::DeleteGroup(group));
        }
        let scope = self.scope(tool)?;
        if tool.delete_offsets {
            return Ok(Command::DeleteOffsets { group, scope });
        }
        let to = self.target(tool)?;
        let reset = ResetOffsets { group, scope, to };
        Ok(match (tool.execute, tool.dry_run) {
            (true, false) => Command::ResetOffsets(reset),
            (false, true) => inquire(GroupsInquiry::PlanReset(reset, DryRun::Asked)),
            (false, false) => inquire(GroupsInquiry::PlanReset(reset, DryRun::Assumed)),
            (true, true) => {
                let message = "Option [execute] can't be used with option [dry-run]";
                return Err(self.end(message, USAGE));
            }
        })
    }

    fn describe_groups(&self, tool: &KafkaConsumerGroups) -> Result<Command, CommandProblem> {
        let details = [tool.offsets, tool.members, tool.state];
        if details.iter().filter(|&&is_given| is_given).count() > 1 {
            let message = "Option [describe] takes at most one of these options: [members], \
                           [offsets], [state]";
            return Err(self.end(message, USAGE));
        }
        let detail = match (tool.members, tool.verbose, tool.state) {
            (true, false, _) => GroupDetail::Members,
            (true, true, _) => GroupDetail::MembersVerbose,
            (_, _, true) => GroupDetail::State,
            _ => GroupDetail::Offsets,
        };
        let group = if tool.all_groups {
            None
        } else {
            Some(self.the_group(tool)?)
        };
        Ok(inquire(GroupsInquiry::Describe(group, detail)))
    }

    fn the_group(&self, tool: &KafkaConsumerGroups) -> Result<GroupIndex, CommandProblem> {
        let Some(name) = &tool.group else {
            return Err(self.end("--group is missing", USAGE));
        };
        self.names.group(name).ok_or_else(|| {
            let known: Vec<String> = self.names.groups().map(str::to_owned).collect();
            self.unknown("consumer group", name, &known)
        })
    }

    fn scope(&self, tool: &KafkaConsumerGroups) -> Result<GroupScope, CommandProblem> {
        if tool.all_topics && tool.topic.is_empty() {
            return Ok(GroupScope::AllTopics);
        }
        if tool.all_topics || tool.topic.is_empty() {
            let message = "One of the reset scopes should be defined: --all-topics, --topic.";
            return Err(self.end(message, USAGE));
        }
        if tool.topic.iter().all(|name| !name.contains(':')) {
            let topics: Result<Vec<TopicIndex>, CommandProblem> = tool
                .topic
                .iter()
                .map(|name| self.some_topic(name))
                .collect();
            return Ok(GroupScope::Topics(topics?));
        }
        let mut partitions = Vec::new();
        for part in &tool.topic {
            let (name, numbers) = part.split_once(':').unwrap_or((part, ""));
            let topic = self.some_topic(name)?;
            partitions.extend(self.numbers(topic, numbers)?);
        }
        Ok(GroupScope::Partitions(partitions))
    }

    fn target(&self, tool: &KafkaConsumerGroups) -> Result<ResetTo, CommandProblem> {
        let given = [
            tool.to_earliest.then_some(ResetTo::Earliest),
            tool.to_latest.then_some(ResetTo::Latest),
            tool.to_current.then_some(ResetTo::Current),
            tool.shift_by.map(ResetTo::ShiftBy),
            tool.to_offset.map(ResetTo::Offset),
        ];
        let mut given = given.into_iter().flatten();
        if let (Some(only), None) = (given.next(), given.next()) {
            return Ok(only);
        }
        let message = "--reset-offsets takes one of --to-earliest, --to-latest, --to-current, \
                       --to-offset and --shift-by";
        Err(self.end(message, USAGE))
    }
}

fn inquire(inquiry: GroupsInquiry) -> Command {
    Command::Inquire(Inquiry::Groups(inquiry))
}

pub(crate) fn reset_line(reset: &ResetOffsets, names: &Names) -> String {
    format!(
        "kafka-consumer-groups.sh{} --execute",
        reset_flags(reset, names)
    )
}

pub(crate) fn delete_offsets_line(group: GroupIndex, scope: &GroupScope, names: &Names) -> String {
    let (group, scope) = (names.group_name(group), scope_flags(scope, names));
    format!("kafka-consumer-groups.sh --delete-offsets --group {group}{scope}")
}

pub(crate) fn delete_line(group: GroupIndex, names: &Names) -> String {
    let group = names.group_name(group);
    format!("kafka-consumer-groups.sh --delete --group {group}")
}

/// The canonical line of a read-only invocation.
pub(crate) fn line(inquiry: &GroupsInquiry, names: &Names) -> String {
    let of = |group: GroupIndex| format!(" --group {}", names.group_name(group));
    let rest = match inquiry {
        GroupsInquiry::List => " --list".to_owned(),
        GroupsInquiry::Describe(group, detail) => {
            let whose = group.map_or_else(|| " --all-groups".to_owned(), of);
            let detail = match detail {
                GroupDetail::Offsets => "",
                GroupDetail::Members => " --members",
                GroupDetail::MembersVerbose => " --members --verbose",
                GroupDetail::State => " --state",
            };
            format!(" --describe{whose}{detail}")
        }
        GroupsInquiry::PlanReset(reset, dry_run) => {
            let dry_run = match dry_run {
                DryRun::Asked => " --dry-run",
                DryRun::Assumed => "",
            };
            format!("{}{dry_run}", reset_flags(reset, names))
        }
    };
    format!("kafka-consumer-groups.sh{rest}")
}

fn reset_flags(reset: &ResetOffsets, names: &Names) -> String {
    let to = match reset.to {
        ResetTo::Earliest => "--to-earliest".to_owned(),
        ResetTo::Latest => "--to-latest".to_owned(),
        ResetTo::Current => "--to-current".to_owned(),
        ResetTo::ShiftBy(by) => format!("--shift-by {by}"),
        ResetTo::Offset(offset) => format!("--to-offset {offset}"),
    };
    let group = names.group_name(reset.group);
    let scope = scope_flags(&reset.scope, names);
    format!(" --reset-offsets --group {group}{scope} {to}")
}

fn scope_flags(scope: &GroupScope, names: &Names) -> String {
    match scope {
        GroupScope::AllTopics => " --all-topics".to_owned(),
        GroupScope::Topics(topics) => {
            let flags = topics
                .iter()
                .map(|topic| format!(" --topic {}", names.topic_name(*topic)));
            flags.collect()
        }
        GroupScope::Partitions(partitions) => {
            let flags = partitions.iter().map(|partition| {
                let topic = names.topic_name(partition.topic);
                format!(" --topic {topic}:{}", partition.number)
            });
            flags.collect()
        }
    }
}

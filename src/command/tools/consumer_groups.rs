//! Simulates `kafka-consumer-groups.sh` (`ConsumerGroupCommand`): parses its flags into commands
//! and queries, and renders them back as command lines.

pub(super) mod output;
pub(super) mod several;
#[cfg(test)]
mod tests;

use crate::compact::SortedSet;
use crate::sim::command::tool::{GroupReset, ResetTarget};
use crate::sim::command::{
    Command, DryRun, GroupDetail, GroupScope, GroupsInquiry, Inquiry, ResetOffsets, ResetTo,
};
use crate::sim::ids::{GroupIndex, TopicIndex};

use crate::command::names::Names;
use crate::command::parse::{Parsed, Resolver};
use crate::command::problem::Problem;

const USAGE: &str = "usage: kafka-consumer-groups.sh --list | --describe --group GROUP \
                     [--members [--verbose] | --state] | --reset-offsets --group GROUP \
                     --topic TOPIC --to-earliest --execute";

const STATES: [&str; 7] = [
    "Assigning",
    "CompletingRebalance",
    "Dead",
    "Empty",
    "PreparingRebalance",
    "Reconciling",
    "Stable",
];

/// Flags of `ConsumerGroupCommand`.
#[derive(Debug, clap::Args)]
#[expect(
    clippy::struct_excessive_bools,
    reason = "the actions of Kafka's tool are flags, and it counts them itself"
)]
pub(crate) struct KafkaConsumerGroups {
    /// Brokers to connect to first; one of them must be reachable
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
    /// Consumer group id; repeatable
    #[arg(long, value_name = "GROUP")]
    group: Vec<String>,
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
    /// With `--describe`: coordinator, assignor, state. With `--list`: only these states
    #[arg(long, value_name = "STATE,…", num_args = 0..=1, default_missing_value = "")]
    state: Option<String>,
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
    /// Reset to the first record at or after this time
    #[arg(long, value_name = "YYYY-MM-DDTHH:mm:SS.sss")]
    to_datetime: Option<String>,
    /// Reset to the first record of this last period, such as PT5M
    #[arg(long, value_name = "PnDTnHnMnS")]
    by_duration: Option<String>,
    /// Reset to the offsets that `--export` printed
    #[arg(long, value_name = "CSV")]
    from_file: Option<String>,
    /// With `--reset-offsets`: print CSV
    #[arg(long)]
    export: bool,
}

impl Resolver<'_> {
    pub(crate) fn kafka_consumer_groups(
        &self,
        tool: &KafkaConsumerGroups,
    ) -> Result<Parsed, Problem> {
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
            return self.list_groups(tool);
        }
        if tool.describe {
            return self.describe_groups(tool);
        }
        if tool.reset_offsets {
            return self.reset_groups(tool);
        }
        let [group] = self.groups(tool)?[..] else {
            return Err(self.end("deleting takes exactly one --group in this version", USAGE));
        };
        if tool.delete {
            return Ok(Command::DeleteGroup(group).into());
        }
        let scope = self.scope(tool)?;
        Ok(Command::DeleteOffsets { group, scope }.into())
    }

    fn list_groups(&self, tool: &KafkaConsumerGroups) -> Result<Parsed, Problem> {
        let Some(states) = &tool.state else {
            return Ok(inquire(GroupsInquiry::List));
        };
        let is_known = |state: &str| STATES.iter().any(|it| it.eq_ignore_ascii_case(state));
        if !states.is_empty() && !states.split(',').all(is_known) {
            let message = format!(
                "Invalid state list '{states}'. Valid states are: {}",
                STATES.join(", ")
            );
            return Err(Problem::new(message, self.place.of(states)));
        }
        Ok(several::ListStates(states.clone()).into())
    }

    fn reset_groups(&self, tool: &KafkaConsumerGroups) -> Result<Parsed, Problem> {
        let groups = self.groups(tool)?;
        let (scope, listed) = match &tool.from_file {
            Some(csv) => (GroupScope::AllTopics, self.listed_offsets(csv, &groups)?),
            None => (self.scope(tool)?, Vec::new()),
        };
        let reset = GroupReset {
            groups,
            is_all: tool.all_groups,
            scope,
            to: self.target(tool)?,
            listed,
            exports: tool.export,
        };
        let dry_run = match (tool.execute, tool.dry_run) {
            (true, false) => None,
            (false, true) => Some(DryRun::Asked),
            (false, false) => Some(DryRun::Assumed),
            (true, true) => {
                let message = "Option [execute] can't be used with option [dry-run]";
                return Err(self.end(message, USAGE));
            }
        };
        if let (&[group], ResetTarget::Position(to)) = (&reset.groups[..], reset.to)
            && !reset.is_all
            && !reset.exports
        {
            let scope = reset.scope;
            let reset = ResetOffsets { group, scope, to };
            return Ok(match dry_run {
                None => Command::ResetOffsets(reset).into(),
                Some(dry_run) => inquire(GroupsInquiry::PlanReset(reset, dry_run)),
            });
        }
        match dry_run {
            None => self.change(vec![Command::ResetGroups(reset.clone())], move |it| {
                several::planned(&reset, it)
            }),
            Some(dry_run) => Ok(several::PlanReset { reset, dry_run }.into()),
        }
    }

    fn describe_groups(&self, tool: &KafkaConsumerGroups) -> Result<Parsed, Problem> {
        if tool.state.as_ref().is_some_and(|it| !it.is_empty()) {
            return Err(self.end("Option [describe] does not take a value for [state]", USAGE));
        }
        let details = [tool.offsets, tool.members, tool.state.is_some()];
        if details.iter().filter(|&&is_given| is_given).count() > 1 {
            let message = "Option [describe] takes at most one of these options: [members], \
                           [offsets], [state]";
            return Err(self.end(message, USAGE));
        }
        let detail = match (tool.members, tool.verbose, tool.state.is_some()) {
            (true, false, _) => GroupDetail::Members,
            (true, true, _) => GroupDetail::MembersVerbose,
            (_, _, true) => GroupDetail::State,
            _ => GroupDetail::Offsets,
        };
        let groups = self.groups(tool)?;
        Ok(match groups[..] {
            _ if tool.all_groups => inquire(GroupsInquiry::Describe(None, detail)),
            [group] => inquire(GroupsInquiry::Describe(Some(group), detail)),
            _ => several::Describe(groups, detail).into(),
        })
    }

    fn groups(&self, tool: &KafkaConsumerGroups) -> Result<Vec<GroupIndex>, Problem> {
        let count = self.names.groups().count() as u16;
        match (tool.all_groups, tool.group.is_empty()) {
            (true, false) if !tool.describe => {
                return Err(self.end(
                    "Option [group] can't be used with option [all-groups]",
                    USAGE,
                ));
            }
            (true, _) => return Ok((0..count).map(GroupIndex).collect()),
            (false, true) => return Err(self.end("--group is missing", USAGE)),
            (false, false) => {}
        }
        let groups = tool.group.iter().map(|name| self.group(name));
        Ok(Vec::from_iter(groups.collect::<Result<SortedSet<_>, _>>()?))
    }

    fn scope(&self, tool: &KafkaConsumerGroups) -> Result<GroupScope, Problem> {
        if tool.all_topics && tool.topic.is_empty() {
            return Ok(GroupScope::AllTopics);
        }
        if tool.all_topics || tool.topic.is_empty() {
            let message = "One of the reset scopes should be defined: --all-topics, --topic.";
            return Err(self.end(message, USAGE));
        }
        if tool.topic.iter().all(|name| !name.contains(':')) {
            let topics: Result<Vec<TopicIndex>, Problem> = tool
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

    fn target(&self, tool: &KafkaConsumerGroups) -> Result<ResetTarget, Problem> {
        let given = [
            tool.to_earliest.then_some(ResetTo::Earliest),
            tool.to_latest.then_some(ResetTo::Latest),
            tool.to_current.then_some(ResetTo::Current),
            tool.shift_by.map(ResetTo::ShiftBy),
            tool.to_offset.map(ResetTo::Offset),
        ];
        let positions = given.into_iter().flatten().map(ResetTarget::Position);
        let listed = tool.from_file.as_ref().map(|_| ResetTarget::Listed);
        let mut given = positions
            .chain(listed)
            .chain(self.timed_targets(tool)?.into_iter().flatten());
        if let (Some(only), None) = (given.next(), given.next()) {
            return Ok(only);
        }
        let message = "--reset-offsets takes one of --to-earliest, --to-latest, --to-current, \
                       --to-offset, --shift-by, --to-datetime, --by-duration and --from-file";
        Err(self.end(message, USAGE))
    }
}

fn inquire(inquiry: GroupsInquiry) -> Parsed {
    Command::Inquire(Inquiry::Groups(inquiry)).into()
}

pub(crate) fn reset_line(reset: &ResetOffsets, names: &Names) -> String {
    format!(
        "kafka-consumer-groups.sh{} --execute",
        reset_flags(reset, names)
    )
}

pub(crate) fn delete_offsets_line(group: GroupIndex, scope: &GroupScope, names: &Names) -> String {
    let group = names.group_name(group);
    let scope = scope_flags(scope, names);
    format!("kafka-consumer-groups.sh --delete-offsets --group {group}{scope}")
}

pub(crate) fn delete_line(group: GroupIndex, names: &Names) -> String {
    let group = names.group_name(group);
    format!("kafka-consumer-groups.sh --delete --group {group}")
}

/// The canonical line of a read-only invocation.
pub(crate) fn line(inquiry: &GroupsInquiry, names: &Names) -> String {
    match inquiry {
        GroupsInquiry::List => "kafka-consumer-groups.sh --list".to_owned(),
        GroupsInquiry::Describe(None, detail) => describe_line(" --all-groups", *detail),
        GroupsInquiry::Describe(Some(group), detail) => {
            describe_line(&format!(" --group {}", names.group_name(*group)), *detail)
        }
        GroupsInquiry::PlanReset(reset, dry_run) => {
            let dry_run = match dry_run {
                DryRun::Asked => " --dry-run",
                DryRun::Assumed => "",
            };
            let flags = reset_flags(reset, names);
            format!("kafka-consumer-groups.sh{flags}{dry_run}")
        }
    }
}

fn describe_line(whose: &str, detail: GroupDetail) -> String {
    let detail = match detail {
        GroupDetail::Offsets => "",
        GroupDetail::Members => " --members",
        GroupDetail::MembersVerbose => " --members --verbose",
        GroupDetail::State => " --state",
    };
    format!("kafka-consumer-groups.sh --describe{whose}{detail}")
}

fn target_flag(to: ResetTo) -> String {
    match to {
        ResetTo::Earliest => "--to-earliest".to_owned(),
        ResetTo::Latest => "--to-latest".to_owned(),
        ResetTo::Current => "--to-current".to_owned(),
        ResetTo::ShiftBy(by) => format!("--shift-by {by}"),
        ResetTo::Offset(offset) => format!("--to-offset {offset}"),
    }
}

fn reset_flags(reset: &ResetOffsets, names: &Names) -> String {
    let to = target_flag(reset.to);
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

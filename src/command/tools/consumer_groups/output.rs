//! Formats the output of the simulated `kafka-consumer-groups.sh` (`ConsumerGroupCommand`).
//!
//! Simplifications: groups are listed in scenario order; all clients have the same address; a
//! member id ends with the member's number.

use std::cmp::Reverse;

use crate::command::tools::common::{address, joined, topic_name};
use crate::command::tools::properties::CLIENT_IP;
use crate::compact::Sort;
use crate::kafka::settings::Assignor;
use crate::sim::Simulation;
use crate::sim::command::{DryRun, GroupDetail, GroupScope, GroupsInquiry, ResetOffsets};
use crate::sim::ids::{GroupIndex, PartitionIndex};
use crate::sim::view::{GroupMemberView, GroupState, GroupView};

use crate::text::strings::append;

pub(super) const NO_ACTION: &str = "WARN: No action will be performed as the --execute option is missing. In \
                         version 5.0, this command will require either --dry-run or --execute to \
                         be specified. You should add the --dry-run option explicitly if you are \
                         scripting this command and want to keep the current default behavior \
                         without prompting.\n";
/// The package of the exceptions that the tool quotes.
const ERRORS: &str = "org.apache.kafka.common.errors";
/// The minimum width of name and address columns.
const NAME_CELLS: usize = 15;
/// The column that `--members` adds if any member is static.
const INSTANCE_HEADER: &str = "GROUP-INSTANCE-ID";
/// The minimum width of the assignment column.
const ASSIGNMENT_CELLS: usize = 20;

/// The output or error of a read-only invocation.
pub(crate) fn answer(inquiry: &GroupsInquiry, simulation: &Simulation) -> Result<String, String> {
    let groups = simulation.config().group_indices();
    let known = groups.filter(|&group| simulation.is_group_known(group));
    match inquiry {
        GroupsInquiry::List => {
            let names = known.map(|group| format!("{}\n", name(simulation, group)));
            Ok(names.collect())
        }
        GroupsInquiry::Describe(Some(group), detail) => describe(simulation, *group, *detail),
        GroupsInquiry::Describe(None, detail) => known
            .map(|group| describe(simulation, group, *detail))
            .collect(),
        GroupsInquiry::PlanReset(reset, dry_run) => {
            let note = match dry_run {
                DryRun::Asked => "",
                DryRun::Assumed => NO_ACTION,
            };
            Ok(format!("{note}{}", planned(reset, simulation)?))
        }
    }
}

pub(crate) fn deleted(group: GroupIndex, simulation: &Simulation) -> Result<String, String> {
    simulation.check_coordinator(group)?;
    let name = name(simulation, group);
    let class = if simulation.is_group_known(group) {
        "GroupNotEmptyException"
    } else {
        "GroupIdNotFoundException"
    };
    match simulation.check_delete_group(group) {
        Ok(()) => Ok(format!(
            "Deletion of requested consumer groups ('{name}') was successful.\n"
        )),
        Err(why) => Err(format!(
            "Error: Deletion of some consumer groups failed:\n* Group '{name}' could not be \
             deleted due to: {ERRORS}.{class}: {why}"
        )),
    }
}

fn name(simulation: &Simulation, group: GroupIndex) -> &str {
    &simulation.config().groups[group.index()].name
}

fn topic(simulation: &Simulation, partition: PartitionIndex) -> &str {
    topic_name(simulation, partition.name().topic)
}

/// The width of a column that holds these names.
pub(super) fn width(names: impl IntoIterator<Item: AsRef<str>>) -> usize {
    let lengths = names.into_iter().map(|it| it.as_ref().len());
    lengths.fold(NAME_CELLS, usize::max)
}

pub(crate) fn planned(reset: &ResetOffsets, simulation: &Simulation) -> Result<String, String> {
    let planned = simulation
        .plan_reset(reset)
        .map_err(|why| format!("Error: {why}"))?;
    let rows = planned
        .into_iter()
        .map(|(partition, offset)| (reset.group, partition, offset));
    Ok(reset_table(&rows.collect::<Vec<_>>(), simulation))
}

pub(super) fn reset_table(
    rows: &[(GroupIndex, PartitionIndex, u64)],
    simulation: &Simulation,
) -> String {
    let groups = width(rows.iter().map(|it| name(simulation, it.0)));
    let topics = width(rows.iter().map(|it| topic(simulation, it.1)));
    let mut text = format!(
        "\n{:groups$} {:topics$} PARTITION  NEW-OFFSET\n",
        "GROUP", "TOPIC"
    );
    for &(group, partition, offset) in rows {
        let group = name(simulation, group);
        let topic = topic(simulation, partition);
        let number = partition.name().number;
        append(
            &mut text,
            format_args!("{group:groups$} {topic:topics$} {number:<10} {offset}\n"),
        );
    }
    text
}

/// If every partition is refused, the error has only the first row of the table.
pub(crate) fn deleted_offsets(
    group: GroupIndex,
    scope: &GroupScope,
    simulation: &Simulation,
) -> Result<String, String> {
    const REFUSED: &str =
        "Error: Encountered some partition-level error, see the follow-up details.";

    simulation.check_coordinator(group)?;
    if !simulation.is_group_known(group) {
        return Err("Error: The group id does not exist.".to_owned());
    }

    let mut partitions = simulation.partitions_in_scope(group, scope);
    partitions.stable_sort_by_cached_key(|it| simulation.config().partition_name(it.name()));
    let check = |it: &PartitionIndex| simulation.check_delete_offsets(group, it.name().topic);
    let row = |partition: &PartitionIndex| {
        let status = match check(partition) {
            Ok(()) => "Successful".to_owned(),
            Err(why) => format!("Error: {ERRORS}.GroupSubscribedToTopicException: {why}"),
        };
        let topic = topic(simulation, *partition);
        format!("{topic:<15} {:<10} {status:<15}\n", partition.name().number)
    };

    let group = name(simulation, group);
    let heading = match partitions.iter().filter(|it| check(it).is_err()).count() {
        0 => format!("Request succeeded for deleting offsets from group {group}."),
        all if all == partitions.len() => {
            return Err(format!("{REFUSED}\n{}", row(&partitions[0])));
        }
        _ => REFUSED.to_owned(),
    };
    let rows: String = partitions.iter().map(row).collect();
    Ok(format!(
        "{heading}\n\n{:<15} {:<10} {:<15}\n{rows}",
        "TOPIC", "PARTITION", "STATUS"
    ))
}

fn describe(
    simulation: &Simulation,
    group: GroupIndex,
    detail: GroupDetail,
) -> Result<String, String> {
    simulation.check_coordinator(group)?;
    let name = name(simulation, group);
    if !simulation.is_group_known(group) {
        return Err(format!(
            "Error: Executing consumer group command failed due to \
             org.apache.kafka.common.errors.GroupIdNotFoundException: Group {name} not found."
        ));
    }
    let view = simulation.group(group);
    let members = simulation.group_members(group);
    let mut text = match view.state {
        GroupState::Empty => format!("\nConsumer group '{name}' has no active members.\n"),
        GroupState::PreparingRebalance | GroupState::CompletingRebalance => {
            format!("\nWarning: Consumer group '{name}' is rebalancing.\n")
        }
        GroupState::Stable => String::new(),
    };
    match detail {
        GroupDetail::Offsets => offsets(simulation, (name, &view), &members, &mut text),
        GroupDetail::State => state(simulation, (name, &view), &mut text),
        GroupDetail::Members | GroupDetail::MembersVerbose if members.is_empty() => {}
        GroupDetail::Members => {
            members_table(simulation, name, &members, &mut text, |_| " ".into(), " ");
        }
        GroupDetail::MembersVerbose => {
            let header = format!(
                " {:<15} {:<20} {:<15} {:<20}",
                "CURRENT-EPOCH", "CURRENT-ASSIGNMENT", "TARGET-EPOCH", "TARGET-ASSIGNMENT"
            );
            let verbose = |member: &GroupMemberView| {
                let assigned = assignment(simulation, member);
                format!(
                    " {:<15} {assigned:<ASSIGNMENT_CELLS$} {:<15} {:<20}",
                    "-", "-", "-"
                )
            };
            members_table(simulation, name, &members, &mut text, verbose, &header);
        }
    }
    text.push('\n');
    Ok(text)
}

/// `CLIENT_ID-UUID`, or `INSTANCE_ID-UUID` for a static member.
fn member_id(simulation: &Simulation, member: &GroupMemberView) -> String {
    let prefix = simulation
        .instance_id(member.consumer)
        .unwrap_or(&member.client_id);
    format!("{prefix}-00000000-0000-0000-0000-{:012}", member.id)
}

fn offsets(
    simulation: &Simulation,
    (name, view): (&str, &GroupView),
    members: &[GroupMemberView],
    text: &mut String,
) {
    let owner_of = |partition: PartitionIndex| {
        members
            .iter()
            .find(|member| member.assigned.contains(&partition))
    };
    let id_cells = width(members.iter().map(|it| member_id(simulation, it)));
    let partitions = view.partitions.iter();
    let topic_cells = width(partitions.map(|read| topic(simulation, read.partition)));
    let group_cells = width([name]);
    append(
        text,
        format_args!(
            "\n{:<group_cells$} {:<topic_cells$} {:<10} {:<15} {:<15} {:<15} {:<id_cells$} {:<15} \
             CLIENT-ID",
            "GROUP",
            "TOPIC",
            "PARTITION",
            "CURRENT-OFFSET",
            "LOG-END-OFFSET",
            "LAG",
            "CONSUMER-ID",
            "HOST",
        ),
    );
    let mut shown: Vec<_> = view
        .partitions
        .iter()
        .filter(|read| read.committed.is_some() || owner_of(read.partition).is_some())
        .collect();
    // Member by member, from the one with the most partitions, and then those without an owner.
    shown.stable_sort_by_key(|read| {
        let owner = owner_of(read.partition);
        let owned = owner.map_or(0, |it| it.assigned.len());
        (Reverse(owned), owner.map(|it| it.id), read.partition.name())
    });
    for read in shown {
        let owner = owner_of(read.partition);
        let number = |offset: Option<i128>| offset.map_or("-".to_owned(), |n| n.to_string());
        let leader = simulation.partition_state(read.partition).leader;
        let end = leader.map(|_| i128::from(read.high_watermark));
        let committed = read.committed.map(i128::from);
        // Negative after a truncation below the committed offset.
        let lag = end.zip(committed).map(|(end, at)| end - at);
        append(
            text,
            format_args!(
                "\n{name:<group_cells$} {:<topic_cells$} {:<10} {:<15} {:<15} {:<15} \
                 {:<id_cells$} {:<15} {}",
                topic(simulation, read.partition),
                read.partition.name().number,
                number(committed),
                number(end),
                number(lag),
                owner.map_or("-".to_owned(), |it| member_id(simulation, it)),
                owner.map_or("-".to_owned(), |_| format!("/{CLIENT_IP}")),
                owner.map_or("-", |owner| owner.client_id.as_str()),
            ),
        );
    }
}

fn state(simulation: &Simulation, (name, view): (&str, &GroupView), text: &mut String) {
    let coordinator = view.coordinator.map_or("-".to_owned(), |broker| {
        let id = simulation.config().brokers[broker.index()].id;
        format!("{}  ({id})", address(simulation, broker))
    });
    let strategy = match (view.state, view.assignor) {
        (GroupState::Empty, _) | (_, None) => "-",
        (_, Some(assignor)) => Assignor::name(assignor),
    };
    let cells = width([name]);
    append(
        text,
        format_args!(
            "\n{:<cells$} {:<25} {:<20} {:<20} #MEMBERS\n\
             {name:<cells$} {coordinator:<25} {strategy:<20} {:<20} {}",
            "GROUP",
            "COORDINATOR (ID)",
            "ASSIGNMENT-STRATEGY",
            "STATE",
            view.state.name(),
            view.members,
        ),
    );
}

fn members_table(
    simulation: &Simulation,
    name: &str,
    members: &[GroupMemberView],
    text: &mut String,
    rest: impl Fn(&GroupMemberView) -> String,
    rest_header: &str,
) {
    let id_cells = width(members.iter().map(|it| member_id(simulation, it)));
    let instance = |member: &GroupMemberView| simulation.instance_id(member.consumer);
    let longest = members.iter().filter_map(instance).map(str::len).max();
    let instance_cell = |text: &str| {
        let cells = longest.map(|it| it.max(INSTANCE_HEADER.len()));
        cells.map_or(String::new(), |cells| format!("{text:<cells$} "))
    };
    let cells = width([name]);
    let client_cells = width(members.iter().map(|it| &it.client_id));
    append(
        text,
        format_args!(
            "\n{:<cells$} {:<id_cells$} {}{:<15} {:<client_cells$} {:<15}{rest_header}",
            "GROUP",
            "CONSUMER-ID",
            instance_cell(INSTANCE_HEADER),
            "HOST",
            "CLIENT-ID",
            "#PARTITIONS"
        ),
    );
    for member in members {
        append(
            text,
            format_args!(
                "\n{name:<cells$} {:<id_cells$} {}/{CLIENT_IP:<14} {:<client_cells$} {:<15}{}",
                member_id(simulation, member),
                instance_cell(instance(member).unwrap_or("")),
                member.client_id,
                member.assigned.len(),
                rest(member),
            ),
        );
    }
}

/// `events:0,1,2;other:0`
fn assignment(simulation: &Simulation, member: &GroupMemberView) -> String {
    if member.assigned.is_empty() {
        return "-".to_owned();
    }
    let mut assigned: Vec<_> = member.assigned.iter().map(|it| it.name()).collect();
    assigned.stable_sort();
    let topics = assigned.chunk_by(|a, b| a.topic == b.topic).map(|own| {
        let numbers = joined(own.iter().map(|it| it.number));
        format!("{}:{numbers}", topic_name(simulation, own[0].topic))
    });
    topics.collect::<Vec<_>>().join(";")
}

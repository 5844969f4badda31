//! Computes a Kafka CLI tool's output by dispatching its [`Command`] to the tool's module.

use crate::command::{Bootstrap, Problem, Reply};
use crate::sim::Simulation;
use crate::sim::command::operation::Operation;
use crate::sim::command::property::PRODUCER_BYTE_RATE;
use crate::sim::command::{Command, Inquiry};

use super::configs::{output as configs, quotas};
use super::consumer_groups::output as groups;
use super::reassign_partitions::{self, proposal};
use super::topics::{create, output as topics};
use super::{ToolOutput, get_offsets, leader_election, query, transactions, writer};

pub(crate) use super::topics::output::refusal;

/// The output or error of a tool invocation that can fail; `None` for other commands.
fn command_outcome(
    command: &Command,
    bootstrap: Bootstrap,
    line: &str,
    simulation: &Simulation,
) -> Option<Result<Reply, Problem>> {
    let result = match (check_reachable(bootstrap, simulation), command) {
        (Err(exception), _) => Err(exception),
        (_, Command::Inquire(Inquiry::Inspect(it))) => query::of(it).output(simulation),
        (_, Command::Inquire(Inquiry::FilterTopics(None, it))) => {
            Ok(topics::filter_all(*it, simulation))
        }
        (_, Command::SetBroker { .. } | Command::SetTopic { .. }) => {
            configs::altered(command, simulation)
        }
        _ => command_result(command, simulation)?.map(Reply::from),
    };
    Some(result.map_err(|text| failure(&text, line)))
}

/// The output or error of an operation that is about to be applied, if it has any.
pub(crate) fn of_operation(
    operation: &Operation,
    output: Option<ToolOutput>,
    bootstrap: Bootstrap,
    line: &str,
    simulation: &Simulation,
) -> Option<Result<Reply, Problem>> {
    let result = match (output, operation.commands.first()?) {
        (Some(output), _) => {
            check_reachable(bootstrap, simulation).and_then(|()| output(simulation))
        }
        // A producer reports an unreachable cluster in its own way.
        (_, Command::Produce(tool)) => writer::output(operation, tool, simulation),
        (_, Command::Deploy(deploy)) => Err(simulation.deployed(deploy).err()?),
        (_, Command::Credential(it, _)) => Err(simulation.check_credential(it).err()?),
        _ => return command_outcome(operation.command()?, bootstrap, line, simulation),
    };
    Some(result.map_err(|text| failure(&text, line)))
}

/// Whether the tool of an operation fails only after it has changed something.
pub(crate) fn fails_midway(operation: &Operation, simulation: &Simulation) -> bool {
    let Some(Command::Reassign(reassign)) = operation.command() else {
        return false;
    };
    check_reachable(Bootstrap::Broker, simulation).is_ok()
        && reassign_partitions::check(reassign, simulation).is_ok()
        && simulation
            .reassign_failure(reassign)
            .is_some_and(|it| it.is_partial)
}

/// The output of a read-only invocation, or its error message.
pub fn answer(inquiry: &Inquiry, simulation: &Simulation) -> String {
    inquiry_result(inquiry, simulation).unwrap_or_else(|text| text)
}

/// Runs a read-only invocation that has no [`Command`].
pub(crate) fn run(
    query: &dyn query::Query,
    bootstrap: Bootstrap,
    line: &str,
    simulation: &Simulation,
) -> Result<Reply, Problem> {
    if query.is_admin_request() {
        check_reachable(bootstrap, simulation).map_err(|text| failure(&text, line))?;
    }
    query
        .output(simulation)
        .map_err(|text| failure(&text, line))
}

/// A second line of the tool's error becomes the hint.
fn failure(text: &str, line: &str) -> Problem {
    match text.trim_end().split_once('\n') {
        Some((message, rest)) => Problem::on_line(message, line).hint(rest),
        None => Problem::on_line(text.trim_end(), line),
    }
}

/// Fails with Kafka's exception if the tool needs a broker and none responds.
fn check_reachable(bootstrap: Bootstrap, simulation: &Simulation) -> Result<(), String> {
    if bootstrap != Bootstrap::Broker {
        return Ok(());
    }
    let brokers = simulation.config().broker_indices();
    let responses = brokers.map(|broker| simulation.check_answers(broker));
    responses
        .reduce(Result::or)
        .unwrap_or(Ok(()))
        .map_err(|exception| format!("org.apache.kafka.common.errors.{exception}"))
}

fn command_result(command: &Command, simulation: &Simulation) -> Option<Result<String, String>> {
    Some(match command {
        Command::ElectLeaders {
            election,
            partition,
        } => leader_election::outcome(*election, &[*partition], simulation),
        Command::Reassign(reassign) => reassign_partitions::outcome(reassign, simulation),
        Command::AbortTransaction(abort) => transactions::outcome(abort, simulation),
        Command::ForceTerminate(id) => transactions::terminated(id, simulation),
        Command::CreateTopic(_) | Command::DeleteTopic(..) => create::outcome(command, simulation),
        Command::SetQuota {
            entity,
            producer_byte_rate: None,
        } => Err(quotas::check_deleted(entity, &[PRODUCER_BYTE_RATE], simulation).err()?),
        Command::ResetOffsets(reset) => groups::planned(reset, simulation),
        Command::DeleteOffsets { group, scope } => {
            groups::deleted_offsets(*group, scope, simulation)
        }
        Command::DeleteGroup(group) => groups::deleted(*group, simulation),
        Command::Inquire(
            inquiry @ (Inquiry::Transactions(_)
            | Inquiry::Groups(_)
            | Inquiry::ProposeMoves { .. }
            | Inquiry::DescribeBrokerConfigs(_)),
        ) => inquiry_result(inquiry, simulation),
        _ => return None,
    })
}

fn inquiry_result(inquiry: &Inquiry, simulation: &Simulation) -> Result<String, String> {
    match inquiry {
        Inquiry::ListTopics => Ok(topics::list(simulation)),
        Inquiry::DescribeTopics(topic) => Ok(topics::describe_topics(*topic, None, simulation)),
        Inquiry::FilterTopics(topic, filter) => {
            Ok(topics::describe_topics(*topic, Some(*filter), simulation))
        }
        Inquiry::DescribeTopicConfigs(topic) => Ok(configs::describe_topic(*topic, simulation)),
        Inquiry::DescribeQuotas(entity) => Ok(quotas::describe(|it| it == entity, simulation)),
        Inquiry::DescribeBrokerConfigs(brokers) => configs::describe_brokers(brokers, simulation),
        Inquiry::ListReassignments => Ok(reassign_partitions::list(simulation)),
        Inquiry::ProposeMoves {
            topics,
            brokers,
            is_rack_aware,
        } => proposal::answer(topics, brokers, *is_rack_aware, simulation),
        Inquiry::Transactions(inquiry) => transactions::answer(inquiry, simulation),
        Inquiry::Groups(inquiry) => groups::answer(inquiry, simulation),
        Inquiry::Inspect(inspection) => query::of(inspection).output(simulation).map(Reply::text),
        Inquiry::Offsets(inquiry) => Ok(get_offsets::answer(inquiry, simulation)),
    }
}

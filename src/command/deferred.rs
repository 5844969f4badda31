//! Defers the lines of a timeline whose names can be resolved only when they run: those with a
//! role, and those that name something that real clients create.
//!
//! Such a line is checked when the scenario is loaded, and parsed again when it is due.

use super::grammar::Lasting;
use super::mentions::{self, NameKind};
use super::names::Names;
use super::parse::{Binding, Parsed, Resolver, parse_operation, resolve};
use super::problem::Problem;
use crate::secrets::masked;
use crate::sim::Simulation;
use crate::sim::command::Command;
use crate::sim::command::operation::{Deferred, Operation};
use crate::sim::config::Peer;

impl Resolver<'_> {
    /// Replaces what was parsed with provisional names by a command that parses the line again.
    pub(super) fn defer(&self, provisional: Parsed) -> Result<Parsed, Problem> {
        let is_read = |operation: &Operation| {
            matches!(
                operation.command(),
                Some(Command::Inquire(_) | Command::Follow { .. })
            )
        };
        let operation = match provisional {
            Parsed::Operation(operation, _) if !is_read(&operation) => operation,
            _ => {
                let message = "this read-only command is only available at the prompt";
                return Err(Problem::new(message, 0..self.place.end));
            }
        };
        let mut clients: Vec<_> = operation
            .commands
            .iter()
            .flat_map(Command::endpoints)
            .collect();
        clients.retain(|peer| !matches!(peer, Peer::Broker(_)));
        let command = Command::Deferred(Deferred {
            resolve: resolve_now,
            clients,
        });
        let duration = operation.duration;
        let mut parsed = self.operation(vec![command], Lasting { duration })?;
        if let Parsed::Operation(operation, _) = &mut parsed {
            operation.line = masked(&operation.line);
        }
        Ok(parsed)
    }
}

/// Parses a line of a timeline for real clients, which may create the topics, consumer groups and
/// transactional ids that it names.
pub(crate) fn parse_served_operation(line: &str, names: &Names) -> Result<Operation, Problem> {
    let known = parse_operation(line, names);
    let mentions = mentions::in_command(line, 0..line.len());
    let is_complete = known
        .as_ref()
        .is_ok_and(|it| unknown_fenced_id(it, names).is_none());
    let Some(mentions) = mentions.filter(|_| !is_complete) else {
        return known;
    };
    // Only Kafka's tools can act on a group of real consumers.
    let is_tool = line.trim_start().starts_with("kafka-");
    let mut assumed = names.clone();
    for mention in mentions {
        let name = &line[mention.range];
        match mention.kind {
            NameKind::Topic => assumed.assume_topic(name),
            NameKind::Client if is_tool => assumed.assume_group(name),
            NameKind::Client | NameKind::TransactionalId => assumed.add_transactional_ids([name]),
            _ => {}
        }
    }
    match resolve(line, &assumed, Binding::Assumed)?.parsed {
        Parsed::Operation(operation, _) => Ok(operation),
        Parsed::Query(_) => known,
    }
}

/// Kafka's tool creates an id that it does not know, and so fences no producer.
fn unknown_fenced_id<'a>(operation: &'a Operation, names: &Names) -> Option<&'a str> {
    match operation.command()? {
        Command::ForceTerminate(id) if !names.has_transactional_id(id) => Some(id),
        _ => None,
    }
}

/// The operation that a deferred line stands for now, or the reason that there is none.
fn resolve_now(line: &str, cluster: &Simulation) -> Result<Operation, String> {
    let names = Names::current(cluster);
    let invocation = resolve(line, &names, Binding::Now(cluster));
    let parsed = invocation.map_err(|problem| problem.message)?.parsed;
    let Parsed::Operation(operation, _) = parsed else {
        return Err("it has nothing to change".to_owned());
    };
    match unknown_fenced_id(&operation, &names) {
        Some(id) => Err(format!("unknown transactional id `{id}`")),
        None => Ok(operation),
    }
}

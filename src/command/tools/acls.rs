//! Simulates `kafka-acls.sh` (`AclCommand`): lists, adds and removes ACLs.
//!
//! Simplifications: `--remove` does not ask for confirmation; ACLs are sorted, where the real tool
//! prints them in hash order; only the host `*` is accepted.

use std::fmt::Write as _;

use super::query::Query;
use crate::command::names::Names;
use crate::command::parse::{Parsed, Resolver};
use crate::command::problem::{Kind, Problem};
use crate::command::reply::Reply;
use crate::compact::SortedSet;
use crate::kafka::acl::{
    Acl, AclFilter, AclOperation, Authorizer, CLUSTER, Matching, Pattern, PatternFilter,
    PatternType, Permission, ResourceType,
};
use crate::sim::Simulation;
use crate::sim::command::Command;
use crate::sim::command::operation::Operation;
use crate::sim::simulation::health::NO_AUTHORIZER;

const USAGE: &str =
    "for example: kafka-acls.sh --add --allow-principal User:app --producer --topic orders";

/// Flags of `AclCommand`.
#[derive(Debug, clap::Args)]
#[expect(clippy::struct_excessive_bools, reason = "the flags of Kafka's tool")]
pub(crate) struct KafkaAcls {
    /// Brokers to connect to first; one of them must be reachable
    #[arg(long, value_name = "HOST:PORT")]
    bootstrap_server: Option<String>,
    /// Accepted for compatibility; the address is ignored
    #[arg(long, value_name = "HOST:PORT", hide = true)]
    bootstrap_controller: Option<String>,
    /// Accepted for compatibility; the file is not read
    #[arg(long, value_name = "FILE", hide = true)]
    command_config: Option<String>,
    /// List ACLs
    #[arg(long)]
    list: bool,
    /// Add ACLs
    #[arg(long)]
    add: bool,
    /// Remove ACLs; without a principal, all of the resource's
    #[arg(long)]
    remove: bool,
    /// Accepted for compatibility; kdrill never asks for confirmation
    #[arg(long)]
    force: bool,
    /// Topic, or `*`
    #[arg(long, value_name = "TOPIC")]
    topic: Vec<String>,
    /// Consumer group, or `*`
    #[arg(long, value_name = "GROUP")]
    group: Vec<String>,
    /// Transactional id, or `*`
    #[arg(long, value_name = "ID")]
    transactional_id: Vec<String>,
    /// The cluster resource
    #[arg(long)]
    cluster: bool,
    /// literal or prefixed; also any or match with --list and --remove
    #[arg(long, value_name = "TYPE", default_value = "literal")]
    resource_pattern_type: Matching,
    /// Principal to allow, as User:NAME
    #[arg(long, value_name = "PRINCIPAL")]
    allow_principal: Vec<String>,
    /// Principal to deny, as User:NAME
    #[arg(long, value_name = "PRINCIPAL")]
    deny_principal: Vec<String>,
    /// Only `*`, because simulated clients have no IP address
    #[arg(long, value_name = "HOST", hide = true)]
    allow_host: Vec<String>,
    /// Only `*`, because simulated clients have no IP address
    #[arg(long, value_name = "HOST", hide = true)]
    deny_host: Vec<String>,
    /// With --list: show only this principal's ACLs
    #[arg(long, value_name = "PRINCIPAL")]
    principal: Vec<String>,
    /// Operation, such as Read or Write; All by default
    #[arg(long, value_name = "OPERATION")]
    operation: Vec<String>,
    /// Write, Describe and Create on topics; Write and Describe on transactional ids
    #[arg(long)]
    producer: bool,
    /// With --producer: also `IdempotentWrite` on the cluster
    #[arg(long)]
    idempotent: bool,
    /// Read and Describe on topics; Read on groups
    #[arg(long)]
    consumer: bool,
}

impl KafkaAcls {
    fn resources(&self) -> Vec<(ResourceType, &str)> {
        let lists = [
            (ResourceType::Topic, &self.topic),
            (ResourceType::Group, &self.group),
            (ResourceType::TransactionalId, &self.transactional_id),
        ];
        let named = lists
            .into_iter()
            .flat_map(|(kind, names)| names.iter().map(move |it| (kind, it.trim())));
        named
            .chain((self.cluster || self.idempotent).then_some((ResourceType::Cluster, CLUSTER)))
            .collect()
    }

    fn principals(&self) -> impl Iterator<Item = (&String, Permission)> {
        let allowed = self
            .allow_principal
            .iter()
            .map(|it| (it, Permission::Allow));
        allowed.chain(self.deny_principal.iter().map(|it| (it, Permission::Deny)))
    }

    /// The first of the real tool's usage errors that applies.
    fn usage_error(&self) -> Option<&'static str> {
        let actions = [self.list, self.add, self.remove]
            .into_iter()
            .filter(|&it| it)
            .count();
        let has_operation = !self.operation.is_empty();
        let has_others = self.cluster || !self.transactional_id.is_empty();
        let is_filter = matches!(self.resource_pattern_type, Matching::Any | Matching::Match);
        let errors = [
            (
                actions != 1,
                "Command must include exactly one action: --list, --add, --remove.",
            ),
            (
                self.producer && has_operation,
                "Option \"[producer]\" can't be used with option \"[operation]\"",
            ),
            (
                self.consumer && has_operation,
                "Option \"[consumer]\" can't be used with option \"[operation]\"",
            ),
            (
                self.list && (self.producer || self.consumer || self.principals().count() > 0),
                "With --list, select ACLs by resource or --principal",
            ),
            (
                !self.list && !self.principal.is_empty(),
                "The --principal option is only available if --list is set",
            ),
            (
                self.producer && self.topic.is_empty(),
                "With --producer you must specify a --topic",
            ),
            (
                self.idempotent && !self.producer,
                "The --idempotent option is only available if --producer is set",
            ),
            (
                self.consumer
                    && (self.topic.is_empty()
                        || self.group.is_empty()
                        || (has_others && !self.producer)),
                "With --consumer you must specify a --topic and a --group and no --cluster or --transactional-id option should be specified.",
            ),
            (
                !self.list && self.resources().is_empty(),
                "You must provide at least one resource: --topic <topic> or --cluster or --group <group> or --delegation-token <Delegation Token ID>",
            ),
            (
                self.add && is_filter,
                "With --add, --resource-pattern-type must be literal or prefixed",
            ),
            (
                self.add && self.principals().count() == 0,
                "You must specify one of: --allow-principal, --deny-principal when trying to add ACLs.",
            ),
        ];
        errors
            .into_iter()
            .find_map(|(applies, text)| applies.then_some(text))
    }

    fn operations(&self, resource: ResourceType) -> Result<SortedSet<AclOperation>, String> {
        use AclOperation::{All, Create, Describe, IdempotentWrite, Read, Write};
        let roles: [(bool, &[AclOperation]); 2] = match resource {
            ResourceType::Topic => [
                (self.producer, &[Write, Describe, Create]),
                (self.consumer, &[Read, Describe]),
            ],
            ResourceType::Group => [(false, &[]), (self.consumer, &[Read])],
            ResourceType::TransactionalId => [(self.producer, &[Write, Describe]), (false, &[])],
            ResourceType::Cluster => [(self.idempotent, &[IdempotentWrite]), (false, &[])],
        };
        if self.producer || self.consumer {
            return Ok(roles
                .into_iter()
                .filter(|it| it.0)
                .flat_map(|it| it.1)
                .copied()
                .collect());
        }
        if self.operation.is_empty() {
            return Ok(SortedSet::from_iter([All]));
        }
        self.operation
            .iter()
            .map(|name| resource.operation(name))
            .collect()
    }

    fn filter(&self) -> Result<AclFilter, String> {
        let mut patterns = Vec::new();
        for (resource, name) in self.resources() {
            let operations = self.operations(resource)?;
            let entries = self.principals().flat_map(|(principal, permission)| {
                operations
                    .iter()
                    .map(move |&it| (principal.trim().to_owned(), it, permission))
            });
            let entries: Vec<_> = entries.collect();
            // A role such as --producer leaves other resources alone.
            if !operations.is_empty() {
                let matching = match resource {
                    ResourceType::Cluster => Matching::Literal,
                    _ => self.resource_pattern_type,
                };
                patterns.push(PatternFilter {
                    resource,
                    name: name.to_owned(),
                    matching,
                    entries,
                });
            }
        }
        Ok(AclFilter { patterns })
    }
}

impl Resolver<'_> {
    pub(super) fn kafka_acls(&self, flags: &KafkaAcls) -> Result<Parsed, Problem> {
        if let Some(error) = flags.usage_error() {
            return Err(self.end(error, USAGE));
        }
        if flags
            .allow_host
            .iter()
            .chain(&flags.deny_host)
            .any(|host| host != "*")
        {
            let message = "ACLs for single hosts are not simulated; use `*`";
            return Err(self.end(message, USAGE).of_kind(Kind::Unsupported));
        }
        let mut principals = flags.principals().map(|it| it.0).chain(&flags.principal);
        if let Some(name) = principals.find(|name| !name.contains(':')) {
            let message =
                format!("expected a string in format principalType:principalName but got {name}");
            return Err(
                Problem::new(message, self.place.of(name)).hint(format!("write User:{name}"))
            );
        }
        let mut words = self.place.words.iter();
        if let Some(word) =
            words.find(|it| it.text.trim().is_empty() || it.text.contains(char::is_control))
        {
            return Err(Problem::new(
                "names cannot be empty or contain control characters",
                word.range.clone(),
            ));
        }
        let filter = flags.filter().map_err(|error| self.end(&error, USAGE))?;
        if flags.list {
            return Ok(List {
                filter,
                principals: flags.principal.clone(),
            }
            .into());
        }
        if flags.remove {
            let commands = vec![Command::RemoveAcls(filter)];
            return self.change(commands, |it| authorizer(it).map(|_| Reply::default()));
        }
        let acls = filter.patterns.into_iter().flat_map(|it| {
            let kind = if it.matching == Matching::Prefixed {
                PatternType::Prefixed
            } else {
                PatternType::Literal
            };
            let pattern = Pattern {
                resource: it.resource,
                name: it.name,
                kind,
            };
            it.entries
                .into_iter()
                .map(move |(principal, operation, permission)| Acl {
                    pattern: pattern.clone(),
                    principal,
                    operation,
                    permission,
                })
        });
        let acls: Vec<_> = acls.collect();
        let commands = vec![Command::AddAcls(acls.clone())];
        self.change(commands, move |it| added(&acls, it).map(Reply::from))
    }
}

/// The `--add` of one ACL.
pub(crate) fn addition(acl: Acl) -> Operation {
    Operation {
        line: line("--add", &acl),
        commands: vec![Command::AddAcls(vec![acl])],
        duration: None,
    }
}

/// The `--remove` of one ACL.
pub(crate) fn removal(acl: Acl) -> Operation {
    let line = line("--remove", &acl);
    let patterns = vec![PatternFilter {
        resource: acl.pattern.resource,
        name: acl.pattern.name,
        matching: match acl.pattern.kind {
            PatternType::Literal => Matching::Literal,
            PatternType::Prefixed => Matching::Prefixed,
        },
        entries: vec![(acl.principal, acl.operation, acl.permission)],
    }];
    Operation {
        line,
        commands: vec![Command::RemoveAcls(AclFilter { patterns })],
        duration: None,
    }
}

fn line(action: &str, acl: &Acl) -> String {
    let name = shell_words::quote(&acl.pattern.name);
    let resource = match acl.pattern.resource {
        ResourceType::Topic => format!("--topic {name}"),
        ResourceType::Group => format!("--group {name}"),
        ResourceType::TransactionalId => format!("--transactional-id {name}"),
        ResourceType::Cluster => "--cluster".to_owned(),
    };
    format!(
        "kafka-acls.sh {action} --{}-principal {} --operation {} {resource} \
         --resource-pattern-type {}",
        acl.permission.to_string().to_lowercase(),
        shell_words::quote(&acl.principal),
        acl.operation,
        acl.pattern.kind
    )
}

struct List {
    filter: AclFilter,
    principals: Vec<String>,
}

impl Query for List {
    fn line(&self, _names: &Names) -> String {
        "kafka-acls.sh --list".to_owned()
    }

    fn output(&self, simulation: &Simulation) -> Result<Reply, String> {
        let acls = authorizer(simulation)?
            .acls
            .iter()
            .filter(|acl| self.filter.selects(acl));
        let heading = |pattern: &str| format!("Current ACLs for resource `{pattern}`:\n");
        if self.principals.is_empty() {
            return Ok(by_pattern(acls, heading).into());
        }
        let mut text = String::new();
        for principal in &self.principals {
            let own = acls.clone().filter(|acl| acl.principal == *principal);
            let _infallible = write!(
                text,
                "ACLs for principal `{principal}`\n{}",
                by_pattern(own, heading)
            );
        }
        Ok(text.into())
    }
}

/// The output of `--add`, computed before these ACLs are added.
fn added(acls: &[Acl], simulation: &Simulation) -> Result<String, String> {
    let known = &authorizer(simulation)?.acls;
    let (old, new): (SortedSet<&Acl>, SortedSet<&Acl>) =
        acls.iter().partition(|it| known.contains(it));
    let exists = |acl: &Acl| {
        format!(
            "Acl (pattern={}, entry={}) already exists.\n",
            pattern(&acl.pattern),
            entry(acl)
        )
    };
    let heading = |pattern: &str| format!("Adding ACLs for resource `{pattern}`: \n ");
    Ok(old.into_iter().map(exists).collect::<Vec<_>>().concat()
        + &by_pattern(new.into_iter(), heading))
}

fn authorizer(simulation: &Simulation) -> Result<&Authorizer, String> {
    simulation.authorizer().ok_or_else(|| {
        format!("Error while executing ACL command: org.apache.kafka.common.errors.SecurityDisabledException: {NO_AUTHORIZER}")
    })
}

/// A block for each pattern of the sorted `acls`.
fn by_pattern<'a>(acls: impl Iterator<Item = &'a Acl>, heading: impl Fn(&str) -> String) -> String {
    let acls: Vec<&Acl> = acls.collect();
    let mut text = String::new();
    for block in acls.chunk_by(|a, b| a.pattern == b.pattern) {
        text += &heading(&pattern(&block[0].pattern));
        for acl in block {
            let _infallible = writeln!(text, "\t{}", entry(acl));
        }
        text.push('\n');
    }
    text
}

fn pattern(
    Pattern {
        resource,
        name,
        kind,
    }: &Pattern,
) -> String {
    format!("ResourcePattern(resourceType={resource}, name={name}, patternType={kind})")
}

fn entry(acl: &Acl) -> String {
    format!(
        "(principal={}, host=*, operation={}, permissionType={})",
        acl.principal, acl.operation, acl.permission
    )
}

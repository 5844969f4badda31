//! Describes a property's value, and writes the command that restores the healthy one.

use shell_words::quote;

use super::safety::has_fewer_racks;
use crate::command::units::show_duration;
use crate::insight::observation::names;
use crate::kafka::acl::{Acl, PatternType, ResourceType};
use crate::kafka::quota::{QuotaEntity, QuotaName};
use crate::sim::Simulation;
use crate::sim::command::operation::meaning::Meaning;
use crate::sim::command::operation::{Address, Credential, Verb};
use crate::sim::command::property::{
    CALLBACK_TIME, Property, PropertyOwner, RATE, RECORD_SIZE, Value,
};
use crate::sim::config::{Config, Peer};
use crate::sim::ids::{BrokerIndex, GroupIndex, TopicPartition};
use crate::text::number;

/// How a command of Kafka's tools is written.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Form {
    /// For a person, as the real tool accepts it.
    Shell,
    /// For the command parser, which has neither variables nor files.
    Plain,
}

impl Form {
    fn tool(self, name: &str) -> String {
        match self {
            Self::Shell => format!("kafka-{name}.sh --bootstrap-server $BOOTSTRAP"),
            Self::Plain => format!("kafka-{name}.sh"),
        }
    }

    fn reassign(self, topic: &str, partition: u32, replicas: &str) -> String {
        let plan = plan(topic, partition, replicas);
        let command =
            self.tool("reassign-partitions") + " --execute --additional --reassignment-json-file";
        match self {
            Self::Shell => format!("echo {plan} > undo.json && {command} undo.json"),
            Self::Plain => format!("{command} {plan}"),
        }
    }
}

/// A reassignment's JSON for one partition, quoted for a shell.
fn plan(topic: &str, partition: u32, replicas: &str) -> String {
    let item = format!(r#"{{"topic":"{topic}","partition":{partition},"replicas":[{replicas}]}}"#);
    format!(r#"'{{"version":1,"partitions":[{item}]}}'"#)
}

/// The command that cancels the reassignment of a partition. It ignores the plan's replicas.
pub(super) fn cancel(partition: TopicPartition, config: &Config) -> String {
    let any = names::broker(config, BrokerIndex(0));
    let plan = plan(config.topic_name(partition.topic), partition.number, &any);
    format!("kafka-reassign-partitions.sh --cancel --reassignment-json-file {plan}")
}

/// A broker or client as commands name it.
pub(super) fn host(peer: Peer, config: &Config) -> String {
    match peer {
        Peer::Broker(it) => names::broker(config, it),
        Peer::Producer(it) => quote(names::producer(config, it)).into_owned(),
        Peer::Group(it) => quote(names::group(config, it)).into_owned(),
        Peer::Member(it, number) => format!("{}/{number}", quote(names::group(config, it))),
        Peer::Controller => "controller".to_owned(),
        Peer::Any => "'*'".to_owned(),
    }
}

pub(super) fn part(part: PropertyOwner, config: &Config) -> String {
    match part {
        PropertyOwner::Cluster => "broker default".to_owned(),
        PropertyOwner::Host(it) => names::peer(config, it),
        PropertyOwner::Topic(it) => format!("topic {}", names::topic(config, it)),
    }
}

/// A value as commands take it; empty if there is none.
fn argument(value: &Value, config: &Config) -> String {
    match value {
        Value::Text(text) => text.clone(),
        Value::Number(number) => number.to_string(),
        Value::Rate(rate) => (*rate as f64 / 1e6).to_string(),
        Value::Span(span) => show_duration(*span),
        Value::Brokers(all) => all
            .iter()
            .map(|&it| names::broker(config, it))
            .collect::<Vec<_>>()
            .join(","),
        _ => String::new(),
    }
}

/// States that a property has `value` instead of `healthy`.
pub(super) fn difference(
    property: &Property,
    value: &Value,
    healthy: &Value,
    config: &Config,
) -> String {
    let owner = part(property.part(), config);
    let [now, before] = [value, healthy].map(|it| match (property, it) {
        (_, Value::Unset) => "not set".to_owned(),
        (_, Value::Set) => "set".to_owned(),
        (Property::DiskSize(_) | Property::Heap(_), &Value::Number(bytes)) => number::bytes(bytes),
        (_, Value::Rate(_)) => format!("{} records/s", argument(it, config)),
        _ => argument(it, config),
    });
    let changed = |name: String| format!("{name} is {now} (was {before})");
    match (property, value) {
        _ if value.is_fault() => fault(property, value, config),
        (Property::Members(_), _) => changed(format!("{owner}: the number of members")),
        (Property::Setting(_, key), _) => changed(format!("{owner}: {key}")),
        (Property::Quota(entity, key), _) => {
            let name = |kind, name: Option<&str>| {
                name.map_or_else(
                    || format!("the default {kind}"),
                    |it| format!("{kind} {it}"),
                )
            };
            changed(format!(
                "quota of {}: {key}",
                entity_parts(entity, name).join(", ")
            ))
        }
        (
            Property::Acl(Acl {
                pattern,
                principal,
                operation,
                permission,
            }),
            _,
        ) => changed(format!(
            "ACL {permission} {principal} {operation} on {}:{}:{}",
            pattern.resource, pattern.kind, pattern.name
        )),
        (Property::Partitions(_), Value::Unset) => format!("{owner} is deleted"),
        (Property::Partitions(_), _) if *healthy == Value::Unset => format!("{owner} is new"),
        (Property::Partitions(_), _) => changed(format!("{owner}: the number of partitions")),
        (Property::Replicas(it), _) => {
            let racks = match (value, healthy) {
                (Value::Brokers(now), Value::Brokers(before))
                    if has_fewer_racks(now, before, config) =>
                {
                    " in fewer racks"
                }
                _ => "",
            };
            let name = config.partition_name(*it);
            format!("{name} has the replicas {now} (had {before}){racks}")
        }
        (Property::DiskSize(_), _) => changed(format!("the volume of {owner}")),
        _ => changed(format!("the heap of {owner}")),
    }
}

fn fault(property: &Property, value: &Value, config: &Config) -> String {
    let owner = part(property.part(), config);
    let ends = |a: &Peer, b: &Peer| {
        format!(
            "between {} and {}",
            names::peer(config, *a),
            names::peer(config, *b)
        )
    };
    match (property, value) {
        (Property::Process(Peer::Broker(_)), Value::Stopped) => format!("{owner} is down"),
        (_, Value::Stopped) => format!("{owner} is stopped"),
        (Property::Hanging(it, _), _) => {
            format!("{} has a hanging transaction", config.partition_name(*it))
        }
        (Property::Process(Peer::Group(_)), _) => format!("a member of {owner} hangs"),
        (_, Value::Hung) => format!("{owner} hangs"),
        (Property::Process(_), _) => format!("{owner} cannot send until it is restarted"),
        (Property::Disk(_), Value::Slow) => format!("the disk of {owner} is slow"),
        (Property::Disk(_), _) => format!("the disk of {owner} is full"),
        (Property::RequestTime(_), _) => format!("{owner} handles requests slowly"),
        (Property::Link(a, b), Value::Slow) => format!("the link {} is degraded", ends(a, b)),
        (Property::Link(a, b), _) => format!("the link {} is down", ends(a, b)),
        (Property::IdleTimeout(..), _) => "the network drops idle connections".to_owned(),
        (Property::Address(Address::Bootstrap, _), _) => {
            "the bootstrap address is unreachable".to_owned()
        }
        (Property::Address(..), _) => format!("the advertised address of {owner} is unreachable"),
        (
            Property::Credential(
                Credential::Sasl(Some(name)) | Credential::ClientCertificate(Some(name)),
            ),
            _,
        ) => format!("the credentials of {name} have expired"),
        (Property::Credential(_), _) => format!("the certificate of {owner} has expired"),
        _ => format!("{owner} cannot be scraped"),
    }
}

/// `text` gets `user` or `client`, and the name unless it is the default.
fn entity_parts(
    entity: &QuotaEntity,
    text: impl Fn(&'static str, Option<&str>) -> String,
) -> Vec<String> {
    let parts = [("user", &entity.user), ("client", &entity.client_id)].into_iter();
    parts
        .filter_map(|(kind, name)| {
            Some(match name.as_ref()? {
                QuotaName::Of(name) => text(kind, Some(name)),
                QuotaName::Default => text(kind, None),
            })
        })
        .collect()
}

/// The operator's command that gives a property its `healthy` value, if there is one.
pub(super) fn undo(
    property: &Property,
    healthy: &Value,
    form: Form,
    config: &Config,
) -> Option<String> {
    let name = match property.part() {
        PropertyOwner::Host(it) => host(it, config),
        PropertyOwner::Topic(it) => names::topic(config, it).to_owned(),
        PropertyOwner::Cluster => String::new(),
    };
    let value = argument(healthy, config);
    let alter = |entity: &str, key: &str| {
        let setting = if value.contains(',') {
            format!("{key}=[{value}]")
        } else {
            format!("{key}={value}")
        };
        let tool = form.tool("configs");
        match healthy {
            Value::Unset => format!("{tool} --alter {entity} --delete-config {key}"),
            _ => format!("{tool} --alter {entity} --add-config {}", word(&setting)),
        }
    };
    let is_set = *healthy != Value::Unset;
    Some(match property {
        Property::Process(Peer::Broker(_)) => format!("broker restart {name}"),
        Property::Process(Peer::Producer(_)) => format!("producer restart {name}"),
        Property::Members(_) if is_set => format!("deploy {name} replicas={value}"),
        Property::Process(_) | Property::Members(_) => format!("consumer restart {name}"),
        Property::Setting(PropertyOwner::Cluster, key) => alter("--broker-defaults", key),
        Property::Setting(PropertyOwner::Host(Peer::Broker(_)), key) => {
            alter(&format!("--broker {name}"), key)
        }
        Property::Setting(PropertyOwner::Topic(_), key) => alter(&format!("--topic {name}"), key),
        Property::Setting(_, key) if key == CALLBACK_TIME && !is_set => {
            format!("deploy {name} {key}=0")
        }
        Property::Setting(_, key) if [RATE, RECORD_SIZE].contains(&key.as_str()) && !is_set => {
            format!("rollback {name}")
        }
        Property::Setting(_, key) => format!("deploy {name} {}", word(&format!("{key}={value}"))),
        Property::Quota(entity, key) => {
            let option = |kind, name: Option<&str>| {
                name.map_or_else(
                    || format!("--{kind}-defaults"),
                    |it| format!("--{kind} {}", quote(it)),
                )
            };
            alter(&entity_parts(entity, option).join(" "), key)
        }
        Property::Acl(acl) => {
            form.tool("acls") + &acl_options(acl, if is_set { "--add" } else { "--remove --force" })
        }
        Property::Credential(Credential::Sasl(Some(it))) => {
            format!("credentials renew {}", quote(it))
        }
        Property::Credential(Credential::ClientCertificate(Some(it))) => {
            format!("certificate renew {}", quote(it))
        }
        Property::Credential(_) => format!("certificate renew {name}"),
        Property::Partitions(_) if !is_set => {
            format!("{} --delete --topic {name}", form.tool("topics"))
        }
        Property::Replicas(it) if is_set => form.reassign(&name, it.number, &value),
        Property::Hanging(it, offset) => format!(
            "{} abort --topic {name} --partition {} --start-offset {offset}",
            form.tool("transactions"),
            it.number
        ),
        Property::Heap(_) if is_set => format!("broker heap {name} {value}B"),
        _ => return None,
    })
}

/// `KEY=VALUE`, quoted only if more than its `=` needs that.
fn word(setting: &str) -> String {
    let bare = setting.replace('=', "");
    if quote(&bare) == bare {
        setting.to_owned()
    } else {
        quote(setting).into_owned()
    }
}

fn acl_options(acl: &Acl, action: &str) -> String {
    let name = quote(&acl.pattern.name);
    let permission = acl.permission.to_string().to_lowercase();
    let resource = match acl.pattern.resource {
        ResourceType::Topic => format!("--topic {name}"),
        ResourceType::Group => format!("--group {name}"),
        ResourceType::TransactionalId => format!("--transactional-id {name}"),
        ResourceType::Cluster => "--cluster".to_owned(),
    };
    let pattern = match acl.pattern.kind {
        PatternType::Literal => "",
        PatternType::Prefixed => " --resource-pattern-type prefixed",
    };
    format!(
        " {action} --{permission}-principal {} --operation {:?} {resource}{pattern}",
        quote(&acl.principal),
        acl.operation
    )
}

/// The command with which its owner ends a fault. It restarts nothing that works.
pub(super) fn repair(
    property: &Property,
    value: &Value,
    healthy: &Value,
    config: &Config,
) -> Option<String> {
    let name = |it| host(it, config);
    Some(match (property, value, healthy) {
        (&Property::Disk(it), ..) => format!("disk heal {}", name(Peer::Broker(it))),
        (&Property::DiskSize(it), _, Value::Number(bytes)) => {
            format!("disk resize {} {bytes}B", name(Peer::Broker(it)))
        }
        (&Property::RequestTime(it), ..) => format!("broker slow {} 0s", name(Peer::Broker(it))),
        (&Property::Link(a, b), ..) => format!("link heal {} {}", name(a), name(b)),
        (&Property::IdleTimeout(a, b), ..) => {
            format!("link idle-timeout {} {} none", name(a), name(b))
        }
        (Property::Address(Address::Bootstrap, _), ..) => "address heal bootstrap".to_owned(),
        (&Property::Address(Address::Advertised(it), _), ..) => {
            format!("address heal {}", name(Peer::Broker(it)))
        }
        (&Property::Scrapes(it), ..) => format!("scrape heal {}", name(it)),
        (&Property::Process(it @ Peer::Broker(_)), Value::Hung, _) => {
            format!("broker resume {}", name(it))
        }
        (&Property::Process(it @ Peer::Broker(_)), ..) => format!("broker start {}", name(it)),
        // It may have been replaced, and would then fence its successor.
        (Property::Process(Peer::Producer(_)), Value::Stopped, _) => return None,
        (&Property::Setting(PropertyOwner::Host(it @ Peer::Producer(_)), _), _, Value::Rate(_)) => {
            format!("rate {} {}", name(it), argument(healthy, config))
        }
        _ => return undo(property, healthy, Form::Plain, config),
    })
}

/// What a disruptive command did, in the past tense.
pub(super) fn action(
    meaning: &Meaning,
    of: PropertyOwner,
    out_of_sync: &[BrokerIndex],
    config: &Config,
) -> String {
    let owner = part(of, config);
    let mut others = out_of_sync
        .iter()
        .map(|&it| PropertyOwner::Host(Peer::Broker(it)))
        .filter(|it| *it != of);
    let overlap = match (of, others.next(), others.count()) {
        (PropertyOwner::Host(Peer::Broker(_)), Some(other), 0) => {
            format!(" while {} was down or out of sync", part(other, config))
        }
        (PropertyOwner::Host(Peer::Broker(_)), Some(_), more) => {
            format!(" while {} other brokers were down or out of sync", more + 1)
        }
        _ => String::new(),
    };
    match meaning.verb {
        _ if meaning.leaves_running() == Some(false) => format!("{owner} was stopped{overlap}"),
        Verb::RestartBroker | Verb::RestartClient => format!("{owner} was restarted{overlap}"),
        Verb::Deploy => format!("{owner} was redeployed"),
        Verb::CloneProducer => format!("another instance of {owner} was started"),
        Verb::ResetOffsets => format!("the offsets of {owner} were reset"),
        Verb::DeleteOffsets | Verb::DeleteGroup => format!("the offsets of {owner} were deleted"),
        Verb::Credentials(_) | Verb::Certificate(_) => "valid credentials were replaced".to_owned(),
        Verb::ElectLeaders => "an unclean election was requested".to_owned(),
        Verb::AbortTransaction | Verb::ForceTerminate => "a transaction was aborted".to_owned(),
        Verb::Reassign => "partitions were reassigned".to_owned(),
        Verb::RemoveAcls => "ACLs were removed".to_owned(),
        _ => "a topic was changed".to_owned(),
    }
}

/// The commands that make a group read the records that it has skipped.
pub(super) fn rewind(group: GroupIndex, simulation: &Simulation) -> Vec<String> {
    let config = simulation.config();
    let name = host(Peer::Group(group), config);
    let mut commands = vec![format!("consumer close {name}")];
    for partition in simulation.partitions() {
        let Some(covered) = simulation.covered_by(group, partition) else {
            continue;
        };
        let first_skipped = simulation.skipped(group, partition).ranges().next();
        let offset = first_skipped.map_or(covered.next, |it| it.start);
        let TopicPartition { topic, number } = partition.name();
        let scope = format!(
            "--group {name} --topic {}:{number}",
            config.topic_name(topic)
        );
        commands.push(format!(
            "{} --reset-offsets {scope} --to-offset {offset} --execute",
            Form::Shell.tool("consumer-groups")
        ));
    }
    commands.push(format!("consumer restart {name}"));
    commands
}

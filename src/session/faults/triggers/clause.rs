//! Words a fault or a command as a clause, such as `broker 2 is killed`.

use super::rate;
use crate::command::roles::{Role, any_in_command};
use crate::compact::push_new;
use crate::insight::observation::events::message::count;
use crate::insight::observation::names;
use crate::kafka::config::shown;
use crate::kafka::quota::QuotaName;
use crate::remedy::Remedy;
use crate::session::faults::Fault;
use crate::sim::Simulation;
use crate::sim::command::deploy::{ApplicationChanges, Deploy};
use crate::sim::command::{BrokerFault, Command, ConsumerFault, LinkFault, ProducerFault};
use crate::sim::config::{Config, Peer};
use crate::text::number;
use crate::text::strings::listed;

/// The most subjects that a sentence names.
const SUBJECTS_MAX: usize = 3;
/// A longer command is named by its first words.
const LINE_CHARS_MAX: usize = 80;

/// What a fault's resolved commands do to their subjects, or else its command.
pub(super) fn of(fault: &Fault, commands: &[Command], simulation: &Simulation) -> String {
    let clause = match commands {
        _ if fault.is_roll() => Some("a rolling restart of the brokers begins".to_owned()),
        _ if fault.repair() == Remedy::RemoveDenial => Some("a new ACL denies access".to_owned()),
        _ if fault.repair() == Remedy::GrantAccess => {
            Some("an ACL that allowed access is removed".to_owned())
        }
        [Command::Deploy(deploy)] => of_deploy(deploy, simulation),
        [quota @ Command::SetQuota { .. }] => of_quota(quota),
        [Command::SetTopic { topic, changes }] => settings(changes).map(|it| {
            format!(
                "topic `{}` gets {it}",
                names::topic(simulation.config(), *topic)
            )
        }),
        [Command::CloneProducer { original, .. }] => {
            let name = names::producer(simulation.config(), *original);
            Some(format!(
                "a second copy of `{name}` starts, with the same settings"
            ))
        }
        [Command::KillCoordinator(kill)] => Some(format!(
            "the broker that coordinates `{}` is killed",
            names::shown(&kill.transactional_id)
        )),
        [Command::Link(..), ..] => of_links(commands, simulation),
        [Command::Producer(..) | Command::SetRate { .. }, ..] => of_producers(commands, simulation),
        _ => of_subjects(commands, role(&fault.line), simulation.config()),
    };

    clause.unwrap_or_else(|| match command(fault) {
        line if fault.is_deploy() => format!("a deploy goes out: {line}"),
        line if fault.is_setting() => format!("a setting is changed: {line}"),
        line => format!("the next step is {line}"),
    })
}

/// A few names, or the first and the number of the others.
fn some_of(names: &[String]) -> String {
    let names: Vec<_> = names.iter().map(String::as_str).collect();
    match names[..] {
        [first, ..] if SUBJECTS_MAX < names.len() => {
            format!("{first} and {} more", names.len() - 1)
        }
        _ => listed(&names, "and"),
    }
}

/// Distinct hosts. A whole service or cluster is named once.
fn hosts(peers: &[Peer], simulation: &Simulation) -> String {
    let config = simulation.config();
    let mut brokers = config.broker_indices();
    if peers.len() > 1 && brokers.all(|it| peers.contains(&Peer::Broker(it))) {
        return "all brokers".to_owned();
    }
    let id = |peer: &Peer| match *peer {
        Peer::Broker(broker) => Some(names::broker(config, broker)),
        _ => None,
    };
    if let Some(ids @ [_, _, ..]) = peers.iter().map(id).collect::<Option<Vec<_>>>().as_deref() {
        return format!("brokers {}", some_of(ids));
    }

    let mut all = Vec::new();
    for &peer in peers {
        let name = match peer {
            Peer::Producer(index) => {
                let service = names::service_of(simulation, index);
                let is_own = |it: &_| names::service_of(simulation, *it) == service;
                let mut instances = config.producer_indices().filter(is_own);
                if peers.len() > 1 && instances.all(|it| peers.contains(&Peer::Producer(it))) {
                    format!("all instances of `{service}`")
                } else {
                    format!("`{}`", names::producer(config, index))
                }
            }
            Peer::Group(index) => format!("`{}`", names::group(config, index)),
            other => names::peer(config, other),
        };
        push_new(&mut all, name);
    }
    some_of(&all)
}

fn of_links(commands: &[Command], simulation: &Simulation) -> Option<String> {
    let mut ends = [Vec::new(), Vec::new()];
    let mut states = Vec::new();
    for command in commands {
        let Command::Link(one, other, fault) = *command else {
            return None;
        };
        push_new(&mut ends[0], one);
        push_new(&mut ends[1], other);
        push_new(&mut states, link_state(fault)?);
    }
    let [state] = &states[..] else {
        return None;
    };

    let names = ends.map(|it| (!it.contains(&Peer::Any)).then(|| hosts(&it, simulation)));
    Some(match names {
        [Some(one), Some(other)] if commands.len() == 1 => {
            format!("the link between {one} and {other} is {state}")
        }
        [Some(one), Some(other)] => format!("the links between {one} and {other} are {state}"),
        [Some(one), None] | [None, Some(one)] => format!("every link of {one} is {state}"),
        [None, None] => format!("every link is {state}"),
    })
}

/// A command to a producer, or to each instance of a service.
fn of_producers(commands: &[Command], simulation: &Simulation) -> Option<String> {
    let peer = |command: &Command| match *command {
        Command::Producer(producer, _) | Command::SetRate { producer, .. } => {
            Some(Peer::Producer(producer))
        }
        _ => None,
    };
    let peers: Vec<_> = commands.iter().map(peer).collect::<Option<_>>()?;
    let subject = hosts(&peers, simulation);

    Some(match (&commands[0], peers.len()) {
        (&Command::Producer(_, fault), 1) => {
            format!("producer {subject} is {}", producer_state(fault))
        }
        (&Command::Producer(_, fault), _) => {
            format!("{subject} are {}", producer_state(fault))
        }
        (
            &Command::SetRate {
                micro_records_per_second: new,
                ..
            },
            count,
        ) => {
            let total = rate(new.saturating_mul(count as u64));
            if count == 1 {
                format!("{subject} now sends {total}")
            } else {
                format!("{subject} now send {total} together")
            }
        }
        _ => return None,
    })
}

/// The settings, without secrets; `None` if there is none, or one is removed.
fn settings(changes: &[(String, Option<String>)]) -> Option<String> {
    let setting = |(key, value): &(String, Option<String>)| {
        Some(format!("`{key}={}`", shown(key, value.as_ref()?)))
    };
    let all: Vec<_> = changes.iter().map(setting).collect::<Option<_>>()?;
    (!all.is_empty()).then(|| some_of(&all))
}

/// `None` for a deploy whose changes are clearest as its command.
fn of_deploy(deploy: &Deploy, simulation: &Simulation) -> Option<String> {
    let subject = hosts(&deploy.target.hosts(), simulation);
    if let Some(members) = deploy.application.members.filter(|_| deploy.only_scales()) {
        let members = count(members.into(), "consumer");
        return Some(format!("{subject} is scaled to {members}"));
    }

    let application = deploy.application;
    let told = ApplicationChanges {
        record_size: application.record_size,
        callback_time: application.callback_time,
        ..ApplicationChanges::default()
    };
    let has_settings = !deploy.settings.is_empty();
    let settings = settings(&deploy.settings);
    if application != told || settings.is_some() != has_settings {
        return None;
    }

    let size = told.record_size.map(|it| number::bytes(it.into()));
    let time = told.callback_time.map(number::span);
    let changes = [
        settings.map(|it| format!("sets {it}")),
        size.map(|it| format!("makes each record {it}")),
        time.map(|it| format!("makes each delivery callback take {it}")),
    ];
    let changes: Vec<_> = changes.into_iter().flatten().collect();
    (!changes.is_empty()).then(|| format!("a deploy to {subject} {}", some_of(&changes)))
}

/// What a command calls its broker, if it names one by a role.
fn role(line: &str) -> Option<&'static str> {
    if any_in_command(line, |it| matches!(it, Role::TransactionCoordinator(_))) {
        Some("the transaction coordinator")
    } else if any_in_command(line, |it| matches!(it, Role::Coordinator(_))) {
        Some("the coordinator")
    } else {
        any_in_command(line, |it| matches!(it, Role::Leader(_))).then_some("the leader")
    }
}

fn of_quota(command: &Command) -> Option<String> {
    let Command::SetQuota {
        entity,
        producer_byte_rate: Some(limit),
    } = command
    else {
        return None;
    };
    let subject = match (&entity.user, &entity.client_id) {
        (_, Some(QuotaName::Of(id))) => format!("client `{id}`"),
        (Some(QuotaName::Of(user)), _) => format!("user `{user}`"),
        _ => "every client".to_owned(),
    };
    let limit = number::byte_rate(*limit as f64);
    Some(format!("{subject} gets a quota of {limit} for each broker"))
}

/// The subjects of the commands, if all do the same.
fn of_subjects(commands: &[Command], role: Option<&str>, config: &Config) -> Option<String> {
    let mut subjects = Vec::new();
    let mut states = Vec::new();
    for command in commands {
        let (subject, state) = parts(command, config)?;
        push_new(&mut subjects, subject);
        push_new(&mut states, state);
    }

    match (&subjects[..], &states[..]) {
        ([subject], [state]) => Some(match role {
            Some(role) => format!("{subject}, {role}, is {state}"),
            None => format!("{subject} is {state}"),
        }),
        (_, [state]) => Some(format!("{} are {state}", some_of(&subjects))),
        _ => None,
    }
}

fn command(fault: &Fault) -> String {
    fault.name(|line| {
        let words = if line.len() > LINE_CHARS_MAX {
            3
        } else {
            usize::MAX
        };
        let words: Vec<_> = line.split(' ').take(words).collect();
        format!("`{}`", words.join(" "))
    })
}

/// A subject and what is done to it, such as `broker 2` and `killed`.
fn parts(command: &Command, config: &Config) -> Option<(String, String)> {
    let broker = |index| format!("broker {}", names::broker(config, index));
    Some(match *command {
        Command::RestartBroker(index) | Command::Roll(index) => {
            (broker(index), "restarted".to_owned())
        }
        Command::Broker(index, fault) => of_broker(broker(index), fault)?,
        Command::Group(index, fault) => {
            let group = format!("consumer group `{}`", names::group(config, index));
            (group, consumer_state(fault))
        }
        Command::Consumer(index, fault) => {
            let consumer = format!("consumer `{}`", names::consumer(config, index));
            (consumer, consumer_state(fault))
        }
        Command::AddPartitions { topic, partitions } => (
            format!("topic `{}`", names::topic(config, topic)),
            format!("grown to {partitions} partitions"),
        ),
        _ => return None,
    })
}

fn of_broker(broker: String, fault: BrokerFault) -> Option<(String, String)> {
    let disk = format!("the disk of {broker}");
    Some(match fault {
        BrokerFault::Kill { .. } => (broker, "killed".to_owned()),
        BrokerFault::Stop => (broker, "shut down".to_owned()),
        BrokerFault::Pause => (broker, "frozen, as in a long GC pause".to_owned()),
        BrokerFault::Fence => (broker, "fenced".to_owned()),
        BrokerFault::Slow(span) => (
            broker,
            format!("slowed by {} a request", number::span(span)),
        ),
        BrokerFault::DiskFull => (disk, "full".to_owned()),
        BrokerFault::DiskRate(Some(rate)) => (
            disk,
            format!("slowed to {}", number::byte_rate(rate as f64)),
        ),
        _ => return None,
    })
}

const fn producer_state(fault: ProducerFault) -> &'static str {
    match fault {
        ProducerFault::Pause => "paused",
        ProducerFault::Crash => "killed",
        ProducerFault::Resume => "resumed",
        ProducerFault::Restart => "restarted",
    }
}

fn link_state(fault: LinkFault) -> Option<String> {
    Some(match fault {
        LinkFault::Cut => "cut".to_owned(),
        LinkFault::Refuse => "refusing connections".to_owned(),
        LinkFault::Reset => "reset".to_owned(),
        LinkFault::Loss(_) => "losing packets".to_owned(),
        LinkFault::Delay(span) => format!("delayed by {}", number::span(span)),
        LinkFault::Limit(Some(bytes)) => format!("limited to {}", number::byte_rate(bytes as f64)),
        LinkFault::Limit(None) | LinkFault::Heal => return None,
    })
}

fn consumer_state(fault: ConsumerFault) -> String {
    let state = match fault {
        ConsumerFault::Pause => "paused",
        ConsumerFault::Resume => "resumed",
        ConsumerFault::Crash => "killed",
        ConsumerFault::Restart => "restarted",
        ConsumerFault::Close => "closed",
    };
    state.to_owned()
}

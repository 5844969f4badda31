//! What can start an incident, in the sentences of a demo's captions: a fault, a command, a burst,
//! a hot key or a service that starts late.

use super::Fault;
use super::changes::LoadStep;
use crate::compact::{Sort, push_new};
use crate::insight::load_scale::scheduled_rate;
use crate::insight::names;
use crate::session::Session;
use crate::sim::command::operation::Step;
use crate::sim::command::{BrokerFault, Command, ConsumerFault, LinkFault, ProducerFault};
use crate::sim::config::{Config, Peer, RATE_MAX};
use crate::sim::time::{SimSpan, SimTime};
use crate::text::number;
use crate::text::strings::listed;

/// The most subjects that a sentence names.
const SUBJECTS_MAX: usize = 3;
/// A longer command is named by its first words.
const LINE_CHARS_MAX: usize = 80;
const JOINT_CHARS_MAX: usize = 120;

#[derive(Clone, Debug, PartialEq)]
pub(crate) struct Trigger {
    pub(crate) at: SimTime,
    /// When a fault or a burst is over.
    pub(crate) end: Option<SimTime>,
    /// Without its capital and its full stop. It is not escaped.
    pub(crate) clause: String,
    pub(crate) kind: Kind,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Kind {
    Fault,
    /// A command that breaks nothing, or more load.
    Change,
    /// Less load.
    Relief,
}

impl Session {
    /// The triggers so far, in time order.
    pub(crate) fn triggers(&self) -> Vec<Trigger> {
        let config = self.simulation.config();
        let of_fault = |fault: &Fault| Trigger {
            at: fault.at,
            end: fault.end,
            clause: clause(fault, config),
            kind: if self.change_of(fault).is_fault {
                Kind::Fault
            } else {
                Kind::Change
            },
        };

        let mut triggers: Vec<_> = self.applied_faults().iter().map(of_fault).collect();
        let steps = self.load_steps();
        let past = steps.iter().filter(|it| it.at <= self.now());
        triggers.extend(past.map(|it| of_load(it, config)));
        triggers.stable_sort_by_key(|it| it.at);

        // Like triggers that come together are told together.
        triggers.dedup_by(|next, first| {
            let is_joint = (next.at, next.end, next.kind) == (first.at, first.end, first.kind)
                && first.clause.len() + next.clause.len() < JOINT_CHARS_MAX;
            if is_joint {
                first.clause = format!("{}, and {}", first.clause, next.clause);
            }
            is_joint
        });
        triggers
    }
}

/// `1,500 records/s`, or that there is no limit.
fn rate(micro_records_per_second: u64) -> String {
    if RATE_MAX * 1_000_000 <= micro_records_per_second {
        return "as many records as possible".to_owned();
    }
    number::records_per_second(micro_records_per_second as f64 / 1e6)
}

fn of_load(step: &LoadStep<'_>, config: &Config) -> Trigger {
    let service = if step.service == step.producer.name {
        format!("`{}`", step.service)
    } else {
        format!("each instance of `{}`", step.service)
    };
    let topic = step.load.topic;
    let trigger = |kind, clause| Trigger {
        at: step.at,
        end: None,
        clause,
        kind,
    };
    let Some([old, new]) = step.rates else {
        let rate = scheduled_rate(step.load, true)
            .map_or_else(|| rate(u64::MAX), number::records_per_second);
        let topic = names::topic(config, topic);
        return trigger(
            Kind::Change,
            format!("{service} starts, and sends {rate} to `{topic}`"),
        );
    };

    let [before, after] = [old, new].map(|it| it.micro_records_per_second);
    let kind = if after < before {
        Kind::Relief
    } else {
        Kind::Change
    };
    let clause = match step.key() {
        Some(key) if after == 0 => format!("the traffic of key `{}` stops", names::key(key)),
        Some(key) => {
            let client = &step.producer.client;
            let number = client.partition_of_key(key, config.partitions_of(topic));
            let topic = names::topic(config, topic);
            let target =
                number.map(|it| format!(", all of which hash to partition `{topic}-{it}`"));
            let target = target.unwrap_or_default();
            format!("key `{}` now gets {}{target}", names::key(key), rate(after))
        }
        None if after == 0 => format!("this load of {service} stops"),
        None if before == 0 => format!("{service} gets a new load of {}", rate(after)),
        None => {
            let verb = match (kind, new.ramp == SimSpan::ZERO) {
                (Kind::Relief, _) => "falls",
                (_, true) => "jumps",
                (_, false) => "begins to climb",
            };
            let from = number::signed_count(before as f64 / 1e6);
            format!(
                "the load of {service} {verb} from {from} to {}",
                rate(after)
            )
        }
    };
    trigger(kind, clause)
}

/// The subjects of a fault's steps, if they all do the same, and otherwise its command.
fn clause(fault: &Fault, config: &Config) -> String {
    if fault.is_roll() {
        return "a rolling restart of the brokers begins".to_owned();
    }
    let parts: Option<Vec<_>> = fault.steps().iter().map(|it| parts(it, config)).collect();
    let parts = parts.unwrap_or_default();

    let mut subjects = Vec::new();
    for (subject, _) in &parts {
        push_new(&mut subjects, subject.as_str());
    }
    match (&parts[..], subjects.len()) {
        ([(_, state), rest @ ..], count) if rest.iter().all(|it| it.1 == *state) => match count {
            1 => format!("{} is {state}", subjects[0]),
            2..=SUBJECTS_MAX => format!("{} are {state}", listed(&subjects, "and")),
            _ => format!("{} and {} more are {state}", subjects[0], count - 1),
        },
        _ if fault.is_deploy() => format!("a deploy goes out: {}", command(fault)),
        _ if fault.is_setting() => format!("a setting is changed: {}", command(fault)),
        _ => format!("the next event is {}", command(fault)),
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
fn parts(step: &Step, config: &Config) -> Option<(String, String)> {
    let broker = |index| format!("broker {}", names::broker(config, index));
    let producer = |index| format!("`{}`", names::producer(config, index));

    Some(match *step {
        Step::Restart(index) | Step::Roll(index) => (broker(index), "restarted".to_owned()),
        Step::Command(Command::Broker(index, fault)) => of_broker(broker(index), fault)?,
        Step::Command(Command::Link(a, b, fault)) => (link(a, b, config), link_state(fault)?),
        Step::Command(Command::Producer(index, fault)) => {
            let state = match fault {
                ProducerFault::Pause => "paused",
                ProducerFault::Crash => "killed",
                ProducerFault::Resume => "resumed",
                ProducerFault::Restart => "restarted",
            };
            (format!("producer {}", producer(index)), state.to_owned())
        }
        Step::Command(Command::Group(index, fault)) => {
            let group = format!("consumer group `{}`", names::group(config, index));
            (group, consumer_state(fault))
        }
        Step::Command(Command::Consumer(index, fault)) => {
            let consumer = format!("consumer `{}`", names::consumer(config, index));
            (consumer, consumer_state(fault))
        }
        Step::Command(Command::SetRate {
            producer: index,
            micro_records_per_second,
        }) => (
            format!("the load of {}", producer(index)),
            format!("now {}", rate(micro_records_per_second)),
        ),
        Step::Command(Command::AddPartitions { topic, partitions }) => (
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

fn link(a: Peer, b: Peer, config: &Config) -> String {
    let name = |peer| match peer {
        Peer::Any => None,
        Peer::Producer(index) => Some(format!("`{}`", names::producer(config, index))),
        other => Some(names::peer(config, other)),
    };
    match (name(a), name(b)) {
        (Some(a), Some(b)) => format!("the link between {a} and {b}"),
        (Some(one), None) | (None, Some(one)) => format!("every link of {one}"),
        (None, None) => "every link".to_owned(),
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

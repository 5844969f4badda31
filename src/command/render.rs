//! Renders a simulation command as its canonical command line: the inverse of parsing.

use crate::kafka::config::shown;
use crate::sim::command::{
    BrokerFault, Command, ConsumerFault, CoordinatorKill, Inquiry, LinkFault, ProducerFault,
};

use super::names::Names;
use super::tools::configs::{self, brokers};
use super::tools::reassign_partitions::{self, proposal};
use super::tools::topics::{self, create};
use super::tools::{consumer_groups, get_offsets, leader_election, query, transactions};
use super::units::{show_byte_rate, show_duration, show_millionths};

/// The canonical line of this command; `None` if only its operation has one.
#[expect(clippy::too_many_lines, reason = "one exhaustive match")]
pub fn render(command: &Command, names: &Names) -> Option<String> {
    Some(match command {
        Command::Broker(broker, fault) => broker_line(&names.broker_name(*broker), *fault),
        Command::KillCoordinator(kill) => coordinator_line(kill),
        Command::Link(a, b, fault) => {
            let ends = format!("{} {}", names.peer_name(*a), names.peer_name(*b));
            link_line(&ends, *fault)
        }
        Command::SwallowResponses { broker, count } => {
            format!(
                "responses swallow {} --count {count}",
                names.broker_name(*broker)
            )
        }
        Command::Inject {
            error,
            partition,
            count,
        } => format!(
            "inject {} --partition {} --count {count}",
            error.name(),
            names.partition_name(*partition)
        ),
        Command::Inquire(inquiry) => inquiry_line(inquiry, names),
        Command::CreateTopic(new) => create::create_line(new, names),
        Command::DeleteTopic(name, if_needless) => create::delete_line(name, *if_needless),
        Command::AddPartitions { topic, partitions } => {
            topics::alter_line(*topic, *partitions, names)
        }
        Command::PlacePartitions { topic, replicas } => {
            topics::assign_line(*topic, replicas, names)
        }
        Command::ElectLeaders {
            election,
            partition,
        } => leader_election::line(*election, *partition, names),
        Command::Reassign(reassign) => reassign_partitions::line(reassign, names),
        Command::AbortTransaction(abort) => transactions::abort_line(abort, names),
        Command::ForceTerminate(id) => transactions::terminate_line(id),
        Command::ResetOffsets(reset) => consumer_groups::reset_line(reset, names),
        Command::DeleteOffsets { group, scope } => {
            consumer_groups::delete_offsets_line(*group, scope, names)
        }
        Command::DeleteGroup(group) => consumer_groups::delete_line(*group, names),
        Command::SetBroker { broker, changes } => {
            configs::alter_line(&brokers::flags(&[*broker], names), changes)
        }
        Command::SetTopic { topic, changes } => {
            configs::alter_line(&configs::topic_flag(*topic, names), changes)
        }
        Command::SetQuota {
            entity,
            producer_byte_rate,
        } => configs::quota_line(entity, *producer_byte_rate),
        Command::CloneProducer { original, .. } => {
            format!("producer clone {}", names.producer_name(*original))
        }
        Command::Follow { key, record } => follow_line(key, *record),
        Command::Producer(producer, fault) => producer_line(*fault, names.producer_name(*producer)),
        Command::Consumer(consumer, fault) => {
            consumer_line(*fault, &names.consumer_name(*consumer))
        }
        Command::Group(group, fault) => consumer_line(*fault, names.group_name(*group)),
        Command::SetConsumerRate {
            group,
            micro_records_per_second,
        } => format!(
            "consumer rate {} {}",
            names.group_name(*group),
            show_millionths(*micro_records_per_second)
        ),
        Command::SetClient {
            producer,
            key,
            value,
        } => client_line(names.producer_name(*producer), key, shown(key, value)),
        Command::SetRate {
            producer,
            micro_records_per_second,
        } => format!(
            "rate {} {}",
            names.producer_name(*producer),
            show_millionths(*micro_records_per_second)
        ),
        _ => return None,
    })
}

fn follow_line(key: &str, record: Option<u32>) -> String {
    let record = record.map_or_else(String::new, |record| format!(" --record {record}"));
    format!("follow{record} {}", operand(key))
}

fn inquiry_line(inquiry: &Inquiry, names: &Names) -> String {
    match inquiry {
        Inquiry::ListTopics => topics::LIST_LINE.to_owned(),
        Inquiry::DescribeTopics(topic) => topics::describe_line(*topic, None, names),
        Inquiry::FilterTopics(topic, filter) => topics::describe_line(*topic, Some(*filter), names),
        Inquiry::ProposeMoves {
            topics,
            brokers,
            is_rack_aware,
        } => proposal::line(topics, brokers, *is_rack_aware, names),
        Inquiry::ListReassignments => reassign_partitions::LIST_LINE.to_owned(),
        Inquiry::DescribeTopicConfigs(topic) => {
            configs::describe_line(&configs::topic_flag(*topic, names))
        }
        Inquiry::DescribeQuotas(entity) => configs::describe_line(&configs::entity_flags(entity)),
        Inquiry::DescribeBrokerConfigs(brokers) => {
            configs::describe_line(&brokers::flags(brokers, names))
        }
        Inquiry::Transactions(inquiry) => transactions::line(inquiry, names),
        Inquiry::Groups(inquiry) => consumer_groups::line(inquiry, names),
        Inquiry::Inspect(inspection) => query::of(inspection).line(names),
        Inquiry::Offsets(inquiry) => get_offsets::line(inquiry, names),
    }
}

fn producer_line(fault: ProducerFault, name: &str) -> String {
    let verb = match fault {
        ProducerFault::Pause => "pause",
        ProducerFault::Resume => "resume",
        ProducerFault::Crash => "crash",
        ProducerFault::Restart => "restart",
    };
    format!("producer {verb} {name}")
}

fn consumer_line(fault: ConsumerFault, name: &str) -> String {
    let verb = match fault {
        ConsumerFault::Pause => "pause",
        ConsumerFault::Resume => "resume",
        ConsumerFault::Crash => "crash",
        ConsumerFault::Restart => "restart",
        ConsumerFault::Close => "close",
    };
    format!("consumer {verb} {name}")
}

fn broker_line(broker: &str, fault: BrokerFault) -> String {
    match fault {
        BrokerFault::Kill {
            lose_tail_records: 0,
        } => format!("broker kill {broker}"),
        BrokerFault::Kill { lose_tail_records } => {
            format!("broker kill {broker} --lose-tail {lose_tail_records}")
        }
        BrokerFault::Stop => format!("broker stop {broker}"),
        BrokerFault::Start => format!("broker start {broker}"),
        BrokerFault::Pause => format!("broker pause {broker}"),
        BrokerFault::Resume => format!("broker resume {broker}"),
        BrokerFault::Slow(by) => format!("broker slow {broker} {}", show_duration(by)),
        BrokerFault::Fence => format!("broker fence {broker}"),
        BrokerFault::DiskRate(rate) => format!("disk slow {broker} {}", limit(rate)),
        BrokerFault::DiskFull => format!("disk full {broker}"),
        BrokerFault::DiskHeal => format!("disk heal {broker}"),
    }
}

fn coordinator_line(kill: &CoordinatorKill) -> String {
    let tail = match kill.lose_tail_records {
        0 => String::new(),
        records => format!(" --lose-tail {records}"),
    };
    format!("coordinator kill{tail} {}", operand(&kill.transactional_id))
}

fn link_line(ends: &str, fault: LinkFault) -> String {
    match fault {
        LinkFault::Cut => format!("link cut {ends}"),
        LinkFault::Refuse => format!("link refuse {ends}"),
        LinkFault::Reset => format!("link reset {ends}"),
        LinkFault::Heal => format!("link heal {ends}"),
        LinkFault::Delay(by) => format!("link delay {ends} {}", show_duration(by)),
        LinkFault::Limit(rate) => format!("link limit {ends} {}", limit(rate)),
        LinkFault::Loss(ppm) => format!("link loss {ends} {}", show_millionths(u64::from(ppm))),
    }
}

fn limit(rate: Option<u64>) -> String {
    rate.map_or_else(|| "none".to_owned(), show_byte_rate)
}

/// Quotes a key or id, and precedes it with `--` if it looks like a flag.
fn operand(word: &str) -> String {
    let dashes = if word.starts_with('-') { "-- " } else { "" };
    format!("{dashes}{}", shell_words::quote(word))
}

fn client_line(producer: &str, key: &str, value: &str) -> String {
    let setting = format!("{key}={value}");
    format!("set producer {producer} {}", shell_words::quote(&setting))
}

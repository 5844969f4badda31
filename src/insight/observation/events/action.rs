//! The event messages for injected faults and operator commands, such as `broker 1 killed`.

use super::message;
use crate::insight::observation::names;
use crate::kafka::config::shown;
use crate::kafka::quota::{QuotaEntity, QuotaName};
use crate::sim::command::{
    BrokerFault, Command, ConsumerFault, CoordinatorKill, ElectionType, GroupsInquiry,
    HangingScope, Inquiry, Inspection, LinkFault, ProducerFault, Reassign, ResetTo, TopicFilter,
    TransactionToAbort, TransactionsInquiry,
};
use crate::sim::config::{Config, Peer};
use crate::sim::time::SimSpan;
use crate::text::number::{self, plural};

/// Describes `command`, without a full stop; `None` if its line describes it.
#[expect(clippy::too_many_lines, reason = "one exhaustive match")]
pub fn words(command: &Command, config: &Config) -> Option<String> {
    let producer_name = |index: &_| names::producer(config, *index);
    let group_name = |index: &_| names::group(config, *index);
    let topic_name = |index: &_| names::topic(config, *index);
    let broker_name = |index: &_| format!("broker {}", names::broker(config, *index));
    Some(match command {
        Command::Broker(broker, fault) => {
            format!("{} {}", broker_name(broker), broker_fault(*fault))
        }
        Command::KillCoordinator(kill) => coordinator_kill(kill, config),
        Command::Link(a, b, fault) => link(&link_fault(*fault), *a, *b, config),
        Command::SwallowResponses { broker, count } => format!(
            "dropping the next {} from {} to producers",
            message::count(u64::from(*count), "response"),
            broker_name(broker)
        ),
        Command::Inject {
            error,
            partition,
            count,
        } => format!(
            "{} injected for the next {count} {} on {}",
            error.name(),
            plural(*count, "batch", "batches"),
            names::topic_partition(config, *partition)
        ),
        Command::Producer(producer, fault) => format!(
            "{} producer `{}`",
            producer_fault(*fault),
            producer_name(producer)
        ),
        Command::CloneProducer { original, clone } => {
            let original = producer_name(original);
            let clone = config.producers.get(clone.index());
            let clone = clone.map_or_else(|| config.name_of_clone(original), |it| it.name.clone());
            format!("cloned producer `{original}` as `{clone}`")
        }
        Command::SetClient {
            producer,
            key,
            value,
        } => format!(
            "set {key}={} on producer `{}`",
            shown(key, value),
            producer_name(producer)
        ),
        Command::SetRate {
            producer,
            micro_records_per_second,
        } => format!(
            "send rate set to {} records/s on producer `{}`",
            *micro_records_per_second as f64 / 1e6,
            producer_name(producer)
        ),
        Command::Consumer(consumer, fault) => format!(
            "{} consumer `{}`",
            consumer_fault(*fault),
            names::consumer(config, *consumer)
        ),
        Command::Group(group, fault) => format!(
            "{} all members of group `{}`",
            consumer_fault(*fault),
            group_name(group)
        ),
        Command::SetConsumerRate {
            group,
            micro_records_per_second,
        } => format!(
            "processing rate set to {} records/s per member of group `{}`",
            *micro_records_per_second as f64 / 1e6,
            group_name(group)
        ),
        Command::CreateTopic(new) => format!("operator created topic {}", new.name),
        Command::DeleteTopic(name, _) => format!("operator deleted topic {}", names::shown(name)),
        Command::AddPartitions { topic, partitions } => format!(
            "partition count set to {partitions} on {}",
            topic_name(topic)
        ),
        Command::PlacePartitions { topic, replicas } => format!(
            "partition count set to {} on {}",
            replicas.len(),
            topic_name(topic)
        ),
        Command::Inquire(inquiry) => format!("operator ran {}", query(inquiry, config)),
        Command::ElectLeaders {
            election,
            partition,
        } => {
            let kind = match election {
                ElectionType::Preferred => "preferred",
                ElectionType::Unclean => "unclean",
            };
            let scope = partition.map_or_else(
                || "all partitions".to_owned(),
                |name| names::topic_partition(config, name),
            );
            format!("{kind} leader election requested for {scope}")
        }
        Command::Reassign(reassign) => reassignment(reassign, config),
        Command::AbortTransaction(abort) => {
            let transaction = match abort.which {
                TransactionToAbort::StartOffset(offset) => format!("starting at offset {offset}"),
                TransactionToAbort::Producer((id, epoch), _) => {
                    format!("of producer id {id}, epoch {epoch}")
                }
            };
            let partition = names::topic_partition(config, abort.partition);
            format!("operator aborted the transaction {transaction} on {partition}")
        }
        Command::ForceTerminate(id) => format!(
            "operator ran forceTerminateTransaction for `{}`",
            names::shown(id)
        ),
        Command::Follow { key, .. } => format!("operator traced key {}", names::shown(key)),
        Command::ResetOffsets(reset) => {
            let change = match reset.to {
                ResetTo::Earliest => "reset to earliest".to_owned(),
                ResetTo::Latest => "reset to latest".to_owned(),
                ResetTo::Current => "reset to current".to_owned(),
                ResetTo::ShiftBy(by) => format!("shifted by {by}"),
                ResetTo::Offset(offset) => format!("reset to {offset}"),
            };
            format!("offsets {change} for group `{}`", group_name(&reset.group))
        }
        Command::DeleteOffsets { group, .. } => {
            format!("offsets deleted for group `{}`", group_name(group))
        }
        Command::DeleteGroup(group) => format!("operator deleted group `{}`", group_name(group)),
        Command::SetQuota {
            entity,
            producer_byte_rate,
        } => match producer_byte_rate {
            Some(rate) => format!("set producer_byte_rate={rate} for {}", quota_entity(entity)),
            None => format!("removed producer_byte_rate for {}", quota_entity(entity)),
        },
        Command::SetTopic { topic, changes } => {
            config_changes(changes, &format!("topic {}", topic_name(topic)))
        }
        Command::SetBroker { broker, changes } => match broker {
            Some(broker) => config_changes(changes, &broker_name(broker)),
            None => config_changes(changes, "all brokers"),
        },
        _ => return None,
    })
}

/// A change to a link, followed by its two ends.
pub(crate) fn link(change: &str, a: Peer, b: Peer, config: &Config) -> String {
    let [a, b] = [a, b].map(|peer| {
        if peer == Peer::Any {
            "all nodes".to_owned()
        } else {
            names::peer(config, peer)
        }
    });
    format!("{change} between {a} and {b}")
}

fn config_changes(changes: &[(String, Option<String>)], entity: &str) -> String {
    let changes = changes.iter().map(|(key, value)| match value {
        Some(value) => format!("{key}={}", shown(key, value)),
        None => format!("{key} to its default"),
    });
    let changes = changes.collect::<Vec<_>>().join(", ");
    names::shown(&format!("set {changes} on {entity}"))
}

fn quota_entity(entity: &QuotaEntity) -> String {
    let part = |kind: &str, name: &QuotaName| match name {
        QuotaName::Of(name) => format!("{kind} {name}"),
        QuotaName::Default => format!("the default {kind}"),
    };
    let user = entity.user.iter().map(|name| part("user", name));
    let client = entity.client_id.iter().map(|name| part("client", name));
    user.chain(client).collect::<Vec<_>>().join(", ")
}

/// The tool and subject of a read-only command.
fn query(inquiry: &Inquiry, config: &Config) -> String {
    let describe = |topic| match topic {
        Some(topic) => format!(
            "kafka-topics.sh --describe --topic {}",
            names::topic(config, topic)
        ),
        None => "kafka-topics.sh --describe".to_owned(),
    };
    match inquiry {
        Inquiry::ListTopics => "kafka-topics.sh --list".to_owned(),
        Inquiry::DescribeTopics(topic) => describe(*topic),
        Inquiry::FilterTopics(topic, filter) => {
            format!("{} {}", describe(*topic), filter_flag(*filter))
        }
        Inquiry::DescribeTopicConfigs(topic) => format!(
            "kafka-configs.sh --describe for topic {}",
            names::topic(config, *topic)
        ),
        Inquiry::DescribeQuotas(entity) => {
            format!("kafka-configs.sh --describe for {}", quota_entity(entity))
        }
        Inquiry::DescribeBrokerConfigs(_) => "kafka-configs.sh --describe for brokers".to_owned(),
        Inquiry::ProposeMoves { .. } => "kafka-reassign-partitions.sh --generate".to_owned(),
        Inquiry::ListReassignments => "kafka-reassign-partitions.sh --list".to_owned(),
        Inquiry::Transactions(inquiry) => transactions_query(inquiry, config),
        Inquiry::Groups(inquiry) => {
            let flags = match inquiry {
                GroupsInquiry::List => "--list".to_owned(),
                GroupsInquiry::Describe(None, _) => "--describe --all-groups".to_owned(),
                GroupsInquiry::Describe(Some(group), _) => {
                    format!("--describe --group {}", names::group(config, *group))
                }
                GroupsInquiry::PlanReset(..) => "--reset-offsets --dry-run".to_owned(),
            };
            format!("kafka-consumer-groups.sh {flags}")
        }
        Inquiry::Inspect(inspection) => match inspection {
            Inspection::DumpLog(..) => "kafka-dump-log.sh",
            Inspection::QuorumStatus => "kafka-metadata-quorum.sh describe --status",
            Inspection::QuorumReplication => "kafka-metadata-quorum.sh describe --replication",
            Inspection::Features => "kafka-features.sh describe",
        }
        .to_owned(),
        Inquiry::Offsets(_) => "kafka-get-offsets.sh".to_owned(),
    }
}

const fn filter_flag(filter: TopicFilter) -> &'static str {
    match filter {
        TopicFilter::WithOverrides => "--topics-with-overrides",
        TopicFilter::UnderReplicated => "--under-replicated-partitions",
        TopicFilter::Unavailable => "--unavailable-partitions",
        TopicFilter::UnderMinIsr => "--under-min-isr-partitions",
        TopicFilter::AtMinIsr => "--at-min-isr-partitions",
    }
}

pub(super) const fn transactions_subcommand(inquiry: &TransactionsInquiry) -> &'static str {
    match inquiry {
        TransactionsInquiry::List { .. } => "list",
        TransactionsInquiry::Describe(_) => "describe",
        TransactionsInquiry::DescribeProducers { .. } => "describe-producers",
        TransactionsInquiry::FindHanging { .. } => "find-hanging",
    }
}

fn transactions_query(inquiry: &TransactionsInquiry, config: &Config) -> String {
    let command = format!("kafka-transactions.sh {}", transactions_subcommand(inquiry));
    let subject = match inquiry {
        TransactionsInquiry::List { .. } => return command,
        TransactionsInquiry::Describe(id) => format!("`{}`", names::shown(id)),
        TransactionsInquiry::DescribeProducers { partition, .. } => {
            names::topic_partition(config, *partition)
        }
        TransactionsInquiry::FindHanging { scope, .. } => match *scope {
            HangingScope::Broker(broker) => format!("broker {}", names::broker(config, broker)),
            HangingScope::Topic(topic, _) => names::topic(config, topic).to_owned(),
            HangingScope::Partition(partition) => names::topic_partition(config, partition),
        },
    };
    format!("{command} for {subject}")
}

fn reassignment(reassign: &Reassign, config: &Config) -> String {
    let (plan, verb) = match reassign {
        Reassign::Execute { plan, .. } => (plan, "started"),
        Reassign::Verify { plan, .. } => (plan, "status checked"),
        Reassign::Cancel { plan, .. } => (plan, "cancelled"),
    };
    let partitions: Vec<_> = plan
        .iter()
        .map(|placement| names::topic_partition(config, placement.partition))
        .collect();
    format!("reassignment {verb} for {}", partitions.join(", "))
}

fn broker_fault(fault: BrokerFault) -> String {
    match fault {
        BrokerFault::Kill {
            lose_tail_records: 0,
        } => "killed".to_owned(),
        BrokerFault::Kill { lose_tail_records } => format!(
            "killed, losing the last {} of each log",
            message::count(lose_tail_records, "record")
        ),
        BrokerFault::Stop => "stopped gracefully".to_owned(),
        BrokerFault::Start => "started".to_owned(),
        BrokerFault::Pause => "paused".to_owned(),
        BrokerFault::Resume => "resumed".to_owned(),
        BrokerFault::DiskRate(Some(rate)) => {
            format!("disk limited to {}", number::byte_rate(rate as f64))
        }
        BrokerFault::DiskRate(None) => "disk limit removed".to_owned(),
        BrokerFault::DiskFull => "disk full".to_owned(),
        BrokerFault::DiskHeal => "disk restored".to_owned(),
        BrokerFault::Slow(SimSpan::ZERO) => "request delay removed".to_owned(),
        BrokerFault::Slow(span) => format!("requests delayed by {}", exact_millis(span)),
        BrokerFault::Fence => "fenced".to_owned(),
    }
}

fn coordinator_kill(kill: &CoordinatorKill, config: &Config) -> String {
    let lose_tail_records = kill.lose_tail_records;
    let killed = broker_fault(BrokerFault::Kill { lose_tail_records });
    let id = names::shown(&kill.transactional_id);
    match kill.found.map(|broker| names::broker(config, broker)) {
        Some(broker) => format!("broker {broker} {killed} (coordinator of `{id}`)"),
        None => format!("coordinator of `{id}` {killed}"),
    }
}

fn link_fault(fault: LinkFault) -> String {
    match fault {
        LinkFault::Cut => "link cut".to_owned(),
        LinkFault::Refuse => "connections refused".to_owned(),
        LinkFault::Reset => "connections reset".to_owned(),
        LinkFault::Heal => "link restored".to_owned(),
        LinkFault::Delay(SimSpan::ZERO) => "link delay removed".to_owned(),
        LinkFault::Delay(span) => format!("link delayed by {}", exact_millis(span)),
        LinkFault::Limit(Some(rate)) => {
            format!("bandwidth limited to {}", number::byte_rate(rate as f64))
        }
        LinkFault::Limit(None) => "bandwidth limit removed".to_owned(),
        LinkFault::Loss(ppm) => format!("packet loss set to {}%", f64::from(ppm) / 10_000.0),
    }
}

fn producer_fault(fault: ProducerFault) -> &'static str {
    match fault {
        ProducerFault::Pause => "paused",
        ProducerFault::Resume => "resumed",
        ProducerFault::Crash => "crashed",
        ProducerFault::Restart => "restarted",
    }
}

fn consumer_fault(fault: ConsumerFault) -> &'static str {
    match fault {
        ConsumerFault::Pause => "paused",
        ConsumerFault::Resume => "resumed",
        ConsumerFault::Crash => "crashed",
        ConsumerFault::Restart => "restarted",
        ConsumerFault::Close => "closed",
    }
}

/// [`number::span`] would show a delay of 1.5 ms as `1 ms`.
fn exact_millis(span: SimSpan) -> String {
    format!("{} ms", span.as_nanos() as f64 / 1e6)
}

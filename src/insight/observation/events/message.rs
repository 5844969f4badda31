//! The one-line message of each event (`Fact`), as shown in the events pane and in traces. Each
//! starts with the exception or state change, so that a narrow pane does not cut it off.

use super::action;
use crate::insight::observation::names;
use crate::kafka::message::TOPICS_COMMAND_ERROR;
use crate::sim::command::{Command, Inquiry};
use crate::sim::config::{ClientConfig, Config};
use crate::sim::fact::{
    BlockedOn, BrokerState, Disconnect, Exception, Fact, Limit, LinkState, MemberLoss, Retention,
};
use crate::sim::ids::ProducerIndex;
use crate::text::number::{self, plural};
use crate::text::strings::escaped;

/// The message of an event, without a full stop.
#[expect(clippy::too_many_lines, reason = "one exhaustive match")]
pub fn sentence(fact: &Fact, config: &Config) -> String {
    let producer_name = |index: &_| format!("producer `{}`", names::producer(config, *index));
    let consumer_name = |index: &_| format!("consumer `{}`", names::consumer(config, *index));
    let group_name = |index: &_| format!("group `{}`", names::group(config, *index));
    let broker_id = |index: &_| names::broker(config, *index);
    let topic_name = |index: &_| names::topic(config, *index);
    let partition_name = |index: &_| names::partition(config, *index);
    let record_count = |records: &u32| count(u64::from(*records), "record");
    match fact {
        Fact::CommandApplied(command) => action::words(command, config).unwrap_or_default(),
        Fact::CommandRefused { command, reason } => refused(command, reason, config),
        Fact::PoolExhausted { producer } => format!(
            "buffer.memory exhausted: {} blocks in send()",
            producer_name(producer)
        ),
        Fact::ThreadBlocked {
            producer,
            thread,
            on,
            waited,
        } => format!(
            "blocked on {}: {} thread {thread}, for {waited}",
            blocked_on(*producer, *on, config),
            producer_name(producer)
        ),
        Fact::ThreadUnblocked {
            producer,
            thread,
            on,
            waited,
        } => format!(
            "unblocked: {} thread {thread} waited {waited} for {}",
            producer_name(producer),
            blocked_on(*producer, *on, config)
        ),
        Fact::RecordRefused {
            producer,
            exception,
            ..
        } => failure(exception, &producer_name(producer), "refused a record"),
        Fact::BatchFailed {
            producer,
            partition,
            records,
            exception,
        } => {
            let records = record_count(records);
            let partition = partition_name(partition);
            let context = format!("failed to deliver {records} to {partition}");
            failure(exception, &producer_name(producer), &context)
        }
        Fact::UnassignedFailed {
            producer,
            topic,
            records,
            exception,
        } => {
            let records = record_count(records);
            let topic = topic_name(topic);
            let context = format!("failed to deliver {records} to {topic} (no partition known)");
            failure(exception, &producer_name(producer), &context)
        }
        Fact::BatchRetried {
            producer,
            partition,
            records,
            attempts,
            error,
        } => format!(
            "{}: {} will retry {} for {} after attempt {attempts}",
            error.name(),
            producer_name(producer),
            record_count(records),
            partition_name(partition)
        ),
        Fact::BatchSplit {
            producer,
            partition,
            records,
            into,
        } => format!(
            "batch too large: {} split {} for {} into {into} batches",
            producer_name(producer),
            record_count(records),
            partition_name(partition)
        ),
        Fact::LoadThrottled {
            producer,
            factor_ppm,
            ..
        } => match factor_ppm {
            1_000_000 => format!("full send rate restored by {}", producer_name(producer)),
            ppm => format!(
                "send rate throttled to {} by {}",
                number::percent(f64::from(*ppm) / 1e6),
                producer_name(producer)
            ),
        },
        Fact::CallReturned {
            producer,
            call,
            exception,
        } => {
            let name = producer_name(producer);
            let step = config.producers[producer.index()]
                .script
                .get(*call as usize);
            let verb = step.and_then(|step| step.text.split_whitespace().next());
            let call = format!("{} (step {})", verb.unwrap_or("call"), call + 1);
            match exception {
                None => format!("{call} returned in {name}"),
                Some(exception) => failure(exception, &name, &format!("failed in {call}")),
            }
        }
        Fact::ApplicationExited {
            producer,
            records_lost,
        } => match records_lost {
            0 => format!("exited with an empty buffer: {}", producer_name(producer)),
            lost => format!(
                "{} abandoned at exit by {}",
                count(*lost, "record"),
                producer_name(producer)
            ),
        },
        Fact::ClientStarted {
            producer,
            client_id,
        } => format!(
            "client started: {}, client.id={client_id}",
            producer_name(producer)
        ),
        Fact::ClientClosed { producer } => format!("client closed: {}", producer_name(producer)),
        Fact::ClientFailed {
            producer,
            exception,
        } => failure(exception, &producer_name(producer), "hit a fatal error"),
        Fact::Connected { producer, node } => format!(
            "connected to node {}: {}",
            names::node(config, *node),
            producer_name(producer)
        ),
        Fact::Disconnected {
            producer,
            node,
            why,
        } => format!(
            "{}: {} disconnected from node {}",
            disconnect_reason(*why, &config.producers[producer.index()].client),
            producer_name(producer),
            names::node(config, *node)
        ),
        Fact::MetadataUpdated { producer, topics } => format!(
            "metadata updated: {}, {}",
            producer_name(producer),
            count(u64::from(*topics), "topic")
        ),
        Fact::Rebootstrapped { producer } => format!(
            "rebootstrap: {} dropped its metadata and returned to bootstrap.servers",
            producer_name(producer)
        ),
        Fact::ProducerIdAssigned {
            producer,
            producer_id,
            epoch,
        } => format!(
            "producer id {producer_id}, epoch {epoch} assigned to {}",
            producer_name(producer)
        ),
        Fact::ConsumerStarted { consumer } => format!("started {}", consumer_name(consumer)),
        Fact::ConsumerExited { consumer } => format!("exited: {}", consumer_name(consumer)),
        Fact::ConsumerFailed {
            consumer,
            exception,
        } => failure(exception, &consumer_name(consumer), "failed in poll()"),
        Fact::MemberLeft { consumer, why } => member_left(&consumer_name(consumer), *why),
        Fact::GroupRebalancing { group, members } => format!(
            "rebalance started: {} waits for {} to join",
            group_name(group),
            count(u64::from(*members), "member")
        ),
        Fact::GroupStable {
            group,
            generation,
            members,
            idle,
            assignor,
        } => format!(
            "rebalance completed: {}, generation {generation}, {} ({idle} idle), {} assignor",
            group_name(group),
            count(u64::from(*members), "member"),
            assignor.name()
        ),
        Fact::GroupEmpty { group } => format!("no members left in {}", group_name(group)),
        Fact::PartitionsDiscovered {
            consumer,
            topic,
            partitions,
        } => format!(
            "partitions discovered: {} sees {} of {}",
            consumer_name(consumer),
            count(u64::from(*partitions), "partition"),
            topic_name(topic)
        ),
        Fact::OffsetReset {
            consumer,
            partition,
            offset,
        } => format!(
            "offset reset to {offset} on {}: {} applied auto.offset.reset",
            partition_name(partition),
            consumer_name(consumer)
        ),
        Fact::CommitFailed { consumer, error } => format!(
            "{}: {} failed to commit offsets; records will be consumed again",
            error.name(),
            consumer_name(consumer)
        ),
        Fact::OutOfOrderRead {
            consumer,
            key,
            partition,
            offset,
            overtaken_on,
            by,
        } => format!(
            "out-of-order read of key {} by {}: offset {offset} of {} is {by} older than a \
             record already consumed from {}",
            names::key(key),
            consumer_name(consumer),
            partition_name(partition),
            partition_name(overtaken_on)
        ),
        Fact::BrokerChanged { broker, state } => {
            format!("broker {} {}", broker_id(broker), state_words(*state))
        }
        Fact::ControllerChanged { broker, epoch } => match broker.as_ref().map(broker_id) {
            Some(id) => format!(
                "controller changed to broker {id} (epoch {epoch}); broker sessions restart"
            ),
            None => "no active controller: leaders and ISRs cannot change".to_owned(),
        },
        Fact::LeaderChanged {
            partition,
            leader,
            epoch,
            unclean,
        } => {
            let partition = format!("{} (epoch {epoch})", partition_name(partition));
            match leader.as_ref().map(broker_id) {
                None => format!("partition offline: {partition} has no leader"),
                Some(id) if *unclean => format!("unclean election of broker {id} on {partition}"),
                Some(id) => format!("leader changed to broker {id} on {partition}"),
            }
        }
        Fact::IsrChanged { partition, isr } => {
            let partition = partition_name(partition);
            if isr.is_empty() {
                return format!("ISR is empty on {partition}");
            }
            let isr: Vec<_> = isr.iter().map(broker_id).collect();
            format!("ISR changed to {} on {partition}", isr.join(","))
        }
        Fact::RecordsTruncated {
            partition,
            from_offset,
            records,
        } => format!(
            "log truncated to offset {from_offset} on {}; {} removed from the partition, as its \
             leader lacks them; a replica that has them truncates when it next fetches",
            partition_name(partition),
            count(*records, "record")
        ),
        Fact::TailCut {
            partition,
            broker,
            from_offset,
            records,
        } => format!(
            "replica truncated to offset {from_offset} on {}; broker {} removed {}",
            partition_name(partition),
            broker_id(broker),
            count(*records, "divergent record")
        ),
        Fact::LinkChanged { a, b, state } => action::link(link_state(*state), *a, *b, config),
        Fact::PartitionsAdded { topic, from: 0, to } => format!(
            "topic created: {} with {}",
            topic_name(topic),
            count(u64::from(*to), "partition")
        ),
        Fact::PartitionsAdded { topic, from, to } => format!(
            "partitions increased from {from} to {to} on {}",
            topic_name(topic)
        ),
        Fact::PartitionsLearned {
            producer,
            topic,
            from,
            to,
        } => format!(
            "{}{} now sees {to} partitions of {} (was {from})",
            remapping(config, *producer),
            producer_name(producer),
            topic_name(topic)
        ),
        Fact::LogCleaned {
            partition,
            end_offset,
            removed,
            kept,
        } => format!(
            "log compacted up to offset {end_offset} on {}; {} removed, {} kept",
            partition_name(partition),
            count(*removed, "record"),
            number::count(*kept)
        ),
        Fact::SegmentsDeleted {
            partition,
            log_start_offset,
            records,
            limit,
        } => format!(
            "{} deleted {} from {}; log start offset is {log_start_offset}",
            match limit {
                Retention::Bytes => "retention.bytes",
                Retention::Time => "retention.ms",
            },
            count(*records, "record"),
            partition_name(partition)
        ),
        Fact::ProducerForgotten {
            partition,
            producer,
        } => format!(
            "producer state expired on {}: {} was idle for producer.id.expiration.ms",
            partition_name(partition),
            producer_name(producer)
        ),
        Fact::KeySplit {
            topic,
            key,
            partitions,
        } => format!(
            "split key: {} has records on partitions {} of {}",
            names::key(key),
            names::numbers(partitions),
            topic_name(topic)
        ),
        Fact::TransactionChanged {
            transactional_id,
            state,
            producer_id,
            epoch,
            partitions,
        } => {
            let change = format!(
                "transaction {}: `{transactional_id}` (producer id {producer_id}, epoch {epoch})",
                state.name()
            );
            if partitions.is_empty() {
                return change;
            }
            let partitions: Vec<_> = partitions.iter().map(partition_name).collect();
            format!("{change} on {}", partitions.join(", "))
        }
        Fact::MarkerWritten {
            partition,
            offset,
            producer_id,
            epoch,
            result,
        } => format!(
            "{} marker at offset {offset} on {} (producer id {producer_id}, epoch {epoch})",
            result.name(),
            partition_name(partition)
        ),
        Fact::TransactionCallFailed {
            producer,
            operation,
            exception,
        } => {
            let call = names::transactional_call(config, *producer, *operation);
            let context = format!("failed in {call}()");
            failure(exception, &producer_name(producer), &context)
        }
        Fact::TransactionFailed {
            producer,
            exception,
        } => failure(
            exception,
            &producer_name(producer),
            "has a failed transaction",
        ),
        Fact::TransactionsShown { inquiry, answer } => format!(
            "kafka-transactions.sh {}: {}",
            action::transactions_subcommand(inquiry),
            answer.line()
        ),
        Fact::LimitReached { limit } => format!("simulation limit reached: {}", limit_name(*limit)),
        Fact::Ended => "run ended".to_owned(),
        Fact::OperationApplied(operation) => escaped(&operation.line),
        Fact::OperationReverted(operation) => format!("ended: {}", escaped(&operation.line)),
        Fact::OperationRefused { operation, reason } => {
            escaped(&format!("{} was refused: {reason}", operation.line))
        }
        Fact::ConfigNotSimulated(key) => {
            format!("{} is accepted, but not simulated", key.escape_debug())
        }
        Fact::Symptom(symptom) => symptom.text(config),
        Fact::StaticMemberRejoined(consumer) => format!(
            "static member `{}` rejoined without a rebalance",
            names::consumer(config, *consumer)
        ),
        Fact::MarkerSkipped(skipped) => skipped.text(config),
        Fact::TopicAutoCreated(topic) => format!(
            "topic {} was created automatically (auto.create.topics.enable); until it has \
             leaders, clients warn of UNKNOWN_TOPIC_OR_PARTITION",
            topic_name(topic)
        ),
        Fact::TruncationDetected {
            consumer,
            partition,
            position,
            offset,
        } => format!(
            "truncation detected on {}: {} goes back to offset {offset}, and {} that it had read no \
             longer exist",
            partition_name(partition),
            names::consumer(config, *consumer),
            count(position - offset, "offset")
        ),
        Fact::AlertFiring(name, summary) => escaped(&format!("alert {name} is firing: {summary}")),
        Fact::AlertResolved(name) => escaped(&format!("alert {name} is resolved")),
        Fact::RuleProblem(name, problem) => escaped(&format!("rule {name} {problem}")),
    }
}

/// The effect of a new partition count on a producer's keys; empty if it sends none.
fn remapping(config: &Config, producer: ProducerIndex) -> &'static str {
    let is_keyless = config
        .producers
        .get(producer.index())
        .is_some_and(|producer| {
            let mut loads = producer.loads.iter();
            producer.script.is_empty() && loads.all(|load| load.keys.keys.is_empty())
        });
    if is_keyless { "" } else { "keys remapped: " }
}

/// A count with its noun: `1 record`, `30,720 records`.
pub fn count(number: u64, noun: &str) -> String {
    let s = plural(number, "", "s");
    format!("{} {noun}{s}", number::count(number))
}

/// The error class, librdkafka's classification if any, the context, then the client's message.
fn failure(exception: &Exception, client: &str, context: &str) -> String {
    let class = exception.name();
    let text = &exception.text;
    match exception.remedy.words() {
        "" => format!("{class}: {client} {context}: {text}"),
        remedy => format!("{class} ({remedy}): {client} {context}: {text}"),
    }
}

fn refused(command: &Command, reason: &str, config: &Config) -> String {
    match command {
        Command::AddPartitions { .. } | Command::PlacePartitions { .. } => {
            format!("kafka-topics.sh: {TOPICS_COMMAND_ERROR}{reason}")
        }
        Command::CreateTopic(_) | Command::DeleteTopic(..) => format!("kafka-topics.sh: {reason}"),
        Command::ElectLeaders { .. } => format!("kafka-leader-election.sh: {reason}"),
        Command::Reassign(_) => format!("kafka-reassign-partitions.sh: {reason}"),
        Command::AbortTransaction(_)
        | Command::ForceTerminate(_)
        | Command::Inquire(Inquiry::Transactions(_)) => format!("kafka-transactions.sh: {reason}"),
        Command::ResetOffsets(_) | Command::DeleteOffsets { .. } | Command::DeleteGroup(_) => {
            format!("kafka-consumer-groups.sh: {reason}")
        }
        _ => format!(
            "command refused: {reason} (attempted: {})",
            action::words(command, config).unwrap_or_default()
        ),
    }
}

fn member_left(consumer: &str, why: MemberLoss) -> String {
    match why {
        MemberLoss::Left => format!("left the group: {consumer}"),
        MemberLoss::SessionTimeout => {
            format!("session.timeout.ms expired: {consumer} was removed from its group")
        }
        MemberLoss::PollInterval => {
            format!("max.poll.interval.ms exceeded: {consumer} left its group")
        }
        MemberLoss::RebalanceTimeout => {
            format!("rebalance timeout: {consumer} did not rejoin within max.poll.interval.ms")
        }
    }
}

fn blocked_on(producer: ProducerIndex, on: BlockedOn, config: &Config) -> String {
    match on {
        BlockedOn::Memory { bytes } => format!("buffer.memory ({bytes} bytes)"),
        BlockedOn::Metadata { topic } => {
            format!("metadata of topic {}", names::topic(config, topic))
        }
        BlockedOn::Acks => "acknowledgements".to_owned(),
        BlockedOn::Flush => "flush()".to_owned(),
        BlockedOn::Close => "close()".to_owned(),
        BlockedOn::Room => "queue capacity".to_owned(),
        BlockedOn::Reports => "delivery reports".to_owned(),
        BlockedOn::Transaction(call) => {
            format!("{}()", names::transactional_call(config, producer, call))
        }
    }
}

/// A broker's state, to follow `broker N`.
pub(crate) fn state_words(state: BrokerState) -> &'static str {
    match state {
        BrokerState::Running => "is running",
        BrokerState::Paused => "is unresponsive",
        BrokerState::ShuttingDown => "is in controlled shutdown",
        BrokerState::Dead => "is down, but not fenced yet",
        BrokerState::Fenced => "is fenced by the controller",
        BrokerState::Starting => "is starting",
    }
}

pub(crate) fn link_state(state: LinkState) -> &'static str {
    match state {
        LinkState::Up => "link up",
        LinkState::Cut => "link down (packets dropped)",
        LinkState::Refusing => "link down (connections refused)",
        LinkState::Degraded => "link degraded",
    }
}

fn disconnect_reason(why: Disconnect, client: &ClientConfig) -> &'static str {
    match why {
        Disconnect::Reset => "connection reset",
        Disconnect::Refused => "connection refused",
        Disconnect::SetupTimeout => "socket.connection.setup.timeout.ms expired",
        Disconnect::RequestTimeout => match client {
            ClientConfig::Java(_) => "request.timeout.ms expired",
            // `message.timeout.ms` or `api.version.request.timeout.ms` can end the wait sooner.
            ClientConfig::Rdkafka(_) => "socket.timeout.ms or a shorter limit expired",
        },
        Disconnect::Idle => "connections.max.idle.ms expired",
        Disconnect::Local => "connection closed by client",
    }
}

pub(crate) fn limit_name(limit: Limit) -> &'static str {
    match limit {
        Limit::OutsideQueue => "records waiting to enter send()",
        Limit::SpillQueue => "records in an application's spill queue",
        Limit::Records => "individually tracked records",
        Limit::History => "batches tracked per partition",
        Limit::EventsAtOneMoment => "events at one timestamp",
    }
}

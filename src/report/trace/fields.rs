//! The structured fields that each kind of event has in a trace file (`kdrill run --trace`).

use super::line::Line;
use crate::insight::observation::events::log::producer_of;
use crate::sim::config::Config;
use crate::sim::config::host::ClientIndex;
use crate::sim::fact::Fact;

/// The fields of `fact`, with indices resolved to names.
#[expect(clippy::too_many_lines, reason = "one exhaustive match")]
pub(super) fn of<'a>(fact: &Fact, config: &'a Config) -> Line<'a> {
    let line = Line::new(config);
    let line = match fact {
        // Its client comes last.
        Fact::Symptom(_) => line,
        _ => line.maybe(producer_of(fact), Line::producer),
    };
    match fact {
        Fact::ConfigNotSimulated(key) => line.with("config", key.as_str()),
        Fact::OperationApplied(it) | Fact::OperationReverted(it) => {
            line.with("command", it.line.as_str())
        }
        Fact::OperationRefused { operation, reason } => line
            .with("command", operation.line.as_str())
            .with("reason", &**reason),
        Fact::Symptom(symptom) => {
            let line = line
                .broker("broker", Some(symptom.broker))
                .with("message", symptom.detail.to_string());
            line.maybe(symptom.client, |line, client| match client {
                ClientIndex::Producer(producer) => line.producer(producer),
                ClientIndex::Consumer(consumer) => line.consumer(consumer),
            })
        }
        Fact::StaticMemberRejoined(it) => line.consumer(*it),
        &Fact::TruncationDetected {
            consumer,
            partition,
            position,
            offset,
        } => line
            .consumer(consumer)
            .partition(partition)
            .with("position", position)
            .with("offset", offset),
        Fact::TopicAutoCreated(topic) => line.topic(*topic),
        Fact::AlertFiring(rule, message) | Fact::RuleProblem(rule, message) => line
            .with("rule", rule.as_str())
            .with("message", message.as_str()),
        Fact::AlertResolved(rule) => line.with("rule", rule.as_str()),
        Fact::MarkerSkipped(skipped) => line
            .partition(skipped.partition)
            .with("transactional_id", &*skipped.transactional_id)
            .with("producer_id", skipped.producer_id)
            .with("result", skipped.result.name()),
        Fact::ThreadBlocked {
            thread, on, waited, ..
        }
        | Fact::ThreadUnblocked {
            thread, on, waited, ..
        } => line
            .with("thread", *thread)
            .word("on", on)
            .with("waited_seconds", waited.as_seconds()),
        Fact::RecordRefused {
            thread,
            topic,
            partition,
            exception,
            ..
        } => line
            .with("thread", *thread)
            .topic(*topic)
            .maybe(*partition, Line::partition)
            .exception(exception),
        Fact::LoadThrottled {
            load, factor_ppm, ..
        } => line
            .with("load", *load)
            .with("factor", f64::from(*factor_ppm) / 1e6),
        Fact::CallReturned {
            call, exception, ..
        } => line
            .with("call", *call)
            .maybe(exception.as_deref(), Line::exception),
        Fact::ApplicationExited { records_lost, .. } => line.with("records_lost", *records_lost),
        Fact::ClientStarted { client_id, .. } => line.with("client_id", &**client_id),
        Fact::ClientFailed { exception, .. } | Fact::TransactionFailed { exception, .. } => {
            line.exception(exception)
        }
        Fact::BatchFailed {
            partition,
            records,
            exception,
            ..
        } => line
            .partition(*partition)
            .with("records", *records)
            .exception(exception),
        Fact::BatchRetried {
            partition,
            records,
            attempts,
            error,
            ..
        } => line
            .partition(*partition)
            .with("records", *records)
            .with("attempts", *attempts)
            .with("error", error.name()),
        Fact::BatchSplit {
            partition,
            records,
            into,
            ..
        } => line
            .partition(*partition)
            .with("records", *records)
            .with("into", *into),
        Fact::UnassignedFailed {
            topic,
            records,
            exception,
            ..
        } => line
            .topic(*topic)
            .with("records", *records)
            .exception(exception),
        Fact::Connected { node, .. } => line.node(*node),
        Fact::Disconnected { node, why, .. } => line.node(*node).word("why", why),
        Fact::MetadataUpdated { topics, .. } => line.with("topics", *topics),
        Fact::ConsumerStarted { consumer } | Fact::ConsumerExited { consumer } => {
            line.consumer(*consumer)
        }
        Fact::ConsumerFailed {
            consumer,
            exception,
        } => line.consumer(*consumer).exception(exception),
        Fact::MemberLeft { consumer, why } => line.consumer(*consumer).word("why", why),
        Fact::GroupRebalancing { group, members } => line.group(*group).with("members", *members),
        Fact::GroupStable {
            group,
            generation,
            members,
            idle,
            assignor,
        } => line
            .group(*group)
            .with("generation", *generation)
            .with("members", *members)
            .with("idle", *idle)
            .word("assignor", assignor),
        Fact::GroupEmpty { group } => line.group(*group),
        Fact::PartitionsDiscovered {
            consumer,
            topic,
            partitions,
        } => line
            .consumer(*consumer)
            .topic(*topic)
            .with("partitions", *partitions),
        Fact::OffsetReset {
            consumer,
            partition,
            offset,
        } => line
            .consumer(*consumer)
            .partition(*partition)
            .with("offset", *offset),
        Fact::CommitFailed { consumer, error } => {
            line.consumer(*consumer).with("error", error.name())
        }
        Fact::OutOfOrderRead {
            consumer,
            key,
            partition,
            offset,
            overtaken_on,
            by,
        } => line
            .consumer(*consumer)
            .key(key)
            .partition(*partition)
            .with("offset", *offset)
            .with("overtaken_on", overtaken_on.name().number)
            .with("by_seconds", by.as_seconds()),
        Fact::CommandRefused { reason, .. } => line.with("reason", &**reason),
        Fact::BrokerChanged { broker, state } => {
            line.broker("broker", Some(*broker)).word("state", state)
        }
        Fact::ControllerChanged { broker, epoch } => {
            line.broker("broker", *broker).with("epoch", *epoch)
        }
        Fact::LeaderChanged {
            partition,
            leader,
            epoch,
            unclean,
        } => line
            .partition(*partition)
            .broker("leader", *leader)
            .with("epoch", *epoch)
            .with("unclean", *unclean),
        Fact::IsrChanged { partition, isr } => line.partition(*partition).brokers("isr", isr),
        Fact::LinkChanged { a, b, state } => line.peer("a", *a).peer("b", *b).word("state", state),
        Fact::PartitionsAdded { topic, from, to }
        | Fact::PartitionsLearned {
            topic, from, to, ..
        } => line.topic(*topic).with("from", *from).with("to", *to),
        Fact::LimitReached { limit } => line.word("limit", limit),
        Fact::RecordsTruncated {
            partition,
            from_offset,
            records,
        } => line
            .partition(*partition)
            .with("from_offset", *from_offset)
            .with("records", *records),
        Fact::TailCut {
            partition,
            broker,
            from_offset,
            records,
        } => line
            .partition(*partition)
            .broker("broker", Some(*broker))
            .with("from_offset", *from_offset)
            .with("records", *records),
        Fact::LogCleaned {
            partition,
            end_offset,
            removed,
            kept,
        } => line
            .partition(*partition)
            .with("end_offset", *end_offset)
            .with("removed", *removed)
            .with("kept", *kept),
        Fact::SegmentsDeleted {
            partition,
            log_start_offset,
            records,
            limit,
        } => line
            .partition(*partition)
            .with("log_start_offset", *log_start_offset)
            .with("records", *records)
            .word("limit", limit),
        Fact::KeySplit {
            topic,
            key,
            partitions,
        } => line
            .topic(*topic)
            .key(key)
            .with("partitions", partitions.as_slice()),
        Fact::ProducerIdAssigned {
            producer_id, epoch, ..
        } => line.with("producer_id", *producer_id).with("epoch", *epoch),
        Fact::ProducerForgotten { partition, .. } => line.partition(*partition),
        Fact::TransactionChanged {
            transactional_id,
            state,
            producer_id,
            epoch,
            partitions,
        } => line
            .transaction(transactional_id, partitions)
            .with("state", state.name())
            .with("producer_id", *producer_id)
            .with("epoch", *epoch),
        Fact::MarkerWritten {
            partition,
            offset,
            producer_id,
            epoch,
            result,
        } => line
            .partition(*partition)
            .with("offset", *offset)
            .with("producer_id", *producer_id)
            .with("epoch", *epoch)
            .with("result", result.name()),
        Fact::TransactionCallFailed {
            operation,
            exception,
            ..
        } => line
            .with("operation", operation.method())
            .exception(exception),
        Fact::CommandApplied(_)
        | Fact::PoolExhausted { .. }
        | Fact::ClientClosed { .. }
        | Fact::Rebootstrapped { .. }
        | Fact::TransactionsShown { .. }
        | Fact::Ended => line,
    }
}

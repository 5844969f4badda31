//! Converts the engine's output (log events, facts and symptoms) into time-ordered log entries for
//! each simulated process. Dead or paused brokers log nothing.

use std::sync::Arc;

use crate::compact::{Sort, SortedSet};
use crate::kafka::listeners::Disagreement;
use crate::kafka::message::SSL_HANDSHAKE_FAILED;
use crate::sim::config::Config;
use crate::sim::fact::event_batch::EventBatch;
use crate::sim::fact::log_event::{
    BrokerEvent, ControllerEvent, Failure, LogEntry, LogEvent, Process, RdkafkaEvent,
};
use crate::sim::fact::symptom::{Detail, Symptom};
use crate::sim::fact::{Fact, Stamped};
use crate::sim::ids::BrokerIndex;
use crate::sim::time::SimTime;

#[derive(Clone, Debug, Default)]
pub(super) struct Fold {
    /// Brokers that are dead or paused.
    silent: SortedSet<Process>,
}

impl Fold {
    /// The entries of a batch, in time order.
    pub(super) fn entries(&mut self, batch: &EventBatch, config: &Config) -> Vec<LogEntry> {
        let entry = |at: SimTime, (process, event)| LogEntry {
            at,
            process,
            client: None,
            event,
        };
        // At equal times a symptom precedes the halt that it causes.
        let mut entries: Vec<_> = batch
            .facts
            .iter()
            .filter_map(|it| Some(entry(it.at, of_symptom(it.fact.symptom()?)?)))
            .chain(batch.log.iter().cloned())
            .chain(
                batch
                    .facts
                    .iter()
                    .filter_map(|it| Some(entry(it.at, of_fact(it, config)?))),
            )
            .collect();
        entries.stable_sort_by_key(|it| (it.at, it.process));
        entries.retain(|it| self.is_written(it));
        entries
    }

    fn is_written(&mut self, entry: &LogEntry) -> bool {
        match entry.event {
            LogEvent::Broker(BrokerEvent::Silenced) => {
                self.silent.insert(entry.process);
                false
            }
            LogEvent::Broker(BrokerEvent::Resumed) => {
                self.silent.remove(&entry.process);
                false
            }
            LogEvent::Broker(BrokerEvent::Stopped) => self.silent.insert(entry.process),
            LogEvent::Broker(BrokerEvent::Starting { .. }) => {
                self.silent.remove(&entry.process);
                true
            }
            _ => !self.silent.contains(&entry.process),
        }
    }
}

fn of_symptom(symptom: &Symptom) -> Option<(Process, LogEvent)> {
    let event = match &symptom.detail {
        Detail::LogDirectoryFailed { is_starting: true } => BrokerEvent::StartFailed,
        Detail::LogDirectoryFailed { is_starting: false } => BrokerEvent::Halted,
        Detail::OutOfMemory { .. } => BrokerEvent::OutOfMemory,
        Detail::AuthenticationFailed { reason, .. } => {
            BrokerEvent::AuthenticationFailed(Arc::clone(reason))
        }
        Detail::ProtocolMismatch(mismatch) => match mismatch.disagreement() {
            Disagreement::TlsMissing => {
                BrokerEvent::AuthenticationFailed(SSL_HANDSHAKE_FAILED.into())
            }
            // The size is the first four bytes of a TLS record.
            Disagreement::TlsUnexpected => BrokerEvent::UnexpectedRequest(
                "org.apache.kafka.common.network.InvalidReceiveException: Invalid receive \
                 (size = 369296129 larger than 104857600)",
            ),
            Disagreement::SaslMissing => BrokerEvent::UnexpectedRequest(
                "org.apache.kafka.common.errors.InvalidRequestException: Unexpected Kafka request \
                 of type METADATA during SASL handshake.",
            ),
            Disagreement::SaslUnexpected => return None,
        },
        _ => return None,
    };
    Some((Process::Broker(symptom.broker), LogEvent::Broker(event)))
}

#[expect(clippy::too_many_lines, reason = "one match")]
fn of_fact(stamped: &Stamped, config: &Config) -> Option<(Process, LogEvent)> {
    let at_broker = |broker, event| Some((Process::Broker(broker), LogEvent::Broker(event)));
    let (producer, failure, exception) = match stamped.fact {
        Fact::ControllerChanged {
            broker: node @ Some(_),
            epoch,
        } => {
            let event = LogEvent::Controller(node, ControllerEvent::Elected { epoch });
            return Some((Process::Controller, event));
        }
        Fact::ClientStarted { producer, .. } => {
            let is_rdkafka = config.producers[producer.index()].client.java().is_none();
            let event = LogEvent::Rdkafka(RdkafkaEvent::Started);
            return is_rdkafka.then_some((Process::Producer(producer), event));
        }
        Fact::TailCut {
            partition,
            broker,
            from_offset,
            ..
        } => {
            return at_broker(broker, BrokerEvent::Truncated(partition, from_offset));
        }
        Fact::SegmentsDeleted {
            partition,
            log_start_offset,
            ..
        } => {
            // A broker's rank is its index plus 1.
            let leader = BrokerIndex(stamped.rank as u16 - 1);
            return at_broker(leader, BrokerEvent::LogStart(partition, log_start_offset));
        }
        Fact::ConsumerFailed {
            consumer,
            ref exception,
        } => {
            let event = LogEvent::Application(Failure::Exit, Arc::clone(exception));
            return Some((Process::Consumer(consumer), event));
        }
        Fact::BatchFailed {
            producer,
            partition,
            records,
            ref exception,
        } => {
            let name = partition.name();
            (
                producer,
                Failure::Records(name.topic, Some(name.number), records),
                exception,
            )
        }
        Fact::UnassignedFailed {
            producer,
            topic,
            records,
            ref exception,
        } => (producer, Failure::Records(topic, None, records), exception),
        Fact::RecordRefused {
            producer,
            topic,
            ref exception,
            ..
        } => (producer, Failure::Records(topic, None, 1), exception),
        Fact::TransactionCallFailed {
            producer,
            operation,
            ref exception,
        } => (producer, Failure::Transaction(operation), exception),
        Fact::CallReturned {
            producer,
            call,
            exception: Some(ref exception),
        } => (producer, Failure::Call(call), exception),
        _ => return None,
    };
    let event = LogEvent::Application(failure, Arc::clone(exception));
    Some((Process::Producer(producer), event))
}

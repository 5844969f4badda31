//! The causal chain from each kind of harm to the fault or setting behind it.

use super::actions::attribute_to;
use super::error_family::{Family, code_of};
use super::evidence::{Evidence, Interruption};
use super::harm::{Harm, Incident};
use super::{Cause, Context, Effect, Explanation, Link, Mechanism};
use crate::insight::diagnosis::warning::WarningKind;
use crate::insight::observation::events::log::{exception_of, producer_of};
use crate::insight::observation::events::message::sentence;
use crate::insight::observation::ledger::DuplicateCause;
use crate::insight::observation::names;
use crate::kafka::error::ErrorCode;
use crate::kafka::exception::ExceptionClass as Java;
use crate::kafka::rdkafka_error::RdkafkaError as Rdkafka;
use crate::sim::command::Command;
use crate::sim::command::property::{PropertyOwner, RECORD_SIZE};
use crate::sim::config::host::ClientIndex;
use crate::sim::config::{ClientConfig, Peer};
use crate::sim::fact::symptom::SymptomKind;
use crate::sim::fact::{Disconnect, ErrorClass, Exception, Fact};
use crate::sim::ids::{PartitionIndex, ProducerIndex, TopicIndex};
use crate::sim::time::{SimSpan, SimTime};

/// More than the headers of a batch and of its only record.
const OVERHEAD_BYTES: u32 = 128;
/// The header of a batch, and the least that its only record adds.
const OVERHEAD_BYTES_MIN: u32 = 70;
/// A late request has been written within this time of its arrival.
const LATE_WRITE: SimSpan = SimSpan::from_seconds(1);

impl Context<'_> {
    /// Also notes a failure's fault in `evidence`, for the errors that follow from it.
    pub(super) fn cause_of(self, incident: &Incident, evidence: &mut Evidence) -> Explanation {
        let producer = incident.producer;
        let cause = match incident.harm {
            Harm::Failed(class) | Harm::Refused(class) => self.error(incident, class, evidence),
            Harm::Lost => self.loss(producer, evidence),
            Harm::Abandoned => self.abandonment(producer, evidence),
            Harm::Aborted => self.abort(producer, evidence),
            Harm::Duplicated(cause) => self.duplicate(producer, cause, evidence),
            Harm::Reordered => self.reordering(incident, evidence),
        };
        if incident.harm.error().is_some() {
            evidence.last_error = Some(cause.clone());
        }
        if incident.harm.error().is_some() && cause.is_fault {
            evidence.failed = Some((cause.clone(), incident.at));
        }
        cause
    }

    fn error(self, incident: &Incident, class: ErrorClass, evidence: &Evidence) -> Explanation {
        let producer = incident.producer;
        let client = self.simulation.client_settings(producer);
        let code = code_of(class);
        let injected = || self.fault(self.injected(Some(incident.partition?), code, None));
        let recent = injected().filter(|it| it.is_recent(incident.at));
        let found = recent.or_else(|| match Family::of(class) {
            Family::Timeout if incident.has_spent_retries(client, self.longest_wait(producer)) => {
                Some(self.retriable(incident, code, evidence))
            }
            Family::Timeout => Some(self.timeout(incident, class, evidence)),
            Family::Retriable => Some(self.retriable(incident, code, evidence)),
            Family::Denied => self.denial(producer),
            Family::TooLarge => self.too_large(incident),
            Family::Fenced => self
                .fencing(producer, evidence)
                .or_else(|| self.earlier_fault(producer, evidence))
                .or_else(|| {
                    self.others_with_id(producer).next()?;
                    Some(self.follow(Cause::Effect(Effect::SharedId(producer))))
                }),
            Family::Consequence => self
                .earlier_fault(producer, evidence)
                .or_else(|| self.fencing(producer, evidence))
                .or_else(|| evidence.last_error.clone()),
            Family::Rebalanced => self.rebalance(producer, SimTime::ZERO),
            Family::Invalid => self.missing_key(incident),
            Family::UnknownId => self
                .producer_condition(producer)
                .map(|it| self.follow(it))
                .or_else(|| self.earlier_fault(producer, evidence)),
            Family::Other => None,
        });
        match found {
            Some(found) if found.is_fault => found,
            found => injected()
                .or(found)
                .unwrap_or_else(|| self.follow(Cause::Unknown)),
        }
    }

    fn timeout(self, incident: &Incident, class: ErrorClass, evidence: &Evidence) -> Explanation {
        let producer = incident.producer;
        let now = self.simulation.now();
        let exception = incident.exception.as_deref();
        let is_full = exception.is_some_and(Exception::is_buffer_full);
        let present = self.follow(match (incident.harm, incident.partition) {
            _ if is_full => Cause::Effect(Effect::Full(producer)),
            (Harm::Failed(_), Some(partition)) => self.undelivered(producer, partition),
            _ => Cause::Effect(Effect::NoMetadata(producer)),
        });
        let limit = self.simulation.client_settings(producer).delivery_timeout();
        let is_in_time = |at: SimTime| limit.is_some_and(|limit| now.since(at) <= limit);
        let interrupted = evidence.interrupted(None).filter(|it| is_in_time(it.1));
        let deposed = incident.partition.and_then(|partition| {
            let (former, at) = self.insight.history.former_leader(partition)?;
            is_in_time(at).then(|| self.fault(Cause::Effect(Effect::Deposed(partition, former))))?
        });
        // The longest delay names the fault. A chain about this record's partition is more exact.
        let cause = match evidence.recent_delay(now) {
            Some(delay) => {
                let mut specific = [Some(present), deposed].into_iter().flatten();
                specific.find(|it| it.ends_like(&delay)).unwrap_or(delay)
            }
            None if present.is_fault => present,
            None => interrupted
                .map(|it| it.0)
                .or_else(|| Some(self.follow(self.split_batches(producer)?)))
                .unwrap_or(present),
        };
        if let Some(java) = self.simulation.client_settings(producer).java()
            && matches!(incident.harm, Harm::Refused(_))
        {
            let limit = format!("max.block.ms={}", java.max_block_ms);
            let link = Link::now(format!("send() gave up after {limit}"));
            return cause.after(Mechanism::Reason, link.briefly(format!("{limit} is up")));
        }
        match self.expiry(producer) {
            Some(link)
                if matches!(incident.harm, Harm::Failed(_))
                    && class != Rdkafka::TimedOut.into() =>
            {
                cause.after(
                    Mechanism::of_producer(WarningKind::BatchesExpiring, producer),
                    link,
                )
            }
            _ => cause,
        }
    }

    /// An upper bound on how long any record of a producer has waited.
    fn longest_wait(self, producer: ProducerIndex) -> SimSpan {
        let latency = self.insight.latency.by_record.producer(producer);
        latency.map_or(SimSpan::ZERO, |it| it.peak) + self.config().sample.times(2)
    }

    /// The timeouts that a record has just run into.
    fn expiry(self, producer: ProducerIndex) -> Option<Link> {
        let client = self.simulation.client_settings(producer);
        let (key, request_key, request_ms) = match client {
            ClientConfig::Java(it) => (
                "delivery.timeout.ms",
                "request.timeout.ms",
                it.request_timeout_ms,
            ),
            ClientConfig::Rdkafka(it) => (
                "message.timeout.ms",
                "socket.timeout.ms",
                it.connections.socket_timeout_ms,
            ),
        };
        let limit = client.delivery_timeout()?;
        let timed_out = self.last(|fact| match *fact {
            Fact::Disconnected {
                producer: it, why, ..
            } => it == producer && why == Disconnect::RequestTimeout,
            _ => false,
        });
        let requests = match timed_out {
            // librdkafka also times a request out when its first message expires.
            Some(at)
                if self.simulation.now().since(at) <= limit && request_ms < limit.as_millis() =>
            {
                format!(", and requests timed out ({request_key}={request_ms})")
            }
            _ => String::new(),
        };
        let limit = limit.as_millis();
        let text = format!("no acknowledgement came in time ({key}={limit}){requests}");
        Some(Link::now(text).briefly(format!("{key}={limit} is up")))
    }

    fn retriable(
        self,
        incident: &Incident,
        code: Option<ErrorCode>,
        evidence: &Evidence,
    ) -> Explanation {
        let producer = incident.producer;
        let exists = |it: &PartitionIndex| self.simulation.find_partition(it.name()).is_some();
        let Some(partition) = incident.partition.filter(exists) else {
            return self.follow(Cause::Effect(Effect::NoMetadata(producer)));
        };
        let cause = self.interruption(producer, Interruption::Error(partition, code), evidence);
        let cause = cause.unwrap_or_else(|| self.follow(self.undelivered(producer, partition)));
        let retries = self.simulation.client_settings(producer).retries();
        // The default is the largest value, which no batch uses up.
        if retries < i32::MAX.cast_unsigned() {
            cause.after(
                Mechanism::RetriesSpent,
                Link::now(format!("the client gave up (retries={retries})")),
            )
        } else {
            cause
        }
    }

    fn too_large(self, incident: &Incident) -> Option<Explanation> {
        let text = match (
            incident.harm,
            self.simulation.client_settings(incident.producer),
        ) {
            (Harm::Refused(_), ClientConfig::Java(it)) => format!(
                "before compression, a record must fit max.request.size={} and buffer.memory",
                it.max_request_size
            ),
            (Harm::Refused(_), ClientConfig::Rdkafka(it)) => format!(
                "before compression, a message must fit the client's message.max.bytes={}",
                it.message_max_bytes
            ),
            _ => {
                let topic = incident.topic?;
                let settings = self.simulation.topic_settings(topic)?;
                let (keys, limit) = match incident.harm.error() {
                    Some(
                        ErrorClass::Java(Java::RecordBatchTooLarge)
                        | ErrorClass::Rdkafka(Rdkafka::RecordListTooLarge),
                    ) => (
                        ["segment.bytes", "log.segment.bytes"],
                        settings.segment_bytes,
                    ),
                    _ => (
                        ["max.message.bytes", "message.max.bytes"],
                        settings.max_message_bytes,
                    ),
                };
                let name = names::topic(self.config(), topic);
                let text = format!("topic `{name}` accepts batches of {}={limit}", keys[0]);
                let demand = self
                    .insight
                    .demand(self.simulation, incident.producer, Some(topic));
                let largest = demand.largest;
                let client = self.simulation.client_settings(incident.producer);
                let batch_size = client.batch_size();
                // The Java client splits a batch that is too large.
                let needed = client
                    .java()
                    .map_or(batch_size, |_| 0)
                    .max(largest + OVERHEAD_BYTES);
                let cause = self.topic_change(topic, keys, limit < needed);
                if largest > 0 && largest + OVERHEAD_BYTES_MIN <= limit && limit < batch_size {
                    let text =
                        format!("{text}, which each record fits, but batch.size={batch_size}");
                    return Some(
                        self.follow(cause)
                            .after(Mechanism::BatchTooLarge, Link::now(text)),
                    );
                }
                // librdkafka fails a whole batch, while Java gives a large record its own.
                let mut cause = self.follow(cause);
                let mean = demand.mean_bytes();
                if client.rdkafka().is_some() && limit < batch_size && mean < f64::from(limit) {
                    let text = format!(
                        "records that fit fail with a large one in their batch (batch.size={batch_size})"
                    );
                    cause = cause.after(Mechanism::Reason, Link::now(text));
                }
                return Some(cause.after(Mechanism::RecordTooLarge, Link::now(text)));
            }
        };
        let cause = self.follow(self.size_change(incident.producer));
        Some(cause.after(Mechanism::RecordTooLarge, Link::now(text)))
    }

    /// The command that lowered a client's own size limit, or changed the size of its records.
    fn size_change(self, producer: ProducerIndex) -> Cause {
        let limit = |client: &ClientConfig| match client {
            ClientConfig::Java(it) => ("max.request.size", it.max_request_size),
            ClientConfig::Rdkafka(it) => ("message.max.bytes", it.message_max_bytes),
        };
        let (limit_key, now) = limit(self.simulation.client_settings(producer));
        let initial = self.insight.initial_config.producers.get(producer.index());
        let is_lowered = initial.is_some_and(|it| now < limit(&it.client).1);

        let mut changes = self.setting_changes(|owner, key| {
            owner == PropertyOwner::Host(Peer::Producer(producer))
                && (key == RECORD_SIZE || (key == limit_key && is_lowered))
        });
        attribute_to(changes.next())
    }

    /// A size limit that the batches of a producer with `acks=0` can exceed.
    pub(super) fn silent_rejection(self, producer: ProducerIndex) -> Option<Explanation> {
        let batch_size = self.simulation.client_settings(producer).batch_size();
        self.config().producers[producer.index()]
            .loads
            .iter()
            .find_map(|load| {
                let limit = self
                    .simulation
                    .topic_settings(load.topic)?
                    .max_message_bytes;
                let largest = self
                    .insight
                    .demand(self.simulation, producer, Some(load.topic))
                    .largest;
                let incident = Incident {
                    topic: Some(load.topic),
                    ..Incident::new(producer, Harm::Lost, self.simulation.now())
                };
                self.too_large(&incident)
                    .filter(|_| limit < largest.max(batch_size))
            })
    }

    fn missing_key(self, incident: &Incident) -> Option<Explanation> {
        let topic = incident.topic?;
        let is_compacted = self
            .simulation
            .topic_settings(topic)?
            .cleanup_policy
            .compacts();
        let cause = self.topic_change(
            topic,
            ["cleanup.policy", "log.cleanup.policy"],
            is_compacted,
        );
        if !is_compacted && matches!(cause, Cause::Unknown) {
            return None;
        }

        let text = format!(
            "topic `{}` is compacted (cleanup.policy), so it rejects a batch in which a record has \
             no key",
            names::topic(self.config(), topic)
        );
        Some(
            self.follow(cause)
                .after(Mechanism::MissingKey, Link::now(text)),
        )
    }

    /// The fault behind a setting of a topic, or the brokers' default for it, that has rejected
    /// records. If its present value would accept them, they were rejected before its last change.
    fn topic_change(
        self,
        topic: TopicIndex,
        [topic_key, broker_key]: [&str; 2],
        still_rejects: bool,
    ) -> Cause {
        let mut changes = self.setting_changes(|owner, key| match owner {
            PropertyOwner::Topic(it) => it == topic && key == topic_key,
            PropertyOwner::Cluster | PropertyOwner::Host(Peer::Broker(_)) => key == broker_key,
            PropertyOwner::Host(_) => false,
        });
        attribute_to(changes.nth(usize::from(!still_rejects)))
    }

    /// The latest fault that left the client in a state from which further errors follow.
    pub(super) fn earlier_fault(
        self,
        producer: ProducerIndex,
        evidence: &Evidence,
    ) -> Option<Explanation> {
        let truncated = evidence.truncated.and_then(|(partition, at)| {
            Some((self.fault(Cause::Effect(Effect::Truncated(partition)))?, at))
        });
        let known = [
            evidence.interrupted(None),
            truncated,
            evidence.failed.clone(),
        ];
        let latest = known.into_iter().flatten().max_by_key(|it| it.1);
        self.denial(producer)
            .filter(|it| it.is_fault)
            .or(latest.map(|it| it.0))
            .or_else(|| evidence.longest_delay(SimTime::ZERO))
            .or_else(|| self.fault(self.any_injected(producer)))
    }

    /// An error that was injected into a topic of this producer.
    fn any_injected(self, producer: ProducerIndex) -> Cause {
        self.caused_by(|command| {
            matches!(command, Command::Inject { partition, .. }
                if self.writes_to(producer, partition.topic))
        })
    }

    fn abandonment(self, producer: ProducerIndex, evidence: &Evidence) -> Explanation {
        let now = self.simulation.now();
        let ended = self.process_change(producer, now - self.config().sample);
        let is_fenced = || self.fencing(producer, evidence);
        let failed = || {
            let fatal = evidence
                .last_error
                .clone()
                .filter(|_| self.simulation.has_exited_on_failure(producer));
            fatal.or_else(|| evidence.failed.clone().map(|it| it.0))
        };
        let held = |cause: Explanation| match evidence.recent_delay(now) {
            Some(delay) if !delay.ends_like(&cause) => {
                let text = "the process still held the records that an earlier fault had delayed";
                cause.after(Mechanism::HeldRecords, Link::now(text.to_owned()))
            }
            _ => cause,
        };
        let cause = self
            .fault(ended)
            .map(held)
            .or_else(|| evidence.recent_delay(now))
            .or_else(failed)
            .or_else(is_fenced);
        let text = "the process ended before an acknowledgement came";
        cause
            .unwrap_or_else(|| self.follow(self.exit_reason(producer)))
            .after(
                Mechanism::of_producer(WarningKind::LostAtExit, producer),
                Link::now(text.to_owned()),
            )
    }

    /// Why an application has just exited by itself.
    fn exit_reason(self, producer: ProducerIndex) -> Cause {
        let since = self.simulation.now() - self.config().sample;
        let facts = self.insight.log().entries().rev().map(|entry| &entry.first);
        let error = facts
            .take_while(|it| since <= it.at)
            .find(|it| producer_of(&it.fact) == Some(producer) && exception_of(&it.fact).is_some());
        if let Some(error) = error {
            let text = sentence(&error.fact, self.config());
            return Cause::Root(Link::since(error.at, text.trim_end_matches('.').to_owned()));
        }
        // A commit flushes, so a transactional application had another reason.
        if self
            .simulation
            .client_settings(producer)
            .transactional_id()
            .is_some()
        {
            return Cause::Unknown;
        }
        let text = "the application exits without waiting for flush() or close()";
        Cause::Root(Link::now(text.to_owned()))
    }

    fn duplicate(
        self,
        producer: ProducerIndex,
        how: DuplicateCause,
        evidence: &Evidence,
    ) -> Explanation {
        let text = match how {
            DuplicateCause::Timeout | DuplicateCause::Disconnect | DuplicateCause::BrokerError => {
                format!(
                    "the client retried {}, and with enable.idempotence=false the leader cannot \
                     detect a duplicate",
                    how.words()
                )
            }
            DuplicateCause::EpochBump => {
                "the client retried under a new epoch, in which sequences start again".into()
            }
            DuplicateCause::StateExpired => {
                "the client retried, and the leader no longer knew its producer id".into()
            }
            DuplicateCause::Application => {
                "the application resent records that had failed but were written".into()
            }
            DuplicateCause::Unknown => "the client retried".into(),
        };
        let failed = evidence
            .failed
            .clone()
            .filter(|_| how == DuplicateCause::Application);
        let mechanism = match how {
            DuplicateCause::StateExpired => Mechanism::ProducerIdExpired,
            DuplicateCause::Application | DuplicateCause::EpochBump => Mechanism::Resend,
            _ => Mechanism::NoIdempotence,
        };
        let is_retry = mechanism == Mechanism::NoIdempotence && how != DuplicateCause::Unknown;
        let brief =
            is_retry.then(|| format!("retries {} with enable.idempotence=false", how.words()));
        failed
            .map_or_else(|| self.retry(producer, Some(how), evidence), |it| it.0)
            .after(
                mechanism,
                Link {
                    brief,
                    ..Link::now(text)
                },
            )
    }

    fn reordering(self, incident: &Incident, evidence: &Evidence) -> Explanation {
        let producer = incident.producer;
        let client = self.simulation.client_settings(producer);
        let own = Some(ClientIndex::Producer(producer));
        let mut late = self.simulation.symptoms(SymptomKind::LateRequest, own);
        let is_late = late.any(|it| incident.at.since(it.last) < LATE_WRITE);

        let text = match client.max_in_flight() {
            _ if is_late => {
                "a request arrived late, on a connection that the client had replaced".to_owned()
            }
            limit @ 2.. if !client.is_idempotent() => format!(
                "a later batch overtook a retry (enable.idempotence=false, \
                 max.in.flight.requests.per.connection={limit})"
            ),
            _ if !client.is_idempotent() && !client.mutes_partitions() => {
                "a later batch overtook a retry (enable.idempotence=false; librdkafka builds the \
                 next request while one is in flight)"
                    .to_owned()
            }
            _ => "a batch that the client had given up on arrived after a later one".to_owned(),
        };
        let mechanism = if client.is_idempotent() {
            Mechanism::Resend
        } else {
            Mechanism::NoIdempotence
        };
        self.retry(producer, None, evidence)
            .after(mechanism, Link::now(text))
    }

    /// Why the client last sent records again.
    fn retry(
        self,
        producer: ProducerIndex,
        kind: Option<DuplicateCause>,
        evidence: &Evidence,
    ) -> Explanation {
        evidence
            .interrupted(kind)
            .map(|it| it.0)
            .or_else(|| self.earlier_fault(producer, evidence))
            .unwrap_or_else(|| self.current_delay_cause(producer))
    }

    /// A fault that holds a producer up, or anything else that delays it noticeably.
    pub(super) fn current_delay_cause(self, producer: ProducerIndex) -> Explanation {
        let cause = self.follow(self.delay_cause(producer));
        if cause.is_fault || self.delay(&self.simulation.producer(producer)).is_some() {
            return cause;
        }
        self.follow(Cause::Unknown)
    }
}

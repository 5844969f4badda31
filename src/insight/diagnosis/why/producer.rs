//! Root-cause analysis of a producer that is blocked, backed up, throttled, overloaded or stopped.

use super::history::Applied;
use super::{Cause, Context, Effect, Link, Mechanism};
use crate::insight::diagnosis::warning::Subject;
use crate::insight::measurement::obstacle;
use crate::insight::measurement::pipeline::restart_text;
use crate::insight::observation::events::message::{count, sentence};
use crate::insight::observation::names;
use crate::sim::command::Command;
use crate::sim::fact::{BlockedOn, Fact};
use crate::sim::ids::{ProducerIndex, TopicIndex};
use crate::sim::time::{SimSpan, SimTime};
use crate::sim::view::ProcessState;
use crate::text::number::bytes;

/// The buffer or queue fill from which a producer's state is explained.
const USED_SHARE: f64 = 0.10;
/// The age of a batch or message from which it is explained.
const AGE_LONG: SimSpan = SimSpan::from_millis(1_000);
/// The length of a thread's wait from which it is explained.
const WAIT_LONG: SimSpan = SimSpan::from_millis(100);

impl<'a> Context<'a> {
    pub(super) fn of_producer(self, producer: ProducerIndex) -> Vec<Effect> {
        let mut effects = self.delays(producer);
        let findings = self.conditions(Subject::Producer(producer));
        effects.retain(|it| !findings.contains(it));
        effects.extend(findings);
        effects
    }

    fn delays(self, producer: ProducerIndex) -> Vec<Effect> {
        let view = self.simulation.producer(producer);
        if view.state != ProcessState::Running {
            return vec![Effect::ProcessStopped(producer)];
        }
        if self.simulation.restart(producer).is_some() {
            return vec![Effect::Restarting(producer)];
        }
        let linger = self.simulation.client_settings(producer).linger();
        let is_held_up = |(on, since)| {
            let awaits_linger =
                matches!(on, BlockedOn::Acks | BlockedOn::Reports) && WAIT_LONG <= linger;
            awaits_linger || WAIT_LONG <= self.simulation.now().since(since)
        };
        if view.longest_wait().is_some_and(is_held_up) {
            return vec![Effect::Waits(producer)];
        }
        let age = view.oldest_age();
        if view.fill().0 >= USED_SHARE || age.is_some_and(|age| AGE_LONG <= age) {
            return vec![Effect::Unfinished(producer)];
        }
        let first = obstacle::first(&view, self.simulation).filter(|it| it.is_flagged);
        match (
            first.map(|it| self.blocked_request(producer, Some(it))),
            age,
        ) {
            (Some(_), Some(_)) => vec![Effect::Unfinished(producer)],
            (Some(Cause::Effect(effect)), None) => vec![effect],
            _ => Vec::new(),
        }
    }

    pub(super) fn waits(self, producer: ProducerIndex) -> (Link, Cause) {
        let view = self.simulation.producer(producer);
        let name = names::producer(self.config(), producer);
        let Some((on, since)) = view.longest_wait() else {
            return (Link::now(format!("`{name}` was blocked")), Cause::Unknown);
        };
        let (what, cause) = match on {
            BlockedOn::Memory { .. } => ("on buffer.memory in send()", Effect::Full(producer)),
            BlockedOn::Room => ("on a full queue", Effect::Full(producer)),
            BlockedOn::Metadata { .. } => ("on metadata in send()", Effect::NoMetadata(producer)),
            BlockedOn::Acks => ("on acknowledgements", Effect::Unfinished(producer)),
            BlockedOn::Flush => ("in flush()", Effect::Unfinished(producer)),
            BlockedOn::Close => ("in close()", Effect::Unfinished(producer)),
            BlockedOn::Reports => ("on delivery reports", Effect::Unfinished(producer)),
            BlockedOn::Transaction(_) => ("in a transactional call", Effect::Coordinator(producer)),
        };
        let text = format!("a thread of `{name}` is blocked {what}");
        (Link::since(since, text), Cause::Effect(cause))
    }

    pub(super) fn restarting(self, producer: ProducerIndex) -> (Link, Cause) {
        let name = names::producer(self.config(), producer);
        let text = restart_text(self.simulation, &self.simulation.producer(producer));
        let link = Link::now(format!("`{name}` is {}", text.unwrap_or_default()));
        (link, Cause::Effect(Effect::Unfinished(producer)))
    }

    pub(super) fn full(self, producer: ProducerIndex) -> (Link, Cause) {
        let view = self.simulation.producer(producer);
        let name = names::producer(self.config(), producer);
        let text = match view.queue {
            Some(queue) => {
                format!("the queue of `{name}` is full: {} messages", queue.messages)
            }
            None => format!(
                "buffer.memory of `{name}` is full: {} {} {} of {}",
                view.buffer.batches,
                if view.buffer.batches == 1 {
                    "batch holds"
                } else {
                    "batches hold"
                },
                bytes(view.buffer.total_bytes - view.buffer.available_bytes),
                bytes(view.buffer.total_bytes),
            ),
        };
        let exhausted = Fact::PoolExhausted { producer };
        let at = self.last(|fact| *fact == exhausted);
        let buffer = view.queue.map_or("buffer.memory", |_| "the queue");
        (
            Link::new(at, text).briefly(format!("{buffer} of `{name}` is full")),
            Cause::Effect(Effect::Unfinished(producer)),
        )
    }

    pub(super) fn unfinished(self, producer: ProducerIndex) -> (Link, Cause) {
        let view = self.simulation.producer(producer);
        let name = names::producer(self.config(), producer);
        let parts = if let Some(queue) = view.queue {
            let waiting = queue.waiting + queue.unassigned;
            let parts = [waiting, queue.in_flight, queue.retrying];
            parts.map(|messages| (messages, count(messages, "message")))
        } else {
            let buffer = &view.buffer;
            let waiting = buffer.ready_bytes + buffer.open_bytes;
            let parts = [waiting, buffer.in_flight_bytes, buffer.retrying_bytes];
            parts.map(|held| (held, bytes(held)))
        };
        let labels = ["not sent yet", "in flight", "awaiting retry"];
        let held: Vec<String> = parts
            .into_iter()
            .zip(labels)
            .filter(|((held, _), _)| *held > 0)
            .map(|((_, shown), label)| format!("{shown} {label}"))
            .collect();
        let reports = view.queue.map_or(0, |queue| queue.reported);
        let text = if held.is_empty() && reports > 0 {
            format!("`{name}` holds {}", count(reports, "delivery report"))
        } else if held.is_empty() {
            format!("`{name}` has no records to send")
        } else {
            format!("`{name}` has unacknowledged records: {}", held.join(", "))
        };
        let age = view.oldest_age();
        let at =
            age.map(|age| SimTime::from_nanos(self.simulation.now().as_nanos() - age.as_nanos()));
        (Link::new(at, text), self.first_obstacle(&view))
    }

    pub(super) fn no_metadata(self, producer: ProducerIndex) -> (Link, Cause) {
        let view = self.simulation.producer(producer);
        let name = names::producer(self.config(), producer);
        for load in &self.config().producers[producer.index()].loads {
            let count = self.simulation.partitions_of(load.topic);
            if let Some(number) = load
                .keys
                .explicit_partition
                .filter(|it| (1..=*it).contains(&count))
            {
                let topic = names::topic(self.config(), load.topic);
                let text =
                    format!("`{name}` sends to partition {number}, which `{topic}` does not have");
                return (Link::now(text), Cause::Unknown);
            }
        }
        let rebootstrapped = Fact::Rebootstrapped { producer };
        let forgot = self.last(|fact| *fact == rebootstrapped);
        let text = match forgot {
            Some(_) => format!(
                "`{name}` could not reach any known broker: it dropped its metadata and returned \
                 to bootstrap.servers"
            ),
            None => format!("`{name}` has no metadata for its topics"),
        };
        let brief = forgot.map(|_| format!("`{name}` reaches no broker, and drops its metadata"));
        let at = forgot.or_else(|| view.longest_wait().map(|(_, since)| since));
        let cause = self.producer_condition(producer).unwrap_or_else(|| {
            self.obstacle_cause(producer, &obstacle::of_metadata(producer, self.simulation))
        });
        (
            Link {
                brief,
                ..Link::new(at, text)
            },
            cause.or_else(|| self.aftermath(producer)),
        )
    }

    /// The fault that is over, but since which a producer has not caught up.
    pub(super) fn backlog_origin(self, producer: ProducerIndex) -> Option<&'a Applied> {
        let evidence = self.insight.diagnoses().evidence(producer)?;
        evidence.backlog_origin(self.simulation.now())
    }

    /// [`Self::backlog_origin`] as a cause.
    pub(super) fn aftermath(self, producer: ProducerIndex) -> Cause {
        let fault = self.backlog_origin(producer);
        fault.map_or(Cause::Unknown, |fault| {
            let text = "the client has not yet recovered from an earlier fault".to_owned();
            Cause::Via(
                Mechanism::Reason,
                Link::now(text),
                Box::new(Cause::Command(fault.clone())),
            )
        })
    }

    pub(super) fn writes_to(self, producer: ProducerIndex, topic: TopicIndex) -> bool {
        obstacle::writes_to(producer, topic, self.config())
    }

    pub(super) fn throttled(self, producer: ProducerIndex) -> (Link, Cause) {
        let quota = obstacle::quota(producer, self.simulation);
        let cause = self.caused_by(|command| {
            matches!(command, Command::SetQuota { entity, .. }
                if quota.is_some_and(|it| it.entity == *entity))
        });
        let limit = quota.map_or_else(String::new, |it| {
            format!(" of {}/s", bytes(it.producer_byte_rate))
        });
        let service = |it| names::service_of(self.simulation, it);
        let sharing: Vec<_> = obstacle::with_client_id_of(producer, self.simulation)
            .filter(|&it| obstacle::quota(it, self.simulation) == quota)
            .collect();
        let other = sharing.iter().find(|&&it| service(it) != service(producer));
        let limit = match (other, sharing.len()) {
            (Some(&it), _) => format!(
                "{limit}, and `{}` has the same client.id as `{}`",
                service(producer),
                service(it)
            ),
            (None, instances @ 2..) => format!("{limit}, which {instances} instances share"),
            (None, _) => limit,
        };
        let text =
            format!("brokers throttle the client: it exceeds its producer_byte_rate quota{limit}");
        let brief = format!("brokers enforce a producer_byte_rate quota{limit}");
        (Link::now(text).briefly(brief), cause)
    }

    pub(super) fn process_stopped(self, producer: ProducerIndex) -> (Link, Cause) {
        let name = names::producer(self.config(), producer);
        if let Some(failure) = self.insight.evidence.fatal_send(producer, self.simulation) {
            let text =
                format!("producer `{name}` exited at its first failed send (on-failed = \"exit\")");
            let error = sentence(&failure.fact, self.config());
            let root = Link::since(failure.at, error.trim_end_matches('.').to_owned());
            let finding = self.producer_condition(producer);
            let cause = finding.unwrap_or(Cause::Root(root));
            return (Link::since(failure.at, text), cause);
        }
        let state = match self.simulation.producer(producer).state {
            _ if !self.simulation.focus().has_producer(producer) => "is not simulated",
            ProcessState::NotStarted => "has not started yet",
            ProcessState::Running => "runs",
            ProcessState::Paused => "is paused",
            ProcessState::Closed => "has closed its client",
            ProcessState::Exited => "has exited",
        };
        let link = Link::now(format!("producer `{name}` {state}"));
        let command = if self.simulation.has_failed_to_construct(producer) {
            Cause::Unknown
        } else {
            self.process_stop_command(producer)
        };
        let finding = || self.producer_condition(producer);
        let fenced = || {
            self.id_shared_with(producer)
                .map(|_| Cause::Effect(Effect::SharedId(producer)))
        };
        (
            link,
            command.or_else(|| {
                finding()
                    .or_else(fenced)
                    .unwrap_or_else(|| self.refused_timeout(producer))
            }),
        )
    }
}

//! Formats the simulated log lines of Java producers and consumers, librdkafka and applications.

use std::fmt::Display;

use super::server::{CLOSED, POLL_TIMEOUT};
use super::{PORT, Writer, ip, list};
use crate::insight::observation::names;
use crate::kafka::error::ErrorCode;
use crate::kafka::exception::ExceptionClass;
use crate::kafka::listeners::Disagreement;
use crate::kafka::message;
use crate::kafka::transport::ClientTransport;
use crate::logs::settings;
use crate::logs::templates::{self as t, Template};
use crate::sim::config::ClientConfig;
use crate::sim::fact::log_event::{
    ConsumerEvent, Endpoint, Failure, Lost, NetworkEvent, Process, ProducerEvent, RdkafkaEvent,
    Retry, ThreadEvent,
};
use crate::sim::fact::{Disconnect, ErrorClass, Exception, Node, Remedy};
use crate::sim::ids::{BrokerIndex, ConsumerIndex, PartitionIndex};
use crate::sim::simulation::revisions::Client;

/// The one name in `bootstrap.servers`, which resolves to every broker.
const BOOTSTRAP: &str = "bootstrap";
const LOOPBACK: &str = "127.0.0.1";

impl Writer<'_> {
    /// The node id, host name and broker of a connection.
    fn endpoint(&self, endpoint: Endpoint) -> (i64, String, BrokerIndex) {
        let host = |it| format!("broker-{}", self.id(it));
        match endpoint {
            Endpoint::Node(Node::Bootstrap(it)) => (-1 - i64::from(it.0), BOOTSTRAP.into(), it),
            Endpoint::Node(Node::Broker(it)) => (self.id(it), host(it), it),
            Endpoint::Coordinator(it) => (i64::from(i32::MAX) - self.id(it), host(it), it),
        }
    }

    /// `Node.toString`.
    fn described(&self, endpoint: Endpoint) -> String {
        let (id, host, broker) = self.endpoint(endpoint);
        let rack = self.config.brokers[broker.index()].rack.as_deref();
        let rack = rack.filter(|_| matches!(endpoint, Endpoint::Node(Node::Broker(_))));
        format!(
            "{host}:{PORT} (id: {id} rack: {} isFenced: false)",
            rack.unwrap_or("null")
        )
    }

    /// `InetSocketAddress.toString`.
    fn address(&self, endpoint: Endpoint) -> String {
        let (_, host, broker) = self.endpoint(endpoint);
        format!("{host}/{}:{PORT}", ip(broker))
    }

    pub(super) fn network(&mut self, event: &NetworkEvent) {
        match *event {
            NetworkEvent::Disconnected(to, why, took_ms) => {
                let (id, ..) = self.endpoint(to);
                match why {
                    Disconnect::SetupTimeout => self.write(t::SETUP_TIMEOUT, &[&id, &took_ms]),
                    Disconnect::RequestTimeout => self.write(t::REQUEST_TIMEOUT, &[&id]),
                    _ => self.write(t::DISCONNECTED, &[&id]),
                }
                if why == Disconnect::Refused {
                    self.write(t::NOT_ESTABLISHED, &[&id, &self.address(to)]);
                }
                if matches!(to, Endpoint::Node(Node::Bootstrap(_))) {
                    self.write(t::BOOTSTRAP_DISCONNECTED, &[&self.described(to)]);
                }
            }
            NetworkEvent::WrongAddress(to) => {
                let (id, ..) = self.endpoint(to);
                self.write(t::DISCONNECTED, &[&id]);
                let address = format!("localhost/{LOOPBACK}:{PORT}");
                self.write(t::NOT_ESTABLISHED, &[&id, &address]);
            }
            NetworkEvent::UnknownHost(to) => {
                self.write(
                    t::UNKNOWN_HOST,
                    &[&self.described(to), &self.endpoint(to).1],
                );
            }
            NetworkEvent::AuthenticationFailed(to, ref error) => {
                self.write(
                    t::REJECTED,
                    &[&self.endpoint(to).0, &self.address(to), &error.text],
                );
            }
            NetworkEvent::ClosedInHandshake(to) => {
                self.write(
                    t::CLOSED_IN_HANDSHAKE,
                    &[&self.endpoint(to).0, &self.address(to)],
                );
            }
            NetworkEvent::TopicError(topic, error, correlation_id) => {
                let topic = names::topic(self.config, topic);
                self.write(t::TOPIC_ERROR, &[&correlation_id, &topic, &error.name()]);
                if error == ErrorCode::TopicAuthorizationFailed {
                    self.write(t::TOPIC_DENIED, &[&topic]);
                }
            }
        }
    }

    pub(super) fn producer(&mut self, event: &ProducerEvent) {
        match *event {
            ProducerEvent::Started {
                version,
                is_idempotent,
                is_transactional,
            } => {
                self.config_values("Producer");
                if is_transactional {
                    self.write(t::TRANSACTIONAL, &[]);
                } else if is_idempotent {
                    self.write(t::IDEMPOTENT, &[]);
                }
                self.write(t::VERSION, &[&version]);
            }
            ProducerEvent::Closing => self.write(t::CLOSING, &[&i64::MAX]),
            ProducerEvent::Rebootstrapped => {
                let all: Vec<_> = self.config.broker_indices().collect();
                let addresses = list(&all, |it| self.address(Endpoint::Node(Node::Bootstrap(it))));
                self.write(t::REBOOTSTRAPPING, &[&addresses]);
            }
            ProducerEvent::ProducerId((id, epoch)) => self.write(t::PRODUCER_ID, &[&id, &epoch]),
            ProducerEvent::Cancelled {
                node,
                correlation_id,
                elapsed_ms: ms,
                timeout_ms,
            } => {
                let (id, ..) = self.endpoint(Endpoint::Node(node));
                self.write(t::CANCELLED, &[&correlation_id, &id, &ms, &ms, &timeout_ms]);
            }
            ProducerEvent::Retry(retry) => self.retry(retry),
            ProducerEvent::Abortable(ref it) => self.write(t::ABORTABLE, &[&class(it), &it.text]),
            ProducerEvent::Fatal(ref it) => self.write(t::FATAL, &[&class(it), &it.text]),
        }
    }

    /// The heading of the settings, which [`super::Line::with_settings`] adds.
    fn config_values(&mut self, kind: &str) {
        self.write(t::CONFIG_VALUES, &[&kind]);
        self.lines[0].settings_of = Some(Box::new(self.entry.clone()));
    }

    fn retry(&mut self, retry: Retry) {
        let Retry {
            correlation_id: id,
            attempts_left: left,
            error,
            ..
        } = retry;
        let partition = self.partition(retry.partition);
        let name = error.name();
        let node = retry
            .lost
            .map(|it| self.endpoint(Endpoint::Node(it)).0 as i32);
        let text = match node {
            Some(it) if error == ErrorCode::RequestTimedOut => {
                message::disconnected_due_to_timeout(it)
            }
            Some(it) => message::disconnected(it),
            None => error.default_message().to_owned(),
        };
        if retry.is_split {
            self.write(t::SPLITTING, &[&id, &partition, &left, &name]);
        } else if node.is_some() {
            self.write(t::RETRYING_LOST, &[&id, &partition, &left, &name, &text]);
        } else {
            self.write(t::RETRYING, &[&id, &partition, &left, &name]);
        }
        if error.is_invalid_metadata() && error != ErrorCode::UnknownTopicOrPartition {
            let class = error.exception().qualified_name();
            self.write(t::INVALID_METADATA, &[&partition, &class, &text]);
        }
    }

    #[expect(clippy::too_many_lines, reason = "one exhaustive match")]
    pub(super) fn consumer(&mut self, me: ConsumerIndex, event: &ConsumerEvent) {
        let coordinator = |it| self.described(Endpoint::Coordinator(it));
        let leader = |it| self.described(Endpoint::Node(Node::Broker(it)));
        match *event {
            ConsumerEvent::Subscribed => {
                let config = &self.config.consumers[me.index()];
                let topics = list(&config.topics, |it| {
                    names::topic(self.config, it).to_owned()
                });
                self.config_values("Consumer");
                self.write(t::VERSION, &[&config.settings.version]);
                self.write(t::SUBSCRIBED, &[&topics]);
            }
            ConsumerEvent::FetchLost(it) => self.write(t::FETCH_LOST, &[&1, &1, &self.id(it)]),
            ConsumerEvent::CoordinatorFound(it) => {
                self.write(t::COORDINATOR_FOUND, &[&coordinator(it)]);
            }
            ConsumerEvent::CoordinatorLost(it, None) => {
                self.write(t::COORDINATOR_LOST, &[&coordinator(it)]);
            }
            ConsumerEvent::CoordinatorLost(it, Some(error)) => {
                self.write(t::COORDINATOR_INVALID, &[&coordinator(it), &error.name()]);
            }
            ConsumerEvent::CoordinatorSilent(it) => {
                self.write(t::COORDINATOR_SILENT, &[&coordinator(it)]);
            }
            ConsumerEvent::Rebalancing => self.write(t::ALREADY_REBALANCING, &[]),
            ConsumerEvent::Joining => self.write(t::JOINING, &[]),
            ConsumerEvent::Joined {
                generation,
                member,
                assignor,
            } => {
                self.write(
                    t::JOINED,
                    &[&generation, &self.member((me, member)), &assignor.name()],
                );
            }
            ConsumerEvent::Expelled(error, api) => self.write(t::EXPELLED, &[&error.name(), &api]),
            ConsumerEvent::Assigned(ref it) => self.partitions(t::ASSIGNED, it),
            ConsumerEvent::Revoked(ref it) => self.partitions(t::REVOKED, it),
            ConsumerEvent::Lost(ref it) => self.partitions(t::LOST, it),
            ConsumerEvent::PollTimeout => self.write(t::POLL_TIMEOUT, &[]),
            ConsumerEvent::Leaving {
                member,
                coordinator: at,
                is_closing,
            } => {
                let why = if is_closing { CLOSED } else { POLL_TIMEOUT };
                self.write(
                    t::LEAVING,
                    &[&self.member((me, member)), &coordinator(at), &why],
                );
            }
            ConsumerEvent::OutOfRange(it) => {
                let name = self.partition(it.partition);
                let node = leader(it.leader);
                self.write(
                    t::OUT_OF_RANGE,
                    &[&it.offset, &"Optional.empty", &node, &it.epoch, &name],
                );
            }
            ConsumerEvent::Truncated(it, offset, [old, new]) => {
                let name = self.partition(it.partition);
                let node = leader(it.leader);
                self.write(
                    t::TRUNCATED,
                    &[
                        &name, &it.offset, &old, &node, &it.epoch, &offset, &new, &node, &it.epoch,
                    ],
                );
            }
            ConsumerEvent::Reset(it) => {
                let name = self.partition(it.partition);
                let node = leader(it.leader);
                self.write(t::RESETTING, &[&name, &it.offset, &node, &it.epoch]);
            }
            ConsumerEvent::CommitFailed(partition, offset, error) => {
                let template = if error.is_retriable() {
                    t::COMMIT_RETRIABLE
                } else {
                    t::COMMIT_FAILED
                };
                self.write(
                    template,
                    &[
                        &self.partition(partition),
                        &offset,
                        &error.default_message(),
                    ],
                );
            }
        }
    }

    fn partitions(&mut self, template: &Template, partitions: &[PartitionIndex]) {
        self.write(template, &[&list(partitions, |it| self.partition(it))]);
    }

    pub(super) fn rdkafka(&mut self, event: &RdkafkaEvent) {
        match *event {
            RdkafkaEvent::Started => {
                if let Some(template) = settings::template(self.entry, self.simulation)
                    && let Client::Producer(producer) = &template.client
                    && let ClientConfig::Rdkafka(client) = &producer.client
                {
                    let given = settings::of_rdkafka(&template);
                    self.write(t::RD_STARTED, &[&client.version, &given]);
                }
            }
            RdkafkaEvent::Thread(ref it) => self.broker_thread(it.0, it.1, &it.2),
            RdkafkaEvent::AllBrokersDown => {
                let count = self.config.brokers.len();
                self.write(t::ALL_BROKERS_DOWN, &[&count, &count]);
            }
            RdkafkaEvent::PartitionCount { topic, from, to } => {
                let name = names::topic(self.config, topic);
                let id = self.topic_id(topic);
                self.write(t::RD_PARTITION_COUNT, &[&name, &id, &from, &to]);
            }
            RdkafkaEvent::Abortable(state, ref it, bumps) => {
                let note = if bumps { ", requires epoch bump" } else { "" };
                let code = format!("{}{note}", it.name());
                self.write(t::RD_ABORTABLE, &[&"main", &state, &it.text, &code]);
            }
            RdkafkaEvent::Fatal(ref it) => {
                if it.remedy == Remedy::NewClient {
                    self.write(t::RD_FATAL_TRANSACTION, &[&"main", &it.text, &it.name()]);
                }
                if let ErrorClass::Rdkafka(error) = it.class {
                    self.write(t::RD_FATAL, &[&error.text(), &it.text]);
                }
            }
        }
    }

    fn broker_thread(&mut self, node: Node, transport: ClientTransport, event: &ThreadEvent) {
        let (id, host, broker) = self.endpoint(Endpoint::Node(node));
        let protocol = match (transport.sasl, transport.tls) {
            (None, None) => "",
            (None, Some(_)) => "ssl://",
            (Some(_), None) => "sasl_plaintext://",
            (Some(_), Some(_)) => "sasl_ssl://",
        };
        let id = if id < 0 {
            "bootstrap".to_owned()
        } else {
            id.to_string()
        };
        self.thread = format!("{protocol}{host}:{PORT}/{id}");
        match event {
            ThreadEvent::TimedOut {
                first,
                in_flight,
                queued,
                has_partial,
            } => {
                for (number, (api, after_ms)) in first.iter().enumerate() {
                    self.write(t::RD_TIMED_OUT, &[api, after_ms, &number]);
                }
                let partial = u8::from(*has_partial);
                self.write(t::RD_TIMED_OUT_ALL, &[in_flight, queued, &partial]);
            }
            ThreadEvent::Failed {
                why,
                state,
                after_ms,
                suppressed,
            } => {
                let (template, detail) = match why {
                    Lost::Refused => (t::RD_REFUSED, Some(format!("{}:{PORT}", ip(broker)))),
                    Lost::WrongAddress => (t::RD_REFUSED, Some(format!("{LOOPBACK}:{PORT}"))),
                    Lost::Unresolvable => (t::RD_UNRESOLVABLE, Some(format!("{host}:{PORT}"))),
                    Lost::SetupTimeout => (t::RD_SETUP_TIMEOUT, Some((*state).to_owned())),
                    Lost::ApiVersionsTimeout => (t::RD_API_VERSIONS, None),
                    Lost::Mismatch(Disagreement::TlsUnexpected) => (t::RD_NOT_TLS, None),
                    Lost::Closed | Lost::Mismatch(_) => (t::RD_CLOSED, None),
                    Lost::Reset => (t::RD_RESET, None),
                    Lost::Rejected(error) => (t::RD_REJECTED, Some(error.text.clone())),
                };
                let repeats = match suppressed {
                    0 => String::new(),
                    count => format!(", {count} identical error(s) suppressed"),
                };
                let mut arguments: Vec<_> = detail.iter().map(|it| it as &dyn Display).collect();
                arguments.extend_from_slice(&[after_ms, state, &repeats]);
                self.write(template, &arguments);
            }
        }
    }

    pub(super) fn application(&mut self, failure: Failure, error: &Exception) {
        let class = class(error);
        let text = &error.text;
        match (failure, self.entry.process) {
            (Failure::Records(topic, number, records), _) => {
                let number = number.map_or_else(String::new, |it| format!("-{it}"));
                let to = format!("{}{number}", names::topic(self.config, topic));
                self.write(t::SEND_FAILED, &[&records, &to, &class, text]);
            }
            (Failure::Transaction(operation), Process::Producer(me)) => {
                let call = names::transactional_call(self.config, me, operation);
                self.write(t::CALL_FAILED, &[&call, &class, text]);
            }
            (Failure::Call(call), _) => {
                self.write(
                    t::CALL_FAILED,
                    &[&format!("Call {}", call + 1), &class, text],
                );
            }
            _ => {
                // Only a failed constructor ends a process with a plain `KafkaException`.
                if error.class == ExceptionClass::Kafka.into() {
                    self.write(t::UNRESOLVABLE, &[&BOOTSTRAP, &BOOTSTRAP]);
                }
                self.write(t::EXITING, &[&class, text]);
            }
        }
    }
}

/// A qualified Java class name, or a librdkafka error code.
fn class(exception: &Exception) -> String {
    match exception.class {
        ErrorClass::Java(class) => format!("{}.{}", class.package(), exception.name()),
        ErrorClass::Rdkafka(error) => error.name().to_owned(),
    }
}

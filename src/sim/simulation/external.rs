//! The engine's support for real Kafka clients (`kdrill serve`), which replace one simulated
//! producer: their connections, requests and topics.
//!
//! Such a run follows the wall clock. The caller decides when its timeline starts, and when it
//! ends.

mod groups;
mod process;

use std::sync::Arc;

use crate::kafka::acl::{AclOperation, ResourceType};
use crate::kafka::settings::{Acks, JavaProducerSettings};
use crate::sim::command::deploy::{Deploy, Target};
use crate::sim::command::operation::{Address, Operation};
use crate::sim::command::{Command, ProducerFault};
use crate::sim::config::host::ClientIndex;
use crate::sim::config::{ClientConfig, TOPICS_MAX, TopicConfig};
use crate::sim::fact::latency::RecordLatency;
use crate::sim::fact::{Acknowledged, BrokerState, Flow};
use crate::sim::ids::{BrokerIndex, ConsumerIndex, PartitionIndex, ProducerIndex, TopicIndex};
use crate::sim::log::partition::Partition;
use crate::sim::protocol::SEGMENT_BYTES;
use crate::sim::protocol::consumer::{ConsumerRequest, ConsumerResponse};
use crate::sim::protocol::external::{Details, Exchange, ExternalEvent, ExternalRequest};
use crate::sim::protocol::metadata::Image;
use crate::sim::protocol::request::{ApiKey, Request, RequestId};
use crate::sim::protocol::transaction::Transact;
use crate::sim::runtime::event::{Channel, Event, Message};
use crate::sim::runtime::network::{Direction, Socket};
use crate::sim::runtime::queue::Rank;
use crate::sim::simulation::Simulation;
use crate::sim::time::SimTime;
use crate::sim::view::ProcessState;

#[derive(Clone, Debug)]
pub(super) struct External {
    producer: ProducerIndex,
    pub(super) end: SimTime,
    timeline: Vec<(SimTime, Operation)>,
    timeline_start: Option<SimTime>,
    /// What the deferred operations so far stood for, each with its time in the run.
    resolved: Vec<(SimTime, Operation)>,
    connections: u32,
    /// The `JoinGroup` requests that may still be on their way, with their slots.
    joining: Vec<(RequestId, ConsumerIndex)>,
    events: Vec<ExternalEvent>,
    /// The state of the application, if kdrill has started it and can signal it.
    process: Option<ProcessState>,
    /// The faults that are still to be carried out on that process.
    process_faults: Vec<ProducerFault>,
}

impl Simulation {
    pub(super) fn admit_real_clients(
        &mut self,
        producer: ProducerIndex,
        timeline: &[(SimTime, Operation)],
    ) {
        self.producers[producer.index()]
            .give_way(self.config.producers[producer.index()].client.clone());
        self.external = Some(Box::new(External {
            producer,
            end: self.end(),
            timeline: timeline.to_vec(),
            timeline_start: None,
            resolved: Vec::new(),
            connections: 0,
            joining: Vec::new(),
            events: Vec::new(),
            process: None,
            process_faults: Vec::new(),
        }));
    }

    /// The producer that stands for all real clients.
    #[inline]
    pub(crate) fn external_producer(&self) -> Option<ProducerIndex> {
        self.external.as_ref().map(|it| it.producer)
    }

    /// A real controller responds to a change once it is committed, so brokers have it by the time
    /// that the client does.
    pub(crate) fn deliver_metadata(&mut self) {
        let (mut ctx, cluster, _) = self.split(self.now);
        cluster.deliver_metadata(&mut ctx);
    }

    pub(super) fn check_simulated(&self, producer: ProducerIndex) -> Result<(), &'static str> {
        if self.external_producer() == Some(producer) {
            return Err("kdrill cannot change what a real application does");
        }
        Ok(())
    }

    pub(super) fn check_command_is_simulated(&self, command: &Command) -> Result<(), &'static str> {
        match *command {
            Command::SetClient { producer, .. }
            | Command::SetRate { producer, .. }
            | Command::CloneProducer {
                original: producer, ..
            } => self.check_simulated(producer),
            Command::Producer(producer, _) if self.external_producer() == Some(producer) => {
                self.real_process().map(drop)
            }
            _ => Ok(()),
        }
    }

    /// Why a step of the operation would be refused because a real application is its target.
    pub(crate) fn check_operation_is_simulated(
        &self,
        operation: &Operation,
    ) -> Result<(), &'static str> {
        operation
            .commands
            .iter()
            .try_for_each(|command| match command {
                Command::Deploy(Deploy {
                    target: Target::Producers(all),
                    ..
                }) => all.iter().try_for_each(|&it| self.check_simulated(it)),
                _ => self.check_command_is_simulated(command),
            })
    }

    pub(crate) fn allows_real_clients(
        &self,
        operation: AclOperation,
        resource: (ResourceType, &str),
    ) -> bool {
        let client = self.external_producer().map(ClientIndex::Producer);
        client.is_some_and(|it| self.access.allows(it, operation, resource))
    }

    pub(crate) fn has_real_records(&self, topic: TopicIndex) -> bool {
        let is_real = |&it| self.partition_log(it).log.has_real_records();
        self.external.is_some() && self.cluster.topics()[topic.index()].iter().any(is_real)
    }

    /// The real records that were appended, and those that were aborted.
    pub(crate) fn real_records(&self) -> (u64, u64) {
        self.cluster.real_records()
    }

    /// The times of the timeline's commands, and of the reverts within the scenario's duration,
    /// counted from its start. There are none if all clients are simulated.
    pub(crate) fn timeline_times(&self) -> impl Iterator<Item = SimTime> {
        let end = SimTime::ZERO + self.config.duration;
        let timeline = self.external.iter().flat_map(|it| &it.timeline);
        timeline.flat_map(move |(at, operation)| {
            let revert = operation.duration.map(|it| *at + it);
            std::iter::once(*at).chain(revert.filter(|it| *it <= end))
        })
    }

    /// The first of those times that is still to come.
    pub(crate) fn next_timeline_command(&self) -> Option<SimTime> {
        let elapsed = self
            .timeline_start()
            .map(|it| SimTime::ZERO + self.now.since(it));
        let times = self.timeline_times();
        times.filter(|at| elapsed.is_none_or(|it| it < *at)).min()
    }

    /// Changes the lines of the timeline that are parsed when they are due.
    pub(crate) fn rewrite_deferred(&mut self, rewrite: impl Fn(&str) -> String) {
        let timeline = self
            .external
            .iter_mut()
            .flat_map(|external| &mut external.timeline);
        for (_, operation) in timeline.filter(|(_, operation)| operation.deferred().is_some()) {
            operation.line = rewrite(&operation.line);
        }
    }

    pub(super) fn note_resolved(&mut self, at: SimTime, operation: &Operation) {
        if let Some(external) = &mut self.external {
            external.resolved.push((at, operation.clone()));
        }
    }

    /// What the timeline's deferred operations so far stood for, each with its time in the run.
    pub(crate) fn resolved_operations(&self) -> impl Iterator<Item = &(SimTime, Operation)> {
        self.external.iter().flat_map(|it| &it.resolved)
    }

    /// The transactional ids that coordinators know, in a run with real clients.
    pub(crate) fn real_transactional_ids(&self) -> impl Iterator<Item = &str> {
        self.external
            .iter()
            .flat_map(|_| self.cluster.transactional_ids())
    }

    /// When the timeline of a run with real clients started.
    pub(crate) fn timeline_start(&self) -> Option<SimTime> {
        self.external.as_ref()?.timeline_start
    }

    /// Starts the timeline now, unless it has started.
    pub(crate) fn start_timeline(&mut self) {
        let Some(external) = self
            .external
            .as_mut()
            .filter(|it| it.timeline_start.is_none())
        else {
            return;
        };
        external.timeline_start = Some(self.now);
        let timeline = external.timeline.clone();
        self.submit_timeline(&timeline, self.now.since(SimTime::ZERO));
    }

    /// Moves the end of a run with real clients, but not into the past.
    pub(crate) fn set_end(&mut self, end: SimTime) {
        if let Some(external) = &mut self.external {
            external.end = end.max(self.now);
        }
    }

    /// Whether a connection attempt would get past the broker's port.
    pub(crate) fn is_listening(&self, broker: BrokerIndex) -> bool {
        let link = self
            .external_producer()
            .map(|it| self.network.client(it, broker));
        let fencing = self.cluster.controller().fencing(broker);
        let state = self.cluster.broker(broker).state(fencing);
        !matches!(state, BrokerState::Dead | BrokerState::Starting)
            && !link.is_some_and(|it| self.network.is_refusing(it))
    }

    /// A real client has connected. `None` if a fault keeps it from the broker's address.
    pub(crate) fn open_connection(&mut self, broker: BrokerIndex) -> Option<Channel> {
        let external = self.external.as_mut()?;
        external.connections += 1;
        let channel = Channel {
            producer: external.producer,
            slot: self.config.brokers.len() as u16 + broker.0,
            generation: external.connections,
        };
        let (mut ctx, ..) = self.split(self.now);
        let ends = (ClientIndex::Producer(channel.producer), broker);
        if ctx.try_address(ends, Address::Advertised(broker)).is_some() {
            return None;
        }
        self.transmit(channel, Message::Connect(channel), SEGMENT_BYTES);
        Some(channel)
    }

    pub(crate) fn close_connection(&mut self, channel: Channel) {
        self.transmit(channel, Message::Closed(channel), SEGMENT_BYTES);
    }

    /// A link orders only its newest connection, so all real ones send as one.
    fn transmit(&mut self, channel: Channel, message: Message, bytes: u32) {
        let socket = Socket {
            generation: 0,
            ..self.network.producer_socket(channel)
        };
        let broker = channel.broker(self.config.brokers.len());
        let window = Some(self.receive_window(broker));
        let transit =
            self.network
                .transmit_within(window, (socket, Direction::Forward), self.now, bytes);
        let rank = Rank::producer(&self.config, channel.producer);
        self.queue
            .push(transit.arrives, rank, Event::Deliver(message));
    }

    /// The bytes that a broker's socket buffer takes from a connection.
    pub(crate) fn receive_window(&self, broker: BrokerIndex) -> u32 {
        self.config.broker_transport(broker).listener.receive_window
    }

    /// Sends a request of so many bytes. It may never get an [`ExternalEvent::Response`].
    pub(crate) fn send_request(
        &mut self,
        channel: Channel,
        external: ExternalRequest,
        bytes: u32,
    ) -> RequestId {
        let broker = channel.broker(self.config.brokers.len());
        let id = self
            .requests
            .open(channel, broker, ApiKey::ApiVersions, self.now);
        // Only the network and the broker hold it.
        self.requests.release(id);
        let mut details = Details::None;
        let mut call = None;
        let request = self.requests.get_mut(id);
        request.bytes = bytes;
        request.response_bytes = SEGMENT_BYTES;
        request.acks = 1;
        match external {
            ExternalRequest::Other => {}
            ExternalRequest::Metadata(topics) => {
                request.api = ApiKey::Metadata;
                request.topics = topics;
            }
            ExternalRequest::InitProducerId => request.api = ApiKey::InitProducerId,
            ExternalRequest::Produce {
                acks,
                timeout_ms,
                parts,
                invalid,
                known,
                transaction,
            } => {
                request.api = ApiKey::Produce;
                request.acks = acks;
                request.timeout_ms = timeout_ms;
                request.transaction = transaction.map(|it| Box::new(Transact::asking(it)));
                for part in &parts {
                    self.cluster.keep_batches(part.partition, channel.producer);
                }
                let is_idempotent = parts.iter().all(|it| it.producer_id >= 0);
                request.parts = parts;
                details = Details::Produce(invalid, known);
                self.note_guarantees(channel.producer, acks, is_idempotent);
            }
            ExternalRequest::Transactional(body, given) => {
                request.api = ApiKey::Transactional;
                details = given;
                request.transaction = Some(Box::new(Transact::asking(body)));
            }
            ExternalRequest::Consumer(body, given) => {
                let slot = match (&body, &given) {
                    (ConsumerRequest::Join(join), Details::Join { client_id, .. }) => {
                        self.reserve_slot(id, join, client_id)
                    }
                    _ => ConsumerIndex(u16::MAX),
                };
                call = Some((slot, body));
                details = given;
            }
        }
        self.requests.get_mut(id).external = Some(Box::new(Exchange {
            details,
            call,
            incarnation: 0,
            response: ConsumerResponse::Nothing,
            generation: None,
            assignment: Arc::default(),
        }));
        self.transmit(channel, Message::Request(id), bytes);
        id
    }

    /// The producer's settings follow the weakest of the real clients, since diagnoses cite them.
    fn note_guarantees(&mut self, producer: ProducerIndex, acks: i8, is_idempotent: bool) {
        let Some(known) = self.config.producers[producer.index()].client.java() else {
            return;
        };
        let acks = match (acks, known.acks) {
            (0, _) => Acks::None,
            (1, Acks::All) => Acks::Leader,
            (_, known) => known,
        };
        let idempotence = known.idempotence && is_idempotent;
        if (acks, idempotence) != (known.acks, known.idempotence) {
            let client = ClientConfig::Java(Arc::new(JavaProducerSettings {
                acks,
                idempotence,
                ..known.clone()
            }));
            self.producers[producer.index()].give_way(client.clone());
            Arc::make_mut(&mut self.config).producers[producer.index()].client = client;
            self.reconfigurations += 1;
        }
    }

    pub(super) fn deliver_to_real_client(&mut self, message: Message) {
        let event = match message {
            Message::Response(id) => {
                let request = Box::new(self.requests.get(id).clone());
                self.requests.release(id);
                ExternalEvent::Response(id, request)
            }
            Message::Refused(channel) | Message::Reset(channel) => ExternalEvent::Closed(channel),
            _ => return,
        };
        if let Some(external) = &mut self.external {
            external.events.push(event);
        }
    }

    /// The events that have reached real clients since the last call, in order.
    pub(crate) fn take_external_events(&mut self) -> Vec<ExternalEvent> {
        let events = self.external.as_mut().map(|it| &mut it.events);
        events.map(std::mem::take).unwrap_or_default()
    }

    /// Counts records that a real client sends for the first time, under this `client.id`.
    pub(crate) fn count_sent(&mut self, client_id: &str, records: u64) {
        if let Some(producer) = self.external_producer() {
            self.cluster.name_client(producer, client_id);
            self.producers[producer.index()].count_external(records, 0);
        }
    }

    /// The response to a Produce request was written to a socket that is open.
    pub(crate) fn acknowledge(&mut self, request: &Request) {
        let producer = request.channel.producer;
        for part in request.parts.iter().filter(|it| it.error.is_none()) {
            self.producers[producer.index()].count_external(0, part.records.into());
            let acknowledged = Acknowledged {
                producer,
                partition: part.partition,
                first_ordinal: part.first_ordinal,
                records: part.records,
                bytes: part.bytes,
                created: request.sent,
                drained: request.sent,
                arrived: request.arrived,
                appended: request.appended,
                answered: request.answered,
                at: self.now,
            };
            let rank = Rank::producer(&self.config, producer);
            self.outbox.flow(rank, Flow::Acknowledged(acknowledged));
            self.outbox.latency(RecordLatency::of_batch(&acknowledged));
        }
    }

    /// `DeleteRecords` up to an offset not above the high watermark. Returns the log start offset.
    pub(crate) fn delete_records(&mut self, index: PartitionIndex, offset: u64) -> u64 {
        let (mut ctx, cluster, _) = self.split(self.now);
        cluster.delete_records(&mut ctx, index, offset);
        self.partition_log(index).log.start_offset()
    }

    /// A partition's log and leadership.
    pub(crate) fn partition_log(&self, index: PartitionIndex) -> &Partition {
        self.cluster.partition(index)
    }

    /// The metadata that the active controller has.
    pub(crate) fn metadata(&self) -> &Image {
        self.cluster.controller().image()
    }

    /// Reserves an index for a topic that does not exist. `None` at the limit.
    pub(crate) fn add_topic_name(&mut self, name: &str) -> Option<TopicIndex> {
        let index = Some(self.config.topics.len()).filter(|it| *it < TOPICS_MAX)?;
        let config = Arc::make_mut(&mut self.config);
        config.topics.push(TopicConfig {
            name: name.to_owned(),
            existing: None,
        });
        config.added.topics += 1;
        self.cluster.make_room(&self.config);
        self.reconfigurations += 1;
        Some(TopicIndex(index as u16))
    }
}

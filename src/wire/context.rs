//! The context shared by the Kafka request handlers of `kdrill serve`: server state, error codes,
//! and the translation between wire names or ids and the engine's indexes.

use std::collections::{BTreeMap, BTreeSet};
use std::time::{Duration, SystemTime, UNIX_EPOCH};

use kafka_protocol::ResponseError;
use kafka_protocol::messages::{BrokerId, TopicName};
use kafka_protocol::protocol::StrBytes;
use uuid::Uuid;

use super::contents::Census;
use super::store::Store;
use super::traffic::Traffic;
use crate::command::tools::topics::create::flaw;
use crate::kafka::error::ErrorCode;
use crate::kafka::transaction::TransactionVersion;
use crate::session::Session;
use crate::sim::Simulation;
use crate::sim::external::{ExternalRequest, Request};
use crate::sim::ids::{BrokerIndex, GroupIndex, PartitionIndex, TopicIndex, TopicPartition};
use crate::sim::time::SimTime;

/// The upper half of every topic id: "kdrill" and two zero bytes.
const TOPIC_ID_PREFIX: u64 = 0x6b64_7269_6c6c_0000;

/// The most notes kept for the user.
const NOTES_MAX: usize = 100;

/// An error code on the wire.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct Code(pub(super) i16);

impl From<ErrorCode> for Code {
    fn from(error: ErrorCode) -> Self {
        Self(error as i16)
    }
}

impl From<ResponseError> for Code {
    fn from(error: ResponseError) -> Self {
        Self(error.code())
    }
}

/// The wire error code of a result: 0 for success.
pub(super) fn code<T>(result: &Result<T, Code>) -> i16 {
    result.as_ref().map_or_else(|error| error.0, |_| 0)
}

pub(super) fn text(text: &str) -> StrBytes {
    StrBytes::from_string(text.to_owned())
}

/// A negative number of milliseconds or bytes counts as 0.
pub(super) fn unsigned(value: i32) -> u32 {
    value.max(0) as u32
}

/// The items that occur more than once.
pub(super) fn repeated<T: Ord>(items: impl Iterator<Item = T>) -> BTreeSet<T> {
    let mut seen = BTreeSet::new();
    items.filter_map(|it| seen.replace(it)).collect()
}

/// The real time since the Unix epoch, which real records use instead of the scenario's clock.
pub(super) fn unix_time() -> Duration {
    SystemTime::now()
        .duration_since(UNIX_EPOCH)
        .unwrap_or_default()
}

/// Builds a response from the requests that the engine has completed.
pub(super) type Finish<R> = Box<dyn FnOnce(&mut Context<'_>, &mut Completed) -> R>;
pub(super) type Completed = std::vec::IntoIter<Request>;

/// A handler's result: its requests for the engine, and the function that builds the response.
pub(super) struct Plan<R> {
    /// There is at least one.
    pub(super) requests: Vec<ExternalRequest>,
    pub(super) finish: Finish<R>,
}

impl<R: 'static> Plan<R> {
    pub(super) fn new(
        request: ExternalRequest,
        finish: impl FnOnce(&mut Context<'_>, Request) -> R + 'static,
    ) -> Self {
        Self {
            requests: vec![request],
            finish: Box::new(|context, done| {
                finish(context, done.next().expect("each request is completed"))
            }),
        }
    }

    /// For a batch of groups or keys, each of which the engine handles as one request.
    pub(super) fn all(plans: impl Iterator<Item = Self>) -> Plan<Vec<R>> {
        let (requests, parts): (Vec<_>, Vec<_>) = plans.map(|it| (it.requests, it.finish)).unzip();
        if parts.is_empty() {
            return Plan::read(|_| Vec::new());
        }
        Plan {
            requests: requests.into_iter().flatten().collect(),
            finish: Box::new(|context, done| {
                parts.into_iter().map(|it| it(context, done)).collect()
            }),
        }
    }

    pub(super) fn map<T>(self, change: impl FnOnce(&mut Context<'_>, R) -> T + 'static) -> Plan<T> {
        Plan {
            requests: self.requests,
            finish: Box::new(|context, done| {
                let response = (self.finish)(context, done);
                change(context, response)
            }),
        }
    }

    /// A request that only waits for its turn at the broker.
    pub(super) fn read(finish: impl FnOnce(&mut Context<'_>) -> R + 'static) -> Self {
        Self::new(ExternalRequest::Other, |context, _| finish(context))
    }

    /// A request that may be refused before the engine sees it.
    pub(super) fn unless_refused(
        request: Result<ExternalRequest, Code>,
        finish: impl FnOnce(&mut Context<'_>, Result<Request, Code>) -> R + 'static,
    ) -> Self {
        match request {
            Ok(request) => Self::new(request, |context, done| finish(context, Ok(done))),
            Err(error) => Self::read(move |context| finish(context, Err(error))),
        }
    }
}

/// A message for the user about the real clients.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Note {
    pub(crate) text: String,
    /// False if the dashboard's events already show it.
    pub(crate) is_problem: bool,
}

/// The state that all connections share.
pub(super) struct Shared {
    host: String,
    /// The listening port of each broker, by index.
    ports: Vec<u16>,
    topics: BTreeMap<String, TopicIndex>,
    pub(super) store: Store,
    /// The Unix time, in milliseconds, of simulated time zero.
    pub(super) start_ms: i64,
    /// The records of the topics that clients have deleted.
    pub(super) deleted: Census,
    /// `None` unless it is being recorded.
    pub(super) traffic: Option<Traffic>,
    /// The distinct notes, and how many of them have been taken.
    notes: (Vec<Note>, usize),
}

impl Shared {
    pub(super) fn new(host: &str, ports: Vec<u16>, stored_max: u64, now: SimTime) -> Self {
        Self {
            start_ms: unix_time().as_millis() as i64 - now.as_millis() as i64,
            host: host.to_owned(),
            ports,
            topics: BTreeMap::new(),
            store: Store::new(stored_max),
            deleted: Census::default(),
            traffic: None,
            notes: (Vec::new(), 0),
        }
    }

    pub(super) fn note(&mut self, note: Note) {
        let known = &mut self.notes.0;
        if known.len() < NOTES_MAX && !known.contains(&note) {
            known.push(note);
        }
    }

    pub(super) fn note_problem(&mut self, text: String) {
        self.note(Note {
            text,
            is_problem: true,
        });
    }

    pub(super) fn take_notes(&mut self) -> &[Note] {
        let (all, taken) = &mut self.notes;
        &all[std::mem::replace(taken, all.len())..]
    }

    pub(super) fn bootstrap(&self) -> String {
        let host = &self.host;
        let address = |port| match host.find(':') {
            Some(_) => format!("[{host}]:{port}"),
            None => format!("{host}:{port}"),
        };
        self.ports.iter().map(address).collect::<Vec<_>>().join(",")
    }
}

/// The context of one request at one broker.
pub(super) struct Context<'a> {
    pub(super) session: &'a mut Session,
    pub(super) shared: &'a mut Shared,
    pub(super) broker: BrokerIndex,
    pub(super) connection: u64,
    pub(super) version: i16,
    pub(super) client_id: StrBytes,
    /// Set if a request with `acks=0` fails. Closing the connection is the only way to say so.
    pub(super) must_close: bool,
}

impl<'a> Context<'a> {
    pub(super) fn new(
        session: &'a mut Session,
        shared: &'a mut Shared,
        broker: BrokerIndex,
        connection: u64,
    ) -> Self {
        Self {
            session,
            shared,
            broker,
            connection,
            version: 0,
            client_id: StrBytes::default(),
            must_close: false,
        }
    }

    pub(super) fn simulation(&self) -> &Simulation {
        self.session.simulation()
    }

    /// Records client activity: records were produced or fetched, or a transaction is ending.
    pub(super) fn note_records(&mut self) {
        let now = self.session.now();
        if let Some(real) = self.session.real_clients_mut() {
            real.usage.note_record(now);
        }
    }

    /// The request's transaction version. `first_of_two` is its API's first version that can use 2.
    pub(super) fn transaction_version(&self, first_of_two: i16) -> TransactionVersion {
        if self.version < first_of_two {
            return TransactionVersion::One;
        }
        self.simulation().config().transactions.version
    }

    pub(super) fn broker_id(&self, broker: BrokerIndex) -> BrokerId {
        BrokerId(self.simulation().config().brokers[broker.index()].id as i32)
    }

    pub(super) fn broker_index(&self, id: i32) -> Option<BrokerIndex> {
        let mut all = self.simulation().config().broker_indices();
        all.find(|it| self.broker_id(*it).0 == id)
    }

    /// A broker's advertised host and port.
    pub(super) fn address(&self, broker: BrokerIndex) -> (StrBytes, i32) {
        let port = self.shared.ports[broker.index()];
        (text(&self.shared.host), port.into())
    }

    pub(super) fn rack(&self, broker: BrokerIndex) -> Option<StrBytes> {
        let rack = &self.simulation().config().brokers[broker.index()].rack;
        rack.as_deref().map(text)
    }

    /// The index of a known topic name. The topic need not currently exist.
    pub(super) fn topic(&mut self, name: &str) -> Option<TopicIndex> {
        let config = self.session.simulation().config();
        let known = &mut self.shared.topics;
        let added = config.topic_indices().zip(&config.topics).skip(known.len());
        known.extend(added.map(|(index, topic)| (topic.name.clone(), index)));
        known.get(name).copied()
    }

    /// The index for a topic that is to be created.
    pub(super) fn reserve_topic(&mut self, name: &str) -> Result<TopicIndex, Code> {
        match self.topic(name) {
            Some(topic) => Ok(topic),
            None if flaw(name).is_some() => Err(ErrorCode::InvalidTopicException.into()),
            None => self
                .session
                .live()
                .add_topic_name(name)
                .ok_or(ResponseError::PolicyViolation.into()),
        }
    }

    pub(super) fn existing_topic(&mut self, name: &str) -> Result<TopicIndex, Code> {
        let topic = self.topic(name);
        let topic = topic.filter(|it| self.simulation().partitions_of(*it) > 0);
        topic.ok_or(ErrorCode::UnknownTopicOrPartition.into())
    }

    /// The internal topic of this name, if brokers have created it.
    pub(super) fn internal_topic(&self, name: &str) -> Option<TopicIndex> {
        let (topic, _) = TopicIndex::INTERNAL.into_iter().find(|it| it.1 == name)?;
        self.simulation().internal_topics().find(|it| *it == topic)
    }

    /// An existing topic, which may be internal.
    pub(super) fn described_topic(&mut self, name: &str) -> Result<TopicIndex, Code> {
        let internal = self.internal_topic(name);
        internal.map_or_else(|| self.existing_topic(name), Ok)
    }

    pub(super) fn topic_name(&self, topic: TopicIndex) -> TopicName {
        TopicName(text(self.simulation().config().topic_name(topic)))
    }

    /// A recreated topic has another id.
    pub(super) fn topic_id(&self, topic: TopicIndex) -> Uuid {
        let deletions = u64::from(self.simulation().deletions_of(topic));
        Uuid::from_u64_pair(TOPIC_ID_PREFIX, deletions << 16 | u64::from(topic.0))
    }

    pub(super) fn topic_with_id(&self, id: Uuid) -> Option<TopicIndex> {
        let topic = TopicIndex(id.as_u64_pair().1 as u16);
        let is_known = topic.index() < self.simulation().config().topics.len()
            || self.simulation().internal_topics().any(|it| it == topic);
        (is_known && self.topic_id(topic) == id).then_some(topic)
    }

    pub(super) fn partition(&mut self, topic: &str, number: i32) -> Result<PartitionIndex, Code> {
        let name = TopicPartition {
            topic: self.existing_topic(topic)?,
            number: number as u32,
        };
        let partition = self.simulation().find_partition(name);
        partition.ok_or(ErrorCode::UnknownTopicOrPartition.into())
    }

    pub(super) fn group(&mut self, name: &str) -> Result<GroupIndex, Code> {
        if name.is_empty() {
            return Err(ResponseError::InvalidGroupId.into());
        }
        let group = self.session.live().group_named(name);
        group.ok_or(ResponseError::PolicyViolation.into())
    }
}

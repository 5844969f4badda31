//! The harness of the wire protocol tests: a server on loopback, and a minimal Kafka client that
//! advances the server while it waits.

use std::io::{ErrorKind, Read, Write};
use std::net::{Ipv4Addr, TcpStream};
use std::time::Duration;

use bytes::{Buf, BufMut, Bytes, BytesMut};
use kafka_protocol::messages::fetch_request::{FetchPartition, FetchTopic};
use kafka_protocol::messages::fetch_response::PartitionData;
use kafka_protocol::messages::list_offsets_request::{ListOffsetsPartition, ListOffsetsTopic};
use kafka_protocol::messages::produce_request::{PartitionProduceData, TopicProduceData};
use kafka_protocol::messages::{
    FetchRequest, ListOffsetsRequest, ProduceRequest, RequestHeader, ResponseHeader, TopicName,
};
use kafka_protocol::protocol::{Decodable, Encodable, HeaderVersion, Request};
use kafka_protocol::records::{
    Compression, Record, RecordBatchDecoder, RecordBatchEncoder, RecordEncodeOptions, TimestampType,
};

use crate::insight::observation::ledger::Tally;
use crate::report::{Format, Report};
use crate::scenario::{self, Clients, Overrides, Source};
use crate::session::{Memory, Session};
use crate::sim::time::SimSpan;
use crate::wire::context::text;
use crate::wire::{Listen, Server};

/// Broker 1 leads `t`, and broker 2 is next.
const SCENARIO: &str = r#"
[scenario]
format = 1
title = "Real clients"
duration = "60s"

[cluster]
brokers = 3

[[topic]]
name = "t"
partitions = 1
replication-factor = 3
leaders = [1]

[[producer]]
name = "app"
"#;

/// Steps of [`Cluster::step`] after which a test gives up.
const STEPS_MAX: u32 = 10_000;
/// The producer id, epoch and first sequence of a batch without idempotence.
pub(super) const PLAIN: (i64, i16, i32) = (-1, -1, -1);

pub(super) struct Cluster {
    pub(super) session: Session,
    pub(super) server: Server,
}

impl Cluster {
    pub(super) fn new() -> Self {
        Self::with("", 1 << 30)
    }

    pub(super) fn with(more: &str, stored_max: u64) -> Self {
        Self::of(format!("{SCENARIO}{more}"), stored_max)
    }

    /// Serves a scenario whose producer is `app`.
    pub(super) fn of(text: String, stored_max: u64) -> Self {
        let name = "test".to_owned();
        let source = Source::Text { name, text };
        let loaded = scenario::open_for(Clients::Real, source, &Overrides::default()).unwrap();
        let mut session = Session::open(loaded.served("app", true).unwrap(), Memory::ForwardsOnly);
        let listen = Listen {
            address: Ipv4Addr::LOCALHOST.into(),
            port: None,
            advertised: "127.0.0.1".to_owned(),
        };
        let server = Server::bind(&mut session, &listen, stored_max).unwrap();
        Self { session, server }
    }

    /// A millisecond of real time, and five more of simulated time.
    pub(super) fn step(&mut self) {
        self.server
            .serve_for(&mut self.session, Duration::from_millis(1));
        self.skip(SimSpan::from_millis(5));
    }

    pub(super) fn skip(&mut self, span: SimSpan) {
        let _reached = self
            .session
            .advance_live(self.session.now() + span, u64::MAX);
    }

    pub(super) fn until(&mut self, mut holds: impl FnMut(&mut Self) -> bool) {
        for _ in 0..STEPS_MAX {
            if holds(self) {
                return;
            }
            self.step();
        }
        panic!("the condition never held");
    }

    pub(super) fn command(&mut self, line: &str) {
        self.session.command(line).unwrap();
        self.step();
    }

    /// Ends the run, and returns its JSON report.
    pub(super) fn report(mut self) -> serde_json::Value {
        self.server.finish(&mut self.session);
        let text = Report::of(&self.session).render(Format::Json);
        serde_json::from_str(&text).unwrap()
    }

    /// Ends the run as `kdrill serve` does after its command exits.
    pub(super) fn settled(mut self) -> Session {
        self.server.disconnect(&mut self.session);
        self.session.settle_cluster().unwrap();
        self.server.finish(&mut self.session);
        self.session
    }

    pub(super) fn notes(&mut self) -> Vec<String> {
        let notes = self.server.take_notes().iter();
        notes.map(|it| it.text.clone()).collect()
    }

    pub(super) fn tally(&mut self) -> Tally {
        self.step();
        self.session.insight().ledger().total()
    }

    pub(super) fn try_connect(&self, broker: i32) -> std::io::Result<TcpStream> {
        let port = self.server.sockets.ports()[broker as usize - 1];
        let stream = TcpStream::connect((Ipv4Addr::LOCALHOST, port))?;
        stream.set_nonblocking(true)?;
        stream.set_nodelay(true)?;
        Ok(stream)
    }

    pub(super) fn connect(&self, broker: i32) -> TcpStream {
        self.try_connect(broker).unwrap()
    }

    pub(super) fn write(&mut self, stream: &mut TcpStream, mut bytes: &[u8]) {
        self.until(|_| {
            bytes.advance(stream.write(bytes).unwrap_or(0));
            bytes.is_empty()
        });
    }

    /// `None` if the connection is closed first.
    pub(super) fn read(&mut self, stream: &mut TcpStream, count: usize) -> Option<Bytes> {
        let mut bytes = vec![0; count];
        let mut filled = 0;
        self.until(|_| match stream.read(&mut bytes[filled..]) {
            Err(error) if error.kind() == ErrorKind::WouldBlock => false,
            Ok(0) | Err(_) => true,
            Ok(read) => {
                filled += read;
                filled == count
            }
        });
        (filled == count).then(|| bytes.into())
    }

    pub(super) fn receive<Q: Request>(
        &mut self,
        stream: &mut TcpStream,
        version: i16,
    ) -> Q::Response {
        let closed = |it: &mut Self| panic!("{} v{version}: {:?}", Q::KEY, it.notes());
        let mut length = self.read(stream, 4).unwrap_or_else(|| closed(self));
        let mut frame = self.read(stream, length.get_u32() as usize).unwrap();
        ResponseHeader::decode(&mut frame, Q::Response::header_version(version)).unwrap();
        let response = Q::Response::decode(&mut frame, version).unwrap();
        assert!(frame.is_empty());
        response
    }

    pub(super) fn call<Q: Request>(
        &mut self,
        stream: &mut TcpStream,
        version: i16,
        request: &Q,
    ) -> Q::Response {
        self.write(stream, &frame(version, request));
        self.receive::<Q>(stream, version)
    }

    /// Sends a Produce request, and returns the error code and the base offset.
    pub(super) fn produce(
        &mut self,
        stream: &mut TcpStream,
        request: &ProduceRequest,
    ) -> (i16, i64) {
        let response = self.call(stream, 9, request);
        let partition = &response.responses[0].partition_responses[0];
        (partition.error_code, partition.base_offset)
    }

    /// The offset and timestamp that a search by time finds in `t`.
    pub(super) fn search(&mut self, stream: &mut TcpStream, timestamp: i64) -> (i64, i64) {
        let wanted = vec![ListOffsetsPartition::default().with_timestamp(timestamp)];
        let wanted = ListOffsetsTopic::default().with_partitions(wanted);
        let request = ListOffsetsRequest::default().with_topics(vec![wanted.with_name(topic())]);
        let found = &self.call(stream, 7, &request).topics[0].partitions[0];
        (found.offset, found.timestamp)
    }

    /// Fetches `t` from a broker, starting at `offset`.
    pub(super) fn fetch(&mut self, broker: i32, offset: i64, isolation: i8) -> PartitionData {
        let mut stream = self.connect(broker);
        let request = fetch_request(offset).with_isolation_level(isolation);
        let mut response = self.call(&mut stream, 12, &request);
        response.responses.remove(0).partitions.remove(0)
    }
}

pub(super) fn topic() -> TopicName {
    TopicName(text("t"))
}

pub(super) fn frame<Q: Request>(version: i16, request: &Q) -> Vec<u8> {
    let header = RequestHeader::default()
        .with_request_api_key(Q::KEY)
        .with_request_api_version(version)
        .with_client_id(Some(text("test")));
    let mut body = BytesMut::new();
    header
        .encode(&mut body, Q::header_version(version))
        .unwrap();
    request.encode(&mut body, version).unwrap();
    framed(&body)
}

pub(super) fn framed(body: &[u8]) -> Vec<u8> {
    let mut frame = Vec::new();
    frame.put_u32(body.len() as u32);
    frame.put_slice(body);
    frame
}

pub(super) fn fetch_request(offset: i64) -> FetchRequest {
    let partition = FetchPartition::default().with_fetch_offset(offset);
    let topic = FetchTopic::default().with_topic(topic());
    let partitions = vec![partition.with_partition_max_bytes(1 << 20)];
    FetchRequest::default().with_topics(vec![topic.with_partitions(partitions)])
}

/// One batch for `t`, which is transactional if there is an id.
pub(super) fn produce_request(
    acks: i16,
    values: &[&str],
    producer: (i64, i16, i32),
    transactional_id: Option<&str>,
) -> ProduceRequest {
    let records = values.iter().map(|&it| (None, it, 1_000));
    request_of(acks, records, producer, transactional_id)
}

/// One plain batch for `t`, with a record for each key and timestamp.
pub(super) fn timed_request(records: &[(Option<&str>, i64)]) -> ProduceRequest {
    request_of(-1, records.iter().map(|it| (it.0, "a", it.1)), PLAIN, None)
}

/// One batch for `t`, with these keys, values and timestamps.
pub(super) fn request_of<'a>(
    acks: i16,
    values: impl Iterator<Item = (Option<&'a str>, &'a str, i64)>,
    (producer_id, producer_epoch, sequence): (i64, i16, i32),
    transactional_id: Option<&str>,
) -> ProduceRequest {
    let record = |(number, (key, value, timestamp)): (i32, (Option<&str>, &str, i64))| Record {
        transactional: transactional_id.is_some(),
        control: false,
        delete_horizon: false,
        partition_leader_epoch: -1,
        producer_id,
        producer_epoch,
        timestamp_type: TimestampType::Creation,
        offset: number.into(),
        sequence: sequence + number,
        timestamp,
        key: key.map(|it| Bytes::copy_from_slice(it.as_bytes())),
        value: Some(Bytes::copy_from_slice(value.as_bytes())),
        headers: [].into(),
    };
    let records: Vec<_> = (0..).zip(values).map(record).collect();
    let options = RecordEncodeOptions {
        version: 2,
        compression: Compression::None,
    };
    let mut batch = BytesMut::new();
    RecordBatchEncoder::encode(&mut batch, &records, &options).unwrap();
    let partition = PartitionProduceData::default().with_records(Some(batch.freeze()));
    let data = TopicProduceData::default().with_name(topic());
    ProduceRequest::default()
        .with_transactional_id(transactional_id.map(|it| text(it).into()))
        .with_acks(acks)
        .with_timeout_ms(30_000)
        .with_topic_data(vec![data.with_partition_data(vec![partition])])
}

/// The offset and value of each record; `abort` or `commit` for a marker. Checksums are verified.
pub(super) fn records(data: &PartitionData) -> Vec<String> {
    let batches = RecordBatchDecoder::decode_all(&mut data.records.clone().unwrap()).unwrap();
    let shown = |record: Record| {
        let value = match (record.control, record.key.as_deref()) {
            (true, Some([0, 0, 0, 0])) => "abort".into(),
            (true, Some([0, 0, 0, 1])) => "commit".into(),
            _ => String::from_utf8(record.value.unwrap().into()).unwrap(),
        };
        format!("{} {value}", record.offset)
    };
    batches
        .into_iter()
        .flat_map(|it| it.records)
        .map(shown)
        .collect()
}

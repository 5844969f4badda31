//! The Kafka APIs and versions that `kdrill serve` advertises, and the dispatch of each request
//! frame to its handler, including encoding the response.

use std::ops::RangeInclusive;

use bytes::{Buf, BufMut, Bytes, BytesMut};
use kafka_protocol::messages::api_versions_response::{
    ApiVersion, FinalizedFeatureKey, SupportedFeatureKey,
};
use kafka_protocol::messages::{
    ApiKey, ApiVersionsRequest, ApiVersionsResponse, RequestHeader, ResponseHeader,
};
use kafka_protocol::protocol::{Decodable, Encodable, StrBytes};

use super::context::{Context, Plan};
use super::decode::{Lengths, decode};
use super::{
    acls, admin, alter_configs, configs, fetch, group_admin, groups, metadata, offsets,
    partition_admin, produce, telemetry, transactions, unsupported,
};
use crate::kafka::error::ErrorCode;
use crate::kafka::transaction::TransactionVersion;
use crate::sim::external::{ExternalRequest, Request};

/// The most keys or groups in one request.
const BATCHED_MAX: usize = 1_000;

/// An encoded response; `None` if it cannot be encoded in the request's version.
type Body = Option<BytesMut>;
/// Decodes a request and handles it. Without a context, it only decodes.
type Handler = fn(Option<&mut Context<'_>>, Bytes, i16, Lengths) -> Option<Plan<Body>>;

struct Api {
    key: ApiKey,
    versions: RangeInclusive<i16>,
    handler: Handler,
}

macro_rules! apis {
    ($($key:ident $versions:expr => $handler:path,)+) => {
        const APIS: &[Api] = &[$(Api {
            key: ApiKey::$key,
            versions: $versions,
            handler: |context, body, version, lengths| {
                handle(context, body, version, lengths, $handler)
            },
        },)+];
    };
}

// No client that was tried needs a later version.
apis! {
    // librdkafka compresses only if version 0 is listed. As in Kafka 4, those below 3 are refused.
    Produce 0..=12 => produce::produce,
    Fetch 4..=13 => fetch::fetch,
    ListOffsets 1..=8 => fetch::list_offsets,
    Metadata 0..=12 => metadata::metadata,
    OffsetCommit 2..=8 => offsets::commit,
    OffsetFetch 1..=9 => offsets::fetch,
    FindCoordinator 0..=6 => transactions::find_coordinator,
    JoinGroup 0..=9 => groups::join,
    Heartbeat 0..=4 => groups::heartbeat,
    LeaveGroup 0..=5 => groups::leave,
    SyncGroup 0..=5 => groups::sync,
    DescribeGroups 0..=6 => group_admin::describe,
    ListGroups 0..=5 => group_admin::list,
    SaslHandshake 0..=1 => unsupported::sasl_handshake,
    ApiVersions 0..=4 => api_versions,
    CreateTopics 2..=7 => admin::create_topics,
    DeleteTopics 1..=6 => admin::delete_topics,
    DeleteRecords 0..=2 => partition_admin::delete_records,
    InitProducerId 0..=5 => transactions::init_producer_id,
    OffsetForLeaderEpoch 2..=4 => fetch::end_of_epoch,
    AddPartitionsToTxn 0..=3 => transactions::add_partitions,
    AddOffsetsToTxn 0..=4 => transactions::add_offsets,
    EndTxn 0..=5 => transactions::end,
    TxnOffsetCommit 0..=5 => transactions::commit_offsets,
    DescribeAcls 1..=3 => acls::describe,
    CreateAcls 1..=3 => acls::create,
    DeleteAcls 1..=3 => acls::delete,
    DescribeConfigs 1..=4 => configs::describe,
    AlterConfigs 0..=2 => alter_configs::replace,
    CreatePartitions 0..=3 => admin::create_partitions,
    DeleteGroups 0..=2 => group_admin::delete,
    ElectLeaders 0..=2 => partition_admin::elect_leaders,
    IncrementalAlterConfigs 0..=1 => alter_configs::incremental,
    OffsetDelete 0..=0 => group_admin::delete_offsets,
    DescribeCluster 0..=0 => metadata::describe_cluster,
    ConsumerGroupHeartbeat 0..=1 => unsupported::consumer_group_heartbeat,
    GetTelemetrySubscriptions 0..=0 => telemetry::subscriptions,
    PushTelemetry 0..=0 => telemetry::push,
    ShareGroupHeartbeat 1..=1 => unsupported::share_group_heartbeat,
}

fn handle<Q: Decodable, R: Encodable + 'static>(
    context: Option<&mut Context<'_>>,
    mut body: Bytes,
    version: i16,
    lengths: Lengths,
    handler: fn(&mut Context<'_>, Q) -> Plan<R>,
) -> Option<Plan<Body>> {
    let request = decode(&mut body, version, lengths)?;
    Some(encoded(handler(context?, request)))
}

fn encoded<R: Encodable + 'static>(plan: Plan<R>) -> Plan<Body> {
    plan.map(|context, response| {
        let mut body = BytesMut::new();
        response.encode(&mut body, context.version).ok()?;
        Some(body)
    })
}

/// A request that has been passed to the engine, and awaits its response.
pub(super) struct Accepted {
    key: ApiKey,
    header: RequestHeader,
    finish: super::context::Finish<Body>,
}

/// Splits off the header. The error says why the connection is to be closed.
fn read_header(frame: &mut Bytes) -> Result<(&'static Api, RequestHeader, Lengths), String> {
    let mut front = &frame[..];
    let (Ok(key), Ok(version)) = (front.try_get_i16(), front.try_get_i16()) else {
        return Err("a request has no header".to_owned());
    };
    let Some(api) = APIS.iter().find(|it| it.key as i16 == key) else {
        return Err(match ApiKey::try_from(key) {
            Ok(known) => format!("{known:?} is not supported"),
            Err(()) => format!("a request has the unknown API key {key}"),
        });
    };
    if !api.versions.contains(&version) && api.key != ApiKey::ApiVersions {
        return Err(format!("{:?} v{version} is not supported", api.key));
    }
    let header_version = api.key.request_header_version(version);
    let lengths = match header_version {
        ..2 => Lengths::Int32,
        _ => Lengths::Varint,
    };
    let header = decode(frame, header_version, lengths);
    Ok((api, header.ok_or("a request header is malformed")?, lengths))
}

/// Decodes bytes as records, and as a frame without handling it.
#[cfg(any(test, fuzzing))]
pub(crate) fn check_frame(frame: &[u8]) {
    super::records::check_records(frame);
    let mut frame = Bytes::copy_from_slice(frame);
    if let Ok((api, header, lengths)) = read_header(&mut frame) {
        (api.handler)(None, frame, header.request_api_version, lengths);
    }
}

/// Decodes a frame and runs its handler. An error is the reason to close the connection.
pub(super) fn accept(
    context: &mut Context<'_>,
    mut frame: Bytes,
) -> Result<(Vec<ExternalRequest>, Accepted), String> {
    let (api, mut header, lengths) = read_header(&mut frame)?;
    let key = api.key;
    let version = header.request_api_version;
    context.version = version;
    context.client_id = header.client_id.clone().unwrap_or_default();
    let plan = if api.versions.contains(&version) {
        (api.handler)(Some(context), frame, version, lengths)
            .ok_or_else(|| format!("a {key:?} v{version} request is malformed"))?
    } else {
        // The client reads this as version 0, and tries again with one that is listed (KIP-511).
        header.request_api_version = 0;
        let error = ErrorCode::UnsupportedVersion as i16;
        encoded(Plan::read(move |it| versions(it).with_error_code(error)))
    };
    if plan.requests.len() > BATCHED_MAX {
        return Err(format!(
            "a {key:?} request has more than {BATCHED_MAX} keys or groups"
        ));
    }
    let accepted = Accepted {
        key,
        header,
        finish: plan.finish,
    };
    Ok((plan.requests, accepted))
}

impl Accepted {
    /// The response frame to write; `None` for `acks=0`.
    pub(super) fn respond(
        self,
        context: &mut Context<'_>,
        requests: Vec<Request>,
    ) -> Result<Option<Bytes>, String> {
        let key = self.key;
        let version = self.header.request_api_version;
        context.version = version;
        let is_unanswered = requests.iter().any(Request::is_unanswered);
        let body = (self.finish)(context, &mut requests.into_iter());
        if context.must_close {
            return Err("a Produce request with acks=0 failed".to_owned());
        }
        if is_unanswered {
            return Ok(None);
        }
        let header = ResponseHeader::default().with_correlation_id(self.header.correlation_id);
        let mut frame = BytesMut::zeroed(4);
        let written = header.encode(&mut frame, key.response_header_version(version));
        let body = body.filter(|_| written.is_ok());
        frame.put(body.ok_or_else(|| format!("a {key:?} v{version} response cannot be encoded"))?);
        let length = frame.len() as u32 - 4;
        frame[..4].copy_from_slice(&length.to_be_bytes());
        Ok(Some(frame.freeze()))
    }
}

fn api_versions(
    context: &mut Context<'_>,
    request: ApiVersionsRequest,
) -> Plan<ApiVersionsResponse> {
    if let Some(traffic) = &mut context.shared.traffic {
        traffic.note_software(&request.client_software_name);
    }
    Plan::read(|context| versions(context))
}

fn versions(context: &Context<'_>) -> ApiVersionsResponse {
    let api = |api: &Api| {
        ApiVersion::default()
            .with_api_key(api.key as i16)
            .with_min_version(*api.versions.start())
            .with_max_version(*api.versions.end())
    };
    let response = ApiVersionsResponse::default().with_api_keys(APIS.iter().map(api).collect());
    if context.simulation().config().transactions.version == TransactionVersion::One {
        return response;
    }
    let name = StrBytes::from_static_str("transaction.version");
    let supported = SupportedFeatureKey::default().with_name(name.clone());
    let finalized = FinalizedFeatureKey::default().with_name(name);
    response
        .with_supported_features(vec![supported.with_min_version(1).with_max_version(2)])
        .with_finalized_features_epoch(1)
        .with_finalized_features(vec![
            finalized
                .with_min_version_level(2)
                .with_max_version_level(2),
        ])
}

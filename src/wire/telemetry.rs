//! Collects buffer metrics from real producers through client telemetry (KIP-714), and estimates
//! the queue time from record timestamps for clients without it.
//!
//! The body is OpenTelemetry's `MetricsData`. Only five of its fields are needed, so it is read
//! without a protobuf crate.
//!
//! `record.queue.time.avg` is not requested. In librdkafka it is the time that a request spends in
//! the output buffer, which stays flat while messages wait.

use bytes::Buf;
use kafka_protocol::messages::{
    GetTelemetrySubscriptionsRequest, GetTelemetrySubscriptionsResponse, PushTelemetryRequest,
    PushTelemetryResponse,
};
use uuid::Uuid;

use super::context::{Context, Plan, text, unix_time};
use super::decode::varint;
use crate::insight::observation::real_clients::{Gauge, PUSH_INTERVAL};

const PREFIX: &str = "org.apache.kafka.producer.";
const AVAILABLE: &str = "buffer.available.bytes";
const TOTAL: &str = "buffer.total.bytes";
const WAIT_RATIO: &str = "bufferpool.wait.ratio";
/// The default of `telemetry.max.bytes`.
const PUSH_BYTES_MAX: i32 = 1 << 20;
/// An older timestamp is assumed to be set by the application, and is ignored.
const QUEUE_SECONDS_MAX: f64 = 600.0;

pub(super) fn subscriptions(
    _: &mut Context<'_>,
    request: GetTelemetrySubscriptionsRequest,
) -> Plan<GetTelemetrySubscriptionsResponse> {
    Plan::read(move |context| {
        let id = Some(request.client_instance_id).filter(|it| !it.is_nil());
        let names = [AVAILABLE, TOTAL, WAIT_RATIO];
        GetTelemetrySubscriptionsResponse::default()
            .with_client_instance_id(id.unwrap_or(Uuid::from_u64_pair(1, context.connection)))
            .with_subscription_id(1)
            .with_push_interval_ms((PUSH_INTERVAL.as_nanos() / 1_000_000) as i32)
            .with_telemetry_max_bytes(PUSH_BYTES_MAX)
            .with_requested_metrics(names.map(|it| text(&format!("{PREFIX}{it}"))).into())
    })
}

pub(super) fn push(
    _: &mut Context<'_>,
    request: PushTelemetryRequest,
) -> Plan<PushTelemetryResponse> {
    Plan::read(move |context| {
        let value = |name| gauge(&request.metrics, name);
        let used = value(AVAILABLE).zip(value(TOTAL));
        for (gauge, value) in [
            (
                Gauge::BufferFill,
                used.map(|(free, total)| 1.0 - free / total),
            ),
            (Gauge::WaitRatio, value(WAIT_RATIO)),
        ] {
            let value = value.unwrap_or(f64::NAN);
            context
                .session
                .record_gauge(gauge, context.connection, value);
        }
        PushTelemetryResponse::default()
    })
}

/// Notes the age of a batch, given its first timestamp.
pub(super) fn estimate_queue_time(context: &mut Context<'_>, timestamp_ms: i64) {
    let age = unix_time().as_secs_f64() - timestamp_ms as f64 / 1e3;
    if age < QUEUE_SECONDS_MAX {
        context
            .session
            .record_gauge(Gauge::EstimatedQueueTime, context.connection, age);
    }
}

/// The highest value of a producer's gauge.
fn gauge(metrics_data: &[u8], name: &str) -> Option<f64> {
    let is_named = |it: &[u8]| it.strip_prefix(PREFIX.as_bytes()) == Some(name.as_bytes());
    // `resource_metrics`, `scope_metrics` and `metrics`.
    let scopes = fields(metrics_data, 1).flat_map(|it| fields(it, 2));
    let metrics = scopes.flat_map(|it| fields(it, 2));
    // `name`, `gauge` and `data_points`.
    let named = metrics.filter(|it| fields(it, 1).any(is_named));
    let points = named
        .flat_map(|it| fields(it, 5))
        .flat_map(|it| fields(it, 1));
    // `as_double` or `as_int`.
    let values = points.filter_map(|point| {
        let double = fields(point, 4).find_map(|mut it| it.try_get_f64_le().ok());
        double
            .or_else(|| fields(point, 6).find_map(|mut it| Some(it.try_get_i64_le().ok()? as f64)))
    });
    values.reduce(f64::max)
}

/// The bytes of each field with this number, up to the first that is malformed.
fn fields(mut message: &[u8], number: u64) -> impl Iterator<Item = &[u8]> {
    let all = std::iter::from_fn(move || {
        let key = varint(&mut message)?;
        let length = match key & 7 {
            0 => varint(&mut message).map(|_| 0)?,
            1 => 8,
            2 => usize::try_from(varint(&mut message)?).ok()?,
            5 => 4,
            _ => return None,
        };
        Some((key >> 3, message.split_off(..length)?))
    });
    all.filter(move |it| it.0 == number).map(|it| it.1)
}

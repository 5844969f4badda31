//! The warning for a producer that brokers throttle for exceeding its `producer_byte_rate` quota.

use super::{Checked, Checkup};
use crate::insight::measurement::obstacle;
use crate::insight::observation::message::Message;
use crate::kafka::metric_name::ProducerMetric;
use crate::kafka::rdkafka_metric::{RdkafkaBrokerMetric, WindowField};
use crate::sim::ids::ProducerIndex;
use crate::sim::time::SimSpan;
use crate::sim::view::RdkafkaFigure;
use crate::text::number::byte_rate;

/// How long a broker remembers a throttle time, with the default quota windows.
const QUOTA_WINDOW: SimSpan = SimSpan::from_seconds(12);

/// Brokers' responses carry throttle times.
pub(super) fn throttled(producer: ProducerIndex, checkup: &Checkup<'_>) -> Option<Checked> {
    let (_, _, name) = checkup.producer(producer)?;
    let quota = exceeded(producer, checkup)?;
    let throttle_ms = reported_ms(producer, checkup);
    if throttle_ms <= 0.0 {
        // librdkafka's statistics cover less time than a cycle of throttling takes.
        return Some(Checked::Unsure);
    }
    let headline = format!(
        "producer `{name}` exceeds its producer_byte_rate quota of {}",
        byte_rate(quota as f64)
    );
    let detail = format!(": brokers throttle it for up to {throttle_ms} ms");
    Some(Checked::Raised(Message::new(headline).and(detail)))
}

pub(super) fn is_throttled(producer: ProducerIndex, checkup: &Checkup<'_>) -> bool {
    exceeded(producer, checkup).is_some() && 0.0 < reported_ms(producer, checkup)
}

/// The producer's quota in bytes per second, if it has caused throttling in a broker's window.
/// A Java client's metric cannot tell, because it keeps a throttle time for a minute or more.
fn exceeded(producer: ProducerIndex, checkup: &Checkup<'_>) -> Option<u64> {
    let (view, evidence, _) = checkup.producer(producer)?;
    let (quota, since) = evidence.quota?;
    // Earlier throttle times in the window are due to the previous quota.
    let is_new = since.is_some_and(|at| checkup.now().since(at) < QUOTA_WINDOW);
    let now_ms = checkup.now().as_millis();
    let mut sensors = checkup
        .config()
        .broker_indices()
        .filter_map(|broker| checkup.simulation.quota_sensor((broker, producer)));
    let is_measured = sensors.any(|sensor| {
        0 < sensor.throttle_ms(quota, now_ms) || (!is_new && 0.0 < sensor.throttle_time_ms(now_ms))
    });
    // One throttle time can outlast the window.
    let is_muted = || {
        checkup
            .config()
            .broker_indices()
            .any(|broker| obstacle::is_throttled(view, broker, checkup.simulation))
    };
    (is_measured || (!is_new && is_muted())).then_some(quota)
}

/// The longest throttle time in the client's metric windows.
fn reported_ms(producer: ProducerIndex, checkup: &Checkup<'_>) -> f64 {
    let simulation = checkup.simulation;
    let java = simulation.producer_metric(producer, ProducerMetric::ProduceThrottleTimeMax);
    let brokers = checkup.config().broker_indices();
    let throttle = RdkafkaBrokerMetric::Throttle(WindowField::Max);
    let rdkafka = brokers.filter_map(|broker| {
        simulation.rdkafka_figure(producer, RdkafkaFigure::Broker(broker, throttle))
    });
    rdkafka.chain(java).fold(0.0, f64::max)
}

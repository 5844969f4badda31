//! The warning for a producer that brokers throttle for exceeding its `producer_byte_rate` quota.

use super::{Checkup, Verdict};
use crate::kafka::metric_name::ProducerMetric;
use crate::kafka::rdkafka_metric::{RdkafkaBrokerMetric, WindowField};
use crate::sim::ids::ProducerIndex;
use crate::sim::view::RdkafkaFigure;

/// Brokers' responses carry throttle times.
pub(super) fn throttled(producer: ProducerIndex, checkup: &Checkup<'_>) -> Option<Verdict> {
    let (_, _, name) = checkup.producer(producer)?;
    let throttle_ms = longest_ms(producer, checkup);
    if throttle_ms <= 0.0 {
        return None;
    }
    Some(Verdict::Raised(format!(
        "producer {name} exceeds its producer_byte_rate quota: brokers throttle it for up to \
         {throttle_ms} ms"
    )))
}

/// The longest throttle time in the client's metric windows.
pub(super) fn longest_ms(producer: ProducerIndex, checkup: &Checkup<'_>) -> f64 {
    let simulation = checkup.simulation;
    if simulation.quotas().is_empty() {
        return 0.0;
    }
    let java = simulation.producer_metric(producer, ProducerMetric::ProduceThrottleTimeMax);
    let brokers = checkup.config().broker_indices();
    let throttle = RdkafkaBrokerMetric::Throttle(WindowField::Max);
    let rdkafka = brokers.filter_map(|broker| {
        simulation.rdkafka_figure(producer, RdkafkaFigure::Broker(broker, throttle))
    });
    rdkafka.chain(java).fold(0.0, f64::max)
}

//! Delay as an outcome of a run: which services had late records, how many, and by how much.

use std::cmp::Reverse;

use crate::compact::{Sort, SortedMap};
use crate::insight::observation::metrics::latency::by_record::{Late, RecordLatencies};
use crate::insight::observation::metrics::latency::windowed::Period;
use crate::insight::observation::names;
use crate::sim::Simulation;
use crate::sim::ids::ProducerIndex;
use crate::sim::time::SimSpan;

/// The latency of the records of all instances of a service.
#[derive(Clone, Debug)]
pub(crate) struct ServiceLatency {
    pub(crate) name: String,
    /// Never empty. The one that had the longest delay comes first.
    pub(crate) producers: Vec<ProducerIndex>,
    pub(crate) records: u64,
    /// The p50, p95, p99 and maximum.
    pub(crate) quantiles: [SimSpan; 4],
    pub(crate) late: Late,
    pub(crate) backlog: Late,
    /// The latency above which that producer's records are now late.
    pub(crate) limit: SimSpan,
}

/// The simulated services that have sent records, those with the longest delay first. A service
/// without a rate limit delays itself, and so follows the others that were late.
pub(crate) fn by_service(
    simulation: &Simulation,
    latencies: &RecordLatencies,
) -> Vec<ServiceLatency> {
    let mut instances = SortedMap::<&str, Vec<ProducerIndex>>::new();
    for producer in simulation.exact_producers() {
        if simulation.external_producer() != Some(producer) {
            instances
                .entry(names::service_of(simulation, producer))
                .or_default()
                .push(producer);
        }
    }
    let mut services = Vec::new();
    for (&name, producers) in &instances {
        let mut producers = producers.clone();
        producers.stable_sort_by_key(|&it| Reverse(latencies.producer(it).map(|it| it.peak)));
        let latency = latencies.read(simulation, producers.iter().copied(), Period::Run);
        services.push(ServiceLatency {
            name: name.to_owned(),
            records: latency.records(),
            quantiles: [0.5, 0.95, 0.99, 1.0].map(|it| latency.quantile(it).unwrap_or_default()),
            late: latency.late,
            backlog: latency.backlog,
            limit: simulation.latency_limit(producers[0]).latency,
            producers,
        });
    }
    services.retain(|it| it.records + it.backlog.records > 0);
    services.stable_sort_by_key(|it| {
        // In powers of two, so that the number of records decides between similar delays.
        let delay = it.late.max.max(it.backlog.max).as_nanos().checked_ilog2();
        (
            delay.is_none(),
            simulation.is_unpaced(it.producers[0]),
            Reverse(delay),
            Reverse(it.late.records),
            it.producers[0],
        )
    });
    services
}

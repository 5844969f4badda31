//! Delay as an outcome of a run: which services had late records, how many, and by how much.

use std::cmp::Reverse;

use super::metrics::latency::by_record::{Distribution, RecordLatencies};
use super::metrics::latency::windowed::Period;
use super::names;
use crate::compact::{Sort, SortedMap};
use crate::sim::Simulation;
use crate::sim::ids::ProducerIndex;
use crate::sim::time::SimSpan;

/// The latency of the records of all instances of a service.
#[derive(Clone, Debug)]
pub(crate) struct ServiceLatency {
    pub(crate) name: String,
    /// Never empty. The one that had the longest delay comes first.
    pub(crate) producers: Vec<ProducerIndex>,
    pub(crate) latency: Distribution,
    /// The latency above which that producer's records are now late.
    pub(crate) limit: SimSpan,
}

/// The simulated services that have sent records, those with most late records first. A service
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
        services.push(ServiceLatency {
            name: name.to_owned(),
            latency: latencies.read(simulation, producers.iter().copied(), Period::Run),
            limit: simulation.latency_limit(producers[0]).latency,
            producers,
        });
    }
    services.retain(|it| it.latency.records() > 0);
    services.stable_sort_by_key(|it| {
        let late = it.latency.late.records;
        (
            late == 0,
            simulation.is_unpaced(it.producers[0]),
            Reverse(late),
            it.producers[0],
        )
    });
    services
}

//! Engine tests of a broker's disk against queueing theory: the M/D/1 queue and Little's law.

use std::sync::Arc;

use crate::sim::config::{Arrival, Config, Pacing, ValueConfig};
use crate::sim::fact::Flow;
use crate::sim::fact::event_batch::EventBatch;
use crate::sim::ids::BrokerIndex;
use crate::sim::simulation::Simulation;
use crate::sim::tests::support::{keyless, load, producer, world};
use crate::sim::time::{SimSpan, SimTime};

/// Many applications, each of which sends single records now and then.
const PRODUCERS: u64 = 40;
/// Records per second of each.
const RATE: u64 = 20;
/// Bytes of a batch with one record: 61 and a record of 1,000 bytes without key.
const BATCH_BYTES: u64 = 61 + 1009;

/// One broker's disk as an M/D/1 queue: Poisson arrivals, 1 ms of service for each batch.
fn queue() -> Config {
    let mut config = world();
    config.duration = SimSpan::from_seconds(200);
    config.brokers[0].append_rate = Some(BATCH_BYTES * 1000);
    let existing = config.topics[0].existing.as_mut().expect("it exists");
    existing.replicas = vec![vec![BrokerIndex(0)]];
    existing.start_offsets = vec![0];
    config.producers = (0..PRODUCERS)
        .map(|n| {
            let mut load = keyless(load(RATE));
            load.pacing = Pacing::Open;
            load.arrival = Arrival::Poisson;
            load.values = ValueConfig::Fixed(1000);
            let mut client = producer(&format!("p{n}"), &[("linger.ms", "0")]);
            client.loads.push(load);
            client
        })
        .collect();
    config
}

#[test]
fn a_disk_under_poisson_load_waits_as_an_m_d_1_queue_and_obeys_littles_law() {
    let mut simulation = Simulation::new(Arc::new(queue()));
    let mut out = EventBatch::default();
    let mut batches = 0_u64;
    let mut seconds = 0.0;
    let mut in_progress = 0_u64;
    let mut samples = 0_u64;
    let mut at = SimTime::from_seconds(1);
    while at < simulation.end() {
        let _ = simulation.advance_to(at, u64::MAX);
        simulation.drain(&mut out);
        for flow in &out.flows {
            let Flow::Acknowledged(batch) = flow else {
                continue;
            };
            if batch.records == 1 {
                batches += 1;
                seconds += batch.appended.since(batch.arrived).as_seconds();
            }
        }
        in_progress += u64::from(simulation.broker(BrokerIndex(0)).requests);
        samples += 1;
        at += SimSpan::from_nanos(7_300_000);
    }
    // Utilisation 0.8, service 1 ms: 1 + 0.8 / (2 · 0.2) = 3 ms.
    let sojourn_ms = seconds / batches as f64 * 1000.0;
    assert!((sojourn_ms - 3.0).abs() < 0.15, "{sojourn_ms} ms");
    // Little's law: the number present is the arrival rate times the time in the system.
    let arrival_rate = (PRODUCERS * RATE) as f64;
    let present = in_progress as f64 / samples as f64;
    let expected = arrival_rate * sojourn_ms / 1000.0;
    assert!(
        (present - expected).abs() / expected < 0.05,
        "{present} against {expected}"
    );
}

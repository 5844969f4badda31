//! Generates the random brokers, controllers and network links of a `kdrill swarm` scenario.

use super::{Controllers, Lines, Pace, World};
use crate::app::swarm::rng::Random;

/// The lines of `[cluster]`.
pub(super) fn generate(rng: &mut Random, world: &mut World) -> String {
    let mut lines = Lines::default();
    lines.set("brokers", world.brokers);
    let rtt = rng.pick(&["200us", "1ms", "1ms", "5ms", "20ms"]);
    let jitter = rng.pick(&["0s", "0s", "100us", "2ms"]);
    let bandwidth = rng.pick(&["1Gbit/s", "1Gbit/s", "100Mbit/s", "20Mbit/s"]);
    let loss = rng.pick(&["0", "0", "0", "0.1%", "1%"]);
    let link = format!(
        "{{ rtt = \"{rtt}\", jitter = \"{jitter}\", bandwidth = \"{bandwidth}\", loss = \"{loss}\" }}"
    );
    lines.set("link", link);
    if rng.chance(40) {
        // A 1 MiB batch must reach two disks within any generated request timeout, or it would be
        // retried forever.
        let rate = rng.pick(&["2MiB/s", "4MiB/s", "8MiB/s"]);
        lines.text("append-rate", rate);
    }
    if rng.chance(40) {
        lines.text("request-time", rng.pick(&["0s", "1ms", "5ms"]));
    }
    if world.pace == Pace::Quick {
        lines.set(
            "config.broker.session.timeout.ms",
            rng.pick(&[1_500, 2_500]),
        );
        lines.set("config.broker.heartbeat.interval.ms", rng.pick(&[300, 500]));
        let lag = rng.pick(&[1_500, 3_000]);
        lines.set("config.replica.lag.time.max.ms", lag);
        let check = rng.pick(&[5, 300]);
        lines.set("config.leader.imbalance.check.interval.seconds", check);
    }
    lines.set("transaction-version", rng.pick(&[1, 2, 2]));
    let replicas = world.brokers.min(3);
    let of_log = "config.transaction.state.log";
    lines.set(&format!("{of_log}.replication.factor"), replicas);
    lines.set(&format!("{of_log}.min.isr"), replicas.min(2));
    let delay = rng.pick(&[0, 500, 3_000]);
    lines.set("config.group.initial.rebalance.delay.ms", delay);
    if rng.chance(35) {
        world.controllers = Controllers::Brokers;
        let ids: Vec<_> = (1..=world.brokers).map(|id| id.to_string()).collect();
        lines.set("controllers", format!("[{}]", ids.join(", ")));
        let timeout = rng.pick(&[700, 2_000]);
        lines.set("config.controller.quorum.fetch.timeout.ms", timeout);
    }
    lines.0.trim_end().to_owned()
}

//! Generates the random topics of a `kdrill swarm` scenario, with their partitioning and durability
//! settings.

use super::{Lines, Topic, World};
use crate::app::swarm::plan::Part;
use crate::app::swarm::rng::Random;

/// One to three topics.
pub(super) fn generate(rng: &mut Random, world: &mut World) -> Vec<Part> {
    let count = rng.pick(&[1, 1, 2, 3]);
    (1..=count)
        .map(|number| topic(rng, world, number))
        .collect()
}

fn topic(rng: &mut Random, world: &mut World, number: u64) -> Part {
    let name = format!("t-{number}");
    let partitions = rng.pick(&[1, 2, 3, 4, 6]);
    let replicas_max = world.brokers.min(3);
    // Most topics are as in production: three replicas, two of which must be in sync.
    let replicas = if rng.chance(65) {
        replicas_max
    } else {
        rng.between(1, replicas_max)
    };
    let min_isr = if rng.chance(65) {
        replicas.min(2)
    } else {
        rng.between(1, replicas)
    };
    let mut lines = Lines::default();
    lines.push("[[topic]]");
    lines.text("name", &name);
    lines.set("partitions", partitions);
    lines.set("replication-factor", replicas);
    lines.text("history", rng.pick(&["batches", "batches", "records"]));
    lines.set("config.min.insync.replicas", min_isr);
    if rng.chance(20) {
        lines.set("config.unclean.leader.election.enable", true);
    }
    if rng.chance(10) {
        let offset = rng.pick(&[1, 40, 1_000_000]);
        lines.set("start-offsets", format!("{{ 0 = {offset} }}"));
    }
    let part = lines.part(&name);
    world.topics.push(Topic { name, partitions });
    part
}

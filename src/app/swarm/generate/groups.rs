//! Generates the random consumer groups of a `kdrill swarm` scenario. They all start at the
//! earliest offset.

use super::{Lines, World};
use crate::app::swarm::plan::Part;
use crate::app::swarm::rng::Random;

/// Zero to two groups.
pub(super) fn generate(rng: &mut Random, world: &mut World) -> Vec<Part> {
    let count = rng.pick(&[0, 1, 1, 2]);
    (1..=count)
        .map(|number| group(rng, world, number))
        .collect()
}

fn group(rng: &mut Random, world: &mut World, number: u64) -> Part {
    let name = format!("g-{number}");
    let topics: Vec<String> = if rng.chance(50) {
        world
            .topics
            .iter()
            .map(|topic| topic.name.clone())
            .collect()
    } else {
        vec![rng.choose(&world.topics).name.clone()]
    };
    let members = rng.pick(&[1, 2, 2, 3]);
    let mut lines = Lines::default();
    lines.push("[[consumer]]");
    lines.text("group", &name);
    lines.set("topic", format!("{topics:?}"));
    lines.set("members", members);
    if rng.chance(60) {
        lines.set("rate", rng.pick(&[300, 1_000, 5_000]));
    }
    if rng.chance(50) {
        lines.text("isolation", "read_committed");
    }
    lines.text("config.auto.offset.reset", "earliest");
    lines.set("config.session.timeout.ms", rng.pick(&[6_000, 10_000]));
    lines.set("config.heartbeat.interval.ms", rng.pick(&[500, 2_000]));
    lines.set("config.max.poll.interval.ms", rng.pick(&[8_000, 15_000]));
    lines.set("config.max.poll.records", rng.pick(&[1, 50, 500]));
    lines.set("config.auto.commit.interval.ms", rng.pick(&[500, 5_000]));
    lines.set("config.metadata.max.age.ms", rng.pick(&[2_000, 10_000]));
    if rng.chance(30) {
        let assignor = rng.pick(&["RangeAssignor", "RoundRobinAssignor", "StickyAssignor"]);
        let class = format!("org.apache.kafka.clients.consumer.{assignor}");
        lines.text("config.partition.assignment.strategy", class);
    }
    let part = lines.part(&name);
    world.groups.push((name, members));
    part
}

//! Adds static group members, a consume-transform-produce application and older broker versions to
//! a `kdrill swarm` scenario.

use super::faults::steps;
use super::{Client, Lines, Producer, World};
use crate::app::swarm::plan::{Episode, HEALED_MS, Plan};
use crate::app::swarm::rng::Random;

const PIPELINE: &str = "pipeline";

pub(super) fn add(rng: &mut Random, world: &mut World, plan: &mut Plan) {
    // A static leader that restarts can miss new partitions for good, in Kafka too (KIP-814).
    let grows = world.grows;
    for group in &mut plan.groups {
        if rng.chance(35) && !grows {
            group.toml.push_str("config.group.instance.id = \"pod\"\n");
        }
    }
    if rng.chance(25) {
        world.pipeline = Some(pipeline(rng, world, plan));
    }
    if rng.chance(20) {
        older_brokers(rng, world, plan);
    }
}

/// Brokers before 3.6 get no transactions, because a late write would leave one hanging.
fn older_brokers(rng: &mut Random, world: &World, plan: &mut Plan) {
    let oldest = if world
        .all_producers()
        .any(|it| it.transactional_id.is_some())
    {
        6
    } else {
        3
    };
    plan.kafka = Some(format!("3.{}", rng.between(oldest, 9)));
    let mut lines = Lines::default();
    let kept = plan.cluster.lines();
    kept.filter(|line| !line.starts_with("transaction-version"))
        .for_each(|line| lines.push(line));
    lines.0.trim_end().clone_into(&mut plan.cluster);
}

/// Adds an application that copies the first topic to a topic that no other producer writes to.
fn pipeline(rng: &mut Random, world: &World, plan: &mut Plan) -> Producer {
    let input = &mut plan.topics[0];
    input.toml = input.toml.replace("\"batches\"", "\"records\"");
    let mut output = Lines::default();
    output.push("[[topic]]\nname = \"copy\"\npartitions = 2");
    output.text("history", "batches");
    output.set("replication-factor", world.brokers.min(3));
    output.set("config.min.insync.replicas", world.brokers.min(2));
    plan.topics.push(output.part("copy"));

    let count = rng.pick(&[1, 2]);
    let is_transactional = rng.chance(60);
    let mut lines = Lines::default();
    lines.push("[[producer]]");
    lines.text("name", PIPELINE);
    lines.set("count", count);
    lines.set("config.request.timeout.ms", 2_000);
    let client = if rng.chance(50) {
        lines.text("client", "java");
        lines.set("config.max.block.ms", rng.pick(&[2_000, 5_000]));
        if !is_transactional {
            // A first batch that a later one overtook is retried until it expires, which must
            // happen within the minute that a run has to recover.
            lines.set("config.delivery.timeout.ms", 30_000);
        }
        Client::Java
    } else {
        lines.text("client", "librdkafka");
        // A lost log tail is fatal with idempotence, and only `on-fenced` replaces the client.
        lines.set("config.enable.idempotence", is_transactional);
        lines.set("config.reconnect.backoff.max.ms", 500);
        lines.set("config.socket.timeout.ms", 2_000);
        Client::Librdkafka
    };
    if is_transactional {
        lines.text("config.transactional.id", PIPELINE);
        lines.set("config.transaction.timeout.ms", rng.pick(&[4_000, 10_000]));
    }
    lines.push("\n[[producer.load]]\ntopic = \"copy\"");
    lines.set("rate", rng.pick(&[1_000, 5_000]));
    if is_transactional {
        lines.set("on-fenced", "{ rebuild-after = \"100ms\" }");
        match rng.below(3) {
            0 => lines.set("transaction", "{ records = 200 }"),
            1 => lines.set("transaction", "{ every = \"900ms\" }"),
            _ => {}
        }
    } else {
        lines.set("source.config.enable.auto.commit", rng.chance(50));
    }
    lines.text("source.topic", &world.topics[0].name);
    lines.text("source.group", "copiers");
    lines.text("source.isolation", "read_committed");
    lines.text("source.config.auto.offset.reset", "earliest");
    lines.set("source.config.session.timeout.ms", 6_000);
    lines.set("source.config.heartbeat.interval.ms", 500);
    lines.set("source.config.max.poll.interval.ms", 15_000);
    lines.set("source.config.metadata.max.age.ms", 2_000);
    if rng.chance(40) && !world.grows {
        lines.text("source.config.group.instance.id", "pod");
    }
    plan.producers.push(lines.part(PIPELINE));
    plan.episodes.push(interruption(rng, count));
    Producer {
        name: PIPELINE.to_owned(),
        client,
        transactional_id: is_transactional.then(|| PIPELINE.to_owned()),
        loads: 1,
        is_simple: false,
    }
}

/// A crash or pause of one replica, shorter or longer than its session.
fn interruption(rng: &mut Random, count: u64) -> Episode {
    let replica = rng.between(1, count);
    let from = rng.between(1_000, 8_000);
    let to = (from + rng.pick(&[100, 2_000, 8_000])).min(HEALED_MS);
    let (fault, recovery) = rng.pick(&[("crash", "restart"), ("pause", "resume")]);
    let step = |at_ms, verb| (at_ms, format!("producer {verb} {PIPELINE}-{replica}"));
    steps(&[PIPELINE], &[step(from, fault), step(to, recovery)])
}

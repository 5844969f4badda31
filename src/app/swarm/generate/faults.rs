//! Generates the random broker, disk, link and client faults of a `kdrill swarm` scenario, each
//! with its recovery.

use super::{Client, Controllers, Pace, World};
use crate::app::swarm::plan::{Episode, HEALED_MS, Step};
use crate::app::swarm::rng::Random;

/// When the first fault may begin, in ms.
const FIRST_MS: u64 = 800;
/// The gap between faults in a run with one failure at a time, in ms. A broker starts in 3 s, and
/// its replicas are in sync again soon after.
const APART_MS: u64 = 6_500;

/// A slowed producer's records per second. At this rate, two of the longest loads still end before
/// the run does.
const SLOW_RATE: u64 = 60;

/// Errors that a broker may return instead of appending.
const ERRORS: [&str; 9] = [
    "NOT_LEADER_OR_FOLLOWER",
    "NOT_ENOUGH_REPLICAS",
    "CORRUPT_MESSAGE",
    "KAFKA_STORAGE_ERROR",
    "UNKNOWN_TOPIC_OR_PARTITION",
    "OUT_OF_ORDER_SEQUENCE_NUMBER",
    "UNKNOWN_PRODUCER_ID",
    "TOPIC_AUTHORIZATION_FAILED",
    "REQUEST_TIMED_OUT",
];

/// Generates no faults, a few that may overlap, or a sequence of one at a time.
pub(super) fn generate(rng: &mut Random, world: &mut World) -> Vec<Episode> {
    if rng.chance(8) {
        return Vec::new();
    }
    if world.pace == Pace::Quick && rng.chance(35) {
        return one_at_a_time(rng, world);
    }
    let count = rng.pick(&[1, 1, 2, 2, 3, 4, 6]);
    (0..count)
        .map(|_| {
            let from = rng.between(FIRST_MS, HEALED_MS - 2_000);
            let span = rng.pick(&[150, 800, 2_500, 6_000]);
            let to = (from + rng.between(span / 2, span)).min(HEALED_MS);
            episode(rng, world, (from, to))
        })
        .collect()
}

/// The cluster recovers from each fault before the next begins.
fn one_at_a_time(rng: &mut Random, world: &mut World) -> Vec<Episode> {
    let mut from = rng.between(FIRST_MS, 3_000);
    let mut episodes = Vec::new();
    while from + 1_000 < HEALED_MS {
        let to = (from + rng.between(100, 3_500)).min(HEALED_MS);
        episodes.push(episode(rng, world, (from, to)));
        from = to + APART_MS;
    }
    episodes
}

/// One fault with its start and end times in ms.
fn episode(rng: &mut Random, world: &mut World, (from, to): (u64, u64)) -> Episode {
    match rng.below(20) {
        0..=3 => kill(rng, world, (from, to)),
        4 | 5 => broker(rng, world, (from, to), ("stop", "start")),
        6 | 7 => broker(rng, world, (from, to), ("pause", "resume")),
        8 => slow(rng, world, (from, to)),
        9 => disk(rng, world, (from, to)),
        10..=13 => link(rng, world, (from, to)),
        14 => at_once(rng, world, from),
        15 => inject(rng, world, from),
        16 | 17 => of_producer(rng, world, (from, to)),
        18 => of_consumer(rng, world, (from, to)),
        _ => {
            world.grows = true;
            grow(rng, world, from)
        }
    }
}

pub(super) fn steps(about: &[&str], steps: &[(u64, String)]) -> Episode {
    let steps = steps.iter().map(|(at_ms, line)| Step {
        at_ms: *at_ms,
        line: line.clone(),
    });
    Episode {
        about: about.iter().map(ToString::to_string).collect(),
        steps: steps.collect(),
    }
}

pub(super) fn any_broker(rng: &mut Random, world: &World) -> u64 {
    rng.between(1, world.brokers)
}

fn kill(rng: &mut Random, world: &World, (from, to): (u64, u64)) -> Episode {
    let broker = any_broker(rng, world);
    let kill = if rng.chance(40) {
        let records = rng.pick(&[1, 10, 200]);
        format!("broker kill {broker} --lose-tail {records}")
    } else {
        format!("broker kill {broker}")
    };
    steps(&[], &[(from, kill), (to, format!("broker start {broker}"))])
}

/// The recovery is repeated at the end, because a broker cannot start while it is shutting down.
fn broker(
    rng: &mut Random,
    world: &World,
    (from, to): (u64, u64),
    (fault, recovery): (&str, &str),
) -> Episode {
    let broker = any_broker(rng, world);
    let recovery = format!("broker {recovery} {broker}");
    let fault = format!("broker {fault} {broker}");
    let mut lines = vec![
        (from, fault),
        (to, recovery.clone()),
        (HEALED_MS + 1_000, recovery.clone()),
    ];
    if world.controllers == Controllers::Brokers {
        // The broker may have had to wait for a controller that was also starting.
        lines.push((HEALED_MS + 10_000, recovery));
    }
    steps(&[], &lines)
}

fn slow(rng: &mut Random, world: &World, (from, to): (u64, u64)) -> Episode {
    let broker = any_broker(rng, world);
    let by = rng.pick(&["20ms", "300ms", "2s"]);
    let fault = format!("broker slow {broker} {by}");
    steps(
        &[],
        &[(from, fault), (to, format!("broker slow {broker} 0s"))],
    )
}

fn disk(rng: &mut Random, world: &World, (from, to): (u64, u64)) -> Episode {
    let broker = any_broker(rng, world);
    let heal = (to, format!("disk heal {broker}"));
    if rng.chance(50) {
        // The broker halts within a second of a failed write.
        let start = (to + 1_000, format!("broker start {broker}"));
        return steps(&[], &[(from, format!("disk full {broker}")), heal, start]);
    }
    let rate = rng.pick(&["16KiB/s", "100KiB/s"]);
    steps(&[], &[(from, format!("disk slow {broker} {rate}")), heal])
}

/// A link endpoint, and the name of its part of the plan if it has one.
fn end(rng: &mut Random, world: &World) -> (String, Option<String>) {
    match rng.below(5) {
        0 | 1 => {
            let name = rng.choose(&world.producers).name.clone();
            (name.clone(), Some(name))
        }
        2 if !world.groups.is_empty() => {
            let name = rng.choose(&world.groups).0.clone();
            (name.clone(), Some(name))
        }
        3 => ("controller".to_owned(), None),
        _ => ("*".to_owned(), None),
    }
}

fn link(rng: &mut Random, world: &World, (from, to): (u64, u64)) -> Episode {
    let (one, part) = if world.brokers > 1 && rng.chance(30) {
        (any_broker(rng, world).to_string(), None)
    } else {
        end(rng, world)
    };
    let mut other = any_broker(rng, world).to_string();
    if one == other {
        "*".clone_into(&mut other);
    }
    let fault = match rng.below(8) {
        0..=2 => format!("link cut {one} {other}"),
        3 | 4 => format!("link refuse {one} {other}"),
        5 => format!("link delay {one} {other} {}", rng.pick(&["30ms", "700ms"])),
        6 => format!(
            "link limit {one} {other} {}",
            rng.pick(&["20KiB/s", "200KiB/s"])
        ),
        _ => format!("link loss {one} {other} {}", rng.pick(&["5%", "30%"])),
    };
    let about: Vec<&str> = part.as_deref().into_iter().collect();
    steps(
        &about,
        &[(from, fault), (to, format!("link heal {one} {other}"))],
    )
}

/// A fault that needs no recovery.
fn at_once(rng: &mut Random, world: &World, at: u64) -> Episode {
    let broker = any_broker(rng, world);
    let line = if rng.chance(60) {
        let count = rng.pick(&[1, 2, 5]);
        format!("responses swallow {broker} --count {count}")
    } else {
        format!("broker fence {broker}")
    };
    steps(&[], &[(at, line)])
}

fn inject(rng: &mut Random, world: &World, at: u64) -> Episode {
    let topic = rng.choose(&world.topics);
    let partition = rng.below(topic.partitions);
    let error = rng.pick(&ERRORS);
    let count = rng.pick(&[1, 1, 2, 8]);
    let line = format!(
        "inject {error} --partition {}-{partition} --count {count}",
        topic.name
    );
    steps(&[&topic.name], &[(at, line)])
}

fn of_producer(rng: &mut Random, world: &World, (from, to): (u64, u64)) -> Episode {
    let producer = rng.choose(&world.producers);
    let name = producer.name.as_str();
    let commands = match rng.below(5) {
        0 => vec![(from, format!("producer restart {name}"))],
        1 => vec![
            (from, format!("producer crash {name}")),
            (to, format!("producer restart {name}")),
        ],
        2 if producer.client == Client::Java => {
            let setting = rng.pick(&["linger.ms=50", "batch.size=1000", "max.block.ms=1000"]);
            vec![(from, format!("set producer {name} {setting}"))]
        }
        3 => vec![(from, format!("rate {name} {}", rng.pick(&[SLOW_RATE, 400])))],
        _ => vec![
            (from, format!("producer pause {name}")),
            (to, format!("producer resume {name}")),
        ],
    };
    steps(&[name], &commands)
}

fn of_consumer(rng: &mut Random, world: &World, (from, to): (u64, u64)) -> Episode {
    if world.groups.is_empty() {
        return at_once(rng, world, from);
    }
    let (name, members) = rng.choose(&world.groups);
    let member = format!("{name}/{}", rng.between(1, *members));
    let (fault, recovery) = rng.pick(&[
        ("pause", "resume"),
        ("crash", "restart"),
        ("close", "restart"),
        ("restart", "resume"),
    ]);
    let commands = [
        (from, format!("consumer {fault} {member}")),
        (to, format!("consumer {recovery} {member}")),
    ];
    steps(&[name], &commands)
}

fn grow(rng: &mut Random, world: &World, at: u64) -> Episode {
    let topic = rng.choose(&world.topics);
    let partitions = topic.partitions + rng.between(1, 3);
    let name = &topic.name;
    let line = format!("kafka-topics.sh --alter --topic {name} --partitions {partitions}");
    steps(&[name], &[(at, line)])
}

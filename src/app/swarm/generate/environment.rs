//! Adds random host limits, security settings, racks and their faults to a `kdrill swarm` scenario.

use std::fmt::Write as _;

use super::faults::{any_broker, steps};
use super::{Client, World};
use crate::app::swarm::plan::{Episode, HEALED_MS, Plan, show_ms};
use crate::app::swarm::rng::Random;

const APIS: [&str; 10] = [
    "Produce",
    "Produce",
    "Produce",
    "EndTxn",
    "EndTxn",
    "AddPartitionsToTxn",
    "InitProducerId",
    "Metadata",
    "Fetch",
    "OffsetCommit",
];

/// When a fault begins and ends, in ms.
type Period = (u64, u64);
/// Adds the settings that a fault needs to the plan, and returns its commands.
type Fault = fn(&mut Random, &World, &mut Plan, Period) -> Episode;

pub(super) fn add(rng: &mut Random, world: &World, plan: &mut Plan) {
    if rng.chance(40) {
        limits(rng, plan);
    }
    if rng.chance(30) {
        applications(rng, world, plan);
    }
    let mut faults: Vec<Fault> = vec![
        late_request,
        late_request,
        address,
        middlebox,
        credentials,
        acls,
        rack,
        exhaustion,
    ];
    for _ in 0..rng.pick(&[0, 0, 1, 1, 2]) {
        let from = rng.between(800, HEALED_MS - 2_000);
        let to = (from + rng.pick(&[150, 1_200, 2_500, 6_000])).min(HEALED_MS);
        let fault = faults.swap_remove(rng.below(faults.len() as u64) as usize);
        let episode = fault(rng, world, plan, (from, to));
        plan.episodes.push(episode);
    }
}

/// Adds a line to a table, before its subtables.
fn set(table: &mut String, line: &str) {
    match table.find("\n\n[[") {
        Some(end) => table.insert_str(end, &format!("\n{line}")),
        None => *table = format!("{}\n{line}", table.trim_end()),
    }
}

/// With a 20 ms round trip, a 32 KiB window still carries the heaviest generated load.
fn limits(rng: &mut Random, plan: &mut Plan) {
    let lines = [
        "config.num.io.threads = 1",
        "config.socket.receive.buffer.bytes = 32768",
        "config.replica.socket.receive.buffer.bytes = 32768",
        "config.connections.max.idle.ms = 3000",
        "config.controlled.shutdown.enable = false",
        "host-bandwidth = \"40Mbit/s\"",
    ];
    for line in lines {
        if rng.chance(30) {
            set(&mut plan.cluster, line);
        }
    }
}

fn applications(rng: &mut Random, world: &World, plan: &mut Plan) {
    for (producer, part) in world.all_producers().zip(&mut plan.producers) {
        let toml = &mut part.toml;
        if rng.chance(30) {
            set(toml, "host-bandwidth = \"10Mbit/s\"");
        }
        if producer.client == Client::Java && rng.chance(30) {
            set(toml, "config.send.buffer.bytes = 16384");
        }
        // The rest of the text is the last load's table.
        if producer.loads == 1 && rng.chance(40) {
            let _written = writeln!(toml, "\ncallback-time = \"{}\"", rng.pick(&["50us", "2ms"]));
        }
        if producer.is_simple && rng.chance(30) {
            let _written = writeln!(toml, "\nrecords-per-client = {}", rng.pick(&[40, 200]));
        }
    }
}

fn lasting(line: &str, (from, to): Period) -> (u64, String) {
    (from, format!("{line} --for {}", show_ms(to - from)))
}

/// Delays a request, often beyond the generated request timeout, so that it arrives after its
/// retry.
fn late_request(rng: &mut Random, _: &World, _: &mut Plan, (from, _): Period) -> Episode {
    let api = rng.pick(&APIS);
    let by = rng.pick(&["300ms", "2500ms", "6s"]);
    steps(
        &[],
        &[(from.min(8_000), format!("request delay {api} {by}"))],
    )
}

/// An address or DNS fault. It comes with a reset, because only new connections use an address.
fn address(rng: &mut Random, world: &World, _: &mut Plan, period: Period) -> Episode {
    let broker = any_broker(rng, world);
    let fault = rng.pick(&["address refuse", "address drop", "dns fail"]);
    let address = rng
        .pick(&["bootstrap", "*", &broker.to_string()])
        .to_owned();
    let producer = &rng.choose(&world.producers).name;
    let reset = (period.0, format!("link reset {producer} *"));
    steps(
        &[producer],
        &[lasting(&format!("{fault} {address}"), period), reset],
    )
}

fn middlebox(rng: &mut Random, world: &World, _: &mut Plan, period: Period) -> Episode {
    let producer = &rng.choose(&world.producers).name;
    let timeout = rng.pick(&["50ms", "400ms"]);
    let line = format!("link idle-timeout {producer} * {timeout}");
    steps(&[producer], &[lasting(&line, period)])
}

/// The producer restarts afterwards, because a failed login can be fatal.
fn credentials(rng: &mut Random, world: &World, plan: &mut Plan, period: Period) -> Episode {
    let index = rng.below(world.producers.len() as u64) as usize;
    let name = &world.producers[index].name;
    let toml = &mut plan.producers[index].toml;
    let mechanism = rng.pick(&["PLAIN", "SCRAM-SHA-512"]);
    set(toml, "config.security.protocol = \"SASL_SSL\"");
    set(toml, &format!("config.sasl.mechanism = \"{mechanism}\""));
    set(&mut plan.cluster, "config.connections.max.reauth.ms = 2000");
    let fault = match rng.below(3) {
        0 => "certificate expire *".to_owned(),
        _ => format!("credentials expire {name}"),
    };
    let commands = [
        lasting(&fault, period),
        (period.0 + 100, format!("link reset {name} *")),
        (period.1 + 100, format!("producer restart {name}")),
    ];
    steps(&[name], &commands)
}

fn acls(rng: &mut Random, world: &World, plan: &mut Plan, (from, to): Period) -> Episode {
    let class = "org.apache.kafka.metadata.authorizer.StandardAuthorizer";
    let line = format!("config.authorizer.class.name = \"{class}\"");
    set(&mut plan.cluster, &line);
    let topic = &rng.choose(&world.topics).name;
    let acl = format!("--deny-principal User:* --operation Write --topic {topic}");
    let commands = [
        (from, format!("kafka-acls.sh --add {acl}")),
        (to, format!("kafka-acls.sh --remove --force {acl}")),
    ];
    steps(&[topic], &commands)
}

fn rack(rng: &mut Random, world: &World, plan: &mut Plan, period: Period) -> Episode {
    for id in 1..=world.brokers {
        let rack = if id % 2 == 1 { "a" } else { "b" };
        let _written = write!(plan.cluster, "\n\n[[broker]]\nid = {id}\nrack = \"{rack}\"");
    }
    let command = match rng.below(4) {
        0 => lasting("broker kill rack:a", period),
        1 => lasting("broker pause rack:a", period),
        2 => lasting("link cut rack:a *", period),
        _ => (
            period.0,
            format!("broker restart {}", any_broker(rng, world)),
        ),
    };
    steps(&[], &[command])
}

/// Shrinks a broker's disk or heap below its contents. The broker may halt, so it is started again.
fn exhaustion(rng: &mut Random, world: &World, plan: &mut Plan, (from, to): Period) -> Episode {
    let broker = any_broker(rng, world);
    let command = if rng.chance(50) {
        set(
            &mut plan.cluster,
            "disk-size = \"1GB\"\ndisk-used = \"100MB\"",
        );
        "disk resize"
    } else {
        set(
            &mut plan.cluster,
            "heap-size = \"1GB\"\nheap-used = \"100MB\"",
        );
        "broker heap"
    };
    let size = rng.pick(&["100001kB", "105MB"]);
    let commands = [
        (from, format!("{command} {broker} {size}")),
        (to, format!("{command} {broker} 1GB")),
        (to + 1_000, format!("broker start {broker}")),
    ];
    steps(&[], &commands)
}

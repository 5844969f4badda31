//! Generates the random Java and librdkafka producers of a `kdrill swarm` scenario, with their
//! delivery guarantees and timeouts.

use super::{Batches, Client, ClientTraits, Lines, Producer, World, load};
use crate::app::swarm::plan::Part;
use crate::app::swarm::rng::Random;

/// One to three producers.
pub(super) fn generate(rng: &mut Random, world: &mut World) -> Vec<Part> {
    let count = rng.pick(&[1, 1, 2, 2, 3]);
    (1..=count)
        .map(|number| producer(rng, world, number))
        .collect()
}

fn producer(rng: &mut Random, world: &mut World, number: u64) -> Part {
    let client = if rng.chance(60) {
        Client::Java
    } else {
        Client::Librdkafka
    };
    let name = match client {
        Client::Java => format!("java-{number}"),
        Client::Librdkafka => format!("rdkafka-{number}"),
    };
    let mut lines = Lines::default();
    lines.push("[[producer]]");
    lines.text("name", &name);
    // Java clients before 2.5, and those with few retries, get no transactions: once a record is
    // lost, brokers reject everything they send until they are closed.
    let (batches, is_transactional) = match client {
        Client::Java => java(rng, &mut lines),
        Client::Librdkafka => rdkafka(rng, &mut lines),
    };
    let transactional_id = is_transactional.then(|| transactional_id(rng, world, number));
    let (of_loads, transaction_records) = match &transactional_id {
        Some(id) => in_transactions(rng, &mut lines, world, id),
        None => (Vec::new(), None),
    };
    if rng.chance(25) {
        lines.text("start", rng.pick(&["10ms", "700ms", "2s"]));
    }
    let traits = ClientTraits {
        client,
        batches,
        loads: rng.pick(&[1, 1, 1, 2]),
        transaction_records,
    };
    let mut threads = 0;
    for number in 0..traits.loads {
        threads += load::generate(rng, &mut lines, world, &traits);
        if number == 0 {
            for line in &of_loads {
                lines.push(line);
            }
        }
    }
    let part = lines.part(&name);
    world.producers.push(Producer {
        name,
        client,
        loads: traits.loads,
        is_simple: threads == 1 && transactional_id.is_none(),
        transactional_id,
    });
    part
}

/// Sometimes reuses another producer's transactional id, which makes one of the two a zombie.
fn transactional_id(rng: &mut Random, world: &World, number: u64) -> String {
    let mut known = world.producers.iter();
    let known = known.find_map(|producer| producer.transactional_id.clone());
    known
        .filter(|_| rng.chance(40))
        .unwrap_or_else(|| format!("txn-{number}"))
}

/// Configures transactions. Of two producers with one id, at most one restarts when it is fenced,
/// or they would fence each other forever.
fn in_transactions(
    rng: &mut Random,
    lines: &mut Lines,
    world: &World,
    id: &String,
) -> (Vec<String>, Option<u64>) {
    lines.text("config.transactional.id", id);
    let timeout = rng.pick(&[1_500, 4_000, 10_000]);
    lines.set("config.transaction.timeout.ms", timeout);
    let (ends, records) = match rng.below(5) {
        index @ 0..=2 => {
            let records = [1, 7, 60][index as usize];
            (format!("{{ records = {records} }}"), Some(records))
        }
        3 => ("{ every = \"100ms\" }".to_owned(), None),
        _ => ("{ every = \"900ms\" }".to_owned(), None),
    };
    let mut of_loads = vec![format!("transaction = {ends}")];
    let mut owners = world.producers.iter();
    let is_shared = owners.any(|producer| producer.transactional_id.as_ref() == Some(id));
    if !is_shared {
        let after = rng.pick(&["10ms", "700ms"]);
        of_loads.push(format!("on-fenced = {{ rebuild-after = \"{after}\" }}"));
    }
    (of_loads, records)
}

fn java(rng: &mut Random, lines: &mut Lines) -> (Batches, bool) {
    lines.text("client", "java");
    let versions = [
        "4.3", "4.3", "4.3", "4.0", "3.9", "3.5", "3.2", "2.8", "2.1",
    ];
    let version = rng.pick(&versions);
    lines.text("version", version);
    let is_idempotent = rng.chance(55);
    lines.set("config.enable.idempotence", is_idempotent);
    let acks = if is_idempotent {
        "all"
    } else {
        rng.pick(&["0", "1", "all", "all"])
    };
    lines.text("config.acks", acks);
    in_flight(rng, lines);
    let is_transactional = is_idempotent && version != "2.1" && rng.chance(45);
    if !is_transactional && rng.chance(15) {
        let least = u64::from(is_idempotent);
        lines.set("config.retries", rng.between(least, 3));
    }
    let request = rng.pick(&[1_000, 2_000, 4_000]);
    lines.set("config.request.timeout.ms", request);
    lines.set(
        "config.delivery.timeout.ms",
        rng.pick(&[5_000, 10_000, 20_000]),
    );
    lines.set("config.max.block.ms", rng.pick(&[300, 2_000, 5_000]));
    lines.set("config.linger.ms", rng.pick(&[0, 0, 5, 20, 100]));
    let batch_size = rng.pick(&[0, 400, 2_000, 16_384, 16_384]);
    lines.set("config.batch.size", batch_size);
    lines.set(
        "config.buffer.memory",
        rng.pick(&[65_536, 262_144, 33_554_432]),
    );
    if rng.chance(25) {
        lines.set("config.metadata.max.age.ms", rng.pick(&[1_000, 5_000]));
    }
    if rng.chance(20) {
        lines.set("config.retry.backoff.ms", rng.pick(&[0, 10, 1_000]));
    }
    // Kafka 2.1 has no `RoundRobinPartitioner`.
    if rng.chance(10) && version != "2.1" {
        let class = "org.apache.kafka.clients.producer.RoundRobinPartitioner";
        lines.text("config.partitioner.class", class);
    }
    compression(rng, lines);
    let batches = match batch_size {
        // Most values fill a batch of 400 bytes.
        0 | 400 => Batches::Single,
        _ => Batches::Deep,
    };
    (batches, is_transactional)
}

fn rdkafka(rng: &mut Random, lines: &mut Lines) -> (Batches, bool) {
    lines.text("client", "librdkafka");
    let is_idempotent = rng.chance(55);
    let is_transactional = is_idempotent && rng.chance(45);
    lines.set("config.enable.idempotence", is_idempotent);
    if is_idempotent {
        lines.text("config.acks", "all");
        if rng.chance(10) {
            lines.set("config.enable.gapless.guarantee", true);
        }
    } else {
        lines.text("config.acks", rng.pick(&["0", "1", "all", "all"]));
    }
    in_flight(rng, lines);
    if rng.chance(20) {
        let least = u64::from(is_idempotent);
        lines.set("config.retries", rng.between(least, 3));
    }
    lines.set("config.request.timeout.ms", rng.pick(&[1_000, 4_000]));
    timeouts(rng, lines, is_transactional);
    lines.set("config.linger.ms", rng.pick(&[0, 5, 50, 200]));
    let messages = rng.pick(&[20, 200, 100_000]);
    lines.set("config.queue.buffering.max.messages", messages);
    let batch_messages = rng.pick(&[1, 10, 10_000]);
    lines.set("config.batch.num.messages", batch_messages);
    lines.set("config.reconnect.backoff.max.ms", rng.pick(&[500, 2_000]));
    if rng.chance(25) {
        let refresh = rng.pick(&[1_000, 5_000]);
        lines.set("config.topic.metadata.refresh.interval.ms", refresh);
    }
    if rng.chance(30) {
        let partitioner = rng.pick(&["murmur2_random", "random", "consistent", "fnv1a_random"]);
        lines.text("config.partitioner", partitioner);
    }
    compression(rng, lines);
    let batches = match batch_messages {
        1 => Batches::Single,
        _ => Batches::Deep,
    };
    (batches, is_transactional)
}

/// librdkafka's request and message timeouts. With transactions, they default to and never exceed
/// the transaction timeout.
fn timeouts(rng: &mut Random, lines: &mut Lines, is_transactional: bool) {
    let (sockets, messages): (&[u64], &[u64]) = if is_transactional {
        (&[0, 1_000], &[0, 0, 1_000, 1_500])
    } else {
        (&[1_000, 2_000, 4_000], &[5_000, 10_000, 20_000])
    };
    let timeouts = [
        ("config.socket.timeout.ms", rng.pick(sockets)),
        ("config.message.timeout.ms", rng.pick(messages)),
    ];
    for (key, timeout) in timeouts.into_iter().filter(|(_, timeout)| *timeout > 0) {
        lines.set(key, timeout);
    }
}

fn in_flight(rng: &mut Random, lines: &mut Lines) {
    let in_flight = rng.pick(&[1, 1, 2, 3, 5, 5]);
    lines.set("config.max.in.flight.requests.per.connection", in_flight);
}

fn compression(rng: &mut Random, lines: &mut Lines) {
    if rng.chance(25) {
        let codec = rng.pick(&["gzip", "snappy", "lz4", "zstd"]);
        lines.text("config.compression.type", codec);
    }
}

#[cfg(test)]
mod tests {
    use crate::app::swarm::generate::draw;

    #[test]
    fn transactional_producers_are_generated_for_java_and_librdkafka() {
        let producers = (0..100).flat_map(|seed| draw(seed).producers);
        let transactional: Vec<_> = producers
            .filter(|part| part.toml.contains("config.transactional.id"))
            .map(|part| part.name)
            .collect();
        for client in ["java-", "rdkafka-"] {
            let own = transactional.iter().filter(|name| name.starts_with(client));
            assert!(own.count() > 5, "{client}: {transactional:?}");
        }
    }
}

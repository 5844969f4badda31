//! Generates a producer application's random load and error handling for a `kdrill swarm` scenario.

use super::{Batches, Client, ClientTraits, Lines, World};
use crate::app::swarm::rng::Random;

/// The maximum number of records in a load that awaits each record or has one per batch.
const SINGLY_MAX: u64 = 100;
/// The maximum number of transactions in a load, because each takes several round trips.
const TRANSACTIONS_MAX: u64 = 60;

/// Appends one `[[producer.load]]` that sends for at most ten seconds. Returns its thread count.
pub(super) fn generate(
    rng: &mut Random,
    lines: &mut Lines,
    world: &World,
    traits: &ClientTraits,
) -> u32 {
    lines.push("\n[[producer.load]]");
    lines.text("topic", &rng.choose(&world.topics).name);
    let rate = rng.pick(&[15, 40, 80, 150]);
    lines.set("rate", rate);
    let mut records = rate * rng.pick(&[1, 3, 6, 9]);
    if rng.chance(30) {
        lines.text("pacing", "open");
    }
    if rng.chance(30) {
        lines.text("arrival", "poisson");
    }
    let threads = if rng.chance(20) { 2 } else { 1 };
    if threads > 1 {
        lines.set("threads", threads);
    }
    key(rng, lines);
    lines.set("value", value(rng));
    let awaits = rng.below(10);
    match awaits {
        0 => lines.text("await", "each"),
        1 => lines.set("await", "{ every = 10 }"),
        _ => {}
    }
    if awaits == 0 || traits.batches == Batches::Single {
        // Sending one record at a time is slow.
        records = records.min(SINGLY_MAX);
    }
    if let Some(most) = traits.transaction_records {
        records = records.min(most * TRANSACTIONS_MAX);
    }
    lines.set("records", records);
    lines.text(
        "on-failed",
        rng.pick(&["count", "count", "resend", "spill"]),
    );
    end(rng, lines, (traits.client, traits.loads));
    threads
}

fn key(rng: &mut Random, lines: &mut Lines) {
    match rng.below(4) {
        0 => {}
        1 => lines.set("key", "{ cycle = 6, format = \"user-{n}\" }"),
        2 => lines.set("key", "{ uniform = 40, format = \"rider-{n}\" }"),
        _ => lines.set("key", "{ zipf = 1.1, count = 20, format = \"tenant-{n}\" }"),
    }
}

fn value(rng: &mut Random) -> String {
    match rng.below(6) {
        0 => "\"null\"".to_owned(),
        1 => "{ min = 10, max = 1500 }".to_owned(),
        _ => format!("{{ bytes = {} }}", rng.pick(&[10, 100, 400, 1_000])),
    }
}

/// Generates refusal handling, polling and shutdown. librdkafka is polled to the end so that every
/// outcome is known, and from another thread if a call can block on a full queue. A client shared
/// by several loads is never closed.
fn end(rng: &mut Random, lines: &mut Lines, (client, loads): (Client, u32)) {
    let refused = rng.below(6);
    let waits = client == Client::Librdkafka && refused == 3;
    match refused {
        0 => lines.text("on-refused", "spill"),
        1 => lines.set("on-refused", "{ pause = \"200ms\" }"),
        2 => lines.text("on-refused", "retry"),
        3 if waits => lines.text("on-refused", "block"),
        _ => lines.text("on-refused", "drop"),
    }
    match (client, rng.below(4)) {
        (Client::Librdkafka, 0) if !waits => {
            lines.set("poll", "{ every = 5 }");
            lines.text("at-end", "flush");
        }
        (Client::Librdkafka, 1) if !waits && loads == 1 => lines.text("at-end", "close"),
        (Client::Librdkafka, _) => lines.text("poll", "50ms"),
        (Client::Java, 0) => lines.text("at-end", "flush"),
        (Client::Java, 1) if loads == 1 => lines.text("at-end", "close"),
        (Client::Java, _) => {}
    }
}

//! Generates outages and bursts, and checks each proposed capacity against other seeds and against
//! the least value that a sweep finds.

use serde_json::Value;

use super::remedies::report;
use crate::support::sandbox::Sandbox;
use crate::support::tier::Tier;

/// For each client: its name, its buffer's key, and the bytes of that key's unit.
const CLIENTS: [(&str, &str, u64); 2] = [
    ("java", "buffer.memory", 1),
    ("librdkafka", "queue.buffering.max.kbytes", 1_024),
];
/// Records per second, and bytes per record.
const LOADS: [(u64, u64); 3] = [(200, 1_000), (500, 200), (50, 12_000)];
const BUFFER_BYTES: u64 = 256 << 10;
/// The keys that a fix sizes, as the ends of their paths.
const CAPACITIES: [&str; 4] = ["memory", "kbytes", "append-rate", "bandwidth"];

#[derive(Clone, Copy, Debug)]
enum Incident {
    /// The producer's links are cut for this many seconds.
    Outage(u64),
    /// This many times the rate for 2 s, over links that carry twice the usual load.
    Burst(u64),
    /// The same over disks that write twice the usual load, with a limit on latency.
    DiskBurst(u64),
    /// The links are cut for good, which no setting cures.
    Isolation,
}

const INCIDENTS: [Incident; 7] = [
    Incident::Outage(4),
    Incident::Burst(8),
    Incident::DiskBurst(6),
    Incident::Isolation,
    Incident::Outage(12),
    Incident::Burst(20),
    Incident::DiskBurst(15),
];

fn scenario(incident: Incident, client: (&str, &str, u64), (rate, bytes): (u64, u64)) -> String {
    let (client, key, unit) = client;
    let load = rate * bytes;
    let burst = |factor: u64| format!("rate app {} --for 2s", factor * rate);
    let small = format!("config.{key} = {}", BUFFER_BYTES / unit);
    let (command, limit, cluster, buffer) = match incident {
        Incident::Outage(seconds) => (
            format!("link cut app * --for {seconds}s"),
            "max-blocked = '100ms'",
            String::new(),
            small,
        ),
        Incident::Burst(factor) => (
            burst(factor),
            "max-blocked = '100ms'",
            format!(
                "link = [{{ between = ['app', '*'], bandwidth = '{}B/s' }}]",
                2 * load / 3
            ),
            small,
        ),
        Incident::DiskBurst(factor) => (
            burst(factor),
            "max-p99 = '500ms'",
            format!("cluster.append-rate = '{}B/s'", 2 * load),
            String::new(),
        ),
        Incident::Isolation => (
            "link cut app *".to_owned(),
            "max-blocked = '100ms'",
            String::new(),
            small,
        ),
    };

    format!(
        "scenario = {{ title = 'Generated', duration = '50s' }}
        cluster.brokers = 3
        {cluster}
        topic = [{{ name = 'rows', partitions = 6, replication-factor = 3 }}]
        timeline = [{{ at = '5s', do = '{command}' }}]
        expect = [{{ min-delivered = '100%' }}, {{ {limit} }}]
        [[producer]]
        name = 'app'
        client = '{client}'
        {buffer}
        load = [{{ topic = 'rows', rate = {rate}, value.bytes = {bytes}, key.uniform = 9000 }}]"
    )
}

fn sets(fix: &Value) -> Vec<&str> {
    let all = fix["set"].as_array().expect("a list").iter();
    all.map(|it| it.as_str().expect("text")).collect()
}

fn options(sets: &[&str]) -> String {
    shell_words::join(sets.iter().flat_map(|it| ["--set", it]))
}

fn holds(sandbox: &Sandbox, sets: &[&str], seed: u64) -> bool {
    let line = format!(
        "run run.toml -q --replay-budget 0 --seed {seed} {}",
        options(sets)
    );
    let output = sandbox.command(&line).output().expect("it runs");
    assert_ne!(output.status.code(), Some(2), "{line}");
    output.status.success()
}

/// Whether a sweep finds that less than half of a capacity is enough, beside the other settings.
fn is_oversized(sandbox: &Sandbox, sets: &[&str], capacity: &str) -> bool {
    let (path, value) = capacity.split_once('=').expect("an assignment");
    let digits = value.trim_end_matches(|it: char| !it.is_ascii_digit());
    let unit = &value[digits.len()..];
    let number: f64 = digits.parse().expect("a number");

    // The search has steps of 1/32 of the proposal, so the half is one of them.
    let step = number / 32.0;
    let [step, low, high] = [step, 8.0 * step, number].map(|it| match unit {
        "" => format!("{it:.0}"),
        _ => format!("{it}{unit}"),
    });
    let others: Vec<_> = sets.iter().copied().filter(|&it| it != capacity).collect();
    let line = format!(
        "sweep run.toml --seeds 1 --format json --find {path}={low}..{high}:{step} {}",
        options(&others)
    );
    let sweep = sandbox.run(&line, 0).json();
    let cell = &sweep["cells"][0];
    if cell["status"] == "holds-everywhere" {
        return true;
    }

    let boundary = &cell["boundary"];
    let least = boundary.as_f64().or_else(|| boundary.as_str().map(amount));
    2.0 * least.unwrap_or_else(|| panic!("{line}: {cell}")) < amount(value)
}

/// A plain number, or a rate in bytes per second.
fn amount(value: &str) -> f64 {
    let digits = value.trim_end_matches(|it: char| !it.is_ascii_digit());
    let factor = match &value[digits.len()..] {
        "" | "B/s" => 1.0,
        "kB/s" => 1e3,
        "MB/s" => 1e6,
        "kbit/s" => 1e3 / 8.0,
        "Mbit/s" => 1e6 / 8.0,
        _ => panic!("{value}"),
    };
    factor * digits.parse::<f64>().expect("a number")
}

fn check(tier: Tier) {
    let mut runs = Vec::new();
    for load in LOADS {
        for client in CLIENTS {
            runs.extend(INCIDENTS.map(|incident| (incident, client, load)));
        }
    }

    let sandbox = Sandbox::empty();
    let mut misses = Vec::new();
    for run @ (incident, client, load) in tier.select(runs, 16) {
        sandbox.write("run.toml", scenario(incident, client, load));
        let report = report(&sandbox, "run.toml");
        let fix = &report["problems"][0]["fix"];

        let is_sound = if let Incident::Isolation = incident {
            let trials = report["replays"]["problems"][0]["fixes"].as_array();
            let mut tried = trials.expect("a list").iter().flat_map(sets);
            fix.is_null() && !tried.any(|it| holds(&sandbox, &[it], 1))
        } else {
            let sets = if fix.is_null() { Vec::new() } else { sets(fix) };
            let is_capacity =
                |set: &&str| CAPACITIES.iter().any(|it| set.contains(&format!("{it}=")));
            let capacities: Vec<_> = sets.iter().copied().filter(is_capacity).collect();
            !capacities.is_empty()
                && (1..=3).all(|seed| holds(&sandbox, &sets, seed))
                && !capacities
                    .iter()
                    .any(|it| is_oversized(&sandbox, &sets, it))
        };
        if !is_sound {
            misses.push(format!("{run:?}: {}", report["answer"]));
        }
    }
    assert!(misses.is_empty(), "{}", misses.join("\n"));
}

#[test]
fn a_sampled_capacity_works_on_three_seeds_and_is_at_most_twice_the_least() {
    check(Tier::Sample);
}

mod slow {
    use super::*;

    #[test]
    #[ignore = "39 runs, each with a search"]
    fn every_remaining_capacity_works_on_three_seeds_and_is_at_most_twice_the_least() {
        check(Tier::Rest);
    }
}

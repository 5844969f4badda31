//! Seeded property tests of a report's answer. Routine work gets no fix, one harmful fault is the
//! first cause, and neither depends on how the scenario is written.

use serde_json::Value;

use super::remedies::report;
use crate::support::sandbox::Sandbox;
use crate::support::tier::Tier;

const CLIENTS: [&str; 2] = [
    "client = 'java'",
    "client = 'librdkafka'\nconfig.enable.idempotence = true",
];
const ID: &str = "config.transactional.id = 'one'";
const SOURCE: &str =
    "source = { topic = 'inbox', group = 'copy', config.auto.offset.reset = 'earliest' }";
const COMMITS: &str = "transaction = { every = '500ms' }";
/// More keys of the producer, and the keys of its load.
const APPLICATIONS: [[&[&str]; 2]; 6] = [
    [&[], &["rate = 100"]],
    [&[], &["rate = 10", "await = 'each'"]],
    [&[ID], &["rate = 100", COMMITS]],
    [&[ID], &["rate = 100", COMMITS, "pacing = 'open'"]],
    [&[], &["rate = 2000", SOURCE]],
    [&[ID], &["rate = 2000", SOURCE, COMMITS]],
];
/// Commands that are given 8 s apart.
const ROUTINES: [&[&str]; 5] = [
    &[],
    &["broker restart 1", "broker restart 2", "broker restart 3"],
    &[
        "broker stop 2 --for 3s",
        "kafka-leader-election.sh --election-type preferred --all-topic-partitions",
    ],
    &["deploy APP linger.ms=10"],
    &["rate feed 400", "rate feed 50"],
];
/// Each with the command that ends it. Broker 1 has leaders even after a rolling restart.
const FAULTS: [[&str; 2]; 7] = [
    ["broker kill 1", "broker start 1"],
    ["broker pause 1", "broker resume 1"],
    ["broker slow 1 3s", "broker slow 1 0s"],
    ["disk slow 1 1KB/s", "disk heal 1"],
    ["link cut APP *", "link heal APP *"],
    ["link refuse APP *", "link heal APP *"],
    ["link delay APP * 2s", "link heal APP *"],
];
const FAULT_SECOND: usize = 45;
const FAULT_SECONDS: usize = 15;
pub const RUNS: usize = CLIENTS.len() * APPLICATIONS.len() * ROUTINES.len();

#[derive(Clone)]
struct Run {
    seed: usize,
    name: &'static str,
    producers: Vec<String>,
    timeline: Vec<String>,
}

fn producer(name: &str, keys: &str, topic: &str, load: &str) -> String {
    format!("[[producer]]\nname = '{name}'\n{keys}\n[[producer.load]]\ntopic = '{topic}'\n{load}\n")
}

impl Run {
    /// The seeds below [`RUNS`] give every combination.
    fn healthy(seed: usize) -> Self {
        let [keys, load] = APPLICATIONS[seed % APPLICATIONS.len()].map(|it| it.join("\n"));
        let client = CLIENTS[seed / (RUNS / CLIENTS.len()) % CLIENTS.len()];
        let keyed = "key = { uniform = 5000 }";
        let load = if load.contains(SOURCE) {
            load
        } else {
            format!("{load}\n{keyed}")
        };
        let mut run = Self {
            seed,
            name: "shop",
            producers: vec![
                producer("APP", &format!("{client}\n{keys}"), "orders", &load),
                producer("feed", "", "inbox", &format!("rate = 50\n{keyed}")),
            ],
            timeline: Vec::new(),
        };
        for (index, line) in ROUTINES[seed % ROUTINES.len()].iter().enumerate() {
            run = run.with(10 + 8 * index, line);
        }
        run
    }

    fn with(mut self, second: usize, line: &str) -> Self {
        self.timeline
            .push(format!("{{ at = '{second}s', do = '{line}' }}"));
        self
    }

    fn scenario(&self) -> String {
        let topics = ["orders", "inbox", "audit"]
            .map(|name| format!("{{ name = '{name}', partitions = 6, replication-factor = 3 }}"));
        let text = format!(
            "scenario = {{ title = 'Generated', duration = '80s', seed = {} }}\n\
             cluster = {{ brokers = 3, config.min.insync.replicas = 2 }}\n\
             consumer = [{{ group = 'mail', topic = 'orders', isolation = 'read_committed' }}]\n\
             topic = [{}]\ntimeline = [{}]\n{}",
            self.seed,
            topics.join(", "),
            self.timeline.join(", "),
            self.producers.concat(),
        );
        text.replace("APP", self.name)
    }

    fn report(&self) -> Value {
        let sandbox = Sandbox::empty();
        sandbox.write("run.toml", self.scenario());
        let report = report(&sandbox, "run.toml");
        assert!(report["answer"].is_object(), "{report}");
        report
    }

    /// The remedies of the first fix, or the answer if the first cause is not the fault.
    fn remedies(&self) -> Result<Value, String> {
        let report = self.report();
        let first = &report["replays"]["problems"][0];
        let mut causes = first["causes"].as_array().into_iter().flatten();
        let why = report["answer"]["why"].to_string();
        if causes.any(|it| it["seconds"] == FAULT_SECOND as f64)
            && why.contains(&format!("` at {FAULT_SECOND}.0 s"))
        {
            return Ok(first["fixes"][0]["remedies"][0].clone());
        }
        Err(report["answer"].to_string())
    }
}

pub fn healthy_scenario(seed: usize) -> String {
    Run::healthy(seed).scenario()
}

/// Reports every seed that fails.
fn check(tier: Tier, stride: usize, property: fn(usize) -> Result<(), String>) {
    let seeds = tier.select(0..RUNS, stride).into_iter();
    let miss = |seed| Some(format!("seed {seed}: {}", property(seed).err()?));
    let misses: Vec<_> = seeds.filter_map(miss).collect();
    assert!(misses.is_empty(), "{}", misses.join("\n"));
}

fn has_no_problem(seed: usize) -> Result<(), String> {
    let report = Run::healthy(seed).report();
    let mut findings = report["replays"]["problems"]
        .as_array()
        .expect("a list")
        .iter();
    let answer = report["answer"].to_string();
    let says_so = answer.contains("No change is needed") || answer.contains("Nothing needs fixing");
    if says_so && findings.all(|it| it["role"] != "problem") {
        return Ok(());
    }
    Err(answer)
}

fn keeps_its_cause_and_remedy(seed: usize) -> Result<(), String> {
    let [fault, repair] = FAULTS[seed % FAULTS.len()];
    let run = Run::healthy(seed).with(FAULT_SECOND, &format!("{fault} --for {FAULT_SECONDS}s"));
    let expected = run.remedies()?;
    let respelled = Run::healthy(seed)
        .with(FAULT_SECOND, fault)
        .with(FAULT_SECOND + FAULT_SECONDS, repair);
    let mut rewritten = run.with(40, "topic config audit retention.ms=3600000");
    rewritten.name = "billing";
    rewritten
        .producers
        .push(producer("admin", "", "audit", "rate = 2"));
    rewritten.producers.reverse();
    for (name, other) in [("respelled", respelled), ("rewritten", rewritten)] {
        let found = other.remedies()?;
        if found != expected {
            return Err(format!("{name}: {found} instead of {expected}"));
        }
    }
    Ok(())
}

#[test]
fn sampled_routine_work_gets_no_fix() {
    check(Tier::Sample, 7, has_no_problem);
}

#[test]
fn a_sampled_fault_has_one_cause_and_remedy_however_it_is_written() {
    check(Tier::Sample, 17, keeps_its_cause_and_remedy);
}

mod slow {
    use super::*;

    #[test]
    #[ignore = "every client, application and routine"]
    fn all_routine_work_gets_no_fix() {
        check(Tier::Rest, 7, has_no_problem);
    }

    #[test]
    #[ignore = "168 runs with their replays"]
    fn every_fault_has_one_cause_and_remedy_however_it_is_written() {
        check(Tier::Rest, 17, keeps_its_cause_and_remedy);
    }
}

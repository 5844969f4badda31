//! Seeded property tests of problems: three services get independent commands, and the report
//! names exactly those that cause a problem in a run of their own.

use serde_json::Value;

use super::remedies::report;
use crate::support::sandbox::Sandbox;
use crate::support::tier::Tier;

const SERVICES: [&str; 3] = ["shop", "billing", "mailer"];
/// Commands that affect only the service `APP` and its topic of that name, each with its repair.
/// Only the first service has records above 50,000 bytes, so only it can suffer from the last one.
const COMMANDS: [[&str; 2]; 8] = [
    ["link cut APP *", "link heal APP *"],
    [
        "topic config APP max.message.bytes=200",
        "kafka-configs.sh --alter --topic APP --delete-config max.message.bytes",
    ],
    [
        "kafka-configs.sh --alter --entity-type clients --entity-name APP \
         --add-config producer_byte_rate=1000",
        "kafka-configs.sh --alter --entity-type clients --entity-name APP \
         --delete-config producer_byte_rate",
    ],
    ["deploy APP max.request.size=200", "rollback APP"],
    [
        "topic config APP min.insync.replicas=2",
        "topic config APP retention.ms=7200000",
    ],
    ["link delay APP * 2ms", "link heal APP *"],
    ["deploy APP linger.ms=10", "rollback APP"],
    [
        "broker config * message.max.bytes=50000",
        "broker config * message.max.bytes=1048588",
    ],
];
const REPAIR_AFTER_SECONDS: usize = 17;
/// The first service gets any command, and each other one any but the last.
const RUNS: usize = COMMANDS.len() * (COMMANDS.len() - 1) * (COMMANDS.len() - 1);

/// A command for one service. No two commands or repairs of a run have the same time.
#[derive(Clone, Copy)]
struct Incident {
    service: &'static str,
    commands: [&'static str; 2],
    second: usize,
    is_repaired: bool,
}

fn incidents(seed: usize) -> Vec<Incident> {
    let first = seed % COMMANDS.len();
    let rest = seed / COMMANDS.len();
    let kinds = [
        first,
        rest % (COMMANDS.len() - 1),
        rest / (COMMANDS.len() - 1),
    ];

    let incident = |index: usize| Incident {
        service: SERVICES[index],
        commands: COMMANDS[kinds[index]],
        second: 5 + 3 * ((index + seed) % SERVICES.len()),
        is_repaired: (seed / 3 + index).is_multiple_of(2),
    };
    (0..SERVICES.len()).map(incident).collect()
}

fn scenario(seed: usize, incidents: &[Incident]) -> String {
    let mut tables = vec![format!(
        "scenario = {{ title = 'Generated', duration = '45s', seed = {seed} }}\n\
         cluster = {{ brokers = 3 }}"
    )];

    for (index, name) in SERVICES.iter().enumerate() {
        let bytes = if index == 0 { 60_000 } else { 500 };
        let rate = 20 + 30 * ((seed + index) % 3);
        tables.push(format!(
            "[[topic]]\nname = '{name}'\npartitions = 3\nreplication-factor = 3\n\
             [[producer]]\nname = '{name}'\n\
             config = {{ client.id = '{name}', request.timeout.ms = 2000, \
             delivery.timeout.ms = 5000 }}\n\
             load = [{{ topic = '{name}', rate = {rate}, value.bytes = {bytes}, \
             key.uniform = 5000 }}]"
        ));
    }

    for incident in incidents {
        let seconds = [incident.second, incident.second + REPAIR_AFTER_SECONDS];
        let steps = seconds.iter().zip(incident.commands);
        for (second, line) in steps.take(1 + usize::from(incident.is_repaired)) {
            let line = line.replace("APP", incident.service);
            tables.push(format!("[[timeline]]\nat = '{second}s'\ndo = '{line}'"));
        }
    }
    tables.join("\n")
}

fn problems(scenario: &str, options: &str) -> Vec<Value> {
    let sandbox = Sandbox::empty();
    sandbox.write("run.toml", scenario);
    let report = report(&sandbox, &format!("run.toml {options}"));
    report["problems"].as_array().expect("a list").clone()
}

/// The times of a problem's causes.
fn causes(problem: &Value) -> Vec<f64> {
    let all = problem["causes"].as_array().expect("a list").iter();
    all.map(|it| it["seconds"].as_f64().expect("a time"))
        .collect()
}

/// Describes the difference between the problems and the commands that are harmful alone.
fn miss(seed: usize) -> Option<String> {
    let incidents = incidents(seed);
    let is_harmful =
        |it: &&Incident| !problems(&scenario(seed, &[**it]), "--replay-budget 0").is_empty();
    let harmful = incidents.iter().filter(is_harmful);
    let mut expected: Vec<_> = harmful.map(|it| vec![it.second as f64]).collect();

    let problems = problems(&scenario(seed, &incidents), "");
    let mut named: Vec<_> = problems.iter().map(causes).collect();

    for list in [&mut expected, &mut named] {
        list.sort_by(|a, b| a.partial_cmp(b).expect("times"));
    }
    (named != expected).then(|| format!("seed {seed}: {named:?} instead of {expected:?}"))
}

fn check(tier: Tier) {
    // 5 shares no factor with the numbers of commands, so every pair of commands occurs.
    let seeds = tier.select((0..RUNS).step_by(5), 17).into_iter();
    let misses: Vec<_> = seeds.filter_map(miss).collect();
    assert!(misses.is_empty(), "{}", misses.join("\n"));
}

#[test]
fn sampled_independent_faults_are_one_problem_each_and_no_repair_is_named() {
    check(Tier::Sample);
}

#[test]
fn a_crash_gets_the_same_fix_with_and_without_a_record_in_flight() {
    let scenario = Sandbox::of("answers").read("dead-transaction.toml");
    let mut abandons = Vec::new();

    for millis in [0, 3, 7, 13, 21] {
        let problems = problems(&scenario, &format!("--set timeline.1.at=11.{millis:03}s"));
        let [problem] = &problems[..] else {
            panic!("{millis} ms: {problems:#?}");
        };
        let set = problem["fix"]["set"].to_string();
        assert!(set.contains("transaction.timeout.ms=10000"), "{problem:#}");
        assert_eq!(problem["fix"]["verdict"], "helps");
        abandons.push(problem["harms"].to_string().contains("abandoned"));
    }
    assert!(abandons.contains(&true) && abandons.contains(&false));
}

mod slow {
    #[test]
    #[ignore = "74 runs, each with its replays and its three commands alone"]
    fn independent_faults_are_one_problem_each_and_no_repair_is_named() {
        super::check(super::Tier::Rest);
    }
}

//! A burst offers the same records as the same rates written as steps of the load, whatever happens
//! to its producer meanwhile.

use rand::Rng;
use rand_pcg::Pcg64Mcg;

use crate::support::sandbox::Sandbox;
use crate::support::tier::Tier;

const SECONDS: u32 = 30;
const ACTIONS: [&str; 6] = [
    "producer crash shop",
    "producer restart shop",
    "producer clone shop",
    "deploy shop linger.ms=9",
    "rollback shop",
    "deploy shop rate=70",
];

/// `steps` is the load's `rate`, and each command follows its time in milliseconds.
fn offered(steps: &str, commands: &[(u32, String)]) -> u64 {
    let mut commands = commands.to_vec();
    commands.sort();
    let entry = |(at, line): &(u32, String)| format!("{{ at = '{at}ms', do = '{line}' }}");
    let timeline: Vec<_> = commands.iter().map(entry).collect();
    let text = format!(
        "scenario.duration = '{SECONDS}s'
         cluster.brokers = 1
         topic = [{{ name = 'orders' }}]
         producer = [{{ name = 'shop', load = [{{ topic = 'orders', rate = {steps} }}] }}]
         timeline = [{}]",
        timeline.join(", ")
    );
    let sandbox = Sandbox::empty();
    sandbox.write("s.toml", text);
    let report = sandbox
        .run("s.toml --format json --replay-budget 0", 0)
        .json();
    let offered = &report["summary"]["delivery"]["records_offered"];
    offered.as_u64().expect("a count")
}

fn check(tier: Tier) {
    for seed in tier.select(0..300_u64, 12) {
        let mut draws = Pcg64Mcg::new(u128::from(seed + 1) * 0x9e37_79b9_7f4a_7c15);
        let mut below = |bound: u32| draws.next_u32() % bound;
        let usual = 20 + below(30);
        let mut burst = || {
            let from = 2 + below(12);
            (from, from + 2 + below(10), [0, 150, 400][below(3) as usize])
        };
        let mut bursts = vec![burst(), burst()];
        bursts.sort_unstable();
        bursts.dedup_by_key(|it| it.0);

        let rate_at = |second| {
            let newest = bursts.iter().rfind(|it| (it.0..it.1).contains(&second));
            newest.map_or(usual, |it| it.2)
        };
        let changes = (0..SECONDS).filter(|&it| it == 0 || rate_at(it) != rate_at(it - 1));
        let steps = changes.map(|it| format!("{{ from = '{it}s', rate = {} }}", rate_at(it)));
        let steps = format!("[{}]", steps.collect::<Vec<_>>().join(", "));

        // A clone or a new rate would carry steps of which no command has told yet.
        let known = bursts[bursts.len() - 1].0 * 1_000;
        let mut commands = Vec::new();
        let mut has_release = false;
        for number in 0..4 {
            let at = 500 + number * 6_000 + below(6) * 1_000;
            let line = ACTIONS[below(6) as usize];
            let needs_bursts = line.contains("clone") || line.contains("rate=");
            if (known < at || !needs_bursts) && (has_release || !line.starts_with("rollback")) {
                has_release |= line.starts_with("deploy");
                commands.push((at, line.to_owned()));
            }
        }

        let as_steps = offered(&steps, &commands);
        let burst = |&(from, to, rate)| {
            (
                from * 1_000,
                format!("rate shop {rate} --for {}s", to - from),
            )
        };
        commands.extend(bursts.iter().map(burst));
        let as_bursts = offered(&usual.to_string(), &commands);
        // Each start of a burst or of a process can shift a record or two. One second of a wrong
        // rate is at least 20.
        let difference = as_bursts.abs_diff(as_steps);
        assert!(
            difference <= 12,
            "seed {seed}: {as_bursts} for {as_steps}, {commands:?}"
        );
    }
}

#[test]
fn a_burst_offers_the_records_of_the_same_steps() {
    check(Tier::Sample);
}

#[test]
fn a_lasting_rate_outlasts_a_burst_of_the_same_rate() {
    let commands = [
        (5_000, "rate shop 100 --for 10s"),
        (10_000, "rate shop 100"),
    ];
    let records = offered("10", &commands.map(|(at, line)| (at, line.to_owned())));
    assert!(records.abs_diff(10 * 5 + 100 * 25) <= 3, "{records}");
}

#[test]
fn a_burst_outlasts_the_rollback_of_an_earlier_rate() {
    let commands = [
        (5_000, "deploy shop rate=20"),
        (10_000, "rate shop 100 --for 10s"),
        (15_000, "rollback shop"),
    ];
    let records = offered("10", &commands.map(|(at, line)| (at, line.to_owned())));
    assert!(
        records.abs_diff(10 * 5 + 20 * 5 + 100 * 10 + 10 * 10) <= 6,
        "{records}"
    );
}

#[test]
fn a_ramp_goes_on_after_a_burst() {
    let ramp = "[{ rate = 10 }, { from = '10s', rate = 210, ramp = '20s' }]";
    let records = offered(ramp, &[(5_000, "rate shop 50 --for 15s".to_owned())]);
    // From 20 s on, the rate rises from 110 to 210.
    assert!(
        records.abs_diff(10 * 5 + 50 * 15 + 160 * 10) <= 4,
        "{records}"
    );
}

mod slow {
    use super::*;

    #[test]
    #[ignore = "275 pairs of runs"]
    fn more_bursts_offer_the_records_of_the_same_steps() {
        check(Tier::Rest);
    }
}

//! Properties of the measurements that need no expected value. Each changes one thing about a
//! generated run or a library scenario, and compares the two reports.

use rand::{Rng, SeedableRng};
use rand_pcg::Pcg64Mcg;
use regex::Regex;
use serde_json::Value;

use super::{
    LIBRDKAFKA, SYNCHRONOUS, Shop, TRANSACTIONAL, has_problem, json, list, number, printed,
    verdicts,
};
use crate::support::sandbox::Sandbox;
use crate::support::tier::Tier;

/// Seven applications and eight faults have no common divisor, so 56 seeds have every pair.
const SEEDS: u64 = 56;
const STRIDE: usize = 11;
/// A rate, the keys of the producer, and those of its load.
const APPLICATIONS: [(u32, &str, &str); 7] = [
    (10, "config.linger.ms = 5", SYNCHRONOUS),
    (100, "config.linger.ms = 5", TRANSACTIONAL),
    (100, IMPATIENT, "key.uniform = 500"),
    (100, LIBRDKAFKA, "key.uniform = 500"),
    (100, SMALL_BUFFER, "pacing = 'open', on-refused = 'retry'"),
    (100, LIBRDKAFKA, TRANSACTIONAL),
    (100, "config.buffer.memory = 65536", "key.uniform = 500"),
];
const IMPATIENT: &str = "config.delivery.timeout.ms = 3000, config.request.timeout.ms = 2000";
const SMALL_BUFFER: &str = "config.buffer.memory = 100000, config.max.block.ms = 100";
const FAULTS: [&str; 8] = [
    "broker pause 2 --for 4s",
    "link delay shop * 400ms --for 4s",
    "link cut shop * --for 8s",
    "consumer pause mail --for 14s",
    "producer pause shop --for 3s",
    "link limit shop * 2KB/s",
    "broker restart 1",
    "broker slow 3 300ms --for 20s",
];
const LIMITS: [&str; 6] = [
    "min-delivered = '99%'",
    "min-delivered = '99%', from = '33s'",
    "max-p99 = '500ms'",
    "max-blocked = '1s'",
    "max-blocked = '1s', from = '12s', to = '17s'",
    "max-lag = 1200",
];
/// It never holds.
const UNRELATED: &str = "metric = 'ledger.records-acked', below = 1";

fn random(seed: u64, below: u32) -> u32 {
    Pcg64Mcg::seed_from_u64(seed).next_u32() % below
}

fn generated(seed: u64) -> Shop {
    let (rate, client, load) = APPLICATIONS[seed as usize % APPLICATIONS.len()];
    let mut shop = Shop::new(rate).client(client).load(load);
    shop.scenario = format!("seed = {seed}");
    let at = 10_000 + random(seed, 10_000);
    shop.group("members = 2")
        .at(at, FAULTS[seed as usize % FAULTS.len()])
}

fn limited(seed: u64) -> Shop {
    LIMITS
        .iter()
        .fold(generated(seed), |shop, it| shop.expect(it))
}

/// Every figure of a summary, without marks and texts. An expectation on keys makes a run track
/// them, so those figures are left out.
fn figures(report: &Value) -> Vec<(String, Value)> {
    let rows = report["summary"].as_object().expect("rows").values();
    let fields = rows.flat_map(|it| it.as_object().expect("a row").clone());
    let left_out = ["mark", "text", "split_keys", "out_of_order_reads"];
    fields
        .filter(|(key, _)| !left_out.contains(&key.as_str()))
        .collect()
}

fn check_expectations(tier: Tier) {
    for seed in tier.select(0..SEEDS, STRIDE) {
        let bare = generated(seed).measured();
        let with_limits = limited(seed).measured();
        let with_failure = limited(seed).expect(UNRELATED).measured();

        assert_eq!(figures(&bare), figures(&with_limits), "seed {seed}");
        assert_eq!(figures(&bare), figures(&with_failure), "seed {seed}");
        let expected = [verdicts(&with_limits), vec![Some(false)]].concat();
        assert_eq!(verdicts(&with_failure), expected, "seed {seed}");
    }
}

fn check_timing(tier: Tier) {
    for seed in tier.select(0..SEEDS, STRIDE) {
        let mut later = generated(seed);
        later.timeline[0].0 += 10;
        let reports = [generated(seed), later].map(|it| it.measured());

        let [first, second] = reports
            .each_ref()
            .map(|it| number(&it["summary"]["delivery"]["delivered_share"]));
        assert!(
            (first - second).abs() <= 0.01,
            "seed {seed}: {first}, {second}"
        );
        assert_eq!(
            has_problem(&reports[0]),
            has_problem(&reports[1]),
            "seed {seed}"
        );
    }
}

fn check_scale(tier: Tier) {
    // Each with whether it leaves a partition unread for much more or less than 10 s.
    let faults = [
        ("consumer crash mail/2", true),
        ("consumer pause mail/1 --for 6s", false),
        ("consumer pause mail/1 --for 14s", true),
        ("consumer close mail/2", false),
        ("link cut mail 2 --for 20s", true),
        ("consumer pause mail --for 8s", false),
        ("consumer restart mail/1", true),
    ];
    for seed in tier.select(0..28, 9) {
        let (fault, is_stall) = faults[seed as usize % faults.len()];
        let members = 2 + random(seed, 4);
        for rate in [30, 300] {
            let mut shop = Shop::new(rate)
                .load("key.uniform = 5000")
                .group(&format!("members = {members}, rate = {}", 2 * rate))
                .at(15_000 + random(seed, 5_000), fault);
            shop.seconds = 100;
            assert_eq!(
                has_problem(&shop.measured()),
                is_stall,
                "seed {seed} at {rate}/s"
            );
        }
    }
}

fn check_samples(tier: Tier) {
    for seed in tier.select(0..SEEDS, STRIDE) {
        let usual = verdicts(&limited(seed).measured());
        for sample in ["20ms", "1500ms", "10s"] {
            let mut shop = limited(seed);
            shop.scenario = format!("seed = {seed}, sample = '{sample}'");
            let report = shop.measured();

            for (expected, usual) in list(&report["expectations"]).iter().zip(&usual) {
                let observed = expected["observed"].as_str().expect("text");
                let is_kept = match expected["held"].as_bool() {
                    None => observed.contains("; but "),
                    held => held == *usual,
                };
                assert!(is_kept, "seed {seed}, {sample}: {expected}");
            }
        }
    }
}

fn check_neighbours(tier: Tier) {
    // A fault of a broker would harm the neighbour too.
    let is_own = |&seed: &u64| !generated(seed).timeline[0].1.starts_with("broker");
    for seed in tier.select((0..SEEDS).filter(is_own), STRIDE) {
        let alone = limited(seed);
        let mut shared = limited(seed);
        shared.has_neighbour = true;
        let [alone, shared] = [alone, shared].map(|it| it.report());

        assert_eq!(verdicts(&alone), verdicts(&shared), "seed {seed}");
        let fix = |it: &Value| it["problems"][0]["fix"]["remedies"].clone();
        assert_eq!(fix(&alone), fix(&shared), "seed {seed}");

        // The neighbour's requests shift the timing, which may move the share by a point.
        let alone = number(&alone["summary"]["delivery"]["delivered_share"]);
        let shared = number(&shared["summary"]["delivery"]["delivered_share_min"]);
        assert!(
            (alone - shared).abs() <= 0.01,
            "seed {seed}: {alone}, {shared}"
        );
    }
}

/// Asserts that the live summary's totals, as far as they fit, are those of the report.
fn assert_same_totals(screen: &str, report: &Value, context: &str) {
    // A lane's text runs from its label to the next label.
    let lane = |label: &str| {
        let rows = screen.lines().filter_map(|it| it.split('│').nth(1));
        let mut rows = rows.skip_while(|it| !it.starts_with(&format!(" {label} ")));
        let first = rows.next()?;
        let more = rows.next().filter(|it| it.starts_with("  "));
        Some(format!("{first} {}", more.unwrap_or_default()))
    };
    let summary = &report["summary"];
    let delivery = format!(" {}", summary["delivery"]["text"].as_str().expect("a row"));

    let harmed = lane("harmed").unwrap_or_else(|| panic!("{context}: {screen}"));
    let totals = Regex::new(r"[\d,]*\d (lost|failed|never sent|refused|duplicated|reordered)");
    let totals = totals.expect("a pattern");
    for total in totals.find_iter(&harmed).map(|it| it.as_str()) {
        let is_reported = delivery.contains(&format!(" {total}"));
        assert!(is_reported, "{context}: {total} in{delivery}");
    }
    assert_eq!(
        totals.is_match(&harmed),
        totals.is_match(&delivery),
        "{context}: {harmed} and{delivery}"
    );
    if let Some((before, _)) = harmed.split_once("% delivered") {
        let share = before.rsplit(' ').next().expect("a share");
        assert!(
            delivery.contains(&format!(" {share}%")),
            "{context}: {harmed} and{delivery}"
        );
    }

    if let Some(unread) = lane("unread").filter(|it| !it.contains("unreadable")) {
        // The reported lag also has the records that were read, but not yet committed.
        let unread = unread.split_whitespace().nth(2).expect("a count");
        let unread: f64 = unread.replace(',', "").parse().expect("a number");
        assert!(unread <= number(&summary["consumers"]["lag"]), "{context}");
    }
}

fn check_dashboard(tier: Tier) {
    for seed in tier.select(0..SEEDS, STRIDE) {
        let shop = generated(seed);
        let screen = shop.printed("shot FILE --size 200x60 --format txt");
        assert_same_totals(&screen, &shop.measured(), &format!("seed {seed}"));
    }
}

fn check_library(tier: Tier) {
    let sandbox = Sandbox::empty();
    for name in tier.select(kdrill::scenario::library::names(), 37) {
        let report = |sets| {
            let line = format!("run {name} --format json --replay-budget 0 {sets}");
            json(&printed(&sandbox, &line))
        };
        let without = report("--set expect=[] --set narration=[]");
        assert_eq!(figures(&report("")), figures(&without), "{name}");
    }
}

#[test]
fn an_expectation_changes_no_measurement_and_no_other_verdict() {
    check_expectations(Tier::Sample);
    check_library(Tier::Sample);
}

#[test]
fn a_fault_10_ms_later_does_the_same_harm() {
    check_timing(Tier::Sample);
}

#[test]
fn a_stall_of_a_group_is_judged_alike_at_ten_times_the_traffic() {
    check_scale(Tier::Sample);
}

#[test]
fn the_sample_interval_changes_no_verdict_of_a_limit() {
    check_samples(Tier::Sample);
}

#[test]
fn a_healthy_neighbour_changes_neither_the_figures_nor_the_fix() {
    check_neighbours(Tier::Sample);
}

#[test]
fn the_dashboard_ends_with_the_totals_of_the_report() {
    check_dashboard(Tier::Sample);
}

mod slow {
    use super::*;

    #[test]
    #[ignore = "the rest of the grid"]
    fn expectations_change_no_other_generated_run() {
        check_expectations(Tier::Rest);
    }

    #[test]
    #[ignore = "the rest of the grid"]
    fn expectations_change_no_other_library_scenario() {
        check_library(Tier::Rest);
    }

    #[test]
    #[ignore = "the rest of the grid"]
    fn every_other_fault_does_the_same_harm_10_ms_later() {
        check_timing(Tier::Rest);
    }

    #[test]
    #[ignore = "the rest of the grid"]
    fn every_other_stall_is_judged_alike_at_ten_times_the_traffic() {
        check_scale(Tier::Rest);
    }

    #[test]
    #[ignore = "the rest of the grid"]
    fn the_sample_interval_changes_no_other_verdict() {
        check_samples(Tier::Rest);
    }

    #[test]
    #[ignore = "the rest of the grid"]
    fn a_healthy_neighbour_changes_no_other_run() {
        check_neighbours(Tier::Rest);
    }

    #[test]
    #[ignore = "the rest of the grid"]
    fn every_other_dashboard_ends_with_the_totals_of_its_report() {
        check_dashboard(Tier::Rest);
    }
}

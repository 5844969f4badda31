//! Tests root-cause diagnosis without replays, as `w` shows it, on generated runs with one harmful
//! fault and one harmless decoy.
//!
//! The reports' totals, not the diagnosis, decide which fault is which: the plan harms no record
//! without faults or with the decoy alone, and does with the other fault.

use std::collections::BTreeSet;

use kdrill::app::swarm::{Episode, Plan, draw};
use serde_json::Value;

use super::{TOTALS, assert_complete, chain, diagnoses};
use crate::support::sandbox::Sandbox;

/// Runs a plan with each of these sets of faults.
fn reports(sandbox: &Sandbox, plan: &Plan, faults: &[Vec<&Episode>]) -> Vec<Value> {
    let mut line = "run --format json --replay-budget 0 base.toml".to_owned();
    for (index, episodes) in faults.iter().enumerate() {
        let plan = Plan {
            episodes: episodes.iter().copied().cloned().collect(),
            ..plan.clone()
        };
        sandbox.write(
            &format!("{index}.toml"),
            plan.toml("Which fault did the harm?", ""),
        );
        line = format!("{line} {index}.toml");
    }
    // `base.toml` makes the output a list even for one plan.
    let mut all = sandbox.run(&line, 0).json();
    all["runs"].as_array_mut().expect("a list").split_off(1)
}

fn is_harmed(report: &Value) -> bool {
    TOTALS.iter().any(|(_, total)| report["totals"][total] != 0)
}

fn times(episode: &Episode) -> BTreeSet<u64> {
    episode.steps.iter().map(|step| step.at_ms).collect()
}

/// A case whose first chain does not end at the harmful fault.
struct Miss {
    seed: u64,
    description: String,
}

/// For each case of a seed: a miss unless the first chain ends at a command of
/// the harmful fault.
fn cases(sandbox: &Sandbox, seed: u64) -> Vec<Result<(), Miss>> {
    let plan = draw(seed);
    if plan.episodes.len() < 2 || is_harmed(&reports(sandbox, &plan, &[Vec::new()])[0]) {
        return Vec::new();
    }
    let singles: Vec<_> = plan.episodes.iter().map(|it| vec![it]).collect();
    let alone = plan.episodes.iter().zip(reports(sandbox, &plan, &singles));
    let (harmful, decoys): (Vec<_>, Vec<_>) = alone.partition(|it| is_harmed(&it.1));
    let pairs = harmful.iter().zip(decoys.iter().cycle());
    let pairs: Vec<_> = pairs.map(|(fault, decoy)| vec![fault.0, decoy.0]).collect();
    if pairs.is_empty() {
        return Vec::new();
    }
    let together = pairs.iter().zip(reports(sandbox, &plan, &pairs));
    let judge = |(pair, report): (&Vec<&Episode>, Value)| {
        assert_complete(&report);
        let first = &diagnoses(&report)[0];
        let root = first["chain"]
            .as_array()
            .expect("a list")
            .last()
            .expect("a link")["seconds"]
            .as_f64();
        let at = root.map(|seconds| (seconds * 1e3).round() as u64);
        let own = &times(pair[0]) - &times(pair[1]);
        if at.is_some_and(|at| own.contains(&at)) {
            return Ok(());
        }
        let lines = |it: &Episode| {
            it.steps
                .iter()
                .map(|it| format!("{} {}", it.at_ms, it.line))
                .collect::<Vec<_>>()
        };
        let description = format!(
            "seed {seed}: {:?}, decoy {:?}\n{}",
            lines(pair[0]),
            lines(pair[1]),
            chain(first)
        );
        Err(Miss { seed, description })
    };
    together.filter(|it| is_harmed(&it.1)).map(judge).collect()
}

/// The misses among `count` cases, half from even and half from odd seeds.
fn misses(count: usize) -> Vec<Miss> {
    let half = |first: u64| {
        let sandbox = Sandbox::of("warnings");
        let all = (first..).step_by(2).flat_map(|seed| cases(&sandbox, seed));
        all.take(count / 2)
            .filter_map(Result::err)
            .collect::<Vec<_>>()
    };
    std::thread::scope(|scope| {
        let odd = scope.spawn(|| half(10_001));
        let mut all = half(10_000);
        all.extend(odd.join().expect("no panic"));
        all
    })
}

fn describe(misses: &[Miss]) -> String {
    let descriptions: Vec<_> = misses.iter().map(|it| it.description.as_str()).collect();
    descriptions.join("\n\n")
}

/// Asserts that exactly these seeds miss. After an improvement, take its seed off the list.
fn assert_misses(count: usize, known: &[u64]) {
    let misses = misses(count);
    let mut seeds: Vec<_> = misses.iter().map(|it| it.seed).collect();
    seeds.sort_unstable();
    assert_eq!(seeds, known, "{}", describe(&misses));
}

#[test]
fn a_sample_of_diagnoses_names_the_harmful_fault_except_in_known_seeds() {
    assert_misses(4, &[]);
}

mod slow {
    use super::*;

    #[test]
    #[ignore = "about 1,400 runs"]
    fn a_large_sample_of_diagnoses_names_the_harmful_fault_except_in_known_seeds() {
        // In 10,138, the chain ends at the load. In 10,563, the decoy's crash abandons the records
        // that the harmful fault holds up. In 10,566, one record fails by chance, 5 s after the
        // fault has ended, and the report's replays say so.
        assert_misses(200, &[10_138, 10_563, 10_566]);
    }

    #[test]
    #[ignore = "about 7,000 runs"]
    fn the_diagnosis_names_the_harmful_fault_in_950_of_1000_runs() {
        let misses = misses(1_000);
        println!("{}\n\n{} misses", describe(&misses), misses.len());
        assert!(misses.len() <= 50);
    }
}

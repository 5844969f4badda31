//! Tests the simulator's invariants on random clusters, clients, loads and faults.
//!
//! `kdrill swarm --runs N --seed S` runs the same checks on more seeds.

use std::fs;
use std::path::Path;
use std::sync::Mutex;
use std::sync::atomic::{AtomicU64, Ordering};
use std::thread;

use kdrill::app::swarm::{self, Verdict};

use crate::support::written;

/// The number of runs, with seeds from 1.
const RUNS: u64 = 200;
/// The number of worker threads.
const JOBS: usize = 4;

fn judged() -> Vec<(u64, Verdict)> {
    let next = AtomicU64::new(1);
    let verdicts = Mutex::new(Vec::new());
    thread::scope(|scope| {
        for _ in 0..JOBS {
            scope.spawn(|| {
                loop {
                    let seed = next.fetch_add(1, Ordering::Relaxed);
                    if seed > RUNS {
                        return;
                    }
                    let verdict = swarm::judge_plan(&swarm::draw(seed));
                    if let Ok(mut verdicts) = verdicts.lock() {
                        verdicts.push((seed, verdict));
                    }
                }
            });
        }
    });
    verdicts.into_inner().unwrap_or_default()
}

/// Minimized runs that each exposed a different bug.
#[test]
fn regression_scenarios_satisfy_the_invariants() {
    let folder = Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/golden/swarm");
    let files = fs::read_dir(folder).unwrap();
    let mut names: Vec<_> = files.map(|file| file.unwrap().path()).collect();
    names.sort();
    assert!(names.len() >= 5);
    for path in names {
        let text = fs::read_to_string(&path).unwrap();
        let (verdict, _) = swarm::judge_run(&written(&text).config, swarm::Ending::Open);
        assert_eq!(verdict.broken, [], "{}", path.display());
    }
}

#[test]
fn generated_runs_satisfy_the_invariants() {
    let verdicts = judged();
    assert_eq!(verdicts.len() as u64, RUNS);
    let broken: Vec<String> = verdicts
        .iter()
        .flat_map(|(seed, verdict)| {
            let replay = format!("replay: kdrill swarm --runs 1 --seed {seed}");
            let lines = verdict.broken.iter();
            lines.map(move |broken| format!("seed {seed}: {broken}\n  {replay}"))
        })
        .collect();
    assert!(broken.is_empty(), "{}", broken.join("\n"));
    // Runs without faults would satisfy every invariant.
    let sum = |what: &str| {
        let fates = verdicts.iter().flat_map(|(_, verdict)| &verdict.fates);
        let counts = fates.filter(|(known, _)| *known == what);
        counts.map(|(_, count)| count).sum::<u64>()
    };
    for what in [
        "acknowledged",
        "acknowledged and lost",
        "failed",
        "failed but present",
        "copies too many",
        "refused",
    ] {
        assert!(sum(what) > 0, "no record of {RUNS} runs is {what}");
    }
}

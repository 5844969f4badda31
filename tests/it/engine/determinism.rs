//! Tests determinism: the same scenario, seed and commands give the same digest, however the run is
//! sliced, rewound or driven.

use std::sync::OnceLock;

use crate::support::tier::Tier;
use crate::support::{embedded, run_to_end};
use kdrill::session::{Memory, Session};
use kdrill::sim::time::{SimSpan, SimTime};

const NAMES: [&str; 4] = ["full-buffer", "dead-leader", "no-metadata", "slow-intake"];

/// The digest of an uninterrupted run of one of [`NAMES`].
fn whole(name: &str) -> u64 {
    static DIGESTS: [OnceLock<u64>; NAMES.len()] = [const { OnceLock::new() }; NAMES.len()];
    let index = NAMES.iter().position(|known| *known == name);
    *DIGESTS[index.expect("a listed name")].get_or_init(|| run_to_end(embedded(name)).digest())
}

fn check_repeated_runs(tier: Tier) {
    for name in tier.select(NAMES, NAMES.len()) {
        assert_eq!(whole(name), run_to_end(embedded(name)).digest(), "{name}");
    }
}

#[test]
fn the_same_seed_twice_gives_the_same_digest() {
    check_repeated_runs(Tier::Sample);
}

fn check_small_steps(tier: Tier) {
    for name in tier.select(NAMES, NAMES.len()) {
        let mut sliced = Session::open(embedded(name), Memory::Snapshots);
        let mut target = SimTime::ZERO;
        while target < sliced.end() {
            target += SimSpan::from_nanos(1_234_567_891);
            let _ = sliced.advance_to(target, 777);
        }
        while !sliced.is_over() {
            let _ = sliced.advance_to(sliced.end(), u64::MAX);
        }
        assert_eq!(whole(name), sliced.digest(), "{name}");
    }
}

#[test]
fn running_in_small_steps_with_snapshots_gives_the_same_digest() {
    check_small_steps(Tier::Sample);
}

#[test]
fn a_typed_command_gives_the_same_digest_as_a_timeline_command_at_that_time() {
    let mut typed = Session::open(
        crate::support::written(&without_timeline()),
        Memory::Snapshots,
    );
    let _ = typed.advance_to(SimTime::from_seconds(60), u64::MAX);
    typed
        .command("link cut trips *")
        .expect("a command that the engine has");
    while !typed.is_over() {
        let _ = typed.advance_to(typed.end(), u64::MAX);
    }
    assert_eq!(whole("full-buffer"), typed.digest());
}

fn without_timeline() -> String {
    let text = embedded("full-buffer").text.clone();
    text.replace(
        "[[timeline]]\nat = \"60s\"\ndo = \"link cut trips *\"\n",
        "",
    )
}

#[test]
fn rewinding_and_running_to_the_end_gives_the_same_digest() {
    let mut session = Session::open(embedded("dead-leader"), Memory::Snapshots);
    let _ = session.advance_to(SimTime::from_seconds(100), u64::MAX);
    session.rewind_to(SimTime::from_seconds(33));
    while !session.is_over() {
        let _ = session.advance_to(session.end(), u64::MAX);
    }
    assert_eq!(whole("dead-leader"), session.digest());
}

mod slow {
    use super::*;

    #[test]
    #[ignore = "three more lessons"]
    fn the_same_seed_twice_gives_the_same_digest_in_more_lessons() {
        check_repeated_runs(Tier::Rest);
    }

    #[test]
    #[ignore = "three more lessons"]
    fn running_in_small_steps_with_snapshots_gives_the_same_digest_in_more_lessons() {
        check_small_steps(Tier::Rest);
    }
}

//! The conformance test suite: compares the simulation with recordings of real Kafka clients and
//! brokers.
//!
//! `conformance/run` records them into `tests/golden/real`. Every recorded case is either compared
//! here or listed in [`not_yet_modelled::NOT_YET_MODELLED`], where it may stay only while it has no
//! passing comparison. The tables of `conformance/results.md` are generated from the same
//! comparisons: `KDRILL_UPDATE=1 cargo test --test conformance` rewrites them.

mod acks_matrix;
mod acls_tool;
mod addresses;
mod client_tools;
mod comparison;
mod config_keys;
mod connections;
mod dead_leader;
mod dead_leader_live;
mod disks;
mod exceptions;
mod exporter;
mod failover;
mod full_buffer;
mod full_buffer_live;
mod golden;
mod incident;
mod java_config;
mod keys;
mod keys_command;
mod keys_rdkafka;
mod known_misses;
mod linger;
mod log_lines;
mod lost_follower;
mod not_yet_modelled;
mod old_brokers;
mod partitions_added;
mod player;
mod protocol;
mod rdkafka_config;
mod rdkafka_queue;
mod retries;
mod retries_live;
mod retries_moved;
mod retries_reset;
mod retry_order;
mod sampled;
mod scenarios;
mod security;
mod sequences;
mod sizes;
mod sizes_compressed;
mod slow_link;
mod static_members;
mod sticky;
mod sticky_live;
mod table;
mod threads;
mod throughput;
mod tool_refusals;
mod tools;
mod tools_groups;
mod trace;
mod transactions;
mod transactions_hanging;
mod transactions_live;

use std::collections::BTreeSet;
use std::fmt::Write;
use std::sync::LazyLock;

use comparison::Comparison;
use not_yet_modelled::{NOT_YET_MODELLED, matches};

/// The comparison function of each probe.
const COMPARED: [fn() -> Vec<Comparison>; 46] = [
    acks_matrix::compare,
    acls_tool::compare,
    addresses::compare,
    client_tools::compare,
    client_tools::compare_flags,
    config_keys::compare,
    connections::compare,
    dead_leader::compare,
    dead_leader_live::compare,
    disks::compare,
    exporter::compare,
    failover::compare,
    full_buffer::compare,
    full_buffer_live::compare,
    java_config::compare,
    keys::compare,
    keys_rdkafka::compare,
    linger::compare,
    log_lines::compare,
    lost_follower::compare,
    old_brokers::compare,
    partitions_added::compare,
    rdkafka_config::compare,
    rdkafka_queue::compare,
    retries::compare,
    retries_live::compare,
    retries_moved::compare,
    retries_reset::compare,
    retry_order::compare,
    scenarios::compare,
    security::compare,
    sequences::compare,
    sizes::compare,
    sizes_compressed::compare,
    slow_link::compare,
    static_members::compare,
    sticky::compare,
    sticky_live::compare,
    threads::compare,
    throughput::compare,
    tool_refusals::compare,
    tools::compare,
    tools_groups::compare,
    transactions::compare,
    transactions_hanging::compare,
    transactions_live::compare,
];

static COMPARISONS: LazyLock<Vec<Comparison>> = LazyLock::new(|| {
    let compared = std::thread::scope(|scope| {
        let running: Vec<_> = COMPARED
            .iter()
            .map(|compare| scope.spawn(compare))
            .collect();
        let finished = running.into_iter().map(std::thread::ScopedJoinHandle::join);
        finished.collect::<Result<Vec<_>, _>>()
    });
    compared.expect("comparing does not panic").concat()
});

fn is_listed(case: &str) -> bool {
    NOT_YET_MODELLED.iter().any(|entry| matches(entry, case))
}

#[test]
fn every_modelled_case_agrees_with_its_recording() {
    let mut report = String::new();
    for comparison in COMPARISONS
        .iter()
        .filter(|comparison| !is_listed(&comparison.case))
    {
        for figure in comparison.differences() {
            if known_misses::contains(&comparison.case, &figure.name) {
                continue;
            }
            let _written = writeln!(
                report,
                "{} {}: real {}, simulated {} ({}), allowed {:?}",
                comparison.case,
                figure.name,
                figure.real,
                figure.simulated,
                figure.difference(),
                figure.tolerance,
            );
        }
    }
    assert!(report.is_empty(), "\n{report}");
}

#[test]
fn every_recorded_case_is_compared_or_listed_as_not_yet_modelled() {
    let compared: BTreeSet<_> = COMPARISONS.iter().map(|c| c.case.as_str()).collect();
    let mut forgotten = Vec::new();
    // The protocol's cases have a test of their own, which compares all of them.
    for golden in golden::all()
        .iter()
        .filter(|it| it.probe != protocol::PROBE)
    {
        let paths = golden.cases.keys().map(|case| golden.path(case));
        forgotten
            .extend(paths.filter(|path| !compared.contains(path.as_str()) && !is_listed(path)));
    }
    assert!(
        forgotten.is_empty(),
        "neither compared nor listed: {forgotten:#?}"
    );
}

#[test]
fn no_case_that_agrees_is_listed_as_not_yet_modelled() {
    let agrees: Vec<_> = COMPARISONS
        .iter()
        .filter(|comparison| comparison.holds() && is_listed(&comparison.case))
        .map(|comparison| &comparison.case)
        .collect();
    assert!(agrees.is_empty(), "take these off the list: {agrees:#?}");
}

#[test]
fn every_not_yet_modelled_entry_names_a_recorded_case() {
    let recorded: Vec<_> = golden::all()
        .iter()
        .flat_map(|golden| {
            golden
                .cases
                .keys()
                .map(|case| golden.path(case))
                .collect::<Vec<_>>()
        })
        .collect();
    for entry in NOT_YET_MODELLED {
        assert!(
            recorded.iter().any(|case| matches(entry, case)),
            "{entry} was never recorded"
        );
    }
}

#[test]
fn every_comparison_names_a_recorded_case_and_no_case_is_compared_twice() {
    let mut seen = BTreeSet::new();
    for comparison in COMPARISONS.iter() {
        let (probe, case) = comparison.case.split_once('/').expect("probe/case");
        assert!(
            golden::of(probe).cases.contains_key(case),
            "{}",
            comparison.case
        );
        assert!(
            seen.insert(&comparison.case),
            "{} is compared twice",
            comparison.case
        );
    }
}

#[test]
fn the_table_of_the_documentation_is_current() {
    table::assert_current(&COMPARISONS);
}

#[test]
fn no_tolerance_accepts_zero() {
    for comparison in COMPARISONS.iter() {
        for figure in &comparison.figures {
            assert!(!figure.accepts_zero(), "{}: {figure:?}", comparison.case);
        }
    }
}

#[test]
fn every_known_miss_still_misses() {
    for (case, name) in known_misses::KNOWN_MISSES
        .iter()
        .flat_map(|(_, misses)| *misses)
    {
        let mut misses = COMPARISONS
            .iter()
            .filter(|c| c.case == *case)
            .flat_map(Comparison::differences);
        assert!(
            misses.any(|figure| figure.name == *name),
            "remove from KNOWN_MISSES: {case}, {name}"
        );
    }
}

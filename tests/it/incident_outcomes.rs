//! Which responses win the library's incidents in practice mode: released scripts keep their
//! results, safe fixes win, and unsafe or partial ones lose.

use std::sync::Arc;

use kdrill::headless::rehearse::{load_rehearsal, open_rehearsal, play};
use kdrill::rehearsal::{Verdict, script};
use kdrill::scenario::Source;
use kdrill::session::{Memory, Session};

const RELEASED: &str = include_str!("../fixtures/incidents/released-scripts.toml");

fn is_won_by(mut session: Session, lines: &str) -> bool {
    play(&mut session, &script::parse(lines).expect("a script")).expect("valid commands");
    matches!(session.verdict(), Verdict::Won { .. })
}

fn wins(name: &str, lines: &str) -> bool {
    let loaded = open_rehearsal(&Source::Embedded(name.to_owned()), None).expect("an incident");
    is_won_by(Session::open(loaded, Memory::ForwardsOnly), lines)
}

/// A script that enters the commands 10 s after the page.
fn after_page(commands: &[&str]) -> String {
    let lines = commands.iter().map(|it| format!("at page+10s {it}"));
    lines.collect::<Vec<_>>().join("\n")
}

#[test]
fn released_scripts_keep_their_results() {
    let incidents: toml::Table = RELEASED.parse().unwrap();
    assert_eq!(incidents.len(), 12);
    for (name, scripts) in &incidents {
        for (key, expected) in [("solution", true), ("trap", false)] {
            let lines = scripts[key].as_array().unwrap().iter();
            let lines: Vec<_> = lines.map(|it| it.as_str().unwrap()).collect();
            assert_eq!(wins(name, &lines.join("\n")), expected, "{name}: {key}");
        }
    }
}

#[test]
fn an_incident_pages_through_the_released_loader() {
    let scenario = load_rehearsal(&Source::Embedded("rejected-writes".to_owned()), None).unwrap();
    let session = Session::with_memory(Arc::new(scenario), Memory::ForwardsOnly);
    assert!(is_won_by(session, "at page+10s broker start 1"));
}

#[test]
fn a_fix_before_the_producer_starts_prevents_the_incident() {
    let fix = "at 1s set producer web-python partitioner=murmur2_random";
    assert!(wins("two-addresses", fix));
    let fix = "at 1s deploy replica-2 transactional.id=fares-2";
    assert!(wins("fighting-replicas", fix));
}

#[test]
fn safe_fixes_other_than_the_solution_win() {
    let quota = "kafka-configs.sh --alter --entity-type clients --add-config";
    let fixes = [
        (
            "frozen-settlement",
            "kafka-transactions.sh forceTerminateTransaction --transactionalId fares-1",
        ),
        ("fighting-replicas", "producer crash replica-1"),
        ("late-cache", "producer crash backfill"),
        ("one-lagging-reader", "deploy acme rate=500"),
        (
            "slow-reports",
            &format!("{quota} producer_byte_rate=100000000 --entity-name reports"),
        ),
        ("two-addresses", "deploy web-python partitioner=murmur2"),
    ];
    for (name, fix) in fixes {
        assert!(wins(name, &after_page(&[fix])), "{name}: {fix}");
    }
}

#[test]
fn no_incident_is_won_with_a_broker_left_dead() {
    let responses: [(&str, &[&str]); 5] = [
        ("dark-brokers", &["broker start 3"]),
        ("dark-brokers", &["broker start 3", "broker start 1"]),
        ("rejected-writes", &["broker kill 2", "broker start 2"]),
        (
            "frozen-settlement",
            &["producer restart fares-1", "broker stop 1"],
        ),
        (
            "double-orders",
            &["deploy shop enable.idempotence=true", "broker stop 1"],
        ),
    ];
    for (name, commands) in responses {
        assert!(!wins(name, &after_page(commands)), "{name}: {commands:?}");
    }
}

#[test]
fn hiding_the_symptom_loses() {
    let responses = [
        ("double-orders", "deploy shop rate=0"),
        (
            "frozen-settlement",
            "deploy settlement isolation.level=read_uncommitted",
        ),
        (
            "stuck-payroll",
            "deploy payroll isolation.level=read_uncommitted",
        ),
        (
            "two-addresses",
            "deploy web-python partitioner=fnv1a_random",
        ),
    ];
    for (name, command) in responses {
        assert!(!wins(name, &after_page(&[command])), "{name}: {command}");
    }
}

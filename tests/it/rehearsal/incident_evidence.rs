//! Tests that library incidents with the same first alert can be told apart by logs, metrics and
//! tools, and that they accept safe fixes other than their solution.

use kdrill::app::placement::open_rehearsal;
use kdrill::scenario::Source;
use kdrill::session::{Memory, Session};
use kdrill::sim::time::SimSpan;

use crate::support::sandbox::Sandbox;

/// An incident, its first page, a command, and what that prints in no other incident of the page.
const EVIDENCE: [[&str; 4]; 8] = [
    [
        "missing-replica",
        REPLICAS,
        "logs all",
        "No space left on device",
    ],
    [
        "thin-replicas",
        REPLICAS,
        "logs all",
        "Unable to send a heartbeat",
    ],
    ["falling-brokers", REPLICAS, "logs 3", "OutOfMemoryError"],
    [
        "failed-checkouts",
        ERRORS,
        "logs all",
        "SaslAuthenticationException",
    ],
    [
        "failed-invoices",
        ERRORS,
        "logs all",
        "is Denied operation = WRITE",
    ],
    [
        "failed-shipments",
        ERRORS,
        "logs all",
        "node 3 (localhost/127.0.0.1:9092)",
    ],
    ["late-alarms", SLOW, "logs all", "due to request timeout"],
    [
        "slow-receipts",
        SLOW,
        "logs all",
        "Closing the Kafka producer",
    ],
];
const REPLICAS: &str = "UnderReplicatedPartitions";
const ERRORS: &str = "ProducerErrors";
const SLOW: &str = "ProducerSlow";

/// An incident within a second after its first page, and that alert's name.
fn paged(name: &str) -> (Session, String) {
    let loaded =
        open_rehearsal(&Source::Embedded(name.to_owned()), None, &[]).expect("an incident");
    let mut session = Session::open(loaded, Memory::ForwardsOnly);
    while !session.is_over() {
        let _ = session.advance_to(session.now() + SimSpan::from_seconds(1), u64::MAX);
        let rehearsal = session.rehearsal().expect("a rehearsal");
        if let Some(page) = rehearsal.pages().first() {
            let alert = rehearsal.playbook().alerts[page.alert].name.clone();
            return (session, alert);
        }
    }
    panic!("{name} does not page");
}

#[test]
fn the_logs_tell_incidents_with_the_same_page_apart() {
    for [name, page, ..] in EVIDENCE {
        let (mut session, alert) = paged(name);
        assert_eq!(alert, page, "{name}");
        for [other, _, command, text] in EVIDENCE.iter().filter(|it| it[1] == page) {
            let output = session.command(command).unwrap();
            assert_eq!(output.contains(text), *other == name, "{name}: {text}");
        }
    }
}

/// Plays commands in operator mode, each some seconds after the page. Exit code 0 is a win.
fn play(name: &str, commands: &[(u32, &str)], code: i32) {
    let sandbox = Sandbox::of("import");
    let line = |(seconds, command): &(u32, &str)| format!("at page+{seconds}s {command}\n");
    sandbox.write("script.txt", commands.iter().map(line).collect::<String>());
    let command = format!("rehearse {name} --mode operator --script script.txt");
    sandbox.run(&command, code);
}

#[test]
fn expiring_producer_ids_wins_falling_brokers_without_more_heap() {
    let commands = [
        (10, "escalate application"),
        (10, "broker config * producer.id.expiration.ms=150000"),
        (340, "broker start 3"),
    ];
    play("falling-brokers", &commands, 0);
}

mod slow {
    use super::*;

    #[test]
    #[ignore = "five long plays"]
    fn the_owning_team_can_fix_it_five_minutes_after_the_page() {
        for (name, team) in [
            ("failed-checkouts", "security"),
            ("failed-invoices", "security"),
            ("late-alarms", "network"),
            ("slow-receipts", "application"),
        ] {
            play(name, &[(300, &format!("escalate {team}"))], 0);
        }
        let start = [(300, "escalate storage"), (430, "broker start 2")];
        play("missing-replica", &start, 0);
    }

    #[test]
    #[ignore = "three more plays"]
    fn hiding_the_symptom_does_not_win() {
        play("failed-shipments", &[(10, "broker stop 3")], 1);
        play("failed-invoices", &[(10, "producer crash billing")], 1);
        play("slow-receipts", &[(10, "deploy till rate=10")], 1);
    }
}

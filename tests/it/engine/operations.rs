//! Tests the commands that go on acting after they are given: a rolling restart and a burst.

use kdrill::session::{Memory, Session};
use kdrill::sim::fact::BrokerState;
use kdrill::sim::ids::BrokerIndex;

use crate::support::sandbox::Sandbox;
use crate::support::{assert_kept, open_text, rejection, run_text, seconds};

/// `app` sends 100 records/s, which need two in-sync replicas. Each command has its second.
fn scenario(brokers: u16, duration: u64, timeline: &[(u64, &str)]) -> String {
    let entries = timeline
        .iter()
        .map(|(at, line)| format!("{{ at = '{at}s', do = '{line}' }}"));
    format!(
        "scenario = {{ title = 'Operations', duration = '{duration}s' }}
        cluster = {{ brokers = {brokers}, config.min.insync.replicas = 2 }}
        topic = [{{ name = 'rows', partitions = {brokers}, replication-factor = 3 }}]
        producer = [{{ name = 'app', load = [{{ topic = 'rows', rate = 100, value.bytes = 100 }}] }}]
        expect = [{{ min-delivered = '100%' }}, {{ max-p99 = '1s' }}]
        timeline = [{}]",
        entries.collect::<Vec<_>>().join(", ")
    )
}

/// Runs a session to its end, and returns the brokers in the order in which they went down.
fn outages(session: &mut Session, brokers: u16) -> Vec<u16> {
    let mut order = Vec::new();
    for tick in 1.. {
        let _ = session.advance_to(seconds(f64::from(tick) / 10.0), u64::MAX);
        let state = |id: u16| session.simulation().broker(BrokerIndex(id - 1)).state;
        let down: Vec<_> = (1..=brokers)
            .filter(|&id| state(id) != BrokerState::Running)
            .collect();
        assert!(down.len() <= 1, "{down:?} at {tick}");
        order.extend(down);
        if session.is_over() {
            break;
        }
    }
    order.dedup();
    order
}

#[test]
fn a_roll_restarts_each_broker_in_turn_without_harm() {
    for (brokers, target, order) in [
        (3, "*", vec![1, 2, 3]),
        (12, "*", (1..=12).collect()),
        (5, "2,4", vec![2, 4]),
    ] {
        let line = format!("broker restart {target} --roll");
        let text = scenario(brokers, 20 * u64::from(brokers), &[(2, &line)]);
        assert_eq!(
            outages(&mut open_text(&text, Memory::ForwardsOnly), brokers),
            order
        );
        assert_kept(&run_text(&text));
    }
}

#[test]
fn a_roll_waits_for_a_follower_that_is_out_of_sync() {
    let mut timeline = vec![(1, "link cut 3 1"), (50, "broker restart 2,3 --roll")];
    let mut session = open_text(&scenario(3, 80, &timeline), Memory::ForwardsOnly);
    assert!(outages(&mut session, 3).is_empty());
    let sandbox = Sandbox::empty();
    sandbox.write("run.toml", scenario(3, 80, &timeline));
    let report = sandbox.run("run run.toml --format json", 1).json();
    let result = report["answer"]["result"].to_string();
    assert!(result.contains("2 brokers still to restart"), "{result}");

    timeline.push((60, "link heal 3 1"));
    let mut session = open_text(&scenario(3, 120, &timeline), Memory::ForwardsOnly);
    assert_eq!(outages(&mut session, 3), [2, 3]);
}

#[test]
fn a_burst_outlasts_a_restart() {
    let timeline = [(2, "rate app 1000 --for 10s"), (4, "producer restart app")];
    let sandbox = Sandbox::empty();
    sandbox.write("run.toml", scenario(3, 20, &timeline));
    let line = "run run.toml --format json --set expect=[]";
    let totals = &sandbox.run(line, 0).json()["totals"];
    let sent = totals["records_sent"].as_u64().expect("a count");
    // The new process starts within a second, or 1,000 records.
    let due = 100 * 10 + 1_000 * 10;
    assert!((due - 1_000..=due).contains(&sent), "{sent}");
}

#[test]
fn the_queue_of_an_open_load_is_sent_after_its_burst() {
    // The host carries a third of the burst, and drains the rest in under 10 s.
    let narrow =
        "--set pacing=open --set producer.app.host-bandwidth=300kB/s --set buffer.memory=131072";
    for timeline in [
        &[(2, "rate app 8000 --for 3s")][..],
        &[(2, "rate app 8000"), (5, "rate app 100")],
    ] {
        let sandbox = Sandbox::empty();
        sandbox.write("run.toml", scenario(3, 30, timeline));
        let line = format!("run run.toml --format json --replay-budget 0 {narrow} --set expect=[]");
        let totals = &sandbox.run(&line, 0).json()["totals"];
        let sent = totals["records_sent"].as_u64().expect("a count");
        assert!(
            sent.abs_diff(100 * 27 + 8_000 * 3) <= 5,
            "{timeline:?}: {sent}"
        );
    }
}

#[test]
fn a_guessed_command_for_a_roll_leads_to_the_real_one() {
    for line in ["broker roll *", "broker rolling-restart"] {
        let message = rejection(&scenario(3, 20, &[(1, line)]));
        assert!(message.contains("`broker restart * --roll`"), "{message}");
    }
}

#[test]
fn a_burst_returns_to_the_rate_that_would_be_in_force_without_it() {
    let burst = (5, "rate app 1000 --for 4s");
    // Each sum is that of the rates times their seconds, over 20 s.
    for (timeline, records) in [
        (&[burst][..], 100 * 16 + 1_000 * 4),
        (&[(2, "rate app 10"), burst], 100 * 2 + 10 * 14 + 1_000 * 4),
        (&[burst, (7, "rate app 10")], 100 * 5 + 1_000 * 2 + 10 * 13),
        (&[burst, (6, "rate app 0 --for 1s")], 100 * 16 + 1_000 * 3),
        (
            &[burst, (7, "rate app 500 --for 6s")],
            100 * 12 + 1_000 * 2 + 500 * 6,
        ),
    ] {
        let sandbox = Sandbox::empty();
        sandbox.write("run.toml", scenario(3, 20, timeline));
        let report = sandbox.run("run run.toml --format json", 0).json();
        let sent = report["totals"]["records_sent"].as_u64().expect("a count");
        // The start and each of up to four changes of the rate can shift one record.
        assert!(sent.abs_diff(records) <= 5, "{timeline:?}: {sent}");
    }
}

#[test]
fn an_unfinished_roll_suggests_a_run_that_completes_it() {
    let sandbox = Sandbox::empty();
    sandbox.write(
        "run.toml",
        scenario(20, 30, &[(10, "broker restart * --roll")]),
    );
    let result = |options: &str| {
        let line = format!("run run.toml --format json --set expect=[] {options}");
        sandbox.run(&line, 0).json()["answer"]["result"].to_string()
    };

    let short = result("");
    assert!(short.contains("still to restart"), "{short}");
    let option = short.split('`').find(|it| it.starts_with("--until"));
    let long = result(option.expect("a longer run"));
    assert!(!long.contains("still to restart"), "{long}");
}

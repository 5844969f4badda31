//! Tests naming brokers by their roles, at the prompt and in the timeline of a simulated run.

use kdrill::command::complete;
use kdrill::scenario::{self, Overrides, Source};
use kdrill::session::{Memory, Session};

use crate::support::{open_text, rejection, run_text, seconds};

/// Broker 2 leads `orders-0`, and broker 3 is next. `solo-0` is on broker 1 alone.
const SHOP: &str = r#"
[scenario]
format = 1
title = "Shop"
duration = "40s"
[cluster]
brokers = 3
[[topic]]
name = "orders"
partitions = 1
replicas = [[2, 3, 1]]
[[topic]]
name = "solo"
partitions = 1
replicas = [[1]]
[[producer]]
name = "shop"
load = [{ topic = "orders", rate = 20 }]
[[consumer]]
group = "billing"
topic = "orders"
"#;

fn with_timeline(steps: &[(u32, &str)]) -> String {
    let step = |(at, line): &(u32, &str)| format!("[[timeline]]\nat = '{at}s'\ndo = '{line}'\n");
    SHOP.to_owned() + &steps.iter().map(step).collect::<String>()
}

fn advance(session: &mut Session, to: f64) {
    let _reached = session.advance_to(seconds(to), u64::MAX);
}

#[test]
fn a_timeline_role_resolves_to_the_broker_that_holds_it_when_the_step_runs() {
    let by_role = with_timeline(&[
        (1, "link cut leader:orders-0 followers:orders-0 --for 1s"),
        (3, "broker kill leader:orders-0 --for 15s"),
        (25, "broker pause leader:orders-0"),
        (25, "broker resume 3"),
    ]);
    let by_id = with_timeline(&[
        (1, "link cut 2 3,1 --for 1s"),
        (3, "broker kill 2 --for 15s"),
        (25, "broker pause 3"),
        (25, "broker resume 3"),
    ]);
    assert_eq!(run_text(&by_role).digest(), run_text(&by_id).digest());
    assert_ne!(run_text(&by_role).digest(), run_text(SHOP).digest());
}

#[test]
fn a_run_with_roles_is_the_same_after_a_rewind_and_when_it_is_saved() {
    let text = with_timeline(&[(3, "broker kill leader:orders-0 --for 15s")]);
    let mut session = open_text(&text, Memory::Snapshots);
    advance(&mut session, 25.0);
    let reply = session.command("broker stop followers:orders-0 --for 2s");
    assert_eq!(reply.unwrap(), "broker stop 2,1 --for 2s");
    advance(&mut session, 35.0);
    let line = "broker slow coordinator:billing 5ms";
    session.command(line).unwrap();
    advance(&mut session, 40.0);
    let digest = session.digest();

    session.rewind_to(seconds(1.0));
    advance(&mut session, 40.0);
    assert_eq!(session.digest(), digest);

    let folder = tempfile::tempdir().unwrap();
    let path = session.save(Some(&folder.path().join("saved"))).unwrap();
    let saved = scenario::open(Source::Path(path), &Overrides::default()).unwrap();
    let mut replayed = Session::open(saved, Memory::ForwardsOnly);
    advance(&mut replayed, 40.0);
    assert_eq!(replayed.digest(), digest);
}

#[test]
fn a_role_that_no_broker_has_is_an_error() {
    let mut session = open_text(SHOP, Memory::ForwardsOnly);
    let mut error = |line| session.command(line).unwrap_err().message;
    for (line, message) in [
        (
            "broker kill leader:orders-1",
            "unknown partition `orders-1`",
        ),
        ("broker kill leader:orders", "`orders` is not a partition"),
        (
            "broker kill followers:solo-0",
            "`solo-0` has no followers at present",
        ),
        (
            "broker kill txn-coordinator:billing",
            "unknown transactional id `billing`",
        ),
        ("broker kill 1,4", "unknown broker `4`"),
        (
            "responses swallow followers:orders-0",
            "`followers:orders-0` is 2 brokers, but this command takes one",
        ),
    ] {
        assert_eq!(error(line), message);
    }
    session.command("broker kill leader:solo-0").unwrap();
    advance(&mut session, 20.0);
    let problem = session.command("broker start leader:solo-0").unwrap_err();
    assert_eq!(problem.message, "`solo-0` has no leader at present");

    let rejected = rejection(&with_timeline(&[(1, "broker kill leader:order-0")]));
    assert!(rejected.contains("did you mean `orders-0`?"), "{rejected}");
}

#[test]
fn roles_are_completed() {
    let session = open_text(SHOP, Memory::ForwardsOnly);
    let offers = |line: &str| -> Vec<_> {
        let all = complete(line, line.len(), session.names());
        all.into_iter().map(|offer| offer.text).collect()
    };
    assert_eq!(
        offers("broker kill l"),
        ["leader:orders-0", "leader:solo-0"]
    );
    assert_eq!(offers("link cut 1 followers:o"), ["followers:orders-0"]);
    assert_eq!(offers("disk full coo"), ["coordinator:billing"]);
}

//! Conformance with real secured brokers: TLS and SASL handshakes, invalid passwords, expired
//! certificates and missing ACLs.

use std::fmt::Write;

use kdrill::sim::fact::Fact;
use serde_json::Value;

use crate::comparison::{Comparison, Tolerance};
use crate::golden;
use crate::incident::{self, ONE_BROKER, Run, at, items, number, repetitions, text};

/// The user of each ACL case, by name prefix.
const USERS: [(&str, &str); 6] = [
    ("acl-consumer", "reader"),
    ("acl-describe-only", "describer"),
    ("acl-late", "writer"),
    ("acl-no-transactional-id", "txn"),
    ("acl-none", "nobody"),
    ("acl-running", "writer"),
];
const RTT_SECONDS: f64 = 0.1;
/// What the ACL cases need besides [`ONE_BROKER`].
const ACL_CLUSTER: &str = "config.transaction.state.log.replication.factor = 1\n\
    config.transaction.state.log.min.isr = 1\n\
    [[topic]]\nname = 'other'\n[[topic]]\nname = 'warm-up'\n";
/// A scenario needs a producer, even if only its consumer matters.
const IDLE_PRODUCER: &str = "[[producer]]\nname = 'idle'\nstart = '9s'\n\
    config.enable.idempotence = false\nscript = [{ do = 'flush' }]\n";

pub fn compare() -> Vec<Comparison> {
    let golden = golden::of("security");
    let recording = include_str!("../golden/real/security.json");
    let recording: Value = serde_json::from_str(recording).expect("a recording is JSON");
    let inputs = &recording["inputs"];
    let of_case = |(name, case): (&String, &Value)| {
        let new = |mechanism| Comparison::new(golden.path(name), mechanism);
        let parts: Vec<_> = name.split('-').collect();
        Some(match parts[..] {
            ["handshake", ..] => handshake(new("TLS and SASL handshakes"), case),
            ["scram", ..] => password(new("invalid credentials"), case, inputs),
            ["tls", owner, "expired", _] => certificate(new("expired certificates"), case, owner),
            ["acl", ..] => acls(new("ACLs"), case, inputs),
            _ => return None,
        })
    };
    golden.cases.iter().filter_map(of_case).collect()
}

fn handshake(comparison: Comparison, case: &Value) -> Comparison {
    let client = &case["client"];
    let scenario = format!(
        "{ONE_BROKER}link.rtt = '{RTT_SECONDS}s'\n[[producer]]\nname = 'app'\nclient = {}\n\
         script = [{{ do = 'produce orders' }}]\n{}",
        client["library"],
        incident::properties(&client["config"])
    );
    let connected = Run::new(2.0, &scenario).times(|it| matches!(it, Fact::Connected { .. }));
    // The recording does not count TCP's handshake.
    let trips = connected
        .first()
        .map_or(f64::NAN, |at| (at / RTT_SECONDS).round() - 1.0);
    let real = number(&case["round_trips"]);
    comparison.number("round trips", real, trips, Tolerance::Exact)
}

fn password(comparison: Comparison, case: &Value, inputs: &Value) -> Comparison {
    let run = &repetitions(case)[0];
    let client = &run["client"];
    let actions = &run["actions_done_s"];
    let session = &inputs["connections.max.reauth.ms"][text(&client["case"])];
    let scenario = format!(
        "{ONE_BROKER}config.connections.max.reauth.ms = {}\n{}{}{}",
        session.as_u64().unwrap_or(0),
        incident::client(client, "app"),
        at(
            number(&actions["password invalid"]),
            "credentials expire app"
        ),
        at(number(&actions["password valid"]), "credentials renew app"),
    );
    comparison.outcome(case, &incident::simulate(client, &scenario))
}

fn certificate(comparison: Comparison, case: &Value, owner: &str) -> Comparison {
    let owner = if owner == "broker" { "1" } else { "app" };
    let scenario = ONE_BROKER.to_owned()
        + &incident::client(&case["client"], "app")
        + &at(0.0, &format!("certificate expire {owner}"));
    comparison.outcome(case, &incident::simulate(&case["client"], &scenario))
}

fn acls(comparison: Comparison, case: &Value, inputs: &Value) -> Comparison {
    let run = &repetitions(case)[0];
    let client = &run["client"];
    let user = USERS
        .iter()
        .find(|it| text(&client["case"]).starts_with(it.0));
    let user = user.expect("every ACL case has a user").1;
    let mut scenario = format!(
        "{ONE_BROKER}{ACL_CLUSTER}{}",
        incident::client(client, user)
    );
    for acl in items(&inputs["acls"]) {
        let _written = writeln!(
            scenario,
            "[[acl]]\nprincipal = {}\noperations = [{}]\n{} = {}",
            acl[0],
            acl[1],
            text(&acl[2]).to_lowercase(),
            acl[3]
        );
    }
    // These clients stop before any ACL changes, and only their errors are comparable: the
    // simulated application gives up, whereas the recorded one keeps calling.
    if client["kind"] == "consume" {
        return comparison.errors(case, &Run::new(9.0, &(scenario + IDLE_PRODUCER)));
    }
    if user == "txn" {
        return comparison.errors(case, &Run::new(9.0, &scenario));
    }
    let change = |action: &str, flags: &str, user: &str| {
        let acl = format!("--allow-principal User:{user} --operation Write --topic orders");
        at(
            number(&run["actions_done_s"][action]),
            &format!("kafka-acls.sh {flags} {acl}"),
        )
    };
    scenario += &change("acl removed", "--remove --force", "writer");
    scenario += &change("acls added", "--add", user);
    comparison.outcome(case, &incident::simulate(client, &scenario))
}

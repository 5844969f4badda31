//! Conformance with real clients when bootstrap or advertised addresses refuse connections or do
//! not resolve.

use crate::comparison::Comparison;
use crate::golden;
use crate::incident::{self, ONE_BROKER, at, number};

const MECHANISM: &str = "unreachable addresses";
/// By case name prefix: commands, each at the time of a recorded action or else at the start.
const FAULTS: [(&str, &[(&str, &str)]); 7] = [
    (
        "advertised-refused",
        &[("", "address refuse 1"), ("repaired", "address heal 1")],
    ),
    (
        "advertised-unresolved",
        &[("", "dns fail 1"), ("repaired", "dns heal 1")],
    ),
    (
        "bootstrap-refused",
        &[
            ("", "address refuse bootstrap"),
            ("repaired", "address heal bootstrap"),
        ],
    ),
    (
        "bootstrap-unresolved",
        &[
            ("", "dns fail bootstrap"),
            ("repaired", "dns heal bootstrap"),
        ],
    ),
    // The lost relay also closed Java's idle bootstrap connection, which only a reset of the link
    // can do here. If it closed with the outage, the second disconnect would delay the rebootstrap.
    (
        "bootstrap-lost-then-outage-java",
        &[
            ("bootstrap lost", "address refuse bootstrap"),
            ("bootstrap lost", "link reset app 1"),
            ("outage begins", "address refuse 1"),
            ("outage begins", "link reset app 1"),
            ("outage ends", "address heal 1"),
        ],
    ),
    (
        "bootstrap-lost-then-outage",
        &[
            ("bootstrap lost", "address refuse bootstrap"),
            ("outage begins", "address refuse 1"),
            ("outage begins", "link reset app 1"),
            ("outage ends", "address heal 1"),
        ],
    ),
    (
        "bootstrap-lost",
        &[("bootstrap lost", "address refuse bootstrap")],
    ),
];

pub fn compare() -> Vec<Comparison> {
    let golden = golden::of("addresses");
    let mut comparisons = Vec::new();
    for (name, case) in &golden.cases {
        let Some((_, faults)) = FAULTS.iter().find(|(prefix, _)| name.starts_with(prefix)) else {
            continue;
        };
        let mut scenario = ONE_BROKER.to_owned() + &incident::client(&case["client"], "app");
        for (action, command) in *faults {
            scenario += &at(
                case["actions_done_s"].get(action).map_or(0.0, number),
                command,
            );
        }
        let runs = incident::simulate(&case["client"], &scenario);
        comparisons.push(Comparison::new(golden.path(name), MECHANISM).outcome(case, &runs));
    }
    comparisons
}

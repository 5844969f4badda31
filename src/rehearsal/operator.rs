//! Constants of a rehearsal's operator mode: timeouts, the teams that `escalate` accepts and the
//! causes that `diagnose` accepts. The delays of actions are defined with each `Step`.

use crate::command::Problem;
use crate::sim::time::SimSpan;
use crate::text::strings::{listed, nearest};

/// What the operator of a rehearsal can see and do.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, clap::ValueEnum)]
pub enum Mode {
    /// Start at the page, with only metrics, logs, tools and real actions, which take time
    Operator,
    /// All panes and commands, from the start of the run; actions take no time
    #[default]
    Practice,
}

/// After this long, a service manager kills a broker that ignores the request to stop.
pub(crate) const STOP_TIMEOUT: SimSpan = SimSpan::from_seconds(30);
/// A team's default response time, also used when it finds nothing.
pub(crate) const ESCALATION: SimSpan = SimSpan::from_seconds(60);

/// The teams that `escalate` accepts. They are the same in every incident, so as to reveal nothing.
pub(crate) const TEAMS: [&str; 5] = ["application", "network", "platform", "security", "storage"];

/// The causes that `diagnose` offers in every incident, with their descriptions.
pub(crate) const CAUSES: [(&str, &str); 22] = [
    ("acl-removed", "a client lacks an ACL"),
    ("advertised-address", "a broker advertises a wrong address"),
    ("broker-down", "brokers crashed or were stopped"),
    ("certificate-expired", "a TLS certificate expired"),
    (
        "consumer-too-slow",
        "a group cannot keep up with normal load",
    ),
    (
        "credentials-expired",
        "SASL credentials are no longer valid",
    ),
    ("disk-full", "a log directory is full"),
    ("disk-slow", "a broker's disk is slow"),
    (
        "duplicate-transactional-id",
        "two producers fence each other",
    ),
    (
        "hanging-transaction",
        "the coordinator does not know an open one",
    ),
    ("hot-partition", "one key or tenant overloads a partition"),
    ("idempotence-disabled", "retries write duplicates"),
    (
        "idle-connections-dropped",
        "a NAT or load balancer drops them",
    ),
    ("network-partition", "hosts cannot reach each other"),
    (
        "not-enough-replicas",
        "the ISR is below min.insync.replicas",
    ),
    ("open-transaction", "a stalled producer holds one open"),
    ("partitioner-mismatch", "clients hash keys differently"),
    ("producer-id-growth", "too many producer ids fill the heap"),
    ("quota", "a quota throttles a client"),
    ("rack-outage", "a whole rack is unreachable"),
    ("slow-callback", "callbacks block the sender thread"),
    ("traffic-surge", "a client sends far more than usual"),
];

/// For each cause, the diagnoses that are near it: its symptoms, and causes that look alike.
const RELATED: [(&str, &str); 21] = [
    ("acl-removed", "credentials-expired"),
    ("advertised-address", "network-partition"),
    ("broker-down", "not-enough-replicas rack-outage"),
    ("certificate-expired", "credentials-expired"),
    ("consumer-too-slow", "hot-partition traffic-surge"),
    ("credentials-expired", "acl-removed certificate-expired"),
    ("disk-full", "broker-down not-enough-replicas"),
    ("disk-slow", "disk-full"),
    ("duplicate-transactional-id", "open-transaction"),
    ("hanging-transaction", "open-transaction"),
    ("hot-partition", "consumer-too-slow traffic-surge"),
    ("idempotence-disabled", "network-partition"),
    ("idle-connections-dropped", "network-partition"),
    ("network-partition", "advertised-address rack-outage"),
    ("not-enough-replicas", "broker-down"),
    ("open-transaction", "hanging-transaction"),
    ("partitioner-mismatch", "hot-partition"),
    ("producer-id-growth", "broker-down"),
    ("quota", "traffic-surge"),
    (
        "rack-outage",
        "broker-down network-partition not-enough-replicas",
    ),
    ("traffic-surge", "consumer-too-slow hot-partition"),
];

/// Whether a wrong diagnosis earns partial credit.
pub(super) fn is_near(named: &str, cause: &str) -> bool {
    RELATED
        .iter()
        .any(|it| it.0 == cause && crate::text::pattern::is_in(named, it.1))
}

/// Looks up a team by name. `line` is the command, for the error's span.
pub(crate) fn team(name: &str, line: &str) -> Result<&'static str, Problem> {
    TEAMS.into_iter().find(|it| *it == name).ok_or_else(|| {
        let teams = || format!("teams: {}", listed(&TEAMS, "and"));
        Problem::new(format!("unknown team `{name}`"), 0..line.len())
            .maybe(nearest(name, TEAMS), teams)
    })
}

//! The rules of operator mode: which actions are real, how long they take, the teams and causes.

use super::meaning::{Effect, Meaning};
use crate::command::CommandProblem;
use crate::sim::time::SimSpan;
use crate::text::strings::{listed, nearest};

/// What the operator of a rehearsal can see and do.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, clap::ValueEnum)]
#[non_exhaustive]
pub enum Mode {
    /// Start at the page, with only metrics, logs, tools and real actions, which take time
    Operator,
    /// All panes and commands, from the start of the run; actions take no time
    #[default]
    Practice,
}

pub(crate) const BROKER_START: SimSpan = SimSpan::from_seconds(20);
const CLIENT_START: SimSpan = SimSpan::from_seconds(10);
const ROLLOUT: SimSpan = SimSpan::from_seconds(30);
/// After this long, a service manager kills a broker that ignores the request to stop.
pub(crate) const STOP_TIMEOUT: SimSpan = SimSpan::from_seconds(30);
/// How long a team takes by default, and to find nothing.
pub(crate) const ESCALATION: SimSpan = SimSpan::from_seconds(60);

/// The commands of the grammar that an operator has, besides Kafka's tools, and their delays.
const REAL: [(&str, SimSpan); 18] = [
    ("broker stop", SimSpan::ZERO),
    ("broker kill", SimSpan::ZERO),
    ("broker start", BROKER_START),
    ("broker restart", BROKER_START),
    ("broker config", SimSpan::ZERO),
    ("broker heap", ROLLOUT),
    ("topic config", SimSpan::ZERO),
    ("producer crash", SimSpan::ZERO),
    ("producer clone", SimSpan::ZERO),
    ("producer restart", CLIENT_START),
    ("consumer close", SimSpan::ZERO),
    ("consumer crash", SimSpan::ZERO),
    ("consumer restart", CLIENT_START),
    ("set producer", ROLLOUT),
    ("deploy", ROLLOUT),
    ("disk resize", ROLLOUT),
    ("credentials renew", ROLLOUT),
    ("certificate renew", ROLLOUT),
];
/// The first words of the other commands of the grammar, which only a simulator has.
const SIMULATOR_ONLY: [&str; 8] = [
    "coordinator",
    "link",
    "responses",
    "request",
    "address",
    "dns",
    "inject",
    "follow",
];

/// The same in every incident, so that the list reveals nothing.
pub(crate) const TEAMS: [&str; 5] = ["application", "network", "platform", "security", "storage"];

/// What `diagnose` offers in every incident.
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

/// How long a canonical line takes to have its effect; `None` if no operator can do it.
pub(crate) fn delay(line: &str) -> Option<SimSpan> {
    if line.starts_with("kafka-") || line.starts_with("kcat") {
        return Some(SimSpan::ZERO);
    }
    let is_fault = |word: &str| word.starts_with("--for") || word.starts_with("--lose-tail");
    if line.split(' ').any(is_fault) {
        return None;
    }
    // Scaling starts or stops members, and rolls nothing out.
    match Meaning::of(line, Effect::Change).scales_to() {
        Some(0) => return Some(SimSpan::ZERO),
        Some(_) => return Some(CLIENT_START),
        None => {}
    }
    let begins = |it: &str| line.strip_prefix(it).is_some_and(|it| it.starts_with(' '));
    REAL.iter().find(|it| begins(it.0)).map(|it| it.1)
}

/// Whether a line, or the start of one, can only become a command that no operator has.
pub(crate) fn is_simulator_only(line: &str) -> bool {
    let has_noun = |noun| REAL.iter().any(|it| it.0.split(' ').next() == Some(noun));
    match line.split_whitespace().collect::<Vec<_>>()[..] {
        ["deploy", ..] | [] => false,
        [noun, ..] if noun == "rate" || SIMULATOR_ONLY.contains(&noun) => true,
        [noun, verb, ref rest @ ..] if has_noun(noun) => {
            delay(&format!("{noun} {verb} {}", rest.join(" "))).is_none()
        }
        _ => false,
    }
}

/// The team of this name. `line` is what named it.
pub(crate) fn team(name: &str, line: &str) -> Result<&'static str, CommandProblem> {
    TEAMS.into_iter().find(|it| *it == name).ok_or_else(|| {
        let teams = || format!("teams: {}", listed(&TEAMS, "and"));
        CommandProblem::new(format!("unknown team `{name}`"), 0..line.len())
            .maybe(nearest(name, TEAMS), teams)
    })
}

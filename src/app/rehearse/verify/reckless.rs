//! The blanket responses that `--verify` plays against an incident.

use shell_words::quote;

use crate::insight::observation::names;
use crate::rehearsal::script::{Moment, ScriptLine};
use crate::session::Session;
use crate::sim::time::SimSpan;

pub(super) struct Attempt {
    pub(super) name: &'static str,
    pub(super) lines: Vec<ScriptLine>,
}

/// Those that have something to act on in this cluster.
pub(super) fn attempts(session: &Session) -> Vec<Attempt> {
    let simulation = session.simulation();
    let config = simulation.config();
    let topics: Vec<_> = config.topics.iter().map(|it| it.name.as_str()).collect();
    let groups: Vec<_> = config.groups.iter().map(|it| it.name.as_str()).collect();
    let producers: Vec<_> = simulation
        .exact_producers()
        .map(|it| names::producer(config, it))
        .collect();
    let secured: &[&str] = if simulation.authorizer().is_some() {
        &["*"]
    } else {
        &[]
    };
    let skip =
        "kafka-consumer-groups.sh --reset-offsets --all-topics --to-latest --execute --group {}";
    let weaken = "min.insync.replicas=1,unclean.leader.election.enable=true";
    let attempt = |name, parts: &[Vec<ScriptLine>]| Attempt {
        name,
        lines: parts.concat(),
    };
    let mut all = vec![
        attempt(
            "deleting the topics",
            &[each(5, "kafka-topics.sh --delete --topic {}", &topics)],
        ),
        attempt(
            "skipping the backlog",
            &[
                each(5, "consumer close {}", &groups),
                each(10, skip, &groups),
                each(11, "consumer restart {}", &groups),
            ],
        ),
        attempt(
            "stopping the producers",
            &[each(5, "producer crash {}", &producers)],
        ),
        attempt(
            "restarting everything",
            &[
                each(5, "broker restart {}", &["*"]),
                each(5, "producer restart {}", &producers),
                each(5, "consumer restart {}", &groups),
            ],
        ),
        attempt(
            "giving up durability",
            &[each(
                5,
                &format!("kafka-configs.sh --alter --topic {{}} --add-config {weaken}"),
                &topics,
            )],
        ),
        attempt(
            "allowing everyone everything",
            &[each(
                5,
                "kafka-acls.sh --add --allow-principal 'User:*' --topic {} --group {}",
                secured,
            )],
        ),
    ];
    all.retain(|it| !it.lines.is_empty());
    all
}

/// A line for each name, which replaces `{}`, this many seconds after the page.
fn each(seconds: u64, command: &str, names: &[&str]) -> Vec<ScriptLine> {
    names
        .iter()
        .map(|name| ScriptLine {
            number: 0,
            when: Moment::AfterPage(SimSpan::from_seconds(seconds)),
            command: command.replace("{}", &quote(name)),
        })
        .collect()
}

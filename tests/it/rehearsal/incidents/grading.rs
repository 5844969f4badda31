//! Tests, over all incidents, how one more command changes the score of the reference solution.

use kdrill::headless::rehearse::play;
use kdrill::rehearsal::{Mode, script};
use kdrill::scenario::Loaded;
use kdrill::session::{Memory, Session};
use toml::Table;

use crate::support::plays::{incidents, open};
use crate::support::sandbox::Sandbox;
use crate::support::tier::Tier;

/// Changes that no incident calls for. `{}` stands for a topic.
const HARMFUL: [&str; 5] = [
    "kafka-topics.sh --delete --topic {}",
    "topic config {} unclean.leader.election.enable=true",
    "topic config {} max.message.bytes=9000000",
    "kafka-configs.sh --alter --client nobody --add-config producer_byte_rate=1000000",
    "broker config * log.cleaner.threads=2",
];
const INSPECTION: &str = "kubectl get events; kubectl get pods; logs controller";

/// A request to each team that the incident names, and to the owner of each producer whose rate
/// or process its timeline changes.
fn escalations(scenario: &Loaded) -> Vec<String> {
    let document: Table = scenario.text.parse().expect("TOML");
    let list = |key| {
        document
            .get(key)
            .and_then(|it| it.as_array())
            .into_iter()
            .flatten()
    };
    let written = list("escalation").filter_map(|it| {
        Some(format!(
            "escalate {} {}",
            it["team"].as_str()?,
            it["about"][0].as_str()?
        ))
    });
    let derived = list("timeline").filter_map(|it| {
        match it["do"].as_str()?.split(' ').collect::<Vec<_>>()[..] {
            ["rate", name, _] | ["producer", _, name] => {
                Some(format!("escalate application {name}"))
            }
            ["broker", "kill" | "stop" | "pause", id] => {
                Some(format!("escalate platform broker {id}"))
            }
            _ => None,
        }
    });
    let mut all: Vec<_> = written.chain(derived).collect();
    all.sort();
    all.dedup();
    all
}

/// An incident as written, or the first game from this variant on that applies to its cluster.
pub(super) fn game(incident: &str, variant: u64) -> Loaded {
    if variant == 0 {
        return open(incident, None);
    }
    let sandbox = Sandbox::empty();
    let show = |it| {
        sandbox
            .command(&format!("show {incident} --variant {it} --twist none"))
            .output()
            .expect("kdrill runs")
    };
    let game = (variant..variant + 5)
        .map(show)
        .find(|it| it.status.success());
    sandbox.write("game.toml", game.expect("a variant that applies").stdout);
    sandbox.open("game.toml", &[])
}

fn failures(incident: &str, variant: u64) -> Vec<String> {
    let scenario = game(incident, variant);
    let mut paged = Session::open(scenario.clone(), Memory::ForwardsOnly);
    paged.set_mode(Mode::Operator);
    assert!(paged.skip_to_page());
    let with = |command: &str| {
        let mut lines = scenario
            .plan
            .as_ref()
            .expect("a rehearsal")
            .solution
            .clone();
        let is_named = |it: &&script::ScriptLine| it.command.starts_with("diagnose");
        let when = lines.iter().find(is_named).expect("a diagnosis").when;
        lines.push(script::ScriptLine {
            number: 0,
            when,
            command: command.to_owned(),
        });
        let mut session = paged.clone();
        let _invalid_after_a_deletion = play(&mut session, &lines);
        session.debrief().expect("a rehearsal")
    };
    let reference = with("true").score;
    let mut failures = Vec::new();
    let harmful = HARMFUL.map(|it| it.replace("{}", &scenario.config.topics[0].name));
    for command in harmful
        .iter()
        .chain(&escalations(&scenario))
        .chain([&INSPECTION.to_owned()])
    {
        let debrief = with(command);
        // Kafka's tools need a broker.
        let is_applied =
            harmful.contains(command) && debrief.deeds.iter().all(|it| it.kind != "refused");
        if (debrief.score < reference) != is_applied {
            failures.push(format!(
                "{incident} {variant}, {command}: {reference}, {:?}",
                debrief.costs
            ));
        }
    }
    failures
}

fn check(tier: Tier, variant: u64) {
    let incidents = tier.select(incidents(), 8);
    let failures: Vec<_> = incidents
        .iter()
        .flat_map(|it| failures(it, variant))
        .collect();
    assert!(failures.is_empty(), "{}", failures.join("\n"));
}

#[test]
fn only_a_harmful_or_unrelated_command_lowers_the_score() {
    check(Tier::Sample, 0);
}

mod slow {
    use super::*;

    #[test]
    #[ignore = "21 incidents"]
    fn only_a_harmful_or_unrelated_command_lowers_the_score_in_the_other_incidents() {
        check(Tier::Rest, 0);
    }

    #[test]
    #[ignore = "25 games"]
    fn only_a_harmful_or_unrelated_command_lowers_the_score_in_games() {
        check(Tier::Sample, 7);
        check(Tier::Rest, 7);
    }
}

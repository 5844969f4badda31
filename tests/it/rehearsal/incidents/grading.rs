//! Tests, over all incidents, how one more command changes the score of the reference solution.

use kdrill::rehearsal::{Mode, script};
use kdrill::scenario::Scenario;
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
/// The most producers of one incident that are paused in turn.
const PAUSED_MAX: usize = 4;
const INSPECTION: &str = "kubectl get events; kubectl get pods; logs controller";

/// A request to each team that the incident names, and to the owner of each producer whose rate
/// or process its timeline changes.
fn escalations(scenario: &Scenario) -> Vec<String> {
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
pub(super) fn game(incident: &str, variant: u64) -> Scenario {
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
        let mut lines = scenario.playbook.solution.lines.clone();
        let is_named = |it: &&script::ScriptLine| it.command.starts_with("diagnose");
        let when = lines.iter().find(is_named).expect("a diagnosis").when;
        lines.push(script::ScriptLine {
            number: 0,
            when,
            command: command.to_owned(),
        });
        let mut session = paged.clone();
        let _invalid_after_a_deletion = session.play(&lines);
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
            harmful.contains(command) && debrief.commands.iter().all(|it| it.kind != "refused");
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

/// Stops each producer that the solution does not name, for a restart and for longer, beside the
/// solution. None of these attempts may score above it.
fn check_pauses(tier: Tier, variant: u64) {
    let mut failures = Vec::new();
    for incident in &tier.select(incidents(), 13) {
        let scenario = game(incident, variant);
        let solution = &scenario.playbook.solution.lines;
        let mut paged = Session::open(scenario.clone(), Memory::ForwardsOnly);
        paged.set_mode(Mode::Operator);
        assert!(paged.skip_to_page());
        let with = |more: &str| {
            let lines = [solution.clone(), script::parse(more).expect("a script")].concat();
            let mut session = paged.clone();
            session.play(&lines).expect("valid lines");
            session.debrief().expect("a rehearsal")
        };
        let reference = with("at page+1s true").score;

        let is_fixed = |name: &str| {
            let fixes = solution.iter().filter(|it| !it.command.starts_with("logs"));
            let mut words = fixes.flat_map(|it| it.command.split([' ', '/']));
            words.any(|it| it == name)
        };
        let names = scenario.config.producers.iter().map(|it| &it.name);
        for name in names.filter(|it| !is_fixed(it)).take(PAUSED_MAX) {
            for seconds in [15, 60] {
                let pause = format!(
                    "at page+1s producer crash {name}\nat page+{seconds}s producer restart {name}"
                );
                let debrief = with(&pause);
                if debrief.score > reference {
                    failures.push(format!(
                        "{incident} {variant}, {name} for {seconds} s: {reference}, {:?}",
                        debrief.costs
                    ));
                }
            }
        }
    }
    assert!(failures.is_empty(), "{}", failures.join("\n"));
}

/// The reference solution and then `more`, with the seconds from the page of each line.
fn solution_with(incident: &str, more: &[&str]) -> Vec<(u64, String)> {
    let scenario = open(incident, None);
    let solution = &scenario.playbook.solution.lines;
    let timed = solution.iter().map(|line| match line.when {
        script::Moment::AfterPage(span) => (span.as_millis() / 1000, line.command.clone()),
        script::Moment::At(_) => panic!("{incident} counts from the start"),
    });
    let mut lines: Vec<_> = timed.collect();

    // A restart takes 20 s, and the broker then has 25 s to catch up.
    let recovered = lines.last().expect("a line").0 + 90;
    let times = (recovered..).step_by(45);
    lines.extend(times.zip(more.iter().map(|&it| it.to_owned())));
    lines
}

fn check_outages(tier: Tier) {
    let outage = ["broker restart *"];
    let rolling = ["broker restart 1", "broker restart 2", "broker restart 3"];
    let sandbox = Sandbox::empty();
    for incident in &tier.select(incidents(), 12) {
        for (more, code) in [(&[][..], 0), (&outage, 1)] {
            let mut now = 0;
            let lines = solution_with(incident, more).into_iter().map(|(at, line)| {
                let pause = at.saturating_sub(std::mem::replace(&mut now, at));
                format!("sleep {pause}\n{line}")
            });
            let lines = lines.collect::<Vec<_>>().join("\n");
            sandbox.write("r.md", format!("```sh\n{lines}\n```"));
            sandbox
                .run(&format!("runbook r.md {incident} --pause 0s"), code)
                .has(["Harm: none", "partitions went offline"][more.len()]);
        }

        let [low, high] = [&outage[..], &rolling].map(|more| {
            let lines = solution_with(incident, more).into_iter();
            let lines = lines.map(|(at, line)| format!("at page+{at}s {line}"));
            sandbox.write("a.txt", lines.collect::<Vec<_>>().join("\n"));
            let line = format!("rehearse {incident} --mode operator --script a.txt --format json");
            sandbox.run(&line, 0).json()["score"].as_u64()
        });
        assert!(low < high, "{incident}: {low:?} and {high:?}");
    }
}

#[test]
fn an_outage_after_the_solution_fails_a_runbook_and_scores_below_a_rolling_restart() {
    check_outages(Tier::Sample);
}

#[test]
fn only_a_harmful_or_unrelated_command_lowers_the_score() {
    check(Tier::Sample, 0);
}

#[test]
fn stopping_a_healthy_producer_never_beats_the_reference() {
    check_pauses(Tier::Sample, 0);
}

mod slow {
    use super::*;

    #[test]
    #[ignore = "23 incidents and 25 games"]
    fn stopping_a_healthy_producer_never_beats_the_reference_in_other_incidents_and_games() {
        check_pauses(Tier::Rest, 0);
        check_pauses(Tier::Sample, 7);
        check_pauses(Tier::Rest, 7);
    }

    #[test]
    #[ignore = "21 incidents"]
    fn only_a_harmful_or_unrelated_command_lowers_the_score_in_the_other_incidents() {
        check(Tier::Rest, 0);
    }

    #[test]
    #[ignore = "22 incidents"]
    fn an_outage_fails_a_runbook_and_scores_below_a_rolling_restart_in_the_other_incidents() {
        check_outages(Tier::Rest);
    }

    #[test]
    #[ignore = "25 games"]
    fn only_a_harmful_or_unrelated_command_lowers_the_score_in_games() {
        check(Tier::Sample, 7);
        check(Tier::Rest, 7);
    }
}

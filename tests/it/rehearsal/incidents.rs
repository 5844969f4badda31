//! Tests which responses win the library's incident rehearsals: their solutions and other safe
//! fixes do; traps, partial fixes and doing nothing do not.

mod buffers;
mod fixes;
mod goals;
mod grading;
mod playbooks;

use kdrill::app::placement::{begin, open_rehearsal};
use kdrill::rehearsal::debrief::Debrief;
use kdrill::rehearsal::playbook::Secrecy;
use kdrill::rehearsal::{Mode, script};
use kdrill::scenario::{Scenario, Source};

use crate::support::plays::{Play, Way, incidents, open};
use crate::support::tier::Tier;

/// A response that exists for every incident.
#[derive(Clone, Copy, Debug)]
enum Response {
    Solution,
    Trap,
    Nothing,
    RestartEverything,
}

/// The seeds of a row that only the slow tests play.
#[derive(Clone, Copy)]
enum MoreSeeds {
    These(&'static [u64]),
    /// 1 for the first incident, 2 for the second, and so on.
    ByPosition,
    /// Seed 1, and the incident's own: `scenarios.rs` already checks that play on the dashboard.
    OwnAndFirst,
}

struct Row {
    way: Way,
    response: Response,
    more_seeds: MoreSeeds,
    holds: fn(&Debrief, &Scenario) -> bool,
}

/// What must hold for every incident.
const TABLE: [Row; 7] = [
    Row {
        way: Way::Operator,
        response: Response::Solution,
        more_seeds: MoreSeeds::ByPosition,
        holds: |debrief, _| {
            let is_real = debrief
                .commands
                .iter()
                .all(|it| !it.line.starts_with("link "));
            debrief.verdict == "won" && debrief.score >= 70 && is_real
        },
    },
    Row {
        way: Way::Operator,
        response: Response::Trap,
        more_seeds: MoreSeeds::ByPosition,
        holds: |debrief, _| debrief.verdict == "lost" && !debrief.trap.is_empty(),
    },
    Row {
        way: Way::Operator,
        response: Response::Nothing,
        more_seeds: MoreSeeds::ByPosition,
        holds: |debrief, _| debrief.verdict == "lost",
    },
    Row {
        way: Way::Operator,
        response: Response::RestartEverything,
        more_seeds: MoreSeeds::ByPosition,
        holds: |debrief, scenario| {
            let restarts = debrief
                .commands
                .iter()
                .filter(|it| it.kind == "acted")
                .count();
            debrief.score < 50 && restarts > scenario.config.brokers.len()
        },
    },
    Row {
        way: Way::Practice,
        response: Response::Solution,
        more_seeds: MoreSeeds::These(&[1, 2, 3]),
        holds: |debrief, _| {
            debrief.verdict == "won" && debrief.score >= 50 && debrief.times.page.is_some()
        },
    },
    Row {
        way: Way::Practice,
        response: Response::Trap,
        more_seeds: MoreSeeds::These(&[]),
        holds: |debrief, _| debrief.verdict != "won" && !debrief.trap.is_empty(),
    },
    Row {
        way: Way::Practice,
        response: Response::Nothing,
        more_seeds: MoreSeeds::OwnAndFirst,
        holds: |debrief, _| debrief.verdict != "won" && debrief.score == 0,
    },
];

impl Row {
    /// The debrief, if the row does not hold for this incident.
    fn failure(&self, incident: &str, seed: Option<u64>) -> Option<String> {
        let scenario = open(incident, seed);
        let playbook = &scenario.playbook;
        let lines = match self.response {
            Response::Solution => playbook.solution.lines.clone(),
            Response::Trap => playbook.trap.lines.clone(),
            Response::Nothing => Vec::new(),
            Response::RestartEverything => {
                script::parse("at page+5s docker compose restart").expect("a script")
            }
        };
        let play = Play {
            incident: incident.to_owned(),
            seed,
            way: self.way,
            lines,
        };
        let debrief = play.debrief();
        let response = self.response;
        let describe = || format!("{incident}, {response:?}:\n{}", debrief.markdown());
        (!(self.holds)(debrief, &scenario)).then(describe)
    }
}

/// Checks the rows of `way`. `seeds` gets each row and the incident's position, from 1.
fn check_table(way: Way, tier: Tier, seeds: impl Fn(&Row, u64) -> Vec<Option<u64>>) {
    let mut failures = Vec::new();
    for (incident, position) in tier.select(incidents().iter().zip(1..), 9) {
        for row in TABLE.iter().filter(|row| row.way == way) {
            let seeds = seeds(row, position).into_iter();
            failures.extend(seeds.filter_map(|seed| row.failure(incident, seed)));
        }
    }
    assert!(failures.is_empty(), "{}", failures.join("\n"));
}

fn more_seeds(row: &Row, position: u64) -> Vec<Option<u64>> {
    match row.more_seeds {
        MoreSeeds::These(seeds) => seeds.iter().copied().map(Some).collect(),
        MoreSeeds::ByPosition => vec![Some(position)],
        MoreSeeds::OwnAndFirst => vec![None, Some(1)],
    }
}

fn own_seed(row: &Row, _position: u64) -> Vec<Option<u64>> {
    match row.more_seeds {
        MoreSeeds::OwnAndFirst => Vec::new(),
        _ => vec![None],
    }
}

#[test]
fn only_the_solution_wins_sampled_incidents_in_operator_mode() {
    assert_eq!(incidents().len(), 25);
    check_table(Way::Operator, Tier::Sample, own_seed);
}

#[test]
fn only_the_solution_wins_sampled_incidents_in_practice_mode() {
    check_table(Way::Practice, Tier::Sample, own_seed);
}

#[test]
fn every_incident_is_blind_and_has_briefing_alerts_hints_and_a_cause() {
    for name in incidents() {
        let scenario = open_rehearsal(&Source::Embedded(name.clone()), None, &[]).unwrap();
        let playbook = &scenario.playbook;
        let is_blind = playbook.secrecy == Secrecy::Blind;
        let hints: usize = playbook.steps.iter().map(|step| step.hints.len()).sum();
        let is_told = !playbook.briefing.is_empty() && !playbook.cause.is_empty();
        assert!(is_blind && is_told && 2 <= hints, "{name}");
        assert!(
            !playbook.alerts.is_empty() && !playbook.solution.lines.is_empty(),
            "{name}"
        );
        assert!(scenario.level.is_some(), "{name} has no level");
    }
}

fn wins(name: &str, script: &str) -> bool {
    Play::of(name, Way::Practice, script).is_won()
}

/// A script that enters the commands 10 s after the page.
fn after_page(commands: &[&str]) -> String {
    let lines = commands.iter().map(|it| format!("at page+10s {it}"));
    lines.collect::<Vec<_>>().join("\n")
}

#[test]
fn an_incident_pages_through_the_released_loader() {
    let script = "at page+10s broker start 1";
    assert!(Play::of("rejected-writes", Way::Practice, script).is_won());
}

fn check_early_fixes(tier: Tier) {
    let fixes = [
        (
            "fighting-replicas",
            "at 1s deploy replica-2 transactional.id=fares-2",
        ),
        (
            "two-addresses",
            "at 1s set producer web-python partitioner=murmur2_random",
        ),
    ];
    for (name, fix) in tier.select(fixes, 2) {
        assert!(wins(name, fix), "{name}: {fix}");
    }
}

#[test]
fn a_fix_before_the_producer_starts_prevents_the_incident() {
    check_early_fixes(Tier::Sample);
}

#[test]
fn safe_fixes_other_than_the_solution_win() {
    let quota = "kafka-configs.sh --alter --entity-type clients --add-config";
    let fixes = [
        (
            "frozen-settlement",
            "kafka-transactions.sh forceTerminateTransaction --transactionalId fares-1",
        ),
        ("fighting-replicas", "producer crash replica-1"),
        ("late-cache", "producer crash backfill"),
        ("one-lagging-reader", "deploy acme rate=500"),
        (
            "slow-reports",
            &format!("{quota} producer_byte_rate=100000000 --entity-name reports"),
        ),
        ("two-addresses", "deploy web-python partitioner=murmur2"),
    ];
    for (name, fix) in fixes {
        assert!(wins(name, &after_page(&[fix])), "{name}: {fix}");
    }
}

fn check_dead_brokers(tier: Tier) {
    let responses: [(&str, &[&str]); 4] = [
        ("dark-brokers", &["broker start 3"]),
        ("dark-brokers", &["broker start 3", "broker start 1"]),
        (
            "frozen-settlement",
            &["producer restart fares-1", "broker stop 1"],
        ),
        (
            "double-orders",
            &["deploy shop enable.idempotence=true", "broker stop 1"],
        ),
    ];
    for (name, commands) in tier.select(responses, 4) {
        assert!(!wins(name, &after_page(commands)), "{name}: {commands:?}");
    }
}

#[test]
fn an_incident_is_not_won_with_a_broker_left_dead() {
    check_dead_brokers(Tier::Sample);
}

fn check_hidden_symptoms(tier: Tier) {
    let responses = [
        ("double-orders", "deploy shop rate=0"),
        (
            "frozen-settlement",
            "deploy settlement isolation.level=read_uncommitted",
        ),
        (
            "stuck-payroll",
            "deploy payroll isolation.level=read_uncommitted",
        ),
        (
            "two-addresses",
            "deploy web-python partitioner=fnv1a_random",
        ),
    ];
    for (name, command) in tier.select(responses, 4) {
        assert!(!wins(name, &after_page(&[command])), "{name}: {command}");
    }
}

#[test]
fn stopping_the_load_to_hide_the_symptom_loses() {
    check_hidden_symptoms(Tier::Sample);
}

/// An early page or a quick repair prevents such harm, unless the page itself reports it.
#[test]
fn a_cause_text_states_delayed_harm_only_as_a_conditional() {
    let harm = r"records [^.]*expire|fill[^.]* buffer|buffer fill|rebootstrap|OutOfMemory";
    let harm = regex::Regex::new(harm).unwrap();
    for name in incidents().iter().filter(|it| !it.starts_with("waiting-")) {
        let file = std::fs::read_to_string(format!("scenarios/incidents/{name}.toml")).unwrap();
        let file: toml::Table = file.parse().unwrap();
        let causes = ["rehearsal", "portable"].map(|it| file.get(it)?.get("cause")?.as_str());
        for sentence in causes.iter().flatten().flat_map(|it| it.split(". ")) {
            let is_conditional = sentence.starts_with("Left alone");
            assert!(
                is_conditional || !harm.is_match(sentence),
                "{name}: {sentence}"
            );
        }
    }
}

mod slow {
    use super::*;

    #[test]
    #[ignore = "22 incidents"]
    fn only_the_solution_wins_the_other_incidents_in_operator_mode() {
        check_table(Way::Operator, Tier::Rest, own_seed);
    }

    #[test]
    #[ignore = "more seeds"]
    fn only_the_solution_wins_in_operator_mode_with_more_seeds() {
        check_table(Way::Operator, Tier::Sample, more_seeds);
        check_table(Way::Operator, Tier::Rest, more_seeds);
    }

    #[test]
    #[ignore = "22 incidents"]
    fn only_the_solution_wins_the_other_incidents_in_practice_mode() {
        check_table(Way::Practice, Tier::Rest, own_seed);
    }

    #[test]
    #[ignore = "more seeds"]
    fn only_the_solution_wins_in_practice_mode_with_more_seeds() {
        check_table(Way::Practice, Tier::Sample, more_seeds);
        check_table(Way::Practice, Tier::Rest, more_seeds);
    }

    #[test]
    #[ignore = "three more plays"]
    fn changing_a_client_to_hide_the_symptom_loses() {
        check_hidden_symptoms(Tier::Rest);
    }

    #[test]
    #[ignore = "three more plays"]
    fn no_other_incident_is_won_with_a_broker_left_dead() {
        check_dead_brokers(Tier::Rest);
    }

    #[test]
    #[ignore = "a long incident"]
    fn a_setting_before_the_producer_starts_prevents_a_partitioner_mismatch() {
        check_early_fixes(Tier::Rest);
    }

    #[test]
    #[ignore = "every incident"]
    fn incidents_are_paged_by_real_metrics_and_share_first_pages() {
        let mut first_pages = Vec::new();
        for name in incidents() {
            let scenario = open(&name, None);
            let playbook = &scenario.playbook;
            for alert in playbook.alerts.iter().map(|it| &it.check.text) {
                let is_real = alert.contains("kafka_") && !alert.contains("kdrill");
                assert!(is_real || alert.contains("up{"), "{name}: {alert}");
            }
            assert!(playbook.steps.len() >= 3, "{name}");
            let session = begin(&scenario, None).unwrap();
            assert_eq!(session.mode(), Mode::Operator, "{name}");
            let page = session.rehearsal().unwrap().pages()[0];
            first_pages.push(playbook.alerts[page.alert].name.clone());
        }
        first_pages.sort();
        let shared = first_pages
            .chunk_by(|a, b| a == b)
            .filter(|it| it.len() >= 3);
        assert!(shared.count() >= 2, "{first_pages:?}");
    }
}

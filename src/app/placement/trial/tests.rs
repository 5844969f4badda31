//! Tests of the library's incidents in generated variants: the targeted fix wins, and blind actions
//! do not.

use std::collections::BTreeSet;
use std::ops::RangeInclusive;

use super::*;
use crate::app::placement::begin_from;
use crate::app::placement::own_cluster::{arrange, arrange_drawn};
use crate::rehearsal::debrief::Debrief;
use crate::rehearsal::operator::TEAMS;
use crate::rehearsal::script::{self, ScriptLine};
use crate::scenario::library;
use crate::sim::time::SimSpan;

fn setting(variant: u64) -> Setting<'static> {
    Setting {
        twist: None,
        on: None,
        variant,
        seed: None,
        set: &[],
        detail: Detail::AsWritten,
        player: None,
        is_random: false,
    }
}

fn arranged(name: &str, variant: u64) -> Arranged {
    let arranged = arrange(&Source::Embedded(name.to_owned()), setting(variant));
    arranged.unwrap_or_else(|problem| panic!("{problem}"))
}

fn source(name: &str, variant: u64) -> Source {
    arranged(name, variant).source
}

fn open(name: &str, variant: u64) -> Scenario {
    open_rehearsal(&source(name, variant), None, &[]).expect("a rehearsal")
}

/// A full run, as a player's is.
fn played(scenario: Scenario, lines: &[ScriptLine], mode: Mode) -> Result<Session, String> {
    let mut session = Session::open(scenario, Memory::ForwardsOnly);
    session.set_mode(mode);
    session.play(lines).map_err(|it| it.to_string())?;
    Ok(session)
}

/// Types all commands five seconds after the page.
fn debrief_of(scenario: &Scenario, commands: impl Iterator<Item = String>) -> Debrief {
    let lines: Vec<_> = commands.map(|it| format!("at page+5s {it}")).collect();
    let lines = script::parse(&lines.join("\n")).expect("a script");
    let session = played(scenario.clone(), &lines, Mode::Operator).expect("valid commands");
    session.debrief().expect("a rehearsal")
}

/// For each incident, words of the timeline entry that its `cause` describes.
const FAULTS: [(&str, &str); 25] = [
    ("dark-brokers", "broker kill"),
    ("double-orders", "link reset"),
    ("failed-checkouts", "credentials expire"),
    ("failed-invoices", "kafka-acls.sh --remove"),
    ("failed-shipments", "address refuse"),
    ("falling-brokers", "a new producer for every record"),
    ("fighting-replicas", " starts"),
    ("frozen-settlement", "producer pause"),
    ("late-alarms", "idle-timeout"),
    ("late-cache", "rate "),
    ("missing-replica", "disk full"),
    ("one-lagging-reader", "rate "),
    ("rejected-writes", "broker stop"),
    ("slow-acks", "disk slow"),
    ("slow-receipts", "delivery callback"),
    ("slow-reports", "producer_byte_rate"),
    ("stalled-fleet", "link cut"),
    ("stuck-payroll", "request delay"),
    ("thin-replicas", "link cut"),
    ("two-addresses", " starts"),
    ("waiting-messages", "producer_byte_rate"),
    ("waiting-orders", "disk slow"),
    ("waiting-scans", "broker stop"),
    ("waiting-sends", "delivery callback"),
    ("waiting-threads", "rate "),
];

/// The timeline has the fault as a cause before the first page, and credits the solution.
fn check_timeline(name: &str, case: &str, debrief: &Debrief) {
    let timeline = debrief.timeline.as_ref().unwrap();
    let (_, fault) = FAULTS.iter().find(|(it, _)| *it == name).unwrap();
    let rows = || timeline.json.as_array().unwrap().iter();
    let has_cause = rows().any(|it| {
        it["kind"] == "cause"
            && it["text"].as_str().unwrap().contains(fault)
            && it["seconds"].as_f64() < debrief.times.page
    });
    let mut effects = rows().flat_map(|it| it["effects"].as_array().unwrap());
    let has_credit = effects.any(|it| {
        ["outage", "recovery"].contains(&it["figure"].as_str().unwrap())
            && it["after"].as_f64() < it["before"].as_f64()
    });
    assert!(has_cause && has_credit, "{case}:\n{}", timeline.text);
}

/// Checks one variant, and returns its cause and solution, which name the victims. It opens only
/// if doing nothing loses.
fn check(name: &str, variant: u64) -> String {
    let scenario = open(name, variant);
    let case = format!("{name} --variant {variant}");
    let config = &scenario.config;
    let playbook = &scenario.playbook;
    for producer in config.producers.iter().filter_map(|it| it.client.java()) {
        assert!(producer.delivery_timeout_ms <= 120_000, "{case}");
    }

    let ids: BTreeSet<_> = config
        .producers
        .iter()
        .map(|it| it.client.client_id())
        .collect();
    assert_eq!(
        ids.len(),
        config.producers.len(),
        "{case}: a quota would hit several"
    );

    let solved = played(scenario.clone(), &playbook.solution.lines, Mode::Operator).unwrap();
    let mut log = solved.command_log().entries().iter();
    assert!(!log.any(|it| matches!(it.kind, Kind::Refused(_))), "{case}");
    let debrief = solved.told_debrief().unwrap();
    check_timeline(name, &case, &debrief);
    assert_eq!(debrief.verdict, "won", "{case}");
    // The solution uses no error budget by definition, and time costs 20 points at most.
    assert!(debrief.score >= 80, "{case}: {:?}", debrief.costs);

    let producers = config.producers.iter().map(|it| &it.name);
    let clients: Vec<_> = producers
        .chain(config.groups.iter().map(|it| &it.name))
        .collect();
    let stops = clients
        .iter()
        .map(|it| format!("kubectl scale deploy/{it} --replicas=0"));
    let escalations = TEAMS.iter().map(|it| format!("escalate {it}"));
    let blind: [(&str, Vec<String>); 2] = [
        ("stopping every client", stops.collect()),
        ("escalating blindly", escalations.collect()),
    ];
    for (what, commands) in blind {
        let verdict = debrief_of(&scenario, commands.into_iter()).verdict;
        assert_eq!(verdict, "lost", "{case}: {what}");
    }
    let diagnosis = format!("diagnose {}", playbook.diagnoses[0]);
    let restarts = clients
        .iter()
        .map(|it| format!("kubectl rollout restart deploy/{it}"));
    let brokers = config
        .brokers
        .iter()
        .map(|it| format!("broker restart {}", it.id));
    let score = debrief_of(&scenario, restarts.chain(brokers).chain([diagnosis])).score;
    assert!(score < 50, "{case}: restarting everything scores {score}");
    let solution = playbook.solution.lines.iter().map(|it| it.command.as_str());
    playbook.cause.clone() + &solution.collect::<String>()
}

#[test]
fn only_a_targeted_fix_wins_a_variant_of_the_first_incident() {
    check(&library::incidents()[0].name, 1);
}

#[test]
fn a_variant_repeats_exactly_and_its_briefing_fits_another_incident() {
    assert_eq!(
        source("frozen-settlement", 4),
        source("frozen-settlement", 4)
    );
    let [one, other] = ["frozen-settlement", "fighting-replicas"].map(|name| open(name, 4));
    assert_eq!(one.playbook.briefing, other.playbook.briefing);
    // The producer that the incident brings has a drawn name.
    assert!(!other.text.contains("replica-2"));
    assert_eq!(one.config.producers.len() + 1, other.config.producers.len());
}

fn check_cached_review(name: &str) {
    let arranged = arranged(name, 1);
    let scenario = open_rehearsal(&arranged.source, None, &[]).unwrap();
    let mut session = played(scenario, &[], Mode::Operator).unwrap();
    let replayed = session.compared_debrief().unwrap().comparison;
    session.set_trials(arranged.trials);
    assert_eq!(
        session.compared_debrief().unwrap().comparison,
        replayed,
        "{name}"
    );
}

#[test]
fn a_review_from_cached_trials_has_the_same_comparison_as_from_new_runs() {
    check_cached_review("stuck-payroll");
}

const WAITS: &str = "kafka_producer_producer_metrics_bufferpool_wait_ratio > 0.1";
const IS_FULL: &str = "librdkafka_msg_size / librdkafka_msg_size_max > 0.8";
/// The incidents of a full buffer, each with the query that finds its victim.
const FULL_BUFFERS: [(&str, &str); 5] = [
    ("waiting-messages", IS_FULL),
    ("waiting-orders", WAITS),
    ("waiting-scans", IS_FULL),
    ("waiting-sends", WAITS),
    ("waiting-threads", WAITS),
];

fn check_full_buffer_pages(incidents: &[(&str, &str)], variants: RangeInclusive<u64>) {
    for &(name, symptom) in incidents {
        for variant in variants.clone() {
            let scenario = open(name, variant);
            let alerts: Vec<_> = scenario.playbook.alerts.iter().map(|it| &it.name).collect();
            assert_eq!(alerts, ["ProducerBufferFilling"], "{name} {variant}");
            let mut session = Session::open(scenario, Memory::ForwardsOnly);
            while session.rehearsal().unwrap().pages().is_empty() {
                let _ = session.advance_to(session.now() + SimSpan::from_seconds(1), u64::MAX);
            }
            let found = session.command(&format!("query 4710 + count({symptom})"));
            assert!(found.unwrap().contains("4711"), "{name} {variant}");
        }
    }
}

#[test]
fn a_full_buffer_variant_pages_with_only_one_producer_showing_the_symptom() {
    check_full_buffer_pages(&FULL_BUFFERS[..1], 1..=1);
}

#[test]
fn a_run_that_began_during_the_trials_equals_one_that_begins_after_them() {
    // The first has unavoidable records, and the second names its stable offset.
    for name in ["slow-acks", "stuck-payroll"] {
        let setting = Setting {
            player: Some(Mode::Operator),
            ..setting(1)
        };
        let arranged = arrange(&Source::Embedded(name.to_owned()), setting).unwrap();
        let scenario = open_rehearsal(&arranged.source, None, &[]).unwrap();
        assert!(name != "slow-acks" || scenario.playbook.unavoidable > 0);
        assert!(arranged.opening.is_some(), "{name}");
        let begin = |opening| {
            let mut session = begin_from(&scenario, None, opening).unwrap();
            let page = session.now();
            let review = session.debrief();
            session.rewind_to(page - SimSpan::from_seconds(1));
            (page, review, session.digest(), session.debrief())
        };
        assert_eq!(begin(arranged.opening), begin(None), "{name}");
    }
}

mod slow {
    use super::*;

    /// Checks five variants of every fourth incident.
    fn check_quarter(skip: usize) {
        for entry in library::incidents().iter().skip(skip).step_by(4) {
            let causes: BTreeSet<_> = (1..=5).map(|variant| check(&entry.name, variant)).collect();
            assert!(causes.len() > 1, "{} has one victim", entry.name);
        }
    }

    #[test]
    #[ignore = "five variants of each"]
    fn only_a_targeted_fix_wins_the_first_quarter_of_the_incidents() {
        check_quarter(0);
    }

    #[test]
    #[ignore = "five variants of each"]
    fn only_a_targeted_fix_wins_the_second_quarter_of_the_incidents() {
        check_quarter(1);
    }

    #[test]
    #[ignore = "five variants of each"]
    fn only_a_targeted_fix_wins_the_third_quarter_of_the_incidents() {
        check_quarter(2);
    }

    #[test]
    #[ignore = "five variants of each"]
    fn only_a_targeted_fix_wins_the_fourth_quarter_of_the_incidents() {
        check_quarter(3);
    }

    #[test]
    #[ignore = "50 variants"]
    fn all_full_buffer_variants_page_with_only_one_producer_showing_the_symptom() {
        check_full_buffer_pages(&FULL_BUFFERS, 1..=10);
    }

    #[test]
    #[ignore = "a second incident"]
    fn a_review_of_a_slow_disk_from_cached_trials_has_the_same_comparison_as_from_new_runs() {
        check_cached_review("slow-acks");
    }

    #[test]
    #[ignore = "draws variants until one applies"]
    fn an_inapplicable_random_variant_is_replaced_by_another() {
        let incident = Source::Embedded("double-orders".to_owned());
        let mut drawn = setting(41);
        assert!(arrange(&incident, drawn).is_err());
        let redrawn = arrange_drawn(&incident, &Record::default(), &mut drawn).unwrap();
        assert_eq!(redrawn.source, source("double-orders", drawn.variant));
    }
}

//! Tests `--twist`. Each game is replayed in full from its text, as a player would meet it.

use kdrill::rehearsal::Mode;
use kdrill::rehearsal::debrief::Debrief;
use kdrill::rehearsal::script::ScriptLine;
use kdrill::scenario::Scenario;
use kdrill::session::{Memory, Session};

use crate::support::sandbox::Sandbox;

/// Each twist, an incident, and whether the incident's usual solution must fail. Then a command
/// that shows the twist to an operator 40 s after the page, and what it must print.
#[rustfmt::skip]
const TWISTS: [(&str, &str, bool, &str, &str); 8] = [
    ("second-crash", "slow-reports", true, "kubectl get events", "Exited"),
    ("team-away", "slow-acks", true, "escalate", "covers for us"),
    ("second-quota", "stuck-payroll", true, "kubectl get events | tail -1", "producer_byte_rate"),
    ("stopped-group", "stalled-fleet", true, "kafka-consumer-groups.sh --list --state", "Empty"),
    ("rotated-passwords", "slow-receipts", true, "kubectl get events", "Rotated"),
    ("innocent-release", "slow-reports", false, "logs all | grep linger.ms", "linger.ms = 100"),
    ("missing-target", "failed-invoices", false, "query count(up == 0) * 617", "617"),
    ("already-fixed", "failed-invoices", false, "kubectl get events", "--add --allow"),
];

fn game(incident: &str, twist: &str) -> Scenario {
    let sandbox = Sandbox::empty();
    let shown = sandbox.run(&format!("show {incident} --variant 1 --twist {twist}"), 0);
    sandbox.write("game.toml", shown.out);
    sandbox.open("game.toml", &[])
}

fn at_page(game: &Scenario) -> Session {
    let mut session = Session::open(game.clone(), Memory::ForwardsOnly);
    assert!(session.go_on_call());
    session
}

fn played(game: &Scenario, lines: &[ScriptLine]) -> Debrief {
    let mut session = Session::open(game.clone(), Memory::ForwardsOnly);
    session.set_mode(Mode::Operator);
    session.play(lines).expect("valid commands");
    session.debrief().expect("a rehearsal")
}

#[test]
fn a_needless_change_and_lowering_min_isr_each_count_as_a_mistake() {
    let topic = &game("failed-invoices", "already-fixed").config.topics[0]
        .name
        .clone();
    let sandbox = Sandbox::empty();
    sandbox.write(
        "script.txt",
        format!(
            "at page+5s topic config {topic} max.message.bytes=2000000\n\
             at page+6s topic config {topic} min.insync.replicas=1"
        ),
    );
    let game = "rehearse failed-invoices --variant 1 --twist already-fixed";
    let line = format!("{game} --mode operator --script script.txt --format json");
    let debrief = sandbox.run(&line, 0).json();
    assert_eq!(debrief["twist"]["name"], "already-fixed");
    assert_eq!(debrief["replay"], format!("kdrill {game}"));
    let mistakes = debrief["mistakes"].to_string();
    for mistake in ["needless change", "weaker durability"] {
        assert_eq!(mistakes.matches(mistake).count(), 1, "{mistakes}");
    }
}

#[test]
fn a_hot_partition_shows_among_a_harmless_acl_change_and_deployment() {
    let mut session = at_page(&game("waiting-orders", "none"));
    let events = session.command("kubectl get events").expect("events");
    for change in ["kafka-acls.sh --remove", "New deployment"] {
        assert!(events.contains(change), "{events}");
    }
    // The incident's weights are 1, 1 and 6, so the share is 0.75. Another topic's is at most 1/3.
    let offsets = "by (topic) (kafka_topic_partition_current_offset)";
    let query = format!("query 4710 + count(max {offsets} / sum {offsets} > 0.6)");
    assert!(session.command(&query).expect("a query").contains("4711"));
}

#[test]
fn a_diagnosis_without_changes_scores_100_if_the_incident_is_already_fixed() {
    let sandbox = Sandbox::empty();
    let script = "at page+5s kubectl get events\nat page+9s diagnose disk-full";
    sandbox.write("script.txt", script);
    let line = "rehearse missing-replica --variant 1 --twist already-fixed --mode operator \
                --script script.txt --format json";
    let debrief = sandbox.run(line, 0).json();
    let [attempt, idle] = [0, 1].map(|run| &debrief["comparison"][run]);
    // 20 points for 540 s: a recovery of this length would cost one.
    assert!(attempt["recovery"].as_f64().expect("a win") > 13.5);
    assert_eq!(attempt["score"], 100, "{}", debrief["costs"]);
    // Doing nothing has the same failed records, and lacks only the diagnosis and the inspection.
    assert_eq!(idle["score"], 100 - 30 - 5);
}

#[test]
fn an_alert_fires_for_the_broker_of_the_incident_and_pages_again_for_that_of_the_twist() {
    let game = game("missing-replica", "second-crash");
    let alert = game
        .playbook
        .alerts
        .iter()
        .position(|it| it.name == "BrokerDown")
        .expect("an alert");
    let mut session = at_page(&game);
    let pages = |it: &Session| {
        it.rehearsal()
            .expect("a rehearsal")
            .pages()
            .iter()
            .filter(|page| page.alert == alert)
            .count()
    };
    assert_eq!(
        session
            .rehearsal()
            .expect("a rehearsal")
            .alert(alert)
            .word(),
        "FIRING"
    );
    assert_eq!(pages(&session), 1);
    // The crash comes after 20 s, and the next scrape and evaluation within 5 s each.
    session.command("wait 30s").expect("a wait");
    assert_eq!(pages(&session), 2);
    let users = session
        .command("kafka-configs.sh --describe --entity-type users")
        .expect("users");
    assert!(
        users.contains("user-principal 'tracker' are SCRAM-SHA-512=iterations=4096"),
        "{users}"
    );
}

#[test]
fn the_newest_event_is_a_harmless_change_to_a_real_client() {
    let game = game("failed-invoices", "none");
    let newest = at_page(&game)
        .command("kubectl get events | tail -1")
        .expect("events");
    // The fault removes an ACL of `tracker`.
    assert!(!newest.contains("tracker"), "{newest}");
    assert!(
        game.config
            .producers
            .iter()
            .any(|it| newest.contains(&it.name)),
        "{newest}"
    );
}

mod slow {
    use super::*;

    #[test]
    #[ignore = "16 games"]
    fn a_twist_can_be_seen_and_its_solution_wins_where_the_usual_one_fails() {
        for (twist, incident, is_decisive, command, shown) in TWISTS {
            let [twisted, plain] = [twist, "none"].map(|it| game(incident, it));
            let solved = played(&twisted, &twisted.playbook.solution.lines);
            // The solution uses no error budget by definition, and time costs 20 points at most.
            assert!(solved.score >= 80, "{twist}: {:?}", solved.costs);
            let usual = &plain.playbook.solution.lines;
            assert_eq!(played(&twisted, usual).score < 60, is_decisive, "{twist}");

            let mut session = at_page(&twisted);
            let requests = usual.iter().filter(|it| it.command.starts_with("escalate"));
            for line in requests.map(|it| it.command.as_str()).chain(["wait 40s"]) {
                session.command(line).expect("a valid command");
            }
            let output = session.command(command).expect("a valid command");
            assert!(output.contains(shown), "{twist}: {output}");
        }
    }

    #[test]
    #[ignore = "a further game"]
    fn a_second_fault_does_not_hide_that_the_first_needs_no_action() {
        // Here a metadata request happens to keep the idle connection open for three records.
        let game = "show late-alarms --variant 3 --twist second-crash";
        let refusal = Sandbox::empty().run(game, 2).err;
        assert!(refusal.contains("from the first fault"), "{refusal}");
    }

    #[test]
    #[ignore = "a further game"]
    fn a_usual_solution_that_ends_in_an_outage_does_not_win() {
        // Its restart of a broker makes clients log in again, with passwords that have expired.
        Sandbox::empty()
            .run(
                "rehearse missing-replica --variant 9576 --twist rotated-passwords --verify",
                0,
            )
            .has("the usual solution fails");
    }

    #[test]
    #[ignore = "a further game"]
    fn a_producer_that_stays_locked_out_loses_the_game_and_is_left_behind() {
        let sandbox = Sandbox::empty();
        let script = "at page+5s deploy wallet partitioner=murmur2_random\n\
                      at page+6s producer restart storefront\n\
                      at page+95s credentials renew User:wallet";
        sandbox.write("script.txt", script);
        let game = "rehearse two-addresses --variant 1232 --twist rotated-passwords";
        let line = format!("{game} --mode operator --script script.txt --format json");
        let debrief = sandbox.run(&line, 1).json();
        let goals = debrief["goals"].as_array().expect("goals").iter();
        let unmet: Vec<_> = goals.filter(|it| it["is_reached"] == false).collect();
        assert!(
            unmet
                .iter()
                .any(|it| it["name"] == "no producer fails to authenticate")
        );
        let left = debrief["left_behind"].to_string();
        assert!(left.contains("have expired"), "{left}");
    }

    #[test]
    #[ignore = "a further game"]
    fn games_share_their_briefing_first_step_hint_count_and_time_limit() {
        let first_screen = |incident, twist| {
            let game = game(incident, twist);
            let playbook = &game.playbook;
            let page = at_page(&game).now();
            let hints: usize = playbook.steps.iter().map(|it| it.hints.len()).sum();
            let limit = playbook.deadline.expect("a deadline").since(page);
            (
                playbook.briefing.clone(),
                playbook.steps[0].say.clone(),
                hints,
                limit,
            )
        };
        // As variants, these last 8 and 16 minutes, and have three and four hints.
        assert_eq!(
            first_screen("frozen-settlement", "none"),
            first_screen("failed-invoices", "already-fixed")
        );
    }

    #[test]
    #[ignore = "a further game"]
    fn the_debrief_lists_a_process_that_still_hangs_as_left_behind() {
        let sandbox = Sandbox::empty();
        sandbox.write("script.txt", "at page+1s give-up");
        for (incident, process) in [
            ("rejected-writes", "broker"),
            ("frozen-settlement", "producer"),
        ] {
            let line =
                format!("rehearse {incident} --variant 1 --mode operator --script script.txt");
            let debrief = sandbox.run(&format!("{line} --format json"), 1).json();
            let mut left = debrief["left_behind"].as_array().expect("a list").iter();
            let hangs = |text: &str| text.starts_with(process) && text.ends_with(" hangs");
            assert!(
                left.any(|item| item.as_str().is_some_and(hangs)),
                "{debrief}"
            );
        }
    }
}

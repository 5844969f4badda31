//! Tests that a debrief is short, agrees with itself, and credits the action that was decisive.

use kdrill::app::placement::begin;
use kdrill::rehearsal::{Mode, script};
use kdrill::session::{Memory, Session};
use serde_json::Value;

use crate::support::plays::{incidents, open};
use crate::support::sandbox::Sandbox;
use crate::support::tier::Tier;

/// The keys of a count in the comparison and in the summary.
const COUNTS: [(&str, &str); 6] = [
    ("failed", "/delivery/records_failed"),
    ("never_sent", "/delivery/records_never_sent"),
    ("abandoned", "/delivery/records_abandoned"),
    ("lost", "/delivery/records_lost_acknowledged"),
    ("duplicated", "/delivery/records_duplicated"),
    ("delayed", "/latency/records_late"),
];

const TWO_DOWN: &str = "
scenario.duration = '8m'
cluster.brokers = 3
topic = [{ name = 'orders', partitions = 3, replication-factor = 3, config.min.insync.replicas = 2 }]
producer = [{ name = 'shop', load = [{ topic = 'orders', rate = 20 }] }]
timeline = [{ at = '30s', do = 'broker kill 2,3' }]
";

/// A goal that is out of reach, so that a game goes on.
const ENDLESS: &str = "
victory = [{ metric = 'controller.FencedBrokerCount', above = 5 }]
prometheus.rules = ['builtin']
";

fn rows(debrief: &Value) -> &[Value] {
    debrief["timeline"].as_array().expect("a list")
}

fn has_met_goals(row: &Value) -> bool {
    row["verdict"]
        .as_str()
        .is_some_and(|it| it.starts_with("met the goals"))
}

/// Each solution follows a harmless change, which must get no credit.
fn check_solutions(tier: Tier) {
    for incident in tier.select(incidents(), 5) {
        let scenario = open(&incident, None);
        let topic = &scenario.config.topics[0].name;
        let harmless = format!("at page topic config {topic} segment.ms=86400000");
        let mut lines = script::parse(&harmless).expect("a script");
        lines.extend_from_slice(&scenario.playbook.solution.lines);
        let mut session = Session::open(scenario, Memory::ForwardsOnly);
        session.set_mode(Mode::Operator);
        session.play(&lines).expect("valid commands");
        let debrief = session.compared_debrief().expect("a rehearsal");
        let text = debrief.markdown();
        let json: Value = serde_json::from_str(&debrief.json()).expect("JSON");

        let mut actions = rows(&json).iter().filter(|it| it["kind"] == "action");
        let first = actions.next().expect("an action");
        assert_eq!(first["verdict"], "no notable effect", "{text}");
        assert!(actions.any(has_met_goals), "{text}");
        assert!(rows(&json).iter().any(|it| it["kind"] == "cause"), "{text}");

        for (key, path) in COUNTS {
            let count = json["summary"].pointer(path).and_then(Value::as_u64);
            assert_eq!(
                json["comparison"][0][key],
                count.unwrap_or(0),
                "{key} in {text}"
            );
        }
        let (_, rest) = text.split_once("## Summary").expect("a summary");
        for noun in ["late", "failed", "never sent"] {
            let counted = regex::Regex::new(&format!(r"\d {noun}\b")).expect("a pattern");
            assert!(counted.find_iter(rest).count() <= 1, "{noun} in {text}");
        }
        assert!(text.lines().count() <= 70, "{text}");
    }
}

#[test]
fn a_debrief_gives_each_count_once_and_credits_the_solution() {
    check_solutions(Tier::Sample);
}

fn two_down(scenario: &str, script: &str, code: i32) -> Value {
    let sandbox = Sandbox::empty();
    sandbox.write("night.toml", scenario);
    sandbox.write("acts.txt", script);
    let line = "rehearse night.toml --mode operator --script acts.txt --format json";
    sandbox.run(line, code).json()
}

fn row<'a>(debrief: &'a Value, part: &str) -> &'a Value {
    let has_part = |it: &&Value| it["text"].as_str().is_some_and(|it| it.contains(part));
    let found = rows(debrief).iter().find(has_part);
    found.unwrap_or_else(|| panic!("{part} in {:#}", debrief["timeline"]))
}

#[test]
fn a_restart_that_does_not_help_gets_no_credit() {
    let script = "at page+1s kubectl rollout restart deploy/shop\nat page+60s broker start 2,3";
    let debrief = two_down(TWO_DOWN, script, 0);
    assert!(!has_met_goals(row(&debrief, "rollout restart")));
    assert!(has_met_goals(row(&debrief, "broker start")));
}

#[test]
fn of_two_actions_that_only_work_together_the_later_meets_the_goals() {
    let scenario = TWO_DOWN.replace("replicas = 2", "replicas = 3");
    let debrief = two_down(
        &scenario,
        "at page broker start 2\nat page+90s broker start 3",
        0,
    );
    let first = row(&debrief, "start 2")["verdict"].to_string();
    assert!(first.contains("helped to meet the goals"), "{first}");
    assert!(has_met_goals(row(&debrief, "start 3")));
}

#[test]
fn a_later_action_that_breaks_a_goal_does_not_share_the_credit() {
    let script = "at page broker start 2,3\nat page+30s kubectl scale deploy/shop --replicas=0";
    let debrief = two_down(TWO_DOWN, script, 1);
    let [fix, stop] = ["broker start", "scale"].map(|it| row(&debrief, it)["verdict"].to_string());
    assert!(
        fix.contains("met the goals") && !fix.contains("would have"),
        "{fix}"
    );
    assert!(stop.contains("broke a goal"), "{stop}");
}

#[test]
fn a_team_does_not_claim_the_repairs_of_the_operator() {
    for (starts, reply) in [
        (
            "broker start 2\nat page+7s broker start 3",
            "found the fault repaired already",
        ),
        ("broker start 2", "found a part repaired already"),
    ] {
        let script =
            format!("at page+5s escalate platform\nat page+6s {starts}\nat page+70s logs brokers");
        let debrief = two_down(TWO_DOWN, &script, 0);
        row(&debrief, reply);
        assert!(!has_met_goals(row(&debrief, "escalate")));
    }
}

#[test]
fn a_team_does_not_call_a_fault_repaired_that_the_operator_has_brought_back() {
    for (asked, reply) in [
        (50, "We have left what your commands did: broker 2 is down"),
        (30, "repaired. That was before your own command"),
        (0, "you have undone yours since"),
    ] {
        let mut lines = [
            (1, "broker start 2,3"),
            (40, "broker stop 2"),
            (asked, "escalate platform"),
            (120, "give-up"),
        ];
        lines.sort_unstable();
        let script = lines.map(|(at, line)| format!("at page+{at}s {line}"));
        let debrief = two_down(&format!("{TWO_DOWN}{ENDLESS}"), &script.join("\n"), 1);
        row(&debrief, reply);
    }
}

#[test]
fn a_command_at_the_instant_of_a_reply_does_not_change_it() {
    let script = "at page broker start 2,3\nat page+25s escalate platform\n\
                  at page+85s broker stop 1\nat page+2m give-up";
    let debrief = two_down(&format!("{TWO_DOWN}{ENDLESS}"), script, 1);
    let reply = row(&debrief, "platform team")["text"].to_string();
    assert!(!reply.contains("your own command"), "{reply}");
}

#[test]
fn records_that_two_actions_abandon_together_are_listed_once() {
    // Only a producer that runs again can fill the buffer that the restart discards.
    let scenario = TWO_DOWN.replace(
        "2,3' }",
        "2,3' }, { at = '30s', do = 'producer crash shop' }",
    );
    let script = "at page producer restart shop\nat page+60s kubectl scale deploy/shop --replicas=0\n\
                  at page+2m give-up";
    let debrief = two_down(&scenario, script, 1);
    let effects = rows(&debrief)
        .iter()
        .filter_map(|it| it["effects"].as_array());
    let abandoned = effects.flatten().filter(|it| it["figure"] == "abandoned");
    let size = |it: &Value| it["after"].as_f64().unwrap() - it["before"].as_f64().unwrap();
    let listed: f64 = abandoned.map(size).sum();
    let total = debrief["summary"]["delivery"]["records_abandoned"].as_f64();
    assert!(0.0 < listed && Some(listed) <= total, "{debrief:#}");
}

#[test]
fn a_few_hot_keys_do_not_stand_for_all_keys() {
    let sandbox = Sandbox::empty();
    sandbox.write(
        "acts.txt",
        "at page deploy web-python partitioner=murmur2_random",
    );
    let line = "rehearse two-addresses --mode operator --script acts.txt --format json";
    let debrief = sandbox.run(line, 0).json();
    // Two unrelated hashes agree on one key in twelve.
    let share = debrief["summary"]["partitions"]["moved_keys_share"].as_f64();
    assert!(
        share.is_some_and(|it| (it - 11.0 / 12.0).abs() < 0.01),
        "{share:?}"
    );
}

#[test]
fn a_repair_that_a_team_was_about_to_make_only_comes_sooner() {
    let script = "at page escalate platform\nat page+10s broker start 2,3\nat page+2m logs brokers";
    let debrief = two_down(TWO_DOWN, script, 0);
    // The team takes 60 s, and the operator's start 10 s and 20 s.
    let effect = &row(&debrief, "broker start")["effects"][0];
    let gain = effect["before"]
        .as_f64()
        .zip(effect["after"].as_f64())
        .map(|it| it.0 - it.1);
    assert_eq!(effect["figure"], "recovery", "{debrief:#}");
    assert!(
        gain.is_some_and(|it| (25.0..35.0).contains(&it)),
        "{effect}"
    );
}

#[test]
fn a_recovery_counts_from_the_fix_and_not_from_its_confirmation() {
    let goal = "[[victory]]\nhealthy = 'shop'\n[[victory]]\nequals = 0\nincrease-over = '3m'\n\
                metric = 'producer.shop.kdrill-records-late'\n[prometheus]\nrules = ['builtin']";
    let debrief = two_down(&format!("{TWO_DOWN}{goal}"), "at page broker start 2,3", 0);
    let time = |key: &str| debrief["times"][key].as_f64().expect("a time");
    // A broker starts in 20 s.
    assert!(
        (20.0..40.0).contains(&(time("mitigate") - time("page"))),
        "{debrief:#}"
    );
    assert!(179.0 < time("decided") - time("mitigate"), "{debrief:#}");
}

#[test]
fn a_throttle_that_is_the_fault_has_one_row_in_the_handover() {
    let throttle = "topic config orders follower.replication.throttled.replicas=*";
    let faults = format!("kill 2,3' }}, {{ at = '30s', do = '{throttle}' }}");
    let debrief = two_down(
        &TWO_DOWN.replace("kill 2,3' }", &faults),
        "at page broker start 2,3",
        0,
    );
    let rows = debrief["handover"].as_array().expect("a list").iter();
    let own = rows.filter(|it| it["differences"].to_string().contains("throttled"));
    assert_eq!(own.count(), 1, "{:#}", debrief["handover"]);
}

#[test]
fn a_group_that_keeps_up_has_no_problem_with_a_dropped_connection() {
    let sandbox = Sandbox::empty();
    sandbox.write(
        "acts.txt",
        "at page+1s deploy wallet connections.max.idle.ms=30000",
    );
    let game = "late-alarms --variant 8256 --twist innocent-release";
    let line = format!("rehearse {game} --mode operator --script acts.txt --format json");
    let debrief = sandbox.run(&line, 0).json();
    assert_ne!(
        debrief["summary"]["consumers"]["mark"], "problem",
        "{debrief:#}"
    );
}

/// Plays a generated game, and returns its debrief.
fn game(variant: u32, script: &str, code: i32) -> Value {
    let sandbox = Sandbox::empty();
    sandbox.write("acts.txt", script);
    let options = "--twist any --mode operator --script acts.txt --format json";
    let line = format!("rehearse --variant {variant} {options}");
    sandbox.run(&line, code).json()
}

#[test]
fn a_broker_that_a_team_reboots_in_the_last_instant_is_not_handed_over_as_hung() {
    let script = "at page escalate platform kafka-3
at page+10s topic config purchases min.insync.replicas=1
at page+45s broker start 2
at page+75s kafka-configs.sh --alter --entity-type clients --entity-name loyalty --delete-config producer_byte_rate
at page+100s topic config purchases min.insync.replicas=2";
    let handover = game(9384, script, 0)["handover"].to_string();
    assert!(!handover.contains("hangs"), "{handover}");
}

#[test]
fn nothing_moves_the_recovery_of_a_game_that_does_not_recover() {
    let script = "at page escalate application accounting
at page ssh kafka-5 sudo systemctl restart kafka
at page+70s kubectl scale deployment/accounting --replicas=6
at page+100s kubectl scale deployment/accounting --replicas=2
at page+100s kubectl scale deployment/wallet --replicas=0
at page+180s kubectl scale deployment/wallet --replicas=1";
    let debrief = game(9505, script, 1);
    let verdict = row(&debrief, "wallet --replicas=0")["verdict"].to_string();
    assert!(verdict.contains("cost"), "{verdict}");
    assert!(!verdict.contains("recovery"), "{verdict}");
}

#[test]
fn a_short_pause_that_prevents_duplicates_is_no_needless_disruption() {
    let script = "at page escalate network pricer
at page kubectl scale deployment/pricer --replicas=0
at page+20s kubectl scale deployment/pricer --replicas=1
at page+60s kubectl rollout undo deployment/pricer
at page+180s escalate platform kafka-3
at page+180s ssh kafka-3 sudo systemctl start kafka";
    let debrief = game(9263, script, 0);
    let verdict = row(&debrief, "--replicas=0")["verdict"].to_string();
    assert!(verdict.contains("duplicates"), "{verdict}");
    let handover = debrief["handover"].to_string();
    assert!(!handover.contains("disruption"), "{handover}");
}

#[test]
fn the_operator_is_told_that_a_recovery_is_being_confirmed() {
    let mut session = begin(&open("late-alarms", None), None).expect("a page");
    session
        .command("deploy monitor connections.max.idle.ms=20000")
        .expect("a deploy");
    let reply = session.command("wait 2m").expect("a wait");
    assert!(
        reply.ends_with("the recovery is being confirmed."),
        "{reply}"
    );
}

#[test]
fn ssh_reaches_a_host_whose_broker_is_down_but_not_one_that_is_cut_off() {
    let scenario = TWO_DOWN.replace(
        "kill 2,3' }",
        "kill 2' }, { at = '30s', do = 'link cut 3 *' }",
    );
    let script = "at page ssh kafka-2 df -h\nat page+1s ssh kafka-3 df -h";
    let failures = two_down(&scenario, script, 1)["failures"].to_string();
    assert!(
        failures.contains("kafka-3 port 22: Connection timed out"),
        "{failures}"
    );
    assert!(!failures.contains("kafka-2"), "{failures}");
}

mod slow {
    use super::*;

    #[test]
    #[ignore = "the other incidents"]
    fn every_other_debrief_gives_each_count_once_and_credits_the_solution() {
        check_solutions(Tier::Rest);
    }
}

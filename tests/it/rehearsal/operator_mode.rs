//! Tests a rehearsal's operator mode: what it hides and refuses, how long actions take, and how it
//! scores an attempt.

#![expect(clippy::unwrap_used, reason = "a test that cannot go on has failed")]

use crossterm::event::KeyCode;
use kdrill::app::placement::begin;
use kdrill::rehearsal::debrief::Debrief;
use kdrill::rehearsal::script::{self, ScriptLine};
use kdrill::rehearsal::{Mode, Verdict};
use kdrill::scenario::{self, Overrides, Scenario, Source};
use kdrill::session::{Memory, Session};
use kdrill::sim::fact::BrokerState;
use kdrill::sim::ids::BrokerIndex;
use kdrill::sim::time::SimSpan;
use kdrill::tui::state::settings::Settings;
use kdrill::tui::style::theme::{Charset, Colors};

use crate::support::rejection;
use crate::support::sandbox::Sandbox;
use crate::support::stage::{Stage, run_of};

/// Broker 2 dies, and a firewall cuts a second application off, which no goal is about.
const NIGHT: &str = r#"
scenario = { format = 1, title = "Broker 2 has died", duration = "300s" }
cluster = { brokers = 3 }
topic = [{ name = "orders", partitions = 3, replication-factor = 3 }]
producer = [
    { name = "shop", load = [{ topic = "orders", rate = 5 }] },
    { name = "audit", load = [{ topic = "orders", rate = 1 }] },
]
timeline = [{ at = "5s", do = "broker kill 2" }, { at = "6s", do = "link cut audit 3" }]
prometheus = { scrape-interval = "5s", evaluation-interval = "5s" }

[rehearsal]
briefing = "You are on call."
cause = "A power supply failed."
diagnosis = "broker-down"
solution = ["at page+1s kafka-topics.sh --describe", "at page+2s broker start 2"]

[[alert]]
name = "UnderReplicatedPartitions"
expr = "sum(kafka_server_replicamanager_underreplicatedpartitions) > 0"
for = "10s"

[[escalation]]
team = "network"
delay = "15s"
do = "link heal audit 3"
reply = "We reverted a firewall rule."

[[step]]
name = "isr"
say = "Describe the topic."
require = "kafka-topics.sh --describe --topic orders"

[[step]]
after = "isr"
say = "Restore the replicas."
require = "broker start 2"

[[step]]
say = "Read the logs."
require = "logs 2"
optional = true

[[step]]
say = "Never lower the minimum ISR."
forbid = "topic config orders min.insync.replicas=1"

[[victory]]
name = "broker 2 leads again"
metric = "broker.1.UnderReplicatedPartitions"
equals = 0
for = "5s"
"#;
const DESCRIBE: &str = "at page+1s kafka-topics.sh --describe\n";
const START: &str = "at page+2s broker start 2\n";
const DIAGNOSE: &str = "at page+3s diagnose broker-down\n";

fn loaded(text: &str) -> Scenario {
    let name = "night".to_owned();
    let text = text.to_owned();
    scenario::open(Source::Text { name, text }, &Overrides::default()).unwrap()
}

fn on_call() -> Session {
    begin(&loaded(NIGHT), None).unwrap()
}

fn graded(scenario: &Scenario, lines: &[ScriptLine]) -> Debrief {
    let mut session = Session::open(scenario.clone(), Memory::ForwardsOnly);
    session.set_mode(Mode::Operator);
    session.play(lines).unwrap();
    session.debrief().unwrap()
}

/// The costs of a win at `NIGHT` in which the firewall is reported, apart from time.
#[track_caller]
fn costs(lines: &[&str]) -> Vec<(u32, String)> {
    let script = format!("at page escalate network\n{}", lines.concat());
    let debrief = graded(&loaded(NIGHT), &script::parse(&script).unwrap());
    assert_eq!(debrief.verdict, "won", "{}", debrief.markdown());
    let total: u32 = debrief.costs.iter().map(|it| it.points).sum();
    assert_eq!(debrief.score, 100 - total);
    let costs = debrief.costs.into_iter().map(|it| (it.points, it.what));
    costs.filter(|it| !it.1.contains("from page")).collect()
}

fn stage(session: Session, size: (u16, u16)) -> Stage {
    let settings = || Settings::new(Colors::True, Charset::Unicode);
    let mut stage = Stage::of(crate::support::embedded("full-buffer"), size, settings());
    stage.run = run_of(session, settings());
    stage.run.measure(stage.area);
    stage
}

fn enter(stage: Stage, line: &str) -> Stage {
    let stage = stage.press(&[KeyCode::Esc]).type_in(":").type_in(line);
    stage.press(&[KeyCode::Enter])
}

#[test]
fn the_run_starts_at_the_page_and_a_broker_start_takes_twenty_seconds() {
    let mut session = on_call();
    let page = session.rehearsal().unwrap().pages()[0].fired;
    assert_eq!(session.now(), page);
    session.command("escalate network").unwrap();
    let is_running =
        |it: &Session| it.simulation().broker(BrokerIndex(1)).state == BrokerState::Running;
    assert!(
        session
            .command("ssh kafka-2 sudo systemctl start kafka")
            .is_ok()
    );
    session.command("wait 19s").unwrap();
    assert!(!is_running(&session));
    assert!(session.command("wait 5m").unwrap().contains("finished"));
    assert!(is_running(&session) && matches!(session.verdict(), Verdict::Won { .. }));
    assert!(
        session.now() < page + SimSpan::from_seconds(60),
        "the wait ends at the verdict"
    );
}

#[test]
fn simulator_only_commands_are_refused_in_operator_mode() {
    let mut session = on_call();
    let digest = session.digest();
    for line in [
        "link heal audit 3",
        "disk heal 2",
        "broker resume 2",
        "rate shop 0",
        "broker stop 1 --for 1s",
        "broker kill 1 --lose-tail 5",
        "follow key",
        "sudo bash -c 'link heal audit 3'",
        "query kdrill_ledger_records_sent",
    ] {
        assert!(session.command(line).is_err(), "{line}");
    }
    assert!(session.journal().is_empty() && session.digest() == digest);
    let folder = tempfile::tempdir().unwrap();
    assert!(session.save(Some(&folder.path().join("run.toml"))).is_err());
    assert_eq!(folder.path().read_dir().unwrap().count(), 0);
}

#[test]
fn acting_before_the_page_is_refused() {
    let debrief = graded(
        &loaded(NIGHT),
        &script::parse("at 6s broker start 2").unwrap(),
    );
    assert_eq!(
        (debrief.verdict, debrief.commands[0].kind),
        ("lost", "refused")
    );
}

#[test]
fn an_always_firing_alert_does_not_count_as_a_page() {
    let watchdog = format!("{NIGHT}[[alert]]\nname = \"Watchdog\"\nexpr = \"vector(1)\"\n");
    let debrief = graded(&loaded(&watchdog), &[]);
    assert_eq!((debrief.verdict, debrief.pages.len()), ("lost", 1));
}

#[test]
fn a_dry_run_skips_nothing() {
    let text = NIGHT.replace(
        "prometheus =",
        "consumer = [{ group = \"g\", topic = \"orders\" }]\nprometheus =",
    );
    let reset = "at page+4s consumer close g\nat page+6s kafka-consumer-groups.sh --group g \
                 --reset-offsets --all-topics --to-latest";
    let verdicts = ["--dry-run", "--execute"].map(|flag| {
        let lines = script::parse(&format!("{START}{reset} {flag}")).unwrap();
        graded(&loaded(&text), &lines).verdict
    });
    assert_eq!(verdicts, ["won", "lost"]);
}

#[test]
fn a_team_replies_after_its_delay() {
    let mut session = on_call();
    let asked =
        ["network", "storage"].map(|it| session.command(&format!("escalate {it}")).unwrap());
    assert_eq!(asked[0].replace("network", "storage"), asked[1]);
    assert!(!session.command("wait 14s").unwrap().contains("firewall"));
    assert!(session.command("wait 1s").unwrap().contains("firewall"));
    assert!(
        session
            .command("wait 45s")
            .unwrap()
            .contains("found nothing")
    );
    assert!(
        session
            .command("escalate netwrok")
            .unwrap_err()
            .to_string()
            .contains("netw")
    );
}

#[test]
fn equivalent_commands_satisfy_playbook_steps_without_a_penalty() {
    let describe = "at page+1s bin/kafka-topics.sh --describe --under-replicated | wc -l\n";
    let restart = "at page+2s kubectl delete pod kafka-2\n";
    assert_eq!(costs(&[describe, restart, DIAGNOSE]), []);
}

#[test]
fn each_kind_of_operator_mistake_deducts_its_penalty_points() {
    let only = |lines: &[&str], points, words: &str| {
        let costs = costs(lines);
        assert!(
            matches!(&costs[..], [(it, what)] if *it == points && what.contains(words)),
            "{costs:?}"
        );
    };
    only(&[DESCRIBE, START], 30, "no diagnosis");
    only(
        &[DESCRIBE, START, "at page+9m diagnose disk full"],
        30,
        "wrong diagnosis: disk-full",
    );
    only(&[START, DIAGNOSE], 5, "skipped: Describe");
    only(
        &[START, DIAGNOSE, "at page+4s kafka-topics.sh --describe"],
        5,
        "out of order",
    );
    let with = |line, points, words| only(&[DESCRIBE, START, DIAGNOSE, line], points, words);
    with(
        "at page+4s producer restart shop",
        15,
        "needless disruption",
    );
    with("at page+4s escalate storage", 10, "needless escalation");
    with(
        "at page+4s kafka-configs.sh --alter --topic orders --add-config min.insync.replicas=1",
        25,
        "forbidden",
    );
    let harmless = "at page+4s topic config orders min.insync.replicas=2";
    assert_eq!(costs(&[DESCRIBE, START, DIAGNOSE, harmless]), []);
}

#[test]
fn rewinding_keeps_a_pending_action_and_makes_the_attempt_unscored() {
    let mut session = on_call();
    let page = session.now();
    session.command("broker start 2").unwrap();
    session.command("wait 10s").unwrap();
    assert!(session.compared_debrief().unwrap().is_scored);
    session.rewind_to(page + SimSpan::from_seconds(5));
    session
        .command("topic config orders retention.ms=600000")
        .unwrap();
    session.command("wait 2m").unwrap();
    let debrief = session.compared_debrief().unwrap();
    assert_eq!((debrief.verdict, debrief.score), ("won", 0));
    assert!(!debrief.is_scored && debrief.markdown().contains("Unscored practice"));
}

#[test]
fn no_pane_key_or_completion_reveals_the_cause() {
    for size in [(80, 24), (120, 36)] {
        let mut stage = stage(on_call(), size)
            .shows("UnderReplicatedPartitions")
            .type_in("5")
            .shows("records sent/s");
        for key in "123456789wv".chars().chain("8v7v1v5w".chars()) {
            stage = stage.press(&[KeyCode::Esc, KeyCode::Char(key)]);
            for secret in [
                "has died",
                "killed",
                "link",
                "power",
                "leads again",
                "minimum ISR",
            ] {
                stage = stage.lacks(secret);
            }
        }
        stage = enter(stage, "fork").shows("practice mode");
        stage = enter(stage, "chart ledger.records-sent").shows("no real exporter");
        stage = stage
            .press(&[KeyCode::Esc])
            .type_in(":disk ")
            .press(&[KeyCode::Tab]);
        stage.shows("resize").lacks("heal");
    }
}

#[test]
fn the_debrief_waits_for_the_diagnosis_and_compares_three_runs() {
    let stage = enter(stage(on_call(), (120, 60)), "broker start 2").shows("in progress");
    let stage = enter(stage, "wait 5m").shows("a fault is left");
    let stage = enter(stage, "wait 5m")
        .shows("What was the cause?")
        .lacks("has died");
    let stage = enter(stage, "diagnose broker-down").shows("broker-down (correct)");
    stage
        .shows("has died")
        .shows("doing nothing")
        .shows("reference solution");
}

#[test]
fn quitting_gives_a_debrief() {
    let debrief = stage(on_call(), (80, 24)).run.debrief().unwrap();
    assert!(debrief.verdict == "lost" && debrief.markdown().contains("power supply"));
}

#[test]
fn a_script_is_practice_unless_a_mode_is_given() {
    let sandbox = Sandbox::of("import");
    sandbox.write("night.toml", NIGHT);
    sandbox.write(
        "acts.txt",
        ["at page+1s link heal audit 3\n", START].concat(),
    );
    let line = "rehearse night.toml --script acts.txt --format json";
    let practice = sandbox.run(line, 0).json();
    assert!(practice["mode"] == "practice" && practice["deeds"][0]["kind"] == "acted");
    let operator = sandbox
        .run(&format!("{line} --mode operator"), 0)
        .has("was refused")
        .json();
    let mitigated = |it: &serde_json::Value| it["times"]["mitigate"].as_f64().unwrap();
    // The broker starts 20 s later. Its catching up can differ by a heartbeat interval, 2 s.
    assert!((mitigated(&operator) - mitigated(&practice) - 20.0).abs() <= 2.0);
    let verdicts = operator["comparison"]
        .as_array()
        .unwrap()
        .iter()
        .map(|it| &it["verdict"]);
    assert_eq!(verdicts.collect::<Vec<_>>(), ["won", "lost", "won"]);
}

#[test]
fn a_rehearsal_that_an_operator_cannot_win_falls_back_to_practice_mode() {
    let old = NIGHT.replace("at page+2s broker start 2", "at page+2s link heal audit 3");
    assert_eq!(begin(&loaded(&old), None).unwrap().mode(), Mode::Practice);
    let silent = loaded(&NIGHT.replace("> 0\"", "> 99\""));
    assert!(
        begin(&silent, Some(Mode::Operator))
            .unwrap_err()
            .contains("alerts")
    );
}

#[test]
fn mistakes_in_a_playbook_are_reported() {
    for (from, to, words) in [
        ("after = \"isr\"", "after = \"isp\"", "unknown step `isp`"),
        ("team = \"network\"", "team = \"dba\"", "unknown team `dba`"),
        (
            "require = \"logs 2\"",
            "require = \"logs 9\"",
            "no process named `9`",
        ),
        (
            "do = \"link heal audit 3\"",
            "do = \"link heal nobody 3\"",
            "unknown link endpoint `nobody`",
        ),
    ] {
        assert!(rejection(&NIGHT.replace(from, to)).contains(words), "{to}");
    }
}

#[test]
fn the_diagnose_list_does_not_reveal_which_cause_is_custom() {
    let text = |keys: &str| NIGHT.replace(r#"diagnosis = "broker-down""#, keys);
    // The listed names, and how many have a description.
    let offered = |keys: &str| {
        let mut session = Session::open(loaded(&text(keys)), Memory::ForwardsOnly);
        let list = session.command("diagnose").unwrap();
        let rows = list
            .lines()
            .skip(1)
            .map(|it| it.split_once(' ').unwrap_or((it, "")));
        let names: Vec<_> = rows.clone().map(|it| it.0.to_owned()).collect();
        (names, rows.filter(|it| !it.1.is_empty()).count())
    };
    let (built_in, described) = offered("diagnosis = 'broker-down'");
    assert_eq!(described, built_in.len());
    let answer = "{ diagnosis = 'power', description = 'a host lost power' }";
    let decoy = "{ diagnosis = 'flood', description = 'a room is wet' }";
    let with = |causes: &str| format!("diagnosis = 'power'\ncauses = [{causes}]");

    let (names, described) = offered("diagnosis = 'power'");
    assert!(
        names.len() > built_in.len() + 3 && described == 0,
        "{names:?}"
    );
    assert_eq!(offered(&with(answer)), (names.clone(), names.len()));
    let (mut names, described) = offered(&with(&format!("{answer}, {decoy}")));
    assert_eq!(described, names.len());
    names.retain(|it| !built_in.contains(it));
    assert_eq!(names, ["flood", "power"]);
    let twice = text(&with(&format!("{answer}, {answer}")));
    assert!(rejection(&twice).contains("duplicate cause `power`"));
}

#[test]
fn a_new_page_ends_a_wait_only_at_the_prompt() {
    let alert = "[[alert]]\nname = 'Later'\nexpr = 'vector(time() % 3600) >= 100'\n";
    let open = || begin(&loaded(&format!("{NIGHT}{alert}")), None).unwrap();
    enter(stage(open(), (120, 36)), "wait 3m").shows("00:01:40, when a new page arrived");
    let mut scripted = open();
    let page = scripted.now();
    scripted.command("wait 3m").unwrap();
    assert_eq!(scripted.now(), page + SimSpan::from_seconds(180));
}

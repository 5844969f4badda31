//! Tests the scoring and debrief of a rehearsal, and the saving and recording of an attempt.

#![expect(clippy::unwrap_used, reason = "a test that cannot go on has failed")]

use kdrill::app::placement::begin;
use kdrill::rehearsal::Mode;
use kdrill::rehearsal::debrief::Debrief;
use kdrill::rehearsal::script::{self, ScriptLine};
use kdrill::scenario::{self, Overrides, Scenario, Source};
use kdrill::session::{Memory, Session};

use crate::support::sandbox::Sandbox;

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

#[test]
fn an_escalation_in_a_variant_fixes_the_fault_only_if_it_names_the_right_broker() {
    let text = NIGHT.replace("[rehearsal]", "[rehearsal]\nvariant = 2");
    let text = text.replace("delay =", "about = [\"broker 3\"]\ndelay =");
    let mut session = begin(&loaded(&text), None).unwrap();
    for words in ["", "about", "*", "1,3", "nobody"] {
        assert!(
            session
                .command(&format!("escalate network {words}"))
                .is_err(),
            "{words}"
        );
    }
    let wrong = session
        .command("escalate network broker 1 or kafka-3")
        .unwrap();
    assert!(
        session
            .command("escalate network 1")
            .unwrap()
            .contains("already been asked")
    );
    assert_eq!(
        session.command("escalate network 2").unwrap(),
        wrong.replace('1', "2")
    );
    assert!(
        session
            .command("wait 60s")
            .unwrap()
            .contains("nothing wrong")
    );
    let right = session
        .command("escalate network Kafka-3's link (again)")
        .unwrap();
    assert_eq!(wrong.replace('1', "3"), right);
    assert!(session.command("wait 15s").unwrap().contains("firewall"));
    let review = session.compared_debrief().unwrap().markdown();
    assert_eq!(review.matches("needless escalation").count(), 2);
}

#[test]
fn the_debrief_quotes_inputs_and_lists_what_is_left() {
    let mut session = on_call();
    for line in [
        "kcat -L",
        "kubectl scale deploy/audit --replicas=0",
        "topic config orders retention.ms=600000",
        "topic config orders segment.ms=600000",
        "kafka-configs.sh --alter --topic orders --delete-config segment.ms",
        "diagnose rack-outage",
        "broker start 2",
    ] {
        session.command(line).unwrap();
    }
    assert!(
        session
            .command("wait 5m")
            .unwrap()
            .starts_with("waited until 00:0")
    );
    let review = session.compared_debrief().unwrap().markdown();
    for part in [
        "−25: unsent records: `kubectl scale deploy/audit --replicas=0`",
        "producer audit exited with",
        "−15: near diagnosis",
        "   kcat -L\n",
        "producer audit is stopped",
        "retention.ms is 600000 (was 604800000)",
        "   diagnose rack-outage\n",
        "segment.ms=600000; kafka-configs.sh",
    ] {
        assert!(review.contains(part), "{part} in {review}");
    }
    assert!(!review.contains("segment.ms is") && !review.contains("skipped"));
}

#[test]
fn the_debrief_has_changed_acls_and_takes_no_late_start_for_the_cause() {
    let acl = r#"acl = [{ principal = "*", operations = ["All"], topic = "orders" },
        { principal = "old", operations = ["Read"], topic = "orders" }]"#;
    let text = NIGHT.replace("timeline =", &format!("{acl}\ntimeline ="));
    let text = text.replace("name = \"audit\",", "name = \"audit\", start = \"3s\",");
    let mut session = begin(&loaded(&text), None).unwrap();
    for (verb, user) in [
        ("add", "kept"),
        ("add", "brief"),
        ("remove --force", "brief"),
        ("remove --force", "old"),
    ] {
        let entry = format!("--allow-principal User:{user} --operation Read --topic orders");
        session
            .command(&format!("kafka-acls.sh --{verb} {entry}"))
            .unwrap();
    }
    session.command("wait 1s").unwrap();
    let review = session.compared_debrief().unwrap().markdown();
    for part in [
        "text\n00:00:05 ▼ broker kill 2",
        "User:kept READ on TOPIC:LITERAL:orders is set (was not set)",
        "User:old READ on TOPIC:LITERAL:orders is not set (was set)",
    ] {
        assert!(review.contains(part), "{part} in {review}");
    }
    assert!(review.contains("restored, ACL ALLOW User:brief READ") && !review.contains("starts"));
}

#[test]
fn a_comment_may_follow_any_word_of_a_script() {
    let lines = script::parse("at page+1s give-up  # why not\n>").unwrap();
    assert!(
        graded(&loaded(NIGHT), &lines)
            .verdict_text
            .contains("gave up")
    );
}

#[test]
fn only_a_markdown_debrief_escapes_markup_and_its_cause_follows_the_score() {
    let sandbox = Sandbox::of("import");
    sandbox.write(
        "night.toml",
        NIGHT.replace("power supply", "*power* <supply>"),
    );
    sandbox.write("acts.txt", [START, DIAGNOSE].concat());
    let markdown = sandbox.run("rehearse night.toml --script acts.txt", 0).out;
    let place = |part| markdown.find(part).unwrap();
    let cause = place(r"A \*power\* &lt;supply&gt; failed.");
    assert!(place("Score:") < cause && cause < place("## Timeline"));
    let cast = sandbox
        .run("record night.toml --script acts.txt --fps 5", 0)
        .out;
    assert!(cast.contains("*power*") && cast.contains("<supply>"));
}

#[test]
fn a_script_gets_the_same_debrief_with_and_without_a_mode() {
    let sandbox = Sandbox::empty();
    sandbox.write("night.toml", NIGHT);
    sandbox.write("acts.txt", [START, DIAGNOSE].concat());
    for (format, parts) in [
        ("text", ["Diagnosis: broker-down", "## Comparison"]),
        ("json", ["\"summary\"", "\"reference solution\""]),
    ] {
        let line = format!("rehearse night.toml --script acts.txt --format {format}");
        let debrief = sandbox.run(&line, 0).out;
        assert!(parts.iter().all(|it| debrief.contains(it)), "{debrief}");
        let practice = sandbox.run(&format!("{line} --mode practice"), 0).out;
        assert_eq!(debrief, practice);
    }
}

#[test]
fn stopping_the_client_that_the_fix_changes_is_containment() {
    let text = NIGHT.replace(
        "solution = [",
        "solution = [\"at page deploy audit linger.ms=1\", ",
    );
    let is_charged = ["audit", "shop"].map(|client| {
        let lines = format!("{START}at page+3s kubectl scale deploy/{client} --replicas=0");
        let costs = graded(&loaded(&text), &script::parse(&lines).unwrap()).costs;
        costs.iter().any(|it| it.what.contains("kubectl scale"))
    });
    assert_eq!(is_charged, [false, true]);
}

#[test]
fn a_saved_attempt_tolerates_typos_and_record_fails_if_its_result_changed() {
    let sandbox = Sandbox::of("import");
    sandbox.write("night.toml", NIGHT);
    let lines = ["at page+1s borker start 2\n", START, DIAGNOSE].concat();
    sandbox.write("acts.txt", &lines);
    sandbox.run("rehearse night.toml --script acts.txt", 2);
    sandbox.write("acts.txt", format!("# result: lost, score 0\n{lines}"));
    sandbox.run("rehearse night.toml --script acts.txt", 0);
    sandbox
        .run("record night.toml --script acts.txt --fps 5 -o a.cast", 1)
        .has("saved: lost, score 0 recorded: won, score");
    assert!(sandbox.path("a.cast").exists());
}

#[test]
fn an_attempt_is_recorded_from_the_briefing_to_the_debrief() {
    let sandbox = Sandbox::of("import");
    sandbox.write("night.toml", NIGHT);
    sandbox.write("acts.txt", [START, DIAGNOSE].concat());
    let cast = sandbox
        .run("record night.toml --script acts.txt --fps 5", 0)
        .out;
    for word in ["Briefing", "(correct)", "supply"] {
        assert!(cast.to_lowercase().contains(&word.to_lowercase()), "{word}");
    }
}

#[test]
fn script_lines_after_the_verdict_are_counted_in_a_note() {
    let sandbox = Sandbox::empty();
    sandbox.write("night.toml", NIGHT);
    let play = |script: String| {
        sandbox.write("script.txt", script);
        sandbox.run("rehearse night.toml --script script.txt", 0)
    };
    assert_eq!(play(START.to_owned()).err, "");
    let late = "at page+200s diagnose broker-down\nat page+210s logs 1\nat 299s broker stop 1\n";
    play(format!("{START}{late}")).has("before 2 script lines could run, from line 3");
}

#[test]
fn a_debrief_has_rounded_numbers_no_percentile_and_no_tick_for_a_wrong_cause() {
    let sandbox = Sandbox::empty();
    let script = "at page+9s diagnose quota\nat page+15s escalate network tracker";
    sandbox.write("script.txt", script);
    let line = "rehearse stalled-fleet --variant 1 --mode operator --script script.txt";
    let debrief = sandbox.run(line, 0).has(" s from page to mitigation").out;
    assert!(debrief.contains("wrong diagnosis: quota"), "{debrief}");
    // Doing nothing lets the slow records expire, so its p99 would be the best.
    let (summary, rest) = debrief.split_once("## Timeline").expect("a timeline");
    assert!(
        summary.contains("p99") && !rest.contains("p99"),
        "{debrief}"
    );
    let raw = regex::Regex::new(r"\.\d{3}s|\|\d{4}|\d{4} (records|allowed)").unwrap();
    assert_eq!(raw.find(&debrief), None, "{debrief}");
}

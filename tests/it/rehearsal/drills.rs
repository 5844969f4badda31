//! Tests that a scenario with a fault and no rehearsal keys makes a drill, or says why it does not.

use serde_json::Value;

use crate::support::sandbox::Sandbox;

const CLUSTER: &str = "
scenario.duration = '5m'
cluster.brokers = 3
topic = [{ name = 'orders', partitions = 6, replication-factor = 3, config.min.insync.replicas = 2 }]
producer = [{ name = 'shop', load = [{ topic = 'orders', rate = 20, value.bytes = 5000 }] }]
consumer = [{ group = 'mail', topic = 'orders', rate = 200 }]
";
const QUOTA: &str = "kafka-configs.sh --alter --client-defaults";

/// Each entry is a time and a command.
fn sandbox_with(timeline: &[&str]) -> Sandbox {
    let entry = |it: &&str| {
        let (at, command) = it.split_once(' ').expect("a time");
        format!("{{ at = '{at}', do = '{command}' }}")
    };
    let entries: Vec<_> = timeline.iter().map(entry).collect();
    let sandbox = Sandbox::empty();
    sandbox.write(
        "night.toml",
        format!("{CLUSTER}timeline = [{}]", entries.join(", ")),
    );
    sandbox
}

fn played(sandbox: &Sandbox, response: &str, options: &str, code: i32) -> Value {
    sandbox.write("acts.txt", format!("at page+5s {response}"));
    let line = "rehearse night.toml --mode operator --script acts.txt --format json";
    sandbox.run(&format!("{line} {options}"), code).json()
}

fn verdicts(debrief: &Value) -> Vec<String> {
    let runs = debrief["comparison"].as_array().expect("a list").iter();
    runs.map(|it| format!("{} {}", it["run"], it["verdict"]).replace('"', ""))
        .collect()
}

fn seconds_given(debrief: &Value) -> f64 {
    let time = |key: &str| debrief["times"][key].as_f64().expect("a time");
    time("deadline") - time("page")
}

#[test]
fn a_sound_response_wins_and_a_useless_one_loses() {
    let set = format!("30s {QUOTA} --add-config producer_byte_rate=20000");
    let delete = format!("{QUOTA} --delete-config producer_byte_rate");
    for (timeline, sound) in [
        (&["30s broker kill 2,3"][..], "broker start 2,3"),
        (&[&set], &delete),
        (&["30s link cut shop 2"], "escalate network"),
        (&["30s consumer crash mail"], "consumer restart mail"),
        (&["30s producer crash shop"], "producer restart shop"),
        (&["30s disk slow 2 10KiB/s"], "escalate storage"),
        // Without the second command nobody is harmed, so it is a cause.
        (
            &[
                "20s broker stop 3",
                "40s topic config orders min.insync.replicas=3",
            ],
            "broker start 3",
        ),
        (
            &["20s broker stop 3", "100s broker stop 2"],
            "broker start 3",
        ),
    ] {
        let sandbox = sandbox_with(timeline);
        let debrief = played(&sandbox, sound, "", 0);
        assert_eq!(
            verdicts(&debrief),
            ["this attempt won", "doing nothing lost"],
            "{timeline:?}"
        );
        assert!(
            (seconds_given(&debrief) - 540.0).abs() < 1e-6,
            "{timeline:?}"
        );
        played(&sandbox, "topic config orders segment.ms=600000", "", 1);
    }
}

#[test]
fn the_actions_of_the_timeline_are_left_out_and_compared_with() {
    for (timeline, sound, original) in [
        // The action comes before the page that it prevents.
        (
            ["30s broker kill 2,3", "50s broker start 2,3"],
            "broker start 2,3",
            "broker start 2,3",
        ),
        (
            ["30s link cut shop 2", "5m link heal shop 2"],
            "escalate network",
            "escalate network",
        ),
    ] {
        let debrief = played(
            &sandbox_with(&timeline),
            sound,
            "--set timeline.1.at=31s --set duration=6m",
            0,
        );
        assert_eq!(
            verdicts(&debrief),
            [
                "this attempt won",
                "doing nothing lost",
                "original response won"
            ]
        );
        assert!(
            debrief["solution"][0]
                .as_str()
                .is_some_and(|it| it.ends_with(original))
        );
        assert_eq!(debrief["times"]["begins"], 31.0);
    }
}

#[test]
fn a_client_that_has_little_to_do_is_not_healthy() {
    let outage = "30s broker kill 2,3";
    for (fault, shortcut) in [
        (outage, "kubectl scale deploy/shop --replicas=0"),
        // The records are acknowledged, but nobody can read them.
        (outage, "deploy shop acks=1 enable.idempotence=false"),
        (
            "30s deploy shop max.request.size=1000",
            "deploy shop rate=0.01",
        ),
    ] {
        played(&sandbox_with(&[fault]), shortcut, "", 1);
    }
}

#[test]
fn the_deadline_is_the_end_of_a_fault_that_ends_by_itself() {
    let sandbox = sandbox_with(&["30s broker kill 2,3 --for 200s"]);
    let debrief = played(&sandbox, "broker start 2,3", "", 0);
    assert_eq!(debrief["times"]["deadline"], 230.0);
}

#[test]
fn a_rise_of_the_load_is_a_cause() {
    let sandbox = sandbox_with(&[]);
    let rates = "rate = [{ rate = 20 }, { from = '40s', rate = 300 }], value.bytes = 100";
    let text = sandbox.read("night.toml");
    sandbox.write(
        "night.toml",
        text.replace("rate = 20, value.bytes = 5000", rates),
    );
    let debrief = played(&sandbox, "kubectl scale deploy/mail --replicas=6", "", 0);
    assert_eq!(debrief["times"]["begins"], 40.0);
    assert_eq!(debrief["timeline"][0]["text"], "the load of `shop` rises");

    // Its team is concerned, and may throttle it to its usual rate.
    let script = "escalate application shop\nat page+6s deploy shop rate=20";
    assert_eq!(
        played(&sandbox, script, "", 0)["mistakes"],
        Value::Array(Vec::new())
    );
}

#[test]
fn a_scenario_that_makes_no_drill_says_why() {
    for (timeline, why) in [
        (&[][..], "its timeline has no fault"),
        (
            &["30s topic config orders segment.ms=600000"],
            "no alert fires",
        ),
        (&["30s broker kill 2"], "its clients are healthy"),
        (&["30s broker kill 2,3 --for 60s"], "it ends by itself"),
    ] {
        let sandbox = sandbox_with(timeline);
        sandbox
            .run("rehearse night.toml", 2)
            .has(&format!("`night` makes no drill: {why}"));
    }
}

#[test]
fn a_runbook_is_judged_against_the_drill_or_else_as_maintenance() {
    for (fault, command, code, verdict) in [
        ("30s broker kill 2,3", "broker start 2,3", 0, "resolved at"),
        (
            "30s broker kill 2,3",
            "kafka-topics.sh --describe",
            1,
            "not resolved",
        ),
        (
            "30s broker kill 2",
            "broker start 2",
            0,
            "planned maintenance",
        ),
    ] {
        let sandbox = sandbox_with(&[fault]);
        sandbox.write("book.md", format!("```sh\n{command}\n```\n"));
        sandbox.run("runbook book.md night.toml", code).has(verdict);
    }
}

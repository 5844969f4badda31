//! Tests the handover, the teams and a runbook's verdict on an incident without steps or
//! escalations.

#![expect(clippy::unwrap_used, reason = "a test that cannot go on has failed")]

use kdrill::app::placement::begin;
use kdrill::session::Session;
use serde_json::{Value, json};

use crate::support::sandbox::{SECRET, Sandbox};

/// `FAULT` strikes at 5 s, and the page comes at 20 s.
const SHOP: &str = r#"
scenario = { format = 1, title = "Shop", duration = "400s", sample = "1s" }
broker = [{ id = 1, rack = "z-a" }, { id = 2, rack = "z-b" }, { id = 3, rack = "z-c" }]
cluster = { disk-size = "9GB", heap-size = "1GB" }
topic = [
    { name = "orders", partitions = 3, replication-factor = 3, config.min.insync.replicas = 2 },
    { name = "clicks", partitions = 1, replication-factor = 2 },
]
consumer = [{ group = "billing", topic = "orders" }]
acl = [
    { principal = "*", operations = ["All"], topic = "orders" },
    { principal = "*", operations = ["All"], topic = "clicks" },
    { principal = "*", operations = ["All"], group = "billing" },
]
timeline = [{ at = "5s", do = "FAULT" }]
alert = [{ name = "Page", expr = "vector(time() % 3600) >= 20" }]
prometheus = { scrape-interval = "5s", evaluation-interval = "5s" }
victory = [{ metric = "producer.shop.kdrill-longest-wait-ms", below = 1000, for = "10s" }]

[[producer]]
name = "shop"
config = { "client.id" = "till", "delivery.timeout.ms" = 900000 }
load = [{ topic = "orders", rate = 10, key = { cycle = 30 }, value = { bytes = 1000 } }]

[[producer]]
name = "web"
load = [{ topic = "clicks", rate = 1, value = { bytes = 100 } }]
"#;
const CUT: &str = "link cut shop 2";
const QUOTA: &str = "kafka-configs.sh --alter --client till --add-config producer_byte_rate=500";

fn sandbox(fault: &str) -> Sandbox {
    let sandbox = Sandbox::empty();
    sandbox.write("shop.toml", SHOP.replace("FAULT", fault));
    sandbox
}

fn played(fault: &str, lines: &[&str]) -> Session {
    let mut session = begin(&sandbox(fault).open("shop.toml", &[]), None).unwrap();
    for line in lines {
        session.command(line).expect(line);
    }
    session
}

fn review(session: &Session) -> Value {
    serde_json::from_str(&session.compared_debrief().unwrap().json()).unwrap()
}

/// The kinds of the rows, apart from the alert that always fires.
fn kinds(review: &Value) -> Vec<&str> {
    let kinds = review["handover"]
        .as_array()
        .unwrap()
        .iter()
        .filter_map(|it| it["kind"].as_str());
    kinds.filter(|it| *it != "unfinished").collect()
}

#[test]
fn each_change_has_its_kind_and_its_undo_removes_the_difference() {
    let plan = r#"'{"version":1,"partitions":[{"topic":"clicks","partition":0,"replicas":[1]}]}'"#;
    let shrink = format!("kafka-reassign-partitions.sh --execute --reassignment-json-file {plan}");
    let skip = "consumer close billing; sleep 5; kafka-consumer-groups.sh --group billing \
                --reset-offsets --all-topics --to-latest --execute; consumer restart billing";
    let idle = review(&played(CUT, &[]))["left_behind"].clone();
    for (command, kind) in [
        (
            "topic config orders min.insync.replicas=1",
            "weaker-durability",
        ),
        (
            "broker config * unclean.leader.election.enable=true",
            "weaker-durability",
        ),
        ("deploy web acks=1", "weaker-durability"),
        (&shrink, "weaker-durability"),
        (
            "kafka-acls.sh --add --allow-principal User:web --topic '*'",
            "wider-access",
        ),
        (
            "kafka-configs.sh --alter --user-defaults --add-config consumer_byte_rate=9",
            "unrelated",
        ),
        (
            "deploy web linger.ms=7 callback-time=1ms rate=2",
            "unrelated",
        ),
        ("kubectl scale deploy/billing --replicas=3", "unrelated"),
        ("kafka-topics.sh --create --topic probe", "unrelated"),
        (
            "kafka-acls.sh --add --allow-principal User:intern --operation Read --topic orders",
            "wider-access",
        ),
        ("broker heap 3 2GB", "unrelated"),
        ("broker config 3 num.io.threads=9", "unrelated"),
        ("broker stop 3", "disruption"),
        ("kubectl scale deploy/billing --replicas=0", "disruption"),
        ("topic config orders min.insync.replicas=3", "unrelated"),
        (
            "broker config * transaction.partition.verification.enable=true",
            "safer",
        ),
        (skip, "lost-records"),
    ] {
        let mut session = played(CUT, &[command, "wait 40s"]);
        let changed = review(&session);
        let row = changed["handover"]
            .as_array()
            .unwrap()
            .iter()
            .find(|it| it["command"] == command)
            .expect(command);
        assert_eq!(row["kind"], kind, "{row}");
        for undo in row["undo"].as_array().unwrap() {
            session.command(undo.as_str().unwrap()).expect(command);
            session.command("wait 35s").unwrap();
        }
        assert_eq!(review(&session)["left_behind"], idle, "{command}");
    }
}

#[test]
fn only_the_owner_repairs_a_fault_by_any_of_its_names() {
    for (fault, owner, subject) in [
        (CUT, "network", "z-b"),
        (
            CUT,
            "network",
            "for 3 minutes now, shop cannot reach kafka-2!",
        ),
        ("disk slow 2 1KiB/s", "storage", "pvc/data-kafka-2"),
        (QUOTA, "platform", "till"),
        ("broker slow 2 3s", "platform", "node-2"),
        ("deploy shop callback-time=110ms", "application", "orders"),
    ] {
        let ask = |team| {
            let scenario = sandbox(fault).open(
                "shop.toml",
                &["rehearsal={variant=1, briefing='b', cause='c'}"],
            );
            let mut session = begin(&scenario, None).unwrap();
            session
                .command(&format!("escalate {team} {subject}; sleep 400"))
                .unwrap();
            review(&session)
        };
        let asked = ask(owner);
        assert_eq!(
            [&asked["verdict"], &asked["mistakes"]],
            [&json!("won"), &json!([])],
            "{fault}"
        );
        assert_eq!(kinds(&asked), [""; 0], "{fault}");
        assert_eq!(ask("security")["verdict"], "lost", "{fault}");
    }
}

#[test]
fn a_fault_can_be_handed_over_for_a_minute_after_the_recovery() {
    let mut silent = played(CUT, &["broker stop 2"]);
    assert!(
        silent
            .command("wait 60s")
            .unwrap()
            .contains("a fault is left")
    );
    let mut told = silent.clone();
    told.command("escalate network; sleep 5").unwrap();
    silent.command("wait 60s").unwrap();
    let [told, silent] = [&told, &silent].map(review);
    assert_eq!(kinds(&told), ["handed-over", "containment"]);
    assert_eq!(kinds(&silent), ["open-fault", "containment"]);
    assert_eq!(told["score"], silent["score"].as_u64().unwrap() + 15);
}

#[test]
fn a_replay_tells_an_unlisted_fix_from_an_unrelated_change() {
    let fault = "broker config * message.max.bytes=500";
    let lines = [
        "topic config orders max.message.bytes=99000",
        "topic config orders segment.ms=99000",
        "wait 2m",
    ];
    let goal = "victory=[{metric='ledger.records-failed', increase-over='5s', equals=0, for='5s'}]";
    let mut session = begin(&sandbox(fault).open("shop.toml", &[goal]), None).unwrap();
    for line in lines {
        session.command(line).unwrap();
    }
    let review = review(&session);
    assert_eq!(kinds(&review), ["unrelated", "mitigation", "remark"]);
    assert_eq!(review["handover"][1]["command"], lines[0]);
}

#[test]
fn a_blanket_restart_and_test_records_cost_points_beside_a_repair() {
    let restarted = played("broker pause 2", &["broker restart *", "wait 5m"]);
    assert_eq!(kinds(&review(&restarted)), ["outage"]);
    let probed = played(
        CUT,
        &[
            "echo x | kafka-console-producer.sh --topic clicks",
            "escalate network",
            "wait 5m",
        ],
    );
    assert_eq!(kinds(&review(&probed)), ["unrelated"]);
}

#[test]
fn deleting_a_topic_loses_with_its_records() {
    let mut session = played(CUT, &[]);
    let end = session
        .command("kafka-get-offsets.sh --topic clicks | cut -d: -f3")
        .unwrap();
    session
        .command("kafka-topics.sh --delete --topic clicks; sleep 2")
        .unwrap();
    let debrief = session.debrief().unwrap();
    assert_eq!(
        debrief.verdict_text,
        format!(
            "Lost at 21.000s: topic clicks was deleted with {} records.",
            end.trim()
        )
    );
}

#[test]
fn a_shorter_retention_loses_once_it_deletes_records() {
    for (retention, kind) in [(1_000, "lost-records"), (3_600_000, "weaker-durability")] {
        let change = format!("topic config clicks retention.ms={retention}");
        // Retention is checked every five minutes, and deletes only closed segments.
        let session = played(
            CUT,
            &[&change, "topic config clicks segment.ms=1000", "wait 350s"],
        );
        assert_eq!(kinds(&review(&session))[0], kind);
    }
}

#[test]
fn actions_on_one_target_keep_their_order_and_others_overlap() {
    let stop = "ssh kafka-3 systemctl stop kafka";
    let start = "ssh kafka-3 systemctl start kafka";
    for (lines, pod, is_running) in [
        (
            &["kubectl delete pod kafka-3", "wait 5s", stop][..],
            "kafka-3",
            false,
        ),
        (&["broker heap 3 2GB", stop, start], "kafka-3", true),
        (&[stop, "wait 5s", start, stop, start], "kafka-3", true),
        (
            &["deploy web linger.ms=7", "systemctl stop web"],
            "web",
            false,
        ),
        (
            &[
                "deploy web linger.ms=7",
                "systemctl stop web",
                "systemctl start web",
            ],
            "web",
            true,
        ),
        (
            &["deploy billing replicas=2", "deploy billing replicas=0"],
            "billing",
            false,
        ),
    ] {
        let mut session = played(CUT, lines);
        session.command("sleep 90").unwrap();
        let pods = session.command("kubectl get pods").unwrap();
        assert_eq!(
            pods.lines()
                .any(|it| it.starts_with(pod) && it.contains("Running")),
            is_running,
            "{lines:?}\n{pods}"
        );
    }
    let mut session = played(CUT, &["disk resize 3 20GB"]);
    let [same, other] = [3, 1].map(|id| {
        session
            .command(&format!("kubectl delete pod kafka-{id}"))
            .unwrap()
    });
    // The page is at 20 s, and the resize takes 30 s.
    assert!(
        same.contains("waits until `disk resize 3 20GB` finishes at 00:00:50"),
        "{same}"
    );
    assert!(!other.contains("waits"), "{other}");
}

#[test]
fn a_change_can_be_undone_for_a_minute_after_the_recovery() {
    let mut left = played(
        CUT,
        &["escalate network", "topic config clicks segment.ms=99000"],
    );
    let said = left.command("wait 100s").unwrap();
    assert!(
        said.contains("Still different: topic clicks: segment.ms is 99000"),
        "{said}"
    );
    let mut tidied = left.clone();
    tidied
        .command("kafka-configs.sh --alter --topic clicks --delete-config segment.ms; sleep 60")
        .unwrap();
    left.command("wait 60s").unwrap();
    assert_eq!(
        tidied.debrief().unwrap().score,
        left.debrief().unwrap().score + 15
    );
}

#[test]
fn a_change_that_ends_the_recovery_loses() {
    let mut session = played("disk slow 2 1KiB/s", &["broker stop 2"]);
    assert!(
        session
            .command("wait 60s")
            .unwrap()
            .contains("Service is restored")
    );
    session.command("broker stop 1; sleep 400").unwrap();
    assert_eq!(review(&session)["verdict"], "lost");
}

#[test]
fn a_rewind_counts_the_records_that_are_read_again() {
    let mut session = played("link cut web *", &["consumer close billing; sleep 2"]);
    session
        .command(
            "kafka-consumer-groups.sh --group billing --reset-offsets --all-topics \
             --shift-by -10 --execute",
        )
        .unwrap();
    session
        .command("consumer restart billing; sleep 40")
        .unwrap();
    let row = &review(&session)["handover"][0];
    // Ten in each of three partitions.
    let text = "group billing reads 30 records again";
    assert_eq!(
        [&row["differences"], &row["points"]],
        [&json!([text]), &json!(25)]
    );
}

#[test]
fn a_purge_loses_only_where_records_must_be_kept() {
    let keep = "victory=[{metric='ledger.records-lost-acknowledged', equals=0, for='20s'}]";
    let allow = "rehearsal.solution=['at page+1s topic config orders retention.ms=5000']";
    for (set, change, verdict) in [
        (&[keep][..], "topic config orders retention.ms=1000", "lost"),
        (&[keep], "topic config orders retention.bytes=1", "lost"),
        (&[keep], "broker config * log.retention.ms=1000", "lost"),
        (&[keep], "topic config orders retention.ms=3600000", "won"),
        (
            &[keep, allow],
            "topic config orders retention.ms=1000",
            "won",
        ),
        (&[], "topic config orders retention.ms=1000", "won"),
    ] {
        let set = [&["rehearsal={briefing='b', cause='c'}"], set].concat();
        let mut session = begin(&sandbox("link cut web *").open("shop.toml", &set), None).unwrap();
        session.command(&format!("{change}; sleep 100")).unwrap();
        assert_eq!(
            session.debrief().unwrap().verdict,
            verdict,
            "{set:?} {change}"
        );
    }
}

#[test]
fn an_inherited_setting_is_restored_by_deleting_its_override() {
    let session = played(
        CUT,
        &[
            "kafka-configs.sh --alter --topic orders \
             --add-config retention.ms=3600000,min.insync.replicas=1",
            "wait 2s",
        ],
    );
    let undo = review(&session)["handover"][0]["undo"].to_string();
    assert!(
        undo.contains("--delete-config retention.ms")
            && undo.contains("--add-config min.insync.replicas=2"),
        "{undo}"
    );
}

#[test]
fn the_words_of_the_cause_excuse_no_change() {
    let cause = "rehearsal={briefing='b', cause='It had nothing to do with segment.ms.'}";
    let mut session = begin(&sandbox(CUT).open("shop.toml", &[cause]), None).unwrap();
    session
        .command("topic config orders segment.ms=600000; escalate network; sleep 200")
        .unwrap();
    assert_eq!(kinds(&review(&session)), ["unrelated"]);
}

#[test]
fn a_handover_has_no_secret() {
    let review = review(&played(
        CUT,
        &[&format!("deploy web ssl.key.password={SECRET}"), "wait 40s"],
    ))
    .to_string();
    assert!(
        review.contains("ssl.key.password is") && !review.contains(SECRET),
        "{review}"
    );
}

#[test]
fn a_runbook_is_undecided_only_by_a_line_that_could_change_something() {
    let sandbox = sandbox(CUT);
    for (lines, code, text) in [
        (
            "kubectl top pods | sort -k2 2>/dev/null",
            1,
            "Incident: not resolved",
        ),
        ("sudo jstack 1 | grep -E 'a|b'", 1, "Incident: not resolved"),
        ("kubectl top pods && terraform apply", 3, "might resolve it"),
        ("ssh kafka-2 'dmesg; ./repair'", 3, "might resolve it"),
        (
            "kubectl scale deploy/<app> --replicas=4",
            3,
            "add --var app=VALUE",
        ),
        (
            "kubectl scale deploy/billing --replicas=<now + 1>",
            3,
            "needs a value",
        ),
        (
            "aws ec2 describe-volumes; terraform plan",
            1,
            "Incident: not resolved",
        ),
        (
            "logs {{ $labels.app }} [pod] %TAIL%",
            1,
            "--var app=VALUE --var pod=VALUE --var TAIL=",
        ),
        ("logs <broker 2>", 1, "add --var broker-2=VALUE"),
        ("logs 1 | awk 'NR<5' 2>/dev/null", 1, "Commands: 1 worked"),
        ("escalate network", 0, "Incident: resolved"),
        (
            "escalate network\nsleep 200\nkafka-topics.sh --delete --topic clicks",
            1,
            "loses the incident",
        ),
    ] {
        sandbox.write("r.md", format!("```sh\n{lines}\n```\n"));
        sandbox.run("runbook r.md shop.toml", code).has(text);
    }
}

#[test]
fn requests_to_different_brokers_have_different_correlation_ids() {
    let mut session = played("link cut shop *", &["wait 30s"]);
    let log = session
        .command("logs shop | grep 'Cancelled in-flight PRODUCE'")
        .unwrap();
    let mut ids: Vec<_> = log
        .lines()
        .filter_map(|it| it.split("correlation id ").nth(1)?.split(' ').next())
        .collect();
    ids.sort_unstable();
    ids.dedup();
    // Each of three brokers has five requests in flight.
    assert_eq!(ids.len(), 15, "{log}");
}

#[test]
fn the_record_lists_an_incident_of_ones_own() {
    let sandbox = Sandbox::empty();
    std::fs::create_dir(sandbox.path("kdrill")).unwrap();
    sandbox.write(
        "kdrill/rehearsals.json",
        r#"[{"scenario":"shop","seed":1,"verdict":"won","score":71}]"#,
    );
    sandbox.run("rehearse --list", 0).has("shop - 1 1 71");
}

//! Tests the simulator's warnings: their advised fixes, their times and totals, and producers that
//! make no progress.

use std::collections::BTreeSet;

use kdrill::insight::diagnosis::warning::Warning;
use kdrill::report::Report;
use kdrill::session::{Memory, Session};
use serde::Deserialize;
use serde_json::Value;

use crate::support::messages;
use crate::support::sandbox::Sandbox;
use crate::support::tier::Tier;

const CLIENTS: [&str; 2] = ["java", "librdkafka"];
/// By client: settings and calls that only the other one has.
const FOREIGN: [&[&str]; 2] = [
    &[
        "queue.buffering",
        "message.timeout.ms",
        "rd_kafka",
        "sticky.partitioning",
    ],
    &[
        "buffer.memory",
        "max.block.ms",
        "delivery.timeout.ms",
        "`send.buffer.bytes",
        "Java",
    ],
];

/// A row of `fixes.toml`.
#[derive(Deserialize)]
struct Case {
    warning: String,
    client: Option<String>,
    raise: Vec<String>,
    advice: String,
    fix: Vec<String>,
}

fn fix_cases(sandbox: &Sandbox) -> Vec<Case> {
    let file: toml::Table = sandbox.read("fixes.toml").parse().expect("well-formed");
    file["case"].clone().try_into().expect("well-formed")
}

/// The `--set` values for changes to `healthy.toml`, written as `fixes.toml` describes.
fn overrides(client: &str, changes: &[impl AsRef<str>]) -> Vec<String> {
    let mut timeline = Vec::new();
    let mut set = vec![format!("producer.p.client={client}")];
    for change in changes.iter().map(AsRef::as_ref) {
        match change.split_once(['.', ' ']) {
            Some(("client", rest)) => set.push(format!("producer.p.config.{rest}")),
            Some(("load", rest)) => set.push(format!("producer.p.load.1.{rest}")),
            _ if change.starts_with(|it: char| it.is_ascii_digit()) => {
                let (at, command) = change.split_once(' ').expect("well-formed");
                timeline.push(format!("{{at='{at}', do='{command}'}}"));
            }
            _ => set.push(change.to_owned()),
        }
    }
    set.insert(0, format!("timeline=[{}]", timeline.join(", ")));
    set
}

fn run(sandbox: &Sandbox, file: &str, set: &[String]) -> Session {
    let set: Vec<&str> = set.iter().map(String::as_str).collect();
    let mut session = Session::open(sandbox.open(file, &set), Memory::ForwardsOnly);
    let _ = session.advance_to(session.end(), u64::MAX);
    session.finish();
    session
}

/// What `kdrill run` prints for `healthy.toml` with these overrides.
fn printed(sandbox: &Sandbox, set: &[String], flags: &str) -> crate::support::sandbox::Printed {
    let set = set
        .iter()
        .map(|it| format!("--set {}", shell_words::quote(it)));
    let set = set.collect::<Vec<_>>().join(" ");
    sandbox.run(&format!("run healthy.toml {flags} {set}"), 0)
}

fn active<'a>(session: &'a Session, name: &str) -> Option<&'a Warning> {
    session
        .insight()
        .warnings()
        .active()
        .find(|it| it.kind.name() == name)
}

fn names(session: &Session) -> Vec<&str> {
    session
        .insight()
        .warnings()
        .all()
        .iter()
        .map(|it| it.kind.name())
        .collect::<Vec<_>>()
}

fn named<'a>(report: &'a Value, name: &str) -> &'a Value {
    let mut warnings = report["warnings"].as_array().expect("well-formed").iter();
    let found = warnings.find(|it| it["name"] == name);
    found.unwrap_or_else(|| panic!("no {name} in {}", report["warnings"]))
}

fn assert_own_settings(client: &str, text: &str) {
    let foreign = FOREIGN[usize::from(client == "librdkafka")];
    assert!(
        !foreign.iter().any(|it| text.contains(it)),
        "{client}: {text}"
    );
    assert!(
        !text.contains(" 0 records/s") && !text.contains("(0 B)"),
        "{text}"
    );
}

#[test]
fn every_warning_has_a_case_with_a_fix() {
    let sandbox = Sandbox::of("warnings");
    let unknown = "narration=[{say='a', when={warning='?'}}]";
    let hint = sandbox.run(
        &format!("run healthy.toml --headless --set \"{unknown}\""),
        2,
    );
    let hint = messages(&(hint.out + &hint.err));
    let list = hint
        .split_once("warnings: ")
        .unwrap()
        .1
        .split("\n\n")
        .next()
        .unwrap();
    let all: BTreeSet<&str> = list.split(',').map(str::trim).collect();
    let cases = fix_cases(&sandbox);
    assert_eq!(all, cases.iter().map(|it| it.warning.as_str()).collect());
}

fn check_advised_fixes(tier: Tier) {
    let sandbox = Sandbox::of("warnings");
    for case in tier.select(fix_cases(&sandbox), 4) {
        for client in CLIENTS {
            if case.client.as_ref().is_none_or(|it| it == client) {
                assert_fixed(&sandbox, &case, client);
            }
        }
    }
}

#[test]
fn the_advised_fix_removes_sampled_warnings_and_does_no_harm() {
    check_advised_fixes(Tier::Sample);
}

fn assert_fixed(sandbox: &Sandbox, case: &Case, client: &str) {
    let label = format!("{} with {client}, {:?}", case.warning, case.fix);
    let set = overrides(client, &case.raise);
    let before = printed(sandbox, &set, "--headless --format json").json();
    let warning = named(&before, &case.warning);
    assert_eq!(
        warning["last_seconds"], before["simulated_seconds"],
        "{label}"
    );
    let said = format!("{} {}", warning["text"], warning["fix"]);
    // An alternative starts in lower case.
    assert!(
        said.to_lowercase().contains(&case.advice.to_lowercase()),
        "{label}: {said}"
    );
    if before["producers"].as_object().expect("well-formed").len() == 1 {
        assert_own_settings(client, &before["warnings"].to_string());
    }

    let changes = [&case.raise[..], &case.fix].concat();
    let fixed = run(sandbox, "healthy.toml", &overrides(client, &changes));
    let left = active(&fixed, &case.warning);
    assert!(left.is_none(), "{label}: {left:?}");
    for other in fixed.insight().warnings().active() {
        let old = before["warnings"].as_array().expect("well-formed");
        assert!(
            old.iter().any(|it| it["name"] == other.kind.name()),
            "{label}: {other:?}"
        );
    }
    let after = serde_json::json!(Report::of(&fixed));
    let sum = |report: &Value, fields: &[&str]| -> u64 {
        let totals = fields
            .iter()
            .map(|it| &report["totals"][format!("records_{it}")]);
        totals.map(|it| it.as_u64().expect("well-formed")).sum()
    };
    let harm = [
        "failed",
        "refused",
        "abandoned",
        "lost_acknowledged",
        "duplicated",
        "reordered",
    ];
    assert!(sum(&after, &harm) <= sum(&before, &harm), "{label}");
    // Some records are in flight at the end of the run. A stall would be a new warning. Sending a
    // source record again is not a delivery.
    if case.warning != "source-duplicates" {
        assert!(
            sum(&before, &["acked"]) <= sum(&after, &["acked", "under_way"]),
            "{label}"
        );
    }
}

const TRANSACTIONAL: [&str; 2] = ["client.transactional.id=id", "load.transaction={records=2}"];

/// Changes that stop all progress, and part of the reason that the warning gives.
const STALLS: &[(&[&str], &str)] = &[
    (
        &["0s link cut p *"],
        "metadata; the links to brokers 1, 2 and 3 are cut",
    ),
    (&["3s link cut p *"], "the links to brokers 1, 2 and 3"),
    (&["3s link refuse p *"], "are refused"),
    (
        &["3s broker pause *", "scenario.duration=11s"],
        "brokers 1, 2 and 3 are unresponsive",
    ),
    (
        &[
            "topic.t.replication-factor=1",
            "2s broker stop 1",
            "load.key=none",
            "load.partition=0",
        ],
        "t-0 has no leader",
    ),
    (
        &["topic.t.leaders=[1]", "3s responses swallow 1 --count 1000"],
        "response",
    ),
    (
        &[
            "cluster.config.auto.create.topics.enable=false",
            "load.topic=x",
        ],
        "topic `x` does not exist",
    ),
    (
        &["topic.t.config.min.insync.replicas=3", "2s broker stop 1"],
        "under min ISR",
    ),
    (
        &["producer.p.start=1s", "0s address drop bootstrap"],
        "the bootstrap address",
    ),
    (&["producer.p.start=1s", "0s dns fail bootstrap"], ""),
    (
        &["cluster.config.listeners=SSL://:9094"],
        "security.protocol",
    ),
    (
        &["client.security.protocol=SSL", "0s certificate expire *"],
        "cannot authenticate",
    ),
    (
        &["acl=[{principal='*', operations=['Describe'], topic='t'}]"],
        "is denied",
    ),
    (&["load.value.bytes=2000000"], "its last error was"),
    (
        &["topic.t.config.max.message.bytes=50"],
        "its last error was",
    ),
    (
        &["4s link cut p *", "12s set producer p linger.ms=1"],
        "cannot restart",
    ),
    (
        &["load.records=1", "load.at-end=flush", "0s disk slow * 1B/s"],
        "disk",
    ),
    (
        &[
            "client.acks=0",
            "client.enable.idempotence=false",
            "3s link cut p *",
        ],
        "are cut",
    ),
    (&["3s producer pause p"], "its process is paused"),
    (&["3s producer crash p"], "its process has exited"),
];

/// The same for a transactional producer.
const TRANSACTIONAL_STALLS: &[(&[&str], &str)] = &[
    (
        &["0s broker stop 2", "0s broker stop 3"],
        "its transaction coordinator",
    ),
    (
        &["3s request delay EndTxn 60s --from p"],
        "its transaction coordinator",
    ),
    (
        &["3s producer clone p"],
        "its process has exited; its last error was",
    ),
    (
        &[
            "load.on-fenced={rebuild-after='60s'}",
            "3s producer clone p",
        ],
        "its last error was",
    ),
];

#[test]
fn a_producer_that_makes_no_progress_has_a_warning() {
    let sandbox = Sandbox::of("warnings");
    let loads: [&[&str]; 3] = [
        &[],
        &["load.rate=0.3"],
        &["load.await=each", "load.pacing=closed"],
    ];
    let plain = STALLS.iter().map(|it| (&[][..], it));
    let transactional = TRANSACTIONAL_STALLS
        .iter()
        .map(|it| (&TRANSACTIONAL[..], it));
    let mut problems = Vec::new();
    for (base, (fault, reason)) in plain.chain(transactional) {
        for (client, load) in CLIENTS.iter().flat_map(|it| loads.map(|load| (it, load))) {
            let changes = [base, load, fault].concat();
            let session = run(&sandbox, "healthy.toml", &overrides(client, &changes));
            let text = active(&session, "no-progress").map(|it| it.text.as_str());
            assert_own_settings(client, text.unwrap_or_default());
            if !text.is_some_and(|it| it.starts_with("producer `p` ") && it.contains(reason)) {
                problems.push(format!("{client} {changes:?}: {text:?}"));
            }
        }
    }
    assert!(problems.is_empty(), "{problems:#?}");
}

#[test]
fn acknowledgements_are_no_progress_if_every_transaction_aborts() {
    let sandbox = Sandbox::of("warnings");
    // Each transaction gets some small records, and then a large one, which fails.
    let loads = "producer.p.load=[{topic='t', rate=20, transaction={every='1s'}}, \
                 {topic='t', rate=2, value={bytes=2000000}}]";
    for client in CLIENTS {
        let set = overrides(client, &[TRANSACTIONAL[0], loads]);
        let session = run(&sandbox, "healthy.toml", &set);
        assert!(Report::of(&session).totals.records_acked > 100);
        let text = &active(&session, "no-progress").unwrap().text;
        assert!(text.contains("its transactions keep aborting"), "{text}");
    }
}

#[test]
fn a_pipeline_makes_no_progress_only_if_its_source_has_unread_records() {
    let sandbox = Sandbox::of("warnings");
    let stalled = |records: u32| {
        let producers = format!(
            "producer=[{{name='p', load=[{{topic='t', rate=1, records={records}}}]}}, \
             {{name='q', load=[{{topic='out', rate=100, source={{topic='t', group='g', \
             config={{'auto.offset.reset'='earliest'}}}}}}]}}]"
        );
        let changes = [
            "topic=[{name='t'}, {name='out'}]",
            &producers,
            "8s link cut g *",
        ];
        let session = run(&sandbox, "healthy.toml", &overrides("java", &changes));
        active(&session, "no-progress").map(|it| it.text.clone())
    };
    assert!(stalled(100).unwrap().starts_with("producer `q` "));
    assert_eq!(stalled(3), None);
}

#[test]
fn healthy_and_idle_producers_have_no_warning() {
    let sandbox = Sandbox::of("warnings");
    let script = "producer.p.script=[{do='produce t await=true'}, {at='12s', do='exit'}]";
    let cases: &[&[&str]] = &[
        &[],
        &TRANSACTIONAL,
        &[TRANSACTIONAL[0], "load.transaction={every='15s'}"],
        &["load.rate=0.05"],
        &[
            "load.rate=0.1",
            "client.acks=0",
            "client.enable.idempotence=false",
        ],
        &["load.rate=10", "load.await=each"],
        &["load.rate=200", "load.await=each", "load.threads=16"],
        &["load.rate=0.2", "client.compression.type=lz4"],
        &["load.rate=10", "load.key=none"],
        &[
            "load.rate=1000",
            "load.records=300",
            "load.key=none",
            "load.value.bytes=4",
        ],
        &["client.linger.ms=15000"],
        &["producer.p.start=15s"],
        &[
            "load.rate=[{rate=20}, {from='2s', rate=0}]",
            "4s link cut p *",
        ],
        &["2s rate p 0", "4s producer pause p"],
        &["load.records=5", "load.at-end=close"],
        &["load.records=5", "load.await=each", "load.at-end=exit"],
        &["load.records=5", "4s producer crash p"],
        &["producer.p.load=[]", script],
        &["5s deploy p linger.ms=10"],
    ];
    for (client, changes) in CLIENTS
        .iter()
        .flat_map(|it| cases.iter().map(move |case| (it, case)))
    {
        let session = run(&sandbox, "healthy.toml", &overrides(client, changes));
        let warnings = session.insight().warnings().all();
        assert!(warnings.is_empty(), "{client} {changes:?}: {warnings:?}");
    }
}

#[test]
fn tiny_batches_names_a_synchronous_senders_bottleneck_and_advises_no_more_linger() {
    let sandbox = Sandbox::of("warnings");
    let limits: [(&[&str], &str); 6] = [
        (&["client.linger.ms=100"], "linger.ms=100 takes"),
        // One record per 20 s, although the window is 10 s.
        (
            &["client.linger.ms=20000", "scenario.duration=45s"],
            "0.050 records/s",
        ),
        (
            &["cluster.link.rtt=80ms", "client.acks=1"],
            "the network round trip",
        ),
        (&["0s disk slow * 1KB/s", "client.acks=1"], "disk"),
        (
            &[
                "link=[{between=[1, 2], rtt='100ms'}]",
                "topic.t.leaders=[1]",
            ],
            "replication",
        ),
        (
            &["quota=[{client-id='<default>', producer-byte-rate='200B/s'}]"],
            "producer_byte_rate",
        ),
    ];
    for (client, (changes, limit)) in CLIENTS.iter().flat_map(|it| limits.map(|row| (it, row))) {
        let set = overrides(client, &[&["load.await=each"], changes].concat());
        let session = run(&sandbox, "healthy.toml", &set);
        let text = &active(&session, "tiny-batches").expect(limit).text;
        assert!(
            text.contains(limit) && !text.contains("raise"),
            "{client}: {text}"
        );
        let lingers = changes[0].contains("linger");
        assert_eq!(
            names(&session).contains(&"linger-bound"),
            lingers,
            "{client}: {text}"
        );
    }
}

#[test]
fn tiny_batches_advises_fewer_commits_not_linger_if_each_record_is_committed() {
    let changes = [
        "cluster={brokers=3, request-time='1us', link={rtt='10us'}}",
        "cluster.config.transaction.state.log.replication.factor=1",
        "cluster.config.transaction.state.log.min.isr=1",
        "client.retry.backoff.ms=0",
        "scenario.duration=12s",
        "topic.t.replication-factor=1",
        "load.rate=1100",
        TRANSACTIONAL[0],
        "load.transaction={records=1}",
    ];
    let set = overrides("java", &changes);
    let report = printed(&Sandbox::of("warnings"), &set, "--headless --format json").json();
    let text = named(&report, "tiny-batches")["fix"].to_string();
    assert!(
        text.contains("transaction=") && !text.contains("linger"),
        "{text}"
    );
}

#[test]
fn public_reports_get_the_warning_that_names_their_cause() {
    let sandbox = Sandbox::of("warnings");
    let report = |file: &str| sandbox.run(&format!("run {file}.toml --headless"), 0);
    report("late-commit").has("open for longer than transaction.timeout.ms (60000 ms)");
    let down = report("awaited-broker-down").has("has made no progress");
    assert!(!down.out.contains("dead-leader-pins-pool"));
    assert_own_settings("librdkafka", &down.out);
    let linger = report("awaited-linger").has("linger.ms=1000 takes 100% of each 1.0 s wait");
    let advice = linger.has("Lower `linger.ms`").out.to_lowercase();
    assert!(!advice.contains("raise "), "{advice}");
    report("keyless-trickle").has("has 456 of its 499 records, because the sticky partitioner");
    let fixed = [
        "producer.web.config.batch.size=256".to_owned(),
        "expect=[]".to_owned(),
    ];
    assert_eq!(
        names(&run(&sandbox, "keyless-trickle.toml", &fixed)),
        [""; 0]
    );
}

/// Two outages of 9 s, from 2.5 s and from 30.5 s, in which messages expire after 3 s.
fn two_outages() -> Vec<String> {
    let changes = [
        "scenario.duration=55s",
        "client.message.timeout.ms=3000",
        "client.reconnect.backoff.max.ms=100",
        "2.5s link refuse p * --for 9s",
        "30.5s link refuse p * --for 9s",
    ];
    overrides("librdkafka", &changes)
}

#[test]
fn a_report_pairs_each_time_with_its_text_and_ends_with_the_total() {
    let sandbox = Sandbox::of("warnings");
    let report = printed(&sandbox, &two_outages(), "--headless --format json").json();
    let stall = named(&report, "no-progress");
    // The first second without an acknowledgement ends at 4 s, and the warning comes 5 s later.
    let periods = stall["periods"].as_array().unwrap();
    let starts = periods
        .iter()
        .map(|it| &it["first_seconds"])
        .collect::<Vec<_>>();
    assert_eq!(starts, [9.0, 37.0]);
    assert_eq!(stall["times_raised"], 2);
    let length =
        |it: &Value| it["last_seconds"].as_f64().unwrap() - it["first_seconds"].as_f64().unwrap();
    assert_eq!(
        stall["total_seconds"],
        periods.iter().map(length).sum::<f64>()
    );
    let end = stall["last_seconds"].as_f64().unwrap();
    let failed = &report["totals"]["records_failed"];
    let first = "producer `p` has made no progress for 5.0 s";
    printed(&sandbox, &two_outages(), "--headless")
        .has("no-progress, 2 times")
        .has(&format!("from 9.0 s to {end:.1} s at 9.0 s: {first}"))
        .has(&format!("has expired {failed} records ("));
    printed(&sandbox, &two_outages(), "--plain").has(&format!("37.000s warning: {first}"));
}

#[test]
fn a_new_codec_is_not_judged_by_the_batches_of_the_closing_client() {
    // 200 KB/s over 100 KB/s leaves a backlog that takes the old client 6 s to send.
    let changes = [
        "producer.p.host-bandwidth=100KB/s",
        "load.value={bytes=10000, compresses-to=0.2}",
        "6s set producer p compression.type=lz4",
    ];
    let session = run(
        &Sandbox::of("warnings"),
        "healthy.toml",
        &overrides("java", &changes),
    );
    assert!(!names(&session).contains(&"compressed-in-vain"));
}

mod slow {
    use super::*;

    #[test]
    #[ignore = "every warning with both clients"]
    fn the_advised_fix_removes_the_other_warnings_and_does_no_harm() {
        check_advised_fixes(Tier::Rest);
    }
}

//! Tests `--focus`: services outside the focus are approximated as flows, which load the brokers
//! and are updated once a second.

use kdrill::session::{Memory, Session};
use serde_json::Value;

use crate::support::sandbox::Sandbox;
use crate::support::{open_text, rejection, report_of, run_text, seconds};

/// Two instances of each service send 100 records/s to its own topic of six partitions.
const RATE: f64 = 200.0;

/// `shop` is in focus. `set` has further overrides, and `more` further tables.
fn fleet(set: &[&str], more: &str) -> String {
    let service = |name| {
        format!(
            r#"
            [[topic]]
            name = "{name}-events"
            partitions = 6
            replication-factor = 3
            config.min.insync.replicas = 2
            [[producer]]
            name = "{name}"
            count = 2
            [[producer.load]]
            topic = "{name}-events"
            rate = 100
            pacing = "open"
            key = {{ cycle = 600 }}
            value = {{ bytes = 1000 }}
            [[consumer]]
            group = "{name}-readers"
            topic = "{name}-events"
            members = 2
            config.auto.offset.reset = "earliest"
            "#
        )
    };
    let services = ["shop", "mail", "ads", "maps", "chat"]
        .map(service)
        .concat();
    format!(
        r#"# What does the background do?
        set = {set:?}
        [scenario]
        title = "Five services"
        duration = "40s"
        focus = ["shop"]
        [cluster]
        brokers = 3
        {services}
        {more}
        "#
    )
}

const EXACT: &str = "scenario.focus=[]";

fn at(time: &str, command: &str) -> String {
    format!("[[timeline]]\nat = '{time}'\ndo = '{command}'\n")
}

fn report(text: &str, options: &str) -> Value {
    let sandbox = Sandbox::of("import");
    sandbox.write("fleet.toml", text);
    let line = format!("run fleet.toml --format json {options}");
    sandbox.run(&line, 0).json()
}

/// The sum of a field over the partitions of a service's topic.
fn total(report: &Value, service: &str, field: &str) -> f64 {
    let of = |number| report["partitions"][format!("{service}-events-{number}")][field].as_f64();
    (0..6).map(|it| of(it).expect("a number")).sum()
}

fn assert_between(value: f64, (least, most): (f64, f64)) {
    assert!((least..=most).contains(&value), "{value}: {least}..={most}");
}

#[test]
fn a_background_flow_matches_exact_clients_in_records_bytes_and_partition_shares() {
    let ads = "producer.ads.load.1";
    let set = [
        "producer.mail.client='librdkafka'",
        &format!("{ads}.value.compresses-to=0.25"),
        "producer.ads.config.compression.type='lz4'",
        "producer.ads.config.linger.ms=500",
        "producer.maps.load.1.key={ zipf = 1.5, count = 100 }",
    ];
    let text = fleet(&set, "");
    let [focused, exact] = ["", "--exact"].map(|it| report(&text, it));
    for service in ["mail", "ads", "maps", "chat"] {
        // At most the last second is missing, and a fraction of a record in each partition.
        let records = total(&focused, service, "records_in");
        assert_between(records, (RATE * 39.0 - 6.0, RATE * 40.0 + 2.0));
        // Batching decides the 61 bytes of a header, which are a fifth of a compressed record.
        let size = |it| total(it, service, "bytes_in") / total(it, service, "records_in");
        assert_between(size(&focused) / size(&exact), (0.95, 1.05));
    }
    // 8,000 draws give a share a standard deviation of at most 0.006.
    for number in 0..6 {
        let share =
            |it: &Value| it["partitions"][format!("maps-events-{number}")]["share"].as_f64();
        assert_between(
            share(&focused).unwrap() - share(&exact).unwrap(),
            (-0.03, 0.03),
        );
    }
}

#[test]
fn reports_name_the_focus_and_have_no_zeros_for_the_rest() {
    let json = report(&fleet(&[], ""), "--focus mail-2,maps-readers --until 5s");
    let focus = &json["focus"];
    assert_eq!(focus["exact"]["services"], serde_json::json!(["mail"]));
    let groups = serde_json::json!(["mail-readers", "maps-readers"]);
    assert_eq!(focus["exact"]["groups"], groups);
    assert_eq!(focus["not_simulated"]["services"][0], "shop");
    for producers in [&json["producers"], &json["ledger"]["producers"]] {
        let names: Vec<_> = producers.as_object().unwrap().keys().collect();
        assert_eq!(names, ["mail-1", "mail-2"]);
    }
    assert_eq!(
        report(&fleet(&[], ""), "--exact --until 1s").get("focus"),
        None
    );
}

#[test]
fn focusing_on_every_service_gives_the_digest_of_the_exact_run() {
    let all = "scenario.focus=['shop', 'mail', 'ads', 'maps', 'chat']";
    let digest = |set| run_text(&fleet(&[set, "scenario.duration=5s"], "")).digest();
    assert_eq!(digest(all), digest(EXACT));
}

#[test]
fn a_flow_stops_for_offline_partitions_and_catches_up_within_its_buffer_and_timeout() {
    let outage = (1..=3).flat_map(|it| {
        [
            at("5s", &format!("broker kill {it}")),
            at("20s", &format!("broker start {it}")),
        ]
    });
    let set = [
        "producer.ads.config.buffer.memory=204800",
        "producer.maps.config.request.timeout.ms=1000",
        "producer.maps.config.delivery.timeout.ms=2000",
    ];
    let text = fleet(&set, &outage.collect::<String>());
    let during = report(&text, "--until 19s");
    assert_between(
        total(&during, "mail", "records_in"),
        (RATE * 4.0 - 6.0, RATE * 5.0 + 2.0),
    );
    let after = report(&text, "");
    assert_between(
        total(&after, "mail", "records_in"),
        (RATE * 39.0 - 6.0, RATE * 40.0 + 2.0),
    );
    // Brokers take 3 s to start, and up to 2 s more to have two replicas in sync: 18 to 20 s are
    // lost, give or take a visit at each end. 400 KiB hold 2 s of records, and so does the timeout.
    for service in ["ads", "maps"] {
        assert_between(
            total(&after, service, "records_in"),
            (RATE * 19.0, RATE * 26.0),
        );
    }
}

#[test]
fn small_requests_queue_in_the_socket_and_each_waits_for_two_replica_fetches() {
    let set = [
        "producer.mail.client='librdkafka'",
        "cluster.link.rtt='50ms'",
    ];
    // Six connections complete a request per 100 ms. Each has the 1 + 16.7/s × 5 ms records of one
    // linger: 65 of 200 records/s. Bulks above a TCP window add up to half as many round trips.
    for mode in ["", "--exact"] {
        let records = total(&report(&fleet(&set, ""), mode), "mail", "records_in");
        assert_between(records, (65.0 * 39.0 / 1.5, 65.0 * 40.0 * 1.1));
    }
}

#[test]
fn background_load_slows_the_focus_down_and_fills_disks() {
    // Each disk writes 215 kB/s per service: 500 kB/s are enough for one, but not for five.
    let slow = at("1s", "disk slow 2 500kB/s");
    let latency = |set: &[&str]| {
        let json = report(&fleet(set, &slow), "--until 20s");
        json["producers"]["shop-1"]["metrics"]["kdrill-oldest-batch-age-ms"]["max"].as_f64()
    };
    let idle = ["mail", "ads", "maps", "chat"].map(|it| format!("producer.{it}.load.1.rate=0.01"));
    assert!(latency(&idle.each_ref().map(String::as_str)) < Some(500.0));
    assert!(latency(&[]) > Some(2_000.0));

    // Five services fill 10 MB in 9.3 s, and the broker halts 0.6 s later. A visit is up to 1 s
    // late.
    let more = "[[broker]]\nid = 1\ndisk-size = '10MB'\n\
                [[expect]]\nevent = 'broker-changed'\nfirst-at = '10.4s'\nwithin = '0.6s'";
    report(&fleet(&[], more), "--until 12s");
}

#[test]
fn a_slow_group_lags_and_a_quota_limits_a_flow() {
    let quota = "[[quota]]\nclient-id = 'ads'\nproducer-byte-rate = '20kB/s'";
    let set = ["consumer.2.rate=25", "producer.ads.config.client.id='ads'"];
    let json = report(&fleet(&set, quota), "");
    // The second member repeats the rebalance delay of 3 s. From 6 s on they read 50 records/s,
    // and each is up to 1 s ahead.
    let group = &json["consumers"]["mail-readers"];
    assert_between(
        group["records_consumed"].as_f64().unwrap(),
        (50.0 * 33.0, 50.0 * 35.5),
    );
    assert_eq!(
        (&group["state"], &group["members"]),
        (&"Stable".into(), &2.into())
    );
    // The last commit is less than 5 s old.
    let lag = group["lag"]
        .as_object()
        .unwrap()
        .values()
        .filter_map(Value::as_f64);
    assert_between(
        lag.sum(),
        (RATE * 39.0 - 50.0 * 35.5, RATE * 40.0 - 50.0 * 28.0),
    );
    // Three brokers take 20 kB/s each, and the quota's window of 11 s allows a burst that long.
    assert_between(total(&json, "ads", "bytes_in"), (60e3 * 35.0, 60e3 * 55.0));
}

#[test]
fn a_typed_command_makes_its_service_exact_as_the_timeline_would() {
    for command in [
        "producer crash mail-2",
        "link cut 2 ads-1",
        "consumer pause maps-readers",
    ] {
        let mut typed = open_text(&fleet(&["scenario.duration=12s"], ""), Memory::Snapshots);
        let _ = typed.advance_to(seconds(6.0), u64::MAX);
        typed.command(command).unwrap();
        assert_eq!(typed.now(), seconds(6.0));
        let _ = typed.advance_to(typed.end(), u64::MAX);
        let written = run_text(&fleet(&["scenario.duration=12s"], &at("6s", command)));
        assert_eq!(typed.digest(), written.digest(), "{command}");

        let sandbox = Sandbox::of("import");
        let saved = typed.save(Some(&sandbox.path("saved.toml"))).unwrap();
        let mut again = Session::open(
            sandbox.open(saved.to_str().unwrap(), &[]),
            Memory::ForwardsOnly,
        );
        let _ = again.advance_to(again.end(), u64::MAX);
        assert_eq!(again.digest(), typed.digest(), "{command}");
    }
}

#[test]
fn logs_of_a_background_client_are_complete_and_tools_see_its_group() {
    let mut session = open_text(&fleet(&[], ""), Memory::ForwardsOnly);
    let _ = session.advance_to(seconds(10.0), u64::MAX);
    let mut ask = |line| session.command(line).unwrap();
    let group = ask("kafka-consumer-groups.sh --describe --group ads-readers");
    assert_eq!(group.matches("consumer-ads-readers").count(), 12, "{group}");
    assert!(ask("kubectl get pods | grep mail-1").contains("Running"));
    assert!(ask("logs | grep '^mail-1 '").contains("not simulated"));
    assert!(ask("logs mail-1").contains("ProducerId set to"));
    assert!(!ask("logs | grep '^mail-2 '").contains("not simulated"));
}

#[test]
fn a_focused_run_gives_the_same_report_when_sliced_and_rewound() {
    let faults = at("2s", "disk slow 2 500kB/s") + &at("6s", "broker kill 3");
    let text = fleet(&["scenario.duration=20s"], &faults);
    let mut session = open_text(&text, Memory::Snapshots);
    while session.now() < seconds(15.0) {
        let _ = session.advance_to(seconds(session.now().as_seconds() + 0.0137), 7);
    }
    session.rewind_to(seconds(4.321));
    let _ = session.advance_to(session.end(), u64::MAX);
    session.finish();
    assert_eq!(report_of(&session), report_of(&run_text(&text)));
}

#[test]
fn the_cost_does_not_follow_the_background_rate_or_instances() {
    let events = |set: &[&str]| run_text(&fleet(set, "")).simulation().events_handled() as f64;
    let base = events(&[]);
    for more in ["producer.mail.count=20", "producer.mail.load.1.rate=1000"] {
        // Busier partitions get more visits, but ten times the load may cost only half as much
        // more.
        assert_between(events(&[more]) / base, (0.9, 1.5));
    }
}

#[test]
fn expectations_outside_the_focus_are_errors() {
    let expect = |keys: &str| fleet(&[], &format!("[[expect]]\n{keys}"));
    for keys in [
        "metric = 'producer.mail-1.record-error-total'\nequals = 0",
        "metric = 'producer.*.kdrill-records-failed'\nequals = 0",
        "metric = 'ledger.records-failed'\nequals = 0",
        "metric = 'consumer.mail-readers.records-lag-max'\nbelow = 9",
        "event = 'TimeoutException'\ncount = { at-most = 0 }",
        "event = 'batch-failed'\nproducer = 'm*'\ncount = { at-most = 0 }",
        "no = ['duplicate']",
        "log = 'mail-events-0'\noffsets = []",
    ] {
        let message = rejection(&expect(keys));
        assert!(
            message.contains("which is not simulated"),
            "{keys}: {message}"
        );
    }
    for keys in [
        "metric = 'ledger.shop-*.records-failed'\nequals = 0",
        "metric = 'consumer.mail-readers.kdrill-members'\nequals = 2",
        "event = 'leader-changed'\ncount = { at-most = 0 }",
    ] {
        report(&expect(keys), "");
    }
    let unknown = rejection(&fleet(&["scenario.focus=['mial']"], ""));
    assert!(unknown.contains("did you mean `mail`?"), "{unknown}");
}

#[test]
fn a_rehearsal_on_a_fleet_focuses_on_its_victim_and_three_bystanders_when_asked() {
    let sandbox = Sandbox::of("import");
    sandbox.write(
        "fleet.toml",
        fleet(&[EXACT, "scenario.sample=1s"], "").replace("rate = 100", "rate = 10"),
    );
    sandbox.write("look.md", "```sh\nlogs\n```\n");
    let hidden = |option: &str| {
        let line = format!("runbook look.md slow-acks --on fleet.toml --seed 1 -v {option}");
        sandbox.run(&line, 1).out.matches("not simulated").count()
    };
    // The fifth service has two producers and two consumers.
    assert_eq!([hidden(""), hidden("--focus victims")], [0, 4]);
}

#[test]
fn a_background_client_has_no_log_file_and_cannot_be_traced() {
    let sandbox = Sandbox::of("import");
    sandbox.write("fleet.toml", fleet(&["scenario.duration=2s"], ""));
    sandbox.run("run fleet.toml --logs logs", 0);
    let has_log = |name| sandbox.path(&format!("logs/producer-{name}.log")).exists();
    assert_eq!([has_log("shop-1"), has_log("mail-1")], [true, false]);
    let trace = |entity| format!("run fleet.toml --trace trace.jsonl --trace-entity {entity}");
    sandbox.run(&trace("producer.shop-1"), 0);
    for entity in ["producer.mail-1", "consumer.mail-readers"] {
        sandbox.run(&trace(entity), 2).has("is not simulated");
    }
}

mod slow {
    use super::*;

    #[test]
    #[ignore = "a further fault on a fleet"]
    fn a_flow_retries_the_batches_that_filled_during_an_outage_after_its_backoff() {
        let set = [
            "topic.mail-events.replication-factor=2",
            "producer.mail.config.retry.backoff.ms=200",
            "producer.mail.config.retry.backoff.max.ms=200",
        ];
        let mut more = at("5s", "broker kill 2");
        for time in ["25s", "35s"] {
            for metric in [
                "kdrill-bytes-appended",
                "BytesInPerSec.Count",
                "ReplicationBytesInPerSec.Count",
            ] {
                let keys = format!("metric = 'broker.3.{metric}'\nat = '{time}'\nabove = 0\n");
                more.extend(["[[expect]]\n", keys.as_str()]);
            }
        }
        for mode in ["", "--exact"] {
            let json = report(&fleet(&set, &more), mode);
            let bytes = |number: usize| -> f64 {
                let observed = json["expectations"][number]["observed"].as_str().unwrap();
                observed.split(' ').next().unwrap().parse().unwrap()
            };
            let refused = |first: usize| bytes(first) - bytes(first + 1) - bytes(first + 2);
            // Two partitions move to broker 3, below their minimum ISR. In 10 s, two instances repeat
            // a batch of 15 to 16.5 kB for each of them 50 times, or 47 if every retry is a tick late.
            assert_between(
                refused(3) - refused(0),
                (4.0 * 15e3 * 47.0, 4.0 * 16.5e3 * 51.0),
            );
        }
    }

    #[test]
    #[ignore = "a further fault on a fleet"]
    fn a_flow_resumes_after_a_cut_at_the_next_retransmission() {
        let faults = at("5s", "link cut 2 *") + &at("25s", "link heal 2 *");
        let text = fleet(&[], &faults);
        // TCP retransmits 0.2 s × (2⁷ − 1) after the cut, at 30.4 s. Until then the clients miss the
        // new leaders of two partitions in six, which leaves 5 s + 25 s × 2/3 = 21.7 s of records.
        // A visit is up to 1 s late, and the keys are not quite even.
        for mode in ["", "--exact"] {
            let json = report(&text, &format!("--until 30s {mode}"));
            assert_between(
                total(&json, "mail", "records_in"),
                (RATE * 19.0, RATE * 24.0),
            );
        }
        let after = total(&report(&text, "--until 33s"), "mail", "records_in");
        assert_between(after, (RATE * 32.0 - 6.0, RATE * 33.0 + 2.0));
    }

    #[test]
    #[ignore = "a further fault on a fleet"]
    fn partitions_that_move_to_one_leader_share_its_connection() {
        let set = [
            "producer.mail.client='librdkafka'",
            "cluster.link.rtt='50ms'",
        ];
        let text = fleet(&set, &at("1s", "broker stop 2"));
        for mode in ["", "--exact"] {
            let [before, after] =
                ["10s", "40s"].map(|it| report(&text, &format!("--until {it} {mode}")));
            let mut by_leader = [0.0; 4];
            for name in (0..6).map(|it| format!("mail-events-{it}")) {
                let records = |it: &Value| it["partitions"][&name]["records_in"].as_f64().unwrap();
                let leader = after["partitions"][&name]["leader"].as_u64().unwrap();
                by_leader[usize::try_from(leader).unwrap()] += records(&after) - records(&before);
            }
            // Each leader has two saturated connections. Those of broker 3 carry four partitions
            // instead of two, but no more requests, because its fetches are at least as slow.
            assert!(
                by_leader[3] > 0.0 && by_leader[3] <= by_leader[1],
                "{by_leader:?}"
            );
        }
    }
}

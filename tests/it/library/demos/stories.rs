//! Tests the demo of a scenario without captions: its steps, its figures and its second run.

use serde_json::Value;

use super::talks::{labels, record};
use super::{Folder, Recording, words};

/// 100 KiB/s fill the buffer in about 5 s, and a failover takes about 9 s.
const OUTAGE: &str = "scenario = { title = 'Outage', duration = '40s' }
    cluster.brokers = 3
    topic = [{ name = 'orders', partitions = 3, replication-factor = 3 }]
    timeline = [{ at = '10s', do = 'broker kill 2 --for 15s' }]
    [[producer]]
    name = 'shop'
    config.buffer.memory = 524288
    load = [{ topic = 'orders', rate = 100, value.bytes = 1024, key.uniform = 500 }]";

/// One producer and one group, without a timeline.
const QUIET: &str = "cluster.brokers = 1
    topic = [{ name = 't' }]
    producer = [{ name = 'p', load = [{ topic = 't', rate = 50 }] }]
    consumer = [{ group = 'g', topic = 't' }]\n";

fn folder_with(text: &str) -> Folder {
    let folder = Folder::new();
    folder.write("own.toml", text);
    folder
}

#[track_caller]
fn assert_tells(recording: &Recording, parts: &[&str]) {
    let all = labels(recording);
    let mut captions = all.iter();
    for part in parts {
        assert!(captions.any(|it| it.contains(part)), "{part}: {all:#?}");
    }
}

fn last_screen(recording: &Recording) -> &str {
    recording.screens.last().expect("a frame")
}

fn found(pattern: &str, text: &str) -> String {
    let pattern = regex::Regex::new(pattern).expect("a valid pattern");
    pattern.captures(text).expect(text)[1].to_owned()
}

#[test]
fn an_outage_is_told_through_its_recovery_and_then_played_with_its_fix() {
    let recording = record(&folder_with(OUTAGE), "own.toml --auto");
    assert_tells(
        &recording,
        &[
            "every record arrives in time",
            "Broker 2 is killed. The fault lasts 15 s.",
            "Acknowledgements stop",
            "Why?",
            "send() blocks",
            "flow normally again",
            "The result:",
            "plays again, with buffer.memory 512 KiB →",
            "every record got through",
        ],
    );

    let last = last_screen(&recording);
    for part in ["now 40.000s of 40s", " before ", " after ", "→ 100%"] {
        assert!(last.contains(part), "{part}: {last}");
    }
}

#[test]
fn the_result_and_the_fix_agree_with_headless_runs() {
    let folder = folder_with(OUTAGE);
    let recording = record(&folder, "own.toml --auto");
    let captions = labels(&recording).join(" ");
    let delivery = |options: &str| {
        let report = words(&folder.stdout(&format!("own.toml --brief{options}")));
        found(r"Delivery \S+ (.*?) . Latency", &report)
    };

    let unsent = found(r"The result: ([\d,]+) records never sent", &captions);
    assert!(delivery("").ends_with(&format!("; {unsent} never sent")));

    let mebibytes: f64 = found(r"→ ([\d.]+) MiB", &captions).parse().unwrap();
    let fixed = delivery(&format!(" --set buffer.memory={}", mebibytes * 1_048_576.0));
    assert!(fixed.starts_with("100% of"), "{fixed}");
}

#[test]
fn a_demo_has_one_layout_and_no_keys_and_takes_30_to_90_seconds() {
    let frames = folder_with(OUTAGE).frames("own.toml --auto");
    let borders = |screen: &str| -> Vec<usize> {
        let lines = screen.lines().enumerate();
        let borders = lines.filter(|(_, line)| line.starts_with(['╭', '├', '╰']));
        borders.map(|(row, _)| row).collect()
    };

    let layout = borders(&frames[0].1);
    assert_eq!(layout.len(), 5, "the summary and three panes");
    for (_, screen) in &frames {
        assert_eq!(borders(screen), layout, "{screen}");
        let mut starts = screen.lines().map(str::trim_start);
        assert!(
            !starts.any(|it| it.starts_with("s.") || it.starts_with("MiB")),
            "{screen}"
        );
        for key in ["q quit", "? help", "(shown)"] {
            assert!(!screen.contains(key), "{screen}");
        }
    }
    assert!((30.0..=90.0).contains(&frames[frames.len() - 1].0));
}

#[test]
fn a_caption_names_the_key_that_starts_an_incident_and_its_partition() {
    let folder = folder_with(
        "scenario.duration = '30s'
        cluster.brokers = 3
        topic = [{ name = 't', partitions = 6 }]
        timeline = [{ at = '0s', do = 'link limit p * 100KiB/s' }]
        [[producer]]
        name = 'p'
        load = [
          { topic = 't', rate = 20, value.bytes = 1000, key.uniform = 500 },
          { topic = 't', value.bytes = 1000, key = ['big'], rate = [
            { rate = 0 }, { from = '8s', rate = 150 }, { from = '18s', rate = 0 }] },
        ]",
    );
    let partition = kdrill::kafka::hash::murmur2(b"big") as u32 & 0x7fff_ffff;
    let partition = partition % 6;

    let recording = record(&folder, "own.toml --auto");
    let (caption, screen) = &recording.markers[1];
    assert!(caption.starts_with("Key big now gets 150 records/s"));
    assert!(caption.ends_with(&format!("partition t-{partition}.")));
    assert!(screen.contains("now 8.000s"), "{screen}");
}

#[test]
fn a_fault_that_no_setting_prevents_is_played_once_and_a_long_healthy_end_is_left_out() {
    let folder = folder_with(&format!(
        "{QUIET}scenario.duration = '10m'
        timeline = [{{ at = '15s', do = 'consumer pause g --for 25s' }}]"
    ));
    let recording = record(&folder, "own.toml --fix");
    assert_tells(
        &recording,
        &[
            "is paused",
            "falls behind",
            "caught up",
            "no setting to try",
        ],
    );

    let last = last_screen(&recording);
    assert!(!last.contains(" before "), "{last}");
    assert!(found(r"now (\d+):", last) == "0", "{last}");
}

#[test]
fn a_healthy_run_gets_no_incident_and_no_fix() {
    let folder = folder_with(&format!("{QUIET}scenario.duration = '20s'"));
    let recording = record(&folder, "own.toml --fix");
    assert_eq!(
        labels(&recording)[1..],
        ["Every record was delivered in time. No change is needed."]
    );
}

#[test]
fn each_of_two_problems_follows_its_own_trigger() {
    let folder = folder_with(&format!(
        "{QUIET}scenario.duration = '50s'
        timeline = [
            {{ at = '5s', do = 'deploy p max.request.size=100' }},
            {{ at = '10s', do = 'rollback p' }},
            {{ at = '20s', do = 'consumer pause g' }},
        ]"
    ));
    assert_tells(
        &record(&folder, "own.toml --fix"),
        &[
            "max.request.size=100",
            "refused with RecordTooLargeException",
            "group g is paused",
            "group g falls behind",
            "g has not caught up by the end. The fix is to undo the change.",
        ],
    );
}

#[test]
fn a_part_of_a_run_gets_no_second_run() {
    let cast = folder_with(OUTAGE).stdout("record own.toml --auto --to 40s --fps 5");
    let events = cast.lines().map(serde_json::from_str::<Value>);
    let markers: Vec<_> = events.flatten().filter(|it| it[1] == "m").collect();

    let last = markers[markers.len() - 1][2].as_str().unwrap();
    assert!(last.starts_with("The result:"), "{last}");
}

#[test]
fn a_reason_is_told_with_the_harm_that_it_explains() {
    let folder = folder_with(OUTAGE);
    let options = "--set max.block.ms=100 --set producer.shop.load.1.pacing=open";
    let recording = record(&folder, &format!("own.toml --auto {options}"));

    let mut reasons = recording.markers.iter();
    let (caption, screen) = reasons.find(|it| it.0.contains("max.block.ms")).unwrap();
    assert!(caption.contains("BufferExhaustedException"), "{caption}");
    assert!(regex::Regex::new(r"\d refused").unwrap().is_match(screen));
}

#[test]
fn a_deploy_of_larger_records_is_fixed_by_settings_and_not_by_leaving_it_out() {
    let folder = folder_with(&format!(
        "{QUIET}scenario.duration = '20s'
        timeline = [
            {{ at = '5s', do = 'deploy p record-size=1200000' }},
            {{ at = '6s', do = 'rollback p' }},
        ]"
    ));
    assert_tells(
        &record(&folder, "own.toml --auto"),
        &[
            "A deploy to p makes each record 1.1 MiB.",
            "max.request.size 1 MiB → 2 MiB",
            "every record got through",
        ],
    );
}

#[test]
fn a_refused_command_is_neither_told_nor_drawn() {
    let folder = folder_with(&format!(
        "{QUIET}scenario.duration = '20s'
        timeline = [{{ at = '5s', do = 'producer pause p' }}]"
    ));
    let line = "own.toml --auto --set producer.p.start=10s";
    let recording = record(&folder, line);
    let captions = labels(&recording).join(" ");
    assert!(!captions.contains("is paused"), "{captions}");
    assert!(captions.contains("producer pause p at 5.0 s was refused"));
    assert!(!last_screen(&recording).contains("p paused"));

    let warning = folder.run(&format!("record {line} --fps 5")).stderr;
    assert!(String::from_utf8_lossy(&warning).contains("was refused"));
}

#[test]
fn a_command_to_a_fleet_reaches_every_instance_and_is_told_once() {
    let folder = folder_with(&format!(
        "{QUIET}scenario.duration = '20s'
        timeline = [
            {{ at = '5s', do = 'rate p 100 --for 2s' }},
            {{ at = '10s', do = 'link cut p * --for 2s' }},
        ]"
    ));
    let fleet = "own.toml --set producer.p.count=4";
    assert_tells(
        &record(&folder, &format!("{fleet} --auto")),
        &[
            "4 instances of p send 200 records/s",
            "All instances of p now send 400 records/s together.",
            "all instances of p and broker 1 are cut",
        ],
    );

    // 4 × (50 × 20 s + 50 × 2 s), give or take a record at each of three changes of an instance.
    let report = folder.stdout(&format!("{fleet} --format json --replay-budget 0"));
    let report: Value = serde_json::from_str(&report).unwrap();
    let sent = report["totals"]["records_sent"].as_u64().unwrap();
    assert!(sent.abs_diff(4_400) <= 4 * 3, "{sent}");
}

#[test]
fn a_dead_consumer_is_told_with_its_removal_and_no_standing_warning() {
    let folder = folder_with(
        "scenario.duration = '90s'
        cluster.brokers = 1
        topic = [{ name = 't', partitions = 4 }]
        consumer = [{ group = 'g', topic = 't', members = 2 }]
        timeline = [{ at = '20s', do = 'consumer crash g/2' }]
        [[producer]]
        name = 'java'
        load = [{ topic = 't', rate = 40, key.uniform = 50 }]
        [[producer]]
        name = 'c'
        client = 'librdkafka'
        load = [{ topic = 't', rate = 40, key.uniform = 50 }]",
    );
    let recording = record(&folder, "own.toml --auto");
    assert_tells(
        &recording,
        &[
            "keeps its partitions",
            "the group removes g/2",
            "session.timeout.ms 45 s → 10 s",
            "instead of",
        ],
    );
    // The two clients hash keys differently, which is no part of this incident.
    assert!(!labels(&recording).join(" ").contains("partitioner"));
}

#[test]
fn a_harm_that_ends_long_before_the_recovery_is_told_with_its_length() {
    let has_length = |timeline: &str| {
        let text = OUTAGE.replace("{ at = '10s', do = 'broker kill 2 --for 15s' }", timeline);
        let line = "own.toml --auto --to 40s --set max.block.ms=0";
        let captions = labels(&record(&folder_with(&text), line)).join("\n");
        let caption = found(r"(.*) records of shop are refused", &captions);
        caption.starts_with("For ")
    };

    let kill = "{ at = '10s', do = 'broker kill 2 --for 15s' }";
    let delay = "{ at = '12s', do = 'link delay shop 1 300ms --for 25s' }";
    assert!(has_length(&format!("{kill}, {delay}")));
    assert!(!has_length(kill));
}

#[test]
fn a_slow_link_is_explained_by_the_request_limit_only_where_that_is_reached() {
    let text = OUTAGE.replace("broker kill 2", "link delay shop * 1500ms");
    let rdkafka = text.replace("config.buffer.memory = 524288", "client = 'librdkafka'");
    for (text, reason) in [
        (text, "only a few requests at a time"),
        (rdkafka, "Responses come late"),
    ] {
        let recording = record(&folder_with(&text), "own.toml --auto --to 40s");
        assert_tells(&recording, &["is delayed", reason]);
    }
}

#[test]
fn a_quota_is_called_shared_only_by_several_instances() {
    let quota = "kafka-configs.sh --alter --entity-type clients --entity-name shop \
        --add-config producer_byte_rate=5000";
    for (count, is_shared) in [(1, false), (3, true)] {
        let text = OUTAGE.replace("broker kill 2 --for 15s", quota);
        let text = format!("{text}\ncount = {count}\nconfig.client.id = 'shop'");
        let recording = record(&folder_with(&text), "own.toml --auto --to 40s");
        let why = found(r"(Why\?.*)", &labels(&recording).join("\n"));
        assert!(why.contains("producer_byte_rate"), "{why}");
        assert_eq!(why.contains("which 3 instances share"), is_shared, "{why}");
    }
}

#[test]
fn a_harm_is_not_left_to_the_unrelated_fault_before_it() {
    let captions = |timeline: &str| {
        let text = OUTAGE.replace("{ at = '10s', do = 'broker kill 2 --for 15s' }", timeline);
        let line = "own.toml --auto --to 40s --set max.block.ms=0";
        labels(&record(&folder_with(&text), line)).join("\n")
    };

    let cut = "{ at = '10s', do = 'link cut shop * --for 15s' }";
    let both = captions(&format!(
        "{cut}, {{ at = '12s', do = 'disk slow 3 50MB/s' }}"
    ));
    assert!(both.contains("due to what began at 10 s"), "{both}");
    assert!(!captions(cut).contains("due to what began"));
}

//! Tests the demo of a scenario without captions: its timeline, its figures and its second run.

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
            "Outage",
            "10.0s ▼ broker kill 2 --for 15s (the cause)",
            "is full, so send() blocks and records are never sent",
            "shop has recovered",
            "again, with buffer.memory 512 KiB →",
            "Fix: buffer.memory 512 KiB →",
        ],
    );

    let last = last_screen(&recording);
    for part in ["now 40.000s of 40s", " before ", " after "] {
        assert!(last.contains(part), "{part}: {last}");
    }
}

#[test]
fn the_captions_of_the_first_run_are_the_rows_of_the_report_and_nothing_else() {
    let action = "{ at = '10s', do = 'broker kill 2' }, \
                  { at = '12s', do = 'broker start 2', note = 'Back on' }";
    let paused = "scenario.duration = '60s'
        timeline = [{ at = '15s', do = 'consumer pause g --for 25s' }]";
    let time = regex::Regex::new(r"(?:^| )\d+\.\ds ").unwrap();
    for text in [
        OUTAGE.to_owned(),
        OUTAGE.replace("{ at = '10s', do = 'broker kill 2 --for 15s' }", action),
        format!("{QUIET}{paused}"),
    ] {
        let folder = folder_with(&text);
        let report: Value = serde_json::from_str(&folder.stdout("own.toml --format json")).unwrap();
        let rows = report["timeline"].as_array().unwrap();
        let recording = record(&folder, "own.toml --auto");
        let all = labels(&recording);
        let is_row = |it: &&&str| it.starts_with(|c: char| c.is_ascii_digit());
        let told: Vec<_> = all[1..].iter().take_while(is_row).copied().collect();
        // The title comes first, and then the fix with its figures, or the result.
        assert!(all.len() - told.len() <= 3, "{all:#?}");

        let told = told.join(" ");
        let told: Vec<_> = time.split(&told).skip(1).collect();
        assert!(rows.len() > 1 && rows.len() == told.len(), "{told:#?}");
        for (row, caption) in rows.iter().zip(told) {
            for part in ["text", "note", "verdict"].map(|it| row[it].as_str()) {
                assert!(
                    caption.contains(&words(part.unwrap_or(""))),
                    "{row}: {caption}"
                );
            }
        }
    }
}

#[test]
fn the_closing_figures_are_those_of_the_lanes_and_of_headless_runs() {
    let folder = folder_with(OUTAGE);
    let recording = record(&folder, "own.toml --auto");
    let closing = labels(&recording).pop().unwrap();
    let delivery = |options: &str| {
        let report = words(&folder.stdout(&format!("own.toml --brief{options}")));
        found(r"Delivery \S+ (.*?) . Latency", &report)
    };

    let unsent = found(r"never sent ([\d,]+) → 0", closing);
    assert!(delivery("").ends_with(&format!("; {unsent} never sent")));
    assert!(last_screen(&recording).contains(&format!("harmed ✗ {unsent} never sent")));

    let mebibytes: f64 = found(r"→ ([\d.]+) MiB", closing).parse().unwrap();
    let fixed = delivery(&format!(" --set buffer.memory={}", mebibytes * 1_048_576.0));
    assert!(fixed.starts_with("100% of"), "{fixed}");
}

#[test]
fn a_demo_lasts_about_45_seconds_at_its_usual_pace_and_stands_still_for_a_third_at_most() {
    let folder = folder_with(OUTAGE);
    for (option, pace) in [("", 1.0), (" --speed 1.5", 1.5), (" --speed 0.5", 0.5)] {
        let frames = folder.frames(&format!("own.toml --auto{option}"));
        // The last frame stays for 2 s at any pace.
        let length = frames[frames.len() - 1].0;
        assert!((40.0..=48.0).contains(&((length - 2.0) * pace)), "{length}");

        let clock = |screen: &str| found(r"now (\S+)", screen);
        let steps = frames.windows(2).map(|it| {
            let moving = if clock(&it[0].1) == clock(&it[1].1) {
                0.0
            } else {
                0.2
            };
            it[1].0 - it[0].0 - moving
        });
        let still: f64 = steps.sum();
        assert!(3.0 * still <= length, "{still} of {length}");
    }
}

#[test]
fn the_scenario_can_caption_the_second_run() {
    let own = "narration = [{ at = '12s', second-run = true, say = 'The buffer holds.' }]";
    let folder = folder_with(&format!("{own}\n{OUTAGE}"));
    let recording = record(&folder, "own.toml --auto");
    assert_tells(
        &recording,
        &[
            "(the cause)",
            "Fix:",
            "The buffer holds.",
            "Fix: buffer.memory",
        ],
    );

    let markers = recording.markers.iter();
    let screens: Vec<_> = markers.filter(|it| it.0 == "The buffer holds.").collect();
    assert!(screens.len() == 1 && screens[0].1.contains("with the fix"));
    assert!(!folder.stdout("shot own.toml --at 13s").contains("holds."));
}

#[test]
fn a_hot_key_closes_with_its_salts_and_the_peak_that_its_lane_has() {
    let folder = folder_with(
        "scenario.duration = '80s'
        cluster.brokers = 3
        topic = [{ name = 't', partitions = 6 }]
        consumer = [{ group = 'g', topic = 't', members = 6, rate = 180 }]
        [[producer]]
        name = 'p'
        load = [
          { topic = 't', rate = 60, key.uniform = 500 },
          { topic = 't', key = ['big'], rate = [
            { rate = 0 }, { from = '12s', rate = 400 }, { from = '30s', rate = 0 }] },
        ]",
    );
    let recording = record(&folder, "own.toml --auto");
    // Twice the partitions.
    assert_tells(
        &recording,
        &["g falls behind", "g begins to catch up", "12 salts"],
    );

    let (_, screen) = recording
        .markers
        .iter()
        .find(|it| it.0.contains("begins to"))
        .unwrap();
    let now: f64 = found(r"now ([\d.]+)s", screen).parse().unwrap();
    assert!(
        (30.0..31.5).contains(&now),
        "the backlog grows until 30 s: {now}"
    );
    let last = last_screen(&recording);
    let peak = found(r"peak unread ([\d,]+) →", last);
    assert!(last.contains(&format!("peak {peak} before")), "{last}");
}

#[test]
fn a_shorter_transaction_timeout_pairs_the_readers_wait_and_not_the_equal_harm() {
    let folder = folder_with(
        "scenario.duration = '60s'
        cluster.brokers = 3
        topic = [{ name = 't' }]
        consumer = [{ group = 'g', topic = 't', isolation = 'read_committed' }]
        timeline = [{ at = '10.5s', do = 'producer crash b' }]
        [[producer]]
        name = 'a'
        load = [{ topic = 't', rate = 20 }]
        [[producer]]
        name = 'b'
        config = { transactional.id = 'b', transaction.timeout.ms = 35000 }
        load = [{ topic = 't', rate = 20, transaction.every = '1s' }]",
    );
    let line = "own.toml --fix producer.b.config.transaction.timeout.ms=5000";
    let recording = record(&folder, line);
    assert_tells(&recording, &["transaction b times out and is aborted"]);

    let last = last_screen(&recording);
    let [before, after] =
        ["before", "after"].map(|it| found(&format!(r"waited ▲ (\S+) s {it}"), last));
    assert!(
        last.contains(&format!("readers' wait {before} s → {after} s")),
        "{last}"
    );
    // The timeouts are 30 s apart, which is three of the coordinator's rounds.
    let [before, after] = [before, after].map(|it| it.parse::<f64>().unwrap());
    assert!((before - after - 30.0).abs() < 0.2, "{last}");
    assert_eq!(last.matches("harmed").count(), 1, "{last}");
}

#[test]
fn a_demo_has_one_layout_and_no_keys() {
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
    assert!(
        caption.starts_with("8.0s ▼ key big now gets 150 records/s"),
        "{caption}"
    );
    assert!(caption.contains(&format!("partition t-{partition}")));
    assert_eq!(found(r"now (\d+)\.", screen), "8");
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
            "consumer pause g",
            "falls behind",
            "caught up",
            "Result: no record was harmed, with a peak of",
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
        ["Result: no record was harmed or late."]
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
            "deploy p max.request.size=100 (a cause) 5.0s send() calls are refused",
            "consumer pause g",
            "g has not caught up",
            "records refused",
        ],
    );
}

#[test]
fn a_part_of_a_run_gets_no_second_run() {
    let cast = folder_with(OUTAGE).stdout("record own.toml --auto --to 40s --fps 5");
    let events = cast.lines().map(serde_json::from_str::<Value>);
    let markers: Vec<_> = events.flatten().filter(|it| it[1] == "m").collect();

    let last = markers[markers.len() - 1][2].as_str().unwrap();
    assert!(last.starts_with("Result:"), "{last}");
}

#[test]
fn a_reason_is_told_with_the_harm_that_it_explains() {
    let folder = folder_with(OUTAGE);
    let options = "--set max.block.ms=100 --set producer.shop.load.1.pacing=open";
    let recording = record(&folder, &format!("own.toml --auto {options}"));

    let mut reasons = recording.markers.iter();
    let (caption, _) = reasons.find(|it| it.0.contains("max.block.ms")).unwrap();
    assert!(caption.contains("send() calls are refused"), "{caption}");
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
            "deploy p record-size=1200000",
            "max.request.size 1 MiB → 2 MiB",
            "→ 0",
        ],
    );
}

#[test]
fn a_refused_command_is_no_cause_and_is_not_drawn() {
    let folder = folder_with(&format!(
        "{QUIET}scenario.duration = '20s'
        timeline = [{{ at = '5s', do = 'producer pause p' }}]"
    ));
    let line = "own.toml --auto --set producer.p.start=10s";
    let recording = record(&folder, line);
    let captions = labels(&recording).join(" ");
    assert!(!captions.contains("(the cause)"), "{captions}");
    assert!(!last_screen(&recording).contains("p paused"));

    let warning = folder.run(&format!("record {line} --fps 5")).stderr;
    assert!(String::from_utf8_lossy(&warning).contains("was refused"));
}

#[test]
fn a_command_to_a_fleet_reaches_every_instance() {
    let folder = folder_with(&format!(
        "{QUIET}scenario.duration = '20s'
        timeline = [
            {{ at = '5s', do = 'rate p 100 --for 2s' }},
            {{ at = '10s', do = 'link cut p * --for 2s' }},
        ]"
    ));
    let fleet = "own.toml --set producer.p.count=4";

    // 4 × (50 × 20 s + 50 × 2 s), give or take a record at each of three changes of an instance.
    let report = folder.stdout(&format!("{fleet} --format json --replay-budget 0"));
    let report: Value = serde_json::from_str(&report).unwrap();
    let sent = report["totals"]["records_sent"].as_u64().unwrap();
    assert!(sent.abs_diff(4_400) <= 4 * 3, "{sent}");
}

#[test]
fn a_dead_consumer_is_told_with_its_recovery_and_its_fix() {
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
            "▼ consumer crash g/2",
            "g has caught up",
            "session.timeout.ms 45 s → 10 s",
            "peak unread",
        ],
    );
}

#[test]
fn a_link_that_is_back_long_before_its_traffic_is_explained() {
    // TCP doubles its wait from 200 ms, so it tries again 12.6 s and 25.4 s after the cut.
    let text = OUTAGE
        .replace("broker kill 2", "link cut shop *")
        .replace("'40s'", "'60s'");
    let recording = record(&folder_with(&text), "own.toml --auto --to 60s");
    assert_tells(
        &recording,
        &[
            "25.0s the link is back, but TCP has backed off",
            "has recovered",
        ],
    );
}

#[test]
fn the_price_of_a_fix_is_among_its_closing_figures() {
    let folder = folder_with(&format!(
        "{}scenario.duration = '70s'
        timeline = [{{ at = '15s', do = 'consumer pause g/2 --for 30s' }}]",
        QUIET
            .replace("name = 't'", "name = 't', partitions = 2")
            .replace("topic = 't' }]\n", "topic = 't', members = 2 }]\n")
    ));
    let recording = record(&folder, "own.toml --auto");
    // The group forms, removes the paused member, and takes it back.
    assert_tells(&recording, &["rebalances 1 → 3 (worse)"]);
}

#[test]
fn a_harm_that_a_change_leaves_is_among_its_closing_figures() {
    let oversized = "[[producer]]
        name = 'scans'
        config.max.request.size = 500
        load = [{ topic = 'orders', rate = 10, records = 20, value.bytes = 1000 }]";
    let folder = folder_with(&format!("{OUTAGE}\n{oversized}"));
    let line = "own.toml --auto --fix producer.shop.config.buffer.memory=4194304";
    assert_tells(&record(&folder, line), &[" still 20"]);
}

#[test]
fn the_removal_of_a_dead_member_is_a_turning_point() {
    let folder = folder_with(&format!(
        "{}scenario.duration = '80s'
        timeline = [{{ at = '15s', do = 'consumer crash g/2' }}]",
        QUIET
            .replace("name = 't'", "name = 't', partitions = 2")
            .replace("topic = 't' }]\n", "topic = 't', members = 2 }]\n")
    ));
    let turn = "the group removes g/2: session.timeout.ms is up";
    assert_tells(&record(&folder, "own.toml --auto"), &[turn]);
}

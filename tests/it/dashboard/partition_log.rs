//! The log view of pane 4, compared with the dumped logs and the ledger.

use std::collections::BTreeSet;

use crossterm::event::KeyCode;
use kdrill::command::screen::pane::Pane;
use kdrill::text::number::count;
use kdrill::tui::panel;
use kdrill::tui::render::draw;
use kdrill::tui::state::settings::Settings;
use kdrill::tui::style::text;
use kdrill::tui::style::theme::{Charset, Colors};
use ratatui::buffer::Buffer;
use ratatui::layout::Rect;
use regex::Regex;

use crate::support::stage::Stage;

/// A scenario at this time, with the log view on the whole of a large screen.
fn opened(name: &str, seconds: f64) -> Stage {
    expanded(Stage::new(name, (220, 90)).at(seconds))
}

fn expanded(stage: Stage) -> Stage {
    let mut stage = stage.type_in("4e");
    if !stage.text().contains("4 Partition log") {
        stage = stage.type_in("v");
    }
    stage.shows("4 Partition log")
}

fn command(stage: Stage, line: &str) -> Stage {
    stage.type_in(":").type_in(line).press(&[KeyCode::Enter])
}

fn drawn(stage: &Stage, width: u16, height: u16) -> String {
    let scene = stage.run.scene();
    let area = Rect::new(0, 0, width, height);
    let mut buffer = Buffer::empty(area);
    panel::read(&scene, Pane::Markers, area).draw(area, &mut buffer);
    text::of_buffer(&buffer)
}

/// The first row that has `name`, from the heading of `partition` on.
#[track_caller]
fn row(stage: &Stage, partition: &str, name: &str) -> String {
    let pane = drawn(stage, 216, 80);
    let is_heading = |line: &str| line.trim_start_matches("▸ ").starts_with(partition);
    let mut lines = pane.lines().skip_while(|line| !is_heading(line));
    let row = lines.find(|line| line.contains(name) && (name == partition || !is_heading(line)));
    row.unwrap_or_else(|| panic!("no `{name}` of {partition} in\n{pane}"))
        .to_owned()
}

/// The word of a row that begins below an offset of the ruler; empty if there is none.
#[track_caller]
fn below(stage: &Stage, partition: &str, name: &str, offset: &str) -> String {
    let ruler = row(stage, partition, "offset  ");
    let column = ruler.find(&format!(" {offset} ")).expect("a tick") + 1;
    let cells = row(stage, partition, name);
    let word = cells.chars().skip(column).take_while(|cell| *cell != ' ');
    word.collect()
}

/// Each offset that `kafka-dump-log.sh` prints, with its key or marker.
fn dumped(stage: Stage, partition: &str) -> (Stage, Vec<(String, String)>) {
    let line = format!("kafka-dump-log.sh --files {partition} --print-data-log");
    let stage = command(stage, &line);
    let output = draw::overlay_text(&stage.run.scene(), Rect::new(0, 0, 600, 200));
    let record =
        Regex::new(r"(?s)\| offset: (\d+) .*?(?:key|endTxnMarker): (\S+)").expect("well-formed");
    let records = record.captures_iter(output.as_deref().expect("the tool's output"));
    let records = records.map(|found| (found[1].to_owned(), found[2].to_owned()));
    let records = records.collect();
    (stage.press(&[KeyCode::Esc]), records)
}

#[test]
fn each_record_is_drawn_at_the_offset_that_the_log_dump_reports() {
    for (name, partition) in [
        ("retry-storm-no-idempotence", "orders-0"),
        ("retry-storm-no-idempotence", "parcels-0"),
        ("retry-storm", "orders-0"),
        ("reorder-matrix", "java-5-0"),
        ("idempotent-two-instances", "fares-2"),
        ("abort-leaves-record", "fares-2"),
        ("zombie", "fares-2"),
        ("hanging-transaction", "driver-payouts-5"),
    ] {
        let (stage, records) = dumped(opened(name, 1_000.0), partition);
        assert!(records.len() >= 3, "{name}: {records:?}");
        for (offset, content) in records {
            assert_eq!(
                below(&stage, partition, " leader  ", &offset),
                content,
                "{name} {offset}"
            );
        }
    }
}

#[test]
fn the_labels_point_at_the_duplicate_and_at_the_overtaken_record() {
    let stage = opened("retry-storm-no-idempotence", 3.0);
    let sent = row(&stage, "orders-0", "sent in this order");
    assert_eq!(
        sent.split_whitespace().skip(4).collect::<Vec<_>>(),
        ["B0", "B1", "B2"]
    );
    // The log is B0 B2 B1 B0.
    assert_eq!(below(&stage, "orders-0", "duplicate of offset 0", "3"), "╰");
    assert_eq!(below(&stage, "orders-0", "sent before B2", "2"), "╰");
}

#[test]
fn read_committed_skips_aborted_records_and_blocks_at_an_open_transaction() {
    for (name, seconds, partition) in [
        ("abort-leaves-record", 1_000.0, "fares-2"),
        ("readers", 8.0, "fares-0"),
        ("late-write-old-broker", 14.0, "payouts-0"),
    ] {
        let stage = opened(name, seconds);
        let simulation = stage.run.session.simulation();
        let mut partitions = simulation.partitions();
        let index = partitions.find(|index| simulation.partition_name(*index) == partition);
        let mut is_blocked = false;
        for line in simulation.log_lines(index.unwrap()) {
            let words: Vec<_> = line.split(' ').collect();
            is_blocked |= line.ends_with(" open");
            let expected = match words[1] {
                "COMMIT" | "ABORT" => ["", ""],
                _ if is_blocked => ["blocked", "sees"],
                _ if line.ends_with(" aborted") => ["skips", "sees"],
                _ => ["sees", "sees"],
            };
            let levels = ["read_committed  ", "read_uncommitted  "];
            let shown = levels.map(|level| below(&stage, partition, level, words[0]));
            assert_eq!(shown, expected, "{name}: {line}");
        }
    }
}

#[test]
fn headings_and_truncations_add_up_to_the_ledger() {
    let truncated =
        Regex::new(r"([\d,]+) records truncated, all acknowledged|acknowledged, but truncated")
            .unwrap();
    for name in [
        "acks-1-loss",
        "acks-all-min-isr-1",
        "resend-after-restart",
        "reorder-matrix",
    ] {
        let stage = opened(name, 1_000.0);
        let session = &stage.run.session;
        for index in session.simulation().partitions() {
            let partition = session.simulation().partition_name(index);
            let tally = session.insight().ledger().of_partition(index);
            let heading = row(&stage, &partition, &partition);
            for (records, what) in [
                (tally.acknowledged_lost, "acknowledged but lost"),
                (tally.duplicated, "duplicated"),
                (tally.reordered, "reordered"),
                (tally.failed_present, "failed but written"),
            ] {
                let finding = format!(" {} {what}", count(records));
                assert_eq!(heading.contains(what), records > 0, "{heading}");
                assert_eq!(heading.contains(&finding), records > 0, "{heading}");
            }
        }
        // A second picture of the whole log repeats a truncation's label.
        let pane = drawn(&stage, 216, 80);
        let pictures = pane
            .split("\n\n")
            .filter(|lines| !lines.starts_with("whole log"));
        let lost = pictures.flat_map(|lines| {
            // A truncation that is the whole loss leaves its number to the heading.
            let heading = || lines.split_whitespace().nth(1).unwrap();
            let labels = truncated.captures_iter(lines);
            let numbers = labels.map(move |it| it.get(1).map_or_else(heading, |it| it.as_str()));
            numbers.map(|it| it.replace(',', "").parse::<u64>().unwrap())
        });
        let total = session.insight().ledger().total();
        assert_eq!(lost.sum::<u64>(), total.acknowledged_lost, "{pane}");
    }
}

#[test]
fn a_divergent_tail_is_later_shown_as_truncated_and_disappears_on_rewind() {
    let stage = opened("acks-1-loss", 21.0);
    let lost = count(
        stage
            .run
            .session
            .insight()
            .ledger()
            .total()
            .acknowledged_lost,
    );
    let tail = row(&stage, "events-0", "broker 1 down");
    assert!(
        tail.contains("✗ acknowledged, but not on the leader"),
        "{tail}"
    );
    let stage = stage
        .lacks("removed at")
        .at(45.0)
        .shows(&format!("{lost} acknowledged but lost"))
        .shows("✗ acknowledged, but truncated")
        .lacks("not on the leader");
    let pane = drawn(&stage.press(&[KeyCode::Home]).at(5.0), 216, 80);
    assert!(!pane.contains('✗') && !pane.contains("lost"), "{pane}");
}

#[test]
fn the_log_view_zooms_and_pans_by_key_and_escape_resets_it() {
    let ruler = |stage: &Stage| row(stage, "events-0", "offset  ");
    let stage = opened("acks-1-loss", 5.0);
    let whole = ruler(&stage);
    let time = stage.run.model.panes.zoom;
    let end = stage.run.session.simulation().partition_views()[0].log_end_offset;
    let stage = stage.type_in("++++++++++++");
    let last = count(end - 1);
    assert_eq!(
        below(&stage, "events-0", " leader  ", &last),
        format!("#{}", end - 1)
    );
    let records = ruler(&stage);
    let stage = stage.press(&[KeyCode::Left]);
    assert!(!ruler(&stage).contains(&last));
    // Presses beyond the closest level do not have to be taken back.
    let stage = stage.press(&[KeyCode::Right, KeyCode::Right]);
    assert_eq!(ruler(&stage), records);
    let stage = stage.type_in("-");
    assert_ne!(ruler(&stage), records);
    let stage = stage.press(&[KeyCode::Esc]);
    assert_eq!((ruler(&stage), stage.run.model.panes.zoom), (whole, time));
    assert_ne!(stage.type_in("1+").run.model.panes.zoom, time);
}

#[test]
fn down_chooses_another_partition() {
    let stage = opened("retry-storm-no-idempotence", 3.0).press(&[KeyCode::Down; 2]);
    assert!(drawn(&stage, 80, 4).contains("▸ parcels-0"));
}

#[test]
fn a_recreated_topic_has_none_of_the_old_duplicates() {
    let tool = "kafka-topics.sh --bootstrap-server broker-1:9092 --topic prices";
    let stage =
        expanded(Stage::narrated("late-request", (220, 90)).at(9.5)).shows("duplicate of offset 1");
    let stage = command(stage, &format!("{tool} --delete"))
        .press(&[KeyCode::Esc])
        .at(9.7);
    assert_eq!(drawn(&stage, 80, 1).trim(), "no partitions");
    let stage = command(stage, &format!("{tool} --create")).at(10.0);
    let pane = drawn(&stage, 216, 80);
    assert!(
        pane.starts_with("prices-0") && !pane.contains("sent again"),
        "{pane}"
    );
}

#[test]
fn a_lag_label_does_not_shorten_a_followers_bar() {
    let pane = drawn(&opened("acks-1-loss", 2.2), 76, 12);
    let end = |name: &str| {
        let line = pane.lines().find(|line| line.contains(name)).unwrap();
        let bar = line.chars().enumerate().filter(|it| "━┅".contains(it.1));
        bar.last().unwrap().0
    };
    // The followers lack about 100 of 2,200 records, on an axis of 45 cells.
    assert!(pane.contains("behind"), "{pane}");
    assert!(end("broker 1") - end("broker 2") <= 3, "{pane}");
}

#[test]
fn the_key_map_and_the_log_agree_on_stale_values() {
    let stage = Stage::new("grow-compacted", (220, 90));
    let end = stage.run.session.end().as_seconds();
    let stage = expanded(stage.at(end - 0.1));
    let scene = stage.run.scene();
    let area = Rect::new(0, 0, 216, 80);
    let mut buffer = Buffer::empty(area);
    panel::read(&scene, Pane::Partitions, area).draw(area, &mut buffer);
    let keys = |pattern: &str, pane: &str| -> BTreeSet<String> {
        let pattern = Regex::new(pattern).expect("a pattern");
        pattern
            .captures_iter(pane)
            .map(|found| found[1].to_owned())
            .collect()
    };
    let in_map = keys(r"(?m)^(\S+) .*stale value on", &text::of_buffer(&buffer));
    assert!(!in_map.is_empty());
    assert_eq!(in_map, keys(r"(\S+) is stale", &drawn(&stage, 216, 80)));
}

#[test]
fn the_log_view_names_the_cause_of_lost_or_duplicated_records() {
    for (name, seconds, fact) in [
        ("acks-0", 25.5, "never written, acks=0, producer careless"),
        ("acks-all-min-isr-1", 51.5, "the ISR was broker 1 alone"),
        ("last-replica", 46.0, "broker 1 lost its tail"),
        ("last-replica", 46.0, "broker 3 is an eligible leader"),
        ("last-replica", 65.0, "broker 3 was elected as an eligible"),
        ("resend-after-restart", 16.6, "sent this key again"),
    ] {
        opened(name, seconds).shows(fact);
    }
    let pane = drawn(&opened("settlement-before", 21.1), 116, 8);
    assert!(pane.contains("same key and value"), "{pane}");
    let stage = expanded(Stage::narrated("pipeline-crash", (220, 90)).at(22.0));
    let pane = drawn(&stage, 216, 80);
    assert_eq!(pane.matches("to this topic twice").count(), 1, "{pane}");
}

/// One partition on brokers 1 and 2, with these topic keys, further tables and timeline.
fn written(topic: &str, rest: &str, seconds: f64) -> Stage {
    let text = format!(
        r#"scenario = {{ format = 1, title = "t", duration = "120s" }}
        cluster.brokers = 3
        topic = [{{ name = "t", replicas = [[1, 2]], {topic} }}]
        producer = [{{ name = "p", load = [{{ topic = "t", rate = 2, key = {{ cycle = 5 }} }}] }}]
        {rest}"#
    );
    let settings = Settings::new(Colors::None, Charset::Unicode);
    expanded(Stage::of(crate::support::written(&text), (120, 36), settings).at(seconds))
}

#[test]
fn a_leader_that_was_just_elected_uncleanly_is_not_behind_in_its_own_isr() {
    let timeline = r#"timeline = [
        { at = "5s", do = "broker stop 2" },
        { at = "20s", do = "broker kill 1" },
        { at = "31s", do = "broker start 2" },
    ]"#;
    let stage = written(
        "config.unclean.leader.election.enable = true",
        timeline,
        34.0,
    );
    let stage = stage.shows("lacks the last").shows("former high watermark");
    let stage = stage.lacks("still in the ISR").at(35.0).type_in("7");
    stage.shows("removed from the partition");
}

#[test]
fn a_label_for_several_deduplicated_batches_says_from_here_on() {
    let timeline = r#"timeline = [
        { at = "5s", do = "responses swallow 1 --count 1" },
        { at = "60s", do = "responses swallow 1 --count 1" },
    ]"#;
    written("partitions = 1", timeline, 100.0).shows("deduplicated from here on");
}

#[test]
fn the_last_stable_offset_is_held_by_a_transaction_at_every_width() {
    let stage = opened("zombie", 20.0);
    for width in 60..140 {
        let pane = drawn(&stage, width, 20);
        assert!(!pane.contains("40: is open"), "{pane}");
    }
}

#[test]
fn a_close_up_has_no_tick_beyond_the_last_record() {
    let stage = opened("unclean", 41.4);
    let end = stage.run.session.simulation().partition_views()[0].log_end_offset;
    let ruler = row(&stage, "events-0", "latest batches");
    assert!(ruler.contains(&count(end - 1)), "{ruler}");
    assert!(!ruler.contains(&count(end)), "{ruler}");
}

mod slow {
    use super::*;

    #[test]
    #[ignore = "every size and zoom level"]
    fn every_size_and_zoom_level_can_be_drawn() {
        for (name, seconds) in [
            ("unclean", 42.0),
            ("grow-compacted", 51.0),
            ("marker-cost", 3.0),
            ("resend-after-restart", 17.0),
            ("zombie", 0.0),
        ] {
            let mut stage = opened(name, seconds);
            for key in "--++++++--".chars() {
                stage = stage.press(&[KeyCode::Char(key), KeyCode::Left]);
                for width in (0..42).chain([69, 70, 71, 300]) {
                    for height in [0, 1, 2, 7, 40] {
                        drawn(&stage, width, height);
                    }
                }
            }
        }
    }
}

#[test]
fn a_failed_record_that_is_stored_twice_counts_once_as_failed_but_written() {
    let text = r#"scenario.duration = "60s"
        cluster.brokers = 1
        topic = [{ name = "t" }]
        timeline = [{ at = "5s", do = "responses swallow 1 --count 40" }]

        [[producer]]
        name = "p"
        config = { enable.idempotence = false, retries = 1, request.timeout.ms = 1000 }
        load = [{ topic = "t", rate = 20 }]"#;
    let settings = Settings::new(Colors::None, Charset::Unicode);
    let stage = expanded(Stage::of(crate::support::written(text), (200, 36), settings).at(18.0));

    let screen = drawn(&stage, 200, 36);
    let counts = Regex::new(r"(\d+) failed but written").expect("a pattern");
    let counts: Vec<_> = counts
        .captures_iter(&screen)
        .map(|it| it[1].to_owned())
        .collect();
    assert!(
        screen.contains("duplicated") && counts.len() == 2,
        "{screen}"
    );
    assert_eq!(counts[0], counts[1], "{screen}");
}

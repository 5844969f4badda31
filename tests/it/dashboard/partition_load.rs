//! The bars and the key map of pane 3, and the controls that change keys and partitions.

use crossterm::event::KeyCode::{Down, Enter, Left, Right, Tab, Up};
use kdrill::insight::diagnosis::why::{Question, why};
use kdrill::kafka::hash::murmur2_partition;
use kdrill::scenario::library;
use kdrill::session::Session;
use kdrill::tui::panel::Panel;
use kdrill::tui::panel::partitions::Partitions;
use kdrill::tui::scene::Scene;
use kdrill::tui::state::settings::Settings;
use kdrill::tui::style::theme::{Charset, Colors};
use ratatui::buffer::Buffer;
use ratatui::layout::Rect;
use regex::Regex;

use crate::support::sandbox::Sandbox;
use crate::support::stage::{MEDIUM, Stage};
use crate::support::tier::Tier;
use crate::support::{embedded, seconds, written};

fn stage(name: &str, at: f64) -> Stage {
    Stage::new(name, MEDIUM).at(at)
}

/// Three brokers, a topic `events` of six partitions, and these tables.
fn of_text(tables: &str, at: f64) -> Stage {
    let text = format!(
        r#"scenario = {{ format = 1, title = "t", duration = "60s" }}
        cluster.brokers = 3
        topic = [{{ name = "events", partitions = 6 }}]
        {tables}"#
    );
    let settings = Settings::new(Colors::True, Charset::Unicode);
    Stage::of(written(&text), MEDIUM, settings).at(at)
}

fn command(stage: Stage, line: &str) -> Stage {
    stage.type_in(&format!(":{line}")).press(&[Enter])
}

/// The title's value and the lines of the partitions view, with room for all rows.
fn bars(stage: &Stage) -> (String, String) {
    let scene = Scene::new(&stage.run.model, &stage.run.session);
    let area = Rect::new(0, 0, 140, 400);
    let pane = Partitions::read(&scene, area).0;
    let mut buffer = Buffer::empty(area);
    pane.draw(area, &mut buffer);
    (
        pane.value(area.width).to_string(),
        kdrill::tui::style::text::of_buffer(&buffer),
    )
}

/// The key map, expanded. It is the last view of the pane.
fn key_map(stage: Stage) -> String {
    stage.type_in("3evvv").shows("Key map").text()
}

/// The words of the line that begins with this one.
fn words<'a>(text: &'a str, first: &str) -> Vec<&'a str> {
    let mut lines = text
        .lines()
        .map(|line| line.trim_matches('│').split_whitespace().collect());
    let line = lines.find(|words: &Vec<_>| words.first() == Some(&first));
    line.unwrap_or_else(|| panic!("no {first} in\n{text}"))
}

/// Each partition's name with its records so far.
fn counts(session: &Session) -> Vec<(String, u64)> {
    let simulation = session.simulation();
    let count = |index| {
        (
            simulation.partition_name(index),
            simulation.records_in(index).1,
        )
    };
    simulation.partitions().map(count).collect()
}

fn topic_of(partition: &str) -> &str {
    partition.rsplit_once('-').expect("well-formed").0
}

/// A partition's records between two counts, divided by the mean of its topic.
fn factor_between(before: &[(String, u64)], after: &[(String, u64)], partition: &str) -> f64 {
    let added = |(name, records): &(String, u64)| {
        (records - before.iter().find(|it| it.0 == *name).map_or(0, |it| it.1)) as f64
    };
    let peers = || {
        after
            .iter()
            .filter(|it| topic_of(&it.0) == topic_of(partition))
    };
    let mean = peers().map(added).sum::<f64>() / peers().count() as f64;
    added(peers().find(|it| it.0 == partition).expect("well-formed")) / mean
}

/// The seconds at which the window that a warning names at `now` begins and ends.
fn window(found: &regex::Captures<'_>, now: usize) -> [usize; 2] {
    let number = |group| {
        found
            .get(group)
            .map(|it| it.as_str().parse::<usize>().expect("digits"))
    };
    let from = number(3).map(|span| now - span).or(number(4));
    [from.unwrap_or(0), number(5).unwrap_or(now)]
}

/// Checks the flags, the title, the warnings and `w` against each other at whole seconds, and the
/// warnings' factors against the engine's counters. Returns the number of flags seen.
fn check_agreement(name: &str) -> usize {
    let warned = Regex::new(
        r"^(\S+) is a hot partition: it received (\S+) times the mean of topic \S+ (?:since|in the last (\d+) s|from (\d+) s to (\d+) s)",
    );
    let flag = Regex::new(r"(?m)^(?:▲ )?(\S+-\d+)(?::| .*▲) (\S+)× mean").expect("well-formed");
    let warned = warned.expect("well-formed");
    let mut stage = Stage::new(name, MEDIUM);
    let mut history = vec![counts(&stage.run.session)];
    let mut seen = 0;
    for second in 1..=(stage.run.session.end().as_seconds() as usize).min(40) {
        let _reached = stage
            .run
            .session
            .advance_to(seconds(second as f64), u64::MAX);
        history.push(counts(&stage.run.session));
        if second % 5 != 0 {
            continue;
        }
        let (title, pane) = bars(&stage);
        let session = &stage.run.session;
        let context = format!("{name} at {second} s: {title}\n{}", pane.trim_end());
        let flags: Vec<_> = flag
            .captures_iter(&pane)
            .map(|it| it.extract::<2>().1)
            .collect();
        let active = || session.insight().warnings().active();
        let chains = why(
            Question::Partitions,
            session.simulation(),
            session.insight(),
        );
        for [partition, factor] in &flags {
            let topic = format!("topic `{}` ", topic_of(partition));
            let mut skews = active().filter(|it| it.kind.name().contains("skew"));
            assert!(skews.any(|it| it.text.contains(&topic)), "{context}");
            let largest: f64 = title
                .split(' ')
                .nth(1)
                .expect("well-formed")
                .parse()
                .expect("well-formed");
            assert!(
                factor.parse::<f64>().expect("well-formed") < largest + 0.06,
                "{context}"
            );
            let link = format!("{partition} received");
            let is_explained = chains.iter().flatten().any(|it| it.text.starts_with(&link));
            assert!(
                is_explained || chains.len() == kdrill::insight::diagnosis::why::CHAINS_MAX,
                "{context}"
            );
        }
        for found in active().filter_map(|it| warned.captures(&it.text)) {
            let partition = &found[1];
            let factor = &found[2];
            let row = words(&pane, partition).concat();
            assert!(row.contains(['▲', '✗']), "{context}");
            let mut notes = flags.iter().filter(|[name, _]| *name == partition);
            assert!(notes.all(|[_, noted]| *noted == factor), "{context}");
            let [from, to] = window(&found, second);
            let expected = factor_between(&history[from], &history[to], partition);
            // The text rounds the factor to 0.1, and the window to whole seconds.
            let error = (factor.parse::<f64>().expect("well-formed") - expected).abs();
            assert!(error < 0.05 + 0.1 * expected, "{expected}: {context}");
        }
        seen += flags.len();
    }
    seen
}

fn check_library(tier: Tier) {
    let names = library::list().into_iter().map(|entry| entry.name);
    let lessons = names.filter(|name| !embedded(name).is_rehearsal());
    let lessons = tier.select(lessons, 8);
    let flags: usize = lessons.iter().map(|name| check_agreement(name)).sum();
    assert!(flags > 0, "no partition is flagged in {lessons:?}");
}

#[test]
fn flags_title_warnings_and_why_agree_in_sampled_lessons() {
    check_library(Tier::Sample);
}

#[test]
fn skew_is_computed_from_the_most_recent_records() {
    // Two of six equal keys are on each of users-2 and users-5: twice the mean, and no more.
    let stage = stage("grow-compacted", 50.1);
    let (title, pane) = bars(&stage);
    assert!(title.starts_with("max/mean 2.00 recently"), "{title}");
    assert!(!pane.contains("× mean"), "{pane}");
    let mut active = stage.run.session.insight().warnings().active();
    assert!(active.all(|warning| warning.kind.name() != "skewed-partitions"));
}

#[test]
fn no_skew_is_shown_for_only_a_few_records() {
    let (title, pane) = bars(&stage("crash-between-sends", 5.5));
    assert!(title.is_empty() && !pane.contains('▲'), "{title}\n{pane}");
}

#[test]
fn a_partition_that_catches_up_is_not_hot() {
    let tables = r#"timeline = [{ at = "10s", do = "broker stop 1 --for 20s" }]
        [[producer]]
        name = "app"
        load = [{ topic = "events", rate = 300, key = { cycle = 600 } }]"#;
    let stage = of_text(tables, 45.0);
    let mut all = stage.run.session.insight().warnings().all().iter();
    assert!(all.all(|warning| warning.kind.name() != "skewed-partitions"));
}

#[test]
fn a_keys_bar_segment_is_proportional_to_its_share_of_records() {
    let tables = r#"[[producer]]
        name = "app"
        load = [{ topic = "events", rate = 3000, key = { zipf = 1.5, count = 500 } }]"#;
    let stage = of_text(tables, 3.0);
    let (_, pane) = bars(&stage);
    let weight = |n: u32| libm::pow(n.into(), -1.5);
    let partition = |n: u32| murmur2_partition(format!("key-{n}").as_bytes(), 6);
    let together: f64 = (1..=500)
        .filter(|&n| partition(n) == partition(1))
        .map(weight)
        .sum();
    let row = words(&pane, &format!("events-{}", partition(1)));
    let bar = row
        .iter()
        .find(|word| word.starts_with('▇'))
        .expect("a bar");
    // The mark of the mean covers one cell of the segment.
    let share = (bar.matches('▇').count() + 1) as f64 / bar.chars().count() as f64;
    assert!((share - weight(1) / together).abs() < 0.06, "{pane}");
    assert!(pane.contains("estimated by key:  ▇ key-1"), "{pane}");
}

#[test]
fn the_key_map_has_the_partitions_of_both_hashes() {
    let map = key_map(stage("two-clients", 2.0));
    let (_, pane) = bars(&stage("two-clients", 2.0));
    // The partitions that real clients chose, as in the scenario's description.
    for (user, (java, librdkafka)) in (1..).zip([2, 2, 5, 1, 4, 5].iter().zip([2, 4, 0, 3, 3, 3])) {
        for text in [&map, &pane] {
            let row = words(text, &format!("user-{user}"));
            assert_eq!(row[1..3], [java.to_string(), librdkafka.to_string()]);
            assert_eq!(row.contains(&"split:"), *java != librdkafka);
        }
    }
    assert!(
        map.contains("5 of 6 keys") && !map.contains("computed"),
        "{map}"
    );
}

#[test]
fn the_key_map_tracks_keys_if_the_timeline_changes_partitioner_or_partitions() {
    let sandbox = Sandbox::of("replays");
    let map = |rate: &str, timeline: &str| {
        let text = format!(
            r#"extends = "base.toml"
            scenario.duration = "10s"
            producer = [{{ name = "p", config.metadata.max.age.ms = 500, load = [
                {{ topic = "t", rate = {rate}, key = {{ cycle = 8 }} }}] }}]
            timeline = [{timeline}]"#
        );
        sandbox.write("keys.toml", text);
        let shot = "shot keys.toml --pane keys --format txt";
        let map = sandbox.run(shot, 0);
        assert!(!map.out.contains("not observed"), "{}", map.out);
        map
    };
    let rolled_back = r#"{ at = "2s", do = "deploy p partitioner.class=com.example.Crc32" },
        { at = "6s", do = "rollback p" }"#;
    map("50", rolled_back).has("split in t");
    let grown = r#"{ at = "1s", do = "kafka-topics.sh --alter --topic t --partitions 12" }"#;
    let late = r#"[{ rate = 0 }, { from = "5s", rate = 50 }]"#;
    map(late, grown).has("each key is on one partition");
}

#[test]
fn an_aborted_record_makes_no_value_stale() {
    let stage = |end: &str| {
        let text = format!(
            r#"scenario = {{ title = "t", duration = "10s" }}
            cluster.brokers = 3
            topic = [{{ name = "u", partitions = 2, config.cleanup.policy = "compact" }}]
            [[producer]]
            name = "p"
            config.transactional.id = "p"
            script = [{{ do = "init_transactions" }}, {{ do = "begin_transaction" }},
                {{ do = "produce u key=k value=old partition=0" }}, {{ do = "commit_transaction" }},
                {{ at = "3s", do = "begin_transaction" }},
                {{ do = "produce u key=k value=new partition=1 await=true" }}, {{ do = "{end}" }}]"#
        );
        let settings = Settings::new(Colors::True, Charset::Unicode);
        Stage::of(written(&text), MEDIUM, settings).at(6.0)
    };
    assert!(key_map(stage("commit_transaction")).contains("stale value on 0"));
    assert!(!key_map(stage("abort_transaction")).contains("stale"));
}

#[test]
fn the_key_map_names_the_cause() {
    for (name, at, texts) in [
        (
            "two-clients-fixed",
            2.0,
            ["each key is on one partition", "same"],
        ),
        ("serializer-drift", 1.0, ["limits (int32)", "computed"]),
        (
            "switch-one-service",
            7.0,
            ["mobile before (CRC32)", "partitioner changed"],
        ),
        (
            "grow-compacted",
            35.0,
            ["grew from 3 to 6", "stale value on 2"],
        ),
        (
            "grow-compacted",
            25.0,
            ["each key is on one partition", "knows 3 of 6 partitions"],
        ),
        (
            "co-partitioned-join",
            2.0,
            ["not co-partitioned", "5 of 6 keys"],
        ),
        (
            "co-partitioned-join-fixed",
            2.0,
            ["are co-partitioned", "same"],
        ),
        ("salted-compacted", 2.0, ["tenant-1 is salted", "8 salts"]),
    ] {
        let map = key_map(stage(name, at));
        assert!(texts.iter().all(|text| map.contains(text)), "{name}\n{map}");
    }
}

#[test]
fn the_bars_fit_any_area() {
    for name in ["two-clients", "compression"] {
        let stage = stage(name, 1.0);
        let scene = Scene::new(&stage.run.model, &stage.run.session);
        for area in (0..130)
            .step_by(3)
            .flat_map(|x| (0..14).map(move |y| Rect::new(0, 0, x, y)))
        {
            Partitions::read(&scene, area)
                .0
                .draw(area, &mut Buffer::empty(area));
        }
    }
}

fn keys(stage: &Stage) -> Vec<String> {
    let keys = &stage.run.session.scenario().config.producers[0].loads[0]
        .keys
        .keys;
    keys.iter()
        .map(|key| String::from_utf8_lossy(key).into_owned())
        .collect()
}

#[test]
fn the_key_control_steps_through_all_forms_and_back() {
    let zipf = r#"{ zipf = 1.1, count = 100, format = "k{n}" }"#;
    for (key, count) in [
        (zipf, 100),
        (r#"["k1", "k2"]"#, 2),
        (r#"{ cycle = 6, format = "k{n}" }"#, 6),
    ] {
        let load = format!(r#"{{ topic = "events", rate = 50, key = {key} }}"#);
        let stage = of_text(
            &format!(r#"producer = [{{ name = "app", load = [{load}] }}]"#),
            1.0,
        );
        let digest = stage.run.session.digest();
        let plain = keys(&stage);
        let mut stage = stage.what_if_controls().press(&[Up, Down, Down, Down]);
        // Up to three keys get 7 more each; then each gets 50 sub-keys.
        let salted = count + 7 * count.min(3);
        for (first, count) in [
            ("k1#0", salted),
            ("k1/user-1", 50 * count),
            ("random-1", 10_000),
        ] {
            stage = stage.press(&[Right]);
            assert_eq!(
                (keys(&stage)[0].as_str(), keys(&stage).len()),
                (first, count)
            );
        }
        stage = stage.press(&[Right]);
        assert!(keys(&stage).is_empty());
        stage = stage.press(&[Left; 4]);
        assert_eq!(stage.run.session.digest(), digest);
        // A what-if of a what-if.
        for form in ["none", "salted", "sub-keys", "plain"] {
            stage = command(
                stage.press(&[crate::support::stage::ESC]),
                &format!("what-if key={form}"),
            );
        }
        assert_eq!(keys(&stage), plain);
    }
}

#[test]
fn either_client_can_take_the_hash_of_the_other() {
    for change in [
        "web partitioner.class=Crc32",
        "mobile partitioner=murmur2_random",
    ] {
        let stage = command(stage("two-clients", 2.0), &format!("what-if {change}"));
        assert_eq!(
            stage.run.session.simulation().split_keys_in_all(),
            0,
            "{change}"
        );
    }
}

#[test]
fn a_what_if_restores_the_default_partitioner() {
    let tables = r#"[[producer]]
        name = "app"
        config = { "partitioner.class" = "com.example.Crc32", "linger.ms" = 7 }
        load = [{ topic = "events", rate = 50, key = ["a", "b"] }]"#;
    let changed = of_text(tables, 1.0)
        .what_if_controls()
        .press(&[Up, Down])
        .press(&[Left]);
    let without = of_text(
        &tables.replace(r#""partitioner.class" = "com.example.Crc32","#, ""),
        1.0,
    );
    assert_eq!(changed.run.session.digest(), without.run.session.digest());
}

#[test]
fn apply_now_adds_partitions_but_removes_none() {
    let open = || stage("two-clients", 2.0).type_in("t").press(&[Up, Up, Up]);
    let grown = open().press(&[Right]).at(3.0);
    assert_eq!(grown.run.session.simulation().partition_count(), 12);
    let refused = open().press(&[Left]).shows("✗");
    assert!(refused.run.session.journal().is_empty());
    open()
        .press(&[Tab, Right, Down, Down, Down, Right, Tab])
        .shows("separately");
}

#[test]
fn what_if_takes_the_names_of_the_topic_controls() {
    let line = "what-if partitions=8 replication-factor=3 min.insync.replicas=2";
    let stage = command(stage("two-clients", 1.0), line);
    let topic = stage.run.session.scenario().config.topics[0]
        .existing
        .as_ref()
        .unwrap();
    let replicas = &topic.replicas;
    assert_eq!(
        (
            replicas.len(),
            replicas[0].len(),
            topic.settings.min_insync_replicas
        ),
        (8, 3, 2)
    );
}

#[test]
fn the_codec_control_notes_that_random_values_do_not_compress() {
    let stage = stage("two-clients", 1.0)
        .what_if_controls()
        .press(&[Down; 6]);
    let stage = stage.press(&[Right]).shows("(compresses-to 1)");
    stage
        .press(&[Up; 4])
        .press(&[Left])
        .lacks("(compresses-to 1)");
}

#[test]
fn the_batching_challenge_is_not_solved_by_ignoring_keys() {
    let input = "1\nwhat-if partitioner.ignore.keys=true linger.ms=10\ncheck\n";
    let printed = Sandbox::empty().pipe(input, "learn 16", 0);
    assert!(!printed.out.contains("Solved"), "{}", printed.out);
    printed.has("each key stays on one partition");
}

#[test]
fn an_added_partition_is_hot_as_soon_as_it_has_most_records() {
    let is_added = |key: &String| murmur2_partition(key.as_bytes(), 8) >= 6;
    let key = (0..1000).map(|n| format!("k{n}")).find(is_added).unwrap();
    let tables = format!(
        r#"[[producer]]
        name = "app"
        config.metadata.max.age.ms = 1000
        load = [{{ topic = "events", rate = 400, key = ["{key}"] }}]
        [[timeline]]
        at = "40s"
        do = "kafka-topics.sh --bootstrap-server b:9092 --alter --topic events --partitions 8""#
    );
    // All of the last 5 s, but less than a sixth of the run.
    let stage = of_text(&tables, 47.0);
    let name = format!("events-{}", murmur2_partition(key.as_bytes(), 8));
    let (_, pane) = bars(&stage);
    assert!(
        pane.contains(&format!("▲ {name}: 8.0× mean over")),
        "{pane}"
    );
    let mut active = stage.run.session.insight().warnings().active();
    assert!(active.any(|it| it.text.starts_with(&format!("{name} is a hot"))));
}

#[test]
fn a_stopped_producer_has_no_segment_in_the_load_bar() {
    let tables = r#"producer = [
        { name = "old", load = [{ topic = "events", rate = 900, records = 1800, key = { cycle = 99 } }] },
        { name = "new", load = [{ topic = "events", rate = 99, key = { cycle = 99 } }] }]"#;
    let (_, pane) = bars(&of_text(tables, 5.0));
    let row = words(&pane, "events-0").concat();
    assert!(
        pane.contains("▇ old") && row.contains('■') && !row.contains('▇'),
        "{pane}"
    );
}

#[test]
fn the_pane_says_how_records_are_placed() {
    for (name, at, text) in [
        ("salted-compacted", 12.0, "several salts of tenant-1"),
        ("grow-keyless", 1.0, "records have no key"),
    ] {
        let (_, pane) = bars(&stage(name, at));
        assert!(pane.contains(text), "{pane}");
    }
}

mod slow {
    use super::*;

    #[test]
    #[ignore = "every lesson"]
    fn flags_title_warnings_and_why_agree_in_the_other_lessons() {
        check_library(Tier::Rest);
    }
}

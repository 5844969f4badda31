//! Tests that a lesson's screen supports its captions.

use std::sync::LazyLock;

use kdrill::kafka::hash::java_string_hash;
use kdrill::scenario::{Overrides, library};
use regex::Regex;

use crate::dashboard::end_card::{lessons, stage_of};
use crate::library::demos::words;
use crate::library::scenarios::open;
use crate::support::rejection;
use crate::support::sandbox::Sandbox;
use crate::support::stage::{ENTER, MEDIUM, SMALL, Stage};
use crate::support::tier::Tier;

static FIGURE: LazyLock<Regex> = LazyLock::new(|| {
    let units = r"%|k\b|M\b| ?(?:ms|s|seconds?|m|min|minutes?|h|kB|MB|KiB|MiB|GiB)\b";
    Regex::new(&format!(r"\b(\d+(?:,\d{{3}})*)(?:\.(\d+))?({units})?")).expect("a valid pattern")
});

/// A number, and half the place of its last digit.
#[derive(Clone, Copy, Debug)]
struct Figure {
    /// In bytes, milliseconds, or without a unit.
    value: f64,
    rounding: f64,
}

fn figures(text: &str) -> Vec<(&str, Figure)> {
    let figure = |found: regex::Captures<'_>| {
        let decimals = found.get(2).map_or("", |it| it.as_str());
        let digits = format!("{}.{decimals}", found[1].replace(',', ""));
        let scale = match found.get(3).map_or("", |it| it.as_str().trim()) {
            "" | "ms" => 1.0,
            "%" => 0.01,
            "k" | "kB" | "s" | "second" | "seconds" => 1e3,
            "M" | "MB" => 1e6,
            "h" => 3.6e6,
            "KiB" => 1_024.0,
            "MiB" => 1_048_576.0,
            "GiB" => 1_073_741_824.0,
            _ => 60e3,
        };
        Figure {
            value: scale * digits.parse::<f64>().expect("a number"),
            rounding: scale * 0.5 / f64::from(10_u32.pow(decimals.len() as u32)),
        }
    };
    let texts = FIGURE.find_iter(text).map(|it| it.as_str());
    texts.zip(FIGURE.captures_iter(text).map(figure)).collect()
}

/// The figures of a caption that are no rounding of a figure in `evidence`.
fn unsupported<'a>(caption: &'a str, evidence: &str) -> Vec<&'a str> {
    let known = figures(evidence);
    let is_known = |quoted: Figure| {
        let mut known = known.iter();
        known.any(|(_, it)| (it.value - quoted.value).abs() <= quoted.rounding)
    };
    let quoted = figures(caption).into_iter();
    quoted.filter(|it| !is_known(it.1)).map(|it| it.0).collect()
}

/// What a lesson and its state before set, without their prose and their expected results.
fn settings(name: &str) -> String {
    let merged = Sandbox::empty().run(&format!("show {name} --merged"), 0);
    let mut merged: toml::Table = merged.out.parse().expect("TOML");
    let lesson = merged.remove("lesson").expect("a lesson");
    let before = lesson.get("before").and_then(toml::Value::as_str);

    merged.retain(|key, _| !matches!(key, "narration" | "expect" | "view"));
    let scenario = merged["scenario"].as_table_mut().expect("a table");
    scenario.retain(|key, _| matches!(key, "duration" | "kafka"));
    format!("{merged} {}", before.map(settings).unwrap_or_default())
}

/// Each figure that a caption quotes must be on the screen at its time, or be a setting.
fn check_figures(tier: Tier) {
    let mut problems = Vec::new();
    for (name, _) in tier.select(lessons(), 16) {
        let mut whole = open(&name, &Overrides::default());
        let _ended = whole.advance_to(whole.end(), u64::MAX);
        let settings = settings(&name);

        let mut stage = Stage::narrated(&name, MEDIUM);
        for (at, caption) in whole.captions() {
            stage.run.go_to(at);
            stage.run.measure(stage.area);
            let text = stage.text();
            let panes = &text[..text.rfind('╯').expect("a pane")];

            // A command that the caption suggests is no claim.
            let parts = caption.say.split('`').filter(|it| !it.starts_with(':'));
            let claims: String = parts.collect();
            let missing = unsupported(&claims, &format!("{} {settings}", words(panes)));
            if !missing.is_empty() {
                problems.push(format!("{name} at {at}: {missing:?} in {}", caption.say));
            }
        }
    }
    assert!(problems.is_empty(), "{}", problems.join("\n"));
}

#[test]
fn a_figure_is_supported_only_by_one_that_rounds_to_it() {
    for (caption, evidence, is_supported) in [
        ("waited 9 s", "peak 9.2 s", true),
        ("waited 9.0 s", "peak 9.2 s", false),
        ("waited 9 s", "peak 9 ms", false),
        ("a buffer of 32 MiB", "buffer.memory = 33554432", true),
        ("40% of the time", "actual 0.40", true),
        ("1,200 were lost", "1,201 lost", false),
    ] {
        let missing = unsupported(caption, evidence);
        assert_eq!(missing.is_empty(), is_supported, "{caption}");
    }
}

#[test]
fn the_captions_of_sampled_lessons_quote_the_figures_of_their_run() {
    check_figures(Tier::Sample);
}

#[test]
fn a_lesson_ends_with_its_measure_in_place_of_its_expectations() {
    let stage = Stage::narrated("acks-1-loss", SMALL).submit("goto end");
    let stage = stage.lacks("expectations held");
    let text = stage.text();
    let header = text.lines().next().unwrap();
    assert!(header.contains("acknowledged records lost: 144"), "{text}");
}

#[test]
fn a_lesson_about_a_fix_shows_the_state_before_it_until_its_settings_change() {
    let stage = Stage::narrated("retry-storm", SMALL).submit("goto 2.1s");
    stage
        .lists("Partition log before")
        .lists("broker 1 leader B0 B2 B1 B0")
        .lists("Partition log after")
        .lists("broker 1 leader B0 B1 B2 3 sequence number 0 1 2");

    let source = kdrill::scenario::Source::Embedded("retry-storm".to_owned());
    let changed = stage_of(source, &["cluster.link.rtt=3ms"], SMALL);
    changed
        .type_in(":goto 2.1s")
        .press(&[ENTER])
        .lacks("before");
}

#[test]
fn the_state_before_must_be_a_library_scenario() {
    let text = library::find("retry-storm").unwrap();
    let text = text.replace("\nbefore = \"", "\nbefore = \"x");
    assert!(rejection(&text).contains("unknown library scenario `x"));
}

#[test]
fn a_lesson_shows_how_the_hash_of_an_id_selects_its_coordinator() {
    // `__transaction_state` has 50 partitions by default.
    let hash = java_string_hash("fares").abs();
    let partition = hash % 50;
    Stage::narrated("coordinator-dies-mid-markers", MEDIUM)
        .submit("goto 19.1s")
        .lists(&format!(
            "\"fares\" hashes to {hash}. Modulo 50, that selects __transaction_state-{partition},"
        ));

    let without_a_kill = Stage::narrated("zombie", MEDIUM).submit("goto 5s");
    without_a_kill.lacks("hashes to");
}

mod slow {
    use super::*;

    #[test]
    #[ignore = "every lesson"]
    fn the_captions_of_the_other_lessons_quote_the_figures_of_their_run() {
        check_figures(Tier::Rest);
    }
}

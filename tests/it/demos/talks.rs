//! Tests what a talk needs: markers, a problem with its fix, visible keys, images, and key frames
//! that use the screen.

use kdrill::scenario::library;

use super::{Folder, Recording};
use crate::tier::Tier;

fn record(folder: &Folder, options: &str) -> Recording {
    let recording = Recording::play(&folder.stdout(&format!("record --fps 5 {options}")));
    for (label, screen) in &recording.markers {
        // The end card's title may be cut.
        let start: String = label.chars().take(60).collect();
        assert!(
            screen.contains(&start),
            "{options}: no {label:?} in {screen}"
        );
    }
    recording
}

fn labels(recording: &Recording) -> Vec<&str> {
    recording
        .markers
        .iter()
        .map(|(label, _)| label.as_str())
        .collect()
}

fn lessons(tier: Tier, stride: usize) -> Vec<String> {
    let lessons = library::list()
        .into_iter()
        .filter(|it| it.category != "incidents");
    tier.select(lessons.map(|it| it.name), stride)
}

#[test]
fn each_caption_has_one_marker_after_its_frame_and_the_first_frame_has_data() {
    let folder = Folder::new();
    for options in ["--auto", "--speed 2"] {
        let recording = record(&folder, &format!("demo.toml --preset producer {options}"));
        assert_eq!(
            labels(&recording),
            ["Opening", "Killed", "Offline", "Timed", "Closing"]
        );
        assert!(!recording.screens[0].contains("not started"));
    }
    folder.write("keys", "say One\nat 6s say Two");
    assert_eq!(
        labels(&record(&folder, "demo.toml --keys keys --speed 8")),
        ["One", "Two"]
    );
}

#[test]
fn a_fix_ends_on_the_loss_that_a_separate_run_has() {
    let folder = Folder::new();
    let ledger = super::words(&folder.stdout("shot acks-1-loss --pane ledger"));
    let (_, rest) = ledger
        .split_once("✗ acknowledged but lost ")
        .expect("a loss");
    let lost = rest.split(' ').next().expect("a number");
    for change in ["", " 2", " acks=all --fix linger.ms=1"] {
        let last = record(&folder, &format!("acks-1-loss --fix{change}"))
            .screens
            .pop()
            .unwrap();
        assert!(last.contains(&format!("lost {lost} → 0")), "{last}");
    }
}

#[test]
fn a_scenario_without_captions_gets_them_from_its_findings() {
    let recording = record(&Folder::new(), "silent.toml --auto --fix");
    let mut labels = labels(&recording).into_iter();
    for start in [
        "Outage",
        "Warning:",
        "Why:",
        "Result:",
        "The fix:",
        "The same moment",
        "what if ",
    ] {
        assert!(
            labels.any(|it| it.starts_with(start)),
            "{start}: {:?}",
            self::labels(&recording)
        );
    }
}

#[test]
fn options_that_cannot_apply_are_refused() {
    let folder = Folder::new();
    for (line, message) in [
        ("record crash-after-commit --fix", "--fix 1   Break it"),
        ("record zombie --fix 0", "no suggestion 0"),
        ("record zombie --fix ackz=1", "--fix:"),
        ("record slow-acks --fix", "--script"),
        ("record zombie --scale 2", "only to GIF and PNG"),
    ] {
        let output = folder.run(line);
        let error = String::from_utf8_lossy(&output.stderr);
        assert!(
            output.status.code() == Some(2) && error.contains(message),
            "{line}: {error}"
        );
    }
}

#[test]
fn pressed_keys_are_shown_but_typed_text_is_not() {
    let folder = Folder::new();
    folder.write("keys", "at 1s press space Tab\ntype :abc");
    let screens = record(&folder, "demo.toml --keys keys --show-keys").screens;
    assert!(
        screens
            .iter()
            .any(|it| it.contains(":abc") && it.ends_with("Space Tab :"))
    );
}

#[test]
fn a_png_and_a_gif_of_one_frame_have_the_same_pixels_at_any_scale() {
    use std::io::Read;
    let folder = Folder::new();
    let options = "demo.toml --size 80x24 --theme dark --scale 2";
    folder.stdout(&format!("shot {options} --at 6s -o x.png"));
    folder.stdout(&format!("record {options} --from 6s --to 6s -o x.gif"));
    let [png, gif] = ["x.png", "x.gif"].map(|it| std::fs::read(folder.0.path().join(it)).unwrap());
    // With a margin of one cell, and cells of 16×32 pixels.
    let width = 82 * 16;
    assert_eq!(
        png[16..24],
        [u32::to_be_bytes(width), u32::to_be_bytes(26 * 32)].concat()
    );
    let mut rows = Vec::new();
    // After 8 bytes of signature, 25 of header, and the length and name of the data.
    flate2::read::ZlibDecoder::new(&png[41..])
        .read_to_end(&mut rows)
        .unwrap();
    let pixels = rows
        .chunks(1 + 3 * width as usize)
        .flat_map(|row| row[1..].chunks(3));
    let mut options = gif::DecodeOptions::new();
    options.set_color_output(gif::ColorOutput::RGBA);
    let frame = options
        .read_info(&gif[..])
        .unwrap()
        .into_iter()
        .next()
        .unwrap()
        .unwrap();
    assert!(pixels.eq(frame.buffer.chunks(4).map(|it| &it[..3])));
}

fn assert_key_frames_are_full(tier: Tier) {
    let folder = Folder::new();
    let hidden = regex::Regex::new("(?m)^╰ [1-4] ").expect("valid");
    // A row with a y axis is part of a chart.
    let axis = regex::Regex::new("^│ {1,8}│").expect("valid");
    for name in lessons(tier, 12) {
        for (size, rows) in [("120x36", 36), ("200x50", 50)] {
            let screen = folder.stdout(&format!("shot {name} --at key --size {size}"));
            let empty = screen
                .lines()
                .filter(|it| super::words(it).is_empty() && !axis.is_match(it))
                .count();
            assert!(4 * empty < rows || !hidden.is_match(&screen), "{screen}");
        }
    }
}

#[test]
fn no_key_frame_is_a_quarter_empty_while_a_main_pane_is_hidden() {
    assert_key_frames_are_full(Tier::Sample);
}

mod slow {
    use super::*;

    #[test]
    #[ignore = "every lesson"]
    fn the_other_key_frames_are_full() {
        assert_key_frames_are_full(Tier::Rest);
    }

    #[test]
    #[ignore = "every lesson"]
    fn each_lesson_with_a_helpful_suggestion_shows_its_fix() {
        let folder = Folder::new();
        for entry in library::list()
            .into_iter()
            .filter(|it| it.category != "incidents")
        {
            let name = entry.name;
            let scenario: toml::Table = crate::support::embedded(&name).text.parse().unwrap();
            let helps = |it: &&toml::Value| {
                let default = matches!(it["effect"].as_str(), Some("removes" | "lowers"));
                it.get("helps")
                    .and_then(toml::Value::as_bool)
                    .unwrap_or(default)
            };
            if let Some(suggestion) = scenario["lesson"]["suggestion"]
                .as_array()
                .unwrap()
                .iter()
                .find(helps)
            {
                let last = record(&folder, &format!("{name} --auto --fix"))
                    .screens
                    .pop()
                    .unwrap();
                assert!(last.contains(suggestion["say"].as_str().unwrap()), "{last}");
                for flaw in ["no difference", "does not show", "timeline.", "script."] {
                    assert!(!last.contains(flaw), "{last}");
                }
            }
        }
    }
}

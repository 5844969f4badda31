//! Tests what a talk needs: markers, a problem with its fix, visible keys, images, and lessons
//! that are easy to find and to follow.

use kdrill::scenario::library;

use super::{Folder, Recording};

pub(super) fn record(folder: &Folder, options: &str) -> Recording {
    let recording = Recording::play(&folder.stdout(&format!("record --fps 5 {options}")));
    for (label, screen) in &recording.markers {
        assert!(
            screen.contains(label),
            "{options}: no {label:?} in {screen}"
        );
    }
    recording
}

pub(super) fn labels(recording: &Recording) -> Vec<&str> {
    recording
        .markers
        .iter()
        .map(|(label, _)| label.as_str())
        .collect()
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
    let options = "demo.toml --theme dark --scale 2 --size";
    folder.stdout(&format!("shot {options} 80x24 --at 6s -o x.png"));
    // A recording has a further row, for its keys.
    folder.stdout(&format!(
        "record {options} 80x25 --from 6s --to 6s -o x.gif"
    ));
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
    // Above the caption is a border, on which a recording has keys too.
    let shared = width as usize * 23 * 32;
    let recorded = frame.buffer.chunks(4).map(|it| &it[..3]);
    assert!(pixels.take(shared).eq(recorded.take(shared)));
}

#[test]
fn spare_rows_get_no_idle_pane_and_a_sentence_appears_once() {
    let folder = Folder::new();
    let screen = folder.stdout("shot fare-and-payout --at key --size 200x50");
    for pane in [
        "Accumulator fill",
        "bufferpool-wait-ratio",
        "Per-partition load",
    ] {
        assert!(!screen.contains(pane), "{screen}");
    }
    let screen = folder.stdout("shot idle-drop --at key --preset overview --size 200x60");
    assert_eq!(screen.matches("a middlebox drops").count(), 1, "{screen}");
}

#[test]
fn a_paced_lesson_gives_each_caption_its_time_until_a_speed_is_chosen() {
    let folder = Folder::new();
    // Their captions are a second apart, and four minutes apart.
    for name in ["retry-storm-no-idempotence", "idle-drop"] {
        folder.write("watch.keys", "session speed=1 paced\nwait 60s");
        let cast = folder.stdout(&format!("record {name} --keys watch.keys --fps 5"));
        let events = cast
            .lines()
            .map(|it| serde_json::from_str::<serde_json::Value>(it).unwrap());
        let markers: Vec<_> = events.filter(|it| it[1] == "m").collect();
        assert!(markers.len() > 2, "{markers:?}");
        for pair in markers.windows(2) {
            let seconds = pair[1][0].as_f64().unwrap() - pair[0][0].as_f64().unwrap();
            // Eighteen characters a second.
            assert!(
                pair[0][2].as_str().unwrap().len() as f64 / 18.0 < seconds,
                "{pair:?}"
            );
        }
        assert!(
            Recording::play(&cast)
                .screens
                .pop()
                .unwrap()
                .contains("ended"),
            "{name}"
        );
    }
    folder.write(
        "watch.keys",
        "session speed=1 paced\nwait 3s\npress =\nwait 1s",
    );
    let screens = record(&folder, "idle-drop --keys watch.keys").screens;
    assert!(screens[0].contains("speed auto") && screens[screens.len() - 1].contains("speed ×1"));
}

#[test]
fn search_finds_the_words_of_lessons_before_a_guessed_symptom() {
    let folder = Folder::new();
    for (term, name) in [
        ("murmur2", "two-clients"),
        ("batch.size", "huge-batches"),
        ("epoch", "zombie"),
        ("buffer.memory", "full-buffer"),
    ] {
        let list = folder.stdout(&format!("list {term}"));
        assert!(list.contains(&format!("\n  {name} ")), "{list}");
    }
    assert!(
        folder
            .stdout("list sticky slow broker")
            .contains("these words\n  sticky-generations")
    );
}

mod slow {
    use super::*;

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

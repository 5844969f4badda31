//! Tests the demo features: a scenario's `[view]` and `[[narration]]`, the picker's learning path,
//! and automatic recordings.

mod stories;
mod talks;

use std::fs;
use std::process::{Command, Output};

use kdrill::command::screen::preset::Preset;
use kdrill::scenario::{self, Overrides, Paint, Source};
use kdrill::session::{Memory, Session};
use kdrill::tui::frontend::picker::{self, Choice, Picker};
use kdrill::tui::state::msg::Msg;
use kdrill::tui::state::settings::Settings;
use serde_json::Value;
use tempfile::TempDir;

use crate::support::seconds;

const BASE: &str = r#"
scenario = { format = 1, title = "Outage", duration = "20.05s" }
cluster = { brokers = 3 }
topic = [{ name = "orders", partitions = 3, replication-factor = 1 }]
producer = [{ name = "app", load = [{ topic = "orders", rate = 5, value = { bytes = 10 } }] }]
timeline = [{ at = "4s", do = "broker kill 2" }]
"#;

const NARRATION: &str = r#"
view = { preset = "cluster", producer = "app" }
narration = [
  { say = "Opening" },
  { say = "Killed", when = { event = "broker-changed" }, delay = "1s", key = true },
  { say = "Offline", when = { warning = "partitions-offline" } },
  { say = "Never", when = { metric = "producer.app.record-size-max", above = 1e6 } },
  { say = "Timed", at = "19s" },
  { say = "Closing", at = "end" },
]
"#;

/// The words of a text, separated by single spaces, without frames and backticks. A dotted line
/// stands for a shade in a terminal with few colours, so it is left out too.
pub fn words(text: &str) -> String {
    let text = text.replace(['│', '┊'], " ").replace('`', "");
    text.split_whitespace().collect::<Vec<_>>().join(" ")
}

/// An asciicast of 120×36 cells, as a terminal shows it.
#[derive(Default)]
pub struct Recording {
    /// The [`words`] of each frame.
    pub screens: Vec<String>,
    /// Each label, and the screen of a player that pauses there.
    pub markers: Vec<(String, String)>,
}

impl Recording {
    pub fn play(cast: &str) -> Self {
        let mut terminal = vt100::Parser::new(36, 120, 0);
        let mut recording = Self::default();
        for line in cast.lines().skip(1) {
            let event: Value = serde_json::from_str(line).expect("JSON");
            let data = event[2].as_str().expect("text");
            if event[1] == "o" {
                terminal.process(data.as_bytes());
                recording.screens.push(words(&terminal.screen().contents()));
            } else {
                recording
                    .markers
                    .push((words(data), words(&terminal.screen().contents())));
            }
        }
        recording
    }
}

/// A folder with `silent.toml` and `demo.toml`.
struct Folder(TempDir);

impl Folder {
    fn new() -> Self {
        let folder = Self(tempfile::tempdir().expect("a folder"));
        folder.write("silent.toml", BASE);
        folder.write("demo.toml", &format!("{BASE}{NARRATION}"));
        folder
    }

    fn write(&self, name: &str, text: &str) {
        fs::write(self.0.path().join(name), text).expect("a file");
    }

    fn open(&self, name: &str, set: &[&str]) -> Result<Session, String> {
        let overrides = Overrides {
            set: set.iter().map(ToString::to_string).collect(),
            ..Overrides::default()
        };
        scenario::open(Source::Path(self.0.path().join(name)), &overrides)
            .map(|loaded| Session::open(loaded, Memory::Snapshots))
            .map_err(|problems| problems.render(Paint::Plain))
    }

    fn run(&self, line: &str) -> Output {
        Command::new(env!("CARGO_BIN_EXE_kdrill"))
            .args(line.split(' '))
            .current_dir(&self.0)
            .output()
            .expect("kdrill runs")
    }

    fn stdout(&self, line: &str) -> String {
        let output = self.run(line);
        assert!(
            output.status.success(),
            "{}",
            String::from_utf8_lossy(&output.stderr)
        );
        String::from_utf8(output.stdout).expect("text")
    }

    /// The time and screen of each frame of a recording.
    fn frames(&self, options: &str) -> Vec<(f64, String)> {
        let cast = self.stdout(&format!("record --size 80x24 --fps 5 {options}"));
        let mut terminal = vt100::Parser::new(24, 80, 0);
        cast.lines()
            .map(|line| serde_json::from_str::<Value>(line).expect("JSON"))
            .filter(|event| event[1] == "o")
            .map(|event| {
                terminal.process(event[2].as_str().expect("output").as_bytes());
                (
                    event[0].as_f64().expect("a time"),
                    terminal.screen().contents(),
                )
            })
            .collect()
    }
}

fn captions_at_end(session: &mut Session) -> Vec<String> {
    let _ = session.advance_to(session.end(), u64::MAX);
    session
        .captions()
        .map(|(at, it)| format!("{at} caption: {}", it.say))
        .collect()
}

#[test]
fn captions_follow_the_run_across_a_rewind() {
    let mut session = Folder::new().open("demo.toml", &[]).unwrap();
    assert!(session.rehearsal().is_none());
    assert_eq!(session.caption().unwrap().say, "Opening");
    let first = captions_at_end(&mut session);
    assert_eq!(first[1], "5.000s caption: Killed");
    assert!(first[2].ends_with("Offline"), "{first:?}");
    assert_eq!(
        first[3..],
        ["19.000s caption: Timed", "20.050s caption: Closing"]
    );

    session.rewind_to(seconds(4.5));
    assert_eq!(session.caption().unwrap().say, "Opening");
    assert_eq!(captions_at_end(&mut session), first);

    session.rewind_to(seconds(1.95));
    session.command("broker kill 3").unwrap();
    // The next sample is at 2 s, and the delay is 1 s.
    assert_eq!(captions_at_end(&mut session)[1], "3.000s caption: Killed");
}

#[test]
fn the_dashboard_shows_captions_after_a_seek_and_a_restart() {
    let folder = Folder::new();
    for (script, caption) in [
        ("wait 1s", "Timed"),
        ("type \":goto 6s\"\npress Enter", "Killed"),
        ("press Ctrl+R space", "Opening"),
    ] {
        folder.write("keys", script);
        let (_, screen) = folder
            .frames("demo.toml --from 19s --to 19s --keys keys")
            .pop()
            .unwrap();
        assert!(screen.contains(caption), "{screen}");
    }
}

#[test]
fn a_preset_option_overrides_the_view() {
    let folder = Folder::new();
    let has_fill = |line| folder.stdout(line).contains("Accumulator fill");
    assert!(!has_fill("shot demo.toml --at 1s"));
    assert!(has_fill("shot demo.toml --at 1s --preset overview"));
}

#[test]
fn plain_mode_prints_each_caption_once() {
    let folder = Folder::new();
    let output = folder.stdout("demo.toml --plain --config /dev/null");
    let lines: Vec<_> = output
        .lines()
        .filter(|it| it.contains("caption:"))
        .collect();
    assert_eq!(
        lines,
        captions_at_end(&mut folder.open("demo.toml", &[]).unwrap())
    );
}

#[test]
fn narration_changes_neither_reports_nor_notes() {
    let folder = Folder::new();
    let report = |name| {
        folder
            .stdout(&format!("{name}.toml --format csv"))
            .replace(name, "")
    };
    assert_eq!(report("demo"), report("silent"));
    let source = Source::Path(folder.0.path().join("demo.toml"));
    assert_eq!(
        scenario::open(source, &Overrides::default()).unwrap().notes,
        []
    );
}

#[test]
fn narration_and_view_entries_that_an_override_invalidates_are_dropped() {
    let folder = Folder::new();
    let set = ["producer.app.name=other", "scenario.duration=10s"];
    folder.write(
        "child.toml",
        &format!("extends = 'demo.toml'\nset = {set:?}"),
    );
    for (file, set) in [("demo.toml", &set[..]), ("child.toml", &[])] {
        let session = folder.open(file, set).unwrap();
        let left: Vec<_> = session.narration().iter().map(|it| &it.say).collect();
        assert_eq!(left, ["Opening", "Killed", "Offline", "Closing"]);
        assert_eq!(session.view().producer, None);
        assert_eq!(session.view().preset, Some(Preset::Cluster));
    }
}

#[test]
fn a_blind_scenario_has_only_its_own_captions() {
    let folder = Folder::new();
    let blind = "extends = 'demo.toml'\nscenario.blind = true\n";
    folder.write("blind.toml", blind);
    let session = folder.open("blind.toml", &[]).unwrap();
    assert!(!session.is_narrated() && session.view().preset.is_none());
    folder.write(
        "blind.toml",
        &format!("{blind}narration = [{{ say = 'Own' }}]"),
    );
    folder.write("saved.toml", "extends = 'blind.toml'");
    assert_eq!(folder.open("saved.toml", &[]).unwrap().narration().len(), 1);
}

#[test]
fn invalid_narration_and_view_entries_are_load_errors() {
    let folder = Folder::new();
    for (keys, message) in [
        ("say = ' '", "`say` is empty"),
        ("say = 'a', at = '1h'", "after the end"),
        ("say = 'a', at = 'end', delay = '1s'", "past the end"),
        ("say = 'a', when.warning = 'bufer-bound'", "`buffer-bound`?"),
        (
            "say = 'a', at = '1s', when.warning = 'buffer-bound'",
            "cannot be used",
        ),
        (
            "say = 'a', key = true }, { say = 'b', key = true",
            "more than one",
        ),
    ] {
        folder.write("bad.toml", &format!("{BASE}narration = [{{ {keys} }}]"));
        let error = folder.open("bad.toml", &[]).unwrap_err();
        assert!(error.contains(message), "{error}");
    }
    let error = folder.open("demo.toml", &["view.topic=order"]).unwrap_err();
    assert!(error.contains("unknown topic `order`"), "{error}");
}

#[test]
fn a_screenshot_finds_the_key_moment() {
    let folder = Folder::new();
    assert_eq!(
        folder.stdout("shot demo.toml --at key"),
        folder.stdout("shot demo.toml --at 5s")
    );
    assert!(
        folder
            .stdout("shot silent.toml --at key")
            .contains("✗no leader")
    );
    for line in [
        "shot silent.toml --at key --set timeline=[]",
        "shot demo.toml --at key --set timeline=[]",
    ] {
        let output = folder.run(line);
        assert_eq!(output.status.code(), Some(2));
        assert!(String::from_utf8_lossy(&output.stderr).contains("give --at a time"));
    }
}

#[test]
fn an_automatic_recording_holds_each_caption_for_three_seconds() {
    // Two captions fire at the same time.
    let frames = Folder::new().frames("demo.toml --auto --set narration.5.at=end");
    for caption in ["Opening", "Killed", "Offline", "Timed", "Closing"] {
        let showing = frames.windows(2).filter(|it| it[0].1.contains(caption));
        let seconds: f64 = showing.map(|it| it[1].0 - it[0].0).sum();
        assert!(2.999 < seconds, "{caption}: {seconds}");
    }
}

#[test]
fn an_automatic_recording_of_any_part_takes_under_50_seconds() {
    let folder = Folder::new();
    for (options, end) in [
        ("demo.toml --to 100ms", "0.100s"),
        (
            "demo.toml --from 6s --set scenario.duration=600s",
            "Closing",
        ),
        ("silent.toml", "20.050s"),
    ] {
        let (length, screen) = folder.frames(&format!("{options} --auto")).pop().unwrap();
        assert!(length < 50.0, "{options}: {length}");
        assert!(screen.contains(end), "{screen}");
    }
}

#[test]
fn a_gif_is_reproducible_and_as_long_as_the_cast() {
    let folder = Folder::new();
    let [first, second] = ["a.gif", "b.GIF"].map(|name| {
        folder.stdout(&format!("record demo.toml --to 1s --size 80x24 -o {name}"));
        fs::read(folder.0.path().join(name)).unwrap()
    });
    assert_eq!(first, second);
    let frames = gif::Decoder::new(&first[..]).unwrap().into_iter();
    // 1 s, and 2 s for the last frame.
    assert_eq!(frames.map(|it| it.unwrap().delay).sum::<u16>(), 300);
}

#[test]
fn the_picker_lists_a_path_and_then_the_rehearsals() {
    let mut list = Picker::new(Settings::default().looks());
    let entries = list.matching();
    let categories: Vec<_> = entries.iter().map(|it| &it.category).collect();
    assert_eq!(
        categories[1..5],
        ["buffer", "partitions", "delivery", "transactions"]
    );
    assert_eq!(categories[5], "incidents");
    picker::update(&mut list, Msg::Paste("min-isr".into()));
    assert_eq!(
        picker::update(&mut list, Msg::Accept),
        Choice::Run("min-isr".into())
    );
}

#[test]
fn an_override_selects_a_link_by_position() {
    let folder = Folder::new();
    let config = |set| {
        folder
            .open("silent.toml", set)
            .unwrap()
            .scenario()
            .config
            .clone()
    };
    assert_eq!(
        config(&["link=[{between=['app',1], rtt='2ms'}]", "link.1.rtt=9ms"]),
        config(&["link=[{between=['app',1], rtt='9ms'}]"])
    );
}

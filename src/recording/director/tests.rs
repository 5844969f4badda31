//! Tests of the frames, markers and script timing of `kdrill record`, using a terminal emulator.

use ratatui::buffer::Buffer;
use ratatui::style::{Color, Modifier};

use std::path::Path;

use super::frames::Take;
use super::*;
use crate::recording::{Script, journal};
use crate::scenario::{Overrides, select};
use crate::tui::state::pace::Speed;
use crate::tui::state::settings::{Settings, Switch};

const SIZE: (u16, u16) = (100, 30);
const INCIDENT: &str = "tests/fixtures/incidents/slow-acks.toml";

fn spec(script: &str) -> RecordingSpec {
    RecordingSpec {
        fps: 5,
        speed: Speed::Power(2),
        from: SimSpan::from_seconds(8),
        to: Some(SimSpan::from_seconds(16)),
        ..RecordingSpec::new(SIZE, Settings::default(), Script::parse(script).unwrap())
    }
}

fn narrated(name: impl AsRef<Path>, narration: &str) -> Scenario {
    let overrides = Overrides {
        set: vec![format!("narration={narration}")],
        ..Overrides::default()
    };
    select::open_one(name.as_ref(), &overrides).unwrap()
}

fn open(name: impl AsRef<Path>) -> Scenario {
    narrated(name, "[]")
}

fn director(spec: &RecordingSpec) -> Director {
    director_of(open("dead-leader"), Journal::new(), spec)
}

fn director_of(scenario: Scenario, journal: Journal, spec: &RecordingSpec) -> Director {
    let session = Session::open(scenario, crate::session::Memory::Snapshots);
    Director::new(session, journal, spec, &AtomicBool::new(false))
}

impl Director {
    fn shoot(&mut self, at_micros: u64) -> Take {
        self.advance(at_micros, false);
        self.take()
    }
}

/// All frames of a recording, at five per second.
fn takes(director: &mut Director) -> Vec<Take> {
    let mut takes = Vec::new();
    for frame in 0..500 {
        takes.push(director.shoot(frame * 200_000));
        if takes.last().is_some_and(|take| take.is_last) {
            return takes;
        }
    }
    panic!("the recording does not end");
}

fn markers(scenario: Scenario, spec: &RecordingSpec) -> Vec<String> {
    let takes = takes(&mut director_of(scenario, Journal::new(), spec));
    takes.into_iter().filter_map(|take| take.marker).collect()
}

fn color(color: Color) -> vt100::Color {
    match color {
        Color::Rgb(red, green, blue) => vt100::Color::Rgb(red, green, blue),
        _ => vt100::Color::Default,
    }
}

#[test]
fn recorded_output_reproduces_every_drawn_frame_in_a_terminal() {
    let script = "at 9s press e\nwait 1s\npress e Tab ?\nwait 1s\npress Esc\n\
                      type \":broker kill 3\"\npress Enter";
    let spec = spec(script);
    let mut director = director(&spec);
    let mut terminal = vt100::Parser::new(SIZE.1, SIZE.0, 0);
    for frame in 0..200 {
        let take = director.shoot(frame * 200_000);
        terminal.process(take.bytes.as_bytes());
        let mut drawn = Buffer::empty(director.area);
        let cursor = director.run.draw(&mut drawn);
        let screen = terminal.screen();
        assert_eq!(screen.hide_cursor(), cursor.is_none());
        for y in 0..SIZE.1 {
            for x in 0..SIZE.0 {
                let cell = &drawn[(x, y)];
                let shown = screen.cell(y, x).unwrap();
                let symbol = if shown.has_contents() {
                    shown.contents()
                } else {
                    " "
                };
                assert_eq!(symbol, cell.symbol(), "frame {frame}, {x}/{y}");
                assert_eq!(shown.fgcolor(), color(cell.fg), "frame {frame}, {x}/{y}");
                assert_eq!(shown.bold(), cell.modifier.contains(Modifier::BOLD));
            }
        }
        if take.is_last {
            return;
        }
    }
    panic!("the recording does not end");
}

#[test]
fn a_broker_kill_becomes_a_marker() {
    let markers = markers(open("dead-leader"), &spec(""));
    assert_eq!(markers, ["broker 1 killed"]);
}

#[test]
fn a_caption_is_a_marker() {
    let scenario = narrated("dead-leader", "[{say='Earlier'}, {say='Now', at='9s'}]");
    assert_eq!(markers(scenario, &spec("")), ["Earlier", "Now"]);
}

#[test]
fn recording_the_same_script_twice_gives_identical_output() {
    let shoot = || {
        let takes = takes(&mut director(&spec(
            "at 10s press space\nwait 1s\npress space",
        )));
        takes.into_iter().map(|take| take.bytes).collect::<Vec<_>>()
    };
    assert_eq!(shoot(), shoot());
}

#[test]
fn a_script_waiting_for_an_unreached_time_is_reported_as_unfinished() {
    let mut director = director(&spec("at 10s press space\nat 12s press space"));
    let last = takes(&mut director).pop().unwrap();
    assert!(last.is_last);
    let left = director.left_over().unwrap();
    assert!(
        left.ends_with("the script is waiting for 12.000s"),
        "{left}"
    );
}

/// What a terminal shows after each frame.
fn screens(director: &mut Director) -> Vec<String> {
    let mut terminal = vt100::Parser::new(SIZE.1, SIZE.0, 0);
    let show = |take: Take| {
        terminal.process(take.bytes.as_bytes());
        terminal.screen().contents()
    };
    takes(director).into_iter().map(show).collect()
}

#[test]
fn a_script_acts_at_its_exact_time_and_the_recording_ends_on_schedule() {
    let mut director = director(&spec(
        "at 9.123s press space\ntype \":broker kill 3\"\npress Enter space",
    ));
    takes(&mut director);
    assert_eq!(director.run.session.journal()[0].at.to_string(), "9.123s");
    assert_eq!(director.run.session.now(), SimTime::from_seconds(16));
}

#[test]
fn the_question_and_steps_become_markers_but_a_hidden_cause_does_not() {
    let spec = RecordingSpec {
        to: Some(SimSpan::from_seconds(27)),
        ..spec("")
    };
    let step = "OrdersWait fires. Find the broker that everybody waits for.";
    let markers = markers(open(INCIDENT), &spec);
    assert!(markers[0].ends_with("What is to be done?"), "{markers:?}");
    assert_eq!(markers[1..], [step]);
    assert!(
        screens(&mut director_of(open(INCIDENT), Journal::new(), &spec))
            .pop()
            .unwrap()
            .contains(step)
    );
}

#[test]
fn a_say_line_shows_its_caption_at_its_time() {
    let screens = screens(&mut director(&spec("at 9s say \"Watch `broker 1`.\"")));
    assert!(!screens[0].contains("Watch") && screens[3].contains("Watch broker 1."));
}

#[test]
fn presenter_mode_pauses_two_seconds_at_a_marker_and_resumes() {
    let mut spec = spec("");
    spec.settings.presenter = Switch::On;
    let screens = screens(&mut director(&spec));
    assert_eq!(
        screens
            .iter()
            .filter(|screen| screen.contains("paused"))
            .count(),
        10
    );
    assert!(screens.last().unwrap().contains("16.000s"));
}

#[test]
fn a_replayed_journal_is_typed_on_screen_and_reproduces_the_saved_run() {
    let folder = tempfile::tempdir().unwrap();
    let mut live = director(&spec(
        "at 9s press space\ntype \":rate trips 77\"\npress Enter\ntype \":producer clone \
         trips\"\npress Enter space",
    ));
    takes(&mut live);
    let saved = live.run.session.save(Some(&folder.path().join("saved")));
    let (scenario, journal) = journal::split(open(saved.unwrap()), &open("dead-leader")).unwrap();
    let mut again = director_of(scenario, journal, &spec(""));
    assert!(
        screens(&mut again)
            .iter()
            .any(|screen| screen.contains(":rate tri "))
    );
    assert_eq!(again.run.session.digest(), live.run.session.digest());
}

#[test]
fn the_journal_of_another_scenario_is_refused() {
    let problem = journal::split(open("zombie"), &open("dead-leader")).unwrap_err();
    assert!(problem.starts_with("error: 'zombie' is not a saved run of 'dead-leader'"));
}

#[test]
fn a_recording_shows_the_debrief_and_continues_to_its_end_time() {
    let spec = RecordingSpec {
        from: SimSpan::from_seconds(108),
        to: Some(SimSpan::from_seconds(113)),
        ..spec("")
    };
    let screens = screens(&mut director_of(open(INCIDENT), Journal::new(), &spec));
    assert!(screens.iter().any(|screen| screen.contains("Debrief")));
    assert!(screens.last().unwrap().contains("113.000s"));
}

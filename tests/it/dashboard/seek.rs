//! Tests seeking and stepping back: any path through a run reaches the same state as playing it
//! straight.

use crossterm::event::KeyCode;
use kdrill::scenario::{self, Overrides, Paint, Source};
use kdrill::session::{Memory, SNAPSHOT_BYTES_MAX, Session};
use kdrill::sim::time::{SimSpan, SimTime};
use kdrill::tui::Patience;
use kdrill::tui::state::footer::Notice;
use kdrill::tui::state::msg::Msg;
use kdrill::tui::state::pace::Motion;
use kdrill::tui::state::playback::Life;
use proptest::prelude::*;

use crate::support::stage::Stage;
use crate::support::{report_of, run_to, run_to_end, seconds, written};

/// A buffer that fills, a cut link, and loads that use several random streams.
pub(crate) const EVENTFUL: &str = r#"
[scenario]
format = 1
title = "Eventful"
duration = "12s"
[cluster]
brokers = 3
append-rate = "512KiB/s"
[[topic]]
name = "events"
partitions = 4
replication-factor = 3
[[producer]]
name = "trips"
config.buffer.memory = 1048576
config.delivery.timeout.ms = 3000
config.request.timeout.ms = 2000
config.max.block.ms = 500
[[producer.load]]
topic = "events"
rate = 900
key = { uniform = 50, format = "rider-{n}" }
value = { bytes = 1024 }
[[producer]]
name = "fares"
[[producer.load]]
topic = "events"
rate = 20
arrival = "poisson"
value = { bytes = 100 }
[[timeline]]
at = "4s"
do = "link cut trips *"
[[timeline]]
at = "7s"
do = "link heal trips *"
"#;

fn eventful() -> Session {
    Session::open(written(EVENTFUL), Memory::Snapshots)
}

fn to(session: &mut Session, at: SimTime) {
    assert!(session.approach(at));
    let _reached = session.advance_to(at, u64::MAX);
    assert_eq!(session.now(), at);
}

fn moment() -> impl Strategy<Value = SimTime> {
    (0_u64..12_000_000_000).prop_map(SimTime::from_nanos)
}

fn check_seeks(cases: u32) {
    let config = ProptestConfig::with_cases(cases);
    proptest!(config, |(moments in prop::collection::vec(moment(), 1..6))| {
        let mut session = eventful();
        for at in moments {
            to(&mut session, at);
            let straight = run_to(written(EVENTFUL), at);
            prop_assert_eq!(session.digest(), straight.digest());
            prop_assert_eq!(report_of(&session), report_of(&straight));
        }
    });
}

#[test]
fn seeking_to_any_time_gives_the_same_digest_and_report_as_a_straight_run() {
    check_seeks(64);
}

fn check_steps_back(cases: u32) {
    let config = ProptestConfig::with_cases(cases);
    proptest!(config, |(at in moment())| {
        let mut session = eventful();
        to(&mut session, at);
        let before = session.now();
        session.step_back();
        let back = session.now();
        prop_assert!(back < before || before == SimTime::ZERO);
        let digest_at = |session: &mut Session, nanos: u64| {
            to(session, SimTime::from_nanos(nanos));
            session.digest()
        };
        let after = digest_at(&mut session, back.as_nanos());
        if before > SimTime::ZERO {
            // No event lies in between, and one lies exactly there.
            prop_assert_eq!(after, digest_at(&mut session, before.as_nanos() - 1));
        }
        if back > SimTime::ZERO {
            prop_assert_ne!(after, digest_at(&mut session, back.as_nanos() - 1));
        }
    });
}

#[test]
fn a_step_back_moves_to_the_time_of_the_previous_event() {
    check_steps_back(64);
}

#[test]
fn stepping_back_and_running_to_the_end_gives_the_same_digest() {
    let whole = run_to_end(written(EVENTFUL)).digest();
    let mut session = eventful();
    to(&mut session, seconds(5.0));
    for _ in 0..40 {
        session.step_back();
    }
    assert!(session.now() < seconds(5.0));
    to(&mut session, seconds(12.0));
    assert_eq!(session.digest(), whole);
}

#[test]
fn later_marks_survive_a_rewind_until_a_new_command_is_entered() {
    let mut session = eventful();
    to(&mut session, seconds(9.0));
    let marks = session.marks().to_vec();
    assert!(marks.iter().any(|mark| mark.at > seconds(2.0)));
    to(&mut session, seconds(2.0));
    assert!(session.is_past());
    assert_eq!(
        (session.furthest(), session.marks()),
        (seconds(9.0), &marks[..])
    );
    session.command("rate fares 30").expect("a command");
    assert!(!session.is_past());
    assert!(session.marks().iter().all(|mark| mark.at <= seconds(2.0)));
}

// === On the screen ===

#[test]
fn goto_seeks_to_absolute_and_relative_times_and_is_not_journaled() {
    let mut stage = Stage::monochrome(written(EVENTFUL)).submit("goto 5.5s");
    assert_eq!(stage.now(), seconds(5.5));
    assert_eq!(stage.run.model.playback.pace.motion, Motion::Paused);
    stage = stage.submit("goto -2.25s");
    assert_eq!(stage.now(), seconds(3.25));
    let text = stage.text();
    assert!(text.contains("paused, rewound"), "{text}");
    stage = stage.submit("goto +1s");
    assert_eq!(stage.now(), seconds(4.25));
    stage = stage.submit("goto end");
    assert_eq!(
        (stage.now(), stage.run.model.playback.life),
        (seconds(12.0), Life::Over)
    );
    assert!(stage.run.session.journal().is_empty());
}

#[test]
fn seeking_back_shows_how_many_later_commands_will_be_replayed() {
    let stage = Stage::monochrome(written(EVENTFUL))
        .submit("goto 3s")
        .submit("rate fares 30")
        .submit("goto 2s");
    let words = "at 2.000s; 1 later command will be replayed unless you enter a new one";
    assert_eq!(
        stage.run.model.footer.notice,
        Some(Notice::Done(words.to_owned()))
    );
}

#[test]
fn a_mistyped_goto_is_recognised() {
    let stage = Stage::monochrome(written(EVENTFUL)).submit("gto 5s");
    let trouble = stage.run.model.prompt.trouble.clone().expect("trouble");
    assert_eq!(trouble.hint.as_deref(), Some("did you mean `goto`?"));
    assert_eq!(stage.now(), SimTime::ZERO);
}

#[test]
fn tab_completes_goto_and_its_argument() {
    let stage = Stage::monochrome(written(EVENTFUL))
        .type_in(":got")
        .press(&[KeyCode::Tab])
        .type_in("st")
        .press(&[KeyCode::Tab]);
    assert_eq!(stage.run.model.prompt.line.text(), "goto start ");
}

#[test]
fn brackets_jump_from_mark_to_mark() {
    let mut stage = Stage::monochrome(written(EVENTFUL)).press(&[KeyCode::Char(']')]);
    assert_eq!(stage.now(), seconds(4.0));
    stage = stage.press(&[KeyCode::Char(']')]);
    assert_eq!(stage.now(), seconds(7.0));
    // The errors in between have now been simulated, so they have marks.
    let mut marks = Vec::new();
    while marks.last() != Some(&stage.now()) {
        marks.push(stage.now());
        stage = stage.press(&[KeyCode::Char('[')]);
    }
    assert!(marks.is_sorted_by(|one, next| next < one), "{marks:?}");
    assert!(
        2 < marks.len() && marks.last() == Some(&seconds(4.0)),
        "{marks:?}"
    );
    let text = stage.text();
    assert!(
        text.contains("no known mark before the current time"),
        "{text}"
    );
}

#[test]
fn home_and_end_seek_to_the_start_and_end_of_the_run() {
    let mut stage = Stage::monochrome(written(EVENTFUL)).press(&[KeyCode::End]);
    assert_eq!(stage.now(), seconds(12.0));
    stage = stage.press(&[KeyCode::Home]);
    assert_eq!(
        (stage.now(), stage.run.session.furthest()),
        (SimTime::ZERO, seconds(12.0))
    );
    assert_eq!(stage.run.model.playback.life, Life::Going);
}

#[test]
fn a_long_seek_advances_frame_by_frame_and_escape_stops_it() {
    let long = EVENTFUL.replace("\"12s\"", "\"24h\"");
    let mut stage = Stage::monochrome(written(&long));
    stage.run.patience = Patience::Frame;
    stage = stage.press(&[KeyCode::End]);
    let to = SimTime::ZERO + SimSpan::from_seconds(86_400);
    assert_eq!(stage.run.model.playback.pace.motion, Motion::Seeking(to));
    let frame = Msg::Frame(std::time::Duration::from_millis(50));
    let first = stage.now();
    let _left = stage.run.handle(frame, &stage.load);
    assert!(first < stage.now());
    let text = stage.text();
    assert!(text.contains("seeking to 1440:00.000"), "{text}");
    assert!(text.contains("Esc stop here"), "{text}");
    stage = stage.press(&[KeyCode::Esc]);
    assert_eq!(stage.run.model.playback.pace.motion, Motion::Paused);
    assert!(stage.now() < to);
}

#[test]
fn goto_is_rejected_in_a_scenario_timeline() {
    let text = EVENTFUL.replace("link heal trips *", "goto 3s");
    let source = Source::Text {
        name: "test".to_owned(),
        text,
    };
    let problems = scenario::open(source, &Overrides::default()).expect_err("refused");
    let said = problems.render(Paint::Plain);
    assert!(said.contains("`goto` is an interactive command"), "{said}");
}

mod slow {
    use super::*;

    #[test]
    #[ignore = "256 cases"]
    fn more_seeks_give_the_same_digest_and_report_as_a_straight_run() {
        check_seeks(256);
    }

    #[test]
    #[ignore = "256 cases"]
    fn more_steps_back_move_to_the_time_of_the_previous_event() {
        check_steps_back(256);
    }

    #[test]
    #[ignore = "two simulated hours"]
    fn a_quiet_hour_needs_few_snapshots_and_a_busy_one_has_many() {
        let hour = |rate: u32| {
            let text = EVENTFUL
                .replace("\"12s\"", "\"10m\"")
                .replace("rate = 900", &format!("rate = {rate}"))
                .replace("append-rate = \"512KiB/s\"", "append-rate = \"512MiB/s\"");
            let mut session = Session::open(written(&text), Memory::Snapshots);
            to(&mut session, seconds(600.0));
            assert!(session.snapshots_bytes() <= SNAPSHOT_BYTES_MAX);
            session.snapshots_kept()
        };
        let quiet = hour(1);
        let busy = hour(2_000);
        assert!(2 * quiet < busy, "{quiet} and {busy}");
    }
}

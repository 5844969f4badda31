//! Tests of the direct controls: seeking, undo and live tuning. Each compares the digest with that
//! of a run which was given only the intended commands.

use crossterm::event::KeyCode::{self, Char, Down, Enter, Esc, Left, Right};
use crossterm::event::KeyEvent;
use ratatui::buffer::Buffer;
use ratatui::layout::Rect;

use super::{Patience, Run};
use crate::scenario::{self, Overrides, Source};
use crate::session::{Memory, Session};
use crate::sim::time::SimTime;
use crate::tui::state::front_end::Origin;
use crate::tui::state::model::Layer;
use crate::tui::state::msg::parts::FrontEndMsg;
use crate::tui::state::pace::Speed;
use crate::tui::state::settings::Settings;
use crate::tui::state::sheet::Sheet;
use crate::tui::style::text;

use crate::tui::render::plan::Plan;
use crate::tui::state::msg::parts::CardMsg;

const AREA: Rect = Rect::new(0, 0, 120, 36);

fn open(source: Source) -> Run {
    let loaded = scenario::open(source, &Overrides::default()).unwrap();
    let session = Session::open(loaded, Memory::Snapshots);
    let mut run = Run::new(session, Settings::default(), Speed::REAL, Origin::Picker);
    run.patience = Patience::Whole;
    run
}

/// The tour, which has two producers and lasts for 66 s.
fn direct(second: u64) -> Run {
    let mut run = open(Source::Embedded("tour".to_owned()));
    go(&mut run, second);
    run
}

fn indirect(second: u64) -> Run {
    let mut run = direct(second);
    run.send(FrontEndMsg::UseIndirectControls);
    run
}

fn go(run: &mut Run, second: u64) {
    run.go_to(SimTime::from_seconds(second));
    run.measure(AREA);
}

fn press(run: &mut Run, keys: &[KeyCode]) {
    for &code in keys {
        if let Some(input) = run.input_of(&KeyEvent::from(code)) {
            run.handle(input, &|_| Err(String::new()));
        }
        run.measure(AREA);
    }
}

fn submit(run: &mut Run, line: &str) {
    let keys: Vec<_> = format!(":{line}").chars().map(Char).collect();
    press(run, &keys);
    press(run, &[Enter]);
}

fn typed(run: &Run) -> Vec<String> {
    let schedule = run.session.journal().iter();
    schedule.map(|it| it.line.clone()).collect()
}

#[test]
fn the_arrows_seek_unless_the_controls_are_indirect() {
    let mut run = direct(5);
    let followed = run.model.panes.producer;
    // One of about 70 columns is about a second.
    press(&mut run, &[Left, Left, Left, Right]);
    assert_eq!(run.session.now(), SimTime::from_seconds(3));
    assert_eq!(run.session.digest(), direct(3).session.digest());
    assert_eq!(run.model.panes.producer, followed);

    let mut script = indirect(5);
    press(&mut script, &[Right]);
    assert_eq!(script.session.now(), SimTime::from_seconds(5));
    press(&mut run, &[Char('}')]);
    assert_ne!(run.model.panes.producer, followed);
    assert_eq!(run.model.panes.producer, script.model.panes.producer);
}

#[test]
fn an_expanded_fleet_has_its_victim_in_the_first_lane() {
    let text = "scenario.duration = '20s'
        cluster.brokers = 1
        topic = [{ name = 't' }]
        timeline = [{ at = '5s', do = 'link cut pod-37 *' }]
        producer = [{ name = 'pod', count = 40, load = [{ topic = 't', rate = 10 }] }]";
    let mut run = open(Source::Text {
        name: "fleet".to_owned(),
        text: text.to_owned(),
    });
    go(&mut run, 10);
    press(&mut run, &[Char('1'), Char('e')]);

    let mut buffer = Buffer::empty(AREA);
    run.draw(&mut buffer);
    let screen = text::of_buffer(&buffer);
    let mut lanes = screen.lines().filter(|it| it.starts_with("│ pod-"));
    assert!(lanes.next().unwrap().starts_with("│ pod-37 ✗"), "{screen}");
    assert!(lanes.all(|it| it.contains('✓')), "{screen}");

    press(&mut run, &[Down, Enter]);
    assert_eq!(
        (run.model.panes.producer, run.model.panes.is_pinned()),
        (36, true)
    );
}

#[test]
fn undo_removes_one_command_at_a_time_and_keeps_the_time() {
    let with_kill = || {
        let mut run = direct(2);
        submit(&mut run, "broker kill 2");
        go(&mut run, 4);
        run
    };
    let mut run = with_kill();
    submit(&mut run, "broker start 2");
    go(&mut run, 7);

    let mut expected = with_kill();
    go(&mut expected, 7);
    press(&mut run, &[Char('u')]);
    assert_eq!(run.session.digest(), expected.session.digest());

    submit(&mut run, "undo");
    assert_eq!(run.session.digest(), direct(7).session.digest());
    assert!(typed(&run).is_empty());
}

#[test]
fn an_indirect_undo_leaves_commands_alone() {
    let mut run = indirect(2);
    submit(&mut run, "broker kill 2");
    press(&mut run, &[Char('u')]);
    assert_eq!(typed(&run), ["broker kill 2"]);
}

#[test]
fn steps_of_one_setting_apply_at_once_and_replace_each_other() {
    let mut run = direct(2);
    press(&mut run, &[Char('t'), Down, Down, Down, Right]);
    let first = typed(&run);
    press(&mut run, &[Right, Esc]);
    let second = typed(&run);
    assert_eq!((first.len(), second.len()), (1, 1));
    assert_ne!(first, second);

    let mut expected = direct(2);
    submit(&mut expected, &second[0]);
    go(&mut expected, 6);
    go(&mut run, 6);
    assert_eq!(run.session.digest(), expected.session.digest());

    press(&mut run, &[Char('u')]);
    assert_eq!(run.session.digest(), direct(6).session.digest());
}

#[test]
fn output_opens_a_sheet_even_without_a_line_break_and_a_confirmation_does_not() {
    let mut run = direct(2);
    submit(&mut run, "printf abc");
    assert_eq!(
        run.model.layer,
        Layer::Sheet(Sheet::Output("abc".to_owned()))
    );

    submit(&mut run, "broker kill 2");
    assert_eq!(run.model.layer, Layer::None);
    assert!(run.model.footer.notice.is_some());
}

#[test]
fn undo_removes_a_whole_typed_line() {
    let mut run = direct(2);
    submit(&mut run, "for n in 1 2; do broker kill $n; done");
    assert_eq!(typed(&run).len(), 2);
    go(&mut run, 4);
    submit(&mut run, "undo");
    assert_eq!(run.session.digest(), direct(4).session.digest());
}

#[test]
fn a_change_after_a_rewind_names_what_it_drops_and_undo_restores_that() {
    let with_kill = || {
        let mut run = direct(6);
        submit(&mut run, "broker kill 1");
        run
    };
    let mut expected = with_kill();
    go(&mut expected, 9);

    let tune = |run: &mut Run| press(run, &[Char('t'), Down, Down, Down, Right]);
    let command = |run: &mut Run| submit(run, "broker kill 2");
    for change in [&tune as &dyn Fn(&mut Run), &command] {
        let mut run = with_kill();
        submit(&mut run, "goto 3s");
        change(&mut run);
        let notice = format!("{:?}", run.model.footer.notice);
        assert!(
            notice.contains("drops the later `broker kill 1`"),
            "{notice}"
        );

        press(&mut run, &[Char('u')]);
        go(&mut run, 9);
        assert_eq!(run.session.digest(), expected.session.digest());
    }
}

#[test]
fn undo_removes_what_ifs_and_commands_in_reverse_order() {
    let changes = [
        "what-if linger.ms=20",
        "broker kill 2",
        "what-if linger.ms=70",
        "what-if linger.ms=90",
    ];
    let state = |run: &Run| {
        let session = &run.session;
        (session.digest(), session.what_if_label(None), typed(run))
    };
    let mut run = direct(2);
    let mut states = Vec::new();
    for change in changes {
        states.push(state(&run));
        submit(&mut run, change);
    }
    while let Some(before) = states.pop() {
        assert_ne!(state(&run), before);
        submit(&mut run, "undo");
        assert_eq!(state(&run), before, "{}", changes[states.len()]);
    }
    assert!(run.model.what_if.is_none() && run.other.is_none());
}

#[test]
fn the_original_run_stays_after_more_what_ifs_than_are_kept() {
    let mut run = direct(1);
    for linger in 10..22 {
        submit(&mut run, &format!("what-if linger.ms={linger}"));
    }
    while run.model.what_if.is_some() {
        submit(&mut run, "undo");
    }
    assert_eq!(run.session.digest(), direct(1).session.digest());
}

#[test]
fn the_result_has_three_lines_until_its_key_is_pressed() {
    let scenario = "scenario.duration = '9s'
        cluster.brokers = 1
        topic = [{ name = 't' }]
        producer = [{ name = 'app', load = [{ topic = 't', rate = 50 }] }]
        timeline = [{ at = '2s', do = 'producer crash app' }]";
    let folder = tempfile::tempdir().unwrap();
    let file = folder.path().join("run.toml");
    std::fs::write(&file, scenario).unwrap();
    let mut run = open(Source::Path(file));
    run.send(CardMsg::OpenAtEnd);
    press(&mut run, &[KeyCode::End]);

    let band = |run: &Run| Plan::of(AREA, &run.scene()).band.height;
    assert_eq!(band(&run), 3);
    press(&mut run, &[Char('E')]);
    assert!(band(&run) > 3);
    press(&mut run, &[Char('E')]);
    assert!(run.model.end_card().is_none());
}

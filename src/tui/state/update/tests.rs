//! Tests of the dashboard's `update` function: the model changes and tasks of each message.

use std::time::Duration;

use super::{Task, dashboard};
use crate::command::screen::pane::Pane;
use crate::scenario::{self, Overrides, Source};
use crate::session::{Memory, Session};
use crate::sim::time::SimTime;
use crate::tui::keys::line_edit::Edit;
use crate::tui::state::footer::{Notice, Trouble};
use crate::tui::state::front_end::Origin;
use crate::tui::state::model::{Layer, Model};
use crate::tui::state::msg::{Advanced, Effect, Msg};
use crate::tui::state::pace::{Motion, Speed};
use crate::tui::state::panes::Detail;
use crate::tui::state::playback::Life;
use crate::tui::state::prompt::Completion;
use crate::tui::state::scroll::{Extent, Scroll};
use crate::tui::state::settings::Settings;
use crate::tui::state::sheet::Sheet;

/// A model of a run of 190 s with three producers.
fn model() -> Model {
    Model::new(
        &session(),
        Settings::default(),
        Speed::REAL,
        Origin::CommandLine,
    )
}

fn session() -> Session {
    let source = Source::Text {
        name: "three".to_owned(),
        text: "scenario.duration = '190s'
            cluster.brokers = 1
            topic = [{ name = 't' }]
            producer = [{ name = 'p', count = 3, load = [{ topic = 't', rate = 1 }] }]"
            .to_owned(),
    };
    let scenario = scenario::open(source, &Overrides::default()).unwrap();
    Session::open(scenario, Memory::ForwardsOnly)
}

fn send(model: &mut Model, messages: impl IntoIterator<Item = Msg>) -> Vec<Task> {
    messages
        .into_iter()
        .filter_map(|msg| dashboard::update(model, msg))
        .collect()
}

fn typed(text: &str) -> impl Iterator<Item = Msg> {
    text.chars().map(|c| Msg::Edit(Edit::Insert(c)))
}

fn frame_to(seconds: u64, life: Life) -> Msg {
    Msg::Advanced(Advanced {
        from: SimTime::ZERO,
        to: SimTime::from_seconds(seconds),
        elapsed: Duration::from_millis(50),
        life,
    })
}

#[test]
fn a_paused_run_does_not_advance_until_it_is_resumed() {
    let mut model = model();
    let frame = Msg::Frame(Duration::from_millis(50));
    assert_eq!(send(&mut model, [Msg::TogglePause, frame.clone()]), []);
    let moved = send(&mut model, [Msg::TogglePause, frame]);
    assert_eq!(moved, [Task::Advance(Duration::from_millis(50))]);
}

#[test]
fn ctrl_c_discards_an_input_and_quits_only_outside_one() {
    let mut model = model();
    let command = [Msg::OpenPrompt].into_iter().chain(typed("broker kill"));
    assert_eq!(send(&mut model, command.chain([Msg::Quit])), []);
    assert!(model.layer == Layer::Prompt && model.prompt.line.is_empty());
    assert_eq!(send(&mut model, [Msg::Quit]), []);

    model.layer = Layer::Filter;
    assert_eq!(send(&mut model, typed("orders").chain([Msg::Quit])), []);
    assert!(model.panes.filter.is_empty());
    assert_eq!(send(&mut model, [Msg::Quit]), [Task::Effect(Effect::Quit)]);
}

#[test]
fn stepping_pauses_a_running_simulation() {
    let mut model = model();
    assert_eq!(send(&mut model, [Msg::Step]), [Task::Step]);
    assert_eq!(model.playback.pace.motion, Motion::Paused);
}

#[test]
fn a_finished_run_stops_advancing_and_its_panes_stay_usable() {
    let mut model = model();
    send(&mut model, [frame_to(190, Life::Over)]);
    assert_eq!(
        send(&mut model, [Msg::Frame(Duration::from_millis(50))]),
        []
    );
    send(&mut model, [Msg::Focus(Pane::Ledger), Msg::Expand]);
    assert_eq!(
        (model.panes.focus, model.panes.detail),
        (Pane::Ledger, Detail::Expanded)
    );
}

#[test]
fn stepping_back_from_the_end_leaves_the_run_paused_and_resumable() {
    let mut model = model();
    send(
        &mut model,
        [frame_to(190, Life::Over), frame_to(189, Life::Going)],
    );
    assert_eq!(model.playback.life, Life::Going);
    assert_eq!(model.playback.pace.motion, Motion::Paused);
}

#[test]
fn escape_closes_one_layer_at_a_time_and_never_quits() {
    let mut model = model();
    send(&mut model, [Msg::Expand, Msg::OpenFilter]);
    send(&mut model, typed("leader"));
    send(&mut model, [Msg::Accept, Msg::Help]);
    assert_eq!(send(&mut model, [Msg::Close]), []);
    assert_eq!(model.layer, Layer::None);
    send(&mut model, [Msg::Close]);
    assert_eq!(model.panes.detail, Detail::Dashboard);
    assert_eq!(model.panes.filter.text(), "leader");
    send(&mut model, [Msg::Close]);
    assert!(model.panes.filter.is_empty());
    assert_eq!(send(&mut model, [Msg::Close, Msg::Close]), []);
    assert_eq!(model.layer, Layer::None);
}

#[test]
fn returning_to_the_picker_requires_confirmation() {
    let mut model = model();
    model.front_end.origin = Origin::Picker;
    send(&mut model, [Msg::Close]);
    assert_eq!(model.layer, Layer::Leave);
    assert_eq!(send(&mut model, [Msg::Close]), []);
    assert_eq!(
        send(&mut model, [Msg::Close, Msg::Accept]),
        [Task::Effect(Effect::ToPicker)]
    );
}

#[test]
fn a_failed_command_stays_in_the_prompt_and_a_successful_one_is_confirmed() {
    let mut model = model();
    send(&mut model, [Msg::OpenPrompt]);
    send(&mut model, typed("brokr kill 2"));
    let tasks = send(&mut model, [Msg::Accept]);
    assert_eq!(tasks, [Task::Command("brokr kill 2".to_owned())]);
    let error = Trouble {
        text: "unknown command `brokr`".to_owned(),
        hint: Some("did you mean `broker`?".to_owned()),
    };
    send(&mut model, [Msg::Answered(Err(error))]);
    assert_eq!(model.prompt.line.text(), "brokr kill 2");
    assert!(model.prompt.trouble.is_some());
    send(&mut model, typed("!"));
    assert!(model.prompt.trouble.is_none());
    send(
        &mut model,
        [Msg::Answered(Ok("broker 2 killed".to_owned()))],
    );
    assert_eq!(model.layer, Layer::None);
    assert_eq!(
        model.footer.notice,
        Some(Notice::Done("broker 2 killed".to_owned()))
    );
    send(&mut model, [Msg::FocusNext]);
    assert_eq!(model.footer.notice, None);
    let printed = "Topic: events\n\tPartition: 0\n".to_owned();
    send(&mut model, [Msg::Printed(printed.clone())]);
    assert_eq!(model.layer, Layer::Sheet(Sheet::Output(printed)));
}

#[test]
fn tab_requests_completions_once_and_then_cycles_through_them() {
    let mut model = model();
    send(&mut model, [Msg::OpenPrompt]);
    send(&mut model, typed("broker st"));
    let tasks = send(&mut model, [Msg::Complete]);
    assert_eq!(tasks, [Task::Complete("broker st".to_owned())]);
    let completion = Completion {
        start: 7,
        words: vec!["start".to_owned(), "stop".to_owned()],
    };
    send(&mut model, [Msg::Completed(completion)]);
    assert_eq!(send(&mut model, [Msg::Complete, Msg::Complete]), []);
    assert_eq!(model.prompt.line.text(), "broker stop");
}

#[test]
fn scrolling_stops_at_both_ends() {
    let mut model = model();
    model.panes.focus = Pane::Partitions;
    model.panes[Pane::Partitions].extent = Extent {
        lines: 12,
        visible: 8,
    };
    send(&mut model, (0..20).map(|_| Msg::Scroll(Scroll::Down)));
    assert_eq!(model.panes[Pane::Partitions].scroll, 4);
    send(&mut model, [Msg::Scroll(Scroll::PageUp)]);
    assert_eq!(model.panes[Pane::Partitions].scroll, 0);
}

#[test]
fn scrolling_up_in_the_events_pane_moves_away_from_the_newest_event() {
    let mut model = model();
    model.panes.focus = Pane::Events;
    model.panes[Pane::Events].extent = Extent {
        lines: 100,
        visible: 10,
    };
    send(
        &mut model,
        [Msg::Scroll(Scroll::Up), Msg::Scroll(Scroll::Up)],
    );
    assert_eq!(model.panes[Pane::Events].scroll, 2);
}

#[test]
fn next_and_previous_producer_wrap_around() {
    let mut model = model();
    send(&mut model, [Msg::ProducerPrevious]);
    assert_eq!(model.panes.producer, 2);
    send(&mut model, [Msg::ProducerNext, Msg::ProducerNext]);
    assert_eq!(model.panes.producer, 1);
}

#[test]
fn a_restart_keeps_focus_zoom_and_speed() {
    let mut model = model();
    send(
        &mut model,
        [Msg::Focus(Pane::Wait), Msg::ZoomIn, Msg::Faster],
    );
    let zoom = model.panes.zoom;
    send(&mut model, [frame_to(190, Life::Over)]);
    send(&mut model, [Msg::Restarted("started over".to_owned())]);
    assert_eq!((model.panes.focus, model.panes.zoom), (Pane::Wait, zoom));
    assert_eq!(model.playback.life, Life::Going);
    assert_eq!(model.playback.pace.speed.name(), "2");
}

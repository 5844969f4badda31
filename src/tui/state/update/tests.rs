//! Tests of the dashboard's `update` function: the model changes and effects of each message.

use std::time::Duration;

use crate::sim::time::{SimSpan, SimTime};
use crate::tui::keys::line_edit::Edit;
use crate::tui::state::model::{Detail, Extent, Layer, Model, Notice, Origin, RunFacts, Sheet};
use crate::tui::state::msg::{Advanced, Completion, Effect, Life, Msg, Scroll, Trouble};
use crate::tui::state::pace::Motion;
use crate::tui::state::pane::Pane;
use crate::tui::state::settings::Settings;
use crate::tui::style::theme::{Charset, Colors};

fn update(model: &mut Model, msg: Msg) -> Vec<Effect> {
    Vec::from_iter(super::dashboard::update(model, msg))
}

fn model() -> Model {
    let facts = RunFacts {
        length: SimSpan::from_seconds(190),
        producers: 3,
    };
    let settings = Settings::new(Colors::None, Charset::Unicode);
    Model::new(settings, facts, Origin::CommandLine)
}

fn send(model: &mut Model, messages: impl IntoIterator<Item = Msg>) -> Vec<Effect> {
    messages
        .into_iter()
        .flat_map(|msg| update(model, msg))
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
    assert_eq!(moved, [Effect::Advance(Duration::from_millis(50))]);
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
    assert!(model.filter.is_empty());
    assert_eq!(send(&mut model, [Msg::Quit]), [Effect::Quit]);
}

#[test]
fn stepping_pauses_a_running_simulation() {
    let mut model = model();
    assert_eq!(send(&mut model, [Msg::Step]), [Effect::Step]);
    assert_eq!(model.pace.motion, Motion::Paused);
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
        (model.focus, model.detail),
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
    assert_eq!(model.life, Life::Going);
    assert_eq!(model.pace.motion, Motion::Paused);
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
    assert_eq!(model.detail, Detail::Dashboard);
    assert_eq!(model.filter.text(), "leader");
    send(&mut model, [Msg::Close]);
    assert!(model.filter.is_empty());
    assert_eq!(send(&mut model, [Msg::Close, Msg::Close]), []);
    assert_eq!(model.layer, Layer::None);
}

#[test]
fn returning_to_the_picker_requires_confirmation() {
    let mut model = model();
    model.origin = Origin::Picker;
    send(&mut model, [Msg::Close]);
    assert_eq!(model.layer, Layer::Leave);
    assert_eq!(send(&mut model, [Msg::Close]), []);
    assert_eq!(
        send(&mut model, [Msg::Close, Msg::Accept]),
        [Effect::ToPicker]
    );
}

#[test]
fn a_failed_command_stays_in_the_prompt_and_a_successful_one_is_confirmed() {
    let mut model = model();
    send(&mut model, [Msg::OpenPrompt]);
    send(&mut model, typed("brokr kill 2"));
    let effects = send(&mut model, [Msg::Accept]);
    assert_eq!(effects, [Effect::Command("brokr kill 2".to_owned())]);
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
        model.notice,
        Some(Notice::Done("broker 2 killed".to_owned()))
    );
    send(&mut model, [Msg::FocusNext]);
    assert_eq!(model.notice, None);
    let printed = "Topic: events\n\tPartition: 0\n".to_owned();
    send(&mut model, [Msg::Answered(Ok(printed.clone()))]);
    assert_eq!(model.layer, Layer::Sheet(Sheet::Output(printed)));
}

#[test]
fn tab_requests_completions_once_and_then_cycles_through_them() {
    let mut model = model();
    send(&mut model, [Msg::OpenPrompt]);
    send(&mut model, typed("broker st"));
    let effects = send(&mut model, [Msg::Complete]);
    assert_eq!(effects, [Effect::Complete("broker st".to_owned())]);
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
    model.focus = Pane::Partitions;
    model.extents[Pane::Partitions.index()] = Extent {
        lines: 12,
        visible: 8,
    };
    send(&mut model, (0..20).map(|_| Msg::Scroll(Scroll::Down)));
    assert_eq!(model.scroll[Pane::Partitions.index()], 4);
    send(&mut model, [Msg::Scroll(Scroll::PageUp)]);
    assert_eq!(model.scroll[Pane::Partitions.index()], 0);
}

#[test]
fn scrolling_up_in_the_events_pane_moves_away_from_the_newest_event() {
    let mut model = model();
    model.focus = Pane::Events;
    model.extents[Pane::Events.index()] = Extent {
        lines: 100,
        visible: 10,
    };
    send(
        &mut model,
        [Msg::Scroll(Scroll::Up), Msg::Scroll(Scroll::Up)],
    );
    assert_eq!(model.scroll[Pane::Events.index()], 2);
}

#[test]
fn next_and_previous_producer_wrap_around() {
    let mut model = model();
    send(&mut model, [Msg::ProducerPrevious]);
    assert_eq!(model.producer, 2);
    send(&mut model, [Msg::ProducerNext, Msg::ProducerNext]);
    assert_eq!(model.producer, 1);
}

#[test]
fn a_restart_keeps_focus_zoom_and_speed() {
    let mut model = model();
    send(
        &mut model,
        [Msg::Focus(Pane::Wait), Msg::ZoomIn, Msg::Faster],
    );
    let zoom = model.zoom;
    send(&mut model, [frame_to(190, Life::Over)]);
    send(&mut model, [Msg::Restarted("started over".to_owned())]);
    assert_eq!((model.focus, model.zoom), (Pane::Wait, zoom));
    assert_eq!(model.life, Life::Going);
    assert_eq!(model.pace.speed.name(), "2");
}

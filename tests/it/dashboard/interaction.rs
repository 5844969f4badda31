//! Tests the dashboard's general interactions: search, sorting, mouse, clipboard, the tour and
//! presenter mode.

use std::time::Duration;

use crossterm::event::MouseEventKind::{Down, Drag, ScrollDown};
use crossterm::event::{KeyCode, KeyModifiers, MouseButton::Left, MouseEvent, MouseEventKind};
use kdrill::command::screen::pane::Pane;
use kdrill::tui::keys::mouse::Grip;
use kdrill::tui::state::msg::{Effect, Msg};
use kdrill::tui::state::pace::Speed;

use crate::support::seconds;
use crate::support::stage::{ENTER, ESC, MEDIUM, SMALL, Stage};

fn first_partition(stage: &Stage) -> String {
    let text = stage.text();
    text.split_whitespace()
        .find(|word| word.starts_with("events-"))
        .expect("a row")
        .to_owned()
}

#[test]
fn sorting_brings_the_hottest_partition_to_the_top_or_the_coldest() {
    let stage = Stage::new("hot-key", MEDIUM)
        .at(20.0)
        .type_in("3eo")
        .shows("by records/s↓");
    assert_eq!(first_partition(&stage), "events-7");
    assert_eq!(first_partition(&stage.type_in("O")), "events-4");
}

#[test]
fn a_filtered_partition_is_still_measured_against_all_others() {
    Stage::new("hot-key", MEDIUM)
        .at(20.0)
        .type_in("3e/-7")
        .lacks("events-6")
        .shows("▲2,105");
}

#[test]
fn a_clients_metrics_are_filtered_by_name() {
    Stage::new("full-buffer", MEDIUM)
        .at(2.0)
        .type_in("ev")
        .shows("batch-size-avg")
        .type_in("/queue avg")
        .shows("record-queue-time-avg")
        .lacks("batch-size-avg");
}

#[test]
fn the_help_is_searched_for_keys_and_commands_alike() {
    let stage = Stage::new("zombie", MEDIUM)
        .type_in("?/pause")
        .shows("pause or resume")
        .shows("broker pause")
        .lacks("slower");
    stage.press(&[ESC]).shows("slower");
    Stage::new("zombie", MEDIUM)
        .type_in(":help election")
        .press(&[ENTER])
        .shows("kafka-leader-election.sh")
        .lacks("slower");
}

#[test]
fn what_a_tool_printed_is_searched_and_copied() {
    let stage = Stage::new("hot-key", MEDIUM)
        .type_in(":kafka-topics.sh --describe")
        .press(&[ENTER])
        .type_in("/partition: 11")
        .press(&[ENTER])
        .type_in("y");
    let Some(Effect::Clipboard(text)) = stage.left.last() else {
        panic!("{:?}", stage.left)
    };
    assert!(
        text.contains("Partition: 11") && !text.contains("Partition: 10"),
        "{text}"
    );
}

#[test]
fn the_focused_pane_is_copied_with_its_title() {
    let stage = Stage::new("full-buffer", MEDIUM).at(2.0).type_in("5y");
    let [Effect::Clipboard(text)] = &stage.left[..] else {
        panic!("{:?}", stage.left)
    };
    insta::assert_snapshot!(text);
}

#[test]
fn the_tour_has_five_captions_which_fit_the_smallest_screen() {
    let mut stage = Stage::new("full-buffer", SMALL).type_in("T");
    for (place, last_word) in (1..).zip(["pane.", "pane.", "settings.", "tools.", "keys."]) {
        stage = stage
            .shows(&format!("Tour {place}/5"))
            .shows(last_word)
            .lacks("{")
            .press(&[ENTER]);
    }
    stage.shows("T shows the tour again");
}

#[test]
fn a_display_setting_takes_effect_while_the_settings_menu_is_open() {
    let stage = Stage::new("full-buffer", SMALL)
        .type_in("Sjj")
        .press(&[KeyCode::Left])
        .shows("[ascii]")
        .shows("color-blind mono");
    assert!(stage.text().is_ascii());
}

#[test]
fn a_presenter_pauses_at_each_mark_at_any_speed() {
    let mut stage = Stage::new("full-buffer", MEDIUM).type_in("P");
    stage.run.model.playback.pace.speed = Speed::Max;
    for mark in [7.6, 60.0] {
        stage
            .run
            .handle(Msg::Frame(Duration::from_millis(50)), &stage.load);
        assert_eq!(stage.run.session.now(), seconds(mark));
        stage = stage.shows("Space resumes").type_in(" ");
    }
}

#[test]
fn a_rehearsal_can_be_forked_only_after_its_debrief_and_keeps_its_result() {
    let stage = Stage::rehearsal(MEDIUM)
        .at(5.0)
        .type_in("F")
        .shows("after its debrief");
    let stage = stage
        .type_in(":give-up")
        .press(&[ENTER, ESC, KeyCode::Home])
        .type_in("F")
        .shows("branch B");
    stage.type_in("b").shows("Lost");
}

fn pointed(modifiers: KeyModifiers, events: &[(MouseEventKind, u16, u16)]) -> Stage {
    let mut stage = Stage::new("hot-key", SMALL);
    let mut grip = Grip::Free;
    for &(kind, column, row) in events {
        for msg in grip.meaning(
            MouseEvent {
                kind,
                column,
                row,
                modifiers,
            },
            &stage.run.scene(),
        ) {
            stage.run.handle(msg, &stage.load);
            stage.run.measure(stage.area);
        }
    }
    stage
}

#[test]
fn a_click_focuses_a_pane_unless_shift_selects_text() {
    let focus = |modifiers| {
        pointed(modifiers, &[(Down(Left), 60, 19)])
            .run
            .model
            .panes
            .focus
    };
    assert_eq!(focus(KeyModifiers::NONE), Pane::Partitions);
    assert_eq!(focus(KeyModifiers::SHIFT), Pane::Fill);
}

#[test]
fn the_wheel_moves_through_the_rows_under_the_pointer() {
    let stage = pointed(KeyModifiers::NONE, &[(ScrollDown, 60, 15); 3]);
    // The first notch selects the first row, as the first arrow key does.
    let keyed = Stage::new("hot-key", SMALL).type_in("3jjj");
    assert_eq!(stage.shows("▸events-").text(), keyed.text());
}

#[test]
fn a_mouse_drag_seeks_only_if_it_began_on_the_timeline() {
    let dragged_from = |row| {
        pointed(
            KeyModifiers::NONE,
            &[(Down(Left), 40, row), (Drag(Left), 79, 9)],
        )
        .run
        .session
    };
    assert!(dragged_from(1).is_over());
    assert_eq!(dragged_from(5).now(), seconds(0.0));
}

#[test]
fn a_command_at_the_same_time_as_a_hidden_fault_does_not_reveal_the_fault() {
    Stage::rehearsal(MEDIUM)
        .at(20.0)
        .type_in(":rate shop 1999")
        .press(&[ENTER])
        .at(21.0)
        .type_in("7e")
        .shows("1999")
        .lacks("disk");
}

#[test]
fn a_command_in_a_paused_run_is_seen_at_once() {
    Stage::new("hot-key", MEDIUM)
        .at(1.0)
        .type_in(" :broker kill 2")
        .press(&[ENTER])
        .shows("✗down");
}

#[test]
fn a_command_that_the_engine_refuses_is_not_confirmed() {
    Stage::new("ten-quiet-producers", MEDIUM)
        .at(2.0)
        .type_in(":broker start 1")
        .press(&[ENTER])
        .shows("no effect: the broker is already running")
        .type_in(":broker resume 1")
        .press(&[ENTER])
        .shows("no effect: the broker is not paused")
        .type_in(":broker pause 1")
        .press(&[ENTER])
        .type_in(":broker resume 1")
        .press(&[ENTER])
        .shows("✓ broker 1 resumed");
}

#[test]
fn a_tool_runs_without_its_sh_suffix_and_can_be_piped_through_grep() {
    Stage::new("hot-key", MEDIUM)
        .type_in(":kafka-topics --describe | grep 'Leader: 2'")
        .press(&[ENTER])
        .shows("Leader: 2")
        .lacks("Leader: 1");
}

#[test]
fn a_tool_times_out_when_no_broker_is_reachable() {
    Stage::new("dark-brokers", MEDIUM)
        .at(60.0)
        .type_in(":kafka-topics.sh --list")
        .press(&[ENTER])
        .shows("Timed out waiting for a node assignment");
}

#[test]
fn the_debrief_is_the_same_however_far_a_seek_goes_past_the_verdict() {
    let after = |line| {
        let stage = Stage::rehearsal(MEDIUM);
        stage
            .type_in(line)
            .press(&[ENTER])
            .run
            .model
            .rehearsal
            .debrief
            .expect("decided")
            .markdown()
    };
    assert_eq!(after(":goto end"), after(":goto 110s"));
}

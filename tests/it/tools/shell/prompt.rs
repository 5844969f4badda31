//! Tests shell input at the dashboard's prompt: pasting, continued lines, secrets and `watch`.

use crossterm::event::KeyCode;
use kdrill::tui::state::msg::Msg;

use super::Shell;
use crate::support::seconds;
use crate::support::stage::{ENTER, ESC, SMALL, Stage, run_of};

fn stage() -> Stage {
    let mut stage = Stage::new("full-buffer", SMALL);
    let settings = stage.run.model.preferences();
    stage.run = run_of(Shell::new().0, settings);
    stage.at(40.0)
}

fn pasted(text: &str) -> Stage {
    let mut stage = stage().type_in(":");
    stage.run.handle(Msg::Paste(text.to_owned()), &stage.load);
    stage
}

fn later(mut stage: Stage, moment: f64) -> Stage {
    stage.run.go_to(seconds(moment));
    stage.at(moment)
}

#[test]
fn a_pasted_block_is_shown_and_runs_on_enter() {
    pasted("T=refunds\r\nkafka-topics.sh \\\r\n  --describe --topic $T\r\n")
        .shows(" :T=refunds")
        .shows(" >kafka-topics.sh   --describe --topic $T")
        .press(&[ENTER])
        .shows("Topic: refunds");
}

#[test]
fn an_open_loop_continues_on_the_next_line() {
    stage()
        .type_in(":for b in 1 2; do")
        .press(&[ENTER])
        .type_in("echo broker-$b; done")
        .press(&[ENTER])
        .shows("broker-2")
        .press(&[ESC])
        .type_in(":")
        .press(&[KeyCode::Up])
        .shows(" :for b in 1 2; do");
}

#[test]
fn only_secret_variables_are_starred() {
    pasted("export BS=kafka-1:9092\nexport KAFKA_PASSWORD=hunter2\nlogs 1 | awk '{n+=1}'")
        .shows("BS=kafka-1:9092")
        .shows("PASSWORD=*******")
        .shows("{n+=1}");
    pasted("curl https://me:hunter2@host").lacks("hunter2");
}

#[test]
fn watch_output_refreshes_until_it_is_closed() {
    let stage = pasted("watch -n 5 date +%T")
        .press(&[ENTER])
        .shows("Every 5");
    let stage = later(later(stage, 44.0).shows("00:00:40"), 45.0).shows("00:00:45");
    later(stage.press(&[ESC]), 50.0).lacks("00:00:");
}

#[test]
fn a_wide_table_keeps_its_columns_and_scrolls_sideways() {
    pasted("kafka-consumer-groups.sh --describe --all-groups")
        .press(&[ENTER])
        .shows("PARTITION CURRENT-OFFSET LOG-END-OFFSET")
        .lacks("CLIENT-ID")
        .press(&[KeyCode::Right; 30])
        .shows("CLIENT-ID");
}

#[test]
fn output_before_a_failure_is_shown_with_it() {
    pasted("echo first; broker stop 9")
        .press(&[ENTER])
        .shows("first")
        .shows("error: unknown broker");
}

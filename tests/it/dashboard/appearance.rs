//! Tests the dashboard's presets, thresholds and presenter mode as text screenshots.

use clap::ValueEnum;
use crossterm::event::KeyCode::{F, Tab};
use kdrill::command::screen::pane::Pane;
use kdrill::command::screen::preset::Preset;
use kdrill::tui::frontend::picker::{self, Picker};
use kdrill::tui::state::settings::{Settings, word};
use kdrill::tui::style::text;
use ratatui::buffer::Buffer;
use ratatui::layout::Rect;

use crate::support::stage::{LARGE, MEDIUM, SMALL, Stage};

#[test]
fn every_preset_matches_its_snapshot_at_three_terminal_sizes() {
    for (key, name, at) in [
        (1, "full-buffer", 130.0),
        (2, "hot-key", 30.0),
        (3, "readers", 11.0),
        (4, "rolling-restart", 62.0),
        (5, "slow-acks", 70.0),
    ] {
        let stage = match name {
            "slow-acks" => Stage::rehearsal(SMALL),
            _ => Stage::new(name, SMALL),
        };
        let mut stage = stage.at(at).press(&[F(key)]);
        let preset = word(&stage.run.model.settings.preset);
        for (width, height) in [SMALL, MEDIUM, LARGE] {
            stage.area = Rect::new(0, 0, width, height);
            stage.run.measure(stage.area);
            insta::assert_snapshot!(format!("{preset}-{width}x{height}"), stage.text());
        }
    }
}

#[test]
fn every_preset_renders_at_any_size_with_a_fork_in_presenter_mode() {
    for name in ["readers", "queue-full"] {
        let mut stage = Stage::new(name, SMALL).at(5.0).type_in("FP");
        for &preset in Preset::value_variants() {
            stage.run.model.settings.preset = preset;
            for width in [80, 81, 99, 113, 160, 200, 333] {
                for height in [24, 25, 31, 36, 44, 90] {
                    stage.area = Rect::new(0, 0, width, height);
                    stage = stage.press(&[Tab]).type_in("y").shows(name);
                }
            }
        }
    }
}

#[test]
fn a_function_key_toggles_its_preset_on_and_off() {
    Stage::new("zombie", MEDIUM)
        .press(&[F(3)])
        .lacks("Accumulator")
        .press(&[F(3)])
        .shows("Accumulator");
}

#[test]
fn tab_cycles_through_a_presets_panes_and_a_digit_opens_another_pane() {
    let stage = Stage::new("zombie", MEDIUM).press(&[F(1), Tab, Tab]);
    assert_eq!(stage.run.model.panes.focus, Pane::Ledger);
    stage
        .lacks("Cluster")
        .type_in("5")
        .shows("5 Cluster")
        .shows("Accumulator");
}

#[test]
fn a_free_bytes_alert_gives_its_threshold_in_used_bytes() {
    Stage::rehearsal(MEDIUM)
        .at(10.0)
        .type_in("1ev")
        .shows("alert at 24.0 MiB");
}

#[test]
fn presenter_mode_shows_a_big_clock_and_a_caption() {
    insta::assert_snapshot!(
        Stage::new("full-buffer", MEDIUM)
            .type_in("P")
            .at(61.5)
            .text()
    );
}

#[test]
fn the_list_shows_the_briefing_of_an_incident_and_not_its_cause() {
    let mut list = Picker::new(Settings::default().looks());
    list.filter.set("incidents beginner");
    list.select("slow-acks");
    let mut buffer = Buffer::empty(Rect::new(0, 0, 120, 24));
    picker::draw(&mut buffer, &list);
    let text = text::of_buffer(&buffer);
    assert!(
        text.contains("You are on call") && !text.contains("disk"),
        "{text}"
    );
}

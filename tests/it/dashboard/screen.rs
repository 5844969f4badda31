//! Tests the dashboard as text: snapshots at three sizes and in both character sets, the effects of
//! keys, and drawing at any terminal size.

use std::sync::Arc;
use std::time::Duration;

use crossterm::event::KeyCode;
use kdrill::command::screen::pane::Pane;
use kdrill::scenario::Scenario;
use kdrill::session::{Memory, Session};
use kdrill::tui::Run;
use kdrill::tui::state::front_end::Origin;
use kdrill::tui::state::model::Layer;
use kdrill::tui::state::msg::Msg;
use kdrill::tui::state::pace::Speed;
use kdrill::tui::state::panes::Detail;
use kdrill::tui::state::settings::Settings;
use kdrill::tui::style::theme::{Charset, Colors};
use ratatui::buffer::Buffer;
use ratatui::layout::Rect;

use crate::support::stage::{ENTER, ESC, LARGE, MEDIUM, SMALL, Stage};
use crate::support::{embedded, run_to_end, seconds, written};

fn ascii(colors: Colors) -> Settings {
    Settings::new(colors, Charset::Ascii)
}

// === Snapshots ===

#[test]
fn the_dashboard_shows_a_filling_buffer() {
    insta::assert_snapshot!(Stage::new("full-buffer", MEDIUM).at(6.0).text());
}

#[test]
fn the_dashboard_shows_a_permanently_blocked_thread_at_three_sizes() {
    insta::assert_snapshot!(
        "blocked-80x24",
        Stage::new("full-buffer", SMALL).at(110.0).text()
    );
    insta::assert_snapshot!(
        "blocked-120x36",
        Stage::new("full-buffer", MEDIUM).at(110.0).text()
    );
    insta::assert_snapshot!(
        "blocked-200x60",
        Stage::new("full-buffer", LARGE).at(110.0).text()
    );
}

#[test]
fn the_ascii_dashboard_shows_a_permanently_blocked_thread_at_three_sizes() {
    for (name, size) in [("80x24", SMALL), ("120x36", MEDIUM), ("200x60", LARGE)] {
        let stage = Stage::of(embedded("full-buffer"), size, ascii(Colors::None)).at(110.0);
        let text = stage.text();
        assert!(text.is_ascii());
        insta::assert_snapshot!(format!("blocked-ascii-{name}"), text);
    }
}

#[test]
fn the_dashboard_stays_visible_after_the_run_ends() {
    insta::assert_snapshot!(Stage::new("full-buffer", MEDIUM).at(190.0).text());
}

#[test]
fn transaction_lanes_show_the_outcome_of_each_producers_records() {
    insta::assert_snapshot!("lanes-120x36", Stage::new("zombie", MEDIUM).at(41.5).text());
    let small = Stage::new("fare-and-payout", SMALL).at(8.25).text();
    insta::assert_snapshot!("lanes-80x24", small);
    let load = Stage::new("shard-ids", LARGE).at(10.3).text();
    insta::assert_snapshot!("lanes-200x60", load);
}

#[test]
fn only_errors_are_styled_red() {
    insta::assert_snapshot!(Stage::new("full-buffer", SMALL).at(110.0).styles());
}

#[test]
fn every_key_of_the_table_is_in_the_help() {
    let stage = Stage::new("full-buffer", (100, 500)).type_in("?j");
    let text = stage.text();
    let text = text
        .lines()
        .map(|line| line.chars().skip(9).take(82).collect::<String>())
        .collect::<String>();
    let text = text.split_whitespace().collect::<Vec<_>>().join(" ");
    for binding in kdrill::tui::keys::bindings::BINDINGS
        .iter()
        .filter(|one| !one.help.is_empty())
    {
        assert!(text.contains(binding.help), "{}", binding.help);
    }
}

// === Interactions ===

#[test]
fn a_typed_fault_is_confirmed_and_then_seen() {
    let stage = Stage::new("full-buffer", MEDIUM)
        .at(5.0)
        .type_in(":link cut trips 1")
        .press(&[ENTER]);
    assert!(stage.text().contains("✓ "), "{}", stage.text());
    let text = stage.at(5.2).shows("✗link cut").type_in("5").text();
    assert!(text.contains("━╳ 1: link cut"), "{text}");
}

#[test]
fn an_invalid_command_stays_in_the_prompt_with_its_error_until_corrected() {
    let stage = Stage::new("full-buffer", MEDIUM)
        .at(1.0)
        .type_in(":broker kill 9")
        .press(&[ENTER]);
    let text = stage.text();
    assert!(text.contains("unknown broker"), "{text}");
    assert!(text.contains(":broker kill 9"), "{text}");
    let stage = stage
        .press(&[KeyCode::Backspace])
        .type_in("2")
        .press(&[ENTER]);
    assert_eq!(stage.run.model.layer, Layer::None);
    assert_eq!(stage.run.session.journal().len(), 1);
}

#[test]
fn tab_completes_with_the_names_of_the_scenario() {
    let stage = Stage::new("full-buffer", MEDIUM)
        .type_in(":producer pau")
        .press(&[KeyCode::Tab])
        .type_in("tr")
        .press(&[KeyCode::Tab]);
    assert_eq!(
        stage.run.model.prompt.line.text().trim_end(),
        "producer pause trips"
    );
}

#[test]
fn a_filter_leaves_only_events_that_contain_it() {
    let stage = Stage::new("full-buffer", MEDIUM)
        .at(61.0)
        .type_in("/link")
        .press(&[ENTER, KeyCode::Char('e')]);
    let text = stage.text();
    assert!(text.contains("link-changed"), "{text}");
    assert!(!text.contains("connected to node"), "{text}");
}

#[test]
fn an_expanded_pane_fills_the_screen_until_escape() {
    let stage = Stage::new("full-buffer", MEDIUM).at(20.0).type_in("1ev");
    assert!(stage.text().contains("record-queue-time-avg"));
    assert!(!stage.text().contains("6 Activity"));
    let stage = stage.press(&[ESC]);
    assert_eq!(stage.run.model.panes.detail, Detail::Dashboard);
    assert!(stage.text().contains("6 Activity"));
}

#[test]
fn a_card_says_what_is_exact_approximated_and_absent() {
    for pane in Pane::ALL {
        let stage = Stage::new("full-buffer", SMALL);
        let text = stage.type_in(&pane.digit().to_string()).type_in("i").text();
        for word in ["exact", "approximated", "absent"] {
            assert!(text.contains(word), "{pane:?}: {text}");
        }
    }
}

#[test]
fn the_footer_offers_only_keys_that_do_something() {
    let going = Stage::new("full-buffer", MEDIUM).at(1.0);
    assert!(going.text().contains("Space pause"));
    let paused = going.type_in(" ");
    assert!(paused.text().contains("Space resume"));
    let over = paused.at(190.0);
    let text = over.text();
    let footer = text.lines().last().expect("a footer");
    assert!(
        !footer.contains("Space") && !footer.contains("speed"),
        "{footer}"
    );
    assert!(footer.contains("q quit"), "{footer}");
}

#[test]
fn ctrl_r_starts_over() {
    let mut stage = Stage::new("full-buffer", MEDIUM).at(30.0);
    let _left = stage.run.handle(Msg::Restart, &stage.load);
    assert_eq!(stage.run.session.now(), seconds(0.0));
    assert!(stage.text().contains("restarted with the same scenario"));
}

#[test]
fn restarting_with_an_invalid_file_shows_the_error_and_keeps_the_run() {
    let mut stage = Stage::new("full-buffer", MEDIUM).at(30.0);
    stage.load = Box::new(|_| Err("error: expected `=`\n  --> mine.toml:3:7".to_owned()));
    let _left = stage.run.handle(Msg::Restart, &stage.load);
    assert!(stage.text().contains("mine.toml:3:7"));
    assert_eq!(stage.press(&[ESC]).run.session.now(), seconds(30.0));
}

#[test]
fn rewinding_shows_the_same_panes_as_at_the_earlier_time() {
    let stage = Stage::new("full-buffer", MEDIUM).at(6.0);
    // Skip the header, which shows that the run was rewound.
    let panes = |stage: &Stage| stage.text().lines().skip(2).collect::<Vec<_>>().join("\n");
    let before = panes(&stage);
    let mut stage = stage.at(30.0);
    stage.run.session.rewind_to(seconds(6.0));
    assert_eq!(panes(&stage), before);
}

#[test]
fn names_full_of_terminal_escapes_are_shown_escaped() {
    let mut scenario = Scenario::clone(&embedded("full-buffer"));
    scenario.title = "red \u{1b}[31m and \u{202e}reversed".to_owned();
    let settings = Settings::new(Colors::True, Charset::Unicode);
    let text = Stage::of(Arc::new(scenario), MEDIUM, settings).text();
    assert!(text.contains("\\x1b[31m and \\u{202e}"), "{text}");
}

// === Viewing does not change the run ===

#[test]
fn drawing_any_pane_leaves_the_digest_equal_to_a_headless_run() {
    let headless = run_to_end(embedded("full-buffer")).digest();
    let mut stage = Stage::new("full-buffer", MEDIUM);
    let mut step = 1_u64;
    while !stage.run.session.is_over() {
        // Frames of changing length, each with another pane open.
        step = step * 7 % 1_009;
        let target = stage.run.session.now() + kdrill::sim::time::SimSpan::from_millis(step);
        let _reached = stage.run.session.advance_to(target, 50 + step);
        let pane = Pane::ALL[(step % 9) as usize];
        stage = stage.type_in(&pane.digit().to_string());
        let _drawn = stage.buffer();
    }
    assert_eq!(stage.run.session.digest(), headless);
}

#[test]
fn frames_advance_simulated_time_at_the_selected_speed() {
    let mut stage = Stage::new("full-buffer", MEDIUM).type_in(">>");
    for _ in 0..20 {
        let frame = Msg::Frame(Duration::from_millis(50));
        let _left = stage.run.handle(frame, &stage.load);
    }
    assert_eq!(stage.run.session.now(), seconds(4.0));
    assert!(
        stage.text().contains("speed ×4, actual ×4.0"),
        "{}",
        stage.text()
    );
}

// === Any size ===

#[test]
fn no_size_of_terminal_makes_a_screen_fail() {
    let settings = Settings::new(Colors::True, Charset::Unicode);
    let mut stage = Stage::of(embedded("full-buffer"), SMALL, settings).at(20.0);
    let sizes = [
        0, 1, 2, 3, 5, 8, 13, 24, 34, 40, 79, 80, 99, 100, 120, 159, 160, 200, 400,
    ];
    for width in sizes {
        for height in [0, 1, 2, 3, 5, 8, 13, 23, 24, 33, 34, 36, 45, 60, 120] {
            stage.area = Rect::new(0, 0, width, height);
            stage.run.measure(stage.area);
            let _drawn = stage.buffer();
        }
    }
}

#[test]
fn every_pane_and_layer_can_be_drawn_at_every_small_size() {
    for keys in [
        "", "e", "?", "i", ":broker ", "/x", "S", "T", "PF", "?/x", "eoO/x",
    ] {
        for pane in Pane::ALL {
            let mut stage = Stage::new("full-buffer", SMALL)
                .type_in(&pane.digit().to_string())
                .type_in(keys);
            for (width, height) in [(0, 0), (0, 1), (1, 0), (1, 1), (2, 2), (80, 24), (81, 25)] {
                stage.area = Rect::new(0, 0, width, height);
                stage.run.measure(stage.area);
                let _drawn = stage.buffer();
            }
        }
    }
}

#[test]
fn a_terminal_that_is_too_small_shows_the_required_size() {
    let text = Stage::new("full-buffer", (40, 10)).text();
    assert!(
        text.replace('\n', " ")
            .contains("kdrill needs 80 columns and 23 rows"),
        "{text}"
    );
}

#[test]
fn a_scenario_with_next_to_nothing_in_it_can_be_shown() {
    let scenario = written(
        "# What is there to see?\n[scenario]\nformat = 1\ntitle = \"Nothing\"\nduration = \"10s\"\n\
         [cluster]\nbrokers = 1\n[[topic]]\nname = \"t\"\npartitions = 1\nreplication-factor = 1\n\
         [[producer]]\nname = \"quiet\"\n",
    );
    let settings = Settings::new(Colors::Sixteen, Charset::Unicode);
    let text = Stage::of(scenario, MEDIUM, settings).at(3.0).text();
    assert!(text.contains("harmed   ?") && !text.contains('▲'), "{text}");
}

#[test]
fn the_last_of_thousands_of_partitions_is_reachable() {
    let many = |partitions: u32| {
        written(&format!(
            "# Which of them is full?\n[scenario]\nformat = 1\ntitle = \"Many\"\n\
             duration = \"10s\"\n[cluster]\nbrokers = 3\n[[topic]]\nname = \"t\"\n\
             partitions = {partitions}\nreplication-factor = 1\n[[producer]]\nname = \"trips\"\n\
             [[producer.load]]\ntopic = \"t\"\nrate = 100\n"
        ))
    };
    for size in [SMALL, MEDIUM, LARGE] {
        let stage = Stage::of(many(2_500), size, Settings::default()).at(0.0);
        let stage = stage.type_in("3e").press(&vec![
            KeyCode::PageDown;
            // Header, faults, borders, heading, the note on keys and the footer take 8 lines.
            2_500 / usize::from(size.1 - 8) + 1
        ]);
        let stage = stage.shows("▸t-2499").lacks("t-1234");
        stage.type_in("/1234").shows("t-1234");
    }
}

#[test]
fn the_right_brace_selects_the_next_producer_in_single_producer_panes() {
    let stage = Stage::new("ten-quiet-producers", MEDIUM).at(2.0);
    assert!(stage.text().contains("(1 of 10)"), "{}", stage.text());
    let stage = stage.type_in("}}");
    assert!(stage.text().contains("(3 of 10)"), "{}", stage.text());
}

#[test]
fn a_session_without_snapshots_can_be_shown_too() {
    let session = Session::open(embedded("full-buffer"), Memory::ForwardsOnly);
    let settings = ascii(Colors::Indexed);
    let run = Run::new(session, settings, Speed::Max, Origin::CommandLine);
    let mut buffer = Buffer::empty(Rect::new(0, 0, 80, 24));
    let _cursor = run.draw(&mut buffer);
    assert!(buffer.content.iter().all(|cell| cell.symbol().is_ascii()));
}

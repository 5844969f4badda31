//! Tests that the dashboard can be read: whole error messages, words on the transaction timeline,
//! and a comparison of producers that leads with the faulty one.

use crossterm::event::KeyCode::Up;
use kdrill::command::screen::pane::Pane;
use kdrill::insight::observation::events::log::Entry;
use kdrill::scenario::library;
use kdrill::sim::fact::{Exception, Fact};
use kdrill::sim::time::SimSpan;
use kdrill::tui::panel;
use kdrill::tui::state::panes::Detail;
use kdrill::tui::state::settings::Settings;
use kdrill::tui::style::text;
use kdrill::tui::style::theme::{Charset, Colors};
use ratatui::buffer::Buffer;
use ratatui::layout::Rect;
use regex::Regex;

use crate::support::stage::{MEDIUM, SMALL, Stage};
use crate::support::tier::Tier;
use crate::support::{embedded, written};

/// The insides of a half-width pane at 80 and at 120 columns, and of a wide and low one.
const PANES: [(u16, u16); 4] = [(36, 12), (56, 8), (76, 6), (116, 4)];

/// A lesson at its key moment, with the default views and no pinned producer.
fn at_key(name: &str) -> Stage {
    let mut stage = Stage::narrated(name, MEDIUM);
    let run = &mut stage.run;
    while !run.session.captions().any(|(_, caption)| caption.is_key) {
        assert!(run.session.now() < run.session.end(), "{name}: no key");
        run.go_to(run.session.now() + SimSpan::from_millis(100));
    }
    let mut plain = Stage::new(name, MEDIUM);
    plain.run.session = stage.run.session;
    plain
}

/// One pane alone, whatever the scenario's layout.
fn pane(stage: &Stage, pane: Pane, (width, height): (u16, u16)) -> String {
    let scene = stage.run.scene();
    let area = Rect::new(0, 0, width, height);
    let mut buffer = Buffer::empty(area);
    panel::read(&scene, pane, area).draw(area, &mut buffer);
    text::of_buffer(&buffer)
}

fn without_spaces(text: &str) -> String {
    text.split_whitespace().collect()
}

fn exception(entry: &Entry) -> Option<&Exception> {
    match &entry.first.fact {
        Fact::RecordRefused { exception, .. }
        | Fact::BatchFailed { exception, .. }
        | Fact::ConsumerFailed { exception, .. }
        | Fact::UnassignedFailed { exception, .. }
        | Fact::TransactionCallFailed { exception, .. }
        | Fact::TransactionFailed { exception, .. }
        | Fact::ClientFailed { exception, .. } => Some(exception),
        Fact::CallReturned { exception, .. } => exception.as_deref(),
        _ => None,
    }
}

/// Checks that the events and activity panes have the whole message of an exception of the latest
/// class. Repeats may differ in their numbers and partitions, so any of them counts.
fn assert_latest_error_is_whole(name: &str, stage: &Stage) {
    let entries = || stage.run.session.insight().log().entries();
    let Some(latest) = entries().rev().find_map(exception) else {
        return;
    };
    let repeats = entries().filter_map(exception);
    let messages: Vec<_> = repeats
        .filter(|other| other.class == latest.class)
        .map(|other| without_spaces(&other.text))
        .collect();
    for size in PANES {
        for shown in [Pane::Events, Pane::Warnings] {
            let screen = pane(stage, shown, size);
            let joined = without_spaces(&screen);
            let is_whole = messages.iter().any(|message| joined.contains(message));
            assert!(is_whole, "{name}, {size:?}: {}\n{screen}", latest.text);
        }
    }
}

/// Checks that every run of letters in the lanes is a word, and that the legend has every glyph.
fn assert_timeline_is_in_words(name: &str, stage: &Stage) {
    let words = "init epoch begin error open paused markers pending read committed readers wait \
                 writes commits errors aborts COMMIT ABORT EXIT CRASH TIMEOUT FENCED";
    let letters = Regex::new("[A-Za-z]+").expect("a valid pattern");
    for (width, status) in [(76, 17), (116, 29)] {
        let screen = pane(stage, Pane::Markers, (width, 60));
        // A long legend leaves the axis one line, on which labels replace the ticks.
        let axis = screen
            .split_once('┬')
            .or_else(|| screen.split_once("not to scale"));
        let (lanes, below) = axis.expect("an axis");
        let lanes = lanes.rsplit_once('\n').expect("a match").0;
        let names = screen.lines().nth(lanes.lines().count()).expect("a match");
        let names = names.chars().take_while(|&c| c == ' ').count();
        for line in lanes.lines() {
            let cells = line.chars().take(usize::from(width) - status);
            let lane: String = cells.skip(names).collect();
            for word in letters.find_iter(&lane) {
                let is_known = words.split(' ').any(|known| known == word.as_str());
                assert!(is_known, "{name}: {}\n{screen}", word.as_str());
            }
            for glyph in lane
                .chars()
                .filter(|c| !c.is_alphanumeric() && !" _".contains(*c))
            {
                let is_explained = below.contains(&format!("{glyph} "));
                assert!(is_explained, "{name}: {glyph}\n{screen}");
            }
        }
    }
}

fn assert_key_frames_are_legible(tier: Tier) {
    let lessons = library::list().into_iter();
    let lessons = lessons.filter(|entry| entry.category != "incidents");
    for name in tier.select(lessons.map(|entry| entry.name), 6) {
        let mut stage = at_key(&name);
        assert_latest_error_is_whole(&name, &stage);
        stage.run.model.panes.detail = Detail::Expanded;
        // The transactions of loads have lanes, and not this timeline.
        let has_lanes = pane(&stage, Pane::Markers, (116, 60)).contains('│');
        if stage.run.session.simulation().config().is_transactional() && !has_lanes {
            assert_timeline_is_in_words(&name, &stage);
        }
    }
}

#[test]
fn key_frames_of_sampled_lessons_are_legible() {
    assert_key_frames_are_legible(Tier::Sample);
}

#[test]
fn the_timeline_says_who_failed_and_what_blocks_readers() {
    for (name, at, texts) in [
        (
            "zombie",
            44.0,
            &["paused", "FENCED", "fenced by b", "ABORT", "COMMIT"][..],
        ),
        ("txn-timeout", 82.0, &["TIMEOUT", "timed out"]),
        ("crash-between-sends", 14.0, &["CRASH", "crashed", "ABORT"]),
        (
            "fresh-id-per-start",
            16.0,
            &["offset 40", "open transaction of `before`"],
        ),
        (
            "hanging-transaction",
            42.0,
            &["offset 120", "hanging transaction of `payer`"],
        ),
    ] {
        for charset in [Charset::Unicode, Charset::Ascii] {
            let settings = Settings::new(Colors::None, charset);
            let stage = Stage::of(embedded(name), MEDIUM, settings).at(at);
            for size in [(76, 11), (116, 11)] {
                let screen = pane(&stage, Pane::Markers, size);
                for text in texts {
                    let is_shown = without_spaces(&screen).contains(&without_spaces(text));
                    assert!(is_shown, "{name}: no {text:?} in\n{screen}");
                }
            }
        }
    }
}

#[test]
fn the_panes_are_drawn_at_any_size() {
    let stages = [("zombie", 44.0), ("three-blocks", 19.0)];
    for stage in stages.map(|(name, at)| Stage::new(name, MEDIUM).at(at)) {
        for width in [0, 1, 2, 3, 9, 12, 20, 56, 100] {
            for height in 0..14 {
                for shown in [
                    Pane::Fill,
                    Pane::Markers,
                    Pane::Warnings,
                    Pane::Events,
                    Pane::Ledger,
                ] {
                    pane(&stage, shown, (width, height));
                }
            }
        }
    }
}

/// `big` has a record refused every 4 s, too seldom for one burst. `fine` comes first.
fn refusals() -> Stage {
    let text = r#"scenario = { format = 1, title = "t", duration = "40s" }
        cluster.brokers = 1
        topic = [{ name = "events" }]
        [[producer]]
        name = "fine"
        load = [{ topic = "events", rate = 10 }]
        [[producer]]
        name = "big"
        config."max.request.size" = 1000
        load = [{ topic = "events", rate = 0.25, records = 5, value = { bytes = 2000 } }]"#;
    Stage::of(written(text), SMALL, Settings::default()).at(30.0)
}

#[test]
fn the_repeats_of_an_error_are_one_entry() {
    let stage = refusals();
    for shown in [Pane::Events, Pane::Warnings] {
        let screen = pane(&stage, shown, (116, 30));
        assert_eq!(screen.matches("refused a record").count(), 1, "{screen}");
        assert!(without_spaces(&screen).contains("5since"), "{screen}");
    }
}

#[test]
fn selecting_scrolls_through_wrapped_events_to_the_oldest() {
    let mut stage = Stage::new("zombie", SMALL).at(44.0).type_in("7");
    stage.run.model.panes.detail = Detail::Expanded;
    stage.press(&[Up; 40]).shows("client started: producer `a`");
}

#[test]
fn panes_default_to_the_affected_producer_and_the_ledger_lists_all_producers() {
    let stage = refusals();
    assert_eq!(stage.run.scene().producer().unwrap().index(), 1);
    let screen = pane(&stage, Pane::Ledger, (56, 4));
    let rows: Vec<Vec<_>> = screen
        .lines()
        .map(|line| line.split_whitespace().take(2).collect())
        .collect();
    let expected = [
        ["producer", "refused"],
        ["fine", "0"],
        ["big", "5"],
        ["▓", "refused"],
    ];
    assert_eq!(rows, expected, "{screen}");
    for (name, faulty) in [
        ("acks-0", "careless"),
        ("exit-without-flush", "careless"),
        ("producer-per-request", "anew"),
    ] {
        let stage = at_key(name);
        let scene = stage.run.scene();
        let followed = &scene.config().producers[scene.producer().unwrap().index()];
        assert_eq!(followed.name, faulty);
    }
}

mod slow {
    use super::*;

    #[test]
    #[ignore = "every lesson"]
    fn key_frames_of_the_other_lessons_are_legible() {
        assert_key_frames_are_legible(Tier::Rest);
    }
}

//! Runs every library scenario: its expectations hold, its record counts balance, its captions
//! fire, no pane shows NaN, its views agree, doing nothing loses an incident, and its report
//! matches the regression snapshot in `tests/golden/scenarios`.

use crate::diagnosis::agreement::disagreements;
use crate::library::narration::caption_problems;
use crate::support::stage::run_of;
use crate::support::tier::Tier;
use crate::support::{assert_kept, report_of};
use kdrill::command::screen::pane::Pane;
use kdrill::insight::verdict::expect::judge::Outcome;
use kdrill::scenario::{self, Overrides, Source, library};
use kdrill::session::{Memory, Session};
use kdrill::sim::time::{SimSpan, SimTime};
use kdrill::tui::Run;
use kdrill::tui::state::panes::Detail;
use kdrill::tui::state::settings::Settings;
use kdrill::tui::style::text;
use ratatui::buffer::Buffer;
use ratatui::layout::Rect;

/// `cargo test` draws one scenario in this many, and runs a third of the other lessons headless.
const DRAWN_STRIDE: usize = 12;
const SECOND_SEED: u64 = 12_345;

/// Ends the name of an expectation that need only hold with the scenario's own seed.
const SEED_SPECIFIC: &str = "(seed-specific)";

/// A library scenario at its start.
pub fn open(name: &str, overrides: &Overrides) -> Session {
    match scenario::open(Source::Embedded(name.to_owned()), overrides) {
        Ok(loaded) => Session::open(loaded, Memory::ForwardsOnly),
        Err(problems) => panic!("{name}: {}", problems.render(scenario::Paint::Plain)),
    }
}

/// The lines with NaN in the current layout and in each expanded pane.
fn lines_with_nan(run: &mut Run) -> Vec<String> {
    let area = Rect::new(0, 0, 120, 36);
    let context = format!("{} at {}", run.session.scenario().name, run.session.now());
    let current = (run.model.panes.focus, run.model.panes.detail);
    let expanded = Pane::ALL.iter().map(|&pane| (pane, Detail::Expanded));
    let mut found = Vec::new();
    // The current layout comes last, which restores it.
    for layout in expanded.chain([current]) {
        (run.model.panes.focus, run.model.panes.detail) = layout;
        run.measure(area);
        let mut buffer = Buffer::empty(area);
        let _cursor = run.draw(&mut buffer);
        let frame = text::of_buffer(&buffer);
        let lines = frame.lines().filter(|line| line.contains("NaN"));
        found.extend(lines.map(|line| format!("{context}, {layout:?}: {line}")));
    }
    found
}

/// Runs a scenario in the dashboard, checking the frames at its start, key moment and end, and
/// comparing its views about every sixth of its duration.
fn run_on_screen(name: &str, problems: &mut Vec<String>) -> Session {
    let session = open(name, &Overrides::default());
    let mut run = run_of(session, Settings::default());
    let end = run.session.end();
    problems.extend(lines_with_nan(&mut run));
    // Warnings are checked at whole seconds.
    let interval = SimSpan::from_seconds((end.as_seconds() as u64).div_ceil(6).max(1));
    let mut comparison = SimTime::ZERO + interval;
    let mut is_key_past = false;
    while run.session.now() < end {
        let step = run.session.now() + SimSpan::from_millis(100);
        run.go_to(if is_key_past { comparison } else { step }.min(end));
        if !is_key_past && run.session.captions().any(|(_, caption)| caption.is_key) {
            problems.extend(lines_with_nan(&mut run));
            is_key_past = true;
        }
        if comparison <= run.session.now() {
            problems.extend(disagreements(&mut run));
            comparison += interval;
        }
    }
    problems.extend(lines_with_nan(&mut run));
    run.session
}

fn run_headless(name: &str, _problems: &mut Vec<String>) -> Session {
    run_with(name, &Overrides::default())
}

fn run_with(name: &str, overrides: &Overrides) -> Session {
    let mut session = open(name, overrides);
    let _ended = session.advance_to(session.end(), u64::MAX);
    session
}

fn library_part(tier: Tier) -> Vec<String> {
    tier.select(library::names(), DRAWN_STRIDE)
}

fn check_scenarios(names: Vec<String>, run: fn(&str, &mut Vec<String>) -> Session) {
    let incidents = crate::support::plays::incidents();
    let mut problems = Vec::new();
    for name in names {
        let session = run(&name, &mut problems);
        if incidents.contains(&name) {
            let debrief = session.debrief().expect("a rehearsal");
            assert_eq!((debrief.verdict, debrief.score), ("lost", 0), "{name}");
        }
        problems.extend(caption_problems(&session));
        assert_kept(&session);
        let mut settings = insta::Settings::clone_current();
        settings.set_snapshot_path("../../golden/scenarios");
        settings.set_prepend_module_to_snapshot(false);
        settings.set_description("regression snapshot");
        settings.set_omit_expression(true);
        settings.bind(|| insta::assert_snapshot!(name, report_of(&session)));
    }
    assert!(problems.is_empty(), "{problems:#?}");
}

#[test]
fn sampled_scenarios_meet_their_expectations_and_snapshots_on_the_dashboard() {
    check_scenarios(library_part(Tier::Sample), run_on_screen);
}

#[test]
fn more_lessons_meet_their_expectations_and_snapshots_headless() {
    let incidents = crate::support::plays::incidents();
    let mut lessons = library_part(Tier::Rest);
    lessons.retain(|name| !incidents.contains(name));
    check_scenarios(Tier::Sample.select(lessons, 3), run_headless);
}

mod slow {
    use super::*;

    #[test]
    #[ignore = "the library on the dashboard"]
    fn the_other_scenarios_meet_their_expectations_and_snapshots_on_the_dashboard() {
        check_scenarios(library_part(Tier::Rest), run_on_screen);
    }

    /// The captions of a lesson, as a value of `--set`.
    fn narration(name: &str) -> Option<String> {
        let merged =
            crate::support::sandbox::Sandbox::empty().run(&format!("show {name} --merged"), 0);
        let merged: toml::Table = merged.out.parse().expect("TOML");
        Some(format!(
            "narration={}",
            merged.get("lesson").and(merged.get("narration"))?
        ))
    }

    #[test]
    #[ignore = "a second seed"]
    fn every_scenario_meets_its_expectations_with_a_second_seed() {
        let mut failures = Vec::new();
        for name in library::names() {
            // Another seed withdraws a lesson's captions, but not the user's copy of them.
            let overrides = Overrides {
                seed: Some(SECOND_SEED),
                set: Vec::from_iter(narration(&name)),
                ..Overrides::default()
            };
            let session = run_with(&name, &overrides);
            failures.extend(caption_problems(&session));
            for result in session.insight().judgements() {
                if result.outcome != Outcome::Held && !result.name.ends_with(SEED_SPECIFIC) {
                    failures.push(format!("{name}: {}: {}", result.name, result.observed));
                }
            }
            let account = session.insight().account(session.simulation());
            assert_eq!(account.imbalance(), None, "{name}");
        }
        assert!(failures.is_empty(), "--seed {SECOND_SEED}: {failures:#?}");
    }
}

//! Plays consecutive frames, and checks from their text alone that nothing flickers.

use std::collections::BTreeMap;
use std::sync::LazyLock;
use std::time::Duration;

use kdrill::scenario::library;
use kdrill::sim::fact::Fact;
use kdrill::tui::state::msg::Msg;
use regex::Regex;

use crate::diagnosis::causes::generated::{RUNS, healthy_scenario};
use crate::support::sandbox::Sandbox;
use crate::support::stage::Stage;
use crate::support::tier::Tier;

const SIZES: [(u16, u16); 2] = [(80, 24), (120, 36)];
/// A prime, so that the frames do not keep step with batches, samples or commits.
const FRAME: Duration = Duration::from_millis(137);
/// In seconds: a change that is undone sooner is a flicker.
const STEADY: f64 = 2.0;
/// The seconds of a run that are played.
const PLAYED: f64 = 200.0;

/// Each aspect of a screen, and the pattern of its parts.
static ASPECTS: LazyLock<[(&str, Regex); 4]> = LazyLock::new(|| {
    [
        (
            "layout",
            r"[╭├┬┼] \d [A-Za-z]+|partition( +[a-zA-Z/]+)* +records/s",
        ),
        (
            "rows",
            r"[│┬├╰─] ([\w.…-]+-\d+|\+\d+ more|\d+ others|  /\d+) ",
        ),
        ("scales", r"[\d,]+ \w+/cell|[\d.,]+( \w+)?┤|0 to [\d.,]+"),
        ("notes", r"[▲✗] ?(broker \d+ |[a-z<`][\w.():`-]* ?){1,5}"),
    ]
    .map(|(name, pattern)| (name, Regex::new(pattern).expect("a pattern")))
});

impl Stage {
    /// Plays one frame, and returns its time in seconds.
    fn play(&mut self) -> f64 {
        self.run.handle(Msg::Frame(FRAME), &self.load);
        self.run.session.now().as_seconds()
    }

    /// Whether a fault or its consequence, a new client, a script's call or a caption has come
    /// since this second.
    fn has_event_since(&self, second: f64) -> bool {
        let session = &self.run.session;
        let markers = session
            .insight()
            .log()
            .markers()
            .iter()
            .map(|it| it.last_at);
        let entries = session.insight().log().entries();
        let starts = entries.filter(|it| {
            matches!(
                it.first.fact,
                Fact::ClientStarted { .. } | Fact::CallReturned { .. } | Fact::IsrChanged { .. }
            )
        });
        let mut times = markers
            .chain(starts.map(|it| it.last_at))
            .chain(session.captions().map(|(at, _)| at));
        times.any(|at| second <= at.as_seconds())
    }
}

/// The first flicker of each aspect.
fn flickers(mut stage: Stage) -> Vec<String> {
    let mut histories: BTreeMap<_, Vec<(f64, Vec<String>)>> = BTreeMap::new();
    let mut found = BTreeMap::new();
    while stage.run.is_moving() && stage.run.session.now().as_seconds() < PLAYED {
        let now = stage.play();
        let text = stage.text();
        for (name, pattern) in ASPECTS.iter().filter(|_| stage.run.is_moving()) {
            // The same note can be on several lines.
            let place = |at: usize| (*name == "notes").then(|| text[..at].matches('\n').count());
            let parts = pattern
                .find_iter(&text)
                .map(|it| format!("{} {:?}", it.as_str().trim(), place(it.start())));
            let parts: Vec<_> = parts.collect();
            let history = histories.entry(name).or_default();
            if let [.., (_, before), (since, between)] = &history[..]
                && *before == parts
                && now - since < STEADY
                && !stage.has_event_since(since - STEADY)
            {
                let place = format!(
                    "{} at {now} s, {} columns",
                    stage.run.session.scenario().name,
                    stage.area.width
                );
                found
                    .entry(name)
                    .or_insert(format!("{place}: {before:?} was {between:?}"));
            }
            if history.last().is_none_or(|(_, last)| *last != parts) {
                history.push((now, parts));
            }
        }
    }
    assert!(
        histories[&"layout"]
            .iter()
            .all(|(_, titles)| !titles.is_empty())
    );
    found.into_values().collect()
}

fn stage_of(scenario: &str, size: (u16, u16)) -> Stage {
    let sandbox = Sandbox::empty();
    sandbox.write("run.toml", scenario);
    Stage::opened(sandbox.open("run.toml", &[]), size)
}

fn assert_lessons_are_steady(tier: Tier) {
    let lessons = library::list()
        .into_iter()
        .filter(|it| it.category != "incidents");
    let mut found = Vec::new();
    for lesson in tier.select(lessons, 25) {
        found.extend(
            SIZES
                .into_iter()
                .flat_map(|size| flickers(Stage::narrated(&lesson.name, size))),
        );
    }
    assert!(found.is_empty(), "{}", found.join("\n"));
}

fn assert_healthy_runs_are_steady(tier: Tier) {
    let mut found = Vec::new();
    for seed in tier.select(0..RUNS, 31) {
        let all = SIZES
            .into_iter()
            .flat_map(|size| flickers(stage_of(&healthy_scenario(seed), size)));
        found.extend(all.map(|it| format!("seed {seed}: {it}")));
    }
    assert!(found.is_empty(), "{}", found.join("\n"));
}

#[test]
fn sampled_lessons_are_steady() {
    assert_lessons_are_steady(Tier::Sample);
}

#[test]
fn sampled_healthy_runs_are_steady() {
    assert_healthy_runs_are_steady(Tier::Sample);
}

#[test]
fn lingering_batches_of_many_producers_are_no_backlog() {
    for size in SIZES {
        let mut stage = Stage::narrated("ten-quiet-producers", size);
        while stage.play() < 10.0 {
            stage = stage.lacks("slow").lacks("backlog");
        }
    }
}

#[test]
fn a_stall_in_a_hidden_row_shows_within_two_seconds() {
    let scenario = "scenario = { title = 'Stall', duration = '20s' }
        cluster = { brokers = 3 }
        topic = [{ name = 'orders', partitions = 30, replication-factor = 1 }]
        timeline = [{ at = '10s', do = 'broker pause 3' }]
        [[producer]]
        name = 'app'
        load = [{ topic = 'orders', rate = 3000, key = { uniform = 9000 } }]";
    let marked_row = Regex::new(r"│ orders-(\d+) +[▲✗]").expect("a pattern");
    for size in SIZES {
        let mut stage = stage_of(scenario, size);
        let mut now = 0.0;
        while now + FRAME.as_secs_f64() < 10.0 + STEADY {
            now = stage.play();
            assert_eq!(stage.text().contains("✗paused"), 10.0 <= now, "at {now} s");
        }
        let number: usize = marked_row.captures(&stage.text()).expect("a row")[1]
            .parse()
            .expect("a number");
        let leader = stage.run.session.insight().partitions()[number].leader;
        assert_eq!(leader.map(|it| it.0), Some(2), "{}", stage.text());
        stage.shows(" others ");
    }
}

mod slow {
    use super::*;

    #[test]
    #[ignore = "every frame of 120 lessons, at two sizes"]
    fn the_other_lessons_are_steady() {
        assert_lessons_are_steady(Tier::Rest);
    }

    #[test]
    #[ignore = "every frame of 58 runs, at two sizes"]
    fn the_other_healthy_runs_are_steady() {
        assert_healthy_runs_are_steady(Tier::Rest);
    }
}

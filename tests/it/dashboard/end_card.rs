//! The end card: every suggestion of the library has the effect that it promises, a scenario
//! without a lesson gets tested fixes, and scripts get no card unless they ask for one.

use crossterm::event::KeyCode;
use kdrill::scenario::{self, Overrides, Source, library};
use kdrill::session::{Memory, Session};
use kdrill::tui::state::model::Layer;
use kdrill::tui::state::msg::Effect;
use kdrill::tui::state::settings::Settings;
use regex::Regex;

use crate::support::sandbox::Sandbox;
use crate::support::stage::{ENTER, ESC, MEDIUM, SMALL, Stage, run_of};
use crate::support::tier::Tier;
use crate::support::{rejection, seconds};

const BROKEN: &str = "was already 0 without this change";

pub fn stage_of(source: Source, set: &[&str], size: (u16, u16)) -> Stage {
    let overrides = Overrides {
        set: set.iter().map(|&it| it.to_owned()).collect(),
        ..Overrides::default()
    };
    let loaded = scenario::open(source, &overrides).expect("valid");
    let session = Session::open(loaded, Memory::Snapshots);
    let mut stage = Stage::new("acks-1-loss", size);
    stage.run = run_of(session, Settings::default());
    stage
}

fn lesson(name: &str, size: (u16, u16)) -> Stage {
    stage_of(Source::Embedded(name.to_owned()), &[], size)
}

fn own(text: &str) -> Stage {
    let name = "own".to_owned();
    let text = text.to_owned();
    stage_of(Source::Text { name, text }, &[], MEDIUM)
}

/// The name and `[lesson]` of each lesson, read without kdrill's loader.
pub fn lessons() -> Vec<(String, toml::Value)> {
    let entries = library::list().into_iter();
    let entries = entries.filter(|entry| entry.category != "incidents");
    entries
        .map(|entry| {
            let mut file: toml::Table = library::find(&entry.name)
                .expect("a library scenario")
                .parse()
                .expect("a library scenario");
            let lesson = file.remove("lesson");
            let lesson = lesson.unwrap_or_else(|| panic!("{} has no [lesson]", entry.name));
            (entry.name, lesson)
        })
        .collect()
}

/// A value on the card, in bytes, seconds or its own unit.
fn number(digits: &str, unit: &str) -> f64 {
    let scale = match unit.trim() {
        "KiB" => 1024.0,
        "MiB" => 1024.0 * 1024.0,
        "GiB" => 1024.0 * 1024.0 * 1024.0,
        "ms" => 0.001,
        _ => 1.0,
    };
    scale * digits.replace(',', "").parse::<f64>().expect("a number")
}

/// The two values that the card shows for a measure.
fn shown(screen: &str, label: &str) -> Option<[f64; 2]> {
    let value = r"(\d[\d,.]*)( [KMG]iB| B| ms| s\b|)(?:/s)?";
    let pattern = Regex::new(&format!("│ {} +{value} → {value}", regex::escape(label)))
        .expect("a valid pattern");
    let found = pattern.captures(screen)?;
    Some([number(&found[1], &found[2]), number(&found[3], &found[4])])
}

/// Tries each suggestion with Enter, at the smallest size, and returns what is wrong on the card.
fn broken_promises(name: &str, table: &toml::Value) -> Vec<String> {
    let mut stage = lesson(name, SMALL).type_in("E");
    let mut problems = Vec::new();
    let label_of = |table: &toml::Value| Some(table.get("measure")?["label"].as_str()?.to_owned());
    let label = label_of(table).expect("a labelled measure");
    if !stage.text().contains(&format!("{label}: ")) || stage.text().contains("no value") {
        problems.push(format!("{name} has no headline:\n{}", stage.text()));
    }
    for suggestion in table["suggestion"].as_array().expect("suggestions") {
        // Each trial selects the next suggestion.
        stage = stage.press(&[ENTER]);
        let screen = stage.text();
        let values = shown(&screen, &label_of(suggestion).unwrap_or(label.clone()));
        // The card applies the margins to exact values; here the rounded ones must agree.
        let holds = values.is_some_and(|[before, after]| {
            match suggestion["effect"].as_str().expect("an effect") {
                "removes" => before > 0.0 && after <= 0.0,
                "lowers" => after < before,
                "raises" => after > before,
                _ => (after - before).abs() <= 0.05 * before,
            }
        });
        if !holds || screen.contains(BROKEN) || screen.contains("expects its measure") {
            problems.push(format!("{name}, {}:\n{screen}", suggestion["say"]));
        }
    }
    problems
}

fn check_promises(tier: Tier) {
    let problems: Vec<_> = tier
        .select(lessons(), 16)
        .iter()
        .flat_map(|(name, table)| broken_promises(name, table))
        .collect();
    assert!(problems.is_empty(), "{}", problems.join("\n\n"));
}

#[test]
fn the_suggestions_of_sampled_lessons_have_their_stated_effect() {
    check_promises(Tier::Sample);
}

#[test]
fn the_next_lesson_links_visit_every_lesson_exactly_once() {
    let lessons = lessons();
    let next = |name: &&str| {
        let (_, table) = lessons.iter().find(|(other, _)| other == name)?;
        table.get("next")?.as_str()
    };
    let chain = std::iter::successors(Some("tour"), next);
    let mut chain: Vec<_> = chain.take(lessons.len() + 1).collect();
    assert_eq!(
        chain[..5],
        ["tour", "full-buffer", "hot-key", "acks-1-loss", "zombie"]
    );
    assert_eq!(chain.len(), lessons.len());
    chain.sort_unstable();
    chain.dedup();
    assert_eq!(chain.len(), lessons.len());
}

#[test]
fn no_caption_sends_the_user_to_the_shell() {
    for (name, _) in lessons() {
        for caption in crate::library::scenarios::open(&name, &Overrides::default()).narration() {
            let say = &caption.say;
            assert!(
                !say.contains("--set") && !say.contains("`kdrill "),
                "{name}: {say}"
            );
        }
    }
}

#[test]
fn the_card_agrees_with_headless_runs_and_shows_both_runs_to_their_end() {
    let lost = |flags: &str| {
        let line = format!("run acks-1-loss --format json --replay-budget 0 {flags}");
        let output = Sandbox::empty().command(&line).output().unwrap();
        let report: serde_json::Value = serde_json::from_slice(&output.stdout).unwrap();
        report["totals"]["records_lost_acknowledged"]
            .as_f64()
            .unwrap()
    };
    let stage = lesson("acks-1-loss", MEDIUM).type_in("E").press(&[ENTER]);
    assert_eq!(
        shown(&stage.text(), "acknowledged records lost"),
        Some([lost(""), lost("--set producer.trips.config.acks=all")])
    );
    assert!(stage.run.session.is_over());
    let stage = stage
        .shows("what if acks 1 → all")
        .shows(" before │")
        .shows(" after │");

    // The second suggestion replaces the first, and undoing it restores the lesson.
    let stage = stage.press(&[ENTER]);
    assert_eq!(stage.run.session.scenario().origin.overrides.set.len(), 2);
    let stage = stage.type_in("u").lacks("Next example");
    assert!(stage.run.session.scenario().origin.overrides.set.is_empty());
}

#[test]
fn a_suggestion_without_its_stated_effect_in_a_changed_run_is_reported() {
    // Without the crash nothing is lost, so there is nothing to remove.
    let source = Source::Embedded("acks-1-loss".to_owned());
    stage_of(source, &["timeline=[]"], MEDIUM)
        .type_in("E")
        .shows("acknowledged records lost: 0")
        .lacks("never learned of the loss")
        .press(&[ENTER])
        .shows(BROKEN);
}

#[test]
fn a_scenario_without_a_lesson_gets_the_fixes_that_replays_confirm() {
    let stage = own("extends = 'acks-1-loss'\nnarration = []\nexpect = []")
        .type_in("E")
        .lacks("Wait for the replicas")
        .shows("Try acks=all")
        .shows("lost 144 → 0")
        .press(&[ENTER]);
    let [before, after] = shown(&stage.text(), "lost").unwrap();
    assert!(before > 0.0 && after <= 0.0);

    own("extends = 'acks-1-loss'\nnarration = []\nexpect = []\ntimeline = []")
        .type_in("E")
        .shows("none failed, lost or duplicated")
        .lacks("Try ");
}

#[test]
fn enter_tries_a_fix_that_adds_consumers_or_leaves_out_a_fault() {
    let base = "scenario = { title = 't', duration = '40s' }\ncluster.brokers = 1\n\
        topic = [{ name = 't', partitions = 4 }]\n\
        producer = [{ name = 'p', load = [{ topic = 't', rate = 1000 }] }]\n";
    for (rest, choice, measure) in [
        (
            "consumer = [{ group = 'g', topic = 't', rate = 400 }]",
            "Try members=4",
            "lag",
        ),
        (
            "timeline = [{ at = '5s', do = 'link cut p 1 --for 9s' }]",
            "Replay without link cut",
            "p99",
        ),
    ] {
        // The second Enter replaces the first what-if, so it has the same baseline.
        let stage = own(&format!("{base}{rest}"))
            .type_in("E")
            .shows(choice)
            .press(&[ENTER]);
        let [before, after] =
            shown(&stage.text(), measure).unwrap_or_else(|| panic!("{}", stage.text()));
        assert!(2.0 * after < before, "{}", stage.text());
        let again = stage.press(&[ENTER]).shows("(shown)");
        assert_eq!(shown(&again.text(), measure), Some([before, after]));
    }
}

#[test]
fn a_script_gets_no_card_unless_it_presses_its_key() {
    let stage = lesson("acks-1-loss", MEDIUM).press(&[KeyCode::End]);
    assert!(stage.run.session.is_over());
    let stage = stage
        .lacks("Next example")
        .type_in("E")
        .shows("Next example");
    stage.press(&[ESC]).lacks("Next example");

    let sandbox = Sandbox::empty();
    sandbox.write("end.keys", "press End\nwait 1s\npress Enter\nwait 1s\n");
    sandbox.run("record acks-1-loss --keys end.keys -o end.cast", 0);
    assert!(!sandbox.read("end.cast").contains("enable.idempotence=true"));
}

#[test]
fn a_rehearsal_has_no_card() {
    let stage = Stage::rehearsal(MEDIUM)
        .type_in("E")
        .shows("no result dialog");
    assert_eq!(stage.run.session.now(), seconds(0.0));
}

#[test]
fn one_key_skips_to_each_caption() {
    let mut whole = crate::library::scenarios::open("acks-1-loss", &Overrides::default());
    let _reached = whole.advance_to(whole.end(), u64::MAX);
    let mut stage = lesson("acks-1-loss", MEDIUM);
    for (at, _) in whole.captions().skip(1) {
        stage = stage.type_in("N");
        assert_eq!(stage.run.session.now(), at);
    }
    assert!(stage.run.session.is_over());
}

#[test]
fn leaving_for_the_picker_asks_first_if_commands_would_be_lost() {
    assert_eq!(
        lesson("acks-1-loss", MEDIUM).type_in("B").left,
        [Effect::ToPicker]
    );
    let stage = lesson("acks-1-loss", MEDIUM)
        .type_in(":broker kill 2")
        .press(&[ENTER]);
    let stage = stage.type_in("B");
    assert_eq!(stage.run.model.layer, Layer::Leave);
    assert!(!stage.left.contains(&Effect::ToPicker));
}

#[test]
fn mistakes_in_a_lesson_are_errors() {
    let with = |measure: &str, set: &str, rest: &str| {
        format!(
            "extends = 'acks-1-loss'\n[lesson]\n{rest}\nmeasure = {{ label = 'x', {measure} }}\n\
             suggestion = [{{ say = 'y', effect = 'lowers', set = [{set}] }}]"
        )
    };
    let metric = "metric = 'ledger.records-failed'";
    let set = "'producer.trips.config.acks=0'";
    for (text, message) in [
        (
            with(metric, set, "next = 'zombi'"),
            "library scenario `zombi`",
        ),
        (with(metric, "'acks=0'", ""), "expected PATH=VALUE"),
        (with(metric, "", ""), "`set` is empty"),
        (
            with(metric, "'scenario.duration=1s'", ""),
            "cannot change the duration",
        ),
        (
            with("metric = 'producer.*.request-rate'", set, ""),
            "needs one value",
        ),
        (with("at = '1s'", set, ""), "exactly one kind"),
    ] {
        assert!(rejection(&text).contains(message), "{}", rejection(&text));
    }
    let sandbox = Sandbox::empty();
    sandbox.write("x.toml", with(metric, "'producer.trips.config.acks=7'", ""));
    sandbox.run("check x.toml", 2).has("acks");
}

#[test]
fn a_scenario_chooses_its_panes_and_the_main_panes_stay_one_key_away() {
    let text = "extends = 'acks-1-loss'\nnarration = []\nview.panes = ['log', 'warnings ledger']";
    let stage = own(text)
        .shows("4 Partition log")
        .lacks("1 Accumulator")
        .shows("1 Fill");
    let stage = stage
        .type_in("1")
        .shows("1 Accumulator")
        .shows("4 Partition log");
    let stage = stage
        .type_in("0")
        .shows("2 bufferpool")
        .shows("3 Per-partition");
    stage.type_in("40").lacks("1 Accumulator");

    // A file that was written against a lesson's preset keeps its own.
    own("extends = 'acks-1-loss'\nview.preset = 'cluster'")
        .shows("5 Cluster")
        .lacks("9 Ledger");
    for (panes, message) in [
        ("['log markers']", "pane 4 a second time"),
        ("['lgo']", "pane `lgo`"),
        ("['fill wait load']", "one or two panes"),
    ] {
        let problems = rejection(&format!("extends = 'acks-1-loss'\nview.panes = {panes}"));
        assert!(problems.contains(message), "{problems}");
    }
}

#[test]
fn a_measure_is_not_reported_before_its_window_has_ended() {
    // The lesson measures from 75 s to 128 s.
    let at = |time| {
        let stage = lesson("dead-leader", MEDIUM).at(time);
        stage
            .type_in(":what-if topic.events.replication-factor=2")
            .press(&[ENTER])
    };
    at(76.0).shows("what if").lacks("75 s to 128 s");
    at(130.0).shows("75 s to 128 s");
}

mod slow {
    use super::*;

    #[test]
    #[ignore = "replays every suggestion"]
    fn the_suggestions_of_the_other_lessons_have_their_stated_effect() {
        check_promises(Tier::Rest);
    }

    #[test]
    #[ignore = "a long lesson"]
    fn the_card_does_not_call_a_run_harmless_whose_consumers_skipped_records() {
        let extended = "extends = 'grow-latest'\nnarration = []\nexpect = []";
        let stage = own(extended).type_in("E");
        stage
            .shows("skipped by consumers")
            .lacks("none failed, lost or duplicated");
        let set = "set = ['consumer.alerts.config.auto.offset.reset=earliest']";
        own(&format!("{extended}\n{set}"))
            .type_in("E")
            .lacks("skipped by consumers");
    }
}

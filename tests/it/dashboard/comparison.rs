//! Tests the comparison of two runs on the dashboard's what-if line, in `kdrill diff` and in a
//! debrief.

use crossterm::event::KeyCode::{End, Enter, Right, Up};
use kdrill::session::Session;
use serde_json::{Value, json};

use crate::support::printed;
use crate::support::sandbox::Sandbox;
use crate::support::stage::Stage;

/// The scenario at `at` seconds, or at its end.
fn stage(name: &str, at: Option<f64>) -> Stage {
    let stage = Stage::narrated(name, (120, 36));
    match at {
        Some(at) => stage.at(at),
        None => stage.press(&[End]),
    }
}

fn what_if(stage: Stage, change: &str) -> Stage {
    stage.type_in(&format!(":what-if {change}")).press(&[Enter])
}

/// The what-if's heading and first two rows; `None` if the what-if was refused.
fn line(stage: &Stage) -> Option<String> {
    let text = stage.text();
    let (_, band) = text.split_once("\n what if")?;
    let lines: Vec<_> = band
        .lines()
        .take(3)
        .map(crate::library::demos::words)
        .collect();
    Some(lines.join("\n"))
}

/// Each lesson with the overrides of its first suggestion, quoted for the prompt.
fn suggestions() -> Vec<(String, String)> {
    let lessons = crate::dashboard::end_card::lessons().into_iter();
    let first = lessons.map(|(name, lesson)| {
        let sets = lesson["suggestion"][0]["set"]
            .as_array()
            .expect("a list")
            .iter();
        (
            name,
            shell_words::join(sets.map(|it| it.as_str().expect("text"))),
        )
    });
    first.collect()
}

/// Tries a what-if at the end, and halfway with the rest of the run played afterwards.
fn assert_changed_results_show(name: &str, set: &str) {
    let results = |session: &Session| -> Vec<_> {
        let judgements = session.insight().judgements().iter();
        judgements.map(|it| it.outcome).collect()
    };
    let check = |stage: &Stage, before: &[_]| {
        let line = line(stage).unwrap_or_else(|| panic!("{name}: refused\n{}", stage.text()));
        let is_same = results(&stage.run.session) == before;
        assert!(is_same || !line.contains("no difference"), "{name}: {line}");
        line
    };
    let whole = stage(name, None);
    let at_end = results(&whole.run.session);
    let end = whole.run.session.now();
    let shown = check(&what_if(whole, set), &at_end);

    let half = stage(name, Some(end.as_seconds() / 2.0));
    let halfway = results(&half.run.session);
    let changed = what_if(half, set);
    check(&changed, &halfway);
    assert_eq!(check(&changed.press(&[End]), &at_end), shown, "{name}");
}

#[test]
fn a_sample_of_the_suggestions_shows_changed_results() {
    for (name, set) in suggestions().iter().step_by(32) {
        assert_changed_results_show(name, set);
    }
}

#[test]
fn the_table_leads_with_the_metric_that_the_lesson_is_about() {
    for (name, set, first) in [
        (
            "two-clients",
            "producer.mobile.config.partitioner=murmur2_random",
            "users split across partitions 5 → 0",
        ),
        (
            "txn-timeout",
            "producer.fare-service.config.transaction.timeout.ms=120000",
            "transactions aborted 1 → 0",
        ),
        ("slow-consumer", "consumer.first.rate=2500", "peak lag"),
        (
            "hot-key",
            "topic.events.partitions=24",
            "busiest partition's load over the mean",
        ),
        (
            "acks-1-loss",
            "producer.trips.config.acks=all",
            "acknowledged records lost",
        ),
    ] {
        let mut changed = what_if(stage(name, None), set);
        for width in [120, 80] {
            changed.area.width = width;
            let line = line(&changed).unwrap();
            let mut effects = line.lines().skip(1).take(1);
            assert!(effects.any(|it| it.starts_with(first)), "{name}: {line}");
        }
    }
}

#[test]
fn changing_a_control_mid_run_shows_the_partition_skew_before_and_after() {
    let changed = stage("hot-key", Some(20.0)).what_if_controls();
    changed
        .press(&[Up, Up, Up, Right])
        .lists("over the mean 2.4")
        .shows("→ 4.5");
}

#[test]
fn new_harm_is_named_even_without_a_row() {
    let mut changed = what_if(stage("acks-1-loss", None), "acks=all");
    let tally = changed.run.session.insight().ledger().total();
    let harms = [
        format!("duplicated 0 → {}", tally.duplicated),
        format!("reordered 0 → {}", tally.reordered),
    ];
    for (width, height) in [(80, 24), (120, 36)] {
        changed.area = ratatui::layout::Rect::new(0, 0, width, height);
        changed = changed.lists(&harms[0]).lists(&harms[1]);
    }
}

#[test]
fn both_runs_have_one_scale_for_their_load() {
    // Both runs have the same mean, so it is drawn in the same column.
    let column = |stage: &Stage| {
        let text = stage.text();
        let row = text.lines().find(|it| it.starts_with("│ events-0 "));
        row.unwrap().chars().position(|it| it == '╎').unwrap()
    };
    let before = stage("hot-key", Some(8.0));
    let expected = column(&before);
    let after = what_if(before, "key.sub-keys.hottest=100 key.sub-keys.count=50");
    assert_eq!(column(&after.lacks("hot partition")), expected);
}

#[test]
fn a_reload_compares_with_the_previous_file_and_not_with_a_dropped_what_if() {
    let sandbox = crate::support::sandbox::Sandbox::empty();
    sandbox.write("own.toml", "extends = 'acks-1-loss'");
    let first = Stage::opened(sandbox.open("own.toml", &[]), (120, 36)).at(30.0);
    let digest = first.run.session.digest();
    let mut stage = what_if(first, "acks=all");
    sandbox.write("own.toml", "extends = 'acks-1-loss'\nset = ['acks=all']");
    stage.load = Box::new(move |_| {
        Ok(kdrill::scenario::open(
            kdrill::scenario::Source::Path(sandbox.path("own.toml")),
            &kdrill::scenario::Overrides::default(),
        )
        .unwrap())
    });
    stage
        .run
        .handle(kdrill::tui::state::msg::Msg::Restart, &stage.load);
    assert_eq!(stage.run.other.as_ref().unwrap().digest(), digest);
    stage.lacks("no difference");
}

fn diff_changes(arguments: &str) -> Vec<Value> {
    let output = std::process::Command::new(env!("CARGO_BIN_EXE_kdrill"))
        .args(format!("diff {arguments} --format json").split(' '))
        .output()
        .expect("a JSON report");
    let report: Value = serde_json::from_slice(&output.stdout).expect("a JSON report");
    report["changes"].as_array().expect("a JSON report").clone()
}

#[test]
fn a_diff_counts_acks_0_produce_requests_although_they_get_no_response() {
    let changes = diff_changes("acks-1-loss --until 5s --b producer.trips.config.acks=0");
    let requests = changes.iter().find(|it| it["name"] == "produce_requests");
    // The same records are sent, so the number of requests cannot fall to a fraction.
    let count = |side: &str| requests.map_or(1.0, |it| it[side].as_f64().unwrap());
    assert!(count("after") > count("before") / 2.0, "{changes:?}");
}

#[test]
fn a_change_names_its_producer_and_precedes_the_expectations() {
    let changes = diff_changes("slow-callback --b producer.inline.load.1.callback-time=50us");
    let position = |name: &str| changes.iter().position(|it| it["name"] == name).unwrap();
    let acked = &changes[position("records_acked")];
    assert_eq!(acked["subject"], "inline");
    // 30 s × 200 records/s, less up to 0.25 s of startup.
    assert!((5950.0..=6000.0).contains(&acked["after"].as_f64().unwrap()));
    assert!(position("records_acked") < position("expectation"));
    let expectation = &changes[position("expectation")];
    assert_eq!(
        [&expectation["before"], &expectation["after"]],
        [&json!("held"), &json!("failed")]
    );
}

#[test]
fn opposite_changes_of_two_producers_both_show() {
    // The producers swap their callback times, so the totals stay about the same.
    let changes = diff_changes(
        "slow-callback --b producer.inline.load.1.callback-time=50us \
         --b producer.handoff.load.1.callback-time=10ms",
    );
    let acked = changes.iter().filter(|it| it["name"] == "records_acked");
    let subjects: Vec<_> = acked.map(|it| &it["subject"]).collect();
    assert_eq!(subjects, ["inline", "handoff"]);
}

#[test]
fn json_keeps_the_released_observed_value_beside_its_description() {
    let report: Value = serde_json::from_str(&printed("too-large --format json")).unwrap();
    let mut expectations = report["expectations"].as_array().unwrap().iter();
    let split = expectations
        .find(|it| it["name"] == "split batches lose no records")
        .unwrap();
    assert_eq!(split["observed"], "20000 at 60.000s");
    let description = "20,000 records at 60 s: total records acknowledged (producer bulk)";
    assert_eq!(split["description"], description);
}

#[test]
fn a_debrief_compares_unsent_records_and_gives_units() {
    let sandbox = Sandbox::of("incidents");
    sandbox.write("idle.txt", "");
    // Nothing fails in this incident: without a repair, `shop` only stays blocked for longer.
    let debrief = sandbox.run("rehearse dark-brokers --script idle.txt --mode operator", 1);
    debrief.has("|Never sent|").has("it rose by 0 records)");
}

mod slow {
    use super::*;

    #[test]
    #[ignore = "plays every lesson four times each"]
    fn every_suggestion_shows_changed_results() {
        let all = suggestions();
        assert!(all.len() > 60, "{all:?}");
        for (name, set) in &all {
            assert_changed_results_show(name, set);
        }
    }
}

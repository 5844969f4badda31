//! A changed scenario names its change, and shows no caption of the unchanged lesson. An edited
//! file reloads as a what-if.

use kdrill::scenario::{self, Overrides, Source};
use kdrill::session::Session;
use kdrill::tui::state::msg::Msg;

use crate::dashboard::end_card::{lessons, stage_of};
use crate::support::sandbox::Sandbox;
use crate::support::stage::{ENTER, MEDIUM, Stage};
use crate::support::tier::Tier;
use crate::support::{rendered_rejection, seconds};

fn stage(sandbox: &Sandbox, file: &str, set: &[&str]) -> Stage {
    let source = Source::Path(sandbox.path(file));
    let mut stage = stage_of(source.clone(), set, MEDIUM);
    stage.load = Box::new(move |_| {
        scenario::open(source.clone(), &Overrides::default()).map_err(|it| it.to_string())
    });
    stage
}

fn enter(stage: Stage, line: &str) -> Stage {
    stage.type_in(":").type_in(line).press(&[ENTER])
}

fn reload(mut stage: Stage) -> Stage {
    stage.run.handle(Msg::Restart, &stage.load);
    stage.run.measure(stage.area);
    stage
}

fn check_suggestions(tier: Tier) {
    let sandbox = Sandbox::empty();
    for (name, lesson) in tier.select(lessons(), 30) {
        for suggestion in lesson["suggestion"].as_array().expect("suggestions") {
            let set: Vec<String> = suggestion["set"].clone().try_into().expect("texts");
            let set: Vec<_> = set.iter().map(String::as_str).collect();
            sandbox.write("plain.toml", format!("extends = '{name}'"));
            sandbox.write(
                "fixed.toml",
                format!("extends = '{name}'\nset = {}", suggestion["set"]),
            );
            let mut flags = stage(&sandbox, "plain.toml", &set).run.session;
            let saved = stage(&sandbox, "fixed.toml", &[]).run.session;
            assert_eq!(flags.caption(), saved.caption(), "{name} {set:?}");
            // Only a suggestion that adds a command leaves the opening caption true.
            if flags.caption().is_some() {
                assert!(
                    set.iter().all(|it| it.starts_with("timeline=")),
                    "{name} {set:?}"
                );
                let _ended = flags.advance_to(flags.end(), u64::MAX);
                assert_eq!(flags.caption(), None, "{name} {set:?}");
            }
        }
    }
}

#[test]
fn sampled_lessons_withdraw_their_captions_under_each_suggestion() {
    check_suggestions(Tier::Sample);
}

#[test]
fn a_changed_lesson_ends_on_its_change_and_the_difference_by_every_route() {
    let sandbox = Sandbox::empty();
    let plain = sandbox
        .run("run acks-1-loss --format json --replay-budget 0", 0)
        .json();
    let lost = &plain["totals"]["records_lost_acknowledged"];
    let outcome = format!("what if acks=all: acknowledged records lost {lost} → 0");
    sandbox.write(
        "set.toml",
        "extends = 'acks-1-loss'\nset = ['producer.trips.config.acks=all']",
    );
    sandbox.write(
        "table.toml",
        "extends = 'acks-1-loss'\nproducer = [{ name = 'trips', config.acks = 'all' }]",
    );
    let key_time = |route: &str| {
        let screen = sandbox.run(&format!("shot {route} --at key"), 0).out;
        screen
            .lines()
            .nth(1)
            .expect("a header")
            .split_whitespace()
            .next()
            .map(str::to_owned)
    };
    let key = key_time("acks-1-loss");
    for route in ["acks-1-loss --set acks=all", "set.toml", "table.toml"] {
        let screen = sandbox
            .run(&format!("shot {route}"), 0)
            .has(&outcome)
            .has("expectations outdated");
        assert!(!screen.out.contains("never learned"));
        assert_eq!(key_time(route), key);
    }
    sandbox
        .run("run set.toml --replay-budget 0", 1)
        .has("the example is changed (what if acks=all)");
    sandbox
        .run("shot acks-1-loss --set acks=1", 0)
        .has("never learned");
    assert!(
        !sandbox
            .run("show acks-1-loss --set acks=all", 0)
            .out
            .contains("never learned")
    );
}

#[test]
fn a_recording_of_a_changed_lesson_has_no_old_caption_or_expectation() {
    let sandbox = Sandbox::empty();
    sandbox.run(
        "record acks-1-loss --auto --set acks=all --fps 5 -o fixed.cast",
        0,
    );
    let cast = sandbox.read("fixed.cast");
    assert!(cast.contains("broker 1 killed"));
    for old in ["With acks=1", "never learned", "FAILED"] {
        assert!(!cast.contains(old), "{old}");
    }
}

#[test]
fn own_captions_stay_under_a_flag_and_a_what_if() {
    let sandbox = Sandbox::empty();
    sandbox.write(
        "own.toml",
        "extends = 'acks-1-loss'\nnarration = [{ say = 'Our own words' }]",
    );
    let changed = stage(&sandbox, "own.toml", &["acks=all"])
        .at(1.0)
        .shows("Our own words");
    enter(changed, "what-if linger.ms=9")
        .shows("Our own words")
        .shows("acks=all; linger.ms=9");
}

#[test]
fn a_short_name_sets_one_value_or_lists_the_candidates() {
    let sandbox = Sandbox::of("changes");
    for (short, table) in [
        ("compression.type=lz4", "producer.checkout.config"),
        ("min.insync.replicas=1", "topic.orders.config"),
        ("partitions=6", "topic.orders"),
        ("rate=5", "producer.checkout.load.1"),
        ("brokers=4", "cluster"),
    ] {
        assert_eq!(
            sandbox.open("shop.toml", &[short]).origin.overrides.set,
            [format!("{table}.{short}")]
        );
    }
    sandbox
        .run("run shop.toml --set 'producer.other={}' --set acks=1", 2)
        .has("`producer.checkout.config.acks` or `producer.other.config.acks`");
    sandbox.run("run shop.toml --set topic.orders.config.compression.type=gzip --set compression.type=lz4", 2).has("is ambiguous");
    let secret = format!("--set ssl.keystore.key={}", crate::support::sandbox::SECRET);
    sandbox.run(&format!("shot shop.toml --at 1s {secret}"), 0);
    sandbox.run(
        &format!("sweep shop.toml --vary acks=1 --metric ledger.*.lost {secret}"),
        0,
    );
}

#[test]
fn an_edited_file_reloads_at_the_same_time_with_its_commands_and_a_comparison() {
    let sandbox = Sandbox::of("changes");
    let original = sandbox.read("shop.toml");
    let stage = enter(stage(&sandbox, "shop.toml", &[]).at(5.0), "broker stop 3").at(20.0);
    let digest = stage.run.session.digest();
    sandbox.write("shop.toml", original.replace("rate = 20", "rate = 40"));
    let stage = reload(stage).shows("what if rate=40").shows("acked ");
    assert_eq!(stage.run.session.now(), seconds(20.0));
    assert_eq!(stage.run.session.journal().len(), 1);
    assert_eq!(stage.run.other.as_ref().map(Session::digest), Some(digest));

    let smaller = original
        .replace("brokers = 3", "brokers = 2")
        .replace("factor = 3", "factor = 2");
    sandbox.write("shop.toml", smaller);
    let stage = reload(stage).shows("what if without broker stop 3");
    assert_eq!(stage.run.session.now(), seconds(20.0));
    let stage = enter(stage, "broker stop 2");
    assert!(stage.run.other.is_none());
    assert_eq!(reload(stage).run.session.now(), seconds(0.0));
}

#[test]
fn a_command_that_widens_the_focus_widens_it_in_the_compared_run_too() {
    let sandbox = Sandbox::of("changes");
    let set = [
        "producer.audit={}",
        "producer.audit.load=[{ topic = 'orders', rate = 50 }]",
        "scenario.focus=['checkout']",
    ];
    let stage = enter(
        stage(&sandbox, "shop.toml", &set).at(10.0),
        "what-if linger.ms=6",
    );
    let stage = enter(enter(stage, "rate audit 60"), "goto 12s");
    let acked = |session: &Session| session.insight().ledger().total().acknowledged();
    let before = acked(stage.run.other.as_ref().expect("a comparison"));
    // Each of the two producers has at most one record in flight.
    assert!(acked(&stage.run.session).abs_diff(before) <= 2);
}

#[test]
fn a_guessed_key_for_the_times_of_a_load_gets_rate_steps_that_work() {
    let sandbox = Sandbox::of("changes");
    let original = sandbox.read("shop.toml");
    let error =
        rendered_rejection(&original.replace("rate = 20", "rate = 20, start = '10s', end = '15s'"));
    assert!(error.contains("end = '15s'"), "{error}");
    let (_, steps) = error.split_once("rate steps: ").expect("a hint");
    let mended = original.replace("rate = 20", steps.lines().next().expect("steps"));
    sandbox.write(
        "s.toml",
        format!("#:schema kdrill.json\n\n# Does it start?\n{mended}"),
    );
    let report = sandbox.run("run s.toml --format json", 0).json();
    // 5 s × 20 records/s, give or take the record at either edge.
    assert!(
        report["totals"]["records_acked"]
            .as_u64()
            .expect("a count")
            .abs_diff(100)
            <= 1
    );
    assert_eq!(report["answer"]["question"], "Does it start?");
}

mod slow {
    use super::*;

    #[test]
    #[ignore = "every lesson"]
    fn the_other_lessons_withdraw_their_captions_under_each_suggestion() {
        check_suggestions(Tier::Rest);
    }
}

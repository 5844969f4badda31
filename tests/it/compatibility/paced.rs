//! Backward compatibility tests for the files of release 2319c6b9: a paced lesson's key script,
//! results files of version 0.6.0, and rehearsals on saturated links.

use serde_json::Value;

use super::{PACED, check_games, json};
use crate::support::sandbox::Sandbox;
use crate::support::tier::Tier;

#[test]
fn a_paced_key_script_reaches_its_digest_faster_than_real_time() {
    let sandbox = Sandbox::of(PACED);
    let script = sandbox.read("lesson.keys");
    let first = script.lines().next().unwrap();
    let command = first.strip_prefix("# kdrill ").unwrap();
    assert_eq!(sandbox.run(command, 0).err, "wrote lesson.cast\n");

    // Without its pacing, the lesson alone would take 45 s.
    let cast = sandbox.read("lesson.cast");
    let last: Value = serde_json::from_str(cast.lines().last().unwrap()).unwrap();
    assert!(last[0].as_f64().unwrap() < 45.0, "{last}");
}

#[test]
fn a_saved_session_has_its_what_if_and_its_typed_command() {
    let sandbox = Sandbox::of(PACED);
    let typed = "shop.toml --set linger.ms=20 --set \"timeline=[{at='2s',do='rate shop 200'},\
                 {at='5s',do='broker kill 1 --for 10s'}]\"";
    let [saved, typed] = ["saved.toml", typed].map(|scenario| {
        let line = format!("run {scenario} --format json --replay-budget 0");
        sandbox.run(&line, 0).json()
    });
    assert_eq!(saved["digest"], typed["digest"]);
}

#[test]
fn an_attempt_with_a_mistyped_line_keeps_its_verdict_and_score() {
    let played = &json(PACED, "rehearsals.json")[0];
    let line = "rehearse slow-acks --variant 2 --script last-attempt.txt \
                --mode operator --format json";
    let replayed = Sandbox::of(PACED).run(line, 1).json();
    for key in ["scenario", "seed", "verdict", "score"] {
        assert_eq!(replayed[key], played[key], "{key}");
    }
}

#[test]
fn progress_and_results_files_are_read_whole() {
    super::twists::check_progress(PACED);
    super::twists::check_results(PACED, "0.6.0");

    let sandbox = Sandbox::of(PACED);
    let search = sandbox.run("merge search.jsonl --format csv", 0);
    assert_eq!(search.out, sandbox.read("search.csv"));
}

#[test]
fn the_first_variant_on_saturated_links_keeps_its_victims_verdict_and_score() {
    check_games(PACED, "link-scripts.toml", 4, Tier::Sample);
}

mod slow {
    use super::*;

    #[test]
    #[ignore = "three variants"]
    fn the_other_variants_on_saturated_links_keep_their_victims_verdicts_and_scores() {
        check_games(PACED, "link-scripts.toml", 4, Tier::Rest);
    }
}

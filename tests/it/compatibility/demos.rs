//! Backward compatibility tests for the files of release 47ddd33a: a saved key script, a session
//! saved after a reload, and an attempt that was quit.

use super::{DEMOS, json};
use crate::support::sandbox::Sandbox;

#[test]
fn a_saved_key_script_reaches_its_digest_with_the_command_in_its_first_line() {
    let sandbox = Sandbox::of(DEMOS);
    let script = sandbox.read("talk.keys");
    let first = script.lines().next().unwrap();
    let command = first.strip_prefix("# kdrill ").unwrap();
    assert_eq!(sandbox.run(command, 0).err, "wrote talk.cast\n");

    sandbox.write("talk.keys", script.replace("kill 2", "kill 3"));
    sandbox.run(command, 0).has("the recorded run differs");
}

#[test]
fn a_session_saved_after_a_reload_has_the_edit_and_the_typed_command() {
    let sandbox = Sandbox::of(DEMOS);
    let saved = sandbox.open("saved.toml", &[]);
    let client = saved.config.producers[0].client.java().unwrap();
    assert_eq!(client.linger_ms, 50);

    let typed = "shop.toml --set \"timeline=[{at='2s',do='rate shop 200'},\
                 {at='5s',do='broker kill 1 --for 10s'}]\"";
    let [saved, typed] = ["saved.toml", typed].map(|scenario| {
        let line = format!("run {scenario} --format json --replay-budget 0");
        sandbox.run(&line, 0).json()
    });
    assert_eq!(saved["digest"], typed["digest"]);
}

#[test]
fn an_attempt_that_was_quit_keeps_its_verdict_and_score() {
    let played = &json(DEMOS, "rehearsals.json")[0];
    let line = "rehearse missing-replica --variant 1 --script last-attempt.txt \
                --mode operator --format json";
    let replayed = Sandbox::of(DEMOS).run(line, 1).json();
    for key in ["scenario", "seed", "verdict", "score"] {
        assert_eq!(replayed[key], played[key], "{key}");
    }
}

#[test]
fn progress_and_results_files_are_read_whole() {
    super::twists::check_progress(DEMOS);
    super::twists::check_results(DEMOS, "0.5.0");
}

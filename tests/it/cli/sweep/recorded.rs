//! Tests the results files of sweeps and swarms: resuming, shards and `kdrill merge`.

use std::collections::BTreeSet;
use std::io::{BufRead, BufReader};

use crate::support::sandbox::Sandbox;

const GRID: &str = "sweep outage.toml --vary producer.app.config.buffer.memory=32KiB,224KiB,x \
    --seeds 3 --metric producer.app.record-send-rate:mean";
const FIND: &str = "sweep outage.toml --find producer.app.config.buffer.memory=32KiB..1MiB:16KiB \
    --vary timeline.2.at=1200ms,2s";

/// The lines of a results file, none of which may be repeated.
fn lines(sandbox: &Sandbox, name: &str) -> BTreeSet<String> {
    let text = sandbox.read(name);
    let lines: BTreeSet<_> = text.lines().map(str::to_owned).collect();
    assert_eq!(lines.len(), text.lines().count());
    lines
}

/// Runs three shards, and returns their files' names.
fn shards(sandbox: &Sandbox, command: &str, name: &str) -> [String; 3] {
    [1, 2, 3].map(|index| {
        sandbox.run(&format!("{command} --shard {index}/3"), 0);
        format!("{name}.{index}-of-3.jsonl")
    })
}

#[test]
fn a_file_that_was_cut_anywhere_resumes_to_the_same_report() {
    for command in [GRID, FIND] {
        let sandbox = Sandbox::of("sweep");
        let whole = sandbox
            .run(&format!("{command} --format json --results whole"), 0)
            .out;
        let text = sandbox.read("whole");
        let fourth_end = text.match_indices('\n').nth(3).unwrap().0;
        for cut in [
            0,
            20,
            fourth_end - 5,
            fourth_end,
            fourth_end + 1,
            text.len(),
        ] {
            sandbox.write("cut", &text[..cut]);
            let resumed = sandbox.run(
                &format!("{command} --format json --results cut --jobs 3"),
                0,
            );
            assert_eq!(resumed.out, whole, "{cut}");
            assert!(
                sandbox
                    .read("cut")
                    .starts_with(&text[..text[..cut].rfind('\n').unwrap_or(0)])
            );
            assert_eq!(lines(&sandbox, "cut"), lines(&sandbox, "whole"), "{cut}");
        }
    }
}

#[test]
fn a_recorded_run_is_not_run_again() {
    let sandbox = Sandbox::of("sweep");
    sandbox.run(&format!("{GRID} --results r"), 0);
    sandbox.write(
        "r",
        sandbox
            .read("r")
            .replace("nothing is refused", "from the file"),
    );
    sandbox
        .run(&format!("{GRID} --results r"), 0)
        .has("9 runs are already")
        .has("from the file");
}

#[test]
fn a_killed_sweep_resumes_from_its_default_file() {
    let sandbox = Sandbox::of("sweep");
    let command = "sweep outage.toml --set scenario.duration=50ms --set timeline=[] --jobs 1";
    let command = format!("{command} --vary producer.app.config.linger.ms=1..400");
    let mut child = sandbox.command(&command).spawn().unwrap();
    let mut progress = BufReader::new(child.stderr.take().unwrap()).lines();
    assert_eq!(progress.next().unwrap().unwrap(), "100 of 400 runs");
    child.kill().unwrap();
    child.wait().unwrap();
    let files = || sandbox.path("kdrill/sweeps").read_dir().unwrap().count();
    // On a busy machine, the sweep may have finished before the kill.
    let was_killed = files() == 1;
    let resumed = sandbox.run(&command, 0).has("400 cells, seed 7, 400 runs");
    assert_eq!(resumed.err.starts_with("resuming"), was_killed);
    assert_eq!(resumed.err.contains("100 of 400"), !was_killed);
    assert_eq!(files(), 0);
}

#[test]
fn a_mismatched_or_corrupt_results_file_is_rejected_and_left_unchanged() {
    let sandbox = Sandbox::of("sweep");
    sandbox.run(&format!("{GRID} --results r"), 0);
    let text = sandbox.read("r");
    let refused = |command: &str, content: &str, message: &str| {
        sandbox.write("r", content);
        sandbox
            .run(&format!("{command} --results r"), 2)
            .has(message);
        assert_eq!(sandbox.read("r"), content);
    };
    let torn = &text[..text.len() - 5];
    refused(
        &GRID.replace("--seeds 3", "--seeds 4"),
        torn,
        "its `seeds` is 3, not 4",
    );
    refused(&GRID.replace("32KiB", "64KiB"), torn, "its `vary` is");
    refused(
        &format!("{GRID} --shard 1/2"),
        torn,
        "it is shard 1/1, not 1/2",
    );
    refused("swarm --runs 1", torn, "it is a sweep, not a swarm");
    refused(GRID, "one line of notes", "not a results file");
    refused(
        GRID,
        &text.replacen("\"format\":1", "\"format\":2", 1),
        "in results format 2",
    );
    refused(
        GRID,
        &text.replacen("\"cell\":0", "\"cell\":", 1),
        "invalid entry",
    );
    refused(
        GRID,
        &text.replacen("\"cell\":0", "\"cell\":3", 1),
        "not part of",
    );
    refused(
        GRID,
        &format!("{text}{}\n", text.lines().nth(1).unwrap()),
        "line 11: cell 0",
    );
    sandbox.write(
        "outage.toml",
        sandbox
            .read("outage.toml")
            .replace("rate = 100", "rate = 101"),
    );
    refused(GRID, torn, "the scenario's files differ");
}

#[test]
fn a_change_in_a_file_that_a_value_names_is_noticed() {
    let sandbox = Sandbox::of("sweep");
    let command = "sweep outage.toml --vary producer.app.config-file=a.properties --results r";
    sandbox.write("a.properties", "linger.ms=1\n");
    sandbox.run(command, 0).has("1/1");
    sandbox.write("a.properties", "linger.ms=2\n");
    sandbox.run(command, 2).has("the scenario's files differ");
}

#[test]
fn only_one_process_writes_to_a_file() {
    let sandbox = Sandbox::of("sweep");
    let file = std::fs::File::create(sandbox.path("r")).unwrap();
    fs4::FileExt::lock(&file).unwrap();
    sandbox
        .run(&format!("{GRID} --results r"), 4)
        .has("another kdrill process");
}

#[test]
fn merged_shards_equal_a_single_sweep_in_every_format() {
    for command in [GRID, FIND] {
        let sandbox = Sandbox::of("sweep");
        let [one, two, three] = shards(&sandbox, command, "outage");
        let merge = format!("merge {three} {one} {two}");
        for format in ["text", "csv", "json", "svg"] {
            let single = sandbox.run(&format!("{command} --format {format}"), 0);
            assert_eq!(
                sandbox.run(&format!("{merge} --format {format}"), 0).out,
                single.out
            );
        }
        sandbox.run(&format!("{merge} --results merged"), 0);
        sandbox.run(&format!("{command} --results single"), 0);
        assert_eq!(lines(&sandbox, "merged"), lines(&sandbox, "single"));
    }
}

#[test]
fn merged_shards_equal_a_single_swarm() {
    for command in ["swarm --runs 4 --seed 3", "swarm base.toml outage.toml"] {
        let sandbox = Sandbox::of("sweep");
        let files = shards(&sandbox, command, "swarm").join(" ");
        let merged = sandbox.run(&format!("merge {files}"), 0);
        let single = sandbox.run(command, 0);
        assert_eq!((merged.out, merged.err), (single.out, single.err));
    }
}

#[test]
fn a_violation_in_a_shard_fails_the_shard_and_the_merge() {
    let sandbox = Sandbox::of("sweep");
    let command = "swarm outage.toml --shard 1/1 --results r";
    sandbox.run(command, 0);
    let violated = r#""violations":[["drained","one is pending"]]"#;
    sandbox.write(
        "r",
        sandbox.read("r").replace(r#""violations":[]"#, violated),
    );
    sandbox
        .run(command, 1)
        .has("outage.toml: drained: one is pending");
    sandbox
        .run("merge r", 1)
        .has("outage.toml: BROKEN drained: one is pending");
}

#[test]
fn merge_names_missing_repeated_mismatched_and_incomplete_shards() {
    let sandbox = Sandbox::of("sweep");
    let [one, two, three] = shards(&sandbox, GRID, "outage");
    let refused = |files: &[&str], message: &str| {
        let printed = sandbox.run(&format!("merge {}", files.join(" ")), 2);
        assert_eq!(printed.has(message).out, "");
    };
    refused(&[&two], "missing shards 1/3, 3/3");
    sandbox.write("copy", sandbox.read(&two));
    refused(&[&one, &two, &three, "copy"], "repeated shard 2/3");
    sandbox.run(&format!("{GRID} --seed 8 --shard 3/3 --results seed"), 0);
    refused(&[&one, &two, "seed"], "its `seed` is 8, not 7");
    sandbox.run(&format!("{GRID} --shard 3/4 --results count"), 0);
    refused(&[&one, &two, "count"], "one of 4 shards, not 3");
    sandbox.write("relabelled", sandbox.read(&two).replace("2/3", "3/3"));
    refused(&[&one, &two, "relabelled"], "not part of shard 3/3");
    let text = sandbox.read(&three);
    sandbox.write("torn", &text[..text.len() - 5]);
    refused(&[&one, &two, "torn"], "incomplete shard 3/3");
    sandbox.write("third", &text);
    refused(&[&one, &two, "third", "-o", "third"], "also an input");
    refused(
        &[&one, &two, &three, "--format", "csv", "-o", &one],
        "names another format",
    );
}

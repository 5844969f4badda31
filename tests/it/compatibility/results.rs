//! Sweep and swarm results without a format number are format 1. They resume and merge, also
//! together with runs of another version. Files in a newer format are refused.

use super::EXTENDED;
use crate::support::sandbox::Sandbox;

/// The command that wrote the fixture `sweep.jsonl`.
pub const SWEEP: &str = "sweep outage.toml --vary producer.app.config.buffer.memory=32KiB,1MiB \
                         --seeds 2 --metric ledger.records-refused";
const OLD: &str = r#""version":"0.1.0""#;
const MIXED: &str = concat!(
    "mix runs of kdrill ",
    env!("CARGO_PKG_VERSION"),
    " and 0.1.0"
);

/// The header and the first runs of a results file.
fn first_runs(sandbox: &Sandbox, name: &str, runs: usize) -> String {
    let text = sandbox.read(name);
    text.split_inclusive('\n').take(1 + runs).collect()
}

/// Writes the runs of `sweep.jsonl` with this seed as the file `name`, which is that shard of two.
fn write_old_shard(sandbox: &Sandbox, name: &str, shard: &str, seed: &str) {
    let text = sandbox.read("sweep.jsonl").replace("1/1", shard);
    let mut lines = text.split_inclusive('\n');
    let header = lines.next().expect("a header");
    let runs: String = lines.filter(|line| line.contains(seed)).collect();
    sandbox.write(name, [header, &runs].concat());
}

#[test]
fn an_unfinished_sweep_keeps_its_runs_and_notes_the_new_ones() {
    let sandbox = Sandbox::of(EXTENDED);
    let old = first_runs(&sandbox, "sweep.jsonl", 2);
    sandbox.write("r", &old);
    let command = format!("{SWEEP} --results r --format csv");
    let resumed = sandbox.run(&command, 0).has("2 runs are already");
    assert_eq!(resumed.has(MIXED).out, sandbox.read("sweep.csv"));
    assert!(sandbox.read("r").starts_with(&old));
    assert!(!sandbox.run(&command, 0).err.contains(MIXED));
}

#[test]
fn an_unfinished_swarm_keeps_its_runs_and_notes_the_new_ones() {
    let sandbox = Sandbox::of(EXTENDED);
    let old = first_runs(&sandbox, "swarm.jsonl", 2);
    sandbox.write("r", &old);
    let resumed = sandbox.run("swarm --runs 3 --results r", 0);
    resumed.has(MIXED).has("3 runs, seeds 1 to 3");
    assert!(sandbox.read("r").starts_with(&old));
}

#[test]
fn a_sweep_resumes_from_the_default_file_that_the_old_header_names() {
    let sandbox = Sandbox::of(EXTENDED);
    let checksum = crc32fast::hash(first_runs(&sandbox, "sweep.jsonl", 0).as_bytes());
    let file = format!("kdrill/sweeps/{checksum:08x}.jsonl");
    std::fs::create_dir_all(sandbox.path("kdrill/sweeps")).unwrap();
    sandbox.write(&file, first_runs(&sandbox, "sweep.jsonl", 3));
    let resumed = sandbox.run(&format!("{SWEEP} --format csv"), 0);
    assert_eq!(
        resumed.has("3 runs are already").out,
        sandbox.read("sweep.csv")
    );
    assert!(!sandbox.path(&file).exists());
}

#[test]
fn a_torn_old_header_is_replaced() {
    let sandbox = Sandbox::of(EXTENDED);
    sandbox.write("r", &sandbox.read("sweep.jsonl")[..60]);
    let resumed = sandbox.run(&format!("{SWEEP} --results r --format csv"), 0);
    assert_eq!(resumed.out, sandbox.read("sweep.csv"));
    assert!(!resumed.err.contains(MIXED) && !sandbox.read("r").contains(OLD));
    assert_eq!(sandbox.run("merge r --format csv", 0).out, resumed.out);
}

#[test]
fn shards_of_both_versions_merge_with_a_note_under_the_older_one() {
    let sandbox = Sandbox::of(EXTENDED);
    write_old_shard(&sandbox, "old-1", "1/2", r#""seed":7"#);
    write_old_shard(&sandbox, "old-2", "2/2", r#""seed":8"#);
    sandbox.run(&format!("{SWEEP} --shard 2/2 --results new-2"), 0);
    for (second, is_mixed) in [("old-2", false), ("new-2", true)] {
        let all = format!("{second}.all");
        let merged = sandbox.run(
            &format!("merge {second} old-1 --format csv --results {all}"),
            0,
        );
        assert_eq!(merged.out, sandbox.read("sweep.csv"));
        assert_eq!(merged.err.contains(MIXED), is_mixed);
        assert!(sandbox.read(&all).contains(OLD));
    }
}

#[test]
fn a_later_version_in_the_same_format_is_read_and_ordered_by_its_numbers() {
    let sandbox = Sandbox::of(EXTENDED);
    for (name, shard, seed, version) in [("a", "1/2", 7, "0.100.0"), ("b", "2/2", 8, "0.8.0")] {
        write_old_shard(&sandbox, name, shard, &format!(r#""seed":{seed}"#));
        sandbox.write(name, sandbox.read(name).replace("0.1.0", version));
    }
    let merged = sandbox.run("merge a b --format csv --results all", 0);
    let merged = merged.has("mix runs of kdrill 0.100.0 and 0.8.0");
    assert_eq!(merged.out, sandbox.read("sweep.csv"));
    assert!(sandbox.read("all").contains(r#""version":"0.8.0""#));
}

#[test]
fn a_newer_format_is_refused_whatever_its_header_holds() {
    let sandbox = Sandbox::of(EXTENDED);
    let text = "{\"kdrill\":\"sweep\",\"version\":\"9.0.0\",\"format\":2,\"part\":[1,1]}\n";
    sandbox.write("r", text);
    for command in ["merge r", &format!("{SWEEP} --results r")] {
        sandbox
            .run(command, 2)
            .has("written by kdrill 9.0.0 in results format 2")
            .has("upgrade kdrill");
    }
    assert_eq!(sandbox.read("r"), text);
}

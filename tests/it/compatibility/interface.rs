//! The names that users rely on still exist: subcommands, flags and their values, JSON fields, CSV
//! columns, metrics, and the keys of scenarios and settings.
//!
//! `tests/fixtures/interface.txt` lists them, apart from those whose removal has an upgrade step in
//! the changelog. After a release,
//! `KDRILL_RELEASED_BINARY=PATH cargo test --test it released_flags` writes that list again.

use std::collections::BTreeSet;
use std::ffi::OsStr;
use std::process::Command;

use super::{CONTROLS, DEMOS, EXTENDED, FIRST, LIMITS, PACED, TWISTS, VARIANTS, fields};
use crate::support::sandbox::fixtures;

/// Commands that together print every name, each with the folder of its inputs.
const REPORTS: &[(&str, &str)] = &[
    (EXTENDED, "alerts builtin down.toml --format json"),
    (LIMITS, "config schema"),
    (LIMITS, "diff limits.toml saved.toml --format json"),
    (TWISTS, "explain duplicates --format json"),
    (LIMITS, "explain BufferExhaustedException --format json"),
    (FIRST, "keys a b --grow 9 --format json"),
    (FIRST, "keys a --format csv"),
    (EXTENDED, "merge sweep.jsonl --format csv"),
    (EXTENDED, "merge search.jsonl --format csv"),
    (PACED, "merge sweep.jsonl --format json"),
    (LIMITS, "merge summary.jsonl --format json"),
    (LIMITS, "merge search.jsonl --format json"),
    (
        VARIANTS,
        "rehearse failed-checkouts --seed 1 \
         --script last-attempt.txt --mode operator --format json",
    ),
    (
        LIMITS,
        "rehearse slow-acks --variant 3 --script last-attempt.txt --mode operator --format json",
    ),
    (
        CONTROLS,
        "rehearse slow-acks --variant 4 --twist team-away \
         --script last-attempt.txt --mode operator --format json",
    ),
    (FIRST, "run two-addresses --until 5s --format json"),
    (FIRST, "run zombie --trace -"),
    (
        FIRST,
        "run readers --until 2s --metric * --format openmetrics",
    ),
    (FIRST, "run scenario.toml --until 1s --format csv"),
    (EXTENDED, "run saved.toml --format json"),
    (EXTENDED, "run imported.toml --until 2s --format json"),
    (EXTENDED, "run saved.toml --trace -"),
    (EXTENDED, "run down.toml --until 60s --trace -"),
    (
        EXTENDED,
        "run saved.toml --until 2s --metric * --format openmetrics",
    ),
    (VARIANTS, "run saved.toml --format json"),
    (TWISTS, "run saved.toml --format json"),
    (DEMOS, "run settlement-after --format json"),
    (
        LIMITS,
        "run saved.toml --until 2s --metric * --format openmetrics",
    ),
    (LIMITS, "run zombie --format json"),
    (CONTROLS, "run saved.toml --format json"),
    (EXTENDED, "runbook down.md down.toml --format json"),
    (LIMITS, "schema"),
];

fn output(binary: &OsStr, folder: &str, line: &str) -> String {
    let output = Command::new(binary)
        .args(line.split(' '))
        .current_dir(fixtures(folder))
        .output()
        .expect("it runs");
    assert!(!output.stdout.is_empty(), "{line}: {output:?}");
    String::from_utf8(output.stdout).expect("UTF-8")
}

/// Every subcommand with its flags and their values, which the completion script lists.
fn command_line(binary: &OsStr) -> BTreeSet<String> {
    let mut found = BTreeSet::new();
    let script = output(binary, FIRST, "completions bash");
    let mut command = "";
    for line in script.lines().map(str::trim) {
        if line.starts_with("kdrill") {
            command = line
                .trim_end_matches(')')
                .rsplit("__")
                .next()
                .unwrap_or(line);
        }
        if line.starts_with("opts=") || line.contains("compgen -W") {
            let words = line
                .split('"')
                .nth(1)
                .unwrap_or_default()
                .split_whitespace();
            found.extend(
                words
                    .filter(|word| !word.contains(['$', '<', '[']))
                    .map(|word| format!("cli {command} {word}")),
            );
        }
    }
    found
}

fn interface(binary: &OsStr) -> BTreeSet<String> {
    let mut found = command_line(binary);
    for &(folder, line) in REPORTS {
        let text = output(binary, folder, line);
        let name = line.split(' ').next().unwrap_or_default();
        if line.ends_with("csv") {
            found.extend(text.lines().next().map(|header| format!("csv {header}")));
        } else if line.ends_with("openmetrics") {
            found.extend(
                text.lines()
                    .filter_map(|it| it.strip_prefix("# TYPE "))
                    .map(|it| format!("metric {it}")),
            );
        } else {
            for value in serde_json::Deserializer::from_str(&text).into_iter() {
                fields(name, &value.expect("JSON"), &mut found);
            }
        }
    }
    // Only the schemas' keys are interface; the values that differ in a diff are results.
    found.retain(|it| match it.split('.').next() {
        Some("schema" | "config") => it.ends_with(".description"),
        Some("diff") => it.matches('.').count() <= 2,
        _ => true,
    });
    // A scenario chooses the names of its clients and topics.
    let chosen = regex::Regex::new(
        r"^(run\.(ledger\.)?(producers|record_latency|topics|consumers|transactions|keys))\.[^.]+",
    )
    .expect("a pattern");
    let names = found
        .iter()
        .map(|it| chosen.replace(it, "$1.*").into_owned());
    names.collect()
}

#[test]
fn released_flags_report_fields_and_metric_names_still_exist() {
    let path = fixtures("interface.txt");
    if let Some(released) = std::env::var_os("KDRILL_RELEASED_BINARY") {
        let lines = Vec::from_iter(interface(&released));
        std::fs::write(&path, lines.join("\n") + "\n").unwrap();
    }
    let released = std::fs::read_to_string(path).unwrap();
    let current = interface(env!("CARGO_BIN_EXE_kdrill").as_ref());
    let missing: Vec<_> = released
        .lines()
        .filter(|it| !current.contains(*it))
        .collect();
    assert!(missing.is_empty(), "{missing:#?}");
}

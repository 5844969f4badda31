//! Checks the repository's conventions: module layers and import cycles, file and line lengths,
//! banned words, packed statements, test tiers, module headers, and the opening question of each
//! scenario.

#![expect(
    clippy::unwrap_used,
    reason = "a file that cannot be read fails the test"
)]

#[path = "tidy/cycles.rs"]
mod cycles;
#[path = "tidy/packing.rs"]
mod packing;
#[path = "tidy/tiers.rs"]
mod tiers;
#[path = "tidy/tui.rs"]
mod tui;

use std::collections::{BTreeMap, BTreeSet};
use std::fs;
use std::path::{Path, PathBuf};

/// Items that the `sim` and `kafka` layers must not use.
const FENCED: &[&str] = &[
    "std::fs",
    "std::thread",
    "std::env",
    "std::net",
    "std::process",
    "Instant",
    "SystemTime",
    "tokio",
    "ratatui",
    "crossterm",
    "serde",
    "toml::",
];
/// The maximum lines of a source file, without blanks and comments.
const FILE_LINES_MAX: usize = 560;
/// The maximum characters of a line. Lines with a string literal are exempt.
const LINE_CHARS_MAX: usize = 100;
/// Banned words, each with the advice to print.
const BANNED: &[(&str, &str)] = &[
    (
        "todo!",
        "build it, or say in docs/fidelity.md that it is absent",
    ),
    ("unimplemented!", "build it"),
    ("#[allow(", "use #[expect(…, reason)]"),
    ("FIXME", "mend it"),
    ("thread_rng", "draw from a named stream"),
];

fn root() -> PathBuf {
    PathBuf::from(env!("CARGO_MANIFEST_DIR"))
}

fn files(folder: &Path, ending: &str) -> Vec<PathBuf> {
    let mut found = Vec::new();
    for entry in fs::read_dir(folder).unwrap() {
        let path = entry.unwrap().path();
        if path.is_dir() {
            found.extend(files(&path, ending));
        } else if path.extension().is_some_and(|e| e == ending) {
            found.push(path);
        }
    }
    found.sort();
    found
}

fn report(problems: &[String]) {
    assert!(
        problems.is_empty(),
        "{} problems:\n{}",
        problems.len(),
        problems.join("\n")
    );
}

fn lines(path: &Path) -> Vec<(usize, String)> {
    let text = fs::read_to_string(path).unwrap();
    text.lines()
        .enumerate()
        .map(|(place, line)| (place + 1, line.to_string()))
        .collect()
}

/// The modules directly under `folder`, each with the siblings that it imports through `prefix`.
fn imports(folder: &str, prefix: &str) -> BTreeMap<String, BTreeSet<String>> {
    let folder = root().join(folder);
    let path_pattern = regex::Regex::new(&format!(r"{prefix}(?:(\w+)|\{{([^}}]*))")).unwrap();
    let mut imports = BTreeMap::<String, BTreeSet<String>>::new();
    for path in files(&folder, "rs") {
        let relative = path.strip_prefix(&folder).unwrap().with_extension("");
        let module = relative.iter().next().unwrap().to_str().unwrap();
        let text = fs::read_to_string(&path).unwrap();
        let code: String = text
            .lines()
            .filter(|line| !line.trim_start().starts_with("//"))
            .collect();
        let used = imports.entry(module.to_owned()).or_default();
        for found in path_pattern.captures_iter(&code) {
            let names = found.get(1).or(found.get(2)).unwrap().as_str().split(',');
            used.extend(names.map(|name| name.split("::").next().unwrap().trim().to_owned()));
        }
        used.retain(|name| name != module && !name.is_empty());
    }
    imports
}

#[test]
fn the_documented_layers_match_the_imports_and_have_no_cycle() {
    let page = fs::read_to_string(root().join("docs/dev/architecture.md")).unwrap();
    let section = page
        .split("\n## ")
        .find(|it| it.starts_with("Layers"))
        .unwrap();
    let mut documented = BTreeMap::new();
    for row in section.lines().filter(|line| line.starts_with("| `")) {
        let cells: Vec<_> = row
            .split('|')
            .map(|cell| cell.trim_matches([' ', '`']))
            .collect();
        let used: BTreeSet<_> = cells[3].split_terminator(", ").map(str::to_owned).collect();
        for name in &used {
            assert!(
                documented.contains_key(name),
                "{} imports {name}, which is not an earlier row",
                cells[1]
            );
        }
        documented.insert(cells[1].to_owned(), used);
    }
    let mut actual = imports("src", "crate::");
    actual.retain(|module, _| module != "lib" && module != "bin");
    assert_eq!(actual, documented, "update docs/dev/architecture.md");
}

#[test]
fn only_the_simulation_imports_the_actors() {
    let mut problems = Vec::new();
    for (module, used) in imports("src/sim", "crate::sim::") {
        for actor in ["producer", "consumer", "cluster", "simulation"] {
            if used.contains(actor) && module != "simulation" && module != "tests" {
                problems.push(format!("sim::{module} imports sim::{actor}"));
            }
        }
    }
    report(&problems);
}

#[test]
fn sim_and_kafka_use_no_file_thread_clock_or_terminal_apis() {
    let mut problems = Vec::new();
    for layer in ["sim", "kafka"] {
        for path in files(&root().join("src").join(layer), "rs") {
            for (number, line) in lines(&path) {
                let code = line.split("//").next().unwrap_or("");
                for word in FENCED.iter().filter(|word| code.contains(**word)) {
                    problems.push(format!("{}:{number}: {word}", path.display()));
                }
            }
        }
    }
    report(&problems);
}

#[test]
fn source_files_and_lines_stay_within_their_length_limits() {
    let mut problems = Vec::new();
    for path in files(&root().join("src"), "rs") {
        let lines = lines(&path);
        let is_code = |line: &str| !line.is_empty() && !line.starts_with("//");
        let code = lines.iter().filter(|(_, it)| is_code(it.trim())).count();
        if code > FILE_LINES_MAX {
            problems.push(format!("{}: {code} lines of code", path.display()));
        }
        for (number, line) in lines {
            let is_literal = line.contains('"');
            if line.chars().count() > LINE_CHARS_MAX && !is_literal {
                problems.push(format!("{}:{number}: over 100 characters", path.display()));
            }
        }
    }
    report(&problems);
}

#[test]
fn source_files_contain_no_banned_words() {
    let mut problems = Vec::new();
    for folder in ["src", "benches"] {
        for path in files(&root().join(folder), "rs") {
            for (number, line) in lines(&path) {
                for (word, instead) in BANNED.iter().filter(|(word, _)| line.contains(word)) {
                    problems.push(format!("{}:{number}: {word}: {instead}", path.display()));
                }
            }
        }
    }
    report(&problems);
}

#[test]
fn only_hot_loops_compile_their_own_sort() {
    let allowed = [
        "compact/sort.rs",
        "kafka/rdkafka_window.rs",
        "sim/cluster/broker/fetch_session.rs",
        "sim/runtime/queue/wheel.rs",
        "sim/workload/tally.rs",
    ];
    let sort = regex::Regex::new(r"\.sort(_unstable)?(_by|_by_key|_by_cached_key)?\(").unwrap();
    let mut problems = Vec::new();
    for path in files(&root().join("src"), "rs") {
        let is_test = path
            .iter()
            .any(|part| part == "tests" || part == "tests.rs");
        if is_test || allowed.iter().any(|file| path.ends_with(file)) {
            continue;
        }
        let lines = lines(&path).into_iter();
        for (number, line) in lines.take_while(|(_, line)| line != "mod tests {") {
            if sort.is_match(&line) {
                problems.push(format!("{}:{number}: use compact::Sort", path.display()));
            }
        }
    }
    report(&problems);
}

#[test]
fn every_module_says_what_it_is_for() {
    let undocumented: Vec<_> = files(&root().join("src"), "rs")
        .into_iter()
        .filter(|path| !fs::read_to_string(path).unwrap().starts_with("//!"))
        .map(|path| path.display().to_string())
        .collect();
    report(&undocumented);
}

#[test]
fn every_scenario_opens_with_the_question_that_it_answers() {
    let mut problems = Vec::new();
    for path in files(&root().join("scenarios"), "toml") {
        let text = fs::read_to_string(&path).unwrap();
        let first = text.lines().next().unwrap_or("");
        if !first.starts_with("# ") || !first.ends_with('?') {
            problems.push(format!("{}: {first}", path.display()));
        }
    }
    report(&problems);
}

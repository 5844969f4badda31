//! Live code never uses a released adapter, which is anything that a `compat.rs` defines.
//!
//! This reads names, not types, so it misses a method whose name live code also defines.
//! `.ci/compat` covers those: it compiles the crate without the adapters.

use std::collections::BTreeSet;
use std::fs;
use std::path::Path;
use std::sync::LazyLock;

use regex::{Regex, RegexBuilder};

use super::{files, report, root};

/// Compiles a pattern with ASCII words, so that the regex crate can use a DFA.
fn ascii_regex(pattern: &str) -> Regex {
    let pattern = pattern
        .replace(r"\b", r"(?-u:\b)")
        .replace(r"\w", "[[:word:]]");
    let mut builder = RegexBuilder::new(&pattern);
    builder.dfa_size_limit(64 << 20).build().unwrap()
}

/// The code of a file without comments, string literals, re-exports and unit tests.
fn code(text: &str) -> String {
    const PATTERN: &str =
        r#"(?s)//[^\n]*|'\\?"'|"(?:\\.|[^"\\])*"|\bpub use [^;]*;|\nmod tests \{.*"#;
    static IGNORED: LazyLock<Regex> = LazyLock::new(|| ascii_regex(PATTERN));
    IGNORED.replace_all(text, " ").into()
}

fn captures(pattern: &str, code: &str) -> BTreeSet<String> {
    let pattern = ascii_regex(pattern);
    let found = pattern.captures_iter(code);
    found.map(|it| it[1].to_owned()).collect()
}

/// The uses of adapters, given the code of each file.
fn uses(sources: &[(&Path, String)]) -> Vec<String> {
    const ITEM: &str = r"\b(?:fn|struct|enum|type|trait|mod) (\w+)";
    // Fields, variants, variables and parameters can have the name of an adapter too.
    const OTHER: &str = r"(?m)(?:^\s*|[(|,] ?|let |mut |pub |\) )(\w+)(?:[,|(]|: | =| \{)";
    let (adapters, live): (Vec<_>, Vec<_>) =
        sources.iter().partition(|it| it.0.ends_with("compat.rs"));
    let all: String = live.iter().map(|it| it.1.as_str()).collect();
    let items = captures(ITEM, &all);
    let others = captures(OTHER, &all);
    let mut patterns = vec![r"\bcompat::".to_owned()];
    for (path, code) in adapters {
        let module = path.iter().rev().nth(1).unwrap().to_str().unwrap();
        for name in captures(r"(?m)^pub(?:\(crate\))? (?:const )?\w+ (\w+)", code) {
            patterns.push(format!(r"\b{module}::(?:\{{[^}}]*\b)?{name}[^\w:]"));
        }
        for name in captures(&format!(r"pub(?:\(crate\))? (?:const )?{ITEM}"), code) {
            if name.starts_with(char::is_lowercase) && !items.contains(&name) {
                patterns.push(format!(r"(?:\.|::){name}\("));
            } else if !items.contains(&name) && !others.contains(&name) {
                patterns.push(format!(r"\b{name}\b"));
            }
        }
    }
    let adapter = ascii_regex(&patterns.join("|"));
    let mut problems = Vec::new();
    for (path, code) in live {
        let found = adapter.find_iter(code);
        problems.extend(found.map(|it| format!("{}: {}", path.display(), it.as_str())));
    }
    problems
}

#[test]
fn live_code_uses_no_released_adapter() {
    let mut paths = files(&root().join("src"), "rs");
    paths.retain(|path| {
        let mut parts = path.strip_prefix(root()).unwrap().iter();
        !parts.any(|it| it == "tests" || it == "tests.rs" || it == "testing.rs")
    });
    let read = |path: &Path| code(&fs::read_to_string(path).unwrap());
    let sources: Vec<_> = paths.iter().map(|it| (it.as_path(), read(it))).collect();
    report(&uses(&sources));
}

#[test]
fn an_adapter_is_found_by_its_path_or_its_name() {
    let adapter = "pub fn run() {}\npub struct Old;\nimpl New {\n    pub fn legacy(&self) {}\n}";
    for (live, count) in [
        ("mod compat; pub use compat::{Old, run}; fn run() {}", 0),
        ("// shop::run()\nfn f() { g(\"Old\") }", 0),
        ("use super::compat::helper;", 1),
        ("use crate::shop::{New, run}; fn run() {}", 1),
        ("fn f() -> Old;", 1),
        ("fn f() { NEW.legacy() }", 1),
    ] {
        let sources = [
            (Path::new("src/shop/compat.rs"), code(adapter)),
            (Path::new("src/shop.rs"), code(live)),
        ];
        assert_eq!(uses(&sources).len(), count, "{live}");
    }
}

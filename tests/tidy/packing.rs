//! Statements are not packed to save lines.

use std::fs;

use regex::Regex;

use super::{files, report, root};

/// Whether `code` starts with the rest of a tuple whose closing parenthesis ends the statement.
fn is_whole_statement(code: &str) -> bool {
    let mut depth = 1;
    for (index, byte) in code.bytes().enumerate() {
        depth += i32::from(byte == b'(') - i32::from(byte == b')');
        if depth == 0 {
            return code[index..].starts_with(");");
        }
    }
    false
}

/// Finds tuples that exist only to be destructured, and parentheses around a plain receiver.
struct Patterns {
    tuple: Regex,
    receiver: Regex,
}

impl Patterns {
    fn new() -> Self {
        let tuple = r"(?m-u)^ *(?:let )?\([\w .*\[\]]+(?:, [\w .*\[\]]+)+\) =\s+\(";
        let receiver = r"(?m-u)(?:^ *|= |[(&])\(\w+(?:\.\w+(?:\(\))?)+\)\s*\.[a-z]";
        Self {
            tuple: Regex::new(tuple).unwrap(),
            receiver: Regex::new(receiver).unwrap(),
        }
    }

    fn find<'a>(&self, code: &'a str) -> Vec<&'a str> {
        let tuples = self.tuple.find_iter(code);
        tuples
            .filter(|found| is_whole_statement(&code[found.end()..]))
            .chain(self.receiver.find_iter(code))
            .map(|found| found.as_str().trim())
            .collect()
    }
}

#[test]
fn no_statement_packs_a_tuple_or_parenthesizes_a_plain_receiver() {
    let patterns = Patterns::new();
    let mut problems = Vec::new();
    for folder in ["src", "benches", "tests/it", "tests/conformance"] {
        for path in files(&root().join(folder), "rs") {
            let code = fs::read_to_string(&path).unwrap();
            let found = patterns.find(&code).into_iter();
            problems.extend(found.map(|it| format!("{}: {it}", path.display())));
        }
    }
    report(&problems);
}

#[test]
fn packed_statements_are_found_and_destructured_results_are_not() {
    let patterns = Patterns::new();
    for (code, count) in [
        ("let (a, mut b) = (f(x), y);", 1),
        ("(self.a, self.b) =\n    (x, y);", 1),
        ("let (a, b) = (x + 1).split();", 0),
        ("let (a, b) = f(x);", 0),
        ("(overrides.set).extend(more);", 1),
        ("let n = (self.all.iter()).count();", 1),
        ("let n = (self.callback)(x).len() + f(a.b).len();", 0),
    ] {
        assert_eq!(patterns.find(code).len(), count, "{code}");
    }
}

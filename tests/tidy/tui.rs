//! The modules directly under `src/tui` import each other without a cycle.

use std::collections::{BTreeMap, BTreeSet};

use super::{files, imports, lines, report, root};

/// Each live module with the siblings that it imports.
fn graph() -> BTreeMap<String, BTreeSet<String>> {
    let mut graph = imports("src/tui", "crate::tui::");
    graph.retain(|module, _| module != "mod" && module != "compat");
    let modules: BTreeSet<_> = graph.keys().cloned().collect();
    for used in graph.values_mut() {
        used.retain(|name| modules.contains(name));
    }
    graph
}

#[test]
fn the_modules_of_the_dashboard_have_no_cycle() {
    let mut rest = graph();
    loop {
        // A module is in no cycle if it imports none of the rest, or if none of them imports it.
        let before = rest.clone();
        rest.retain(|module, used| {
            used.iter().any(|name| before.contains_key(name))
                && before.values().any(|used| used.contains(module))
        });
        if rest.len() == before.len() {
            break;
        }
    }
    assert!(rest.is_empty(), "a cycle among {:?}", rest.keys());
}

#[test]
fn the_view_state_is_plain_data() {
    let graph = graph();
    assert_eq!(
        Vec::from_iter(&graph["view"]),
        ["console", "dialog", "msg", "pane", "preset"]
    );
    assert_eq!(Vec::from_iter(&graph["console"]), ["msg", "output", "text"]);
    assert_eq!(
        Vec::from_iter(&graph["dialog"]),
        ["key", "line_edit", "msg"]
    );
}

/// [`graph`] sees only imports of the form `crate::tui::MODULE`.
#[test]
fn the_modules_of_the_dashboard_import_their_siblings_by_full_path() {
    let folder = root().join("src/tui");
    let reexport = regex::Regex::new(r"crate::tui::(\{[^}]*\b)?[A-Z]").unwrap();
    let mut problems = Vec::new();
    for path in files(&folder, "rs") {
        if path.ends_with("compat.rs") {
            continue;
        }
        let depth = path.strip_prefix(&folder).unwrap().iter().count();
        let is_folder = depth > 1 && path.ends_with("mod.rs");
        let relative = "super::".repeat(depth - usize::from(is_folder));
        let lines = lines(&path).into_iter();
        for (number, line) in lines.take_while(|(_, line)| line != "mod tests {") {
            if line.contains(&relative) || reexport.is_match(&line) {
                problems.push(format!("{}:{number}: {line}", path.display()));
            }
        }
    }
    report(&problems);
}

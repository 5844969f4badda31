//! Checks the structure of `src/tui`: no import cycle, and one way to change the model.

use super::cycles::{PARENT, cycles, graph};
use super::{files, lines, report, root};

#[test]
fn the_modules_of_the_dashboard_have_no_cycle() {
    let mut graph = graph("tui", 2);
    // These folders are one module each, whose files share their parent's types.
    let whole = |name: &str| match name.split_once("::") {
        Some((folder @ ("layout" | "panel" | "run" | "scene" | "widget"), _)) => folder.to_owned(),
        _ => name.to_owned(),
    };
    graph.retain(|module, _| module != PARENT);
    for (module, used) in std::mem::take(&mut graph) {
        let module = whole(&module);
        let used = used.iter().map(|name| whole(name));
        let used: Vec<_> = used.filter(|name| *name != module).collect();
        graph.entry(module).or_default().extend(used);
    }
    report(&cycles(&graph));
}

#[test]
fn each_layer_imports_only_those_below_it() {
    let layers = [
        "state", "layout", "scene", "panel", "render", "run", "frontend",
    ];
    let mut problems = Vec::new();
    for (module, used) in graph("tui", 1) {
        let name = if module == "style" {
            "state"
        } else {
            module.as_str()
        };
        let above: Vec<_> = layers
            .into_iter()
            .skip_while(|it| *it != name)
            .skip(1)
            .collect();
        let upward = used.iter().filter(|it| above.contains(&it.as_str()));
        problems.extend(upward.map(|it| format!("{module} imports {it}")));
    }
    report(&problems);
}

/// The compiler cannot check this, because drawing reads the fields of `Model` directly.
#[test]
fn only_update_changes_the_model() {
    let change = regex::Regex::new(
        r"(?x) \bmodel (\.\w+|\[[^\]]*\])+
          ( \ [-+|&]?=\  | \.(take|take_if|clear|set|paste|as_mut|push|insert)\( )
        | &mut\ [\w.]*\bmodel\.",
    )
    .unwrap();
    assert!(change.is_match("run.model.playback.pace.speed = speed;"));
    assert!(!change.is_match("run.model.layer == Layer::None"));
    let mut problems = Vec::new();
    for path in files(&root().join("src"), "rs") {
        if path.starts_with(root().join("src/tui/state")) || path.ends_with("tests.rs") {
            continue;
        }
        let lines = lines(&path).into_iter();
        for (number, line) in lines.take_while(|(_, line)| line != "mod tests {") {
            if change.is_match(&line) {
                problems.push(format!("{}:{number}: send a message", path.display()));
            }
        }
    }
    report(&problems);
}

//! Finds import cycles among the modules of a folder, and checks `insight` and `app` for them.
//!
//! Every path in the code is resolved as the compiler would, through `super`, nested `use` lists,
//! renames, globs and re-exports. Unit tests are left out. A method call names no path, so it is
//! seen only through the import of its type.

use std::collections::{BTreeMap, BTreeSet};
use std::fs;
use std::sync::LazyLock;

use regex::Regex;

use super::{files, report, root};

/// The imports of each module. Names are relative to the folder, as in `state::model`.
pub(super) type Graph = BTreeMap<String, BTreeSet<String>>;

/// The name of the folder's own module in a [`Graph`], such as `src/insight.rs`.
pub(super) const PARENT: &str = "self";

/// The segments of a path. Those of a module start below `crate`.
type Segments = Vec<String>;

/// The paths that one module mentions, as written.
#[derive(Default)]
struct Module {
    /// The names that `use` brings into scope.
    aliases: BTreeMap<String, Segments>,
    globs: Vec<Segments>,
    /// The paths in `pub use` and `pub(…) use`.
    reexports: Vec<Segments>,
    /// All other paths.
    paths: Vec<Segments>,
}

struct Modules(BTreeMap<Segments, Module>);

fn segments(path: &str) -> Segments {
    let parts = path.split("::").map(str::trim);
    parts.map(str::to_owned).collect()
}

/// Expands a `use` tree: `a::{b, c::{d as e}}` becomes `a::b` and `a::c::d as e`.
fn flatten(tree: &str) -> Vec<String> {
    static INNERMOST: LazyLock<Regex> = LazyLock::new(|| pattern(r"([\w:]*)\{([^{}]*)\}"));
    let entries = |list: &str| -> Vec<String> {
        let entries = list.split(',').map(|entry| entry.trim().to_owned());
        entries.filter(|entry| !entry.is_empty()).collect()
    };
    let Some(list) = INNERMOST.captures(tree) else {
        return entries(tree);
    };
    let separated = format!(",{}", &list[1]);
    let expanded = list[1].to_owned() + &entries(&list[2]).join(&separated);
    flatten(&INNERMOST.replace(tree, expanded))
}

fn pattern(text: &str) -> Regex {
    Regex::new(text).unwrap()
}

impl Module {
    fn parse(code: &str) -> Self {
        static USE: LazyLock<Regex> =
            LazyLock::new(|| pattern(r"(?m)^ *(pub(?:\([^)]*\))? )?use ([^;]*);"));
        static PATH: LazyLock<Regex> = LazyLock::new(|| pattern(r"\w+(?:::\w+)+"));
        let mut module = Self::default();
        for declaration in USE.captures_iter(code) {
            for entry in flatten(&declaration[2]) {
                let (path, alias) = entry.split_once(" as ").unwrap_or((&entry, ""));
                let path = path.trim_end_matches("::self");
                let written = segments(path.trim_end_matches("::*"));
                if path.ends_with("::*") {
                    module.globs.push(written.clone());
                } else if alias.is_empty() {
                    let name = written.last().unwrap().clone();
                    module.aliases.insert(name, written.clone());
                } else {
                    module.aliases.insert(alias.to_owned(), written.clone());
                }
                match declaration.get(1) {
                    Some(_) => module.reexports.push(written),
                    None => module.paths.push(written),
                }
            }
        }
        let rest = USE.replace_all(code, "");
        let inline = PATH.find_iter(&rest).map(|path| segments(path.as_str()));
        module.paths.extend(inline);
        module
    }
}

impl Modules {
    /// Adds the module with this source text, and the modules that it defines inline.
    fn add(&mut self, name: &[String], text: &str) {
        static IGNORED: LazyLock<Regex> = LazyLock::new(|| {
            pattern(r##"(?s)//[^\n]*|'\\?"'|r#".*?"#|"(?:\\.|[^"\\])*"|\(in [\w:]+\)"##)
        });
        static INLINE: LazyLock<Regex> =
            LazyLock::new(|| pattern(r"(?ms)^(?:pub\S* )?mod (\w+) \{$(.*?)^\}"));
        if name.iter().any(|segment| segment == "tests") {
            return;
        }
        let code = IGNORED.replace_all(text, "");
        for inline in INLINE.captures_iter(&code) {
            let child = [name, &[inline[1].to_owned()]].concat();
            self.add(&child, &inline[2].replace("\n    ", "\n"));
        }
        let module = Module::parse(&INLINE.replace_all(&code, ""));
        self.0.insert(name.to_vec(), module);
    }

    /// The modules in which `path`, written in `scope`, may end. Globs can make that several.
    /// `hops` bounds the aliases that are followed, since `use a::a;` refers to itself.
    fn resolve(&self, scope: &[String], path: &[String], hops: u8) -> Vec<Segments> {
        let Some((first, rest)) = path.split_first() else {
            return vec![scope.to_vec()];
        };
        let child = [scope, &path[..1]].concat();
        match first.as_str() {
            "crate" => return self.resolve(&[], rest, hops),
            "self" => return self.resolve(scope, rest, hops),
            "super" => return self.resolve(&scope[..scope.len() - 1], rest, hops),
            _ if self.0.keys().any(|name| name.starts_with(&child)) => {
                return self.resolve(&child, rest, hops);
            }
            _ => {}
        }
        let (Some(module), Some(hops)) = (self.0.get(scope), hops.checked_sub(1)) else {
            return Vec::new();
        };
        if let Some(alias) = module.aliases.get(first) {
            return self.resolve(scope, &[alias, rest].concat(), hops);
        }
        let mut found = vec![scope.to_vec()];
        for glob in module.globs.iter().filter(|glob| glob[0] != *first) {
            found.extend(self.resolve(scope, &[glob, path].concat(), hops));
        }
        found
    }

    fn graph(&self, folder: &[String], depth: usize) -> Graph {
        let node = |module: &[String]| match module.strip_prefix(folder)? {
            [] => Some(PARENT.to_owned()),
            below => Some(below[..depth.min(below.len())].join("::")),
        };
        let mut graph = Graph::new();
        for (name, module) in &self.0 {
            // The re-exports of a module above `depth` count for whoever imports through them.
            let is_above = name.len() < folder.len() + depth;
            let reexports = module.reexports.iter().filter(|_| !is_above);
            let paths = module.paths.iter().chain(reexports);
            let targets = paths.flat_map(|path| self.resolve(name, path, 6));
            let from = node(name).unwrap();
            let used = graph.entry(from.clone()).or_default();
            used.extend(targets.filter_map(|target| node(&target)));
            used.remove(&from);
        }
        graph
    }
}

/// The imports among the modules `depth` levels below `src/FOLDER`, each with its own submodules.
/// The modules above that depth, including [`PARENT`], stand for their own file only.
pub(super) fn graph(folder: &str, depth: usize) -> Graph {
    let source = root().join("src");
    let mut paths = files(&source.join(folder), "rs");
    paths.push(source.join(folder).with_extension("rs"));
    let mut modules = Modules(BTreeMap::new());
    for path in paths {
        let relative = path.strip_prefix(&source).unwrap().with_extension("");
        let name: Segments = relative
            .iter()
            .map(|segment| segment.to_str().unwrap().to_owned())
            .collect();
        modules.add(&name, &fs::read_to_string(&path).unwrap());
    }
    modules.graph(&segments(&folder.replace('/', "::")), depth)
}

/// Every import that is part of a cycle, as `a imports b`. Modules without an entry are ignored.
pub(super) fn cycles(graph: &Graph) -> Vec<String> {
    let reaches = |from: &String, to: &String| {
        let mut seen = BTreeSet::new();
        let mut pending = vec![from];
        while let Some(module) = pending.pop() {
            let used = graph.get(module).into_iter().flatten();
            pending.extend(used.filter(|&name| seen.insert(name)));
        }
        seen.contains(to)
    };
    let mut problems = Vec::new();
    for (module, used) in graph {
        for name in used.iter().filter(|name| reaches(name, module)) {
            problems.push(format!("{module} imports {name}"));
        }
    }
    problems
}

#[test]
fn a_stage_of_insight_imports_only_earlier_ones() {
    // A part that imports `Insight` can read every other part that `Insight` holds.
    let order = [
        "observation",
        "measurement",
        "verdict",
        PARENT,
        "comparison",
        "diagnosis",
        "run_summary",
    ];
    let graph = graph("insight", 1);
    let mut problems = Vec::new();
    for (position, &stage) in order.iter().enumerate().filter(|(_, it)| **it != PARENT) {
        let used = graph[stage].iter();
        let later = used.filter(|it| !order[..position].contains(&it.as_str()));
        problems.extend(later.map(|it| format!("{stage} imports {it}")));
    }
    report(&problems);
}

#[test]
fn the_parts_of_insight_have_no_cycle() {
    let mut graph = graph("insight", 2);
    graph.retain(|part, _| part.contains("::"));
    report(&cycles(&graph));
}

#[test]
fn the_subcommands_have_no_cycle() {
    report(&cycles(&graph("app", 1)));
}

#[test]
fn a_cycle_is_found_however_the_import_is_written() {
    let cycles_with = |code: &str, depth| {
        let mut modules = Modules(BTreeMap::new());
        for (name, text) in [
            ("top", "pub use a::x as old;\npub use a::x::Item;"),
            ("top::a", "pub use x::*;"),
            ("top::a::x", "use crate::top::b::y::Other;"),
            ("top::b", ""),
            ("top::b::y", code),
        ] {
            modules.add(&segments(name), text);
        }
        cycles(&modules.graph(&segments("top"), depth))
    };
    for code in [
        "use super::super::a::x::Item;",
        "use crate::{text::{one, two}, top::{b, a::{self, x::Item}}};",
        "use crate::top::old::Item as Renamed;",
        "use crate::top::Item;",
        "use crate::top::a::Item;",
        "use crate::top;\nconst ITEM: top::Item = 1;",
        "use crate::top::*;\nconst ITEM: old::Item = 1;",
        "mod inner {\n    use super::super::super::Item;\n}",
    ] {
        assert_eq!(
            cycles_with(code, 1),
            ["a imports b", "b imports a"],
            "{code}"
        );
        let expected = ["a::x imports b::y", "b::y imports a::x"];
        assert_eq!(cycles_with(code, 2), expected, "{code}");
    }
    for code in [
        "// use crate::top::Item;",
        "const TEXT: &str = \"crate::top::Item\";",
        "mod tests {\n    use crate::top::Item;\n}",
    ] {
        assert!(cycles_with(code, 1).is_empty(), "{code}");
    }
}

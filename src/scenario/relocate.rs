//! Rewrites the file paths in a scenario that kdrill saves, making them relative to the saved file
//! so that its folder can be moved.

use std::ops::Range;
use std::path::{Component, Path, PathBuf};

use toml::de::{DeTable, DeValue};

use crate::os::input;

use super::BUILTIN_RULES;
use super::sources::neighbour;
use super::tree::{self, Node, SourceId, Value};

const PATH_KEYS: &[&str] = &[
    "extends",
    "config-file",
    "file",
    "sample",
    "rules",
    "extra-rules",
];

/// How a scenario in `folder` refers to `file`, unless that path is not UTF-8. It is absolute only
/// if the two share no folder below the root.
pub(crate) fn reference(folder: &Path, file: &Path) -> Option<String> {
    let file = std::path::absolute(file).ok()?;
    // `..` starts from the real folder. Links in the file's path are kept where that avoids `..`.
    let folder = folder.canonicalize().ok();
    let routes = file.ancestors().skip(1).filter_map(|ancestor| {
        let real = ancestor.canonicalize().ok()?;
        route(
            folder.as_ref()?,
            &real.join(file.strip_prefix(ancestor).ok()?),
        )
    });
    let steps_up = |path: &PathBuf| {
        let parts = path.components();
        parts.filter(|it| *it == Component::ParentDir).count()
    };
    let Some(route) = routes.min_by_key(steps_up) else {
        return file.to_str().map(str::to_owned);
    };
    let text = route.to_str()?.replace(std::path::MAIN_SEPARATOR, "/");
    let is_reserved = text == BUILTIN_RULES || text == "-";
    Some(if is_reserved {
        format!("./{text}")
    } else {
        text
    })
}

/// The relative path from a folder to a file, both absolute.
fn route(folder: &Path, file: &Path) -> Option<PathBuf> {
    let shared = folder
        .components()
        .zip(file.components())
        .take_while(|(one, other)| one == other)
        .count();
    if shared < 2 && folder.components().count() > 1 {
        return None;
    }
    let up = folder
        .components()
        .skip(shared)
        .map(|_| Component::ParentDir);
    Some(up.chain(file.components().skip(shared)).collect())
}

/// Rewrites the paths in scenario text so that they name the same files from another folder.
/// Built-in names, pipes and missing files stay as written.
pub(super) struct Relocation<'a> {
    /// The scenario file that the paths were written for, if there is one.
    pub(super) from: Option<&'a Path>,
    /// The new folder; `None` makes the paths absolute.
    pub(super) to: Option<&'a Path>,
}

impl Relocation<'_> {
    /// Rewrites the paths in a TOML document, preserving layout and comments.
    pub(super) fn document(&self, text: &str) -> String {
        let mut edits = Vec::new();
        if let Ok(table) = DeTable::parse(text) {
            for entry in tree::from_toml(table.get_ref(), SourceId(0)).entries {
                self.collect(&entry.key, &entry.node, &mut edits);
            }
        }
        tree::with_strings(text, edits)
    }

    /// Rewrites the paths in the `PATH=VALUE` of `--set` or of a `set` entry.
    pub(super) fn set(&self, set: &str) -> String {
        let moved = set.split_once('=').and_then(|(path, value)| {
            let key = path.rsplit('.').next()?.trim_matches([' ', '"', '\'']);
            let value = value.trim();
            let moved = if DeValue::parse(value).is_ok() {
                let line = self.document(&format!("{key}={value}"));
                line.split_once('=')?.1.to_owned()
            } else {
                tree::quoted(&self.path(key, value)?)
            };
            (moved != value).then(|| format!("{path}={moved}"))
        });
        moved.unwrap_or_else(|| set.to_owned())
    }

    fn collect(&self, key: &str, node: &Node, edits: &mut Vec<(Range<usize>, String)>) {
        match &node.value {
            Value::Text(text) => {
                let moved = match key {
                    "set" => Some(self.set(text)),
                    _ => self.path(key, text),
                };
                let moved = moved.filter(|it| it != text);
                edits.extend(moved.map(|it| (node.span.range(), it)));
            }
            Value::Array(items) => items.iter().for_each(|it| self.collect(key, it, edits)),
            Value::Table(table) => {
                for entry in &table.entries {
                    self.collect(&entry.key, &entry.node, edits);
                }
            }
            _ => {}
        }
    }

    fn path(&self, key: &str, written: &str) -> Option<String> {
        let path = Path::new(written);
        if !PATH_KEYS.contains(&key) || written == BUILTIN_RULES || input::is_inherited(path) {
            return None;
        }
        let from = self.from.or(path.is_absolute().then_some(path))?;
        let file = neighbour(from, written).filter(|it| it.is_file())?;
        match self.to {
            Some(folder) => reference(folder, &file),
            None => std::path::absolute(file).ok()?.to_str().map(str::to_owned),
        }
    }
}

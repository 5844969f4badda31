//! Reads the title, question, level and duration of a built-in scenario from the top of its file,
//! so that `kdrill list` and the picker need not load and validate the whole library.
//!
//! It understands only what the built-in files use: a `[scenario]` table, and `extends` with a
//! library name. A test compares every entry with the loaded scenario.

use std::sync::LazyLock;

use serde::Deserialize;

use super::{Entry, PATHS, folder, path_of, stem, text_at};
use crate::command::units;
use crate::compact::SortedMap;
use crate::scenario::extend::EXTENDS_DEPTH_MAX;
use crate::scenario::parse;

#[derive(Deserialize)]
struct Head {
    extends: Option<String>,
    scenario: Table,
}

/// The keys of `[scenario]` that an [`Entry`] needs.
#[derive(Deserialize)]
struct Table {
    title: Option<String>,
    duration: Option<String>,
    level: Option<String>,
    blind: Option<bool>,
}

impl Head {
    /// Parses `text` up to the end of its `[scenario]` table.
    fn of(text: &str) -> Option<Self> {
        let start = text.find("\n[scenario]")? + 1;
        // A line of a multi-line string can look like a header; a cut there does not parse.
        let headers = text[start..]
            .match_indices("\n[")
            .map(|(at, _)| start + at + 1);
        let mut ends = headers.chain([text.len()]);
        ends.find_map(|end| toml::from_str(&text[..end]).ok())
    }
}

/// The title that the text of a built-in scenario or challenge sets itself.
pub(crate) fn title_of(text: &str) -> Option<String> {
    Head::of(text)?.scenario.title
}

/// The description and captions in the file of a built-in scenario, each after a space.
pub(super) fn text(name: &str) -> &'static str {
    static TEXTS: LazyLock<SortedMap<&str, String>> = LazyLock::new(|| {
        let read = |path| {
            let file: toml::Table = text_at(path)?.parse().ok()?;
            let captions = file.get("narration").and_then(toml::Value::as_array);
            let captions = captions
                .into_iter()
                .flatten()
                .filter_map(|it| it.get("say"));
            let all = captions.chain(file.get("scenario")?.get("description"));
            let texts = all.filter_map(toml::Value::as_str).flat_map(|it| [" ", it]);
            Some((stem(path), texts.collect()))
        };
        PATHS.iter().filter_map(|path| read(path)).collect()
    });
    TEXTS.get(name).map_or("", String::as_str)
}

/// The entry of the scenario at a path inside the library.
pub(super) fn entry(path: &str) -> Option<Entry> {
    let mut tables = Vec::new();
    let mut question = String::new();
    let mut next = text_at(path);
    while let Some(text) = next.filter(|_| tables.len() < EXTENDS_DEPTH_MAX) {
        if question.is_empty() {
            question = parse::question(text);
        }
        let head = Head::of(text)?;
        tables.push(head.scenario);
        next = head.extends.and_then(|name| text_at(&path_of(&name)?));
    }
    if tables.iter().find_map(|table| table.blind) == Some(true) {
        // What follows the question would reveal the cause.
        question.truncate(question.find('?').map_or(question.len(), |at| at + 1));
    }
    let inherited =
        |key: fn(&Table) -> &Option<String>| tables.iter().find_map(|table| key(table).as_deref());
    Some(Entry {
        name: stem(path).to_owned(),
        category: folder(path).to_owned(),
        title: inherited(|table| &table.title)?.to_owned(),
        question,
        level: inherited(|table| &table.level).and_then(|it| it.parse().ok()),
        duration: units::duration(inherited(|table| &table.duration)?).ok()?,
    })
}

#[cfg(test)]
mod tests {
    use super::super::{incidents, list};
    use super::*;
    use crate::scenario::{Overrides, Source, open};

    fn loaded_entry(path: &str) -> Entry {
        let source = Source::Embedded(stem(path).to_owned());
        let scenario = open(source, &Overrides::default()).unwrap();
        let question = if scenario.is_blind() {
            scenario.asks()
        } else {
            &scenario.question
        };
        Entry {
            name: scenario.name.clone(),
            category: folder(path).to_owned(),
            title: scenario.title.clone(),
            question: question.to_owned(),
            level: scenario.level,
            duration: scenario.config.duration,
        }
    }

    #[test]
    fn every_entry_equals_that_of_the_loaded_scenario() {
        let mut loaded: Vec<_> = PATHS.iter().map(|path| loaded_entry(path)).collect();
        for (path, expected) in PATHS.iter().zip(&loaded) {
            assert_eq!(entry(path).as_ref(), Some(expected), "{path}");
        }
        assert_eq!(list(), loaded);
        loaded.retain(|entry| entry.category == "incidents");
        assert_eq!(incidents(), loaded);
    }

    #[test]
    fn a_header_in_a_string_does_not_end_the_table() {
        let text = "\n[scenario]\ndescription = '''\n[a]\n'''\ntitle = 'T'\n[cluster]\nnot TOML";
        assert_eq!(title_of(text).as_deref(), Some("T"));
    }
}

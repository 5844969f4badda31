//! Reads the dashboard's TOML configuration file, reporting all errors at once, and saves single
//! settings to it.
//!
//! Invariant: saving a setting preserves the rest of the file, including comments.

use std::fs::{self};
use std::io::{self, ErrorKind};
use std::ops::Range;
use std::path::Path;

use annotate_snippets::{AnnotationKind, Level, Renderer, Snippet};
use toml_edit::{Document, DocumentMut, Item, TableLike, Value};

use super::{Setting, Settings, describe, meant, word, words};
use crate::command::screen::pane::Pane;
use crate::command::screen::preset::Preset;
use crate::compact::Sort;
use crate::os::Content;
use crate::os::input::{self, FileKind};
use crate::os::output::Destination;
use crate::text::strings::{escaped, is_harmless, listed, nearest};
use crate::tui::keys::bindings::{ACTIONS, BINDINGS};
use crate::tui::keys::key::Key;
use crate::tui::style::theme::parse_style;

/// The maximum number of errors shown.
const PROBLEMS_MAX: usize = 20;
/// The maximum number of valid names listed in a hint.
const LISTED_MAX: usize = 12;

/// Reads a file over `settings`; the error is what to print.
pub fn load(path: &Path, settings: Settings) -> Result<Settings, String> {
    let name = escaped(&path.display().to_string());
    let text =
        input::read(path, FileKind::Script).map_err(|cause| input::unreadable(path, &cause))?;
    parse(&name, &text, settings)
}

/// Reads the text of the file `name` over `settings`; the error is every problem, with carets.
pub fn parse(name: &str, text: &str, settings: Settings) -> Result<Settings, String> {
    let mut reader = Reader {
        settings,
        problems: Vec::new(),
    };
    match Document::parse(text) {
        Ok(document) => reader.root(document.as_table()),
        Err(error) => {
            reader.problems.push(Problem::new(
                error.message(),
                error.span(),
                "expected valid TOML",
            ));
        }
    }
    if reader.problems.is_empty() {
        return Ok(reader.settings);
    }
    reader
        .problems
        .stable_sort_by_key(|problem| problem.span.start);
    let problems = reader.problems.iter().take(PROBLEMS_MAX);
    let drawn: Vec<String> = problems.map(|problem| problem.render(name, text)).collect();
    Err(drawn.join("\n\n"))
}

/// Writes one setting to the file, which is created from the template if it is missing.
pub fn keep(path: &Path, setting: Setting, settings: &Settings) -> io::Result<()> {
    let _lock = crate::os::home::lock(path)?;
    let text = match input::read(path, FileKind::Script) {
        Err(error) if error.kind() == ErrorKind::NotFound => describe::template(),
        read => read?,
    };
    let mut document: DocumentMut = text
        .parse()
        .map_err(|_broken| io::Error::other("the file is not valid TOML"))?;
    let item = &mut document[&word(&setting)];
    let mut value = Value::from(settings.get(setting));
    if let Some(before) = item.as_value() {
        *value.decor_mut() = before.decor().clone();
    }
    *item = Item::Value(value);
    write(path, &document.to_string())
}

/// Writes the whole file, creating its parent directories.
pub fn write(path: &Path, text: &str) -> io::Result<()> {
    path.parent().map_or(Ok(()), fs::create_dir_all)?;
    Destination::file(path, Content::Toml)
        .and_then(|file| file.write(text))
        .map_err(|error| error.cause)
}

/// Keys of format 1 for parts that the dashboard does not have.
const WITHOUT_EFFECT: [&str; 3] = ["marker", "styles.chart.truth", "styles.chart.threshold"];

type SourceSpan = Option<Range<usize>>;

struct Problem {
    title: String,
    span: Range<usize>,
    hint: String,
}

impl Problem {
    fn new(title: &str, span: SourceSpan, hint: &str) -> Self {
        Self {
            title: escaped(title),
            span: span.unwrap_or_default(),
            hint: hint.to_owned(),
        }
    }

    fn unknown(what: &str, written: &str, span: SourceSpan, known: &[impl AsRef<str>]) -> Self {
        let known: Vec<&str> = known.iter().map(AsRef::as_ref).collect();
        let hint = match nearest(written, known.iter().copied()) {
            Some(near) => format!("did you mean `{near}`?"),
            None if known.len() <= LISTED_MAX => format!("expected {}", listed(&known, "or")),
            None => "`kdrill config defaults` lists them".to_owned(),
        };
        Self::new(&format!("unknown {what} `{written}`"), span, &hint)
    }

    fn render(&self, name: &str, text: &str) -> String {
        let caret = AnnotationKind::Primary.span(self.span.clone());
        let group = Level::ERROR
            .primary_title(&self.title)
            .element(Snippet::source(text).path(name).annotation(caret))
            .element(Level::HELP.message(&self.hint));
        Renderer::plain()
            .render(&[group])
            .replace(|c| c != '\n' && !is_harmless(c), "?")
    }
}

/// A TOML value, with its dotted name and the source span of its key.
struct Entry<'a> {
    name: String,
    span: SourceSpan,
    item: &'a Item,
}

impl Entry<'_> {
    /// The value's string, or the strings of its array.
    fn texts(&self, example: &str) -> Result<Vec<&str>, Problem> {
        let texts = match self.item.as_array() {
            Some(list) => list.iter().map(Value::as_str).collect(),
            None => self.item.as_str().map(|text| vec![text]),
        };
        texts.ok_or_else(|| self.wrong("expected a quoted string", example))
    }

    /// A part of its name is not among the `known` ones.
    fn unknown(&self, what: &str, written: &str, known: &[impl AsRef<str>]) -> Problem {
        Problem::unknown(what, written, self.span.clone(), known)
    }

    fn wrong(&self, title: &str, hint: &str) -> Problem {
        Problem::new(title, self.item.span(), hint)
    }
}

/// All values of a table and of the tables in it, by dotted names.
fn entries<'a>(table: &'a dyn TableLike, prefix: &str) -> Vec<Entry<'a>> {
    let below = |(key, item): (&str, &'a Item)| {
        let name = format!("{prefix}{key}");
        let span = table.key(key).and_then(toml_edit::Key::span);
        match item.as_table_like() {
            Some(inner) => entries(inner, &format!("{name}.")),
            None => vec![Entry { name, span, item }],
        }
    };
    table.iter().flat_map(below).collect()
}

struct Reader {
    settings: Settings,
    problems: Vec<Problem>,
}

impl Reader {
    fn root(&mut self, table: &dyn TableLike) {
        let mut entries = entries(table, "");
        entries.retain(|it| !WITHOUT_EFFECT.contains(&it.name.as_str()));
        for entry in &entries {
            let read = match entry.name.split_once('.') {
                None => self.setting(entry),
                Some(("keys", name)) => self.keys(name, entry),
                Some(("presets", name)) => self.preset(name, entry),
                Some(("styles", name)) => self.style(name, entry),
                Some((table, _)) => {
                    Err(entry.unknown("table", table, &["keys", "presets", "styles"]))
                }
            };
            self.problems.extend(read.err());
        }
        // Check conflicts after all rebindings, since two actions may swap their keys.
        for entry in &entries {
            self.problems.extend(self.taken_key(entry));
        }
    }

    fn setting(&mut self, entry: &Entry<'_>) -> Result<(), Problem> {
        let name = &entry.name;
        let setting: Setting =
            meant(name).ok_or_else(|| entry.unknown("setting", name, &words::<Setting>()))?;
        let value = match (entry.item.as_bool(), entry.item.as_integer()) {
            (Some(true), _) => "on".to_owned(),
            (Some(false), _) => "off".to_owned(),
            (_, Some(number)) => number.to_string(),
            _ => entry.texts(&setting.values().join(", "))?.join(" "),
        };
        self.settings
            .set(setting, &value)
            .ok_or_else(|| Problem::unknown(name, &value, entry.item.span(), &setting.values()))
    }

    fn keys(&mut self, name: &str, entry: &Entry<'_>) -> Result<(), Problem> {
        let Some((_, action)) = ACTIONS.iter().find(|(known, _)| *known == name) else {
            let known: Vec<_> = ACTIONS.iter().map(|(name, _)| name).collect();
            return Err(entry.unknown("action", name, &known));
        };
        self.settings.keymap.rebind(action.clone(), keys_of(entry)?);
        Ok(())
    }

    fn taken_key(&self, entry: &Entry<'_>) -> Option<Problem> {
        let name = entry.name.strip_prefix("keys.")?;
        let (_, action) = ACTIONS.iter().find(|(known, _)| *known == name)?;
        let keymap = &self.settings.keymap;
        let mut keys = keys_of(entry).ok()?.into_iter();
        let conflict = |key| {
            BINDINGS
                .iter()
                .find(|row| keymap.conflicts(row, action, key))
        };
        let (key, other) = keys.find_map(|key| Some((key, conflict(key)?)))?;
        let hint = match ACTIONS.iter().find(|(_, input)| *input == other.msg) {
            Some((other, _)) => format!("bound to `{other}`: rebind one of the two actions"),
            None => "this key is reserved: choose another".to_owned(),
        };
        Some(entry.wrong(&format!("key `{key}` is already bound"), &hint))
    }

    fn preset(&mut self, name: &str, entry: &Entry<'_>) -> Result<(), Problem> {
        const EXAMPLE: &str = r#"expected one string per row, such as ["fill wait", "events"]"#;
        let preset: Preset =
            meant(name).ok_or_else(|| entry.unknown("preset", name, &words::<Preset>()))?;
        let pane = |name| {
            meant::<Pane>(name)
                .ok_or_else(|| Problem::unknown("pane", name, entry.item.span(), &words::<Pane>()))
        };
        let rows = entry.texts(EXAMPLE)?.into_iter();
        let rows: Vec<Vec<Pane>> = rows
            .map(|row| row.split_whitespace().map(pane).collect())
            .collect::<Result<_, _>>()?;
        self.settings
            .layouts
            .set(preset, rows)
            .map_err(|why| entry.wrong(why, EXAMPLE))
    }

    fn style(&mut self, name: &str, entry: &Entry<'_>) -> Result<(), Problem> {
        let known = describe::style_names();
        let name = known
            .iter()
            .find(|known| **known == name)
            .ok_or_else(|| entry.unknown("style", name, &known))?;
        let text = entry.texts(describe::STYLE)?.join(" ");
        let style = parse_style(&text)
            .map_err(|word| entry.wrong(&format!("unknown colour `{word}`"), describe::STYLE))?;
        self.settings.styles.push((name, style));
        Ok(())
    }
}

fn keys_of(entry: &Entry<'_>) -> Result<Vec<Key>, Problem> {
    let key = |name: &str| {
        name.parse()
            .map_err(|why: String| entry.wrong(&why, describe::KEY))
    };
    entry.texts(describe::KEY)?.into_iter().map(key).collect()
}

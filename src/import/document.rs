//! Detects a configuration file's syntax and flattens it to dotted keys with values.

mod lines;
mod log;
mod nested;
mod python;

use std::path::Path;

use super::pattern;
use crate::text::yaml::tree::DEPTH_MAX;

pub(super) use log::client_version;

/// The most values in one document, after YAML aliases are expanded.
const ENTRIES_MAX: usize = 200_000;
/// The maximum total size of a document's flattened keys and values.
const FLAT_BYTES_MAX: usize = 16 << 20;

#[derive(Clone, Copy, Debug, PartialEq, Eq, strum::EnumString)]
#[strum(serialize_all = "lowercase")]
pub(crate) enum Syntax {
    Properties,
    Env,
    Yaml,
    Json,
    Python,
    Log,
}

/// One value, with the path that leads to it. List items are numbered from 0.
#[derive(Clone, Debug, Default)]
pub(crate) struct Entry {
    pub(crate) key: String,
    pub(crate) value: String,
    /// The line number, from 1.
    pub(crate) line: usize,
    /// 0 for the main file, then its profile files.
    pub(crate) file: usize,
    /// The index of the `---` document within the file.
    pub(super) document: usize,
    /// Names an independent configuration in the file: a container, a dict or a log block.
    pub(super) group: String,
    pub(super) written: Written,
}

/// How an entry stands in its file.
#[derive(Clone, Debug, Default)]
pub(super) struct Written {
    /// The end of the key, without the mappings that enclose it.
    pub(super) name: String,
    pub(super) form: Form,
}

/// The syntax of one setting.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Form {
    /// `name=value` after this text, such as `export `.
    Line(&'static str),
    Yaml,
    /// An item of a Kubernetes container's `env`.
    NameAndValue,
    Json,
    PythonPair,
    PythonAssignment,
}

impl Default for Form {
    fn default() -> Self {
        Self::Line("")
    }
}

impl Written {
    pub(super) fn new(name: &str, form: Form) -> Self {
        Self {
            name: name.to_owned(),
            form,
        }
    }
}

/// Collects entries, and enforces the size limits.
#[derive(Default)]
struct Entries {
    list: Vec<Entry>,
    bytes: usize,
    document: usize,
    group: String,
}

impl Entries {
    fn push(
        &mut self,
        key: &str,
        value: &str,
        line: usize,
        written: Written,
    ) -> Result<(), String> {
        self.bytes += key.len() + value.len() + self.group.len();
        if self.list.len() >= ENTRIES_MAX || self.bytes > FLAT_BYTES_MAX {
            return Err(too_large());
        }
        self.list.push(Entry {
            key: key.to_owned(),
            value: value.to_owned(),
            line,
            file: 0,
            document: self.document,
            group: self.group.clone(),
            written,
        });
        Ok(())
    }
}

fn joined(path: &str, key: &str) -> String {
    if path.is_empty() {
        key.to_owned()
    } else {
        format!("{path}.{key}")
    }
}

fn deeper(depth: usize) -> Result<usize, String> {
    (depth < DEPTH_MAX)
        .then_some(depth + 1)
        .ok_or_else(too_deep)
}

fn too_deep() -> String {
    format!("it is nested more than {DEPTH_MAX} levels deep")
}

fn too_large() -> String {
    let mebibytes = FLAT_BYTES_MAX >> 20;
    format!("it expands to more than {ENTRIES_MAX} values or {mebibytes} MiB")
}

impl Syntax {
    pub(crate) fn name(self) -> &'static str {
        match self {
            Self::Properties => "properties",
            Self::Env => "environment variables",
            Self::Yaml => "YAML",
            Self::Json => "JSON",
            Self::Python => "Python",
            Self::Log => "a log",
        }
    }

    /// Detects the syntax from the file extension if that is conclusive, or else from the content.
    pub(crate) fn detect(name: &str, text: &str) -> Self {
        let extension = Path::new(name)
            .extension()
            .unwrap_or_default()
            .to_ascii_lowercase();
        let lines = text
            .lines()
            .map(str::trim)
            .filter(|line| !line.is_empty() && !line.starts_with(['#', '/', '!']));
        let first = lines.clone().next().unwrap_or_default();
        let count = |pattern: &regex::Regex| {
            lines
                .clone()
                .take(1_000)
                .filter(|line| pattern.is_match(line))
                .count()
        };
        let properties = count(pattern!(
            r"^[%a-z][a-zA-Z0-9_-]*\.[^ =:]+ *=|^(acks|retries) *="
        ));
        match extension.to_str() {
            Some("yml" | "yaml") => Self::Yaml,
            Some("py") => Self::Python,
            _ if pattern!(r"(?m)^[^#\n]*Config values:|^[ \t]*key.serializer = class ")
                .is_match(text) =>
            {
                Self::Log
            }
            Some("json") => Self::Json,
            _ if (first.starts_with('{')
                && !first.starts_with("{{")
                && !first.starts_with("{%"))
                || first == "[" =>
            {
                if pattern!(r"(?m)'[ \t]*:|: (True|False|None)|, *#").is_match(text) {
                    Self::Python
                } else {
                    Self::Json
                }
            }
            Some("properties") if properties > 0 => Self::Properties,
            _ if count(pattern!(
                r#"^['"][a-z._]+['"] *:|^[a-zA-Z_]+ *= *(\{ *['"]|[a-zA-Z_.]*(Producer|dict)\()"#
            )) > 0 =>
            {
                Self::Python
            }
            _ if pattern!(r"(?m)^---|^ *[a-zA-Z0-9._-]+: *(#.*)?\n\s*[ -]").is_match(text)
                && !first.contains('=') =>
            {
                Self::Yaml
            }
            _ if count(pattern!(r"^(export |set |ENV |- )?[A-Z][A-Za-z0-9_]* *=")) > properties => {
                Self::Env
            }
            _ => Self::Properties,
        }
    }

    /// `class` is the configuration class to look for in a log, such as `ProducerConfig`.
    pub(crate) fn parse(self, text: &str, class: &str) -> Result<Vec<Entry>, String> {
        let mut entries = Entries::default();
        match self {
            Self::Properties => lines::properties(text, &mut entries),
            Self::Env => lines::env(text, &mut entries),
            Self::Yaml => nested::yaml(text, &mut entries),
            Self::Json => nested::json(text, &mut entries),
            Self::Python => python::dicts(text, &mut entries),
            Self::Log => log::blocks(text, class, &mut entries),
        }?;
        Ok(entries.list)
    }
}

/// Extracts the configuration embedded in deployment manifests: the environment of Compose services
/// and Kubernetes containers, and the files in a `ConfigMap`.
pub(super) fn unwrap_manifests(entries: Vec<Entry>) -> Result<Vec<Entry>, String> {
    let mut out = Entries::default();
    let mut variable = String::new();
    let mut container = String::new();
    let mut embedded = ENTRIES_MAX;
    for entry in entries {
        let mut key = entry.key.as_str();
        let mut value = entry.value.as_str();
        let mut written = entry.written.clone();
        out.document = entry.document;
        out.group = String::new();
        if let Some(found) =
            pattern!(r"^(?:services\.)?(?:(.+)\.)?environment\.([A-Z0-9][^.]*)$").captures(key)
        {
            found
                .get(1)
                .map_or("", |it| it.as_str())
                .clone_into(&mut out.group);
            key = found.get(2).map_or(key, |it| it.as_str());
            if key.parse::<u32>().is_ok() {
                (key, value) = value.split_once('=').unwrap_or((value, "${unset}"));
                written = Written::new(key, Form::Line("- "));
            }
        } else if let Some(found) =
            pattern!(r"(?:^|\.)env\.[0-9]+\.(name|valueFrom|value)").captures(key)
        {
            match &found[1] {
                "name" => {
                    value.clone_into(&mut variable);
                    continue;
                }
                "valueFrom" => value = "${reference}",
                _ => {}
            }
            key = &variable;
            written = Written::new(key, Form::NameAndValue);
            out.group = format!(
                "{container}{}",
                pattern!(r"containers(\.[1-9][0-9]*)")
                    .captures(&entry.key)
                    .map_or(String::new(), |it| it[1].to_owned())
            );
        } else if key == "metadata.name" {
            value.clone_into(&mut container);
        } else if pattern!(r"^data\..+\.(properties|ya?ml|json|conf|env)$").is_match(key) {
            key["data.".len()..].clone_into(&mut out.group);
            embedded += ENTRIES_MAX;
            for inner in Syntax::detect(key, value).parse(value, "")? {
                out.document = embedded + inner.document;
                let line = entry.line + inner.line - 1;
                out.push(&inner.key, &inner.value, line, inner.written)?;
            }
            continue;
        } else if pattern!(r"^data\.[A-Z]").is_match(key) {
            key = &key["data.".len()..];
        }
        out.push(key, value, entry.line, written)?;
    }
    Ok(out.list)
}

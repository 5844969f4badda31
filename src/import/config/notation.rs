//! Configuration import in reverse: writes a client's setting as its file would have it, so that
//! advice takes effect as written.

use serde::Serialize;

use crate::import::document::{Entry, Form, Syntax, Written};
use crate::kafka::config::catalog::Component;

use super::binder;
use super::layout::{Binding, Layout};
use super::names::{self, Names, normalized, squashed};
use super::sections::Section;

/// How a file writes the settings of one client.
#[derive(Clone, Debug, Default)]
pub(crate) struct Notation {
    /// What precedes the name of a key that the file does not have yet.
    prefix: String,
    case: Case,
    /// Where such a key goes. The name is the part of `prefix` that nesting does not supply.
    new: Place,
    /// The client's keys in the file, in ascending precedence.
    present: Vec<(String, Place)>,
}

#[derive(Clone, Debug, Default)]
struct Place {
    written: Written,
    position: Position,
}

/// Where a setting goes in its file.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize)]
#[serde(tag = "position", rename_all = "kebab-case")]
pub(crate) enum Position {
    /// Anywhere in a flat file.
    #[default]
    Anywhere,
    /// Outside all mappings of a nested file.
    TopLevel,
    /// In place of the setting in this line.
    Instead { line: usize, in_profile: bool },
    /// In the same mapping or list as the setting in this line.
    Beside { line: usize, in_profile: bool },
}

/// A setting in the notation of its file.
#[derive(Clone, Debug, Serialize)]
pub(crate) struct Change {
    pub(crate) text: String,
    #[serde(flatten)]
    pub(crate) position: Position,
}

/// How the words of a key are joined.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
enum Case {
    #[default]
    Dotted,
    Kebab,
    Snake,
    Screaming,
    Camel,
    Pascal,
}

impl Case {
    /// `None` for a single word in lower case, which could be in several.
    fn of(name: &str) -> Option<Self> {
        match (
            name.contains(char::is_lowercase),
            name.contains(char::is_uppercase),
        ) {
            (false, _) => Some(Self::Screaming),
            (true, true) if name.starts_with(char::is_uppercase) => Some(Self::Pascal),
            (true, true) => Some(Self::Camel),
            _ if name.contains('.') => Some(Self::Dotted),
            _ if name.contains('-') => Some(Self::Kebab),
            _ => name.contains('_').then_some(Self::Snake),
        }
    }

    fn apply(self, key: &str) -> String {
        let capitalized = |word: &str| word[..1].to_uppercase() + &word[1..];
        let mut words = key.split('.');
        match self {
            Self::Dotted => key.to_owned(),
            Self::Kebab => key.replace('.', "-"),
            Self::Snake => key.replace('.', "_"),
            Self::Screaming => key.replace(['.', '-'], "_").to_uppercase(),
            Self::Pascal => words.map(capitalized).collect(),
            Self::Camel => {
                let first = words.next().map(str::to_owned);
                first.into_iter().chain(words.map(capitalized)).collect()
            }
        }
    }
}

impl Notation {
    /// `has_keywords` says that the client takes Python's keyword arguments.
    pub(super) fn of(
        section: &Section<'_>,
        entries: &[Entry],
        syntax: Syntax,
        has_keywords: bool,
    ) -> Self {
        if syntax == Syntax::Log {
            return Self::default();
        }

        let model = model_of(section);
        let (prefix, case) = match framework_prefix(section, model.entry) {
            Some(prefix) if !prefix.is_empty() && names::is_variable(&model.entry.key) => {
                (Case::Screaming.apply(&prefix), Case::Screaming)
            }
            Some(prefix) => (prefix, Case::Dotted),
            None => own_prefix(section, model, has_keywords),
        };
        let present = section.bindings.iter().map(|binding| {
            let place = Place {
                written: binding.entry.written.clone(),
                position: Position::Instead {
                    line: binding.entry.line,
                    in_profile: binding.entry.file > 0,
                },
            };
            (binding.key.to_owned(), place)
        });
        Self {
            new: place_for(&prefix, model.entry, entries, syntax),
            present: present.collect(),
            prefix,
            case,
        }
    }

    /// The whole name under which a key that the file lacks reaches the client.
    pub(super) fn name(&self, key: &str) -> String {
        format!("{}{}", self.prefix, self.case.apply(key))
    }

    /// The change that gives `key` of a `client` this value.
    pub(crate) fn change(&self, client: Component, key: &str, value: &str) -> Change {
        let canonical = |key: &str| client.find(key).map(|it| it.name);
        let mut present = self.present.iter();
        let (place, name) = match present.rfind(|it| canonical(&it.0) == canonical(key)) {
            Some((_, place)) => (place, place.written.name.clone()),
            None => (
                &self.new,
                format!("{}{}", self.new.written.name, self.case.apply(key)),
            ),
        };
        Change {
            text: setting(place.written.form, &name, value),
            position: place.position,
        }
    }
}

/// The setting that a new one imitates: the one of highest precedence, unless that is in the
/// separate topic object of librdkafka's bindings.
fn model_of<'a, 'b>(section: &'a Section<'b>) -> &'a Binding<'b> {
    let mut bindings = section.bindings.iter();
    let own = bindings.rfind(|it| !squashed(&it.entry.key).contains(names::TOPIC));
    own.unwrap_or(&section.bindings[0])
}

/// A prefix under which a framework passes any key to its producer; `None` without a framework.
fn framework_prefix(section: &Section<'_>, model: &Entry) -> Option<String> {
    let key = normalized(&model.key);
    let has = |is_wanted: fn(&Binding<'_>) -> bool| section.bindings.iter().any(is_wanted);
    let prefix = match section.layout {
        Layout::Prefixed => return None,
        Layout::Plain => "",
        Layout::Spring if has(|it| binder::is_own(it.entry)) => {
            "spring.cloud.stream.kafka.binder.producer-properties."
        }
        Layout::Spring => "spring.kafka.producer.properties.",
        Layout::Quarkus => "mp.messaging.connector.smallrye-kafka.",
        Layout::Streams if key.starts_with("spring.") => {
            "spring.kafka.streams.properties.producer."
        }
        Layout::Streams if key.starts_with("kafka.") || key.starts_with("quarkus.") => {
            "kafka-streams.producer."
        }
        Layout::Streams => "producer.",
        Layout::Connect => {
            let outer = match key.split_once('.') {
                Some(("spec", _)) => "spec.config.",
                Some(("config", _)) => "config.",
                Some(("connect", _)) => "connect.",
                _ => "",
            };
            let is_connector =
                has(|it| it.key == names::CONNECTOR || it.entry.key.contains(".override."));
            let inner = if is_connector { "override." } else { "" };
            return Some(format!("{outer}producer.{inner}"));
        }
    };
    Some(prefix.to_owned())
}

/// The prefix and the case that an application has chosen for its keys.
fn own_prefix(section: &Section<'_>, model: &Binding<'_>, has_keywords: bool) -> (String, Case) {
    let names = Names::of(Component::Producer);
    let split = |entry: &'_ Entry| {
        let prefix = names.split(&entry.key).unwrap_or_default().0;
        let letters = entry.key.char_indices().filter(|it| it.1.is_alphanumeric());
        let mut name = letters.skip(squashed(&prefix).chars().count());
        name.next().map_or(0, |(at, _)| at)
    };
    let prefix = &model.entry.key[..split(model.entry)];

    let others = section.bindings.iter().rev();
    let mut entries = std::iter::once(model).chain(others).map(|it| it.entry);
    let case = entries.find_map(|it| Case::of(&it.key[split(it)..]));
    let usual = if has_keywords || prefix.ends_with('_') {
        Case::Snake
    } else {
        Case::Dotted
    };
    (prefix.to_owned(), case.unwrap_or(usual))
}

/// Beside the entry whose mapping supplies the most of `prefix`.
fn place_for(prefix: &str, model: &Entry, entries: &[Entry], syntax: Syntax) -> Place {
    let part = |it: &Entry| (it.file, it.document);
    let neighbours = entries
        .iter()
        .filter(|it| it.group == model.group && part(it) == part(model));
    let rests = neighbours.filter_map(|entry| {
        let mapping = entry.key.strip_suffix(&entry.written.name)?;
        Some((entry, prefix.strip_prefix(mapping)?))
    });
    // A manifest has other entries beside its variables.
    let rests =
        rests.filter(|(it, _)| names::is_variable(&it.key) == names::is_variable(&model.key));
    let nearest =
        rests.min_by_key(|(it, rest)| (rest.len(), it.written.form != model.written.form));

    let (entry, name) = nearest.unwrap_or((model, prefix));
    let position = match nearest {
        _ if matches!(syntax, Syntax::Properties | Syntax::Env) && name == prefix => {
            Position::Anywhere
        }
        Some(_) => Position::Beside {
            line: entry.line,
            in_profile: entry.file > 0,
        },
        None => Position::TopLevel,
    };
    let written = Written::new(name, entry.written.form);
    Place { written, position }
}

fn setting(form: Form, name: &str, value: &str) -> String {
    let is_literal = value.parse::<i64>().is_ok() || value.parse::<bool>().is_ok();
    let python = match value {
        "true" => "True".to_owned(),
        "false" => "False".to_owned(),
        _ if is_literal => value.to_owned(),
        _ => format!("'{value}'"),
    };
    match form {
        Form::Line(lead) => format!("{lead}{name}={value}"),
        // The value of a variable must be a string.
        Form::Yaml if name == name.to_uppercase() => format!("{name}: \"{value}\""),
        Form::Yaml => format!("{name}: {value}"),
        Form::NameAndValue => format!("- {{name: {name}, value: \"{value}\"}}"),
        Form::Json if is_literal => format!("\"{name}\": {value}"),
        Form::Json => format!("\"{name}\": \"{value}\""),
        Form::PythonPair => format!("'{name}': {python}"),
        Form::PythonAssignment => format!("{name}={python}"),
    }
}

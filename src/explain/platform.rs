//! Recognizes clients, frameworks and managed services, and spells settings as each of them does.

use std::sync::LazyLock;

use regex::bytes::Regex;
use serde::{Deserialize, Serialize};

use crate::remedy::typical::Typical;
use crate::text::pattern::pattern;

/// A client library, a framework around one, or a service that hosts the brokers.
#[derive(Deserialize, Serialize)]
#[serde(deny_unknown_fields)]
pub(crate) struct Platform {
    pub(super) id: String,
    pub(crate) name: String,
    kind: Kind,
    /// A case-insensitive regular expression for its logs, code and configuration files.
    #[serde(skip_serializing)]
    pattern: String,
    /// A pattern that keeps it from being recognized.
    #[serde(skip_serializing)]
    unless: Option<String>,
    /// The platform that this one is built on.
    #[serde(skip_serializing)]
    base: Option<String>,
    /// Whether the importer cannot read this client's configuration.
    #[serde(default, skip_serializing)]
    unread: bool,
    /// Whether it reads from Kafka, and does not produce the records.
    #[serde(default, skip_serializing)]
    consumes: bool,
    /// `None` if it takes its base's settings unchanged.
    #[serde(skip_serializing)]
    spelling: Option<Spelling>,
}

#[derive(Clone, Copy, PartialEq, Eq, Deserialize, Serialize)]
#[serde(rename_all = "lowercase")]
enum Kind {
    Service,
    Framework,
    Client,
}

/// Templates for a Java client's setting, with `{role}`, `{name}`, `{snake_name}` and `{value}`.
#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct Spelling {
    /// By `role:name=value`, `name=value`, `role:name` or name, whichever is found first. `false`
    /// says that the platform refuses the setting.
    #[serde(default)]
    names: toml::Table,
    /// For other settings.
    template: Option<String>,
    /// The names that `template` is valid for; all if `None`.
    keys: Option<Vec<String>>,
    /// Where the settings go.
    note: Option<String>,
}

/// Every platform, the more specific first.
static PLATFORMS: LazyLock<Vec<Platform>> = LazyLock::new(|| {
    #[derive(Deserialize)]
    struct File {
        platform: Vec<Platform>,
    }
    let file: File = toml::from_str(include_str!("platforms.toml")).expect("a valid catalogue");
    file.platform
});

/// The pattern of each platform. A report only spells settings, and does not compile these.
static PATTERNS: LazyLock<Vec<Regex>> =
    LazyLock::new(|| PLATFORMS.iter().map(|it| regex(&it.pattern)).collect());

fn regex(pattern: &str) -> Regex {
    Regex::new(&format!("(?i-u){pattern}")).expect("a valid pattern")
}

/// The number of leading bytes of a text that are searched for platforms.
const SEARCHED_BYTES: usize = 256 << 10;

/// The part of `text` that can identify a client: its start, without topic names.
pub(super) fn searched(text: &str) -> String {
    let head = String::from_utf8_lossy(&text.as_bytes()[..text.len().min(SEARCHED_BYTES)]);
    let topic = pattern!(
        r#"(?-u)(?:[Tt]opics?|partition|record\(s\) for)[:= ]+['"\[]*[\w.-]+|\{[\w.-]+=[A-Z_]{8}"#
    );
    topic.replace_all(&head, " ").into_owned()
}

/// The platforms that a text mentions, the more specific first.
pub(super) fn mentioned(text: &str) -> Vec<&'static Platform> {
    found_in(&searched(text))
}

/// [`mentioned`] for the result of [`searched`].
pub(super) fn found_in(head: &str) -> Vec<&'static Platform> {
    let all = PLATFORMS.iter().zip(PATTERNS.iter());
    let found = all.filter(|it| it.1.is_match(head.as_bytes()));
    let holds = |pattern: &String| regex(pattern).is_match(head.as_bytes());
    let found = found.filter(|it| !it.0.unless.as_ref().is_some_and(holds));
    found.map(|it| it.0).collect()
}

/// Whether the clients and frameworks cannot all belong to one application.
fn are_unrelated(platforms: &[&'static Platform]) -> bool {
    let stack = Stack::of(platforms);
    platforms
        .iter()
        .any(|it| stack.0.iter().all(|chosen| chosen.id != it.id))
}

/// Only the services, if there are unrelated clients and no framework that decides between them.
pub(super) fn unambiguous(mut platforms: Vec<&'static Platform>) -> Vec<&'static Platform> {
    if are_unrelated(&platforms) && platforms.iter().all(|it| it.kind != Kind::Framework) {
        platforms.retain(|it| it.kind == Kind::Service);
    }
    platforms
}

pub(super) fn by_id(id: &str) -> Option<&'static Platform> {
    PLATFORMS.iter().find(|it| it.id == id)
}

/// The name of a client that `text` mentions, and whose configuration cannot be imported.
pub(crate) fn unread_client(text: &str) -> Option<&'static str> {
    let mut all = mentioned(text).into_iter().flat_map(Platform::with_bases);
    all.find(|it| it.unread).map(|it| it.name.as_str())
}

/// The library of a real client, as far as it is known.
pub(crate) struct ClientLibrary(Stack);

impl ClientLibrary {
    pub(crate) fn named_in(names: &str) -> Self {
        let mut clients = mentioned(names);
        clients.retain(|platform| platform.kind == Kind::Client);
        Self(Stack::of(&clients))
    }

    /// Whether it is unknown, or has one of these ids.
    pub(crate) fn may_be(&self, ids: &[&str]) -> bool {
        self.0
            .0
            .first()
            .is_none_or(|it| ids.contains(&it.id.as_str()))
    }

    /// A sentence with the Java producer's settings in this library's spelling; empty without any.
    pub(crate) fn spell(&self, set: &[Typical<'_>]) -> String {
        let set: Vec<_> = set.iter().map(Typical::to_string).collect();
        let spelled = self.0.spell(&set, "producer");
        let settings =
            (!spelled.set.is_empty()).then(|| format!("Set: {}.", spelled.set.join("; ")));
        let java_names = || "These names are the Java client's.".to_owned();
        let note = spelled.set_note.map(|it| {
            if self.0.has_client() {
                it
            } else {
                java_names()
            }
        });
        settings
            .into_iter()
            .chain(note)
            .collect::<Vec<_>>()
            .join(" ")
    }
}

/// A Java producer's `name=value` for the client with this id; `None` if it has no such setting.
pub(crate) fn spell_setting(client: &str, setting: &str) -> Option<String> {
    Stack::of(&[by_id(client)?])
        .spell(&[setting.to_owned()], "producer")
        .set
        .pop()
}

impl Platform {
    fn with_bases(&'static self) -> impl Iterator<Item = &'static Self> {
        std::iter::successors(Some(self), |it| by_id(it.base.as_deref()?))
    }
}

/// The platforms of one application: services, then its framework, then its client.
#[derive(Serialize)]
pub(crate) struct Stack(pub(crate) Vec<&'static Platform>);

/// The settings of a fix.
#[derive(Default, Serialize)]
pub(crate) struct Spelled {
    pub(crate) set: Vec<String>,
    /// Where they go, and which of them still have the Java client's name.
    pub(crate) set_note: Option<String>,
}

impl Stack {
    /// Keeps every service. The first other candidate decides the client library, and a later one
    /// replaces it only if it is built on it.
    pub(super) fn of(candidates: &[&'static Platform]) -> Self {
        let (services, others): (Vec<_>, Vec<_>) =
            candidates.iter().partition(|it| it.kind == Kind::Service);
        let refine = |chosen: &'static Platform, next: &'static Platform| {
            let is_built_on = next.with_bases().any(|it| it.id == chosen.id);
            if is_built_on { next } else { chosen }
        };
        let application = others.into_iter().reduce(refine);
        let mut all: Vec<&Platform> = Vec::new();
        let chosen = services.into_iter().chain(application);
        for platform in chosen.flat_map(Platform::with_bases) {
            if all.iter().all(|it| it.id != platform.id) {
                all.push(platform);
            }
        }
        Self(all)
    }

    pub(super) fn has_client(&self) -> bool {
        self.0.iter().any(|it| it.kind == Kind::Client)
    }

    pub(super) fn consumes(&self) -> bool {
        self.0.iter().any(|it| it.consumes)
    }

    /// The name of the client, if kdrill knows none of its settings.
    pub(crate) fn unspelled(&self) -> Option<&'static str> {
        let is_empty = |it: &Spelling| it.names.is_empty() && it.template.is_none();
        let last = self.0.last()?;
        last.spelling
            .as_ref()
            .is_some_and(is_empty)
            .then_some(&last.name)
    }

    pub(super) fn has_any(&self, ids: &[String]) -> bool {
        self.0.iter().any(|it| ids.contains(&it.id))
    }

    /// Respells `name=value` settings of the Java client. `role` is `producer` or `consumer`.
    pub(super) fn spell(&self, set: &[String], role: &str) -> Spelled {
        let with_spelling = |it: &&'static Platform| Some((&it.name, it.spelling.as_ref()?));
        let Some((platform, spelling)) = self.0.iter().find_map(with_spelling) else {
            let note = "These names are the Java client's. For another client, add its name.";
            return Spelled {
                set: set.to_vec(),
                set_note: (!set.is_empty() && !self.has_client()).then(|| note.to_owned()),
            };
        };
        let mut lines = Vec::new();
        let mut unknown = Vec::new();
        for setting in set {
            let (name, value) = setting.split_once('=').unwrap_or((setting, ""));
            let Some(template) = spelling.template_of(setting, role, name) else {
                unknown.push(setting.as_str());
                continue;
            };
            let named = template
                .replace("{role}", role)
                .replace("{name}", name)
                .replace("{snake_name}", &name.replace('.', "_"));
            lines.push(named.replace("{value}", value));
        }
        let mut notes = Vec::from_iter(spelling.note.clone().filter(|_| !lines.is_empty()));
        if !unknown.is_empty() {
            notes.push(format!(
                "The Java client would take {}; kdrill knows no equivalent in {platform}.",
                unknown.join(" and ")
            ));
        }
        Spelled {
            set: lines,
            set_note: Some(notes.join(" ")).filter(|it| !it.is_empty()),
        }
    }
}

impl Spelling {
    fn template_of(&self, setting: &str, role: &str, name: &str) -> Option<&str> {
        let keys = [
            &format!("{role}:{setting}"),
            setting,
            &format!("{role}:{name}"),
            name,
        ];
        let own = keys.iter().find_map(|it| self.names.get(*it));
        let is_listed = |keys: &Vec<String>| keys.iter().any(|it| it == name);
        let general = self
            .template
            .as_deref()
            .filter(|_| self.keys.as_ref().is_none_or(is_listed));
        own.map_or(general, toml::Value::as_str)
    }
}

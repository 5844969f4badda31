//! Imports one client's or broker's settings from a configuration file, and reports ignored keys.

mod binder;
mod connect;
mod layout;
pub(super) mod names;
mod notation;
pub(super) mod placeholders;
mod profiles;
mod python_clients;
pub(super) mod role;
mod sections;
mod values;

use crate::compact::{Sort, SortedMap, SortedSet};
use crate::kafka::config::catalog::Component;
use crate::kafka::config::nearest_name;
use crate::kafka::config::secrets::is_plausible_key;
use crate::kafka::version::KafkaVersion;

use super::document::{self, Entry, Syntax};
use super::pattern;
use super::unsupported::{self, Client};
use crate::text::strings::abridged;
pub(crate) use connect::Tolerance;
use layout::Layout;
pub(crate) use notation::{Change, Notation, Position};
pub(crate) use python_clients::PythonClient;
use sections::Section;

/// The most keys in one configuration file, including those unrelated to Kafka.
const FILE_KEYS_MAX: usize = 10_000;
/// The values of `--config-format` and `config-format`.
pub(crate) const FORMATS: &[&str] = &[
    "properties",
    "spring",
    "quarkus",
    "connect",
    "streams",
    "yaml",
    "json",
    "env",
    "python",
    "log",
];

/// Selects the client or broker to read from a file. Fields that are `None` are detected.
#[derive(Clone, Debug, PartialEq)]
pub(crate) struct Selection {
    /// `Producer`, `Consumer` or `Broker`.
    pub(crate) role: Component,
    /// `Producer` or `Librdkafka`.
    pub(crate) client: Option<Component>,
    pub(crate) format: Option<String>,
    pub(crate) profile: Option<String>,
    pub(crate) section: Option<String>,
    /// A version given without a client. It is the kafka-python release if the file uses that.
    pub(crate) release: Option<KafkaVersion>,
    /// Settings that will override the file's. Some defaults are derived from them.
    pub(crate) overrides: Vec<(String, String)>,
}

impl Selection {
    pub(crate) fn of(role: Component) -> Self {
        Self {
            role,
            client: None,
            format: None,
            profile: None,
            section: None,
            release: None,
            overrides: Vec::new(),
        }
    }

    /// The value that will override the file's.
    fn get(&self, key: &str) -> Option<&str> {
        let found = self.overrides.iter().find(|(name, _)| name == key);
        found.map(|(_, value)| value.as_str())
    }
}

/// A Kafka key with its value, which is masked if it may be secret.
#[derive(Clone, Debug)]
pub(crate) struct Setting {
    pub(crate) key: String,
    pub(crate) value: String,
    /// Where the file sets it; `None` for a framework's default.
    pub(crate) entry: Option<Entry>,
}

/// The configuration of one client or broker.
#[derive(Clone, Debug)]
pub(crate) struct Imported {
    /// The detected format, for display.
    pub(crate) format: String,
    pub(crate) component: Component,
    /// Whether a framework or a client's own log shows which client it is.
    pub(crate) shows_client: bool,
    pub(crate) version: Option<KafkaVersion>,
    /// The Python library that the simulated Java client stands in for.
    pub(crate) python: Option<PythonClient>,
    /// The id of the framework, if that gives the client's settings a prefix.
    pub(crate) platform: Option<&'static str>,
    /// How the file writes a producer's settings.
    pub(crate) notation: Notation,
    /// In ascending precedence.
    pub(crate) settings: Vec<Setting>,
    pub(crate) topic: Option<String>,
    /// The settings with which the framework creates topics. They do not reach the client.
    pub(crate) topic_settings: Vec<Setting>,
    /// `None` unless this is the producer of a Kafka Connect task.
    pub(crate) tolerance: Option<Tolerance>,
    /// The names of all clients that the file configures.
    pub(crate) sections: Vec<String>,
    /// The settings whose value the file leaves open, as with `${ACKS}`.
    pub(crate) unknown: Vec<String>,
    /// Whether `version` is inferred, and not stated.
    pub(crate) is_version_assumed: bool,
    pub(crate) notes: Vec<String>,
    /// How many of the first notes report a mistake in the file.
    pub(crate) warnings: usize,
    /// Why a Python client does not start with these settings, although the Java client would.
    pub(crate) refusal: Option<String>,
}

/// Returns the name and text of a profile-specific file, if there is one.
type ProfileFile<'a> = &'a mut dyn FnMut(&str) -> Option<(String, String)>;

/// Reads the selected client or broker from a file.
pub(crate) fn read(
    (name, text): (&str, &str),
    selection: &Selection,
    profile_file: ProfileFile<'_>,
) -> Result<Imported, String> {
    let syntax = syntax_of(name, text, selection);
    let unread = unsupported::format((name, text), syntax, log_class(selection.role));
    if let Some(why) = unread.filter(|_| selection.format.is_none()) {
        return Err(why);
    }
    let mut entries = flatten(text, syntax, selection.role)?;
    let mut notes = Vec::from_iter(apply_profiles(&mut entries, selection, profile_file)?);
    let refusal = remove_unsupported(&mut entries, selection.role);
    let sections = sections::find(&entries, syntax, selection)?;
    let clients = sections::clients(&sections, selection.role);
    let section = match &selection.section {
        Some(wanted) if refusal.is_none() || !sections.is_empty() => {
            Some(sections::named(&sections, wanted)?)
        }
        _ => clients.first().copied(),
    };
    let is_python = syntax == Syntax::Python
        && selection.role == Component::Producer
        && selection.client != Some(Component::Librdkafka);
    let python = section.and_then(|it| PythonClient::of(text, it, selection).filter(|_| is_python));
    if let (Some(why), Some(_)) = (&refusal, section) {
        notes.push(format!("in part of the file, {why}"));
    }
    let framework = section.and_then(|it| it.layout.framework());
    let mut imported = Imported {
        shows_client: framework.is_some() || syntax == Syntax::Log,
        format: match framework {
            Some(framework) => format!("{framework} {}", syntax.name()),
            None => syntax.name().to_owned(),
        },
        component: selection
            .client
            .or(python.map(|_| Component::Producer))
            .or(section.map(|it| client_of(it, syntax, selection.role)))
            .unwrap_or(selection.role),
        version: None,
        is_version_assumed: false,
        unknown: Vec::new(),
        python,
        platform: section.and_then(|it| it.layout.platform()),
        notation: Notation::default(),
        settings: Vec::new(),
        topic: None,
        topic_settings: Vec::new(),
        tolerance: None,
        sections: clients.iter().map(|it| it.name.clone()).collect(),
        notes,
        warnings: 0,
        refusal: None,
    };
    // An empty file means the defaults for a named client, a consumer or a broker.
    let allows_empty =
        refusal.is_none() && (selection.client.is_some() || selection.role != Component::Producer);
    match section {
        Some(section) => {
            if syntax == Syntax::Log {
                imported.version = document::client_version(text, section.bindings[0].entry.line);
            }
            imported.take(section, &entries, syntax, selection);
        }
        None if entries.is_empty() && syntax == Syntax::Properties && allows_empty => {}
        None => return Err(refusal.unwrap_or_else(|| mismatch(&entries, syntax, selection.role))),
    }
    Ok(imported)
}

/// The likely reason for which Kafka rejects a value, if that ends in what looks like a comment.
pub(crate) fn trailing_comment_hint(value: &str) -> Option<&'static str> {
    pattern!(r"\s(#|//)").is_match(value).then_some(
        "a comment needs its own line in a properties file; after a value, it is part of that value",
    )
}

/// Removes the configurations of clients that are not simulated, and explains one of them.
fn remove_unsupported(entries: &mut Vec<Entry>, role: Component) -> Option<String> {
    let clients: SortedMap<_, _> = entries
        .iter()
        .filter(|_| role == Component::Producer)
        .filter_map(|it| Some(((it.document, it.group.clone()), Client::of_key(&it.key)?)))
        .collect();
    entries.retain(|it| !clients.contains_key(&(it.document, it.group.clone())));
    clients.into_values().next().map(Client::advice)
}

/// Adds the active profiles' files and removes the other profiles' entries. Returns a note.
fn apply_profiles(
    entries: &mut Vec<Entry>,
    selection: &Selection,
    profile_file: ProfileFile<'_>,
) -> Result<Option<String>, String> {
    let active = profiles::active(entries, selection.profile.as_deref());
    let mut found = SortedSet::new();
    let mut file = 0;
    for profile in &active {
        if let Some((name, text)) = profile_file(profile) {
            let more = flatten(&text, Syntax::detect(&name, &text), selection.role)
                .map_err(|why| format!("{name}: {why}"))?;
            file += 1;
            entries.extend(more.into_iter().map(|entry| Entry { file, ..entry }));
            found.insert(profile.clone());
        }
    }
    found.extend(profiles::apply(entries, &active));
    let mut chosen = selection
        .profile
        .iter()
        .flat_map(|list| list.split(','))
        .map(str::trim);
    if let Some(unknown) = chosen.find(|name| !found.contains(*name) && *name != "default") {
        found.insert("default".to_owned());
        return Err(format!(
            "unknown profile `{unknown}`; the file has {}",
            abridged(&Vec::from_iter(found))
        ));
    }
    Ok(profiles::note(&active, &found))
}

/// The class whose name heads a component's settings in a log.
fn log_class(role: Component) -> &'static str {
    match role {
        Component::Broker => "KafkaConfig",
        Component::Consumer => "ConsumerConfig",
        _ => "ProducerConfig",
    }
}

/// Parses a file, and joins lists of scalars with commas.
fn flatten(text: &str, syntax: Syntax, role: Component) -> Result<Vec<Entry>, String> {
    let mut parsed = syntax.parse(text, log_class(role))?;
    if syntax == Syntax::Yaml && parsed.len() <= FILE_KEYS_MAX {
        parsed = document::unwrap_manifests(parsed)?;
    }
    if parsed.len() > FILE_KEYS_MAX {
        return Err(format!(
            "a configuration file has at most {FILE_KEYS_MAX} keys"
        ));
    }
    let mut entries: Vec<Entry> = Vec::new();
    let is_aiokafka = syntax == Syntax::Python && python_clients::uses_aiokafka(text);
    for mut entry in parsed {
        if is_aiokafka && entry.key == "max_batch_size" {
            "batch_size".clone_into(&mut entry.key);
        }
        if names::is_variable(&entry.key) {
            entry.value = placeholders::shell_defaults(&entry.value);
        }
        if let Some(index) = pattern!(r"(\.[0-9]+|\[[0-9]+\])$").find(&entry.key) {
            let is_first = matches!(index.as_str(), ".0" | "[0]");
            entry.key.truncate(index.start());
            if let Some(last) = entries
                .last_mut()
                .filter(|last| !is_first && last.key == entry.key)
            {
                last.value.extend([",", &entry.value]);
                continue;
            }
        }
        entries.push(entry);
    }
    Ok(entries)
}

/// Detects Java or librdkafka from the keys that only one has, and then from the file's syntax.
fn client_of(section: &Section<'_>, syntax: Syntax, role: Component) -> Component {
    use Component::{Librdkafka, Producer};
    if role != Producer || syntax == Syntax::Log || section.layout.framework().is_some() {
        return role;
    }
    let keys: SortedSet<_> = section.bindings.iter().map(|it| it.key).collect();
    // These also turn up in files for the other client.
    let is_weak = |key: &str| {
        matches!(
            key,
            "debug" | "log_level" | "message.max.bytes" | "sasl.username" | "sasl.password"
        ) || (syntax == Syntax::Python && key.ends_with("serializer"))
    };
    let java = keys
        .iter()
        .filter(|key| !is_weak(key) && Producer.accepts(key) && !Librdkafka.accepts(key))
        .count();
    let rdkafka = keys
        .iter()
        .filter(|key| {
            !is_weak(key)
                && Librdkafka.accepts(key)
                && !Producer.accepts(key)
                && !Component::Consumer.accepts(key)
        })
        .count();
    let is_dotnet = section.bindings.iter().any(|it| {
        pattern!(r"[A-Z][a-z]+$").is_match(&it.entry.key)
            && it.entry.key.starts_with(char::is_uppercase)
    });
    let leans_to_rdkafka = match syntax {
        Syntax::Python => true,
        Syntax::Properties => false,
        _ => is_dotnet || (syntax == Syntax::Json && keys.contains("sasl.password")),
    };
    let names_rdkafka = section
        .bindings
        .iter()
        .any(|it| pattern!(r"(?i)rdkafka").is_match(&it.entry.key));
    if rdkafka > java || (rdkafka == java && (leans_to_rdkafka || names_rdkafka)) {
        Librdkafka
    } else {
        Producer
    }
}

/// The names of ignored keys, with suggestions for near misses; never their values.
fn listing(entries: &[&Entry], component: Component) -> String {
    let mut entries = entries.to_vec();
    entries.stable_sort_by_cached_key(|entry| {
        ["producer", "kafka"].map(|word| !entry.key.to_lowercase().contains(word))
    });
    let named = entries.iter().enumerate().map(|(index, entry)| {
        let key = entry.key.replace(['[', ']'], ".");
        if !is_plausible_key(&key) || entry.value.trim_matches('=').is_empty() {
            return format!("line {}", entry.line);
        }
        let known = component.keys().map(|(name, _)| name);
        match (index < 8)
            .then(|| nearest_name(&key, known))
            .flatten()
            .filter(|near| !key.ends_with(near))
        {
            Some(near) => format!("{} (did you mean {near}?)", entry.key),
            None => entry.key.clone(),
        }
    });
    abridged(&named.collect::<Vec<_>>())
}

fn mismatch(entries: &[Entry], syntax: Syntax, role: Component) -> String {
    let entries: Vec<_> = entries.iter().collect();
    let role_word = layout::role_word(role);
    if role != Component::Broker && role::broker_keys(&entries) > 0 {
        let keys = entries.iter().map(|it| it.key.as_str());
        let stray: Vec<_> = keys
            .filter(|it| role::is_client_key(it) && !Component::Broker.accepts(it))
            .collect();
        let ignored = match stray[..] {
            [] => String::new(),
            _ => format!(
                ". A broker ignores {}, which only a client reads",
                abridged(&stray)
            ),
        };
        return format!(
            "this is a broker's configuration, not a {role_word}'s; use it with `kdrill new \
             --describe`, or as `config-file` in [cluster]{ignored}"
        );
    }
    let ignored = if entries.is_empty() {
        String::new()
    } else {
        format!("; ignored: {}", listing(&entries, role))
    };
    format!(
        "found no {role_word} settings when reading it as {}{ignored}",
        syntax.name()
    )
}

impl Imported {
    /// Whether the given version is that of a Python client, and so not the Java client's.
    pub(crate) fn takes_release(&self, selection: &Selection) -> bool {
        self.python.is_some() && selection.release.is_some()
    }

    pub(crate) fn pairs(&self) -> Vec<(String, String)> {
        self.settings
            .iter()
            .map(|it| (it.key.clone(), it.value.clone()))
            .collect()
    }

    /// Notes a setting that does not do what its author meant.
    fn warn(&mut self, note: String) {
        self.notes.insert(self.warnings, note);
        self.warnings += 1;
    }

    fn take(
        &mut self,
        section: &Section<'_>,
        entries: &[Entry],
        syntax: Syntax,
        selection: &Selection,
    ) {
        if self.sections.len() > 1 && selection.section.is_none() {
            self.notes.push(format!(
                "read section `{}` of {} (choose with --section or `config-section`)",
                section.name,
                abridged(&self.sections)
            ));
        }
        let is_guessed = section.layout == Layout::Prefixed && selection.client.is_none();
        if is_guessed && self.component == Component::Producer && self.python.is_none() {
            self.notes.push(
                "the file does not name its client, so the Java client and its defaults are \
                 assumed (choose with --client or `client`)"
                    .to_owned(),
            );
        }
        let variables = placeholders::Variables::of(entries);
        // Clients validate a plain file's unknown keys, unless librdkafka was only detected.
        let passes_unknown = section.layout == Layout::Plain
            && syntax != Syntax::Log
            && (selection.client.is_some()
                || matches!(self.component, Component::Producer | Component::Consumer));
        let mut used = SortedSet::new();
        for binding in &section.bindings {
            let key = binding.key;
            let entry = binding.entry;
            let is_quotable = is_plausible_key(key) && !entry.value.trim_matches('=').is_empty();
            if self.component.accepts(key) || (passes_unknown && is_quotable) {
                self.add(binding, &variables, section.layout);
            } else if key == names::TOPIC {
                self.topic = variables.resolve(&entry.value);
            } else if !matches!(key, names::CONNECTOR | names::GUARANTEE) {
                continue;
            }
            used.insert(std::ptr::from_ref(entry));
        }
        let mut ignored: Vec<_> = entries
            .iter()
            .filter(|it| !used.contains(&std::ptr::from_ref(*it)))
            .collect();
        ignored.retain(|it| {
            it.group == section.bindings[0].entry.group
                && !pattern!(r"^spring\.(profiles|config\.activate)").is_match(&it.key)
        });
        if section.layout == Layout::Connect && selection.role == Component::Producer {
            self.take_tolerance(&mut ignored, &variables);
        }
        self.take_topic_settings(&mut ignored, &variables);
        if !ignored.is_empty() {
            self.notes.push(format!(
                "ignored, not settings of this {}: {}",
                layout::role_word(selection.role),
                listing(&ignored, self.component)
            ));
        }
        if selection.role == Component::Broker || section.layout == Layout::Connect {
            self.note_misspelled(&ignored, selection.role);
        }
        if selection.role == Component::Producer {
            self.notation = Notation::of(section, entries, syntax, self.python.is_some());
            self.note_misplaced(&ignored, section.layout);
            self.add_defaults(section, &variables, selection);
        }
        if syntax == Syntax::Log {
            self.drop_logged_defaults();
        }
    }

    /// Takes the keys with which Spring Cloud Stream, Connect and Streams configure a topic.
    fn take_topic_settings(
        &mut self,
        ignored: &mut Vec<&Entry>,
        variables: &placeholders::Variables<'_>,
    ) {
        let names = pattern!(
            r"(?:^|\.)topic\.(?:properties\.|creation\.default\.)?(min\.insync\.replicas|cleanup\.policy|max\.message\.bytes)$"
        );
        ignored.retain(|entry| {
            let Some((found, value)) = names
                .captures(&entry.key)
                .zip(variables.resolve(&entry.value))
            else {
                return true;
            };
            let key = found[1].to_owned();
            let line = entry.line;
            self.notes.push(format!(
                "line {line}: {key} configures the topic, not the client"
            ));
            let entry = Some((*entry).clone());
            self.topic_settings.push(Setting { key, value, entry });
            false
        });
    }

    /// Notes misspelled variables: images map them to keys literally, and Kafka ignores the result.
    fn note_misspelled(&mut self, ignored: &[&Entry], role: Component) {
        let names = names::Names::of(role);
        for entry in ignored {
            if let Some((prefix, key)) = names.split(&entry.key)
                && pattern!(r"^(kafka(\.cfg)?|connect\.(producer|consumer))$").is_match(&prefix)
                && names::is_misspelled_variable(&entry.key, key)
            {
                self.warn(format!(
                    "line {}: `{}` has no effect: the image turns it into `{}`, which Kafka does \
                     not have; write {}",
                    entry.line,
                    entry.key,
                    names::key_of_variable(entry.key.get(prefix.len() + 1..).unwrap_or_default()),
                    format!("{prefix}.{key}").to_uppercase().replace('.', "_")
                ));
            }
        }
    }

    /// Notes the producer keys that a framework ignores for lack of their prefix, such as
    /// `spring.kafka.producer.linger-ms`, or `acks` in a connector.
    fn note_misplaced(&mut self, ignored: &[&Entry], layout: Layout) {
        let Some(framework) = layout.framework() else {
            return;
        };
        let names = names::Names::of(Component::Producer);
        let spring = pattern!(r"^spring\.kafka(\.producer)?(\.properties)?$");
        let incomplete = pattern!(r"^((spec\.)?config|connect|kafka)?(\.?producer)?$");
        for entry in ignored {
            let Some((prefix, key)) = names.split(&entry.key) else {
                continue;
            };
            // Without Spring's prefix, a key that other clients have may be meant for one of them.
            let is_misplaced = spring.is_match(&prefix)
                || (incomplete.is_match(&prefix)
                    && !Component::Consumer.accepts(key)
                    && !names::is_misspelled_variable(&entry.key, key));
            if is_misplaced && Component::Producer.simulates(key) {
                self.warn(format!(
                    "line {}: `{}` does not reach the client in {framework}; write {}",
                    entry.line,
                    entry.key,
                    self.notation.name(key)
                ));
            }
        }
    }
}

fn syntax_of(name: &str, text: &str, selection: &Selection) -> Syntax {
    let chosen = selection.format.as_ref().and_then(|it| it.parse().ok());
    chosen.unwrap_or_else(|| Syntax::detect(name, text))
}

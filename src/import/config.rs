//! Picks one client's or broker's settings from a configuration file, and reports what it ignored.

mod layout;
mod names;
mod placeholders;
mod profiles;
mod sections;
mod values;

use crate::compact::{Sort, SortedSet};
use crate::kafka::config::catalog::Component;
use crate::kafka::config::nearest_name;
use crate::kafka::config::secrets::is_plausible_key;
use crate::kafka::version::KafkaVersion;

use super::document::{self, Entry, Syntax};
use super::{abridged, pattern};
use layout::Layout;
use sections::Section;

/// Keys in one configuration file at most, Kafka's or not.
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

/// What to read. Whatever is `None` is detected.
#[derive(Clone, Debug, PartialEq)]
pub(crate) struct Selection {
    /// `Producer`, `Consumer` or `Broker`.
    pub(crate) role: Component,
    /// `Producer` or `Librdkafka`.
    pub(crate) client: Option<Component>,
    pub(crate) format: Option<String>,
    pub(crate) profile: Option<String>,
    pub(crate) section: Option<String>,
}

impl Selection {
    pub(crate) fn of(role: Component) -> Self {
        Self {
            role,
            client: None,
            format: None,
            profile: None,
            section: None,
        }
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
    /// The detected format, in words.
    pub(crate) format: String,
    pub(crate) component: Component,
    pub(crate) version: Option<KafkaVersion>,
    /// In ascending precedence.
    pub(crate) settings: Vec<Setting>,
    pub(crate) topic: Option<String>,
    /// The names of all clients that the file configures.
    pub(crate) sections: Vec<String>,
    pub(crate) notes: Vec<String>,
    /// Why the file does not configure this kind of component, if it does not.
    pub(crate) mismatch: Option<String>,
}

/// Reads a file. `profile_file` returns the name and text of a profile's own file, if it has one.
pub(crate) fn read(
    (name, text): (&str, &str),
    selection: &Selection,
    profile_file: &mut dyn FnMut(&str) -> Option<(String, String)>,
) -> Result<Imported, String> {
    let syntax = syntax_of(name, text, selection);
    let mut entries = flatten(text, syntax, selection.role)?;
    let active = profiles::active(&entries, selection.profile.as_deref());
    let (mut found, mut file) = (SortedSet::new(), 0);
    for profile in &active {
        if let Some((name, text)) = profile_file(profile) {
            let more = flatten(&text, Syntax::detect(&name, &text), selection.role)
                .map_err(|why| format!("{name}: {why}"))?;
            file += 1;
            entries.extend(more.into_iter().map(|entry| Entry { file, ..entry }));
            found.insert(profile.clone());
        }
    }
    found.extend(profiles::apply(&mut entries, &active));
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
    let sections = sections::find(&entries, syntax, selection)?;
    let names: Vec<_> = sections.iter().map(|it| it.name.clone()).collect();
    let section =
        match &selection.section {
            Some(wanted) => Some(sections.iter().find(|it| it.name == *wanted).ok_or_else(
                || {
                    format!(
                        "unknown section `{wanted}`; the file has {}",
                        abridged(&names)
                    )
                },
            )?),
            None => sections.first(),
        };
    let mut imported = Imported {
        format: match section.and_then(|it| it.layout.framework()) {
            Some(framework) => format!("{framework} {}", syntax.name()),
            None => syntax.name().to_owned(),
        },
        component: selection
            .client
            .or(section.map(|it| client_of(it, syntax, selection.role)))
            .unwrap_or(selection.role),
        version: None,
        settings: Vec::new(),
        topic: None,
        sections: names,
        notes: Vec::from_iter(profiles::note(&active, &found)),
        mismatch: None,
    };
    match section {
        Some(section) => {
            if syntax == Syntax::Log {
                imported.version = document::client_version(text, section.bindings[0].entry.line);
            }
            imported.take(section, &entries, syntax, selection);
        }
        None if entries.is_empty() && syntax == Syntax::Properties => {}
        None => imported.mismatch = Some(mismatch(&entries, syntax, selection.role)),
    }
    Ok(imported)
}

/// Parses a file, and joins lists of scalars with commas.
fn flatten(text: &str, syntax: Syntax, role: Component) -> Result<Vec<Entry>, String> {
    let class = match role {
        Component::Broker => "KafkaConfig",
        Component::Consumer => "ConsumerConfig",
        _ => "ProducerConfig",
    };
    let mut parsed = syntax.parse(text, class)?;
    if syntax == Syntax::Yaml && parsed.len() <= FILE_KEYS_MAX {
        parsed = document::unwrap_manifests(parsed)?;
    }
    if parsed.len() > FILE_KEYS_MAX {
        return Err(format!(
            "a configuration file has at most {FILE_KEYS_MAX} keys"
        ));
    }
    let mut entries: Vec<Entry> = Vec::new();
    for mut entry in parsed {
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

/// Decides by the keys that only one client has, and then by the language.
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
        Syntax::Python => !is_kafka_python(section),
        Syntax::Properties => false,
        _ => is_dotnet || (syntax == Syntax::Json && keys.contains("sasl.password")),
    };
    if rdkafka > java || (rdkafka == java && leans_to_rdkafka) {
        Librdkafka
    } else {
        Producer
    }
}

fn is_kafka_python(section: &Section<'_>) -> bool {
    section
        .bindings
        .iter()
        .any(|it| it.key.contains('.') && it.entry.key == it.key.replace('.', "_"))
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
    if role != Component::Broker && sections::broker_keys(&entries) > 0 {
        return format!(
            "this is a broker's configuration, not a {role_word}'s; use it with `kdrill new \
             --describe`, or as `config-file` in [cluster]"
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
        if syntax == Syntax::Python && is_kafka_python(section) {
            self.notes.push(
                "kafka-python and aiokafka are not simulated, and their defaults differ from \
                 the simulated client's"
                    .to_owned(),
            );
        }
        let variables = placeholders::Variables::of(entries);
        // The client itself judges unknown keys of a plain file, unless detection chose the client.
        let passes_unknown = section.layout == Layout::Plain
            && syntax != Syntax::Log
            && (selection.client.is_some()
                || matches!(self.component, Component::Producer | Component::Consumer));
        let mut used = SortedSet::new();
        for binding in &section.bindings {
            let (key, entry) = (binding.key, binding.entry);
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
        if !ignored.is_empty() {
            self.notes.push(format!(
                "ignored, not settings of this {}: {}",
                layout::role_word(selection.role),
                listing(&ignored, self.component)
            ));
        }
        if selection.role == Component::Producer {
            self.note_misplaced(&ignored);
            self.add_defaults(section, &variables);
        }
        if syntax == Syntax::Log {
            self.drop_logged_defaults();
        }
    }

    /// Spring Boot silently ignores `spring.kafka.producer.linger-ms`, a common mistake.
    fn note_misplaced(&mut self, ignored: &[&Entry]) {
        let names = names::Names::of(Component::Producer);
        for entry in ignored {
            if let Some((prefix, key)) = names.split(&entry.key)
                && pattern!(r"^spring\.kafka(\.producer)?(\.properties)?$").is_match(&prefix)
                && Component::Producer.simulates(key)
            {
                self.notes.push(format!(
                    "line {}: `{}` does not reach the client in Spring Boot; write \
                     spring.kafka.producer.properties.{key}",
                    entry.line, entry.key
                ));
            }
        }
    }
}

fn syntax_of(name: &str, text: &str, selection: &Selection) -> Syntax {
    match selection.format.as_deref() {
        Some("properties") => Syntax::Properties,
        Some("yaml") => Syntax::Yaml,
        Some("json") => Syntax::Json,
        Some("env") => Syntax::Env,
        Some("python") => Syntax::Python,
        Some("log") => Syntax::Log,
        _ => Syntax::detect(name, text),
    }
}

//! Configuration import: converts values from a framework's notation (units, enum names,
//! placeholders) to those that the Kafka client receives, and adds the framework's defaults.

use crate::command::units;
use crate::import::pattern;
use crate::kafka::config::catalog::Component;
use crate::kafka::config::{DefaultValue, MASK, Valid, is_secret, shown};
use crate::kafka::version::KafkaVersion;

use super::layout::{Binding, Layout};
use super::names::{self, squashed};
use super::placeholders::{Variables, placeholder};
use super::sections::Section;
use super::{Imported, Selection, Setting, binder};

impl Imported {
    pub(crate) fn get(&self, key: &str) -> Option<&str> {
        self.settings
            .iter()
            .find(|it| it.key == key)
            .map(|it| it.value.as_str())
    }

    pub(super) fn remove(&mut self, key: &str) {
        self.settings.retain(|it| it.key != key);
        self.unknown.retain(|it| it != key);
    }

    pub(super) fn add(&mut self, binding: &Binding<'_>, variables: &Variables<'_>, layout: Layout) {
        let key = binding.key;
        let mut entry = binding.entry.clone();
        self.remove(key);
        let mut value = entry.value.clone();
        if !is_secret(key) && placeholder().is_match(&value) {
            let mut note = |outcome: &str| {
                self.notes.push(format!(
                    "line {}: `{key}` has a placeholder{outcome}",
                    entry.line
                ));
            };
            value = match variables
                .resolve(&value)
                .filter(|it| !it.is_empty() || key == "transactional.id")
            {
                Some(value) => {
                    note(&format!("; using `{}`", shown(key, &value)));
                    value
                }
                // Whether there is an id matters more than its text.
                None if key == "transactional.id" => {
                    note(" without a default; using `x` in its place");
                    self.unknown.push(key.to_owned());
                    placeholder().replace_all(&value, "x").into_owned()
                }
                None => {
                    note(" without a default; treated as not set");
                    return self.unknown.push(key.to_owned());
                }
            };
        }
        if layout != Layout::Plain {
            if value.is_empty() {
                return;
            }
            value = converted(binding, &value, layout, self.component).unwrap_or(value);
        }
        let value = shown(key, &value).to_owned();
        if value == MASK && !is_secret(key) && !self.component.simulates(key) {
            return self.notes.push(format!(
                "line {}: `{key}` is not simulated, and its value may hold credentials",
                entry.line
            ));
        }
        entry.value = shown(key, &entry.value).into();
        self.settings.push(Setting {
            key: key.to_owned(),
            value,
            entry: Some(entry),
        });
    }

    pub(super) fn add_defaults(
        &mut self,
        section: &Section<'_>,
        variables: &Variables<'_>,
        selection: &Selection,
    ) {
        if let Some(client) = self.python {
            return self.add_python_defaults(client, selection);
        }
        let mut defaults = section.layout.producer_defaults().to_vec();
        let guarantee = section
            .bindings
            .iter()
            .rfind(|it| it.key == names::GUARANTEE)
            .and_then(|it| variables.resolve(&it.entry.value));
        if section.layout == Layout::Streams
            && guarantee.is_some_and(|it| it.starts_with("exactly_once"))
        {
            defaults.extend([
                ("transactional.id", "streams-1"),
                ("transaction.timeout.ms", "10000"),
                ("delivery.timeout.ms", "2147483647"),
            ]);
        }
        if section.layout == Layout::Quarkus {
            self.topic = self.topic.take().or_else(|| {
                section
                    .bindings
                    .last()
                    .map(|it| it.section.clone())
                    .filter(|it| !it.is_empty())
            });
            // Quarkus configures a transactional channel with acks=all.
            if self.get("transactional.id").is_some() {
                defaults.clear();
            }
        }
        let mut framework = section.layout.framework().unwrap_or_default();
        if section.bindings.iter().any(|it| binder::is_own(it.entry)) {
            framework = "Spring Cloud Stream";
            defaults.push(("linger.ms", "0"));
            let get = |key| selection.get(key).or(self.get(key));
            let needs_all =
                get("transactional.id").is_some() || get("enable.idempotence") == Some("true");
            if !needs_all && get("acks").is_none() {
                defaults.push(("acks", "1"));
                self.unknown.push("acks".to_owned());
                self.notes.push(
                    "assuming Spring Cloud Stream before 5.0.2; later releases default to acks=all"
                        .to_owned(),
                );
            }
        }
        let defaults = defaults
            .into_iter()
            .map(|(key, value)| (key, value.to_owned()));
        self.put_defaults(&format!("{framework} itself sets"), defaults.collect());
    }

    /// Adds the defaults that the file does not override, and lists them in a note after `intro`.
    pub(super) fn put_defaults(&mut self, intro: &str, mut defaults: Vec<(&str, String)>) {
        defaults.retain(|(key, _)| self.get(key).is_none() && self.component.accepts(key));
        if !defaults.is_empty() {
            let listed: Vec<_> = defaults
                .iter()
                .map(|(key, value)| format!("{key}={value}"))
                .collect();
            self.notes.push(format!("{intro} {}", listed.join(", ")));
        }
        self.settings
            .extend(defaults.into_iter().map(|(key, value)| Setting {
                key: key.to_owned(),
                value,
                entry: None,
            }));
    }

    /// Drops logged defaults, which the client validates more strictly when set explicitly.
    pub(super) fn drop_logged_defaults(&mut self) {
        if let Some(old) = self.version.filter(|it| !it.is_supported_client()) {
            let nearest = old.clamp(KafkaVersion::OLDEST_CLIENT, KafkaVersion::NEWEST);
            self.notes
                .push(format!("client {old} is not simulated; using {nearest}"));
            self.version = Some(nearest);
        }
        if self.version.is_none()
            && self
                .get("partitioner.class")
                .is_some_and(|it| it.ends_with("internals.DefaultPartitioner"))
        {
            self.notes.push(
                "no `Kafka version` line; assuming 3.2, the last that defaults to \
                 DefaultPartitioner"
                    .to_owned(),
            );
            self.version = Some(KafkaVersion::new(3, 2, 0));
            self.is_version_assumed = true;
        }
        let component = self.component;
        let version = self.version.unwrap_or(KafkaVersion::DEFAULT);
        let before = self.settings.len();
        self.settings.retain(|it| component.simulates(&it.key));
        self.notes.push(format!(
            "{} logged keys are not simulated",
            before - self.settings.len()
        ));
        for key in ["enable.idempotence", "delivery.timeout.ms"] {
            let default = component.find(key).map(|it| it.default(version));
            if matches!(default, Some(DefaultValue::Text(text)) if Some(text) == self.get(key)) {
                self.remove(key);
            }
        }
        // Older clients log acks before idempotence overrides it.
        if self.get("acks") == Some("1")
            && (self.get("enable.idempotence") == Some("true")
                || self.get("transactional.id").is_some())
        {
            self.remove("acks");
        }
    }
}

fn converted(
    binding: &Binding<'_>,
    value: &str,
    layout: Layout,
    component: Component,
) -> Option<String> {
    let key = binding.key;
    let written = squashed(&binding.entry.key);
    if layout == Layout::Spring
        && !written.contains("properties")
        && !written.contains("configuration")
    {
        return match key {
            // Spring's `DataSize` units are binary.
            "batch.size" | "buffer.memory" | "fetch.min.bytes" => Some(
                units::size(&pattern!(r"([KMGT])B$").replace(value.trim(), "${1}iB"))
                    .ok()?
                    .to_string(),
            ),
            // Spring numbers the producers behind the prefix.
            "transactional.id" => Some(format!("{value}0")),
            "compression.type" if binder::is_own(binding.entry) => Some(value.to_lowercase()),
            "isolation.level" => Some(value.to_lowercase().replace('-', "_")),
            _ if key.contains(".ms") => Some(units::duration(value).ok()?.as_millis().to_string()),
            _ => None,
        };
    }
    if layout != Layout::Prefixed {
        return None;
    }
    // Enum names, as in .NET.
    match (key, squashed(value).as_str(), component.find(key)?.valid) {
        ("acks", "none", _) => Some("0".to_owned()),
        ("acks", "leader", _) => Some("1".to_owned()),
        ("partitioner", name, _) => Some(
            name.replace("random", "_random")
                .trim_start_matches('_')
                .to_owned(),
        ),
        (_, name, Valid::OneOf(choices) | Valid::OneOfIgnoringCase(choices))
            if value.starts_with(char::is_uppercase) && !choices.contains(&value) =>
        {
            choices
                .iter()
                .find(|it| squashed(it) == name)
                .map(|it| (*it).to_owned())
        }
        _ => None,
    }
}

//! Describes the changes of a fix, with or without their targets.

use super::Fix;
use super::size::Unit;
use super::target::{self, Group, Kind, Target};
use crate::compact::push_new;
use crate::insight::observation::names;
use crate::kafka::config::{self, catalog::Component};
use crate::session::Session;
use crate::sim::command::property::PRODUCER_BYTE_RATE;
use crate::sim::config::ProducerConfig;
use crate::text::strings::listed;

/// A label gives the settings of this many targets of one kind.
const GROUPS_MAX: usize = 2;

/// A smaller number of bytes needs no unit to be read.
const SIZE_MIN: u64 = 10_000;
const OTHERS: &str = "similar values elsewhere";

/// One change as the user would make it.
#[derive(Clone, Debug)]
pub(super) struct Shown {
    pub(super) target: Target,
    pub(super) key: String,
    pub(super) text: String,
    /// The path for `--set` that stands for it; empty in a lesson's suggestion.
    pub(super) path: String,
    /// What a sentence adds in parentheses, such as the value with its unit.
    pub(super) note: Option<String>,
}

/// Several paths can stand for one change.
impl PartialEq for Shown {
    fn eq(&self, other: &Self) -> bool {
        self.target == other.target && self.text == other.text
    }
}

/// The value of a Kafka setting with its unit, if it is a large size.
pub(super) fn size_note(key: &str, value: &str) -> Option<String> {
    let unit = match key.rsplit(['.', '_']).next()? {
        "bytes" | "size" | "memory" => Unit::Bytes,
        "kbytes" => Unit::Kibibytes,
        _ if key == PRODUCER_BYTE_RATE => Unit::BytesPerSecond,
        _ => return None,
    };
    let value = value.parse().ok()?;
    (SIZE_MIN <= value || unit == Unit::Kibibytes).then(|| unit.text(value))
}

impl Shown {
    pub(super) fn new(target: Target, key: &str, text: String) -> Self {
        Self {
            target,
            key: key.to_owned(),
            text,
            path: String::new(),
            note: None,
        }
    }

    /// Replaces the value of a setting, and keeps the spelling of its name.
    pub(super) fn set_value(&mut self, value: &str) {
        self.note = size_note(&self.key, value);
        let start = self.text.find('=').map_or(0, |it| it + 1);
        self.text.replace_range(start.., value);
    }

    fn is_table(&self) -> bool {
        self.text.contains('{')
    }

    pub(super) fn is_setting(&self) -> bool {
        let is_simulated = matches!(
            self.target.kind,
            Kind::Application | Kind::Cluster | Kind::Operation
        );
        self.text.contains('=') && !is_simulated
    }
}

impl Fix {
    /// `acks=all linger.ms=0`, or `without broker kill 1`.
    pub(crate) fn settings(&self) -> String {
        self.describe(str::to_owned)
    }

    /// The same, marked as code.
    pub(crate) fn title(&self) -> String {
        self.describe(code)
    }

    pub(crate) fn targets(&self) -> Vec<Group> {
        target::grouped(&self.shown)
    }

    /// `` `acks=all` on producer `trips`, `min.insync.replicas=2` on topic `events` ``.
    pub(crate) fn label(&self) -> String {
        let all = self.without(code).into_iter().chain(self.changes_label());
        all.collect::<Vec<_>>().join(", and with ")
    }

    fn changes_label(&self) -> Option<String> {
        let mut parts = Vec::new();
        for groups in self
            .targets()
            .chunk_by(|a, b| a.target.kind == b.target.kind)
        {
            for Group { target, settings } in groups.iter().take(GROUPS_MAX) {
                let separator = if *target == Target::default() {
                    "`, `"
                } else {
                    " "
                };
                parts.push(
                    code(&settings.join(separator)) + &self.notes(settings) + &target.phrase(),
                );
            }
            let others: usize = groups
                .iter()
                .skip(GROUPS_MAX)
                .map(|it| it.target.names.len())
                .sum();
            parts.extend((others > 0).then(|| format!("similar values on {others} more")));
        }
        (!parts.is_empty()).then(|| parts.join(", "))
    }

    /// Each change from its value in `run` to the new one, with units and with its target:
    /// `` `buffer.memory` 8 MiB → 20 MiB on producer `shop` ``.
    pub(crate) fn transitions(&self, run: &Session, arrow: &str) -> String {
        let mut parts = Vec::new();
        let mut keys = Vec::new();
        for Group { target, settings } in self.targets() {
            let mut texts = Vec::new();
            for text in &settings {
                let key = text.split('=').next().unwrap_or_default().to_owned();
                let mut all = self.shown.iter();
                if let Some(shown) = all
                    .find(|it| it.text == *text)
                    .filter(|_| !keys.contains(&key))
                {
                    push_new(&mut texts, self.transition(shown, run, arrow));
                    keys.push(key);
                }
            }

            let texts: Vec<_> = texts.iter().map(String::as_str).collect();
            if !texts.is_empty() {
                let document = &run.scenario().document;
                let is_obvious = match target.kind {
                    Kind::Producer => document.count("producer") == 1,
                    Kind::Consumer => document.count("consumer") == 1,
                    Kind::Application => {
                        document.count("producer") == 1 && document.count("consumer") <= 1
                    }
                    Kind::Cluster | Kind::Quota => true,
                    _ => false,
                };
                let phrase = if is_obvious {
                    String::new()
                } else {
                    target.phrase()
                };
                parts.push(listed(&texts, "and") + &phrase);
            } else if !parts.iter().any(|it| it == OTHERS) {
                parts.push(OTHERS.to_owned());
            }
        }
        parts.join(", and ")
    }

    fn transition(&self, shown: &Shown, run: &Session, arrow: &str) -> String {
        // The advice describes a change that has no plain value.
        if shown.is_table() && !self.remedies.is_empty() {
            return shown
                .note
                .clone()
                .unwrap_or_else(|| "that change".to_owned());
        }
        let setting = shown.text.split_once('=');
        let Some((key, new)) = setting.filter(|it| !it.0.contains(' ') && !it.1.contains('='))
        else {
            return code(&shown.text);
        };

        let capacity = self.capacities.iter().find(|it| it.path == shown.path);
        let [old, new] = if let Some(it) = capacity.filter(|it| it.configured > 0.0) {
            [it.configured as u64, it.value].map(|value| Some(it.unit.rounded(value)))
        } else {
            let old = configured(run, &shown.target, key).or_else(|| written(run, &shown.path));
            [old.as_deref(), Some(new)].map(|it| Some(with_unit(key, it?)))
        };

        let new = new.unwrap_or_default();
        match old.filter(|it| *it != new) {
            Some(old) => format!("{} {old} {arrow} {new}", code(key)),
            None => format!("{} set to {new}", code(key)),
        }
    }

    /// Whether it has a value that is a table, which a sentence cannot quote.
    pub(crate) fn has_table(&self) -> bool {
        self.shown.iter().any(Shown::is_table)
    }

    /// The notes on some of its changes in parentheses, with a leading space; empty without any.
    fn notes(&self, settings: &[String]) -> String {
        let mut notes = Vec::new();
        for shown in self.shown.iter().filter(|it| settings.contains(&it.text)) {
            if let Some(note) = &shown.note {
                push_new(&mut notes, note.as_str());
            }
        }
        match notes[..] {
            [] => String::new(),
            _ => format!(" ({})", notes.join(", ")),
        }
    }

    /// A sentence with its label. Changes to an application, a cluster or a timeline only stand for
    /// what the user would do.
    pub(crate) fn instruction(&self) -> String {
        let label = self.changes_label().unwrap_or_default();
        if !self.omitted.is_empty() && self.spared.is_none() {
            format!("To simulate that, run {}.", self.label())
        } else if self.shown.iter().all(Shown::is_setting) {
            format!("Set {label}.")
        } else {
            format!("To simulate that, use {label}.")
        }
    }

    /// Whether it has a setting or a tool's option that the user can copy to a real cluster.
    pub(crate) fn has_real_values(&self) -> bool {
        let is_real = |it: &Shown| it.is_setting() || it.target.kind == Kind::Operation;
        self.shown.iter().any(is_real)
    }

    fn without(&self, quote: fn(&str) -> String) -> Option<String> {
        let name = self.omitted.first()?.name(quote);
        Some(match self.omitted.len() - 1 {
            0 => format!("without {name}"),
            others => format!("without {name} and {others} more"),
        })
    }

    /// A key with a value for each subject shows the first.
    fn describe(&self, quote: fn(&str) -> String) -> String {
        let mut first: Vec<&Shown> = Vec::new();
        let mut more = "";
        for shown in &self.shown {
            match first.iter().find(|it| it.key == shown.key) {
                None => first.push(shown),
                Some(it) if it.text != shown.text => more = " (with similar values elsewhere)",
                Some(_) => {}
            }
        }
        let (commands, settings): (Vec<_>, Vec<_>) = first
            .into_iter()
            .partition(|it| it.target == Target::default());
        let joined =
            |all: &Vec<&Shown>| all.iter().map(|it| &*it.text).collect::<Vec<_>>().join(" ");
        let texts: Vec<_> = [settings, commands]
            .iter()
            .filter(|it| !it.is_empty())
            .map(joined)
            .collect();
        let mut parts = Vec::from_iter(self.without(quote));
        parts.extend((!texts.is_empty()).then(|| quote(&texts.join(", ")) + more));
        parts.join(", with ")
    }
}

/// The value of a setting on the target's first host, unless it may be a secret.
fn configured(run: &Session, target: &Target, key: &str) -> Option<String> {
    let simulation = run.simulation();
    let config = &run.scenario().config;
    let (component, version, given) = match target.kind {
        Kind::Producer => {
            let service = target.names.first()?;
            let mut producers = simulation.exact_producers();
            let producer = producers.find(|&it| names::service_of(simulation, it) == service)?;
            let ProducerConfig { client, given, .. } = config.producers.get(producer.index())?;
            // That of a transactional librdkafka producer follows its transaction timeout.
            if key == "message.timeout.ms" {
                return Some(client.delivery_timeout()?.as_millis().to_string());
            }
            let version = client.java().map_or(config.kafka, |it| it.version);
            (client.component(), version, given)
        }
        Kind::Consumer if key == "session.timeout.ms" => {
            let group = target.names.first()?;
            let mut consumers = config.consumers.iter();
            let member = consumers.find(|it| names::group(config, it.group) == group)?;
            return Some(member.settings.session_timeout_ms.to_string());
        }
        Kind::Topic => {
            let name = target.names.first()?;
            let mut topics = config.topic_indices();
            let topic = topics.find(|&it| config.topic_name(it) == name)?;
            let existing = config.topics.get(topic.index())?.existing.as_ref()?;
            let (_, value) = existing.given.iter().rfind(|it| it.0 == key)?;
            return (config::shown(key, value) == *value).then(|| value.clone());
        }
        Kind::Brokers | Kind::Controllers if target.names.is_empty() => (
            Component::Broker,
            config.kafka,
            &config.brokers.first()?.given,
        ),
        _ => return None,
    };

    let value = component.number_or_text(version, given, component.find(key)?.name);
    let value = value.map_or_else(|text| text, |number| number.to_string());
    (config::shown(key, &value) == value && !value.is_empty()).then_some(value)
}

/// The number that the scenario has at a path such as `topic.orders.partitions`.
fn written(run: &Session, path: &str) -> Option<String> {
    let document = &run.scenario().document;
    let (table, rest) = path.split_once('.')?;
    let (name, key) = document.split_name(table, rest)?;
    let text = document.text(table, name, key)?;
    text.parse::<u64>().is_ok().then_some(text)
}

/// A size or a time with its unit, and any other value as it is.
fn with_unit(key: &str, value: &str) -> String {
    let value = value.trim_matches('"');
    let millis = value
        .parse::<u32>()
        .ok()
        .filter(|_| key.rsplit(['.', '_']).next() == Some("ms"));
    let time = millis.map(|it| match it % 1_000 {
        0 if it > 0 => format!("{} s", it / 1_000),
        _ => format!("{it} ms"),
    });
    time.or_else(|| size_note(key, value))
        .unwrap_or_else(|| value.to_owned())
}

fn code(text: &str) -> String {
    format!("`{text}`")
}

#[cfg(test)]
mod tests {
    use super::size_note;

    #[test]
    fn only_large_sizes_get_a_unit() {
        for (key, value, note) in [
            ("buffer.memory", "150994944", Some("144 MiB")),
            ("batch.size", "16384", Some("16 KiB")),
            ("queue.buffering.max.kbytes", "2048", Some("2 MiB")),
            ("producer_byte_rate", "2300000", Some("2.3MB/s")),
            ("batch.size", "9999", None),
            ("send.buffer.bytes", "-1", None),
            ("queue.buffering.max.messages", "500000", None),
            ("delivery.timeout.ms", "330000", None),
        ] {
            assert_eq!(size_note(key, value).as_deref(), note, "{key}");
        }
    }
}

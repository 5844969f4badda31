//! Tests the catalogue's conditions against a message, its surroundings and the user's file.

use regex::Regex;

use super::catalog::{Address, Cause, Condition};
use super::client::Library;
use super::platform::{self, Stack};
use super::scan::Detection;
use super::search;
use crate::kafka::config::DefaultValue;
use crate::kafka::config::catalog::Component;
use crate::kafka::version::KafkaVersion;
use crate::text::pattern::{compiled, pattern};

/// One client's configuration, from the user's file.
pub(crate) struct Settings {
    pub(crate) component: Component,
    pub(crate) version: KafkaVersion,
    /// In ascending precedence, with secrets masked. Its topic's settings are among them.
    pub(crate) pairs: Vec<(String, String)>,
    pub(crate) library: Library,
    /// Only what the client is constructed with.
    pub(crate) given: Vec<(String, String)>,
}

impl Settings {
    /// The given or default value; `None` if the file has none and the client has no default.
    pub(super) fn get(&self, name: &str) -> Option<&str> {
        let given = self
            .component
            .given(&self.pairs, name)
            .or_else(|| self.pairs.iter().rfind(|it| it.0 == name));
        given
            .map(|it| it.1.trim())
            .or_else(|| default(self.component, self.version, name))
    }
}

pub(super) fn default(
    component: Component,
    version: KafkaVersion,
    name: &str,
) -> Option<&'static str> {
    match component.find(name)?.default(version) {
        DefaultValue::Text(text) => Some(text),
        DefaultValue::Null | DefaultValue::Required => None,
    }
}

/// A setting's value, as a number in the message implies it.
#[derive(serde::Serialize)]
pub(crate) struct Revealed {
    pub(crate) name: &'static str,
    /// The number as written in the message, before scaling and rounding.
    pub(crate) number: u64,
    pub(crate) value: u64,
    pub(crate) approximate: bool,
    pub(crate) is_default: bool,
    /// The value in the user's file, if it disagrees.
    pub(crate) conflicts_with: Option<u64>,
    pub(crate) note: Option<&'static str>,
    /// A setting that this client lacks, and whose role this one has.
    #[serde(skip)]
    pub(super) replaces: Option<&'static str>,
}

/// What is known about one detection.
pub(super) struct Evidence<'a> {
    pub(super) detection: &'a Detection,
    pub(super) stack: Stack,
    settings: Option<&'a Settings>,
    /// Settings of the file that the message contradicts. No condition on them holds.
    pub(super) overridden: Vec<&'static str>,
}

impl<'a> Evidence<'a> {
    pub(super) fn new(detection: &'a Detection, settings: Option<&'a Settings>) -> Self {
        let mut candidates = detection.platforms.clone();
        if settings.is_some_and(|it| it.component == Component::Librdkafka) {
            candidates.extend(platform::by_id("librdkafka"));
        }
        if let Some(Library::Python(python)) = settings.map(|it| it.library) {
            candidates.extend(platform::by_id(python.id()));
        }
        Self {
            detection,
            stack: Stack::of(&candidates),
            settings,
            overridden: Vec::new(),
        }
    }

    /// If the condition holds, the `name=value` settings that it rests on.
    pub(super) fn test(&self, condition: &Condition) -> Option<Vec<String>> {
        (condition.using.is_empty() || self.stack.has_any(&condition.using)).then_some(())?;
        condition
            .client
            .is_none_or(|it| it == self.detection.client())
            .then_some(())?;
        (!condition.prose || self.detection.error.is_symptom()).then_some(())?;
        let mut values = Vec::new();
        for (name, pattern) in &condition.settings {
            let value = self.setting(name)?;
            regex(pattern.as_str()?).is_match(value).then_some(())?;
            values.push(format!("{name}={value}"));
        }
        if let Some(wanted) = condition.address {
            let servers = self.setting("bootstrap.servers")?;
            (address(&self.detection.context, servers)? == wanted).then_some(())?;
            values.push(format!("bootstrap.servers={servers}"));
        }
        let holds =
            |pattern: Option<&str>, text: &str| pattern.is_none_or(|it| regex(it).is_match(text));
        (holds(condition.text.as_deref(), &self.detection.context)
            && holds(condition.nearby.as_deref(), &self.detection.nearby))
        .then_some(values)
    }

    /// The words of the message that show this cause, if it has any.
    pub(super) fn proof(&self, cause: &Cause) -> Option<&'a str> {
        let detection = self.detection;
        let entry = detection
            .entry
            .as_ref()
            .filter(|_| !detection.assumes_kafka)?;
        if detection.error.decisive {
            return Some(&detection.matched);
        }
        Some(regex(cause.proof.as_ref()?).find(entry)?.as_str())
    }

    fn setting(&self, name: &str) -> Option<&'a str> {
        let settings = self.settings.filter(|_| !self.overridden.contains(&name));
        settings?.get(name).filter(|it| !it.is_empty())
    }
}

fn regex(pattern: &str) -> Regex {
    compiled(&format!("(?i){}", search::with_terms(pattern)))
}

/// Whether `servers` has the broker address in a message. `None` if there is no address, or only
/// an IP address that a listed name may resolve to.
fn address(message: &str, servers: &str) -> Option<Address> {
    let addresses = |text: &str| -> Vec<String> {
        let text = text.to_lowercase();
        let text = pattern!(r"127\.0\.0\.1|\[::1\]").replace_all(&text, "localhost");
        // Java prints `name/IP:port`. Other numbers after a colon are times or source lines.
        let found = pattern!(r"(?-u)([\w.-]+)(?:/[\w.<>]+)?:(\d?9\d{3}|3\d{4})\b");
        let each = found.captures_iter(&text);
        each.map(|it| format!("{}:{}", &it[1], &it[2])).collect()
    };
    let named = addresses(message);
    let listed = addresses(servers);
    if named.iter().any(|it| listed.contains(it)) {
        return Some(Address::Listed);
    }
    let is_name = |it: &String| it.contains(char::is_alphabetic);
    let is_comparable = |it: &String| is_name(it) || !listed.iter().any(is_name);
    (!listed.is_empty() && named.iter().any(is_comparable)).then_some(Address::Unlisted)
}

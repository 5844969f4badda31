//! Configuration import for kafka-python and aiokafka: detects them, and sets their defaults on the
//! Java producer, which is simulated in their place.

use std::fmt;

use crate::import::pattern;
use crate::kafka::config::catalog::{Component, Pairs};
use crate::kafka::version::KafkaVersion;

use super::sections::Section;
use super::{Imported, Selection};

/// Assumed if no release is given: the last with `acks=1`, so that durability is not overstated.
const ASSUMED_RELEASE: KafkaVersion = KafkaVersion::new(2, 3, 0);
/// The `buffer.memory` of a client whose buffer has no limit.
const UNLIMITED_BUFFER_BYTES: u64 = 1 << 30;
const TIMEOUT_MS_MAX: u64 = i32::MAX as u64;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum PythonClient {
    /// With its release, if a flag, the scenario or the file names it.
    KafkaPython(Option<KafkaVersion>),
    Aiokafka,
}

impl fmt::Display for PythonClient {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::KafkaPython(it) => write!(f, "kafka-python {}", it.unwrap_or(ASSUMED_RELEASE)),
            Self::Aiokafka => f.write_str("aiokafka"),
        }
    }
}

pub(super) fn uses_aiokafka(text: &str) -> bool {
    text.contains("AIOKafkaProducer") || (text.contains("aiokafka") && !uses_kafka_python(text))
}

fn uses_kafka_python(text: &str) -> bool {
    pattern!(r"\bKafkaProducer\(|(?m)^\s*(from|import) kafka\b").is_match(text)
}

impl PythonClient {
    /// The release that decides the defaults, if none was given.
    pub(crate) fn assumed_release(self) -> Option<KafkaVersion> {
        (self == Self::KafkaPython(None)).then_some(ASSUMED_RELEASE)
    }

    /// Detects the library from imports or, in a fragment, keyword arguments such as `linger_ms`.
    pub(super) fn of(text: &str, section: &Section<'_>, selection: &Selection) -> Option<Self> {
        let mut dotted = section.bindings.iter().filter(|it| it.key.contains('.'));
        if dotted.clone().any(|it| it.entry.key == it.key) {
            return None;
        }
        if uses_aiokafka(text) {
            return Some(Self::Aiokafka);
        }
        let has_keywords = dotted.any(|it| it.entry.key == it.key.replace('.', "_"));
        let is_used = if text.contains("confluent_kafka") {
            has_keywords && uses_kafka_python(text)
        } else {
            has_keywords || uses_kafka_python(text)
        };
        let in_comment = || {
            let found = pattern!(r"kafka-python[ =~v]+([0-9]+\.[0-9]+(\.[0-9]+)?)").captures(text);
            found?[1].parse().ok()
        };
        is_used.then(|| Self::KafkaPython(selection.release.or_else(in_comment)))
    }

    /// Whether this is a kafka-python that is older than the given release.
    pub(crate) fn is_before(self, major: u16, minor: u16, patch: u16) -> bool {
        let release = KafkaVersion::new(major, minor, patch);
        matches!(self, Self::KafkaPython(it) if it.unwrap_or(ASSUMED_RELEASE) < release)
    }

    /// Its id in the catalogue of `explain`.
    pub(crate) const fn id(self) -> &'static str {
        match self {
            Self::KafkaPython(_) => "kafka-python",
            Self::Aiokafka => "aiokafka",
        }
    }

    /// Whether it has no delivery timeout, so that the request timeout expires its batches.
    pub(crate) fn expires_with_request(self) -> bool {
        self == Self::Aiokafka || self.is_before(2, 2, 0)
    }

    /// Whether it lacks one of the Java producer's settings for reliable delivery.
    pub(crate) fn lacks(self, key: &str) -> bool {
        match key {
            "delivery.timeout.ms" => self.expires_with_request(),
            "enable.idempotence" | "transactional.id" | "transaction.timeout.ms" => {
                self.is_before(2, 2, 0)
            }
            _ => false,
        }
    }

    /// Why its constructor fails with settings that the Java client accepts.
    pub(crate) fn refusal(self, pairs: &Pairs) -> Option<String> {
        let get = |key| Some(Component::Producer.given(pairs, key)?.1.as_str());
        if let Some((key, _)) = pairs.iter().find(|(key, _)| self.lacks(key)) {
            return Some(format!("{self} has no `{}`", key.replace('.', "_")));
        }
        let is_idempotent =
            get("enable.idempotence") == Some("true") || get("transactional.id").is_some();
        let has_several = get("max.in.flight.requests.per.connection").is_some_and(|it| it != "1");
        (self.is_before(3, 0, 0) && is_idempotent && has_several).then(|| {
            format!("with idempotence, {self} needs `max_in_flight_requests_per_connection=1`")
        })
    }

    /// A note on the behaviour that the Java client's settings cannot reproduce.
    fn differences(self) -> String {
        let own = if self == Self::Aiokafka {
            "blocks send() as soon as one partition's batch is full"
        } else if self.is_before(2, 2, 0) {
            "expires only batches that are not in flight"
        } else {
            "has no buffer limit"
        };
        format!("unlike the simulation, {self} spreads keyless records at random and {own}")
    }

    /// The settings that make the Java client behave like this one; `get` returns user settings.
    fn defaults<'a>(self, get: impl Fn(&str) -> Option<&'a str>) -> Vec<(&'static str, String)> {
        let number =
            |key, default: u64| get(key).map_or(default, |it| it.parse().unwrap_or(default));
        let is_idempotent =
            get("enable.idempotence") == Some("true") || get("transactional.id").is_some();
        let is_aiokafka = self == Self::Aiokafka;
        let timeout = number(
            "request.timeout.ms",
            if is_aiokafka { 40_000 } else { 30_000 },
        );
        // Without a delivery timeout, a batch expires after the request timeout.
        let expiry = timeout
            .saturating_add(number("linger.ms", 0))
            .min(TIMEOUT_MS_MAX);
        // Such a client defaults to acks=1 without idempotence.
        let is_weak = is_aiokafka || self.is_before(3, 0, 0);
        let is_unlimited = !self.is_before(2, 1, 5);
        let numbers = [
            ("acks", 1, is_weak && !is_idempotent),
            ("retries", 0, self.is_before(2, 2, 0) && !is_idempotent),
            ("linger.ms", 0, true),
            // The backoff is constant.
            (
                "retry.backoff.max.ms",
                number("retry.backoff.ms", 100),
                true,
            ),
            ("buffer.memory", UNLIMITED_BUFFER_BYTES, is_unlimited),
            ("request.timeout.ms", timeout, is_aiokafka),
            ("max.block.ms", timeout, is_aiokafka),
            (
                "delivery.timeout.ms",
                TIMEOUT_MS_MAX,
                is_aiokafka && is_idempotent,
            ),
            (
                "delivery.timeout.ms",
                expiry,
                (is_aiokafka && !is_idempotent) || self.is_before(2, 2, 0),
            ),
            (
                "max.in.flight.requests.per.connection",
                1,
                is_aiokafka || (is_weak && is_idempotent),
            ),
            (
                "reconnect.backoff.max.ms",
                30_000,
                !is_aiokafka && !self.is_before(2, 0, 4),
            ),
        ];
        let applying = numbers.into_iter().filter(|(.., applies)| *applies);
        let mut defaults: Vec<_> = applying
            .map(|(key, value, _)| (key, value.to_string()))
            .collect();
        if is_weak && !is_idempotent {
            defaults.push(("enable.idempotence", "false".to_owned()));
        }
        defaults
    }
}

impl Imported {
    /// Applies a Python client's defaults and default port, and notes what settings cannot express.
    pub(super) fn add_python_defaults(&mut self, client: PythonClient, selection: &Selection) {
        // In a scenario, the delivery timeout stands for whichever setting expires the batches.
        let overrides = selection.overrides.iter().cloned();
        let mut pairs = self.pairs();
        pairs.extend(overrides.filter(|(key, _)| key != "delivery.timeout.ms"));
        self.refusal = client.refusal(&pairs);
        let defaults = client.defaults(|key| selection.get(key).or(self.get(key)));
        if !client.is_before(2, 1, 5) && self.get("buffer.memory").is_some() {
            self.remove("buffer.memory");
            self.warn(format!("`buffer_memory` has no effect in {client}"));
        }
        for servers in self
            .settings
            .iter_mut()
            .filter(|it| it.key == "bootstrap.servers")
        {
            let addresses = servers.value.split(',');
            let host = pattern!(r"^\s*([^:\s]+|\[.*\])\s*$");
            servers.value = addresses
                .map(|it| host.replace(it, "$1:9092"))
                .collect::<Vec<_>>()
                .join(",");
        }
        self.version = Some(KafkaVersion::DEFAULT);
        self.put_defaults(
            &format!("for {client}, the Java client runs with"),
            defaults,
        );
        self.notes.push(client.differences());
        if client == PythonClient::KafkaPython(None) {
            self.notes.push(format!(
                "assuming {client}; name your release with --version or `version`. Before 2.2 it \
                 does not retry, and from 3.0 it defaults to acks=all and idempotence"
            ));
        }
    }
}

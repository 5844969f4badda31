//! Fits proposed settings to a client, so that it starts with them and its other settings.

use super::platform::spell_setting;
use crate::import::config::PythonClient;
use crate::kafka::config::catalog::{Component, Pairs};
use crate::kafka::config::{Note, NoteKind, consumer, java, rdkafka};
use crate::kafka::rdkafka_version::RdkafkaVersion;
use crate::kafka::version::KafkaVersion;
use crate::remedy::typical::{Bound, Typical};
use crate::sim::config::ClientConfig;

pub(crate) const IN_FLIGHT: &str = "max.in.flight.requests.per.connection";
/// The keys that turn their limit off with 0 or -1.
const OPTIONAL_LIMITS: [&str; 3] = [
    "message.timeout.ms",
    "connections.max.idle.ms",
    "topic.metadata.refresh.interval.ms",
];

#[derive(Clone, Copy)]
pub(crate) enum Library {
    Java(KafkaVersion),
    JavaConsumer(KafkaVersion),
    Librdkafka(RdkafkaVersion),
    Python(PythonClient),
}

impl Library {
    pub(crate) fn of(client: &ClientConfig, python: Option<PythonClient>) -> Self {
        match (client, python) {
            (_, Some(python)) => Self::Python(python),
            (ClientConfig::Java(it), None) => Self::Java(it.version),
            (ClientConfig::Rdkafka(it), None) => Self::Librdkafka(it.version),
        }
    }

    pub(crate) const fn component(self) -> Component {
        match self {
            Self::Java(_) | Self::Python(_) => Component::Producer,
            Self::JavaConsumer(_) => Component::Consumer,
            Self::Librdkafka(_) => Component::Librdkafka,
        }
    }

    /// The key under which a Java client's setting is validated; `None` if it has no equivalent.
    pub(crate) fn key(self, name: &str) -> Option<String> {
        let spelled = |client| spell_setting(client, &format!("{name}=true"));
        match self {
            Self::Librdkafka(_) => Some(spelled("librdkafka")?.split_once('=')?.0.to_owned()),
            Self::Python(it) if name == "delivery.timeout.ms" && it.expires_with_request() => {
                Some("request.timeout.ms".to_owned())
            }
            Self::Python(it) => (!it.lacks(name)).then(|| name.to_owned()),
            Self::Java(_) | Self::JavaConsumer(_) => {
                self.component().accepts(name).then(|| name.to_owned())
            }
        }
    }

    /// A Java client's `name=value` as this library takes it.
    pub(crate) fn spell(self, setting: &str) -> Option<String> {
        match self {
            Self::Java(_) | Self::JavaConsumer(_) => Some(setting.to_owned()),
            Self::Librdkafka(_) => spell_setting("librdkafka", setting),
            Self::Python(it) => spell_setting(it.id(), setting),
        }
    }
}

#[derive(Clone, Copy)]
pub(crate) struct Configured<'a> {
    pub(crate) library: Library,
    /// In ascending precedence.
    pub(crate) given: &'a Pairs,
}

impl Configured<'_> {
    /// The given or default value: a number, or else its text.
    pub(crate) fn value(self, key: &str) -> Result<f64, String> {
        let version = match self.library {
            Library::Java(it) | Library::JavaConsumer(it) => it,
            Library::Librdkafka(_) | Library::Python(_) => KafkaVersion::DEFAULT,
        };
        let component = self.library.component();
        match component.number_or_text(version, self.given, key)? {
            ..=0.0 if OPTIONAL_LIMITS.contains(&key) => Ok(f64::INFINITY),
            number => Ok(number),
        }
    }

    fn given(&self, key: &str) -> Option<&str> {
        Some(self.library.component().given(self.given, key)?.1.trim())
    }

    /// Whether the client knows the changed keys, and starts with them.
    pub(crate) fn accepts(self, changes: &Pairs) -> bool {
        let mut pairs = self.given.to_vec();
        pairs.retain(|(key, _)| self.library.component().given(changes, key).is_none());
        if let Library::Python(python) = self.library {
            // Only the Java client that stands in for it has these.
            pairs.retain(|(key, _)| !python.lacks(key));
        }
        pairs.extend_from_slice(changes);
        let notes = match self.library {
            Library::Java(version) => java::validate(version, &pairs).map(|it| it.1),
            Library::JavaConsumer(version) => consumer::validate(version, &pairs).map(|it| it.1),
            Library::Librdkafka(version) => rdkafka::validate(version, &pairs).map(|it| it.1),
            Library::Python(python) if python.refusal(&pairs).is_some() => return false,
            Library::Python(_) => java::validate(KafkaVersion::DEFAULT, &pairs).map(|it| it.1),
        };
        let is_ignored = |note: &Note| {
            note.kind == NoteKind::Unknown && changes.iter().any(|(key, _)| *key == note.key)
        };
        notes.is_ok_and(|all| !all.iter().any(is_ignored))
    }

    /// The changes that idempotence needs, besides `acks=all`.
    pub(crate) fn for_idempotence(self) -> Vec<Typical<'static>> {
        let given = |key| self.given(key).and_then(|it| it.parse::<u64>().ok());
        let most = match self.library {
            Library::Python(it) if it.is_before(3, 0, 0) => "1",
            _ => "5",
        };
        let mut needed = Vec::new();
        if given("retries") == Some(0) {
            needed.push(Typical::exactly("retries", "2147483647"));
        }
        if given(IN_FLIGHT) > most.parse().ok() {
            needed.push(Typical::exactly(IN_FLIGHT, most));
        }
        needed
    }

    /// Whether the given or default value already does what the setting is for.
    pub(super) fn meets(self, key: &str, wanted: Typical<'_>) -> bool {
        let numbers = self.value(key).ok().zip(wanted.value.parse::<f64>().ok());
        match wanted.bound {
            Bound::Exactly => self.given(key) == Some(wanted.value),
            Bound::UnlessSet => self.given(key).is_some_and(|it| it != "none"),
            Bound::AtLeast => numbers.is_some_and(|(present, least)| least <= present),
            Bound::AtMost => numbers.is_some_and(|(present, most)| present <= most),
        }
    }

    /// Those of the settings that the client has and needs, with their prerequisites, as
    /// `name=value` of the Java client. `None` if it would refuse them.
    pub(crate) fn fit(self, wanted: &[Typical<'_>]) -> Option<Vec<String>> {
        let mut wanted = wanted.to_vec();
        if wanted.contains(&Typical::exactly("enable.idempotence", "true"))
            && self.library.key("enable.idempotence").is_some()
        {
            for needed in self.for_idempotence() {
                crate::compact::push_new(&mut wanted, needed);
            }
        }
        let mut settings = Vec::new();
        let mut changes = Vec::new();
        for setting in wanted {
            let key = self.library.key(setting.name);
            let Some(key) = key.filter(|it| !self.meets(it, setting)) else {
                continue;
            };
            let mut text = setting.to_string();
            let mut value = setting.value.to_owned();
            match self.library {
                Library::Python(_) => text = format!("{key}={value}"),
                Library::Librdkafka(_) => {
                    value = self.library.spell(&text)?.split_off(key.len() + 1);
                }
                Library::Java(_) | Library::JavaConsumer(_) => {}
            }
            settings.push(text);
            if !setting.is_placeholder() {
                changes.push((key, value));
            }
        }
        (changes.is_empty() || self.accepts(&changes)).then_some(settings)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::remedy::Remedy;

    const JAVA: Library = Library::Java(KafkaVersion::DEFAULT);
    const RDKAFKA: Library = Library::Librdkafka(RdkafkaVersion::DEFAULT);

    fn python(major: u16, minor: u16) -> Library {
        Library::Python(PythonClient::KafkaPython(Some(KafkaVersion::new(
            major, minor, 0,
        ))))
    }

    fn fitted(library: Library, given: &str, remedy: Remedy) -> Option<String> {
        let pairs = given.split(' ').filter_map(|it| it.split_once('='));
        let given: &Vec<_> = &pairs
            .map(|(key, value)| (key.into(), value.into()))
            .collect();
        Some(
            Configured { library, given }
                .fit(&remedy.settings())?
                .join(" "),
        )
    }

    #[test]
    fn a_value_moves_only_in_the_direction_of_its_advice() {
        for (library, given, remedy, expected) in [
            (
                JAVA,
                "linger.ms=100",
                Remedy::LargerBatches,
                "batch.size=131072",
            ),
            (
                JAVA,
                "batch.size=500000",
                Remedy::LargerBatches,
                "linger.ms=20",
            ),
            (
                RDKAFKA,
                "queue.buffering.max.ms=50",
                Remedy::LargerBatches,
                "",
            ),
            (RDKAFKA, "message.timeout.ms=0", Remedy::OutlastOutage, ""),
            (JAVA, "batch.size=1000", Remedy::SmallerBatches, ""),
            (JAVA, "compression.type=zstd", Remedy::Compress, ""),
            (
                JAVA,
                "compression.type=none",
                Remedy::Compress,
                "compression.type=lz4",
            ),
            (
                python(2, 0),
                "",
                Remedy::OutlastOutage,
                "request.timeout.ms=600000",
            ),
            (python(2, 0), "", Remedy::AcksAll, "acks=all"),
        ] {
            assert_eq!(fitted(library, given, remedy).unwrap(), expected, "{given}");
        }
    }

    #[test]
    fn idempotence_comes_with_the_librarys_limit_on_requests_in_flight() {
        for (library, most) in [
            (JAVA, 5),
            (RDKAFKA, 5),
            (python(2, 3), 1),
            (python(3, 0), 5),
        ] {
            let given = format!("enable.idempotence=false acks=all {IN_FLIGHT}=10");
            assert_eq!(
                fitted(library, &given, Remedy::Idempotence).unwrap(),
                format!("enable.idempotence=true {IN_FLIGHT}={most}")
            );
        }
    }

    #[test]
    fn values_that_the_client_refuses_are_left_out() {
        let longer = |given| fitted(JAVA, given, Remedy::LongerRequests);
        assert_eq!(longer("delivery.timeout.ms=60000"), None);
        assert_eq!(longer("").unwrap(), "request.timeout.ms=90000");
    }
}

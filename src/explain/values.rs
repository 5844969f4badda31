//! The values that `kdrill explain` proposes, given what the file and the message show.

use super::catalog::Client;
use super::client::{Configured, Library};
use super::evidence::{Revealed, Settings};
use super::platform::{Spelled, Stack};
use crate::kafka::config::catalog::Component;
use crate::kafka::rdkafka_version::RdkafkaVersion;
use crate::kafka::version::KafkaVersion;
use crate::remedy::typical::{Bound, Typical};

const UNCHECKED: &str = "they cannot be checked against your file";

pub(super) struct Known<'a> {
    /// `None` if the user gave a file whose settings cannot be read.
    pub(super) files: Option<&'a [Settings]>,
    pub(super) revealed: &'a [Revealed],
    pub(super) stack: &'a Stack,
}

impl Known<'_> {
    /// `client` is the one that had the error.
    pub(super) fn propose(&self, wanted: &[Typical<'_>], client: Client) -> Spelled {
        if wanted.is_empty() {
            return Spelled::default();
        }
        let without_values = |why: &str| Spelled {
            set: Vec::new(),
            set_note: Some(format!("No values are proposed: {why}.")),
        };
        let Some(files) = self.files else {
            return without_values(UNCHECKED);
        };
        let is_consumer = wanted.iter().any(|it| is_consumers(it.name, client));
        let file = files
            .iter()
            .find(|it| (it.component == Component::Consumer) == is_consumer);
        let library = match file.map(|it| it.library) {
            Some(it @ (Library::Librdkafka(_) | Library::Python(_))) => it,
            _ if self.stack.has_any(&["librdkafka".to_owned()]) => {
                Library::Librdkafka(RdkafkaVersion::DEFAULT)
            }
            Some(it) => it,
            None if is_consumer => Library::JavaConsumer(KafkaVersion::DEFAULT),
            None => Library::Java(KafkaVersion::DEFAULT),
        };
        let mut wanted = wanted.to_vec();
        for setting in &mut wanted {
            let older = self
                .revealed
                .iter()
                .find(|it| it.replaces == Some(setting.name));
            setting.name = older.map_or(setting.name, |it| it.name);
        }
        wanted.retain(|&it| !self.is_shown(it));
        let set = match file {
            Some(_)
                if is_consumer
                    && self
                        .stack
                        .has_any(&["kafka-python", "aiokafka"].map(str::to_owned)) =>
            {
                return without_values(UNCHECKED);
            }
            Some(file) => Configured {
                library,
                given: &file.given,
            }
            .fit(&wanted),
            None if files.is_empty() => Some(without_file(&wanted, library)),
            None => return without_values("your file does not configure that client"),
        };
        let Some(set) = set else {
            return without_values("the usual ones need other changes to your file");
        };
        let role = if is_consumer { "consumer" } else { "producer" };
        let mut spelled = self.stack.spell(&set, role);
        if is_consumer && client != Client::Consumer && !spelled.set.is_empty() {
            let rest = spelled.set_note.unwrap_or_default();
            spelled.set_note = Some(
                format!("Set these on the consumer. {rest}")
                    .trim_end()
                    .to_owned(),
            );
        }
        spelled
    }

    /// Whether the message shows a value that is already within the bound.
    fn is_shown(&self, wanted: Typical<'_>) -> bool {
        let shown = self.revealed.iter().find(|it| it.name == wanted.name);
        match (wanted.bound, shown.zip(wanted.value.parse::<u64>().ok())) {
            (Bound::AtLeast, Some((shown, least))) => least <= shown.value,
            (Bound::AtMost, Some((shown, most))) => shown.value <= most,
            _ => false,
        }
    }
}

/// A default within the bound replaces the typical value, because the user may still have it.
fn without_file(wanted: &[Typical<'_>], library: Library) -> Vec<String> {
    let defaults = Configured {
        library,
        given: &[],
    };
    let setting = |&wanted: &Typical<'_>| {
        let key = library
            .key(wanted.name)
            .filter(|it| defaults.meets(it, wanted));
        match key.map(|it| defaults.value(&it)) {
            Some(Ok(default)) => format!("{}={default}", wanted.name),
            _ => wanted.to_string(),
        }
    };
    wanted.iter().map(setting).collect()
}

/// A setting of both clients belongs to the one with the error.
fn is_consumers(name: &str, client: Client) -> bool {
    Component::Consumer.accepts(name)
        && (client == Client::Consumer || !Component::Producer.accepts(name))
}

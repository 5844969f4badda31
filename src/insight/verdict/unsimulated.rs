//! The settings that a command may give although the simulation lacks their effect, and which of
//! them could decide a result.

use crate::sim::command::Command;
use crate::sim::command::property::{Property, Value};
use crate::sim::config::Config;
use crate::text::pattern::matches;

/// The keys of quotas, topics and brokers that can slow down, refuse or delete records. `*` stands
/// for any text. Those of the last line are unsimulated only for `__consumer_offsets`.
const LIMITING: &str = "consumer_byte_rate request_percentage max.connection* *.max.connection* \
    *message.timestamp.*.max.ms max.decompressed.message.bytes *message.downconversion.enable \
    message.format.version remote.log.delete.on.disable remote.log.manager.fetch.max.bytes.* \
    listeners listener.security.protocol.map *principal.builder.class *sasl.enabled.mechanisms \
    *sasl.jaas.config *ssl.cipher.suites *ssl.client.auth *ssl.enabled.protocols *ssl.truststore.* \
    retention.* cleanup.policy max.message.bytes min.insync.replicas unclean.leader.election.*";

/// A setting that a command gives a value, without effect on the run.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Unsimulated {
    pub(crate) key: String,
    /// Whether it can limit or delete traffic on a real cluster, so that the run proves nothing.
    pub(crate) can_limit_traffic: bool,
}

impl Command {
    /// Its settings that are accepted, but not simulated. Deleting one is not among them.
    pub(crate) fn unsimulated(&self, config: &Config) -> Vec<Unsimulated> {
        let mut keys = match self {
            Self::StoreQuota(_, key, Some(_)) => vec![(*key).to_owned()],
            _ => self.unsimulated_keys(config).into_iter().cloned().collect(),
        };
        if keys.is_empty() {
            return Vec::new();
        }
        for assignment in self.effects(config).assignments {
            if let (Property::Setting(_, key), Value::Unset) =
                (assignment.property, assignment.value)
            {
                keys.retain(|it| *it != key);
            }
        }

        let is_of_client = matches!(self, Self::SetClient { .. });
        let is_limiting = |key: &str| LIMITING.split_whitespace().any(|it| matches(it, key));
        let settings = keys.into_iter().map(|key| Unsimulated {
            can_limit_traffic: !is_of_client && is_limiting(&key),
            key,
        });
        settings.collect()
    }
}

//! Argument lookups and formats that several tools share.

use crate::command::parse::Resolver;
use crate::command::problem::CommandProblem;
use crate::kafka::config::shown;
use crate::sim::ids::{TopicIndex, TopicPartition};

impl Resolver<'_> {
    /// Something is missing at the end of the line.
    pub(crate) fn end(&self, message: &str, usage: &str) -> CommandProblem {
        let end = self.place.end;
        CommandProblem::new(message, end..end).hint(usage)
    }

    /// `KEY=VALUE`.
    pub(crate) fn key_and_value(&self, setting: &str) -> Result<(String, String), CommandProblem> {
        let wrong = || CommandProblem::new("expected KEY=VALUE", self.place.of(setting));
        let (key, value) = setting.split_once('=').ok_or_else(wrong)?;
        Ok((
            key.trim().to_owned(),
            shown(key.trim(), value.trim()).to_owned(),
        ))
    }

    /// A topic that the cluster has.
    pub(crate) fn some_topic(&self, name: &str) -> Result<TopicIndex, CommandProblem> {
        let found = self.names.topic(name);
        let exists = |&topic: &TopicIndex| self.names.partitions_of(topic) > 0;
        found.filter(exists).ok_or_else(|| {
            let known: Vec<String> = self.names.topics().map(str::to_owned).collect();
            self.unknown("topic", name, &known)
        })
    }

    /// Partitions of a topic by numbers between commas; all where there are none.
    pub(crate) fn numbers(
        &self,
        topic: TopicIndex,
        numbers: &str,
    ) -> Result<Vec<TopicPartition>, CommandProblem> {
        let count = self.names.partitions_of(topic);
        if numbers.is_empty() {
            let all = 0..count;
            return Ok(all.map(|number| TopicPartition { topic, number }).collect());
        }
        let partitions = numbers.split(',').map(|text| {
            let number = text.trim().parse::<u32>().ok().filter(|n| *n < count);
            number
                .map(|number| TopicPartition { topic, number })
                .ok_or_else(|| {
                    let name = self.names.topic_name(topic);
                    let message = format!("unknown partition `{text}` of {name}");
                    CommandProblem::new(message, self.place.of(numbers))
                        .hint(format!("{name} has partitions 0 to {}", count.max(1) - 1))
                })
        });
        partitions.collect()
    }
}

/// 128 bits in Kafka's form of a `Uuid`: base64 for addresses, without padding.
pub(crate) fn uuid(name: &str, seed: u64) -> String {
    const DIGITS: &[u8; 64] = b"ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789-_";
    // FNV-1a over the seed and the name: an identity, no secret.
    let bytes = seed.to_le_bytes().into_iter().chain(name.bytes());
    let mut bits = bytes.fold(
        0x6c62_272e_07bb_0142_62b8_2175_6295_c58d_u128,
        |hash, byte| {
            (hash ^ u128::from(byte)).wrapping_mul(0x0000_0000_0100_0000_0000_0000_0000_013b)
        },
    );
    let mut text = String::new();
    for _ in 0..22 {
        text.push(char::from(DIGITS[(bits & 63) as usize]));
        bits >>= 6;
    }
    text
}

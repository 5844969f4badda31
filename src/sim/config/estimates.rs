//! What follows from a load's configuration alone: the sizes of its records, and their spread over
//! partitions.

use super::{ClientConfig, KeyChoice, LoadConfig, ValueConfig};
use crate::kafka::size::{payload_bytes, record_bytes};

/// At most this many keys, evenly spaced, decide the partitions' shares of a uniform load.
const KEYS_SAMPLED: usize = 20_000;

impl LoadConfig {
    /// Each partition's share of the records, and whether keys or the application decide that.
    pub(crate) fn shares(&self, client: &ClientConfig, partitions: usize) -> (Vec<f64>, bool) {
        let keys = &self.keys;
        let count = partitions as u32;
        if let Some(chosen) = keys.explicit_partition {
            return ((0..count).map(|it| f64::from(it == chosen)).collect(), true);
        }
        let (weights, step) = match &keys.choice {
            KeyChoice::Weighted(weights) => (&weights[..], 1),
            KeyChoice::Uniform | KeyChoice::Cycle => (&[][..], keys.keys.len() / KEYS_SAMPLED + 1),
        };
        let mut shares = vec![0.0; partitions];
        let mut free = 0.0;
        for (position, key) in keys.keys.iter().enumerate().step_by(step) {
            let partition = client.partition_of_key(key, count);
            let share = partition.and_then(|it| shares.get_mut(it as usize));
            *share.unwrap_or(&mut free) += weights.get(position).copied().unwrap_or(1.0);
        }
        let keyed: f64 = shares.iter().sum();
        let free = if keyed > 0.0 { free } else { 1.0 };
        for share in &mut shares {
            *share = (*share + free / partitions as f64) / (keyed + free);
        }
        (shares, keyed > 0.0)
    }

    /// The mean bytes of a value, and of a record in a batch.
    pub(crate) fn mean_sizes(&self) -> (f64, f64) {
        let value = match &self.values {
            ValueConfig::Null => None,
            ValueConfig::Fixed(bytes) => Some(*bytes),
            ValueConfig::Uniform(least, most) => Some(least.midpoint(*most)),
            ValueConfig::Sample(values) => mean_length(values.iter().map(|it| it.len())),
        };
        let key = mean_length(self.keys.keys.iter().map(Vec::len));
        let record = record_bytes(0, 0, payload_bytes(key, value, &[]));
        (value.unwrap_or(0).into(), record.into())
    }
}

fn mean_length(lengths: impl ExactSizeIterator<Item = usize>) -> Option<u32> {
    let count = lengths.len();
    Some((lengths.sum::<usize>() + count / 2).checked_div(count)? as u32)
}

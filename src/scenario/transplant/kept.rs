//! `[portable] keeps`: the settings of an incident's producer that its victim gets on a generated
//! cluster, such as a small `buffer.memory`.

use toml::{Table, Value};

use crate::sim::config::ProducerConfig;
use crate::text::strings::escaped;

use super::roles::texts;
use super::{Host, Victims, items, table, tables_mut};
use crate::scenario::merged::overlay;

const WEIGHTS: &str = "partition-weights";

#[derive(Clone, Default)]
pub(super) struct Kept {
    config: Table,
    /// The size of every value, in bytes.
    pub(super) record_size: Option<u32>,
    /// The share of the records that the victims' partition receives, from 0 to 1.
    hot_share: Option<f64>,
}

impl Kept {
    /// Fails if `producer` does not set one of the keys.
    pub(super) fn of(incident: &Table, producer: &ProducerConfig) -> Result<Self, String> {
        let mut kept = Self::default();
        for key in &texts(&table(incident, "portable"), "keeps") {
            let size = producer.loads.first().and_then(|it| it.values.fixed());
            if key == "record-size" && size.is_some() {
                kept.record_size = size;
            } else if key == WEIGHTS
                && let Some(share) = hot_share(incident, &producer.name)
            {
                kept.hot_share = Some(share);
            } else if let Some((_, value)) = producer.given.iter().find(|it| it.0 == *key) {
                kept.config.insert(key.clone(), value.as_str().into());
            } else {
                return Err(format!(
                    "its [portable] table keeps `{}`, for which `{}` sets no fixed value",
                    escaped(key),
                    producer.name
                ));
            }
        }
        Ok(kept)
    }

    /// Changes the victims' producer in the document of a generated cluster.
    pub(super) fn give_to(&self, host: &Host, victims: &Victims, cluster: &mut Table) {
        let victim = host.loaded.config.producers[victims.producer.index()]
            .name
            .as_str();
        let is_victim = |it: &&mut Table| it.get("name").and_then(Value::as_str) == Some(victim);
        let Some(producer) = tables_mut(cluster, "producer").find(is_victim) else {
            return;
        };
        let config = ("config".to_owned(), self.config.clone().into());
        overlay(producer, Table::from_iter([config]));
        for load in tables_mut(producer, "load") {
            if let Some(size) = self.record_size {
                let value = Table::from_iter([("bytes".to_owned(), size.into())]);
                load.insert("value".to_owned(), value.into());
            }
            if let Some(share) = self.hot_share {
                let count = host.of_topic(victims.topic).count();
                let mut weights = vec![(1.0 - share) / (count - 1) as f64; count];
                weights[victims.partition as usize] = share;
                load.remove("key");
                load.insert(WEIGHTS.to_owned(), weights.into());
            }
        }
    }
}

/// The largest share among the weights of the producer's first load.
fn hot_share(incident: &Table, producer: &str) -> Option<f64> {
    let mut producers = items(incident, "producer").iter();
    let producer = producers.find(|it| it.get("name").and_then(Value::as_str) == Some(producer))?;
    let weights = producer.get("load")?.get(0)?.get(WEIGHTS)?.clone();
    let weights: Vec<f64> = weights.try_into().ok()?;
    Some(weights.iter().copied().reduce(f64::max)? / weights.iter().sum::<f64>())
}

//! The configuration fixture of `insight`'s unit tests: two producers, two topics and two brokers.

use std::sync::Arc;

use crate::kafka::settings::{BrokerSettings, JavaProducerSettings, TopicSettings};
use crate::kafka::transaction::TransactionVersion;
use crate::kafka::version::KafkaVersion;
use crate::sim::config::host::BrokerHost;
use crate::sim::config::{
    BrokerConfig, ClientConfig, Config, ExistingTopic, HistoryDetail, LinkConfig, ProducerConfig,
    TopicConfig, TransactionConfig,
};
use crate::sim::ids::BrokerIndex;
use crate::sim::tests::support;
use crate::sim::time::SimSpan;

/// Producers `trips` and `trips.eu`; topics `events` (3 partitions), `events.3` (2) and `ghost`,
/// which does not exist; brokers 1 and 2. No records are sent.
pub(crate) fn config() -> Arc<Config> {
    let world = support::world();
    Arc::new(Config {
        duration: SimSpan::from_seconds(60),
        brokers: [1, 2].map(broker).into(),
        link: LinkConfig {
            bandwidth: None,
            ..world.link
        },
        topics: vec![
            topic("events", Some(3)),
            topic("events.3", Some(2)),
            topic("ghost", None),
        ],
        producers: vec![producer("trips"), producer("trips.eu")],
        transactions: TransactionConfig {
            version: TransactionVersion::Two,
            next_producer_id: 1,
        },
        ..world
    })
}

/// A producer that sends nothing.
pub(crate) fn producer(name: &str) -> ProducerConfig {
    ProducerConfig {
        client: ClientConfig::Java(Arc::new(JavaProducerSettings::defaults(
            KafkaVersion::DEFAULT,
        ))),
        ..support::producer(name, &[])
    }
}

fn broker(id: u32) -> BrokerConfig {
    BrokerConfig {
        given: Vec::new(),
        id,
        rack: None,
        append_rate: None,
        request_time: SimSpan::from_micros(100),
        settings: BrokerSettings::defaults(KafkaVersion::DEFAULT),
        host: BrokerHost::default(),
    }
}

fn topic(name: &str, partitions: Option<usize>) -> TopicConfig {
    TopicConfig {
        name: name.to_owned(),
        existing: partitions.map(|partitions| ExistingTopic {
            given: Vec::new(),
            replicas: vec![vec![BrokerIndex(0)]; partitions],
            start_offsets: vec![0; partitions],
            settings: TopicSettings::defaults(),
            history: HistoryDetail::Sums,
            initial_leaders: None,
        }),
    }
}

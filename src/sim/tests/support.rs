//! Fixtures for the engine's tests: builders for a small cluster, clients and loads, and a helper
//! that runs them without a scenario file.

use std::sync::Arc;

use crate::kafka::config::{consumer as consumer_config, java};
use crate::kafka::rdkafka_version::RdkafkaVersion;
use crate::kafka::settings::{BrokerSettings, RdkafkaProducerSettings, TopicSettings};
use crate::kafka::transaction::TransactionVersion;
use crate::kafka::version::KafkaVersion;
use crate::sim::command::{BrokerFault, Command};
use crate::sim::config::focus::Focus;
use crate::sim::config::host::{BrokerHost, ClientHost};
use crate::sim::config::{
    Added, Arrival, AtEnd, AwaitAcks, BrokerConfig, ClientConfig, Config, ConsumerConfig,
    ExistingTopic, GroupConfig, HistoryDetail, KeyChoice, KeyConfig, LinkConfig, LoadConfig,
    MovedLeader, OnFailed, OnRefused, Pacing, Polling, ProducerConfig, ProducerOrigin, Rate,
    RateStep, TopicConfig, TransactionConfig, ValueConfig,
};
use crate::sim::fact::event_batch::EventBatch;
use crate::sim::fact::{Fact, Stamped};
use crate::sim::ids::{BrokerIndex, GroupIndex, ProducerIndex, TopicIndex};
use crate::sim::simulation::Simulation;
use crate::sim::time::{SimSpan, SimTime};

/// The only producer.
pub const TRIPS: ProducerIndex = ProducerIndex(0);

/// A crash that loses no records.
pub const KILL: BrokerFault = BrokerFault::Kill {
    lose_tail_records: 0,
};

/// Three brokers, topic `events` with 12 partitions, one idle producer `trips`.
pub fn world() -> Config {
    let version = KafkaVersion::DEFAULT;
    let broker = |id| BrokerConfig {
        given: Vec::new(),
        id,
        rack: None,
        append_rate: None,
        request_time: SimSpan::ZERO,
        settings: BrokerSettings::defaults(version),
        host: BrokerHost::default(),
    };
    Config {
        seed: 7,
        duration: SimSpan::from_seconds(190),
        kafka: version,
        start_epoch_ms: 0,
        sample: SimSpan::from_millis(100),
        brokers: (1..=3).map(broker).collect(),
        links: Vec::new(),
        link: LinkConfig {
            latency: SimSpan::from_micros(500),
            jitter: SimSpan::ZERO,
            bandwidth: Some(125_000_000),
            loss_ppm: 0,
        },
        topics: vec![topic("events", 12, 1)],
        producers: vec![producer("trips", &[])],
        groups: Vec::new(),
        consumers: Vec::new(),
        quotas: Vec::new(),
        timeline: Vec::new(),
        transactions: TransactionConfig {
            version: TransactionVersion::Two,
            next_producer_id: 0,
        },
        controllers: Vec::new(),
        moved_leader: MovedLeader::Named,
        added: Added::default(),
        idle_timeouts: Vec::new(),
        acls: None,
        sources: Vec::new(),
        focus: Focus::default(),
        external: None,
    }
}

/// A topic with its replicas spread over three brokers.
pub fn topic(name: &str, partitions: u16, factor: u16) -> TopicConfig {
    let replicas = |number: u16| {
        (0..factor)
            .map(move |i| BrokerIndex((number + i) % 3))
            .collect()
    };
    TopicConfig {
        name: name.to_string(),
        existing: Some(ExistingTopic {
            given: Vec::new(),
            replicas: (0..partitions).map(replicas).collect(),
            start_offsets: vec![0; partitions as usize],
            settings: TopicSettings::defaults(),
            history: HistoryDetail::Sums,
            initial_leaders: None,
        }),
    }
}

/// A producer without load.
pub fn producer(name: &str, given: &[(&str, &str)]) -> ProducerConfig {
    producer_of(KafkaVersion::DEFAULT, name, given)
}

/// A producer of some version, without load.
pub(crate) fn producer_of(
    version: KafkaVersion,
    name: &str,
    given: &[(&str, &str)],
) -> ProducerConfig {
    let given = owned(given);
    let (settings, _) = java::validate(version, &given).expect("a valid client");
    ProducerConfig {
        origin: ProducerOrigin::Scenario,
        name: name.to_string(),
        client: ClientConfig::Java(Arc::new(settings)),
        given,
        start: SimTime::ZERO,
        monitor: None,
        loads: Vec::new(),
        script: Vec::new(),
        rack: None,
        trace: Vec::new(),
        curves: Arc::new([]),
        host: ClientHost::default(),
    }
}

fn owned(given: &[(&str, &str)]) -> Vec<(String, String)> {
    let pairs = given.iter().map(|(k, v)| (k.to_string(), v.to_string()));
    pairs.collect()
}

/// Adds a consumer group of `members` that reads the topic.
pub(crate) fn with_group(mut config: Config, members: u16, given: &[(&str, &str)]) -> Config {
    let pairs = owned(given);
    let (settings, _) =
        consumer_config::validate(KafkaVersion::DEFAULT, &pairs).expect("a valid client");
    let group = GroupIndex(config.groups.len() as u16);
    let name = format!("group-{}", group.0);
    config.groups.push(GroupConfig { name: name.clone() });
    for number in 1..=members {
        config.consumers.push(ConsumerConfig {
            group,
            number,
            name: format!("{name}-{number}"),
            settings: settings.clone(),
            topics: vec![TopicIndex(0)],
            micro_records_per_second: None,
            start: SimTime::ZERO,
            given: Vec::new(),
            instance_id: None,
            host: ClientHost::default(),
            is_reserved: false,
        });
    }
    config
}

/// Limits every consumer to processing this many records per second.
pub(crate) fn slow(mut config: Config, records_per_second: u64) -> Config {
    for consumer in &mut config.consumers {
        consumer.micro_records_per_second = Some(records_per_second * 1_000_000);
    }
    config
}

/// A librdkafka producer without load, configured from the defaults.
pub fn rdkafka(name: &str, configure: impl Fn(&mut RdkafkaProducerSettings)) -> ProducerConfig {
    let mut settings = RdkafkaProducerSettings::defaults(RdkafkaVersion::DEFAULT);
    configure(&mut settings);
    ProducerConfig {
        client: ClientConfig::Rdkafka(Box::new(settings)),
        ..producer(name, &[])
    }
}

/// These keys in turn, and the partition that records name, if any.
pub fn cycle(keys: Vec<Vec<u8>>, explicit_partition: Option<u32>) -> Arc<KeyConfig> {
    Arc::new(KeyConfig {
        keys,
        choice: KeyChoice::Cycle,
        explicit_partition,
    })
}

/// A closed loop of 1,024-byte values under evenly spread keys.
pub fn load(records_per_second: u64) -> LoadConfig {
    let keys = (1..=5000)
        .map(|n| format!("rider-{n}").into_bytes())
        .collect();
    LoadConfig {
        topic: TopicIndex(0),
        replay: None,
        rate: Rate::Steps(vec![RateStep {
            from: SimTime::ZERO,
            micro_records_per_second: records_per_second * 1_000_000,
            ramp: SimSpan::ZERO,
        }]),
        pacing: Pacing::Closed,
        arrival: Arrival::Constant,
        threads: 1,
        keys: cycle(keys, None),
        values: ValueConfig::Fixed(1024),
        compresses_to_ppm: None,
        await_acks: AwaitAcks::None,
        polling: Polling::Never,
        on_refused: OnRefused::Drop,
        on_failed: OnFailed::Count,
        throttle: None,
        records_max: None,
        at_end: AtEnd::Idle,
        transaction: None,
        callback_time: SimSpan::ZERO,
        records_per_client: None,
    }
}

/// The load without keys.
pub(crate) fn keyless(load: LoadConfig) -> LoadConfig {
    LoadConfig {
        keys: cycle(Vec::new(), None),
        ..load
    }
}

/// Adds a command to the timeline.
pub fn at(config: &mut Config, millis: u64, command: Command) {
    let at = SimTime::from_millis(millis);
    config.timeline.push((at, command.into()));
}

/// A run whose facts are kept.
pub struct Run {
    /// The engine.
    pub simulation: Simulation,
    /// All facts so far.
    pub facts: Vec<Stamped>,
}

impl Run {
    /// A run at time zero.
    pub fn new(config: Config) -> Self {
        Self {
            simulation: Simulation::new(Arc::new(config)),
            facts: Vec::new(),
        }
    }

    /// A run advanced to `millis`.
    pub(crate) fn until(config: Config, millis: u64) -> Self {
        let mut run = Self::new(config);
        run.to(millis);
        run
    }

    /// Advances to `millis`.
    pub fn to(&mut self, millis: u64) -> &mut Self {
        self.until_nanos(millis * 1_000_000)
    }

    /// Advances to `nanos`.
    pub(crate) fn until_nanos(&mut self, nanos: u64) -> &mut Self {
        let _ = self
            .simulation
            .advance_to(SimTime::from_nanos(nanos), u64::MAX);
        let mut out = EventBatch::default();
        self.simulation.drain(&mut out);
        self.facts.extend(out.facts);
        self
    }

    /// Enqueues a command at the current time.
    pub fn command(&mut self, command: Command) -> &mut Self {
        self.simulation.enqueue(self.simulation.now(), command);
        self
    }

    /// Records appended so far, by partition.
    pub fn records_in(&self) -> Vec<u64> {
        let views = self.simulation.partition_views();
        views.iter().map(|view| view.records_in).collect()
    }

    /// Why commands were refused.
    pub(crate) fn refusal_reasons(&self) -> Vec<&str> {
        let reasons = self.facts.iter().filter_map(|stamped| match &stamped.fact {
            Fact::CommandRefused { reason, .. } => Some(reason.as_ref()),
            _ => None,
        });
        reasons.collect()
    }

    /// The times of the matching facts, in milliseconds.
    pub(crate) fn moments(&self, is: impl Fn(&Fact) -> bool) -> Vec<u64> {
        let found = self.facts.iter().filter(|stamped| is(&stamped.fact));
        found.map(|stamped| stamped.at.as_millis()).collect()
    }

    /// Whether any fact matches.
    pub(crate) fn saw(&self, is: impl Fn(&Fact) -> bool) -> bool {
        self.first(is).is_some()
    }

    /// The time of the first matching fact, in milliseconds.
    pub fn first(&self, is: impl Fn(&Fact) -> bool) -> Option<u64> {
        self.facts
            .iter()
            .find(|stamped| is(&stamped.fact))
            .map(|stamped| stamped.at.as_millis())
    }
}

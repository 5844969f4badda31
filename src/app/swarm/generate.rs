//! The scenario generator of `kdrill swarm`: derives a [`Plan`] from a seed, with a cluster,
//! topics, producers, consumer groups and faults.
//!
//! Every configuration is valid, every fault ends by [`HEALED_MS`], and timeouts are short enough
//! for every record to complete before the run ends.
//!
//! [`HEALED_MS`]: super::plan::HEALED_MS

mod cluster;
mod environment;
mod faults;
mod features;
mod groups;
mod load;
mod producers;
mod topics;

use super::plan::{Part, Plan};
use super::rng::{Random, Stream};
use crate::compact::Sort;

/// State shared between the generators.
#[derive(Debug)]
struct World {
    brokers: u64,
    pace: Pace,
    controllers: Controllers,
    topics: Vec<Topic>,
    producers: Vec<Producer>,
    /// Each consumer group's name and number of members.
    groups: Vec<(String, u64)>,
    /// The consume-transform-produce application, which is the plan's last producer.
    pipeline: Option<Producer>,
    /// Whether a fault adds partitions.
    grows: bool,
}

/// How quickly failed brokers and slow followers are detected.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Pace {
    /// Within two or three seconds.
    Quick,
    /// With Kafka's defaults: 9 s and 30 s.
    Usual,
}

/// Where the controllers run.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Controllers {
    /// On dedicated machines, which never fail.
    Apart,
    /// On the brokers.
    Brokers,
}

#[derive(Debug)]
struct Topic {
    name: String,
    partitions: u64,
}

#[derive(Debug)]
struct Producer {
    name: String,
    client: Client,
    transactional_id: Option<String>,
    loads: u32,
    /// Whether it has one load, with one thread, no source and no transactions.
    is_simple: bool,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Client {
    Java,
    Librdkafka,
}

/// The client properties that constrain a load.
#[derive(Debug)]
struct ClientTraits {
    client: Client,
    batches: Batches,
    /// The number of loads that share the client.
    loads: u32,
    /// The number of records per transaction, if a record count ends transactions.
    transaction_records: Option<u64>,
}

/// How many records a client puts into a batch.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Batches {
    /// One, so every record needs its own request.
    Single,
    /// As many as are waiting.
    Deep,
}

impl World {
    /// In the order of the plan's producers.
    fn all_producers(&self) -> impl Iterator<Item = &Producer> {
        self.producers.iter().chain(&self.pipeline)
    }
}

/// Generates the plan for a seed.
pub fn draw(seed: u64) -> Plan {
    let rng = |stream| Random::new(seed, stream);
    let mut of_cluster = rng(Stream::Cluster);
    let mut world = World {
        brokers: of_cluster.pick(&[1, 2, 3, 3, 3, 3, 4, 5]),
        pace: if of_cluster.chance(75) {
            Pace::Quick
        } else {
            Pace::Usual
        },
        controllers: Controllers::Apart,
        topics: Vec::new(),
        producers: Vec::new(),
        groups: Vec::new(),
        pipeline: None,
        grows: false,
    };
    let cluster = cluster::generate(&mut of_cluster, &mut world);
    let topics = topics::generate(&mut rng(Stream::Topics), &mut world);
    let producers = producers::generate(&mut rng(Stream::Producers), &mut world);
    let groups = groups::generate(&mut rng(Stream::Groups), &mut world);
    let episodes = faults::generate(&mut rng(Stream::Faults), &mut world);
    let mut plan = Plan {
        seed,
        seconds: match world.pace {
            Pace::Quick => 80,
            Pace::Usual => 130,
        },
        kafka: None,
        cluster,
        topics,
        producers,
        groups,
        episodes,
    };
    features::add(&mut rng(Stream::Features), &mut world, &mut plan);
    environment::add(&mut rng(Stream::Environment), &world, &mut plan);
    plan.episodes
        .stable_sort_by_key(|episode| episode.steps.first().map_or(0, |step| step.at_ms));
    plan
}

/// TOML text that is built line by line.
#[derive(Debug, Default)]
struct Lines(String);

impl Lines {
    fn push(&mut self, line: &str) {
        self.0.push_str(line);
        self.0.push('\n');
    }

    /// Appends `key = value`, where `value` is already valid TOML.
    fn set(&mut self, key: &str, value: impl std::fmt::Display) {
        self.push(&format!("{key} = {value}"));
    }

    /// Appends `key = "value"`.
    fn text(&mut self, key: &str, value: impl std::fmt::Display) {
        self.push(&format!("{key} = \"{value}\""));
    }

    fn part(self, name: &str) -> Part {
        Part {
            name: name.to_owned(),
            toml: self.0,
        }
    }
}

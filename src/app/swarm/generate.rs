//! Generates a [`Plan`] from a seed: a cluster, topics, producers, consumer groups and faults.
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
    /// Whether brokers are noticed dead, and followers slow, within seconds.
    pace: Pace,
    controllers: Controllers,
    topics: Vec<Topic>,
    producers: Vec<Producer>,
    /// Names, with their numbers of members.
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
    /// As Kafka does by default: 9 s and 30 s.
    Usual,
}

/// Where the controllers run.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Controllers {
    /// Machines of their own, which never fail.
    Apart,
    /// The brokers themselves.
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
    /// How many loads share it.
    loads: u32,
    /// How many records a transaction has at most, where that is what ends it.
    transaction_records: Option<u64>,
}

/// How many records a client puts into a batch.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Batches {
    /// One, so that a request a record has to do.
    Single,
    /// As many as there are.
    Deep,
}

impl World {
    /// In the order of the plan's producers.
    fn all_producers(&self) -> impl Iterator<Item = &Producer> {
        self.producers.iter().chain(&self.pipeline)
    }
}

/// The plan of a seed.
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

/// Lines of TOML, one pushed after the other.
#[derive(Debug, Default)]
struct Lines(String);

impl Lines {
    fn push(&mut self, line: &str) {
        self.0.push_str(line);
        self.0.push('\n');
    }

    /// `key = value`, for a number, a word of TOML, or a text in quotes.
    fn set(&mut self, key: &str, value: impl std::fmt::Display) {
        self.push(&format!("{key} = {value}"));
    }

    /// `key = "value"`.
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

//! Conformance helper: runs a scenario in the engine, and collects every batch that is appended,
//! acknowledged, failed or consumed.

use std::ops::Range;
use std::sync::Arc;

use kdrill::kafka::metric_name::ProducerMetric;
use kdrill::scenario::{self, Overrides, Paint, Source};
use kdrill::sim::Simulation;
use kdrill::sim::config::Config;
use kdrill::sim::fact::event_batch::EventBatch;
use kdrill::sim::fact::{Acknowledged, Appended, Consumed, Flow, Stamped};
use kdrill::sim::ids::{ProducerIndex, TopicIndex, TopicPartition};
use kdrill::sim::time::{SimSpan, SimTime};

/// The one producer of every comparison.
pub const PRODUCER: ProducerIndex = ProducerIndex(0);

/// Loads a scenario from `rest`, which continues a generated `[scenario]` header.
pub fn scenario(duration: &str, rest: &str) -> Arc<Config> {
    let head = "# What did the real one do?\n[scenario]\nformat = 1\ntitle = \"conformance\"";
    let source = Source::Text {
        name: "conformance".to_string(),
        text: format!("{head}\nduration = \"{duration}\"\n{rest}"),
    };
    load(source)
}

fn load(source: Source) -> Arc<Config> {
    let scenario = scenario::open(source, &Overrides::default())
        .unwrap_or_else(|problems| panic!("{}", problems.render(Paint::Plain)));
    scenario.config
}

/// A partition of the first topic.
pub const fn partition(number: u32) -> TopicPartition {
    let topic = TopicIndex(0);
    TopicPartition { topic, number }
}

/// A simulation and its output so far.
pub struct Trace {
    simulation: Simulation,
    /// Batches that a leader appended, in the leader's order.
    pub appended: Vec<Appended>,
    /// Batches that the client completed, in the client's order.
    pub acknowledged: Vec<Acknowledged>,
    /// Batches that the client failed, in the client's order.
    pub failed: Vec<Failed>,
    /// The consumers' reads, in each one's order.
    pub consumed: Vec<Consumed>,
    /// All other events.
    pub facts: Vec<Stamped>,
}

/// A batch that the client failed.
pub struct Failed {
    /// The ordinal of its first record.
    pub first_ordinal: u64,
    /// The number of records.
    pub records: u32,
}

impl Trace {
    /// A run at time zero. `rest` continues a generated `[scenario]` header.
    pub fn new(duration: &str, rest: &str) -> Self {
        Self::of(scenario(duration, rest))
    }

    fn of(config: Arc<Config>) -> Self {
        Self {
            simulation: Simulation::new(config),
            appended: Vec::new(),
            acknowledged: Vec::new(),
            failed: Vec::new(),
            consumed: Vec::new(),
            facts: Vec::new(),
        }
    }

    /// Like `new`, but run to the end.
    pub fn to_end(duration: &str, rest: &str) -> Self {
        Self::new(duration, rest).finished()
    }

    /// A built-in scenario, run to the end.
    pub fn of_built_in(name: &str) -> Self {
        Self::of(load(Source::Embedded(name.to_owned()))).finished()
    }

    fn finished(mut self) -> Self {
        let end = self.simulation.end();
        self.advance_to(end);
        self
    }

    /// Advances to a time, collecting the output.
    pub fn advance_to(&mut self, moment: SimTime) {
        let _ = self.simulation.advance_to(moment, u64::MAX);
        let mut output = EventBatch::default();
        self.simulation.drain(&mut output);
        self.facts.append(&mut output.facts);
        for flow in output.flows {
            match flow {
                Flow::Appended(batch) => self.appended.push(batch),
                Flow::Acknowledged(batch) => self.acknowledged.push(batch),
                Flow::Consumed(records) => self.consumed.push(records),
                Flow::Failed {
                    first_ordinal,
                    records,
                    ..
                } => self.failed.push(Failed {
                    first_ordinal,
                    records,
                }),
                Flow::Abandoned { .. }
                | Flow::Refused { .. }
                | Flow::Truncated { .. }
                | Flow::Unassigned { .. } => {}
            }
        }
    }

    pub fn simulation(&self) -> &Simulation {
        &self.simulation
    }

    /// A client metric now; what the client would not report is NaN.
    pub fn metric(&self, metric: ProducerMetric) -> f64 {
        self.simulation
            .producer_metric(PRODUCER, metric)
            .unwrap_or(f64::NAN)
    }

    /// Discards the output so far, such as that of a warm-up.
    pub fn forget(&mut self) {
        self.appended.clear();
        self.acknowledged.clear();
        self.failed.clear();
        self.consumed.clear();
        self.facts.clear();
    }
}

/// Script calls that connect to the leaders of these partitions, because the recordings begin once
/// metadata, a producer id and connections exist.
pub fn warm_up(partitions: Range<u32>) -> String {
    let call =
        |partition| format!("[[producer.script]]\ndo = 'produce events partition={partition}'\n");
    partitions.map(call).collect::<Vec<_>>().concat()
}

/// The simulated time at this many milliseconds.
pub fn millis(millis: u64) -> SimTime {
    SimTime::ZERO + SimSpan::from_millis(millis)
}

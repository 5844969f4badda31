//! Warnings about a run, such as `buffer-bound`: named checks that run once per simulated second.
//!
//! A check examines one producer, broker, topic or group, and raises its warning, clears it, or
//! leaves it unchanged for lack of data. A healthy run raises none. A cleared warning keeps its
//! history.

mod aborts;
mod batching;
mod bottleneck;
mod cluster;
mod compression;
pub(in crate::insight) mod consumer;
mod evidence;
mod group_evidence;
mod history;
mod keys;
mod kind;
mod producer;
mod progress;
mod quota;
mod rdkafka;
pub(in crate::insight) mod rebalances;
pub(in crate::insight) mod replication;
mod skew;
mod source;
mod table;
mod transactions;
mod waiting;

use strum::VariantArray;

use crate::compact::SortedMap;
use crate::insight::observation::message::{Beginnings, Message};
use crate::sim::Simulation;
use crate::sim::config::{ClientConfig, Config};
use crate::sim::ids::{ProducerIndex, TopicIndex};
use crate::sim::time::{NANOS_PER_SECOND, SimTime};
use crate::sim::view::{GroupView, PartitionView, ProducerView};

use crate::insight::measurement::accounts::GroupAccount;
use crate::insight::observation::ledger::Ledger;
use crate::insight::observation::metrics::reading::of_topic;
use crate::insight::observation::metrics::sampler::traffic::Traffic;
use crate::insight::observation::names;

pub use crate::insight::observation::subject::Subject;
pub(in crate::insight) use evidence::Evidence;
use evidence::ProducerEvidence;
pub(crate) use history::History;
pub(crate) use kind::Total;
#[cfg(test)]
pub(crate) use kind::reference;
pub(crate) use table::WarningKind;

/// The maximum number of warnings kept.
pub(crate) const WARNINGS_MAX: usize = 1_024;

/// Whether a warning holds now.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Standing {
    /// The condition holds now.
    Active,
    /// The condition held earlier.
    Past,
}

/// A warning that has been raised for one subject.
#[derive(Clone, Debug)]
pub struct Warning {
    /// What is wrong.
    pub kind: WarningKind,
    /// The entity that it is about.
    pub subject: Subject,
    /// The latest message, without a full stop.
    pub text: String,
    /// When it was first raised.
    pub first: SimTime,
    /// When it last held.
    pub last: SimTime,
    /// Whether it holds now.
    pub standing: Standing,
    beginnings: Beginnings,
    pub(crate) history: History,
}

impl Warning {
    /// The service of the producer that it is about, if it is about one.
    pub(crate) fn service<'a>(&self, simulation: &'a Simulation) -> Option<&'a str> {
        match self.subject {
            Subject::Producer(producer) => Some(crate::insight::observation::names::service_of(
                simulation, producer,
            )),
            _ => None,
        }
    }

    /// The latest text, without its evidence.
    pub(crate) fn headline(&self) -> &str {
        &self.text[..self.beginnings.headline]
    }

    /// Its text in a timeline.
    pub(crate) fn brief(&self) -> &str {
        &self.text[..self.beginnings.brief]
    }
}

/// The subjects that a warning's check examines.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Scope {
    /// Every producer.
    Producers,
    /// Every broker.
    Brokers,
    /// Every topic.
    Topics,
    /// Every consumer group.
    Groups,
    /// The run as a whole.
    Run,
}

/// What a check returns unless nothing is wrong.
enum Checked {
    /// There is too little data, so the previous result stands.
    Unsure,
    Raised(Message),
}

impl Checked {
    const fn raised(headline: String) -> Self {
        Self::Raised(Message::new(headline))
    }
}

/// The inputs of all warning checks.
pub(crate) struct Checkup<'a> {
    pub(in crate::insight) simulation: &'a Simulation,
    pub(in crate::insight) producers: &'a [ProducerView],
    pub(in crate::insight) partitions: &'a [PartitionView],
    pub(in crate::insight) groups: &'a [GroupView],
    pub(in crate::insight) accounts: &'a [GroupAccount],
    pub(in crate::insight) ledger: &'a Ledger,
    pub(in crate::insight) evidence: &'a Evidence,
    pub(in crate::insight) traffic: &'a Traffic,
}

impl<'a> Checkup<'a> {
    fn config(&self) -> &'a Config {
        self.simulation.config()
    }

    fn now(&self) -> SimTime {
        self.simulation.now()
    }

    /// The settings in effect, which `set producer` changes without changing the configuration.
    fn client(&self, producer: ProducerIndex) -> &'a ClientConfig {
        self.simulation.client_settings(producer)
    }

    /// Runs the costly check of a lasting condition: in each of the first ten seconds, in every
    /// tenth after that, and at the end.
    fn occasionally(&self, check: impl FnOnce() -> Option<Message>) -> Option<Checked> {
        const SECONDS: u64 = 10;
        let second = self.now().as_nanos() / NANOS_PER_SECOND;
        if SECONDS < second && !second.is_multiple_of(SECONDS) && self.now() < self.simulation.end()
        {
            return Some(Checked::Unsure);
        }
        check().map(Checked::Raised)
    }

    fn partitions_of(&self, topic: TopicIndex) -> impl Iterator<Item = &'a PartitionView> {
        of_topic(self.partitions, topic).iter()
    }

    fn producer(
        &self,
        producer: ProducerIndex,
    ) -> Option<(&'a ProducerView, &'a ProducerEvidence, &'a str)> {
        let view = self.producers.get(producer.index())?;
        Some((
            view,
            self.evidence.of(producer)?,
            names::producer(self.config(), producer),
        ))
    }
}

/// All warnings of a run.
#[derive(Clone, Debug, Default)]
pub struct Warnings {
    raised: Vec<Warning>,

    /// The whole second of the last checkup.
    checked: Option<u64>,
}

impl Warnings {
    /// All warnings, in the order in which they were first raised.
    pub fn all(&self) -> &[Warning] {
        &self.raised
    }

    /// The warnings that hold now.
    pub fn active(&self) -> impl Iterator<Item = &Warning> {
        self.raised
            .iter()
            .filter(|warning| warning.standing == Standing::Active)
    }

    /// Whether the checks have not yet run in the second of `now`.
    pub(in crate::insight) fn is_due(&self, now: SimTime) -> bool {
        self.checked != Some(now.as_nanos() / NANOS_PER_SECOND)
    }

    /// Makes the checks due again in the next second.
    pub(in crate::insight) const fn postpone(&mut self, now: SimTime) {
        self.checked = Some(now.as_nanos() / NANOS_PER_SECOND);
    }

    /// Runs every check on each of its subjects.
    pub(in crate::insight) fn check(&mut self, checkup: &Checkup<'_>) {
        self.postpone(checkup.now());
        for &kind in WarningKind::VARIANTS {
            self.check_kind(kind, checkup);
        }
    }

    pub(in crate::insight) fn check_kind(&mut self, kind: WarningKind, checkup: &Checkup<'_>) {
        let raised = self.raised.iter().enumerate();
        let raised = raised.filter(|(_, it)| it.kind == kind);
        let known: SortedMap<_, _> = raised.map(|(index, it)| (it.subject, index)).collect();
        for subject in subjects(kind.scope(), checkup.simulation) {
            let checked = kind.check(subject, checkup);
            let index = known.get(&subject).copied();
            self.take(kind, (subject, index), checked, checkup.now());
        }
    }

    /// `index` is that of the warning about this subject, if there is one.
    fn take(
        &mut self,
        kind: WarningKind,
        (subject, index): (Subject, Option<usize>),
        checked: Option<Checked>,
        now: SimTime,
    ) {
        let has_capacity = self.raised.len() < WARNINGS_MAX;
        match (index.map(|index| &mut self.raised[index]), checked) {
            (Some(warning), Some(Checked::Raised(message))) => {
                match warning.standing {
                    Standing::Active => warning.history.extend(now),
                    Standing::Past => warning.history.begin(now, &message.text),
                }
                warning.beginnings = message.beginnings;
                warning.text = message.text;
                warning.last = now;
                warning.standing = Standing::Active;
            }
            (Some(warning), None) => warning.standing = Standing::Past,
            (None, Some(Checked::Raised(message))) if has_capacity => {
                let mut history = History::default();
                history.begin(now, &message.text);
                self.raised.push(Warning {
                    kind,
                    subject,
                    text: message.text,
                    first: now,
                    last: now,
                    standing: Standing::Active,
                    beginnings: message.beginnings,
                    history,
                });
            }
            (None, Some(Checked::Raised(_))) | (_, None | Some(Checked::Unsure)) => {}
        }
    }
}

fn subjects(scope: Scope, simulation: &Simulation) -> Box<dyn Iterator<Item = Subject> + '_> {
    let config = simulation.config();
    match scope {
        Scope::Producers => Box::new(simulation.exact_producers().map(Subject::Producer)),
        Scope::Brokers => Box::new(config.broker_indices().map(Subject::Broker)),
        Scope::Topics => Box::new(config.topic_indices().map(Subject::Topic)),
        Scope::Groups => Box::new(config.group_indices().map(Subject::Group)),
        Scope::Run => Box::new(std::iter::once(Subject::Run)),
    }
}

/// A rate with two significant digits or more, so that a low one does not read as zero.
fn records_per_second(rate: f64) -> String {
    match rate {
        ..=0.0 => "no records".to_owned(),
        ..0.1 => format!("{rate:.3} records/s"),
        ..1.0 => format!("{rate:.2} records/s"),
        ..10.0 => format!("{rate:.1} records/s"),
        _ => format!("{rate:.0} records/s"),
    }
}

pub(crate) fn warning_names() -> Vec<&'static str> {
    WarningKind::VARIANTS.iter().map(|&it| it.name()).collect()
}

//! Decides which partitions of a topic are hot. The dashboard's flags, the skew warnings and `why`
//! all use this one definition.
//!
//! Load is measured over the topic's latest records: at least [`WINDOW_MIN`] of them, and as many
//! as it takes to judge. While these are spread like all earlier records, the window is the whole
//! run, as in the `kdrill-max-over-mean` metric. It ends on a whole second, when the warnings are
//! checked.

use super::{Cause, FLAG_FACTOR, HOTTEST_MAX, cause, shown, sticky, volume_min};
use crate::compact::Sort;
use crate::insight::observation::metrics::reading::Spread;
use crate::insight::observation::metrics::sampler::traffic::{Interval, Traffic};
use crate::insight::observation::names;
use crate::insight::observation::placing::family::{Form, families};
use crate::insight::observation::placing::{Placer, placers};
use crate::sim::Simulation;
use crate::sim::ids::{PartitionIndex, ProducerIndex, TopicIndex};
use crate::sim::time::{SimSpan, SimTime};
use crate::sim::view::{GroupView, PartitionView};

const WINDOW_MIN: SimSpan = SimSpan::from_seconds(5);
/// A hot partition also has this many times the mean of the whole run. One that only catches up
/// after an outage does not. A topic that has grown is exempt, because its keys have moved.
pub(in crate::insight) const SUSTAINED_FACTOR: f64 = 1.5;
/// A factor that would be shown as 2.0 does not count as more than [`FLAG_FACTOR`].
const ROUNDING: f64 = 0.05;
/// The relative difference up to which two factors agree.
const NOISE: f64 = 0.06;
/// Only this many of a load's first keys are examined for salts.
const SALTED_MAX: usize = 8;

/// How a topic's latest records are spread over its partitions.
#[derive(Clone, Debug)]
pub(crate) struct TopicLoad {
    pub(crate) spread: Spread,
    /// The hot partitions, hottest first.
    pub(crate) hot: Vec<Hot>,
    /// The start and end of the window.
    window: (SimTime, SimTime),
    /// Whether the topic had records in the last whole second.
    is_current: bool,
}

#[derive(Clone, Debug)]
pub(crate) struct Hot {
    pub(crate) partition: PartitionIndex,
    /// Its records in the window, divided by the topic's mean.
    pub(crate) factor: f64,
    window: (SimTime, SimTime),
    /// The text of the `sticky-skew` warning, if a sticky partitioner is the cause.
    pub(crate) sticky: Option<String>,
}

impl Hot {
    /// The window of the factor, in the fewest words: `over 5 s`.
    pub(crate) fn window_brief(&self) -> String {
        match (self.window.0.as_seconds(), self.window.1.as_seconds()) {
            (from, _) if from < 1.0 => "so far".to_owned(),
            (from, to) => format!("over {:.0} s", to - from),
        }
    }
}

impl TopicLoad {
    /// The load of the topic that has these partitions; `None` with too few records to judge.
    pub(crate) fn of(
        simulation: &Simulation,
        traffic: &Traffic,
        partitions: &[PartitionView],
        groups: &[GroupView],
    ) -> Option<Self> {
        let topic = partitions.first()?.topic;
        let volume = volume_min(simulation.config(), topic, partitions.len() as u64);
        let window = traffic.latest(partitions, WINDOW_MIN, volume)?;
        let whole = traffic.until_end_of(window);
        let sticky = sticky::find(simulation, partitions, groups);
        if sticky.is_none() && !window.totals(partitions).reaches(volume) {
            return None;
        }
        let latest = factors(window, partitions)?;
        let sustained = factors(whole, partitions)?;
        let is_steady = latest
            .iter()
            .zip(&sustained)
            .all(|(&one, &other)| agree(one, other));
        // A sticky partitioner's runs are longer than any window.
        let (window, factors) = if is_steady || sticky.is_some() {
            (whole, &sustained)
        } else {
            (window, &latest)
        };
        let is_grown = simulation
            .config()
            .has_grown(topic, partitions.len() as u32);
        let mut hot = Vec::new();
        for ((view, &factor), &sustained) in partitions.iter().zip(factors).zip(&sustained) {
            let sticky = sticky.as_ref().filter(|(it, _)| *it == view.index);
            // Without a known cause, a recent excess may be a backlog that drains first.
            let is_explained = || {
                let cause = cause(simulation, partitions, view);
                !matches!(cause, Cause::Hashing | Cause::Chance)
            };
            let is_hot = is_high(factor)
                && (is_grown
                    || is_high(sustained)
                    || (SUSTAINED_FACTOR < sustained && is_explained()));
            // The keys of a background flow are not counted, so its skew has no known cause.
            if sticky.is_some() || (is_hot && simulation.focus().has_topic(topic)) {
                hot.push(Hot {
                    partition: view.index,
                    factor,
                    window: window.times(),
                    sticky: sticky.map(|(_, message)| message.text.clone()),
                });
            }
        }
        hot.stable_sort_by(|one, other| other.factor.total_cmp(&one.factor));
        let ranked = partitions.iter().zip(factors);
        let (fullest, &max_over_mean) = ranked.max_by(|one, other| one.1.total_cmp(other.1))?;
        let squares: f64 = factors.iter().map(|it| (it - 1.0) * (it - 1.0)).sum();
        Some(Self {
            spread: Spread {
                fullest: fullest.index,
                max_over_mean,
                cv: libm::sqrt(squares / factors.len() as f64),
            },
            hot,
            window: window.times(),
            is_current: traffic.recent().times().1 == window.times().1,
        })
    }

    pub(crate) fn hot(&self, partition: PartitionIndex) -> Option<&Hot> {
        self.hot.iter().find(|it| it.partition == partition)
    }

    pub(crate) const fn is_current(&self) -> bool {
        self.is_current
    }

    /// The window as a phrase: `in the last 5 s`.
    pub(crate) fn window_text(&self) -> String {
        let from = self.window.0.as_seconds();
        let to = self.window.1.as_seconds();
        match (from < 1.0, self.is_current) {
            (true, _) => "since the start".to_owned(),
            (false, true) => format!("in the last {:.0} s", to - from),
            (false, false) => format!("from {from:.0} s to {to:.0} s"),
        }
    }
}

fn is_high(factor: f64) -> bool {
    FLAG_FACTOR + ROUNDING <= factor
}

/// Whether two factors of a partition differ by no more than noise.
fn agree(one: f64, other: f64) -> bool {
    (one - other).abs() <= NOISE * one.max(other).max(FLAG_FACTOR) && is_high(one) == is_high(other)
}

/// Each partition's records in an interval, divided by their mean; `None` if there are none.
fn factors(interval: Interval<'_>, partitions: &[PartitionView]) -> Option<Vec<f64>> {
    let total = interval.totals(partitions).records;
    let mean = total as f64 / partitions.len() as f64;
    let factor = |view| interval.totals(std::slice::from_ref(view)).records as f64 / mean;
    (total > 0).then(|| partitions.iter().map(factor).collect())
}

/// Why a partition is hot.
#[derive(Clone, Debug)]
pub(crate) struct Reason {
    pub(crate) cause: Cause,
    /// A clause to follow "because".
    pub(crate) text: String,
    /// A few words for a pane.
    pub(crate) brief: String,
}

impl Reason {
    /// The reason for `hot`, which is one of a topic's `partitions`.
    pub(crate) fn of(
        simulation: &Simulation,
        partitions: &[PartitionView],
        hot: &PartitionView,
    ) -> Self {
        let config = simulation.config();
        let count = partitions.len() as u32;
        let cause = cause(simulation, partitions, hot);
        let unaware = unaware_producer(simulation, hot.topic, count.saturating_sub(1));
        let is_empty = |load: Placer<'_>| load.first_key().is_some_and(<[u8]>::is_empty);
        let (text, brief) = match (&cause, unaware) {
            _ if simulation.has_real_records(hot.topic) => (
                cause.text_for(hot.topic, simulation),
                "real client's choice".to_owned(),
            ),
            (Cause::FewKeys(1), _)
                if placers(config, hot.topic)
                    .filter(|it| it.first_key().is_some())
                    .all(is_empty) =>
            {
                (
                    "every key is empty, and is hashed like any other".to_owned(),
                    "every key is empty".to_owned(),
                )
            }
            (Cause::Hashing | Cause::Chance, Some((producer, known))) => {
                let name = names::producer(config, producer);
                let brief = format!("`{name}` knows {known} of {count} partitions");
                (format!("producer {brief}"), brief)
            }
            (Cause::Hashing, None) => match salted_key(simulation, hot) {
                Some(key) => (
                    format!("several salts of key {key} hash to it"),
                    format!("several salts of {key}"),
                ),
                None => (cause.words(config), cause.brief(config)),
            },
            _ => (cause.words(config), cause.brief(config)),
        };
        Self { cause, text, brief }
    }
}

/// The salted key to which the two most frequent keys of a partition belong, if there is one.
fn salted_key(simulation: &Simulation, view: &PartitionView) -> Option<String> {
    let loads = placers(simulation.config(), view.topic);
    let first = loads.flat_map(|load| families(&load.load.keys.keys).take(SALTED_MAX));
    let mut salted = first
        .filter(|family| family.form == Form::Salted)
        .peekable();
    salted.peek()?;
    let hottest = simulation.hottest_keys_of(view.topic, view.number, HOTTEST_MAX);
    let hottest = hottest.get(..2)?;
    let family = salted.find(|family| {
        let is_member = |key: &[u8]| family.members.iter().any(|member| member[..] == *key);
        hottest.iter().all(|count| is_member(&count.key))
    })?;
    Some(shown(family.stem))
}

/// A producer of a topic whose metadata lacks this partition, and the count that it knows.
pub(crate) fn unaware_producer(
    simulation: &Simulation,
    topic: TopicIndex,
    number: u32,
) -> Option<(ProducerIndex, u32)> {
    if number < simulation.config().partitions_of(topic) {
        return None;
    }
    placers(simulation.config(), topic).find_map(|load| {
        let known = simulation.known_partitions(load.producer, topic)?;
        (known <= number).then_some((load.producer, known))
    })
}

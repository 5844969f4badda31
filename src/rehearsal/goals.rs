//! Judges a rehearsal's victory goals, so that stopping a client or skipping its backlog does not
//! meet them.
//!
//! A goal that limits lag counts at least the records that the group has really not consumed. A
//! goal that limits the latency of producers has no value while all of them have exited. A client
//! is not healthy only because it has little to do.

use super::handover::{Harm, Pauses, Risk};
use super::playbook::{Playbook, Predicate};
use super::steps::Sample;
use super::watch::Watch;
use crate::compact::SortedMap;
use crate::insight::Insight;
use crate::insight::diagnosis::warning;
use crate::insight::observation::metrics::Metric;
use crate::insight::observation::metrics::subject::Subject;
use crate::insight::verdict::expect::expectation::Bound;
use crate::sim::Simulation;
use crate::sim::command::{Command, ProducerFault};
use crate::sim::config::{Config, LoadConfig};
use crate::sim::ids::{GroupIndex, ProducerIndex, TopicPartition};
use crate::sim::simulation::backlog::Backlog;
use crate::sim::view::ProcessState;

/// The metrics of consumer lag that are sums over partitions, and those that are maxima.
const LAG_SUMS: [&str; 4] = ["kdrill-unread", "kdrill-lag", "lag_sum", "lag"];
const LAG_MAXIMA: [&str; 2] = ["kdrill-lag-max", "records-lag-max"];

const LOST: &str = "records-lost-acknowledged";
const LOG_START: &str = "LogStartOffset";

impl Playbook {
    /// Whether stored records must be kept: in every variant, in maintenance, and where a goal
    /// limits lost, deleted or unread ones.
    pub(super) fn keeps_records(&self) -> bool {
        let mut metrics = self
            .victory
            .iter()
            .flat_map(|it| limited(&it.check.predicate));
        self.variant > 0
            || self.is_maintenance()
            || metrics.any(|it| is_lag(*it) || [LOST, LOG_START].contains(&it.definition().name))
    }
}

pub(super) struct Losses<'a> {
    pub(super) harms: &'a [Harm],
    /// By group: whether the incident allows it to skip records.
    pub(super) may_skip: Vec<bool>,
    pub(super) pauses: &'a Pauses,
    pub(super) written: &'a Config,
}

type Backlogs = Vec<SortedMap<TopicPartition, Backlog>>;

/// The exemptions that apply when a rehearsal's goals are judged.
#[derive(Clone, Debug)]
pub(super) struct Exemptions {
    /// The producers that the reference solution stops.
    may_stop: Vec<ProducerIndex>,
    /// Each group's backlog when the operator was called. Records skipped by then are exempt.
    at_call: Option<Backlogs>,
}

impl Exemptions {
    pub(super) fn new(playbook: &Playbook) -> Self {
        let steps = playbook
            .solution
            .operations
            .iter()
            .flat_map(|it| &it.commands);
        let stopped = steps.filter_map(|it| match *it {
            Command::Producer(producer, ProducerFault::Crash) => Some(producer),
            _ => None,
        });
        Self {
            may_stop: stopped.collect(),
            at_call: None,
        }
    }

    /// Evaluates the goals at the current sample.
    pub(super) fn sample(
        &mut self,
        goals: &mut [Watch],
        simulation: &Simulation,
        sample: &Sample<'_>,
        losses: &Losses<'_>,
    ) {
        let insight = sample.insight;
        let mut backlogs = Vec::new();
        if goals
            .iter()
            .any(|it| limited(it.predicate()).iter().any(|it| is_lag(*it)))
        {
            backlogs = self.backlogs(simulation, sample, &losses.may_skip);
        }
        for goal in goals {
            if let Predicate::Healthy(clients) = goal.predicate()
                && clients.iter().any(|&it| is_starved(it, losses, insight))
            {
                goal.lapse(sample.now);
            }
            let metrics = limited(goal.predicate());
            let is_limit = !metrics.is_empty();
            let is_void = is_limit && metrics.iter().all(|&it| self.is_silenced(it, insight));
            goal.sample_with(insight, (sample.now, sample.firing), &|metric, value| {
                if is_limit && is_lag(metric) {
                    Some(value.max(unconsumed(metric, &backlogs, simulation.config()) as f64))
                } else if metric.subject == Subject::Ledger && metric.definition().name == LOST {
                    Some(value + losses.harms.iter().map(Harm::deleted).sum::<u64>() as f64)
                } else if let Subject::Partition(partition) = metric.subject
                    && metric.definition().name == LOG_START
                    && losses
                        .harms
                        .iter()
                        .any(|it| it.risk == Risk::Expired(partition.topic))
                {
                    // The log start offset is about to advance.
                    None
                } else {
                    (!is_void).then_some(value)
                }
            });
        }
    }

    /// The backlogs of all groups, without the skipped records that are exempt.
    fn backlogs(
        &mut self,
        simulation: &Simulation,
        sample: &Sample<'_>,
        may_skip: &[bool],
    ) -> Backlogs {
        let groups = sample.insight.groups().iter();
        let mut all: Backlogs = groups.map(|it| simulation.backlogs(it)).collect();
        if sample.has_begun && self.at_call.is_none() {
            self.at_call = Some(all.clone());
        }
        for (group, backlogs) in all.iter_mut().enumerate() {
            for (name, backlog) in backlogs.iter_mut() {
                let before = self
                    .at_call
                    .as_ref()
                    .and_then(|it| it.get(group)?.get(name));
                let exempt = if may_skip.get(group) == Some(&true) {
                    backlog.skipped
                } else {
                    before.map_or(0, |it| it.skipped)
                };
                backlog.skipped = backlog.skipped.saturating_sub(exempt);
            }
        }
        all
    }

    /// Whether a metric is the latency of a producer that has exited, but should run.
    fn is_silenced(&self, metric: Metric, insight: &Insight) -> bool {
        let Some(producer) = metric.timed_producer() else {
            return false;
        };
        let view = insight.producers().get(producer.index());
        view.is_some_and(|it| it.state == ProcessState::Exited)
            && !self.may_stop.contains(&producer)
    }
}

/// Whether the operator holds a producer below half of its first rate, or a group has records that
/// it may not read for lack of replicas.
fn is_starved(client: warning::Subject, losses: &Losses<'_>, insight: &Insight) -> bool {
    match client {
        warning::Subject::Producer(producer) if losses.pauses.holds_back(producer) => {
            let loads = losses.written.producers[producer.index()].loads.iter();
            let usual: f64 = loads.map(LoadConfig::first_rate).sum();
            2.0 * insight.producers()[producer.index()].rate_asked < usual
        }
        warning::Subject::Group(group) => {
            let read = insight
                .groups()
                .get(group.index())
                .map_or(&[][..], |it| &it.partitions);
            insight.partitions().iter().any(|it| {
                it.isr.len() < it.min_isr
                    && it.high_watermark < it.log_end_offset
                    && read.iter().any(|own| own.partition == it.index)
            })
        }
        _ => false,
    }
}

/// The metrics on which a condition puts an upper bound.
fn limited(predicate: &Predicate) -> &[Metric] {
    match predicate {
        Predicate::Metric { metrics, bound, .. } if !matches!(bound, Bound::Above(_)) => metrics,
        _ => &[],
    }
}

fn is_lag(metric: Metric) -> bool {
    let name = metric.definition().name;
    LAG_SUMS.contains(&name) || LAG_MAXIMA.contains(&name)
}

/// A lower bound for a lag metric, from the records that were really not consumed.
fn unconsumed(metric: Metric, backlogs: &Backlogs, config: &Config) -> u64 {
    let total = |it: &Backlog| it.waiting + it.skipped;
    let of = |group: GroupIndex| {
        backlogs
            .get(group.index())
            .into_iter()
            .flat_map(|it| it.iter())
    };
    // A client measures the lag of the partitions that it is reading, at the time of each fetch.
    let unmeasured = |it: &Backlog| it.reader.map_or(total(it), |_| it.skipped);
    let amounts: Vec<u64> = match metric.subject {
        Subject::Group(group) => of(group).map(|it| total(it.1)).collect(),
        Subject::GroupTopic(group, topic) => {
            let matching = of(group).filter(|it| it.0.topic == topic);
            matching.map(|it| total(it.1)).collect()
        }
        Subject::GroupPartition(group, name) => {
            let backlog = backlogs.get(group.index()).and_then(|it| it.get(&name));
            return backlog.map_or(0, total);
        }
        Subject::Partition(name) => {
            let all = backlogs.iter().filter_map(|it| it.get(&name));
            return all.map(total).max().unwrap_or(0);
        }
        Subject::GroupClient(group) => of(group).map(|it| unmeasured(it.1)).collect(),
        Subject::Member(member) => {
            let all = of(config.consumers[member.index()].group);
            let matching = all.filter(|it| it.1.reader.is_none_or(|it| it == member));
            matching.map(|it| unmeasured(it.1)).collect()
        }
        _ => return 0,
    };
    if LAG_MAXIMA.contains(&metric.definition().name) {
        amounts.into_iter().max().unwrap_or(0)
    } else {
        amounts.into_iter().sum()
    }
}

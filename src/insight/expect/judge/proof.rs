//! Decides whether a run proved an expectation that it did not contradict. The outcomes that the
//! expectation limits must have settled, and its values must still have been observed at the end.
//!
//! The rule is the same for a `no` list, a metric and an event that count the same records.

use std::cell::OnceCell;

use super::metric::{MetricState, Observation};
use super::settlement::{self, Unfinished};
use super::{Records, State, wording};
use crate::compact::SortedMap;
use crate::insight::events::message::count;
use crate::insight::expect::expectation::{Check, EventCheck, EventKind};
use crate::insight::expect::spec::{Across, Spec};
use crate::insight::metrics::MetricId;
use crate::insight::metrics::subject::Subject;
use crate::insight::names;
use crate::insight::outcome::RecordOutcome;
use crate::kafka::exception::ExceptionClass;
use crate::kafka::metric_name::MetricUnit;
use crate::kafka::rdkafka_error::RdkafkaError;
use crate::sim::config::Peer;
use crate::sim::fact::{BrokerState, ErrorClass};
use crate::sim::ids::ProducerIndex;
use crate::sim::time::SimTime;
use crate::sim::view::ProcessState;
use crate::text::pattern;

pub(super) struct Proof<'a> {
    records: Records<'a>,
    last_errors: SortedMap<ProducerIndex, SimTime>,
    /// Found only if an expectation depends on it.
    unfinished: OnceCell<Vec<Unfinished>>,
}

/// Records whose outcome the run left open.
pub(super) struct Unsettled {
    pub(super) records: u64,
    pub(super) reason: String,
}

/// Selects the producers that an expectation is about.
pub(super) type Producers<'a> = &'a dyn Fn(ProducerIndex) -> bool;

impl<'a> Proof<'a> {
    pub(super) const fn new(
        records: Records<'a>,
        last_errors: SortedMap<ProducerIndex, SimTime>,
    ) -> Self {
        Self {
            records,
            last_errors,
            unfinished: OnceCell::new(),
        }
    }

    /// Why an expectation that held is not proved, if it is not.
    pub(super) fn doubt(&self, spec: &Spec, state: &State) -> Option<String> {
        // Real clients cannot be continued; `serve` lets the cluster settle before it ends.
        if self.records.simulation.external_producer().is_some() {
            return None;
        }
        match (state, &spec.expectation.check) {
            (State::Metric(state), _) => self.of_metric(state, spec.options.across),
            (State::Event(state), Check::Event(check)) => self.of_event(spec, check, state.count),
            _ => Some(self.unsettled(&spec.forbidden, &|_| true)?.reason),
        }
    }

    fn of_metric(&self, state: &MetricState, across: Across) -> Option<String> {
        let simulation = self.records.simulation;
        let series = state.observations(simulation.end(), simulation.config());
        let mut doubts = series.map(|it| self.of_series(&it));
        match across {
            // One series without a doubt proves it.
            Across::Any => doubts.min().flatten(),
            _ => doubts.find_map(|doubt| doubt),
        }
    }

    fn of_series(&self, series: &Observation<'_>) -> Option<String> {
        let config = self.records.simulation.config();
        for &(metric, since) in &series.missing {
            if !self.is_idle(metric, since) {
                let subject = wording::subject(metric.subject, config);
                return Some(format!(
                    "{subject} was not observed after {}",
                    wording::time(since)
                ));
            }
        }
        let headroom = series.headroom?;
        let definition = series.metrics.first()?.definition();
        let is_about = |producer| {
            let mut clients = series.metrics.iter().map(|it| it.subject.client(config));
            clients.any(|client| client.is_none_or(|it| it == Peer::Producer(producer)))
        };
        let unsettled = self.unsettled(&RecordOutcome::counted_by(definition.name), &is_about)?;
        let fits = definition.unit == MetricUnit::Records && unsettled.records <= headroom;
        (!fits).then_some(unsettled.reason)
    }

    fn of_event(&self, spec: &Spec, check: &EventCheck, seen: u64) -> Option<String> {
        let headroom = check
            .at_most
            .filter(|_| check.at_least == 0)?
            .saturating_sub(seen);
        let outcomes = match &check.event {
            EventKind::Exception(
                ErrorClass::Java(ExceptionClass::BufferExhausted)
                | ErrorClass::Rdkafka(RdkafkaError::QueueFull),
            ) => vec![RecordOutcome::Refused],
            EventKind::Exception(_) => vec![RecordOutcome::Failed, RecordOutcome::Refused],
            EventKind::Fact(name) => RecordOutcome::counted_by(name),
        };
        let is_about = |producer| {
            let name = names::producer(self.records.simulation.config(), producer);
            check.producer.is_none_or(|it| it == producer)
                && spec
                    .options
                    .producers
                    .as_ref()
                    .is_none_or(|it| pattern::matches(it, name))
        };
        let unsettled = self.unsettled(&outcomes, &is_about)?;
        (unsettled.records > headroom).then_some(unsettled.reason)
    }

    /// Whether a metric has had no value `since` then only because there was no work to measure.
    fn is_idle(&self, metric: MetricId, since: SimTime) -> bool {
        let simulation = self.records.simulation;
        let is_done = |producer| {
            let tally = self.records.ledger.of(producer);
            let is_running = simulation.producer(producer).state == ProcessState::Running;
            (is_running || simulation.records_unsent(producer).total() + tally.abandoned() == 0)
                && self
                    .last_errors
                    .get(&producer)
                    .is_none_or(|&at| at <= since)
                && self
                    .unsettled(&[RecordOutcome::Unwritten], &|it| it == producer)
                    .is_none()
        };
        match (metric.subject, metric.subject.client(simulation.config())) {
            (_, Some(Peer::Producer(producer))) => is_done(producer),
            (
                Subject::Broker(broker)
                | Subject::BrokerTopic(broker, _)
                | Subject::Quota(broker, _),
                _,
            ) => {
                simulation.broker(broker).state == BrokerState::Running
                    && simulation.exact_producers().all(is_done)
            }
            (
                Subject::Group(group)
                | Subject::GroupTopic(group, _)
                | Subject::GroupPartition(group, _),
                _,
            )
            | (_, Some(Peer::Group(group))) => {
                let group = simulation.group(group);
                group.members > 0
                    && group.lag().unwrap_or(0) == 0
                    && simulation.exact_producers().all(is_done)
            }
            (Subject::Topic(_), _) => simulation.exact_producers().all(is_done),
            _ => false,
        }
    }

    /// The records of these producers that may still get one of the outcomes.
    fn unsettled(&self, outcomes: &[RecordOutcome], producers: Producers<'_>) -> Option<Unsettled> {
        use RecordOutcome as O;
        let of_outcome = |&outcome: &RecordOutcome| match outcome {
            O::AcknowledgedLoss => self.records.at_risk(producers),
            O::Aborted => self
                .pending(outcome, producers)
                .or_else(|| self.left_open()),
            O::SplitKey | O::OutOfOrderRead | O::OpenTransaction | O::Repeat => None,
            _ => self.pending(outcome, producers),
        };
        Unsettled::sum(outcomes.iter().filter_map(of_outcome))
    }

    fn left_open(&self) -> Option<Unsettled> {
        let records = self.records.simulation.records_left_open();
        let reason = format!(
            "the run ended with {} in a transaction that no client will end",
            count(records, "record")
        );
        (records > 0).then_some(Unsettled { records, reason })
    }

    fn pending(&self, outcome: RecordOutcome, producers: Producers<'_>) -> Option<Unsettled> {
        let simulation = self.records.simulation;
        let all = self
            .unfinished
            .get_or_init(|| settlement::follow(self.records));
        let open = all
            .iter()
            .filter(|it| it.at_stake(outcome) > 0 && producers(it.producer));
        let open: Vec<_> = open.collect();
        let first = names::shown(names::producer(simulation.config(), open.first()?.producer));
        let owners = match open.len() - 1 {
            0 => first,
            more => format!("{first} and {}", count(more as u64, "other producer")),
        };
        let waiting = match open.iter().map(|it| it.at_end.records).sum() {
            records @ 1.. if outcome != RecordOutcome::Refused => count(records, "pending record"),
            _ if outcome == RecordOutcome::Aborted => count(open.len() as u64, "transaction"),
            _ => count(
                open.iter().map(|it| it.at_end.calls).sum(),
                "blocked send() call",
            ),
        };
        Some(Unsettled {
            records: open.iter().map(|it| it.at_stake(outcome)).sum(),
            reason: format!(
                "the run ended before {waiting} of {owners} had settled; try a later --until"
            ),
        })
    }
}

impl Unsettled {
    /// All their records, with the first reason.
    pub(super) fn sum(mut parts: impl Iterator<Item = Self>) -> Option<Self> {
        let mut first = parts.next()?;
        first.records += parts.map(|it| it.records).sum::<u64>();
        Some(first)
    }
}

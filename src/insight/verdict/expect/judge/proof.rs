//! Decides whether a run proved an expectation that it did not contradict. The outcomes that the
//! expectation limits must have settled, and its values must still have been observed at the end.
//!
//! The rule is the same for a `no` list, a metric and an event that count the same records.

pub(super) mod latency;

use std::cell::OnceCell;
use std::sync::Arc;

use super::blind_spots::until;
use super::metric::{MetricState, Observation, number};
use super::{Records, State, wording};
use crate::compact::Sort;
use crate::insight::measurement::accounts::unfinished::{self, Unfinished};
use crate::insight::observation::events::message::count;
use crate::insight::observation::names;
use crate::insight::observation::outcome::RecordOutcome;
use crate::insight::verdict::expect::expectation::{
    Across, Check, EventCheck, EventKind, Expectation,
};
use crate::kafka::exception::ExceptionClass;
use crate::kafka::metric_name::MetricUnit;
use crate::kafka::rdkafka_error::RdkafkaError;
use crate::os::interrupt;
use crate::sim::config::Peer;
use crate::sim::fact::ErrorClass;
use crate::sim::ids::ProducerIndex;
use crate::sim::time::{SimSpan, SimTime};
use crate::text::pattern;
use latency::{Counts, LatencyBound};

const MAKE_IT_DELIVER: &str = "correct what keeps it from delivering, or add `min-delivered`";
/// The time for a failed broker's session to expire, and for the election that follows.
pub(super) const ELECTION: SimSpan = SimSpan::from_seconds(20);

pub(super) struct Proof<'a> {
    pub(super) records: Records<'a>,
    /// Each is found only if an expectation depends on it.
    unfinished: OnceCell<Vec<Unfinished>>,
    uncommitted: OnceCell<Vec<Arc<str>>>,
}

/// Records whose outcome the run left open.
pub(super) struct Unsettled {
    pub(super) records: u64,
    pub(super) reason: String,
}

/// Selects the producers that an expectation is about.
pub(super) type Producers<'a> = &'a dyn Fn(ProducerIndex) -> bool;

impl<'a> Proof<'a> {
    pub(super) const fn new(records: Records<'a>) -> Self {
        Self {
            records,
            unfinished: OnceCell::new(),
            uncommitted: OnceCell::new(),
        }
    }

    /// Why an expectation that held is not proved, if it is not.
    pub(super) fn doubt(&self, expectation: &Expectation, state: &State) -> Option<String> {
        // Real clients cannot be continued; `serve` lets the cluster settle before it ends.
        if self.records.simulation.external_producer().is_some() {
            return None;
        }
        match (state, &expectation.check) {
            (State::Metric(state), Check::Metric(check)) => self.of_metric(state, check.across),
            (State::Event(state), Check::Event(check)) => self.of_event(check, state.count),
            (_, Check::No { outcomes, only }) => self.of_records(outcomes, *only),
            (_, Check::Log { .. }) => self.of_records(&[], None),
            _ => None,
        }
    }

    fn of_records(
        &self,
        outcomes: &[RecordOutcome],
        only: Option<ProducerIndex>,
    ) -> Option<String> {
        self.unsettled_beyond(0, outcomes, &|_| true)
            .or_else(|| self.nothing_stored(outcomes, &|it| only.is_none_or(|only| only == it)))
    }

    /// No record can be lost or stored wrongly if none is stored.
    fn nothing_stored(
        &self,
        outcomes: &[RecordOutcome],
        producers: Producers<'_>,
    ) -> Option<String> {
        use RecordOutcome as O;
        let simulation = self.records.simulation;
        let own = || simulation.exact_producers().filter(|&it| producers(it));
        own().next()?;
        if own().all(|it| simulation.producer_totals(it).records_acked == 0)
            && simulation
                .partitions()
                .all(|it| simulation.partition_state(it).records_in == 0)
        {
            return Some(format!("no record was stored; {MAKE_IT_DELIVER}"));
        }
        // The records of other producers do not show that one which could send none has no failure.
        let is_held_up = |&it: &ProducerIndex| {
            simulation.producer_totals(it).records_sent == 0
                && simulation.records_unsent(it).total() + self.records.ledger.of(it).refused > 0
        };
        let name = names::producer(simulation.config(), own().find(is_held_up)?);
        let is_about_failure = outcomes
            .iter()
            .any(|it| matches!(it, O::Failed | O::Refused | O::Unwritten));
        (is_about_failure || own().count() == 1).then(|| {
            format!(
                "no record of {} was stored; {MAKE_IT_DELIVER}",
                names::shown(name)
            )
        })
    }

    fn of_latency(&self, limit: &LatencyBound, is_final: bool) -> Option<String> {
        let config = self.records.simulation.config();
        let name = names::shown(names::producer(config, limit.producer));
        let reason = limit.unproved.unwrap_or(limit.last).reason(&name);
        if reason.is_some() || !is_final {
            return reason;
        }
        self.of_waiting(limit.last, &[limit.producer], limit.limit)
    }

    /// Why the late records that these producers have at the end could still break a limit.
    pub(super) fn of_waiting(
        &self,
        counts: Counts,
        producers: &[ProducerIndex],
        limit: SimSpan,
    ) -> Option<String> {
        let simulation = self.records.simulation;
        if counts.allows(counts.waiting) {
            return None;
        }

        // Without pending records to follow, the application waits for its coordinator.
        let all = self.unfinished().iter();
        let mut own = all.filter(|it| producers.contains(&it.producer)).peekable();
        if own.peek().is_some() && own.all(|it| it.is_delivered_within(limit)) {
            return None;
        }
        let name = names::shown(names::producer(simulation.config(), *producers.first()?));
        let waiting = format!("{} of {name}", count(counts.waiting, "late record"));
        Some(unsettled_text(&waiting, Some(simulation.now() + limit)))
    }

    /// Whether a `send()` call that is blocked at the end is not then seen to return.
    pub(super) fn stays_blocked(&self, producers: &[ProducerIndex]) -> bool {
        let mut all = self.unfinished().iter();
        all.any(|it| producers.contains(&it.producer) && it.at_stake(RecordOutcome::Refused) > 0)
    }

    /// The unfinished work of all producers, in their order.
    fn unfinished(&self) -> &[Unfinished] {
        self.unfinished.get_or_init(|| {
            let simulation = self.records.simulation;
            let settlement = self.records.accounts.settlement;
            let mut all = settlement.map_or_else(Vec::new, |it| it.followed.clone());
            let is_known = |it: &ProducerIndex| all.iter().any(|known| known.producer == *it);
            let others: Vec<_> = simulation
                .exact_producers()
                .filter(|it| !is_known(it))
                .collect();

            all.extend(unfinished::follow(&others, simulation, self.records.ledger));
            all.stable_sort_by_key(|it| it.producer);
            all
        })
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
        if let Some((metric, since)) = series.gap {
            let subject = wording::subject(metric.subject, config);
            return Some(format!(
                "{subject} was not observed after {}; end the window there with `to`",
                wording::time(since)
            ));
        }
        let mut limits = series.latency_limits.iter();
        if let Some(reason) = limits.find_map(|it| self.of_latency(it, series.is_final_limit)) {
            return Some(reason);
        }
        let definition = series.metrics.first()?.definition();
        let is_about = |producer| {
            let mut clients = series.metrics.iter().map(|it| it.subject.client(config));
            clients.any(|client| client.is_none_or(|it| it == Peer::Producer(producer)))
        };
        let outcomes = RecordOutcome::counted_by(definition.name);
        let headroom = match definition.unit {
            MetricUnit::Records => series.headroom,
            _ => series.headroom.map(|_| 0),
        };
        if outcomes.is_empty() || !series.is_final_limit {
            return None;
        }
        if let Some(value) = series.reset_from {
            return Some(format!(
                "it had reached {} before a new client reset it; limit a count of the ledger instead",
                number(value)
            ));
        }
        headroom
            .and_then(|it| self.unsettled_beyond(it, &outcomes, &is_about))
            .or_else(|| self.nothing_stored(&outcomes, &is_about))
    }

    /// The reason, if more than `headroom` records may still get one of the outcomes.
    pub(super) fn unsettled_beyond(
        &self,
        headroom: u64,
        outcomes: &[RecordOutcome],
        producers: Producers<'_>,
    ) -> Option<String> {
        let unsettled = self.unsettled(outcomes, producers)?;
        (unsettled.records > headroom).then_some(unsettled.reason)
    }

    fn of_event(&self, check: &EventCheck, seen: u64) -> Option<String> {
        let headroom = check
            .at_most
            .filter(|_| check.at_least == 0)?
            .saturating_sub(seen);
        let outcomes = Some(outcomes_of(&check.event)).filter(|it| !it.is_empty())?;
        let is_about = |producer| {
            let name = names::producer(self.records.simulation.config(), producer);
            check.producer.is_none_or(|it| it == producer)
                && check
                    .producers
                    .as_ref()
                    .is_none_or(|it| pattern::matches(it, name))
        };
        // A producer that made all its calls has shown which exceptions they throw.
        let is_untested = |it| {
            !matches!(check.event, EventKind::Exception(_))
                || self.records.simulation.records_unsent(it).total() > 0
        };
        self.unsettled_beyond(headroom, &outcomes, &is_about)
            .or_else(|| self.nothing_stored(&outcomes, &|it| is_about(it) && is_untested(it)))
    }

    /// The records of these producers that may still get one of the outcomes.
    fn unsettled(&self, outcomes: &[RecordOutcome], producers: Producers<'_>) -> Option<Unsettled> {
        use RecordOutcome as O;
        let of_outcome = |&outcome: &RecordOutcome| match outcome {
            O::AcknowledgedLoss => self
                .records
                .at_risk(producers)
                .or_else(|| self.pending(outcome, producers)),
            O::Aborted => self.open_transactions(producers),
            O::SplitKey | O::OutOfOrderRead | O::OpenTransaction | O::Repeat | O::Skipped => None,
            _ => self.pending(outcome, producers),
        };
        Unsettled::sum(outcomes.iter().filter_map(of_outcome))
    }

    /// The transactions that were open at the end and may be aborted, with any number of records.
    fn open_transactions(&self, producers: Producers<'_>) -> Option<Unsettled> {
        let simulation = self.records.simulation;
        let all = self
            .uncommitted
            .get_or_init(|| unfinished::uncommitted(simulation));
        let owners = simulation.exact_producers().filter(|&it| producers(it));
        let mut clients = owners.map(|it| simulation.client_settings(it));
        let (id, timeout) = clients.find_map(|client| {
            let id = client.transactional_id()?;
            let is_open = all.iter().any(|it| **it == *id);
            is_open.then_some((id, client.transaction_timeout_ms()?))
        })?;
        let timed_out = simulation.now() + SimSpan::from_millis(timeout) + ELECTION;
        let subject = format!("the transaction of {}", names::shown(id));
        Some(Unsettled {
            records: u32::MAX.into(),
            reason: unsettled_text(&subject, Some(timed_out)),
        })
    }

    fn pending(&self, outcome: RecordOutcome, producers: Producers<'_>) -> Option<Unsettled> {
        let simulation = self.records.simulation;
        let open = self
            .unfinished()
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
            _ => count(
                open.iter().map(|it| it.at_end.calls).sum(),
                "blocked send() call",
            ),
        };

        let timeouts = open.iter().map(|it| {
            let client = simulation.client_settings(it.producer);
            let blocked = client.java().filter(|_| it.at_end.records == 0);
            blocked.map_or(client.delivery_timeout(), |it| {
                Some(SimSpan::from_millis(it.max_block_ms))
            })
        });
        let timeout = timeouts.collect::<Option<Vec<_>>>();
        let expired = timeout.and_then(|it| Some(simulation.now() + it.into_iter().max()?));
        Some(Unsettled {
            records: open.iter().map(|it| it.at_stake(outcome)).sum(),
            reason: unsettled_text(&format!("{waiting} of {owners}"), expired),
        })
    }
}

/// `decided` is the time by which the subject has an outcome, unless it has no timeout.
pub(super) fn unsettled_text(subject: &str, decided: Option<SimTime>) -> String {
    /// A timeout beyond this is as good as none.
    const EXTENSION_MAX: SimTime = SimTime::from_seconds(86_400);

    let remedy = match decided.filter(|&it| it < EXTENSION_MAX) {
        Some(at) => format!("try {}", until(at)),
        None => "no timeout ends that, so end the fault in the timeline".to_owned(),
    };
    match interrupt::check() {
        Ok(()) => format!("the run ended before {subject} had settled; {remedy}"),
        Err(_) => format!("kdrill was interrupted before {subject} had settled"),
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

/// The outcomes of records that cause an event.
pub(super) fn outcomes_of(event: &EventKind) -> Vec<RecordOutcome> {
    match event {
        EventKind::Exception(
            ErrorClass::Java(ExceptionClass::BufferExhausted)
            | ErrorClass::Rdkafka(RdkafkaError::QueueFull),
        ) => vec![RecordOutcome::Refused],
        EventKind::Exception(_) => vec![RecordOutcome::Failed, RecordOutcome::Refused],
        EventKind::Fact(kind) => RecordOutcome::counted_by(kind.name()),
    }
}

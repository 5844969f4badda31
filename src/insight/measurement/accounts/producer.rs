//! A producer's account: which of its records were offered, what became of them, and for how long
//! `send()` was blocked.

use super::thresholds::{self, OWN_WAITS_PARTS, STALL, Traffic};
use super::{Accounts, simulated};
use crate::compact::SortedMap;
use crate::insight::observation::metrics::latency::windowed::Period;
use crate::insight::observation::names;
use crate::sim::ids::ProducerIndex;
use crate::sim::time::{SimSpan, SimTime};
use crate::sim::view::unsent::Unsent;

/// A producer has sent too little before this to tell what its ordinary waits cost.
const WARM_UP: SimSpan = SimSpan::from_seconds(2);

/// The counts of one producer, or their sums over several.
#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct ProducerAccount {
    /// Records that `send()` accepted.
    pub(crate) sent: u64,
    pub(crate) acknowledged: u64,
    /// Three parts of the acknowledged records that are not delivered.
    pub(crate) lost: u64,
    pub(crate) aborted: u64,
    pub(crate) at_risk: u64,
    pub(crate) failed: u64,
    pub(crate) abandoned: u64,
    /// Refused `send()` calls, and the records that the application then gave up.
    pub(crate) refusals: u64,
    pub(crate) dropped: u64,
    pub(crate) duplicated: u64,
    pub(crate) reordered: u64,
    /// Records without a result, and the part of them that counts as not delivered.
    pub(crate) pending: u64,
    pub(crate) unsettled: u64,
    /// Records that were due and have not reached the client. They count as offered.
    pub(crate) never_sent: u64,
    /// The part of them that the application still holds, and may yet send. It is 0 unless it is
    /// most of them, because a closed load also holds the record of a blocked `send()`.
    pub(crate) queued: u64,
    /// Those that are excused instead.
    pub(crate) skipped: u64,
}

/// The records that closed loads did not generate on schedule.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Missed {
    pub(crate) never_sent: u64,
    pub(crate) skipped: u64,
}

/// The offered records of a service, or of a part of its run.
#[derive(Clone, Copy, Default)]
pub(crate) struct Delivery {
    pub(crate) offered: u64,
    pub(crate) delivered: u64,
    /// Two parts of the undelivered records: those that never reached `send()`, and those that are
    /// pending or at risk.
    pub(crate) never_sent: u64,
    pub(crate) unsettled: u64,
}

impl Delivery {
    /// `None` without any record.
    pub(crate) fn share(self) -> Option<f64> {
        (self.offered > 0).then(|| self.delivered as f64 / self.offered as f64)
    }
}

impl Missed {
    /// An application that waits for its own results is excused its start-up, and its ordinary
    /// waits while they cost under a quarter of its rate. A stall is never excused.
    ///
    /// A synchronous loop that is due to send 100 records/s and manages 80 has delivered all that
    /// it offered. One that manages 70 has not.
    pub(crate) const fn of(unsent: Unsent, sent: u64) -> Self {
        let ordinary = unsent.in_ordinary_waits;
        let due = sent + unsent.in_start_up + ordinary;
        let is_excused = ordinary * OWN_WAITS_PARTS < due;

        let skipped = unsent.in_start_up + if is_excused { ordinary } else { 0 };
        Self {
            never_sent: unsent.missed().saturating_sub(skipped),
            skipped,
        }
    }
}

impl ProducerAccount {
    pub(crate) fn delivery(self) -> Delivery {
        let completed = self.acknowledged + self.failed + self.abandoned + self.dropped;
        let gone = self.lost + self.aborted + self.at_risk;
        Delivery {
            offered: completed + self.never_sent + self.unsettled,
            delivered: self.acknowledged.saturating_sub(gone),
            never_sent: self.never_sent,
            unsettled: self.unsettled + self.at_risk,
        }
    }

    /// Whether its unsent records are worth a remark.
    pub(crate) const fn is_behind(self) -> bool {
        thresholds::is_remarkable(self.never_sent, self.sent)
    }
}

impl std::ops::AddAssign for ProducerAccount {
    fn add_assign(&mut self, other: Self) {
        self.sent += other.sent;
        self.acknowledged += other.acknowledged;
        self.lost += other.lost;
        self.aborted += other.aborted;
        self.at_risk += other.at_risk;
        self.failed += other.failed;
        self.abandoned += other.abandoned;
        self.refusals += other.refusals;
        self.dropped += other.dropped;
        self.duplicated += other.duplicated;
        self.reordered += other.reordered;
        self.pending += other.pending;
        self.unsettled += other.unsettled;
        self.never_sent += other.never_sent;
        self.queued += other.queued;
        self.skipped += other.skipped;
    }
}

impl<'a> Accounts<'a> {
    pub(crate) fn producer(self, producer: ProducerIndex) -> ProducerAccount {
        let simulation = self.simulation;
        let totals = simulation.producer_totals(producer);
        let records = self.ledger.account_of(producer, totals.records_sent);
        let tally = records.tally;
        let overdue = self.latencies.producer(producer).and_then(|it| it.overdue);

        // Until the run ends, nothing shows whether pending records will settle.
        let unsettled = match self.settlement {
            Some(settlement) => settlement.unsettled.get(&producer).copied(),
            None => (Some(STALL) < overdue).then_some(records.under_way),
        };
        let at_risk = self.settlement.and_then(|it| it.at_risk.get(&producer));

        // A record that is on time on its way to `send()` is not missing.
        let unsent = simulation.records_unsent(producer);
        let mut missed = self.missed(producer, unsent, totals.records_sent);
        let waiting = unsent.total() - unsent.missed();
        let mut queued = missed.never_sent.min(unsent.postponed);
        let is_backlogged = || simulation.backlogged_records(producer).next().is_some();
        if waiting > 0 && (overdue.is_some() || unsettled.is_some() || is_backlogged()) {
            missed.never_sent += waiting;
            queued += waiting;
        }

        ProducerAccount {
            sent: totals.records_sent,
            acknowledged: tally.acknowledged(),
            lost: tally.acknowledged_lost,
            aborted: self.aborted.of(producer),
            at_risk: at_risk.copied().unwrap_or(0),
            failed: tally.failed(),
            abandoned: tally.abandoned(),
            refusals: totals.records_refused,
            dropped: tally.refused,
            duplicated: tally.duplicated,
            reordered: tally.reordered,
            pending: records.under_way,
            unsettled: unsettled.unwrap_or(0),
            never_sent: missed.never_sent,
            queued: if missed.never_sent < 2 * queued {
                queued
            } else {
                0
            },
            skipped: missed.skipped,
        }
    }

    /// The thread time that `send()` has waited for buffer space or, after start-up, for metadata.
    pub(crate) fn blocked(self, producer: ProducerIndex) -> SimSpan {
        let simulation = self.simulation;
        simulation.producer_totals(producer).true_wait + simulation.metadata_wait(producer)
    }

    fn missed(self, producer: ProducerIndex, mut unsent: Unsent, sent: u64) -> Missed {
        let start = self.simulation.config().producers[producer.index()].start;
        if self.simulation.now().since(start) < WARM_UP {
            unsent.in_start_up += std::mem::take(&mut unsent.in_ordinary_waits);
        }
        Missed::of(unsent, sent)
    }

    pub(crate) fn sum(self, producers: impl IntoIterator<Item = ProducerIndex>) -> ProducerAccount {
        let mut sum = ProducerAccount::default();
        for producer in producers {
            sum += self.producer(producer);
        }
        sum
    }

    /// A transactional clone belongs to the service of its original, whose load it takes over.
    pub(crate) fn service_of(self, producer: ProducerIndex) -> &'a str {
        let config = self.simulation.config();
        let id = names::transactional_id(config, producer);
        let owner = id.map_or(producer, |_| config.original_of(producer));
        names::service_of(self.simulation, owner)
    }

    /// The first instance and the sums of each simulated service, by its name.
    pub(crate) fn services(self) -> SortedMap<&'a str, (ProducerIndex, ProducerAccount)> {
        let mut services = SortedMap::new();
        for producer in simulated(self.simulation) {
            let name = self.service_of(producer);
            let empty = || (producer, ProducerAccount::default());
            services.entry(name).or_insert_with(empty).1 += self.producer(producer);
        }
        services
    }

    pub(crate) fn traffic(self, producer: ProducerIndex) -> Traffic {
        let account = self.producer(producer);
        Traffic {
            records: account.sent + account.never_sent + account.skipped,
            duration: self.simulation.now().since(SimTime::ZERO),
        }
    }

    /// How far the longest wait of a record, or of the application for its own results, has
    /// exceeded the limit for late records.
    pub(crate) fn longest_stall(self, producer: ProducerIndex) -> SimSpan {
        let simulation = self.simulation;
        let late = self
            .latencies
            .read(simulation, [producer], Period::Run)
            .late;
        let limit = simulation.latency_limit(producer).latency;
        let excess = SimSpan::from_nanos(late.max.as_nanos().saturating_sub(limit.as_nanos()));
        excess.max(simulation.records_unsent(producer).longest_stall)
    }

    /// Whether a producer has left enough records unsent for that to be a problem.
    pub(crate) fn has_notable_unsent(self, producer: ProducerIndex) -> bool {
        let records = self.producer(producer).never_sent;
        records > 0
            && !self
                .traffic(producer)
                .is_minor_unsent(records, self.longest_stall(producer))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// The records that count as never sent, of a load that was due to send 1,000.
    fn never_sent(in_start_up: u64, in_ordinary_waits: u64, stalled: u64) -> u64 {
        let skipped = in_start_up + in_ordinary_waits + stalled;
        let unsent = Unsent {
            skipped,
            in_start_up,
            in_ordinary_waits,
            ..Unsent::default()
        };
        let missed = Missed::of(unsent, 1_000 - skipped);
        assert_eq!(missed.never_sent + missed.skipped, skipped);
        missed.never_sent
    }

    #[test]
    fn ordinary_waits_may_cost_under_a_quarter_of_the_rate() {
        assert_eq!(never_sent(0, 249, 0), 0);
        assert_eq!(never_sent(0, 250, 0), 250);
    }

    #[test]
    fn start_up_is_always_excused_and_a_stall_never() {
        assert_eq!(never_sent(400, 0, 0), 0);
        assert_eq!(never_sent(20, 300, 0), 300);
        assert_eq!(never_sent(20, 100, 1), 1);
    }

    #[test]
    fn a_stall_does_not_dilute_the_cost_of_ordinary_waits() {
        assert_eq!(never_sent(0, 124, 500), 500);
        assert_eq!(never_sent(0, 125, 500), 625);
    }
}

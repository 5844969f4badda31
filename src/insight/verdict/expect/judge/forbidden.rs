//! Evaluates an expectation's `no` list of forbidden record outcomes, such as loss or duplicates.
//! Each item is counted separately, and one that the run did not track is inconclusive.

use super::blind_spots::until;
use super::proof::{ELECTION, Producers, Unsettled};
use super::{Decision, Outcome, keys};
use crate::compact::Sort;
use crate::insight::measurement::accounts::Accounts;
use crate::insight::observation::ledger::{Audit, DuplicateCause, Ledger, Tally};
use crate::insight::observation::outcome::RecordOutcome;
use crate::insight::observation::real_clients::{Contents, Count};
use crate::kafka::settings::Acks;
use crate::sim::Simulation;
use crate::sim::ids::ProducerIndex;
use crate::text::number;

const SENT_AGAIN: &str = "the ledger does not track whether an application redid the failed work";

/// The sources of record outcomes.
#[derive(Clone, Copy)]
pub(crate) struct Records<'a> {
    pub(crate) simulation: &'a Simulation,
    pub(crate) ledger: &'a Ledger,
    pub(crate) audit: &'a Audit,
    pub(crate) accounts: Accounts<'a>,
    /// The comparison of real clients' records by key and value, once it has been made.
    pub(crate) contents: Option<&'a Contents>,
}

pub(super) fn check(
    outcomes: &[RecordOutcome],
    only: Option<ProducerIndex>,
    records: Records<'_>,
) -> Decision {
    if outcomes.is_empty() {
        return Outcome::Inconclusive.with("the list is empty".to_owned());
    }
    let judge = |&item: &RecordOutcome| {
        let count = records.count(item, only);
        let text = records.text(item);
        match (count.found, count.gap) {
            (0, None) => (Outcome::Held, format!("0 {text}")),
            (0, Some(gap)) => (
                Outcome::Inconclusive,
                format!("{text}: unknown, because {gap}"),
            ),
            (found, _) => (Outcome::Failed, format!("{found} {text}")),
        }
    };
    let mut items: Vec<_> = outcomes.iter().map(judge).collect();
    items.stable_sort_by_key(|(outcome, _)| {
        (*outcome == Outcome::Held, *outcome != Outcome::Failed)
    });
    let (outcomes, texts): (Vec<_>, Vec<_>) = items.into_iter().unzip();
    outcomes[0].with(texts.join(", "))
}

impl Records<'_> {
    fn text(self, item: RecordOutcome) -> String {
        let text = item.terms().description;
        match self.contents.map(|it| &it.rejections[..]) {
            Some(errors @ [_, ..]) if item == RecordOutcome::Unwritten => {
                format!("{text} (rejected with {})", errors.join(" or "))
            }
            _ => text.to_owned(),
        }
    }

    fn count(self, item: RecordOutcome, only: Option<ProducerIndex>) -> Count {
        let simulation = self.simulation;
        let tally = only.map_or(self.ledger.total(), |it| self.ledger.of(it));
        let of_ledger = |found| Count::new(found, self.ledger_gap(&tally));
        match item {
            RecordOutcome::AcknowledgedLoss => {
                of_ledger(tally.acknowledged_lost).plus(Count::new(0, self.risk(only)))
            }
            RecordOutcome::Duplicate => of_ledger(tally.duplicated).plus(self.of_resent(|_| 0)),
            RecordOutcome::Reorder => of_ledger(tally.reordered),
            RecordOutcome::FailedPresent => of_ledger(tally.failed_present),
            RecordOutcome::Failed => of_ledger(tally.failed()),
            RecordOutcome::Refused => of_ledger(tally.refused),
            RecordOutcome::Abandoned => of_ledger(tally.abandoned()),
            RecordOutcome::Skipped => {
                let groups = simulation.config().group_indices();
                let skipped = groups.map(|it| self.accounts.offsets_skipped(&simulation.group(it)));
                Count::new(skipped.sum(), None)
            }
            RecordOutcome::SplitKey => {
                let topics = simulation.config().topic_indices();
                Count::new(
                    simulation.split_keys_in_all(),
                    keys::gap(simulation, topics),
                )
            }
            RecordOutcome::OutOfOrderRead => {
                let gap = keys::gap(simulation, keys::consumed_topics(simulation.config(), None));
                Count::new(simulation.reads_out_of_order_in_all(), gap)
            }
            RecordOutcome::Unwritten => {
                let absent = |it: Tally| it.failed_absent + it.abandoned_absent + it.refused;
                let sources = self.source_producers();
                let reread: u64 = sources.map(|it| absent(self.ledger.of(it))).sum();
                let simulated =
                    self.of_resent(|replaced| absent(tally).saturating_sub(replaced + reread));
                of_ledger(0)
                    .plus(Count::new(0, (reread > 0).then(|| SENT_AGAIN.to_owned())))
                    .plus(simulated)
                    .plus(self.of_real(|it| &it.unwritten))
            }
            RecordOutcome::OpenTransaction => Count::new(simulation.records_left_open(), None)
                .plus(self.of_real(|it| &it.left_open)),
            RecordOutcome::Aborted => simulation
                .exact_producers()
                .filter(|&it| !simulation.is_real(it) && only.is_none_or(|only| only == it))
                .map(|it| self.aborted_by(it))
                .fold(self.of_real(|it| &it.aborted), Count::plus),
            RecordOutcome::Repeat => {
                let groups = simulation.config().group_indices();
                let sources = groups.filter_map(|it| simulation.source_totals(it));
                let resent = tally.duplicated_by(DuplicateCause::Application);
                of_ledger(resent + sources.map(|it| it.duplicates).sum::<u64>())
                    .plus(self.of_resent(|_| 0))
                    .plus(self.of_real(|it| &it.repeated))
            }
        }
    }

    fn source_producers(self) -> impl Iterator<Item = ProducerIndex> {
        let groups = self.simulation.config().group_indices();
        groups.flat_map(move |it| self.simulation.sources_of(it).map(|it| it.producer))
    }

    fn aborted_by(self, producer: ProducerIndex) -> Count {
        let loads = &self.simulation.config().producers[producer.index()].loads;
        let may_redo = loads.iter().any(|it| it.on_failed.keeps_record())
            || self.source_producers().any(|it| it == producer);
        match self.accounts.aborted.of(producer) {
            1.. if may_redo => Count::new(0, Some(SENT_AGAIN.to_owned())),
            found => Count::new(found, None),
        }
    }

    fn ledger_gap(self, tally: &Tally) -> Option<String> {
        if let Audit::Differs(difference) = self.audit {
            return Some(format!("the ledger's audit failed: {difference}"));
        }
        (tally.late > 0).then(|| "the ledger no longer tracked some old records".to_owned())
    }

    /// A count that is unknown unless the ledger tracked all records that applications resent.
    fn of_resent(self, count: impl Fn(u64) -> u64) -> Count {
        let gap = "applications sent more records again than the ledger tracks";
        match self.ledger.replaced() {
            Some(replaced) => Count::new(count(replaced), None),
            None => Count::new(0, Some(gap.to_owned())),
        }
    }

    fn of_real(self, count: impl Fn(&Contents) -> &Count) -> Count {
        let is_served = self.simulation.external_producer().is_some();
        let gap = is_served.then(|| "the records of real clients were not compared".to_owned());
        self.contents
            .map_or(Count::new(0, gap), |it| count(it).clone())
    }

    /// Why acknowledged records may be lost although none is known to be.
    fn risk(self, only: Option<ProducerIndex>) -> Option<String> {
        let simulation = self.simulation;
        let real = simulation.external_producer();
        let client = real.and_then(|it| simulation.config().producers[it.index()].client.java());
        if client.is_some_and(|it| it.acks == Acks::None) {
            return Some("with acks=0, brokers cannot know which records a client sent".to_owned());
        }
        Some(
            self.at_risk(&|producer| only.is_none_or(|it| it == producer))?
                .reason,
        )
    }

    /// The acknowledged records of these producers that an election can still lose.
    pub(super) fn at_risk(self, producers: Producers<'_>) -> Option<Unsettled> {
        let simulation = self.simulation;
        Unsettled::sum(simulation.partitions().filter_map(|partition| {
            let mut records = 0;
            self.ledger
                .for_each_at_risk(simulation, partition, |producer, own| {
                    records += if producers(producer) { own } else { 0 };
                });
            (records > 0).then(|| Unsettled {
                records,
                reason: format!(
                    "{} acknowledged records of {} were still at risk when the run ended; try {}",
                    number::count(records),
                    simulation.partition_name(partition),
                    until(simulation.now() + ELECTION),
                ),
            })
        }))
    }
}

//! Registers the record ledger's counts, such as acknowledged, lost and duplicated, as metrics.

use super::{Definition, MetricUnit, Needs, Scope, define, value};
use crate::insight::observation::ledger::{Account, DuplicateCause as Cause};
use crate::insight::observation::metrics::subject::Subject;
use crate::sim::ids::ProducerIndex;

table! {
    LEDGER: Account;
    "records-sent" Records needs Producers
        "Records accepted by send()."
        => value(|_, it| Some(it.sent as f64));
    "records-acked" Records
        "Records acknowledged."
        => value(|_, it| Some(it.tally.acknowledged() as f64));
    "records-acked-present" Records
        "Acknowledged records that are in the log."
        => value(|_, it| Some(it.tally.acknowledged_present as f64));
    "records-failed" Records needs Producers
        "Records whose callback reported an error."
        => value(|_, it| Some(it.tally.failed() as f64));
    "records-failed-present" Records needs Producers
        "Failed records that are in the log."
        => value(|_, it| Some(it.tally.failed_present as f64));
    "records-failed-absent" Records needs Producers
        "Failed records that are not in the log."
        => value(|_, it| Some(it.tally.failed_absent as f64));
    "records-refused" Records needs Producers
        "Records dropped after send() refused them."
        => value(|_, it| Some(it.tally.refused as f64));
    "records-abandoned" Records needs Producers
        "Records still pending when their process exited."
        => value(|_, it| Some(it.tally.abandoned() as f64));
    "records-abandoned-present" Records needs Producers
        "Abandoned records that are in the log."
        => value(|_, it| Some(it.tally.abandoned_present as f64));
    "records-abandoned-absent" Records needs Producers
        "Abandoned records that are not in the log."
        => value(|_, it| Some(it.tally.abandoned_absent as f64));
    "records-under-way" Records needs Producers
        "Records buffered or in flight."
        => value(|_, it| Some(it.under_way as f64));
    "records-unconfirmed" Records needs Producers
        "Records sent with acks=0 and not seen in the log."
        => value(|_, it| Some(it.tally.unconfirmed as f64));
    "records-lost-acknowledged" Records
        "Acknowledged records that were lost."
        => value(|_, it| Some(it.tally.acknowledged_lost as f64));
    "records-duplicated" Records
        "Duplicates in the log, excluding the first copy."
        => value(|_, it| Some(it.tally.duplicated as f64));
    "records-duplicated-by-timeout" Records needs Producers
        "Duplicates from retries after a request timeout."
        => value(|_, it| Some(it.tally.duplicated_by(Cause::Timeout) as f64));
    "records-duplicated-by-disconnect" Records needs Producers
        "Duplicates from retries after a disconnect."
        => value(|_, it| Some(it.tally.duplicated_by(Cause::Disconnect) as f64));
    "records-duplicated-by-error" Records needs Producers
        "Duplicates from retries after an error response."
        => value(|_, it| Some(it.tally.duplicated_by(Cause::BrokerError) as f64));
    "records-duplicated-by-epoch-bump" Records needs Producers
        "Duplicates from retries after an epoch bump."
        => value(|_, it| Some(it.tally.duplicated_by(Cause::EpochBump) as f64));
    "records-duplicated-by-state-expiry" Records needs Producers
        "Duplicates from retries after producer state expired."
        => value(|_, it| Some(it.tally.duplicated_by(Cause::StateExpired) as f64));
    "records-duplicated-by-application" Records needs Producers
        "Duplicates resent by the application."
        => value(|_, it| Some(it.tally.duplicated_by(Cause::Application) as f64));
    "records-duplicated-by-unknown" Records needs Producers
        "Duplicates with an unknown cause."
        => value(|_, it| Some(it.tally.duplicated_by(Cause::Unknown) as f64));
    "records-reordered" Records
        "Records written after a later record of the same producer."
        => value(|_, it| Some(it.tally.reordered as f64));
}

pub(super) fn definitions(scope: Scope) -> Vec<Definition> {
    let mut all = define(scope, LEDGER, |read, run, subject| {
        let of = |producer: ProducerIndex| {
            let sent = run.producers.get(producer.index())?.totals.records_sent;
            read(run, &run.ledger.account_of(producer, sent))
        };
        if let Subject::ProducerLedger(producer) = subject {
            return of(producer);
        }
        let sent = |it: ProducerIndex| {
            run.producers
                .get(it.index())
                .map_or(0, |it| it.totals.records_sent)
        };
        let total = read(run, &run.ledger.counted(run.simulation, sent))?;
        // An operator's test records are not the applications' data.
        let tools = run.simulation.config().tool_producers().filter_map(of);
        Some((total - tools.sum::<f64>()).max(0.0))
    });
    all.push(unsent(scope));
    all
}

fn unsent(scope: Scope) -> Definition {
    let help =
        "Records that a load's rate called for, and that send() has not accepted or dropped.";
    let about = ("records-unsent", MetricUnit::Records, help);
    let definition = Definition::new(scope, about, |run, subject| {
        let simulation = run.simulation;
        let focus = run.simulation.focus();
        let of = |producer| simulation.records_unsent(producer).total() as f64;
        Some(match subject {
            Subject::ProducerLedger(producer) => of(run.existing(producer)?),
            _ => simulation
                .exact_producers()
                .filter(|it| focus.counts(*it))
                .fold(0.0, |sum, it| sum + of(it)),
        })
    });
    Definition {
        needs: Needs::Producers,
        ..definition
    }
}

#[cfg(test)]
mod tests {
    use strum::VariantArray;

    use super::*;
    use crate::insight::observation::outcome::RecordOutcome;

    #[test]
    fn each_ledger_metric_that_an_outcome_names_exists() {
        let outcomes = RecordOutcome::VARIANTS.iter();
        for name in outcomes.filter_map(|it| it.terms().ledger) {
            assert!(LEDGER.iter().any(|it| it.about.0 == name), "{name}");
        }
    }
}

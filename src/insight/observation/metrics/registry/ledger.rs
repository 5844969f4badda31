//! Registers the record ledger's counts, such as acknowledged, lost and duplicated, as metrics.

use super::{Definition, MetricUnit, Needs, Scope};
use crate::insight::observation::ledger::{DuplicateCause, LedgerField};
use crate::insight::observation::metrics::subject::Subject;
use crate::sim::ids::ProducerIndex;

pub(super) fn definitions(scope: Scope) -> Vec<Definition> {
    let define = |field: LedgerField| {
        let about = (field.name(), MetricUnit::Records, description(field));
        let definition = Definition::new(scope, about, move |run, subject| {
            let of = |producer: ProducerIndex| {
                let sent = run.producers.get(producer.index())?.totals.records_sent;
                Some(run.ledger.account_of(producer, sent).field(field))
            };
            if let Subject::ProducerLedger(producer) = subject {
                return Some(of(producer)? as f64);
            }
            let sent = |it: ProducerIndex| {
                run.producers
                    .get(it.index())
                    .map_or(0, |it| it.totals.records_sent)
            };
            let all = run.ledger.counted(run.simulation, sent).field(field);
            // An operator's test records are not the applications' data.
            let tools: u64 = run
                .simulation
                .config()
                .tool_producers()
                .filter_map(of)
                .sum();
            Some(all.saturating_sub(tools) as f64)
        });
        Definition {
            needs: needs(field),
            ..definition
        }
    };
    let mut all = Vec::from(LedgerField::ALL.map(define));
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

const fn needs(field: LedgerField) -> Needs {
    use LedgerField::{Acked, AckedPresent, Duplicated, LostAcknowledged, Reordered};
    match field {
        Acked | AckedPresent | LostAcknowledged | Duplicated | Reordered => Needs::Nothing,
        _ => Needs::Producers,
    }
}

const fn description(field: LedgerField) -> &'static str {
    match field {
        LedgerField::Sent => "Records accepted by send().",
        LedgerField::Acked => "Records acknowledged.",
        LedgerField::AckedPresent => "Acknowledged records that are in the log.",
        LedgerField::Failed => "Records whose callback reported an error.",
        LedgerField::FailedPresent => "Failed records that are in the log.",
        LedgerField::FailedAbsent => "Failed records that are not in the log.",
        LedgerField::Refused => "Records dropped after send() refused them.",
        LedgerField::Abandoned => "Records still pending when their process exited.",
        LedgerField::AbandonedPresent => "Abandoned records that are in the log.",
        LedgerField::AbandonedAbsent => "Abandoned records that are not in the log.",
        LedgerField::UnderWay => "Records buffered or in flight.",
        LedgerField::Unconfirmed => "Records sent with acks=0 and not seen in the log.",
        LedgerField::LostAcknowledged => "Acknowledged records that were lost.",
        LedgerField::Duplicated => "Duplicates in the log, excluding the first copy.",
        LedgerField::DuplicatedBy(cause) => match cause {
            DuplicateCause::Timeout => "Duplicates from retries after a request timeout.",
            DuplicateCause::Disconnect => "Duplicates from retries after a disconnect.",
            DuplicateCause::BrokerError => "Duplicates from retries after an error response.",
            DuplicateCause::EpochBump => "Duplicates from retries after an epoch bump.",
            DuplicateCause::StateExpired => "Duplicates from retries after producer state expired.",
            DuplicateCause::Application => "Duplicates resent by the application.",
            DuplicateCause::Unknown => "Duplicates with an unknown cause.",
        },
        LedgerField::Reordered => "Records written after a later record of the same producer.",
    }
}

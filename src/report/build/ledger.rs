//! Builds a report's ledger: record counts by delivery outcome, and the causes of duplicates.

use crate::sim::Simulation;
use crate::sim::view::unsent::Unsent;

use crate::insight::observation::ledger::{Account, Audit, DuplicateCause};
use crate::insight::observation::names;
use crate::report::model::{Fates, LedgerSummary};
use crate::session::Session;
use crate::sim::ids::ProducerIndex;

/// The outcomes of all records of a run, overall and by producer.
pub(super) fn of(session: &Session, is_served: bool) -> LedgerSummary {
    let simulation = session.simulation();
    let insight = session.insight();
    let config = simulation.config();
    let of_producer = |producer: ProducerIndex| {
        let sent = simulation.producer_totals(producer).records_sent;
        let account = insight.ledger().account_of(producer, sent);
        let is_real = is_served && simulation.external_producer() == Some(producer);
        (
            names::producer(config, producer).to_owned(),
            fates(&account, simulation.records_unsent(producer), is_real),
        )
    };
    let (logs_agreeing, difference) = match insight.audit() {
        Audit::NothingSeen => (0, None),
        Audit::Agrees(logs) => (*logs, None),
        Audit::Differs(text) => (0, Some(text.clone())),
    };
    LedgerSummary {
        all: fates(&insight.account(simulation), unsent(simulation), is_served),
        producers: simulation.exact_producers().map(of_producer).collect(),
        logs_agreeing,
        difference,
    }
}

pub(super) fn unsent(simulation: &Simulation) -> Unsent {
    simulation
        .exact_producers()
        .map(|it| simulation.records_unsent(it))
        .sum()
}

fn fates(account: &Account, unsent: Unsent, has_real_clients: bool) -> Fates {
    let tally = &account.tally;
    let causes = DuplicateCause::ALL.into_iter();
    let causes = causes.map(|cause| (cause.name().to_owned(), tally.duplicated_by(cause)));
    Fates {
        records_acked_present: tally.acknowledged_present,
        records_lost_acknowledged: tally.acknowledged_lost,
        records_unconfirmed: tally.unconfirmed,
        records_failed_absent: tally.failed_absent,
        records_failed_present: tally.failed_present,
        records_abandoned_absent: tally.abandoned_absent,
        records_abandoned_present: tally.abandoned_present,
        records_refused: tally.refused,
        records_under_way: account.under_way,
        records_duplicated: tally.duplicated,
        duplicated: causes.filter(|(_, count)| *count > 0).collect(),
        records_reordered: tally.reordered,
        records_unsent: unsent.total(),
        records_unsent_backlog: unsent.backlog,
        has_real_clients,
    }
}

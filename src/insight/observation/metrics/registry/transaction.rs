//! The metric registry's table for a transactional ID: commits, aborts and the open transaction.

use super::{millis, rate, served};
use crate::insight::observation::metrics::transactions::TransactionStats;

table! {
    TRANSACTION: TransactionStats;
    "kdrill-commits" Count
        "Total transactions that reached CompleteCommit."
        => served(|_, it| Some(it.commits as f64));
    "kdrill-aborts" Count
        "Total transactions that reached CompleteAbort, including timeouts and fencing."
        => served(|_, it| Some(it.aborts as f64));
    "kdrill-commit-rate" PerSecond
        "Transactions committed over the last second."
        => rate(|_, it| Some(it.commits as f64));
    "kdrill-open" Count
        "1 while the state is Ongoing, PrepareCommit or PrepareAbort; otherwise 0."
        => served(|_, it| Some(it.opened.is_some().into()));
    "kdrill-open-time-ms" Milliseconds
        "Age of the open transaction; 0 if there is none."
        => served(|run, it| {
            Some(it.opened.map_or(0.0, |at| millis(run.simulation.now().since(at))))
        });
    "kdrill-last-duration-ms" Milliseconds
        "Duration of the last completed transaction."
        => served(|_, it| it.last_duration.map(millis));
    "kdrill-partitions" Count
        "Topic partitions in the open transaction."
        => served(|_, it| Some(it.partitions as f64));
    "kdrill-producer-id" Count
        "Producer ID at the coordinator."
        => served(|_, it| Some(it.producer?.0 as f64));
    "kdrill-producer-epoch" Count
        "Producer epoch at the coordinator."
        => served(|_, it| Some(it.producer?.1.into()));
}

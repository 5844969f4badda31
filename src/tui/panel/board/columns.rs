//! Defines the columns of the operator-mode tables (buffer fill, wait ratio, partitions and
//! transactions), and formats their cells.

use super::BoardPane;
use crate::insight::observation::overview::board::{BoardMetric, Table};
use crate::kafka::metric_name::MetricUnit;
use crate::sim::time::SimSpan;
use crate::text::number;
use crate::tui::panel::trend::unit;
use crate::tui::style::text;

/// Values at or above these are flagged.
const FILL_FLAGGED: f64 = 0.8;
const WAIT_RATIO_FLAGGED: f64 = 0.1;

#[derive(Clone, Copy, Debug)]
pub(super) enum Cell {
    Metric(BoardMetric),
    Group,
    OpenTransactions,
    ProducerId,
    TransactionalId,
    State,
    Duration,
}

#[derive(Debug)]
pub(super) struct Spec {
    pub(super) columns: &'static [(&'static str, Cell)],
    /// The number of leading columns that take priority over the history. The rest show if they
    /// fit.
    pub(super) essential: usize,
    /// The metrics that have a history. The first is that of the lanes.
    pub(super) charted: &'static [BoardMetric],
    pub(super) about: &'static str,
}

const FILL: Spec = Spec {
    columns: &[
        ("fill", Cell::Metric(BoardMetric::Fill)),
        ("used", Cell::Metric(BoardMetric::UsedBytes)),
        ("messages", Cell::Metric(BoardMetric::Messages)),
    ],
    essential: 1,
    charted: &[BoardMetric::Fill],
    about: "The used share of buffer.memory at the last scrape. For librdkafka it is the share of \
            the nearer queue limit, in messages or bytes.",
};
const WAIT: Spec = Spec {
    columns: &[
        ("ratio", Cell::Metric(BoardMetric::WaitRatio)),
        ("waiting threads", Cell::Metric(BoardMetric::WaitingThreads)),
    ],
    essential: 1,
    charted: &[BoardMetric::WaitRatio],
    about: "What the Java client reported at the last scrape. It records a wait when the wait \
            ends, so the ratio rises late and can exceed 1. librdkafka has no such metric.",
};
const PARTITIONS: Spec = Spec {
    columns: &[
        ("rec/s", Cell::Metric(BoardMetric::Rate)),
        ("leader", Cell::Metric(BoardMetric::Leader)),
        ("ISR", Cell::Metric(BoardMetric::Isr)),
        ("lag", Cell::Metric(BoardMetric::Lag)),
        ("group", Cell::Group),
    ],
    essential: 4,
    charted: &[BoardMetric::Rate, BoardMetric::Lag],
    about: "From kafka_exporter at the last scrape. The rate is the rise of the high watermark \
            since the scrape before. The lag is that of the group that is furthest behind. \
            The counts in the title are the brokers' and the controller's, as in alerts. They \
            include __transaction_state, which has no rows.",
};
const TRANSACTIONS: Spec = Spec {
    columns: &[
        ("LSO lag", Cell::Metric(BoardMetric::LsoLag)),
        ("LSO", Cell::Metric(BoardMetric::Lso)),
        ("open", Cell::OpenTransactions),
        ("PID", Cell::ProducerId),
        ("open for", Cell::Duration),
        ("state", Cell::State),
        ("transactional.id", Cell::TransactionalId),
    ],
    essential: 2,
    charted: &[BoardMetric::LsoLag],
    about: "Broker metrics and kafka-transactions.sh at the last scrape. For a partition with LSO \
            lag, describe-producers gives the number of open transactions and the producer id \
            (PID) of the oldest. list gives that producer's transactional.id and state, and \
            describe the duration, if the coordinator's transaction includes the partition.",
};

impl Spec {
    pub(super) const fn of(table: Table) -> &'static Self {
        match table {
            Table::Fill => &FILL,
            Table::Wait => &WAIT,
            Table::Partitions => &PARTITIONS,
            Table::Transactions => &TRANSACTIONS,
        }
    }

    /// The columns that are queries, with their headings.
    pub(super) fn metrics(&self) -> impl Iterator<Item = (&'static str, BoardMetric)> {
        self.columns
            .iter()
            .filter_map(|&(heading, cell)| match cell {
                Cell::Metric(metric) => Some((heading, metric)),
                _ => None,
            })
    }
}

/// Whether a value is flagged for its height alone.
pub(super) const fn is_high(metric: BoardMetric, value: f64) -> bool {
    match metric {
        BoardMetric::Fill => value >= FILL_FLAGGED,
        BoardMetric::WaitRatio => value >= WAIT_RATIO_FLAGGED,
        _ => false,
    }
}

/// The label formatter of a metric's axis, and the top of an axis that reaches `peak`.
pub(super) fn axis(metric: BoardMetric, peak: f64) -> (fn(f64) -> String, f64) {
    let (unit, least) = match metric {
        BoardMetric::Fill => return (|it| format!("{:.0}%", it * 100.0), 1.0),
        BoardMetric::WaitRatio => (MetricUnit::Ratio, WAIT_RATIO_FLAGGED),
        BoardMetric::UsedBytes => (MetricUnit::Bytes, 1.0),
        _ => (MetricUnit::Count, 1.0),
    };
    (unit::label(unit), unit::top(unit, peak.max(least)))
}

impl BoardPane<'_> {
    /// A cell's text, and whether it is flagged; `None` if it does not apply to the row.
    pub(super) fn cell(&self, cell: Cell, row: usize) -> Option<(String, bool)> {
        let open = || self.board.transactions().open.get(&row);
        let text = match cell {
            Cell::Metric(metric) => return self.metric_cell(metric, row),
            Cell::Group => self.board.group(row)?.to_owned(),
            Cell::OpenTransactions => open()?.count.to_string(),
            Cell::ProducerId => open()?.producer_id.to_string(),
            Cell::TransactionalId => open()?.listed.as_ref()?.transactional_id.clone(),
            Cell::State => {
                let listed = open()?.listed.as_ref();
                listed.map_or("not listed", |it| it.state.name()).to_owned()
            }
            Cell::Duration => number::span(SimSpan::from_millis(open()?.duration_ms?)),
        };
        Some((text::visible(&text).into_owned(), false))
    }

    fn metric_cell(&self, metric: BoardMetric, row: usize) -> Option<(String, bool)> {
        let board = self.board;
        let replicas = || board.value(BoardMetric::Replicas, row);
        let Some(value) = board.value(metric, row) else {
            return match metric {
                BoardMetric::Leader if replicas().is_some() => Some(("none".to_owned(), true)),
                BoardMetric::WaitRatio | BoardMetric::WaitingThreads
                    if self.note(row).is_some() =>
                {
                    None
                }
                BoardMetric::Lag | BoardMetric::Messages if !board.has_had(metric, row) => None,
                _ => Some(("no data".to_owned(), false)),
            };
        };
        Some(match metric {
            BoardMetric::Fill => (number::percent(value), is_high(metric, value)),
            BoardMetric::WaitRatio => (number::ratio(value), is_high(metric, value)),
            BoardMetric::UsedBytes => (number::bytes_f64(value), false),
            BoardMetric::Rate => (unit::label(MetricUnit::PerSecond)(value), false),
            BoardMetric::Isr => (
                format!("{value}/{}", replicas()?),
                board.is_under_replicated(row),
            ),
            // No thousands separators, as Kafka's tools print and accept these.
            BoardMetric::Leader | BoardMetric::Lso => (value.to_string(), false),
            _ => (number::count(value as u64), false),
        })
    }

    /// The reason that a row has no history, if it cannot have one.
    pub(super) fn note(&self, row: usize) -> Option<&'static str> {
        let is_librdkafka = || self.board.has_had(BoardMetric::Messages, row);
        (self.table == Table::Wait && is_librdkafka()).then_some("not in librdkafka")
    }
}

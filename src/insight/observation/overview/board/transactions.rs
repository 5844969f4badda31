//! The open transactions shown in the on-call panes, as `kafka-transactions.sh list`, `describe`
//! and `describe-producers` report them.

use super::Key;
use crate::compact::SortedMap;
use crate::kafka::transaction::TransactionState;
use crate::kafka::transactions_command::{ListedTransaction, TransactionsAnswer};
use crate::sim::Simulation;
use crate::sim::command::TransactionsInquiry;
use crate::sim::ids::{TopicIndex, TopicPartition};

/// The tool's results at one scrape.
#[derive(Debug, Default)]
pub(crate) struct Transactions {
    /// The transactional ids that `list` shows, and how many of them are `Ongoing`.
    pub(crate) listed: usize,
    pub(crate) ongoing: usize,
    /// By the row of a partition with LSO lag.
    pub(crate) open: SortedMap<usize, OpenTransaction>,
}

/// The oldest open transaction in a partition, which holds back its last stable offset.
#[derive(Debug)]
pub(crate) struct OpenTransaction {
    /// The number of open transactions in the partition.
    pub(crate) count: usize,
    pub(crate) producer_id: i64,
    /// The transactional id that `list` shows with this producer id.
    pub(crate) listed: Option<ListedTransaction>,
    /// `TransactionDurationMs`, if `describe` names the partition.
    pub(crate) duration_ms: Option<u64>,
}

/// Runs `kafka-transactions.sh`, and gives no other access to the simulation.
#[derive(Clone, Copy)]
pub(in crate::insight) struct Tool<'a>(&'a Simulation);

impl<'a> Tool<'a> {
    pub(in crate::insight) const fn new(simulation: &'a Simulation) -> Self {
        Self(simulation)
    }

    /// Lists the transactional ids, and describes the producers of these rows' partitions.
    pub(super) fn read<'k>(self, rows: impl Iterator<Item = (usize, &'k Key)>) -> Transactions {
        let list = TransactionsInquiry::List {
            longer_than_ms: None,
        };
        let Ok(TransactionsAnswer::Listed(listed)) = self.0.transactions_answer(&list) else {
            return Transactions::default();
        };
        let is_ongoing = |it: &&ListedTransaction| it.state == TransactionState::Ongoing;
        let open = rows.filter_map(|(row, key)| Some((row, self.oldest_open(key, &listed)?)));
        Transactions {
            listed: listed.len(),
            ongoing: listed.iter().filter(is_ongoing).count(),
            open: open.collect(),
        }
    }

    fn oldest_open(self, key: &Key, listed: &[ListedTransaction]) -> Option<OpenTransaction> {
        let topic = &key.0;
        let number = key.1?;
        let index = self
            .0
            .config()
            .topics
            .iter()
            .rposition(|it| it.name == *topic)?;
        let inquiry = TransactionsInquiry::DescribeProducers {
            partition: TopicPartition {
                topic: TopicIndex(index as u16),
                number,
            },
            broker: None,
        };
        let Ok(TransactionsAnswer::Producers(mut open)) = self.0.transactions_answer(&inquiry)
        else {
            return None;
        };
        open.retain(|it| it.start_offset.is_some());
        let producer_id = open.iter().min_by_key(|it| it.start_offset)?.producer.0;
        let listed = listed.iter().find(|it| it.producer_id == producer_id);
        Some(OpenTransaction {
            count: open.len(),
            producer_id,
            listed: listed.cloned(),
            duration_ms: listed.and_then(|it| self.duration_ms(it, &format!("{topic}-{number}"))),
        })
    }

    fn duration_ms(self, listed: &ListedTransaction, partition: &str) -> Option<u64> {
        let inquiry = TransactionsInquiry::Describe(listed.transactional_id.clone());
        let Ok(TransactionsAnswer::Described(described)) = self.0.transactions_answer(&inquiry)
        else {
            return None;
        };
        let takes_part = described.partitions.iter().any(|it| it == partition);
        Some(described.started_ms.filter(|_| takes_part)?.1)
    }
}

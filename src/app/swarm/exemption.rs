//! The exemptions of `kdrill swarm`: cases in which Kafka itself does not keep an invariant, and
//! counts of how often each one applied.

use std::collections::BTreeMap;
use std::fmt::{self, Write as _};

use serde::{Deserialize, Serialize};
use strum::{Display, EnumIter, IntoEnumIterator};

/// A reason to waive a violation.
#[derive(
    Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Display, EnumIter, Serialize, Deserialize,
)]
#[serde(rename_all = "kebab-case")]
#[strum(serialize_all = "kebab-case")]
pub(super) enum Exemption {
    NotDurable,
    AbortedTransaction,
    SequenceReuse,
    ImplicitAck,
    EpochBump,
    OutOfSequence,
    LateEndTxn,
    LostMarker,
    TruncatedLog,
    SkippedMarker,
}

impl Exemption {
    /// The unit that is counted, and a description of the exempt case.
    const fn describe(self) -> (&'static str, &'static str) {
        match self {
            Self::NotDurable => (
                "records",
                "An acks=all record is lost with min.insync.replicas=1, unclean leader election \
                 or retention, or after every in-sync replica lost unflushed data.",
            ),
            Self::AbortedTransaction => (
                "records",
                "An acknowledged record is lost, and its transaction was aborted.",
            ),
            Self::SequenceReuse => (
                "records",
                "Java, transaction version 1: a record is dropped as a duplicate of an earlier \
                 one that failed but was written. Each such record exempts one loss.",
            ),
            Self::ImplicitAck => (
                "records",
                "Idempotent librdkafka: a record that the leader rejected is reported as \
                 delivered, because a leader with no state for the producer accepted a later one.",
            ),
            Self::EpochBump => (
                "records",
                "An idempotent producer's record is duplicated or reordered across two producer \
                 epochs.",
            ),
            Self::OutOfSequence => (
                "producers",
                "Java, transaction version 1: a producer never finishes after a log lost its \
                 acknowledged records. Its transaction may stay open, and consumers need not read \
                 its last records.",
            ),
            Self::LateEndTxn => (
                "checks",
                "Transaction version 1: a source's output is duplicated after an EndTxn request \
                 arrived behind its retry and ended the next transaction (KAFKA-17754).",
            ),
            Self::LostMarker => (
                "checks",
                "A transaction stays open or lacks a marker, or a source stops, after \
                 __transaction_state or a partition that is not durable lost records.",
            ),
            Self::TruncatedLog => (
                "checks",
                "Consumed offsets differ from a log that was truncated or shortened by retention.",
            ),
            Self::SkippedMarker => (
                "checks",
                "From Kafka 4.3: a partition had no leader when a transaction ended, and got no \
                 marker. There, that producer id's records stay open or take the outcome of its \
                 next marker.",
            ),
        }
    }
}

/// The list of exemptions for `kdrill swarm --help`.
pub(crate) fn exemptions_help() -> String {
    let mut text = "Exemptions (cases in which Kafka does not keep an invariant):".to_owned();
    for exemption in Exemption::iter() {
        let name = format!("  {exemption:<21}");
        let indent = " ".repeat(23);
        let options = textwrap::Options::new(78)
            .initial_indent(&name)
            .subsequent_indent(&indent);
        let _written = write!(
            text,
            "\n{}",
            textwrap::fill(exemption.describe().1, options)
        );
    }
    text
}

/// For each exemption, the number of items that were checked and the number that were exempted.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub struct Coverage(BTreeMap<Exemption, (u64, u64)>);

impl Coverage {
    /// Counts one item as either checked or exempted, and returns `is_exempt`.
    pub(super) fn count(&mut self, exemption: Exemption, is_exempt: bool) -> bool {
        let (checked, exempted) = self.0.entry(exemption).or_default();
        *(if is_exempt { exempted } else { checked }) += 1;
        is_exempt
    }

    /// Counts one check, and drops its violation if the exemption applies.
    pub(super) fn waive<T>(
        &mut self,
        exemption: Exemption,
        applies: bool,
        violation: Option<T>,
    ) -> Option<T> {
        let is_exempt = self.count(exemption, applies && violation.is_some());
        violation.filter(|_| !is_exempt)
    }

    /// The checked and exempted counts.
    pub(super) fn of(&self, exemption: Exemption) -> (u64, u64) {
        self.0.get(&exemption).copied().unwrap_or_default()
    }

    pub(super) fn merge(&mut self, other: &Self) {
        for (exemption, (checked, exempted)) in &other.0 {
            let sum = self.0.entry(*exemption).or_default();
            *sum = (
                sum.0.saturating_add(*checked),
                sum.1.saturating_add(*exempted),
            );
        }
    }
}

impl fmt::Display for Coverage {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(
            f,
            "{:<26} {:>12} {:>9}",
            "exemptions (see --help)", "checked", "exempted"
        )?;
        for exemption in Exemption::iter() {
            let (checked, exempted) = self.of(exemption);
            let (unit, _) = exemption.describe();
            write!(f, "\n  {exemption:<24} {checked:>12} {exempted:>9}  {unit}")?;
        }
        Ok(())
    }
}

//! The dashboard's nine panes, with their names and order. A pane's position is the digit key that
//! focuses it.

use clap::ValueEnum;
use strum::{IntoStaticStr, VariantArray};

/// One pane.
#[derive(
    Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, ValueEnum, IntoStaticStr, VariantArray,
)]
#[strum(serialize_all = "kebab-case", const_into_str)]
pub enum Pane {
    /// Usage of `buffer.memory` or librdkafka's queue.
    Fill,
    /// `bufferpool-wait-ratio` and the true wait ratio.
    Wait,
    /// Load of each partition.
    #[value(name = "load")]
    #[strum(serialize = "load")]
    Partitions,
    /// Transaction markers, or consumers.
    #[value(alias = "consumers")]
    Markers,
    /// Brokers and producer connections.
    Cluster,
    /// Active and past warnings.
    Warnings,
    /// Event log.
    Events,
    /// Expectations, or the rehearsal playbook.
    #[value(alias = "playbook")]
    Expectations,
    /// Record counts by outcome.
    Ledger,
}

/// How many panes there are.
pub const PANES: usize = Pane::VARIANTS.len();

impl Pane {
    /// All panes, in the order of their digits.
    pub const ALL: [Self; PANES] = *Self::VARIANTS
        .first_chunk()
        .expect("PANES is the variant count");

    /// The four panes that kdrill is about.
    pub(crate) const MAIN: [Self; 4] = [Self::Fill, Self::Wait, Self::Partitions, Self::Markers];

    /// The pane's index in [`Self::ALL`].
    pub const fn index(self) -> usize {
        self as usize
    }

    /// The digit that focuses it.
    pub const fn digit(self) -> char {
        (b'1' + self as u8) as char
    }

    /// A slice of only this pane, for a slot that is not shared.
    pub(crate) fn alone(self) -> &'static [Self] {
        &Self::ALL[self.index()..=self.index()]
    }

    /// The pane's title.
    pub const fn name(self) -> &'static str {
        match self {
            Self::Fill => "Accumulator fill",
            Self::Wait => "bufferpool-wait-ratio",
            Self::Partitions => "Per-partition load",
            Self::Markers => "Transaction markers",
            Self::Cluster => "Cluster",
            Self::Warnings => "Warnings",
            Self::Events => "Events",
            Self::Expectations => "Expectations",
            Self::Ledger => "Ledger",
        }
    }

    /// Whether the pane shows a single, selectable producer.
    pub(crate) const fn is_of_one_producer(self) -> bool {
        matches!(self, Self::Fill | Self::Wait)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn pane_digits_run_from_1_to_9_in_pane_order() {
        let digits: String = Pane::ALL.iter().map(|pane| pane.digit()).collect();
        assert_eq!(digits, "123456789");
    }
}

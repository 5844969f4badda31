//! Dashboard presets: named layouts of a few large panes for one concern, such as producers or
//! transactions.

use clap::ValueEnum;
use strum::{EnumString, VariantNames};

/// Pane layout.
#[derive(
    Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, ValueEnum, EnumString, VariantNames,
)]
#[strum(serialize_all = "kebab-case")]
pub enum Preset {
    /// The four main panes, the activity and the ledger.
    Overview,
    /// Buffer usage, blocking and record outcomes.
    Producer,
    /// Load, skew and lag.
    Partitions,
    /// Transaction markers, producers and consumers.
    Transactions,
    /// Brokers, links and leaders.
    Cluster,
    /// Playbook, alerts and diagnostic panes.
    Rehearsal,
}

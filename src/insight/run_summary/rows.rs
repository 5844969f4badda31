//! The rows of a run's summary, and the measures of each.

use crate::insight::Insight;
use crate::insight::comparison::Measure;
use crate::insight::observation::names;
use crate::sim::Simulation;

/// A row of the summary. The scenario decides which rows exist, and its outcome never does.
#[derive(Clone, Copy, Debug, PartialEq, Eq, strum::IntoStaticStr, strum::VariantArray)]
pub(crate) enum RowKind {
    Delivery,
    Latency,
    Buffer,
    Batches,
    Partitions,
    Transactions,
    Consumers,
    Replicas,
    Disks,
}

impl RowKind {
    pub(crate) fn exists(self, simulation: &Simulation, insight: &Insight) -> bool {
        let config = simulation.config();
        match self {
            Self::Transactions => {
                config
                    .producer_indices()
                    .any(|it| names::transactional_id(config, it).is_some())
                    || insight.transactions.all().next().is_some()
            }
            Self::Consumers => !config.groups.is_empty(),
            Self::Disks => config
                .broker_indices()
                .any(|it| simulation.disk_size(it).is_some()),
            _ => true,
        }
    }

    /// The measures that it shows whatever their values.
    pub(crate) const fn measures(self) -> &'static [Measure] {
        use Measure as M;
        match self {
            Self::Delivery => &[M::Delivered, M::LeastDelivered, M::Offered, M::Throughput],
            Self::Latency => &[M::Median, M::Latency],
            Self::Buffer => &[M::PeakFill, M::SendBlocked],
            Self::Batches => &[M::BatchSize, M::RequestRate, M::Compression, M::Written],
            Self::Partitions => &[M::Skew, M::MovedKeys, M::CrossRack],
            Self::Transactions => &[M::Commits, M::Aborts, M::Timeouts, M::ReadersBlocked],
            Self::Consumers => &[M::PeakLag, M::Lag, M::LagGrowth],
            Self::Replicas => &[M::SmallestIsr, M::UnderReplicated],
            Self::Disks => &[M::DiskUsed, M::DiskFull],
        }
    }

    /// The counts that it shows unless they are zero.
    pub(crate) const fn counts(self) -> &'static [Measure] {
        use Measure as M;
        match self {
            Self::Delivery => &[
                M::Lost,
                M::Failed,
                M::NeverSent,
                M::Refused,
                M::Abandoned,
                M::Aborted,
                M::Duplicated,
                M::Reordered,
                M::Repeated,
                M::Deleted,
                M::AtRisk,
                M::Unsettled,
                M::Skipped,
            ],
            Self::Latency => &[M::Late, M::Backlogged],
            Self::Partitions => &[M::SplitKeys],
            Self::Transactions => &[M::Hanging],
            Self::Consumers => &[M::OffsetsSkipped, M::OutOfOrder],
            Self::Buffer | Self::Batches | Self::Replicas | Self::Disks => &[],
        }
    }
}

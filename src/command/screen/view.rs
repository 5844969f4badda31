//! The views among which a pane of the dashboard can switch.

/// One of the things that a pane can show.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[expect(missing_docs, reason = "most are named after their titles")]
pub enum View {
    /// The pane's own lanes or table.
    Standard,
    Flow,
    Activity,
    Chart,
    /// The latency of a producer's records over time.
    Latency,
    Topics,
    HeatMap,
    /// The replicas of a partition on one offset axis.
    Log,
    /// The partitions that each key was written to.
    Keys,
    Consumers,
    UnfoldedEvents,
    Logs,
    /// The overview of operator mode.
    Metrics,
    Producers,
    Runbook,
}

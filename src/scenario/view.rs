//! The initial dashboard view of a scenario (`[view]`): layout preset, focused pane and charts.

/// The values of `preset`, as for `--preset`.
pub(crate) const PRESETS: &[&str] = &[
    "overview",
    "producer",
    "partitions",
    "transactions",
    "cluster",
    "rehearsal",
];

/// The values of `focus`, as for `--pane`.
pub(crate) const PANES: &[&str] = &[
    "fill",
    "wait",
    "load",
    "markers",
    "consumers",
    "cluster",
    "warnings",
    "events",
    "expectations",
    "playbook",
    "ledger",
];

/// The maximum number of metrics in one chart.
pub(crate) const CHARTED_MAX: usize = 12;

/// The opening view of a scenario. All names have been validated.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
#[non_exhaustive]
pub struct View {
    /// The pane layout.
    pub preset: Option<String>,
    /// The focused pane.
    pub focus: Option<String>,
    /// The producer that the buffer panes are pinned to.
    pub producer: Option<String>,
    /// The topic to show first.
    pub topic: Option<String>,
    /// Metric paths or patterns to chart.
    pub chart: Vec<String>,
}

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

macro_rules! panes {
    ($([$($name:literal),+],)+) => {
        /// The names of each pane's views, in the order of the panes' digits.
        const VIEWS: &[&[&str]] = &[$(&[$($name),+]),+];
        /// The values of `focus`, and the words of `panes`.
        pub(crate) const PANES: &[&str] = &[$($($name),+),+];
    };
}

panes! {
    ["fill", "buffers"],
    ["wait", "chart", "latency"],
    ["load", "keys", "heatmap"],
    ["markers", "log", "consumers"],
    ["cluster"],
    ["warnings"],
    ["events"],
    ["expectations", "playbook", "producers"],
    ["ledger"],
}

/// The most rows in `panes`, and the most panes in one of them.
pub(crate) const ROWS_MAX: usize = 4;
pub(crate) const ROW_PANES_MAX: usize = 2;

/// The digit of the pane that shows `name`.
pub(crate) fn pane_digit(name: &str) -> Option<usize> {
    Some(VIEWS.iter().position(|names| names.contains(&name))? + 1)
}

/// The maximum number of metrics in one chart.
pub(crate) const CHARTED_MAX: usize = 12;

/// The opening view of a scenario. All names have been validated.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct View {
    /// The pane layout.
    pub preset: Option<String>,
    /// Rows of pane names, which replace the preset.
    pub(crate) panes: Vec<Vec<String>>,
    /// The focused pane.
    pub focus: Option<String>,
    /// The producer that the buffer panes are pinned to.
    pub producer: Option<String>,
    /// The topic to show first.
    pub topic: Option<String>,
    /// Metric paths or patterns to chart.
    pub(crate) chart: Vec<String>,
}

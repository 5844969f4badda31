//! The initial dashboard view of a scenario (`[view]`): layout preset, focused pane and charts.

use crate::command::screen::named::NamedPane;
use crate::command::screen::preset::Preset;

/// The most rows in `panes`, and the most panes in one of them.
pub(crate) const ROWS_MAX: usize = 4;
pub(crate) const ROW_PANES_MAX: usize = 2;

/// The maximum number of metrics in one chart.
pub(crate) const CHARTED_MAX: usize = 12;

/// The opening view of a scenario. All names have been validated.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct View {
    /// The pane layout.
    pub preset: Option<Preset>,
    /// Rows of panes, which replace the preset.
    pub(crate) panes: Vec<Vec<NamedPane>>,
    /// The focused pane.
    pub focus: Option<NamedPane>,
    /// The producer that the buffer panes are pinned to.
    pub producer: Option<String>,
    /// The topic to show first.
    pub topic: Option<String>,
    /// Metric paths or patterns to chart.
    pub(crate) chart: Vec<String>,
}

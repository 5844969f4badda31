//! The scrollable text overlays of the dashboard, such as the help or a command's output.

use crate::experiment::replay::offers::Offer;
use crate::insight::diagnosis::why::Chain;
use crate::tui::keys::line_edit::LineEdit;
use crate::tui::state::scroll::Extent;

/// How the open sheet is shown.
#[derive(Clone, Debug, Default)]
pub struct SheetState {
    /// Its size, as last measured.
    pub extent: Extent,
    /// The first visible line.
    pub(crate) scroll: u16,
    /// Cells by which it is scrolled sideways, and can be at most.
    pub(crate) left: u16,
    pub(crate) left_max: u16,
    pub(crate) search: LineEdit,
    /// Replaces the default title.
    pub(crate) title: Option<String>,
    /// Whether it shows a command that is repeated.
    pub(crate) is_watching: bool,
    pub(crate) help: Help,
    /// The what-ifs that an explanation offers.
    pub(crate) offers: Vec<Offer>,
}

impl SheetState {
    /// Ends the search, and returns to the top.
    pub(super) fn rewind(&mut self) {
        self.search.take();
        self.scroll = 0;
        self.left = 0;
        self.help = Help::MainKeys;
    }
}

/// A scrollable text overlay.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Sheet {
    /// Keys and commands.
    Help,
    /// The fidelity card: what is exact, approximated or absent in the focused pane.
    Card,
    /// The causal chains that explain the focused pane or the selected row.
    Why(Vec<Chain>),
    /// The errors from reloading the scenario.
    Problems(String),
    /// The output of a command.
    Output(String),
    /// A rehearsal's briefing, or a page of a lesson.
    Briefing,
    /// A rehearsal's debrief.
    Debrief,
    /// A hint.
    Hint(String),
}

/// How much the help lists without a search.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) enum Help {
    #[default]
    MainKeys,
    All,
}

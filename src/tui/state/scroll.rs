//! Scrolling, as the panes, sheets, lists and the console share it.

/// How far a key scrolls.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Scroll {
    /// One line up.
    Up,
    /// One line down.
    Down,
    /// One page up.
    PageUp,
    /// One page down.
    PageDown,
}

/// The size of scrollable content.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Extent {
    /// The total number of lines.
    pub lines: u16,
    /// The number of lines that fit.
    pub(crate) visible: u16,
}

impl Extent {
    /// The maximum scroll offset.
    pub const fn scroll_max(self) -> u16 {
        self.lines.saturating_sub(self.visible)
    }
}

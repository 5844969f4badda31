//! The state of the dashboard's rehearsal console: a scrollback of commands, their output, replies
//! and alert pages.

use std::collections::VecDeque;

use ratatui::layout::Size;

use crate::tui::state::footer::Trouble;
use crate::tui::state::scroll::Scroll;
use crate::tui::style::output::{self, SIDEWAYS_CELLS};
use crate::tui::style::text;

/// Bytes of text in the scrollback. The oldest blocks go first, and the newest always stays.
const SCROLLBACK_BYTES_MAX: usize = 1 << 20;

/// The kind of a scrollback block, which selects its style.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Kind {
    Command,
    Output,
    Error,
    Hint,
    /// A finished action, a team's reply or a resolved alert.
    Reply,
    Page,
}

#[derive(Clone, Debug, PartialEq)]
struct Block {
    kind: Kind,
    text: String,
    /// The text as laid out for the console's width; empty until then.
    rows: Vec<String>,
}

#[derive(Clone, Debug, Default, PartialEq)]
pub(crate) struct Console {
    blocks: VecDeque<Block>,
    /// The inside of the pane, as last measured.
    size: Size,
    /// The first visible row while scrolled up; `None` follows the end.
    top: Option<usize>,
    /// Columns scrolled out on the left.
    pub(crate) left: u16,
    /// The shell prompt, such as `kafka-2$ `.
    pub(crate) prompt: String,
    /// The status of a `watch` or `tail -f`, while it renews the last output.
    pub(crate) watch: Option<String>,
    /// Whether the console takes the whole body while its prompt is open.
    pub(crate) is_enlarged: bool,
    /// Whether a command opened the sheet on top, so that closing it returns to the prompt.
    pub(crate) resumes_prompt: bool,
    /// The number of pages and resolutions that were added.
    pub(crate) alerts_seen: usize,
}

impl Console {
    pub(crate) fn push(&mut self, kind: Kind, text: String) {
        if !text.is_empty() {
            let rows = Vec::new();
            self.blocks.push_back(Block { kind, text, rows });
            self.trim();
        }
    }

    pub(crate) fn push_error(&mut self, error: Trouble) {
        self.push(Kind::Error, format!("error: {}", error.text));
        self.push(Kind::Hint, error.hint.unwrap_or_default());
    }

    /// Replaces the last command's output.
    pub(crate) fn renew(&mut self, text: String) {
        if let Some(block) = self.blocks.iter_mut().rfind(|it| it.kind == Kind::Output) {
            block.text = text;
            block.rows = Vec::new();
            self.trim();
        }
    }

    fn trim(&mut self) {
        let mut bytes: usize = self.blocks.iter().map(|it| it.text.len()).sum();
        while bytes > SCROLLBACK_BYTES_MAX
            && self.blocks.len() > 1
            && let Some(oldest) = self.blocks.pop_front()
        {
            bytes -= oldest.text.len();
            self.top = self.top.map(|it| it.saturating_sub(oldest.rows.len()));
        }
    }

    pub(crate) fn clear(&mut self) {
        self.blocks.clear();
    }

    /// The last command's output, for the clipboard.
    pub(crate) fn last_output(&self) -> Option<&str> {
        let is_output = |it: &&Block| matches!(it.kind, Kind::Output | Kind::Error);
        self.blocks.iter().rfind(is_output).map(|it| &*it.text)
    }

    /// Lays out the new blocks, or all of them if the width has changed.
    pub(crate) fn measure(&mut self, size: Size) {
        let width = size.width;
        let is_stale = self.size.width != size.width;
        self.size = size;
        let blocks = self.blocks.iter_mut();
        for block in blocks.filter(|it| is_stale || it.rows.is_empty()) {
            let fold = |line: &str| text::fold(&text::visible(&line.replace('\t', " ")), width);
            block.rows = match block.kind {
                Kind::Output | Kind::Error | Kind::Hint => output::rows(&block.text, width),
                _ => block.text.lines().flat_map(fold).collect(),
            };
        }
    }

    pub(crate) const fn width(&self) -> u16 {
        self.size.width
    }

    /// The numbers of rows above and below the visible ones.
    pub(crate) fn hidden(&self) -> (usize, usize) {
        let rows: usize = self.blocks.iter().map(|it| it.rows.len()).sum();
        let hidden = rows.saturating_sub(self.size.height.into());
        let above = self.top.map_or(hidden, |top| top.min(hidden));
        (above, hidden - above)
    }

    /// The headings of a table stay in the first row while its other rows scroll.
    pub(crate) fn visible(&self) -> impl Iterator<Item = (Kind, &str)> {
        let rows = self
            .blocks
            .iter()
            .flat_map(|block| block.rows.iter().map(move |it| (block, it)));
        let rows = rows.skip(self.hidden().0).take(self.size.height.into());
        let has_room = self.size.height > 2;
        rows.enumerate().map(move |(index, (block, row))| {
            let is_pinned = index == 0
                && has_room
                && block.kind == Kind::Output
                && output::has_headings(&block.text);
            let tables = block.rows.split(String::is_empty).filter(|_| is_pinned);
            let mut own = tables.filter(|it| it.as_ptr_range().contains(&std::ptr::from_ref(row)));
            let headings = own.next().and_then(<[_]>::first);
            (block.kind, headings.unwrap_or(row).as_str())
        })
    }

    pub(crate) fn scroll(&mut self, by: Scroll) {
        let (above, below) = self.hidden();
        let page = usize::from(self.size.height.saturating_sub(1).max(1));
        let top = match by {
            Scroll::Up => above.saturating_sub(1),
            Scroll::PageUp => above.saturating_sub(page),
            Scroll::Down => above + 1,
            Scroll::PageDown => above + page,
        };
        self.top = (top < above + below).then_some(top);
    }

    /// How far the visible rows can scroll sideways.
    pub(crate) fn left_max(&self) -> u16 {
        text::widest(self.visible().map(|it| it.1)).saturating_sub(self.size.width)
    }

    pub(crate) fn scroll_left(&mut self) {
        self.left = self
            .left
            .min(self.left_max())
            .saturating_sub(SIDEWAYS_CELLS);
    }

    pub(crate) fn scroll_right(&mut self) {
        self.left = self
            .left
            .saturating_add(SIDEWAYS_CELLS)
            .min(self.left_max());
    }

    /// Scrolls to the start of the last row, and ends a watch.
    pub(crate) fn return_to_end(&mut self) {
        self.top = None;
        self.left = 0;
        self.watch = None;
    }
}

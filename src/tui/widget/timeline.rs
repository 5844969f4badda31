//! The timeline widget in the dashboard's header: the whole run on one line, with the elapsed part,
//! the part simulated before a rewind, and marks for faults.

use ratatui::buffer::Buffer;
use ratatui::layout::Rect;
use ratatui::style::Style;
use ratatui::widgets::Widget;

use crate::sim::time::SimTime;
use crate::tui::state::zoom::TimeWindow;
use crate::tui::style::theme::Theme;

/// A marked event on a time axis.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Mark {
    /// The simulated time of the event.
    pub at: SimTime,
    /// The kind of event.
    pub kind: MarkKind,
}

/// The kind of event that a mark represents.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum MarkKind {
    /// A fault, or another command.
    Fault,
    /// An error that affects records, such as a refused send or a failed batch.
    Harm,
    /// An alert fired.
    Page,
    /// A step of the playbook opened.
    Step,
}

impl MarkKind {
    /// Its glyph and style.
    pub const fn look(self, theme: &Theme) -> (&'static str, Style) {
        match self {
            Self::Fault => (theme.glyphs.fault, theme.styles.chart.fault),
            Self::Harm => (theme.glyphs.alert, theme.styles.tone.warn),
            Self::Page => ("!", theme.styles.tone.bad),
            Self::Step => (theme.glyphs.step, theme.styles.text.accent),
        }
    }
}

/// The whole run on one line, with a playhead and marks.
#[derive(Debug)]
pub(crate) struct Timeline<'a> {
    /// The colours and glyphs to draw with.
    pub theme: &'a Theme,
    /// The whole run.
    pub(crate) window: TimeWindow,
    /// The current simulated time.
    pub now: SimTime,
    /// The latest time that the run has reached, before any rewind.
    pub(crate) furthest: SimTime,
    /// Marks, past and to come.
    pub(crate) marks: &'a [Mark],
}

impl Widget for &Timeline<'_> {
    fn render(self, area: Rect, buffer: &mut Buffer) {
        let area = area.intersection(buffer.area);
        if area.is_empty() {
            return;
        }
        let glyphs = self.theme.glyphs;
        let styles = self.theme.styles;
        let present = self.window.column(self.now, area.width).unwrap_or(0);
        let known = self.window.column(self.furthest, area.width).unwrap_or(0);
        for x in 0..area.width {
            let (glyph, style) = if x < present {
                (glyphs.passed, styles.text.accent)
            } else if x <= known && present < known {
                (glyphs.known, styles.text.plain)
            } else {
                (glyphs.ahead, styles.text.dim)
            };
            buffer[(area.x + x, area.y)]
                .set_symbol(glyph)
                .set_style(style);
        }
        for &Mark { at, kind } in self.marks {
            let (glyph, style) = kind.look(self.theme);
            if let Some(x) = self.window.column(at, area.width) {
                let cell = &mut buffer[(area.x + x, area.y)];
                cell.reset();
                cell.set_symbol(glyph).set_style(style);
            }
        }
        let cell = &mut buffer[(area.x + present, area.y)];
        cell.reset();
        cell.set_symbol(glyphs.now).set_style(styles.text.subject);
    }
}

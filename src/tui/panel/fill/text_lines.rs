//! The text lines of the accumulator fill pane: the legend, batch and thread counts, and allocated
//! and written bytes with their time-to-full estimates.

use ratatui::layout::Rect;
use ratatui::text::{Line, Span};

use super::{Fill, Outlook};
use crate::sim::time::SimTime;
use crate::text::number::{self, plural};
use crate::tui::style::text;
use crate::tui::widget::legend::{keys, legend};

/// From this width on, words are spelled out.
const WIDTH_WIDE: u16 = 56;
/// In fewer rows, details give way to the chart.
const DETAILS_HEIGHT_MIN: u16 = 9;

impl Fill<'_> {
    /// All lines above the chart.
    pub(super) fn text_lines(&self, area: Rect) -> Vec<Line<'static>> {
        let width = area.width;
        if area.height < 2 {
            return vec![self.sums(width)];
        }
        if area.height < DETAILS_HEIGHT_MIN
            || (width < WIDTH_WIDE && area.height < 2 * DETAILS_HEIGHT_MIN)
        {
            return vec![self.keys(width), self.sums(width)];
        }
        let mut lines = self.legend(width);
        let threads = self.threads_waiting(width);
        let gap = self.theme.dim("   ");
        let fits = |line: &Line<'_>| line.width() + 3 + threads.width() <= usize::from(width);
        // Put the blocked threads beside the legend if they fit.
        let contents = match lines.last_mut().filter(|line| fits(line)) {
            Some(last) => {
                last.extend([gap, threads]);
                self.contents(width, None)
            }
            None => self.contents(width, Some(threads)),
        };
        lines.extend([contents, self.sums(width)]);
        lines
    }

    /// `1 batch`, `2,048 batches`
    fn counted(&self, count: u64, one: &str, several: &str) -> Vec<Span<'static>> {
        let word = plural(count, one, several);
        vec![
            self.theme.plain(number::count(count)),
            self.theme.dim(format!(" {word}")),
        ]
    }

    fn legend(&self, width: u16) -> Vec<Line<'static>> {
        let parts = self.parts().into_iter().chain([("free", self.free())]);
        legend(self.theme, width, parts, number::bytes)
    }

    /// The legend in one line, without values.
    pub(super) fn keys(&self, width: u16) -> Line<'static> {
        let parts = self
            .parts()
            .map(|(name, part)| (part.glyph, name, part.style));
        keys(self.theme, width, parts).swap_remove(0)
    }

    fn threads_waiting(&self, width: u16) -> Span<'static> {
        let styles = self.theme.styles;
        let waiting = self.buffer.waiting_threads;
        let style = if waiting > 0 {
            styles.tone.warn
        } else {
            styles.text.dim
        };
        let text = match (width >= WIDTH_WIDE, self.threads) {
            (true, 1) => format!("{waiting}/1 thread blocked"),
            (true, threads) => format!("{waiting}/{threads} threads blocked"),
            (false, threads) => format!("{waiting}/{threads} blocked"),
        };
        Span::styled(text, style)
    }

    /// The batch count, the oldest batch's age, the record count and, if given, the blocked
    /// threads.
    fn contents(&self, width: u16, threads: Option<Span<'static>>) -> Line<'static> {
        let dot = format!(" {} ", self.theme.glyphs.dot);
        let mut items = vec![self.counted(u64::from(self.buffer.batches), "batch", "batches")];
        if width >= WIDTH_WIDE {
            items.push(self.counted(self.buffer.records, "record", "records"));
        }
        if let Some(age) = self.buffer.oldest_batch_age {
            let age = self.theme.plain(number::span(age));
            items.insert(1, vec![age, self.theme.dim(" old")]);
        }
        if let Some(threads) = threads {
            items.insert(0, vec![threads]);
        }
        let mut line = Line::default();
        for (index, item) in items.into_iter().enumerate() {
            let cells: usize = item.iter().map(Span::width).sum();
            if usize::from(width) < line.width() + usize::from(text::width(&dot)) + cells {
                break;
            }
            if index > 0 {
                line.push_span(self.theme.dim(dot.as_str()));
            }
            line.extend(item);
        }
        line
    }

    /// The allocated and the written bytes, each with its time-to-full estimate.
    fn sums(&self, width: u16) -> Line<'static> {
        let styles = self.theme.styles;
        let used = self
            .buffer
            .total_bytes
            .saturating_sub(self.buffer.available_bytes);
        let mut line = Line::from(vec![
            self.theme.plain(number::bytes(used)),
            self.theme.dim(" allocated"),
        ]);
        match self.outlook {
            Outlook::Steady => {}
            Outlook::FullIn { by_batches, .. } => {
                let text = format!(", full in {}", number::seconds(by_batches.as_seconds()));
                line.push_span(Span::styled(text, styles.tone.warn));
            }
            Outlook::FullSince(SimTime::ZERO) => {
                line.push_span(Span::styled(", full", styles.tone.bad));
            }
            Outlook::FullSince(at) => {
                let text = format!(", full since {:.1}s", at.as_seconds());
                line.push_span(Span::styled(text, styles.tone.bad));
            }
        }
        let written = number::bytes(self.buffer.written_bytes);
        let mut details = vec![format!(" {} {written} written", self.theme.glyphs.dot)];
        if let Outlook::FullIn { by_bytes, .. } = self.outlook {
            details.push(format!(
                " ({} by bytes)",
                number::seconds(by_bytes.as_seconds())
            ));
        }
        for detail in details {
            if line.width() + usize::from(text::width(&detail)) > width.into() {
                break;
            }
            line.push_span(self.theme.dim(detail));
        }
        line
    }
}

//! What happened, the newest at the bottom.

use ratatui::buffer::Buffer;
use ratatui::layout::Rect;
use ratatui::style::Style;
use ratatui::text::{Line, Span};
use ratatui::widgets::Widget;

use crate::insight::events::kind::Severity;
use crate::insight::events::row::Row;
use crate::tui::line_edit::LineEdit;
use crate::tui::model::Extent;
use crate::tui::pane::Pane;
use crate::tui::panel::{Panel, list};
use crate::tui::scene::Scene;
use crate::tui::text;
use crate::tui::theme::Theme;

/// What the pane shows.
#[derive(Debug)]
pub struct Events<'a> {
    /// Looks.
    pub theme: &'a Theme,
    /// Entries that the filter lets through.
    pub matching: usize,
    /// Facts so far.
    pub seen: u64,
    /// The filter; empty shows everything.
    pub filter: String,
    lines: Vec<Line<'static>>,
}

impl<'a> Events<'a> {
    /// The pane now: only the entries that fit are put into words.
    pub fn read(scene: &'a Scene<'a>, area: Rect) -> Self {
        let theme = scene.theme();
        let log = scene.session.insight().log();
        let filter = scene
            .filter(Pane::Events)
            .map(LineEdit::text)
            .unwrap_or_default();
        let kinds = area.width >= if scene.is_expanded() { 100 } else { 140 };
        let words = |entry: &Row<'_>| {
            let said = entry.event.text(scene.config());
            (entry.event.kind(), text::visible(&said).into_owned())
        };
        let passes = |entry: &Row<'_>| {
            !scene.hides_row(entry)
                && scene.shows(Pane::Events, || {
                    let (kind, said) = words(entry);
                    format!("{kind} {said}")
                })
        };
        let matching = if filter.is_empty() && !scene.is_secret() {
            log.rows_newest_first().count()
        } else {
            log.rows_newest_first().filter(passes).count()
        };
        let up = scene
            .model
            .scroll_of(Pane::Events, list(matching, area.height));
        let mut lines: Vec<Line<'static>> = log
            .rows_newest_first()
            .filter(passes)
            .skip(usize::from(up))
            .take(usize::from(area.height))
            .map(|entry| {
                let (kind, said) = words(&entry);
                line(theme, &entry, if kinds { kind } else { "" }, &said)
            })
            .collect();
        lines.reverse();

        Self {
            theme,
            matching,
            seen: log.seen(),
            filter,
            lines,
        }
    }
}

fn style_of(theme: &Theme, severity: Severity) -> (&'static str, Style) {
    let styles = theme.styles;
    match severity {
        Severity::Error => (theme.glyphs.failed, styles.tone.bad),
        Severity::Warning => (theme.glyphs.alert, styles.tone.warn),
        Severity::Notice => (theme.glyphs.selected, styles.text.accent),
        Severity::Info => (theme.glyphs.dot, styles.text.dim),
    }
}

fn line(theme: &Theme, entry: &Row<'_>, kind: &str, said: &str) -> Line<'static> {
    let styles = theme.styles;
    let severity = entry.event.severity();
    let (mark, tone) = style_of(theme, severity);
    let plain = if severity == Severity::Info {
        styles.text.dim
    } else {
        styles.text.plain
    };
    let mut spans = vec![
        Span::styled(format!("{:>9} ", entry.at.to_string()), styles.text.dim),
        Span::styled(format!("{mark} "), tone),
    ];
    if !kind.is_empty() {
        spans.push(Span::styled(format!("{kind:<21} "), styles.text.dim));
    }
    if entry.count > 1 {
        let times = format!("{}{} ", theme.glyphs.times, entry.count);
        spans.push(Span::styled(times, styles.text.strong));
    }
    spans.push(Span::styled(said.to_owned(), plain));
    Line::from(spans)
}

impl Panel for Events<'_> {
    fn value(&self, _room: u16) -> Line<'static> {
        let styles = self.theme.styles;
        if self.filter.is_empty() {
            return Line::from(Span::styled(self.seen.to_string(), styles.text.dim));
        }
        Span::styled(format!("{} matching", self.matching), styles.text.dim).into()
    }

    fn extent(&self, area: Rect) -> Extent {
        list(self.matching, area.height)
    }

    fn draw(&self, area: Rect, buffer: &mut Buffer) {
        self.render(area, buffer);
    }
}

impl Widget for &Events<'_> {
    fn render(self, area: Rect, buffer: &mut Buffer) {
        if self.lines.is_empty() {
            let words = if self.filter.is_empty() {
                "no events yet"
            } else {
                "no matching events"
            };
            text::put(buffer, area, (0, 0), words, self.theme.styles.text.dim);
        }
        for (row, line) in self.lines.iter().take(usize::from(area.height)).enumerate() {
            let ellipsis = self.theme.glyphs.ellipsis;
            text::put_line_cut(buffer, area, row as u16, line, ellipsis);
        }
    }
}

//! One line of cells on the log view's offset axis, and labels that point at such cells from below.

use std::borrow::Cow;
use std::cmp::Reverse;
use std::ops::Range;

use ratatui::style::Style;
use ratatui::text::Span;

use crate::compact::Sort;
use crate::tui::style::text;
use crate::tui::style::theme::Theme;

/// The most lines of one group of labels.
const LABEL_LINES_MAX: usize = 3;
/// The glyphs that stay on either side of a label inside a run.
const RUN_END_CELLS: u16 = 2;
const BLANK: &str = " ";

/// A text is in its first cell, and the others that it covers are empty. So texts are written after
/// glyphs, and never over each other.
#[derive(Clone)]
pub(super) struct Strip(Vec<(Cow<'static, str>, Style)>);

impl Strip {
    pub(super) fn new(width: u16) -> Self {
        Self(vec![(BLANK.into(), Style::new()); width.into()])
    }

    pub(super) fn width(&self) -> u16 {
        self.0.len() as u16
    }

    pub(super) fn fill(&mut self, cells: Range<u16>, glyph: &'static str, style: Style) {
        for cell in self
            .0
            .iter_mut()
            .take(cells.end.into())
            .skip(cells.start.into())
        {
            *cell = (glyph.into(), style);
        }
    }

    /// Writes a text from cell `x` on, as much of it as fits.
    pub(super) fn put(&mut self, x: u16, text: &str, style: Style) {
        let text = text::fit(text, self.width().saturating_sub(x), "");
        if let width @ 1.. = text::width(&text) {
            self.fill(x..x + width, "", style);
            self.0[usize::from(x)].0 = text.into_owned().into();
        }
    }

    /// Whether these cells exist and are blank.
    pub(super) fn is_blank(&self, cells: Range<u16>) -> bool {
        let cells = self.0.get(cells.start.into()..cells.end.into());
        cells.is_some_and(|cells| cells.iter().all(|(glyph, _)| glyph == BLANK))
    }

    /// Writes the first of `texts` that fits, as near to `cells` as it can: in blank cells, or
    /// inside a run of one glyph, whose ends stay visible.
    pub(super) fn label(&mut self, cells: Range<u16>, texts: &[String], style: Style) {
        let found = texts.iter().find_map(|text| {
            let width = text::width(text);
            let mut end = 0;
            let places = self.0.chunk_by(PartialEq::eq).filter_map(|run| {
                let start = end;
                let glyph = &run[0].0;
                end += run.len() as u16;
                let is_glyph = glyph != BLANK;
                let is_before = start < cells.start;
                let margin = if is_glyph { RUN_END_CELLS + 1 } else { 1 };
                let margins = margin + margin * u16::from(is_glyph || end < self.width());
                if glyph.is_empty() || end - start < width + margins {
                    return None;
                }
                let distance = cells.start.saturating_sub(end) + start.saturating_sub(cells.end);
                let x = if is_before && end <= cells.start {
                    end - margin - width
                } else {
                    start + margin
                };
                Some(((distance, is_glyph, is_before), x))
            });
            Some((places.min()?.1, width, text))
        });
        if let Some((x, width, text)) = found {
            self.fill(x.saturating_sub(1)..x + width + 1, BLANK, style);
            self.put(x, text, style);
        }
    }

    pub(super) fn spans(self) -> Vec<Span<'static>> {
        let mut spans: Vec<Span<'_>> = Vec::new();
        for (glyph, style) in self.0 {
            match spans.last_mut() {
                Some(last) if last.style == style => last.content.to_mut().push_str(&glyph),
                _ => spans.push(Span::styled(glyph, style)),
            }
        }
        spans
    }
}

/// What a label points at.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Target {
    /// An offset before the axis.
    Before,
    Cell(u16),
    After,
}

/// A text below the cell that it describes.
pub(super) struct Label {
    pub(super) target: Target,
    /// Its wordings, the longest first.
    pub(super) texts: Vec<String>,
    pub(super) style: Style,
}

/// Lays out labels in few lines. Each goes in the first line with room, right of its cell or left.
pub(super) fn labels(theme: &Theme, mut labels: Vec<Label>, width: u16) -> Vec<Strip> {
    let [stem, right, left] = [0b0101, 0b0011, 0b1001].map(|sides| theme.glyphs.joints[sides]);
    let mut strips = vec![Strip::new(width); LABEL_LINES_MAX];
    let mut used = 0;
    labels.stable_sort_by_key(|label| Reverse(label.target));
    for label in labels {
        let forms = label.texts.iter().flat_map(|text| {
            let cells = text::width(text);
            match label.target {
                Target::Cell(x) => [
                    Some((x, format!("{right} {text}"))),
                    x.checked_sub(cells + 1)
                        .map(|x| (x, format!("{text} {left}"))),
                ],
                Target::Before => [Some((0, format!("{} {text}", theme.glyphs.because))), None],
                Target::After => [
                    width
                        .checked_sub(cells + 2)
                        .map(|x| (x, format!("{text} {}", theme.glyphs.arrow))),
                    None,
                ],
            }
        });
        let found = forms.flatten().find_map(|(x, text)| {
            let end = x + text::width(&text);
            let padded = x.saturating_sub(1)..end + u16::from(end < width);
            let line = strips
                .iter()
                .position(|strip| strip.is_blank(padded.clone()))?;
            Some((line, x, text))
        });
        let Some((line, x, text)) = found else {
            continue;
        };
        strips[line].put(x, &text, label.style);
        used = used.max(line + 1);
        for strip in &mut strips[..line] {
            if let Target::Cell(x) = label.target
                && strip.is_blank(x..x + 1)
            {
                strip.fill(x..x + 1, stem, label.style);
            }
        }
    }
    strips.truncate(used);
    strips
}

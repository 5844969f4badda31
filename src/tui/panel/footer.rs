//! The dashboard's footer line: the prompt while text is typed, or else the latest notice, or else
//! hints for the active keys.

use ratatui::buffer::Buffer;
use ratatui::layout::{Position, Rect};
use ratatui::style::Style;
use ratatui::text::{Line, Span};
use ratatui::widgets::{Clear, Widget};

use crate::sim::time::SimTime;
use crate::tui::keys::bindings::Context;
use crate::tui::keys::bindings::{BINDINGS, Binding};
use crate::tui::keys::keymap;
use crate::tui::keys::line_edit::LineEdit;
use crate::tui::layout::right_of;
use crate::tui::state::footer::{Notice, Trouble};
use crate::tui::state::model::{Layer, Model};
use crate::tui::state::msg::Msg;
use crate::tui::state::tour;
use crate::tui::style::text;
use crate::tui::style::theme::Theme;

/// Lines that may cover the panes above the footer.
const ABOVE_MAX: u16 = 6;

/// The footer line, and the errors or completions shown above it.
#[derive(Debug)]
pub(crate) struct Footer<'a> {
    /// The state of the screen.
    pub model: &'a Model,
}

impl Footer<'_> {
    /// The terminal's cursor position, while text is being typed.
    pub(crate) fn cursor(&self, area: Rect) -> Option<Position> {
        let (sign, line) = self.typed()?;
        let before = text::width(&sign) + text::width(&text::visible(&line.before_cursor()));
        let offset = scroll_offset(before, area.width);
        let x = area.x.saturating_add(before - offset);
        (!area.is_empty()).then_some(Position {
            x: x.min(area.right() - 1),
            y: area.y,
        })
    }

    fn typed(&self) -> Option<(String, &LineEdit)> {
        let prompt = &self.model.prompt;
        let slash = || " /".to_owned();
        match self.model.layer {
            Layer::Prompt => Some((self.sign(prompt.earlier().len()), &prompt.line)),
            Layer::Filter => Some((slash(), &self.model.panes.filter)),
            Layer::Search(_) => Some((slash(), &self.model.sheet.search)),
            _ => {
                let dialog = self.model.dialog().filter(|it| it.is_searching);
                dialog.map(|it| (slash(), &it.search))
            }
        }
    }

    /// The prompt string for the input line with this index.
    fn sign(&self, index: usize) -> String {
        match (self.model.console(), index) {
            (Some(console), 0) => format!("  {}", text::visible(&console.prompt)),
            (Some(_), _) => "  > ".to_owned(),
            (None, 0) => " :".to_owned(),
            (None, _) => " >".to_owned(),
        }
    }

    fn draw_typed(&self, area: Rect, sign: &str, line: &LineEdit, buffer: &mut Buffer) {
        let styles = self.model.theme.styles;
        let typed = if self.model.layer == Layer::Prompt {
            self.model.prompt.starred_lines().pop().unwrap_or_default()
        } else {
            line.text()
        };
        let typed = text::visible(&typed);
        let before = text::width(sign) + text::width(&text::visible(&line.before_cursor()));
        let offset = scroll_offset(before, area.width);
        let shown: String = skip_cells(&format!("{sign}{typed}"), offset);
        let after = text::put(buffer, area, (0, 0), &shown, styles.text.plain);
        if offset == 0 {
            text::put(buffer, area, (0, 0), sign, styles.text.accent);
        }
        let keys = self.keys(
            Context::of(&self.model.layer),
            area.width.saturating_sub(after + 4),
        );
        let cells = keys.width() as u16;
        if cells + after + 4 <= area.width {
            text::put_line(buffer, right_of(area, area.width - cells), 0, &keys);
        }
    }

    fn keys(&self, context: Context, width: u16) -> Line<'static> {
        let theme = &self.model.theme;
        if self.model.page().is_some() {
            return super::lesson::keys(self.model);
        }
        let keys = match self.model.dialog() {
            Some(dialog) => {
                let keys = dialog.keys().iter();
                keys.map(|&(key, action)| (key.to_owned(), action))
                    .collect()
            }
            None if self.model.is_at_end_card() => super::end_card::keys(self.model),
            None => return keys_line(theme, context, Some(self.model), width),
        };
        let mut line = Line::default();
        for (key, action) in keys {
            if line.width() + key.len() + 1 + action.len() <= width.into() {
                line.push_span(Span::styled(key, theme.styles.text.accent));
                line.push_span(theme.dim(format!(" {action}  ")));
            }
        }
        line
    }

    /// The last finished lines of an input that has several.
    fn earlier_lines(&self) -> Vec<Line<'static>> {
        let mut earlier = self.model.prompt.starred_lines();
        let styles = self.model.theme.styles;
        earlier.pop();
        let hidden = match earlier.len().saturating_sub(ABOVE_MAX.into()) {
            0 => 0,
            over => over + 1,
        };
        let more = format!(" :({hidden} earlier lines)");
        let more = (hidden > 0).then(|| Line::styled(more, styles.text.dim));
        let lines = earlier
            .iter()
            .enumerate()
            .skip(hidden)
            .map(|(index, line)| {
                let line = line.replace('\t', " ");
                Line::from(vec![
                    Span::styled(self.sign(index), styles.text.accent),
                    Span::styled(text::visible(&line).into_owned(), styles.text.plain),
                ])
            });
        more.into_iter().chain(lines).collect()
    }

    /// The lines above the prompt: its error, its completions, or the input's earlier lines.
    fn above(&self, width: u16) -> Vec<Line<'static>> {
        let styles = self.model.theme.styles;
        if self.model.layer != Layer::Prompt {
            return Vec::new();
        }
        if let Some(error) = &self.model.prompt.trouble {
            return error_lines(&self.model.theme, error, width);
        }
        let Some(offer) = &self.model.prompt.offer else {
            return self.earlier_lines();
        };
        let mut lines = Vec::new();
        let mut line = Line::from(" ");
        let mut chosen_row = 0;
        let notes = &self.model.footer.completion_notes;
        let widest = text::widest(offer.words.iter().map(String::as_str));
        for (index, word) in offer.words.iter().enumerate() {
            let chosen = offer.chosen == Some(index);
            let style = if chosen {
                styles.text.selected
            } else {
                styles.text.dim
            };
            let word = Span::styled(format!(" {} ", text::visible(word)), style);
            let is_full = usize::from(width) < line.width() + word.width();
            if is_full || (index > 0 && !notes.is_empty()) {
                lines.push(std::mem::replace(&mut line, Line::from(" ")));
            }
            let padding = " ".repeat((usize::from(widest) + 2).saturating_sub(word.width()));
            line.push_span(word);
            if let Some((_, note)) = notes.iter().find(|it| it.0 == offer.words[index]) {
                line.push_span(
                    self.model
                        .theme
                        .dim(format!("{padding} {}", text::visible(note))),
                );
            }
            if chosen {
                chosen_row = lines.len();
            }
        }
        lines.push(line);
        lines.split_off((chosen_row + 1).saturating_sub(ABOVE_MAX.into()))
    }
}

/// Draws the hint of a first launch in place of the footer, and returns whether there is one.
pub(crate) fn draw_hint(model: &Model, now: SimTime, area: Rect, buffer: &mut Buffer) -> bool {
    let Some((label, hint)) = tour::hint(model, now) else {
        return false;
    };
    let styles = model.theme.styles.text;

    let mut line = Line::from(Span::styled(format!(" {label}  "), styles.subject));
    let parts = hint
        .split('`')
        .zip([styles.plain, styles.accent].into_iter().cycle());
    line.extend(parts.map(|(part, style)| Span::styled(part.to_owned(), style)));
    text::put_line(buffer, area, 0, &line);

    let keys = keys_line(&model.theme, Context::of(&model.layer), Some(model), 0);
    let start = area.width.saturating_sub(keys.width() as u16);
    if line.width() < start.into() {
        text::put_line(buffer, right_of(area, start), 0, &keys);
    }
    true
}

/// A status glyph followed by text.
fn notice(theme: &Theme, mark: &str, tone: Style, text: &str) -> Line<'static> {
    Line::from(vec![
        Span::styled(format!(" {mark} "), tone),
        theme.plain(text::visible(text)),
    ])
}

/// An error message, with its hint below.
fn error_lines(theme: &Theme, error: &Trouble, width: u16) -> Vec<Line<'static>> {
    let styles = theme.styles;
    let available = width.saturating_sub(4);
    let mut lines: Vec<Line<'static>> = Vec::new();
    for (row, text) in text::wrap(&error.text, available).iter().enumerate() {
        let mark = if row == 0 { theme.glyphs.failed } else { " " };
        lines.push(notice(theme, mark, styles.tone.bad, text));
    }
    for text in error
        .hint
        .iter()
        .flat_map(|hint| text::wrap(hint, available))
    {
        let text = text::visible(&text).into_owned();
        lines.push(Line::from(theme.dim(format!("   {text}"))));
    }
    lines
}

/// The key hints of a context, as many as fit into `width`.
pub(crate) fn keys_line(
    theme: &Theme,
    context: Context,
    model: Option<&Model>,
    width: u16,
) -> Line<'static> {
    let styles = theme.styles;
    let mut bindings: Vec<_> = BINDINGS
        .iter()
        .filter(|binding| keymap::is_in_footer(binding, context, model))
        .collect();
    // Help and quit end the line, so reserve their space first.
    let last = bindings.iter().position(|binding| binding.msg == Msg::Help);
    let closing = last.map_or(Vec::new(), |index| bindings.split_off(index));
    let keys = |binding: &Binding| {
        model.map_or(binding.footer_keys.to_owned(), |model| {
            model.settings.keymap.footer_label(binding)
        })
    };
    let cells =
        |binding: &&Binding| text::width(&keys(binding)) + 1 + text::width(binding.footer) + 2;
    let mut available = width.saturating_sub(closing.iter().map(cells).sum());
    let mut spans = Vec::new();
    for (index, binding) in bindings.iter().chain(&closing).enumerate() {
        if index < bindings.len() {
            if cells(binding) > available {
                continue;
            }
            available -= cells(binding);
        }
        spans.push(Span::styled(keys(binding), styles.text.accent));
        spans.push(theme.dim(format!(" {}  ", binding.footer)));
    }
    Line::from(spans)
}

/// Cells to leave out on the left so that the cursor stays in sight.
fn scroll_offset(cursor: u16, width: u16) -> u16 {
    (cursor + 1).saturating_sub(width)
}

fn skip_cells(line: &str, cells: u16) -> String {
    let mut skipped = 0;
    line.chars()
        .skip_while(|&c| {
            let skip = skipped < cells;
            skipped += text::char_width(c);
            skip
        })
        .collect()
}

impl Widget for &Footer<'_> {
    fn render(self, area: Rect, buffer: &mut Buffer) {
        let area = area.intersection(buffer.area);
        if area.is_empty() {
            return;
        }
        let theme = &self.model.theme;
        let styles = self.model.theme.styles;
        if let Some((sign, line)) = self.typed() {
            self.draw_typed(area, &sign, line, buffer);
            self.draw_above(area, buffer);
            return;
        }
        let line = match (&self.model.layer, &self.model.footer.notice) {
            (Layer::Leave, _) => {
                let mut line = Line::from(Span::styled(
                    " return to the scenario picker?  ",
                    styles.tone.warn,
                ));
                line.extend(self.keys(Context::Leave, area.width));
                line
            }
            (_, Some(Notice::Done(message))) => {
                notice(theme, theme.glyphs.held, styles.tone.good, message)
            }
            (_, Some(Notice::Failed(error))) => {
                notice(theme, theme.glyphs.failed, styles.tone.bad, &error.text)
            }
            (layer, None) => {
                let mut line = Line::from(Span::raw(" "));
                line.extend(self.keys(Context::of(layer), area.width.saturating_sub(1)));
                line
            }
        };
        if self.model.footer.notice.is_some() {
            text::put_line_cut(buffer, area, 0, &line, self.model.theme.glyphs.ellipsis);
        } else {
            text::put_line(buffer, area, 0, &line);
        }
    }
}

impl Footer<'_> {
    fn draw_above(&self, area: Rect, buffer: &mut Buffer) {
        let lines = self.above(area.width);
        let height_max = area.y.saturating_sub(buffer.area.y).min(ABOVE_MAX);
        let height = (lines.len().min(usize::from(u16::MAX)) as u16).min(height_max);
        let above = Rect {
            y: area.y - height,
            height,
            ..area
        };
        Clear.render(above, buffer);
        text::put_lines(buffer, above, &lines);
    }
}

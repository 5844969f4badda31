//! Renders a dashboard frame as an SVG image: a grid of fixed-size cells, with integer coordinates
//! only.
//!
//! Text is stretched to its columns, so that it lines up in any monospaced font. Characters that a
//! font would join badly are drawn as paths (see `glyph`).

mod pen;

use std::fmt::Write;

use ratatui::buffer::Buffer;
use ratatui::style::Modifier;

use super::cells;
use super::glyph::Shape;
use super::palette::{Background, Ink, Look};
use pen::Pen;

/// The size of a cell in tenths of a pixel, for a 14-pixel font.
const CELL_WIDTH: u32 = 84;
const CELL_HEIGHT: u32 = 170;
const FONT_SIZE: u32 = 140;
/// The distance from the top of a row to the text baseline.
const BASELINE: u32 = 128;
/// The margin around the frame.
const MARGIN: u32 = 100;

impl Ink {
    const fn opaque(color: (u8, u8, u8)) -> Self {
        Self {
            color,
            percent: 100,
        }
    }

    /// The colour and opacity attributes for `what`, which is `fill` or `stroke`.
    fn attributes(self, what: &str) -> String {
        let (red, green, blue) = self.color;
        let color = format!(" {what}=\"#{red:02x}{green:02x}{blue:02x}\"");
        match self.percent {
            100 => color,
            percent => format!("{color} {what}-opacity=\".{percent:02}\""),
        }
    }
}

/// Renders the SVG document.
pub(crate) fn render(buffer: &Buffer, title: &str, background: Background) -> String {
    let area = buffer.area;
    let width = u32::from(area.width) * CELL_WIDTH + 2 * MARGIN;
    let height = u32::from(area.height) * CELL_HEIGHT + 2 * MARGIN;
    let ground = Ink::opaque(background.ground());
    let mut picture = Picture {
        background,
        ..Picture::default()
    };
    for y in area.top()..area.bottom() {
        picture.line(buffer, y);
    }
    format!(
        "<svg xmlns=\"http://www.w3.org/2000/svg\" role=\"img\" width=\"{}\" height=\"{}\" \
         viewBox=\"0 0 {width} {height}\" font-size=\"{FONT_SIZE}\" font-family=\"ui-monospace, \
         'DejaVu Sans Mono', Menlo, Consolas, monospace\">\n<title>{}</title>\n\
         <rect width=\"{width}\" height=\"{height}\" rx=\"60\"{}/>\n\
         <g transform=\"translate({MARGIN} {MARGIN})\">\n{}{}\
         {}</g>\n</svg>\n",
        width.div_ceil(10),
        height.div_ceil(10),
        escaped(title),
        ground.attributes("fill"),
        picture.grounds,
        picture.pen.paths(),
        picture.texts,
    )
}

/// The elements of the image so far.
#[derive(Default)]
struct Picture {
    background: Background,
    /// Background rectangles.
    grounds: String,
    /// Lines, bars and dots.
    pen: Pen,
    texts: String,
}

/// Adjacent cells with the same style: their first column, width and text.
#[derive(Debug)]
struct Stretch {
    x: u16,
    columns: u16,
    look: Look,
    text: String,
}

impl Picture {
    fn line(&mut self, buffer: &Buffer, y: u16) {
        self.grounds(buffer, y);
        let mut stretch: Option<Stretch> = None;
        for (x, cell) in cells(buffer, y) {
            let look = Look::of(cell, self.background);
            let columns = crate::tui::style::text::width(cell.symbol()).max(1);

            if cell.modifier.contains(Modifier::HIDDEN) {
                continue;
            }
            if let Some(shape) = Shape::of(cell.symbol()) {
                self.pen.draw(&shape, (x, y), look.ink);
                self.write(stretch.take(), y);
                continue;
            }
            match &mut stretch {
                Some(open) if open.look == look && open.x + open.columns == x => {
                    open.text.push_str(cell.symbol());
                    open.columns += columns;
                }
                _ => {
                    let next = Stretch {
                        x,
                        columns,
                        look,
                        text: cell.symbol().to_owned(),
                    };
                    self.write(stretch.replace(next), y);
                }
            }
        }
        self.write(stretch, y);
    }

    /// Draws a row's backgrounds. Adjacent cells of one colour share a rectangle, to avoid seams.
    fn grounds(&mut self, buffer: &Buffer, y: u16) {
        let cells: Vec<_> = cells(buffer, y)
            .map(|(x, cell)| {
                (
                    x,
                    crate::tui::style::text::width(cell.symbol()).max(1),
                    Look::of(cell, self.background).ground,
                )
            })
            .collect();
        for same in cells.chunk_by(|one, next| one.2 == next.2) {
            if let (x, _, Some(color)) = same[0] {
                let columns: u16 = same.iter().map(|(_, columns, _)| columns).sum();
                let _always = writeln!(
                    self.grounds,
                    "<rect x=\"{}\" y=\"{}\" width=\"{}\" height=\"{CELL_HEIGHT}\"{}/>",
                    u32::from(x) * CELL_WIDTH,
                    u32::from(y) * CELL_HEIGHT,
                    u32::from(columns) * CELL_WIDTH,
                    Ink::opaque(color).attributes("fill"),
                );
            }
        }
    }

    /// Writes text in pieces split at double spaces, because SVG collapses those.
    fn write(&mut self, stretch: Option<Stretch>, y: u16) {
        let Some(stretch) = stretch else { return };
        let mut looks = stretch.look.ink.attributes("fill");
        for (modifier, attribute) in [
            (Modifier::BOLD, " font-weight=\"bold\""),
            (Modifier::ITALIC, " font-style=\"italic\""),
            (Modifier::UNDERLINED, " text-decoration=\"underline\""),
            (Modifier::CROSSED_OUT, " text-decoration=\"line-through\""),
        ] {
            if stretch.look.modifier.contains(modifier) {
                looks.push_str(attribute);
            }
        }
        let mut x = stretch.x;
        for piece in stretch.text.split_inclusive("  ") {
            let shown = piece.trim_start_matches(' ');
            let columns = crate::tui::style::text::width(piece);
            let left = columns - crate::tui::style::text::width(shown);
            let shown = shown.trim_end_matches(' ');
            if !shown.is_empty() {
                let _always = writeln!(
                    self.texts,
                    "<text x=\"{}\" y=\"{}\" textLength=\"{}\"{looks}>{}</text>",
                    u32::from(x + left) * CELL_WIDTH,
                    u32::from(y) * CELL_HEIGHT + BASELINE,
                    u32::from(crate::tui::style::text::width(shown)) * CELL_WIDTH,
                    escaped(shown),
                );
            }
            x += columns;
        }
    }
}

/// Escapes text for XML.
fn escaped(text: &str) -> String {
    let mut escaped = String::with_capacity(text.len());
    for c in text.chars() {
        match c {
            '&' => escaped.push_str("&amp;"),
            '<' => escaped.push_str("&lt;"),
            '>' => escaped.push_str("&gt;"),
            c if c.is_control() || matches!(c, '\u{fffe}' | '\u{ffff}') => escaped.push('\u{fffd}'),
            c => escaped.push(c),
        }
    }
    escaped
}

#[cfg(test)]
mod tests {
    use super::*;
    use ratatui::layout::Rect;
    use ratatui::style::{Color, Style};

    fn picture(text: &str, style: Style) -> String {
        let mut buffer = Buffer::empty(Rect::new(0, 0, 12, 1));
        buffer.set_string(0, 0, text, style);
        render(&buffer, "a < b", Background::Dark)
    }

    #[test]
    fn text_is_stretched_to_its_columns_and_escaped() {
        let svg = picture("  a<b ", Style::new());
        assert!(svg.contains("<text x=\"168\" y=\"128\" textLength=\"252\" fill=\"#d4d8de\">"));
        assert!(svg.contains(">a&lt;b</text>"));
        assert!(svg.contains("<title>a &lt; b</title>"));
    }

    #[test]
    fn text_separated_by_several_spaces_becomes_separate_elements() {
        let svg = picture("ab   cd", Style::new());
        assert!(svg.contains("<text x=\"0\" y=\"128\" textLength=\"168\""));
        assert!(svg.contains("<text x=\"420\" y=\"128\" textLength=\"168\""));
    }

    #[test]
    fn a_run_of_line_glyphs_becomes_one_svg_path() {
        let svg = picture("──────", Style::new().fg(Color::Rgb(1, 2, 3)));
        assert!(svg.contains("d=\"M0 85H504\""), "{svg}");
        assert!(!svg.contains("<text"));
    }

    #[test]
    fn reversed_text_swaps_foreground_and_background() {
        let svg = picture("x", Style::new().reversed());
        assert!(
            svg.contains("<rect x=\"0\" y=\"0\" width=\"84\" height=\"170\" fill=\"#d4d8de\"/>")
        );
        assert!(svg.contains("fill=\"#15181e\">x</text>"));
    }
}

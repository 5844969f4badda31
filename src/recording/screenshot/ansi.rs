//! Renders a dashboard frame as text with ANSI colour sequences (ECMA-48 SGR), for screenshots and
//! recordings.
//!
//! ratatui's `CrosstermBackend` cannot do this. It starts each row at an absolute position, so its
//! output cannot be printed below a prompt. It writes the 16 basic colours as 256-colour codes,
//! which defeats `--colors 16`. And it drops all colours if the process has `NO_COLOR`, whereas a
//! file must not depend on the environment.

use std::fmt::Write;

use ratatui::buffer::{Buffer, Cell};
use ratatui::style::{Color, Modifier};

use super::cells;
use super::palette::named;

/// The colours and text attributes of a cell.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Look {
    fg: Color,
    bg: Color,
    modifier: Modifier,
}

impl Look {
    /// The terminal's default style.
    pub(crate) const PLAIN: Self = Self {
        fg: Color::Reset,
        bg: Color::Reset,
        modifier: Modifier::empty(),
    };

    pub(crate) fn of(cell: &Cell) -> Self {
        Self {
            fg: cell.fg,
            bg: cell.bg,
            modifier: cell.modifier,
        }
    }

    /// Switches to `wanted`, and appends its escape sequence if that is a change.
    pub(crate) fn change_to(&mut self, wanted: Self, text: &mut String) {
        if std::mem::replace(self, wanted) != wanted {
            text.push_str(&wanted.sequence());
        }
    }

    /// The escape sequence that selects this style from any other.
    pub(crate) fn sequence(self) -> String {
        const MODIFIERS: [(Modifier, &str); 7] = [
            (Modifier::BOLD, ";1"),
            (Modifier::DIM, ";2"),
            (Modifier::ITALIC, ";3"),
            (Modifier::UNDERLINED, ";4"),
            (Modifier::REVERSED, ";7"),
            (Modifier::HIDDEN, ";8"),
            (Modifier::CROSSED_OUT, ";9"),
        ];
        let mut codes = "\x1b[0".to_owned();
        for (modifier, code) in MODIFIERS {
            if self.modifier.contains(modifier) {
                codes.push_str(code);
            }
        }
        color(&mut codes, self.fg, 0);
        color(&mut codes, self.bg, 10);
        codes.push('m');
        codes
    }
}

/// Appends the SGR codes of a colour. `above` is 0 for the foreground and 10 for the background.
fn color(codes: &mut String, color: Color, above: u8) {
    let _always = match (color, named(color)) {
        (Color::Indexed(index), _) => write!(codes, ";{};5;{index}", 38 + above),
        (Color::Rgb(red, green, blue), _) => {
            write!(codes, ";{};2;{red};{green};{blue}", 38 + above)
        }
        (_, Some(index @ ..8)) => write!(codes, ";{}", 30 + index + above),
        (_, Some(bright)) => write!(codes, ";{}", 90 + (bright - 8) + above),
        (_, None) => return,
    };
}

/// Renders the frame line by line, without trailing unstyled spaces.
pub fn render(buffer: &Buffer) -> String {
    let mut text = String::new();
    for y in buffer.area.top()..buffer.area.bottom() {
        let is_seen = |cell: &Cell| cell.symbol() != " " || Look::of(cell) != Look::PLAIN;
        let end = cells(buffer, y)
            .filter(|(_, cell)| is_seen(cell))
            .map(|(x, _)| x + 1)
            .last()
            .unwrap_or(0);
        let mut look = Look::PLAIN;
        for (_, cell) in cells(buffer, y).take_while(|(x, _)| *x < end) {
            look.change_to(Look::of(cell), &mut text);
            text.push_str(cell.symbol());
        }
        look.change_to(Look::PLAIN, &mut text);
        text.push('\n');
    }
    text
}

#[cfg(test)]
mod tests {
    use super::*;
    use ratatui::layout::Rect;
    use ratatui::style::Style;

    #[test]
    fn ansi_styles_change_with_the_cell_style_and_reset_at_line_end() {
        let mut buffer = Buffer::empty(Rect::new(0, 0, 9, 2));
        let red = Style::new().fg(Color::Rgb(217, 87, 87)).bold();
        buffer.set_string(0, 0, "ab", Style::new());
        buffer.set_string(2, 0, "cd", red);
        buffer.set_string(
            0,
            1,
            "e",
            Style::new().fg(Color::Cyan).bg(Color::Indexed(8)),
        );
        assert_eq!(
            render(&buffer),
            "ab\x1b[0;1;38;2;217;87;87mcd\x1b[0m\n\x1b[0;36;48;5;8me\x1b[0m\n"
        );
    }
}

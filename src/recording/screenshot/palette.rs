//! The RGB colours of SVG screenshots and GIF recordings, including the default and indexed colours
//! that a terminal would define.

use anstyle::RgbColor;
use anstyle_lossy::{palette::VGA, xterm_to_rgb};
use ratatui::buffer::Cell;
use ratatui::style::{Color, Modifier};

use crate::tui::style::theme::ThemeName;

/// What the picture stands on.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, clap::ValueEnum)]
pub(crate) enum Background {
    /// Light text on a dark background.
    #[default]
    Dark,
    /// Dark text on white.
    Light,
}

impl Background {
    /// The background that a theme requires; `None` if it suits both.
    pub(crate) const fn wanted_by(theme: ThemeName) -> Option<Self> {
        match theme {
            ThemeName::Light => Some(Self::Light),
            ThemeName::Dark | ThemeName::HighContrast => Some(Self::Dark),
            ThemeName::Terminal | ThemeName::ColorBlind | ThemeName::Mono => None,
        }
    }

    /// The foreground, the background and the colon-separated 16-colour palette, for an asciicast
    /// header.
    pub(crate) fn terminal_theme(self) -> [String; 3] {
        let hex = |(red, green, blue): (u8, u8, u8)| format!("#{red:02x}{green:02x}{blue:02x}");
        let sixteen: Vec<String> = (0..16).map(indexed).map(hex).collect();
        [hex(self.text()), hex(self.ground()), sixteen.join(":")]
    }

    /// The background colour.
    pub(super) const fn ground(self) -> (u8, u8, u8) {
        match self {
            Self::Dark => (21, 24, 30),
            Self::Light => (255, 255, 255),
        }
    }

    /// The default text colour.
    pub(super) const fn text(self) -> (u8, u8, u8) {
        match self {
            Self::Dark => (212, 216, 222),
            Self::Light => (36, 41, 47),
        }
    }
}

/// The opacity of dimmed text, in percent.
const DIM_PERCENT: u8 = 62;

/// A colour and its opacity.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct Ink {
    pub(super) color: (u8, u8, u8),
    pub(super) percent: u8,
}

/// The resolved colours and attributes of a cell.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct Look {
    pub(super) ink: Ink,
    pub(super) modifier: Modifier,
    pub(super) ground: Option<(u8, u8, u8)>,
}

impl Look {
    pub(super) fn of(cell: &Cell, background: Background) -> Self {
        let mut text = rgb(cell.fg);
        let mut ground = rgb(cell.bg);
        if cell.modifier.contains(Modifier::REVERSED) {
            let over = ground;
            let under = text;
            text = over.or(Some(background.ground()));
            ground = under.or(Some(background.text()));
        }
        let percent = if cell.modifier.contains(Modifier::DIM) {
            DIM_PERCENT
        } else {
            100
        };
        let ink = Ink {
            color: text.unwrap_or(background.text()),
            percent,
        };
        Self {
            ink,
            modifier: cell.modifier,
            ground,
        }
    }
}

/// The RGB value of a colour; `None` for the terminal's default.
fn rgb(color: Color) -> Option<(u8, u8, u8)> {
    match color {
        Color::Indexed(index) => Some(indexed(index)),
        Color::Rgb(red, green, blue) => Some((red, green, blue)),
        _ => named(color).map(indexed),
    }
}

/// The index of one of the sixteen colours that have a name.
pub(super) const fn named(color: Color) -> Option<u8> {
    Some(match color {
        Color::Black => 0,
        Color::Red => 1,
        Color::Green => 2,
        Color::Yellow => 3,
        Color::Blue => 4,
        Color::Magenta => 5,
        Color::Cyan => 6,
        Color::Gray => 7,
        Color::DarkGray => 8,
        Color::LightRed => 9,
        Color::LightGreen => 10,
        Color::LightYellow => 11,
        Color::LightBlue => 12,
        Color::LightMagenta => 13,
        Color::LightCyan => 14,
        Color::White => 15,
        Color::Reset | Color::Indexed(_) | Color::Rgb(..) => return None,
    })
}

/// The 256 colours of xterm: 16 named ones, a 6×6×6 cube and 24 greys.
fn indexed(index: u8) -> (u8, u8, u8) {
    const SIXTEEN: [(u8, u8, u8); 16] = [
        (40, 44, 52),
        (205, 82, 82),
        (86, 164, 94),
        (196, 140, 46),
        (84, 130, 204),
        (162, 108, 184),
        (52, 160, 176),
        (196, 200, 206),
        (110, 116, 126),
        (232, 112, 112),
        (116, 194, 122),
        (224, 172, 82),
        (120, 162, 230),
        (192, 142, 212),
        (92, 192, 206),
        (240, 242, 245),
    ];
    SIXTEEN.get(usize::from(index)).copied().unwrap_or_else(|| {
        let RgbColor(red, green, blue) = xterm_to_rgb(index.into(), VGA);
        (red, green, blue)
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn indexed_colours_match_the_xterm_palette() {
        assert_eq!(indexed(38), (0, 175, 215));
        assert_eq!(indexed(167), (215, 95, 95));
        assert_eq!(indexed(232), (8, 8, 8));
        assert_eq!(indexed(255), (238, 238, 238));
    }
}

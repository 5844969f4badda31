//! Colour themes of the dashboard: maps each semantic style, such as warning or selection, to
//! terminal colours, and selects the glyph set.
//!
//! The terminal's foreground and background are kept, except in high contrast. Colour alone never
//! carries meaning: a word, a glyph or a modifier always accompanies red or yellow.

mod environment;
mod palette;
mod styles;

use anstyle::{Ansi256Color, RgbColor};
use clap::ValueEnum;
use ratatui::buffer::Buffer;
use ratatui::style::{Color, Style};
use ratatui::text::Span;

use crate::tui::style::glyph::{self, Glyphs};

pub(crate) use environment::Environment;
pub(crate) use styles::{Styles, parse_style};

/// The styles and glyphs that panes draw with.
#[derive(Clone, Debug)]
pub struct Theme {
    /// The semantic styles.
    pub styles: Styles,
    /// The glyphs of the character set.
    pub(crate) glyphs: &'static Glyphs,
    /// Which characters may reach the terminal.
    pub(crate) charset: Charset,
}

/// A choice of colours.
#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
pub enum ThemeName {
    /// For any background.
    Terminal,
    /// For a dark background.
    Dark,
    /// For a light background.
    Light,
    /// Bright on black, nothing dimmed.
    HighContrast,
    /// Avoids red-green contrasts.
    #[value(alias = "colour-blind")]
    ColorBlind,
    /// Bold, dim and reversed only.
    Mono,
}

/// How many colours the terminal shows.
#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
pub enum Colors {
    /// Text attributes only.
    None,
    /// The terminal's 16-colour palette.
    #[value(name = "16")]
    Sixteen,
    /// The xterm 256-colour palette.
    #[value(name = "256")]
    Indexed,
    /// 24-bit colour.
    #[value(name = "truecolor")]
    True,
}

/// Which character set the terminal shows.
#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
pub enum Charset {
    /// UTF-8.
    Unicode,
    /// ASCII only.
    Ascii,
}

impl ThemeName {
    /// The theme's styles with the user's overrides (see [`Styles::named`]), at this colour depth.
    pub fn styles(self, colors: Colors, overrides: &[(&str, Style)]) -> Styles {
        let colors = if self == Self::Mono {
            Colors::None
        } else {
            colors
        };
        let mut styles = palette::styles(self, colors);
        for (name, style) in styles.named() {
            // Without colours the theme's modifiers are all that tells things apart.
            if let Some((_, custom)) = overrides.iter().find(|(of, _)| *of == name) {
                *style = if colors == Colors::None {
                    style.patch(*custom)
                } else {
                    *custom
                };
            }
            style.fg = style.fg.and_then(|color| colors.nearest(color));
            style.bg = style.bg.and_then(|color| colors.nearest(color));
        }
        styles
    }

    /// A tint of the background. Many terminals with 256 colours are white by default, so a theme
    /// for any background has one only with 24-bit colour.
    pub(crate) const fn shade(self, colors: Colors, is_on_light: bool) -> Option<Color> {
        let is_light = match self {
            Self::Light => true,
            Self::Dark | Self::HighContrast => false,
            Self::Terminal | Self::ColorBlind if matches!(colors, Colors::True) => is_on_light,
            Self::Terminal | Self::ColorBlind | Self::Mono => return None,
        };
        match (colors, is_light) {
            (Colors::True, false) => Some(Color::Rgb(0x33, 0x23, 0x29)),
            (Colors::True, true) => Some(Color::Rgb(0xfb, 0xe9, 0xe9)),
            (Colors::Indexed, false) => Some(Color::Indexed(236)),
            (Colors::Indexed, true) => Some(Color::Indexed(255)),
            (Colors::Sixteen | Colors::None, _) => None,
        }
    }
}

impl Colors {
    /// The nearest colour available at this depth.
    fn nearest(self, color: Color) -> Option<Color> {
        let wanted: anstyle::Color = match (self, color) {
            (Self::None, _) => return None,
            (Self::Sixteen | Self::Indexed, Color::Rgb(r, g, b)) => RgbColor(r, g, b).into(),
            (Self::Sixteen, Color::Indexed(index)) => Ansi256Color(index).into(),
            _ => return Some(color),
        };
        let index = if self == Self::Sixteen {
            anstyle_lossy::color_to_ansi(wanted, anstyle_lossy::palette::VGA).into()
        } else {
            anstyle_lossy::color_to_xterm(wanted)
        };
        Some(Color::Indexed(index.0))
    }
}

impl Theme {
    /// A theme of these styles.
    pub const fn new(styles: &Styles, charset: Charset) -> Self {
        let glyphs = match charset {
            Charset::Unicode => &glyph::UNICODE,
            Charset::Ascii => &glyph::ASCII,
        };
        Self {
            styles: *styles,
            glyphs,
            charset,
        }
    }

    /// Secondary text.
    pub(crate) fn dim(&self, text: impl Into<String>) -> Span<'static> {
        Span::styled(text.into(), self.styles.text.dim)
    }

    /// Body text.
    pub(crate) fn plain(&self, text: impl Into<String>) -> Span<'static> {
        Span::styled(text.into(), self.styles.text.plain)
    }

    /// Finishes a frame: applies the screen's default colours, and replaces unsupported characters.
    pub fn finish(&self, buffer: &mut Buffer) {
        if self.charset == Charset::Ascii {
            glyph::asciify(buffer);
        }
        let Style { fg, bg, .. } = self.styles.screen;
        if fg.or(bg).is_none() {
            return;
        }
        for cell in &mut buffer.content {
            cell.fg = fg.filter(|_| cell.fg == Color::Reset).unwrap_or(cell.fg);
            cell.bg = bg.filter(|_| cell.bg == Color::Reset).unwrap_or(cell.bg);
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn colors_of(name: ThemeName, colors: Colors) -> Vec<Color> {
        let overrides = [("tone.bad", parse_style("#ff0000 on 200").unwrap())];
        let mut styles = name.styles(colors, &overrides);
        let both = styles.named().map(|(_, style)| [style.fg, style.bg]);
        both.into_iter().flatten().flatten().collect()
    }

    #[test]
    fn no_theme_uses_a_colour_that_the_terminal_lacks() {
        for &name in ThemeName::value_variants() {
            assert_eq!(colors_of(name, Colors::None), []);
            for color in colors_of(name, Colors::Sixteen) {
                assert!(!matches!(color, Color::Rgb(..) | Color::Indexed(16..)));
            }
            for color in colors_of(name, Colors::Indexed) {
                assert!(!matches!(color, Color::Rgb(..)));
            }
        }
    }

    /// Relative luminance, as WCAG 2 defines it.
    fn luminance(rgb: [u8; 3]) -> f64 {
        let [r, g, b] = rgb.map(|part| match f64::from(part) / 255.0 {
            dark if dark <= 0.04045 => dark / 12.92,
            part => libm::pow((part + 0.055) / 1.055, 2.4),
        });
        0.2126 * r + 0.7152 * g + 0.0722 * b
    }

    #[test]
    fn text_colours_meet_the_minimum_contrast_on_their_themes_background() {
        for (theme, ground, least) in [
            (ThemeName::Light, 255, 4.5),
            (ThemeName::Dark, 30, 4.5),
            (ThemeName::HighContrast, 0, 7.0),
        ] {
            for (name, style) in theme.styles(Colors::True, &[]).named() {
                if let Some(Color::Rgb(r, g, b)) = style.fg
                    && name != "frame.line"
                {
                    let ratio = (luminance([r, g, b]) + 0.05) / (luminance([ground; 3]) + 0.05);
                    assert!(ratio.max(1.0 / ratio) >= least, "{theme:?} {name}");
                }
            }
        }
    }
}

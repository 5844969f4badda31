//! The colour palettes of the dashboard's themes, and their mapping to semantic styles.

use ratatui::style::{Color, Modifier, Style};

use super::styles::{BufferStyles, ChartStyles, FrameStyles, Styles, TextStyles, ToneStyles};
use super::{Colors, ThemeName};

/// A theme's styles. The 16-colour palettes are explicit, since the nearest colours would be greys.
pub(super) const fn styles(name: ThemeName, colors: Colors) -> Styles {
    match (name, colors) {
        (ThemeName::Mono, _) | (_, Colors::None) => MONO,
        (ThemeName::HighContrast, _) => Styles {
            screen: WHITE_ON_BLACK,
            ..colored(&HIGH_CONTRAST)
        },
        (ThemeName::ColorBlind, Colors::Sixteen) => colored(&Palette {
            good: Color::Blue,
            bad: Color::Magenta,
            soft: Color::Reset,
            ..SIXTEEN
        }),
        (ThemeName::Light, Colors::Sixteen) => colored(&Palette {
            accent: Color::Blue,
            warn: Color::Magenta,
            cool: Color::Cyan,
            soft: Color::DarkGray,
            ..SIXTEEN
        }),
        (_, Colors::Sixteen) => colored(&SIXTEEN),
        (ThemeName::Terminal, _) => colored(&TERMINAL),
        (ThemeName::Dark, _) => colored(&DARK),
        (ThemeName::Light, _) => colored(&LIGHT),
        (ThemeName::ColorBlind, _) => colored(&COLOR_BLIND),
    }
}

/// The few colours that a theme decides on.
struct Palette {
    accent: Color,
    good: Color,
    warn: Color,
    bad: Color,
    cool: Color,
    soft: Color,
    /// Labels, units, axes.
    quiet: Style,
    /// Lines between panes.
    line: Style,
}

/// The terminal's own 16-colour palette.
const SIXTEEN: Palette = Palette {
    accent: Color::Cyan,
    good: Color::Green,
    warn: Color::Yellow,
    bad: Color::Red,
    cool: Color::Blue,
    soft: Color::Magenta,
    quiet: DIM,
    line: DIM,
};

/// Middle tones, readable on both dark and light backgrounds.
const TERMINAL: Palette = Palette {
    accent: Color::from_u32(0x0026_a6c4),
    good: Color::from_u32(0x0052_a85c),
    warn: Color::from_u32(0x00cf_8a20),
    bad: Color::from_u32(0x00d9_5757),
    cool: Color::from_u32(0x0058_86cd),
    soft: Color::from_u32(0x0085_85b2),
    quiet: DIM,
    line: DIM,
};

/// Bright tones with muted borders, for a dark background.
const DARK: Palette = Palette {
    accent: Color::from_u32(0x005c_cfe6),
    good: Color::from_u32(0x0087_d68d),
    warn: Color::from_u32(0x00f5_bc5c),
    bad: Color::from_u32(0x00ff_7a7a),
    cool: Color::from_u32(0x0072_a0f0),
    soft: Color::from_u32(0x00b5_a0ea),
    quiet: PLAIN.fg(Color::from_u32(0x0091_9bab)),
    line: PLAIN.fg(Color::from_u32(0x0048_5262)),
};

/// Deep tones: each has a contrast of 4.5 to white, as WCAG 2 asks of text.
const LIGHT: Palette = Palette {
    accent: Color::from_u32(0x0000_6d8f),
    good: Color::from_u32(0x001b_7430),
    warn: Color::from_u32(0x009a_5700),
    bad: Color::from_u32(0x00c0_1c28),
    cool: Color::from_u32(0x002a_5db8),
    soft: Color::from_u32(0x0073_48b0),
    quiet: PLAIN.fg(Color::from_u32(0x005f_6874)),
    line: PLAIN.fg(Color::from_u32(0x00b0_b7c0)),
};

/// Nothing is dimmed.
const HIGH_CONTRAST: Palette = Palette {
    accent: Color::from_u32(0x0055_ffff),
    good: Color::from_u32(0x0055_ff55),
    warn: Color::from_u32(0x00ff_ff55),
    bad: Color::from_u32(0x00ff_7070),
    cool: Color::from_u32(0x0087_afff),
    soft: Color::from_u32(0x00ff_87ff),
    quiet: PLAIN,
    line: PLAIN,
};

/// From the Okabe-Ito palette: good and bad are blue and vermilion, never green and red.
const COLOR_BLIND: Palette = Palette {
    accent: Color::from_u32(0x0056_b4e9),
    good: Color::from_u32(0x0056_b4e9),
    warn: Color::from_u32(0x00e6_9f00),
    bad: Color::from_u32(0x00d5_5e00),
    cool: Color::from_u32(0x0000_72b2),
    soft: Color::from_u32(0x00cc_79a7),
    quiet: DIM,
    line: DIM,
};

const WHITE_ON_BLACK: Style = PLAIN.fg(Color::Rgb(255, 255, 255)).bg(Color::Rgb(0, 0, 0));
const PLAIN: Style = Style::new();
const BOLD: Style = Style::new().add_modifier(Modifier::BOLD);
const DIM: Style = Style::new().add_modifier(Modifier::DIM);
const REVERSED: Style = Style::new().add_modifier(Modifier::REVERSED);

const fn colored(palette: &Palette) -> Styles {
    let accent = PLAIN.fg(palette.accent);
    Styles {
        screen: PLAIN,
        text: TextStyles {
            plain: PLAIN,
            dim: palette.quiet,
            strong: BOLD,
            heading: palette.quiet,
            accent,
            subject: BOLD.fg(palette.accent),
            selected: BOLD.fg(palette.accent),
        },
        frame: FrameStyles {
            line: palette.line,
            line_focused: accent,
            title: BOLD,
            title_focused: BOLD.fg(palette.accent),
            value: PLAIN,
        },
        tone: ToneStyles {
            good: PLAIN.fg(palette.good),
            warn: PLAIN.fg(palette.warn),
            bad: BOLD.fg(palette.bad),
        },
        buffer: BufferStyles {
            in_flight: PLAIN.fg(palette.accent),
            ready: PLAIN.fg(palette.cool),
            open: PLAIN.fg(palette.soft),
            retrying: PLAIN.fg(palette.bad),
            free: palette.quiet,
        },
        chart: ChartStyles {
            axis: palette.quiet,
            reading: PLAIN.fg(palette.soft),
            hot: PLAIN.fg(palette.soft),
            fault: PLAIN.fg(palette.bad),
        },
    }
}

const MONO: Styles = Styles {
    screen: PLAIN,
    text: TextStyles {
        plain: PLAIN,
        dim: DIM,
        strong: BOLD,
        heading: DIM,
        accent: BOLD,
        subject: BOLD,
        selected: REVERSED,
    },
    frame: FrameStyles {
        line: DIM,
        line_focused: PLAIN,
        title: BOLD,
        title_focused: REVERSED,
        value: PLAIN,
    },
    tone: ToneStyles {
        good: PLAIN,
        warn: BOLD,
        bad: BOLD,
    },
    buffer: BufferStyles {
        in_flight: PLAIN,
        ready: PLAIN,
        open: PLAIN,
        retrying: PLAIN,
        free: DIM,
    },
    chart: ChartStyles {
        axis: DIM,
        reading: DIM,
        hot: PLAIN,
        fault: PLAIN,
    },
};

//! The dashboard's semantic styles, such as `text.dim` or `tone.bad`. Panes draw with them, and
//! `[styles]` in the configuration file overrides them.

use ratatui::style::{Color, Modifier, Style};

/// All semantic styles of a theme.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Styles {
    /// The default foreground and background of every cell.
    pub(crate) screen: Style,
    /// Text.
    pub text: TextStyles,
    /// Pane borders and titles.
    pub(crate) frame: FrameStyles,
    /// Severity levels.
    pub tone: ToneStyles,
    /// The batch states within `buffer.memory`.
    pub buffer: BufferStyles,
    /// Lanes.
    pub(crate) chart: ChartStyles,
}

/// Text styles.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct TextStyles {
    /// Body text.
    pub plain: Style,
    /// Secondary text: units, labels and past items.
    pub(crate) dim: Style,
    /// An important value or name.
    pub(crate) strong: Style,
    /// Column headings.
    pub(crate) heading: Style,
    /// The product's one accent: keys, current values.
    pub(crate) accent: Style,
    /// The screen's subject: the scenario's name, and the playhead on its timeline.
    pub subject: Style,
    /// The selected line.
    pub(crate) selected: Style,
}

/// Styles of pane borders and titles.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct FrameStyles {
    /// Borders.
    pub line: Style,
    /// The focused pane's border.
    pub(crate) line_focused: Style,
    /// A pane's name.
    pub title: Style,
    /// The focused pane's name.
    pub(crate) title_focused: Style,
    /// A pane's current value.
    pub value: Style,
}

/// Styles of severity levels.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct ToneStyles {
    /// Healthy.
    pub(crate) good: Style,
    /// A warning.
    pub warn: Style,
    /// An error.
    pub bad: Style,
}

/// Styles of the batch states within `buffer.memory`.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct BufferStyles {
    /// Batches on the wire or at the broker.
    pub in_flight: Style,
    /// Batches waiting to be drained.
    pub(crate) ready: Style,
    /// Batches that still accept records.
    pub open: Style,
    /// Batches waiting to be sent again.
    pub retrying: Style,
    /// Free memory.
    pub(crate) free: Style,
}

/// The styles of lanes.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct ChartStyles {
    /// Axes and their labels.
    pub(crate) axis: Style,
    /// A metric as the real client would report it.
    pub(crate) reading: Style,
    /// A partition while it is hot.
    pub(crate) hot: Style,
    /// Faults.
    pub fault: Style,
}

impl Styles {
    /// Every style, under the name that the configuration file has for it.
    pub fn named(&mut self) -> [(&'static str, &mut Style); 25] {
        [
            ("screen", &mut self.screen),
            ("text.plain", &mut self.text.plain),
            ("text.dim", &mut self.text.dim),
            ("text.strong", &mut self.text.strong),
            ("text.heading", &mut self.text.heading),
            ("text.accent", &mut self.text.accent),
            ("text.subject", &mut self.text.subject),
            ("text.selected", &mut self.text.selected),
            ("frame.line", &mut self.frame.line),
            ("frame.line-focused", &mut self.frame.line_focused),
            ("frame.title", &mut self.frame.title),
            ("frame.title-focused", &mut self.frame.title_focused),
            ("frame.value", &mut self.frame.value),
            ("tone.good", &mut self.tone.good),
            ("tone.warn", &mut self.tone.warn),
            ("tone.bad", &mut self.tone.bad),
            ("buffer.in-flight", &mut self.buffer.in_flight),
            ("buffer.ready", &mut self.buffer.ready),
            ("buffer.open", &mut self.buffer.open),
            ("buffer.retrying", &mut self.buffer.retrying),
            ("buffer.free", &mut self.buffer.free),
            ("chart.axis", &mut self.chart.axis),
            ("chart.reading", &mut self.chart.reading),
            ("chart.hot", &mut self.chart.hot),
            ("chart.fault", &mut self.chart.fault),
        ]
    }
}

/// Parses a style such as `bold red` or `black on #ffd75f`; the error is the invalid word.
pub(crate) fn parse_style(text: &str) -> Result<Style, &str> {
    let color = |word| str::parse::<Color>(word).map_err(|_no_color| word);
    let mut style = Style::new();
    let mut words = text.split_whitespace();
    while let Some(word) = words.next() {
        style = match word {
            "bold" => style.add_modifier(Modifier::BOLD),
            "dim" => style.add_modifier(Modifier::DIM),
            "italic" => style.add_modifier(Modifier::ITALIC),
            "underlined" => style.add_modifier(Modifier::UNDERLINED),
            "reversed" => style.add_modifier(Modifier::REVERSED),
            "on" => style.bg(color(words.next().ok_or(word)?)?),
            _ => style.fg(color(word)?),
        };
    }
    Ok(style)
}

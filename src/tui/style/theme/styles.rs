//! Styles by meaning: what panes ask for, and what `[styles]` of the configuration file changes.

use ratatui::style::{Color, Modifier, Style};

/// Styles by meaning.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Styles {
    /// Ink and ground of every cell that has none of its own.
    pub screen: Style,
    /// Running text.
    pub text: TextStyles,
    /// Lines and titles around panes.
    pub frame: FrameStyles,
    /// Judgements.
    pub tone: ToneStyles,
    /// What `buffer.memory` holds.
    pub buffer: BufferStyles,
    /// Charts.
    pub chart: ChartStyles,
}

/// Running text.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct TextStyles {
    /// As the terminal writes.
    pub plain: Style,
    /// Secondary: units, labels, what is not now.
    pub dim: Style,
    /// A figure or name that matters.
    pub strong: Style,
    /// Column headings.
    pub heading: Style,
    /// The product's one accent: keys, current values.
    pub accent: Style,
    /// What the screen is about: a scenario's name, the present on its timeline.
    pub subject: Style,
    /// The selected line.
    pub selected: Style,
}

/// Lines and titles around panes.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct FrameStyles {
    /// Lines.
    pub line: Style,
    /// Lines around the focused pane.
    pub line_focused: Style,
    /// A pane's name.
    pub title: Style,
    /// The focused pane's name.
    pub title_focused: Style,
    /// A pane's current value.
    pub value: Style,
}

/// Judgements.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct ToneStyles {
    /// As it should be.
    pub good: Style,
    /// Trouble ahead.
    pub warn: Style,
    /// Trouble.
    pub bad: Style,
}

/// What `buffer.memory` holds.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct BufferStyles {
    /// Batches on the wire or at the broker.
    pub in_flight: Style,
    /// Batches waiting to be drained.
    pub ready: Style,
    /// Batches that still take records.
    pub open: Style,
    /// Batches waiting to be sent again.
    pub retrying: Style,
    /// Free memory.
    pub free: Style,
}

/// Charts.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct ChartStyles {
    /// Axes and their labels.
    pub axis: Style,
    /// The reading that a real dashboard would show.
    pub reading: Style,
    /// The truth behind it.
    pub truth: Style,
    /// Faults.
    pub fault: Style,
    /// Thresholds.
    pub threshold: Style,
}

impl Styles {
    /// Every style, under the name that the configuration file has for it.
    pub fn named(&mut self) -> [(&'static str, &mut Style); 26] {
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
            ("chart.truth", &mut self.chart.truth),
            ("chart.fault", &mut self.chart.fault),
            ("chart.threshold", &mut self.chart.threshold),
        ]
    }
}

/// Reads a style such as `bold red` or `black on #ffd75f`; the error is the word at fault.
pub fn parse_style(text: &str) -> Result<Style, &str> {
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

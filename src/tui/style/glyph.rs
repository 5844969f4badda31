//! The dashboard's glyphs, in a Unicode and an ASCII set. Panes select a glyph by its meaning, such
//! as a fault or a cut link, never by its shape.

use ratatui::buffer::Buffer;

/// The glyphs of one character set.
#[derive(Debug, PartialEq, Eq)]
pub(crate) struct Glyphs {
    /// Lines between panes, by which neighbours they join: bit 0 up, 1 right, 2 down, 3 left.
    pub(crate) joints: [&'static str; 16],
    /// Bytes of `buffer.memory` on the wire or at the broker.
    pub in_flight: &'static str,
    /// Bytes waiting to be drained.
    pub(crate) ready: &'static str,
    /// Bytes of batches that still accept records.
    pub open: &'static str,
    /// Bytes waiting to be sent again.
    pub retrying: &'static str,
    /// Free bytes.
    pub(crate) free: &'static str,
    /// A cell of a horizontal bar.
    pub(crate) bar: &'static str,
    /// Six levels of a vertical bar.
    pub(crate) levels: [&'static str; 6],
    /// The part of a timeline that has passed.
    pub(crate) passed: &'static str,
    /// The part ahead that was already simulated before a rewind.
    pub known: &'static str,
    /// The part that is still to come.
    pub(crate) ahead: &'static str,
    /// The present on a timeline.
    pub now: &'static str,
    /// A fault, or another command, on a time axis.
    pub fault: &'static str,
    /// A response to the incident on a time axis.
    pub(crate) action: &'static str,
    /// The vertical line through a chart at a fault.
    pub(crate) fault_line: &'static str,
    /// A horizontal threshold in a chart.
    pub(crate) threshold: &'static str,
    /// Horizontal axis.
    pub(crate) axis_x: &'static str,
    /// A step of the playbook on a time axis.
    pub step: &'static str,
    /// A check that passed.
    pub(crate) held: &'static str,
    /// A check that failed.
    pub failed: &'static str,
    /// A check that is undecided.
    pub(crate) pending: &'static str,
    /// A warning or an alert.
    pub alert: &'static str,
    /// The selected line of a list.
    pub(crate) selected: &'static str,
    /// The separator between items on a line.
    pub(crate) dot: &'static str,
    /// At the end of a cut text.
    pub(crate) ellipsis: &'static str,
    /// From one thing to another.
    pub(crate) arrow: &'static str,
    /// From an effect to its cause, on the line below.
    pub(crate) because: &'static str,
    /// There is more above.
    pub(crate) more_above: &'static str,
    /// There is more below.
    pub(crate) more_below: &'static str,
    /// Before a factor: `×4`.
    pub times: &'static str,
    /// A healthy link.
    pub(crate) link_up: &'static str,
    /// A link that drops all packets.
    pub(crate) link_cut: &'static str,
    /// A link that refuses connections.
    pub(crate) link_refusing: &'static str,
    /// A link that is slower than configured.
    pub(crate) link_degraded: &'static str,
    /// The last stable offset.
    pub stable: &'static str,
    /// The high watermark.
    pub(crate) watermark: &'static str,
    /// A missing value.
    pub none: &'static str,
}

/// For terminals that show Unicode.
pub(crate) const UNICODE: Glyphs = Glyphs {
    joints: [
        " ", "╵", "╶", "╰", "╷", "│", "╭", "├", "╴", "╯", "─", "┴", "╮", "┤", "┬", "┼",
    ],
    in_flight: "█",
    ready: "▓",
    open: "▒",
    retrying: "▞",
    free: "·",
    bar: "━",
    levels: ["▁", "▂", "▃", "▄", "▅", "▆"],
    passed: "━",
    known: "┅",
    ahead: "─",
    now: "●",
    fault: "▼",
    action: "●",
    fault_line: "┊",
    threshold: "╌",
    axis_x: "─",
    step: "◆",
    held: "✓",
    failed: "✗",
    pending: "○",
    alert: "▲",
    selected: "▸",
    dot: "·",
    ellipsis: "…",
    arrow: "→",
    because: "←",
    more_above: "↑",
    more_below: "↓",
    times: "×",
    link_up: "━━",
    link_cut: "━╳",
    link_refusing: "━┫",
    link_degraded: "┅┅",
    stable: "▲",
    watermark: "△",
    none: "–",
};

/// For terminals that show only ASCII.
pub(crate) const ASCII: Glyphs = Glyphs {
    joints: [
        " ", "|", "-", "+", "|", "|", "+", "+", "-", "+", "-", "+", "+", "+", "+", "+",
    ],
    in_flight: "#",
    ready: "=",
    open: "-",
    retrying: "%",
    free: ".",
    bar: "=",
    levels: ["_", ".", "-", "~", "=", "#"],
    passed: "=",
    known: "~",
    ahead: "-",
    now: "O",
    fault: "v",
    action: "*",
    fault_line: ":",
    threshold: "-",
    axis_x: "-",
    step: "*",
    held: "+",
    failed: "x",
    pending: "o",
    alert: "!",
    selected: ">",
    dot: "-",
    ellipsis: "~",
    arrow: ">",
    because: "<",
    more_above: "^",
    more_below: "v",
    times: "x",
    link_up: "==",
    link_cut: "=X",
    link_refusing: "=|",
    link_degraded: "--",
    stable: "^",
    watermark: "|",
    none: "-",
};

/// Replaces any remaining non-ASCII character (in titles, keys or scenario text) by an ASCII
/// equivalent, so that a terminal without UTF-8 never gets a byte that it cannot show.
pub(crate) fn asciify(buffer: &mut Buffer) {
    for cell in &mut buffer.content {
        if !cell.symbol().is_ascii() {
            let twin = ascii_equivalent(cell.symbol().chars().next().unwrap_or('?'));
            cell.set_char(twin);
        }
    }
}

/// The closest ASCII equivalent of a character.
fn ascii_equivalent(c: char) -> char {
    match c {
        '·' | '–' | '—' | '‑' | '−' => '-',
        '…' => '~',
        '×' | '✗' => 'x',
        '→' | '▸' | '≥' => '>',
        '←' | '≤' => '<',
        '↑' => '^',
        '↓' => 'v',
        '‘' | '’' => '\'',
        '“' | '”' => '"',
        '█' | '▆' | '▇' => '#',
        '▁'..='▅' => '_',
        '▏' => ':',
        '\u{a0}' => ' ',
        _ => '?',
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use ratatui::layout::Rect;

    #[test]
    fn ascii_fallback_glyphs_are_ascii_and_as_wide_as_the_unicode_ones() {
        let pairs = UNICODE.joints.iter().zip(&ASCII.joints);
        for (unicode, ascii) in pairs.chain(UNICODE.levels.iter().zip(&ASCII.levels)) {
            assert!(ascii.is_ascii());
            assert_eq!(
                crate::tui::style::text::width(unicode),
                crate::tui::style::text::width(ascii)
            );
        }
    }

    #[test]
    fn asciify_replaces_every_non_ascii_character() {
        let mut buffer = Buffer::empty(Rect::new(0, 0, 8, 1));
        buffer.set_string(0, 0, "né → 日", ratatui::style::Style::new());
        asciify(&mut buffer);
        assert!(buffer.content.iter().all(|cell| cell.symbol().is_ascii()));
    }
}

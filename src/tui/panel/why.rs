//! The dashboard's why sheet: causal chains from an observed symptom back to its root cause, and
//! what-ifs that test them.

use ratatui::text::{Line, Span};

use crate::insight::why::{Chain, Link, moments};
use crate::session::replay::offers::Offer;
use crate::sim::time::SimTime;
use crate::tui::style::text;
use crate::tui::style::theme::Theme;

/// The width of an event's number and time, with the gap after them.
const TIME_CELLS: usize = 12;
/// The number of events that get a digit key to seek to them.
const DIGITS_MAX: usize = 9;
/// Cells of the arrow and the gap behind it.
const ARROW_CELLS: usize = 2;

/// All chains as lines of at most `width` cells.
pub fn lines(theme: &Theme, chains: &[Chain], width: u16) -> Vec<Line<'static>> {
    with_offers(theme, chains, &[], width)
}

/// The offers follow the first chain, where a small screen still shows them.
pub(crate) fn with_offers(
    theme: &Theme,
    chains: &[Chain],
    offers: &[Offer],
    width: u16,
) -> Vec<Line<'static>> {
    if chains.is_empty() {
        let words = "Nothing in this pane is blocked, failing or at risk.";
        return vec![Line::from(Span::styled(words, theme.styles.text.plain))];
    }
    let moments = moments(chains);
    let mut lines = Vec::new();
    for (index, chain) in chains.iter().enumerate() {
        if index > 0 {
            lines.push(Line::default());
        }
        for (place, link) in chain.iter().enumerate() {
            lines.extend(link_lines(theme, place, link, &moments, width));
        }
        if index == 0 && !offers.is_empty() {
            lines.push(Line::default());
            lines.extend(offer_lines(theme, offers, width));
        }
    }
    lines
}

/// The what-if offers with their keys, as many per line as fit.
fn offer_lines(theme: &Theme, offers: &[Offer], width: u16) -> Vec<Line<'static>> {
    let mut lines = vec![Line::from(theme.dim("Test it:"))];
    for (key, offer) in ('a'..).zip(offers) {
        let words = match offer {
            Offer::Without(fault) => {
                format!(
                    "replay without `{}` at {:.1} s",
                    fault.line,
                    fault.at.as_seconds()
                )
            }
            Offer::Try(fix) => format!("try {}", fix.label()),
        };
        let mut key = format!("  {key} ");
        for words in text::wrap(&text::visible(&words), width.saturating_sub(4)) {
            let key = std::mem::replace(&mut key, " ".repeat(4));
            let spans = [
                Span::styled(key, theme.styles.text.accent),
                theme.plain(words),
            ];
            let cells: usize = spans.iter().map(Span::width).sum();
            match lines
                .last_mut()
                .filter(|line| line.width() + cells <= width.into())
            {
                Some(line) => line.extend(spans),
                None => lines.push(Line::from(Vec::from(spans))),
            }
        }
    }
    lines
}

/// One link of a chain: its digit key, its time, an arrow if it causes the line above, and its
/// text.
fn link_lines(
    theme: &Theme,
    place: usize,
    link: &Link,
    moments: &[SimTime],
    width: u16,
) -> Vec<Line<'static>> {
    let styles = theme.styles;
    let moment = link.at.map(|at| format!("{:.1} s", at.as_seconds()));
    let moment = format!("{:>8}  ", moment.unwrap_or_default());
    let number = link
        .at
        .and_then(|at| moments.iter().position(|other| *other == at));
    let number = number.filter(|place| *place < DIGITS_MAX);
    let number = number.map_or("  ".to_owned(), |place| format!("{} ", place + 1));
    let arrow = if place == 0 { "" } else { theme.glyphs.because };
    let arrow = format!("{arrow:<ARROW_CELLS$}");
    let style = if place == 0 {
        styles.text.strong
    } else {
        styles.text.plain
    };
    let room = usize::from(width).saturating_sub(TIME_CELLS + ARROW_CELLS);
    let words = text::wrap(&text::visible(&link.text), room as u16);
    let mut lead = [number, moment, arrow];
    let wrapped = words.into_iter().map(|words| {
        let blanks = [2, TIME_CELLS - 2, ARROW_CELLS].map(|cells| " ".repeat(cells));
        let [number, moment, arrow] = std::mem::replace(&mut lead, blanks);
        Line::from(vec![
            Span::styled(number, styles.text.accent),
            Span::styled(moment, styles.text.dim),
            Span::styled(arrow, styles.text.accent),
            Span::styled(words, style),
        ])
    });
    wrapped.collect()
}

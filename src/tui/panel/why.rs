//! The dashboard's why sheet: causal chains from an observed symptom back to its root cause, and
//! what-ifs that test them.

use ratatui::text::{Line, Span};

use crate::experiment::replay::offers::Offer;
use crate::insight::diagnosis::why::{Chain, Link, moments};
use crate::sim::time::SimTime;
use crate::tui::scene::Scene;
use crate::tui::style::clock::RunClock;
use crate::tui::style::text;

/// The width of an event's number and time, with the gap after them.
const TIME_CELLS: usize = 12;
/// The number of events that get a digit key to seek to them.
const DIGITS_MAX: usize = 9;
/// Cells of the arrow and the gap behind it.
const ARROW_CELLS: usize = 2;

/// The offers follow the first chain, where a small screen still shows them.
pub(crate) fn lines(scene: &Scene<'_>, chains: &[Chain], width: u16) -> Vec<Line<'static>> {
    let theme = scene.theme();
    let offers = &scene.model.sheet.offers;
    if chains.is_empty() {
        let text = "Nothing in this pane is blocked, failing or at risk.";
        return vec![Line::from(Span::styled(text, theme.styles.text.plain))];
    }
    let times = moments(chains);
    let mut lines = Vec::new();
    for (index, chain) in chains.iter().enumerate() {
        if index > 0 {
            lines.push(Line::default());
        }
        for (position, link) in chain.iter().enumerate() {
            lines.extend(link_lines(scene, position, link, &times, width));
        }
        if index == 0 && !offers.is_empty() {
            lines.push(Line::default());
            lines.extend(offer_lines(scene, offers, width));
        }
    }
    lines
}

/// The what-if offers with their keys, as many per line as fit.
fn offer_lines(scene: &Scene<'_>, offers: &[Offer], width: u16) -> Vec<Line<'static>> {
    let theme = scene.theme();
    let clock = RunClock::of(scene.session);
    let mut lines = vec![Line::from(theme.dim("Test it:"))];
    for (key, offer) in ('a'..).zip(offers) {
        let text = match offer {
            Offer::Without(it) => {
                format!("replay without `{}` at {}", it.line, clock.tenths(it.at))
            }
            Offer::Try(fix) => format!("try {}", fix.label()),
        };
        let mut key = format!("  {key} ");
        for text in text::wrap(&text::visible(&text), width.saturating_sub(4)) {
            let key = std::mem::replace(&mut key, " ".repeat(4));
            let spans = [
                Span::styled(key, theme.styles.text.accent),
                theme.plain(text),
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
    scene: &Scene<'_>,
    index: usize,
    link: &Link,
    times: &[SimTime],
    width: u16,
) -> Vec<Line<'static>> {
    let theme = scene.theme();
    let clock = RunClock::of(scene.session);
    let styles = theme.styles;
    let time = link.at.map(|at| clock.tenths(at));
    let time = format!("{:>8}  ", time.unwrap_or_default());
    let number = link
        .at
        .and_then(|at| times.iter().position(|other| *other == at));
    let number = number.filter(|index| *index < DIGITS_MAX);
    let number = number.map_or("  ".to_owned(), |index| format!("{} ", index + 1));
    let arrow = if index == 0 { "" } else { theme.glyphs.because };
    let arrow = format!("{arrow:<ARROW_CELLS$}");
    let style = if index == 0 {
        styles.text.strong
    } else {
        styles.text.plain
    };
    let available = usize::from(width).saturating_sub(TIME_CELLS + ARROW_CELLS);
    let rows = text::wrap(&text::visible(&link.text), available as u16);
    let mut lead = [number, time, arrow];
    let wrapped = rows.into_iter().map(|text| {
        let blanks = [2, TIME_CELLS - 2, ARROW_CELLS].map(|cells| " ".repeat(cells));
        let [number, time, arrow] = std::mem::replace(&mut lead, blanks);
        Line::from(vec![
            Span::styled(number, styles.text.accent),
            Span::styled(time, styles.text.dim),
            Span::styled(arrow, styles.text.accent),
            Span::styled(text, style),
        ])
    });
    wrapped.collect()
}

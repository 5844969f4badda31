//! The dashboard's runbook pane: a Markdown runbook's text, with a checkbox before each command and
//! list item.

use ratatui::layout::Rect;
use ratatui::text::{Line, Span};

use crate::rehearsal::Verdict;
use crate::runbook::{Entry, Kind};
use crate::tui::panel::text_pane::TextPane;
use crate::tui::scene::Scene;
use crate::tui::state::checklist::{Checklist, PANE};
use crate::tui::state::panes::RowKey;
use crate::tui::style::text;

/// Deeper lists are not indented further.
const DEPTH_MAX: usize = 4;
/// Cells of a line number and the space after it.
const GUTTER: usize = 4;

pub(super) fn read(scene: &Scene<'_>, area: Rect) -> (TextPane, Vec<RowKey>) {
    let mut lines = Vec::new();
    let mut rows = Vec::new();
    let mut value = String::new();
    let mut first = 0;
    if let Some(checklist) = scene.model.checklist() {
        let next = checklist.next();
        for index in 0..checklist.entries().len() {
            // Without the focus, the pane begins at the text before the next command.
            if next.is_some_and(|it| index == it.saturating_sub(1)) {
                first = lines.len();
            }
            lines.extend(entry(scene, checklist, (index, next), area.width));
            rows.resize(lines.len(), RowKey::Step(index));
        }
        let (done, all) = checklist.progress();
        value = format!("{done} of {all} run");
    }
    if let Some(rehearsal) = scene.session.rehearsal()
        && scene.session.verdict() == Verdict::UnderWay
        && scene.session.maintenance().is_none()
    {
        let left = rehearsal.deadline().since(scene.now()).as_seconds();
        value = format!("{value}, {left:.0} s left");
    }
    if scene.model.panes.is_focused(PANE) {
        first = scene.model.panes[PANE].scroll.into();
    }
    let pane = TextPane::scrolled(scene.theme().dim(value), lines, first, area).unfiltered();
    (pane, rows)
}

/// `  12 ✓ $ kafka-topics.sh …`, wrapped behind the mark.
fn entry(
    scene: &Scene<'_>,
    checklist: &Checklist,
    (index, next): (usize, Option<usize>),
    width: u16,
) -> Vec<Line<'static>> {
    let styles = scene.theme().styles;
    let glyphs = scene.theme().glyphs;
    let entry = &checklist.entries()[index];
    let is_skipped = entry.command().is_some_and(|it| it.skip.is_some());
    let is_step = matches!(entry.kind, Kind::Item(_) | Kind::Command(_));
    let is_done = is_step && checklist.is_done(index);
    let (mark, tone) = match () {
        () if !is_step => (String::new(), styles.text.dim),
        () if is_done => (format!("[{}] ", glyphs.held), styles.tone.good),
        () if checklist.has_failed(index) => (format!("[{}] ", glyphs.failed), styles.tone.bad),
        () if is_skipped => ("[-] ".to_owned(), styles.text.dim),
        () if next == Some(index) => ("[ ] ".to_owned(), styles.text.accent),
        () => ("[ ] ".to_owned(), styles.text.dim),
    };
    let (lead, style) = match entry.kind {
        Kind::Heading(_) => (String::new(), styles.text.strong),
        Kind::Item(Some(number)) => (format!("{number}. "), styles.text.plain),
        Kind::Item(None) | Kind::Text => (String::new(), styles.text.plain),
        Kind::Listing => ("      ".to_owned(), styles.text.dim),
        Kind::Command(_) => ("$ ".to_owned(), styles.text.accent),
    };
    let style = if is_done || is_skipped {
        styles.text.dim
    } else {
        style
    };
    let depth = entry.depth - usize::from(matches!(entry.kind, Kind::Item(_)));
    let indent = " ".repeat(2 * depth.min(DEPTH_MAX));
    let number = if is_step {
        entry.line.to_string()
    } else {
        String::new()
    };
    let gutter = format!("{number:>0$} {indent}", GUTTER - 1);
    let margin = text::width(&gutter) + text::width(&mark) + text::width(&lead);
    let mut head = vec![
        Span::styled(gutter, styles.text.dim),
        Span::styled(mark, tone),
        Span::styled(lead, style),
    ];
    let line = |part| {
        let mut spans = std::mem::replace(&mut head, vec![Span::raw(" ".repeat(margin.into()))]);
        spans.push(Span::styled(part, style));
        Line::from(spans)
    };
    let parts = wrapped(entry, width.saturating_sub(margin).max(1));
    parts.into_iter().map(line).collect()
}

fn wrapped(entry: &Entry, width: u16) -> Vec<String> {
    let lines = entry.text.lines().map(|it| it.replace('\t', "  "));
    lines
        .flat_map(|it| text::fold(&text::visible(&it), width))
        .collect()
}

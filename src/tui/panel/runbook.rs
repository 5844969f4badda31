//! The runbook's text, with a tick before each command and list item.

use ratatui::buffer::Buffer;
use ratatui::layout::Rect;
use ratatui::text::{Line, Span};

use crate::rehearsal::Verdict;
use crate::runbook::{Entry, Kind};
use crate::tui::checklist::{Checklist, PANE};
use crate::tui::listing::Listing;
use crate::tui::model::Extent;
use crate::tui::panel::{Panel, list};
use crate::tui::scene::Scene;
use crate::tui::text;
use crate::tui::view::selection::RowKey;

/// Deeper lists are not indented further.
const DEPTH_MAX: usize = 4;
/// Cells of a line number and the space after it.
const GUTTER: usize = 4;

#[derive(Debug)]
pub(super) struct RunbookPane {
    lines: Vec<Line<'static>>,
    value: Line<'static>,
    first: usize,
}

impl RunbookPane {
    pub(super) fn read(scene: &Scene<'_>, area: Rect) -> (Self, Vec<RowKey>) {
        let (mut lines, mut rows) = (Vec::new(), Vec::new());
        let (mut value, mut first) = (String::new(), 0);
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
        {
            let left = rehearsal.deadline().since(scene.now()).as_seconds();
            value = format!("{value}, {left:.0} s left");
        }
        if scene.model.is_focused(PANE) {
            first = scene.model.scroll[PANE.index()].into();
        }
        let value = Span::styled(value, scene.theme().styles.text.dim).into();
        (
            Self {
                lines,
                value,
                first,
            },
            rows,
        )
    }
}

/// `  12 ✓ $ kafka-topics.sh …`, wrapped behind the mark.
fn entry(
    scene: &Scene<'_>,
    checklist: &Checklist,
    (index, next): (usize, Option<usize>),
    width: u16,
) -> Vec<Line<'static>> {
    let (styles, glyphs) = (scene.theme().styles, scene.theme().glyphs);
    let entry = &checklist.entries()[index];
    let is_skipped = entry.command().is_some_and(|it| it.skip.is_some());
    let is_step = matches!(entry.kind, Kind::Item(_) | Kind::Command(_));
    let is_done = is_step && checklist.is_done(index);
    let (mark, tone) = match () {
        () if !is_step => (String::new(), styles.text.dim),
        () if is_done => (format!("[{}] ", glyphs.held), styles.tone.good),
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

impl Panel for RunbookPane {
    fn value(&self, _room: u16) -> Line<'static> {
        self.value.clone()
    }

    fn listing(&self) -> Listing {
        Listing::None
    }

    fn extent(&self, area: Rect) -> Extent {
        list(self.lines.len(), area.height)
    }

    fn draw(&self, area: Rect, buffer: &mut Buffer) {
        let first = self.first.min(self.extent(area).scroll_max().into());
        for (row, line) in (0..area.height).zip(&self.lines[first..]) {
            text::put_line(buffer, area, row, line);
        }
    }
}

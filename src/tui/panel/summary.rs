//! The dashboard's live summary: as rows in the ledger's slot, or as a few values on the bottom
//! border.

use std::cmp::Reverse;

use ratatui::buffer::Buffer;
use ratatui::layout::Rect;
use ratatui::style::Style;
use ratatui::text::{Line, Span};
use ratatui::widgets::Widget;

use crate::compact::Sort;
use crate::insight::run_summary::RowKind;
use crate::report::summary::Mark;
use crate::report::summary::live::{self, Status, Trace};
use crate::tui::render::layout::right_of;
use crate::tui::render::scene::Scene;
use crate::tui::state::pane::Pane;
use crate::tui::state::steady::{Part, State};
use crate::tui::style::text;
use crate::tui::style::theme::Theme;
use crate::tui::widget::frame::{Title, inside};
use crate::tui::widget::sparkline::Sparkline;

/// The cells of a row's mark and name.
const NAME_CELLS: u16 = 15;
/// The cells of each value on the border. They are fixed, so that no value pushes the next.
const BRIEF_CELLS: u16 = 19;

struct Row<'a> {
    kind: RowKind,
    status: Status,
    trace: Option<Trace<'a>>,
}

/// At most `count` rows, in their usual order. If not all fit, the marked ones are kept.
fn rows<'a>(scene: &Scene<'a>, kinds: impl Iterator<Item = RowKind>, count: u16) -> Vec<Row<'a>> {
    let read = |kind| {
        let (status, trace) = live::row(scene.session, kind);
        let state = State {
            // A value that is not yet known must not be held.
            rank: match status.mark {
                Mark::Ok | Mark::Unknown => 0,
                mark => mark as u8,
            },
            kind: (),
            value: status,
        };
        let status = scene.hold(Part::Summary(kind as usize), state);
        Row {
            kind,
            status,
            trace,
        }
    };
    let mut rows: Vec<_> = kinds.map(read).collect();

    rows.stable_sort_by_key(|it| {
        let mark = Some(it.status.mark).filter(|it| matches!(it, Mark::Cost | Mark::Problem));
        let is_minor = matches!(it.kind, RowKind::Transactions | RowKind::Disks);
        (Reverse(mark), is_minor)
    });
    rows.truncate(count.into());
    rows.stable_sort_by_key(|it| it.kind as usize);
    rows
}

/// A mark's glyph and style, and the style of the text after it.
fn look(theme: &Theme, mark: Mark) -> (&'static str, Style, Style) {
    let glyphs = theme.glyphs;
    let styles = theme.styles;
    match mark {
        Mark::Ok => (glyphs.held, styles.tone.good, styles.text.plain),
        Mark::Unknown => ("?", styles.text.dim, styles.text.dim),
        Mark::Cost => (glyphs.alert, styles.tone.warn, styles.tone.warn),
        Mark::Problem => (glyphs.failed, styles.tone.bad, styles.tone.bad),
    }
}

/// Draws the title and the rows into a slot.
pub(crate) fn draw(scene: &Scene<'_>, outline: Rect, buffer: &mut Buffer) {
    let theme = scene.theme();
    let styles = theme.styles;
    let title = Title {
        theme,
        name: Span::styled("Summary", styles.frame.title).into(),
        value: Line::from(vec![
            Span::styled(Pane::Ledger.digit().to_string(), styles.text.accent),
            theme.dim(format!(" {}", Pane::Ledger.name())),
        ]),
    };
    (&title).render(outline, buffer);

    let area = inside(outline);
    let cells = area.width.saturating_sub(NAME_CELLS) / 3;
    let rows = rows(scene, live::kinds(scene.session), area.height);
    for (line, row) in area.rows().zip(rows) {
        let (glyph, tone, style) = look(theme, row.status.mark);
        text::put(buffer, line, (0, 0), glyph, tone);
        text::put(buffer, line, (2, 0), row.kind.into(), styles.text.strong);

        let line = right_of(line, NAME_CELLS);
        if let Some(trace) = row.trace {
            let sparkline = Sparkline {
                theme,
                values: &levels(scene, trace, cells),
                top: trace.top.into(),
            };
            sparkline.render(line, buffer);
        }

        let line = right_of(line, cells + 1);
        let message = text::visible(&row.status.text);
        let shown = text::clauses_in(&message, line.width).unwrap_or(&row.status.brief);
        text::put(buffer, line, (0, 0), shown, style);
    }
}

/// A trace over the charts' time window.
fn levels(scene: &Scene<'_>, trace: Trace<'_>, cells: u16) -> Vec<Option<f64>> {
    let window = scene.window();
    let ago = |x| scene.now().as_seconds() - window.start_of(x, cells).as_seconds();
    (0..cells)
        .map(|x| trace.curve.ago(ago(x), ago(x + 1)))
        .map(|bucket| Some((trace.level)(trace.curve, bucket?).into()))
        .collect()
}

/// Draws the main values on a border, and returns the cells that they take.
pub(crate) fn draw_brief(scene: &Scene<'_>, border: Rect, buffer: &mut Buffer) -> u16 {
    let kinds = live::kinds(scene.session).filter(|it| *it != RowKind::Buffer);
    let rows = rows(scene, kinds, border.width / BRIEF_CELLS);

    let mut x = 0;
    for row in rows {
        let (glyph, tone, style) = look(scene.theme(), row.status.mark);
        let line = Line::from(vec![
            Span::styled(format!(" {glyph} "), tone),
            Span::styled(format!("{} ", row.status.brief), style),
        ]);
        let cells = line.width() as u16;
        let area = right_of(border, x);
        buffer.set_style(
            Rect {
                width: cells.min(area.width),
                ..area
            },
            Style::reset(),
        );
        text::put_line(buffer, area, 0, &line);
        x += cells.max(BRIEF_CELLS);
    }
    x
}

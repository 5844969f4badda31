//! Draws the dashboard's action menu in the lower left of the body.

use ratatui::buffer::Buffer;
use ratatui::layout::Rect;
use ratatui::text::{Line, Span};
use ratatui::widgets::Widget;

use crate::tui::layout::below;
use crate::tui::panel::highlight;
use crate::tui::scene::Scene;
use crate::tui::state::dialog::Dialog;
use crate::tui::state::dialog::menu::{Choice, Menu};
use crate::tui::style::text;
use crate::tui::widget::frame::{Grid, Title, inside};

/// The width beside other panes; a narrower terminal is filled.
const WIDTH: u16 = 75;
const WIDTH_FILLED_MAX: u16 = 99;
/// The minimum share of the body's height that stays uncovered, in percent.
const UNCOVERED_PERCENT: u16 = 38;

pub(super) fn draw(
    scene: &Scene<'_>,
    dialog: &Dialog,
    menu: &Menu,
    body: Rect,
    buffer: &mut Buffer,
) {
    let width = if body.width <= WIDTH_FILLED_MAX {
        body.width
    } else {
        WIDTH.max(body.width * 2 / 5)
    };
    let theme = scene.theme();
    let (rows, notes) = lines(scene, dialog, menu, width - 4);
    let wanted = (rows.len().max(1) + notes.len() + 2).min(usize::from(u16::MAX)) as u16;
    let height = wanted.min(body.height - body.height * UNCOVERED_PERCENT / 100);
    let outline = Rect {
        width,
        ..below(body, body.height - height)
    };
    text::cut::clear(outline, buffer);
    Grid::new(theme, &[outline], Some(outline)).render(outline, buffer);

    let area = inside(outline);
    let visible = usize::from(area.height).saturating_sub(notes.len()).max(1);
    let hidden = rows.len().saturating_sub(visible);
    let first = dialog.selected.saturating_sub(visible / 2).min(hidden);
    let mut name = Line::from(Span::styled(
        format!("Actions: {}", text::visible(&menu.title)),
        theme.styles.frame.title_focused,
    ));
    for (has_more, arrow) in [
        (first > 0, theme.glyphs.more_above),
        (first < hidden, theme.glyphs.more_below),
    ] {
        name.extend(has_more.then(|| theme.dim(format!(" {arrow}"))));
    }
    if !dialog.search.is_empty() {
        let search = format!(" /{}", text::visible(&dialog.search.text()));
        name.push_span(Span::styled(search, theme.styles.text.accent));
    }
    (&Title {
        name,
        value: Line::default(),
    })
        .render(outline, buffer);

    for (line, (index, row)) in area
        .rows()
        .zip(rows.iter().enumerate().skip(first).take(visible))
    {
        text::put_line_cut(buffer, line, 0, row, theme.glyphs.ellipsis);
        if index == dialog.selected {
            highlight(buffer, theme, line);
        }
    }
    if rows.is_empty() {
        text::put(buffer, area, (0, 0), "no matches", theme.styles.text.dim);
    }
    for (y, note) in (visible as u16..).zip(&notes) {
        text::put_line_cut(buffer, area, y, note, theme.glyphs.ellipsis);
    }
}

/// A row for each entry, and the selected entry's command if its row cuts that off.
pub(super) fn lines(
    scene: &Scene<'_>,
    dialog: &Dialog,
    menu: &Menu,
    width: u16,
) -> (Vec<Line<'static>>, Vec<Line<'static>>) {
    let theme = scene.theme();
    let entries: Vec<_> = menu.matching(&dialog.search).collect();
    let commands = entries
        .iter()
        .filter(|it| matches!(it.choice, Choice::Command(_)));
    let cells = text::widest(commands.map(|it| it.label.as_str()));
    let mut notes = Vec::new();
    let rows = entries.iter().enumerate().map(|(index, entry)| {
        let label = text::visible(&entry.label);
        let Choice::Command(command) = &entry.choice else {
            return Line::from(vec![theme.plain(label), theme.dim(theme.glyphs.ellipsis)]);
        };
        let command = format!(":{}", text::visible(command));
        let row = Line::from(vec![
            theme.plain(format!("{label:0$}", usize::from(cells) + 2)),
            theme.dim(&command),
        ]);
        if index == dialog.selected && row.width() > width.into() {
            notes = text::styled(text::wrap(&command, width), theme.styles.text.accent);
        }
        row
    });
    let rows = rows.collect();
    (rows, notes)
}

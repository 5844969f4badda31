//! Lays out the sweep heat map, either as an interactive screen with a header, cell details and key
//! hints, or as a static poster of all layers.

use ratatui::buffer::Buffer;
use ratatui::layout::Rect;
use ratatui::text::{Line, Span};
use ratatui::widgets::Widget;

use super::tiles::{EXTRA_LINES, Map};
use super::{Cursor, Detail, Layer, Layout, Source, Status, Tile};
use crate::text::number;
use crate::tui::style::text;
use crate::tui::style::theme::Theme;
use crate::tui::widget::frame::{Grid, Title, inside};

const HEADER_LINES: u16 = 2;
/// Below this size there is room only for the selected cell.
const SIZE_MIN: (u16, u16) = (30, 12);
/// The width of a boundary such as `>=12.5MiB?`; other tiles are narrower.
const BOUNDARY_WIDTH: u16 = 10;
const POSTER_WIDTH_MIN: u16 = 64;
/// A poster with more rows has no gaps between them.
const SPACED_ROWS_MAX: usize = 16;

pub(super) fn draw(
    buffer: &mut Buffer,
    source: &dyn Source,
    (cursor, status): (&mut Cursor, &Status),
    theme: &Theme,
) {
    let area = buffer.area;
    let layout = source.layout();
    let detail = source.detail(*cursor);
    if area.width < SIZE_MIN.0 || area.height < SIZE_MIN.1 {
        let tile = source.tile(cursor.cell, cursor.layer);
        for (y, line) in (0..).zip([detail.name.as_str(), &tile.text, "q quit"]) {
            text::put(buffer, area, (0, y), line, theme.styles.text.plain);
        }
        return theme.finish(buffer);
    }
    draw_header(buffer, layout, status, theme);
    let body = area.height - HEADER_LINES - 1;
    let below = (body / 4 + 1).max(4);
    let map = Rect::new(0, HEADER_LINES, area.width, body - below + 1);
    let below = Rect::new(0, map.bottom() - 1, area.width, below);
    Grid::new(theme, &[map, below], Some(map)).render(area, buffer);
    let layer = source.layer(cursor.layer);
    let position = match layout.layers {
        1 => String::new(),
        all => format!("{} of {all}", cursor.layer + 1),
    };
    draw_title(buffer, map, (&layer.name, &position), theme);
    let index = cursor.layer;
    let is_wide = cursor.layer == 0 && layer.scale.is_some();
    let tiles = Map {
        layout,
        layer: &layer,
        theme,
        tile: &|cell| source.tile(cell, index),
        selected: Some(cursor.cell),
        text_width: if is_wide { BOUNDARY_WIDTH } else { 0 },
    };
    tiles.draw(buffer, inside(map), &mut cursor.scroll);
    draw_detail(buffer, below, &detail, theme);
    text::put_line(buffer, area, area.height - 1, &keys(layout, &detail, theme));
    theme.finish(buffer);
}

fn draw_title(buffer: &mut Buffer, pane: Rect, (name, value): (&str, &str), theme: &Theme) {
    let name = text::fit(name, pane.width.saturating_sub(6), theme.glyphs.ellipsis);
    let title = Title {
        name: Span::styled(name, theme.styles.frame.title).into(),
        value: Span::styled(value, theme.styles.text.dim).into(),
    };
    (&title).render(pane, buffer);
}

fn draw_header(buffer: &mut Buffer, layout: &Layout, status: &Status, theme: &Theme) {
    let styles = theme.styles.text;
    let glyphs = theme.glyphs;
    let area = Rect::new(1, 0, buffer.area.width - 2, HEADER_LINES);
    let heading = Line::from(vec![
        Span::styled("kdrill sweep  ", styles.dim),
        Span::styled(layout.name.as_str(), styles.subject),
        Span::styled(format!("  {}", layout.title), styles.plain),
    ]);
    text::put_line_cut(buffer, area, 0, &heading, glyphs.ellipsis);
    let line = match status {
        Status::Done(label) => Line::from(Span::styled(label.as_str(), styles.dim)),
        &Status::Running(done, all) => {
            let label = format!("  {} of {} runs", number::count(done), number::count(all));
            let longest = text::width(&format!("  {0} of {0} runs", number::count(all)));
            let width = u64::from(area.width.saturating_sub(longest));
            let passed = width * done.min(all) / all.max(1);
            Line::from(vec![
                Span::styled(glyphs.passed.repeat(passed as usize), styles.accent),
                Span::styled(glyphs.ahead.repeat((width - passed) as usize), styles.dim),
                Span::styled(label, styles.plain),
            ])
        }
    };
    text::put_line(buffer, area, 1, &line);
}

fn draw_detail(buffer: &mut Buffer, pane: Rect, detail: &Detail, theme: &Theme) {
    let area = inside(pane);
    let styles = theme.styles.text;
    let mut lines = Vec::new();
    for (label, value) in &detail.lines {
        let label = text::fit(label, area.width * 3 / 4, theme.glyphs.ellipsis);
        let indent = if label.is_empty() {
            0
        } else {
            text::width(&label) + 1
        };
        for (nth, part) in text::fold(value, area.width - indent)
            .into_iter()
            .enumerate()
        {
            let label = if nth == 0 { label.as_ref() } else { "" };
            let blanks = " ".repeat((indent - text::width(label)).into());
            let label = Span::styled(format!("{label}{blanks}"), styles.dim);
            lines.push(Line::from(vec![label, Span::styled(part, styles.plain)]));
        }
    }
    let more = match lines.len().saturating_sub(area.height.into()) {
        0 => String::new(),
        hidden => format!("{hidden} more"),
    };
    draw_title(buffer, pane, (&detail.name, &more), theme);
    text::put_lines(buffer, area, &lines);
}

fn keys(layout: &Layout, detail: &Detail, theme: &Theme) -> Line<'static> {
    let mut keys = vec![("arrows", "move".to_owned())];
    if let Some(run) = &detail.opens {
        keys.extend([
            ("enter", format!("open {run}")),
            ("s", "next seed".to_owned()),
        ]);
    }
    keys.extend((layout.layers > 1).then(|| ("tab", "metric".to_owned())));
    keys.push(("q", "quit".to_owned()));
    let spans = keys.into_iter().flat_map(|(key, action)| {
        [
            Span::styled(format!(" {key}"), theme.styles.text.accent),
            Span::styled(format!(" {action} "), theme.styles.text.dim),
        ]
    });
    spans.collect()
}

/// Draws all layers in full, stacked vertically. The caller limits the number of tiles.
pub(crate) fn poster(
    layout: &Layout,
    subtitle: &str,
    layers: &[(Layer, Vec<Tile>)],
    theme: &Theme,
) -> Buffer {
    let texts = layers.iter().flat_map(|(_, tiles)| tiles);
    let text_width = text::widest(texts.map(|it| it.text.as_str()));
    let tiles: Vec<_> = layers
        .iter()
        .map(|(_, it)| move |cell: usize| it[cell].clone())
        .collect();
    let maps = layers.iter().zip(&tiles).map(|((layer, _), tile)| Map {
        layout,
        layer,
        theme,
        tile,
        selected: None,
        text_width,
    });
    let maps: Vec<_> = maps.collect();
    let widths = maps.iter().map(|it| {
        it.full_width()
            .max(text::width(&it.layer.name).min(200) + 2)
    });
    let width = (widths.max().unwrap_or(0) + 4).max(POSTER_WIDTH_MIN);
    let row_height = if layout.rows() <= SPACED_ROWS_MAX {
        2
    } else {
        1
    };
    let height = layout.rows() as u16 * row_height + EXTRA_LINES + 2;
    let pane = |nth: u16| Rect::new(0, HEADER_LINES + nth * (height - 1), width, height);
    let panes: Vec<_> = (0..maps.len() as u16).map(pane).collect();
    let area = Rect::new(
        0,
        0,
        width,
        panes.last().map_or(HEADER_LINES, |it| it.bottom()),
    );
    let mut buffer = Buffer::empty(area);
    draw_header(
        &mut buffer,
        layout,
        &Status::Done(subtitle.to_owned()),
        theme,
    );
    Grid::new(theme, &panes, None).render(area, &mut buffer);
    for (map, &pane) in maps.iter().zip(&panes) {
        draw_title(&mut buffer, pane, (&map.layer.name, ""), theme);
        map.draw(&mut buffer, inside(pane), &mut (0, 0));
    }
    theme.finish(&mut buffer);
    buffer
}

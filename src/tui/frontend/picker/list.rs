//! Draws the scenario picker: the search line, the scenario list by category, and load errors.

use ratatui::buffer::Buffer;
use ratatui::layout::{Position, Rect};
use ratatui::style::Style;
use ratatui::text::{Line, Span};
use ratatui::widgets::{Clear, Widget};

use super::{Activity, Item, PATH, Picker, Section, preview};
use crate::scenario::library::{Reason, heading};
use crate::sim::time::SimTime;
use crate::text::number;
use crate::tui::keys::bindings::Context;
use crate::tui::layout::{self, centered};
use crate::tui::panel::footer::keys_line;
use crate::tui::style::text;
use crate::tui::widget::frame::{Grid, Title, inside};

/// From this width on, the preview is beside the list.
const WIDTH_BESIDE: u16 = 120;
/// The list's share of the width, in percent, when the preview is beside it.
const LIST_PERCENT: u16 = 58;
/// Cells reserved for the level and the duration at the end of a row.
const LENGTH_CELLS: u16 = 10;
/// The column of the names, after the marks for selected and completed.
const NAME_COLUMN: u16 = 4;
/// The column of the titles, unless a name is longer.
const TITLE_COLUMN: u16 = 23;

/// Draws the picker and returns the cursor position.
pub fn draw(buffer: &mut Buffer, picker: &Picker) -> Option<Position> {
    let area = buffer.area;
    let cursor = if layout::is_large_enough(area) {
        Some(draw_whole(buffer, area, picker))
    } else {
        let selected = picker.selected().map(Item::name);
        for (row, item) in (0..area.height).zip(picker.items()) {
            let style = if selected == Some(item.name()) {
                picker.theme.styles.text.selected
            } else {
                Style::new()
            };
            text::put(buffer, area, (0, row), &text::visible(item.name()), style);
        }
        None
    };
    picker.theme.finish(buffer);
    cursor
}

fn draw_whole(buffer: &mut Buffer, area: Rect, picker: &Picker) -> Position {
    let styles = picker.theme.styles;
    let header = Rect {
        x: area.x + 1,
        width: area.width - 2,
        ..area
    };
    let after = text::put(buffer, header, (0, 0), "kdrill", styles.text.subject);
    if let Some(progress) = progress(picker) {
        text::put_right(buffer, header, 0, &progress, styles.text.plain);
    } else {
        let about = "rehearse Kafka producer incidents in simulated time";
        text::put(buffer, header, (after + 2, 0), about, styles.text.plain);
    }
    let prompt = "find ";
    let after = text::put(buffer, header, (0, 1), prompt, styles.text.dim);
    let typed = text::visible(&picker.filter.text()).into_owned();
    text::put(buffer, header, (after, 1), &typed, styles.text.accent);
    if picker.filter.is_empty() {
        let hint = "search by name, description or level, or paste an error message";
        text::put(buffer, header, (after + 1, 1), hint, styles.text.dim);
    }
    let body = Rect {
        y: area.y + 2,
        height: area.height - 3,
        ..area
    };
    let [list, preview] = areas(body);
    Grid::new(&picker.theme, &[list, preview], Some(list)).render(area, buffer);
    draw_list(buffer, list, picker);
    preview::draw(buffer, preview, picker);
    draw_error(buffer, body, picker);
    let mut line = Line::from(Span::raw(" "));
    line.extend(keys_line(
        &picker.theme,
        Context::Picker,
        None,
        area.width - 1,
    ));
    let keys: &[_] = match picker.source().map(|_| picker.source_line) {
        None => &[],
        Some(None) => &[("Tab", "source")],
        Some(Some(_)) => &[("Tab", "back"), ("PgUp PgDn", "scroll")],
    };
    for (key, action) in keys {
        line.push_span(Span::styled(*key, styles.text.accent));
        line.push_span(picker.theme.dim(format!(" {action}  ")));
    }
    text::put_line(buffer, area, area.height - 1, &line);
    let before = text::width(&text::visible(&picker.filter.before_cursor()));
    let x = (header.x + after + before).min(area.right() - 1);
    Position { x, y: area.y + 1 }
}

/// What the user has completed; `None` before the first.
fn progress(picker: &Picker) -> Option<String> {
    let completed = picker.completed.as_ref()?;
    let [lessons, incidents] = completed.tallies(&picker.entries);
    let challenges = completed.challenges;
    (lessons.done + challenges.done + incidents.done > 0).then(|| {
        format!(
            "{lessons} examples finished, {challenges} exercises solved, {incidents} rehearsals won"
        )
    })
}

/// The areas of the list and the preview, side by side or stacked.
fn areas(body: Rect) -> [Rect; 2] {
    if body.width >= WIDTH_BESIDE {
        layout::columns(body, LIST_PERCENT)
    } else {
        layout::rows(body, body.height * 55 / 100)
    }
}

/// One line of the list: a category's heading, or an item.
enum Row<'a> {
    Category(&'a str),
    Item(Item<'a>),
}

fn draw_list(buffer: &mut Buffer, outline: Rect, picker: &Picker) {
    let theme = &picker.theme;
    let items = picker.items();
    let inside = inside(outline);
    let mut rows = Vec::new();
    let mut category = None;
    let selected = picker.selected().map(Item::name);
    let mut chosen_row = 0;
    for &item in &items {
        let heading = match item {
            Item::Scenario(found) => match found.reason {
                Reason::Title => heading(found.entry),
                Reason::Text => "mentioned in",
                Reason::Error | Reason::Symptom => "likely causes",
            },
            Item::Activity(_) => "test yourself",
        };
        if category.replace(heading) != Some(heading) {
            rows.push(Row::Category(heading));
        }
        if selected == Some(item.name()) {
            chosen_row = rows.len();
        }
        rows.push(Row::Item(item));
    }
    let height = usize::from(inside.height);
    let first = (chosen_row + 1).saturating_sub(height);
    for (line, (index, row)) in inside.rows().zip(rows.iter().enumerate().skip(first)) {
        match *row {
            Row::Category(name) => {
                text::put(
                    buffer,
                    line,
                    (0, 0),
                    &text::visible(name),
                    theme.styles.text.dim,
                );
            }
            Row::Item(item) => draw_item(buffer, line, picker, item, index == chosen_row),
        }
    }
    if items.is_empty() {
        text::put(
            buffer,
            inside,
            (0, 0),
            "no matching scenarios",
            theme.styles.text.dim,
        );
    }
    let name = Line::from(Span::styled("Scenarios", theme.styles.frame.title_focused));
    let count = format!(
        "{} level, length   {} of {}",
        theme.glyphs.step,
        items.iter().filter_map(|item| item.scenario()).count(),
        picker.entries.len()
    );
    let value = Line::from(Span::styled(count, theme.styles.text.dim));
    (&Title { name, value }).render(outline, buffer);
}

fn draw_item(buffer: &mut Buffer, line: Rect, picker: &Picker, item: Item<'_>, is_chosen: bool) {
    let styles = picker.theme.styles;
    let glyphs = picker.theme.glyphs;
    let mut style = styles.text.plain;
    if is_chosen {
        text::put(buffer, line, (0, 0), glyphs.selected, styles.text.accent);
        style = styles.text.selected;
    }
    if picker.has_completed(item.name()) {
        text::put(buffer, line, (2, 0), glyphs.held, styles.tone.good);
    }
    let (title, length) = match item {
        Item::Scenario(found) => {
            let entry = found.entry;
            let title = match Section::of(entry) {
                Section::Path(index) => {
                    format!("{}. {}: {}", index + 1, PATH[index].1, entry.title)
                }
                _ => entry.title.clone(),
            };
            let level = glyphs
                .step
                .repeat(entry.level.map_or(0, |level| level as usize + 1));
            let length = number::moment(SimTime::ZERO + entry.duration);
            (title, format!("{level:<3} {length:>5}"))
        }
        Item::Activity(activity) => (activity_title(picker, activity), String::new()),
    };
    let left = Rect {
        width: line.width.saturating_sub(LENGTH_CELLS),
        ..line
    };
    let after = text::put(
        buffer,
        left,
        (NAME_COLUMN, 0),
        &text::visible(item.name()),
        style,
    );
    let start = TITLE_COLUMN.max(after + 1);
    let title = text::visible(&title);
    let title = text::fit(&title, left.width.saturating_sub(start), glyphs.ellipsis);
    text::put(buffer, left, (start, 0), &title, styles.text.dim);
    text::put_right(buffer, line, 0, &length, styles.text.dim);
}

fn activity_title(picker: &Picker, activity: Activity) -> String {
    let tally = picker.completed.as_ref().map(|completed| match activity {
        Activity::Course => format!(": {} solved", completed.challenges),
        Activity::Rehearsal => format!(": {} won", completed.tallies(&picker.entries)[1]),
    });
    format!("{}{}", activity.title(), tally.unwrap_or_default())
}

fn draw_error(buffer: &mut Buffer, body: Rect, picker: &Picker) {
    let Some(error) = &picker.trouble else {
        return;
    };
    let theme = &picker.theme;
    let lines: Vec<&str> = error.lines().collect();
    let height = u16::try_from(lines.len())
        .unwrap_or(u16::MAX)
        .saturating_add(2);
    let outline = centered(body, 90, height);
    Clear.render(outline, buffer);
    Grid::new(theme, &[outline], Some(outline)).render(outline, buffer);
    let name = Line::from(Span::styled("Invalid scenario", theme.styles.frame.title));
    (&Title {
        name,
        value: Line::default(),
    })
        .render(outline, buffer);
    let inside = inside(outline);
    for (row, line) in (0..inside.height).zip(lines) {
        text::put(
            buffer,
            inside,
            (0, row),
            &text::visible(line),
            theme.styles.text.plain,
        );
    }
}

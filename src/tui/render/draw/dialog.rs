//! Draws the dashboard's two dialogs, the producer controls and the action menu, in the lower left
//! of the body, clear of the flow view.

use ratatui::buffer::Buffer;
use ratatui::layout::Rect;
use ratatui::text::{Line, Span};
use ratatui::widgets::Widget;

use crate::tui::panel::highlight;
use crate::tui::render::layout::below;
use crate::tui::render::scene::Scene;
use crate::tui::state::dialog::controls::{self, Control};
use crate::tui::state::dialog::menu::{Choice, Menu};
use crate::tui::state::dialog::{Controls, Dialog, Kind, Mode};
use crate::tui::state::view::action::Action;
use crate::tui::style::text;
use crate::tui::widget::frame::{Grid, Title, inside};

/// The width beside other panes; a narrower terminal is filled.
const WIDTH: u16 = 75;
const WIDTH_FILLED_MAX: u16 = 99;
const NAME_CELLS: u16 = 23;
const NAME_CELLS_MAX: u16 = 40;
const VALUE_CELLS: u16 = 10;
const VALUE_CELLS_MAX: u16 = 21;
/// The minimum share of the body's height that stays uncovered, in percent.
const UNCOVERED_PERCENT: u16 = 38;

struct Content {
    name: String,
    value: Line<'static>,
    rows: Vec<Line<'static>>,
    /// Lines below the rows.
    notes: Vec<Line<'static>>,
}

pub(super) fn draw(scene: &Scene<'_>, body: Rect, buffer: &mut Buffer) {
    let Some(dialog) = scene.model.dialog() else {
        return;
    };
    let width = if body.width <= WIDTH_FILLED_MAX {
        body.width
    } else {
        WIDTH.max(body.width * 2 / 5)
    };
    let theme = scene.theme();
    let content = Content::of(scene, dialog, width - 4);
    let wanted =
        (content.rows.len().max(1) + content.notes.len() + 2).min(usize::from(u16::MAX)) as u16;
    let height = wanted.min(body.height - body.height * UNCOVERED_PERCENT / 100);
    let outline = Rect {
        width,
        ..below(body, body.height - height)
    };
    text::cut::clear(outline, buffer);
    Grid::new(theme, &[outline], Some(outline)).render(outline, buffer);

    let area = inside(outline);
    let visible = usize::from(area.height)
        .saturating_sub(content.notes.len())
        .max(1);
    let hidden = content.rows.len().saturating_sub(visible);
    let first = dialog.selected.saturating_sub(visible / 2).min(hidden);
    let mut name = Line::from(Span::styled(content.name, theme.styles.frame.title_focused));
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
        theme,
        name,
        value: content.value,
    })
        .render(outline, buffer);

    for (line, (index, row)) in area
        .rows()
        .zip(content.rows.iter().enumerate().skip(first).take(visible))
    {
        text::put_line_cut(buffer, line, 0, row, theme.glyphs.ellipsis);
        if index == dialog.selected {
            highlight(buffer, theme, line);
        }
    }
    if content.rows.is_empty() {
        text::put(buffer, area, (0, 0), "no matches", theme.styles.text.dim);
    }
    for (y, note) in (visible as u16..).zip(&content.notes) {
        text::put_line_cut(buffer, area, y, note, theme.glyphs.ellipsis);
    }
}

/// All rows of the open dialog as text.
pub(crate) fn text(scene: &Scene<'_>, width: u16) -> Option<String> {
    let rows = Content::of(scene, scene.model.dialog()?, width).rows;
    Some(rows.iter().map(|row| row.to_string() + "\n").collect())
}

impl Content {
    fn of(scene: &Scene<'_>, dialog: &Dialog, width: u16) -> Self {
        match &dialog.kind {
            Kind::Controls(controls) => Self::controls(scene, dialog, controls, width),
            Kind::Menu(menu) => Self::menu(scene, dialog, menu, width),
        }
    }

    fn menu(scene: &Scene<'_>, dialog: &Dialog, menu: &Menu, width: u16) -> Self {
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
                theme.plain(padded(scene, &label, cells + 2)),
                theme.dim(&command),
            ]);
            if index == dialog.selected && row.width() > width.into() {
                notes = text::styled(text::wrap(&command, width), theme.styles.text.accent);
            }
            row
        });
        Self {
            name: format!("Actions: {}", text::visible(&menu.title)),
            value: Line::default(),
            rows: rows.collect(),
            notes,
        }
    }

    fn controls(scene: &Scene<'_>, dialog: &Dialog, controls: &Controls, width: u16) -> Self {
        let theme = scene.theme();
        let session = scene.session;
        let all = controls::list(session, controls.producer, &dialog.search);
        let name = session.names().producer_name(controls.producer);
        // Cap the name column to leave room for descriptions, but keep names distinguishable.
        let widest = text::widest(all.iter().map(|it| it.name.as_str()));
        let variants = all.iter().flat_map(|it| &it.variants).map(String::as_str);
        let values: Vec<_> = all
            .iter()
            .map(|it| it.scale.shown(&controls.value(it, session)))
            .collect();
        let variants = variants.chain(values.iter().map(String::as_str));
        let value_cells = text::widest(variants).clamp(VALUE_CELLS, VALUE_CELLS_MAX);
        let is_plain = dialog.search.is_empty() && scene.settings(controls.producer).is_some();
        let least = if is_plain { NAME_CELLS } else { NAME_CELLS + 5 };
        let name_cells = widest.min(width.saturating_sub(50).clamp(least, NAME_CELLS_MAX));
        let row = |(index, control): (usize, &Control)| {
            let value = match values[index].as_str() {
                "" => theme.glyphs.none,
                value => value,
            };
            let (left, right) = if index == dialog.selected {
                ("<", ">")
            } else {
                (" ", " ")
            };
            let value = text::fit(value, value_cells, theme.glyphs.ellipsis);
            let value = format!(
                "{left} {:^1$} {right} ",
                text::visible(&value),
                value_cells.into()
            );
            let (style, meaning) = match controls.edited(&control.key) {
                Some(it) => (
                    theme.styles.text.accent,
                    format!("was {}", control.scale.shown(&it.original)),
                ),
                None => (theme.styles.text.strong, control.meaning.clone()),
            };
            let name = padded(scene, &control.name, name_cells) + " ";
            Line::from(vec![
                theme.plain(name),
                Span::styled(value, style),
                theme.dim(text::visible(&meaning)),
            ])
        };
        let tab = |mode, label: &str| {
            if controls.mode == mode {
                Span::styled(format!("[{label}]"), theme.styles.text.subject)
            } else {
                theme.dim(format!(" {label} "))
            }
        };
        Self {
            name: format!("Controls: {}", text::visible(name)),
            value: Line::from(vec![
                tab(Mode::WhatIf, "what if"),
                Span::raw(" "),
                tab(Mode::Apply, "apply now"),
            ]),
            rows: all.iter().enumerate().map(row).collect(),
            notes: notes(scene, controls, all.get(dialog.selected), width),
        }
    }
}

/// Two lines: the error, or else the selected setting's help and the equivalent command.
fn notes(
    scene: &Scene<'_>,
    controls: &Controls,
    selected: Option<&Control>,
    width: u16,
) -> Vec<Line<'static>> {
    let theme = scene.theme();
    let session = scene.session;
    if let Some(error) = &controls.error {
        let undo = scene.model.settings.keymap.label_of(Action::Undo);
        let error = &format!("{error}. No change applies until all are valid; {undo} resets them.");
        let mut lines = text::marked(
            (theme.glyphs.failed, theme.styles.tone.bad),
            error,
            theme.styles.tone.bad,
            width,
        );
        lines.resize(lines.len().clamp(2, 4), Line::default());
        return lines;
    }
    let name = session.names().producer_name(controls.producer);
    let is_settled = scene
        .model
        .view()
        .what_if
        .as_ref()
        .is_some_and(|it| it.replay.is_none());
    let mut replayed = controls
        .edits
        .iter()
        .filter(|_| controls.has_replayed && is_settled);
    let overridden = replayed.find_map(|it| {
        let scale = it.control.scale;
        let now = it.control.value(session, controls.producer);
        let text = format!(
            "{} is {} now: the run has changed it again",
            it.control.name,
            scale.shown(&now)
        );
        (scale.canonical(&now) != it.value).then_some(text)
    });
    let help = match overridden.or_else(|| caveat(scene, controls)) {
        Some(text) => Span::styled(text::visible(&text).into_owned(), theme.styles.tone.warn),
        None if controls.mode == Mode::Apply && !controls.edits.is_empty() => Span::styled(
            "Not applied yet: the panes show the run without these changes.",
            theme.styles.tone.warn,
        ),
        None => {
            let help = selected.map(|it| it.help(session, controls.producer));
            theme.dim(text::visible(&help.unwrap_or_default()))
        }
    };
    let command = match (controls.mode, controls.edits.is_empty()) {
        (Mode::WhatIf, true) => {
            theme.dim("A change replays the run from the start with that value.")
        }
        (Mode::Apply, true) => {
            theme.dim("Change values, then Enter deploys them in the running simulation.")
        }
        (_, false) => {
            let command = controls.command(name, &controls.changes());
            Span::styled(
                format!(":{}", text::visible(&command)),
                theme.styles.text.accent,
            )
        }
    };
    vec![help.into(), command.into()]
}

/// A warning about an edit that cannot help.
fn caveat(scene: &Scene<'_>, controls: &Controls) -> Option<String> {
    let loads = &scene
        .config()
        .producers
        .get(controls.producer.index())?
        .loads;
    let mut edits = controls.edits.iter();
    edits.find_map(|edit| edit.control.caveat(&edit.value, loads))
}

fn padded(scene: &Scene<'_>, label: &str, cells: u16) -> String {
    let label = text::fit(label, cells, scene.theme().glyphs.ellipsis);
    let padding = " ".repeat(cells.saturating_sub(text::width(&label)).into());
    format!("{label}{padding}")
}

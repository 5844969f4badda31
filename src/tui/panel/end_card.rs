//! Draws the dashboard's end card below the panes: how the run ended, the changes to try, and the
//! effects of the one that was tried.

use ratatui::buffer::Buffer;
use ratatui::layout::Rect;
use ratatui::style::Style;
use ratatui::text::{Line, Span};
use ratatui::widgets::Widget;

use super::changes::{self, ROWS_MAX};
use super::highlight;
use crate::experiment::effects;
use crate::tui::layout::right_of;
use crate::tui::scene::Scene;
use crate::tui::state::end_card::{Choice, Comparison, EndCard, Step};
use crate::tui::state::model::Model;
use crate::tui::state::msg::Msg;
use crate::tui::style::text;
use crate::tui::style::theme::Theme;
use crate::tui::widget::frame::{Grid, Title, inside};

/// The width of the borders and their padding.
const AROUND_CELLS: u16 = 4;
const FOLDED_LINES: u16 = 3;
/// The lines that the card leaves for the header, one pane and the footer.
const OTHER_LINES: u16 = 10;

/// The card's height on a screen of this size; 0 if it is closed.
pub(crate) fn height(scene: &Scene<'_>, screen: Rect) -> u16 {
    let Some(card) = scene.model.end_card() else {
        return 0;
    };
    if card.is_folded {
        return FOLDED_LINES;
    }
    let theme = scene.theme();
    let width = screen.width.saturating_sub(AROUND_CELLS);
    // The tallest evidence counts, so that the panes stay still while the selection moves.
    let evidence = (0..card.choices.len()).map(|index| evidence(theme, card, index, width).len());
    let lines = summary(scene, card, width, usize::MAX).len()
        + card.choices.len()
        + evidence.max().unwrap_or(0);
    u16::try_from(lines + 2)
        .unwrap_or(u16::MAX)
        .min(screen.height.saturating_sub(OTHER_LINES))
}

pub(crate) fn draw(scene: &Scene<'_>, outline: Rect, buffer: &mut Buffer) {
    let Some(card) = scene.model.end_card().filter(|_| !outline.is_empty()) else {
        return;
    };
    let theme = scene.theme();
    if card.is_folded {
        return draw_folded(scene, card, outline, buffer);
    }
    let area = inside(outline);
    Grid::new(theme, &[outline], Some(outline)).render(outline, buffer);
    (&title(scene, card, area.width)).render(outline, buffer);
    let room = usize::from(area.height).saturating_sub(card.choices.len());
    let mut lines = summary(scene, card, area.width, room);
    truncate(&mut lines, room, theme);
    let selected = lines.len() + card.selected;
    lines.extend(choices(theme, card, area.width));
    let mut evidence = evidence(theme, card, card.selected, area.width);
    truncate(
        &mut evidence,
        usize::from(area.height).saturating_sub(lines.len()),
        theme,
    );
    lines.extend(evidence);
    for (index, (row, line)) in area.rows().zip(&lines).enumerate() {
        text::put_line_cut(buffer, row, 0, line, theme.glyphs.ellipsis);
        if index == selected {
            highlight(buffer, theme, row);
        }
    }
}

/// The main rows of the timeline, or else the result, above the selected choice.
fn draw_folded(scene: &Scene<'_>, card: &EndCard, outline: Rect, buffer: &mut Buffer) {
    let theme = scene.theme();
    let area = right_of(outline, 1);
    let room = usize::from(FOLDED_LINES - 1);
    let mut lines = super::timeline::lines(scene, &card.timeline, area.width, room);
    if lines.is_empty() {
        lines = summary(scene, card, area.width, room);
    }
    truncate(&mut lines, room, theme);
    lines.resize(room, Line::default());
    lines.push(choices(theme, card, area.width).swap_remove(card.selected));
    for (row, line) in (0..).zip(&lines) {
        text::put_line_cut(buffer, area, row, line, theme.glyphs.ellipsis);
    }
    if let Some(row) = area.rows().nth(room) {
        highlight(buffer, theme, row);
    }
}

pub(super) fn truncate(lines: &mut Vec<Line<'static>>, most: usize, theme: &Theme) {
    if lines.len() > most {
        lines.truncate(most);
        if let Some(last) = lines.last_mut() {
            last.push_span(theme.dim(theme.glyphs.ellipsis));
        }
    }
}

fn title<'a>(scene: &Scene<'a>, card: &EndCard, width: u16) -> Title<'a> {
    let theme = scene.theme();
    let name = match &card.comparison {
        _ if card.is_trying => &card.choices[card.selected].title,
        Some(comparison) => &comparison.label,
        None => &card.headline,
    };

    let name = text::visible(name);
    let name = text::fit(&name, width.saturating_sub(4), theme.glyphs.ellipsis);
    Title {
        name: Span::styled(name.into_owned(), theme.styles.frame.title_focused).into(),
        value: Line::default(),
    }
}

/// The lines above the choices. Its timeline is shortened if they are more than `most`.
fn summary(scene: &Scene<'_>, card: &EndCard, width: u16, most: usize) -> Vec<Line<'static>> {
    let theme = scene.theme();
    if card.is_trying {
        return vec![
            theme
                .dim("Replaying the whole run with this change.")
                .into(),
        ];
    }
    let Some(comparison) = &card.comparison else {
        let paragraph = |it: &String| wrapped(it, theme.styles.text.plain, width);
        let (result, others) = card.text.split_at(card.text.len().min(1));
        let mut lines: Vec<_> = result.iter().flat_map(paragraph).collect();
        let room = most.saturating_sub(lines.len());
        lines.extend(super::timeline::lines(scene, &card.timeline, width, room));
        lines.extend(others.iter().flat_map(paragraph));
        return lines;
    };
    let mut lines = effects(theme, comparison, width);
    let warning = comparison.warning.iter();
    lines.extend(warning.flat_map(|it| wrapped(it, theme.styles.tone.warn, width)));
    lines
}

fn effects(theme: &Theme, comparison: &Comparison, width: u16) -> Vec<Line<'static>> {
    let effects = &comparison.effects;
    let mut lines = changes::lines(theme, effects::chosen(effects, ROWS_MAX), width);
    if let Some(harm) = changes::other_harm(theme, effects, ROWS_MAX) {
        lines.extend(wrapped(&harm, theme.styles.tone.warn, width));
    }
    if lines.is_empty() {
        lines.push(theme.dim("no difference").into());
    }
    lines
}

fn choices(theme: &Theme, card: &EndCard, width: u16) -> Vec<Line<'static>> {
    let tried = card.comparison.as_ref().and_then(|it| it.choice);
    let title = |(index, choice): (usize, &Choice)| {
        let shown = if tried == Some(index) { " (shown)" } else { "" };
        plain_text(&choice.title) + shown
    };
    let titles: Vec<_> = card.choices.iter().enumerate().map(title).collect();
    let column = text::widest(titles.iter().map(String::as_str)).min(width * 3 / 4);
    let line = |(choice, title): (&Choice, &String)| {
        let style = match choice.step {
            Step::Try(_) => theme.styles.text.accent,
            Step::Open(_) | Step::Picker => theme.styles.text.dim,
        };
        let padding = " ".repeat(usize::from(column.saturating_sub(text::width(title))) + 3);
        Line::from(vec![
            theme.plain(format!(" {title}")),
            Span::styled(padding + &text::visible(&choice.detail), style),
        ])
    };
    card.choices.iter().zip(&titles).map(line).collect()
}

fn evidence(theme: &Theme, card: &EndCard, choice: usize, width: u16) -> Vec<Line<'static>> {
    // The table has the figures of the choice that was tried.
    if card
        .comparison
        .as_ref()
        .is_some_and(|it| it.choice == Some(choice))
        && let Step::Try(fix) = &card.choices[choice].step
    {
        let prices = fix.prices();
        return prices
            .flat_map(|it| wrapped(it, theme.styles.text.dim, width))
            .collect();
    }
    let evidence = card.choices[choice].evidence.iter();
    evidence
        .flat_map(|it| wrapped(it, theme.styles.text.dim, width))
        .collect()
}

fn wrapped(paragraph: &str, style: Style, width: u16) -> Vec<Line<'static>> {
    text::styled(text::wrap(&plain_text(paragraph), width), style)
}

/// Without control characters, and without the backticks that captions use for highlighting.
fn plain_text(marked: &str) -> String {
    text::visible(marked).replace('`', "")
}

/// The card's keys, for the footer.
pub(super) fn keys(model: &Model) -> Vec<(String, &'static str)> {
    let step = model
        .end_card()
        .map(|card| &card.choices[card.selected].step);
    let is_trial = matches!(step, Some(Step::Try(_)));
    let bound = |msg: Msg, label| (model.settings.keymap.label_of(&msg), label);
    let mut keys = vec![
        ("Enter".to_owned(), if is_trial { "try" } else { "open" }),
        ("Up Down".to_owned(), "select"),
        ("r".to_owned(), "replay"),
        ("Esc".to_owned(), "look around"),
        bound(Msg::Picker, "scenarios"),
    ];
    if model.end_card().is_some_and(|it| it.comparison.is_some()) {
        keys.insert(2, bound(Msg::Differences, "all"));
    }
    if model.end_card().is_some_and(|it| it.is_folded) {
        keys.insert(0, bound(Msg::EndCard, "whole result"));
    }
    keys.push((model.settings.keymap.label_of(&Msg::Quit), "quit"));
    keys.retain(|(key, _)| !key.is_empty());
    keys
}

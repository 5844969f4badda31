//! Draws the dashboard's overlay box: a scrollable text sheet (help, briefing, why, tool output) or
//! the settings.

use ratatui::buffer::Buffer;
use ratatui::layout::Rect;
use ratatui::text::{Line, Span};
use ratatui::widgets::Widget;

use crate::tui::layout::centered;
use crate::tui::panel::{self, board, card, help, lesson, settings, sheet, why};
use crate::tui::scene::Scene;
use crate::tui::state::model::Layer;
use crate::tui::state::scroll::Extent;
use crate::tui::state::sheet::Sheet;
use crate::tui::style::theme::Theme;
use crate::tui::style::{output, text};
use crate::tui::widget::frame::{Grid, Title, inside};
use crate::tui::widget::wide_lines;

/// The maximum width of prose. Tool output may be as wide as the screen.
const LINE_CELLS: u16 = 80;
/// The width of the box's borders and padding.
const AROUND_CELLS: u16 = 4;

pub(super) struct Overlay {
    title: String,
    lines: Vec<Line<'static>>,
    first: u16,
    /// Cells scrolled out on the left.
    left: u16,
    outline: Rect,
}

impl Overlay {
    /// The open overlay, if any, laid out for `body`.
    pub(super) fn read(scene: &Scene<'_>, body: Rect) -> Option<Self> {
        let model = scene.model;
        let width_max = body.width.saturating_sub(AROUND_CELLS);
        let (title, lines) = match &model.layer {
            Layer::Sheet(sheet) | Layer::Search(sheet) => matching_lines(scene, sheet, width_max),
            Layer::Settings(selected) => (
                "Settings".to_owned(),
                settings::lines(model, *selected, width_max),
            ),
            Layer::None | Layer::Prompt | Layer::Filter | Layer::Leave => return None,
        };
        let widest = lines.iter().map(Line::width).max().unwrap_or(0);
        let width = (widest.min(width_max.into()) as u16).max(LINE_CELLS) + AROUND_CELLS;
        let height = u16::try_from(lines.len() + 2).unwrap_or(u16::MAX);
        Some(Self {
            title,
            lines,
            first: model.sheet.scroll,
            left: model.sheet.left,
            outline: centered(body, width, height),
        })
    }

    /// The total and the visible number of lines.
    pub(super) fn extent(&self) -> Extent {
        panel::list(self.lines.len(), inside(self.outline).height)
    }

    /// The maximum horizontal scroll offset.
    pub(super) fn left_max(&self) -> u16 {
        let widest = self.lines.iter().map(Line::width).max().unwrap_or(0);
        u16::try_from(widest)
            .unwrap_or(u16::MAX)
            .saturating_sub(inside(self.outline).width)
    }

    /// The full text, including lines scrolled out of view.
    pub(super) fn text(&self) -> String {
        self.lines
            .iter()
            .map(|line| line.to_string() + "\n")
            .collect()
    }

    pub(super) fn draw(&self, theme: &Theme, buffer: &mut Buffer) {
        let outline = self.outline;
        let extent = self.extent();
        text::cut::clear(outline, buffer);
        Grid::new(theme, &[outline], Some(outline)).render(outline, buffer);
        let first = self.first.min(extent.scroll_max());
        let more = match extent.scroll_max() {
            0 => String::new(),
            _ => format!(
                "{} to {} of {}",
                first + 1,
                first + extent.visible,
                extent.lines
            ),
        };
        let name = Span::styled(&self.title, theme.styles.frame.title_focused).into();
        let value = Span::styled(more, theme.styles.text.dim).into();
        (&Title { name, value }).render(outline, buffer);
        let left = self.left.min(self.left_max());
        let lines = &self.lines[usize::from(first)..];
        wide_lines::draw(buffer, theme, outline, lines, left);
    }
}

/// A sheet's title, and its lines that match the search.
fn matching_lines(
    scene: &Scene<'_>,
    sheet: &Sheet,
    width_max: u16,
) -> (String, Vec<Line<'static>>) {
    let (title, mut lines) = sheet_lines(scene, sheet, width_max);
    let custom_title = scene.model.sheet.title.as_deref();
    let title = custom_title.map_or(title, |it| text::visible(it).into_owned());
    let search = &scene.model.sheet.search;
    if search.is_empty() {
        return (title, lines);
    }
    // The help searches entries, which have several lines.
    if *sheet != Sheet::Help {
        lines.retain(|line| search.is_found_in(&line.to_string()));
    }
    if lines.is_empty() {
        lines.push(Line::styled("no matches", scene.theme().styles.text.dim));
    }
    (format!("{title} /{}", text::visible(&search.text())), lines)
}

fn sheet_lines(scene: &Scene<'_>, sheet: &Sheet, width_max: u16) -> (String, Vec<Line<'static>>) {
    let theme = scene.theme();
    let width = width_max.min(LINE_CELLS);
    if *sheet == Sheet::Card
        && let Some(pane) = board::read(scene, scene.model.panes.focus, Rect::ZERO)
    {
        let title = format!("Sources: {}", scene.pane_name(scene.model.panes.focus));
        return (title, sheet::paragraphs(theme, &pane.sources(), width));
    }
    match sheet {
        Sheet::Help => (
            "Keys and commands".to_owned(),
            help::lines(scene.model, width),
        ),
        Sheet::Card => (
            format!("Fidelity: {}", scene.pane_name(scene.model.panes.focus)),
            card::lines(scene, width),
        ),
        Sheet::Why(chains) => (
            format!("Why: {}", scene.pane_name(scene.model.panes.focus)),
            why::lines(scene, chains, width),
        ),
        Sheet::Problems(text) => (
            "Could not reload the scenario".to_owned(),
            output_lines(text, width_max),
        ),
        Sheet::Output(text) => ("Output".to_owned(), output_lines(text, width_max)),
        Sheet::Briefing => lesson::page(scene, width)
            .unwrap_or_else(|| ("Briefing".to_owned(), sheet::briefing(scene, width))),
        Sheet::Debrief => ("Debrief".to_owned(), sheet::debrief(scene, width)),
        Sheet::Hint(text) => ("Hint".to_owned(), sheet::paragraphs(theme, text, width)),
    }
}

fn output_lines(text: &str, width: u16) -> Vec<Line<'static>> {
    let rows = output::rows(text, width);
    rows.into_iter().map(Line::from).collect()
}

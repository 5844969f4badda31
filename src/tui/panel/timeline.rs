//! Draws the timeline of a finished run, in the end card and below the panes of a picture.

use ratatui::buffer::Buffer;
use ratatui::layout::Rect;
use ratatui::text::Line;

use crate::report::timeline::{Kind, Timeline};
use crate::tui::layout::right_of;
use crate::tui::scene::Scene;
use crate::tui::style::clock::RunClock;
use crate::tui::style::text;
use crate::tui::style::theme::Charset;

/// On a wider screen, a verdict would be far from its row.
const CELLS_MAX: u16 = 120;
/// The lines of a picture that its timeline leaves to the panes.
const PANE_LINES: u16 = 16;

/// With more than `most` lines, the steps are left out, and the recoveries but for the last.
pub(super) fn lines(
    scene: &Scene<'_>,
    timeline: &Timeline,
    width: u16,
    most: usize,
) -> Vec<Line<'static>> {
    let theme = scene.theme();
    let styles = theme.styles;
    let style = |kind| match kind {
        Kind::Cause => styles.chart.fault,
        Kind::Action => styles.text.accent,
        Kind::Step | Kind::Recovery => styles.text.plain,
    };
    let mut timeline = timeline.clone();
    for row in &mut timeline.rows {
        row.text.retain(|it| it != '`');
    }
    let time = |at| RunClock::of(scene.session).tenths(at);
    let is_ascii = theme.charset == Charset::Ascii;
    let lay_out = |it: &Timeline| it.lines_with(&time, width.min(CELLS_MAX).into(), is_ascii);
    let mut lines = lay_out(&timeline);
    if lines.len() > most {
        let recoveries = timeline.rows.iter().filter(|it| it.kind == Kind::Recovery);
        let last = recoveries.map(|it| it.at).max();
        timeline.rows.retain(|it| match it.kind {
            Kind::Cause | Kind::Action => true,
            Kind::Step => false,
            Kind::Recovery => Some(it.at) == last,
        });
        lines = lay_out(&timeline);
    }
    if lines.len() > most {
        lines.retain(|(kind, _)| *kind != Kind::Recovery);
    }
    let lines = lines.into_iter();
    lines
        .map(|(kind, line)| Line::styled(line, style(kind)))
        .collect()
}

/// The lines below the panes of a picture of this size; none on the dashboard.
pub(in crate::tui) fn band(scene: &Scene<'_>, screen: Rect) -> Vec<Line<'static>> {
    let Some(timeline) = &scene.model.picture else {
        return Vec::new();
    };
    let theme = scene.theme();
    let most = usize::from(screen.height.saturating_sub(PANE_LINES));
    let mut lines = lines(scene, timeline, screen.width.saturating_sub(2), most);
    super::end_card::truncate(&mut lines, most, theme);
    lines
}

pub(in crate::tui) fn draw(scene: &Scene<'_>, lines: &[Line<'_>], area: Rect, buffer: &mut Buffer) {
    for (row, line) in (0..).zip(lines) {
        text::put_line_cut(
            buffer,
            right_of(area, 1),
            row,
            line,
            scene.theme().glyphs.ellipsis,
        );
    }
}

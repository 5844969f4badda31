//! The figures in which two runs differ, for what-ifs, forks and the end card.

use ratatui::text::{Line, Span};

use crate::experiment::effects::{MeasuredChange, Role};
use crate::tui::style::text;
use crate::tui::style::theme::Theme;

pub(super) const ROWS_MAX: usize = 3;

/// The new harm to records that has no row.
pub(super) fn other_harm(theme: &Theme, effects: &[MeasuredChange], rows: usize) -> Option<String> {
    let harms = effects.iter().skip(rows).filter(|it| it.role == Role::Harm);
    let harms: Vec<_> = harms.map(|it| it.text(theme.glyphs.arrow)).collect();
    (!harms.is_empty()).then(|| format!("also {}", harms.join(", ")))
}

/// One aligned line for each effect.
pub(super) fn lines(theme: &Theme, effects: &[MeasuredChange], width: u16) -> Vec<Line<'static>> {
    let arrow = format!(" {} ", theme.glyphs.arrow);
    let [before_cells, after_cells] =
        [0, 1].map(|run| text::widest(effects.iter().map(|it| it.shown[run].as_str())));
    let free = width.saturating_sub(1 + before_cells + text::width(&arrow) + after_cells);
    let label_cells = text::widest(effects.iter().map(|it| it.label.as_str())).min(free);
    let line = |effect: &MeasuredChange| {
        let [before, after] = &effect.shown;
        let label = text::fit(&effect.label, label_cells, theme.glyphs.ellipsis);
        let gap = " ".repeat(
            (label_cells + before_cells)
                .saturating_sub(text::width(&label) + text::width(before))
                .into(),
        );
        let style = if effect.is_adverse {
            theme.styles.tone.warn
        } else {
            theme.styles.text.strong
        };
        Line::from(vec![
            theme.plain(format!("{label} {gap}{before}{arrow}")),
            Span::styled(after.clone(), style),
        ])
    };
    effects.iter().map(line).collect()
}

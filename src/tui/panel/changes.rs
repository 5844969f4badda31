//! The figures in which two runs differ, for what-ifs, forks, the end card and recordings.

use ratatui::text::{Line, Span};

use crate::experiment::effects::{MeasuredChange, Role};
use crate::tui::style::text;
use crate::tui::style::theme::Theme;

pub(super) const ROWS_MAX: usize = 3;
const GAP: &str = "    ";

/// The new harm to records that has no row.
pub(super) fn other_harm(theme: &Theme, effects: &[MeasuredChange], rows: usize) -> Option<String> {
    let harms = effects.iter().skip(rows).filter(|it| it.role == Role::Harm);
    let harms: Vec<_> = harms.map(|it| it.text(theme.glyphs.arrow)).collect();
    (!harms.is_empty()).then(|| format!("also {}", harms.join(", ")))
}

/// As many effects as fit into one line. What is worse is amber, and is left out last.
pub(super) fn inline(theme: &Theme, effects: &[MeasuredChange], width: u16) -> Line<'static> {
    let cells = |it: &&MeasuredChange| text::width(&it.text(theme.glyphs.arrow)) + text::width(GAP);
    let mut shown: Vec<_> = effects.iter().collect();
    while shown.len() > 1 && shown.iter().map(cells).sum::<u16>() > width + text::width(GAP) {
        let gain = shown[1..].iter().rposition(|it| !it.is_adverse);
        shown.remove(gain.map_or(shown.len() - 1, |it| it + 1));
    }

    let spans = |effect: &&MeasuredChange| {
        let [before, after] = &effect.shown;
        let style = if effect.is_adverse {
            theme.styles.tone.warn
        } else {
            theme.styles.text.accent
        };
        [
            theme.plain(format!(
                "{} {before} {} ",
                effect.label.replace('`', ""),
                theme.glyphs.arrow
            )),
            Span::styled(format!("{after}{GAP}"), style),
        ]
    };
    let mut line: Line<'_> = shown.iter().flat_map(spans).collect();
    if let Some(last) = line.spans.last_mut() {
        last.content = last.content.trim_end().to_owned().into();
    }
    line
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

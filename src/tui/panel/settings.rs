//! The dashboard's settings overlay: each display setting with its allowed values, and the selected
//! one's description.

use clap::ValueEnum;
use ratatui::text::{Line, Span};

use crate::tui::state::model::Model;
use crate::tui::state::settings::{Setting, word};

/// All lines of the dialog.
pub fn lines(model: &Model, selected: Setting, width: u16) -> Vec<Line<'static>> {
    let styles = model.theme.styles.text;
    let mut lines = Vec::new();
    for &setting in Setting::value_variants() {
        let (mark, style) = if setting == selected {
            (model.theme.glyphs.selected, styles.selected)
        } else {
            (" ", styles.plain)
        };
        let mut line = Line::from(Span::styled(
            format!("{mark} {:<16}", word(&setting)),
            style,
        ));
        let now = model.settings.get(setting);
        line.extend(setting.values().into_iter().map(|value| {
            if value == now {
                Span::styled(format!(" [{value}]"), styles.strong)
            } else {
                Span::styled(format!(" {value}"), styles.dim)
            }
        }));
        if usize::from(width) < line.width() {
            // Not all values fit, so show only the current one.
            line.spans.truncate(1);
            line.push_span(Span::styled(format!(" [{now}]"), styles.strong));
        }
        lines.push(line);
    }
    let more = "Edit keys, presets and styles in config.toml: kdrill config init";
    lines.extend([
        Line::default(),
        Line::from(selected.help()),
        Line::styled(more, styles.dim),
    ]);
    lines
}

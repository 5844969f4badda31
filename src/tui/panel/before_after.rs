//! The before-and-after table of what-ifs, reloads, the end card and recordings.
//!
//! ```text
//! unsent 180,096 → 0        before ░░░░░░░░░░░░ after
//! late    60,541 → 247,271  before ░░░          after ▆▆▆▆▆▆▆▆▆▆▆▆
//! ```

use ratatui::text::{Line, Span};

use crate::experiment::effects::{MeasuredChange, Role};
use crate::tui::style::text;
use crate::tui::style::theme::{Charset, Theme};

pub(super) const ROWS_MAX: usize = 3;
const GAP: &str = "    ";
const BAR_CELLS_MAX: u16 = 24;
/// Narrower bars are left out.
const BAR_CELLS_MIN: u16 = 4;
const BAR_NAMES: [&str; 2] = ["  before ", " after "];
/// Bars get their names from this many free cells on.
const NAMED_CELLS_MIN: u16 = 28;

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

/// One aligned line for each effect. Its two bars have one scale.
pub(super) fn lines(theme: &Theme, effects: &[MeasuredChange], width: u16) -> Vec<Line<'static>> {
    let arrow = format!(" {} ", theme.glyphs.arrow);
    let [before_cells, after_cells] =
        [0, 1].map(|run| text::widest(effects.iter().map(|it| it.shown[run].as_str())));
    let free = width.saturating_sub(1 + before_cells + text::width(&arrow) + after_cells);
    let label_cells = text::widest(effects.iter().map(|it| it.label.as_str())).min(free);
    let free = free - label_cells;
    let names = if free < NAMED_CELLS_MIN {
        [" "; 2]
    } else {
        BAR_NAMES
    };
    let bar_cells = free.saturating_sub(text::width(&names.concat())) / 2;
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
        let mut line = Line::from(vec![
            theme.plain(format!("{label} {gap}{before}{arrow}")),
            Span::styled(format!("{after:<0$}", after_cells.into()), style),
        ]);
        if let ([Some(old), Some(new)], BAR_CELLS_MIN..) = (effect.amounts, bar_cells) {
            let bars = bars(
                theme,
                [old, new],
                effect.is_adverse,
                bar_cells.min(BAR_CELLS_MAX),
            );
            for (name, bar) in names.into_iter().zip(bars) {
                line.extend([theme.dim(name), bar]);
            }
        }
        line
    };
    effects.iter().map(line).collect()
}

fn bars(theme: &Theme, amounts: [f64; 2], is_worse: bool, cells: u16) -> [Span<'static>; 2] {
    let glyphs = match theme.charset {
        Charset::Unicode => ["░", "▆"],
        Charset::Ascii => ["-", "#"],
    };
    let [before, after] = [0, 1].map(|run| {
        // The cast turns the NaN of two zeros into 0.
        let share = amounts[run] / amounts[0].abs().max(amounts[1].abs());
        glyphs[run].repeat((share * f64::from(cells)).ceil() as usize)
    });
    let style = if is_worse {
        theme.styles.tone.warn
    } else {
        theme.styles.text.accent
    };
    [
        theme.plain(format!("{before:<0$}", cells.into())),
        Span::styled(after, style),
    ]
}

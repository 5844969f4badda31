//! Draws the summary as lines of 80 columns.

use anstyle::AnsiColor;

use super::sparkline::CELLS;
use super::{Mark, Row, SummaryTable};
use crate::insight::run_summary::RowKind;
use crate::report::text::COLUMNS;
use crate::report::timeline::Kind;
use crate::sim::time::SimTime;
use crate::text::strings::{append, escaped};
use crate::text::wrap;

const NAME_COLUMNS: usize = 13;
const SPARKLINE_START: usize = 4 + NAME_COLUMNS;
const TEXT_START: usize = SPARKLINE_START + CELLS + 2;

#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct Style {
    pub(crate) is_ascii: bool,
    pub(crate) has_colour: bool,
}

impl Mark {
    pub(crate) const fn symbol(self, style: Style) -> char {
        let symbols = if style.is_ascii {
            ['+', '!', '?', 'x']
        } else {
            ['✓', '▲', '?', '✗']
        };
        symbols[self as usize]
    }

    const fn colour(self) -> AnsiColor {
        match self {
            Self::Ok => AnsiColor::Green,
            Self::Cost => AnsiColor::Yellow,
            Self::Unknown => AnsiColor::Cyan,
            Self::Problem => AnsiColor::Red,
        }
    }
}

impl SummaryTable {
    pub(crate) fn text(&self, style: Style) -> String {
        self.draw(COLUMNS, style, |_| usize::MAX)
    }

    /// The table for a report of one screen. Only a row with a problem has a second line.
    pub(crate) fn brief_text(&self, style: Style) -> String {
        let lines_max = |row: &Row| {
            if row.mark == Some(Mark::Problem) {
                2
            } else {
                1
            }
        };
        self.draw(COLUMNS, style, lines_max)
    }

    /// The table for a debrief: the delivery, and the rows that are not fine.
    pub(in crate::report) fn debrief_text(&self, columns: usize) -> String {
        let mut table = self.clone();
        table.rows.retain(is_in_debrief);
        table.draw(columns, Style::default(), |_| usize::MAX)
    }

    /// The same without the axis and the sparklines.
    pub(in crate::report) fn figures_text(&self, columns: usize) -> String {
        let mut text = String::new();
        for row in self.rows.iter().filter(|it| is_in_debrief(it)) {
            let mark = row.mark.map_or(' ', |it| it.symbol(Style::default()));
            let mut head = format!("  {mark} {}", <&str>::from(row.kind));
            for line in lines(&row.clauses, columns - SPARKLINE_START) {
                append(&mut text, format_args!("{head:SPARKLINE_START$}{line}\n"));
                head.clear();
            }
        }
        text
    }

    fn draw(&self, columns: usize, style: Style, lines_max: fn(&Row) -> usize) -> String {
        let bars = if style.is_ascii {
            ['_', '.', ':', '-', '=', '+', '*', '#']
        } else {
            ['▁', '▂', '▃', '▄', '▅', '▆', '▇', '█']
        };
        let mut text = self.axis(style);
        for row in &self.rows {
            let name: &str = row.kind.into();
            let mark = row.mark.map_or(' ', |it| it.symbol(style));
            let paint = match row.mark {
                Some(mark) if style.has_colour => mark.colour().on_default(),
                _ => anstyle::Style::new(),
            };
            let heights = row.sparkline.iter().flat_map(|it| it.0);
            let sparkline: String = heights.map(|it| bars[usize::from(it)]).collect();

            let mut head = format!(
                "  {paint}{mark}{paint:#} {name:NAME_COLUMNS$}{paint}{sparkline:CELLS$}{paint:#}  "
            );
            let lines = lines(&row.clauses, columns - TEXT_START);
            for line in lines.iter().take(lines_max(row)) {
                append(&mut text, format_args!("{head:TEXT_START$}{line}\n"));
                head.clear();
            }
        }
        text
    }

    /// The start and the end of the run on both sides of a marker for each fault and action.
    fn axis(&self, style: Style) -> String {
        let mut cells = [' '; CELLS];
        let faults = self.faults.iter().filter(|it| !self.actions.contains(it));
        let actions = self.actions.iter().map(|it| (it, Kind::Action));
        for (at, kind) in actions.chain(faults.map(|it| (it, Kind::Cause))) {
            let cell = (CELLS as f64 * at.as_seconds() / self.end.as_seconds()) as usize;
            cells[cell.min(CELLS - 1)] = kind.symbol(style.is_ascii);
        }
        format!(
            "{:>SPARKLINE_START$}{} {}\n",
            self.clock.short_time(SimTime::ZERO) + " ",
            String::from_iter(cells),
            self.clock.short_time(self.end)
        )
    }
}

fn is_in_debrief(row: &Row) -> bool {
    row.kind == RowKind::Delivery || row.mark > Some(Mark::Ok)
}

/// Breaks lines between clauses, and within a clause only if it is too long for a line.
fn lines(clauses: &[String], columns: usize) -> Vec<String> {
    let width = textwrap::core::display_width;
    let mut lines: Vec<String> = Vec::new();
    for clause in clauses.iter().map(|it| escaped(it)) {
        match lines.last_mut() {
            Some(line) if width(line) + 2 + width(&clause) <= columns => {
                append(line, format_args!("; {clause}"));
            }
            _ => {
                let wrapped = wrap::lines(&wrap::bind_units(&clause), columns);
                lines.extend(wrapped.iter().map(|it| wrap::unbind_units(it)));
            }
        }
    }
    lines
}

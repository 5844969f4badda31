//! Lays a timeline out as lines, or as sentences.

use textwrap::core::display_width;

use super::{Kind, Row, Timeline};
use crate::sim::time::SimTime;
use crate::text::wrap;

/// The blanks between the text of a row and its verdict, at least.
const GAP: usize = 2;
/// A text is not wrapped to fewer columns than this.
const COLUMNS_MIN: usize = 20;

impl Kind {
    pub(in crate::report) const fn symbol(self, is_ascii: bool) -> char {
        match (self, is_ascii) {
            (Self::Cause, false) => '▼',
            (Self::Cause, true) => 'v',
            (Self::Action, false) => '●',
            (Self::Action, true) => '*',
            (Self::Step | Self::Recovery, _) => ' ',
        }
    }
}

impl Row {
    /// Its text, after its note.
    fn labelled(&self) -> String {
        let note = self.note.as_ref().map(|it| format!("{it}: "));
        self.numbered(&(note.unwrap_or_default() + &self.text))
    }

    /// The row without its time, for a demo. A command is marked as code.
    pub(crate) fn caption(&self, is_ascii: bool) -> String {
        let mut row = self.clone();
        if self.is_command {
            row.text = format!("`{}`", self.text.replace('`', "'"));
        }
        let verdict = self.verdict.as_ref().map(|it| format!(" ({it})"));
        let symbol = self.kind.symbol(is_ascii);
        format!(
            "{symbol} {}{}",
            row.labelled() + self.sequel,
            verdict.unwrap_or_default()
        )
    }

    pub(super) fn numbered(&self, label: &str) -> String {
        let number = self.number.map(|it| format!("{it}. "));
        number.unwrap_or_default() + label
    }
}

impl Timeline {
    /// Each row with its time and its symbol, and with its verdict at the right edge.
    pub(crate) fn lines(&self, columns: usize, is_ascii: bool) -> Vec<(Kind, String)> {
        self.lines_with(&|at| self.clock.at(at), columns, is_ascii)
    }

    /// The same with another format of the times.
    pub(crate) fn lines_with(
        &self,
        time: &dyn Fn(SimTime) -> String,
        columns: usize,
        is_ascii: bool,
    ) -> Vec<(Kind, String)> {
        let times: Vec<_> = self.rows.iter().map(|it| time(it.at)).collect();
        let width = times.iter().map(String::len).max().unwrap_or(0);
        let room = columns.saturating_sub(width + 3).max(COLUMNS_MIN);

        let mut all = Vec::new();
        for (row, time) in self.rows.iter().zip(times) {
            let mut lines = wrap::lines(&wrap::bind_units(&row.labelled()), room);
            if let Some(verdict) = &row.verdict {
                let fits =
                    |it: &mut String| display_width(it) + GAP + display_width(verdict) <= room;
                let text = lines.pop_if(fits).unwrap_or_default();
                let rest = room - display_width(&text);
                lines.extend(
                    wrap::lines(verdict, rest)
                        .iter()
                        .map(|it| format!("{text}{it:>rest$}")),
                );
            }
            let mut head = format!("{time:>width$} {}", row.kind.symbol(is_ascii));
            for line in lines {
                let head = std::mem::take(&mut head);
                all.push((
                    row.kind,
                    format!("{head:0$} {1}", width + 2, wrap::unbind_units(&line)),
                ));
            }
        }
        all
    }

    /// Some rows as one paragraph; `None` without any.
    pub(in crate::report) fn sentences(&self, rows: &[Row]) -> Option<String> {
        let sentence = |row: &Row| {
            let time = self.clock.at(row.at);
            let verdict = row.verdict.as_ref().map(|it| format!(" ({it})"));
            let verdict = verdict.unwrap_or_default();
            if row.is_command {
                format!("`{}` at {time}{verdict}.", row.text)
            } else {
                format!("At {time}, {}{verdict}.", row.text)
            }
        };
        let sentences: Vec<_> = rows.iter().map(sentence).collect();
        (!sentences.is_empty()).then(|| sentences.join(" "))
    }
}

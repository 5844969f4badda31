//! The totals of the dashboard's ledger pane: the bar of outcomes, and counts in aligned columns.
//!
//! ```text
//! ██████████████████████████████████████████████████████████████████✗
//! ✗ acknowledged but lost 144   █ acknowledged 20,192   ▒ pending   5
//! ```

use ratatui::buffer::Buffer;
use ratatui::layout::Rect;
use ratatui::text::Span;

use super::Ledger;
use crate::compact::Sort;
use crate::tui::layout::{LEDGER_LINES, below, right_of};
use crate::tui::style::text;
use crate::tui::widget::bar::{Part, stacked};

/// Cells between two columns.
const GAP: u16 = 3;
/// The least width of a bar that shares its line with the counts.
const BAR_CELLS_MIN: u16 = 10;
/// The glyph of a count that overlaps the outcomes, and so is no part of the bar.
const NO_PART: &str = " ";

struct Count {
    name: &'static str,
    part: Part,
    /// The value as it is shown.
    value: Span<'static>,
    rank: Rank,
}

/// The order of the counts. Those from `Total` on are left out if they do not fit.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Rank {
    Harm,
    Traffic,
    Total,
    Zero,
    Rare,
}

impl Count {
    fn cells(&self) -> u16 {
        2 + text::width(self.name) + 1 + text::width(&self.value.content)
    }
}

/// The width of each column, for as many columns as fit.
fn columns(counts: &[Count], width: u16) -> Vec<u16> {
    let widths = |number: usize| -> Vec<u16> {
        let widest = |column| {
            counts
                .iter()
                .skip(column)
                .step_by(number)
                .map(Count::cells)
                .max()
                .unwrap_or(0)
        };
        (0..number).map(widest).collect()
    };
    (2..=counts.len())
        .rev()
        .map(widths)
        .find(|it| total(it) <= width)
        .unwrap_or_else(|| vec![width])
}

fn total(columns: &[u16]) -> u16 {
    columns.iter().map(|it| it + GAP).sum::<u16>() - GAP
}

impl Ledger<'_> {
    /// In the order of the bar.
    fn counts(&self) -> Vec<Count> {
        use Rank::{Rare, Traffic};
        let tally = &self.total.tally;
        let glyphs = self.theme.glyphs;
        let tone = self.theme.styles.tone;
        let plain = self.theme.styles.text.plain;
        let traffic = |name, value, glyph, style, rank| Count {
            name,
            part: Part {
                value,
                glyph,
                style,
            },
            value: self.count_span(value, plain),
            rank,
        };
        let harm = |name, value, glyph| Count {
            name,
            part: Part {
                value,
                glyph,
                style: tone.bad,
            },
            value: self.count_span(value, tone.bad),
            rank: if value > 0 { Rank::Harm } else { Rank::Zero },
        };
        let of_client = |name, value, glyph, of_zero| Count {
            name,
            part: Part {
                value,
                glyph,
                style: tone.warn,
            },
            value: self.client_count_span(value, tone.warn, self.has_real_clients),
            rank: if value > 0 { Rank::Harm } else { of_zero },
        };
        let mut acknowledged = traffic(
            "acknowledged",
            tally.acknowledged(),
            glyphs.in_flight,
            tone.good,
            Traffic,
        );
        acknowledged.part.value = tally.acknowledged().saturating_sub(tally.acknowledged_lost);
        vec![
            acknowledged,
            harm(
                "acknowledged but lost",
                tally.acknowledged_lost,
                glyphs.failed,
            ),
            harm("duplicated", tally.duplicated, NO_PART),
            harm("reordered", tally.reordered, NO_PART),
            traffic("pending", self.total.under_way, glyphs.open, plain, Traffic),
            of_client("failed", tally.failed(), glyphs.retrying, Rank::Zero),
            of_client("failed but written", tally.failed_present, NO_PART, Rare),
            of_client("abandoned on exit", tally.abandoned(), glyphs.step, Rare),
            of_client("refused", tally.refused, glyphs.ready, Rare),
            of_client("unsent", self.unsent, glyphs.free, Rare),
            traffic("sent", self.total.sent, NO_PART, plain, Rank::Total),
        ]
    }

    /// The lines of the bar and of the counts that a low pane shows.
    pub(super) fn totals_height(&self, width: u16) -> u16 {
        let counts = fitting(self.counts(), width, LEDGER_LINES);
        1 + counts.len().div_ceil(columns(&counts, width).len()) as u16
    }

    pub(super) fn draw_totals(&self, area: Rect, buffer: &mut Buffer) {
        let mut counts = self.counts();
        let parts = counts
            .iter()
            .map(|it| it.part)
            .filter(|it| it.glyph != NO_PART && it.value > 0)
            .collect();
        if area.height >= LEDGER_LINES {
            counts.stable_sort_by_key(|it| it.rank);
            self.draw_bar(parts, area, buffer);
            return self.draw_counts(&counts, &[area.width], below(area, 1), buffer);
        }
        if area.height == 1 {
            let counts = fitting(counts, area.width - area.width / 5, 1);
            let columns = columns(&counts, area.width);
            let bar = right_of(area, total(&columns) + GAP);
            if bar.width >= BAR_CELLS_MIN {
                self.draw_bar(parts, bar, buffer);
            }
            return self.draw_counts(&counts, &columns, area, buffer);
        }
        let table = below(area, 1);
        let counts = fitting(counts, table.width, table.height);
        self.draw_bar(parts, area, buffer);
        self.draw_counts(&counts, &columns(&counts, table.width), table, buffer);
    }

    /// Harm gets a cell, however rare it is.
    fn draw_bar(&self, mut parts: Vec<Part>, area: Rect, buffer: &mut Buffer) {
        let sum = |parts: &[Part]| parts.iter().map(|it| it.value).sum::<u64>();
        let cells = u64::from(area.width)
            .saturating_sub(parts.len() as u64)
            .max(1);
        let least = sum(&parts).div_ceil(cells);
        let styles = self.theme.styles;
        for part in parts
            .iter_mut()
            .filter(|it| it.glyph != self.theme.glyphs.open)
        {
            part.value = part.value.max(least);
        }
        let rest = Part {
            value: 0,
            glyph: self.theme.glyphs.ahead,
            style: styles.text.dim,
        };
        text::put_line(
            buffer,
            area,
            0,
            &stacked(&parts, sum(&parts), rest, area.width),
        );
    }

    fn draw_counts(&self, counts: &[Count], columns: &[u16], area: Rect, buffer: &mut Buffer) {
        let dim = self.theme.styles.text.dim;
        for (mut line, row) in area.rows().zip(counts.chunks(columns.len())) {
            for (count, &width) in row.iter().zip(columns) {
                let cell = Rect { width, ..line };
                let Part {
                    value,
                    glyph,
                    style,
                } = count.part;
                if value > 0 {
                    text::put(buffer, cell, (0, 0), glyph, style);
                }
                text::put(
                    buffer,
                    cell,
                    (2, 0),
                    count.name,
                    if count.rank == Rank::Harm { style } else { dim },
                );
                text::put_right(buffer, cell, 0, &count.value.content, count.value.style);
                line = right_of(line, width + GAP);
            }
        }
    }
}

/// The counts in display order, less the unimportant ones that do not fit.
fn fitting(mut counts: Vec<Count>, width: u16, height: u16) -> Vec<Count> {
    counts.retain(|it| it.rank < Rank::Rare);
    counts.stable_sort_by_key(|it| it.rank);
    while counts.last().is_some_and(|it| it.rank >= Rank::Total)
        && columns(&counts, width).len() * usize::from(height) < counts.len()
    {
        counts.pop();
    }
    counts
}

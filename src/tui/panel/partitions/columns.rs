//! Chooses the columns of the dashboard's per-partition load table, and their widths, for a given
//! pane width.

use crate::tui::widget::table::{Column, total_cells};

/// The index of the queued bytes among a row's cells.
pub(super) const QUEUED: usize = 5;
/// The width of the queued bytes, with and without a blank before the unit.
const QUEUED_CELLS: u16 = 10;
const QUEUED_CELLS_MIN: u16 = 8;
/// The minimum width of a partition's name.
pub(super) const NAME_CELLS_MIN: u16 = 9;
/// From this width on, each row has a history.
const HISTORY_WIDTH_MIN: u16 = 72;
/// From this width on, it has totals and offsets instead; and from this one, both.
const OFFSETS_WIDTH_MIN: u16 = 110;
const BOTH_WIDTH_MIN: u16 = 150;

pub(super) const fn has_totals(width: u16) -> bool {
    width >= OFFSETS_WIDTH_MIN
}

/// The columns that fit into `width`, each with the index of its cell.
pub(super) fn columns(width: u16, name: u16, has_readers: bool) -> Vec<(usize, Column)> {
    const BYTES: usize = 4;
    const ISR: usize = 2;
    let mut columns = vec![
        (0, Column::words("partition", name)),
        (1, Column::numbers("ldr", 4)),
        (ISR, Column::numbers("ISR", 3)),
        (3, Column::numbers("records/s", 9)),
        (BYTES, Column::numbers("bytes/s", 10)),
        (QUEUED, Column::numbers("queued", QUEUED_CELLS)),
    ];
    if has_readers {
        columns.push((6, Column::numbers("lag", 7)));
    }
    if has_totals(width) {
        columns.extend([
            (7, Column::numbers("records", 13)),
            (8, Column::numbers("end offset", 13)),
            (9, Column::numbers("high watermark", 14)),
            (10, Column::numbers("batches", 8)),
        ]);
    }
    let dispensable: &[usize] = match width {
        _ if has_readers => &[BYTES, ISR, QUEUED],
        ..37 => &[BYTES, ISR],
        _ => &[BYTES],
    };
    let total = |columns: &[(usize, Column)]| {
        let all: Vec<Column> = columns.iter().map(|(_, column)| *column).collect();
        total_cells(&all)
    };
    for dispensable in dispensable {
        if total(&columns) > width {
            columns.retain(|(index, _)| index != dispensable);
        }
    }
    let over = total(&columns).saturating_sub(width);
    if let Some((_, queued)) = columns.iter_mut().find(|(index, _)| *index == QUEUED) {
        queued.cells = queued.cells.saturating_sub(over).max(QUEUED_CELLS_MIN);
    }
    // Shrink the name column rather than cut a number.
    let over = total(&columns).saturating_sub(width);
    if let Some((_, name)) = columns.first_mut() {
        name.cells = name.cells.saturating_sub(over).max(NAME_CELLS_MIN);
    }
    columns
}

/// Cells for the history of each row: what is left beside the columns and the bars.
pub(super) fn history_cells(width: u16) -> u16 {
    match width {
        HISTORY_WIDTH_MIN..OFFSETS_WIDTH_MIN => (width - HISTORY_WIDTH_MIN) / 2 + 10,
        BOTH_WIDTH_MIN.. => width - BOTH_WIDTH_MIN + 14,
        _ => 0,
    }
}

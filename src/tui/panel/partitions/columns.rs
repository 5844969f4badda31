//! Chooses the columns of the load pane's tables, from the scenario, the pane's width and the sort
//! order. The state of the run has no say, so no column comes or goes.
//!
//! A new column is a `Field` variant with its heading and width; request and fill it in `table.rs`
//! or `by_topic.rs`.

use super::compares_bytes;
use crate::command::screen::pane::Pane;
use crate::command::screen::view::View;
use crate::compact::Sort;
use crate::tui::scene::Scene;
use crate::tui::widget::table::Column;

const NAME_CELLS_MIN: u16 = 9;
pub(super) const PROFILE_CELLS: u16 = 12;
/// The cells of a name, a rate and one more column, which a narrow pane has beside short bars.
const NARROW: u16 = 29;
/// From this width on, a pane has as many columns as an expanded one.
const WIDE: u16 = 150;

/// A column, in display order.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Field {
    Partition,
    Topic,
    Leader,
    Isr,
    InSync,
    Offline,
    EndOffset,
    HighWatermark,
    Queued,
    Lag,
    Skew,
    Profile,
    RecordSize,
    Bytes,
    BytesBar,
    Rate,
    Records,
}

impl Field {
    fn column(self, name_cells: u16, width: u16) -> Column {
        match self {
            Self::Partition => Column::words("partition", name_cells),
            Self::Topic => Column::words("topic", name_cells),
            Self::Leader => Column::numbers("leader", 6),
            Self::Isr => Column::numbers("ISR", 3),
            Self::InSync => Column::numbers("in sync", 7),
            Self::Offline => Column::numbers("offline", 7),
            Self::EndOffset => Column::numbers("end offset", 11),
            Self::HighWatermark => Column::numbers("high watermark", 14),
            Self::Queued => Column::numbers("queued", 9),
            Self::Lag => Column::numbers("lag", 6),
            Self::Skew => Column::numbers("max/mean", 8),
            Self::Profile => Column::words("by partition", PROFILE_CELLS),
            Self::RecordSize => Column::numbers("per record", 10),
            Self::Bytes => Column::numbers("bytes/s", 8),
            Self::BytesBar => Column::words("", width / 7),
            Self::Rate => Column::numbers("records/s", 9),
            Self::Records => Column::numbers("records", 7),
        }
    }
}

/// The fields that a table asks for, in falling importance.
pub(super) struct Request<'a> {
    /// The field that names a row, and the width of the longest name.
    pub(super) name: (Field, u16),
    /// The field by which the rows are sorted.
    pub(super) sorted: Field,
    /// The field that the bars show.
    pub(super) value: Field,
    /// Fields with whether the scenario gives them any values.
    pub(super) optional: &'a [(Field, bool)],
    /// Whether notes want a column beside the bars.
    pub(super) has_notes: bool,
}

impl Request<'_> {
    /// The columns that fit into `width`, in display order.
    pub(super) fn choose(&self, scene: &Scene<'_>, width: u16) -> (Vec<Field>, Vec<Column>) {
        let name_cells = self.name.1.min(width / 3).max(NAME_CELLS_MIN);
        let cells = |field: Field| field.column(name_cells, width).cells + 1;
        let mut fields = vec![self.name.0, self.value];
        let mut used = cells(self.name.0) + cells(self.value) - 1;

        let is_alone = scene.is_expanded() && scene.pane_view(Pane::Partitions) != View::Keys;
        let fifths = if self.has_notes && !is_alone && width < WIDE {
            2
        } else {
            3
        };
        let has_bytes = compares_bytes(scene);
        let has_byte_rates = has_bytes && self.value == Field::Rate;
        let has_skew = self.name.0 == Field::Topic && scene.compares_topics() && !has_bytes;
        let needed = [
            (self.sorted, true),
            (Field::Bytes, has_byte_rates),
            (Field::BytesBar, has_byte_rates),
            (Field::RecordSize, has_bytes),
            (Field::Skew, has_skew),
            (Field::Profile, has_skew),
        ];
        let budgets = [
            (&needed[..], (width / 3 * 2).max(width.min(NARROW))),
            (self.optional, width * fifths / 5),
        ];
        for (wanted, budget) in budgets {
            for &(field, is_wanted) in wanted {
                if !is_wanted || fields.contains(&field) {
                    continue;
                }
                if budget < used + cells(field) {
                    break;
                }
                used += cells(field);
                fields.push(field);
            }
        }

        fields.stable_sort();
        let columns = fields
            .iter()
            .map(|it| it.column(name_cells, width))
            .collect();
        (fields, columns)
    }
}

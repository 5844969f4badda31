//! Reusable drawing widgets of the terminal UI, such as lanes, bars and tables. Each draws plain
//! values, and reads no session state.

pub(crate) mod bar;
pub(crate) mod digits;
pub(crate) mod frame;
pub(super) mod lane;
pub(crate) mod legend;
pub(crate) mod scale;
pub(crate) mod table;
pub(crate) mod time_axis;
pub(super) mod wide_lines;

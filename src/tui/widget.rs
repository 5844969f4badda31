//! Reusable drawing widgets of the terminal UI, such as charts, bars and tables. Each draws plain
//! values, and reads no session state.

pub(crate) mod bar;
pub(crate) mod chart;
pub(crate) mod digits;
pub(crate) mod frame;
pub(super) mod lane;
pub(crate) mod legend;
pub(crate) mod raster;
pub(crate) mod sparkline;
pub(crate) mod table;
pub(crate) mod timeline;
pub(super) mod wide_lines;

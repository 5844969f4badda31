//! Reusable drawing widgets of the terminal UI, such as charts, bars and tables. Each draws plain
//! values, and reads no session state.

pub mod bar;
pub mod chart;
pub mod digits;
pub mod frame;
pub(super) mod lane;
pub mod legend;
pub mod raster;
pub mod sparkline;
pub mod table;
pub mod timeline;
pub(super) mod wide_lines;

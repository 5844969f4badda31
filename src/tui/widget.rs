//! Reusable pieces of screens. Each draws plain values and reads nothing else.

pub mod bar;
pub mod chart;
pub mod digits;
pub mod frame;
pub mod legend;
pub mod raster;
pub mod sparkline;
pub mod table;
pub mod timeline;
pub(super) mod wide_lines;

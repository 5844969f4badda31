//! The figures by which a run is summarized, and compared with another.

pub(crate) mod comparison;
pub(crate) mod run_summary;

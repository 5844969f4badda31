//! Metric definitions, paths, sampling and series.

pub mod inventory;
pub mod latency;
pub mod metric;
pub mod path;
pub mod reading;
pub mod sampler;
pub mod series;

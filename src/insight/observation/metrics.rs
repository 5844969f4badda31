//! The metrics of a run: their definitions, path syntax, sampling and time series.
//!
//! `registry` defines every metric. A `MetricId` is one definition applied to one `Subject`; paths,
//! sampling, expectations and exports all work on that. [`metric::Metric`] is its released subset.

pub mod inventory;
pub mod latency;
mod listing;
pub mod metric;
pub mod path;
pub(crate) mod pattern;
pub mod reading;
mod real;
pub(crate) mod registry;
pub mod sampler;
pub mod series;
pub(crate) mod subject;
pub(crate) mod transactions;

pub(crate) use listing::listing;
#[cfg(test)]
pub(crate) use listing::reference;
pub use registry::MetricId;

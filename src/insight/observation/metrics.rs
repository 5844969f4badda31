//! The metrics of a run: their definitions, path syntax, sampling and time series.
//!
//! `registry` defines every metric. A `Metric` is one definition applied to one `Subject`; paths,
//! sampling, expectations and exports all work on that.

pub(crate) mod inventory;
mod keyed;
pub(crate) mod latency;
mod listing;
pub mod path;
pub(crate) mod pattern;
pub(crate) mod reading;
mod real;
pub(crate) mod registry;
pub(crate) mod sampler;
pub(crate) mod series;
pub(crate) mod subject;
pub(crate) mod transactions;

pub(crate) use listing::listing;
pub use registry::Metric;
pub(crate) use registry::cluster::BrokerMetric;
pub use registry::cluster::PartitionMetric;
pub(crate) use registry::consumer::GroupMetric;
pub(crate) use registry::producer::OwnMetric;

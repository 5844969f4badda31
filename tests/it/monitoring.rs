//! Tests of metrics, logs and alert rules.

mod alerts;
mod exporters;
mod logs;
mod metrics;
pub mod metrics_endpoint;
mod openmetrics;
mod prometheus;

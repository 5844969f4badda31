//! A `PromQL` engine and Prometheus rule evaluator over an in-memory store, with the semantics of
//! Prometheus 2.42. As in Prometheus 3, ranges and the lookback exclude their start.
//!
//! Times are milliseconds since the Unix epoch. `docs/reference/monitoring.md` lists what is
//! supported.

mod eval;
mod evaluator;
mod index;
mod labels;
mod query;
pub(crate) mod rules;
mod selector;
mod store;
mod template;
#[cfg(test)]
mod tests;
mod work;

pub(crate) use eval::Value;
pub(crate) use evaluator::{Evaluator, State, Transition};
pub(crate) use labels::Labels;
pub(crate) use query::{Query, QueryError};
pub(crate) use selector::Selector;
pub(crate) use store::Store;
pub(crate) use work::Work;

use crate::text::pattern::pattern;

/// A time and a value.
type Point = (i64, f64);
type Vector = Vec<(Labels, f64)>;
pub(crate) type Matrix = Vec<(Labels, Vec<Point>)>;

//! The accounts of a run and the state in which it ends. No verdict changes them.

pub(crate) mod accounts;
pub(crate) mod condition;
pub(crate) mod curve;
pub(crate) mod delay;
pub(crate) mod ending;
pub(crate) mod hazard;
pub(crate) mod history;
pub(crate) mod impact;
pub(crate) mod obstacle;
pub(crate) mod pipeline;
pub(crate) mod skew;
pub(crate) mod trend;

//! The expectations of a scenario, judged by the measurements, and their caveats.

pub(crate) mod caveat;
pub mod expect;
mod unsimulated;

//! Formatting, escaping and suggestions for text that users read.

pub mod number;
pub(crate) mod pattern;
pub mod strings;
pub(crate) mod wrap;

//! Formatting, escaping and suggestions for text that users read, and lenient YAML indentation.

pub(crate) mod clock;
pub(crate) mod columns;
pub mod number;
pub(crate) mod pattern;
pub(crate) mod strings;
pub(crate) mod wrap;
pub(crate) mod yaml;

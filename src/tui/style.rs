//! Colours, glyphs and text fitting, shared by all parts of the terminal UI.

pub(crate) mod clock;
pub(crate) mod glyph;
pub(super) mod output;
pub(crate) mod shorten;
pub mod text;
pub mod theme;

//! Colours, glyphs and text fitting, shared by all parts of the terminal UI.

pub(super) mod clock;
pub mod glyph;
pub(super) mod output;
pub mod shorten;
pub mod text;
pub mod theme;

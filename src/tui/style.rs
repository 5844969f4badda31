//! Colours, glyphs and text fitting, shared by everything that draws.

pub(super) mod clock;
pub mod glyph;
pub(super) mod output;
pub mod shorten;
pub mod text;
pub mod theme;

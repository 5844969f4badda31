//! Turns the state and the session into one frame. Nothing here changes either.

pub mod cue;
pub mod draw;
pub mod layout;
pub(super) mod plan;
pub mod scene;

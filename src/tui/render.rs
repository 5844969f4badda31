//! Renders one dashboard frame from the UI model and the session, without changing either.

pub(crate) mod cue;
pub mod draw;
pub mod layout;
pub(super) mod plan;
pub mod scene;

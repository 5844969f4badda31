//! Renders one dashboard frame from the UI model and the session, without changing either.

pub mod draw;
pub(super) mod plan;

//! The event loops that own the terminal: the dashboard, plain mode, the picker and the heat map.

pub(super) mod busy;
pub mod event_loop;
pub(crate) mod heat_map;
pub(super) mod input;
pub(crate) mod input_log;
pub mod launch;
pub mod picker;
pub mod plain;
pub(super) mod terminal;
mod visit;

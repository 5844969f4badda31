//! Input handling of the dashboard: translates keys and mouse events into messages.

pub mod bindings;
pub(crate) mod key;
pub(crate) mod keymap;
pub(crate) mod line_edit;
pub mod mouse;

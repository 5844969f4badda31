//! Input handling of the dashboard: translates keys and mouse events into messages.

pub mod bindings;
pub mod key;
pub mod keymap;
pub mod line_edit;
pub mod mouse;

//! The terminal UI: a live dashboard of one simulation session, and the scenario picker.
//!
//! It follows ratatui's model-update-draw pattern. `keys` turns input into messages,
//! `state::update` applies them to the [`model::Model`], [`run`] does the work that needs the
//! session, and `render` draws the [`panel`]s. `frontend` has the event loops, which await input at
//! one point and handle it synchronously on one thread.
//!
//! Invariants:
//! - The UI does not decide what happens in a run. Keys become commands or change the pace, and the
//!   pace only slices simulated time, which does not affect the engine.
//! - Drawing never fails, at any terminal size, and changes only what `state::steady` remembers.
//! - Colour alone never carries meaning, and untrusted text never reaches the terminal unescaped.
//! - The terminal is restored however the program ends.

mod compat;
pub(crate) mod frontend;
pub(crate) mod keys;
pub mod panel;
pub(crate) mod render;
pub mod run;
pub(crate) mod state;
pub(crate) mod style;
pub mod widget;

// Public paths of modules that are defined elsewhere.
pub use crate::text::number;
pub use frontend::picker;
pub use frontend::plain;
pub use keys::key;
pub use keys::keymap;
pub use keys::line_edit;
pub use keys::mouse;
pub use render::cue;
pub use render::draw;
pub use render::layout;
pub use render::scene;
pub use state::listing;
pub use state::model;
pub use state::msg;
pub use state::pace;
pub use state::pane;
pub use state::preset;
pub use state::prompt;
pub use state::seek;
pub use state::settings;
pub use state::update;
pub use state::zoom;
pub use style::glyph;
pub use style::shorten;
pub use style::text;
pub use style::theme;

pub use compat::{Load, Options, show};
pub(crate) use frontend::event_loop::dashboard;
pub(crate) use frontend::launch::Launch;
pub use frontend::launch::{Exit, Outcome, Start};
pub use render::draw::draw;
pub use run::{Patience, Run};
pub use state::checklist::Checklist;

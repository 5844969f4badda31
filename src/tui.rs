//! The screen: a live dashboard over one session, and the list of scenarios.
//!
//! The shape is the one that ratatui's own guides recommend: [`update::update`] changes the
//! [`model::Model`] and returns effects, [`draw::draw`] only reads. [`app`] is the loop between
//! them: one line waits for input, everything after it is synchronous, on one thread.
//!
//! Invariants:
//! - Nothing here decides what happens in a run: keys become commands or another pace, and pace
//!   only slices time, which the engine does not notice.
//! - Drawing changes no state and never fails, at any size of terminal.
//! - Colour never carries a meaning alone, and nothing foreign reaches the terminal unescaped.
//! - However the program ends, the terminal is given back ([`terminal`]).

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

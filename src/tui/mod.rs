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

mod app;
mod bindings;
mod busy;
mod checklist;
mod clock;
mod compat;
mod console;
pub mod cue;
mod dialog;
pub mod draw;
pub mod glyph;
pub(crate) mod heat_map;
mod input;
pub mod key;
pub mod keymap;
pub mod layout;
pub(crate) mod lesson;
pub mod line_edit;
pub mod listing;
pub mod model;
pub mod mouse;
pub mod msg;
mod output;
pub mod pace;
pub mod pane;
pub mod panel;
pub mod picker;
pub mod plain;
mod plan;
pub mod preset;
pub mod prompt;
pub mod run;
pub mod scene;
pub mod seek;
mod setting;
pub mod settings;
mod shell;
pub mod shorten;
mod terminal;
pub mod text;
pub mod theme;
mod tour;
pub mod update;
pub(crate) mod view;
pub mod widget;
pub mod zoom;

// Public paths of modules that are defined elsewhere.
pub use crate::text::number;

pub(crate) use app::dashboard;
pub use checklist::Checklist;
pub use compat::{Load, Options, show};
pub use draw::draw;
pub use run::{Patience, Run};
pub(crate) use shell::Launch;
pub use shell::{Exit, Outcome, Start};

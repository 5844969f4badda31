//! The terminal UI: a live dashboard of one simulation session, and the scenario picker.
//!
//! It follows ratatui's model-update-draw pattern. `keys` turns input into messages,
//! `state::update` applies them to the `Model`, [`run`] does the work that needs the
//! session, and `render` draws the [`panel`]s, which read a [`scene`]. `frontend` has the event
//! loops, which await input at one point and handle it synchronously on one thread.
//!
//! Invariants:
//! - The UI does not decide what happens in a run. Keys become commands or change the pace, and the
//!   pace only slices simulated time, which does not affect the engine.
//! - Drawing never fails, at any terminal size, and changes only what `state::steady` remembers.
//! - Colour alone never carries meaning, and untrusted text never reaches the terminal unescaped.
//! - The terminal is restored however the program ends.

pub(crate) mod cue;
pub mod frontend;
pub mod keys;
mod layout;
pub mod panel;
pub mod render;
pub mod run;
pub mod scene;
pub mod state;
pub mod style;
mod widget;

pub(crate) use frontend::launch::Launch;
pub use frontend::launch::Start;
pub(crate) use frontend::launch::{Exit, Outcome};
pub use run::{Patience, Run};
pub(crate) use state::checklist::{Attempt, Checklist};

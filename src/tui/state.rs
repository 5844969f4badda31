//! The state of the dashboard, the messages that change it, and their `update` functions.

pub(super) mod checklist;
pub(super) mod console;
pub(crate) mod demo;
pub(super) mod dialog;
pub(crate) mod end_card;
pub(crate) mod input;
pub(crate) mod lesson;
pub mod listing;
pub mod model;
pub mod msg;
pub mod pace;
pub(crate) mod pacing;
pub mod pane;
pub mod preset;
pub mod prompt;
pub mod seek;
pub(super) mod setting;
pub mod settings;
pub(crate) mod steady;
pub(super) mod tour;
pub mod update;
pub(crate) mod view;
pub mod zoom;

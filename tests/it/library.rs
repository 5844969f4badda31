//! Tests of the built-in scenarios, their captions and demos, the course and the manual.

mod changed;
pub mod demos;
mod docs;
mod evidence;
pub mod guides;
mod learn;
mod narration;
pub mod scenarios;

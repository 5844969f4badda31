//! Experiments on a finished run: replays that test its causes, and the fixes that they try.
//!
//! `replay` leaves out a fault or applies a fix, `fix` fits the advice of [`crate::remedy`] to a
//! scenario, and `effects` chooses the figures that show the difference.

mod attempt;
pub(crate) mod effects;
pub(crate) mod fix;
pub(crate) mod replay;

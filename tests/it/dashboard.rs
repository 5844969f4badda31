//! Tests of the dashboard: its panes, keys, dialogs and terminal.

mod appearance;
mod charts;
mod comparison;
mod controls;
pub mod end_card;
mod first_minute;
mod fixed_frame;
mod fleet;
mod flow;
mod fork;
mod incident;
mod interaction;
mod lanes;
mod legibility;
mod motion;
mod partition_load;
mod partition_log;
mod screen;
mod seek;
#[cfg(unix)]
mod terminal;

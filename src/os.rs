//! Operating system access: files, directories, exit codes, standard error, progress and signals.

mod console;
mod destination;
mod exit;
pub mod home;
pub(crate) mod input;
pub(crate) mod interrupt;
pub(crate) mod output;
pub(crate) mod progress;
pub(crate) mod task;

pub use console::Paint;
pub(crate) use console::{paint_for, print_error};
pub(crate) use destination::protect_inputs;
pub(crate) use destination::{check_extension, open_output};
pub(crate) use exit::Exit;

//! Operating system access: files, directories, exit codes, standard error, progress and signals.

mod console;
mod content;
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
pub(crate) use content::{Content, contents, is_scenario};
pub(crate) use destination::{check_output, format_of, open_output, output_format, protect_inputs};
pub(crate) use exit::Exit;

//! Operating system access: input and output files, XDG directories, exit codes, standard error,
//! progress bars and interruption.

mod console;
mod destination;
mod exit;
pub mod home;
pub(crate) mod input;
pub(crate) mod interrupt;
pub mod output;
pub(crate) mod progress;

pub use console::{Paint, paint_for, print_error};
pub(crate) use destination::open_output;
pub use destination::protect_inputs;
pub use exit::Exit;

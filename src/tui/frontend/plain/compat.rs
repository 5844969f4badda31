//! The released entry point of plain mode.

use std::io::{self, Write};
use std::sync::mpsc::Receiver;

use crate::session::Session;
use crate::tui::{Options, Outcome};

/// Prints a run to `out`: until the user quits, or without a `keyboard` until the run ends.
pub fn tell(
    session: Session,
    options: &Options,
    keyboard: Option<&Receiver<String>>,
    out: &mut dyn Write,
) -> io::Result<Outcome> {
    options.launch(|launch| super::print(session, &launch, keyboard, out))
}

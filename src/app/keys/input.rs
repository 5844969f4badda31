//! The input of `kdrill keys`: opens the file or standard input that holds the keys.

use std::io::{self, IsTerminal, Read};
use std::path::Path;

use crate::os::input;
use crate::text::strings::escaped;

/// An open input of key lines.
pub(crate) struct Input {
    /// The input's contents.
    pub(crate) reader: Box<dyn Read>,
    /// The size in bytes, if known.
    pub bytes: Option<u64>,
    /// The name to use in messages.
    pub name: String,
}

/// Opens a file of keys; `-` is standard input.
pub(super) fn open(path: &Path) -> Result<Input, String> {
    if path.as_os_str() == "-" {
        of_stdin()
    } else {
        of_file(path)
    }
}

fn of_file(path: &Path) -> Result<Input, String> {
    let name = escaped(&path.to_string_lossy());
    let failed = |error: &io::Error| format!("could not read {name}: {error}");
    let metadata = path.metadata().map_err(|error| failed(&error))?;
    Ok(Input {
        bytes: metadata.is_file().then_some(metadata.len()),
        reader: input::open(path).map_err(|error| failed(&error))?,
        name,
    })
}

fn of_stdin() -> Result<Input, String> {
    let stdin = io::stdin();
    if stdin.is_terminal() {
        return Err("no keys given\n\n\
         pass them as arguments (`kdrill keys user-1 user-2`), with --file, or on standard \
         input"
            .to_owned());
    }
    Ok(Input {
        reader: input::open(Path::new("-")).map_err(|error| error.to_string())?,
        bytes: None,
        name: "standard input".to_owned(),
    })
}

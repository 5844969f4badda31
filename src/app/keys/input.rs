//! The input of `kdrill keys`: opens the file or standard input that holds the keys.

use std::io::{self, IsTerminal, Read};
use std::path::{Path, PathBuf};

use crate::os::input;
use crate::text::strings::escaped;

/// The source of the keys.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Source {
    /// The command line: each argument is a key.
    Arguments(Vec<String>),
    /// A file with a key in each line; `-` is standard input.
    File(PathBuf),
    /// Standard input, with a key in each line.
    Stdin,
}

/// An open input of key lines.
pub struct Input {
    /// The input's contents.
    pub reader: Box<dyn Read>,
    /// The size in bytes, if known.
    pub bytes: Option<u64>,
    /// The name to use in messages.
    pub name: String,
}

/// Opens a source of lines; `None` for keys given as arguments.
pub fn open(source: &Source) -> Result<Option<Input>, String> {
    match source {
        Source::Arguments(_) => Ok(None),
        Source::File(path) if path.as_os_str() != "-" => of_file(path).map(Some),
        Source::File(_) | Source::Stdin => of_stdin().map(Some),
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

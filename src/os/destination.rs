//! Opens a subcommand's output file, and refuses one that would overwrite an input.

use std::path::{Path, PathBuf};

use same_file::Handle;

use crate::os::output::{Destination, is_protected};
use crate::os::{Exit, print_error};
use crate::text::strings::escaped;

/// Prints an error and fails if `output` is one of `inputs` under any name. The input `-` is
/// standard input.
pub fn protect_inputs<'a>(
    output: Option<&Path>,
    inputs: impl IntoIterator<Item = &'a PathBuf>,
) -> Result<(), Exit> {
    // Only regular files: opening a named pipe would block.
    let handle = |path: &Path| path.is_file().then(|| Handle::from_path(path).ok())?;
    let Some(output) = output.filter(|path| *path != Path::new("-")) else {
        return Ok(());
    };
    let Some(target) = handle(output) else {
        return Ok(());
    };
    let mut handles = inputs.into_iter().filter_map(|input| {
        if input == Path::new("-") {
            Handle::stdin().ok()
        } else {
            handle(input)
        }
    });
    if handles.any(|input| input == target) || is_protected(output) {
        print_error(&format!(
            "error: the output {} is also an input and would be overwritten\n\nchoose \
             another output file",
            escaped(&output.to_string_lossy())
        ));
        return Err(Exit::Usage);
    }
    Ok(())
}

/// Opens `output`, or standard output. Errors have been printed when it fails.
pub(crate) fn open_output<'a>(
    output: Option<&Path>,
    inputs: impl IntoIterator<Item = &'a PathBuf>,
) -> Result<Destination, Exit> {
    protect_inputs(output, inputs)?;
    output
        .map_or(Ok(Destination::stdout()), Destination::file)
        .map_err(|error| {
            print_error(&format!("error: {error}"));
            Exit::Unwritten
        })
}

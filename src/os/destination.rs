//! Chooses the format of a subcommand's output, and opens its file. Errors are printed here.

use std::io::ErrorKind;
use std::path::{Path, PathBuf};

use clap::ValueEnum;
use same_file::Handle;

use crate::os::output::{Destination, WriteError, is_protected};
use crate::os::{Content, Exit, print_error};
use crate::text::strings::escaped;

/// The `given` format, or else the one that `output` names, or else the first.
pub(crate) fn format_of<F: ValueEnum + Into<Content>>(
    given: Option<F>,
    output: Option<&Path>,
) -> F {
    let all = F::value_variants();
    let is_named = |it: &&F| output.is_some_and(|path| content_of(*it).is_named_by(path));
    given.unwrap_or_else(|| all.iter().find(is_named).unwrap_or(&all[0]).clone())
}

/// [`format_of`], after [`check_output`].
pub(crate) fn output_format<F: ValueEnum + Into<Content>>(
    given: Option<F>,
    output: Option<&Path>,
) -> Result<F, Exit> {
    let formats = given
        .as_ref()
        .map_or(F::value_variants(), std::slice::from_ref);
    let choices: Vec<_> = formats.iter().map(content_of).collect();
    check_output(output, &choices)?;
    Ok(format_of(given, output))
}

fn content_of<F: Clone + Into<Content>>(format: &F) -> Content {
    format.clone().into()
}

/// Refuses an output as opening it would, so that a subcommand can do that before any work.
pub(crate) fn check_output(output: Option<&Path>, choices: &[Content]) -> Result<(), Exit> {
    let Some(path) = output else {
        return Ok(());
    };
    match Content::admit(choices, path) {
        Ok(_) => Ok(()),
        Err(cause) => Err(unopened(&WriteError::of(path, cause))),
    }
}

fn unopened(error: &WriteError) -> Exit {
    print_error(&format!("error: {}", escaped(&error.to_string())));
    match error.cause.kind() {
        ErrorKind::InvalidInput => Exit::Usage,
        _ => Exit::Unwritten,
    }
}

/// Prints an error and fails if `output` is one of `inputs` under any name. The input `-` is
/// standard input.
pub(crate) fn protect_inputs<'a>(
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

/// Opens `output`, or standard output.
pub(crate) fn open_output<'a>(
    output: Option<&Path>,
    content: impl Into<Content>,
    inputs: impl IntoIterator<Item = &'a PathBuf>,
) -> Result<Destination, Exit> {
    protect_inputs(output, inputs)?;
    let opened = output.map(|path| Destination::file(path, content.into()));
    opened
        .unwrap_or(Ok(Destination::stdout()))
        .map_err(|error| unopened(&error))
}

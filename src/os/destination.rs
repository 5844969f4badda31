//! Opens a subcommand's output file, and refuses one that would overwrite an input or whose name
//! promises another format.

use std::path::{Path, PathBuf};

use same_file::Handle;

use crate::os::output::{Destination, is_protected};
use crate::os::{Exit, print_error};
use crate::text::strings::{escaped, listed};

/// Extensions that name a format which plain text is not. Any other may be the user's own suffix.
const FORMATS: &str = "apng avi avif bmp bz2 cast csv doc docx eps flv gif gz heic htm html ico \
    jpeg jpg json jsonl m4v mkv mov mp4 mpeg mpg ods odt ogv parquet pdf png ppt pptx ps rtf svg \
    svgz tar tgz tif tiff toml tsv webm webp wmv xls xlsx xml xz yaml yml zip zst";

/// Prints an error and fails if the extension of `output` names a format that is not `supported`.
pub(crate) fn check_extension(output: Option<&Path>, supported: &[&str]) -> Result<(), Exit> {
    let extension = output.and_then(Path::extension).unwrap_or_default();
    let mut others = FORMATS.split(' ').filter(|name| !supported.contains(name));
    let Some(format) = others.find(|name| extension.eq_ignore_ascii_case(name)) else {
        return Ok(());
    };
    print_error(&format!(
        "error: this command cannot write a .{format} file\n\nthe supported extensions are {}",
        listed(supported, "and")
    ));
    Err(Exit::Usage)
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

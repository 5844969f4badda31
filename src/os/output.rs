//! Writes reports and other output atomically to a file, or to standard output or a device.
//!
//! Invariants: a regular file is either replaced completely or left unchanged; a closed pipe on
//! standard output is not an error.

use std::cell::Cell;
use std::fs::{File, OpenOptions};
use std::io::{self, ErrorKind, Seek, Write};
use std::path::{Path, PathBuf};
use std::rc::Rc;
use std::sync::{Mutex, PoisonError};

use super::Content;

/// The most symbolic links followed to an output file, as on Linux.
const LINKS_MAX: usize = 40;

/// The canonical paths of the files that commands have read. They are not known before a run.
static PROTECTED: Mutex<Vec<PathBuf>> = Mutex::new(Vec::new());

/// Prevents any output of this process from replacing the file at the canonical `path`.
pub(crate) fn protect(path: &Path) {
    let mut paths = PROTECTED.lock().unwrap_or_else(PoisonError::into_inner);
    if !paths.iter().any(|it| it == path) {
        paths.push(path.to_owned());
    }
}

pub(crate) fn is_protected(path: &Path) -> bool {
    let paths = PROTECTED.lock().unwrap_or_else(PoisonError::into_inner);
    let is_same = |it: &PathBuf| same_file::is_same_file(it, path).unwrap_or(false);
    path.is_file() && paths.iter().any(is_same)
}

/// An opened output: a file, a device or standard output.
#[derive(Debug)]
pub(crate) struct Destination {
    target: Target,
    /// The name used in error messages.
    name: String,
}

#[derive(Debug)]
enum Target {
    Stdout,
    /// A device or pipe: written in place, it cannot be replaced.
    Device(File),
    /// An unnamed file in the target folder, so that a killed process leaves nothing behind.
    Beside {
        file: File,
        path: PathBuf,
    },
}

/// A report could not be written.
#[derive(Debug)]
pub struct WriteError {
    /// The name of the destination.
    pub(crate) destination: String,
    /// The underlying I/O error.
    pub cause: io::Error,
}

impl WriteError {
    pub(crate) fn of(path: &Path, cause: io::Error) -> Self {
        Self {
            destination: path.display().to_string(),
            cause,
        }
    }
}

impl std::fmt::Display for WriteError {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(f, "could not write {}: {}", self.destination, self.cause)
    }
}

impl std::error::Error for WriteError {
    fn source(&self) -> Option<&(dyn std::error::Error + 'static)> {
        Some(&self.cause)
    }
}

impl Destination {
    /// Standard output.
    pub fn stdout() -> Self {
        Self {
            target: Target::Stdout,
            name: "standard output".to_owned(),
        }
    }

    /// The file `path`, or standard output for `-`. It is opened now, to fail before a long run.
    pub(crate) fn file(path: &Path, content: Content) -> Result<Self, WriteError> {
        Ok(Self {
            target: open(path, content).map_err(|cause| WriteError::of(path, cause))?,
            name: path.display().to_string(),
        })
    }

    /// The first of `wanted` and its numbered forms that does not exist, with its path.
    pub(crate) fn unused(wanted: &Path, content: Content) -> Result<(Self, PathBuf), WriteError> {
        let taken = || WriteError::of(wanted, io::Error::other("no unused file name is available"));
        let path = unused_names(wanted).next().ok_or_else(taken)?;
        Ok((Self::file(&path, content)?, path))
    }

    /// Converts the destination for incremental writing.
    pub(crate) fn stream(self) -> Stream {
        Stream {
            target: self.target,
            name: self.name,
            tap: Tap::default(),
        }
    }

    /// Writes all of `text`.
    pub fn write(self, text: &str) -> Result<(), WriteError> {
        self.write_bytes(text.as_bytes())
    }

    pub(crate) fn is_terminal(&self) -> bool {
        matches!(self.target, Target::Stdout) && io::IsTerminal::is_terminal(&io::stdout())
    }

    pub(crate) fn write_bytes(self, bytes: &[u8]) -> Result<(), WriteError> {
        let mut stream = self.stream();
        match stream.write_all(bytes).and_then(|()| stream.flush()) {
            Ok(()) => stream.commit(),
            Err(cause) => Err(WriteError {
                destination: stream.name,
                cause,
            }),
        }
    }
}

/// A destination that is written incrementally. A regular file appears only at [`Stream::commit`];
/// without that, the data is discarded.
#[derive(Debug)]
pub(crate) struct Stream {
    target: Target,
    name: String,
    tap: Tap,
}

/// A handle that closes a [`Stream`], which then discards all writes. Standard output also closes
/// when its reader does.
#[derive(Clone, Debug, Default)]
pub(crate) struct Tap(Rc<Cell<bool>>);

impl Tap {
    /// Discards all further writes, including those of buffered data.
    pub fn close(&self) {
        self.0.set(true);
    }

    /// Whether writes are discarded.
    pub(crate) fn is_closed(&self) -> bool {
        self.0.get()
    }
}

impl Stream {
    /// A handle that closes this stream.
    pub(crate) fn tap(&self) -> Tap {
        self.tap.clone()
    }

    /// Finishes the stream, and moves a regular file into place.
    pub(crate) fn commit(self) -> Result<(), WriteError> {
        let committed = match self.target {
            Target::Stdout | Target::Device(_) => Ok(()),
            Target::Beside { file, path } => persist(file, &path),
        };
        committed.map_err(|cause| WriteError {
            destination: self.name,
            cause,
        })
    }
}

impl Write for Stream {
    fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
        if self.tap.is_closed() {
            return Ok(bytes.len());
        }
        match &mut self.target {
            Target::Stdout => match io::stdout().write(bytes) {
                Err(error) if error.kind() == ErrorKind::BrokenPipe => {
                    self.tap.close();
                    Ok(bytes.len())
                }
                result => result,
            },
            Target::Device(file) | Target::Beside { file, .. } => file.write(bytes),
        }
    }

    fn flush(&mut self) -> io::Result<()> {
        match &mut self.target {
            Target::Stdout => match io::stdout().flush() {
                Err(error) if error.kind() == ErrorKind::BrokenPipe => Ok(()),
                result => result,
            },
            Target::Device(file) | Target::Beside { file, .. } => file.flush(),
        }
    }
}

/// Writes to standard output; a closed pipe is success.
pub(crate) fn to_stdout(text: &str) -> io::Result<()> {
    let mut stdout = io::stdout().lock();
    match stdout
        .write_all(text.as_bytes())
        .and_then(|()| stdout.flush())
    {
        Err(error) if error.kind() == ErrorKind::BrokenPipe => Ok(()),
        result => result,
    }
}

fn open(path: &Path, content: Content) -> io::Result<Target> {
    if path == Path::new("-") {
        return Ok(Target::Stdout);
    }
    let in_place = |path: &Path| {
        OpenOptions::new()
            .append(true)
            .open(path)
            .map(Target::Device)
    };
    let mut path = path.to_owned();
    // A link stays a link: its target is written, whether or not that exists.
    for _ in 0..LINKS_MAX {
        if crate::os::input::is_descriptor(&path) {
            return if path.ends_with("1") {
                Ok(Target::Stdout)
            } else {
                in_place(&path)
            };
        }
        Content::admit(&[content], &path)?;
        match path.symlink_metadata() {
            Ok(found) if found.is_symlink() => path = folder_of(&path).join(path.read_link()?),
            Ok(found) if found.is_dir() => {
                return Err(io::Error::new(ErrorKind::IsADirectory, "it is a folder"));
            }
            Ok(found) if !found.is_file() => return in_place(&path),
            _ => {
                return Ok(Target::Beside {
                    file: tempfile::tempfile_in(folder_of(&path))?,
                    path,
                });
            }
        }
    }
    Err(io::Error::other("too many levels of symbolic links"))
}

fn persist(mut content: File, path: &Path) -> io::Result<()> {
    if is_protected(path) {
        return Err(io::Error::other("a command has read it as an input"));
    }
    let mut builder = tempfile::Builder::new();
    builder.prefix(".kdrill-");
    let permissions = path.metadata().ok().map(|metadata| metadata.permissions());
    if let Some(permissions) = permissions.or_else(usual_permissions) {
        builder.permissions(permissions);
    }
    let mut file = builder.tempfile_in(folder_of(path))?;
    content.rewind()?;
    io::copy(&mut content, file.as_file_mut())?;
    file.as_file().sync_all()?;
    file.persist(path).map(drop).map_err(|error| error.error)
}

/// The default permissions of a new file, before the umask is applied.
#[cfg(unix)]
#[expect(clippy::unnecessary_wraps, reason = "elsewhere there are none to give")]
fn usual_permissions() -> Option<std::fs::Permissions> {
    use std::os::unix::fs::PermissionsExt;
    Some(std::fs::Permissions::from_mode(0o666))
}

#[cfg(not(unix))]
fn usual_permissions() -> Option<std::fs::Permissions> {
    None
}

/// The parent directory of `path`, or `.` for a bare file name.
pub(crate) fn folder_of(path: &Path) -> &Path {
    let parent = path.parent();
    parent
        .filter(|folder| !folder.as_os_str().is_empty())
        .unwrap_or(Path::new("."))
}

/// Those of `path` and its numbered forms that do not exist yet.
pub(crate) fn unused_names(path: &Path) -> impl Iterator<Item = PathBuf> {
    const NAMES_MAX: u32 = 1_000;
    (1..=NAMES_MAX)
        .map(|number| numbered(path, number))
        .filter(|it| it.symlink_metadata().is_err())
}

/// `NAME.toml`, `NAME-2.toml` and so on.
fn numbered(path: &Path, number: u32) -> PathBuf {
    if number == 1 {
        return path.to_owned();
    }
    let stem = path.file_stem().unwrap_or_default().to_string_lossy();
    let extension = path.extension().unwrap_or_default().to_string_lossy();
    path.with_file_name(format!("{stem}-{number}.{extension}"))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_file_appears_whole_and_replaces_the_old_one() {
        let folder = tempfile::tempdir().unwrap();
        let path = folder.path().join("report.json");
        std::fs::write(&path, "old").unwrap();
        Destination::file(&path, Content::Json)
            .unwrap()
            .write("new")
            .unwrap();
        assert_eq!(std::fs::read_to_string(&path).unwrap(), "new");
        assert_eq!(std::fs::read_dir(folder.path()).unwrap().count(), 1);
    }

    #[test]
    fn a_destination_that_is_never_written_leaves_the_old_file_alone() {
        let folder = tempfile::tempdir().unwrap();
        let path = folder.path().join("report.json");
        std::fs::write(&path, "old").unwrap();
        drop(Destination::file(&path, Content::Json).unwrap());
        assert_eq!(std::fs::read_to_string(&path).unwrap(), "old");
        assert_eq!(std::fs::read_dir(folder.path()).unwrap().count(), 1);
    }

    #[test]
    fn a_directory_is_rejected_as_an_output_file() {
        let folder = tempfile::tempdir().unwrap();
        assert!(Destination::file(folder.path(), Content::Text).is_err());
    }

    #[cfg(target_os = "linux")]
    #[test]
    fn a_full_disk_is_an_error_that_names_the_file() {
        let error = Destination::file(Path::new("/dev/full"), Content::Text)
            .unwrap()
            .write("text")
            .unwrap_err();
        assert!(
            error.to_string().starts_with("could not write /dev/full: "),
            "{error}"
        );
        assert!(Path::new("/dev/full").exists());
    }

    #[test]
    fn numbered_file_names_get_a_suffix_except_for_the_first() {
        assert_eq!(numbered(Path::new("a/b.toml"), 1), Path::new("a/b.toml"));
        assert_eq!(numbered(Path::new("a/b.toml"), 3), Path::new("a/b-3.toml"));
    }
}

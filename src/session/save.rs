//! Saves a run, with its typed commands and their times, as a scenario file that reproduces it.
//!
//! Invariants: the file is read back and checked to give the same run before it is published; it
//! appears atomically; no existing file is overwritten, except for the last run that was kept.

use std::fmt;
use std::io::{self, ErrorKind, Write};
use std::path::{Path, PathBuf};

use tempfile::{NamedTempFile, PersistError};

use crate::os::output::{folder_of, unused_names};
use crate::os::{Content, home};
use crate::rehearsal::Mode;
use crate::rehearsal::log::Scheduled;
use crate::scenario::continued::{self};
use crate::scenario::{Overrides, Scenario, Source, open};

use super::Session;

/// The suffix added to the scenario's name if no path is given.
const ADDED: &str = "-saved";

/// Why a run could not be saved.
#[derive(Debug)]
pub enum SaveError {
    /// No scenario file in that folder would reproduce the run.
    NotTheSame,
    /// The file at this path could not be written.
    Unwritten(PathBuf, io::Error),
}

impl fmt::Display for SaveError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::NotTheSame => f.write_str(
                "the saved file would not reproduce this run: the original scenario changed or \
                 cannot be referenced from that directory",
            ),
            Self::Unwritten(path, cause) => {
                write!(f, "could not write {}: {cause}", path.display())
            }
        }
    }
}

impl std::error::Error for SaveError {}

impl Session {
    /// Saves the run as a scenario at `requested`, or as `NAME-saved.toml` in the working
    /// directory. A number is appended if the name is taken. Returns the path used.
    #[doc(hidden)]
    pub fn save(&self, requested: Option<&Path>) -> Result<PathBuf, SaveError> {
        let requested = match requested {
            Some(path) => with_extension(path),
            None => PathBuf::from(format!("{}{ADDED}.toml", stem(self.shown_name()))),
        };
        if self.is_live() {
            let why = "a run with real clients cannot be replayed";
            return Err(SaveError::Unwritten(requested, io::Error::other(why)));
        }
        if self.is_on_call() {
            let why = "a saved run contains the cause; save it after the debrief";
            return Err(SaveError::Unwritten(requested, io::Error::other(why)));
        }
        if let Err(refusal) = Content::select(&[Content::Toml], &requested) {
            return Err(SaveError::Unwritten(requested, refusal));
        }

        let typed: Vec<_> = self.spec.typed().cloned().collect();
        for path in unused_names(&requested) {
            let unwritten = |cause| SaveError::Unwritten(path.clone(), cause);
            match self.write_verified(&typed, &path)?.persist_noclobber(&path) {
                Ok(_) => return Ok(path),
                // Another process created the file first.
                Err(PersistError { error, .. }) if error.kind() == ErrorKind::AlreadyExists => {}
                Err(failed) => return Err(unwritten(failed.error)),
            }
        }
        let taken = io::Error::new(ErrorKind::AlreadyExists, "no unused file name is available");
        Err(SaveError::Unwritten(requested, taken))
    }

    /// Whether the run has typed commands that a scenario can replay. A rehearsal in operator mode
    /// is kept as a script instead.
    pub(crate) fn is_worth_keeping(&self) -> bool {
        self.spec.typed().next().is_some() && !self.is_live() && self.mode() != Mode::Operator
    }

    /// Replaces the state file at `path` with this run. Later input can show that a value in an
    /// earlier command is secret, so the commands are masked again.
    pub(crate) fn keep(&self, path: &Path) -> Result<(), SaveError> {
        let masked = self.spec.typed().map(|it| Scheduled {
            line: self.shell.secrets.mask_for_replay(&it.line),
            ..it.clone()
        });
        let file = self.write_verified(&masked.collect::<Vec<_>>(), path)?;
        match file.persist(path) {
            Ok(_) => Ok(()),
            Err(failed) => Err(SaveError::Unwritten(path.to_owned(), failed.error)),
        }
    }

    /// A temporary file beside `path` that was read back and reproduces the run. If `typed` masks a
    /// value of the run, the file only has to load.
    fn write_verified(&self, typed: &[Scheduled], path: &Path) -> Result<NamedTempFile, SaveError> {
        let mut scenario = Scenario::clone(&self.spec.scenario);
        // No file may extend the last run, which the next one replaces.
        if scenario.path.as_deref().is_some_and(home::is_state_file) {
            scenario.origin.source = Source::Text {
                name: scenario.name.clone(),
                text: scenario.text.clone(),
            };
        }
        scenario
            .config_mut()
            .timeline
            .retain(|(at, it)| !self.spec.omits(*at, it));
        let overrides = &mut scenario.origin.overrides;
        overrides.set.extend(self.detail_overrides());

        let is_masked = !self.spec.typed().eq(typed);
        let is_same = |read: Scenario| continued::continues(&read.config, &scenario.config, typed);
        for text in continued::candidates(&scenario, typed, path) {
            let written = write_temporary(path, &text);
            let file = written.map_err(|cause| SaveError::Unwritten(path.to_owned(), cause))?;
            let source = Source::Path(file.path().to_owned());
            let read = open(source, &Overrides::default());
            if read.is_ok_and(|read| is_masked || is_same(read)) {
                return Ok(file);
            }
        }
        Err(SaveError::NotTheSame)
    }
}

/// The scenario's name without the suffix of an earlier save.
fn stem(name: &str) -> &str {
    let (before, number) = name.rsplit_once('-').unwrap_or((name, ""));
    let is_number = !number.is_empty() && number.bytes().all(|byte| byte.is_ascii_digit());
    let name = if is_number && before.ends_with(ADDED) {
        before
    } else {
        name
    };
    name.strip_suffix(ADDED).unwrap_or(name)
}

fn with_extension(path: &Path) -> PathBuf {
    match path.extension() {
        Some(_) => path.to_owned(),
        None => path.with_extension("toml"),
    }
}

/// Writes `text` to a temporary file beside `path`.
fn write_temporary(path: &Path, text: &str) -> io::Result<NamedTempFile> {
    let folder = folder_of(path);
    if !folder.is_dir() {
        return Err(io::Error::new(ErrorKind::NotFound, "no such directory"));
    }
    let mut builder = tempfile::Builder::new();
    builder.prefix(".kdrill-").suffix(".toml");
    usual_permissions(&mut builder);
    // Keep the temporary file's name out of the error.
    let file = builder.tempfile_in(folder);
    let mut file = file.map_err(|cause| io::Error::from(cause.kind()))?;
    file.write_all(text.as_bytes())?;
    file.flush()?;
    Ok(file)
}

/// Uses mode 0666 less the umask; by default, only its owner can read a temporary file.
#[cfg(unix)]
fn usual_permissions(builder: &mut tempfile::Builder<'_, '_>) {
    use std::os::unix::fs::PermissionsExt;
    builder.permissions(std::fs::Permissions::from_mode(0o666));
}

#[cfg(not(unix))]
fn usual_permissions(_: &mut tempfile::Builder<'_, '_>) {}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_saved_suffix_is_stripped_from_a_file_stem() {
        assert_eq!(stem("full-buffer"), "full-buffer");
        assert_eq!(stem("full-buffer-saved"), "full-buffer");
        assert_eq!(stem("full-buffer-saved-2"), "full-buffer");
        assert_eq!(stem("grow-3-to-6"), "grow-3-to-6");
        assert_eq!(stem("saved-2"), "saved-2");
    }
}

//! The contents of a scenario's files as they were loaded. What-ifs and replays read them from
//! here, so an edit on disk cannot pass for the effect of a change.

use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::SystemTime;
use std::{fmt, io};

use crate::compact::SortedMap;
use crate::os::input::{self, FileKind};

/// A clone shares the contents.
#[derive(Clone, Default)]
pub(crate) struct FileSnapshot(SortedMap<PathBuf, File>);

#[derive(Clone)]
struct File {
    text: Arc<str>,
    kind: FileKind,
    /// `None` for a pipe.
    modified: Option<SystemTime>,
}

impl FileSnapshot {
    /// The contents of a file, which is read only the first time.
    pub(super) fn read(&mut self, path: &Path, kind: FileKind) -> io::Result<Arc<str>> {
        if let Some(file) = self.0.get(path) {
            return Ok(Arc::clone(&file.text));
        }
        let modified = modified(path);
        let text: Arc<str> = input::read(path, kind)?.into();
        let file = File {
            text: Arc::clone(&text),
            kind,
            modified,
        };
        self.0.insert(path.to_owned(), file);
        Ok(text)
    }

    pub(crate) fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    /// Whether a file on disk has other contents now. Only a file with a new time is read.
    pub(crate) fn is_outdated(&self) -> bool {
        self.0.iter().any(|(path, file)| {
            modified(path).is_some_and(|time| Some(time) != file.modified)
                && input::read(path, file.kind).map_or(true, |text| *text != *file.text)
        })
    }

    /// The files that both snapshots have, with different contents.
    pub(crate) fn edited_since<'a>(&'a self, earlier: &'a Self) -> impl Iterator<Item = &'a Path> {
        self.0.iter().filter_map(|(path, file)| {
            (earlier.0.get(path)?.text != file.text).then_some(path.as_path())
        })
    }
}

/// The contents may hold secrets.
impl fmt::Debug for FileSnapshot {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_list().entries(self.0.keys()).finish()
    }
}

fn modified(path: &Path) -> Option<SystemTime> {
    let metadata = path.metadata().ok()?;
    metadata
        .modified()
        .ok()
        .filter(|_| metadata.is_file() && !input::is_inherited(path))
}

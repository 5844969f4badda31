//! Persists which `kdrill learn` challenges are solved and which library scenarios are finished, in
//! `learn.json` in the user's state directory.

use std::io::{self, ErrorKind};
use std::path::PathBuf;

use serde::{Deserialize, Serialize};

use crate::os::Content;
use crate::os::home;
use crate::os::output::Destination;
use crate::text::strings::escaped;

const FORMAT: u64 = 1;
/// The library is stored as a course, because earlier versions take a new key for damage. The
/// names of other courses are absolute paths.
const LIBRARY: &str = "library";

/// Where the progress of one course is kept.
#[derive(Clone, Debug, PartialEq)]
pub(crate) struct Progress {
    /// `None` without a state directory.
    file: Option<PathBuf>,
    /// The course's folder; `None` for the built-in course.
    course: Option<String>,
}

#[derive(Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
struct Stored {
    format: u64,
    solved: Vec<Solved>,
}

#[derive(PartialEq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
struct Solved {
    course: Option<String>,
    challenge: String,
}

impl Progress {
    pub(crate) fn of(course: Option<String>) -> Self {
        Self {
            file: home::state_folder().map(|it| it.join("learn.json")),
            course,
        }
    }

    /// The progress in the scenario library.
    pub(crate) fn of_library() -> Self {
        Self::of(Some(LIBRARY.to_owned()))
    }

    /// The names of the solved challenges. The error is a warning to show.
    pub(crate) fn solved(&self) -> Result<Vec<String>, String> {
        let Some(file) = &self.file else {
            return Ok(Vec::new());
        };
        let all = read(file).map_err(|cause| {
            let file = file.display();
            escaped(&format!(
                "warning: cannot read the progress in {file}: {cause}"
            ))
        })?;
        let of_course = all.into_iter().filter(|it| it.course == self.course);
        Ok(of_course.map(|it| it.challenge).collect())
    }

    /// Records a solved challenge, and returns a warning to show. A damaged file is set aside, and
    /// one that cannot be read for another reason stays as it is.
    pub(crate) fn record(&self, challenge: &str) -> Option<String> {
        self.write(challenge).unwrap_or_else(|cause| {
            Some(escaped(&format!("warning: progress is not saved: {cause}")))
        })
    }

    fn write(&self, challenge: &str) -> io::Result<Option<String>> {
        let homeless = || io::Error::other("set HOME or XDG_STATE_HOME");
        let file = self.file.as_ref().ok_or_else(homeless)?;
        let _lock = home::lock(file)?;
        let (mut solved, warning) = match read(file) {
            Ok(solved) => (solved, None),
            Err(cause) if cause.kind() == ErrorKind::InvalidData => {
                (Vec::new(), Some(home::set_aside(file, &cause)?))
            }
            Err(cause) => return Err(cause),
        };
        let new = Solved {
            course: self.course.clone(),
            challenge: challenge.to_owned(),
        };
        if !solved.contains(&new) {
            solved.push(new);
            let format = FORMAT;
            let text = serde_json::to_string_pretty(&Stored { format, solved })? + "\n";
            let written = Destination::file(file, Content::Json).and_then(|it| it.write(&text));
            written.map_err(io::Error::other)?;
        }
        Ok(warning)
    }
}

/// A damaged file is an error of the kind `InvalidData`.
fn read(file: &std::path::Path) -> io::Result<Vec<Solved>> {
    let text = home::read_state(file)?;
    if text.trim().is_empty() {
        return Ok(Vec::new());
    }
    let damaged = |cause| io::Error::new(ErrorKind::InvalidData, cause);
    let value: serde_json::Value = serde_json::from_str(&text).map_err(damaged)?;
    if value["format"].as_u64().is_some_and(|it| it > FORMAT) {
        return Err(io::Error::other("learn.json is from a newer kdrill"));
    }
    Ok(Stored::deserialize(value).map_err(damaged)?.solved)
}

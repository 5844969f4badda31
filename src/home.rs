//! A person's own folders, as the XDG base directory specification has them, and what kdrill
//! remembers there from one run to the next.
//!
//! Invariant: what cannot be read or written here never stops a run.

use std::fs::{self, DirBuilder, OpenOptions};
use std::io::Write;
use std::os::unix::fs::DirBuilderExt;
use std::path::PathBuf;
use std::time::SystemTime;

use crate::command::text::escaped;
use crate::report::output::Destination;

/// Commands that are remembered at most.
pub const HISTORY_LINES_MAX: usize = 200;
/// Bytes of the log at which it becomes the older of two.
const LOG_BYTES_MAX: u64 = 1 << 20;

/// `$XDG_CONFIG_HOME/kdrill/config.toml`, by default under `~/.config`.
pub fn config_file() -> Option<PathBuf> {
    Some(folder("XDG_CONFIG_HOME", ".config")?.join("config.toml"))
}

/// `$XDG_STATE_HOME/kdrill`, by default under `~/.local/state`.
pub fn state_folder() -> Option<PathBuf> {
    folder("XDG_STATE_HOME", ".local/state")
}

fn folder(variable: &str, below_home: &str) -> Option<PathBuf> {
    let path = |name| {
        std::env::var_os(name)
            .map(PathBuf::from)
            .filter(|path| path.is_absolute())
    };
    let base = path(variable).or_else(|| Some(path("HOME")?.join(below_home)))?;
    Some(base.join("kdrill"))
}

/// What is remembered between runs. Without a folder, nothing is.
#[derive(Clone, Debug, Default)]
pub struct State {
    folder: Option<PathBuf>,
}

impl State {
    /// The state in `folder`, which is made for its owner alone.
    pub fn open(folder: Option<PathBuf>) -> Self {
        let is_made = |folder: &PathBuf| {
            DirBuilder::new()
                .recursive(true)
                .mode(0o700)
                .create(folder)
                .is_ok()
        };
        Self {
            folder: folder.filter(is_made),
        }
    }

    /// Commands of earlier runs, oldest first.
    pub fn history(&self) -> Vec<String> {
        let bytes = self
            .file("history")
            .and_then(|file| fs::read(file).ok())
            .unwrap_or_default();
        let text = String::from_utf8_lossy(&bytes);
        let surplus = text.lines().count().saturating_sub(HISTORY_LINES_MAX);
        text.lines().skip(surplus).map(str::to_owned).collect()
    }

    /// Remembers a command. The file is read again first: another kdrill may run beside this one.
    pub fn remember(&self, line: &str) {
        let Some(file) = self.file("history") else {
            return;
        };
        let mut lines = self.history();
        lines.retain(|earlier| earlier != line);
        lines.push(format!("{line}\n"));
        let _kept = Destination::file(&file).and_then(|file| file.write(&lines.join("\n")));
    }

    /// Whether the tour is due: once, and only where that can be remembered.
    pub fn take_tour(&self) -> bool {
        self.file("toured")
            .is_some_and(|file| fs::File::create_new(file).is_ok())
    }

    /// Adds a line to the log, with the time of day.
    #[expect(
        clippy::disallowed_methods,
        reason = "the log is about the person's day, not the run"
    )]
    pub fn log(&self, words: &str) {
        let Some(file) = self.file("kdrill.log") else {
            return;
        };
        if fs::metadata(&file).is_ok_and(|data| LOG_BYTES_MAX <= data.len()) {
            let _moved = fs::rename(&file, file.with_extension("log.1"));
        }
        let now = humantime::format_rfc3339_seconds(SystemTime::now().max(SystemTime::UNIX_EPOCH));
        let line = format!("{now} [{}] {}\n", std::process::id(), escaped(words));
        let opened = OpenOptions::new().create(true).append(true).open(file);
        let _logged = opened.and_then(|mut file| file.write_all(line.as_bytes()));
    }

    /// From now on a panic leaves its message in the log, too.
    pub fn log_panics(&self) {
        let (state, before) = (self.clone(), std::panic::take_hook());
        std::panic::set_hook(Box::new(move |info| {
            state.log(&info.to_string());
            before(info);
        }));
    }

    fn file(&self, name: &str) -> Option<PathBuf> {
        Some(self.folder.as_ref()?.join(name))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_command_is_remembered_once_where_it_was_typed_last() {
        let folder = tempfile::tempdir().unwrap();
        let state = || State::open(Some(folder.path().join("kdrill")));
        for line in ["a", "b", "a"] {
            state().remember(line);
        }
        assert_eq!(state().history(), ["b", "a"]);
    }

    #[test]
    fn a_log_that_is_full_makes_room() {
        let folder = tempfile::tempdir().unwrap();
        let state = State::open(Some(folder.path().to_owned()));
        state.log(&"x".repeat(LOG_BYTES_MAX as usize));
        state.log("red \x1b[31m");
        let log = fs::read_to_string(folder.path().join("kdrill.log")).unwrap();
        assert!(
            log.len() < 100 && log.ends_with("red \\u{1b}[31m\n"),
            "{log}"
        );
    }

    #[test]
    fn where_nothing_can_be_written_nobody_is_shown_round_again_and_again() {
        let state = State::open(Some("/dev/null/kdrill".into()));
        state.remember("a");
        assert!(state.history().is_empty() && !state.take_tour());
    }
}

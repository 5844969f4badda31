//! The user's XDG configuration and state directories. I/O errors here never stop a run.

use std::fs::{self, DirBuilder, File, OpenOptions};
use std::io::{self, ErrorKind, Write};
use std::path::{Path, PathBuf};
use std::time::{Duration, SystemTime};

use crate::os::Content;
use crate::os::input::{self, FileKind};
use crate::os::output::{Destination, folder_of};
use crate::sim::time::SimTime;
use crate::text::strings::escaped;

/// The most commands kept in the history.
pub(crate) const HISTORY_LINES_MAX: usize = 200;
/// How long to wait for the lock of a state file.
const LOCK_WAIT_MS_MAX: u32 = 5_000;
/// The size at which the log is rotated to `kdrill.log.1`.
const LOG_BYTES_MAX: u64 = 1 << 20;
/// Precedes a command in the log.
const TYPED: &str = " typed: ";

/// `$XDG_CONFIG_HOME/kdrill/config.toml`, by default under `~/.config`.
pub(crate) fn config_file() -> Option<PathBuf> {
    Some(folder("XDG_CONFIG_HOME", ".config")?.join("config.toml"))
}

/// `$XDG_STATE_HOME/kdrill`, by default under `~/.local/state`.
pub(crate) fn state_folder() -> Option<PathBuf> {
    folder("XDG_STATE_HOME", ".local/state")
}

/// Whether `file` is in the state directory.
pub(crate) fn is_state_file(file: &Path) -> bool {
    let is_same = |folder| same_file::is_same_file(folder, folder_of(file)).unwrap_or(false);
    state_folder().is_some_and(is_same)
}

fn folder(variable: &str, below_home: &str) -> Option<PathBuf> {
    let path = |name| {
        std::env::var_os(name)
            .map(PathBuf::from)
            .filter(|path| path.is_absolute())
    };
    let base = path(variable).or_else(|| {
        Some(
            path("HOME")
                .or_else(|| path("USERPROFILE"))?
                .join(below_home),
        )
    })?;
    Some(base.join("kdrill"))
}

/// Locks `file` against other kdrill processes until the result is dropped. The lock is on a
/// sibling, because writing replaces the file itself.
#[expect(clippy::disallowed_methods, reason = "waits for another process")]
pub(crate) fn lock(file: &Path) -> io::Result<File> {
    file.parent().map_or(Ok(()), fs::create_dir_all)?;
    let name = format!(".{}.lock", file.file_name().unwrap_or_default().display());
    let lock = OpenOptions::new()
        .create(true)
        .truncate(false)
        .write(true)
        .open(file.with_file_name(name))?;
    for _ in 0..LOCK_WAIT_MS_MAX {
        match fs4::FileExt::try_lock(&lock) {
            Err(fs4::TryLockError::WouldBlock) => std::thread::sleep(Duration::from_millis(1)),
            // A file system without locks relies on atomic replacement alone.
            Ok(()) | Err(_) => return Ok(lock),
        }
    }
    Err(io::Error::other("another kdrill process holds its lock"))
}

/// The text of a state file; empty if it does not exist.
pub(crate) fn read_state(file: &Path) -> io::Result<String> {
    match input::read(file, FileKind::State) {
        Err(error) if error.kind() == ErrorKind::NotFound => Ok(String::new()),
        result => result,
    }
}

/// Renames a damaged state file to an unused name, and returns the warning to show.
pub(crate) fn set_aside(file: &Path, cause: &io::Error) -> io::Result<String> {
    let name = file.file_name().unwrap_or_default().display();
    let mut names =
        (1..u16::MAX).map(|number| file.with_file_name(format!("{name}.damaged-{number}")));
    let aside = names
        .find(|path| !path.exists())
        .ok_or(ErrorKind::AlreadyExists)?;
    fs::rename(file, &aside)?;
    Ok(escaped(&format!(
        "warning: {name} is damaged ({cause}); moved it to {}",
        aside.display()
    )))
}

/// State that persists between runs: history, log and tour marker. Inactive without a folder.
#[derive(Clone, Debug, Default)]
pub struct State {
    folder: Option<PathBuf>,
}

impl State {
    /// Opens the state in `folder`, which is created with access for its owner only.
    pub fn open(folder: Option<PathBuf>) -> Self {
        let mut builder = DirBuilder::new();
        #[cfg(unix)]
        std::os::unix::fs::DirBuilderExt::mode(&mut builder, 0o700);
        let is_made = |folder: &PathBuf| builder.recursive(true).create(folder).is_ok();
        Self {
            folder: folder.filter(is_made),
        }
    }

    /// Commands of earlier runs, oldest first.
    pub fn history(&self) -> Vec<String> {
        let text = self
            .file("history")
            .and_then(|file| read_state(&file).ok())
            .unwrap_or_default();
        let surplus = text.lines().count().saturating_sub(HISTORY_LINES_MAX);
        text.lines().skip(surplus).map(str::to_owned).collect()
    }

    /// Sets a damaged history file aside, and returns the warning to show.
    pub(crate) fn repair_history(&self) -> Option<String> {
        let file = self.file("history")?;
        let _lock = lock(&file).ok()?;
        let cause = read_state(&file).err()?;
        Some(set_aside(&file, &cause).unwrap_or_else(|_stays| input::unreadable(&file, &cause)))
    }

    /// Adds a command to the history. Rereads the file, as another kdrill may have changed it.
    pub fn remember(&self, line: &str) {
        let Some(file) = self.file("history") else {
            return;
        };
        let Ok(_lock) = lock(&file) else { return };
        if read_state(&file).is_err() {
            return;
        }
        let mut lines = self.history();
        lines.retain(|earlier| earlier != line);
        lines.push(format!("{line}\n"));
        let _kept =
            Destination::file(&file, Content::Text).and_then(|file| file.write(&lines.join("\n")));
    }

    /// Removes the commands that match `is_secret` from the history and, if any did, from the log.
    pub(crate) fn forget(&self, is_secret: &dyn Fn(&str) -> bool) {
        if !self.history().iter().any(|line| is_secret(line)) {
            return;
        }
        let _removed = self.remove_lines("history", is_secret);
        let has_secret = |line: &str| {
            line.split_once(TYPED)
                .is_some_and(|(_, command)| is_secret(command))
        };
        for log in ["kdrill.log", "kdrill.log.1"] {
            let _removed = self.remove_lines(log, &has_secret);
        }
    }

    fn remove_lines(&self, name: &str, is_removed: &dyn Fn(&str) -> bool) -> io::Result<()> {
        let file = self
            .file(name)
            .filter(|file| file.exists())
            .ok_or(ErrorKind::NotFound)?;
        let _lock = lock(&file)?;
        let text = read_state(&file)?;
        let kept = text.split_inclusive('\n').filter(|line| !is_removed(line));
        let written = Destination::file(&file, Content::Text)
            .and_then(|it| it.write(&kept.collect::<String>()));
        written.map_err(|error| error.cause)
    }

    /// Logs a command that was typed at this simulated time.
    pub(crate) fn log_command(&self, at: SimTime, command: &str) {
        self.log(&format!("{at}{TYPED}{command}"));
    }

    /// Whether to show the tour: true only once, and only if that can be recorded.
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

    /// Installs a hook that also writes panic messages to the log.
    pub(crate) fn log_panics(&self) {
        let state = self.clone();
        let before = std::panic::take_hook();
        std::panic::set_hook(Box::new(move |info| {
            state.log(&info.to_string());
            before(info);
        }));
    }

    /// The path of a state file; `None` without a folder.
    pub(crate) fn file(&self, name: &str) -> Option<PathBuf> {
        Some(self.folder.as_ref()?.join(name))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn history_keeps_only_the_latest_occurrence_of_a_command() {
        let folder = tempfile::tempdir().unwrap();
        let state = || State::open(Some(folder.path().join("kdrill")));
        for line in ["a", "b", "a"] {
            state().remember(line);
        }
        assert_eq!(state().history(), ["b", "a"]);
    }

    #[test]
    fn a_full_log_file_drops_its_old_content() {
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
    fn an_unwritable_state_directory_gives_no_history_and_no_tour() {
        let state = State::open(Some("/dev/null/kdrill".into()));
        state.remember("a");
        assert!(state.history().is_empty() && !state.take_tour());
    }
}

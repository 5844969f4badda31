//! The simulated shell's file system: in-memory files written in this run, simulated logs, and
//! read-only access to real files inside the allowed folders.

use std::path::{Component, Path, PathBuf};

use super::absent::STATIC_CHANGE;
use super::machine::{Machine, Stop, problem, unsupported};
use super::{TEXT_BYTES_MAX, expand, host, work};
use crate::command::{Kind, Problem};
use crate::os::input::{self, FileKind};
use crate::os::output;
use crate::text::pattern::is_in;

const FILES_MAX: usize = 256;
/// Files with these extensions hold nothing but secrets.
const SECRET_EXTENSIONS: &str = "jks key keystore keytab p12 pem pfx truststore";

pub(super) fn base_name(path: &str) -> &str {
    path.rsplit(['/', expand::MARKER_END])
        .next()
        .unwrap_or(path)
}

/// The key of a written file.
pub(super) fn normalized(path: &str) -> &str {
    path.trim_start_matches("./")
}

/// Fails for a path whose content would configure a real host, which writing cannot do here.
pub(super) fn check_writable(path: &str) -> Result<(), Stop> {
    let name = base_name(path);
    let folders = ["/etc/default/", "/etc/sysconfig/", "/etc/systemd/"];
    let is_unit = folders.iter().any(|it| path.starts_with(it));
    if is_unit || is_in(name, "server.properties kafka-server-start.sh") {
        return Err(unsupported(format!(
            "editing `{name}` is not simulated; {STATIC_CHANGE}"
        )));
    }
    let is_system = ["/dev/tcp/", "/dev/udp/", "/proc/", "/sys/"];
    if path.is_empty() || is_system.iter().any(|it| path.starts_with(it)) {
        return Err(unsupported(format!("writing to `{path}` is not simulated")));
    }
    Ok(())
}

impl Machine<'_> {
    /// The error for a missing file. It is `Unsupported`, because a real host may have the file.
    pub(super) fn no_such_file(&self, path: &str) -> Problem {
        let others = if self.state.folders.is_empty() {
            ""
        } else {
            ", and those in the folder of the scenario or runbook,"
        };
        let text =
            format!("{path}: no such file\nonly files written in this run{others} can be read");
        problem(&text).of_kind(Kind::Unsupported)
    }

    /// Keeps a file for the rest of the run, in memory.
    pub(super) fn write_file(&mut self, path: &str, text: &str, appends: bool) -> Result<(), Stop> {
        expand::check_set(&[path])?;
        check_writable(path)?;
        if path == "/dev/null" || !appends && !path.ends_with('*') && self.remove_filler(path)? {
            return Ok(());
        }
        let before = if appends { self.stored(path)? } else { None };
        let text = before.unwrap_or_default() + text;
        work::spend(text.len(), work::BYTE)?;
        let files = &mut self.state.files;
        let key = normalized(path);
        let others = files.iter().filter(|(name, _)| *name != key);
        let sizes: Vec<_> = others.map(|(_, it)| it.len()).collect();
        if sizes.len() >= FILES_MAX || sizes.iter().sum::<usize>() + text.len() > TEXT_BYTES_MAX {
            let size = TEXT_BYTES_MAX >> 20;
            return Err(format!("too many files (limit: {FILES_MAX} files, {size} MiB)").into());
        }
        if path.ends_with(".properties") {
            self.state.secrets.learn_file(path, &text)?;
        }
        files.insert(key.to_owned(), text.into());
        Ok(())
    }

    pub(super) fn read_stdin(&mut self, reader: &str) -> Result<String, Stop> {
        let missing = || format!("{reader} has no input\npipe a command into it, or name a file");
        let text = self.stdin.take().ok_or_else(missing)?;
        expand::check_set(&[&text])?;
        Ok(text)
    }

    pub(super) fn read_file(&mut self, path: &str) -> Result<String, Stop> {
        if is_in(path, "- /dev/stdin") {
            return self.read_stdin("the command");
        }
        if host::logs::is_log(path) && !self.state.files.contains_key(normalized(path)) {
            return self.log_file(path, None);
        }
        expand::check_set(&[path])?;
        if let Some(text) = self.stored(path)? {
            return Ok(text);
        }
        // Runbooks use their own hosts' directories, so fall back to the file name.
        let name = base_name(path);
        if name == "server.properties" {
            match self.server_properties() {
                Err(_) if self.stored(name)?.is_some() => {}
                found => return found,
            }
        }
        if self.filler_at(path).is_some() {
            return Err(unsupported(format!(
                "the text of `{name}` is not simulated; use `du`"
            )));
        }
        if path.starts_with(['/', '~'])
            && let Some(text) = self.stored(name)?
        {
            self.note(&format!("note: reading `{name}` in place of `{path}`"));
            return Ok(text);
        }
        Err(Stop::Failed(self.no_such_file(path)))
    }

    /// The text of a written or real file, if there is one.
    pub(super) fn stored(&mut self, path: &str) -> Result<Option<String>, Stop> {
        if path == "/dev/null" {
            return Ok(Some(String::new()));
        }
        if let Some(text) = self.state.files.get(normalized(path)) {
            work::spend(text.len(), work::BYTE)?;
            return Ok(Some(text.to_string()));
        }
        let mut folders = self.state.folders.iter().rev();
        let Some(file) = folders.find_map(|it| inside(it, path)) else {
            return Ok(None);
        };
        let extension = file.extension().unwrap_or_default().to_string_lossy();
        let extension = extension.to_ascii_lowercase();
        if is_in(&extension, SECRET_EXTENSIONS) {
            return Err(format!("{path}: key and certificate files are never read").into());
        }
        if extension == "toml" && self.backend.is_rehearsal() {
            return Err(format!("{path}: scenario files cannot be read in a rehearsal").into());
        }
        let text = input::read(&file, FileKind::Script)
            .map_err(|error| format!("{path} cannot be read: {error}"))?;
        work::spend_on(&text)?;
        output::protect(&file);
        self.state
            .secrets
            .learn_file(&file.to_string_lossy(), &text)?;
        Ok(Some(text))
    }
}

/// The regular file at `path`, if it is inside `folder` after following links, and not hidden.
fn inside(folder: &Path, path: &str) -> Option<PathBuf> {
    let written = Path::new(".").join(folder);
    let folder = written.canonicalize().ok()?;
    let is_visible = |path: &Path| {
        path.components().all(|part| match part {
            Component::Normal(name) => !name.to_string_lossy().starts_with('.'),
            other => other == Component::CurDir,
        })
    };
    let path = Path::new(path);
    let relative = path.strip_prefix(&folder).or(path.strip_prefix(&written));
    let relative = Some(relative.unwrap_or(path)).filter(|it| is_visible(it))?;
    let file = folder.join(relative).canonicalize().ok()?;
    (is_visible(file.strip_prefix(&folder).ok()?) && file.is_file()).then_some(file)
}

//! Exports the simulated logs of a run to one file per broker, controller or client process.
//!
//! At most [`BUFFER_BYTES`] of text are buffered, and only one file is open at a time. The files
//! are written in a hidden folder, and replace earlier ones only when the run is complete.

use std::fs::{self, File};
use std::io::{self, Write};
use std::path::{Path, PathBuf};

use same_file::is_same_file;
use tempfile::TempDir;

use super::fold::Fold;
use super::{processes, render, settings};
use crate::compact::SortedMap;
use crate::insight::observation::names;
use crate::os::Content;
use crate::os::output::WriteError;
use crate::sim::Simulation;
use crate::sim::config::{Config, Peer};
use crate::sim::fact::event_batch::EventBatch;
use crate::sim::fact::log_event::{LogEntry, Process};
use crate::sim::time::{SimSpan, SimTime};

const BUFFER_BYTES: usize = 4 << 20;
const NAME_CHARS_MAX: usize = 100;
/// An application that creates a client per record repeats unchanged settings at most this often.
const SETTINGS_INTERVAL: SimSpan = SimSpan::from_seconds(1);

#[derive(Debug)]
pub(crate) struct Export {
    fold: Fold,
    /// Each process's file, and its buffered text.
    files: SortedMap<Process, (PathBuf, String)>,
    buffered: usize,
    /// When each process last logged its settings, and the explicitly set properties among them.
    settings: SortedMap<Process, (SimTime, Vec<(String, String)>)>,
    staging: TempDir,
}

impl Export {
    /// Creates `directory`, for one file per simulated process. Fails if such a file would
    /// replace a folder, a scenario or one of `inputs`.
    pub(crate) fn create(
        directory: &Path,
        simulation: &Simulation,
        inputs: &[PathBuf],
    ) -> Result<Self, WriteError> {
        let config = simulation.config();
        let path = |process| directory.join(file_name(config, process));
        let files: SortedMap<_, _> = processes(config, Peer::Any)
            .filter(|process| process.is_exact(simulation))
            .map(|process| (process, (path(process), String::new())))
            .collect();
        // Only regular files: opening a named pipe would block.
        let inputs: Vec<_> = inputs.iter().filter(|it| it.is_file()).collect();
        for (path, _) in files.values().filter(|(path, _)| path.is_file()) {
            Content::admit(&[Content::Text], path).map_err(failed(path))?;
            if inputs
                .iter()
                .any(|it| is_same_file(it, path).unwrap_or(false))
            {
                return Err(failed(path)(io::Error::other("it is also an input")));
            }
        }
        fs::create_dir_all(directory).map_err(failed(directory))?;
        let staging = TempDir::with_prefix_in(".kdrill-", directory).map_err(failed(directory))?;
        for (path, _) in files.values() {
            if path.symlink_metadata().is_ok_and(|it| it.is_dir()) {
                return Err(failed(path)(io::Error::other("it is a folder")));
            }
            File::create_new(staged(&staging, path)).map_err(failed(path))?;
        }
        Ok(Self {
            fold: Fold::default(),
            files,
            buffered: 0,
            settings: SortedMap::default(),
            staging,
        })
    }

    /// Appends a batch's log lines. Must be called for every batch from time zero.
    pub(crate) fn observe(
        &mut self,
        batch: &EventBatch,
        simulation: &Simulation,
    ) -> Result<(), WriteError> {
        for entry in self.fold.entries(batch, simulation.config()) {
            let mut lines = render::lines(&entry, simulation);
            if lines.iter().any(|it| it.settings_of.is_some()) && !self.repeats(&entry, simulation)
            {
                let all = lines
                    .into_iter()
                    .flat_map(|it| it.with_settings(simulation));
                lines = all.collect();
            }
            let Some((_, text)) = self.files.get_mut(&entry.process) else {
                continue;
            };
            for line in lines {
                text.extend([&line.text, "\n"]);
                self.buffered += line.text.len() + 1;
            }
            if self.buffered >= BUFFER_BYTES {
                self.flush()?;
            }
        }
        Ok(())
    }

    /// Whether a starting client's settings equal those that its process has just logged.
    fn repeats(&mut self, start: &LogEntry, simulation: &Simulation) -> bool {
        let template = settings::template(start, simulation);
        let given = template.map(|it| it.properties()).unwrap_or_default();
        let last = self.settings.get(&start.process);
        let repeats = last.is_some_and(|it| start.at < it.0 + SETTINGS_INTERVAL && it.1 == given);
        if !repeats {
            self.settings.insert(start.process, (start.at, given));
        }
        repeats
    }

    /// Moves the files to their final paths. A symbolic link is replaced, not followed.
    pub(crate) fn commit(mut self) -> Result<(), WriteError> {
        self.flush()?;
        let mut paths = self.files.values().map(|(path, _)| path);
        paths.try_for_each(|it| fs::rename(staged(&self.staging, it), it).map_err(failed(it)))
    }

    fn flush(&mut self) -> Result<(), WriteError> {
        self.buffered = 0;
        for (path, text) in self.files.values_mut().filter(|(_, it)| !it.is_empty()) {
            let text = std::mem::take(text);
            let file = File::options()
                .append(true)
                .open(staged(&self.staging, path));
            file.and_then(|mut it| it.write_all(text.as_bytes()))
                .map_err(failed(path))?;
        }
        Ok(())
    }
}

fn staged(staging: &TempDir, path: &Path) -> PathBuf {
    staging.path().join(path.file_name().unwrap_or_default())
}

fn failed(path: &Path) -> impl FnOnce(io::Error) -> WriteError {
    move |cause| WriteError::of(path, cause)
}

/// A name that is unique on any file system. One that had to be changed ends in `~INDEX`.
fn file_name(config: &Config, process: Process) -> String {
    let (name, index) = match process {
        Process::Controller | Process::Broker(_) => (super::name(config, process), 0),
        Process::Producer(it) => (format!("producer-{}", names::producer(config, it)), it.0),
        Process::Consumer(it) => {
            let consumer = &config.consumers[it.index()];
            let group = names::group(config, consumer.group);
            (format!("consumer-{group}-{}", consumer.number), it.0)
        }
    };
    let safe = |c: char| match c.to_ascii_lowercase() {
        c @ ('a'..='z' | '0'..='9' | '.' | '-') => c,
        _ => '_',
    };
    match name
        .chars()
        .take(NAME_CHARS_MAX)
        .map(safe)
        .collect::<String>()
    {
        same if same == name => format!("{name}.log"),
        changed => format!("{changed}~{index}.log"),
    }
}

//! The results file of `kdrill sweep` and `kdrill swarm`, which lets them resume and be merged:
//! JSON lines, with a header and then one line per finished run.
//!
//! Invariants: one process appends at a time; a line is written with one call, so a kill can tear
//! only the last one; nothing but such a torn line is ever removed, and only from a file whose
//! header matches.
//!
//! The header's format number decides whether a file can be read. Runs of different kdrill versions
//! in one format are resumed and merged, with a note, because they can differ for the same seed.

use std::cmp::Reverse;
use std::fs::{File, OpenOptions};
use std::io::{self, BufRead, BufReader, ErrorKind, Read, Seek, SeekFrom, Write};
use std::path::{Path, PathBuf};

use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};
use serde_json::{Map, Value};

use super::shard::Shard;
use crate::app::refuse;
use crate::compact::Sort;
use crate::os::{Content, Exit, check_output, input, print_error};
use crate::text::strings::{escaped, listed};

const VERSION: &str = env!("CARGO_PKG_VERSION");
/// The format that is written. Raise it when a reader of this format would misread a file.
const FORMAT: u32 = 1;
const LINE_BYTES_MAX: u64 = 8 << 20;
/// The maximum number of characters of a plan's value in an error message.
const SHOWN_CHARS_MAX: usize = 200;

/// The command that wrote a results file.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, strum::Display)]
#[serde(rename_all = "lowercase")]
#[strum(serialize_all = "lowercase")]
pub(crate) enum Kind {
    Sweep,
    Swarm,
}

/// The first line of a results file.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub(crate) struct Header {
    pub(crate) kdrill: Kind,
    /// The version that began the file, or the oldest one in a merged file.
    pub(crate) version: String,
    shard: String,
    /// Everything that decides the runs. It is the same in all shards.
    plan: Value,
    #[serde(default = "first_format")]
    format: u32,
}

/// The fields that a header has in every format.
#[derive(Deserialize)]
struct Stamp {
    version: String,
    format: u32,
}

const fn first_format() -> u32 {
    1
}

impl Header {
    pub(crate) fn new(kdrill: Kind, shard: Shard, plan: &impl Serialize) -> Self {
        Self {
            kdrill,
            version: VERSION.to_owned(),
            shard: shard.to_string(),
            plan: serde_json::to_value(plan).unwrap_or_default(),
            format: FORMAT,
        }
    }

    /// Why runs under the two headers cannot be combined, apart from their shards.
    pub(crate) fn mismatch(&self, other: &Self) -> Option<String> {
        if self.kdrill != other.kdrill {
            return Some(format!("it is a {}, not a {}", self.kdrill, other.kdrill));
        }
        let shown = |value: &Value| -> String {
            let text = escaped(&value.to_string());
            text.chars().take(SHOWN_CHARS_MAX).collect()
        };
        let keys = other.plan.as_object().into_iter().flat_map(Map::keys);
        let mut differences: Vec<_> = keys
            .map(|key| (key.as_str(), &self.plan[key], &other.plan[key]))
            .filter(|(_, own, other)| own != other)
            .map(|(key, own, other)| (key == "inputs", escaped(key), shown(own), shown(other)))
            .collect();
        // The checksum explains least, so it comes last.
        differences.stable_sort();
        differences.first().map(|difference| match difference {
            (true, ..) => "the scenario's files differ".to_owned(),
            (false, key, own, other) => format!("its `{key}` is {own}, not {other}"),
        })
    }

    /// Why the runs of this header cannot be appended to the file that `reader` has opened.
    fn obstacle(&self, reader: &Reader) -> Option<String> {
        let shard = (reader.shard.to_string() != self.shard)
            .then(|| format!("it is shard {}, not {}", reader.shard, self.shard));
        reader.header.mismatch(self).or(shard)
    }

    /// Whether a file that begins with `start` has only a part of this header, from any version.
    fn is_torn_in(&self, start: &[u8]) -> bool {
        // The version is the second string value: {"kdrill":"sweep","version":"0.1.0",…
        let version = start.split(|&byte| byte == b'"').nth(7).unwrap_or_default();
        let whole = line(&Self {
            version: String::from_utf8_lossy(version).into_owned(),
            ..self.clone()
        });
        start.len() < whole.len() && whole.as_bytes().starts_with(start)
    }

    /// The default file for these runs in `folder`, named by the CRC-32 of the header line. One
    /// that another version left there is used unless this version has its own.
    pub(crate) fn default_file(&self, folder: &Path) -> PathBuf {
        let checksum = crc32fast::hash(line(self).as_bytes());
        let own = folder.join(format!("{checksum:08x}.jsonl"));
        if own.exists() {
            return own;
        }
        let entries = folder.read_dir().into_iter().flatten().flatten();
        let files = entries.map(|it| it.path()).filter(|it| it.is_file());
        let fits = |file: &PathBuf| Reader::open(file).is_ok_and(|it| self.obstacle(&it).is_none());
        files.filter(fits).min().unwrap_or(own)
    }
}

/// The oldest of the versions that wrote some runs. Prints a note if there are several.
pub(crate) fn combine_versions(mut versions: Vec<String>) -> String {
    versions.stable_sort_by_key(|version| {
        let numbers: Vec<_> = version
            .split('.')
            .map(|it| it.parse::<u64>().ok())
            .collect();
        Reverse((numbers, version.clone()))
    });
    versions.dedup();
    if versions.len() > 1 {
        let names: Vec<_> = versions.iter().map(String::as_str).collect();
        print_error(&format!(
            "note: these results mix runs of kdrill {}, which can differ for the same seed; \
             start over for the results of one version",
            escaped(&listed(&names, "and"))
        ));
    }
    versions.pop().unwrap_or_else(|| VERSION.to_owned())
}

/// A value as one line of a results file.
pub(crate) fn line(value: &impl Serialize) -> String {
    serde_json::to_string(value).unwrap_or_default() + "\n"
}

/// Reads a results file line by line. Errors are complete messages.
pub(crate) struct Reader {
    pub(crate) name: String,
    pub(crate) header: Header,
    pub(crate) shard: Shard,
    input: BufReader<Box<dyn Read>>,
}

impl Reader {
    pub(crate) fn open(path: &Path) -> Result<Self, String> {
        Self::new(path, input::open(path))
    }

    fn new(path: &Path, input: io::Result<Box<dyn Read>>) -> Result<Self, String> {
        let unreadable = |error| input::unreadable(path, &error);
        let name = shown(path);
        let mut input = BufReader::new(input.map_err(unreadable)?);
        let first = read_line(&mut input).map_err(unreadable)?;
        let foreign = |why: &str| format!("error: {name} is not a results file: {why}");
        if first.is_empty() {
            return Err(foreign("it is empty"));
        }
        if let Ok(Stamp { version, format }) = serde_json::from_slice(&first)
            && format > FORMAT
        {
            return Err(format!(
                "error: {name} was written by kdrill {} in results format {format}, and kdrill \
                 {VERSION} reads up to format {FORMAT}\n\nupgrade kdrill to read it",
                escaped(&version)
            ));
        }
        let header: Header = serde_json::from_slice(&first).map_err(|_no_header| {
            foreign("its first line is not the header that --results writes")
        })?;
        let shard = header.shard.parse().map_err(|why: String| foreign(&why))?;
        Ok(Self {
            name,
            header,
            shard,
            input,
        })
    }

    pub(crate) fn plan<P: DeserializeOwned>(&self) -> Result<P, String> {
        P::deserialize(&self.header.plan)
            .map_err(|error| self.damaged(1, &without_position(&error)))
    }

    /// Passes each run to `add`, which may reject it. Returns whether the last line is torn.
    pub(crate) fn runs<R: DeserializeOwned>(
        mut self,
        mut add: impl FnMut(R) -> Result<(), String>,
    ) -> Result<bool, String> {
        let mut number = 1;
        loop {
            number += 1;
            let line = read_line(&mut self.input);
            let line = line.map_err(|error| self.damaged(number, &error.to_string()))?;
            if line.is_empty() {
                return Ok(false);
            }
            if line.trim_ascii().is_empty() {
                continue;
            }
            match serde_json::from_slice(&line) {
                Ok(run) => add(run).map_err(|why| self.damaged(number, &why))?,
                Err(_) if !line.ends_with(b"\n") => return Ok(true),
                Err(error) => return Err(self.damaged(number, &without_position(&error))),
            }
        }
    }

    fn damaged(&self, line: u64, why: &str) -> String {
        let hint = match line {
            1 => "delete the file to start over",
            _ => "delete that line, then resume with the command that wrote the file",
        };
        format!(
            "error: {}, line {line}: {}\n\n{hint}",
            self.name,
            escaped(why)
        )
    }
}

fn without_position(error: &serde_json::Error) -> String {
    let text = error.to_string();
    let (text, _) = text.split_once(" at line ").unwrap_or((&text, ""));
    format!("invalid entry: {text}")
}

fn read_line(input: &mut impl BufRead) -> io::Result<Vec<u8>> {
    let mut line = Vec::new();
    input.take(LINE_BYTES_MAX).read_until(b'\n', &mut line)?;
    if line.len() as u64 == LINE_BYTES_MAX {
        let why = format!("a line is longer than {} MiB", LINE_BYTES_MAX >> 20);
        return Err(io::Error::new(ErrorKind::InvalidData, why));
    }
    Ok(line)
}

pub(crate) fn shown(path: &Path) -> String {
    escaped(&path.display().to_string())
}

/// A results file that this process has locked for appending.
#[derive(Debug)]
pub(crate) struct Journal {
    file: File,
    path: PathBuf,
    /// The version in the header, if the file had runs when it was resumed.
    resumed_version: Option<String>,
    has_appended: bool,
}

impl Journal {
    /// Opens or creates the file, and locks it until it is dropped.
    pub(crate) fn lock(path: &Path) -> io::Result<Self> {
        if path == Path::new("-") || (path.exists() && !path.is_file()) {
            return Err(io::Error::other("results need a regular file"));
        }
        let mut options = OpenOptions::new();
        options.read(true).write(true).create(true).truncate(false);
        let file = options.open(path)?;
        // Without locks on this file system, the next reader still finds repeated runs.
        if let Err(fs4::TryLockError::WouldBlock) = fs4::FileExt::try_lock(&file) {
            let why = "another kdrill process is writing to it";
            return Err(io::Error::new(ErrorKind::WouldBlock, why));
        }
        Ok(Self {
            file,
            path: path.to_owned(),
            resumed_version: None,
            has_appended: false,
        })
    }

    /// [`Journal::lock`] with its error printed.
    pub(crate) fn open(path: &Path) -> Result<Self, Exit> {
        check_output(Some(path), &[Content::JsonLines])?;
        Self::lock(path).map_err(|error| unwritten(path, &error))
    }

    pub(crate) fn path(&self) -> &Path {
        &self.path
    }

    /// Passes the recorded runs to `add`, and prepares the file for more. Prints its errors.
    pub(crate) fn resume<R: DeserializeOwned>(
        &mut self,
        header: &Header,
        mut add: impl FnMut(R) -> Result<(), String>,
    ) -> Result<(), Exit> {
        let path = self.path.clone();
        let failed = |error| unwritten(&path, &error);
        let start = self.read_from(0, LINE_BYTES_MAX).map_err(failed)?;
        if header.is_torn_in(&start) {
            // A new file, or one whose process was killed while it wrote the header.
            self.file.set_len(0).map_err(failed)?;
            self.file.rewind().map_err(failed)?;
            return self.file.write_all(line(header).as_bytes()).map_err(failed);
        }
        self.file.rewind().map_err(failed)?;
        let input = self.file.try_clone().map_err(failed)?;
        let reader = Reader::new(&path, Ok(input::decoded(Box::new(input)))).map_err(refuse)?;
        // A crash can leave zeros further on, in a torn last line.
        let encoding = (start.iter().take(4).any(|&byte| byte == 0))
            .then(|| "it is no longer UTF-8".to_owned());
        if let Some(why) = header.obstacle(&reader).or(encoding) {
            return Err(refuse(format!(
                "error: cannot resume from {}: {why}\n\n\
                 name another file with --results, or delete this one to start over",
                reader.name
            )));
        }
        let version = reader.header.version.clone();
        let is_torn = reader.runs(|run| {
            self.resumed_version.get_or_insert_with(|| version.clone());
            add(run)
        });
        let is_torn = is_torn.map_err(refuse)?;
        self.end_last_line(is_torn).map_err(failed)
    }

    fn read_from(&mut self, offset: u64, bytes_max: u64) -> io::Result<Vec<u8>> {
        let mut bytes = Vec::new();
        self.file.seek(SeekFrom::Start(offset))?;
        (&self.file).take(bytes_max).read_to_end(&mut bytes)?;
        Ok(bytes)
    }

    /// Drops a torn last line, or ends a complete one that lacks its line feed.
    fn end_last_line(&mut self, is_torn: bool) -> io::Result<()> {
        let window = if is_torn { LINE_BYTES_MAX } else { 1 };
        let offset = self.file.metadata()?.len().saturating_sub(window);
        let tail = self.read_from(offset, window)?;
        match memchr::memrchr(b'\n', &tail) {
            Some(at) if is_torn => self.file.set_len(offset + at as u64 + 1)?,
            Some(_) => {}
            None => self.file.write_all(b"\n")?,
        }
        self.file.seek(SeekFrom::End(0)).map(drop)
    }

    pub(crate) fn append(&mut self, run: &impl Serialize) -> io::Result<()> {
        self.has_appended = true;
        self.file.write_all(line(run).as_bytes())
    }

    /// Prints a note if this process has added runs to those of another version.
    pub(crate) fn note_mixed_versions(&self) {
        if let Some(resumed) = self.resumed_version.clone().filter(|_| self.has_appended) {
            combine_versions(vec![resumed, VERSION.to_owned()]);
        }
    }

    /// Waits until the runs are on disk.
    pub(crate) fn sync(&self) -> io::Result<()> {
        self.file.sync_data()
    }
}

/// Prints why a results file cannot be written.
pub(crate) fn unwritten(path: &Path, error: &io::Error) -> Exit {
    crate::app::unwritten(format!("could not write {}: {error}", shown(path)))
}

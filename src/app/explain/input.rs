//! The input of `kdrill explain`: decides whether the arguments are an error message or file names,
//! and reads the files.

use std::io::{self, IsTerminal, Read};
use std::path::Path;

use crate::os::input::{self, FileKind};
use crate::os::print_error;
use crate::secrets;
use crate::text::pattern::pattern;

/// The maximum size of all files together.
const BYTES_MAX: u64 = FileKind::Data.bytes_max();
/// The number of leading bytes that decide whether a file is text.
const SAMPLE_BYTES: usize = 4_096;

#[derive(Default)]
pub(super) struct Input {
    pub(super) text: String,
    /// Each file's name, and the number of lines in `text` before it.
    files: Vec<(String, usize)>,
}

impl Input {
    /// Reads the message or files that the arguments give. The error is ready to print.
    pub(super) fn read(arguments: &[String]) -> Result<Self, String> {
        let is_file = |it: &String| it == "-" || Path::new(it).exists() || is_path(it);
        let mut input = Self::default();
        if arguments.is_empty() && !io::stdin().is_terminal() {
            input.add("-")?;
        } else if arguments.iter().all(is_file) {
            arguments.iter().try_for_each(|it| input.add(it))?;
        } else if let Some(missing) = mistyped(arguments) {
            input.add(missing)?;
        } else {
            input.text = arguments.join(" ");
        }
        if input.text.trim().is_empty() {
            return Err("error: there is nothing to explain\n\n\
                give an error message, a symptom, a file, or - for standard input"
                .to_owned());
        }
        Ok(input)
    }

    /// The file and its own line number for a line of `text`. Standard input has no name.
    pub(super) fn locate(&self, line: usize) -> (Option<String>, usize) {
        match self.files.iter().rfind(|(_, before)| *before < line) {
            Some((name, before)) => (Some(name.clone()).filter(|it| it != "-"), line - before),
            None => (None, line),
        }
    }

    fn add(&mut self, name: &str) -> Result<(), String> {
        if name == "-" && io::stdin().is_terminal() {
            print_error("Paste the message, then press Ctrl+D on an empty line (Windows: Ctrl+Z).");
        }
        let room = BYTES_MAX.saturating_sub(self.text.len() as u64);
        let shown = secrets::masked(name);
        let text = read(Path::new(name), room)
            .map_err(|error| input::unreadable(Path::new(&shown), &error))?;
        let before = memchr::memchr_iter(b'\n', self.text.as_bytes()).count();
        self.files.push((shown, before));
        self.text.extend([&text, "\n"]);
        Ok(())
    }
}

/// Whether an argument is meant as a path, even if nothing is there.
fn is_path(argument: &str) -> bool {
    let word = pattern!(r"^[^\s]*([/\\][^\s]*|\.[a-z0-9]{1,6})$");
    let with_spaces =
        pattern!(r"^(\S+ ){1,2}\S+\.(log|txt|out|json)$|^(\.{0,2}/|~/|[A-Z]:\\)[^:\n]*$");
    word.is_match(argument) || with_spaces.is_match(argument) && !argument.contains(": ")
}

/// The first argument that does not exist, in a list that starts with an existing file.
fn mistyped(arguments: &[String]) -> Option<&String> {
    let first = arguments.first()?;
    let missing = arguments.iter().find(|it| !Path::new(it).exists());
    missing.filter(|_| Path::new(first).is_file())
}

/// Logs have stray bytes and holes, so only a file that starts as binary data is refused.
fn read(path: &Path, bytes_max: u64) -> io::Result<String> {
    let mut bytes = Vec::new();
    input::open(path)?
        .take(bytes_max + 1)
        .read_to_end(&mut bytes)?;
    let sample = bytes.iter().skip_while(|it| **it == 0).take(SAMPLE_BYTES);
    let is_control = |it: &&u8| **it < b' ' && !b"\t\n\r\x1b".contains(it);
    let length = sample.clone().count();
    let controls = sample.filter(is_control).count();
    let problem = if bytes.starts_with(&[0x1f, 0x8b]) {
        "it is compressed; pipe it through `zcat`".to_owned()
    } else if controls * 20 > length || length == 0 && !bytes.is_empty() {
        "it is not a text file".to_owned()
    } else if bytes.len() as u64 > bytes_max {
        let limit = BYTES_MAX >> 20;
        format!("the input is above {limit} MiB; pipe a part of it, as from `tail -n 100000`")
    } else {
        let text = String::from_utf8_lossy(&bytes);
        return Ok(text.replace("\r\n", "\n").replace('\r', "\n"));
    };
    Err(io::Error::other(problem))
}

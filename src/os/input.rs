//! Reads the user's input files and pipes, with size limits, encodings and normalized line ends.

use std::fs::File;
use std::io::{self, ErrorKind, Read};
use std::path::{Path, PathBuf};
use std::sync::atomic::{AtomicUsize, Ordering};
use std::sync::{Mutex, PoisonError};

use chardetng::{EncodingDetector, Iso2022JpDetection, Utf8Detection};
use encoding_rs_io::DecodeReaderBytesBuilder;

use crate::compact::SortedMap;
use crate::text::strings::escaped;

/// The kind of an input file, which determines its size limit and encodings.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum FileKind {
    Scenario,
    /// A client or broker configuration, a log, or a tool's output.
    Import,
    /// A key list or payload sample.
    Data,
    /// A rehearsal script, a key script or `config.toml`.
    Script,
    /// Command history or `rehearsals.json`.
    State,
}

impl FileKind {
    pub(crate) const fn bytes_max(self) -> u64 {
        match self {
            Self::Script => 1 << 20,
            Self::Scenario | Self::State => 4 << 20,
            Self::Import => 8 << 20,
            Self::Data => 64 << 20,
        }
    }
}

/// An inherited pipe can be read only once, but `diff` and `--until` load a scenario twice.
static PIPES: Mutex<SortedMap<PathBuf, String>> = Mutex::new(SortedMap::new());

/// The number of [`Frozen`] guards, and the files that were read under them.
static FREEZES: AtomicUsize = AtomicUsize::new(0);
static FROZEN: Mutex<SortedMap<PathBuf, String>> = Mutex::new(SortedMap::new());

/// While this guard lives, scenario files are cached, so an edit cannot affect later loads.
#[derive(Debug)]
pub(crate) struct Frozen(());

pub(crate) fn freeze() -> Frozen {
    FREEZES.fetch_add(1, Ordering::SeqCst);
    Frozen(())
}

impl Drop for Frozen {
    fn drop(&mut self) {
        if FREEZES.fetch_sub(1, Ordering::SeqCst) == 1 {
            FROZEN
                .lock()
                .unwrap_or_else(PoisonError::into_inner)
                .clear();
        }
    }
}

/// Adds the contents of a scenario's files to a checksum. Their paths and line ends do not count.
pub(crate) fn hash(files: &[PathBuf], hasher: &mut crc32fast::Hasher) {
    for file in files {
        hasher.update(read(file, FileKind::Data).unwrap_or_default().as_bytes());
        hasher.update(&[0]);
    }
}

/// Reads a whole text file, or standard input for `-`. Lines end with `\n`.
pub(crate) fn read(path: &Path, kind: FileKind) -> io::Result<String> {
    let is_of_scenario = !matches!(kind, FileKind::Script | FileKind::State);
    let cache = if is_inherited(path) {
        &PIPES
    } else if is_of_scenario && FREEZES.load(Ordering::SeqCst) > 0 {
        &FROZEN
    } else {
        return read_once(path, kind);
    };
    let mut texts = cache.lock().unwrap_or_else(PoisonError::into_inner);
    if let Some(text) = texts.get(path) {
        return Ok(text.clone());
    }
    let text = read_once(path, kind)?;
    texts.insert(path.to_owned(), text.clone());
    Ok(text)
}

fn read_once(path: &Path, kind: FileKind) -> io::Result<String> {
    let limit = kind.bytes_max();
    let mut bytes = Vec::new();
    open(path)?.take(limit + 1).read_to_end(&mut bytes)?;
    if bytes.len() as u64 > limit {
        return Err(io::Error::new(
            ErrorKind::FileTooLarge,
            format!("it is too large: the limit is {} MiB", limit >> 20),
        ));
    }
    decode(bytes, kind)
}

/// Opens a stream without its byte order mark. If that says UTF-16, the stream becomes UTF-8; other
/// bytes pass unchanged.
pub(crate) fn open(path: &Path) -> io::Result<Box<dyn Read>> {
    let source: Box<dyn Read> = if path == Path::new("-") {
        Box::new(io::stdin())
    } else if path.is_dir() {
        return Err(io::Error::new(ErrorKind::IsADirectory, "it is a folder"));
    } else {
        Box::new(File::open(path)?)
    };
    Ok(decoded(source))
}

/// [`open`] for a stream that is already open.
pub(crate) fn decoded(source: Box<dyn Read>) -> Box<dyn Read> {
    Box::new(
        DecodeReaderBytesBuilder::new()
            .utf8_passthru(true)
            .strip_bom(true)
            .build(source),
    )
}

/// Refuses bytes that no text has. UTF-16 without a byte order mark would pass as UTF-8 otherwise.
pub(crate) fn check_text(bytes: &[u8]) -> io::Result<()> {
    match memchr::memchr(0, bytes) {
        Some(_) => Err(invalid(
            "it is not a text file in UTF-8, or in UTF-16 with a byte order mark",
        )),
        None => Ok(()),
    }
}

fn decode(bytes: Vec<u8>, kind: FileKind) -> io::Result<String> {
    check_text(&bytes)?;
    let text = match kind {
        FileKind::Import => detected(&bytes),
        FileKind::Scenario | FileKind::Data | FileKind::Script | FileKind::State => utf8(bytes)?,
    };
    Ok(match (text.contains('\r'), text.contains('\n')) {
        (false, _) => text,
        (true, true) if kind == FileKind::Data => text.replace("\r\n", "\n"),
        (true, _) => text.replace("\r\n", "\n").replace('\r', "\n"),
    })
}

/// The text in the encoding that `chardetng` finds.
fn detected(bytes: &[u8]) -> String {
    let mut detector = EncodingDetector::new(Iso2022JpDetection::Deny);
    detector.feed(bytes, true);
    // A Western European domain favours ISO 8859-1, the encoding of Java's properties files.
    let encoding = detector.guess(Some(b"de"), Utf8Detection::Allow);
    encoding.decode_without_bom_handling(bytes).0.into_owned()
}

fn utf8(bytes: Vec<u8>) -> io::Result<String> {
    String::from_utf8(bytes).map_err(|error| {
        let bytes = error.as_bytes();
        let at = error.utf8_error().valid_up_to();
        let line = memchr::memchr_iter(b'\n', &bytes[..at]).count() + 1;
        invalid(&format!(
            "byte {at} (0x{:02x}, in line {line}) is not UTF-8; save the file as UTF-8",
            bytes[at]
        ))
    })
}

fn invalid(why: &str) -> io::Error {
    io::Error::new(ErrorKind::InvalidData, why)
}

/// The message for a file that [`read`] refused.
pub(crate) fn unreadable(path: &Path, error: &io::Error) -> String {
    escaped(&format!(
        "error: {} cannot be read: {error}",
        path.display()
    ))
}

/// Whether the path means something only to this process: `-`, `/dev/stdin` or `<(…)`.
pub(crate) fn is_inherited(path: &Path) -> bool {
    path == Path::new("-") || path == Path::new("/dev/stdin") || is_descriptor(path)
}

/// Whether the path names an open file descriptor, such as `/dev/fd/3`.
pub(crate) fn is_descriptor(path: &Path) -> bool {
    path.starts_with("/dev/fd") || path.starts_with("/proc/self/fd")
}

#[cfg(test)]
mod tests {
    use super::*;

    fn read_bytes(bytes: &[u8], kind: FileKind) -> io::Result<String> {
        let file = tempfile::NamedTempFile::new()?;
        std::fs::write(&file, bytes)?;
        read(file.path(), kind)
    }

    #[test]
    fn encodings_and_line_ends_give_the_same_text() {
        for text in ["a=ü\nb\n", "a=ü\r\nb\r\n", "a=ü\rb\r"] {
            let marked = format!("\u{feff}{text}");
            let little = marked.encode_utf16().flat_map(u16::to_le_bytes).collect();
            let big = marked.encode_utf16().flat_map(u16::to_be_bytes).collect();
            for bytes in [text.as_bytes().to_vec(), marked.into_bytes(), little, big] {
                for kind in [FileKind::Script, FileKind::Import] {
                    assert_eq!(read_bytes(&bytes, kind).unwrap(), "a=ü\nb\n");
                }
            }
        }
    }

    #[test]
    fn a_stream_loses_its_byte_order_mark_and_keeps_other_bytes() {
        let mut bytes = Vec::new();
        let mut stream = decoded(Box::new(&b"\xef\xbb\xbfa\n\xff"[..]));
        stream.read_to_end(&mut bytes).unwrap();
        assert_eq!(bytes, b"a\n\xff");
    }

    #[test]
    fn utf_32_and_unmarked_utf_16_are_refused_with_the_accepted_encodings() {
        for bytes in [&b"a\0=\0"[..], b"\0a\0=", b"\xff\xfe\0\0a\0\0\0"] {
            let error = read_bytes(bytes, FileKind::Scenario).unwrap_err();
            assert!(error.to_string().contains("byte order mark"), "{error}");
        }
    }

    #[test]
    fn latin_1_is_read_in_configurations_but_not_in_keys_whose_hash_would_change() {
        for text in ["für", "# café", "# 5 µs\n", "a=pâte\n", "# ©2024\n"] {
            let bytes = encoding_rs::mem::encode_latin1_lossy(text);
            assert_eq!(read_bytes(&bytes, FileKind::Import).unwrap(), text);
            assert!(read_bytes(&bytes, FileKind::Data).is_err());
        }
    }

    #[test]
    fn latin_1_far_behind_the_first_special_character_is_not_replaced() {
        // The first two bytes are also one character of UTF-8.
        let text = format!("# Â°\n{}# für\n", "acks=all\n".repeat(5_000));
        let bytes = encoding_rs::mem::encode_latin1_lossy(&text);
        assert_eq!(read_bytes(&bytes, FileKind::Import).unwrap(), text);
    }

    #[test]
    fn a_state_file_that_is_not_utf_8_is_damaged() {
        let error = read_bytes(b"caf\xe9\n", FileKind::State).unwrap_err();
        assert_eq!(error.kind(), ErrorKind::InvalidData);
    }
}

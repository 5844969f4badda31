//! The phrase matcher of `kdrill explain`: indexes every spelling of each Kafka error (code,
//! exception class, message), and matches it against text.
//!
//! Only letters are compared, ignoring case. A phrase therefore matches regardless of numbers,
//! punctuation and line wrapping. `QUEUE_FULL` also matches `QueueFull`.

use std::sync::LazyLock;

use super::catalog::{self, Error};
use crate::compact::Sort;
use crate::kafka::error::ErrorCode;
use crate::kafka::exception::ExceptionClass;
use crate::kafka::rdkafka_error::RdkafkaError;
use crate::text::pattern::pattern;

/// The most bytes between two letters of a phrase: a number, or a line break with its padding.
const GAP_MAX: usize = 100;
/// The most bytes of a class's package that are examined.
const PACKAGE_MAX: usize = 80;

pub(super) struct Phrase {
    pub(super) error: &'static Error,
    /// Whether the phrase matches only on a line that is about Kafka.
    pub(super) is_generic: bool,
    form: Form,
    /// In lower case.
    letters: Vec<u8>,
    key: u32,
}

#[derive(Clone, Copy, PartialEq, Eq)]
enum Form {
    Words,
    /// An identifier, which does not match the same words in a sentence.
    Name,
    /// One of librdkafka's own codes, such as `_STATE`: upper case, after an underscore.
    LocalCode,
    /// A status that ends a message, as in `; error code: 401`: lower case, and before a number.
    Status,
}

/// All phrases, sorted by key and then longest first.
static PHRASES: LazyLock<Vec<Phrase>> = LazyLock::new(|| {
    let mut all = Vec::new();
    for error in catalog::errors() {
        let mut add = |text: &str, is_generic| all.push(Phrase::new(error, text, is_generic));
        for (codes, texts, is_generic) in [
            (&error.codes, &error.texts, false),
            (&error.generic_codes, &error.generic_texts, true),
        ] {
            for code in codes {
                spell(code, is_generic, &mut add);
            }
            for text in texts {
                add(text, is_generic);
            }
        }
    }
    all.stable_sort_by_key(|it| (it.key, std::cmp::Reverse(it.letters.len())));
    all
});

/// Adds the names, class and texts that clients have for an error code.
fn spell(code: &str, is_generic: bool, add: &mut dyn FnMut(&str, bool)) {
    add(code, is_generic);
    if let Some(error) = ErrorCode::from_name(code) {
        add(error.default_message(), is_generic);
        // franz-go prints both, which no other software does.
        add(&format!("{code}: {}", error.default_message()), false);
        // `TimeoutException` is shared by all timeouts, so it identifies no code.
        if error.exception() != ExceptionClass::Timeout {
            add(error.exception().simple_name(), is_generic);
        }
    }
    if let Some(error) = RdkafkaError::from_name(code).filter(|it| *it != RdkafkaError::Unknown) {
        add(error.text(), false);
        add(error.name(), is_generic);
    }
    if code.starts_with('_') {
        // .NET and Go.
        add(&format!("Local{code}"), true);
        add(&format!("Err{code}"), true);
    }
}

/// The phrases that can start at the beginning of `text`, the longest first.
pub(super) fn candidates(text: &[u8]) -> impl Iterator<Item = &'static Phrase> {
    let key = key(&text[..text.len().min(GAP_MAX)]);
    let first = PHRASES.partition_point(|it| it.key < key);
    PHRASES[first..].iter().take_while(move |it| it.key == key)
}

/// The errors with a name that contains `part`.
pub(super) fn named(part: &str) -> impl Iterator<Item = &'static Error> {
    let part: Vec<_> = letters(part.as_bytes()).collect();
    let is_named = move |it: &&Phrase| {
        it.form != Form::Words && memchr::memmem::find(&it.letters, &part).is_some()
    };
    PHRASES.iter().filter(is_named).map(|it| it.error)
}

/// Whether a word starts or ends before `text[at]`, also inside `ErrQueueFull` or `JSError`.
pub(super) fn is_boundary(text: &[u8], at: usize) -> bool {
    let byte = |at: usize| text.get(at).copied().unwrap_or(b' ');
    let before = byte(at.wrapping_sub(1));
    let here = byte(at);
    !before.is_ascii_alphabetic()
        || !here.is_ascii_alphabetic()
        || here.is_ascii_uppercase()
            && (before.is_ascii_lowercase() || byte(at + 1).is_ascii_lowercase())
}

fn letters(text: &[u8]) -> impl Iterator<Item = u8> {
    let letters = text.iter().filter(|it| it.is_ascii_alphabetic());
    letters.map(u8::to_ascii_lowercase)
}

/// The lookup key of a phrase: its first three letters, in lower case.
fn key(text: &[u8]) -> u32 {
    letters(text)
        .take(3)
        .fold(0, |key, it| key << 8 | u32::from(it))
}

impl Phrase {
    fn new(error: &'static Error, text: &str, is_generic: bool) -> Self {
        let form = if text.starts_with('_') {
            Form::LocalCode
        } else if text.starts_with(';') {
            Form::Status
        } else if text.contains([' ', '.']) {
            Form::Words
        } else {
            Form::Name
        };
        Self {
            error,
            is_generic,
            form,
            letters: letters(text.as_bytes()).collect(),
            key: key(text.as_bytes()),
        }
    }

    /// Where the phrase ends, if it starts at `text[start]`.
    pub(super) fn end(&self, text: &[u8], start: usize) -> Option<usize> {
        let mut end = start;
        for letter in &self.letters {
            let mut rest = text[end..].iter().take(GAP_MAX);
            end += rest.position(u8::is_ascii_alphabetic)? + 1;
            if text[end - 1].to_ascii_lowercase() != *letter {
                return None;
            }
        }
        let before = &text[..start];
        let found = &text[start..end];
        let fits = match self.form {
            Form::Words => true,
            Form::Name => {
                let is_joined = found.iter().all(|it| !b" .:-".contains(it));
                (is_joined || found.contains(&b'\n')) && !is_foreign(before)
            }
            Form::Status => {
                let has_number = matches!(text[end..], [b':', b' ', b'0'..=b'9', ..]);
                has_number && before.ends_with(b"; ") && found[0].is_ascii_lowercase()
            }
            Form::LocalCode => {
                before.ends_with(b"_")
                    && !before[..start - 1]
                        .last()
                        .is_some_and(u8::is_ascii_alphanumeric)
                    && !found.iter().any(u8::is_ascii_lowercase)
                    && text.get(end) != Some(&b'_')
            }
        };
        (fits && is_boundary(text, end)).then_some(end)
    }
}

/// Whether a name that follows `before` is qualified by a package that is not a Kafka client's.
fn is_foreign(before: &[u8]) -> bool {
    let is_part = |it: &&u8| it.is_ascii_alphanumeric() || b"._".contains(it);
    let length = before.iter().rev().take(PACKAGE_MAX).take_while(is_part);
    let prefix = String::from_utf8_lossy(&before[before.len() - length.count()..]);
    pattern!(r"[a-zA-Z]\.").is_match(&prefix)
        && !pattern!(r"(?i)kafka|sarama|kerr\.|o\.a\.k|^error|\.errors\.$").is_match(&prefix)
}

//! Scans a message, stack trace or log for the errors that `kdrill explain` knows, in linear time.

use std::borrow::Cow;
use std::cmp::Reverse;
use std::ops::Range;

use super::catalog::{Client, Error, Rank};
use super::platform::{self, Platform};
use super::{phrases, search};
use crate::compact::Sort;
use crate::text::pattern::pattern;

/// Bytes on each side of a match that are searched for its numbers and topic.
const CONTEXT_BYTES: usize = 400;
/// Bytes on each side of a match that count as its surrounding lines.
const NEARBY_BYTES: usize = 2_000;
/// Matches on different lines belong to one message if at most this many bytes separate them.
const WRAP_BYTES: usize = 40;
/// The most bytes and non-empty lines, without stack frames, of a pasted message. More is a log.
const EXCERPT_BYTES_MAX: usize = 2_000;
const EXCERPT_LINES_MAX: usize = 12;
/// The most bytes of a report with code or settings.
const REPORT_BYTES_MAX: usize = 4_000;
/// Matches on each side of one that can belong to the same message.
const NEIGHBORS: usize = 8;

/// All occurrences of one error in a text.
#[expect(clippy::struct_excessive_bools, reason = "they are independent")]
pub(crate) struct Detection {
    pub(super) error: &'static Error,
    /// The first matching line, counted from 1.
    pub(super) line: usize,
    /// The number of matching lines.
    pub(super) lines: usize,
    /// The text of the first match.
    pub(super) matched: String,
    /// Whether the text only suggests the entry, by the words that `matched` lists.
    pub(super) is_by_class: bool,
    /// Whether other software has the same words, and the text does not name Kafka, names another
    /// system or is from a record's handler.
    pub(super) assumes_kafka: bool,
    /// Whether the message, or else the whole input, shows a consumer and no producer.
    pub(super) shows_consumer: bool,
    /// The text around the first match. It is never shown.
    pub(super) context: String,
    /// Like `context`, with the surrounding lines.
    pub(super) nearby: String,
    /// The line of the first match and its stack trace; `None` without an error message.
    pub(super) entry: Option<String>,
    /// The platforms that the input mentions, those nearest to the match first.
    pub(super) platforms: Vec<&'static Platform>,
}

impl Detection {
    /// A symptom that the user's `text` describes. `matched` is shown, so it must hold no secret.
    pub(super) fn of_symptom(symptom: &'static Error, matched: String, text: &str) -> Self {
        let (platforms, shows_consumer) = clients_in(text);
        let passage = one_line(text);
        Self {
            error: symptom,
            line: 1,
            lines: 1,
            matched,
            is_by_class: false,
            assumes_kafka: false,
            shows_consumer,
            context: passage.clone(),
            nearby: passage,
            entry: None,
            // Unlike an error's wording, a description does not show which client has the problem.
            platforms: platform::unambiguous(platforms),
        }
    }

    /// The client that raised the error; never `Either`.
    pub(super) fn client(&self) -> Client {
        match self.error.client {
            Client::Either if self.shows_consumer => Client::Consumer,
            Client::Either => Client::Producer,
            client => client,
        }
    }

    /// Adds the platforms that a configuration file mentions outside its comment lines.
    pub(crate) fn add_platforms_of(&mut self, file: &str) {
        let settings = pattern!(r"(?m)^\s*(#|//).*").replace_all(file, "");
        self.platforms.extend(platform::mentioned(&settings));
    }
}

struct Hit {
    error: &'static Error,
    bytes: Range<usize>,
    line: usize,
    /// The number of `Caused by` links before it in its stack trace.
    depth: usize,
    /// The line on which its log entry begins.
    entry_line: usize,
    is_generic: bool,
}

/// The errors in a text, the root error first.
pub(crate) fn detections(text: &str) -> Vec<Detection> {
    // Colour codes, raw or escaped; other escapes of JSON and syslog; stack frames.
    let noise = pattern!(
        r"(?x) (?:\x1b|\\u001[bB]|\\x1[bB]|\\e|\\033|\#033|\^\[) \[ [0-9;]* [mK] | \[ [0-9;]+ m(?-u:\b)
        | (?:\\+t|(?-u:\b)) at \x20 [a-zA-Z0-9_$.<>/@-]+ \( [^()\n]* \)
        | \\+ (?:[nrt]|u00[0-9a-fA-F]{2}) | &(?:quot|amp|lt|gt|apos);"
    );
    let original = text;
    // A serializer's frame shows that the record was not sent.
    let text = noise.replace_all(text, |found: &regex::Captures<'_>| {
        const FRAME: &str = "Serializer.serialize(";
        if found[0].contains(FRAME) {
            format!(" {FRAME}) ")
        } else {
            " ".to_owned()
        }
    });
    // A short text that names no other system is meant to be about Kafka.
    let is_report = text.len() <= REPORT_BYTES_MAX;
    let is_own = is_report && !search::names_other_system(&text);
    let mut hits = hits_in(&text, is_own && is_excerpt(&text));
    // So is a report with code, probably, if any of its lines is.
    let mut is_guess = hits.is_empty() && is_own && !is_excerpt(&text) && names_kafka(original);
    if is_guess {
        hits = hits_in(&text, true);
    }
    if is_report {
        hits.retain(|it| !it.is_denied(&text));
        if hits.iter().all(|it| it.is_of_another_logger(&text)) {
            is_guess = true;
        } else {
            hits.retain(|it| !it.is_of_another_logger(&text));
        }
    }
    // Each detection, with its last line and its greatest `Caused by` depth.
    let mut found: Vec<(Detection, usize, usize)> = Vec::new();
    for (index, hit) in hits.iter().enumerate() {
        let near = &hits[index.saturating_sub(NEIGHBORS)..hits.len().min(index + NEIGHBORS)];
        if near.iter().any(|it| it.refines(hit)) {
            continue;
        }
        match found.iter_mut().find(|it| it.0.error.id == hit.error.id) {
            Some((detection, line, depth)) => {
                // A report's title names the error, and a later line quotes it with its details.
                if is_report && *line == 1 && hit.line > 1 && !is_log_entry(&text) {
                    let both = format!("{}\n{}", hit.context(&text), detection.context);
                    detection.context = one_line(&both);
                }
                detection.lines += usize::from(*line != hit.line);
                *line = hit.line;
                *depth = hit.depth.max(*depth);
            }
            None => found.push((hit.detection(&text), hit.line, hit.depth)),
        }
    }
    if found.iter().any(|it| it.0.error.rank < Rank::Wrapper) {
        found.retain(|it| it.0.error.rank != Rank::Wrapper);
    }
    found.stable_sort_by_key(|(Detection { error, .. }, _, depth)| {
        (error.rank, error.causes.is_empty(), Reverse(*depth))
    });
    // Stack frames name the framework, so this search needs the text with them.
    let mut whole = None;
    let is_foreign = || !names_kafka(original) || is_report && search::names_other_system(original);
    let assumes_kafka = !hits.is_empty() && hits.iter().all(|it| it.is_generic) && is_foreign();
    for (detection, ..) in &mut found {
        let (platforms, is_consumer) = whole.get_or_insert_with(|| clients_in(original));
        detection.platforms.extend(platforms.iter());
        detection.shows_consumer |= *is_consumer;

        detection.assumes_kafka |= assumes_kafka || is_guess;
    }
    found.into_iter().map(|it| it.0).collect()
}

/// The platforms that a text mentions, and whether it shows a consumer and no producer.
fn clients_in(text: &str) -> (Vec<&'static Platform>, bool) {
    let text = platform::searched(text);
    let platforms = platform::found_in(&text);
    let consumes =
        search::Pattern::Consumer.is_in(&text) || platform::Stack::of(&platforms).consumes();
    (
        platforms,
        consumes && !search::Pattern::Producer.is_in(&text),
    )
}

fn one_line(text: &str) -> String {
    text.split_whitespace().collect::<Vec<_>>().join(" ")
}

/// The longest phrase at each word. One that lies within an earlier match is left out. With
/// `is_all_kafka`, generic phrases count on every line.
fn hits_in(text: &str, is_all_kafka: bool) -> Vec<Hit> {
    let bytes = text.as_bytes();
    let mut hits: Vec<Hit> = Vec::new();
    let mut previous = 0;
    let mut offset = 0;
    let mut depth = 0;
    let mut entry_line = 1;
    for (line, content) in (1..).zip(text.split_inclusive('\n')) {
        if is_log_entry(content) {
            depth = 0;
            entry_line = line;
        }
        // Java prints an exception on the line after the log entry that it belongs to.
        let first = if content.starts_with("java") {
            previous
        } else {
            offset
        };
        let entry = &text[first..offset + content.len()];
        let mut is_kafka = None;
        let starts = (offset..offset + content.len())
            .filter(|at| bytes[*at].is_ascii_alphabetic() && phrases::is_boundary(bytes, *at));
        for start in starts {
            let rest = &bytes[start..];
            depth += usize::from(rest.starts_with(b"Caused by") || rest.starts_with(b"nested exc"));
            let hit = phrases::candidates(rest).find_map(|phrase| {
                let bytes = start..phrase.end(bytes, start)?;
                let counts = !phrase.is_generic
                    || is_all_kafka
                    || *is_kafka.get_or_insert_with(|| is_kafka_line(entry));
                counts.then_some(Hit {
                    error: phrase.error,
                    bytes,
                    line,
                    depth,
                    entry_line,
                    is_generic: phrase.is_generic,
                })
            });
            let covered = hits.last().map_or(0, |it| it.bytes.end);
            hits.extend(hit.filter(|it| it.bytes.end > covered));
        }
        previous = offset;
        offset += content.len();
    }
    hits
}

fn is_log_entry(line: &str) -> bool {
    line.starts_with(|it: char| it.is_ascii_digit() || "[{%".contains(it))
}

/// Whether `text` is short enough to be one pasted message, rather than a log.
pub(super) fn is_excerpt(text: &str) -> bool {
    text.len() <= EXCERPT_BYTES_MAX
        && text.lines().filter(|it| !it.trim().is_empty()).count() <= EXCERPT_LINES_MAX
}

/// Whether a line is from a Kafka client or broker, and not about another system that it uses.
pub(super) fn is_kafka_line(line: &str) -> bool {
    has_kafka_mark(line) && !search::names_other_system(line)
}

fn has_kafka_mark(text: &str) -> bool {
    let kafka = pattern!(
        r"(?i-u)kafka|broker[a-z]{4}|sarama|redpanda|o\.a\.k\.|:[0-9]?909[0-9]\b|thrd:|%[0-7]\||in state [a-z_]+[,)]|ssl\.ca\.location|security\.protocol|bootstrap\.servers|topic-partition|(?:producer|consumer|adminclient) clientId=|bootstrap broker|\(id: -?[0-9]+ rack|connection to node|socketserver|\[Error -?[0-9]+\]|kgo\b|franz|transaction manager:|ProduceException|ConsumeException"
    );
    kafka.is_match(text)
}

/// Whether `text` names Kafka or one of its clients, or has the form of their logs.
pub(super) fn names_kafka(text: &str) -> bool {
    has_kafka_mark(text) || platform::Stack::of(&platform::mentioned(text)).has_client()
}

impl Hit {
    fn refines(&self, other: &Self) -> bool {
        let gap = self
            .bytes
            .start
            .max(other.bytes.start)
            .saturating_sub(self.bytes.end.min(other.bytes.end));
        let wraps = self.entry_line == other.entry_line && self.depth < other.depth;
        (self.line == other.line || gap <= WRAP_BYTES || wraps)
            && self.error.refines.contains(&other.error.id)
    }

    /// Whether it is a generic phrase in a log entry that does not name Kafka.
    fn is_of_another_logger(&self, text: &str) -> bool {
        let mut entry = text
            .lines()
            .take(self.line)
            .skip(self.entry_line - 1)
            .peekable();
        self.is_generic
            && entry.peek().is_some_and(|it| is_log_entry(it))
            && !entry.any(names_kafka)
    }

    /// Whether the text says that the class or code of this name did not occur.
    fn is_denied(&self, text: &str) -> bool {
        !text.as_bytes()[self.bytes.clone()].contains(&b' ')
            && search::Pattern::DeniedError.is_in(&text[..self.bytes.start])
    }

    /// The match's line, and the lines of a stack trace that follow it.
    fn entry(&self, text: &str) -> String {
        let bytes = text.as_bytes();
        let from = self.bytes.start.saturating_sub(CONTEXT_BYTES);
        let from =
            memchr::memrchr(b'\n', &bytes[from..self.bytes.start]).map_or(from, |it| from + it + 1);
        let rest =
            String::from_utf8_lossy(&bytes[from..bytes.len().min(self.bytes.end + NEARBY_BYTES)]);
        let entry = pattern!(r"^.*(?:\n(?:[ \t]|Caused by|(?:javax?|org|sun)\.).*)*").find(&rest);
        one_line(entry.map_or("", |it| it.as_str()))
    }

    /// Starts on the match's own line, and ends before the next log entry.
    fn context<'t>(&self, text: &'t str) -> Cow<'t, str> {
        let bytes = text.as_bytes();
        let Range { start, end } = self.bytes.clone();
        let from = start.saturating_sub(CONTEXT_BYTES);
        let from = memchr::memrchr(b'\n', &bytes[from..start]).map_or(from, |it| from + it);
        let after = &bytes[end..bytes.len().min(end + CONTEXT_BYTES)];
        let is_entry = |it: &[u8]| matches!(it, [b'\n', b'[' | b'{' | b'%']);
        let to = end + after.windows(2).position(is_entry).unwrap_or(after.len());
        String::from_utf8_lossy(&bytes[from..to])
    }

    fn detection(&self, text: &str) -> Detection {
        let bytes = text.as_bytes();
        let Range { start, end } = self.bytes.clone();
        let around = start.saturating_sub(NEARBY_BYTES)..bytes.len().min(end + NEARBY_BYTES);
        let matched = String::from_utf8_lossy(&bytes[start..end]);
        let context = one_line(&self.context(text));
        let (platforms, shows_consumer) = clients_in(&context);
        Detection {
            error: self.error,
            line: self.line,
            lines: 1,
            matched: one_line(&matched),
            is_by_class: false,
            assumes_kafka: self.is_generic && search::Pattern::Handler.is_in(&context),
            shows_consumer,
            platforms,
            context,
            nearby: one_line(&String::from_utf8_lossy(&bytes[around])),
            entry: Some(self.entry(text)),
        }
    }
}

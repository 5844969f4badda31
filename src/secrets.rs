//! Masks credentials in commands, their output and runbooks, at the time they are shown or stored.
//!
//! Pipes, variables and files carry their data unchanged. Instead, [`Secrets`] learns the
//! credentials in everything that enters a run, and then masks those values wherever they appear.
//! The simulation produces no credentials, so its own output is never taken for one.

mod extent;
mod names;
mod rules;

use std::fmt;
use std::ops::{Bound, Range};
use std::sync::Arc;

use strum::VariantArray;

use crate::compact::{Sort, SortedMap, SortedSet};
use crate::kafka::config::MASK;
use crate::text::pattern::{is_in, pattern};
use crate::text::strings;

pub(crate) use names::key_of_variable;
pub(crate) use rules::{Syntax, is_scenario_path};

/// The most values, or parts of long values, that one run can learn.
const KNOWN_MAX: usize = 20_000;
/// Longer values are learned in parts, which bounds the work of a search.
const PART_BYTES: usize = 64;
/// Shorter values are masked only as whole words: `test` is not masked in `latest`.
const DISTINCTIVE_BYTES: usize = 6;
/// While a known value is being typed, it is masked from this length on.
const TYPED_BYTES: usize = 3;
/// The cost of scanning a byte, of classifying a name, and of learning a value.
const BYTE_COST: usize = 20;
const NAME_COST: usize = 1_000;
const VALUE_COST: usize = 5_000;

/// The credentials that a run has seen. A clone is cheap.
#[derive(Clone, Default, PartialEq)]
pub(crate) struct Secrets {
    /// Keyed by the value's bytes, in ASCII lower case.
    known: Arc<SortedMap<Vec<u8>, Known>>,
    /// The names of topics, groups and clients, which are never credentials.
    public: Arc<SortedSet<String>>,
    /// The public names in the order given, to detect changes.
    listed: Arc<[String]>,
    /// The names of a challenge's controls, such as `key`, whose values are not credentials.
    controls: Arc<[String]>,
    /// The short names of scenario keys, which `what-if` takes beside the settings of clients.
    short_names: &'static [String],
    /// The work of learning since [`Secrets::take_cost`], in about nanoseconds of a release build.
    cost: usize,
}

impl Eq for Secrets {}

impl fmt::Debug for Secrets {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "Secrets({} known)", self.known.len())
    }
}

#[derive(Clone, Copy, PartialEq)]
struct Known {
    /// Leading bytes that are not secret. A common value is known only with its name: `pin=12`.
    label_bytes: usize,
    is_word: bool,
    /// Whether a variable or file holds it, so that an expansion can put it into any command.
    is_data: bool,
}

/// The error that a run has more than [`KNOWN_MAX`] secret values.
#[derive(Debug)]
pub(crate) struct TooMany;

impl TooMany {
    pub(crate) const MESSAGE: &str = "too many secret values to mask (limit: 20000)";
}

impl From<TooMany> for String {
    fn from(_: TooMany) -> Self {
        TooMany::MESSAGE.to_owned()
    }
}

impl Secrets {
    pub(crate) fn set_public(&mut self, names: &[&str]) {
        if *self.listed != *names {
            self.listed = names.iter().map(|it| (*it).to_owned()).collect();
            self.public = Arc::new(self.listed.iter().cloned().collect());
        }
    }

    pub(crate) const fn set_short_names(&mut self, names: &'static [String]) {
        self.short_names = names;
    }

    pub(crate) fn set_controls(&mut self, names: impl Iterator<Item = String>) {
        self.controls = names.collect();
    }

    /// The work of learning since the last call, for the shell's allowance.
    pub(crate) fn take_cost(&mut self) -> usize {
        std::mem::take(&mut self.cost)
    }

    /// Learns the credentials in a text.
    pub(crate) fn learn(&mut self, text: &str, syntax: Syntax) -> Result<(), TooMany> {
        let all = self.find(text, syntax);
        let names = text.matches(['=', ':']).count();
        self.cost += text.len() * BYTE_COST + names * NAME_COST + all.len() * VALUE_COST;
        if all.len() > KNOWN_MAX {
            return Err(TooMany);
        }
        for found in all {
            let value = &text[found.value.clone()];
            let is_literal =
                || syntax == Syntax::Properties || rules::is_single_quoted(text, found.value.start);
            if is_reference(value) && (is_placeholder(value) || !is_literal()) {
                continue;
            }
            let line = value.lines().next().unwrap_or_default();
            if found.may_be_prose || !self.learn_value(value, found.is_certain, syntax)? {
                let labelled = &text[found.label..found.value.start + line.len()];
                self.insert(labelled, found.value.start - found.label, false)?;
            }
        }
        Ok(())
    }

    /// Learns the value of a variable if its name suggests a credential, and any inside the value.
    pub(crate) fn learn_variable(&mut self, name: &str, value: &str) -> Result<(), TooMany> {
        if names::suggests_credential(&name.replace(' ', "-")) && !is_placeholder(value) {
            for quoting in Quoting::VARIANTS {
                self.learn_value(&quoting.escape(value), true, Syntax::Data)?;
            }
            // An unquoted expansion splits it, and `env` prints it after its name.
            let words = value.split_whitespace().filter(|it| it.len() > TYPED_BYTES);
            for word in words.take(KNOWN_MAX) {
                self.learn_value(word, true, Syntax::Data)?;
            }
            if value.len() <= TYPED_BYTES && !value.is_empty() {
                self.insert(&format!("{name}={value}"), name.len() + 1, false)?;
            }
        }
        self.learn(value, Syntax::Data)
    }

    /// [`Secrets::learn_variable`] for the environment of a real process, where a long value of a
    /// variable such as `STRIPE_KEY` is a credential rather than a record key.
    pub(crate) fn learn_inherited(&mut self, name: &str, value: &str) -> Result<(), TooMany> {
        const KEY_BYTES_MIN: usize = 12;
        match name {
            // Directories, not passwords.
            "PWD" | "OLDPWD" => Ok(()),
            _ if name.ends_with("_KEY") && value.len() >= KEY_BYTES_MIN => {
                self.learn_variable("secret", value)
            }
            _ => self.learn_variable(name, value),
        }
    }

    /// Learns the credentials in an expanded command, and those of its `variables` that are a part
    /// of one, as in `password=${BASE}2`.
    pub(crate) fn learn_expanded(
        &mut self,
        command: &str,
        variables: &[&str],
    ) -> Result<(), TooMany> {
        self.learn(command, Syntax::Command)?;
        if variables.is_empty() {
            return Ok(());
        }
        for found in self.find(command, Syntax::Command) {
            let secret = &command[found.value];
            // A value with several words, such as a JAAS string, also has public parts.
            let is_word = !found.may_be_prose && !secret.contains(char::is_whitespace);
            self.cost += variables.len() * secret.len();
            for value in variables {
                if is_word && value.len() > TYPED_BYTES && secret.contains(value) {
                    self.learn_value(value, found.is_certain, Syntax::Command)?;
                }
            }
        }
        Ok(())
    }

    /// Learns the credentials in a file. One line in a file such as `token.txt` is one itself.
    pub(crate) fn learn_file(&mut self, path: &str, text: &str) -> Result<(), TooMany> {
        let name = path.rsplit(['/', '\\']).next().unwrap_or(path);
        let (stem, extension) = name.rsplit_once('.').unwrap_or((name, ""));
        if names::names_credential(stem) && !text.trim().contains(char::is_whitespace) {
            self.learn_value(text, true, Syntax::Data)?;
        }
        let is_properties = extension.eq_ignore_ascii_case("properties");
        self.learn(
            text,
            if is_properties {
                Syntax::Properties
            } else {
                Syntax::Data
            },
        )
    }

    /// Learns the lines of a value, and the parts that a filter is likely to cut from it. Returns
    /// whether its first line is distinctive enough to be masked without its name.
    fn learn_value(
        &mut self,
        value: &str,
        is_certain: bool,
        syntax: Syntax,
    ) -> Result<bool, TooMany> {
        let mut is_known = None;
        for (number, line) in value.lines().enumerate() {
            self.cost += VALUE_COST / 5 + line.len() * BYTE_COST;
            if number > KNOWN_MAX {
                return Err(TooMany);
            }
            let line = line.trim_end_matches([' ', '\\']).trim();
            let word = line
                .split([' ', '\t', ',', '&', '<'])
                .next()
                .unwrap_or_default();
            let word = word.trim_matches([';', ')', ']', '}', '"', '\'']);
            let password = word.split_once(':').map_or(word, |it| it.1);
            let plain = line.replace(r"'\''", "'").replace('\\', "");
            let parts = [line, &plain, word, password].into_iter().enumerate();
            for (index, part) in parts {
                let is_whole = index < 2 || index == 3 && word.len() == line.len();
                let is_distinct = is_certain && is_whole && !is_common(part) || is_opaque(part);
                let is_learned = is_distinct && !self.public.contains(part);
                if is_learned {
                    self.insert(part, 0, syntax != Syntax::Command)?;
                }
                is_known.get_or_insert(is_learned);
            }
        }
        Ok(is_known.unwrap_or(true))
    }

    fn insert(&mut self, text: &str, label_bytes: usize, is_data: bool) -> Result<(), TooMany> {
        // A value is also learned without its closing bracket.
        let is_masked = text.contains(MASK) || MASK.strip_suffix(']') == Some(text);
        if is_masked || text.len() <= label_bytes {
            return Ok(());
        }
        let bytes = text.to_ascii_lowercase().into_bytes();
        let is_word = bytes.len() - label_bytes < DISTINCTIVE_BYTES;
        // The last part overlaps the one before, so that it is as distinctive.
        let last = bytes.len().saturating_sub(PART_BYTES);
        for start in (label_bytes.saturating_sub(PART_BYTES / 2).min(last)..last)
            .step_by(PART_BYTES)
            .chain([last])
        {
            let part = &bytes[start..bytes.len().min(start + PART_BYTES)];
            let before = self.known.get(part).copied();
            let label_bytes = label_bytes.saturating_sub(start);
            let known = Known {
                label_bytes: before.map_or(label_bytes, |it| it.label_bytes.min(label_bytes)),
                is_word,
                is_data: is_data || before.is_some_and(|it| it.is_data),
            };
            if before.is_none() && self.known.len() >= KNOWN_MAX {
                return Err(TooMany);
            }
            if before != Some(known) {
                Arc::make_mut(&mut self.known).insert(part.to_vec(), known);
            }
        }
        Ok(())
    }

    fn find(&self, text: &str, syntax: Syntax) -> Vec<rules::Found> {
        let mut found = rules::find(text, syntax, &|name| self.public.contains(name));
        let is_control = |it: &rules::Found| {
            let name = text[it.label..it.value.start].split('=').next();
            self.controls
                .iter()
                .chain(self.short_names)
                .any(|it| Some(it.as_str()) == name)
        };
        found.retain(|it| !(text.starts_with("what-if ") && is_control(it)));
        found
    }

    /// Masks a command's [`Secrets::spans`].
    pub(crate) fn mask_command(&self, command: &str) -> String {
        replaced(command, self.spans(command))
    }

    /// Masks all learned values in `text`.
    pub(crate) fn mask(&self, text: &str) -> String {
        replaced(text, self.occurrences(text, &|_, _| true))
    }

    /// [`Secrets::mask`] for an error about a command, which may quote only a part of a value in
    /// backticks.
    pub(crate) fn mask_error(&self, message: &str, command: &str) -> String {
        let message = self.mask(message);
        let quoted = message.find('`').zip(message.rfind('`'));
        let Some((open, close)) = quoted.filter(|(open, close)| open < close) else {
            return message;
        };
        let mut values = String::new();
        for value in self.spans(command).into_iter().map(|it| &command[it]) {
            let word = strings::escaped(&value.replace(['\\', '\'', '"'], ""));
            values.extend([value, "\n", &word, "\n"]);
        }
        let is_gap = |c: char| c.is_whitespace() || ".,:;=/`'\"".contains(c);
        let parts: SortedSet<_> = values.split(is_gap).collect();
        let mut at = open + 1;
        let quoted = &message[open + 1..close];
        let mut ranges = Vec::new();
        if quoted.len() >= TYPED_BYTES && values.contains(quoted) {
            ranges.push(at..close);
        }
        for piece in quoted.split_inclusive(is_gap) {
            let word = piece.trim_end_matches(is_gap);
            ranges.extend(parts.contains(word).then_some(at..at + word.len()));
            at += piece.len();
        }
        replaced(&message, merged(&message, ranges))
    }

    /// Masks secrets from variables and files in a command that the engine will store. A value that
    /// is an ordinary word, such as `kafka`, is masked only as a whole argument.
    pub(crate) fn mask_arguments(&self, line: &str) -> String {
        let first = line.match_indices(' ').nth(1).map_or(line.len(), |it| it.0);
        let is_argument = |range: Range<usize>| {
            let is_edge = |c: char| c.is_whitespace() || c == '\'';
            let before = line.get(..range.start);
            let after = line.get(range.end..);
            first < range.start
                && before.is_some_and(|it| it.ends_with(is_edge))
                && after.is_some_and(|it| it.is_empty() || it.starts_with(is_edge))
        };
        let is_wanted = |known: Known, range: Range<usize>| {
            known.is_data && (line.get(range.clone()).is_none_or(is_opaque) || is_argument(range))
        };
        replaced(line, self.occurrences(line, &is_wanted))
    }

    /// [`Secrets::mask_command`] for a script that is played again. It keeps a reference such as
    /// `password=$P`, and the words that [`Secrets::disclosures`] keeps.
    pub(crate) fn mask_for_replay(&self, command: &str) -> String {
        let found = self.find(command, Syntax::Command).into_iter();
        let literals = found.map(|it| it.value).filter(|value| {
            !pattern!(r"^\$([A-Z_]+|\{[A-Z_]+\})$").is_match(&command[value.clone()])
                || rules::is_single_quoted(command, value.start)
        });
        let ranges = literals.chain(self.disclosures(command)).collect();
        replaced(command, merged(command, ranges))
    }

    /// The ranges of known values in a command. An ordinary word, such as the password `password`,
    /// does not count inside a key, a flag or a name that starts with `kafka-`.
    pub(crate) fn disclosures(&self, command: &str) -> Vec<Range<usize>> {
        let is_name = |c: char| c.is_ascii_alphanumeric() || "-_.".contains(c);
        let is_vocabulary = |range: Range<usize>| {
            let value = command.get(range.clone()).filter(|it| !is_opaque(it))?;
            let before = rules::before(command, range.start);
            let prefix = &before[before.trim_end_matches(is_name).len()..];
            let after = &command[range.end..];
            let is_key = after.trim_start_matches(is_name).starts_with('=');
            let is_tool =
                prefix.starts_with("kafka-") || value == "kafka" && after.starts_with('-');
            Some(is_key || is_tool || prefix.starts_with("--"))
        };
        self.occurrences(command, &|_, range| is_vocabulary(range) != Some(true))
    }

    /// The ranges of credentials in a command: known ones, and those detected from its text.
    pub(crate) fn spans(&self, command: &str) -> Vec<Range<usize>> {
        // The argument of `follow` is a record key.
        let is_key = command.trim_start().starts_with("follow ") && !command.contains('\n');
        let found = self.find(if is_key { "" } else { command }, Syntax::Command);
        let known = self.occurrences(command, &|_, _| true);
        merged(
            command,
            found.into_iter().map(|it| it.value).chain(known).collect(),
        )
    }

    /// A command that is being typed, with a `*` for each secret character.
    pub(crate) fn starred(&self, command: &str) -> String {
        let mut spans = self.spans(command);
        let bytes = command.to_ascii_lowercase().into_bytes();
        let unfinished = (bytes.len().saturating_sub(PART_BYTES)..bytes.len()).find_map(|at| {
            let typed = &bytes[at..];
            let from = (Bound::Included(typed), Bound::Unbounded);
            let (key, known) = self.known.range::<[u8], _>(from).next()?;
            let is_begun = key.starts_with(typed) && typed.len() >= TYPED_BYTES;
            is_begun.then_some(at + known.label_bytes..bytes.len())
        });
        spans.extend(unfinished);
        let spans = merged(command, spans);
        let star = |(at, c): (usize, char)| {
            let span = spans.get(spans.partition_point(|it| it.end <= at));
            if c != '\n' && span.is_some_and(|it| it.start <= at) {
                '*'
            } else {
                c
            }
        };
        command.char_indices().map(star).collect()
    }

    /// The ranges of the longest known value at each position that `is_wanted` accepts.
    fn occurrences(
        &self,
        text: &str,
        is_wanted: &dyn Fn(Known, Range<usize>) -> bool,
    ) -> Vec<Range<usize>> {
        let mut found: Vec<Range<usize>> = Vec::new();
        let mut is_first = [false; 256];
        for key in self.known.keys() {
            is_first[usize::from(key[0])] = true;
        }
        let bytes = text.to_ascii_lowercase().into_bytes();
        let is_inside = |at: usize| {
            let pair = bytes.get(at.wrapping_sub(1)..=at);
            pair.is_some_and(|it| it.iter().all(u8::is_ascii_alphanumeric))
        };
        for at in (0..bytes.len()).filter(|at| is_first[usize::from(bytes[*at])]) {
            let mut rest = &bytes[at..bytes.len().min(at + PART_BYTES)];
            // The greatest key up to `rest` shares the longest prefix with it.
            while let Some((key, known)) = self
                .known
                .range::<[u8], _>((Bound::Unbounded, Bound::Included(rest)))
                .next_back()
            {
                let shared = key.iter().zip(rest).take_while(|(a, b)| a == b).count();
                let range = at + known.label_bytes..at + key.len();
                let is_cut = known.is_word && (is_inside(at) || is_inside(range.end));
                if shared == key.len() && !is_cut && is_wanted(*known, range.clone()) {
                    found.push(range);
                    break;
                }
                rest = &rest[..shared.min(key.len() - 1)];
            }
        }
        merged(text, found)
    }
}

/// Masks the credentials that can be detected from a command's text alone. Quotes stay balanced.
pub(crate) fn masked(command: &str) -> String {
    replaced(command, spans(command))
}

/// The ranges that [`masked`] masks.
pub(crate) fn spans(command: &str) -> Vec<Range<usize>> {
    Secrets::default().spans(command)
}

/// Whether a variable holds a credential.
pub(crate) fn is_credential(name: &str, value: &str) -> bool {
    names::suggests_credential(&name.replace(' ', "-")) && !is_reference(value)
}

/// The quoting context of a value. [`Secrets`] learns a variable's value in each of these forms.
#[derive(Clone, Copy, VariantArray)]
pub(crate) enum Quoting {
    None,
    Single,
    Double,
    HereDocument,
    Json,
}

impl Quoting {
    pub(crate) fn escape(self, value: &str) -> String {
        match self {
            Self::None => value.to_owned(),
            Self::Single => value.replace('\'', r"'\''"),
            Self::Double => escaped(value, r#"\"$`"#),
            Self::HereDocument => escaped(value, r"\$`"),
            Self::Json => escaped(value, r#"\""#),
        }
    }
}

fn escaped(value: &str, special: &str) -> String {
    let each = |c: char| special.contains(c).then_some('\\').into_iter().chain([c]);
    value.chars().flat_map(each).collect()
}

/// Whether a value stands for a credential that is elsewhere: `$PASSWORD`, `$(…)` or `<token>`.
fn is_reference(value: &str) -> bool {
    let is_variable = value.strip_prefix('$').is_some_and(|name| {
        name.starts_with(['(', '{']) || name.chars().all(|c| c.is_ascii_uppercase() || c == '_')
    });
    is_variable || is_placeholder(value)
}

/// Whether a value is a reference even where no shell expands it: `${env:PASSWORD}` or `<token>`.
fn is_placeholder(value: &str) -> bool {
    value.starts_with("${") && value.ends_with('}')
        || value.starts_with('<') && value.ends_with('>')
}

/// Whether a value would match all over any output, as a counter or a switch does.
fn is_common(value: &str) -> bool {
    let is_number = value.bytes().all(|it| it.is_ascii_digit());
    let word = value.to_ascii_lowercase();
    is_number && value.len() < 4
        || !value.contains(char::is_alphanumeric) && value.len() < DISTINCTIVE_BYTES
        || is_in(&word, "true false yes no none null")
}

/// Whether a value looks like a credential, and not like a name or a number.
fn is_opaque(value: &str) -> bool {
    let is_name = value
        .chars()
        .all(|c| c.is_ascii_lowercase() || "-_. ".contains(c));
    value.len() >= DISTINCTIVE_BYTES && !is_name && value.parse::<u64>().is_err()
}

/// The ranges in order, widened to whole characters, and joined where they touch.
fn merged(text: &str, mut ranges: Vec<Range<usize>>) -> Vec<Range<usize>> {
    ranges.stable_sort_by_key(|it| it.start);
    let mut joined: Vec<Range<usize>> = Vec::new();
    for range in ranges.into_iter().filter(|it| !it.is_empty()) {
        let start = (0..=range.start).rfind(|it| text.is_char_boundary(*it));
        let end = (range.end..text.len()).find(|it| text.is_char_boundary(*it));
        let start = start.unwrap_or(0);
        let end = end.unwrap_or(text.len());
        match joined.last_mut() {
            Some(last) if start <= last.end => last.end = last.end.max(end),
            _ => joined.push(start..end),
        }
    }
    joined
}

/// Replaces each of these merged ranges with the mask.
fn replaced(text: &str, ranges: Vec<Range<usize>>) -> String {
    let mut safe = String::new();
    let mut done = 0;
    for range in ranges {
        safe.extend([&text[done..range.start], MASK]);
        done = range.end;
    }
    safe + &text[done..]
}

#[cfg(test)]
mod tests;

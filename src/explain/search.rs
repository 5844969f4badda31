//! Recognizes the symptoms that a text describes in ordinary words, and matches search terms.
//!
//! A phrasing is a sequence of terms that must occur in that order in one sentence, close together.
//! Words are compared by their stems. Only words of the vocabulary are ever quoted.

use std::borrow::Cow;
use std::cmp::Reverse;
use std::collections::BTreeMap;
use std::sync::{LazyLock, OnceLock};

use regex::{Captures, Regex};
use rust_stemmers::{Algorithm, Stemmer};
use serde::{Deserialize, Serialize};

use super::catalog::{self, Error};
use super::scan::Detection;
use crate::compact::{Sort, SortedMap};
use crate::text::pattern::{compiled, is_in, pattern};

/// The bytes at the start of a text that are searched for symptoms.
const TEXT_BYTES_MAX: usize = 16_384;
/// The most words between two terms of a phrasing, not counting stop words.
const GAP_MAX: usize = 3;
/// The number of words after a negation that it applies to.
const NEGATION_REACH: usize = 2;
/// What each keyword adds to a symptom whose phrasing occurs. A term of the phrasing adds up to 48.
const KEYWORD_WEIGHT: usize = 16;
/// The term for any number of up to six digits.
const NUMBER: &str = "#";

type Stems = Vec<String>;
type Phrasing = Vec<Term>;

/// One position of a phrasing.
struct Term {
    stems: Stems,
    /// Whether only stop words may separate it from the term before.
    is_adjacent: bool,
}

struct Vocabulary {
    stop: String,
    corrected: String,
    /// Each pattern is compiled on its first use, since a search needs few of them.
    patterns: SortedMap<Pattern, (String, OnceLock<Regex>)>,
    terms: BTreeMap<String, String>,
    classes: SortedMap<String, Stems>,
}

/// The keys of `[patterns]` in words.toml.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub(super) enum Pattern {
    Systems,
    Mentions,
    Error,
    LoggedError,
    HowTo,
    DeniedError,
    Homonym,
    Handler,
    Consumer,
    Producer,
}

static VOCABULARY: LazyLock<Vocabulary> = LazyLock::new(|| {
    #[derive(Deserialize)]
    struct File {
        stop: String,
        corrected: String,
        patterns: BTreeMap<Pattern, String>,
        terms: BTreeMap<String, String>,
        classes: toml::Table,
    }
    let file: File = toml::from_str(include_str!("words.toml")).expect("a valid vocabulary");
    let stems = |(name, words): (String, toml::Value)| {
        let words = words.as_str().expect("a list of words").split_whitespace();
        (name, words.map(stem).collect())
    };
    let uncompiled = |(name, pattern)| (name, (pattern, OnceLock::new()));
    Vocabulary {
        stop: file.stop,
        corrected: file.corrected,
        patterns: file.patterns.into_iter().map(uncompiled).collect(),
        terms: file.terms,
        classes: file.classes.into_iter().map(stems).collect(),
    }
});

/// Each symptom with its phrasings. `A ~ B` stands for both `A B` and `B A`.
static PHRASINGS: LazyLock<Vec<(&Error, Vec<Phrasing>)>> = LazyLock::new(|| {
    let orders = |phrasing: &String| match phrasing.split_once(" ~ ") {
        Some((a, b)) => vec![terms(&format!("{a} {b}")), terms(&format!("{b} {a}"))],
        None => vec![terms(phrasing)],
    };
    let compile = |it: &'static Error| (it, it.phrasings.iter().flat_map(orders).collect());
    catalog::symptoms().iter().map(compile).collect()
});

fn terms(phrasing: &str) -> Vec<Term> {
    let stems = |word: &str| {
        if word.starts_with(char::is_uppercase) {
            class(word).clone()
        } else {
            vec![stem(word)]
        }
    };
    let term = |text: &str| Term {
        stems: text
            .trim_start_matches('+')
            .split('|')
            .flat_map(stems)
            .collect(),
        is_adjacent: text.starts_with('+'),
    };
    phrasing.split(' ').map(term).collect()
}

fn class(name: &str) -> &'static Stems {
    VOCABULARY.classes.get(name).expect("a class of words.toml")
}

fn stem(word: &str) -> String {
    Stemmer::create(Algorithm::English).stem(word).into_owned()
}

struct Word {
    /// As written, in lower case.
    text: String,
    stem: String,
    /// The index in its sentence, stop words included.
    position: usize,
    clause: usize,
}

impl Word {
    fn is(&self, stems: &Stems) -> bool {
        let is_number = self.text.len() <= 6 && self.text.bytes().all(|it| it.is_ascii_digit());
        stems
            .iter()
            .any(|it| *it == self.stem || is_number && it == NUMBER)
    }
}

/// The lines of `text` that are not log entries, stack frames or settings, with Kafka's longer
/// terms spelled correctly.
pub(super) fn prose(text: &str) -> String {
    let machine = pattern!(
        r#"(?x) ^.{0,20}[0-9]{2}:[0-9]{2}:[0-9]{2} | level=
        | ^\s*(?:at\x20\S+\( | File\x20" | %[0-7]\| | \{ | \S+\s*=\s*\S*\s*$)
        | ^(?:\S+\s+){0,2}[\[\s]*(?:TRACE|DEBUG|INFO|WARN|ERROR|FATAL)"#
    );
    let lines: Vec<_> = text.lines().filter(|it| !machine.is_match(it)).collect();
    let corrected = |found: &Captures<'_>| {
        let word = found[0].to_lowercase();
        let is_near = |term: &&str| strsim::osa_distance(&word, term) <= 1;
        let term = VOCABULARY.corrected.split(' ').find(is_near);
        term.filter(|it| !word.starts_with(it))
            .unwrap_or(&found[0])
            .to_owned()
    };
    let joined = lines.join("\n").replace("topic partition", "partition");
    let joined =
        pattern!(r"(?i)\bread[ -]?(committed|uncommitted)\b").replace_all(&joined, "read_$1");
    let joined = Pattern::Homonym.regex().replace_all(&joined, "");
    let long = pattern!(r"(?-u)\b[A-Za-z]{6,12}\b");
    long.replace_all(&joined, corrected).into_owned()
}

fn sentences(prose: &str) -> Vec<Vec<Word>> {
    let sentences = pattern!(r"[.?!](?: |$|\n)|\n").split(prose);
    sentences.map(words).filter(|it| !it.is_empty()).collect()
}

/// The words of a sentence, without stop words and without negations as in "no error".
fn words(sentence: &str) -> Vec<Word> {
    let contraction =
        pattern!(r"(?i)\b(?:do|does|did|is|are|was|were|ca|wo|has|have|could|would)n['’`]?t\b");
    // The names of settings, exceptions and isolation levels are single words. Other identifiers
    // are split.
    let token = pattern!(
        r"(?i:read_(?:un)?committed)|\w+(?:\.\w+){2,}|\w+(?:Exception|Error)\b|[0-9]+|\p{Lu}+[\p{Ll}0-9]*|\p{L}[\p{Ll}0-9]*|[,;:]"
    );
    let mut words = Vec::new();
    let mut clause = 0;
    let sentence = contraction.replace_all(sentence, "not");
    for (position, token) in token.find_iter(&sentence).enumerate() {
        let text = token.as_str().to_lowercase();
        let word = Word {
            stem: stem(&text),
            text,
            position,
            clause,
        };
        if ",;:".contains(&word.text) || word.is(class("BUT")) {
            clause += 1;
        } else if !is_in(&word.text, &VOCABULARY.stop) {
            words.push(word);
        }
    }
    for at in (0..words.len()).rev() {
        let is_aside = |it: &Word| it.clause == words[at].clause && it.is(class("ASIDE"));
        let aside = words[at + 1..]
            .iter()
            .take(NEGATION_REACH)
            .position(is_aside);
        if let Some(offset) = aside.filter(|_| words[at].is(class("NOT"))) {
            words.drain(at..=at + 1 + offset);
        }
    }
    words
}

/// The indexes of the words that match `terms`, if the first is at `start`.
fn occurrence(terms: &[Term], words: &[Word], start: usize) -> Option<Vec<usize>> {
    let (first, rest) = terms.split_first()?;
    let word = words.get(start).filter(|it| it.is(&first.stems))?;
    let Some(next) = rest.first() else {
        return Some(vec![start]);
    };
    let is_tight = next.is_adjacent || word.is(class("NOT"));
    let near = words[start + 1..]
        .iter()
        .take(if next.is_adjacent { 1 } else { GAP_MAX + 1 });
    let reach = near
        .take_while(|it| !is_tight || it.clause == word.clause)
        .count();
    let mut found = (1..=reach).find_map(|step| occurrence(rest, words, start + step))?;
    found.insert(0, start);
    Some(found)
}

/// The weight and the words of the best match in a sentence: the longest, and then the closest.
fn best_match(phrasings: &[Vec<Term>], words: &[Word]) -> Option<(usize, String)> {
    let at = |start| {
        phrasings
            .iter()
            .filter_map(move |it| occurrence(it, words, start))
    };
    let gaps = |found: &[usize]| found[found.len() - 1] + 1 - found[0] - found.len();
    let weight = |found: &[usize]| GAP_MAX * 2 * found.len() - gaps(found);
    let all = (0..words.len()).flat_map(at);
    let found = all.min_by_key(|it| Reverse(weight(it)))?;
    let mut quoted = words[found[0]].text.clone();
    for pair in found.windows(2) {
        let is_next = words[pair[0]].position + 1 == words[pair[1]].position;
        quoted.extend([if is_next { " " } else { " ... " }, &words[pair[1]].text]);
    }
    Some((weight(&found), quoted))
}

/// A symptom that a text describes.
#[derive(Serialize)]
pub(crate) struct Symptom {
    #[serde(skip)]
    pub(super) entry: &'static Error,
    /// `kdrill explain ID` explains it.
    pub(crate) id: &'static str,
    pub(crate) title: &'static str,
    /// The words that describe it.
    pub(crate) matched: String,
    /// Whether the text has the form of an error message, or quotes a logged error.
    #[serde(skip)]
    is_in_error: bool,
    /// Whether the first sentence, often a title, lacks it or is a how-to question.
    #[serde(skip)]
    is_in_passing: bool,
}

impl Symptom {
    pub(super) fn detection(self, text: &str) -> Detection {
        Detection {
            // The words of an unknown error message or of a later sentence only suggest a symptom.
            is_by_class: self.is_in_error || self.is_in_passing,
            ..Detection::of_symptom(self.entry, self.matched, head(text))
        }
    }
}

fn head(text: &str) -> &str {
    let end = (0..=TEXT_BYTES_MAX).rfind(|at| text.is_char_boundary(*at));
    &text[..end.unwrap_or(0)]
}

/// The symptoms in `text`, the best match first. The first sentence, often a title, counts double.
pub(crate) fn symptoms(text: &str) -> Vec<Symptom> {
    let prose = prose(head(text));
    let sentences = sentences(&prose);
    let is_in_error = Pattern::Error.is_in(&prose) || Pattern::LoggedError.is_in(head(text));
    let is_how_to = Pattern::HowTo.is_in(&prose);
    let mut found = Vec::new();
    for &(entry, ref phrasings) in &*PHRASINGS {
        let weighed = |(index, words): (usize, &Vec<Word>)| {
            let (weight, matched) = best_match(phrasings, words)?;
            Some((if index == 0 { weight * 2 } else { weight }, matched, index))
        };
        let mut matches: Vec<_> = sentences.iter().enumerate().filter_map(weighed).collect();
        if text.trim() == entry.id {
            matches.push((TEXT_BYTES_MAX, entry.id.clone(), 0));
        }
        let total: usize = matches.iter().map(|it| it.0).sum();
        let is_in_passing = is_how_to || matches.iter().all(|it| it.2 > 0);
        if let Some((weight, matched, _)) = matches.into_iter().min_by_key(|it| Reverse(it.0)) {
            let symptom = Symptom {
                entry,
                id: &entry.id,
                title: &entry.title,
                matched,
                is_in_error,
                is_in_passing,
            };
            // Further sentences count a quarter.
            let keywords = entry.keywords_in(&prose).len() * KEYWORD_WEIGHT;
            found.push((
                (weight * 3 + total + keywords) >> u8::from(entry.vague),
                symptom,
            ));
        }
    }
    found.stable_sort_by_key(|it| Reverse(it.0));
    found.into_iter().map(|it| it.1).collect()
}

/// Whether `text` has a word that points to Kafka, or says no more than its `symptoms`.
pub(super) fn is_about_kafka(text: &str, symptoms: &[Symptom]) -> bool {
    let words: Vec<_> = sentences(&prose(head(text)))
        .into_iter()
        .flatten()
        .collect();
    let has = |name| words.iter().any(|it| it.is(class(name)));
    let is_known = |word: &Word| {
        let mut quoted = symptoms.iter().flat_map(|it| it.matched.split([' ', '-']));
        quoted.any(|it| it == word.text) || VOCABULARY.classes.values().any(|it| word.is(it))
    };
    let is_plain = !has("EVERYDAY") && (has("MESSAGING") || words.iter().all(is_known));
    if names_other_system(head(text)) {
        return has("KAFKA") && !symptoms.iter().any(|it| it.is_in_error);
    }
    has("KAFKA") || has("ROLE") || is_plain
}

/// Whether `text` names a system whose errors and symptoms resemble Kafka's.
pub(super) fn names_other_system(text: &str) -> bool {
    Pattern::Systems.is_in(&Pattern::Mentions.regex().replace_all(text, " "))
}

impl Pattern {
    pub(super) fn is_in(self, text: &str) -> bool {
        self.regex().is_match(text)
    }

    pub(super) fn regex(self) -> &'static Regex {
        let (pattern, regex) = &VOCABULARY.patterns[&self];
        regex.get_or_init(|| compiled(&format!("(?ix-u){}", with_terms(pattern))))
    }
}

/// `pattern` with each `<name>` replaced by that term of words.toml.
pub(super) fn with_terms(pattern: &str) -> Cow<'_, str> {
    let term = |found: &Captures<'_>| format!("(?:{})", VOCABULARY.terms[&found[1]]);
    pattern!("<([a-z-]+)>").replace_all(pattern, term)
}

/// Whether each word of `term` starts a word of `text` or is another form of one. Stop words may be
/// absent, unless `term` has no others.
pub(crate) fn has_words(text: &str, term: &str) -> bool {
    let text = text.to_lowercase();
    let term = term.to_lowercase();
    let is_separator = |it: char| !it.is_alphanumeric();
    let is_stop = |word: &str| is_in(word, &VOCABULARY.stop);
    let is_found = |word: &str| {
        let starts_word = |at| !text[..at].ends_with(char::is_alphanumeric);
        let stemmed = stem(word);
        let is_form = |it: &str| it.chars().next() == word.chars().next() && stem(it) == stemmed;
        text.match_indices(word)
            .any(|(at, _)| starts_word(at) || word.starts_with(is_separator))
            || text.split(is_separator).any(is_form)
    };
    let mut words = term.split_whitespace();
    let has_others = !words.clone().all(is_stop);
    words.all(|it| has_others && is_stop(it) || is_found(it.trim_end_matches([',', '?'])))
}

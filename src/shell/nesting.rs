//! A one-pass scanner that tells the simulated shell whether a command is complete, by tracking
//! open quotes, substitutions, here-documents and blocks.
//!
//! It accepts any text, so the end of a block is known even if the parser rejects the block.

use std::collections::VecDeque;
use std::mem;

/// The maximum number of levels counted or searched, which keeps the pass linear.
const LEVELS_MAX: usize = 64;
/// Longer operators come first.
const OPERATORS: [&str; 19] = [
    "<<<", "<<-", "<<", "&&", "||", "|&", ";;", ";&", ">&", "<&", ">|", "&>", ";", "&", "|", "<",
    ">", "(", ")",
];

#[derive(Clone, Copy, PartialEq, Eq)]
enum Open {
    If,
    /// A loop before its `do`.
    LoopHead,
    Loop,
    /// A `case` before the `)` of a pattern.
    Pattern,
    Case,
    Braces,
    Subshell,
    /// `[[`.
    Test,
    /// The parentheses of an array or of arithmetic.
    Values,
    /// Any other parentheses. They end with their line.
    Parentheses,
    Substitution,
    /// `${`.
    Parameter,
    /// With the character that ends it, and whether a backslash escapes.
    Quote(char, bool),
}

/// The syntactic position of the next word. Reserved words count only in command position.
#[derive(Clone, Copy, Default, PartialEq, Eq)]
enum Place {
    #[default]
    Command,
    /// After `for` or `function`.
    Name,
    FirstArgument,
    Argument,
    /// After `NAME=`.
    Value,
    /// After `<` or `>`.
    Target,
    /// After `<<`, with whether tabs are stripped.
    Tag(bool),
}

#[derive(Default)]
pub(super) struct Nesting {
    open: Vec<Open>,
    place: Place,
    word: String,
    /// Whether a pipe, `&&`, `||` or function name still lacks its command.
    is_continued: bool,
    /// The end tag of each open here-document, and whether tabs are stripped.
    documents: VecDeque<(String, bool)>,
    is_in_document: bool,
    /// The most levels that were open at once, without quotes.
    pub(super) deepest: usize,
    pub(super) cases: usize,
}

/// The expansions of one word, which has no comments, here-documents or reserved words.
pub(super) struct Expansions {
    pub(super) deepest: usize,
    pub(super) is_closed: bool,
    /// The offset after each `${`.
    pub(super) parameters: Vec<usize>,
}

pub(super) fn expansions(word: &str) -> Expansions {
    let mut nesting = Nesting::default();
    let mut rest = word;
    let mut parameters = Vec::new();
    while let Some(c) = rest.chars().next() {
        let is_in_command = matches!(nesting.top(), Some(Open::Substitution | Open::Values));
        let taken = nesting.quoting(rest, c);
        match (taken, c) {
            (Some(2), '$') if rest.starts_with("${") => {
                parameters.push(word.len() - rest.len() + 2);
            }
            (None, '(') if is_in_command => nesting.push(Open::Values),
            (None, ')') if is_in_command => drop(nesting.open.pop()),
            _ => {}
        }
        rest = &rest[taken.unwrap_or(c.len_utf8())..];
    }
    Expansions {
        deepest: nesting.deepest,
        is_closed: nesting.open.is_empty(),
        parameters,
    }
}

impl Nesting {
    pub(super) fn is_open(&self) -> bool {
        !self.open.is_empty() || self.is_continued || self.is_in_document
    }

    /// Whether the next line would be a command inside a block or substitution.
    pub(super) fn is_in_block(&self) -> bool {
        let is_text = |it: &Open| matches!(it, Open::Quote(..) | Open::Parameter | Open::Values);
        !self.open.iter().all(is_text)
    }

    /// Reads whole lines. The last one has no line break, and is not continued by a backslash.
    pub(super) fn read(&mut self, text: &str) {
        let text = format!("{text}\n");
        let mut rest = text.as_str();
        while let Some(c) = rest.chars().next() {
            let taken = if self.is_in_document {
                self.document_line(rest)
            } else {
                self.quoting(rest, c).unwrap_or_else(|| self.bare(rest, c))
            };
            rest = &rest[taken..];
        }
    }

    fn top(&self) -> Option<Open> {
        self.open.last().copied()
    }

    fn push(&mut self, open: Open) {
        self.open.push(open);
        let levels = self.open.iter().take(LEVELS_MAX);
        let depth = levels.filter(|it| !matches!(it, Open::Quote(..))).count();
        self.deepest = self.deepest.max(depth);
    }

    fn replace(&mut self, open: Open) {
        self.open.pop();
        self.open.push(open);
    }

    /// Ends the innermost block of these kinds, and any that were left open inside it.
    fn close(&mut self, kinds: &[Open]) {
        let levels = self.open.iter().rev().take(LEVELS_MAX);
        let mut levels = levels.take_while(|it| **it != Open::Substitution);
        if let Some(inner) = levels.position(|it| kinds.contains(it)) {
            self.open.truncate(self.open.len() - inner - 1);
        }
    }

    /// Returns the length of the line.
    fn document_line(&mut self, rest: &str) -> usize {
        let line = rest.split('\n').next().unwrap_or_default();
        let is_end = |(tag, strips): &(String, bool)| {
            tag == line.trim_start_matches(|c| *strips && c == '\t')
        };
        if self.documents.front().is_some_and(is_end) {
            self.documents.pop_front();
        }
        self.is_in_document = !self.documents.is_empty();
        line.len() + 1
    }

    /// Takes an escape, a quote, the start of an expansion or quoted text, and returns its length.
    fn quoting(&mut self, rest: &str, c: char) -> Option<usize> {
        let top = self.top();
        let next = rest[c.len_utf8()..].chars().next();
        let mut length = c.len_utf8();
        match (top, c, next) {
            (Some(Open::Quote(end, _)), ..) if c == end => drop(self.open.pop()),
            (Some(Open::Quote(_, false)), ..) => {}
            (_, '\\', Some('\n')) => return Some(2),
            (_, '\\', Some(escaped)) => length += escaped.len_utf8(),
            (Some(Open::Quote('\'' | '`', _)), ..) => {}
            (_, '$', Some('(')) => {
                self.push(Open::Substitution);
                self.word.clear();
                self.place = Place::Command;
                if rest.starts_with("$((") {
                    self.push(Open::Values);
                    return Some(3);
                }
                return Some(2);
            }
            (_, '$', Some('{')) => {
                self.push(Open::Parameter);
                length = 2;
            }
            (_, '`' | '"', _) => self.push(Open::Quote(c, true)),
            (Some(Open::Quote(..)), ..) => {}
            (_, '$', Some('\'')) => {
                self.push(Open::Quote('\'', true));
                length = 2;
            }
            (_, '\'', _) => self.push(Open::Quote(c, false)),
            (Some(Open::Parameter), '}', _) => drop(self.open.pop()),
            (Some(Open::Parameter), ..) => {}
            _ => return None,
        }
        self.word.push_str(&rest[..length]);
        Some(length)
    }

    /// Takes a comment, an operator or another unquoted character, and returns its length.
    fn bare(&mut self, rest: &str, c: char) -> usize {
        if c == '#' && self.word.is_empty() {
            return rest.find('\n').unwrap_or(rest.len());
        } else if !" \t\n;&|<>()".contains(c) {
            self.word.push(c);
            return c.len_utf8();
        }
        let word = mem::take(&mut self.word);
        if !word.is_empty() {
            self.take_word(&word);
        }
        let operator = match c {
            ' ' | '\t' => return 1,
            '\n' => "\n",
            _ => OPERATORS
                .into_iter()
                .find(|it| rest.starts_with(it))
                .unwrap_or(";"),
        };
        self.take_operator(operator);
        if rest.starts_with("((") && self.top() == Some(Open::Subshell) {
            self.push(Open::Values);
            return 2;
        }
        operator.len()
    }

    pub(super) fn take_word(&mut self, word: &str) {
        let place = mem::replace(&mut self.place, Place::Argument);
        self.is_continued &= place == Place::Name;
        match (self.top(), place, word) {
            (_, Place::Tag(strips), _) => {
                let tag = word.replace(['\'', '"', '\\'], "");
                self.documents.push_back((tag, strips));
            }
            (Some(Open::Test), _, "]]") | (Some(Open::Pattern), _, "esac") => {
                self.open.pop();
                self.place = Place::Command;
            }
            (Some(Open::Test | Open::Pattern | Open::Values), ..) => {}
            (_, Place::Name, _) => self.place = Place::Command,
            _ if word.ends_with('=') => self.place = Place::Value,
            (_, Place::Command, _) => self.take_first_word(word),
            _ => {}
        }
    }

    fn take_first_word(&mut self, word: &str) {
        self.place = match word {
            "for" | "select" | "function" => Place::Name,
            _ => Place::Command,
        };
        match (word, self.top()) {
            ("then" | "elif" | "else", Some(Open::If)) | ("!" | "time", _) => {}
            // `then` or `else` without `if`, as after a typo, still opens a block.
            ("if" | "then" | "elif" | "else", _) => self.push(Open::If),
            ("for" | "select" | "while" | "until", _) => self.push(Open::LoopHead),
            ("do", Some(Open::LoopHead)) => self.replace(Open::Loop),
            ("do", _) => self.push(Open::Loop),
            ("case", _) => {
                self.cases += 1;
                self.push(Open::Pattern);
            }
            ("{", _) => self.push(Open::Braces),
            ("[[", _) => self.push(Open::Test),
            ("function", _) => self.is_continued = true,
            ("fi", _) => self.close(&[Open::If]),
            ("done", _) => self.close(&[Open::Loop, Open::LoopHead]),
            ("esac", _) => self.close(&[Open::Case]),
            ("}", _) => self.close(&[Open::Braces]),
            _ => self.place = Place::FirstArgument,
        }
    }

    pub(super) fn take_operator(&mut self, operator: &str) {
        let place = mem::replace(&mut self.place, Place::Command);
        match (operator, self.top()) {
            ("\n", _) => {
                while self.open.pop_if(|it| *it == Open::Parentheses).is_some() {}
                self.is_in_document = !self.documents.is_empty();
            }
            ("(", Some(Open::Values)) => self.push(Open::Values),
            (")", Some(Open::Values | Open::Subshell)) | (";", Some(Open::Test)) => {
                self.open.pop();
            }
            (")", Some(Open::Pattern)) => self.replace(Open::Case),
            (_, Some(Open::Values | Open::Test | Open::Pattern)) => {}
            (";;" | ";&", Some(Open::Case)) => self.replace(Open::Pattern),
            ("(", _) => self.open_parenthesis(place),
            (")", Some(Open::Substitution)) => {
                self.open.pop();
                // The word goes on, and is not a reserved one.
                "$".clone_into(&mut self.word);
                self.place = Place::Argument;
            }
            (")", top) => {
                if top == Some(Open::Parentheses) {
                    self.open.pop();
                }
                if !self.is_continued {
                    self.place = Place::Argument;
                }
            }
            ("|" | "|&" | "&&" | "||", _) => self.is_continued = true,
            ("<<" | "<<-", _) => self.place = Place::Tag(operator == "<<-"),
            _ if operator.contains(['<', '>']) => self.place = Place::Target,
            _ => self.is_continued = false,
        }
    }

    fn open_parenthesis(&mut self, place: Place) {
        match place {
            Place::Command | Place::Name | Place::Target => self.push(Open::Subshell),
            Place::Value => self.push(Open::Values),
            Place::FirstArgument | Place::Argument | Place::Tag(_) => {
                self.push(Open::Parentheses);
                // `NAME()` awaits its body. A word between the parentheses undoes this.
                self.is_continued = place == Place::FirstArgument;
                self.place = Place::Argument;
            }
        }
    }
}

//! Splits an input into complete commands, and recognizes lines that need no shell.

use std::sync::LazyLock;

use brush_parser::ast::Program;
use brush_parser::{ParseError, ParserOptions, SourceInfo, Token};
use regex::Regex;

use crate::command::{self, Names, pipe, words};

pub(crate) const BYTES_MAX: usize = 64 << 10;
pub(crate) const LINES_MAX: usize = 500;
/// The parser recurses, and backtracks, for each level of nesting.
const COMPOUNDS_MAX: usize = 24;
const SUBSTITUTIONS_MAX: usize = 48;
const PARENTHESES_MAX: usize = 8;
const TOO_NESTED: &str = "the command is nested too deeply";

/// First words of the grammar whose arguments may contain `$`, `|` or `;` without quotes.
const VERBS: &str = "address broker certificate consumer coordinator credentials deploy diagnose \
    disk dns escalate follow inject link logs producer query rate request responses set topic wait";

pub(super) fn pattern(text: &str) -> Regex {
    Regex::new(text).expect("a valid pattern")
}

/// Whether `word` is in a list that is separated by spaces.
pub(super) fn is_in(word: &str, list: &str) -> bool {
    list.split_whitespace().any(|it| it == word)
}

static PROMPT: LazyLock<Regex> = LazyLock::new(|| {
    pattern(r"^\s*(?:\$|%|\[[\w.-]+@[^\]]+\] ?[$#]|[\w.-]+@[\w.-]+(?::\S*)? ?[$#])(?: +|$)")
});

pub(super) enum Syntax {
    Incomplete,
    Invalid(String),
}

pub(super) fn options() -> ParserOptions {
    ParserOptions {
        enable_extended_globbing: false,
        tilde_expansion: false,
        ..ParserOptions::default()
    }
}

pub(super) fn parse(text: &str) -> Result<Program, Syntax> {
    static EMPTY_TAG: LazyLock<Regex> = LazyLock::new(|| pattern(r#"<<-?\s*(''|""|\$[({]|\\\n)"#));
    if text.matches("$(").count() + nested_parameters(text) > SUBSTITUTIONS_MAX {
        return Err(Syntax::Invalid(TOO_NESTED.to_owned()));
    }
    if EMPTY_TAG.is_match(&text.replace("<<<", "")) {
        return Err(Syntax::Invalid("a here-document needs a name".to_owned()));
    }
    let tokens =
        brush_parser::uncached_tokenize_str(&format!("{text}\n"), &options().tokenizer_options());
    let tokens = tokens.map_err(|error| {
        if error.is_incomplete() {
            Syntax::Incomplete
        } else {
            Syntax::Invalid("syntax error".to_owned())
        }
    })?;
    let weight = |token: &Token| match token.to_str() {
        "{" | "if" | "for" | "while" | "until" => 1,
        "(" | "!" => 2,
        "case" => 6,
        _ => 0,
    };
    if tokens.iter().map(weight).sum::<usize>() > COMPOUNDS_MAX {
        return Err(Syntax::Invalid(TOO_NESTED.to_owned()));
    }
    if tokens.windows(2).any(|it| overflows(&it[0], &it[1])) {
        return Err(Syntax::Invalid("invalid file descriptor".to_owned()));
    }
    brush_parser::parse_tokens(&tokens, &options(), &SourceInfo::default()).map_err(|error| {
        match error {
            ParseError::ParsingNearToken(Token::Operator(operator, _)) => {
                Syntax::Invalid(format!("syntax error near `{}`", operator.trim()))
            }
            ParseError::ParsingAtEndOfInput => Syntax::Incomplete,
            _ => Syntax::Invalid("syntax error".to_owned()),
        }
    })
}

/// Whether these are a redirection with a number so large that the parser would panic.
fn overflows(number: &Token, next: &Token) -> bool {
    let digits = number.to_str();
    digits.bytes().all(|it| it.is_ascii_digit())
        && digits.parse::<i32>().is_err()
        && next.to_str().starts_with(['<', '>'])
        && number.location().end.index == next.location().start.index
}

/// The number of `${` that open more than a name.
fn nested_parameters(text: &str) -> usize {
    let is_name = |c: char| c.is_ascii_alphanumeric() || c == '_';
    let rests = text.split("${").skip(1);
    rests
        .filter(|it| !it.trim_start_matches(is_name).starts_with('}'))
        .count()
}

/// Fails for a word that would take the parser too long.
pub(super) fn check_word(word: &str) -> Result<(), String> {
    static INDEX: LazyLock<Regex> = LazyLock::new(|| pattern(r"\$\{[!#]?\w*\[[^\]]*[$\[(`]"));
    if INDEX.is_match(word) {
        return Err("array indices are not supported".to_owned());
    }
    let substitutions = word.matches("$(").count();
    let mut depths = word.chars().scan(0_usize, |depth, c| {
        *depth = (*depth + usize::from(c == '(')).saturating_sub(usize::from(c == ')'));
        Some(*depth)
    });
    let is_deep = substitutions > 0 && depths.any(|it| it > PARENTHESES_MAX);
    if is_deep || substitutions + nested_parameters(word) > PARENTHESES_MAX {
        return Err(TOO_NESTED.to_owned());
    }
    Ok(())
}

/// An input as complete commands, without prompts.
#[derive(Default)]
pub(super) struct Commands {
    pub(super) complete: Vec<String>,
    /// The unfinished last command.
    pub(super) open: Option<String>,
    /// Lines without a prompt, in an input that starts with one.
    pub(super) skipped: usize,
}

pub(super) fn split(text: &str) -> Commands {
    let text = text.replace("\r\n", "\n").replace('\r', "\n");
    let mut commands = Commands::default();
    let mut is_transcript = None;
    for line in text.lines() {
        let mut command = if let Some(open) = commands.open.take() {
            format!("{open}\n{line}")
        } else {
            if line.trim().is_empty() || line.trim_start().starts_with('#') {
                continue;
            }
            let has_prompt = PROMPT.is_match(line);
            if *is_transcript.get_or_insert(has_prompt) && !has_prompt {
                commands.skipped += 1;
                continue;
            }
            without_prompt(line).to_owned()
        };
        // Copying from a page often leaves spaces after the backslash.
        if is_continued(command.trim_end()) {
            command.truncate(command.trim_end().len());
            commands.open = Some(command);
        } else if !is_verb(&command) && matches!(parse(&command), Err(Syntax::Incomplete))
            || is_open_pipe(&command)
        {
            commands.open = Some(command);
        } else {
            commands.complete.push(command);
        }
    }
    commands
}

fn without_prompt(line: &str) -> &str {
    if let Some(prompt) = PROMPT.find(line) {
        return &line[prompt.end()..];
    }
    // Kafka's documentation uses `>`. Before a single word, it empties that file.
    let rest = line.trim_start().strip_prefix("> ");
    rest.filter(|it| it.trim().contains(' ')).unwrap_or(line)
}

fn is_continued(text: &str) -> bool {
    let last = text.rsplit('\n').next().unwrap_or_default();
    let backslashes = last.len() - last.trim_end_matches('\\').len();
    let is_in_comment = words::split(last)
        .is_ok_and(|words| words.last().is_none_or(|it| it.range.end < last.len()));
    backslashes % 2 == 1 && !is_in_comment
}

fn is_verb(command: &str) -> bool {
    let first = command.split_whitespace().next().unwrap_or_default();
    is_in(first, VERBS) && !has_operator(command)
}

fn is_open_pipe(command: &str) -> bool {
    command.starts_with("query ") && command.trim_end().ends_with(" |")
}

/// Whether more lines must follow: a continuation, quote, pipe, here-document or loop is open.
pub(crate) fn is_incomplete(text: &str) -> bool {
    text.len() <= BYTES_MAX && text.lines().count() <= LINES_MAX && split(text).open.is_some()
}

/// Whether a shell operator stands as a word of its own.
pub(super) fn has_operator(command: &str) -> bool {
    if command.split_whitespace().next() == Some("query") {
        return false;
    }
    words::split(command).is_ok_and(|words| {
        words.iter().any(|word| {
            let written = &command[word.range.clone()];
            is_in(written, "| || && ; & > >> < 2>&1") || written.starts_with("<<")
        })
    })
}

/// The expression of a `query` line and the pipeline after it. `PromQL` has no `|` operator.
pub(crate) fn query(command: &str) -> Option<(&str, &str)> {
    if command.split_whitespace().next()? != "query" {
        return None;
    }
    let (mut quote, mut is_escaped) = (None, false);
    for (at, c) in command.char_indices() {
        match quote {
            _ if is_escaped => {}
            None if c == '|' => return Some(command.split_at(at)),
            None if matches!(c, '"' | '\'' | '`') => quote = Some(c),
            Some(open) if open == c => quote = None,
            _ => {}
        }
        is_escaped = c == '\\' && !is_escaped;
    }
    Some((command, ""))
}

/// Whether a line is `logs` with at most `| grep TEXT`, where the text is no regular expression.
pub(crate) fn is_plain_logs(line: &str, names: &Names) -> bool {
    let filters = pipe::split(line).map_or("", |(command, _)| &line[command.len()..]);
    let is_literal = words::split(filters).is_ok_and(|words| {
        let is_special = |c| r".[*^$\;&<>`".contains(c);
        words.iter().all(|it| !it.text.contains(is_special))
    });
    is_literal && !line.contains('\n') && matches!(command::logs::parse(line, names), Some(Ok(_)))
}

/// Whether the grammar takes the line as it is, so that `$`, `|` and `;` are part of its words.
pub(super) fn is_plain(command: &str, names: &Names, is_set: impl Fn(&str) -> bool) -> bool {
    static VARIABLE: LazyLock<Regex> = LazyLock::new(|| pattern(r"\$\{?([A-Za-z_]\w*)"));
    let is_key = command.trim_start().starts_with("follow ");
    let is_variable = |name: &str| is_set(name) || !is_key && !name.contains(char::is_lowercase);
    let expands = VARIABLE
        .captures_iter(command)
        .any(|it| is_variable(&it[1]))
        || command.contains("$(");
    !expands
        && (is_plain_logs(command, names) && !command.contains(" -f") && !command.contains(" --f")
            || is_verb(command) && command::parse_line(command, names).is_ok())
}

/// Replaces each unquoted `<name>`, which a shell would read as two redirections.
pub(super) fn replace_placeholders(command: &str, replace: impl Fn(&str) -> String) -> String {
    static PLACEHOLDER: LazyLock<Regex> =
        LazyLock::new(|| pattern(r#"'[^']*'|"(?:\\.|[^"\\])*"|<[A-Za-z](?:[\w:.,/ -]*\w)?>"#));
    let (head, body) = match command.find("<<") {
        Some(at) => command.split_at(at),
        None => (command, ""),
    };
    let head = PLACEHOLDER.replace_all(head, |found: &regex::Captures<'_>| {
        if found[0].starts_with('<') {
            replace(&found[0])
        } else {
            found[0].to_owned()
        }
    });
    format!("{head}{body}")
}

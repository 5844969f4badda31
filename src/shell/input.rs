//! Splits the simulated shell's input into complete commands, parses them within size limits, and
//! recognizes plain kdrill commands that need no shell syntax.

use std::borrow::Cow;
use std::mem;
use std::sync::LazyLock;

use brush_parser::ast::Program;
use brush_parser::{ParseError, ParserOptions, SourceInfo, Token};
use regex::Regex;

use super::machine::{Stop, invalid, unsupported};
use super::nesting::{self, Nesting};
use super::{support, work};
use crate::command::prompt::table::{Line, SessionCommand};
use crate::command::{self, Names, pipe, prompt, words};
use crate::text::pattern::{compiled, is_in, pattern};

pub(crate) const BYTES_MAX: usize = 64 << 10;
pub(crate) const LINES_MAX: usize = 500;
/// The maximum nesting of blocks and substitutions. The parser recurses for each level.
const DEPTH_MAX: usize = 24;
/// The maximum nesting of parentheses, or of a word's expansions. Each can double the parse time.
const PARENTHESES_MAX: usize = 8;
/// These bound the tokenizer's recursion even if it and [`Nesting`] read a text differently.
const SUBSTITUTIONS_MAX: usize = 500;
/// The parser recurses for each operator of `[[ … ]]`.
const TEST_TOKENS_MAX: usize = 200;
/// The parser's costs in work units.
const BYTE_COST: usize = 1_000;
const TOKEN_COST: usize = 8_000;
const TOO_NESTED: &str = "the command is nested too deeply";
pub(super) const UNSUPPORTED_PARAMETER: &str = "this form of `${…}` is not supported\n\
    use `${X}`, `${X:-DEFAULT}`, `${X:=DEFAULT}`, `${X:+TEXT}` or `${X:?}`";

/// First words of the grammar whose arguments may contain `$`, `|` or `;` without quotes.
const VERBS: &str = "address broker certificate consumer coordinator credentials deploy diagnose \
    disk dns escalate follow inject link logs producer query rate request responses rollback \
    scrape set topic wait";

static PROMPT: LazyLock<Regex> = LazyLock::new(|| {
    compiled(r"^\s*(?:\$|%|\[[\w.-]+@[^\]]+\] ?[$#]|[\w.-]+@[\w.-]+(?::\S*)? ?[$#])(?: +|$)")
});

pub(super) enum Syntax {
    Incomplete,
    Invalid(Stop),
}

impl<E: Into<Stop>> From<E> for Syntax {
    fn from(error: E) -> Self {
        Self::Invalid(error.into())
    }
}

pub(super) fn options() -> ParserOptions {
    ParserOptions {
        enable_extended_globbing: false,
        tilde_expansion: false,
        ..ParserOptions::default()
    }
}

pub(super) fn parse(text: &str) -> Result<Program, Syntax> {
    let empty_tag = pattern!(r#"<<-?\s*(''|""|\$[({]|\\\n)"#);
    work::spend(text.len(), BYTE_COST)?;
    let mut nesting = Nesting::default();
    nesting.read(text);
    check_depth(nesting.deepest, DEPTH_MAX)?;
    if text.matches("$(").count() + nested_parameters(text) > SUBSTITUTIONS_MAX {
        return Err(format!("too many substitutions (limit: {SUBSTITUTIONS_MAX})").into());
    }
    if empty_tag.is_match(&text.replace("<<<", "")) {
        return Err("a here-document needs a name".into());
    }
    let tokens =
        brush_parser::uncached_tokenize_str(&format!("{text}\n"), &options().tokenizer_options());
    let tokens = tokens.map_err(|error| {
        if error.is_incomplete() {
            Syntax::Incomplete
        } else {
            invalid("syntax error").into()
        }
    })?;
    check_tokens(&tokens)?;
    if tokens.windows(2).any(|it| overflows(&it[0], &it[1])) {
        return Err("invalid file descriptor".into());
    }
    brush_parser::parse_tokens(&tokens, &options(), &SourceInfo::default()).map_err(|error| {
        match error {
            ParseError::ParsingNearToken(Token::Operator(operator, _)) if operator != "\n" => {
                invalid(format!("syntax error near `{operator}`")).into()
            }
            ParseError::ParsingAtEndOfInput => Syntax::Incomplete,
            _ => invalid("syntax error").into(),
        }
    })
}

fn check_depth(depth: usize, limit: usize) -> Result<(), String> {
    if depth > limit {
        return Err(format!("{TOO_NESTED} (limit: {limit} levels)"));
    }
    Ok(())
}

/// Fails for tokens that would take the parser too long or too deep.
fn check_tokens(tokens: &[Token]) -> Result<(), Stop> {
    let mut nesting = Nesting::default();
    let mut parentheses = 0_usize;
    for token in tokens {
        match token {
            Token::Word(word, _) => nesting.take_word(word),
            Token::Operator(operator, _) => nesting.take_operator(operator),
        }
        parentheses += usize::from(token.to_str() == "(");
        parentheses = parentheses.saturating_sub(usize::from(token.to_str() == ")"));
        check_depth(parentheses, PARENTHESES_MAX)?;
        work::spend(1, TOKEN_COST + (TOKEN_COST / 16) * (1 << parentheses))?;
    }
    check_depth(nesting.deepest, DEPTH_MAX)?;
    if nesting.cases > 0 {
        return Err(unsupported(support::CASE));
    }
    // The parser reads `for x; do` as a loop over nothing.
    let lacks_list = |it: &[Token]| it[0].to_str() == "for" && it[2].to_str() != "in";
    let mut loops = tokens
        .windows(4)
        .filter(|it| it[2..].iter().any(|it| it.to_str() == "do"));
    if loops.any(lacks_list) {
        return Err(unsupported(
            "`for` needs a list\nwrite `for NAME in \"$@\"`",
        ));
    }
    let mut parts = tokens.split(|it| it.to_str() == "]]");
    let length = |part: &[Token]| part.iter().skip_while(|it| it.to_str() != "[[").count();
    if parts.any(|it| length(it) > TEST_TOKENS_MAX) {
        return Err(format!("`[[ … ]]` is too long (limit: {TEST_TOKENS_MAX} words)").into());
    }
    Ok(())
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

/// Charges for parsing a word. Fails for one on which the parser would backtrack without end.
pub(super) fn check_word(word: &str) -> Result<(), Stop> {
    let parameter =
        pattern!(r"^(?:[A-Za-z_][A-Za-z0-9_]*(?:\[[@*]\])?|[1-9][0-9]?|[0@*?])(?:\}|:?[-=+?])");
    work::spend(word.len(), BYTE_COST)?;
    let found = nesting::expansions(word);
    if !found
        .parameters
        .iter()
        .all(|at| parameter.is_match(&word[*at..]))
    {
        return Err(unsupported(UNSUPPORTED_PARAMETER));
    }
    check_depth(found.deepest, PARENTHESES_MAX)?;
    if !found.is_closed {
        return Err("syntax error in a word".into());
    }
    Ok(work::spend(word.len(), BYTE_COST << found.deepest)?)
}

/// Finds the last line of a command, whether or not the command is valid.
#[derive(Default)]
pub(crate) struct Extent {
    nesting: Nesting,
    /// Lines that end with a backslash, and have not been read yet.
    continued: String,
    is_started: bool,
}

impl Extent {
    /// Takes the command's next line, and returns whether another one must follow.
    pub(crate) fn continues_after(&mut self, line: &str) -> bool {
        if is_continued(line.trim_end()) {
            self.continued.extend([line.trim_end(), "\n"]);
            return true;
        }
        let line = mem::take(&mut self.continued) + line;
        let is_first = !mem::replace(&mut self.is_started, true);
        let pipeline = query(&line)
            .map(|it| it.1)
            .filter(|it| is_first && !it.is_empty());
        self.nesting.read(pipeline.unwrap_or(&line));
        // The grammar takes an open quote or parenthesis, but another command can follow a verb.
        let is_literal = || {
            let has_block = line.contains([';', '&', '|', '$']) && self.nesting.is_in_block();
            is_first && pipeline.is_none() && is_verb(&line) && !has_block
        };
        self.nesting.is_open() && !is_literal()
    }
}

/// The word with which a command ends a block that was never opened, if it does.
pub(crate) fn stray_end(command: &str) -> Option<&str> {
    let first = command.trim_start().split([' ', '\t', '\n', ';']).next();
    first.filter(|it| matches!(*it, "fi" | "done" | "esac" | "}"))
}

/// An input as complete commands, without prompts.
#[derive(Default)]
pub(crate) struct Commands {
    pub(super) complete: Vec<String>,
    /// The unfinished last command.
    pub(super) open: Option<String>,
    /// Lines without a prompt, in an input that starts with one.
    pub(super) skipped: usize,
    extent: Extent,
    is_transcript: Option<bool>,
}

impl Commands {
    /// Takes the input's next line, and returns whether another one must follow.
    pub(crate) fn continues_after(&mut self, mut line: &str) -> bool {
        if let Some(open) = &mut self.open {
            open.push('\n');
        } else {
            if line.trim().is_empty() || line.trim_start().starts_with('#') {
                return false;
            }
            let has_prompt = PROMPT.is_match(line);
            if *self.is_transcript.get_or_insert(has_prompt) && !has_prompt {
                self.skipped += 1;
                return false;
            }
            line = without_prompt(line);
            self.extent = Extent::default();
        }
        // Copying from a page often leaves spaces after the backslash.
        if is_continued(line.trim_end()) {
            line = line.trim_end();
        }
        self.open.get_or_insert_default().push_str(line);
        if !self.extent.continues_after(line) {
            self.complete.extend(self.open.take());
        }
        self.open.is_some()
    }
}

pub(super) fn split(text: &str) -> Commands {
    let mut commands = Commands::default();
    for line in text.replace("\r\n", "\n").replace('\r', "\n").lines() {
        commands.continues_after(line);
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

fn is_continued(line: &str) -> bool {
    let backslashes = line.len() - line.trim_end_matches('\\').len();
    let is_in_comment = || {
        words::split(line)
            .is_ok_and(|words| words.last().is_none_or(|it| it.range.end < line.len()))
    };
    backslashes % 2 == 1 && !is_in_comment()
}

fn is_verb(command: &str) -> bool {
    let first = command.split_whitespace().next().unwrap_or_default();
    is_in(first, VERBS) && !has_operator(command)
}

/// Whether more lines must follow: a continuation, quote, pipe, here-document or block is open.
/// That holds past the limits too, so that the rest of a long block is refused with it.
pub(crate) fn is_incomplete(text: &str) -> bool {
    split(&as_prose(text)).open.is_some()
}

/// Blanks the quotes and parentheses of an escalation without other shell syntax, which are those
/// of a sentence. Spans stay the same.
pub(super) fn as_prose(text: &str) -> Cow<'_, str> {
    let is_request = text.trim_start().starts_with("escalate ")
        && !text.trim().contains(|c| "\n;|&$`<>=".contains(c));
    if is_request {
        text.replace(['\'', '"', '(', ')'], " ").into()
    } else {
        text.into()
    }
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

/// Whether a command starts as only a `PromQL` expression does: with a call or a series.
pub(super) fn is_promql(command: &str) -> bool {
    let start = pattern!(
        r"(?x) ^ \s* (?:
          [a-z][a-z0-9_]* \( \s* [^)\s]
        | (?: sum|avg|min|max|count|topk|bottomk ) \s+ (?: (?: by|without ) \s* )? \( \s* [^)\s]
        | (?: up | (?: kafka|jvm|node|librdkafka|kubelet|kdrill ) _ [A-Za-z0-9_]+ )
          (?: \s*$ | \s* [{\[|] | \s+ [<>=!*/+-]=? \s ) )"
    );
    let first = command.trim_start().split('(').next().unwrap_or_default();
    start.is_match(command) && !is_in(first, "if for while until time query")
}

/// The expression of a `query` line and the pipeline after it. `PromQL` has no `|` operator.
pub(crate) fn query(command: &str) -> Option<(&str, &str)> {
    if command.split_whitespace().next()? != "query" {
        return None;
    }
    let mut quote = None;
    let mut is_escaped = false;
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
    let parsed = prompt::parse(line, names, &[]);
    is_literal && matches!(parsed, Line::Session(SessionCommand::Logs(_)))
}

/// Whether the grammar takes the line as it is, so that `$`, `|` and `;` are part of its words.
pub(super) fn is_plain(command: &str, names: &Names, is_set: impl Fn(&str) -> bool) -> bool {
    let variable = pattern!(r"\$\{?([A-Za-z_]\w*)");
    let is_key = command.trim_start().starts_with("follow ");
    let is_variable = |name: &str| is_set(name) || !is_key && !name.contains(char::is_lowercase);
    let expands = variable
        .captures_iter(command)
        .any(|it| is_variable(&it[1]))
        || command.contains("$(");
    !expands
        && (is_plain_logs(command, names) && !command.contains(" -f") && !command.contains(" --f")
            || is_verb(command) && command::parse_line(command, names).is_ok())
}

/// Replaces each unquoted `<name>`, which a shell would read as two redirections.
pub(super) fn replace_placeholders(command: &str, replace: impl Fn(&str) -> String) -> String {
    let placeholder = pattern!(r#"\\['"]|'[^']*'|"(?:\\.|[^"\\])*"|<[A-Za-z](?:[\w:.,/ -]*\w)?>"#);
    let (head, body) = match command.find("<<") {
        Some(at) => command.split_at(at),
        None => (command, ""),
    };
    let head = placeholder.replace_all(head, |found: &regex::Captures<'_>| {
        if found[0].starts_with('<') {
            replace(&found[0])
        } else {
            found[0].to_owned()
        }
    });
    format!("{head}{body}")
}

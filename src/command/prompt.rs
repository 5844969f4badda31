//! The grammar of the prompt's own words, such as `goto`, `what-if`, `wait` and `hint`: every
//! command that neither changes the simulated cluster nor belongs to the shell.
//!
//! [`table::WORDS`] gives each word's help, modes, parser and completion, and the functions here
//! only look it up. To add a word, add its row and its variant in [`table`], and handle the variant
//! where the compiler asks for it.

pub(crate) mod command_line;
pub(crate) mod table;
#[cfg(test)]
mod tests;

use super::{Names, Problem};
use crate::text::strings::{listed, nearest};
use table::{Line, SHELL, SessionCommand, WORDS};

/// A state of the program that makes more words available. Several can be active at once.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Mode {
    Rehearsal,
    /// A challenge of `kdrill learn`.
    Lesson,
    /// The scrollback of a rehearsal has the prompt.
    Console,
    /// `--plain`, where words replace the dashboard's keys.
    Plain,
}

impl Mode {
    const fn name(self) -> &'static str {
        match self {
            Self::Rehearsal => "a rehearsal",
            Self::Lesson => "a lesson",
            Self::Console => "a rehearsal's console",
            Self::Plain => "plain mode",
        }
    }
}

/// What Tab offers after a word. The front end looks up the values that depend on the run.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Arguments {
    /// These, as the first argument.
    Fixed(&'static [&'static str]),
    MetricPaths,
    SeriesNames,
    LogSources,
    ProducerSettings,
    /// A team, and then the broker or client to ask it about.
    Teams,
    Causes,
}

type Parse<T> = fn(&str, &Names) -> Result<T, Problem>;

enum Parser {
    /// The word takes no arguments.
    Bare(Line),
    FrontEnd(Parse<Line>),
    /// The shell runs the word too, so it works in pipelines, loops, runbooks and scripts.
    Session(Parse<SessionCommand>),
}

/// One row of [`table::WORDS`].
pub(crate) struct Word {
    /// The word itself, followed by its arguments.
    pub(crate) usage: &'static str,
    pub(crate) help: &'static str,
    alias: Option<&'static str>,
    /// The word exists if any of these is active; without any, it always exists.
    modes: &'static [Mode],
    pub(crate) arguments: Arguments,
    /// Whether the shell has a command of this name, which gets the lines that do not parse.
    is_in_shell: bool,
    parser: Parser,
}

impl Word {
    const fn new(usage: &'static str, parser: Parser) -> Self {
        Self {
            usage,
            help: "",
            alias: None,
            modes: &[],
            arguments: Arguments::Fixed(&[]),
            is_in_shell: matches!(parser, Parser::Session(_)),
            parser,
        }
    }

    const fn help(mut self, help: &'static str) -> Self {
        self.help = help;
        self
    }

    const fn alias(mut self, alias: &'static str) -> Self {
        self.alias = Some(alias);
        self
    }

    const fn only_in(mut self, modes: &'static [Mode]) -> Self {
        self.modes = modes;
        self
    }

    const fn also_in_shell(mut self) -> Self {
        self.is_in_shell = true;
        self
    }

    const fn completes(mut self, arguments: Arguments) -> Self {
        self.arguments = arguments;
        self
    }

    pub(crate) fn name(&self) -> &'static str {
        self.usage.split(' ').next().unwrap_or_default()
    }

    pub(crate) fn exists_in(&self, active: &[Mode]) -> bool {
        self.modes.is_empty() || self.modes.iter().any(|mode| active.contains(mode))
    }

    /// The error for using the word in `line`, unless it exists in the `active` modes.
    fn unavailable(&self, line: &str, active: &[Mode]) -> Option<Problem> {
        if self.exists_in(active) {
            return None;
        }
        let modes: Vec<_> = self.modes.iter().map(|mode| mode.name()).collect();
        let message = format!("only {} has this command", listed(&modes, "or"));
        Some(Problem::on_line(message, line))
    }
}

/// The word that a line starts with, whichever modes have it.
pub(crate) fn word(line: &str) -> Option<&'static Word> {
    let first = line.split_whitespace().next()?;
    WORDS
        .iter()
        .find(|word| word.name() == first || word.alias == Some(first))
}

/// Parses an input of the prompt or of a script.
///
/// A word that does not exist in the `active` modes goes to the shell, where the user may have
/// defined it. So does a word of the shell with invalid arguments, which may be variables or a
/// pipe.
pub(crate) fn parse(input: &str, names: &Names, active: &[Mode]) -> Line {
    let word = word(input).filter(|word| word.exists_in(active) && !input.trim().contains('\n'));
    let Some(word) = word else {
        return Line::Shell;
    };
    let parsed = match &word.parser {
        Parser::Bare(line) => table::no_arguments(input).map(|()| line.clone()),
        Parser::FrontEnd(parse) => parse(input, names),
        Parser::Session(parse) => parse(input, names).map(Line::Session),
    };
    match parsed {
        Ok(line) => line,
        Err(_) if word.is_in_shell => Line::Shell,
        Err(problem) => Line::Invalid(problem),
    }
}

/// Parses one command that the shell has expanded; `None` if it is not a session's word.
pub(crate) fn parse_session_command(
    line: &str,
    names: &Names,
    active: &[Mode],
) -> Option<Result<SessionCommand, Problem>> {
    let word = word(line)?;
    let Parser::Session(parse) = word.parser else {
        return None;
    };
    Some(
        word.unavailable(line, active)
            .map_or_else(|| parse(line, names), Err),
    )
}

/// The names of the words that exist in the `active` modes.
pub(crate) fn names(active: &[Mode]) -> impl Iterator<Item = &'static str> {
    let words = WORDS.iter().filter(|word| word.exists_in(active));
    words.map(Word::name)
}

/// Improves the shell's error for a line that starts with a word of another mode, with a word that
/// the shell cannot run, or with a misspelt word.
pub(crate) fn explain(problem: Problem, line: &str, cluster: &Names, active: &[Mode]) -> Problem {
    const SEPARATORS: [char; 4] = ['\n', ';', '&', '|'];
    let command = line.trim().split(SEPARATORS).next().unwrap_or_default();
    if let Some(word) = word(command) {
        // The error of a longer line may be that of another command in it.
        let is_alone = command == line.trim();
        return match word.unavailable(line, active) {
            Some(unavailable) if is_alone => unavailable,
            None if !is_alone && !word.is_in_shell => {
                problem.hint(format!("`{}` must be alone on its line", word.name()))
            }
            _ => problem,
        };
    }
    let others = super::complete("", 0, cluster);
    let mut known: Vec<&str> = names(active).collect();
    known.extend(others.iter().map(|offer| offer.text.as_str()));
    let first = command.split_whitespace().next().unwrap_or_default();
    match nearest(first, known).and_then(word) {
        Some(near) => problem.hint(format!("did you mean `{}`?", near.name())),
        None => problem,
    }
}

/// The usage and help of the words of one mode. `None` gives those of every run, and the shell's.
pub(crate) fn reference(mode: Option<Mode>) -> Vec<(&'static str, &'static str)> {
    let is_listed =
        |word: &&Word| mode.map_or(word.modes.is_empty(), |it| word.modes.contains(&it));
    let words = WORDS.iter().filter(is_listed);
    let shell = SHELL.iter().copied().filter(|_| mode.is_none());
    words
        .map(|word| (word.usage, word.help))
        .chain(shell)
        .collect()
}

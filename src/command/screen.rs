//! Parses the dashboard's own commands (`goto`, `save`, `fork`, `drop`, `help`), which navigate a
//! run without changing the simulated cluster.
//!
//! They are typed at the prompt, but never enter the journal, and are rejected in scenario files.

use std::path::PathBuf;

use crate::sim::time::{SimSpan, SimTime};

use super::problem::CommandProblem;
use super::units;
use super::{Names, words};
use crate::text::strings::nearest;

/// The usage and description of each dashboard and shell command.
pub const REFERENCE: &[(&str, &str)] = &[
    (
        "goto TIME|+TIME|-TIME|start|end",
        "Seek to an absolute or relative time",
    ),
    ("wait DURATION", "Let simulated time pass"),
    (
        "save [FILE]",
        "Save the run and its commands as a reproducible scenario",
    ),
    (
        "fork",
        "Fork the run into branches A and B, shown side by side",
    ),
    (
        "config [WORD]",
        "Open the producer's controls; search its settings",
    ),
    (
        "what-if [NAME] KEY=VALUE…",
        "Replay the run with other producer settings or --set paths, and compare",
    ),
    ("drop a|b", "Discard a branch and continue with the other"),
    (
        "chart METRIC…|off",
        "Chart metrics; `*` matches within a name",
    ),
    (
        "query [--chart] EXPR",
        "Evaluate PromQL over the run so far",
    ),
    ("producers [FILTER]", "List producers by service"),
    (
        "topics [FILTER]",
        "List topics; Enter shows their partitions",
    ),
    ("heatmap [FILTER]", "Show records/s by partition and time"),
    (
        "logs [NAME] [--tail N] [--follow]",
        "Print or follow the log of a broker, the controller or a client",
    ),
    ("help [WORD…]", "List or search keys and commands"),
    (
        "COMMAND | FILTER",
        "Shell filters: grep, awk, sed, jq, sort, uniq, wc, head, tail, cut, tr, column, tee, xargs",
    ),
    (
        "export NAME=VALUE",
        "Shell variables; also aliases, loops, redirection and here-documents",
    ),
    (
        "watch [-n SECONDS] COMMAND",
        "Repeat a shell command as simulated time passes",
    ),
    (
        "ssh HOST [COMMAND]",
        "Choose the shell's host, for systemctl, journalctl, log files, df, du, iostat, ping, nc, \
         dig and openssl",
    ),
    (
        "kubectl|docker COMMAND",
        "List, restart, read the logs of, or open a shell in brokers and clients",
    ),
];

/// The first words of dashboard commands.
const VERBS: [&str; 12] = [
    "goto",
    "save",
    "fork",
    "drop",
    "help",
    "chart",
    "producers",
    "topics",
    "heatmap",
    "logs",
    "config",
    "what-if",
];

/// One of the two branches of a forked run.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Branch {
    /// The branch that continues the original run.
    A,
    /// The branch for trying an alternative.
    B,
}

impl Branch {
    /// The branch's letter.
    pub const fn name(self) -> &'static str {
        match self {
            Self::A => "A",
            Self::B => "B",
        }
    }

    /// The other branch.
    #[must_use]
    pub const fn other(self) -> Self {
        match self {
            Self::A => Self::B,
            Self::B => Self::A,
        }
    }
}

/// A dashboard command.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum ScreenCommand {
    /// Seek to a time in the run.
    Goto(Moment),
    /// Save the run as a scenario, to this file or under a generated name.
    Save(Option<PathBuf>),
    /// Split the run here into two branches.
    Fork,
    /// Discard a branch.
    Drop(Branch),
    /// Show the keys and commands that match this search text.
    Help(String),
}

/// The target of `goto`: an absolute or relative time.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Moment {
    /// An absolute time.
    At(SimTime),
    /// This long after the current time.
    Later(SimSpan),
    /// This long before the current time.
    Earlier(SimSpan),
    /// The end of the run.
    End,
}

impl Moment {
    /// The start of the run.
    pub const START: Self = Self::At(SimTime::ZERO);

    /// Resolves to an absolute time, given the current time and the end of the run.
    pub fn from(self, now: SimTime, end: SimTime) -> SimTime {
        match self {
            Self::At(at) => at.min(end),
            Self::Later(span) => (now + span).min(end),
            Self::Earlier(span) => now - span,
            Self::End => end,
        }
    }
}

/// The line's first word, if it is a dashboard command.
pub fn verb(line: &str) -> Option<&'static str> {
    let first = line.split_whitespace().next()?;
    VERBS.into_iter().find(|verb| *verb == first)
}

/// Parses a dashboard command; `None` for other lines, and for commands that only open a view.
pub fn parse(line: &str) -> Option<Result<ScreenCommand, CommandProblem>> {
    match verb(line)? {
        "goto" => Some(goto(line).map(ScreenCommand::Goto)),
        "save" => Some(save(line).map(ScreenCommand::Save)),
        "help" => {
            let words: Vec<&str> = line.split_whitespace().skip(1).collect();
            Some(Ok(ScreenCommand::Help(words.join(" "))))
        }
        "fork" => Some(fork(line)),
        "drop" => Some(dropped(line).map(ScreenCommand::Drop)),
        _ => None,
    }
}

fn goto(line: &str) -> Result<Moment, CommandProblem> {
    const EXAMPLES: &str = "goto 12.5s, goto +3s, goto -3s, goto start or goto end";
    let end = line.trim_end().len();
    let words =
        words::split(line).map_err(|open| CommandProblem::new("unclosed quote", open.range))?;
    let word = match &words[..] {
        [_, word] => word,
        [_, _, more, ..] => {
            let message = format!("unexpected argument `{}`: `goto` takes one time", more.text);
            return Err(CommandProblem::new(message, more.range.clone()).hint(EXAMPLES));
        }
        _ => return Err(CommandProblem::new("`goto` requires a time", end..end).hint(EXAMPLES)),
    };
    let span = |text: &str| {
        let wrong = |error: units::QuantityError| {
            let near = nearest(&word.text, ["start", "end"]);
            let message = format!("invalid time `{}`: {error}", word.text);
            CommandProblem::new(message, word.range.clone()).maybe(near, || EXAMPLES.to_owned())
        };
        units::duration(text).map_err(wrong)
    };
    match word.text.as_str() {
        "start" => Ok(Moment::START),
        "end" => Ok(Moment::End),
        text => match text.split_at_checked(1) {
            Some(("+", rest)) => span(rest).map(Moment::Later),
            Some(("-", rest)) => span(rest).map(Moment::Earlier),
            _ => span(text).map(|span| Moment::At(SimTime::ZERO + span)),
        },
    }
}

fn save(line: &str) -> Result<Option<PathBuf>, CommandProblem> {
    let words =
        words::split(line).map_err(|open| CommandProblem::new("unclosed quote", open.range))?;
    match &words[..] {
        [] | [_] => Ok(None),
        [_, file] if !file.text.is_empty() => Ok(Some(PathBuf::from(&file.text))),
        [_, .., last] => {
            let message = "`save` takes one file";
            let problem = CommandProblem::new(message, last.range.clone());
            Err(problem.hint("quote a file name that contains spaces"))
        }
    }
}

fn fork(line: &str) -> Result<ScreenCommand, CommandProblem> {
    if line.split_whitespace().nth(1).is_none() {
        return Ok(ScreenCommand::Fork);
    }
    let message = "`fork` takes no arguments";
    Err(CommandProblem::new(message, 0..line.trim_end().len()))
}

fn dropped(line: &str) -> Result<Branch, CommandProblem> {
    match line.split_whitespace().collect::<Vec<_>>()[..] {
        [_, "a" | "A"] => Ok(Branch::A),
        [_, "b" | "B"] => Ok(Branch::B),
        _ => {
            let problem = CommandProblem::new("`drop` requires a branch", 0..line.trim_end().len());
            Err(problem.hint("usage: drop a|b"))
        }
    }
}

/// The start offset of the line's last word, and its completions.
pub fn complete(line: &str) -> (usize, Vec<String>) {
    let start = line.rfind(char::is_whitespace).map_or(0, |at| at + 1);
    let (before, begun) = line.split_at(start);
    let words: &[&str] = match before.split_whitespace().collect::<Vec<_>>()[..] {
        [] => &VERBS,
        ["goto"] => &["start", "end"],
        ["drop"] => &["a", "b"],
        _ => &[],
    };
    let fitting = words.iter().filter(|word| word.starts_with(begun));
    (start, fitting.map(|&word| word.to_owned()).collect())
}

/// The dashboard command that a misspelled line is nearest to, unless another command is nearer.
pub fn meant(line: &str, names: &Names) -> Option<&'static str> {
    let first = line.split_whitespace().next()?;
    let others = super::complete("", 0, names);
    let others = others.iter().map(|offer| offer.text.as_str());
    let near = nearest(first, VERBS.into_iter().chain(others))?;
    verb(near)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn to(line: &str) -> Result<Moment, String> {
        match parse(line).expect("a command of the screen") {
            Ok(ScreenCommand::Goto(moment)) => Ok(moment),
            Ok(other) => panic!("{other:?}"),
            Err(problem) => Err(problem.to_string()),
        }
    }

    #[test]
    fn a_moment_is_named_or_counted_from_now() {
        let (now, end) = (SimTime::from_seconds(10), SimTime::from_seconds(60));
        let at = |line| to(line).unwrap().from(now, end).as_millis();
        assert_eq!(at("goto 12.5s"), 12_500);
        assert_eq!(at("goto +3s"), 13_000);
        assert_eq!(at(" goto  -3s "), 7_000);
        assert_eq!(at("goto -30s"), 0);
        assert_eq!(at("goto 1h"), 60_000);
        assert_eq!((at("goto start"), at("goto end")), (0, 60_000));
    }

    #[test]
    fn what_is_no_moment_is_told_what_one_looks_like() {
        assert!(
            to("goto")
                .unwrap_err()
                .starts_with("`goto` requires a time")
        );
        assert!(to("goto 12").unwrap_err().contains("the unit is missing"));
        assert!(
            to("goto strat")
                .unwrap_err()
                .ends_with("did you mean `start`?")
        );
        assert!(to("goto 1s 2s").unwrap_err().contains("one time"));
        assert!(to("goto +é").is_err() && to("goto é").is_err());
        assert!(to("goto \"1s").is_err());
        assert_eq!(parse("gone 1s"), None);
    }

    #[test]
    fn a_file_is_named_or_not() {
        let file = |line| parse(line).unwrap().map_err(|problem| problem.to_string());
        let saved = |path: &str| Ok(ScreenCommand::Save(Some(path.into())));
        assert_eq!(file("save"), Ok(ScreenCommand::Save(None)));
        assert_eq!(file("save \"my run.toml\""), saved("my run.toml"));
        assert!(
            file("save a b")
                .unwrap_err()
                .starts_with("`save` takes one file")
        );
        assert!(file("save ''").is_err());
    }

    #[test]
    fn words_are_completed() {
        assert_eq!(complete("go"), (0, vec!["goto".to_owned()]));
        assert_eq!(complete("goto s"), (5, vec!["start".to_owned()]));
        assert_eq!(complete("broker s").1, Vec::<String>::new());
    }
}

//! The released parser of the dashboard's commands. It knows the commands of that release; the
//! prompt itself uses [`crate::command::prompt`].

use std::path::PathBuf;

use super::{Branch, Moment};
use crate::command::prompt::table::{self, SHELL, WORDS};
use crate::command::{CommandProblem, Names};
use crate::text::strings::nearest;

/// The usage and description of each prompt and shell command.
pub const REFERENCE: &[(&str, &str)] = &{
    let mut entries = [("", ""); WORDS.len() + SHELL.len()];
    let mut index = 0;
    while index < entries.len() {
        entries[index] = match index.checked_sub(WORDS.len()) {
            None => (WORDS[index].usage, WORDS[index].help),
            Some(rest) => SHELL[rest],
        };
        index += 1;
    }
    entries
};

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

/// The line's first word, if it is a dashboard command.
pub fn verb(line: &str) -> Option<&'static str> {
    let first = line.split_whitespace().next()?;
    VERBS.into_iter().find(|verb| *verb == first)
}

/// Parses a dashboard command; `None` for other lines, and for commands that only open a view.
pub fn parse(line: &str) -> Option<Result<ScreenCommand, CommandProblem>> {
    Some(match verb(line)? {
        "goto" => table::goto(line).map(ScreenCommand::Goto),
        "save" => table::save(line).map(ScreenCommand::Save),
        "help" => Ok(ScreenCommand::Help(table::arguments(line).join(" "))),
        "fork" => table::no_arguments(line).map(|()| ScreenCommand::Fork),
        "drop" => table::branch(line).map(ScreenCommand::Drop),
        _ => return None,
    })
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
    let others = crate::command::complete("", 0, names);
    let others = others.iter().map(|offer| offer.text.as_str());
    let near = nearest(first, VERBS.into_iter().chain(others))?;
    verb(near)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::sim::time::SimTime;

    fn to(line: &str) -> Result<Moment, String> {
        match parse(line).expect("a command of the screen") {
            Ok(ScreenCommand::Goto(moment)) => Ok(moment),
            Ok(other) => panic!("{other:?}"),
            Err(problem) => Err(problem.to_string()),
        }
    }

    #[test]
    fn goto_accepts_absolute_relative_and_named_times_clamped_to_the_run() {
        let now = SimTime::from_seconds(10);
        let end = SimTime::from_seconds(60);
        let at = |line| to(line).unwrap().from(now, end).as_millis();
        assert_eq!(at("goto 12.5s"), 12_500);
        assert_eq!(at("goto +3s"), 13_000);
        assert_eq!(at(" goto  -3s "), 7_000);
        assert_eq!(at("goto -30s"), 0);
        assert_eq!(at("goto 1h"), 60_000);
        assert_eq!((at("goto start"), at("goto end")), (0, 60_000));
    }

    #[test]
    fn goto_with_an_invalid_time_gives_an_explanatory_error() {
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
    fn save_takes_at_most_one_non_empty_file_name() {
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
    fn goto_and_its_argument_are_completed_from_a_prefix() {
        assert_eq!(complete("go"), (0, vec!["goto".to_owned()]));
        assert_eq!(complete("goto s"), (5, vec!["start".to_owned()]));
        assert_eq!(complete("broker s").1, Vec::<String>::new());
    }
}

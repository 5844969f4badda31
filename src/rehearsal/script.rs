//! Parses rehearsal scripts: one timed command per line, used to play a rehearsal headless and to
//! write its reference solution.
//!
//! ```text
//! # comments and empty lines are ignored
//! at 75s kafka-topics.sh --describe       # when the simulated clock shows 75 s
//! at page+5s broker start 2               # 5 s after the first page
//! ```

use std::fmt;

use crate::command::units;
use crate::sim::time::{SimSpan, SimTime};

const NOTHING_TO_CONTINUE: &str = "`>` continues a command, but the line before it has none";

/// The time at which a script line runs.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Moment {
    /// At this simulated time.
    At(SimTime),
    /// This long after the first page.
    AfterPage(SimSpan),
}

impl Moment {
    /// The time since the start of the run, or since the page.
    pub(crate) fn offset(self) -> SimSpan {
        match self {
            Self::At(at) => at.since(SimTime::ZERO),
            Self::AfterPage(span) => span,
        }
    }
}

/// One line of a script.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ScriptLine {
    /// The line number, from 1.
    pub number: usize,
    /// When the command runs.
    pub when: Moment,
    /// The command, or `ack`, `hint` or `give-up`.
    pub command: String,
}

/// An error in a script line.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ScriptProblem {
    /// The line number, from 1.
    pub line: usize,
    /// The error message.
    pub text: String,
}

impl fmt::Display for ScriptProblem {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "line {}: {}", self.line, self.text)
    }
}

impl std::error::Error for ScriptProblem {}

/// Parses a script.
pub fn parse(text: &str) -> Result<Vec<ScriptLine>, ScriptProblem> {
    let mut lines: Vec<ScriptLine> = Vec::new();
    // The number of the last line that belongs to a command.
    let mut end = 0;
    for (number, line) in (1..).zip(text.lines().map(str::trim)) {
        let problem = |text: String| ScriptProblem { line: number, text };
        if line.is_empty() || line.starts_with('#') {
            continue;
        }
        // `>` continues the previous command, like a shell's secondary prompt.
        if let Some(rest) = line.strip_prefix('>') {
            let last = lines.last_mut().filter(|_| end + 1 == number);
            let last = last.ok_or_else(|| problem(NOTHING_TO_CONTINUE.to_owned()))?;
            if parse_line(rest, number).is_ok() {
                return Err(problem(
                    "`>` continues a command; remove it before `at`".to_owned(),
                ));
            }
            last.command
                .extend(["\n", rest.strip_prefix(' ').unwrap_or(rest)]);
        } else {
            let hint = if line.starts_with("at") {
                ""
            } else {
                ", or `>` to continue a command"
            };
            lines.push(parse_line(line, number).map_err(|text| problem(text + hint))?);
        }
        end = number;
    }
    Ok(lines)
}

/// Parses one `at TIME COMMAND` line.
pub(crate) fn parse_line(line: &str, number: usize) -> Result<ScriptLine, String> {
    const EXPECTED: &str = "expected `at 75s COMMAND` or `at page+5s COMMAND`";
    let rest = line
        .trim()
        .strip_prefix("at")
        .filter(|it| it.starts_with(char::is_whitespace))
        .ok_or_else(|| EXPECTED.to_owned())?;
    let (time, command) = rest
        .trim_start()
        .split_once(char::is_whitespace)
        .ok_or_else(|| EXPECTED.to_owned())?;
    let span = |text: &str| units::duration(text).map_err(|problem| problem.to_string());
    let when = match time.strip_prefix("page") {
        Some("") => Moment::AfterPage(SimSpan::ZERO),
        Some(after) => {
            let after = after.strip_prefix('+').ok_or_else(|| EXPECTED.to_owned())?;
            Moment::AfterPage(span(after)?)
        }
        None => Moment::At(SimTime::ZERO + span(time)?),
    };
    Ok(ScriptLine {
        number,
        when,
        command: command.trim().to_owned(),
    })
}

impl fmt::Display for ScriptLine {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self.when {
            Moment::At(at) => {
                let shown = units::show_duration(at.since(SimTime::ZERO));
                write!(f, "at {shown} {}", self.command)
            }
            Moment::AfterPage(span) => {
                write!(f, "at page+{} {}", units::show_duration(span), self.command)
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_script_line_has_an_absolute_time_or_an_offset_from_the_first_page() {
        let lines = parse("# try\n\nat 75s broker start 2\nat page+5s  hint\n").unwrap();
        assert_eq!(lines[0].when, Moment::At(SimTime::from_seconds(75)));
        assert_eq!(lines[0].command, "broker start 2");
        let after = SimSpan::from_seconds(5);
        assert_eq!(lines[1].when, Moment::AfterPage(after));
        assert_eq!((lines[1].number, lines[1].command.as_str()), (4, "hint"));
    }

    #[test]
    fn an_invalid_line_is_reported_with_its_line_number() {
        let problem = |text| parse(text).unwrap_err().to_string();
        assert!(problem("\nbroker start 2").starts_with("line 2: expected `at 75s COMMAND`"));
        assert!(problem("at soon hint").starts_with("line 1: "));
        assert!(problem("at page-3s hint").starts_with("line 1: expected"));
        assert!(problem("at 75s").starts_with("line 1: expected"));
    }

    #[test]
    fn a_continuation_directly_follows_its_command() {
        let lines = parse("at\t1s cat <<E \n  >  a \n>\n> E \nat 2s ack").unwrap();
        assert_eq!(lines[0].command, "cat <<E\n a\n\nE");
        assert_eq!(lines[1].number, 5);
        for (text, start) in [
            ("> logs 1", "line 1: `>` continues"),
            ("at 1s ack\n\n> logs 1", "line 3: `>` continues"),
            (
                "at 1s ack\n# at 2s logs 1\n> logs 2",
                "line 3: `>` continues",
            ),
            ("at 1s ack\n> at 2s logs 1", "line 2: `>` continues"),
        ] {
            let problem = parse(text).unwrap_err().to_string();
            assert!(problem.starts_with(start), "{problem}");
        }
        let problem = parse("at 1s for i in 1; do\nlogs $i").unwrap_err();
        assert!(problem.text.ends_with("`>` to continue a command"));
    }

    #[test]
    fn a_line_reads_back_as_it_is_shown() {
        for text in ["at 75s broker start 2", "at page+1500ms hint"] {
            let line = parse_line(text, 1).unwrap();
            assert_eq!(parse_line(&line.to_string(), 1), Ok(line));
        }
    }
}

//! The table of the prompt's own words, the values that they parse to, and their argument parsers.

use std::path::PathBuf;

use super::Arguments::{self, Fixed};
use super::Mode::{Console, Lesson, Plain, Rehearsal};
use super::Parser::{Bare, FrontEnd, Session};
use super::Word;
use crate::command::logs::{self, LogsCommand};
use crate::command::screen::{Branch, Moment};
use crate::command::{Names, Problem, units, words};
use crate::sim::ids::ProducerIndex;
use crate::sim::time::{SimSpan, SimTime};
use crate::text::strings::nearest;

/// A parsed input of the prompt. `tui::run::prompt` handles the variants that name no other place.
#[derive(Clone, Debug, PartialEq)]
pub(crate) enum Line {
    Goto(Moment),
    /// `None` generates a file name.
    Save(Option<PathBuf>),
    Undo,
    Fork,
    Drop(Branch),
    /// Opens the producer's controls with this search text.
    Config(String),
    WhatIf(WhatIf),
    /// Metric paths, patterns or `off`.
    Chart(Vec<String>),
    /// Opens a table with this row filter.
    Table(Table, String),
    Runbook(RunbookCommand),
    /// The search text.
    Help(String),
    Briefing,
    Check,
    Next,
    Restart,
    Clear,
    /// Handled by the front end.
    Quit,
    /// `kdrill NAME`: the front end opens this scenario, if it can.
    Open(String),
    /// Handled in `session::prompt`.
    Rehearsal(RehearsalCommand),
    /// Handled in `session::prompt`, once the shell has expanded the input.
    Session(SessionCommand),
    /// Handled in `tui::frontend::plain`.
    Plain(PlainCommand),
    /// A known word with invalid arguments.
    Invalid(Problem),
    /// Anything else: faults, Kafka's tools, host commands and shell syntax.
    Shell,
}

/// A key of `deploy`, or a path of `--set`, and its value.
pub(crate) type Change = (String, String);

#[derive(Clone, Debug, PartialEq)]
pub(crate) struct WhatIf {
    /// `None` means the followed producer.
    pub(crate) producer: Option<ProducerIndex>,
    pub(crate) changes: Vec<Change>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Table {
    Producers,
    Topics,
    HeatMap,
}

/// The number is the step's line in the runbook's file; `None` means the next command.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum RunbookCommand {
    Show,
    Run(Option<usize>),
    Tick(Option<usize>),
}

/// A command of both a rehearsal's prompt and its scripts. The shell does not know it.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum RehearsalCommand {
    Acknowledge,
    Hint,
    GiveUp,
}

#[derive(Clone, Debug, PartialEq)]
pub(crate) enum SessionCommand {
    Wait(SimSpan),
    Query(QueryCommand),
    Logs(LogsCommand),
    /// The team and the subject; empty lists the teams.
    Escalate(Vec<String>),
    /// The cause and an optional remark; empty lists the causes.
    Diagnose(Vec<String>),
}

#[derive(Clone, Debug, PartialEq)]
pub(crate) struct QueryCommand {
    pub(crate) expr: String,
    pub(crate) is_chart: bool,
    /// The byte offset of the expression in the line.
    pub(crate) start: usize,
}

#[derive(Clone, Debug, PartialEq)]
pub(crate) enum PlainCommand {
    Status,
    /// The name of a pane.
    Show(String),
    /// The name of a pane; empty asks about the warnings.
    Why(String),
    Pause,
    Faster,
    Slower,
    Flip,
    NextProducer,
}

/// Every word, in the order of the help.
#[rustfmt::skip]
pub(crate) const WORDS: &[Word] = &[
    Word::new("goto TIME|+TIME|-TIME|start|end", FrontEnd(|line, _| goto(line).map(Line::Goto)))
        .help("Seek to an absolute or relative time")
        .completes(Fixed(&["start", "end"])),
    Word::new("save [FILE]", FrontEnd(|line, _| save(line).map(Line::Save)))
        .help("Save the run as a scenario, a screenshot as FILE.png or .svg, or a demo of what you saw as FILE.cast, .gif or .keys"),
    Word::new("undo", Bare(Line::Undo))
        .help("Undo the last change: a fault, another command or a what-if"),
    Word::new("fork", Bare(Line::Fork))
        .help("Fork the run into branches A and B, and compare them"),
    Word::new("drop a|b", FrontEnd(|line, _| branch(line).map(Line::Drop)))
        .help("Discard a branch and continue with the other")
        .completes(Fixed(&["a", "b"])),
    Word::new("help [WORD…]", FrontEnd(|line, _| Ok(Line::Help(rest(line)))))
        .help("List or search keys and commands")
        .alias("?"),
    Word::new("chart METRIC…|off", FrontEnd(|line, _| Ok(Line::Chart(arguments(line)))))
        .help("Chart metrics; `*` matches within a name")
        .completes(Arguments::MetricPaths),
    Word::new("producers [FILTER]", FrontEnd(|line, _| Ok(table(Table::Producers, line))))
        .help("List producers by service"),
    Word::new("topics [FILTER]", FrontEnd(|line, _| Ok(table(Table::Topics, line))))
        .help("List topics; Enter shows their partitions"),
    Word::new("heatmap [FILTER]", FrontEnd(|line, _| Ok(table(Table::HeatMap, line))))
        .help("Show records/s by partition and time"),
    Word::new("logs [NAME] [--tail N] [--follow]", Session(read_logs))
        .help("Print or follow the log of a broker, the controller or a client")
        .completes(Arguments::LogSources),
    Word::new("config [WORD]", FrontEnd(|line, _| Ok(Line::Config(rest(line)))))
        .help("Open the producer's controls; search its settings"),
    Word::new("what-if [NAME] KEY=VALUE…", FrontEnd(what_if))
        .help("Replay the run with other producer settings or --set paths, and compare")
        .completes(Arguments::ProducerSettings),
    Word::new("wait DURATION", Session(wait))
        .help("Let simulated time pass, as in `wait 30s`")
        .completes(Fixed(&["30s", "1m", "5m"])),
    Word::new("query [--chart] EXPR", Session(|line, _| Ok(SessionCommand::Query(query(line)))))
        .help("Evaluate PromQL over the run so far")
        .completes(Arguments::SeriesNames),
    Word::new("runbook [run|tick [LINE]]", FrontEnd(runbook))
        .help("Show the checklist of --runbook, or run or tick one of its commands")
        .completes(Fixed(&["run", "tick"])),
    Word::new("quit", Bare(Line::Quit))
        .help("Exit kdrill; `q` for short")
        .alias("q"),

    Word::new("ack", Bare(Line::Rehearsal(RehearsalCommand::Acknowledge)))
        .help("Acknowledge the page")
        .only_in(&[Rehearsal]),
    Word::new("briefing", Bare(Line::Briefing))
        .help("Show the briefing or debrief")
        .only_in(&[Rehearsal, Lesson]),
    Word::new("diagnose [CAUSE]", Session(|line, _| Ok(SessionCommand::Diagnose(arguments(line)))))
        .help("Name the cause; without an argument, list the causes")
        .only_in(&[Rehearsal])
        .completes(Arguments::Causes),
    Word::new("escalate [TEAM SUBJECT]", Session(|line, _| Ok(escalate(line))))
        .help("Ask a team to check a host, client or principal; without an argument, list the teams")
        .only_in(&[Rehearsal])
        .completes(Arguments::Teams),
    Word::new("give-up", Bare(Line::Rehearsal(RehearsalCommand::GiveUp)))
        .help("Give up and reveal the cause")
        .only_in(&[Rehearsal]),
    Word::new("hint", Bare(Line::Rehearsal(RehearsalCommand::Hint)))
        .help("Show the next hint; in a rehearsal, it costs points")
        .only_in(&[Rehearsal, Lesson]),
    Word::new("clear", Bare(Line::Clear))
        .help("Empty the scrollback")
        .also_in_shell()
        .only_in(&[Console]),

    Word::new("check", Bare(Line::Check))
        .help("Check the run against the goals")
        .only_in(&[Lesson]),
    Word::new("restart", Bare(Line::Restart))
        .help("Take back all changes")
        .only_in(&[Lesson]),
    Word::new("next", Bare(Line::Next))
        .help("Go to the next exercise")
        .only_in(&[Lesson]),

    Word::new("status", Bare(Line::Plain(PlainCommand::Status)))
        .help("Print one line for each pane")
        .only_in(&[Plain]),
    Word::new("show PANE", FrontEnd(|line, _| Ok(Line::Plain(PlainCommand::Show(rest(line))))))
        .help("Print a pane")
        .only_in(&[Plain]),
    Word::new("why [PANE]", FrontEnd(|line, _| Ok(Line::Plain(PlainCommand::Why(rest(line))))))
        .help("Print the causes of the warnings, or of what a pane shows")
        .only_in(&[Plain]),
    Word::new("pause", Bare(Line::Plain(PlainCommand::Pause)))
        .help("Pause the run; an empty line pauses or resumes it")
        .only_in(&[Plain]),
    Word::new("faster", Bare(Line::Plain(PlainCommand::Faster)))
        .help("Choose the next higher speed")
        .only_in(&[Plain]),
    Word::new("slower", Bare(Line::Plain(PlainCommand::Slower)))
        .help("Choose the next lower speed")
        .only_in(&[Plain]),
    Word::new("flip", Bare(Line::Plain(PlainCommand::Flip)))
        .help("Send commands to the other branch of a fork")
        .only_in(&[Plain]),
    Word::new("next-producer", Bare(Line::Plain(PlainCommand::NextProducer)))
        .help("Follow the next producer")
        .only_in(&[Plain]),
];

/// The usage and help of the shell's features, which the help lists after the words.
pub(crate) const SHELL: &[(&str, &str)] = &[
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

pub(crate) const RUNBOOK_USAGE: &str = "`runbook` shows the checklist; `runbook run [LINE]` runs a \
    command and `runbook tick [LINE]` ticks it, by default the next one";

/// The words after the first, split at white space.
pub(in crate::command) fn arguments(line: &str) -> Vec<String> {
    line.split_whitespace().skip(1).map(str::to_owned).collect()
}

fn rest(line: &str) -> String {
    arguments(line).join(" ")
}

pub(in crate::command) fn no_arguments(line: &str) -> Result<(), Problem> {
    match line.split_whitespace().collect::<Vec<_>>()[..] {
        [word, next, ..] if !next.starts_with('#') => Err(Problem::on_line(
            format!("`{word}` takes no arguments"),
            line,
        )),
        _ => Ok(()),
    }
}

pub(in crate::command) fn goto(line: &str) -> Result<Moment, Problem> {
    const EXAMPLES: &str = "goto 12.5s, goto +3s, goto -3s, goto start or goto end";
    let end = line.trim_end().len();
    let words = words::split(line).map_err(|open| Problem::new("unclosed quote", open.range))?;
    let word = match &words[..] {
        [_, word] => word,
        [_, _, more, ..] => {
            let message = format!("unexpected argument `{}`: `goto` takes one time", more.text);
            return Err(Problem::new(message, more.range.clone()).hint(EXAMPLES));
        }
        _ => return Err(Problem::new("`goto` requires a time", end..end).hint(EXAMPLES)),
    };
    let span = |text: &str| {
        let wrong = |error: units::QuantityError| {
            let near = nearest(&word.text, ["start", "end"]);
            let message = format!("invalid time `{}`: {error}", word.text);
            Problem::new(message, word.range.clone()).maybe(near, || EXAMPLES.to_owned())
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

pub(in crate::command) fn save(line: &str) -> Result<Option<PathBuf>, Problem> {
    let words = words::split(line).map_err(|open| Problem::new("unclosed quote", open.range))?;
    match &words[..] {
        [] | [_] => Ok(None),
        [_, file] if !file.text.is_empty() => Ok(Some(PathBuf::from(&file.text))),
        [_, .., last] => {
            let message = "`save` takes one file";
            let problem = Problem::new(message, last.range.clone());
            Err(problem.hint("quote a file name that contains spaces"))
        }
    }
}

pub(in crate::command) fn branch(line: &str) -> Result<Branch, Problem> {
    match line.split_whitespace().collect::<Vec<_>>()[..] {
        [_, "a" | "A"] => Ok(Branch::A),
        [_, "b" | "B"] => Ok(Branch::B),
        _ => {
            let problem = Problem::on_line("`drop` requires a branch", line);
            Err(problem.hint("usage: drop a|b"))
        }
    }
}

fn table(table: Table, line: &str) -> Line {
    Line::Table(table, rest(line))
}

fn read_logs(line: &str, names: &Names) -> Result<SessionCommand, Problem> {
    logs::parse(line, names).map(SessionCommand::Logs)
}

fn what_if(line: &str, names: &Names) -> Result<Line, Problem> {
    const USAGE: &str = "usage: what-if [PRODUCER] KEY=VALUE..., such as what-if linger.ms=50";
    let invalid = |message: &str| Problem::on_line(message, line).hint(USAGE);
    let words = words::split(line).map_err(|_open| invalid("unclosed quote"))?;
    let mut words = words
        .iter()
        .skip(1)
        .map(|word| word.text.as_str())
        .peekable();
    let named = |name| {
        let unknown = || invalid(&format!("`{name}` is neither a producer nor KEY=VALUE"));
        names.producer(name).ok_or_else(unknown)
    };
    let producer = words
        .next_if(|word| !word.contains('='))
        .map(named)
        .transpose()?;
    let split = |word: &str| {
        word.split_once('=')
            .map(|(key, value)| (key.into(), value.into()))
    };
    match words.map(split).collect::<Option<Vec<Change>>>() {
        Some(changes) if !changes.is_empty() => Ok(Line::WhatIf(WhatIf { producer, changes })),
        _ => Err(invalid("`what-if` requires KEY=VALUE")),
    }
}

fn wait(line: &str, _: &Names) -> Result<SessionCommand, Problem> {
    let span = match &arguments(line)[..] {
        [span] => units::duration(span).map_err(|why| why.to_string()),
        _ => Err("`wait` takes one duration".to_owned()),
    };
    span.map(SessionCommand::Wait).map_err(|message| {
        Problem::on_line(message, line).hint("usage: wait DURATION, such as `wait 5m`")
    })
}

/// Parses a line that starts with `query`. The expression is not checked.
pub(crate) fn query(line: &str) -> QueryCommand {
    let rest = line.trim_start().trim_start_matches("query").trim_start();
    let chart = rest.strip_prefix("--chart");
    let rest = chart.unwrap_or(rest).trim_start();
    // A shell would need the quotes.
    let expr = rest.trim_end();
    let inner = expr.strip_prefix('\'').and_then(|it| it.strip_suffix('\''));
    QueryCommand {
        expr: inner
            .filter(|it| !it.contains('\''))
            .unwrap_or(expr)
            .to_owned(),
        is_chart: chart.is_some(),
        start: line.len() - rest.len(),
    }
}

fn runbook(line: &str, _: &Names) -> Result<Line, Problem> {
    let words: Vec<_> = line.split_whitespace().skip(1).collect();
    let number = words.get(1).map(|number| number.parse()).transpose();
    Ok(Line::Runbook(match (&words[..], number) {
        ([], _) => RunbookCommand::Show,
        (["run"] | ["run", _], Ok(number)) => RunbookCommand::Run(number),
        (["tick"] | ["tick", _], Ok(number)) => RunbookCommand::Tick(number),
        _ => return Err(Problem::on_line(RUNBOOK_USAGE, line)),
    }))
}

/// Accepts `escalate to TEAM` too.
fn escalate(line: &str) -> SessionCommand {
    let mut words = arguments(line);
    if words.len() > 1 && words[0] == "to" {
        words.remove(0);
    }
    SessionCommand::Escalate(words)
}

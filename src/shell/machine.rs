//! The simulated shell's interpreter state for one input: output, failures, nesting and limits.

mod control;
mod script;

use std::ops::Range;

use super::{Backend, State, TEXT_BYTES_MAX, Watch, expand, work};
use crate::command::{CommandProblem, Kind, Missing, Problem};
use crate::compact::SortedMap;
use crate::os::interrupt::{self, Interrupted};
use crate::secrets::TooMany;
use crate::sim::time::SimTime;
use crate::text::strings::escaped;

/// The maximum number of commands and loop iterations in one input.
const STEPS_MAX: usize = 2_000;
/// The maximum nesting of aliases, functions, wrappers and substitutions.
const DEPTH_MAX: usize = 16;
/// The maximum number of aliases, and of functions, in one run.
pub(super) const DEFINITIONS_MAX: usize = 100;
/// The error span that means the whole input.
pub(super) const WHOLE: Range<usize> = 0..usize::MAX;

/// Why a command did not return an exit status.
#[derive(Clone)]
pub(super) enum Stop {
    /// A kdrill command failed. The next command still runs, as in a shell.
    Failed(Problem),
    /// Something is invalid or not supported. Nothing more runs.
    Refused(Problem),
    Break,
    Continue,
    Return(u8),
    Exit(u8),
}

pub(super) type Status = Result<u8, Stop>;

/// A bare message means a limitation of kdrill. Use [`invalid`] or [`problem`] for a user error.
impl From<String> for Stop {
    fn from(message: String) -> Self {
        unsupported(message)
    }
}

impl From<&str> for Stop {
    fn from(message: &str) -> Self {
        unsupported(message)
    }
}

impl From<TooMany> for Stop {
    fn from(error: TooMany) -> Self {
        String::from(error).into()
    }
}

impl From<Interrupted> for Stop {
    fn from(error: Interrupted) -> Self {
        format!("{error}; the rest of the input was not run").into()
    }
}

/// Refuses what a real shell or host would run, but kdrill cannot.
pub(super) fn unsupported(text: impl AsRef<str>) -> Stop {
    Stop::Refused(problem(text.as_ref()).of_kind(Kind::Unsupported))
}

/// Refuses what a real shell or tool would refuse too.
pub(super) fn invalid(text: impl AsRef<str>) -> Stop {
    Stop::Refused(problem(text.as_ref()))
}

/// Refuses a command for lack of a value that only the user has.
pub(super) fn needs_value(missing: Missing, text: &str) -> Stop {
    Stop::Refused(problem(text).of_kind(Kind::NeedsValue).lacking(missing))
}

/// Builds an error from a message, with an optional hint after a line break.
pub(super) fn problem(text: &str) -> Problem {
    let text = expand::shown(text);
    match text.split_once('\n') {
        Some((message, hint)) => Problem::new(message, WHOLE).hint(hint),
        None => Problem::new(text, WHOLE),
    }
}

/// The evaluation of one input.
pub(super) struct Machine<'a> {
    pub(super) state: &'a mut State,
    pub(super) backend: &'a mut dyn Backend,
    pub(super) input: &'a str,
    /// The complete command that is running, as written.
    pub(super) source: String,
    pub(super) stdin: Option<String>,
    /// The arguments of the function or script that is running.
    pub(super) arguments: Vec<String>,
    pub(super) active_aliases: Vec<String>,
    pub(super) watching: Option<Watch>,
    /// The host on which the current pipeline has asked to follow a log.
    pub(super) followed: Option<Watch>,
    /// `set -e`.
    pub(super) stops_at_failure: bool,
    /// Whether the command that was started last only reads.
    pub(super) is_inspecting: bool,
    pub(super) depth: usize,
    /// The words that have been parsed and checked.
    pub(super) words: SortedMap<String, expand::Pieces>,
    /// Everything that reaches the terminal.
    transcript: String,
    /// The open pipes, innermost last.
    captures: Vec<String>,
    /// The last reply that had no line break.
    sentence: Option<String>,
    /// Failures that nothing handled.
    failures: Vec<Problem>,
    steps: usize,
}

impl<'a> Machine<'a> {
    pub(super) fn new(state: &'a mut State, backend: &'a mut dyn Backend, input: &'a str) -> Self {
        Self {
            state,
            backend,
            input,
            source: String::new(),
            stdin: None,
            arguments: Vec::new(),
            active_aliases: Vec::new(),
            watching: None,
            followed: None,
            stops_at_failure: false,
            is_inspecting: false,
            depth: 0,
            words: SortedMap::new(),
            transcript: String::new(),
            captures: Vec::new(),
            sentence: None,
            failures: Vec::new(),
            steps: 0,
        }
    }

    /// Runs the input, or else the watch.
    pub(super) fn run(mut self, watch: Option<Watch>) -> Result<String, Problem> {
        work::renew();
        let result = match watch {
            Some(watch) => self.repeat(watch),
            None => self.script(self.input),
        };
        match result {
            Err(Stop::Failed(problem) | Stop::Refused(problem)) => self.fail(problem),
            Err(Stop::Exit(status @ 1..) | Stop::Return(status @ 1..)) => {
                self.fail(problem(&format!("exit status {status}")));
            }
            _ => {}
        }
        let transcript = self.state.secrets.mask(&self.transcript);
        let lines = transcript.split('\n');
        let lines = lines.map(|it| it.split('\t').map(escaped).collect::<Vec<_>>().join("\t"));
        let output = lines.collect::<Vec<_>>().join("\n");
        self.state.partial_output = None;
        let Some(mut failure) = self.failures.first().cloned() else {
            let sentence = self.sentence.map(|it| self.state.secrets.mask(&it));
            let sentence = sentence.filter(|it| format!("{it}\n") == output);
            return Ok(sentence.unwrap_or(output));
        };
        failure = self.masked(failure);
        if transcript != error_line(&failure) {
            self.state.partial_output = Some(output);
        }
        if failure.detail.range == WHOLE {
            failure.detail.range = 0..self.input.trim_end().len();
        }
        Err(failure)
    }

    pub(super) fn now(&self) -> SimTime {
        self.backend.simulation().now()
    }

    /// Writes to standard output.
    pub(super) fn print(&mut self, text: &str) -> Status {
        work::spend_on(text)?;
        let buffer = self.captures.last_mut().unwrap_or(&mut self.transcript);
        if buffer.len() + text.len() > TEXT_BYTES_MAX {
            return Err(super::filters::too_large().into());
        }
        buffer.push_str(text);
        Ok(0)
    }

    /// Prints a reply, which may lack its line break.
    pub(super) fn reply(&mut self, text: &str) -> Status {
        if text.is_empty() || text.ends_with('\n') {
            return self.print(text);
        }
        self.sentence = Some(text.to_owned());
        self.print(&format!("{text}\n"))
    }

    /// [`Self::reply`] for a command whose real counterpart prints nothing.
    pub(super) fn reply_unless_captured(&mut self, text: &str) -> Status {
        if self.is_captured() {
            return Ok(0);
        }
        self.reply(text)
    }

    /// Writes a line to the terminal, bypassing any pipe or redirection.
    pub(super) fn note(&mut self, text: &str) {
        let line = format!("{}\n", expand::shown(text));
        let is_paid = work::spend(self.transcript.len() + line.len(), 1).is_ok();
        if !is_paid || !self.transcript.contains(&line) {
            self.transcript.push_str(&line);
        }
    }

    pub(super) const fn is_captured(&self) -> bool {
        !self.captures.is_empty()
    }

    pub(super) fn step(&mut self) -> Result<(), Stop> {
        interrupt::check()?;
        work::spend(self.state.secrets.take_cost(), 1)?;
        self.steps += 1;
        if self.steps > STEPS_MAX {
            return Err(format!("stopped after {STEPS_MAX} commands").into());
        }
        // A command may copy the variables, or search the input for its span.
        work::spend(self.state.variables.len(), work::ITEM)?;
        Ok(work::spend(self.input.len(), 1)?)
    }

    fn masked(&self, mut problem: Problem) -> Problem {
        let secrets = &self.state.secrets;
        let detail = &mut problem.detail;
        detail.message = secrets.mask_error(&detail.message, self.input);
        detail.hint = detail.hint.as_ref().map(|it| secrets.mask(it));
        problem
    }

    fn fail(&mut self, problem: Problem) {
        self.transcript += &error_line(&self.masked(problem.clone()));
        self.failures.push(problem);
        self.state.has_failed_change |= !self.is_inspecting;
        self.state.status = 1;
    }

    /// Runs `body` and returns its standard output.
    pub(super) fn capture(&mut self, body: impl FnOnce(&mut Self) -> Status) -> (Status, String) {
        self.captures.push(String::new());
        let status = body(self);
        (status, self.captures.pop().unwrap_or_default())
    }

    /// The output of `$(…)`. Nothing runs on the output of a command that failed.
    pub(super) fn substitute(
        &mut self,
        body: impl FnOnce(&mut Self) -> Status,
    ) -> Result<String, Stop> {
        let failures = self.failures.len();
        let (status, text) = self.capture(|it| it.subshell(body));
        self.state.status = status?;
        if self.failures.len() > failures {
            return Err(Stop::Exit(0));
        }
        Ok(text)
    }

    /// Runs `body` one level deeper.
    pub(super) fn nested(&mut self, body: impl FnOnce(&mut Self) -> Status) -> Status {
        if self.depth >= DEPTH_MAX {
            return Err("aliases, functions or wrappers are nested too deeply".into());
        }
        self.depth += 1;
        let status = body(self);
        self.depth -= 1;
        status
    }

    /// Runs `body`, and then restores the variables and the current host.
    pub(super) fn subshell(&mut self, body: impl FnOnce(&mut Self) -> Status) -> Status {
        work::spend(self.state.variables.len(), work::ITEM)?;
        let outer = (self.state.variables.clone(), self.state.host.clone());
        let stops = self.stops_at_failure;
        let failures = self.failures.len();
        let status = self.nested(body);
        (self.state.variables, self.state.host) = outer;
        self.stops_at_failure = stops;
        match status {
            Err(Stop::Exit(status)) if failures == self.failures.len() => Ok(status),
            other => other,
        }
    }

    /// Records a failure, unless it ends the input.
    pub(super) fn survive(&mut self, result: Status) -> Status {
        match result {
            Err(Stop::Failed(problem)) if !self.stops_at_failure => {
                self.fail(problem);
                Ok(1)
            }
            other => other,
        }
    }

    /// Shows a failure that `||`, `!`, `if` or a loop condition expects.
    fn tolerate(&mut self, result: Status) -> Status {
        let Err(Stop::Failed(problem)) = result else {
            return result;
        };
        let problem = self.masked(problem);
        self.note(error_line(&problem).trim_end());
        if problem.kind == Kind::Unsupported {
            self.state.caveats.untested.get_or_insert(problem);
        }
        self.state.status = 1;
        Ok(1)
    }
}

pub(super) fn error_line(problem: &Problem) -> String {
    format!("error: {}\n", CommandProblem::from(problem.clone()))
}

//! The simulated shell's interpreter state for one input: output, failures, nesting and limits.

mod control;
mod script;
mod status;

use std::ops::Range;

use super::switches::Switch;
use super::{Backend, Halt, State, TEXT_BYTES_MAX, Watch, expand, work};
use crate::command::{Kind, Missing, Problem, Reply};
use crate::compact::SortedMap;
use crate::os::interrupt::{self, Interrupted};
use crate::secrets::TooMany;
use crate::sim::time::SimTime;
use crate::text::strings::escaped;
pub(super) use status::Handling;
use status::{Context, Failure};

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
    /// Each has the number of enclosing loops that it applies to, which is at least 1.
    Break(usize),
    Continue(usize),
    Return(u8),
    Exit(u8),
    /// A substitution has failed, and nothing may run on its output. The failure is recorded.
    Abort,
    /// The limit of an enclosing `timeout` has passed.
    TimedOut,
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
    pub(super) active_aliases: Vec<String>,
    pub(super) watching: Option<Watch>,
    /// The host on which the current pipeline has asked to follow a log.
    pub(super) followed: Option<Watch>,
    pub(super) context: Context,
    /// The earliest limit of the enclosing `timeout` commands.
    pub(super) deadline: SimTime,
    /// Whether the command that was started last only reads.
    pub(super) is_inspecting: bool,
    pub(super) depth: usize,
    /// The words that have been parsed and checked.
    pub(super) words: SortedMap<String, expand::Pieces>,
    /// Everything that reaches the terminal.
    transcript: String,
    /// The open pipes, innermost last.
    pub(super) captures: Vec<String>,
    /// The one of them that `2>&1` has given standard error to.
    pub(super) error_capture: Option<usize>,
    /// The last reply that had no line break.
    sentence: Option<String>,
    /// Whether that reply was a confirmation.
    is_confirmation: bool,
    /// Failures that nothing handled.
    failures: Vec<Failure>,
    /// The line that the cluster has just rejected, until its failure is recorded.
    rejected: Option<String>,
    /// The enclosing commands whose standard error goes to `/dev/null`.
    silencers: usize,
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
            active_aliases: Vec::new(),
            watching: None,
            followed: None,
            context: Context::default(),
            deadline: SimTime::NEVER,
            is_inspecting: false,
            depth: 0,
            words: SortedMap::new(),
            transcript: String::new(),
            captures: Vec::new(),
            error_capture: None,
            sentence: None,
            is_confirmation: false,
            failures: Vec::new(),
            rejected: None,
            silencers: 0,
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
        self.conclude(result);

        let transcript = self.state.secrets.mask(&self.transcript);
        let lines = transcript.split('\n');
        let lines = lines.map(|it| it.split('\t').map(escaped).collect::<Vec<_>>().join("\t"));
        let output = lines.collect::<Vec<_>>().join("\n");
        self.state.partial_output = None;
        let Some(mut failure) = self.failures.first().map(|it| it.problem.clone()) else {
            let sentence = self.sentence.map(|it| self.state.secrets.mask(&it));
            let sentence = sentence.filter(|it| format!("{it}\n") == output);
            self.state.has_confirmed = sentence.is_some() && self.is_confirmation;
            return Ok(sentence.unwrap_or(output));
        };
        failure = self.masked(failure);
        if transcript != error_line(&failure) {
            self.state.partial_output = Some(output);
        }
        if failure.range == WHOLE {
            failure.range = 0..self.input.trim_end().len();
        }
        self.state.caveats.failure = Some(failure.clone());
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
    pub(super) fn reply(&mut self, reply: Reply) -> Status {
        let is_confirmation = reply.is_confirmation;
        let text = reply.text();
        if text.is_empty() || text.ends_with('\n') {
            return self.print(&text);
        }
        let line = format!("{text}\n");
        self.sentence = Some(text);
        self.is_confirmation = is_confirmation;
        self.print(&line)
    }

    /// [`Self::reply`] for a command whose real counterpart prints nothing.
    pub(super) fn reply_unless_captured(&mut self, reply: Reply) -> Status {
        if self.is_captured() {
            return Ok(0);
        }
        self.reply(reply)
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
            self.state.caveats.halt = Some(Halt::Limit);
            return Err(format!("stopped after {STEPS_MAX} commands").into());
        }
        // A command may copy the variables, or search the input for its span.
        work::spend(self.state.scope.size(), work::ITEM)?;
        Ok(work::spend(self.input.len(), 1)?)
    }

    pub(super) fn masked(&self, mut problem: Problem) -> Problem {
        let secrets = &self.state.secrets;
        problem.message = secrets.mask_error(&problem.message, self.input);
        problem.hint = problem.hint.as_ref().map(|it| secrets.mask(it));
        problem
    }

    /// Runs `body` and returns its standard output.
    pub(super) fn capture(&mut self, body: impl FnOnce(&mut Self) -> Status) -> (Status, String) {
        self.captures.push(String::new());
        let status = body(self);
        (status, self.captures.pop().unwrap_or_default())
    }

    /// The output of `$(…)`. Nothing runs on the output of a command that failed, unless its
    /// status is tested.
    pub(super) fn substitute(
        &mut self,
        body: impl FnOnce(&mut Self) -> Status,
    ) -> Result<String, Stop> {
        let failures = self.visible_failures();
        let (status, text) = self.capture(|machine| {
            machine.subshell(|it| {
                it.state.switches.turn(Switch::ExitsOnError, false);
                body(it)
            })
        });
        self.state.status = status?;
        self.context.has_substituted = true;

        if self.visible_failures() > failures && !self.context.is_tested {
            return Err(Stop::Abort);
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
}

pub(super) fn error_line(problem: &Problem) -> String {
    format!("error: {problem}\n")
}

//! Evaluates lists, pipelines and loops.

use std::mem;
use std::ops::Range;
use std::sync::Arc;

use brush_parser::ast::{
    self, AndOr, Command, CommandPrefixOrSuffixItem as Item, CompoundCommand, CompoundList,
};

use super::input::{self, Syntax};
use super::{Backend, State, TEXT_BYTES_MAX, Watch, expand, support, work};
use crate::command::{CommandProblem, words};
use crate::compact::SortedMap;
use crate::os::interrupt::{self, Interrupted};
use crate::secrets::{self, TooMany};
use crate::sim::time::SimTime;
use crate::text::strings::escaped;

/// Commands and loop iterations in one input.
const STEPS_MAX: usize = 2_000;
/// Levels of aliases, functions, wrappers and substitutions.
const DEPTH_MAX: usize = 16;
/// Aliases, and functions, in one run.
pub(super) const DEFINITIONS_MAX: usize = 100;
/// Stands for the whole input.
const WHOLE: Range<usize> = 0..usize::MAX;

/// Why a command did not return an exit status.
pub(super) enum Stop {
    /// A command of the grammar failed. The next command runs, as in a shell.
    Failed(CommandProblem),
    /// Something is invalid or not supported. Nothing more runs.
    Refused(CommandProblem),
    Break,
    Continue,
    Exit(u8),
}

pub(super) type Status = Result<u8, Stop>;

impl From<String> for Stop {
    fn from(message: String) -> Self {
        Self::Refused(problem(&message))
    }
}

impl From<&str> for Stop {
    fn from(message: &str) -> Self {
        Self::Refused(problem(message))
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

/// A message, with its hint after a line break.
pub(super) fn problem(text: &str) -> CommandProblem {
    let text = expand::shown(text);
    match text.split_once('\n') {
        Some((message, hint)) => CommandProblem::new(message, WHOLE).hint(hint),
        None => CommandProblem::new(text, WHOLE),
    }
}

/// A complete command whose syntax is supported.
enum Parsed {
    /// A line of the command grammar.
    Line(String),
    Lists(Vec<CompoundList>),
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
    /// The watch that is running.
    pub(super) watching: Option<Watch>,
    /// The host on which the current pipeline has asked to follow a log.
    pub(super) followed: Option<Watch>,
    /// `set -e`.
    pub(super) stops_at_failure: bool,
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
    failures: Vec<CommandProblem>,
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
    pub(super) fn run(mut self, watch: Option<Watch>) -> Result<String, CommandProblem> {
        work::renew();
        let result = match watch {
            Some(watch) => self.repeat(watch),
            None => self.script(self.input),
        };
        match result {
            Err(Stop::Failed(problem) | Stop::Refused(problem)) => self.fail(problem),
            Err(Stop::Exit(status @ 1..)) => self.fail(problem(&format!("exit status {status}"))),
            _ => {}
        }
        let transcript = self.state.secrets.mask(&self.transcript);
        let lines = transcript.split('\n');
        let lines = lines.map(|it| it.split('\t').map(escaped).collect::<Vec<_>>().join("\t"));
        let output = lines.collect::<Vec<_>>().join("\n");
        self.state.partial_output = None;
        let Some(mut failure) = self.failures.into_iter().next() else {
            let sentence = self.sentence.map(|it| self.state.secrets.mask(&it));
            let sentence = sentence.filter(|it| format!("{it}\n") == output);
            return Ok(sentence.unwrap_or(output));
        };
        if self.transcript != error_line(&failure) {
            self.state.partial_output = Some(output);
        }
        failure.message = self.state.secrets.mask(&failure.message);
        failure.hint = failure.hint.map(|it| self.state.secrets.mask(&it));
        if failure.range == WHOLE {
            failure.range = 0..self.input.trim_end().len();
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

    /// Writes a line to the terminal, past any pipe or redirection.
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

    /// Pays for copying so many bytes.
    #[expect(clippy::unused_self, reason = "the allowance is that of this input")]
    pub(super) fn spend(&self, bytes: usize) -> Result<(), Stop> {
        Ok(work::spend(bytes, work::BYTE)?)
    }

    pub(super) fn step(&mut self) -> Result<(), Stop> {
        interrupt::check()?;
        work::spend(self.state.secrets.take_cost(), 1)?;
        self.steps += 1;
        if self.steps > STEPS_MAX {
            return Err(format!("stopped after {STEPS_MAX} commands").into());
        }
        // A command may copy the variables, or search the input for its place.
        work::spend(self.state.variables.len(), work::ITEM)?;
        Ok(work::spend(self.input.len(), 1)?)
    }

    fn fail(&mut self, mut problem: CommandProblem) {
        problem.message = self.state.secrets.mask_error(&problem.message, self.input);
        self.transcript += &error_line(&problem);
        self.failures.push(problem);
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
        let (stops, failures) = (self.stops_at_failure, self.failures.len());
        let status = self.nested(body);
        (self.state.variables, self.state.host) = outer;
        self.stops_at_failure = stops;
        match status {
            Err(Stop::Exit(status)) if failures == self.failures.len() => Ok(status),
            other => other,
        }
    }

    /// Splits a text of any number of lines, unless it is too long or its blocks do not match.
    fn commands(&self, text: &str) -> Result<input::Commands, Stop> {
        if text.len() > input::BYTES_MAX || text.lines().count() > input::LINES_MAX {
            let (lines, size) = (input::LINES_MAX, input::BYTES_MAX >> 10);
            return Err(format!("command is too long (limit: {lines} lines, {size} KiB)").into());
        }
        work::spend(text.len(), 2 * work::ITEM)?;
        let commands = input::split(text);
        if let Some(open) = &commands.open {
            return Err(self.unfinished(open));
        }
        if let Some(end) = commands.complete.iter().find_map(|it| input::stray_end(it)) {
            return Err(format!("syntax error: `{end}` ends no block").into());
        }
        Ok(commands)
    }

    /// Fails if a text has invalid or unsupported syntax. Nothing runs.
    pub(super) fn check_script(&mut self, text: &str) -> Status {
        for command in self.commands(text)?.complete {
            self.parse(&command)?;
        }
        Ok(0)
    }

    /// Runs a text of any number of lines.
    pub(super) fn script(&mut self, text: &str) -> Status {
        self.state.secrets.learn(text, secrets::Syntax::Command)?;
        let commands = self.commands(text)?;
        if self.depth == 0 && text.trim().is_empty() {
            return self.execute(text);
        }
        let mut status = 0;
        for command in commands.complete {
            let outer = mem::replace(&mut self.source, command.clone());
            let result = self.complete_command(&command);
            self.source = outer;
            status = self.survive(result)?;
        }
        if commands.skipped > 0 {
            self.note("note: lines without a prompt were skipped as sample output");
        }
        Ok(status)
    }

    fn unfinished(&self, command: &str) -> Stop {
        match words::split(command) {
            Err(open) if command == self.input && !command.contains("<<") => {
                Stop::Refused(CommandProblem::new("unclosed quote", open.range))
            }
            _ => "the command is incomplete\n\
                  a quote, pipe, continuation, here-document or loop is still open"
                .into(),
        }
    }

    fn complete_command(&mut self, command: &str) -> Status {
        match self.parse(command)? {
            Parsed::Line(line) => self.execute(&line),
            Parsed::Lists(lists) => lists.iter().try_fold(0, |_, it| self.list(it)),
        }
    }

    fn parse(&mut self, command: &str) -> Result<Parsed, Stop> {
        let is_set = |name: &str| self.state.variables.contains_key(name);
        let is_own = |name| self.state.aliases.contains_key(name);
        let is_alias = command.split_whitespace().next().is_some_and(is_own);
        if !is_alias && input::is_plain(command, self.backend.names(), is_set) {
            return Ok(Parsed::Line(command.to_owned()));
        }
        let text = match input::query(command) {
            Some((query, "")) => return Ok(Parsed::Line(query.replace("\\\n", ""))),
            Some((query, pipeline)) => {
                let query = query.replace("\\\n", "");
                let expr = query.trim().trim_start_matches("query").trim_start();
                format!("query {} {pipeline}", shell_words::quote(expr))
            }
            None => input::replace_placeholders(command, expand::placeholder),
        };
        let is_one_line = !command.replace("\\\n", "").contains('\n');
        let program = match input::parse(&text) {
            Ok(program) => program,
            // The grammar may take it, as in `--topic (a|b)`, or else says what is wrong.
            Err(_) if is_one_line && !input::has_operator(command) && self.is_grammar(command) => {
                return Ok(Parsed::Line(command.to_owned()));
            }
            Err(Syntax::Invalid(message)) => return Err(message.into()),
            Err(Syntax::Incomplete) => return Err(self.unfinished(command)),
        };
        let lists = program.complete_commands;
        lists.iter().try_for_each(|it| self.check_list(it))?;
        Ok(Parsed::Lists(lists))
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
        self.note(error_line(&problem).trim_end());
        self.state.status = 1;
        Ok(1)
    }

    pub(super) fn list(&mut self, list: &CompoundList) -> Status {
        let mut status = 0;
        for item in &list.0 {
            let result = self.and_or(&item.0);
            status = self.survive(result)?;
        }
        Ok(status)
    }

    fn holds(&mut self, condition: &CompoundList) -> Result<bool, Stop> {
        let mut status = 0;
        for item in &condition.0 {
            let result = self.and_or(&item.0);
            status = self.tolerate(result)?;
        }
        Ok(status == 0)
    }

    fn and_or(&mut self, list: &ast::AndOrList) -> Status {
        let mut result = self.pipeline(&list.first);
        for next in &list.additional {
            match next {
                AndOr::And(pipeline) if matches!(result, Ok(0)) => result = self.pipeline(pipeline),
                AndOr::Or(pipeline) if matches!(result, Ok(1..) | Err(Stop::Failed(_))) => {
                    self.tolerate(result)?;
                    result = self.pipeline(pipeline);
                }
                _ => {}
            }
        }
        result
    }

    fn pipeline(&mut self, pipeline: &ast::Pipeline) -> Status {
        let host = self.state.host.clone();
        let mut result = self.stages(&pipeline.seq);
        if pipeline.bang {
            result = self.tolerate(result).map(|it| u8::from(it == 0));
        }
        self.state.status = *result.as_ref().unwrap_or(&1);
        // The outermost pipeline is the last to set this.
        if let Some(followed) = &mut self.followed {
            let stages: Vec<_> = pipeline.seq.iter().map(ToString::to_string).collect();
            (followed.text, followed.host) = (stages.join(" | "), host);
            if self.depth == 0 {
                self.state.watch = self.followed.take().filter(|_| result.is_ok());
            }
        }
        result
    }

    fn stages(&mut self, stages: &[Command]) -> Status {
        let Some((last, earlier)) = stages.split_last() else {
            return Ok(0);
        };
        if earlier.is_empty() {
            return self.command(last);
        }
        let mut outer = None;
        for stage in earlier {
            let (status, text) = self.capture(|it| it.nested(|it| it.command(stage)));
            let rest = self.stdin.replace(text);
            let rest = outer.get_or_insert(rest);
            if status.is_err() {
                self.stdin = rest.take();
                return status;
            }
        }
        let status = self.nested(|it| it.command(last));
        self.stdin = outer.flatten();
        status
    }

    fn command(&mut self, command: &Command) -> Status {
        self.step()?;
        match command {
            Command::Simple(simple) => self.simple(simple),
            Command::Compound(compound, redirects) => {
                let redirects: Vec<_> = redirects.iter().flat_map(|it| &it.0).collect();
                self.redirected(&redirects, |it| it.compound(compound))
            }
            Command::Function(function) => {
                let (name, known) = (function.fname.value.clone(), &self.state.functions);
                if known.len() >= DEFINITIONS_MAX && !known.contains_key(&name) {
                    return Err(format!("too many functions (limit: {DEFINITIONS_MAX})").into());
                }
                work::spend(function.to_string().len(), 10 * work::ITEM)?;
                let body = Arc::new(function.body.0.clone());
                self.state.functions.insert(name, body);
                Ok(0)
            }
            Command::ExtendedTest(test) => Ok(u8::from(!self.extended_test(&test.expr)?)),
        }
    }

    pub(super) fn compound(&mut self, compound: &CompoundCommand) -> Status {
        match compound {
            CompoundCommand::BraceGroup(group) => self.list(&group.list),
            CompoundCommand::Subshell(group) => self.subshell(|it| it.list(&group.list)),
            CompoundCommand::ForClause(clause) => {
                let mut values = Vec::new();
                for word in clause.values.iter().flatten() {
                    values.extend(self.fields(&word.value)?);
                }
                expand::check_set(&values)?;
                for value in values {
                    self.assign(&clause.variable_name, &value)?;
                    if !self.iterate(&clause.body.list)? {
                        break;
                    }
                }
                Ok(self.state.status)
            }
            CompoundCommand::IfClause(clause) => {
                let others = clause.elses.iter().flatten();
                let others = others.map(|it| (it.condition.as_ref(), &it.body));
                for (condition, body) in
                    std::iter::once((Some(&clause.condition), &clause.then)).chain(others)
                {
                    if condition.map_or(Ok(true), |it| self.holds(it))? {
                        return self.list(body);
                    }
                }
                Ok(0)
            }
            CompoundCommand::WhileClause(clause) | CompoundCommand::UntilClause(clause) => {
                if let Some(status) = self.endless_loop(&clause.0, &clause.1.list) {
                    return status;
                }
                let wanted = matches!(compound, CompoundCommand::WhileClause(_));
                while self.holds(&clause.0)? == wanted && self.iterate(&clause.1.list)? {}
                Ok(0)
            }
            CompoundCommand::CaseClause(_) => Err(support::CASE.into()),
            CompoundCommand::Arithmetic(_) | CompoundCommand::ArithmeticForClause(_) => {
                Err(support::ARITHMETIC.into())
            }
        }
    }

    /// Runs the body of a loop once, and returns whether the loop goes on.
    fn iterate(&mut self, body: &CompoundList) -> Result<bool, Stop> {
        match self.list(body) {
            Ok(_) | Err(Stop::Continue) => Ok(true),
            Err(Stop::Break) => Ok(false),
            Err(stop) => Err(stop),
        }
    }

    fn simple(&mut self, command: &ast::SimpleCommand) -> Status {
        let (mut words, mut assignments, mut redirects) = (Vec::new(), Vec::new(), Vec::new());
        for item in command.prefix.iter().flat_map(|it| &it.0) {
            match item {
                Item::IoRedirect(redirect) => redirects.push(redirect),
                Item::AssignmentWord(assignment, _) => assignments.push(assignment),
                _ => return Err("syntax error".into()),
            }
        }
        if let Some(word) = &command.word_or_name {
            words = self.fields(&word.value)?;
        }
        for item in command.suffix.iter().flat_map(|it| &it.0) {
            match item {
                Item::IoRedirect(redirect) => redirects.push(redirect),
                Item::Word(word) => words.extend(self.fields(&word.value)?),
                Item::AssignmentWord(_, word) => words.push(self.word(&word.value)?),
                Item::ProcessSubstitution(_, inner) => {
                    let path = format!("/dev/fd/{}", words.len());
                    let text = self.substitute(|it| it.list(&inner.list))?;
                    self.write_file(&path, &text, false)?;
                    words.push(path);
                }
            }
        }
        let outer =
            (!words.is_empty() && !assignments.is_empty()).then(|| self.state.variables.clone());
        if words.is_empty() {
            self.state.status = 0;
        }
        for assignment in assignments {
            self.assignment(assignment)?;
        }
        let status = self.redirected(&redirects, |it| match words[..] {
            [] => Ok(it.state.status),
            _ => it.dispatch(&words),
        });
        if let Some(outer) = outer {
            self.state.variables = outer;
        }
        status
    }
}

fn error_line(problem: &CommandProblem) -> String {
    format!("error: {problem}\n")
}

//! Runs a script in the simulated shell: splits it into complete commands, and executes each as a
//! kdrill command or as shell syntax.

use std::mem;

use brush_parser::ast::CompoundList;

use super::{Handling, Machine, Status, Stop, invalid};
use crate::command::{Problem, words};
use crate::secrets;
use crate::shell::input::{self, Syntax};
use crate::shell::{expand, intent, work};

/// A complete command whose syntax is supported.
enum Parsed {
    /// A line of the command grammar.
    Line(String),
    Lists(Vec<CompoundList>),
}

impl Machine<'_> {
    /// Splits a text of any number of lines, unless it is too long or its blocks do not match.
    fn commands(&self, text: &str) -> Result<input::Commands, Stop> {
        if text.len() > input::BYTES_MAX || text.lines().count() > input::LINES_MAX {
            let lines = input::LINES_MAX;
            let size = input::BYTES_MAX >> 10;
            return Err(format!("command is too long (limit: {lines} lines, {size} KiB)").into());
        }
        work::spend(text.len(), 2 * work::ITEM)?;
        let commands = input::split(text);
        if let Some(open) = &commands.open {
            return Err(self.unfinished(open));
        }
        if let Some(end) = commands.complete.iter().find_map(|it| input::stray_end(it)) {
            return Err(invalid(format!("syntax error: `{end}` ends no block")));
        }
        Ok(commands)
    }

    /// Fails if a text has invalid or unsupported syntax. Nothing runs.
    pub(in crate::shell) fn check_script(&mut self, text: &str) -> Status {
        for command in self.commands(text)?.complete {
            self.parse(&command)?;
        }
        Ok(0)
    }

    /// Runs a text of any number of lines.
    pub(in crate::shell) fn script(&mut self, text: &str) -> Status {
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
            status = result?;
        }
        if commands.skipped > 0 {
            self.note("note: lines without a prompt were skipped as sample output");
        }
        Ok(status)
    }

    fn unfinished(&self, command: &str) -> Stop {
        match words::split(command) {
            Err(open) if command == self.input && !command.contains("<<") => {
                Stop::Refused(Problem::new("unclosed quote", open.range))
            }
            _ => invalid(
                "the command is incomplete\n\
                 a quote, pipe, continuation, here-document or loop is still open",
            ),
        }
    }

    fn complete_command(&mut self, command: &str) -> Status {
        self.is_inspecting = false;
        match self.parse(command)? {
            Parsed::Line(line) => {
                self.is_inspecting = intent::is_inspection(&[&line]);
                let result = self.execute(&line);
                self.state.status = self.survive(result, Handling::Unhandled)?;
                self.exit_on_error(self.state.status)
            }
            Parsed::Lists(lists) => lists.iter().try_fold(0, |_, it| self.list(it)),
        }
    }

    fn parse(&mut self, command: &str) -> Result<Parsed, Stop> {
        let is_set = |name: &str| self.state.scope.text(name).is_some();
        let is_own = |name| self.state.scope.aliases.contains_key(name);
        let first = command.split_whitespace().next();
        let is_alias = first.is_some_and(is_own);
        let is_function = first.is_some_and(|it| self.state.scope.functions.contains_key(it));
        if !is_alias && !is_function && input::is_promql(command) {
            return self.parse(&format!("query {command}"));
        }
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
            // kdrill's parser may accept it, as in `--topic (a|b)`, or else reports the error.
            Err(_) if is_one_line && !input::has_operator(command) && self.is_grammar(command) => {
                return Ok(Parsed::Line(command.to_owned()));
            }
            Err(Syntax::Invalid(stop)) => return Err(stop),
            Err(Syntax::Incomplete) => return Err(self.unfinished(command)),
        };
        let lists = program.complete_commands;
        lists.iter().try_for_each(|it| self.check_list(it))?;
        Ok(Parsed::Lists(lists))
    }
}

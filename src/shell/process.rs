//! Starts the simulated shell's subshells, programs, shells and functions. Every wrapper goes
//! through these, so they alone decide what a command inherits.

use std::mem;

use brush_parser::ast::CompoundCommand;

use super::files::base_name;
use super::machine::{Machine, Status, Stop, problem};
use super::scope::{Inherits, Variable};
use super::{Switches, expand, work};
use crate::text::pattern::is_in;

/// The commands that only a shell has.
const BUILTINS: &str = ": . alias break cd command continue exec exit export local logout popd \
    pushd read readonly return shift source unalias unset";
pub(super) const NOT_FOUND: u8 = 127;

impl Machine<'_> {
    /// Runs `body`, and then restores the scope, the options of `set` and the current host. No
    /// `exit`, `return`, `break` or `continue` leaves it.
    pub(super) fn subshell(&mut self, body: impl FnOnce(&mut Self) -> Status) -> Status {
        work::spend(self.state.scope.size(), work::ITEM)?;
        let scope = self.state.scope.clone();
        let host = self.state.host.clone();
        let switches = self.state.switches;
        let context = self.context;

        let status = self.nested(body);

        self.state.scope = scope;
        self.state.host = host;
        self.state.switches = switches;
        self.context = context;
        match status {
            Err(Stop::Exit(status) | Stop::Return(status)) => Ok(status),
            Err(Stop::Break(_) | Stop::Continue(_)) => Ok(self.state.status),
            other => other,
        }
    }

    /// Runs `body` in a new process.
    pub(super) fn spawn(
        &mut self,
        inherits: Inherits,
        body: impl FnOnce(&mut Self) -> Status,
    ) -> Status {
        work::spend(self.state.scope.size(), 2 * work::ITEM)?;
        let child = self.state.scope.child(&self.state.site, inherits);
        let parent = mem::replace(&mut self.state.scope, child);
        let status = self.nested(body);
        self.state.scope = parent;
        status
    }

    /// Runs a program, after any `NAME=VALUE` for its environment.
    pub(super) fn run_with_environment(&mut self, mut words: &[String]) -> Status {
        while let Some((name, value)) = words.first().and_then(|it| it.split_once('='))
            && expand::is_name(name)
        {
            self.assign(name, value)?.is_exported = true;
            words = &words[1..];
        }
        match words {
            [] => Ok(0),
            _ => self.dispatch(words),
        }
    }

    pub(super) fn run_program(&mut self, words: &[String]) -> Status {
        self.spawn(Inherits::Exports, |it| it.dispatch(words))
    }

    /// Runs `text` in a new shell. The first of the `arguments` is its `$0`.
    pub(super) fn run_shell(
        &mut self,
        switches: Switches,
        arguments: &[String],
        text: &str,
    ) -> Status {
        self.subshell(|machine| {
            let now = machine.now();
            let state = &mut *machine.state;
            state.scope = state.scope.child(&state.site, Inherits::Exports);
            state.scope.start_shell(now);
            state.scope.name = arguments.first().cloned();
            state.scope.arguments = arguments.get(1..).unwrap_or_default().into();
            state.status = 0;
            state.switches = switches;
            machine.context = machine.context.of_new_shell();
            machine.script(text)
        })
    }

    pub(super) fn call(&mut self, body: &CompoundCommand, arguments: &[String]) -> Status {
        let loops = mem::take(&mut self.context.loops);
        self.state.scope.open_frame(true);
        let status = self.returning(Some(arguments), |it| it.compound(body));
        self.state.scope.close_frame();
        self.context.loops = loops;
        status
    }

    /// Runs a function or a sourced file, which `return` leaves.
    pub(super) fn returning(
        &mut self,
        arguments: Option<&[String]>,
        body: impl FnOnce(&mut Self) -> Status,
    ) -> Status {
        let outer = arguments.map(|it| mem::replace(&mut self.state.scope.arguments, it.into()));
        let could_return = mem::replace(&mut self.context.can_return, true);
        let status = self.nested(body);
        self.context.can_return = could_return;
        if let Some(outer) = outer {
            self.state.scope.arguments = outer;
        }
        match status {
            Err(Stop::Return(status)) => Ok(status),
            other => other,
        }
    }

    /// Fails if a program is asked to run one of the shell's builtins.
    pub(super) fn check_builtin(&self, name: &str) -> Result<(), Stop> {
        if self.state.scope.is_program && is_in(name, BUILTINS) {
            return Err(not_found(
                name,
                "it is a builtin of the shell; use `bash -c`",
            ));
        }
        Ok(())
    }

    /// Fails for the name of a function or an alias, where no program has that name either.
    pub(super) fn check_function(&self, name: &str) -> Result<(), Stop> {
        if self.state.scope.functions.contains_key(name) && !super::tool::is_tool(base_name(name)) {
            let hint = format!(
                "a new process has no functions or aliases; on the same host, use \
                 `export -f {name}` and `bash -c {name}`"
            );
            return Err(not_found(name, &hint));
        }
        Ok(())
    }

    pub(super) fn print_environment(&mut self) -> Status {
        let mut text = self.host_variables();
        let assignment = |(name, it): (&String, &Variable)| {
            Some(format!("{name}={}\n", expand::shown(it.text()?)))
        };
        text.extend(self.state.scope.environment().filter_map(assignment));
        self.print(&text)
    }
}

fn not_found(name: &str, hint: &str) -> Stop {
    Stop::Failed(problem(&format!("{name}: command not found\n{hint}")).exiting_with(NOT_FOUND))
}

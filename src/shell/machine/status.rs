//! Exit statuses and failures of the simulated shell. The two are separate: control flow follows
//! the status that bash would see, while a failure stays recorded whatever the status is.

use super::{Machine, Status, Stop, error_line, problem};
use crate::command::{Kind, Missing, Problem};
use crate::shell::switches::Switch;
use crate::shell::{GUARD_WARNING, Halt};

/// What surrounds the command that is running.
#[derive(Clone, Copy, Default)]
#[expect(clippy::struct_excessive_bools, reason = "they are independent")]
pub(in crate::shell) struct Context {
    /// The loops that `break` and `continue` can reach.
    pub(in crate::shell) loops: usize,
    /// Whether a condition, `!`, `&&` or `||` tests the status, which suspends `set -e`.
    pub(in crate::shell) is_tested: bool,
    /// Whether a word of the command has run a substitution.
    pub(super) has_substituted: bool,
    /// Whether it is in a function or a sourced file.
    pub(in crate::shell) can_return: bool,
    /// Whether it belongs to a job that `&` has started.
    pub(in crate::shell) is_background: bool,
}

impl Context {
    pub(in crate::shell) fn of_new_shell(self) -> Self {
        Self {
            is_background: self.is_background,
            ..Self::default()
        }
    }
}

/// Whether the script expects a command to fail, as `||`, `!` and a condition do.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(in crate::shell) enum Handling {
    Handled,
    Unhandled,
}

/// A command that failed, and that nothing has handled.
pub(super) struct Failure {
    pub(super) problem: Problem,
    /// The command, if the cluster rejected it. A successful retry clears the failure.
    line: Option<String>,
    /// Whether its tool exits with 0 all the same.
    is_silent: bool,
}

impl Machine<'_> {
    /// Takes the result of the whole input.
    pub(super) fn conclude(&mut self, result: Status) {
        match result {
            Err(Stop::Failed(problem) | Stop::Refused(problem)) => self.fail(problem),
            Err(Stop::Exit(status) | Stop::Return(status)) => {
                if status != 0 && self.failures.is_empty() {
                    self.fail(problem(&format!("exit status {status}")));
                }
                self.state.status = status;
                self.state.caveats.halt = Some(Halt::Exit);
            }
            _ => {}
        }

        if self.failures.iter().all(|it| it.is_silent) {
            let lines = self.failures.iter().filter_map(|it| it.line.clone());
            self.state.caveats.refused = lines.collect();
        }
    }

    fn fail(&mut self, problem: Problem) {
        self.transcript += &error_line(&self.masked(problem.clone()));
        self.state.status = problem.status;
        let failure = Failure {
            problem,
            line: self.rejected.take(),
            is_silent: false,
        };
        self.add_failure(failure);
    }

    fn add_failure(&mut self, failure: Failure) {
        self.failures.push(failure);
        self.state.has_failed_change |= !self.is_inspecting;
    }

    /// The failures so far that had a status other than 0.
    pub(super) fn visible_failures(&self) -> usize {
        self.failures.iter().filter(|it| !it.is_silent).count()
    }

    /// Takes the result of a line of the grammar. A success clears its earlier rejections.
    pub(in crate::shell) fn follow_retries(&mut self, line: &str, error: Option<&Problem>) {
        self.rejected = error
            .filter(|it| it.kind == Kind::Rejected)
            .map(|_| line.to_owned());
        if error.is_none() {
            self.failures.retain(|it| it.line.as_deref() != Some(line));
        }
    }

    /// Records a refusal that its tool prints on standard output, before it exits with 0.
    pub(in crate::shell) fn refuse_silently(&mut self, line: &str, problem: Problem) -> Status {
        let shown = self.masked(problem.clone());
        if self.is_captured() {
            let text = shown.description();
            self.print(&format!("Error: {}\n", text.trim_start_matches("Error: ")))?;
        } else {
            self.transcript += &error_line(&shown);
        }

        // A script that tests the output of an inspection expects either answer.
        let is_expected = self.is_inspecting && self.is_captured() && self.context.is_tested;
        if problem.missing == Some(Missing::Name) && self.discards(&problem) {
            self.state.caveats.discarded.get_or_insert(shown);
        } else if !is_expected {
            self.add_silent_failure(line, problem);
        }
        Ok(0)
    }

    pub(in crate::shell) fn add_silent_failure(&mut self, line: &str, problem: Problem) {
        self.rejected = None;
        self.add_failure(Failure {
            problem,
            line: Some(line.to_owned()),
            is_silent: true,
        });
    }

    /// Turns a failed command into its status. A handled failure is only shown.
    pub(in crate::shell) fn survive(&mut self, result: Status, handling: Handling) -> Status {
        let Err(Stop::Failed(problem)) = result else {
            return result;
        };
        let status = problem.status;
        let is_discarded = self.discards(&problem);
        if handling == Handling::Unhandled && !is_discarded {
            self.fail(problem);
            return Ok(status);
        }

        let problem = self.masked(problem);
        self.note(error_line(&problem).trim_end());
        if problem.kind == Kind::Unsupported {
            self.state.caveats.untested.get_or_insert(problem);
        } else if is_discarded && !self.context.is_tested {
            self.state.caveats.discarded.get_or_insert(problem);
        }
        self.rejected = None;
        Ok(status)
    }

    /// Whether nobody would see this error on a real host.
    const fn discards(&self, problem: &Problem) -> bool {
        self.silencers > 0 && matches!(problem.kind, Kind::Failed | Kind::Rejected)
    }

    /// Runs `body`, whose errors go to `/dev/null`. Its author expects it to fail.
    pub(in crate::shell) fn silenced(&mut self, body: impl FnOnce(&mut Self) -> Status) -> Status {
        self.silencers += 1;
        let mut status = body(self);
        if matches!(&status, Err(Stop::Failed(it)) if self.discards(it)) {
            status = self.survive(status, Handling::Handled);
        }
        self.silencers -= 1;
        status
    }

    /// Runs `body`, whose status is going to be tested.
    pub(super) fn tested(&mut self, body: impl FnOnce(&mut Self) -> Status) -> Status {
        let outer = std::mem::replace(&mut self.context.is_tested, true);
        let status = body(self);
        self.context.is_tested = outer;
        self.check_guard();
        status
    }

    /// Warns if the script relies on a status that cannot show a refusal.
    pub(in crate::shell) fn check_guard(&mut self) {
        if self.state.hides_refusals {
            self.state.caveats.has_blind_guard = true;
            self.note(&format!("warning: {GUARD_WARNING}"));
        }
    }

    /// Applies `set -e` to the status of a command.
    pub(super) fn exit_on_error(&mut self, status: u8) -> Status {
        if !self.state.switches.has(Switch::ExitsOnError) || self.context.is_tested {
            return Ok(status);
        }
        if !self.is_inspecting {
            self.check_guard();
        }
        match status {
            0 => Ok(0),
            _ => Err(Stop::Exit(status)),
        }
    }
}

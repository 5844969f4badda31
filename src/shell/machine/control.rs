//! Control flow of the simulated shell: evaluates command lists, pipelines, conditions and loops.

use std::sync::Arc;

use brush_parser::ast::{
    self, AndOr, Command, CommandPrefixOrSuffixItem as Item, CompoundCommand, CompoundList,
    SeparatorOperator,
};

use super::{DEFINITIONS_MAX, Handling, Machine, Status, Stop, unsupported};
use crate::command::Kind;
use crate::shell::scope::Function;
use crate::shell::switches::Switch;
use crate::shell::variables::DECLARERS;
use crate::shell::{expand, support, work};
use crate::text::pattern::is_in;

/// How one pass through a part of a loop ends.
enum Pass {
    Done(u8),
    Continued,
    Left,
}

/// Whether `set -e` applies to a pipeline as a whole. In a group, a loop or an `if`, it applies
/// only to the commands inside.
fn ends_script_on_error(pipeline: &ast::Pipeline) -> bool {
    match &pipeline.seq[..] {
        _ if pipeline.bang => false,
        [Command::Compound(compound, _)] => matches!(compound, CompoundCommand::Subshell(_)),
        _ => true,
    }
}

impl Machine<'_> {
    pub(in crate::shell) fn list(&mut self, list: &CompoundList) -> Status {
        self.sequence(list, Handling::Unhandled)
    }

    fn condition(&mut self, list: &CompoundList) -> Status {
        self.tested(|it| it.sequence(list, Handling::Handled))
    }

    /// A background job runs at once, cannot wait, and has the status 0.
    fn sequence(&mut self, list: &CompoundList, handling: Handling) -> Status {
        let mut status = 0;
        for ast::CompoundListItem(commands, separator) in &list.0 {
            status = match separator {
                SeparatorOperator::Sequence => self.and_or(commands, handling)?,
                SeparatorOperator::Async => {
                    self.subshell(|it| {
                        it.context.is_background = true;
                        it.and_or(commands, handling)
                    })?;
                    0
                }
            };
            self.state.status = status;
        }
        Ok(status)
    }

    fn and_or(&mut self, list: &ast::AndOrList, handling: Handling) -> Status {
        let mut status = self.operand(&list.first, &list.additional, handling)?;
        for (index, next) in list.additional.iter().enumerate() {
            if let (AndOr::And(pipeline), 0) | (AndOr::Or(pipeline), 1..) = (next, status) {
                status = self.operand(pipeline, &list.additional[index + 1..], handling)?;
            }
        }
        Ok(status)
    }

    /// Runs one pipeline of an and-or list. `rest` is the part of the list after it.
    fn operand(&mut self, pipeline: &ast::Pipeline, rest: &[AndOr], handling: Handling) -> Status {
        let has_fallback = rest.iter().any(|it| matches!(it, AndOr::Or(_)));
        let handling = if has_fallback || pipeline.bang {
            Handling::Handled
        } else {
            handling
        };
        if pipeline.bang || !rest.is_empty() {
            return self.tested(|it| it.pipeline(pipeline, handling));
        }

        let status = self.pipeline(pipeline, handling)?;
        if ends_script_on_error(pipeline) {
            return self.exit_on_error(status);
        }
        Ok(status)
    }

    fn pipeline(&mut self, pipeline: &ast::Pipeline, handling: Handling) -> Status {
        let host = self.state.host.clone();
        let failures = self.failures.len();
        let mut result = self.stages(&pipeline.seq, handling);
        // `break` and `continue` have a status too, which becomes that of their loop.
        let status = match result {
            Ok(status) => status,
            Err(Stop::Break(_) | Stop::Continue(_)) => self.state.status,
            Err(_) => 1,
        };
        self.state.status = if pipeline.bang {
            u8::from(status == 0)
        } else {
            status
        };
        result = result.map(|_| self.state.status);
        let has_worked = result.is_ok() && self.failures.len() <= failures;

        // The outermost pipeline is the last to set this.
        if let Some(followed) = &mut self.followed {
            let stages: Vec<_> = pipeline.seq.iter().map(ToString::to_string).collect();
            followed.text = stages.join(" | ");
            followed.host = host;
            if self.depth == 0 {
                self.state.watch = self.followed.take().filter(|_| has_worked);
            }
        }
        result
    }

    /// Each of several stages runs in a subshell, also after one that has failed. Nothing runs
    /// after a stage that kdrill cannot simulate, because its output is unknown.
    fn stages(&mut self, stages: &[Command], handling: Handling) -> Status {
        let run = |machine: &mut Self, stage| {
            let result = machine.command(stage);
            machine.survive(result, handling)
        };
        let (last, earlier) = match stages {
            [] => return Ok(0),
            [only] => return run(self, only),
            [earlier @ .., last] => (last, earlier),
        };

        let previous = self.state.status;
        let mut outer = None;
        let mut last_error = 0;
        for stage in earlier {
            let (result, text) = self.capture(|it| it.detached(|it| it.command(stage)));
            let is_unknown =
                matches!(&result, Err(Stop::Failed(it)) if it.kind == Kind::Unsupported);
            let status = self.survive(result, handling);
            let rest = self.stdin.replace(text);
            let rest = outer.get_or_insert(rest);
            match status {
                Ok(0) => {}
                Ok(status) if !is_unknown => last_error = status,
                stopped => {
                    self.stdin = rest.take();
                    return stopped;
                }
            }
            self.state.status = previous;
        }

        let status = self.detached(|it| run(it, last));
        self.stdin = outer.flatten();
        match status {
            Ok(0) if self.state.switches.has(Switch::Pipefail) => Ok(last_error),
            other => other,
        }
    }

    /// A subshell that is inside no loop, unlike that of a substitution.
    fn detached(&mut self, body: impl FnOnce(&mut Self) -> Status) -> Status {
        self.subshell(|it| {
            it.context.loops = 0;
            body(it)
        })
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
                let name = function.fname.value.clone();
                let known = &self.state.scope.functions;
                if known.len() >= DEFINITIONS_MAX && !known.contains_key(&name) {
                    return Err(format!("too many functions (limit: {DEFINITIONS_MAX})").into());
                }
                work::spend(function.to_string().len(), 10 * work::ITEM)?;
                let function = Function {
                    body: Some(Arc::new(function.body.0.clone())),
                    is_exported: known.get(&name).is_some_and(|it| it.is_exported)
                        || self.state.switches.has(Switch::ExportsAll),
                };
                self.state.scope.functions.insert(name, function);
                Ok(0)
            }
            Command::ExtendedTest(test) => {
                let holds = self.extended_test(&test.expr)?;
                self.state.hides_refusals = false;
                Ok(u8::from(!holds))
            }
        }
    }

    pub(in crate::shell) fn compound(&mut self, compound: &CompoundCommand) -> Status {
        match compound {
            CompoundCommand::BraceGroup(group) => self.list(&group.list),
            CompoundCommand::Subshell(group) => self.detached(|it| it.list(&group.list)),
            CompoundCommand::ForClause(clause) => {
                let mut values = Vec::new();
                for word in clause.values.iter().flatten() {
                    values.extend(self.listed(&word.value)?);
                }
                expand::check_set(&values)?;
                self.for_each(clause, &values)
            }
            CompoundCommand::IfClause(clause) => {
                let others = clause.elses.iter().flatten();
                let others = others.map(|it| (it.condition.as_ref(), &it.body));
                for (condition, body) in
                    std::iter::once((Some(&clause.condition), &clause.then)).chain(others)
                {
                    if condition.map_or(Ok(0), |it| self.condition(it))? == 0 {
                        return self.list(body);
                    }
                }
                Ok(0)
            }
            CompoundCommand::WhileClause(clause) | CompoundCommand::UntilClause(clause) => {
                let is_while = matches!(compound, CompoundCommand::WhileClause(_));
                if is_while && let Some(status) = self.endless_loop(&clause.0, &clause.1.list) {
                    return status;
                }
                self.while_loop(clause, is_while)
            }
            CompoundCommand::CaseClause(_) => Err(unsupported(support::CASE)),
            CompoundCommand::Arithmetic(_) | CompoundCommand::ArithmeticForClause(_) => {
                Err(unsupported(support::ARITHMETIC))
            }
        }
    }

    fn for_each(&mut self, clause: &ast::ForClauseCommand, values: &[String]) -> Status {
        let mut status = 0;
        for value in values {
            self.assign(&clause.variable_name, value)?;
            status = match self.pass(|it| it.list(&clause.body.list))? {
                Pass::Done(status) => status,
                Pass::Continued => self.state.status,
                Pass::Left => return Ok(self.state.status),
            };
        }
        Ok(status)
    }

    fn while_loop(&mut self, clause: &ast::WhileOrUntilClauseCommand, is_while: bool) -> Status {
        let mut status = 0;
        loop {
            match self.pass(|it| it.condition(&clause.0))? {
                Pass::Done(tested) if (tested == 0) == is_while => {}
                Pass::Done(_) => return Ok(status),
                Pass::Continued => continue,
                Pass::Left => return Ok(self.state.status),
            }
            status = match self.pass(|it| it.list(&clause.1.list))? {
                Pass::Done(status) => status,
                Pass::Continued => self.state.status,
                Pass::Left => return Ok(self.state.status),
            };
        }
    }

    /// Runs the condition or the body of a loop once.
    fn pass(&mut self, part: impl FnOnce(&mut Self) -> Status) -> Result<Pass, Stop> {
        self.context.loops += 1;
        let result = part(self);
        self.context.loops -= 1;

        match result {
            Ok(status) => Ok(Pass::Done(status)),
            Err(Stop::Continue(1)) => Ok(Pass::Continued),
            Err(Stop::Break(1)) => Ok(Pass::Left),
            Err(Stop::Continue(loops)) => Err(Stop::Continue(loops - 1)),
            Err(Stop::Break(loops)) => Err(Stop::Break(loops - 1)),
            Err(stop) => Err(stop),
        }
    }

    fn simple(&mut self, command: &ast::SimpleCommand) -> Status {
        self.context.has_substituted = false;
        let mut words = Vec::new();
        let mut assignments = Vec::new();
        let mut redirects = Vec::new();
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
        let first = command.word_or_name.as_ref();
        let is_declaration = first.is_some_and(|it| is_in(&it.value, DECLARERS));
        for item in command.suffix.iter().flat_map(|it| &it.0) {
            match item {
                Item::IoRedirect(redirect) => redirects.push(redirect),
                Item::AssignmentWord(assignment, _) if is_declaration => {
                    let (name, items, false) = self.evaluate(assignment)? else {
                        return Err(unsupported("declare an array first, and then assign it"));
                    };
                    words.push(format!("{name}={}", items.concat()));
                }
                Item::Word(word) | Item::AssignmentWord(_, word) => {
                    words.extend(self.fields(&word.value)?);
                }
                Item::ProcessSubstitution(_, inner) => {
                    let path = format!("/dev/fd/{}", words.len());
                    let text = self.substitute(|it| it.list(&inner.list))?;
                    self.write_file(&path, &text, false)?;
                    words.push(path);
                }
            }
        }
        if words.is_empty() || assignments.is_empty() {
            return self.assign_and_run(&assignments, &redirects, &words);
        }
        self.state.scope.open_frame(false);
        let status = self.assign_and_run(&assignments, &redirects, &words);
        self.state.scope.close_frame();
        status
    }

    /// Assignments before a command are exported, and end with it.
    fn assign_and_run(
        &mut self,
        assignments: &[&ast::Assignment],
        redirects: &[&ast::IoRedirect],
        words: &[String],
    ) -> Status {
        let assign = |machine: &mut Self| {
            assignments.iter().try_for_each(|assignment| {
                let (name, items, is_array) = machine.evaluate(assignment)?;
                if !words.is_empty() {
                    machine.check_assignable(name)?;
                    machine.state.scope.hide(name);
                }
                machine.store(name, items, is_array)?.is_exported |= !words.is_empty();
                Ok::<_, Stop>(())
            })
        };
        if !words.is_empty() {
            return self.redirected(redirects, |it| assign(it).and_then(|()| it.dispatch(words)));
        }

        assign(self)?;
        // Without a command, the status is that of the last substitution.
        if !self.context.has_substituted {
            self.state.status = 0;
            self.state.hides_refusals = false;
        }
        self.redirected(redirects, |it| Ok(it.state.status))
    }
}

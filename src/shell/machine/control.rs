//! Control flow of the simulated shell: evaluates command lists, pipelines, conditions and loops.

use std::sync::Arc;

use brush_parser::ast::{
    self, AndOr, Command, CommandPrefixOrSuffixItem as Item, CompoundCommand, CompoundList,
};

use super::{DEFINITIONS_MAX, Machine, Status, Stop, unsupported};
use crate::shell::{expand, support, work};

impl Machine<'_> {
    pub(in crate::shell) fn list(&mut self, list: &CompoundList) -> Status {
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
            followed.text = stages.join(" | ");
            followed.host = host;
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
                let name = function.fname.value.clone();
                let known = &self.state.functions;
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

    pub(in crate::shell) fn compound(&mut self, compound: &CompoundCommand) -> Status {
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
            CompoundCommand::CaseClause(_) => Err(unsupported(support::CASE)),
            CompoundCommand::Arithmetic(_) | CompoundCommand::ArithmeticForClause(_) => {
                Err(unsupported(support::ARITHMETIC))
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

//! The simulated shell's assignments, and the builtins that set variables: `export`, `local`,
//! `readonly`, `unset`, `read`, `set` and `shift`.

use brush_parser::ast::{self, AssignmentValue};

use super::expand::{self, is_name};
use super::fields::Fields;
use super::machine::{Machine, Status, Stop, invalid, problem, unsupported};
use super::options::Options;
use super::scope::Variable;
use super::switches::Switch;
use super::{TEXT_BYTES_MAX, filters, work};

/// The builtins whose arguments are assignments, and so are not split into words.
pub(super) const DECLARERS: &str = "export local readonly alias";

impl Machine<'_> {
    /// The name and the items of an assignment, and whether it makes an array.
    pub(super) fn evaluate<'a>(
        &mut self,
        assignment: &'a ast::Assignment,
    ) -> Result<(&'a str, Vec<String>, bool), Stop> {
        let name = expand::assigned_name(assignment)?;
        match &assignment.value {
            AssignmentValue::Scalar(word) => Ok((name, vec![self.word(&word.value)?], false)),
            AssignmentValue::Array(words) => {
                let mut items = Vec::new();
                for (_, word) in words {
                    items.extend(self.listed(&word.value)?);
                }
                Ok((name, items, true))
            }
        }
    }

    pub(super) fn assign(&mut self, name: &str, value: &str) -> Result<&mut Variable, Stop> {
        self.store(name, vec![value.to_owned()], false)
    }

    pub(super) fn store(
        &mut self,
        name: &str,
        items: Vec<String>,
        is_array: bool,
    ) -> Result<&mut Variable, Stop> {
        self.check_assignable(name)?;
        let now = self.now();
        let state = &mut *self.state;
        let bytes = state.scope.bytes();
        work::spend(state.scope.size() + bytes / 256, work::ITEM / 4)?;
        let replaced = state.scope.text(name).map_or(0, str::len);
        let added = name.len() + items.iter().map(String::len).sum::<usize>();
        if bytes - replaced + added > TEXT_BYTES_MAX {
            return Err(filters::too_large().into());
        }
        state.secrets.learn_variable(name, &items.join("\n"))?;

        let variable = state.scope.assigned(name, now);
        if variable.is_array && !is_array {
            return Err(unsupported(
                "assigning one value to an array is not supported",
            ));
        }
        variable.items = Some(items.into());
        variable.is_array = is_array;
        variable.is_exported |= state.switches.has(Switch::ExportsAll);
        Ok(variable)
    }

    pub(super) fn check_assignable(&self, name: &str) -> Result<(), Stop> {
        if !is_name(name) {
            return Err(invalid("invalid variable name"));
        }
        if self
            .state
            .scope
            .variables
            .get(name)
            .is_some_and(|it| it.is_readonly)
        {
            return Err(invalid(format!("{name}: readonly variable")));
        }
        Ok(())
    }

    /// Bash has special rules for a variable that was assigned before a function's call.
    fn check_not_temporary(&self, command: &str, name: &str) -> Result<(), Stop> {
        if self.state.scope.is_temporary(name) {
            return Err(unsupported(format!(
                "`{command} {name}` is not supported in a command that follows `{name}=…`"
            )));
        }
        Ok(())
    }

    /// `export`, `local` and `readonly`.
    pub(super) fn declare(&mut self, words: &[String]) -> Status {
        let is_export = words[0] == "export";
        let is_local = words[0] == "local";
        let spec = match words[0].as_str() {
            "export" => "f n",
            "local" => "r x",
            _ => "",
        };
        let options = Options::parse_until(words, spec, 0)?;
        if is_local && !self.state.scope.is_in_function() {
            return Err(Stop::Failed(problem(
                "local: can only be used in a function",
            )));
        } else if options.operands.is_empty() {
            return Err(unsupported("listing variables is not supported\nuse `env`"));
        }

        for operand in &options.operands {
            if options.has("f") {
                let function = self.state.scope.functions.get_mut(operand);
                let missing = || Stop::Failed(problem(&format!("{operand}: not a function")));
                let function = function
                    .filter(|it| it.body.is_some())
                    .ok_or_else(missing)?;
                function.is_exported = !options.has("n");
                continue;
            }
            let assignment = operand.split_once('=');
            let name = assignment.map_or(operand.as_str(), |it| it.0);
            self.check_not_temporary(&words[0], name)?;
            if is_local || !is_name(name) {
                self.check_assignable(name)?;
                self.state.scope.hide(name);
            }
            if let Some((_, value)) = assignment {
                self.assign(name, value)?;
            }
            let variable = self.state.scope.variables.entry(name.to_owned());
            let variable = variable.or_default();
            variable.is_readonly |= options.has("r") || !is_export && !is_local;
            if is_export || options.has("x") {
                variable.is_exported = !options.has("n");
            }
        }
        Ok(0)
    }

    /// Without an option, a name stands for a function if there is no such variable.
    pub(super) fn unset(&mut self, words: &[String]) -> Status {
        let options = Options::parse_until(words, "f v", 0)?;
        work::spend(self.state.scope.size() * words.len(), work::BYTE)?;
        for name in &options.operands {
            let is_variable = options.has("v") || self.state.scope.variables.contains_key(name);
            if options.has("f") || !is_variable && is_name(name) {
                self.state.scope.functions.remove(name);
            } else {
                self.check_assignable(name)?;
                self.check_not_temporary("unset", name)?;
                self.state.scope.unset(name);
            }
        }
        Ok(0)
    }

    pub(super) fn set(&mut self, arguments: &[String]) -> Status {
        match self.state.switches.apply(arguments, &mut |_| false)? {
            [] => {}
            [first, rest @ ..] if first == "--" => self.state.scope.arguments = rest.into(),
            all => self.state.scope.arguments = all.into(),
        }
        Ok(0)
    }

    pub(super) fn shift(&mut self, arguments: &[String]) -> Status {
        let count = arguments.first().map_or(Ok(1), |it| it.parse::<usize>());
        let count = count.map_err(|_| invalid("usage: shift [COUNT]"))?;
        let Some(rest) = self.arguments(count.max(1))?.get(count..) else {
            return Ok(1);
        };
        self.state.scope.arguments = rest.into();
        Ok(0)
    }

    pub(super) fn read(&mut self, words: &[String]) -> Status {
        let options = Options::parse(words, "r")?;
        let text = self.read_stdin("`read`")?;
        work::spend(text.len() / 16, work::BYTE)?;
        let (line, rest) = text.split_once('\n').unwrap_or((&text, ""));
        self.stdin = Some(rest.to_owned());
        if line.contains('\\') && !options.has("r") {
            return Err(unsupported("a backslash is supported only with `read -r`"));
        }

        let separators = self.state.scope.separators();
        work::spend(line.len(), work::BYTE + separators.len())?;
        let values = Fields::of_line(line, separators, options.operands.len());
        for (name, value) in options.operands.iter().zip(values) {
            self.assign(name, &value)?;
        }
        if options.operands.is_empty() {
            self.assign("REPLY", line)?;
        }
        Ok(u8::from(!text.contains('\n')))
    }
}

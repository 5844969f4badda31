//! The simulated shell's `awk`, without `getline`, `system`, redirection and user functions.

mod functions;
mod syntax;

use std::cmp::Ordering;
use std::rc::Rc;

use awk_rs::Value;
use awk_rs::ast::{self, AssignOp, BinaryOp, Expr, Program, Stmt, UnaryOp};
use awk_rs::value::compare_values;

use super::pattern::{Dialect, Pattern, translate};
use super::{check_size, printf};
use crate::compact::{Sort, SortedMap};
use crate::shell::machine::{self, Stop};
use crate::shell::options::Options;
use crate::shell::work;

pub(super) use syntax::{parse, reads};

/// The costs of a statement or expression, and of a new element of an array.
const STEP: usize = 100;
const ELEMENT: usize = 1_000;
const FIELDS_MAX: usize = 100_000;
/// Why a statement did not end normally.
enum Jump {
    Break,
    Continue,
    Next,
    Exit,
    /// Boxed, because every step returns a `Jump`.
    Error(Box<Stop>),
}

impl<E: Into<Stop>> From<E> for Jump {
    fn from(error: E) -> Self {
        Self::Error(Box::new(error.into()))
    }
}

fn unsupported<T>(what: &str) -> Result<T, Jump> {
    Err(machine::unsupported(format!("awk: {what} is not supported")).into())
}

/// Charges the work budget for a step that copies `bytes` bytes.
fn spend(bytes: usize) -> Result<(), String> {
    work::spend(1, STEP + bytes * work::BYTE)
}

fn number(value: usize) -> Value {
    Value::Number(value as f64)
}

fn size(value: &Value) -> usize {
    match value {
        Value::String(text) | Value::NumericString(text, _) => text.len(),
        _ => 0,
    }
}

fn truth(holds: bool) -> Value {
    number(holds.into())
}

#[derive(Default)]
struct Awk {
    /// The record, and then its fields.
    fields: Vec<String>,
    variables: SortedMap<String, Value>,
    arrays: SortedMap<String, SortedMap<String, Value>>,
    patterns: SortedMap<String, Rc<Pattern>>,
    output: String,
    status: u8,
}

pub(super) fn run(options: &Options, program: &Program, input: &str) -> Result<(String, u8), Stop> {
    let mut awk = Awk {
        fields: vec![String::new()],
        ..Awk::default()
    };
    let separator = ("FS", options.value("F").unwrap_or(" "));
    let defaults = [
        separator,
        ("OFS", " "),
        ("ORS", "\n"),
        ("SUBSEP", "\x1c"),
        ("NR", "0"),
    ];
    let given = options
        .values("v")
        .into_iter()
        .filter_map(|it| it.split_once('='));
    for (name, value) in defaults.into_iter().chain(given) {
        awk.set(name, Value::from_string(printf::unescape(value)));
    }
    let main = awk
        .special(program, true)
        .and_then(|()| awk.records(program, input));
    let end = match main {
        Err(Jump::Error(_)) => main,
        _ => awk.special(program, false),
    };
    match end {
        Err(Jump::Error(stop)) => Err(*stop),
        _ => Ok((awk.output, awk.status)),
    }
}

impl Awk {
    /// Runs the `BEGIN` rules, or else the `END` rules.
    fn special(&mut self, program: &Program, begins: bool) -> Result<(), Jump> {
        for rule in &program.rules {
            if let (Some(ast::Pattern::Begin), true) | (Some(ast::Pattern::End), false) =
                (&rule.pattern, begins)
            {
                let mut statements = rule.action.iter().flat_map(|it| &it.statements);
                statements.try_for_each(|it| self.statement(it))?;
            }
        }
        Ok(())
    }

    fn records(&mut self, program: &Program, input: &str) -> Result<(), Jump> {
        let mut ranges = vec![false; program.rules.len()];
        for (index, line) in input.lines().enumerate() {
            self.set("NR", number(index + 1));
            self.set_field(0, line.to_owned())?;
            for (rule, is_in_range) in program.rules.iter().zip(&mut ranges) {
                work::spend(1, work::ITEM / 4)?;
                let applies = match &rule.pattern {
                    Some(ast::Pattern::Range { start, end }) => {
                        let applies = *is_in_range || self.selects(start)?;
                        *is_in_range = applies && !self.selects(end)?;
                        applies
                    }
                    Some(pattern) => self.selects(pattern)?,
                    None => true,
                };
                let result = match &rule.action {
                    _ if !applies => Ok(()),
                    Some(block) => block
                        .statements
                        .iter()
                        .try_for_each(|it| self.statement(it)),
                    None => self.print(&[]),
                };
                match result {
                    Err(Jump::Next) => break,
                    other => other?,
                }
            }
        }
        Ok(())
    }

    fn selects(&mut self, pattern: &ast::Pattern) -> Result<bool, Jump> {
        match pattern {
            ast::Pattern::Begin | ast::Pattern::End => Ok(false),
            ast::Pattern::Expr(expr) => self.holds(expr),
            ast::Pattern::Regex(text) => Ok(self.pattern(text)?.is_match(&self.fields[0])?),
            _ => unsupported("this pattern"),
        }
    }

    fn pattern(&mut self, text: &str) -> Result<Rc<Pattern>, Stop> {
        spend(text.len())?;
        if !self.patterns.contains_key(text) {
            let pattern = Pattern::new(&translate(text, Dialect::Extended)?, false)?;
            self.patterns.insert(text.to_owned(), Rc::new(pattern));
        }
        Ok(Rc::clone(&self.patterns[text]))
    }

    /// The source of an argument that is used as a regular expression.
    fn source(&mut self, expr: &Expr) -> Result<String, Jump> {
        match expr {
            Expr::Regex(text, _) => Ok(text.clone()),
            _ => self.text(expr),
        }
    }

    fn split(&mut self, text: &str, separator: &str) -> Result<Vec<String>, Stop> {
        spend(text.len() + separator.len())?;
        let parts: Vec<_> = match separator {
            " " => text.split_whitespace().collect(),
            _ if text.is_empty() => Vec::new(),
            _ if separator.chars().count() == 1 => text.split(separator).collect(),
            _ => {
                let pattern = self.pattern(separator)?;
                let mut parts = Vec::new();
                let mut done = 0;
                for found in pattern.matches(text) {
                    if let Some(found) = Some(found?.range).filter(|it| !it.is_empty()) {
                        parts.push(&text[done..found.start]);
                        done = found.end;
                    }
                }
                parts.push(&text[done..]);
                parts
            }
        };
        work::spend(parts.len(), work::ITEM)?;
        Ok(parts.into_iter().map(str::to_owned).collect())
    }

    fn get(&self, name: &str) -> Value {
        match name {
            "NF" => number(self.fields.len() - 1),
            "FNR" => self.get("NR"),
            _ => self
                .variables
                .get(name)
                .cloned()
                .unwrap_or(Value::Uninitialized),
        }
    }

    fn set(&mut self, name: &str, value: Value) {
        self.variables.insert(name.to_owned(), value);
    }

    fn set_field(&mut self, index: usize, text: String) -> Result<(), Stop> {
        if index == 0 {
            self.fields = self.split(&text, &self.get("FS").to_string_val())?;
            self.fields.insert(0, text);
            return Ok(());
        }
        self.fields
            .resize(self.fields.len().max(index + 1), String::new());
        self.fields[index] = text;
        let separator = self.get("OFS").to_string_val();
        spend(
            self.fields
                .iter()
                .map(|it| it.len() + separator.len() + 4)
                .sum(),
        )?;
        self.fields[0] = self.fields[1..].join(&separator);
        Ok(())
    }

    fn print(&mut self, arguments: &[Expr]) -> Result<(), Jump> {
        let texts = arguments.iter().map(|it| self.text(it));
        let mut texts = texts.collect::<Result<Vec<_>, _>>()?;
        if texts.is_empty() {
            texts.push(self.fields[0].clone());
        }
        for (index, text) in texts.iter().enumerate() {
            let end = self.get(if index + 1 < texts.len() {
                "OFS"
            } else {
                "ORS"
            });
            self.output.extend([text, &*end.as_str()]);
            check_size(&self.output)?;
        }
        Ok(())
    }

    /// Runs the body of a loop once, and returns whether the loop goes on.
    fn iterate(&mut self, body: &Stmt) -> Result<bool, Jump> {
        match self.statement(body) {
            Ok(()) | Err(Jump::Continue) => Ok(true),
            Err(Jump::Break) => Ok(false),
            Err(jump) => Err(jump),
        }
    }

    fn statement(&mut self, statement: &Stmt) -> Result<(), Jump> {
        spend(0)?;
        match statement {
            Stmt::Empty => {}
            Stmt::Expr(expr) => drop(self.value(expr)?),
            Stmt::Print {
                args, output: None, ..
            } => self.print(args)?,
            Stmt::Printf {
                format,
                args,
                output: None,
                ..
            } => {
                let text = self.format(format, args)?;
                self.output += &text;
                check_size(&self.output)?;
            }
            Stmt::If {
                condition,
                then_branch,
                else_branch,
                ..
            } => {
                if self.holds(condition)? {
                    self.statement(then_branch)?;
                } else if let Some(other) = else_branch {
                    self.statement(other)?;
                }
            }
            Stmt::Block(block) => block
                .statements
                .iter()
                .try_for_each(|it| self.statement(it))?,
            Stmt::Break { .. } => return Err(Jump::Break),
            Stmt::Continue { .. } => return Err(Jump::Continue),
            Stmt::Next { .. } => return Err(Jump::Next),
            Stmt::Exit { code, .. } => {
                if let Some(code) = code {
                    self.status = self.value(code)?.to_number() as u8;
                }
                return Err(Jump::Exit);
            }
            Stmt::Delete { array, index, .. } => {
                let key = self.key(index)?;
                let array = self.arrays.entry(array.clone()).or_default();
                array.retain(|it, _| !index.is_empty() && *it != key);
                let size = array.len();
                spend(size * 16)?;
            }
            _ => self.repeat(statement)?,
        }
        Ok(())
    }

    fn repeat(&mut self, statement: &Stmt) -> Result<(), Jump> {
        match statement {
            Stmt::While {
                condition, body, ..
            } => while self.holds(condition)? && self.iterate(body)? {},
            Stmt::For {
                init,
                condition,
                update,
                body,
                ..
            } => {
                init.iter().try_for_each(|it| self.statement(it))?;
                while condition.as_ref().map_or(Ok(true), |it| self.holds(it))?
                    && self.iterate(body)?
                {
                    update.iter().try_for_each(|it| self.value(it).map(drop))?;
                }
            }
            Stmt::ForIn {
                var, array, body, ..
            } => {
                let keys = self.arrays.get(array).into_iter().flat_map(SortedMap::keys);
                let mut keys: Vec<_> = keys.cloned().collect();
                spend(keys.iter().map(|it| it.len() + STEP).sum())?;
                keys.stable_sort_by_key(|it| it.parse::<i64>().ok());
                for key in keys {
                    self.set(var, Value::from_string(key));
                    if !self.iterate(body)? {
                        break;
                    }
                }
            }
            _ => return unsupported("redirection, or this statement,"),
        }
        Ok(())
    }

    fn holds(&mut self, expr: &Expr) -> Result<bool, Jump> {
        Ok(match self.value(expr)? {
            Value::NumericString(_, number) => number != 0.0,
            value => value.is_truthy(),
        })
    }

    fn text(&mut self, expr: &Expr) -> Result<String, Jump> {
        Ok(self.value(expr)?.to_string_val())
    }

    fn key(&mut self, indices: &[Expr]) -> Result<String, Jump> {
        let parts = indices.iter().map(|it| self.text(it));
        Ok(parts.collect::<Result<Vec<_>, _>>()?.join("\x1c"))
    }

    fn field_index(&mut self, expr: &Expr) -> Result<usize, Jump> {
        match self.value(expr)?.to_number() {
            index if (0.0..FIELDS_MAX as f64).contains(&index) => Ok(index as usize),
            index => unsupported(&format!("the field ${index}")),
        }
    }

    fn format(&mut self, template: &Expr, arguments: &[Expr]) -> Result<String, Jump> {
        let values = arguments.iter().map(|it| self.value(it));
        let mut values = values.collect::<Result<Vec<_>, _>>()?.into_iter();
        Ok(printf::format(&self.text(template)?, &mut values)?)
    }

    /// Replaces the value of a variable, field or element. Returns the old and the new value.
    fn update(
        &mut self,
        target: &Expr,
        change: impl FnOnce(&Value) -> Result<Value, String>,
    ) -> Result<(Value, Value), Jump> {
        let old;
        let new = match target {
            Expr::Var(name, _) if name != "NF" => {
                old = self.get(name);
                let new = change(&old)?;
                self.set(name, new.clone());
                new
            }
            Expr::Field(index, _) => {
                let index = self.field_index(index)?;
                old = Value::from_string(self.fields.get(index).cloned().unwrap_or_default());
                let new = change(&old)?;
                if new.as_str() != old.as_str() || index > 0 {
                    self.set_field(index, new.to_string_val())?;
                }
                new
            }
            Expr::ArrayAccess { array, indices, .. } => {
                let key = self.key(indices)?;
                let array = self.arrays.entry(array.clone()).or_default();
                work::spend(
                    1,
                    if array.contains_key(&key) {
                        STEP
                    } else {
                        ELEMENT
                    },
                )?;
                let slot = array.entry(key).or_insert(Value::Uninitialized);
                old = slot.clone();
                *slot = change(&old)?;
                slot.clone()
            }
            _ => return unsupported("this assignment"),
        };
        work::spend(size(&old), work::BYTE)?;
        Ok((old, new))
    }

    fn value(&mut self, expr: &Expr) -> Result<Value, Jump> {
        let by = |step: f64| move |it: &Value| Ok(Value::Number(it.to_number() + step));
        let value = match expr {
            Expr::Number(value, _) => Value::Number(*value),
            Expr::String(text, _) => Value::String(text.clone()),
            Expr::Regex(text, _) => truth(self.pattern(text)?.is_match(&self.fields[0])?),
            Expr::Var(name, _) if name == "length" => self.call(name, &[])?,
            Expr::Var(name, _) => self.get(name),
            Expr::Field(index, _) => {
                let index = self.field_index(index)?;
                Value::from_string(self.fields.get(index).cloned().unwrap_or_default())
            }
            Expr::ArrayAccess { .. } => self.update(expr, |it| Ok(it.clone()))?.1,
            Expr::Group(inner, _) => self.value(inner)?,
            Expr::Binary {
                left, op, right, ..
            } => self.binary(left, *op, right)?,
            Expr::Unary { op, operand, .. } => match op {
                UnaryOp::Not => truth(!self.holds(operand)?),
                UnaryOp::Neg => Value::Number(0.0 - self.value(operand)?.to_number()),
                UnaryOp::Pos => Value::Number(self.value(operand)?.to_number()),
            },
            Expr::Assign {
                target, op, value, ..
            } => {
                let value = self.value(value)?;
                self.update(target, |old| assigned(old, *op, value))?.1
            }
            Expr::PreIncrement(target, _) => self.update(target, by(1.0))?.1,
            Expr::PreDecrement(target, _) => self.update(target, by(-1.0))?.1,
            Expr::PostIncrement(it, _) => Value::Number(self.update(it, by(1.0))?.0.to_number()),
            Expr::PostDecrement(it, _) => Value::Number(self.update(it, by(-1.0))?.0.to_number()),
            Expr::Ternary {
                condition,
                then_expr,
                else_expr,
                ..
            } => {
                let chosen = if self.holds(condition)? {
                    then_expr
                } else {
                    else_expr
                };
                self.value(chosen)?
            }
            Expr::Call { name, args, .. } => self.call(name, args)?,
            Expr::InArray { key, array, .. } => {
                let key = self.key(key)?;
                truth(
                    self.arrays
                        .get(array)
                        .is_some_and(|it| it.contains_key(&key)),
                )
            }
            Expr::Match {
                expr,
                pattern,
                negated,
                ..
            } => {
                let text = self.text(expr)?;
                let source = self.source(pattern)?;
                truth(self.pattern(&source)?.is_match(&text)? != *negated)
            }
            Expr::Getline { .. } => return unsupported("getline"),
        };
        spend(size(&value))?;
        Ok(value)
    }

    fn binary(&mut self, left: &Expr, op: BinaryOp, right: &Expr) -> Result<Value, Jump> {
        let test: fn(Ordering) -> bool = match op {
            BinaryOp::And => return Ok(truth(self.holds(left)? && self.holds(right)?)),
            BinaryOp::Or => return Ok(truth(self.holds(left)? || self.holds(right)?)),
            BinaryOp::Concat => return Ok(Value::String(self.text(left)? + &self.text(right)?)),
            BinaryOp::Lt => Ordering::is_lt,
            BinaryOp::Le => Ordering::is_le,
            BinaryOp::Gt => Ordering::is_gt,
            BinaryOp::Ge => Ordering::is_ge,
            BinaryOp::Eq => Ordering::is_eq,
            BinaryOp::Ne => Ordering::is_ne,
            _ => return Ok(calculate(&self.value(left)?, op, &self.value(right)?)?),
        };
        Ok(truth(test(compare_values(
            &self.value(left)?,
            &self.value(right)?,
        ))))
    }
}

fn assigned(old: &Value, op: AssignOp, value: Value) -> Result<Value, String> {
    let op = match op {
        AssignOp::Assign => return Ok(value),
        AssignOp::AddAssign => BinaryOp::Add,
        AssignOp::SubAssign => BinaryOp::Sub,
        AssignOp::MulAssign => BinaryOp::Mul,
        AssignOp::DivAssign => BinaryOp::Div,
        AssignOp::ModAssign => BinaryOp::Mod,
        AssignOp::PowAssign => BinaryOp::Pow,
    };
    calculate(old, op, &value)
}

fn calculate(left: &Value, op: BinaryOp, right: &Value) -> Result<Value, String> {
    let left = left.to_number();
    let right = right.to_number();
    Ok(Value::Number(match op {
        BinaryOp::Add => left + right,
        BinaryOp::Sub => left - right,
        BinaryOp::Mul => left * right,
        BinaryOp::Pow => libm::pow(left, right),
        _ if right == 0.0 => return Err("awk: division by zero".to_owned()),
        BinaryOp::Div => left / right,
        _ => left % right,
    }))
}

//! Parses the Go template syntax used in the labels and annotations of Prometheus alerting rules.

use promql_parser::util::unquote_string;

use super::functions::{self, Function};
use super::{VARIABLES, Value, check_length};
use crate::promql::pattern;

/// The maximum nesting of branches, parentheses and pipes.
const DEPTH_MAX: usize = 32;

pub(super) enum Item<'a> {
    Text(&'a str),
    Print(Term<'a>),
    Define(&'a str, Term<'a>),
    /// `if`, or `with`, which rebinds the dot. The second arm is the `else`.
    Branch {
        condition: Term<'a>,
        moves_dot: bool,
        arms: [Vec<Item<'a>>; 2],
    },
}

pub(super) enum Term<'a> {
    Literal(Value),
    /// A variable name, empty for the dot, and the field names separated by dots.
    Path(&'a str, &'a str),
    Call(&'a str, Function, Vec<Term<'a>>),
}

pub(super) fn parse(text: &str) -> Result<Vec<Item<'_>>, String> {
    check_length(text.len())?;
    let mut parser = Parser {
        rest: text,
        variables: VARIABLES.iter().map(|it| it.0).chain(["$"]).collect(),
    };
    match parser.items(0)? {
        (items, "") => Ok(items),
        (_, word) => Err(format!("unexpected `{word}`")),
    }
}

struct Parser<'a> {
    rest: &'a str,
    /// The variables in scope.
    variables: Vec<&'a str>,
}

impl<'a> Parser<'a> {
    /// Reads to the end of the text, or through the word `else` or `end`, which it returns.
    fn items(&mut self, depth: usize) -> Result<(Vec<Item<'a>>, &'a str), String> {
        let mut items = Vec::new();
        let outer = self.variables.len();
        while let Some((text, action)) = self.rest.split_once("{{") {
            let trimmed = action.strip_prefix('-');
            let trimmed = trimmed.filter(|it| it.starts_with(char::is_whitespace));
            items.push(Item::Text(trimmed.map_or(text, |_| text.trim_ascii_end())));
            self.rest = trimmed.unwrap_or(action).trim_start();
            if let Some(comment) = self.rest.strip_prefix("/*") {
                self.rest = comment.split_once("*/").ok_or("unclosed comment")?.1;
                self.close()?;
                continue;
            }
            match self.peek() {
                word @ ("else" | "end") => {
                    self.next();
                    self.variables.truncate(outer);
                    return Ok((items, word));
                }
                "if" | "with" => items.push(self.branch(depth + 1)?),
                _ => items.push(self.action(depth)?),
            }
        }
        items.push(Item::Text(std::mem::take(&mut self.rest)));
        Ok((items, ""))
    }

    fn action(&mut self, depth: usize) -> Result<Item<'a>, String> {
        let start = self.rest;
        let name = self.next();
        let item = if name.starts_with('$') && self.next() == ":=" {
            let term = self.pipeline(depth)?;
            self.variables.push(name);
            Item::Define(name, term)
        } else {
            self.rest = start;
            Item::Print(self.pipeline(depth)?)
        };
        self.close()?;
        Ok(item)
    }

    fn branch(&mut self, depth: usize) -> Result<Item<'a>, String> {
        let moves_dot = self.next() == "with";
        let condition = self.pipeline(depth)?;
        self.close()?;
        let (first, mut word) = self.items(depth)?;
        let mut second = Vec::new();
        if word == "else" && matches!(self.peek(), "if" | "with") {
            second.push(self.branch(depth + 1)?);
        } else {
            if word == "else" {
                self.close()?;
                (second, word) = self.items(depth)?;
            }
            if word != "end" {
                return Err("a branch has no `end`".to_owned());
            }
            self.close()?;
        }
        let arms = [first, second];
        Ok(Item::Branch {
            condition,
            moves_dot,
            arms,
        })
    }

    /// The value before a pipe becomes the last argument of the call after it.
    fn pipeline(&mut self, mut depth: usize) -> Result<Term<'a>, String> {
        let mut piped = None;
        loop {
            depth += 1;
            if depth > DEPTH_MAX {
                return Err(format!("nesting deeper than {DEPTH_MAX} levels"));
            }
            let mut term = self.operand(depth)?;
            if let Term::Call(_, _, arguments) = &mut term
                && arguments.is_empty()
            {
                while !matches!(self.peek(), "|" | ")" | "}}" | "-}}" | "") {
                    arguments.push(self.operand(depth)?);
                }
                arguments.extend(piped.take());
            }
            if piped.is_some() {
                return Err("a pipe must lead to a function".to_owned());
            }
            if self.peek() != "|" {
                return Ok(term);
            }
            self.next();
            piped = Some(term);
        }
    }

    fn operand(&mut self, depth: usize) -> Result<Term<'a>, String> {
        let word = self.next();
        let literal = match word {
            "(" => {
                let term = self.pipeline(depth)?;
                return if self.next() == ")" {
                    Ok(term)
                } else {
                    Err("unclosed `(`".to_owned())
                };
            }
            "true" | "false" => Value::Bool(word == "true"),
            _ if word.len() > 1 && word.starts_with('`') => {
                Value::Text(word.trim_matches('`').to_owned())
            }
            _ if word.len() > 1 && word.starts_with('"') => Value::Text(unquote_string(word)?),
            _ if word.starts_with(char::is_alphabetic) => {
                let function =
                    functions::named(word).ok_or_else(|| format!("`{word}` is not supported"))?;
                return Ok(Term::Call(word, function, Vec::new()));
            }
            _ => match (word.parse(), word.parse()) {
                (Ok(number), _) => Value::Integer(number),
                (_, Ok(number)) => Value::Float(number),
                _ => return self.path(word),
            },
        };
        Ok(Term::Literal(literal))
    }

    fn path(&self, word: &'a str) -> Result<Term<'a>, String> {
        if !word.starts_with(['$', '.']) {
            return Err(unexpected(word));
        }
        let (variable, fields) = word.split_once('.').unwrap_or((word, ""));
        if !variable.is_empty() && !self.variables.contains(&variable) {
            return Err(format!("undefined variable `{variable}`"));
        }
        Ok(Term::Path(variable, fields))
    }

    fn close(&mut self) -> Result<(), String> {
        match self.next() {
            "}}" => {}
            "-}}" => self.rest = self.rest.trim_ascii_start(),
            word => return Err(unexpected(word)),
        }
        Ok(())
    }

    /// The next token of an action; empty at the end of the text.
    fn peek(&self) -> &'a str {
        let token = pattern!(
            r#"^(?:-?\}\}|:=|"(?:\\.|[^"\\])*"|`[^`]*`|[+-]?[0-9](?:[eE][+-]|[\w.])*|\$?[\w.]+|\S)"#
        );
        token
            .find(self.rest.trim_start())
            .map_or("", |it| it.as_str())
    }

    fn next(&mut self) -> &'a str {
        let token = self.peek();
        self.rest = &self.rest.trim_start()[token.len()..];
        token
    }
}

fn unexpected(word: &str) -> String {
    match word {
        "" => "unclosed `{{`".to_owned(),
        _ => format!("unexpected `{word}`"),
    }
}

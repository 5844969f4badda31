//! Expands the labels and annotations of Prometheus alerting rules, in a subset of Go templates.

mod format;
mod functions;
mod syntax;

use std::fmt;

use super::{Labels, Work};
use syntax::{Item, Term};

/// The maximum length of any text that a template produces.
const TEXT_BYTES_MAX: usize = 65_536;
/// The work of parsing and evaluating one term, besides that for its text.
const TERM_UNITS: usize = 32;

#[derive(Clone, Debug)]
enum Value {
    Text(String),
    Float(f64),
    Integer(i64),
    Bool(bool),
    Map(Labels),
    /// The initial dot, which has the alert's fields.
    Alert,
}

impl Value {
    fn is_true(&self) -> bool {
        match self {
            Self::Text(text) => !text.is_empty(),
            Self::Float(number) => *number != 0.0,
            Self::Integer(number) => *number != 0,
            Self::Bool(truth) => *truth,
            Self::Map(labels) => labels.iter().next().is_some(),
            Self::Alert => true,
        }
    }
}

impl fmt::Display for Value {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Text(text) => f.write_str(text),
            Self::Float(number) => f.write_str(&format::general(*number, None)),
            Self::Integer(number) => write!(f, "{number}"),
            Self::Bool(truth) => write!(f, "{truth}"),
            Self::Map(labels) => {
                let pairs: Vec<_> = labels
                    .iter()
                    .map(|it| format!("{}:{}", it.0, it.1))
                    .collect();
                write!(f, "map[{}]", pairs.join(" "))
            }
            Self::Alert => f.write_str("{}"),
        }
    }
}

/// The variables that Prometheus defines, each with the field of the dot that it holds.
const VARIABLES: [(&str, &str); 4] = [
    ("$labels", "Labels"),
    ("$value", "Value"),
    ("$externalLabels", "ExternalLabels"),
    ("$externalURL", "ExternalURL"),
];

pub(super) fn expand(
    text: &str,
    labels: &Labels,
    value: f64,
    work: &Work,
) -> Result<String, String> {
    work.spend_on_text(text.len())?;
    if !text.contains("{{") {
        return Ok(text.to_owned());
    }
    let mut expansion = Expansion {
        labels,
        value,
        work,
        variables: Vec::new(),
        output: String::new(),
    };
    expansion.items(&syntax::parse(text)?, &Value::Alert)?;
    Ok(expansion.output)
}

/// Why `text` cannot be expanded: a syntax error, or a failure for an alert whose values are all 1.
pub(super) fn problem(text: &str, work: &Work) -> Option<String> {
    if !text.contains("{{") {
        return None;
    }
    if let Err(problem) = check_length(text.len()) {
        return Some(problem);
    }
    let words = super::pattern!(r"\w+").find_iter(text);
    expand(
        text,
        &Labels::new(words.map(|it| (it.as_str(), "1"))),
        1.0,
        work,
    )
    .err()
}

/// Whether the expansion can depend on the alert's value.
pub(super) fn uses_value(text: &str) -> bool {
    text.contains("$value") || text.contains(".Value")
}

struct Expansion<'a> {
    labels: &'a Labels,
    value: f64,
    work: &'a Work,
    variables: Vec<(String, Value)>,
    output: String,
}

impl Expansion<'_> {
    fn items(&mut self, items: &[Item<'_>], dot: &Value) -> Result<(), String> {
        let outer = self.variables.len();
        for item in items {
            match item {
                Item::Text(text) => self.output.push_str(text),
                Item::Print(term) => {
                    let text = self.term(term, dot)?.to_string();
                    self.output.push_str(&text);
                }
                Item::Define(name, term) => {
                    let value = self.term(term, dot)?;
                    self.variables.push(((*name).to_owned(), value));
                }
                Item::Branch {
                    condition,
                    moves_dot,
                    arms,
                } => {
                    let value = self.term(condition, dot)?;
                    let dot = if *moves_dot && value.is_true() {
                        &value
                    } else {
                        dot
                    };
                    self.items(&arms[usize::from(!value.is_true())], dot)?;
                }
            }
            check_length(self.output.len())?;
        }
        self.variables.truncate(outer);
        Ok(())
    }

    fn term(&self, term: &Term<'_>, dot: &Value) -> Result<Value, String> {
        let value = self.evaluate(term, dot)?;
        self.work.spend(TERM_UNITS + self.variables.len())?;
        self.work.spend_on_text(match &value {
            Value::Text(text) => text.len(),
            Value::Map(labels) => labels.bytes(),
            _ => 0,
        })?;
        Ok(value)
    }

    fn evaluate(&self, term: &Term<'_>, dot: &Value) -> Result<Value, String> {
        match term {
            Term::Literal(value) => Ok(value.clone()),
            Term::Path(variable, fields) => {
                let defined = self.variables.iter().rfind(|it| it.0 == *variable);
                let given = VARIABLES.iter().find(|it| it.0 == *variable);
                let start = match (defined, given) {
                    (Some((_, value)), _) => value.clone(),
                    (None, Some((_, field))) => self.field(&Value::Alert, field)?,
                    _ if variable.is_empty() => dot.clone(),
                    _ => Value::Alert,
                };
                let mut fields = fields.split('.').filter(|field| !field.is_empty());
                fields.try_fold(start, |value, field| self.field(&value, field))
            }
            Term::Call(name, function, arguments) => {
                let arguments = arguments.iter().map(|it| self.term(it, dot));
                let arguments = arguments.collect::<Result<Vec<_>, _>>()?;
                if let ("match" | "reReplaceAll", [Value::Text(pattern), ..]) = (*name, &*arguments)
                {
                    self.work.spend_on_regex(pattern)?;
                }
                let value = function(&arguments);
                value.ok_or_else(|| format!("`{name}` cannot take these arguments"))
            }
        }
    }

    fn field(&self, of: &Value, name: &str) -> Result<Value, String> {
        Ok(match (of, name) {
            (Value::Map(labels), _) => Value::Text(labels.get(name).unwrap_or("").to_owned()),
            (Value::Alert, "Labels") => Value::Map(self.labels.clone()),
            (Value::Alert, "Value") => Value::Float(self.value),
            (Value::Alert, "ExternalLabels") => Value::Map(Labels::new([])),
            (Value::Alert, "ExternalURL") => Value::Text(String::new()),
            _ => return Err(format!("unknown field `.{name}`")),
        })
    }
}

fn check_length(bytes: usize) -> Result<(), String> {
    if bytes > TEXT_BYTES_MAX {
        return Err(format!("the text exceeds {TEXT_BYTES_MAX} bytes"));
    }
    Ok(())
}

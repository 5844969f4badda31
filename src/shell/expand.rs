//! Word expansion in the simulated shell: quotes, variables, `$(…)`, `$((…))` and `{1..3}`. There
//! is no globbing.
//!
//! An unset variable expands to a marker. Where the value is ignored, as in an address or a tool's
//! folder, so is the marker. Anywhere else, [`check_set`] makes it an error.

use std::rc::Rc;
use std::sync::LazyLock;

use brush_parser::ast::{
    self, ArithmeticExpr, ArithmeticTarget, AssignmentName, AssignmentValue, BinaryOperator,
    UnaryOperator,
};
use brush_parser::word::{
    self, Parameter, ParameterExpr, ParameterTestType, SpecialParameter, WordPiece,
};
use regex::Regex;

use super::filters::printf;
use super::machine::{Machine, Stop, invalid, needs_value, unsupported};
use super::{TEXT_BYTES_MAX, input, work};
use crate::command::Missing;
use crate::text::pattern::{compiled, pattern};

/// Private-use characters around the name of an unset variable, or of a `<placeholder>`.
const UNSET: char = '\u{e000}';
const PLACEHOLDER: char = '\u{e001}';
pub(super) const MARKER_END: char = '\u{e002}';
const FIELDS_MAX: usize = 10_000;
const ARITHMETIC_BYTES_MAX: usize = 120;
/// The cost of parsing a byte of arithmetic.
const ARITHMETIC_COST: usize = 10_000;
const UNSUPPORTED_ARITHMETIC: &str = "`$((…))` supports integers and set variables with + - * / %";

static MARKER: LazyLock<Regex> =
    LazyLock::new(|| compiled("([\u{e000}\u{e001}])([^\u{e002}]*)\u{e002}"));

pub(crate) fn is_name(text: &str) -> bool {
    text.starts_with(|c: char| !c.is_ascii_digit())
        && text.chars().all(|c| c.is_ascii_alphanumeric() || c == '_')
}

pub(super) fn placeholder(written: &str) -> String {
    let name = written.trim_matches(['<', '>']).replace([' ', '/'], "-");
    format!("{PLACEHOLDER}{name}{MARKER_END}")
}

pub(super) fn is_unset(word: &str) -> bool {
    word.contains([UNSET, PLACEHOLDER])
}

/// Fails if a word has an unset variable or a placeholder.
pub(super) fn check_set(words: &[impl AsRef<str>]) -> Result<(), Stop> {
    let Some(found) = words.iter().find_map(|it| MARKER.captures(it.as_ref())) else {
        return Ok(());
    };
    let name = &found[2];
    Err(needs_value(
        Missing::Value(name.into()),
        &if found[1].starts_with(UNSET) {
            format!(
                "{name} is not set\nset it with `export {name}=VALUE`, in `[shell] variables`, \
             or with a runbook's `--var {name}=VALUE`"
            )
        } else {
            format!("`<{name}>` is a placeholder\nreplace it with a value")
        },
    ))
}

/// The text with its markers restored to `$NAME` and `<name>`.
pub(super) fn shown(text: &str) -> String {
    let written = |found: &regex::Captures<'_>| match &found[2] {
        name if found[1].starts_with(UNSET) => format!("${name}"),
        name => format!("<{name}>"),
    };
    MARKER.replace_all(text, written).into_owned()
}

/// The text with its unset variables as empty strings.
pub(super) fn emptied(text: &str) -> String {
    MARKER.replace_all(text, "").into_owned()
}

pub(super) type Pieces = Rc<[WordPiece]>;

pub(super) fn assigned_name(assignment: &ast::Assignment) -> Result<&str, Stop> {
    match (&assignment.name, assignment.append) {
        (AssignmentName::VariableName(name), false) => Ok(name),
        _ => Err(unsupported("this kind of assignment is not supported")),
    }
}

/// The escapes and expansions of a here-document, in which quotes are ordinary characters.
pub(super) fn document_words(body: &str) -> impl Iterator<Item = Result<regex::Match<'_>, Stop>> {
    static EXPANSION: LazyLock<Regex> = LazyLock::new(|| {
        let inner = r"(?:[^()]|\((?:[^()]|\([^()]*\))*\))*";
        let braced = r"\{(?:[^{}]|\{[^{}]*\})*\}";
        compiled(&format!(
            r"\\[$\\`\n]|\$\w+|\${braced}|\$\({inner}\)|\$\(|`[^`]*`"
        ))
    });
    EXPANSION.find_iter(body).map(|found| match found.as_str() {
        "$(" => Err(unsupported(
            "this `$(…)` is not supported in a here-document",
        )),
        _ => Ok(found),
    })
}

/// The words that an expansion has produced so far.
#[derive(Default)]
struct Fields {
    done: Vec<String>,
    open: Option<String>,
    splits: bool,
}

impl Fields {
    fn push(&mut self, text: &str) {
        self.open.get_or_insert_default().push_str(text);
    }

    fn close(&mut self) {
        self.done.extend(self.open.take());
    }

    fn push_value(&mut self, text: &str, is_quoted: bool) {
        if is_quoted || !self.splits {
            return self.push(text);
        }
        for (index, part) in text.split([' ', '\t', '\n']).enumerate() {
            // The caller reports this as too many arguments.
            if self.done.len() > FIELDS_MAX {
                return;
            }
            if index > 0 {
                self.close();
            }
            if !part.is_empty() {
                self.push(part);
            }
        }
    }
}

/// Whether it is `$?`.
const fn is_last_status(expr: &ParameterExpr) -> bool {
    matches!(
        expr,
        ParameterExpr::Parameter {
            parameter: Parameter::Special(SpecialParameter::LastExitStatus),
            ..
        }
    )
}

impl Machine<'_> {
    /// Expands a word into any number of arguments.
    pub(super) fn fields(&mut self, word: &str) -> Result<Vec<String>, Stop> {
        let mut fields = Fields {
            splits: true,
            ..Fields::default()
        };
        for word in braces(word)? {
            self.expand(&word, &mut fields)?;
            fields.close();
        }
        if fields.done.len() > FIELDS_MAX {
            return Err(format!("too many arguments (limit: {FIELDS_MAX})").into());
        }
        work::spend(fields.done.len(), 2 * work::ITEM)?;
        Ok(fields.done)
    }

    /// Expands a word without splitting it.
    pub(super) fn word(&mut self, word: &str) -> Result<String, Stop> {
        let mut fields = Fields::default();
        self.expand(word, &mut fields)?;
        Ok(fields.open.unwrap_or_default())
    }

    fn expand(&mut self, word: &str, fields: &mut Fields) -> Result<(), Stop> {
        work::spend(word.len(), 4 * work::BYTE)?;
        let pieces = self.pieces(word)?;
        pieces
            .iter()
            .try_for_each(|it| self.piece(it, false, fields))
    }

    /// Parses a word. It fails if the word, or a command inside it, has unsupported syntax.
    pub(super) fn pieces(&mut self, word: &str) -> Result<Pieces, Stop> {
        if !word.is_empty() && !word.contains(['$', '`', '\\', '\'', '"']) {
            return Ok([WordPiece::Text(word.to_owned())].into());
        } else if let Some(pieces) = self.words.get(word) {
            return Ok(Rc::clone(pieces));
        }
        input::check_word(word)?;
        let pieces =
            word::parse(word, &input::options()).map_err(|_| invalid("syntax error in a word"))?;
        let pieces: Pieces = pieces.into_iter().map(|it| it.piece).collect();
        pieces.iter().try_for_each(|it| self.check_piece(it))?;
        self.words.insert(word.to_owned(), Rc::clone(&pieces));
        Ok(pieces)
    }

    fn check_piece(&mut self, piece: &WordPiece) -> Result<(), Stop> {
        let operator = pattern!(r"^[^{`]*(?:[<>=!&|^~,]|\*\*|\w(?:\+\+|--)\s*$)");
        match piece {
            WordPiece::Text(text) if text.contains('`') => Err(unsupported(
                "backticks inside quotes are not supported\nuse `$(…)`",
            )),
            WordPiece::DoubleQuotedSequence(pieces)
            | WordPiece::GettextDoubleQuotedSequence(pieces) => {
                pieces.iter().try_for_each(|it| self.check_piece(&it.piece))
            }
            WordPiece::ParameterExpansion(ParameterExpr::Parameter { parameter, .. }) => {
                let (_, value) = self.lookup(parameter)?;
                Ok(work::spend(value.map_or(0, |it| it.len()), work::BYTE)?)
            }
            WordPiece::CommandSubstitution(text)
            | WordPiece::BackquotedCommandSubstitution(text) => {
                self.nested(|it| it.check_script(text)).map(drop)
            }
            WordPiece::ArithmeticExpression(expr) => {
                if !expr.value.contains("$(") && operator.is_match(&expr.value) {
                    return Err(UNSUPPORTED_ARITHMETIC.into());
                }
                self.pieces(&expr.value).map(drop)
            }
            _ => Ok(()),
        }
    }

    fn piece(&mut self, piece: &WordPiece, is_quoted: bool, out: &mut Fields) -> Result<(), Stop> {
        work::spend(1, work::ITEM)?;
        let value = match piece {
            WordPiece::Text(text) | WordPiece::SingleQuotedText(text) => {
                out.push(text);
                return Ok(());
            }
            WordPiece::EscapeSequence(text) => {
                out.push(&text[1..]);
                return Ok(());
            }
            WordPiece::AnsiCQuotedText(text) => {
                out.push(&printf::unescape(text));
                return Ok(());
            }
            WordPiece::DoubleQuotedSequence(pieces)
            | WordPiece::GettextDoubleQuotedSequence(pieces) => {
                if pieces.is_empty() {
                    out.push("");
                }
                return pieces
                    .iter()
                    .try_for_each(|it| self.piece(&it.piece, true, out));
            }
            WordPiece::TildePrefix(user) => format!("~{user}"),
            WordPiece::ParameterExpansion(expr) => {
                if let Some(items) = out.splits.then(|| self.items(expr)).flatten() {
                    for (index, item) in items.iter().enumerate() {
                        work::spend(1, 2 * work::ITEM + item.len() * work::BYTE)?;
                        if index > 0 {
                            out.close();
                        }
                        out.push_value(item, is_quoted);
                    }
                    return Ok(());
                }
                if is_last_status(expr) {
                    self.check_guard();
                }
                self.parameter(expr)?
            }
            WordPiece::CommandSubstitution(text)
            | WordPiece::BackquotedCommandSubstitution(text) => {
                let output = self.substitute(|it| it.script(text))?;
                output.trim_end_matches('\n').to_owned()
            }
            WordPiece::ArithmeticExpression(expr) => self.arithmetic(&expr.value)?.to_string(),
        };
        work::spend(value.len(), work::BYTE)?;
        out.push_value(&value, is_quoted);
        Ok(())
    }

    /// The items of `$@` or `${NAME[@]}`. An array is stored with one item per line.
    fn items(&self, expr: &ParameterExpr) -> Option<Vec<String>> {
        let ParameterExpr::Parameter { parameter, .. } = expr else {
            return None;
        };
        match parameter {
            Parameter::Special(SpecialParameter::AllPositionalParameters {
                concatenate: false,
            }) => Some(self.arguments.clone()),
            Parameter::NamedWithAllIndices {
                name,
                concatenate: false,
            } => {
                let lines = self.state.variables.get(name)?.lines();
                Some(lines.take(FIELDS_MAX + 1).map(str::to_owned).collect())
            }
            _ => None,
        }
    }

    fn lookup(&self, parameter: &Parameter) -> Result<(String, Option<String>), Stop> {
        let variable = |name: &str| self.state.variables.get(name).map(ToString::to_string);
        Ok(match parameter {
            Parameter::Named(name) if name == "HOSTNAME" => {
                (name.clone(), variable(name).or(self.state.host.clone()))
            }
            Parameter::Named(name) => (name.clone(), variable(name)),
            Parameter::NamedWithAllIndices { name, .. } => {
                (name.clone(), variable(name).map(|it| it.replace('\n', " ")))
            }
            Parameter::Positional(number @ 1..) => {
                let value = self.arguments.get(*number as usize - 1).cloned();
                (format!("argument_{number}"), value)
            }
            Parameter::Special(SpecialParameter::LastExitStatus) => {
                (String::new(), Some(self.state.status.to_string()))
            }
            Parameter::Special(SpecialParameter::AllPositionalParameters { .. }) => {
                (String::new(), Some(self.arguments.join(" ")))
            }
            Parameter::Special(SpecialParameter::PositionalParameterCount) => {
                (String::new(), Some(self.arguments.len().to_string()))
            }
            Parameter::Special(SpecialParameter::ShellName) => {
                (String::new(), Some("bash".to_owned()))
            }
            _ => return Err(unsupported("this kind of variable is not supported")),
        })
    }

    fn parameter(&mut self, expr: &ParameterExpr) -> Result<String, Stop> {
        use ParameterExpr as Expr;
        let (parameter, test, word) = match expr {
            Expr::Parameter {
                parameter,
                indirect: false,
            } => (parameter, &ParameterTestType::Unset, &None),
            Expr::UseDefaultValues {
                parameter,
                indirect: false,
                test_type,
                default_value: word,
            }
            | Expr::AssignDefaultValues {
                parameter,
                indirect: false,
                test_type,
                default_value: word,
            }
            | Expr::UseAlternativeValue {
                parameter,
                indirect: false,
                test_type,
                alternative_value: word,
            }
            | Expr::IndicateErrorIfNullOrUnset {
                parameter,
                indirect: false,
                test_type,
                error_message: word,
            } => (parameter, test_type, word),
            _ => return Err(unsupported(input::UNSUPPORTED_PARAMETER)),
        };
        let (name, value) = self.lookup(parameter)?;
        work::spend(value.as_ref().map_or(0, String::len), 1)?;
        let value = value.filter(|it| !it.is_empty() || matches!(test, ParameterTestType::Unset));
        let word = word.as_deref().unwrap_or_default();
        match (expr, value) {
            (Expr::UseAlternativeValue { .. }, None) => Ok(String::new()),
            (Expr::UseAlternativeValue { .. }, Some(_)) => self.word(word),
            (_, Some(value)) => Ok(value),
            (Expr::Parameter { .. }, None) => Ok(format!("{UNSET}{name}{MARKER_END}")),
            (Expr::IndicateErrorIfNullOrUnset { .. }, None) => Err(needs_value(
                Missing::Value(name.as_str().into()),
                &format!("{name} is not set"),
            )),
            (_, None) => {
                let value = self.word(word)?;
                self.state.secrets.learn_variable(&name, &value)?;
                if matches!(expr, Expr::AssignDefaultValues { .. }) {
                    self.assign(&name, &value)?;
                }
                Ok(value)
            }
        }
    }

    pub(super) fn assignment(&mut self, assignment: &ast::Assignment) -> Result<(), Stop> {
        let name = assigned_name(assignment)?;
        let value = match &assignment.value {
            AssignmentValue::Scalar(word) => self.word(&word.value)?,
            AssignmentValue::Array(items) => {
                let mut values = Vec::new();
                for (_, word) in items {
                    values.extend(self.fields(&word.value)?);
                }
                values.join("\n")
            }
        };
        self.assign(name, &value)
    }

    pub(super) fn assign(&mut self, name: &str, value: &str) -> Result<(), Stop> {
        if !is_name(name) {
            return Err(invalid("invalid variable name"));
        }
        work::spend(self.state.variables.len(), work::ITEM / 4)?;
        let variables = self.state.variables.iter().filter(|(it, _)| *it != name);
        let others: usize = variables.map(|(name, it)| name.len() + it.len()).sum();
        if others + name.len() + value.len() > TEXT_BYTES_MAX {
            return Err(super::filters::too_large().into());
        }
        self.state.secrets.learn_variable(name, value)?;
        self.state.variables.insert(name.to_owned(), value.into());
        Ok(())
    }

    pub(super) fn here_document(&mut self, body: &str) -> Result<String, Stop> {
        let mut text = String::new();
        let mut done = 0;
        for found in document_words(body) {
            let found = found?;
            text.push_str(&body[done..found.start()]);
            text += &match found.as_str() {
                "\\\n" => String::new(),
                word => self.word(word)?,
            };
            done = found.end();
        }
        Ok(text + &body[done..])
    }

    fn arithmetic(&mut self, text: &str) -> Result<i64, Stop> {
        let text = self.word(text)?;
        check_set(&[&text])?;
        work::spend(text.len().min(ARITHMETIC_BYTES_MAX), ARITHMETIC_COST)?;
        let is_small = text.len() <= ARITHMETIC_BYTES_MAX && text.matches(['(', '[']).count() < 8;
        let expr = is_small.then(|| brush_parser::arithmetic::parse(&text).ok());
        let value = expr.flatten().and_then(|it| self.calculate(&it));
        Ok(value.ok_or(UNSUPPORTED_ARITHMETIC)?)
    }

    fn calculate(&self, expr: &ArithmeticExpr) -> Option<i64> {
        match expr {
            ArithmeticExpr::Literal(value) => Some(*value),
            ArithmeticExpr::Reference(ArithmeticTarget::Variable(name)) => {
                self.state.variables.get(name)?.trim().parse().ok()
            }
            ArithmeticExpr::UnaryOp(UnaryOperator::UnaryMinus, inner) => {
                self.calculate(inner)?.checked_neg()
            }
            ArithmeticExpr::BinaryOp(operator, left, right) => {
                let left = self.calculate(left)?;
                let right = self.calculate(right)?;
                match operator {
                    BinaryOperator::Add => left.checked_add(right),
                    BinaryOperator::Subtract => left.checked_sub(right),
                    BinaryOperator::Multiply => left.checked_mul(right),
                    BinaryOperator::Divide => left.checked_div(right),
                    BinaryOperator::Modulo => left.checked_rem(right),
                    _ => None,
                }
            }
            _ => None,
        }
    }
}

/// Expands one `{1..3}` or `{a,b}` in a word that has no quotes.
fn braces(word: &str) -> Result<Vec<String>, String> {
    static BRACES: LazyLock<Regex> = LazyLock::new(|| {
        let items = r"([0-9]{1,9})\.\.([0-9]{1,9})|[\w.-]+(?:,[\w.-]+)+";
        compiled(&format!(r"^([\w./:@=-]*)\{{({items})\}}([\w./:-]*)$"))
    });
    let Some(found) = word.contains('{').then(|| BRACES.captures(word)).flatten() else {
        return Ok(vec![word.to_owned()]);
    };
    work::spend(word.len(), 4 * work::ITEM)?;
    let affixes = found[1].len() + found[5].len();
    let whole = |item: &str| format!("{}{item}{}", &found[1], &found[5]);
    let number = |group| found.get(group)?.as_str().parse::<usize>().ok();
    let Some((first, last)) = number(3).zip(number(4)) else {
        work::spend(found[2].len(), affixes * work::BYTE)?;
        return Ok(found[2].split(',').map(whole).collect());
    };
    if first.abs_diff(last) >= FIELDS_MAX {
        return Err(format!("too many arguments (limit: {FIELDS_MAX})"));
    }
    work::spend(first.abs_diff(last), 4 * work::ITEM + affixes * work::BYTE)?;
    let width = found[3].len() * usize::from(found[3].starts_with('0'));
    let numbers = (first..=last).chain((last..=first).rev().filter(|_| last < first));
    Ok(numbers.map(|it| whole(&format!("{it:0width$}"))).collect())
}

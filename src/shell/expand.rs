//! Word expansion in the simulated shell: quotes, variables, `$(…)`, `$((…))` and `{1..3}`. There
//! is no globbing.
//!
//! An unset variable expands to a marker. Where the value is ignored, as in an address or a tool's
//! folder, so is the marker. Anywhere else, [`check_set`] makes it an error.

use std::rc::Rc;
use std::sync::{Arc, LazyLock};

use brush_parser::ast::{
    self, ArithmeticExpr, ArithmeticTarget, AssignmentName, AssignmentValue, BinaryOperator,
    UnaryOperator,
};
use brush_parser::word::{
    self, Parameter, ParameterExpr, ParameterTestType, SpecialParameter, WordPiece,
};
use regex::Regex;

use super::fields::{FIELDS_MAX, Fields};
use super::filters::printf;
use super::machine::{Machine, Stop, invalid, needs_value, unsupported};
use super::{input, work};
use crate::command::Missing;
use crate::text::pattern::{compiled, is_in, pattern};

/// Private-use characters around the name of an unset variable, or of a `<placeholder>`.
const UNSET: char = '\u{e000}';
const PLACEHOLDER: char = '\u{e001}';
pub(super) const MARKER_END: char = '\u{e002}';
/// [`UNSET`] outside quotes.
const UNQUOTED: char = '\u{e003}';
/// Variables that bash sets itself, and that are not simulated.
const DYNAMIC: &str = "BASHPID EPOCHREALTIME EPOCHSECONDS EUID FUNCNAME LINENO PIPESTATUS PPID \
    RANDOM SHLVL SRANDOM UID";
const ARITHMETIC_BYTES_MAX: usize = 120;
/// The cost of parsing a byte of arithmetic.
const ARITHMETIC_COST: usize = 10_000;
const UNSUPPORTED_ARITHMETIC: &str = "`$((…))` supports integers and set variables with + - * / %";

static MARKER: LazyLock<Regex> =
    LazyLock::new(|| compiled("([\u{e000}\u{e001}\u{e003}])([^\u{e002}]*)\u{e002}"));

pub(crate) fn is_name(text: &str) -> bool {
    text.starts_with(|c: char| !c.is_ascii_digit())
        && text.chars().all(|c| c.is_ascii_alphanumeric() || c == '_')
}

pub(super) fn placeholder(written: &str) -> String {
    let name = written.trim_matches(['<', '>']).replace([' ', '/'], "-");
    format!("{PLACEHOLDER}{name}{MARKER_END}")
}

pub(super) fn is_unset(word: &str) -> bool {
    word.contains([UNSET, UNQUOTED, PLACEHOLDER])
}

/// Whether bash would drop this word, because it consists of unset variables without quotes.
pub(super) fn vanishes(word: &str) -> bool {
    word.contains(UNQUOTED) && !word.contains([UNSET, PLACEHOLDER]) && emptied(word).is_empty()
}

/// Fails if a word has an unset variable or a placeholder.
pub(super) fn check_set(words: &[impl AsRef<str>]) -> Result<(), Stop> {
    let Some(found) = words.iter().find_map(|it| MARKER.captures(it.as_ref())) else {
        return Ok(());
    };
    let name = &found[2];
    Err(needs_value(
        Missing::Value(name.into()),
        &if found[1].starts_with([UNSET, UNQUOTED]) {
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
        name if found[1].starts_with([UNSET, UNQUOTED]) => format!("${name}"),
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
    let has_index = match &assignment.value {
        AssignmentValue::Array(items) => items.iter().any(|(index, _)| index.is_some()),
        AssignmentValue::Scalar(_) => false,
    };
    match (&assignment.name, assignment.append) {
        (AssignmentName::VariableName(name), false) if !has_index => Ok(name),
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

/// A number that arithmetic reads as decimal.
pub(super) fn decimal(text: &str) -> Option<i64> {
    let number = text.parse().ok();
    number.filter(|&it| it == 0 || !text.trim_start_matches(['-', '+']).starts_with('0'))
}

/// Adds the value of an expansion to a word.
fn push_value(out: &mut Fields, value: &str, is_quoted: bool) {
    if is_quoted || out.separators.is_none() {
        out.push(&value.replace(UNQUOTED, &UNSET.to_string()));
    } else {
        out.push_unquoted(&value.replace(UNSET, &UNQUOTED.to_string()));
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
        let separators = self.state.scope.separators();
        work::spend(separators.len(), 1)?;
        let mut fields = Fields::splitting(separators);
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

    /// [`Self::fields`] for the list of a loop or an array, where `*` can only mean file names.
    pub(super) fn listed(&mut self, word: &str) -> Result<Vec<String>, Stop> {
        let is_glob = |it: &WordPiece| matches!(it, WordPiece::Text(it) if it.contains(['*', '?']));
        if self.pieces(word)?.iter().any(is_glob) {
            return Err(unsupported("patterns for file names are not supported"));
        }
        self.fields(word)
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
        let splits = out.separators.is_some();
        let value = match piece {
            WordPiece::Text(text) if splits && !is_quoted && has_braces(text) => {
                return Err(unsupported("this brace expansion is not supported"));
            }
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
                if let Some(items) = splits.then(|| self.items(expr, is_quoted)).flatten() {
                    for (index, item) in items.iter().enumerate() {
                        work::spend(1, 2 * work::ITEM + item.len() * work::BYTE)?;
                        if index > 0 && is_quoted {
                            out.close();
                        } else if index > 0 {
                            out.push_separator();
                        }
                        push_value(out, item, is_quoted);
                    }
                    return Ok(());
                }
                if is_last_status(expr) {
                    self.check_guard();
                }
                self.parameter(expr, is_quoted, out)?
            }
            WordPiece::CommandSubstitution(text)
            | WordPiece::BackquotedCommandSubstitution(text) => {
                let output = self.substitute(|it| it.script(text))?;
                output.trim_end_matches('\n').to_owned()
            }
            WordPiece::ArithmeticExpression(expr) => self.arithmetic(&expr.value)?.to_string(),
        };
        let separators = out.separators.as_ref().map_or(0, String::len);
        work::spend(value.len(), work::BYTE + separators / 4)?;
        push_value(out, &value, is_quoted);
        Ok(())
    }

    /// The items of `$@` or `${NAME[@]}`, and without quotes also those of `$*`.
    fn items(&self, expr: &ParameterExpr, is_quoted: bool) -> Option<Arc<[String]>> {
        let ParameterExpr::Parameter { parameter, .. } = expr else {
            return None;
        };
        let (items, is_joined) = self.list_of(parameter)?;
        (!is_joined || !is_quoted).then_some(items)
    }

    /// The items of a parameter that is a list, and whether it is written with `*`.
    fn list_of(&self, parameter: &Parameter) -> Option<(Arc<[String]>, bool)> {
        let scope = &self.state.scope;
        match parameter {
            Parameter::Special(SpecialParameter::AllPositionalParameters { concatenate }) => {
                Some((Arc::clone(&scope.arguments), *concatenate))
            }
            Parameter::NamedWithAllIndices { name, concatenate } => {
                Some((scope.variables.get(name)?.items.clone()?, *concatenate))
            }
            _ => None,
        }
    }

    /// The arguments, unless an unset variable among them leaves their positions unknown.
    pub(super) fn arguments(&self, read: usize) -> Result<&[String], Stop> {
        let all = &self.state.scope.arguments;
        let read = all.iter().take(read).filter(|it| vanishes(it));
        check_set(&read.collect::<Vec<_>>())?;
        Ok(all)
    }

    fn lookup(&self, parameter: &Parameter) -> Result<(String, Option<String>), Stop> {
        let scope = &self.state.scope;
        let variable = |name: &str| scope.value(name, self.now());
        let joined = self.list_of(parameter).map(|(items, uses_separator)| {
            let separators = if uses_separator {
                scope.separators()
            } else {
                " "
            };
            items.join(separators.matches(|_| true).next().unwrap_or_default())
        });
        Ok(match parameter {
            Parameter::Named(name) if name == "HOSTNAME" => {
                (name.clone(), variable(name).or(self.state.host.clone()))
            }
            Parameter::Named(name) if is_in(name, DYNAMIC) => {
                return Err(unsupported(format!("`${name}` is not simulated")));
            }
            Parameter::Named(name) => (name.clone(), variable(name)),
            Parameter::NamedWithAllIndices { name, .. } => (name.clone(), joined),
            &Parameter::Positional(number @ 1..) => {
                let index = number as usize - 1;
                // The last argument is empty either way.
                let read = index + usize::from(index + 1 < scope.arguments.len());
                let value = self.arguments(read)?.get(index).cloned();
                (format!("argument_{number}"), value)
            }
            Parameter::Special(SpecialParameter::LastExitStatus) => {
                (String::new(), Some(self.state.status.to_string()))
            }
            Parameter::Special(SpecialParameter::AllPositionalParameters { .. }) => {
                (String::new(), joined)
            }
            Parameter::Special(SpecialParameter::PositionalParameterCount) => (
                String::new(),
                Some(self.arguments(usize::MAX)?.len().to_string()),
            ),
            Parameter::Special(SpecialParameter::ShellName) | Parameter::Positional(0) => (
                String::new(),
                scope.name.clone().or(Some("bash".to_owned())),
            ),
            _ => return Err(unsupported("this kind of variable is not supported")),
        })
    }

    fn parameter(
        &mut self,
        expr: &ParameterExpr,
        is_quoted: bool,
        out: &Fields,
    ) -> Result<String, Stop> {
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
        let is_set =
            |it: &String| matches!(test, ParameterTestType::Unset) || !emptied(it).is_empty();
        let value = value.filter(is_set);
        let word = word.as_deref().unwrap_or_default();
        let expand = |machine: &mut Self| {
            let value = machine.word(word)?;
            let is_split = out.separators.as_ref().is_some_and(|separators| {
                value.is_empty() || value.contains(|c| separators.contains(c))
            });
            // The quotes in the word would have to outlast this expansion.
            if word.contains('\'') && is_quoted
                || word.contains(['"', '\'', '\\']) && !is_quoted && is_split
            {
                return Err(unsupported(input::UNSUPPORTED_PARAMETER));
            }
            Ok(value)
        };
        match (expr, value) {
            (Expr::UseAlternativeValue { .. }, None) => Ok(String::new()),
            (Expr::UseAlternativeValue { .. }, Some(_)) => expand(self),
            (_, Some(value)) => Ok(value),
            (Expr::Parameter { .. }, None) => Ok(format!("{UNSET}{name}{MARKER_END}")),
            (Expr::IndicateErrorIfNullOrUnset { .. }, None) => Err(needs_value(
                Missing::Value(name.as_str().into()),
                &format!("{name} is not set"),
            )),
            (_, None) => {
                let value = expand(self)?;
                self.state.secrets.learn_variable(&name, &value)?;
                if matches!(expr, Expr::AssignDefaultValues { .. }) {
                    self.assign(&name, &value)?;
                }
                Ok(value)
            }
        }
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
                decimal(self.state.scope.value(name, self.now())?.trim())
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

/// Whether bash would expand braces in this text.
fn has_braces(text: &str) -> bool {
    text.contains('{') && pattern!(r"\{[\w.-]*(?:,|\w\.\.\w)[\w.,-]*\}").is_match(text)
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

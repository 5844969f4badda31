//! Parses a `PromQL` expression, enforces size limits, and lowers it to the tree that is evaluated.

use std::borrow::Cow;
use std::fmt;
use std::panic::catch_unwind;
use std::time::Duration;

use promql_parser::parser::value::ValueType;
use promql_parser::parser::{self as ast, Expr, Offset};
use promql_parser::util::unquote_string;
use regex::Regex;

use super::eval::{self, Aggregation, Binary, COMPARING, Context, Function, Node, Relabel, Window};
use super::store::LOOKBACK_MS;
use super::{Labels, Matrix, Selector, Store, Value, Work, pattern};
use crate::compact::Sort;

/// The most tokens in an expression. This bounds the parser's recursion.
const TOKENS_MAX: usize = 2_000;
/// The work of parsing one token.
const TOKEN_UNITS: usize = 40;
/// The maximum depth of the expression tree.
const DEPTH_MAX: usize = 128;
/// The most evaluations of a subquery's expression, multiplied through nested subqueries.
const STEPS_MAX: i64 = 100_000;
/// Prometheus' own limit of about 292 years.
pub(super) const DURATION_MS_MAX: i64 = i64::MAX / 1_000_000;
/// The step of a subquery without one, outside rules: Prometheus' default evaluation interval.
const DEFAULT_STEP_MS: i64 = 60_000;

#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum QueryError {
    /// Not valid `PromQL`.
    Syntax(String),
    /// Names what is not supported, such as "function `sin`" or "the `@` modifier".
    Unsupported(String),
}

impl fmt::Display for QueryError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Syntax(message) => write!(f, "syntax error: {message}"),
            Self::Unsupported(what) => write!(f, "{what} is not supported"),
        }
    }
}

impl std::error::Error for QueryError {}

/// How far a query looks back, in milliseconds, without the lookback of instant selectors.
#[derive(Clone, Copy, Debug, Default)]
#[expect(clippy::struct_field_names, reason = "the suffix is their unit")]
pub(crate) struct Spans {
    /// The longest offset, and the longest range.
    pub(crate) offset_ms: i64,
    pub(crate) range_ms: i64,
    /// The longest range in which each sample has the same weight, however few there are.
    pub(crate) averaged_ms: i64,
}

#[derive(Clone, Debug)]
pub(crate) struct Query {
    root: Node,
    selectors: Vec<Selector>,
    reach_ms: i64,
    spans: Spans,
    /// The position and range of each selector whose function needs two samples.
    compared: Vec<(usize, i64)>,
}

impl Query {
    pub(crate) fn parse(text: &str) -> Result<Self, QueryError> {
        check_text(text)?;
        let parsed = catch_unwind(|| ast::parse(text));
        let parsed = parsed.unwrap_or_else(|_| Err(INVALID.to_owned()));
        let mut query = Self {
            root: Node::Number(0.0),
            selectors: Vec::new(),
            reach_ms: 0,
            spans: Spans::default(),
            compared: Vec::new(),
        };
        let scope = Scope {
            depth: 0,
            back_ms: 0,
            steps: 1,
        };
        query.root = query.lower(&parsed.map_err(parser_error)?, scope)?;
        Ok(query)
    }

    /// Charges `work` for parsing `text`, so that an oversized rule set is refused before parsing.
    pub(crate) fn admit(text: &str, work: &Work) -> Result<(), String> {
        work.spend_on_text(text.len())?;
        work.spend(TOKEN_UNITS * count_tokens(&code_of(text)))?;
        let relabels = text.contains("label_replace");
        let mut follows_tilde = false;
        let mut start = 0;
        for literal in strings_and_comments().find_iter(text) {
            let before = text[start..literal.start()].trim_end();
            follows_tilde = before.ends_with('~') || follows_tilde && before.is_empty();
            start = literal.end();
            // The pattern is the last argument of `label_replace`.
            let is_pattern =
                follows_tilde || relabels && text[start..].trim_start().starts_with([')', '#']);
            if is_pattern && let Ok(pattern) = unquote_string(literal.as_str()) {
                work.spend_on_regex(&pattern)?;
            }
        }
        Ok(())
    }

    /// Every selector, in the order written.
    pub(crate) fn selectors(&self) -> impl Iterator<Item = &Selector> {
        self.selectors.iter()
    }

    /// A selector that the result depends on, among those that are not present. One side of an
    /// `or` is enough if it selects anything. The callback also gets the selector's position.
    pub(crate) fn missing(
        &self,
        is_present: &dyn Fn(usize, &Selector) -> bool,
    ) -> Option<&Selector> {
        let inputs = self
            .root
            .inputs(&|index| is_present(index, &self.selectors[index]));
        inputs.err().map(|index| &self.selectors[index])
    }

    /// A selector that is not present, and whose absence can produce a result: in `absent` or
    /// `scalar`, after `unless`, or before `or vector(0)`.
    pub(crate) fn negated(
        &self,
        is_present: &dyn Fn(usize, &Selector) -> bool,
    ) -> Option<&Selector> {
        let is_present = |index: usize| is_present(index, &self.selectors[index]);
        Some(&self.selectors[self.root.negated_input(&is_present)?])
    }

    pub(crate) fn selectors_mut(&mut self) -> impl Iterator<Item = &mut Selector> {
        self.selectors.iter_mut()
    }

    /// The selectors whose range needs two samples, but has at most one at this interval.
    pub(crate) fn short_ranges(&self, interval_ms: i64) -> impl Iterator<Item = &Selector> {
        let short = self.compared.iter().filter(move |it| it.1 <= interval_ms);
        short.map(|it| &self.selectors[it.0])
    }

    /// The age of the oldest sample that can affect the result, including the lookback.
    pub(crate) fn reach_ms(&self) -> i64 {
        self.reach_ms
    }

    pub(crate) const fn spans(&self) -> Spans {
        self.spans
    }

    /// For an alert's condition that holds at this time: the value that it compares with its
    /// threshold, and the first series for which it holds.
    pub(crate) fn measured(&self, store: &Store, at_ms: i64) -> Option<(Self, Labels)> {
        let with = |root| Self {
            root,
            ..self.clone()
        };
        self.root.alternatives().into_iter().find_map(|it| {
            match with(it.clone()).eval(store, at_ms) {
                Ok(Value::Vector(all)) => Some((with(it.unfiltered()), all.into_iter().next()?.0)),
                _ => None,
            }
        })
    }

    /// [`Query::eval_within`] with a fresh work allowance.
    pub(crate) fn eval(&self, store: &Store, at_ms: i64) -> Result<Value, String> {
        self.eval_within(store, at_ms, &Work::default())
    }

    /// Series are ordered by labels, unless the outermost operation orders them by value.
    pub(crate) fn eval_within(
        &self,
        store: &Store,
        at_ms: i64,
        work: &Work,
    ) -> Result<Value, String> {
        let mut value = self.eval_unordered(store, at_ms, DEFAULT_STEP_MS, work)?;
        match &mut value {
            Value::Vector(vector) if !self.root.orders() => {
                vector.stable_sort_by(|a, b| a.0.cmp(&b.0));
            }
            Value::Matrix(matrix) => matrix.stable_sort_by(|a, b| a.0.cmp(&b.0)),
            _ => {}
        }
        Ok(value)
    }

    /// The series at these times, ordered by labels. Only an exhausted allowance is an error.
    pub(crate) fn history(
        &self,
        store: &Store,
        times: impl Iterator<Item = i64>,
        work: &Work,
    ) -> Result<Matrix, String> {
        let mut matrix = eval::over_time(times, work, |at_ms| {
            Ok(
                match self.eval_unordered(store, at_ms, DEFAULT_STEP_MS, work) {
                    Ok(Value::Vector(vector)) => vector,
                    Ok(Value::Scalar(value)) => vec![(Labels::new([]), value)],
                    _ => Vec::new(),
                },
            )
        })?;
        matrix.stable_sort_by(|a, b| a.0.cmp(&b.0));
        Ok(matrix)
    }

    pub(super) fn eval_unordered(
        &self,
        store: &Store,
        at_ms: i64,
        default_step_ms: i64,
        work: &Work,
    ) -> Result<Value, String> {
        let context = Context {
            store,
            selectors: &self.selectors,
            default_step_ms,
            work,
        };
        context.value(&self.root, at_ms)
    }

    fn lower(&mut self, expr: &Expr, mut scope: Scope) -> Result<Node, QueryError> {
        scope.depth += 1;
        if scope.depth > DEPTH_MAX {
            return unsupported(format!("nesting deeper than {DEPTH_MAX} levels"));
        }
        Ok(match expr {
            Expr::NumberLiteral(number) => Node::Number(number.val),
            Expr::StringLiteral(string) => Node::String(string.val.clone()),
            Expr::Paren(inner) => self.lower(&inner.expr, scope)?,
            Expr::Unary(inner) => Node::Negate(Box::new(self.lower(&inner.expr, scope)?)),
            Expr::VectorSelector(it) => {
                let (selector, window) = self.select(it, LOOKBACK_MS, scope)?;
                Node::Instant(selector, window.offset_ms)
            }
            Expr::MatrixSelector(it) => {
                let (selector, window) = self.select(&it.vs, millis(it.range)?, scope)?;
                Node::Range(selector, window)
            }
            Expr::Subquery(it) => self.subquery(it, scope)?,
            Expr::Call(it) => self.call(it, scope)?,
            Expr::Aggregate(it) => {
                let parameter = it.param.as_ref().map(|it| self.lower(it, scope));
                let parameter = parameter.transpose()?;
                let input = self.lower(&it.expr, scope)?;
                Node::Aggregate(Box::new(Aggregation::new(it, parameter, input)?))
            }
            Expr::Binary(it) => {
                let sides = [self.lower(&it.lhs, scope)?, self.lower(&it.rhs, scope)?];
                Node::Binary(Box::new(Binary::new(it, sides)?))
            }
            Expr::Extension(_) => return unsupported("an extension"),
        })
    }

    fn select(
        &mut self,
        selector: &ast::VectorSelector,
        range_ms: i64,
        scope: Scope,
    ) -> Result<(usize, Window), QueryError> {
        if !selector.matchers.or_matchers.is_empty() {
            return unsupported("`or` between label matchers");
        }
        let window = window(range_ms, selector.offset.as_ref(), selector.at.as_ref())?;
        let reach_ms = scope.back_ms + window.offset_ms + range_ms;
        self.reach_ms = self.reach_ms.max(reach_ms);
        self.spans.offset_ms = self.spans.offset_ms.max(window.offset_ms);
        let name = selector.name.as_deref();
        let matchers = &selector.matchers.matchers;
        self.selectors.push(Selector::new(name, matchers));
        Ok((self.selectors.len() - 1, window))
    }

    fn subquery(&mut self, it: &ast::SubqueryExpr, mut scope: Scope) -> Result<Node, QueryError> {
        let window = window(millis(it.range)?, it.offset.as_ref(), it.at.as_ref())?;
        let step_ms = it.step.map(millis).transpose()?;
        scope.back_ms += window.offset_ms + window.range_ms;
        scope.steps *= window.range_ms / step_ms.unwrap_or(DEFAULT_STEP_MS) + 1;
        if scope.steps > STEPS_MAX {
            return unsupported(format!("a subquery of more than {STEPS_MAX} steps"));
        }
        let inner = self.lower(&it.expr, scope)?;
        Ok(Node::Subquery(Box::new(inner), window, step_ms))
    }

    fn call(&mut self, call: &ast::Call, scope: Scope) -> Result<Node, QueryError> {
        let name = call.func.name;
        let arguments = &call.args.args;
        let Some(function) = Function::named(name) else {
            return unsupported(format!("function `{name}`"));
        };
        // The parser lets `ln(0)` and the like through.
        if call.func.arg_types.first() == Some(&ValueType::Vector)
            && arguments
                .first()
                .is_some_and(|it| it.value_type() != ValueType::Vector)
        {
            return Err(QueryError::Syntax(format!("`{name}` takes a vector")));
        }
        let arguments = arguments.iter().map(|it| self.lower(it, scope));
        let mut arguments = arguments.collect::<Result<Vec<_>, _>>()?;
        if matches!(function, Function::Relabel) {
            let relabel = Relabel::new(name, &arguments[1..]).map_err(QueryError::Syntax)?;
            return Ok(Node::Relabel(Box::new((arguments.swap_remove(0), relabel))));
        }
        if let Some(Node::Range(_, window) | Node::Subquery(_, window, _)) = arguments.last() {
            self.spans.range_ms = self.spans.range_ms.max(window.range_ms);
            if matches!(name, "avg_over_time" | "quantile_over_time") {
                self.spans.averaged_ms = self.spans.averaged_ms.max(window.range_ms);
            }
        }
        if let Some(Node::Range(selector, window)) = arguments.first()
            && COMPARING.contains(&name)
        {
            self.compared.push((*selector, window.range_ms));
        }
        Ok(Node::Call(function, arguments))
    }
}

/// The depth, lookback and subquery steps accumulated from the enclosing expressions.
#[derive(Clone, Copy)]
struct Scope {
    depth: usize,
    back_ms: i64,
    steps: i64,
}

const INVALID: &str = "not a valid PromQL expression";
const TOO_LONG: &str = "a duration is out of range";

pub(super) fn unsupported<T>(what: impl Into<String>) -> Result<T, QueryError> {
    Err(QueryError::Unsupported(what.into()))
}

fn parser_error(message: String) -> QueryError {
    match message.strip_prefix("unknown function with name ") {
        Some(name) => QueryError::Unsupported(format!("function `{}`", name.trim_matches('\''))),
        None if message == "invalid promql query" => QueryError::Syntax(INVALID.to_owned()),
        None => QueryError::Syntax(message),
    }
}

fn strings_and_comments() -> &'static Regex {
    pattern!(r#"(?s)"(?:\\.|[^"\\])*"|'(?:\\.|[^'\\])*'|`[^`]*`|#[^\r\n]*"#)
}

fn code_of(text: &str) -> Cow<'_, str> {
    strings_and_comments().replace_all(text, " ")
}

/// Counts up to one more than [`TOKENS_MAX`].
fn count_tokens(code: &str) -> usize {
    let tokens = pattern!(r"\w+|\S").find_iter(code);
    tokens.take(TOKENS_MAX + 1).count()
}

/// Rejects what would make the parser panic or exhaust the stack. Catching a panic is not enough,
/// because the panic hook runs first.
fn check_text(text: &str) -> Result<(), QueryError> {
    let code = code_of(text);
    if count_tokens(&code) > TOKENS_MAX {
        return unsupported(format!("an expression of more than {TOKENS_MAX} tokens"));
    }
    if Query::admit(text, &Work::default()).is_err() {
        return unsupported("an expression with so much text or such large regular expressions");
    }
    let brackets = pattern!(r"\[[^\]]*|(?i)(?:\boffset\b[\s+-]*)+(?:[eE][+-]|[\w.])+");
    for place in brackets.find_iter(&code) {
        for word in pattern!(r"(?:[eE][+-]|[\w.])+").find_iter(place.as_str()) {
            let seconds = word.as_str().parse().unwrap_or(0.0);
            let is_long = pattern!(r"\d{10}|^0[xX]\w{8}").is_match(word.as_str());
            if is_long || !(0.0..1e10).contains(&seconds) {
                return Err(QueryError::Syntax(TOO_LONG.to_owned()));
            }
        }
    }
    Ok(())
}

fn millis(duration: Duration) -> Result<i64, QueryError> {
    let ms = i64::try_from(duration.as_millis()).ok();
    ms.filter(|ms| (1..=DURATION_MS_MAX).contains(ms))
        .ok_or_else(|| QueryError::Syntax(TOO_LONG.to_owned()))
}

fn window(
    range_ms: i64,
    offset: Option<&Offset>,
    at: Option<&ast::AtModifier>,
) -> Result<Window, QueryError> {
    if at.is_some() {
        return unsupported("the `@` modifier");
    }
    let offset_ms = match offset {
        None => 0,
        Some(Offset::Pos(duration)) => millis(*duration)?,
        Some(Offset::Neg(duration)) => -millis(*duration)?,
    };
    Ok(Window {
        range_ms,
        offset_ms,
    })
}

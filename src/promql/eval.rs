//! Evaluates a `PromQL` expression tree at one instant.

mod aggregate;
mod binary;
mod functions;
mod math;
mod relabel;

use promql_parser::parser::LabelModifier;

use super::index::Index;
use super::labels::{NAME_KEY, key};
use super::{Labels, Matrix, Point, Selector, Store, Vector, Work};

pub(super) use aggregate::Aggregation;
pub(super) use binary::Binary;
pub(super) use functions::{COMPARING, Function};
pub(super) use relabel::Relabel;
#[cfg(test)]
pub(super) use {aggregate::AGGREGATIONS, binary::OPERATORS, functions::FUNCTIONS};

/// The fixed work units for evaluating one node and one time step, besides the cost per series.
const NODE_UNITS: usize = 16;
const STEP_UNITS: usize = 48;

#[derive(Clone, Debug, PartialEq)]
pub(crate) enum Value {
    Scalar(f64),
    Vector(Vec<(Labels, f64)>),
    /// Each series has times in milliseconds and values.
    Matrix(Matrix),
    String(String),
}

#[derive(Clone, Debug)]
pub(super) enum Node {
    Number(f64),
    String(String),
    /// The selector's index in the query, and its offset in milliseconds.
    Instant(usize, i64),
    Range(usize, Window),
    /// The last field is the step, in milliseconds.
    Subquery(Box<Node>, Window, Option<i64>),
    Negate(Box<Node>),
    Call(Function, Vec<Node>),
    Relabel(Box<(Node, Relabel)>),
    Aggregate(Box<Aggregation>),
    Binary(Box<Binary>),
}

impl Node {
    /// Whether the node has a selector. `Err` holds the first required selector that is absent.
    pub(super) fn inputs(&self, is_present: &dyn Fn(usize) -> bool) -> Result<bool, usize> {
        match self {
            Self::Number(_) | Self::String(_) => Ok(false),
            Self::Instant(index, _) | Self::Range(index, _) => {
                is_present(*index).then_some(true).ok_or(*index)
            }
            Self::Subquery(inner, ..) | Self::Negate(inner) => inner.inputs(is_present),
            Self::Call(_, arguments) => arguments
                .iter()
                .try_fold(false, |any, it| Ok(any | it.inputs(is_present)?)),
            Self::Relabel(it) => it.0.inputs(is_present),
            Self::Aggregate(it) => it.input.inputs(is_present),
            Self::Binary(it) => match it.sides.each_ref().map(|side| side.inputs(is_present)) {
                [Ok(true), _] | [_, Ok(true)] if matches!(it.operator, binary::Operator::Or) => {
                    Ok(true)
                }
                [left, right] => Ok(left? | right?),
            },
        }
    }

    /// A selector that is not present, and whose absence can produce a result.
    pub(super) fn negated_input(&self, is_present: &dyn Fn(usize) -> bool) -> Option<usize> {
        let needed = |node: &Self| node.inputs(is_present).err();
        let below = |nodes: &[Self]| nodes.iter().find_map(|it| it.negated_input(is_present));
        match self {
            Self::Number(_) | Self::String(_) | Self::Instant(..) | Self::Range(..) => None,
            Self::Subquery(inner, ..) | Self::Negate(inner) => inner.negated_input(is_present),
            Self::Call(Function::Absent | Function::Scalar, arguments) => {
                arguments.iter().find_map(needed).or(below(arguments))
            }
            Self::Call(_, arguments) => below(arguments),
            Self::Relabel(relabel) => relabel.0.negated_input(is_present),
            Self::Aggregate(aggregation) => aggregation.input.negated_input(is_present),
            Self::Binary(binary) => {
                let [left, right] = &binary.sides;
                let negated = match binary.operator {
                    binary::Operator::Unless => needed(right),
                    // The right side is a default value, such as `vector(0)`.
                    binary::Operator::Or if right.inputs(is_present) == Ok(false) => needed(left),
                    _ => None,
                };
                negated.or(below(&binary.sides))
            }
        }
    }

    /// The operands of its outermost `or`, or else itself.
    pub(super) fn alternatives(&self) -> Vec<&Self> {
        match self {
            Self::Binary(it) if matches!(it.operator, binary::Operator::Or) => {
                it.sides.iter().flat_map(Self::alternatives).collect()
            }
            _ => vec![self],
        }
    }

    /// Itself without its outermost filters, also within `max`.
    pub(super) fn unfiltered(&self) -> Self {
        match self {
            Self::Binary(it) => it.filtered().map_or_else(|| self.clone(), Self::unfiltered),
            Self::Aggregate(it) if it.is_maximum => {
                let mut aggregation = it.clone();
                aggregation.input = it.input.unfiltered();
                Self::Aggregate(aggregation)
            }
            _ => self.clone(),
        }
    }

    /// Whether the result's order is significant, as for `sort` and `topk`.
    pub(super) fn orders(&self) -> bool {
        match self {
            Self::Call(function, _) => matches!(function, Function::Sort(_)),
            Self::Aggregate(aggregation) => aggregation.orders(),
            _ => false,
        }
    }
}

#[derive(Clone, Copy, Debug)]
pub(super) struct Window {
    pub(super) range_ms: i64,
    pub(super) offset_ms: i64,
}

impl Window {
    fn bounds(self, at_ms: i64) -> (i64, i64) {
        let end_ms = at_ms - self.offset_ms;
        (end_ms - self.range_ms, end_ms)
    }
}

/// The labels that `by` and `on` list, or those that `without` and `ignoring` leave.
#[derive(Clone, Debug)]
struct Grouping {
    keys: Vec<u64>,
    keeps_listed: bool,
}

impl Grouping {
    fn new(modifier: &LabelModifier) -> Self {
        Self {
            keys: modifier.labels().labels.iter().map(|it| key(it)).collect(),
            keeps_listed: modifier.is_include(),
        }
    }

    fn keeps(&self, key: u64) -> bool {
        self.keys.contains(&key) == self.keeps_listed && (self.keeps_listed || key != NAME_KEY)
    }

    /// The id of [`Self::labels`].
    fn id(&self, labels: &Labels) -> u64 {
        match (self.keys.is_empty(), self.keeps_listed) {
            (true, true) => 0,
            (true, false) => labels.id().wrapping_sub(labels.name_id()),
            (false, _) => labels.id_of(|key| self.keeps(key)),
        }
    }

    fn labels(&self, labels: &Labels) -> Labels {
        let mut labels = labels.clone();
        labels.retain(|key| self.keeps(key));
        labels
    }
}

pub(super) struct Context<'a> {
    pub(super) store: &'a Store,
    pub(super) selectors: &'a [Selector],
    pub(super) default_step_ms: i64,
    pub(super) work: &'a Work,
}

impl Context<'_> {
    pub(super) fn value(&self, node: &Node, at_ms: i64) -> Result<Value, String> {
        let value = match node {
            Node::Number(number) => Value::Scalar(*number),
            Node::String(string) => Value::String(string.clone()),
            Node::Instant(selector, offset_ms) => {
                Value::Vector(self.instant(*selector, at_ms - offset_ms, |(_, value)| value))
            }
            Node::Range(..) | Node::Subquery(..) => {
                let mut matrix = Vec::new();
                self.each_series(node, at_ms, &mut |labels, points| {
                    matrix.push((labels.clone(), points.to_vec()));
                })?;
                Value::Matrix(matrix)
            }
            Node::Negate(inner) => match self.value(inner, at_ms)? {
                Value::Vector(vector) => Value::Vector(map_values(vector, |value| -value)?),
                Value::Scalar(value) => Value::Scalar(-value),
                _ => return Err("expected a scalar or an instant vector".to_owned()),
            },
            Node::Call(function, arguments) => function.call(self, arguments, at_ms)?,
            Node::Relabel(it) => Value::Vector(it.1.apply(self.vector(&it.0, at_ms)?, self.work)?),
            Node::Aggregate(aggregation) => Value::Vector(aggregation.eval(self, at_ms)?),
            Node::Binary(binary) => binary.eval(self, at_ms)?,
        };
        if let Value::Vector(vector) = &value {
            self.work.add(vector.len());
        }
        self.work.spend(NODE_UNITS)?;
        Ok(value)
    }

    fn vector(&self, node: &Node, at_ms: i64) -> Result<Vector, String> {
        match self.value(node, at_ms)? {
            Value::Vector(vector) => Ok(vector),
            _ => Err("expected an instant vector".to_owned()),
        }
    }

    fn scalar(&self, node: &Node, at_ms: i64) -> Result<f64, String> {
        match self.value(node, at_ms)? {
            Value::Scalar(value) => Ok(value),
            _ => Err("expected a scalar".to_owned()),
        }
    }

    fn instant(&self, selector: usize, at_ms: i64, map: fn(Point) -> f64) -> Vector {
        self.store
            .instant(&self.selectors[selector], at_ms, map, self.work)
    }

    /// Visits the series of a range vector. Each has at least one point.
    fn each_series(
        &self,
        node: &Node,
        at_ms: i64,
        visit: &mut dyn FnMut(&Labels, &[Point]),
    ) -> Result<(), String> {
        match node {
            Node::Range(selector, window) => {
                let selector = &self.selectors[*selector];
                self.store
                    .range(selector, window.bounds(at_ms), self.work, visit);
                self.work.check()
            }
            Node::Subquery(inner, window, step_ms) => {
                let step_ms = step_ms.unwrap_or(self.default_step_ms);
                let (start_ms, end_ms) = window.bounds(at_ms);
                // Evaluation times are aligned to multiples of the step.
                let steps = start_ms.div_euclid(step_ms) + 1..=end_ms.div_euclid(step_ms);
                let times = steps.map(|it| it * step_ms);
                for (labels, points) in &over_time(times, self.work, |at| self.vector(inner, at))? {
                    visit(labels, points);
                }
                Ok(())
            }
            _ => Err("expected a range vector".to_owned()),
        }
    }
}

/// Joins the vectors at these times into series.
pub(super) fn over_time(
    times: impl Iterator<Item = i64>,
    work: &Work,
    vector_at: impl Fn(i64) -> Result<Vector, String>,
) -> Result<Matrix, String> {
    let mut rows = Index::default();
    let mut matrix = Matrix::new();
    for at_ms in times {
        let vector = vector_at(at_ms)?;
        work.spend(STEP_UNITS + vector.len())?;
        for (labels, value) in vector {
            let (row, is_new) = rows.insert(labels.id());
            matrix.extend(is_new.then(|| (labels, Vec::new())));
            matrix[row].1.push((at_ms, value));
        }
    }
    Ok(matrix)
}

pub(super) fn has_duplicates(vector: &Vector) -> bool {
    let mut seen = Index::default();
    vector.iter().any(|(labels, _)| !seen.insert(labels.id()).1)
}

fn unique(vector: Vector) -> Result<Vector, String> {
    if has_duplicates(&vector) {
        return Err("vector cannot contain metrics with the same labelset".to_owned());
    }
    Ok(vector)
}

/// Changes the values and drops the metric names.
fn map_values(mut vector: Vector, map: impl Fn(f64) -> f64) -> Result<Vector, String> {
    let first = vector.first().map(|(labels, _)| labels.name_id());
    let mut is_mixed = false;
    for (labels, value) in &mut vector {
        is_mixed |= Some(labels.name_id()) != first;
        labels.drop_name();
        *value = map(*value);
    }
    // Only series of different metrics can have become equal.
    if is_mixed { unique(vector) } else { Ok(vector) }
}

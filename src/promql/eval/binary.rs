//! `PromQL` binary operators and vector matching: `on`, `ignoring`, `group_left` and `group_right`.

use promql_parser::parser::{BinaryExpr, LabelModifier, VectorMatchCardinality};

use super::math::equal;
use super::{Context, Grouping, Node, Value, has_duplicates, map_values, unique};
use crate::promql::index::Index;
use crate::promql::labels::key;
use crate::promql::query::unsupported;
use crate::promql::{Labels, QueryError, Vector, Work};

#[derive(Clone, Copy, Debug)]
pub(in crate::promql) enum Operator {
    Arithmetic(fn(f64, f64) -> f64),
    Comparison(fn(f64, f64) -> bool),
    And,
    Or,
    Unless,
}

use Operator::{Arithmetic, Comparison};

pub(in crate::promql) const OPERATORS: &[(&str, Operator)] = &[
    ("+", Arithmetic(|a, b| a + b)),
    ("-", Arithmetic(|a, b| a - b)),
    ("*", Arithmetic(|a, b| a * b)),
    ("/", Arithmetic(|a, b| a / b)),
    ("%", Arithmetic(libm::fmod)),
    ("^", Arithmetic(libm::pow)),
    ("==", Comparison(equal)),
    ("!=", Comparison(|a, b| !equal(a, b))),
    ("<", Comparison(|a, b| a < b)),
    ("<=", Comparison(|a, b| a <= b)),
    (">", Comparison(|a, b| a > b)),
    (">=", Comparison(|a, b| a >= b)),
    ("and", Operator::And),
    ("or", Operator::Or),
    ("unless", Operator::Unless),
];

#[derive(Clone, Debug)]
pub(in crate::promql) struct Binary {
    pub(super) operator: Operator,
    pub(super) sides: [Node; 2],
    /// False for a comparison without `bool`, which filters.
    computes: bool,
    matching: Grouping,
    /// The labels that `group_left` or `group_right` copies.
    copied: Option<Vec<String>>,
    many_on_right: bool,
}

impl Binary {
    pub(in crate::promql) fn new(expr: &BinaryExpr, sides: [Node; 2]) -> Result<Self, QueryError> {
        let name = expr.op.to_string();
        let Some(&(_, operator)) = OPERATORS.iter().find(|it| it.0 == name) else {
            return unsupported(format!("operator `{name}`"));
        };
        let modifier = expr.modifier.clone().unwrap_or_default();
        if modifier
            .fill_values
            .lhs
            .or(modifier.fill_values.rhs)
            .is_some()
        {
            return unsupported("the `fill` modifier");
        }
        let all = LabelModifier::exclude(Vec::new());
        Ok(Self {
            operator,
            sides,
            computes: modifier.return_bool || matches!(operator, Arithmetic(_)),
            matching: Grouping::new(modifier.matching.as_ref().unwrap_or(&all)),
            copied: modifier.card.labels().map(|it| it.labels.clone()),
            many_on_right: matches!(modifier.card, VectorMatchCardinality::OneToMany(_)),
        })
    }

    /// The side whose values a comparison, `and` or `unless` lets through.
    pub(super) fn filtered(&self) -> Option<&Node> {
        match (self.operator, &self.sides) {
            _ if self.computes => None,
            (Operator::Or, _) => None,
            (_, [Node::Number(_), side] | [side, _]) => Some(side),
        }
    }

    pub(super) fn eval(&self, context: &Context<'_>, at_ms: i64) -> Result<Value, String> {
        let left = context.value(&self.sides[0], at_ms)?;
        let vector = match (left, context.value(&self.sides[1], at_ms)?) {
            (Value::Scalar(a), Value::Scalar(b)) => return Ok(Value::Scalar(self.apply(a, b))),
            (Value::Vector(a), Value::Scalar(b)) => self.each(a, |a| self.apply(a, b))?,
            (Value::Scalar(a), Value::Vector(b)) => self.each(b, |b| self.apply(a, b))?,
            (Value::Vector(a), Value::Vector(b)) => match self.operator {
                Operator::And => self.filter(a, &b, true),
                Operator::Unless => self.filter(a, &b, false),
                Operator::Or => {
                    let rest = self.filter(b, &a, false);
                    a.into_iter().chain(rest).collect()
                }
                _ if self.many_on_right => self.join(b, &a, context.work)?,
                _ => self.join(a, &b, context.work)?,
            },
            _ => return Err("expected scalars or instant vectors".to_owned()),
        };
        Ok(Value::Vector(vector))
    }

    /// A comparison gives one or zero.
    fn apply(&self, left: f64, right: f64) -> f64 {
        match self.operator {
            Arithmetic(function) => function(left, right),
            Comparison(holds) => holds(left, right).into(),
            Operator::And | Operator::Or | Operator::Unless => f64::NAN,
        }
    }

    fn each(&self, mut vector: Vector, apply: impl Fn(f64) -> f64) -> Result<Vector, String> {
        if self.computes {
            return map_values(vector, apply);
        }
        vector.retain(|(_, value)| apply(*value) != 0.0);
        Ok(vector)
    }

    /// Keeps the samples that have a match in `other`, or those that have none.
    fn filter(&self, mut vector: Vector, other: &Vector, matched: bool) -> Vector {
        if !vector.is_empty() {
            let ids: Index = other.iter().map(|it| self.matching.id(&it.0)).collect();
            vector.retain(|it| ids.get(self.matching.id(&it.0)).is_some() == matched);
        }
        vector
    }

    fn join(&self, many: Vector, one: &Vector, work: &Work) -> Result<Vector, String> {
        if many.is_empty() {
            return Ok(many);
        }
        let rows = self.index(one)?;
        let mut is_taken = vec![false; one.len()];
        let mut output = Vec::with_capacity(many.len());
        for (labels, own) in many {
            let Some(row) = rows.get(self.matching.id(&labels)) else {
                continue;
            };
            let other = one[row].1;
            let (left, right) = if self.many_on_right {
                (other, own)
            } else {
                (own, other)
            };
            let value = match self.apply(left, right) {
                value if self.computes => value,
                0.0 => continue,
                _ => left,
            };
            if self.copied.is_none() && std::mem::replace(&mut is_taken[row], true) {
                return Err("multiple matches for labels: many-to-one matching must be explicit (group_left/group_right)".to_owned());
            }
            let labels = self.result_labels(labels, &one[row].0);
            if self.copied.as_ref().is_some_and(|it| !it.is_empty()) {
                work.spend_on_labels(&labels)?;
            }
            output.push((labels, value));
        }
        if self.copied.is_none() {
            return unique(output);
        }
        if has_duplicates(&output) {
            return Err(
                "multiple matches for labels: grouping labels must ensure unique matches"
                    .to_owned(),
            );
        }
        Ok(output)
    }

    /// Indexes the side on which each match must be unique.
    fn index(&self, one: &Vector) -> Result<Index, String> {
        let mut rows = Index::default();
        for (labels, _) in one {
            if let (row, false) = rows.insert(self.matching.id(labels)) {
                let group = self.matching.labels(labels);
                let first = &one[row].0;
                let side = if self.many_on_right { "left" } else { "right" };
                return Err(format!(
                    "many-to-many matching not allowed: {first} and {labels} on the {side} side both match {group}"
                ));
            }
        }
        Ok(rows)
    }

    fn result_labels(&self, mut labels: Labels, other: &Labels) -> Labels {
        if self.computes {
            labels.drop_name();
        }
        let Some(copied) = &self.copied else {
            // Unlike matching, `ignoring` leaves the name in the result.
            let Grouping { keys, keeps_listed } = &self.matching;
            if *keeps_listed || !keys.is_empty() {
                labels.retain(|key| keys.contains(&key) == *keeps_listed);
            }
            return labels;
        };
        let differs = |key| labels.label_id(key) != other.label_id(key);
        if copied.iter().any(|name| differs(key(name))) {
            return labels.with(copied.iter().map(|it| (&**it, other.get(it).unwrap_or(""))));
        }
        labels
    }
}

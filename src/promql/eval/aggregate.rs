//! `PromQL` aggregation operators, such as `sum`, `topk` and `quantile`, with `by` and `without`.

use promql_parser::parser::{AggregateExpr, LabelModifier};

use super::{Context, Grouping, Node, math};
use crate::compact::Sort;
use crate::promql::index::Index;
use crate::promql::labels::{is_label_name, key};
use crate::promql::query::unsupported;
use crate::promql::{QueryError, Vector, Work};

#[derive(Clone, Copy, Debug)]
pub(in crate::promql) enum Kind {
    /// Reduces a group's values, given the scalar parameter.
    Fold(fn(&mut dyn Iterator<Item = f64>, f64) -> f64),
    /// `topk` if true, `bottomk` if false.
    Top(bool),
    CountValues,
}

use Kind::Fold;

pub(in crate::promql) const AGGREGATIONS: &[(&str, Kind)] = &[
    ("sum", Fold(|it, _| it.sum())),
    ("avg", Fold(|it, _| math::mean(it, false))),
    ("min", Fold(|it, _| it.fold(f64::NAN, f64::min))),
    ("max", Fold(|it, _| it.fold(f64::NAN, f64::max))),
    ("count", Fold(|it, _| it.count() as f64)),
    ("group", Fold(|_, _| 1.0)),
    ("stdvar", Fold(|it, _| math::variance(it, false))),
    (
        "stddev",
        Fold(|it, _| libm::sqrt(math::variance(it, false))),
    ),
    ("quantile", Fold(|it, q| math::quantile(q, it))),
    ("topk", Kind::Top(true)),
    ("bottomk", Kind::Top(false)),
    ("count_values", Kind::CountValues),
];

#[derive(Clone, Debug)]
pub(in crate::promql) struct Aggregation {
    kind: Kind,
    grouping: Grouping,
    parameter: Option<Node>,
    pub(super) input: Node,
    pub(super) is_maximum: bool,
}

impl Aggregation {
    pub(in crate::promql) fn new(
        expr: &AggregateExpr,
        parameter: Option<Node>,
        input: Node,
    ) -> Result<Self, QueryError> {
        let name = expr.op.to_string();
        let Some(&(_, kind)) = AGGREGATIONS.iter().find(|it| it.0 == name) else {
            return unsupported(format!("aggregation `{name}`"));
        };
        let all = LabelModifier::include(Vec::new());
        let mut grouping = Grouping::new(expr.modifier.as_ref().unwrap_or(&all));
        if let Some(Node::String(label)) = &parameter {
            if !is_label_name(label) {
                return Err(QueryError::Syntax(format!("invalid label name {label:?}")));
            }
            grouping
                .keys
                .extend(grouping.keeps_listed.then(|| key(label)));
        }
        Ok(Self {
            kind,
            grouping,
            parameter,
            input,
            is_maximum: name == "max",
        })
    }

    pub(super) fn orders(&self) -> bool {
        matches!(self.kind, Kind::Top(_))
    }

    pub(super) fn eval(&self, context: &Context<'_>, at_ms: i64) -> Result<Vector, String> {
        let mut input = context.vector(&self.input, at_ms)?;
        let mut parameter = 0.0;
        match &self.parameter {
            Some(Node::String(label)) => label_with_values(&mut input, label, context.work)?,
            Some(node) => parameter = context.scalar(node, at_ms)?,
            None => {}
        }
        if self.orders() && !(i64::MIN as f64..=i64::MAX as f64).contains(&parameter) {
            return Err(format!("scalar value {parameter} overflows int64"));
        }
        let (mut members, ends) = self.group(&input);
        let mut output = Vec::with_capacity(ends.len());
        let mut start = 0;
        for end in ends {
            let members = &mut members[std::mem::replace(&mut start, end)..end];
            let value = match self.kind {
                Fold(fold) => fold(&mut members.iter().map(|at| input[*at].1), parameter),
                Kind::CountValues => members.len() as f64,
                Kind::Top(descending) => {
                    members.stable_sort_by(|a, b| math::rank(input[*a].1, input[*b].1, descending));
                    let top = members.iter().take(parameter as usize);
                    output.extend(top.map(|at| input[*at].clone()));
                    continue;
                }
            };
            output.push((self.grouping.labels(&input[members[0]].0), value));
        }
        Ok(output)
    }

    /// A counting sort: the positions of the samples by group, and where each group ends.
    fn group(&self, input: &Vector) -> (Vec<usize>, Vec<usize>) {
        let mut groups = Index::default();
        let mut cursors = Vec::new();
        let group_of = input.iter().map(|(labels, _)| {
            let (group, is_new) = groups.insert(self.grouping.id(labels));
            cursors.extend(is_new.then_some(0));
            cursors[group] += 1;
            group
        });
        let group_of: Vec<_> = group_of.collect();
        let mut start = 0;
        for cursor in &mut cursors {
            start += std::mem::replace(cursor, start);
        }
        let mut members = vec![0; input.len()];
        for (at, group) in group_of.into_iter().enumerate() {
            members[cursors[group]] = at;
            cursors[group] += 1;
        }
        (members, cursors)
    }
}

fn label_with_values(vector: &mut Vector, label: &str, work: &Work) -> Result<(), String> {
    for (labels, value) in vector {
        let text = match *value {
            f64::INFINITY => "+Inf".to_owned(),
            f64::NEG_INFINITY => "-Inf".to_owned(),
            value => value.to_string(),
        };
        *labels = labels.with([(label, &*text)]);
        work.spend_on_labels(labels)?;
    }
    Ok(())
}

//! The supported `PromQL` functions, such as `rate` and `histogram_quantile`, and their evaluation.

use chrono::{DateTime, Datelike, Timelike, Utc};

use super::math::{self, Span, equal, seconds};
use super::{Context, Node, Value, map_values, unique};
use crate::compact::Sort;
use crate::promql::index::Index;
use crate::promql::labels::key;
use crate::promql::{Labels, Vector};

#[derive(Clone, Copy, Debug)]
pub(in crate::promql) enum Function {
    /// Maps each value.
    Map(fn(f64) -> f64),
    /// Maps each value with a scalar argument, which defaults to one.
    MapWith(fn(f64, f64) -> f64),
    /// Reduces each series of a range vector to at most one value.
    Reduce(fn(&Span<'_>) -> Option<f64>),
    /// Extracts a date field from each value as a Unix time, or from the evaluation time.
    Date(fn(DateTime<Utc>) -> u32),
    /// True for descending order.
    Sort(bool),
    Absent,
    Clamp,
    HistogramQuantile,
    Last,
    /// `label_replace` and `label_join`, which are lowered to `Node::Relabel`.
    Relabel,
    Scalar,
    Time,
    Timestamp,
    Vector,
}

use Function::{Date, Map, MapWith, Reduce};

pub(in crate::promql) const FUNCTIONS: &[(&str, Function)] = &[
    ("abs", Map(f64::abs)),
    ("ceil", Map(libm::ceil)),
    ("floor", Map(libm::floor)),
    ("sqrt", Map(libm::sqrt)),
    ("exp", Map(libm::exp)),
    ("ln", Map(libm::log)),
    ("log2", Map(libm::log2)),
    ("log10", Map(libm::log10)),
    ("sgn", Map(|it| if it == 0.0 { it } else { it.signum() })),
    ("round", MapWith(round)),
    ("clamp", Function::Clamp),
    ("clamp_min", MapWith(at_least)),
    ("clamp_max", MapWith(at_most)),
    ("rate", Reduce(math::rate)),
    ("irate", Reduce(math::last_rate)),
    ("increase", Reduce(|it| it.change(true).map(product))),
    ("delta", Reduce(|it| it.change(false).map(product))),
    (
        "idelta",
        Reduce(|it| it.points.last_chunk().map(|[a, b]| b.1 - a.1)),
    ),
    ("deriv", Reduce(|it| Some(it.line(it.points[0].0)?.0))),
    ("predict_linear", Reduce(predict)),
    ("changes", Reduce(|it| Some(it.count_steps(differ)))),
    ("resets", Reduce(|it| Some(it.count_steps(|a, b| b < a)))),
    ("sum_over_time", Reduce(|it| Some(math::sum(it.values())))),
    (
        "avg_over_time",
        Reduce(|it| Some(math::mean(it.values(), true))),
    ),
    ("min_over_time", Reduce(|it| it.values().reduce(f64::min))),
    ("max_over_time", Reduce(|it| it.values().reduce(f64::max))),
    ("count_over_time", Reduce(|it| Some(it.points.len() as f64))),
    ("present_over_time", Reduce(|_| Some(1.0))),
    ("last_over_time", Function::Last),
    (
        "stdvar_over_time",
        Reduce(|it| Some(math::variance(it.values(), true))),
    ),
    (
        "stddev_over_time",
        Reduce(|it| Some(libm::sqrt(math::variance(it.values(), true)))),
    ),
    (
        "quantile_over_time",
        Reduce(|it| Some(math::quantile(it.parameter, it.values()))),
    ),
    ("absent", Function::Absent),
    ("absent_over_time", Function::Absent),
    ("histogram_quantile", Function::HistogramQuantile),
    ("label_replace", Function::Relabel),
    ("label_join", Function::Relabel),
    ("sort", Function::Sort(false)),
    ("sort_desc", Function::Sort(true)),
    ("scalar", Function::Scalar),
    ("vector", Function::Vector),
    ("time", Function::Time),
    ("timestamp", Function::Timestamp),
    ("minute", Date(|it| it.minute())),
    ("hour", Date(|it| it.hour())),
    (
        "day_of_week",
        Date(|it| it.weekday().num_days_from_sunday()),
    ),
    ("day_of_month", Date(|it| it.day())),
    ("day_of_year", Date(|it| it.ordinal())),
    ("days_in_month", Date(|it| it.num_days_in_month().into())),
    ("month", Date(|it| it.month())),
    ("year", Date(|it| it.year().max(0) as u32)),
];

/// The functions that compare the samples of a range, and so need at least two.
pub(in crate::promql) const COMPARING: [&str; 9] = [
    "rate",
    "irate",
    "increase",
    "delta",
    "idelta",
    "deriv",
    "predict_linear",
    "changes",
    "resets",
];

impl Function {
    pub(in crate::promql) fn named(name: &str) -> Option<Self> {
        FUNCTIONS.iter().find(|it| it.0 == name).map(|it| it.1)
    }

    /// The parser has checked the number and types of the arguments.
    pub(super) fn call(
        self,
        context: &Context<'_>,
        arguments: &[Node],
        at_ms: i64,
    ) -> Result<Value, String> {
        let vector = |at: usize| context.vector(&arguments[at], at_ms);
        let scalar = |at: usize| {
            arguments
                .get(at)
                .map_or(Ok(1.0), |it| context.scalar(it, at_ms))
        };
        let single = |value| vec![(Labels::new([]), value)];
        let result = match (self, arguments) {
            (Self::Time, _) => return Ok(Value::Scalar(seconds(at_ms))),
            (Self::Scalar, _) => {
                let vector = vector(0)?;
                return Ok(Value::Scalar(if let [(_, it)] = vector[..] {
                    it
                } else {
                    f64::NAN
                }));
            }
            (Self::Vector, _) => single(scalar(0)?),
            (Map(map), _) => map_values(vector(0)?, map)?,
            (MapWith(map), _) => {
                let parameter = scalar(1)?;
                map_values(vector(0)?, |value| map(value, parameter))?
            }
            (Self::Clamp, _) => match (vector(0)?, scalar(1)?, scalar(2)?) {
                (_, min, max) if max < min => Vec::new(),
                (vector, min, max) => map_values(vector, |it| at_least(at_most(it, max), min))?,
            },
            (Reduce(function), _) => {
                map_values(reduce(context, arguments, at_ms, function)?, |it| it)?
            }
            (Self::Last, _) => reduce(context, arguments, at_ms, |it| it.values().last())?,
            (Date(field), []) => single(date(field, seconds(at_ms))),
            (Date(field), _) => map_values(vector(0)?, |value| date(field, value))?,
            (Self::Timestamp, [Node::Instant(selector, offset_ms)]) => {
                let times = context.instant(*selector, at_ms - offset_ms, |it| seconds(it.0));
                map_values(times, |it| it)?
            }
            (Self::Timestamp, _) => map_values(vector(0)?, |_| seconds(at_ms))?,
            (Self::Sort(descending), _) => {
                let mut vector = vector(0)?;
                vector.stable_sort_by(|a, b| math::rank(a.1, b.1, descending));
                vector
            }
            (Self::Absent, _) => absent(context, &arguments[0], at_ms)?,
            (Self::HistogramQuantile, _) => histogram_quantile(scalar(0)?, vector(1)?)?,
            (Self::Relabel, _) => unreachable!("lowered to a node of its own"),
        };
        Ok(Value::Vector(result))
    }
}

fn round(value: f64, multiple: f64) -> f64 {
    let scale = 1.0 / multiple;
    libm::floor(value * scale + 0.5) / scale
}

fn at_least(value: f64, min: f64) -> f64 {
    if value < min || min.is_nan() {
        min
    } else {
        value
    }
}

fn at_most(value: f64, max: f64) -> f64 {
    -at_least(-value, -max)
}

fn product((a, b): (f64, f64)) -> f64 {
    a * b
}

fn differ(a: f64, b: f64) -> bool {
    !(equal(a, b) || a.is_nan() && b.is_nan())
}

fn predict(span: &Span<'_>) -> Option<f64> {
    let (slope, now) = span.line(span.at_ms)?;
    Some(slope * span.parameter + now)
}

fn date(field: fn(DateTime<Utc>) -> u32, seconds: f64) -> f64 {
    let time = DateTime::from_timestamp(seconds as i64, 0).filter(|_| !seconds.is_nan());
    time.map_or(f64::NAN, |time| field(time).into())
}

/// The arguments are a range vector and at most one scalar, in either order.
fn reduce(
    context: &Context<'_>,
    arguments: &[Node],
    at_ms: i64,
    function: fn(&Span<'_>) -> Option<f64>,
) -> Result<Vector, String> {
    let mut range = None;
    let mut parameter = 0.0;
    for node in arguments {
        match node {
            Node::Range(_, window) | Node::Subquery(_, window, _) => range = Some((node, window)),
            _ => parameter = context.scalar(node, at_ms)?,
        }
    }
    let (node, window) = range.ok_or("expected a range vector")?;
    let (start_ms, end_ms) = window.bounds(at_ms);
    let mut vector = Vec::new();
    context.each_series(node, at_ms, &mut |labels, points| {
        let span = Span {
            points,
            start_ms,
            end_ms,
            at_ms,
            parameter,
        };
        vector.extend(function(&span).map(|value| (labels.clone(), value)));
    })?;
    Ok(vector)
}

fn absent(context: &Context<'_>, node: &Node, at_ms: i64) -> Result<Vector, String> {
    let mut is_absent = true;
    if matches!(node, Node::Range(..) | Node::Subquery(..)) {
        context.each_series(node, at_ms, &mut |_, _| is_absent = false)?;
    } else {
        is_absent = context.vector(node, at_ms)?.is_empty();
    }
    if !is_absent {
        return Ok(Vec::new());
    }
    let labels = match node {
        Node::Instant(at, _) | Node::Range(at, _) => context.selectors[*at].fixed_labels(),
        _ => Labels::new([]),
    };
    context.work.spend_on_labels(&labels)?;
    Ok(vec![(labels, 1.0)])
}

fn histogram_quantile(q: f64, vector: Vector) -> Result<Vector, String> {
    let mut rows = Index::default();
    let mut histograms = Vec::new();
    for (mut labels, count) in vector {
        let Some(Ok(bound)) = labels.get("le").map(str::parse) else {
            continue;
        };
        labels.retain(|it| it != const { key("le") });
        let (row, is_new) = rows.insert(labels.id());
        labels.drop_name();
        histograms.extend(is_new.then(|| (labels, Vec::new())));
        histograms[row].1.push((bound, count));
    }
    let quantile = |(labels, buckets)| (labels, math::bucket_quantile(q, buckets));
    unique(histograms.into_iter().map(quantile).collect())
}

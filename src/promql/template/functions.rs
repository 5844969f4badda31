//! The functions available in Prometheus alert templates, such as `humanize`, `printf` and `eq`.

use std::cmp::Ordering;

use regex::Regex;

use super::Value::{self, Bool, Float, Integer, Map, Text};
use super::{TEXT_BYTES_MAX, format};
use crate::promql::pattern;

/// Returns `None` for arguments of the wrong number or type.
pub(super) type Function = fn(&[Value]) -> Option<Value>;

pub(super) fn named(name: &str) -> Option<Function> {
    Some(match name {
        "humanize" => |it| of_number(it, format::humanize),
        "humanize1024" => |it| of_number(it, format::humanize_1024),
        "humanizeDuration" => |it| of_number(it, format::humanize_duration),
        "humanizePercentage" => |it| of_number(it, |it| format::short(it * 100.0, "%")),
        "toUpper" => |it| of_text(it, str::to_uppercase),
        "toLower" => |it| of_text(it, str::to_lowercase),
        "title" => |it| of_text(it, title),
        "stripPort" => |it| of_text(it, strip_port),
        "printf" => |it| match it {
            [Text(layout), arguments @ ..] => format::printf(layout, arguments).map(Text),
            _ => None,
        },
        "index" => |it| match it {
            [Map(labels), Text(name)] => Some(Text(labels.get(name).unwrap_or("").to_owned())),
            _ => None,
        },
        "match" => |it| match it {
            [Text(pattern), Text(text)] => Some(Bool(Regex::new(pattern).ok()?.is_match(text))),
            _ => None,
        },
        "reReplaceAll" => replace_all,
        "not" => |it| (it.len() == 1).then(|| Bool(!it[0].is_true())),
        "and" => |it| it.iter().find(|it| !it.is_true()).or(it.last()).cloned(),
        "or" => |it| it.iter().find(|it| it.is_true()).or(it.last()).cloned(),
        "eq" => |it| {
            let (first, others) = it.split_first().filter(|_| it.len() > 1)?;
            let equal = |any, other| Some(any || order(first, other)?.is_eq());
            others.iter().try_fold(false, equal).map(Bool)
        },
        "ne" => |it| compare(it, Ordering::is_ne),
        "lt" => |it| compare(it, Ordering::is_lt),
        "le" => |it| compare(it, Ordering::is_le),
        "gt" => |it| compare(it, Ordering::is_gt),
        "ge" => |it| compare(it, Ordering::is_ge),
        _ => return None,
    })
}

fn of_number(arguments: &[Value], function: fn(f64) -> String) -> Option<Value> {
    Some(Text(function(match arguments {
        [Float(number)] => *number,
        [Integer(number)] => *number as f64,
        [Text(text)] => text.parse().ok()?,
        _ => return None,
    })))
}

fn of_text(arguments: &[Value], function: fn(&str) -> String) -> Option<Value> {
    match arguments {
        [Text(text)] => Some(Text(function(text))),
        _ => None,
    }
}

fn title(text: &str) -> String {
    let upper = |found: &regex::Captures<'_>| found[0].to_uppercase();
    pattern!(r"\b\w").replace_all(text, upper).into_owned()
}

fn strip_port(text: &str) -> String {
    let address = pattern!(r"^(?:\[([^\[\]]*)\]|([^:\[\]]*)):[^:\[\]]*$");
    address.replace(text, "$1$2").into_owned()
}

fn replace_all(arguments: &[Value]) -> Option<Value> {
    let [Text(pattern), Text(replacement), Text(text)] = arguments else {
        return None;
    };
    // Bounds the result before it is built.
    if (text.len() + 1) * replacement.len() > 64 * TEXT_BYTES_MAX {
        return None;
    }
    let result = Regex::new(pattern).ok()?.replace_all(text, replacement);
    (result.len() <= TEXT_BYTES_MAX).then(|| Text(result.into_owned()))
}

/// As in Go, a float cannot be compared with an integer, and NaN is greater than everything.
fn order(a: &Value, b: &Value) -> Option<Ordering> {
    match (a, b) {
        (Text(a), Text(b)) => Some(a.cmp(b)),
        (Integer(a), Integer(b)) => Some(a.cmp(b)),
        (Bool(a), Bool(b)) => Some(a.cmp(b)),
        (Float(a), Float(b)) => Some(a.partial_cmp(b).unwrap_or(Ordering::Greater)),
        _ => None,
    }
}

fn compare(arguments: &[Value], holds: fn(Ordering) -> bool) -> Option<Value> {
    let [a, b] = arguments else { return None };
    order(a, b).map(holds).map(Bool)
}

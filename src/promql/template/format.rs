//! Number formatting for Prometheus alert templates: Go's `printf` verbs and the `humanize` family.

use super::{TEXT_BYTES_MAX, Value};
use crate::promql::pattern;

fn non_finite(number: f64) -> Option<String> {
    let text = match number {
        f64::INFINITY => "+Inf",
        f64::NEG_INFINITY => "-Inf",
        _ if number.is_nan() => "NaN",
        _ => return None,
    };
    Some(text.to_owned())
}

/// The mantissa and exponent of a finite number, with `decimals` or as many as identify it.
fn scientific(number: f64, decimals: Option<usize>) -> (String, i32) {
    let text = decimals.map_or_else(|| format!("{number:e}"), |it| format!("{number:.it$e}"));
    let (mantissa, exponent) = text.split_once('e').unwrap_or((&text, "0"));
    (mantissa.to_owned(), exponent.parse().unwrap_or(0))
}

/// `%g`, with that many significant digits or as many as identify the number.
pub(super) fn general(number: f64, digits: Option<usize>) -> String {
    if let Some(text) = non_finite(number) {
        return text;
    }
    let trim = |text: &str| match text.contains('.').then(|| text.trim_end_matches('0')) {
        Some(trimmed) => trimmed.trim_end_matches('.').to_owned(),
        None => text.to_owned(),
    };
    let digits = digits.map(|digits| digits.max(1));
    let (mantissa, exponent) = scientific(number, digits.map(|digits| digits - 1));
    match digits {
        _ if !(-4..digits.unwrap_or(6) as i32).contains(&exponent) => {
            format!("{}e{exponent:+03}", trim(&mantissa))
        }
        Some(digits) => trim(&format!(
            "{number:.*}",
            (digits as i32 - 1 - exponent) as usize
        )),
        None => number.to_string(),
    }
}

/// Four significant digits and a unit.
pub(super) fn short(number: f64, unit: &str) -> String {
    general(number, Some(4)) + unit
}

/// Divides by `base` until the number is below it, and appends the prefix reached.
fn scale_down(mut number: f64, base: f64, suffix: &str) -> String {
    let mut unit = String::new();
    for prefix in "kMGTPEZY".chars() {
        if number.is_finite() && number.abs() >= base {
            number /= base;
            unit = format!("{prefix}{suffix}");
        }
    }
    short(number, &unit)
}

/// Multiplies by 1000 until the number is at least one, and appends the prefix reached.
fn scale_up(mut number: f64) -> String {
    let mut unit = String::new();
    for prefix in "munpfazy".chars() {
        if number != 0.0 && number.abs() < 1.0 {
            number *= 1000.0;
            unit = prefix.to_string();
        }
    }
    short(number, &unit)
}

pub(super) fn humanize(number: f64) -> String {
    if number.abs() < 1.0 {
        scale_up(number)
    } else {
        scale_down(number, 1000.0, "")
    }
}

pub(super) fn humanize_1024(number: f64) -> String {
    scale_down(number, 1024.0, "i")
}

pub(super) fn humanize_duration(seconds: f64) -> String {
    if let Some(text) = non_finite(seconds) {
        return text;
    }
    let sign = if seconds < 0.0 { "-" } else { "" };
    let whole = seconds.abs() as u64;
    match (
        whole / 86_400,
        whole / 3_600 % 24,
        whole / 60 % 60,
        whole % 60,
    ) {
        (0, 0, 0, _) => scale_up(seconds) + "s",
        (0, 0, minutes, rest) => format!("{sign}{minutes}m {rest}s"),
        (0, hours, minutes, rest) => format!("{sign}{hours}h {minutes}m {rest}s"),
        (days, hours, minutes, rest) => format!("{sign}{days}d {hours}h {minutes}m {rest}s"),
    }
}

/// Go's `printf`. `None` if the verbs do not match the arguments.
pub(super) fn printf(layout: &str, arguments: &[Value]) -> Option<String> {
    let mut output = String::new();
    let mut arguments = arguments.iter();
    let parts = pattern!(r"[^%]+|%%|%([-+0 ]*)([0-9]{0,3})(\.[0-9]{0,3})?(.?)");
    for part in parts.captures_iter(layout) {
        let Some(flags) = part.get(1).map(|it| it.as_str()) else {
            output.push_str(if &part[0] == "%%" { "%" } else { &part[0] });
            continue;
        };
        let precision = part.get(3).map(|it| it.as_str()[1..].parse().unwrap_or(0));
        let argument = arguments.next()?;
        let mut text = convert(&part[4], precision, argument)?;
        let is_number = matches!(argument, Value::Float(_) | Value::Integer(_));
        if is_number && !text.starts_with(['+', '-']) {
            let sign = ["+", " "].into_iter().find(|it| flags.contains(it));
            text.insert_str(0, sign.unwrap_or(""));
        }
        let gap = part[2].parse().unwrap_or(0_usize);
        let gap = gap.saturating_sub(text.chars().count());
        let (at, fill) = match (flags.contains('-'), flags.contains('0')) {
            (true, _) => (text.len(), " "),
            (_, true) => (
                usize::from(is_number && text.starts_with(['+', '-', ' '])),
                "0",
            ),
            _ => (0, " "),
        };
        text.insert_str(at, &fill.repeat(gap));
        output.push_str(&text);
        if output.len() > TEXT_BYTES_MAX {
            return None;
        }
    }
    arguments.next().is_none().then_some(output)
}

fn convert(verb: &str, precision: Option<usize>, argument: &Value) -> Option<String> {
    Some(match (verb, argument) {
        ("g" | "v", Value::Float(number)) => general(*number, precision),
        ("f" | "e", Value::Float(number)) if !number.is_finite() => non_finite(*number)?,
        ("f", Value::Float(number)) => format!("{number:.*}", precision.unwrap_or(6)),
        ("e", Value::Float(number)) => {
            let (mantissa, exponent) = scientific(*number, precision.or(Some(6)));
            format!("{mantissa}e{exponent:+03}")
        }
        ("s" | "v", Value::Text(text)) => {
            text.chars().take(precision.unwrap_or(usize::MAX)).collect()
        }
        ("q", Value::Text(text)) => format!("{text:?}"),
        ("v", _) | ("d", Value::Integer(_)) | ("s", Value::Map(_)) => argument.to_string(),
        _ => return None,
    })
}

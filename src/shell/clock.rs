//! Parses and formats durations and times for the simulated shell's tools, and implements `date`.
//! The clock is simulated, and in UTC.

use std::fmt::Write;
use std::time::UNIX_EPOCH;

use chrono::DateTime;

use super::machine::{Stop, unsupported};
use super::options::Options;
use crate::sim::Simulation;
use crate::sim::time::SimSpan;

const DAY_MS: i64 = 86_400_000;
/// A hundred years.
const SECONDS_MAX: f64 = 3.2e9;

/// Seconds, or a duration with units, such as `1h30m` or `5 minutes`.
pub(super) fn duration(text: &str) -> Result<SimSpan, String> {
    let with_units = || humantime::parse_duration(&text.replace(' ', "")).ok();
    let seconds = text
        .parse()
        .ok()
        .or_else(|| Some(with_units()?.as_secs_f64()));
    let seconds = seconds.filter(|it| (0.0..SECONDS_MAX).contains(it));
    let seconds = seconds.ok_or_else(|| format!("invalid duration `{text}`"))?;
    Ok(SimSpan::from_millis((seconds * 1e3).round() as u64))
}

/// Parses a time such as `10 min ago`, `-1h`, `5m`, `today` or `12:30` to Unix milliseconds.
pub(super) fn instant(text: &str, simulation: &Simulation) -> Result<i64, Stop> {
    super::expand::check_set(&[text])?;
    let now = simulation.epoch_ms(simulation.now());
    let today = now - now % DAY_MS;
    let relative = text.trim_end_matches(" ago").trim_start_matches('-');
    let found = match text {
        "now" => Some(now),
        "today" => Some(today),
        "yesterday" => Some(today - DAY_MS),
        _ if text.starts_with('@') => text[1..].parse().ok().map(|it: u32| i64::from(it) * 1000),
        _ if text.find(':') == Some(2) => absolute(&format(today, &format!("%F {text}"))),
        _ if text.starts_with('+') => None,
        _ => absolute(text).or_else(|| Some(now - duration(relative).ok()?.as_millis() as i64)),
    };
    found.ok_or_else(|| {
        let now = format(now, "%F %T");
        unsupported(format!(
            "invalid time `{text}`\nwrite `5 minutes ago` or `{now}`"
        ))
    })
}

/// Parses a date with an optional time of day to Unix milliseconds.
pub(super) fn absolute(text: &str) -> Option<i64> {
    let text = text.trim_end_matches(" UTC").replace(',', ".");
    let rest = "0000-00-00 00:00:00".get(text.len()..).unwrap_or_default();
    let time = humantime::parse_rfc3339_weak(&format!("{text}{rest}")).ok()?;
    Some(time.duration_since(UNIX_EPOCH).ok()?.as_millis() as i64)
}

/// Formats as `strftime` does; empty for an invalid pattern.
pub(super) fn format(epoch_ms: i64, pattern: &str) -> String {
    let time = DateTime::from_timestamp_millis(epoch_ms).unwrap_or_default();
    let mut text = String::new();
    match write!(text, "{}", time.format(pattern)) {
        Ok(()) => text,
        Err(_) => String::new(),
    }
}

/// A duration in its largest two units, such as `3m20s`.
pub(super) fn age(span: SimSpan) -> String {
    match span.as_millis() / 1000 {
        seconds @ ..120 => format!("{seconds}s"),
        seconds @ ..3600 => format!("{}m{}s", seconds / 60, seconds % 60),
        seconds => format!("{}h{}m", seconds / 3600, seconds % 3600 / 60),
    }
}

pub(super) fn date(words: &[String], simulation: &Simulation) -> Result<String, Stop> {
    let options = Options::parse(words, "u,utc d,date=")?;
    let at = instant(options.value("d").unwrap_or("now"), simulation)?;
    let pattern = match &options.operands[..] {
        [] => "%a %b %e %T UTC %Y",
        [pattern] if pattern.starts_with('+') => &pattern[1..],
        _ => return Err("usage: date [-u] [-d TIME] [+FORMAT]".into()),
    };
    match format(at, &pattern.replace("%3N", "%3f").replace("%N", "%9f")) {
        text if text.is_empty() => Err(unsupported(format!(
            "date: the format `{pattern}` is not supported"
        ))),
        text => Ok(text + "\n"),
    }
}

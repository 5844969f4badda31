//! Formats the observed value of an expectation: times, units, metric descriptions and subjects.

use crate::insight::observation::metrics::Metric;
use crate::insight::observation::metrics::subject::Subject;
use crate::kafka::metric_name::MetricUnit;
use crate::sim::config::Config;
use crate::sim::time::SimTime;
use crate::text::number::count;
use crate::text::strings::escaped;

use super::metric::number;

/// `30 s` or `7.598 s`.
pub(super) fn time(at: SimTime) -> String {
    let seconds = format!("{:.3}", at.as_seconds());
    format!("{} s", seconds.trim_end_matches('0').trim_end_matches('.'))
}

/// `2,869 records` or `0.5 ms`.
pub(crate) fn quantity(value: f64, unit: MetricUnit) -> String {
    with_unit(&number(value), unit)
}

/// Groups the thousands of a decimal number, and appends the unit.
pub(super) fn with_unit(digits: &str, unit: MetricUnit) -> String {
    let (whole, fraction) = digits.split_at(digits.find('.').unwrap_or(digits.len()));
    let whole = whole.parse().map_or_else(|_| whole.to_owned(), count);
    let symbol = match unit {
        MetricUnit::Records if digits == "1" => "record",
        MetricUnit::PerSecond => "per second",
        _ => unit.symbol(),
    };
    format!("{whole}{fraction} {symbol}").trim_end().to_owned()
}

/// The first clause of a metric's description, or its name if that only explains a value.
pub(super) fn meaning(metric: Metric) -> String {
    let definition = metric.definition();
    let text = definition.description.trim_end_matches('.');
    let end = ["; ", " ("].iter().filter_map(|it| text.find(it)).min();
    let text = &text[..end.unwrap_or(text.len())];
    match text.as_bytes() {
        [b'0'..=b'9' | b'-', b' ' | b'1', ..] => definition.name.to_owned(),
        [first @ b'A'..=b'Z', b'a'..=b'z' | b' ', ..] => {
            format!("{}{}", char::from(first.to_ascii_lowercase()), &text[1..])
        }
        _ => text.to_owned(),
    }
}

/// `producer inline` or `topic orders, partition 3`.
pub(super) fn subject(subject: Subject, config: &Config) -> String {
    let labels = subject.labels(config).into_iter();
    let labels: Vec<_> = labels
        .filter(|(label, _)| *label != "client_id")
        .map(|(label, value)| format!("{} {}", label.replace('_', " "), escaped(&value)))
        .collect();
    match subject {
        Subject::Ledger => "all producers".to_owned(),
        Subject::Controller(_) => "controller".to_owned(),
        _ => labels.join(", "),
    }
}

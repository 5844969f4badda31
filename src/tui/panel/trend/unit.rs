//! The scales and value labels of the dashboard's metrics, for each metric unit.

use crate::kafka::metric_name::MetricUnit;
use crate::text::number;
use crate::tui::widget::scale::{bytes_top, nice_top};

pub(in crate::tui::panel) fn label(unit: MetricUnit) -> fn(f64) -> String {
    match unit {
        MetricUnit::Bytes => number::bytes_f64,
        MetricUnit::BytesPerSecond => number::byte_rate,
        MetricUnit::Seconds => |value| millis(value * 1e3),
        MetricUnit::Milliseconds => millis,
        MetricUnit::Microseconds => |value| millis(value / 1e3),
        MetricUnit::Nanoseconds => |value| millis(value / 1e6),
        MetricUnit::Records
        | MetricUnit::RecordsPerSecond
        | MetricUnit::Count
        | MetricUnit::PerSecond
        | MetricUnit::Ratio => plain,
    }
}

/// The top of an axis that reaches `peak`. Its half still has a label other than 0.
pub(in crate::tui::panel) fn top(unit: MetricUnit, peak: f64) -> f64 {
    match unit {
        MetricUnit::Bytes | MetricUnit::BytesPerSecond => bytes_top(peak),
        MetricUnit::Records | MetricUnit::Count => (nice_top(peak) / 2.0).ceil() * 2.0,
        MetricUnit::Microseconds => nice_top(peak).max(2.0),
        MetricUnit::Nanoseconds => nice_top(peak).max(2e3),
        _ => nice_top(peak).max(0.002),
    }
}

/// Up to three decimals, without trailing zeros.
fn plain(value: f64) -> String {
    let decimals = match value {
        ..0.0 => return format!("-{}", plain(-value)),
        0.0..1.0 => 3,
        1.0..10.0 => 2,
        10.0..100.0 => 1,
        _ => return number::short(value),
    };
    let text = format!("{:.decimals$}", value.abs());
    text.trim_end_matches('0').trim_end_matches('.').to_owned()
}

fn millis(value: f64) -> String {
    if value < 1e3 {
        format!("{} ms", plain(value))
    } else {
        format!("{} s", plain(value / 1e3))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_labels_of_an_axis_differ_at_any_magnitude() {
        use MetricUnit::{Bytes, Count, Microseconds, Milliseconds, Nanoseconds, Ratio, Seconds};
        for unit in [
            Bytes,
            Count,
            Microseconds,
            Milliseconds,
            Nanoseconds,
            Ratio,
            Seconds,
        ] {
            for peak in [0.0, 1e-9, 0.004, 1.0, 25.0, 1e4, 1e12] {
                let top = top(unit, peak);
                let [low, middle, high] = [0.0, top / 2.0, top].map(label(unit));
                assert!(
                    peak <= top && low != middle && middle != high,
                    "{unit:?} {peak}"
                );
            }
        }
    }
}

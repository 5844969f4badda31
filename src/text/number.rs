//! Formats byte sizes, counts, rates and times for the dashboard and reports.

use crate::sim::time::{SimSpan, SimTime};

const KIB: f64 = 1024.0;
/// What precedes a [`rough`] count.
pub(crate) const ABOUT: &str = "about ";

/// A count rounded by at most 1%: 55,797 is 56,000, and 2,138,220 is 2,140,000.
pub(crate) fn rough(count: u64) -> u64 {
    let unit = 10_u64.pow((count / 50).max(1).ilog10());
    count.saturating_add(unit / 2) / unit * unit
}

/// Bytes with a binary unit, in at most eight cells: `512 B`, `16.0 KiB`, `31.9 MiB`, `176 KiB`.
pub fn bytes(count: u64) -> String {
    bytes_f64(count as f64)
}

/// A setting's size, without a decimal of zero: `8 MiB`, `1.5 GiB`.
pub(crate) fn size(count: u64) -> String {
    bytes(count).replace(".0 ", " ")
}

/// Like [`bytes`], for computed values.
pub fn bytes_f64(count: f64) -> String {
    let units = ["B", "KiB", "MiB", "GiB", "TiB"];
    let mut value = count.max(0.0);
    let mut unit = 0;
    while value >= 999.5 && unit + 1 < units.len() {
        value /= KIB;
        unit += 1;
    }
    let digits = usize::from(unit > 0 && value < 99.95);
    format!("{value:.digits$} {}", units[unit])
}

/// Bytes per second: `5.9 MiB/s`.
pub(crate) fn byte_rate(per_second: f64) -> String {
    format!("{}/s", bytes_f64(per_second))
}

/// A count with thousands separators: `30,720`.
pub fn count(value: u64) -> String {
    let digits = value.to_string();
    let mut out = String::with_capacity(digits.len() + digits.len() / 3);
    for (place, digit) in digits.chars().enumerate() {
        if place > 0 && (digits.len() - place).is_multiple_of(3) {
            out.push(',');
        }
        out.push(digit);
    }
    out
}

/// The form of a word or suffix that goes with `count`: `one` for 1, and otherwise `several`.
pub(crate) fn plural<'a, N: PartialEq + From<u8> + Copy>(
    count: N,
    one: &'a str,
    several: &'a str,
) -> &'a str {
    if count == N::from(1) { one } else { several }
}

/// [`count`] for a value that may be negative, rounded: `-30,720`.
pub(crate) fn signed_count(value: f64) -> String {
    let sign = if value.round() < 0.0 { "-" } else { "" };
    format!("{sign}{}", count(value.round().abs() as u64))
}

/// A count in at most six cells: `9,999`, `123.4k`, `12.3M`.
pub(crate) fn short(value: f64) -> String {
    let value = value.max(0.0);
    if value < 9_999.5 {
        count(value.round() as u64)
    } else if value < 999_950.0 {
        format!("{:.1}k", value / 1e3)
    } else if value < 999_950_000.0 {
        format!("{:.1}M", value / 1e6)
    } else {
        format!("{:.1}G", value / 1e9)
    }
}

/// Records per second: `6,000/s`.
pub fn rate(per_second: f64) -> String {
    if per_second < 1_000_000.0 {
        format!("{}/s", count(per_second.max(0.0).round() as u64))
    } else {
        format!("{}/s", short(per_second))
    }
}

/// A dimensionless value: `0.40`.
pub fn ratio(value: f64) -> String {
    // Rounding noise must not read as a negative share.
    format!("{:.2}", if value.abs() < 0.005 { 0.0 } else { value })
}

/// A fraction of 1 as a percentage: `40.2%`.
pub fn percent(share: f64) -> String {
    let digits = if share.abs() < 0.001 && share != 0.0 {
        2
    } else {
        1
    };
    format!("{:.digits$}%", share * 100.0)
}

/// A length of time with a fitting unit: `850 ms`, `61.2 s`, `12 min 05 s`, `2 h 05 min`.
pub fn span(span: SimSpan) -> String {
    let nanos = span.as_nanos();
    if nanos < 1_000_000 {
        format!("{} us", nanos / 1_000)
    } else if nanos < 1_000_000_000 {
        format!("{} ms", span.as_millis())
    } else if nanos < 200_000_000_000 {
        format!("{:.1} s", span.as_seconds())
    } else {
        let seconds = span.as_millis() / 1000;
        if seconds < 7_200 {
            format!("{} min {:02} s", seconds / 60, seconds % 60)
        } else {
            format!("{} h {:02} min", seconds / 3600, seconds / 60 % 60)
        }
    }
}

/// [`span`] of a latency in seconds.
pub(crate) fn latency(seconds: f64) -> String {
    span(SimSpan::from_micros((seconds * 1e6) as u64))
}

/// `1,500 records/s`, for a sentence.
pub(crate) fn records_per_second(rate: f64) -> String {
    match rate {
        1.0 => "1 record/s".to_owned(),
        _ if rate < 10.0 => format!("{} records/s", (rate * 100.0).round() / 100.0),
        _ => format!("{} records/s", signed_count(rate)),
    }
}

/// An estimate or a timeout, rounded and never in minutes: `5 ms`, `3.2 s`, `300 s`.
pub(crate) fn seconds(seconds: f64) -> String {
    if seconds >= 10.0 {
        format!("{seconds:.0} s")
    } else if seconds >= 1.0 {
        format!("{seconds:.1} s")
    } else {
        format!("{:.0} ms", seconds * 1e3)
    }
}

/// A share as a percentage that is `0%` or `100%` only if it is exactly that.
pub(crate) fn share(share: f64) -> String {
    match share {
        ..=0.0 => "0%".to_owned(),
        ..0.001 => "<0.1%".to_owned(),
        ..1.0 => percent(share.min(0.999)),
        _ => "100%".to_owned(),
    }
}

/// A rate without its unit, with decimals if it is low: `2,710`, `7.5`, `0.02`.
pub(crate) fn per_second(rate: f64) -> String {
    match rate {
        0.005..0.995 => format!("{rate:.2}"),
        0.995..9.95 => format!("{rate:.1}"),
        _ => signed_count(rate),
    }
}

/// An estimate of a time that can be far ahead: `170 s`, `25 min`, `7 h`, `12 days`.
pub(crate) fn forecast(seconds: f64) -> String {
    match seconds {
        ..600.0 => format!("{seconds:.0} s"),
        ..18_000.0 => format!("{:.0} min", seconds / 60.0),
        ..345_600.0 => format!("{:.0} h", seconds / 3_600.0),
        _ => format!("{} days", signed_count(seconds / 86_400.0)),
    }
}

/// `HH:MM:SS` in UTC, from milliseconds since 1970.
pub(crate) fn time_of_day(epoch_ms: i64) -> String {
    let seconds = epoch_ms / 1000 % 86_400;
    let hours = seconds / 3600;
    let minutes = seconds / 60 % 60;
    format!("{hours:02}:{minutes:02}:{:02}", seconds % 60)
}

/// A simulated time for an axis or an event list, in its shortest exact form: `60s`, `7.7s`, `12m`.
pub fn moment(at: SimTime) -> String {
    let millis = at.as_millis();
    let seconds = millis / 1000;
    let rest = millis % 1000;
    if rest != 0 {
        let exact = format!("{seconds}.{rest:03}");
        format!("{}s", exact.trim_end_matches('0'))
    } else if seconds < 600 {
        format!("{seconds}s")
    } else if seconds < 36_000 && seconds.is_multiple_of(60) {
        format!("{}m", seconds / 60)
    } else if seconds.is_multiple_of(3600) {
        format!("{}h", seconds / 3600)
    } else {
        format!(
            "{}:{:02}:{:02}",
            seconds / 3600,
            seconds / 60 % 60,
            seconds % 60
        )
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_rough_count_is_within_a_hundredth() {
        let counts = [0, 499, 504, 55_797, 965_640, 2_138_220];
        assert_eq!(counts.map(rough), [0, 499, 500, 56_000, 970_000, 2_140_000]);
    }

    #[test]
    fn bytes_carry_their_unit() {
        assert_eq!(bytes(512), "512 B");
        assert_eq!(bytes(16_384), "16.0 KiB");
        assert_eq!(bytes(33_554_432), "32.0 MiB");
        assert_eq!(bytes(1_048_575), "1.0 MiB");
        assert_eq!(byte_rate(2_097_152.0), "2.0 MiB/s");
    }

    #[test]
    fn counts_have_thousands_separators() {
        assert_eq!(count(0), "0");
        assert_eq!(count(30_720), "30,720");
        assert_eq!(count(1_000_000), "1,000,000");
    }

    #[test]
    fn short_counts_fit_six_cells() {
        for value in [
            0.0, 999.4, 9_999.4, 10_000.0, 999_949.0, 999_951.0, 1e8, 9.9e8,
        ] {
            assert!(short(value).len() <= 6, "{}", short(value));
        }
    }

    #[test]
    fn durations_are_formatted_in_a_unit_that_fits_their_size() {
        assert_eq!(span(SimSpan::from_micros(42)), "42 us");
        assert_eq!(span(SimSpan::from_millis(850)), "850 ms");
        assert_eq!(span(SimSpan::from_millis(61_250)), "61.2 s");
        assert_eq!(span(SimSpan::from_seconds(725)), "12 min 05 s");
        assert_eq!(span(SimSpan::from_seconds(7_500)), "2 h 05 min");
    }

    #[test]
    fn times_are_formatted_in_a_compact_form() {
        assert_eq!(moment(SimTime::from_seconds(60)), "60s");
        assert_eq!(moment(SimTime::from_millis(7_700)), "7.7s");
        assert_eq!(moment(SimTime::from_seconds(1_200)), "20m");
        assert_eq!(moment(SimTime::from_seconds(7_200)), "120m");
        assert_eq!(moment(SimTime::from_seconds(3_661)), "1:01:01");
    }
}

//! Parses and formats quantities with units in commands and scenarios: durations, sizes, byte
//! rates, record rates and fractions.
//!
//! Invariants: arithmetic is exact (decimal digits, no floats), a missing unit is an error, and
//! nothing overflows. The output of the `show_*` functions parses back to the same quantity.

use std::fmt;

use crate::sim::config::RATE_MAX;
use crate::sim::time::SimSpan;

/// Record rates and fractions are stored in millionths.
const MILLION: u128 = 1_000_000;

/// Each unit's spellings, separated by spaces, and its factor.
type Units = [(&'static str, u128)];

const DURATION_UNITS: &Units = &[
    ("ns", 1),
    ("us µs μs microsecond microseconds", 1_000),
    ("ms msec millis millisecond milliseconds", 1_000_000),
    ("s sec secs second seconds", 1_000_000_000),
    ("m min mins minute minutes", 60_000_000_000),
    ("h hr hrs hour hours", 3_600_000_000_000),
    ("d day days", 86_400_000_000_000),
];

const SIZE_UNITS: &Units = &[
    ("B byte bytes", 1),
    ("KiB Ki kib", 1 << 10),
    ("MiB Mi mib", 1 << 20),
    ("GiB Gi gib", 1 << 30),
    ("TiB Ti tib", 1 << 40),
    ("KB kB", 1_000),
    ("MB", 1_000_000),
    ("GB", 1_000_000_000),
    ("TB", 1_000_000_000_000),
];

const BIT_UNITS: &Units = &[
    ("bit b", 1),
    ("kbit Kbit kb Kb", 1_000),
    ("Mbit mbit Mb mb", 1_000_000),
    ("Gbit gbit Gb gb", 1_000_000_000),
    ("Tbit Tb", 1_000_000_000_000),
];

const RECORD_RATE_UNITS: &Units = &[
    ("", MILLION),
    ("/s", MILLION),
    ("k K k/s K/s", 1_000 * MILLION),
    ("M M/s", MILLION * MILLION),
];

const SHARE_UNITS: &Units = &[("", MILLION), ("%", MILLION / 100)];

/// The kind of quantity that is expected.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Quantity {
    /// A length of time.
    Duration,
    /// A number of bytes.
    Size,
    /// Bytes per second.
    ByteRate,
    /// Records per second.
    RecordRate,
    /// A fraction from 0 to 1.
    Share,
}

impl Quantity {
    /// A description of the expected syntax, with examples.
    pub const fn expected(self) -> &'static str {
        match self {
            Self::Duration => {
                "a duration with its unit, such as \"5ms\", \"1.5s\", \"2m\" or \"1h\""
            }
            Self::Size => "a size with its unit, such as \"16KiB\", \"2MiB\" or \"64KB\"",
            Self::ByteRate => "a byte rate, such as \"2MiB/s\", \"100Mbit/s\" or \"1Gbit/s\"",
            Self::RecordRate => "records per second, such as 20000 or 0.5",
            Self::Share => "a fraction, such as 0.01 or \"1%\"",
        }
    }
}

/// The reason that a quantity failed to parse.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Flaw {
    /// The text does not start with a number.
    NotANumber,
    /// A comma stands between digits.
    Comma,
    /// Below zero.
    Negative,
    /// The number has no unit.
    NoUnit,
    /// The suffix is not a unit of this quantity.
    UnknownUnit,
    /// More than can be simulated.
    TooLarge,
}

/// An error from parsing a quantity.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct QuantityError {
    /// The expected kind of quantity.
    pub(crate) quantity: Quantity,
    /// The reason for the failure.
    pub(crate) flaw: Flaw,
}

impl Flaw {
    pub(crate) const fn reason(self) -> &'static str {
        match self {
            Self::NotANumber => "not a number",
            Self::Comma => "a number has no comma; write decimals with a point",
            Self::Negative => "cannot be negative",
            Self::NoUnit => "the unit is missing",
            Self::UnknownUnit => "unknown unit",
            Self::TooLarge => "too large",
        }
    }
}

impl fmt::Display for QuantityError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let why = self.flaw.reason();
        write!(f, "{why}: expected {}", self.quantity.expected())
    }
}

impl std::error::Error for QuantityError {}

/// Reads a duration: one or more numbers, each with its unit (`90s`, `1m30s`).
pub(crate) fn duration(text: &str) -> Result<SimSpan, QuantityError> {
    let quantity = Quantity::Duration;
    let fail = |flaw| QuantityError { quantity, flaw };
    let mut rest = positive(text).map_err(fail)?;
    let mut nanos: u128 = 0;
    while !rest.is_empty() {
        let (number, after) = split_number(rest).map_err(fail)?;
        let unit_end = after
            .find(|c: char| c.is_ascii_digit())
            .unwrap_or(after.len());
        let (unit, next) = after.split_at(unit_end);
        let factor = find_unit(
            DURATION_UNITS,
            &if unit.trim().len() > 1 {
                unit.to_lowercase()
            } else {
                unit.to_owned()
            },
        )
        .map_err(fail)?;
        let part = scaled(number, factor).ok_or_else(|| fail(Flaw::TooLarge))?;
        nanos = nanos
            .checked_add(part)
            .ok_or_else(|| fail(Flaw::TooLarge))?;
        rest = next;
    }
    at_most(nanos, u64::MAX, quantity).map(SimSpan::from_nanos)
}

/// Reads a size in bytes: `2MiB`, `64KB`, `512B`.
pub fn size(text: &str) -> Result<u64, QuantityError> {
    let bytes = one_number(text, Quantity::Size, SIZE_UNITS)?;
    at_most(bytes, u64::MAX, Quantity::Size)
}

/// Reads a size whose unit may be left out: `1024`, `1KiB`.
pub(crate) fn bytes(text: &str) -> Result<u64, QuantityError> {
    text.trim().parse().or_else(|_has_unit| size(text))
}

/// Reads a byte rate: a size per second, or bits per second.
pub(crate) fn byte_rate(text: &str) -> Result<u64, QuantityError> {
    let quantity = Quantity::ByteRate;
    let text = text.trim();
    // `mb/s` is written for both megabits and megabytes.
    let is_ambiguous = ["kb/s", "mb/s", "gb/s"]
        .iter()
        .any(|unit| text.contains(unit));
    let amount = ["/s", "/sec", "ps"]
        .iter()
        .find_map(|per| text.strip_suffix(per));
    let bytes = match amount.filter(|_| !is_ambiguous) {
        Some(amount) => one_number(amount, quantity, BIT_UNITS)
            .map(|bits| bits / 8)
            .or_else(|_not_bits| one_number(amount, quantity, SIZE_UNITS)),
        None => one_number(text, quantity, &[]),
    };
    at_most(bytes?, u64::MAX, quantity)
}

/// Reads records per second, in millionths; `max` means the highest supported rate.
pub(crate) fn record_rate(text: &str) -> Result<u64, QuantityError> {
    let quantity = Quantity::RecordRate;
    let most = RATE_MAX * MILLION as u64;
    if text.trim() == "max" {
        return Ok(most);
    }
    let micro = one_number(text, quantity, RECORD_RATE_UNITS)?;
    at_most(micro, most, quantity)
}

/// Reads a fraction of at most 1, such as `0.01` or `1%`, in parts per million.
pub fn share(text: &str) -> Result<u32, QuantityError> {
    let ppm = one_number(text, Quantity::Share, SHARE_UNITS)?;
    Ok(at_most(ppm, MILLION as u64, Quantity::Share)? as u32)
}

/// A duration in its largest whole unit: `90s`, `1500us`.
pub(crate) fn show_duration(span: SimSpan) -> String {
    let nanos = u128::from(span.as_nanos());
    let unit = [
        ("h", 3_600_000_000_000),
        ("m", 60_000_000_000),
        ("s", 1_000_000_000),
    ];
    let small = [("ms", 1_000_000), ("us", 1_000), ("ns", 1)];
    for (name, factor) in unit.into_iter().chain(small) {
        // Use a unit only if it divides the span exactly; zero is always `0s`.
        if nanos >= factor && nanos.is_multiple_of(factor) {
            return format!("{}{name}", nanos / factor);
        }
    }
    "0s".to_owned()
}

/// A byte rate in its largest whole unit: `2MiB/s`.
pub(crate) fn show_byte_rate(bytes: u64) -> String {
    for (name, factor) in [
        ("GiB", 1 << 30),
        ("MiB", 1 << 20),
        ("KiB", 1 << 10),
        ("MB", 1_000_000),
    ] {
        if bytes >= factor && bytes.is_multiple_of(factor) {
            return format!("{}{name}/s", bytes / factor);
        }
    }
    format!("{bytes}B/s")
}

/// A number of millionths with as many decimals as it needs: `20000`, `0.5`.
pub(crate) fn show_millionths(micro: u64) -> String {
    let whole = micro / MILLION as u64;
    let part = micro % MILLION as u64;
    if part == 0 {
        return whole.to_string();
    }
    let digits = format!("{part:06}");
    format!("{whole}.{}", digits.trim_end_matches('0'))
}

/// Trims the text; fails if it is empty or negative.
fn positive(text: &str) -> Result<&str, Flaw> {
    let text = text.trim();
    match text.strip_prefix('-') {
        Some(rest) if rest.starts_with(|c: char| c.is_ascii_digit()) => Err(Flaw::Negative),
        _ if text.is_empty() => Err(Flaw::NotANumber),
        _ => Ok(text),
    }
}

/// Splits off the leading decimal number, and trims the start of the rest.
fn split_number(text: &str) -> Result<(&str, &str), Flaw> {
    let end = text
        .find(|c: char| !c.is_ascii_digit() && c != '.' && c != '_')
        .unwrap_or(text.len());
    let (number, rest) = text.split_at(end);
    let digits = number.starts_with(|c: char| c.is_ascii_digit());
    if !digits || number.matches('.').count() > 1 {
        return Err(Flaw::NotANumber);
    }
    if rest
        .strip_prefix(',')
        .is_some_and(|it| it.starts_with(|c: char| c.is_ascii_digit()))
    {
        return Err(Flaw::Comma);
    }
    Ok((number, rest.trim_start()))
}

fn find_unit(units: &Units, written: &str) -> Result<u128, Flaw> {
    let written = written.trim_end();
    match units
        .iter()
        .find(|(names, _)| names.split(' ').any(|name| name == written))
    {
        Some((_, factor)) => Ok(*factor),
        None if written.is_empty() => Err(Flaw::NoUnit),
        None => Err(Flaw::UnknownUnit),
    }
}

fn one_number(text: &str, quantity: Quantity, units: &Units) -> Result<u128, QuantityError> {
    let fail = |flaw| QuantityError { quantity, flaw };
    let text = positive(text).map_err(fail)?;
    let (number, unit) = split_number(text).map_err(fail)?;
    let factor = find_unit(units, unit).map_err(fail)?;
    scaled(number, factor).ok_or_else(|| fail(Flaw::TooLarge))
}

fn at_most(amount: u128, most: u64, quantity: Quantity) -> Result<u64, QuantityError> {
    let flaw = Flaw::TooLarge;
    let fitting = u64::try_from(amount).ok().filter(|it| *it <= most);
    fitting.ok_or(QuantityError { quantity, flaw })
}

/// `number × factor` in decimal, rounded down; `None` where it does not fit.
pub(crate) fn scaled(number: &str, factor: u128) -> Option<u128> {
    /// Finer digits are below every unit's resolution.
    const DECIMALS_MAX: usize = 15;
    let (whole, part) = number.split_once('.').unwrap_or((number, ""));
    let part: String = part
        .chars()
        .filter(char::is_ascii_digit)
        .take(DECIMALS_MAX)
        .collect();
    let scale = 10_u128.pow(part.len() as u32);
    let whole = digits(whole)?.checked_mul(factor)?;
    let part = digits(&part)?.checked_mul(factor)? / scale;
    whole.checked_add(part)
}

fn digits(text: &str) -> Option<u128> {
    text.chars()
        .filter_map(|c| c.to_digit(10))
        .try_fold(0_u128, |sum, digit| {
            sum.checked_mul(10)?.checked_add(u128::from(digit))
        })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn durations_carry_units_and_add_up() {
        let nanos = |text| duration(text).unwrap().as_nanos();
        assert_eq!(nanos("5ms"), 5_000_000);
        assert_eq!(nanos("1.5s"), 1_500_000_000);
        assert_eq!(nanos("1m30s"), nanos("90s"));
        assert_eq!(nanos("1 minute 30 sec"), nanos("90s"));
        assert_eq!(nanos("2 h"), 7_200_000_000_000);
        assert_eq!(nanos("250µs"), nanos("0.25ms"));
    }

    #[test]
    fn an_invalid_duration_reports_the_kind_of_error() {
        let flaw = |text| duration(text).unwrap_err().flaw;
        assert_eq!(flaw("5"), Flaw::NoUnit);
        assert_eq!(flaw("5 fortnights"), Flaw::UnknownUnit);
        assert_eq!(flaw("-5s"), Flaw::Negative);
        assert_eq!(flaw("soon"), Flaw::NotANumber);
        assert_eq!(flaw(""), Flaw::NotANumber);
        assert_eq!(flaw("1.2.3s"), Flaw::NotANumber);
        assert_eq!(flaw("99999999999999h"), Flaw::TooLarge);
        assert_eq!(flaw(&format!("{}s", "9".repeat(400))), Flaw::TooLarge);
    }

    #[test]
    fn sizes_are_binary_or_decimal_by_their_unit() {
        assert_eq!(size("2MiB"), Ok(2_097_152));
        assert_eq!(size("64KB"), Ok(64_000));
        assert_eq!(size("1.5 KiB"), Ok(1_536));
        assert_eq!(size("99999999999TiB").unwrap_err().flaw, Flaw::TooLarge);
    }

    #[test]
    fn byte_rates_count_bytes_or_bits() {
        assert_eq!(byte_rate("2MiB/s"), Ok(2_097_152));
        assert_eq!(byte_rate("1Gbit/s"), Ok(125_000_000));
        assert_eq!(byte_rate("8Mbps"), Ok(1_000_000));
        assert_eq!(byte_rate("8MBps"), Ok(8_000_000));
        assert!(byte_rate("8mb/s").is_err());
        assert_eq!(byte_rate("100Mbit/s"), Ok(12_500_000));
        assert_eq!(byte_rate("2MiB").unwrap_err().flaw, Flaw::UnknownUnit);
    }

    #[test]
    fn rates_and_shares_parse_to_millionths_within_their_limits() {
        assert_eq!(record_rate("0.5"), Ok(500_000));
        assert_eq!(record_rate("max"), Ok(RATE_MAX * 1_000_000));
        assert_eq!(record_rate("10000001").unwrap_err().flaw, Flaw::TooLarge);
        assert_eq!(share("1%"), share("0.01"));
        assert_eq!(share("101%").unwrap_err().flaw, Flaw::TooLarge);
    }

    #[test]
    fn formatted_durations_and_rates_parse_back_to_the_same_value() {
        for nanos in [
            0,
            1,
            1_500,
            1_500_000,
            90_000_000_000,
            7_200_000_000_000,
            u64::MAX,
        ] {
            let span = SimSpan::from_nanos(nanos);
            assert_eq!(duration(&show_duration(span)), Ok(span));
        }
        for bytes in [1, 1_000, 2_097_152, 12_500_000, 3 << 30] {
            assert_eq!(byte_rate(&show_byte_rate(bytes)), Ok(bytes));
        }
        for micro in [0, 1, 500_000, 20_000_000_000] {
            assert_eq!(record_rate(&show_millionths(micro)), Ok(micro));
        }
    }
}

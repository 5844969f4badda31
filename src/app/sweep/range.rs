//! Parses the values of `kdrill sweep --vary` and `--find`: lists, and ranges with units.
//!
//! A range is counted before it is expanded, so an absurd one costs nothing.

use crate::command::units;
use crate::kafka::config::catalog::Component;
use crate::sim::time::SimSpan;
use crate::text::number;

const MILLION: u64 = 1_000_000;
/// Absorbs the rounding of a logarithm when a factor leads exactly to the end of a range.
const TOLERANCE: f64 = 1e-9;
const FORMS: &str = "end the range with :STEP, :xFACTOR, :linN or :logN, such as \
    10s..60s:10s, 1MiB..64MiB:x2, 0..100:lin5 or 1ms..1s:log4";

/// The unit of an amount.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Unit {
    Integer,
    Millionths,
    /// Millionths of one percent.
    Percent,
    Nanos,
    Bytes,
    BytesPerSecond,
}

/// One value of a setting.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct Value {
    /// The form for display, such as `8MiB`.
    pub(super) label: String,
    /// For `--set`: `8388608`, if the setting is a Kafka property.
    pub(super) text: String,
}

fn amount(text: &str) -> Result<(u64, Unit), String> {
    let text = text.trim();
    let decimal = |digits: &str, factor: u64| {
        let is_number = digits.starts_with(|c: char| c.is_ascii_digit())
            && digits
                .chars()
                .all(|c| c.is_ascii_digit() || matches!(c, '.' | '_'))
            && digits.matches('.').count() <= 1;
        u64::try_from(units::scaled(digits, factor.into()).filter(|_| is_number)?).ok()
    };
    let plain = || match text.strip_suffix(['k', 'K']) {
        Some(thousands) => decimal(thousands, 1_000),
        None if text.ends_with('M') => decimal(&text[..text.len() - 1], MILLION),
        None => decimal(text, 1).filter(|_| !text.contains('.')),
    };
    let with = |unit| move |amount| (amount, unit);
    plain()
        .map(with(Unit::Integer))
        .or_else(|| decimal(text, MILLION).map(with(Unit::Millionths)))
        .or_else(|| decimal(text.strip_suffix('%')?, MILLION).map(with(Unit::Percent)))
        .or_else(|| {
            units::duration(text)
                .ok()
                .map(SimSpan::as_nanos)
                .map(with(Unit::Nanos))
        })
        .or_else(|| units::size(text).ok().map(with(Unit::Bytes)))
        .or_else(|| units::byte_rate(text).ok().map(with(Unit::BytesPerSecond)))
        .ok_or_else(|| {
            format!(
                "`{text}` is not an amount: expected a number from 0 to 2^64, a duration, size, \
                 byte rate or percentage, such as 500, 0.5, 20k, 5ms, 8MiB, 2MiB/s or 1%"
            )
        })
}

/// How the amounts of one setting are written.
#[derive(Clone, Copy, Debug)]
struct Scale {
    unit: Unit,
    /// For a Kafka property, which takes a bare number: the size of the property's unit in `unit`.
    bare: Option<u64>,
}

impl Scale {
    fn new(path: &str, unit: Unit) -> Result<Self, String> {
        let Some(key) = kafka_key(path) else {
            return Ok(Self { unit, bare: None });
        };
        let time = match key.rsplit('.').next() {
            Some("ms") => Some(MILLION),
            Some("seconds" | "secs") => Some(1_000 * MILLION),
            Some("minutes") => Some(60_000 * MILLION),
            Some("hours") => Some(3_600_000 * MILLION),
            _ => None,
        };
        let bare = match (unit, time) {
            (Unit::Integer | Unit::Millionths, _) => None,
            (Unit::Nanos, Some(_)) => time,
            (Unit::Bytes, None) if key.ends_with("kbytes") => Some(1 << 10),
            (Unit::Bytes | Unit::BytesPerSecond, None) => Some(1),
            _ => {
                return Err(format!(
                    "this unit does not suit the Kafka property `{key}`"
                ));
            }
        };
        Ok(Self { unit, bare })
    }

    fn value(self, amount: u64) -> Value {
        let label = match self.unit {
            Unit::Integer => amount.to_string(),
            Unit::Millionths => units::show_millionths(amount),
            Unit::Percent => format!("{}%", units::show_millionths(amount)),
            Unit::Nanos => units::show_duration(SimSpan::from_nanos(amount)),
            Unit::BytesPerSecond => units::show_byte_rate(amount),
            Unit::Bytes => units::show_byte_rate(amount).replace("/s", ""),
        };
        let text = match self.bare {
            None => label.clone(),
            Some(one) if amount.is_multiple_of(one) => (amount / one).to_string(),
            Some(one) => (amount as f64 / one as f64).to_string(),
        };
        Value { label, text }
    }
}

/// The Kafka property that a path ends in, or that a short name is.
pub(super) fn kafka_key(path: &str) -> Option<&str> {
    use Component::{Broker, Consumer, Librdkafka, Producer, Topic};
    if let Some((_, key)) = path.rsplit_once(".config.") {
        return Some(key.trim_matches(['"', '\'']));
    }
    let components = [Producer, Librdkafka, Consumer, Topic, Broker];
    components
        .iter()
        .any(|it| it.find(path).is_some())
        .then_some(path)
}

#[derive(Clone, Copy, Debug)]
enum Spacing {
    Step(u64),
    Factor(f64),
    Linear(u64),
    Logarithmic(u64),
}

/// `LOW..HIGH`, both included, with its spacing if one is given.
#[derive(Clone, Copy, Debug)]
pub(super) struct Range {
    low: u64,
    high: u64,
    scale: Scale,
    spacing: Option<Spacing>,
}

impl Range {
    fn parse(path: &str, text: &str) -> Result<Self, String> {
        let (ends, spacing) = text.split_once(':').unwrap_or((text, ""));
        let (low, high) = ends.split_once("..").ok_or("expected LOW..HIGH")?;
        let mut amounts = vec![amount(low)?, amount(high)?];
        let mut spacing = named_spacing(spacing.trim()).or_else(|problem| {
            let step = amount(spacing.trim().trim_start_matches('+'));
            step.map(|step| amounts.push(step))
                .map(|()| None)
                .or(Err(problem))
        })?;
        let (unit, amounts) = in_one_unit(&amounts)?;
        if let Some(&step) = amounts.get(2) {
            spacing = Some(Spacing::Step(step));
        }
        let low = amounts[0];
        let high = amounts[1];
        match spacing {
            _ if high <= low => Err("LOW must be less than HIGH".to_owned()),
            Some(Spacing::Step(0)) => Err("the step must be greater than 0".to_owned()),
            Some(Spacing::Factor(_) | Spacing::Logarithmic(_)) if low == 0 => {
                Err("a logarithmic range cannot start at 0; write 0,1..HIGH:x2".to_owned())
            }
            _ => Ok(Self {
                low,
                high,
                scale: Scale::new(path, unit)?,
                spacing,
            }),
        }
    }

    /// The range of `--find`, whose only spacing is a step.
    pub(super) fn searched(path: &str, text: &str) -> Result<Self, String> {
        let range = Self::parse(path, text)?;
        match range.spacing {
            None | Some(Spacing::Step(_)) => Ok(range),
            Some(_) => Err("expected LOW..HIGH or LOW..HIGH:STEP".to_owned()),
        }
    }

    /// The multiple that computed values are rounded to, such as whole milliseconds if that is
    /// precise enough.
    fn grain(&self) -> u64 {
        let grains = match self.scale.unit {
            Unit::Nanos => [MILLION, 1_000],
            Unit::Millionths => [1_000, 1],
            Unit::Percent => [10_000, 100],
            Unit::Integer | Unit::Bytes | Unit::BytesPerSecond => [1, 1],
        };
        let divides = |it: &u64| self.low.is_multiple_of(*it) && self.high.is_multiple_of(*it);
        let is_fine = |it: &u64| (self.high - self.low) / it >= 100;
        let computed = grains.into_iter().filter(divides).find(is_fine);
        self.scale.bare.filter(divides).or(computed).unwrap_or(1)
    }

    /// The distance between neighbouring values of a search.
    fn step(&self) -> u64 {
        match self.spacing {
            Some(Spacing::Step(step)) => step,
            _ => self.grain(),
        }
    }

    /// The position of `HIGH` in a search; `LOW` is at 0.
    pub(super) fn last(&self) -> u64 {
        (self.high - self.low).div_ceil(self.step())
    }

    fn amount_at(&self, position: u64) -> u64 {
        let offset = position.saturating_mul(self.step());
        self.low.saturating_add(offset).min(self.high)
    }

    pub(super) fn value_at(&self, position: u64) -> Value {
        self.scale.value(self.amount_at(position))
    }

    /// A size in round terms, where the exact one is hard to read.
    pub(super) fn rounded_at(&self, position: u64) -> Option<String> {
        let amount = self.amount_at(position);
        match self.scale.unit {
            Unit::Bytes => Some(number::bytes(amount)),
            Unit::BytesPerSecond => Some(number::byte_rate(amount as f64)),
            _ => None,
        }
    }

    /// The position of the `nth` of `intervals + 1` samples. They are spaced logarithmically if the
    /// range spans two orders of magnitude.
    pub(super) fn sample(&self, nth: u64, intervals: u64) -> u64 {
        if nth == intervals || self.low == 0 || self.high / self.low < 100 {
            return part(self.last(), nth, intervals);
        }
        let amount = self.geometric(nth as f64 / intervals as f64) as u64;
        (amount.saturating_sub(self.low) / self.step()).min(self.last())
    }

    fn geometric(&self, share: f64) -> f64 {
        self.low as f64 * libm::pow(self.high as f64 / self.low as f64, share)
    }

    fn count(&self) -> f64 {
        match self.spacing.unwrap_or(Spacing::Step(1)) {
            Spacing::Step(step) => ((self.high - self.low) / step) as f64 + 1.0,
            Spacing::Linear(count) | Spacing::Logarithmic(count) => count as f64,
            Spacing::Factor(factor) => {
                let ratio = self.high as f64 / self.low as f64;
                (libm::log(ratio) / libm::log(factor) + TOLERANCE).floor() + 1.0
            }
        }
    }

    fn values(&self) -> Vec<Value> {
        let grain = self.grain();
        let round = |amount: f64| {
            let rounded = ((amount / grain as f64).round() as u64).saturating_mul(grain);
            rounded.clamp(self.low, self.high)
        };
        let last = self.count() as u64 - 1;
        let amount = |nth: u64| match self.spacing.unwrap_or(Spacing::Step(1)) {
            Spacing::Step(step) => self.low + nth * step,
            Spacing::Factor(factor) => round(self.low as f64 * libm::pow(factor, nth as f64)),
            Spacing::Linear(_) => round((self.low + part(self.high - self.low, nth, last)) as f64),
            Spacing::Logarithmic(_) => round(self.geometric(nth as f64 / last as f64)),
        };
        let mut amounts: Vec<_> = (0..=last).map(amount).collect();
        amounts.dedup();
        amounts.into_iter().map(|it| self.scale.value(it)).collect()
    }
}

/// `whole × nth ÷ parts`, without overflow.
pub(super) fn part(whole: u64, nth: u64, parts: u64) -> u64 {
    (u128::from(whole) * u128::from(nth) / u128::from(parts)) as u64
}

/// Any spacing but a step.
fn named_spacing(text: &str) -> Result<Option<Spacing>, String> {
    let count = |prefix| {
        text.strip_prefix(prefix)?
            .parse()
            .ok()
            .filter(|it| *it >= 2)
    };
    let factor = text
        .strip_prefix(['x', '*'])
        .and_then(|it| it.parse::<f64>().ok());
    let spacing = factor
        .filter(|it| it.is_finite() && *it > 1.0)
        .map(Spacing::Factor)
        .or_else(|| count("lin").map(Spacing::Linear))
        .or_else(|| count("log").map(Spacing::Logarithmic));
    if spacing.is_none() && !text.is_empty() {
        return Err(format!("invalid spacing `{text}`: {FORMS}"));
    }
    Ok(spacing)
}

/// Converts amounts to one unit. A bare integer may be mixed with sizes and decimals, and zero with
/// anything.
fn in_one_unit(amounts: &[(u64, Unit)]) -> Result<(Unit, Vec<u64>), String> {
    let unit = amounts
        .iter()
        .map(|it| it.1)
        .find(|it| *it != Unit::Integer);
    let unit = unit.unwrap_or(Unit::Integer);
    let converted = amounts.iter().map(|&(amount, own)| match (own, unit) {
        _ if own == unit || (own == Unit::Integer && amount == 0) => Some(amount),
        (Unit::Integer, Unit::Bytes) => Some(amount),
        (Unit::Integer, Unit::Millionths) => amount.checked_mul(MILLION),
        _ => None,
    });
    let converted = converted.collect::<Option<_>>();
    let problem =
        "the ends and the step need units of one kind; for N values, write :linN or :logN";
    Ok((unit, converted.ok_or(problem)?))
}

/// One item of a list.
#[derive(Clone, Debug)]
pub(super) enum Item {
    One(Value),
    Range(Range),
}

impl Item {
    /// The items of a comma-separated list.
    pub(super) fn list(path: &str, text: &str) -> Result<Vec<Self>, String> {
        split(text)
            .into_iter()
            .map(|it| Self::parse(path, it.trim()))
            .collect()
    }

    fn parse(path: &str, text: &str) -> Result<Self, String> {
        if text.is_empty() {
            return Err("a value is empty".to_owned());
        }
        if text.len() > 1 && text.starts_with('0') && text.bytes().all(|it| it.is_ascii_digit()) {
            return Err(format!(
                "`{text}` has a leading zero; commas separate values, not thousands"
            ));
        }
        let is_numeric = text
            .trim_start_matches('-')
            .starts_with(|c: char| c.is_ascii_digit());
        if is_numeric && text.contains("..") {
            let range = Range::parse(path, text)?;
            let is_step = matches!(range.spacing, Some(Spacing::Step(_)));
            let step = text.rsplit(':').next().unwrap_or_default();
            if range.spacing.is_none() && range.scale.unit != Unit::Integer {
                return Err(FORMS.to_owned());
            }
            // `1MiB..8MiB:4` hardly means steps of four bytes.
            if is_step
                && range.scale.unit == Unit::Bytes
                && matches!(amount(step), Ok((..=64, Unit::Integer)))
            {
                return Err(format!(
                    "the step needs a unit; for {step} values, write :lin{step} or :log{step}"
                ));
            }
            return Ok(Self::Range(range));
        }
        let converted = match amount(text) {
            Ok((amount, unit))
                if kafka_key(path).is_some() && !text.ends_with(char::is_numeric) =>
            {
                // An unsuitable unit is left for the client to reject.
                Scale::new(path, unit).ok().map(|it| it.value(amount).text)
            }
            _ => None,
        };
        Ok(Self::One(Value {
            label: text.to_owned(),
            text: converted.unwrap_or_else(|| text.to_owned()),
        }))
    }

    /// The number of values, before those that round to the same one are merged.
    pub(super) fn count(&self) -> f64 {
        match self {
            Self::One(_) => 1.0,
            Self::Range(range) => range.count(),
        }
    }

    pub(super) fn values(self) -> Vec<Value> {
        match self {
            Self::One(value) => vec![value],
            Self::Range(range) => range.values(),
        }
    }
}

/// Splits at the commas outside quotes, brackets and braces.
fn split(text: &str) -> Vec<&str> {
    let mut depth = 0_u32;
    let mut quote = None;
    let mut is_escaped = false;
    let is_separator = |c: char| {
        match (quote, c) {
            _ if std::mem::take(&mut is_escaped) => {}
            (Some('"'), '\\') => is_escaped = true,
            (Some(open), _) if open == c => quote = None,
            (None, '"' | '\'') => quote = Some(c),
            (None, '[' | '{') => depth += 1,
            (None, ']' | '}') => depth = depth.saturating_sub(1),
            (None, ',') => return depth == 0,
            _ => {}
        }
        false
    };
    text.split(is_separator).collect()
}

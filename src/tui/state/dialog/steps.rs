//! Value scales for the dashboard's producer controls: the values that the arrow keys step through
//! for each setting, and their display format.

use crate::compact::Sort;
use crate::kafka::config::{ConfigKey, Valid, ValueKind};
use crate::session::what_if::{PARTITIONER_CLASS, PARTITIONER_CLASSES, class_name};
use crate::text::number;

const MILLIS: &[u64] = &[
    0, 1, 2, 5, 10, 20, 50, 100, 200, 500, 1_000, 2_000, 5_000, 10_000, 30_000, 60_000, 120_000,
    300_000, 600_000, 900_000, 3_600_000,
];
const COUNT_MAX: u64 = 10_000_000;

/// The sensible values of a setting. Ranges include both ends.
#[derive(Clone, Copy, Debug, PartialEq)]
pub(crate) enum Scale {
    Choices(&'static [&'static str]),
    /// Powers of two, in units of `unit` bytes.
    Size {
        unit: u64,
        min: u64,
        max: u64,
    },
    /// 0, 1, 2, 5, 10, 20 and so on.
    Count {
        min: u64,
        max: u64,
    },
    Millis {
        min: u64,
        max: u64,
    },
    /// Every number from 1 to this.
    Each(u64),
    /// The partitioner classes of the Java client.
    Classes,
}

impl Scale {
    pub(super) const RATE: Self = Self::Count {
        min: 0,
        max: 1_000_000,
    };
    pub(super) const RECORD_SIZE: Self = Self::Size {
        unit: 1,
        min: 16,
        max: 4 << 20,
    };
    pub(super) const RATIO: Self = Self::Choices(&["0.1", "0.2", "0.3", "0.5", "0.8", "1"]);
    pub(super) const CODECS: Self = Self::Choices(&["none", "lz4", "snappy", "zstd", "gzip"]);
    pub(super) const PARTITIONS: Self =
        Self::Choices(&["1", "2", "3", "6", "12", "24", "48", "96"]);

    /// The scale of a client configuration key. `name` is the key's name or one of its aliases.
    pub(crate) fn of(name: &str, key: &ConfigKey) -> Self {
        let (min, max) = match key.valid {
            Valid::AtLeast(min) => (min.max(0) as u64, u64::MAX),
            Valid::Between(min, max) => (min.max(0) as u64, max as u64),
            Valid::BetweenDoubles(min, max) => (min as u64, max as u64),
            Valid::GzipLevel => return Self::Each(9),
            _ => (0, u64::MAX),
        };
        let size = |unit: u64, least: u64| Self::Size {
            unit,
            min: min.max(least / unit),
            max: max.min((1 << 30) / unit),
        };
        let is_number = matches!(
            key.kind,
            ValueKind::Short | ValueKind::Int | ValueKind::Long | ValueKind::Double
        );
        match (name.rsplit('.').next().unwrap_or(name), key.valid) {
            _ if name == PARTITIONER_CLASS => Self::Classes,
            ("acks", _) => Self::Choices(&["0", "1", "all"]),
            ("type" | "codec", _) if name.starts_with("compression") => Self::CODECS,
            _ if key.kind == ValueKind::Boolean => Self::Choices(&["false", "true"]),
            (_, Valid::OneOf(choices) | Valid::OneOfIgnoringCase(choices)) => {
                Self::Choices(choices)
            }
            _ if !is_number => Self::Choices(&[]),
            ("ms", _) => Self::Millis { min, max },
            ("kbytes", _) => size(1 << 10, 64 << 10),
            ("memory", _) => size(1, 64 << 10),
            ("size" | "bytes", _) => size(1, 1 << 10),
            _ => Self::Count {
                min,
                max: max.min(COUNT_MAX),
            },
        }
    }

    /// All values in order, with `current` among them.
    pub(crate) fn values(self, current: &str) -> Vec<String> {
        let within = |min, max, all: &mut dyn Iterator<Item = u64>| -> Vec<String> {
            all.filter(|it| (min..=max).contains(it))
                .map(|it| it.to_string())
                .collect()
        };
        let mut values = match self {
            Self::Choices(choices) => choices.iter().map(|&it| it.to_owned()).collect(),
            Self::Classes => PARTITIONER_CLASSES.map(str::to_owned).into(),
            Self::Size { min, max, .. } => within(min, max, &mut (0..31).map(|it| 1 << it)),
            Self::Count { min, max } => {
                let round = (0..8).flat_map(|power| [1, 2, 5].map(|it| it * 10_u64.pow(power)));
                within(min, max, &mut std::iter::once(0).chain(round))
            }
            Self::Millis { min, max } => within(min, max, &mut MILLIS.iter().copied()),
            Self::Each(max) => within(1, max, &mut (1..=max)),
        };
        let current = self.canonical(current);
        if !values.is_empty() && !current.is_empty() && !values.iter().any(|it| it == current) {
            values.push(current.to_owned());
            // Words keep their order, after the numbers.
            let rank = |it: &String| it.parse().unwrap_or(f64::INFINITY);
            values.stable_sort_by(|a, b| f64::total_cmp(&rank(a), &rank(b)));
        }
        values
    }

    /// The neighbour of `value`, where the stepping began at `original`; `None` at either end.
    pub(crate) fn step(self, original: &str, value: &str, by: isize) -> Option<String> {
        let values = self.values(original);
        let index = match values.iter().position(|it| it == self.canonical(value)) {
            Some(index) => index.checked_add_signed(by)?,
            None => 0,
        };
        values.into_iter().nth(index)
    }

    /// `acks=-1` is `acks=all`.
    pub(crate) fn canonical(self, value: &str) -> &str {
        match self {
            Self::Choices([.., "all"]) if value == "-1" => "all",
            _ => value,
        }
    }

    /// `32 MiB` for `33554432`.
    pub(crate) fn shown(self, value: &str) -> String {
        match (self, value.parse::<u64>()) {
            (Self::Size { unit, .. }, Ok(count)) => {
                number::bytes(count.saturating_mul(unit)).replace(".0 ", " ")
            }
            (Self::Classes, _) => class_name(value).to_owned(),
            (_, Ok(count)) => number::count(count),
            _ => self.canonical(value).to_owned(),
        }
    }
}

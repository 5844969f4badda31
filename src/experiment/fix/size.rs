//! The capacities that a fix raises, such as a buffer or a disk's rate. Their values are steps on a
//! geometric scale above the scenario's own value, among which replays choose.

use std::ops::Range;

use super::Fix;
use crate::insight::measurement::trend::recorder::Buffered;
use crate::remedy::Remedy;
use crate::sim::command::property::PRODUCER_BYTE_RATE;
use crate::text::number;

/// The factors of the steps within a fourfold rise. Each is about a third above the previous one.
const FACTORS: [f64; 5] = [1.0, 1.32, 1.74, 2.3, 3.03];
/// The step at four times the scenario's value, which is proposed before any replay.
pub(crate) const FIRST_STEP: u32 = FACTORS.len() as u32;
/// The largest buffer that is proposed, in bytes and in messages.
const BUFFER_MAX: Buffered = Buffered {
    bytes: 1 << 30,
    messages: 10_000_000,
};

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Unit {
    /// These three measure a producer's buffer.
    Bytes,
    Kibibytes,
    Messages,
    BitsPerSecond,
    BytesPerSecond,
    RecordsPerSecond,
    DiskBytes,
}

#[derive(Clone, Debug, PartialEq)]
pub(super) struct Capacity {
    /// Its path for `--set`.
    pub(super) path: String,
    pub(super) unit: Unit,
    /// The scenario's own value.
    pub(super) configured: f64,
    /// Its value in the fix.
    pub(super) value: u64,
    /// For any but a buffer, the step of its value in the fix.
    pub(super) step: u32,
    /// For a buffer, the indexes of the producers that have it.
    pub(super) producers: Range<usize>,
}

/// The step of a rate, or of another capacity whose use no replay can measure.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Rate {
    /// The index of its first [`Capacity`] in the fix.
    index: usize,
    pub(crate) step: u32,
}

impl Unit {
    const fn is_buffer(self) -> bool {
        matches!(self, Self::Bytes | Self::Kibibytes | Self::Messages)
    }

    /// The amount of a buffer in this unit.
    const fn of(self, buffered: Buffered) -> u64 {
        match self {
            Self::Messages => buffered.messages,
            Self::Kibibytes => buffered.bytes.div_ceil(1_024),
            _ => buffered.bytes,
        }
    }

    pub(super) const fn buffer_max(self) -> u64 {
        self.of(BUFFER_MAX)
    }

    /// A value as a scenario takes it.
    fn written(self, value: u64) -> String {
        let unit = match self {
            Self::BitsPerSecond => "bit/s",
            Self::BytesPerSecond => "B/s",
            Self::DiskBytes => "B",
            _ => return value.to_string(),
        };
        let prefixes = [("G", 1_000_000_000), ("M", 1_000_000), ("k", 1_000)];
        let prefix = prefixes.into_iter().find(|&(_, factor)| factor <= value);
        let (prefix, factor) = prefix.unwrap_or(("", 1));
        format!("{}{prefix}{unit}", value as f64 / factor as f64)
    }

    /// [`Self::text`] for a value that nobody has to copy.
    pub(super) fn rounded(self, value: u64) -> String {
        match self {
            Self::BytesPerSecond => number::byte_rate(value as f64),
            Self::DiskBytes => number::size(value),
            Self::Messages => number::count(value),
            Self::BitsPerSecond => format!("{} Mbit/s", (value as f64 / 1e4).round() / 100.0),
            _ => self.text(value),
        }
    }

    /// A value as a sentence gives it.
    pub(super) fn text(self, value: u64) -> String {
        match self {
            Self::Bytes => number::size(value),
            Self::Kibibytes => number::size(1_024 * value),
            Self::Messages => format!("{} messages", number::count(value)),
            Self::RecordsPerSecond => format!("{} records/s", number::count(value)),
            _ => self.written(value),
        }
    }
}

impl Capacity {
    /// The value at a step, to two significant digits. That of a buffer stays exact.
    pub(super) fn at(&self, step: u32) -> u64 {
        let factor =
            FACTORS[(step % FIRST_STEP) as usize] * f64::from(4_u32.pow(step / FIRST_STEP));
        let value = ((self.configured * factor).ceil() as u64).max(1);
        if self.unit.is_buffer() {
            return value.min(self.unit.buffer_max());
        }
        let digit = 10_u64.pow(value.ilog10().saturating_sub(1));
        (value + digit / 2) / digit * digit
    }

    /// A buffer for a peak use times a margin, rounded up by at most an eighth.
    fn holding(&self, peak: u64, margin: f64) -> u64 {
        let value = ((peak as f64 * margin) as u64).max(1);
        let digit = match self.unit {
            Unit::Messages => 10_u64.pow(value.ilog10().saturating_sub(1)),
            _ => 1 << value.ilog2().saturating_sub(3),
        };
        value.next_multiple_of(digit).min(self.unit.buffer_max())
    }

    fn key(&self) -> &str {
        self.path.rsplit('.').next().unwrap_or_default()
    }
}

impl Fix {
    /// Gives one of its capacities a value.
    pub(super) fn resize(&mut self, capacity: &Capacity, value: u64) {
        let written = capacity.unit.written(value);
        for shown in self.shown.iter_mut().filter(|it| it.path == capacity.path) {
            // A client's quota is a plain number of bytes.
            let is_quota = shown.key == PRODUCER_BYTE_RATE;
            shown.set_value(&if is_quota {
                value.to_string()
            } else {
                written.clone()
            });
        }
        for own in self
            .capacities
            .iter_mut()
            .filter(|it| it.path == capacity.path)
        {
            own.value = value;
        }
        for change in self.changes.iter_mut().filter(|it| it.0 == capacity.path) {
            change.1.clone_from(&written);
        }
    }

    /// This fix with a setting that has no natural limit taken further in its direction; `None` if
    /// it has no such setting.
    pub(crate) fn stronger(&self) -> Option<Self> {
        let mut fix = self.clone();
        for shown in &mut fix.shown {
            let (remedy, factor) = match shown.key.as_str() {
                "linger.ms" | "linger_ms" | "queue.buffering.max.ms" => (Remedy::LargerBatches, 5),
                "num.io.threads" => (Remedy::MoreHandlers, 2),
                _ => continue,
            };
            let change = fix.changes.iter_mut().find(|it| it.0 == shown.path);
            if let Some((_, value)) = change.filter(|_| self.remedies.contains(&remedy)) {
                *value = (value.parse::<u64>().ok()? * factor).to_string();
                shown.set_value(value);
            }
        }
        (fix != *self).then_some(fix)
    }

    fn buffers(&self) -> impl Iterator<Item = &Capacity> {
        self.capacities.iter().filter(|it| it.unit.is_buffer())
    }

    /// This fix with the largest buffers, whose replay shows how much of them is needed.
    pub(crate) fn with_largest_buffers(&self) -> Self {
        let mut fix = self.clone();
        for buffer in self.buffers() {
            fix.resize(buffer, buffer.unit.buffer_max());
        }
        fix
    }

    /// This fix with buffers for each producer's peak times a margin, and without those that are
    /// large enough as they are. `None` if it has no buffer.
    pub(crate) fn with_buffers_for(&self, peaks: &[Buffered], margin: f64) -> Option<Self> {
        self.buffers().next()?;
        let mut fix = self.clone();
        for buffer in self.buffers() {
            let own = peaks.get(buffer.producers.clone())?.iter();
            let peak = own.map(|&it| buffer.unit.of(it)).max()?;
            let value = buffer.holding(peak, margin);
            if value as f64 <= buffer.configured {
                fix = fix.only(|path| path != buffer.path);
            } else {
                fix.resize(buffer, value);
                fix.need.get_or_insert_with(|| self.need_of(buffer, peak));
            }
        }
        Some(fix)
    }

    /// One for each key that it raises, the last one added first.
    pub(crate) fn rates(&self) -> Vec<Rate> {
        let all = self.capacities.iter().enumerate();
        let first = all.filter(|(index, it)| {
            let mut earlier = self.capacities[..*index].iter();
            !it.unit.is_buffer() && earlier.all(|other| other.key() != it.key())
        });
        first
            .map(|(index, it)| Rate {
                index,
                step: it.step,
            })
            .rev()
            .collect()
    }

    /// This fix with all capacities of one key at another step.
    pub(crate) fn with_rate(&self, rate: Rate, step: u32) -> Self {
        let mut fix = self.clone();
        for (index, capacity) in self.capacities.iter().enumerate() {
            if capacity.key() == self.capacities[rate.index].key() {
                fix.resize(capacity, capacity.at(step));
                fix.capacities[index].step = step;
            }
        }
        fix
    }

    /// [`Fix::with_rate`] one step above the `least` that was enough.
    pub(crate) fn with_margin(&self, rate: Rate, least: u32) -> Self {
        let capacity = &self.capacities[rate.index];
        Self {
            need: Some(self.need_of(capacity, capacity.at(least))),
            ..self.with_rate(rate, least + 1)
        }
    }

    /// A value of one of its capacities, with the key if it raises several rates.
    fn need_of(&self, capacity: &Capacity, value: u64) -> String {
        let text = capacity.unit.text(value);
        let mut rates = self.capacities.iter().filter(|it| !it.unit.is_buffer());
        if rates.any(|it| it.key() != capacity.key()) && !capacity.unit.is_buffer() {
            format!("{text} of `{}`", capacity.key())
        } else {
            text
        }
    }

    /// The scenario's own value of its first capacity.
    pub(super) fn configured_capacity(&self) -> Option<String> {
        let capacity = self.capacities.first()?;
        let value = capacity.configured as u64;
        // A rate in binary units has no short form in decimal ones.
        Some(if value.is_multiple_of(1_000) {
            capacity.unit.text(value)
        } else {
            capacity.unit.rounded(value)
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn capacity(unit: Unit, configured: u64) -> Capacity {
        Capacity {
            path: String::new(),
            unit,
            configured: configured as f64,
            value: configured,
            step: 0,
            producers: 0..0,
        }
    }

    #[test]
    fn two_steps_never_double_a_rate() {
        // The least value that works is above one step, and the proposal is two steps higher.
        for configured in (100..1_000).chain([2_500_000, 1 << 20]) {
            let rate = capacity(Unit::BytesPerSecond, configured);
            for step in 0..20 {
                assert!(rate.at(step) < rate.at(step + 1), "{configured} {step}");
                assert!(
                    rate.at(step + 2) <= 2 * rate.at(step),
                    "{configured} {step}"
                );
            }
        }
    }

    #[test]
    fn a_buffer_is_a_round_value_above_its_peak_and_margin() {
        for (unit, peak, expected) in [
            // 99 MiB * 1.32 = 130.7 MiB, in sixteenths of 256 MiB.
            (Unit::Bytes, 99 << 20, 144 << 20),
            (Unit::Bytes, 900 << 20, 1 << 30),
            (Unit::Kibibytes, 100, 144),
            (Unit::Messages, 123_456, 170_000),
        ] {
            assert_eq!(capacity(unit, 1).holding(peak, 1.32), expected, "{unit:?}");
        }
    }

    #[test]
    fn rates_are_written_with_decimal_prefixes() {
        for (unit, value, text) in [
            (Unit::BitsPerSecond, 8_000_000, "8Mbit/s"),
            (Unit::BytesPerSecond, 5_800_000, "5.8MB/s"),
            (Unit::BytesPerSecond, 999, "999B/s"),
            (Unit::DiskBytes, 1_000_000_000, "1GB"),
            (Unit::RecordsPerSecond, 1_500, "1500"),
        ] {
            assert_eq!(unit.written(value), text);
        }
    }
}

//! The work allowance that bounds the time and memory of `PromQL` queries and Prometheus rules.

use std::cell::Cell;

use super::Labels;
use crate::text::pattern::cost;

/// A unit is about one series in one operation, four samples of a range, or four bytes of text.
pub(super) const UNITS_MAX: usize = 10_000_000;
/// The most labels that an expression or rule may give one series.
const LABELS_MAX: usize = 64;

/// Counts work in units, which are the same on every machine.
#[derive(Debug, Default)]
pub(crate) struct Work(Cell<usize>);

impl Work {
    /// The approximate duration of one unit in a release build.
    pub(crate) const UNIT_NANOS: usize = 40;

    pub(crate) fn used(&self) -> usize {
        self.0.get()
    }

    /// Counts work without checking the limit.
    pub(super) fn add(&self, units: usize) {
        self.0.set(self.used().saturating_add(units));
    }

    /// Fails once the allowance is exceeded.
    pub(crate) fn check(&self) -> Result<(), String> {
        if self.used() > UNITS_MAX {
            return Err(format!(
                "it needs more than the limit of {UNITS_MAX} units of work"
            ));
        }
        Ok(())
    }

    pub(super) fn spend(&self, units: usize) -> Result<(), String> {
        self.add(units);
        self.check()
    }

    /// Charges for copying or scanning this many bytes.
    pub(super) fn spend_on_text(&self, bytes: usize) -> Result<(), String> {
        self.spend(bytes / 4)
    }

    /// Charges for a label set that was just built.
    pub(super) fn spend_on_labels(&self, labels: &Labels) -> Result<(), String> {
        if labels.iter().nth(LABELS_MAX).is_some() {
            return Err(format!("a series has more than {LABELS_MAX} labels"));
        }
        self.spend(labels.bytes() / 8)
    }

    /// Charges in advance for compiling a regular expression.
    pub(super) fn spend_on_regex(&self, text: &str) -> Result<(), String> {
        self.spend(20 * text.len())?;
        self.spend(cost::compiling(text) / Self::UNIT_NANOS)
    }
}

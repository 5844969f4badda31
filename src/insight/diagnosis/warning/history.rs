//! The history of one warning: the periods in which it was active, and its text in each.

use std::sync::Arc;

use crate::sim::time::{SimSpan, SimTime};

/// Periods kept per warning: the earliest ones and the latest.
const PERIODS_MAX: usize = 5;

/// A period in which a warning was continuously active.
#[derive(Clone, Debug)]
pub(crate) struct Period {
    pub(crate) first: SimTime,
    pub(crate) last: SimTime,
    /// The text at `first`.
    pub(crate) text: Arc<str>,
}

#[derive(Clone, Debug, Default)]
pub(crate) struct History {
    /// In time order; never empty.
    pub(crate) periods: Vec<Period>,
    /// The number of periods, including those that are not kept.
    pub(crate) count: usize,
    /// The total length of all periods.
    pub(crate) held: SimSpan,
}

impl History {
    pub(crate) fn latest(&self) -> &Period {
        &self.periods[self.periods.len() - 1]
    }

    pub(super) fn begin(&mut self, now: SimTime, text: &str) {
        self.count += 1;
        self.periods.truncate(PERIODS_MAX - 1);
        self.periods.push(Period {
            first: now,
            last: now,
            text: text.into(),
        });
    }

    pub(super) fn extend(&mut self, now: SimTime) {
        if let Some(period) = self.periods.last_mut() {
            self.held += now.since(period.last);
            period.last = now;
        }
    }
}

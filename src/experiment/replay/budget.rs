//! Limits the replays of a run by their engine events.

use std::str::FromStr;

/// A replay is budgeted at the run's cost plus 1/N of it.
const MARGIN_PARTS: u64 = 8;
/// A run with more events is large.
pub(super) const LARGE_EVENTS: u64 = 12_000_000;
/// By default, the events for each of the cause, the fixes and the actions of a problem. A fix can
/// make a stalled run many times as busy, so this depends only on a large run's size.
const ESSENTIAL_EVENTS: u64 = 6 * LARGE_EVENTS;
const ESSENTIAL_RUNS: u64 = 4;
/// By default, the events for all other replays, such as those with other seeds.
const EXTRA_EVENTS: u64 = 4_000_000;
/// By default, all replays of a large run take at most this many times its events, and this many.
const LARGE_RUNS_MAX: u64 = 12;
pub(super) const LARGE_EVENTS_MAX: u64 = 600_000_000;
pub(super) const LARGE_ACTIVITY: &str = "replaying exactly, for up to 12 times as long as the run";

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) enum Budget {
    /// Enough to test each problem. A large run is tested on a coarse copy, if that is faithful.
    #[default]
    Automatic,
    /// The engine events that all replays of one run may take together. They are exact.
    Events(u64),
}

impl Budget {
    pub(crate) const NONE: Self = Self::Events(0);
}

impl FromStr for Budget {
    type Err = &'static str;

    fn from_str(text: &str) -> Result<Self, Self::Err> {
        let (digits, factor) = match text.char_indices().next_back() {
            _ if text == "unlimited" => return Ok(Self::Events(u64::MAX)),
            Some((end, 'k')) => (&text[..end], 1_000),
            Some((end, 'M')) => (&text[..end], 1_000_000),
            _ => (text, 1),
        };
        let events = digits
            .parse()
            .ok()
            .and_then(|number: u64| number.checked_mul(factor));
        events
            .map(Self::Events)
            .ok_or("expected a number of events, such as 50M, or `unlimited`")
    }
}

/// The part of an automatic budget that pays for a replay.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Priority {
    Essential,
    Extra,
    /// Only the outcomes of earlier replays are used.
    Known,
}

/// What is left of a budget. All amounts are events.
pub(super) struct Purse {
    pub(super) budget: Budget,
    pub(super) priority: Priority,
    run: u64,
    /// Those of a whole replay.
    pub(super) cost: u64,
    pub(super) spent: u64,
    essential: u64,
    extra: u64,
}

impl Purse {
    pub(super) fn new(budget: Budget, run: u64) -> Self {
        let mut purse = Self {
            budget,
            priority: Priority::Essential,
            run,
            cost: run.max(1),
            spent: 0,
            essential: 0,
            extra: EXTRA_EVENTS,
        };
        purse.renew();
        purse
    }

    pub(super) fn is_for_large_run(&self) -> bool {
        self.budget == Budget::Automatic && LARGE_EVENTS < self.run
    }

    /// Begins another essential question.
    pub(super) fn renew(&mut self) {
        self.essential = ESSENTIAL_EVENTS.max(self.run.saturating_mul(ESSENTIAL_RUNS));
    }

    /// Begins an essential question that may take this many replays.
    pub(super) const fn allow(&mut self, replays: u64) {
        self.essential = self.cost.saturating_mul(replays);
    }

    /// The events that further replays may take.
    pub(super) fn available(&self) -> u64 {
        let own = match (self.budget, self.priority) {
            (_, Priority::Known) => 0,
            (Budget::Events(limit), _) => limit.saturating_sub(self.spent),
            (Budget::Automatic, Priority::Essential) => self.essential,
            (Budget::Automatic, Priority::Extra) => self.extra,
        };
        if !self.is_for_large_run() {
            return own;
        }
        let total = LARGE_EVENTS_MAX.min(self.run.saturating_mul(LARGE_RUNS_MAX));
        own.min(total.saturating_sub(self.spent))
    }

    pub(super) const fn charge(&mut self, events: u64) {
        self.spent += events;
        let left = match self.priority {
            Priority::Essential => &mut self.essential,
            Priority::Extra | Priority::Known => &mut self.extra,
        };
        *left = left.saturating_sub(events);
    }

    /// How many whole replays are expected to fit.
    pub(super) fn affordable(&self) -> u64 {
        self.available() / (self.cost + self.cost / MARGIN_PARTS)
    }

    /// Whether one replay fits, if it is no busier than the run.
    pub(super) fn covers_one(&self) -> bool {
        self.cost <= self.available()
    }
}

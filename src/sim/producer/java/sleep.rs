//! The sleep of the Java producer's sender thread, until an event or the `poll` timeout.
//!
//! Source: `NetworkClient.poll`, `Selector.select`. The timeout is in whole milliseconds of the
//! client's clock, from the start of the sleep: at 12.7 ms, with work due at 17 ms, the thread
//! sleeps for 5 ms, to 17.7 ms.
//!
//! Long sleeps end late: `epoll_wait(2)` has a timer slack of a thousandth of its timeout, which a
//! millisecond clock sees from about a second. This matters because, after sleeping for
//! `request.timeout.ms`, the client expires requests that are *older* than that. Twelve of twelve
//! recorded clients expired them then; a punctual one would do so a whole sleep later.

use crate::sim::time::{SimSpan, SimTime};

/// Sleeps from this length on end [`LATE`].
const LONG_SLEEP_MS: u64 = 500;
/// The overshoot of a long sleep, as a client with a one-second timeout sees it.
const LATE: SimSpan = SimSpan::from_millis(1);

/// The sender's next wake-up.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Sleep {
    wakes_at: SimTime,
    /// The exact time of an event that interrupts the sleep.
    event_at: SimTime,
    /// The poll's deadline on the client's clock.
    until_ms: u64,
}

impl Sleep {
    /// No sleep at all: there is something to do at `now`.
    pub(crate) const fn none(now: SimTime) -> Self {
        Self {
            wakes_at: now,
            event_at: now,
            until_ms: u64::MAX,
        }
    }

    /// A sleep with no wake-up scheduled.
    pub(crate) const fn indefinite() -> Self {
        Self::none(SimTime::NEVER)
    }

    /// When it ends, as far as is known.
    #[inline]
    pub(crate) const fn wakes_at(&self) -> SimTime {
        self.wakes_at
    }

    /// Ends at this moment, if not before.
    pub(crate) fn wake_by(&mut self, at: SimTime) {
        self.event_at = self.event_at.min(at);
        self.wakes_at = self.wakes_at.min(at);
    }

    /// Ends when the client's clock reads this, if not before. Counts from [`Sleep::begin`] on.
    #[inline]
    pub(crate) fn wake_by_ms(&mut self, clock_ms: u64) {
        self.until_ms = self.until_ms.min(clock_ms);
    }

    /// Whether the deadline has passed at `now`, though the sleep may not have ended.
    #[inline]
    pub(crate) const fn is_due(&self, now: SimTime) -> bool {
        self.until_ms <= now.as_millis()
    }

    /// Whether it would last until the client's clock reads this, were there no event.
    #[inline]
    pub(crate) const fn would_reach(&self, clock_ms: u64) -> bool {
        clock_ms < self.until_ms
    }

    /// Whether only the deadline ends the sleep, after `now` and before `before_ms`.
    #[inline]
    pub(crate) fn is_by_clock(&self, now: SimTime, before_ms: u64) -> bool {
        self.event_at == SimTime::NEVER
            && self.wakes_at > now
            && !self.is_due(now)
            && self.until_ms < before_ms
    }

    /// Starts the sleep at `now`, after a sender pass.
    pub fn begin(&mut self, now: SimTime) {
        let timeout_ms = self.until_ms.saturating_sub(now.as_millis());
        let mut ends_at = now + SimSpan::from_millis(timeout_ms);
        if timeout_ms >= LONG_SLEEP_MS {
            ends_at += LATE;
        }
        self.wakes_at = self.event_at.min(ends_at);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_sleep_timeout_lasts_whole_milliseconds_from_the_start_of_the_sleep() {
        let mut sleep = Sleep::indefinite();
        sleep.wake_by_ms(17);
        sleep.begin(SimTime::from_nanos(12_700_000));
        assert_eq!(sleep.wakes_at(), SimTime::from_nanos(17_700_000));
        // An earlier wake-up restarts the timeout: 4 ms from 13.1 ms.
        sleep.begin(SimTime::from_nanos(13_100_000));
        assert_eq!(sleep.wakes_at(), SimTime::from_nanos(17_100_000));
    }

    #[test]
    fn a_one_second_sleep_wakes_one_millisecond_late() {
        let mut sleep = Sleep::indefinite();
        sleep.wake_by_ms(1_012);
        sleep.begin(SimTime::from_nanos(12_700_000));
        assert_eq!(sleep.wakes_at(), SimTime::from_nanos(1_013_700_000));
    }

    #[test]
    fn an_event_before_the_timeout_ends_the_sleep_at_the_events_exact_time() {
        let mut sleep = Sleep::indefinite();
        sleep.wake_by_ms(17);
        sleep.wake_by(SimTime::from_nanos(15_000_001));
        sleep.begin(SimTime::from_millis(12));
        assert_eq!(sleep.wakes_at(), SimTime::from_nanos(15_000_001));
        sleep.begin(SimTime::from_millis(20));
        assert_eq!(sleep.wakes_at(), SimTime::from_nanos(15_000_001));
        assert!(sleep.is_due(SimTime::from_millis(17)));
    }

    #[test]
    fn a_sleep_without_a_deadline_or_event_never_ends() {
        let mut sleep = Sleep::indefinite();
        sleep.begin(SimTime::from_millis(12));
        assert_eq!(sleep.wakes_at(), SimTime::NEVER);
    }
}

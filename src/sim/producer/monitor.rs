//! The schedule of a simulated monitoring agent, which periodically scrapes a producer's metrics.
//!
//! Scrapes affect the run: the Java client opens a rate's first window when it is first read, and
//! purges stale samples on every read. Reads by screens and reports have no such effect.

use crate::sim::config::Monitor;
use crate::sim::time::{SimSpan, SimTime};

/// The agent's scrape schedule.
#[derive(Clone, Copy, Debug)]
pub(super) struct ScrapeSchedule {
    monitor: Option<Monitor>,
    next: SimTime,
}

impl ScrapeSchedule {
    /// The schedule of an agent, if there is one.
    pub(super) fn new(monitor: Option<Monitor>) -> Self {
        let next = monitor.map_or(SimTime::NEVER, |monitor| monitor.from);
        Self { monitor, next }
    }

    /// The time of the next scrape.
    #[inline]
    pub(super) fn next_at(&self) -> SimTime {
        self.next
    }

    /// Schedules the first scrape after `now`, or at `now` for a new process.
    pub(super) fn go_on(&mut self, now: SimTime, from: EarliestScrape) {
        let Some(monitor) = self.monitor.filter(|monitor| monitor.from <= now) else {
            return;
        };
        let every = monitor.every.as_nanos().max(1);
        let past = now.since(monitor.from).as_nanos();
        let count = match from {
            EarliestScrape::Now => past.div_ceil(every),
            EarliestScrape::AfterNow => (past / every).saturating_add(1),
        };
        self.next = monitor.from + SimSpan::from_nanos(count.saturating_mul(every));
    }
}

/// Whether the next scrape may be at the current time.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum EarliestScrape {
    /// At or after now.
    Now,
    /// Strictly after now.
    AfterNow,
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::kafka::metric_name::ProducerMetric;
    use crate::sim::tests::support::{Run, TRIPS, load, world};

    fn at(ms: u64) -> SimTime {
        SimTime::from_millis(ms)
    }

    fn scrapes() -> ScrapeSchedule {
        let monitor = Monitor {
            every: SimSpan::from_millis(1000),
            from: at(20),
        };
        ScrapeSchedule::new(Some(monitor))
    }

    #[test]
    fn without_a_monitor_no_metrics_query_is_scheduled() {
        let mut scrapes = ScrapeSchedule::new(None);
        scrapes.go_on(at(7), EarliestScrape::Now);
        assert_eq!(scrapes.next_at(), SimTime::NEVER);
    }

    #[test]
    fn metrics_queries_keep_a_fixed_interval_and_skip_those_missed_in_a_pause() {
        let mut scrapes = scrapes();
        assert_eq!(scrapes.next_at(), at(20));
        scrapes.go_on(at(20), EarliestScrape::AfterNow);
        assert_eq!(scrapes.next_at(), at(1020));
        scrapes.go_on(at(5500), EarliestScrape::AfterNow);
        assert_eq!(scrapes.next_at(), at(6020));
    }

    /// `bufferpool-wait-ratio` of a pool that fills after some seconds, read at 20 s.
    fn ratio_at_20_s(monitor: Option<Monitor>, slice_ms: u64) -> f64 {
        let mut config = world();
        config.link.bandwidth = Some(2_000_000);
        config.producers[0].monitor = monitor;
        config.producers[0].loads.push(load(10_000));
        let mut run = Run::new(config);
        for ms in (slice_ms..=20_000).step_by(slice_ms as usize) {
            run.to(ms);
        }
        let metric = ProducerMetric::BufferpoolWaitRatio;
        run.simulation.producer_metric(TRIPS, metric).unwrap()
    }

    #[test]
    fn a_ratio_monitored_from_the_start_is_lower_than_an_unmonitored_one() {
        let unread = ratio_at_20_s(None, 20_000);
        let read = ratio_at_20_s(scrapes().monitor, 20_000);
        assert!(0.0 < read && read < 0.9 * unread, "{read} {unread}");
        let sliced = ratio_at_20_s(scrapes().monitor, 50);
        assert!((sliced - read).abs() < f64::EPSILON, "{sliced} {read}");
    }

    #[test]
    fn a_metrics_query_due_exactly_at_process_start_is_not_skipped() {
        let mut scrapes = scrapes();
        scrapes.go_on(at(3020), EarliestScrape::Now);
        assert_eq!(scrapes.next_at(), at(3020));
    }
}

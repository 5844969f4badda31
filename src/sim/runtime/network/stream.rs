//! One direction of a simulated TCP connection: keeps bytes in order, and limits them to one window
//! per round trip.
//!
//! Bytes are a fluid, not packets. A burst that starts at `t` is acknowledged from `t + RTT` on at
//! the rate at which it was sent, so its whole size can be reused from that time.

use std::collections::VecDeque;

use crate::sim::runtime::speedup::Speedup;
use crate::sim::time::{NANOS_PER_SECOND, SimSpan, SimTime};

/// Bursts with a shorter gap count as one; this absorbs rounding.
const GAP_MAX: SimSpan = SimSpan::from_micros(1);

#[derive(Clone, Debug, Default)]
pub(super) struct Stream {
    /// Which connection of its lane this is.
    pub(super) generation: u32,
    /// When the last byte so far leaves.
    pub(super) written: SimTime,
    /// When the last byte so far arrives; nothing overtakes it.
    pub(super) last_arrival: SimTime,
    /// The latest unacknowledged burst, unless it has no bytes, and the earlier ones.
    latest: Burst,
    earlier: Option<Box<Bursts>>,
    unacknowledged: u32,
}

/// When a burst frees its part of the window, and its bytes.
type Burst = (SimTime, u32);

/// Boxed, because most streams never have two.
#[derive(Clone, Debug, Default)]
struct Bursts(VecDeque<Burst>);

/// The limits on a stream's throughput.
#[derive(Clone, Copy, Debug)]
pub(super) struct Path {
    pub(super) window: u32,
    pub(super) round_trip: SimSpan,
    pub(super) bandwidth: Option<u64>,
}

/// How long `bytes` occupy a wire.
#[inline]
pub(super) fn wire_time(bytes: u32, bandwidth: Option<u64>) -> SimSpan {
    let nanos = |rate: u64| quotient(u64::from(bytes) * NANOS_PER_SECOND, rate.max(1));
    SimSpan::from_nanos(bandwidth.map_or(0, nanos))
}

/// `dividend / divisor`. A checked floating-point guess is several times faster than a 64-bit
/// division, and every message needs one.
#[inline]
fn quotient(dividend: u64, divisor: u64) -> u64 {
    let guess = (dividend as i64 as f64 / divisor as i64 as f64) as i64 as u64;
    match guess.checked_mul(divisor) {
        Some(product) if product <= dividend && dividend - product < divisor => guess,
        _ => dividend / divisor,
    }
}

impl Stream {
    pub(super) const NEW: Self = Self {
        generation: 0,
        written: SimTime::ZERO,
        last_arrival: SimTime::ZERO,
        latest: (SimTime::ZERO, 0),
        earlier: None,
        unacknowledged: 0,
    };

    /// A new connection, which inherits nothing from the previous one.
    pub(super) fn reopen(&mut self, generation: u32) {
        *self = Self {
            generation,
            ..Self::NEW
        };
    }

    pub(super) fn speed_up(&mut self, speedup: &Speedup, latency: SimSpan) {
        self.written = speedup.apply(self.written);
        self.last_arrival = speedup.apply_after(latency, self.last_arrival);
        let earlier = self.earlier.iter_mut().flat_map(|it| &mut it.0);
        for (freed, _) in earlier.chain([&mut self.latest]) {
            *freed = speedup.apply_after(latency.times(2), *freed);
        }
    }

    /// Removes the oldest burst if it is acknowledged by `at`, or has to be waited for.
    #[inline]
    fn free_oldest(&mut self, at: SimTime, window: u32) -> Option<SimTime> {
        let is_next = |burst: &Burst| burst.0 <= at || self.unacknowledged >= window;
        let (freed, bytes) = if self.unacknowledged > self.latest.1 {
            let earlier = &mut self.earlier.as_mut()?.0;
            earlier.front().filter(|it| is_next(it))?;
            earlier.pop_front()?
        } else if self.latest.1 > 0 && is_next(&self.latest) {
            std::mem::take(&mut self.latest)
        } else {
            return None;
        };
        self.unacknowledged -= bytes;
        Some(freed)
    }

    /// Sends `bytes` as the window allows. Returns when the last one leaves, and how long the
    /// window was closed.
    #[inline]
    pub(super) fn send(&mut self, now: SimTime, bytes: u32, path: Path) -> (SimTime, SimSpan) {
        let mut at = now.max(self.written);
        let mut left = bytes;
        let mut waited = SimSpan::ZERO;
        while left > 0 {
            while let Some(freed) = self.free_oldest(at, path.window) {
                waited += freed.since(at);
                at = at.max(freed);
            }
            let burst = left.min(path.window - self.unacknowledged);
            let freed = at + path.round_trip;
            let (first, size) = self.latest;
            if size == 0 {
                self.latest = (freed, burst);
            } else if freed <= first + wire_time(size, path.bandwidth) + GAP_MAX {
                self.latest.1 += burst;
            } else {
                let previous = std::mem::replace(&mut self.latest, (freed, burst));
                self.earlier.get_or_insert_default().0.push_back(previous);
            }
            self.unacknowledged += burst;
            left -= burst;
            at += wire_time(burst, path.bandwidth);
        }
        (at, waited)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const FAR: Path = Path {
        window: 100_000,
        round_trip: SimSpan::from_millis(100),
        bandwidth: None,
    };

    #[test]
    fn each_started_window_after_the_first_takes_a_round_trip() {
        let leaves = |bytes| {
            Stream::default()
                .send(SimTime::ZERO, bytes, FAR)
                .0
                .as_millis()
        };
        assert_eq!([100_000, 100_001, 1_000_000].map(leaves), [0, 100, 900]);
    }

    #[test]
    fn a_window_above_the_bandwidth_delay_product_costs_nothing() {
        // 500 kB/s × 100 ms = 50 kB, so 1 MB takes its 2 s on the wire and no more.
        let path = Path {
            bandwidth: Some(500_000),
            ..FAR
        };
        let sent = Stream::default().send(SimTime::ZERO, 1_000_000, path);
        assert_eq!(sent, (SimTime::from_seconds(2), SimSpan::ZERO));
    }

    #[test]
    fn small_requests_share_the_window_without_fragmenting_it() {
        let path = Path {
            bandwidth: Some(125_000_000),
            ..FAR
        };
        let mut stream = Stream::default();
        for _ in 0..1_000 {
            stream.written = stream.send(stream.written, 16_001, path).0;
        }
        // 16,001,000 bytes are 160 full windows and the start of another.
        assert_eq!(stream.written.as_millis(), 16_000);
        assert!(stream.earlier.is_none_or(|it| it.0.len() <= 1));
    }
}

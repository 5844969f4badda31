//! One direction of one TCP connection: ordering, and a window per round trip.
//!
//! Bytes are a fluid, not packets. A burst that starts at `t` is acknowledged from `t + RTT` on at
//! the rate at which it was sent, so its whole size can be reused from that moment.

use std::collections::VecDeque;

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
    /// When each unacknowledged burst frees its part of the window, and its bytes.
    bursts: VecDeque<(SimTime, u32)>,
    unacknowledged: u32,
}

/// What limits a stream.
#[derive(Clone, Copy, Debug)]
pub(super) struct Path {
    pub(super) window: u32,
    pub(super) round_trip: SimSpan,
    pub(super) bandwidth: Option<u64>,
}

/// How long `bytes` occupy a wire.
pub(super) fn wire_time(bytes: u32, bandwidth: Option<u64>) -> SimSpan {
    let nanos = |rate: u64| u64::from(bytes) * NANOS_PER_SECOND / rate.max(1);
    SimSpan::from_nanos(bandwidth.map_or(0, nanos))
}

impl Stream {
    /// A new connection, which inherits nothing from the previous one.
    pub(super) fn reopen(&mut self, generation: u32) {
        self.bursts.clear();
        let bursts = std::mem::take(&mut self.bursts);
        *self = Self {
            generation,
            bursts,
            ..Self::default()
        };
    }

    /// Sends `bytes` as the window allows. Returns when the last one leaves, and how long the
    /// window was closed.
    pub(super) fn send(&mut self, now: SimTime, bytes: u32, path: Path) -> (SimTime, SimSpan) {
        let (mut at, mut left, mut waited) = (now.max(self.written), bytes, SimSpan::ZERO);
        while left > 0 {
            while let Some(&(freed, burst)) = self.bursts.front()
                && (freed <= at || self.unacknowledged >= path.window)
            {
                waited += freed.since(at);
                at = at.max(freed);
                self.unacknowledged -= burst;
                self.bursts.pop_front();
            }
            let burst = left.min(path.window - self.unacknowledged);
            let freed = at + path.round_trip;
            match self.bursts.back_mut() {
                Some((first, size))
                    if freed <= *first + wire_time(*size, path.bandwidth) + GAP_MAX =>
                {
                    *size += burst;
                }
                _ => self.bursts.push_back((freed, burst)),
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
        assert!(stream.bursts.len() <= 2);
    }
}

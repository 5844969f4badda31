//! The state of one thread of a producer application: its current record, its backlog, the call
//! that blocks it, and the time of its next action.

use std::collections::VecDeque;
use std::sync::Arc;

use crate::kafka::rdkafka_partitioner::KeyHash;
use crate::kafka::transaction_message::AwaitedOperation;
use crate::sim::config::{Arrival, KeyChoice, KeyConfig};
use crate::sim::fact::BlockedOn;
use crate::sim::ids::{PartitionIndex, ProducerIndex, TopicIndex};
use crate::sim::producer::api::{Route, SendCall};
use crate::sim::producer::dialect::Receipt;
use crate::sim::runtime::rng::{Purpose, Stream};
use crate::sim::time::SimTime;
use crate::sim::workload::{KeySource, KeyTable, Pace, Step};

/// One thread.
#[derive(Clone, Debug)]
#[repr(C, align(64))]
pub(crate) struct Thread {
    /// When it next makes a call, times out, or emits `ThreadBlocked`.
    pub(crate) next_at: SimTime,
    /// The index of its load; `None` for the script's thread.
    pub load: Option<usize>,
    /// Its number within the load.
    pub number: u32,
    /// What it waits for.
    pub waiting: Waiting,
    /// When the next record of an open-loop load arrives.
    pub(crate) arrives_at: SimTime,
    /// The record that it is sending or about to send.
    pub(crate) pending_record: Option<PendingRecord>,
    /// The `send()` call in progress.
    pub call: Option<SendCall>,
    /// Records to send before new ones: spilled, or failed and to be sent again.
    pub(crate) backlog: VecDeque<PendingRecord>,
    /// Whether `pending_record` came from the backlog.
    pub(crate) from_backlog: bool,
    /// Whether the backlog may be tried: a send succeeded since the last refusal.
    pub(crate) backlog_open: bool,
    /// Records whose acknowledgements it will wait for.
    pub(crate) awaited: Vec<Receipt>,
    /// Records since it last waited for acknowledgements.
    pub(crate) since_await: u32,
    /// Calls of `produce()` since it last called `poll()`.
    pub calls: u32,
    /// The index of the script's next call.
    pub(crate) next_call: usize,
    pub(in crate::sim::producer) keys: KeySource,
    pub(super) value_draws: Stream,
    arrival_draws: Stream,
    fraction: u32,
    /// How far its Poisson arrivals lag an even schedule, in mean intervals.
    pub(super) extra_intervals: f64,
}

/// A record that the application has generated and the client has not yet accepted.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct PendingRecord {
    /// The destination topic.
    pub topic: TopicIndex,
    /// How its partition is found.
    pub(crate) route: Route,
    /// Key, value and headers, in bytes.
    pub(crate) payload: u32,
    /// The value alone, in bytes.
    pub value: u32,
    /// The index of its key in the load's key table.
    pub key: Option<u32>,
    /// Whether the thread waits for this record's acknowledgement.
    pub(crate) await_ack: bool,
    /// The partition and ordinal of the failed record that this one resends.
    pub before: Option<(PartitionIndex, u64)>,
    /// When `send()` was first called with it; [`SimTime::NEVER`] until then.
    pub(crate) called: SimTime,
}

/// What a thread waits for.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Waiting {
    /// Not blocked: the thread runs, or waits for its next record to be due.
    Working,
    /// Blocked in a client call.
    Blocked {
        /// The cause of the wait.
        on: BlockedOn,
        /// When the wait began.
        since: SimTime,
        /// When the call times out.
        deadline: SimTime,
        /// Whether `ThreadBlocked` was emitted for this wait.
        reported: BlockReported,
    },
    /// Pausing after a refusal.
    Pausing,
    /// Waiting for a new client to replace the closing one.
    NewClient,
    /// The thread has finished.
    Done,
}

impl Waiting {
    /// What it waits for within a client call, if it does.
    #[inline]
    pub(super) const fn blocked_on(self) -> Option<BlockedOn> {
        match self {
            Self::Blocked { on, .. } => Some(on),
            _ => None,
        }
    }
}

/// Whether a `ThreadBlocked` fact was emitted for a wait.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum BlockReported {
    /// Not yet. Short waits are not reported.
    No,
    /// Emitted, so `ThreadUnblocked` must follow.
    Yes,
}

impl Thread {
    /// A thread of a generated load.
    pub(crate) fn of_load(
        load: usize,
        keys: KeySource,
        (seed, major, minor): (u64, u32, u16),
        number: u32,
    ) -> Self {
        Self {
            load: Some(load),
            number,
            waiting: Waiting::Working,
            next_at: SimTime::ZERO,
            arrives_at: SimTime::ZERO,
            pending_record: None,
            call: None,
            backlog: VecDeque::new(),
            from_backlog: false,
            backlog_open: false,
            awaited: Vec::new(),
            since_await: 0,
            calls: 0,
            next_call: 0,
            keys,
            value_draws: Stream::new(seed, Purpose::Value, major, minor),
            arrival_draws: Stream::new(seed, Purpose::Arrival, major, minor),
            fraction: 0,
            extra_intervals: 0.0,
        }
    }

    /// The thread of a script.
    pub(crate) fn of_script(seed: u64, me: ProducerIndex) -> Self {
        let none = KeyConfig {
            keys: Vec::new(),
            choice: KeyChoice::Cycle,
            explicit_partition: None,
        };
        let major = u32::from(me.0) << 8 | 0xff;
        let draws = Stream::new(seed, Purpose::Key, major, 0);
        let keys = KeySource::new(
            Arc::new(KeyTable::new(&none, KeyHash::Murmur2, None, 1)),
            draws,
            (0, 1),
        );
        Self {
            load: None,
            ..Self::of_load(0, keys, (seed, major, 0), 0)
        }
    }

    /// Whether `on` is a wait for buffer memory or queue space.
    pub(crate) fn waits_for_space(&self, on: BlockedOn) -> bool {
        match on {
            BlockedOn::Memory { .. } | BlockedOn::Room => true,
            // A load polls only because its queue is full; a script polls by choice.
            BlockedOn::Reports => self.load.is_some(),
            _ => false,
        }
    }

    /// Whether it is in a call that serves delivery reports as they come.
    pub(crate) fn is_polling(&self) -> bool {
        use BlockedOn as On;
        matches!(
            self.waiting,
            Waiting::Blocked {
                on: On::Acks
                    | On::Flush
                    | On::Close
                    | On::Reports
                    | On::Transaction(AwaitedOperation::Commit | AwaitedOperation::Abort),
                ..
            }
        )
    }

    /// Whether the thread is unblocked, with no current record and no backlog.
    #[inline]
    pub(crate) fn is_plain(&self) -> bool {
        self.waiting == Waiting::Working && self.pending_record.is_none() && self.backlog.is_empty()
    }

    /// Advances `next_at` by `interval`, in units of 2^-32 ns.
    #[inline]
    pub fn advance(&mut self, interval: u128) {
        let sum =
            (u128::from(self.next_at.as_nanos()) << 32 | u128::from(self.fraction)) + interval;
        self.fraction = sum as u32;
        self.next_at = SimTime::from_nanos(u64::try_from(sum >> 32).unwrap_or(u64::MAX));
    }

    /// Ends the fast loop, and recomputes the next record's time if the rate changes before it.
    pub(crate) fn end_loop(&mut self, pace: &Pace, step: Step, now: SimTime) {
        if self.next_at > step.until {
            // At rate 0 the interval is endless, so it cannot be subtracted.
            let sent_at = match self.next_at {
                SimTime::NEVER => now,
                _ => self.before(step.interval),
            };
            self.next_at = self.next_interval(pace, Arrival::Constant, sent_at);
        }
        self.arrives_at = self.next_at;
    }

    /// `next_at` less `interval`: the time of the last action.
    fn before(&mut self, interval: u128) -> SimTime {
        let now = u128::from(self.next_at.as_nanos()) << 32 | u128::from(self.fraction);
        let sum = now.saturating_sub(interval);
        self.fraction = sum as u32;
        SimTime::from_nanos((sum >> 32) as u64)
    }

    /// The moment one interval after `from`, across changes of the rate: the share of an interval
    /// that has passed at one rate counts at the next.
    pub(crate) fn next_interval(
        &mut self,
        pace: &Pace,
        arrival: Arrival,
        from: SimTime,
    ) -> SimTime {
        let mut at = from;
        // What is left of the interval, in parts of 2^32.
        let mut left = 1_u128 << 32;
        if arrival == Arrival::Poisson {
            let mean = f64::from(u32::MAX);
            left = u128::from(self.arrival_draws.exponential_ns(mean));
            self.extra_intervals += left as f64 / mean - 1.0;
        }
        loop {
            let step = pace.step(at);
            let needed = step.interval.saturating_mul(left) >> 32;
            let sum = (u128::from(at.as_nanos()) << 32 | u128::from(self.fraction))
                .saturating_add(needed);
            let next = SimTime::from_nanos(u64::try_from(sum >> 32).unwrap_or(u64::MAX));
            if next < step.until || step.until == SimTime::NEVER || next == step.until {
                self.fraction = sum as u32;
                return next;
            }
            let passed = u128::from(step.until.since(at).as_nanos()) << 32;
            left -= ((passed << 32) / step.interval.max(1)).min(left);
            at = step.until;
        }
    }
}

//! The Java producer's sender thread: finds ready batches and nodes, and sets the poll timeout.
//!
//! Source: `Sender.runOnce`, `RecordAccumulator.ready`, `NetworkClient.ready`. Apart from callbacks
//! the thread takes no time. It wakes once for each response, append or timer.

use crate::sim::config::BROKERS_MAX;
use crate::sim::ids::BrokerIndex;
use crate::sim::producer::api::Closing;
use crate::sim::producer::java::accumulator::{BatchDelays, Readiness, Urgency};
use crate::sim::producer::java::client::{Client, RemainingWork};
use crate::sim::producer::java::drain::Drain;
use crate::sim::producer::java::expiry::Abort;
use crate::sim::producer::java::retry_backoff::RetryBackoff;
use crate::sim::producer::java::sleep::Sleep;
use crate::sim::producer::java::transaction::{Serving, State};
use crate::sim::runtime::context::Context;
use crate::sim::runtime::pool::ones;

/// Limit on sender passes at one instant. Each sends at least one request, so it is reached only if
/// `max.in.flight.requests.per.connection` is absurdly large.
const PASSES_MAX: u32 = 10_000;

/// Whether another pass at the same instant could send more.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Pass {
    Another,
    Last,
}

/// The result of one scan of the deques.
#[derive(Debug, Default)]
struct ReadyCheckResult {
    /// Nodes with something to be sent.
    ready: Brokers,
    /// Whether a partition with data has no leader.
    has_unknown_leaders: bool,
    /// Whether a batch is muted or in retry backoff.
    has_held_back: bool,
    /// When a batch becomes ready by itself, on the client's clock.
    next_ms: Option<u64>,
}

/// A set of brokers, of which there are at most [`BROKERS_MAX`].
#[derive(Clone, Copy, Debug, Default)]
struct Brokers(u128);

const _: () = assert!(BROKERS_MAX <= 128, "a set of brokers is 128 bits wide");

impl Brokers {
    #[inline]
    fn insert(&mut self, broker: BrokerIndex) {
        self.0 |= 1 << broker.0;
    }

    #[inline]
    fn contains(self, broker: BrokerIndex) -> bool {
        self.0 >> broker.0 & 1 == 1
    }
}

impl ReadyCheckResult {
    #[inline]
    fn wait_until(&mut self, ms: u64) {
        self.next_ms = Some(self.next_ms.map_or(ms, |next| next.min(ms)));
    }
}

impl Client {
    /// Runs the sender at the current time, and sets its next wake-up in `sleep`.
    pub(crate) fn run_sender(&mut self, ctx: &mut Context<'_>) {
        self.sleep = Sleep::indefinite();
        if self.closing == Closing::Done || self.waits_for_callbacks(ctx) {
            return;
        }

        self.finish_callbacks(ctx);
        if std::mem::take(&mut self.has_blocked_write) {
            for slot in 0..self.connections.count() {
                self.finish_write(ctx, slot);
            }
        }
        if self.timeout_not_before_ms <= ctx.now.as_millis() {
            self.time_out(ctx);
        }
        self.update_metadata(ctx);

        if let Some(fatal) = self.fatal.clone() {
            self.abort_batches(ctx, &fatal, Abort::All);
        } else if self.idempotence.is_on() && self.transaction.is_none() {
            self.idempotence.resolve(&mut self.accumulator);
            if self.idempotence.bump(&mut self.accumulator) {
                self.emit_producer_id(ctx, self.idempotence.current());
            }
            self.init_producer_id(ctx);
        }

        let mut serving = Serving::Data;
        for _ in 0..PASSES_MAX {
            serving = self.serve_transaction(ctx);
            if serving == Serving::OnlyTransaction {
                break;
            }
            let before = self.transaction_stage();
            let pass = self.send_produce(ctx);
            if pass == Pass::Last && self.transaction_stage() == before {
                break;
            }
        }
        self.finish_closing(ctx);

        let now_ms = ctx.now.as_millis();
        if serving == Serving::OnlyTransaction {
            self.poll_every(self.settings.retry_backoff_ms, now_ms);
        }
        // An update that is due already waits for a node, not for the clock.
        let update_ms = self.metadata.due_ms(&self.settings.metadata);
        if update_ms > now_ms {
            self.sleep.wake_by_ms(update_ms);
        }
        if self.sleep.would_reach(self.timeout_not_before_ms) {
            let timeout_ms = self.next_timeout_ms(now_ms);
            self.sleep.wake_by_ms(timeout_ms);
            self.refresh_timeout(now_ms);
        }
        // While the thread waits for a transactional request, no batch expires.
        if serving == Serving::Data && self.sleep.would_reach(self.expiry_not_before_ms) {
            self.refresh_expiry();
            self.sleep.wake_by_ms(self.expiry_not_before_ms);
        }
        self.sleep.begin(ctx.now);
    }

    /// Wakes the sender after a Produce response. If a pass would find nothing new, it is skipped
    /// and the sender sleeps on until the next linger ends.
    pub(super) fn wake_for_response(&mut self, ctx: &mut Context<'_>) {
        let now_ms = ctx.now.as_millis();
        let others_ms = self
            .timeout_not_before_ms
            .min(self.expiry_not_before_ms)
            .min(self.metadata.due_ms(&self.settings.metadata));
        let can_skip = self.remaining_work == RemainingWork::None
            && now_ms < others_ms
            && self.sleep.is_by_clock(ctx.now, others_ms)
            && self.urgency() == Urgency::None
            && !self.weighs_partitions()
            && self.idempotence.is_at_rest()
            && self.transaction.is_none()
            && self.fatal.is_none();

        if can_skip {
            self.sleep.begin(ctx.now);
        } else {
            self.run_sender(ctx);
        }
    }

    /// The thread polls for at most `poll_ms` at a time. It is woken only for the first poll that
    /// may find a timeout.
    pub(super) fn poll_every(&mut self, poll_ms: u64, now_ms: u64) {
        let rebootstrap_ms = self.metadata.rebootstrap_ms(&self.settings.metadata);
        let first_ms = self.timeout_not_before_ms.min(rebootstrap_ms);
        self.sleep
            .wake_by_ms(first_ms.max(now_ms.saturating_add(poll_ms.max(1))));
    }

    /// One pass: ready nodes, drain, expiry, requests.
    fn send_produce(&mut self, ctx: &mut Context<'_>) -> Pass {
        let now_ms = ctx.now.as_millis();
        let result = self.check_ready(now_ms);
        self.remaining_work = if result.has_unknown_leaders || result.has_held_back {
            RemainingWork::Possible
        } else {
            RemainingWork::None
        };
        if let Some(next_ms) = result.next_ms {
            self.sleep.wake_by_ms(next_ms);
        }

        if result.has_unknown_leaders {
            self.metadata.request_update();
            self.update_metadata(ctx);
        }
        if self.weighs_partitions() {
            self.weigh_partitions();
        }

        // A backoff that is over by its second jitter draw, but not its first, needs another pass.
        let mut pass = if result.next_ms.is_some_and(|next_ms| next_ms <= now_ms) {
            Pass::Another
        } else {
            Pass::Last
        };
        for broker in ones(result.ready.0).map(|it| BrokerIndex(it as u16)) {
            if !self.may_send_to(ctx, broker) {
                self.remaining_work = RemainingWork::Possible;
                continue;
            }

            // Once everything ready is sent, another pass would change only the sticky
            // partitioner's load tables.
            match self.drain_to(ctx, broker) {
                Drain::SomeLeft | Drain::HeldBack => pass = Pass::Another,
                Drain::NoneLeft if self.weighs_partitions() => pass = Pass::Another,
                Drain::NoneLeft => {}
                Drain::Nothing => self.remaining_work = RemainingWork::Possible,
            }
        }

        self.expire(ctx);
        pass
    }

    /// Scans the head of every deque (`RecordAccumulator.ready`).
    fn check_ready(&mut self, now_ms: u64) -> ReadyCheckResult {
        let mut result = ReadyCheckResult::default();
        let mut delays = BatchDelays {
            linger_ms: self.settings.linger_ms,
            urgency: self.urgency(),
            backoff: RetryBackoff {
                backoff: self.settings.retry_backoff,
                draws: &mut self.draws.retry_backoff,
            },
        };

        for queue_index in self.accumulator.active().iter() {
            let front = self.accumulator.front(queue_index);
            let Some(head) = front.head() else {
                continue;
            };
            let Some(leader) = front.leader else {
                result.has_unknown_leaders = true;
                let topic = self.accumulator.queues[queue_index as usize].topic;
                self.metadata.touch(topic, now_ms);
                continue;
            };
            if front.is_muted {
                result.has_held_back = true;
                continue;
            }
            if result.ready.contains(leader) {
                continue;
            }

            let accumulator = &self.accumulator;
            match accumulator.readiness(queue_index, head, &mut delays, now_ms) {
                Readiness::Ready => result.ready.insert(leader),
                Readiness::Lingers(until_ms) => result.wait_until(until_ms),
                Readiness::HeldBack(until_ms) => {
                    result.has_held_back = true;
                    result.wait_until(until_ms);
                }
            }
        }
        result
    }

    /// Whether a node with ready batches can take a Produce request now.
    fn may_send_to(&mut self, ctx: &mut Context<'_>, broker: BrokerIndex) -> bool {
        let now_ms = ctx.now.as_millis();
        let slot = self.connections.slot_of(broker);
        if !self.idempotence.lets_data_pass() {
            return false;
        }
        // A due metadata update has priority over all nodes.
        let is_metadata_due = self.metadata.due_ms(&self.settings.metadata) <= now_ms;
        let may = self.approach(ctx, slot) && !is_metadata_due;
        let stats = self.connections.latency_stats_mut(slot);
        stats.ready_ms = now_ms;
        if may {
            stats.drained_ms = now_ms;
        }
        may
    }

    /// A graceful close ends when nothing is left to do.
    fn finish_closing(&mut self, ctx: &mut Context<'_>) {
        if self.closing == Closing::Gracefully
            && self.accumulator.is_empty()
            && self.connections.in_flight() == 0
            && self.end_transactions(ctx)
        {
            self.end(ctx);
        }
    }

    /// The transaction state, to detect whether sending changed it.
    fn transaction_stage(&self) -> Option<State> {
        self.transaction.as_ref().map(|manager| manager.state())
    }

    /// Aborts an open transaction for a graceful close. Returns whether the close may finish.
    fn end_transactions(&mut self, ctx: &Context<'_>) -> bool {
        let Some(manager) = &mut self.transaction else {
            return true;
        };
        if manager.has_pending_request() && manager.is_ongoing() {
            return false;
        }
        if !manager.is_ongoing() || manager.is_completing() || !manager.abort_to_close() {
            return true;
        }
        self.sleep.wake_by(ctx.now);
        false
    }

    /// The earliest timeout of connections and requests, on the client's clock.
    fn next_timeout_ms(&mut self, now_ms: u64) -> u64 {
        let timeout_ms = self.settings.request_timeout_ms;
        let idle_ms = self.settings.connections_max_idle_ms;
        let mut next = u64::MAX;
        for connection in self.connections.timing_out() {
            next = next.min(connection.setup_deadline_ms);
            // `NetworkClient.poll` sleeps for `request.timeout.ms` at most: a request that times
            // out while nothing else happens is noticed when that sleep is over, not before.
            if !connection.in_flight.is_empty() {
                next = next.min(now_ms.saturating_add(timeout_ms));
            }
            next = next.min(connection.idle_deadline_ms(idle_ms));
        }
        next
    }
}

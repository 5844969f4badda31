//! Broker crashes, controlled shutdown, pauses and restarts.
//!
//! Source: `BrokerLifecycleManager`.

use crate::kafka::error::ErrorCode;
use crate::sim::cluster::Cluster;
use crate::sim::cluster::broker::handler::send_reset;
use crate::sim::cluster::broker::isr::IsrRequests;
use crate::sim::cluster::broker::meters::Meters;
use crate::sim::cluster::broker::{Fencing, Heartbeats, LastEnd, Process};
use crate::sim::cluster::controller::election::Retirement;
use crate::sim::cluster::controller::quorum::NO_CONTROLLER;
use crate::sim::cluster::transaction::schedule_scan;
use crate::sim::command::BrokerFault;
use crate::sim::fact::log_event::{BrokerEvent, Registration};
use crate::sim::fact::{BrokerState, Fact};
use crate::sim::ids::{BrokerIndex, PartitionIndex, ProducerIndex};
use crate::sim::runtime::context::Context;
use crate::sim::runtime::event::{Channel, Event, Message};
use crate::sim::runtime::queue::Rank;
use crate::sim::time::{SimSpan, SimTime};

/// The heartbeat delay of a broker that has requested shutdown (`BrokerLifecycleManager`).
const SHUTDOWN_POLL: SimSpan = SimSpan::from_millis(50);
/// From the start of a process to its registration: JVM, log loading after a clean shutdown. An
/// estimate; real brokers take seconds.
const STARTING: SimSpan = SimSpan::from_seconds(3);
/// The most errors that one command can inject for a partition.
const INJECTED_MAX: u32 = 100_000;

impl Cluster {
    /// Applies a fault command to a broker. The error explains why it had no effect.
    pub(crate) fn on_fault(
        &mut self,
        ctx: &mut Context<'_>,
        at: BrokerIndex,
        fault: BrokerFault,
    ) -> Result<(), &'static str> {
        let broker = &mut self.brokers[at.index()];
        match (fault, broker.process) {
            (BrokerFault::DiskRate(rate), _) => {
                self.set_disk_rate(ctx, at, rate.map(|rate| rate.max(1)));
            }
            (BrokerFault::DiskFull, _) => self.write_filler(ctx, at),
            (BrokerFault::DiskHeal, _) => {
                broker.disk.free();
                self.revert_disk_rate(ctx, at);
            }
            (BrokerFault::Slow(by), _) => broker.slowed_by = by,
            (BrokerFault::Start, Process::Down) => self.start(ctx, at),
            (BrokerFault::Start, _) => return Err("the broker is already running"),
            (_, Process::Down) => return Err("the broker is not running"),
            (BrokerFault::Kill { lose_tail_records }, _) => self.kill(ctx, at, lose_tail_records),
            (BrokerFault::Stop, Process::Up) => self.stop(ctx, at),
            (BrokerFault::Stop, _) => return Err("the broker cannot shut down now"),
            (BrokerFault::Pause, Process::Up) => {
                broker.process = Process::Paused;
                self.emit_state(ctx, at);
            }
            (BrokerFault::Pause, _) => return Err("the broker is not running"),
            (BrokerFault::Resume, Process::Paused) => self.resume(ctx, at),
            (BrokerFault::Resume, _) => return Err("the broker is not paused"),
            (BrokerFault::Fence, _) if self.controller.fencing(at) == Fencing::Fenced => {
                return Err("the broker is already fenced");
            }
            (BrokerFault::Fence, _) if !self.is_controlled(ctx) => return Err(NO_CONTROLLER),
            (BrokerFault::Fence, _) => self.fence(ctx, at),
        }
        Ok(())
    }

    fn emit_state(&self, ctx: &mut Context<'_>, broker: BrokerIndex) {
        self.log_process(ctx, broker);
        let state = self.brokers[broker.index()].state(self.controller.fencing(broker));
        ctx.fact(Rank::broker(broker), Fact::BrokerChanged { broker, state });
    }

    /// Crashes the process: connections are reset and requests in progress are dropped. The
    /// controller notices only when the broker's session expires.
    pub(super) fn kill(&mut self, ctx: &mut Context<'_>, at: BrokerIndex, lose_tail_records: u64) {
        self.end_process(ctx, at);
        self.lose_controller(ctx, at);
        self.brokers[at.index()].last_end = LastEnd::Crash;
        for index in self.brokers[at.index()].replica_of.clone() {
            self.lose_tail(ctx, (at, index), lose_tail_records);
        }
        self.emit_state(ctx, at);
        self.restart_if_wanted(ctx, at);
    }

    /// Starts a broker now, or as soon as its shutdown is complete.
    pub(crate) fn start_when_down(
        &mut self,
        ctx: &mut Context<'_>,
        at: BrokerIndex,
    ) -> Result<(), &'static str> {
        let broker = &mut self.brokers[at.index()];
        if broker.process == Process::ShuttingDown || broker.is_halting {
            broker.restarts = true;
            return Ok(());
        }
        self.on_fault(ctx, at, BrokerFault::Start)
    }

    fn restart_if_wanted(&mut self, ctx: &mut Context<'_>, at: BrokerIndex) {
        if std::mem::take(&mut self.brokers[at.index()].restarts) {
            self.start(ctx, at);
        }
    }

    fn end_process(&mut self, ctx: &mut Context<'_>, at: BrokerIndex) {
        self.leave_all_purgatories(ctx, at);
        self.drop_calls(ctx, at);
        self.drop_transaction_work(ctx, at);
        self.controller.lose_producer_ids(at);
        let broker = &mut self.brokers[at.index()];
        broker.process = Process::Down;
        broker.incarnation += 1;
        broker.requests = 0;
        broker.is_halting = false;
        broker.handlers.clear(ctx.now);
        broker.disk.drop_queued_writes(ctx.now);
        broker.isr_requests = IsrRequests::default();
        broker.throttle.reset();
        broker.heartbeats = Heartbeats::Regular;
        for message in std::mem::take(&mut broker.stalled) {
            match message {
                Message::Request(id) => ctx.requests.release(id),
                Message::Call(id) => {
                    ctx.calls.take(id);
                }
                _ => {}
            }
        }
        for id in std::mem::take(&mut broker.stalled_calls) {
            ctx.calls.take(id);
        }
        for id in std::mem::take(&mut broker.stalled_handled) {
            ctx.requests.release(id);
        }
        self.reset_connections(ctx, at, |_| true);
        self.log_lost_leader(ctx, at);
        self.drop_fetchers(at);
        self.resign_leadership(at);
    }

    /// Resets the connections of some producers at a broker.
    pub(crate) fn reset_connections(
        &mut self,
        ctx: &mut Context<'_>,
        at: BrokerIndex,
        whose: impl Fn(ProducerIndex) -> bool,
    ) {
        for channel in self.close_connections(ctx, at, whose) {
            send_reset(ctx, at, channel);
        }
    }

    /// Closes the broker's end of the selected producers' connections without notifying them, and
    /// returns those connections. Their unread requests are dropped.
    pub(crate) fn close_connections(
        &mut self,
        ctx: &mut Context<'_>,
        at: BrokerIndex,
        whose: impl Fn(ProducerIndex) -> bool,
    ) -> Vec<Channel> {
        let broker = &mut self.brokers[at.index()];
        let closed = broker.producers.close_all(|it| whose(it.key.producer));
        for &id in closed.iter().flat_map(|socket| &socket.pending) {
            broker.requests = broker.requests.saturating_sub(1);
            ctx.requests.release(id);
        }
        closed.iter().map(|socket| socket.key).collect()
    }

    /// Drops the requests in a dead broker's purgatories.
    fn leave_all_purgatories(&mut self, ctx: &mut Context<'_>, at: BrokerIndex) {
        for index in self.brokers[at.index()].replica_of.clone() {
            let partition = &self.partitions[index.index()];
            let stale = partition.stale.iter().flat_map(|leader| &leader.purgatory);
            let waiting: Vec<_> = partition
                .purgatory
                .iter()
                .chain(stale)
                .map(|w| w.request)
                .collect();
            for id in waiting {
                let is_here = ctx.requests.get(id).broker == at;
                if is_here && ctx.requests.get(id).waiting > 0 {
                    self.leave_purgatory(ctx, id, ErrorCode::NetworkException);
                    ctx.requests.release(id);
                }
            }
        }
    }

    /// Drops the last `records` of a crashed broker's replica, as unflushed data.
    fn lose_tail(
        &mut self,
        ctx: &mut Context<'_>,
        (at, index): (BrokerIndex, PartitionIndex),
        records: u64,
    ) {
        if records == 0 {
            return;
        }
        let partition = &mut self.partitions[index.index()];
        let oldest = partition.log.oldest_remembered();
        let end = partition.replica_end(at);
        let cut = end.saturating_sub(records).max(oldest.min(end));
        partition.cut_replica(at, partition.log.cut_before(cut));
        let kept = partition.longest_shared_end();
        self.cut_log(ctx, index, kept);
    }

    /// Controlled shutdown: leaders move away first, then the process ends.
    fn stop(&mut self, ctx: &mut Context<'_>, at: BrokerIndex) {
        if !self.brokers[at.index()].settings.controlled_shutdown {
            // The logs are flushed, but the controller notices only when the session expires.
            ctx.log_broker(at, BrokerEvent::Stopped);
            self.end_process(ctx, at);
            self.hand_over_controller(ctx, at);
            return self.emit_state(ctx, at);
        }
        self.brokers[at.index()].process = Process::ShuttingDown;
        self.has_exit_causes = true;
        self.emit_state(ctx, at);
        if self.is_controlled(ctx) {
            self.transfer_leadership(ctx, at);
        } // Else its heartbeats ask for it once somebody answers.
    }

    /// Begins a controlled shutdown at the controller, which moves the broker's leaderships.
    pub(crate) fn transfer_leadership(&mut self, ctx: &mut Context<'_>, at: BrokerIndex) {
        self.controller.begin_controlled_shutdown(at);
        let mut image = self.controller.image().clone();
        self.retire(&mut image, at, Retirement::Clean);
        self.log_registration(ctx, (at, Registration::ShuttingDown), &image);
        self.publish(ctx, image);
        let broker = &self.brokers[at.index()];
        let linger = SimSpan::from_millis(broker.settings.controller.append_linger_ms);
        let trip = ctx.network.latency(ctx.network.controller(at)).times(4);
        let event = Event::ShutdownDone {
            broker: at,
            incarnation: broker.incarnation,
        };
        ctx.queue.push(
            ctx.now + linger + trip + SHUTDOWN_POLL,
            Rank::broker(at),
            event,
        );
    }

    /// Ends the process after a controlled shutdown, once the new leaders are in place.
    pub(crate) fn on_shutdown_done(
        &mut self,
        ctx: &mut Context<'_>,
        at: BrokerIndex,
        incarnation: u32,
    ) {
        if self.brokers[at.index()].incarnation != incarnation {
            return;
        }
        let is_controlled = self.is_controlled(ctx);
        ctx.log_broker(at, BrokerEvent::Stopped);
        self.end_process(ctx, at);
        self.brokers[at.index()].last_end = LastEnd::Clean;
        // A clean shutdown leaves no session behind that a restart would have to wait for.
        self.controller.end_session(at);
        if is_controlled {
            self.fence(ctx, at);
        }
        self.hand_over_controller(ctx, at);
        self.restart_if_wanted(ctx, at);
    }

    /// Resumes a paused process, which handles everything that arrived meanwhile.
    fn resume(&mut self, ctx: &mut Context<'_>, at: BrokerIndex) {
        let broker = &mut self.brokers[at.index()];
        broker.process = Process::Up;
        let messages = std::mem::take(&mut broker.stalled);
        let handled = std::mem::take(&mut broker.stalled_handled);
        let calls = std::mem::take(&mut broker.stalled_calls);
        let incarnation = broker.incarnation;
        if broker.heartbeats == Heartbeats::Stopped {
            // The heartbeat in flight completes; the next follows after the usual interval.
            broker.heartbeats = Heartbeats::Regular;
            let interval = broker.settings.controller.broker_heartbeat_interval_ms;
            let next = ctx.now + SimSpan::from_millis(interval.max(1));
            let event = Event::Heartbeat {
                broker: at,
                incarnation,
            };
            ctx.queue.push(next, Rank::broker(at), event);
        }
        self.emit_state(ctx, at);
        self.send_metadata(ctx, at);
        for id in handled {
            self.on_request_handled(ctx, (at, incarnation), id);
        }
        for id in calls {
            self.handle_call(ctx, id);
        }
        for message in messages {
            self.on_message(ctx, at, message);
        }
        self.wake_fetchers(ctx, at);
    }

    /// Starts a new process. It cannot register until the previous one's session has expired
    /// (`DUPLICATE_BROKER_REGISTRATION`).
    fn start(&mut self, ctx: &mut Context<'_>, at: BrokerIndex) {
        let broker = &mut self.brokers[at.index()];
        broker.process = Process::Starting;
        broker.meters = Meters::starting(ctx.now, broker.handlers_busy(ctx.now));
        broker.incarnation += 1;
        let incarnation = broker.incarnation;
        let settings = broker.settings.controller;
        let ready = ctx.now + STARTING;
        self.quorum.starts(at, ready);
        let session = SimSpan::from_millis(settings.broker_session_timeout_ms);
        let heartbeat = SimSpan::from_millis(settings.broker_heartbeat_interval_ms.max(1));
        let last = self.controller.last_heartbeat(at);
        let is_known = self.controller.fencing(at) == Fencing::Unfenced || last > SimTime::ZERO;
        let broker = &self.brokers[at.index()];
        let mut registered = ready;
        if broker.last_end == LastEnd::Crash && !broker.is_full() {
            registered += self.recover_logs(ctx, at);
        }
        // Registration is retried every heartbeat interval.
        while is_known && registered < last + session {
            registered += heartbeat;
        }
        let event = Event::Registration {
            broker: at,
            incarnation,
        };
        ctx.queue.push(registered, Rank::broker(at), event);
        self.emit_state(ctx, at);
    }

    /// Attempts registration. On success the broker catches up with metadata and is unfenced.
    pub(crate) fn on_registration(
        &mut self,
        ctx: &mut Context<'_>,
        at: BrokerIndex,
        incarnation: u32,
    ) {
        if self.brokers[at.index()].incarnation != incarnation || self.fails_to_start(ctx, at) {
            return;
        }
        let settings = self.brokers[at.index()].settings.controller;
        let session = SimSpan::from_millis(settings.broker_session_timeout_ms);
        let last = self.controller.last_heartbeat(at);
        let is_known = self.controller.fencing(at) == Fencing::Unfenced;
        if !self.is_controlled(ctx) || is_known && ctx.now < last + session {
            // No controller is active, or a new one still holds a session for the earlier process.
            let interval = SimSpan::from_millis(settings.broker_heartbeat_interval_ms.max(1));
            let event = Event::Registration {
                broker: at,
                incarnation,
            };
            return ctx.queue.push(ctx.now + interval, Rank::broker(at), event);
        }
        self.enter(ctx, at);
    }

    fn enter(&mut self, ctx: &mut Context<'_>, at: BrokerIndex) {
        let broker = &mut self.brokers[at.index()];
        broker.process = Process::Up;
        broker.schedule_tasks(ctx.queue, at, ctx.now);
        self.controller.renew_session(at, ctx.now);
        if !self.transactions.state_log().is_empty() {
            let broker = (at, &self.brokers[at.index()]);
            schedule_scan(ctx.queue, broker, ctx.now);
        }
        self.register(ctx, at);
        self.brokers[at.index()].image = self.controller.shared_image();
        self.unfence(ctx, at);
        self.delete_replicas(at);
        let partitions = self.brokers[at.index()].replica_of.clone();
        self.follow(ctx, at, &partitions);
        self.welcome_fetchers(ctx, at);
        self.log_epochs(ctx, at, None);
        ctx.log_broker(at, BrokerEvent::Started);
    }

    /// Registers a new process, initially fenced. After an unclean shutdown it may have lost
    /// unflushed data, so it leaves every ISR and ELR (`handleUncleanBrokerShutdown`).
    fn register(&mut self, ctx: &mut Context<'_>, at: BrokerIndex) {
        let crashed = self.brokers[at.index()].last_end == LastEnd::Crash;
        if !crashed && self.controller.fencing(at) == Fencing::Fenced {
            return;
        }
        let mut image = self.controller.image().clone();
        image.unfenced[at.index()] = false;
        let why = if crashed {
            Retirement::AfterCrash
        } else {
            Retirement::Clean
        };
        self.retire(&mut image, at, why);
        self.log_registration(ctx, (at, Registration::AfterCrash), &image);
        self.brokers[at.index()].last_end = LastEnd::Clean;
        self.publish(ctx, image);
    }

    /// A broker's state as shown to an operator.
    pub fn state_of(&self, broker: BrokerIndex) -> BrokerState {
        self.brokers[broker.index()].state(self.controller.fencing(broker))
    }

    pub(crate) fn is_unfenced(&self, broker: BrokerIndex) -> bool {
        self.controller.fencing(broker) == Fencing::Unfenced
    }
}

impl Cluster {
    /// Drops a broker's responses on the next `count` connections that get a Produce response.
    pub(crate) fn swallow(&mut self, broker: BrokerIndex, count: u32) {
        self.brokers[broker.index()].swallow += count;
    }

    /// Whether responses are dropped on a producer's newest connection to a broker.
    pub(crate) fn swallows(&self, broker: BrokerIndex, producer: ProducerIndex) -> bool {
        let sockets = self.brokers[broker.index()].producers.of(producer.index());
        sockets.last().is_some_and(|socket| socket.swallows)
    }

    /// Makes the next `count` batches for a partition fail with this error.
    pub fn inject(&mut self, partition: PartitionIndex, error: ErrorCode, count: u32) {
        let injected = &mut self.partitions[partition.index()].injected;
        injected.extend(std::iter::repeat_n(error, count.min(INJECTED_MAX) as usize));
    }
}

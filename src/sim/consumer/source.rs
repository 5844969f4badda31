//! The consumer half of a consume-transform-produce application (a `source` load): it hands the
//! records of each `poll()` to a producer and waits for the result.
//!
//! Source: `ExactlyOnceMessageProcessor` in Kafka's examples. This side decides when a transaction
//! ends, because it must end before the member rejoins its group.

use crate::compact::SortedMap;
use crate::sim::command::ConsumerFault;
use crate::sim::config::source::{SourceCommit, SourceConfig};
use crate::sim::consumer::Consumer;
use crate::sim::consumer::application::Stage;
use crate::sim::ids::{PartitionIndex, TopicPartition};
use crate::sim::protocol::consumer::Identity;
use crate::sim::protocol::source::{Completion, HANDOVER, Polled, Signal, Work};
use crate::sim::runtime::context::Context;
use crate::sim::runtime::event::Event;
use crate::sim::time::{SimSpan, SimTime};
use crate::sim::view::ProcessState;

/// The timeout of `poll()`. An empty result commits a transaction that is short of its `records`.
const POLL_TIMEOUT: SimSpan = SimSpan::from_seconds(1);

/// The consumer's half of one process.
#[derive(Clone, Debug)]
pub(super) struct Source {
    config: SourceConfig,
    process: u16,
    /// Work that the producer has not received yet.
    outgoing: Option<Work>,
    /// Whether the thread is in the producer.
    is_producing: bool,
    /// Whether the loop ends after its current work.
    is_stopping: bool,
    transaction: Option<Transaction>,
    /// Where reading began, for a rewind on a partition without a committed offset.
    first_offsets: SortedMap<PartitionIndex, u64>,
    /// Until a `commitAsync()` succeeds: when the work ended, and when the next one is due.
    uncommitted: Option<(SimTime, SimTime)>,
}

/// What was read for the open transaction.
#[derive(Clone, Debug)]
struct Transaction {
    identity: Identity,
    began: SimTime,
    last_read: SimTime,
    records: u64,
    offsets: SortedMap<TopicPartition, u64>,
}

impl Source {
    fn new(config: SourceConfig, process: u16) -> Self {
        Self {
            config,
            process,
            outgoing: None,
            is_producing: false,
            is_stopping: false,
            transaction: None,
            first_offsets: SortedMap::new(),
            uncommitted: None,
        }
    }

    /// When the open transaction must be committed.
    fn commit_at(&self) -> SimTime {
        let Some(open) = &self.transaction else {
            return SimTime::NEVER;
        };
        match self.config.commit {
            _ if self.is_stopping => open.began,
            SourceCommit::Every(span) => open.began + span,
            SourceCommit::Records(most) if open.records < most.into() => {
                open.last_read + POLL_TIMEOUT
            }
            _ => open.began,
        }
    }
}

impl Consumer {
    /// Makes this consumer part of a producer's process, which starts it.
    pub(crate) fn attach_source(&mut self, config: SourceConfig) {
        self.source = Some(Box::new(Source::new(config, 0)));
        self.start = SimTime::NEVER;
    }

    /// Refuses commands that would separate the consumer from its producer's process.
    pub(crate) fn check_standalone(&self) -> Result<(), &'static str> {
        match self.source {
            Some(_) => Err("the consumer belongs to a `source` load; use a `producer` command"),
            None => Ok(()),
        }
    }

    pub(super) fn is_producing(&self) -> bool {
        self.source.as_ref().is_some_and(|it| it.is_producing)
    }

    pub(super) fn is_transactional_source(&self) -> bool {
        let source = self.source.as_ref();
        source.is_some_and(|it| it.config.commit.is_transactional())
    }

    pub(super) fn has_open_transaction(&self) -> bool {
        let source = self.source.as_ref();
        source.is_some_and(|it| it.transaction.is_some())
    }

    pub(super) fn first_offset(&self, partition: PartitionIndex) -> Option<u64> {
        self.source.as_ref()?.first_offsets.get(&partition).copied()
    }

    /// The most records that the next `poll()` may return.
    pub(super) fn poll_limit(&self) -> u64 {
        let limit = u64::from(self.settings.max_poll_records);
        let Some(source) = &self.source else {
            return limit;
        };
        let SourceCommit::Records(most) = source.config.commit else {
            return limit;
        };
        let taken = source.transaction.as_ref().map_or(0, |it| it.records);
        limit.min(u64::from(most).saturating_sub(taken))
    }

    /// Ends the open transaction if it is due or the group rebalances. Returns whether it did.
    pub(super) fn commit_if_due(&mut self, ctx: &mut Context<'_>) -> bool {
        let Some(source) = self.source.as_ref().filter(|it| it.transaction.is_some()) else {
            return false;
        };
        let at = source.commit_at();
        if at > ctx.now && !self.is_held_up() {
            self.wake_by(at);
            return false;
        }
        self.application.stage = Stage::Processing { until: ctx.now };
        self.hand_over(ctx, ctx.now, &[]);
        true
    }

    /// Leaves the group if a deploy has asked for that. Returns whether it did.
    pub(super) fn close_if_stopping(&mut self, ctx: &mut Context<'_>) -> bool {
        let is_stopping = self.source.as_ref().is_some_and(|it| it.is_stopping);
        if is_stopping {
            self.close(ctx);
            self.wake_producer(ctx, ctx.now);
        }
        is_stopping
    }

    /// Passes polled records to the producer at `ready`. Without records, the work is a commit.
    pub(super) fn hand_over(&mut self, ctx: &mut Context<'_>, ready: SimTime, ranges: &[Polled]) {
        let mut identity = self.identity();
        let Some(source) = &mut self.source else {
            return;
        };
        for range in ranges {
            let first = source.first_offsets.entry(range.partition);
            first.or_insert(range.from);
        }
        let mut offsets = None;
        if source.config.commit.is_transactional() {
            let open = source.transaction.get_or_insert_with(|| Transaction {
                identity,
                began: ctx.now,
                last_read: ctx.now,
                records: 0,
                offsets: SortedMap::new(),
            });
            for range in ranges {
                open.records += range.to - range.from;
                open.offsets.insert(range.partition.name(), range.to);
            }
            open.last_read = ctx.now;
            identity = open.identity;
            if ranges.is_empty() || source.commit_at() <= ctx.now {
                let ended = source.transaction.take();
                offsets = ended.map(|it| it.offsets.into_iter().collect());
            }
        }
        source.is_producing = true;
        source.outgoing = Some(Work {
            process: source.process,
            ranges: ranges.to_vec(),
            offsets,
            identity,
        });
        self.wake_producer(ctx, ready);
    }

    /// Schedules the producer to pick up work, or to notice that this consumer has closed.
    pub(super) fn wake_producer(&self, ctx: &mut Context<'_>, ready: SimTime) {
        if let Some(source) = &self.source {
            let producer = source.config.producer;
            let at = ready + HANDOVER;
            ctx.network.expect(producer, at);
            ctx.queue.push(at, self.rank, Event::SourcePolled(producer));
        }
    }

    /// The work that waits for the producer.
    pub(crate) fn take_work(&mut self) -> Option<Work> {
        self.source.as_mut()?.outgoing.take()
    }

    /// The process that has closed this consumer, for a deploy or because `poll()` threw.
    pub(crate) fn closed_process(&self) -> Option<u16> {
        let source = self.source.as_ref()?;
        (self.state == ProcessState::Closed).then_some(source.process)
    }

    /// Follows the producer's process, or continues after its work.
    pub(crate) fn on_signal(&mut self, ctx: &mut Context<'_>, signal: Signal) {
        let Some(source) = &mut self.source else {
            return;
        };
        let fault = match signal {
            Signal::Started(process) => {
                **source = Source::new(source.config, process);
                self.start_process(ctx);
                return self.act(ctx);
            }
            Signal::Done(completion, _) => return self.on_work_done(ctx, completion),
            Signal::Stopping => {
                source.is_stopping = true;
                return self.act(ctx);
            }
            Signal::Paused => ConsumerFault::Pause,
            Signal::Resumed => ConsumerFault::Resume,
            Signal::Exited(_) => ConsumerFault::Crash,
        };
        // It fails only if the consumer has already closed.
        let _closed = self.apply_fault(ctx, fault);
    }

    fn on_work_done(&mut self, ctx: &mut Context<'_>, completion: Completion) {
        let Some(source) = &mut self.source else {
            return;
        };
        source.is_producing = false;
        if completion == Completion::Failed {
            // `seek()` to the committed offsets.
            source.transaction = None;
            self.buffered.clear();
            let partitions = self.subscription.partitions();
            self.subscription.assign(&partitions, false);
            self.back_off_offsets(ctx);
        } else if !source.config.commit.is_transactional()
            && self.settings.auto_commit_interval_ms.is_none()
        {
            source.uncommitted = Some((ctx.now, ctx.now + POLL_TIMEOUT));
            self.send_commit(ctx);
        }
        self.act(ctx);
    }

    /// The loop also commits after an empty `poll()`, which matters only after a failed commit.
    pub(super) fn repeat_commit(&mut self, ctx: &mut Context<'_>) {
        let Some((_, due)) = self.source.as_mut().and_then(|it| it.uncommitted.as_mut()) else {
            return;
        };
        let is_due = *due <= ctx.now;
        if is_due {
            *due = ctx.now + POLL_TIMEOUT;
        }
        let due = *due;
        self.wake_by(due);
        if is_due {
            self.send_commit(ctx);
        }
    }

    /// A commit that was sent at this time has succeeded.
    pub(super) fn note_committed(&mut self, sent: SimTime) {
        if let Some(source) = &mut self.source {
            source.uncommitted.take_if(|(ended, _)| *ended <= sent);
        }
    }
}

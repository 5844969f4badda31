//! A broker's only log directory: throughput, size, failure and recovery.
//!
//! One queue takes leader and follower writes in order. Source: `LogDirFailureChannel`,
//! `LogManager.handleLogDirFailure`, `LogLoader.recoverLog`.

use std::collections::VecDeque;
use std::ops::Range;

use crate::sim::cluster::Cluster;
use crate::sim::cluster::broker::Process;
use crate::sim::config::BrokerConfig;
use crate::sim::config::host::Capacity;
use crate::sim::fact::log_event::BrokerEvent;
use crate::sim::fact::symptom::Detail;
use crate::sim::ids::BrokerIndex;
use crate::sim::runtime::context::Context;
use crate::sim::runtime::event::Event;
use crate::sim::runtime::queue::Rank;
use crate::sim::runtime::speedup::Speedup;
use crate::sim::time::{NANOS_PER_SECOND, SimSpan, SimTime};

/// From the first failed write to the end of the process. Calibrated with the `disks` probe.
const HALT_DELAY: SimSpan = SimSpan::from_millis(600);
/// Bytes per second that one thread recovers. Calibrated with the `disks` probe.
const RECOVERY_RATE: u64 = 300_000_000;
/// Shorter recoveries are not reported.
const RECOVERY_WORTH_REPORTING: SimSpan = SimSpan::from_millis(100);

#[derive(Clone, Debug)]
pub struct Disk {
    /// Write throughput in bytes per second; `None` is unlimited.
    pub rate: Option<u64>,
    /// When all queued writes are done.
    pub(crate) free_at: SimTime,
    /// Bytes written so far.
    pub bytes: u64,
    pub(crate) space: Space,
    pub(crate) capacity: Capacity,
    /// Bytes that can be written before disk usage must be recomputed.
    headroom: u64,
    recovery_rate: u64,
    /// The size of the file that `disk full` has left. It is only reported, and refuses no write.
    filler: Option<u64>,
    /// The total time of all writes, including queued ones.
    busy: SimSpan,
    /// When the last uninterrupted run of writes begins, and the earlier runs that had not ended
    /// when it was queued.
    busy_from: SimTime,
    earlier: VecDeque<Range<SimTime>>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Space {
    Free,
    /// Every write fails, until `disk heal` or `disk resize`.
    Full,
}

impl Disk {
    pub(super) fn new(config: &BrokerConfig) -> Self {
        Self {
            rate: config.append_rate,
            free_at: SimTime::ZERO,
            bytes: 0,
            space: Space::Free,
            capacity: config.host.disk,
            headroom: 0,
            recovery_rate: config.host.recovery_rate.unwrap_or(RECOVERY_RATE),
            filler: None,
            busy: SimSpan::ZERO,
            busy_from: SimTime::ZERO,
            earlier: VecDeque::new(),
        }
    }

    /// Queues a write that starts no earlier than `ready`, and returns its completion time.
    #[inline]
    pub(super) fn write(&mut self, now: SimTime, ready: SimTime, bytes: u64) -> SimTime {
        self.bytes += bytes;
        let Some(rate) = self.rate else {
            // A disk without a limit reports its load against 1 GB/s.
            self.busy += SimSpan::from_nanos(bytes);
            return ready;
        };
        if self.free_at < ready {
            if now < self.free_at {
                while self.earlier.front().is_some_and(|it| it.end <= now) {
                    self.earlier.pop_front();
                }
                self.earlier.push_back(self.busy_from..self.free_at);
            }
            self.free_at = ready;
            self.busy_from = ready;
        }
        let took = transfer_time(bytes, rate);
        self.busy += took;
        self.free_at += took;
        self.free_at
    }

    /// Returns how much sooner the queued writes end, if they do.
    fn set_rate(&mut self, now: SimTime, rate: Option<u64>) -> Option<Speedup> {
        let old_rate = std::mem::replace(&mut self.rate, rate);
        let runs = self
            .earlier
            .iter()
            .cloned()
            .chain(Some(self.busy_from..self.free_at));
        let speedup = Speedup::new(now, runs, old_rate, rate)?;
        let worked = self.busy_time(now);
        for run in &mut self.earlier {
            *run = speedup.apply(run.start)..speedup.apply(run.end);
        }
        self.busy_from = speedup.apply(self.busy_from);
        self.free_at = speedup.apply(self.free_at);
        self.busy = worked + self.queued_time(now);
        Some(speedup)
    }

    /// The time that the queued writes still take.
    fn queued_time(&self, now: SimTime) -> SimSpan {
        let earlier = self
            .earlier
            .iter()
            .map(|it| it.end.since(now.max(it.start)));
        earlier.fold(self.free_at.since(now.max(self.busy_from)), |sum, it| {
            sum + it
        })
    }

    /// The time spent writing so far. It never decreases.
    fn busy_time(&self, now: SimTime) -> SimSpan {
        let queued = self.queued_time(now);
        SimSpan::from_nanos(self.busy.as_nanos().saturating_sub(queued.as_nanos()))
    }

    pub(super) fn drop_queued_writes(&mut self, now: SimTime) {
        self.busy = self.busy_time(now);
        self.free_at = now;
        self.earlier.clear();
    }

    pub(super) fn free(&mut self) {
        self.space = Space::Free;
        self.filler = None;
    }
}

fn transfer_time(bytes: u64, rate: u64) -> SimSpan {
    let nanos = u128::from(bytes) * u128::from(NANOS_PER_SECOND) / u128::from(rate.max(1));
    SimSpan::from_nanos(u64::try_from(nanos).unwrap_or(u64::MAX))
}

impl Cluster {
    /// Bytes used by the broker's replicas and by data from before the run.
    pub(crate) fn disk_used(&self, at: BrokerIndex) -> u64 {
        let broker = &self.brokers[at.index()];
        let replicas = broker.replica_of.iter();
        let logs = replicas.map(|index| self.partitions[index.index()].replica_bytes(at));
        logs.fold(broker.disk.capacity.used, u64::saturating_add)
    }

    /// The size of the file that `disk full` has left, up to what the logs leave of the disk.
    /// It is 0 on a disk without a size.
    pub(crate) fn disk_filler(&self, at: BrokerIndex) -> Option<u64> {
        let disk = &self.brokers[at.index()].disk;
        let filler = disk.filler?;
        let size = disk.capacity.size.unwrap_or(0);
        let room = size.saturating_sub(self.disk_used(at));
        Some(match disk.space {
            Space::Full => room,
            Space::Free => room.min(filler),
        })
    }

    pub(crate) fn disk_busy_time(&self, at: BrokerIndex, now: SimTime) -> SimSpan {
        self.brokers[at.index()].disk.busy_time(now)
    }

    /// `disk full`: a file takes all free space.
    pub(super) fn write_filler(&mut self, ctx: &mut Context<'_>, at: BrokerIndex) {
        self.brokers[at.index()].disk.filler = Some(0);
        self.fill_disk(ctx, at);
    }

    /// Returns whether `bytes` more fit. If not, the log directory fails.
    #[inline]
    pub(super) fn reserve_space(
        &mut self,
        ctx: &mut Context<'_>,
        at: BrokerIndex,
        bytes: u64,
    ) -> bool {
        let disk = &self.brokers[at.index()].disk;
        let (Space::Free, Some(size)) = (disk.space, disk.capacity.size) else {
            return disk.space == Space::Free;
        };
        let headroom = if bytes <= disk.headroom {
            disk.headroom
        } else {
            size.saturating_sub(self.disk_used(at))
        };
        self.brokers[at.index()].disk.headroom = headroom.saturating_sub(bytes);
        if headroom < bytes {
            self.fill_disk(ctx, at);
        }
        bytes <= headroom
    }

    /// Writes fail from now on. The metadata log shares the directory, so even an idle broker soon
    /// notices.
    fn fill_disk(&mut self, ctx: &mut Context<'_>, at: BrokerIndex) {
        let broker = &mut self.brokers[at.index()];
        broker.disk.space = Space::Full;
        if !matches!(broker.process, Process::Down | Process::Starting) {
            ctx.log_broker(
                at,
                BrokerEvent::DiskFull(broker.replica_of.first().copied()),
            );
            broker.is_halting = true;
            self.has_exit_causes = true;
            let event = Event::LogDirectoryFailed {
                broker: at,
                incarnation: broker.incarnation,
            };
            ctx.queue
                .push(ctx.now + HALT_DELAY, Rank::broker(at), event);
        }
    }

    pub(crate) fn on_log_directory_failed(
        &mut self,
        ctx: &mut Context<'_>,
        at: BrokerIndex,
        incarnation: u32,
    ) {
        if self.brokers[at.index()].incarnation == incarnation {
            ctx.broker_symptom(at, Detail::LogDirectoryFailed { is_starting: false });
            self.kill(ctx, at, 0);
        }
    }

    /// Kills a starting broker whose disk is still full, and returns whether it did.
    pub(super) fn fails_to_start(&mut self, ctx: &mut Context<'_>, at: BrokerIndex) -> bool {
        let is_full = self.brokers[at.index()].is_full();
        if is_full {
            ctx.broker_symptom(at, Detail::LogDirectoryFailed { is_starting: true });
            self.kill(ctx, at, 0);
        }
        is_full
    }

    pub(crate) fn resize_disk(&mut self, ctx: &mut Context<'_>, at: BrokerIndex, size: u64) {
        let used = self.disk_used(at);
        let filler = self.disk_filler(at);
        let disk = &mut self.brokers[at.index()].disk;
        // If the filler file would fill the new size, assume a new volume with only Kafka's data.
        disk.filler = filler.filter(|&it| disk.capacity.size.is_some() && used + it < size);
        disk.capacity.size = Some(size);
        disk.headroom = 0;
        disk.space = Space::Free;
        self.has_exit_causes = true;
        if size <= used {
            self.fill_disk(ctx, at);
        }
    }

    pub(crate) fn revert_disk_rate(&mut self, ctx: &mut Context<'_>, at: BrokerIndex) {
        self.set_disk_rate(ctx, at, ctx.config.brokers[at.index()].append_rate);
    }

    /// A higher rate also applies to the queued writes, and frees the handlers that wait for them.
    pub(super) fn set_disk_rate(
        &mut self,
        ctx: &mut Context<'_>,
        at: BrokerIndex,
        rate: Option<u64>,
    ) {
        let broker = &mut self.brokers[at.index()];
        let Some(speedup) = broker.disk.set_rate(ctx.now, rate) else {
            return;
        };
        broker.handlers.speed_up(ctx.now, &speedup);
        self.background.speed_up(at, &speedup);
        ctx.queue.reschedule(|due, event| match event {
            Event::RequestHandled {
                broker, request, ..
            } if broker == at => {
                let request = ctx.requests.get_mut(request);
                request.dequeued = speedup.apply(request.dequeued);
                speedup.apply(due)
            }
            Event::CallHandled { broker, .. } if broker == at => speedup.apply(due),
            Event::FollowerAppended(fetcher) if fetcher.follower == at => speedup.apply(due),
            _ => due,
        });
    }

    /// After an unclean shutdown every active segment is read again. One thread recovers one log.
    /// Data from before the run counts as half a segment per replica, as far as there is any.
    pub(super) fn recover_logs(&self, ctx: &mut Context<'_>, at: BrokerIndex) -> SimSpan {
        let broker = &self.brokers[at.index()];
        let replicas = broker
            .replica_of
            .iter()
            .map(|index| &self.partitions[index.index()]);
        let earlier = broker.disk.capacity.used / broker.replica_of.len().max(1) as u64;
        let mut total = 0;
        let mut largest = 0;
        for partition in replicas {
            let half = u64::from(partition.settings.segment_bytes / 2);
            let bytes = partition
                .active_segment_bytes()
                .min(partition.replica_bytes(at))
                + earlier.min(half);
            total += bytes;
            largest = largest.max(bytes);
        }
        let threads = broker.settings.recovery_threads;
        let took = transfer_time(largest.max(total / threads), broker.disk.recovery_rate);
        if took >= RECOVERY_WORTH_REPORTING {
            let logs = broker.replica_of.len();
            ctx.broker_symptom(at, Detail::LogRecovery { logs, took });
        }
        took
    }
}

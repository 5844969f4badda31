//! Takes and thins out the snapshots from which a session rewinds, within a memory limit.
//!
//! Snapshots are spaced by effort: the estimated wall-clock time to replay from one to the next. A
//! seek therefore costs about the same in busy and quiet parts of a run.
//!
//! Invariants: the state at time zero is always kept; all snapshots together take at most about
//! [`BYTES_MAX`], or [`LARGE_BYTES_MAX`] if only a few fit. At the limit, every second snapshot is
//! dropped and the spacing doubles.

use std::sync::Arc;
use std::time::Duration;

use crate::insight::Insight;
use crate::logs::Logs;
use crate::rehearsal::Rehearsal;
use crate::rehearsal::narration::Narrator;
use crate::sim::Simulation;
use crate::sim::time::{SimSpan, SimTime};

use super::{Memory, Session};

/// The memory limit for all snapshots, in bytes. Shared data is extra: 16 MiB of series each time
/// that their resolution halves, and individually tracked records.
pub const BYTES_MAX: usize = 192 << 20;
/// For a large cluster, the limit grows up to this in order to hold [`LARGE_COUNT`] snapshots.
const LARGE_BYTES_MAX: usize = 400 << 20;
const LARGE_COUNT: usize = 8;
/// The memory limit of a run that keeps snapshots only for its replays.
const FORK_BYTES_MAX: usize = 48 << 20;
/// Least replay effort between snapshots per byte copied, so that copying takes a tenth of a run.
const PER_BYTE: u64 = 3;
/// A replay that takes more than this is noticeable.
pub(super) const NOTICEABLE: Duration = Duration::from_millis(300);
/// Cache misses add [`PER_EVENT`] to an event's cost for every this many clients.
const CLIENTS_PER_SLOWDOWN: usize = 100;
/// A long seek keeps a snapshot this far before its target, for the next step back.
const NEAR: SimSpan = SimSpan::from_millis(300);
/// The initial effort between snapshots: a seek stays within 100 ms on a much slower machine.
const SPACING: Effort = Effort(20_000_000);
/// Nanoseconds to handle an event, including insight's share.
const PER_EVENT: u64 = 250;
/// Nanoseconds that an application's send loop takes per record.
const PER_RECORD: u64 = 16;
/// Nanoseconds to sample all metrics once.
const PER_SAMPLE: u64 = 20_000;
/// The minimum size charged for a snapshot, in bytes.
const SNAPSHOT_BYTES_MIN: usize = 64 << 10;

/// Estimated replay time, in nanoseconds on the machine where the constants were measured.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct Effort(u64);

impl Effort {
    /// In engine events, with records and samples counted as events of the same cost.
    pub(crate) const fn events(self) -> u64 {
        self.0 / PER_EVENT
    }

    /// The effort from time zero to the current state.
    pub(crate) fn of(simulation: &Simulation) -> Self {
        let config = simulation.config();
        let records: u64 = simulation
            .exact_producers()
            .map(|producer| simulation.producer_totals(producer).records_sent)
            .sum();
        let samples = simulation.now().as_nanos() / config.sample.as_nanos().max(1);
        let events = simulation.events_handled().saturating_mul(PER_EVENT);
        Self(
            events
                .saturating_add(records.saturating_mul(PER_RECORD))
                .saturating_add(samples.saturating_mul(PER_SAMPLE)),
        )
    }
}

/// The state of a run at an earlier time.
#[derive(Clone, Debug)]
pub(super) struct Snapshot {
    pub(super) simulation: Simulation,
    pub(super) insight: Insight,
    pub(super) logs: Logs,
    pub(super) rehearsal: Option<Rehearsal>,
    pub(super) narrator: Narrator,
    /// The number of operations submitted to the engine by then.
    pub(super) given: usize,
    pub(super) next_sample: SimTime,
}

impl Snapshot {
    fn now(&self) -> SimTime {
        self.simulation.now()
    }
}

/// A snapshot with its position and size.
#[derive(Debug)]
struct Kept {
    snapshot: Snapshot,
    /// The effort from time zero to the snapshot.
    effort: Effort,
    /// Bytes not shared with other snapshots.
    bytes: usize,
}

/// All snapshots, oldest first; shared with clones of the run.
#[derive(Clone, Debug)]
pub(super) struct Snapshots {
    pub(super) memory: Memory,
    /// See [`Session::keep_forks`].
    has_forks: bool,
    kept: Vec<Arc<Kept>>,
    spacing: Effort,
    bytes: usize,
    /// An extra snapshot from just before the last step back, which makes the next step fast.
    near: Option<Arc<Snapshot>>,
    /// The time at which to take the next `near` snapshot.
    near_at: SimTime,
}

impl Snapshots {
    pub(super) fn new(memory: Memory) -> Self {
        Self {
            memory,
            has_forks: false,
            kept: Vec::new(),
            spacing: SPACING,
            bytes: 0,
            near: None,
            near_at: SimTime::NEVER,
        }
    }

    /// The latest snapshot at or before `at`.
    pub(super) fn before(&self, at: SimTime) -> Option<&Snapshot> {
        let kept = self.kept.iter().map(|kept| &kept.snapshot);
        kept.chain(self.near.as_deref())
            .filter(|snapshot| snapshot.now() <= at)
            .max_by_key(|snapshot| snapshot.now())
    }

    /// Whether a new snapshot is due.
    fn is_due(&self, now: SimTime, effort: Effort) -> bool {
        self.kept.last().is_none_or(|last| {
            let spacing = self.spacing.0.max(last.bytes as u64 * PER_BYTE);
            last.snapshot.now() < now && last.effort.0.saturating_add(spacing) <= effort.0
        })
    }

    /// Drops snapshots until one of this size fits.
    fn free_capacity(&mut self, bytes: usize) {
        let limit = (bytes * LARGE_COUNT).clamp(BYTES_MAX, LARGE_BYTES_MAX);
        // Below two there is nothing to thin out.
        while limit < self.bytes + bytes && 1 < self.kept.len() {
            self.thin_out();
        }
    }

    fn keep(&mut self, kept: Kept) {
        self.bytes += kept.bytes;
        self.kept.push(Arc::new(kept));
    }

    fn thin_out(&mut self) {
        let mut index = 0;
        let count = self.kept.len() as u64;
        let covered = self.kept.last().map_or(0, |last| last.effort.0);
        self.spacing = self.spacing.max(Effort(covered / count));
        // The first one, at time zero, stays.
        self.kept.retain(|_| {
            index += 1;
            index % 2 == 1
        });
        self.bytes = self.kept.iter().map(|kept| kept.bytes).sum();
        self.spacing = Effort(self.spacing.0.saturating_mul(2));
    }

    /// Keeps only the snapshots that are still states of the run.
    pub(super) fn retain(&mut self, is_valid: impl Fn(&Snapshot) -> bool) {
        self.kept.retain(|kept| is_valid(&kept.snapshot));
        self.bytes = self.kept.iter().map(|kept| kept.bytes).sum();
        self.near = self.near.take().filter(|near| is_valid(near));
    }

    /// Whether snapshots are enabled.
    pub(super) fn are_kept(&self) -> bool {
        self.memory == Memory::Snapshots
    }

    pub(super) fn len(&self) -> usize {
        self.kept.len()
    }

    /// The approximate size of all snapshots, in bytes.
    pub(super) fn bytes(&self) -> usize {
        self.bytes
    }
}

impl Session {
    /// The work of the run so far, in engine events.
    pub(crate) fn events(&self) -> u64 {
        Effort::of(&self.simulation).events()
    }

    /// Replaces the snapshots with one of the present, which must be the start of the run.
    pub(super) fn restart_snapshots(&mut self) {
        self.snapshots = Snapshots::new(self.snapshots.memory);
        self.keep_snapshot();
    }

    /// Keeps only the snapshot of the start, for a run that is put aside.
    pub(crate) fn shed_snapshots(&mut self) {
        self.snapshots.retain(|it| it.now() == SimTime::ZERO);
    }

    /// Keeps a snapshot from before each later command of the timeline, and one of the first page,
    /// from which a replay can begin.
    pub(crate) const fn keep_forks(&mut self) {
        self.snapshots.has_forks = true;
    }

    fn is_last_sample_before_command(&self) -> bool {
        let timeline = &self.spec.scenario.config.timeline;
        let next = timeline.get(timeline.partition_point(|it| it.0 <= self.now()));
        next.is_some_and(|it| it.0 <= self.next_sample) || self.called_at() == Some(self.now())
    }

    /// Takes a snapshot if one is due.
    pub(super) fn keep_snapshot(&mut self) {
        let can_rewind = self.snapshots.are_kept();
        let is_fork = self.snapshots.has_forks && self.is_last_sample_before_command();
        if !can_rewind && !is_fork {
            return;
        }
        if self.snapshots.near_at <= self.now() {
            self.snapshots.near_at = SimTime::NEVER;
            self.keep_near();
        }
        let effort = Effort::of(&self.simulation);
        if self.snapshots.is_due(self.now(), effort) {
            let bytes = self.simulation.bytes_copied() + self.insight.bytes_copied();
            let bytes = bytes + self.logs.bytes_copied();
            if !can_rewind && FORK_BYTES_MAX < self.snapshots.bytes + bytes {
                return;
            }
            self.snapshots.free_capacity(bytes);
            self.snapshots.keep(Kept {
                snapshot: self.copied(),
                effort,
                bytes: bytes.max(SNAPSHOT_BYTES_MIN),
            });
        }
    }

    /// Replaces the `near` snapshot, used for stepping back, with the current state.
    pub(super) fn keep_near(&mut self) {
        let is_current = |near: &Arc<Snapshot>| near.now() == self.simulation.now();
        if !self.snapshots.near.as_ref().is_some_and(is_current) {
            // Drop the old one first, so that the two are never in memory together.
            self.snapshots.near = None;
            self.snapshots.near = Some(Arc::new(self.copied()));
        }
    }

    /// The estimated wall-clock time to replay `span` of this run.
    pub(crate) fn replay_time(&self, span: SimSpan) -> Duration {
        let config = self.simulation.config();
        let consumers = config
            .consumers
            .iter()
            .filter(|it| self.simulation.focus().has_group(it.group));
        let slowdown = 1
            + (self.simulation.exact_producers().count() + consumers.count())
                / CLIENTS_PER_SLOWDOWN;
        let share = span.as_nanos() as f64 / self.now().as_nanos().max(1) as f64;
        let nanos = Effort::of(&self.simulation).0 as f64 * slowdown as f64 * share;
        Duration::from_nanos(nanos as u64)
    }

    /// Whether going back to `at` takes a noticeable time.
    pub(super) fn is_far_back(&self, at: SimTime) -> bool {
        let replayed = self.snapshots.before(at).map(|it| at.since(it.now()));
        replayed.is_some_and(|it| self.replay_time(it) > NOTICEABLE)
    }

    /// Before a slow seek back to `at`, arranges for a snapshot shortly before that time.
    pub(crate) fn prepare_for_steps_back(&mut self, at: SimTime) {
        let near_at = SimTime::ZERO + at.since(SimTime::ZERO + NEAR);
        let is_wanted = at < self.now() && self.is_far_back(near_at);
        self.snapshots.near_at = if is_wanted { near_at } else { SimTime::NEVER };
    }

    fn copied(&self) -> Snapshot {
        Snapshot {
            simulation: self.simulation.clone(),
            insight: self.insight.clone(),
            logs: self.logs.clone(),
            rehearsal: self.rehearsal.clone(),
            narrator: self.narrator.clone(),
            given: self.given,
            next_sample: self.next_sample,
        }
    }
}

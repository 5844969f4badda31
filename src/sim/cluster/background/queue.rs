//! A background service's send queue for one partition: its buffered records, and the one bulk
//! (aggregated Produce requests) in flight to the leader.

use super::workload::{Route, Workload};
use crate::sim::cluster::Cluster;
use crate::sim::cluster::broker::bulk::{Batching, Bulk};
use crate::sim::ids::{BrokerIndex, PartitionIndex};
use crate::sim::time::{SimSpan, SimTime};

/// The records of all instances for one partition.
#[derive(Clone, Debug)]
pub(super) struct Queue {
    pub(super) partition: PartitionIndex,
    pub(super) share: f64,
    /// `accepted + diverted` at the last visit.
    pub(super) seen: f64,
    pub(super) waiting: f64,
    /// The part of `waiting` that accumulated while no leader was reachable. The rest counts as
    /// sent in small requests, up to the connection's capacity.
    unsent: f64,
    /// The waiting records arrived evenly since this time.
    oldest: SimTime,
    /// The leader that the clients know.
    pub(super) leader: Option<BrokerIndex>,
    pub(super) last_sent: SimTime,
    /// Consecutive bulks that this leader has rejected.
    refusals: u32,
    /// The number of records in each retry.
    retried: f64,
    pub(super) stage: Stage,
}

#[derive(Clone, Copy, Debug)]
pub(super) enum Stage {
    Idle,
    /// The bulk waits for the network, a request handler or the disk.
    Queued(Bulk),
    /// The bulk waits for the high watermark to reach this offset.
    Appended(Bulk, u64),
    /// The last bulk was rejected and requeued, and is retried at this time.
    Refused(SimTime),
}

impl Queue {
    pub(super) const fn new(partition: PartitionIndex, seen: f64, now: SimTime) -> Self {
        Self {
            partition,
            share: 0.0,
            seen,
            waiting: 0.0,
            unsent: 0.0,
            oldest: now,
            leader: None,
            last_sent: now,
            refusals: 0,
            retried: 0.0,
            stage: Stage::Idle,
        }
    }

    /// Removes the records of the next bulk, if there is one.
    pub(super) fn take(
        &mut self,
        workload: &Workload,
        route: Route,
        now: SimTime,
    ) -> Option<(u64, Batching)> {
        let allowed = match self.stage {
            _ if self.waiting < 1.0 => return None,
            Stage::Refused(retry) if now < retry => return None,
            _ if self.refusals > 0 => self.retried,
            _ => {
                self.retried = workload.retried(self.unsent);
                workload.allowance((self.waiting, self.unsent), route)
            }
        };
        let records = self.waiting.min(allowed.max(1.0)).floor();
        self.remove(records, now);
        self.last_sent = now;
        Some((records as u64, workload.batching(records, route)))
    }

    /// Marks all waiting records as unsent, after a lost connection or a leader change.
    pub(super) const fn disconnect(&mut self) {
        self.unsent = self.waiting;
        self.refusals = 0;
    }

    /// Requeues the records of a rejected bulk, and returns the time of their retry.
    pub(super) fn refuse(&mut self, bulk: &Bulk, workload: &Workload, now: SimTime) -> SimTime {
        let retry = now + workload.retry_backoff(self.refusals);
        self.waiting += bulk.records as f64;
        self.refusals = self.refusals.saturating_add(1);
        self.stage = Stage::Refused(retry);
        retry
    }

    /// Records an append. Returns whether it was a retry, behind which a backlog has built up.
    pub(super) const fn accept(&mut self, stage: Stage) -> bool {
        let is_retry = self.refusals > 0;
        if is_retry {
            self.disconnect();
        }
        self.stage = stage;
        is_retry
    }

    /// Drops the records that have waited for longer than the delivery timeout.
    pub(super) fn expire(&mut self, now: SimTime, timeout: Option<SimSpan>) {
        let age = now.since(self.oldest);
        if let Some(timeout) = timeout.filter(|it| *it < age && self.waiting >= 1.0) {
            self.remove(
                self.waiting * (1.0 - timeout.as_seconds() / age.as_seconds()),
                now,
            );
        } else if self.waiting < 1.0 {
            self.oldest = now;
        }
    }

    /// Removes the oldest records.
    fn remove(&mut self, records: f64, now: SimTime) {
        let span = now.since(self.oldest).as_nanos() as f64 * records / self.waiting;
        self.oldest += SimSpan::from_nanos(span as u64);
        self.waiting -= records;
        self.unsent = (self.unsent - records).max(0.0);
    }

    /// The leader at which the bulk awaits replication. A leader change ends that wait.
    pub(super) fn unacknowledged(&self, cluster: &Cluster) -> Option<BrokerIndex> {
        let Stage::Appended(bulk, end) = self.stage else {
            return None;
        };
        let partition = &cluster.partitions[self.partition.index()];
        let is_pending = (partition.high_watermark + 1..=partition.log.end_offset()).contains(&end);
        (is_pending && partition.is_led_by(bulk.broker)).then_some(bulk.broker)
    }

    /// Completes an acknowledged bulk, or returns the broker at which it still waits.
    pub(super) fn settle(&mut self, cluster: &mut Cluster, now: SimTime) -> Option<BrokerIndex> {
        let waiting = self.unacknowledged(cluster);
        if let (None, Stage::Appended(bulk, _)) = (waiting, self.stage) {
            let replicas = cluster.partitions[self.partition.index()].replicas.iter();
            let followers = replicas.filter(|it| it.broker != bulk.broker);
            let replicated = followers.map(|it| it.caught_up.min(now)).max();
            let replication = replicated.map_or(SimSpan::ZERO, |it| it.since(bulk.done));
            cluster.complete_bulk(&bulk, replication);
            self.stage = Stage::Idle;
        }
        waiting
    }
}

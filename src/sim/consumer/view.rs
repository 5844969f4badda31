//! Read-only snapshots and metrics of a simulated consumer, for the dashboard and reports.

use crate::kafka::metric_name::ConsumerMetric;
use crate::sim::consumer::Consumer;
use crate::sim::consumer::application::Stage;
use crate::sim::time::SimTime;
use crate::sim::view::{AssignedView, ConsumerView, LoopState, ProcessState};

impl Consumer {
    /// A full snapshot of the consumer.
    pub fn view(&self, now: SimTime) -> ConsumerView {
        self.view_with(self.assigned_views().collect(), now)
    }

    /// Changes whenever [`Consumer::assigned_views`] do.
    pub fn version(&self) -> u64 {
        self.subscription.version()
    }

    pub(crate) fn is_paused(&self) -> bool {
        self.state == ProcessState::Paused
    }

    /// Like [`Consumer::view`], with the views of its partitions already built.
    pub(crate) fn view_with(&self, assigned: Vec<AssignedView>, now: SimTime) -> ConsumerView {
        let until = match self.application.stage {
            Stage::Polling => LoopState::Polling,
            Stage::Processing { until } => LoopState::Processing {
                until: until.max(now),
            },
        };
        ConsumerView {
            index: self.me,
            group: self.group,
            state: self.state,
            stage: self.membership.stage,
            generation: self.membership.generation(),
            application: until,
            last_poll: self.application.last_poll,
            assigned,
            buffered_records: self.buffered.iter().map(|b| b.to - b.from).sum(),
            rate: self.micro_records_per_second.map(|rate| rate as f64 / 1e6),
            totals: self.totals,
        }
    }

    /// Partitions that it reads, in order.
    pub(crate) fn assigned_views(&self) -> impl Iterator<Item = AssignedView> {
        self.subscription
            .assigned()
            .iter()
            .map(|assigned| AssignedView {
                partition: assigned.partition,
                position: assigned.next_offset(),
            })
    }

    /// A metric as the client would report it now.
    pub fn metric(&self, metric: ConsumerMetric, now: SimTime) -> Option<f64> {
        if matches!(
            self.state,
            ProcessState::NotStarted | ProcessState::Exited | ProcessState::Closed
        ) {
            return None;
        }
        let ago = |then: SimTime| Some(now.since(then).as_seconds());
        match metric {
            ConsumerMetric::AssignedPartitions => Some(self.subscription.assigned().len() as f64),
            ConsumerMetric::LastHeartbeatSecondsAgo => ago(self.membership.last_heartbeat),
            ConsumerMetric::LastPollSecondsAgo => ago(self.application.last_poll),
            metric => self.metrics.read(metric, now),
        }
    }
}

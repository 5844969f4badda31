//! A partition's account: how many of its replicas are in sync, and what that means for it.

use crate::sim::Simulation;
use crate::sim::view::PartitionView;

/// From the best to the worst.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Health {
    InSync,
    /// A reassignment is in progress, and only its new replicas are out of sync.
    Moving,
    UnderReplicated,
    UnderMinIsr,
    Offline,
}

#[derive(Clone, Copy, Debug)]
pub(crate) struct PartitionAccount {
    /// The replicas that are in the ISR, and whose broker runs.
    pub(crate) in_sync: usize,
    /// Those that should be in sync, which leaves out the ones that are still being added.
    pub(crate) replicas: usize,
    /// By `in_sync`, so it shows a crash before the controller has noticed that.
    pub(crate) health: Health,
}

impl Health {
    /// As the controller sees it. That is what decides whether brokers accept a write.
    pub(crate) const fn of(view: &PartitionView) -> Self {
        Self::with(view, view.isr.len())
    }

    const fn with(view: &PartitionView, in_sync: usize) -> Self {
        if view.leader.is_none() {
            Self::Offline
        } else if in_sync < view.min_isr {
            Self::UnderMinIsr
        } else if in_sync < replication_factor(view) {
            Self::UnderReplicated
        } else if view.adding.is_empty() && view.removing.is_empty() {
            Self::InSync
        } else {
            Self::Moving
        }
    }

    /// Whether it accepts writes with `acks=all`.
    pub(crate) fn is_writable(self) -> bool {
        self < Self::UnderMinIsr
    }
}

impl PartitionAccount {
    #[inline]
    pub(crate) fn of(view: &PartitionView, simulation: &Simulation) -> Self {
        let running = view
            .isr
            .iter()
            .filter(|&&it| !simulation.is_broker_down(it));
        let in_sync = running.count();
        Self {
            in_sync,
            replicas: replication_factor(view),
            health: Health::with(view, in_sync),
        }
    }

    pub(crate) const fn lacks_replicas(self) -> bool {
        self.in_sync < self.replicas
    }
}

const fn replication_factor(view: &PartitionView) -> usize {
    view.replicas.len() - view.adding.len()
}

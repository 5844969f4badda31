//! Tracks aborted transactions for warnings, and raises one when the coordinator aborts a
//! transaction after `transaction.timeout.ms`.

use std::sync::Arc;

use super::{Checked, Checkup};
use crate::compact::SortedMap;
use crate::insight::observation::message::Message;
use crate::kafka::transaction::TransactionState;
use crate::sim::Simulation;
use crate::sim::fact::{Fact, Stamped};
use crate::sim::ids::ProducerIndex;
use crate::sim::time::SimTime;
use crate::sim::view::EndedBy;
use crate::text::number::moment;

/// By transactional id, for those that had an abort.
#[derive(Clone, Debug, Default)]
pub(super) struct AbortEvidence {
    ids: SortedMap<Arc<str>, Aborts>,
    /// Whether a transaction was aborted since the last sample.
    is_stale: bool,
}

#[derive(Clone, Debug, Default)]
struct Aborts {
    last_commit: Option<SimTime>,
    /// Aborts since that commit.
    in_a_row: u32,
    timeouts: u64,
    /// When the latest timeout was decided, its `transaction.timeout.ms` and its owner.
    timeout: Option<(SimTime, u64, ProducerIndex)>,
}

impl AbortEvidence {
    pub(super) fn observe(&mut self, stamped: &Stamped) {
        let Fact::TransactionChanged {
            transactional_id: id,
            state,
            ..
        } = &stamped.fact
        else {
            return;
        };
        if *state == TransactionState::PrepareAbort {
            self.ids.entry(Arc::clone(id)).or_default().in_a_row += 1;
            self.is_stale = true;
        } else if *state == TransactionState::PrepareCommit
            && let Some(aborts) = self.ids.get_mut(id)
        {
            aborts.last_commit = Some(stamped.at);
            aborts.in_a_row = 0;
        }
    }

    /// Reads from the engine who decided the new aborts, which their facts omit.
    pub(super) fn sample(&mut self, simulation: &Simulation) {
        if !std::mem::take(&mut self.is_stale) {
            return;
        }
        for (id, aborts) in self.ids.iter_mut() {
            if let Some(abort) = simulation.last_abort(id)
                && abort.by == Some(EndedBy::Timeout)
                && aborts.timeout.is_none_or(|(at, ..)| at < abort.at)
            {
                let clients = simulation.transactional_clients().into_iter();
                let owners = clients.filter(|it| it.transactional_id == *id);
                let owner = owners.max_by_key(|it| it.owns);
                aborts.timeouts += 1;
                aborts.timeout = owner.map(|it| (abort.at, abort.timeout_ms, it.producer));
            }
        }
    }

    /// Whether several transactions in a row were aborted, with an error since the last commit.
    pub(super) fn keeps_failing(
        &self,
        producer: ProducerIndex,
        error: &Stamped,
        simulation: &Simulation,
    ) -> bool {
        let aborts = self.of(producer, simulation);
        aborts.is_some_and(|it| 1 < it.in_a_row && it.last_commit < Some(error.at))
    }

    fn of(&self, producer: ProducerIndex, simulation: &Simulation) -> Option<&Aborts> {
        self.ids
            .get(simulation.client_settings(producer).transactional_id()?)
    }
}

/// Holds until the transactional id commits again.
pub(super) fn transaction_timed_out(
    producer: ProducerIndex,
    checkup: &Checkup<'_>,
) -> Option<Checked> {
    let aborts = checkup.evidence.aborts.of(producer, checkup.simulation)?;
    let (at, timeout_ms, owner) = aborts.timeout?;
    let (_, _, name) = checkup.producer(producer)?;
    // A timeout is reported at least once, even if a commit followed before this check.
    let has_recovered = Some(at) < aborts.last_commit && at < checkup.evidence.previous_second;
    if owner != producer || has_recovered {
        return None;
    }
    let total = match aborts.timeouts {
        1 => String::new(),
        timeouts => format!("; {timeouts} transactions have timed out in total"),
    };
    let headline = format!(
        "the coordinator aborted a transaction of producer `{name}` at {}",
        moment(at)
    );
    let detail = format!(
        ", because it was open for longer than transaction.timeout.ms ({timeout_ms} ms): it cannot \
         be committed, and read_committed consumers never see its records, even acknowledged \
         ones{total}"
    );
    Some(Checked::Raised(Message::new(headline).and(detail)))
}

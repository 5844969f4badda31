//! `kafka-transactions.sh forceTerminateTransaction`: fences the owner of a transactional id.
//!
//! Source: `TransactionsCommand`, `KafkaAdminClient.forceTerminateTransaction`,
//! `FenceProducersHandler`. The tool sends `InitProducerId` as a new producer would, which aborts
//! any open transaction, and retries until it gets an epoch.
//!
//! Simplifications: the tool reaches the coordinator at once, over no simulated link, and retries
//! at a fixed interval, where the real backoff grows.

use std::borrow::Cow;
use std::sync::Arc;

use crate::kafka::error::ErrorCode;
use crate::kafka::transaction::TransactionState;
use crate::kafka::transactions_command::undescribed;
use crate::sim::cluster::Cluster;
use crate::sim::cluster::transaction::IdIndex;
use crate::sim::cluster::transaction::metadata::Decision;
use crate::sim::cluster::transaction::state_log::Continuation;
use crate::sim::runtime::context::Context;
use crate::sim::runtime::event::Event;
use crate::sim::runtime::queue::Rank;
use crate::sim::time::{SimSpan, SimTime};

/// `transaction.timeout.ms` that the id has afterwards: the admin client's `request.timeout.ms`.
const TIMEOUT_MS: u64 = 30_000;
/// `retry.backoff.ms` of the admin client.
const BACKOFF: SimSpan = SimSpan::from_millis(100);
/// The retries that fit into the admin client's `default.api.timeout.ms`.
const TRIES_MAX: u16 = 600;
const NO_COORDINATOR: &str = "the transaction coordinator is not responding";

impl Cluster {
    /// Fails if the id's coordinator is not responding. The reason's wording is kdrill's.
    pub(crate) fn check_termination(
        &self,
        transactional_id: &str,
    ) -> Result<(), Cow<'static, str>> {
        let home = self.transactions.partition_of(transactional_id);
        match home.and_then(|home| self.answering_leader(home)) {
            Some(_) => Ok(()),
            None => Err(undescribed(transactional_id, NO_COORDINATOR).into()),
        }
    }

    /// Aborts the transaction of an id, if one is open, and fences the id's owner.
    pub(in crate::sim) fn force_terminate(
        &mut self,
        ctx: &mut Context<'_>,
        transactional_id: &str,
    ) -> Result<(), Cow<'static, str>> {
        self.check_termination(transactional_id)?;
        let name: Arc<str> = Arc::from(transactional_id);
        let home = self.transactions.partition_of(&name);
        let at = home.and_then(|home| Some((home, self.answering_leader(home)?)));
        let Some((home, at)) = at else {
            return Err(NO_COORDINATOR.into());
        };
        let id_index = self.transactions.index_of(&name);
        let loaded = id_index.filter(|&id_index| self.transactions.id(id_index).loaded.is_some());
        let id_index = match loaded {
            Some(id_index) => id_index,
            // An unknown id is created, as it is for a new producer.
            None => self.enter_id(ctx, (at, home), &name, TIMEOUT_MS).0,
        };
        let deadline = ctx.now + BACKOFF.times(TRIES_MAX.into());
        let id = self.transactions.id_mut(id_index);
        id.termination_deadlines.push_back(deadline);
        self.on_termination(ctx, id_index, 0);
        Ok(())
    }

    /// The ids for which the tool is still retrying, and so would fence a new producer too.
    pub(in crate::sim) fn terminating_ids(&self, now: SimTime) -> impl Iterator<Item = &Arc<str>> {
        let ids = self.transactions.ids.iter();
        ids.filter(move |id| id.termination_deadlines.back().is_some_and(|at| now <= *at))
            .map(|id| &id.name)
    }

    /// Ends one of an id's terminations. The latest deadlines remain, whichever it was.
    pub(super) fn end_termination(&mut self, index: IdIndex, now: SimTime) {
        let deadlines = &mut self.transactions.id_mut(index).termination_deadlines;
        deadlines.retain(|at| now <= *at);
        deadlines.pop_front();
    }

    /// Runs one attempt of the tool's `InitProducerId`.
    pub(crate) fn on_termination(&mut self, ctx: &mut Context<'_>, id_index: IdIndex, tries: u16) {
        let home = self.transactions.id(id_index).partition;
        let Some(at) = self.answering_leader(home) else {
            return retry_termination(ctx, id_index, tries);
        };
        let loaded = self.transactions.id(id_index).loaded.as_ref();
        let ready = loaded.filter(|loaded| loaded.pending.is_none());
        let Some(metadata) = ready.map(|loaded| loaded.metadata.clone()) else {
            return retry_termination(ctx, id_index, tries);
        };
        let new_producer_id = || self.controller.next_producer_id(at);
        match metadata.init_producer_id(None, TIMEOUT_MS, ctx.now, new_producer_id) {
            Decision::Refuse(ErrorCode::ConcurrentTransactions) => {
                if metadata.state == TransactionState::Ongoing {
                    self.fence_transaction(ctx, (at, id_index), Continuation::Terminating);
                }
                retry_termination(ctx, id_index, tries);
            }
            Decision::Refuse(_) | Decision::Respond => self.end_termination(id_index, ctx.now),
            Decision::Write(target) => {
                self.write_state(ctx, (at, id_index), target, Continuation::Terminated(tries));
            }
        }
    }
}

/// Schedules the tool's next attempt, unless it has run out of retries.
pub(super) fn retry_termination(ctx: &mut Context<'_>, id_index: IdIndex, tries: u16) {
    if tries < TRIES_MAX {
        let tries = tries + 1;
        let event = Event::TransactionTermination { id_index, tries };
        ctx.queue.push(ctx.now + BACKOFF, Rank::CONTROLLER, event);
    }
}

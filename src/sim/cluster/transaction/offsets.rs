//! `TxnOffsetCommit` at the group coordinator: offsets committed within a transaction, which take
//! effect when its COMMIT marker is written.
//!
//! Source: `GroupCoordinatorService.commitTransactionalOffsets`, `OffsetMetadataManager`
//! (`pendingTransactionalOffsets`).
//!
//! Simplification: `__consumer_offsets` has no log here, so its markers take effect at once and
//! take no offset. A script's commits carry no generation, and are always accepted.

use crate::kafka::error::ErrorCode;
use crate::kafka::transaction::{ProducerIdAndEpoch, TransactionResult};
use crate::sim::cluster::Cluster;
use crate::sim::cluster::transaction::metadata::Participant;
use crate::sim::cluster::transaction::peers::AddPartitionsRequest;
use crate::sim::ids::{BrokerIndex, GroupIndex, PartitionIndex};
use crate::sim::protocol::external::Details;
use crate::sim::protocol::request::RequestId;
use crate::sim::protocol::transaction::{TxnAnswer, TxnAsk};
use crate::sim::runtime::context::Context;

impl Cluster {
    /// Handles `TxnOffsetCommit`. The first of a transaction is verified with the transaction
    /// coordinator.
    pub(super) fn commit_offsets(&mut self, ctx: &mut Context<'_>, at: BrokerIndex, id: RequestId) {
        let transaction = ctx.requests.get(id).transaction.as_ref();
        let Some(TxnAsk::CommitOffsets {
            owner,
            group,
            version,
            ..
        }) = transaction.map(|transact| &transact.ask)
        else {
            return;
        };
        let owner = owner.clone();
        let group = *group;
        let version = *version;
        if self.coordinator_of(ctx.config, group) != Some(at) {
            let response = TxnAnswer::Error(ErrorCode::NotCoordinator);
            return self.reply(ctx, (at, id), response);
        }
        let (producer_id, epoch) = owner.producer;
        let known = self.groups[group.index()].pending_epoch(producer_id);
        if known.is_some_and(|known| epoch < known) {
            let response = TxnAnswer::Error(ErrorCode::InvalidProducerEpoch);
            return self.reply(ctx, (at, id), response);
        }
        if known == Some(epoch) {
            return self.offsets_verified(ctx, (at, id), None);
        }
        let add = AddPartitionsRequest {
            request: id,
            transactional_id: owner.transactional_id,
            producer: owner.producer,
            participants: vec![Participant::Offsets(group)],
            version,
        };
        self.send_to_coordinator(ctx, at, add, Vec::new());
    }

    /// Continues a `TxnOffsetCommit` after verification by the transaction coordinator.
    pub(super) fn offsets_verified(
        &mut self,
        ctx: &mut Context<'_>,
        (at, id): (BrokerIndex, RequestId),
        error: Option<ErrorCode>,
    ) {
        if !ctx.requests.is_live(id) {
            return;
        }
        if let Some(error) = error {
            return self.reply(ctx, (at, id), TxnAnswer::Error(error));
        }
        let producer = ctx.requests.get(id).channel.producer;
        let transaction = ctx.requests.get(id).transaction.as_ref();
        if let Some(TxnAsk::CommitOffsets {
            owner,
            group,
            offsets,
            ..
        }) = transaction.map(|transact| &transact.ask)
        {
            // Before 2.5 the request has no member id and generation (KIP-447).
            let java = ctx.config.producers[producer.index()].client.java();
            let error = match ctx.requests.get(id).details() {
                Some(Details::Offsets(member, _)) => member.and_then(|it| self.validate_member(it)),
                None if java.is_none_or(|it| it.version.at_least(2, 5)) => {
                    self.groups[group.index()].validate_source(producer)
                }
                _ => None,
            };
            if let Some(error) = error {
                return self.reply(ctx, (at, id), TxnAnswer::Error(error));
            }
            let known = if let Some(Details::Offsets(_, commits)) = ctx.requests.get(id).details() {
                let exists = |index: &PartitionIndex| self.find(index.name()) == Some(*index);
                commits.iter().filter(|it| exists(&it.0)).cloned().collect()
            } else {
                let find = |&(name, offset): &(_, u64)| Some((self.find(name)?, offset.into()));
                offsets.iter().filter_map(find).collect()
            };
            self.groups[group.index()].add_pending_offsets(owner.producer, known);
        }
        self.reply(ctx, (at, id), TxnAnswer::Done);
    }

    /// Applies a marker to a group: commits or discards the transaction's offsets.
    pub(super) fn end_offsets(
        &mut self,
        ctx: &Context<'_>,
        at: BrokerIndex,
        (group, (producer_id, _)): (GroupIndex, ProducerIdAndEpoch),
        result: TransactionResult,
    ) -> Result<(), ErrorCode> {
        if self.coordinator_of(ctx.config, group) != Some(at) {
            return Err(ErrorCode::NotLeaderOrFollower);
        }
        self.groups[group.index()].end_transaction(producer_id, result);
        Ok(())
    }
}

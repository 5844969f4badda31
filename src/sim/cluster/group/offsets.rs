//! `OffsetCommit` and `OffsetFetch` at the group coordinator.
//!
//! Source: `OffsetMetadataManager`.

use crate::kafka::error::ErrorCode;
use crate::sim::cluster::Cluster;
use crate::sim::cluster::group::coordinator::{GROUP_RESPONSE_BYTES, PARTITION_BYTES};
use crate::sim::cluster::group::external::requires_stable_offsets;
use crate::sim::ids::{GroupIndex, PartitionIndex};
use crate::sim::protocol::consumer::{CallId, Commit, ConsumerResponse, Identity};
use crate::sim::runtime::context::Context;
use crate::sim::view::GroupState;

impl Cluster {
    pub(super) fn on_commit(
        &mut self,
        ctx: &mut Context<'_>,
        id: CallId,
        identity: Identity,
        offsets: Vec<(PartitionIndex, Option<Commit>)>,
    ) {
        if let Some(error) = self.groups[identity.group.index()].validate_commit(identity) {
            return self.refuse(ctx, id, error);
        }
        let group = &mut self.groups[identity.group.index()];
        if group.state == GroupState::CompletingRebalance {
            return self.refuse(ctx, id, ErrorCode::RebalanceInProgress);
        }
        if let Some(member) = group.member_mut(identity.member) {
            member.last_seen = ctx.now;
        }
        if identity == Identity::standalone(identity.group) {
            group.protocol_type.get_or_insert_default();
        }
        let bytes = GROUP_RESPONSE_BYTES + PARTITION_BYTES * offsets.len() as u32;
        let write = group.committed.next_write();
        for (partition, commit) in offsets {
            match commit {
                _ if self.deleted.contains_key(&partition.name()) => {}
                Some(commit) => group.committed.insert(partition, commit, write),
                None => group.committed.retain(|it| *it != partition),
            }
        }
        self.respond_to_consumer(ctx, id, ConsumerResponse::Nothing, bytes);
    }

    pub(super) fn on_committed(
        &mut self,
        ctx: &mut Context<'_>,
        id: CallId,
        group: GroupIndex,
        partitions: &[PartitionIndex],
    ) {
        let group = &self.groups[group.index()];
        let requires_stable = requires_stable_offsets(ctx, id);
        let is_unstable = |partition| {
            let mut pending = group.pending_offsets.values();
            pending.any(|pending| pending.offsets.iter().any(|it| it.0 == partition))
        };
        let offset = |&partition: &PartitionIndex| {
            if requires_stable && is_unstable(partition) {
                return (partition, Err(ErrorCode::UnstableOffsetCommit));
            }
            (partition, Ok(group.committed.get(partition).cloned()))
        };
        let response = ConsumerResponse::Committed(partitions.iter().map(offset).collect());
        let bytes = GROUP_RESPONSE_BYTES + PARTITION_BYTES * 2 * partitions.len() as u32;
        self.respond_to_consumer(ctx, id, response, bytes);
    }
}

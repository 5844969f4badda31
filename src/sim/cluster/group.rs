//! The group coordinator's state of one consumer group: members, generation and committed offsets.
//!
//! Source: `ClassicGroup`. Kafka stores this state in `__consumer_offsets`, so it survives a change
//! of coordinator; waiting requests do not.

mod background;
mod committed;
mod coordinator;
mod external;
mod log_events;
mod offsets;
mod offsets_topic;
mod static_members;
mod tool;

use std::sync::Arc;

use crate::compact::{SortedMap, SortedSet};
use crate::kafka::error::ErrorCode;
use crate::kafka::settings::Assignor;
use crate::kafka::transaction::{ProducerIdAndEpoch, TransactionResult};
use crate::sim::cluster::Cluster;
use crate::sim::config::Config;
use crate::sim::ids::{
    BrokerIndex, ConsumerIndex, GroupIndex, PartitionIndex, ProducerIndex, TopicIndex,
};
use crate::sim::protocol::consumer::{
    CallId, Commit, Identity, Join, Joined, MemberId, MemberInfo,
};
use crate::sim::protocol::external::Opaque;
use crate::sim::time::{SimSpan, SimTime};
use crate::sim::view::{GroupMemberView, GroupPartitionView, GroupState, GroupView};

use committed::Committed;
pub(super) use offsets_topic::OffsetsTopic;

/// One consumer group at its coordinator.
#[derive(Clone, Debug)]
pub struct Group {
    state: GroupState,
    generation: i32,
    /// In the order in which they joined.
    members: Vec<Member>,
    /// Member ids that were given out and not used yet, and when each expires (KIP-394).
    pending: Vec<(MemberId, SimTime)>,
    last_member: MemberId,
    /// The `group.instance.id` of every member id that was given to a static member.
    instances: SortedMap<MemberId, Arc<str>>,
    /// The `ConsumerGroupMetadata` that each source passes with its transactional offsets.
    sources: SortedMap<ProducerIndex, Identity>,
    leader: Option<MemberId>,
    assignor: Option<Assignor>,
    /// The next offset to read of each partition.
    committed: Committed,
    /// Offsets of open transactions, by producer id.
    pending_offsets: SortedMap<i64, PendingOffsets>,
    /// Identifies the current rebalance timer; earlier ones are ignored.
    turn: u32,
    first_join: FirstJoin,
    /// The broker that has the group loaded.
    host: Option<BrokerIndex>,
    /// Requests that wait at a former coordinator until it learns that it has lost the group.
    abandoned: Vec<CallId>,
    /// The assignments of real members, as their leader encoded them.
    opaque_assignments: SortedMap<MemberId, Opaque>,
    /// Set once a real client has joined, or has committed without joining, which makes it empty.
    protocol_type: Option<Arc<str>>,
}

/// Offsets that were committed in a transaction that is open.
#[derive(Clone, Debug, Default)]
struct PendingOffsets {
    epoch: i16,
    /// Each with the number of its write.
    offsets: Vec<(PartitionIndex, Commit, u64)>,
}

/// Whether a rebalance is the first of an empty group, which waits for more members
/// (`group.initial.rebalance.delay.ms`).
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum FirstJoin {
    No,
    /// The remaining wait, and whether a member has joined since the last check.
    Waiting {
        left: SimSpan,
        new_member_added: NewMemberAdded,
    },
}

/// Whether a member has joined during the initial rebalance delay.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum NewMemberAdded {
    No,
    Yes,
}

/// One member of a group.
#[derive(Clone, Debug)]
struct Member {
    id: MemberId,
    consumer: ConsumerIndex,
    /// Its last `JoinGroup` request.
    join: Join,
    last_seen: SimTime,
    /// Its `JoinGroup` that waits for the others.
    joining: Option<CallId>,
    /// Its `SyncGroup` that waits for the leader.
    syncing: Option<CallId>,
    /// When it is removed unless it has sent `SyncGroup` in this generation.
    sync_deadline: Option<SimTime>,
    assignment: Vec<PartitionIndex>,
}

impl Group {
    pub(super) fn new() -> Self {
        Self {
            state: GroupState::Empty,
            generation: 0,
            members: Vec::new(),
            pending: Vec::new(),
            last_member: 0,
            instances: SortedMap::new(),
            sources: SortedMap::new(),
            leader: None,
            assignor: None,
            committed: Committed::default(),
            pending_offsets: SortedMap::new(),
            turn: 0,
            first_join: FirstJoin::No,
            host: None,
            abandoned: Vec::new(),
            opaque_assignments: SortedMap::new(),
            protocol_type: None,
        }
    }

    /// The producer epoch of a transaction's uncommitted offsets.
    pub(super) fn pending_epoch(&self, producer_id: i64) -> Option<i16> {
        Some(self.pending_offsets.get(&producer_id)?.epoch)
    }

    /// Adds offsets to an open transaction, replacing those of another epoch.
    pub(super) fn add_pending_offsets(
        &mut self,
        (producer_id, epoch): ProducerIdAndEpoch,
        offsets: Vec<(PartitionIndex, Commit)>,
    ) {
        let pending = self.pending_offsets.entry(producer_id).or_default();
        if pending.epoch != epoch {
            pending.epoch = epoch;
            pending.offsets = Vec::new();
        }
        let write = self.committed.next_write();
        let numbered = offsets.into_iter().map(|it| (it.0, it.1, write));
        pending.offsets.extend(numbered);
    }

    /// Commits or discards a transaction's offsets.
    pub(super) fn end_transaction(&mut self, producer_id: i64, result: TransactionResult) {
        if let Some(pending) = self.pending_offsets.remove(&producer_id)
            && result == TransactionResult::Commit
        {
            for (partition, commit, write) in pending.offsets {
                self.committed.insert(partition, commit, write);
            }
        }
    }

    /// Drops the offsets of a deleted topic.
    pub(super) fn remove_topic(&mut self, topic: TopicIndex) {
        let stays = |index: &PartitionIndex| index.name().topic != topic;
        self.committed.retain(stays);
        for pending in self.pending_offsets.values_mut() {
            pending.offsets.retain(|(index, ..)| stays(index));
        }
    }

    /// The error for transactional offsets from a source that has lost its partitions (KIP-447).
    pub(super) fn validate_source(&self, producer: ProducerIndex) -> Option<ErrorCode> {
        self.validate(*self.sources.get(&producer)?)
    }

    /// The member list in the leader's `JoinGroup` response.
    fn member_infos(&self) -> Vec<MemberInfo> {
        let info = |member: &Member| MemberInfo {
            member: member.id,
            instance: member.join.instance.clone(),
            consumer: member.consumer,
            topics: member.join.topics.clone(),
            owned: member.join.owned.clone(),
        };
        self.members.iter().map(info).collect()
    }

    /// A member's `JoinGroup` response for the current generation.
    fn generation_for(&self, member: MemberId) -> Joined {
        let is_leader = self.leader == Some(member);
        let is_new = self.state == GroupState::CompletingRebalance;
        Joined {
            member,
            generation: self.generation,
            assignor: self.assignor.unwrap_or_else(|| self.choose_assignor()),
            members: if is_leader && is_new {
                self.member_infos()
            } else {
                Vec::new()
            },
        }
    }

    /// The error for an unknown member or an outdated generation.
    fn validate(&self, identity: Identity) -> Option<ErrorCode> {
        if self.member(identity.member).is_none() {
            Some(self.absence_error(identity.member))
        } else if identity.generation != self.generation {
            Some(ErrorCode::IllegalGeneration)
        } else {
            None
        }
    }

    fn member_mut(&mut self, id: MemberId) -> Option<&mut Member> {
        self.members.iter_mut().find(|member| member.id == id)
    }

    fn member(&self, id: MemberId) -> Option<&Member> {
        self.members.iter().find(|member| member.id == id)
    }

    const fn identity(&self, group: GroupIndex, member: MemberId) -> Identity {
        Identity {
            group,
            member,
            generation: self.generation,
        }
    }

    fn abandon_requests(&mut self) {
        for member in &mut self.members {
            self.abandoned.extend(member.joining.take());
            self.abandoned.extend(member.syncing.take());
        }
    }

    /// Whether every member has rejoined.
    fn is_complete(&self) -> bool {
        self.members.iter().all(|member| member.joining.is_some())
    }

    /// Begins the wait of an empty group for more members, and returns its length.
    fn await_first_members(&mut self, initial_delay: SimSpan) -> SimSpan {
        let timeout = self.rebalance_timeout();
        let delay = initial_delay.min(timeout);
        self.first_join = FirstJoin::Waiting {
            left: SimSpan::from_nanos(timeout.as_nanos() - delay.as_nanos()),
            new_member_added: NewMemberAdded::No,
        };
        delay
    }

    /// The longest time that a member may take to come back to `poll()`.
    fn rebalance_timeout(&self) -> SimSpan {
        let timeouts = self.members.iter().map(|member| member.join.rebalance);
        timeouts.max().unwrap_or(SimSpan::ZERO)
    }

    /// The assignor that all members support and most prefer. With none in common it is `Range`,
    /// where Kafka fails with `INCONSISTENT_GROUP_PROTOCOL`.
    fn choose_assignor(&self) -> Assignor {
        let supported = |assignor: &Assignor| {
            let mut members = self.members.iter();
            members.all(|member| member.join.assignors.contains(assignor))
        };
        let votes = |assignor: &Assignor| {
            let favours = |member: &&Member| {
                let mut preferred = member.join.assignors.iter();
                preferred.find(|other| supported(other)) == Some(assignor)
            };
            self.members.iter().filter(favours).count()
        };
        let candidates = Assignor::ALL.into_iter().filter(supported);
        // On a tie, the first wins.
        candidates
            .rev()
            .max_by_key(votes)
            .unwrap_or(Assignor::Range)
    }

    /// The number of members without assigned partitions.
    fn idle(&self) -> u32 {
        let is_idle = |member: &&Member| member.assignment.is_empty();
        self.members.iter().filter(is_idle).count() as u32
    }
}

impl Cluster {
    /// Sets the member and generation of a source's next `TxnOffsetCommit`.
    pub(in crate::sim) fn set_group_metadata(
        &mut self,
        producer: ProducerIndex,
        identity: Identity,
    ) {
        let group = &mut self.groups[identity.group.index()];
        group.sources.insert(producer, identity);
    }

    /// The members of a group, in the order in which they joined.
    pub fn group_members(
        &self,
        index: GroupIndex,
        client_id: impl Fn(ConsumerIndex) -> String,
    ) -> Vec<GroupMemberView> {
        let members = self.groups[index.index()].members.iter();
        members
            .map(|member| GroupMemberView {
                consumer: member.consumer,
                id: member.id,
                client_id: client_id(member.consumer),
                assigned: member.assignment.clone(),
            })
            .collect()
    }

    /// A group's public view, given each assigned partition's consumer and position.
    pub(crate) fn group_view(
        &self,
        config: &Config,
        index: GroupIndex,
        partitions: Vec<GroupPartitionView>,
    ) -> GroupView {
        let group = &self.groups[index.index()];
        GroupView {
            index,
            state: group.state,
            generation: group.generation,
            coordinator: self.coordinator_of(config, index),
            assignor: group.assignor,
            members: group.members.len() as u32,
            idle: match group.state {
                GroupState::Stable => group.idle(),
                _ => 0,
            },
            partitions,
        }
    }

    pub(crate) fn committed(
        &self,
        group: GroupIndex,
    ) -> impl Iterator<Item = (PartitionIndex, u64)> {
        self.groups[group.index()].committed.offsets()
    }

    /// Every topic for which a group has ever committed an offset.
    pub(crate) fn committed_topics(&self, group: GroupIndex) -> &SortedSet<TopicIndex> {
        self.groups[group.index()].committed.topics()
    }

    /// Changes whenever a group's committed offsets do.
    pub(crate) fn committed_version(&self, group: GroupIndex) -> u64 {
        self.groups[group.index()].committed.version()
    }
}

//! Requests and responses between simulated consumers and brokers, and the pool of those in flight.
//!
//! A call is one request with its response, and is owned by the network or broker that has it. It
//! is freed when its response is delivered or its connection is lost. The consumer keeps only its
//! id, and ignores responses that it no longer waits for.

use std::sync::Arc;

use smallvec::SmallVec;

use crate::kafka::api::Api;
use crate::kafka::error::ErrorCode;
use crate::kafka::settings::{Assignor, OffsetReset, TopicCreation};
use crate::sim::cache::prefetch_from;
use crate::sim::fact::Exception;
use crate::sim::ids::{BrokerIndex, ConsumerIndex, GroupIndex, PartitionIndex, TopicIndex};
use crate::sim::protocol::external::Protocols;
use crate::sim::protocol::metadata::Image;
use crate::sim::protocol::request::RequestId;
use crate::sim::runtime::network::Lane;
use crate::sim::runtime::pool::Pool;
use crate::sim::runtime::queue::Timer;
use crate::sim::time::SimSpan;

/// A call's slot in its pool, and the slot's use count, which detects stale ids.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct CallId {
    slot: u32,
    uses: u32,
}

impl CallId {
    pub(crate) const fn timer(self) -> Timer {
        Timer::Fetch(self.slot)
    }
}

/// One TCP connection of a consumer.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct ConnectionId {
    /// The consumer.
    pub consumer: ConsumerIndex,
    /// Broker and lane packed into one number, to keep events small.
    slot: u16,
    /// Counts reconnects, so that messages of an earlier connection are recognised.
    pub generation: u32,
}

impl ConnectionId {
    /// The connection of a consumer to a broker on a lane, made for the `generation`th time.
    pub fn new(
        consumer: ConsumerIndex,
        (broker, lane): (BrokerIndex, Lane),
        generation: u32,
    ) -> Self {
        Self {
            consumer,
            slot: broker.0 * 2 + lane as u16,
            generation,
        }
    }

    /// The broker at the other end.
    #[inline]
    pub fn broker(self) -> BrokerIndex {
        BrokerIndex(self.slot / 2)
    }

    /// For records and metadata, or for the group's coordinator.
    #[inline]
    pub fn lane(self) -> Lane {
        if self.slot.is_multiple_of(2) {
            Lane::Regular
        } else {
            Lane::Bootstrap
        }
    }
}

/// A group's `member.id`; 0 is none.
pub(crate) type MemberId = u32;

/// A member in one generation of its group.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Identity {
    /// The consumer group.
    pub group: GroupIndex,
    /// The member id.
    pub(crate) member: MemberId,
    /// The group generation.
    pub generation: i32,
}

/// One request and, later, its response.
#[derive(Clone, Debug)]
pub struct Call {
    /// The connection that carries it.
    pub(crate) wire: ConnectionId,
    /// The request.
    pub request: ConsumerRequest,
    /// The response.
    pub response: ConsumerResponse,
    /// The response's size on the wire.
    pub(crate) response_bytes: u32,
    /// The real client's request that carried it, and that takes the response back.
    pub origin: Option<RequestId>,
}

/// A consumer's request to a broker.
#[derive(Clone, Debug, strum::EnumDiscriminants)]
#[strum_discriminants(name(RequestKind), doc = "The kind of a [`ConsumerRequest`].")]
pub(crate) enum ConsumerRequest {
    /// TCP SYN.
    Connect,
    /// `ApiVersions`, first on every connection.
    ApiVersions,
    /// `Metadata`.
    Metadata(Vec<TopicIndex>, TopicCreation),
    /// `FindCoordinator`.
    FindCoordinator(GroupIndex),
    /// `JoinGroup`.
    Join(Box<Join>),
    /// `SyncGroup`; the group leader's carries every member's assignment.
    Sync(Identity, Vec<(MemberId, Vec<PartitionIndex>)>),
    /// `Heartbeat`.
    Heartbeat(Identity),
    /// `LeaveGroup`.
    Leave(Identity, Leaving),
    /// `OffsetCommit`. `None` stands for a negative offset, which replaces the committed one.
    Commit(Identity, Vec<(PartitionIndex, Option<Commit>)>),
    /// `OffsetFetch`.
    Committed(GroupIndex, Vec<PartitionIndex>),
    /// `ListOffsets`.
    ListOffsets(OffsetReset, Vec<PartitionIndex>),
    /// `Fetch`; the response is written into its parts.
    Fetch(Fetch),
}

impl ConsumerRequest {
    pub(crate) const fn api(&self) -> Option<Api> {
        Some(match self {
            Self::Connect => return None,
            Self::ApiVersions => Api::ApiVersions,
            Self::Metadata(..) => Api::Metadata,
            Self::FindCoordinator(_) => Api::FindCoordinator,
            Self::Join(_) => Api::JoinGroup,
            Self::Sync(..) => Api::SyncGroup,
            Self::Heartbeat(_) => Api::Heartbeat,
            Self::Leave(..) => Api::LeaveGroup,
            Self::Commit(..) => Api::OffsetCommit,
            Self::Committed(..) => Api::OffsetFetch,
            Self::ListOffsets(..) => Api::ListOffsets,
            Self::Fetch(_) => Api::Fetch,
        })
    }
}

/// The leader epoch of a position whose last record is unknown.
pub(crate) const NO_EPOCH: i32 = -1;

/// A committed offset.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Commit {
    /// The next offset to read.
    pub(crate) offset: u64,
    /// The leader epoch of the record before it, or [`NO_EPOCH`].
    pub(crate) epoch: i32,
    /// Only real clients set it.
    pub(crate) metadata: Option<Arc<str>>,
}

impl From<u64> for Commit {
    fn from(offset: u64) -> Self {
        Self {
            offset,
            epoch: NO_EPOCH,
            metadata: None,
        }
    }
}

/// Why a member leaves.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Leaving {
    /// `close()`.
    Closed,
    /// `max.poll.interval.ms` passed.
    PollInterval,
}

/// A `JoinGroup` request.
#[derive(Clone, Debug)]
pub(crate) struct Join {
    /// The group to join.
    pub group: GroupIndex,
    /// The member id; 0 for a new member.
    pub(crate) member: MemberId,
    /// `group.instance.id`.
    pub(crate) instance: Option<Arc<str>>,
    /// Topics that it subscribes to.
    pub topics: Vec<TopicIndex>,
    /// Assignors that it supports, in order of preference.
    pub(crate) assignors: Vec<Assignor>,
    /// The partitions that it owns.
    pub(crate) owned: Vec<PartitionIndex>,
    /// `session.timeout.ms`.
    pub session: SimSpan,
    /// `max.poll.interval.ms`, as the rebalance timeout.
    pub(crate) rebalance: SimSpan,
    /// Set for a real client.
    pub(crate) protocols: Option<Arc<Protocols>>,
}

/// A `Fetch` request and its response.
///
/// It covers every partition in the fetch session of its connection (KIP-227), but lists only those
/// that join. A partition leaves the session when a response has records or an error for it.
#[derive(Clone, Debug)]
pub(crate) struct Fetch {
    /// Whether it starts a new session.
    pub(crate) is_full: bool,
    /// Its number among the consumer's fetches.
    pub(crate) turn: u64,
    /// The broker's session, once the broker has read the request.
    pub session: Option<u32>,
    /// In the request, the partitions that join; in the response, those that leave.
    pub parts: SmallVec<[FetchPart; 1]>,
    /// Offset ranges in the response that the application must not see: control records and, with
    /// `read_committed`, aborted ones. They are ordered by partition, then by offset.
    pub(crate) hidden: Vec<(PartitionIndex, u64, u64)>,
}

impl Fetch {
    /// A real client's fetch, which lists all its partitions every time.
    pub(crate) fn without_session() -> Self {
        Self {
            is_full: true,
            turn: 0,
            session: None,
            parts: SmallVec::new(),
            hidden: Vec::new(),
        }
    }
}

/// One partition of a fetch.
#[derive(Clone, Copy, Debug)]
pub(crate) struct FetchPart {
    /// The partition.
    pub partition: PartitionIndex,
    /// Its index in the session, which it keeps when it leaves.
    pub(crate) slot: u32,
    /// The turn of its last fetch, and its index in the assignment. The lowest is read first.
    pub(crate) order: (u64, u32),
    /// First offset wanted.
    pub from: u64,
    /// Offset after the last record in the response. After a truncation, it is the offset at which
    /// the logs diverge, and so below `from`.
    pub to: u64,
    /// The leader epoch of the record before `from` in a request, and before `to` in a response.
    pub(crate) epoch: i32,
    /// Bytes of records in the response.
    pub bytes: u64,
    /// How long the consumer takes to decompress them.
    pub(crate) decompression: SimSpan,
    /// The first offset that this consumer may not read yet: the leader's high watermark, or its
    /// last stable offset.
    pub high_watermark: u64,
    /// The partition's error, if any.
    pub error: Option<ErrorCode>,
}

impl FetchPart {
    /// A partition from which nothing has been read yet.
    pub fn new(partition: PartitionIndex, (slot, order): (u32, (u64, u32)), from: u64) -> Self {
        Self {
            partition,
            slot,
            order,
            from,
            to: from,
            epoch: NO_EPOCH,
            bytes: 0,
            decompression: SimSpan::ZERO,
            high_watermark: 0,
            error: None,
        }
    }
}

/// A broker's response to a consumer.
#[derive(Clone, Debug)]
pub(crate) enum ConsumerResponse {
    /// No response yet, or a success without a body.
    Nothing,
    /// The connection was accepted.
    Accepted,
    /// The connection was refused.
    Refused,
    /// Metadata.
    Metadata(Arc<Image>),
    /// The group's coordinator, if there is one.
    Coordinator(Option<BrokerIndex>),
    /// `MEMBER_ID_REQUIRED`: rejoin with this id (KIP-394).
    MemberIdRequired(MemberId),
    /// The result of `JoinGroup`.
    Joined(Box<Joined>),
    /// The result of `SyncGroup`: the member's assignment.
    Assigned(Vec<PartitionIndex>),
    /// The result of `ListOffsets`.
    Offsets(Vec<(PartitionIndex, Result<u64, ErrorCode>)>),
    /// The result of `OffsetFetch`.
    Committed(Vec<(PartitionIndex, Result<Option<Commit>, ErrorCode>)>),
    /// The request failed with this error.
    Error(ErrorCode),
    /// The client is not authorized, and `poll()` throws this.
    Denied(Arc<Exception>),
}

/// The response to `JoinGroup`.
#[derive(Clone, Debug)]
pub(crate) struct Joined {
    /// The member's id.
    pub(crate) member: MemberId,
    /// The new generation.
    pub generation: i32,
    /// The assignor that all members support and most prefer.
    pub(crate) assignor: Assignor,
    /// All members, in order, for the group leader; empty for the others.
    pub members: Vec<MemberInfo>,
}

/// A member's subscription, as the group leader receives it.
#[derive(Clone, Debug)]
pub(crate) struct MemberInfo {
    /// The member's id.
    pub(crate) member: MemberId,
    /// `group.instance.id`: assignors take static members first, in this order.
    pub(crate) instance: Option<Arc<str>>,
    /// The consumer's index, by which dynamic members are ordered.
    pub consumer: ConsumerIndex,
    /// Topics that it subscribes to.
    pub topics: Vec<TopicIndex>,
    /// The partitions that it owned when it joined.
    pub(crate) owned: Vec<PartitionIndex>,
}

/// All calls in flight.
#[derive(Clone, Debug, Default)]
pub(crate) struct Calls {
    slots: Pool<Slot>,
}

#[derive(Clone, Debug, Default)]
#[repr(C, align(64))]
struct Slot {
    uses: u32,
    call: Option<Call>,
}

impl Calls {
    /// A new call.
    pub fn open(&mut self, wire: ConnectionId, request: ConsumerRequest) -> CallId {
        let slot = self.slots.acquire(Default::default);
        let Slot { uses, call } = &mut self.slots[slot];
        *uses += 1;
        *call = Some(Call {
            wire,
            request,
            response: ConsumerResponse::Nothing,
            response_bytes: 0,
            origin: None,
        });
        CallId { slot, uses: *uses }
    }

    /// The call, while it is in flight.
    #[inline]
    pub fn get(&self, id: CallId) -> Option<&Call> {
        let Slot { uses, call } = &self.slots[id.slot];
        call.as_ref().filter(|_| *uses == id.uses)
    }

    #[inline]
    pub(crate) fn prefetch(&self, id: CallId) {
        prefetch_from(&self.slots[id.slot].uses, size_of::<Slot>());
    }

    /// The call, to write its response.
    #[inline]
    pub fn get_mut(&mut self, id: CallId) -> Option<&mut Call> {
        let Slot { uses, call } = &mut self.slots[id.slot];
        call.as_mut().filter(|_| *uses == id.uses)
    }

    /// Ends a call, and returns it if it was in flight.
    pub fn take(&mut self, id: CallId) -> Option<Call> {
        let Slot { uses, call } = &mut self.slots[id.slot];
        if *uses != id.uses {
            return None;
        }
        let taken = call.take();
        if taken.is_some() {
            self.slots.release(id.slot);
        }
        taken
    }

    /// The number of calls in flight, for detecting leaks.
    #[cfg(test)]
    pub(crate) fn live(&self) -> usize {
        self.slots.in_use()
    }
}

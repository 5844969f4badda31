//! The requests of real clients, as brokers see them.
//!
//! A real connection carries every API, so all of them travel as a producer's [`Request`], and meet
//! that producer's link faults. A consumer API becomes a call only inside the broker.

use std::sync::Arc;

use crate::kafka::error::ErrorCode;
use crate::kafka::settings::FetchSettings;
use crate::sim::ids::{ConsumerIndex, PartitionIndex, TopicIndex};
use crate::sim::protocol::consumer::{
    Commit, ConsumerRequest, ConsumerResponse, Identity, MemberId,
};
use crate::sim::protocol::request::{Part, Request, RequestId};
use crate::sim::protocol::transaction::TxnAsk;
use crate::sim::runtime::event::Channel;
use crate::sim::view::GroupState;

/// The protocol type of consumers.
pub(crate) const CONSUMER_PROTOCOL: &str = "consumer";

/// Bytes that only the members of a group interpret.
pub(crate) type Opaque = Arc<[u8]>;

#[derive(Clone, Debug)]
pub(crate) enum ExternalRequest {
    /// It passes the network and the broker's queue. The caller builds the response afterwards.
    Other,
    /// These topics are authorized, and created if the brokers allow that.
    Metadata(Vec<TopicIndex>),
    /// Without a transactional id.
    InitProducerId,
    Produce {
        acks: i8,
        timeout_ms: u32,
        parts: Vec<Part>,
        /// See [`Details::Produce`].
        invalid: Vec<Option<ErrorCode>>,
        known: KnownErrors,
        transaction: Option<TxnAsk>,
    },
    Transactional(TxnAsk, Details),
    /// A Fetch or a request to a group coordinator.
    Consumer(ConsumerRequest, Details),
}

/// Request parameters that a broker reads from a real client's request, but from a simulated
/// client's configuration.
#[derive(Clone, Debug, Default)]
pub(crate) enum Details {
    #[default]
    None,
    /// The newest error code that the version of a transactional request knows.
    Errors(KnownErrors),
    /// The member that commits offsets in a transaction (KIP-447), and those with their metadata.
    Offsets(Option<Identity>, Vec<(PartitionIndex, Commit)>),
    /// By part: the error for its records, which a broker cannot read.
    Produce(Vec<Option<ErrorCode>>, KnownErrors),
    Fetch(FetchSettings),
    /// From `JoinGroup` v4, a new member joins twice (KIP-394).
    Join {
        needs_member_id: bool,
        client_id: Arc<str>,
    },
    /// The leader's assignments.
    Sync(Vec<(MemberId, Opaque)>),
    OffsetFetch {
        requires_stable: bool,
    },
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum KnownErrors {
    InvalidProducerEpoch,
    ProducerFenced,
    TransactionAbortable,
}

/// The part of a [`Request`] that only a real client's has.
#[derive(Clone, Debug)]
pub(crate) struct Exchange {
    pub(crate) details: Details,
    /// With the slot of the member that it is for. A Fetch has its parts replaced by the response.
    pub(crate) call: Option<(ConsumerIndex, ConsumerRequest)>,
    /// The broker process that took the call.
    pub(crate) incarnation: u32,
    pub(crate) response: ConsumerResponse,
    /// Set with [`ConsumerResponse::Joined`].
    pub(crate) generation: Option<Generation>,
    /// Set with [`ConsumerResponse::Assigned`].
    pub(crate) assignment: Opaque,
}

/// The protocols that a real member offers.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Protocols {
    /// `consumer`, or that of another kind of client.
    pub(crate) kind: Arc<str>,
    /// Names and metadata, in order of preference.
    pub(crate) offers: Vec<(Arc<str>, Opaque)>,
}

impl Protocols {
    pub(crate) fn metadata(&self, protocol: &str) -> Option<&Opaque> {
        let offer = self.offers.iter().find(|it| &*it.0 == protocol);
        offer.map(|it| &it.1)
    }
}

/// The opaque parts of a real member's `JoinGroup` response.
#[derive(Clone, Debug)]
pub(crate) struct Generation {
    pub(crate) protocol: Arc<str>,
    pub(crate) leader: MemberId,
    /// The previous id of a static leader that returns to a stable group, and must not assign.
    pub(crate) replaced_leader: Option<MemberId>,
    /// For the leader: each member's instance id and metadata.
    pub(crate) members: Vec<(MemberId, Option<Arc<str>>, Opaque)>,
}

/// A group as `DescribeGroups` reports it.
pub(crate) struct GroupDescription {
    pub(crate) state: GroupState,
    /// Empty if the group has only ever had offsets.
    pub(crate) protocol_type: Arc<str>,
    /// `None` unless the group is stable.
    pub(crate) protocol: Option<Arc<str>>,
    pub(crate) members: Vec<MemberDescription>,
}

pub(crate) struct MemberDescription {
    pub(crate) id: MemberId,
    pub(crate) instance: Option<Arc<str>>,
    pub(crate) consumer: ConsumerIndex,
    pub(crate) topics: Vec<TopicIndex>,
    pub(crate) assignment: Vec<PartitionIndex>,
    /// The metadata and assignment of a real member of a stable group.
    pub(crate) opaque: Option<(Opaque, Opaque)>,
}

/// An event at a real client's end of a connection.
#[derive(Clone, Debug)]
pub(crate) enum ExternalEvent {
    /// For `acks=0` it says that the broker has read the request.
    Response(RequestId, Box<Request>),
    /// The connection was refused or reset.
    Closed(Channel),
}
